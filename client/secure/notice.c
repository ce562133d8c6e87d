/*
 * What the application has to be told where the device's session is a store's, and brings it no
 * events.
 */
#include <stdio.h>

#include "client/secure/job.h"
#include "client/secure/known.h"
#include "client/secure/refusal.h"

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
