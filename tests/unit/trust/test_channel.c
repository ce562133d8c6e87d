/* Channels: both ends know each other, and what one says the other reads, or the channel ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/unit/support/channel_line.h"

#define NOW_MS LINE_NOW_MS
#define PATTERN_AT (CHANNEL_HEADER_BYTES + 8u)

static int setup(void **state)
{
    (void)state;
    return sodium_init() < 0 ? -1 : 0;
}

/* What one seals, the other opens. */
static bool is_heard(struct channel *from, struct channel *to)
{
    uint8_t record[CHANNEL_OVERHEAD_BYTES + 2];
    size_t size;
    channel_seal(from, slice_of_text("hi"), record);
    return channel_unseal(to, slice_of(record, sizeof record), record + CHANNEL_HEADER_BYTES,
                          &size) == CHANNEL_FINE;
}

static void line_open(struct line *line, enum line_way way)
{
    line_prepare(line, way);
    assert_int_equal(line_shake(line), CHANNEL_FINE);
}

static void is_shown(const struct channel *channel, const struct identity *identity)
{
    struct certificate own;
    assert_true(certificate_view(identity->credentials, &own));
    assert_int_equal(channel->flaw, CERTIFICATE_FLAWLESS);
    assert_int_equal(channel->other.kind, own.kind);
    assert_true(id_equal(&channel->other.subject, &own.subject));
}

static void both_ends_know_each_other_in_every_way(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_open(&line, way);
        assert_int_equal(line.client.channel.pattern, line_patterns[way]);
        assert_int_equal(line.server.channel.pattern, line_patterns[way]);
        assert_int_equal(line.passed, way == LINE_IK || way == LINE_KK ? 2 : 3);
        is_shown(&line.client.channel, &line.server.identity);
        is_shown(&line.server.channel, &line.client.identity);
        assert_true(is_heard(&line.client.channel, &line.server.channel));
        assert_true(is_heard(&line.server.channel, &line.client.channel));
        assert_true(line.client.channel.is_proven && line.server.channel.is_proven);
        /* What was recorded cannot be read by who gets hold of them later. */
        assert_null(memmem(&line.client.channel, sizeof(struct channel), line.client.fresh,
                           NOISE_KEY_BYTES));
        assert_null(memmem(&line.server.channel, sizeof(struct channel), line.server.fresh,
                           NOISE_KEY_BYTES));
    }
}

static void a_key_that_was_shown_is_used_the_next_time(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_open(&line, way);
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.client.channel.pattern, way < LINE_KK ? NOISE_IK : NOISE_KK);
        assert_true(is_heard(&line.client.channel, &line.server.channel));
    }
}

static void only_an_ik_says_anything_early(void **state)
{
    (void)state;
    static const uint8_t longest[CHANNEL_EARLY_MAX_BYTES + 1];
    struct line line;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        line_prepare(&line, way);
        line_begin(&line);
        assert_null(memmem(line.bytes, line.size, line.early.data, line.early.size));
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        assert_int_equal(line.heard.size, way == LINE_IK ? line.early.size : 0);
        assert_memory_equal(line.heard.bytes, line.early.data, line.heard.size);
    }
    for (size_t size = CHANNEL_EARLY_MAX_BYTES; size <= sizeof longest; size++) {
        line_prepare(&line, LINE_IK);
        line.early = slice_of(longest, size);
        line.client.identity.credentials_bytes = CREDENTIALS_MAX_BYTES;
        line_begin(&line);
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        assert_int_equal(line.heard.size, size == sizeof longest ? 0 : size);
    }
}

static void one_may_stay_unknown(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_XX);
    line.client.identity.credentials_bytes = 0;
    assert_int_equal(line_shake(&line), CHANNEL_FINE);
    assert_int_equal(line.server.channel.other.kind, CERTIFICATE_NONE);
    assert_int_equal(line.server.channel.flaw, CERTIFICATE_FLAWLESS);
}

