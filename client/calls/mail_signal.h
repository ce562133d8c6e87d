/* The signal that a user's mailbox of resends has news (client/secure/resend/mailbox.h). It travels
 * as a typing event with the user's id in place of a message's, so 0.6.0 takes it for typing. */
#ifndef COLUMBA_CLIENT_CALLS_MAIL_SIGNAL_H
#define COLUMBA_CLIENT_CALLS_MAIL_SIGNAL_H

#include "client/include/columba.h"
#include "client/include/columba_session.h"

struct columba_future *call_mail_signal(struct columba_client *client, const char *from,
                                        const char *conversation, const char *to,
                                        const struct columba_call *call);
/* Other sessions drop it. */
void session_hear_mail(struct columba_session *session);

#endif
