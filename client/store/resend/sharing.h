/*
 * History for a member who has joined later (docs/internals/design/resending.md).
 *
 *   sharing.c     the members' choice, and the marks that carry it (secure/resend/bundle.h)
 *   sharer.c      columba_store_share_history
 *   recipient.c   loads the bundles that were announced to this device's user
 */
#ifndef COLUMBA_CLIENT_STORE_RESEND_SHARING_H
#define COLUMBA_CLIENT_STORE_RESEND_SHARING_H

#include "client/store/internal.h"

/* A sharer that has written no part for so long has given up. */
#define BUNDLE_PATIENCE_MS ((uint64_t)10 * 60 * 1000)

#define SHARING_EMPTY_TEXT "the text that tells the group is empty: leave it out for the usual one"

enum sharing_act { SHARING_NO_ACT, SHARING_ALLOW, SHARING_FORBID, SHARING_ANNOUNCE };

/* Inside a transaction: */

bool sharing_is_allowed(struct database *database, const struct id *conversation);
/* Whether its author has marked it, and neither it nor its edit was written while sharing was
 * forbidden. */
bool sharing_covers_row(struct database *database, const struct id *conversation,
                        const struct message_history_row *row);
/* An edit carries the last choice too, so that whoever has the edit knows what it was made under.
 */
uint64_t sharing_edit_mark(struct database *database, const struct id *conversation);
/* As post_queue, with the content's mark. An act that is impossible in this conversation fails the
 * transaction. */
uint64_t sharing_queue(struct columba_store *store, const struct id *conversation,
                       enum sharing_act act, struct slice content, struct arena *arena);
/* The message has been stored or changed. */
void sharing_note(struct columba_store *store, const struct post *post,
                  const struct message_history_row *row);

/* queue.c: columba_store_send, for a message with an act. */
enum columba_error_code queue_sharing_act(struct columba_store *store,
                                          const struct columba_message_send *send,
                                          enum sharing_act act, uint64_t *out_number);

void recipient_begin(struct columba_store *store);
void recipient_end(struct columba_store *store);
/* Whether it has yet to look for a bundle, or is loading one that gets on. */
bool recipient_is_busy(const struct columba_store *store);
/* A bundle may be due, and the store may have caught up. The work begins in a later turn. */
void recipient_resume(struct columba_store *store);

#endif
