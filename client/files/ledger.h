/*
 * The ledger has a row for each uploaded file:
 *
 *   table "mls ledger", partition: a shard (1 byte), row: the owner's id and the file's id
 *   "bytes"         u64
 *   "upload"        [place u8][began_ms u64][unsent_s u32][the owner's name]
 *   "conversation"  its name
 *   "message"       its id, once that is known
 *
 * Users can reach no "mls" partition with so short a key, and exports omit it (proto/sharing.h).
 */
#ifndef COLUMBA_CLIENT_FILES_LEDGER_H
#define COLUMBA_CLIENT_FILES_LEDGER_H

#include "client/files/job.h"
#include "client/secure/attachments/attachment.h"

/* Spreads the rows over the nodes. A sweep reads every shard. */
#define LEDGER_SHARDS 64U
#define LEDGER_KEY_BYTES (2U * ID_BYTES)

struct ledger_entry {
    struct attachment file; /* the ledger has its id, owner, size and place */
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    struct id message; /* zero: not known */
    uint64_t began_ms;
    uint32_t unsent_s;
};

/* The rows that are still to be read: those of one shard that begin with a prefix. */
struct ledger_range {
    uint8_t shard;
    uint8_t prefix[LEDGER_KEY_BYTES];
    size_t prefix_bytes;
    uint8_t cursor[COLUMBA_ROW_KEY_MAX_BYTES];
    size_t cursor_bytes;
};

/* `file` NULL: all of the owner's. */
struct ledger_range ledger_range_of(const char *owner, const struct id *file);
/* `limit` 0: full pages with only the sizes. */
struct columba_future *ledger_scan(const struct file_job *job, const struct ledger_range *range,
                                   uint32_t limit);
/* False: the page was the last. */
bool ledger_range_advance(struct ledger_range *range, const struct columba_row_page *page);
uint64_t ledger_row_bytes(const struct columba_row *row);
/* False: the row is not an entry. */
bool ledger_row_read(const struct columba_row *row, struct ledger_entry *out_entry);

/* Without a message, it keeps the one that the row has. */
struct columba_future *ledger_put(const struct file_job *job, const struct ledger_entry *entry);
struct columba_future *ledger_delete(const struct file_job *job, const struct attachment *file);

#endif
