#include "tools/import/chat_options.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <columba_secure.h>

#include "cli/progress.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"

/* "YYYY-MM-DD" */
#define DATE_BYTES 16u
/* Of each call, without --timeout: a log takes long, and a node may restart meanwhile. */
#define TIMEOUT_MS 30000u
/* With the sort and the requests in flight, the process stays well below 256 MiB. */
#define MEMORY_DEFAULT_MIB 64u

static void say(void *user, enum chat_remark remark, uint64_t line, const char *what)
{
    struct chat_options *options = user;
    if (remark == CHAT_BAD_LINE && options->bad_lines++ >= CHAT_PROBLEMS_SHOWN) {
        return;
    }
    if (line > 0) {
        tool_say(options->tool, "%s: %s %" PRIu64 ": %s", options->path, options->log->unit, line,
                 what);
    } else {
        tool_say(options->tool, "%s: %s", options->path, what);
    }
}

/* One --format is the file's, one may be the output's. */
static bool choose_formats(struct chat_options *options, const char **out_format)
{
    struct tool *tool = options->tool;
    *out_format = NULL;
    for (size_t i = 0; options->formats && options->formats[i]; i++) {
        const char *name = options->formats[i];
        if (strcmp(name, "json") == 0 || strcmp(name, "text") == 0) {
            tool->is_json = name[0] == 'j';
        } else if (chat_format_exists(name)) {
            *out_format = name;
        } else {
            tool_wrong(tool, "--format: there is no format '%s'", name);
            return false;
        }
    }
    return true;
}

/* Tables and folders lie among the zones. */
static bool is_zone_file(const char *path)
{
    char magic[4];
    FILE *file = fopen(path, "r");
    if (!file) {
        return false;
    }
    bool is_zone =
        fread(magic, sizeof(magic), 1, file) == 1 && memcmp(magic, "TZif", sizeof(magic)) == 0;
    fclose(file);
    return is_zone;
}

/* The C library takes a zone it does not know for UTC, silently. */
static bool set_timezone(struct chat_options *options)
{
    const char *zone = options->timezone ? options->timezone : "UTC";
    char path[256];
    snprintf(path, sizeof(path), "/usr/share/zoneinfo/%s", zone);
    if (options->timezone && (strstr(zone, "..") || !is_zone_file(path))) {
        tool_wrong(options->tool, "--timezone: there is no zone '%s' in /usr/share/zoneinfo", zone);
        return false;
    }
    setenv("TZ", zone, 1);
    tzset();
    return true;
}

/* Checked even where the log tells its dates: what is wrong is not passed over. */
static bool check_date(struct chat_options *options)
{
    struct tm day = {0};
    const char *date = options->date;
    const char *end = date ? strptime(date, "%Y-%m-%d", &day) : NULL;
    char again[DATE_BYTES];
    if (end && !*end) {
        timegm(&day); /* makes 2 March of 31 February */
    }
    if (!date || (end && !*end && strftime(again, sizeof(again), "%Y-%m-%d", &day) > 0 &&
                  strcmp(again, date) == 0)) {
        return true;
    }
    tool_wrong(options->tool, "--date: invalid date '%s'; use YYYY-MM-DD", date);
    return false;
}

/* `is_valid` matters only if the option was given. */
static bool check_value(struct tool *tool, const char *option, const char *value, bool is_valid,
                        const char *expected)
{
    if (value && !is_valid) {
        tool_wrong(tool, "%s must be %s, not '%s'", option, expected, value);
    }
    return !value || is_valid;
}

