/*
 * The extra `tables`: some players write batches to a table and read it, through all hosts, while
 * another truncates and drops it and sends late copies of that. What they are told has to fit
 * together (table_history.h).
 */
#ifndef COLUMBA_SIM_TABLES_H
#define COLUMBA_SIM_TABLES_H

#include "tests/sim/world.h"

/* NULL: none in this seed. The other functions accept that. */
struct table_players *tables_create(struct world *world, uint32_t endpoint);
void tables_destroy(struct table_players *players);
void tables_start(struct table_players *players);
/* When all is calm: each partition is read at ALL. */
void tables_audit(struct table_players *players);
bool tables_are_done(const struct table_players *players);

#endif
