/* What the tests of the library share: a client, a node with real sockets that it talks to, and the
 * calls that most of them make. */
#ifndef COLUMBA_TESTS_LIBRARY_WORLD_H
#define COLUMBA_TESTS_LIBRARY_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "columba.h"
#include "fake_node.h"
#include "proto/request.h"

static struct fake_node *node;
static struct columba_client *client;

static inline struct columba_client *client_to(uint16_t port, const uint8_t *key)
{
    char contact[32];
    struct columba_error_info error;
    struct columba_options *options = columba_options_create();
    assert_non_null(options);
    unsetenv("COLUMBA_IDENTITY"); /* of the shell that runs the test */
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", port);
    assert_int_equal(columba_options_set_contacts(options, contact), COLUMBA_ERROR_OK);
    if (key != NULL) {
        assert_int_equal(columba_options_set_key(options, key), COLUMBA_ERROR_OK);
    }
    struct columba_client *made = columba_client_create(options, &error);
    columba_options_destroy(options);
    assert_non_null(made);
    return made;
}

static inline void end(void)
{
    columba_client_destroy(client);
    fake_stop(node);
}

static inline struct columba_future *send_text(const char *text)
{
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = text, .body_bytes = strlen(text)};
    return columba_send(client, &send, NULL);
}

static inline enum columba_error_code finish(struct columba_future *future)
{
    enum columba_error_code code = columba_future_wait(future);
    columba_future_destroy(future);
    return code;
}

/* A client that has not reached its node yet. */
static inline void begin_unconnected(enum fake_fault fault, const uint8_t *key)
{
    node = fake_start(fault);
    client = client_to(node->port, key);
}

/* One that has, where its node lets it: messages have ids from the start. */
static inline void begin(enum fake_fault fault, const uint8_t *key)
{
    begin_unconnected(fault, key);
    if (fault == FAKE_WELL) {
        assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
    }
}

static inline struct columba_future *read_garden(void)
{
    const struct columba_history_read read = {.conversation = "garden"};
    return columba_history(client, &read, NULL);
}

static inline bool was_heard(const char *text)
{
    pthread_mutex_lock(&node->lock);
    bool was = memmem(node->heard, node->heard_bytes, text, strlen(text)) != NULL;
    pthread_mutex_unlock(&node->lock);
    return was;
}

static const uint8_t key_one[COLUMBA_KEY_BYTES] = {1};
static const uint8_t key_two[COLUMBA_KEY_BYTES] = {2};

/* A node's script: who asks has alice's identity, and no conversation is there before it is made.
 */
static inline bool for_alice_alone(struct fake_node *whose, const struct message *request,
                                   struct message *answer)
{
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    enum columba_error error = COLUMBA_OK;
    if (!request_may(request, &alice)) {
        error = ERR_FORBIDDEN;
    } else if (request->type == MESSAGE_SEND && whose->asked[MESSAGE_CONVERSATION_CREATE] == 0) {
        error = ERR_UNKNOWN_CONVERSATION;
    }
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = error}};
    return error != COLUMBA_OK;
}

static inline void refused_as_invalid(struct columba_future *future)
{
    assert_non_null(future);
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_INVALID);
    assert_true(strlen(columba_future_error(future)->text) > 0);
    columba_future_destroy(future);
}

