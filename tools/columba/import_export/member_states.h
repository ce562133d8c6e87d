/*
 * Pairs the stored members of a conversation with the state that a table gives them
 * (chat_state.h). A user who has left the stored conversation is passed over, and so is a member
 * whom the table does not name.
 */
#ifndef COLUMBA_TOOLS_MEMBER_STATES_H
#define COLUMBA_TOOLS_MEMBER_STATES_H

#include "cli/tool.h"
#include "tools/common/flight.h"
#include "tools/import/table/chat_state.h"

/* Starts as zero but for the first three. */
struct member_states {
    struct tool *tool;
    const struct chat_log *log;
    struct flight *flight;
    struct chat_timeline timeline;
    bool has_failed; /* reported; also set by calls in flight */
};

struct member_state {
    const struct columba_conversation *conversation;
    const struct columba_member *stored;
    struct chat_state expected;
    const struct chat_unread *unread;
};

typedef void (*member_states_visitor)(void *user, const struct member_state *member);

/* These return false once has_failed is set. */

/* Each part of a conversation, in their order. */
bool member_states_add(struct member_states *states, const struct chat_conversation *part);
/* These two follow its last part. A conversation that is not stored has nobody to visit. */
bool member_states_find(struct member_states *states, const char *conversation, const char *user,
                        struct chat_state *out_state);
bool member_states_visit(struct member_states *states, const struct chat_conversation *conversation,
                         member_states_visitor visit, void *user);

/* Takes the future over, and waits until there is capacity for the next. False: `landed` will not
 * be called. */
bool member_states_submit(struct member_states *states, struct columba_future *future, size_t bytes,
                          flight_landed landed, void *job);
/* Reports the first failure of a call. */
void member_states_fail(struct member_states *states, const char *doing,
                        const struct columba_future *future);
void member_states_clear(struct member_states *states);

#endif
