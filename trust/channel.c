#include "trust/channel.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"

#define GREETING_BIT 0x8000u
#define MAGIC_BYTES 8u /* with the version */
/* What stands before the first message. */
#define HEAD_MAX_BYTES (MAGIC_BYTES + 1u + ID_BYTES)
#define PAYLOAD_MAX_BYTES (2u + CREDENTIALS_MAX_BYTES + CHANNEL_EARLY_MAX_BYTES)

static const uint8_t magic[MAGIC_BYTES] = {'C', 'O', 'L', 'U', 'M', 'B', 'A', CHANNEL_VERSION};
static const uint8_t pattern_numbers[NOISE_PATTERNS] = {
    [NOISE_XX] = 1, [NOISE_IK] = 2, [NOISE_KK] = 3, [NOISE_XX_FALLBACK] = 4};
static const struct slice nothing;

/* NOISE_PATTERNS: it is none. */
static enum noise_pattern pattern_read(struct reader *reader)
{
    const uint8_t *found = memchr(pattern_numbers, reader_u8(reader), NOISE_PATTERNS);
    return found == NULL ? NOISE_PATTERNS : (enum noise_pattern)(found - pattern_numbers);
}

/* ---- nodes that were met ---- */

/* False: it is no node's. */
static bool host_of(const struct identity *identity, struct id *out_host)
{
    struct certificate own;
    if (identity->credentials_bytes == 0 || !certificate_view(identity->credentials, &own) ||
        own.kind != CERTIFICATE_NODE) {
        return false;
    }
    *out_host = own.subject;
    return true;
}

static struct memo_name met_name(const struct id *whom)
{
    const struct slice name = slice_of(whom->bytes, ID_BYTES);
    return memo_name_of(MEMO_KEY, &name, 1);
}

static const uint8_t *met_find(const struct channel *channel, const struct id *whom)
{
    const struct memo_name name = met_name(whom);
    return memo_find(channel->opening.met, &name);
}

/* A key that is remembered chooses the pattern, and vouches for nobody. */
static void met_keep(struct channel *channel)
{
    struct id host;
    bool is_node = host_of(channel->opening.identity, &host);
    if (channel->is_proven && channel->other.kind == CERTIFICATE_NODE) {
        const struct memo_name name =
            met_name(is_node ? &channel->other.subject : &channel->opening.whom);
        memo_keep(channel->opening.met, &name, channel->other.key);
    }
}

/* ---- patterns ---- */

/* `out`: HEAD_MAX_BYTES. */
static struct slice head_write(enum noise_pattern pattern, const struct id *host, uint8_t *out)
{
    struct writer writer = writer_of(out, HEAD_MAX_BYTES);
    writer_bytes(&writer, slice_of(magic, MAGIC_BYTES));
    writer_u8(&writer, pattern_numbers[pattern]);
    if (pattern == NOISE_KK) {
        writer_id(&writer, host);
    }
    return writer_done(&writer);
}

/* `host`: the initiator's, of a KK. `remote`: as in struct noise_setup. */
static void pattern_begin(struct channel *channel, enum noise_pattern pattern,
                          const struct id *host, const uint8_t *remote)
{
    struct channel_opening *opening = &channel->opening;
    uint8_t head[HEAD_MAX_BYTES];
    uint8_t prologue[HEAD_MAX_BYTES + SIGNING_PUBLIC_BYTES + sizeof opening->first_hash];
    struct writer writer = writer_of(prologue, sizeof prologue);
    writer_bytes(&writer, head_write(pattern, host, head));
    writer_bytes(&writer, slice_of(opening->identity->cluster.name, SIGNING_PUBLIC_BYTES));
    if (pattern == NOISE_XX_FALLBACK) {
        writer_bytes(&writer, slice_of(opening->first_hash, sizeof opening->first_hash));
    }
    const struct noise_setup setup = {
        .pattern = pattern,
        .is_initiator = channel->is_initiator,
        .prologue = writer_done(&writer),
        .own = &opening->identity->pair,
        .fresh = &opening->fresh,
        .remote = remote,
        .memo = opening->memo,
    };
    channel->pattern = pattern;
    noise_begin(&opening->handshake, &setup);
}

