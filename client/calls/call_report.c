/* Filing and resolving reports. Listing verifies them: client/secure/reports/listing.c. */
#include <sodium.h>

#include "client/include/columba_report.h"
#include "client/runtime/library.h"
#include "proto/report.h"

_Static_assert(COLUMBA_REPORT_REASON_MAX_BYTES == REPORT_REASON_MAX_BYTES, "the header's limit");

/* After a failure of the future, these do nothing. */
static struct slice text_keep(struct columba_future *future, const char *what, const char *text,
                              size_t max_bytes)
{
    const size_t size = text != NULL ? strlen(text) : 0;
    if (future->is_done || size == 0) {
        return slice_of(NULL, 0);
    }
    if (size > max_bytes) {
        future_refuse(future, ERR_TOO_LARGE, "the %s has %zu bytes, and the limit is %zu", what,
                      size, max_bytes);
        return slice_of(NULL, 0);
    }
    return slice_of(call_copy(future, slice_of(text, size)), size);
}

static struct slice name_keep(struct columba_future *future, const char *what, const char *name)
{
    struct slice kept = {0};
    if (!future->is_done) {
        (void)call_user(future, what, name != NULL ? name : "", &kept);
    }
    return kept;
}

static struct slice evidence_keep(struct columba_future *future, const char *evidence)
{
    const struct slice text =
        text_keep(future, "evidence", evidence, REPORT_EVIDENCE_MAX_BYTES / 3 * 4);
    uint8_t *bytes = text.data != NULL ? call_allocate(future, text.size, 1) : NULL;
    size_t size = 0;
    if (bytes != NULL && sodium_base642bin(bytes, text.size, evidence, text.size, NULL, &size, NULL,
                                           sodium_base64_VARIANT_ORIGINAL) != 0) {
        future_refuse(future, ERR_INVALID, "the evidence is not Base64: pass it on unchanged");
    }
    return slice_of(bytes, size);
}

static void report_submit(struct columba_future *future, const struct columba_report_new *report)
{
    struct message_report request = {.message = id_in(&report->message),
                                     .consistency = future->consistency};
    request.reporter = name_keep(future, "reporter", report->from);
    request.name = name_keep(future, "conversation", report->conversation);
    if (report->user != NULL) {
        request.user = name_keep(future, "user", report->user);
    }
    request.reason = text_keep(future, "reason", report->reason, REPORT_REASON_MAX_BYTES);
    request.text = text_keep(future, "text", report->text, (size_t)BODY_MAX_BYTES);
    request.evidence = evidence_keep(future, report->evidence);
    if (future->is_done) {
        return;
    }
    if (id_is_zero(&request.message) &&
        (report->user == NULL || request.text.size + request.evidence.size > 0)) {
        future_refuse(future, ERR_INVALID,
                      "report either a message by its id, or a user without text and evidence");
        return;
    }
    request.conversation = id_of_name(ID_CONVERSATION, request.name);
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY, .message = {.type = MESSAGE_REPORT, .report = request}};
    /* Each node counts the rate by itself, so a user's reports go to the same few. */
    const struct id reporter = id_of_name(ID_USER, request.reporter);
    call_route(&future->first, PARTITION_USER, &reporter);
    call_submit(future, &future->first);
}

struct columba_future *columba_report(struct columba_client *client,
                                      const struct columba_report_new *report,
                                      const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_report_new own;
    if (call_is_begun(future) && call_arguments(future, report, &own, sizeof(own))) {
        report_submit(future, &own);
    }
    return call_end(future);
}

struct columba_future *columba_report_resolve(struct columba_client *client,
                                              const struct columba_id *id,
                                              const struct columba_call *call)
{
    if (id == NULL) {
        struct columba_future *future = call_begin(client, call, call_done_plain);
        if (call_is_begun(future)) {
            future_refuse(future, ERR_INVALID, "give the id of the report to resolve");
        }
        return call_end(future);
    }
    const struct report_key end = {.report = id_in(id), .chunk = UINT8_MAX};
    const struct columba_row_range chunks = {.table = REPORT_TABLE,
                                             .partition = REPORT_PARTITION,
                                             .partition_bytes = strlen(REPORT_PARTITION),
                                             .from = id,
                                             .from_bytes = sizeof(*id),
                                             .to = &end,
                                             .to_bytes = sizeof(end)};
    return columba_row_delete_range(client, &chunks, call);
}

struct columba_future *columba_message_remove(struct columba_client *client,
                                              const char *conversation,
                                              const struct columba_id *message,
                                              const struct columba_call *call)
{
    const struct columba_message_delete deletion = {
        .from = COLUMBA_MODERATOR,
        .conversation = conversation,
        .message = message != NULL ? *message : (struct columba_id){{0}},
        .flags = COLUMBA_DELETE_AS_MODERATOR | COLUMBA_DELETE_UNSIGNED};
    return columba_delete(client, &deletion, call);
}
