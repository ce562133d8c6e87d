#include "node/shell/monitor/survey.h"

#include <stdlib.h>

#include "node/shell/monitor/risk.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"

#define RESPONSE_WAIT_MS 1000U
/* After this a report is out of date, and a request counts as lost. */
#define EXPIRY_MS 10000U

void survey_clear(struct survey *survey)
{
    for (unsigned i = 0; i < NODES_MAX; i++) {
        free(survey->peers[i].report);
        survey->peers[i] = (struct survey_peer){0};
    }
}

void survey_ask(struct survey *survey, struct node *node)
{
    const struct message request = {.type = MESSAGE_ADMIN,
                                    .admin = {.command = slice_of_text(OBSERVER_PEER_COMMAND)}};
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct survey_peer *peer = &survey->peers[i];
        const bool is_due = peer->asked_ms == 0 || node_now_ms(node) - peer->asked_ms > EXPIRY_MS;
        if (is_due && peer_is_ready(node, i) &&
            peer_send(node, i, OBSERVER_REQUEST_ID, &request) == COLUMBA_OK) {
            peer->asked_ms = node_now_ms(node);
        }
    }
}

void survey_receive(struct survey *survey, const struct node *node, uint16_t peer,
                    const struct message *message)
{
    struct survey_peer *from = &survey->peers[peer];
    from->asked_ms = 0;
    if (message->type == MESSAGE_ADMIN_REPLY && message->admin_reply.json.size > 0) {
        const struct slice text = message->admin_reply.json;
        free(from->report);
        from->report = strndup((const char *)text.data, text.size);
        from->received_ms = node_now_ms(node);
    }
}

bool survey_is_waiting(const struct survey *survey, const struct node *node)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        const uint64_t asked_ms = survey->peers[i].asked_ms;
        if (asked_ms != 0 && node_now_ms(node) - asked_ms < RESPONSE_WAIT_MS) {
            return true;
        }
    }
    return false;
}

static const char *current_report(const struct survey *survey, const struct node *node,
                                  uint16_t index)
{
    const bool is_current = index != TOPOLOGY_NODE_NONE && report_is_up(node, index) &&
                            node_now_ms(node) - survey->peers[index].received_ms <= EXPIRY_MS;
    return is_current ? survey->peers[index].report : NULL;
}

json_t *survey_report(const struct survey *survey, const struct node *node, json_t *own)
{
    const struct range_health ranges = risk_ranges(node);
    char *own_text = json_dumps(own, JSON_COMPACT);
    json_t *cluster = report_status(node);
    const json_t *nodes = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *member = json_array_get(nodes, i);
        const uint16_t index = topology_node_by_name(
            node->topology, slice_of_text(json_string_value(json_object_get(member, "name"))));
        const char *text = index == node->self ? own_text : current_report(survey, node, index);
        json_object_set_new(member, "activity", text ? json_string_nocheck(text) : json_null());
    }
    json_object_set_new(cluster, "now_ms", json_integer((json_int_t)node->turn.unix_ms));
    json_object_set_new(cluster, "ranges",
                        json_pack("{s:i, s:i, s:i, s:i}", "total", ranges.total, "under_replicated",
                                  ranges.under_replicated, "at_risk", ranges.at_risk, "unavailable",
                                  ranges.unavailable));
    const struct formats *formats = &node->directory.formats;
    json_object_update_new(cluster,
                           json_pack("{s:b, s:b}", "ring_changing",
                                     node->topology->is_changing || node->topology->is_parting,
                                     "upgrade_pending", formats->active < formats->supported));
    free(own_text);
    json_decref(own);
    return cluster;
}
