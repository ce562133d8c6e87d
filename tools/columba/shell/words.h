/*
 * Splits a line of `columba shell` into words, with the quotes and backslashes of a POSIX shell.
 *
 * Nothing is expanded. What a POSIX shell would take for a redirection, a pipe or a trailing
 * comment is an error, because as arguments those words could name further users or columns to
 * remove.
 */
#ifndef COLUMBA_TOOLS_COLUMBA_SHELL_WORDS_H
#define COLUMBA_TOOLS_COLUMBA_SHELL_WORDS_H

#include <stddef.h>

#include "cli/tool.h"

/* The largest message body, and as much again for its options and escapes. */
#define SHELL_LINE_MAX_BYTES (128U * 1024U)
/* Four times the members that one page lists. */
#define SHELL_WORDS_MAX 4096

struct words {
    int count;                           /* at least 1 */
    const char *at[SHELL_WORDS_MAX + 2]; /* as argv: the program, the words, NULL */
    char text[SHELL_LINE_MAX_BYTES + 1];
};

/* Returns NULL, or what is wrong with the line. A leading "columba" is skipped. */
const char *words_split(struct words *words, const char *line, size_t size);
/* The position of the first word that is neither a global option nor its value, or words->count. */
int words_command_position(const struct words *words, struct tool *tool);
/* NULL: the word at that position is no command. */
const struct tool_command *words_command(const struct words *words, struct tool *tool);

#endif
