/*
 * A device whose session is a store's, and what that store and its application ask about it.
 */
#include <stdio.h>

#include "client/calls/mail_signal.h"
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/refusal.h"

bool secure_is_of(const struct columba_secure *secure, const struct columba_client *client,
                  const char *user, const char *device)
{
    return secure->client == client && user != NULL && device != NULL &&
           strcmp(secure->device->user, user) == 0 && strcmp(secure->device->name, device) == 0;
}

const char *secure_device_name(const struct columba_secure *secure)
{
    return secure->device->name;
}

void secure_retain(struct columba_secure *secure)
{
    if (secure != NULL) {
        secure->dependents++;
    }
}

bool secure_is_sealed(const struct columba_secure *secure)
{
    return secure->device->database.is_sealed;
}

bool secure_allows_moderation(const struct columba_secure *secure)
{
    return secure != NULL && secure->device->allows_moderation;
}

bool secure_has_group(const struct columba_secure *secure, const struct id *conversation)
{
    return file_group_number(secure->device, conversation) != 0;
}

bool secure_has_used_group(const struct columba_secure *secure, const struct id *conversation)
{
    struct database *database = &secure->device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT 1 FROM groups WHERE conversation = ?1"
        " AND (last_sent NOTNULL OR EXISTS (SELECT 1 FROM senders WHERE owner = number))",
        VALUES(of_id(conversation)));
    const bool is_used = database_row(database, row);
    database_enough(row);
    return database_end(database) != COLUMBA_OK || is_used;
}

void secure_set_policy(struct columba_secure *secure, struct text_policy *policy)
{
    if (secure != NULL) {
        secure->guard.policy = policy;
        secure->device->policy = policy;
    }
}

void secure_lend_proofs(struct columba_secure *secure, struct text_policy *policy, bool is_lent)
{
    if (secure != NULL && secure->device->policy == (is_lent ? NULL : policy)) {
        secure->device->policy = is_lent ? policy : NULL;
    }
}

struct columba_session *secure_session_begin(struct columba_secure *secure, struct slice cursor,
                                             struct columba_error_info *out_error)
{
    const struct columba_session_new open = {.user = secure->device->user,
                                             .device = secure->device->name,
                                             .cursor = cursor.size > 0 ? cursor.data : NULL,
                                             .cursor_bytes = cursor.size};
    struct columba_session *session = columba_session_open(secure->client, &open, out_error);
    if (session != NULL && file_texts_again(secure->device) != COLUMBA_OK) {
        error_fill(out_error, secure->device->database.error, "%s", secure->device->database.text);
        columba_session_destroy(session);
        session = NULL;
    }
    if (session != NULL) {
        columba_session_destroy(secure->session);
        secure->session = session;
        secure->has_given = false;
        secure->has_store = true;
        session_open_by(session, &secure->opener);
        session_hear_mail(session);
    }
    return session;
}

static bool notice_keep(void *context, struct slice user, struct slice text, bool is_problem)
{
    struct columba_secure *secure = context;
    snprintf(secure->notice_user, sizeof(secure->notice_user), "%.*s", (int)user.size,
             (const char *)user.data);
    snprintf(secure->notice_text, sizeof(secure->notice_text), "%.*s", (int)text.size,
             (const char *)text.data);
    secure->notice = (struct columba_secure_notice){
        .user = secure->notice_user, .text = secure->notice_text, .is_problem = is_problem};
    return true;
}

const struct columba_secure_notice *columba_secure_next_notice(struct columba_secure *secure)
{
    if (secure == NULL || !library_is_own(secure->client) || !secure->has_store) {
        return NULL;
    }
    known_notices_taken(secure->device);
    secure->notice.user = NULL;
    return known_notice(secure->device, notice_keep, secure) == COLUMBA_OK &&
                   secure->notice.user != NULL
               ? &secure->notice
               : NULL;
}

void secure_notice_add(struct columba_secure *secure, const char *user, const char *text)
{
    database_begin(&secure->device->database, DATABASE_WRITE);
    known_notice_add(secure->device, slice_of_text(user), text, true);
    (void)database_end(&secure->device->database); /* the message's `resend` tells it too */
}

bool secure_lists_key(const struct columba_secure *secure, struct slice key)
{
    const struct slice user = slice_of_text(secure->device->user);
    const struct roster_judge accepted = {.known_bytes = SIZE_MAX};
    struct database *database = &secure->device->database;
    struct roster own;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT roster FROM users WHERE name = ?1", VALUES(of_bytes(user)));
    const bool lists = database_row(database, row) &&
                       roster_read(user, column_bytes(row, 0), &accepted, &own) == NULL &&
                       roster_find_key(&own, key) != NULL;
    database_enough(row);
    return database_end(database) != COLUMBA_OK || lists;
}

bool secure_has_sent(const struct columba_secure *secure)
{
    struct database *database = &secure->device->database;
    database_begin(database, DATABASE_READ);
    const bool has_sent = database_number(database, "SELECT uses FROM owner") > 0;
    return database_end(database) != COLUMBA_OK || has_sent;
}

void secure_note_second_text(struct columba_secure *secure, const struct id *conversation,
                             const struct id *message, struct slice sender)
{
    char id[ID_TEXT_BYTES], text[200];
    id_to_text(message, id);
    snprintf(text, sizeof(text),
             "tried to replace message %s, which needs the nodes' cooperation. The original text "
             "is kept",
             id);
    refusal_tell(secure->device, REFUSED_FORGERY, conversation, message, sender, text);
}
