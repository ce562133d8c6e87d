#include "cli/record_json.h"

#include <errno.h>

#include "cli/value_json.h"

/* ---- writing ---- */

static json_t *field_value_to_json(const struct record_column *column, struct slice value)
{
    const char *const *choices = record_column_choices(column);
    for (size_t i = 0; choices != NULL && value.size == 1 && choices[i] != NULL; i++) {
        if (value.data[0] == i) {
            return json_string(choices[i]);
        }
    }
    return value_to_json(column->value, value);
}

/* Like jansson's functions, these return nonzero without memory. */
static int repeated_field_add(json_t *json, const struct record_column *column,
                              const struct columba_field *field, json_t *value)
{
    json_t *entry = json_pack("{s:o, s:o, s:o}", "key",
                              value_to_json(column->key, slice_of(field->key, field->key_bytes)),
                              "value", value, "stamp", number_to_json(field->stamp));
    if (json_object_get(json, field->name) == NULL) {
        json_object_set_new(json, field->name, json_array());
    }
    return json_array_append_new(json_object_get(json, field->name), entry) ||
           (field->expires_at_ms != 0 &&
            json_object_set_new(entry, "expires_at_ms", number_to_json(field->expires_at_ms)));
}

static int fields_add(json_t *json, const struct columba_record *record)
{
    json_t *stamps = json_object();
    int failed = 0;
    for (size_t i = 0; !failed && i < record->field_count; i++) {
        const struct columba_field *field = &record->fields[i];
        const struct record_column *column =
            record_column_named((uint8_t)record->type, field->name);
        if (column == NULL) {
            continue; /* known only to a newer library */
        }
        json_t *value = field_value_to_json(column, slice_of(field->value, field->value_bytes));
        failed = column->key != FORM_NONE
                     ? repeated_field_add(json, column, field, value)
                     : json_object_set_new(json, field->name, value) ||
                           (field->stamp != 0 &&
                            json_object_set_new(stamps, field->name, number_to_json(field->stamp)));
    }
    return json_object_set_new(json, "stamps", stamps) || failed;
}

static int partition_add(json_t *json, const struct columba_partition *partition)
{
    return json_object_set_new(json, "table", json_string(partition->table)) ||
           json_object_set_new(
               json, "partition",
               value_to_json(FORM_BYTES, slice_of(partition->key, partition->key_bytes)));
}

json_t *record_to_json(const struct columba_record *record)
{
    const struct record_type *type = record_type_find(record->type);
    const uint64_t expires_at_ms = record->message == NULL ? 0 : record->message->expires_at_ms;
    json_t *json = json_pack("{s:s, s:s*, s:o}", "record", type->name, "conversation",
                             record->conversation, type->owner_name,
                             value_to_json(FORM_ID, slice_of(record->owner.bytes, ID_BYTES)));
    if (json == NULL || (record->partition != NULL && partition_add(json, record->partition)) ||
        (type->key != FORM_NONE &&
         json_object_set_new(json, type->key_name,
                             value_to_json(type->key, slice_of(record->key, record->key_bytes)))) ||
        (expires_at_ms != 0 &&
         json_object_set_new(json, "expires_at_ms", number_to_json(expires_at_ms))) ||
        fields_add(json, record)) {
        json_decref(json);
        return NULL;
    }
    return json;
}

bool record_page_print(struct tool *tool, FILE *out, const struct columba_record_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        json_t *json = record_to_json(&page->records[i]);
        if (json == NULL) {
            tool_say(tool, "out of memory");
            return false;
        }
        tool_json_line(out, json);
        json_decref(json);
    }
    if (fflush(out) != 0 || ferror(out)) {
        tool_say(tool, "cannot write the output: %s", strerror(errno));
        return false;
    }
    return true;
}

/* ---- reading ---- */

struct record_reading {
    struct arena *arena;
    const json_t *stamps;
    struct columba_field *fields;
    size_t count;
};

static bool field_value_from_json(const struct record_column *column, const json_t *json,
                                  struct arena *arena, struct slice *out_value)
{
    const char *const *choices = record_column_choices(column);
    if (choices == NULL) {
        return value_from_json(column->value, json, arena, out_value);
    }
    uint8_t *choice = arena_allocate(arena, 1);
    for (uint8_t i = 0; choice != NULL && json_string_length(json) > 0 && choices[i] != NULL; i++) {
        if (strcmp(choices[i], json_string_value(json)) == 0) {
            *choice = i;
            *out_value = slice_of(choice, 1);
            return true;
        }
    }
    return false;
}

