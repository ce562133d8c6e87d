#ifndef COLUMBA_CLIENT_STORE_FOLLOWER_H
#define COLUMBA_CLIENT_STORE_FOLLOWER_H

#include "client/include/columba_store.h"

struct text_policy;

/* The store is not LIVE again before the nodes have confirmed that it has
 * everything. */
void follower_catch_up(struct columba_store *store);
/* The hook `catch_up`. It does nothing while the store is catching up. */
void follower_confirm(struct text_policy *policy);

#endif
