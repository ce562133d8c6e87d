/* An operator's repair before cluster format 22, pair by pair. Since then, see scrub_order.h. */
#ifndef COLUMBA_NODE_CORE_TASK_ORDERS_H
#define COLUMBA_NODE_CORE_TASK_ORDERS_H

#include "node/core/task/repair/repair_map.h"
#include "node/core/task/repair/scrub_report.h"

/* By tokens, as in repair.h. */
void orders_add(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
struct scrub_backlog orders_backlog(const struct core *core);

void repair_map_order(struct repair_map *map, const struct changes *pieces, uint64_t unix_ms);
void repair_map_order_tables(struct repair_map *map, const struct changes *pieces, uint64_t tables);
void repair_map_order_drop(struct repair_map *map);
/* How many pieces are to be compared with the node because of an order. */
uint32_t repair_map_ordered(const struct repair_map *map, uint16_t node);

#endif
