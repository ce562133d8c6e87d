/*
 * Identifiers: 16 bytes each. Conversations, users and hosts are named by a cryptographic hash of
 * their name (base/name.h), so keys have a fixed width; messages by a UUIDv7 (RFC 9562, section
 * 5.7).
 *
 * The last 32 bits of a message id are a hash of the first 96 and the sender's id, so a node can
 * tell an id that was made for somebody else. That finds mistakes, and is no proof: an id that fits
 * another sender is found in minutes by trying. What is left for randomness and the counter within
 * a millisecond is 42 bits.
 *
 * An id that is made of a name, but for a node's, has the number of its keyspace in its bytes 4
 * and 5, the second group of its text. Of the name alone follows 0; nodes put the number there as a
 * client's request comes in, and take it out of what they answer (proto/keyspace.h). So whatever a
 * node has under an id, on its disk, in a cache or for another node, is of one keyspace, and says
 * of which.
 */
#ifndef COLUMBA_BASE_ID_H
#define COLUMBA_BASE_ID_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/slice.h"

#define ID_BYTES 16u
/* 8-4-4-4-12 hexadecimal digits and the final NUL. */
#define ID_TEXT_BYTES 37u

struct id {
    uint8_t bytes[ID_BYTES];
};

/* What is being named: the same name makes different ids for different kinds. */
enum id_kind {
    ID_USER = 1,
    ID_CONVERSATION = 2,
    ID_HOST = 3,
    ID_DEVICE = 4,
    ID_REGISTER = 5,
    ID_WIDE = 6,
    /* Registers that only nodes use: no name that a client gives leads to one. */
    ID_PUSH_TOKEN = 7,
    ID_LATE_SEND = 8
};

static inline bool id_equal(const struct id *a, const struct id *b)
{
    return memcmp(a->bytes, b->bytes, ID_BYTES) == 0;
}

/* Byte order, of ids that lie anywhere. Compilers leave this to a call of memcmp, which takes
 * longer than comparing: sets of unread ids are walked at every merge. */
static inline int id_bytes_compare(const uint8_t *a, const uint8_t *b)
{
    uint64_t left = bytes_get_u64_be(a);
    uint64_t right = bytes_get_u64_be(b);
    if (left == right) {
        left = bytes_get_u64_be(a + 8);
        right = bytes_get_u64_be(b + 8);
    }
    return (left > right) - (left < right);
}

static inline int id_compare(const struct id *a, const struct id *b)
{
    return id_bytes_compare(a->bytes, b->bytes);
}

bool id_is_zero(const struct id *id);

/* False, and nothing is set: the bytes are not as many as an id has. */
static inline bool id_from_slice(struct slice bytes, struct id *out_id)
{
    if (bytes.size != ID_BYTES) {
        return false;
    }
    memcpy(out_id->bytes, bytes.data, ID_BYTES);
    return true;
}

#define ID_KEYSPACE_OFFSET 4u

static inline uint16_t id_keyspace(const struct id *id)
{
    return (uint16_t)(id->bytes[ID_KEYSPACE_OFFSET] << 8 | id->bytes[ID_KEYSPACE_OFFSET + 1]);
}

static inline void id_keyspace_set(struct id *id, uint16_t keyspace)
{
    id->bytes[ID_KEYSPACE_OFFSET] = (uint8_t)(keyspace >> 8);
    id->bytes[ID_KEYSPACE_OFFSET + 1] = (uint8_t)keyspace;
}

/* BLAKE2b with 16 bytes of output, personalised by "columba name" and the kind (RFC 7693,
 * section 2.5), but for the keyspace's two bytes: nobody can make another name with an id. The one
 * exception is a conversation's literal name, which spells the id out. Only an erasure stores such
 * a name, and it grants nothing, because nodes decide by ids. */
struct id id_of_name(enum id_kind kind, struct slice name);
#define ID_LITERAL_PREFIX "direct:@"
#define ID_LITERAL_BYTES (sizeof(ID_LITERAL_PREFIX) - 1 + (2 * (size_t)ID_BYTES))
/* Returns the name without its terminating zero. */
struct slice id_literal_name(struct id conversation, char out_name[ID_LITERAL_BYTES + 1]);
/* The same in the keyspace of another id. */
struct id id_of_name_beside(const struct id *other, enum id_kind kind, struct slice name);
/* Plain BLAKE2b with 16 bytes of output: what stands for bytes that somebody else has chosen. */
struct id id_of_bytes(struct slice bytes);

/* out_text: ID_TEXT_BYTES, always terminated. */
void id_to_text(const struct id *id, char *out_text);
/* The same form back; true if it was one. Upper and lower case hexadecimal. */
bool id_from_text(const char *text, struct id *out_id);

/* `random` supplies the 42 free bits (its low ones). unix_ms is cut to 48 bits. In which keyspace
 * the sender is makes no difference. */
struct id message_id_make(uint64_t unix_ms, uint64_t random, const struct id *sender);
/* The id that follows `previous` in the same millisecond: free bits plus one; carries into the
 * time. */
struct id message_id_next(const struct id *previous, const struct id *sender);
/* The same, `step` further: 1 to 2^42. */
struct id message_id_after(const struct id *previous, uint64_t step, const struct id *sender);
/* The same free bits at another time. */
struct id message_id_at(const struct id *id, uint64_t unix_ms, const struct id *sender);
uint64_t message_id_unix_ms(const struct id *id);
/* Version 7, the RFC's variant. */
bool message_id_is_valid(const struct id *id);
bool message_id_is_of_sender(const struct id *id, const struct id *sender);

#endif
