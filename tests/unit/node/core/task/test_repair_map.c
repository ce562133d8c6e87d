/*
 * Through when a piece of the ring is repaired: what was on any replica by then is on all. A
 * replica that is away holds that up, and so does a row that came late, until another round has
 * shown it to everybody.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/task/repair/before_22/orders.h"
#include "node/core/task/repair/before_22/rounds.h"
#include "node/core/task/repair/repair_map.h"
#include "tests/unit/support/ring_cluster.h"

#define SELF 0u
#define OTHER 1u
#define THIRD 2u
#define PIECE 7u
/* In the middle of a piece: a range ends there. */
#define CUT ((UINT64_C(9) << CHANGES_SHIFT) + 5)

static struct topology *topology;
static struct cluster cluster;
static struct repair_map map;
static struct changes written;

static void map_make_of(const uint64_t tokens[3], unsigned factor)
{
    struct ring_cluster *made = ring_cluster_create(3);
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_tokens(made, i, &tokens[i], 1);
    }
    ring_cluster_factor(made, "dc1", factor);
    topology = ring_cluster_topology(made);
    ring_cluster_destroy(made);
    assert_int_equal(cluster_view_init(&cluster, memory_system(), topology, NULL, SELF), 0);
    cluster_peer_set(&cluster, OTHER, true, true);
    cluster_peer_set(&cluster, THIRD, true, true);
    assert_int_equal(repair_map_init(&map, memory_system(), &cluster), 0);
    written = (struct changes){0};
}

static int map_make(void **state)
{
    (void)state;
    map_make_of((uint64_t[]){UINT64_C(1) << 62, CUT, UINT64_C(3) << 62}, 3);
    return 0;
}

static int map_destroy(void **state)
{
    (void)state;
    repair_map_clear(&map, memory_system());
    cluster_view_clear(&cluster);
    topology_destroy(topology);
    return 0;
}

static void change(uint32_t piece, uint64_t unix_ms)
{
    struct changes pieces = {0};
    changes_set(&pieces, piece);
    repair_map_change(&map, &pieces, unix_ms);
}

/* All that is due with the node is compared, and alike. */
static void compare_with(uint16_t node, uint64_t unix_ms)
{
    struct repair_stretch stretch = {.last = UINT64_MAX};
    const struct repair_news news = {.written = &written, .unix_ms = unix_ms};
    uint64_t token = 0;
    while (repair_map_take(&map, &cluster, node, token, &stretch)) {
        repair_map_alike(&map, &cluster, node, &stretch, &news);
        if (stretch.last == UINT64_MAX) {
            return;
        }
        token = stretch.last + 1;
    }
}

static uint64_t through_ms(uint32_t piece)
{
    return repair_map_through_ms(&map, piece, 1000000);
}

static void a_quiet_piece_is_repaired_through_the_begin_of_its_round(void **state)
{
    (void)state;
    change(PIECE, 10000);
    compare_with(OTHER, 11000);
    assert_int_equal(through_ms(PIECE), 0); /* the third one may lack something */
    compare_with(THIRD, 12000);
    assert_int_equal(through_ms(PIECE), 10000);
    assert_int_equal(through_ms(PIECE + 1), 0);
}

static void what_came_late_has_to_be_shown_to_all(void **state)
{
    (void)state;
    change(PIECE, 10000);
    compare_with(OTHER, 11000);
    changes_set(&written, PIECE); /* the third one had a row that the second one lacks */
    compare_with(THIRD, 12000);
    assert_int_equal(through_ms(PIECE), 0);
    change(PIECE, 13000);
    compare_with(OTHER, 14000);
    compare_with(THIRD, 15000);
    assert_int_equal(through_ms(PIECE), 10000); /* and something new is there already */
    written = (struct changes){0};
    change(PIECE, 16000);
    compare_with(OTHER, 17000);
    compare_with(THIRD, 18000);
    assert_int_equal(through_ms(PIECE), 16000);
    changes_set(&written, PIECE); /* a round that proves nothing takes nothing back */
    change(PIECE, 18000);
    compare_with(OTHER, 19000);
    compare_with(THIRD, 20000);
    assert_int_equal(through_ms(PIECE), 16000);
}

