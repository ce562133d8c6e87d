/* Two ends of a channel, what they remember, and what is on the way between them. */
#ifndef COLUMBA_TESTS_UNIT_CHANNEL_LINE_H
#define COLUMBA_TESTS_UNIT_CHANNEL_LINE_H

#include "tests/unit/support/trust_cast.h"
#include "trust/channel.h"

/* The last moment of both certificates. */
#define LINE_NOW_MS 5000u
/* Before the first message, and behind each. */
#define LINE_STEPS 4u

/* What has happened before. From LINE_KK on the initiator is a node. */
enum line_way {
    LINE_XX,
    LINE_IK,
    LINE_IK_NEW_SERVER_KEY,
    LINE_KK,
    LINE_KK_NEW_SERVER_KEY,
    LINE_KK_NEW_CLIENT_KEY,
    LINE_KK_FORGOTTEN,
    LINE_WAYS,
};

static const enum noise_pattern line_patterns[LINE_WAYS] = {
    NOISE_XX,          NOISE_IK,          NOISE_XX_FALLBACK, NOISE_KK,
    NOISE_XX_FALLBACK, NOISE_XX_FALLBACK, NOISE_XX_FALLBACK};

struct line_end {
    struct identity identity;
    uint8_t fresh[NOISE_KEY_BYTES];
    struct memo_row rows[MEMO_WAYS];
    struct memo memo;
    struct channel channel;
};

/* A copy may be begun anew. */
struct line {
    struct line_end client, server;
    uint64_t now_ms;
    struct slice early;
    struct channel_early heard; /* by the server */
    uint8_t bytes[CHANNEL_GREETING_MAX_BYTES];
    size_t size;
    unsigned passed; /* messages */
};

static inline size_t line_end_begin(struct line *line, struct line_end *end, uint8_t *out)
{
    end->memo = (struct memo){.rows = end->rows, .count = MEMO_WAYS};
    const struct channel_setup setup = {
        .identity = &end->identity,
        .is_initiator = end == &line->client,
        .now_ms = line->now_ms,
        .fresh_secret = end->fresh,
        .memo = &end->memo,
        .met = &end->memo,
        .whom = certificate_subject(CERTIFICATE_NODE, slice_of_text("node1")),
        .early = line->early};
    return channel_begin(&end->channel, &setup, out);
}

static inline void line_begin(struct line *line)
{
    line->passed = 0;
    line->heard.size = 0;
    line_end_begin(line, &line->server, line->bytes);
    line->size = line_end_begin(line, &line->client, line->bytes);
}

/* What is on the way arrives, and the answer is on the way. */
static inline enum channel_result line_pass(struct line *line)
{
    uint8_t answer[CHANNEL_GREETING_MAX_BYTES];
    struct line_end *to = line->passed % 2 == 0 ? &line->server : &line->client;
    enum channel_result result =
        channel_greet(&to->channel, slice_of(line->bytes, line->size), answer, &line->size,
                      line->passed == 0 ? &line->heard : NULL);
    memcpy(line->bytes, answer, line->size);
    line->passed++;
    return result;
}

static inline enum channel_result line_shake(struct line *line)
{
    enum channel_result result = CHANNEL_FINE;
    for (line_begin(line); result == CHANNEL_FINE && line->size > 0;) {
        result = line_pass(line);
    }
    return result;
}

static inline struct identity line_somebody(enum certificate_kind kind, const char *name,
                                            uint8_t key)
{
    const struct identity cluster = trust_cluster(1);
    return trust_keyed(&cluster, kind, name, LINE_NOW_MS + 1, key);
}

/* The next handshake goes this way. */
static inline void line_prepare(struct line *line, enum line_way way)
{
    *line = (struct line){
        .client = {.identity = way < LINE_KK ? line_somebody(CERTIFICATE_USER, "ada", 1)
                                             : line_somebody(CERTIFICATE_NODE, "node2", 2),
                   .fresh = {8, 1, 1}},
        .server = {.identity = line_somebody(CERTIFICATE_NODE, "node1", 3), .fresh = {8, 1, 2}},
        .now_ms = LINE_NOW_MS,
        .early = slice_of_text("said early")};
    if (way != LINE_XX) {
        enum channel_result result = line_shake(line);
        COLUMBA_ASSERT(result == CHANNEL_FINE);
    }
    if (way == LINE_IK_NEW_SERVER_KEY || way == LINE_KK_NEW_SERVER_KEY) {
        line->server.identity = line_somebody(CERTIFICATE_NODE, "node1", 4);
    } else if (way == LINE_KK_NEW_CLIENT_KEY) {
        line->client.identity = line_somebody(CERTIFICATE_NODE, "node2", 5);
    } else if (way == LINE_KK_FORGOTTEN) {
        memo_wipe(&line->server.memo);
    }
}

int test_identity_wiping(void);

#endif
