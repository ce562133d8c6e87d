/*
 * The store's messages as the chat shows them. Wherever it shows a plain one of an encrypted
 * conversation, it says so.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tools/chat/chat.h"
#include "tests/unit/client/support/counted_heap.h"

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

static void a_message_shows_how_far_it_is_and_what_belongs_to_it(void **state)
{
    (void)state;
    static const enum post_state posts[] = {POST_STORED,    POST_QUEUED, POST_SENDING, POST_STORED,
                                            POST_DELIVERED, POST_READ,   POST_FAILED};
    static const struct columba_reaction reactions[] = {
        {.text = "a"}, {.text = "b"}, {.text = "a"}};
    struct talk *talk = talk_create("garden");
    struct columba_stored_message one = said(1, "", false);
    one.failure_text = "refused";
    one.message.body = "a\0b";
    one.message.body_bytes = 3;
    one.message.media_url = "http://x";
    one.message.created_at_ms = 7;
    one.message.reactions = reactions;
    one.message.reaction_count = 3;
    one.message.envelope = &(struct columba_envelope){.reply_to = {{9}}};
    for (unsigned i = 0; i < 2 * 7; i++) { /* itself, then a change of it */
        one.message.edit_number = i / 7;
        one.state = i < 7 ? i : COLUMBA_MESSAGE_STORED;
        one.change = i < 7 ? 0 : i - 7;
        chat_put_message(&chat, talk, &one);
        const struct post *post = talk->posts;
        assert_int_equal(post->state, posts[i % 7]);
        assert_string_equal(post->remark, i % 7 == 6 ? "refused" : "http://x");
        assert_int_equal(post->is_remark_trouble, i % 7 == 6);
        assert_int_equal(post->is_edited, i / 7);
        assert_string_equal(post->reactions, "a 2  b");
        assert_string_equal(post->reply, "an earlier message");
        assert_true(post->at_ms == 7 && post->text_bytes == 3 && !post->is_own);
    }
    /* Those that have not left stand last, in their order. */
    one.message.id = (struct columba_id){{0}};
    for (one.number = 257; one.number > 254; one.number--) {
        chat_put_message(&chat, talk, &one);
    }
    for (size_t i = 1; i < 4; i++) {
        assert_true(talk->posts[i].number == 254 + i && talk->posts[i].id.bytes[0] == 0xff);
    }
    talk_destroy(talk);
}

static void without_a_text_the_medium_or_the_reason_stands_there(void **state)
{
    (void)state;
    static const char *const shown[][3] = {
        {"not encrypted: u", "[not encrypted] you: u", "[not encrypted] alice: "},
        {"", "you: deleted", "alice: deleted"},
        {"sealed", "you: sealed", "alice: "}};
    const struct columba_stored_conversation garden = {.is_encrypted = true};
    struct talk *talk = talk_create("garden");
    talk->is_encrypted = true;
    for (size_t i = 0; i < 3; i++) {
        struct columba_stored_message one = said(1, "", false), answer = said(2, "yes", true);
        answer.message.envelope = &(struct columba_envelope){.reply_to = one.message.id};
        one.message.from = "alice";
        one.message.media_url = i == 0 ? "u" : "";
        one.message.is_deleted = i == 1;
        one.message.problem = i == 2 ? COLUMBA_ERROR_WRONG_KEY : COLUMBA_ERROR_OK;
        one.message.problem_text = "sealed";
        chat_put_message(&chat, talk, &one);
        chat_put_message(&chat, talk, &answer);
        char *line = chat_line_of(&chat, &garden, &one.message, "");
        assert_string_equal(talk->posts[0].remark, shown[i][0]);
        assert_int_equal(talk->posts[0].is_remark_trouble, i != 1);
        assert_string_equal(line, shown[i][1]);
        assert_string_equal(talk->posts[1].reply, shown[i][2]);
        free(line);
    }
    talk_destroy(talk);
}

static void a_line_begins_with_a_whole_word_shortly_before_the_one_that_was_found(void **state)
{
    (void)state;
    static const char *const lines[][2] = {{"FOUR x", "bob: …two a four five"},
                                           {"five", "bob: …four five"},
                                           {"a", "bob: …two a four five"},
                                           {"two", "bob: one two a four five"},
                                           {"six", "bob: one two a four five"}};
    const struct columba_stored_message one = said(1, "one two a four five", true);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        char *line = chat_line_of(&chat, &(struct columba_stored_conversation){0}, &one.message,
                                  lines[i][0]);
        assert_string_equal(line, lines[i][1]);
        free(line);
    }
}

static void nothing_is_shown_of_a_body_that_cannot_be_opened(void **state)
{
    (void)state;
    struct talk *talk = talk_create("garden");
    struct columba_stored_message one = said(1, "noise", true);
    one.message.from = "alice";
    one.message.problem = COLUMBA_ERROR_WRONG_KEY;
    one.message.problem_text = "sealed";
    one.message.reactions = &(struct columba_reaction){.text = "a"};
    one.message.reaction_count = 1;
    chat_put_message(&chat, talk, &one);
    assert_true(talk->posts->text_bytes == 0 && talk->posts->is_own && !talk->posts->reply[0]);
    assert_string_equal(talk->posts->reactions, "a");
    for (unsigned k = 1; k <= 2; k++) { /* nor where memory is short */
        heap_blocks_left = k;
        char *line =
            chat_line_of(&chat, &(struct columba_stored_conversation){0}, &one.message, "x");
        assert_true(k == 1 ? strcmp(line, "you: sealed") == 0 : line == NULL);
        free(line);
    }
    talk_destroy(talk);
}

