/*
 * Writes what an inbox row of an import cannot say: which messages are unread, and up to where they
 * were delivered. Both only grow, and the nodes drop unread ids up to the read position. A repeated
 * import therefore undoes nothing that a user has read since.
 */
#ifndef COLUMBA_TOOLS_IMPORT_STATES_H
#define COLUMBA_TOOLS_IMPORT_STATES_H

#include "tools/columba/import_export/member_states.h"

struct import_states {
    struct member_states members;
    uint64_t skipping; /* members who have read a message after one that they have not */
};

/* After the conversation's last part was added to `members`. Its calls may still be in flight. */
void import_states_write(struct import_states *states,
                         const struct chat_conversation *conversation);
/* Warns of receipts that show less than the table. */
void import_states_report(const struct import_states *states);

#endif
