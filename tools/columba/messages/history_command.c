/*
 * history CONVERSATION [--limit N] [--before ID] [--after ID] [--around ID] [--at TIME]
 *         [--sender USER] [--type TYPE] [--pinned] [--without-deleted] [--as USER]
 *         [--thread ID] [--reply-counts]: "replies" and "replies_is_at_least", where set
 *
 *   {"conversation", "more", "messages": [{"id", "sender", "ts_ms", "text", "type", "encrypted",
 *    "problem" (only where there is one), "edits" and "edited_ts_ms" (only if it was edited),
 *    "deleted" (only if it was: true, and "text" is null), "reactions": [{"user": id, "text"}, …]
 *    and "columns": [{"name", "value"}, …] (only where there are some), and what envelope.h
 *    says}, …]}      oldest first
 *
 * Bytes that are not UTF-8 are null, with "text_hex", "media_url_hex" or "value_hex" beside them.
 *
 * Without --after these are the newest (before --before); with it, those that follow; with --around
 * or --at half of them up to there and half behind it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/slice.h"
#include "cli/printable.h"
#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"
#include "tools/import/chat_reading.h"

#define LIMIT_DEFAULT 50
/* All are held in memory before they are printed; `export` writes any number. */
#define LIMIT_MAX 1000000

struct history {
    char *limit_text;
    uint64_t limit;
    char *before;
    char *after;
    char *around;
    char *at;
    char *thread;
    struct columba_id thread_id;
    int with_reply_counts;
    char *type_name;
    uint64_t at_ms;
    struct columba_id around_id;
    int only_pinned;
    int without_deleted;
    char *sender;
    char *reader;
    uint8_t type;
    /* Where the next page begins; has_… says whether there is such a bound. */
    struct columba_id before_id;
    struct columba_id after_id;
    bool has_before;
    bool has_after;
    json_t *messages; /* in the order of reading */
    bool more;
};

static const char *type_name(uint8_t type)
{
    const char *name = chat_type_name(type);
    return name ? name : "other";
}

/* Takes the object over. What could not be opened is null. */
static void add_mark(json_t *marks, json_t *mark, const char *name, bool is_open,
                     struct slice bytes)
{
    if (is_open) {
        command_add_named_bytes(mark, name, bytes.data, bytes.size);
    } else {
        json_object_set_new(mark, name, json_null());
    }
    json_array_append_new(marks, mark);
}

static void add_totals(json_t *object, const struct columba_reaction_total *total)
{
    json_t *totals = json_array();
    for (; total->count > 0; total++) {
        add_mark(totals, json_pack("{s:I}", "count", (json_int_t)total->count), "text",
                 total->text[0] != '\0', slice_of_text(total->text));
    }
    json_object_set_new(object, "reaction_totals", totals);
}

static void add_marks(json_t *object, const struct columba_message *message)
{
    json_t *reactions = json_array();
    json_t *columns = json_array();
    for (size_t i = 0; i < message->reaction_count; i++) {
        const struct columba_reaction *reaction = &message->reactions[i];
        add_mark(reactions, json_pack("{s:o}", "user", command_id_json(&reaction->user)), "text",
                 reaction->problem == COLUMBA_ERROR_OK, slice_of_text(reaction->text));
    }
    for (size_t i = 0; i < message->column_count; i++) {
        const struct columba_column *column = &message->columns[i];
        add_mark(columns, json_pack("{s:s}", "name", column->name), "value",
                 column->problem == COLUMBA_ERROR_OK, slice_of(column->value, column->value_bytes));
    }
    if (message->reaction_count > 0) {
        json_object_set(object, "reactions", reactions);
    }
    if (message->reaction_totals != NULL) {
        add_totals(object, message->reaction_totals);
    }
    if (message->column_count > 0) {
        json_object_set(object, "columns", columns);
    }
    json_decref(reactions);
    json_decref(columns);
}

/* " {:-) ?}": the reactions of a message, behind its text. */
static void print_reactions(const json_t *message)
{
    size_t i;
    const json_t *reaction;
    const json_t *totals = json_object_get(message, "reaction_totals");
    json_array_foreach(totals ? totals : json_object_get(message, "reactions"), i, reaction)
    {
        const char *text = json_string_value(json_object_get(reaction, "text"));
        printf(i == 0 ? " {" : " ");
        printable_put(stdout, text ? text : "?");
        if (totals) {
            printf(" %" JSON_INTEGER_FORMAT,
                   json_integer_value(json_object_get(reaction, "count")));
        }
    }
    printf("%s", i > 0 ? "}" : "");
}

