/*
 * The revoked nodes that a client knows of. It learns them from the list beside its identity file
 * and from every node's WELCOME, and forgets none. A list is NULL while it is empty.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_REVOCATIONS_H
#define COLUMBA_CLIENT_RUNTIME_REVOCATIONS_H

#include "trust/revoked.h"

#define REVOCATIONS_REFUSAL "the node's certificate was revoked"

/* Adds bytes in the form of struct revoked_nodes. False: no memory. The caller frees *list. */
bool revocations_add(struct revoked_nodes **list, struct slice bytes);
/* Adds those that are listed beside this identity file. ERR_IO, ERR_NO_MEMORY: out_problem
 * (IDENTITY_PROBLEM_BYTES) says why. */
enum columba_error revocations_load(struct revoked_nodes **list, const char *identity_path,
                                    char *out_problem);
bool revocations_include(const struct revoked_nodes *list, const struct certificate *certificate);

#endif
