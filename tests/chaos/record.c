#include "tests/chaos/record.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

static const char *const call_names[] = {
#define X(name, text) text,
    RECORD_CALLS(X)
#undef X
};

static const char *const outcome_names[] = {"done", "refused", "unknown"};

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

const char *record_call_name(enum record_call call)
{
    return call_names[call];
}

void record_begin(struct record *record, enum record_call call)
{
    memset(record, 0, offsetof(struct record, rows));
    record->call = call;
}

struct record_row *record_add_row(struct record *record)
{
    if (record->row_count == RECORD_ROWS_MAX) {
        return NULL;
    }
    struct record_row *row = &record->rows[record->row_count++];
    memset(row, 0, sizeof *row);
    return row;
}

void record_set(char *field, size_t size, const char *text)
{
    snprintf(field, size, "%s", text);
}

/* --- writing -----------------------------------------------------------------------------------
 */

static void put_text(json_t *object, const char *key, const char *text)
{
    if (text[0] != '\0') {
        json_object_set_new(object, key, json_string(text));
    }
}

static void put_number(json_t *object, const char *key, uint64_t number)
{
    if (number != 0) {
        json_object_set_new(object, key, json_integer((json_int_t)number));
    }
}

static void put_id(json_t *object, const char *key, const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    if (!columba_id_is_zero(id)) {
        columba_id_to_text(id, text);
        json_object_set_new(object, key, json_string(text));
    }
}

static void put_value(json_t *object, const struct record_value *value)
{
    put_number(object, "place", value->place);
    put_number(object, "given", value->given);
    put_number(object, "expected", value->expected);
    put_number(object, "revision", value->revision);
    put_number(object, "found", value->found);
    put_number(object, "changed", value->was_changed);
}

static json_t *row_json(const struct record_row *row)
{
    json_t *object = json_object();
    put_text(object, "conversation", row->conversation);
    put_id(object, "message", &row->message);
    put_id(object, "marker", &row->marker);
    put_text(object, "user", row->user);
    put_text(object, "text", row->text);
    put_number(object, "unread", row->unread);
    put_number(object, "deleted", row->is_deleted);
    return object;
}

static json_t *rows_json(const struct record *record)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < record->row_count; i++) {
        json_array_append_new(rows, row_json(&record->rows[i]));
    }
    return rows;
}

static json_t *record_json(const struct record *record)
{
    json_t *object = json_object();
    put_text(object, "call", call_names[record->call]);
    put_number(object, "begin_ms", record->begin_ms);
    put_number(object, "end_ms", record->end_ms);
    put_text(object, "outcome", outcome_names[record->outcome]);
    put_text(object, "user", record->user);
    put_text(object, "device", record->device);
    put_number(object, "session", record->session);
    put_text(object, "conversation", record->conversation);
    put_id(object, "message", &record->message);
    put_text(object, "text", record->text);
    put_text(object, "error", record->error);
    put_value(object, &record->value);
    if (record->row_count > 0) {
        json_object_set_new(object, "rows", rows_json(record));
    }
    return object;
}

bool record_write(const struct record *record, FILE *history)
{
    json_t *object = record_json(record);
    char *line = json_dumps(object, JSON_COMPACT);
    json_decref(object);
    /* In one piece, however long: the nemesis appends to the same file. */
    struct iovec parts[] = {{line, line ? strlen(line) : 0}, {"\n", 1}};
    bool is_written = line && fflush(history) == 0 &&
                      writev(fileno(history), parts, 2) == (ssize_t)parts[0].iov_len + 1;
    free(line);
    return is_written;
}

/* --- reading -----------------------------------------------------------------------------------
 */

static void take_text(const json_t *object, const char *key, char *field, size_t size)
{
    const char *text = json_string_value(json_object_get(object, key));
    record_set(field, size, text ? text : "");
}

static uint64_t taken_number(const json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

static void take_id(const json_t *object, const char *key, struct columba_id *out_id)
{
    const char *text = json_string_value(json_object_get(object, key));
    memset(out_id, 0, sizeof *out_id);
    if (text) {
        columba_id_from_text(text, out_id);
    }
}

/* The place of a name in a list; the list's length if it is not there. */
static size_t taken_name(const json_t *object, const char *key, const char *const *names,
                         size_t count)
{
    const char *text = json_string_value(json_object_get(object, key));
    size_t place = 0;
    while (place < count && (!text || strcmp(text, names[place]) != 0)) {
        place++;
    }
    return place;
}

static struct record_value taken_value(const json_t *object)
{
    return (struct record_value){.place = (uint32_t)taken_number(object, "place"),
                                 .given = (uint32_t)taken_number(object, "given"),
                                 .expected = taken_number(object, "expected"),
                                 .revision = taken_number(object, "revision"),
                                 .found = (uint32_t)taken_number(object, "found"),
                                 .was_changed = taken_number(object, "changed") != 0};
}

static bool take_row(const json_t *object, struct record_row *row)
{
    if (!row || !json_is_object(object)) {
        return false;
    }
    take_text(object, "conversation", row->conversation, sizeof row->conversation);
    take_id(object, "message", &row->message);
    take_id(object, "marker", &row->marker);
    take_text(object, "user", row->user, sizeof row->user);
    take_text(object, "text", row->text, sizeof row->text);
    row->unread = (uint32_t)taken_number(object, "unread");
    row->is_deleted = taken_number(object, "deleted") != 0;
    return true;
}

static bool take_rows(const json_t *rows, struct record *record)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (!take_row(json_array_get(rows, i), record_add_row(record))) {
            return false;
        }
    }
    return true;
}

static bool take_record(const json_t *object, struct record *record)
{
    size_t call = taken_name(object, "call", call_names, COUNT_OF(call_names));
    size_t outcome = taken_name(object, "outcome", outcome_names, COUNT_OF(outcome_names));
    if (call == COUNT_OF(call_names) || outcome == COUNT_OF(outcome_names)) {
        return false;
    }
    record_begin(record, (enum record_call)call);
    record->outcome = (enum record_outcome)outcome;
    record->begin_ms = taken_number(object, "begin_ms");
    record->end_ms = taken_number(object, "end_ms");
    take_text(object, "user", record->user, sizeof record->user);
    take_text(object, "device", record->device, sizeof record->device);
    record->session = (uint32_t)taken_number(object, "session");
    take_text(object, "conversation", record->conversation, sizeof record->conversation);
    take_id(object, "message", &record->message);
    take_text(object, "text", record->text, sizeof record->text);
    take_text(object, "error", record->error, sizeof record->error);
    record->value = taken_value(object);
    return take_rows(json_object_get(object, "rows"), record);
}

enum record_read record_read(struct record *record, FILE *history)
{
    char *line = NULL;
    size_t size = 0;
    ssize_t length = getline(&line, &size, history);
    json_t *object = length > 0 ? json_loadb(line, (size_t)length, 0, NULL) : NULL;
    free(line);
    if (length <= 0) {
        return RECORD_READ_END;
    }
    bool is_good = object && take_record(object, record);
    json_decref(object);
    return is_good ? RECORD_READ_GOOD : RECORD_READ_MALFORMED;
}
