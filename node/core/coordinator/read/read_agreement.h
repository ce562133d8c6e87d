/* Whether the replicas of a coordinated read agree: by rows, digests or fingerprints. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_AGREEMENT_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_AGREEMENT_H

#include "node/core/coordinator/read/read.h"

/* The answer with whole rows that the others are compared with. NULL: there is none. */
const struct read_answer *answer_with_rows(const struct coordinated_read *read);
bool answers_agree(const struct coordinated_read *read, const struct read_answer *reference);

/* Whether equal fingerprints imply equal results. */
bool fingerprint_covers_query(const struct message_read *query);
/* Whether the chosen replicas may skip their reads, when the one at `position` sends the rows. If
 * that one has no fingerprint, the read takes a second round trip. */
bool fingerprint_suffices(const struct core *core, const struct coordinated_read *read,
                          unsigned position);
/* Notes for fingerprint_suffices whether the reference lacked what another answer had. */
void fingerprint_lack_note(struct core *core, const struct coordinated_read *read,
                           const struct read_answer *reference);

#endif
