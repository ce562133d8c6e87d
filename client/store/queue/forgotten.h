/*
 * What a cluster has forgotten because it was restored from a backup. The nodes report an erased
 * conversation as NOT_A_MEMBER, so UNKNOWN_CONVERSATION for one that they had is such a loss.
 *
 * The device creates the conversation again, with the settings that it saw last, and repeats the
 * request. Either user does that for a direct conversation. For a group only an owner does, because
 * the creator becomes the owner; and only for an encrypted one, whose keys name the members.
 *
 * A message that the nodes have lost is still on its recipients' devices. To delete it, its sender
 * stores an empty message under the same id, and deletes that.
 */
#ifndef COLUMBA_CLIENT_STORE_QUEUE_FORGOTTEN_H
#define COLUMBA_CLIENT_STORE_QUEUE_FORGOTTEN_H

#include "client/store/internal.h"

/* All between transactions. */

/* After the answer to a message or change. True: it is to be repeated after forgotten_request. That
 * happens once for each cause. It may reword `error`. */
bool forgotten_note(struct sender *sender, struct columba_error_info *error);
/* False: nothing is due in the sender's conversation, or the file fails. The request is NULL
 * without memory. */
bool forgotten_request(struct sender *sender, struct columba_future **out_request);
/* After that request has ended permanently. False: the file fails. `*out_next` is set if another
 * request follows from it, which ends here too. */
bool forgotten_finish(struct sender *sender, const struct columba_future *request,
                      struct columba_future **out_next);

#endif
