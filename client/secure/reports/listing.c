/*
 * columba_reports: scans the rows and joins their chunks, and then reads the device lists that
 * verdicts still need. A page ends with the first scan that ends between two reports.
 */
#include "base/assert.h"
#include "client/files/job.h"
#include "client/secure/reports/verdict.h"

/* Reporters choose how many signatures there are to verify, and the caller's thread does it. */
#define PAGE_BYTES ((size_t)256 * 1024)
#define DEVICE_LIST_PREFIX "mls roster "

struct listing {
    struct file_job job;
    struct report_key from;
    struct report_key to;
    uint32_t limit;
    size_t bytes;
    struct report_key awaited; /* the next chunk of `joined`; chunk 0: none */
    struct writer joined;
    size_t finished; /* entries whose verdict is final */
    struct columba_report_page page;
    struct columba_report_entry entries[COLUMBA_REPORTS_MAX];
    struct verdict *verdicts[COLUMBA_REPORTS_MAX];
};

static void verdicts_finish(struct listing *listing);

static void on_device_list(struct file_job *job)
{
    struct listing *listing = container_of(job, struct listing, job);
    const struct columba_cas_value *list = columba_future_cas(job->response);
    verdict_add_device_list(listing->verdicts[listing->finished],
                            slice_of(list->value, list->value_bytes));
    verdicts_finish(listing);
}

static void verdicts_finish(struct listing *listing)
{
    struct file_job *job = &listing->job;
    for (; listing->finished < listing->page.count; listing->finished++) {
        struct columba_report_entry *entry = &listing->entries[listing->finished];
        const struct verdict *verdict = listing->verdicts[listing->finished];
        if (verdict->needs_device_list) {
            char name[sizeof(DEVICE_LIST_PREFIX) + ID_TEXT_BYTES] = DEVICE_LIST_PREFIX;
            const struct id user = id_of_name(ID_USER, slice_of_text(entry->user));
            id_to_text(&user, name + strlen(name));
            file_job_await(job, columba_cas_read(job->client, name, &job->service), on_device_list);
            return;
        }
        entry->is_verified = verdict_is_verified(verdict);
    }
    job->future->result_kind = RESULT_REPORTS;
    file_job_finish(job);
}

static const char *text_copy(struct columba_future *future, struct slice text)
{
    return future->is_done ? NULL : call_copy(future, text);
}

/* This and the next may fail the future. */
static void entry_add(struct listing *listing, const struct id *id, struct slice bytes)
{
    COLUMBA_ASSERT(listing->page.count < COLUMBA_REPORTS_MAX);
    struct columba_future *future = listing->job.future;
    struct stored_report report;
    struct verdict *verdict =
        report_decode(bytes, &report) ? verdict_create(future, &report) : NULL;
    if (verdict == NULL) {
        return;
    }
    listing->verdicts[listing->page.count] = verdict;
    listing->entries[listing->page.count] =
        (struct columba_report_entry){.id = id_out(id),
                                      .created_at_ms = message_id_unix_ms(id),
                                      .reporter = text_copy(future, report.reporter),
                                      .user = text_copy(future, report.user),
                                      .conversation = text_copy(future, report.conversation),
                                      .message = id_out(&report.message),
                                      .reason = text_copy(future, report.reason),
                                      .versions = verdict->versions,
                                      .version_count = verdict->count};
    listing->page.count++;
}

/* A report that lacks a chunk was resolved or erased during the scan, and is left out. */
static void chunk_add(struct listing *listing, const struct columba_row *row)
{
    const struct id partition = report_partition(0);
    struct report_key key;
    if (!report_key_decode(&partition, slice_of(row->row, row->row_bytes), &key) ||
        row->column_count != 1 || key.chunk >= key.chunk_count) {
        return;
    }
    const struct slice chunk = slice_of(row->columns[0].value, row->columns[0].value_bytes);
    if (key.chunk == 0) {
        const size_t size = key.chunk_count * chunk.size;
        uint8_t *bytes = call_allocate(listing->job.future, size + 1, 1);
        if (bytes == NULL) {
            return;
        }
        listing->joined = writer_of(bytes, size);
        listing->awaited = key;
        listing->bytes += size;
        listing->page.next = id_out(&key.report);
    } else if (memcmp(&key, &listing->awaited, sizeof(key)) != 0) {
        return;
    }
    writer_bytes(&listing->joined, chunk);
    listing->awaited.chunk++;
    if (listing->awaited.chunk == key.chunk_count) {
        listing->awaited.chunk = 0;
        entry_add(listing, &key.report, writer_done(&listing->joined));
    }
}

