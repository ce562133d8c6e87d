/*
 * After a gap, the session goes on with later messages, which move the groups past the keys of the
 * missed ones. So the device first copies its groups and key packages into its store's table
 * `checkpoint`. The store replays these copies over the history (replay.h), and then deletes them.
 *
 *   conversation   zeros for the key packages, which come before the groups
 *   epoch          the group's, or the number of published batches. Of two copies with the same
 *                  number the first stays, because it opens more
 *   state          a saved group, or saved key packages as MLS vectors
 */
#ifndef COLUMBA_CLIENT_SECURE_RECOVERY_CHECKPOINT_H
#define COLUMBA_CLIENT_SECURE_RECOVERY_CHECKPOINT_H

#include "client/secure/device.h"

/* A job's task. It does nothing unless the device's store is open. */
void checkpoint_write(struct device *device);

#endif
