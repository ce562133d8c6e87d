#include "tools/import/table/inbox_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/import/chat_spool.h"
#include "tools/import/table/message_columns.h"
#include "tools/import/table/table_value.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
#define REMARK_BYTES 1024
/* Longer than any 64-bit number. */
#define COUNT_BYTES 24

enum : uint8_t { INBOX_USER, INBOX_CONVERSATION, INBOX_UNREAD, INBOX_TIME, INBOX_FIELD_COUNT };

static const struct csv_field fields[INBOX_FIELD_COUNT] = {
    {"user_id", "user", CSV_ID, .is_required = true},
    {"conversation_id", CONVERSATION_SYNONYMS, CSV_ID, .is_required = true},
    {"unread_count", "unread", .is_required = true},
    {"last_message_time", .synonyms = "last_message_at"},
};

static const struct csv_layout layout = {
    .fields = fields,
    .count = INBOX_FIELD_COUNT,
    .names_min = 3,
    .time = INBOX_TIME,
    .clock = INBOX_FIELD_COUNT,
    .advice = "export the table with a header, and with these names",
    .is_strict = true,
};

struct inbox_reading {
    struct csv_table table; /* first, so that its visitor can find the rest */
    bool keeps_floats;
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

static bool name_read(struct inbox_reading *inbox, size_t field, char *out_name)
{
    char text[NAME_BYTES];
    struct slice id;
    if (!csv_table_id(&inbox->table, field, inbox->keeps_floats, &id)) {
        return false;
    }
    snprintf(text, sizeof(text), "%.*s", (int)id.size, (const char *)id.data);
    return (strlen(text) == id.size && chat_name_normalize(text, out_name)) ||
           csv_table_reject(&inbox->table, inbox->table.header.columns[field], id,
                            "is not a name: correct the row, or see --null");
}

/* Cassandra's counters can fall below zero when a decrement is retried. */
static bool count_read(struct csv_table *table, uint64_t *out_count)
{
    char text[COUNT_BYTES];
    char *end = NULL;
    const struct slice value = csv_table_field(table, INBOX_UNREAD);
    const struct slice number = table_value_without_decimals(value);
    snprintf(text, sizeof(text), "%.*s", (int)number.size, (const char *)number.data);
    const double count = strtod(text, &end);
    if (end != text + number.size || table_value_is_grouped(value) ||
        !(count > -0x1p63 && count < 0x1p63) || count != (double)(int64_t)count) {
        return csv_table_reject(table, table->header.columns[INBOX_UNREAD], value,
                                "is not a whole number: correct the row");
    }
    *out_count = count > 0 ? (uint64_t)count : 0;
    return true;
}

/* A spreadsheet drops the seconds when it saves a file. The count then covers the whole minute. */
static bool time_read(struct csv_table *table, uint64_t *out_ms)
{
    int64_t ms = 0;
    int64_t span_ms = 0;
    if (csv_table_field(table, INBOX_TIME).size > 0 && !csv_table_time(table, &ms, &span_ms)) {
        return false;
    }
    *out_ms = ms > 0 ? (uint64_t)(ms + span_ms - (span_ms > 0)) : 0;
    return true;
}

static bool row_take(struct csv_table *table)
{
    struct inbox_reading *inbox = (struct inbox_reading *)table;
    const uint64_t line = table->reader.row.line;
    char conversation[NAME_BYTES];
    char member[NAME_BYTES];
    char key[2 * NAME_BYTES];
    struct inbox_row row = {0};
    if (table->reader.row.problem != NULL) {
        return chat_reading_fail(&inbox->reading, "line %" PRIu64 ": %s", line,
                                 table->reader.row.problem);
    }
    if (!name_read(inbox, INBOX_CONVERSATION, conversation) ||
        !name_read(inbox, INBOX_USER, member) || !count_read(table, &row.unread) ||
        !time_read(table, &row.last_ms)) {
        return false;
    }
    inbox->messages->has_local_times |= inbox->reading.has_local_times;
    if (!disk_table_find(inbox->conversations, slice_of_text(conversation))) {
        chat_reading_leave_out(&inbox->reading, line, "a row of a conversation without messages");
        return chat_spool_check(&inbox->reading, inbox->conversations);
    }
    inbox->rows++;
    struct disk_table *rows = inbox->messages->log->inbox;
    if (csv_table_field(table, INBOX_UNREAD).size > 0) {
        disk_table_add(rows, key_make(conversation, member, key), slice_of(&row, sizeof(row)));
    }
    return chat_spool_check(&inbox->reading, rows) &&
           chat_reading_recipient(inbox->messages, slice_of_text(conversation),
                                  slice_of_text(member), line);
}

bool inbox_table_read(struct chat_reading *messages, struct disk_table *conversations,
                      bool keeps_floats)
{
    COLUMBA_ASSERT(messages->options->csv.inbox != NULL && messages->log->inbox == NULL);
    struct chat_log_options options = *messages->options;
    options.path = options.csv.inbox;
    options.csv.header = NULL;
    options.csv.columns = NULL;
    options.say = say;
    options.user = (void *)messages->options;
    struct chat_log log = {.unit = "line"};
    struct inbox_reading *inbox = calloc(1, sizeof(*inbox));
    messages->log->inbox = calloc(1, sizeof(*messages->log->inbox));
    if (inbox == NULL || messages->log->inbox == NULL) {
        free(inbox);
        return chat_reading_fail(messages, "out of memory");
    }
    inbox->table.reading = &inbox->reading;
    inbox->table.layout = &layout;
    inbox->keeps_floats = keeps_floats;
    inbox->reading = (struct chat_reading){.log = &log, .options = &options};
    inbox->messages = messages;
    inbox->conversations = conversations;
    bool is_read = csv_table_read_path(&inbox->table, row_take);
    if (is_read && inbox->rows == 0) {
        is_read = chat_reading_fail(&inbox->reading,
                                    "no row has the conversation_id of a message: export both "
                                    "tables from the same keyspace, or omit --inbox");
    }
    free(inbox);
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
