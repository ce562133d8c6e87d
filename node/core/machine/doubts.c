#include "node/core/machine/doubts.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "ring/token.h"

struct doubts *doubts_create(struct memory *memory, uint16_t nodes)
{
    struct doubts *doubts =
        memory_allocate(memory, sizeof(*doubts) + nodes * sizeof(*doubts->recent));
    if (doubts == NULL) {
        return NULL;
    }
    doubts->has_unsaved = false;
    doubts->has_new = false;
    doubts->spans.count = 0;
    for (uint16_t node = 0; node < nodes; node++) {
        doubts->recent[node].count = 0;
        doubts->recent[node].last_ms = 0;
    }
    return doubts;
}

void doubts_add(struct core *core, uint16_t node, uint64_t first, uint64_t last)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    struct doubts *doubts = core->repair.doubts;
    /* A lone node runs no scrub, so nothing would ever remove its doubts. */
    if (core->config.repair_bytes_per_s == 0 || core->cluster.topology->node_count == 1 ||
        core->cluster.peers[node].position == POSITION_NONE) {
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

void doubts_record_request(struct core *core, uint16_t node, const struct message *message)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    struct recent_writes *recent = &core->repair.doubts->recent[node];
    if (written_token(message, &recent->tokens[recent->count % DOUBTS_RECENT_WRITES])) {
        recent->count++;
        recent->last_ms = core->now_ms;
    }
}

void doubts_add_recent(struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    struct recent_writes *recent = &core->repair.doubts->recent[node];
    for (uint64_t i = 0; i < MIN(recent->count, DOUBTS_RECENT_WRITES); i++) {
        doubts_add(core, core->cluster.self, recent->tokens[i], recent->tokens[i]);
    }
    recent->count = 0;
}
