/* A stream by itself (stream.h): the other end of its socket is the test's, and so is the time. */
#include <fcntl.h>
#include <sys/socket.h>

#include "node/shell/net/stream.h"
#include "proto/codec.h"
#include "tests/unit/support/leftovers.h"
#include "tests/unit/support/shell_cluster.h"
#include "tests/unit/node/shell/support/shell_place.h"
#include "tests/unit/support/shell_sealed.h"

#define FRAME_MS 300u
#define OUTPUT_MS 5000u
#define LARGE_BYTES (200u * KIB)

static struct end {
    struct stream stream;
    int far;        /* -1: closed */
    char told[512]; /* what its owner was told, but for `drained` */
    unsigned drained;
    bool pauses; /* after each frame */
    bool is_made;
    struct stream *takes_along; /* its owner closes that one, too */
} ends[2];

static struct end *const end = &ends[0];
static struct stream *const stream = &ends[0].stream;
static uv_loop_t loop;
static struct stream_shared shared;
static struct shell_counters counters;
static struct intake intake;
static struct identity identity;
static uint64_t now_ns, unix_ms;
static unsigned begun;
static uint8_t payload[LARGE_BYTES], wire[2 * LARGE_BYTES];

static void tell(struct stream *told, const char *what)
{
    strcat(strcat(((struct end *)told)->told, what), " ");
    if (((struct end *)told)->takes_along != NULL) {
        stream_close(((struct end *)told)->takes_along);
    }
}

static void frame_hear(struct stream *told, const struct frame *frame, struct slice bytes)
{
    const size_t tail = bytes.size < 16 ? 0 : bytes.size - 16;
    assert_true(begun > 0);
    assert_true(tail == 0 || memmem(bytes.data, bytes.size, payload, tail) != NULL);
    tell(told, printed("%u", FRAME_HEADER_BYTES + frame->payload_bytes));
    if (((struct end *)told)->pauses) {
        stream_pause(told);
    }
}

static void broken_hear(struct stream *told, enum columba_error error, const char *why)
{
    snprintf(text, sizeof text, "%s", why);
    tell(told, error_name(error));
    stream_finish(told);
}

static void ended_hear(struct stream *told, int error)
{
    tell(told, uv_err_name(error));
    stream_close(told);
}

static void drained_hear(struct stream *told)
{
    ((struct end *)told)->drained++;
}

static void closed_hear(struct stream *told)
{
    tell(told, "closed");
}

static void begin_hear(void *context)
{
    (void)context;
    begun++;
}

static uint64_t stamp(void *context)
{
    (void)context;
    return 1;
}

static void run(void)
{
    stream_flush_all(&shared);
    for (unsigned i = 0; i < 3; i++) {
        uv_run(&loop, UV_RUN_NOWAIT);
    }
}

static void end_open(struct end *opened, const struct id *called)
{
    static const struct stream_table table = {.frame = frame_hear,
                                              .broken = broken_hear,
                                              .ended = ended_hear,
                                              .drained = drained_hear,
                                              .closed = closed_hear};
    const int room = 16 * KIB;
    int pair[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair), 0);
    assert_int_equal(setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &room, sizeof room), 0);
    *opened = (struct end){.far = pair[1], .is_made = true};
    assert_int_equal(stream_init(&opened->stream, &shared, &table, INTAKE_CLIENTS), COLUMBA_OK);
    assert_int_equal(uv_tcp_open(&opened->stream.tcp, pair[0]), 0);
    assert_true(stream_start(&opened->stream, called));
}

static void far_close(struct end *closed)
{
    if (closed->far >= 0) {
        close(closed->far);
    }
    closed->far = -1;
}

