/* What a request is refused with, word for word; and registers and rows whose replicas refuse. */
#include "coordinator_world.h"

#include "base/hlc.h"
#include "base/name.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/state.h"
#include "proto/sharing.h"
#include "proto/wide.h"
#include "ring/document.h"

#define CLUB conversation("club")
#define ANN user("ann")
#define KEY TEXT("a")

struct refusal {
    struct message request;
    enum columba_error error;
    const char *text;
};

static void assert_refused(const struct refusal *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const uint64_t before = counted(N1).refused;
        const struct message *answer = ask(N1, cases[i].request);
        assert_int_equal(answer->type, MESSAGE_STATUS);
        assert_text(answer->status.text, cases[i].text);
        assert_int_equal(answer->status.error, cases[i].error);
        assert_false(answer->status.outcome_unknown);
        assert_int_equal(counted(N1).refused - before, 1);
    }
}

#define SET(...) setting("club", "", (struct message_conversation_set){__VA_ARGS__})

static void an_act_that_makes_no_sense_is_told_why(void **state)
{
    (void)state;
    const struct refusal cases[] = {
        {creating("club", "ann", crowd(997)), ERR_INVALID,
         "more than 997 members in one request: create with the first, then add the others"},
        {creating("club", "", "\n ann"), ERR_INVALID, "a member's name " NAME_RULE},
        {creating("direct:ann,ben", "", "ann"), ERR_INVALID,
         "names that begin with 'direct:' are reserved for the direct conversation of those two "
         "users"},
        {REQUEST(CONVERSATION_CREATE, .conversation_create = {KEY, .created_at_ms = UINT64_MAX}),
         ERR_INVALID, "created_at is after the year 9999; give milliseconds since 1970"},
        {acting(ACT_ADD, "club", "", ""), ERR_INVALID, "a request must have 1 to 997 members"},
        {SET(.may_add = ADMINS_MAY + 1), ERR_INVALID,
         "may_send and may_add must be 1 (all members) or 2 (admins)"},
        {SET(.retention_s = CONTENT_LIFETIME_MAX_S + 1), ERR_INVALID,
         "retention must be at most ten years, or unlimited"},
        {at_level(CONSISTENCY_SERIAL, SET(.retention_s = 1)), ERR_INVALID,
         "the consistency level is not one of ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, "
         "LOCAL_QUORUM, EACH_QUORUM"},
        {SET(.retention_s = 1, .called = 1), ERR_TOO_LATE,
         "what this call would change was changed after the call was made, so nothing was written: "
         "make a new call"}};
    world_begin();
    done(N1, creating("club", "", "ann"));
    done(N1, SET(.retention_s = 2));
    assert_refused(cases, COUNT_OF(cases));
}

