/*
 * Collects the peers' activity reports over the connections between nodes, only while somebody is
 * looking. It needs no quorum: a peer that does not respond is left out.
 */
#ifndef COLUMBA_NODE_SHELL_SURVEY_H
#define COLUMBA_NODE_SHELL_SURVEY_H

#include <jansson.h>

#include "proto/message.h"

struct node;

struct survey_peer {
    char *report; /* JSON text; NULL: none */
    uint64_t received_ms;
    uint64_t asked_ms; /* 0: no request is in flight */
};

struct survey {
    struct survey_peer peers[NODES_MAX]; /* by the topology's index */
};

void survey_clear(struct survey *survey);
void survey_ask(struct survey *survey, struct node *node);
void survey_receive(struct survey *survey, const struct node *node, uint16_t peer,
                    const struct message *message);
/* True while a peer that was asked has neither responded nor run out of time. */
bool survey_is_waiting(const struct survey *survey, const struct node *node);
/* The input of overview_merge. Takes `own`, this node's activity. */
json_t *survey_report(const struct survey *survey, const struct node *node, json_t *own);

#endif
