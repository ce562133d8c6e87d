#include "node/core/replica/compare.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/mail.h"
#include "node/core/replica/log/fold_for.h"
#include "node/core/state.h"
#include "node/store/scan/chunk.h"
#include "node/store/scan/summary.h"

/* A comparison that this node answers. What a quorum acknowledged, one that has lost it among them,
 * may stand in no row here yet but in a user's log: those are folded first. */
struct comparison {
    struct fold_for fold;
    struct answer_to to;
    struct message_compare compare;
};

/* Few enough for the others to sum up in one answer, though they have some rows more. */
static struct read_query chunk_query(const struct core *core, const struct message_compare *compare)
{
    uint32_t rows = (core->config.compare_rows_max + 1) / 2;
    return (struct read_query){.space = SPACE_ROWS,
                               .begin = compare->begin,
                               .end = compare->end,
                               .is_chunk = true,
                               .unix_ms = compare->unix_ms,
                               .limit_rows = rows < CHUNK_ROWS_MAX ? rows : CHUNK_ROWS_MAX,
                               .limit_bytes = CHUNK_BYTES_MAX};
}

struct read_query compare_query(const struct core *core, const struct message_compare *compare)
{
    if (compare->wants_rows) {
        return chunk_query(core, compare);
    }
    const bool is_limited =
        compare->limit_rows != 0 && compare->limit_rows < core->config.compare_rows_max;
    return (struct read_query){.space = SPACE_ROWS,
                               .begin = compare->begin,
                               .end = compare->end,
                               .keys = compare->bounds,
                               .has_bounds = compare->is_bounded,
                               .summary_key = compare->hash_key,
                               .tables = compare->tables,
                               .unix_ms = compare->unix_ms,
                               .limit_rows =
                                   is_limited ? compare->limit_rows : core->config.compare_rows_max,
                               .limit_bytes = COMPARE_BYTES_MAX};
}

static void compare_answer(struct core *core, const struct answer_to *to,
                           const struct message_compared *compared)
{
    struct message *message = effects_message(&core->effects, MESSAGE_COMPARED);
    if (message != NULL) {
        message->compared = *compared;
    }
    mail_answer(core, to, message);
}

static void summed_up(struct core *core, struct op *op, const struct event *event)
{
    const struct comparison *comparison = op->request;
    struct answer_to to = comparison->to;
    core->is_damage_in_the_way |=
        event->read_done.error == ERR_CORRUPT && fold_for_is_of_lost(comparison->compare.lost);
    op_end(core, op);
    compare_answer(core, &to,
                   &(struct message_compared){.error = event->read_done.error,
                                              .summary = event->read_done.packed,
                                              .is_rebuilding = core->is_rebuilding,
                                              .is_busy = background_is_congested(core)});
}

/* ---- what may be asked ---- */

static bool is_key(struct slice key)
{
    return key.size >= 8 && key.size <= KEY_MAX_BYTES;
}

/* All of it has one set of replicas, and this node is one of them. */
static bool range_is_here(const struct core *core, struct slice begin, struct slice end)
{
    COLUMBA_ASSERT(begin.size >= 8 && end.size >= 8); /* compare_check: is_key */
    const struct topology *topology = core->cluster.topology;
    uint64_t first = bytes_get_u64_be(begin.data);
    const struct ring_range range = placement_range_at(topology, first);
    return cluster_replicates(&core->cluster, range.replicas, core->config.self) &&
           token_before_key(end) <= range.up_to;
}

static bool bounds_are_valid(const struct message_compare *compare)
{
    struct reader reader = reader_of(compare->bounds);
    struct slice before = compare->begin;
    uint32_t count = 0;
    while (reader_left(&reader) > 0) {
        struct slice bound = reader_sized(&reader);
        if (reader.failed || ++count >= SUMMARY_PARTS_MAX || !is_key(bound) ||
            slice_compare(before, bound) >= 0 || slice_compare(bound, compare->end) >= 0) {
            return false;
        }
        before = bound;
    }
    return compare->is_bounded ? !compare->wants_rows : count == 0;
}

static enum columba_error compare_check(const struct core *core,
                                        const struct message_compare *compare)
{
    if (compare->topology_version != core->cluster.topology->version) {
        return ERR_STALE_TOPOLOGY;
    }
    if (compare->hash_key == 0 || !is_key(compare->begin) || !is_key(compare->end) ||
        slice_compare(compare->begin, compare->end) >= 0 || !bounds_are_valid(compare)) {
        return ERR_INVALID;
    }
    return range_is_here(core, compare->begin, compare->end) ? COLUMBA_OK : ERR_NOT_A_REPLICA;
}

static void comparison_end(struct core *core, struct op *op, enum columba_error error)
{
    const struct comparison *comparison = op->request;
    struct answer_to to = comparison->to;
    op_end(core, op);
    compare_answer(core, &to, &(struct message_compared){.error = error});
}

static void comparison_scan(struct core *core, struct op *op)
{
    const struct comparison *comparison = op->request;
    struct read_query query = compare_query(core, &comparison->compare);
    op->read_done = summed_up;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        comparison_end(core, op, ERR_OVERLOADED);
    }
}

static void logs_folded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        comparison_end(core, op, op->status.error);
        return;
    }
    comparison_scan(core, op);
}

/* The question has to outlive its frame. */
static bool question_keep(struct op *op, struct message_compare *compare)
{
    return op_keep(op, compare->begin, &compare->begin) &&
           op_keep(op, compare->end, &compare->end) &&
           op_keep(op, compare->bounds, &compare->bounds);
}

void replica_compare(struct core *core, const struct message_compare *compare, uint16_t node,
                     const struct answer_to *to)
{
    enum columba_error error = compare_check(core, compare);
    if (error == ERR_INVALID || error == ERR_NOT_A_REPLICA) {
        core->counters.comparisons_refused++;
    }
    struct op *op = error == COLUMBA_OK ? op_begin_coordinated(core) : NULL;
    struct comparison *comparison = op == NULL ? NULL : op_allocate(op, sizeof(*comparison));
    if (comparison == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        error = error == COLUMBA_OK ? ERR_OVERLOADED : error;
        compare_answer(core, to, &(struct message_compared){.error = error});
        return;
    }
    *comparison =
        (struct comparison){.fold = {.node = node, .lost = compare->lost, .done = logs_folded},
                            .to = *to,
                            .compare = *compare};
    op->request = comparison;
    if (fold_for_is_done(core, &comparison->fold)) {
        comparison_scan(core, op);
    } else if (question_keep(op, &comparison->compare)) {
        fold_for_begin(core, op);
    } else {
        comparison_end(core, op, ERR_OVERLOADED);
    }
}
