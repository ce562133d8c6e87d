/* Messages, their changes, marks and imports: what is stored of them, and what they cost. */
#include "coordinator_world.h"

#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/state.h"
#include "proto/happening.h"
#include "proto/sharing.h"

#define CLUB conversation("club")
#define BEN user("ben")
#define HISTORY(...)                                                                               \
    (&told(N2, REQUEST(HISTORY_READ, .history_read = {CLUB, __VA_ARGS__}))->history)
#define INBOX(...) (&told(N2, REQUEST(INBOX_READ, .inbox_read = {BEN, __VA_ARGS__}))->inbox)
#define LIST_UNREAD 1u

static struct message club_begin(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ben"));
    return done(N1, sending("club", "ann", "hello"));
}

static struct message_history_row old_row(uint64_t unix_ms, const char *text)
{
    const struct id ann = user("ann");
    const struct content content = {.body = TEXT(text), .created_at_ms = 1};
    return (struct message_history_row){.message = message_id_make(unix_ms, 0, &ann),
                                        .content =
                                            sending_content("club", "ann", content).send.content};
}

static struct message importing(const struct message_history_row *rows, uint32_t count)
{
    return REQUEST(HISTORY_IMPORT, .history_import = {CLUB, rows, .row_count = count});
}

/* ---- imports ---- */

static void an_import_fills_the_gaps_and_counts_what_differs_on_whichever_page(void **state)
{
    (void)state;
    for (uint32_t page_rows = 0; page_rows <= 2; page_rows++) {
        club_begin();
        const struct message_history_row first[] = {old_row(2, "b"), old_row(4, "d"),
                                                    old_row(5, "e"), old_row(7, "g")};
        const struct message_history_row second[] = {
            old_row(3, "x"), old_row(8, "h"), old_row(2, "X"), old_row(3, "c"), old_row(1, "a"),
            old_row(5, "e"), old_row(6, "f"), old_row(7, "X"), old_row(6, "f"), old_row(4, "X")};
        assert_int_equal(told(N1, importing(first, COUNT_OF(first)))->status.differing, 0);
        world.page_rows = page_rows;
        for (unsigned again = 0; again <= 1; again++) {
            counts_reset();
            assert_int_equal(told(N1, importing(second, COUNT_OF(second)))->status.differing, 4);
            assert_int_equal(world.sent[MESSAGE_WRITE], again ? 0 : 2);
        }
        world.page_rows = 0;
        const struct message_history *page = HISTORY(.oldest_first = true);
        assert_int_equal(page->row_count, 8 + 1);
        for (unsigned i = 0; i < 8; i++) {
            assert_bytes_equal(page->rows[i].content,
                               old_row(1, (char[]){(char)('a' + i), 0}).content);
        }
        assert_int_equal(unread_of("ben", "club"), 1);
        world_renew();
    }
}

static void an_import_that_is_judged_anew_has_the_new_retention_and_counts_nothing_twice(
    void **state)
{
    (void)state;
    const struct message hello = club_begin();
    struct message_history_row rows[] = {old_row(stage_unix_ms(world.stage) + 1, "a"),
                                         old_row(stage_unix_ms(world.stage) + 2, "b"),
                                         old_row(1, "c")};
    rows[2].message = hello.send.message;
    done(N2, setting("club", "",
                     (struct message_conversation_set){.history = HISTORY_FROM_JOINING,
                                                       .retention_s = 60}));
    stage_clocks_jump(world.stage, CALM_MS);
    done(N2, acting(ACT_ADD, "club", "", "cid"));
    stage_clocks_jump(world.stage, -(int64_t)CALM_MS);
    stage_clock_judged(world.stage, N1, true);
    assert_int_equal(told(N1, importing(rows, 3))->status.differing, 1);
    const struct message_history *page =
        HISTORY(.reader = user("cid")); /* stamped behind that act */
    assert_int_equal(page->row_count, 2);
    assert_int_equal(page->rows[0].lifetime_s + page->rows[1].lifetime_s, 2 * 60);
    rows[0] = old_row(2, "d");
    members_change_meanwhile(ATTEMPTS_AGAIN_MAX + 1);
    const struct message_status *refusal = &ask(N1, importing(rows, 3))->status;
    assert_true(refusal->error == ERR_STALE_MEMBERS && refusal->differing == 0);
}

static void two_of_each_are_imported(void)
{
    club_begin();
    const struct message_history_row messages[] = {old_row(1, "a"), old_row(2, "b")};
    const struct message_inbox_import_row rows[] = {
        {BEN, conversation("one"), .last = messages[0].message},
        {BEN, conversation("two"), .last = messages[1].message}};
    told_despite_trouble(N1, importing(messages, 2));
    assert_int_equal(HISTORY(.limit = 0)->row_count, 3);
    told_despite_trouble(N1, REQUEST(INBOX_IMPORT, .inbox_import = {rows, .row_count = 2}));
    assert_int_equal(INBOX(.limit = 0)->row_count, 3);
}