/* Whatever they held is given back. */
static void ends_close(void)
{
    for (size_t i = 0; i < LENGTH_OF(ends) && ends[i].is_made; i++) {
        stream_close(&ends[i].stream);
        stream_close(&ends[i].stream);
        run();
        far_close(&ends[i]);
        assert_like(ends[i].told, "*closed ");
        assert_null(ends[i].stream.channel);
    }
    memset(ends, 0, sizeof ends);
    assert_true(list_is_empty(&shared.dirty) && list_is_empty(&shared.watched) &&
                list_is_empty(&shared.stalled));
    assert_int_equal(counters.input_bytes, 0);
    assert_int_equal(counters.bytes_queued, 0);
    assert_int_equal(intake.sides[INTAKE_CLIENTS].unsent_bytes, 0);
    assert_int_equal(intake.sides[INTAKE_NODES].unsent_bytes, 0);
}

static void reopen(void)
{
    ends_close();
    end_open(end, NULL);
}

static enum columba_error shared_make(const struct identity *own)
{
    const struct stream_options options = {.loop = &loop,
                                           .counters = &counters,
                                           .intake = &intake,
                                           .identity = own,
                                           .now_ns = &now_ns,
                                           .unix_ms = &unix_ms,
                                           .input_max_bytes = 4 * MIB,
                                           .frame_timeout_ms = FRAME_MS,
                                           .output_timeout_ms = OUTPUT_MS,
                                           .begin = begin_hear,
                                           .clock = stamp};
    return stream_shared_init(&shared, &options);
}

static int begin(void **state)
{
    const int failed = place_make(state);
    const struct intake_side_limits side = {.unsent_bytes = 4 * MIB};
    intake_init(&intake, &(struct intake_limits){.sides = {side, side, side}});
    counters = (struct shell_counters){0};
    now_ns = UINT64_C(5000000000000000);
    begun = 0;
    randombytes_buf_deterministic(payload, sizeof payload, (const uint8_t[32]){0});
    uv_loop_init(&loop);
    assert_int_equal(shared_make(NULL), COLUMBA_OK);
    end_open(end, NULL);
    return failed;
}

static int finish(void **state)
{
    ends_close();
    stream_shared_clear(&shared);
    return uv_loop_close(&loop) != 0 || place_remove(state) != 0;
}

/* A frame of so many bytes in all, at that place of `wire`; returns where it ends. */
static size_t frame_put(size_t from, size_t size)
{
    shell_frame_header(wire + from, MESSAGE_PING, slice_of(payload, size - FRAME_HEADER_BYTES));
    return from + size;
}

static void give_to(struct end *to, size_t from, size_t up_to)
{
    while (from < up_to) {
        const size_t size = up_to - from < 32 * KIB ? up_to - from : 32 * KIB;
        assert_int_equal(send(to->far, wire + from, size, MSG_NOSIGNAL), size);
        from += size;
        run();
    }
}

static void give(size_t from, size_t up_to)
{
    give_to(end, from, up_to);
}

/* All that it has sent or has yet to, into `wire`. */
static size_t take_from(struct end *from)
{
    size_t used = 0;
    run();
    for (ssize_t size; (size = read(from->far, wire + used, sizeof wire - used)) > 0; run()) {
        used += (size_t)size;
    }
    return used;
}

/* Returns the frame's length. */
static size_t send_from(struct end *from, size_t size)
{
    const struct message message = {.type = MESSAGE_ADMIN_REPLY,
                                    .admin_reply = {.json = slice_of(payload, size)}};
    const size_t before = stream_unsent_bytes(&from->stream);
    assert_int_equal(stream_send(&from->stream, &message, 1), COLUMBA_OK);
    return stream_unsent_bytes(&from->stream) - before;
}

static void sweep_after(uint64_t ms)
{
    now_ns += ms * 1000000;
    stream_sweep(&shared);
    run();
}

/* Only the second look counts. */
static void assert_is_told_after(uint64_t ms, const char *told)
{
    end->told[0] = '\0';
    sweep_after(ms - 1);
    sweep_after(0);
    sweep_after(1);
    assert_string_equal(end->told, "");
    sweep_after(0);
    assert_string_equal(end->told, told);
}

/* ---- in ---- */