static void first_note(struct channel *channel, struct slice record)
{
    crypto_generichash(channel->opening.first_hash, sizeof channel->opening.first_hash, record.data,
                       record.size, NULL, 0);
}

/* ---- messages ---- */

/* `out`: PAYLOAD_MAX_BYTES. */
static struct slice payload_write(const struct channel *channel, struct slice early, uint8_t *out)
{
    const struct slice credentials = identity_credentials(channel->opening.identity);
    struct writer writer = writer_of(out, PAYLOAD_MAX_BYTES);
    writer_u16(&writer, (uint16_t)credentials.size);
    writer_bytes(&writer, credentials);
    writer_bytes(&writer, early);
    return writer_done(&writer);
}

/* 0: the other side's key is no key. */
static size_t greeting_write(struct channel *channel, struct slice before, struct slice payload,
                             uint8_t *out)
{
    struct noise_handshake *handshake = &channel->opening.handshake;
    size_t size = before.size + noise_write_size(handshake, payload.size);
    uint8_t *body = out + CHANNEL_HEADER_BYTES;
    COLUMBA_ASSERT(CHANNEL_HEADER_BYTES + size <= CHANNEL_GREETING_MAX_BYTES);
    bytes_put_u16_be(out, (uint16_t)(GREETING_BIT | size));
    if (before.size > 0) {
        memcpy(body, before.data, before.size);
    }
    return noise_write(handshake, payload, body + before.size) ? CHANNEL_HEADER_BYTES + size : 0;
}

static void other_settle(struct channel *channel, struct slice credentials)
{
    const struct channel_opening *opening = &channel->opening;
    const struct credentials_judge judge = {
        .cluster = &opening->identity->cluster, .now_ms = opening->now_ms, .memo = opening->memo};
    struct certificate shown;
    if (credentials.size == 0) {
        return;
    }
    channel->flaw = credentials_check(credentials, &judge, &shown);
    /* The key has to be the one that the handshake was made with. */
    if (channel->flaw == CERTIFICATE_FLAWLESS &&
        memcmp(shown.key, opening->handshake.remote_static, sizeof shown.key) != 0) {
        channel->flaw = CERTIFICATE_FOREIGN;
    }
    if (channel->flaw == CERTIFICATE_FLAWLESS) {
        channel->other = shown;
    }
}

/* One that is sealed. False: it cannot be read, and nothing was taken from it. */
static bool message_take(struct channel *channel, struct slice message,
                         struct channel_early *out_early)
{
    uint8_t payload[CHANNEL_GREETING_MAX_BYTES];
    size_t size;
    if (!noise_read(&channel->opening.handshake, message, payload, &size)) {
        return false;
    }
    struct reader reader = reader_of(slice_of(payload, size));
    const struct slice credentials = reader_bytes(&reader, reader_u16(&reader));
    const struct slice early = reader_bytes(&reader, reader_left(&reader));
    bool may_be_early = channel->pattern == NOISE_IK && !channel->is_initiator;
    if (reader.failed || early.size > (may_be_early ? CHANNEL_EARLY_MAX_BYTES : 0)) {
        return false;
    }
    other_settle(channel, credentials);
    if (out_early != NULL && early.size > 0) {
        memcpy(out_early->bytes, early.data, early.size);
        out_early->size = early.size;
    }
    return true;
}

/* ---- the handshake ---- */

static size_t first_write(struct channel *channel, struct slice early, uint8_t *out)
{
    uint8_t head[HEAD_MAX_BYTES], bytes[PAYLOAD_MAX_BYTES];
    struct id host = {{0}};
    const uint8_t *known = met_find(channel, &channel->opening.whom);
    enum noise_pattern pattern = known == NULL                               ? NOISE_XX
                                 : host_of(channel->opening.identity, &host) ? NOISE_KK
                                                                             : NOISE_IK;
    bool is_said = pattern == NOISE_IK && early.size <= CHANNEL_EARLY_MAX_BYTES;
    struct slice payload =
        pattern == NOISE_XX ? nothing : payload_write(channel, is_said ? early : nothing, bytes);
    pattern_begin(channel, pattern, &host, known);
    size_t size = greeting_write(channel, head_write(pattern, &host, head), payload, out);
    COLUMBA_ASSERT(size > 0); /* a handshake was made with that key before */
    first_note(channel, slice_of(out, size));
    return size;
}

