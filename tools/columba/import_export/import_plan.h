/*
 * What an import would do. The whole input is compared with what is stored (import_names.h), and
 * nothing is written if that would store messages twice (import_repeats.h) or show them to the
 * wrong users (import_access.h). A dry run ends here.
 */
#ifndef COLUMBA_TOOLS_IMPORT_PLAN_H
#define COLUMBA_TOOLS_IMPORT_PLAN_H

#include "tools/columba/import_export/import_repeats.h"
#include "tools/columba/import_export/import_report.h"
#include "tools/common/flight.h"

struct import_plan {
    struct tool *tool;
    struct chat_log log;
    struct flight flight;
    struct import_access access;
    enum import_overlap overlap;
    struct import_report report;
};

/* Ends at the log's last part. False: the import must not begin (reported). */
bool import_plan_check(struct import_plan *plan);
/* Matches the current part with what is stored. A log in parts needs that again when it is
 * written. False: failed (reported). */
bool import_plan_align(struct import_plan *plan);

#endif
