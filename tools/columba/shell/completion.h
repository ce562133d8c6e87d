/* What Tab offers in `columba shell`: commands, sub-commands and options, from their tables. */
#ifndef COLUMBA_TOOLS_COLUMBA_SHELL_COMPLETION_H
#define COLUMBA_TOOLS_COLUMBA_SHELL_COMPLETION_H

#include "tools/columba/shell/words.h"

/* More than there are commands, or options of any command. */
#define COMPLETIONS_MAX 128U

struct completions {
    const char *typed;
    size_t count;
    size_t common_bytes; /* with which all of them begin */
    char at[COMPLETIONS_MAX][TOOL_NAME_BYTES + 2];
};

/* The words that begin with `typed` and may follow `before`. Valid until the next call. */
const struct completions *completions_find(struct tool *shell, const struct words *before,
                                           const char *typed);

#endif
