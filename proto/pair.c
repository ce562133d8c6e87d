#include "proto/pair.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "base/id.h"

static const char prefix[] = "direct:";
#define PREFIX_BYTES (sizeof(prefix) - 1)

static bool is_plain(struct slice name)
{
    return name.size > 0 && name.data[0] != '#' && memchr(name.data, ',', name.size) == NULL;
}

/* The hash of both ids, as of a name. */
static void hash_write(struct slice a, struct slice b, uint32_t generation, struct writer *writer)
{
    char digits[2 * ID_BYTES + 1];
    uint8_t both[(2 * ID_BYTES) + sizeof generation];
    struct id first = id_of_name(ID_USER, a);
    struct id second = id_of_name(ID_USER, b);
    memcpy(both, first.bytes, ID_BYTES);
    memcpy(both + ID_BYTES, second.bytes, ID_BYTES);
    bytes_put_u32_be(both + sizeof both - sizeof generation, generation);
    const size_t size = sizeof both - (generation == 0 ? sizeof generation : 0);
    struct id hash = id_of_name(ID_CONVERSATION, slice_of(both, size));
    writer_u8(writer, '#');
    writer_bytes(writer,
                 slice_of_text(sodium_bin2hex(digits, sizeof digits, hash.bytes, ID_BYTES)));
}

size_t pair_name(struct slice a, struct slice b, uint8_t out_name[NAME_MAX_BYTES])
{
    return pair_generation_name(a, b, 0, out_name);
}

size_t pair_generation_name(struct slice a, struct slice b, uint32_t generation,
                            uint8_t out_name[NAME_MAX_BYTES])
{
    COLUMBA_ASSERT(!slice_equal(a, b) && generation < PAIR_GENERATIONS_MAX);
    bool is_ordered = slice_compare(a, b) < 0;
    struct slice first = is_ordered ? a : b;
    struct slice second = is_ordered ? b : a;
    struct writer writer = writer_of(out_name, NAME_MAX_BYTES);
    writer_bytes(&writer, slice_of(prefix, PREFIX_BYTES));
    if (generation == 0 && is_plain(first) && is_plain(second) &&
        PREFIX_BYTES + first.size + 1 + second.size <= NAME_MAX_BYTES) {
        writer_bytes(&writer, first);
        writer_u8(&writer, ',');
        writer_bytes(&writer, second);
    } else {
        hash_write(first, second, generation, &writer);
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer).size;
}

uint32_t pair_generation_of(struct slice a, struct slice b, struct slice name)
{
    uint8_t bytes[NAME_MAX_BYTES];
    uint32_t generation = 0;
    while (generation < PAIR_GENERATIONS_MAX &&
           !slice_equal(name, slice_of(bytes, pair_generation_name(a, b, generation, bytes)))) {
        generation++;
    }
    return generation;
}

bool pair_is_named(struct slice conversation)
{
    return conversation.size >= PREFIX_BYTES &&
           memcmp(conversation.data, prefix, PREFIX_BYTES) == 0;
}

bool pair_users(struct slice conversation, struct slice *out_first, struct slice *out_second)
{
    if (!pair_is_named(conversation)) {
        return false;
    }
    struct slice both =
        slice_of(conversation.data + PREFIX_BYTES, conversation.size - PREFIX_BYTES);
    const uint8_t *comma = both.size > 0 ? memchr(both.data, ',', both.size) : NULL;
    if (comma == NULL) {
        return false;
    }
    size_t before = (size_t)(comma - both.data);
    *out_first = slice_of(both.data, before);
    *out_second = slice_of(comma + 1, both.size - before - 1);
    return true;
}

bool pair_hides_users(struct slice conversation)
{
    return pair_is_named(conversation) && memchr(conversation.data, ',', conversation.size) == NULL;
}

struct slice pair_other(struct slice conversation, struct slice user)
{
    const struct slice none = {NULL, 0};
    struct slice first;
    struct slice second;
    if (!pair_users(conversation, &first, &second)) {
        return none;
    }
    if (slice_equal(first, user)) {
        return second;
    }
    return slice_equal(second, user) ? first : none;
}
