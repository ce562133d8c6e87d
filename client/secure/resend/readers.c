#include "client/secure/resend/readers.h"

#include "base/assert.h"
#include "client/runtime/library.h"

bool readers_note_members(struct device *device, const struct names *members)
{
    struct database *database = &device->database;
    const struct value conversation = of_id(&device->conversation);
    database_begin(database, DATABASE_WRITE);
    sqlite3_stmt *row = database_ask(database, "SELECT user FROM readers WHERE conversation = ?1",
                                     VALUES(conversation));
    while (database_row(database, row)) {
        if (!names_have(members, column_bytes(row, 0))) {
            database_do(database, "DELETE FROM readers WHERE conversation = ?1 AND user = ?2",
                        VALUES(conversation, of_bytes(column_bytes(row, 0))));
        }
    }
    for (size_t i = 0; i < members->count; i++) {
        database_do(database, "INSERT OR IGNORE INTO readers SELECT ?1, ?2, uses FROM owner",
                    VALUES(conversation, of_bytes(slice_of_text(members->names[i]))));
    }
    return task_file_end(device);
}

void readers_note_former_keys(struct device *device, struct slice user, const struct roster *former)
{
    uint8_t room[ROSTER_DEVICES_MAX * ROSTER_KEY_BYTES];
    struct writer keys = writer_of(room, sizeof(room));
    for (size_t i = 0; i < former->device_count; i++) {
        writer_bytes(&keys, former->devices[i].key);
    }
    COLUMBA_ASSERT(!keys.failed);
    /* Of several changes between two texts, the first has the keys that the earlier text saw. */
    database_do(&device->database,
                "INSERT OR IGNORE INTO former_keys SELECT ?1, uses, ?2 FROM owner",
                VALUES(of_bytes(user), of_bytes(writer_done(&keys))));
}

bool readers_sent_text(struct device *device, struct sent_text *out_text)
{
    struct database *database = &device->database;
    const struct id message = id_in(&device_task(device)->message);
    *out_text = (struct sent_text){};
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT number, state FROM texts WHERE conversation = ?1 AND message = ?2"
                     " AND number NOTNULL AND kind = 0 ORDER BY state = 0, number",
                     VALUES(of_id(&device->conversation), of_id(&message)));
    if (database_row(database, row)) {
        *out_text = (struct sent_text){.number = column_number(row, 0),
                                       .is_echoed = column_number(row, 1) != 0};
    }
    database_enough(row);
    return task_file_end(device);
}

bool readers_have_user(struct device *device, struct slice user, uint64_t number)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database, "SELECT 1 FROM readers WHERE conversation = ?1 AND user = ?2 AND since < ?3",
        VALUES(of_id(&device->conversation), of_bytes(user), of_number(number)));
    const bool has = database_row(database, row);
    database_enough(row);
    return task_file_end(device) && has;
}

static bool keys_have(struct slice keys, struct slice key)
{
    for (struct reader reader = reader_of(keys); reader_left(&reader) >= ROSTER_KEY_BYTES;) {
        if (slice_equal(reader_bytes(&reader, ROSTER_KEY_BYTES), key)) {
            return true;
        }
    }
    return false;
}

/* Without former keys the list is as it was, or is the first that the user has had. A device that
 * the sender had not seen yet counts if a reader had linked it by then. That time is the linking
 * device's word, which is good only while that device is listed. */
bool readers_have_device(struct device *device, struct slice user, const struct roster *roster,
                         const struct roster_act *listed, uint64_t number, uint64_t sent_ms)
{
    struct database *database = &device->database;
    COLUMBA_ASSERT(number > 0);
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database, "SELECT keys FROM former_keys WHERE user = ?1 AND until >= ?2 ORDER BY until",
        VALUES(of_bytes(user), of_number(number)));
    bool has = true;
    if (database_row(database, row)) {
        const struct slice keys = column_bytes(row, 0);
        has = keys_have(keys, listed->key) ||
              (listed->kind == ROSTER_ADD && listed->at_ms <= sent_ms &&
               keys_have(keys, listed->by) && roster_find_key(roster, listed->by) != nullptr);
    }
    database_enough(row);
    return task_file_end(device) && has;
}

bool readers_have_lost(struct device *device, struct slice key)
{
    struct database *database = &device->database;
    COLUMBA_ASSERT(device->group != nullptr);
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database, "SELECT is_barred, credential FROM removed WHERE conversation = ?1 AND key = ?2",
        VALUES(of_id(&device->conversation), of_bytes(key)));
    const bool is_out =
        database_row(database, row) &&
        (column_number(row, 0) != 0 || !group_has(device->group->mls, column_bytes(row, 1), key));
    database_enough(row);
    return task_file_end(device) && is_out;
}
