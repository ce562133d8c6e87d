/*
 * After the user has entered the recovery key: reading what was sent to their other devices and
 * never reached the archive.
 *
 * A *round* gathers the ciphertexts that the store lacks from each conversation's history
 * (missed.h), and replays every snapshot of the other devices over them (escrow.h). Senders encrypt
 * for this device only once it is listed, so there are three rounds: at once, when it is listed,
 * and after a grace period for senders that had not noticed. Each call of sync or share adds one. A
 * round that is dropped begins again, without the histories and texts that it had finished.
 *
 * The recovery key also opens the snapshots of every future device, so neither it nor its secret
 * key is stored. A *fetch* decrypts the snapshots that exist when the user enters the key, and the
 * store keeps their contents until the last round. A later snapshot is of a device that was not
 * lost, and that saves its messages itself.
 *
 * A single round also serves for an archive that the store merges, and for the checkpoints that
 * this device has made at a gap (checkpoint.h).
 */
#include <stdio.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/mls/crypto/codec.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/job.h"
#include "client/store/archive/archive_run.h"

/* Senders cache a device list for half as long. */
#define GRACE_MS (UINT64_C(2) * KNOWN_FRESH_S * 1000)
/* A later round reads this much history again, for messages that arrived after newer ones. */
#define OVERLAP_MS (UINT64_C(24) * 3600 * 1000)
/* With more, the nodes are taken to be out of reach, and the round ends. */
#define RETRYABLE_ERRORS_MAX 8u
/* The last round is repeated until its texts are saved. The snapshots stay as long. */
#define PURGE_RETRIES_MAX 3u

static void snapshot_ask(struct archive *archive);
static void replay_ask(struct archive *archive);

/* An error in one conversation must not cost the others. `heard` begins with error_note. */
static void conversation_ask(struct archive *archive, struct columba_future *question,
                             archive_heard heard)
{
    struct recovery_round *round = &archive->run.round;
    round->survives_error = round->retryable_errors < RETRYABLE_ERRORS_MAX;
    run_ask(archive, question, heard);
}

static void error_note(struct recovery_round *round, const struct columba_future *answer)
{
    if (answer->error.code != COLUMBA_ERROR_OK) {
        round->error = answer->error;
        round->retryable_errors += answer->error.retryable;
        round->has_more = false;
    }
}

static void history_begin(struct archive *archive, uint64_t from_ms, bool is_encrypted)
{
    struct recovery_round *round = &archive->run.round;
    round->is_encrypted = is_encrypted;
    round->read = (struct message_history_read){.conversation = round->missed.replay.conversation,
                                                .limit = PAGE_ROWS,
                                                .reader = archive->store->user_id,
                                                .consistency = COLUMBA_CONSISTENCY_QUORUM};
    /* An id begins with its time, in 48 bits. */
    bytes_put_u64_be(round->read.after.bytes, from_ms << 16);
}

/* Sets the replay's conversation, and where its history is read from. False: that was the last one,
 * and the run has gone on with the next snapshot; or the run has failed. */
static bool conversation_next(struct archive *archive)
{
    struct recovery_round *round = &archive->run.round;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT number, id, gathered_ms, gathered_ms OR evidence OR secrecy = ?2 OR "
                     "encryption >= ?3"
                     " FROM conversation WHERE number > ?1 ORDER BY number LIMIT 1",
                     VALUES(of_number(round->conversation), of_number(SECRECY_ENCRYPTED),
                            of_number(ENCRYPTION_END_TO_END)));
    round->conversation = 0;
    if (database_row(database, row)) {
        round->conversation = column_number(row, 0);
        round->missed.replay.conversation = column_id(row, 1);
        history_begin(archive, column_number(row, 2), column_number(row, 3) != 0);
    }
    database_enough(row);
    if (!run_file_end(archive)) {
        return false;
    }
    if (round->conversation == 0) {
        snapshot_ask(archive);
        return false;
    }
    return true;
}

/* ---- gathering ciphertexts ---- */

/* Plain conversations may be huge. Without a sign of encryption, they cost one page and the
 * question whether they have a group. */
