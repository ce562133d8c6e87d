#include "client/secure/groups/audience.h"

#include "base/assert.h"
#include "client/runtime/library.h"

static struct value owner_of(const struct device *device)
{
    return of_number((uint64_t)device->group->number);
}

static uint64_t message_unix_ms(struct device *device)
{
    return columba_message_id_unix_ms(&device_task(device)->message);
}

/* Inside a transaction. A retry may have been encrypted in a later epoch than the copy that the
 * nodes kept, so the first one counts. False: it is not known in this group. */
static bool message_epoch(struct device *device, uint64_t *out_epoch)
{
    const struct id message = id_in(&device_task(device)->message);
    sqlite3_stmt *row =
        database_ask(&device->database,
                     "SELECT owner IS ?3, epoch FROM texts WHERE conversation = ?1 AND message = ?2"
                     " AND kind = ?4 ORDER BY owner, epoch LIMIT 1",
                     VALUES(of_id(&device->conversation), of_id(&message), owner_of(device),
                            of_number(TEXT_MESSAGE)));
    const bool is_known = database_row(&device->database, row) && column_number(row, 0) != 0;
    if (is_known) {
        *out_epoch = column_number(row, 1);
    }
    database_enough(row);
    return is_known;
}

/* Inside a transaction. Whether one of the statement's users is still in the group. */
static bool newcomer_exists(struct device *device, const char *sql, uint64_t after)
{
    bool exists = false;
    sqlite3_stmt *row =
        database_ask(&device->database, sql, VALUES(owner_of(device), of_number(after)));
    while (!exists && database_row(&device->database, row)) {
        exists = group_has_user(device->group->mls, column_bytes(row, 0));
    }
    database_enough(row);
    return exists;
}

/* A user who has left the member list since the comparison still has the epoch's keys, so each
 * user in the group must be listed. */
static void early_members_listed(struct device *device)
{
    struct mls_credential_view member;
    for (uint32_t leaf = 0; mls_group_next_member(device->group->mls, &leaf, &member); leaf++) {
        const struct slice user = credential_user(member.identity);
        if (!slice_equal(user, slice_of_text(device->user)) &&
            !names_have(&device->members, user)) {
            device->audience_known(device, true);
            return;
        }
    }
    device->audience_known(device, false);
}

void audience_check(struct device *device, audience_step known)
{
    const struct task *task = device_task(device);
    COLUMBA_ASSERT(task->kind == TEXT_EDIT || task->kind == TEXT_REACTION);
    COLUMBA_ASSERT(group_is_ours(device));
    if (task->kind == TEXT_REACTION && task->body.size == 0) {
        known(device, false); /* a withdrawal has no content, and must reach everybody */
        return;
    }
    uint64_t epoch = 0;
    database_begin(&device->database, DATABASE_READ);
    const bool has_epoch = message_epoch(device, &epoch);
    const bool has_newcomer =
        has_epoch
            ? newcomer_exists(device, "SELECT user FROM arrivals WHERE owner = ?1 AND epoch > ?2",
                              epoch)
            : newcomer_exists(device, "SELECT user FROM arrivals WHERE owner = ?1 AND at_s >= ?2",
                              message_unix_ms(device) / 1000);
    if (!task_file_end(device)) {
        return;
    }
    if (has_newcomer || has_epoch) {
        known(device, has_newcomer);
    } else {
        device->audience_known = known;
        members_list_until(device, message_unix_ms(device), early_members_listed);
    }
}
