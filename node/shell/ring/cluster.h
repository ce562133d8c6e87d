/*
 * The cluster that this node works by. At first it is as the configuration states it: a topology
 * made from the static list of nodes, its version 1. Every node computes it from the same list and
 * gets the same, tokens included: the list is put in the order of host ids (which follow from the
 * names) before tokens are allocated.
 *
 * Once a node has joined or left it is what the document says that the nodes have agreed on
 * (ring/document.h), whatever stands in the configuration's list. Only addresses change without
 * agreement (net/address_book.h).
 */
#ifndef COLUMBA_NODE_SHELL_CLUSTER_H
#define COLUMBA_NODE_SHELL_CLUSTER_H

#include "node/shell/config/config.h"
#include "ring/topology.h"

#define CLUSTER_TOPOLOGY_VERSION 1u
/* Of the largest document: a thousand nodes, and their tokens. */
#define CLUSTER_DOCUMENT_ARENA_BYTES (8u * MIB)

struct cluster {
    struct topology *topology;
    struct address *addresses; /* by the topology's index */
    struct id tokens_id;       /* a hash of all tokens: equal where ownership is computed alike */
    uint16_t self;
};

/* `document` empty: there is none. ERR_CONFIGURATION: out_text (CONFIG_PROBLEM_BYTES) says why.
 * ERR_NO_MEMORY. */
enum columba_error cluster_init(struct cluster *cluster, const struct config *config,
                                struct slice document, char *out_text);
/* What the document says, as a topology. The same errors; ERR_MALFORMED, ERR_NEWER_FORMAT. */
enum columba_error cluster_topology(struct slice document, struct topology **out_topology,
                                    char *out_text);
void cluster_clear(struct cluster *cluster);

/* True: a data centre has fewer nodes than it keeps replicas, which whoever wrote it should know;
 * out_text (CONFIG_PROBLEM_BYTES) says so. */
bool cluster_lacks_nodes(const struct cluster *cluster, uint8_t datacenter, char *out_text);
/* The same of several nodes that keep nothing twice: a cluster that grew from one node does. */
bool cluster_keeps_one_copy(const struct cluster *cluster, char *out_text);
/* The same of a number of replicas in the configuration that was another one later. */
bool cluster_overrules(const struct cluster *cluster, const struct config *config, char *out_text);

#endif