static void an_import_is_whole_or_refused_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(two_of_each_are_imported);
}

static void no_row_of_an_imported_inbox_has_what_is_no_message_of_the_past(void **state)
{
    (void)state;
    club_begin();
    const struct id good = old_row(1, "").message,
                    bad[] = {id_of_number(1),
                             old_row(stage_unix_ms(world.stage) + CALM_MS, "").message};
    counts_reset();
    for (unsigned i = 0; i < 8; i++) {
        struct message_inbox_import_row rows[] = {{BEN, CLUB, good, .marker = good},
                                                  {BEN, CLUB, good, .marker = good}};
        *(i / 2 % 2 == 0 ? &rows[i / 4].last : &rows[i / 4].marker) = bad[i % 2];
        assert_answered(ERR_INVALID, N1,
                        REQUEST(INBOX_IMPORT, .inbox_import = {rows, .row_count = 2}));
    }
    assert_int_equal(world.sent[MESSAGE_WRITE], 0);
}

static void an_inbox_of_which_a_part_found_no_room_may_have_been_imported(void **state)
{
    (void)state;
    struct message_inbox_import_row rows[16];
    settings.operations_max = COUNT_OF(rows);
    club_begin();
    for (unsigned i = 0; i < COUNT_OF(rows); i++) {
        rows[i] = (struct message_inbox_import_row){user(name_of(i)), CLUB,
                                                    .last = old_row(1, "").message};
    }
    const struct message_status *refusal =
        &ask(N1, REQUEST(INBOX_IMPORT, .inbox_import = {rows, .row_count = COUNT_OF(rows)}))
             ->status;
    assert_true(refusal->error == ERR_OVERLOADED && refusal->outcome_unknown);
    assert_int_equal(counted(N1).overloaded, 1);
}

static void pages_have_their_usual_size_where_none_is_asked_for(void **state)
{
    (void)state;
    struct message_history_row messages[101];
    struct message_inbox_import_row rows[COUNT_OF(messages)];
    club_begin();
    for (unsigned i = 0; i < COUNT_OF(rows); i++) {
        messages[i] = old_row(1 + i, "");
        rows[i] = (struct message_inbox_import_row){BEN, conversation(name_of(i)),
                                                    .last = messages[i].message};
    }
    done(N1, importing(messages, COUNT_OF(messages)));
    done(N1, REQUEST(INBOX_IMPORT, .inbox_import = {rows, .row_count = COUNT_OF(rows)}));
    assert_int_equal(HISTORY(.limit = 0)->row_count, 50);
    assert_int_equal(INBOX(.limit = 0)->row_count, 100);
    assert_int_equal(HISTORY(.limit = UINT32_MAX)->row_count, 102);
    assert_int_equal(INBOX(.limit = UINT32_MAX)->row_count, 102);
    assert_int_equal(INBOX(.limit = UINT32_MAX, .list = LIST_UNREAD)->row_count, 1);
}

/* ---- marks and choices ---- */

static const struct message_member_row *only_member_of(const char *name)
{
    return told(N2, REQUEST(MEMBERS_READ, .members_read.conversation = conversation(name)))
        ->members.rows;
}

/* Of marks: g good, a ahead of the newest, o of others, u of no conversation, i no id, f of the
 * future. */
static void of_several_marks_the_good_ones_are_set_and_the_weightiest_refusal_is_told(void **state)
{
    (void)state;
    static const struct {
        const char *marks;
        enum columba_error error;
    } cases[] = {{"ogo", COLUMBA_OK},
                 {"ag", ERR_UNKNOWN_MESSAGE},
                 {"aoggggggggo", ERR_UNKNOWN_MESSAGE},
                 {"a", ERR_UNKNOWN_MESSAGE},
                 {"ua", ERR_UNKNOWN_CONVERSATION},
                 {"aaaaaaaaau", ERR_UNKNOWN_CONVERSATION},
                 {"gi", ERR_INVALID},
                 {"gf", ERR_CLOCK_AHEAD}};
    world_begin();
    done(N1, creating("club", "", "ben"));
    done(N1, creating("others", "", "ann"));
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message_delivered_mark marks[16];
        const struct id newest = done(N1, sending("club", "ben", "hello")).send.message;
        const uint32_t count = (uint32_t)strlen(cases[i].marks);
        for (uint32_t k = 0; k < count; k++) {
            const char is = cases[i].marks[k];
            const struct id ahead =
                old_row(stage_unix_ms(world.stage) + (is == 'f' ? CALM_MS : 1), "").message;
            marks[k].conversation = conversation(is == 'o'   ? "others"
                                                 : is == 'u' ? "none"
                                                             : "club");
            marks[k].up_to = is == 'g' ? newest : is == 'i' ? id_of_number(1) : ahead;
        }
        const struct message_status *status =
            &ask(N1, REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, marks, .mark_count = count}))
                 ->status;
        assert_int_equal(status->error, cases[i].error);
        assert_int_equal(status->outcome_unknown, i == 1 || i == 2);
        assert_int_equal(id_equal(&only_member_of("club")->delivered_up_to, &newest), i <= 2);
        assert_true(id_is_zero(&only_member_of("club")->read_up_to));
    }
    assert_int_equal(world.sent[MESSAGE_TELL], 0); /* he has given no name */
}

