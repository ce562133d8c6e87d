#include "client/secure/recovery/checkpoint.h"

#include "client/mls/crypto/codec.h"
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "client/secure/recovery/escrow.h"

/* Clears `state`. */
static void state_insert(struct database *store, const struct id *conversation, uint64_t epoch,
                         struct mls_buffer *state)
{
    if (state->failed) {
        database_fail(store, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    database_do(store,
                "INSERT OR IGNORE INTO checkpoint (conversation, epoch, state) VALUES (?1, ?2, ?3)",
                VALUES(of_id(conversation), of_number(epoch), of_bytes(mls_buffer_done(state))));
    mls_buffer_clear(state);
}

static void packages_copy(struct device *device, struct database *store)
{
    struct mls_buffer packages = mls_buffer_of(memory_system());
    const uint64_t batches = file_batches(device);
    database_begin(&device->database, DATABASE_READ);
    escrow_packages_append(&device->database, &packages);
    if (database_end(&device->database) != COLUMBA_OK) {
        database_fail(store, device->database.error, device->database.text);
    }
    state_insert(store, &(struct id){{0}}, batches, &packages);
}

/* Advances device->conversation. False: there is no further group, or `store` has an error. */
static bool conversation_advance(struct device *device, struct database *store)
{
    struct database *keys = &device->database;
    const struct id after = device->conversation;
    database_begin(keys, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        keys, "SELECT conversation FROM groups WHERE conversation > ?1 ORDER BY 1 LIMIT 1",
        VALUES(of_id(&after)));
    const bool is_found = database_row(keys, row);
    if (is_found) {
        device->conversation = column_id(row, 0);
    }
    database_enough(row);
    if (database_end(keys) != COLUMBA_OK) {
        database_fail(store, keys->error, keys->text);
    }
    return is_found && store->error == COLUMBA_OK;
}

static void group_copy(struct device *device, struct database *store)
{
    struct mls_buffer saved;
    const enum mls_error error = mls_group_save(device->group->mls, &saved);
    if (error == MLS_OK) {
        state_insert(store, &device->conversation, mls_group_epoch(device->group->mls), &saved);
    } else if (error == MLS_ERR_NO_MEMORY) {
        database_fail(store, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
}

/* False: the task has failed. */
static bool store_end(struct device *device, struct database *store)
{
    if (database_end(store) != COLUMBA_OK) {
        task_fail(device, store->error, "%s", store->text);
        return false;
    }
    return true;
}

/* The store's next page makes these rows durable, together with the cursor behind the gap. */
void checkpoint_write(struct device *device)
{
    struct database *store = container_of(device_task(device), struct job, task)->secure->cache;
    if (store == NULL) {
        task_finish(device);
        return;
    }
    device->conversation = (struct id){{0}};
    database_begin(store, DATABASE_WRITE);
    bool has_group = conversation_advance(device, store);
    /* A new device has missed nothing, and need not read every history. */
    if (has_group || database_number(store, "SELECT cursor NOTNULL FROM owner") != 0) {
        packages_copy(device, store);
    }
    if (!store_end(device, store)) {
        return;
    }
    while (has_group) {
        if (!file_group(device)) {
            return;
        }
        database_begin(store, DATABASE_WRITE);
        if (device->group != NULL) {
            group_copy(device, store);
        }
        has_group = conversation_advance(device, store);
        if (!store_end(device, store)) {
            return;
        }
    }
    task_finish(device);
}
