/*
 * The user's archive on the nodes: a row for each message (archive_entry.h), and a head with the
 * format, by which an archive exists.
 *
 * Each call is a run through a list of steps; the store runs `syncing` by itself when there is
 * something to do. How far a run has got is in the file (archive_file.h), and every step can be
 * repeated, so a run may be dropped at any moment: a call does that to one that nobody waits for.
 */
#include <stdlib.h>

#include "client/secure/job.h"
#include "client/store/archive/archive_key.h"
#include "client/store/archive/opened.h"

#define TABLE ARCHIVE_TABLE
#define FORMAT "2"
/* While all entries have the first entry key, every release can read and write the archive. */
#define FORMAT_UNROTATED "1"
#define HEAD "" /* its one zero byte comes before all places */
/* A device without an archive looks for an offer after pauses that double up to this. */
#define OFFER_PAUSE_MAX_MS (60u * 1000u)

/* ERR_CORRUPT: more than two columns take. No row can use up the arena, and so stop a load. */
static enum columba_error value_take(const struct columba_row *row, struct arena *arena,
                                     struct slice *out_value)
{
    size_t size = 0;
    for (size_t i = 0; i < row->column_count; i++) {
        size += row->columns[i].value_bytes;
    }
    if (size > 2 * COLUMBA_ROW_VALUE_MAX_BYTES) {
        return ERR_CORRUPT;
    }
    uint8_t *bytes = arena_allocate(arena, size + 1);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct writer writer = writer_of(bytes, size);
    for (size_t i = 0; i < row->column_count; i++) {
        writer_bytes(&writer, slice_of(row->columns[i].value, row->columns[i].value_bytes));
    }
    *out_value = writer_done(&writer);
    return COLUMBA_OK;
}

/* ---- steps: entry keys and devices ---- */

static void keys_fetch(struct archive *archive)
{
    entry_keys_fetch(archive, run_next);
}

/* The answer holds for what was here before the question. */
static void key_judge(struct archive *archive)
{
    if (archive->run.is_stopped) {
        run_fail(archive, ERR_NOT_ALLOWED,
                 "saving to this archive has stopped, because a removed device may have its key: "
                 "create a new archive");
        return;
    }
    archive->run.last = archive_file_state(run_file_begin(archive, DATABASE_READ)).last_unsaved;
    if (run_file_end(archive)) {
        run_ask(archive,
                handover_devices(archive->store->secure, &archive->run.devices, &archive->run.call),
                run_resume);
    }
}

/* ---- steps: whether it has stopped ---- */

/* False: the run has failed. */
static bool exposure_note(struct archive *archive)
{
    database_do_once(run_file_begin(archive, DATABASE_WRITE),
                     "UPDATE archive SET is_exposed = 1 WHERE NOT is_exposed");
    return run_file_end(archive);
}

static void trust_grant(struct archive *archive)
{
    archive_file_trust_raise(run_file_begin(archive, DATABASE_WRITE), TRUST_GRANTED);
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

static void trust_deny(struct archive *archive)
{
    archive->run.is_stopped = true;
    if (exposure_note(archive)) {
        run_next(archive);
    }
}

static void escrow_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    if (page->row_count > 0 || page->more) {
        trust_grant(archive);
    } else {
        trust_deny(archive);
    }
}

static void generation_told(struct archive *archive, const struct columba_future *answer)
{
    const enum archive_trust trust =
        archive_file_state(run_file_begin(archive, DATABASE_READ)).trust;
    if (!run_file_end(archive)) {
        return;
    }
    if (answer->stamp == archive_keys_generation(&archive->run.keys)) {
        trust_grant(archive);
    } else if (trust == TRUST_INHERITED) {
        trust_deny(archive);
    } else {
        struct columba_row_range range = run_range(archive, ESCROW_TABLE);
        range.limit = 1;
        run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
                escrow_told);
    }
}

static void trust_check(struct archive *archive)
{
    const enum archive_trust trust =
        archive_file_state(run_file_begin(archive, DATABASE_READ)).trust;
    if (!run_file_end(archive)) {
        return;
    }
    if (trust == TRUST_GRANTED) {
        run_next(archive);
    } else {
        run_ask(archive, handover_generation(archive->store->secure, &archive->run.call),
                generation_told);
    }
}

/* ---- steps: snapshots ---- */

