#include "node/store/rocksdb/compaction/daily_flush.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "node/store/rocksdb/rocksdb_options.h"

#define INTERVAL_MS (UINT64_C(24) * 3600 * 1000)

static void memtable_flush(rocksdb_t *database, rocksdb_column_family_handle_t *family)
{
    char *errptr = NULL;
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    rocksdb_flush_cf(database, options, family, &errptr);
    rocksdb_flushoptions_destroy(options);
    rocksdb_free(errptr); /* as after any failed flush, the next commit reports it */
}

/* No table holds the empty key, so RocksDB only works out again which compactions are due. */
static void old_tables_find(rocksdb_t *database, rocksdb_column_family_handle_t *family)
{
    char *errptr = NULL;
    rocksdb_suggest_compact_range_cf(database, family, "", 0, "", 0, &errptr);
    rocksdb_free(errptr);
}

static bool has_only_level0(rocksdb_t *database, rocksdb_column_family_handle_t *family)
{
    /* The property is unknown beyond the last level. */
    for (unsigned level = 0;; level++) {
        char name[64];
        (void)snprintf(name, sizeof name, "rocksdb.num-files-at-level%u", level);
        char *count = rocksdb_property_value_cf(database, family, name);
        if (count == NULL) {
            return level > 0;
        }
        const bool is_empty = strcmp(count, "0") == 0;
        rocksdb_free(count);
        if (is_empty == (level == 0)) {
            return false;
        }
    }
}

static bool goes_on(void *context)
{
    struct daily_flush *flush = context;
    return !atomic_load(&flush->is_stopping);
}

static void level0_descend(struct daily_flush *flush, rocksdb_column_family_handle_t *family)
{
    char *errptr = NULL;
    if (has_only_level0(flush->database, family)) {
        rocksdb_upkeep_compact(flush->database, family, flush->rewrite, NULL, goes_on, flush,
                               &errptr);
    }
    rocksdb_free(errptr); /* the next day tries again */
}

static void *flush_run(void *context)
{
    struct daily_flush *flush = context;
    for (unsigned i = 0; i < SPACES; i++) {
        if (!flush->is_disk_full) {
            memtable_flush(flush->database, flush->families[i]);
            level0_descend(flush, flush->families[i]);
        }
        old_tables_find(flush->database, flush->families[i]);
    }
    atomic_store(&flush->is_running, false);
    return NULL;
}

void daily_flush_tick(struct daily_flush *flush, uint64_t unix_ms, bool is_disk_full)
{
    COLUMBA_ASSERT(flush->database != NULL);
    /* Opening the store has flushed it, so the first day starts with the first known time. */
    if (unix_ms != 0 && (flush->last_ms == 0 || unix_ms < flush->last_ms)) {
        flush->last_ms = unix_ms;
    }
    if (unix_ms == 0 || unix_ms - flush->last_ms < INTERVAL_MS || atomic_load(&flush->is_running)) {
        return;
    }
    daily_flush_join(flush);
    flush->is_disk_full = is_disk_full;
    atomic_store(&flush->is_running, true);
    if (pthread_create(&flush->thread, NULL, flush_run, flush) != 0) {
        atomic_store(&flush->is_running, false); /* the next tick tries again */
        return;
    }
    flush->has_thread = true;
    flush->last_ms = unix_ms;
}

void daily_flush_join(struct daily_flush *flush)
{
    if (flush->has_thread) {
        atomic_store(&flush->is_stopping, true);
        pthread_join(flush->thread, NULL);
        atomic_store(&flush->is_stopping, false);
        flush->has_thread = false;
    }
    COLUMBA_ASSERT(!atomic_load(&flush->is_running));
}
