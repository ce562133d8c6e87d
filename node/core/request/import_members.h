/*
 * The members of an imported conversation. Erased users are left out, so that the others still get
 * their history, and an erased conversation is rejected.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_IMPORT_MEMBERS_H
#define COLUMBA_NODE_CORE_REQUEST_IMPORT_MEMBERS_H

#include "node/core/machine/op.h"

/* As act_begin, for an op->act that creates a conversation of the past. */
void import_members_begin(struct core *core, struct op *op);
/* Whether it imports a direct conversation whose last member is ERASED_SENDER, which stands for the
 * users that were erased where it was exported. */
bool import_members_lack_peer(const struct message_conversation_create *request);

#endif
