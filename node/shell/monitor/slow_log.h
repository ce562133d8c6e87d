/*
 * Client requests that took longer than `slow_request`. All are counted. A few per second are
 * logged with the time of each stage, and the newest of those are kept for the console.
 */
#ifndef COLUMBA_NODE_SHELL_SLOW_LOG_H
#define COLUMBA_NODE_SHELL_SLOW_LOG_H

#include "node/core/trace.h"
#include "node/shell/monitor/names.h"
#include "node/shell/os/log_limit.h"
#include "proto/message.h"

#define SLOW_LOG_ENTRIES 20U

struct request;

struct slow_entry {
    uint64_t at_ms; /* Unix time of the response; 0: the entry is unused */
    uint64_t total_us;
    enum message_type type;
    enum columba_error error;
    struct request_trace trace;
    char waited_for[NODE_NAME_MAX_BYTES + 1]; /* the replica that responded last, or empty */
};

struct slow_log {
    struct slow_entry entries[SLOW_LOG_ENTRIES];
    unsigned next;
    uint64_t count;
    struct log_limit limit;
};

/* While the core's response to the request is being sent. Ignores fast requests. */
void slow_log_add(struct slow_log *log, struct node *node, const struct request *request,
                  enum columba_error error);
json_t *slow_log_report(const struct slow_log *log, struct node *node, struct names *names);

#endif