static bool check_csv(struct chat_options *options)
{
    static const char *const contents[] = {
        [CSV_CONTENT_TEXT] = "text", [CSV_CONTENT_HEX] = "hex", [CSV_CONTENT_BASE64] = "base64"};
    struct csv_options *csv = &options->csv;
    struct tool *tool = options->tool;
    const char *separator = options->separator ? options->separator : "";
    separator = strcmp(separator, "tab") == 0 || strcmp(separator, "\\t") == 0 ? "\t" : separator;
    csv->separator = separator[0];
    for (enum csv_content i = CSV_CONTENT_TEXT;
         options->content_encoding && i <= CSV_CONTENT_BASE64; i++) {
        csv->content = strcmp(options->content_encoding, contents[i]) == 0 ? i : csv->content;
    }
    for (char **column = csv->columns; column && *column; column++) {
        if (!check_value(
                tool, "--column", *column, chat_csv_mapping_is_valid(*column),
                "FIELD=NAME, where FIELD is conversation_id, message_id, sender_id, recipient_id, "
                "message_type, content, media_url, is_encrypted, status, created_at, reply_to, "
                "is_deleted, deleted_at or time_of_day")) {
            return false;
        }
    }
    return check_value(tool, "--separator", options->separator,
                       strlen(separator) == 1 && (uint8_t)separator[0] < 0x80 &&
                           !strpbrk(separator, "\"\\\r\n"),
                       "one ASCII character, or tab") &&
           check_value(
               tool, "--dialect", csv->dialect,
               csv->dialect && chat_csv_dialect_exists(csv->dialect),
               "standard, cqlsh, cqlsh-old, dsbulk, postgres-text, mysql, plain or columba") &&
           check_value(tool, "--content-encoding", options->content_encoding,
                       csv->content != CSV_CONTENT_UNSET, "text, hex or base64");
}

static bool check_states(struct chat_options *options)
{
    const struct csv_options *csv = &options->csv;
    for (char **status = csv->statuses; status && *status; status++) {
        if (!check_value(options->tool, "--status", *status, chat_csv_status_is_valid(*status),
                         "WORD=sent, WORD=delivered or WORD=read")) {
            return false;
        }
    }
    if (csv->is_all_read && (csv->inbox || csv->statuses)) {
        tool_wrong(options->tool, "--all-read excludes --inbox and --status");
        return false;
    }
    return true;
}

static bool check_all(struct chat_options *options, struct chat_log_options *how)
{
    struct tool *tool = options->tool;
    uint64_t memory_mib = MEMORY_DEFAULT_MIB;
    how->date_order = date_order_of_name(options->date_order ? options->date_order : "");
    bool is_valid =
        choose_formats(options, &how->format) && set_timezone(options) && check_date(options) &&
        check_csv(options) &&
        check_value(tool, "--date-order", options->date_order,
                    how->date_order != DATE_ORDER_UNKNOWN, "dmy, mdy or ymd") &&
        (!options->memory ||
         tool_number(tool, "--sort-memory", options->memory, 1, 1000000, &memory_mib)) &&
        (!options->expansion_max || tool_number(tool, "--max-expansion", options->expansion_max, 1,
                                                1000000, &how->input.expansion_max));
    how->csv = options->csv;
    how->membership = options->membership;
    how->memory_bytes = options->needs_whole_log ? 0 : (size_t)memory_mib << 20;
    return is_valid;
}

/* Names are exact, so a slip in a file that somebody has edited makes a second one. */
static bool check_names(struct chat_options *options, const struct name_index *names,
                        const char *kind)
{
    const char *pair[2] = {"", ""};
    int result = chat_names_find_similar(names, pair);
    if (result > 0) {
        tool_say(options->tool, "%s: '%s' and '%s' look alike, but are different %s", options->path,
                 pair[0], pair[1], kind);
    } else if (result < 0) {
        tool_say(options->tool, "out of memory");
    }
    return result >= 0;
}

/* A slip here would import somebody under the name that was to be replaced. */
static bool check_renames(struct chat_options *options, const char *option, char *const *pairs)
{
    const json_t *used = json_object_get(options->log->renames, "used");
    for (size_t i = 0; pairs && pairs[i]; i++) {
        if (!json_object_get(used, pairs[i])) {
            tool_say(
                options->tool,
                "%s: %s '%s' renames nothing; write FROM=TO, where FROM is a name in the export",
                options->path, option, pairs[i]);
            return false;
        }
    }
    return true;
}

