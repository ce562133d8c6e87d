/* `keyspace`: which there are, and changes of them (ring/keyspaces.h). */
#include <string.h>

#include "base/name.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "node/shell/config/units.h"
#include "proto/content.h"
#include "ring/keyspaces.h"

static bool retention_read(struct slice text, struct ring_change *change)
{
    char copy[UNITS_TEXT_BYTES];
    uint64_t ms;
    if (text.size >= sizeof copy) {
        return false;
    }
    snprintf(copy, sizeof copy, "%.*s", (int)text.size, (const char *)text.data);
    if (!units_parse_duration(copy, &ms) || ms % 1000 != 0 || ms / 1000 > CONTENT_LIFETIME_MAX_S) {
        return false;
    }
    change->sets_retention = true;
    change->retention_s = (uint32_t)(ms / 1000);
    return true;
}

/* What is wrong with one of the settings; NULL: nothing. */
static const char *setting_read(const struct call *call, uint32_t place,
                                struct topology_factor_spec *factors, struct ring_change *change)
{
    const struct slice value = call->arguments[place + 1];
    if (call_says(call, place, "consistency")) {
        return levels_read(value, change) ? NULL
                                          : "consistency must be read=LEVEL, write=LEVEL or both, "
                                            "separated by a comma; SERIAL is not allowed";
    }
    if (call_says(call, place, "retention")) {
        return retention_read(value, change) ? NULL
                                             : "retention must be whole seconds, at most ten "
                                               "years, such as 30d; 0 keeps messages forever";
    }
    if (call_says(call, place, "replication")) {
        return factors_read(value, factors, &change->factor_count)
                   ? NULL
                   : "replication must give the number of replicas per data centre, such as "
                     "dc1=3,dc2=2";
    }
    return "unknown setting; a keyspace has consistency, retention and replication";
}

/* A certificate has only a short hash of its keyspace's name. */
static bool scope_is_taken(const struct topology *topology, struct slice name)
{
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        const struct slice other = topology->keyspaces[i].name;
        if (!slice_equal(other, name) && certificate_scope(other) == certificate_scope(name)) {
            return true;
        }
    }
    return false;
}

static void change_run(const struct call *call, struct ring_change *change)
{
    struct topology_factor_spec factors[DATACENTERS_MAX] = {{.factor = 0}};
    change->name = call->arguments[1];
    change->factors = factors;
    if (change->kind == RING_KEYSPACE_CREATE && name_problem(change->name) != NULL) {
        request_refuse(call->node, call->request, ERR_INVALID,
                       "a keyspace name must be 1 to 64 bytes of text without control characters");
        return;
    }
    if (change->kind == RING_KEYSPACE_CREATE &&
        scope_is_taken(call->node->topology, change->name)) {
        request_refuse(
            call->node, call->request, ERR_INVALID,
            "certificates could not tell this name from another keyspace's: choose another");
        return;
    }
    for (uint32_t i = 2; i < call_given_count(call); i += 2) {
        const char *problem = setting_read(call, i, factors, change);
        if (problem != NULL) {
            request_refuse(call->node, call->request, ERR_INVALID, problem);
            return;
        }
    }
    if (change->kind == RING_KEYSPACE_ALTER && change->factor_count > 0) {
        ring_change_run(call, change); /* ranges move */
    } else {
        ring_note_run(call, change);
    }
}

const struct topology_keyspace *keyspace_find(const struct call *call, struct slice name)
{
    const struct topology *topology = call->node->topology;
    const struct topology_keyspace *keyspace = topology_keyspace_by_name(topology, name);
    if (keyspace == NULL) {
        struct topology_problem text;
        keyspaces_name_all(topology, name, &text);
        request_refuse(call->node, call->request, ERR_UNKNOWN_KEYSPACE, text.text);
    }
    return keyspace;
}

static void describe(const struct call *call)
{
    const struct topology_keyspace *keyspace = keyspace_find(call, call->arguments[1]);
    if (keyspace != NULL) {
        answer_json(call->node, call->request, report_keyspace(call->node->topology, keyspace));
    }
}

void keyspace_run(const struct call *call)
{
    const uint32_t count = call_given_count(call);
    const bool has_pairs = count >= 2 && count % 2 == 0;
    struct ring_change change = {.kind = RING_KEYSPACE_CREATE};
    if (call->argument_count == 1 && call_says(call, 0, "list")) {
        answer_json(call->node, call->request,
                    json_pack("{s:o}", "keyspaces", report_keyspaces(call->node->topology)));
    } else if (call->argument_count == 2 && call_says(call, 0, "describe")) {
        describe(call);
    } else if (has_pairs && call_says(call, 0, "create")) {
        if (call->node->directory.formats.active >= KEYSPACE_CREATED_SINCE) {
            change.created_ms = call->node->turn.unix_ms;
            change.is_restored = json_object_get(call->node->directory.record, "restored") != NULL;
        }
        change_run(call, &change);
    } else if (has_pairs && count > 2 && call_says(call, 0, "alter")) {
        change.kind = RING_KEYSPACE_ALTER;
        change_run(call, &change);
    } else if (count == 2 && call_says(call, 0, "drop")) {
        change.kind = RING_KEYSPACE_DROP;
        change_run(call, &change);
    } else {
        answer_usage(call);
    }
}
