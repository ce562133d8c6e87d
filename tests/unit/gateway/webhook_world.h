/*
 * Gateways that send webhooks, with their real leases, feeds and dispatchers, on virtual time. The
 * world plays the cluster and the backend. The backend checks that each conversation's events first
 * arrive in order, and that a gateway makes one call at a time for it.
 */
#ifndef COLUMBA_TESTS_WEBHOOK_WORLD_H
#define COLUMBA_TESTS_WEBHOOK_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "gateway/webhooks/part.h"
#include "gateway/webhooks/webhooks.h"

#define START_MS UINT64_C(1800000000000)
#define GATEWAYS 3U
#define CONVERSATIONS 2000U
#define ENTRIES_MAX 100000U
#define TIMEOUT_MS 15000U

/* In the change log. It shows one event. */
struct entry {
    unsigned conversation;
    unsigned number; /* within the conversation */
    uint64_t written_ms;
    uint64_t logged_ms;
    unsigned bytes;
    bool is_deleted; /* it no longer shows the event */
};

/* As the backend has it. Conversations n and n + WEBHOOK_PARTS are in the same part. */
struct conversation {
    bool fails;
    bool hangs;
    unsigned retry_after_s;
    unsigned written;
    unsigned accepted; /* without repeats */
    unsigned calls;
    uint64_t called_ms;
};

struct world {
    uint64_t now_ms; /* since START_MS, as all times here */
    struct webhooks *gateways[GATEWAYS];
    bool is_frozen[GATEWAYS];
    bool has_default_calls; /* gateways start without --webhook-calls */

    struct entry log[ENTRIES_MAX];
    unsigned log_end;
    unsigned log_floor;  /* positions below it have expired */
    bool has_late_entry; /* log[log_end] appears just after the next page that has records */
    bool is_unavailable;
    unsigned nodes_unread;
    bool is_log_hidden; /* only an unread node has the entries */
    unsigned pages;

    struct conversation conversations[CONVERSATIONS];
    bool is_down;
    bool is_serial; /* the backend handles one call at a time */
    unsigned calls;
    unsigned calls_at_once_max;
    unsigned timeouts;
    unsigned repeats;
    unsigned gaps;
    uint64_t gap_from_ms;
    uint64_t gap_until_ms;
};

extern struct world world;

int world_setup(void **state);
int world_teardown(void **state);
void world_run(uint64_t for_ms);
struct entry *world_write(unsigned conversation);
bool world_is_delivered(void);

void gateway_start(unsigned gateway);
void gateway_stop(unsigned gateway);
void gateway_kill(unsigned gateway);

void value_set(const char *name, const char *text);
/* Valid until the value changes. */
const json_t *value_get(const char *name);

#endif