static void nobody_hears_of_a_mark_or_of_typing_that_is_refused_or_in_a_channel(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    const struct message hello = club_begin();
    done(N1, creating("news", "", "ann ben cid"));
    const struct message sends[] = {done(N1, sending("news", "ann", "hello")),
                                    sending("club", "ann", "never"), hello};
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        const struct message_delivered_mark mark = {sends[i].send.conversation,
                                                    sends[i].send.message};
        ask(N1, marking("ben", &sends[i]));
        ask(N1, REQUEST(MARK_DELIVERED,
                        .mark_delivered = {BEN, &mark, .mark_count = 1, .name = TEXT("ben")}));
        ask(N1, REQUEST(TYPING, .typing = {.conversation = mark.conversation,
                                           .from = TEXT(i == 1 ? "eve" : "ben")}));
        assert_int_equal(counted(N1).signals, i == 2 ? 3 : 0);
        assert_int_equal(world.sent[MESSAGE_TELL], i == 2 ? 2 * 3 : 0);
    }
    assert_int_equal(counted(N1).fanouts_failed, 0);
}

static uint32_t choices_of(const struct message_inbox_row *row)
{
    return (row->muted_until_ms == UINT64_MAX ? INBOX_CHOICE_MUTED : 0u) |
           (row->is_archived ? INBOX_CHOICE_ARCHIVED : 0u) |
           (row->is_pinned ? INBOX_CHOICE_PINNED : 0u) |
           (row->is_marked_unread ? INBOX_CHOICE_MARKED_UNREAD : 0u) |
           (row->draft.size == DRAFT_MARK_MAX_BYTES ? INBOX_CHOICE_DRAFT : 0u);
}

static void each_choice_is_made_and_taken_back_by_itself_also_by_who_has_left(void **state)
{
    (void)state;
    club_begin();
    uint32_t chosen = 0;
    for (unsigned i = 0; i < 10; i++) {
        const bool is = i < 5;
        if (i == 5) {
            done(N1, acting(ACT_REMOVE, "club", "", "ben"));
        }
        done(N1,
             REQUEST(INBOX_SET, .inbox_set = {BEN, CLUB, 1u << i % 5, is ? UINT64_MAX : 0, is, is,
                                              is, .draft = filler(is ? DRAFT_MARK_MAX_BYTES : 0)}));
        chosen ^= 1u << i % 5;
        const struct message_inbox_row *row = INBOX(.with_previews = true)->rows;
        assert_int_equal(choices_of(row), chosen);
        assert_bytes_equal(row->draft, filler(row->draft.size));
        assert_true(row->unread == 1 && row->has_left == !is && !row->is_request);
    }
    assert_answered(
        ERR_NOT_A_MEMBER, N1,
        REQUEST(INBOX_SET, .inbox_set = {user("eve"), CLUB, .choices = INBOX_CHOICE_PINNED}));
}

static void a_conversation_of_which_more_is_unread_than_is_known_is_on_the_list_of_the_unread(
    void **state)
{
    (void)state;
    const struct message hello = club_begin();
    const struct id floor = old_row(1, "").message;
    done(N1, changing(CHANGE_DELETION, &hello, "ann"));
    assert_int_equal(INBOX(.list = LIST_UNREAD)->row_count, 0);
    cell_put(N2, PARTITION_USER, BEN, TABLE_INBOX, CLUB,
             (struct cell){.column = COLUMN_INBOX_FLOOR, .value = slice_of(floor.bytes, ID_BYTES)});
    assert_int_equal(INBOX(.list = LIST_UNREAD)->row_count, 1);
}

/* ---- changes ---- */

