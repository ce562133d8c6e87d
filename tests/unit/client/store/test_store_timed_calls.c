/* What the application asks of a store: what it is shown at once, what it is told, what leaves. */
#include "store_timed_world.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "client/store/internal.h"

#define REFUSED(call, code, part)                                                                  \
    do {                                                                                           \
        assert_int_equal(call, COLUMBA_ERROR_##code);                                              \
        assert_non_null(strstr(columba_store_error(store), part));                                 \
    } while (0)

static uint64_t sent(const struct columba_message_send *send)
{
    uint64_t number;
    OK(columba_store_send(store, send, &number));
    settle();
    return number;
}

static uint64_t alice_says(const char *text)
{
    return sent(
        &(struct columba_message_send){.to = "garden", .body = text, .body_bytes = strlen(text)});
}

/* ---- messages ---- */

static void what_waits_is_shown_with_the_time_at_which_it_was_accepted(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    pass(SECOND);
    const uint64_t number = alice_says("waits");
    assert_int_equal(message_at(0)->message.created_at_ms, ground.now_ms);
    assert_int_equal(garden()->active_ms, ground.now_ms);
    OK(columba_store_edit(store, number, "other", 5));
    settle();
    SHOWS("hello< otherq ");
    OK(columba_store_delete(store, number, false));
    settle();
    SHOWS("hello< ");
    assert_int_equal(status_now().queued, 0);
}

static void what_waits_has_all_its_lifetime_before_it(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.lifetime_s = 1};
    ground.is_offline = true;
    device_opens();
    sent(&(struct columba_message_send){
        .to = "garden", .body = "brief", .body_bytes = 5, .envelope = &envelope});
    pass(2 * SECOND);
    SHOWS("briefq ");
}

static uint64_t alice_says_for_a_second(struct message_status refusal)
{
    const struct columba_envelope envelope = {.lifetime_s = 1};
    world.refusals[MESSAGE_SEND] = refusal;
    return sent(&(struct columba_message_send){
        .to = "garden", .body = "brief", .body_bytes = 5, .envelope = &envelope});
}

static void what_is_on_its_way_stays_beyond_its_lifetime_unseen(void **state)
{
    (void)state;
    device_opens();
    alice_says_for_a_second((struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true});
    goes_offline();
    pass(SECOND - 1);
    assert_int_equal(world.messages.count, 2);
    world.rings = 0;
    pass(1);
    assert_int_equal(world.messages.count, 1);
    pass(SECOND);
    assert_in_range(world.rings, 1, 5); /* not with each look at the file */
    assert_int_equal(status_now().queued, 1);
}

static void what_has_failed_goes_with_its_own_lifetime(void **state)
{
    (void)state;
    device_opens();
    const uint64_t number =
        alice_says_for_a_second((struct message_status){.error = ERR_NOT_A_MEMBER});
    SHOWS("hello< brief! ");
    pass(SECOND - 1);
    OK(columba_store_block(store, "carol", true)); /* no other change puts it off */
    pass(1);
    SHOWS("hello< ");
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_NOT_QUEUED);
}

static void what_is_being_hidden_stays_so_when_its_sender_is_unblocked(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_CHANGE].error = ERR_UNAVAILABLE;
    OK(columba_store_delete(store, message_at(0)->number, true));
    bob_changes(&node->rows[0].message, CHANGE_REACTION, slice_of("\0x", 2));
    for (unsigned i = 0; i < 2; i++) {
        OK(columba_store_block(store, "bob", i == 0));
        settle();
        SHOWS("");
    }
}

#define SYNCS(call, count)                                                                         \
    do {                                                                                           \
        ground.syncs = 0;                                                                          \
        call;                                                                                      \
        assert_int_equal(ground.syncs, count);                                                     \
    } while (0)

static void only_what_was_accepted_or_leaves_waits_for_the_disk(void **state)
{
    (void)state;
    uint64_t number;
    device_opens();
    says("bob", "news");
    SYNCS(settle(), 1);
    world.is_mute = true;
    world.refusals[MESSAGE_CHANGE].error = ERR_NOT_ALLOWED;
    SYNCS(number = alice_says("and its id"), 2);
    SYNCS(OK(columba_store_react(store, number, "x")), 2);
    SYNCS(settle(), 0);
    goes_offline();
    SYNCS(OK(columba_store_retry(store, number)), 1);
    SYNCS(OK(columba_store_set_draft(store, "garden", "a")), 0);
    SYNCS(OK(columba_store_cancel(store, number)), 1);
    SYNCS(OK(columba_store_mark_read(store, "garden", NULL)), 0);
    SYNCS(OK(columba_store_block(store, "eve", true)), 1);
    SYNCS(OK(queue("sure", NULL)), 1);
}

