/*
 * Values that change by compare-and-set, whatever goes wrong: some players read and change the same
 * few registers through all hosts, and repeat what got no answer under the same id. What they are
 * told has to be linearizable: each answer is held against those before it
 * (register_history.h), and in the end an order of all is searched for (linearity.h).
 * They also change one row on conditions, which they do not repeat (row_history.h).
 */
#ifndef COLUMBA_SIM_REGISTERS_H
#define COLUMBA_SIM_REGISTERS_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/world.h"

struct register_players;

/* NULL: none in this seed. */
struct register_players *registers_create(struct world *world, uint32_t endpoint,
                                          uint16_t keyspace);
void registers_destroy(struct register_players *players);
void registers_start(struct register_players *players);
/* When all is calm: each register is read through each host. */
void registers_audit(struct register_players *players);
/* When that is done. */
void registers_check(struct register_players *players);
bool registers_are_done(const struct register_players *players);

#endif
