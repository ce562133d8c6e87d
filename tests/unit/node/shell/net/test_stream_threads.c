/* Streams whose sockets I/O threads read and write. The other end of each socket is the test's. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/shell/net/stream.h"
#include "proto/codec.h"

#define ENDS 48U
#define LARGE_BYTES ((size_t)200 * KIB)
#define STEPS_MAX 100000U

#define UNTIL(condition)                                                                           \
    for (unsigned steps = 0; !(condition); steps++) {                                              \
        assert_true(steps < STEPS_MAX);                                                            \
        step();                                                                                    \
    }

static struct end {
    struct stream stream;
    int far;
    uint64_t frames; /* their request ids count from 1 */
    int uv_error;
    bool pauses; /* after each frame */
    bool is_closed;
} ends[ENDS];

static struct end *const end = &ends[0];
static uv_loop_t loop;
static struct stream_shared shared;
static struct shell_counters counters;
static struct intake intake;
static uint64_t now_ns = UINT64_C(5000000000);
static uint8_t payload[LARGE_BYTES];
static uint8_t expected[4 * LARGE_BYTES];
static uint8_t taken[4 * LARGE_BYTES];
static size_t expected_size;
static size_t taken_size;

static void frame_hear(struct stream *stream, const struct frame *frame, struct slice bytes)
{
    struct end *own = container_of(stream, struct end, stream);
    (void)bytes;
    own->frames++;
    assert_int_equal(frame->request_id, own->frames);
    if (own->pauses) {
        stream_pause(stream);
    }
}

static void broken_hear(struct stream *stream, enum columba_error error, const char *text)
{
    (void)stream;
    fail_msg("%s: %s", error_name(error), text);
}

static void ended_hear(struct stream *stream, int uv_error)
{
    container_of(stream, struct end, stream)->uv_error = uv_error;
    stream_close(stream);
}

static void closed_hear(struct stream *stream)
{
    container_of(stream, struct end, stream)->is_closed = true;
}

static void begin_hear(void *context)
{
    (void)context;
}

static uint64_t stamp(void *context)
{
    (void)context;
    return 1;
}

static void step(void)
{
    stream_flush_all(&shared);
    io_threads_wake(&shared.threads);
    usleep(50);
    uv_run(&loop, UV_RUN_NOWAIT);
}

static struct message message_of(size_t size)
{
    return (struct message){.type = MESSAGE_ADMIN_REPLY,
                            .admin_reply = {.json = slice_of(payload, size)}};
}

static size_t frame_make(size_t size, uint64_t id, uint8_t *out_bytes)
{
    const struct message message = message_of(size);
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(&message, &encoding), COLUMBA_OK);
    codec_encode(&encoding, id, 1, out_bytes);
    return FRAME_HEADER_BYTES + encoding.payload_bytes;
}

static void send_from(struct end *from, size_t size)
{
    const struct message message = message_of(size);
    assert_int_equal(stream_send(&from->stream, &message, size), COLUMBA_OK);
    expected_size += frame_make(size, size, expected + expected_size);
}

/* Reads what has reached the far end. True: that is all that was sent. */
static bool far_has_all(const struct end *from)
{
    const ssize_t size = read(from->far, taken + taken_size, sizeof taken - taken_size);
    taken_size += size > 0 ? (size_t)size : 0;
    if (taken_size < expected_size) {
        return false;
    }
    assert_int_equal(taken_size, expected_size);
    assert_memory_equal(taken, expected, expected_size);
    taken_size = 0;
    expected_size = 0;
    return true;
}

static void give(const struct end *to, size_t size, uint64_t id)
{
    static uint8_t frame[2 * LARGE_BYTES];
    const size_t whole = frame_make(size, id, frame);
    assert_int_equal(write(to->far, frame, whole), whole);
}

static void quiet_writes_take(void)
{
    for (unsigned steps = 0; counters.bytes_queued > 0; steps++) {
        assert_true(steps < STEPS_MAX);
        step();
        stream_threads_poll(&shared);
    }
}

