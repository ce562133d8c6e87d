/* Errors have one number, one name and one sentence each; lists keep their order. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/error.h"
#include "base/list.h"
#include "base/assert.h"
#include "base/hlc.h"
#include "base/id.h"
#include "base/random.h"
#include "base/slots.h"

static const struct {
    uint32_t number;
    const char *name;
} table[] = {
#define X(name, number, retryable, text) {(number), #name},
    COLUMBA_ERROR_TABLE(X)
#undef X
};

#define TABLE_COUNT (sizeof(table) / sizeof(table[0]))

static void numbers_and_names_are_unique(void **state)
{
    (void)state;
    for (size_t i = 0; i < TABLE_COUNT; i++) {
        for (size_t j = 0; j < i; j++) {
            assert_int_not_equal(table[i].number, table[j].number);
            assert_string_not_equal(table[i].name, table[j].name);
        }
    }
}

static void every_error_has_its_name_and_sentence(void **state)
{
    (void)state;
    for (size_t i = 0; i < TABLE_COUNT; i++) {
        enum columba_error error = error_from_number(table[i].number);
        assert_int_equal(error, table[i].number);
        assert_string_equal(error_name(error), table[i].name);
        assert_true(strlen(error_text(error)) > 0);
    }
    assert_int_equal(COLUMBA_OK, 0);
}

/* They travel between versions. */
static void numbers_on_the_wire_do_not_change(void **state)
{
    (void)state;
    assert_int_equal(ERR_UNAVAILABLE, 1);
    assert_int_equal(ERR_TIMEOUT, 2);
    assert_int_equal(ERR_OVERLOADED, 3);
    assert_int_equal(ERR_OUTCOME_UNKNOWN, 4);
    assert_int_equal(ERR_INVALID, 20);
    assert_int_equal(ERR_UNKNOWN_CONVERSATION, 22);
    assert_int_equal(ERR_MALFORMED, 40);
    assert_int_equal(ERR_PROTOCOL_VERSION, 41);
    assert_int_equal(ERR_INTERNAL, 67);
}

static void other_numbers_are_internal_errors(void **state)
{
    (void)state;
    assert_int_equal(error_from_number(9999), ERR_INTERNAL);
    assert_string_equal(error_name((enum columba_error)9999), "UNKNOWN");
    assert_false(error_is_retryable((enum columba_error)9999));
}

static void what_passes_is_retryable(void **state)
{
    (void)state;
    assert_true(error_is_retryable(ERR_OVERLOADED));
    assert_true(error_is_retryable(ERR_UNAVAILABLE));
    assert_false(error_is_retryable(ERR_INVALID));
    assert_false(error_is_retryable(ERR_WRONG_KEY));
    assert_true(error_is_full_disk(ENOSPC) && error_is_full_disk(EDQUOT) &&
                !error_is_full_disk(EIO));
}

struct item {
    int number;
    struct list link;
};

static void lists_keep_their_order(void **state)
{
    (void)state;
    struct list head;
    struct item items[4];
    list_init(&head);
    assert_true(list_is_empty(&head));
    for (int i = 1; i < 4; i++) {
        items[i].number = i;
        list_append(&head, &items[i].link);
    }
    items[0].number = 0;
    list_prepend(&head, &items[0].link);
    int expected = 0;
    list_for_each(node, &head)
    {
        assert_int_equal(container_of(node, struct item, link)->number, expected++);
    }
    assert_int_equal(expected, 4);
}

static void items_may_leave_while_walking(void **state)
{
    (void)state;
    struct list head;
    struct item items[4];
    list_init(&head);
    for (int i = 0; i < 4; i++) {
        items[i].number = i;
        list_append(&head, &items[i].link);
    }
    list_for_each_safe(node, &head)
    {
        if (container_of(node, struct item, link)->number % 2 == 0) {
            list_remove(node);
            list_remove(node); /* alone already: nothing happens */
        }
    }
    assert_int_equal(container_of(head.next, struct item, link)->number, 1);
    assert_int_equal(container_of(head.previous, struct item, link)->number, 3);
}

