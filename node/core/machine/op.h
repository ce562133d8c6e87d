/*
 * Operations: one for each request under way, coordinated or served as a replica. They come from a
 * fixed table, so a node's work in flight is bounded, and are named by references that outlive
 * them: a late answer meets another generation or phase and is dropped.
 *
 *   free --op_begin--> running --op_phase_next--> running (answers to the phase before are late)
 *                        |--op_end--> ended --when the step's effects are taken--> free
 *
 * An operation owns an arena; what it keeps across steps lies there and dies with it. Here are only
 * the fields of the machine: what a request is about is in a struct of the request's own file, and
 * a stage (a coordinated read, write, fan-out, an admission) in one of the stage's, all of them in
 * the arena. An operation begins with all of them NULL.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_OP_H
#define COLUMBA_NODE_CORE_MACHINE_OP_H

#include "base/list.h"
#include "base/memory_budget.h"
#include "node/core/core.h"
#include "node/core/trace.h"
#include "ring/consistency.h"

/* A page from each replica, their merge and the repairs; when bodies differ, several times. All
 * operations together have a budget of their own. */
#define OP_ARENA_MAX_BYTES (64u * MIB)

struct core;
struct op;
struct coordinated_write;
struct coordinated_read;
struct shared_read;
struct activity_read;
struct previews;
struct channel_leave;
struct channel_news;
struct channel_rows;
struct inbox_page;
struct living_page;
struct living_read;
struct fanout;
struct tail;
struct act;
struct admission;
struct members_load;
struct joining;
struct pins;
struct recount;
struct thread_read;
struct watermark;

/* index 24 bits, generation 24 bits, phase 16 bits. 0 names nothing. */
typedef uint64_t op_ref;

typedef void op_next(struct core *core, struct op *op);
/* `message` lives until the step's effects are taken. */
typedef void op_answered(struct core *core, struct op *op, uint16_t node,
                         const struct message *message);

/* Where an answer goes: a connection, or an operation of this node (its own replica). */
struct answer_to {
    op_ref op; /* 0: the connection */
    uint64_t connection;
    uint64_t request_id;
};

/* SILENCE: what is asked answers after a commit, and others can be asked meanwhile: so many times
 * as long as a mere read may be silent. */
enum deadline_class {
    DEADLINE_WRITE,
    DEADLINE_READ,
    DEADLINE_SILENCE,
    DEADLINE_PAUSE, /* a moment, to be out of another's way */
    DEADLINE_CLASSES
};
#define SILENCE_FACTOR 5u
/* About what two commits and a way there and back take. */
#define PAUSE_MS 5u

enum op_state { OP_FREE, OP_RUNNING, OP_ENDED };

/* What a peer was asked and has not answered (tail.h). */
struct op_question {
    uint16_t node;
    uint16_t by; /* who is to bring the answer: that node, or one that hands the question on */
    uint16_t phase;
};

/* A write's and a fan-out's, of three replicas: they take no memory. */
#define OP_QUESTIONS_FEW 4u

/* Ascending by node: a large fan-out has a question for each of a thousand. */
struct op_questions {
    union {
        struct op_question few[OP_QUESTIONS_FEW];
        struct op_question *many; /* in the arena */
    };
    uint32_t count;
    uint32_t capacity; /* of `many`; 0: they are few */
};

struct op {
    uint32_t index;
    uint32_t generation;
    uint16_t phase;
    uint8_t state; /* enum op_state */
    /* Something of it may be stored, whatever the last stage says: no failure is a definite one. */
    bool may_be_applied;
    /* Where this node was a replica until now, its reads hand on what only this node has. */
    bool hands_on;
    uint8_t reserve;     /* enum disk_reserve, of its writes */
    uint8_t consistency; /* as asked for; 0: the keyspace's */
    uint8_t stage;       /* enum request_stage */
    /* Free list, the deadline list of its class, user_log.waiting, or who waits for one read. */
    struct list link;
    uint64_t deadline_ms;
    op_next *timed_out;
    op_answered *answered; /* a peer, or this node's own replica; NULL: nothing was asked */
    void (*read_done)(struct core *core, struct op *op, const struct event *event);
    op_next *committed; /* op->status.error says how */
    op_next *parting;   /* called once in place of its end; tail.h */
    op_next *ending;    /* called once when its work is over, however that comes about */
    struct tail *tails; /* the oldest first */
    struct op_questions questions;

