/*
 * Rows of an application's own, whatever goes wrong: some players put, remove and scan the same few
 * rows through all hosts, and repeat what got no answer with the same stamp. What they are told has
 * to fit together (wide_history.h).
 */
#ifndef COLUMBA_SIM_WIDE_H
#define COLUMBA_SIM_WIDE_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/world.h"

struct wide_players;

/* NULL: none in this seed. */
struct wide_players *wide_create(struct world *world, uint32_t endpoint, uint16_t keyspace);
void wide_destroy(struct wide_players *players);
void wide_start(struct wide_players *players);
/* When all is calm: everything is read through each host, at ALL. */
void wide_audit(struct wide_players *players);
bool wide_is_done(const struct wide_players *players);

#endif