static void frames_arrive_whole_wherever_they_are_cut(void **state)
{
    (void)state;
    static const size_t sizes[] = {FRAME_HEADER_BYTES, 100, STREAM_COPIED_BYTES,
                                   STREAM_COPIED_BYTES + 1, LARGE_BYTES};
    uint64_t given = 0;
    for (size_t i = 0; i < LENGTH_OF(sizes); i++) {
        const size_t cuts[] = {1, FRAME_HEADER_BYTES - 1, FRAME_HEADER_BYTES, sizes[i] - 1};
        for (size_t j = 0; j < LENGTH_OF(cuts); j++) {
            const size_t all = frame_put(frame_put(0, 40), sizes[i]);
            end->told[0] = '\0';
            give(0, 40 + cuts[j]);
            memset(shared.read_buffer, 0, STREAM_COPIED_BYTES); /* others read there, too */
            give(40 + cuts[j], all);
            assert_string_equal(end->told, printed("40 %zu ", sizes[i]));
            assert_int_equal(counters.input_bytes, 0);
            assert_int_equal(counters.bytes_received, given += all);
        }
    }
}

static void memory_is_taken_as_a_frame_arrives_and_not_as_it_claims(void **state)
{
    (void)state;
    static const size_t steps[][3] = {
        {STREAM_COPIED_BYTES, FRAME_HEADER_BYTES + 1, FRAME_HEADER_BYTES + 1},
        {STREAM_COPIED_BYTES + 1, FRAME_HEADER_BYTES + 1, STREAM_COPIED_BYTES + 1},
        {LARGE_BYTES, FRAME_HEADER_BYTES + 1, STREAM_READ_BYTES},
        {LARGE_BYTES, STREAM_READ_BYTES + 1, 2 * STREAM_READ_BYTES}};
    for (size_t i = 0; i < 2 * LENGTH_OF(steps); i++) {
        const size_t *step = steps[i / 2], lacking = i % 2;
        reopen();
        shared.options.input_max_bytes = step[2] - lacking;
        frame_put(0, step[0]);
        give(0, FRAME_HEADER_BYTES);
        assert_int_equal(counters.input_bytes, FRAME_HEADER_BYTES);
        give(FRAME_HEADER_BYTES, step[1]);
        assert_string_equal(end->told, lacking ? "OVERLOADED " : "");
        assert_true(lacking || counters.input_bytes == step[2]);
        assert_int_equal(counters.input_refused, (i + 1) / 2);
    }
}

static void what_is_no_frame_is_counted_by_its_kind_and_nothing_behind_it_is_heard(void **state)
{
    (void)state;
    static const char *const whys[] = {"*longer than*", "*a format*", "*header*", "*checksum*"};
    const struct {
        size_t at;
        const char *told;
        uint64_t *counter;
    } cases[] = {{0, "40 TOO_LARGE ", &counters.frames_too_large},
                 {4, "40 PROTOCOL_VERSION ", &counters.frames_wrong_version},
                 {6, "40 MALFORMED ", &counters.frames_malformed},
                 {30, "40 MALFORMED ", &counters.frames_malformed}};
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        reopen();
        *cases[i].counter = 0;
        frame_put(frame_put(frame_put(0, 40), 40), 40);
        wire[40 + cases[i].at] ^= 2;
        give(0, 120);
        give(0, 40);
        assert_string_equal(end->told, cases[i].told);
        assert_int_equal(*cases[i].counter, 1);
        assert_like(text, whys[i]);
        assert_int_equal(counters.input_bytes, 0);
    }
}

static void while_it_is_paused_nothing_is_read_nor_late(void **state)
{
    (void)state;
    const size_t all = frame_put(frame_put(frame_put(frame_put(0, 40), 41), 9000), 43);
    stream_resume(stream);
    end->pauses = true;
    give(0, 200);
    stream_pause(stream);
    give(200, all);
    sweep_after(FRAME_MS);
    sweep_after(FRAME_MS);
    assert_string_equal(end->told, "40 ");
    assert_int_equal(counters.reads_paused, 1);
    stream_resume(stream);
    run();
    assert_string_equal(end->told, "40 41 ");
    assert_int_equal(counters.bytes_received, 200);
    end->pauses = false;
    stream_resume(stream);
    run();
    assert_string_equal(end->told, "40 41 9000 43 ");
}

