#include "ring/topology_check.h"

#include "base/host_name.h"
#include "base/utf8.h"
#include "ring/problem.h"

static bool name_is_valid(struct slice name)
{
    if (name.size == 0 || name.size > NODE_NAME_MAX_BYTES) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] < 0x20 || name.data[i] == 0x7f) {
            return false;
        }
    }
    return utf8_is_valid(name); /* it goes into JSON */
}

static bool byte_is_of_host(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || (byte >= 'a' && byte <= 'z') ||
           (byte >= 'A' && byte <= 'Z') || byte == '.' || byte == ':' || byte == '-' || byte == '_';
}

/* Whether it can be connected to is up to whoever connects; this keeps out what would garble a
 * table. */
static bool address_is_valid(struct slice address)
{
    if (address.size == 0 || address.size > HOST_NAME_MAX_BYTES) {
        return false;
    }
    for (size_t i = 0; i < address.size; i++) {
        if (!byte_is_of_host(address.data[i])) {
            return false;
        }
    }
    return true;
}

static enum columba_error check_node(const struct topology_node_spec *node,
                                     struct topology_problem *problem)
{
    if (!name_is_valid(node->name)) {
        return problem_about(problem, "node", node->name,
                             "needs a name of 1 to 64 bytes without control characters");
    }
    if (id_is_zero(&node->host_id)) {
        return problem_about(problem, "node", node->name, "has no host id");
    }
    if (node->state == MEMBER_LEFT) {
        return COLUMBA_OK;
    }
    if ((unsigned)node->state > MEMBER_LEFT) {
        return problem_about(problem, "node", node->name, "is in an unknown state");
    }
    if (!address_is_valid(node->address)) {
        return problem_about(problem, "node", node->name,
                             "needs an IPv4 or IPv6 address, or a host name");
    }
    if (node->port == 0 || node->port > UINT16_MAX) {
        return problem_about(problem, "node", node->name, "needs a port from 1 to 65535");
    }
    if (!name_is_valid(node->datacenter) || !name_is_valid(node->rack)) {
        return problem_about(problem, "node", node->name,
                             "needs a data centre and a rack, names of 1 to 64 bytes without "
                             "control characters");
    }
    if (node->token_count == 0 || node->token_count > TOKENS_PER_NODE_MAX) {
        return problem_about(problem, "node", node->name, "needs 1 to 256 tokens");
    }
    if (node->other_count > TOKENS_PER_NODE_MAX ||
        (node->is_moving && (node->other_count == 0 || node->state != MEMBER_NORMAL))) {
        return problem_about(
            problem, "node", node->name,
            "must move to 1 to 256 tokens, and cannot join or leave at the same time");
    }
    if (node->goes_on &&
        (node->is_moving || node->state == MEMBER_JOINING || node->state == MEMBER_LEAVING)) {
        return problem_about(problem, "node", node->name,
                             "is marked to resume a change that is still in progress");
    }
    return COLUMBA_OK;
}

static bool level_is_default(enum consistency level)
{
    enum consistency known;
    return consistency_from_number((uint32_t)level, &known) && known != CONSISTENCY_SERIAL;
}

static enum columba_error check_total(const struct topology_keyspace_spec *keyspace, uint32_t total,
                                      struct topology_problem *problem)
{
    if (total == 0) {
        return problem_about(problem, "keyspace", keyspace->name,
                             "needs a replication factor of at least 1 in one data centre");
    }
    if (total > REPLICAS_MAX) {
        return problem_about(problem, "keyspace", keyspace->name,
                             "has more than 16 replicas over all data centres");
    }
    return COLUMBA_OK;
}

static enum columba_error check_factors(const struct topology_keyspace_spec *keyspace,
                                        struct topology_problem *problem)
{
    uint32_t total = 0, other_total = 0;
    if (keyspace->factor_count > DATACENTERS_MAX) {
        return problem_about(problem, "keyspace", keyspace->name,
                             "has replication factors for more than 8 data centres");
    }
    for (uint32_t i = 0; i < keyspace->factor_count; i++) {
        const struct topology_factor_spec *factor = &keyspace->factors[i];
        for (uint32_t other = 0; other < i; other++) {
            if (slice_equal(keyspace->factors[other].datacenter, factor->datacenter)) {
                return problem_about(problem, "data centre", factor->datacenter,
                                     "has two replication factors");
            }
        }
        if (factor->factor > REPLICAS_MAX || factor->other > REPLICAS_MAX) {
            return problem_about(problem, "data centre", factor->datacenter,
                                 "has a replication factor above 16");
        }
        total += factor->factor;
        other_total += factor->other;
    }
    enum columba_error error = check_total(keyspace, total, problem);
    return error != COLUMBA_OK || !keyspace->is_changing
               ? error
               : check_total(keyspace, other_total, problem);
}

