/*
 * A messages table as CSV or JSON Lines, in one file or many. Before any row is taken, the dialect
 * is detected and a survey decides the order of day and month and notices binary content and float
 * ids.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <xxhash.h>

#include "tools/dates/timestamp.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"
#include "tools/import/table/csv_table.h"
#include "tools/import/input.h"
#include "tools/import/table/inbox_table.h"
#include "tools/import/table/message_status.h"
#include "tools/import/table/table_value.h"

/* The survey ends after this many rows, unless their dates depend on the order. */
#define SURVEY_ROWS 1000u
#define RECIPIENT_CACHE_SIZE (1u << 16)
#define VALUE_SHOWN_BYTES 60
#define PAIR_CACHE_SIZE (1u << 12)
/* September 2001. Today's times in other epochs look like earlier Unix times. */
#define UNIX_CERTAIN_MS 1000000000000
/* In place of null, where a column must have a value. */
#define PLACEHOLDERS "0,-1,-,none,00000000-0000-0000-0000-000000000000"
#define NOTES_PREFIX "notes:"
#define DERIVED_NAME_BYTES (sizeof(NOTES_PREFIX) + COLUMBA_NAME_MAX_BYTES)

static const enum csv_field id_fields[] = {FIELD_CONVERSATION, FIELD_ID, FIELD_SENDER,
                                           FIELD_RECIPIENT, FIELD_REPLY_TO};
#define ID_FIELD_COUNT (sizeof(id_fields) / sizeof(id_fields[0]))

/* Hashes of a conversation and of the two users of its first row. */
struct first_pair {
    uint64_t conversation;
    uint64_t users;
};

struct csv {
    struct chat_reading *reading;
    enum csv_dialect dialect;
    enum date_order date_order;
    struct date_evidence dates;
    bool needs_date_order;
    uint64_t surveyed_rows;
    bool has_hex_content;
    bool has_text_content;
    bool is_json;
    bool has_plain_ids[FIELD_COUNT]; /* so "2.0" is a name there, not a float */
    char time[2 * DATE_TEXT_MAX_BYTES];
    struct first_pair pairs[PAIR_CACHE_SIZE];
    struct slice values[FIELD_COUNT];          /* of the current row */
    uint64_t recipients[RECIPIENT_CACHE_SIZE]; /* hashes of memberships that were handed over */
    uint8_t body[CSV_ROW_MAX_BYTES];
    struct message_statuses statuses;
    struct disk_table conversations; /* their names, with --inbox */
    uint64_t last_conversation;      /* a hash of the name that was last added there */
    struct csv_table table;
};

/* Returns false. */
static bool reject(struct csv *csv, struct slice value, const char *problem)
{
    chat_reading_bad(csv->reading, csv->table.reader.row.line, "'%.*s' %s",
                     value.size < VALUE_SHOWN_BYTES ? (int)value.size : VALUE_SHOWN_BYTES,
                     (const char *)value.data, problem);
    return false;
}

/* cqlsh writes a blob as 0x…, and PostgreSQL a bytea as \x…. */
static size_t hex_prefix_bytes(struct slice text)
{
    return text.size >= 2 && (text.data[0] == '0' || text.data[0] == '\\') && text.data[1] == 'x'
               ? 2
               : 0;
}

static bool body_decode(struct csv *csv, enum csv_content encoding, struct slice *text)
{
    const char *digits = (const char *)text->data;
    size_t prefix = hex_prefix_bytes(*text);
    size_t size;
    int status = encoding == CSV_CONTENT_HEX
                     ? sodium_hex2bin(csv->body, sizeof(csv->body), digits + prefix,
                                      text->size - prefix, NULL, &size, NULL)
                     : sodium_base642bin(csv->body, sizeof(csv->body), digits, text->size, "\r\n",
                                         &size, NULL, sodium_base64_VARIANT_ORIGINAL);
    if (status == 0) {
        *text = slice_of(csv->body, size);
    }
    return status == 0;
}

