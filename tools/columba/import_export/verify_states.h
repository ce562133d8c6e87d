/*
 * Compares each member's read position, delivered position and unread count with the table's.
 */
#ifndef COLUMBA_TOOLS_VERIFY_STATES_H
#define COLUMBA_TOOLS_VERIFY_STATES_H

#include "tools/columba/import_export/member_states.h"

struct verify_states {
    struct member_states members;
    uint64_t *problems; /* of the whole command, which shows only the first */
    uint64_t different; /* members */
};

/* Checks the conversations that end in the log's current part. False: failed (reported). */
bool verify_states_check(struct verify_states *states);

#endif
