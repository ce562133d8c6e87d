/*
 * A replica's outbox: the messages it stored that are not yet known to have reached the logs of
 * their members. Durable as rows, each with entries of one commit batch; in
 * memory a table of entries. The coordinator that fans out says `done`; when all entries of a row
 * are done the row is removed. An entry that stays is taken over by the conversation's replicas,
 * by rank: read the message at QUORUM (which repairs it), load the members, fan out, say `done`.
 * That is not before the entry is durable, for the message can be read no sooner.
 * Fan-out is idempotent, so two that do it are no harm.
 *
 *   waiting --done--> gone
 *      |  ^--taken over, not reached all: waits again, longer
 *
 *   row    [format u8 = 2] entry*;  entry  [kind u8][conversation 16][message 16][sender 16]
 *
 * A coordinator keeps entries of its own here: that devices are to be woken (HAPPENED_PUSH,
 * task/push.h). They are due at once, and have a part of the room, so that a push service which
 * does not answer holds up no message.
 *
 * At start the rows are read back and their entries wait as if they had just come.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_OUTBOX_H
#define COLUMBA_NODE_CORE_REPLICA_OUTBOX_H

#include <stdbool.h>

#include "base/id.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/slice.h"
#include "node/core/machine/recovery.h"

#define OUTBOX_ROW_FORMAT 2u
#define OUTBOX_ENTRY_BYTES (1u + 3u * ID_BYTES)
/* Entries in one row; a batch that brings more opens another. */
#define OUTBOX_ROW_ENTRIES_MAX 1024u
/* Entries of which devices are to be woken: one in so many. */
#define OUTBOX_PUSHES_PART 4u
/* A device that listens has this long to confirm a message before it is pushed: a few round trips
 * of a mobile network. */
#define OUTBOX_CONFIRM_MS 2000u
/* Somebody waits for a push, and most failures last only as long as a node's start. So it is
 * retried quickly for a second and steadily for half a minute, before it backs off. */
#define OUTBOX_QUICK_MS 250u
#define OUTBOX_QUICK_TRIES 4u
#define OUTBOX_STEADY_MS 2000u
#define OUTBOX_STEADY_TRIES 20u
/* Take-overs under way at once: they must not crowd out clients. */
#define OUTBOX_TAKEOVERS_MAX 64u
/* Between two tries of the same entry, at most. */
#define OUTBOX_BACKOFF_MAX_MS 60000u
/* After a take-over found no room among the operations, here or elsewhere. */
#define OUTBOX_PAUSE_MS 100u
/* Entries come from the memory source in chunks of this many. */
#define OUTBOX_CHUNK_ENTRIES 512u

struct core;
struct message_outbox_done;

struct outbox_row;

/* Users, of a push that woke the others. */
struct outbox_users {
    uint32_t count;
    struct id ids[];
};

/* A push waits once for confirmations. */
enum outbox_wait { OUTBOX_WAIT_UNUSED, OUTBOX_WAIT_NEXT, OUTBOX_WAIT_USED };

struct outbox_entry {
    struct id conversation;
    struct id message;
    struct id sender;
    uint8_t kind;          /* enum happening */
    uint8_t wait;          /* enum outbox_wait */
    struct list in_bucket; /* or in the free list */
    struct list in_queue;  /* by due_ms within a backoff class */
    struct outbox_row *row;
    uint64_t due_ms;
    uint32_t tries;
    struct outbox_users *left; /* a push's: those whose devices could not be read; NULL: nobody was
                                  woken yet. Forgotten at a restart */
};

struct outbox_row {
    uint64_t sequence;
    uint64_t batch;   /* that writes it; 0: it was read back */
    uint32_t entries; /* in the stored value */
    uint32_t live;    /* of them, not yet done */
    struct list link; /* free list */
};

/* Retries wait 1, 2, 4, … times the delay: one queue for each, so each is in order; one for
 * what is due at once; and one for each fixed delay of pushes. */