static void what_may_have_arrived_is_repeated_under_its_id(void **state)
{
    (void)state;
    device_opens();
    world.is_mute = true;
    world.script = takes_it_and_times_out;
    const uint64_t number = alice_says("once");
    pass(SECOND);
    world.script = NULL;
    pass(2 * SECOND);
    assert_int_equal(node->row_count, 2);
    world.script = takes_it_and_times_out;
    OK(columba_store_react(store, number, "x"));
    pass(SECOND);
    assert_int_equal(message_at(0)->change, COLUMBA_MESSAGE_SENDING);
    assert_true(asked(MESSAGE_CHANGE) > 1);
    assert_int_equal(node->change_count, 1);
}

static void what_was_just_written_waits_for_no_other_conversation(void **state)
{
    (void)state;
    char name[16];
    device_opens_unseen();
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    for (unsigned i = 0; i < 2 * SENDERS_MAX; i++) {
        snprintf(name, sizeof(name), "stuck%u", i);
        OK(columba_store_send(
            store, &(struct columba_message_send){.to = name, .body = "x", .body_bytes = 1}, NULL));
    }
    pass(20);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.held_type = MESSAGE_SEND;
    alice_says("now");
    assert_int_equal(node->row_count, 2);
    assert_memory_equal(&node->rows[1].conversation, &world.garden, ID_BYTES);
}

static void a_message_stays_queued_while_the_identity_is_rejected(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_UNTRUSTED;
    alice_says("later");
    assert_int_equal(message_at(0)->state, COLUMBA_MESSAGE_SENDING);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    until_asked(MESSAGE_SEND);
    SHOWS("hello< laterv ");
}

static void a_failed_message_that_was_sealed_leaves_with_its_new_text(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t number = alice_says("old");
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    goes_offline();
    OK(columba_store_edit(store, number, "new", 3));
    settle();
    assert_string_equal(message_at(0)->message.body, "new");
    ground.is_offline = false;
    until_asked(MESSAGE_SEND);
    SHOWS("hello< newv ");
    assert_null(memmem(node->rows[1].content, node->rows[1].size, "new", 3));
}

static void a_queued_message_that_is_damaged_is_said_to_be(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    const uint64_t number = alice_says("text");
    device_closes();
    file_do("UPDATE message SET row = x'ff'");
    ground.is_offline = false;
    device_opens_unseen();
    pass(2 * SECOND);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_CORRUPT);
    assert_int_equal(asked(MESSAGE_SEND), 0);
    REFUSED(columba_store_edit(store, number, "new", 3), CORRUPT, "is malformed");
}

static void a_message_that_is_sent_again_is_shown_on_its_way(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t number = alice_says("again");
    goes_offline();
    OK(columba_store_retry(store, number));
    settle();
    ground.is_offline = false;
    world.held_type = MESSAGE_SEND;
    until_asked(MESSAGE_SEND);
    assert_int_equal(garden()->newest->state, COLUMBA_MESSAGE_SENDING);
}

static void what_has_come_back_is_stored_whatever_its_answer_says(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_NOT_A_MEMBER, .text = slice_of_text("who are you")};
    const uint64_t number = alice_says("one");
    const struct id id = id_in(&message_at(0)->message.id);
    assert_non_null(strstr(message_at(0)->failure_text, "who are you"));
    world.held_type = MESSAGE_SEND;
    OK(columba_store_retry(store, number));
    settle();
    assert_memory_equal(&world.last[MESSAGE_SEND].send.message, &id, ID_BYTES);
    assert_string_equal(message_at(0)->failure_text, "");
    REFUSED(columba_store_retry(store, number), NOT_QUEUED, error_text(ERR_NOT_QUEUED));
    REFUSED(columba_store_cancel(store, number), NOT_QUEUED, "");
    struct content same = text_by("alice", "one");
    same.created_at_ms = ground.now_ms + 1;
    written("garden", same);
    node->rows[1].message = id;
    group_tell(HAPPENED_MESSAGE, &world.garden, &id, &id)->by = store->user_id;
    settle();
    SHOWS("hello< onev ");
    arrive();
    SHOWS("hello< onev ");
}

