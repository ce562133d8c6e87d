/* The garden of store_secure_world.h, with a node that lies. */
#ifndef COLUMBA_TESTS_SECRECY_WORLD_H
#define COLUMBA_TESTS_SECRECY_WORLD_H

#include "store_secure_world.h"

#include "proto/content.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_both, end_both)
#define TEST_LEAVING_PLAIN(name)                                                                   \
    cmocka_unit_test_setup_teardown(name, begin_leaving_plain, end_both)

static inline uint64_t newest_number(void)
{
    columba_list_update(alice.garden, NULL);
    return columba_list_message(alice.garden, 0)->number;
}

/* Among whatever else. */
static inline void alice_comes_to_see(const char *text)
{
    for (unsigned turn = 0; strstr(shown(alice.garden), text) == NULL; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
    }
}

struct bytes {
    uint8_t *data;
    size_t size;
};

static inline struct id id_of(const struct columba_id *message)
{
    struct id id;
    memcpy(id.bytes, message->bytes, ID_BYTES);
    return id;
}

/* The node shows these from now on. Returns what it showed before; the caller's. */
static inline struct bytes node_swaps(const struct columba_id *message, struct bytes content)
{
    const struct id id = id_of(message);
    pthread_mutex_lock(&node->lock);
    struct fake_row *row = (struct fake_row *)fake_row_of(node, &id);
    const struct bytes before = {row->content, row->size};
    row->content = content.data;
    row->size = content.size;
    pthread_mutex_unlock(&node->lock);
    return before;
}

static inline struct bytes forged(uint8_t type, const char *text)
{
    const struct content content = {.type = type,
                                    .created_at_ms = 1,
                                    .sender = slice_of_text("bob"),
                                    .body = slice_of_text(text),
                                    .media_url = slice_of_text("https://eve.example/"),
                                    .reply_to = message_id_make(1, 0, &(struct id){{1}})};
    const struct bytes bytes = {malloc(content_size(&content)), content_size(&content)};
    content_encode(&content, bytes.data);
    return bytes;
}

/* Past her store. */
static inline struct columba_id alice_sends(const char *text)
{
    const struct columba_message_send send = {
        .to = "garden", .body = text, .body_bytes = strlen(text)};
    struct columba_future *sent = columba_secure_send(alice.secure, &send, NULL);
    assert_int_equal(columba_future_wait(sent), COLUMBA_ERROR_OK);
    const struct columba_id id = columba_future_message(sent);
    columba_future_destroy(sent);
    return id;
}

static inline void bob_reacts(const struct columba_id *message)
{
    const struct columba_message_react react = {
        .conversation = "garden", .message = *message, .reaction = "yes"};
    ENDS(columba_secure_react(bob.secure, &react, NULL), OK);
}

/* Behind all that has happened so far. */
static inline const struct columba_message *first_message_shown(void)
{
    bob_says("end");
    alice_comes_to_see("end|");
    return &columba_list_message(alice.garden, 1)->message;
}

static inline const struct columba_session_event *bobs_next_event(void)
{
    while (page == NULL || columba_future_session(page)->count == 0) {
        columba_future_destroy(page);
        page = columba_session_next(bob.session, NULL);
        assert_int_equal(columba_future_wait(page), COLUMBA_ERROR_OK);
    }
    return &columba_future_session(page)->events[0];
}

/* Lives until the next call. */
static inline const struct columba_session_event *bob_gets(enum columba_session_event_type type)
{
    for (unsigned pages = 0; page == NULL || next == columba_future_session(page)->count; pages++) {
        assert_true(pages < 20);
        columba_future_destroy(page);
        page = columba_session_next(bob.session, NULL);
        assert_int_equal(columba_future_wait(page), COLUMBA_ERROR_OK);
        next = 0;
    }
    const struct columba_session_event *event = &columba_future_session(page)->events[next++];
    assert_int_equal(event->type, type);
    return event;
}

static inline void node_says_deleted(const struct columba_id *message, const char *by)
{
    const struct id id = id_of(message);
    pthread_mutex_lock(&node->lock);
    strcpy(((struct fake_row *)fake_row_of(node, &id))->deleted_sender, by);
    pthread_mutex_unlock(&node->lock);
}

static inline void bob_edits(const struct columba_id *message, const char *text)
{
    const struct columba_message_edit edit = {
        .conversation = "garden", .message = *message, .body = text, .body_bytes = strlen(text)};
    ENDS(columba_secure_edit(bob.secure, &edit, NULL), OK);
}

static inline bool alice_is_put_off(struct fake_node *whose, const struct message *request,
                                    struct message *answer)
{
    const struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}};
    return (request->type == MESSAGE_SEND &&
            message_id_is_of_sender(&request->send.message, &user)) ||
           group_answer(whose, request, answer);
}

/* What the node says of a row from now on, wherever it shows it. */
static void (*_Atomic row_lie)(struct message_history_row *row);

static inline bool rows_lie(struct fake_node *whose, const struct message *request,
                            struct message *answer)
{
    const bool is_history = request->type == MESSAGE_HISTORY_READ;
    if (is_history) {
        *answer = fake_history(whose, &request->history_read);
    } else if (request->type == MESSAGE_SYNC) {
        *answer = group_sync(whose, &request->sync);
    } else {
        return group_answer(whose, request, answer);
    }
    const struct message_history_row *rows =
        is_history ? answer->history.rows : answer->sync_events.rows;
    for (uint32_t i = 0;
         i < (is_history ? answer->history.row_count : answer->sync_events.row_count); i++) {
        row_lie((struct message_history_row *)&rows[i]);
    }
    return true;
}

static inline void alice_closes(void)
{
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    alice.garden = NULL;
    alice.store = NULL;
}

/* Her keys stay, and the nodes go on from where she was. */
static inline void alice_loses_her_store(void)
{
    char command[200];
    alice_closes();
    snprintf(command, sizeof(command), "rm -f %s/phone %s/phone-*", folder, folder);
    assert_int_equal(system(command), 0);
}

static inline void laptop_is_linked(void)
{
    laptop = device_of("alice", "laptop");
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    ENDS(columba_secure_link(alice.secure, "laptop", columba_future_secure_person(own)->digits,
                             NULL),
         OK);
    columba_future_destroy(own);
}

/* The other files of test_secure_calls. */
int test_secure_calls_pages(void);
int test_secure_calls_people(void);

static inline void alice_begins_anew(void)
{
    alice_closes();
    leaves_plain = true;
    store_open(&alice);
    leaves_plain = false;
}

#endif
