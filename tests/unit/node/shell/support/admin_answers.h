/*
 * Whether a node's answer to an administrator is as expected. That is JSON with ' for ", of which
 * the answer may have more members:
 *
 *   '+'            a number above 0, or some text
 *   '~words'       a text with these words in it
 *   [a, '...']     there may be more elements
 *   ['among', a]   in any order, among others
 *
 * Or an error's name, how its text begins, and behind a ~ what stands somewhere in it.
 */
#ifndef COLUMBA_TESTS_UNIT_ADMIN_ANSWERS_H
#define COLUMBA_TESTS_UNIT_ADMIN_ANSWERS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/support/shell_cluster.h"

static inline bool fits(const json_t *said, const json_t *expected);

static inline bool members_fit(const json_t *said, const json_t *expected)
{
    const char *name;
    json_t *member;
    json_object_foreach((json_t *)(uintptr_t)expected, name, member)
    {
        if (!fits(json_object_get(said, name), member)) {
            return false;
        }
    }
    return json_is_object(said);
}

static inline bool one_fits(const json_t *said, const json_t *expected)
{
    for (size_t i = 0; i < json_array_size(said); i++) {
        if (fits(json_array_get(said, i), expected)) {
            return true;
        }
    }
    return false;
}

static inline bool elements_fit(const json_t *said, const json_t *expected)
{
    size_t count = json_array_size(expected);
    const char *first = json_string_value(json_array_get(expected, 0));
    if (first != NULL && strcmp(first, "among") == 0) {
        while (count > 1 && one_fits(said, json_array_get(expected, count - 1))) {
            count--;
        }
        return count == 1;
    }
    const char *last = json_string_value(json_array_get(expected, count - 1));
    bool is_open = last != NULL && strcmp(last, "...") == 0;
    count -= is_open ? 1 : 0;
    bool fit = json_is_array(said) &&
               (is_open ? json_array_size(said) >= count : json_array_size(said) == count);
    for (size_t i = 0; fit && i < count; i++) {
        fit = fits(json_array_get(said, i), json_array_get(expected, i));
    }
    return fit;
}

static inline bool fits(const json_t *said, const json_t *expected)
{
    if (json_is_object(expected)) {
        return members_fit(said, expected);
    }
    if (json_is_array(expected)) {
        return elements_fit(said, expected);
    }
    if (json_is_string(expected) && strcmp(json_string_value(expected), "+") == 0) {
        return json_number_value(said) > 0 || json_string_length(said) > 0;
    }
    if (json_is_string(expected) && json_string_value(expected)[0] == '~') {
        return json_is_string(said) &&
               strstr(json_string_value(said), json_string_value(expected) + 1) != NULL;
    }
    return json_equal(said, expected);
}

static inline json_t *json_of(const char *quoted)
{
    char text[2048];
    size_t size = strlen(quoted);
    assert_true(size < sizeof text);
    for (size_t i = 0; i <= size; i++) {
        text[i] = quoted[i] == '\'' ? '"' : quoted[i];
    }
    json_t *json = json_loads(text, JSON_DECODE_ANY, NULL);
    assert_non_null(json);
    return json;
}

static inline bool report_fits(const struct message *answer, const char *expected)
{
    json_t *said = json_loadb((const char *)answer->admin_reply.json.data,
                              answer->admin_reply.json.size, 0, NULL);
    json_t *json = json_of(expected);
    assert_non_null(said);
    bool fit = fits(said, json);
    json_decref(json);
    json_decref(said);
    return fit;
}

static inline bool refusal_fits(const struct message_status *status, const char *expected)
{
    char text[1024];
    snprintf(text, sizeof text, "%s: %.*s", error_name(status->error), (int)status->text.size,
             (const char *)status->text.data);
    const size_t begins = strcspn(expected, "~");
    return strncmp(text, expected, begins) == 0 &&
           (expected[begins] == '\0' || strstr(text, expected + begins + 1) != NULL);
}

static inline bool answer_fits(const struct message *answer, const char *expected)
{
    if (expected[0] != '{') {
        return answer->type == MESSAGE_STATUS && refusal_fits(&answer->status, expected);
    }
    return answer->type == MESSAGE_ADMIN_REPLY && report_fits(answer, expected);
}

#endif
