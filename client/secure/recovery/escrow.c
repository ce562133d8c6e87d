#include "client/secure/recovery/escrow.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "client/mls/crypto/codec.h"
#include "client/secure/file.h"
#include "client/secure/handover.h"
#include "client/secure/job.h"

#define RENEW_EACH_S (UINT64_C(24) * 3600)
#define PART_BYTES ((size_t)COLUMBA_ROW_VALUE_MAX_BYTES)
/* Two copies of a file choose the same next number once in so many times. */
#define STEP_MAX (UINT32_C(1) << 24)
/* The row of table `snapshots` whose sequence is the lowest that a renewal may delete. */
#define FLOOR_OWNER "-1"

_Static_assert(MLS_MESSAGE_MAX_BYTES / PART_BYTES < UINT16_MAX, "parts are counted in 16 bits");

/* One that is being written, in the task's memory. */
struct snapshot {
    struct escrow escrow;
    struct id conversation; /* zero: of key packages */
    struct snapshot_row row;
    struct snapshot_row from; /* the oldest one that a renewal deletes */
    struct snapshot_row kept; /* the oldest one that a renewal leaves */
    uint8_t partition[CREDENTIAL_MAX_BYTES];
    size_t partition_bytes;
    struct slice box;
    struct ask ask; /* of escrow_then_ask */
    answer_step heard;
};

/* ---- in the key file ---- */

static enum columba_error escrow_change(struct device *device, const char *sql,
                                        const struct escrow *escrow)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_WRITE);
    if (database_do(database, sql, VALUES(of_bytes(slice_of(escrow, sizeof(*escrow))))) > 0) {
        database_do_once(database, "DELETE FROM snapshots WHERE owner != " FLOOR_OWNER);
    }
    return database_end(database);
}

enum columba_error escrow_set(struct device *device, const struct escrow *escrow)
{
    return escrow_change(device, "UPDATE owner SET escrow = ?1 WHERE escrow IS NOT ?1", escrow);
}

enum columba_error escrow_unset(struct device *device, const struct escrow *escrow)
{
    return escrow_change(device, "UPDATE owner SET escrow = NULL WHERE escrow = ?1", escrow);
}

enum columba_error escrow_unset_other(struct device *device, const struct escrow *escrow)
{
    return escrow_change(device, "UPDATE owner SET escrow = NULL WHERE escrow != ?1", escrow);
}

/* The key packages are written after the groups, and cover every group that comes later. */
bool escrow_is_complete(struct device *device)
{
    database_begin(&device->database, DATABASE_READ);
    const uint64_t count =
        database_number(&device->database, "SELECT 1 FROM snapshots WHERE owner = 0");
    return database_end(&device->database) == COLUMBA_OK && count > 0;
}

void escrow_restart(struct database *database)
{
    uint64_t start;
    randombytes_buf(&start, sizeof(start));
    start >>= 2; /* leaves room to count in SQLite's 63 bits */
    database_do(database, "UPDATE owner SET sequence = ?1", VALUES(of_number(start)));
    database_do_once(database, "DELETE FROM snapshots");
    database_do(database, "INSERT INTO snapshots VALUES (" FLOOR_OWNER ", ?1, 0, NULL)",
                VALUES(of_number(start)));
}

enum columba_error escrow_origin_read(struct device *device, enum escrow_origin *out_origin)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    const uint64_t origin = database_number(database, "SELECT was_restored FROM owner");
    const enum columba_error error = database_end(database);
    if (error == COLUMBA_OK) {
        *out_origin = origin < ESCROW_RESTARTED ? (enum escrow_origin)origin : ESCROW_RESTARTED;
    }
    return error;
}

enum columba_error escrow_restart_confirm(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "UPDATE owner SET was_restored = ?1",
                VALUES(of_number(ESCROW_RESTARTED)));
    return database_end(&device->database);
}

/* ---- writing one ---- */

void escrow_packages_append(struct database *database, struct mls_buffer *out)
{
    sqlite3_stmt *rows = database_ask(database, "SELECT package FROM packages", NO_VALUES);
    while (database_row(database, rows)) {
        mls_write_vector(out, column_bytes(rows, 0));
    }
}

/* False: the task has failed. */
static bool group_append(struct device *device, const struct mls_group *group,
                         struct mls_buffer *out)
{
    struct mls_buffer saved;
    const enum mls_error error = mls_group_save(group, &saved);
    mls_write_bytes(out, mls_buffer_done(&saved));
    mls_buffer_clear(&saved);
    return task_is_well(device, error, "saving the group");
}

