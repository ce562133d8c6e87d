#include "node/core/task/cleanup/cache_sweep.h"

#include "base/bytes.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/scan/fingerprint_scan.h"

#define STEP_BUCKETS 2048U

static bool is_owned(const struct cluster *cluster, uint64_t token)
{
    return placement_is_used(cluster->topology, token) &&
           cluster_replicates(cluster, placement_replicas(cluster->topology, token), cluster->self);
}

static void pages_sweep(struct core *core, uint32_t bucket)
{
    struct cached_page *next = history_cache_bucket(&core->history_cache, bucket);
    while (next != NULL) {
        struct cached_page *page = next;
        next = page->next;
        if (!is_owned(&core->cluster, bytes_get_u64_be(page->prefix))) {
            history_cache_evict(&core->history_cache, page);
        }
    }
}

/* Membership versions stay, as they do when rows are dropped: they only grow. */
static void fingerprints_sweep(struct core *core, uint32_t set)
{
    struct version_slot *slots = &core->versions.slots[(size_t)set * VERSION_CACHE_WAYS];
    for (unsigned i = 0; i < VERSION_CACHE_WAYS && slots[i].version != 0; i++) {
        const uint64_t token = token_of_partition(PARTITION_CONVERSATION, &slots[i].conversation);
        if (!is_owned(&core->cluster, token)) {
            slots[i].fingerprint = FINGERPRINT_UNKNOWN;
        }
    }
}

/* Both caches grow by linear hashing, which moves entries only to a new last bucket. */
bool cache_sweep_step(struct core *core, uint32_t *bucket)
{
    COLUMBA_ASSERT(core->cluster.has_let_go); /* or reads would load them again */
    for (const uint32_t end = *bucket + STEP_BUCKETS; *bucket < end; (*bucket)++) {
        if (*bucket < core->history_cache.bucket_count) {
            pages_sweep(core, *bucket);
        }
        if (*bucket < core->versions.sets) {
            fingerprints_sweep(core, *bucket);
        }
    }
    return *bucket >= core->history_cache.bucket_count && *bucket >= core->versions.sets;
}
