/*
 * Hides one subject: erases the rows that lookups can reach from it, without scanning any store.
 *
 *   a user           the devices and profile; each conversation in the inbox; the inbox
 *   a conversation   its row, members and newest messages; each member's inbox entry
 *
 * An inbox need not list every conversation, and a quorum need not have every row, so only a batch
 * (erase_batch.h) completes the erasure. Hiding may be repeated, because tombstones keep their
 * keys.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_HIDE_H
#define COLUMBA_NODE_CORE_TASK_ERASE_HIDE_H

#include "node/core/task/cleanup/erase_sweep.h"

#define HIDE_LIST_IDS 32U

/* A page of the keys of an inbox, or of a conversation's members. */
struct hide_list {
    struct id ids[HIDE_LIST_IDS];
    uint32_t count;
    uint32_t next;
    uint32_t taken; /* of all pages */
    bool is_last_page;
};

struct erase_hide {
    struct erase_sweep sweep;
    uint32_t members_max; /* of a conversation, whose inboxes are visited */
    bool has_skipped_members;
    bool is_done;
    uint32_t line; /* of the plan, to be done next */
    struct hide_list conversations;
    struct hide_list members;
    struct id conversation;
    struct id member;
};

/* The erasure must outlive it. */
void erase_hide_init(struct erase_hide *hide, const struct erasure *erasure, uint32_t members_max);
/* Ends the operation, which is from erase_op_begin. */
void erase_hide_step(struct core *core, struct op *op, struct erase_hide *hide);

#endif