static void what_makes_no_sense_of_an_inbox_a_mark_or_a_device_is_told_why(void **state)
{
    (void)state;
    static const char no_id[] = "the position is not a message id";
    world_begin();
    done(N1, creating("club", "", "ann"));
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    const struct message_delivered_mark marks[] = {{CLUB, hello.send.message}, {CLUB, {{0}}}};
    const struct message_inbox_import_row row = {.user = ANN};
    struct message unpin = done(N1, changing(CHANGE_PIN, &hello, "ann"));
    unpin.change.kind = CHANGE_UNPIN;
    const struct refusal cases[] = {
        {unpin, ERR_ID_CONFLICT, "this id is already used for another change"},
        {REQUEST(HISTORY_READ, .history_read = {.oldest_first = true, .only_pinned = true}),
         ERR_INVALID, "pinned messages can only be read newest first"},
        {REQUEST(INBOX_READ, .inbox_read.list = 6), ERR_INVALID, "unknown inbox list"},
        {REQUEST(INBOX_SET, .inbox_set.choices = 0), ERR_INVALID,
         "no setting was given, or an unknown one"},
        {REQUEST(INBOX_SET, .inbox_set = {.choices = INBOX_CHOICE_DRAFT,
                                          .draft = filler(DRAFT_MARK_MAX_BYTES + 1)}),
         ERR_TOO_LARGE, "a draft has at most 4 KiB"},
        {REQUEST(INBOX_IMPORT, .inbox_import.row_count = 0), ERR_INVALID,
         "a request must have 1 to 1,000 inbox rows"},
        {REQUEST(INBOX_IMPORT, .inbox_import = {&row, .row_count = 1}), ERR_INVALID,
         "an inbox row's newest message or read position is not a message id from the past"},
        {REQUEST(MARK_READ, .mark_read.user = ANN), ERR_INVALID, no_id},
        {REQUEST(MARK_DELIVERED, .mark_delivered.user = ANN), ERR_INVALID,
         "no delivered message was given"},
        {REQUEST(MARK_DELIVERED, .mark_delivered = {ANN, marks, .mark_count = 2}), ERR_INVALID,
         no_id},
        {REQUEST(MARK_DELIVERED, .mark_delivered = {ANN, marks, 1, .name = KEY}), ERR_INVALID,
         "the user's name does not match the id"},
        {REQUEST(TYPING, .typing.conversation = CLUB), ERR_INVALID, name_problem(filler(0))},
        {REQUEST(DEVICE_SET, .device_set.user = KEY), ERR_INVALID,
         "a user and a device need names"},
        {REQUEST(DEVICE_SET,
                 .device_set = {KEY, KEY, .push_token = filler(PUSH_TOKEN_MAX_BYTES + 1)}),
         ERR_TOO_LARGE, "a push token has at most 1,024 bytes"},
        {REQUEST(DEVICE_UNLINK, .device_unlink = {ANN, ANN}), ERR_NOT_FOUND,
         "the user has no such device"}};
    assert_refused(cases, COUNT_OF(cases));
}

/* One for each letter. */
static struct slice columns_of(enum wide_kind kind, const char *names, uint64_t lives_ms)
{
    struct writer writer = writer_of(arena_allocate(&world.arena, KIB), KIB);
    for (; *names != '\0'; names++) {
        wide_column_write(&writer, &(struct wide_column){.kind = (uint8_t)kind,
                                                         .name = slice_of(names, 1),
                                                         .value = KEY,
                                                         .expires_ms = lives_ms});
    }
    return writer_done(&writer);
}

#define PUT(...) REQUEST(WIDE_WRITE, .wide_write = {CLUB, __VA_ARGS__})
#define ROWS(...) REQUEST(WIDE_READ, .wide_read = {CLUB, __VA_ARGS__})
#define CLEAR(...) REQUEST(WIDE_CLEAR, .wide_clear = {CLUB, __VA_ARGS__})
#define CHANGE(...) REQUEST(WIDE_CHANGE, .wide_change = {CLUB, __VA_ARGS__})

static void what_makes_no_sense_of_a_row_or_a_register_is_told_why(void **state)
{
    (void)state;
    static const char no_key[] = "a row key must have 1 to 200 bytes",
                      own[] = "this compare-and-set value is reserved for the nodes";
    const struct slice one = columns_of(WIDE_LAST, "a", 0), longer = filler(WIDE_KEY_MAX_BYTES + 2);
    world_begin();
    const struct refusal cases[] = {
        {PUT(.columns = one), ERR_INVALID, no_key},
        {CHANGE(.columns = one), ERR_INVALID, no_key},
        {ROWS(.from = longer), ERR_INVALID, no_key},
        {CLEAR(.to = longer), ERR_INVALID, no_key},
        {CLEAR(.stamp = 1), ERR_INVALID, "a removal needs a timestamp"},
        {PUT(KEY, .columns = columns_of(WIDE_LAST, "acb", 0)), ERR_INVALID,
         "columns must be sorted and unique"},
        {PUT(KEY, .removal = WIDE_REMOVES_FOR_GOOD + 1), ERR_INVALID,
         "a row removal must be either ordinary or permanent"},
        {PUT(KEY, one, .removal = WIDE_REMOVES_FOR_GOOD), ERR_INVALID,
         "a permanently removed row cannot have columns"},
        {PUT(KEY, one, .stamp = UINT64_MAX), ERR_CLOCK_AHEAD,
         "a row's timestamp is in the future: it could not be overwritten until then"},
        {PUT(KEY, one,
             .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage) - 30 * 24 * 3600 * SECOND)),
         ERR_INVALID,
         "a row's timestamp is older than 30 days: the write could resurrect deleted data"},
        {ROWS(.names = KEY), ERR_INVALID,
         "a read may select at most 64 column names of 1 to 64 bytes"},
        {ROWS(.consistency = CONSISTENCY_SERIAL), ERR_INVALID,
         "a SERIAL read covers one row, not a range"},
        {REQUEST(REGISTER_READ, .register_read.id = DOCUMENT_REGISTER), ERR_NOT_ALLOWED, own},
        {REQUEST(REGISTER_CHANGE, .register_change.id = DOCUMENT_REGISTER), ERR_NOT_ALLOWED, own},
        {REQUEST(REGISTER_CHANGE,
                 .register_change = {CLUB, .value = filler(REGISTER_VALUE_MAX_BYTES + 1)}),
         ERR_TOO_LARGE, "a compare-and-set value has at most 65,536 bytes"}};
    assert_refused(cases, COUNT_OF(cases));
    assert_done(
        N1, PUT(KEY, one,
                .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage) - 30 * 24 * 3600 * SECOND + 1)));
    assert_done(N1, PUT(KEY, .removal = WIDE_REMOVES_FOR_GOOD));
}

