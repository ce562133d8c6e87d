/* What a node may answer to a question, and what nobody believes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/wide.h"
#include "base/limits.h"
#include "client/core/answer.h"

static struct message question, answer;

static void assert_believed(void)
{
    assert_null(answer_problem(&question, &answer));
}

static void assert_wrong(const char *text)
{
    const char *problem = answer_problem(&question, &answer);
    assert_non_null(problem);
    assert_non_null(strstr(problem, text));
}

static struct id number(uint8_t n)
{
    return (struct id){{n}};
}

/* --- pages of messages ----------------------------------------------------------------------- */

static struct message_history_row messages[PAGE_MAX_ROWS + 1];

/* Ids `count` … 1, newest first. */
static void history(uint32_t limit, uint32_t count)
{
    question = (struct message){.type = MESSAGE_HISTORY_READ, .history_read = {.limit = limit}};
    answer = (struct message){.type = MESSAGE_HISTORY,
                              .history = {.rows = messages, .row_count = count}};
    for (uint32_t i = 0; i < count; i++) {
        uint32_t n = count - i;
        messages[i].message = (struct id){{(uint8_t)(n >> 8), (uint8_t)n}};
    }
}

static void a_page_has_at_most_the_rows_asked_for(void **state)
{
    (void)state;
    history(10, 10);
    assert_believed();
    history(10, 11);
    assert_wrong("more rows");
    history(0, 50);
    assert_believed();
    history(0, 51);
    assert_wrong("more rows");
    history(UINT32_MAX, PAGE_MAX_ROWS);
    assert_believed();
    history(UINT32_MAX, PAGE_MAX_ROWS + 1);
    assert_wrong("more rows");
}

static void a_page_is_in_the_order_asked_for(void **state)
{
    (void)state;
    history(10, 5);
    question.history_read.oldest_first = true;
    assert_wrong("out of order");
    history(10, 5);
    messages[2] = messages[1];
    assert_wrong("out of order");
    history(10, 2);
    question.history_read.oldest_first = true;
    messages[0].message = number(1);
    messages[1].message = number(2);
    assert_believed();
    messages[1].message = number(1);
    assert_wrong("out of order");
}

static void a_page_lies_within_its_bounds(void **state)
{
    (void)state;
    history(10, 3);
    struct id first = messages[0].message, last = messages[2].message;
    question.history_read.before = first;
    assert_wrong("not requested");
    question.history_read.before = number(200);
    assert_believed();
    question.history_read.after = last;
    assert_wrong("not requested");
}

static void a_page_that_is_not_the_last_says_where_the_next_begins(void **state)
{
    (void)state;
    history(10, 0);
    assert_believed();
    answer.history.more = true;
    assert_wrong("no usable cursor");
    answer.history.next = number(9); /* nothing was left of what it went through */
    assert_believed();
    question.history_read.before = number(9); /* no step at all */
    assert_wrong("no usable cursor");

    history(10, 3); /* large bodies: fewer rows than asked for, and more */
    answer.history.more = true;
    answer.history.next = messages[2].message;
    assert_believed();
    answer.history.next = messages[1].message; /* a row would come twice */
    assert_wrong("no usable cursor");
    question.history_read.oldest_first = true;
    answer.history.row_count = 1;
    assert_wrong("no usable cursor");
    answer.history.next = number(9);
    assert_believed();
}

/* --- inboxes, members, conversations --------------------------------------------------------- */

