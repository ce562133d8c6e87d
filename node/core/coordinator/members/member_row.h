/*
 * A member's stored row, as acts, admissions and readers see it.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MEMBER_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_MEMBER_ROW_H

#include <stdbool.h>

#include "base/id.h"
#include "node/store/row/row.h"

#define MEMBER_BLOCKED_TEXT "the other user does not accept messages from this user"

struct member_row {
    bool is_known; /* there is a row: it is in, or was */
    bool is_in;
    bool is_erased;
    bool is_blocked; /* by the other user of a direct conversation */
    uint8_t role;    /* enum member_role */
    struct slice name;
    uint64_t joined_at_ms;
    uint64_t left_at_ms;
    uint64_t act;             /* the version that brought it in */
    uint64_t first_act;       /* … for the first time */
    uint64_t newest;          /* the highest stamp of its cells */
    struct slice reads;       /* coordinator/reading.h */
    struct slice banned_name; /* empty: not banned. A user who was never in may be */
    struct id cleared;        /* messages up to this one are hidden from the user */
};

/* Views into the row. An empty row is that of nobody. */
struct member_row member_row_read(struct slice row);

/* Whom a message is for: those who could read it when it was stored. */
struct audience {
    uint64_t stamp; /* of the message: reader_message_stamp */
    /* The stamp is only the time in the id, which may be from before the conversation existed. */
    bool is_estimate;
};
bool member_is_of_audience(struct slice row, const struct audience *audience);

#endif
