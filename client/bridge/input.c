#include "client/bridge/input.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "client/runtime/library.h"

/* The longest message with every character escaped, or the members of the largest group. */
#define INPUT_MAX_BYTES (4u * MIB)

enum input_type {
    INPUT_TEXT,
    INPUT_FLAG,
    INPUT_U32,
    INPUT_U64,
    INPUT_ID,
    INPUT_NAMES,
    INPUT_ATTRIBUTES,
    INPUT_PUSH
};

static const char *const expectations[] = {
    [INPUT_TEXT] = "valid Unicode text",
    [INPUT_FLAG] = "true or false",
    [INPUT_U32] = "a whole number from 0 to 4294967295",
    [INPUT_U64] = "a whole number that is not negative",
    [INPUT_ID] = "a message id",
    [INPUT_NAMES] = "a list of names",
    [INPUT_ATTRIBUTES] = "an object of texts",
    [INPUT_PUSH] = "a Columba push: the ids conversation and message, and a badge of digits",
};

static const struct input_rule {
    const char *key;
    enum input_type type;
    size_t offset;
} rules[] = {
#define INPUT_RULE(member, key, type) {key, INPUT_##type, offsetof(struct input, member)},
    INPUT_FIELDS(INPUT_RULE)
#undef INPUT_RULE
};
#define RULE_COUNT (sizeof(rules) / sizeof(rules[0]))

enum { EACH_KEY, EACH_TYPE, EACH_VALUE, EACH_LENGTH };

static struct input_field *field_of(struct input *input, const struct input_rule *rule)
{
    return (struct input_field *)((char *)input + rule->offset);
}

static const struct input_rule *rule_find(struct slice key)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        if (slice_equal(key, slice_of_text(rules[i].key))) {
            return &rules[i];
        }
    }
    return NULL;
}

void input_init(struct input *input)
{
    memset(input, 0, sizeof(*input));
    arena_init(&input->arena, memory_system(), 2 * INPUT_MAX_BYTES);
}

void input_clear(struct input *input)
{
    for (size_t i = 0; i < RULE_COUNT; i++) {
        const struct input_field *field = field_of(input, &rules[i]);
        if (rules[i].type == INPUT_TEXT && field->text != NULL) {
            sodium_memzero((char *)field->text, strlen(field->text));
        }
    }
    arena_clear(&input->arena);
}

/* One row for each member of an object or array. NULL: no memory. */
static sqlite3_stmt *rows_open(sqlite3 *parser, const char *json)
{
    sqlite3_stmt *rows = NULL;
    if (sqlite3_prepare_v2(parser,
                           "SELECT key, type, value,"
                           " CASE type WHEN 'array' THEN json_array_length(value) END"
                           " FROM json_each(?1)",
                           -1, &rows, NULL) == SQLITE_OK) {
        sqlite3_bind_text(rows, 1, json, -1, SQLITE_STATIC);
    }
    return rows;
}

static const char *row_text(sqlite3_stmt *row, int column)
{
    const char *text = (const char *)sqlite3_column_text(row, column);
    return text != NULL ? text : "";
}

static bool row_is(sqlite3_stmt *row, const char *type)
{
    return strcmp(row_text(row, EACH_TYPE), type) == 0;
}

static enum columba_error column_read(struct input *input, sqlite3_stmt *row, int column,
                                      const char **out_text)
{
    const char *text = (const char *)sqlite3_column_text(row, column);
    struct slice copy;
    if (text == NULL || arena_copy(&input->arena, slice_of(text, strlen(text) + 1), &copy) != 0) {
        return ERR_NO_MEMORY;
    }
    *out_text = (const char *)copy.data;
    return utf8_is_valid(slice_of_text(text)) ? COLUMBA_OK : ERR_INVALID;
}

static enum columba_error text_read(struct input *input, sqlite3_stmt *row, const char **out_text)
{
    return row_is(row, "text") ? column_read(input, row, EACH_VALUE, out_text) : ERR_INVALID;
}