static void each_frame_has_its_time_from_its_first_byte(void **state)
{
    (void)state;
    frame_put(frame_put(frame_put(0, 40), 40), 40);
    give(0, 10);
    sweep_after(FRAME_MS);
    give(10, 40); /* it came while the node was busy */
    sweep_after(10 * FRAME_MS);
    sweep_after(0);
    give(40, 50);
    sweep_after(FRAME_MS - 1);
    give(50, 90);
    assert_string_equal(end->told, "40 40 ");
    sweep_after(100);
    give(90, 91);
    assert_is_told_after(FRAME_MS - 100, "TIMEOUT ");
    assert_int_equal(counters.frames_timed_out, 1);
}

static void frames_do_not_move_the_deadline_of_a_handshake(void **state)
{
    (void)state;
    stream_handshake_deadline(stream, now_ns / 1000000 + 10 * FRAME_MS);
    give(0, frame_put(frame_put(0, 40), 40) - 1);
    assert_is_told_after(10 * FRAME_MS, "TIMEOUT ");
    assert_string_equal(text, "handshake timeout: no HELLO in time");
}

/* ---- out ---- */

static void what_the_socket_does_not_take_leaves_later_and_in_order(void **state)
{
    (void)state;
    const size_t small = send_from(end, 100);
    assert_int_equal(counters.bytes_queued, small);
    assert_int_equal(take_from(end), small);
    assert_int_equal(end->drained, 1);
    assert_int_equal(counters.writes_to_sockets, 1);

    const size_t large = send_from(end, LARGE_BYTES);
    run();
    assert_in_range(stream_unsent_bytes(stream), 1, large - 1);
    send_from(end, 100);
    const uint64_t held_bytes = intake.sides[INTAKE_CLIENTS].unsent_bytes;
    assert_true(held_bytes >= stream_unsent_bytes(stream));
    stream_side_set(stream, INTAKE_NODES);
    assert_int_equal(intake.sides[INTAKE_NODES].unsent_bytes, held_bytes);
    assert_int_equal(take_from(end), large + small);
    assert_memory_equal(wire + large - LARGE_BYTES, payload, LARGE_BYTES);
    assert_memory_equal(wire + large + small - 100, payload, 100);
    assert_int_equal(end->drained, 3);
    assert_int_equal(begun, 1);
    assert_int_equal(stream_unsent_bytes(stream), 0);
    assert_int_equal(intake.sides[INTAKE_NODES].unsent_bytes, 0);
    assert_int_equal(counters.bytes_sent, large + 2 * small);
    assert_int_equal(counters.frames_sent, 3);
    sweep_after(OUTPUT_MS);
    sweep_after(OUTPUT_MS);
    assert_string_equal(end->told, "");
}

static void output_of_a_closed_stream_counts_until_it_is_freed(void **state)
{
    (void)state;
    const struct message large = {.type = MESSAGE_ADMIN_REPLY,
                                  .admin_reply = {.json = slice_of(payload, LARGE_BYTES)}};
    end_open(&ends[1], NULL);
    intake.limits.sides[INTAKE_CLIENTS].unsent_bytes = LARGE_BYTES * 3 / 2;
    send_from(&ends[1], LARGE_BYTES);
    stream_close(&ends[1].stream);
    assert_int_equal(stream_send(stream, &large, 1), ERR_OVERLOADED);
    send_from(end, 100);
    run();
    assert_int_equal(stream_send(stream, &large, 1), COLUMBA_OK);
}

