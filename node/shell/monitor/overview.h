/*
 * Merges the nodes' activity reports into one view of the cluster (docs/reference/http.md). It
 * touches nothing but its argument, so the HTTP thread does this work for the console.
 */
#ifndef COLUMBA_NODE_SHELL_OVERVIEW_H
#define COLUMBA_NODE_SHELL_OVERVIEW_H

#include <jansson.h>

/* In place. `cluster` is from survey_report: each node's "activity" is still JSON text, or null. */
void overview_merge(json_t *cluster);
/* Turns findings into the console's problems, whose texts begin with the node's name. */
void overview_problems_word(json_t *findings);
/* Blanks what needs the console token: names and ids of conversations and users, and task texts. */
void overview_redact(json_t *cluster);

#endif
