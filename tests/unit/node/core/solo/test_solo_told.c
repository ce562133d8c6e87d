/* What clients and their devices are told of what was done. */
#include "solo.h"

#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/replica/session/signal.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"

#define ANN user_of("ann")
#define BEN user_of("ben")
#define DEVICE(name) id_of_name(ID_DEVICE, TEXT(name))
#define INBOX(...) (&ask(MESSAGE(INBOX_READ, .inbox_read = {__VA_ARGS__}))->inbox)
#define HISTORY(...) (&ask(MESSAGE(HISTORY_READ, .history_read = {__VA_ARGS__}))->history)

static void a_conversation_is_told_as_it_was_made_and_set(void **state)
{
    (void)state;
    const struct message_member members[] = {{TEXT("ben")}, {TEXT("cy")}};
    const struct id club = conversation_of("club");
    assert_asked(
        MESSAGE(CONVERSATION_CREATE,
                .conversation_create = {TEXT("club"), KIND_GROUP, .created_at_ms = 77,
                                        .members = members, .member_count = 2, .by = TEXT("ann")}),
        COLUMBA_OK);
    assert_asked(
        MESSAGE(CONVERSATION_SET,
                .conversation_set = {club, NOTHING, .title = TEXT("Club"), .sets_title = true,
                                     .history = HISTORY_FROM_JOINING, .may_send = ADMINS_MAY,
                                     .may_add = ALL_MEMBERS_MAY, .retention_s = 60}),
        COLUMBA_OK);
    members_change(club, ACT_REMOVE, "cy");
    const struct message_conversation *told =
        &ask(MESSAGE(CONVERSATION_GET, .conversation_get = {.conversation = club}))->conversation;
    assert_id_equal(told->conversation, club);
    assert_text(told->name, "club");
    assert_text(told->title, "Club");
    assert_int_equal(told->kind, KIND_GROUP);
    assert_int_equal(told->created_at_ms, 77);
    assert_int_equal(told->history, HISTORY_FROM_JOINING);
    assert_int_equal(told->may_send, ADMINS_MAY);
    assert_int_equal(told->may_add, ALL_MEMBERS_MAY);
    assert_int_equal(told->retention_s, 60);
    assert_bytes_equal(u64_bytes(told->membership_version),
                       stored_cell(PARTITION_CONVERSATION, club, TABLE_CONVERSATION, NOTHING,
                                   COLUMN_CONVERSATION_MEMBERSHIP_VERSION)
                           .value);
    assert_asked(MESSAGE(MEMBERS_READ, .members_read = {club, .limit = UINT32_MAX}), COLUMBA_OK);
}

/* ---- devices ---- */

/* What has come since it asked last. */
static const struct message_sync_events *news_for(struct message *sync)
{
    solo_wait(SECOND_MS);
    const struct message_sync_events *news = &ask(sync)->sync_events;
    sync->sync.has_cursor = sync->sync.has_waited = true;
    sync->sync.positions = news->positions;
    sync->sync.position_count = news->position_count;
    return news;
}

static struct message *device_of(struct id user, const char *name)
{
    struct message *sync =
        message_kept(MESSAGE(SYNC, .sync = {user, DEVICE(name), .session = 1, .name = TEXT(name)}));
    assert_true(news_for(sync)->is_complete);
    return sync;
}

static void assert_event(const struct message_sync_event *event, uint32_t kind,
                         struct id conversation, struct id message, const char *from)
{
    assert_int_equal(event->kind, kind);
    assert_id_equal(event->conversation, conversation);
    assert_id_equal(event->message, message);
    assert_text(event->record, from);
}

