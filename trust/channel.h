/*
 * A channel: a connection that nobody between its ends can read, change or shorten unnoticed, and
 * whose ends know each other. A Noise handshake; then sealed records, a stream of bytes to those
 * above.
 *
 *     record   u16: a bit that says "handshake", 15 of length; then so many bytes
 *
 *     ->  "COLUMBA", the version, the pattern, in a KK the initiator's host id; the first message
 *     <-  the pattern that is gone on with: the same, or XXfallback; the second message
 *     ->  the third message, in XX and XXfallback
 *     <-> sealed records
 *
 *   XX          1  the initiator has not met the other side
 *   IK          2  it has, and knows its key
 *   KK          3  the same, and it is a node
 *   XXfallback  4  the responder cannot read an IK or a KK: a key has changed, or it has not met
 *                  that node
 *
 * In every pattern each side shows its credentials, in its first message that is sealed, and they
 * are judged anew: u16 their length, they, and in an IK's first message what is said early.
 *
 * The first message of an IK or a KK can be recorded and sent again. Its responder's channel is
 * open then, and what it seals only the true initiator can read, but it is not *proven* before a
 * record has come. What was said early is therefore no part of the stream: it is a copy of what
 * the initiator is going to say, so that an answer can be on its way. Nothing is done because of
 * it.
 *
 * The prologue is all that stands before the first message, and the cluster's first public key; in
 * a fallback also a hash of the record that could not be read. Who tries to make a side speak an
 * older version or another pattern, or passes a connection on to another cluster, ends it. Protocol
 * versions above are agreed on inside. A frame of a plain connection never begins like a handshake
 * (proto/frame.h: its first byte is 0), so each side can tell the other that it speaks plainly.
 *
 * Keys change every CHANNEL_KEY_RECORDS records, in each direction for itself.
 *
 * Pure: time, the fresh secret and the memory are the caller's.
 */
#ifndef COLUMBA_TRUST_CHANNEL_H
#define COLUMBA_TRUST_CHANNEL_H

#include "trust/identity.h"

#define CHANNEL_VERSION 2u
#define CHANNEL_HEADER_BYTES 2u
/* Of a whole record: a partial one is never much to keep. */
#define CHANNEL_RECORD_MAX_BYTES (8u * 1024u)
#define CHANNEL_OVERHEAD_BYTES (CHANNEL_HEADER_BYTES + NOISE_TAG_BYTES)
#define CHANNEL_PIECE_MAX_BYTES (CHANNEL_RECORD_MAX_BYTES - CHANNEL_OVERHEAD_BYTES)
#define CHANNEL_KEY_RECORDS (UINT64_C(1) << 16)
/* No message of the handshake is longer. */
#define CHANNEL_GREETING_MAX_BYTES 1024u
/* A HELLO, unless it names a cluster in hundreds of bytes. */
#define CHANNEL_EARLY_MAX_BYTES 512u

/* What is needed while the handshake lasts. */
struct channel_opening {
    struct noise_handshake handshake;
    const struct identity *identity;
    uint64_t now_ms;
    struct memo *memo;
    struct memo *met;
    struct id whom;
    struct noise_pair fresh;
    uint8_t first_hash[NOISE_KEY_BYTES]; /* of the first record */
    bool has_heard;
};

struct channel {
    bool is_initiator;
    bool is_open;
    bool is_proven; /* the other side is there now; until then `other` may be a recording's */
    enum noise_pattern pattern;
    union {
        struct channel_opening opening;
        struct {
            struct noise_cipher sending;
            struct noise_cipher receiving;
        };
    };
    struct certificate other; /* CERTIFICATE_NONE: it did not say who it is */
    /* What is wrong with what it showed instead; such a one is to be told, and sent away. */
    enum certificate_flaw flaw;
};

/* What it points to has to stay until the channel is open, but for the secret and `early`. */
struct channel_setup {
    const struct identity *identity;
    bool is_initiator;
    uint64_t now_ms;             /* 0: not known, so no certificate is found to be too old */
    const uint8_t *fresh_secret; /* random, for this channel alone; NOISE_KEY_BYTES */
    /* Of all channels; either may be NULL, and they may be one. */
    struct memo *memo; /* saves work: to be wiped when the identity is given up */
    struct memo *met;  /* the keys of nodes */
    /* Whom an initiator calls: to a node the host id, to others any name for the address. */
    struct id whom;
    struct slice early; /* is said if the pattern is IK, and it is not too long */
};

struct channel_early {
    uint8_t bytes[CHANNEL_EARLY_MAX_BYTES];
    size_t size;
};

enum channel_result {
    CHANNEL_FINE,
    CHANNEL_PLAIN,       /* the other side speaks plainly */
    CHANNEL_UNKNOWN,     /* what it sent is nothing, or of another version */
    CHANNEL_NOT_GENUINE, /* of another cluster, or altered on the way */
};

/* The initiator's first bytes are written to out (CHANNEL_GREETING_MAX_BYTES); a responder has none
 * to say. Returns how many. */
size_t channel_begin(struct channel *channel, const struct channel_setup *setup, uint8_t *out);
void channel_wipe(struct channel *channel);

/* How long the record at the front of the bytes is; 0: too few are there to know. */
size_t channel_record_bytes(struct slice bytes);
/* A whole record while the channel is not open yet. What is to be answered is written to out
 * (CHANNEL_GREETING_MAX_BYTES). out_early may be NULL. */
enum channel_result channel_greet(struct channel *channel, struct slice record, uint8_t *out,
                                  size_t *out_bytes, struct channel_early *out_early);

/* Once it is open: how many bytes so many become, and these. */
size_t channel_sealed_bytes(size_t size);
void channel_seal(struct channel *channel, struct slice plain, uint8_t *out);
/* A whole record; out has room for it, and may be where it lies. */
enum channel_result channel_unseal(struct channel *channel, struct slice record, uint8_t *out,
                                   size_t *out_bytes);

/* A sentence for people, about the other side. */
const char *channel_result_text(enum channel_result result);
/* Why the other side, which has greeted, is not taken for a node; NULL: it is one. */
const char *channel_node_flaw(const struct channel *channel);

#endif
