/*
 * A change of the ring is proposed: the register in which the nodes agree on it is read, the next
 * version is made of what it holds, and it is written if nobody else has done so meanwhile.
 *
 *   IDLE ──▶ READING ──▶ GATHERING ──▶ CHANGING ──▶ IDLE
 *               └───────────────────────▲
 *
 * What was found newer than this node's is learned (ring_watch.h), whoever made it. A join, a leave
 * or a move waits a moment for others that this node is asked for: they begin in the same version,
 * and all are answered at once. Nothing of that is kept: who has no answer asks again.
 *
 * Of a change whose outcome is not known the register is read again until it is. It is read after
 * each start, too, and once a minute: whoever changed it may have died before the others heard.
 */
#ifndef COLUMBA_NODE_SHELL_RING_PROPOSAL_H
#define COLUMBA_NODE_SHELL_RING_PROPOSAL_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/arena.h"
#include "proto/message.h"
#include "ring/ring_change.h"

struct node;
struct request;

/* The name under which the core answers it: no place of requests.h has it. */
#define RING_REQUEST_ID UINT64_C(0xffffffff)
#define RING_READ_MS 60000u
/* Longer than those that wait for their turn take to ask again, so all of them have. */
#define RING_GATHER_MS 1000u
/* columbactl recognises this text, and tries again. */
#define RING_ABORT_TOO_EARLY                                                                       \
    "the ring has just been changed, and this node does not work by that yet: try again in a "     \
    "second, or ask the first one of `columbactl topology show`"

enum proposal_state { PROPOSAL_IDLE, PROPOSAL_READING, PROPOSAL_GATHERING, PROPOSAL_CHANGING };

struct ring_proposal {
    enum proposal_state state;
    uv_timer_t timer;
    bool is_read_only;
    bool is_answered; /* the core has said: status, revision and the texts below */
    bool
        is_taken_back; /* without a quorum of afterwards (node/core/coordinator/rows/registers.h) */
    bool must_read;    /* nobody knows what became of the last one, if there was one */
    bool may_be_first; /* … and it may have been this node's: the others hear of it from here */
    uint64_t read_ms;  /* when the register was read last */
    uint64_t again_ms; /* it is not read unasked before this */
    uint64_t failed_ms;                       /* when a change last was; 0: the last one was made */
    struct ring_wish wishes[RING_WISHES_MAX]; /* who only reads has one that says nothing */
    struct request *requests[RING_WISHES_MAX]; /* who wants each; NULL: the node itself */
    uint32_t wish_count;
    struct slice document; /* proposed */
    struct message_status status;
    struct message_register_state found;
    struct arena arena; /* of all that belongs to the one under way */
};

void ring_proposal_open(struct node *node);
void ring_proposal_close(struct node *node);
void ring_proposal_clear(struct node *node);

/* `request` is answered with the new version, or why there is none. What `change` points to is
 * copied. */
void ring_propose(struct node *node, const struct ring_change *change, struct request *request);
/* `request` is answered with how the ring is (ring_report), as the nodes have agreed on it by now:
 * this one may not have heard of the newest change. */
void ring_confirm(struct node *node, struct request *request);
/* This node has been asked for a change, which is not decided yet. */
static inline bool ring_is_proposing(const struct ring_proposal *proposal)
{
    return proposal->state != PROPOSAL_IDLE && !proposal->is_read_only;
}
/* The core's answer, from within its effects. */
void ring_answered(struct node *node, const struct message *message);
/* Once a second: what is left open is looked after. */
void ring_proposal_look(struct node *node);
/* Once a second: lets a restored keyspace whose name was reused accept new certificates again. */
void ring_names_reclaim(struct node *node);

#endif