static void others_hear_a_members_signals_and_its_own_devices_its_marker_and_choices(void **state)
{
    (void)state;
    solo.keyspace = 1;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id older = send_text(club, "ann", "one"), newer = send_text(club, "ann", "two");
    const struct message_delivered_mark marks[] = {{club, newer}, {club, older}};
    struct message *anns = device_of(ANN, "phone"), *bens = device_of(BEN, "phone");
    const struct slice ben = TEXT("ben");
    const struct message *pin = MESSAGE(
        INBOX_SET, .inbox_set = {BEN, club, .choices = INBOX_CHOICE_PINNED, .is_pinned = true});
    const struct message *const requests[] = {
        MESSAGE(TYPING, .typing = {club, .from = ben}),
        MESSAGE(MARK_DELIVERED, .mark_delivered = {BEN, marks + 1, .mark_count = 1, .name = ben}),
        MESSAGE(MARK_DELIVERED, .mark_delivered = {BEN, marks, .mark_count = 2, .name = ben}),
        MESSAGE(MARK_READ, .mark_read = {BEN, club, .up_to = older, .name = ben}),
        pin,
        pin};
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_asked(requests[i], COLUMBA_OK);
    }
    const struct message_sync_events *news = news_for(anns);
    assert_int_equal(news->event_count, 3);
    assert_event(&news->events[0], HAPPENED_TYPING, club, (struct id){{0}}, "ben");
    assert_event(&news->events[1], HAPPENED_DELIVERED, club, newer, "ben");
    assert_event(&news->events[2], HAPPENED_READ, club, older, "ben");
    news = news_for(bens);
    assert_int_equal(news->event_count, 3);
    assert_event(&news->events[0], HAPPENED_MARKER, club, older, "");
    assert_event(&news->events[1], HAPPENED_CHOICE, club, news->events[1].message, "");
    assert_memory_not_equal(&news->events[1].message, &news->events[2].message, ID_BYTES);
    assert_true(news->events[0].is_own && news->events[1].is_own);

    for (unsigned over = 0; over <= 1; over++) {
        assert_asked(requests[0], COLUMBA_OK);
        solo_wait(SIGNAL_MAX_AGE_MS - SECOND_MS + over);
        assert_int_equal(news_for(anns)->event_count, !over);
    }
}

static void a_user_is_there_while_any_device_is_and_was_seen_with_the_last(void **state)
{
    (void)state;
    static const char *const names[] = {"phone", "laptop"};
    for (unsigned first = 0; first <= 1; first++) {
        const struct id user = first ? ANN : BEN;
        const struct message *presence = MESSAGE(PRESENCE_READ, .presence_read = {.user = user});
        const struct message *unlink =
            MESSAGE(DEVICE_UNLINK, .device_unlink = {user, .device = DEVICE(names[first])});
        assert_int_equal(ask(presence)->presence.seen_ms, 0);
        struct message *leaving = device_of(user, names[!first]);
        assert_asked(unlink, ERR_NOT_FOUND);
        leaving->sync.is_last = true;
        news_for(leaving);
        const uint64_t left_ms = solo.unix_ms;
        assert_false(ask(presence)->presence.is_online);
        struct message *staying = device_of(user, names[first]);
        const uint64_t came_ms = solo.unix_ms;
        const struct message_devices *devices =
            &ask(MESSAGE(DEVICES_READ, .devices_read = {.user = user}))->devices;
        assert_int_equal(devices->row_count, 2);
        for (const struct message_device *row = devices->rows; row < devices->rows + 2; row++) {
            assert_id_equal(row->device, id_of_name(ID_DEVICE, row->name));
            assert_int_equal(row->is_online, slice_equal(row->name, TEXT(names[first])));
            assert_int_equal(row->seen_ms, row->is_online ? came_ms : left_ms);
        }
        for (unsigned over = 0; over <= 1; over++) {
            solo.unix_ms = came_ms + DEVICE_AWAY_MS - 1 + over;
            assert_int_equal(ask(presence)->presence.is_online, !over);
            assert_int_equal(ask(presence)->presence.seen_ms, came_ms);
        }
        staying->sync.has_waited = false;
        const uint64_t waiting = solo_post(NODE_NONE, staying);
        solo_play();
        assert_asked(unlink, COLUMBA_OK);
        assert_int_equal(error_of(solo_answer(waiting)), ERR_UNLINKED);
        assert_asked(unlink, ERR_NOT_FOUND);
        assert_int_equal(ask(presence)->presence.seen_ms, left_ms);
    }
}

