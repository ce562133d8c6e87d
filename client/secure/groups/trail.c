/*
 * What a device keeps of a group's past, against nodes that were set back or say so (setback.c):
 * the last commits, the devices that commits have removed, and the welcomes that it has taken.
 */
#include <sodium.h>

#include "client/mls/crypto/codec.h"
#include "client/secure/device.h"
#include "client/secure/groups/title.h"
#include "client/secure/groups/trail.h"
#include "client/secure/groups/unvouched.h"

/* Of each group. Where more were lost, or a longer one, devices rejoin. */
#define COMMITS_MAX 32u
#define COMMIT_MAX_BYTES (512u * KIB)

static bool has_row(struct device *device, const char *sql, const struct value *values)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(&device->database, sql, values);
    bool has = database_row(&device->database, row);
    database_enough(row);
    return task_file_end(device) && has;
}

static struct value owner_of(const struct member_group *group)
{
    return of_number((uint64_t)group->number);
}

/* ---- commits and welcomes ---- */

void trail_keep(struct member_group *group)
{
    struct device *device = group->device;
    const struct slice key = slice_of(device->step.key, CHANGE_KEY_BYTES),
                       commit = device->step.commit;
    const struct value epoch = of_number(change_epoch(key));
    database_do(&device->database, "INSERT OR IGNORE INTO commits VALUES (?1, ?2, ?3, ?4)",
                VALUES(owner_of(group), epoch, of_bytes(key),
                       of_bytes(commit.size <= COMMIT_MAX_BYTES ? commit : slice_of(NULL, 0))));
    database_do(&device->database, "DELETE FROM commits WHERE owner = ?1 AND epoch < ?2 - ?3",
                VALUES(owner_of(group), epoch, of_number(COMMITS_MAX)));
    if (device->joined_by.size > 0) {
        database_do(&device->database, "INSERT INTO welcomed VALUES (?1)",
                    VALUES(of_bytes(slice_of(device->joined_at, sizeof(device->joined_at)))));
    }
}

/* Who adds may be late: the newcomer may have been removed from the members before we compared the
 * group with them. So they are compared anew, though their version is the same. */
static void growth_note(struct device *device)
{
    database_do(&device->database, "UPDATE groups SET members_version = 0 WHERE number = ?1",
                VALUES(owner_of(device->group)));
    device->group->has_grown = true;
    device->group->compare_again_s = 0;
}

/* For audience.c: the users that the commit brings. */
static void arrivals_note(struct device *device, enum mls_staged_kind kind)
{
    const struct mls_group *group = device->group->mls;
    struct mls_credential_view member;
    if (device->group == device->draft) {
        return; /* it has no earlier messages */
    }
    for (uint32_t leaf = 0; mls_group_next_staged_member(group, kind, &leaf, &member); leaf++) {
        const struct slice user = credential_user(member.identity);
        if (group_leaf_holds(group, leaf, &member) || group_has_user(group, user)) {
            continue;
        }
        database_do(&device->database, "REPLACE INTO arrivals VALUES (?1, ?2, ?3, ?4)",
                    VALUES(owner_of(device->group), of_bytes(user),
                           of_number(mls_group_epoch(group) + 1),
                           of_number(device->environment.now_s(NULL))));
    }
}

