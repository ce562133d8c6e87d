#include "tools/columba/data/row_given.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

/* False: said. */
static bool is_allocated(const struct row_given *given, const void *memory)
{
    if (!memory) {
        tool_say(given->tool, "out of memory");
    }
    return memory != NULL;
}

bool row_bytes_take(const struct row_given *given, const char *text, struct row_bytes *out_bytes)
{
    const char *typed = text;
    text += given->is_hex && strncmp(text, "0x", 2) == 0 && text[2] != '\0' ? 2 : 0;
    size_t size = strlen(text);
    char *data = calloc(1, size + 1);
    if (!is_allocated(given, data)) {
        return false;
    }
    memcpy(data, text, size + 1);
    if (given->is_hex && sodium_hex2bin((uint8_t *)data, size, text, size, NULL, NULL, NULL) != 0) {
        tool_wrong(given->tool, "--hex: '%s' must be pairs of hexadecimal digits", typed);
        free(data);
        return false;
    }
    *out_bytes = (struct row_bytes){data, given->is_hex ? size / 2 : size};
    return true;
}

void row_columns_clear(struct row_columns *columns)
{
    for (size_t i = 0; i < columns->count; i++) {
        free((void *)(uintptr_t)columns->columns[i].name);
        free((void *)(uintptr_t)columns->columns[i].value);
    }
    free(columns->columns);
}

/* A number is written so that greater ones are greater bytes. False: said. */
static bool number_take(const struct row_given *given, const char *text,
                        struct row_bytes *out_bytes)
{
    uint64_t number;
    if (!tool_number(given->tool, "--greatest", text, 0, INT64_MAX, &number)) {
        return false;
    }
    out_bytes->data = calloc(1, sizeof(number));
    out_bytes->size = sizeof(number);
    if (out_bytes->data) {
        bytes_put_u64_be((uint8_t *)out_bytes->data, number);
    }
    return is_allocated(given, out_bytes->data);
}

/* NAME=VALUE, or a NAME alone, where it is removed. False: said. */
static bool column_add(const struct row_given *given, struct row_columns *columns, const char *text,
                       enum columba_rule rule, bool needs_value)
{
    const char *equals = strchr(text, '=');
    struct row_bytes value = {0};
    if (!equals && needs_value) {
        tool_wrong(given->tool, "invalid column '%s': use NAME=VALUE", text);
        return false;
    }
    if (equals && !needs_value) {
        tool_wrong(given->tool,
                   "'%s': delete takes a column name without a value; use --if for a condition or "
                   "--set for a set element",
                   text);
        return false;
    }
    bool is_taken = !equals || (rule == COLUMBA_RULE_GREATEST && !given->is_hex
                                    ? number_take(given, equals + 1, &value)
                                    : row_bytes_take(given, equals + 1, &value));
    if (is_taken) {
        columns->columns[columns->count++] = (struct columba_row_column){
            .name = strndup(text, equals ? (size_t)(equals - text) : strlen(text)),
            .value = value.data,
            .value_bytes = value.size,
            .rule = rule};
    }
    return is_taken && is_allocated(given, columns->columns[columns->count - 1].name);
}

static size_t texts_count(char **texts)
{
    size_t count = 0;
    while (texts && texts[count]) {
        count++;
    }
    return count;
}

bool row_input_take(const struct row_given *given, struct row_columns *columns)
{
    if (!given->input) {
        return true;
    }
    struct row_bytes value = {calloc(1, COLUMBA_ROW_VALUE_MAX_BYTES + 1), 0};
    if (!is_allocated(given, value.data)) {
        return false;
    }
    value.size = fread(value.data, 1, COLUMBA_ROW_VALUE_MAX_BYTES + 1, stdin);
    if (ferror(stdin) || value.size > COLUMBA_ROW_VALUE_MAX_BYTES) {
        tool_say(given->tool,
                 ferror(stdin)
                     ? "cannot read standard input"
                     : "standard input is longer than 65536 bytes, the limit for a value");
        free(value.data);
        return false;
    }
    columns->columns[columns->count++] = (struct columba_row_column){
        .name = strdup(given->input), .value = value.data, .value_bytes = value.size};
    return is_allocated(given, columns->columns[columns->count - 1].name);
}

bool row_columns_take(const struct row_given *given, size_t first, bool needs_value,
                      struct row_columns *columns)
{
    const struct {
        char **texts;
        enum columba_rule rule;
    } others[] = {{given->first, COLUMBA_RULE_FIRST},
                  {given->greatest, COLUMBA_RULE_GREATEST},
                  {given->set, COLUMBA_RULE_SET}};
    size_t room = given->tool->argument_count + 1;
    for (size_t i = 0; i < 3; i++) {
        room += texts_count(others[i].texts);
    }
    columns->columns = calloc(room, sizeof(columns->columns[0]));
    bool is_good = is_allocated(given, columns->columns);
    for (size_t i = first; is_good && i < given->tool->argument_count; i++) {
        is_good =
            column_add(given, columns, given->tool->arguments[i], COLUMBA_RULE_LAST, needs_value);
    }
    for (size_t i = 0; i < 3; i++) {
        for (size_t k = 0; is_good && k < texts_count(others[i].texts); k++) {
            is_good = column_add(given, columns, others[i].texts[k], others[i].rule, true);
        }
    }
    return is_good;
}

bool row_conditions_take(const struct row_given *given, char **texts, bool have_values,
                         struct row_columns *columns)
{
    /* Who asks that there is no such column means none by any rule. */
    const size_t rules = have_values ? 1 : COLUMBA_RULE_GREATEST + 1;
    const size_t room = texts_count(texts) * rules;
    columns->columns = calloc(room + 1, sizeof(columns->columns[0]));
    bool is_good = is_allocated(given, columns->columns);
    for (size_t i = 0; is_good && i < room; i++) {
        const char *text = texts[i / rules];
        if (!have_values && strchr(text, '=')) {
            tool_wrong(given->tool, "--if-no '%s': pass a column name without a value", text);
            return false;
        }
        is_good = column_add(given, columns, text, (enum columba_rule)(i % rules), have_values);
    }
    return is_good;
}

void row_given_clear(struct row_given *given)
{
    char **const texts[] = {given->first, given->greatest, given->set, given->has, given->lacks};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        for (size_t k = 0; texts[i] && texts[i][k]; k++) {
            free(texts[i][k]);
        }
        free((void *)texts[i]);
    }
    free(given->input);
}
