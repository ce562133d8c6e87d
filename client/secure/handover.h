/* What the store and its archive need of the device's keys. Futures are the caller's. */
#ifndef COLUMBA_CLIENT_SECURE_HANDOVER_H
#define COLUMBA_CLIENT_SECURE_HANDOVER_H

#include "client/runtime/library.h"
#include "client/secure/device_lists/roster.h"

#define HANDOVER_MAX_BYTES 448u

/* The user's device list. Its keys are X25519. */
struct own_devices {
    char name[COLUMBA_NAME_MAX_BYTES + 1]; /* the caller may set this … */
    uint8_t named_key[ROSTER_KEY_BYTES]; /* … to get this; untouched if there is no such device */
    uint8_t keys[ROSTER_DEVICES_MAX][ROSTER_KEY_BYTES];
    char names[ROSTER_DEVICES_MAX][COLUMBA_NAME_MAX_BYTES + 1];
    size_t count;
    uint8_t hash[ROSTER_HASH_BYTES];
    uint64_t generation; /* as of handover_generation */
    bool is_listed;      /* this device is */
};

/* `out` lives as long as the future. */
struct columba_future *handover_devices(struct columba_secure *secure, struct own_devices *out,
                                        const struct columba_call *call);
/* This device's secret X25519 key, which the caller wipes. */
void handover_secret(const struct columba_secure *secure, uint8_t *out);

/* future->stamp: a number that changes whenever a device of the user is put out, and only then. */
struct columba_future *handover_generation(struct columba_secure *secure,
                                           const struct columba_call *call);
/* Leaves a text on the nodes that this other device of the user alone can read. */
struct columba_future *handover_give(struct columba_secure *secure, const char *device,
                                     const char *text, const struct columba_call *call);
/* future->secret: what one of the user's devices has left for this one. */
struct columba_future *handover_take(struct columba_secure *secure,
                                     const struct columba_call *call);
/* As handover_take, but only within a day after this device was linked, and a NULL secret is no
 * error. future->stamp: 1 if an offer may still come. */
struct columba_future *handover_take_offer(struct columba_secure *secure,
                                           const struct columba_call *call);
/* As handover_give and handover_take, in the device's slot of that name, without expiry. */
struct columba_future *handover_give_in(struct columba_secure *secure, const struct id *slot,
                                        const char *device, const char *text,
                                        const struct columba_call *call);
struct columba_future *handover_take_from(struct columba_secure *secure, const struct id *slot,
                                          const struct columba_call *call);
/* recovery/escrow.h: finds out whether the key file is an old copy, unless that is known. */
struct columba_future *escrow_check(struct columba_secure *secure, const struct columba_call *call);
/* recovery/escrow.h: writes the snapshots that are missing, and with `renews` those that are old.
 */
struct columba_future *escrow_update(struct columba_secure *secure, bool renews,
                                     const struct columba_call *call);
/* future->message: `up_to` if a device of the user has signed that clearing; otherwise zero. */
struct columba_future *secure_clearing_check(struct columba_secure *secure,
                                             const char *conversation, const struct id *up_to);
/* future->message: `message` if a device of the user has signed its hiding; otherwise zero. */
struct columba_future *secure_hiding_check(struct columba_secure *secure,
                                           const struct id *conversation, const struct id *message);
/* The users with a device in the conversation's group, as the `waiting` of a group. Asks no node.
 */
struct columba_future *secure_group_users(struct columba_secure *secure,
                                          const struct id *conversation);
/* False only if the message was never encrypted, and no task is about to encrypt it. */
bool secure_may_have_sent(struct columba_secure *secure, const struct id *conversation,
                          const struct id *message);

#endif