/* ---- stamps ---- */

static void what_a_user_sets_is_stamped_now_or_above_what_a_faster_clock_has_set(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    const struct {
        const struct message *request;
        enum table table;
        uint8_t column;
        struct id key;
    } cases[] = {
        {MESSAGE(DEVICE_SET, .device_set = {TEXT("ann"), .device = TEXT("phone")}), TABLE_DEVICE,
         COLUMN_DEVICE_PUSH, DEVICE("phone")},
        {MESSAGE(CONTACT_SET, .contact_set = {TEXT("ann"), TEXT("ben"), .rule = CONTACT_ALLOWED}),
         TABLE_CONTACT, COLUMN_CONTACT_RULE, BEN},
        {MESSAGE(INBOX_SET, .inbox_set = {ANN, club, .choices = INBOX_CHOICES_ALL}), TABLE_INBOX,
         COLUMN_INBOX_PINNED, club},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct slice key = id_bytes(cases[i].key);
        struct cell cell;
        for (unsigned round = 0; round < 2; round++) {
            solo.unix_ms += DAY_MS;
            assert_asked(cases[i].request, COLUMBA_OK);
            cell = stored_cell(PARTITION_USER, ANN, cases[i].table, key, cases[i].column);
            assert_int_equal(hlc_unix_ms(cell.timestamp), solo.unix_ms);
        }
        cell.timestamp = hlc_of_unix_ms(solo.unix_ms + DAY_MS / 2);
        cell.value = slice_of_text("\3");
        assert_peer_asked(write_of(PARTITION_USER, ANN, packed_of(cases[i].table, key, cell)),
                          COLUMBA_OK);
        assert_asked(cases[i].request, COLUMBA_OK);
        assert_true(
            stored_cell(PARTITION_USER, ANN, cases[i].table, key, cases[i].column).timestamp >
            cell.timestamp);
    }
}

static void what_is_over_by_a_clock_that_was_heard_is_over_for_every_request(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id hello =
        send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = 1});
    assert_asked(
        MESSAGE(WIDE_WRITE,
                .wide_write = {club, TEXT("a"), .columns = column_of("n", TEXT("v"), SECOND_MS)}),
        COLUMBA_OK);
    solo_wait(SECOND_MS / 2);
    for (unsigned over = 0; over <= 1; over++) {
        solo.clock = hlc_of_unix_ms(solo.unix_ms + SECOND_MS / 2 - 1 + over);
        assert_int_equal(HISTORY(.conversation = club)->row_count, !over);
        assert_int_equal(INBOX(.user = BEN)->rows->unread, !over);
        assert_int_equal(ask(MESSAGE(WIDE_READ, .wide_read.partition = club))->wide_page.row_count,
                         !over);
        assert_asked(change_of(club, hello, "ben", CHANGE_PIN, NOTHING),
                     over ? ERR_MESSAGE_EXPIRED : COLUMBA_OK);
    }
}