static void the_id_of_a_change_serves_for_no_other_kind_or_message(void **state)
{
    (void)state;
    const struct message hello = club_begin(), other = done(N1, sending("club", "ann", "other"));
    const struct message pin = done(N1, changing(CHANGE_PIN, &hello, "ben"));
    struct message others[] = {changing(CHANGE_UNPIN, &hello, "ben"),
                               changing(CHANGE_PIN, &other, "ben")};
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        others[i].change.change = pin.change.change;
        assert_answered(ERR_ID_CONFLICT, N2, others[i]);
    }
    assert_int_equal(HISTORY(.only_pinned = true)->row_count, 1);
    assert_int_equal(counted(N2).changes, 2);
}

/* + done, s not the sender, d deleted, e expired, u unknown. */
static char verdict_on(struct message change)
{
    static const char letters[] = {[COLUMBA_OK] = '+',
                                   [ERR_NOT_THE_SENDER] = 's',
                                   [ERR_MESSAGE_DELETED] = 'd',
                                   [ERR_MESSAGE_EXPIRED] = 'e',
                                   [ERR_UNKNOWN_MESSAGE] = 'u'};
    const enum columba_error error = error_of(ask(N1, change));
    assert_in_range(error, 0, sizeof letters - 1);
    return letters[error];
}

static void what_can_be_done_to_a_message_depends_on_whose_it_is_and_what_is_left_of_it(
    void **state)
{
    (void)state;
    static const enum change_kind kinds[] = {CHANGE_EDIT,  CHANGE_REACTION, CHANGE_PIN,
                                             CHANGE_UNPIN, CHANGE_HIDING,   CHANGE_DELETION};
    /* Ben's changes, then those of its sender. */
    static const char *const verdicts[] = {"s++++s++++++", "sddddsddddd+", "eeeeeseeeee+",
                                           "eeeeeseeeee+", "uuuuuuuuuuuu"};
    enum { LIVES, IS_DELETED, IS_OVER, IS_LONG_OVER, HAS_NOT_COME };
    club_begin();
    for (unsigned it = LIVES; it <= HAS_NOT_COME; it++) {
        char said[2 * COUNT_OF(kinds) + 1] = "";
        const struct message send =
            sending_content("club", "ann", (struct content){.lifetime_s = it >= IS_OVER});
        if (it == HAS_NOT_COME) {
            cell_put(N1, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, send.send.message,
                     (struct cell){.column = COLUMN_MESSAGE_PINNED, .timestamp = 2});
            assert_false(id_equal(&HISTORY(.consistency = CONSISTENCY_ALL)->rows->message,
                                  &send.send.message));
        } else {
            done(N1, send);
        }
        if (it == IS_DELETED) {
            done(N1, changing(CHANGE_DELETION, &send, "ann"));
        }
        stage_clocks_jump(world.stage, it == IS_LONG_OVER ? 2 * settings.forget_after_ms : 1000);
        for (size_t i = 0; i < sizeof said - 1; i++) {
            said[i] = verdict_on(
                changing(kinds[i % COUNT_OF(kinds)], &send, i < COUNT_OF(kinds) ? "ben" : "ann"));
        }
        assert_string_equal(said, verdicts[it]);
    }
}

static void a_message_is_edited_twice(void)
{
    const struct message hello = club_begin();
    const struct message first = done(N1, changing(CHANGE_EDIT, &hello, "ann")),
                         second = changing(CHANGE_EDIT, &hello, "ann");
    told_despite_trouble(N1, second);
    done(N2, second);
    done(N2, first);
    assert_int_equal(HISTORY(.limit = 0)->rows->edit_number, 2);
    assert_bytes_equal(HISTORY(.limit = 0)->rows->edited, second.change.content);
}

static void an_edit_counts_once_and_keeps_its_place_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_message_is_edited_twice);
}

static void pins_are_counted_anew_with_each_attempt_and_those_of_deleted_messages_not_at_all(
    void **state)
{
    (void)state;
    struct message send = club_begin();
    world.page_rows = 20;
    for (unsigned i = 0; i <= PINS_MAX; i++) {
        if (i == PINS_MAX) { /* N1 goes by members that are old */
            done(N2, acting(ACT_ADD, "club", "", "cid"));
        }
        done(N1, changing(CHANGE_PIN, &send, "ann"));
        if (i == 0) {
            done(N1, changing(CHANGE_DELETION, &send, "ann"));
        }
        send = done(N1, sending("club", "ann", "hello"));
    }
    assert_answered(ERR_TOO_MANY_PINS, N1, changing(CHANGE_PIN, &send, "ann"));
    assert_done(N1, changing(CHANGE_UNPIN, &send, "ann"));
    assert_answered(ERR_TOO_MANY_PINS, N1, changing(CHANGE_PIN, &send, "ann"));
    assert_done(N1, changing(CHANGE_REACTION, &send, "ann"));
}

