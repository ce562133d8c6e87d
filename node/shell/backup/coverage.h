/*
 * Whether a backup that lacks some nodes still has a quorum of every range, in each data centre.
 * A range has its replicas in different racks, so a whole rack may be missing.
 */
#ifndef COLUMBA_NODE_SHELL_COVERAGE_H
#define COLUMBA_NODE_SHELL_COVERAGE_H

#include <jansson.h>

#include "ring/topology.h"

/* A `record` is a manifest's copy of node.json. */
bool coverage_rings_match(const json_t *record, const json_t *other);
/* The record's ring, which the caller destroys. ERR_NO_MEMORY. Any other error means that the
 * ranges' replicas are not known. */
enum columba_error coverage_ring_create(const json_t *record, struct topology **out_ring);
/* `missing` is an array of the names of nodes. The ring must be stable. */
bool coverage_has_quorums(const struct topology *ring, uint16_t keyspace, const json_t *missing);

#endif