static void an_inbox_goes_on_where_it_was_left(void **state)
{
    (void)state;
    struct message_inbox_row rows[] = {{.conversation = number(3), .last = number(9)},
                                       {.conversation = number(5), .last = number(7)}};
    question = (struct message){.type = MESSAGE_INBOX_READ};
    answer = (struct message){.type = MESSAGE_INBOX,
                              .inbox = {.rows = rows, .row_count = 2, .more = true}};
    assert_believed();
    question.inbox_read.after = number(3); /* the same page again, for ever */
    question.inbox_read.after_last = number(9);
    assert_wrong("out of order");
    question.inbox_read.after = number(4); /* of one newest message */
    assert_believed();
    question.inbox_read.after_last = number(10);
    question.inbox_read.after = number(1);
    assert_believed();
    rows[1].last = number(9); /* now the higher conversation comes first */
    assert_wrong("out of order");
    rows[1].conversation = number(2);
    assert_believed();
    rows[1].conversation = number(3);
    assert_wrong("out of order");
    rows[1].last = number(12);
    assert_wrong("out of order");
    rows[1].conversation = number(2);
    assert_wrong("out of order");
    question.inbox_read.after_last = number(0); /* behind a channel without messages */
    answer.inbox.row_count = 1;
    assert_wrong("out of order");
    question.inbox_read.after = number(0);
    answer.inbox.row_count = 2;
    assert_wrong("out of order");
    answer.inbox.row_count = 0;
    assert_wrong("no usable cursor");
    question.inbox_read.limit = 1;
    rows[1].last = number(7);
    answer.inbox.row_count = 2;
    assert_wrong("more rows");
}

static void a_member_has_the_id_of_the_name(void **state)
{
    (void)state;
    const struct slice alice = slice_of_text("alice"), bob = slice_of_text("bob");
    struct message_member_row rows[] = {{.user = id_of_name(ID_USER, alice), .name = alice},
                                        {.user = id_of_name(ID_USER, bob), .name = bob}};
    question = (struct message){.type = MESSAGE_MEMBERS_READ};
    answer = (struct message){.type = MESSAGE_MEMBERS, .members = {.rows = rows, .row_count = 2}};
    assert_believed();
    rows[1].name = slice_of_text("mallory");
    assert_wrong("name");
    rows[1].name = slice_of_text("a\nb");
    const struct message_member_row odd = {.user = id_of_name(ID_USER, rows[1].name),
                                           .name = rows[1].name};
    assert_non_null(answer_problem(
        &question, &(struct message){.type = MESSAGE_MEMBERS, .members = {&odd, 1, false}}));
    rows[1].name = slice_of(NULL, 0);
    assert_believed();
    question.members_read.after = rows[0].user; /* the same page again, for ever */
    assert_wrong("out of order");
    question.members_read.after = number(0);
    rows[1].user = rows[0].user;
    assert_wrong("out of order");
}

static void a_conversation_is_the_one_asked_for(void **state)
{
    (void)state;
    const struct slice garden = slice_of_text("garden");
    struct id id = id_of_name(ID_CONVERSATION, garden);
    question = (struct message){.type = MESSAGE_CONVERSATION_GET,
                                .conversation_get = {.conversation = id}};
    answer = (struct message){.type = MESSAGE_CONVERSATION,
                              .conversation = {.conversation = id, .name = garden}};
    assert_believed();
    answer.conversation.name = slice_of_text("shed");
    assert_wrong("name");
    answer.conversation.conversation = number(1);
    assert_wrong("another conversation");
}

static void an_answer_is_of_the_kind_of_its_question(void **state)
{
    (void)state;
    question = (struct message){.type = MESSAGE_SEND};
    answer = (struct message){.type = MESSAGE_STATUS};
    assert_believed();
    answer.type = MESSAGE_HISTORY;
    assert_wrong("does not match");
    question.type = MESSAGE_HISTORY_READ;
    answer.type = MESSAGE_STATUS; /* "done", and no page */
    assert_wrong("does not match");
    question.type = MESSAGE_ADMIN;
    answer = (struct message){.type = MESSAGE_ADMIN_REPLY,
                              .admin_reply = {.json = slice_of_text("{\"a\":\"\xff\"}")}};
    assert_wrong("UTF-8");
}