/* Its first output moves it to a thread. */
static void end_open(struct end *opened)
{
    static const struct stream_table table = {
        .frame = frame_hear, .broken = broken_hear, .ended = ended_hear, .closed = closed_hear};
    const int room = 16 * KIB;
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &room, sizeof room), 0);
    *opened = (struct end){.far = pair[1]};
    assert_int_equal(stream_init(&opened->stream, &shared, &table, INTAKE_CLIENTS), COLUMBA_OK);
    assert_int_equal(uv_tcp_open(&opened->stream.tcp, pair[0]), 0);
    assert_true(stream_start(&opened->stream, NULL));
    send_from(opened, 10);
    UNTIL(far_has_all(opened));
    quiet_writes_take();
    assert_non_null(opened->stream.io);
}

static int begin(void **state)
{
    (void)state;
    const struct intake_side_limits side = {.unsent_bytes = UINT64_C(4) * MIB};
    const struct stream_options options = {.loop = &loop,
                                           .counters = &counters,
                                           .intake = &intake,
                                           .now_ns = &now_ns,
                                           .unix_ms = &now_ns,
                                           .input_max_bytes = UINT64_C(4) * MIB,
                                           .frame_timeout_ms = 300,
                                           .output_timeout_ms = 5000,
                                           .begin = begin_hear,
                                           .clock = stamp};
    for (size_t i = 0; i < sizeof payload; i++) {
        payload[i] = (uint8_t)(i % 251);
    }
    intake_init(&intake, &(struct intake_limits){.sides = {side, side, side}});
    counters = (struct shell_counters){0};
    taken_size = 0;
    expected_size = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(stream_shared_init(&shared, &options), COLUMBA_OK);
    assert_int_equal(stream_threads_start(&shared, 1), COLUMBA_OK);
    for (unsigned i = 0; i < ENDS; i++) {
        end_open(&ends[i]);
    }
    return 0;
}

/* As a node ends. Whatever the streams held is given back. */
static int finish(void **state)
{
    (void)state;
    for (unsigned i = 0; i < ENDS; i++) {
        stream_close(&ends[i].stream);
    }
    stream_threads_stop(&shared);
    uv_run(&loop, UV_RUN_DEFAULT);
    for (unsigned i = 0; i < ENDS; i++) {
        assert_true(ends[i].is_closed);
        close(ends[i].far);
    }
    assert_int_equal(counters.input_bytes, 0);
    assert_int_equal(counters.bytes_queued, 0);
    assert_int_equal(intake.sides[INTAKE_CLIENTS].unsent_bytes, 0);
    assert_int_equal(shared.closing_bytes[INTAKE_CLIENTS], 0);
    stream_shared_clear(&shared);
    return uv_loop_close(&loop);
}

static void output_leaves_in_order_and_never_on_the_cores_thread(void **state)
{
    (void)state;
    send_from(end, LARGE_BYTES);
    UNTIL(end->stream.is_writing);
    send_from(end, 100);
    send_from(end, LARGE_BYTES - 1);
    UNTIL(far_has_all(end));
    UNTIL(counters.bytes_queued == 0);
    assert_true(counters.writes_to_sockets > ENDS + 2);
    assert_int_equal(counters.writes_by_io_threads, counters.writes_to_sockets);
}

static void output_behind_a_quiet_write_needs_no_other_event(void **state)
{
    (void)state;
    send_from(end, 100);
    UNTIL(far_has_all(end));
    assert_true(end->stream.io->write.job.is_pending);
    send_from(end, 200);
    UNTIL(far_has_all(end));
}

static void a_burst_to_many_streams_holds_little_memory_once_that_is_short(void **state)
{
    (void)state;
    const uint64_t limit = UINT64_C(8) * KIB;
    intake.limits.sides[INTAKE_CLIENTS].unsent_bytes = limit;
    for (unsigned i = 0; i < ENDS; i++) {
        send_from(&ends[i], 100);
        stream_flush(&ends[i].stream);
    }
    assert_in_range(intake.sides[INTAKE_CLIENTS].unsent_bytes, ENDS * 100, limit);
}

static void output_that_was_flushed_survives_a_close(void **state)
{
    (void)state;
    send_from(end, 100);
    stream_flush(&end->stream);
    stream_close(&end->stream);
    UNTIL(end->is_closed);
    assert_true(far_has_all(end));
}

