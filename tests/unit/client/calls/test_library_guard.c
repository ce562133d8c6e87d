/* Where a device's keys are open on a client, no text of its user leaves in the plain. */
#include "client/runtime/library.h"

#include "tests/unit/client/support/library_canned.h"

static bool alice_encrypts_in_the_garden(struct text_guard *guard, struct slice user,
                                         const struct id *conversation)
{
    (void)guard;
    const struct id garden = id_from(columba_conversation_id("garden"));
    return slice_equal(user, slice_of_text("alice")) && id_equal(conversation, &garden);
}

static bool encrypts_nowhere(struct text_guard *guard, struct slice user,
                             const struct id *conversation)
{
    (void)guard;
    (void)user;
    (void)conversation;
    return false;
}

/* Whichever other devices are open on the client. */
static void texts_are_kept_back_and_what_has_none_is_not(void **state)
{
    (void)state;
    struct text_guard guards[] = {{.encrypts = encrypts_nowhere},
                                  {.encrypts = alice_encrypts_in_the_garden},
                                  {.encrypts = encrypts_nowhere}};
    const struct columba_id id = columba_message_id_make(5000, 0, "alice");
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_CHANGE, (struct message){.type = MESSAGE_STATUS});
    for (size_t i = 0; i < sizeof(guards) / sizeof(guards[0]); i++) {
        list_init(&guards[i].link);
        list_append(&client->guards, &guards[i].link);
    }
#define CALL(name, type, ...) columba_##name(client, &(struct columba_##type){__VA_ARGS__}, NULL)
#define KEPT(...)                                                                                  \
    ends(CALL(__VA_ARGS__), COLUMBA_ERROR_NOT_ALLOWED, "use the calls in columba_secure.h")
#define LEAVES(...) ends(CALL(__VA_ARGS__), COLUMBA_ERROR_OK, "")
#define THERE .from = "alice", .conversation = "garden", .message = id
#define DRAFT .user = "alice", .conversation = "garden", .set = COLUMBA_INBOX_SET_DRAFT
    KEPT(send, message_send, .from = "alice", .to = "garden", .message = &(struct columba_id){{1}});
    KEPT(edit, message_edit, THERE);
    KEPT(react, message_react, THERE, .reaction = "y");
    KEPT(inbox_set, inbox_choice, DRAFT, .draft = "d");
    LEAVES(send, message_send, .from = "bob", .to = "garden");
    LEAVES(send, message_send, .from = "alice", .to = "shed");
    LEAVES(send, message_send, .from = "alice", .to = "garden", .type = COLUMBA_TYPE_SECURE);
    LEAVES(edit, message_edit, THERE, .type = COLUMBA_TYPE_SECURE);
    LEAVES(react, message_react, THERE);
    LEAVES(set_column, message_column, THERE, .name = "n", .value = "v", .value_bytes = 1);
    LEAVES(delete, message_delete, THERE);
    LEAVES(inbox_set, inbox_choice, DRAFT, .draft = "");
    end();
}

int test_library_guard(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_are_kept_back_and_what_has_none_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
