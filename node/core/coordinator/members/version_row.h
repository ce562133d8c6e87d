/*
 * Coordinators cache a conversation's members and settings until its membership version rises, so
 * a mutation that changes them must carry this row.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_VERSION_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_VERSION_ROW_H

#include "node/store/row/row.h"

/* Packed, at most. */
#define VERSION_ROW_BYTES 32u

static inline void version_row_write(struct writer *packed, uint64_t version)
{
    uint8_t buffer[VERSION_ROW_BYTES];
    uint8_t value[sizeof(version)];
    struct row_writer row;
    bytes_put_u64_be(value, version);
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                                         .value = slice_of(value, sizeof(value))});
    packed_row_write(
        packed, &(struct packed_row){.table = TABLE_CONVERSATION, .row = row_writer_done(&row)});
}

#endif
