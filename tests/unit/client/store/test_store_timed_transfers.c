/* Files over a link with a round-trip time and a bandwidth: how many round trips they take, and
 * what is left when chunks are lost. */
#include "store_timed_keys.h"

#include "base/bytes.h"
#include "base/random.h"
#include "client/files/window.h"
#include "columba_files.h"

#define ROUND_TRIPS_MAX 45U
#define FLIGHT_MAX_BYTES (2U * MIB)
#define LARGE_CHUNKS 259U
#define SMALL_CHUNKS 60U

static struct {
    uint64_t chunk_ms; /* that the link takes for one chunk */
    unsigned round_trips;
    unsigned widest; /* the most chunks in one of them */
    unsigned writes; /* of chunks */
    struct random random;
    unsigned lost_from; /* from this chunk on, a third of the writes is refused */
    bool is_stored[LARGE_CHUNKS];
    uint8_t flight[FLIGHT_MAX_BYTES]; /* requests that the node has yet to receive */
    size_t flight_bytes;
    uint8_t content[COLUMBA_ATTACHMENT_MAX_BYTES];
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    char plain[128];
} wire;

static void client_runs(void)
{
    struct pollfd work = {.fd = columba_fd(client), .events = POLLIN};
    ssize_t size = 0;
    do {
        columba_dispatch(client, 0);
        size = recv(ground.links[0], wire.flight + wire.flight_bytes,
                    FLIGHT_MAX_BYTES - wire.flight_bytes, 0);
        wire.flight_bytes += size > 0 ? (size_t)size : 0;
    } while (size > 0 || next_due_ms() <= ground.now_ms || poll(&work, 1, 0) > 0);
}

/* True: it was for a chunk. */
static bool request_answer(uint64_t request_id, struct message *request)
{
    const bool is_write =
        request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size == ID_BYTES + 4;
    const bool is_read = request->type == MESSAGE_WIDE_READ && !request->wide_read.backwards &&
                         request->wide_read.from.size == ID_BYTES + 4;
    world.refusals[MESSAGE_WIDE_WRITE].error = COLUMBA_OK;
    if (is_write) {
        const uint32_t chunk = bytes_get_u32_be(request->wide_write.key.data + ID_BYTES);
        const bool is_lost = chunk >= wire.lost_from && random_next(&wire.random) % 3 == 0;
        world.refusals[MESSAGE_WIDE_WRITE].error = is_lost ? ERR_FORBIDDEN : COLUMBA_OK;
        wire.is_stored[chunk] |= !is_lost;
        wire.writes++;
    }
    if (request->type == MESSAGE_WIDE_READ && request->wide_read.backwards) {
        request->wide_read.limit = request->wide_read.limit > 1 ? 2 : 1; /* pages are short */
    }
    ground.now_ms += is_write || is_read ? wire.chunk_ms : 0;
    node_is_asked(0, request_id, request);
    return is_write || is_read;
}

/* Answers what the client has sent so far. What it sends meanwhile takes the next round trip. */
static void round_trip(void)
{
    const size_t end = wire.flight_bytes;
    unsigned chunks = 0;
    wire.round_trips++;
    ground.now_ms += 100;
    for (size_t at = 0; at < end; client_runs()) {
        struct frame frame;
        struct message request;
        struct arena arena;
        arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
        OK(frame_header_decode(wire.flight + at, &frame));
        at += FRAME_HEADER_BYTES;
        OK(codec_decode(frame.type, slice_of(wire.flight + at, frame.payload_bytes), &arena,
                        &request));
        chunks += request_answer(frame.request_id, &request);
        arena_clear(&arena);
        at += frame.payload_bytes;
    }
    wire.widest = chunks > wire.widest ? chunks : wire.widest;
    wire.flight_bytes -= end;
    memmove(wire.flight, wire.flight + end, wire.flight_bytes);
}

static enum columba_error_code awaited(struct columba_future *future)
{
    for (client_runs(); !columba_future_is_done(future); round_trip()) {
        assert_true(wire.flight_bytes > 0);
    }
    const struct columba_secure_file *file = columba_future_secure_file(future);
    if (file != NULL) {
        snprintf(wire.url, sizeof(wire.url), "%s", file->url);
    }
    return finish(future);
}

static enum columba_error_code attached(size_t bytes)
{
    FILE *file = fopen(wire.plain, "we");
    assert_true(fwrite(wire.content, bytes, 1, file) == 1 && fclose(file) == 0);
    const enum columba_error_code code = awaited(columba_secure_attach(
        world.open.secure, &(struct columba_secure_upload){.path = wire.plain}, NULL));
    assert_int_equal(unlink(wire.plain), 0);
    return code;
}

static void attach(size_t bytes)
{
    OK(attached(bytes));
}

static void save(size_t bytes)
{
    static uint8_t saved[sizeof(wire.content)];
    OK(awaited(columba_secure_save(
        world.open.secure, &(struct columba_secure_download){.url = wire.url, .path = wire.plain},
        NULL)));
    FILE *file = fopen(wire.plain, "re");
    assert_int_equal(fread(saved, 1, sizeof(saved), file), bytes);
    assert_true(memcmp(saved, wire.content, bytes) == 0);
    assert_true(fclose(file) == 0 && unlink(wire.plain) == 0);
}

