/*
 * inbox USER [--unread|--main|--pinned|--archived|--requests] [--limit N]
 *
 *   {"user", "conversations": [{"conversation", "id", "last", "last_ts_ms", "marker",
 *    "unread": number, or null for a channel that was left, "unread_is_at_least", "has_left",
 * "mentions", "message": the newest one as in history, or null; and only where it is so:
 * "request", "archived", "pinned", "marked_unread": true, "muted_until_ms", "draft",
 * "added_by"}, …]}   newest first
 */
#include <libsmartcols/libsmartcols.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

/* What a terminal shows of a message. */
#define PREVIEW_TEXT_BYTES 512

/* False: said. */
typedef bool each_entry(struct tool *tool, void *state, const struct columba_inbox_entry *entry);

static bool page_each(struct tool *tool, const struct columba_inbox_page *page, uint64_t *left,
                      each_entry *each, void *state)
{
    for (size_t i = 0; *left > 0 && i < page->count; i++, (*left)--) {
        if (!each(tool, state, &page->entries[i])) {
            return false;
        }
    }
    return true;
}

/* Page by page, until so many were read. False: said. */
static bool read_each(struct tool *tool, struct columba_inbox_read read, uint64_t limit,
                      each_entry *each, void *state)
{
    struct columba_inbox_cursor next;
    bool is_good = true;
    for (bool more = true; is_good && more;) {
        read.limit = limit < COLUMBA_PREVIEWS_MAX ? (uint32_t)limit : COLUMBA_PREVIEWS_MAX;
        struct columba_future *future = columba_inbox(tool->client, &read, NULL);
        is_good = tool_wait(tool, future, "reading the inbox of %s", read.user);
        const struct columba_inbox_page *page = is_good ? columba_future_inbox(future) : NULL;
        is_good = page && page_each(tool, page, &limit, each, state);
        more = is_good && page->more && page->count > 0 && limit > 0;
        if (more) {
            next = page->next;
            read.cursor = &next;
        }
        columba_future_destroy(future);
    }
    return is_good;
}

static const char *name_of(const struct columba_inbox_entry *entry, char *id_text)
{
    columba_id_to_text(&entry->conversation, id_text);
    return entry->name[0] ? entry->name : id_text;
}

/* --- names, for export and conversation list -------------------------------------------------- */

static bool name_add(struct tool *tool, void *state, const struct columba_inbox_entry *entry)
{
    struct command_names *names = state;
    char id[COLUMBA_ID_TEXT_BYTES];
    if (entry->has_left && !names->with_left) {
        return true;
    }
    if (!entry->name[0]) {
        tool_say(tool, "cannot look up the name of conversation %s now; try again",
                 name_of(entry, id));
        return false;
    }
    char **grown = realloc((void *)names->names, (names->count + 1) * sizeof(*grown));
    names->names = grown ? grown : names->names;
    char *name = grown ? strdup(entry->name) : NULL;
    if (!name) {
        tool_say(tool, "out of memory");
        return false;
    }
    names->names[names->count++] = name;
    return true;
}

bool command_conversations_of(struct tool *tool, const char *user, bool with_left,
                              struct command_names *names)
{
    *names = (struct command_names){.with_left = with_left};
    return read_each(tool, (struct columba_inbox_read){.user = user}, UINT64_MAX, name_add, names);
}

void command_names_clear(struct command_names *names)
{
    for (size_t i = 0; i < names->count; i++) {
        free(names->names[i]);
    }
    free((void *)names->names);
    *names = (struct command_names){0};
}

/* --- inbox ------------------------------------------------------------------------------------ */

static void add_choices(json_t *object, const struct columba_inbox_entry *entry)
{
    if (entry->is_request) {
        json_object_set_new(object, "request", json_true());
    }
    if (entry->is_archived) {
        json_object_set_new(object, "archived", json_true());
    }
    if (entry->is_pinned) {
        json_object_set_new(object, "pinned", json_true());
    }
    if (entry->is_marked_unread) {
        json_object_set_new(object, "marked_unread", json_true());
    }
    if (entry->muted_until_ms > 0) {
        json_object_set_new(object, "muted_until_ms", command_time_json(entry->muted_until_ms));
    }
    if (entry->draft_bytes > 0) {
        command_add_named_bytes(object, "draft", entry->draft, entry->draft_bytes);
    }
}

