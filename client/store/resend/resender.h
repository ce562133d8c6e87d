/*
 * Asks for the messages that this device could not decrypt, and answers other devices
 * (docs/internals/design/resending.md). It works only while the store has caught up, so that both
 * sides know of every deletion. One request is in flight at a time:
 *
 *   a signal, a catch-up or a due request -> read the mailbox, row by row -> write due requests
 */
#ifndef COLUMBA_CLIENT_STORE_RESEND_RESENDER_H
#define COLUMBA_CLIENT_STORE_RESEND_RESENDER_H

#include "client/store/internal.h"

/* Whether it is linked, and knows of every deletion. */
bool store_is_caught_up(const struct columba_store *store);

void resender_begin(struct columba_store *store);
void resender_end(struct columba_store *store);
/* There may be work, which begins in a later turn. */
void resender_wake(struct columba_store *store);
/* The store may have caught up, so work that waited for that begins. */
void resender_resume(struct columba_store *store);
/* Whether it has yet to ask for something, or to read its mailbox. */
bool resender_is_busy(struct columba_store *store);
/* As resender_wake, and the mailbox may have news. */
void resender_note_mail(struct columba_store *store);
/* Inside a transaction: columba_store_resend. False: no device of that user is waiting. */
bool resender_approve(struct columba_store *store, const char *user);

#endif