static void page_note(struct archive *archive, const struct message_history *page)
{
    struct recovery_round *round = &archive->run.round;
    bool has_plain = false;
    for (uint32_t i = 0; i < page->row_count; i++) {
        const enum secrecy secrecy = secrecy_of(&page->rows[i], false);
        has_plain |= secrecy == SECRECY_PLAIN;
        round->is_encrypted |= secrecy == SECRECY_ENCRYPTED;
        missed_note(archive->store, &round->read.conversation, &page->rows[i]);
    }
    round->has_more = page->more && (round->is_encrypted || !has_plain);
    round->is_undecided = page->more && !round->has_more;
    round->read.before = page->next;
    if (!page->more) {
        /* Without a session, only reading all again finds what is deleted after this round. */
        const uint64_t gathered_ms = round->has_session ? round->begun_ms - OVERLAP_MS : 1;
        database_do(&archive->store->database,
                    "UPDATE conversation SET gathered_ms = ?2 WHERE id = ?1",
                    VALUES(of_id(&round->read.conversation), of_number(gathered_ms)));
    }
}

/* Inside the answer: its rows go when this returns. */
static void history_read(struct part *part, const struct message *answer)
{
    struct archive *archive = part->future->state;
    const enum columba_error code = part->request.error.code;
    archive->run.round.has_more = false;
    if (code == ERR_NOT_A_MEMBER || code == ERR_UNKNOWN_CONVERSATION) {
        future_done(part->future);
        return;
    }
    if (!call_part_ok(part)) {
        return;
    }
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    page_note(archive, &answer->history);
    if (database_end(database) == COLUMBA_OK) {
        future_done(part->future);
    } else {
        future_refuse(part->future, database->error, "%s", database->text);
    }
}

static void history_ask(struct archive *archive, const struct columba_future *previous);

static void group_told(struct archive *archive, const struct columba_future *answer)
{
    struct recovery_round *round = &archive->run.round;
    const enum columba_error_code code = answer->error.code;
    round->has_more = code == COLUMBA_ERROR_OK && columba_future_cas(answer)->value != NULL;
    round->is_encrypted = round->has_more;
    history_ask(archive, code == COLUMBA_ERROR_NOT_A_MEMBER ? NULL : answer);
}

/* By its first commit: secure/device.h. */
static void group_ask(struct archive *archive)
{
    char id[ID_TEXT_BYTES];
    char name[sizeof("mls epoch  0") + ID_TEXT_BYTES];
    id_to_text(&archive->run.round.read.conversation, id);
    snprintf(name, sizeof(name), "mls epoch %s 0", id);
    conversation_ask(archive, columba_cas_read(archive->store->client, name, &archive->run.call),
                     group_told);
}

static void history_ask(struct archive *archive, const struct columba_future *previous)
{
    struct recovery_round *round = &archive->run.round;
    if (previous != NULL) {
        error_note(round, previous);
    }
    if (round->is_undecided) {
        round->is_undecided = false;
        group_ask(archive);
        return;
    }
    if (!round->has_more && round->is_for_snapshot) {
        replay_ask(archive);
        return;
    }
    if (!round->has_more && !conversation_next(archive)) {
        return;
    }
    struct columba_future *future =
        call_begin(archive->store->client, &archive->run.call, history_read);
    if (call_is_begun(future)) {
        struct part *part = &future->first;
        future->state = archive;
        part->request = (struct client_request){.node = CLIENT_NODE_ANY};
        part->request.message.type = MESSAGE_HISTORY_READ;
        part->request.message.history_read = round->read;
        call_route(part, PARTITION_CONVERSATION, &round->read.conversation);
        call_submit(future, part);
    }
    conversation_ask(archive, call_end(future), history_ask);
}

static void inbox_ask(struct archive *archive, const struct columba_inbox_cursor *cursor);

static void inbox_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_inbox_page *page = columba_future_inbox(answer);
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    for (size_t i = 0; i < page->count; i++) {
        const struct id conversation = id_in(&page->entries[i].conversation);
        conversation_know(database, &conversation, page->entries[i].name);
    }
    if (!run_file_end(archive)) {
        return;
    }
    if (page->more) {
        inbox_ask(archive, &page->next);
    } else {
        history_ask(archive, NULL);
    }
}

