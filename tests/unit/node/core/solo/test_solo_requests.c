/* What holds for each kind of clients' requests, who may make which, and what is said to one that
 * makes no sense. */
#include "solo.h"

#include "base/name.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/replica/session/session.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "proto/request.h"
#include "proto/wide.h"
#include "ring/document.h"

#define ANN user_of("ann")
#define BEN user_of("ben")
#define CLUB conversation_of("club")
#define ROWS id_of_name(ID_WIDE, TEXT("rows"))
#define PHONE id_of_name(ID_DEVICE, TEXT("phone"))
#define NO_NAME TEXT("two\nlines")
#define MARK slice_of("\0+", 2)

static const struct message *ask_on(uint64_t connection, const struct message *request)
{
    static uint64_t asked = UINT32_MAX;
    solo_step(&(struct event){.type = EVENT_REQUEST,
                              .request = {.connection = connection,
                                          .request_id = ++asked,
                                          .node = NODE_NONE,
                                          .user = solo.user,
                                          .message = request}});
    solo_play();
    return solo_answer(asked);
}

/* ---- each kind ---- */

static struct sample {
    const struct message *request;
    bool has_level, writes;
} samples[48];
static unsigned sample_count;

static void sample_add(const struct message *request, bool has_level)
{
    const bool writes = request_kind_of(request->type)->class != REQUEST_CLASS_READ;
    samples[sample_count++] = (struct sample){message_kept(request), has_level, writes};
    samples[sample_count].request = NULL;
}

#define SAMPLE(KIND, member, ...) sample_add(MESSAGE(KIND, .member = {__VA_ARGS__}), false)
#define LEVELED(KIND, member, ...)                                                                 \
    sample_add(MESSAGE(KIND, .member = {__VA_ARGS__, .consistency = level}), true)

/* Ann's, all of which can be carried out in this order. Her inbox has a channel. */
static void samples_make(uint32_t level)
{
    static struct message_member ben;
    static struct message_delivered_mark mark;
    static struct message_history_row old;
    static struct message_inbox_import_row row;
    solo.config.fanout_members_max = 2;
    solo_start();
    conversation_make("news", "ann", "ben", "cy", NULL);
    const struct id ann = ANN, club = conversation_make("club", "ann", NULL);
    const struct id hello = send_text(club, "ann", "hello"), device = id_at(solo.unix_ms, "ann");
    const struct slice name = TEXT("ann"), city = column_of("city", TEXT("Lima"), 0);
    ben.name = TEXT("ben");
    mark = (struct message_delivered_mark){club, hello};
    old = (struct message_history_row){.message = id_at(1, "ann"), .content = text_of("ann", "")};
    row = (struct message_inbox_import_row){ann, club, hello, .marker = hello};
    assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, MARK, .columns = city}), COLUMBA_OK);
    solo.unix_ms += 2;
    sample_count = 0;
    LEVELED(SEND, send, club, id_at(solo.unix_ms, "ann"), .content = text_of("ann", "hi"));
    LEVELED(CHANGE, change, club, hello, .change = id_at(solo.unix_ms, "ann"), .kind = CHANGE_PIN,
            .actor = name);
    LEVELED(CONVERSATION_CREATE, conversation_create, TEXT("new"), .by = name);
    LEVELED(MEMBERS_CHANGE, members_change, club, name, .kind = ACT_ADD, .members = &ben,
            .member_count = 1);
    LEVELED(CONVERSATION_SET, conversation_set, club, name, .retention_s = RETENTION_FOREVER);
    LEVELED(CONVERSATION_GET, conversation_get, club);
    LEVELED(MEMBERS_READ, members_read, club);
    LEVELED(HISTORY_READ, history_read, club);
    LEVELED(HISTORY_READ, history_read, club, .only_pinned = true);
    LEVELED(HISTORY_READ, history_read, club, .without_deleted = true);
    LEVELED(INBOX_READ, inbox_read, ann, .with_previews = true);
    LEVELED(INBOX_READ, inbox_read, ann, .conversation = club);
    LEVELED(MARK_READ, mark_read, ann, club, .up_to = hello);
    LEVELED(INBOX_SET, inbox_set, ann, club, .choices = INBOX_CHOICE_PINNED);
    LEVELED(MARK_DELIVERED, mark_delivered, ann, &mark, .mark_count = 1);
    LEVELED(HISTORY_IMPORT, history_import, club, &old, .row_count = 1);
    LEVELED(INBOX_IMPORT, inbox_import, &row, 1);
    LEVELED(PARTITIONS_READ, partitions_read, PARTITIONS_UNNAMED);
    SAMPLE(TABLE_CLEAR, table_clear, TEXT("t"), .stamp = hlc_of_unix_ms(solo.unix_ms));
    LEVELED(RECORDS_READ, records_read, .limit = 5);
    /* An inbox record of no particular user, with is_archived set. */
    static const uint8_t archived[49] = {19, [18] = 16, [35] = 13, 9, [47] = 1, 1};
    LEVELED(RECORDS_MERGE, records_merge, slice_of(archived, sizeof(archived)));
    SAMPLE(SYNC, sync, ann, device, .session = 1);
    SAMPLE(TYPING, typing, club, .from = name);
    SAMPLE(PRESENCE_READ, presence_read, .user = ann);
    SAMPLE(DEVICES_READ, devices_read, .user = ann);
    SAMPLE(DEVICE_UNLINK, device_unlink, ann, .device = device);
    LEVELED(DEVICE_SET, device_set, name, TEXT("phone"));
    LEVELED(CONTACT_SET, contact_set, name, ben.name, .rule = CONTACT_ASKS);
    LEVELED(CONTACTS_READ, contacts_read, ann);
    LEVELED(SEND, send, club, id_at(solo.unix_ms, "ann"),
            .content = content_of((struct content){.type = 1, .sender = name, .reply_to = hello}));
    LEVELED(HISTORY_READ, history_read, club, .replies_to = hello);
    LEVELED(HISTORY_READ, history_read, club, .with_reply_counts = true);
    LEVELED(CONVERSATION_CLEAR, conversation_clear, ann, club, .up_to = hello);
    LEVELED(PROFILE_SET, profile_set, name, name, .sets_display_name = true);
    LEVELED(PROFILE_READ, profile_read, ann);
    LEVELED(BANS_READ, bans_read, club);
    LEVELED(REPORT, report, club, TEXT("club"), name, .user = TEXT("cy"));
    SAMPLE(USER_SUSPEND, user_suspend, TEXT("cy"), .is_suspended = true);
    SAMPLE(REGISTER_READ, register_read, .id = ROWS);
    SAMPLE(REGISTER_CHANGE, register_change, ROWS, device, .value = name);
    LEVELED(WIDE_WRITE, wide_write, ROWS, name, .columns = city,
            .stamp = hlc_of_unix_ms(solo.unix_ms - 1));
    LEVELED(WIDE_READ, wide_read, ROWS);
    SAMPLE(WIDE_CHANGE, wide_change, ROWS, TEXT("ben"), .columns = city);
    LEVELED(WIDE_CLEAR, wide_clear, ROWS, .stamp = hlc_of_unix_ms(solo.unix_ms));
}