static void a_direct_conversation_is_made_once_before_its_first_message(void **state)
{
    (void)state;
    char other[COLUMBA_NAME_MAX_BYTES + 1] = "";
    struct columba_message_send send = {.to_user = other, .body = "hi", .body_bytes = 2};
    const struct message_conversation_create *made =
        &world.last[MESSAGE_CONVERSATION_CREATE].conversation_create;
    memset(other, 'c', COLUMBA_NAME_MAX_BYTES);
    device_opens();
    world.is_mute = true;
    world.refusals[MESSAGE_CONVERSATION_CREATE].error = ERR_UNAVAILABLE;
    sent(&send);
    pass(SECOND);
    assert_in_range(asked(MESSAGE_CONVERSATION_CREATE), 2, 4);
    assert_int_equal(asked(MESSAGE_SEND), 0);
    assert_string_equal(columba_list_conversation(world.conversations.list, 0)->title, other);
    assert_string_equal(garden()->title, "garden");
    alice_says("waits for nothing");
    assert_int_equal(asked(MESSAGE_SEND), 1);
    assert_int_equal(made->kind, COLUMBA_KIND_DIRECT);
    assert_int_equal(made->by.size, strlen("alice"));
    assert_true(made->member_count > 0);
    world.refusals[MESSAGE_CONVERSATION_CREATE].error = ERR_NOT_ALLOWED;
    until_asked(MESSAGE_SEND); /* its refusal is for the message to show */
    asked(MESSAGE_CONVERSATION_CREATE);
    sent(&send);
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 0);
}

/* ---- changes ---- */

static void a_change_is_shown_as_it_will_be(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.mentions_everybody = true, .lifetime_s = 1000};
    device_opens();
    const uint64_t number = sent(&(struct columba_message_send){.to = "garden",
                                                                .body = "old",
                                                                .body_bytes = 3,
                                                                .type = COLUMBA_TYPE_TEXT + 1,
                                                                .media_url = "https://a.example/",
                                                                .envelope = &envelope});
    OK(columba_store_edit(store, number, "newer", 5));
    settle();
    assert_int_equal(node->rows[1].edit_number, 1);
    assert_int_equal(message_at(0)->message.type, COLUMBA_TYPE_TEXT + 1);
    assert_string_equal(message_at(0)->message.media_url, "https://a.example/");
    assert_true(message_at(0)->message.envelope->mentions_everybody);
    goes_offline();
    pass(SECOND);
    OK(columba_store_edit(store, number, "the newest", 10));
    settle();
    const struct columba_message *message = &message_at(0)->message;
    assert_int_equal(message->body_bytes, 10);
    assert_int_equal(message->edit_number, 2);
    assert_int_equal(message->edited_at_ms, ground.now_ms);
    OK(columba_store_delete(store, number, false));
    OK(columba_store_delete(store, number, false));
    settle();
    message = &message_at(0)->message;
    assert_true(message->is_deleted);
    assert_string_equal(message->media_url, "");
    assert_false(message->envelope->mentions_everybody);
    assert_int_equal(message->edit_number, 0);
}

static void a_change_counts_once_whichever_way_it_comes_back(void **state)
{
    (void)state;
    device_opens();
    const uint64_t number = alice_says("old");
    world.held_type = MESSAGE_CHANGE; /* as news, before its answer */
    OK(columba_store_edit(store, number, "one", 3));
    settle();
    assert_int_equal(message_at(0)->message.edit_number, 1);
    arrive();
    world.is_mute = true; /* in a page of history */
    OK(columba_store_edit(store, number, "two", 3));
    settle();
    group_event_count--;
    world.is_mute = false;
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    assert_int_equal(message_at(0)->message.edit_number, 2);
    world.refusals[MESSAGE_CHANGE] =
        (struct message_status){.error = ERR_NOT_ALLOWED, .text = slice_of_text("too late")};
    OK(columba_store_edit(store, number, "three", 5));
    settle();
    assert_non_null(strstr(message_at(0)->failure_text, "too late"));
}

