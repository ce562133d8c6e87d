/*
 * Earlier messages that a member shares with another (docs/internals/design/resending.md). A bundle
 * is a chain of parts, newest messages first. Each device of the recipient has its own rows, in the
 * table of mailbox.h and the partition of its credential:
 *
 *   key      [conversation 16][the message that announces the bundle 16][the part's index u32]
 *   value    a box (mailbox.h) from the announcing device to the recipient's, around a part
 *   part     [format u8 = 128][the key][is last u8]([message 16][a copy, as in an answer])*
 */
#ifndef COLUMBA_CLIENT_SECURE_RESEND_BUNDLE_H
#define COLUMBA_CLIENT_SECURE_RESEND_BUNDLE_H

#include "client/secure/resend/resend.h"

/*
 * The `epoch` of an encrypted message's content, which its author signs, is a *sharing mark*: two
 * flags, and above them the members' last choice that the author knew. A *choice* is twice its Unix
 * time in milliseconds, and one more if it allows sharing.
 */
#define MARK_ANNOUNCES ((uint64_t)1)
#define MARK_SHAREABLE ((uint64_t)2)
#define MARK_CHOICE ((uint64_t)4)

#define BUNDLE_KEY_BYTES ((size_t)((2 * ID_BYTES) + 4))
#define BUNDLE_HEAD_BYTES (BUNDLE_KEY_BYTES + 2)
#define BUNDLE_PART_MAX_BYTES (COLUMBA_ROW_VALUE_MAX_BYTES - MAIL_BOX_BYTES)
/* One for each bit of a future's stamp. */
#define BUNDLE_COPIES_MAX ((size_t)64)

struct bundle_place {
    struct id conversation;
    struct id announcement;
    uint32_t index;
};

struct bundle_part {
    bool is_last;
    size_t count;
    struct message_history_row copies[BUNDLE_COPIES_MAX]; /* views */
};

void bundle_key_write(const struct bundle_place *place, uint8_t out_key[BUNDLE_KEY_BYTES]);
void bundle_head_write(const struct bundle_place *place, bool is_last,
                       uint8_t out_head[BUNDLE_HEAD_BYTES]);
/* False, and the writer is as before: it has no room. */
bool bundle_copy_append(struct writer *part, const struct message_history_row *copy);
/* False: it is malformed, or of another place. */
bool bundle_part_read(struct slice bytes, const struct bundle_place *place,
                      struct bundle_part *out_part);

/* Fails unless the user is a member who may read the history, and has a device. */
struct columba_future *bundle_check(struct columba_secure *secure, const char *conversation,
                                    const char *user);
/* Writes the part for each device of the user that is in the group. */
struct columba_future *bundle_write(struct columba_secure *secure, const char *user,
                                    const struct bundle_place *place, struct slice part);
/* Of a part that bundle_part_read accepts. In future->stamp, bit i is set if the author of copy i
 * has signed it as shareable. */
struct columba_future *bundle_verify(struct columba_secure *secure,
                                     const struct bundle_place *place, struct slice part);

#endif
