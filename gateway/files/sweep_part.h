/*
 * What the gateways know about the sweeps of one part of the files, and the lease that stores it.
 * Times are Unix milliseconds.
 */
#ifndef COLUMBA_GATEWAY_FILES_SWEEP_PART_H
#define COLUMBA_GATEWAY_FILES_SWEEP_PART_H

#include <columba_files.h>

#include "gateway/lease.h"

#define SWEEP_PART_FORMAT 1

struct sweep_pass {
    uint64_t swept_ms; /* when the last successful pass began */
    uint64_t began_ms; /* 0: none is in progress */
    bool has_failed;
    char position[COLUMBA_SWEEP_POSITION_BYTES];
};

struct sweep_part {
    struct lease lease;
    struct sweep_pass regular;
    struct sweep_pass full;
    uint64_t wanted_ms; /* a full pass must begin at this time or later */
};

/* For a lease_kind. */
void sweep_part_load(struct lease *lease, const json_t *json);
json_t *sweep_part_save(struct lease *lease);

/* Begins the passes that are due. */
void sweep_part_plan(struct sweep_part *part, uint64_t pause_ms, uint64_t wanted_ms);
bool sweep_part_is_in_progress(const struct sweep_part *part);
/* After a step. An empty `position` ends the pass. */
void sweep_pass_advance(struct sweep_pass *pass, const char *position, bool has_failed);

#endif
