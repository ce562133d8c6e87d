/* The node.json of every release is read, and raised to a format that a node runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/upgrade/format_record.h"
#include "node/upgrade/raise.h"

static char text[512];

static enum columba_error read_json(const char *json, struct formats *out_formats)
{
    json_t *record = json_loads(json, 0, nullptr);
    assert_non_null(record);
    const enum columba_error error = format_record_read(record, out_formats, text);
    json_decref(record);
    return error;
}

#define RECORD(format, origin, stored, active)                                                     \
    "{\"format\": " #format ", \"formats\": {\"origin\": " #origin ", \"stored\": " #stored        \
    ", \"active\": " #active ", \"release\": \"r\"}}"

static void old_records_are_rejected_until_they_are_raised(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        uint16_t origin;
        const char *problem;
    } cases[] = {
        {"{\"format\": 2}", 19, "has cluster format 19,"},
        {"{\"format\": 3}", 19, "has cluster format 19,"},
        {RECORD(2, 19, 19, 19), 19, "has cluster format 19,"},
        {RECORD(21, 20, 21, 21), 20, "has cluster format 21,"},
        {RECORD(23, 22, 23, 22), 22, "has cluster format 22,"}, /* stopped while finalizing */
        {RECORD(2, 23, 19, 19), 23, "has cluster format 19,"},  /* its nodes never met */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct formats formats;
        assert_int_equal(read_json(cases[i].json, &formats), COLUMBA_OK);
        assert_int_equal(raise_directory_check(&formats, text, sizeof text), ERR_OLDER_FORMAT);
        assert_non_null(strstr(text, cases[i].problem));
        assert_non_null(strstr(text, "--upgrade-data"));

        const struct formats raised = raise_formats(formats);
        json_t *record = json_loads(cases[i].json, 0, nullptr);
        assert_true(format_record_write(record, &raised));
        /* The number by which 0.1.0 knows to keep off. */
        assert_int_equal(json_integer_value(json_object_get(record, "format")), CLUSTER_FORMAT_MIN);
        assert_int_equal(format_record_read(record, &formats, text), COLUMBA_OK);
        json_decref(record);
        const struct formats expected = {CLUSTER_FORMAT_MAX, cases[i].origin, CLUSTER_FORMAT_MIN,
                                         CLUSTER_FORMAT_MIN};
        assert_true(formats_equal(&formats, &expected));
        assert_int_equal(raise_directory_check(&formats, text, sizeof text), COLUMBA_OK);
    }
}

static void records_that_no_release_can_have_left_are_not_raised(void **state)
{
    (void)state;
    struct formats formats;
    assert_int_equal(read_json("{\"format\": 1}", &formats), ERR_OLDER_FORMAT);
    assert_non_null(strstr(text, "columba-convert"));
    assert_int_equal(read_json(RECORD(99, 19, 99, 99), &formats), ERR_NEWER_FORMAT);
    assert_int_equal(read_json(RECORD(20, 19, 20, 21), &formats), ERR_CORRUPT);
    assert_int_equal(read_json(RECORD(2, 18, 19, 19), &formats), ERR_CORRUPT);
}

static void a_peer_of_an_older_format_is_rejected(void **state)
{
    (void)state;
    const uint32_t oldest = PROTOCOL_OF_FORMAT(CLUSTER_FORMAT_MIN);
    assert_int_equal(raise_peer_check(oldest, text, sizeof text), COLUMBA_OK);
    assert_int_equal(raise_peer_check(oldest - 1, text, sizeof text), ERR_OLDER_FORMAT);
    assert_int_equal(raise_peer_check(RAISE_PROBE_PROTOCOL, text, sizeof text), ERR_OLDER_FORMAT);
    assert_non_null(strstr(text, "runs in cluster format 19,"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_records_are_rejected_until_they_are_raised),
        cmocka_unit_test(records_that_no_release_can_have_left_are_not_raised),
        cmocka_unit_test(a_peer_of_an_older_format_is_rejected),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
