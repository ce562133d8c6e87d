/*
 * Reads parts of a destination's files, and turns sequential small reads into few large ones.
 *
 * Each sequence of adjacent reads has a window, which fetches half as much ahead as the sequence
 * has read. So at most a third of the fetched bytes is wasted, however short the sequences are.
 */
#ifndef COLUMBA_NODE_SHELL_READ_AHEAD_H
#define COLUMBA_NODE_SHELL_READ_AHEAD_H

#include <pthread.h>

#include "node/shell/backup/destination.h"

/* A merge follows up to about 40 tables in each replica's part. */
#define READ_WINDOWS 256U

struct read_window {
    uint64_t file; /* its id; 0: the window is unused */
    uint64_t sequence_begin;
    uint64_t offset;
    size_t size;
    uint8_t *bytes;
    uint64_t used_at;
};

struct read_ahead {
    pthread_mutex_t mutex; /* callers hold it, because RocksDB also reads on its own threads */
    struct s3 s3;
    uint64_t last_id; /* that was given to a file */
    uint64_t reads;
    size_t held_bytes;
    struct read_window windows[READ_WINDOWS];
};

struct read_file {
    uint64_t id;
    const char *path;
    uint64_t bytes;
    bool is_local; /* not in an object store */
};

void read_ahead_init(struct read_ahead *reader, const struct config *config);
/* The bytes must be within the file. False: errno. */
bool read_ahead_get(struct read_ahead *reader, const struct read_file *file, uint64_t offset,
                    size_t size, uint8_t *out_bytes);
void read_ahead_clear(struct read_ahead *reader);

#endif
