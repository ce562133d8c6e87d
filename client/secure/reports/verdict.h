/*
 * Which texts a stored report has, and which of them the reported user provably wrote: those that
 * the coordinator copied, and those that one of the user's devices signed.
 */
#ifndef COLUMBA_CLIENT_SECURE_VERDICT_H
#define COLUMBA_CLIENT_SECURE_VERDICT_H

#include "client/include/columba_report.h"
#include "client/runtime/library.h"
#include "proto/report.h"

/* The coordinator's two copies, two in the evidence, and the reporter's text. */
#define VERDICT_VERSIONS_MAX 5U

struct verdict {
    struct columba_report_version versions[VERDICT_VERSIONS_MAX];
    /* Of a version with a valid signature, whose key is not yet known to be the user's. */
    struct slice signers[VERDICT_VERSIONS_MAX];
    size_t count;
    bool needs_device_list;
};

/* In the future's memory, where the report must be too. NULL: the future has failed. */
struct verdict *verdict_create(struct columba_future *future, const struct stored_report *report);
/* With the user's device list on the nodes, which no other user can write. It serves a reporter
 * who has the message from an archive, and a list whose certificate the cluster has outlived. */
void verdict_add_device_list(struct verdict *verdict, struct slice device_list);
bool verdict_is_verified(const struct verdict *verdict);

#endif
