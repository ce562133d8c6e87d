/* Ann, Bob and Carl with a device each, for the files of test_secure. */
#ifndef COLUMBA_TESTS_UNIT_SECURE_TRIO_H
#define COLUMBA_TESTS_UNIT_SECURE_TRIO_H

#include <errno.h>

#include "secure_world.h"
#include "tests/unit/support/trust_cast.h"

static struct device *ann, *bob, *carl;

static inline int begin(void **state)
{
    (void)state;
    world_begin();
    member_set("ann", true);
    member_set("bob", true);
    ann = published("ann", "phone");
    bob = published("bob", "phone");
    carl = published("carl", "phone");
    return 0;
}

static inline uint64_t file_number(struct device *device, const char *sql)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(&device->database, sql, NO_VALUES);
    assert_true(database_row(&device->database, row));
    const uint64_t number = column_number(row, 0);
    database_enough(row);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
    return number;
}

/* No key outlasts its group, in the file or in memory. */
static inline void assert_nothing_is_left_of_former_groups(struct device *device)
{
    assert_int_equal(
        file_number(device,
                    "SELECT count(*) FROM (SELECT owner FROM records UNION SELECT owner FROM "
                    "commits UNION SELECT owner FROM arrivals"
                    " UNION SELECT owner FROM senders EXCEPT SELECT number FROM groups)"),
        0);
    list_for_each(link, &device->groups)
    {
        const struct member_group *group = container_of(link, struct member_group, link);
        assert_int_equal(file_group_number(device, &group->conversation), group->number);
    }
}

static inline int end(void **state)
{
    (void)state;
    struct device *const all[] = {ann, bob, carl};
    for (size_t i = 0; i < 3; i++) {
        if (all[i] != NULL) {
            assert_nothing_is_left_of_former_groups(all[i]);
        }
    }
    device_close(ann);
    device_close(bob);
    device_close(carl);
    world_end();
    return 0;
}

static inline struct entry *claims_of(const struct device *device)
{
    char name[80] = "mls claims ";
    const struct id id =
        id_of_name(ID_DEVICE, slice_of(device->credential, device->credential_size));
    id_to_text(&id, name + strlen(name));
    return register_of(name, true);
}

/* The one that was made last; NULL: there is none. */
static inline struct entry *newest_row(const char *table)
{
    size_t i = entry_count;
    while (i > 0 && strncmp(entries[i - 1].key, table, strlen(table)) != 0) {
        i--;
    }
    return i > 0 ? &entries[i - 1] : NULL;
}

/* Of two that are drawn by chance, no part is. */
static inline void assert_differ_throughout(const uint8_t *one, const uint8_t *other, size_t size)
{
    for (size_t at = 0; at + 6 <= size; at++) {
        assert_memory_not_equal(one + at, other + at, 6);
    }
}

static inline void restart(struct device **device, const char *user)
{
    device_close(*device);
    *device = device_of(user, "phone");
}

static inline size_t say_doing(struct device *device, struct doing doing)
{
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return sent_count - 1;
}

/* What comes of a text that may be refused. */
static inline struct doing say_try(struct device *device)
{
    struct doing doing = say_begin(device, "hello");
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    return doing;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_secure_acts(void);
int test_secure_apart(void);
int test_secure_audience(void);
int test_secure_commits(void);
int test_secure_keeping(void);
int test_secure_lies(void);
int test_secure_joins(void);
int test_secure_moves(void);
int test_secure_questions(void);
int test_secure_rosters(void);
int test_secure_tables(void);
int test_secure_turns(void);
int test_secure_withheld(void);

#endif
