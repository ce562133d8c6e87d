#include "node/core/replica/page/tombstone_probe.h"

#include "node/core/machine/clock.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"

/* What is deleted in this time takes a reader about a millisecond to skip. */
#define PROBE_INTERVAL_MS 50u

static struct id id_min(struct id a, struct id b)
{
    return id_compare(&a, &b) < 0 ? a : b;
}

static struct id id_max(struct id a, struct id b)
{
    return id_compare(&a, &b) > 0 ? a : b;
}

void tombstone_probe_note(struct tombstone_probe *probe, const struct probe_origin *message,
                          bool is_deletion)
{
    if (is_deletion) {
        probe->next = *message;
        probe->deletions++;
        return;
    }
    if (!probe->is_running || !id_equal(&probe->origin.conversation, &message->conversation)) {
        return;
    }
    struct probed_run *range = &probe->unwritten;
    const int order = id_compare(&message->clustering, &probe->origin.clustering);
    if (order < 0) {
        range->first = id_max(range->first, clustering_step(message->clustering, true));
    } else if (order > 0) {
        range->last = id_min(range->last, clustering_step(message->clustering, false));
    } else {
        range->passes = PASSES_NOTHING;
    }
}

static void probe_end(struct core *core, struct op *op)
{
    struct tombstone_probe *probe = &core->tombstone_probe;
    if (probe->has_found && probe->unwritten.passes != PASSES_NOTHING) {
        const struct dead_run run = {
            .first = clustering_from_id(id_max(probe->run.first, probe->unwritten.first)),
            .last = clustering_from_id(id_min(probe->run.last, probe->unwritten.last)),
            .unix_ms = probe->run.unix_ms,
            .passes = PASSES_DEAD};
        dead_runs_put(&core->dead_runs, &probe->origin.conversation, &run);
    }
    probe->is_running = false;
    op_end(core, op);
}

/* The end of the run that is being extended. */
static struct id *probe_edge(struct tombstone_probe *probe)
{
    return probe->backwards ? &probe->run.first : &probe->run.last;
}

static void known_run_jump(struct core *core)
{
    struct tombstone_probe *probe = &core->tombstone_probe;
    struct id *edge = probe_edge(probe);
    const struct dead_runs_view view = {.passes = PASSES_DEAD, .unix_ms = probe->run.unix_ms};
    const struct dead_run *known =
        dead_runs_ahead(&core->dead_runs, &probe->origin.conversation, &view,
                        slice_of(edge->bytes, ID_BYTES), slice_of(NULL, 0));
    if (known != NULL && id_bytes_compare(known->first.bytes, edge->bytes) <= 0) {
        *edge = clustering_id(probe->backwards ? &known->first : &known->last);
        if (known->unix_ms > probe->run.unix_ms) {
            probe->run.unix_ms = known->unix_ms;
        }
    }
}

static void probe_scanned(struct core *core, struct op *op, const struct event *event);

/* From the edge, inclusive, to the first live message. */
static void probe_scan(struct core *core, struct op *op)
{
    struct tombstone_probe *probe = &core->tombstone_probe;
    const struct id *conversation = &probe->origin.conversation;
    struct row_key key = {.token = partition_conversation(&core->cluster, conversation).token,
                          .partition = *conversation,
                          .table = probe->backwards ? TABLE_MESSAGE : TABLE_MESSAGE + 1};
    const struct key_bytes far = row_key_encode(&key);
    known_run_jump(core);
    key.table = TABLE_MESSAGE;
    key.clustering_size = probe->backwards ? ID_BYTES + 1 : ID_BYTES;
    memcpy(key.clustering, probe_edge(probe)->bytes, ID_BYTES);
    const struct key_bytes edge = row_key_encode(&key);
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(probe->backwards ? &far : &edge),
                                     .end = key_slice(probe->backwards ? &edge : &far),
                                     .backwards = probe->backwards,
                                     .is_background = true,
                                     .limit_rows = 1,
                                     .limit_bytes = PAGE_MAX_BYTES,
                                     .passes = PASSES_DEAD,
                                     .run_min = core->config.dead_run_min};
    op->read_done = probe_scanned;
    if (op->status.error != COLUMBA_OK || !effects_read(&core->effects, op_reference(op), &query)) {
        probe_end(core, op);
    }
}

static void probe_scanned(struct core *core, struct op *op, const struct event *event)
{
    struct tombstone_probe *probe = &core->tombstone_probe;
    struct packed_reader reader;
    struct packed_row row;
    bool continues = event->read_done.more;
    op->status.error = event->read_done.error;
    packed_reader_init(&reader, event->read_done.packed);
    while (op->status.error == COLUMBA_OK && packed_reader_next(&reader, &row)) {
        if (message_row_is_passed(row.row)) {
            probe->has_found |= id_from_slice(row.clustering, probe_edge(probe));
        } else {
            continues = false;
        }
    }
    if (!continues && probe->backwards) {
        probe_end(core, op);
        return;
    }
    probe->backwards = probe->backwards || !continues;
    probe_scan(core, op);
}

uint64_t tombstone_probe_due_ms(const struct core *core)
{
    const struct tombstone_probe *probe = &core->tombstone_probe;
    const uint32_t needed = probe->has_found ? 1 : core->config.dead_run_min;
    return probe->is_running || probe->deletions < needed ? UINT64_MAX : probe->due_ms;
}

void tombstone_probe_tick(struct core *core)
{
    struct tombstone_probe *probe = &core->tombstone_probe;
    if (core->now_ms < tombstone_probe_due_ms(core)) {
        return;
    }
    probe->due_ms = core->now_ms + PROBE_INTERVAL_MS;
    const bool can_commit = core->mode == NODE_SERVING && batch_has_room(&core->batch);
    struct op *op = can_commit ? op_begin_coordinated(core) : NULL;
    if (op == NULL) {
        return;
    }
    const struct probe_origin origin = probe->next;
    *probe = (struct tombstone_probe){.due_ms = probe->due_ms,
                                      .is_running = true,
                                      .origin = origin,
                                      .unwritten.passes = PASSES_DEAD,
                                      .run = {.first = origin.clustering,
                                              .last = origin.clustering,
                                              .unix_ms = clock_message_ms(core)}};
    memset(probe->unwritten.last.bytes, UINT8_MAX, ID_BYTES);
    /* Earlier writes must be in the store, because only later ones narrow `unwritten`. */
    batch_wait_op(&core->batch, op, probe_scan);
}
