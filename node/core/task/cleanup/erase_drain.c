#include "node/core/task/cleanup/erase_drain.h"

#include "node/core/state.h"

static bool outbox_is_past(struct outbox *outbox, uint64_t sequence)
{
    for (unsigned i = 0; i < OUTBOX_QUEUES_ALL; i++) {
        list_for_each(link, &outbox->queues[i])
        {
            const struct outbox_entry *entry = container_of(link, struct outbox_entry, in_queue);
            if (entry->kind != HAPPENED_PUSH && entry->row->sequence <= sequence) {
                return false;
            }
        }
    }
    return recovery_is_whole(&outbox->recovery);
}

/* A row that was open at `sequence` gets a later one, so a later row must have been delivered. */
static bool hints_are_past(const struct core *core, uint64_t sequence)
{
    for (uint16_t i = 0; i < core->cluster.topology->node_count; i++) {
        const struct hint_target *target = &core->hints.targets[core->cluster.handles[i]];
        if (target->is_pending && target->from <= sequence + 1) {
            return false;
        }
    }
    return core->hints.are_known;
}

bool erase_drain_poll(struct core *core, struct erase_drain *drain)
{
    const uint64_t timed_out_ms = core->now_ms + core->config.write_timeout_ms;
    /* The caller's own operation is the only one on an idle node. */
    const bool are_writes_over = core->now_ms > drain->until_ms || core->ops.running <= 1;
    switch (drain->state) {
    case AWAIT_START:
        *drain = (struct erase_drain){AWAIT_WRITES, .until_ms = timed_out_ms};
        break;
    case AWAIT_WRITES:
        if (are_writes_over) {
            *drain = (struct erase_drain){AWAIT_OUTBOX, .sequence = core->outbox.sequence};
        }
        break;
    case AWAIT_OUTBOX:
        if (outbox_is_past(&core->outbox, drain->sequence)) {
            *drain = (struct erase_drain){AWAIT_FANOUTS, .until_ms = timed_out_ms};
        }
        break;
    case AWAIT_FANOUTS:
        if (are_writes_over) {
            *drain = (struct erase_drain){AWAIT_HINTS, .sequence = core->hints.sequence};
        }
        break;
    case AWAIT_HINTS:
        return hints_are_past(core, drain->sequence);
    }
    return false;
}
