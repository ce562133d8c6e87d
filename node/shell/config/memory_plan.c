#include "node/shell/config/memory_plan.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/core.h"
#include "node/shell/config/option.h"

/* Code, stacks, connections and the core's fixed tables, with the default limits. */
#define FIXED_BYTES (UINT64_C(144) * MIB)
/* The rest is cut into this many parts. The table uses 80, and waiting requests 2; the others
 * absorb fragmentation. */
#define PARTS 92u
/* Membership caches take this many of the others, beyond what FIXED_BYTES holds. */
#define CONVERSATION_PARTS 6u
#define CONVERSATIONS_FIXED 100000u
/* They may borrow this fraction of an automatic history cache. */
#define BORROWED_DIVISOR 4u
/* One flow may queue half of what may wait, which equals a user's share of requests in flight. */
#define WAITING_DIVISOR 4u
/* A queue needs room for the largest requests, and little more on a larger machine. Beyond this
 * size, a queue's parts grow so many times more slowly. The history cache gets what that saves. */
#define QUEUE_PART_BYTES (UINT64_C(4) * MIB)
#define QUEUE_GROWTH_DIVISOR 6u
#define HISTORY_SAVED_PARTS_MAX 26u
/* The tail of the users' logs grows beyond what FIXED_BYTES holds at the history cache's expense.
 */
#define LOG_EVENTS_FIXED (1u << 19)
#define LOG_EVENT_MEMORY_BYTES UINT64_C(128)
/* An open table costs little, because its index and filter are in the block cache. */
#define OPEN_FILES_FIXED UINT64_C(512)
#define OPEN_FILES_GROW_FROM_MIB UINT64_C(2048)
#define OPEN_FILES_PER_MIB 2u
/* The other spare descriptors stay free for peers, and for a reload that allows more clients. */
#define SPARE_FILES_DIVISOR 4u

static const struct share {
    enum config_option option;
    bool is_queue;
    uint32_t parts;
    uint32_t copies;  /* that can exist at once; 0: it is part of another row */
    uint32_t max_mib; /* a longer queue only adds delay, a larger memtable a longer replay */
} shares[] = {
    {CONFIG_block_cache_bytes, false, 7, 1, 1024 * 1024},
    {CONFIG_history_cache_bytes, false, 9, 1, 1024 * 1024},
    {CONFIG_memtable_bytes, false, 4, 6, 256}, /* three for each of two column families */
    {CONFIG_batch_max_bytes, true, 2, 4, 64},  /* two batches, in buffers that grow by doubling */
    {CONFIG_operations_bytes_max, true, 16, 1, 192},
    {CONFIG_request_bytes_max, true, 8, 0, 128},
    {CONFIG_input_max_bytes, true, 4, 1, 256},
    {CONFIG_output_max_bytes, true, 4, 1, 128},
    {CONFIG_peers_output_max_bytes, true, 8, 1, 256},
    {CONFIG_peer_output_max_bytes, true, 2, 0, 64}, /* a frozen node leaves room for the others */
};
#define SHARE_COUNT (sizeof shares / sizeof *shares)

static void auto_set(struct config *config, enum config_option index, uint64_t bytes)
{
    const struct option *option = &options[index];
    if (config->is_auto[index]) {
        option_number_set(option, config, MAX(option->min, bytes / KIB / KIB * KIB * KIB));
    }
}

static uint64_t part_bytes(const struct config *config)
{
    COLUMBA_ASSERT(config->memory_limit_bytes > FIXED_BYTES);
    return (config->memory_limit_bytes - FIXED_BYTES) / PARTS;
}

static uint64_t conversations_own(const struct config *config)
{
    return CONVERSATIONS_FIXED +
           CONVERSATION_PARTS * part_bytes(config) / CACHED_CONVERSATION_BYTES;
}

uint32_t memory_plan_conversations_borrowed(const struct config *config)
{
    if (!config->is_auto[CONFIG_conversations_cached_max]) {
        return 0;
    }
    const uint64_t all = config->conversations_cached_max;
    return (uint32_t)(all - MIN(all, conversations_own(config)));
}

