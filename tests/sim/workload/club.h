/*
 * A club whose guests come and go, with people of its own: an owner who adds and removes them
 * through any host, until it is acknowledged, and everybody who sends, reads the history and looks
 * into the inbox meanwhile, through other hosts and with cached members of any age.
 *
 * The model is made of spans: since when a guest is known to be in or out, and until when nobody
 * has tried to change that. Held to it:
 *   - what a guest sends while it is out is never acknowledged;
 *   - what is sent while it is out is not the newest message of its inbox, as long as it stays out;
 *   - it reads what was acknowledged while it was in, and nothing that was sent while it was out,
 *     but for the difference of the nodes' clocks around its coming and going;
 *   - nobody reads what is over by the retention that the owner had set when it was sent, and that
 *     changes as well (retention.h); what is not over is read;
 *   - whoever was added receives what is acknowledged from then on (at the end, when all is calm).
 *
 * Where the seed has changes and listeners too, messages are edited and deleted, and guests have
 * devices:
 *   - neither a device nor a history shows a message or an edit of a time when the guest was out,
 * or a text that is known to be deleted;
 *   - a device is told of every message, edit and deletion since its guest came for the last time,
 *     and of the deletion of every message that its guest could read.
 */
#ifndef COLUMBA_SIM_CLUB_H
#define COLUMBA_SIM_CLUB_H

#include <stdbool.h>

#include "tests/sim/world.h"

/* So many people ask at the same time. */
#define CLUB_CALLERS 4u

struct club;
struct listener;

/* The first of CLUB_CALLERS endpoints. */
struct club *club_create(struct world *world, uint32_t endpoint);
void club_destroy(struct club *club);
void club_start(struct club *club);
/* Nothing is under way. */
bool club_is_quiet(const struct club *club);
/* When all is calm: every guest's inbox is read once more. */
void club_audit(struct club *club);

bool club_owns(const struct id *conversation);
const struct id *club_guest(const struct club *club, uint32_t guest);
/* A guest's device was told this; `row`: NULL: without a message. */
void club_told(struct club *club, const struct listener *device,
               const struct message_sync_event *event, const struct message_history_row *row);
/* All is calm, and the device is complete. */
void club_told_all(struct club *club, const struct listener *device);

#endif
