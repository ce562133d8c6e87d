/*
 * What nodes tell each other about repair, in REPAIR_NOTE: their epoch, whether they have crashed,
 * the doubts that the receiver is to compare, and the repaired-through times of shared ranges. A
 * note is sent after each connection and whenever its content changes. The response is a note
 * without doubts.
 *
 * The receiver commits the doubts before it responds. With a full disk it cannot, and says so. If
 * it then crashes, its peers give it a doubt of all its ranges.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_NOTES_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_NOTES_H

#include "node/core/machine/op.h"

/* This node has been frozen or cut off since then. Each peer that was up may hold hints for it,
 * until that peer says otherwise. */
void scrub_notes_missed(struct core *core, uint64_t since_ms);
/* A node that loses two peers in a short time may itself be the one that is cut off. */
void scrub_notes_peer_lost(struct core *core, uint16_t lost);
/* About once a second: sends what is due, and raises the doubts that lost peers leave. */
void scrub_notes_poll(struct core *core);
void scrub_note_receive(struct core *core, const struct message_repair_note *note, uint16_t node,
                        const struct answer_to *to);

#endif
