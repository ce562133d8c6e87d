/*
 * A device whose session is a store's, and what that store asks about it.
 */
#include "client/secure/file.h"
#include "client/secure/job.h"

bool secure_is_of(const struct columba_secure *secure, const struct columba_client *client,
                  const char *user, const char *device)
{
    return secure->client == client && user != NULL && device != NULL &&
           strcmp(secure->device->user, user) == 0 && strcmp(secure->device->name, device) == 0;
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

bool secure_has_group(const struct columba_secure *secure, const struct id *conversation)
{
    return file_group_number(secure->device, conversation) != 0;
}

struct columba_session *secure_session_begin(struct columba_secure *secure, struct slice cursor,
                                             struct columba_error_info *out_error)
{
    const struct columba_session_new open = {.user = secure->device->user,
                                             .device = secure->device->name,
                                             .cursor = cursor.data,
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
    }
    return session;
}