/* Reads one more than the limit at most, so that the library reports the excess. */
static enum columba_error attributes_read(struct input *input, sqlite3_stmt *row,
                                          struct input_field *field)
{
    if (!row_is(row, "object")) {
        return ERR_INVALID;
    }
    struct columba_attribute *list =
        arena_allocate_zero(&input->arena, (COLUMBA_FIELDS_MAX + 2) * sizeof(list[0]));
    sqlite3_stmt *members = rows_open(sqlite3_db_handle(row), row_text(row, EACH_VALUE));
    enum columba_error error = list != NULL && members != NULL ? COLUMBA_OK : ERR_NO_MEMORY;
    for (size_t i = 0; i <= COLUMBA_FIELDS_MAX && error == COLUMBA_OK; i++) {
        const int code = sqlite3_step(members);
        if (code != SQLITE_ROW) {
            error = code == SQLITE_DONE ? COLUMBA_OK : ERR_NO_MEMORY;
            break;
        }
        error = column_read(input, members, EACH_KEY, &list[i].name);
        if (error == COLUMBA_OK) {
            error = text_read(input, members, &list[i].value);
        }
    }
    sqlite3_finalize(members);
    field->attributes = list;
    return error;
}

static enum columba_error names_read(struct input *input, sqlite3_stmt *row,
                                     struct input_field *field)
{
    if (!row_is(row, "array")) {
        return ERR_INVALID;
    }
    field->count = (size_t)sqlite3_column_int(row, EACH_LENGTH);
    if (field->count == 0) {
        field->names = NULL;
        return COLUMBA_OK;
    }
    field->names = arena_allocate_array(&input->arena, field->count + 1, sizeof(field->names[0]));
    sqlite3_stmt *names = rows_open(sqlite3_db_handle(row), row_text(row, EACH_VALUE));
    enum columba_error error = field->names != NULL && names != NULL ? COLUMBA_OK : ERR_NO_MEMORY;
    for (size_t i = 0; i < field->count && error == COLUMBA_OK; i++) {
        const bool has_row = sqlite3_step(names) == SQLITE_ROW;
        error = has_row ? text_read(input, names, &field->names[i]) : ERR_NO_MEMORY;
    }
    sqlite3_finalize(names);
    return error;
}

/* FCM carries only strings. 18 digits cannot overflow. */
static bool digits_read(const char *text, struct input_field *field)
{
    const size_t length = strspn(text, "0123456789");
    field->is_set = length > 0 && length <= 18 && text[length] == '\0';
    field->u64 = field->is_set ? strtoull(text, NULL, 10) : 0;
    return field->is_set;
}

static bool id_read(const char *text, struct input_field *field)
{
    field->is_set = columba_id_from_text(text, &field->id) && !columba_id_is_zero(&field->id);
    return field->is_set;
}

/* The services and the application add keys of their own, which may have any value. */
static bool push_field_read(sqlite3_stmt *row, struct input_push *push)
{
    const char *key = row_text(row, EACH_KEY);
    if (row_is(row, "null")) {
        return true;
    }
    const bool is_scalar = row_is(row, "text") || row_is(row, "integer");
    const char *text = is_scalar ? row_text(row, EACH_VALUE) : "";
    if (strcmp(key, "conversation") == 0) {
        return id_read(text, &push->conversation);
    }
    if (strcmp(key, "message") == 0) {
        return id_read(text, &push->message);
    }
    if (strcmp(key, "badge") == 0) {
        return digits_read(text, &push->badge);
    }
    return strcmp(key, "badge_ms") != 0 || digits_read(text, &push->badge_ms);
}

static enum columba_error push_read(struct input *input, sqlite3_stmt *row,
                                    struct input_field *field)
{
    if (!row_is(row, "object")) {
        return ERR_INVALID;
    }
    struct input_push *push = arena_allocate_zero(&input->arena, sizeof(*push));
    sqlite3_stmt *members = rows_open(sqlite3_db_handle(row), row_text(row, EACH_VALUE));
    int code = push != NULL && members != NULL ? sqlite3_step(members) : SQLITE_NOMEM;
    while (code == SQLITE_ROW && push_field_read(members, push)) {
        code = sqlite3_step(members);
    }
    sqlite3_finalize(members);
    field->push = push;
    if (code != SQLITE_DONE) {
        return code == SQLITE_ROW ? ERR_INVALID : ERR_NO_MEMORY;
    }
    return push->conversation.is_set && push->message.is_set ? COLUMBA_OK : ERR_INVALID;
}

