/* What inboxes and read positions ask of other nodes: batches, restarted replicas and receipts. */
#include "coordinator_world.h"

#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/state.h"

#define ROWS 12U

static struct message sends[PREVIEWS_MAX];

static void inbox_fill(unsigned count, size_t body_bytes)
{
    world_begin();
    for (unsigned i = 0; i < count; i++) {
        done(N1, creating(name_of(i), "ann", "ben"));
        sends[i] = done(N1, sending_content(name_of(i), "ann",
                                            (struct content){.body = filler(body_bytes + i)}));
        stage_wait(world.stage, 1);
    }
    counts_reset();
}

static struct message first_screen(void)
{
    struct message request = inbox_of("ben");
    request.inbox_read.with_previews = true;
    return request;
}

static void assert_previews(const struct message *response, unsigned count)
{
    assert_int_equal(error_of(response), COLUMBA_OK);
    assert_int_equal(response->inbox.preview_count, count);
    for (unsigned i = 0; i < count; i++) {
        assert_bytes_equal(response->inbox.previews[i].content, sends[count - 1 - i].send.content);
    }
}

static const struct message *response_without_waiting(uint16_t node)
{
    const uint64_t request = post(node, first_screen());
    stage_wait(world.stage, 1);
    return answer_to(request);
}

static void previews_take_one_request_for_each_peer(void **state)
{
    (void)state;
    inbox_fill(ROWS, 10);
    assert_previews(told(N1, first_screen()), ROWS);
    assert_in_range(world.sent[MESSAGE_READ_BATCH] + world.sent[MESSAGE_READ], 2, 3);
}

static void a_cached_preview_shows_a_change_and_repairs_it_before_the_response(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    settings.history_cache_bytes = MIB;
    inbox_fill(ROWS, 10);
    stage_node_dies(world.stage, N3);
    told(N1, first_screen());
    assert_previews(told(N1, first_screen()), ROWS);
    done_alone(N2, changing(CHANGE_EDIT, &sends[ROWS - 1], "ann"));
    done_alone(N2, changing(CHANGE_DELETION, &sends[ROWS - 2], "ann"));
    const enum consistency levels[] = {CONSISTENCY_QUORUM, CONSISTENCY_ONE};
    for (unsigned i = 0; i < 2; i++) {
        const struct message_inbox *inbox = &told(N1, at_level(levels[i], first_screen()))->inbox;
        assert_true(inbox->previews[0].edited.size > 0);
        assert_true(inbox->previews[1].is_deleted);
    }
    stage_node_returns(world.stage, N3);
}

/* Type 0: none. */
static struct message response_of_n2;

static bool spoils_batches_to_n2(uint16_t node, struct effect *effect)
{
    if (request_in(effect, MESSAGE_READ_BATCH) == NULL || effect->send.node != N2) {
        return true;
    }
    return response_of_n2.type != 0 && peer_says(node, effect, response_of_n2);
}

static void a_rejected_or_malformed_batch_is_retried_elsewhere_at_once(void **state)
{
    (void)state;
    const struct message responses[] = {REQUEST(STATUS, .status.error = ERR_OVERLOADED),
                                        {.type = MESSAGE_STATUS},
                                        {.type = MESSAGE_ROWS},
                                        {.type = MESSAGE_ROWS_BATCH}};
    inbox_fill(ROWS, 10);
    world.meddle = spoils_batches_to_n2;
    for (size_t i = 0; i < sizeof responses / sizeof *responses; i++) {
        const uint64_t retries = counted(N1).speculative_reads;
        response_of_n2 = responses[i];
        assert_previews(response_without_waiting(N1), ROWS);
        assert_true(counted(N1).speculative_reads > retries);
    }
}

static void a_late_batch_is_retried_and_counts_as_one_late_read(void **state)
{
    (void)state;
    inbox_fill(2 * ROWS, 10);
    response_of_n2.type = 0;
    world.meddle = spoils_batches_to_n2;
    assert_previews(told(N1, first_screen()), 2 * ROWS);
    assert_false(slow_replica_is_avoided(stage_core(world.stage, N1), N2));
    stage_link_set(world.stage, N2, N1, true);
    told(N1, first_screen());
    told(N1, first_screen());
    assert_previews(response_without_waiting(N1), 2 * ROWS);
}

static void rows_that_do_not_fit_a_batch_are_read_alone(void **state)
{
    (void)state;
    const unsigned count = 30;
    inbox_fill(count, (size_t)30 * KIB);
    /* N1 avoids itself, so N2 sends all the rows. */
    stage_node_dies(world.stage, N3);
    stage_core(world.stage, N1)->cluster.peers[N1].slow_until_ms = UINT64_MAX / 2;
    assert_previews(response_without_waiting(N1), count);
    assert_int_equal(world.reads_of[TABLE_MESSAGE], count - 25);
    stage_node_returns(world.stage, N3);
}

