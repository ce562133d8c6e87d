#include "client/secure/messages/envelope.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/content.h"

/* In texts.kind, beside TEXT_MESSAGE and the others. */
#define KIND "255"

static struct value message_of(const struct task *task)
{
    return of_bytes(slice_of(task->message.bytes, ID_BYTES));
}

static void row_delete(struct device *device, const struct task *task)
{
    database_do(&device->database,
                "DELETE FROM texts WHERE conversation = ?1 AND message = ?2 AND kind = " KIND,
                VALUES(of_id(&device->conversation), message_of(task)));
}

static bool is_bare(const struct content *content)
{
    return content->type == CONTENT_TYPE_TEXT && content->media_url.size == 0 &&
           content->mentions.size == 0 && !content->mentions_everybody;
}

void envelope_keep(struct device *device, const struct task *task, struct slice body)
{
    struct content content;
    if (task->kind == TEXT_REACTION || content_decode(body, &content) != COLUMBA_OK ||
        !slice_equal(content.sender, slice_of_text(device->user))) {
        return;
    }
    if (task->kind == TEXT_EDIT) {
        row_delete(device, task);
    }
    if (is_bare(&content)) {
        return;
    }
    uint8_t bytes[CONTENT_ENVELOPE_MAX_BYTES];
    content.body = slice_of(NULL, 0);
    const size_t size = content_size(&content);
    COLUMBA_ASSERT(size <= sizeof(bytes));
    content_encode(&content, bytes);
    database_do(
        &device->database,
        "INSERT INTO texts (conversation, message, seal, body, kind, retention_s, over_s)"
        " VALUES (?1, ?2, x'', ?3, " KIND ", 0, 0) ON CONFLICT DO NOTHING",
        VALUES(of_id(&device->conversation), message_of(task), of_bytes(slice_of(bytes, size))));
    sodium_memzero(bytes, size); /* an attachment's URL has its key */
}

bool envelope_forget(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    row_delete(device, device_task(device));
    database_do(&device->database,
                "UPDATE texts SET secret = NULL WHERE conversation = ?1 AND message = ?2",
                VALUES(of_id(&device->conversation), message_of(device_task(device))));
    return task_file_end(device);
}

/* Leaves `out_old` as it is if the message is bare. False: the task has failed. */
static bool envelope_read(struct device *device, struct content *out_old)
{
    const struct task *task = device_task(device);
    struct database *database = &device->database;
    struct slice bytes = slice_of(NULL, 0);
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database,
        "SELECT iif(kind = " KIND ", body, x'') FROM texts WHERE conversation = ?1"
        " AND message = ?2 AND kind != ?3 ORDER BY kind DESC LIMIT 1",
        VALUES(of_id(&device->conversation), message_of(task), of_number(TEXT_REACTION)));
    const bool is_known = database_row(database, statement);
    if (is_known && arena_copy(&device->arena, column_bytes(statement, 0), &bytes) != 0) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    database_enough(statement);
    if (!task_file_end(device)) {
        return false;
    }
    const struct id message = id_in(&task->message);
    const struct id user = id_of_name(ID_USER, slice_of_text(device->user));
    if (!is_known && task->keeps.medium && message_id_is_of_sender(&message, &user)) {
        task_fail(device, ERR_UNKNOWN_MESSAGE,
                  "this device has not decrypted the message, or it is over 35 days old, so the "
                  "edit could drop an attachment: give the media URL, or \"\" for none");
        return false;
    }
    (void)content_decode(bytes, out_old);
    return true;
}

bool envelope_restore(struct device *device)
{
    struct task *task = device_task(device);
    struct content old = {.type = CONTENT_TYPE_TEXT};
    struct content edit;
    if (!task->keeps.type && !task->keeps.medium && !task->keeps.mentions) {
        return true;
    }
    const enum columba_error error = content_decode(task->body, &edit);
    COLUMBA_ASSERT(task->kind == TEXT_EDIT && error == COLUMBA_OK);
    if (!envelope_read(device, &old)) {
        return false;
    }
    if (task->keeps.type) {
        edit.type = old.type;
    }
    if (task->keeps.medium) {
        edit.media_url = old.media_url;
        edit.media_bytes = old.media_bytes;
        edit.media_hash = old.media_hash;
    }
    if (task->keeps.mentions) {
        edit.mentions = old.mentions;
        edit.mentions_everybody = old.mentions_everybody;
    }
    uint8_t *bytes = task_allocate(device, content_size(&edit));
    if (bytes != NULL) {
        content_encode(&edit, bytes);
        task->body = slice_of(bytes, content_size(&edit));
    }
    return bytes != NULL;
}
