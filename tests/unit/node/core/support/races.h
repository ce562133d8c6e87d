/*
 * Random races of three cores: a seed decides what happens next, so each can be played again.
 *
 *     test_NAME                 as many as the test is made of
 *     test_NAME SEED            one, with what happens in it
 *     test_NAME SEED COUNT
 */
#ifndef COLUMBA_TESTS_UNIT_RACES_H
#define COLUMBA_TESTS_UNIT_RACES_H

#include <stdint.h>
#include <stdio.h>

struct race_world;
struct random;

/* Plays one; returns what is wrong, or NULL. `tried` grows by how often it met what the test is
 * about. */
typedef const char *race_play(uint64_t seed, FILE *trace, uint64_t *tried);

void races_choose(int argc, char **argv, uint64_t count);
/* Fails the test at the first race that shows something, and if each met less than `tried_min` on
 * average. */
void races_play(race_play *play, uint64_t tried_min);

/* One of all that is under way, if anything is. */
void race_deliver_any(struct race_world *world, struct random *random);
void race_lose_any(struct race_world *world, struct random *random);

#endif
