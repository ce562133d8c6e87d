#ifndef COLUMBA_CLIENT_CALLS_MEMBERS_ONLY_H
#define COLUMBA_CLIENT_CALLS_MEMBERS_ONLY_H

#include "client/include/columba.h"

/* As columba_members, without the receipts, each of which costs the node a read. */
struct columba_future *call_members_only(struct columba_client *client,
                                         const struct columba_members_read *read,
                                         const struct columba_call *call);

#endif
