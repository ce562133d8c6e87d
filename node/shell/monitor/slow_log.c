#include "node/shell/monitor/slow_log.h"

#include <inttypes.h>

#include "node/shell/node.h"
#include "node/shell/report/report.h"

static const char *const stage_names[REQUEST_STAGES] = {
    [STAGE_QUEUE] = "queue", [STAGE_MEMBERSHIP] = "membership", [STAGE_READ] = "read",
    [STAGE_WRITE] = "write", [STAGE_CONSENSUS] = "consensus",
};

/* The event that causes a response is the one that the request waited for longest. */
static const char *last_replica(const struct node *node)
{
    const struct event *event = node->turn.event;
    if (event != NULL && event->type == EVENT_ANSWER) {
        return (const char *)node->topology->nodes[event->answer.node].name.data;
    }
    const bool is_local =
        event != NULL && (event->type == EVENT_COMMITTED || event->type == EVENT_READ_DONE);
    return is_local ? node->config->node_name : "";
}

static void id_print(FILE *out, const char *key, const struct id *id)
{
    char text[ID_TEXT_BYTES];
    if (!id_is_zero(id)) {
        id_to_text(id, text);
        fprintf(out, " %s=%s", key, text);
    }
}

static void entry_log(const struct slow_entry *entry, struct node *node, uint64_t omitted)
{
    char details[LOG_LINE_MAX_BYTES] = "";
    FILE *out = fmemopen(details, sizeof details, "w");
    if (out == NULL) {
        return;
    }
    for (unsigned i = 0; i < REQUEST_STAGES; i++) {
        if (entry->trace.stage_ms[i] > 0) {
            fprintf(out, " %s=%ums", stage_names[i], entry->trace.stage_ms[i]);
        }
    }
    if (*entry->waited_for != '\0') {
        fprintf(out, " waited_for=%s", entry->waited_for);
    }
    /* Ids are hashes of names: the log must not reveal what encryption at rest hides. */
    if (!node->engine->is_encrypted) {
        id_print(out, "conversation", &entry->trace.conversation);
    }
    if (omitted > 0) {
        fprintf(out, " (%" PRIu64 " earlier slow requests were not logged)", omitted);
    }
    fclose(out);
    log_info(node->log, "slow_request", "%s took %" PRIu64 " ms: result=%s%s",
             message_type_name(entry->type), entry->total_us / 1000, error_name(entry->error),
             details);
}

void slow_log_add(struct slow_log *log, struct node *node, const struct request *request,
                  enum columba_error error)
{
    const uint64_t total_us = (node->turn.now_ns - request->started_ns) / 1000;
    const uint64_t threshold_us = node->config->slow_request_ms * 1000;
    uint64_t omitted = 0;
    if (threshold_us == 0 || total_us < threshold_us || request->type == MESSAGE_SYNC) {
        return; /* SYNC is a long poll */
    }
    log->count++;
    if (!log_limit_allows(&log->limit, node_now_ms(node), &omitted)) {
        return;
    }
    struct slow_entry *entry = &log->entries[log->next];
    log->next = (log->next + 1) % SLOW_LOG_ENTRIES;
    *entry = (struct slow_entry){
        .at_ms = node->turn.unix_ms,
        .total_us = total_us,
        .type = (enum message_type)request->type,
        .error = error,
        .trace = core_request_trace(node->core, requests_id(&node->requests, request),
                                    (uint32_t)(total_us / 1000)),
    };
    snprintf(entry->waited_for, sizeof entry->waited_for, "%s", last_replica(node));
    entry_log(entry, node, omitted);
}

static json_t *entry_report(const struct slow_entry *entry, const struct names *names)
{
    json_t *stages = json_array();
    for (unsigned i = 0; i < REQUEST_STAGES; i++) {
        if (entry->trace.stage_ms[i] > 0) {
            json_array_append_new(stages, json_pack("{s:s, s:I}", "name", stage_names[i], "us",
                                                    (json_int_t)entry->trace.stage_ms[i] * 1000));
        }
    }
    return json_pack(
        "{s:I, s:s, s:I, s:s?, s:o, s:o, s:o, s:o}", "at_ms", (json_int_t)entry->at_ms, "type",
        message_type_name(entry->type), "total_us", (json_int_t)entry->total_us, "error",
        entry->error == COLUMBA_OK ? NULL : error_name(entry->error), "waited_for",
        *entry->waited_for == '\0' ? json_null() : report_text(slice_of_text(entry->waited_for)),
        "conversation", names_report(names, &entry->trace.conversation), "user",
        names_report(names, &entry->trace.user), "stages", stages);
}

json_t *slow_log_report(const struct slow_log *log, struct node *node, struct names *names)
{
    json_t *entries = json_array();
    for (unsigned i = 0; i < SLOW_LOG_ENTRIES && log->entries[i].at_ms != 0; i++) {
        names_load(names, node, &log->entries[i].trace.conversation);
        json_array_append_new(entries, entry_report(&log->entries[i], names));
    }
    return entries;
}