static void a_change_that_is_repeated_after_its_group_became_a_channel_is_told_as_the_groups(
    void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N2};
    settings.fanout_members_max = 2;
    const struct message hello = club_begin();
    device_listen(&ben);
    world.meddle = loses_fanouts;
    const struct message edit = done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    world.meddle = NULL;
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    done(N3, edit);
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_CHANGE, &edit.change.change));
}

static void a_message_is_hidden_from_each_who_hides_it_and_only_they_hear_of_that(void **state)
{
    (void)state;
    struct device ann = {.user = "ann", .node = N2};
    const struct message hello = club_begin();
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    device_listen(&ann);
    done(N1, changing(CHANGE_HIDING, &hello, "ben"));
    done(N1, changing(CHANGE_HIDING, &hello, "cid"));
    device_listen(&ann);
    assert_int_equal(ann.count, 0);
    done(N1, changing(CHANGE_PIN, &hello, "ann"));
    assert_int_equal(HISTORY(.reader = BEN)->row_count + HISTORY(.reader = user("cid"))->row_count,
                     0);
    assert_int_equal(HISTORY(.reader = BEN, .only_pinned = true)->row_count, 0);
    assert_int_equal(HISTORY(.reader = user("ann"))->rows->marks.size, 0);
    assert_true(id_is_zero(&INBOX(.with_previews = true)->previews->message));
}

/* One was on its way for hours, and one is of a clock that is ahead. */
static void a_reader_has_what_came_in_his_time_whatever_its_id_says_within_the_bounds_he_asks_for(
    void **state)
{
    (void)state;
    club_begin();
    done(N1,
         setting("club", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    const uint64_t now_ms = stage_unix_ms(world.stage);
    const struct message_history_row rows[] = {old_row(now_ms - 23 * 3600 * SECOND, ""),
                                               old_row(now_ms, ""),
                                               old_row(now_ms + CLOCK_AHEAD_MAX_MS, "")};
    done(N1, importing(rows, 3));
    done(N1, acting(ACT_REMOVE, "club", "", "cid"));
    done(N1, sending("club", "ann", "too late"));
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(HISTORY(.reader = user("cid"), .before = rows[i].message)->row_count, i);
        assert_int_equal(HISTORY(.reader = user("cid"), .after = rows[i].message)->row_count,
                         2 - i);
    }
    stage_wait(world.stage, CALM_MS);
    done(N1, sending("club", "ann", "far too late"));
    const struct message_history *page =
        HISTORY(.reader = user("cid"), .before = old_row(2 * now_ms, "").message,
                .oldest_first = true);
    assert_true(page->row_count == 3 && id_equal(&page->next, &rows[2].message));
}

static void a_run_of_hidden_messages_is_passed_with_few_reads(void **state)
{
    (void)state;
    struct message sends[10];
    club_begin();
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        sends[i] = done(N1, sending("club", "ann", "hello"));
        done(N2, changing(CHANGE_HIDING, &sends[i], "ben"));
    }
    counts_reset();
    assert_int_equal(HISTORY(.reader = BEN, .limit = 1)->row_count, 1);
    assert_int_equal(world.reads_of[TABLE_MESSAGE], 3); /* the last one takes all that it can */
}

/* ---- shares ---- */

static struct message costing(enum quota_of of, const char *name, const char *who, unsigned number)
{
    const struct slice claims = TEXT("mls claims 1");
    const struct id id = user(who);
    stage_user(world.stage, &id);
    switch (of) {
    case QUOTA_CREATED:
        return creating(name_of(number), who, "");
    case QUOTA_INVITED:
        return acting(ACT_ADD, name, who, name_of(number));
    case QUOTA_CLAIMED:
        return REQUEST(REGISTER_CHANGE, .register_change = {sharing_id(ID_REGISTER, claims),
                                                            user(name_of(number)), .name = claims});
    default:
        return sending(name, who, "hello");
    }
}