static const struct message *sample_ask(const struct sample *sample, enum columba_error error)
{
    const struct message *answer = ask(sample->request);
    if (error_of(answer) != error) {
        fail_msg("sample %td: %s", sample - samples, error_name(error_of(answer)));
    }
    const struct request_kind *kind = request_kind_of(sample->request->type);
    assert_int_equal(answer->type, error == COLUMBA_OK ? kind->answer : MESSAGE_STATUS);
    return answer;
}

static void a_node_without_room_or_the_right_time_takes_no_request(void **state)
{
    (void)state;
    samples_make(0);
    solo_operations_fill();
    for (const struct sample *sample = samples; sample->request != NULL; sample++) {
        assert_false(sample_ask(sample, ERR_OVERLOADED)->status.outcome_unknown);
    }
    solo_operations_free();
    assert_int_equal(solo_counters().overloaded, sample_count);
    solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.text = letters(KIB)});
    solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.text = TEXT("an hour ahead")});
    for (const struct sample *sample = samples; sample->request != NULL; sample++) {
        assert_text(sample_ask(sample, ERR_CLOCK_WRONG)->status.text, "an hour ahead");
    }
    assert_int_equal(solo_counters().clock_wrong, sample_count);
    assert_int_equal(
        error_of(ask_on(CONNECTION_OWN, MESSAGE(REGISTER_READ, .register_read.id = ROWS))),
        COLUMBA_OK);
}

/* A bare request of each type is rejected before it is looked at. */
static void stamping_is_refused(enum columba_error error)
{
    const unsigned commits = solo.commits;
    for (uint32_t type = 0; type <= UINT8_MAX; type++) {
        const struct request_kind *kind = request_kind_of(type);
        if (kind != NULL && kind->repeat != REQUEST_REPEAT_READS) {
            assert_asked(&(struct message){.type = type}, error);
        }
    }
    assert_int_equal(solo.commits, commits);
    assert_int_equal(core_clock(solo.core), 0);
}

