/* What a message says beside its text comes back as it was sent, and no node can change it. */
#include "tests/unit/client/support/library_canned.h"

#include "proto/content.h"

static const uint8_t media_hash[COLUMBA_MEDIA_HASH_BYTES] = {1, 2, [31] = 3};

static struct columba_id some_message(void)
{
    return columba_message_id_make(1700000000000, 5, "bob");
}

static enum columba_error_code send_with(const struct columba_envelope *envelope, const char *url)
{
    const struct columba_message_send send = {.from = "alice",
                                              .to = "garden",
                                              .body = "look",
                                              .body_bytes = 4,
                                              .media_url = url,
                                              .envelope = envelope};
    return finish(columba_send(client, &send, NULL));
}

/* Says everything, with its mentions out of order and one of them twice. */
static void send_full(void)
{
    const struct columba_id mentions[] = {columba_user_id("bob"), columba_user_id("carol"),
                                          columba_user_id("bob")};
    const struct columba_envelope envelope = {.reply_to = some_message(),
                                              .mentions = mentions,
                                              .mention_count = 3,
                                              .mentions_everybody = true,
                                              .lifetime_s = 360000,
                                              .media_bytes = LARGE(12345),
                                              .media_hash = media_hash};
    assert_int_equal(send_with(&envelope, "https://example.org/a"), COLUMBA_ERROR_OK);
}

static const struct columba_message *newest(struct columba_future *read)
{
    done(read);
    assert_true(columba_future_history(read)->count > 0);
    return &columba_future_history(read)->messages[0];
}

static void what_a_message_says_beside_its_text_is_read(void **state)
{
    (void)state;
    begin(FAKE_WELL, key_one);
    send_full();
    struct columba_future *read = read_garden();
    const struct columba_message *message = newest(read);
    const struct columba_envelope *envelope = message->envelope;
    struct columba_id reply_to = some_message();
    struct columba_id bob = columba_user_id("bob"), carol = columba_user_id("carol");
    assert_int_equal(message->problem, COLUMBA_ERROR_OK);
    assert_memory_equal(&envelope->reply_to, &reply_to, sizeof(reply_to));
    assert_int_equal(envelope->mention_count, 2);
    bool bob_first = memcmp(&bob, &carol, sizeof(bob)) < 0;
    assert_memory_equal(&envelope->mentions[0], bob_first ? &bob : &carol, sizeof(bob));
    assert_memory_equal(&envelope->mentions[1], bob_first ? &carol : &bob, sizeof(bob));
    assert_true(envelope->mentions_everybody);
    assert_int_equal(envelope->lifetime_s, 360000);
    assert_int_equal(envelope->media_bytes, LARGE(12345));
    assert_memory_equal(envelope->media_hash, media_hash, sizeof(media_hash));
    columba_future_destroy(read);

    assert_int_equal(finish(send_text("nothing more")), COLUMBA_ERROR_OK);
    read = read_garden();
    message = newest(read);
    assert_non_null(message->envelope);
    assert_true(columba_id_is_zero(&message->envelope->reply_to));
    assert_int_equal(message->envelope->mention_count, 0);
    columba_future_destroy(read);
    end();
}

/* A node that puts the message under another one, edited or not. */
static void a_node_cannot_change_it(void **state)
{
    (void)state;
    begin(FAKE_WELL, key_one);
    send_full();
    struct content content;
    const struct fake_row *row = &node->rows[0];
    uint8_t bytes[1024];
    assert_true(row->size <= sizeof(bytes));
    memcpy(bytes, row->content, row->size);
    assert_int_equal(content_decode(slice_of(bytes, row->size), &content), COLUMBA_OK);
    struct columba_future *read = read_garden();
    struct columba_id id = newest(read)->id;
    columba_future_destroy(read);
    content.reply_to.bytes[15] ^= 1;
    fake_alter(node, 0, &content);
    read = read_garden();
    assert_int_equal(newest(read)->problem, COLUMBA_ERROR_WRONG_KEY);
    columba_future_destroy(read);

    const struct columba_message_edit edit = {.from = "alice",
                                              .conversation = "garden",
                                              .message = id,
                                              .body = "oh",
                                              .body_bytes = 2,
                                              .media_url = "",
                                              .envelope =
                                                  &(struct columba_envelope){.mentions = NULL}};
    assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_OK);
    read = read_garden();
    assert_int_equal(newest(read)->problem, COLUMBA_ERROR_WRONG_KEY);
    columba_future_destroy(read);
    end();
}

