#include "tools/columba/shell/editor.h"

#include <histedit.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/assert.h"
#include "tools/columba/shell/completion.h"
#include "tools/columba/shell/history_file.h"

#define LISTING_COLUMNS 80

struct editor {
    struct tool *shell;
    EditLine *line_editor;
    History *lines;
    FILE *file; /* NULL: the history is not saved */
    struct termios modes;
    bool is_cancelled;
    struct words words;
    char line[SHELL_LINE_MAX_BYTES + 2]; /* one byte more shows that it is too long */
};

static struct editor *editor_of(EditLine *line_editor)
{
    void *editor = NULL;
    el_get(line_editor, EL_CLIENTDATA, &editor);
    COLUMBA_ASSERT(editor != NULL);
    return editor;
}

static const char *prompt(EditLine *line_editor)
{
    (void)line_editor;
    return "columba> ";
}

static void completions_list(const struct completions *found)
{
    size_t column = LISTING_COLUMNS;
    for (size_t i = 0; i < found->count; i++) {
        const size_t width = strlen(found->at[i]) + 2;
        if (column + width > LISTING_COLUMNS) {
            fputc('\n', stderr);
            column = 0;
        }
        fprintf(stderr, "%s  ", found->at[i]);
        column += width;
    }
    fputc('\n', stderr);
}

static unsigned char tab_pressed(EditLine *line_editor, int key)
{
    (void)key;
    struct editor *editor = editor_of(line_editor);
    const LineInfo *line = el_line(line_editor);
    const char *start = line->cursor;
    while (start > line->buffer && start[-1] != ' ') {
        start--;
    }
    /* Within quotes there is nothing to complete, and the tab may have been pasted. */
    if (words_split(&editor->words, line->buffer, (size_t)(line->cursor - line->buffer)) != NULL) {
        return el_insertstr(line_editor, "\t") == 0 ? CC_REFRESH : CC_ERROR;
    }
    if (words_split(&editor->words, line->buffer, (size_t)(start - line->buffer)) != NULL) {
        return CC_ERROR;
    }
    char word[2 * TOOL_NAME_BYTES];
    snprintf(word, sizeof word, "%.*s", (int)(line->cursor - start), start);
    const size_t typed_bytes = strlen(word);
    const struct completions *found = completions_find(editor->shell, &editor->words, word);
    if (found->count == 0) {
        return CC_ERROR;
    }
    if (found->count > 1 && found->common_bytes == typed_bytes) {
        completions_list(found);
        return CC_REDISPLAY;
    }
    snprintf(word, sizeof word, "%.*s%s", (int)found->common_bytes, found->at[0],
             found->count == 1 ? " " : "");
    return el_insertstr(line_editor, word + typed_bytes) == 0 ? CC_REFRESH : CC_ERROR;
}

static unsigned char cancel_pressed(EditLine *line_editor, int key)
{
    (void)key;
    editor_of(line_editor)->is_cancelled = true;
    fputs("^C\n", stderr);
    return CC_NEWLINE;
}

static void editor_configure(struct editor *editor)
{
    EditLine *line_editor = editor->line_editor;
    HistEvent event;
    history(editor->lines, &event, H_SETSIZE, HISTORY_LINES_MAX);
    history(editor->lines, &event, H_SETUNIQUE, 1);
    el_set(line_editor, EL_CLIENTDATA, editor);
    el_set(line_editor, EL_EDITOR, "emacs");
    el_set(line_editor, EL_SIGNAL, 1);
    el_set(line_editor, EL_PROMPT, prompt);
    el_set(line_editor, EL_HIST, history, editor->lines);
    el_set(line_editor, EL_ADDFN, "complete", "Complete a command or option", tab_pressed);
    el_set(line_editor, EL_ADDFN, "cancel", "Discard the line", cancel_pressed);
    el_set(line_editor, EL_BIND, "^I", "complete", NULL);
    el_set(line_editor, EL_BIND, "^C", "cancel", NULL);
    el_set(line_editor, EL_BIND, "^R", "em-inc-search-prev", NULL);
    el_set(line_editor, EL_BIND, "^W", "ed-delete-prev-word", NULL);
    el_set(line_editor, EL_BIND, "\\e[3~", "ed-delete-next-char", NULL);
    el_set(line_editor, EL_BIND, "\\e[1;5D", "ed-prev-word", NULL);
    el_set(line_editor, EL_BIND, "\\e[1;5C", "em-next-word", NULL);
    /* At the prompt Ctrl-C is a key. As a signal it would end the worker, and the connection with
     * it. libedit has to know, because it sets its modes again after Ctrl-Z. */
    el_set(line_editor, EL_SETTY, "-d", "intr=", "-intr", NULL);
}

struct editor *editor_create(struct tool *shell)
{
    struct editor *editor = calloc(1, sizeof *editor);
    if (editor == NULL) {
        return NULL;
    }
    editor->shell = shell;
    tcgetattr(STDIN_FILENO, &editor->modes);
    editor->lines = history_init();
    editor->line_editor = el_init(shell->program, stdin, stderr, stderr);
    if (editor->lines == NULL || editor->line_editor == NULL) {
        editor_destroy(editor);
        return NULL;
    }
    editor_configure(editor);
    editor->file = history_file_open(shell, editor->lines);
    return editor;
}

void editor_destroy(struct editor *editor)
{
    if (editor == NULL) {
        return;
    }
    if (editor->line_editor != NULL) {
        el_end(editor->line_editor);
    }
    if (editor->lines != NULL) {
        history_end(editor->lines);
    }
    if (editor->file != NULL) {
        fclose(editor->file);
    }
    free(editor);
}

static void terminal_prepare(const struct editor *editor)
{
    /* A command that was interrupted at a passphrase leaves the echo off. */
    tcsetattr(STDIN_FILENO, TCSANOW, &editor->modes);
    el_set(editor->line_editor, EL_PREP_TERM, 1);
}

static void line_remember(struct editor *editor)
{
    HistEvent event;
    const char *line = editor->line;
    if (line[0] == '\0' || history(editor->lines, &event, H_ENTER, line) <= 0) {
        return;
    }
    if (words_split(&editor->words, line, strlen(line)) == NULL) {
        history_file_add(editor->file, line, words_command(&editor->words, editor->shell));
    }
}

const char *editor_read(struct editor *editor)
{
    int count = 0;
    editor->is_cancelled = false;
    terminal_prepare(editor);
    const char *line = el_gets(editor->line_editor, &count);
    if (editor->is_cancelled) {
        return "";
    }
    if (line == NULL) {
        fputc('\n', stderr);
        return NULL;
    }
    size_t size = strlen(line);
    if (size > 0 && line[size - 1] == '\n') {
        size--;
    }
    snprintf(editor->line, sizeof editor->line, "%.*s", (int)size, line);
    line_remember(editor);
    return editor->line;
}
