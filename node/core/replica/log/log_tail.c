#include "node/core/replica/log/log_tail.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/id_buckets.h"
#include "base/prefetch.h"

/* A fold writes three rows, whatever it takes. With this many events each, that hardly counts. */
#define DENSE_EVENTS_PER_USER 8u
/* A tail is nearly full when it has less than one part in this many left. */
#define LAST_PART 16u

static uint32_t power_of_two_from(uint32_t least)
{
    COLUMBA_ASSERT(least <= 1u << 31);
    uint32_t power = 1;
    while (power < least) {
        power *= 2;
    }
    return power;
}

int log_tail_init(struct log_tail *tail, struct memory *memory, uint32_t events_max)
{
    COLUMBA_ASSERT(events_max > 0);
    *tail =
        (struct log_tail){.events_max = power_of_two_from(events_max), .users_free = LOG_TAIL_NONE};
    tail->rows_max = power_of_two_from(tail->events_max / LOG_TAIL_EVENTS_PER_ROW);
    tail->bucket_count = 2 * tail->events_max; /* each event may be another user's */
    /* Not zeroed: what is never used is never touched. */
    tail->events = memory_allocate(memory, tail->events_max * sizeof(*tail->events));
    tail->rows = memory_allocate(memory, tail->rows_max * sizeof(*tail->rows));
    tail->users = memory_allocate(memory, tail->events_max * sizeof(*tail->users));
    tail->buckets = memory_allocate(memory, tail->bucket_count * sizeof(*tail->buckets));
    if (tail->events == NULL || tail->rows == NULL || tail->users == NULL ||
        tail->buckets == NULL) {
        return -1;
    }
    for (uint32_t i = 0; i < tail->bucket_count; i++) {
        tail->buckets[i] = LOG_TAIL_NONE;
    }
    return 0;
}

void log_tail_clear(struct log_tail *tail, struct memory *memory)
{
    memory_release(memory, tail->events);
    memory_release(memory, tail->rows);
    memory_release(memory, tail->users);
    memory_release(memory, tail->buckets);
    *tail = (struct log_tail){0};
}

static struct log_event *event_at(const struct log_tail *tail, uint32_t position)
{
    return &tail->events[position & (tail->events_max - 1)];
}

static struct log_row *row_at(const struct log_tail *tail, uint32_t position)
{
    return &tail->rows[position & (tail->rows_max - 1)];
}

static uint32_t *bucket_of(const struct log_tail *tail, const struct id *user)
{
    return &tail->buckets[id_bucket_number(tail->bucket_count, user)];
}

bool log_tail_is_sparse(const struct log_tail *tail)
{
    const uint32_t used = tail->events_end - tail->events_begin;
    return used > tail->events_max / 2 && tail->user_count > used / DENSE_EVENTS_PER_USER;
}

void log_tail_grow(struct log_tail *tail, struct memory *memory)
{
    struct log_tail other;
    if (log_tail_init(&other, memory, 2 * tail->events_max) != 0) {
        log_tail_clear(&other, memory);
        return;
    }
    for (uint32_t at = tail->events_begin; at != tail->events_end; at++) {
        *event_at(&other, at) = *event_at(tail, at);
    }
    for (uint32_t at = tail->rows_begin; at != tail->rows_end; at++) {
        *row_at(&other, at) = *row_at(tail, at);
    }
    for (uint32_t i = 0; i < tail->users_touched; i++) {
        other.users[i] = tail->users[i];
        if (other.users[i].count > 0) {
            uint32_t *bucket = bucket_of(&other, &other.users[i].id);
            other.users[i].next = *bucket;
            *bucket = i;
            other.user_count++;
        }
    }
    COLUMBA_ASSERT(other.user_count == tail->user_count);
    struct log_tail old = *tail;
    tail->events = other.events;
    tail->events_max = other.events_max;
    tail->rows = other.rows;
    tail->rows_max = other.rows_max;
    tail->users = other.users;
    tail->buckets = other.buckets;
    tail->bucket_count = other.bucket_count;
    log_tail_clear(&old, memory);
}

bool log_tail_has_room(const struct log_tail *tail, uint32_t events)
{
    uint32_t rows = tail->rows_end - tail->rows_begin;
    uint32_t used = tail->events_end - tail->events_begin;
    COLUMBA_ASSERT(used <= tail->events_max);
    return rows < tail->rows_max && events <= tail->events_max - used;
}

bool log_tail_is_crowded(const struct log_tail *tail, uint32_t events)
{
    uint32_t rows = tail->rows_end - tail->rows_begin;
    uint64_t used = (uint64_t)(tail->events_end - tail->events_begin) + events;
    return rows >= tail->rows_max / 4 * LOG_TAIL_CROWDED_QUARTERS ||
           used > tail->events_max / 4 * LOG_TAIL_CROWDED_QUARTERS;
}

bool log_tail_is_nearly_full(const struct log_tail *tail, uint32_t events)
{
    const uint32_t rows = tail->rows_end - tail->rows_begin;
    return rows >= tail->rows_max - tail->rows_max / LAST_PART ||
           !log_tail_has_room(tail, events + tail->events_max / LAST_PART);
}

void log_tail_row_open(struct log_tail *tail, uint64_t sequence)
{
    COLUMBA_ASSERT(!tail->is_open && log_tail_has_room(tail, 0));
    *row_at(tail, tail->rows_end++) =
        (struct log_row){.sequence = sequence, .first = tail->events_end};
    tail->is_open = true;
}

const struct log_row *log_tail_open_row(const struct log_tail *tail)
{
    return tail->is_open ? row_at(tail, tail->rows_end - 1) : NULL;
}

