#include "node/shell/maintenance/resuming.h"

#include "node/shell/maintenance/copying.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/node.h"
#include "node/shell/maintenance/verify.h"

static bool compact_resume(struct node *node, json_t *state)
{
    (void)state;
    return job_start(node, TASK_COMPACT, job_compact, NULL, NULL, NULL) != NULL;
}

static const struct {
    enum task_kind kind;
    bool (*resume)(struct node *node, json_t *state);
} kinds[] = {
    {TASK_COMPACT, compact_resume},
    {TASK_VERIFY, verify_resume},
    {TASK_BACKUP, copying_backup_resume},
    {TASK_BACKUP_CHECK, copying_backup_check_resume},
};

void resuming_start(struct node *node)
{
    struct tasks *tasks = core_tasks(node->core);
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct task *task = task_running(tasks, kinds[i].kind);
        if (task == NULL) {
            continue;
        }
        struct job_note note = job_note_of(node, task);
        if (!job_note_read(&note) || !kinds[i].resume(node, note.state)) {
            task_end(tasks, task, node->turn.unix_ms, ERR_CANCELLED,
                     "the node stopped before the task finished, and it cannot be resumed: run it "
                     "again");
            job_note_close(&note, false);
        }
        json_decref(note.state);
    }
    if (task_running(tasks, TASK_BACKUP) == NULL) {
        (void)snapshot_of_task_remove(node->directory.path, DIRECTORY_BACKUP);
    }
}