static void a_node_whose_clock_no_majority_has_confirmed_stamps_nothing(void **state)
{
    (void)state;
    const struct message read = {.type = MESSAGE_HISTORY_READ,
                                 .history_read = {.conversation = CLUB}};
    samples_make(0);
    solo.config.compares_clocks = true;
    solo_start();
    solo_peer_is(PEER, true);
    stamping_is_refused(ERR_STARTING);
    assert_asked(&read, ERR_STARTING);

    struct event judged = {.type = EVENT_CLOCK,
                           .clock_judged = {.is_trusted = true, .lacks_majority = true}};
    solo_step(&judged);
    stamping_is_refused(ERR_STARTING);
    assert_asked(&read, COLUMBA_OK);
    solo_peer_is(PEER, false);
    stamping_is_refused(ERR_UNAVAILABLE);

    judged.clock_judged.lacks_majority = false;
    solo_step(&judged);
    assert_true(core_clock(solo.core) > 0);
    sample_ask(samples, COLUMBA_OK);
}

static void a_user_does_nothing_in_the_name_or_the_conversation_of_another(void **state)
{
    (void)state;
    samples_make(0);
    solo.user = BEN;
    bool is_tried[256] = {false};
    for (const struct sample *sample = samples; sample->request != NULL; sample++) {
        is_tried[sample->request->type] = true;
        const enum request_may may = request_kind_of(sample->request->type)->may;
        sample_ask(sample, may == REQUEST_MAY_ANYBODY  ? COLUMBA_OK
                           : may == REQUEST_MAY_MEMBER ? ERR_NOT_A_MEMBER
                                                       : ERR_FORBIDDEN);
    }
    /* Who is a member each request has to ask itself, so a new one must not be forgotten here. */
    for (uint8_t type = 0; type < UINT8_MAX; type++) {
        if (request_kind_of(type) != NULL && !is_tried[type]) {
            fail_msg("samples_make has no %s", message_type_name(type));
        }
    }
}

/* Of those that have a level. */
static void samples_ask(bool writing, enum columba_error error)
{
    for (const struct sample *sample = samples; sample->request != NULL; sample++) {
        if (sample->has_level && sample->writes == writing) {
            sample_ask(sample, error);
        }
    }
}

static void a_request_goes_by_the_levels_of_its_own_keyspace(void **state)
{
    (void)state;
    solo.keyspace = 1;
    levels_set(0, CONSISTENCY_TWO, CONSISTENCY_TWO);
    samples_make(0);
    levels_set(1, CONSISTENCY_TWO, CONSISTENCY_ONE);
    samples_ask(false, ERR_UNAVAILABLE);
    levels_set(1, CONSISTENCY_ONE, CONSISTENCY_TWO);
    samples_ask(false, COLUMBA_OK);
    samples_ask(true, ERR_UNAVAILABLE);
    levels_set(1, CONSISTENCY_ONE, CONSISTENCY_ONE);
    for (const struct sample *sample = samples; sample->request != NULL; sample++) {
        sample_ask(sample, COLUMBA_OK);
    }
    assert_int_equal(solo_counters().outbox_entries, 0);
}

static void a_level_that_is_asked_for_counts_but_no_weak_one_in_a_users_act(void **state)
{
    (void)state;
    static const uint32_t levels[] = {CONSISTENCY_TWO, CONSISTENCY_SERIAL, 256 + CONSISTENCY_ONE};
    for (size_t i = 0; i < 2 * COUNT_OF(levels); i++) {
        samples_make(levels[i / 2]);
        samples_ask(i % 2 == 1, i < 2 ? ERR_UNAVAILABLE : ERR_INVALID);
    }
    for (unsigned is_weak = 0; is_weak <= 1; is_weak++) {
        solo_reopen(0, 1);
        samples_make(is_weak ? CONSISTENCY_ONE : CONSISTENCY_ALL);
        levels_set(0, CONSISTENCY_ONE, CONSISTENCY_TWO);
        solo.user = ANN;
        for (unsigned act = 2; act <= 4; act++) {
            sample_ask(&samples[act], is_weak ? ERR_UNAVAILABLE : COLUMBA_OK);
        }
        solo.user = (struct id){{0}};
    }
    samples_ask(true, COLUMBA_OK);
}