/* Joins the date and the time of day, if the table has them apart. */
static struct slice time_text(struct csv *csv, struct slice date, struct slice clock)
{
    static const char midnight[] = "00:00:00";
    struct timestamp time;
    if (clock.size == 0) {
        return date;
    }
    const uint8_t *zeros = memmem(date.data, date.size, midnight, strlen(midnight));
    if (zeros && zeros > date.data && zeros + strlen(midnight) == date.data + date.size) {
        date.size = (size_t)(zeros - 1 - date.data);
    }
    if (memchr(date.data, ':', date.size) || (timestamp_parse(date, NULL, &time) && time.is_utc)) {
        return date;
    }
    snprintf(csv->time, sizeof(csv->time), "%.*s %.*s", (int)date.size, (const char *)date.data,
             (int)clock.size, (const char *)clock.data);
    return slice_of_text(csv->time);
}

static bool row_survey(struct csv *csv)
{
    const struct chat_log_options *options = csv->reading->options;
    struct slice content = csv_table_field(&csv->table, FIELD_CONTENT);
    struct timestamp time;
    if (content.size > 0 && !csv->has_text_content) {
        csv->has_hex_content =
            hex_prefix_bytes(content) > 0 && body_decode(csv, CSV_CONTENT_HEX, &content);
        csv->has_text_content = !csv->has_hex_content;
    }
    for (size_t i = 0; i < ID_FIELD_COUNT && !csv->table.reader.row.problem; i++) {
        const struct slice id = csv_table_field(&csv->table, id_fields[i]);
        csv->has_plain_ids[id_fields[i]] |= id.size > 0 && !table_value_is_number(id);
    }
    const struct slice text = time_text(csv, csv_table_field(&csv->table, FIELD_TIME),
                                        csv_table_field(&csv->table, FIELD_TIME_OF_DAY));
    if (!options->date_order && timestamp_parse(text, options->csv.time_format, &time) &&
        time.has_date && !time.date.order) {
        csv->needs_date_order = true;
        date_evidence_add(&csv->dates, &time.date, false);
    }
    return ++csv->surveyed_rows < SURVEY_ROWS || csv->needs_date_order;
}

/* Names such as CST and IST stand for several zones, so --timezone must have the name at that time.
 * It then also decides an hour that occurs twice. */
static bool zone_apply(const char *name, int64_t *ms)
{
    const int64_t choices[] = {chat_local_time_ms(*ms / 1000, 0),
                               chat_local_time_ms(*ms / 1000, INT64_MAX)};
    for (size_t i = 0; i < 2; i++) {
        struct tm parts;
        if (!name[0] || (localtime_r(&(time_t){choices[i] / 1000}, &parts) &&
                         strcmp(parts.tm_zone, name) == 0)) {
            *ms = choices[i] + *ms % 1000;
            return true;
        }
    }
    return false;
}

static bool time_read(struct csv *csv, int64_t *out_ms)
{
    struct slice text = time_text(csv, csv->values[FIELD_TIME], csv->values[FIELD_TIME_OF_DAY]);
    struct timestamp time;
    int64_t date_s = 0;
    if (text.size == 0 && !timestamp_of_uuid(csv->values[FIELD_ID], &time)) {
        return reject(csv, csv->values[FIELD_ID],
                      "is not a TIMEUUID, and the row has no created_at (see --column)");
    }
    if (text.size > 0 && !timestamp_parse(text, csv->reading->options->csv.time_format, &time)) {
        return reject(csv, text, "is not a time in a known format; describe it with --time-format");
    }
    if (time.has_date && !date_resolve(&time.date, csv->date_order, csv->dates.now_s, &date_s)) {
        return reject(csv, text, "is not a valid date; check --date-order");
    }
    if (time.is_epoch_assumed && time.ms < UNIX_CERTAIN_MS) {
        return reject(csv, text,
                      "would be a Unix time before September 2001: pass --time-format "
                      "unix, dotnet, filetime, apple or a pattern");
    }
    *out_ms = date_s * 1000 + time.ms;
    csv->reading->has_local_times |= !time.is_utc && !time.zone[0];
    return time.is_utc || zone_apply(time.zone, out_ms) ||
           reject(csv, text,
                  "names a zone: pass the --timezone that had this name then, such as "
                  "America/New_York for EDT");
}