static void a_batch_with_wrong_flags_reads_nothing(void **state)
{
    (void)state;
    const struct message_batch_key key = {.conversation = conversation("u0")};
    const char *const flags[] = {"", "\x04", "\x01\x01", "\x01"};
    world_begin();
    for (unsigned i = 0; i < 4; i++) {
        stage_peer_asks(
            world.stage, N1, N2,
            &REQUEST(READ_BATCH,
                     .read_batch = {.keys = &key, .key_count = 1, .flags = TEXT(flags[i])}));
        assert_int_equal(counted(N2).replica_reads, i == 3);
    }
}

static void previews_in_trouble(void)
{
    inbox_fill(4, 10);
    trouble_begin();
    assert_int_equal(told_despite_trouble(N1, first_screen())->inbox.row_count, 4);
    assert_previews(told(N1, first_screen()), 4);
}

static void a_batch_survives_any_single_failure(void **state)
{
    (void)state;
    trouble_sweep(previews_in_trouble);
}

/* As if the disk had not yet returned the first page of pending events. */
static void reload_hold(uint16_t node, bool is_held)
{
    struct recovery *recovery = &stage_core(world.stage, node)->user_log.recovery;
    recovery->from = 0;
    recovery->is_reading = is_held;
    stage_tell(world.stage, node, &(struct event){.type = EVENT_TICK});
}

static void an_inbox_does_not_wait_for_a_replica_that_reloads_its_events(void **state)
{
    (void)state;
    inbox_fill(2, 10);
    for (uint16_t restarted = N1; restarted < STAGE_NODES; restarted++) {
        reload_hold(restarted, true);
        for (uint16_t coordinator = N1; coordinator < STAGE_NODES; coordinator++) {
            assert_previews(response_without_waiting(coordinator), 2);
        }
        reload_hold(restarted, false);
    }
}

static void an_inbox_waits_when_all_replicas_reload_their_events(void **state)
{
    (void)state;
    inbox_fill(2, 10);
    for (uint16_t node = N1; node < STAGE_NODES; node++) {
        reload_hold(node, true);
    }
    const uint64_t request = post(N1, first_screen());
    stage_wait(world.stage, 1);
    assert_null(answer_to(request));
    for (uint16_t node = N1; node < STAGE_NODES; node++) {
        reload_hold(node, false);
    }
    assert_previews(await(request), 2);
}

static void a_receipt_for_an_offline_user_reads_no_block(void **state)
{
    (void)state;
    inbox_fill(1, 10);
    done(N1, marking("ben", &sends[0]));
    assert_int_equal(world.reads_of[TABLE_CONTACT], 0);
}

static bool hears_receipt(struct device *device, const struct message *send)
{
    done(N1, marking("ben", send));
    stage_wait(world.stage, SECOND);
    device_listen(device);
    return device_heard(device, HAPPENED_READ, &send->send.message) != NULL;
}

static void a_receipt_reaches_a_listener_only_if_a_quorum_shows_no_block(void **state)
{
    (void)state;
    struct device ann = {.user = "ann", .node = N2};
    const uint8_t blocked = CONTACT_BLOCKED;
    inbox_fill(3, 10);
    device_listen(&ann);
    assert_true(hears_receipt(&ann, &sends[0]));
    reads_refuse(TABLE_CONTACT);
    assert_false(hears_receipt(&ann, &sends[1]));
    world.meddle = NULL;
    const struct cell rule = {.column = COLUMN_CONTACT_RULE,
                              .timestamp = hlc_of_unix_ms(stage_unix_ms(world.stage)),
                              .value = slice_of(&blocked, 1)};
    cell_put(N1, PARTITION_USER, user("ben"), TABLE_CONTACT, user("ann"), rule);
    cell_put(N3, PARTITION_USER, user("ben"), TABLE_CONTACT, user("ann"), rule);
    assert_false(hears_receipt(&ann, &sends[2]));
}

int test_coordinator_inbox(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(previews_take_one_request_for_each_peer),
        WORLD_TEST(a_cached_preview_shows_a_change_and_repairs_it_before_the_response),
        WORLD_TEST(a_rejected_or_malformed_batch_is_retried_elsewhere_at_once),
        WORLD_TEST(a_late_batch_is_retried_and_counts_as_one_late_read),
        WORLD_TEST(rows_that_do_not_fit_a_batch_are_read_alone),
        WORLD_TEST(a_batch_with_wrong_flags_reads_nothing),
        WORLD_TEST(a_batch_survives_any_single_failure),
        WORLD_TEST(an_inbox_does_not_wait_for_a_replica_that_reloads_its_events),
        WORLD_TEST(an_inbox_waits_when_all_replicas_reload_their_events),
        WORLD_TEST(a_receipt_for_an_offline_user_reads_no_block),
        WORLD_TEST(a_receipt_reaches_a_listener_only_if_a_quorum_shows_no_block),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