static void contacts_have_known_rules_and_lead_on(void **state)
{
    (void)state;
    struct message_contact_row row = {slice_of_text("eve"), CONTACT_BLOCKED};
    question = (struct message){.type = MESSAGE_CONTACTS_READ};
    answer = (struct message){
        .type = MESSAGE_CONTACTS,
        .contacts = {.rows = &row, .row_count = 1, .more = true, .next = number(1)}};
    assert_believed();
    question.contacts_read.after = number(1);
    assert_non_null(answer_problem(&question, &answer));
    row.rule++;
    assert_wrong("an invalid contact");
    row.rule = CONTACT_UNSET;
    assert_wrong("an invalid contact");
    row = (struct message_contact_row){slice_of_text("\x1b"), CONTACT_ASKS};
    assert_wrong("an invalid contact");
    const struct message_contact_row two[] = {{.rule = CONTACT_ASKS}, {.rule = CONTACT_ASKS}};
    answer.contacts = (struct message_contacts){.rows = two, .row_count = 2};
    question.contacts_read.limit = 1;
    assert_wrong("more rows");
}

static void a_preview_is_the_newest_message_or_none(void **state)
{
    (void)state;
    const struct message_inbox_row row = {.conversation = number(3), .last = number(9)};
    struct message_history_row preview = {0};
    question = (struct message){.type = MESSAGE_INBOX_READ, .inbox_read = {.with_previews = true}};
    answer = (struct message){
        .type = MESSAGE_INBOX,
        .inbox = {.rows = &row, .row_count = 1, .previews = &preview, .preview_count = 1}};
    assert_believed();
    preview.message = row.last;
    assert_believed();
    preview.message = number(8);
    assert_wrong("other than the newest");
    question.inbox_read.with_previews = false;
    assert_wrong("not requested");
    question.inbox_read.with_previews = true;
    answer.inbox.preview_count = 0;
    assert_wrong("not all of them");
}

static void events_and_values_have_their_limits(void **state)
{
    (void)state;
    static const uint8_t value[REGISTER_VALUE_MAX_BYTES + 1];
    static const struct message_sync_event events[2];
    question = (struct message){.type = MESSAGE_SYNC, .sync = {.limit = 1, .is_last = true}};
    answer = (struct message){.type = MESSAGE_SYNC_EVENTS,
                              .sync_events = {.events = events, .event_count = 1}};
    assert_believed();
    answer.sync_events.event_count++;
    assert_wrong("more rows");
    answer.sync_events.events = &(struct message_sync_event){.row = 1};
    answer.sync_events.event_count = 1;
    assert_wrong("a missing message");
    question = (struct message){.type = MESSAGE_REGISTER_READ};
    answer = (struct message){
        .type = MESSAGE_REGISTER_STATE,
        .register_state = {.is_set = true, .value = slice_of(value, sizeof(value))}};
    assert_wrong("an invalid value");
    answer.register_state.value.size--;
    assert_believed();
    answer.register_state.is_set = false;
    assert_wrong("an invalid value");
}

static void a_value_was_changed_only_by_a_change_and_to_a_later_revision(void **state)
{
    (void)state;
    question = (struct message){.type = MESSAGE_REGISTER_CHANGE, .register_change.revision = 7};
    answer = (struct message){.type = MESSAGE_REGISTER_STATE};
    for (uint64_t revision = 6; revision <= 7; revision++) {
        answer.register_state = (struct message_register_state){.revision = revision};
        assert_believed();
        answer.register_state.was_changed = true;
        assert_wrong("not requested");
    }
    answer.register_state.revision = 8;
    assert_believed();
    question = (struct message){.type = MESSAGE_REGISTER_READ};
    assert_wrong("not requested");
}

static struct message_wide_row wide_rows[2];

/* A row for each letter of `keys`, with a column for each of `columns`; '-' is a removal. */
static void wide_page(const char *keys, const char *columns, const char *next, bool backwards)
{
    static uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    for (; *columns != '\0'; columns++) {
        wide_column_write(&writer, &(struct wide_column){.kind = WIDE_LAST,
                                                         .name = slice_of(columns, 1),
                                                         .is_removed = *columns == '-'});
    }
    for (size_t i = 0; keys[i] != '\0'; i++) {
        wide_rows[i] = (struct message_wide_row){.key = slice_of(keys + i, 1),
                                                 .columns = writer_done(&writer)};
    }
    question = (struct message){.type = MESSAGE_WIDE_READ, .wide_read = {.backwards = backwards}};
    answer = (struct message){.type = MESSAGE_WIDE_PAGE,
                              .wide_page = {.rows = wide_rows,
                                            .row_count = (uint32_t)strlen(keys),
                                            .more = *next != '\0',
                                            .next = slice_of_text(next)}};
}

