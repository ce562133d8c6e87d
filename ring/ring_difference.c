#include "ring/ring_difference.h"

#include "ring/problem.h"

static void say(struct topology_problem *text, struct slice name, const char *what)
{
    if (text->text[0] != '\0') {
        problem_add(text, "; ");
    }
    problem_add_quoted(text, name);
    problem_add(text, what);
}

/* Another node that has the node's tokens there; NULL: none has. */
static const struct topology_node *other_with_tokens(const struct topology *topology,
                                                     const struct topology_node *node)
{
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *other = &topology->nodes[i];
        if (other->tokens[0] == node->tokens[0] && !id_equal(&other->host_id, &node->host_id)) {
            return other;
        }
    }
    return NULL;
}

static void newcomer_tell(const struct topology *before, const struct topology_node *node,
                          struct topology_problem *text)
{
    const struct topology_node *gone = other_with_tokens(before, node);
    if (gone != NULL) {
        say(text, node->name, " replaces ");
        problem_add_quoted(text, gone->name);
    } else {
        say(text, node->name,
            topology_node_joins(node)       ? " joins"
            : node->state == MEMBER_PARTING ? " is being removed"
                                            : " has joined");
    }
}

static void state_tell(const struct topology_node *was, const struct topology_node *is,
                       struct topology_problem *text)
{
    if (is->goes_on) {
        say(text, is->name, " continues in the next version");
    }
    if (was->state == is->state || is->goes_on) {
        return;
    }
    switch ((enum member_state)is->state) {
    case MEMBER_NORMAL:
        say(text, is->name, topology_node_joins(was) ? " has joined" : " stays (leave aborted)");
        break;
    case MEMBER_LEAVING:
        say(text, is->name, " leaves");
        break;
    case MEMBER_PARTING:
        say(text, is->name,
            was->state == MEMBER_JOINING ? " does not join (join aborted)"
                                         : " has handed over its data");
        break;
    case MEMBER_JOINING:
        say(text, is->name, " joins");
        break;
    case MEMBER_LEFT:
        break;
    }
}

static void tokens_tell(const struct topology_node *was, const struct topology_node *is,
                        struct topology_problem *text)
{
    if (is->goes_on || (!is->is_moving && !was->is_moving && is->token_count == was->token_count)) {
        return;
    }
    say(text, is->name,
        is->is_moving                         ? " will have "
        : is->token_count == was->token_count ? " still has "
                                              : " has ");
    problem_add_number(text, is->is_moving ? is->other_count : is->token_count);
    problem_add(text, " tokens");
}

/* `keyspace`: empty for the cluster's. */
static void factor_tell(struct topology_problem *text, struct slice datacenter, const char *keeps,
                        unsigned factor, struct slice keyspace)
{
    say(text, datacenter, keeps);
    problem_add_number(text, factor);
    problem_add(text, factor == 1 ? " replica" : " replicas");
    if (keyspace.size > 0) {
        problem_add(text, " of ");
        problem_add_quoted(text, keyspace);
    }
}

static void factors_tell(const struct topology *before, const struct topology *after,
                         struct slice keyspace, struct topology_problem *text)
{
    static const struct topology_datacenter none = {.factor = 0};
    for (uint8_t i = 0; i < after->datacenter_count; i++) {
        const struct topology_datacenter *is = &after->datacenters[i];
        uint8_t at = topology_datacenter_by_name(before, is->name);
        const struct topology_datacenter *was =
            at == TOPOLOGY_DATACENTER_NONE ? &none : &before->datacenters[at];
        if (after->are_factors_changing && is->other_factor != is->factor) {
            factor_tell(text, is->name, " will keep ", is->other_factor, keyspace);
        } else if (was->factor != is->factor) {
            factor_tell(text, is->name, " keeps ", is->factor, keyspace);
        } else if (before->are_factors_changing && was->other_factor != is->factor) {
            factor_tell(text, is->name, " still keeps ", is->factor, keyspace);
        }
    }
}

static bool is_alike(const struct topology_keyspace *a, const struct topology_keyspace *b)
{
    return a->read_consistency == b->read_consistency &&
           a->write_consistency == b->write_consistency && a->retention_s == b->retention_s;
}

static void keyspaces_tell(const struct topology *before, const struct topology *after,
                           struct topology_problem *text)
{
    for (uint16_t i = 0; i < after->keyspace_count; i++) {
        const struct topology_keyspace *is = &after->keyspaces[i];
        const struct topology_keyspace *was = topology_keyspace_by_number(before, is->number);
        if (was == NULL || !is_alike(was, is)) {
            say(text, is->name,
                was == NULL ? " is a new keyspace" : " has a new consistency or retention");
        }
        if (was != NULL && was->reclaimed_ms != is->reclaimed_ms) {
            say(text, is->name, " accepts new identities again");
        }
        if (was != NULL && is->factor_count > 0) {
            factors_tell(topology_of_keyspace(before, is->number),
                         topology_of_keyspace(after, is->number), is->name, text);
        }
    }
    for (uint16_t i = 0; i < before->keyspace_count; i++) {
        const struct topology_keyspace *was = &before->keyspaces[i];
        if (topology_keyspace_by_number(after, was->number) == NULL) {
            say(text, was->name, " is dropped");
        }
    }
}

void ring_difference(const struct topology *before, const struct topology *after,
                     struct topology_problem *out_text)
{
    out_text->text[0] = '\0';
    for (uint16_t i = 0; i < after->node_count; i++) {
        const struct topology_node *node = &after->nodes[i];
        uint16_t at = topology_node_by_host(before, &node->host_id);
        if (at == TOPOLOGY_NODE_NONE) {
            newcomer_tell(before, node, out_text);
        } else {
            state_tell(&before->nodes[at], node, out_text);
            tokens_tell(&before->nodes[at], node, out_text);
        }
    }
    for (uint16_t i = 0; i < before->node_count; i++) {
        const struct topology_node *node = &before->nodes[i];
        if (topology_node_by_host(after, &node->host_id) == TOPOLOGY_NODE_NONE &&
            other_with_tokens(after, node) == NULL) {
            say(out_text, node->name,
                node->state == MEMBER_JOINING ? " does not join (join aborted)" : " has left");
        }
    }
    factors_tell(before, after, slice_of(NULL, 0), out_text);
    keyspaces_tell(before, after, out_text);
    if (out_text->text[0] == '\0') {
        problem_add(out_text, "the same nodes");
    }
}