/* Inside a transaction. */
static void snapshot_seal(struct device *device, const struct mls_buffer *plain)
{
    struct database *database = &device->database;
    struct snapshot *snapshot = device->snapshot;
    const struct escrow *escrow = &snapshot->escrow;
    database_do(database, "UPDATE owner SET sequence = sequence + 1 + ?1",
                VALUES(of_number(randombytes_uniform(STEP_MAX))));
    sqlite3_stmt *owner = database_ask(database, "SELECT escrow, sequence FROM owner", NO_VALUES);
    if (database_row(database, owner) && column_bytes(owner, 0).size == sizeof(*escrow)) {
        memcpy(&snapshot->escrow, column_bytes(owner, 0).data, sizeof(*escrow));
        bytes_put_u64_be(snapshot->row.sequence, column_number(owner, 1));
    }
    database_enough(owner);
    uint8_t *box = arena_allocate(&device->arena, BOX_OVERHEAD_BYTES + plain->size);
    if (box == NULL || plain->failed) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (!box_wrap(escrow->wrapping, escrow->recipient, mls_buffer_done(plain), box)) {
        database_fail(database, ERR_CORRUPT, "its archive key cannot be read");
    }
    snapshot->box = slice_of(box, BOX_OVERHEAD_BYTES + plain->size);
}

static struct ask part_ask(struct device *device, size_t index)
{
    const struct snapshot *snapshot = device->snapshot;
    const size_t left = snapshot->box.size - index * PART_BYTES;
    struct {
        struct snapshot_row row;
        struct columba_row_column column;
    } *part = task_allocate(device, sizeof(*part));
    if (part == NULL) {
        return (struct ask){.type = ASK_NOTHING};
    }
    part->row = snapshot->row;
    bytes_put_u16_be(part->row.part, (uint16_t)index);
    part->column.name = ESCROW_COLUMN;
    part->column.value = snapshot->box.data + index * PART_BYTES;
    part->column.value_bytes = left < PART_BYTES ? left : PART_BYTES;
    return (struct ask){.type = ASK_PUT,
                        .renews_time = true,
                        .of.write = {.table = ESCROW_TABLE,
                                     .partition = snapshot->partition,
                                     .partition_bytes = snapshot->partition_bytes,
                                     .row = &part->row,
                                     .row_bytes = sizeof(part->row),
                                     .columns = &part->column,
                                     .column_count = 1}};
}

/* Sets device->snapshot. False: the task has failed. */
static bool snapshot_write(struct device *device, const struct mls_group *group, task_step written)
{
    const struct slice seed = mls_identity_seed(device->identity);
    struct mls_buffer plain = mls_buffer_of(memory_system());
    struct snapshot *snapshot = task_allocate(device, sizeof(*snapshot));
    if (snapshot == NULL) {
        return false;
    }
    device->snapshot = snapshot;
    snapshot->row.kind = ESCROW_SNAPSHOT;
    memcpy(snapshot->row.device, mls_identity_signature_key(device->identity).data,
           ROSTER_KEY_BYTES);
    if (group != NULL) {
        snapshot->conversation = device->conversation;
        crypto_generichash(snapshot->row.tag, ID_BYTES, device->conversation.bytes, ID_BYTES,
                           seed.data, seed.size);
    }
    mls_write_bytes(&plain, slice_of(snapshot->conversation.bytes, ID_BYTES));
    mls_write_vector(&plain, slice_of(device->credential, device->credential_size));
    if (group != NULL && !group_append(device, group, &plain)) {
        mls_buffer_clear(&plain);
        return false;
    }
    database_begin(&device->database, DATABASE_MAKE_SURE);
    if (group == NULL) {
        escrow_packages_append(&device->database, &plain);
    }
    snapshot_seal(device, &plain);
    mls_buffer_clear(&plain);
    if (!task_file_end(device)) {
        return false;
    }
    const size_t parts = (snapshot->box.size + PART_BYTES - 1) / PART_BYTES;
    COLUMBA_ASSERT(parts > 0);
    bytes_put_u16_be(snapshot->row.parts, (uint16_t)parts);
    snapshot->partition_bytes =
        owned_make(slice_of_text(device->user),
                   slice_of(snapshot->escrow.partition.bytes, ID_BYTES), snapshot->partition);
    device_ask_each(device, parts, part_ask, NULL, written);
    return !device->is_over;
}

/* Begins the transaction that records device->snapshot. */
static void written_begin(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    if (id_is_zero(&device->snapshot->conversation)) {
        database_do_once(&device->database, "UPDATE packages SET is_escrowed = 1");
    }
}

/* ---- before a secret is used ---- */

static void ask_resume(struct device *device)
{
    written_begin(device);
    /* Only a renewal deletes this snapshot, so the group needs one even without a new text. */
    database_do(&device->database,
                "UPDATE snapshots SET newest = x'' WHERE owner IN"
                " (SELECT number FROM groups WHERE conversation = ?1)",
                VALUES(of_id(&device->snapshot->conversation)));
    if (task_file_end(device)) {
        device_ask(device, &device->snapshot->ask, device->snapshot->heard);
    }
}