static void who_takes_nothing_in_time_is_reset(void **state)
{
    (void)state;
    struct linger linger;
    socklen_t size = sizeof linger;
    int own;
    assert_int_equal(uv_fileno((uv_handle_t *)&stream->tcp, &own), 0);
    own = dup(own);
    send_from(end, LARGE_BYTES);
    run();
    sweep_after(OUTPUT_MS);
    take_from(end); /* just in time */
    send_from(end, LARGE_BYTES);
    run();
    const uint64_t sent = counters.bytes_sent;
    send_from(end, 100);
    assert_is_told_after(OUTPUT_MS, "ETIMEDOUT closed ");
    assert_int_equal(counters.outputs_timed_out, 1);
    assert_int_equal(counters.bytes_sent, sent);
    assert_int_equal(getsockopt(own, SOL_SOCKET, SO_LINGER, &linger, &size), 0);
    assert_true(linger.l_onoff != 0 && linger.l_linger == 0);
    close(own);
}

/* The loss of a node has requests answered, and an answer can end a client's connection. */
static void the_end_of_one_that_is_late_may_end_the_next(void **state)
{
    (void)state;
    for (unsigned is_output = 0; is_output < 2; is_output++) {
        reopen();
        end_open(&ends[1], NULL);
        end->takes_along = &ends[1].stream;
        for (unsigned i = 0; i < 2; i++) {
            if (is_output) {
                send_from(&ends[i], LARGE_BYTES);
            } else {
                give_to(&ends[i], 0, frame_put(0, 40) - 1);
            }
        }
        run();
        sweep_after(OUTPUT_MS);
        sweep_after(0);
        assert_string_equal(ends[1].told, "closed ");
        assert_int_equal(counters.frames_timed_out + counters.outputs_timed_out, is_output + 1);
    }
}

static void when_memory_is_short_the_slowest_clients_go_until_half_is_free(void **state)
{
    (void)state;
    uint64_t *limit = &intake.limits.sides[INTAKE_CLIENTS].unsent_bytes;
    for (unsigned first_is_node = 0; first_is_node < 2; first_is_node++) {
        reopen();
        end_open(&ends[1], NULL);
        *limit = 4 * MIB;
        stream_side_set(stream, first_is_node ? INTAKE_NODES : INTAKE_CLIENTS);
        send_from(&ends[0], LARGE_BYTES);
        send_from(&ends[1], LARGE_BYTES);
        run();
        const uint64_t taken = intake.sides[INTAKE_CLIENTS].unsent_bytes;
        *limit = taken;
        sweep_after(INTAKE_STALL_MS - 1);
        *limit = taken / 2 * 3; /* more than half, and not short */
        sweep_after(1);
        assert_int_equal(counters.outputs_cut_off, first_is_node);
        *limit = taken;
        sweep_after(0);
        assert_string_equal(ends[first_is_node].told, "ETIMEDOUT closed ");
        assert_string_equal(ends[!first_is_node].told, "");
        assert_int_equal(counters.outputs_cut_off, first_is_node + 1);
    }
}

static void a_write_that_fails_ends_it_at_once_or_later(void **state)
{
    (void)state;
    signal(SIGPIPE, SIG_IGN);
    for (unsigned is_queued = 0; is_queued < 2; is_queued++) {
        reopen();
        stream_pause(stream); /* so that no read notices it */
        send_from(end, LARGE_BYTES);
        if (is_queued) {
            run();
        }
        const uint64_t writes = counters.writes_to_sockets;
        far_close(end);
        run();
        assert_like(end->told, "E* closed ");
        assert_int_equal(counters.writes_to_sockets - writes, !is_queued);
    }
}

/* ---- the end ---- */