static bool is_around(const struct history *history)
{
    return history->around || history->at;
}

json_t *command_message_json(const struct columba_message *message)
{
    json_t *object = json_object();
    json_object_set_new(object, "id", command_id_json(&message->id));
    json_object_set_new(object, "sender", json_string(message->from));
    json_object_set_new(object, "ts_ms", command_time_json(message->created_at_ms));
    if (message->reply_count > 0) {
        json_object_set_new(object, "replies", json_integer(message->reply_count));
    }
    if (message->reply_count_is_at_least) {
        json_object_set_new(object, "replies_is_at_least", json_true());
    }
    if (message->is_deleted) {
        json_object_set_new(object, "text", json_null());
        json_object_set_new(object, "deleted", json_true());
        return object;
    }
    command_add_body(object, message);
    if (message->edit_number > 0) {
        json_object_set_new(object, "edits", json_integer(message->edit_number));
        json_object_set_new(object, "edited_ts_ms", command_time_json(message->edited_at_ms));
    }
    add_marks(object, message);
    envelope_add_json(object, message->envelope);
    json_object_set_new(object, "type", json_string(type_name(message->type)));
    command_add_media_url(object, message);
    if (!columba_id_is_zero(&message->pinned_by)) {
        json_object_set_new(object, "pinned_by", command_id_json(&message->pinned_by));
    }
    json_object_set_new(
        object, "encrypted",
        json_boolean(message->is_encrypted || message->type == COLUMBA_TYPE_SECURE));
    if (message->problem != COLUMBA_ERROR_OK) {
        json_object_set_new(object, "problem", json_string(message->problem_text));
    }
    return object;
}

/* "[image https://x/y.png] ": what a message is beside its text. */
static void print_kind(const json_t *message)
{
    const char *type = json_string_value(json_object_get(message, "type"));
    const char *url = json_string_value(json_object_get(message, "media_url"));
    if (json_object_get(message, "media_url_hex")) {
        url = "(not text: --format json shows the bytes)";
    }
    if (url || (type && strcmp(type, type_name(COLUMBA_TYPE_TEXT)) != 0)) {
        printf("[%s%s", type ? type : "", url ? " " : "");
        printable_put(stdout, url ? url : "");
        printf("] ");
    }
}

/* "(answers ID, mentions 2, for 3600 s) ": what the message says beside its text. */
static void print_envelope(const json_t *message)
{
    const char *reply_to = json_string_value(json_object_get(message, "reply_to"));
    size_t mentions = json_array_size(json_object_get(message, "mentions"));
    bool everybody = json_object_get(message, "mentions_everybody") != NULL;
    json_int_t lifetime = json_integer_value(json_object_get(message, "lifetime_s"));
    const char *comma = "(";
    if (reply_to) {
        printf("%sreply to %s", comma, reply_to);
        comma = ", ";
    }
    if (everybody) {
        printf("%smentions everybody", comma);
        comma = ", ";
    } else if (mentions > 0) {
        printf("%smentions %zu", comma, mentions);
        comma = ", ";
    }
    if (lifetime > 0) {
        printf("%sTTL %lld s", comma, (long long)lifetime);
        comma = ", ";
    }
    printf("%s", comma[0] == ',' ? ") " : "");
}

/* A sender may have said any time, and a number that is none of 64 bits cannot be made one. */
static uint64_t time_of(const json_t *message)
{
    double unix_ms = json_number_value(json_object_get(message, "ts_ms"));
    return unix_ms < 0x1p64 ? (uint64_t)unix_ms : UINT64_MAX;
}

