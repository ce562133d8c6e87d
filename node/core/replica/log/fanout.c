#include "node/core/replica/log/fanout.h"

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/session/news.h"
#include "node/core/state.h"

static enum columba_error fanout_check(struct core *core, const struct message_fanout *fanout)
{
    if (core->mode == NODE_FAILED) {
        return ERR_SHUTTING_DOWN;
    }
    if (!cluster_takes(&core->cluster, fanout->topology_version)) {
        return ERR_STALE_TOPOLOGY;
    }
    if (core->disk_is_full) {
        return ERR_DISK_FULL;
    }
    if (ingest_is_open(&core->ingest) && !fanout->is_hint) {
        return ERR_UNAVAILABLE; /* it comes as a hint */
    }
    if (!batch_has_room(&core->batch)) {
        return ERR_OVERLOADED;
    }
    if (fanout->kind >= ARRIVAL_HAS_LIFETIME || fanout->subject_kind >= ARRIVAL_HAS_LIFETIME) {
        return ERR_INVALID;
    }
    for (uint32_t i = 0; i < fanout->user_count; i++) {
        log_tail_expect(&core->user_log.tail, &fanout->users[i]);
        if (!partition_is_held(&core->cluster, &fanout->users[i],
                               partition_user_replicas(&core->cluster, &fanout->users[i]),
                               fanout->topology_version)) {
            return cluster_disowns(&core->cluster, fanout->topology_version);
        }
    }
    return fold_make_room(core, fanout->user_count) ? COLUMBA_OK : ERR_OVERLOADED;
}

/* Of an act: those whom it concerns hear of it as something that happened to them. */
static uint8_t kind_for(const struct message_fanout *fanout, const struct id *user)
{
    for (uint32_t i = 0; i < fanout->subject_count; i++) {
        if (id_equal(&fanout->subjects[i], user)) {
            return (uint8_t)fanout->subject_kind;
        }
    }
    return (uint8_t)fanout->kind;
}

/* Devices pass over rows of a channel's log that were written before their user came, and go by the
 * version for that. */
static uint8_t channel_flags(const struct core *core, const struct message_fanout *fanout)
{
    bool is_ahead = hlc_unix_ms(fanout->members_version) > core->unix_ms + CLOCK_WRONG_MS;
    return is_ahead ? EVENT_OF_CHANNEL | EVENT_IS_TIMELESS : EVENT_OF_CHANNEL;
}

static enum columba_error events_append(struct core *core, const struct message_fanout *fanout)
{
    COLUMBA_ASSERT(core->mode == NODE_SERVING);
    const uint8_t of_channel = fanout->is_channel ? channel_flags(core, fanout) : 0;
    struct log_event event = {.conversation = fanout->conversation,
                              .message = fanout->message,
                              .lifetime_s = fanout->lifetime_s};
    for (uint32_t i = 0; i < fanout->user_count; i++) {
        event.kind = kind_for(fanout, &fanout->users[i]);
        event.flags = i < fanout->mentioned_count ? EVENT_MENTIONS : 0;
        if (id_equal(&fanout->sender, &fanout->users[i])) {
            event.flags = EVENT_IS_OWN;
        }
        event.flags |= of_channel;
        enum happening_about about = happening_about(event.kind);
        bool is_on_quorum = about == ABOUT_MESSAGE || about == ABOUT_CHANGE;
        struct log_user *user = user_log_append(core, &fanout->users[i], &event, is_on_quorum);
        if (user == NULL) {
            return ERR_NO_MEMORY;
        }
        fold_long_tail(core, user);
        if (fanout->is_channel && id_equal(&fanout->users[i], &fanout->conversation)) {
            news_tell(core, &fanout->conversation);
        }
    }
    return COLUMBA_OK;
}

void replica_fanout(struct core *core, const struct message_fanout *fanout,
                    const struct answer_to *to)
{
    enum columba_error error = fanout_check(core, fanout);
    if (error == COLUMBA_OK) {
        error = events_append(core, fanout);
    }
    if (error != COLUMBA_OK) {
        answer_written(core, to, &(struct message_written){.error = error});
        return;
    }
    batch_wait(&core->batch, &(struct waiter){.kind = WAITER_WRITE, .to = *to});
}
