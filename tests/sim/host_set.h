/* A set of hosts, by index. A zeroed one is empty. */
#ifndef COLUMBA_SIM_HOST_SET_H
#define COLUMBA_SIM_HOST_SET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/assert.h"

#define HOSTS_MAX 160U
_Static_assert(HOSTS_MAX < 255, "a host's address ends in one byte");

struct host_set {
    uint8_t bits[(HOSTS_MAX + 7) / 8];
    uint16_t count;
};

static inline bool host_set_has(const struct host_set *set, uint16_t host)
{
    COLUMBA_ASSERT(host < HOSTS_MAX);
    return (set->bits[host / 8] >> host % 8 & 1U) != 0;
}

static inline void host_set_add(struct host_set *set, uint16_t host)
{
    if (!host_set_has(set, host)) {
        set->bits[host / 8] |= (uint8_t)(1U << host % 8);
        set->count++;
    }
}

static inline void host_set_remove(struct host_set *set, uint16_t host)
{
    if (host_set_has(set, host)) {
        set->bits[host / 8] ^= (uint8_t)(1U << host % 8);
        set->count--;
    }
}

#endif