static void an_old_change_is_made_unless_the_same_thing_was_changed_since(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id hello = send_text(club, "ann", "hello");
    const struct slice bens = id_bytes(BEN);
    assert_asked(change_of(club, hello, "ben", CHANGE_PIN, NOTHING), COLUMBA_OK);
    solo.unix_ms += SECOND_MS;
    struct message *const old[] = {change_of(club, hello, "ben", CHANGE_REACTION, TEXT("\1b")),
                                   change_of(club, hello, "ben", CHANGE_UNPIN, NOTHING),
                                   change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "2")),
                                   change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "3"))};
    assert_asked(change_of(club, hello, "ann", CHANGE_REACTION, TEXT("\1a")), COLUMBA_OK);
    assert_asked(change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "1")), COLUMBA_OK);
    solo.unix_ms += solo.config.records_kept_ms / 2;
    solo.clock = hlc_of_unix_ms(solo.unix_ms + DAY_MS); /* old to who asks, but not to the node */
    assert_asked(old[2], COLUMBA_OK);
    solo.unix_ms++;
    for (size_t i = 0; i < COUNT_OF(old); i++) {
        assert_asked(old[i], i == 3 ? ERR_INVALID : COLUMBA_OK);
    }
    const struct message_history_row *row = HISTORY(.conversation = club)->rows;
    assert_true(id_is_zero(&row->pinned_by));
    assert_bytes_equal(row->edited, text_of("ann", "2"));
    assert_int_equal(row->edit_number, 2);
    struct mark_reader marks;
    struct mark mark;
    unsigned of_ben = 0;
    for (mark_reader_init(&marks, row->marks); mark_next(&marks, &mark);) {
        of_ben += slice_equal(mark.key, bens);
    }
    assert_int_equal(of_ben, 1);
}