static void a_user_is_told_what_is_not_his_and_that_he_asks_too_much(void **state)
{
    (void)state;
    const struct id ann = ANN;
    const struct refusal cases[] = {
        {inbox_of("ben"), ERR_FORBIDDEN, "this is a user identity: it speaks for this user only"},
        {REQUEST(WIDE_READ, .wide_read.partition = sharing_id(ID_WIDE, TEXT("mls changes"))),
         ERR_FORBIDDEN,
         "only members may read an encrypted conversation's data, and only a device's user may "
         "read its welcomes"}};
    settings.quotas.rate[QUOTA_CONNECTION][QUOTA_REQUESTS] = 1;
    world_begin();
    stage_user(world.stage, &ann);
    assert_refused(cases, COUNT_OF(cases));
    for (unsigned i = 0; i < QUOTA_BURST_MS / SECOND; i++) {
        post(N1, inbox_of("ann"));
    }
    assert_text(ask(N1, inbox_of("ann"))->status.text,
                "too many requests on this connection (limits.connection_requests_per_s)");
}

static void rows_with_the_longest_keys_and_many_small_columns_are_written_and_cleared(void **state)
{
    (void)state;
    world_begin();
    for (unsigned kind = WIDE_LAST; kind <= WIDE_ELEMENT; kind++) {
        const struct slice key = filler(WIDE_KEY_MAX_BYTES + WIDE_LAST - kind);
        done(N1, PUT(key, .columns =
                              columns_of(kind, "abcdefghijklmnopqrstuvwxyz",
                                         kind == WIDE_LAST || kind == WIDE_ELEMENT ? CALM_MS : 0)));
    }
    assert_int_equal(told(N1, ROWS(.limit = 0))->wide_page.row_count, 4);
    done(N1, CLEAR(.stamp = hlc_of_unix_ms(stage_unix_ms(world.stage) + 1)));
    assert_int_equal(told(N1, ROWS(.limit = 0))->wide_page.row_count, 0);
}

static unsigned ballots_granted;

static bool refuses_later_ballots(uint16_t node, struct effect *effect)
{
    return request_in(effect, MESSAGE_BALLOT) == NULL ||
           world.sent[MESSAGE_BALLOT] <= 2 * ballots_granted ||
           peer_says(node, effect, REQUEST(VOTE, .vote.error = ERR_IO));
}

static void what_changes_nothing_fails_for_sure_at_whichever_ballot(void **state)
{
    (void)state;
    const struct message requests[] = {
        ROWS(KEY, slice_of("a", 2), .consistency = CONSISTENCY_SERIAL),
        CHANGE(KEY, .removal = WIDE_REMOVES_ROW, .presence = WIDE_IS_PRESENT),
        REQUEST(REGISTER_CHANGE, .register_change = {CLUB, ANN, .revision = 7})};
    for (unsigned i = 0; i < 2 * COUNT_OF(requests); i++) {
        world_begin();
        world.meddle = refuses_later_ballots;
        ballots_granted = i % 2;
        const struct message *answer = ask(N1, requests[i / 2]);
        assert_true(error_of(answer) == ERR_IO && !answer->status.outcome_unknown);
        assert_in_range(world.sent[MESSAGE_READ], 0, ballots_granted);
        world_renew();
    }
}