static void rows_and_their_columns_come_in_order_and_lead_on(void **state)
{
    (void)state;
    static const struct {
        const char *keys, *columns, *next;
        bool backwards;
        const char *problem;
    } cases[] = {
        {"ab", "xy", "b", false, NULL},
        {"ba", "xy", "a", true, NULL},
        {"", "", "a", true, NULL},
        {"aa", "x", "", false, "out of order"},
        {"aa", "x", "", true, "out of order"},
        {"ba", "x", "", false, "out of order"},
        {"ab", "x", "", true, "out of order"},
        {"ab", "x", "a", false, "no usable cursor"},
        {"ba", "x", "b", true, "no usable cursor"},
        {"a", "xx", "", false, "columns"},
        {"a", "yx", "", false, "columns"},
        {"a", "-", "", false, "columns"},
        {"a", "", "", false, "columns"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        wide_page(cases[i].keys, cases[i].columns, cases[i].next, cases[i].backwards);
        if (cases[i].problem == NULL) {
            assert_believed();
        } else {
            assert_wrong(cases[i].problem);
        }
    }
}

static void a_rows_key_is_neither_empty_nor_too_long(void **state)
{
    (void)state;
    static const uint8_t key[WIDE_KEY_MAX_BYTES + 1];
    wide_page("a", "x", "", false);
    wide_rows[0].key = slice_of(key, sizeof(key));
    assert_wrong("not requested");
    wide_rows[0].key.size--;
    assert_believed();
    wide_rows[0].key.size = 0;
    assert_wrong("not requested");
}

static void rows_stay_within_what_was_read_removed_or_changed(void **state)
{
    (void)state;
    static const struct {
        enum message_type type; /* from b to d, one row at most; or of b */
        const char *keys, *next, *problem;
    } cases[] = {
        {MESSAGE_WIDE_READ, "b", "c", NULL},
        {MESSAGE_WIDE_READ, "a", "", "not requested"},
        {MESSAGE_WIDE_READ, "d", "", "not requested"},
        {MESSAGE_WIDE_READ, "bc", "", "more rows"},
        {MESSAGE_WIDE_CLEAR, "", "c", NULL},
        {MESSAGE_WIDE_CLEAR, "b", "", "more rows"},
        {MESSAGE_WIDE_CLEAR, "", "a", "no usable cursor"},
        {MESSAGE_WIDE_CLEAR, "", "d", "no usable cursor"},
        {MESSAGE_WIDE_CHANGE, "b", "", NULL},
        {MESSAGE_WIDE_CHANGE, "c", "", "not requested"},
        {MESSAGE_WIDE_CHANGE, "bc", "", "more rows"},
        {MESSAGE_WIDE_CHANGE, "b", "b", "not requested"},
    };
    const struct slice b = slice_of_text("b"), d = slice_of_text("d");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        wide_page(cases[i].keys, "x", cases[i].next, false);
        question.type = cases[i].type;
        if (question.type == MESSAGE_WIDE_READ) {
            question.wide_read = (struct message_wide_read){.from = b, .to = d, .limit = 1};
        } else if (question.type == MESSAGE_WIDE_CLEAR) {
            question.wide_clear = (struct message_wide_clear){.from = b, .to = d, .stamp = 1};
        } else {
            question.wide_change = (struct message_wide_change){.key = b};
        }
        cases[i].problem == NULL ? assert_believed() : assert_wrong(cases[i].problem);
    }
    wide_page("a", "xy", "", false);
    answer.wide_page.was_changed = true;
    assert_wrong("a change that was not requested");
    answer.wide_page.was_changed = false;
    wide_rows[0].columns.size--;
    assert_wrong("columns");
}

