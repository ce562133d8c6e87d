#include "gateway/commands.h"

#include <errno.h>
#include <stdlib.h>

/* Holds a long certificate chain. */
#define KEY_FILE_MAX_BYTES 65536u

char *key_file_read(struct tool *tool, const char *option, const char *path, size_t *out_bytes)
{
    FILE *file = fopen(path, "re");
    char *text = file == NULL ? NULL : calloc(1, KEY_FILE_MAX_BYTES + 1);
    const size_t size = text == NULL ? 0 : fread(text, 1, KEY_FILE_MAX_BYTES + 1, file);
    if (text == NULL || ferror(file) || size > KEY_FILE_MAX_BYTES) {
        tool_say(tool, "%s: cannot read %s: %s", option, path,
                 size > KEY_FILE_MAX_BYTES ? "it is larger than 64 KiB" : strerror(errno));
        free(text);
        text = NULL;
    } else {
        *out_bytes = size;
    }
    if (file != NULL) {
        fclose(file);
    }
    return text;
}

static enum tool_exit key_load(struct tool *tool, const char *path, struct jws_keys *keys)
{
    size_t size = 0;
    char *text = key_file_read(tool, "--jwt-key", path, &size);
    if (text == NULL) {
        return TOOL_FAILED;
    }
    const char *problem = jws_keys_add(keys, slice_of(text, size));
    sodium_memzero(text, size);
    free(text);
    return problem == NULL ? TOOL_DONE : tool_wrong(tool, "--jwt-key %s: %s", path, problem);
}

enum tool_exit key_files_load(struct tool *tool, const char *algorithm, char *const *paths,
                              struct jws_keys *keys)
{
    if (!jws_keys_init(keys, algorithm)) {
        return tool_wrong(tool, "--jwt-algorithm must be HS256, RS256, ES256 or EdDSA, not '%s'",
                          algorithm);
    }
    char *const from_environment[] = {getenv("COLUMBA_JWT_KEY"), NULL};
    paths = paths != NULL ? paths : from_environment;
    if (*paths == NULL) {
        return tool_wrong(tool, "--jwt-key is missing: name the file with the tokens' key");
    }
    enum tool_exit result = TOOL_DONE;
    for (; result == TOOL_DONE && *paths != NULL; paths++) {
        result = key_load(tool, *paths, keys);
    }
    return result;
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