static bool entry_add(struct tool *tool, void *state, const struct columba_inbox_entry *entry)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    json_t *object = json_pack("{s:s, s:o, s:o, s:I, s:o, s:o, s:b, s:b, s:I, s:o}", "conversation",
                               name_of(entry, id), "id", command_id_json(&entry->conversation),
                               "last", command_id_json(&entry->last), "last_ts_ms",
                               (json_int_t)columba_message_id_unix_ms(&entry->last), "marker",
                               command_id_json(&entry->marker), "unread",
                               entry->has_unread ? json_integer(entry->unread) : json_null(),
                               "unread_is_at_least", entry->unread_is_at_least, "has_left",
                               entry->has_left, "mentions", (json_int_t)entry->mentions, "message",
                               entry->preview ? command_message_json(entry->preview) : json_null());
    if (!object || json_array_append_new(state, object) != 0) {
        tool_say(tool, "out of memory");
        return false;
    }
    add_choices(object, entry);
    if (entry->added_by[0]) {
        json_object_set_new(object, "added_by", tool_json_text(entry->added_by));
    }
    return true;
}

static const char *text_of(const json_t *object, const char *name, const char *otherwise)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text ? text : otherwise;
}

/* "12+ @2": unread messages, and how many of them mention the user. */
static void unread_text(const json_t *entry, char *out_text, size_t size)
{
    const json_t *unread = json_object_get(entry, "unread");
    json_int_t mentions = json_integer_value(json_object_get(entry, "mentions"));
    bool is_marked = json_object_get(entry, "marked_unread") != NULL;
    const char *state = json_is_true(json_object_get(entry, "has_left")) ? ", left"
                        : json_object_get(entry, "request") != NULL      ? ", request"
                                                                         : "";
    if (!json_is_integer(unread)) {
        snprintf(out_text, size, "channel%s", state);
        return;
    }
    int used =
        snprintf(out_text, size, "%" JSON_INTEGER_FORMAT "%s%s%s", json_integer_value(unread),
                 json_is_true(json_object_get(entry, "unread_is_at_least")) ? "+" : "",
                 is_marked ? "*" : "", state);
    if (mentions > 0 && used > 0 && (size_t)used < size) {
        snprintf(out_text + used, size - (size_t)used, " @%" JSON_INTEGER_FORMAT, mentions);
    }
}

/* "bob: hello" */
static void message_text(const struct tool *tool, const json_t *entry, char *out_text, size_t size)
{
    const json_t *message = json_object_get(entry, "message");
    const char *otherwise =
        json_object_get(message, "deleted") ? "[deleted]" : command_no_text(message);
    const char *problem = text_of(message, "problem", NULL);
    out_text[0] = '\0';
    if (problem) {
        snprintf(out_text, size, "%s: [%s]", text_of(message, "sender", "?"), problem);
    } else if (json_is_object(message)) {
        bool is_exposed = tool->key_file && json_is_false(json_object_get(message, "encrypted"));
        snprintf(out_text, size, "%s: %s%s", text_of(message, "sender", "?"),
                 is_exposed ? "[not encrypted] " : "", text_of(message, "text", otherwise));
    } else if (json_object_get(entry, "added_by")) {
        snprintf(out_text, size, "[added by %s]", text_of(entry, "added_by", ""));
    }
}

static void set_printable(struct libscols_line *line, size_t column, const char *text)
{
    char *printable = printable_copy(text);
    scols_line_set_data(line, column, printable ? printable : "?");
    free(printable);
}

