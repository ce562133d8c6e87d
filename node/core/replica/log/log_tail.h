/*
 * What users' logs hold that is not folded yet, in memory: events in the order they came, and for
 * each user a chain. It says nothing about how they are stored; user_log.h does.
 *
 *   rows    | 17 . . . | 23 . | 30 (open)      each covers the events of one commit batch
 *   events  | a b a c  | d a  | b c            a ring; what is folded stays until its row is done
 *   users   a: 0 -> 2 -> 5   b: 1 -> 6   …     found by a hash of the id
 *
 * Rows leave at the front, when all of their events are folded: a user whose events hold up the
 * front is folded first. So memory is bounded however long nobody reads.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LOG_TAIL_H
#define COLUMBA_NODE_CORE_REPLICA_LOG_TAIL_H

#include <stdbool.h>

#include "base/assert.h"
#include "base/id.h"
#include "base/memory.h"
#include "base/prefetch.h"

/* Events for each row that the table of rows has room for, on average: a quiet node commits a
 * message at a time. */
#define LOG_TAIL_EVENTS_PER_ROW 4u
/* Above this part of its room the tail is crowded, and the oldest should be folded. */
#define LOG_TAIL_CROWDED_QUARTERS 3u
/* A user's events lie far apart, and each names the next: walking one chain would wait for memory
 * at every step. So they are dealt out to so many chains in turn, which are fetched side by side.
 */
#define LOG_TAIL_LANES 4u
/* No user. */
#define LOG_TAIL_NONE UINT32_MAX

struct log_event {
    struct id conversation;
    struct id message;
    uint32_t user; /* in `users` */
    uint32_t next; /* in its lane, a position; the last one's means nothing */
    uint32_t row;  /* a position */
    /* Of no concern here: enum happening, enum event_flag, and the message's lifetime. */
    uint32_t lifetime_s;
    uint8_t kind;
    uint8_t flags;
    bool is_folded;
};

struct log_row {
    uint64_t sequence;
    uint32_t first; /* position of its first event */
    uint32_t count;
    uint32_t unfolded;
};

struct log_user {
    struct id id;
    uint32_t next;                  /* in its bucket, or in the free list */
    uint32_t count;                 /* every position is a valid one: the count ends the chains */
    uint32_t first[LOG_TAIL_LANES]; /* positions of events */
    uint32_t last[LOG_TAIL_LANES];
};

/* Through a user's events, in the order in which they came. */
struct log_walk {
    uint32_t at[LOG_TAIL_LANES];
    uint32_t done;
    uint32_t count;
};

/* Positions count for ever and wrap around; a mask makes the place. */
struct log_tail {
    struct log_event *events;
    uint32_t events_max; /* a power of two */
    uint32_t events_begin;
    uint32_t events_end;
    uint32_t oldest; /* no event before is unfolded */
    uint32_t unfolded;
    struct log_row *rows;
    uint32_t rows_max; /* a power of two */
    uint32_t rows_begin;
    uint32_t rows_end;
    bool is_open; /* the newest row takes events */
    struct log_user *users;
    uint32_t users_touched; /* users[users_touched …] were never used */
    uint32_t users_free;
    uint32_t user_count; /* with unfolded events */
    uint32_t *buckets;
    uint32_t bucket_count; /* a power of two */
};

/* events_max is rounded up to a power of two. */
int log_tail_init(struct log_tail *tail, struct memory *memory, uint32_t events_max);
void log_tail_clear(struct log_tail *tail, struct memory *memory);

/* Whether so many users share the tail that a fold takes few events, and more room would help. */
bool log_tail_is_sparse(const struct log_tail *tail);
/* Doubles events_max, or does nothing without memory. Pointers into the tail become invalid. */
void log_tail_grow(struct log_tail *tail, struct memory *memory);

/* Room for so many more events, in one new row? */
bool log_tail_has_room(const struct log_tail *tail, uint32_t events);
/* Should something be folded before so many more come? */
bool log_tail_is_crowded(const struct log_tail *tail, uint32_t events);
/* Can that no longer wait? */
bool log_tail_is_nearly_full(const struct log_tail *tail, uint32_t events);

/* No row may be open, and there must be room. */
void log_tail_row_open(struct log_tail *tail, uint64_t sequence);
/* Into the open row; there must be room. Of the event count what it says, not its places. Returns
 * the user. */
struct log_user *log_tail_append(struct log_tail *tail, const struct id *user,
                                 const struct log_event *event);
/* The row that is open; NULL: none. */
const struct log_row *log_tail_open_row(const struct log_tail *tail);
void log_tail_row_close(struct log_tail *tail);

static inline const struct log_event *log_tail_event(const struct log_tail *tail, uint32_t position)
{
    COLUMBA_ASSERT(position - tail->events_begin < tail->events_end - tail->events_begin);
    return &tail->events[position & (tail->events_max - 1)];
}

static inline struct log_walk log_walk_of(const struct log_user *user)
{
    struct log_walk walk = {.count = user->count};
    memcpy(walk.at, user->first, sizeof(walk.at));
    return walk;
}

/* NULL: that was all. */
static inline struct log_event *log_walk_next(const struct log_tail *tail, struct log_walk *walk)
{
    if (walk->done == walk->count) {
        return NULL;
    }
    uint32_t *at = &walk->at[walk->done++ % LOG_TAIL_LANES];
    COLUMBA_ASSERT(*at - tail->events_begin < tail->events_end - tail->events_begin);
    struct log_event *event = &tail->events[*at & (tail->events_max - 1)];
    *at = event->next;
    prefetch(&tail->events[*at & (tail->events_max - 1)].next);
    return event;
}

const struct id *log_tail_user_of(const struct log_tail *tail, const struct log_event *event);
/* Events of this user are about to be appended: their place is fetched meanwhile. */
void log_tail_expect(const struct log_tail *tail, const struct id *user);
/* NULL: nothing of this user is unfolded. */
struct log_user *log_tail_find(const struct log_tail *tail, const struct id *user);
/* Whose unfolded event is the oldest; NULL: there is none. */
struct log_user *log_tail_oldest(struct log_tail *tail);
/* All of the user's events are folded: they are forgotten, and the user. `row_done` is told the
 * sequence of each closed row that has no unfolded event left. */
void log_tail_fold(struct log_tail *tail, struct log_user *user,
                   void (*row_done)(void *context, uint64_t sequence), void *context);

#endif
