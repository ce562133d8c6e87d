/* The version of an act lies above what a faster node may have stamped, heard or not; and what is
 * sent lies above the act by whose members its sender was admitted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/limits.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/machine/clock.h"
#include "node/core/request/fragment.h"
#include "node/core/state.h"
#include "node/store/row/row.h"
#include "proto/content.h"

#define UNIX_MS UINT64_C(1700000000000)
#define AHEAD_MS 4400u

static struct core core;

static void time_is(uint64_t now_ms)
{
    core.now_ms = now_ms;
    core.unix_ms = UNIX_MS + now_ms;
}

static void hear(uint64_t stamp)
{
    struct event event = {.type = EVENT_ANSWER, .clock = stamp};
    clock_follow(&core, &event);
}

static void an_attempt_by_a_faster_node_that_nobody_reaches_is_older(void **state)
{
    (void)state;
    core = (struct core){0};
    time_is(1000);
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS));
    time_is(2000);
    uint64_t attempt = hlc_of_unix_ms(core.unix_ms + AHEAD_MS);
    time_is(3500);
    assert_true(clock_stamp_fastest(&core) > attempt);
    /* What is sent from here on is stamped above the act. */
    assert_true(clock_stamp_above(&core, 0) > attempt);
}

/* Else who was added by it would not be told of a message, and who was removed could read it. */
static void what_is_sent_lies_above_an_act_of_a_faster_node_that_this_one_missed(void **state)
{
    (void)state;
    core = (struct core){0};
    time_is(1000);
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS));
    time_is(2000);
    uint64_t act = hlc_of_unix_ms(core.unix_ms + AHEAD_MS);
    time_is(2001);
    assert_true(clock_stamp_above(&core, 0) > act);
}

/* While all follow it, nobody's stamps tell the time of day, so no other clock is heard. */
static void a_clock_that_all_follow_is_forgotten_all_the_same(void **state)
{
    (void)state;
    core = (struct core){0};
    time_is(1000);
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS));
    time_is(2 * FASTEST_CLOCK_SPAN_MS - 1);
    assert_int_equal(hlc_unix_ms(clock_stamp_fastest(&core)), core.unix_ms + AHEAD_MS);
    time_is(2 * FASTEST_CLOCK_SPAN_MS + AHEAD_MS);
    assert_int_equal(hlc_unix_ms(clock_stamp_fastest(&core)), core.unix_ms);
}

static void a_clock_that_was_put_right_is_not_kept_by_those_who_followed_it(void **state)
{
    (void)state;
    core = (struct core){0};
    time_is(1000);
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS) + 1);
    time_is(1000 + AHEAD_MS + 1);
    assert_true(clock_stamp_fastest(&core) == hlc_of_unix_ms(core.unix_ms));
}

static void a_fast_clock_that_follows_a_faster_one_is_kept(void **state)
{
    (void)state;
    const uint64_t way_ms = HLC_LED_MS / 2;
    core = (struct core){0};
    time_is(1000);
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS));
    hear(hlc_of_unix_ms(core.unix_ms + AHEAD_MS + HLC_LED_MS - way_ms) | HLC_IS_LED);
    time_is(60000);
    assert_int_equal(hlc_unix_ms(clock_stamp_fastest(&core)), core.unix_ms + AHEAD_MS);
}

static void a_frame_says_when_its_stamp_leads_the_wall_clock_by_much(void **state)
{
    (void)state;
    for (uint64_t over = 0; over <= 1; over++) {
        core = (struct core){0};
        time_is(1000);
        const uint64_t heard = hlc_of_unix_ms(core.unix_ms + HLC_LED_MS + over);
        hear(heard | HLC_IS_LED);
        assert_int_equal(core_clock(&core), heard + 1 + over * HLC_IS_LED);
    }
}

/* Clocks minutes apart are not followed, so no stamp that was heard would see to it. */
static void a_message_is_stamped_above_the_act_before_it(void **state)
{
    (void)state;
    core = (struct core){0};
    effects_init(&core.effects, memory_system());
    time_is(1000);
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id id = message_id_make(core.unix_ms, 1, &alice);
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = core.unix_ms,
                                    .sender = slice_of_text("alice"),
                                    .body = slice_of_text("hello")};
    const struct admission admission = {.membership_version =
                                            hlc_of_unix_ms(core.unix_ms + 10 * 60000)};
    uint8_t buffer[128];
    uint64_t stamp = 0;
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    content_encode(&content, buffer);
    packed_reader_init(
        &reader,
        fragment_message(&core, &id, slice_of(buffer, content_size(&content)), &admission, &stamp));
    assert_true(packed_reader_next(&reader, &row));
    assert_true(row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell));
    assert_true(cell.timestamp > admission.membership_version);
    assert_true(cell.timestamp == stamp);
    effects_clear(&core.effects);
}

static void a_single_node_remembers_its_stamps_across_a_small_step_back(void **state)
{
    (void)state;
    static struct topology topology;
    const uint64_t bound_ms = UNIX_MS + AHEAD_MS;
    core = (struct core){.cluster.topology = &topology, .config.ids_bound_ms = bound_ms};
    time_is(0);
    topology.node_count = 2;
    assert_int_equal(clock_stamp_before_start(&core), 0);
    topology.node_count = 1;
    assert_int_equal(hlc_unix_ms(clock_stamp_before_start(&core)), bound_ms + 1);
    core.unix_ms -= 60000;
    assert_int_equal(clock_stamp_before_start(&core), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_attempt_by_a_faster_node_that_nobody_reaches_is_older),
        cmocka_unit_test(what_is_sent_lies_above_an_act_of_a_faster_node_that_this_one_missed),
        cmocka_unit_test(a_clock_that_all_follow_is_forgotten_all_the_same),
        cmocka_unit_test(a_clock_that_was_put_right_is_not_kept_by_those_who_followed_it),
        cmocka_unit_test(a_message_is_stamped_above_the_act_before_it),
        cmocka_unit_test(a_fast_clock_that_follows_a_faster_one_is_kept),
        cmocka_unit_test(a_frame_says_when_its_stamp_leads_the_wall_clock_by_much),
        cmocka_unit_test(a_single_node_remembers_its_stamps_across_a_small_step_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
