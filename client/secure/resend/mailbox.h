/*
 * The rows of the table "mls resends". A partition is one user's mailbox: only that user reads it,
 * and a row is written by members of the conversation that its key names (proto/sharing.h).
 *
 *   key       [conversation 16][message 16][asking device's key 32][kind u8]
 *   request   [format u8 = 1][fresh X25519 key 32][edit number u64][has text u8]
 *             [asking user, sized]
 *             [signature 64 by the asking device, over the addressee, the key and all of this]
 *   answer    a box for the fresh key, around [verdict u8][a copy]
 *   box       [format u8 = 1][sending device's key 32][nonce 24][crypto_box from that device]
 *   copy      [lifetime u32][edit number u64], and sized: content, proof, edit, edit's proof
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
/* What a box adds to its bytes. */
#define MAIL_BOX_BYTES ((size_t)(1 + ROSTER_KEY_BYTES + 24 + 16))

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
    struct message_history_row row; /* of a COPY */
};

void mail_place_write(const struct mail_place *place, uint8_t out_key[MAILBOX_KEY_BYTES]);
bool mail_place_read(struct slice key, struct mail_place *out_place);

/* In the arena. Empty: no memory. */
struct slice resend_request_write(const struct device *device, const char *addressee,
                                  const struct resend_request *request, struct arena *arena);
/* Of a row in the device's own mailbox. False: it is malformed, or not signed by its key. */
bool resend_request_read(const struct device *device, const struct mail_place *place,
                         struct slice value, struct resend_request *out_request);

/* In the arena. Empty: no memory, or the recipient's X25519 key is not a valid one. */
struct slice mail_box_seal(const struct device *device, const uint8_t *recipient,
                           struct slice plain, struct arena *arena);
/* Into the arena. ERR_WRONG_KEY: it is not for this secret. ERR_NO_MEMORY. */
enum columba_error mail_box_open(struct slice box, const uint8_t secret[RESEND_SECRET_BYTES],
                                 struct arena *arena, struct slice *out_plain);
/* The signature key of the device that has made a box which opens. */
const uint8_t *mail_box_sender(struct slice box);

/* Only content, edited, their proofs, edit_number and lifetime_s. */
void mail_copy_write(struct writer *writer, const struct message_history_row *copy);
struct message_history_row mail_copy_read(struct reader *reader);

/* Whether the answer would fit into a row. */
bool resend_answer_fits(const struct resend_answer *answer);
/* In the arena. Empty: no memory, or the fresh key is not a valid one. */
struct slice resend_answer_write(const struct device *device, const struct resend_request *request,
                                 const struct resend_answer *answer, struct arena *arena);
/* Views into the arena. ERR_WRONG_KEY: it is not for this secret. ERR_NO_MEMORY. */
enum columba_error resend_answer_read(struct slice value, const uint8_t secret[RESEND_SECRET_BYTES],
                                      struct arena *arena, struct resend_answer *out_answer);

#endif
