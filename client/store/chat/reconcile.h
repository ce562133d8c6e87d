/*
 * After a gap, compares every stored message with the nodes, whether or not a list shows it.
 *
 * A gap sets each conversation's column `unchecked` to its newest message. The comparison moves
 * that down a batch at a time, so it goes on after a restart. For a message that the nodes show:
 *
 *   as deleted   the text goes; a decrypted one only if the deletion is signed
 *   otherwise    the file takes its edit and reactions, as from any page
 *   not at all   it goes if the user may read that part of the history, since the user has then
 *                hidden it; a decrypted one only if the hiding is signed
 */
#ifndef COLUMBA_CLIENT_STORE_CHAT_RECONCILE_H
#define COLUMBA_CLIENT_STORE_CHAT_RECONCILE_H

#include "client/store/internal.h"

void reconcile_begin(struct columba_store *store);
void reconcile_end(struct columba_store *store);
/* Inside a transaction. */
void reconcile_note_gap(struct columba_store *store);
/* After each page of the session: the comparison runs only while the device has caught up. */
void reconcile_wake(struct columba_store *store);

#endif
