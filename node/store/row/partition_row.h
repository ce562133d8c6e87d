/*
 * The PARTITION row, which follows the WIDE rows of a partition and says what they belong to.
 *
 *   NAME     [table's name][0][partition's key], stamped with about the time of the last write
 *   SINCE    stamped as the first write that brought the name
 *   CLEARED  stamped as the last truncation or drop that has finished with this partition
 */
#ifndef COLUMBA_NODE_STORE_PARTITION_ROW_H
#define COLUMBA_NODE_STORE_PARTITION_ROW_H

#include "node/store/row/row.h"

/* What a row takes besides its name. */
#define PARTITION_ROW_HEAD_BYTES 48U

/* A stamp of 0 stands for a cell that is absent. */
struct partition_row {
    struct slice name;
    uint64_t name_stamp;
    uint64_t since;
    uint64_t cleared;
    bool is_kept; /* with `cleared`: its table stays listed although it is empty */
};

/* A view. An empty row has no cells. */
struct partition_row partition_row_decode(struct slice row);
/* `buffer` has room for PARTITION_ROW_HEAD_BYTES and the name. */
struct slice partition_row_encode(const struct partition_row *partition, uint8_t *buffer);
/* Whether the row names one of these tables: [name sized]*. */
bool partition_row_is_of(struct slice row, struct slice tables);

#endif