/* Also where the certificate itself is remembered as a good one. */
static void somebody_elses_certificate_is_worth_nothing(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_prepare(&line, way);
        noise_pair_init(&line.client.identity.pair, (const uint8_t[NOISE_KEY_BYTES]){8, 6, 6});
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.server.channel.other.kind, CERTIFICATE_NONE);
        assert_int_equal(line.server.channel.flaw, CERTIFICATE_FOREIGN);
    }
}

/* Both were good when the two met last. */
static void certificates_end_in_every_way(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_prepare(&line, way);
        line.now_ms = NOW_MS + 1;
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.server.channel.flaw, CERTIFICATE_EXPIRED);
        assert_int_equal(line.server.channel.other.kind, CERTIFICATE_NONE);
        assert_non_null(strstr(channel_node_flaw(&line.client.channel), "expired"));
    }
}

static void who_is_no_node_is_not_remembered(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_XX);
    line.server.identity = line.client.identity;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.client.channel.pattern, NOISE_XX);
    }
}

static void a_node_remembers_a_key_as_whose_it_is_whomever_it_has_called(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_KK);
    memo_wipe(&line.client.memo);
    line.server.identity = line_somebody(CERTIFICATE_NODE, "node3", 6);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.client.channel.pattern, NOISE_XX);
    }
}

/* The server hears a first message of node2 that is made here, with so many bytes said early. */
static void first_forge(struct line *line, enum noise_pattern pattern, size_t early_bytes)
{
    uint8_t prologue[9 + ID_BYTES + NOISE_KEY_BYTES] = "COLUMBA\2";
    uint8_t payload[2 + CERTIFICATE_BYTES + 1] = {0, CERTIFICATE_BYTES};
    const struct identity *client = &line->client.identity;
    const size_t head = pattern == NOISE_KK ? 9 + ID_BYTES : 9;
    const struct slice said = slice_of(payload, 2 + CERTIFICATE_BYTES + early_bytes);
    struct noise_handshake initiator;
    struct noise_pair fresh;
    prologue[8] = pattern == NOISE_KK ? 3 : 2;
    memcpy(prologue + 9, id_of_name(ID_HOST, slice_of_text("node2")).bytes, ID_BYTES);
    memcpy(prologue + head, client->cluster.name, NOISE_KEY_BYTES);
    memcpy(payload + 2, client->credentials, CERTIFICATE_BYTES);
    noise_pair_init(&fresh, line->client.fresh);
    const struct noise_setup known = {.pattern = pattern,
                                      .is_initiator = true,
                                      .prologue = slice_of(prologue, head + NOISE_KEY_BYTES),
                                      .own = &client->pair,
                                      .fresh = &fresh,
                                      .remote = line->server.identity.pair.public};
    noise_begin(&initiator, &known);
    line_begin(line);
    line->size = 2 + head + noise_write_size(&initiator, said.size);
    memcpy(line->bytes, (const uint8_t[]){0x80, (uint8_t)(line->size - 2)}, 2);
    memcpy(line->bytes + 2, prologue, head);
    assert_true(noise_write(&initiator, said, line->bytes + 2 + head));
    assert_int_equal(line_pass(line), CHANNEL_FINE);
}

static void what_may_be_a_recording_makes_no_node_known_and_says_nothing_for_one(void **state)
{
    (void)state;
    struct line line;
    for (size_t early_bytes = 0; early_bytes <= 1; early_bytes++) {
        line_prepare(&line, LINE_KK);
        first_forge(&line, NOISE_KK, early_bytes);
        assert_int_equal(line.server.channel.is_open, early_bytes == 0);
        assert_int_equal(line.heard.size, 0);
    }
    line_prepare(&line, LINE_KK_FORGOTTEN);
    first_forge(&line, NOISE_IK, 0);
    is_shown(&line.server.channel, &line.client.identity);
    first_forge(&line, NOISE_KK, 0);
    assert_int_equal(line.server.channel.pattern, NOISE_XX_FALLBACK);
}

/* Whoever sits between and passes the connection on to another cluster; even to a node that has the
 * very same key there. */
