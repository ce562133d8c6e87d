#include "node/store/files/data_identity.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/limits.h"

#define DATE_BYTES 6u

bool data_identity_is_same(const struct id *one, const struct id *other)
{
    return memcmp(one->bytes + DATE_BYTES, other->bytes + DATE_BYTES, ID_BYTES - DATE_BYTES) == 0;
}

bool data_identity_is_ahead(const struct id *id, uint64_t unix_ms)
{
    return message_id_unix_ms(id) > unix_ms + CLOCK_AHEAD_MAX_MS;
}

struct id data_identity_dated(const struct id *id, uint64_t unix_ms)
{
    struct id dated = *id;
    bytes_put_u64_be(dated.bytes, unix_ms << 16 | (bytes_get_u64_be(id->bytes) & 0xffffu));
    return dated;
}

static enum identity_verdict another_judge(const struct id *known, const struct data_identity *told,
                                           const struct identity_witness *witness)
{
    if (!told->accepts_loss || id_compare(&told->id, known) < 0) {
        return IDENTITY_WIPED;
    }
    return witness->is_connected ? IDENTITY_TAKEN : IDENTITY_REPLACED;
}

enum identity_verdict data_identity_judge(const struct id *known, const struct data_identity *told,
                                          const struct identity_witness *witness)
{
    COLUMBA_ASSERT(known == NULL || !id_is_zero(known));
    if (id_is_zero(&told->id)) {
        return IDENTITY_WIPED;
    }
    if (known != NULL && data_identity_is_same(&told->id, known)) {
        return IDENTITY_KNOWN;
    }
    if (data_identity_is_ahead(&told->id, witness->unix_ms)) {
        return IDENTITY_AHEAD;
    }
    return known == NULL ? IDENTITY_FIRST : another_judge(known, told, witness);
}

uint64_t log_incarnation_of(const struct data_identity *identity)
{
    /* The half of a UUIDv7 that is random. */
    return bytes_get_u64_be(&identity->id.bytes[8]) | 1u;
}