/* What has left for the garden: texts, and of changes a letter. Nothing else is taken. */
static char left[100];

static bool notes_what_leaves(struct fake_node *whose, const struct message *request,
                              struct message *answer)
{
    static const char *const kinds[] = {[CHANGE_EDIT] = "E",
                                        [CHANGE_REACTION] = "R",
                                        [CHANGE_DELETION] = "D",
                                        [CHANGE_HIDING] = "H"};
    const bool is_send = request->type == MESSAGE_SEND;
    struct content content = {.body = slice_of_text("")};
    (void)whose;
    if (is_send && !id_equal(&request->send.conversation, &world.garden)) {
        *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_UNAVAILABLE}};
        return true;
    }
    if (is_send || request->type == MESSAGE_CHANGE) {
        if (is_send || request->change.kind == CHANGE_EDIT) {
            OK(content_decode(is_send ? request->send.content : request->change.content, &content));
        }
        snprintf(left + strlen(left), sizeof(left) - strlen(left), "%s%.*s ",
                 is_send ? "" : kinds[request->change.kind], (int)content.body.size,
                 (const char *)content.body.data);
    }
    return false;
}

static void changes_leave_in_their_conversations_line_unless_they_gave_way(void **state)
{
    (void)state;
    uint64_t last;
    device_opens();
    const uint64_t his = message_at(0)->number, one = alice_says("1"), two = alice_says("2"),
                   three = alice_says("3");
    goes_offline();
    const uint64_t stuck =
        sent(&(struct columba_message_send){.to = "yard", .body = "x", .body_bytes = 1});
    OK(columba_store_react(store, stuck, "x"));
    OK(columba_store_edit(store, one, "a", 1));
    OK(columba_store_react(store, one, "x"));
    assert_int_equal(found("a"), 1);
    OK(columba_store_edit(store, two, "b", 1));
    OK(queue("4", NULL));
    OK(columba_store_edit(store, one, "c", 1));
    OK(columba_store_edit(store, three, "d", 1));
    OK(columba_store_delete(store, three, false));
    OK(queue("5", &last));
    OK(columba_store_react(store, last, "x"));
    OK(columba_store_delete(store, his, true));
    assert_int_equal(status_now().queued, 10);
    assert_int_equal(found("b") + found("c"), 2);
    left[0] = '\0';
    world.script = notes_what_leaves;
    ground.is_offline = false;
    pass(2 * SECOND);
    assert_string_equal(left, "R Eb 4 Ec D 5 R H ");
    assert_string_equal(shown(filed("garden")), "cv bv v 4v 5v ");
    REFUSED(columba_store_react(store, three, "x"), MESSAGE_DELETED, "");
    assert_string_equal(message_at(2)->message.from, "alice");
    assert_int_equal(status_now().queued, 2);
}

static void a_message_that_is_taken_back_takes_its_changes_along(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "stays"));
    for (unsigned by_hiding = 0; by_hiding < 2; by_hiding++) {
        const uint64_t number = alice_says("regret");
        OK(columba_store_react(store, number, "x"));
        OK(by_hiding ? columba_store_delete(store, number, true)
                     : columba_store_cancel(store, number));
        settle();
        assert_int_equal(status_now().queued, 1);
        assert_int_equal(found("regret"), 0);
        assert_int_equal(garden()->active_ms, message_at(0)->message.created_at_ms);
        REFUSED(columba_store_cancel(store, number), NOT_QUEUED, "");
        REFUSED(columba_store_retry(store, number), NOT_QUEUED, "");
    }
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t failing = alice_says("fails");
    OK(columba_store_react(store, failing, "x"));
    ground.is_offline = false;
    pass(2 * SECOND);
    assert_int_equal(status_now().failed, 2);
    OK(columba_store_cancel(store, failing));
    assert_int_equal(status_now().failed, 0);
}

