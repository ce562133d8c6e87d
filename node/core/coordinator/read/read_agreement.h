/* Whether the replicas of a coordinated read agree: by rows or digests. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_AGREEMENT_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_AGREEMENT_H

#include "node/core/coordinator/read/read.h"

/* The answer with whole rows that the others are compared with. NULL: there is none. */
const struct read_answer *answer_with_rows(const struct coordinated_read *read);
bool answers_agree(const struct coordinated_read *read, const struct read_answer *reference);

#endif