static void last_words_leave_and_it_stays_until_the_other_side_has_closed(void **state)
{
    (void)state;
    const size_t size = send_from(end, LARGE_BYTES);
    stream_finish(stream);
    assert_int_equal(send_from(end, 100), 0);
    stream_pause(stream);
    give(0, frame_put(0, 40));
    assert_int_equal(counters.bytes_received, 0);
    sweep_after(STREAM_LINGER_MS - 1);
    assert_int_equal(take_from(end), size);
    assert_int_equal(read(end->far, wire, 1), 0);
    assert_int_equal(counters.bytes_received, 40);
    assert_int_equal(end->drained + counters.reads_paused, 0);
    assert_int_equal(stream->state, STREAM_LINGERING);
    assert_is_told_after(STREAM_LINGER_MS, "closed ");

    reopen();
    stream_finish(stream);
    run();
    assert_int_equal(read(end->far, wire, 1), 0);
    far_close(end);
    run();
    assert_string_equal(end->told, "closed ");

    reopen();
    send_from(end, LARGE_BYTES);
    stream_finish(stream);
    assert_is_told_after(STREAM_LINGER_MS, "closed ");

    reopen();
    send_from(end, LARGE_BYTES);
    run();
    send_from(end, 100);
    stream_close(stream);
    assert_true(list_is_empty(&shared.dirty) && list_is_empty(&shared.stalled));
}

/* ---- sealed ---- */

static void sealed_open(void)
{
    const struct id host = id_of_name(ID_HOST, slice_of_text("node0"));
    ends_close();
    stream_shared_clear(&shared);
    identity = sealed_node("node0");
    assert_int_equal(shared_make(&identity), COLUMBA_OK);
    end_open(&ends[0], NULL);
    end_open(&ends[1], &host);
}

static void carry(size_t piece_bytes)
{
    for (unsigned turn = 1; turn < 6; turn++) {
        const size_t size = take_from(&ends[turn % 2]);
        for (size_t from = 0; from < size; from += piece_bytes) {
            give_to(&ends[1 - turn % 2], from,
                    from + piece_bytes < size ? from + piece_bytes : size);
            memset(shared.read_buffer, 0, STREAM_COPIED_BYTES);
        }
    }
}

static void sealed_frames_wait_for_the_handshake_and_arrive_wherever_they_are_cut(void **state)
{
    (void)state;
    static const size_t pieces[] = {97, CHANNEL_RECORD_MAX_BYTES, 30000};
    for (size_t i = 0; i < LENGTH_OF(pieces); i++) {
        sealed_open();
        const size_t small = send_from(&ends[1], 100), large = send_from(&ends[1], 20000);
        carry(pieces[i]);
        assert_string_equal(end->told, printed("%zu %zu ", small, large));
        assert_int_equal(counters.bytes_sent, counters.bytes_received);
        assert_int_equal(counters.bytes_queued + counters.input_bytes, 0);
    }
    send_from(&ends[1], 100);
    take_from(&ends[1]);
    give(0, 10);
    sweep_after(100);
    give(10, 20);
    assert_is_told_after(FRAME_MS - 100, "TIMEOUT ");
    send_from(&ends[1], LARGE_BYTES);
    fault_set("malloc realloc", 1, ENOMEM);
    stream_flush(&ends[1].stream);
    assert_non_null(fault_end());
    assert_like(ends[1].told, "*ENOMEM ");
    assert_int_equal(take_from(&ends[1]), 0); /* least of all in the plain */
}

static void no_two_handshakes_begin_alike_and_only_a_plain_caller_is_advised(void **state)
{
    (void)state;
    uint8_t first[CHANNEL_GREETING_MAX_BYTES];
    for (unsigned i = 0; i < 2; i++) {
        sealed_open();
        const size_t size = take_from(&ends[1]);
        assert_true(i == 0 || memcmp(first, wire, size) != 0);
        memcpy(first, wire, size);
    }
    give(0, frame_put(0, 40));
    assert_like(text, "this node accepts encrypted connections only*");
    assert_null(stream->channel); /* so that it can be told in the plain */
    give_to(&ends[1], 0, frame_put(0, 40));
    assert_string_equal(text, channel_result_text(CHANNEL_PLAIN));
    assert_int_equal(counters.channels_refused, 2);
}