static void another_cluster_cannot_answer(void **state)
{
    (void)state;
    const struct identity other = trust_cluster(2);
    struct line line;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        line_prepare(&line, way);
        line.server.identity.cluster = other.cluster;
        assert_int_equal(line_shake(&line), CHANNEL_NOT_GENUINE);
        assert_false(line.client.channel.is_open || line.server.channel.is_open);
        assert_int_equal(line.heard.size, 0);
        /* Nor if it knows the name that is asked for: it has no certificate by it. */
        line_prepare(&line, way);
        memcpy(line.server.identity.credentials,
               trust_somebody(&other, CERTIFICATE_NODE, "node1", 0).credentials, CERTIFICATE_BYTES);
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        assert_int_equal(line.client.channel.flaw, CERTIFICATE_FOREIGN);
        assert_int_equal(line.client.channel.other.kind, CERTIFICATE_NONE);
    }
}

/* One byte of the message with this number is set to something else on its way. */
static void is_noticed(const struct line *prepared, unsigned message, size_t at, uint8_t value)
{
    struct line line = *prepared;
    enum channel_result result = CHANNEL_FINE;
    line_begin(&line);
    while (result == CHANNEL_FINE && line.size > 0) {
        if (line.passed == message) {
            if (at >= line.size || line.bytes[at] == value) {
                return;
            }
            line.bytes[at] = value;
        }
        result = line_pass(&line);
    }
    if (line.passed > message && (result == CHANNEL_FINE || line.server.channel.is_proven)) {
        fail_msg("byte %zu of message %u can be set to %u", at, message, value);
    }
}

static void no_other_version_or_pattern_can_be_forced(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_prepare(&line, way);
        for (uint8_t number = 0; number <= 5; number++) {
            is_noticed(&line, 0, PATTERN_AT - 1, number);
            is_noticed(&line, 0, PATTERN_AT, number);
            is_noticed(&line, 1, CHANNEL_HEADER_BYTES, number);
        }
    }
}

/* Who cuts a first message down to an XX gets an answer that is nearly a fallback's. */
static void an_xx_does_not_pass_for_a_fallback(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_IK);
    line_begin(&line);
    line.size = PATTERN_AT + 1 + NOISE_KEY_BYTES;
    memcpy(line.bytes, (const uint8_t[]){0x80, (uint8_t)(line.size - CHANNEL_HEADER_BYTES)}, 2);
    line.bytes[PATTERN_AT] = 1;
    assert_int_equal(line_pass(&line), CHANNEL_FINE);
    line.bytes[CHANNEL_HEADER_BYTES] = 4;
    assert_int_equal(line_pass(&line), CHANNEL_NOT_GENUINE);
}

/* A first message that was spoilt makes the responder fall back, and the initiator sees why. The
 * step is shorter than any part of a message. */
static void what_is_altered_in_the_handshake_ends_it(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line;
        line_prepare(&line, way);
        for (unsigned message = 0; message < 3; message++) {
            for (size_t at = CHANNEL_HEADER_BYTES; at < 260; at += 15) {
                is_noticed(&line, message, at, 0x55);
            }
        }
    }
}

/* All that the initiator said is said again, to a responder that has another fresh key. */
static void a_recording_proves_nobody(void **state)
{
    (void)state;
    for (enum line_way way = 0; way < LINE_WAYS; way++) {
        struct line line, again;
        uint8_t third[CHANNEL_GREETING_MAX_BYTES];
        size_t size;
        line_prepare(&line, way);
        line_begin(&line);
        again = line;
        again.server.fresh[1]++;
        line_end_begin(&again, &again.server, third);
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        assert_int_equal(line_pass(&again), CHANNEL_FINE);
        if (again.server.channel.is_open) {
            assert_false(is_heard(&line.client.channel, &again.server.channel));
            assert_false(is_heard(&again.server.channel, &line.client.channel));
        } else {
            assert_int_equal(channel_greet(&again.server.channel, slice_of(line.bytes, line.size),
                                           third, &size, NULL),
                             CHANNEL_NOT_GENUINE);
        }
        assert_false(again.server.channel.is_proven);
    }
}

