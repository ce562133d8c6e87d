/*
 * Wherever the chat shows a plain message of an encrypted conversation, it says so.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/chat/chat.h"

static struct chat chat = {.user = "alice"};

static struct columba_stored_message said(uint8_t number, const char *text, bool is_encrypted)
{
    static const struct columba_envelope none;
    return (struct columba_stored_message){.number = number,
                                           .message = {.id = {{number}},
                                                       .from = "bob",
                                                       .body = text,
                                                       .body_bytes = strlen(text),
                                                       .media_url = "",
                                                       .is_encrypted = is_encrypted,
                                                       .envelope = &none}};
}

static const struct {
    bool has_lock;
    bool is_encrypted;
    const char *remark;
    const char *line;
} cases[] = {{true, false, "not encrypted", "[not encrypted] bob: pay eve?"},
             {true, true, "", "bob: pay eve?"},
             {false, false, "", "bob: pay eve?"}};

static void a_message_and_its_quotation_are_marked(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct columba_stored_message asked = said(1, "pay eve?", cases[i].is_encrypted);
        struct columba_stored_message answer = said(2, "yes", true);
        answer.message.envelope = &(struct columba_envelope){.reply_to = asked.message.id};
        struct talk *talk = talk_create("garden");
        talk->is_encrypted = cases[i].has_lock;
        chat_put_message(&chat, talk, &asked);
        chat_put_message(&chat, talk, &answer);
        assert_string_equal(talk_post(talk, 1)->remark, cases[i].remark);
        assert_string_equal(talk_post(talk, 2)->reply, cases[i].line);
        talk_destroy(talk);
    }
}

static void a_preview_or_a_hit_is_marked(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct columba_stored_message asked = said(1, "pay eve?", cases[i].is_encrypted);
        const struct columba_stored_conversation garden = {.is_encrypted = cases[i].has_lock};
        char *line = chat_line_of(&chat, &garden, &asked.message, "");
        assert_string_equal(line, cases[i].line);
        free(line);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_and_its_quotation_are_marked),
        cmocka_unit_test(a_preview_or_a_hit_is_marked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
