/* A heavy sender beside a light one, on sockets of a node whose commits the test holds back. */
#include "proto/codec.h"
#include "tests/unit/node/shell/held_world.h"

#define LARGE 30000U
#define IN_WINDOW (FAIR_WINDOW_MIN_BYTES / LARGE + 1)
#define SLOTS 24U

static struct node *node;
static struct shell_client heavy;

static void node_begin_with(const char *settings)
{
    configure(1, ENGINE_MEMORY, settings);
    node = start(0);
    chat_begin();
    shell_client_connect(&heavy, cluster.nodes[0].port);
    held.is_still = true;
    held.stops_commits = true;
}

static void node_begin(void)
{
    node_begin_with(printed("limits: {connection_requests: %u}", SLOTS));
}

/* Returns when the node has read the frame. `user` is NULL unless the send is delegated. */
static void send_as(struct shell_client *from, const char *user, size_t bytes, uint64_t id)
{
    static uint8_t content[BODY_MAX_BYTES + KIB];
    static char body[LARGE + 1];
    memset(body, 'x', bytes);
    body[bytes] = '\0';
    const struct message send =
        shell_send_make("chat", user == NULL ? "alice" : user, body, content);
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(&send, &encoding), COLUMBA_OK);
    codec_encode(&encoding, id, 0, from->bytes);
    size_t size = FRAME_HEADER_BYTES + encoding.payload_bytes;
    if (user != NULL) {
        const struct delegation as = {.user = id_of_name(ID_USER, slice_of_text(user))};
        delegation_wrap(from->bytes, &as);
        size += DELEGATION_BYTES;
    }
    const uint64_t before = node->counters.frames_received;
    shell_client_write(from, from->bytes, size);
    UNTIL(node->counters.frames_received > before);
}

static void flood(const char *user, unsigned count)
{
    for (unsigned id = 1; id <= count; id++) {
        send_as(&heavy, user, LARGE, id);
    }
    assert_int_equal(node->counters.requests_delayed, count - IN_WINDOW);
}

static uint64_t response_id(struct shell_client *from, enum columba_error expected)
{
    struct message response;
    uint64_t id;
    assert_true(shell_client_receive(from, &response, &id));
    assert_int_equal(response.status.error, expected);
    return id;
}

static void commits_release(void)
{
    held.stops_commits = false;
    held.is_still = false;
}

static void a_heavy_connection_rests_and_then_has_all_its_sends_stored(void **state)
{
    (void)state;
    node_begin();
    flood(NULL, SLOTS);
    assert_int_equal(node->counters.reads_paused, 1);
    send_as(&client, NULL, 10, 1);
    assert_int_equal(node->requests.count, IN_WINDOW + 1);
    commits_release();
    send_as(&heavy, NULL, 10, SLOTS + 1);
    for (unsigned id = 1; id <= SLOTS + 1; id++) {
        assert_int_equal(response_id(&heavy, COLUMBA_OK), id);
    }
    shell_client_close(&heavy);
}

static void a_user_passes_a_heavy_one_on_the_same_connection(void **state)
{
    (void)state;
    const unsigned count = 2 * SLOTS;
    node_begin();
    flood("alice", count);
    send_as(&heavy, "bob", 10, count + 1);
    assert_int_equal(node->counters.reads_paused, 0);
    commits_release();
    for (unsigned i = 0; i <= count; i++) {
        assert_int_equal(response_id(&heavy, COLUMBA_OK) == count + 1, i == IN_WINDOW);
    }
    shell_client_close(&heavy);
}

static void a_users_waiting_requests_stay_within_the_memory_plan(void **state)
{
    (void)state;
    node_begin_with("limits: {request_bytes: 2MiB}");
    for (unsigned id = 1; id <= SLOTS; id++) {
        send_as(&heavy, "alice", LARGE, id);
    }
    assert_in_range(node->intake.fair.waiting_bytes, 256 * KIB, 256 * KIB + LARGE);
    (void)response_id(&heavy, ERR_OVERLOADED);
    commits_release();
    shell_client_close(&heavy);
}

static void waiting_requests_end_with_their_connection(void **state)
{
    (void)state;
    node_begin();
    flood(NULL, 10);
    shell_client_close(&heavy);
    UNTIL(node->intake.fair.waiting_bytes == 0);
    commits_release();
    UNTIL(node->intake.fair.window.used_bytes == 0);
    assert_int_equal(node->counters.replies_dropped, IN_WINDOW);
}

static void a_node_that_stops_sends_waiting_requests_elsewhere(void **state)
{
    (void)state;
    unsigned stored = 0;
    node_begin();
    flood(NULL, 10);
    node_stop(node);
    UNTIL(node->mode != NODE_NORMAL);
    commits_release();
    for (unsigned i = 0; i < 10; i++) {
        struct message response;
        assert_true(shell_client_receive(&heavy, &response, NULL));
        stored += response.status.error == COLUMBA_OK;
    }
    assert_int_equal(stored, IN_WINDOW);
    assert_int_equal(node->counters.requests_draining, 10 - IN_WINDOW);
    shell_client_close(&heavy);
}

int test_shell_node_fairness(void);
int test_shell_node_fairness(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_heavy_connection_rests_and_then_has_all_its_sends_stored),
        TEST(a_user_passes_a_heavy_one_on_the_same_connection),
        TEST(a_users_waiting_requests_stay_within_the_memory_plan),
        TEST(waiting_requests_end_with_their_connection),
        TEST(a_node_that_stops_sends_waiting_requests_elsewhere),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
