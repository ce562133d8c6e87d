#include "node/core/replica/session/news.h"

#include "base/assert.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

/* Of the replicas that are alive one is a node's own; which one is the same to all who see the same
 * of them alive. */
static unsigned teller_of(uint16_t alive, uint16_t node)
{
    COLUMBA_ASSERT(alive != 0);
    unsigned skip = node % (unsigned)__builtin_popcount(alive);
    for (; skip > 0; skip--) {
        alive &= (uint16_t)(alive - 1);
    }
    return (unsigned)__builtin_ctz(alive);
}

void news_tell(struct core *core, const struct id *channel)
{
    const struct cluster *cluster = &core->cluster;
    struct partition log = partition_user(cluster, channel);
    int own = partition_position(cluster, &log, cluster->self);
    uint16_t alive = partition_alive(cluster, &log);
    if (own < 0 || alive == 0 || log.replicas->count == cluster->topology->node_count) {
        return;
    }
    for (uint16_t node = 0; node < cluster->peer_count; node++) {
        bool is_told = cluster->peers[node].position != POSITION_NONE &&
                       cluster_is_alive(cluster, node) && teller_of(alive, node) == (unsigned)own &&
                       partition_position(cluster, &log, node) < 0 &&
                       interest_may_be(&core->interest, node, channel, core->now_ms);
        struct message *message = is_told ? effects_message(&core->effects, MESSAGE_NEWS) : NULL;
        if (message != NULL) {
            message->news = (struct message_news){.topology_version = cluster->topology->version,
                                                  .channel = *channel,
                                                  .position = (uint32_t)own};
            mail_ask(core, node, 0, message);
        }
    }
}

/* Users' own logs are read by their replicas alone: whoever holds none of this one follows it. */
void news_reader_note(struct core *core, uint16_t node, const struct id *owner)
{
    struct partition log = partition_user(&core->cluster, owner);
    if (partition_position(&core->cluster, &log, node) < 0) {
        interest_note(&core->interest, core->memory, node, owner, core->now_ms);
    }
}

static void session_wake(struct core *core, struct session *session)
{
    COLUMBA_ASSERT(session->follow_count > 0);
    list_remove(&session->signals.link);
    list_append(&core->sessions.signalled, &session->signals.link);
}

void replica_news(struct core *core, const struct message_news *news)
{
    struct follow *follow = NULL;
    if (core->sessions.follows.count == 0 ||
        news->topology_version != core->cluster.topology->version) {
        return;
    }
    while ((follow = follow_of_channel(&core->sessions.follows, &news->channel, follow)) != NULL) {
        if (follow->is_in && news->position < follow->log.position_count) {
            follow->log.unread |= (uint16_t)(1u << news->position);
            session_wake(core, follow->session);
        }
    }
}