void memory_plan_apply(struct config *config, uint64_t available_bytes)
{
    auto_set(config, CONFIG_memory_limit_bytes, available_bytes);
    const uint64_t part = part_bytes(config);
    const uint64_t base = MIN(part, QUEUE_PART_BYTES);
    const uint64_t queue_part = base + (part - base) / QUEUE_GROWTH_DIVISOR;
    uint64_t saved = 0;
    uint64_t excess = 0; /* of explicit sizes over automatic ones */
    for (const struct share *share = shares; share < shares + SHARE_COUNT; share++) {
        const uint64_t wanted = share->parts * (share->is_queue ? queue_part : part);
        const uint64_t bytes = MIN(wanted, share->max_mib * (uint64_t)MIB);
        auto_set(config, share->option, bytes);
        saved += share->copies * (share->parts * part - bytes);
        if (!config->is_auto[share->option]) {
            const uint64_t given = option_number(&options[share->option], config);
            excess += share->copies * (given - MIN(given, bytes));
        }
    }
    const uint32_t events = MAX(memory_plan_log_events(config), LOG_EVENTS_FIXED);
    const uint64_t tail_bytes = (events - LOG_EVENTS_FIXED) * LOG_EVENT_MEMORY_BYTES;
    COLUMBA_ASSERT(saved >= tail_bytes);
    saved = MIN(saved - tail_bytes, HISTORY_SAVED_PARTS_MAX * part);
    const uint64_t history = config->history_cache_bytes + saved - MIN(saved, excess);
    auto_set(config, CONFIG_history_cache_bytes,
             MIN(history, options[CONFIG_history_cache_bytes].max));
    if (config->is_auto[CONFIG_conversations_cached_max]) {
        const uint64_t borrowable =
            config->is_auto[CONFIG_history_cache_bytes] ? history / BORROWED_DIVISOR : 0;
        const uint64_t count = conversations_own(config) + borrowable / CACHED_CONVERSATION_BYTES;
        config->conversations_cached_max = MIN(count, options[CONFIG_conversations_cached_max].max);
    }
}

uint64_t memory_plan_open_files(const struct config *config, uint64_t files_max)
{
    COLUMBA_ASSERT(config->memory_limit_bytes > FIXED_BYTES);
    const uint64_t mib = MAX(config->memory_limit_bytes / KIB / KIB, OPEN_FILES_GROW_FROM_MIB);
    const uint64_t by_memory =
        OPEN_FILES_FIXED + (mib - OPEN_FILES_GROW_FROM_MIB) * OPEN_FILES_PER_MIB;
    const uint64_t spare = files_max - MIN(files_max, config->connections_max);
    const uint64_t by_descriptors = MAX(spare / SPARE_FILES_DIVISOR, OPEN_FILES_FIXED);
    const uint64_t count = MIN(by_memory, by_descriptors);
    return MIN(count, options[CONFIG_engine_open_files_max].max);
}

/* More events would delay inbox reads after a start. */
uint32_t memory_plan_log_events(const struct config *config)
{
    if (config->memory_limit_bytes >= UINT64_C(2048) * MIB) {
        return 4 * LOG_EVENTS_FIXED;
    }
    return config->memory_limit_bytes >= UINT64_C(1536) * MIB ? 2 * LOG_EVENTS_FIXED : 0;
}

uint64_t memory_plan_waiting_bytes(uint64_t request_bytes)
{
    return request_bytes / WAITING_DIVISOR;
}

uint64_t memory_plan_ceiling_bytes(const struct config *config)
{
    uint64_t bytes = FIXED_BYTES + memory_plan_waiting_bytes(config->request_bytes_max);
    for (const struct share *share = shares; share < shares + SHARE_COUNT; share++) {
        bytes += share->copies * option_number(&options[share->option], config);
    }
    /* A full cache is the normal state, and must stay clear of os/memory_watch.h's thresholds. */
    const uint64_t with_headroom =
        (FIXED_BYTES + config->block_cache_bytes + config->history_cache_bytes) / 2 * 3;
    const uint64_t needed = MAX(bytes, with_headroom);
    return MAX(needed, config->memory_limit_bytes);
}