static void each_limit_is_of_its_user_or_conversation_and_says_its_name_and_when_it_is_over(
    void **state)
{
    (void)state;
    static const struct {
        enum quota_of of;
        unsigned burst;
        bool spares_others, spares_elsewhere;
        const char *name;
    } cases[] = {{QUOTA_CONVERSATION, 20, false, true, "conversation_sends_per_s"},
                 {QUOTA_MEMBER, 2, true, true, "member_sends_per_min"},
                 {QUOTA_CREATED, 2, true, false, "user_conversations_per_h"},
                 {QUOTA_INVITED, 2, true, false, "user_invitations_per_h"},
                 {QUOTA_CLAIMED, 2, true, false, "user_claims_per_h"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const enum quota_of of = cases[i].of;
        settings.quotas.rate[of][QUOTA_REQUESTS] = 2;
        world_begin();
        done(N1, creating("club", "", "ann ben"));
        done(N1, creating("other", "", "ann ben"));
        for (unsigned k = 0; k < cases[i].burst; k++) {
            done(N1, costing(of, "club", "ann", k));
        }
        counts_reset();
        const struct message_status *refusal = &ask(N1, costing(of, "club", "ann", 50))->status;
        assert_true(refusal->error == ERR_RATE_LIMITED && refusal->retry_after_ms > 0);
        assert_non_null(
            memmem(refusal->text.data, refusal->text.size, cases[i].name, strlen(cases[i].name)));
        assert_int_equal(counted(N1).rate_limited, 1);
        assert_int_equal(world.sent[MESSAGE_WRITE] + world.sent[MESSAGE_BALLOT], 0);
        assert_int_equal(error_of(ask(N1, costing(of, "club", "ben", 51))) == COLUMBA_OK,
                         cases[i].spares_others);
        assert_int_equal(error_of(ask(N1, costing(of, "other", "ann", 52))) == COLUMBA_OK,
                         cases[i].spares_elsewhere);
        assert_done(
            N1, costing(of == QUOTA_INVITED ? QUOTA_CREATED : QUOTA_INVITED, "club", "ann", 53));
        world_renew();
    }
}

static const struct message *claim(const char *who, const char *device, uint64_t revision)
{
    static unsigned operation;
    const struct slice claims = slice_of_text(device);
    const struct id id = user(who);
    stage_user(world.stage, &id);
    return ask(N1,
               REQUEST(REGISTER_CHANGE, .register_change = {.id = sharing_id(ID_REGISTER, claims),
                                                            .operation = user(name_of(operation++)),
                                                            .revision = revision,
                                                            .name = claims}));
}

static void one_user_claims_only_a_few_packages_of_one_device(void **state)
{
    (void)state;
    settings.quotas.rate[QUOTA_CLAIMED_FROM][QUOTA_REQUESTS] = 2;
    world_begin();
    assert_true(claim("ben", "mls claims 1", 0)->register_state.was_changed);
    for (uint64_t revision = 1; revision <= 2; revision++) {
        assert_int_equal(claim("eve", "mls claims 1", 0)->register_state.revision, revision);
        assert_true(claim("eve", "mls claims 1", revision)->register_state.was_changed);
    }
    const struct message *refusal = claim("eve", "mls claims 1", 3);
    assert_int_equal(error_of(refusal), ERR_RATE_LIMITED);
    assert_true(refusal->status.retry_after_ms > 11 * 3600 * 1000);
    assert_non_null(memmem(refusal->status.text.data, refusal->status.text.size, SHARING_PAIR_LIMIT,
                           strlen(SHARING_PAIR_LIMIT)));
    assert_true(claim("ben", "mls claims 1", 3)->register_state.was_changed);
    assert_true(claim("eve", "mls claims 2", 0)->register_state.was_changed);
    assert_true(claim("eve", "mls claims 2", 1)->register_state.was_changed);
}

static void what_is_judged_anew_is_paid_for_once(void **state)
{
    (void)state;
    settings.quotas.rate[QUOTA_MEMBER][QUOTA_REQUESTS] = 3;
    const struct message hello = club_begin();
    members_change_meanwhile(1);
    assert_done(N1, sending("club", "ann", "second"));
    members_change_meanwhile(1);
    assert_done(N1, changing(CHANGE_REACTION, &hello, "ann"));
    assert_answered(ERR_RATE_LIMITED, N1, sending("club", "ann", "fourth"));
    assert_int_equal(counted(N1).sends, 3);
    assert_int_equal(counted(N1).sends_acknowledged, 2);
}

static void at_a_weak_level_a_message_needs_no_replica_but_one(void **state)
{
    (void)state;
    static const enum consistency levels[] = {CONSISTENCY_ONE, CONSISTENCY_LOCAL_ONE};
    club_begin();
    stage_node_dies(world.stage, N2);
    stage_node_dies(world.stage, N3);
    for (size_t i = 0; i < COUNT_OF(levels); i++) {
        stage_node_restarts(world.stage, N1);
        assert_done(N1, at_level(levels[i], sending("club", "ann", "alone")));
    }
    stage_wait(world.stage, 3 * SECOND);
    const struct message requests[] = {sending("club", "ann", "no"), history_of("club")};
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        const struct core_counters before = counted(N1);
        const struct message_status *refusal =
            &ask(N1, at_level(CONSISTENCY_ALL, requests[i]))->status;
        assert_true(refusal->error == ERR_UNAVAILABLE && refusal->needed == 3 &&
                    refusal->received == 1);
        assert_int_equal(counted(N1).unavailable - before.unavailable, 1);
    }
    world_mend();
    assert_int_equal(unread_of("ben", "club"), 3);
}