size_t channel_begin(struct channel *channel, const struct channel_setup *setup, uint8_t *out)
{
    *channel = (struct channel){.is_initiator = setup->is_initiator,
                                .opening = {.identity = setup->identity,
                                            .now_ms = setup->now_ms,
                                            .memo = setup->memo,
                                            .met = setup->met,
                                            .whom = setup->whom}};
    noise_pair_init(&channel->opening.fresh, setup->fresh_secret);
    return setup->is_initiator ? first_write(channel, setup->early, out) : 0;
}

void channel_wipe(struct channel *channel)
{
    sodium_memzero(channel, sizeof *channel);
}

size_t channel_record_bytes(struct slice bytes)
{
    return bytes.size < CHANNEL_HEADER_BYTES
               ? 0
               : CHANNEL_HEADER_BYTES + (bytes_get_u16_be(bytes.data) & ~GREETING_BIT);
}

/* Of an IK or a KK. False: a key is not the one that it was made for. */
static bool keyed_take(struct channel *channel, enum noise_pattern pattern, const struct id *host,
                       struct slice message, struct channel_early *out_early)
{
    const uint8_t *known = pattern == NOISE_KK ? met_find(channel, host) : NULL;
    if (pattern == NOISE_KK && known == NULL) {
        return false;
    }
    pattern_begin(channel, pattern, host, known);
    return message_take(channel, message, out_early);
}

static enum channel_result first_take(struct channel *channel, struct slice record,
                                      struct reader *body, struct channel_early *out_early)
{
    bool is_ours = slice_equal(reader_bytes(body, MAGIC_BYTES), slice_of(magic, MAGIC_BYTES));
    enum noise_pattern pattern = pattern_read(body);
    const struct id host = pattern == NOISE_KK ? reader_id(body) : (struct id){{0}};
    const struct slice message = reader_bytes(body, reader_left(body));
    if (!is_ours || pattern == NOISE_PATTERNS || pattern == NOISE_XX_FALLBACK ||
        message.size < NOISE_KEY_BYTES) {
        return CHANNEL_UNKNOWN;
    }
    if (pattern == NOISE_XX) {
        uint8_t payload[CHANNEL_GREETING_MAX_BYTES];
        size_t size;
        pattern_begin(channel, pattern, NULL, NULL);
        return noise_read(&channel->opening.handshake, message, payload, &size) && size == 0
                   ? CHANNEL_FINE
                   : CHANNEL_UNKNOWN;
    }
    if (!keyed_take(channel, pattern, &host, message, out_early)) {
        first_note(channel, record);
        pattern_begin(channel, NOISE_XX_FALLBACK, NULL, message.data); /* its fresh key */
    }
    return CHANNEL_FINE;
}

/* The second message or the third: both answer a fresh key of ours, so neither is a recording. */
static enum channel_result later_take(struct channel *channel, struct reader *body)
{
    enum noise_pattern pattern = channel->is_initiator ? pattern_read(body) : channel->pattern;
    if (channel->is_initiator && pattern == NOISE_XX_FALLBACK && channel->pattern != NOISE_XX) {
        pattern_begin(channel, pattern, NULL, NULL);
    }
    if (pattern != channel->pattern ||
        !message_take(channel, reader_bytes(body, reader_left(body)), NULL)) {
        return CHANNEL_NOT_GENUINE;
    }
    channel->is_proven = true;
    return CHANNEL_FINE;
}

static size_t answer_write(struct channel *channel, uint8_t *out)
{
    uint8_t payload[PAYLOAD_MAX_BYTES];
    const struct slice number = slice_of(&pattern_numbers[channel->pattern], 1);
    return greeting_write(channel, channel->is_initiator ? nothing : number,
                          payload_write(channel, nothing, payload), out);
}

static void handshake_end(struct channel *channel)
{
    struct noise_cipher sending, receiving;
    met_keep(channel);
    noise_finish(&channel->opening.handshake, &sending, &receiving);
    sodium_memzero(&channel->opening, sizeof channel->opening);
    channel->sending = sending;
    channel->receiving = receiving;
    channel->is_open = true;
    sodium_memzero(&sending, sizeof sending);
    sodium_memzero(&receiving, sizeof receiving);
}

