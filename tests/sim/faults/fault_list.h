/*
 * The faults of a seed, numbered from 1, so that the seed can run again with only some of them.
 *
 * A first run writes down where the nemesis' stream of chance stood around each fault. Later runs
 * put the stream there again, so leaving one fault out changes neither the time, the kind nor the
 * victim of any other.
 */
#ifndef COLUMBA_SIM_FAULT_LIST_H
#define COLUMBA_SIM_FAULT_LIST_H

#include "tests/sim/random.h"

/* Three virtual hours of the worst weather. Later faults are not listed, and always strike. */
#define FAULT_LIST_MAX 16384u

struct listed_fault {
    struct random before;
    struct random after;
    const char *name; /* static */
    uint64_t at_us;
    bool is_left_out;
};

struct fault_list {
    bool is_replayed; /* else it is being written */
    uint32_t count;
    struct listed_fault faults[FAULT_LIST_MAX];
};

#endif