static enum columba_error check_keyspace(struct slice name, enum consistency read,
                                         enum consistency write, struct topology_problem *problem)
{
    if (!name_is_valid(name)) {
        return problem_about(problem, "keyspace", name,
                             "needs a name of 1 to 64 bytes without control characters");
    }
    if (!level_is_default(read) || !level_is_default(write)) {
        return problem_about(
            problem, "keyspace", name,
            "has a default consistency level that is not valid for reads and writes");
    }
    return COLUMBA_OK;
}

/* Of the others: none has a name or a number that was given before. */
static enum columba_error check_other(const struct topology_spec *spec, uint32_t index,
                                      struct topology_problem *problem)
{
    const struct topology_keyspace *keyspace = &spec->others[index];
    uint16_t before = index == 0 ? 0 : spec->others[index - 1].number;
    bool is_double = slice_equal(keyspace->name, spec->keyspace.name);
    bool has_tokens = true; /* of its own */
    for (uint32_t i = 0; i < index && !is_double; i++) {
        is_double = slice_equal(keyspace->name, spec->others[i].name);
        has_tokens =
            has_tokens && token_stretch(keyspace->number) != token_stretch(spec->others[i].number);
    }
    if (is_double) {
        return problem_about(problem, "keyspace", keyspace->name, "already exists");
    }
    if (!has_tokens || keyspace->number <= before || keyspace->number > spec->keyspace_last) {
        return problem_about(problem, "keyspace", keyspace->name,
                             "has an invalid or duplicate number");
    }
    enum columba_error error = check_keyspace(keyspace->name, keyspace->read_consistency,
                                              keyspace->write_consistency, problem);
    const struct topology_keyspace_spec own = {.name = keyspace->name,
                                               .factors = keyspace->factors,
                                               .factor_count = keyspace->factor_count,
                                               .since = spec->keyspace.since,
                                               .is_changing = spec->keyspace.is_changing};
    return error != COLUMBA_OK || own.factor_count == 0 ? error : check_factors(&own, problem);
}

static enum columba_error check_keyspaces(const struct topology_spec *spec,
                                          struct topology_problem *problem)
{
    const struct topology_keyspace_spec *first = &spec->keyspace;
    enum columba_error error =
        check_keyspace(first->name, first->read_consistency, first->write_consistency, problem);
    if (error == COLUMBA_OK && spec->other_count >= KEYSPACES_MAX) {
        return problem_about(problem, "cluster", spec->cluster_name, "has more than 64 keyspaces");
    }
    for (uint32_t i = 0; error == COLUMBA_OK && i < spec->other_count; i++) {
        error = check_other(spec, i, problem);
    }
    return error == COLUMBA_OK ? check_factors(first, problem) : error;
}

enum columba_error topology_check(const struct topology_spec *spec,
                                  struct topology_problem *problem)
{
    if (!name_is_valid(spec->cluster_name)) {
        return problem_about(problem, "cluster", spec->cluster_name,
                             "needs a name of 1 to 64 bytes without control characters");
    }
    if (spec->node_count == 0) {
        return problem_about(problem, "cluster", spec->cluster_name, "has no nodes");
    }
    if (spec->node_count > NODES_MAX) {
        return problem_about(problem, "cluster", spec->cluster_name, "has more than 1024 nodes");
    }
    for (uint32_t i = 0; i < spec->node_count; i++) {
        enum columba_error error = check_node(&spec->nodes[i], problem);
        if (error != COLUMBA_OK) {
            return error;
        }
    }
    return check_keyspaces(spec, problem);
}

_Static_assert(NODE_NAME_MAX_BYTES == 64 && TOKENS_PER_NODE_MAX == 256 && NODES_MAX == 1024 &&
                   REPLICAS_MAX == 16 && DATACENTERS_MAX == 8 && KEYSPACES_MAX == 64,
               "the sentences above name these limits");
