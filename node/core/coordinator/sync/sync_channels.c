/*
 * Which channels a session follows as it begins, and where its device is in each.
 */
#include "base/assert.h"
#include "node/core/coordinator/channel/followed.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/state.h"

static void page_read(struct core *core, struct op *op);

static bool is_new(const struct sync *sync, const struct session *session)
{
    return session->must_store && !sync->has_cursor;
}

/* A device goes on where it says that it is, else where it was when that was written down last. One
 * that is new begins at the end; a channel that the user has come into since, at the beginning. */
static void positions_take(struct core *core, const struct sync *sync, struct session *session,
                           struct follow *follow, struct slice confirmed)
{
    COLUMBA_ASSERT(sync->brought.size % sizeof(struct message_position) == 0);
    COLUMBA_ASSERT(follow->session == session);
    const struct message_sync brought = {
        .positions = (const struct message_position *)(const void *)sync->brought.data,
        .position_count = (uint32_t)(sync->brought.size / sizeof(struct message_position))};
    for (unsigned i = 0; i < follow->log.position_count; i++) {
        const struct id *host = position_host(&core->cluster, &follow->log, i);
        const struct session_position first = {.sequence = session->must_store ? UINT64_MAX : 0};
        struct session_position known = first;
        position_confirmed(confirmed, host, &known);
        /* It has left, and is in again; or that is of a first session that was never answered. */
        if (known.sequence == SESSION_POSITION_DONE ? follow->is_in : is_new(sync, session)) {
            known = first;
        }
        follow->positions[i] = known;
    }
    position_advance(&core->cluster, &follow->log, &brought);
    if (!is_new(sync, session)) {
        const uint64_t from = position_from(confirmed);
        follow->from = from < follow->from ? from : follow->from;
    }
    follow->is_done = !follow->is_in && (confirmed.size == 0 ||
                                         follow->positions[0].sequence == SESSION_POSITION_DONE);
}

/* Those of which there is nothing left to tell: rows stay, and there may be many. Where others
 * follow, they may say more of the last one. */
static void done_forget(struct core *core, struct session *session, bool more)
{
    list_for_each_safe(at, &session->follows)
    {
        struct follow *follow = container_of(at, struct follow, in_session);
        if (follow->is_done && (!more || at->next != &session->follows)) {
            session_unfollow(core, session, follow);
        }
    }
}

/* The user's own row comes before those of the devices. False: no room. */
static bool row_take(struct core *core, const struct sync *sync, struct session *session,
                     const struct followed_row *row)
{
    bool is_users = id_is_zero(&row->device);
    if (is_users &&
        !session_follow(core, session, &row->channel, row->version, row->reads_from, row->is_in)) {
        return false;
    }
    struct follow *follow = is_users || id_equal(&row->device, &session->device)
                                ? follow_find(&session->follows, &row->channel)
                                : NULL;
    if (follow != NULL) {
        positions_take(core, sync, session, follow, row->confirmed);
        follow->has_moved = (row->confirmed.size == 0 || is_new(sync, session)) && !follow->is_done;
    }
    return true;
}

static void page_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    struct packed_reader reader;
    struct packed_row packed = {.table = 0};
    struct followed_row row;
    if (op->status.error != COLUMBA_OK || session == NULL) {
        sync->stored(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &packed)) {
        if (followed_row_show(&packed, &row) && !row_take(core, sync, session, &row)) {
            op->status.error = ERR_OVERLOADED;
            sync->stored(core, op);
            return;
        }
    }
    COLUMBA_ASSERT(session->told == NULL); /* no channel was told of yet that could go */
    done_forget(core, session, op->read->more);
    if (op->read->more && packed.clustering.size > 0) {
        followed_read(core, op, &sync->user, packed.clustering,
                      cluster_device_level(&core->cluster, &sync->user), page_read);
    } else {
        sync->stored(core, op);
    }
}

void sync_channels_load(struct core *core, struct op *op, op_next *done)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    sync->stored = done;
    if (session != NULL) {
        session_follows_forget(core, session);
    }
    followed_read(core, op, &sync->user, slice_of(NULL, 0),
                  cluster_device_level(&core->cluster, &sync->user), page_read);
}