static uint64_t media_max_bytes(const struct chat_options *options, const struct tool *tool)
{
    if (options->files != CHAT_FILES_WANTED) {
        return 0;
    }
    return tool->bucket_url ? COLUMBA_FILE_MAX_BYTES : COLUMBA_ATTACHMENT_MAX_BYTES;
}

bool chat_options_check(struct chat_options *options, struct tool *tool, const char *path,
                        const struct chat_log *log, struct chat_log_options *out_how)
{
    *out_how = (struct chat_log_options){
        .path = path,
        .conversation = options->conversation,
        .adds_edits = options->adds_edits != 0,
        .user_names = options->user_names,
        .channel_names = options->channel_names,
        .date = options->date,
        .timezone = options->timezone,
        .is_unordered = options->sort != 0,
        .now_ms = (uint64_t)time(NULL) * 1000,
        .files = options->files,
        .input = {.encoding = options->encoding, .media_max_bytes = media_max_bytes(options, tool)},
        .say = say,
        .user = options};
    options->tool = tool;
    options->path = path;
    options->log = log;
    tool->timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : TIMEOUT_MS;
    return check_all(options, out_how) && check_states(options);
}

bool chat_options_read(struct chat_options *options, struct tool *tool, const char *path,
                       struct chat_log *log, enum tool_exit *out_exit)
{
    struct chat_log_options how;
    *out_exit = TOOL_USAGE;
    *log = (struct chat_log){0};
    if (!chat_options_check(options, tool, path, log, &how)) {
        return false;
    }
    progress_begin("reading and sorting", 0);
    bool is_read = chat_log_read(log, &how);
    progress_end();
    options->makes_names = log->format && (strcmp(log->format, "jsonl") != 0 || log->is_table);
    if (options->bad_lines > CHAT_PROBLEMS_SHOWN) {
        tool_say(tool, "%s: … %" PRIu64 " more bad lines", path,
                 options->bad_lines - CHAT_PROBLEMS_SHOWN);
    }
    if (!how.format && !options->makes_names && log->total_messages == 0 &&
        options->bad_lines > 0) {
        tool_say(tool,
                 "%s: no line is a message; choose the format with --format csv, slack, telegram, "
                 "whatsapp or irc",
                 path);
    } else if (is_read && log->conversation_count == 0 && options->bad_lines == 0) {
        tool_say(tool, "%s: it contains no messages", path);
    }
    if (is_read && !log->is_table && (how.csv.inbox || how.csv.statuses)) {
        tool_wrong(tool, "--inbox and --status apply only to a table of messages");
        return false;
    }
    *out_exit = TOOL_FAILED;
    return is_read && check_renames(options, "--rename-user", options->user_names) &&
           check_renames(options, "--rename-channel", options->channel_names) &&
           check_names(options, &log->names, "conversations") &&
           check_names(options, &log->senders, "users");
}

static void list_free(char **list)
{
    for (size_t i = 0; list && list[i]; i++) {
        free(list[i]);
    }
    free((void *)list);
}

void chat_options_clear(struct chat_options *options)
{
    list_free(options->formats);
    list_free(options->user_names);
    list_free(options->channel_names);
    list_free(options->membership.members);
    list_free(options->membership.others);
    list_free(options->csv.columns);
    free(options->conversation);
    free(options->date);
    free(options->timezone);
    free(options->date_order);
    free(options->encoding);
    free(options->expansion_max);
    free(options->memory);
    free(options->separator);
    free(options->content_encoding);
    free(options->csv.header);
    free(options->csv.dialect);
    free(options->csv.time_format);
    free(options->csv.nulls);
    free(options->csv.inbox);
    list_free(options->csv.statuses);
    free(options->table);
    free(options->partition_key);
    free(options->row_key);
}