static void changes_that_failed_count_for_nothing_until_they_are_sent_anew(void **state)
{
    (void)state;
    const struct id *change = &world.last[MESSAGE_CHANGE].change.change;
    device_opens();
    const uint64_t his = message_at(0)->number, one = alice_says("one"), two = alice_says("two");
    world.refusals[MESSAGE_CHANGE].error = ERR_NOT_ALLOWED;
    OK(columba_store_delete(store, his, true));
    OK(columba_store_delete(store, one, false));
    OK(columba_store_edit(store, two, "never", 5));
    settle();
    const struct id refused = *change;
    SHOWS("hello< onev twov ");
    assert_int_equal(found("one") + found("two") + 10 * found("never"), 2);
    OK(columba_store_edit(store, one, "uno", 3));
    assert_int_equal(found("uno"), 1);
    settle();
    OK(columba_store_edit(store, two, "dos", 3)); /* in place of the other */
    settle();
    assert_int_equal(status_now().failed, 4);
    OK(columba_store_cancel(store, one));
    assert_int_equal(status_now().failed, 2);

    world.held_type = MESSAGE_CHANGE;
    world.refusals[MESSAGE_CHANGE].error = ERR_UNAVAILABLE;
    const struct id before = *change;
    OK(columba_store_retry(store, two));
    settle();
    assert_true(id_compare(change, &before) > 0 && id_compare(&before, &refused) > 0);
    assert_true(message_id_is_of_sender(change, &store->user_id));
    assert_int_equal(message_at(0)->change, COLUMBA_MESSAGE_SENDING);
    assert_int_equal(message_at(0)->failure, COLUMBA_ERROR_OK);
    assert_int_equal(status_now().failed, 1);
    /* What has left may have arrived: it is not taken back, and gives way to nothing. */
    REFUSED(columba_store_cancel(store, two), NOT_QUEUED, "");
    REFUSED(columba_store_retry(store, two), NOT_QUEUED, "");
    OK(columba_store_edit(store, two, "due", 3));
    assert_int_equal(status_now().queued, 2);
    assert_int_equal(found("due") + 10 * found("dos") + 10 * found("two"), 1);
    bob_changes(&node->rows[2].message, CHANGE_REACTION, slice_of("\0x", 2));
    settle();
    SHOWS("hello< onev duev ");
    OK(columba_store_delete(store, two, false));
    assert_int_equal(found("dos"), 0);
}

static void a_change_is_shown_until_it_comes_back_itself(void **state)
{
    (void)state;
    device_opens();
    const uint64_t one = alice_says("one"), two = alice_says("two");
    world.is_mute = true;
    OK(columba_store_edit(store, one, "uno", 3));
    settle();
    group_event_count--;
    world.is_mute = false;
    OK(columba_store_edit(store, two, "dos", 3));
    settle();
    SHOWS("hello< unov dosv ");
    assert_int_equal(message_at(1)->change, 0);
}

static void a_deletion_is_repeated_under_its_id_and_done_by_its_answer(void **state)
{
    (void)state;
    const struct id *change = &world.last[MESSAGE_CHANGE].change.change;
    device_opens();
    world.is_mute = true;
    for (unsigned only_for_me = 0; only_for_me < 2; only_for_me++) {
        const uint64_t number = alice_says("regret");
        world.refusals[MESSAGE_CHANGE].error = ERR_UNAVAILABLE;
        OK(columba_store_delete(store, number, only_for_me));
        pass(20);
        const struct id first = *change;
        assert_memory_not_equal(change, &world.last[MESSAGE_CHANGE].change.message, ID_BYTES);
        world.refusals[MESSAGE_CHANGE].error = COLUMBA_OK;
        until_asked(MESSAGE_CHANGE);
        assert_memory_equal(change, &first, ID_BYTES);
        SHOWS("hello< v ");
        assert_string_equal(message_at(0)->message.from, "alice");
    }
}

static void the_users_reaction_stands_among_the_others_by_id(void **state)
{
    (void)state;
    const char *names[] = {"alice", "bob", "carol", "dan", "eve", "fay", "gus", "hal", "ida"};
    qsort(names, COUNT(names), sizeof(names[0]), by_user_id);
    assert_string_not_equal(names[0], "alice");
    for (size_t i = 0; i < COUNT(names); i++) {
        fake_mark(&node->rows[0], &(struct message_change){.kind = CHANGE_REACTION,
                                                           .actor = slice_of_text(names[i]),
                                                           .content = slice_of("\0x", 2)});
    }
    device_opens();
    goes_offline();
    for (size_t has_own = 2; has_own-- > 0;) {
        OK(columba_store_react(store, message_at(0)->number, has_own ? "mine" : NULL));
        settle();
        const struct columba_message *message = &message_at(0)->message;
        size_t own = 0;
        assert_int_equal(message->reaction_count, COUNT(names) - 1 + has_own);
        for (size_t i = 0; i < message->reaction_count; i++) {
            own += strcmp(message->reactions[i].text, "x") != 0;
            assert_true(i == 0 || memcmp(&message->reactions[i - 1].user,
                                         &message->reactions[i].user, ID_BYTES) < 0);
        }
        assert_int_equal(own, has_own);
    }
}

