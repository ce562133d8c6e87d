/*
 * columba-fuzz-seeds DIRECTORY: inputs for each fuzz target to begin with, in a folder of the
 * target's name. They are made, not kept: a change of a format changes them too. A target without
 * any fails in cluster-scripts/test.
 */
#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "tests/fuzz/seed.h"

int main(int argc, char **argv)
{
    if (argc != 2) {
        fprintf(stderr, "usage: columba-fuzz-seeds DIRECTORY\n");
        return 1;
    }
    COLUMBA_ASSERT(sodium_init() >= 0);
    seed_directory_set(argv[1]);
    seeds_of_nodes();
    seeds_of_the_core();
    seeds_of_answers();
    seeds_of_devices();
    seeds_of_mls();
    seeds_of_the_gateway();
    return 0;
}
