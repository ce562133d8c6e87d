/* What a node makes of its clients' requests: which it refuses, and what the others leave behind.
 */
#include "solo.h"

#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/messages/pins.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/pair.h"

static struct id club_make(void)
{
    return conversation_make("club", "ann", "ben", NULL);
}

/* One that is not sealed, of so many bytes. */
static struct slice mark_of(size_t bytes)
{
    uint8_t *mark = arena_allocate_zero(&solo.arena, bytes);
    return slice_of(mark, bytes);
}

static const struct message_history_row *newest_of(struct id conversation)
{
    const struct message *page =
        ask(MESSAGE(HISTORY_READ, .history_read = {.conversation = conversation}));
    assert_int_equal(page->type, MESSAGE_HISTORY);
    assert_true(page->history.row_count > 0);
    return page->history.rows;
}

static struct mark first_mark_of(struct id conversation)
{
    struct mark_reader marks;
    struct mark mark;
    mark_reader_init(&marks, newest_of(conversation)->marks);
    assert_true(mark_next(&marks, &mark));
    return mark;
}

/* ---- refusals ---- */

static void a_change_is_taken_up_to_its_limits(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    for (unsigned over = 0; over <= 1; over++) {
        const enum columba_error error = over ? ERR_TOO_LARGE : COLUMBA_OK;
        assert_asked(
            change_of(club, hello, "ben", CHANGE_REACTION, mark_of(REACTION_MARK_MAX_BYTES + over)),
            error);
        struct message *column = change_of(club, hello, "ben", CHANGE_COLUMN, mark_of(2));
        column->change.key = letters(COLUMN_NAME_MAX_BYTES + over);
        assert_asked(column, error);
        const char *stranger = (const char *)letters(NAME_MAX_BYTES + over).data;
        assert_asked(change_of(club, hello, stranger, CHANGE_PIN, NOTHING),
                     over ? ERR_TOO_LARGE : ERR_NOT_A_MEMBER);
    }
    assert_asked(change_of(club, id_of_number(1), "ben", CHANGE_PIN, NOTHING), ERR_INVALID);
    assert_asked(change_of(club, hello, "", CHANGE_PIN, NOTHING), ERR_INVALID);
}

static void the_id_of_a_change_names_no_other_one(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    struct message *change = change_of(club, hello, "ben", CHANGE_PIN, NOTHING);
    assert_asked(change, COLUMBA_OK);
    assert_asked(change, COLUMBA_OK);
    change->change.kind = CHANGE_UNPIN;
    assert_asked(change, ERR_ID_CONFLICT);
    change->change.kind = CHANGE_PIN;
    change->change.message = send_text(club, "ann", "again");
    assert_asked(change, ERR_ID_CONFLICT);
}

static void what_is_set_for_a_conversation_has_its_bounds(void **state)
{
    (void)state;
    const struct id club = club_make();
    const struct {
        struct message_conversation_set set;
        enum columba_error error;
    } cases[] = {
        {{.may_send = ADMINS_MAY + 1}, ERR_INVALID},
        {{.may_add = ADMINS_MAY + 1}, ERR_INVALID},
        {{.retention_s = CONTENT_LIFETIME_MAX_S + 1}, ERR_INVALID},
        {{.retention_s = CONTENT_LIFETIME_MAX_S}, COLUMBA_OK},
        {{.may_send = ADMINS_MAY, .may_add = ADMINS_MAY}, COLUMBA_OK},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message *request = MESSAGE(CONVERSATION_SET, .conversation_set = cases[i].set);
        request->conversation_set.conversation = club;
        assert_asked(request, cases[i].error);
    }
}

