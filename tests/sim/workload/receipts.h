/*
 * Receipts, told at once: when all is calm, another member of a conversation gets the messages up
 * to one, or reads them, and the devices that listen have to hear of it within a second. In bad
 * weather they may be lost on the way, for nobody stores them; what is told then must have been
 * marked (listener.h).
 */
#ifndef COLUMBA_SIM_RECEIPTS_H
#define COLUMBA_SIM_RECEIPTS_H

#include <stdbool.h>
#include <stdint.h>

struct receipts;
struct world;

struct receipts *receipts_create(struct world *world, uint32_t endpoint);
void receipts_destroy(struct receipts *receipts);
/* Once every listener is complete. */
void receipts_start(struct receipts *receipts);
bool receipts_are_done(const struct receipts *receipts);

#endif
