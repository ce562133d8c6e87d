/*
 * The simulator's only source of chance: every stream follows from the run's seed and the stream's
 * number, so that what one part draws does not move what another part gets.
 */
#ifndef COLUMBA_SIM_RANDOM_H
#define COLUMBA_SIM_RANDOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/random.h"

/* One for each part that draws; hosts and callers add their index to theirs. */
enum random_stream {
    STREAM_WORLD = 1,
    STREAM_NETWORK = 2,
    STREAM_NEMESIS = 3,
    STREAM_IMPORTER = 4,
    STREAM_CLUB = 7,
    STREAM_PUSHES = 8,
    STREAM_REGISTERS = 9,
    STREAM_WIDE = 10,
    STREAM_RINGS = 11,
    STREAM_PESTS = 12,
    STREAM_ORDERS = 13,
    STREAM_FOLLOWER = 30,
    STREAM_ERASER = 31,
    STREAM_CIRCLE = 20,
    STREAM_KEYS = 21,
    STREAM_DECEIT = 22,
    STREAM_LATE = 40,
    STREAM_FOUNDERS = 43,
    STREAM_REACTIONS = 45,
    STREAM_COMMUNITY = 50,
    STREAM_UPLOADERS = 60,
    STREAM_COPIES = 70,
    STREAM_TURNCOAT = 71,
    STREAM_SETS = 75,
    STREAM_TABLES = 80,
    STREAM_OUTAGES = 81,
    STREAM_OUTCAST = 87,
    STREAM_HOST = 1000,
    STREAM_ACTOR = 2000,
    STREAM_AGENT = 3000,
    STREAM_CHANGES = 4000,
    STREAM_LISTENER = 5000,
    STREAM_REDRAWS = 6000,
    STREAM_TEARS = 7000,
    STREAM_IMPOSTOR = 9000,
};

void random_stream(struct random *random, uint64_t seed, uint64_t stream);
/* 0 … bound - 1; bound must not be 0, and may be beyond 32 bits. */
uint64_t random_under(struct random *random, uint64_t bound);
/* low … high, both included. */
uint64_t random_between(struct random *random, uint64_t low, uint64_t high);
/* True `permille` times of a thousand. */
bool random_chance(struct random *random, uint32_t permille);
/* Exponential with this mean, cut at twenty times the mean. */
uint64_t random_exponential(struct random *random, uint64_t mean);
void random_bytes(struct random *random, void *out, size_t size);

#endif
