#include "node/core/coordinator/sync/position.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/machine/partition.h"

bool position_is(const struct session_position *a, const struct session_position *b)
{
    return a->incarnation == b->incarnation && a->sequence == b->sequence && a->skip == b->skip;
}

bool position_is_beyond(const struct session_position *a, const struct session_position *b)
{
    return a->incarnation == b->incarnation &&
           (a->sequence == b->sequence ? a->skip > b->skip : a->sequence > b->sequence);
}

const struct id *position_host(const struct cluster *cluster, const struct session_log *log,
                               unsigned i)
{
    struct partition owner = partition_user(cluster, &log->owner);
    COLUMBA_ASSERT(log->position_count == owner.replicas->count);
    COLUMBA_ASSERT(i < owner.replicas->count);
    return &cluster->topology->nodes[owner.replicas->node[i]].host_id;
}

static struct consistency_plan plan_of(const struct cluster *cluster, const struct session_log *log)
{
    struct consistency_plan plan;
    struct partition owner = partition_user(cluster, &log->owner);
    consistency_plan_init(&plan, cluster->topology, owner.replicas,
                          cluster_device_level(cluster, &log->owner), cluster_datacenter(cluster));
    return plan;
}

unsigned position_quorum(const struct cluster *cluster, const struct session_log *log)
{
    return plan_of(cluster, log).needed;
}

bool position_are_quorum(const struct cluster *cluster, const struct session_log *log,
                         uint16_t positions)
{
    const struct consistency_plan plan = plan_of(cluster, log);
    return consistency_is_met(&plan, positions);
}

struct session_position position_told(const struct message_sync *request, const struct id *channel,
                                      const struct id *host)
{
    struct session_position told = {0};
    for (uint32_t i = 0; i < request->position_count; i++) {
        const struct message_position *position = &request->positions[i];
        if (id_equal(&position->host, host) && id_equal(&position->channel, channel)) {
            told = (struct session_position){.incarnation = position->incarnation,
                                             .sequence = position->sequence,
                                             .skip = position->skip};
        }
    }
    return told;
}

bool position_advance(const struct cluster *cluster, struct session_log *channel,
                      const struct message_sync *request)
{
    bool has_moved = false;
    for (unsigned i = 0; i < channel->position_count; i++) {
        struct session_position *known = &channel->positions[i];
        const struct session_position brought =
            position_told(request, &channel->owner, position_host(cluster, channel, i));
        if (brought.incarnation != 0 &&
            (known->incarnation == 0 || position_is_beyond(&brought, known))) {
            *known = brought;
            has_moved = true;
        }
    }
    return has_moved;
}

void position_confirmed(struct slice confirmed, const struct id *host,
                        struct session_position *out_position)
{
    struct reader reader = reader_of(confirmed);
    reader_u64(&reader);
    while (reader_left(&reader) >= POSITION_BYTES) {
        struct id its = reader_id(&reader);
        struct session_position position = {.incarnation = reader_u64(&reader)};
        position.sequence = reader_u64(&reader);
        position.skip = reader_u32(&reader);
        if (id_equal(&its, host)) {
            *out_position = position;
            return;
        }
    }
}

uint64_t position_from(struct slice confirmed)
{
    const bool is_there = confirmed.size % POSITION_BYTES == 2 * sizeof(uint64_t);
    return is_there ? bytes_get_u64_be(confirmed.data + confirmed.size - sizeof(uint64_t))
                    : UINT64_MAX;
}
