/*
 * The keys of an archive's entries, which change whenever a device of the user is removed.
 *
 * Until the first removal all devices use the one that follows from the recovery key. After it,
 * each device derives its own from its secret and the generation, so they need not agree on one.
 * Before its first use, the device leaves it for the recovery key and for each listed device:
 *
 *   row     ESCROW_ENTRY_KEY, the recipient's X25519 key, the entry key's id
 *   value   a box (box.h) with the struct entry_key
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "client/store/archive/archive_run.h"

_Static_assert(ROSTER_DEVICES_MAX <= WRITES_MAX, "a key goes to all devices at once");

struct key_row {
    uint8_t kind;
    uint8_t recipient[BOX_KEY_BYTES];
    uint8_t id[ENTRY_KEY_ID_BYTES];
};

#define KEY_BOX_BYTES (BOX_OVERHEAD_BYTES + sizeof(struct entry_key))

/* A recipient whose key is unusable is skipped. False: the run has failed. */
static bool key_put(struct archive *archive, const struct entry_key *key, const uint8_t *recipient,
                    archive_heard heard)
{
    struct key_row row = {.kind = ESCROW_ENTRY_KEY};
    uint8_t box[KEY_BOX_BYTES];
    memcpy(row.recipient, recipient, sizeof(row.recipient));
    memcpy(row.id, key->id, sizeof(row.id));
    if (!box_wrap(archive->run.keys.shared.escrow.wrapping, recipient, slice_of(key, sizeof(*key)),
                  box)) {
        return true;
    }
    return run_ask(
        archive,
        run_put(archive, ESCROW_TABLE, slice_of(&row, sizeof(row)), slice_of(box, sizeof(box)), 0),
        heard);
}

/* ---- this device's ---- */

static void key_published(struct archive *archive, const struct columba_future *answer)
{
    memcpy(archive->published, archive->run.devices.hash, sizeof(archive->published));
    run_resume(archive, answer);
}

static void key_derive(struct archive *archive)
{
    struct run *run = &archive->run;
    uint8_t secret[BOX_KEY_BYTES];
    uint8_t context[ID_BYTES + sizeof(uint64_t)];
    memcpy(context, run->keys.shared.escrow.partition.bytes, ID_BYTES);
    bytes_put_u64_be(context + ID_BYTES, run->devices.generation);
    handover_secret(archive->store->secure, secret);
    crypto_generichash((uint8_t *)&run->entry_key, sizeof(run->entry_key), context, sizeof(context),
                       secret, sizeof(secret));
    sodium_memzero(secret, sizeof(secret));
}

void entry_key_publish(struct archive *archive)
{
    struct run *run = &archive->run;
    COLUMBA_ASSERT(run->asking_count == 0);
    if (run->devices.generation == archive_keys_generation(&run->keys)) {
        run->entry_key = run->keys.shared.first;
        run_next(archive);
        return;
    }
    const uint64_t recovery = archive_file_state(run_file_begin(archive, DATABASE_READ)).recovery;
    if (!run_file_end(archive)) {
        return;
    }
    /* A removed device would overwrite entries with ones that the listed devices cannot open. */
    if (!run->devices.is_listed && run->future == NULL && recovery == RECOVERY_NONE) {
        run_done(archive);
        return;
    }
    key_derive(archive);
    if (memcmp(archive->published, run->devices.hash, sizeof(archive->published)) == 0) {
        run_next(archive);
        return;
    }
    archive_file_entry_key_add(run_file_begin(archive, DATABASE_WRITE), &run->entry_key);
    if (!run_file_end(archive) ||
        !key_put(archive, &run->entry_key, run->keys.shared.escrow.recipient, key_published)) {
        return;
    }
    if (run->asking_count == 0) {
        run_fail(archive, ERR_CORRUPT, "the archive key cannot be read: create a new archive");
        return;
    }
    /* A list without this device may be that of a thief. */
    const size_t count = run->devices.is_listed ? run->devices.count : 0;
    for (size_t i = 0; i < count; i++) {
        if (!key_put(archive, &run->entry_key, run->devices.keys[i], key_published)) {
            return;
        }
    }
}

/* ---- all, for a new device ---- */

static void key_given(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    entry_keys_give(archive);
}

void entry_keys_give(struct archive *archive)
{
    struct run *run = &archive->run;
    if (!run->devices.is_listed) {
        run_next(archive);
        return;
    }
    const bool has_more = archive_file_entry_key_next(run_file_begin(archive, DATABASE_READ),
                                                      &run->given, &run->entry_key);
    if (!run_file_end(archive)) {
        return;
    }
    if (has_more && !key_put(archive, &run->entry_key, run->devices.named_key, key_given)) {
        return;
    }
    if (run->asking_count == 0) {
        run_next(archive);
    }
}

/* ---- those that were left for this one ---- */

static void keys_scan(struct archive *archive, struct slice cursor);

/* The recovery key opens them all, also on a device that is not linked. */
static void secret_choose(const struct archive *archive, uint8_t *out)
{
    const struct archive_keys *keys = &archive->run.keys;
    if (sodium_is_zero(keys->secret, BOX_KEY_BYTES)) {
        handover_secret(archive->store->secure, out);
    } else {
        memcpy(out, keys->secret, BOX_KEY_BYTES);
    }
}

static void keys_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    uint8_t secret[BOX_KEY_BYTES];
    uint8_t box[KEY_BOX_BYTES];
    secret_choose(archive, secret);
    for (size_t i = 0; i < page->row_count; i++) {
        const struct slice value = column_of(&page->rows[i], ESCROW_COLUMN);
        if (value.size != sizeof(box)) {
            continue;
        }
        memcpy(box, value.data, sizeof(box));
        const struct slice key =
            box_unwrap(archive->run.keys.shared.escrow.wrapping, secret, box, sizeof(box));
        if (key.size > 0) {
            archive_file_entry_key_add(database, (const struct entry_key *)key.data);
        }
    }
    sodium_memzero(secret, sizeof(secret));
    sodium_memzero(box, sizeof(box));
    if (!run_file_end(archive)) {
        return;
    }
    if (page->more) {
        keys_scan(archive, slice_of(page->next, page->next_bytes));
    } else {
        archive->run.fetched(archive);
    }
}

static void keys_scan(struct archive *archive, struct slice cursor)
{
    uint8_t secret[BOX_KEY_BYTES];
    struct key_row last = {.kind = ESCROW_ENTRY_KEY};
    secret_choose(archive, secret);
    crypto_scalarmult_base(last.recipient, secret);
    sodium_memzero(secret, sizeof(secret));
    memset(last.id, 0xff, sizeof(last.id));
    struct columba_row_range range = run_range(archive, ESCROW_TABLE);
    range.from = &last;
    range.from_bytes = offsetof(struct key_row, id);
    range.to = &last;
    range.to_bytes = sizeof(last);
    range.cursor = cursor.data;
    range.cursor_bytes = cursor.size;
    range.limit = PAGE_ROWS;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
            keys_told);
}

void entry_keys_fetch(struct archive *archive, archive_step fetched)
{
    archive->run.fetched = fetched;
    keys_scan(archive, slice_of(NULL, 0));
}
