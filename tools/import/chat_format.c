#include "tools/import/chat_format.h"

#include <stdlib.h>

#include "tools/import/chat_inventory.h"
#include "tools/import/chat_presence.h"
#include "tools/import/input.h"

/* Telegram starts with a paragraph, and a spreadsheet may start with a title. */
#define HEAD_BYTES (16u << 10)
/* Successive exports from one iPhone often round a message's time differently. */
#define IPHONE_DRIFT_MS 1000u
#define JSON_FILES "*.@(jsonl|ndjson|json)" INPUT_ROTATED

enum format_id { JSONL, CSV, SLACK, TELEGRAM, WHATSAPP, IRC, JSON_TABLE, UNKNOWN };

static const struct format {
    const char *name;
    const char *unit;
    bool (*read)(struct chat_reading *reading);
    const char *files;    /* which files of a folder it reads */
    const char *landmark; /* a file that only its exports have */
    bool reads_all_files; /* in one call */
    bool has_attachments; /* which can have the same extension as the chat */
} formats[] = {
    [JSONL] = {"jsonl", "line", chat_jsonl_read, JSON_FILES, "", false, false},
    [CSV] = {"csv", "line", chat_csv_read, "*.@(csv|tsv|csv.[0-9]*)", "", true, false},
    [SLACK] = {"slack", "message", chat_slack_read, "*.json", "@(channels|dms|org_users).json",
               true, false},
    [TELEGRAM] = {"telegram", "message", chat_telegram_read, "*.json", "result.json", false, true},
    [WHATSAPP] = {"whatsapp", "line", chat_whatsapp_read, "*.txt", "@(_chat|*WhatsApp*).txt", false,
                  true},
    [IRC] = {"irc", "line", chat_irc_read, "*.@(log|txt|weechatlog)" INPUT_ROTATED, "", false,
             false},
    [JSON_TABLE] = {"jsonl", "line", chat_json_table_read, JSON_FILES, "", true, false},
};

static enum format_id format_named(const char *name)
{
    enum format_id id = JSONL;
    while (id < UNKNOWN && strcmp(formats[id].name, name) != 0) {
        id++;
    }
    return id;
}

bool chat_format_exists(const char *name)
{
    return format_named(name) != UNKNOWN;
}

static bool has_key(const char *json, const char *quoted_key)
{
    for (const char *at = json; (at = strstr(at, quoted_key)) != NULL;) {
        at += strlen(quoted_key);
        if (at[strspn(at, " \t")] == ':') {
            return true;
        }
    }
    return false;
}

static enum format_id format_of_json(const char *head)
{
    if (has_key(head, "\"conversation\"")) {
        return JSONL;
    }
    if (head[0] == '[') {
        return has_key(head, "\"ts\"") ? SLACK : UNKNOWN;
    }
    bool is_telegram = has_key(head, "\"messages\"") || has_key(head, "\"chats\"") ||
                       has_key(head, "\"personal_information\"");
    return is_telegram ? TELEGRAM : UNKNOWN;
}

/* Some IRC bots write WhatsApp's stamps and "nick: text", and only their events differ. */
static bool has_irc_event(char *rest)
{
    while (rest) {
        const char *line = strsep(&rest, "\r\n");
        if (chat_whatsapp_recognises(line) && chat_irc_recognises(line)) {
            return true;
        }
    }
    return false;
}

static enum format_id format_of_text(struct chat_reading *reading, char *head, bool is_guessed)
{
    for (char *rest = head; rest;) {
        rest += strspn(rest, " \t\r\n");
        if (rest[0] == '{' || (rest[0] == '[' && rest[1 + strspn(rest + 1, " \t\r\n")] == '{')) {
            return format_of_json(rest);
        }
        const char *line = strsep(&rest, "\r\n");
        if (chat_irc_recognises(line)) {
            return IRC;
        }
        if (chat_whatsapp_recognises(line)) {
            if (is_guessed && has_irc_event(rest)) {
                chat_reading_fail(reading, "some lines look like WhatsApp's and others like IRC's: "
                                           "pass --format whatsapp or --format irc");
            }
            return WHATSAPP;
        }
        if (chat_csv_recognises(line)) {
            return CSV;
        }
    }
    return UNKNOWN;
}

/* A file that cannot be read fails the reading. */
static enum format_id format_of_file(struct chat_reading *reading, const struct input_file *file)
{
    char head[HEAD_BYTES + 1];
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
    if (input_file_matches(file, formats[CSV].files)) {
        return CSV;
    }
    ssize_t size = byte_source_head(file, head, HEAD_BYTES, problem);
    if (size < 0) {
        reading->file = file;
        chat_reading_fail(reading, "%s", problem);
        return UNKNOWN;
    }
    head[size] = '\0';
    const bool is_guessed = !reading->options->format && !reading->input->is_collection &&
                            !input_file_matches(file, formats[WHATSAPP].landmark);
    return chat_json_table_recognises(head, reading->options)
               ? JSON_TABLE
               : format_of_text(reading, head, is_guessed);
}

/* A file that cannot be read is in no format. It fails the reading later, if it is a log. */
static bool is_in_format(struct chat_reading *reading, const struct input_file *file,
                         const char *name)
{
    char head[HEAD_BYTES + 1];
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
    const enum format_id id = format_named(name);
    const ssize_t size = input_file_matches(file, formats[id].files)
                             ? byte_source_head(file, head, HEAD_BYTES, problem)
                             : -1;
    if (size < 0) {
        return false;
    }
    head[size] = '\0';
    return format_of_text(reading, head, false) == id;
}

