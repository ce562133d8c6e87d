#include "node/core/machine/doubts.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "ring/token.h"

/* The recent writes of all coordinators take about a megabyte, or 10 KiB each if that is more. */
constexpr uint32_t RECENT_HALVES_MAX = 65536;
constexpr uint32_t RECENT_HALF_MIN = 512;

/* The more nodes there are, the fewer writes each of them sends to this one. */
static uint32_t recent_half(uint16_t nodes)
{
    uint32_t half = DOUBTS_RECENT_MAX / 2;
    while (half > RECENT_HALF_MIN && half * nodes > RECENT_HALVES_MAX) {
        half /= 2;
    }
    return half;
}

struct doubts *doubts_create(struct memory *memory, uint16_t nodes, uint16_t self)
{
    struct doubts *doubts =
        memory_allocate(memory, sizeof(*doubts) + nodes * sizeof(*doubts->recent));
    if (doubts == NULL) {
        return NULL;
    }
    doubts->has_unsaved = false;
    doubts->has_new = false;
    doubts->spans.count = 0;
    for (doubts->nodes = 0; doubts->nodes < nodes; doubts->nodes++) {
        const uint32_t half = doubts->nodes == self ? DOUBTS_RECENT_MAX / 2 : recent_half(nodes);
        if (!recent_tokens_init(&doubts->recent[doubts->nodes], memory, half)) {
            doubts_destroy(doubts, memory);
            return NULL;
        }
    }
    return doubts;
}

void doubts_destroy(struct doubts *doubts, struct memory *memory)
{
    for (uint16_t node = 0; doubts != NULL && node < doubts->nodes; node++) {
        recent_tokens_clear(&doubts->recent[node], memory);
    }
    memory_release(memory, doubts);
}

/* Without a scrub, nothing would ever remove a doubt. */
static bool are_kept(const struct core *core)
{
    return core->config.repair_bytes_per_s > 0 && core->cluster.topology->node_count > 1;
}

void doubts_add(struct core *core, uint16_t node, uint64_t first, uint64_t last)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    struct doubts *doubts = core->repair.doubts;
    if (!are_kept(core) || core->cluster.peers[node].position == POSITION_NONE) {
        return;
    }
    doubts->has_new |= node == core->cluster.self;
    if (token_spans_add(&doubts->spans, (struct token_span){first, last, node})) {
        doubts->has_unsaved = true;
    }
}

/* False: the request does not write to exactly one partition. */
static bool written_token(const struct message *message, uint64_t *out_token)
{
    if (message->type == MESSAGE_WRITE) {
        *out_token = token_of_partition(message->write.partition_kind, &message->write.partition);
        return true;
    }
    if (message->type == MESSAGE_BALLOT && message->ballot.step != BALLOT_READ) {
        *out_token = token_of_partition(message->ballot.partition_kind, &message->ballot.partition);
        return true;
    }
    return false;
}

void doubts_add_missed(struct core *core, uint16_t node, const struct message *message)
{
    uint64_t token = 0;
    if (message == NULL) {
        doubts_add(core, node, 0, UINT64_MAX);
    } else if (written_token(message, &token)) {
        doubts_add(core, node, token, token);
    } else if (message->type == MESSAGE_FANOUT) {
        for (uint32_t i = 0; i < message->fanout.user_count; i++) {
            token = token_of_partition(PARTITION_USER, &message->fanout.users[i]);
            doubts_add(core, node, token, token);
        }
    }
}

void doubts_add_partition(struct core *core, const struct partition *partition)
{
    const uint16_t alive = partition_alive(&core->cluster, partition);
    const unsigned position = alive == 0 ? 0 : (unsigned)__builtin_ctz(alive);
    const uint64_t token = partition->token;
    doubts_add(core, partition_node(&core->cluster, partition, position), token, token);
}

uint64_t doubts_settling_ms(const struct core *core)
{
    return UINT64_C(2) * core->config.write_timeout_ms; /* the write, then its hints' commit */
}

void doubts_settle(struct core *core, uint16_t node, uint64_t alive_ms)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count && alive_ms <= core->now_ms);
    recent_tokens_settle(&core->repair.doubts->recent[node],
                         alive_ms - MIN(alive_ms, doubts_settling_ms(core)));
}

static void token_record(struct core *core, uint16_t node, uint64_t token)
{
    recent_tokens_add(&core->repair.doubts->recent[core->cluster.self], token, core->now_ms);
    if (node != core->cluster.self) {
        recent_tokens_add(&core->repair.doubts->recent[node], token, core->now_ms);
    }
}

void doubts_record_request(struct core *core, uint16_t node, const struct message *message)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    uint64_t token = 0;
    /* Hints and repairs make nothing uneven. */
    if (!are_kept(core) || (message->type == MESSAGE_WRITE && message->write.is_repair)) {
        return;
    }
    if (written_token(message, &token)) {
        token_record(core, node, token);
    } else if (message->type == MESSAGE_FANOUT && !message->fanout.is_hint) {
        for (uint32_t i = 0; i < message->fanout.user_count; i++) {
            token_record(core, node, token_of_partition(PARTITION_USER, &message->fanout.users[i]));
        }
    }
}

void doubts_add_recent(struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count && node != core->cluster.self);
    struct recent_tokens *recent = &core->repair.doubts->recent[node];
    if (recent_tokens_have_overflowed(recent)) {
        doubts_add(core, core->cluster.self, 0, UINT64_MAX);
    }
    for (uint64_t number = recent_tokens_first(recent); number < recent->count; number++) {
        const uint64_t token = recent_tokens_get(recent, number);
        doubts_add(core, core->cluster.self, token, token);
    }
    recent_tokens_reset(recent);
}