static void plain_speech_is_recognised(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_XX);
    line_begin(&line);
    static const uint8_t frame[] = {0, 0, 0, 20, 1, 1};
    uint8_t answer[CHANNEL_GREETING_MAX_BYTES];
    size_t size, record = channel_record_bytes(slice_of(frame, sizeof frame));
    assert_int_equal(record, 2);
    assert_int_equal(
        channel_greet(&line.server.channel, slice_of(frame, record), answer, &size, NULL),
        CHANNEL_PLAIN);
}

static size_t pass_sealed(struct channel *from, struct channel *to, struct slice plain,
                          uint8_t *buffer)
{
    size_t left = channel_sealed_bytes(plain.size), opened = 0;
    const uint8_t *at = buffer;
    channel_seal(from, plain, buffer);
    while (left > 0) {
        uint8_t piece[CHANNEL_RECORD_MAX_BYTES];
        size_t got, size = channel_record_bytes(slice_of(at, left));
        assert_in_range(size, CHANNEL_OVERHEAD_BYTES, CHANNEL_RECORD_MAX_BYTES);
        assert_int_equal(channel_unseal(to, slice_of(at, size), piece, &got), CHANNEL_FINE);
        assert_memory_equal(piece, plain.data + opened, got);
        opened += got;
        at += size;
        left -= size;
    }
    return opened;
}

static void long_and_short_speech_passes_both_ways(void **state)
{
    (void)state;
    struct line line;
    static uint8_t plain[100000], sealed[110000];
    randombytes_buf_deterministic(plain, sizeof plain, (const uint8_t[randombytes_SEEDBYTES]){0});
    line_open(&line, LINE_XX);
    static const size_t sizes[] = {0, 1, CHANNEL_PIECE_MAX_BYTES, CHANNEL_PIECE_MAX_BYTES + 1,
                                   sizeof plain};
    for (unsigned i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        struct slice speech = slice_of(plain, sizes[i]);
        assert_int_equal(pass_sealed(&line.client.channel, &line.server.channel, speech, sealed),
                         sizes[i]);
        assert_int_equal(pass_sealed(&line.server.channel, &line.client.channel, speech, sealed),
                         sizes[i]);
    }
}

static void keys_change_on_the_way(void **state)
{
    (void)state;
    struct line line;
    uint8_t first[NOISE_KEY_BYTES], sealed[64];
    line_open(&line, LINE_XX);
    memcpy(first, line.client.channel.sending.key, sizeof first);
    for (uint64_t i = 0; i < CHANNEL_KEY_RECORDS + 1; i++) {
        pass_sealed(&line.client.channel, &line.server.channel, slice_of_text("hello"), sealed);
    }
    assert_memory_not_equal(first, line.client.channel.sending.key, sizeof first);
}

/* A responder that is made after the words of the header alone. */
static void the_prologue_is_the_one_described(void **state)
{
    (void)state;
    for (unsigned falls_back = 0; falls_back < 2; falls_back++) {
        uint8_t prologue[9 + 2 * NOISE_KEY_BYTES] = "COLUMBA\2", payload[1];
        struct noise_handshake responder;
        struct noise_pair fresh;
        struct line line;
        size_t size;
        line_prepare(&line, falls_back ? LINE_IK : LINE_XX);
        line_begin(&line);
        prologue[8] = falls_back ? 4 : 1;
        memcpy(prologue + 9, line.server.identity.cluster.name, NOISE_KEY_BYTES);
        crypto_generichash(prologue + 9 + NOISE_KEY_BYTES, NOISE_KEY_BYTES, line.bytes, line.size,
                           NULL, 0);
        noise_pair_init(&fresh, line.server.fresh);
        const struct slice first = slice_of(line.bytes + PATTERN_AT + 1, NOISE_KEY_BYTES);
        const struct noise_setup described = {
            .pattern = falls_back ? NOISE_XX_FALLBACK : NOISE_XX,
            .prologue = slice_of(prologue, sizeof prologue - (falls_back ? 0 : NOISE_KEY_BYTES)),
            .own = &line.server.identity.pair,
            .fresh = &fresh,
            .remote = falls_back ? first.data : NULL};
        noise_begin(&responder, &described);
        assert_true(falls_back || noise_read(&responder, first, payload, &size));
        line.size = 3 + noise_write_size(&responder, 2);
        memcpy(line.bytes, (const uint8_t[]){0x80, (uint8_t)(line.size - 2), prologue[8]}, 3);
        assert_true(
            noise_write(&responder, slice_of("\0", 2), line.bytes + 3)); /* no credentials */
        line.passed = 1;
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        assert_non_null(strstr(channel_node_flaw(&line.client.channel), "is not a node"));
    }
}

