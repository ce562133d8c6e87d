#include "node/core/task/streaming/rebuild.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"
#include "node/core/task/repair/givers.h"

#define LOOK_MS 500u

/* Who is missing for a piece that was compared with some; empty: those that are up will do. */
static struct slice awaited_name(const struct core *core, const struct replica_set *replicas,
                                 const struct givers *givers, uint16_t compared)
{
    struct slice name = {0};
    unsigned reached = compared;
    for (unsigned i = 0; i < replicas->settled; i++) {
        if ((givers->self | givers->gone | compared) >> i & 1u) {
            continue;
        }
        if (cluster_is_alive(&core->cluster, core->cluster.handles[replicas->node[i]])) {
            reached |= 1u << i;
        } else {
            name = core->cluster.topology->nodes[replicas->node[i]].name;
        }
    }
    return name.size == 0 || givers_suffice(givers, (uint16_t)reached) ? slice_of(NULL, 0) : name;
}

static void range_look(const struct core *core, const struct scrub_range *range,
                       struct rebuild_pieces *pieces)
{
    const struct replica_set *replicas = range->replicas;
    const struct givers givers = givers_of(core, replicas);
    for (uint32_t piece = segment_of(range->first); piece <= segment_of(range->last); piece++) {
        const uint16_t compared = catch_up_given(core, range, piece);
        if (givers_suffice(&givers, compared)) {
            pieces->compared++;
        } else if (pieces->awaited.size == 0) {
            pieces->awaited = awaited_name(core, replicas, &givers, compared);
        }
        pieces->streamed += streaming_has_passed(&core->streaming, piece) ? 1 : 0;
        pieces->total++;
    }
}

struct rebuild_pieces rebuild_measure(const struct core *core, bool is_of_gain)
{
    const struct scrub *scrub = core->repair.scrub;
    struct rebuild_pieces pieces = {0};
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        if (!is_of_gain || givers_gains(&core->cluster, scrub->ranges[i].replicas)) {
            range_look(core, &scrub->ranges[i], &pieces);
        }
    }
    COLUMBA_ASSERT(pieces.compared <= pieces.total && pieces.streamed <= pieces.total);
    return pieces;
}

struct rebuild_rows rebuild_rows(const struct core *core)
{
    const struct core_counters *counters = &core->counters;
    return (struct rebuild_rows){.found =
                                     counters->comparison_differences + counters->rows_streamed,
                                 .mended = counters->comparison_repairs + counters->rows_streamed};
}

void rebuild_show(const struct core *core, struct task *task, const struct rebuild_pieces *pieces,
                  const struct rebuild_rows *before)
{
    const struct rebuild_rows now = rebuild_rows(core);
    COLUMBA_ASSERT(now.found >= before->found && now.mended >= before->mended);
    task->found = now.found - before->found;
    task->mended = now.mended - before->mended;
    task->awaited = pieces->awaited;
    /* Streaming is nearly all of it, but says only at its end what is compared. */
    uint64_t streamed = pieces->streamed > pieces->compared ? pieces->streamed : pieces->compared;
    task_advance(task, (7 * streamed + pieces->compared) / 8, pieces->total);
}

static struct task *task_get(struct core *core)
{
    struct rebuild *rebuild = &core->rebuild;
    struct task *task = task_running(&core->tasks, TASK_REBUILD);
    if (task == NULL) {
        task = task_begin(&core->tasks, TASK_REBUILD, core->unix_ms);
    }
    if (rebuild->looked_ms == 0) {
        rebuild->before = rebuild_rows(core);
    }
    return task;
}

/* A node that ended just after it was rebuilt may not have written that down here. */
static void task_close(struct core *core)
{
    struct task *task = task_running(&core->tasks, TASK_REBUILD);
    if (task != NULL) {
        task_end(&core->tasks, task, core->unix_ms, COLUMBA_OK, NULL);
    }
}

void rebuild_look(struct core *core)
{
    struct rebuild *rebuild = &core->rebuild;
    bool is_first = rebuild->looked_ms == 0;
    if (!core->is_rebuilding) {
        task_close(core);
        return;
    }
    if (!is_first && core->now_ms < rebuild->looked_ms + LOOK_MS) {
        return;
    }
    if (is_first) {
        /* Until then, a coordinator may count what this node acknowledged before it lost its data.
         * That write could reach another replica after this node has asked it. */
        core->repair.from_ms = core->now_ms + core->config.write_timeout_ms;
        logs_take_begin(core);
        streaming_begin(core);
    }
    struct task *task = task_get(core);
    rebuild->looked_ms = core->now_ms;
    const struct rebuild_pieces pieces = rebuild_measure(core, false);
    /* Who is late may have things acknowledged without this node, by whoever had its place. */
    core->is_rebuilding = pieces.compared < pieces.total || !logs_take_is_done(&core->logs_take) ||
                          others_may_be_late(core);
    if (!core->is_rebuilding) {
        core->ballots_from = hlc_next(&core->hlc, core->unix_ms);
    }
    if (task == NULL) {
        return;
    }
    task->is_aborted = false; /* it has to be: a node that lacks something cannot be counted */
    rebuild_show(core, task, &pieces, &rebuild->before);
    if (!core->is_rebuilding) {
        task_end(&core->tasks, task, core->unix_ms, COLUMBA_OK, NULL);
    }
}
