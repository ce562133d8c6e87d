#include "tests/unit/node/shell/backup/backup_stores.h"

#include <string.h>

#include "node/shell/backup/destination.h"
#include "node/shell/storage/ring_record.h"
#include "tests/unit/support/call_faults.h"

struct engine_rocksdb_options opened;
uint64_t room_asked;

static struct engine_table real;

static enum columba_error commit_or_fail(struct engine *engine, struct engine_batch *batch,
                                         bool sync)
{
    return fault_comes("commit") ? ERR_IO : real.commit(engine, batch, sync);
}

static enum columba_error flush_or_fail(struct engine *engine)
{
    return fault_comes("flush") ? ERR_IO : real.flush(engine);
}

static struct engine_batch *batch_or_none(struct engine *engine)
{
    return fault_comes("batch") ? NULL : real.batch_create(engine);
}

static bool is_full_or_not(struct engine *engine, uint64_t bytes)
{
    (void)engine;
    room_asked += bytes;
    return fault_comes("is_full");
}

enum columba_error __real_storage_open_to_fill(const struct config *config, const char *directory,
                                               struct engine **out_engine, char *out_text);
__typeof__(__real_storage_open_to_fill) __wrap_storage_open_to_fill;
enum columba_error __wrap_storage_open_to_fill(const struct config *config, const char *directory,
                                               struct engine **out_engine, char *out_text)
{
    static struct engine_table table;
    enum columba_error error = __real_storage_open_to_fill(config, directory, out_engine, out_text);
    if (error == COLUMBA_OK) {
        table = real = *(*out_engine)->table;
        table.commit = commit_or_fail;
        table.flush = flush_or_fail;
        table.batch_create = batch_or_none;
        table.is_full = is_full_or_not;
        (*out_engine)->table = &table;
    }
    return error;
}

static enum columba_error scan_or_fail(struct engine *engine, const struct engine_scan *scan)
{
    return fault_comes("scan") ? ERR_IO : real.scan(engine, scan);
}

__typeof__(storage_open_external) __real_storage_open_external, __wrap_storage_open_external;
enum columba_error __wrap_storage_open_external(const struct engine_rocksdb_options *options,
                                                struct external_tables *tables, bool is_to_read,
                                                struct engine **out_engine, char *out_text)
{
    static struct engine_table table;
    strcpy(out_text, "no");
    enum columba_error error =
        !is_to_read && fault_comes("store")
            ? ERR_IO
            : __real_storage_open_external(options, tables, is_to_read, out_engine, out_text);
    if (error == COLUMBA_OK) {
        table = real = *(*out_engine)->table;
        table.scan = scan_or_fail;
        table.flush = flush_or_fail;
        (*out_engine)->table = &table;
    }
    return error;
}

__typeof__(engine_rocksdb_open) __real_engine_rocksdb_open, __wrap_engine_rocksdb_open;
enum columba_error __wrap_engine_rocksdb_open(const struct engine_rocksdb_options *options,
                                              struct engine **out_engine, char *out_text)
{
    opened = *options;
    strcpy(out_text, "no");
    return fault_comes("store") ? ERR_IO
                                : __real_engine_rocksdb_open(options, out_engine, out_text);
}

__typeof__(destination_read) __real_destination_read, __wrap_destination_read;
bool __wrap_destination_read(struct s3 *s3, const char *path, uint64_t offset, size_t size,
                             uint8_t *out_bytes)
{
    return !fault_comes("pread") && __real_destination_read(s3, path, offset, size, out_bytes);
}

__typeof__(ring_record_make) __real_ring_record_make, __wrap_ring_record_make;
enum columba_error __wrap_ring_record_make(struct slice document, struct ring_record *out_record)
{
    return fault_comes("ring_record_make") ? ERR_NO_MEMORY
                                           : __real_ring_record_make(document, out_record);
}