static void members_are_named_within_bounds(void **state)
{
    (void)state;
    static struct message_member members[ACT_SUBJECTS_MAX + 1];
    for (size_t i = 0; i < COUNT_OF(members); i++) {
        members[i].name = TEXT("ann");
    }
    struct message *add = MESSAGE(
        MEMBERS_CHANGE,
        .members_change = {.conversation = club_make(), .kind = ACT_ADD, .members = members});
    assert_asked(add, ERR_INVALID);
    add->members_change.member_count = ACT_SUBJECTS_MAX + 1;
    assert_asked(add, ERR_INVALID);
    add->members_change.member_count = ACT_SUBJECTS_MAX;
    assert_asked(add, COLUMBA_OK);

    struct message *create =
        MESSAGE(CONVERSATION_CREATE, .conversation_create = {.name = TEXT("news"),
                                                             .kind = KIND_BROADCAST + 1,
                                                             .members = members,
                                                             .member_count = 2});
    assert_asked(create, ERR_INVALID);
    create->conversation_create.kind = KIND_BROADCAST;
    assert_asked(create, COLUMBA_OK);
    /* Who makes it is one of them. */
    struct message *full =
        MESSAGE(CONVERSATION_CREATE, .conversation_create = {.name = TEXT("full"),
                                                             .by = TEXT("ben"),
                                                             .members = members,
                                                             .member_count = ACT_SUBJECTS_MAX});
    assert_asked(full, ERR_INVALID);
    full->conversation_create.member_count--;
    assert_asked(full, COLUMBA_OK);
    /* Nobody makes a pair with nobody. */
    uint8_t name[NAME_MAX_BYTES];
    create->conversation_create.name = slice_of(name, pair_name(TEXT("ann"), TEXT(""), name));
    assert_asked(create, ERR_INVALID);
}

static void marks_name_a_message_of_the_past_and_their_user(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    const struct {
        struct id up_to;
        const char *name;
        enum columba_error error;
    } cases[] = {
        {id_of_number(1), "ben", ERR_INVALID},
        {id_at(solo.unix_ms + CLOCK_AHEAD_MAX_MS + 1, "ann"), "ben", ERR_CLOCK_AHEAD},
        {hello, "ann", ERR_INVALID},
        {hello, "ben", COLUMBA_OK},
    };
    struct message_delivered_mark mark = {.conversation = club};
    struct message *delivered =
        MESSAGE(MARK_DELIVERED, .mark_delivered = {.user = user_of("ben"), .marks = &mark});
    assert_asked(delivered, ERR_INVALID);
    delivered->mark_delivered.mark_count = 1;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        mark.up_to = cases[i].up_to;
        delivered->mark_delivered.name = TEXT(cases[i].name);
        assert_asked(delivered, cases[i].error);
        assert_asked(MESSAGE(MARK_READ, .mark_read = {.user = user_of("ben"),
                                                      .conversation = club,
                                                      .up_to = cases[i].up_to,
                                                      .name = TEXT(cases[i].name)}),
                     cases[i].error);
    }
    delivered->mark_delivered.consistency = CONSISTENCY_TWO; /* of its one replica */
    assert_asked(delivered, ERR_UNAVAILABLE);
}

static void an_imported_inbox_row_names_messages_of_the_past(void **state)
{
    (void)state;
    const struct id club = club_make(), past = id_at(solo.unix_ms, "ann");
    const struct id ahead = id_at(solo.unix_ms + CLOCK_AHEAD_MAX_MS + 1, "ann");
    const struct {
        struct id last, marker;
        enum columba_error error;
    } cases[] = {
        {ahead, past, ERR_INVALID},
        {past, ahead, ERR_INVALID},
        {id_of_number(1), past, ERR_INVALID},
        {past, id_of_number(1), ERR_INVALID},
        {past, past, COLUMBA_OK},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message_inbox_import_row row = {.user = user_of("ben"),
                                                     .conversation = club,
                                                     .last = cases[i].last,
                                                     .marker = cases[i].marker};
        assert_asked(MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = &row, .row_count = 1}),
                     cases[i].error);
    }
}

