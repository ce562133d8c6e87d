/*
 * Writes to several rows of one partition, as a WIDE_WRITE carries them:
 *
 *   [key sized][removal u8][columns sized]
 *
 * one after the other, in ascending order of their keys, each key once.
 */
#ifndef COLUMBA_PROTO_WIDE_BATCH_H
#define COLUMBA_PROTO_WIDE_BATCH_H

#include "base/cursor.h"
#include "base/limits.h"

/* A replica locks and reads each of them before it writes any. */
#define WIDE_BATCH_ROWS_MAX 100U
/* Of all keys and columns. As stored rows they are still far from WRITE_MAX_BYTES. */
#define WIDE_BATCH_MAX_BYTES ((size_t)256 * KIB)
/* An upper bound of what is encoded for a row besides its key and columns. */
#define WIDE_BATCH_HEAD_BYTES 8U

struct wide_batch_row {
    struct slice key;
    uint8_t removal;      /* enum wide_removal */
    struct slice columns; /* wide.h */
};

void wide_batch_write(struct writer *writer, const struct wide_batch_row *row);
/* A view. False at the end, and with reader->failed for malformed bytes. */
bool wide_batch_next(struct reader *reader, struct wide_batch_row *out_row);

#endif
