/*
 * Access of devices: unlinking a device bars the key that it connects with, on every node.
 *
 * The first session that a user's key opens for a device binds the key to that device. Bindings and
 * bars are ordinary replicated rows, in one partition per user that no user can read or write:
 *
 *     KEY DEVICE     the key has opened a session of this device
 *     KEY            the key is barred; the value is the device that was unlinked
 *     KEY 0          a gateway has certified the key for one device, the value. This pin expires
 *                    after the certificate, so short-lived keys leave nothing to bar
 *     DEVICE         the hash of the device's secret, for gateways (client/calls/call_login.c)
 *     0              the user is suspended (node/core/request/suspend.c) or erased
 *     0 0            the fence: a device was unlinked whose key is not known, the value. Any key
 *                    that was issued before this row was written, and is not bound, may be that one
 *
 * A connection holds a request back while this module asks the core, as a service would:
 *
 *     CHECK   is the connection's key barred? Before its first request, before an unlink, and when
 *             the last answer is ACCESS_LEASE_MS old
 *     DEVICE  the same for a delegated request, which has no key: was its device unlinked?
 *     PINNED  the same for a pinned key, in place of CHECK once that has found the pin
 *     SEEK    if CHECK finds a fence that is newer than the key: is the key bound to any device?
 *     BIND    before a session of a device that the key is not bound to yet
 *     LIST    before an unlink: the devices that are linked,
 *     SCAN    the next key to be barred,
 *     BAR     and its row. The unlink follows the bars, so a call that failed can be repeated
 *     REPIN   writes a pin of the device again, so that the backups' ledger gets it
 *     SPARE   if SCAN has found no key of the device: binds the caller's key, to device zero,
 *     FENCE   and writes the fence
 *
 * The first three also find a suspension or an erasure. Neither is cached, so lifting a suspension
 * holds at once. A check needs a quorum of the user's replicas. Without one, the request fails with
 * the check's error.
 *
 * An unlink spares the caller's own key, and a key that is the only one of another linked device:
 * several devices may share one identity.
 */
#ifndef COLUMBA_NODE_SHELL_ACCESS_H
#define COLUMBA_NODE_SHELL_ACCESS_H

#include "proto/delegation.h"
#include "proto/message.h"
#include "ring/consistency.h"
#include "trust/certificate.h"

/* How long a key that was barred can go on using a connection that is open. */
#define ACCESS_LEASE_MS 5000u
#define ACCESS_ROW_KEY_BYTES (NOISE_KEY_BYTES + ID_BYTES)

/* What one connection knows of its key. */
struct access {
    uint64_t checked_until_ms;
    uint64_t bound_until_ms; /* no attempt to bind the key to `bound` before */
    struct id bound;
    bool passes_fences; /* SEEK has found a binding, and those are permanent */
    struct id pinned;   /* the only device that the key may be; zero: any */
    struct id unlinked; /* the device with which the key was barred; zero: it is not barred */
    struct device_lease *leases; /* of delegated requests; NULL before the first */
};

enum access_step {
    ACCESS_CHECK,
    ACCESS_DEVICE,
    ACCESS_PINNED,
    ACCESS_SEEK,
    ACCESS_BIND,
    ACCESS_LIST,
    ACCESS_SCAN,
    ACCESS_BAR,
    ACCESS_REPIN,
    ACCESS_SPARE,
    ACCESS_FENCE,
    ACCESS_DONE
};

/* The steps before one request. */
struct access_task {
    enum access_step step;
    enum access_step after_check;
    enum consistency level;
    struct delegation delegation;
    bool is_session;     /* the request is a SYNC */
    bool is_own_session; /* of the delegation's device */
    struct id user;
    struct id device;
    struct id pinned;
    struct id fenced;    /* the device of the fence that SEEK is for */
    bool needs_fence;    /* the device exists, and SCAN has yet to find how it connects */
    uint64_t issued_ms;  /* of `own`, if that is a user's key */
    bool is_of_user_key; /* not a service's */
    uint8_t own[NOISE_KEY_BYTES];
    uint8_t barred[NOISE_KEY_BYTES];        /* last, in the order of keys */
    uint8_t repinned[NOISE_KEY_BYTES + 1];  /* likewise: the row's key */
    uint8_t from[ACCESS_ROW_KEY_BYTES + 1]; /* where the page of SCAN begins */
    size_t from_bytes;
    struct id *linked;
    uint32_t linked_count;
    uint8_t row_key[3 * ACCESS_ROW_KEY_BYTES]; /* these two belong to access_question's message */
    uint8_t columns[128];
};

struct access_caller {
    const struct certificate *certificate;
    const struct delegation *delegation;
    uint16_t keyspace;
    uint64_t now_ms;
};

/* False: the request needs no step. The caller sets out_task->level, a quorum. */
bool access_task_init(const struct access *access, const struct access_caller *caller,
                      const struct message *request, struct access_task *out_task);
void access_clear(struct access *access);
void access_task_clear(struct access_task *task);
/* Of a task that is not done. It points into the task. */
struct message access_question(struct access_task *task);
/* An error: the request that was held back fails with it. */
enum columba_error access_answered(struct access *access, struct access_task *task,
                                   const struct message *answer, uint64_t now_ms);
/* What a request on this connection fails with; COLUMBA_OK: the key is not barred. */
enum columba_error access_refusal(const struct access *access, const struct message *request);

#endif
