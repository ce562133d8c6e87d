/*
 * Which gateway does a job, and how far it has got: one compare-and-set value, in JSON.
 *
 * The holder writes it every second, and the others read it. One that sees no write for ten seconds
 * of its own clock takes over. A paused holder may therefore go on for a moment beside the new one,
 * so the job must be safe to do twice. A gateway can also name itself as the successor, to whom
 * the holder then releases the lease.
 */
#ifndef COLUMBA_GATEWAY_LEASE_H
#define COLUMBA_GATEWAY_LEASE_H

#include <columba.h>
#include <jansson.h>
#include <uv.h>

#include "base/log.h"

struct lease;

struct lease_kind {
    unsigned format; /* a value of a later one is left alone */
    const char *failure_event;
    /* Replaces the job's state with the stored one. NULL: there is no value. */
    void (*load)(struct lease *lease, const json_t *json);
    /* The job's state as a new object, which may name an earlier "format". NULL: no memory. */
    json_t *(*save)(struct lease *lease);
    /* May be NULL, and may start another request. */
    void (*on_response)(struct lease *lease);
};

struct lease {
    /* Set before lease_init. The rest is zero. */
    const struct lease_kind *kind;
    char name[48];
    void *context; /* for the kind's functions */
    struct columba_client *client;
    uv_loop_t *loop;
    struct log *log;

    bool is_standby; /* set by the job at any time: a free lease is left to others */

    struct columba_future *future;
    uint64_t self; /* random */
    uint64_t revision;
    uint64_t holder;    /* 0: none */
    uint64_t successor; /* 0: none */
    uint64_t due_ms;
    uint64_t expires_ms;
    uint64_t warn_after_ms;
    bool is_known; /* the value's format is */
    bool is_held;
    bool is_free;
    bool has_failed; /* the last request has */
};

void lease_init(struct lease *lease);
void lease_clear(struct lease *lease);
/* Reads, takes or renews it when that is due. */
void lease_tick(struct lease *lease);
/* Only reads it. No request may be in flight. */
void lease_read(struct lease *lease);
/* Asks the holder for it. The value has just been read, and no request may be in flight. */
void lease_request(struct lease *lease);
/* Held, and renewed so recently that no other gateway can have taken over. */
bool lease_is_current(const struct lease *lease);
/* In place of lease_tick: saves the state, and frees the lease or passes it to the successor.
 * True: that attempt has ended. */
bool lease_release(struct lease *lease);
/* A field of a stored value; 0 if it is missing. */
uint64_t lease_number(const json_t *json, const char *key);

#endif
