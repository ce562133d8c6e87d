/*
 * Whom this device's texts were for, as it saw that when it encrypted them. The record is in the
 * key file, so the nodes cannot add a reader afterwards, and it outlives a rejoin.
 *
 * Its clock is the *send number*, the file's count of encrypted texts (rollback.c):
 *
 *   texts.number         of each text that was encrypted here
 *   readers.since        the user has been in each member list after this number
 *   former_keys.until    the user's device list had these keys up to this number
 */
#ifndef COLUMBA_CLIENT_SECURE_RESEND_READERS_H
#define COLUMBA_CLIENT_SECURE_RESEND_READERS_H

#include "client/secure/device.h"

/* The conversation's whole member list, once the group has been brought up to it. False: the task
 * has failed. */
bool readers_note_members(struct device *device, const struct names *members);
/* Inside a transaction: this device list is being replaced. */
void readers_note_former_keys(struct device *device, struct slice user,
                              const struct roster *former);

struct sent_text {
    uint64_t number; /* of the attempt that the nodes have kept; 0: there is no record of it */
    bool is_echoed;  /* the session has brought it back */
};

/* Of the task's message. False: the task has failed. */
bool readers_sent_text(struct device *device, struct sent_text *out_text);
/* Whether the user has been a member from that send number until now. This and the next are false
 * too where the task has failed. */
bool readers_have_user(struct device *device, struct slice user, uint64_t number);
/* Whether a text of that number and time was for this device, which is in the user's list now. */
bool readers_have_device(struct device *device, struct slice user, const struct roster *roster,
                         const struct roster_act *listed, uint64_t number, uint64_t sent_ms);
/* Whether a commit has removed the key from device->group. A restored cluster may list it again. */
bool readers_have_lost(struct device *device, struct slice key);

#endif
