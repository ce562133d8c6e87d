/*
 * The library sessions of the devices that sync through this gateway. They are only a cache: a
 * device's cursor can open a new one on any gateway.
 *
 * They share a client of their own, so that waiting devices do not count against the limit of other
 * calls. The library opens as many connections as they need.
 */
#ifndef COLUMBA_GATEWAY_SESSIONS_H
#define COLUMBA_GATEWAY_SESSIONS_H

#include <columba_uv.h>

#include "base/id.h"
#include "base/list.h"
#include "gateway/login/login.h"

#define SESSION_BUCKETS 16384u

struct session {
    struct id key; /* of user and device */
    struct list bucket_link;
    struct list link;
    struct columba_session *handle;
    struct call *waiting; /* NULL between calls */
    uint64_t idle_since_ms;
    uint64_t page_tag;  /* names the last page given out; 0: none yet */
    uint8_t generation; /* of its client; see methods_sync.c */
    bool is_first_page;
    bool skips_empty_pages; /* until it has caught up */
};

struct sessions {
    uv_loop_t *loop;
    struct columba_options *options;
    struct list buckets[SESSION_BUCKETS];
    struct list all;
    struct columba_client *client; /* NULL before the first session */
    struct columba_uv adapter;
    size_t count;
    size_t count_max;
    uint64_t opened;
};

void sessions_init(struct sessions *sessions, uv_loop_t *loop, struct columba_options *options,
                   size_t count_max);
/* No call may be waiting. The loop must run once more to free the client. */
void sessions_set_identity(struct sessions *sessions, const char *identity);
void sessions_clear(struct sessions *sessions);
/* Drops the sessions whose devices have stopped calling. */
void sessions_tick(struct sessions *sessions);

struct session *sessions_find(struct sessions *sessions, const struct claims *claims);
/* `cursor` is the library's. NULL: see `status`. */
struct session *sessions_open(struct sessions *sessions, const struct claims *claims,
                              struct slice cursor, struct status *status);
/* Confirms nothing, because the device may not have received the last page. */
void sessions_drop(struct sessions *sessions, struct session *session);

#endif