/* Before saving, so that each message is either saved or can be decrypted from a snapshot. */
static void snapshots_add(struct archive *archive)
{
    if (archive->run.is_stopped) {
        run_next(archive);
    } else if (escrow_apply(archive, escrow_set)) {
        run_ask(archive, escrow_update(archive->store->secure, false, &archive->run.call),
                run_resume);
    }
}

/* The archive exists and its key must be shown. The next sync tries again and reports an error. */
static void snapshots_try(struct archive *archive)
{
    archive->run.round.survives_error = true;
    snapshots_add(archive);
}

/* The old snapshots open what a gap has kept from the archive so far. */
static void snapshots_renew(struct archive *archive)
{
    archive->head_due_ms = library_now(archive->store->client) + HEAD_EACH_MS;
    const bool has_gap = archive_file_last_checkpoint(run_file_begin(archive, DATABASE_READ)) > 0;
    if (run_file_end(archive)) {
        run_ask(archive, escrow_update(archive->store->secure, !has_gap, &archive->run.call),
                run_resume);
    }
}

static void snapshots_delete(struct archive *archive)
{
    const struct columba_row_range range = run_range(archive, ESCROW_TABLE);
    if (escrow_apply(archive, escrow_unset)) {
        run_ask(archive,
                columba_row_delete_range(archive->store->client, &range, &archive->run.call),
                run_resume);
    }
}

/* ---- steps: the archive as a whole ---- */

#define NO_ARCHIVE_TEXT                                                                            \
    "the user has no archive with this recovery key: it is mistyped, or the archive was deleted"

static void head_put(struct archive *archive)
{
    const char *format = archive->run.is_rotated ? FORMAT : FORMAT_UNROTATED;
    run_ask(archive,
            run_put(archive, TABLE, slice_of(HEAD, sizeof(HEAD)), slice_of_text(format), 0),
            run_resume);
}

/* Else a release without entry keys would report the entries as altered. */
static void head_raise(struct archive *archive)
{
    struct run *run = &archive->run;
    const bool has_removal = run->devices.generation != archive_keys_generation(&run->keys);
    if (has_removal && !exposure_note(archive)) {
        return;
    }
    if (run->is_rotated || !has_removal) {
        run_next(archive);
        return;
    }
    if (archive_keys_have_recovery(&run->keys)) {
        library_log(
            archive->store->client, COLUMBA_LOG_WARNING,
            "a removed device may have the recovery key: if it was stolen, create a new archive");
    }
    run->is_rotated = true;
    head_put(archive);
}

static void head_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct slice format = {NULL, 0};
    if (page->row_count == 0 || page->rows[0].row_bytes != sizeof(HEAD)) {
        if (escrow_apply(archive, escrow_unset)) {
            run_fail(archive, ERR_WRONG_KEY, NO_ARCHIVE_TEXT);
        }
    } else if (value_take(page->rows, &archive->arena, &format) == ERR_NO_MEMORY) {
        run_fail(archive, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (slice_equal(format, slice_of_text(FORMAT))) {
        archive->run.is_rotated = true;
        run_next(archive);
    } else if (!slice_equal(format, slice_of_text(FORMAT_UNROTATED))) {
        run_fail(archive, ERR_NEWER_FORMAT,
                 "a newer version of this library created the archive: upgrade the library");
    } else {
        run_next(archive);
    }
}

static void first_ask(struct archive *archive, archive_heard heard)
{
    struct columba_row_range range = run_range(archive, TABLE);
    range.limit = 1;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call), heard);
}

static void head_check(struct archive *archive)
{
    first_ask(archive, head_told);
}

static void rest_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    if (page->row_count == 0 && !page->more) {
        run_fail(archive, ERR_WRONG_KEY, NO_ARCHIVE_TEXT);
    } else {
        run_next(archive);
    }
}

/* A deletion that was broken off has left rows without a head. */
static void rest_check(struct archive *archive)
{
    first_ask(archive, rest_told);
}

static void rows_delete(struct archive *archive)
{
    const struct columba_row_range range = run_range(archive, TABLE);
    run_ask(archive, columba_row_delete_range(archive->store->client, &range, &archive->run.call),
            run_resume);
}

/* ---- steps: loading ---- */

#define ALTERED_TEXT                                                                               \
    "some messages in the archive were altered and were skipped; the rest were loaded. A device "  \
    "that has them can create a new archive"

static void load(struct archive *archive);

