/* `upgrade`: how far a rolling upgrade is, and its last step (ring/upgrade.h). */

#include "node/shell/net/negotiation.h"
#include "node/shell/node.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/report/report.h"
#include "node/shell/topology/upgrade_watch.h"

#define NEXT_BYTES 400u

/* What the operator does about a member that holds the upgrade back. */
static void blocker_explain(const struct node *node, const struct upgrade_view *view,
                            uint32_t index, char *out_text)
{
    const char *name = (const char *)node->topology->nodes[index].name.data;
    if (view->is_up) {
        snprintf(out_text, NEXT_BYTES,
                 "%s runs an older release: restart it with " NODE_SOFTWARE " or later", name);
    } else {
        snprintf(out_text, NEXT_BYTES,
                 "%s is not reachable: start it with " NODE_SOFTWARE
                 " or later. If it is permanently lost, remove it (`columbactl removenode %s`)",
                 name, name);
    }
}

/* A member that was reinstalled with an old release: no node accepts its connections. */
static void straggler_explain(const struct node *node, const struct upgrade_view *views,
                              char *out_next)
{
    snprintf(out_next, NEXT_BYTES, "nothing");
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (node->peers[i].is_too_old ||
            (views[i].is_heard && views[i].formats.supported < node->directory.formats.active)) {
            snprintf(out_next, NEXT_BYTES,
                     "%s runs an older release, which the other nodes reject: restart it "
                     "with " NODE_SOFTWARE " or later",
                     (const char *)node->topology->nodes[i].name.data);
        }
    }
}

static const char *state_of(const struct node *node, const struct upgrade_view *views,
                            char *out_next)
{
    const uint32_t count = node->topology->node_count;
    const struct formats *own = &node->directory.formats;
    const uint32_t blocker = upgrade_blocker(own->supported, views, count);
    bool is_active_on_all = true;
    bool has_newer = false;
    for (uint32_t i = 0; i < count; i++) {
        is_active_on_all &= !views[i].is_up || views[i].formats.active >= own->supported;
        has_newer |= views[i].is_up && views[i].formats.supported > own->supported;
    }
    if (has_newer) {
        snprintf(out_next, NEXT_BYTES, "%s runs an older release than other nodes: upgrade it",
                 node->config->node_name);
        return "mixed";
    }
    if (is_active_on_all) {
        straggler_explain(node, views, out_next);
        return "done";
    }
    if (blocker < count) {
        blocker_explain(node, &views[blocker], blocker, out_next);
    } else if (own->stored == own->supported) {
        snprintf(out_next, NEXT_BYTES,
                 "wait until every node has stored format %u; if one does not, read its log",
                 own->stored);
    } else {
        snprintf(out_next, NEXT_BYTES,
                 "take a backup, then run `columbactl upgrade finalize`. Until then each node can "
                 "go back to the previous release");
    }
    if (own->stored == own->supported) {
        return "finalizing";
    }
    return blocker < count ? "mixed" : "ready";
}

static json_t *format_report(const struct upgrade_view *view, uint16_t format)
{
    return view->is_heard ? json_integer(format) : json_null();
}

static json_t *member_report(const struct node *node, uint16_t index,
                             const struct upgrade_view *view)
{
    const struct slice release = gossiper_version(node, index);
    return json_pack("{s:o, s:b, s:o, s:o, s:o, s:o}", "name",
                     report_text(node->topology->nodes[index].name), "up", (int)view->is_up,
                     "release", release.size > 0 ? report_text(release) : json_null(),
                     "supported_format", format_report(view, view->formats.supported),
                     "stored_format", format_report(view, view->formats.stored), "active_format",
                     format_report(view, view->formats.active));
}

static json_t *upgrade_report(const struct node *node)
{
    struct upgrade_view views[NODES_MAX];
    char next[NEXT_BYTES];
    json_t *nodes = json_array();
    upgrade_views(node, views);
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        json_array_append_new(nodes, member_report(node, i, &views[i]));
    }
    const char *state = state_of(node, views, next);
    return json_pack("{s:s, s:i, s:i, s:s, s:o}", "state", state, "active_format",
                     node->directory.formats.active, "target_format",
                     node->directory.formats.supported, "next", next, "nodes", nodes);
}

/* False: the call is answered. */
static bool finalize(const struct call *call)
{
    struct node *node = call->node;
    struct upgrade_view views[NODES_MAX];
    struct formats formats = node->directory.formats;
    char why[NEXT_BYTES];
    char text[2 * NEXT_BYTES];
    upgrade_views(node, views);
    const uint32_t blocker = upgrade_blocker(formats.supported, views, node->topology->node_count);
    if (formats.stored < formats.supported && blocker < node->topology->node_count) {
        blocker_explain(node, &views[blocker], blocker, why);
        snprintf(text, sizeof text, "the upgrade cannot be finalized yet, because %s", why);
        request_refuse(node, call->request, ERR_INVALID, text);
        return false;
    }
    formats.stored = formats.supported;
    if (!negotiation_formats_set(node, formats)) {
        request_refuse(node, call->request, ERR_IO,
                       "this node cannot write to its data directory: check its disk and log");
        return false;
    }
    upgrade_look(node);
    return true;
}

void upgrade_run(const struct call *call)
{
    const bool finalizes = call_says(call, 0, "finalize");
    if (call->argument_count != 1 || (!finalizes && !call_says(call, 0, "status"))) {
        answer_usage(call);
    } else if (!finalizes || finalize(call)) {
        answer_json(call->node, call->request, upgrade_report(call->node));
    }
}