static bool is_json_table(struct chat_reading *reading)
{
    const struct input *input = reading->input;
    for (size_t i = 0; i < input->count; i++) {
        if (!input->is_collection || input_file_matches(&input->files[i], JSON_FILES)) {
            return format_of_file(reading, &input->files[i]) == JSON_TABLE;
        }
    }
    return false;
}

static enum format_id format_detect(struct chat_reading *reading)
{
    const struct input *input = reading->input;
    const struct csv_options *csv = &reading->options->csv;
    enum format_id found = UNKNOWN;
    if (csv->columns || csv->header || csv->separator || csv->dialect || csv->inbox ||
        csv->statuses) {
        return is_json_table(reading) ? JSON_TABLE : CSV;
    }
    for (enum format_id id = WHATSAPP; input->is_collection && id >= SLACK; id--) {
        for (size_t i = 0; i < input->count; i++) {
            if (input_file_matches(&input->files[i], formats[id].landmark) &&
                !chat_slack_is_upload(input, &input->files[i]) &&
                (id == SLACK || format_of_file(reading, &input->files[i]) == id)) {
                return id;
            }
        }
    }
    for (size_t i = 0; i < input->count && found == UNKNOWN; i++) {
        found = format_of_file(reading, &input->files[i]);
    }
    return found == UNKNOWN && !input->is_collection ? JSONL : found;
}

/* Drops the files of a folder or archive that are not in this format. */
static void files_select(struct chat_reading *reading, struct input *input, enum format_id id)
{
    size_t kept = 0;
    for (size_t i = 0; i < input->count; i++) {
        const struct input_file file = input->files[i];
        if (input_file_matches(&file, formats[id].files) &&
            (id != SLACK || chat_slack_reads(input, &file)) &&
            (!formats[id].has_attachments || input_file_matches(&file, formats[id].landmark) ||
             format_of_file(reading, &input->files[i]) == id)) {
            input->files[i] = input->files[kept];
            input->files[kept++] = file;
        }
    }
    while (input->count > kept) {
        free((void *)input->files[--input->count].path);
    }
}

/* No line was a message, so the file may be a table whose keys have other names. */
static void json_keys_report(struct chat_reading *reading)
{
    char head[HEAD_BYTES + 1];
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
    const ssize_t size = byte_source_head(reading->file, head, HEAD_BYTES, problem);
    if (size < 0) {
        chat_reading_fail(reading, "%s", problem);
        return;
    }
    head[size] = '\0';
    chat_json_table_advise(reading, head);
}

static bool files_read(struct chat_reading *reading, enum format_id id)
{
    if (formats[id].reads_all_files) {
        return formats[id].read(reading);
    }
    bool is_read = true;
    for (size_t i = 0; is_read && i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        is_read = formats[id].read(reading);
    }
    if (is_read && id == JSONL && reading->log->total_messages == 0 &&
        reading->log->bad_lines > 0) {
        json_keys_report(reading);
    }
    return is_read;
}

static void unused_files_report(struct chat_reading *reading)
{
    reading->file = NULL;
    if (reading->input->is_collection) {
        chat_unused_files_report(reading);
    }
}

static bool input_read(struct chat_reading *reading, struct input *input)
{
    const char *name = reading->options->format;
    if (input->is_collection && (!name || formats[format_named(name)].has_attachments) &&
        !chat_attachments_exclude(reading, input, is_in_format)) {
        return false;
    }
    enum format_id id = name ? format_named(name) : format_detect(reading);
    if (name && id == JSONL && is_json_table(reading)) {
        id = JSON_TABLE;
    }
    if (id != UNKNOWN && input->is_collection) {
        files_select(reading, input, id);
    }
    if (id == UNKNOWN || input->count == 0 || reading->log->has_failed) {
        unused_files_report(reading);
        return chat_reading_fail(reading,
                                 "found no %s log here; export Telegram as JSON, and save a "
                                 "spreadsheet as CSV",
                                 name ? name : "chat");
    }
    reading->log->format = formats[id].name;
    reading->log->unit = formats[id].unit;
    reading->log->has_several_files = input->count > 1;
    reading->log->is_named_by_option = reading->options->conversation != NULL;
    reading->log->drift_ms = id == WHATSAPP ? IPHONE_DRIFT_MS : 0;
    reading->log->pairs_edits =
        strcmp(formats[id].name, "whatsapp") == 0 && !reading->options->adds_edits;
    if (formats[id].has_attachments && input->listing && input->listing->is_archive &&
        input->settings.media_max_bytes > 0) {
        reading->log->files = input->listing;
    }
    if (!files_read(reading, id)) {
        return false;
    }
    unused_files_report(reading);
    return true;
}

bool chat_format_read(struct chat_reading *reading)
{
    const struct chat_log_options *options = reading->options;
    struct input input;
    if (options->format && !chat_format_exists(options->format)) {
        return chat_reading_fail(reading, "there is no format '%s'", options->format);
    }
    reading->input = &input;
    reading->log->presence = json_object();
    reading->departures = json_object();
    reading->claims = json_object();
    bool is_read = input_open(&input, options->path, options->input)
                       ? input_read(reading, &input) && chat_presence_settle(reading)
                       : chat_reading_fail(reading, "%s", input.problem);
    json_decref(reading->claims);
    json_decref(reading->departures);
    reading->claims = reading->departures = NULL;
    reading->input = NULL;
    reading->file = NULL;
    if (input.listing == reading->log->files) {
        input.listing = NULL; /* the log has taken it over */
    }
    input_close(&input);
    return is_read && !reading->log->has_failed;
}