static void a_stream_that_cannot_get_through_its_handshake_ends(void **state)
{
    (void)state;
    signal(SIGPIPE, SIG_IGN);
    sealed_open();
    const size_t size = take_from(&ends[1]);
    send_from(&ends[1], 100);
    stream_finish(&ends[1].stream); /* nobody could read its last words */
    run();
    assert_string_equal(ends[1].told, "closed ");
    assert_int_equal(shutdown(end->far, SHUT_RD), 0);
    give(0, size);
    assert_like(end->told, "UNTRUSTED *");
    assert_string_equal(text, channel_result_text(CHANNEL_UNKNOWN));

    sealed_open();
    shared.options.input_max_bytes = 9;
    give(0, take_from(&ends[1]) - 1);
    assert_string_equal(end->told, "ENOBUFS closed ");
    assert_int_equal(counters.input_refused, 1);
    fault_set("malloc", 1, ENOMEM);
    assert_false(stream_start(stream, NULL));
}

static void without_memory_there_are_no_streams(void **state)
{
    (void)state;
    ends_close();
    for (unsigned k = 1; fault_is_due(MEMORY_CALLS, k, ENOMEM); k++) {
        stream_shared_clear(&shared);
        const enum columba_error error = shared_make(&identity);
        assert_int_equal(error, fault_end() == NULL ? COLUMBA_OK : ERR_NO_MEMORY);
    }
}

static void what_a_full_socket_takes_nothing_of_waits_whole_and_no_longer_than_it_may(void **state)
{
    (void)state;
    struct stream_table deaf = *stream->table; /* as that of a peer */
    int own;
    deaf.drained = NULL;
    stream->table = &deaf;
    shared.options.output_timeout_ms = INTAKE_STALL_MS / 10;
    assert_int_equal(uv_fileno((uv_handle_t *)&stream->tcp, &own), 0);
    const size_t before = (size_t)write(own, payload, sizeof payload), size = send_from(end, 100);
    run();
    assert_true(stream->is_writing && counters.bytes_sent == 0 && counters.bytes_queued == size);
    assert_int_equal(intake.sides[INTAKE_CLIENTS].unsent_bytes, size); /* and no spare room */
    assert_int_equal(counters.writes_to_sockets, 2);
    assert_int_equal(take_from(end), before + size);
    assert_int_equal(intake.sides[INTAKE_CLIENTS].unsent_bytes, 0);
    assert_memory_equal(wire + before + size - 100, payload, 100);
    send_from(end, LARGE_BYTES);
    run();
    assert_is_told_after(INTAKE_STALL_MS / 10, "ETIMEDOUT closed ");
}

static void all_that_are_late_end_in_one_sweep(void **state)
{
    (void)state;
    end_open(&ends[1], NULL);
    for (unsigned i = 0; i < 2; i++) {
        give_to(&ends[i], 0, frame_put(0, 40) - 1);
        send_from(&ends[i], LARGE_BYTES);
    }
    run();
    sweep_after(OUTPUT_MS);
    sweep_after(0);
    assert_true(counters.frames_timed_out == 2 && counters.outputs_timed_out == 2);
    assert_string_equal(ends[1].told, "TIMEOUT closed ");
}

static void one_that_is_ending_is_neither_read_from_again_nor_given_more_time(void **state)
{
    (void)state;
    for (unsigned is_resumed_first = 0; is_resumed_first < 2; is_resumed_first++) {
        reopen();
        end->pauses = true;
        frame_put(frame_put(0, 40), 40);
        wire[70] ^= 1;
        give(0, 80);
        send_from(end, LARGE_BYTES);
        (is_resumed_first ? stream_resume : stream_finish)(stream);
        stream_resume(stream);
        assert_string_equal(end->told, is_resumed_first ? "40 MALFORMED " : "40 ");
        assert_false(stream->is_reading);
        sweep_after(100);
        stream_finish(stream);
        assert_is_told_after(STREAM_LINGER_MS - 100, "closed ");
    }
}