static inline void every_call_refused_for(struct columba_client *whose)
{
    const struct columba_message_send send = {.from = "alice", .to = "garden"};
    const struct columba_message_edit edit = {.from = "alice", .conversation = "garden"};
    const struct columba_message_delete delete_ = {.from = "alice", .conversation = "garden"};
    const struct columba_message_react react = {.from = "alice", .conversation = "garden"};
    const struct columba_message_column column = {
        .from = "alice", .conversation = "garden", .name = "seen"};
    const struct columba_message_pin pin = {.from = "alice", .conversation = "garden"};
    const struct columba_conversation_new create = {.name = "garden"};
    const struct columba_conversation_change change = {.conversation = "garden", .title = "g"};
    const struct columba_history_read history = {.conversation = "garden"};
    const struct columba_members_read members = {.conversation = "garden"};
    const char *const bob[] = {"bob"};
    const struct columba_members_change who = {
        .conversation = "garden", .members = bob, .member_count = 1};
    const struct columba_inbox_read inbox = {.user = "alice"};
    const struct columba_inbox_choice choice = {
        .user = "alice", .conversation = "garden", .set = COLUMBA_INBOX_SET_PINNED};
    const struct columba_session_new device = {.user = "alice", .device = "phone"};
    const struct columba_id id = columba_message_id_make(5, 5, "alice");
    struct columba_error_info error;
    refused_as_invalid(columba_connect(whose, NULL));
    refused_as_invalid(columba_ping(whose, NULL, NULL));
    refused_as_invalid(columba_send(whose, &send, NULL));
    refused_as_invalid(columba_edit(whose, &edit, NULL));
    refused_as_invalid(columba_delete(whose, &delete_, NULL));
    refused_as_invalid(columba_react(whose, &react, NULL));
    refused_as_invalid(columba_set_column(whose, &column, NULL));
    refused_as_invalid(columba_pin(whose, &pin, NULL));
    refused_as_invalid(columba_conversation_create(whose, &create, NULL));
    refused_as_invalid(columba_conversation_set(whose, &change, NULL));
    refused_as_invalid(columba_conversation_get(whose, "garden", NULL));
    refused_as_invalid(columba_members(whose, &members, NULL));
    refused_as_invalid(columba_members_add(whose, &who, NULL));
    refused_as_invalid(columba_members_remove(whose, &who, NULL));
    refused_as_invalid(columba_members_set_role(whose, &who, NULL));
    refused_as_invalid(columba_history(whose, &history, NULL));
    refused_as_invalid(columba_inbox(whose, &inbox, NULL));
    refused_as_invalid(columba_inbox_set(whose, &choice, NULL));
    refused_as_invalid(columba_mark_read(whose, "alice", "garden", NULL, NULL));
    refused_as_invalid(columba_receipts(whose, "garden", NULL, NULL));
    refused_as_invalid(columba_mark_delivered(whose, "alice", "garden", &id, NULL));
    refused_as_invalid(columba_presence_get(whose, "alice", NULL));
    refused_as_invalid(columba_devices(whose, "alice", NULL));
    refused_as_invalid(columba_device_unlink(whose, "alice", "phone", NULL));
    refused_as_invalid(columba_device_set_push(whose, "alice", "phone", "token", NULL));
    refused_as_invalid(columba_typing(whose, "alice", "garden", NULL));
    refused_as_invalid(columba_fetch_one(whose, &id, &id, NULL));
    refused_as_invalid(columba_history_import(whose, "garden", NULL, 1, NULL));
    refused_as_invalid(columba_inbox_import(whose, NULL, 1, NULL));
    refused_as_invalid(columba_admin(whose, NULL, "info", NULL, 0, NULL));
    const struct columba_row_write write = {0};
    const struct columba_row_range range = {0};
    refused_as_invalid(columba_row_put(whose, &write, NULL));
    refused_as_invalid(columba_row_put_if(whose, &write, NULL, NULL));
    refused_as_invalid(columba_row_get(whose, NULL, NULL));
    refused_as_invalid(columba_row_delete_range(whose, &range, NULL));
    refused_as_invalid(columba_row_scan(whose, &range, NULL));
    refused_as_invalid(columba_contacts(whose, NULL, NULL));
    refused_as_invalid(columba_contact_set(whose, "alice", "eve", COLUMBA_CONTACT_ASKS, NULL));
    refused_as_invalid(columba_strangers_set(whose, "alice", COLUMBA_CONTACT_ASKS, NULL));
    refused_as_invalid(columba_cas(whose, NULL, NULL));
    refused_as_invalid(columba_cas_read(whose, NULL, NULL));
    refused_as_invalid(columba_token(whose, NULL, NULL));
    refused_as_invalid(columba_token_use(whose, NULL, NULL));
    assert_null(columba_session_open(whose, &device, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
}

#endif
