/*
 * The busiest conversations, users, tables and partitions among the client requests that this node
 * coordinates. Rates are exponential moving averages over about five seconds. Under load only a
 * random sample of the requests is examined, so the cost per second is bounded.
 */
#ifndef COLUMBA_NODE_SHELL_TOP_H
#define COLUMBA_NODE_SHELL_TOP_H

#include "base/random.h"
#include "node/shell/monitor/hot_keys.h"
#include "node/shell/monitor/names.h"
#include "node/shell/monitor/top_rows.h"
#include "proto/message.h"

/* Rows of each list in a report. */
#define TOP_ROWS 10U

struct request;

struct top {
    struct hot_keys conversations;
    struct hot_keys users;
    struct top_rows rows;
    double requests; /* decays as the keys do */
    double seconds;  /* likewise; up to tick_ms */
    uint64_t tick_ms;
    uint32_t stride; /* one request in this many is examined */
    struct random random;
    struct names *names;
};

struct top_rate {
    double per_s;
    double share; /* of the node's client requests */
};

void top_init(struct top *top, struct names *names, uint64_t now_ms);
void top_add(struct top *top, const struct request *request, const struct message *message);
/* Once a second. */
void top_tick(struct top *top, struct node *node);
struct top_rate top_busiest_conversation(const struct top *top, uint64_t now_ms);
/* {"per_s": x, "conversations": [row, …], "users": [row, …]}, and likewise "tables" and
 * "partitions" */
json_t *top_report(struct top *top, struct node *node);

#endif
