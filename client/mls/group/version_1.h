/* Groups that were stored in state version 1. */
#ifndef COLUMBA_MLS_VERSION_1_H
#define COLUMBA_MLS_VERSION_1_H

#include "client/mls/mls.h"

#define MLS_STATE_VERSION_FIRST 1u

/* As mls_group_restore; but a storage gets the group in today's records, in one transaction. */
enum mls_error mls_version_1_restore(struct mls_identity *identity,
                                     const struct mls_record *records, size_t count,
                                     struct mls_storage *storage, struct mls_group **out);

#endif
