/* A device's store in a folder of its own, beside the fake nodes of library_world.h. */
#ifndef COLUMBA_TESTS_UNIT_STORE_WORLD_H
#define COLUMBA_TESTS_UNIT_STORE_WORLD_H

#include "tests/unit/support/directory.h"
#include "tests/unit/client/support/library_world.h"

#include <sqlite3.h>

#include "columba_store.h"

static char folder[64];
static char path[96];
static struct columba_store *store;

static inline struct columba_store_new alices(void)
{
    return (struct columba_store_new){.path = path,
                                      .user = "alice",
                                      .device = "phone",
                                      .flags =
                                          COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE};
}

static inline struct columba_store *opened(struct columba_client *whose)
{
    struct columba_error_info error;
    const struct columba_store_new open = alices();
    struct columba_store *made = columba_store_open(whose, &open, &error);
    assert_string_equal(error.text, "");
    assert_non_null(made);
    return made;
}

static inline void file_begin(void)
{
    snprintf(folder, sizeof(folder), "%s/columba-store-XXXXXX", directory_temporary_short());
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/alice", folder);
}

static inline void file_end(void)
{
    static const char *const more[] = {"", "-wal", "-shm", "-lock"};
    char name[128];
    for (unsigned i = 0; i < 4; i++) {
        snprintf(name, sizeof(name), "%s%s", path, more[i]);
        unlink(name);
    }
    assert_int_equal(rmdir(folder), 0);
}

static inline void file_do(const char *sql)
{
    sqlite3 *file;
    assert_int_equal(sqlite3_open(path, &file), SQLITE_OK);
    assert_int_equal(sqlite3_exec(file, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(file);
}

static inline void store_begin(enum fake_fault fault)
{
    file_begin();
    begin(fault, NULL);
    store = opened(client);
}

static inline void store_end(void)
{
    columba_store_close(store);
    end();
    file_end();
}

static inline enum columba_error_code queue(const char *text, uint64_t *out_number)
{
    const struct columba_message_send send = {
        .to = "garden", .body = text, .body_bytes = strlen(text)};
    return columba_store_send(store, &send, out_number);
}

static inline struct columba_store_status status_now(void)
{
    struct columba_store_status status;
    columba_store_status_get(store, &status);
    return status;
}

static inline void send_all(void)
{
    for (unsigned turn = 0; status_now().queued > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
    }
}

/* The texts and marks of the garden's messages, oldest first. */
static inline const char *shown(struct columba_list *list)
{
    static const char marks[] = "<q?vdr!";
    static char text[1000];
    size_t size = 0;
    text[0] = '\0';
    columba_list_update(list, NULL);
    for (size_t row = columba_list_count(list); row-- > 0;) {
        const struct columba_stored_message *message = columba_list_message(list, row);
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%c ",
                                 (const char *)message->message.body, marks[message->state]);
    }
    return text;
}

static inline size_t found(const char *text)
{
    struct columba_list *list = columba_store_search(store, text, NULL, 0);
    columba_list_update(list, NULL);
    size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
}

static inline void bob_writes(unsigned count, bool is_told)
{
    static uint64_t unix_ms = 5000;
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    for (unsigned i = 0; i < count; i++) {
        uint8_t bytes[64];
        char text[16];
        snprintf(text, sizeof(text), "b%u", i);
        const struct id message = message_id_make(++unix_ms, i, &bob);
        const struct content content = {.type = CONTENT_TYPE_TEXT,
                                        .created_at_ms = unix_ms,
                                        .sender = slice_of_text("bob"),
                                        .body = slice_of_text(text)};
        content_encode(&content, bytes);
        (is_told ? fake_tell : fake_store)(node, &garden, &message,
                                           slice_of(bytes, content_size(&content)));
    }
}

static inline void garden_is_known(uint32_t unread)
{
    node->inbox[0] = (struct message_inbox_row){
        .conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
        .last = node->rows[node->row_count - 1].message,
        .unread = unread,
        .has_unread = true};
    snprintf(node->inbox_names[0], sizeof(node->inbox_names[0]), "garden");
    node->inbox_count = 1;
}

static inline void until(struct columba_list *list, size_t count)
{
    uint64_t patience_ms = fake_unix_ms() + 30000;
    while (columba_list_count(list) != count) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 1000);
        columba_list_update(list, NULL);
    }
}

/* The connection on which it waits for news ends with any other request. */
static inline void device_asks_again(void)
{
    node->fault = FAKE_CLOSES_ONCE;
    assert_int_equal(finish(columba_ping(client, NULL, NULL)), COLUMBA_ERROR_OK);
}

#endif
