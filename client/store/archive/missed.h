/*
 * The store's table `missed`: during a recovery, the ciphertexts whose texts the archive lacked.
 * The nodes keep an edit or a reaction with its message, but a replay needs the order of epochs.
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_MISSED_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_MISSED_H

#include "client/secure/recovery/replay.h"
#include "client/store/internal.h"

/* Within an epoch, messages come before changes: a change needs its message. The replay keeps the
 * keys that it skips (mls/tree/secret_tree.c), so the order of keys does not matter. */
struct missed_position {
    uint8_t epoch[8];
    uint8_t kind;
    struct id message;
    uint8_t tag[8]; /* the ciphertext's last bytes */
};

struct missed {
    struct replay replay;
    struct columba_store *store;
    struct missed_position position;
    uint64_t detail; /* from the nodes: a message's TTL, or an edit's number */
    bool is_wanted;
    enum columba_error error; /* of the store's file; it ends the replay */
};

/* Inside a transaction. Notes what the store lacks of a row from the nodes. */
void missed_note(struct columba_store *store, const struct id *conversation,
                 const struct message_history_row *row);
/* Prepares missed->replay to read its conversation from the start, into the store. */
void missed_rewind(struct missed *missed, struct columba_store *store);

/* The nodes report it of a message whose text the store has. */
struct missed_deletion {
    uint64_t number;
    struct deletion_check check;
};

/* These two inside a transaction. The next one after `deletion`; false: there is none. */
bool missed_deletion_next(struct columba_store *store, struct missed_deletion *deletion);
void missed_deletion_apply(struct columba_store *store, const struct missed_deletion *deletion);

#endif
