/*
 * Late messages get a new id (node/core/request/send_late.h), and are encrypted again for it. Nodes
 * that lie about lateness then hold two valid ciphertexts, so readers accept only one of them.
 *
 * 1. All copies have the same *origin*, the first id. A move changes only the time of the id, and
 *    the encrypted content keeps the first time as created_at_ms.
 * 2. A reader accepts one id for each origin and sending device. `texts` records messages that have
 *    not moved, and `moved` the others, permanently.
 * 3. `texts` is pruned. `forgotten` has each device's newest pruned id, and a reader rejects moved
 *    messages with an origin up to that. Senders do not move a message that this could hit.
 * 4. Versions before 0.3 would accept every copy. Unless each leaf of the group lists
 *    MOVES_EXTENSION, a message therefore moves only if it has never been encrypted under its id.
 */
#include "base/assert.h"
#include "client/mls/group/support.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/handover.h"
#include "client/secure/job.h"
#include "proto/content.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)
/* Leaves a reader the nodes' 30 days to fetch the message, before it prunes the later ones. */
#define OVERTAKEN_MAX_MS (4 * DAY_MS)

static bool has_row(struct database *database, const char *sql, const struct value *values)
{
    sqlite3_stmt *statement = database_ask(database, sql, values);
    const bool is_there = database_row(database, statement);
    database_enough(statement);
    return is_there;
}

/* ---- the sender ---- */

bool moves_are_unannounced(struct device *device)
{
    if (!group_is_ours(device)) {
        return false;
    }
    const struct mls_group *group = device->group->mls;
    const uint32_t own = mls_group_own_leaf(group);
    return !mls_group_member_supports(group, own, MOVES_EXTENSION) ||
           !mls_group_member_supports(group, own, JOINS_EXTENSION);
}

static bool is_overtaken(struct device *device, const struct id *message)
{
    return has_row(&device->database,
                   "SELECT 1 FROM texts WHERE conversation = ?1 AND message > ?2 AND sender = x''"
                   " AND kind = 0 UNION ALL SELECT 1 FROM forgotten WHERE conversation = ?1"
                   " AND sender = x'' AND newest > ?2",
                   VALUES(of_id(&device->conversation), of_id(message)));
}

static bool may_have_left(struct device *device, const struct id *conversation,
                          const struct id *message)
{
    return has_row(&device->database,
                   "SELECT 1 FROM texts WHERE conversation = ?1 AND message = ?2"
                   " UNION ALL SELECT 1 FROM forgotten WHERE conversation = ?1 AND sender = x''"
                   " AND newest >= ?2 UNION ALL SELECT 1 FROM owner WHERE was_restored",
                   VALUES(of_id(conversation), of_id(message)));
}

bool secure_may_have_sent(struct columba_secure *secure, const struct id *conversation,
                          const struct id *message)
{
    struct device *device = secure->device;
    list_for_each(link, &device->tasks)
    {
        const struct task *task = container_of(link, struct task, link);
        if (memcmp(task->message.bytes, message->bytes, ID_BYTES) == 0) {
            return true;
        }
    }
    database_begin(&device->database, DATABASE_READ);
    const bool has_left = may_have_left(device, conversation, message);
    return database_end(&device->database) != COLUMBA_OK || has_left;
}

bool moves_prepare(struct device *device)
{
    struct task *task = device_task(device);
    if (!task_may_move(task)) {
        return true;
    }
    COLUMBA_ASSERT(task->kind == TEXT_MESSAGE);
    const struct id message = id_in(&task->message);
    const uint64_t made_ms = message_id_unix_ms(&message);
    bool is_too_old = false;
    bool is_late_and_unsent = false;
    if (made_ms + task->move_after_ms < device->unix_ms) {
        database_begin(&device->database, DATABASE_READ);
        is_too_old = made_ms + OVERTAKEN_MAX_MS < device->unix_ms && is_overtaken(device, &message);
        is_late_and_unsent =
            task->is_queued && !may_have_left(device, &device->conversation, &message);
        if (!task_file_end(device)) {
            return false;
        }
    }
    if (!is_too_old && group_supports(device->group->mls, MOVES_EXTENSION)) {
        return true;
    }
    if (!is_too_old && is_late_and_unsent) {
        task_fail(device, ERR_TOO_LATE, "%s", error_text(ERR_TOO_LATE));
        return false;
    }
    task->move_after_ms = SEND_FOLLOWS_MOVES;
    return true;
}

bool task_may_move(const struct task *task)
{
    return task->move_after_ms != 0 && task->move_after_ms != SEND_FOLLOWS_MOVES;
}

enum columba_error moves_abandon(struct device *device, const struct task *task)
{
    const struct id message = id_in(&task->message);
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "DELETE FROM texts WHERE conversation = ?1 AND message = ?2 AND state = 0",
                VALUES(of_id(&task->conversation_id), of_id(&message)));
    return database_end(&device->database);
}

/* ---- the reader ---- */

static struct id origin_of(const struct id *message, struct slice bytes)
{
    struct content content;
    if (content_decode(bytes, &content) != COLUMBA_OK || content.created_at_ms == 0) {
        return *message;
    }
    const struct id sender = id_of_name(ID_USER, content.sender);
    return message_id_at(message, content.created_at_ms, &sender);
}

bool moves_accept(struct device *device, const struct task *task)
{
    COLUMBA_ASSERT(task->kind == TEXT_MESSAGE);
    struct database *database = &device->database;
    const struct id message = id_in(&task->message);
    const struct id origin = origin_of(&message, task->body);
    const struct value *values = VALUES(of_id(&device->conversation), of_bytes(device->sender),
                                        of_id(&origin), of_id(&message));
    if (id_equal(&origin, &message)) {
        return !has_row(database,
                        "SELECT 1 FROM moved WHERE conversation = ?1 AND sender = ?2"
                        " AND origin = ?3 AND message != ?4",
                        values);
    }
    database_do(database,
                "INSERT OR IGNORE INTO moved (conversation, sender, origin, message)"
                " SELECT ?1, ?2, ?3, ?4 WHERE NOT EXISTS (SELECT 1 FROM texts"
                " WHERE conversation = ?1 AND sender = ?2 AND message = ?3 AND kind = 0"
                " AND (sender != x'' OR state != 0)) AND NOT EXISTS (SELECT 1 FROM forgotten"
                " WHERE conversation = ?1 AND sender = ?2 AND newest >= ?3 AND sender != x'')",
                values);
    return has_row(database,
                   "SELECT 1 FROM moved WHERE conversation = ?1 AND sender = ?2"
                   " AND origin = ?3 AND message = ?4",
                   values);
}

void moves_note_pruning(struct device *device, const struct id *before)
{
    database_do(&device->database,
                "INSERT INTO forgotten (conversation, sender, newest)"
                " SELECT conversation, sender, max(message) FROM texts"
                " WHERE message < ?1 AND kind = 0 AND sender NOTNULL GROUP BY conversation, sender"
                " ON CONFLICT DO UPDATE SET newest = max(newest, excluded.newest)",
                VALUES(of_id(before)));
}