static void last_words_leave_before_the_shutdown(void **state)
{
    (void)state;
    send_from(end, LARGE_BYTES);
    stream_finish(&end->stream);
    assert_int_equal(shutdown(end->far, SHUT_WR), 0);
    UNTIL(end->stream.is_writing);
    UNTIL(far_has_all(end));
    UNTIL(end->is_closed);
    assert_int_equal(read(end->far, taken, 1), 0);
}

static void a_client_that_takes_nothing_is_cut_off(void **state)
{
    (void)state;
    send_from(end, LARGE_BYTES);
    UNTIL(end->stream.is_writing);
    now_ns += UINT64_C(5000000000);
    stream_sweep(&shared);
    stream_sweep(&shared);
    UNTIL(end->is_closed);
    assert_int_equal(end->uv_error, UV_ETIMEDOUT);
}

static void a_write_that_fails_ends_the_stream(void **state)
{
    (void)state;
    stream_pause(&end->stream);
    send_from(end, LARGE_BYTES);
    UNTIL(end->stream.is_writing);
    assert_int_equal(shutdown(end->far, SHUT_RDWR), 0);
    UNTIL(end->is_closed);
    assert_int_equal(end->uv_error, UV_EPIPE);
}

static void the_end_of_the_input_follows_its_last_frame(void **state)
{
    (void)state;
    end->pauses = true;
    give(end, 100, 1);
    UNTIL(end->frames == 1);
    give(end, 100, 2);
    give(end, 100, 3);
    assert_int_equal(shutdown(end->far, SHUT_WR), 0);
    give(&ends[1], 100, 1); /* once this arrives, the thread has seen all of the above */
    UNTIL(ends[1].frames == 1);
    assert_int_equal(end->frames, 1);
    end->pauses = false;
    stream_resume(&end->stream);
    UNTIL(end->is_closed);
    assert_int_equal(end->frames, 3);
    assert_int_equal(end->uv_error, UV_EOF);
}

static size_t unread_bytes(void)
{
    size_t sum = 0;
    for (unsigned i = 0; i < ENDS; i++) {
        int bytes = 0;
        assert_int_equal(ioctl(ends[i].stream.io->fd, FIONREAD, &bytes), 0);
        sum += (size_t)bytes;
    }
    return sum;
}

static void a_thread_stops_reading_while_the_core_is_behind(void **state)
{
    (void)state;
    const size_t size = (size_t)60 * KIB;
    for (unsigned i = 0; i < ENDS; i++) {
        give(&ends[i], size, 1);
    }
    /* A thread reads after the jobs of a round, so the second write follows every read. */
    for (unsigned round = 0; round < 2; round++) {
        send_from(&ends[round], 10);
        stream_flush_all(&shared);
        io_threads_wake(&shared.threads);
        for (unsigned steps = 0; !far_has_all(&ends[round]); steps++) {
            assert_true(steps < STEPS_MAX);
            usleep(50);
        }
    }
    assert_true(unread_bytes() >= ENDS * size - IO_INPUT_MAX_BYTES - size);
    for (unsigned i = 0; i < ENDS; i++) {
        UNTIL(ends[i].frames == 1);
    }
}

static void the_cores_thread_goes_on_where_the_threads_stop(void **state)
{
    (void)state;
    send_from(end, LARGE_BYTES);
    UNTIL(end->stream.is_writing);
    send_from(end, 100);
    give(end, 100, 1);
    stream_threads_stop(&shared);
    assert_null(end->stream.io);
    give(end, 100, 2);
    UNTIL(far_has_all(end));
    UNTIL(end->frames == 2);
    assert_true(counters.writes_by_io_threads < counters.writes_to_sockets);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, finish)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(output_leaves_in_order_and_never_on_the_cores_thread),
        TEST(output_behind_a_quiet_write_needs_no_other_event),
        TEST(a_burst_to_many_streams_holds_little_memory_once_that_is_short),
        TEST(output_that_was_flushed_survives_a_close),
        TEST(last_words_leave_before_the_shutdown),
        TEST(a_client_that_takes_nothing_is_cut_off),
        TEST(a_write_that_fails_ends_the_stream),
        TEST(the_end_of_the_input_follows_its_last_frame),
        TEST(a_thread_stops_reading_while_the_core_is_behind),
        TEST(the_cores_thread_goes_on_where_the_threads_stop),
    };
    (void)signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
