/* What the parts of columba-fuzz-seeds share. */
#ifndef COLUMBA_TESTS_FUZZ_SEED_H
#define COLUMBA_TESTS_FUZZ_SEED_H

#include "base/slice.h"

#define SEED_MAX_BYTES 8192u

/* Makes the folder in which each target gets one of its name. */
void seed_directory_set(const char *path);
/* One more input for the target to begin with. */
void seed(const char *target, struct slice bytes);
/* The same, for a target whose first byte says what the others are. */
void seed_of_kind(const char *target, uint8_t kind, struct slice bytes);

void seeds_of_nodes(void);
void seeds_of_the_core(void);
void seeds_of_answers(void);
void seeds_of_devices(void);
void seeds_of_mls(void);
void seeds_of_the_gateway(void);

#endif