static void markers_of_several_conversations_leave_one_after_the_other(void **state)
{
    (void)state;
    device_opens();
    const struct id weeds = written("yard", text_by("bob", "weeds"));
    const struct columba_id up_to = id_out(&weeds);
    OK(columba_store_mark_read(store, "yard", &up_to));
    OK(columba_store_mark_read(store, "garden", NULL));
    settle();
    assert_int_equal(asked(MESSAGE_MARK_READ), 2);
}

static void a_long_message_is_read_as_often_as_it_is_shown(void **state)
{
    (void)state;
    static char text[60000];
    memset(text, ' ', sizeof(text) - 1);
    ground.is_offline = true;
    device_opens();
    alice_says(text);
    for (size_t read = 0; read < STORE_ARENA_MAX_BYTES; read += sizeof(text)) {
        settle();
    }
}

/* ---- refusals ---- */

static void a_call_that_is_refused_says_why(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 2] = "";
    device_opens();
    const uint64_t his = message_at(0)->number, own = alice_says("mine");
    const unsigned commits = ground.commits;
    REFUSED(columba_store_cancel(store, own), NOT_QUEUED, "");
    assert_int_equal(ground.commits, commits);
    REFUSED(columba_store_edit(store, his, "x", 1), NOT_THE_SENDER, path);
    REFUSED(columba_store_delete(store, his, false), NOT_THE_SENDER, path);
    REFUSED(columba_store_edit(store, own, NULL, 1), INVALID, "is NULL");
    memset(name, 'a', COLUMBA_NAME_MAX_BYTES + 1);
    REFUSED(columba_store_react(store, own, name), TOO_LARGE, "too long");
    REFUSED(columba_store_block(store, name, true), INVALID, "name of another user");
    REFUSED(columba_store_block(store, "", true), INVALID, "name of another user");
    OK(columba_store_block(store, name + 1, true));
    struct columba_inbox_choice all = {.conversation = "garden",
                                       .set = 2 * COLUMBA_INBOX_SET_ACCEPTED};
    REFUSED(columba_store_choose(store, &all), INVALID, "only known settings");
    all.set = 0;
    REFUSED(columba_store_choose(store, &all), INVALID, "only known settings");
    all.set = 2 * COLUMBA_INBOX_SET_ACCEPTED - 1;
    all.user = "alice2";
    REFUSED(columba_store_choose(store, &all), INVALID, "its own user");
    all.user = "alice";
    OK(columba_store_choose(store, &all));
    assert_string_equal(columba_store_error(store), "");
    REFUSED(columba_store_block(store, NULL, true), INVALID, "name of another user");
    OK(columba_store_block(store, "alice2", true) | columba_store_block(store, "alic", true));
    REFUSED(columba_store_set_draft(store, "", "x"), INVALID, "conversation");
    REFUSED(columba_store_react(store, 7, "x"), UNKNOWN_MESSAGE, "no message with this number");
    REFUSED(columba_store_mark_read(store, "", NULL), INVALID, "conversation");
    const struct columba_message_send sends[] = {{.to = "garden", .message = &garden()->id},
                                                 {.to = "garden", .from = "alice2"},
                                                 {.to = "garden", .from = "alic"},
                                                 {.to = "garden", .created_at_ms = 1}};
    for (size_t i = 0; i < COUNT(sends); i++) {
        REFUSED(columba_store_send(store, &sends[i], NULL), INVALID, "ids and times itself");
    }
    sent(&(struct columba_message_send){
        .from = "alice", .to = "garden", .body = "x", .body_bytes = 1});
    assert_null(columba_store_search(store, "hello", "", 0));
    assert_non_null(strstr(columba_store_error(store), "conversation"));
    assert_int_equal(finish(columba_archive_create(store, NULL)), COLUMBA_ERROR_INVALID);
    ground.is_busy = true; /* what only reads does not wait for that */
    REFUSED(queue("later", NULL), IN_USE, path);
    assert_int_equal(found("hello"), 1);
    ground.is_busy = false;
    assert_null(columba_store_search(store, " \t\r", NULL, 0));
    assert_string_equal(columba_store_error(store), "there is no word to search for");
    assert_int_equal(columba_store_block(world.reader, "eve", true), COLUMBA_ERROR_INVALID);
    assert_string_equal(columba_store_error(world.reader), "the store is open read-only");
    assert_false(columba_list_conversation(world.messages.in_file, 0)->is_encrypted);
}

