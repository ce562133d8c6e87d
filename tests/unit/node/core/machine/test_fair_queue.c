/* Who waits for whom when clients send more than a node can write. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/machine/fair_queue.h"

#define CALLS_MAX 2048U
#define LARGE 30000U
#define SMALL 100U

enum sender { BULK, CHAT, OTHER, SENDERS };

static struct call {
    struct fair_waiter waiter;
    enum { FREE, WAITING, STARTED } state;
    enum sender sender;
    unsigned number;
} calls[CALLS_MAX];

static struct sender_counts {
    unsigned sent, started, finished, rejected, last_started;
} of[SENDERS];

static const struct message success = {.type = MESSAGE_STATUS};
static struct fair_limits limits;
static struct fair_queue queue;
static uint64_t now_ms;
static bool is_gateway; /* the senders are users of one connection */

static void verdict_count(struct call *call, enum fair_verdict verdict)
{
    struct sender_counts *counts = &of[call->sender];
    if (verdict == FAIR_REJECT) {
        call->state = FREE;
        counts->rejected++;
        return;
    }
    assert_true(call->number > counts->last_started);
    call->state = STARTED;
    counts->last_started = call->number;
    counts->started++;
}

static enum fair_verdict submit(enum sender sender, enum message_type type, uint32_t bytes)
{
    struct call *call = calls;
    while (call->state != FREE) {
        call++;
        assert_true(call < calls + CALLS_MAX);
    }
    *call = (struct call){.state = WAITING, .sender = sender, .number = ++of[sender].sent};
    const struct id user = {{[ID_BYTES - 1] = (uint8_t)(sender + 1)}}; /* all in one bucket */
    const struct fair_request request = {.user = is_gateway ? &user : NULL,
                                         .connection = is_gateway ? 1 : sender + 1,
                                         .type = type,
                                         .bytes = bytes,
                                         .is_delegated = is_gateway};
    struct fair_ticket ticket = {0};
    const enum fair_verdict verdict = fair_queue_arrive(&queue, &request, now_ms, &ticket);
    if (verdict == FAIR_WAIT) {
        fair_queue_wait(&queue, &call->waiter, &ticket);
    } else {
        call->waiter.ticket = ticket;
        verdict_count(call, verdict);
    }
    return verdict;
}

/* Sends until the sender has `depth` requests without a response, or is rejected. */
static void fill(enum sender sender, unsigned depth, uint32_t bytes)
{
    while (of[sender].sent - of[sender].finished - of[sender].rejected < depth) {
        if (submit(sender, MESSAGE_SEND, bytes) == FAIR_REJECT) {
            return;
        }
    }
}

static void pass(uint64_t ms)
{
    struct fair_waiter *waiter;
    enum fair_verdict verdict;
    now_ms += ms;
    while ((waiter = fair_queue_next(&queue, now_ms, &verdict)) != NULL) {
        verdict_count(container_of(waiter, struct call, waiter), verdict);
    }
}

/* Commits all that is in flight, at 50 MB/s. Returns the time that this took. */
static uint64_t commit(uint64_t fixed_ms)
{
    const uint64_t took_ms = fixed_ms + queue.window.used_bytes / 50000;
    now_ms += took_ms;
    for (struct call *call = calls; call < calls + CALLS_MAX; call++) {
        if (call->state == STARTED) {
            fair_queue_finish(&queue, &call->waiter.ticket, &success, now_ms);
            call->state = FREE;
            of[call->sender].finished++;
        }
    }
    pass(0);
    return took_ms;
}

static int begin(void **state)
{
    is_gateway = *state != NULL;
    limits = (struct fair_limits){.allowance_bytes = FAIR_ALLOWANCE_BYTES,
                                  .window_min_bytes = 2 * LARGE,
                                  .delegated_requests = 1000,
                                  .waiting_bytes = 64 << 20};
    fair_queue_init(&queue, &limits, memory_system());
    memset(calls, 0, sizeof calls);
    memset(of, 0, sizeof of);
    now_ms = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (struct call *call = calls; call < calls + CALLS_MAX; call++) {
        if (call->state == WAITING) {
            fair_queue_cancel(&queue, &call->waiter);
        }
    }
    commit(1);
    assert_int_equal(queue.waiting_bytes + queue.window.used_bytes, 0);
    for (unsigned i = 0; i < FAIR_BUCKETS; i++) {
        assert_null(queue.buckets[i]);
    }
    return 0;
}

static void a_sender_beside_nothing_but_long_polls_never_waits(void **state)
{
    (void)state;
    fill(CHAT, 1, SMALL);
    commit(FAIR_PRESENCE_MS);
    for (unsigned i = 0; i < 500; i++) {
        assert_int_equal(submit(CHAT, MESSAGE_SYNC, SMALL), FAIR_START);
        assert_int_equal(submit(BULK, MESSAGE_HISTORY_IMPORT, LARGE), FAIR_START);
    }
    assert_int_equal(submit(CHAT, MESSAGE_SEND, SMALL), FAIR_START);
}

