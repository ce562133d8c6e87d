#include "node/core/coordinator/read/read_agreement.h"

#include "base/assert.h"
#include "base/hash.h"

static void digest_of(struct slice packed, uint64_t key, uint8_t out_digest[16])
{
    XXH128_canonical_t canonical;
    XXH128_canonicalFromHash(&canonical, XXH3_128bits_withSeed(packed.data, packed.size, key));
    memcpy(out_digest, canonical.digest, 16);
}

const struct read_answer *answer_with_rows(const struct coordinated_read *read)
{
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (answer->present && !answer->is_digest) {
            return answer;
        }
    }
    return NULL;
}

static bool answer_agrees(const struct read_answer *answer, const struct read_answer *reference,
                          const uint8_t digest[16])
{
    if (answer->more != reference->more) {
        return false; /* the same rows, but one replica has others behind them */
    }
    if (answer->is_digest) {
        return memcmp(answer->digest, digest, sizeof(answer->digest)) == 0;
    }
    return slice_equal(answer->packed, reference->packed);
}

bool answers_agree(const struct coordinated_read *read, const struct read_answer *reference)
{
    COLUMBA_ASSERT(reference->present && !reference->is_digest);
    uint8_t digest[16];
    bool is_hashed = false;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (!answer->present || answer == reference) {
            continue;
        }
        if (answer->is_digest && !is_hashed) {
            digest_of(reference->packed, read->query.digest_key, digest);
            is_hashed = true;
        }
        if (!answer_agrees(answer, reference, digest)) {
            return false;
        }
    }
    return true;
}
