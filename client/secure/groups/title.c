/*
 * Reads the rows of a conversation's titles, and mostly finds them fresh. Otherwise it follows the
 * group and tries them again. A device that knows a title whose row is still not fresh then does
 * what a sender does, and writes the row under the key of the resulting epoch.
 */
#include "client/secure/groups/title.h"

#include <sodium.h>

#include "base/assert.h"

#define TABLE "mls titles"
#define COLUMN "box"
#define BOX_BYTES (crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES)

/* In the task's memory, which is wiped. */
struct title_row {
    const char *digest;
    struct slice box;   /* as the nodes have it */
    struct slice value; /* empty: unknown */
    uint8_t plain[TITLE_VALUE_MAX_BYTES];
    uint8_t sealed[BOX_BYTES + TITLE_VALUE_MAX_BYTES];
    struct columba_row_column column;
};

struct title_rows {
    struct title_row *all[TITLE_PARTS]; /* those that are not known to be fresh */
    size_t count;
    uint8_t key[TITLE_KEY_BYTES];
};

/* ---- writing ---- */

static struct ask write_ask(struct device *device, size_t index)
{
    struct title_row *row = device->titles->all[index];
    COLUMBA_ASSERT(row->value.size > 0 && row->value.size <= TITLE_VALUE_MAX_BYTES);
    randombytes_buf(row->sealed, crypto_secretbox_NONCEBYTES);
    crypto_secretbox_easy(row->sealed + crypto_secretbox_NONCEBYTES, row->value.data,
                          row->value.size, row->sealed, device->titles->key);
    row->column = (struct columba_row_column){
        .name = COLUMN, .value = row->sealed, .value_bytes = BOX_BYTES + row->value.size};
    return (struct ask){.type = ASK_PUT,
                        .of.write = {.table = TABLE,
                                     .partition = device->conversation.bytes,
                                     .partition_bytes = ID_BYTES,
                                     .row = row->digest,
                                     .row_bytes = TITLE_DIGEST_BYTES,
                                     .columns = &row->column,
                                     .column_count = 1}};
}

static void writer_settled(struct device *device)
{
    if (title_key_export(device, device->titles->key)) {
        device_ask_each(device, device->titles->count, write_ask, NULL, task_finish);
    } else {
        task_fail(device, ERR_STALE_MEMBERS, NOT_IN_TEXT);
    }
}

static void writer_entered(struct device *device)
{
    members_settle(device, writer_settled);
}

static void writer_listed(struct device *device)
{
    group_enter(device, writer_entered);
}

/* ---- reading ---- */

/* Any member can write the row, so only the digest shows that it has the title. */
static bool box_open(struct title_row *row, const uint8_t *key)
{
    const struct slice box = row->box;
    char digest[TITLE_DIGEST_BYTES + 1];
    if (box.size <= BOX_BYTES + TITLE_SALT_BYTES || box.size > sizeof(row->sealed) ||
        crypto_secretbox_open_easy(row->plain, box.data + crypto_secretbox_NONCEBYTES,
                                   box.size - crypto_secretbox_NONCEBYTES, box.data, key) != 0) {
        return false;
    }
    title_digest_make(slice_of(row->plain, box.size - BOX_BYTES), digest);
    return strcmp(digest, row->digest) == 0;
}

/* Returns whether the row is fresh. False too where the task has failed. */
static bool row_learn(struct device *device, struct title_row *row)
{
    struct database *database = &device->database;
    bool is_open =
        title_key_export(device, device->titles->key) && box_open(row, device->titles->key);
    bool is_fresh = is_open;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *key = database_ask(
        database,
        "SELECT key, is_fresh FROM title_keys WHERE conversation = ?1 AND length(key) = ?2",
        VALUES(of_id(&device->conversation), of_number(TITLE_KEY_BYTES)));
    while (!is_open && database_row(database, key)) {
        is_open = box_open(row, column_bytes(key, 0).data);
        is_fresh = is_open && column_number(key, 1) != 0;
    }
    database_enough(key);
    if (!task_file_end(device) || !is_open || row->value.size > 0) {
        return is_fresh && !device->is_over;
    }
    row->value = task_copy(device, slice_of(row->plain, row->box.size - BOX_BYTES));
    if (!device->is_over &&
        title_save(device, &device->conversation, row->digest, row->value) != COLUMBA_OK) {
        task_fail(device, database->error, "%s", database->text);
    }
    return is_fresh && !device->is_over;
}

