/*
 * Key escrow: a device with an archive leaves snapshots of its MLS state on the nodes, which only
 * the recovery key opens. Senders go on encrypting for a device that is lost, so its snapshots
 * decrypt what it never received (replay.h). They lack the signature key, and cannot write.
 *
 * 1. A secret that the device makes itself is in a snapshot before anybody can encrypt for it: that
 *    of a commit, and those of key packages. All later state follows from these and from the nodes.
 * 2. Welcomes expire, and replaying commits takes time. So each group gets a snapshot when it is
 *    new, and a *renewal* each day on which it has messages.
 * 3. A renewal deletes what is older than the previous renewal, and needs an archive that has
 *    caught up. No key is therefore lost before the text that it opens has been saved.
 * 4. A copy of the key file has the same sequence number as the original. So the number grows by
 *    random steps, and a file that is found to be an old copy jumps to a random one, below which
 *    it deletes nothing. It thus leaves the snapshots of secrets that it never had.
 *
 *   row     ESCROW_SNAPSHOT, the device's signature key, 16 tag, u64 sequence, u16 part, u16 parts
 *   tag     a keyed hash of the conversation; zeros for key packages, which thus come first
 *   value   a part of a box with the conversation (or zeros), the credential as an MLS vector, and
 *           either a saved group, or saved key packages as MLS vectors
 */
#ifndef COLUMBA_CLIENT_SECURE_RECOVERY_ESCROW_H
#define COLUMBA_CLIENT_SECURE_RECOVERY_ESCROW_H

#include "client/secure/device.h"
#include "client/secure/recovery/box.h"

/* In the archive's partition. The first byte of a row's key says what it holds. */
#define ESCROW_TABLE "mls history keys"
#define ESCROW_COLUMN "1"
#define ESCROW_ENTRY_KEY 'k'
#define ESCROW_REVISION 'n'
#define ESCROW_SNAPSHOT 's'

struct snapshot_row {
    uint8_t kind;
    uint8_t device[ROSTER_KEY_BYTES];
    uint8_t tag[ID_BYTES];
    uint8_t sequence[8];
    uint8_t part[2];
    uint8_t parts[2];
};

/* These four need no task. The device writes to this escrow from now on. */
enum columba_error escrow_set(struct device *device, const struct escrow *escrow);
/* It stops, if it was writing to this one. */
enum columba_error escrow_unset(struct device *device, const struct escrow *escrow);
/* It stops, if it was writing to another one. */
enum columba_error escrow_unset_other(struct device *device, const struct escrow *escrow);
/* Whether the snapshots cover everything that is sent to the device. False too after an error,
 * which device->database has. */
bool escrow_is_complete(struct device *device);

/* Inside a transaction, when the key file is found to be an old copy. The escrow is incomplete
 * until the device has written all snapshots again. */
void escrow_restart(struct database *database);

/* The key file's column `was_restored`. */
enum escrow_origin {
    ESCROW_ORIGINAL,
    ESCROW_RESTARTING, /* the key file is an old copy, and its store has yet to note that */
    ESCROW_RESTARTED,
};

enum columba_error escrow_origin_read(struct device *device, enum escrow_origin *out_origin);
/* Once the store has durably noted ESCROW_RESTARTING. */
enum columba_error escrow_restart_confirm(struct device *device);

/* Inside a transaction. The saved key packages, as MLS vectors. */
void escrow_packages_append(struct database *database, struct mls_buffer *out);

/* As device_ask, for a question that makes a secret of `group` usable; NULL: of a key package. */
void escrow_then_ask(struct device *device, const struct mls_group *group, const struct ask *ask,
                     answer_step heard);

#endif
