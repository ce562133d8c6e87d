#include "node/core/replica/relay.h"

#include "base/assert.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/peer_status.h"
#include "node/core/machine/tail.h"
#include "node/core/state.h"

struct relay {
    uint16_t asker; /* the coordinator … */
    op_ref asked;   /* … and its operation */
    uint32_t awaited;
};

/* ---- handing on ---- */

static void relay_answered(struct core *core, struct op *op, uint16_t node,
                           const struct message *answer)
{
    struct relay *relay = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_RELAYED);
    const struct message_written written = peer_written(answer);
    COLUMBA_ASSERT(relay->awaited > 0);
    if (message != NULL) {
        message->relayed =
            (struct message_relayed){.operation = relay->asked,
                                     .host = *cluster_host_id(&core->cluster, node),
                                     .error = written.error,
                                     .membership_version = written.membership_version,
                                     .newer_stamp = written.newer_stamp};
        mail_ask(core, relay->asker, 0, message);
    }
    if (--relay->awaited == 0) {
        op_deadline_clear(op);
        op_end(core, op);
    }
}

/* The coordinator keeps it for whoever was not heard of. */
static void relay_timed_out(struct core *core, struct op *op)
{
    op_end(core, op);
}

/* The handle of a node that can be reached; NODE_NONE: none such. */
static uint16_t node_of(const struct core *core, const struct id *host)
{
    uint16_t position = topology_node_by_host(core->cluster.topology, host);
    uint16_t node = position == TOPOLOGY_NODE_NONE ? NODE_NONE : core->cluster.handles[position];
    bool is_up = node != NODE_NONE && core->cluster.peers[node].state == PEER_UP;
    return is_up && node != core->config.self ? node : NODE_NONE;
}

void replica_relay(struct core *core, const struct message_write *write, uint16_t node,
                   const struct answer_to *to)
{
    struct op *op = node == core->config.self ? NULL : op_begin_coordinated(core);
    struct relay *relay = op == NULL ? NULL : op_allocate(op, sizeof(*relay));
    struct message *message = relay == NULL ? NULL : arena_allocate(&op->arena, sizeof(*message));
    if (message == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return;
    }
    *relay = (struct relay){.asker = node, .asked = to->request_id};
    *message = (struct message){.type = MESSAGE_WRITE, .write = *write};
    message->write.relay = NULL;
    message->write.relay_count = 0;
    op->request = relay;
    op->answered = relay_answered;
    if (op_keep(op, write->packed, &message->write.packed)) {
        for (uint32_t i = 0; i < write->relay_count; i++) {
            uint16_t other = node_of(core, &write->relay[i]);
            if (other != NODE_NONE && other != node) {
                relay->awaited++;
                mail_ask(core, other, op_reference(op), message);
            }
        }
    }
    if (relay->awaited == 0) {
        op_end(core, op);
        return;
    }
    op_deadline_set(core, op, DEADLINE_WRITE, relay_timed_out);
}

/* ---- what came of it ---- */

void replica_relayed(struct core *core, const struct message_relayed *relayed, uint16_t node)
{
    uint16_t position = topology_node_by_host(core->cluster.topology, &relayed->host);
    if (position == TOPOLOGY_NODE_NONE) {
        return;
    }
    uint16_t other = core->cluster.handles[position];
    const struct message answer = {.type = MESSAGE_WRITTEN,
                                   .written = {.error = relayed->error,
                                               .membership_version = relayed->membership_version,
                                               .newer_stamp = relayed->newer_stamp}};
    answer_deliver_by(core, other, node, relayed->operation, &answer);
}
