/* Entering a file in the ledger, within its owner's quota. Every upload begins with it. */
#ifndef COLUMBA_CLIENT_FILES_CLAIM_H
#define COLUMBA_CLIENT_FILES_CLAIM_H

#include "client/files/ledger.h"

/* `quota_bytes` 0: no limit. A file that is in the ledger already keeps its space. TOO_LARGE. */
struct columba_future *file_claim(struct columba_client *client, const struct ledger_entry *entry,
                                  uint64_t quota_bytes, const struct columba_call *call);
/* Before each write of the upload. False: it has taken too long, and the future has failed. */
bool claim_is_fresh(struct columba_future *future, const struct ledger_entry *entry);

#endif
