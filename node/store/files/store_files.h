/*
 * Which files of a store hold rows or their keys, and are encrypted where there are data keys:
 * tables, logs (also those that are kept, in archive/) and manifests. The others tell of the store
 * alone: CURRENT, IDENTITY, OPTIONS-n, LOG (the options again), LOCK, FORMAT, KEYS and DURABLE.
 *
 * Read by C++ too (rocksdb_files.cc).
 */
#ifndef COLUMBA_NODE_STORE_STORE_FILES_H
#define COLUMBA_NODE_STORE_STORE_FILES_H

#include "base/data_keys.h"
#include "base/error.h"

bool store_file_holds_rows(const char *path);
/* One of those that never change. */
bool store_file_is_table(const char *path);

/* Each of them, until `visit` returns false. False: it did, or the folder cannot be read (errno).
 * A store that is open may have deleted a file by then. */
typedef bool store_file_visit(void *context, const char *path);
bool store_files_each(const char *directory, store_file_visit *visit, void *context);
/* The same without the logs that are kept: what an opening store may read. */
bool store_files_each_live(const char *directory, store_file_visit *visit, void *context);

/*
 * Before a store is opened: is the key of every file among these (NULL: none)? RocksDB would take
 * a file that it cannot decrypt for a damaged one, and a damaged store is written anew without it.
 * ERR_WRONG_KEY, ERR_NEWER_FORMAT, ERR_IO: out_text (ENGINE_TEXT_MAX_BYTES) says what to do.
 */
enum columba_error store_files_check(const char *directory, const struct data_keys *keys,
                                     char *out_text);
/*
 * The same before a store is opened for writing, but it reads the headers of tables only if the
 * keys have changed since the last time: a large store has tens of thousands. Any opening under
 * another key leaves a manifest under that key, and manifests and logs are always checked.
 */
enum columba_error store_files_admit(const char *directory, const struct data_keys *keys,
                                     char *out_text);

/* Deletes the obsolete files that RocksDB has not finished deleting. The store must be closed. */
void store_files_trash_remove(const char *directory);

#endif
