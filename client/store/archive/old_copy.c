/*
 * A device that was restored from an old copy lacks what it had saved since, so it loads its
 * archive again. It has also lost secrets, and only the recovery key opens their snapshots.
 *
 * Without that key, the store's column `unrecovered` names the archive that has the snapshots. A
 * new archive cannot take them over. So while they may open a message, the status is not current,
 * and a request that deletes that archive by its key merges it first. The column is cleared when
 * the snapshots were replayed, or when the user also gives up the next archive.
 */
#include "client/secure/job.h"
#include "client/store/archive/archive_run.h"

static struct value partition_of(const struct archive_keys *keys)
{
    return of_id(&keys->shared.escrow.partition);
}

/* False: the run has failed. */
static bool restart_note(struct archive *archive)
{
    struct device *device = archive->store->secure->device;
    struct database *database = run_file_begin(archive, DATABASE_MAKE_SURE);
    archive_file_load_again(database);
    if (archive_keys_have_recovery(&archive->run.keys)) {
        archive_file_recovery_begin(database);
    } else {
        database_do(database, "UPDATE owner SET unrecovered = ?1",
                    VALUES(partition_of(&archive->run.keys)));
    }
    if (!run_file_end(archive)) {
        return false;
    }
    const enum columba_error error = escrow_restart_confirm(device);
    if (error != COLUMBA_OK) {
        run_fail(archive, error, device->database.text);
    }
    return error == COLUMBA_OK;
}

static void copy_told(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    if (!run_origin_read(archive)) {
        return;
    }
    if (archive->run.origin != ESCROW_RESTARTING || restart_note(archive)) {
        run_next(archive);
    }
}

void old_copy_check(struct archive *archive)
{
    run_ask(archive, escrow_check(archive->store->secure, &archive->run.call), copy_told);
}

bool old_copy_needs(struct database *database, const struct archive_keys *keys)
{
    sqlite3_stmt *row = database_ask(database, "SELECT 1 FROM owner WHERE unrecovered = ?1",
                                     VALUES(partition_of(keys)));
    const bool needs = database_row(database, row);
    database_enough(row);
    return needs;
}

void old_copy_settle(struct database *database)
{
    database_do_once(database, "UPDATE owner SET unrecovered = NULL, has_unfilled_gap = 0");
}

void old_copy_note_gap(struct database *database)
{
    database_do_once(database, "UPDATE owner SET has_unfilled_gap = 1"
                               " WHERE EXISTS (SELECT 1 FROM missed WHERE is_wanted)");
}

/* A gap's ciphertexts may be from before the user joined, or in the archive. So they count only
 * once the store has left the archive that would open them. `shared` contains the partition. */
bool old_copy_lacks_messages(struct database *database)
{
    return database_number(
               database,
               "SELECT 1 FROM owner WHERE unrecovered NOTNULL AND (EXISTS (SELECT 1"
               " FROM message WHERE form = 1 AND incoming) OR has_unfilled_gap AND"
               " NOT EXISTS (SELECT 1 FROM archive WHERE instr(shared, unrecovered)))") != 0;
}