/* A commit from outside removes nobody but its maker's former self. */
static bool proposals_note(struct device *device, enum mls_staged_kind kind)
{
    struct mls_proposal_view view;
    size_t index = 0;
    bool adds = false;
    bool joins = false;
    bool removes = false;
    database_begin(&device->database, DATABASE_WRITE);
    while (mls_group_next_staged_proposal(device->group->mls, kind, &index, &view)) {
        adds = adds || view.kind == MLS_PROPOSE_ADD;
        joins = joins || view.sender == MLS_FROM_NEW_MEMBER;
        if (view.kind == MLS_PROPOSE_REMOVE && view.sender != MLS_FROM_NEW_MEMBER &&
            view.leaf != mls_group_own_leaf(device->group->mls)) {
            removes = true;
            database_do(
                &device->database, "INSERT OR IGNORE INTO removed VALUES (?1, ?2, ?3, ?4, 0)",
                VALUES(of_id(&device->conversation), of_bytes(view.credential.signature_key),
                       of_bytes(credential_user(view.credential.identity)),
                       of_bytes(view.credential.identity)));
        }
    }
    arrivals_note(device, kind);
    titles_note_commit(device, adds || joins);
    /* After a removal, a member who has reset their devices may have none in the group. */
    if (kind == MLS_STAGED_RECEIVED && (unvouched_mark_staged(device) || adds || removes)) {
        growth_note(device);
    }
    return task_file_end(device);
}

bool trail_merge(struct device *device, enum mls_staged_kind kind)
{
    return proposals_note(device, kind) &&
           task_is_well(device, mls_group_merge(device->group->mls, kind), "processing a commit");
}

bool trail_key(struct device *device, uint64_t epoch, uint8_t *out_key)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        &device->database,
        "SELECT key FROM commits WHERE owner = ?1 AND epoch <= ?2 ORDER BY epoch DESC LIMIT 1",
        VALUES(owner_of(device->group), of_number(epoch)));
    bool is_kept =
        database_row(&device->database, row) && column_bytes(row, 0).size == CHANGE_KEY_BYTES;
    if (is_kept) {
        memcpy(out_key, column_bytes(row, 0).data, CHANGE_KEY_BYTES);
    }
    database_enough(row);
    return task_file_end(device) && is_kept;
}

bool trail_commit(struct device *device, uint64_t epoch, struct mls_buffer *out)
{
    *out = mls_buffer_of(memory_system());
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(&device->database, "SELECT body FROM commits WHERE owner = ?1 AND epoch = ?2",
                     VALUES(owner_of(device->group), of_number(epoch)));
    if (database_row(&device->database, row)) {
        mls_write_bytes(out, column_bytes(row, 0));
    }
    database_enough(row);
    if (out->failed) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for a commit");
    }
    return task_file_end(device) && mls_buffer_done(out).size > 0;
}

bool trail_is_missed(struct device *device)
{
    return has_row(device, "SELECT 1 FROM groups WHERE number = ?1 AND is_missed",
                   VALUES(owner_of(device->group)));
}

bool trail_missed_set(struct device *device, bool is_missed)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "UPDATE groups SET is_missed = ?2 WHERE number = ?1 AND is_missed != ?2",
                VALUES(owner_of(device->group), of_number(is_missed)));
    return task_file_end(device);
}

/* A welcome by the last resort opens any number of times, each time to the same sending keys; and
 * after a setback its epoch may lie ahead again. */
bool trail_is_new(struct device *device, const struct mls_group *joined)
{
    struct slice name = mls_group_authenticator(joined);
    crypto_generichash(device->joined_at, sizeof(device->joined_at), name.data, name.size, NULL, 0);
    return has_row(device, "SELECT 1 WHERE ?1 NOT IN welcomed",
                   VALUES(of_bytes(slice_of(device->joined_at, sizeof(device->joined_at)))));
}

/* ---- devices that were removed ---- */

/* Key and credential of each, for row_is_back. */
static sqlite3_stmt *removed_ask(struct device *device, bool is_barred)
{
    return database_ask(
        &device->database,
        "SELECT key, credential FROM removed WHERE conversation = ?1 AND is_barred = ?2",
        VALUES(of_id(&device->conversation), of_number(is_barred)));
}

static bool row_is_back(struct device *device, sqlite3_stmt *row)
{
    return group_has(device->group->mls, column_bytes(row, 1), column_bytes(row, 0));
}

