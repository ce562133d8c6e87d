#include "races.h"

#include <limits.h>
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/random.h"
#include "race_world.h"
#include "tests/unit/support/rounds.h"

static uint64_t seed_first = 1;
static uint64_t races;

void races_choose(int argc, char **argv, uint64_t count)
{
    seed_first = argc > 1 ? strtoull(argv[1], NULL, 10) : seed_first;
    races = argc > 2 ? strtoull(argv[2], NULL, 10) : argc > 1 ? 1 : ROUNDS_OF(count);
    /* Cores come and go: their memory is kept, not given back and faulted in each time. */
    mallopt(M_MMAP_THRESHOLD, INT_MAX);
    mallopt(M_TRIM_THRESHOLD, INT_MAX);
}

void races_play(race_play *play, uint64_t tried_min)
{
    uint64_t tried = 0;
    for (uint64_t i = 0; i < races; i++) {
        const char *problem = play(seed_first + i, races == 1 ? stdout : NULL, &tried);
        if (problem != NULL) {
            fail_msg("seed %llu: %s", (unsigned long long)(seed_first + i), problem);
        }
    }
    assert_true(races == 1 || tried > tried_min * races);
}

void race_deliver_any(struct race_world *world, struct random *random)
{
    uint32_t parcels = race_parcels(world);
    if (parcels > 0) {
        race_deliver(world, (uint32_t)random_below(random, parcels));
    }
}

void race_lose_any(struct race_world *world, struct random *random)
{
    uint32_t parcels = race_parcels(world);
    if (parcels > 0) {
        race_lose(world, (uint32_t)random_below(random, parcels));
    }
}
