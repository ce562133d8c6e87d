#include "tools/columba/shell/words.h"

#include <string.h>

#include "base/assert.h"

#define BLANKS " \t\r\n"

struct scanner {
    const char *at;
    const char *end;
    char *out;
};

static bool is_among(char byte, const char *bytes)
{
    return byte != '\0' && strchr(bytes, byte) != NULL;
}

static void blanks_skip(struct scanner *scanner)
{
    while (scanner->at < scanner->end && is_among(*scanner->at, BLANKS)) {
        scanner->at++;
    }
}

static void byte_copy(struct scanner *scanner)
{
    COLUMBA_ASSERT(scanner->at < scanner->end);
    *scanner->out = *scanner->at;
    scanner->out++;
    scanner->at++;
}

static const char *quoted_copy(struct scanner *scanner)
{
    const char quote = *scanner->at;
    scanner->at++;
    while (scanner->at < scanner->end && *scanner->at != quote) {
        if (quote == '"' && *scanner->at == '\\' && scanner->end - scanner->at > 1 &&
            is_among(scanner->at[1], "\"\\$`")) {
            scanner->at++;
        }
        byte_copy(scanner);
    }
    if (scanner->at == scanner->end) {
        return "a quote is not closed: close it on the same line, or put \\ before it";
    }
    scanner->at++;
    return NULL;
}

static const char *piece_copy(struct scanner *scanner)
{
    if (is_among(*scanner->at, "'\"")) {
        return quoted_copy(scanner);
    }
    if (is_among(*scanner->at, "|&;<>")) {
        return "there are no pipes, lists or redirections here: quote | & ; < and > in text";
    }
    if (*scanner->at == '\\') {
        scanner->at++;
    }
    if (scanner->at == scanner->end) {
        return "the line ends with \\: write the whole command on one line";
    }
    byte_copy(scanner);
    return NULL;
}

static const char *word_copy(struct scanner *scanner)
{
    const char *problem = NULL;
    if (*scanner->at == '#') {
        return "a comment needs its own line: quote a word that starts with #";
    }
    while (problem == NULL && scanner->at < scanner->end && !is_among(*scanner->at, BLANKS)) {
        problem = piece_copy(scanner);
    }
    *scanner->out = '\0';
    scanner->out++;
    return problem;
}

const char *words_split(struct words *words, const char *line, size_t size)
{
    words->count = 1;
    words->at[0] = "columba";
    words->at[1] = NULL;
    if (size > SHELL_LINE_MAX_BYTES) {
        return "the line is longer than 128 KiB: split it into several commands";
    }
    if (memchr(line, '\0', size) != NULL) {
        return "the line contains a NUL byte: save the commands as UTF-8 text";
    }
    struct scanner scanner = {.at = line, .end = line + size, .out = words->text};
    blanks_skip(&scanner);
    if (scanner.at < scanner.end && *scanner.at == '#') {
        return NULL;
    }
    for (; scanner.at < scanner.end; blanks_skip(&scanner)) {
        if (words->count > SHELL_WORDS_MAX) {
            return "the line has more than 4096 words: split it into several commands";
        }
        const char *word = scanner.out;
        const char *problem = word_copy(&scanner);
        COLUMBA_ASSERT(scanner.out <= words->text + sizeof words->text);
        if (problem != NULL) {
            return problem;
        }
        if (word != words->text || strcmp(word, words->at[0]) != 0) {
            words->at[words->count] = word;
            words->count++;
            words->at[words->count] = NULL;
        }
    }
    return NULL;
}

static bool takes_value(const struct poptOption *options, const char *word)
{
    for (; options->longName != NULL; options++) {
        if (strncmp(word, "--", 2) == 0 && strcmp(word + 2, options->longName) == 0) {
            return options->argDescrip != NULL;
        }
    }
    return false;
}

int words_command_position(const struct words *words, struct tool *tool)
{
    struct poptOption globals[TOOL_GLOBAL_OPTIONS];
    tool_global_options(tool, globals);
    int position = 1;
    while (position < words->count && words->at[position][0] == '-') {
        position += takes_value(globals, words->at[position]) ? 2 : 1;
    }
    return position < words->count ? position : words->count;
}

const struct tool_command *words_command(const struct words *words, struct tool *tool)
{
    const char *name = words->at[words_command_position(words, tool)];
    for (const struct tool_command *command = tool->commands; name != NULL && command->name != NULL;
         command++) {
        if (strcmp(command->name, name) == 0) {
            return command;
        }
    }
    return NULL;
}