static void what_a_user_sets_has_its_bounds(void **state)
{
    (void)state;
    const struct id club = club_make(), ann = user_of("ann");
    for (unsigned over = 0; over <= 1; over++) {
        const enum columba_error error = over ? ERR_TOO_LARGE : COLUMBA_OK;
        assert_asked(
            MESSAGE(DEVICE_SET, .device_set = {.user = TEXT("ann"),
                                               .device = TEXT("phone"),
                                               .push_token = letters(PUSH_TOKEN_MAX_BYTES + over)}),
            error);
        assert_asked(
            MESSAGE(INBOX_SET, .inbox_set = {.user = ann,
                                             .conversation = club,
                                             .choices = INBOX_CHOICES_ALL,
                                             .draft = mark_of(DRAFT_MARK_MAX_BYTES + over)}),
            error);
        assert_asked(
            MESSAGE(REGISTER_CHANGE,
                    .register_change = {.id = ann,
                                        .operation = ann,
                                        .value = letters(REGISTER_VALUE_MAX_BYTES + over)}),
            error);
        assert_asked(MESSAGE(TYPING, .typing = {.conversation = club,
                                                .from = letters(NAME_MAX_BYTES + over)}),
                     over ? ERR_INVALID : ERR_NOT_A_MEMBER);
    }
    const struct message *const senseless[] = {
        MESSAGE(DEVICE_SET, .device_set = {.user = TEXT("ann")}),
        MESSAGE(DEVICE_SET, .device_set = {.device = TEXT("phone")}),
        MESSAGE(INBOX_SET, .inbox_set = {.user = ann, .conversation = club, .choices = 0}),
        MESSAGE(INBOX_SET,
                .inbox_set = {.user = ann, .conversation = club, .choices = INBOX_CHOICES_ALL + 1}),
        MESSAGE(INBOX_READ, .inbox_read = {.user = ann, .list = 6}),
        MESSAGE(REGISTER_CHANGE, .register_change = {.id = ann}),
        MESSAGE(REGISTER_CHANGE,
                .register_change = {.id = ann, .operation = ann, .revision = UINT64_MAX}),
        MESSAGE(HISTORY_READ,
                .history_read = {.conversation = club, .oldest_first = true, .only_pinned = true}),
        MESSAGE(SYNC, .sync = {.user = ann, .device = ann}),
        MESSAGE(SYNC, .sync = {.user = ann, .session = 1}),
    };
    for (size_t i = 0; i < COUNT_OF(senseless); i++) {
        const struct message *answer = ask(senseless[i]);
        assert_int_equal(error_of(answer), ERR_INVALID);
        assert_true(answer->status.text.size > 0);
    }
    assert_text(ask(senseless[COUNT_OF(senseless) - 1])->status.text,
                "a session needs a device and a number");
}

static void who_has_left_still_puts_the_conversation_away(void **state)
{
    (void)state;
    const struct id club = club_make();
    struct message *set = MESSAGE(
        INBOX_SET,
        .inbox_set = {.user = user_of("ben"), .conversation = club, .choices = INBOX_CHOICES_ALL});
    members_change(club, ACT_REMOVE, "ben");
    assert_asked(set, COLUMBA_OK);
    set->inbox_set.user = user_of("eve");
    assert_asked(set, ERR_NOT_A_MEMBER);
}

static void what_is_no_request_of_clients_is_not_supported(void **state)
{
    (void)state;
    assert_asked(MESSAGE(INBOX, .inbox = {0}), ERR_NOT_SUPPORTED);
    assert_asked(write_of(PARTITION_USER, user_of("ann"), NOTHING), ERR_NOT_SUPPORTED);
    assert_asked(MESSAGE(READ, .read = {0}), ERR_NOT_SUPPORTED);
}

/* ---- time ---- */

static void a_message_that_the_retention_has_ended_is_not_taken(void **state)
{
    (void)state;
    const struct id club = club_make();
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {.conversation = club, .retention_s = 60}),
        COLUMBA_OK);
    const struct id late = id_at(solo.unix_ms - 120 * SECOND_MS, "ann");
    assert_asked(
        MESSAGE(SEND,
                .send = {.conversation = club, .message = late, .content = text_of("ann", "late")}),
        ERR_MESSAGE_EXPIRED);
}

static void a_change_is_outlived_only_if_it_is_old_to_who_asks_as_well(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    const uint64_t long_ago_ms = solo.unix_ms - solo.config.records_kept_ms;
    assert_asked(change_of(club, hello, "ben", CHANGE_REACTION, mark_of(2)), COLUMBA_OK);
    struct message *old = change_of(club, hello, "ben", CHANGE_REACTION, mark_of(3));
    old->change.change = id_at(long_ago_ms, "ben");
    assert_asked(old, ERR_INVALID);
    assert_int_equal(first_mark_of(club).value.size, 1);
    struct message *same = change_of(club, hello, "ben", CHANGE_REACTION, mark_of(2));
    same->change.change = id_at(long_ago_ms, "ben");
    assert_asked(same, COLUMBA_OK);
    solo.clock = hlc_of_unix_ms(long_ago_ms);
    assert_asked(old, COLUMBA_OK);
    assert_int_equal(first_mark_of(club).value.size, 2);
}

