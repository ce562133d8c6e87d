/*
 * Comparisons of replicas that were refused (node/core/task/repair/repair.h) are told in the log,
 * all of some minutes in one line: whoever asks for ranges that are nobody's must not fill it.
 */
#ifndef COLUMBA_NODE_SHELL_REPAIR_WATCH_H
#define COLUMBA_NODE_SHELL_REPAIR_WATCH_H

#include <jansson.h>
#include <stdint.h>

struct node;

struct repair_watch {
    uint64_t size_due_ms; /* when the scrub is next given the store's size */
    uint64_t told;        /* of the core's counter */
    uint64_t due_ms;
};

void repair_look(struct node *node);
/* Adds the scrub's age and interval to the `risk` of `info`. */
void repair_risk_add(const struct node *node, json_t *risk);
/* The ranges of which this node is a replica, in all keyspaces, and through when each is repaired.
 */
json_t *repair_ranges_report(const struct node *node);

#endif