/* A node that goes on beyond what it relies on could write anything. */
static void an_assertion_that_fails_ends_the_process(void **state)
{
    (void)state;
    int status;
    const pid_t child = fork();
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
        signal(SIGABRT, SIG_DFL);
        close(STDERR_FILENO);
        COLUMBA_ASSERT(child != 0);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

static void the_sentence_is_the_tables(void **state)
{
    (void)state;
#define X(name, number, retryable, text)                                                           \
    assert_string_equal(error_text((enum columba_error)(number)), text);
    COLUMBA_ERROR_TABLE(X)
#undef X
    assert_string_equal(error_text((enum columba_error)9999),
                        "an error this version does not know");
}

/* A seed names a run of the simulator. These are the numbers of the generators' authors. */
static void random_numbers_are_those_of_splitmix_and_xoshiro(void **state)
{
    (void)state;
    const uint64_t split[] = {0xe220a8397b1dcdafu, 0x6e789e6aa1b965f4u, 0x06c45d188009454fu,
                              0xf88bb8a8724c81ecu};
    const uint64_t drawn[] = {
        11520, 0, 1509978240, 1215971899390074240u, 1216172134540287360u, 607988272756665600u};
    struct random random;
    random_init(&random, 0);
    assert_memory_equal(random.state, split, sizeof split);
    random = (struct random){{1, 2, 3, 4}};
    for (size_t i = 0; i < sizeof drawn / sizeof drawn[0]; i++) {
        struct random same = random;
        assert_int_equal(random_next(&random), drawn[i]);
        assert_int_equal(random_below(&same, 1u << 31), drawn[i] >> 33);
    }
}

static void a_list_goes_behind_another_in_its_order_either_way(void **state)
{
    (void)state;
    for (unsigned split = 0; split <= 4; split++) {
        struct list heads[2], items[4];
        list_init(&heads[0]);
        list_init(&heads[1]);
        for (unsigned i = 0; i < 4; i++) {
            list_append(&heads[i >= split], &items[i]);
        }
        list_move_all(&heads[0], &heads[1]);
        assert_true(list_is_empty(&heads[1]) && heads[0].next == items &&
                    heads[0].previous == items + 3);
        for (unsigned i = 0; i < 4; i++) {
            assert_ptr_equal(items[i].next, i == 3 ? heads : items + i + 1);
            assert_ptr_equal(items[i].previous, i == 0 ? heads : items + i - 1);
        }
    }
}

static void each_bit_of_a_keyspace_and_of_a_stamps_counter_counts_and_slots_are_half_free(
    void **state)
{
    (void)state;
    for (unsigned bit = 0; bit < 16; bit++) {
        struct id id = {{0}};
        id_keyspace_set(&id, (uint16_t)(1u << bit));
        assert_true(id_keyspace(&id) == 1u << bit &&
                    bytes_get_u16_be(id.bytes + ID_KEYSPACE_OFFSET) == 1u << bit);
        assert_true(!hlc_is_wall(1u << bit) && hlc_is_wall(hlc_of_unix_ms(1u << bit)));
        assert_true(slots_needed(1u << bit) == 2u << bit &&
                    slots_needed((1u << bit) + 1) == 4u << bit);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_and_names_are_unique),
        cmocka_unit_test(every_error_has_its_name_and_sentence),
        cmocka_unit_test(numbers_on_the_wire_do_not_change),
        cmocka_unit_test(other_numbers_are_internal_errors),
        cmocka_unit_test(what_passes_is_retryable),
        cmocka_unit_test(lists_keep_their_order),
        cmocka_unit_test(items_may_leave_while_walking),
        cmocka_unit_test(an_assertion_that_fails_ends_the_process),
        cmocka_unit_test(the_sentence_is_the_tables),
        cmocka_unit_test(random_numbers_are_those_of_splitmix_and_xoshiro),
        cmocka_unit_test(a_list_goes_behind_another_in_its_order_either_way),
        cmocka_unit_test(
            each_bit_of_a_keyspace_and_of_a_stamps_counter_counts_and_slots_are_half_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