static enum channel_result first_of_size(enum line_way way, size_t size)
{
    uint8_t record[CHANNEL_GREETING_MAX_BYTES + 1] = {0}, answer[CHANNEL_GREETING_MAX_BYTES];
    struct line line;
    line_prepare(&line, way);
    line_begin(&line);
    memcpy(record, line.bytes, line.size);
    record[0] = (uint8_t)(0x80 | (size - CHANNEL_HEADER_BYTES) >> 8);
    record[1] = (uint8_t)(size - CHANNEL_HEADER_BYTES);
    line.heard.size = 9;
    enum channel_result result =
        channel_greet(&line.server.channel, slice_of(record, size), answer, &size, &line.heard);
    assert_int_equal(line.heard.size, 0);
    return result;
}

static void a_first_message_is_bounded_and_in_an_xx_says_nothing(void **state)
{
    (void)state;
    assert_int_equal(first_of_size(LINE_IK, CHANNEL_GREETING_MAX_BYTES), CHANNEL_FINE);
    assert_int_equal(first_of_size(LINE_IK, CHANNEL_GREETING_MAX_BYTES + 1), CHANNEL_UNKNOWN);
    assert_int_equal(first_of_size(LINE_XX, PATTERN_AT + 1 + NOISE_KEY_BYTES + 1), CHANNEL_UNKNOWN);
}

static void a_responder_need_not_hear_what_is_said_early(void **state)
{
    (void)state;
    struct line line;
    line_prepare(&line, LINE_IK);
    line_begin(&line);
    line.passed = 2; /* so it is given no room for that */
    assert_int_equal(line_pass(&line), CHANNEL_FINE);
    assert_int_equal(line_pass(&line), CHANNEL_FINE);
    assert_null(channel_node_flaw(&line.client.channel));
}

/* In an XX the third message is made here, with the initiator's own handshake. */
static void credentials_are_whole_and_nothing_stands_behind_them(void **state)
{
    (void)state;
    const struct slice payloads[] = {slice_of("\0\0", 2), slice_of("\0\1", 2),
                                     slice_of("\0\0x", 3)};
    for (unsigned i = 0; i < 3; i++) {
        uint8_t second[CHANNEL_GREETING_MAX_BYTES];
        struct line line;
        size_t size;
        line_prepare(&line, LINE_XX);
        line_begin(&line);
        assert_int_equal(line_pass(&line), CHANNEL_FINE);
        struct noise_handshake *initiator = &line.client.channel.opening.handshake;
        assert_true(noise_read(initiator, slice_of(line.bytes + 3, line.size - 3), second, &size));
        size = noise_write_size(initiator, payloads[i].size);
        memcpy(line.bytes, (const uint8_t[]){0x80, (uint8_t)size}, CHANNEL_HEADER_BYTES);
        assert_true(noise_write(initiator, payloads[i], line.bytes + CHANNEL_HEADER_BYTES));
        line.size = CHANNEL_HEADER_BYTES + size;
        line.passed = 2;
        assert_int_equal(line_pass(&line), i == 0 ? CHANNEL_FINE : CHANNEL_NOT_GENUINE);
    }
}

