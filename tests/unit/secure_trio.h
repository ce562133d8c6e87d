/* Ann, Bob and Carl with a device each, for the files of test_secure. */
#ifndef COLUMBA_TESTS_UNIT_SECURE_TRIO_H
#define COLUMBA_TESTS_UNIT_SECURE_TRIO_H

#include <errno.h>

#include "secure_world.h"
#include "tests/unit/trust_cast.h"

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

static inline int end(void **state)
{
    (void)state;
    device_close(ann);
    device_close(bob);
    device_close(carl);
    world_end();
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_secure_apart(void);
int test_secure_commits(void);
int test_secure_keeping(void);
int test_secure_rosters(void);
int test_secure_turns(void);
int test_secure_withheld(void);

#endif