/* ---- what waits for further reads ---- */

static void signals_name_their_user_though_the_members_had_to_be_read(void **state)
{
    (void)state;
    struct message_delivered_mark marks[10];
    struct device ann = {.user = "ann", .node = N2};
    const struct message hello = club_begin();
    for (size_t i = 0; i < COUNT_OF(marks); i++) { /* the last one waits for its turn */
        marks[i] = (struct message_delivered_mark){i < 9 ? conversation("others") : CLUB,
                                                   hello.send.message};
    }
    const struct message requests[] = {
        REQUEST(TYPING, .typing = {.conversation = CLUB, .from = TEXT("ben")}),
        marking("ben", &hello),
        REQUEST(MARK_DELIVERED,
                .mark_delivered = {BEN, marks, COUNT_OF(marks), .name = TEXT("ben")})};
    done(N1, creating("others", "", "cid"));
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        device_listen(&ann);
        stage_node_restarts(world.stage, N1);
        stage_wait(world.stage, SECOND);
        done(N1, requests[i]);
        assert_true(device_step(&ann) && ann.last->event_count == 1);
        assert_text(ann.last->events->record, "ben");
    }
}

static void a_mark_for_a_message_that_has_just_come_costs_no_read(void **state)
{
    (void)state;
    const struct message_delivered_mark mark = {CLUB, club_begin().send.message};
    counts_reset();
    done(N1, REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, &mark, .mark_count = 1}));
    assert_int_equal(world.sent[MESSAGE_READ], 0);
}

static void who_has_left_is_told_the_title_that_he_knew_or_that_it_cannot_be_said(void **state)
{
    (void)state;
    const struct id ben = BEN;
    club_begin();
    done(N1, setting("club", "", (struct message_conversation_set){.title = TEXT("Club")}));
    stage_user(world.stage, &ben);
    done(N3, acting(ACT_REMOVE, "club", "ben", "ben"));
    reads_refuse(TABLE_MEMBER);
    assert_answered(ERR_IO, N3, REQUEST(CONVERSATION_GET, .conversation_get.conversation = CLUB));
    world.meddle = NULL;
    assert_text(conversation_get("club", false)->title, "Club");
}

static void one_conversation_of_an_inbox_has_what_has_just_come(void **state)
{
    (void)state;
    club_begin();
    const struct message_inbox *page = INBOX(.conversation = CLUB);
    assert_true(page->row_count == 1 && page->rows->unread == 1);
    assert_int_equal(INBOX(.conversation = conversation("none"))->row_count, 0);
}

static void previews_of_deleted_messages_name_their_senders_and_none_is_read_where_there_is_none(
    void **state)
{
    (void)state;
    world_begin();
    for (unsigned i = 0; i < 4; i++) {
        done(N1, creating(name_of(i), name_of(i), "ben"));
        if (i < 2) {
            const struct message send = done(N1, sending(name_of(i), name_of(i), "hello"));
            done(N1, changing(CHANGE_DELETION, &send, name_of(i)));
        }
    }
    counts_reset();
    const struct message_inbox *page = INBOX(.limit = 3, .with_previews = true);
    assert_true(page->more && page->preview_count == 3);
    assert_text(page->previews[0].deleted_sender, "u1");
    assert_text(page->previews[1].deleted_sender, "u0");
    assert_int_equal(world.reads_of[TABLE_MESSAGE], 2);
}

static void edits_and_drafts_count_for_what_a_page_with_previews_has_room_for(void **state)
{
    (void)state;
    enum { COUNT = FRAME_PAYLOAD_MAX_BYTES / (2 * BODY_MAX_BYTES) };
    const struct content content = {.body = filler(BODY_MAX_BYTES - KIB)};
    world_begin();
    for (unsigned i = 0; i < COUNT; i++) {
        done(N1, creating(name_of(i), "", "ben"));
        const struct message send = done(N1, sending_content(name_of(i), "ben", content));
        struct message edit = changing(CHANGE_EDIT, &send, "ben");
        edit.change.content = send.send.content;
        done(N1, edit);
        done(N1, REQUEST(INBOX_SET, .inbox_set = {BEN, send.send.conversation, INBOX_CHOICE_DRAFT,
                                                  .draft = filler(DRAFT_MAX_BYTES)}));
    }
    assert_int_equal(INBOX(.with_previews = true)->row_count, COUNT - 1);
}