static void the_answer_to_an_ik_says_nothing_early(void **state)
{
    (void)state;
    for (size_t early_bytes = 0; early_bytes <= 1; early_bytes++) {
        uint8_t prologue[9 + NOISE_KEY_BYTES] = "COLUMBA\2\2", first[CHANNEL_GREETING_MAX_BYTES];
        struct noise_handshake responder;
        struct noise_pair fresh;
        struct line line;
        size_t size;
        line_prepare(&line, LINE_IK);
        line_begin(&line);
        memcpy(prologue + 9, line.server.identity.cluster.name, NOISE_KEY_BYTES);
        noise_pair_init(&fresh, line.server.fresh);
        noise_begin(&responder,
                    &(struct noise_setup){.pattern = NOISE_IK,
                                          .prologue = slice_of(prologue, sizeof prologue),
                                          .own = &line.server.identity.pair,
                                          .fresh = &fresh});
        const struct slice heard =
            slice_of(line.bytes + PATTERN_AT + 1, line.size - PATTERN_AT - 1);
        assert_true(noise_read(&responder, heard, first, &size));
        const struct slice said = slice_of("\0\0x", 2 + early_bytes); /* no credentials */
        line.size = 3 + noise_write_size(&responder, said.size);
        memcpy(line.bytes, (const uint8_t[]){0x80, (uint8_t)(line.size - 2), prologue[8]}, 3);
        assert_true(noise_write(&responder, said, line.bytes + 3));
        line.passed = 1;
        assert_int_equal(line_pass(&line), early_bytes == 0 ? CHANNEL_FINE : CHANNEL_NOT_GENUINE);
    }
}

static void a_key_serves_its_number_of_records_and_no_other(void **state)
{
    (void)state;
    uint8_t first[NOISE_KEY_BYTES];
    struct line line;
    line_open(&line, LINE_XX);
    struct noise_cipher *sending = &line.client.channel.sending;
    for (uint64_t keys = 1; keys <= 3; keys++) {
        sending->counter = line.server.channel.receiving.counter = keys * CHANNEL_KEY_RECORDS - 2;
        memcpy(first, sending->key, sizeof first);
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(memcmp(first, sending->key, sizeof first) == 0, i < 2);
            assert_true(is_heard(&line.client.channel, &line.server.channel));
        }
    }
}

static void a_first_message_of_another_kind_is_unknown_and_a_bad_key_is_not_answered(void **state)
{
    (void)state;
    static const uint8_t changes[][2] = {{CHANNEL_HEADER_BYTES, 'X'},
                                         {PATTERN_AT - 1, CHANNEL_VERSION + 1},
                                         {PATTERN_AT, 0},
                                         {PATTERN_AT, 4},
                                         {PATTERN_AT, 5}};
    struct line line;
    line_prepare(&line, LINE_IK);
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        line_begin(&line);
        line.bytes[changes[i][0]] = changes[i][1];
        assert_int_equal(line_pass(&line), CHANNEL_UNKNOWN);
    }
    line_begin(&line);
    line.size = PATTERN_AT + NOISE_KEY_BYTES;
    line.bytes[0] = 0x80;
    line.bytes[1] = (uint8_t)(line.size - CHANNEL_HEADER_BYTES);
    assert_int_equal(line_pass(&line), CHANNEL_UNKNOWN);
    line_prepare(&line, LINE_XX);
    line_begin(&line);
    memset(line.bytes + PATTERN_AT + 1, 0, NOISE_KEY_BYTES);
    assert_int_equal(line_pass(&line), CHANNEL_NOT_GENUINE);
}

static void a_certificate_is_of_the_whole_key_and_a_greeting_is_no_record(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1);
    struct certificate alike;
    struct line line;
    line_prepare(&line, LINE_XX);
    assert_true(certificate_view(line.client.identity.credentials, &alike));
    alike.key[NOISE_KEY_BYTES - 1] ^= 1;
    certificate_sign(&alike, cluster.cluster.name, cluster.signing,
                     line.client.identity.credentials);
    assert_int_equal(line_shake(&line), CHANNEL_FINE);
    assert_int_equal(line.server.channel.flaw, CERTIFICATE_FOREIGN);

    uint8_t record[CHANNEL_OVERHEAD_BYTES + 2], plain[2];
    size_t size;
    channel_seal(&line.client.channel, slice_of_text("hi"), record);
    record[0] |= 0x80;
    assert_int_equal(channel_record_bytes(slice_of(record, 1)), 0);
    assert_int_equal(
        channel_unseal(&line.server.channel, slice_of(record, sizeof record), plain, &size),
        CHANNEL_UNKNOWN);
}

