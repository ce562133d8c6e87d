/* The table of members: whoever comes after others were forgotten has a place of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "gossip/members.h"
#include "base/bytes.h"
#include "base/random.h"

static struct id host(uint8_t number)
{
    return (struct id){{number}};
}

static void add(struct gossip_members *members, uint8_t number)
{
    const struct id id = host(number);
    assert_int_not_equal(gossip_members_add(members, &id), GOSSIP_NONE);
}

static void who_takes_a_forgotten_members_place_has_it_alone(void **state)
{
    (void)state;
    static struct gossip_members members;
    gossip_members_init(&members, memory_system(), 1);
    for (uint8_t i = 1; i <= 4; i++) {
        add(&members, i);
    }
    for (uint8_t i = 2; i <= 3; i++) {
        const struct id gone = host(i);
        gossip_members_remove(&members, gossip_members_find(&members, &gone));
        assert_int_equal(gossip_members_find(&members, &gone), GOSSIP_NONE);
    }
    for (uint8_t i = 5; i <= 7; i++) {
        add(&members, i);
    }
    static const uint8_t there[] = {1, 4, 5, 6, 7};
    for (unsigned i = 0; i < sizeof there; i++) {
        const struct id id = host(there[i]);
        uint16_t slot = gossip_members_find(&members, &id);
        assert_int_not_equal(slot, GOSSIP_NONE);
        assert_memory_equal(&members.rows[slot].host, &id, sizeof id);
        assert_int_equal(members.order[i], slot);
    }
    gossip_members_clear(&members);
}

static void who_is_removed_is_found_no_more(void **state)
{
    (void)state;
    static struct gossip_members table;
    const struct id host = {{1}};
    gossip_members_init(&table, memory_system(), 1);
    gossip_members_remove(&table, gossip_members_add(&table, &host));
    assert_int_equal(gossip_members_find(&table, &host), GOSSIP_NONE);
    gossip_members_clear(&table);
}

static void whoever_is_removed_all_others_are_still_found(void **state)
{
    (void)state;
    static struct gossip_members table;
    static struct id hosts[NODES_MAX];
    struct random random;
    random_init(&random, 1);
    gossip_members_init(&table, memory_system(), UINT64_C(0x9e3779b97f4a7c15));
    for (unsigned i = 0; i < 16 * NODES_MAX; i++) {
        struct id *id = &hosts[i < NODES_MAX ? i : random_below(&random, NODES_MAX)];
        if (i >= NODES_MAX) {
            assert_int_not_equal(gossip_members_find(&table, id), GOSSIP_NONE);
            gossip_members_remove(&table, gossip_members_find(&table, id));
            assert_int_equal(gossip_members_find(&table, id), GOSSIP_NONE);
        }
        bytes_put_u64_be(id->bytes, random_next(&random));
        assert_int_not_equal(gossip_members_add(&table, id), GOSSIP_NONE);
    }
    gossip_members_clear(&table);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_takes_a_forgotten_members_place_has_it_alone),
        cmocka_unit_test(who_is_removed_is_found_no_more),
        cmocka_unit_test(whoever_is_removed_all_others_are_still_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