/* Keeps the rows that are to be tried again, or written. False: the task is over. */
static bool rows_learn(struct device *device, bool is_last_try)
{
    struct task *task = device_task(device);
    struct title_rows *rows = device->titles;
    size_t count = 0;
    for (size_t i = 0; i < rows->count; i++) {
        const bool is_fresh = row_learn(device, rows->all[i]);
        if (device->is_over) {
            return false;
        }
        const bool is_known = rows->all[i]->value.size > 0;
        task->has_more |= is_last_try && !is_known;
        if (is_known ? !is_fresh && task->title_sync != TITLE_SYNC_READ : !is_last_try) {
            rows->all[count++] = rows->all[i];
        }
    }
    rows->count = count;
    if (count == 0) {
        task_finish(device);
    }
    return count > 0;
}

static void reader_followed(struct device *device)
{
    if (rows_learn(device, true)) {
        people_admit(device, writer_listed);
    }
}

static void reader_found(struct device *device)
{
    if (!group_is_ours(device)) {
        reader_followed(device);
    } else if (rows_learn(device, false)) {
        group_catch_up(device, reader_followed);
    }
}

static struct ask read_ask(struct device *device, size_t index)
{
    return (struct ask){.type = ASK_GET,
                        .of.read = {.table = TABLE,
                                    .partition = device->conversation.bytes,
                                    .partition_bytes = ID_BYTES,
                                    .row = device->titles->all[index]->digest,
                                    .row_bytes = TITLE_DIGEST_BYTES}};
}

static void read_told(struct device *device, size_t index, const struct answer *answer)
{
    device->titles->all[index]->box = task_copy(device, column_of(first_row(answer), COLUMN));
}

static void rows_read(struct device *device)
{
    group_find(device, reader_found);
}

static void digests_known(struct device *device)
{
    const struct title_digests *digests = &device_task(device)->digests;
    struct title_rows *rows = device->titles = task_allocate(device, sizeof(*rows));
    for (size_t i = 0; i < TITLE_PARTS && !device->is_over; i++) {
        struct title_row *row =
            digests->of[i][0] != '\0' ? task_allocate(device, sizeof(*row)) : NULL;
        if (row != NULL) {
            row->digest = digests->of[i];
            row->value = title_load(device, &device->conversation, row->digest, &device->arena);
            rows->all[rows->count++] = row;
        }
    }
    if (!device->is_over) {
        device_ask_each(device, rows->count, read_ask, read_told,
                        rows->count > 0 ? rows_read : task_finish);
    }
}

/* The nodes' word that a conversation is plain never makes a device send a title in the clear. */
static void conversation_told(struct device *device, const struct answer *answer)
{
    struct task *task = device_task(device);
    if (task->title_sync == TITLE_SYNC_CURRENT) {
        task->digests = *answer->digests;
    } else if (task->title_sync == TITLE_SYNC_NEW && answer->is_plain) {
        task_fail(device, ERR_NOT_ALLOWED,
                  "the conversation is plain, so the nodes would read its title and avatar: set "
                  "encryption to plain in the same call");
        return;
    }
    digests_known(device);
}

void titles_sync(struct device *device)
{
    struct task *task = device_task(device);
    task->has_more = false;
    task->join = task->title_sync >= TITLE_SYNC_NEW ? JOIN_ALLOWED : JOIN_FORBIDDEN;
    if (task->title_sync <= TITLE_SYNC_KNOWN) {
        digests_known(device);
    } else {
        device_ask(device, &(struct ask){.type = ASK_CONVERSATION, .of.name = task->conversation},
                   conversation_told);
    }
}