static void a_conversation_is_called_by_its_title_and_a_direct_one_else_by_the_other(void **state)
{
    (void)state;
    static const char *const names[][3] = {{"direct:#1", "direct:#1", "bob"},
                                           {"direct:#2", "Us", "Us"},
                                           {"directors", "directors", "directors"}};
    chat.screen = screen_create("alice");
    assert_null(chat_talk(&chat, &(struct columba_stored_conversation){.name = "", .title = "x"}));
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        struct talk *talk = chat_talk(&chat, &(struct columba_stored_conversation){
                                                 .name = names[i][0], .title = names[i][1]});
        chat_know_members(talk, "bob");
        assert_string_equal(talk_title(talk), names[i][2]);
    }
    screen_destroy(chat.screen);
}

static void a_title_that_is_taken_away_goes_and_the_name_of_the_other_stays(void **state)
{
    (void)state;
    chat.screen = screen_create("alice");
    struct columba_stored_conversation stored = {.name = "garden", .title = "gardeners"};
    assert_string_equal(talk_title(chat_talk(&chat, &stored)), "gardeners");
    stored.title = stored.name;
    assert_string_equal(talk_title(chat_talk(&chat, &stored)), "garden");
    stored.title = stored.name = "direct:#1";
    chat_know_members(chat_talk(&chat, &stored), "bob");
    assert_string_equal(talk_title(chat_talk(&chat, &stored)), "bob");
    screen_destroy(chat.screen);
}

static void what_only_begins_alike_is_another_reaction_or_somebody_else(void **state)
{
    (void)state;
    static const struct columba_reaction reactions[] = {{.text = "a"},  {.text = "ab"},
                                                        {.text = "ab"}, {.text = "A"},
                                                        {.text = "ab"}, {.text = "c"}};
    static const char *const others[] = {"alic", "alice2", "Alice"};
    struct talk *talk = talk_create("garden");
    struct columba_stored_message one = said(1, "look", false);
    one.message.reactions = reactions;
    one.message.reaction_count = 6;
    one.message.media_url = "u";
    one.message.created_at_ms = UINT64_C(1) << 40;
    one.message.edit_number = 256;
    for (size_t i = 0; i < 3; i++) {
        one.message.from = others[i];
        chat_put_message(&chat, talk, &one);
        char *line =
            chat_line_of(&chat, &(struct columba_stored_conversation){0}, &one.message, "");
        assert_string_equal(line + strlen(others[i]), ": look");
        free(line);
        assert_true(!talk->posts->is_own && talk->posts->is_edited && talk->posts->at_ms >> 40);
        assert_string_equal(talk->posts->reactions, "a  ab 3  A  c");
    }
    talk_destroy(talk);
}

static void what_waits_has_its_order_whatever_its_number_and_a_failure_is_told_first(void **state)
{
    (void)state;
    struct talk *talk = talk_create("garden");
    struct columba_stored_message one = said(0, "x", false);
    talk->is_encrypted = true;
    one.state = COLUMBA_MESSAGE_FAILED;
    one.failure_text = "refused";
    one.message.problem_text = "sealed";
    for (unsigned bit = 0; bit < 64; bit++) {
        one.number = UINT64_C(1) << bit;
        one.message.problem = bit % 2 ? COLUMBA_ERROR_CORRUPT : COLUMBA_ERROR_OK;
        chat_put_message(&chat, talk, &one);
        assert_true(talk->count == bit + 1 && talk->posts[bit].number == one.number);
        assert_int_equal(talk->posts[bit].text_bytes, 1 - bit % 2);
        assert_string_equal(talk->posts[bit].remark, "refused");
    }
    talk_destroy(talk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_and_its_quotation_are_marked),
        cmocka_unit_test(a_preview_or_a_hit_is_marked),
        cmocka_unit_test(a_message_shows_how_far_it_is_and_what_belongs_to_it),
        cmocka_unit_test(without_a_text_the_medium_or_the_reason_stands_there),
        cmocka_unit_test(a_line_begins_with_a_whole_word_shortly_before_the_one_that_was_found),
        cmocka_unit_test(nothing_is_shown_of_a_body_that_cannot_be_opened),
        cmocka_unit_test(a_conversation_is_called_by_its_title_and_a_direct_one_else_by_the_other),
        cmocka_unit_test(a_title_that_is_taken_away_goes_and_the_name_of_the_other_stays),
        cmocka_unit_test(what_only_begins_alike_is_another_reaction_or_somebody_else),
        cmocka_unit_test(what_waits_has_its_order_whatever_its_number_and_a_failure_is_told_first),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + heap_leaks();
}
