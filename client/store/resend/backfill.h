/*
 * Fetches the unread messages of encrypted conversations that no session has brought, as on a
 * user's first device or after a reset. Their senders answer for only 14 days, so the requests
 * cannot wait until the application shows the conversation.
 */
#ifndef COLUMBA_CLIENT_STORE_RESEND_BACKFILL_H
#define COLUMBA_CLIENT_STORE_RESEND_BACKFILL_H

#include "client/store/internal.h"

void backfill_begin(struct columba_store *store);
void backfill_end(struct columba_store *store);
/* The nodes have told of unread messages or of settings. The work begins in a later turn. */
void backfill_wake(struct columba_store *store);

#endif
