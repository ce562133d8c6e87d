/*
 * The rows of the table "mls resends". A partition is one user's mailbox: only that user reads it,
 * and a row is written by members of the conversation that its key names (proto/sharing.h).
 *
 *   key       [conversation 16][message 16][asking device's key 32][kind u8]
 *   request   [format u8 = 1][fresh X25519 key 32][edit number u64][has text u8][asking user,
 * sized] [signature 64 by the asking device, over the addressee, the key and all of this] answer
 * [format u8 = 1][answering device's key 32][nonce 24] [crypto_box from that device to the fresh
 * key: verdict u8, lifetime u32, edit number u64, and sized: content, proof, edit, edit's proof]
 *
 * Requests lie in the mailbox of the message's sender, and answers in that of the asking user.
 */
#ifndef COLUMBA_CLIENT_SECURE_RESEND_MAILBOX_H
#define COLUMBA_CLIENT_SECURE_RESEND_MAILBOX_H

#include "client/secure/device.h"
#include "proto/message.h"
#include "proto/sharing.h"

#define MAILBOX_COLUMN "value"
#define MAILBOX_KEY_BYTES ((size_t)((2 * ID_BYTES) + ROSTER_KEY_BYTES + 1))
#define RESEND_SECRET_BYTES ((size_t)32)

enum mail_kind { MAIL_REQUEST = 1, MAIL_ANSWER = 2 };

struct mail_place {
    enum mail_kind kind;
    struct id conversation;
    struct id message;
    uint8_t asker[ROSTER_KEY_BYTES];
};

struct resend_request {
    struct mail_place place;
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    uint8_t fresh_key[RESEND_SECRET_BYTES];
    bool has_text;        /* only an edit is lacking */
    uint64_t edit_number; /* the highest that the nodes have shown */
};

enum resend_verdict {
    RESEND_COPY = 1,
    RESEND_NOT_OWED = 2, /* the user was no member then, or is none now */
    RESEND_GONE = 3,     /* no device can supply it */
    RESEND_TOO_OLD = 4,
    /* These are not written. */
    RESEND_UNANSWERED = 5,
    RESEND_NEEDS_APPROVAL = 6,
    RESEND_NEEDS_ADMISSION = 7, /* the asker has yet to be added to the group */
};

struct resend_answer {
    enum resend_verdict verdict;
    uint8_t sender_key[ROSTER_KEY_BYTES];
    /* Of a COPY: only content, edited, their proofs, edit_number and lifetime_s. */
    struct message_history_row row;
};

void mail_place_write(const struct mail_place *place, uint8_t out_key[MAILBOX_KEY_BYTES]);
bool mail_place_read(struct slice key, struct mail_place *out_place);

/* In the arena. Empty: no memory. */
struct slice resend_request_write(const struct device *device, const char *addressee,
                                  const struct resend_request *request, struct arena *arena);
/* Of a row in the device's own mailbox. False: it is malformed, or not signed by its key. */
bool resend_request_read(const struct device *device, const struct mail_place *place,
                         struct slice value, struct resend_request *out_request);

/* Whether the answer would fit into a row. */
bool resend_answer_fits(const struct resend_answer *answer);
/* In the arena. Empty: no memory, or the fresh key is not a valid one. */
struct slice resend_answer_write(const struct device *device, const struct resend_request *request,
                                 const struct resend_answer *answer, struct arena *arena);
/* Views into the arena. ERR_WRONG_KEY: it is not for this secret. ERR_NO_MEMORY. */
enum columba_error resend_answer_read(struct slice value, const uint8_t secret[RESEND_SECRET_BYTES],
                                      struct arena *arena, struct resend_answer *out_answer);

#endif