/* A new store may not have read the inbox yet. */
static void inbox_ask(struct archive *archive, const struct columba_inbox_cursor *cursor)
{
    const struct columba_inbox_read read = {
        .user = archive->store->user, .cursor = cursor, .limit = PAGE_ROWS};
    run_ask(archive, columba_inbox(archive->store->client, &read, &archive->run.call), inbox_told);
}

/* ---- replaying snapshots ---- */

static void replayed(struct archive *archive, const struct columba_future *answer)
{
    error_note(&archive->run.round, answer);
    const struct missed *missed = &archive->run.round.missed;
    if (missed->error != COLUMBA_OK) {
        run_fail(archive, missed->error, error_text(missed->error));
    } else if (missed->replay.group.size > 0) {
        snapshot_ask(archive);
    } else {
        replay_ask(archive);
    }
}

/* Key packages may have got a welcome to any conversation. */
static void replay_ask(struct archive *archive)
{
    struct missed *missed = &archive->run.round.missed;
    if (missed->replay.group.size > 0 || conversation_next(archive)) {
        missed_rewind(missed, archive->store);
        conversation_ask(archive,
                         replay_begin(archive->store->secure, &missed->replay, &archive->run.call),
                         replayed);
    }
}

/* Its conversation is encrypted, even if the newest page of its history looked plain. */
static void group_replay(struct archive *archive)
{
    struct recovery_round *round = &archive->run.round;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT 1 FROM conversation WHERE id = ?1 AND gathered_ms = 0",
                     VALUES(of_id(&round->missed.replay.conversation)));
    round->has_more = database_row(database, row);
    database_enough(row);
    if (run_file_end(archive)) {
        round->is_for_snapshot = true;
        history_begin(archive, 0, true);
        history_ask(archive, NULL);
    }
}

/* `state` is a group of the replay's conversation, or key packages if that is zero. */
static void state_replay(struct archive *archive, struct slice state)
{
    struct recovery_round *round = &archive->run.round;
    struct replay *replay = &round->missed.replay;
    replay->group = state;
    if (id_is_zero(&replay->conversation)) {
        mls_write_bytes(&round->packages, replay->group);
        replay->group.size = 0;
    } else {
        round->has_groups = true;
    }
    replay->packages = mls_buffer_done(&round->packages);
    replay->arena = &archive->arena;
    if (replay->group.size > 0) {
        group_replay(archive);
    } else {
        replay_ask(archive);
    }
}

/* One that does not open was cut off while it was written, so its secrets were never used. */
static void snapshot_replay(struct archive *archive, struct slice content)
{
    struct recovery_round *round = &archive->run.round;
    struct replay *replay = &round->missed.replay;
    struct reader plain = reader_of(content);
    replay->conversation = reader_id(&plain);
    replay->credential = mls_read_vector(&plain);
    if (plain.failed ||
        !slice_equal(credential_user(replay->credential), slice_of_text(archive->store->user))) {
        snapshot_ask(archive);
        return;
    }
    replay->key = slice_of(round->row.device, sizeof(round->row.device));
    state_replay(archive, reader_bytes(&plain, reader_left(&plain)));
}

static void snapshot_open(struct archive *archive)
{
    const struct archive_keys *keys = &archive->run.keys;
    struct recovery_round *round = &archive->run.round;
    const struct slice content =
        box_unwrap(keys->shared.escrow.wrapping, keys->secret, round->box.data, round->box.size);
    if (round->kind == ROUND_MERGE) {
        snapshot_replay(archive, content);
        return;
    }
    COLUMBA_ASSERT(round->kind == ROUND_FETCH);
    archive_file_snapshot_put(run_file_begin(archive, DATABASE_WRITE),
                              slice_of(&round->row, sizeof(round->row)), content);
    if (run_file_end(archive)) {
        snapshot_ask(archive);
    }
}

/* A device with a snapshot that was not fetched keeps them all, for another recovery. */
static void fetched_replay(struct archive *archive)
{
    struct recovery_round *round = &archive->run.round;
    mls_buffer_clear(&round->box);
    round->missed.replay.is_incomplete |=
        !archive_file_snapshot_get(run_file_begin(archive, DATABASE_READ),
                                   slice_of(&round->row, sizeof(round->row)), &round->box);
    if (run_file_end(archive)) {
        snapshot_replay(archive, mls_buffer_done(&round->box));
    }
}

