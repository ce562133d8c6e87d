/*
 * --help, printed from a program's table of commands and each command's table of options.
 */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "cli/tool.h"

#define HELP_COLUMNS 80
#define SUMMARY_COLUMN 19
#define OPTION_TEXT_COLUMN 28
#define USAGE_CONTINUATION_COLUMN 11

/* Help is ASCII, so a byte is a column. A bracketed group such as [--limit N] is one word. */
static size_t word_length(const char *text)
{
    size_t length = 0;
    bool is_bracketed = false;
    for (; text[length] && text[length] != '\n' && (text[length] != ' ' || is_bracketed);
         length++) {
        is_bracketed = text[length] == '[' || (is_bracketed && text[length] != ']');
    }
    return length;
}

/* Prints the first line of `text` after the `column` characters already on the output line,
 * wrapping to `indent`. Returns the rest of `text`. */
static const char *print_wrapped(FILE *out, const char *text, int column, int indent)
{
    int gap = column < indent ? indent - column : column > 0;
    while (*text && *text != '\n') {
        const int length = (int)word_length(text);
        if (column + gap + length > HELP_COLUMNS) {
            fputc('\n', out);
            column = 0;
            gap = indent;
        }
        column += fprintf(out, "%*s%.*s", gap, "", length, text);
        text += length;
        text += *text == ' ';
        gap = 1;
    }
    fputc('\n', out);
    return *text ? text + 1 : text;
}

static void print_options(const struct poptOption *options)
{
    for (; options->longName; options++) {
        if (options->argInfo & POPT_ARGFLAG_DOC_HIDDEN) {
            continue;
        }
        int column = printf("  --%s", options->longName);
        if (options->shortName) {
            column += printf(", -%c", options->shortName);
        }
        if (options->argDescrip) {
            column += printf(" %s", options->argDescrip);
        }
        if (column + 2 > OPTION_TEXT_COLUMN) {
            putchar('\n');
            column = 0;
        }
        print_wrapped(stdout, options->descrip, column, OPTION_TEXT_COLUMN);
    }
}

void tool_help_usage(const struct tool *tool, FILE *out)
{
    const char *form = tool->chosen->usage;
    const char *label = "usage:";
    do {
        const int column = fprintf(out, "%6s %s %s", label, tool->program, tool->chosen->name);
        form = print_wrapped(out, form, column, USAGE_CONTINUATION_COLUMN);
        label = "";
    } while (*form);
}

void tool_help_program(const struct tool *tool, const struct poptOption *globals)
{
    printf("usage: %s [OPTION...] COMMAND [ARGUMENT...]\n", tool->program);
    for (const struct tool_command *command = tool->commands; command->name; command++) {
        if (command->heading) {
            printf("\n%s:\n", command->heading);
        }
        print_wrapped(stdout, command->summary, printf("  %s", command->name), SUMMARY_COLUMN);
    }
    puts("\nGlobal options:");
    print_options(globals);
    printf("\n'%s COMMAND --help' shows a command's options and examples.\n"
           "Exit codes: 0 success, 1 usage error, 2 failure.\n",
           tool->program);
}

void tool_help_command(const struct tool *tool, const struct poptOption *options)
{
    tool_help_usage(tool, stdout);
    for (const char *paragraph = tool->chosen->text; *paragraph;) {
        putchar('\n');
        paragraph = print_wrapped(stdout, paragraph, 0, 0);
    }
    if (options && options->longName) {
        puts("\nOptions:");
        print_options(options);
    }
    puts("\nExamples:");
    for (const char *line = tool->chosen->examples; *line;) {
        const size_t length = strcspn(line, "\n");
        printf("  %.*s\n", (int)length, line);
        line += length + (line[length] == '\n');
    }
    printf("\n'%s --help' lists the global options.\n", tool->program);
}

void tool_options_visit(const struct tool *tool, const struct tool_command *command,
                        void (*visit)(const struct poptOption *options))
{
    const char *argv[] = {command->name, NULL};
    struct tool visitor = {
        .program = tool->program, .command = command->name, .chosen = command, .visit = visit};
    const enum tool_exit result = command->run(&visitor, 1, argv);
    COLUMBA_ASSERT(result == TOOL_DONE);
    tool_clear(&visitor);
}

bool tool_subcommand_next(const char *usage, const char **cursor, char *out_name)
{
    const char *at = *cursor ? *cursor : usage;
    while (*at) {
        const size_t length = strspn(at, "abcdefghijklmnopqrstuvwxyz");
        const char *next = at + length;
        next += *next == '|' ? 0 : strcspn(next, "\n");
        next += *next != '\0';
        if (length > 0) {
            snprintf(out_name, TOOL_NAME_BYTES, "%.*s", (int)length, at);
            *cursor = next;
            return true;
        }
        at = next;
    }
    return false;
}