static void what_could_not_be_compared_holds_it_up(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    change(PIECE, 10000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    repair_map_return(&map, OTHER, &stretch);
    compare_with(THIRD, 12000);
    assert_int_equal(through_ms(PIECE), 0);
    assert_int_equal(repair_map_due(&map, OTHER), 1);
    compare_with(OTHER, 13000);
    assert_int_equal(through_ms(PIECE), 10000);
}

static void a_piece_is_compared_when_both_sides_of_a_ranges_end_are(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    const struct repair_news news = {.written = &written, .unix_ms = 12000};
    uint32_t piece = piece_of(CUT);
    change(piece, 10000);
    compare_with(THIRD, 11000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    assert_int_equal(stretch.last, CUT);
    repair_map_alike(&map, &cluster, OTHER, &stretch, &news);
    assert_int_equal(through_ms(piece), 0);
    assert_true(repair_map_take(&map, &cluster, OTHER, CUT + 1, &stretch));
    assert_int_equal(stretch.first, CUT + 1);
    repair_map_alike(&map, &cluster, OTHER, &stretch, &news);
    assert_int_equal(through_ms(piece), 10000);
}

static void a_wrong_clock_proves_nothing(void **state)
{
    (void)state;
    change(PIECE, 10000);
    compare_with(OTHER, 11000);
    compare_with(THIRD, 12000);
    repair_map_doubt(&map);
    assert_int_equal(through_ms(PIECE), 0);
}

static void an_order_of_some_pieces_leaves_the_others(void **state)
{
    (void)state;
    struct changes pieces = {0};
    changes_set(&pieces, PIECE);
    repair_map_order(&map, &pieces, 5000);
    changes_set(&pieces, PIECE + 1);
    repair_map_order(&map, &pieces, 5000);
    assert_int_equal(repair_map_ordered(&map, OTHER), 2);
    assert_int_equal(repair_map_due(&map, OTHER), 2);
    compare_with(OTHER, 6000);
    assert_int_equal(repair_map_ordered(&map, OTHER), 0);
}

static void an_order_that_is_dropped_proves_nothing(void **state)
{
    (void)state;
    struct changes pieces = {0};
    struct repair_stretch stretch;
    changes_set(&pieces, PIECE);
    repair_map_order(&map, &pieces, 5000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    repair_map_order_drop(&map); /* the third one is never asked */
    repair_map_alike(&map, &cluster, OTHER, &stretch,
                     &(struct repair_news){.written = &written, .unix_ms = 6000});
    assert_int_equal(through_ms(PIECE), 0);
}

static bool is_compared(uint16_t node, uint32_t piece)
{
    return changes_has(&map.peers[node].compared, piece);
}

static void a_round_that_began_as_the_last_one_ended_does_not_vouch_for_it(void **state)
{
    (void)state;
    changes_set(&written, PIECE);
    change(PIECE, 10000);
    compare_with(OTHER, 11000);
    compare_with(THIRD, 12500);
    change(PIECE, 12000); /* within the second: it may have been before */
    compare_with(OTHER, 14000);
    compare_with(THIRD, 15000);
    assert_int_equal(through_ms(PIECE), 0);
}

static void what_is_under_way_at_a_restart_does_not_count(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    change(PIECE, 10000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    repair_map_restart(&map, 11000);
    repair_map_alike(&map, &cluster, OTHER, &stretch,
                     &(struct repair_news){.written = &written, .unix_ms = 12000});
    assert_false(is_compared(OTHER, PIECE));
    assert_int_equal(repair_map_due(&map, OTHER), CHANGES_PIECES);
}

static void a_piece_of_which_one_side_was_put_back_is_not_compared(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    change(piece_of(CUT), 10000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    repair_map_return(&map, OTHER, &stretch);
    assert_true(repair_map_take(&map, &cluster, OTHER, CUT + 1, &stretch));
    repair_map_alike(&map, &cluster, OTHER, &stretch,
                     &(struct repair_news){.written = &written, .unix_ms = 12000});
    assert_false(is_compared(OTHER, piece_of(CUT)));
}

static void what_was_given_counts_as_compared_but_ends_no_round(void **state)
{
    (void)state;
    struct changes pieces = {0}, later = {0};
    changes_set(&pieces, PIECE);
    change(PIECE, 10000);
    repair_map_given(&map, OTHER, &pieces, &later);
    compare_with(THIRD, 12000);
    assert_true(is_compared(OTHER, PIECE) && changes_has(&later, PIECE));
    assert_int_equal(through_ms(PIECE), 0);
}

static void an_order_that_is_dropped_leaves_what_was_due_anyway_and_nothing_else(void **state)
{
    (void)state;
    struct changes pieces = {0};
    struct repair_stretch stretch;
    change(PIECE, 5000);
    changes_set(&pieces, PIECE);
    changes_set(&pieces, PIECE + 20);
    repair_map_order(&map, &pieces, 5000);
    changes_set(&pieces, PIECE + 30);
    repair_map_order_tables(&map, &pieces, 2);
    repair_map_order_drop(&map);
    assert_int_equal(repair_map_due(&map, OTHER), 1);
    compare_with(OTHER, 6000);
    compare_with(THIRD, 7000);
    assert_int_equal(through_ms(PIECE), 5000);

    repair_map_order_tables(&map, &pieces, 4);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    assert_int_equal(stretch.tables, 4);
    assert_true(stretch.is_ordered);
    change(PIECE, 8000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    assert_false(stretch.is_ordered);
}

static void orders_add_up_and_a_stretch_is_ordered_if_any_of_its_pieces_is(void **state)
{
    (void)state;
    struct changes pieces = {0}, busy;
    struct repair_stretch stretch;
    changes_set(&pieces, PIECE);
    repair_map_order_tables(&map, &pieces, 2);
    repair_map_order_tables(&map, &pieces, 4);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    assert_int_equal(stretch.tables, 6);
    repair_map_order(&map, &pieces, 5000);
    repair_map_under_way(&map, &cluster, &busy);
    assert_memory_equal(&busy, &pieces, sizeof busy);
    change(PIECE + 1, 5000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch) && stretch.is_ordered);
    change(PIECE + 1, 6000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch) && !stretch.is_ordered);
    cluster_peer_set(&cluster, THIRD, true, false); /* no round goes on with it */
    repair_map_under_way(&map, &cluster, &busy);
    assert_false(changes_has(&busy, PIECE));
}

static void of_a_piece_counts_just_what_both_hold(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    for (uint64_t pieces = 0; pieces <= 2; pieces += 2) { /* of the two others alone */
        map_destroy(NULL);
        map_make_of((uint64_t[]){CUT, CUT + 10 + (pieces << CHANGES_SHIFT), UINT64_C(1) << 62}, 2);
        change(piece_of(CUT), 1000);
        change(piece_of(CUT) + 1, 1000);
        assert_int_equal(repair_map_due(&map, OTHER), 1);
        assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch) && stretch.last == CUT);
        repair_map_alike(&map, &cluster, OTHER, &stretch, &(struct repair_news){&written, 2000});
        assert_true(changes_has(&map.peers[OTHER].compared, piece_of(CUT)));
        assert_false(repair_map_take(&map, &cluster, OTHER, CUT + 1, &stretch));
    }
}

static void what_is_given_adds_to_what_was_and_what_is_put_back_is_no_order(void **state)
{
    (void)state;
    struct repair_stretch stretch;
    repair_map_given(&map, OTHER, &(struct changes){{1}}, &written);
    repair_map_given(&map, OTHER, &(struct changes){{2}}, &written);
    assert_true(written.bits[0] == 3 && map.peers[OTHER].compared.bits[0] == 3);
    change(PIECE, 1000);
    assert_true(repair_map_take(&map, &cluster, OTHER, 0, &stretch));
    repair_map_return(&map, OTHER, &stretch);
    assert_true(repair_map_due(&map, OTHER) == 1 && repair_map_ordered(&map, OTHER) == 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, map_make, map_destroy)
    const struct CMUnitTest tests[] = {
        TEST(a_quiet_piece_is_repaired_through_the_begin_of_its_round),
        TEST(what_came_late_has_to_be_shown_to_all),
        TEST(what_could_not_be_compared_holds_it_up),
        TEST(a_piece_is_compared_when_both_sides_of_a_ranges_end_are),
        TEST(a_wrong_clock_proves_nothing),
        TEST(an_order_of_some_pieces_leaves_the_others),
        TEST(an_order_that_is_dropped_proves_nothing),
        TEST(a_round_that_began_as_the_last_one_ended_does_not_vouch_for_it),
        TEST(what_is_under_way_at_a_restart_does_not_count),
        TEST(a_piece_of_which_one_side_was_put_back_is_not_compared),
        TEST(what_was_given_counts_as_compared_but_ends_no_round),
        TEST(an_order_that_is_dropped_leaves_what_was_due_anyway_and_nothing_else),
        TEST(orders_add_up_and_a_stretch_is_ordered_if_any_of_its_pieces_is),
        TEST(of_a_piece_counts_just_what_both_hold),
        TEST(what_is_given_adds_to_what_was_and_what_is_put_back_is_no_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