static bool page_is_full(const struct listing *listing)
{
    return listing->awaited.chunk == 0 &&
           (listing->page.count == listing->limit || listing->bytes >= PAGE_BYTES);
}

static void rows_request(struct listing *listing, struct slice cursor);

static void on_rows(struct file_job *job)
{
    struct listing *listing = container_of(job, struct listing, job);
    const struct columba_row_page *rows = columba_future_rows(job->response);
    size_t taken = 0;
    for (; taken < rows->row_count && !page_is_full(listing); taken++) {
        chunk_add(listing, &rows->rows[taken]);
        if (job->future == NULL) {
            return;
        }
    }
    listing->page.more = rows->more || taken < rows->row_count;
    if (rows->more && (listing->awaited.chunk > 0 || listing->bytes == 0)) {
        rows_request(listing, slice_of(rows->next, rows->next_bytes));
    } else {
        verdicts_finish(listing);
    }
}

static void rows_request(struct listing *listing, struct slice cursor)
{
    struct file_job *job = &listing->job;
    const struct columba_row_range range = {.table = REPORT_TABLE,
                                            .partition = REPORT_PARTITION,
                                            .partition_bytes = strlen(REPORT_PARTITION),
                                            .from = &listing->from,
                                            .from_bytes = sizeof(listing->from),
                                            .to = &listing->to,
                                            .to_bytes = sizeof(listing->to),
                                            .cursor = cursor.data,
                                            .cursor_bytes = cursor.size};
    file_job_await(job, columba_row_scan(job->client, &range, &job->service), on_rows);
}

static void listing_begin(struct columba_future *future, const struct columba_reports_read *read)
{
    struct listing *listing = call_allocate(future, 1, sizeof(*listing));
    if (listing == NULL) {
        return;
    }
    *listing = (struct listing){.limit = read->limit > 0 ? read->limit : COLUMBA_REPORTS_MAX,
                                .page.reports = listing->entries};
    memset(&listing->to, UINT8_MAX, sizeof(listing->to));
    if (read->id != NULL) {
        listing->from.report = id_in(read->id);
        listing->to.report = id_in(read->id);
    } else if (read->after != NULL) {
        listing->from = (struct report_key){.report = id_in(read->after), .chunk = UINT8_MAX};
    }
    const uint64_t now_ms = library_now(future->client);
    const uint64_t left_ms = future->deadline_ms > now_ms ? future->deadline_ms - now_ms : 1;
    (void)file_job_init(&listing->job, future->client, (uint32_t)left_ms, NULL);
    listing->job.has_deadline = true;
    listing->job.service.consistency = (enum columba_consistency)future->consistency;
    file_job_start(&listing->job, future);
    rows_request(listing, slice_of(NULL, 0));
}

struct columba_future *columba_reports(struct columba_client *client,
                                       const struct columba_reports_read *read,
                                       const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_reports_read own;
    if (!call_is_begun(future) || !call_arguments(future, read, &own, sizeof(own))) {
        return call_end(future);
    }
    if (!id_is_zero(&future->delegation.user)) {
        future_refuse(future, ERR_FORBIDDEN, "reading reports needs a service, and no as_user");
    } else if (own.limit > COLUMBA_REPORTS_MAX) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %d reports", COLUMBA_REPORTS_MAX);
    } else if (own.id != NULL && own.after != NULL) {
        future_refuse(future, ERR_INVALID, "set either id or after");
    } else {
        listing_begin(future, &own);
    }
    return call_end(future);
}

const struct columba_report_page *columba_future_reports(const struct columba_future *future)
{
    if (future == NULL || future->result_kind != RESULT_REPORTS) {
        return NULL;
    }
    return &container_of(future->state, struct listing, job)->page;
}
