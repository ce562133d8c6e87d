/* A relay between two sockets of the test: what passes, and what it holds when one side stalls. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <unistd.h>

#include "gateway/tunnel/relay.h"

#define TOTAL_BYTES ((size_t)16 << 20)
#define BLOCK_BYTES 50000U
#define HELD_MAX_BYTES 17000U
#define STALLED_TURNS 2000U

static struct {
    uv_loop_t loop;
    struct relay relay;
    struct relay_totals totals;
    struct websocket_frames frames;
    int pair[2]; /* the client's end, and the relay's */
    int listener;
    char address[32];
    bool is_closed;
} world;

static void on_login(struct relay *relay, struct slice record)
{
    assert_int_equal(record.size, 3);
    relay_accept(relay, world.address);
}

static void on_closed(struct relay *relay)
{
    (void)relay;
    world.is_closed = true;
}

static void client_say(const char *bytes, size_t size)
{
    uint8_t frame[64];
    const size_t framed =
        websocket_frames_encode(&world.frames, WSLAY_BINARY_FRAME, slice_of(bytes, size), frame);
    assert_int_equal(write(world.pair[0], frame, framed), framed);
    uv_run(&world.loop, UV_RUN_ONCE);
}

static int world_begin(void **state)
{
    (void)state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof(address);
    memset(&world, 0, sizeof(world));
    world.listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_int_equal(bind(world.listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(getsockname(world.listener, (struct sockaddr *)&address, &size), 0);
    snprintf(world.address, sizeof(world.address), "127.0.0.1:%u", ntohs(address.sin_port));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, world.pair), 0);
    assert_int_equal(uv_loop_init(&world.loop), 0);
    assert_true(websocket_frames_init(&world.frames, true));
    world.relay =
        (struct relay){.on_login = on_login, .on_closed = on_closed, .totals = &world.totals};
    assert_true(relay_start(&world.relay, &world.loop, world.pair[1]));
    client_say("\0\1\1", 3);
    return 0;
}

static int world_end(void **state)
{
    (void)state;
    relay_close(&world.relay, WSLAY_CODE_GOING_AWAY);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_true(world.is_closed);
    websocket_frames_clear(&world.frames);
    close(world.pair[0]);
    close(world.pair[1]);
    close(world.listener);
    return uv_loop_close(&world.loop);
}

static int node_accept(void)
{
    assert_int_equal(listen(world.listener, 1), 0);
    client_say("\x80", 1);
    int fd = -1;
    uint8_t first = 0;
    while (fd < 0 || read(fd, &first, 1) != 1) {
        uv_run(&world.loop, UV_RUN_NOWAIT);
        assert_false(world.is_closed);
        fd = fd >= 0 ? fd : accept4(world.listener, NULL, NULL, SOCK_NONBLOCK);
    }
    return fd;
}

static size_t pattern_write(int fd, size_t offset)
{
    static uint8_t pattern[BLOCK_BYTES + 251];
    for (size_t i = 0; pattern[sizeof(pattern) - 1] == 0; i++) {
        pattern[i] = (uint8_t)(i % 251);
    }
    const size_t left = TOTAL_BYTES - offset;
    const ssize_t size = write(fd, pattern + offset % 251, left < BLOCK_BYTES ? left : BLOCK_BYTES);
    return size > 0 ? (size_t)size : 0;
}

static size_t pattern_read(int fd, size_t offset)
{
    uint8_t bytes[BLOCK_BYTES];
    const ssize_t got = read(fd, bytes, sizeof(bytes));
    size_t size = got > 0 ? (size_t)got : 0;
    if (fd == world.pair[0]) {
        assert_int_equal(websocket_frames_decode(&world.frames, bytes, &size), WEBSOCKET_OPEN);
    }
    for (size_t i = 0; i < size; i++) {
        assert_int_equal(bytes[i], (offset + i) % 251);
    }
    return size;
}

static void transfer_after_stall(int from, int to, const struct relay_side *source)
{
    size_t sent = 0;
    size_t received = 0;
    bool has_paused = false;
    for (unsigned turn = 0; received < TOTAL_BYTES; turn++) {
        sent += pattern_write(from, sent);
        uv_run(&world.loop, UV_RUN_NOWAIT);
        assert_false(world.is_closed);
        assert_in_range(world.relay.client.unsent_bytes + world.relay.node.unsent_bytes, 0,
                        HELD_MAX_BYTES);
        has_paused |= (source->events & UV_READABLE) == 0;
        received += turn < STALLED_TURNS ? 0 : pattern_read(to, received);
    }
    assert_true(has_paused);
    assert_null(world.relay.client.unsent);
    assert_null(world.relay.node.unsent);
}

static void a_stalled_client_stalls_the_node_and_loses_nothing(void **state)
{
    (void)state;
    const int node = node_accept();
    transfer_after_stall(node, world.pair[0], &world.relay.node);
    close(node);
}

static void a_stalled_node_stalls_the_client_within_one_huge_frame(void **state)
{
    (void)state;
    const int node = node_accept();
    uint8_t header[WEBSOCKET_HEADER_MAX_BYTES] = {0x82, 0xff}; /* with a mask of zeros */
    bytes_put_u64_be(header + 2, TOTAL_BYTES);
    assert_int_equal(write(world.pair[0], header, sizeof(header)), sizeof(header));
    transfer_after_stall(world.pair[0], node, &world.relay.client);
    close(node);
}

static void a_node_that_refuses_ends_the_relay(void **state)
{
    (void)state;
    client_say("\x80", 1);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.totals.node_failures, 1);
}

static void a_plain_connection_never_reaches_the_node(void **state)
{
    (void)state;
    client_say("\0", 1);
    uv_run(&world.loop, UV_RUN_DEFAULT);
    assert_int_equal(world.totals.node_failures, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_stalled_client_stalls_the_node_and_loses_nothing),
        TEST(a_stalled_node_stalls_the_client_within_one_huge_frame),
        TEST(a_node_that_refuses_ends_the_relay),
        TEST(a_plain_connection_never_reaches_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
