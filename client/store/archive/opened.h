/*
 * Puts decrypted edits and reactions into the store.
 *
 * MLS decrypts a change once, and the secret of a wrapped one (wrap.h) may come later: with its
 * message, from an archive or a replay. Until then the wrap waits in the table `wrapped`. A member
 * who joined after the message never gets the secret, so the oldest wraps give way to new ones.
 *
 * All inside a transaction.
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_OPENED_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_OPENED_H

#include "client/secure/messages/wrap.h"
#include "client/store/internal.h"

/* Into the store's scratch memory. False: the store does not have the message's text. */
bool opened_find(struct columba_store *store, const struct id *conversation,
                 const struct id *message, struct message_history_row *out_row);
/* As for a content that a session brings: a user's system message is a text (event.c). */
struct slice opened_content(struct columba_store *store, struct slice content, struct arena *arena);

/* Stores a verified copy of a message that is `stored`. With `obeys_nodes`, a shorter lifetime of
 * that row counts. */
void opened_copy_put(struct columba_store *store, const struct id *conversation,
                     const struct message_history_row *stored, struct message_history_row copy,
                     bool obeys_nodes);

/* The change may be wrapped. False: the store lacks its message or the secret, so far. */
bool opened_change_put(struct columba_store *store, const struct wrapped_change *change,
                       uint64_t edit_number);
/* Before a newer reaction is stored, which a waiting one must not replace later. */
void opened_reaction_forget(struct database *database, const struct wrapped_change *newer);
/* After a message's text was stored: applies the changes that have waited for it. */
void opened_changes_release(struct columba_store *store, const struct id *conversation,
                            const struct id *message);

#endif