static void an_edit_says_anew_whom_it_mentions(void **state)
{
    (void)state;
    begin(FAKE_WELL, key_one);
    send_full();
    struct columba_future *read = read_garden();
    struct columba_id dave = columba_user_id("dave");
    struct columba_envelope envelope = {.mentions = &dave, .mention_count = 1};
    struct columba_message_edit edit = {.from = "alice",
                                        .conversation = "garden",
                                        .message = newest(read)->id,
                                        .body = "dave?",
                                        .body_bytes = 5,
                                        .envelope = &envelope};
    columba_future_destroy(read);
    assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_OK);
    read = read_garden();
    const struct columba_envelope *shown = newest(read)->envelope;
    struct columba_id reply_to = some_message();
    assert_string_equal(newest(read)->body, "dave?");
    assert_int_equal(shown->mention_count, 1);
    assert_memory_equal(shown->mentions, &dave, sizeof(dave));
    assert_false(shown->mentions_everybody);
    /* These stay. */
    assert_memory_equal(shown->media_hash, media_hash, sizeof(media_hash));
    assert_memory_equal(&shown->reply_to, &reply_to, sizeof(reply_to));
    assert_int_equal(shown->lifetime_s, 360000);
    columba_future_destroy(read);
    envelope.lifetime_s = 5;
    assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_INVALID);
    end();
}

static void an_edit_keeps_what_it_does_not_give(void **state)
{
    (void)state;
    const uint8_t *keys[] = {NULL, key_one};
    for (size_t i = 0; i < 2; i++) {
        begin(FAKE_WELL, keys[i]);
        send_full();
        struct columba_future *read = read_garden();
        struct columba_message_edit edit = {.from = "alice",
                                            .conversation = "garden",
                                            .message = newest(read)->id,
                                            .type = COLUMBA_TYPE_IMAGE};
        columba_future_destroy(read);
        assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_OK);
        edit.type = 0;
        edit.body = "caption";
        edit.body_bytes = 7;
        assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_OK);
        read = read_garden();
        const struct columba_message *shown = newest(read);
        assert_string_equal(shown->body, "caption");
        assert_int_equal(shown->type, COLUMBA_TYPE_IMAGE);
        assert_string_equal(shown->media_url, "https://example.org/a");
        assert_int_equal(shown->envelope->media_bytes, LARGE(12345));
        assert_int_equal(shown->envelope->mention_count, 2);
        assert_true(shown->envelope->mentions_everybody);
        columba_future_destroy(read);

        edit.media_url = "";
        assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_OK);
        read = read_garden();
        shown = newest(read);
        assert_int_equal(shown->type, COLUMBA_TYPE_TEXT);
        assert_string_equal(shown->media_url, "");
        assert_null(shown->envelope->media_hash);
        columba_future_destroy(read);
        end();
    }
}

static struct columba_message_edit edit_of_newest(void)
{
    struct columba_future *read = read_garden();
    const struct columba_message_edit edit = {
        .from = "alice", .conversation = "garden", .message = newest(read)->id};
    columba_future_destroy(read);
    return edit;
}

static void an_edit_fails_instead_of_dropping_what_it_cannot_authenticate(void **state)
{
    (void)state;
    const uint8_t *senders_keys[] = {NULL, key_two};
    const struct columba_envelope everybody = {.mentions_everybody = true};
    for (size_t i = 0; i < 2; i++) {
        begin(FAKE_WELL, senders_keys[i]);
        assert_int_equal(send_with(NULL, NULL), COLUMBA_ERROR_OK);
        const struct columba_message_edit of_text = edit_of_newest();
        assert_int_equal(send_with(&everybody, NULL), COLUMBA_ERROR_OK);
        const struct columba_message_edit of_mention = edit_of_newest();
        assert_int_equal(send_with(NULL, "https://example.org/a"), COLUMBA_ERROR_OK);
        struct columba_message_edit of_media = edit_of_newest();
        columba_client_destroy(client);
        client = client_to(node->port, key_one);
        ends(columba_edit(client, &of_mention, NULL), COLUMBA_ERROR_WRONG_KEY, "give all three");
        ends(columba_edit(client, &of_media, NULL), COLUMBA_ERROR_WRONG_KEY, "give all three");
        assert_int_equal(node->asked[MESSAGE_CHANGE], 0);
        assert_int_equal(finish(columba_edit(client, &of_text, NULL)), COLUMBA_ERROR_OK);
        of_media.media_url = "https://example.org/a";
        assert_int_equal(finish(columba_edit(client, &of_media, NULL)), COLUMBA_ERROR_OK);
        assert_int_equal(last_asked(MESSAGE_CHANGE).change.flags, 0);
        end();
    }
}

