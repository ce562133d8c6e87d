/*
 * Messages that the nodes have acknowledged to their sender, and keep from this device.
 *
 * A gap between a sender's keys proves nothing: attempts that failed, edits and reactions use them
 * too. So each message names the last one of its device that the nodes have acknowledged, and a
 * reader that has not given that one to its application awaits it: to have opened it is not enough,
 * as the nodes can make the page fail. Among honest nodes it comes soon, unless
 *
 *   it was not for this device    so it is awaited only behind one that was opened: of the same
 *                                 sender's device, since this one last came into the group
 *   it was deleted or hidden      which is signed: deletion.c
 *   its time was over             one with a lifetime is never named, others with the retention
 *                                 that they were sealed with
 *   it has come long ago          what is older than the file's memory of texts is not awaited
 */
#include <stdio.h>

#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/refusal.h"
#include "client/secure/messages/withheld.h"
#include "proto/content.h"

/* Of one look; the others come with the next. */
#define OVERDUE_MAX 64u

/* ---- the sender ---- */

void withheld_name_previous(struct device *device, struct label *label)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT last_sent, last_retention_s FROM groups WHERE number = ?1",
                     VALUES(of_number((uint64_t)device->group->number)));
    if (database_row(database, row)) {
        label->previous = column_id(row, 0);
        label->previous_retention_s = (uint32_t)column_number(row, 1);
    }
    database_enough(row);
    (void)database_end(database);
}

/* Where this is lost the next message names an earlier one, which is as true. */
void withheld_note_sent(struct device *device, bool is_echo)
{
    const struct task *task = device_task(device);
    if (task->kind != TEXT_MESSAGE || content_lifetime(task->body) != 0) {
        return;
    }
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "UPDATE groups SET last_sent = ?2, last_retention_s = ?3 WHERE conversation = ?1"
                " AND NOT (?4 AND ifnull(last_sent, x'') >= ?2)",
                VALUES(of_id(&device->conversation),
                       of_bytes(slice_of(task->message.bytes, ID_BYTES)),
                       of_number(task->retention_s), of_number(is_echo)));
    (void)database_end(&device->database);
}

/* ---- the reader ---- */

static bool may_be_gone(const struct label *label, uint64_t now_s)
{
    const uint64_t sent_s = message_id_unix_ms(&label->previous) / 1000;
    const uint64_t retention_s = label->previous_retention_s;
    const uint64_t kept_s =
        retention_s > 0 && retention_s < TEXTS_KEPT_S ? retention_s : TEXTS_KEPT_S;
    return sent_s + kept_s <= now_s + WITHHELD_AFTER_S;
}

void withheld_note_read(struct member_group *group, const struct task *task, struct slice sender,
                        const struct label *label)
{
    struct device *device = group->device;
    const struct value owner = of_number((uint64_t)group->number);
    const struct value key = of_bytes(sender);
    if (task->kind != TEXT_MESSAGE) {
        return;
    }
    /* One that is sent again keeps its id, and names a later one. */
    database_do(&device->database,
                "INSERT OR IGNORE INTO senders (owner, key, first) VALUES (?1, ?2, max(?3, ?4))",
                VALUES(owner, key, of_id(&label->message), of_id(&label->previous)));
    if (id_is_zero(&label->previous)) {
        return;
    }
    const uint64_t now_s = device->environment.now_s(NULL);
    if (!may_be_gone(label, now_s) &&
        database_do(&device->database,
                    "INSERT OR IGNORE INTO awaited (conversation, message, user, name, since_s)"
                    " SELECT ?3, ?4, ?5, ?6, ?7 FROM senders WHERE owner = ?1 AND key = ?2"
                    " AND first < ?4",
                    VALUES(owner, key, of_id(&device->conversation), of_id(&label->previous),
                           of_bytes(slice_of_text(task->from)),
                           of_text(task->told_name != NULL ? task->told_name : ""),
                           of_number(now_s))) > 0) {
        device->awaits_nothing = false;
    }
}

/* The row stays, without a user: the message may be named later, or again. */
void withheld_note_given(struct device *device, const struct id *conversation,
                         const struct id *message)
{
    database_do(&device->database, "REPLACE INTO awaited (conversation, message) VALUES (?1, ?2)",
                VALUES(of_id(conversation), of_id(message)));
}

enum columba_error withheld_settle(struct device *device, const struct id *conversation,
                                   const struct id *message)
{
    database_begin(&device->database, DATABASE_WRITE);
    withheld_note_given(device, conversation, message);
    return database_end(&device->database);
}

/* ---- what has not come ---- */

struct overdue {
    struct id conversation;
    struct id message;
    char user[NAME_MAX_BYTES + 1];
    char name[NAME_MAX_BYTES + 1];
};

static void column_copy(sqlite3_stmt *row, int column, char *out_name)
{
    const struct slice name = column_bytes(row, column);
    snprintf(out_name, NAME_MAX_BYTES + 1, "%.*s", (int)name.size,
             name.size > 0 ? (const char *)name.data : "");
}

/* False: there is none. */
static bool overdue_find(struct device *device, uint64_t now_s, struct overdue *out)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT conversation, message, user, name, since_s FROM awaited"
                     " WHERE user NOTNULL ORDER BY since_s LIMIT 1",
                     NO_VALUES);
    const bool is_there = database_row(database, row);
    const bool is_due = is_there && column_number(row, 4) + WITHHELD_AFTER_S <= now_s;
    if (is_due) {
        out->conversation = column_id(row, 0);
        out->message = column_id(row, 1);
        column_copy(row, 2, out->user);
        column_copy(row, 3, out->name);
    }
    database_enough(row);
    const bool is_well = database_end(database) == COLUMBA_OK;
    device->awaits_nothing = is_well && !is_there;
    return is_well && is_due;
}

void withheld_judge(struct device *device)
{
    char text[NAME_MAX_BYTES + 200];
    struct overdue it;
    for (unsigned i = 0; i < OVERDUE_MAX && !device->awaits_nothing; i++) {
        if (!overdue_find(device, device->environment.now_s(NULL), &it)) {
            return;
        }
        snprintf(text, sizeof(text),
                 "sent a message in %s that has not reached this device, although later ones have: "
                 "the nodes lost or withheld it. Ask for it again",
                 it.name[0] != '\0' ? it.name : "a conversation");
        refusal_tell(device, REFUSED_WITHHELD, &it.conversation, &it.message,
                     slice_of_text(it.user), text);
        (void)withheld_settle(device, &it.conversation,
                              &it.message); /* met again, it counts once */
    }
}
