#include "node/shell/config/memory_plan.h"

#include <sys/param.h>

#include "node/shell/config/option.h"

/* Code, stacks, connections and the core's fixed tables, with the default limits. */
#define FIXED_BYTES (UINT64_C(144) * MIB)
/* The rest is cut into this many parts. The table uses 80; the others absorb fragmentation. */
#define PARTS 92u
/* Membership caches take this many of the others, beyond what FIXED_BYTES holds. */
#define CONVERSATION_PARTS 6u
#define CONVERSATIONS_FIXED 100000u
/* Six members as a coordinator, and the versions of eight conversations as a replica. */
#define CONVERSATION_BYTES 420u

static const struct share {
    enum config_option option;
    uint32_t parts;
    uint32_t copies;  /* that can exist at once; 0: it is part of another row */
    uint32_t max_mib; /* a longer queue only adds delay, a larger memtable a longer replay */
} shares[] = {
    {CONFIG_block_cache_bytes, 10, 1, 1024 * 1024},
    {CONFIG_history_cache_bytes, 6, 1, 1024 * 1024},
    {CONFIG_memtable_bytes, 4, 6, 256}, /* three for each of two column families */
    {CONFIG_batch_max_bytes, 2, 4, 64}, /* two batches, in buffers that grow by doubling */
    {CONFIG_operations_bytes_max, 16, 1, 192},
    {CONFIG_request_bytes_max, 8, 0, 128},
    {CONFIG_input_max_bytes, 4, 1, 256},
    {CONFIG_output_max_bytes, 4, 1, 128},
    {CONFIG_peers_output_max_bytes, 8, 1, 256},
    {CONFIG_peer_output_max_bytes, 2, 0, 64}, /* a frozen node leaves room for the others */
};
#define SHARE_COUNT (sizeof shares / sizeof *shares)

static void auto_set(struct config *config, enum config_option index, uint64_t bytes)
{
    const struct option *option = &options[index];
    if (config->is_auto[index]) {
        option_number_set(option, config, MAX(option->min, bytes / KIB / KIB * KIB * KIB));
    }
}

void memory_plan_apply(struct config *config, uint64_t available_bytes)
{
    auto_set(config, CONFIG_memory_limit_bytes, available_bytes);
    const uint64_t part = (config->memory_limit_bytes - FIXED_BYTES) / PARTS;
    for (const struct share *share = shares; share < shares + SHARE_COUNT; share++) {
        auto_set(config, share->option, MIN(share->parts * part, share->max_mib * (uint64_t)MIB));
    }
    if (config->is_auto[CONFIG_conversations_cached_max]) {
        const uint64_t count = CONVERSATIONS_FIXED + CONVERSATION_PARTS * part / CONVERSATION_BYTES;
        config->conversations_cached_max = MIN(count, options[CONFIG_conversations_cached_max].max);
    }
}

/* It takes up to 250 MiB, which the capped queues leave unused at this size. More events would
 * delay inbox reads after a start. */
uint32_t memory_plan_log_events(const struct config *config)
{
    return config->memory_limit_bytes >= UINT64_C(3072) * MIB ? 1u << 21 : 0;
}

uint64_t memory_plan_ceiling_bytes(const struct config *config)
{
    uint64_t bytes = FIXED_BYTES;
    for (const struct share *share = shares; share < shares + SHARE_COUNT; share++) {
        bytes += share->copies * option_number(&options[share->option], config);
    }
    /* A full cache is the normal state, and must stay clear of os/memory_watch.h's thresholds. */
    const uint64_t with_headroom =
        (FIXED_BYTES + config->block_cache_bytes + config->history_cache_bytes) / 2 * 3;
    const uint64_t needed = MAX(bytes, with_headroom);
    return MAX(needed, config->memory_limit_bytes);
}