#define OUTBOX_QUEUES 8u
#define OUTBOX_QUEUE_CONFIRMING (OUTBOX_QUEUES + 1u)
#define OUTBOX_QUEUE_QUICK (OUTBOX_QUEUES + 2u)
#define OUTBOX_QUEUE_STEADY (OUTBOX_QUEUES + 3u)
#define OUTBOX_QUEUES_ALL (OUTBOX_QUEUES + 4u)

struct outbox {
    struct list *buckets;
    uint32_t bucket_count;
    struct list free_entries;
    struct list free_rows;
    struct list queues[OUTBOX_QUEUES_ALL];
    struct outbox_chunk *chunks;
    uint32_t free_count;
    uint32_t count;
    uint32_t pushes; /* of them, HAPPENED_PUSH */
    uint32_t capacity;
    uint64_t paused_until_ms; /* no take-overs before */
    uint64_t sequence;
    struct outbox_row *open_row;
    uint8_t *open_bytes; /* the open row's value so far */
    struct recovery recovery;
};

int outbox_init(struct outbox *outbox, struct memory *memory, uint32_t capacity,
                uint64_t start_count);
void outbox_clear(struct outbox *outbox, struct memory *memory);
/* Room for one more entry, in memory and in the open row? May take memory. */
bool outbox_has_room(struct outbox *outbox, struct memory *memory);
/* It is about to be added: its place is fetched meanwhile. */
void outbox_expect(const struct outbox *outbox, const struct id *message);
/* There must be room. An entry that is there already is left as it is. */
void outbox_add(struct core *core, const struct id *conversation, const struct id *message,
                const struct id *sender, uint8_t kind);
void outbox_done(struct core *core, const struct id *conversation, const struct id *message);
/* It has this entry, or is not read back yet. */
bool outbox_may_have(const struct outbox *outbox, const struct id *conversation,
                     const struct id *message);

bool outbox_has_push(const struct outbox *outbox, const struct id *conversation,
                     const struct id *message);
/* Notes that devices are to be woken for the message. False: no room. */
bool outbox_push_add(struct core *core, const struct id *conversation, const struct id *message,
                     const struct id *sender);
/* It is being seen to: no more tries, until it is known how it went. */
void outbox_push_take(struct core *core, const struct id *conversation, const struct id *message);
/* It could not be: later again, for those it was for this time. */
void outbox_push_again(struct core *core, const struct id *conversation, const struct id *message);
/* Its next try comes after OUTBOX_CONFIRM_MS. */
void outbox_push_wait(struct core *core, const struct id *conversation, const struct id *message);
/* All but these were seen to. False: no memory to know them. */
bool outbox_push_leave(struct core *core, const struct id *conversation, const struct id *message,
                       const struct id *users, uint32_t count);
/* `is_done` false: later again; true: for those who are left. */
void outbox_push_done(struct core *core, const struct id *conversation, const struct id *message,
                      bool is_done);
void outbox_done_all(struct core *core, const struct message_outbox_done *done);
/* An entry that is due to be taken over; it counts as tried and waits again, longer. NULL: none. */
struct outbox_entry *outbox_try_next(struct core *core);
/* A node was lost. Whose coordinator it was no entry says: all that were never tried are due in a
 * moment, in which coordinators that live say `done`. */
void outbox_hurry(struct core *core);
/* There was no room for it: that was no try, and none is made for a moment. */
void outbox_pause(struct core *core, struct outbox_entry *entry);
/* No try is made for a moment. False: this is such a moment already. */
bool outbox_rest(struct core *core);
/* Puts the open row into the batch that is about to be closed. */
void outbox_batch_close(struct core *core);
/* Reads the rows back; called once at start. */
void outbox_recover(struct core *core);
void outbox_tick(struct core *core);
/* Of a conversation of which this node was a replica until now, something may still be to be told.
 */
bool outbox_has_former(const struct core *core);
/* When the first entry is due; UINT64_MAX: none. */
uint64_t outbox_next_due_ms(const struct outbox *outbox);

#endif
