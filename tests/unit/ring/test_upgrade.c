/* The rules of a rolling upgrade. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "ring/upgrade.h"

/* Three formats, so that the rules are also held for the release after the next. */
enum { OLD = CLUSTER_FORMAT_MIN, NEW, NEXT };

static struct formats unfinalized(uint16_t supported)
{
    return (struct formats){supported, OLD, OLD, OLD};
}

static struct upgrade_view up(struct formats formats)
{
    return upgrade_view_of(formats, true, PROTOCOL_OF_FORMAT(formats.supported));
}

static struct upgrade_view down(struct formats formats)
{
    return upgrade_view_of(formats, false, 0);
}

static void expect(struct formats is, struct formats wanted)
{
    assert_memory_equal(&is, &wanted, sizeof is);
    assert_true(formats_equal(&is, &wanted));
}

static void nothing_moves_until_the_operator_finalizes(void **state)
{
    (void)state;
    const struct formats upgraded = unfinalized(NEW);
    const struct upgrade_view others[] = {up(upgraded), up(upgraded)};
    expect(upgrade_next(upgraded, others, 2), upgraded);
    expect(upgrade_next(upgraded, NULL, 0), upgraded);
}

static void a_format_is_active_only_when_every_member_has_stored_it(void **state)
{
    (void)state;
    const struct formats stored = {NEW, OLD, NEW, OLD};
    struct upgrade_view others[] = {up(stored), up(unfinalized(NEW))};
    expect(upgrade_next(unfinalized(NEW), others, 2), stored);
    others[1] = up(unfinalized(OLD)); /* it went back just in time */
    expect(upgrade_next(stored, others, 2), stored);
    others[1] = (struct upgrade_view){.is_heard = false};
    expect(upgrade_next(stored, others, 2), stored);
    others[1] = down(stored);
    expect(upgrade_next(stored, others, 2), stored);
    others[1] = up(stored);
    expect(upgrade_next(stored, others, 2), (struct formats){NEW, OLD, NEW, NEW});
}

static void a_member_that_was_down_follows_the_active_format(void **state)
{
    (void)state;
    const struct formats active = {NEW, OLD, NEW, NEW};
    const struct upgrade_view others[] = {down(active), {.is_heard = false}};
    expect(upgrade_next(formats_new(NEW), others, 2), active);
    expect(upgrade_connected(unfinalized(NEW), PROTOCOL_OF_FORMAT(NEW)), active);
    expect(upgrade_connected(active, PROTOCOL_OF_FORMAT(OLD)), active);
}

static void the_connection_outweighs_gossip_of_an_earlier_process(void **state)
{
    (void)state;
    const struct formats stored = {NEW, OLD, NEW, OLD};
    const struct upgrade_view replaced = upgrade_view_of(stored, true, PROTOCOL_OF_FORMAT(OLD));
    assert_int_equal(upgrade_blocker(NEW, &replaced, 1), 0);
    expect(upgrade_next(stored, &replaced, 1), stored);
}

static void a_new_cluster_finalizes_itself_but_a_new_member_does_not(void **state)
{
    (void)state;
    struct upgrade_view others[] = {up(formats_new(NEW)), {.is_heard = false}};
    expect(upgrade_next(formats_new(NEW), others, 2), formats_new(NEW));
    others[1] = up(formats_new(NEW));
    expect(upgrade_next(formats_new(NEW), others, 2), (struct formats){NEW, NEW, NEW, OLD});
    expect(upgrade_next(formats_new(NEW), NULL, 0), (struct formats){NEW, NEW, NEW, NEW});
    others[1] = down(unfinalized(NEW));
    expect(upgrade_next(formats_new(NEW), others, 2), unfinalized(NEW));
}

static void a_format_that_the_release_lacks_is_not_taken(void **state)
{
    (void)state;
    const struct formats own = {NEW, OLD, NEW, NEW};
    const struct upgrade_view ahead = up((struct formats){NEXT, OLD, NEXT, NEW});
    expect(upgrade_next(own, &ahead, 1), own);
}

static uint32_t choose(struct formats own, bool is_node, uint32_t min, uint32_t max)
{
    const struct protocol_range spoken =
        is_node ? upgrade_node_protocols(&own) : upgrade_client_protocols(&own);
    return upgrade_protocol_choose(&own, spoken, (struct protocol_range){min, max});
}

static void the_old_protocol_is_spoken_until_the_new_format_is_active(void **state)
{
    (void)state;
    const struct formats stored = {NEW, OLD, NEW, OLD};
    const struct formats active = {NEW, OLD, NEW, NEW};
    assert_int_equal(choose(stored, true, 21, 21), 21);
    assert_int_equal(choose(stored, true, 21, 22), 21);
    assert_int_equal(choose(stored, true, 22, 23), 22);
    assert_int_equal(choose(stored, false, 21, 22), 21);
    assert_int_equal(choose(stored, false, 22, 22), 0);
    assert_true(upgrade_admits(&stored, 21));

    assert_int_equal(choose(active, true, 21, 21), 0);
    assert_int_equal(choose(active, true, 21, 23), 22);
    assert_int_equal(choose(active, false, 21, 21), 21);
    assert_int_equal(choose(active, false, 1, 99), 22);
    assert_int_equal(choose(active, false, 1, 20), 0);
    assert_int_equal(choose(active, false, 22, 21), 0);
    assert_false(upgrade_admits(&active, 21));
}

static void gossiped_formats_keep_their_bytes_and_nonsense_counts_as_the_oldest(void **state)
{
    (void)state;
    static const uint8_t golden[] = {0, 21, 0, 19, 0, 20, 0, 19};
    static const uint8_t active_above_stored[] = {0, 21, 0, 19, 0, 19, 0, 20};
    const struct formats formats = {21, 19, 20, 19};
    const struct formats oldest = {19, 19, 19, 19};
    uint8_t bytes[FORMATS_BYTES];
    formats_encode(&formats, bytes);
    assert_memory_equal(bytes, golden, sizeof golden);
    expect(formats_decode(slice_of(golden, sizeof golden)), formats);
    expect(formats_decode(slice_of(NULL, 0)), oldest);
    expect(formats_decode(slice_of(golden, sizeof golden - 1)), oldest);
    expect(formats_decode(slice_of(active_above_stored, FORMATS_BYTES)), oldest);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_moves_until_the_operator_finalizes),
        cmocka_unit_test(a_format_is_active_only_when_every_member_has_stored_it),
        cmocka_unit_test(a_member_that_was_down_follows_the_active_format),
        cmocka_unit_test(the_connection_outweighs_gossip_of_an_earlier_process),
        cmocka_unit_test(a_new_cluster_finalizes_itself_but_a_new_member_does_not),
        cmocka_unit_test(a_format_that_the_release_lacks_is_not_taken),
        cmocka_unit_test(the_old_protocol_is_spoken_until_the_new_format_is_active),
        cmocka_unit_test(gossiped_formats_keep_their_bytes_and_nonsense_counts_as_the_oldest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