    uint64_t connection; /* the asker; 0: nobody waits */
    uint64_t request_id;
    struct message_status status; /* how the last stage went */
    struct arena arena;
    uint16_t stage_ms[REQUEST_STAGES - 1]; /* trace.c */
    uint16_t asked_ms; /* the low bits of the time of its last request to a replica */
    /* trace_steps.h: the operation whose client gets the steps. */
    uint16_t tracer_generation; /* the low bits */
    uint32_t tracer;            /* its index + 1; 0: none */

    void *request; /* of the request's own file */
    struct act *act;
    struct admission *admission;
    struct members_load *load;
    struct coordinated_read *read;
    struct shared_read *shared_read;
    union { /* of an inbox, or of a conversation */
        struct activity_read *activity;
        struct pins *pins;
    };
    union { /* no request needs two of them at once */
        struct watermark *watermark;
        struct joining *joining;
        struct recount *recount;
        struct thread_read *thread_read;
    };
    struct previews *previews;
    struct channel_rows *channels;
    struct channel_news *channel_news;
    struct channel_leave *channel_leave;
    struct inbox_page *inbox_page;
    struct living_page *living_page;
    struct living_read *living;
    struct coordinated_write *write;
    struct fanout *fanout;
};

/* What an operation costs beside its arena: a node has a table of them. */
_Static_assert(sizeof(struct op) <= 400, "an operation is small");

struct op_table {
    struct op *ops;
    uint32_t capacity;
    uint32_t running;
    uint32_t parting;       /* of them, those that only wait for their tails … */
    uint64_t parting_bytes; /* … and what their arenas hold */
    uint32_t never_used;    /* ops[never_used …] were never touched */
    struct list free;
    struct list emptied; /* free too, and their arenas have given all memory back */
    struct list ended;   /* their arenas may still be pointed to by effects */
    struct list deadlines[DEADLINE_CLASSES]; /* each in order: one duration a class */
    uint32_t durations_ms[DEADLINE_CLASSES];
    struct memory *memory;
    struct memory_budget arenas; /* theirs */
};

int op_table_init(struct op_table *table, struct memory *memory, const struct core_config *config);
void op_table_clear(struct op_table *table);
/* No effect points into the arenas of ended operations any more. */
void op_table_recycle(struct op_table *table);
/* When the first deadline is due; UINT64_MAX: none. */
uint64_t op_table_next_due_ms(const struct op_table *table);

/* NULL: the table is full, or memory for what operations hold is short. */
struct op *op_begin(struct core *core);
/* For a client's request: the last quarter, and as much of the memory, is kept for what replicas
 * have to do, so that requests under way can be finished. */
struct op *op_begin_coordinated(struct core *core);
void op_end(struct core *core, struct op *op);
op_ref op_reference(const struct op *op);
/* Answers to what was asked before are late from here on; who asks anew sets `answered`. */
void op_phase_next(struct op *op);
/* NULL: ended, or in a later phase. */
struct op *op_find(struct core *core, op_ref reference);
/* The same whatever its phase. */
struct op *op_find_running(struct core *core, op_ref reference);
/* The phase in which the reference was made. */
static inline uint16_t op_phase_of(op_ref reference)
{
    return (uint16_t)reference;
}
/* (Re)starts the clock: `timed_out` is called when the class's duration has passed. */
void op_deadline_set(struct core *core, struct op *op, enum deadline_class class,
                     op_next *timed_out);
void op_deadline_clear(struct op *op);
void op_deadlines_run(struct core *core);

/* Zeroed, from the operation's arena; NULL: no memory. */
void *op_allocate(struct op *op, size_t size);
/* Copies into the operation's arena; false: no memory. */
bool op_keep(struct op *op, struct slice bytes, struct slice *out_kept);
/* The same for the slices of a query, in place. */
bool op_keep_bounds(struct op *op, struct message_read *query);

#endif