static void part_take(struct archive *archive, struct slice part)
{
    struct recovery_round *round = &archive->run.round;
    const unsigned index = bytes_get_u16_be(round->row.part);
    if (index == 0) {
        mls_buffer_clear(&round->box);
    }
    mls_write_bytes(&round->box, part);
    if (index + 1 != bytes_get_u16_be(round->row.parts) || round->box.failed) {
        snapshot_ask(archive);
    } else if (round->kind == ROUND_RECOVERY) {
        fetched_replay(archive);
    } else {
        snapshot_open(archive);
    }
}

/* A recovery that is in progress keeps what was gathered. */
static void single_round_end(struct archive *archive)
{
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    database_do(database, "DELETE FROM checkpoint WHERE number <= ?1",
                VALUES(of_number(archive->run.round.last_checkpoint)));
    if (archive->run.round.kind == ROUND_CATCH_UP) {
        old_copy_note_gap(database);
    } else if (old_copy_needs(database, &archive->run.keys)) {
        old_copy_settle(database);
    }
    archive_file_recovery_set(database, archive_file_state(database).recovery);
    if (run_file_end(archive)) {
        run_round_clear(archive);
        run_next(archive);
    }
}

/* A conversation that can never be read must not keep the archive from the user's other devices.
 * The recovery and the checkpoints stay due either way. */
static void round_fail(struct archive *archive)
{
    const struct run *run = &archive->run;
    COLUMBA_ASSERT(run->round.error.code != COLUMBA_ERROR_OK);
    if (run_is_sharing(run) && run->round.retryable_errors == 0) {
        run_round_clear(archive);
        run_next(archive);
    } else {
        run_fail(archive, (enum columba_error)run->round.error.code, run->round.error.text);
    }
}

