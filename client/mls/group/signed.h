/* What the sender of a message has signed, for showing it to a third party. */
#ifndef COLUMBA_MLS_SIGNED_H
#define COLUMBA_MLS_SIGNED_H

#include "client/mls/mls.h"

/* The parts of FramedContentTBS (RFC 9420, 6.1), and the signature over it. */
struct mls_signed {
    struct slice frame;
    struct slice context;
    struct slice signature;
};

/* Only inside `attend`, for MLS_CALL_PROCESS. The views live as long as the outcome. */
struct mls_signed mls_outcome_signed(const struct mls_outcome *outcome);
/* The same for MLS_CALL_ENCRYPT. */
struct mls_signed mls_outcome_signed_own(const struct mls_outcome *outcome);

#endif
