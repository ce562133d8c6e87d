#include "gateway/commands.h"

#include <stdlib.h>

enum tool_exit key_files_load(struct tool *tool, const struct key_files *files,
                              struct keyring *keyring)
{
    if (keyring_load(keyring, files)) {
        if (keyring->warning[0] != '\0') {
            tool_warn(tool, "warning: %s", keyring->warning);
        }
    } else if (keyring->exit == TOOL_USAGE) {
        tool_wrong(tool, "%s", keyring->problem);
    } else {
        tool_say(tool, "%s", keyring->problem);
    }
    return keyring->exit;
}

void options_free(const struct poptOption *table)
{
    for (; table->longName != NULL; table++) {
        if (table->argInfo == POPT_ARG_ARGV) {
            for (char **at = *(char ***)table->arg; at != NULL && *at != NULL; at++) {
                free(*at);
            }
        }
        if (table->argInfo == POPT_ARG_ARGV || table->argInfo == POPT_ARG_STRING) {
            free(*(void **)table->arg);
        }
    }
}
