#include "node/core/task/repair/repair_order.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_order.h"
#include "node/core/task/repair/scrub_report.h"

/* Nodes that cannot be reached are waited for so long. */
#define REACH_MS 10000u

static void order_set(struct core *core, uint64_t task, uint64_t after, uint64_t up_to,
                      uint64_t tables)
{
    struct repair *repair = &core->repair;
    scrub_order_add(core, after, up_to, tables);
    if (repair->order.task != task) {
        repair->order = (struct repair_order){.task = task,
                                              .found = core->counters.comparison_differences,
                                              .mended = core->counters.comparison_repairs};
    }
    repair->order.reached_ms = core->now_ms;
}

void repair_order(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables)
{
    const struct task *task = task_running(&core->tasks, TASK_REPAIR);
    task = task != NULL ? task : task_begin(&core->tasks, TASK_REPAIR, core->unix_ms);
    order_set(core, task == NULL ? 0 : task->id, after, up_to, tables);
}

static void order_end(struct core *core, struct task *task, enum columba_error error,
                      const char *text)
{
    /* 0: from before this start, and not begun anew. */
    COLUMBA_ASSERT(core->repair.order.task == task->id || core->repair.order.task == 0);
    core->repair.order.task = 0;
    scrub_order_drop(core);
    task_end(&core->tasks, task, core->unix_ms, error, text);
}

static void order_rest(struct core *core)
{
    struct task *task = task_running(&core->tasks, TASK_REPAIR);
    if (task != NULL && task->is_aborted) {
        order_end(core, task, ERR_CANCELLED, NULL);
    } else if (task != NULL && core->config.repair_bytes_per_s == 0) {
        order_end(core, task, ERR_CONFIGURATION, "repair is disabled: repair_rate is now 0");
    }
}

static void order_look(struct core *core)
{
    struct repair_order *order = &core->repair.order;
    struct task *task = task_running(&core->tasks, TASK_REPAIR);
    if (task == NULL) {
        return;
    }
    if (order->task != task->id) {
        order_set(core, task->id, 0, 0, 0);
    }
    const struct scrub_backlog backlog = scrub_order_backlog(core);
    const uint32_t left = backlog.left;
    if (left > backlog.held_up || order->reached_ms == 0) { /* 0: resumed after a start */
        order->reached_ms = core->now_ms;
    }
    task->found = core->counters.comparison_differences - order->found;
    task->mended = core->counters.comparison_repairs - order->mended;
    task->awaited = backlog.awaited;
    uint64_t total = left > task->total ? left : task->total;
    task_advance(task, total - left, total);
    if (task->is_aborted) {
        order_end(core, task, ERR_CANCELLED, NULL);
    } else if (left == 0) {
        order_end(core, task, COLUMBA_OK, NULL);
    } else if (core->now_ms >= order->reached_ms + REACH_MS) {
        order_end(core, task, ERR_UNAVAILABLE, "some nodes cannot be reached");
    }
}

void repair_order_tick(struct core *core)
{
    if (repair_is_allowed(core)) {
        order_look(core);
    } else {
        order_rest(core);
    }
}