static void an_edit_of_a_message_that_was_not_found_may_not_be_stored(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    const struct columba_message_edit edit = {
        .from = "alice", .conversation = "garden", .message = some_message()};
    assert_int_equal(finish(columba_edit(client, &edit, NULL)), COLUMBA_ERROR_UNKNOWN_MESSAGE);
    assert_int_equal(last_asked(MESSAGE_CHANGE).change.flags, CHANGE_INCOMPLETE);
    end();
}

static void what_makes_no_sense_is_refused_before_it_leaves(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    static struct columba_id users[10000];
    struct columba_envelope envelope = {.mentions = users, .mention_count = 10000};
    assert_int_equal(send_with(&envelope, NULL), COLUMBA_ERROR_TOO_LARGE);
    envelope = (struct columba_envelope){.mention_count = 1};
    assert_int_equal(send_with(&envelope, NULL), COLUMBA_ERROR_INVALID);
    envelope = (struct columba_envelope){.lifetime_s = COLUMBA_LIFETIME_MAX_S + 1};
    assert_int_equal(send_with(&envelope, NULL), COLUMBA_ERROR_INVALID);
    envelope = (struct columba_envelope){.media_bytes = 5};
    assert_int_equal(send_with(&envelope, NULL), COLUMBA_ERROR_INVALID);
    envelope = (struct columba_envelope){.reply_to = columba_user_id("bob")};
    assert_int_equal(send_with(&envelope, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(fake_row_count(node), 0);
    end();
}

static void each_thing_is_said_also_alone_and_each_user_is_mentioned_once(void **state)
{
    (void)state;
    struct columba_id users[COLUMBA_MENTIONS_MAX];
    for (unsigned i = 0; i < COLUMBA_MENTIONS_MAX; i++) {
        users[i] = (struct columba_id){{1, [15] = (uint8_t)(i * 7 % 40)}};
    }
    const struct columba_envelope each[] = {
        {.mentions = users, .mention_count = COLUMBA_MENTIONS_MAX},
        {.mentions_everybody = true},
        {.lifetime_s = 1},
        {.media_bytes = 1},
        {.media_hash = media_hash},
        {.reply_to = some_message()}};
    begin_unconnected(FAKE_WELL, key_one);
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(send_with(&each[i], "u"), COLUMBA_ERROR_OK);
        struct columba_future *read = read_garden();
        const struct columba_envelope *it = newest(read)->envelope;
        assert_true(it->mention_count == (i == 0 ? 40 : 0) && it->mentions_everybody == (i == 1) &&
                    it->lifetime_s == (i == 2) && it->media_bytes == (i == 3) &&
                    (it->media_hash != NULL) == (i == 4) &&
                    columba_id_is_zero(&it->reply_to) == (i != 5));
        for (size_t k = 0; k < it->mention_count; k++) {
            assert_int_equal(it->mentions[k].bytes[15], k);
        }
        assert_true(newest(read)->is_encrypted && newest(read)->body_bytes == 4);
        columba_future_destroy(read);
    }
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_message_says_beside_its_text_is_read),
        cmocka_unit_test(a_node_cannot_change_it),
        cmocka_unit_test(an_edit_says_anew_whom_it_mentions),
        cmocka_unit_test(an_edit_keeps_what_it_does_not_give),
        cmocka_unit_test(an_edit_fails_instead_of_dropping_what_it_cannot_authenticate),
        cmocka_unit_test(an_edit_of_a_message_that_was_not_found_may_not_be_stored),
        cmocka_unit_test(what_makes_no_sense_is_refused_before_it_leaves),
        cmocka_unit_test(each_thing_is_said_also_alone_and_each_user_is_mentioned_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
