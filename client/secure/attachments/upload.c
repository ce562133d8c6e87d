/*
 * In the device's file: files that are not yet all where they are put to.
 */
#include "client/files/attachment.h"
#include "client/secure/file.h"

enum columba_error file_upload(struct device *device, struct attachment *attachment,
                               const char *place, bool *out_is_new)
{
    struct database *database = &device->database;
    const struct value hash =
        of_bytes(slice_of(attachment->about.hash, sizeof(attachment->about.hash)));
    const struct value where = of_text(place == NULL ? "" : place);
    const struct slice key = slice_of(attachment->key, sizeof(attachment->key));
    database_begin(database, DATABASE_MAKE_SURE);
    sqlite3_stmt *statement =
        database_ask(database, "SELECT id, key FROM uploads WHERE hash = ?1 AND place = ?2",
                     VALUES(hash, where));
    *out_is_new = !database_row(database, statement) || column_bytes(statement, 1).size != key.size;
    if (*out_is_new) {
        attachment_make_new(attachment);
    } else {
        attachment->id = column_id(statement, 0);
        memcpy(attachment->key, column_bytes(statement, 1).data, key.size);
    }
    database_enough(statement);
    if (*out_is_new) {
        database_do(database, "INSERT INTO uploads (id, hash, place, key) VALUES (?1, ?2, ?3, ?4)",
                    VALUES(of_id(&attachment->id), hash, where, of_bytes(key)));
    }
    return database_end(database);
}

enum columba_error file_upload_done(struct device *device, const struct id *id)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "DELETE FROM uploads WHERE id = ?1", VALUES(of_id(id)));
    return database_end(&device->database);
}
