#include "proto/record.h"

#include <string.h>

static const struct record_type types[] = {
#define X(table, number, name, owner, key, form) {name, owner, key, FORM_##form, number},
    RECORD_TYPES(X)
#undef X
};

static const struct record_column columns[] = {
#define X(table, column, number, name, key, value)                                                 \
    {name, FORM_##key, FORM_##value, RECORD_##table, number},
    RECORD_COLUMNS(X)
#undef X
        {"is_erased", FORM_NONE, FORM_BOOL, 0, RECORD_ERASED},
};

#define TYPE_COUNT (sizeof(types) / sizeof(types[0]))
#define COLUMN_COUNT (sizeof(columns) / sizeof(columns[0]))

const struct record_type *record_type_find(uint32_t number)
{
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        if (types[i].number == number) {
            return &types[i];
        }
    }
    return NULL;
}

const struct record_type *record_type_named(const char *name)
{
    for (size_t i = 0; name != NULL && i < TYPE_COUNT; i++) {
        if (strcmp(types[i].name, name) == 0) {
            return &types[i];
        }
    }
    return NULL;
}

uint64_t record_types_all(void)
{
    uint64_t all = 0;
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        all |= UINT64_C(1) << types[i].number;
    }
    return all;
}

static bool column_is_of(const struct record_column *column, uint8_t type)
{
    return column->number == RECORD_ERASED ||
           column->type == (type == RECORD_RECENT ? RECORD_INBOX : type);
}

const struct record_column *record_column_find(uint8_t type, uint8_t number)
{
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        if (columns[i].number == number && column_is_of(&columns[i], type)) {
            return &columns[i];
        }
    }
    return NULL;
}

const struct record_column *record_column_named(uint8_t type, const char *name)
{
    for (size_t i = 0; name != NULL && i < COLUMN_COUNT; i++) {
        if (column_is_of(&columns[i], type) && strcmp(columns[i].name, name) == 0) {
            return &columns[i];
        }
    }
    return NULL;
}

const char *const *record_column_choices(const struct record_column *column)
{
    static const struct {
        const char *column;
        const char *values[5];
    } choices[] = {
        {"kind", {"", "direct", "group", "broadcast"}},
        {"history", {"", "start", "joining"}},
        {"may_send", {"", "all", "admins"}},
        {"may_add", {"", "all", "admins"}},
        {"encryption", {"", "plain", "encrypted"}},
        {"role", {"", "member", "admin", "owner"}},
        {"membership", {"", "left", "joined", "joined_before_channel"}},
        {"rule", {"unset", "allow", "ask", "block"}},
    };
    for (size_t i = 0; column->value == FORM_U8 && i < sizeof(choices) / sizeof(choices[0]); i++) {
        if (strcmp(choices[i].column, column->name) == 0) {
            return choices[i].values;
        }
    }
    return NULL;
}

bool record_next(struct reader *reader, struct record *out_record)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    out_record->type = reader_u8(reader);
    out_record->is_context = reader_u8(reader) != 0;
    out_record->owner = reader_id(reader);
    out_record->key = reader_sized(reader);
    out_record->fields = reader_sized(reader);
    return !reader->failed;
}

bool record_field_next(struct reader *reader, struct record_field *out_field)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    out_field->column = reader_u8(reader);
    out_field->stamp = reader_u64(reader);
    out_field->expires_at_ms = reader_varint(reader);
    out_field->key = reader_sized(reader);
    out_field->value = reader_sized(reader);
    return !reader->failed;
}

void record_encode(struct writer *writer, const struct record *record)
{
    writer_u8(writer, record->type);
    writer_u8(writer, record->is_context);
    writer_id(writer, &record->owner);
    writer_sized(writer, record->key);
    writer_sized(writer, record->fields);
}

void record_field_encode(struct writer *writer, const struct record_field *field)
{
    writer_u8(writer, field->column);
    writer_u64(writer, field->stamp);
    writer_varint(writer, field->expires_at_ms);
    writer_sized(writer, field->key);
    writer_sized(writer, field->value);
}

int record_field_compare(const void *a, const void *b)
{
    const struct record_field *left = a;
    const struct record_field *right = b;
    return left->column != right->column ? left->column - right->column
                                         : slice_compare(left->key, right->key);
}

struct slice record_name(const struct record *record)
{
    const uint8_t column =
        record->type == RECORD_MEMBER ? RECORD_MEMBER_NAME : RECORD_CONVERSATION_NAME;
    struct reader reader = reader_of(record->fields);
    struct record_field field;
    while (record->type <= RECORD_MEMBER && record_field_next(&reader, &field)) {
        if (field.column == column) {
            return field.value;
        }
    }
    return slice_of(NULL, 0);
}
