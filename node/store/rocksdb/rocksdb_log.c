#include "node/store/rocksdb/rocksdb_log.h"

#include <string.h>
#include <time.h>

#include "base/bytes.h"
#include "base/wall_clock.h"
#include "node/store/rocksdb/rocksdb_status.h"

/* Sequence number and count. */
#define BATCH_HEADER_BYTES 12u
#define DATE_BYTES 12u
/* RocksDB's tag of log data and their size, then our mark; the Unix time in ms follows. */
static const uint8_t date_head[] = {0x03, DATE_BYTES, 'd', 'a', 't', 'e'};

void rocksdb_log_date(rocksdb_writebatch_t *writes)
{
    uint8_t date[DATE_BYTES] = "date";
    bytes_put_u64_be(date + 4, wall_clock_ms());
    rocksdb_writebatch_put_log_data(writes, (const char *)date, sizeof date);
}

/* False: it was written while no log was kept. */
static bool date_read(struct slice bytes, uint64_t *out_unix_ms)
{
    const size_t tail = sizeof date_head + sizeof(uint64_t);
    if (bytes.size < BATCH_HEADER_BYTES + tail ||
        memcmp(bytes.data + bytes.size - tail, date_head, sizeof date_head) != 0) {
        return false;
    }
    *out_unix_ms = bytes_get_u64_be(bytes.data + bytes.size - sizeof(uint64_t));
    return true;
}

/* `next`: the write that has to come now. RocksDB goes on behind a log that is gone. */
static enum columba_error commit_visit(rocksdb_wal_iterator_t *iterator,
                                       const struct engine_log_scan *scan, uint64_t *next)
{
    struct engine_commit commit;
    size_t size;
    enum columba_error error = ERR_NOT_FOUND;
    rocksdb_writebatch_t *writes = rocksdb_wal_iter_get_batch(iterator, &commit.first);
    const char *bytes = rocksdb_writebatch_data(writes, &size);
    commit.bytes = slice_of(bytes, size);
    if (commit.first == *next && date_read(commit.bytes, &commit.unix_ms)) {
        *next += (uint64_t)rocksdb_writebatch_count(writes);
        error = scan->visit(scan->context, &commit);
    }
    rocksdb_writebatch_destroy(writes);
    return error;
}

enum columba_error rocksdb_log_read(rocksdb_t *database, const struct engine_log_scan *scan)
{
    uint64_t next = scan->after + 1;
    char *errptr = NULL;
    if (scan->after >= scan->up_to) {
        return scan->after == scan->up_to ? COLUMBA_OK : ERR_NOT_FOUND;
    }
    rocksdb_wal_iterator_t *iterator = rocksdb_get_updates_since(database, next, NULL, &errptr);
    if (rocksdb_status_take(errptr, NULL) != COLUMBA_OK) {
        return ERR_NOT_FOUND;
    }
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK && next <= scan->up_to && rocksdb_wal_iter_valid(iterator)) {
        error = commit_visit(iterator, scan, &next);
        rocksdb_wal_iter_next(iterator);
    }
    rocksdb_wal_iter_destroy(iterator);
    return error == COLUMBA_OK && next <= scan->up_to ? ERR_NOT_FOUND : error;
}

enum columba_error rocksdb_log_apply(rocksdb_t *database, const struct engine_commit *commit)
{
    uint64_t next = rocksdb_get_latest_sequence_number(database) + 1;
    char *errptr = NULL;
    if (commit->first < next) {
        return COLUMBA_OK;
    }
    if (commit->first > next || commit->bytes.size < BATCH_HEADER_BYTES) {
        return ERR_CORRUPT;
    }
    rocksdb_writeoptions_t *options = rocksdb_writeoptions_create();
    rocksdb_writebatch_t *writes =
        rocksdb_writebatch_create_from((const char *)commit->bytes.data, commit->bytes.size);
    rocksdb_writeoptions_disable_WAL(options, 1);
    rocksdb_write(database, options, writes, &errptr);
    rocksdb_writebatch_destroy(writes);
    rocksdb_writeoptions_destroy(options);
    return rocksdb_status_take(errptr, NULL);
}
