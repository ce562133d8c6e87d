/* hosted.h, with the test as the binding. tests/kotlin and tests/swift use it against a cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <poll.h>

#include "client/bridge/internal.h"
#include "client/platform/hosted/hosted.h"
#include "client/runtime/socket.h"
#include "client/runtime/websocket.h"
#include "proto/tunnel.h"
#include "tests/unit/support/directory.h"

/* {"sub":"ada"} */
#define TOKEN "e30.eyJzdWIiOiJhZGEifQ.AA"
#define TURNS_MAX 1000
#define LARGE_BYTES (3U * MIB + 17U)

struct device {
    char *folder;
    struct columba_bridge *bridge;
    /* The last order. */
    uint32_t stream;
    uint32_t count;
    uint8_t bytes[COLUMBA_ORDER_MAX_BYTES];
};

static struct device first;
static struct device second;
static uint8_t large[LARGE_BYTES];
static uint8_t arrived[LARGE_BYTES];
/* The test stands in for socket.c, and counts the reports that it would get. */
static bool is_library;
static unsigned ready_count;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_socket_ready(struct columba_client *client, struct socket *socket, uint32_t events);
void __wrap_socket_ready(struct columba_client *client, struct socket *socket, uint32_t events)
{
    ready_count++;
    if (!is_library) {
        __real_socket_ready(client, socket, events);
    }
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static void turn(const struct device *device, int timeout_ms)
{
    while (columba_bridge_next(device->bridge) != NULL) {
    }
    columba_bridge_dispatch(device->bridge, timeout_ms);
}

static int take(struct device *device, int may_send)
{
    return columba_bridge_take(device->bridge, may_send, &device->stream, device->bytes,
                               &device->count);
}

static void order_expect(struct device *device, int kind, uint32_t stream)
{
    int taken = take(device, 1);
    for (int i = 0; i < TURNS_MAX && taken == COLUMBA_ORDER_NONE; i++) {
        turn(device, 10);
        taken = take(device, 1);
    }
    assert_int_equal(taken, kind);
    assert_int_equal(device->stream, stream);
}

static void call(const struct device *device, const char *method)
{
    assert_int_equal(columba_bridge_call(device->bridge, 1, method, "{}", NULL, 0), 0);
}

static void device_open(struct device *device, const char *settings)
{
    char json[1024];
    device->folder = directory_create();
    snprintf(json, sizeof(json),
             "{\"folder\":\"%s\",\"plainFiles\":true,\"device\":\"phone\",\"token\":\"%s\",%s}",
             device->folder, TOKEN, settings);
    device->bridge = columba_bridge_open(json, NULL, 0);
    assert_non_null(strstr(columba_bridge_next(device->bridge), "\"result\""));
}

static void device_close(struct device *device)
{
    columba_bridge_close(device->bridge);
    if (device->folder != NULL) {
        directory_destroy(device->folder);
    }
    device->bridge = NULL;
    device->folder = NULL;
}

static struct websocket *websocket_of(const struct device *device)
{
    return device->bridge->client->sockets[0]->websocket;
}

static void assert_node_down(const struct device *device, const char *part)
{
    struct columba_event event;
    do {
        assert_true(columba_event_next(device->bridge->client, &event));
    } while (event.type != COLUMBA_EVENT_NODE_DOWN);
    if (strstr(event.text, part) == NULL) {
        fail_msg("%s is not in %s", part, event.text);
    }
}

static int set_up(void **state)
{
    (void)state;
    is_library = false;
    device_open(&first, "\"url\":\"https://chat.invalid/base\"");
    order_expect(&first, COLUMBA_ORDER_OPEN, 1);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    device_close(&first);
    device_close(&second);
    return 0;
}

static void the_login_is_sent_once_the_stream_is_open(void **state)
{
    (void)state;
    assert_string_equal((const char *)first.bytes, "{\"url\":\"wss://chat.invalid/base/tunnel\"}");
    assert_int_equal(first.count, strlen((char *)first.bytes));
    turn(&first, 0);
    assert_int_equal(take(&first, 1), COLUMBA_ORDER_NONE);
    columba_bridge_put_open(first.bridge, 1);
    order_expect(&first, COLUMBA_ORDER_SEND, 1);
    struct tunnel_login login;
    assert_true(tunnel_login_decode(slice_of(first.bytes, first.count), &login));
    assert_string_equal(login.jwt, TOKEN);
}

static void devices_have_their_own_streams(void **state)
{
    (void)state;
    device_open(&second, "\"url\":\"http://other.invalid:81\",\"caFile\":\"/dev/null\"");
    order_expect(&second, COLUMBA_ORDER_OPEN, 1);
    assert_string_equal((const char *)second.bytes,
                        "{\"url\":\"ws://other.invalid:81/tunnel\",\"caFile\":\"/dev/null\"}");
    columba_bridge_put_end(second.bridge, 1, 0, NULL);
    columba_bridge_put_open(first.bridge, 1);
    order_expect(&second, COLUMBA_ORDER_CLOSE, 1);
    device_close(&second);
    order_expect(&first, COLUMBA_ORDER_SEND, 1);
}

static void a_failure_is_explained_and_retried(void **state)
{
    (void)state;
    columba_bridge_put_end(first.bridge, 1, 404, "Not Found");
    columba_bridge_put_end(first.bridge, 1, 0, "a second end");
    order_expect(&first, COLUMBA_ORDER_CLOSE, 1);
    assert_node_down(&first, "HTTP 404 instead of a WebSocket: check the URL");
    order_expect(&first, COLUMBA_ORDER_OPEN, 2);
    columba_bridge_put_end(first.bridge, 2, 101, "bad\ncertificate");
    assert_string_equal(websocket_problem(websocket_of(&first)), "bad?certificate");
}

static void a_reply_just_before_the_end_is_read(void **state)
{
    (void)state;
    uint8_t record[TUNNEL_RECORD_MAX_BYTES];
    const struct tunnel_reply reply = {.error = ERR_OVERLOADED, .keyspace = "", .text = "no slot"};
    const uint32_t size = (uint32_t)tunnel_reply_encode(&reply, record);
    columba_bridge_put_open(first.bridge, 1);
    order_expect(&first, COLUMBA_ORDER_SEND, 1);
    assert_int_equal(columba_bridge_put_bytes(first.bridge, 1, record, size), size);
    columba_bridge_put_end(first.bridge, 1, 0, "closed");
    order_expect(&first, COLUMBA_ORDER_CLOSE, 1);
    assert_node_down(&first, "no slot");
}

static void reports_about_a_closed_stream_are_ignored(void **state)
{
    (void)state;
    call(&first, "networkChanged");
    order_expect(&first, COLUMBA_ORDER_CLOSE, 1);
    order_expect(&first, COLUMBA_ORDER_OPEN, 2);
    columba_bridge_put_open(first.bridge, 1);
    assert_int_equal(columba_bridge_put_bytes(first.bridge, 1, large, LARGE_BYTES), LARGE_BYTES);
    columba_bridge_put_end(first.bridge, 1, 0, "late");
    turn(&first, 0);
    assert_int_equal(take(&first, 1), COLUMBA_ORDER_NONE);
}

static void orders_that_are_not_taken_do_not_pile_up(void **state)
{
    (void)state;
    columba_bridge_put_open(first.bridge, 1);
    for (int i = 0; i < 20; i++) {
        turn(&first, 0);
        call(&first, "networkChanged");
    }
    assert_int_equal(take(&first, 0), COLUMBA_ORDER_CLOSE);
    order_expect(&first, COLUMBA_ORDER_OPEN, 2);
    call(&first, "suspend");
    order_expect(&first, COLUMBA_ORDER_CLOSE, 2);
    turn(&first, 0);
    assert_int_equal(take(&first, 1), COLUMBA_ORDER_NONE);
}

static void a_device_that_could_not_be_opened_has_no_orders(void **state)
{
    (void)state;
    second.bridge = columba_bridge_open("{}", NULL, 0);
    columba_bridge_put_open(second.bridge, 1);
    assert_int_equal(take(&second, 1), COLUMBA_ORDER_NONE);
}

static bool dispatch_is_due(const struct device *device)
{
    struct pollfd ready = {.fd = columba_fd(device->bridge->client), .events = POLLIN};
    return poll(&ready, 1, 0) == 1;
}

static void an_order_ends_the_wait(void **state)
{
    (void)state;
    for (int i = 0; i < TURNS_MAX && dispatch_is_due(&first); i++) {
        turn(&first, 0);
    }
    assert_int_equal(websocket_send(websocket_of(&first), "x", 1), 1);
    assert_true(dispatch_is_due(&first));
}

static void assert_reported(const struct device *device)
{
    const unsigned before = ready_count;
    turn(device, 0);
    assert_int_equal(ready_count, before + 1);
}

static void a_slow_binding_holds_the_library_back(void **state)
{
    (void)state;
    is_library = true;
    size_t sent = 0;
    size_t taken = 0;
    while (taken < LARGE_BYTES) {
        ssize_t count = 1;
        while (sent < LARGE_BYTES && count > 0) {
            count = websocket_send(websocket_of(&first), large + sent, LARGE_BYTES - sent);
            assert_true(count > 0 || errno == EAGAIN);
            sent += count > 0 ? (size_t)count : 0;
        }
        assert_in_range(sent - taken, 1, 256U * KIB);
        assert_int_equal(take(&first, 0), COLUMBA_ORDER_NONE);
        assert_int_equal(take(&first, 1), COLUMBA_ORDER_SEND);
        memcpy(arrived + taken, first.bytes, first.count);
        taken += first.count;
        if (count < 0) {
            assert_reported(&first);
        }
    }
    assert_memory_equal(arrived, large, LARGE_BYTES);
}

static void a_slow_library_holds_the_binding_back(void **state)
{
    (void)state;
    is_library = true;
    memset(arrived, 0, LARGE_BYTES);
    uint32_t put = 0;
    size_t received = 0;
    while (received < LARGE_BYTES) {
        put += columba_bridge_put_bytes(first.bridge, 1, large + put, LARGE_BYTES - put);
        assert_in_range(put - received, 1, 256U * KIB);
        if (put == LARGE_BYTES) {
            columba_bridge_put_end(first.bridge, 1, 0, "");
        }
        assert_reported(&first);
        const size_t space = LARGE_BYTES - received < 50000 ? LARGE_BYTES - received : 50000;
        const ssize_t count = websocket_receive(websocket_of(&first), arrived + received, space);
        assert_int_equal(count, space);
        received += space;
    }
    assert_memory_equal(arrived, large, LARGE_BYTES);
    assert_reported(&first);
    assert_int_equal(websocket_receive(websocket_of(&first), arrived, 1), -1);
    assert_int_equal(errno, ECONNRESET);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    for (size_t i = 0; i < LARGE_BYTES; i++) {
        large[i] = (uint8_t)(i % 251 + i / 65521);
    }
    const struct CMUnitTest tests[] = {
        TEST(the_login_is_sent_once_the_stream_is_open),
        TEST(devices_have_their_own_streams),
        TEST(a_failure_is_explained_and_retried),
        TEST(a_reply_just_before_the_end_is_read),
        TEST(reports_about_a_closed_stream_are_ignored),
        TEST(orders_that_are_not_taken_do_not_pile_up),
        TEST(a_device_that_could_not_be_opened_has_no_orders),
        TEST(an_order_ends_the_wait),
        TEST(a_slow_binding_holds_the_library_back),
        TEST(a_slow_library_holds_the_binding_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