static void round_end(struct archive *archive)
{
    const struct run *run = &archive->run;
    if (run->round.error.code != COLUMBA_ERROR_OK) {
        round_fail(archive);
        return;
    }
    if (run->round.kind != ROUND_RECOVERY) {
        single_round_end(archive);
        return;
    }
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    uint64_t recovery = run->round.recovery;
    if (old_copy_needs(database, &run->keys)) {
        old_copy_settle(database);
    }
    if (run->round.is_purge_deferred && archive->purge_retries < PURGE_RETRIES_MAX) {
        archive->purge_retries++;
    } else if (run->round.is_last || !run->round.has_lost_secrets) {
        archive->purge_retries = 0;
        recovery = RECOVERY_NONE;
    } else if (!run->devices.is_listed) {
        recovery = RECOVERY_UNLISTED;
    } else if (recovery <= RECOVERY_UNLISTED) {
        recovery = run->round.begun_ms + GRACE_MS;
    }
    archive_file_recovery_set(database, recovery);
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

static void deletion_ask(struct archive *archive);

static void deletion_told(struct archive *archive, const struct columba_future *answer)
{
    struct recovery_round *round = &archive->run.round;
    error_note(round, answer);
    if (round->deletion.check.is_signed) {
        run_file_begin(archive, DATABASE_WRITE);
        missed_deletion_apply(archive->store, &round->deletion);
        if (!run_file_end(archive)) {
            return;
        }
        store_changed(archive->store);
    }
    deletion_ask(archive);
}

/* The archive still has the texts that were deleted after the loss. */
static void deletion_ask(struct archive *archive)
{
    struct missed_deletion *deletion = &archive->run.round.deletion;
    run_file_begin(archive, DATABASE_READ);
    const bool has_next = missed_deletion_next(archive->store, deletion);
    if (!run_file_end(archive)) {
        return;
    }
    if (has_next) {
        conversation_ask(
            archive,
            deletion_check_begin(archive->store->secure, &deletion->check, &archive->run.call),
            deletion_told);
    } else {
        round_end(archive);
    }
}

/* Makes the next snapshot_ask pass over the rest of the device's rows. */
static void device_skip(struct snapshot_row *row)
{
    memset(row->tag, 0xff, sizeof(row->tag));
}

static bool is_listed(const struct own_devices *devices, const uint8_t *signature_key)
{
    uint8_t key[BOX_KEY_BYTES];
    if (crypto_sign_ed25519_pk_to_curve25519(key, signature_key) != 0) {
        return false;
    }
    for (size_t i = 0; i < devices->count; i++) {
        if (memcmp(devices->keys[i], key, sizeof(key)) == 0) {
            return true;
        }
    }
    return false;
}

static void device_purged(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    snapshot_ask(archive);
}

/* A removed device's snapshots go once the archive has everything that they open. */
static void device_purge(struct archive *archive)
{
    struct recovery_round *round = &archive->run.round;
    COLUMBA_ASSERT(round->is_last);
    round->has_groups = false;
    const struct archive_state state = archive_file_state(run_file_begin(archive, DATABASE_READ));
    if (!run_file_end(archive)) {
        return;
    }
    const bool may_open_more = round->missed.replay.is_incomplete ||
                               round->error.code != COLUMBA_ERROR_OK || state.has_skipped;
    if (may_open_more || is_listed(&archive->run.devices, round->row.device)) {
        snapshot_ask(archive);
        return;
    }
    if (state.last_unsaved > 0) {
        round->is_purge_deferred = true;
        snapshot_ask(archive);
        return;
    }
    device_skip(&round->row);
    struct columba_row_range range = run_range(archive, ESCROW_TABLE);
    range.from = &round->row;
    range.from_bytes = offsetof(struct snapshot_row, tag);
    range.to = &round->row;
    range.to_bytes = sizeof(round->row);
    run_ask(archive, columba_row_delete_range(archive->store->client, &range, &archive->run.call),
            device_purged);
}

static void fetch_end(struct archive *archive)
{
    archive_file_snapshots_fetched(run_file_begin(archive, DATABASE_WRITE));
    if (run_file_end(archive)) {
        run_round_clear(archive);
        run_next(archive);
    }
}

static void snapshot_scan(struct archive *archive, struct slice cursor);

static void snapshot_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    const struct slice own = mls_identity_signature_key(archive->store->secure->device->identity);
    struct recovery_round *round = &archive->run.round;
    const bool has_row = page->row_count > 0 && page->rows[0].row_bytes == sizeof(round->row);
    const struct snapshot_row *row = has_row ? page->rows[0].row : NULL;
    if (!has_row && page->more) {
        snapshot_scan(archive, slice_of(page->next, page->next_bytes));
        return;
    }
    if (!has_row || memcmp(row->device, round->row.device, sizeof(row->device)) != 0) {
        mls_buffer_clear(&round->packages);
        if (round->is_last && round->has_groups) {
            device_purge(archive);
            return;
        }
        round->missed.replay.is_incomplete = false;
    }
    if (!has_row) {
        (round->kind == ROUND_FETCH ? fetch_end : deletion_ask)(archive);
        return;
    }
    const bool is_lost =
        memcmp(row->device, own.data, own.size) != 0 || archive->run.origin != ESCROW_ORIGINAL;
    round->has_lost_secrets |= is_lost;
    /* The first round replays the device's own too: a gap of a library before 0.6 has no
     * checkpoint. */
    if (!is_lost && round->recovery > RECOVERY_BEGUN) {
        round->row = *row;
        device_skip(&round->row);
        snapshot_ask(archive);
    } else if (!round->is_gathered && round->kind != ROUND_FETCH) {
        round->is_gathered = true;
        inbox_ask(archive, NULL);
    } else {
        round->row = *row;
        part_take(archive, column_of(&page->rows[0], ESCROW_COLUMN));
    }
}

static void snapshot_scan(struct archive *archive, struct slice cursor)
{
    uint8_t after[sizeof(struct snapshot_row) + 1] = {0};
    memcpy(after, &archive->run.round.row, sizeof(struct snapshot_row));
    struct columba_row_range range = run_range(archive, ESCROW_TABLE);
    range.from = after;
    range.from_bytes = sizeof(after);
    range.cursor = cursor.data;
    range.cursor_bytes = cursor.size;
    range.limit = 1;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
            snapshot_told);
}