enum columba_error run_entry_open(struct archive *archive, const struct columba_row *row,
                                  struct archive_entry *out_entry)
{
    struct slice value;
    arena_reset(&archive->arena);
    enum columba_error error = value_take(row, &archive->arena, &value);
    if (error != COLUMBA_OK) {
        return error;
    }
    struct entry_key *key = &archive->run.entry_key;
    *key = archive->run.keys.shared.first;
    archive_file_entry_key_find(&archive->store->database, value, key);
    return archive_entry_open(key, slice_of(row->row, row->row_bytes), value, &archive->arena,
                              out_entry);
}

/* Inside a transaction. The store keeps no key of that archive, so only the run has the cursor. */
static void foreign_loaded(struct archive *archive, struct slice next, uint64_t refused)
{
    struct run *run = &archive->run;
    if (next.size > sizeof(run->cursor)) {
        database_fail(&archive->store->database, ERR_CORRUPT, "its key in the archive is too long");
        return;
    }
    if (next.size > 0) {
        memcpy(run->cursor, next.data, next.size);
    }
    run->cursor_bytes = next.size;
    run->refused += refused;
    database_do_once(&archive->store->database, "UPDATE archive SET has_news = 1");
}

static void page_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    struct archive_entry entry;
    uint64_t loaded = 0, refused = 0;
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row *row = &page->rows[i];
        const enum columba_error error = run_entry_open(archive, row, &entry);
        if (error == COLUMBA_OK) {
            archive_file_load(archive->store, &entry, archive->run.is_foreign, &archive->arena);
            opened_changes_release(archive->store, &entry.conversation, &entry.row.message);
            loaded++;
        } else if (error == ERR_NO_MEMORY) {
            database_fail(database, error, error_text(error)); /* the page is asked for again */
        } else {
            refused += row->row_bytes != sizeof(HEAD);
        }
    }
    /* Another device may begin to use a new entry key at any time. */
    const bool needs_keys = refused > 0 && !archive->run.has_fresh_keys;
    archive->run.has_fresh_keys = needs_keys;
    if (!needs_keys && archive->run.is_foreign) {
        foreign_loaded(archive, slice_of(page->next, page->next_bytes), refused);
    } else if (!needs_keys && !archive->run.is_load_outdated) {
        archive_file_loaded(database, slice_of(page->next, page->next_bytes), loaded, refused);
    }
    if (!run_file_end(archive)) {
        return;
    }
    store_changed(archive->store);
    if (needs_keys) {
        entry_keys_fetch(archive, load);
    } else if (archive->run.is_foreign && archive->run.cursor_bytes == 0) {
        run_next(archive);
    } else {
        load(archive);
    }
}

static void load(struct archive *archive)
{
    const struct archive_state state = archive_file_state(run_file_begin(archive, DATABASE_READ));
    if (!run_file_end(archive)) {
        return;
    }
    struct run *run = &archive->run;
    if (!state.is_loading && !run->is_foreign) {
        run_next(archive);
        return;
    }
    const struct slice cursor = run->is_foreign ? slice_of(run->cursor, run->cursor_bytes)
                                                : slice_of(state.cursor, state.cursor_bytes);
    run->is_load_outdated = false;
    struct columba_row_range range = run_range(archive, TABLE);
    range.limit = PAGE_ROWS;
    range.cursor = cursor.size > 0 ? cursor.data : NULL;
    range.cursor_bytes = cursor.size;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
            page_told);
}

static void load_done(struct archive *archive)
{
    uint64_t refused = archive_file_state(run_file_begin(archive, DATABASE_READ)).refused;
    if (!run_file_end(archive)) {
        return;
    }
    if ((archive->run.is_foreign ? archive->run.refused : refused) > 0) {
        run_fail(archive, ERR_CORRUPT, ALTERED_TEXT);
    } else {
        run_done(archive);
    }
}

/* ---- steps: saving ---- */

#define TOO_LARGE_TEXT                                                                             \
    "a message with its edit and reactions is too large for the archive and was skipped; the "     \
    "rest were saved"

static void save(struct archive *archive);

