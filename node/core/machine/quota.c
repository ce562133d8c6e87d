#include "node/core/machine/quota.h"

#include "base/assert.h"

/* Entries that one may have; among them who owes least gives way. */
#define WAYS 8u
_Static_assert(QUOTA_ENTRIES % WAYS == 0, "all of them can be used");
#define US_PER_MS 1000u
#define US_PER_S 1000000u

static const uint32_t periods_s[QUOTA_KINDS] = {
    [QUOTA_USER] = 1,
    [QUOTA_CONNECTION] = 1,
    [QUOTA_CONVERSATION] = 1,
    [QUOTA_MEMBER] = 60,
    [QUOTA_CREATED] = 3600,
    [QUOTA_INVITED] = 3600,
    [QUOTA_CLAIMED] = 3600,
    [QUOTA_REPORTED] = 3600,
    [QUOTA_WRITTEN] = 30 * 24 * 3600,
    [QUOTA_CLAIMED_FROM] = 24 * 3600,
};

struct quota_entry {
    uint64_t key;
    uint64_t used_up_to_us[QUOTA_MEASURES];
};

int quota_init(struct quota *quota, struct memory *memory, const struct quota_limits *limits)
{
    *quota = (struct quota){.limits = *limits};
    uint32_t count = 0;
    for (unsigned of = 0; of < QUOTA_KINDS; of++) {
        const uint64_t *rate = limits->rate[of];
        quota->first[of] = count;
        count += rate[QUOTA_REQUESTS] != 0 || rate[QUOTA_BYTES] != 0 ? QUOTA_ENTRIES : 0;
    }
    if (count == 0) {
        return 0;
    }
    quota->entries = memory_allocate_zero(memory, count * sizeof(quota->entries[0]));
    return quota->entries != NULL ? 0 : -1;
}

void quota_clear(struct quota *quota, struct memory *memory)
{
    memory_release(memory, quota->entries);
    quota->entries = NULL;
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t owes_until(const struct quota_entry *entry)
{
    return later(entry->used_up_to_us[QUOTA_REQUESTS], entry->used_up_to_us[QUOTA_BYTES]);
}

/* Ids are hashes already; connections have numbers that follow each other. */
static struct quota_entry *entry_find(const struct quota *quota, enum quota_of of, uint64_t key)
{
    struct quota_entry *set =
        &quota->entries[quota->first[of] + key % (QUOTA_ENTRIES / WAYS) * WAYS];
    struct quota_entry *least = &set[0];
    for (unsigned i = 0; i < WAYS; i++) {
        if (set[i].key == key) {
            return &set[i];
        }
        if (owes_until(&set[i]) < owes_until(least)) {
            least = &set[i];
        }
    }
    *least = (struct quota_entry){.key = key};
    return least;
}

uint32_t quota_take(struct quota *quota, enum quota_of of, uint64_t who, uint32_t bytes,
                    uint64_t now_ms)
{
    COLUMBA_ASSERT(of < QUOTA_KINDS && periods_s[of] == 1);
    const uint64_t *per_s = quota->limits.rate[of];
    if (per_s[QUOTA_REQUESTS] == 0 && per_s[QUOTA_BYTES] == 0) {
        return 0;
    }
    COLUMBA_ASSERT(quota->entries != NULL);
    const uint64_t amounts[QUOTA_MEASURES] = {1, bytes};
    uint64_t used_up_to_us[QUOTA_MEASURES];
    uint64_t now_us = now_ms * US_PER_MS;
    uint64_t wait_us = 0;
    struct quota_entry *entry = entry_find(quota, of, who);
    for (unsigned i = 0; i < QUOTA_MEASURES; i++) {
        uint64_t from_us = later(entry->used_up_to_us[i], now_us);
        uint64_t burst_end_us = now_us + QUOTA_BURST_MS * US_PER_MS;
        /* What is larger than a burst has to be possible at some time, too. */
        wait_us = from_us >= burst_end_us ? later(wait_us, from_us - burst_end_us + 1) : wait_us;
        used_up_to_us[i] = per_s[i] == 0 ? 0 : from_us + amounts[i] * US_PER_S / per_s[i];
    }
    if (wait_us > 0) {
        return (uint32_t)(wait_us / US_PER_MS) + 1;
    }
    entry->used_up_to_us[QUOTA_REQUESTS] = used_up_to_us[QUOTA_REQUESTS];
    entry->used_up_to_us[QUOTA_BYTES] = used_up_to_us[QUOTA_BYTES];
    return 0;
}

/* In how many milliseconds it fits; if it is taken, the share is used up to *out_until_us. */
static uint32_t cost_wait_ms(const struct quota *quota, const struct quota_cost *cost,
                             const struct quota_entry *entry, uint64_t now_us,
                             uint64_t *out_until_us)
{
    uint64_t period_us = periods_s[cost->of] * (uint64_t)US_PER_S;
    uint64_t burst_us = later(period_us, QUOTA_BURST_MS * US_PER_MS);
    uint64_t cost_us = cost->count * period_us / quota->limits.rate[cost->of][QUOTA_REQUESTS];
    *out_until_us = later(entry->used_up_to_us[QUOTA_REQUESTS], now_us) + cost_us;
    uint64_t wait_us = later(*out_until_us - now_us, burst_us) - burst_us;
    return cost_us > burst_us ? QUOTA_NEVER : (uint32_t)((wait_us + US_PER_MS - 1) / US_PER_MS);
}

uint32_t quota_take_all(struct quota *quota, const struct quota_cost *costs, unsigned count,
                        uint64_t now_ms, enum quota_of *out_lacking)
{
    COLUMBA_ASSERT(count <= QUOTA_KINDS);
    struct quota_entry *entries[QUOTA_KINDS];
    uint64_t until_us[QUOTA_KINDS];
    unsigned limited = 0;
    uint32_t longest_ms = 0;
    for (const struct quota_cost *cost = costs; cost < costs + count; cost++) {
        if (cost->count == 0 || quota->limits.rate[cost->of][QUOTA_REQUESTS] == 0) {
            continue;
        }
        entries[limited] = entry_find(quota, cost->of, cost->who);
        uint32_t wait_ms =
            cost_wait_ms(quota, cost, entries[limited], now_ms * US_PER_MS, &until_us[limited]);
        limited++;
        if (wait_ms > longest_ms) {
            longest_ms = wait_ms;
            *out_lacking = cost->of;
        }
    }
    for (unsigned i = 0; longest_ms == 0 && i < limited; i++) {
        entries[i]->used_up_to_us[QUOTA_REQUESTS] = until_us[i];
    }
    return longest_ms;
}