static void print_line(const struct tool *tool, const json_t *message)
{
    char time[COMMAND_TIME_BYTES];
    const json_t *text = json_object_get(message, "text");
    const char *problem = json_string_value(json_object_get(message, "problem"));
    command_time_text(time_of(message), time);
    printf("%s  %s  ", time, json_string_value(json_object_get(message, "id")));
    const char *sender = json_string_value(json_object_get(message, "sender"));
    printable_put(stdout, sender ? sender : "?");
    printf(": ");
    if (json_object_get(message, "replies")) {
        printf("[replies: %" JSON_INTEGER_FORMAT "%s] ",
               json_integer_value(json_object_get(message, "replies")),
               json_object_get(message, "replies_is_at_least") ? "+" : "");
    }
    if (json_is_true(json_object_get(message, "deleted"))) {
        printf("[deleted]\n");
        return;
    }
    if (tool->key_file && !problem && json_is_false(json_object_get(message, "encrypted"))) {
        printf("[not encrypted] ");
    }
    if (!problem) {
        print_envelope(message);
        print_kind(message);
    }
    if (problem) {
        putchar('[');
        printable_put(stdout, problem);
        putchar(']');
    } else if (json_is_string(text)) {
        printable_write(stdout, json_string_value(text), json_string_length(text), "    ");
    } else {
        printf("%s", command_no_text(message));
    }
    printf("%s", json_object_get(message, "edits") ? " [edited]" : "");
    print_reactions(message);
    putchar('\n');
}

static void print(struct tool *tool, const char *conversation, struct history *history)
{
    size_t count = json_array_size(history->messages);
    bool is_ordered = history->has_after || is_around(history);
    json_t *ordered = is_ordered ? json_incref(history->messages) : json_array();
    for (size_t i = count; i > 0 && !is_ordered; i--) {
        json_array_append(ordered, json_array_get(history->messages, i - 1));
    }
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:b, s:o}", "conversation", conversation, "more",
                                        history->more, "messages", ordered));
        return;
    }
    for (size_t i = 0; i < count; i++) {
        print_line(tool, json_array_get(ordered, i));
    }
    json_decref(ordered);
}

/* One page. False: said, or there is nothing more to read. */
static bool read_page(struct tool *tool, const char *conversation, struct history *history,
                      bool *out_failed)
{
    size_t left = (size_t)history->limit - json_array_size(history->messages);
    const struct columba_history_read read = {
        .size = sizeof(read),
        .conversation = conversation,
        .before = history->has_before ? &history->before_id : NULL,
        .after = history->has_after ? &history->after_id : NULL,
        .limit = (uint32_t)(left < COLUMBA_PAGE_MAX_ROWS ? left : COLUMBA_PAGE_MAX_ROWS),
        .oldest_first = history->has_after || is_around(history),
        .without_deleted = history->without_deleted != 0,
        .type = history->type,
        .from = history->sender,
        .reader = history->reader,
        .only_pinned = history->only_pinned != 0,
        .around = history->around ? &history->around_id : NULL,
        .at_ms = history->at_ms,
        .replies_to = history->thread ? &history->thread_id : NULL,
        .with_reply_counts = history->with_reply_counts != 0,
    };
    struct columba_future *future = columba_history(tool->client, &read, NULL);
    *out_failed = !tool_wait(tool, future, "reading %s", conversation);
    bool goes_on = false;
    if (!*out_failed) {
        const struct columba_history_page *page = columba_future_history(future);
        for (size_t i = 0; i < page->count; i++) {
            json_array_append_new(history->messages, command_message_json(&page->messages[i]));
        }
        *(history->has_after ? &history->after_id : &history->before_id) = page->next;
        history->has_before |= !history->has_after;
        history->more = page->more;
        goes_on = page->more && page->count < left && !is_around(history);
    }
    columba_future_destroy(future);
    return goes_on;
}

/* Which messages; false: said. */
static bool choice_take(struct tool *tool, struct history *history)
{
    uint64_t limit_max = COLUMBA_PAGE_MAX_ROWS;
    if (history->around &&
        !command_message_id(tool, "--around", history->around, &history->around_id)) {
        return false;
    }
    if (history->thread &&
        !command_message_id(tool, "--thread", history->thread, &history->thread_id)) {
        return false;
    }
    if (history->at &&
        !tool_number(tool, "--at", history->at, 1, COLUMBA_TIME_MAX_MS, &history->at_ms)) {
        return false;
    }
    if (is_around(history) && history->limit > limit_max) {
        tool_wrong(tool, "--around and --at show one page: --limit must be at most %d",
                   COLUMBA_PAGE_MAX_ROWS);
        return false;
    }
    history->type = history->type_name ? chat_type_of_name(history->type_name) : 0;
    if (history->type_name && history->type == 0) {
        tool_wrong(tool, "--type: unknown type '%s'; use text, image, file, audio, video or system",
                   history->type_name);
        return false;
    }
    return true;
}

