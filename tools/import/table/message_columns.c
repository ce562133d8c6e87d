#include "tools/import/table/message_columns.h"

#include <stdio.h>

#include "tools/import/chat_format.h"
#include "tools/import/table/table_value.h"

constexpr size_t USUAL_WIDTH = 10;

static const struct csv_field fields[FIELD_COUNT] = {
    {"conversation_id", CONVERSATION_SYNONYMS, CSV_ID, .is_required = true, .has_option = true,
     .substitute = &fields[FIELD_RECIPIENT]},
    {"message_id", "id msg_id", .kind = CSV_ID},
    {"sender_id", "sender from from_id author author_id user user_id", CSV_ID, .is_required = true},
    {"recipient_id", "recipient to to_id receiver receiver_id", .kind = CSV_ID},
    {"message_type", .synonyms = "type"},
    {"content", "text body message", CSV_TEXT, .is_required = true},
    {"media_url", .synonyms = "attachment_url"},
    {"is_encrypted", .synonyms = "encrypted"},
    {"status", .synonyms = ""},
    {"created_at", "timestamp ts ts_ms sent_at datetime date time", .is_required = true,
     .substitute = &fields[FIELD_ID]},
    {"reply_to", "reply_to_id reply_to_message_id parent_id", .kind = CSV_ID},
    {"is_deleted",
     .synonyms = "deleted is_removed removed is_recalled recalled is_unsent del_flag delete_flag"},
    {"deleted_at",
     .synonyms = "delete_at deleted_on deleted_time date_deleted removed_at recalled_at"},
    {"time_of_day", .synonyms = ""},
};

/* Neither cqlsh nor PostgreSQL writes a header by default. Cassandra sorts non-key columns. */
static const struct {
    const char *header;
    size_t time;
    size_t is_encrypted;
} usual_orders[] = {
    {"conversation_id,message_id,sender_id,recipient_id,message_type,content,media_url,"
     "is_encrypted,status,created_at",
     9, 7},
    {"conversation_id,message_id,content,created_at,is_encrypted,media_url,message_type,"
     "recipient_id,sender_id,status",
     3, 4},
    {"conversation_id,created_at,message_id,content,is_encrypted,media_url,message_type,"
     "recipient_id,sender_id,status",
     1, 4},
};

static const char *usual_header_of(const struct csv_row *row)
{
    for (size_t i = 0;
         row->count == USUAL_WIDTH && i < sizeof(usual_orders) / sizeof(*usual_orders); i++) {
        struct timestamp time;
        if (timestamp_parse(row->fields[usual_orders[i].time], NULL, &time) && time.has_date &&
            csv_name_is(row->fields[usual_orders[i].is_encrypted], "true false t f 1 0")) {
            return usual_orders[i].header;
        }
    }
    return NULL;
}

/* From 1; 0: there is none. */
static size_t column_named(const struct csv_row *header, const char *names)
{
    size_t column = header->count;
    while (column > 0 && !csv_name_is(header->fields[column - 1], names)) {
        column--;
    }
    return column;
}

/* Spreadsheets often have the date in one column and the time in another. */
static void date_and_time_map(struct csv_table *table)
{
    const struct csv_row *names = &table->header.names;
    char *const *mappings = table->reading->options->csv.columns;
    const char *mapped = csv_mapping_of(table->layout, mappings, FIELD_TIME);
    const size_t date = column_named(names, "date");
    const size_t time = column_named(names, "time");
    if (date > 0 && time > 0 && !csv_mapping_of(table->layout, mappings, FIELD_TIME_OF_DAY) &&
        (mapped ? csv_name_is(slice_of_text(mapped), "date")
                : column_named(names, "created_at timestamp ts ts_ms sent_at datetime") == 0)) {
        table->header.columns[FIELD_TIME] = date;
        table->header.columns[FIELD_TIME_OF_DAY] = time;
    }
}

const struct csv_layout message_layout = {
    .fields = fields,
    .count = FIELD_COUNT,
    .names_min = 3, /* fewer could be ordinary values, such as "text" */
    .time = FIELD_TIME,
    .clock = FIELD_TIME_OF_DAY,
    .header_assume = usual_header_of,
    .header_premap = date_and_time_map,
};

bool message_field_marks_deleted(size_t field, struct slice value)
{
    if (field == FIELD_STATUS || field == FIELD_TYPE) {
        return csv_name_is(value, "deleted deleted_for_everyone recalled retracted revoked") ||
               (field == FIELD_STATUS && csv_name_is(value, "removed"));
    }
    return (field == FIELD_IS_DELETED || field == FIELD_DELETED_AT) && table_value_is_set(value);
}

bool chat_column_marks_deleted(struct slice name, struct slice value)
{
    return message_field_marks_deleted(csv_field_named(&message_layout, name), value) &&
           !table_value_is_null(value, NULL);
}

bool chat_csv_mapping_is_valid(const char *mapping)
{
    const size_t size = strcspn(mapping, "=");
    return mapping[size] && csv_field_named(&message_layout, slice_of(mapping, size)) < FIELD_COUNT;
}

/* NULL: the first line that is not blank is no JSON object. */
static json_t *first_object(const char *text)
{
    text += strspn(text, " \t\r\n");
    return text[0] != '{' ? NULL : json_loadb(text, strcspn(text, "\r\n"), JSON_ALLOW_NUL, NULL);
}

/* Lists the options that these keys need. Lines of JSON must have a time, whatever their ids. */
static void options_list(const struct chat_log_options *options, const struct csv_row *keys,
                         char out_list[CSV_NAMES_BYTES])
{
    csv_names_missing(&message_layout, options, keys, out_list);
    if (!out_list[0] && !csv_names_have(&message_layout, options->csv.columns, keys, FIELD_TIME)) {
        snprintf(out_list, CSV_NAMES_BYTES, " --column %s=NAME", fields[FIELD_TIME].name);
    }
}

bool chat_json_table_recognises(const char *line, const struct chat_log_options *options)
{
    struct csv_row keys;
    char missing[CSV_NAMES_BYTES];
    json_t *object = first_object(line);
    json_rows_keys(object, &keys);
    options_list(options, &keys, missing);
    const bool is_log = json_object_get(object, "conversation") &&
                        json_object_get(object, "sender") && json_object_get(object, "ts_ms") &&
                        json_object_get(object, "text");
    const bool is_table = options->csv.columns ? object != NULL : !is_log && !missing[0];
    json_decref(object);
    return is_table;
}

void chat_json_table_advise(struct chat_reading *reading, const char *line)
{
    struct csv_row keys;
    char names[CSV_NAMES_BYTES];
    char missing[CSV_NAMES_BYTES];
    json_t *object = first_object(line);
    json_rows_keys(object, &keys);
    csv_names_list(&keys, names);
    options_list(reading->options, &keys, missing);
    if (keys.count >= message_layout.names_min && missing[0] &&
        !json_object_get(object, "conversation")) {
        chat_reading_note(reading, "to read it as a table, pass%s; the first line's keys are %s",
                          missing, names);
    }
    json_decref(object);
}

bool chat_csv_recognises(const char *line)
{
    struct csv_row row;
    struct timestamp time;
    csv_names_split(line, CSV_SEPARATORS, &row);
    return csv_names_known(&message_layout, NULL, &row) >= message_layout.names_min ||
           (row.count >= USUAL_WIDTH && timestamp_of_uuid(row.fields[1], &time));
}