/* They were let in again with no setback in between. */
static void returned_forget(struct device *device)
{
    sqlite3_stmt *row = removed_ask(device, false);
    while (database_row(&device->database, row)) {
        if (row_is_back(device, row)) {
            database_do(&device->database,
                        "DELETE FROM removed WHERE conversation = ?1 AND key = ?2",
                        VALUES(of_id(&device->conversation), of_bytes(column_bytes(row, 0))));
        }
    }
}

/* Before the next text the group is compared with its members, and with these users' rosters. */
static void group_outdate(struct device *device)
{
    database_do(&device->database,
                "UPDATE users SET looked_s = 0 WHERE name IN"
                " (SELECT user FROM removed WHERE conversation = ?1)",
                VALUES(of_id(&device->conversation)));
    database_do(&device->database, "UPDATE groups SET members_version = 0 WHERE number = ?1",
                VALUES(owner_of(device->group)));
    device->group->looked_s = 0;
    device->group->compare_again_s = 0;
}

bool trail_outdate(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    group_outdate(device);
    return task_file_end(device);
}

bool trail_bar(struct device *device, struct slice mark)
{
    struct database *database = &device->database;
    const struct value conversation = of_id(&device->conversation);
    database_begin(database, DATABASE_WRITE);
    if (mark.size > 0 && database_do(database,
                                     "INSERT INTO setbacks VALUES (?1, ?2)"
                                     " ON CONFLICT DO UPDATE SET mark = ?2 WHERE mark != ?2",
                                     VALUES(conversation, of_bytes(mark))) > 0) {
        database_do(database, "UPDATE removed SET is_barred = 1 WHERE conversation = ?1",
                    VALUES(conversation));
        /* An unlinking leaves no alert in a group that the nodes lack. */
        database_do(database, "UPDATE users SET looked_s = 0", NO_VALUES);
        database_do(
            database,
            "INSERT INTO notices (user, text, is_problem) SELECT ?1, ?2, 0"
            " WHERE ?2 NOT IN (SELECT text FROM notices)",
            VALUES(of_bytes(slice_of_text(device->user)),
                   of_text(
                       "is in a conversation of which the nodes have lost changes, as by a restore "
                       "from a backup: look at its members, and remove again who is back")));
        group_outdate(device);
    } else if (group_is_ours(device)) {
        returned_forget(device);
    }
    return task_file_end(device);
}

bool trail_is_barred(struct device *device, struct slice key)
{
    return has_row(device,
                   "SELECT 1 FROM removed WHERE conversation = ?1 AND key = ?2 AND is_barred",
                   VALUES(of_id(&device->conversation), of_bytes(key)));
}

bool trail_guard(struct device *device)
{
    char user[COLUMBA_NAME_MAX_BYTES + 1] = "";
    bool is_back = false;
    database_begin(&device->database, DATABASE_WRITE);
    sqlite3_stmt *row = removed_ask(device, true);
    while (!is_back && database_row(&device->database, row)) {
        is_back = row_is_back(device, row);
    }
    if (is_back) {
        struct slice name = credential_user(column_bytes(row, 1));
        if (name.size > 0) {
            memcpy(user, name.data, name.size);
        }
        database_enough(row);
        group_outdate(device);
    }
    if (task_file_end(device) && is_back) {
        task_fail(device, ERR_NOT_ALLOWED,
                  "the cluster was restored to an earlier state, and a removed device of %s could "
                  "read this: remove that member or unlink the device again, or confirm by adding "
                  "the member (secure add)",
                  user);
    }
    return !device->is_over;
}

bool trail_unbar(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "UPDATE removed SET is_barred = 0 WHERE conversation = ?1 AND is_barred",
                VALUES(of_id(&device->conversation)));
    return task_file_end(device);
}

bool trail_forgive(struct device *device, const char *user)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "DELETE FROM removed WHERE conversation = ?1 AND user = ?2",
                VALUES(of_id(&device->conversation), of_bytes(slice_of_text(user))));
    return task_file_end(device);
}