static void a_flaw_is_found_behind_a_row_that_has_none(void **state)
{
    (void)state;
    const struct message_inbox_row rows[] = {{.last = number(9)}, {.last = number(7)}};
    struct message_history_row previews[] = {{.message = number(9)}, {.message = number(7)}};
    question = (struct message){.type = MESSAGE_INBOX_READ, .inbox_read.with_previews = true};
    answer = (struct message){.type = MESSAGE_INBOX, .inbox = {rows, 2, false, previews, 2}};
    assert_believed();
    previews[1] = previews[0];
    assert_wrong("other than the newest");

    const struct message_contact_row contacts[] = {{.rule = CONTACT_ASKS}, {.rule = CONTACT_UNSET}};
    question = (struct message){.type = MESSAGE_CONTACTS_READ};
    answer =
        (struct message){.type = MESSAGE_CONTACTS, .contacts = {.rows = contacts, .row_count = 2}};
    assert_wrong("an invalid contact");

    const struct message_sync_event events[] = {{.row = 1}, {.row = 2}};
    question = (struct message){.type = MESSAGE_SYNC};
    answer = (struct message){.type = MESSAGE_SYNC_EVENTS,
                              .sync_events = {.events = events, .event_count = 2, .row_count = 1}};
    assert_wrong("missing message");
    answer.sync_events.row_count = 2;
    assert_wrong("no positions");

    wide_page("ab", "x", "", false);
    wide_rows[1].columns.size = 0;
    assert_wrong("columns");
    wide_page("a", "xzy", "", false);
    assert_wrong("columns");
    wide_page("ab", "x", "", false);
    question.wide_read.to = slice_of_text("b");
    assert_wrong("not requested");
}

static void a_page_of_members_has_its_limit_and_leads_on(void **state)
{
    (void)state;
    const struct message_member_row rows[] = {{.user = number(1)}, {.user = number(2)}};
    question = (struct message){.type = MESSAGE_MEMBERS_READ, .members_read.limit = 1};
    answer = (struct message){.type = MESSAGE_MEMBERS, .members = {rows, 2, true}};
    assert_wrong("more rows");
    answer.members.row_count = 1;
    assert_believed();
    answer.members.row_count = 0;
    assert_wrong("no usable cursor");
}

enum page_kind { OF_MEMBERS, OF_INBOX, OF_ROWS, OF_CONTACTS, OF_EVENTS, PAGE_KINDS };

/* A page in its order, but for a last row that has the place `last`. */
static void page_of(enum page_kind kind, uint32_t count, uint32_t last)
{
    static struct message_member_row members[PAGE_MAX_ROWS + 1];
    static struct message_inbox_row entries[PAGE_MAX_ROWS + 1];
    static struct message_wide_row rows[PAGE_MAX_ROWS + 1];
    static struct message_contact_row contacts[PAGE_MAX_ROWS + 1];
    static struct message_sync_event events[SYNC_EVENTS_MAX + 1];
    static const enum message_type types[] = {MESSAGE_MEMBERS_READ, MESSAGE_INBOX_READ,
                                              MESSAGE_WIDE_READ, MESSAGE_CONTACTS_READ,
                                              MESSAGE_SYNC};
    wide_page("a", "x", "", false);
    for (uint32_t i = 0; i <= PAGE_MAX_ROWS; i++) {
        const uint32_t place = i + 1 == count ? last : i + 1;
        bytes_put_u32_be(members[i].user.bytes + 12, place);
        bytes_put_u32_be(entries[i].conversation.bytes + 12, ~place);
        rows[i] =
            (struct message_wide_row){slice_of(&members[i].user, ID_BYTES), wide_rows[0].columns};
        contacts[i].rule = CONTACT_UNSET + 1 + i % CONTACT_BLOCKED;
    }
    const struct message answers[] = {
        {.type = MESSAGE_MEMBERS, .members = {.rows = members, .row_count = count}},
        {.type = MESSAGE_INBOX, .inbox = {.rows = entries, .row_count = count}},
        {.type = MESSAGE_WIDE_PAGE, .wide_page = {.rows = rows, .row_count = count}},
        {.type = MESSAGE_CONTACTS, .contacts = {.rows = contacts, .row_count = count}},
        {.type = MESSAGE_SYNC_EVENTS,
         .sync_events = {.events = events, .event_count = count, .position_count = 1}}};
    memset(&question, 0, sizeof(question));
    question.type = types[kind];
    answer = answers[kind];
}

