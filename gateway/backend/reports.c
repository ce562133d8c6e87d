/* Listing reports and acting on them. */
#include "gateway/backend/reports.h"

#include <columba_report.h>

#include "gateway/backend/methods.h"
#include "proto/report.h"

static struct columba_future *list_start(struct call *call, const void *input)
{
    const Columba__V1__ListReportsRequest *request = input;
    const struct columba_reports_read read = {
        .after = input_optional_id(call, "after", request->after),
        .id = input_optional_id(call, "id", request->id),
        .limit = request->limit,
    };
    return input_is_valid(call) ? columba_reports(call->client, &read, &call->options.call) : NULL;
}

static void report_fill(struct call *call, const struct columba_report_entry *report,
                        Columba__V1__Report *out)
{
    out->id = output_id(call, report->id);
    out->created_at_ms = (int64_t)report->created_at_ms;
    out->reporter = output_text(call, report->reporter);
    out->user = output_text(call, report->user);
    out->conversation = output_text(call, report->conversation);
    out->message_id = output_id(call, report->message);
    out->reason = output_text(call, report->reason);
    out->verified = report->is_verified;
    out->versions = output_list(call, &columba__v1__report_version__descriptor,
                                report->version_count, &out->n_versions);
    for (size_t i = 0; i < out->n_versions; i++) {
        out->versions[i]->message = output_message(call, &report->versions[i].message);
        out->versions[i]->verified = report->versions[i].is_verified;
    }
}

static void list_fill(struct call *call, void *output)
{
    Columba__V1__ListReportsResponse *response = output;
    const struct columba_report_page *page = columba_future_reports(call->future);
    response->reports =
        output_list(call, &columba__v1__report__descriptor, page->count, &response->n_reports);
    for (size_t i = 0; i < response->n_reports; i++) {
        report_fill(call, &page->reports[i], response->reports[i]);
    }
    if (page->more) {
        response->next = output_id(call, page->next);
    }
}

static struct columba_future *resolve_start(struct call *call, const void *input)
{
    const Columba__V1__ResolveReportRequest *request = input;
    const struct columba_id id = input_id(call, "id", request->id);
    return input_is_valid(call) ? columba_report_resolve(call->client, &id, &call->options.call)
                                : NULL;
}

static struct columba_future *remove_start(struct call *call, const void *input)
{
    const Columba__V1__RemoveMessageRequest *request = input;
    const struct columba_id message = input_id(call, "message_id", request->message_id);
    if (!input_is_valid(call)) {
        return NULL;
    }
    return columba_message_remove(call->client, request->conversation, &message,
                                  &call->options.call);
}

const struct method report_methods[] = {
    {.name = "ListReports", .repeat = REPEAT_READ, .start = list_start, .fill = list_fill},
    {.name = "ResolveReport", .repeat = REPEAT_PERMANENT, .start = resolve_start},
    {.name = "RemoveMessage", .repeat = REPEAT_PERMANENT, .start = remove_start},
    {.name = NULL},
};

json_t *report_record_json(const struct columba_record *record, uint64_t *out_stamp)
{
    struct id partition;
    struct report_key key;
    struct stored_report report;
    memcpy(partition.bytes, record->owner.bytes, ID_BYTES);
    if (record->type != COLUMBA_RECORD_ROW || record->field_count != 1 ||
        !report_key_decode(&partition, slice_of(record->key, record->key_bytes), &key) ||
        key.chunk != 0) {
        return NULL;
    }
    struct reader value = reader_of(slice_of(record->fields->value, record->fields->value_bytes));
    (void)reader_u8(&value); /* FORM_REMOVABLE */
    if (!report_head_decode(&value, &report)) {
        return NULL;
    }
    char id[ID_TEXT_BYTES];
    char message[ID_TEXT_BYTES];
    id_to_text(&key.report, id);
    id_to_text(&report.message, message);
    *out_stamp = record->fields->stamp;
    return json_pack("{s:s, s:s%, s:s%, s:s%, s:s*}", "id", id, "reporter", report.reporter.data,
                     report.reporter.size, "user", report.user.data, report.user.size,
                     "conversation", report.conversation.data, report.conversation.size,
                     "message_id", id_is_zero(&report.message) ? NULL : message);
}
