/* How close the cluster is to an outage or to losing data, as this node sees it. */
#ifndef COLUMBA_NODE_SHELL_RISK_H
#define COLUMBA_NODE_SHELL_RISK_H

#include <jansson.h>
#include <stdint.h>

#include "node/core/machine/tasks.h"
#include "node/shell/monitor/stalls.h"

struct node;

/* What outlasts a ring change. */
struct risk {
    uint64_t
        repair_idle_ms;   /* monotonic: when repair last had no backlog, or the process started */
    uint64_t backup_ms;   /* Unix time at which the newest complete backup began; 0: unknown */
    uint64_t verified_ms; /* … at which a verification last found backups, and no problem */
    uint64_t push_behind_ms; /* monotonic: since when the push service is behind; 0: it is not */
    char backup_warning[TASK_TEXT_BYTES]; /* of the newest complete backup; "": none */
    uint64_t backup_failed_ms; /* Unix time at which the newest failed backup began; 0: none */
    char backup_failure[TASK_TEXT_BYTES];
    struct stalls stalls;
};

/* Token ranges of all keyspaces. */
struct range_health {
    int total;
    int under_replicated; /* a replica is down, rebuilding or out of disk space */
    int at_risk;          /* of those: exactly a quorum is left */
    int unavailable;      /* less than a quorum is left */
};

struct range_health risk_ranges(const struct node *node);
void risk_tick(struct risk *risk, struct node *node);
uint64_t risk_push_backlog_ms(const struct risk *risk, const struct node *node);
/* The "risk" member of `info`. */
json_t *risk_report(struct risk *risk, struct node *node);

#endif
