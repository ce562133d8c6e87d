/*
 * A file that was put back from a backup has sending keys that were used since. So the file counts
 * each text that it seals, and each start, and gives the nodes that count: a file that has counted
 * less than they have is an old one. A crash leaves it ahead, never behind.
 *
 * A text leaves beside its own count, but only once the nodes have that of the text before. So a
 * copy that they do not show to be old lacks one text at most, and whoever opens a file skips one
 * sending key in each group. The text that follows the skipped key waits for its own count: else a
 * copy made just before would skip the same key, and use the same next one.
 *
 * A device that is found to be an old copy sends in no group before it has begun a new epoch there:
 * by a commit, so that what is unread stays readable, or from outside where it cannot follow the
 * group. That holds for groups that it joins later too, as it cannot know which welcomes it has
 * taken before.
 */
#include <sodium.h>

#include "base/bytes.h"
#include "client/secure/device.h"
#include "client/secure/recovery/escrow.h"

#define TABLE "mls counts"
#define COLUMN "count"
#define COUNT_BYTES 8u
/* Whatever the nodes say, there is room to count on. */
#define COUNT_MAX (UINT64_C(1) << 62)

static bool number_read(struct device *device, const char *sql, const struct value *values,
                        uint64_t *out_number)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(&device->database, sql, values);
    *out_number = database_row(&device->database, statement) ? column_number(statement, 0) : 0;
    database_enough(statement);
    return task_file_end(device);
}

/* ---- the count ---- */

static bool count_read(struct device *device, uint64_t *out_count)
{
    return number_read(device, "SELECT uses FROM owner", NO_VALUES, out_count);
}

/* Named by the device's secret: a new file under an old name has a count of its own, and other
 * users are not shown how much this one writes. NULL: the task has failed. */
static struct slice count_partition(struct device *device)
{
    struct slice seed = mls_identity_seed(device->identity);
    uint8_t name[ID_BYTES];
    uint8_t *key = task_allocate(device, CREDENTIAL_MAX_BYTES);
    crypto_generichash(name, sizeof(name), (const uint8_t *)TABLE, strlen(TABLE), seed.data,
                       seed.size);
    return slice_of(key, key == NULL ? 0
                                     : owned_make(slice_of_text(device->user),
                                                  slice_of(name, sizeof(name)), key));
}

struct ask rollback_count_ask(struct device *device)
{
    struct rollback *rollback = &device->rollback;
    uint64_t count;
    struct slice partition = count_partition(device);
    if (partition.data == NULL || !count_read(device, &count)) {
        return (struct ask){.type = ASK_NOTHING};
    }
    bytes_put_u64_be(rollback->count, count);
    rollback->column = (struct columba_row_column){.name = COLUMN,
                                                   .value = rollback->count,
                                                   .value_bytes = COUNT_BYTES,
                                                   .rule = COLUMBA_RULE_GREATEST};
    return (struct ask){.type = ASK_PUT,
                        .of.write = {.table = TABLE,
                                     .partition = partition.data,
                                     .partition_bytes = partition.size,
                                     .row = COLUMN,
                                     .row_bytes = strlen(COLUMN),
                                     .columns = &rollback->column,
                                     .column_count = 1}};
}

void rollback_count_told(struct device *device, const struct answer *answer)
{
    device->rollback.is_counted = answer->error->code == COLUMBA_ERROR_OK;
}

static void count_put(struct device *device, const struct answer *answer)
{
    rollback_count_told(device, answer);
    device->rollback.next(device);
}

void rollback_count(struct device *device, task_step counted)
{
    const struct ask ask = rollback_count_ask(device);
    device->rollback.next = counted;
    if (ask.type != ASK_NOTHING) {
        device_ask(device, &ask, count_put);
    }
}

/* What it seals is nobody's, and leaves not. The disk has the step with the text that follows. */
static bool key_skip(struct device *device)
{
    struct mls_buffer unused;
    device->can_wait = true;
    enum mls_error error =
        mls_group_encrypt(device->group->mls, slice_of(NULL, 0), slice_of(NULL, 0), &unused);
    device->can_wait = false;
    mls_buffer_clear(&unused);
    return task_is_well(device, error, "encrypting the message");
}

bool rollback_prepare(struct device *device, bool *out_is_covered)
{
    struct member_group *group = device->group;
    *out_is_covered = group->has_skipped && device->rollback.is_counted;
    device->rollback.is_counted = false;
    if (!group->has_skipped && !key_skip(device)) {
        return false;
    }
    group->has_skipped = true;
    return true;
}

static void restored_note(struct device *device, uint64_t count)
{
    struct database *database = &device->database;
    database_do(database, "UPDATE owner SET was_restored = 1, uses = ?1",
                VALUES(of_number(count < COUNT_MAX ? count : COUNT_MAX)));
    database_do(database, "DELETE FROM renewed", NO_VALUES);
    escrow_restart(database);
    database_do(
        database,
        "INSERT INTO notices (user, text, is_problem) VALUES (?1, 'has an old copy of this"
        " device''s keys here, as from a backup: it takes new keys before it sends. If nothing"
        " was restored, somebody uses a copy: unlink this device', 0)",
        VALUES(of_bytes(slice_of_text(device->user))));
}

static void count_told(struct device *device, const struct answer *answer)
{
    struct slice value = column_of(first_row(answer), COLUMN);
    uint64_t ours, theirs = value.size == 0 ? 0 : UINT64_MAX; /* rubbish may hide any count */
    if (value.size == COUNT_BYTES) {
        theirs = bytes_get_u64_be(value.data);
    }
    if (!count_read(device, &ours)) {
        return;
    }
    device->rollback.is_counted = false;
    database_begin(&device->database, DATABASE_MAKE_SURE);
    if (theirs > ours) {
        restored_note(device, theirs);
    }
    database_do(&device->database, "UPDATE owner SET uses = uses + 1", NO_VALUES);
    if (task_file_end(device)) {
        device->rollback.is_checked = true;
        rollback_count(device, device->rollback.next);
    }
}

void rollback_check(struct device *device, task_step checked)
{
    struct slice partition = count_partition(device);
    device->rollback.next = checked;
    if (partition.data != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_GET,
                                 .of.read = {.table = TABLE,
                                             .partition = partition.data,
                                             .partition_bytes = partition.size,
                                             .row = COLUMN,
                                             .row_bytes = strlen(COLUMN)}},
                   count_told);
    }
}

/* ---- groups that have had no new epoch since ---- */

bool rollback_is_stale(struct device *device)
{
    uint64_t is_stale;
    return number_read(device, "SELECT was_restored AND ?1 NOT IN renewed FROM owner",
                       VALUES(of_id(&device->conversation)), &is_stale) &&
           is_stale;
}

bool rollback_renewed(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "INSERT OR IGNORE INTO renewed VALUES (?1)",
                VALUES(of_id(&device->conversation)));
    return task_file_end(device);
}
