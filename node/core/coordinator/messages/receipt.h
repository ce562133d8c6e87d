/*
 * Receipts told: a member has got, or read, the messages up to one. It is a signal
 * (proto/happening.h) to the other members whose devices listen; who comes later reads the marks
 * with the members.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_RECEIPT_H
#define COLUMBA_NODE_CORE_COORDINATOR_RECEIPT_H

#include "node/core/machine/op.h"

/* In a larger conversation every message would bring as many signals as it has members, to each of
 * them: there the marks are read. */
#define RECEIPT_MEMBERS_MAX 32u

struct receipt {
    uint8_t kind; /* HAPPENED_DELIVERED, HAPPENED_READ */
    struct id conversation;
    struct id up_to;
    struct id user;
    struct slice name; /* the user's, lives as long as the operation; empty: nobody is told */
};

/* Ends the operation, whose request was answered and who was admitted. */
void receipt_tell(struct core *core, struct op *op, const struct receipt *receipt);

#endif