static struct columba_future *unsaved_write(struct archive *archive, const struct unsaved *unsaved)
{
    const struct id place = archive_entry_place(&archive->run.keys, &unsaved->entry);
    const struct slice row = slice_of(place.bytes, ID_BYTES);
    if (unsaved->action == UNSAVED_DELETE) {
        const struct columba_row_write write = run_write(archive, TABLE, row);
        return columba_row_delete(archive->store->client, &write, &archive->run.call);
    }
    arena_reset(&archive->arena);
    struct slice sealed = archive_entry_seal(&archive->run.keys, &archive->run.entry_key,
                                             &unsaved->entry, &archive->arena);
    return sealed.size == 0 ? NULL : run_put(archive, TABLE, row, sealed, unsaved->lifetime_s);
}

/* False: the run has failed. */
static bool saved_note(struct archive *archive)
{
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    archive_file_saved(database, archive->run.saved);
    if (archive->run.too_large > 0) {
        database_do_once(database, "UPDATE archive SET has_skipped = 1");
    }
    return run_file_end(archive);
}

static void written(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    if (saved_note(archive)) {
        save(archive);
    }
}

static void save(struct archive *archive)
{
    struct run *run = &archive->run;
    struct unsaved unsaved;
    while (run->asking_count < WRITES_MAX && run->saved < run->last) {
        run_file_begin(archive, DATABASE_READ);
        bool is_there = archive_file_unsaved(archive->store, run->saved, run->last, &unsaved);
        run->saved = is_there ? unsaved.number : run->last;
        if (!run_file_end(archive) ||
            (is_there && unsaved.action != UNSAVED_NOTHING &&
             !run_ask(archive, unsaved_write(archive, &unsaved), written))) {
            return;
        }
    }
    if (run->asking_count > 0 || !saved_note(archive)) {
        return;
    }
    run->saved = 0;
    if (run->too_large > 0) {
        run_fail(archive, ERR_TOO_LARGE, TOO_LARGE_TEXT);
    } else {
        run_next(archive);
    }
}

#define LOADING archive_recovery_fetch, snapshots_add, revision_check, load, hidings_apply
#define OPENING key_read, key_follow, head_check, trust_check, old_copy_check, LOADING
#define SAVING key_judge, successor_announce, entry_key_publish, head_raise, save, revision_raise
#define DELETING snapshots_delete, rows_delete, key_forget, run_done

