/* Seeds of fuzz_core, where it stands what the bytes say. */
#include "base/assert.h"
#include "node/store/row/key.h"
#include "node/store/row/schema.h"
#include "proto/codec.h"
#include "proto/request.h"
#include "proto/wide.h"
#include "tests/fuzz/seed.h"
#include "tests/unit/support/message_samples.h"

enum { ASK, SETTLE, ECHO, ANSWER, REQUEST, FALSE_ANSWER, COMMIT, READ, TIME, PEER };
enum { RESTART = PEER + 1, SPOIL, REPAIR, RELAYED, REBUILD, HINTS = LOCAL_HINT - LOCAL_OUTBOX };
enum { FROM_CLIENT, FROM_PEER };
/* As many as fuzz_core keeps of what its core has asked. */
#define QUESTIONS 16u
/* Up to three questions are out at once; each is served by its peer, and the answer arrives. */
#define ROUND ECHO, 0, ECHO, 1, SETTLE, 0, ANSWER, 0, 0, ANSWER, 1, 0, SETTLE, 0

static void seeds_of_conversations(void)
{
    static const uint8_t creates[] = {ASK, 0, 0, SETTLE, 0, ROUND, ROUND};
    static const uint8_t sends[] = {ASK, 0, 0,      SETTLE, 0,     ROUND, ROUND, ASK,
                                    1,   0, SETTLE, 0,      ROUND, ROUND, ROUND, ROUND};
    static const uint8_t reads[] = {ASK, 0,      0,      SETTLE, 0,     ROUND,  ROUND, ASK,
                                    1,   0,      SETTLE, 0,      ROUND, ROUND,  ASK,   2,
                                    5,   SETTLE, 0,      ROUND,  ASK,   3,      0,     SETTLE,
                                    0,   ROUND,  ASK,    5,      0,     SETTLE, 0,     ROUND};
    static const uint8_t lies[] = {
        ASK, 0, 0,       SETTLE, 0, ECHO,   0, SETTLE,       0,   ANSWER, 0,
        1,   6, ASK,     2,      5, SETTLE, 0, FALSE_ANSWER, 1,   2,      7,
        9,   1, REQUEST, 1,      2, 0,      0, TIME,         200, PEER,   6};
    /* A peer misses a conversation and a message; a byte of its hints is another when it is back.
     */
    static const uint8_t spoils[] = {PEER,  0,     REPAIR, 8,      ASK, 0,      0,    SETTLE, 0,
                                     ROUND, ROUND, ASK,    1,      0,   SETTLE, 0,    ROUND,  ROUND,
                                     ROUND, ROUND, SPOIL,  HINTS,  1,   4,      1,    7,      1,
                                     0,     TIME,  200,    SETTLE, 0,   ROUND,  ROUND};
    seed("core", slice_of(creates, sizeof creates));
    seed("core", slice_of(sends, sizeof sends));
    seed("core", slice_of(reads, sizeof reads));
    seed("core", slice_of(lies, sizeof lies));
    seed("core", slice_of(spoils, sizeof spoils));
}

/* From a client, if clients may ask it; else from a peer. */
static void request_put(struct writer *writer, const struct message *message)
{
    static uint8_t frame[SEED_MAX_BYTES];
    struct codec_encoding encoding;
    COLUMBA_ASSERT(codec_prepare(message, &encoding) == COLUMBA_OK);
    const size_t size = encoding.payload_bytes;
    COLUMBA_ASSERT(FRAME_HEADER_BYTES + size <= sizeof frame);
    codec_encode(&encoding, 1, 1, frame);
    const uint8_t head[] = {REQUEST,
                            request_kind_of(message->type) != NULL ? FROM_CLIENT : FROM_PEER,
                            (uint8_t)message->type, (uint8_t)size, (uint8_t)(size >> 8)};
    writer_bytes(writer, slice_of(head, sizeof head));
    writer_bytes(writer, slice_of(frame + FRAME_HEADER_BYTES, size));
}

/* The requests, and answers to the first questions that they lead to: true ones, but for those with
 * a bit in `altered`. */
static void seed_of_requests(const struct message *messages, size_t count, unsigned altered)
{
    static uint8_t bytes[SEED_MAX_BYTES];
    struct writer writer = writer_of(bytes, sizeof bytes);
    for (size_t i = 0; i < count; i++) {
        request_put(&writer, &messages[i]);
    }
    for (uint8_t i = 0; i < QUESTIONS; i++) {
        const uint8_t round[] = {SETTLE, 0, ECHO, i, SETTLE, 0, ANSWER, i, altered >> i & 1};
        writer_bytes(&writer, slice_of(round, sizeof round));
    }
    COLUMBA_ASSERT(!writer.failed);
    seed("core", writer_done(&writer));
}

