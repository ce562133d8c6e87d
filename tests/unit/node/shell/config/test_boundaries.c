/* Bounds from both sides: the last value that is taken, and the first one that is not. */
#include "tests/unit/support/rows.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/replica/session/session.h"
#include "node/shell/config/option.h"
#include "node/shell/config/units.h"
#include "node/store/scan/check.h"
#include "node/store/engine/damage.h"

/* As an operator would write it; of a text, one that is so long. To be freed. */
static char *option_value(const struct option *option, uint64_t number)
{
    const size_t size = option->kind == OPTION_TEXT ? number : UNITS_TEXT_BYTES;
    char *text = calloc(1, size + 1);
    if (option->kind == OPTION_TEXT) {
        return memset(text, 'a', size);
    }
    const char *unit = option->kind == OPTION_BYTES ? "B" : "ms";
    snprintf(text, size, "%" PRIu64 "%s", number, option->kind == OPTION_NUMBER ? "" : unit);
    return text;
}

/* What is taken is shown in a way that means the same. */
static void assert_option(const struct option *option, uint64_t number, enum columba_error expected)
{
    struct config config = {0};
    char shown[OPTION_TEXT_BYTES] = "";
    char *value = option_value(option, number);
    arena_init(&config.arena, memory_system(), MIB);
    if (option_set(option, &config, value) != expected) {
        fail_msg("%s: %" PRIu64 " is not %s", option->key, number, error_name(expected));
    }
    if (expected == COLUMBA_OK && option->kind != OPTION_TEXT) {
        option_format(option, &config, shown);
        assert_int_equal(option_set(option, &config, shown), COLUMBA_OK);
        assert_memory_equal((const char *)&config + option->offset, &number, sizeof number);
    }
    arena_clear(&config.arena);
    free(value);
}

static void every_option_takes_its_whole_range_and_no_more(void **state)
{
    (void)state;
    for (const struct option *option = options; option < options + CONFIG_OPTION_COUNT; option++) {
        if (option->kind == OPTION_CHOICE) {
            continue;
        }
        assert_option(option, option->min, COLUMBA_OK);
        assert_option(option, option->max, COLUMBA_OK);
        if (option->min > 0) {
            assert_option(option, option->min - 1, ERR_CONFIGURATION);
        }
        if (option->max < UINT64_MAX) {
            assert_option(option, option->max + 1, ERR_CONFIGURATION);
        }
    }
}

static void a_quantity_is_read_as_long_as_it_fits(void **state)
{
    (void)state;
    uint64_t value;
    assert_true(units_parse_number("18446744073709551615", &value));
    assert_false(units_parse_number("18446744073709551616", &value));
    assert_true(units_parse_bytes("16777215TiB", &value));
    assert_int_equal(value >> 40, 16777215);
    assert_false(units_parse_bytes("16777216TiB", &value));
}

/* With a floor an inbox says "at least" of its count. */
static bool keeps_floor(uint64_t floor, uint64_t marker)
{
    struct arena arena;
    struct slice merged;
    struct cell cell;
    const struct id ids[] = {id_of_number(floor), id_of_number(marker)};
    const struct cell cells[] = {
        {.column = COLUMN_INBOX_FLOOR, .value = slice_of(ids[0].bytes, ID_BYTES)},
        {.column = COLUMN_INBOX_MARKER, .value = slice_of(ids[1].bytes, ID_BYTES)}};
    arena_init(&arena, memory_system(), MIB);
    const struct slice rows[] = {row_build(&arena, cells, 1), row_build(&arena, cells + 1, 1)};
    assert_int_equal(row_merge(TABLE_INBOX, rows, 2, &arena, &merged), COLUMBA_OK);
    bool keeps = row_find(merged, COLUMN_INBOX_FLOOR, &cell);
    arena_clear(&arena);
    return keeps;
}

static void who_has_read_up_to_what_was_not_counted_has_an_exact_count(void **state)
{
    (void)state;
    assert_true(keeps_floor(7, 6));
    assert_false(keeps_floor(7, 7));
}

static void a_damaged_range_is_told_by_the_first_32_bytes_of_its_keys(void **state)
{
    (void)state;
    const uint8_t key[33] = {0x1f, 0xa0, [31] = 0xc3, [32] = 0xee};
    char text[DAMAGE_TEXT_MAX_BYTES];
    damage_say("rot", slice_of(key, 2), slice_of(key, sizeof key), false, text);
    assert_string_equal(text, "rot (keys 1fa0 to 1fa00000000000000000000000000000"
                              "000000000000000000000000000000c3)");
}

static bool progress_note(void *context, uint32_t permille, const struct check_result *so_far)
{
    (void)so_far;
    *(uint32_t *)context = permille;
    return true;
}

static void a_check_of_an_empty_store_comes_to_its_end_too(void **state)
{
    (void)state;
    uint32_t permille = 0;
    struct check_result result;
    struct engine *engine = engine_memory_open(memory_system());
    const struct check_watch watch = {.context = &permille, .progress = progress_note};
    assert_int_equal(check_store(engine, &watch, &result), COLUMBA_OK);
    assert_int_equal(permille, 1000);
    engine->table->close(engine);
}

/* The bound of all bounds: a node that is wrong about itself writes no more. */
static void an_assertion_that_fails_ends_the_process(void **state)
{
    int status;
    pid_t child = fork();
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        signal(SIGABRT, SIG_DFL);
        close(STDERR_FILENO);
        COLUMBA_ASSERT(state == NULL);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_option_takes_its_whole_range_and_no_more),
        cmocka_unit_test(a_quantity_is_read_as_long_as_it_fits),
        cmocka_unit_test(who_has_read_up_to_what_was_not_counted_has_an_exact_count),
        cmocka_unit_test(a_damaged_range_is_told_by_the_first_32_bytes_of_its_keys),
        cmocka_unit_test(a_check_of_an_empty_store_comes_to_its_end_too),
        cmocka_unit_test(an_assertion_that_fails_ends_the_process),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