enum channel_result channel_greet(struct channel *channel, struct slice record, uint8_t *out,
                                  size_t *out_bytes, struct channel_early *out_early)
{
    struct channel_opening *opening = &channel->opening;
    COLUMBA_ASSERT(!channel->is_open && record.size == channel_record_bytes(record));
    *out_bytes = 0;
    if (out_early != NULL) {
        out_early->size = 0;
    }
    struct reader body = reader_of(record);
    if ((reader_u16(&body) & GREETING_BIT) == 0) {
        return CHANNEL_PLAIN;
    }
    if (record.size > CHANNEL_GREETING_MAX_BYTES) {
        return CHANNEL_UNKNOWN;
    }
    enum channel_result result = channel->is_initiator || opening->has_heard
                                     ? later_take(channel, &body)
                                     : first_take(channel, record, &body, out_early);
    if (result != CHANNEL_FINE) {
        return result;
    }
    opening->has_heard = true;
    if (!noise_is_done(&opening->handshake) && (*out_bytes = answer_write(channel, out)) == 0) {
        return CHANNEL_NOT_GENUINE;
    }
    if (noise_is_done(&opening->handshake)) {
        handshake_end(channel);
    }
    return CHANNEL_FINE;
}

/* ---- records ---- */

static void key_change(struct noise_cipher *cipher)
{
    if (cipher->counter % CHANNEL_KEY_RECORDS == 0) {
        noise_rekey(cipher);
    }
}

size_t channel_sealed_bytes(size_t size)
{
    size_t records = (size + CHANNEL_PIECE_MAX_BYTES - 1) / CHANNEL_PIECE_MAX_BYTES;
    return size + records * CHANNEL_OVERHEAD_BYTES;
}

void channel_seal(struct channel *channel, struct slice plain, uint8_t *out)
{
    COLUMBA_ASSERT(channel->is_open);
    while (plain.size > 0) {
        size_t size = plain.size < CHANNEL_PIECE_MAX_BYTES ? plain.size : CHANNEL_PIECE_MAX_BYTES;
        bytes_put_u16_be(out, (uint16_t)(size + NOISE_TAG_BYTES));
        noise_seal(&channel->sending, slice_of(NULL, 0), slice_of(plain.data, size),
                   out + CHANNEL_HEADER_BYTES);
        key_change(&channel->sending);
        out += size + CHANNEL_OVERHEAD_BYTES;
        plain = slice_of(plain.data + size, plain.size - size);
    }
}

enum channel_result channel_unseal(struct channel *channel, struct slice record, uint8_t *out,
                                   size_t *out_bytes)
{
    COLUMBA_ASSERT(channel->is_open && record.size == channel_record_bytes(record));
    if ((bytes_get_u16_be(record.data) & GREETING_BIT) != 0) {
        return CHANNEL_UNKNOWN;
    }
    struct slice sealed =
        slice_of(record.data + CHANNEL_HEADER_BYTES, record.size - CHANNEL_HEADER_BYTES);
    if (!noise_open(&channel->receiving, slice_of(NULL, 0), sealed, out)) {
        return CHANNEL_NOT_GENUINE;
    }
    if (!channel->is_proven) { /* from then on, other threads may read it */
        channel->is_proven = true;
    }
    key_change(&channel->receiving);
    *out_bytes = sealed.size - NOISE_TAG_BYTES;
    return CHANNEL_FINE;
}

const char *channel_result_text(enum channel_result result)
{
    switch (result) {
    case CHANNEL_FINE:
        return "";
    case CHANNEL_PLAIN:
        return "it does not use encryption: it was started without an identity, or another program "
               "listens there";
    case CHANNEL_UNKNOWN:
        return "its handshake is not recognised: it runs another version, or is not Columba";
    case CHANNEL_NOT_GENUINE:
        return "authentication failed: it belongs to a cluster with another key, or the traffic "
               "was altered";
    }
    return "";
}

const char *channel_node_flaw(const struct channel *channel)
{
    if (channel->flaw != CERTIFICATE_FLAWLESS) {
        return certificate_flaw_text(channel->flaw);
    }
    return channel->other.kind == CERTIFICATE_NODE
               ? NULL
               : "the peer is not a node: it has no node certificate";
}
