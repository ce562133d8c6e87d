/* What the files of a connection share; nobody else includes it. Each uses those above it only:
 * connection_responses.c, connection_admission.c, connection.c. */
#ifndef COLUMBA_NODE_SHELL_CONNECTION_PARTS_H
#define COLUMBA_NODE_SHELL_CONNECTION_PARTS_H

#include "node/shell/net/connection.h"

/* A request that waits while the node looks up what its caller may do. */
struct held {
    struct list link;
    struct access_task task;
    struct frame frame;
    bool has_failed; /* and was answered */
    uint8_t payload[];
};

static inline struct message status_of(enum columba_error error, const char *text)
{
    return (struct message){
        .type = MESSAGE_STATUS,
        .status = {.error = error, .text = slice_of_text(text)},
    };
}

/* ---- connection_responses.c ---- */

/* Reads a paused connection again when the turn ends, if it has room by now. */
void connection_resume_consider(struct connection *connection);

/* ---- connection_admission.c ---- */

void connection_frame_admit(struct connection *connection, const struct frame *frame,
                            struct slice payload);
void connection_held_clear(struct connection *connection);

#endif