static void checkpoint_next(struct archive *archive)
{
    const struct device *device = archive->store->secure->device;
    struct recovery_round *round = &archive->run.round;
    struct replay *replay = &round->missed.replay;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT number, conversation, state FROM checkpoint"
                     " WHERE number > ?1 AND number <= ?2 ORDER BY number LIMIT 1",
                     VALUES(of_number(round->checkpoint), of_number(round->last_checkpoint)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        round->checkpoint = column_number(row, 0);
        replay->conversation = column_id(row, 1);
        mls_buffer_clear(&round->box);
        mls_write_bytes(&round->box, column_bytes(row, 2));
    }
    database_enough(row);
    if (round->box.failed) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    if (!run_file_end(archive)) {
        return;
    }
    if (!is_found) {
        deletion_ask(archive);
        return;
    }
    replay->credential = slice_of(device->credential, device->credential_size);
    replay->key = mls_identity_signature_key(device->identity);
    state_replay(archive, mls_buffer_done(&round->box));
}

static void snapshot_ask(struct archive *archive)
{
    const struct recovery_round *round = &archive->run.round;
    if (round->box.failed || round->packages.failed) {
        run_fail(archive, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (round->kind == ROUND_CATCH_UP) {
        checkpoint_next(archive);
    } else {
        snapshot_scan(archive, slice_of(NULL, 0));
    }
}

/* ---- rounds ---- */

static void round_begin(struct archive *archive, enum round_kind kind)
{
    struct recovery_round *round = &archive->run.round;
    round->kind = kind;
    round->begun_ms = client_unix_ms(archive->store->client->core);
    round->has_session = archive->store->follower.cursor_bytes > 0;
    round->row.kind = ESCROW_SNAPSHOT;
    round->box = mls_buffer_of(memory_system());
    round->packages = mls_buffer_of(memory_system());
}

void archive_recovery_fetch(struct archive *archive)
{
    const bool is_due = archive_file_state(run_file_begin(archive, DATABASE_READ)).needs_snapshots;
    if (!run_file_end(archive)) {
        return;
    }
    if (is_due && !sodium_is_zero(archive->run.keys.secret, BOX_KEY_BYTES)) {
        round_begin(archive, ROUND_FETCH);
        entry_keys_fetch(archive, snapshot_ask);
    } else {
        run_next(archive);
    }
}

void archive_recover_foreign(struct archive *archive)
{
    COLUMBA_ASSERT(archive->run.is_foreign);
    round_begin(archive, ROUND_MERGE);
    if (run_origin_read(archive)) {
        snapshot_ask(archive);
    }
}

void archive_catch_up(struct archive *archive)
{
    round_begin(archive, ROUND_CATCH_UP);
    archive->run.round.last_checkpoint =
        archive_file_last_checkpoint(run_file_begin(archive, DATABASE_READ));
    if (run_file_end(archive)) {
        inbox_ask(archive, NULL);
    }
}

/* The snapshots of the devices that remain would open what is sent after the removal. */
static void recovery_abandon(struct archive *archive)
{
    archive_file_recovery_set(run_file_begin(archive, DATABASE_WRITE), RECOVERY_NONE);
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

static void devices_told(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    struct run *run = &archive->run;
    struct recovery_round *round = &run->round;
    round_begin(archive, ROUND_RECOVERY);
    round->is_last = round->recovery > RECOVERY_UNLISTED && round->begun_ms >= round->recovery;
    const bool is_newly_listed = round->recovery == RECOVERY_UNLISTED && run->devices.is_listed;
    if (round->recovery > RECOVERY_UNLISTED && !run->devices.is_listed) {
        recovery_abandon(archive);
    } else if (run->future != NULL || round->recovery == RECOVERY_BEGUN || is_newly_listed ||
               round->is_last) {
        snapshot_ask(archive);
    } else {
        run_next(archive);
    }
}

void archive_recover(struct archive *archive)
{
    struct run *run = &archive->run;
    const struct archive_state state = archive_file_state(run_file_begin(archive, DATABASE_READ));
    run->round.recovery = state.recovery;
    if (!run_file_end(archive)) {
        return;
    }
    if (state.recovery == RECOVERY_NONE || state.needs_snapshots) {
        run_next(archive);
    } else if (run_origin_read(archive)) {
        run_ask(archive, handover_devices(archive->store->secure, &run->devices, &run->call),
                devices_told);
    }
}
