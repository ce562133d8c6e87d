/*
 * What a store needs of its device's keys to ask for a message again, to answer, and to accept the
 * answer (docs/internals/design/resending.md). The calls copy their arguments, and the futures are
 * the caller's.
 */
#ifndef COLUMBA_CLIENT_SECURE_RESEND_RESEND_H
#define COLUMBA_CLIENT_SECURE_RESEND_RESEND_H

#include "client/runtime/library.h"
#include "client/secure/resend/mailbox.h"

/* A stolen key of a device that is still linked can ask for the texts of this long. */
#define RESEND_WINDOW_MS ((uint64_t)(UINT64_C(14) * 24 * 3600 * 1000))
/* A sender that comes back after the window still learns what was lost. */
#define RESEND_REQUEST_LIFETIME_S ((uint32_t)(30 * 24 * 3600))
#define RESEND_BATCH_MAX ((size_t)32)

struct resend_want {
    struct id message;
    uint64_t edit_number;
    uint8_t fresh_key[RESEND_SECRET_BYTES];
    bool has_text;
    bool was_delivered; /* by the session, so the user was a member */
};

/* Asks one sender for messages of one conversation. In future->stamp, bit i is set if wants[i] is
 * from before the user joined or this device was linked, and so was not asked for. */
struct columba_future *resend_ask(struct columba_secure *secure, const char *conversation,
                                  const char *sender, const struct resend_want *wants,
                                  size_t count);

/* Judges a request, writes its answer and removes it. `stored`: the decrypted message; NULL: the
 * store lacks it. future->stamp: the enum resend_verdict. */
struct columba_future *resend_answer(struct columba_secure *secure, const char *conversation,
                                     const struct resend_request *request,
                                     const struct message_history_row *stored, bool is_approved);

/* future->stamp: 1 if the answer is from a device of `sender`, and has the proofs of its texts. */
struct columba_future *resend_verify(struct columba_secure *secure, const struct mail_place *place,
                                     const char *sender, const struct resend_answer *answer);

#endif