static void who_came_later_changes_no_message_of_before_and_learns_of_none_that_it_was_deleted(
    void **state)
{
    (void)state;
    const struct message before = club_begin(), gone = done(N1, sending("club", "ann", "gone"));
    done(N1,
         setting("club", "", (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
    done(N1, acting(ACT_ADD, "club", "", "cid"));
    stage_wait(world.stage, SECOND);
    const struct message since = done(N1, sending("club", "ann", "since"));
    done(N1, changing(CHANGE_DELETION, &gone, "ann"));
    done(N1, changing(CHANGE_DELETION, &since, "ann"));
    done(N1, acting(ACT_ADD, "club", "", "dan"));
    assert_int_equal(verdict_on(changing(CHANGE_PIN, &before, "cid")), 'u');
    assert_int_equal(verdict_on(changing(CHANGE_PIN, &gone, "cid")), 'u');
    assert_int_equal(verdict_on(changing(CHANGE_PIN, &since, "cid")), 'd');
}

static void many_marks_take_a_few_operations_and_count_once_if_there_are_none(void **state)
{
    (void)state;
    struct message_delivered_mark marks[40];
    const struct id hello = club_begin().send.message;
    for (size_t i = 0; i < COUNT_OF(marks); i++) {
        marks[i] = (struct message_delivered_mark){CLUB, hello};
    }
    for (unsigned has_room = 0; has_room <= 1; has_room++) {
        settings.operations_max = has_room ? 32 : 4;
        stage_node_restarts(world.stage, N1);
        assert_answered(
            has_room ? COLUMBA_OK : ERR_OVERLOADED, N1,
            REQUEST(MARK_DELIVERED, .mark_delivered = {BEN, marks, .mark_count = COUNT_OF(marks)}));
        assert_int_equal(counted(N1).overloaded, !has_room);
    }
}

int test_coordinator_messages(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(an_import_fills_the_gaps_and_counts_what_differs_on_whichever_page),
        WORLD_TEST(an_import_that_is_judged_anew_has_the_new_retention_and_counts_nothing_twice),
        WORLD_TEST(an_import_is_whole_or_refused_whatever_goes_wrong),
        WORLD_TEST(no_row_of_an_imported_inbox_has_what_is_no_message_of_the_past),
        WORLD_TEST(an_inbox_of_which_a_part_found_no_room_may_have_been_imported),
        WORLD_TEST(pages_have_their_usual_size_where_none_is_asked_for),
        WORLD_TEST(of_several_marks_the_good_ones_are_set_and_the_weightiest_refusal_is_told),
        WORLD_TEST(nobody_hears_of_a_mark_or_of_typing_that_is_refused_or_in_a_channel),
        WORLD_TEST(each_choice_is_made_and_taken_back_by_itself_also_by_who_has_left),
        WORLD_TEST(
            a_conversation_of_which_more_is_unread_than_is_known_is_on_the_list_of_the_unread),
        WORLD_TEST(the_id_of_a_change_serves_for_no_other_kind_or_message),
        WORLD_TEST(what_can_be_done_to_a_message_depends_on_whose_it_is_and_what_is_left_of_it),
        WORLD_TEST(an_edit_counts_once_and_keeps_its_place_whatever_goes_wrong),
        WORLD_TEST(
            pins_are_counted_anew_with_each_attempt_and_those_of_deleted_messages_not_at_all),
        WORLD_TEST(
            a_change_that_is_repeated_after_its_group_became_a_channel_is_told_as_the_groups),
        WORLD_TEST(a_message_is_hidden_from_each_who_hides_it_and_only_they_hear_of_that),
        WORLD_TEST(
            a_reader_has_what_came_in_his_time_whatever_its_id_says_within_the_bounds_he_asks_for),
        WORLD_TEST(a_run_of_hidden_messages_is_passed_with_few_reads),
        WORLD_TEST(each_limit_is_of_its_user_or_conversation_and_says_its_name_and_when_it_is_over),
        WORLD_TEST(one_user_claims_only_a_few_packages_of_one_device),
        WORLD_TEST(what_is_judged_anew_is_paid_for_once),
        WORLD_TEST(at_a_weak_level_a_message_needs_no_replica_but_one),
        WORLD_TEST(signals_name_their_user_though_the_members_had_to_be_read),
        WORLD_TEST(a_mark_for_a_message_that_has_just_come_costs_no_read),
        WORLD_TEST(who_has_left_is_told_the_title_that_he_knew_or_that_it_cannot_be_said),
        WORLD_TEST(one_conversation_of_an_inbox_has_what_has_just_come),
        WORLD_TEST(
            previews_of_deleted_messages_name_their_senders_and_none_is_read_where_there_is_none),
        WORLD_TEST(edits_and_drafts_count_for_what_a_page_with_previews_has_room_for),
        WORLD_TEST(
            who_came_later_changes_no_message_of_before_and_learns_of_none_that_it_was_deleted),
        WORLD_TEST(many_marks_take_a_few_operations_and_count_once_if_there_are_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
