#include "node/core/coordinator/read/read_batch.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/peer_status.h"
#include "node/core/machine/tail.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

struct batch_entry {
    struct batch_entry *next;
    op_ref read;
    uint8_t flags;
};

struct batch_peer {
    struct batch_peer *next;
    struct batch_entry *entries;
    uint32_t count;
    uint16_t node;
};

void read_batch_init(struct read_batch *batch, struct op *owner)
{
    *batch = (struct read_batch){.owner = owner};
}

static struct batch_peer *peer_find(const struct read_batch *batch, uint16_t node)
{
    struct batch_peer *peer = batch->peers;
    while (peer != NULL && peer->node != node) {
        peer = peer->next;
    }
    return peer;
}

/* NULL: no memory. */
static struct batch_peer *peer_obtain(struct read_batch *batch, uint16_t node)
{
    struct batch_peer *peer = peer_find(batch, node);
    if (peer != NULL) {
        return peer;
    }
    peer = op_allocate(batch->owner, sizeof *peer);
    if (peer != NULL) {
        *peer = (struct batch_peer){.next = batch->peers, .node = node};
        batch->peers = peer;
    }
    return peer;
}

bool read_batch_add(struct core *core, struct read_batch *batch, struct op *op, unsigned position)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(read->query.table == TABLE_MESSAGE && read->query.keys.size == 1 + ID_BYTES);
    COLUMBA_ASSERT((read->query.flags & ~(uint32_t)READ_BATCH_FLAGS) == 0);
    const uint16_t node = partition_node(&core->cluster, &read->partition, position);
    if (node == core->config.self) {
        return false;
    }
    struct batch_entry *entry = op_allocate(batch->owner, sizeof *entry);
    struct batch_peer *peer = peer_obtain(batch, node);
    if (entry == NULL || peer == NULL) {
        return false;
    }
    if (!answer_expect(op, node, node)) {
        return false;
    }
    /* One cold block delays the whole response, and must not count as many slow reads. */
    if (peer->count > 0) {
        read->chosen &= (uint16_t) ~(1U << position);
    }
    const uint32_t digest = (read->digests >> position & 1U) != 0 ? READ_DIGEST : 0;
    *entry = (struct batch_entry){.next = peer->entries,
                                  .read = op_reference(op),
                                  .flags = (uint8_t)(read->query.flags | digest)};
    peer->entries = entry;
    peer->count++;
    return true;
}

static void entry_send_alone(struct core *core, uint16_t node, const struct batch_entry *entry)
{
    const struct op *op = op_find(core, entry->read);
    struct message *message = op == NULL ? NULL : effects_message(&core->effects, MESSAGE_READ);
    if (message != NULL) {
        message->read = op->read->query;
        message->read.flags = entry->flags;
        if (op_is_traced(op)) {
            trace_request(core, op, node, message);
        }
        effects_send(&core->effects, node, entry->read, message);
    }
}

static const struct message_read *entry_query(struct core *core, const struct batch_entry *entry)
{
    const struct op *op = op_find(core, entry->read);
    COLUMBA_ASSERT(op != NULL); /* no replica responds before the step ends */
    return &op->read->query;
}

static void peer_send(struct core *core, const struct read_batch *batch,
                      const struct batch_peer *peer)
{
    COLUMBA_ASSERT(peer->count <= READ_BATCH_MAX);
    struct message_batch_key *keys =
        effects_allocate(&core->effects, peer->count * (sizeof *keys + 1));
    if (keys == NULL) {
        core->counters.effects_dropped++;
        return;
    }
    uint8_t *flags = (uint8_t *)&keys[peer->count];
    const struct batch_entry *entry = peer->entries;
    for (uint32_t i = 0; i < peer->count; i++, entry = entry->next) {
        const struct message_read *query = entry_query(core, entry);
        keys[i].conversation = query->partition;
        memcpy(keys[i].clustering.bytes, query->keys.data + 1, ID_BYTES);
        flags[i] = entry->flags;
    }
    const struct message_read *common = entry_query(core, peer->entries);
    struct message *message = effects_message(&core->effects, MESSAGE_READ_BATCH);
    if (message != NULL) {
        message->read_batch =
            (struct message_read_batch){.topology_version = common->topology_version,
                                        .keys = keys,
                                        .key_count = peer->count,
                                        .flags = slice_of(flags, peer->count),
                                        .digest_key = common->digest_key,
                                        .unix_ms = common->unix_ms,
                                        .fingerprint_key = common->fingerprint_key};
    }
    mail_ask(core, peer->node, op_reference(batch->owner), message);
}

void read_batch_send(struct core *core, const struct read_batch *batch)
{
    COLUMBA_ASSERT(batch->owner->answered != NULL);
    for (const struct batch_peer *peer = batch->peers; peer != NULL; peer = peer->next) {
        if (peer->count == 1) {
            entry_send_alone(core, peer->node, peer->entries);
        } else if (peer->count > 1) {
            peer_send(core, batch, peer);
        }
    }
}

void read_batch_answered(struct core *core, const struct read_batch *batch, uint16_t node,
                         const struct message *response)
{
    const struct batch_peer *peer = peer_find(batch, node);
    COLUMBA_ASSERT(peer != NULL); /* only a node that was asked is heard (machine/tail.h) */
    const bool is_complete =
        response->type == MESSAGE_ROWS_BATCH && response->rows_batch.result_count == peer->count;
    struct message result = {.type = MESSAGE_ROWS};
    const struct batch_entry *entry = peer->entries;
    for (uint32_t i = 0; i < peer->count; i++, entry = entry->next) {
        if (is_complete) {
            result.rows = response->rows_batch.results[i];
        } else {
            result.rows = (struct message_rows){.error = peer_refusal(response, ERR_BAD_ANSWER)};
        }
        if (result.rows.error == ERR_TOO_LARGE) {
            entry_send_alone(core, node, entry);
        } else {
            answer_deliver(core, node, entry->read, &result);
        }
    }
}
