/*
 * A journal: the commits of a store between two backups, as one file of the later one. With it the
 * earlier one can be rolled forward to any moment between them.
 *
 *   ([first write u64][Unix time, ms u64][size u32][the engine's bytes])*      big-endian
 *
 * Its hash and its format are the manifest's. Where the node has data keys it is encrypted like the
 * store's files (node/store/files/file_cipher.h).
 */
#ifndef COLUMBA_NODE_SHELL_JOURNAL_H
#define COLUMBA_NODE_SHELL_JOURNAL_H

#include <stdio.h>

#include "node/store/engine/engine.h"
#include "node/store/files/file_cipher.h"

/* Among a manifest's files. */
#define JOURNAL_NAME "JOURNAL"

struct journal {
    FILE *file;
    struct file_cipher cipher; /* to read it: from file_cipher_open */
};

/* Its file is empty; `keys` may be NULL. False: errno, as of the next. */
bool journal_begin(struct journal *journal, const struct data_keys *keys);
bool journal_append(struct journal *journal, const struct engine_commit *commit);
/* Applies the commits in front of the first one that is dated behind `until_ms`.
 * ERR_CORRUPT: it is no journal, or does not go on where the store ends; ERR_IO, ERR_NO_MEMORY. */
enum columba_error journal_replay(const struct journal *journal, struct engine *engine,
                                  uint64_t until_ms);

#endif
