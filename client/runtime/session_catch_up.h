/* Of calls/call_session.c, for a store. */
#ifndef COLUMBA_CLIENT_RUNTIME_SESSION_CATCH_UP_H
#define COLUMBA_CLIENT_RUNTIME_SESSION_CATCH_UP_H

#include "client/include/columba_session.h"

/* Between two pages. The session keeps its position, but the nodes take it for a new one: they
 * answer at once, and its pages are incomplete until it has caught up again. */
void session_catch_up(struct columba_session *session);
/* Before the first page. A new device begins at the end of the logs, whatever was loaded before,
 * because the caller loads again once the session is complete. */
void session_ignore_loads(struct columba_session *session);

#endif