static enum tool_exit read_and_print(struct tool *tool, struct history *history)
{
    const char *conversation = tool->arguments[0];
    enum tool_exit result;
    if (history->limit_text &&
        !tool_number(tool, "--limit", history->limit_text, 1, LIMIT_MAX, &history->limit)) {
        return TOOL_USAGE;
    }
    if ((history->before &&
         !command_message_id(tool, "--before", history->before, &history->before_id)) ||
        (history->after &&
         !command_message_id(tool, "--after", history->after, &history->after_id))) {
        return TOOL_USAGE;
    }
    if (!choice_take(tool, history)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    bool has_failed = false;
    history->messages = json_array();
    history->has_before = history->before != NULL;
    history->has_after = history->after != NULL;
    while (read_page(tool, conversation, history, &has_failed)) {
    }
    if (!has_failed) {
        print(tool, conversation, history);
    }
    json_decref(history->messages);
    return has_failed ? TOOL_FAILED : TOOL_DONE;
}

enum tool_exit history_command(struct tool *tool, int argc, const char **argv)
{
    struct history history = {.limit = LIMIT_DEFAULT};
    const struct poptOption table[] = {
        {"limit", 'n', POPT_ARG_STRING, &history.limit_text, 0, "number of messages (default 50)",
         "N"},
        {"before", 0, POPT_ARG_STRING, &history.before, 0, "only messages older than this one",
         "ID"},
        {"after", 0, POPT_ARG_STRING, &history.after, 0, "only messages newer than this one", "ID"},
        {"around", 0, POPT_ARG_STRING, &history.around, 0, "messages around this one", "ID"},
        {"at", 0, POPT_ARG_STRING, &history.at, 0,
         "messages around this time, in Unix milliseconds", "TIME"},
        {"sender", 0, POPT_ARG_STRING, &history.sender, 0, "only messages from this user", "USER"},
        {"type", 0, POPT_ARG_STRING, &history.type_name, 0,
         "only messages of this type, such as image", "TYPE"},
        {"thread", 0, POPT_ARG_STRING, &history.thread, 0, "only replies to this message", "ID"},
        {"reply-counts", 0, POPT_ARG_NONE, &history.with_reply_counts, 0,
         "count each message's replies", NULL},
        {"pinned", 0, POPT_ARG_NONE, &history.only_pinned, 0, "only pinned messages", NULL},
        {"without-deleted", 0, POPT_ARG_NONE, &history.without_deleted, 0,
         "hide the placeholders of deleted messages", NULL},
        {"as", 0, POPT_ARG_STRING, &history.reader, 0,
         "show only what this user may read and has not deleted", "USER"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        result = read_and_print(tool, &history);
    }
    free(history.limit_text);
    free(history.before);
    free(history.after);
    free(history.around);
    free(history.at);
    free(history.thread);
    free(history.sender);
    free(history.type_name);
    free(history.reader);
    return result;
}

/* ---- one message, by the ids that wake a device ---- */

static enum tool_exit fetch_and_print(struct tool *tool)
{
    struct columba_id conversation, message;
    enum tool_exit result;
    if (!command_message_id(tool, "CONVERSATION-ID", tool->arguments[0], &conversation) ||
        !command_message_id(tool, "MESSAGE-ID", tool->arguments[1], &message)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future = columba_fetch_one(tool->client, &conversation, &message, NULL);
    bool is_good = tool_wait(tool, future, "reading the message %s", tool->arguments[1]);
    if (is_good) {
        json_t *object = command_message_json(&columba_future_history(future)->messages[0]);
        if (tool->is_json) {
            tool_print_json(tool, object);
        } else {
            print_line(tool, object);
            json_decref(object);
        }
    }
    columba_future_destroy(future);
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit fetch_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption table[] = {POPT_TABLEEND};
    enum tool_exit result;
    return tool_parse(tool, argc, argv, table, 2, 2, &result) ? fetch_and_print(tool) : result;
}
