/*
 * Snapshots of the node's data, each a folder beside the store:
 *
 *   DATA/snapshots/NAME/node.json, store/      like a data directory
 *
 * A snapshot is links to tables that never change: it is made in a moment, and takes room only as
 * the store goes on. It lies on the same disk, so it helps against mistakes and not against the
 * loss of the disk (backup.h does). `--check-data` reads it, and a backup can be made of it.
 */
#ifndef COLUMBA_NODE_SHELL_SNAPSHOTS_H
#define COLUMBA_NODE_SHELL_SNAPSHOTS_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"
#include "base/slice.h"
#include "node/store/engine/engine.h"

#define SNAPSHOTS_FOLDER "snapshots"
#define SNAPSHOT_NAME_MAX_BYTES 64u
/* In a snapshot's node.json. Without it the file's time stands in, which copying may change. */
#define SNAPSHOT_TIME "snapshot_ms"

/* Letters, digits, and - _ . (not first). */
bool snapshot_name_is_valid(struct slice name);

/* On any thread. ERR_INVALID, ERR_IO, …: out_text (ENGINE_TEXT_MAX_BYTES) says why, and there is
 * nothing of it. */
enum columba_error snapshot_make(struct engine *engine, const char *directory, const char *name,
                                 char *out_text);
/* ERR_NOT_FOUND, ERR_IO. */
enum columba_error snapshot_delete(const char *directory, const char *name);
/* Unix time, of the one in that folder; 0: there is none. */
uint64_t snapshot_made_ms(const char *snapshot);
/* [{"name", "made_ms", "bytes"}], by name; bytes: what its files hold, shared with the store or
 * not. NULL: their folder cannot be read. */
json_t *snapshots_report(const char *directory);

/* Removes the snapshot that a task has for itself in the data directory (DIRECTORY_VERIFIED,
 * DIRECTORY_BACKUP), also half a one: it would keep tables that the store has long deleted, under
 * whatever key. A folder of that name that is no store is not ours, and stays. False: errno. */
bool snapshot_of_task_remove(const char *directory, const char *name);

#endif
