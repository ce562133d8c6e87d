/*
 * How far this data directory has come, and the other nodes' ones: by that an older copy of a whole
 * directory is known (docs/internals/design/repair.md).
 *
 *   progress.json  {"format", "is_old", "peers": {host id: {"own", "directory_id", "heard"}},
 *                   "checksum": XXH32 of "peers" as compact JSON, seeded with format - 1}
 *
 * Happy path: a node has a count for each other one. When that one has welcomed it, and again after
 * commits, it counts on, makes that durable on another thread, and only then tells it. Greetings
 * carry the count: one below what was heard is an older copy's. A copy cannot catch up, however
 * often it starts: it counts on only for who has let it in.
 *
 * Failure: what cannot be written is not told, and what was heard but not written is forgotten. By
 * either a copy may pass; by neither is the true directory refused.
 */
#ifndef COLUMBA_NODE_SHELL_PROGRESS_H
#define COLUMBA_NODE_SHELL_PROGRESS_H

#include <uv.h>

#include "node/shell/storage/node_file.h"
#include "proto/message.h"

#define PROGRESS_FILE "progress.json"
#define PROGRESS_FORMAT 1
/* A round is two syncs, and a frame to each node: with many nodes it comes more rarely. */
#define PROGRESS_PAUSE_MS_PER_NODE 30u

struct node;

struct progress_peer {
    uint64_t own;           /* durable */
    bool is_due;            /* `own` is to be counted on … */
    bool is_counted;        /* … and is, in what is being written */
    struct id directory_id; /* of the other node, which has told … */
    uint64_t heard;         /* … this */
    uint64_t heard_before;  /* it was last greeted: what it told since may overtake its answer */
};

struct progress {
    struct progress_peer *peers; /* by the topology's index */
    enum columba_error (*send)(struct node *node, uint16_t index, uint64_t request_id,
                               const struct message *message);
    bool is_old; /* another node has found that it is an older copy */
    bool is_unsaved;
    bool is_awaited; /* another write, after the one under way */
    bool has_failed; /* the last one */
    uint64_t commit; /* the newest at the last round */
    uint64_t round_ms;

    bool is_writing; /* the rest is the other thread's then */
    uv_work_t work;
    json_t *record;
    enum columba_error error;
    char why[NODE_FILE_TEXT_BYTES];
};

/* `accepts_loss`: it is to be taken even if it is an older copy. ERR_NEWER_FORMAT, ERR_IO,
 * ERR_NO_MEMORY: out_text (CONFIG_PROBLEM_BYTES). */
enum columba_error progress_open(struct node *node, bool accepts_loss, char *out_text);
/* After the loop has ended: writes what is left. */
void progress_close(struct node *node);
/* With each sweep. */
void progress_look(struct node *node);
/* The other node has let this one in. */
void progress_welcomed(struct node *node, uint16_t index);
/* The other node is taken with this directory. `is_new`: none or another was remembered. */
void progress_meet(struct node *node, uint16_t index, const struct id *directory_id, bool is_new);
void progress_hear(struct node *node, uint16_t index, const struct message_ping *ping);
/* Whether any node is known to have taken this directory. */
bool progress_has_witness(const struct node *node);

#endif
