#include "tests/sim/workload/channels.h"

#include "base/arena.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/sim/host/host.h"

/* An id that lies so long before the act by which somebody came is not held against its stamp. */
#define ID_LATE_MS 10000u
/* The stamps of two nodes that do not stand aside are no further apart. */
#define STAMPS_APART_MS (2 * (CLOCK_WRONG_MS + CLOCK_CLIENT_DRAG_MAX_MS))

/* The first member who is one too many; NULL: there are never so many. Members are added in the
 * model's order. */
static const struct model_member *one_too_many(const struct world *world,
                                               const struct model_conversation *channel)
{
    uint32_t most = world->plan.core.fanout_members_max;
    return channel->member_count > most ? &channel->members[most] : NULL;
}

uint64_t channel_asked_at_us(const struct world *world, const struct model_conversation *channel)
{
    const struct model_member *member = one_too_many(world, channel);
    return member == NULL ? NEVER : member->asked_at_us;
}

bool channel_is_known(const struct world *world, const struct model_conversation *channel)
{
    const struct model_member *member = one_too_many(world, channel);
    return member != NULL && member->known_at_us != NEVER;
}

bool channel_message_is_of_before(const struct world *world,
                                  const struct model_conversation *channel,
                                  const struct model_member *member,
                                  const struct model_message *message)
{
    const struct model_member *first = one_too_many(world, channel);
    bool has_one_stamp = !message->has_rival && message->other == NULL && !message->is_imported;
    return first != NULL && first->known_at_us < member->asked_at_us && has_one_stamp &&
           !world->has_wild_clocks && message->known_at_us < member->asked_at_us;
}

/* ---- what the replicas have stored ---- */

/* Of the conversation itself, or of one of its members or messages. */
static struct row_key key_of(const struct world *world, enum table table,
                             const struct id *conversation, const struct id *row)
{
    const struct id partition = world_id(world, conversation);
    struct row_key key = {
        .token = token_of_partition(PARTITION_CONVERSATION, &partition),
        .partition = partition,
        .table = (uint8_t)table,
    };
    if (row != NULL) {
        key.clustering_size = ID_BYTES;
        clustering_of_id(table, row, key.clustering);
    }
    return key;
}

typedef uint64_t stamp_reader(struct slice row);

/* The lowest one that is read in a replica's row; where a replica has none, the row is empty. */
static uint64_t lowest_stamp(const struct world *world, const struct row_key *key,
                             stamp_reader *read)
{
    const struct replica_set replicas = rings_replicas(world, key->token);
    struct key_bytes bytes = row_key_encode(key);
    struct arena arena;
    uint64_t lowest = UINT64_MAX;
    COLUMBA_ASSERT(replicas.count > 0);
    arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    for (unsigned i = 0; i < replicas.count; i++) {
        struct engine *engine = world->hosts[replicas.node[i]]->engine;
        struct slice row;
        bool is_there = engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&bytes), &arena,
                                           &row) == COLUMBA_OK;
        uint64_t its = read(is_there ? row : slice_of(NULL, 0));
        lowest = its < lowest ? its : lowest;
    }
    arena_clear(&arena);
    return lowest;
}

/* 0: the replica does not know the conversation. */
static uint64_t members_version(struct slice row)
{
    struct cell cell;
    bool is_there =
        row_find(row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell) && cell.value.size == 8;
    return is_there ? bytes_get_u64_be(cell.value.data) : 0;
}

static uint64_t channel_since(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_CONVERSATION_CHANNEL_SINCE, &cell) ? cell.timestamp : UINT64_MAX;
}

static uint64_t coming(struct slice row)
{
    struct member_row member = member_row_read(row);
    return member.act != 0 ? member.act : UINT64_MAX;
}

static uint64_t sending(struct slice row)
{
    struct cell cell;
    bool is_known =
        row_find(row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp != CONTENT_SETTLED;
    return is_known ? cell.timestamp : UINT64_MAX;
}

bool channel_is_written(const struct world *world, const struct id *conversation)
{
    const struct row_key key = key_of(world, TABLE_CONVERSATION, conversation, NULL);
    return lowest_stamp(world, &key, channel_since) != UINT64_MAX;
}

/* ---- what was sent near an act ---- */

void channel_note_attempt(const struct world *world, const struct model_conversation *conversation,
                          struct model_message *message)
{
    const struct row_key key = key_of(world, TABLE_CONVERSATION, &conversation->id, NULL);
    uint64_t version = lowest_stamp(world, &key, members_version);
    message->members_version =
        version < message->members_version ? version : message->members_version;
}

/* Some replica had missed the act by which the member came when the message was sent, and by its
 * stamp the message is from before. Who came when it was a group has it nevertheless. */
static bool has_missed_act(const struct world *world, const struct model_conversation *channel,
                           const struct model_member *member, const struct model_message *message)
{
    if (message->asked_at_us / 1000 > member->known_at_us / 1000 + STAMPS_APART_MS) {
        return false;
    }
    const struct id user = world_id(world, &world->model->users[member->user].id);
    const struct row_key its_key = key_of(world, TABLE_CONVERSATION, &channel->id, NULL);
    const struct row_key members_key = key_of(world, TABLE_MEMBER, &channel->id, &user);
    const struct row_key messages_key = key_of(world, TABLE_MESSAGE, &channel->id, &message->id);
    uint64_t act = lowest_stamp(world, &members_key, coming);
    return act != UINT64_MAX && act >= lowest_stamp(world, &its_key, channel_since) &&
           message->members_version < act && lowest_stamp(world, &messages_key, sending) < act;
}

bool channel_may_pass_over(const struct world *world, const struct model_conversation *channel,
                           const struct model_member *member, const struct model_message *message)
{
    COLUMBA_ASSERT(member->known_at_us != NEVER);
    uint64_t came_ms = UNIX_EPOCH_MS + member->known_at_us / 1000;
    if (channel_asked_at_us(world, channel) == NEVER) {
        return false;
    }
    /* The act's version may be ahead by as much as nodes put up with. */
    return message_id_unix_ms(&message->id) + ID_LATE_MS < came_ms + CLOCK_WRONG_MS ||
           has_missed_act(world, channel, member, message);
}
