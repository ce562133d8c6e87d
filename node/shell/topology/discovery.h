/*
 * Asks the nodes in `nodes` and `join` what they know of this node, which has no data, until the
 * answers allow an action (ring/bootstrap.h). It blocks for as long as that takes, and logs what it
 * waits for.
 */
#ifndef COLUMBA_NODE_SHELL_DISCOVERY_H
#define COLUMBA_NODE_SHELL_DISCOVERY_H

#include "base/log.h"
#include "node/shell/topology/vacancy.h"
#include "ring/bootstrap.h"

struct discovery {
    struct bootstrap_survey answers;
    enum bootstrap_action action;
    json_t *restored; /* as in struct ring_record; the caller releases it, even after an error */
    char contacts[CONFIG_JOIN_BYTES]; /* the nodes that have a ring, in the form of `join` */
};

/* On success, the action is not BOOTSTRAP_WAIT. out_text has CONFIG_PROBLEM_BYTES. */
enum columba_error discovery_run(const struct config *config, const struct vacancy *vacancy,
                                 bool is_forced, struct log *log, struct discovery *out_discovery,
                                 char *out_text);

#endif