/* Between two calls the application does something else for `pause_ms`, without dispatching. */
static void upload_pausing(size_t bytes, uint64_t pause_ms)
{
    struct columba_transfer *transfer = columba_upload_open(
        client, &(struct columba_upload_new){.from = "alice", .name = "heron", .bytes = bytes},
        NULL, NULL);
    OK(awaited(columba_upload_begin(transfer)));
    for (size_t at = 0; at < bytes; at += CHUNK_BYTES) {
        ground.now_ms += at / CHUNK_BYTES % 7 == 6 ? pause_ms : 0;
        OK(awaited(columba_upload_write(transfer, wire.content + at,
                                        bytes - at < CHUNK_BYTES ? bytes - at : CHUNK_BYTES)));
    }
    snprintf(wire.url, sizeof(wire.url), "%s", columba_upload_url(transfer));
    columba_transfer_close(transfer);
}

static void upload(size_t bytes)
{
    upload_pausing(bytes, 0);
}

static size_t read_check(struct columba_transfer *transfer, size_t at)
{
    size_t size = 0;
    OK(awaited(columba_download_read(transfer, at)));
    const void *data = columba_download_data(transfer, &size);
    assert_true(size > 0 && memcmp(data, wire.content + at, size) == 0);
    return size;
}

static void download(size_t bytes)
{
    struct columba_transfer *transfer = columba_download_open(client, wire.url, NULL, NULL, NULL);
    for (size_t at = 0; at < bytes;) {
        at += read_check(transfer, at);
    }
    columba_transfer_close(transfer);
}

static void (*const ways[])(size_t bytes) = {attach, save, upload, download};

static void the_largest_file_takes_few_round_trips_each_way(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT(ways); i++) {
        wire.round_trips = 0;
        ways[i](sizeof(wire.content));
        assert_in_range(wire.round_trips, 1, ROUND_TRIPS_MAX);
    }
    assert_int_equal(wire.widest, PIECE_WINDOW_MAX);
}

static void a_slow_link_carries_one_chunk_at_a_time(void **state)
{
    (void)state;
    wire.chunk_ms = 800;
    for (size_t i = 0; i < COUNT(ways); i++) {
        ways[i]((size_t)SMALL_CHUNKS * CHUNK_BYTES);
    }
    assert_int_equal(wire.widest, 1);
}

static void an_attachment_resumes_at_its_first_missing_chunk(void **state)
{
    (void)state;
    const size_t bytes = (size_t)SMALL_CHUNKS * CHUNK_BYTES;
    for (unsigned first = 0; first < SMALL_CHUNKS - PIECE_WINDOW_MAX; first += 4) {
        memset(wire.is_stored, 0, sizeof(wire.is_stored));
        wire.lost_from = first;
        assert_int_equal(attached(bytes), COLUMBA_ERROR_FORBIDDEN);
        round_trip(); /* the rest of the window arrives late */
        unsigned missing = 0;
        while (wire.is_stored[missing]) {
            missing++;
        }
        wire.lost_from = UINT32_MAX;
        wire.writes = 0;
        attach(bytes);
        assert_int_equal(wire.writes, SMALL_CHUNKS - missing);
        save(bytes);
    }
}

static void an_application_may_pause_and_jump_between_calls(void **state)
{
    (void)state;
    const uint64_t pause_ms = 6 * SECOND; /* more than a request's timeout */
    upload_pausing((size_t)SMALL_CHUNKS * CHUNK_BYTES, pause_ms);
    struct columba_transfer *transfer = columba_download_open(client, wire.url, NULL, NULL, NULL);
    for (unsigned jump = 0; jump < 20; jump++) {
        size_t at = random_next(&wire.random) % (SMALL_CHUNKS / 2 * (size_t)CHUNK_BYTES);
        for (unsigned i = 0; i < SMALL_CHUNKS / 2; i++) {
            ground.now_ms += i == jump ? pause_ms : 0;
            at += read_check(transfer, at);
        }
    }
    columba_transfer_close(transfer);
}

static int wire_begin(void **state)
{
    world_begin(state);
    columba_client_destroy(client);
    struct columba_options *options = columba_options_create();
    OK(columba_options_set_contacts(options, "127.0.0.1:1"));
    OK(columba_options_set_timeout_ms(options, 5 * SECOND));
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    world.open.secure = keys_of("alice");
    memset(&wire, 0, sizeof(wire));
    wire.chunk_ms = 1;
    wire.lost_from = UINT32_MAX;
    snprintf(wire.plain, sizeof(wire.plain), "%s/heron", folder);
    random_init(&wire.random, 1);
    for (size_t at = 0; at < sizeof(wire.content); at += sizeof(uint64_t)) {
        bytes_put_u64_be(wire.content + at, random_next(&wire.random));
    }
    return 0;
}

#define WIRE_TEST(test) cmocka_unit_test_setup_teardown(test, wire_begin, keys_end)

int test_store_timed_transfers(void)
{
    const struct CMUnitTest tests[] = {
        WIRE_TEST(the_largest_file_takes_few_round_trips_each_way),
        WIRE_TEST(a_slow_link_carries_one_chunk_at_a_time),
        WIRE_TEST(an_attachment_resumes_at_its_first_missing_chunk),
        WIRE_TEST(an_application_may_pause_and_jump_between_calls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
