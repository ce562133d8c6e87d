#include "client/secure/groups/unvouched.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/runtime/library.h"
#include "client/secure/device_lists/known.h"

bool unvouched_has(struct device *device, struct slice key)
{
    sqlite3_stmt *row = database_ask(&device->database,
                                     "SELECT 1 FROM unvouched WHERE conversation = ?1 AND key = ?2",
                                     VALUES(of_id(&device->conversation), of_bytes(key)));
    const bool has = database_row(&device->database, row);
    database_enough(row);
    return has;
}

/* A sender checks that its epoch is current. So a later message in an earlier epoch than the text's
 * shows that the text was written later too, whatever its id says. */
bool unvouched_wrote_before(struct device *device, struct slice key, uint64_t unix_ms)
{
    const struct id message = id_in(&device_task(device)->message);
    struct id bound = {{0}};
    bytes_put_u64_be(bound.bytes, unix_ms << 16); /* an id begins with its time, in 48 bits */
    sqlite3_stmt *row = database_ask(
        &device->database,
        "SELECT 1 FROM unvouched WHERE conversation = ?1 AND key = ?2 AND NOT has_returned"
        " AND ?3 < ?4 AND NOT EXISTS (SELECT 1 FROM texts AS own JOIN texts AS later"
        " USING (conversation, owner) WHERE conversation = ?1 AND own.message = ?3"
        " AND own.sender = ?2 AND later.message >= ?4 AND later.epoch < own.epoch)",
        VALUES(of_id(&device->conversation), of_bytes(key), of_id(&message), of_id(&bound)));
    const bool is_earlier = database_row(&device->database, row);
    database_enough(row);
    return is_earlier;
}

static bool conversation_has_marks(struct device *device)
{
    sqlite3_stmt *row =
        database_ask(&device->database, "SELECT 1 FROM unvouched WHERE conversation = ?1",
                     VALUES(of_id(&device->conversation)));
    const bool has = database_row(&device->database, row);
    database_enough(row);
    return has;
}

/* A key that was removed while its user stayed in the group had been unlinked by then. `group`
 * is from before the key entered; nullptr: that is not known. */
static void member_mark(struct device *device, const struct mls_group *group,
                        const struct mls_credential_view *member)
{
    database_do(&device->database,
                "INSERT INTO unvouched VALUES (?1, ?2,"
                " ?3 AND EXISTS (SELECT 1 FROM removed WHERE conversation = ?1 AND key = ?2))"
                " ON CONFLICT DO UPDATE SET has_returned = has_returned OR excluded.has_returned",
                VALUES(of_id(&device->conversation), of_bytes(member->signature_key),
                       of_number(group == nullptr ||
                                 group_has_user(group, credential_user(member->identity)))));
    database_do(&device->database, "UPDATE users SET looked_s = 0 WHERE name = ?1",
                VALUES(of_bytes(credential_user(member->identity))));
}

/* The users that a commit brings. One notice stands for all, so that a commit cannot flood. */
struct entrants {
    struct slice first;
    bool has_others;
};

static void entrants_add(struct entrants *entrants, const struct mls_group *group,
                         struct slice user)
{
    if (entrants->has_others || user.size == 0 || slice_equal(user, entrants->first) ||
        group_has_user(group, user)) {
        return;
    }
    if (entrants->first.size == 0) {
        entrants->first = user;
    } else {
        entrants->has_others = true;
    }
}

/* The nodes can hide a member and the event of its joining, but not the commit that it needs. */
static void entrants_report(struct device *device, const struct entrants *entrants)
{
    char text[128];
    if (entrants->first.size == 0) {
        return;
    }
    snprintf(text, sizeof(text),
             "has joined one of your encrypted conversations%s, admitted by the server",
             entrants->has_others ? " with others" : "");
    known_notice_add(device, entrants->first, text, false);
}

bool unvouched_mark_staged(struct device *device)
{
    const struct mls_group *group = device->group->mls;
    struct mls_staged_view staged;
    struct mls_credential_view member;
    const enum mls_error error = mls_group_look_at_staged(group, MLS_STAGED_RECEIVED, &staged);
    COLUMBA_ASSERT(error == MLS_OK);
    if (staged.sender != MLS_FROM_NEW_MEMBER &&
        !unvouched_has(device, staged.before.signature_key)) {
        return false;
    }
    bool has_marked = false;
    struct entrants entrants = {.has_others = false};
    for (uint32_t leaf = 0;
         mls_group_next_staged_member(group, MLS_STAGED_RECEIVED, &leaf, &member); leaf++) {
        if (!group_leaf_holds(group, leaf, &member)) {
            member_mark(device, group, &member);
            entrants_add(&entrants, group, credential_user(member.identity));
            has_marked = true;
        }
    }
    entrants_report(device, &entrants);
    return has_marked;
}

bool unvouched_mark_all(struct device *device, const struct mls_group *group, bool is_welcomed)
{
    struct mls_credential_view member;
    database_begin(&device->database, DATABASE_WRITE);
    const bool is_due = !is_welcomed || conversation_has_marks(device);
    for (uint32_t leaf = 0; is_due && mls_group_next_member(group, &leaf, &member); leaf++) {
        if (leaf != mls_group_own_leaf(group)) {
            member_mark(device, nullptr, &member);
        }
    }
    return task_file_end(device);
}

/* A key that was removed keeps its mark, for its messages that have not been read yet. */
bool unvouched_clear(struct device *device)
{
    struct mls_credential_view member;
    database_begin(&device->database, DATABASE_WRITE);
    const bool has_marks = conversation_has_marks(device);
    for (uint32_t leaf = 0; has_marks && mls_group_next_member(device->group->mls, &leaf, &member);
         leaf++) {
        database_do(&device->database, "DELETE FROM unvouched WHERE conversation = ?1 AND key = ?2",
                    VALUES(of_id(&device->conversation), of_bytes(member.signature_key)));
    }
    return task_file_end(device);
}