static void an_edit_that_is_not_stored_succeeds_only_if_its_text_is_there(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    const uint64_t long_ago_ms = solo.unix_ms - solo.config.records_kept_ms;
    const struct slice stored = text_of("ann", "stored");
    assert_asked(change_of(club, hello, "ann", CHANGE_EDIT, stored), COLUMBA_OK);
    struct message *edit = change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "other"));
    edit->change.flags = CHANGE_INCOMPLETE;
    assert_asked(edit, ERR_UNKNOWN_MESSAGE);
    edit->change.flags = 0;
    edit->change.change = id_at(long_ago_ms, "ann");
    assert_asked(edit, ERR_INVALID);
    edit->change.content = stored;
    assert_asked(edit, COLUMBA_OK);
}

/* ---- members that have changed meanwhile ---- */

/* By a node whose clock is ahead; this one hears of it as a replica only. */
static uint64_t members_change_elsewhere(struct id conversation)
{
    static uint64_t count;
    const uint64_t version = hlc_of_unix_ms(solo.unix_ms + 2 * SECOND_MS + 100 * ++count);
    const struct cell cell = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                              .value = u64_bytes(version)};
    assert_peer_asked(write_of(PARTITION_CONVERSATION, conversation,
                               packed_of(TABLE_CONVERSATION, NOTHING, cell)),
                      COLUMBA_OK);
    return version;
}

static uint64_t stamp_of(struct id conversation, struct id message)
{
    return stored_cell(PARTITION_CONVERSATION, conversation, TABLE_MESSAGE, message_key(message),
                       COLUMN_MESSAGE_CONTENT)
        .timestamp;
}

static void a_message_is_stamped_above_the_members_by_whom_it_was_taken(void **state)
{
    (void)state;
    const struct id club = club_make();
    send_text(club, "ann", "the members are known now");
    uint64_t version = members_change_elsewhere(club);
    assert_true(stamp_of(club, send_text(club, "ann", "hello")) > version);

    version = members_change_elsewhere(club);
    const struct message_history_row rows[] = {
        {.message = id_at(solo.unix_ms - 2, "ann"), .content = text_of("ann", "one")},
        {.message = id_at(solo.unix_ms - 1, "ann"), .content = text_of("ann", "two")}};
    assert_asked(MESSAGE(HISTORY_IMPORT,
                         .history_import = {.conversation = club, .rows = rows, .row_count = 2}),
                 COLUMBA_OK);
    assert_true(stamp_of(club, rows[0].message) > version);
    assert_true(stamp_of(club, rows[1].message) > version);
}