static void a_pin_that_is_there_or_was_takes_no_room_and_one_that_is_over_leaves_it(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id first = send_text(club, "ann", "first");
    const struct message *pin = change_of(club, first, "ann", CHANGE_PIN, NOTHING);
    assert_asked(pin, COLUMBA_OK);
    assert_asked(change_of(club, first, "ann", CHANGE_UNPIN, NOTHING), COLUMBA_OK);
    struct id last;
    for (unsigned i = 0; i < PINS_MAX; i++) {
        last = send_content(club,
                            (struct content){.sender = TEXT("ann"), .lifetime_s = i == 0 ? 5 : 0});
        assert_asked(change_of(club, last, "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
    }
    assert_asked(pin, COLUMBA_OK); /* a retry, which changes nothing */
    assert_asked(change_of(club, last, "ben", CHANGE_PIN, NOTHING), COLUMBA_OK);
    assert_id_equal(HISTORY(.conversation = club)->rows->pinned_by, BEN);
    pin = change_of(club, first, "ann", CHANGE_PIN, NOTHING);
    assert_asked(pin, ERR_TOO_MANY_PINS);
    solo_wait(5 * SECOND_MS);
    assert_asked(pin, COLUMBA_OK);
}

/* ---- histories ---- */

static void each_history_is_the_same_in_pages_of_any_size_and_either_order(void **state)
{
    (void)state;
    /* Ann's and ben's: a b texts, A B deleted, h hidden for ann, i an image. */
    static const char story[] = "abAhhhBiBAAbha";
    static const struct {
        const char *sender, *reader, *shown;
        uint32_t type;
        bool without_deleted;
    } cases[] = {{"", "", "abABhi", 0, false},   {"", "ann", "abABi", 0, false},
                 {"", "ben", "abhi", 0, true},   {"ann", "", "aAi", 0, false},
                 {"ben", "ann", "bB", 0, false}, {"", "", "i", 2, false},
                 {"ann", "", "a", 1, false}};
    struct id sent[sizeof story - 1];
    solo.keyspace = 1;
    const struct id club = conversation_make("club", "ann", "ben", NULL), nobody = {{0}};
    for (size_t i = 0; i < COUNT_OF(sent); i++) {
        const char *sender = strchr("aAi", story[i]) != NULL ? "ann" : "ben";
        sent[i] = send_content(
            club, (struct content){.sender = TEXT(sender), .type = story[i] == 'i' ? 2 : 1});
        if (story[i] == 'h') {
            assert_asked(change_of(club, sent[i], "ann", CHANGE_HIDING, NOTHING), COLUMBA_OK);
        } else if (story[i] < 'a') {
            assert_asked(change_of(club, sent[i], sender, CHANGE_DELETION, NOTHING), COLUMBA_OK);
        }
    }
    for (size_t i = 0; i < 6 * COUNT_OF(cases); i++) {
        const bool is_up = i % 2 == 1;
        struct message_history_read read = {
            club,
            sent[COUNT_OF(sent) - 1],
            .after = sent[0],
            .oldest_first = is_up,
            .limit = 1 + (uint32_t)i % 3,
            .sender = *cases[i / 6].sender == '\0' ? nobody : user_of(cases[i / 6].sender),
            .reader = *cases[i / 6].reader == '\0' ? nobody : user_of(cases[i / 6].reader),
            .type = cases[i / 6].type,
            .without_deleted = cases[i / 6].without_deleted};
        char told[sizeof story] = "";
        size_t at = is_up ? 0 : COUNT_OF(sent) - 1;
        for (bool more = true; more;) {
            const struct message_history *page =
                &ask(MESSAGE(HISTORY_READ, .history_read = read))->history;
            assert_in_range(page->row_count, page->more, read.limit);
            for (uint32_t k = 0; k < page->row_count; k++) {
                do {
                    at = is_up ? at + 1 : at - 1;
                    assert_in_range(at, 1, COUNT_OF(sent) - 2);
                } while (!id_equal(&sent[at], &page->rows[k].message));
                told[at] = true;
            }
            *(is_up ? &read.after : &read.before) = page->next;
            more = page->more;
        }
        for (at = 1; at < COUNT_OF(sent) - 1; at++) {
            assert_int_equal(told[at], strchr(cases[i / 6].shown, story[at]) != NULL);
        }
    }
}

static void an_import_brings_back_nothing_that_was_deleted_or_is_over(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    const struct content brief = {.sender = TEXT("ann"), .lifetime_s = 1};
    const struct slice text = text_of("ann", "back");
    const struct message_history_row rows[] = {
        {.message = send_text(club, "ann", "a"), .content = text},
        {.message = send_content(club, brief), .content = text}};
    assert_asked(change_of(club, rows[0].message, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    solo.unix_ms += DAY_MS;
    const uint64_t writes = solo_counters().writes;
    const struct message *answer =
        ask(MESSAGE(HISTORY_IMPORT, .history_import = {club, rows, .row_count = 2}));
    assert_int_equal(error_of(answer), COLUMBA_OK);
    assert_int_equal(answer->status.differing, 0);
    assert_int_equal(solo_counters().writes, writes);
    assert_asked(change_of(club, rows[1].message, "ann", CHANGE_PIN, NOTHING), ERR_MESSAGE_EXPIRED);
}

/* ---- inboxes ---- */

static void an_imported_row_has_its_marker_and_says_if_it_is_a_channels(void **state)
{
    (void)state;
    const struct id marker = id_at(1, "ben"), none = {{0}};
    const struct message_inbox_import_row rows[] = {
        {ANN, conversation_of("read"), id_at(4, "ben"), marker, false},
        {ANN, conversation_of("unread"), id_at(3, "ben"), none, false},
        {ANN, conversation_of("channel"), id_at(2, "ben"), marker, true}};
    assert_asked(MESSAGE(INBOX_IMPORT, .inbox_import = {rows, .row_count = 3}), COLUMBA_OK);
    assert_int_equal(solo_counters().writes, 5);
    const struct message_inbox *page = INBOX(.user = ANN);
    assert_int_equal(page->row_count, 3);
    for (unsigned i = 0; i < 3; i++) {
        assert_id_equal(page->rows[i].conversation, rows[i].conversation);
        assert_id_equal(page->rows[i].last, rows[i].last);
        assert_id_equal(page->rows[i].marker, rows[i].marker);
        assert_int_equal(page->rows[i].has_unread, !rows[i].is_channel);
    }
}

static void each_list_is_the_same_in_pages_of_any_size(void **state)
{
    (void)state;
    /* The newest first; capitals are channels: u unread, r read, m read and marked, p pinned and
     * unread, a archived and read, e empty. */
    static const char story[] = "urUmRpPaAMeEe";
    static const char *const lists[] = {"urmpae", "ump", "urme", "p", "a"};
    struct id ids[sizeof story - 1];
    solo.config.fanout_members_max = 2;
    solo_start();
    for (size_t i = COUNT_OF(ids); i-- > 0;) {
        const char is = story[i] | 0x20;
        ids[i] = conversation_make((const char *)letters(i + 1).data, "ben",
                                   is == story[i] ? NULL : "cy", NULL);
        members_change(ids[i], ACT_ADD, "ann");
        const struct id last = is == 'e' ? ids[i] : send_text(ids[i], "ben", "hello");
        if (strchr("rma", is) != NULL) {
            assert_asked(MESSAGE(MARK_READ, .mark_read = {ANN, ids[i], .up_to = last}), COLUMBA_OK);
        }
        assert_asked(
            MESSAGE(INBOX_SET, .inbox_set = {ANN, ids[i], .choices = INBOX_CHOICES_ALL,
                                             .muted_until_ms = 7 + i, .is_archived = is == 'a',
                                             .is_pinned = is == 'p', .is_marked_unread = is == 'm',
                                             .draft = letters(i)}),
            COLUMBA_OK);
    }
    for (uint32_t round = 0; round < 3 * COUNT_OF(lists); round++) {
        struct message_inbox_read read = {ANN, .limit = 1 + round % 3, .list = round / 3,
                                          .with_previews = round % 2};
        unsigned told[COUNT_OF(ids)] = {0};
        for (bool more = true; more;) {
            const struct message_inbox *page = &ask(MESSAGE(INBOX_READ, .inbox_read = read))->inbox;
            assert_in_range(page->row_count, page->more, read.limit);
            assert_int_equal(page->preview_count, read.with_previews ? page->row_count : 0);
            for (uint32_t k = 0; k < page->row_count; k++) {
                const struct message_inbox_row *row = &page->rows[k];
                assert_in_range(row->draft.size, 0, COUNT_OF(ids) - 1);
                assert_id_equal(row->conversation, ids[row->draft.size]);
                assert_int_equal(row->muted_until_ms, 7 + row->draft.size);
                assert_true(id_is_zero(&read.after) ||
                            id_compare(&row->last, &read.after_last) <= 0);
                assert_true(!read.with_previews ||
                            id_equal(&page->previews[k].message, &row->last));
                assert_int_equal(told[row->draft.size]++, 0);
                read.after = row->conversation;
                read.after_last = row->last;
            }
            more = page->more;
        }
        for (size_t i = 0; i < COUNT_OF(ids); i++) {
            assert_int_equal(told[i], strchr(lists[read.list], story[i] | 0x20) != NULL);
        }
    }
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        const struct message_inbox *page = INBOX(ANN, .limit = 1, .conversation = ids[i]);
        assert_true(page->row_count == 1 && !page->more);
        assert_id_equal(page->rows->conversation, ids[i]);
    }
    assert_int_equal(INBOX(BEN, .list = 3, .with_previews = true)->row_count, 0);
}

int test_solo_told(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_conversation_is_told_as_it_was_made_and_set),
        TEST(others_hear_a_members_signals_and_its_own_devices_its_marker_and_choices),
        TEST(a_user_is_there_while_any_device_is_and_was_seen_with_the_last),
        TEST(what_a_user_sets_is_stamped_now_or_above_what_a_faster_clock_has_set),
        TEST(what_is_over_by_a_clock_that_was_heard_is_over_for_every_request),
        TEST(an_old_change_is_made_unless_the_same_thing_was_changed_since),
        TEST(a_pin_that_is_there_or_was_takes_no_room_and_one_that_is_over_leaves_it),
        TEST(each_history_is_the_same_in_pages_of_any_size_and_either_order),
        TEST(an_import_brings_back_nothing_that_was_deleted_or_is_over),
        TEST(an_imported_row_has_its_marker_and_says_if_it_is_a_channels),
        TEST(each_list_is_the_same_in_pages_of_any_size),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
