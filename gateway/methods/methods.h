/*
 * The methods of ChatService, by subject. Each table ends with a row without a name. The schema's
 * enums have the numbers of the library's, which never change, so methods convert them by a cast.
 */
#ifndef COLUMBA_GATEWAY_METHODS_H
#define COLUMBA_GATEWAY_METHODS_H

#include "gateway/methods/fields.h"

extern const struct method message_methods[];
extern const struct method inbox_methods[];
extern const struct method conversation_methods[];
extern const struct method user_methods[];
extern const struct method sync_methods[];
extern const struct method profile_methods[];
extern const struct method link_methods[];
extern const struct method file_methods[];

/* Ends every waiting Sync with `unavailable`, so that its device moves to another gateway. */
void sync_drain(struct gateway *gateway);

#endif
