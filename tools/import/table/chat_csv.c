/*
 * Turns the rows of a table of messages, in CSV or JSON Lines, into messages and members.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"
#include "tools/import/table/inbox_table.h"
#include "tools/import/table/message_columns.h"
#include "tools/import/table/message_status.h"
#include "tools/import/table/table_value.h"

#define RECIPIENT_CACHE_SIZE (1u << 16)
#define PAIR_CACHE_SIZE (1u << 12)
/* In place of null, where a column must have a value. */
#define PLACEHOLDERS "0,-1,-,none,00000000-0000-0000-0000-000000000000"
#define NOTES_PREFIX "notes:"
#define DERIVED_NAME_BYTES (sizeof(NOTES_PREFIX) + COLUMBA_NAME_MAX_BYTES)

/* Hashes of a conversation and of the two users of its first row. */
struct first_pair {
    uint64_t conversation;
    uint64_t users;
};

struct csv {
    struct csv_table table; /* first, so that its visitors can find the rest */
    struct chat_reading *reading;
    bool is_conversation_given; /* by --column */
    bool has_hex_content;
    bool has_text_content;
    bool has_float_names; /* a user or conversation is called "2.0" or the like */
    struct first_pair pairs[PAIR_CACHE_SIZE];
    struct slice values[FIELD_COUNT];          /* of the current row */
    uint64_t recipients[RECIPIENT_CACHE_SIZE]; /* hashes of memberships that were handed over */
    uint8_t body[CSV_ROW_MAX_BYTES];
    struct message_statuses statuses;
    struct disk_table conversations; /* their names, with --inbox */
    uint64_t last_conversation;      /* a hash of the name that was last added there */
};

/* Returns false. */
static bool reject(struct csv *csv, struct slice value, const char *problem)
{
    return csv_table_reject(&csv->table, 0, value, problem);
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

static void content_note(struct csv *csv, struct slice content)
{
    if (content.size > 0 && !csv->has_text_content) {
        csv->has_hex_content =
            hex_prefix_bytes(content) > 0 && body_decode(csv, CSV_CONTENT_HEX, &content);
        csv->has_text_content = !csv->has_hex_content;
    }
}

static bool time_read(struct csv *csv, int64_t *out_ms)
{
    struct timestamp time;
    int64_t span_ms;
    if (csv->values[FIELD_TIME].size > 0 || csv->values[FIELD_TIME_OF_DAY].size > 0) {
        return csv_table_time(&csv->table, out_ms, &span_ms);
    }
    if (!timestamp_of_uuid(csv->values[FIELD_ID], &time)) {
        return reject(csv, csv->values[FIELD_ID],
                      "is not a TIMEUUID, and the row has no created_at (see --column)");
    }
    *out_ms = time.ms;
    return true;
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

static bool fields_read(struct csv *csv)
{
    for (size_t field = 0; field < FIELD_COUNT; field++) {
        struct slice *value = &csv->values[field];
        if (message_layout.fields[field].kind != CSV_ID) {
            *value = csv_table_field(&csv->table, field);
        } else if (!csv_table_id(&csv->table, field, csv->table.has_names[field], value)) {
            return false;
        } else if (field != FIELD_ID && field != FIELD_REPLY_TO) {
            csv->has_float_names |= table_value_without_decimals(*value).size < value->size;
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
    if (!fields_read(csv)) {
        return false;
    }
    if (entry->is_ciphertext && csv->reading->options->input.encoding &&
        !is_ascii(csv->values[FIELD_CONTENT])) {
        chat_reading_bad(csv->reading, entry->line,
                         "--encoding would change the bytes of the ciphertext: export the content "
                         "as hex, and pass --content-encoding hex");
        return false;
    }
    entry->sender = csv->values[FIELD_SENDER];
    entry->text = csv->values[FIELD_CONTENT];
    entry->media_url = csv->values[FIELD_MEDIA_URL];
    entry->id = csv->values[FIELD_ID];
    entry->reply_to = csv->values[FIELD_REPLY_TO];
    type_read(csv, entry);
    content_note(csv, entry->text);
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
        (csv->table.header.columns[FIELD_CONVERSATION] == 0 ||
         csv->values[FIELD_RECIPIENT].size == 0)) {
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
    const struct csv_header *header = &csv->table.header;
    /* A "channel" can also be the medium, such as SMS. */
    if (csv->is_conversation_given || conversation.size == 0 || recipient.size == 0 ||
        slice_equal(recipient, conversation) ||
        !(table_value_is_one_of(conversation, PLACEHOLDERS) ||
          csv_name_is(header->names.fields[header->columns[FIELD_CONVERSATION] - 1],
                      "channel channel_id"))) {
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
    static const enum message_field marks[] = {FIELD_STATUS, FIELD_TYPE, FIELD_IS_DELETED,
                                               FIELD_DELETED_AT};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        const struct slice value = csv_table_field(&csv->table, marks[i]);
        if (value.size > 0 && message_field_marks_deleted(marks[i], value)) {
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

static bool row_take(struct csv_table *table)
{
    struct csv *csv = (struct csv *)table;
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

static bool content_check(const struct csv *csv)
{
    return !csv->has_hex_content || csv->reading->options->csv.content != CSV_CONTENT_UNSET ||
           chat_reading_fail(csv->reading,
                             "the content looks like a binary column: pass --content-encoding "
                             "hex to store its bytes, or text to store its digits");
}

static bool table_read(struct chat_reading *reading, bool is_json)
{
    struct csv *csv = calloc(1, sizeof(*csv));
    if (!csv) {
        return chat_reading_fail(reading, "out of memory");
    }
    csv->reading = csv->table.reading = reading;
    csv->table.layout = &message_layout;
    csv->table.is_json = is_json;
    csv->is_conversation_given =
        csv_mapping_of(&message_layout, reading->options->csv.columns, FIELD_CONVERSATION) != NULL;
    reading->log->is_table = true;
    bool is_read = csv_table_read(&csv->table, row_take) && content_check(csv) &&
                   message_statuses_check(&csv->statuses, reading) &&
                   (!reading->options->csv.inbox ||
                    inbox_table_read(reading, &csv->conversations, csv->has_float_names));
    if (!is_read && strstr(csv->table.header.list, "unread_count")) {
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