static void small_requests_pass_the_queues_of_others_but_not_their_own(void **state)
{
    (void)state;
    fill(CHAT, 1, SMALL);
    fill(BULK, 100, LARGE);
    fill(CHAT, 40, SMALL);
    assert_int_equal(of[BULK].started, 2);
    assert_int_equal(of[CHAT].started, 40);
    assert_int_equal(submit(BULK, MESSAGE_SEND, SMALL), FAIR_WAIT);
}

static void waiting_senders_get_equal_bytes(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        fill(CHAT, 1, SMALL);
        fill(BULK, 300, 3 * LARGE);
        fill(OTHER, 100, LARGE);
        commit(2);
    }
    assert_true(of[BULK].started > 200);
    assert_in_range(of[OTHER].started, 3 * of[BULK].started - 15, 3 * of[BULK].started + 15);
}

static void chat_beside_bulk(uint64_t fixed_ms)
{
    uint64_t writing_ms = 0;
    uint64_t all_ms = 0;
    for (unsigned i = 0; i < 400; i++) {
        assert_int_equal(submit(CHAT, MESSAGE_SEND, SMALL), FAIR_START);
        fill(BULK, 512, LARGE);
        const uint64_t took_ms = commit(fixed_ms);
        assert_true(i < 2 || took_ms < 4 * fixed_ms + 60);
        writing_ms += took_ms - fixed_ms;
        all_ms += took_ms;
    }
    assert_true(3 * writing_ms > all_ms);
}

static void the_window_keeps_commits_short_and_the_disk_busy(void **state)
{
    (void)state;
    chat_beside_bulk(4);
    assert_int_equal(of[BULK].rejected, 0);
}

static void distant_replicas_do_not_close_the_window(void **state)
{
    (void)state;
    chat_beside_bulk(80);
}

static void the_delay_does_not_creep_up_during_a_long_import(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 20; i++) {
        chat_beside_bulk(4);
    }
}

static void equal_senders_stop_waiting_until_a_lighter_one_comes(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 12; i++) {
        commit(4);
        for (unsigned depth = 1; depth <= 200; depth++) {
            fill(BULK, depth, LARGE);
            fill(OTHER, depth, LARGE);
        }
    }
    assert_int_equal(queue.waiting_bytes, 0);
    commit(4);
    chat_beside_bulk(4);
}

static void a_stuck_window_lets_some_start_and_rejects_the_rest_in_time(void **state)
{
    (void)state;
    fill(CHAT, 1, SMALL);
    fill(BULK, 100, LARGE);
    pass(FAIR_PROGRESS_MS - 1);
    assert_int_equal(of[BULK].started, 2);
    pass(1);
    assert_int_equal(of[BULK].started, 3);
    pass(FAIR_WAIT_MAX_MS - FAIR_PROGRESS_MS);
    assert_int_equal(of[BULK].rejected, 97);
}

static void memory_runs_out_for_the_longest_queue(void **state)
{
    (void)state;
    limits.waiting_bytes = UINT64_C(40) * LARGE;
    fill(CHAT, 1, SMALL);
    fill(BULK, 100, LARGE);
    assert_int_equal(of[BULK].sent, 2 + 20 + 1);
    assert_int_equal(submit(OTHER, MESSAGE_SEND, LARGE), FAIR_WAIT);
}

static void a_user_leaves_slots_of_a_shared_connection_to_others(void **state)
{
    (void)state;
    limits.delegated_requests = 8;
    fill(CHAT, 1, SMALL);
    fill(BULK, 20, SMALL);
    pass(0);
    assert_int_equal(of[BULK].started, is_gateway ? 8 : 20);
    commit(1);
    assert_int_equal(of[BULK].started, is_gateway ? 16 : 20);
}

#define TEST(name)                                                                                 \
    cmocka_unit_test_setup_teardown(name, begin, end),                                             \
        cmocka_unit_test_prestate_setup_teardown(name, begin, end, &is_gateway)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_sender_beside_nothing_but_long_polls_never_waits),
        TEST(small_requests_pass_the_queues_of_others_but_not_their_own),
        TEST(waiting_senders_get_equal_bytes),
        TEST(the_window_keeps_commits_short_and_the_disk_busy),
        TEST(distant_replicas_do_not_close_the_window),
        TEST(the_delay_does_not_creep_up_during_a_long_import),
        TEST(equal_senders_stop_waiting_until_a_lighter_one_comes),
        TEST(a_stuck_window_lets_some_start_and_rejects_the_rest_in_time),
        TEST(memory_runs_out_for_the_longest_queue),
        TEST(a_user_leaves_slots_of_a_shared_connection_to_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
