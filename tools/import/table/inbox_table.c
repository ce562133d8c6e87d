#include "tools/import/table/inbox_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/dates/timestamp.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_spool.h"
#include "tools/import/table/plain_table.h"
#include "tools/import/table/table_value.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
#define REMARK_BYTES 1024
#define VALUE_SHOWN_BYTES 60
/* Longer than any 64-bit number. */
#define COUNT_BYTES 24

struct inbox_reading {
    struct chat_reading reading;
    struct chat_reading *messages;
    struct disk_table *conversations;
    uint64_t rows; /* that were taken */
};

/* The user hears of both files through the one callback, which names only the messages' file. */
static void say(void *user, enum chat_remark remark, uint64_t line, const char *what)
{
    const struct chat_log_options *options = user;
    char text[REMARK_BYTES];
    COLUMBA_ASSERT(line == 0);
    snprintf(text, sizeof(text), "--inbox %.200s: %s", options->csv.inbox, what);
    options->say(options->user, remark, 0, text);
}

static struct slice key_make(const char *conversation, const char *user, char *buffer)
{
    char *end = stpcpy(buffer, conversation);
    end = stpcpy(end + 1, user);
    COLUMBA_ASSERT(end < buffer + 2 * NAME_BYTES);
    return slice_of(buffer, (size_t)(end - buffer));
}

/* Empty for null. */
static struct slice value_of(const struct plain_table *table, const char *column)
{
    const struct slice value = csv_trim(plain_table_field(table, slice_of_text(column)));
    const bool is_null = table_value_is_null(value, table->csv.reading->options->csv.nulls);
    return slice_of(value.data, is_null ? 0 : value.size);
}

/* Returns false. */
static bool reject(const struct plain_table *table, const char *column, const char *problem)
{
    const struct slice value = plain_table_field(table, slice_of_text(column));
    return chat_reading_fail(table->csv.reading, "line %" PRIu64 ": %s '%.*s' %s",
                             table->csv.reader.row.line, column,
                             value.size < VALUE_SHOWN_BYTES ? (int)value.size : VALUE_SHOWN_BYTES,
                             (const char *)value.data, problem);
}

static bool name_read(const struct plain_table *table, const char *column, char *out_name)
{
    char text[NAME_BYTES];
    struct slice value = value_of(table, column);
    snprintf(text, sizeof(text), "%.*s", (int)value.size, (const char *)value.data);
    return (strlen(text) == value.size && chat_name_normalize(text, out_name)) ||
           reject(table, column, "is not a name: correct the row, or see --null");
}

/* Cassandra's counters can fall below zero when a decrement is retried. */
static bool count_read(const struct plain_table *table, uint64_t *out_count)
{
    char text[COUNT_BYTES];
    char *end = NULL;
    const struct slice value = value_of(table, "unread_count");
    snprintf(text, sizeof(text), "%.*s", (int)value.size, (const char *)value.data);
    const long long count = strtoll(text, &end, 10);
    if (end != text + value.size && !table_value_is_whole_float(value)) {
        return reject(table, "unread_count", "is not a whole number: correct the row");
    }
    *out_count = count > 0 ? (uint64_t)count : 0;
    return true;
}

static bool time_read(const struct plain_table *table, uint64_t *out_ms)
{
    const struct chat_log_options *options = table->csv.reading->options;
    const struct slice value = value_of(table, "last_message_time");
    struct timestamp time = {.is_utc = true};
    int64_t date_s = 0;
    if (value.size > 0 && !timestamp_parse(value, options->csv.time_format, &time)) {
        return reject(table, "last_message_time",
                      "is not a time in a known format; describe it with --time-format");
    }
    if (time.has_date && !date_resolve(&time.date, options->date_order,
                                       (int64_t)(options->now_ms / 1000), &date_s)) {
        return reject(table, "last_message_time", "is invalid or ambiguous; check --date-order");
    }
    int64_t ms = date_s * 1000 + time.ms;
    if (!time.is_utc) {
        ms = chat_local_time_ms(ms / 1000, INT64_MAX) + ms % 1000;
    }
    *out_ms = ms > 0 ? (uint64_t)ms : 0;
    return true;
}

static bool row_take(void *user, const struct plain_table *table)
{
    struct inbox_reading *inbox = user;
    const uint64_t line = table->csv.reader.row.line;
    char conversation[NAME_BYTES];
    char member[NAME_BYTES];
    char key[2 * NAME_BYTES];
    struct inbox_row row = {0};
    if (table->csv.reader.row.problem != NULL) {
        return chat_reading_fail(&inbox->reading, "line %" PRIu64 ": %s", line,
                                 table->csv.reader.row.problem);
    }
    if (!name_read(table, "conversation_id", conversation) ||
        !name_read(table, "user_id", member) || !count_read(table, &row.unread) ||
        !time_read(table, &row.last_ms)) {
        return false;
    }
    if (!disk_table_find(inbox->conversations, slice_of_text(conversation))) {
        chat_reading_leave_out(&inbox->reading, line, "a row of a conversation without messages");
        return chat_spool_check(&inbox->reading, inbox->conversations);
    }
    inbox->rows++;
    struct disk_table *rows = inbox->messages->log->inbox;
    if (value_of(table, "unread_count").size > 0) {
        disk_table_add(rows, key_make(conversation, member, key), slice_of(&row, sizeof(row)));
    }
    return chat_spool_check(&inbox->reading, rows) &&
           chat_reading_recipient(inbox->messages, slice_of_text(conversation),
                                  slice_of_text(member), line);
}

bool inbox_table_read(struct chat_reading *messages, struct disk_table *conversations)
{
    COLUMBA_ASSERT(messages->options->csv.inbox != NULL && messages->log->inbox == NULL);
    struct chat_log_options options = *messages->options;
    options.path = options.csv.inbox;
    options.csv.header = NULL;
    options.say = say;
    options.user = (void *)messages->options;
    struct chat_log log = {.unit = "line"};
    struct inbox_reading inbox = {.reading = {.log = &log, .options = &options},
                                  .messages = messages,
                                  .conversations = conversations};
    messages->log->inbox = calloc(1, sizeof(*messages->log->inbox));
    if (messages->log->inbox == NULL) {
        return chat_reading_fail(messages, "out of memory");
    }
    bool is_read =
        plain_table_read(&inbox.reading, "user_id,conversation_id,unread_count",
                         "export the table with a header, and with these names", row_take, &inbox);
    if (is_read && inbox.rows == 0) {
        is_read = chat_reading_fail(&inbox.reading,
                                    "no row has the conversation_id of a message: export both "
                                    "tables from the same keyspace, or omit --inbox");
    }
    messages->log->has_failed |= !is_read;
    messages->log->has_states = true;
    return is_read;
}

/* Where the time is part of the table's key, older rows stay behind. */
bool inbox_table_find(struct disk_table *inbox, const char *conversation, const char *user,
                      struct inbox_row *out_row)
{
    char key[2 * NAME_BYTES];
    struct inbox_row newest = {0};
    if (!disk_table_find(inbox, key_make(conversation, user, key))) {
        return false;
    }
    for (; inbox->has_row; disk_table_next(inbox)) {
        struct inbox_row row;
        COLUMBA_ASSERT(inbox->value.size == sizeof(row));
        memcpy(&row, inbox->value.data, sizeof(row));
        if (row.last_ms > newest.last_ms ||
            (row.last_ms == newest.last_ms && row.unread > newest.unread)) {
            newest = row;
        }
    }
    *out_row = newest;
    return true;
}
