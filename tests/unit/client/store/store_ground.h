/*
 * What a store stands on, in the test's hands: the clocks, the network, the memory and the disk.
 * The linker puts store_ground.c in their places (client/CMakeLists.txt).
 */
#ifndef COLUMBA_TESTS_UNIT_STORE_GROUND_H
#define COLUMBA_TESTS_UNIT_STORE_GROUND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GROUND_LINKS_MAX 4
#define GROUND_BLOCKS_MAX 16384u

struct ground {
    uint64_t now_ms; /* of every clock but that which stands still while a device sleeps */
    bool is_offline;
    int links[GROUND_LINKS_MAX]; /* the far ends of connections; 0: none */
    /* The one that counts it down to 0 fails. */
    unsigned allocations_left;
    unsigned descriptors_left; /* that are made for connections, or watched */
    unsigned begins_left;      /* of transactions, also of those that only read … */
    int begin_error;           /* … with this code of SQLite's; 0: IOERR */
    unsigned commits_left;     /* of those that have something to write */
    bool is_full;              /* all of those fail */
    bool is_damaged;           /* so does every reading */
    bool is_busy;              /* another process is writing */
    int sync_error;            /* of every sync */
    bool is_spared;            /* for now nothing fails or is counted: it is the test that acts */
    unsigned blocks;           /* of memory, that were not freed */
    unsigned misrouted;        /* requests */
    size_t arena_bytes;        /* the most that one of a store's has held */
    unsigned statements;
    unsigned commits;
    unsigned syncs;
    char synced[32];          /* the first of them: L a log, F another file, D a folder */
    int64_t log_synced_bytes; /* how long a log was at its last one */
    /* The first statement that ran outside of a transaction, wrote in one that was begun to read,
     * or was left running at its end. */
    char stray[120];
};

extern struct ground ground;

struct columba_store;
/* Of a store's rows: none is another table's by chance, and each soon carries into its highest
 * byte. */
void numbers_begin_high(struct columba_store *store);

#endif
