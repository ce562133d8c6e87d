#include "tests/sim/random.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"

void random_stream(struct random *random, uint64_t seed, uint64_t stream)
{
    random_init(random, random_split(&seed) ^ stream);
}

uint64_t random_under(struct random *random, uint64_t bound)
{
    COLUMBA_ASSERT(bound > 0);
    return (uint64_t)(((unsigned __int128)random_next(random) * bound) >> 64);
}

uint64_t random_between(struct random *random, uint64_t low, uint64_t high)
{
    COLUMBA_ASSERT(low <= high && high - low < UINT64_MAX);
    return low + random_under(random, high - low + 1);
}

bool random_chance(struct random *random, uint32_t permille)
{
    return random_under(random, 1000) < permille;
}

uint64_t random_exponential(struct random *random, uint64_t mean)
{
    double uniform = (double)((random_next(random) >> 11) + 1) * 0x1.0p-53;
    double value = -log(uniform) * (double)mean;
    double cut = 20.0 * (double)mean;
    return (uint64_t)(value < cut ? value : cut);
}

void random_bytes(struct random *random, void *out, size_t size)
{
    uint8_t *at = out;
    while (size > 0) {
        uint64_t word = random_next(random);
        size_t part = size < sizeof word ? size : sizeof word;
        memcpy(at, &word, part);
        at += part;
        size -= part;
    }
}
