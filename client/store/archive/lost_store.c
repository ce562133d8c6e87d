/*
 * The archive's keys are in the store, and the key file has only their escrow (escrow.h). That is
 * too little to save or load an entry, so a store that was lost and made again cannot continue the
 * backup by itself. It tells the application, until it has joined or created an archive.
 *
 * A store has its archive before the key file gets the escrow, and until the key file has dropped
 * it. So an escrow without an archive is never a state between two steps.
 */
#include "base/assert.h"
#include "client/secure/job.h"
#include "client/store/archive/archive_run.h"

bool lost_store_had_archive(const struct columba_store *store)
{
    if (store->secure == NULL) {
        return false;
    }
    struct database *keys = &store->secure->device->database;
    database_begin(keys, DATABASE_READ);
    const bool has_escrow = database_number(keys, "SELECT escrow NOTNULL FROM owner") != 0;
    return database_end(keys) == COLUMBA_OK && has_escrow;
}

void lost_store_notify(struct archive *archive)
{
    struct columba_store *store = archive->store;
    COLUMBA_ASSERT(store->secure != NULL);
    if (!archive->has_notified_loss && lost_store_had_archive(store)) {
        archive->has_notified_loss = true;
        secure_notice_add(store->secure, store->user,
                          "is no longer backed up here: " LOST_STORE_TEXT);
        store_changed(store);
    }
}
