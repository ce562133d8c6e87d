/*
 * Whose data a node has: its data directory's id, made with the directory. The others remember, for
 * each node, which directory it had; one that comes up under a known name with another or an empty
 * directory lacks what it had acknowledged, and must not be counted as a replica: a quorum with it
 * would not meet the quorums before.
 *
 * The id is a UUIDv7, so of two directories it tells which was made later: one that was put in
 * another's place on purpose is taken, and the one before never again. So what is remembered must
 * not be moved by whoever can reach a port: nobody takes the place of a node that is there, and no
 * directory is from the future, above which no later one could come.
 */
#ifndef COLUMBA_NODE_STORE_DATA_IDENTITY_H
#define COLUMBA_NODE_STORE_DATA_IDENTITY_H

#include <stdbool.h>

#include "base/id.h"

struct data_identity {
    struct id id;      /* zero: none */
    bool accepts_loss; /* made on purpose in place of another whose data are lost */
};

enum identity_verdict {
    IDENTITY_KNOWN,    /* the one it had */
    IDENTITY_FIRST,    /* none was known: to be remembered before the node is counted */
    IDENTITY_REPLACED, /* another, on purpose: to be remembered before the node is counted */
    IDENTITY_WIPED,    /* another: not to be counted */
    IDENTITY_AHEAD,    /* not known, and made by a clock that is ahead: not yet to be counted */
    IDENTITY_TAKEN,    /* another, on purpose, but the one it had is connected: not believed */
};

/* What the node that judges knows besides. */
struct identity_witness {
    uint64_t unix_ms;
    bool is_connected; /* the node with the directory that is remembered */
};

/* A directory made by a clock that was ahead gets another date, and stays the same one. */
bool data_identity_is_ahead(const struct id *id, uint64_t unix_ms);
struct id data_identity_dated(const struct id *id, uint64_t unix_ms);
bool data_identity_is_same(const struct id *one, const struct id *other);

/* Names what is stored in the directory alone: never 0. */
uint64_t log_incarnation_of(const struct data_identity *identity);

/* known: NULL if none is remembered. */
enum identity_verdict data_identity_judge(const struct id *known, const struct data_identity *told,
                                          const struct identity_witness *witness);

#endif