static void add_row(const struct tool *tool, struct libscols_table *table, const json_t *entry)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    char text[PREVIEW_TEXT_BYTES];
    json_int_t last_ms = json_integer_value(json_object_get(entry, "last_ts_ms"));
    set_printable(line, 0, text_of(entry, "conversation", "?"));
    unread_text(entry, text, sizeof(text));
    scols_line_set_data(line, 1, text);
    text[0] = '\0';
    if (json_is_string(json_object_get(entry, "last"))) {
        command_time_text((uint64_t)last_ms, text);
    }
    scols_line_set_data(line, 2, text);
    scols_line_set_data(line, 3, text_of(entry, "last", ""));
    message_text(tool, entry, text, sizeof(text));
    set_printable(line, 4, text);
}

/* Room for the other columns of the table, and for 20 characters of text. */
#define WIDE_COLUMNS 100

static void print_table(const struct tool *tool, const json_t *conversations)
{
    size_t i;
    const json_t *entry;
    struct libscols_table *table = scols_new_table();
    scols_table_enable_noencoding(table, 1); /* all of it is printable */
    scols_table_new_column(table, "CONVERSATION", 0, SCOLS_FL_WRAP);
    scols_table_new_column(table, "UNREAD", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "LAST MESSAGE", 0, 0);
    scols_table_new_column(table, "ID", 0, 0);
    /* libsmartcols 2.41 cuts the text to the width of its heading before it wraps a long name. */
    const bool is_wide = isatty(STDOUT_FILENO) && scols_table_get_termwidth(table) >= WIDE_COLUMNS;
    scols_table_new_column(table, is_wide ? "TEXT                " : "TEXT", 0, SCOLS_FL_TRUNC);
    json_array_foreach(conversations, i, entry)
    {
        add_row(tool, table, entry);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

/* `lists`: a bit for each one that was asked for. */
static enum tool_exit show(struct tool *tool, unsigned lists, const char *limit_text)
{
    enum tool_exit result;
    uint64_t limit = UINT64_MAX;
    const char *user = tool->arguments[0];
    if (__builtin_popcount(lists) > 1) {
        return tool_wrong(tool,
                          "pass only one of --unread, --main, --pinned, --archived and --requests");
    }
    const enum columba_inbox_list list =
        lists ? (enum columba_inbox_list)__builtin_ctz(lists) : COLUMBA_INBOX_ALL;
    if (limit_text && !tool_number(tool, "--limit", limit_text, 1, INT64_MAX, &limit)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    json_t *conversations = json_array();
    const struct columba_inbox_read read = {
        .user = user, .list = list, .with_previews = true, .with_titles = true};
    bool is_read = read_each(tool, read, limit, entry_add, conversations);
    if (is_read && tool->is_json) {
        tool_print_json(tool,
                        json_pack("{s:s, s:O}", "user", user, "conversations", conversations));
    } else if (is_read) {
        print_table(tool, conversations);
    }
    json_decref(conversations);
    return is_read ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit inbox_command(struct tool *tool, int argc, const char **argv)
{
    int lists = 0;
    char *limit = NULL;
    const struct poptOption table[] = {
        {"unread", 0, POPT_BIT_SET, &lists, 1 << COLUMBA_INBOX_UNREAD,
         "only conversations with unread messages or marked as unread", NULL},
        {"main", 0, POPT_BIT_SET, &lists, 1 << COLUMBA_INBOX_MAIN,
         "only conversations that are neither pinned nor archived", NULL},
        {"pinned", 0, POPT_BIT_SET, &lists, 1 << COLUMBA_INBOX_PINNED, "only pinned conversations",
         NULL},
        {"archived", 0, POPT_BIT_SET, &lists, 1 << COLUMBA_INBOX_ARCHIVED,
         "only archived conversations", NULL},
        {"requests", 0, POPT_BIT_SET, &lists, 1 << COLUMBA_INBOX_REQUESTS, "only message requests",
         NULL},
        {"limit", 0, POPT_ARG_STRING, &limit, 0, "maximum number of conversations (default: all)",
         "N"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        result = show(tool, (unsigned)lists, limit);
    }
    free(limit);
    return result;
}
