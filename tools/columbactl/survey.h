/*
 * Asks every node about itself and about the others. One node's view is not enough: gossip takes
 * seconds to notice a crash, and hides a broken link between two other nodes.
 */
#ifndef COLUMBA_CLIENT_TOOLS_SURVEY_H
#define COLUMBA_CLIENT_TOOLS_SURVEY_H

#include "cli/tool.h"

/* node/shell/admin/admin.h describes the responses. */
struct survey {
    /* By name: the node's entry in `status`, with its own responses added under "info" and
     * "status", as far as it gave them. */
    json_t *nodes;
    json_t *topology;
    json_t *keyspaces; /* an array; each has the "ranges" of its ring added */
};

/* Connects and asks. A failure is reported. Clear the survey in either case. */
enum tool_exit survey_take(struct tool *tool, struct survey *survey);
void survey_clear(struct survey *survey);

/* Follows a path such as "info.engine.name". NULL: it is not there. */
json_t *survey_field(const json_t *object, const char *path);
/* It responds, and is not draining. */
bool survey_is_serving(const json_t *node);
/* Such a node keeps its connections to other nodes, but cannot open new ones. */
bool survey_certificate_has_expired(const json_t *node);
/* A serving node that has no connection to `name` and is not a key of `ignored`, or NULL. */
const char *survey_cut_off_from(const struct survey *survey, const char *name,
                                const json_t *ignored);
/* Why a quorum cannot rely on the node, such as "is rebuilding"; NULL: it can. */
const char *survey_exclusion(const struct survey *survey, const char *name, const json_t *ignored);

#endif
