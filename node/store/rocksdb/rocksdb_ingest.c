#include "node/store/rocksdb/rocksdb_ingest.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/store/files/store_files.h"
#include "node/store/rocksdb/hooks/rocksdb_write_back.h"

struct addition {
    struct rocksdb_ingest *ingest;
    char *errptr;
};

void rocksdb_ingest_discard(const char *directory)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" INGESTED_TABLE_NAME, directory);
    (void)unlink(path);
}

void rocksdb_ingest_init(struct rocksdb_ingest *ingest, rocksdb_t *database,
                         const rocksdb_options_t *options, const char *directory)
{
    *ingest = (struct rocksdb_ingest){.database = database, .options = options};
    (void)snprintf(ingest->path, sizeof ingest->path, "%s/" INGESTED_TABLE_NAME, directory);
}

void rocksdb_ingest_clear(struct rocksdb_ingest *ingest)
{
    if (ingest->writer != NULL) {
        rocksdb_sstfilewriter_destroy(ingest->writer);
        ingest->writer = NULL;
        (void)unlink(ingest->path);
    }
}

static char *table_begin(struct rocksdb_ingest *ingest)
{
    COLUMBA_ASSERT(ingest->database != NULL && ingest->writer == NULL);
    COLUMBA_ASSERT(store_file_is_table(ingest->path)); /* or it would not be encrypted */
    char *errptr = NULL;
    rocksdb_envoptions_t *file_options = rocksdb_envoptions_create();
    ingest->writer = rocksdb_sstfilewriter_create(file_options, ingest->options);
    rocksdb_envoptions_destroy(file_options);
    /* The name may still be a second link to a live table, which must not be truncated. */
    (void)unlink(ingest->path);
    rocksdb_sstfilewriter_open(ingest->writer, ingest->path, &errptr);
    return errptr;
}

static void row_add(void *context, const char *key, size_t key_size, const char *row,
                    size_t row_size)
{
    struct addition *addition = context;
    struct rocksdb_ingest *ingest = addition->ingest;
    COLUMBA_ASSERT(key_size <= sizeof ingest->last.bytes);
    const bool ascends = slice_compare(key_slice(&ingest->last), slice_of(key, key_size)) < 0;
    if (addition->errptr == NULL && !ascends) {
        addition->errptr = rocksdb_ingest_end(ingest);
    }
    if (addition->errptr == NULL && ingest->writer == NULL) {
        addition->errptr = table_begin(ingest);
    }
    if (addition->errptr == NULL) {
        rocksdb_sstfilewriter_merge(ingest->writer, key, key_size, row, row_size,
                                    &addition->errptr);
    }
    memcpy(ingest->last.bytes, key, key_size);
    ingest->last.size = (uint8_t)key_size;
}

char *rocksdb_ingest_add(struct rocksdb_ingest *ingest, rocksdb_writebatch_t *rows)
{
    struct addition addition = {.ingest = ingest};
    rocksdb_writebatch_iterate(rows, &addition, row_add, NULL);
    return addition.errptr;
}

static char *table_link(struct rocksdb_ingest *ingest)
{
    char *errptr = NULL;
    const char *const path = ingest->path;
    rocksdb_ingestexternalfileoptions_t *options = rocksdb_ingestexternalfileoptions_create();
    rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
    const int table = open(path, O_RDONLY | O_CLOEXEC);
    rocksdb_ingest_external_file(ingest->database, &path, 1, options, &errptr);
    if (table >= 0) {
        /* RocksDB has its checksum now, and the next table can use the same pages. */
        (void)posix_fadvise(table, 0, 0, POSIX_FADV_DONTNEED);
        close(table);
    }
    rocksdb_ingestexternalfileoptions_destroy(options);
    return errptr;
}

char *rocksdb_ingest_end(struct rocksdb_ingest *ingest)
{
    char *errptr = NULL;
    if (ingest->writer == NULL) {
        return NULL;
    }
    rocksdb_sstfilewriter_finish(ingest->writer, &errptr);
    if (errptr == NULL) {
        errptr = table_link(ingest);
    }
    rocksdb_ingest_clear(ingest);
    return errptr;
}