static void without_memory_for_a_part_of_a_frame_it_is_refused(void **state)
{
    (void)state;
    fault_set("realloc", 1, ENOMEM);
    give(0, frame_put(0, 40) - 1);
    assert_string_equal(end->told, "OVERLOADED ");
    assert_true(counters.input_refused == 1 && counters.input_bytes == 0);
    reopen();
    fault_set("malloc", 1, ENOMEM);
    assert_int_equal(stream_send(stream, &(struct message){.type = MESSAGE_PING}, 1),
                     ERR_NO_MEMORY);
}

static void no_key_of_a_stream_stays_in_memory_that_is_freed(void **state)
{
    (void)state;
    sealed_open();
    carry(KIB);
    assert_int_equal(counters.writes_to_sockets, 3); /* the messages of the handshake */
    leftovers_secret_add(stream->channel->sending.key);
    leftovers_secret_add(memcpy(shared.memo.rows->value, payload, LEFTOVERS_SECRET_BYTES));
    ends_close();
    stream_shared_clear(&shared);
    assert_int_equal(leftovers_secrets_found(), 0);
}

static void a_second_call_is_by_known_keys_and_nothing_of_a_read_that_fails_is_heard(void **state)
{
    (void)state;
    static const char *const told[] = {"UNTRUSTED ", "UNTRUSTED ", "ENOBUFS closed "};
    const struct id host = id_of_name(ID_HOST, slice_of_text("node0"));
    sealed_open();
    for (unsigned harm = 0; harm < LENGTH_OF(told); harm++) {
        carry(KIB);
        assert_int_equal(counters.channels_by_known_keys, 2 * harm);
        assert_false(
            sodium_is_zero((uint8_t *)shared.met.rows, shared.met.count * sizeof *shared.met.rows));
        send_from(&ends[1], 100);
        const size_t size = take_from(&ends[1]);
        memcpy(wire + size, wire, size); /* said twice, too long, or without room */
        memset(wire + size, 0xff, harm == 1 ? size : 0);
        shared.options.input_max_bytes = 0;
        give(0, 2 * size - (harm == 2));
        assert_string_equal(end->told, told[harm]);
        assert_true(harm == 2 || stream->channel != NULL);
        reopen();
        end_open(&ends[1], &host);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, finish)

int test_shell_node_streams(void);
int test_shell_node_streams(void)
{
    const struct CMUnitTest tests[] = {
        TEST(frames_arrive_whole_wherever_they_are_cut),
        TEST(memory_is_taken_as_a_frame_arrives_and_not_as_it_claims),
        TEST(what_is_no_frame_is_counted_by_its_kind_and_nothing_behind_it_is_heard),
        TEST(while_it_is_paused_nothing_is_read_nor_late),
        TEST(each_frame_has_its_time_from_its_first_byte),
        TEST(frames_do_not_move_the_deadline_of_a_handshake),
        TEST(what_the_socket_does_not_take_leaves_later_and_in_order),
        TEST(who_takes_nothing_in_time_is_reset),
        TEST(the_end_of_one_that_is_late_may_end_the_next),
        TEST(when_memory_is_short_the_slowest_clients_go_until_half_is_free),
        TEST(a_write_that_fails_ends_it_at_once_or_later),
        TEST(last_words_leave_and_it_stays_until_the_other_side_has_closed),
        TEST(sealed_frames_wait_for_the_handshake_and_arrive_wherever_they_are_cut),
        TEST(no_two_handshakes_begin_alike_and_only_a_plain_caller_is_advised),
        TEST(a_stream_that_cannot_get_through_its_handshake_ends),
        TEST(without_memory_there_are_no_streams),
        TEST(what_a_full_socket_takes_nothing_of_waits_whole_and_no_longer_than_it_may),
        TEST(output_of_a_closed_stream_counts_until_it_is_freed),
        TEST(all_that_are_late_end_in_one_sweep),
        TEST(one_that_is_ending_is_neither_read_from_again_nor_given_more_time),
        TEST(without_memory_for_a_part_of_a_frame_it_is_refused),
        TEST(no_key_of_a_stream_stays_in_memory_that_is_freed),
        TEST(a_second_call_is_by_known_keys_and_nothing_of_a_read_that_fails_is_heard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
