/*
 * Stores a report once, however often it is requested (proto/report.h).
 *
 *   index read -> its reports read -> none is open -> rate limited -> index written
 *                                                  -> report written -> the same two reads again
 *                                  -> some are open -> files held -> all but the oldest removed
 *
 * Of concurrent requests, the last to write sees all the others, so one report stays. A request is
 * a repeat if its fields are equal, and the message has not been edited since. A late copy
 * files no second report after the first was resolved, or the message edited (call_order.h).
 *
 * The coordinator makes the report's id, so nobody can overwrite a report or choose its time.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_REPORT_FILING_H
#define COLUMBA_NODE_CORE_COORDINATOR_REPORT_FILING_H

#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/rows/file_keeping.h"
#include "proto/report.h"

/* The newest entries of an index row that are looked at. An open report is rarely not the last. */
#define FILING_ENTRIES_MAX 8U
/* Of the message as sent and as edited. */
#define FILING_FILES_MAX 2U

struct report_filing {
    struct file_keeping keeping; /* first, for file_keeping_begin */

    struct stored_report report; /* in the operation's arena */
    struct id conversation;
    struct id reporter;
    struct file_address files[FILING_FILES_MAX];
    uint32_t file_count;
    struct call_time call;

    struct report_key index_key;
    struct report_filed own; /* its report is zero until it is written or found */
    struct report_filed entries[FILING_ENTRIES_MAX];
    uint32_t entry_count;
    uint64_t filed;      /* the timestamp of the newest entry, of any copy */
    uint32_t open_count; /* the first entries, whose reports were found */
    struct slice packed; /* the report's rows */
};

/* op->request begins with a report_filing, whose second group of fields is set and whose others are
 * zero. It responds, and ends the operation. */
void report_filing_begin(struct core *core, struct op *op);

#endif