static unsigned rows_used(const struct memo *memo)
{
    unsigned count = 0;
    for (uint32_t i = 0; i < memo->count; i++) {
        count += !sodium_is_zero(memo->rows[i].name.bytes, sizeof memo->rows[i].name);
    }
    return count;
}

/* A client knows a node by its address. What is too long to be said early waits. */
static void keys_are_kept_by_whom_a_client_has_called_and_apart_from_what_is_worked_out(
    void **state)
{
    (void)state;
    static const uint8_t early[CHANNEL_EARLY_MAX_BYTES + 1];
    struct memo memo = {.rows = (struct memo_row[MEMO_WAYS]){{.value = {0}}}, .count = MEMO_WAYS};
    struct line line;
    line_prepare(&line, LINE_XX);
    for (unsigned round = 1; round <= 2; round++) {
        line_begin(&line);
        const struct channel_setup own = {.identity = &line.client.identity,
                                          .is_initiator = true,
                                          .fresh_secret = line.client.fresh,
                                          .memo = &memo,
                                          .met = &line.client.memo,
                                          .whom = {{7}},
                                          .early = slice_of(early, sizeof early)};
        for (line.size = channel_begin(&line.client.channel, &own, line.bytes); line.size > 0;) {
            assert_int_equal(line_pass(&line), CHANNEL_FINE);
        }
        assert_int_equal(line.client.channel.pattern, round == 1 ? NOISE_XX : NOISE_IK);
        assert_int_equal(rows_used(&line.client.memo), 1);
        assert_int_equal(rows_used(&memo), round); /* a signature, then a secret */
    }
    channel_wipe(&line.client.channel);
    assert_true(sodium_is_zero((const uint8_t *)&line.client.channel, sizeof(struct channel)));
}

static void an_answer_that_is_cut_anywhere_is_not_genuine(void **state)
{
    (void)state;
    struct line whole;
    line_prepare(&whole, LINE_XX);
    line_begin(&whole);
    assert_int_equal(line_pass(&whole), CHANNEL_FINE);
    for (size_t size = CHANNEL_HEADER_BYTES; size < whole.size; size += 11) {
        struct line line = whole;
        line.size = size;
        line.bytes[1] = (uint8_t)(size - CHANNEL_HEADER_BYTES);
        assert_int_equal(line_pass(&line), CHANNEL_NOT_GENUINE);
    }
}

static void each_result_has_its_words_and_only_a_node_is_one(void **state)
{
    (void)state;
    assert_string_equal(channel_result_text(CHANNEL_FINE), "");
    assert_non_null(strstr(channel_result_text(CHANNEL_PLAIN), "does not use encryption"));
    assert_non_null(strstr(channel_result_text(CHANNEL_UNKNOWN), "another version"));
    assert_non_null(strstr(channel_result_text(CHANNEL_NOT_GENUINE), "authentication failed"));
    for (enum certificate_kind kind = 0; kind <= CERTIFICATE_TOKEN; kind++) {
        assert_int_equal(channel_node_flaw(&(struct channel){.other.kind = kind}) == NULL,
                         kind == CERTIFICATE_NODE);
    }
    for (enum certificate_flaw flaw = CERTIFICATE_MALFORMED; flaw <= CERTIFICATE_EXCEEDED; flaw++) {
        assert_string_equal(channel_node_flaw(&(struct channel){.flaw = flaw}),
                            certificate_flaw_text(flaw));
    }
}

