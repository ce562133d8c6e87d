/*
 * With `--with healing` an administrator is at work in the bad weather: has the hints of a host
 * dropped, so that comparisons have to bring what they held; orders repairs of some tables, of a
 * range or of everything, and aborts them. No rule is relaxed for any of it.
 */
#ifndef COLUMBA_SIM_ORDERS_H
#define COLUMBA_SIM_ORDERS_H

#include <stdint.h>

struct world;

void orders_start(struct world *world, uint64_t for_us);

#endif