static void without_a_limit_a_page_may_be_full_and_is_in_order_up_to_its_last_row(void **state)
{
    (void)state;
    for (enum page_kind kind = 0; kind < PAGE_KINDS; kind++) {
        const uint32_t most = kind == OF_EVENTS ? SYNC_EVENTS_MAX : PAGE_MAX_ROWS;
        page_of(kind, most, most);
        assert_believed();
        page_of(kind, most + 1, most + 1);
        assert_wrong("more rows");
        for (uint32_t back = 1; back <= 2 && kind <= OF_ROWS; back++) {
            page_of(kind, most, most - back);
            assert_wrong("out of order");
        }
    }
}

static void no_page_leads_back_or_out_of_what_was_asked_for(void **state)
{
    (void)state;
    history(10, 1);
    answer.history.more = question.history_read.oldest_first = true;
    answer.history.next = messages[0].message;
    assert_believed();
    answer.history.next = question.history_read.before = number(9);
    assert_wrong("no usable cursor");
    page_of(OF_CONTACTS, 0, 0);
    question.contacts_read.after = number(2);
    answer.contacts.next = number(1);
    assert_believed();
    answer.contacts.more = true;
    assert_wrong("no usable cursor");
    wide_page("c", "x", "b", true);
    assert_believed();
    question.wide_read.from = slice_of_text("c");
    assert_wrong("no usable cursor");
    wide_page("b", "yx", "", false);
    question = (struct message){.type = MESSAGE_WIDE_CHANGE, .wide_change.key = slice_of_text("b")};
    assert_wrong("columns");
    wide_page("", "", "", false);
    question = (struct message){.type = MESSAGE_WIDE_CLEAR, .wide_clear.stamp = 1};
    answer.wide_page.was_changed = true;
    assert_wrong("a change that was not requested");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_has_at_most_the_rows_asked_for),
        cmocka_unit_test(a_page_is_in_the_order_asked_for),
        cmocka_unit_test(a_page_lies_within_its_bounds),
        cmocka_unit_test(a_page_that_is_not_the_last_says_where_the_next_begins),
        cmocka_unit_test(an_inbox_goes_on_where_it_was_left),
        cmocka_unit_test(a_member_has_the_id_of_the_name),
        cmocka_unit_test(a_conversation_is_the_one_asked_for),
        cmocka_unit_test(contacts_have_known_rules_and_lead_on),
        cmocka_unit_test(an_answer_is_of_the_kind_of_its_question),
        cmocka_unit_test(a_preview_is_the_newest_message_or_none),
        cmocka_unit_test(events_and_values_have_their_limits),
        cmocka_unit_test(a_value_was_changed_only_by_a_change_and_to_a_later_revision),
        cmocka_unit_test(rows_and_their_columns_come_in_order_and_lead_on),
        cmocka_unit_test(a_rows_key_is_neither_empty_nor_too_long),
        cmocka_unit_test(rows_stay_within_what_was_read_removed_or_changed),
        cmocka_unit_test(a_flaw_is_found_behind_a_row_that_has_none),
        cmocka_unit_test(a_page_of_members_has_its_limit_and_leads_on),
        cmocka_unit_test(without_a_limit_a_page_may_be_full_and_is_in_order_up_to_its_last_row),
        cmocka_unit_test(no_page_leads_back_or_out_of_what_was_asked_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
