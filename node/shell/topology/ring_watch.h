/*
 * The ring changes while the node runs. It hears of a newer version from the nodes that have it
 * already (WELCOME), and does what the keeper says (node/core/keeper.h): to take a version up it
 * ends and starts again in the same process, one node after the other, when what clients had asked
 * is answered.
 *
 * What it has done the others see in its gossip. Who is first proposes the next version
 * (ring_proposal.h) once all are settled.
 */
#ifndef COLUMBA_NODE_SHELL_RING_WATCH_H
#define COLUMBA_NODE_SHELL_RING_WATCH_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "node/core/keeper.h"
#include "node/shell/storage/ring_record.h"
#include "proto/message.h"

struct node;

struct ring_watch {
    uv_timer_t timer;
    struct keeper keeper;
    struct ring_record record;    /* of the version that the node works by */
    struct ring_record newer;     /* … of the newest that it knows beyond that */
    struct topology_problem news; /* … and what it changes, in words */
    bool is_due;                  /* the node ends to start again with the newer one */
    bool is_unkept;               /* how far the keeper is could not be written down yet */
    /* Has the end of a change proposed, or that it is taken back; for those below. */
    void (*propose)(struct node *node, const struct ring_change *change);
};

/* With the record of the ring in its place: empty, where there is none. `absences` may be NULL. */
void ring_watch_open(struct node *node, const struct keeper_absences *absences);
void ring_watch_close(struct node *node);
void ring_watch_clear(struct node *node);

/* Now and then: is there something to do? */
void ring_look(struct node *node);
/* Another node works by this version. */
void ring_heard(struct node *node, uint64_t version);
/* … and has greeted back. False: it does not count this one among the nodes any more. */
bool ring_welcomed(struct node *node, const struct message_welcome *welcome);
/* It is what the nodes have agreed on. True: it is newer than what was known. */
bool ring_learn(struct node *node, struct slice document, bool is_first);

/* The nodes are taking turns to reload, so a replica that is missing may be back in a moment. */
bool ring_is_reloading(const struct node *node);

/* Those who keep the ring's document. */
const struct replica_set *ring_document_replicas(const struct topology *topology);
/* `views`: NODES_MAX. */
void ring_views(const struct node *node, struct member_view *out_views);
/* What a change waits for, as a sentence; false: for nothing. */
bool ring_awaits(const struct node *node, const struct member_view *views, char *out_text,
                 size_t size);
/* The answer of `topology show` (admin.h). */
json_t *ring_report(const struct node *node);

#endif
