#include "node/core/replica/session/follow.h"

#include "base/assert.h"
#include "base/id_buckets.h"
#include "base/limits.h"

/* On a full node. Every event walks one bucket. */
#define FOLLOWS_PER_BUCKET 16u

void follows_clear(struct follows *follows, struct memory *memory)
{
    COLUMBA_ASSERT(follows->count == 0);
    memory_release(memory, follows->buckets);
    follows->buckets = NULL;
}

static struct list *bucket_of(const struct follows *follows, const struct id *channel)
{
    return id_bucket(follows->buckets, follows->bucket_count, channel);
}

static bool has_room(struct follows *follows, struct memory *memory)
{
    if (follows->buckets == NULL) {
        follows->bucket_count = FOLLOW_BUCKETS;
        while (follows->bucket_count < follows->max / FOLLOWS_PER_BUCKET) {
            follows->bucket_count *= 2;
        }
        follows->buckets = memory_allocate(memory, follows->bucket_count * sizeof(struct list));
        if (follows->buckets != NULL) {
            id_buckets_init(follows->buckets, follows->bucket_count);
        }
    }
    return follows->buckets != NULL && follows->count < follows->max;
}

struct follow *follow_create(struct follows *follows, struct memory *memory,
                             struct session *session, struct list *of_session,
                             const struct id *channel, uint8_t position_count)
{
    COLUMBA_ASSERT(session != NULL && position_count <= REPLICAS_MAX);
    COLUMBA_ASSERT(position_count > 0 && follow_find(of_session, channel) == NULL);
    struct follow *follow =
        has_room(follows, memory)
            ? memory_allocate_zero(memory, sizeof(*follow) +
                                               2u * position_count * sizeof(follow->positions[0]))
            : NULL;
    if (follow == NULL) {
        return NULL;
    }
    follow->log = (struct session_log){
        .owner = *channel, .position_count = position_count, .positions = follow->positions};
    follow->before = follow->positions + position_count;
    follow->session = session;
    list_append(of_session, &follow->in_session);
    list_append(bucket_of(follows, channel), &follow->in_bucket);
    follows->count++;
    return follow;
}

void follow_remove(struct follows *follows, struct memory *memory, struct follow *follow)
{
    COLUMBA_ASSERT(!list_is_empty(&follow->in_bucket) && !list_is_empty(&follow->in_session));
    list_remove(&follow->in_bucket);
    list_remove(&follow->in_session);
    COLUMBA_ASSERT(follows->count > 0);
    follows->count--;
    memory_release(memory, follow);
}

struct follow *follow_find(const struct list *of_session, const struct id *channel)
{
    list_for_each(at, of_session)
    {
        struct follow *follow = container_of(at, struct follow, in_session);
        if (id_equal(&follow->log.owner, channel)) {
            return follow;
        }
    }
    return NULL;
}

struct follow *follow_of_channel(const struct follows *follows, const struct id *channel,
                                 const struct follow *after)
{
    COLUMBA_ASSERT(after == NULL || id_equal(&after->log.owner, channel));
    if (follows->buckets == NULL) {
        return NULL;
    }
    const struct list *bucket = bucket_of(follows, channel);
    for (struct list *at = after == NULL ? bucket->next : after->in_bucket.next; at != bucket;
         at = at->next) {
        struct follow *follow = container_of(at, struct follow, in_bucket);
        if (id_equal(&follow->log.owner, channel)) {
            return follow;
        }
    }
    return NULL;
}

void session_log_restart(struct session_log *log)
{
    COLUMBA_ASSERT(log->position_count > 0 && log->position_count <= REPLICAS_MAX);
    log->unread = (uint16_t)((1u << log->position_count) - 1);
    log->covered = 0;
}