/* Several in each seed: a core is slow to start, and the target has seconds. */
static void seeds_of_samples(void)
{
    const size_t together = 8;
    for (size_t i = 0; i < SAMPLE_COUNT; i += together) {
        const size_t left = SAMPLE_COUNT - i;
        seed_of_requests(&sample_messages[i], left < together ? left : together, 0);
    }
}

/* Its sample has no true columns and is refused. Of these, one's condition is met and one's not. */
static void seeds_of_row_changes(void)
{
    const struct wide_column column = {.kind = WIDE_LAST, .name = TEXT("a"), .value = TEXT("1")};
    uint8_t bytes[64];
    struct writer writer = writer_of(bytes, sizeof bytes);
    wide_column_write(&writer, &column);
    struct message message = {.type = MESSAGE_WIDE_CHANGE,
                              .wide_change = {.partition = {{1}},
                                              .key = TEXT("key"),
                                              .columns = writer_done(&writer),
                                              .presence = WIDE_IS_ABSENT}};
    /* The peers are the core itself, which grants no ballot twice: the four votes that follow the
     * reading of register and row are turned round. */
    seed_of_requests(&message, 1, 0xfu << 3);
    message.wide_change.presence = WIDE_IS_PRESENT;
    message.wide_change.has = message.wide_change.columns;
    seed_of_requests(&message, 1, 0);
}

/* The sample is of another ring version, and reaches no row. */
static void seeds_of_read_batches(void)
{
    const struct message message = {.type = MESSAGE_READ_BATCH,
                                    .read_batch = {.topology_version = 1,
                                                   .keys = sample_batch_keys,
                                                   .key_count = 2,
                                                   .flags = slice_of("\x00\x21", 2),
                                                   .fingerprint_key = {{1}}}};
    seed_of_requests(&message, 1, 0);
}

/* Time passes, and whatever was asked is answered. What cuts a summary or a page short is a
 * harmless command where no answer takes it. */
static void rounds_put(struct writer *writer, unsigned count, bool are_altered)
{
    static const uint8_t cuts[] = {COMMIT, 252};
    for (unsigned i = 0; i < count; i++) {
        const uint8_t at = (uint8_t)(i % QUESTIONS);
        const uint8_t serves[] = {TIME, 0, SETTLE, 0, ECHO, at, SETTLE, 0, SETTLE, 0};
        const uint8_t answers[] = {ANSWER, at, are_altered};
        writer_bytes(writer, slice_of(serves, sizeof serves));
        writer_bytes(writer, slice_of(answers, sizeof answers));
        writer_bytes(writer, slice_of(cuts, are_altered ? sizeof cuts : 0));
    }
}

/* What a node asks by itself: whether bob listens, and the others' rows and logs. */
static void seeds_of_tasks(void)
{
    static const uint8_t sends[] = {ASK, 1, 0, SETTLE, 0, RELAYED, 0, 2};
    static const uint8_t creates[] = {ASK, 0, 0};
    static const uint8_t rebuilds[] = {REBUILD, TIME, 255};
    static const uint8_t compares[] = {TIME, 255, REPAIR, 0};
    const struct message device = {
        .type = MESSAGE_DEVICE_SET,
        .device_set = {.user = TEXT("bob"), .device = TEXT("phone"), .push_token = TEXT("t")}};
    uint8_t bytes[1024];
    struct writer writer = writer_of(bytes, sizeof bytes);
    request_put(&writer, &device);
    writer_bytes(&writer, slice_of(creates, sizeof creates));
    rounds_put(&writer, QUESTIONS, false);
    writer_bytes(&writer, slice_of(sends, sizeof sends));
    rounds_put(&writer, 2 * QUESTIONS, false);
    COLUMBA_ASSERT(!writer.failed);
    seed("core", writer_done(&writer));
    for (unsigned i = 0; i < 4; i++) {
        writer = writer_of(bytes, sizeof bytes);
        writer_bytes(&writer, i < 2 ? slice_of(rebuilds, sizeof rebuilds)
                                    : slice_of(compares, sizeof compares));
        rounds_put(&writer, 2 * QUESTIONS, i % 2 == 1);
        COLUMBA_ASSERT(!writer.failed);
        seed("core", writer_done(&writer));
    }
}

void seeds_of_the_core(void)
{
    seeds_of_conversations();
    seeds_of_samples();
    seeds_of_row_changes();
    seeds_of_read_batches();
    seeds_of_tasks();
}