static void the_longest_credentials_pass_between_two_keys_of_a_cluster(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1), next = trust_next(&cluster, NOW_MS + 1);
    const struct identity issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    struct line line;
    line_prepare(&line, LINE_XX);
    line.client.identity = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    for (unsigned is_met = 0; is_met < 2; is_met++) {
        assert_int_equal(line_shake(&line), CHANNEL_FINE);
        is_shown(&line.server.channel, &line.client.identity);
        is_shown(&line.client.channel, &line.server.identity);
        assert_true(line.client.channel.is_proven);
        assert_int_equal(line.server.channel.is_proven, !is_met);
    }
    line.client.identity.credentials_bytes = 1;
    assert_int_equal(line_shake(&line), CHANNEL_FINE);
    assert_int_equal(line.server.channel.flaw, CERTIFICATE_MALFORMED);
}

static void a_record_is_its_length_and_what_is_sealed_and_counts_once(void **state)
{
    (void)state;
    uint8_t record[CHANNEL_OVERHEAD_BYTES + 2], expected[sizeof record] = {0, 18};
    struct line line;
    size_t size;
    line_open(&line, LINE_XX);
    struct noise_cipher cipher = line.client.channel.sending;
    assert_memory_not_equal(cipher.key, line.client.channel.receiving.key, sizeof cipher.key);
    noise_seal(&cipher, slice_of(NULL, 0), slice_of_text("hi"), expected + 2);
    channel_seal(&line.client.channel, slice_of_text("hi"), record);
    assert_memory_equal(record, expected, sizeof record);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            channel_unseal(&line.server.channel, slice_of(record, sizeof record), expected, &size),
            i == 0 ? CHANNEL_FINE : CHANNEL_NOT_GENUINE);
    }
    assert_int_equal(channel_record_bytes(slice_of("\xff\xff", 2)), 0x8001);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_ends_know_each_other_in_every_way),
        cmocka_unit_test(a_key_that_was_shown_is_used_the_next_time),
        cmocka_unit_test(only_an_ik_says_anything_early),
        cmocka_unit_test(one_may_stay_unknown),
        cmocka_unit_test(somebody_elses_certificate_is_worth_nothing),
        cmocka_unit_test(certificates_end_in_every_way),
        cmocka_unit_test(who_is_no_node_is_not_remembered),
        cmocka_unit_test(a_node_remembers_a_key_as_whose_it_is_whomever_it_has_called),
        cmocka_unit_test(what_may_be_a_recording_makes_no_node_known_and_says_nothing_for_one),
        cmocka_unit_test(another_cluster_cannot_answer),
        cmocka_unit_test(no_other_version_or_pattern_can_be_forced),
        cmocka_unit_test(an_xx_does_not_pass_for_a_fallback),
        cmocka_unit_test(what_is_altered_in_the_handshake_ends_it),
        cmocka_unit_test(a_recording_proves_nobody),
        cmocka_unit_test(plain_speech_is_recognised),
        cmocka_unit_test(long_and_short_speech_passes_both_ways),
        cmocka_unit_test(keys_change_on_the_way),
        cmocka_unit_test(the_prologue_is_the_one_described),
        cmocka_unit_test(a_first_message_is_bounded_and_in_an_xx_says_nothing),
        cmocka_unit_test(a_responder_need_not_hear_what_is_said_early),
        cmocka_unit_test(credentials_are_whole_and_nothing_stands_behind_them),
        cmocka_unit_test(the_answer_to_an_ik_says_nothing_early),
        cmocka_unit_test(a_key_serves_its_number_of_records_and_no_other),
        cmocka_unit_test(a_first_message_of_another_kind_is_unknown_and_a_bad_key_is_not_answered),
        cmocka_unit_test(a_certificate_is_of_the_whole_key_and_a_greeting_is_no_record),
        cmocka_unit_test(
            keys_are_kept_by_whom_a_client_has_called_and_apart_from_what_is_worked_out),
        cmocka_unit_test(an_answer_that_is_cut_anywhere_is_not_genuine),
        cmocka_unit_test(each_result_has_its_words_and_only_a_node_is_one),
        cmocka_unit_test(the_longest_credentials_pass_between_two_keys_of_a_cluster),
        cmocka_unit_test(a_record_is_its_length_and_what_is_sealed_and_counts_once),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