static uint64_t outbid_at_ms[STAGE_NODES][8], digest_keys[STAGE_NODES];
static unsigned outbids[STAGE_NODES];

static bool outbids_some_times(uint16_t node, struct effect *effect)
{
    const struct message *asked = request_in(effect, MESSAGE_BALLOT);
    if (request_in(effect, MESSAGE_READ) != NULL) {
        digest_keys[node] = effect->send.message->read.digest_key;
    }
    if (asked == NULL || outbids[node] == 2 * COUNT_OF(outbid_at_ms[0])) {
        return true;
    }
    outbid_at_ms[node][outbids[node]++ / 2] = stage_unix_ms(world.stage);
    return peer_says(node, effect, REQUEST(VOTE, .vote.promised = asked->ballot.number + 1));
}

static void nodes_that_do_the_same_differ_in_their_pauses_and_in_the_keys_of_their_digests(
    void **state)
{
    (void)state;
    for (uint16_t node = N1; node <= N3; node++) {
        world_begin();
        world.meddle = outbids_some_times;
        outbids[node] = 0;
        done(node, REQUEST(REGISTER_CHANGE, .register_change = {CLUB, .operation = ANN}));
        done(node, inbox_of("ann"));
        for (unsigned i = 1; i < 4; i++) {
            assert_in_range(outbid_at_ms[node][i] - outbid_at_ms[node][i - 1], PAUSE_MS,
                            PAUSE_MS << i);
        }
        world_renew();
    }
    assert_memory_not_equal(outbid_at_ms[N1], outbid_at_ms[N2], sizeof outbid_at_ms[0]);
    assert_int_not_equal(digest_keys[N1], digest_keys[N2]);
}

static void a_name_of_one_letter_is_somebodys(void **state)
{
    (void)state;
    const struct id a = user("a");
    struct device own = {.user = "a", .node = N2};
    world_begin();
    device_listen(&own);
    done(N1, creating("club", "a", "b"));
    assert_int_equal(role_of("a", "club"), MEMBER_OWNER);
    assert_true(id_equal(&world.notes[0].actor, &a));
    assert_true(device_step(&own) && own.heard[0].event.is_own);
    assert_answered(ERR_NOT_A_MEMBER, N1, acting(ACT_ADD, "club", "c", "a"));
    assert_answered(ERR_NOT_ALLOWED, N1, acting(ACT_REMOVE, "club", "b", "a"));
    done(N1, ruling(CONTACT_BLOCKED, "c", "a"));
    assert_answered(ERR_NOT_ALLOWED, N1, acting(ACT_ADD, "club", "a", "c"));
    assert_done(N1, acting(ACT_ADD, "club", "b", "c"));
    const struct message wrong[] = {
        creating("club", "\n", ""),
        creating("club", "a", crowd(997)),
        acting(ACT_ADD, "club", "\n", "d"),
        setting("club", "\n", (struct message_conversation_set){.title = KEY}),
        SET(.title = TEXT("\n")),
        ruling(CONTACT_ASKS, "a", "\n"),
        REQUEST(REGISTER_CHANGE, .register_change = {CLUB, a, .value = KEY, .is_removal = true}),
        REQUEST(REGISTER_CHANGE, .register_change = {CLUB, a, .value = KEY, .takes = true})};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_answered(ERR_INVALID, N1, wrong[i]);
    }
    done(N1, acting(ACT_REMOVE, "club", "a", "a"));
    done(N1, SET(.title = KEY));
    stage_user(world.stage, &a);
    assert_text(conversation_get("club", true)->title, "");
}

static void a_plain_member_sets_a_title(void)
{
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    trouble_begin();
    assert_int_not_equal(
        error_of(ask(N1, setting("club", "ben", (struct message_conversation_set){.title = KEY}))),
        COLUMBA_OK);
}

