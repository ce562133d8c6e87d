#include "client/files/hold.h"

#include "base/assert.h"
#include "proto/report.h"

static void search_continue(struct file_job *job);

static void on_report(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    const struct columba_row_page *page = row_cursor_advance(job, &work->hold.report);
    (page->row_count > 0 ? work->hold.if_held : search_continue)(job);
}

static void on_hold(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    const struct columba_row_page *page = row_cursor_advance(job, &work->hold.holds);
    if (page->row_count > 0 && page->rows->row_bytes >= FILE_HOLD_PREFIX_BYTES + ID_BYTES) {
        struct file_row report = {.table = REPORT_TABLE,
                                  .partition = REPORT_PARTITION,
                                  .partition_bytes = strlen(REPORT_PARTITION),
                                  .key_bytes = ID_BYTES};
        memcpy(report.key, (const uint8_t *)page->rows->row + FILE_HOLD_PREFIX_BYTES, ID_BYTES);
        work->hold.report = row_cursor_of(report, ID_BYTES);
    }
    search_continue(job);
}

static void search_continue(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    const struct columba_call *call = &work->hold.call;
    if (!work->hold.report.is_done) {
        file_job_await(job, row_cursor_read(job, &work->hold.report, 1, call), on_report);
    } else if (!work->hold.holds.is_done) {
        file_job_await(job, row_cursor_read(job, &work->hold.holds, 1, call), on_hold);
    } else {
        work->hold.if_free(job);
    }
}

void hold_find(struct piece_job *work, const struct file_id *file, const struct columba_call *call,
               file_step *if_held, file_step *if_free)
{
    COLUMBA_ASSERT(if_held != NULL && if_free != NULL);
    const struct file_row any = file_hold_row(file, &(struct id){{0}});
    work->hold.holds = row_cursor_of(any, FILE_HOLD_PREFIX_BYTES);
    work->hold.report.is_done = true;
    work->hold.call = *call;
    work->hold.if_held = if_held;
    work->hold.if_free = if_free;
    search_continue(&work->job);
}
