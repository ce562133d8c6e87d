/*
 * In the device's file: how much it has refused of what nodes and members have shown it.
 */
#include <sodium.h>

#include "client/secure/device.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/refusal.h"

/* A device meets the same lie whenever it looks. So many of each kind are known again by a hash;
 * the newest has the count as its number. */
#define MARKS_MAX 256u
#define MARK_BYTES 16u

/* Inside a transaction. False: it was met before. */
static bool refusal_add(struct device *device, enum refusal kind, struct slice of,
                        struct slice what)
{
    struct database *database = &device->database;
    uint8_t mark[MARK_BYTES];
    crypto_generichash_state hash;
    crypto_generichash_init(&hash, NULL, 0, sizeof(mark));
    crypto_generichash_update(&hash, of.data, of.size);
    crypto_generichash_update(&hash, what.data, what.size);
    crypto_generichash_final(&hash, mark, sizeof(mark));
    const int added =
        database_do(database,
                    "INSERT OR IGNORE INTO refusals (kind, number, mark, at_s)"
                    " SELECT ?1, ifnull(max(number), 0) + 1, ?2, ?3 FROM refusals WHERE kind = ?1",
                    VALUES(of_number(kind), of_bytes(slice_of(mark, sizeof(mark))),
                           of_number(device->environment.now_s(NULL))));
    database_do(database,
                "DELETE FROM refusals WHERE kind = ?1 AND number <="
                " (SELECT max(number) FROM refusals WHERE kind = ?1) - ?2",
                VALUES(of_number(kind), of_number(MARKS_MAX)));
    return added > 0;
}

void refusal_count(struct device *device, enum refusal kind, struct slice of, struct slice what)
{
    database_begin(&device->database, DATABASE_WRITE);
    (void)refusal_add(device, kind, of, what);
    (void)database_end(&device->database);
}

void refusal_tell(struct device *device, enum refusal kind, const struct id *conversation,
                  const struct id *message, struct slice user, const char *text)
{
    /* Not the mark of refusal_count_message: a lesser lie about the message must not silence it. */
    const struct id both[] = {*conversation, *message};
    database_begin(&device->database, DATABASE_WRITE);
    if (refusal_add(device, kind, slice_of(both, sizeof(both)), user)) {
        known_notice_add(device, user, text, true);
    }
    (void)database_end(&device->database);
}

void refusal_count_message(struct device *device, enum refusal kind)
{
    refusal_count(device, kind, slice_of(device->conversation.bytes, ID_BYTES),
                  slice_of(device_task(device)->message.bytes, ID_BYTES));
}

void refusal_count_welcome(struct device *device, struct slice bytes)
{
    refusal_count(device, REFUSED_WELCOME, slice_of(device->conversation.bytes, ID_BYTES), bytes);
}

enum columba_error refusals_read(struct device *device, struct refusals *out)
{
    struct database *database = &device->database;
    *out = (struct refusals){.last_s = 0};
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database, "SELECT kind, max(number), max(at_s) FROM refusals GROUP BY kind", NO_VALUES);
    while (database_row(database, row)) {
        const uint64_t kind = column_number(row, 0), at_s = column_number(row, 2);
        if (kind < REFUSAL_KINDS) {
            out->counts[kind] = column_number(row, 1);
            out->last_s = at_s > out->last_s ? at_s : out->last_s;
        }
    }
    return database_end(database);
}