static void what_a_request_is_judged_by_is_read_at_the_keyspaces_level(void **state)
{
    (void)state;
    const struct message_member ann = {TEXT("ann")};
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    struct message *deletion =
        change_of(club, send_text(club, "ann", "hello"), "ann", CHANGE_DELETION, NOTHING);
    deletion->change.consistency = CONSISTENCY_ONE;
    levels_set(0, CONSISTENCY_TWO, CONSISTENCY_ONE);
    assert_asked(deletion, ERR_UNAVAILABLE);
    assert_asked(MESSAGE(INBOX_SET, .inbox_set = {ANN, club, .choices = INBOX_CHOICE_PINNED,
                                                  .consistency = CONSISTENCY_ALL}),
                 ERR_UNAVAILABLE);
    assert_asked(MESSAGE(WIDE_CLEAR, .wide_clear = {ROWS, .stamp = hlc_of_unix_ms(solo.unix_ms)}),
                 ERR_UNAVAILABLE);
    assert_asked(MESSAGE(MEMBERS_CHANGE,
                         .members_change = {club, .kind = ACT_REMOVE, .members = &ann,
                                            .member_count = 1, .consistency = CONSISTENCY_ONE}),
                 ERR_UNAVAILABLE);
    /* To have claimed a name is not to have made its conversation. */
    levels_set(0, CONSISTENCY_ONE, CONSISTENCY_TWO);
    solo.user = ANN;
    const struct message *refusal =
        ask(MESSAGE(CONVERSATION_CREATE, .conversation_create = {TEXT("new"), .by = ann.name}));
    assert_true(error_of(refusal) == ERR_UNAVAILABLE && !refusal->status.outcome_unknown);
}

static enum columba_error objection;
static struct slice first_attempt;

/* This node takes the first attempt, and then its disk is full. */
static const struct message *peers_object(const struct said *asked)
{
    const struct message_write *write = &asked->message.write;
    if (asked->message.type != MESSAGE_WRITE) {
        return peers_alike(asked);
    }
    first_attempt = first_attempt.size > 0 ? first_attempt : write->packed;
    /* A message keeps its stamp. */
    assert_true(write->outbox_kind != HAPPENED_MESSAGE ||
                slice_equal(write->packed, first_attempt));
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = true});
    return message_kept(MESSAGE(WRITTEN, .written.error = objection));
}

static void what_an_earlier_attempt_has_left_on_a_replica_is_not_forgotten(void **state)
{
    (void)state;
    static const unsigned tried[] = {0, 1, 4, 1}; /* a message, a change, an act */
    for (size_t i = 0; i < COUNT_OF(tried); i++) {
        solo_reopen(3, 3);
        solo.peers = peers_alike;
        samples_make(0);
        solo.peers = peers_object;
        objection = i < 3 ? ERR_STALE_MEMBERS : ERR_TOO_LARGE;
        first_attempt = NOTHING;
        assert_true(sample_ask(&samples[tried[i]], objection)->status.outcome_unknown);
    }
}

/* ---- shares ---- */

static void a_service_has_a_share_for_each_connection_and_a_user_one_for_all(void **state)
{
    (void)state;
    const struct message *request = MESSAGE(PRESENCE_READ, .presence_read.user = ANN);
    solo.config.quotas.rate[QUOTA_CONNECTION][QUOTA_REQUESTS] = 1;
    solo_start();
    for (unsigned is_user = 0; is_user <= 1; is_user++) {
        solo.user = is_user ? ANN : solo.user;
        for (unsigned i = 0; i < QUOTA_BURST_MS / SECOND_MS; i++) {
            assert_asked(request, COLUMBA_OK);
        }
        solo.unix_ms += DAY_MS; /* nobody has waited by that */
        const struct message *refusal = ask(request);
        assert_int_equal(error_of(refusal), ERR_RATE_LIMITED);
        assert_int_equal(error_of(ask_on(2000, request)), is_user ? ERR_RATE_LIMITED : COLUMBA_OK);
        solo_wait(refusal->status.retry_after_ms);
        assert_asked(request, COLUMBA_OK);
    }
    solo.user = BEN;
    assert_asked(request, COLUMBA_OK);
    assert_int_equal(solo_counters().rate_limited, 3);
}

static void messages_changes_and_contacts_count_against_their_user_by_their_bytes(void **state)
{
    (void)state;
    solo.config.quotas.rate[QUOTA_USER][QUOTA_BYTES] = 10;
    solo_start();
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id hello = send_text(club, "ben", "hello");
    const struct slice text = text_of("ann", (const char *)letters(200).data);
    const struct message *const requests[] = {
        MESSAGE(SEND, .send = {club, id_at(solo.unix_ms, "ann"), .content = text}),
        change_of(club, hello, "ann", CHANGE_REACTION,
                  slice_of(arena_allocate_zero(&solo.arena, 200), 200)),
        MESSAGE(CONTACT_SET, .contact_set = {TEXT("ann"), letters(200), .rule = CONTACT_ALLOWED}),
    };
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_asked(requests[i], COLUMBA_OK);
        solo.unix_ms += SECOND_MS * 60;
        for (size_t k = 0; k < COUNT_OF(requests); k++) {
            assert_asked(requests[k], ERR_RATE_LIMITED);
        }
        send_text(club, "ben", "hello");
        solo_wait(30 * SECOND_MS);
    }
}