static void type_read(const struct csv *csv, struct chat_entry *entry)
{
    struct slice name = csv->values[FIELD_TYPE];
    for (uint8_t type = COLUMBA_TYPE_TEXT; type <= COLUMBA_TYPE_SYSTEM; type++) {
        if (csv_name_is(name, chat_type_name(type))) {
            entry->type = type;
            return;
        }
    }
    entry->source_type = name;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    snprintf(url, sizeof(url), "%.*s", (int)entry->media_url.size,
             (const char *)entry->media_url.data);
    entry->type = url[0] ? chat_type_of_file(url) : COLUMBA_TYPE_TEXT;
}

static bool ids_read(struct csv *csv)
{
    for (size_t i = 0; i < ID_FIELD_COUNT; i++) {
        struct slice *id = &csv->values[id_fields[i]];
        if (table_value_is_rounded(*id)) {
            return reject(csv, *id,
                          "is a rounded id, which could merge users or conversations: "
                          "export the column as text, or ignore it with --column FIELD=");
        }
        if (!csv->has_plain_ids[id_fields[i]] && table_value_is_whole_float(*id)) {
            id->size -= strlen(".0");
        }
    }
    if (csv->values[FIELD_SENDER].size == 0) {
        chat_reading_bad(
            csv->reading, csv->table.reader.row.line,
            "the sender is empty or null; if the word is a name, list the others with --null");
    }
    return csv->values[FIELD_SENDER].size > 0;
}

static bool is_ascii(struct slice text)
{
    size_t size = 0;
    while (size < text.size && text.data[size] < 0x80) {
        size++;
    }
    return size == text.size;
}

static bool values_read(struct csv *csv, struct chat_entry *entry)
{
    const enum csv_content encoding = csv->reading->options->csv.content;
    struct slice flag = csv_table_field(&csv->table, FIELD_IS_ENCRYPTED);
    entry->is_ciphertext = csv_name_is(flag, "true t 1 yes y");
    if (!entry->is_ciphertext && flag.size > 0 && !csv_name_is(flag, "false f 0 no n")) {
        return reject(csv, flag, "in is_encrypted is neither true nor false");
    }
    for (enum csv_field field = 0; field < FIELD_COUNT; field++) {
        csv->values[field] = csv_table_field(&csv->table, field);
    }
    if (entry->is_ciphertext && csv->reading->options->input.encoding &&
        !is_ascii(csv->values[FIELD_CONTENT])) {
        chat_reading_bad(csv->reading, entry->line,
                         "--encoding would change the bytes of the ciphertext: export the content "
                         "as hex, and pass --content-encoding hex");
        return false;
    }
    if (!ids_read(csv)) {
        return false;
    }
    entry->sender = csv->values[FIELD_SENDER];
    entry->text = csv->values[FIELD_CONTENT];
    entry->media_url = csv->values[FIELD_MEDIA_URL];
    entry->id = csv->values[FIELD_ID];
    entry->reply_to = csv->values[FIELD_REPLY_TO];
    type_read(csv, entry);
    return encoding <= CSV_CONTENT_TEXT || body_decode(csv, encoding, &entry->text) ||
           reject(csv, entry->text, "does not match --content-encoding");
}

/* Without a conversation, a row belongs to the direct conversation of its two users, or to its
 * sender's notes. --conversation overrides that only in a table without conversations. */
static struct slice conversation_of(const struct csv *csv, char *derived_name)
{
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    char recipient[COLUMBA_NAME_MAX_BYTES + 1];
    if (csv->values[FIELD_CONVERSATION].size > 0) {
        return csv->values[FIELD_CONVERSATION];
    }
    if (csv->reading->options->conversation &&
        (csv->table.columns[FIELD_CONVERSATION] == 0 || csv->values[FIELD_RECIPIENT].size == 0)) {
        return slice_of_text(csv->reading->options->conversation);
    }
    chat_name_clean(csv->values[FIELD_SENDER], sender);
    chat_name_clean(csv->values[FIELD_RECIPIENT], recipient);
    if (strcmp(sender, recipient) == 0) {
        snprintf(derived_name, DERIVED_NAME_BYTES, NOTES_PREFIX "%s", sender);
        return slice_of_text(derived_name);
    }
    return slice_of_text(columba_direct_name(sender, recipient, derived_name) ? derived_name : "");
}

