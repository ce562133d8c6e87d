#include "node/core/coordinator/read/read_agreement.h"

#include "base/assert.h"
#include "node/core/machine/rows/row_reads.h"
#include "node/core/state.h"
#include "node/store/scan/fingerprint_scan.h"

#define LACKING_MAX_PER_MILLE 250u
#define LACKING_AVERAGED_READS 32u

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
    if (answer->skipped_read) {
        COLUMBA_ASSERT(fingerprint_is_sum(answer->fingerprint)); /* peer_rows_check */
        return answer->fingerprint == reference->fingerprint;
    }
    if (answer->more != reference->more) {
        return false; /* the same rows, but one replica has others behind them */
    }
    if (answer->is_digest) {
        return memcmp(answer->digest, digest, sizeof(answer->digest)) == 0;
    }
    return slice_equal(answer->packed, reference->packed) &&
           slice_equal(answer->covers, reference->covers);
}

bool answers_agree(const struct coordinated_read *read, const struct read_answer *reference)
{
    COLUMBA_ASSERT(reference->present && !reference->is_digest);
    XXH128_canonical_t digest;
    bool is_hashed = false;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (!answer->present || answer == reference) {
            continue;
        }
        if (answer->is_digest && !answer->skipped_read && !is_hashed) {
            digest = read_digest(reference->packed, reference->covers, read->query.digest_key);
            is_hashed = true;
        }
        if (!answer_agrees(answer, reference, digest.digest)) {
            return false;
        }
    }
    return true;
}

bool fingerprint_covers_query(const struct message_read *query)
{
    const uint32_t last = query->table_last == 0 ? query->table : query->table_last;
    if (!fingerprint_covers_table(last) || query->passes != PASSES_NOTHING ||
        (query->flags & READ_FROM_ALL) != 0) {
        return false;
    }
    const bool has_members = query->table <= TABLE_MEMBER && last >= TABLE_MEMBER;
    return !has_members || (query->flags & READ_IGNORES_WATERMARKS) != 0;
}

bool fingerprint_suffices(const struct core *core, const struct coordinated_read *read,
                          unsigned position)
{
    const struct cluster *cluster = &core->cluster;
    COLUMBA_ASSERT((read->chosen >> position & 1) != 0);
    if (id_is_zero(&read->query.fingerprint_key)) {
        return false;
    }
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const uint16_t node = partition_node(cluster, &read->partition, i);
        if ((read->chosen >> i & 1) != 0 &&
            cluster_datacenter_of(cluster, node) != cluster_datacenter(cluster)) {
            return false;
        }
    }
    const uint16_t node = partition_node(cluster, &read->partition, position);
    return cluster->peers[node].fingerprints_lacking <= LACKING_MAX_PER_MILLE;
}

void fingerprint_lack_note(struct core *core, const struct coordinated_read *read,
                           const struct read_answer *reference)
{
    const unsigned position = (unsigned)(reference - read->answers);
    COLUMBA_ASSERT(position < read->partition.replicas->count);
    const uint16_t node = partition_node(&core->cluster, &read->partition, position);
    uint32_t *average = &core->cluster.peers[node].fingerprints_lacking;
    const uint32_t sample = reference->fingerprint == FINGERPRINT_UNKNOWN ? 1000 : 0;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (answer->present && answer->is_digest && fingerprint_is_sum(answer->fingerprint)) {
            *average = ((LACKING_AVERAGED_READS - 1) * *average + sample) / LACKING_AVERAGED_READS;
        }
    }
}