static void who_has_sent_too_much_still_takes_something_away(void **state)
{
    (void)state;
    solo.config.quotas.rate[QUOTA_MEMBER][QUOTA_REQUESTS] = 1;
    solo_start();
    const struct id club = conversation_make("club", "ann", NULL);
    const struct id hello = send_text(club, "ann", "hello");
    assert_asked(change_of(club, hello, "ann", CHANGE_PIN, NOTHING), ERR_RATE_LIMITED);
    assert_asked(change_of(club, hello, "ann", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    assert_asked(change_of(club, hello, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
}

/* ---- who may ---- */

static void who_is_restricted_blocked_or_out_may_do_this_much(void **state)
{
    (void)state;
    enum { RESTRICTED, BLOCKED, OUT };
    for (unsigned is = RESTRICTED; is <= OUT; is++) {
        const char *name = is == BLOCKED ? "direct:ann,ben" : is == OUT ? "club" : "news";
        const struct id id = conversation_make(name, "ann", "ben", is == OUT ? "cy" : NULL, NULL);
        const struct id own = send_text(id, "ben", "hello");
        const struct message_member ben = {TEXT("ben")};
        const struct message_delivered_mark mark = {id, own};
        const struct message *const causes[] = {
            MESSAGE(CONVERSATION_SET, .conversation_set = {id, .may_send = ADMINS_MAY}),
            MESSAGE(CONTACT_SET, .contact_set = {TEXT("ann"), ben.name, .rule = CONTACT_BLOCKED}),
            MESSAGE(MEMBERS_CHANGE, .members_change = {id, NOTHING, .kind = ACT_REMOVE,
                                                       .members = &ben, .member_count = 1})};
        assert_asked(causes[is], COLUMBA_OK);
        const struct {
            const struct message *request;
            const char *may; /* for each of the three */
        } cases[] = {
            {MESSAGE(SEND,
                     .send = {id, id_at(solo.unix_ms, "ben"), .content = text_of("ben", "hi")}),
             "---"},
            {change_of(id, own, "ben", CHANGE_EDIT, text_of("ben", "hi")), "---"},
            {change_of(id, own, "ben", CHANGE_REACTION, MARK), "+--"},
            {change_of(id, own, "ben", CHANGE_PIN, NOTHING), "+--"},
            {change_of(id, own, "ben", CHANGE_UNPIN, NOTHING), "+--"},
            {MESSAGE(TYPING, .typing = {id, .from = ben.name}), "+--"},
            {MESSAGE(MEMBERS_READ, .members_read = {id, .reader = BEN}), "++-"},
            {MESSAGE(HISTORY_READ, .history_read = {id, .reader = BEN}), "+++"},
            {MESSAGE(MARK_DELIVERED, .mark_delivered = {BEN, &mark, .mark_count = 1}), "+++"},
            {MESSAGE(MARK_READ, .mark_read = {BEN, id, .up_to = own}), "+++"},
            {change_of(id, own, "ben", CHANGE_HIDING, NOTHING), "+++"},
            {change_of(id, own, "ben", CHANGE_DELETION, NOTHING), "++-"},
        };
        const enum columba_error refusal = is == OUT ? ERR_NOT_A_MEMBER : ERR_NOT_ALLOWED;
        for (size_t i = 0; i < COUNT_OF(cases); i++) {
            assert_asked(cases[i].request, cases[i].may[is] == '+' ? COLUMBA_OK : refusal);
        }
        assert_asked(MESSAGE(MARK_READ, .mark_read = {user_of("eve"), id, .up_to = own}),
                     is == BLOCKED ? ERR_UNKNOWN_CONVERSATION : ERR_NOT_A_MEMBER);
    }
}

static void the_register_of_the_ring_is_the_nodes_own_and_larger_than_others(void **state)
{
    (void)state;
    const struct id ring = DOCUMENT_REGISTER;
    struct message *change = MESSAGE(
        REGISTER_CHANGE, .register_change = {ring, ANN, .value = letters(DOCUMENT_MAX_BYTES)});
    const struct message *const requests[] = {change,
                                              MESSAGE(REGISTER_READ, .register_read.id = ring)};
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_asked(requests[i], ERR_NOT_ALLOWED);
        assert_int_equal(error_of(ask_on(CONNECTION_OWN, requests[i])), COLUMBA_OK);
    }
    change->register_change.value.size++;
    assert_int_equal(error_of(ask_on(CONNECTION_OWN, change)), ERR_TOO_LARGE);
}

/* ---- what makes no sense ---- */

#define CREATE(...) MESSAGE(CONVERSATION_CREATE, .conversation_create = {__VA_ARGS__})
#define MEMBERS(...) MESSAGE(MEMBERS_CHANGE, .members_change = {CLUB, .members = two, __VA_ARGS__})
#define SET(...) MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, __VA_ARGS__})
#define CONTACT(...) MESSAGE(CONTACT_SET, .contact_set = {__VA_ARGS__})
#define REGISTER(...) MESSAGE(REGISTER_CHANGE, .register_change = {ROWS, ANN, __VA_ARGS__})
#define SYNC(...) MESSAGE(SYNC, .sync = {ANN, PHONE, .session = 1, __VA_ARGS__})

static void what_makes_no_sense_is_told_why(void **state)
{
    (void)state;
    const struct message_member two[] = {{TEXT("ann")}, {NO_NAME}};
    const struct message_position ahead = {solo_host(SELF), solo.config.log_incarnation,
                                           .sequence = UINT64_MAX / 2};
    const struct slice ann = two[0].name;
    const struct {
        const struct message *request;
        const char *begins;
    } cases[] = {
        {CREATE(.name = NO_NAME), "the conversation's name " NAME_RULE},
        {CREATE(ann, .by = NO_NAME), "the creator's name " NAME_RULE},
        {CREATE(ann, .members = two, .member_count = 2), "a member's name " NAME_RULE},
        {CREATE(ann, .kind = 256 + KIND_GROUP), "the kind must be"},
        {MEMBERS(.member_count = 1), "the change must be 1 (add)"},
        {MEMBERS(.member_count = 1, .kind = ACT_SET), "the change must be 1 (add)"},
        {MEMBERS(.member_count = 1, .kind = ACT_ROLE), "the role must be"},
        {MEMBERS(.member_count = 1, .kind = ACT_ADD, .role = MEMBER_OWNER + 1), "the role must be"},
        {MEMBERS(.member_count = 1, .kind = ACT_ADD, .by = NO_NAME), "the acting user's name"},
        {MEMBERS(.member_count = 2, .kind = ACT_ADD), "a member's name " NAME_RULE},
        {SET(.by = NO_NAME, .sets_title = true), "the acting user's name"},
        {SET(.title = NO_NAME, .sets_title = true), "a title " TITLE_RULE},
        {SET(.history = HISTORY_FROM_JOINING + 1), "history must be"},
        {SET(.title = ann), "no setting was given"},
        {CONTACT(NO_NAME, .other = ann), "a user's name " NAME_RULE},
        {CONTACT(ann, .other = NO_NAME), "a user's name " NAME_RULE},
        {CONTACT(ann, .other = ann), "a user cannot be their own contact"},
        {CONTACT(ann, .rule = CONTACT_BLOCKED + 1), "the rule must be"},
        {MESSAGE(DEVICE_SET, .device_set = {ann, ann, .push_token = TEXT("\xff")}),
         "a push token must be text"},
        {MESSAGE(TYPING, .typing = {CLUB, .from = letters(NAME_MAX_BYTES + 1)}),
         "the user's name is too"},
        {MESSAGE(MARK_READ, .mark_read = {id_of_name(ID_USER, NO_NAME), CLUB,
                                          .up_to = id_at(1, "ann"), .name = NO_NAME}),
         "the user's name does not match"},
        {REGISTER(.is_removal = true, .value = ann), "a compare-and-set needs"},
        {REGISTER(.takes = true, .value = ann), "a compare-and-set needs"},
        {REGISTER(.takes = true, .is_removal = true), "a compare-and-set needs"},
        {SYNC(.name = ann), "the device's name does not match"},
        {SYNC(.limit = SYNC_EVENTS_MAX + 1), "too many events"},
        {SYNC(.is_last = true), "closing a session needs"},
        {SYNC(.has_cursor = true, .positions = &ahead, .position_count = 1), "the cursor is ahead"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message *answer = ask(cases[i].request);
        assert_int_equal(error_of(answer), ERR_INVALID);
        assert_in_range(strlen(cases[i].begins), 1, answer->status.text.size);
        assert_text(slice_of(answer->status.text.data, strlen(cases[i].begins)), cases[i].begins);
    }
    assert_int_equal(solo_counters().refused, COUNT_OF(cases));
    assert_int_equal(solo_counters().writes, 0);
}

static void a_direct_conversation_is_made_for_its_two_and_they_are_equal(void **state)
{
    (void)state;
    static const struct {
        const char *members, *by; /* a letter each */
        bool fits;
    } cases[] = {{"", "", false},     {"a", "", false},   {"aa", "a", false}, {"ac", "", false},
                 {"acb", "", false},  {"abc", "", false}, {"ab", "c", false}, {"a", "b", true},
                 {"aabab", "", true}, {"ba", "a", true}};
    const struct id pair = conversation_of("direct:a,b");
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message_member members[8];
        uint32_t count = 0;
        for (; cases[i].members[count] != '\0'; count++) {
            members[count].name = slice_of(&cases[i].members[count], 1);
        }
        assert_asked(CREATE(TEXT("direct:a,b"), KIND_BROADCAST, .members = members,
                            .member_count = count, .by = TEXT(cases[i].by)),
                     cases[i].fits ? COLUMBA_OK : ERR_INVALID);
    }
    const struct message *get = MESSAGE(CONVERSATION_GET, .conversation_get.conversation = pair);
    assert_int_equal(ask(get)->conversation.kind, KIND_DIRECT);
    const struct message_members *page =
        &ask(MESSAGE(MEMBERS_READ, .members_read = {.conversation = pair}))->members;
    assert_int_equal(page->row_count, 2);
    assert_int_equal(page->rows[0].role, MEMBER_PLAIN);
    assert_int_equal(page->rows[1].role, MEMBER_PLAIN);
}

static void an_id_is_its_senders_and_not_of_the_future_and_a_text_is_theirs(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id hello = send_text(club, "ann", "hello");
    const uint64_t latest_ms = solo.unix_ms + CLOCK_AHEAD_MAX_MS;
    const struct slice text = text_of("ann", "hi");
    const struct {
        struct id id;
        struct slice content;
        enum columba_error error;
    } cases[] = {
        {id_of_number(1), text, ERR_INVALID},
        {id_at(latest_ms, "ben"), text, ERR_WRONG_SENDER},
        {id_at(latest_ms, "ann"), text_of("ben", "hi"), ERR_WRONG_SENDER},
        {id_at(latest_ms, "ann"), slice_of(text.data, 3), ERR_MALFORMED},
        {id_at(latest_ms + 1, "ann"), text, ERR_CLOCK_AHEAD},
        {id_at(latest_ms, "ann"), text, COLUMBA_OK},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message_history_row rows[] = {
            {.message = id_at(1, "ann"), .content = text},
            {.message = cases[i].id, .content = cases[i].content}};
        assert_asked(MESSAGE(HISTORY_IMPORT, .history_import = {club, rows, .row_count = 2}),
                     i == 0 ? ERR_WRONG_SENDER : cases[i].error);
        assert_asked(MESSAGE(SEND, .send = {club, cases[i].id, .content = cases[i].content}),
                     cases[i].error);
        assert_asked(
            MESSAGE(CHANGE, .change = {club, hello, .change = cases[i].id, .kind = CHANGE_EDIT,
                                       .actor = TEXT("ann"), .content = cases[i].content}),
            cases[i].error);
    }
}

static void a_change_carries_what_its_kind_takes(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    const struct id hello = send_text(club, "ann", "hello");
    const uint8_t *zeros = arena_allocate_zero(&solo.arena, COLUMN_MARK_MAX_BYTES + 1);
    const struct {
        uint32_t kind;
        enum columba_error error;
        struct slice content;
        const char *key;
    } cases[] = {
        {0, ERR_NOT_SUPPORTED, NOTHING, ""},
        {256 + CHANGE_PIN, ERR_NOT_SUPPORTED, NOTHING, ""},
        {CHANGE_DELETION, ERR_INVALID, MARK, ""},
        {CHANGE_HIDING, ERR_INVALID, MARK, ""},
        {CHANGE_PIN, ERR_INVALID, MARK, ""},
        {CHANGE_UNPIN, ERR_INVALID, MARK, ""},
        {CHANGE_REACTION, ERR_INVALID, MARK, "key"},
        {CHANGE_REACTION, ERR_INVALID, slice_of(zeros, 1), ""},
        {CHANGE_REACTION, ERR_INVALID, TEXT("\2+"), ""},
        {CHANGE_REACTION, COLUMBA_OK, NOTHING, ""},
        {CHANGE_REACTION, COLUMBA_OK, TEXT("\1+"), ""},
        {CHANGE_COLUMN, ERR_INVALID, MARK, ""},
        {CHANGE_COLUMN, ERR_INVALID, MARK, "two\nlines"},
        {CHANGE_COLUMN, ERR_TOO_LARGE, slice_of(zeros, COLUMN_MARK_MAX_BYTES + 1), "key"},
        {CHANGE_COLUMN, COLUMBA_OK, slice_of(zeros, COLUMN_MARK_MAX_BYTES), "key"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message *change = change_of(club, hello, "ann", cases[i].kind, cases[i].content);
        change->change.key = TEXT(cases[i].key);
        assert_asked(change, cases[i].error);
    }
    struct mark_reader marks;
    struct mark mark;
    const struct message *answer = ask(MESSAGE(HISTORY_READ, .history_read.conversation = club));
    mark_reader_init(&marks, answer->history.rows->marks);
    assert_true(mark_next(&marks, &mark) && mark.kind == MARK_REACTION && mark.is_sealed);
    assert_true(mark_next(&marks, &mark) && mark.kind == MARK_COLUMN);
    assert_text(mark.key, "key");
    assert_asked(change_of(club, id_at(solo.unix_ms, "ann"), "ann", CHANGE_PIN, NOTHING),
                 ERR_UNKNOWN_MESSAGE);

    unsigned columns = 0;
    do {
        struct message *column =
            change_of(club, hello, "ann", CHANGE_COLUMN, slice_of(zeros, COLUMN_MARK_MAX_BYTES));
        column->change.key = letters(++columns);
        answer = ask(column);
    } while (error_of(answer) == COLUMBA_OK);
    assert_int_equal(error_of(answer), ERR_TOO_LARGE);
    assert_false(answer->status.outcome_unknown);
    assert_text(
        answer->status.text,
        "the message has reached its limit of reactions and columns: shorten or remove a column");
}

static void a_session_is_opened_at_a_replica_and_is_the_devices_newest(void **state)
{
    (void)state;
    solo_reopen(2, 1);
    solo_start();
    const uint64_t latest = (solo.unix_ms + CLOCK_AHEAD_MAX_MS + 1) << SESSION_MS_SHIFT;
    const struct id here = id_placed(PARTITION_USER, true, 0),
                    there = id_placed(PARTITION_USER, false, 0);
    const struct message_position of_lost_log = {solo_host(SELF), solo.config.log_incarnation + 1,
                                                 .sequence = UINT64_MAX / 2};
    assert_asked(MESSAGE(SYNC, .sync = {there, here, .session = 1}), ERR_NOT_A_REPLICA);
    assert_asked(MESSAGE(SYNC, .sync = {here, there, .session = latest}), ERR_CLOCK_AHEAD);
    assert_asked(MESSAGE(SYNC, .sync = {here, there, .session = latest - 1, .has_cursor = true,
                                        .positions = &of_lost_log, .position_count = 1,
                                        .limit = SYNC_EVENTS_MAX}),
                 COLUMBA_OK);
    assert_asked(MESSAGE(SYNC, .sync = {here, there, .session = latest - 2}), ERR_DISPLACED);
}

int test_solo_requests(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_without_room_or_the_right_time_takes_no_request),
        TEST(a_node_whose_clock_no_majority_has_confirmed_stamps_nothing),
        TEST(a_user_does_nothing_in_the_name_or_the_conversation_of_another),
        TEST(a_request_goes_by_the_levels_of_its_own_keyspace),
        TEST(a_level_that_is_asked_for_counts_but_no_weak_one_in_a_users_act),
        TEST(what_a_request_is_judged_by_is_read_at_the_keyspaces_level),
        TEST(what_an_earlier_attempt_has_left_on_a_replica_is_not_forgotten),
        TEST(a_service_has_a_share_for_each_connection_and_a_user_one_for_all),
        TEST(messages_changes_and_contacts_count_against_their_user_by_their_bytes),
        TEST(who_has_sent_too_much_still_takes_something_away),
        TEST(who_is_restricted_blocked_or_out_may_do_this_much),
        TEST(the_register_of_the_ring_is_the_nodes_own_and_larger_than_others),
        TEST(what_makes_no_sense_is_told_why),
        TEST(a_direct_conversation_is_made_for_its_two_and_they_are_equal),
        TEST(an_id_is_its_senders_and_not_of_the_future_and_a_text_is_theirs),
        TEST(a_change_carries_what_its_kind_takes),
        TEST(a_session_is_opened_at_a_replica_and_is_the_devices_newest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