static bool field_read(struct record_reading *reading, const struct record_column *column,
                       const json_t *json)
{
    struct columba_field field = {.name = column->name};
    struct slice key = {0};
    struct slice value;
    const json_t *stamp = json_object_get(reading->stamps, column->name);
    if (column->key != FORM_NONE) {
        if (!value_from_json(column->key, json_object_get(json, "key"), reading->arena, &key) ||
            !number_from_json(json_object_get(json, "expires_at_ms"), &field.expires_at_ms)) {
            return false;
        }
        stamp = json_object_get(json, "stamp");
        json = json_object_get(json, "value");
    }
    if (!number_from_json(stamp, &field.stamp) ||
        !field_value_from_json(column, json, reading->arena, &value)) {
        return false;
    }
    field.key = key.size > 0 ? key.data : NULL;
    field.key_bytes = key.size;
    field.value = value.size > 0 ? value.data : NULL;
    field.value_bytes = value.size;
    reading->fields[reading->count++] = field;
    return true;
}

static bool member_read(struct record_reading *reading, const struct record_type *type,
                        const char *name, const json_t *json)
{
    const struct record_column *column = record_column_named(type->number, name);
    if (type->number == RECORD_WIDE &&
        (strcmp(name, "table") == 0 || strcmp(name, "partition") == 0)) {
        return true;
    }
    if (column == NULL) {
        const char *const others[] = {"record", "conversation",   "expires_at_ms",
                                      "stamps", type->owner_name, type->key_name,
                                      NULL};
        const char *const *other = others;
        while (*other != NULL && strcmp(*other, name) != 0) {
            other++;
        }
        return *other != NULL;
    }
    if (column->key == FORM_NONE) {
        return field_read(reading, column, json);
    }
    bool is_valid = json_is_array(json);
    for (size_t i = 0; is_valid && i < json_array_size(json); i++) {
        is_valid = field_read(reading, column, json_array_get(json, i));
    }
    return is_valid;
}

static const char *fields_read(json_t *json, const struct record_type *type, struct arena *arena,
                               struct columba_record *record)
{
    struct record_reading reading = {.arena = arena, .stamps = json_object_get(json, "stamps")};
    const char *name;
    json_t *member;
    size_t most = 0;
    json_object_foreach(json, name, member)
    {
        most += json_is_object(json_array_get(member, 0)) ? json_array_size(member) : 1;
    }
    reading.fields = arena_allocate_array(arena, most, sizeof(*reading.fields));
    if (!json_is_object(reading.stamps)) {
        return "stamps";
    }
    json_object_foreach(json, name, member)
    {
        if (reading.fields == NULL || !member_read(&reading, type, name, member)) {
            return name;
        }
    }
    record->fields = reading.fields;
    record->field_count = reading.count;
    return NULL;
}

static const char *partition_read(const json_t *json, struct arena *arena,
                                  struct columba_record *record)
{
    const json_t *table = json_object_get(json, "table");
    const json_t *key = json_object_get(json, "partition");
    if (record->type != COLUMBA_RECORD_ROW || (table == NULL && key == NULL)) {
        return NULL;
    }
    struct slice bytes;
    struct columba_partition *partition = arena_allocate_zero(arena, sizeof(*partition));
    char *name = arena_allocate_zero(arena, json_string_length(table) + 1);
    if (partition == NULL || name == NULL || !json_is_string(table)) {
        return "table";
    }
    if (!value_from_json(FORM_BYTES, key, arena, &bytes)) {
        return "partition";
    }
    partition->table = memcpy(name, json_string_value(table), json_string_length(table));
    partition->key = bytes.data;
    partition->key_bytes = bytes.size;
    record->partition = partition;
    return NULL;
}

const char *record_from_json(json_t *json, struct arena *arena, struct columba_record *out_record)
{
    const struct record_type *type =
        record_type_named(json_string_value(json_object_get(json, "record")));
    struct slice owner;
    struct slice key = {0};
    if (type == NULL) {
        return "record";
    }
    if (!value_from_json(FORM_ID, json_object_get(json, type->owner_name), arena, &owner) ||
        owner.size != ID_BYTES) {
        return type->owner_name;
    }
    if (type->key != FORM_NONE &&
        !value_from_json(type->key, json_object_get(json, type->key_name), arena, &key)) {
        return type->key_name;
    }
    *out_record = (struct columba_record){.type = (enum columba_record_type)type->number,
                                          .key = key.size > 0 ? key.data : NULL,
                                          .key_bytes = key.size};
    memcpy(out_record->owner.bytes, owner.data, ID_BYTES);
    const char *problem = partition_read(json, arena, out_record);
    return problem != NULL ? problem : fields_read(json, type, arena, out_record);
}
