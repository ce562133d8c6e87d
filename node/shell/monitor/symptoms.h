/* A node's findings about itself (proto/health.h), for its log and for the console. */
#ifndef COLUMBA_NODE_SHELL_SYMPTOMS_H
#define COLUMBA_NODE_SHELL_SYMPTOMS_H

#include <jansson.h>
#include <stdint.h>

#define SYMPTOMS_LOGGED 7U

struct node;

struct symptoms {
    uint64_t log_due_ms[SYMPTOMS_LOGGED];
};

/* Logs, while they last, the findings that nothing else logs. `vitals` is a part of `info`. */
void symptoms_log(struct symptoms *symptoms, const struct node *node, const json_t *vitals);
/* Members of its activity report: "problems", and what the rules for the cluster need. */
json_t *symptoms_report(struct node *node);

#endif
