/* Changes of a list, carried out on the old one, make the new one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/store/lists/changes.h"

#define ROWS_MAX 40u

int test_store_rows(void);

struct rows {
    struct changes_row rows[2 * ROWS_MAX];
    size_t count;
};

static void take_out(struct rows *list, size_t at)
{
    assert_true(at < list->count);
    memmove(list->rows + at, list->rows + at + 1, (--list->count - at) * sizeof(list->rows[0]));
}

static void put_in(struct rows *list, size_t at, struct changes_row row)
{
    assert_true(at <= list->count);
    memmove(list->rows + at + 1, list->rows + at, (list->count++ - at) * sizeof(list->rows[0]));
    list->rows[at] = row;
}

/* As a user interface would: what a row shows is taken from the new list. */
static void carry_out(struct rows *list, const struct columba_list_change *change,
                      const struct rows *now)
{
    struct changes_row row;
    switch (change->type) {
    case COLUMBA_LIST_REMOVE:
        take_out(list, change->from);
        break;
    case COLUMBA_LIST_INSERT:
        put_in(list, change->to, (struct changes_row){0, 0}); /* shown once all are carried out */
        break;
    case COLUMBA_LIST_MOVE:
        assert_int_not_equal(change->from, change->to);
        row = list->rows[change->from];
        take_out(list, change->from);
        put_in(list, change->to, row);
        break;
    case COLUMBA_LIST_UPDATE:
        assert_int_equal(list->rows[change->to].key, now->rows[change->to].key);
        assert_int_not_equal(list->rows[change->to].look, now->rows[change->to].look);
        list->rows[change->to].look = now->rows[change->to].look;
        break;
    }
}

static size_t expect_changes(const struct rows *old, const struct rows *now)
{
    struct columba_list_change *changes;
    size_t count;
    struct rows list = *old;
    assert_true(changes_make(old->rows, old->count, now->rows, now->count, &changes, &count));
    for (size_t i = 0; i < count; i++) {
        carry_out(&list, &changes[i], now);
    }
    assert_int_equal(list.count, now->count);
    for (size_t i = 0; i < now->count; i++) {
        if (list.rows[i].key != 0) { /* not one that was inserted */
            assert_int_equal(list.rows[i].key, now->rows[i].key);
            assert_int_equal(list.rows[i].look, now->rows[i].look);
        }
    }
    free(changes);
    return count;
}

static struct rows rows_of(const char *keys)
{
    struct rows rows = {.count = strlen(keys)};
    for (size_t i = 0; i < rows.count; i++) {
        rows.rows[i] = (struct changes_row){(uint64_t)keys[i], 1};
    }
    return rows;
}

static size_t changes_between(const char *old, const char *now)
{
    struct rows from = rows_of(old), to = rows_of(now);
    return expect_changes(&from, &to);
}

static void what_happens_in_a_chat_is_one_change(void **state)
{
    (void)state;
    assert_int_equal(changes_between("", ""), 0);
    assert_int_equal(changes_between("abcd", "abcd"), 0);
    assert_int_equal(changes_between("abcd", "xabcd"), 1); /* a message comes */
    assert_int_equal(changes_between("abcd", "dabc"), 1);  /* a conversation comes to the top */
    assert_int_equal(changes_between("abcd", "bcda"), 1);
    assert_int_equal(changes_between("abcd", "acd"), 1);
    assert_int_equal(changes_between("abcd", "xabc"), 2); /* and the last one leaves the window */
    assert_int_equal(changes_between("abcd", "dcba"), 3);
    assert_int_equal(changes_between("abc", "xyz"), 6);
    assert_int_equal(changes_between("abcdef", "cdxbeayf"), 4);
    assert_int_equal(changes_between("abcdef", "xdeyfcba"), 5);
}

static struct rows some_rows(void)
{
    struct rows rows = {.count = 0};
    uint64_t keys[ROWS_MAX];
    for (uint64_t i = 0; i < ROWS_MAX; i++) {
        uint64_t at = (uint64_t)rand() % (i + 1);
        keys[i] = keys[at];
        keys[at] = i + 1;
    }
    rows.count = (size_t)rand() % (ROWS_MAX + 1);
    for (size_t i = 0; i < rows.count; i++) {
        rows.rows[i] = (struct changes_row){keys[i], (uint64_t)rand() % 3};
    }
    return rows;
}

/* Inserted rows have no key in expect_changes, so the positions of all others prove theirs. */
static void any_list_becomes_any_other(void **state)
{
    (void)state;
    srand(1);
    for (unsigned run = 0; run < 20000; run++) {
        struct rows old = some_rows(), now = some_rows();
        size_t count = expect_changes(&old, &now);
        assert_true(count <= 2 * (old.count + now.count));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_happens_in_a_chat_is_one_change),
        cmocka_unit_test(any_list_becomes_any_other),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_store_rows();
}