static void open_fails(struct columba_store_new open, enum columba_error_code code,
                       const char *part)
{
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    assert_null(columba_store_open(client, &open, NULL));
    assert_null(columba_store_open(client, &open, &error));
    assert_int_equal(error.code, code);
    assert_non_null(strstr(error.text, part));
}

static void a_store_that_does_not_open_says_why(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 2] = "", lock[128];
    const struct columba_store_new along = {.path = path, .user = "alice", .is_read_only = true};
    open_fails((struct columba_store_new){.user = "alice", .device = "phone"},
               COLUMBA_ERROR_INVALID, "needs a path");
    open_fails((struct columba_store_new){.path = ""}, COLUMBA_ERROR_INVALID, "needs a path");
    open_fails(
        (struct columba_store_new){.path = path,
                                   .user = "alice",
                                   .device = "",
                                   .flags = COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE},
        COLUMBA_ERROR_INVALID, "device");
    open_fails(along, COLUMBA_ERROR_NOT_FOUND, "No such file");
    assert_int_equal(symlink("elsewhere", path), 0);
    open_fails(world.open, COLUMBA_ERROR_IO, "symbolic links");
    assert_int_equal(unlink(path), 0);
    world.open.device = memset(name, 'a', COLUMBA_NAME_MAX_BYTES + 1);
    open_fails(world.open, COLUMBA_ERROR_INVALID, "the name of the device is too long");
    world.open.device++;
    snprintf(lock, sizeof(lock), "%s-lock", path);
    assert_int_equal(mkdir(lock, 0700), 0);
    open_fails(world.open, COLUMBA_ERROR_IO, lock);
    assert_int_equal(rmdir(lock) + symlink(path, lock), 0);
    open_fails(world.open, COLUMBA_ERROR_IO, "symbolic links");
    assert_int_equal(unlink(lock), 0);
    struct columba_store_new with_key = along;
    with_key.store_key = key_one;
    open_fails(with_key, COLUMBA_ERROR_NOT_FOUND, "still empty");
    file_do("PRAGMA journal_mode = WAL");
    open_fails(along, COLUMBA_ERROR_NOT_FOUND, "still empty");
    device_opens_unseen();
    device_closes();
    struct stat about;
    assert_true(stat(lock, &about) == 0 && (about.st_mode & 0777) == 0600);
    file_do("DELETE FROM owner");
    open_fails(world.open, COLUMBA_ERROR_CORRUPT, "record its owner");
}

/* A daemon has closed its input, and the next file that is opened gets that number. */
static void descriptor_0_is_one_like_any_other(void **state)
{
    (void)state;
    struct stat zero;
    const struct columba_store_new along = {.path = path, .user = "alice", .is_read_only = true};
    const int input = dup(0), nothing = open("/dev/null", O_RDONLY);
    close(0);
    device_opens_unseen();
    device_closes();
    assert_int_equal(fstat(0, &zero), -1);
    dup2(nothing, 0);
    device_opens_unseen();
    close(0);
    open_fails(world.open, COLUMBA_ERROR_IN_USE, "another process");
    struct columba_store *reader = columba_store_open(client, &along, NULL);
    assert_non_null(reader);
    assert_false(fstat(0, &zero) == 0 && S_ISREG(zero.st_mode));
    dup2(nothing, 0);
    columba_store_close(reader);
    assert_int_equal(fstat(0, &zero), 0);
    dup2(input, 0);
    close(input);
    close(nothing);
}

/* ---- without memory ---- */

