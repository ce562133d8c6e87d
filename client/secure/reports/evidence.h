/*
 * Evidence: what a device reveals of one message.
 *
 *   [format u8 = 1], and for the message and then its edit, each sized: content, proof, device list
 *
 * The device list is one that has the proof's key. It comes from the reporter, because the sender
 * can overwrite the list on the nodes. What the device lacks is empty.
 */
#ifndef COLUMBA_CLIENT_SECURE_EVIDENCE_H
#define COLUMBA_CLIENT_SECURE_EVIDENCE_H

#include "client/runtime/library.h"

#define EVIDENCE_VERSIONS 2U

struct evidence {
    struct evidence_version {
        struct slice content;
        struct slice proof;
        struct slice device_list;
    } versions[EVIDENCE_VERSIONS];
};

/* Views into the bytes. All empty if they are malformed. */
struct evidence evidence_decode(struct slice bytes);
/* Ends the future with the row's evidence, or with an error. `secure` may be NULL. */
void evidence_deliver(struct columba_future *future, struct columba_secure *secure,
                      const struct message_history_row *row);

#endif
