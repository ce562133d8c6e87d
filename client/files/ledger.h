/*
 * The ledger has a row for each file (proto/file_rows.h), with these columns:
 *
 *   "bytes"    u64
 *   "upload"   [place u8][began_ms u64][unsent_s u32][the owner's name]
 *   "to"       the conversation that the upload has named, if any
 *   "expires"  u64 Unix ms, if the file has a TTL
 *
 * Rows of 0.3.0 have "conversation" in place of "to", and may have "message", the first one with
 * the file. Its sweeps know no references, and skip the rows that lack "conversation".
 */
#ifndef COLUMBA_CLIENT_FILES_LEDGER_H
#define COLUMBA_CLIENT_FILES_LEDGER_H

#include "client/files/attachment.h"
#include "client/files/job.h"
#include "proto/file_rows.h"

struct ledger_entry {
    struct attachment file; /* the ledger has its id, owner, size and place */
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    uint64_t began_ms;
    uint32_t unsent_s;
    uint64_t expires_ms;     /* 0: never */
    uint64_t first_check_ms; /* for a claim, and not stored; 0: when it is overdue */
    bool is_from_device;
    bool predates_references;
    struct id message; /* of one that predates them; zero: not known */
};

/* A scan from `first` on, of the rows whose key begins as that of `last`, or sorts before it. */
struct row_cursor {
    struct file_row first;
    struct file_row last;
    uint8_t next[COLUMBA_ROW_KEY_MAX_BYTES];
    size_t next_bytes;
    bool is_done;
};

/* The rows whose key has the first `prefix_bytes` of this one's. */
struct row_cursor row_cursor_of(struct file_row row, size_t prefix_bytes);
struct columba_future *row_cursor_read(const struct file_job *job, const struct row_cursor *cursor,
                                       uint32_t limit, const struct columba_call *call);
/* Takes the job's response to that read. */
const struct columba_row_page *row_cursor_advance(const struct file_job *job,
                                                  struct row_cursor *cursor);
/* It points into `row`. */
struct columba_row_write row_write_of(const struct file_row *row,
                                      const struct columba_row_column *columns, size_t count);
/* NULL: the row lacks it, or is NULL. */
const struct columba_row_column *row_column(const struct columba_row *row, const char *name);
struct slice row_value(const struct columba_row *row, const char *name);
struct columba_future *row_delete(const struct file_job *job, struct file_row row);

struct file_id file_id_of(const struct attachment *file);
/* What a file counts toward the quota. */
uint64_t ledger_charge(uint64_t bytes);
/* False: the row is no entry. Users write some, so nothing in it is taken on trust. */
bool ledger_row_read(const struct columba_row *row, struct ledger_entry *out_entry);
/* Sets what a URL says of the file. */
void ledger_entry_address(struct ledger_entry *entry, const struct file_address *file);
struct file_row ledger_row_of(const struct ledger_entry *entry);
uint64_t ledger_overdue_ms(const struct ledger_entry *entry);
/* An application of 0.6.0 may have an attachment's URL where no sweep sees it, such as in a text.
 */
bool ledger_keeps_unused(const struct ledger_entry *entry);
struct columba_future *ledger_put(const struct file_job *job, const struct ledger_entry *entry);
struct columba_future *references_clear(const struct file_job *job, const struct file_id *file);
/* Has the first sweep after `due_ms` check the file, or with `deletes` remove it. */
struct columba_future *ledger_schedule(const struct file_job *job, const struct attachment *file,
                                       uint64_t due_ms, bool deletes);

#endif