static void pins_are_counted_once_and_only_those_that_are_there(void **state)
{
    (void)state;
    const struct id club = club_make();
    struct id messages[PINS_MAX + 1];
    for (unsigned i = 0; i <= PINS_MAX; i++) {
        messages[i] = send_text(club, "ann", "hello");
    }
    for (unsigned i = 0; i < PINS_MAX; i++) {
        if (i == PINS_MAX - 1) {
            members_change_elsewhere(club); /* it takes a second attempt */
        }
        assert_asked(change_of(club, messages[i], "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
    }
    const struct message *one_more =
        change_of(club, messages[PINS_MAX], "ann", CHANGE_PIN, NOTHING);
    assert_asked(one_more, ERR_TOO_MANY_PINS);
    assert_asked(change_of(club, messages[0], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_asked(one_more, COLUMBA_OK);
}

static void pins_count_and_are_found_behind_a_page_of_those_taken_down(void **state)
{
    (void)state;
    const struct id club = club_make();
    struct id oldest = {{0}};
    for (unsigned i = 0; i < PINS_MAX; i++) {
        const struct id message = send_text(club, "ann", "hello");
        oldest = i == 0 ? message : oldest;
        if (i == PINS_MAX - 1) {
            members_change_elsewhere(club);
        }
        assert_asked(change_of(club, message, "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
        if (i == 0) {
            struct writer rows = writer_with(64 * KIB);
            for (unsigned k = 0; k < PAGE_MAX_ROWS; k++) {
                writer_bytes(&rows,
                             packed_of(TABLE_PIN, message_key(id_at(solo.unix_ms + 1, "ann")),
                                       (struct cell){.column = COLUMN_PIN_PINNED, .timestamp = 1}));
            }
            assert_peer_asked(write_of(PARTITION_CONVERSATION, club, writer_done(&rows)),
                              COLUMBA_OK);
            solo_wait(2);
        }
    }
    assert_asked(change_of(club, send_text(club, "ann", "hello"), "ann", CHANGE_PIN, NOTHING),
                 ERR_TOO_MANY_PINS);
    struct message *read =
        MESSAGE(HISTORY_READ, .history_read = {.conversation = club, .only_pinned = true});
    const struct message_history *page = &ask(read)->history;
    assert_int_equal(page->row_count, PINS_MAX - 1);
    assert_true(page->more);
    read->history_read.before = page->next;
    page = &ask(read)->history;
    assert_int_equal(page->row_count, 1);
    assert_id_equal(page->rows[0].message, oldest);
}

static void a_second_attempt_is_not_held_against_the_sender(void **state)
{
    (void)state;
    solo.config.quotas.rate[QUOTA_MEMBER][QUOTA_REQUESTS] = 2;
    solo_start();
    const struct id club = club_make();
    send_text(club, "ann", "one");
    members_change_elsewhere(club);
    send_text(club, "ann", "two");
    assert_asked(MESSAGE(SEND, .send = {.conversation = club,
                                        .message = id_at(solo.unix_ms, "ann"),
                                        .content = text_of("ann", "three")}),
                 ERR_RATE_LIMITED);
}

static void a_message_that_was_stored_in_a_group_goes_to_those_who_were_in_it(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 2;
    solo_start();
    const struct id club = club_make();
    solo_wait(SECOND_MS);
    const struct id hello = id_at(solo.unix_ms, "ann");
    assert_peer_asked(message_write_of(club, hello, "hello"),
                      COLUMBA_OK); /* and no more came of it */
    solo_wait(SECOND_MS);
    members_change(club, ACT_ADD, "cy");
    const uint64_t events = solo_counters().log_events;
    assert_asked(MESSAGE(SEND, .send = {.conversation = club,
                                        .message = hello,
                                        .content = text_of("ann", "hello")}),
                 COLUMBA_OK);
    assert_int_equal(solo_counters().log_events - events, 2);
}

/* Both are in one commit, so the members that the fan-out finds are those of a channel. */
static void a_message_to_a_group_does_not_mention_who_comes_before_it_is_fanned_out(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 2;
    solo_start();
    const struct id club = club_make(), ben = user_of("ben"), cy = user_of("cy");
    const struct id both[] = {id_compare(&ben, &cy) < 0 ? ben : cy,
                              id_compare(&ben, &cy) < 0 ? cy : ben};
    const struct content hello = {.sender = TEXT("ann"), .mentions = slice_of(both, sizeof both)};
    solo_wait(SECOND_MS);
    solo.holds_commits = true;
    solo_post(NODE_NONE, MESSAGE(SEND, .send = {club, id_at(solo.unix_ms, "ann"),
                                                .content = content_of(hello)}));
    solo_wait(100);
    solo_post(NODE_NONE, MESSAGE(MEMBERS_CHANGE,
                                 .members_change = {.conversation = club,
                                                    .kind = ACT_ADD,
                                                    .members = &(struct message_member){TEXT("cy")},
                                                    .member_count = 1}));
    solo_play();
    solo.holds_commits = false;
    solo_play();
    for (unsigned is_new = 0; is_new <= 1; is_new++) {
        const struct message_inbox *inbox =
            &ask(MESSAGE(INBOX_READ, .inbox_read.user = is_new ? cy : ben))->inbox;
        assert_int_equal(inbox->row_count, 1);
        assert_int_equal(inbox->rows[0].mentions, !is_new);
        assert_int_equal(inbox->rows[0].unread, !is_new);
    }
}

static void edits_are_counted(void **state)
{
    (void)state;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    for (unsigned number = 1; number <= 3; number++) {
        assert_asked(change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "hi")), COLUMBA_OK);
        assert_int_equal(newest_of(club)->edit_number, number);
    }
}

/* ---- keyspaces ---- */

static void what_a_user_does_in_a_keyspace_stays_there(void **state)
{
    (void)state;
    const struct id ben = user_of("ben"), phone = id_of_name(ID_DEVICE, TEXT("phone"));
    struct id ben_there = ben;
    id_keyspace_set(&ben_there, 1);
    solo.keyspace = 1;
    const struct id club = club_make(), hello = send_text(club, "ann", "hello");
    assert_asked(change_of(club, hello, "ben", CHANGE_REACTION, mark_of(2)), COLUMBA_OK);
    assert_bytes_equal(first_mark_of(club).key, id_bytes(ben));
    assert_asked(change_of(club, hello, "ben", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    assert_int_equal(
        ask(MESSAGE(HISTORY_READ, .history_read = {.conversation = club, .reader = ben}))
            ->history.row_count,
        0);

    assert_asked(MESSAGE(DEVICE_SET, .device_set = {.user = TEXT("ben"),
                                                    .device = TEXT("phone"),
                                                    .push_token = TEXT("token")}),
                 COLUMBA_OK);
    assert_int_equal(
        stored_cell(PARTITION_USER, ben_there, TABLE_DEVICE, id_bytes(phone), COLUMN_DEVICE_PUSH)
            .column,
        COLUMN_DEVICE_PUSH);

    assert_asked(
        MESSAGE(CONTACT_SET,
                .contact_set = {.user = TEXT("ben"), .other = TEXT("cy"), .rule = CONTACT_BLOCKED}),
        COLUMBA_OK);
    const struct message *contacts = MESSAGE(CONTACTS_READ, .contacts_read = {.user = ben});
    assert_int_equal(ask(contacts)->contacts.row_count, 1);
    solo.keyspace = 0;
    assert_int_equal(ask(contacts)->contacts.row_count, 0);
}

/* ---- devices ---- */

static void a_device_that_is_unlinked_is_not_listed_and_has_no_token(void **state)
{
    (void)state;
    const struct id ann = user_of("ann"), phone = id_of_name(ID_DEVICE, TEXT("phone"));
    const struct message *token = MESSAGE(
        DEVICE_SET,
        .device_set = {.user = TEXT("ann"), .device = TEXT("phone"), .push_token = TEXT("token")});
    const struct message *devices = MESSAGE(DEVICES_READ, .devices_read = {.user = ann});
    assert_asked(
        MESSAGE(SYNC, .sync = {.user = ann, .device = phone, .session = 1, .name = TEXT("phone")}),
        COLUMBA_OK);
    assert_asked(token, COLUMBA_OK);
    assert_int_equal(ask(devices)->devices.row_count, 1);
    assert_asked(MESSAGE(DEVICE_UNLINK, .device_unlink = {.user = ann, .device = phone}),
                 COLUMBA_OK);
    assert_int_equal(ask(devices)->devices.row_count, 0);
    assert_asked(token, COLUMBA_OK);
    assert_int_equal(
        stored_cell(PARTITION_USER, ann, TABLE_DEVICE, id_bytes(phone), COLUMN_DEVICE_PUSH)
            .value.size,
        0);
}

static void a_device_that_has_only_a_token_is_listed_and_can_be_unlinked(void **state)
{
    (void)state;
    const struct id ann = user_of("ann");
    const struct message *devices = MESSAGE(DEVICES_READ, .devices_read = {.user = ann});
    const struct message *unlink =
        MESSAGE(DEVICE_UNLINK,
                .device_unlink = {.user = ann, .device = id_of_name(ID_DEVICE, TEXT("pad"))});
    assert_asked(MESSAGE(SYNC, .sync = {.user = ann,
                                        .device = id_of_name(ID_DEVICE, TEXT("phone")),
                                        .session = 1,
                                        .name = TEXT("phone")}),
                 COLUMBA_OK);
    assert_asked(unlink, ERR_NOT_FOUND);
    const struct message *token =
        MESSAGE(DEVICE_SET, .device_set = {TEXT("ann"), TEXT("pad"), .push_token = TEXT("token")});
    assert_asked(token, COLUMBA_OK);
    const struct message_devices *listed = &ask(devices)->devices;
    assert_int_equal(listed->row_count, 2);
    assert_text(listed->rows[0].name, "phone");
    assert_text(listed->rows[1].name, "pad");
    assert_true(!listed->rows[1].is_online && listed->rows[1].seen_ms == 0);
    assert_asked(unlink, COLUMBA_OK);
    assert_asked(token, COLUMBA_OK);
    assert_int_equal(ask(devices)->devices.row_count, 1);
    assert_asked(unlink, ERR_NOT_FOUND);
}

/* ---- imports ---- */

static const struct message_status *import(struct id conversation,
                                           const struct message_history_row *rows, uint32_t count)
{
    return &ask(MESSAGE(HISTORY_IMPORT, .history_import = {.conversation = conversation,
                                                           .rows = rows,
                                                           .row_count = count}))
                ->status;
}

static void an_id_that_an_import_names_twice_is_one_message(void **state)
{
    (void)state;
    const struct id club = club_make();
    const struct id older = id_at(solo.unix_ms - 2, "ann"), newer = id_at(solo.unix_ms - 1, "ann");
    const struct message_history_row rows[] = {
        {.message = newer, .content = text_of("ann", "b")},
        {.message = older, .content = text_of("ann", "c")},
        {.message = newer, .content = text_of("ann", "a")},
        {.message = older, .content = text_of("ann", "c")},
        {.message = older, .content = text_of("ann", "d")},
    };
    const uint64_t writes = solo_counters().replica_writes;
    for (unsigned round = 0; round < 2; round++) {
        const struct message_status *status = import(club, rows, COUNT_OF(rows));
        assert_int_equal(status->error, COLUMBA_OK);
        assert_int_equal(status->differing, 2);
        assert_bytes_equal(newest_of(club)->content, rows[2].content);
    }
    assert_int_equal(solo_counters().replica_writes, writes + 1); /* the first round */
}

static void an_import_brings_what_is_new_beside_what_is_stored_otherwise(void **state)
{
    (void)state;
    const struct id club = club_make(), sent = send_text(club, "ann", "as it was sent");
    const struct message_history_row rows[] = {
        {.message = sent, .content = text_of("ann", "another")},
        {.message = id_at(solo.unix_ms - DAY_MS, "ann"), .content = text_of("ann", "new")}};
    const struct message_status *status = import(club, rows, COUNT_OF(rows));
    assert_int_equal(status->error, COLUMBA_OK);
    assert_int_equal(status->differing, 1);
    assert_bytes_equal(newest_of(club)->content, text_of("ann", "as it was sent"));
    const struct cell brought = stored_cell(PARTITION_CONVERSATION, club, TABLE_MESSAGE,
                                            message_key(rows[1].message), COLUMN_MESSAGE_CONTENT);
    assert_bytes_equal(brought.value, rows[1].content);
}

static void an_import_has_so_many_messages_and_bytes(void **state)
{
    (void)state;
    static struct message_history_row rows[WRITE_MAX_ROWS];
    const struct id club = club_make();
    for (unsigned i = 0; i < WRITE_MAX_ROWS; i++) {
        rows[i] = (struct message_history_row){.message = id_at(solo.unix_ms - i, "ann"),
                                               .content = text_of("ann", "hello")};
    }
    assert_int_equal(import(club, rows, 0)->error, ERR_INVALID);
    assert_int_equal(import(club, rows, WRITE_MAX_ROWS)->error, COLUMBA_OK);

    const unsigned count = 16;
    struct content large = {.sender = TEXT("ann"), .body = letters(WRITE_MAX_BYTES / count)};
    large.body.size -= content_of(large).size - large.body.size;
    for (unsigned i = 0; i < count; i++) {
        rows[i].content = content_of(large);
    }
    assert_int_equal(import(club, rows, count)->differing, count);
    large.body.size++;
    rows[0].content = content_of(large);
    assert_int_equal(import(club, rows, count)->error, ERR_TOO_LARGE);
}

static void an_import_is_compared_with_more_than_a_page_holds(void **state)
{
    (void)state;
    struct message_history_row rows[PAGE_MAX_BYTES / BODY_MAX_BYTES + 3];
    const struct id club = club_make();
    const struct content large = {.sender = TEXT("ann"), .body = letters(BODY_MAX_BYTES)};
    for (unsigned i = 0; i < COUNT_OF(rows); i++) {
        rows[i] = (struct message_history_row){.message = send_content(club, large),
                                               .content = text_of("ann", "another")};
    }
    assert_int_equal(import(club, rows, COUNT_OF(rows))->differing, COUNT_OF(rows));
}

static void an_import_of_inboxes_has_so_many_rows_all_of_the_past(void **state)
{
    (void)state;
    static struct message_inbox_import_row rows[WRITE_MAX_ROWS];
    struct message *request = MESSAGE(INBOX_IMPORT, .inbox_import = {.rows = rows});
    const struct id hello = id_at(solo.unix_ms, "ann");
    for (unsigned i = 0; i < WRITE_MAX_ROWS; i++) {
        rows[i] = (struct message_inbox_import_row){.user = id_of_name(ID_USER, u64_bytes(i)),
                                                    .conversation = conversation_of("club"),
                                                    .last = hello};
    }
    assert_asked(request, ERR_INVALID);
    request->inbox_import.row_count = WRITE_MAX_ROWS;
    rows[1].last = id_of_number(1);
    assert_asked(request, ERR_INVALID);
    rows[1].last = id_at(solo.unix_ms + CLOCK_AHEAD_MAX_MS + 1, "ann");
    assert_asked(request, ERR_INVALID);
    rows[1].last = rows[1].marker = hello;

    solo.holds_commits = true;
    const uint64_t asked = solo_post(NODE_NONE, request);
    solo_play();
    assert_null(solo_answer(asked));
    solo.holds_commits = false;
    solo_play();
    assert_int_equal(error_of(solo_answer(asked)), COLUMBA_OK);
    assert_bytes_equal(stored_cell(PARTITION_CONVERSATION, rows[1].conversation, TABLE_MEMBER,
                                   id_bytes(rows[1].user), COLUMN_MEMBER_READ_UP_TO)
                           .value,
                       id_bytes(hello));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_change_is_taken_up_to_its_limits),
        TEST(the_id_of_a_change_names_no_other_one),
        TEST(what_is_set_for_a_conversation_has_its_bounds),
        TEST(members_are_named_within_bounds),
        TEST(marks_name_a_message_of_the_past_and_their_user),
        TEST(an_imported_inbox_row_names_messages_of_the_past),
        TEST(what_a_user_sets_has_its_bounds),
        TEST(who_has_left_still_puts_the_conversation_away),
        TEST(what_is_no_request_of_clients_is_not_supported),
        TEST(a_message_that_the_retention_has_ended_is_not_taken),
        TEST(a_change_is_outlived_only_if_it_is_old_to_who_asks_as_well),
        TEST(an_edit_that_is_not_stored_succeeds_only_if_its_text_is_there),
        TEST(a_message_is_stamped_above_the_members_by_whom_it_was_taken),
        TEST(pins_are_counted_once_and_only_those_that_are_there),
        TEST(pins_count_and_are_found_behind_a_page_of_those_taken_down),
        TEST(a_second_attempt_is_not_held_against_the_sender),
        TEST(a_message_that_was_stored_in_a_group_goes_to_those_who_were_in_it),
        TEST(a_message_to_a_group_does_not_mention_who_comes_before_it_is_fanned_out),
        TEST(edits_are_counted),
        TEST(what_a_user_does_in_a_keyspace_stays_there),
        TEST(a_device_that_is_unlinked_is_not_listed_and_has_no_token),
        TEST(a_device_that_has_only_a_token_is_listed_and_can_be_unlinked),
        TEST(an_id_that_an_import_names_twice_is_one_message),
        TEST(an_import_brings_what_is_new_beside_what_is_stored_otherwise),
        TEST(an_import_has_so_many_messages_and_bytes),
        TEST(an_import_is_compared_with_more_than_a_page_holds),
        TEST(an_import_of_inboxes_has_so_many_rows_all_of_the_past),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_solo_pages() + test_solo_rows() +
           test_solo_replica() + test_solo_logs() + test_solo_sessions() + test_solo_outbox() +
           test_solo_machine() + test_solo_served() + test_solo_moves() + test_solo_runs() +
           test_solo_pushes() + test_solo_rechecks() + test_solo_repair() + test_solo_trim() +
           test_solo_upkeep() + test_solo_answers() + test_solo_hints() + test_solo_tasks() +
           test_solo_requests() + test_solo_members() + test_solo_told() + test_solo_threads() +
           test_solo_moderation() + test_solo_counts() + test_solo_peers() + test_solo_mending() +
           test_solo_folds() + test_solo_pace() + test_solo_background() + test_solo_mishaps() +
           test_solo_order();
}
