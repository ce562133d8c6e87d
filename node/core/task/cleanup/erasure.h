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

static inline bool erasure_is_valid(const struct erasure *erasure)
{
    return erasure->scope >= ERASE_CONVERSATION && erasure->scope <= ERASE_USER_AND_MESSAGES;
}

int erasure_compare(const void *a, const void *b);
/* The widest scope in which it is erased; 0: none. Users and conversations never share an id. */
uint8_t erasure_scope_of(const struct erasures *erasures, const struct id *subject);

/* A row has at most three candidates, and one more for each id that its bytes could hold. */
#define ERASURE_CANDIDATES_MAX(rows, bytes) (3 * (size_t)(rows) + (bytes) / ID_BYTES)
typedef void erasure_visit(void *context, struct id subject, enum erasure_scope scope);
/* Visits every erasure that could change the row, in its narrowest scope and any keyspace. */
void erasure_candidates(const struct row_key *key, struct slice row, erasure_visit *visit,
                        void *context);

/* The buffer that a mutation of this row needs. */
size_t erasure_mutation_bytes(struct slice row);
/* Empty: the row has nothing left to erase. Timestamps are at least `stamp`. */
struct slice erasure_mutation(const struct erasures *erasures, const struct row_key *key,
                              struct slice row, uint64_t stamp, uint8_t *buffer);
/* Whether that mutation can only be a literal name, which needs LITERAL_NAMES_SINCE. */
bool erasure_only_renames(const struct erasures *erasures, const struct row_key *key);
/* Whether that mutation is not empty. If it is empty for all versions of a row, it is empty for
 * their merge too. */
bool erasure_changes_row(const struct erasures *erasures, const struct row_key *key,
                         struct slice row);
/* Whether the row may be what a mutation of these erasures has left, so that files may still hold
 * its older versions. */
bool erasure_has_trace(const struct erasures *erasures, const struct row_key *key,
                       struct slice row);
/* Stops another user's inbox row from counting the sender's messages. Empty: it counts none. */
struct slice erasure_unread_mutation(const struct id *sender, struct slice row, uint8_t *buffer);

#endif