static uint64_t hash_of(struct slice value)
{
    return XXH3_64bits(value.data, value.size);
}

/* A value that may not be a conversation must not join the private messages of different pairs. */
static bool pair_check(struct csv *csv)
{
    const struct slice conversation = csv->values[FIELD_CONVERSATION];
    const struct slice recipient = csv->values[FIELD_RECIPIENT];
    if (csv->table.is_conversation_given || conversation.size == 0 || recipient.size == 0 ||
        slice_equal(recipient, conversation) ||
        !(csv->table.is_conversation_vague || table_value_is_one_of(conversation, PLACEHOLDERS))) {
        return true;
    }
    const struct first_pair pair = {hash_of(conversation),
                                    hash_of(recipient) + hash_of(csv->values[FIELD_SENDER])};
    struct first_pair *first = &csv->pairs[pair.conversation % PAIR_CACHE_SIZE];
    if (first->conversation != pair.conversation) {
        *first = pair;
    }
    return first->users == pair.users ||
           chat_reading_fail(
               csv->reading,
               "line %" PRIu64 ": '%.*s' would let different pairs of users read each "
               "other's messages. If it is not a conversation, list it with --null or "
               "pass --column conversation_id=; if it is, pass --column conversation_id=NAME",
               csv->table.reader.row.line, (int)conversation.size, (const char *)conversation.data);
}

static bool is_deleted(const struct csv *csv)
{
    static const enum csv_field marks[] = {FIELD_STATUS, FIELD_TYPE, FIELD_IS_DELETED,
                                           FIELD_DELETED_AT};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        const struct slice value = csv_table_field(&csv->table, marks[i]);
        if (value.size > 0 && csv_field_marks_deleted(marks[i], value)) {
            return true;
        }
    }
    return false;
}

/* Tables often put a group's id in the recipient column, and a user can have the same number. */
static bool recipient_take(struct csv *csv, const struct chat_entry *entry)
{
    struct slice recipient = csv->values[FIELD_RECIPIENT];
    uint64_t hash =
        XXH3_64bits_withSeed(recipient.data, recipient.size,
                             XXH3_64bits(entry->conversation.data, entry->conversation.size));
    uint64_t *cached = &csv->recipients[hash % RECIPIENT_CACHE_SIZE];
    if (recipient.size == 0 || *cached == hash) {
        return true;
    }
    *cached = hash;
    if (slice_equal(recipient, csv->values[FIELD_CONVERSATION])) {
        if (recipient.size != COLUMBA_ID_TEXT_BYTES - 1) {
            chat_reading_leave_out(csv->reading, entry->line,
                                   "a recipient with the name of the conversation");
        }
        return true;
    }
    if (slice_equal(recipient, entry->sender) && csv->values[FIELD_CONVERSATION].size == 0 &&
        !csv->reading->options->conversation) {
        return chat_reading_guessed_name(csv->reading, entry->conversation);
    }
    return chat_reading_recipient(csv->reading, entry->conversation, recipient, entry->line);
}

static void conversation_note(struct csv *csv, struct slice conversation)
{
    char text[COLUMBA_NAME_MAX_BYTES + 1];
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    if (!csv->reading->options->csv.inbox || hash_of(conversation) == csv->last_conversation) {
        return;
    }
    csv->last_conversation = hash_of(conversation);
    snprintf(text, sizeof(text), "%.*s", (int)conversation.size, (const char *)conversation.data);
    if (chat_name_normalize(text, name)) {
        disk_table_add(&csv->conversations, slice_of_text(name), slice_of("", 1));
    }
}