static void who_has_left_asks_for_previews(void)
{
    world_begin();
    done(N1, creating("club", "", "ann ben"));
    const struct message hello = done(N1, sending("club", "ben", "hello"));
    done(N1, acting(ACT_REMOVE, "club", "", "ann"));
    done(N1, changing(CHANGE_EDIT, &hello, "ben"));
    assert_int_equal(
        told_despite_trouble(N1, REQUEST(INBOX_READ, .inbox_read = {ANN, .with_previews = true}))
            ->inbox.previews->edited.size,
        0);
}

static void nobody_may_more_for_that_something_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_plain_member_sets_a_title);
    trouble_sweep(who_has_left_asks_for_previews);
}

static void a_change_of_a_row_that_is_decided_and_not_written_has_an_unknown_outcome(void **state)
{
    (void)state;
    world_begin();
    world.meddle = refuses_writes;
    assert_answered(ERR_OUTCOME_UNKNOWN, N1, CHANGE(KEY, .removal = WIDE_REMOVES_ROW));
}

static void a_part_that_may_have_been_written_is_not_forgotten_for_one_that_is_refused_later(
    void **state)
{
    (void)state;
    struct message_delivered_mark marks[9];
    world_begin();
    done(N1, creating("club", "", "ann"));
    const struct id hello = done(N1, sending("club", "ann", "hello")).send.message;
    for (size_t i = 0; i < COUNT_OF(marks); i++) { /* the last one waits for its turn */
        marks[i] = (struct message_delivered_mark){conversation(i < 8 ? "club" : "none"), hello};
    }
    world.meddle = refuses_writes;
    const struct message_status *status =
        &ask(N1,
             REQUEST(MARK_DELIVERED, .mark_delivered = {ANN, marks, .mark_count = COUNT_OF(marks)}))
             ->status;
    assert_true(status->error == ERR_UNKNOWN_CONVERSATION && status->outcome_unknown);
}

static void a_conversation_is_not_unknown_on_the_word_of_one_replica(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    isolate(N1, true);
    done(N2, creating("club", "", "ann"));
    isolate(N1, false);
    assert_done(N1, at_level(CONSISTENCY_ONE, history_of("club")));
    assert_answered(ERR_UNKNOWN_CONVERSATION, N1, at_level(CONSISTENCY_ONE, history_of("none")));
}

static void a_change_of_what_is_undecided_says_how_many_replicas_are_there(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("club", "", "ann"));
    struct message send = done_alone(N1, sending("club", "ann", "one"));
    send.send.content = sending("club", "ann", "another").send.content;
    done_alone(N2, send);
    stage_node_dies(world.stage, N3);
    const struct message_status *status = &ask(N1, changing(CHANGE_PIN, &send, "ann"))->status;
    assert_true(status->error == ERR_UNAVAILABLE && status->received == 2);
}

int test_coordinator_refusals(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_act_that_makes_no_sense_is_told_why),
        WORLD_TEST(what_makes_no_sense_of_an_inbox_a_mark_or_a_device_is_told_why),
        WORLD_TEST(what_makes_no_sense_of_a_row_or_a_register_is_told_why),
        WORLD_TEST(a_user_is_told_what_is_not_his_and_that_he_asks_too_much),
        WORLD_TEST(rows_with_the_longest_keys_and_many_small_columns_are_written_and_cleared),
        WORLD_TEST(what_changes_nothing_fails_for_sure_at_whichever_ballot),
        WORLD_TEST(nodes_that_do_the_same_differ_in_their_pauses_and_in_the_keys_of_their_digests),
        WORLD_TEST(a_name_of_one_letter_is_somebodys),
        WORLD_TEST(nobody_may_more_for_that_something_goes_wrong),
        WORLD_TEST(a_change_of_a_row_that_is_decided_and_not_written_has_an_unknown_outcome),
        WORLD_TEST(
            a_part_that_may_have_been_written_is_not_forgotten_for_one_that_is_refused_later),
        WORLD_TEST(a_conversation_is_not_unknown_on_the_word_of_one_replica),
        WORLD_TEST(a_change_of_what_is_undecided_says_how_many_replicas_are_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