static enum columba_error value_read(struct input *input, sqlite3_stmt *row,
                                     const struct input_rule *rule)
{
    struct input_field *field = field_of(input, rule);
    const int64_t number = row_is(row, "integer") ? sqlite3_column_int64(row, EACH_VALUE) : -1;
    bool is_valid = false;
    field->is_set = true;
    switch (rule->type) {
    case INPUT_TEXT:
        return text_read(input, row, &field->text);
    case INPUT_NAMES:
        return names_read(input, row, field);
    case INPUT_ATTRIBUTES:
        return attributes_read(input, row, field);
    case INPUT_PUSH:
        return push_read(input, row, field);
    case INPUT_FLAG:
        field->flag = row_is(row, "true");
        is_valid = field->flag || row_is(row, "false");
        break;
    case INPUT_U32:
        field->u32 = (uint32_t)number;
        is_valid = number >= 0 && number <= UINT32_MAX;
        break;
    case INPUT_U64:
        field->u64 = (uint64_t)number;
        is_valid = number >= 0;
        break;
    case INPUT_ID:
        is_valid = columba_id_from_text(row_text(row, EACH_VALUE), &field->id);
        break;
    }
    return is_valid ? COLUMBA_OK : ERR_INVALID;
}

static bool field_read(struct input *input, sqlite3_stmt *row, struct columba_error_info *out_error)
{
    const struct input_rule *rule = rule_find(slice_of_text(row_text(row, EACH_KEY)));
    if (rule == NULL || row_is(row, "null")) {
        return true;
    }
    const enum columba_error error = value_read(input, row, rule);
    if (error == ERR_INVALID) {
        error_fill(out_error, error, "\"%s\" must be %s", rule->key, expectations[rule->type]);
    } else if (error != COLUMBA_OK) {
        error_fill(out_error, error, "%s", error_text(error));
    }
    return error == COLUMBA_OK;
}

/* A text would silently end there, and "ada\0x" would name ada. */
static bool has_escaped_nul(const char *json)
{
    for (const char *at = strchr(json, '\\'); at != NULL && at[1] != '\0';
         at = strchr(at + 2, '\\')) {
        if (strncmp(at + 1, "u0000", 5) == 0) {
            return true;
        }
    }
    return false;
}

bool input_parse(struct input *input, sqlite3 *parser, const char *json,
                 struct columba_error_info *out_error)
{
    if (strlen(json) > INPUT_MAX_BYTES) {
        error_fill(out_error, ERR_TOO_LARGE, "the arguments exceed 4 MiB: send a file instead");
        return false;
    }
    if (has_escaped_nul(json)) {
        error_fill(out_error, ERR_INVALID, "text must not contain the character U+0000");
        return false;
    }
    sqlite3_stmt *rows = rows_open(parser, json);
    int code = rows != NULL ? sqlite3_step(rows) : SQLITE_NOMEM;
    while (code == SQLITE_ROW && field_read(input, rows, out_error)) {
        code = sqlite3_step(rows);
    }
    sqlite3_finalize(rows);
    const bool is_object = json[strspn(json, " \t\r\n")] == '{';
    if (code == SQLITE_NOMEM) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (!is_object || (code != SQLITE_ROW && code != SQLITE_DONE)) {
        error_fill(out_error, ERR_INVALID, "the arguments must be a JSON object");
    }
    return is_object && code == SQLITE_DONE;
}

bool input_require(struct input *input, const char *keys, struct columba_error_info *out_error)
{
    while (*keys != '\0') {
        const size_t length = strcspn(keys, " ");
        const struct input_rule *rule = rule_find(slice_of(keys, length));
        COLUMBA_ASSERT(rule != NULL);
        if (!field_of(input, rule)->is_set) {
            error_fill(out_error, ERR_INVALID, "\"%s\" is required", rule->key);
            return false;
        }
        keys += length + strspn(keys + length, " ");
    }
    return true;
}