static bool row_take(struct csv *csv)
{
    struct chat_reading *reading = csv->reading;
    const struct csv_row *row = &csv->table.reader.row;
    struct chat_entry entry = {.line = row->line};
    char derived_name[DERIVED_NAME_BYTES];
    if (row->problem) {
        chat_reading_bad(reading, row->line, "%s", row->problem);
        return true;
    }
    if (is_deleted(csv)) {
        chat_reading_leave_out(reading, row->line, CHAT_DELETED_ROW);
        return true;
    }
    if (!values_read(csv, &entry) || !time_read(csv, &entry.ts_ms)) {
        return true;
    }
    entry.conversation = conversation_of(csv, derived_name);
    if (entry.conversation.size == 0) {
        chat_reading_bad(reading, row->line,
                         "the row has neither a conversation nor a valid recipient; see "
                         "--conversation and --null");
        return true;
    }
    entry.status =
        message_status_read(&csv->statuses, reading, csv->values[FIELD_STATUS], row->line);
    conversation_note(csv, entry.conversation);
    uint64_t bad_lines = reading->log->bad_lines;
    return pair_check(csv) && chat_reading_take(reading, &entry) &&
           (reading->log->bad_lines > bad_lines || recipient_take(csv, &entry));
}

static void columns_report(const struct csv_table *table)
{
    if (table->assumed_header) {
        chat_reading_note(table->reading, "there is no header; reading it as --header %s",
                          table->assumed_header);
    }
    if (table->unused[0]) {
        chat_reading_note(table->reading, "these columns are not imported (see --column): %s",
                          table->unused);
    }
}

/* Visits the rows of all files until `visit` returns false. */
static bool rows_visit(struct csv *csv, bool (*visit)(struct csv *csv))
{
    struct chat_reading *reading = csv->reading;
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        bool has_columns = goes_on = csv->is_json ? csv_table_open_json(&csv->table)
                                                  : csv_table_open(&csv->table, csv->dialect);
        if (has_columns && visit == row_take && i == 0) {
            columns_report(&csv->table);
        }
        if (visit == row_take && csv->table.title_rows > 0) {
            chat_reading_note(reading, "the rows above the header in line %" PRIu64 " were skipped",
                              csv->table.header_line);
        }
        while (goes_on && csv_table_next(&csv->table)) {
            goes_on = visit(csv);
        }
        if (!csv_table_close(&csv->table)) {
            return false;
        }
        if (!has_columns) {
            csv_table_report_columns(&csv->table, csv->dialect);
            return false;
        }
    }
    reading->file = NULL;
    return true;
}

static bool survey(struct csv *csv)
{
    const struct chat_log_options *options = csv->reading->options;
    if (options->csv.dialect) {
        csv->dialect = csv_dialect_of_name(options->csv.dialect);
    } else if (!csv->is_json && !csv_dialect_detect(&csv->table, &csv->dialect)) {
        return false;
    }
    csv->dates.now_s = (int64_t)(options->now_ms / 1000);
    csv->date_order = options->date_order;
    if (!rows_visit(csv, row_survey)) {
        return false;
    }
    if (csv->has_hex_content && options->csv.content == CSV_CONTENT_UNSET) {
        return chat_reading_fail(csv->reading,
                                 "the content looks like a binary column: pass --content-encoding "
                                 "hex to store its bytes, or text to store its digits");
    }
    return !csv->needs_date_order ||
           chat_reading_date_order(csv->reading, &csv->dates, &csv->date_order);
}

static bool table_read(struct chat_reading *reading, bool is_json)
{
    struct csv *csv = calloc(1, sizeof(*csv));
    if (!csv) {
        return chat_reading_fail(reading, "out of memory");
    }
    csv->reading = csv->table.reading = reading;
    csv->is_json = is_json;
    reading->log->is_table = true;
    bool is_read = survey(csv) && rows_visit(csv, row_take) &&
                   message_statuses_check(&csv->statuses, reading) &&
                   (!reading->options->csv.inbox || inbox_table_read(reading, &csv->conversations));
    if (!is_read && strstr(csv->table.names, "unread_count")) {
        chat_reading_note(reading, "if this is the table of inboxes, import the table of messages "
                                   "and pass this file with --inbox");
    }
    disk_table_clear(&csv->conversations);
    free(csv);
    return is_read;
}

bool chat_csv_read(struct chat_reading *reading)
{
    return table_read(reading, false);
}

bool chat_json_table_read(struct chat_reading *reading)
{
    return table_read(reading, true);
}
