/*
 * A device that replaces its archive leaves the new one's keys for the user's other devices, which
 * then save there. They never get the recovery key.
 *
 * The keys travel by handover.h, so only a listed device can name a successor. Inside, they are in
 * a secret box under the *link*, a hash of the previous archive's keys. So only a device that had
 * that archive gets the new one, and the nodes cannot lead it back to an older one. The handover's
 * slot also follows from the link, and a device that missed several replacements follows them all.
 *
 * The store's column `predecessor` holds the link until all devices have been served.
 */
#include <sodium.h>

#include "base/assert.h"
#include "client/store/archive/archive_run.h"

/* In one run. Each archive is newer than its predecessor, so only a faulty device makes a cycle. */
#define SUCCESSORS_MAX 64U

struct link {
    struct id slot;
    uint8_t key[crypto_secretbox_KEYBYTES];
};

struct successor_box {
    uint8_t nonce[crypto_secretbox_NONCEBYTES];
    uint8_t sealed[crypto_secretbox_MACBYTES + sizeof(struct shared_keys)];
};

_Static_assert(2 * sizeof(struct successor_box) < HANDOVER_MAX_BYTES, "it is handed over in hex");

static void link_derive(const struct archive_keys *keys, struct link *out_link)
{
    static const char purpose[] = "columba archive successor";
    crypto_generichash((uint8_t *)out_link, sizeof(*out_link), (const uint8_t *)purpose,
                       sizeof(purpose) - 1, keys->shared.escrow.wrapping, BOX_KEY_BYTES);
}

/* ---- in the store ---- */

/* A link that is still there names the archive that the other devices have. */
void successor_prepare(struct database *database)
{
    struct archive_keys keys;
    struct link link;
    if (archive_file_keys(database, &keys)) {
        link_derive(&keys, &link);
        database_do(database, "UPDATE owner SET predecessor = ?1 WHERE predecessor ISNULL",
                    VALUES(of_bytes(slice_of(&link, sizeof(link)))));
    }
    sodium_memzero(&keys, sizeof(keys));
    sodium_memzero(&link, sizeof(link));
}

void successor_cancel(struct database *database)
{
    database_do_once(database, "UPDATE owner SET predecessor = NULL WHERE predecessor NOTNULL");
}

bool successor_is_due(struct database *database)
{
    return database_number(database, "SELECT predecessor NOTNULL FROM owner") != 0;
}

static bool link_read(struct database *database, struct link *out_link)
{
    sqlite3_stmt *row = database_ask(database, "SELECT predecessor FROM owner", NO_VALUES);
    const bool is_there =
        database_row(database, row) && column_bytes(row, 0).size == sizeof(*out_link);
    if (is_there) {
        memcpy(out_link, column_bytes(row, 0).data, sizeof(*out_link));
    }
    database_enough(row);
    return is_there;
}

/* ---- announcing ---- */

static void announced(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    archive->run.announced++;
    successor_announce(archive);
}

static void keys_give(struct archive *archive, const struct link *link)
{
    struct run *run = &archive->run;
    struct successor_box box;
    char text[(2 * sizeof(box)) + 1];
    COLUMBA_ASSERT(run->announced < run->devices.count);
    randombytes_buf(box.nonce, sizeof(box.nonce));
    crypto_secretbox_easy(box.sealed, (const uint8_t *)&run->keys.shared, sizeof(run->keys.shared),
                          box.nonce, link->key);
    sodium_bin2hex(text, sizeof(text), (const uint8_t *)&box, sizeof(box));
    run_ask(archive,
            handover_give_in(archive->store->secure, &link->slot,
                             run->devices.names[run->announced], text, &run->call),
            announced);
}

void successor_announce(struct archive *archive)
{
    const struct run *run = &archive->run;
    struct link link;
    const bool is_due = link_read(run_file_begin(archive, DATABASE_READ), &link);
    const bool is_read = run_file_end(archive);
    const bool has_receiver = run->devices.is_listed && run->announced < run->devices.count;
    if (is_read && !is_due) {
        run_next(archive);
    } else if (is_read && has_receiver) {
        keys_give(archive, &link);
    } else if (is_read) {
        successor_cancel(run_file_begin(archive, DATABASE_WRITE));
        if (run_file_end(archive)) {
            run_next(archive);
        }
    }
    sodium_memzero(&link, sizeof(link));
}

/* ---- following ---- */

static bool box_open(const char *text, struct archive_keys *keys)
{
    struct successor_box box;
    size_t size = 0;
    if (sodium_hex2bin((uint8_t *)&box, sizeof(box), text, strlen(text), NULL, &size, NULL) != 0 ||
        size != sizeof(box)) {
        return false;
    }
    struct link link;
    struct archive_keys next = {.secret = {0}};
    link_derive(keys, &link);
    const bool is_open = crypto_secretbox_open_easy((uint8_t *)&next.shared, box.sealed,
                                                    sizeof(box.sealed), box.nonce, link.key) == 0;
    if (is_open) {
        *keys = next;
    }
    sodium_memzero(&link, sizeof(link));
    sodium_memzero(&next, sizeof(next));
    return is_open;
}

static void successor_told(struct archive *archive, const struct columba_future *answer)
{
    struct run *run = &archive->run;
    if (answer->error.code != COLUMBA_ERROR_OK || !box_open(answer->secret, &run->keys)) {
        run_next(archive);
        return;
    }
    run->successors++;
    run->fetched(archive);
}

void successor_find(struct archive *archive, archive_step found)
{
    struct run *run = &archive->run;
    if (run->successors == SUCCESSORS_MAX) {
        run_next(archive);
        return;
    }
    struct link link;
    link_derive(&run->keys, &link);
    const struct id slot = link.slot;
    sodium_memzero(&link, sizeof(link));
    run->fetched = found;
    run->expects_absence = true;
    run_ask(archive, handover_take_from(archive->store->secure, &slot, &run->call), successor_told);
}