static void a_store_opens_or_says_that_there_is_no_memory(void **state)
{
    (void)state;
    world.open.store_key = key_one;
    device_opens_unseen();
    device_closes();
    WITH_EACH_FAILING(ground.allocations_left)
    {
        struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
        store = columba_store_open(client, &world.open, &error);
        assert_int_equal(error.code, store != NULL ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NO_MEMORY);
        if (store != NULL && ground.allocations_left == 0) {
            assert_non_null(store->archive);
            pass(SECOND);
            assert_int_equal(status_now().state, COLUMBA_STORE_LIVE);
        }
        device_closes();
    }
}

static void a_list_is_whole_or_as_it_was(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "x"));
    alice_says("hello again");
    for (unsigned kind = 0; kind < 3; kind++) {
        WITH_EACH_FAILING(ground.allocations_left)
        {
            strcpy(store->error, "of a call before");
            struct columba_list *list = kind == 0   ? columba_store_conversations(store, 0)
                                        : kind == 1 ? columba_store_messages(store, "garden", 0)
                                                    : columba_store_search(store, "hello", NULL, 0);
            const bool has_failed = list == NULL || columba_list_update(list, NULL) == 0;
            assert_int_equal(columba_store_error(store)[0] != '\0', has_failed);
            assert_true(!has_failed ||
                        strstr(columba_store_error(store), error_text(ERR_NO_MEMORY)) != NULL);
            assert_true(!has_failed || ground.allocations_left == 0);
            if (has_failed && list != NULL) {
                columba_list_update(list, NULL);
            }
            assert_int_equal(columba_list_count(list), list == NULL ? 0 : kind == 0 ? 1 : 2);
            if (list != NULL && kind > 0) {
                assert_string_equal(columba_list_message(list, 1)->message.reactions[0].text, "x");
            }
            columba_list_destroy(list);
        }
    }
}

int test_store_timed_calls(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(what_waits_is_shown_with_the_time_at_which_it_was_accepted),
        TIMED_TEST(what_waits_has_all_its_lifetime_before_it),
        TIMED_TEST(what_is_on_its_way_stays_beyond_its_lifetime_unseen),
        TIMED_TEST(what_has_failed_goes_with_its_own_lifetime),
        TIMED_TEST(what_is_being_hidden_stays_so_when_its_sender_is_unblocked),
        TIMED_TEST(only_what_was_accepted_or_leaves_waits_for_the_disk),
        TIMED_TEST(what_may_have_arrived_is_repeated_under_its_id),
        TIMED_TEST(what_was_just_written_waits_for_no_other_conversation),
        TIMED_TEST(a_message_stays_queued_while_the_identity_is_rejected),
        TIMED_TEST(a_failed_message_that_was_sealed_leaves_with_its_new_text),
        TIMED_TEST(a_queued_message_that_is_damaged_is_said_to_be),
        TIMED_TEST(a_message_that_is_sent_again_is_shown_on_its_way),
        TIMED_TEST(what_has_come_back_is_stored_whatever_its_answer_says),
        TIMED_TEST(a_direct_conversation_is_made_once_before_its_first_message),
        TIMED_TEST(a_change_is_shown_as_it_will_be),
        TIMED_TEST(a_change_counts_once_whichever_way_it_comes_back),
        TIMED_TEST(changes_leave_in_their_conversations_line_unless_they_gave_way),
        TIMED_TEST(a_message_that_is_taken_back_takes_its_changes_along),
        TIMED_TEST(changes_that_failed_count_for_nothing_until_they_are_sent_anew),
        TIMED_TEST(a_change_is_shown_until_it_comes_back_itself),
        TIMED_TEST(a_deletion_is_repeated_under_its_id_and_done_by_its_answer),
        TIMED_TEST(the_users_reaction_stands_among_the_others_by_id),
        TIMED_TEST(markers_of_several_conversations_leave_one_after_the_other),
        TIMED_TEST(a_long_message_is_read_as_often_as_it_is_shown),
        TIMED_TEST(a_call_that_is_refused_says_why),
        TIMED_TEST(a_store_that_does_not_open_says_why),
        TIMED_TEST(descriptor_0_is_one_like_any_other),
        TIMED_TEST(a_store_opens_or_says_that_there_is_no_memory),
        TIMED_TEST(a_list_is_whole_or_as_it_was),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
