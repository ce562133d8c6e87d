/*
 * What this node keeps for others that have missed it (node/core/coordinator/hints.h), as operators
 * see it: a report, their orders, and a line in the log when messages are not kept or not taken.
 */
#ifndef COLUMBA_NODE_SHELL_HINTS_H
#define COLUMBA_NODE_SHELL_HINTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Between two lines about messages that were not kept. */
#define HINTS_TOLD_MS 60000u

struct node;

struct hints_told {
    uint64_t dropped; /* when it was told last … */
    uint64_t spoilt;
    uint64_t due_ms; /* … and when it may be told again */
};

json_t *hints_report(const struct node *node);
/* `gives_up`: what there is goes. */
void hints_command(struct node *node, bool are_paused, bool gives_up);
/* Delivery is paused, and there is something to deliver. */
bool hints_are_held_back(const struct node *node);
/* Tells what was dropped, refused or not to be read since the last line. */
void hints_look(struct node *node);

#endif
