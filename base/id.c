#include "base/id.h"

#include <sodium.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"

/* Layout: 48 bits time, 4 version, 12 free, 2 variant, 30 free, 32 sender check. */
#define FREE_HIGH_BITS 12
#define FREE_LOW_BITS 30

bool id_is_zero(const struct id *id)
{
    static const struct id zero;
    return id_equal(id, &zero);
}

struct slice id_literal_name(struct id conversation, char out_name[ID_LITERAL_BYTES + 1])
{
    const size_t prefix = sizeof(ID_LITERAL_PREFIX) - 1;
    id_keyspace_set(&conversation, 0);
    memcpy(out_name, ID_LITERAL_PREFIX, prefix);
    sodium_bin2hex(out_name + prefix, ID_LITERAL_BYTES + 1 - prefix, conversation.bytes, ID_BYTES);
    return slice_of(out_name, ID_LITERAL_BYTES);
}

/* An id has only one spelling. */
static bool literal_read(struct slice name, struct id *out_id)
{
    const size_t prefix = sizeof(ID_LITERAL_PREFIX) - 1;
    char spelled[ID_LITERAL_BYTES + 1];
    struct id id = {{0}};
    if (name.size != ID_LITERAL_BYTES || memcmp(name.data, ID_LITERAL_PREFIX, prefix) != 0 ||
        sodium_hex2bin(id.bytes, ID_BYTES, (const char *)name.data + prefix, name.size - prefix,
                       NULL, NULL, NULL) != 0 ||
        id_is_zero(&id) || !slice_equal(name, id_literal_name(id, spelled))) {
        return false;
    }
    *out_id = id;
    return true;
}

struct id id_of_name(enum id_kind kind, struct slice name)
{
    struct id id;
    if (kind == ID_CONVERSATION && literal_read(name, &id)) {
        return id;
    }
    static const uint8_t salt[crypto_generichash_blake2b_SALTBYTES];
    uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = "columba name";
    personal[sizeof(personal) - 1] = (uint8_t)kind;
    int failed = crypto_generichash_blake2b_salt_personal(id.bytes, ID_BYTES, name.data, name.size,
                                                          NULL, 0, salt, personal);
    COLUMBA_ASSERT(failed == 0);
    if (kind != ID_HOST) {
        id_keyspace_set(&id, 0);
    }
    return id;
}

struct id id_of_bytes(struct slice bytes)
{
    struct id id;
    int failed = crypto_generichash_blake2b(id.bytes, ID_BYTES, bytes.data, bytes.size, NULL, 0);
    COLUMBA_ASSERT(failed == 0);
    return id;
}

struct id id_of_name_beside(const struct id *other, enum id_kind kind, struct slice name)
{
    struct id id = id_of_name(kind, name);
    id_keyspace_set(&id, id_keyspace(other));
    return id;
}

/* Where each group of digits begins, in bytes. A dash stands between two groups. */
static const uint8_t group_starts[] = {0, 4, 6, 8, 10, ID_BYTES};
#define GROUP_COUNT (sizeof(group_starts) - 1)

void id_to_text(const struct id *id, char *out_text)
{
    for (size_t i = 0; i < GROUP_COUNT; i++) {
        const size_t size = (size_t)(group_starts[i + 1] - group_starts[i]);
        sodium_bin2hex(out_text, 2 * size + 1, id->bytes + group_starts[i], size);
        out_text += 2 * size;
        *out_text++ = i + 1 < GROUP_COUNT ? '-' : '\0';
    }
}

/* sodium_hex2bin stops at the first byte that is no digit, so it never passes the text's end. */
bool id_from_text(const char *text, struct id *out_id)
{
    struct id id;
    for (size_t i = 0; i < GROUP_COUNT; i++) {
        const size_t size = (size_t)(group_starts[i + 1] - group_starts[i]);
        if (sodium_hex2bin(id.bytes + group_starts[i], size, text, 2 * size, NULL, NULL, NULL) !=
                0 ||
            text[2 * size] != (i + 1 < GROUP_COUNT ? '-' : '\0')) {
            return false;
        }
        text += 2 * size + 1;
    }
    *out_id = id;
    return true;
}

static uint32_t sender_check(const struct id *id, const struct id *sender)
{
    uint8_t bound[12 + ID_BYTES];
    memcpy(bound, id->bytes, 12);
    memcpy(bound + 12, sender->bytes, ID_BYTES);
    memset(bound + 12 + ID_KEYSPACE_OFFSET, 0, sizeof(uint16_t));
    return (uint32_t)XXH3_64bits(bound, sizeof(bound));
}

struct id message_id_make(uint64_t unix_ms, uint64_t random, const struct id *sender)
{
    uint64_t high = (random >> FREE_LOW_BITS) & ((1u << FREE_HIGH_BITS) - 1);
    uint64_t low = random & ((1u << FREE_LOW_BITS) - 1);
    struct id id;
    bytes_put_u64_be(id.bytes, unix_ms << 16 | 0x7000u | high);
    bytes_put_u32_be(id.bytes + 8, (uint32_t)(0x80000000u | low));
    bytes_put_u32_be(id.bytes + 12, sender_check(&id, sender));
    return id;
}

struct id message_id_at(const struct id *id, uint64_t unix_ms, const struct id *sender)
{
    struct id moved = *id;
    bytes_put_u64_be(moved.bytes, unix_ms << 16 | (bytes_get_u64_be(id->bytes) & 0xffffu));
    bytes_put_u32_be(moved.bytes + 12, sender_check(&moved, sender));
    return moved;
}

struct id message_id_next(const struct id *previous, const struct id *sender)
{
    return message_id_after(previous, 1, sender);
}

struct id message_id_after(const struct id *previous, uint64_t step, const struct id *sender)
{
    COLUMBA_ASSERT(step > 0 && step <= UINT64_C(1) << (FREE_HIGH_BITS + FREE_LOW_BITS));
    uint64_t high = bytes_get_u64_be(previous->bytes) & ((1u << FREE_HIGH_BITS) - 1);
    uint64_t low = bytes_get_u32_be(previous->bytes + 8) & ((1u << FREE_LOW_BITS) - 1);
    uint64_t next = (high << FREE_LOW_BITS | low) + step;
    uint64_t carry_ms = next >> (FREE_HIGH_BITS + FREE_LOW_BITS);
    return message_id_make(message_id_unix_ms(previous) + carry_ms, next, sender);
}

uint64_t message_id_unix_ms(const struct id *id)
{
    return bytes_get_u64_be(id->bytes) >> 16;
}

bool message_id_is_valid(const struct id *id)
{
    return (id->bytes[6] & 0xf0) == 0x70 && (id->bytes[8] & 0xc0) == 0x80;
}

bool message_id_is_of_sender(const struct id *id, const struct id *sender)
{
    return message_id_is_valid(id) && bytes_get_u32_be(id->bytes + 12) == sender_check(id, sender);
}
