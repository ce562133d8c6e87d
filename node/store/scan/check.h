/*
 * Reads everything in a store and compares checksums: RocksDB's of every block, and the form that
 * each row must have. What is damaged is told place by place, and the rest is read all the same.
 * Where the rows are whole, the files are read once more, for the bytes that no row needs.
 */
#ifndef COLUMBA_NODE_STORE_CHECK_H
#define COLUMBA_NODE_STORE_CHECK_H

#include "node/store/engine/engine.h"

struct check_result {
    uint64_t rows;
    uint64_t bytes;      /* of keys and values */
    uint64_t file_bytes; /* that were read once more */
    uint64_t damaged;    /* places */
};

/* How far a check has come: the rows of so many thousandths are read. */
struct check_place {
    uint32_t permille;
    struct check_result result;
};

struct check_watch {
    void *context;
    struct check_place from; /* one that `reached` was told, or zero */
    /* With file and range. */
    void (*damaged)(void *context, const char *text);
    /* Now and then. False: stop here. */
    bool (*progress)(void *context, uint32_t permille, const struct check_result *so_far);
    /* A later check may begin here. May be NULL, as `progress`. */
    void (*reached)(void *context, const struct check_place *place);
};

/* ERR_CANCELLED: `progress` said so. ERR_IO, …: something other than damage ended it. */
enum columba_error check_store(struct engine *engine, const struct check_watch *watch,
                               struct check_result *out_result);

#endif
