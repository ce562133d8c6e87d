/*
 * What erasing a user or a conversation does to a row. The result is an ordinary mutation, so it
 * overrides every older copy, wherever that comes from. The erase task and a restore both use it.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASURE_H
#define COLUMBA_NODE_CORE_TASK_ERASURE_H

#include "node/store/row/key.h"

/* On disk. */
enum erasure_scope { ERASE_CONVERSATION = 1, ERASE_USER = 2, ERASE_USER_AND_MESSAGES = 3 };

struct erasure {
    struct id subject; /* with its keyspace */
    uint8_t scope;     /* enum erasure_scope */
};

struct erasures {
    const struct erasure *all; /* ascending by erasure_compare */
    size_t count;
};

int erasure_compare(const void *a, const void *b);

/* The buffer that a mutation of this row needs. */
size_t erasure_mutation_bytes(struct slice row);
/* Empty: the row has nothing left to erase. Timestamps are at least `stamp`. */
struct slice erasure_mutation(const struct erasures *erasures, const struct row_key *key,
                              struct slice row, uint64_t stamp, uint8_t *buffer);
/* Stops another user's inbox row from counting the sender's messages. Empty: it counts none. */
struct slice erasure_unread_mutation(const struct id *sender, struct slice row, uint8_t *buffer);

#endif
