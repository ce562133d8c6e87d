/* Conversations by the text of their ids, as push notifications give it. */
#ifndef COLUMBA_CLIENT_STORE_NAMES_H
#define COLUMBA_CLIENT_STORE_NAMES_H

#include "client/include/columba_store.h"

/* False: `text` is not the id of a conversation in the store, or is itself the name of one. */
bool store_name_of_id(struct columba_store *store, const char *text,
                      char out_name[COLUMBA_NAME_MAX_BYTES + 1]);
/* From now on, `text` counts as the name of a conversation. */
void store_name_reserve(struct columba_store *store, const char *text);
/* `name` is the columba_direct_name with that other user. Replaces it by its newest successor that
 * the store knows (proto/pair.h). */
void store_direct_name(struct columba_store *store, const char *other,
                       char name[COLUMBA_NAME_MAX_BYTES + 1]);

#endif
