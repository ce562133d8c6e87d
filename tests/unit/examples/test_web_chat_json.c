/*
 * What the web chat tells its page: of whatever somebody has sent there is something to see.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "examples/web_chat/json.h"

/* No text: neither the library nor a node looks into an address. */
static const char noise[] = "x\xff";

static struct columba_message message(const struct columba_envelope *envelope)
{
    return (struct columba_message){.id = {{1}},
                                    .from = "alice",
                                    .body = "hello",
                                    .body_bytes = 5,
                                    .media_url = "",
                                    .problem_text = "",
                                    .envelope = envelope};
}

static void a_message_with_noise_is_shown(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.media_bytes = 0};
    const struct columba_reaction reaction = {.text = noise};
    struct columba_message sent = message(&envelope);
    sent.media_url = noise;
    sent.reactions = &reaction;
    sent.reaction_count = 1;
    json_t *shown = json_of_message(&sent, "bob");
    assert_non_null(shown);
    assert_string_equal(json_text(shown, "text"), "hello");
    assert_string_equal(json_text(shown, "media_url"), "(not text)");
    json_decref(shown);
}

static void so_is_one_of_noise_the_user_reacted_to_with_noise(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.media_bytes = 0};
    const struct columba_reaction reaction = {.text = noise, .user = columba_user_id("bob")};
    struct columba_message sent = message(&envelope);
    sent.body = noise;
    sent.body_bytes = strlen(noise);
    sent.reactions = &reaction;
    sent.reaction_count = 1;
    json_t *shown = json_of_message(&sent, "bob");
    assert_non_null(shown);
    assert_string_equal(json_text(shown, "text"), "(not text)");
    json_decref(shown);
}

static void its_conversation_stays_in_the_list(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.media_bytes = 0};
    struct columba_message last = message(&envelope);
    last.media_url = noise;
    const struct columba_inbox_entry entry = {.name = "picnic",
                                              .title = "Sunday",
                                              .preview = &last,
                                              .draft = noise,
                                              .draft_bytes = strlen(noise)};
    json_t *shown = json_of_entry(&entry, "bob");
    assert_non_null(shown);
    assert_string_equal(json_text(shown, "conversation"), "picnic");
    assert_string_equal(json_text(shown, "title"), "Sunday");
    json_decref(shown);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_with_noise_is_shown),
        cmocka_unit_test(so_is_one_of_noise_the_user_reacted_to_with_noise),
        cmocka_unit_test(its_conversation_stays_in_the_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