/* Ends a step and its transaction. If `is_taken`, `steps` replace the run's remaining ones. */
static void branch(struct archive *archive, bool is_taken, const archive_step *steps)
{
    if (is_taken) {
        archive->run.steps = steps;
    }
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

#define NEEDS_KEY_TEXT                                                                             \
    "the recovery was interrupted while it needed the recovery key, which is never stored: "       \
    "enter the key again"

/* Sharing is a sync that names a device. That device has no keys for earlier messages, so its first
 * load must find those of a catch-up or a recovery too. */
static void sync_end(struct archive *archive)
{
    static const archive_step steps[] = {keys_fetch, entry_keys_give, key_give, run_done};
    const bool needs_key = archive_file_state(run_file_begin(archive, DATABASE_READ)).needs_key;
    if (!run_file_end(archive)) {
        return;
    }
    if (run_is_sharing(&archive->run)) {
        archive->run.steps = steps;
        run_next(archive);
    } else if (needs_key) {
        run_fail(archive, ERR_NOT_FOUND, NEEDS_KEY_TEXT);
    } else {
        run_done(archive);
    }
}

/* After a first save, so that a recovery that keeps failing does not stop the backup. */
static void recovery_continue(struct archive *archive)
{
    static const archive_step steps[] = {archive_recover, SAVING, snapshots_renew, sync_end};
    const struct archive_state state = archive_file_state(run_file_begin(archive, DATABASE_READ));
    branch(archive, state.recovery != RECOVERY_NONE, steps);
}

/* Likewise. The store's own runs take turns instead: archive_look. */
static void gap_close(struct archive *archive)
{
    static const archive_step steps[] = {archive_catch_up, SAVING, recovery_continue,
                                         snapshots_renew, sync_end};
    const bool has_gap = archive_file_last_checkpoint(run_file_begin(archive, DATABASE_READ)) > 0;
    branch(archive, has_gap && archive->run.future != NULL, steps);
}

/* The store first takes what it lacks of the old archive, and what only its snapshots open. */
static void predecessor_drain(struct archive *archive)
{
    static const archive_step steps[] = {
        key_read, key_follow,       old_copy_check,  archive_recovery_fetch, revision_check,
        load,     hidings_apply,    archive_recover, predecessor_remember,   key_make,
        head_put, predecessor_copy, key_keep_new,    snapshots_try,          run_done};
    branch(archive, archive_file_state(run_file_begin(archive, DATABASE_READ)).has_key, steps);
}

/* The same before an old copy deletes its archive. */
static void old_copy_load(struct archive *archive)
{
    (archive->run.origin == ESCROW_ORIGINAL ? run_next : load)(archive);
}

/* The caller has given the key that an old copy has lacked. */
static void old_copy_merge(struct archive *archive)
{
    static const archive_step steps[] = {load, hidings_apply, archive_recover_foreign, DELETING};
    struct run *run = &archive->run;
    run->is_foreign = old_copy_needs(run_file_begin(archive, DATABASE_READ), &run->keys);
    branch(archive, run->is_foreign, steps);
}

/* The store keeps its own archive, and later saves there what the other one has added. */
static void merge_branch(struct archive *archive)
{
    static const archive_step steps[] = {load, hidings_apply, archive_recover_foreign, load_done};
    if (archive->run.is_foreign) {
        archive->run.steps = steps;
    }
    run_next(archive);
}

/* A key that is given takes the place of the first step. */
static const archive_step creating[] = {predecessor_drain, key_make,      head_put,
                                        key_keep_new,      snapshots_try, run_done};
static const archive_step joining[] = {key_take,    head_check, shared_compare, key_keep,
                                       trust_check, LOADING,    load_done};
/* The store's next run loads it. */
static const archive_step accepting[] = {key_offer_take, head_check, key_keep, run_done};
static const archive_step recovering[] = {
    NULL,        head_check,     key_compare, merge_branch,    key_keep_to_recover,
    trust_check, old_copy_check, LOADING,     archive_recover, load_done};
static const archive_step syncing[] = {OPENING,           lookup_run,      SAVING,  gap_close,
                                       recovery_continue, snapshots_renew, sync_end};
static const archive_step catching_up[] = {archive_catch_up, run_done};
static const archive_step forgetting[] = {key_read, recovery_key_erase, run_done};
static const archive_step deleting[] = {key_read, old_copy_check, old_copy_load, DELETING};
static const archive_step deleting_by_key[] = {NULL, rest_check, old_copy_merge, DELETING};

/* ---- by itself ---- */

static bool has_caught_up(const struct columba_store *store, const struct archive_state *state)
{
    if (state->trust != TRUST_GRANTED || store->secure == NULL) {
        return false;
    }
    if (state->is_loading || state->needs_hidings || state->last_unsaved > 0 ||
        state->recovery == RECOVERY_BEGUN) {
        return false;
    }
    return escrow_is_complete(store->secure->device);
}

/* Not while it catches up: it would save texts of whose deletion it is about to hear. */
static void archive_look(struct alarm *alarm)
{
    struct archive *archive = container_of(alarm, struct archive, alarm);
    struct columba_store *store = archive->store;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    const struct archive_state state = archive_file_state(database);
    const bool has_gap = archive_file_last_checkpoint(database) > 0;
    const bool has_successor = successor_is_due(database);
    const bool has_lookup = state.has_key && lookup_is_due(archive);
    if (database_end(database) != COLUMBA_OK || state.has_key || has_gap) {
        alarm_set(store->client, alarm, LOOK_EACH_MS);
    } else if (archive->awaits_offer) {
        alarm_set(store->client, alarm, archive->offer_pause_ms);
        archive->offer_pause_ms = archive->offer_pause_ms < OFFER_PAUSE_MAX_MS / 2
                                      ? 2 * archive->offer_pause_ms
                                      : OFFER_PAUSE_MAX_MS;
    }
    if (archive->run.steps != NULL || !store->follower.is_complete || store->is_stopped) {
        return;
    }
    archive->has_looked = true;
    const uint64_t now_ms = library_now(store->client);
    const bool has_work = state.has_key
                              ? state.recovery != RECOVERY_NONE || has_successor || has_lookup ||
                                    state.has_news || now_ms >= archive->head_due_ms ||
                                    !has_caught_up(store, &state)
                              : archive->awaits_offer;
    archive->has_tried_catch_up = has_gap && !(has_work && archive->has_tried_catch_up);
    if (archive->has_tried_catch_up) {
        archive->run.steps = catching_up;
        run_next(archive);
    } else if (has_work) {
        archive->run.steps = state.has_key ? syncing : accepting;
        run_next(archive);
    }
}

/* The user's other devices have saved what this one has missed, or has no key for. If the cluster
 * was restored, the archive lacks what was saved after the backup. */
void archive_note_gap(struct archive *archive)
{
    struct columba_store *store = archive->store;
    if (store->secure == NULL) {
        return;
    }
    archive_file_doubt(&store->database);
    archive->run.is_load_outdated = true;
    database_do_once(&store->database, "UPDATE conversation SET gathered_ms = 0 WHERE gathered_ms");
    alarm_set(store->client, &archive->alarm, LOOK_FIRST_MS);
}

bool archive_settle(struct archive *archive)
{
    if (archive->run.steps != NULL) {
        return false;
    }
    const bool is_loading = archive_file_state(run_file_begin(archive, DATABASE_READ)).is_loading;
    const bool has_failed = database_end(&archive->store->database) != COLUMBA_OK ||
                            archive->error.code != COLUMBA_ERROR_OK;
    if (has_failed || (archive->has_looked && !is_loading)) {
        return true;
    }
    alarm_set(archive->store->client, &archive->alarm, 0);
    return false;
}

struct archive *archive_create(struct columba_store *store)
{
    struct archive *archive = calloc(1, sizeof(*archive));
    if (archive != NULL) {
        archive->store = store;
        arena_init(&archive->arena, memory_wiped(), STORE_ARENA_MAX_BYTES);
        alarm_init(&archive->alarm, archive_look);
    }
    return archive;
}

void archive_begin(struct archive *archive)
{
    const struct columba_store *store = archive->store;
    if (store->secure != NULL) {
        archive->awaits_offer = true;
        archive->offer_pause_ms = LOOK_FIRST_MS;
        alarm_set(store->client, &archive->alarm, LOOK_FIRST_MS);
    }
}

void archive_end(struct archive *archive)
{
    if (archive->run.future != NULL) {
        future_refuse(archive->run.future, ERR_CANCELLED, "the store was closed");
    }
    run_drop(archive);
    alarm_clear(&archive->alarm);
}

void archive_destroy(struct archive *archive)
{
    if (archive != NULL) {
        sodium_memzero(&archive->unread_key, sizeof(archive->unread_key));
    }
    free(archive);
}

/* ---- calls ---- */

#define OLD_COPY_TEXT                                                                              \
    "this device was restored from an old copy and may lack messages: enter the recovery key "     \
    "that it had then, before that key's archive is deleted"

#define LOST_KEY_TEXT                                                                              \
    "the store was closed before it had returned this archive's recovery key, so nobody has that " \
    "key: create a new archive"

static void caller_left(struct columba_future *future)
{
    struct archive *archive = future->state;
    future->left = NULL;
    archive->run.future = NULL;
}

/* False: the future is refused, or there is none. */
static bool run_begin(struct columba_store *store, struct columba_future *future,
                      const archive_step *steps, const struct columba_call *call)
{
    if (!call_is_begun(future)) {
        return false;
    }
    struct archive *archive = store->archive;
    if (store->secure == NULL) {
        future_refuse(
            future, ERR_INVALID,
            "an archive holds encrypted conversations: open the store with the device's keys");
    } else if (archive->run.future != NULL) {
        future_refuse(future, ERR_IN_USE, "another archive call is in progress: wait for it");
    } else {
        run_drop(archive);
        archive->run.steps = steps;
        archive->run.future = future;
        archive->run.call = call != NULL ? *call : (struct columba_call){0};
        archive->run.call.made_at_ms = 0; /* a run writes one row several times */
        future->state = archive;
        future->left = caller_left;
    }
    return !future->is_done;
}

static struct columba_future *archive_call(struct columba_store *store, const archive_step *steps,
                                           const char *key, const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(store == NULL ? NULL : store->client, call);
    if (run_begin(store, future, key != NULL ? steps + 1 : steps, call)) {
        if (key != NULL) {
            key_parse(store->archive, key);
        } else {
            run_next(store->archive);
        }
    }
    return call_end(future);
}

struct columba_future *columba_archive_create(struct columba_store *store,
                                              const struct columba_call *call)
{
    return archive_call(store, creating, NULL, call);
}

struct columba_future *columba_archive_join(struct columba_store *store, const char *recovery_key,
                                            const struct columba_call *call)
{
    return archive_call(store, recovery_key != NULL ? recovering : joining, recovery_key, call);
}

struct columba_future *columba_archive_sync(struct columba_store *store,
                                            const struct columba_call *call)
{
    return archive_call(store, syncing, NULL, call);
}

struct columba_future *columba_archive_forget_key(struct columba_store *store,
                                                  const struct columba_call *call)
{
    return archive_call(store, forgetting, NULL, call);
}

struct columba_future *columba_archive_delete(struct columba_store *store, const char *recovery_key,
                                              const struct columba_call *call)
{
    return archive_call(store, recovery_key != NULL ? deleting_by_key : deleting, recovery_key,
                        call);
}

struct columba_future *columba_archive_share(struct columba_store *store, const char *device,
                                             const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(store == NULL ? NULL : store->client, call);
    struct slice name;
    if (call_is_begun(future) && call_name(future, "device", device, &name) &&
        run_begin(store, future, syncing, call)) {
        memcpy(store->archive->run.devices.name, name.data, name.size);
        run_next(store->archive);
    }
    return call_end(future);
}

/* ---- for changes of the user's device list ---- */

/* A failing file counts as one with an archive, so that sharing reports it. */
static bool has_archive(struct columba_store *store)
{
    const bool has_key = archive_file_state(run_file_begin(store->archive, DATABASE_READ)).has_key;
    return database_end(&store->database) != COLUMBA_OK || has_key;
}

struct columba_future *archive_offer_accept(struct text_policy *policy)
{
    struct columba_store *store = container_of(policy, struct columba_store, text_policy);
    return store->archive->awaits_offer && !has_archive(store)
               ? archive_call(store, accepting, NULL, NULL)
               : NULL;
}

struct columba_future *archive_offer(struct text_policy *policy, const char *device)
{
    struct columba_store *store = container_of(policy, struct columba_store, text_policy);
    return has_archive(store) ? columba_archive_share(store, device, NULL) : NULL;
}

/* ---- status ---- */

void columba_archive_status_get(struct columba_store *store,
                                struct columba_archive_status *out_status)
{
    if (store == NULL || out_status == NULL || !library_is_own(store->client)) {
        return;
    }
    struct database *database = run_file_begin(store->archive, DATABASE_READ);
    const struct archive_state state = archive_file_state(database);
    const bool keeps_key =
        state.has_recovery_key || (state.is_key_unread && recovery_key_is_kept(store->archive));
    *out_status = (struct columba_archive_status){.has_archive = state.has_key,
                                                  .is_loading = state.is_loading,
                                                  .loaded = state.loaded,
                                                  .refused = state.refused,
                                                  .unsaved = archive_file_unsaved_count(database),
                                                  .error = store->archive->error,
                                                  .keeps_key = keeps_key,
                                                  .is_recovering = state.recovery != RECOVERY_NONE,
                                                  .is_key_exposed = state.is_exposed};
    const bool has_gap = archive_file_last_checkpoint(database) > 0;
    const bool lacks_messages = old_copy_lacks_messages(database) && state.has_key;
    if (database_end(database) != COLUMBA_OK) {
        error_fill(&out_status->error, database->error, "%s", database->text);
    } else if (!state.has_key && lost_store_had_archive(store)) {
        error_fill(&out_status->error, ERR_NOT_FOUND, "%s", LOST_STORE_TEXT);
    } else if (state.is_key_unread && !keeps_key) {
        error_fill(&out_status->error, ERR_NOT_FOUND, "%s", LOST_KEY_TEXT);
    } else if (state.needs_key) {
        const bool may_be_fetching = store->archive->run.future != NULL;
        if (out_status->error.code == COLUMBA_ERROR_OK && !may_be_fetching) {
            error_fill(&out_status->error, ERR_NOT_FOUND, "%s", NEEDS_KEY_TEXT);
        }
    } else if (lacks_messages) {
        if (out_status->error.code == COLUMBA_ERROR_OK && !state.is_loading) {
            error_fill(&out_status->error, ERR_OLDER_COPY, "%s", OLD_COPY_TEXT);
        }
    } else if (state.refused == 0 && !state.has_skipped && !has_gap) {
        out_status->is_current = has_caught_up(store, &state);
    } else if (state.has_skipped && out_status->error.code == COLUMBA_ERROR_OK) {
        error_fill(&out_status->error, ERR_TOO_LARGE, "%s", TOO_LARGE_TEXT);
    } else if (state.refused > 0 && out_status->error.code == COLUMBA_ERROR_OK) {
        error_fill(&out_status->error, ERR_CORRUPT, "%s", ALTERED_TEXT);
    }
}
