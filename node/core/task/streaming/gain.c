#include "node/core/task/streaming/gain.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"

#define LOOK_MS 250u

void gain_begin(struct core *core)
{
    struct gain *gain = &core->gain;
    COLUMBA_ASSERT(gain->state != GAIN_UNDER_WAY);
    *gain = (struct gain){.state = GAIN_UNDER_WAY, .before = rebuild_rows(core)};
    catch_up_restart(core);
    logs_take_begin(core);
    streaming_begin(core);
}

/* The ring does not change any more: whatever was under way in an earlier process is not now. */
static void task_close(struct core *core, struct task *task)
{
    if (task != NULL && !core->cluster.topology->is_changing) {
        task_end(&core->tasks, task, core->unix_ms, ERR_CANCELLED,
                 "the topology change was aborted");
    }
}

void gain_look(struct core *core)
{
    struct gain *gain = &core->gain;
    struct task *task = task_running(&core->tasks, TASK_GAIN);
    if (gain->state != GAIN_UNDER_WAY) {
        task_close(core, task);
        return;
    }
    if (gain->looked_ms != 0 && core->now_ms < gain->looked_ms + LOOK_MS) {
        return;
    }
    gain->looked_ms = core->now_ms;
    const struct rebuild_pieces pieces = rebuild_measure(core, true);
    bool is_over = pieces.compared == pieces.total && logs_take_is_done(&core->logs_take);
    gain->state = is_over ? GAIN_DONE : GAIN_UNDER_WAY;
    if (task == NULL && pieces.total > 0) {
        task = task_begin(&core->tasks, TASK_GAIN, core->unix_ms);
    }
    if (task == NULL) {
        return;
    }
    task->is_aborted = false; /* the change can be taken back, not this node's part in it */
    rebuild_show(core, task, &pieces, &gain->before);
    if (gain->state == GAIN_DONE) {
        task_end(&core->tasks, task, core->unix_ms, COLUMBA_OK, NULL);
    }
}