static void rows_leave(struct log_tail *tail)
{
    uint32_t closed_end = tail->rows_end - (tail->is_open ? 1 : 0);
    while (tail->rows_begin != closed_end && row_at(tail, tail->rows_begin)->unfolded == 0) {
        tail->events_begin += row_at(tail, tail->rows_begin)->count;
        tail->rows_begin++;
    }
    COLUMBA_ASSERT(tail->events_end - tail->events_begin <= tail->events_max);
}

void log_tail_row_close(struct log_tail *tail)
{
    COLUMBA_ASSERT(tail->is_open);
    tail->is_open = false;
    rows_leave(tail);
}

void log_tail_expect(const struct log_tail *tail, const struct id *user)
{
    prefetch(bucket_of(tail, user));
}

struct log_user *log_tail_find(const struct log_tail *tail, const struct id *user)
{
    for (uint32_t i = *bucket_of(tail, user); i != LOG_TAIL_NONE; i = tail->users[i].next) {
        if (id_equal(&tail->users[i].id, user)) {
            return &tail->users[i];
        }
    }
    return NULL;
}

/* There is a place for a user wherever there is one for an event. */
static struct log_user *user_add(struct log_tail *tail, const struct id *id)
{
    uint32_t index = tail->users_free;
    if (index != LOG_TAIL_NONE) {
        tail->users_free = tail->users[index].next;
    } else {
        COLUMBA_ASSERT(tail->users_touched < tail->events_max);
        index = tail->users_touched++;
    }
    uint32_t *bucket = bucket_of(tail, id);
    tail->users[index] = (struct log_user){.id = *id, .next = *bucket};
    *bucket = index;
    tail->user_count++;
    return &tail->users[index];
}

static void user_remove(struct log_tail *tail, struct log_user *user)
{
    uint32_t index = (uint32_t)(user - tail->users);
    COLUMBA_ASSERT(index < tail->users_touched);
    uint32_t *link = bucket_of(tail, &user->id);
    while (*link != index) {
        COLUMBA_ASSERT(*link != LOG_TAIL_NONE);
        link = &tail->users[*link].next;
    }
    *link = user->next;
    user->next = tail->users_free;
    user->count = 0;
    tail->users_free = index;
    tail->user_count--;
}

struct log_user *log_tail_append(struct log_tail *tail, const struct id *user,
                                 const struct log_event *event)
{
    COLUMBA_ASSERT(tail->is_open && tail->events_end - tail->events_begin < tail->events_max);
    uint32_t position = tail->events_end++;
    struct log_user *owner = log_tail_find(tail, user);
    if (owner == NULL) {
        owner = user_add(tail, user);
    }
    uint32_t lane = owner->count % LOG_TAIL_LANES;
    if (owner->count < LOG_TAIL_LANES) {
        owner->first[lane] = position;
    } else {
        event_at(tail, owner->last[lane])->next = position;
    }
    owner->last[lane] = position;
    owner->count++;
    struct log_event *appended = event_at(tail, position);
    *appended = *event;
    appended->user = (uint32_t)(owner - tail->users);
    appended->row = tail->rows_end - 1;
    appended->is_folded = false;
    struct log_row *row = row_at(tail, tail->rows_end - 1);
    row->count++;
    row->unfolded++;
    tail->unfolded++;
    return owner;
}

const struct id *log_tail_user_of(const struct log_tail *tail, const struct log_event *event)
{
    COLUMBA_ASSERT(!event->is_folded);
    return &tail->users[event->user].id;
}

/* With many users, the next to be folded are in no CPU cache, and neither are their buckets. */
static void oldest_prefetch(const struct log_tail *tail)
{
    const uint32_t lead = 4;
    if (tail->events_end - tail->oldest > 2 * lead) {
        const struct log_user *later = &tail->users[event_at(tail, tail->oldest + 2 * lead)->user];
        prefetch(later);
        prefetch(later->last);
        log_tail_expect(tail, &tail->users[event_at(tail, tail->oldest + lead)->user].id);
    }
}

struct log_user *log_tail_oldest(struct log_tail *tail)
{
    if ((int32_t)(tail->events_begin - tail->oldest) > 0) {
        tail->oldest = tail->events_begin;
    }
    while (tail->oldest != tail->events_end && event_at(tail, tail->oldest)->is_folded) {
        tail->oldest++;
        oldest_prefetch(tail);
    }
    COLUMBA_ASSERT((tail->oldest == tail->events_end) == (tail->unfolded == 0));
    return tail->oldest == tail->events_end ? NULL
                                            : &tail->users[event_at(tail, tail->oldest)->user];
}

void log_tail_fold(struct log_tail *tail, struct log_user *user,
                   void (*row_done)(void *context, uint64_t sequence), void *context)
{
    COLUMBA_ASSERT(user->count > 0 && row_done != NULL);
    struct log_walk walk = log_walk_of(user);
    for (struct log_event *event; (event = log_walk_next(tail, &walk)) != NULL;) {
        struct log_row *row = row_at(tail, event->row);
        COLUMBA_ASSERT(!event->is_folded && row->unfolded > 0);
        event->is_folded = true;
        bool is_open = tail->is_open && event->row == tail->rows_end - 1;
        if (--row->unfolded == 0 && !is_open) {
            row_done(context, row->sequence);
        }
    }
    COLUMBA_ASSERT(tail->unfolded >= user->count);
    tail->unfolded -= user->count;
    user_remove(tail, user);
    rows_leave(tail);
    COLUMBA_ASSERT(tail->unfolded <= tail->events_end - tail->events_begin);
}