void escrow_then_ask(struct device *device, const struct mls_group *group, const struct ask *ask,
                     answer_step heard)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *due = database_ask(&device->database,
                                     "SELECT 1 FROM owner WHERE escrow NOTNULL AND (?1 OR EXISTS"
                                     " (SELECT 1 FROM packages WHERE NOT is_escrowed))",
                                     VALUES(of_number(group != NULL)));
    const bool is_due = database_row(&device->database, due);
    database_enough(due);
    if (!task_file_end(device)) {
        return;
    }
    if (!is_due) {
        device_ask(device, ask, heard);
    } else if (snapshot_write(device, group, ask_resume)) {
        device->snapshot->ask = *ask;
        device->snapshot->heard = heard;
    }
}

/* ---- new groups and renewals, one to a task ---- */

/* The store may have got another archive meanwhile. */
static void update_record(struct device *device, const struct answer *answer)
{
    (void)answer;
    const struct snapshot *snapshot = device->snapshot;
    written_begin(device);
    database_do(&device->database,
                "REPLACE INTO snapshots SELECT ?1, sequence, ?2,"
                " (SELECT max(message) FROM texts WHERE conversation = ?3)"
                " FROM owner WHERE escrow = ?4",
                VALUES(of_number(device->group != NULL ? (uint64_t)device->group->number : 0),
                       of_number(device->environment.now_s(NULL)), of_id(&snapshot->conversation),
                       of_bytes(slice_of(&snapshot->escrow, sizeof(snapshot->escrow)))));
    if (task_file_end(device)) {
        task_finish(device);
    }
}

static void update_written(struct device *device)
{
    const struct snapshot *snapshot = device->snapshot;
    if (bytes_get_u64_be(snapshot->kept.sequence) == 0) {
        update_record(device, NULL);
        return;
    }
    device_ask(device,
               &(struct ask){.type = ASK_CLEAR,
                             .of.range = {.table = ESCROW_TABLE,
                                          .partition = snapshot->partition,
                                          .partition_bytes = snapshot->partition_bytes,
                                          .from = &snapshot->from,
                                          .from_bytes = offsetof(struct snapshot_row, part),
                                          .to = &snapshot->kept,
                                          .to_bytes = offsetof(struct snapshot_row, part)}},
               update_record);
}

static void update_begin(struct device *device, uint64_t max_age_s)
{
    struct database *database = &device->database;
    struct task *task = device_task(device);
    uint64_t previous = 0;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *due = database_ask(
        database,
        "SELECT conversation, s.sequence FROM (SELECT number, conversation FROM groups"
        " WHERE EXISTS (SELECT 1 FROM records WHERE owner = number) UNION ALL SELECT 0, NULL) AS g"
        " LEFT JOIN snapshots AS s ON s.owner = number WHERE (SELECT escrow NOTNULL FROM owner)"
        " AND (at_s ISNULL OR abs(?1 - at_s) > ?2 AND (number = 0 OR newest IS NOT"
        " (SELECT max(message) FROM texts WHERE conversation = g.conversation)))"
        " ORDER BY number DESC LIMIT 1",
        VALUES(of_number(device->environment.now_s(NULL)), of_number(max_age_s)));
    task->has_more = database_row(database, due);
    if (task->has_more) {
        device->conversation = column_id(due, 0);
        previous = column_number(due, 1);
    }
    database_enough(due);
    const uint64_t lowest =
        database_number(database, "SELECT sequence FROM snapshots WHERE owner = " FLOOR_OWNER);
    if (!task_file_end(device)) {
        return;
    }
    if (!task->has_more) {
        task_finish(device);
        return;
    }
    if (!file_group(device)) {
        return;
    }
    if (snapshot_write(device, device->group != NULL ? device->group->mls : NULL, update_written)) {
        device->snapshot->from = device->snapshot->row;
        bytes_put_u64_be(device->snapshot->from.sequence, lowest);
        device->snapshot->kept = device->snapshot->row;
        bytes_put_u64_be(device->snapshot->kept.sequence, previous);
    }
}

static void missing_write(struct device *device)
{
    update_begin(device, INT64_MAX);
}

static void renewal_write(struct device *device)
{
    update_begin(device, RENEW_EACH_S);
}

static void update_done(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    const bool has_more = error->code == COLUMBA_ERROR_OK && task->has_more;
    if (has_more && job->future != NULL) {
        device_do(job->secure->device, task);
    } else {
        job_end(job, error);
    }
}

static void copy_check(struct device *device)
{
    if (device->rollback.is_checked) {
        task_finish(device);
    } else {
        rollback_check(device, task_finish);
    }
}

struct columba_future *escrow_check(struct columba_secure *secure, const struct columba_call *call)
{
    return job_call(secure, copy_check, job_finish, NULL, call);
}

struct columba_future *escrow_update(struct columba_secure *secure, bool renews,
                                     const struct columba_call *call)
{
    return job_call(secure, renews ? renewal_write : missing_write, update_done, NULL, call);
}
