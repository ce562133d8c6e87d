/*
 * The table `wanted`: messages whose text or last edit this device could not decrypt. A row goes
 * when the text arrives in any way, or the message goes. Its secret goes with it, so an answer that
 * is still on the nodes can no longer be opened.
 *
 * All inside a transaction.
 */
#ifndef COLUMBA_CLIENT_STORE_RESEND_WANTED_H
#define COLUMBA_CLIENT_STORE_RESEND_WANTED_H

#include "client/secure/resend/resend.h"
#include "client/store/internal.h"

/* The column `state`. */
enum wanted_state { WANTED_WAITING, WANTED_FAILED, WANTED_NOT_OWED };

/* The device has failed to decrypt the stored message, or its edit of that number. */
void wanted_add(struct columba_store *store, uint64_t number, uint64_t edit_number);
/* The same, for a session's event. It adds nothing if that was decrypted, now or before. */
void wanted_add_event(struct columba_store *store, const struct columba_session_event *event);
/* The message is readable or deleted now, as `row`. */
void wanted_settle(struct database *database, uint64_t number,
                   const struct message_history_row *row);
void wanted_give_up(struct database *database, uint64_t number, enum wanted_state state);
/* Sets `resend`, and says in the problem's text what has become of the request. */
void wanted_show(struct database *database, struct columba_stored_message *out);

/* Of one sender in one conversation. */
struct wanted_batch {
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    uint64_t numbers[RESEND_BATCH_MAX];
    struct resend_want wants[RESEND_BATCH_MAX];
    size_t count;
    bool is_overdue; /* they were given up instead, as nobody has answered */
};

/* When the next request is due, in Unix time; 0: none is waiting. */
uint64_t wanted_next_due_ms(struct database *database);
/* Takes some that are due, and sets the time of their next request. */
void wanted_take(struct columba_store *store, uint64_t now_ms, struct wanted_batch *out_batch);
/* False: the message is not waiting for an answer. */
bool wanted_secret(struct database *database, uint64_t number,
                   uint8_t out_secret[RESEND_SECRET_BYTES]);
/* Its next request is due at once. */
void wanted_hasten(struct database *database, uint64_t number);
/* Whether a first request has still to be written. */
bool wanted_has_unasked(struct database *database);

#endif
