/* Members, settings and contacts: a node is asked what the caller has said, all of it and once. */
#include "tests/unit/client/support/library_canned.h"

#include <ctype.h>

#include "base/bytes.h"
#include "proto/act.h"
#include "proto/act.h"

#define NAMES_MAX 2500u

/* Under the node's lock. */
static struct {
    char lines[4096];
    size_t name_bytes; /* of the members that are to come */
    unsigned members;
    unsigned refused_from; /* members; 0: none are */
} asked;

#define TEXT(slice) (int)(slice).size, (slice).size > 0 ? (const char *)(slice).data : ""
#define NOTE(...)                                                                                  \
    snprintf(asked.lines + strlen(asked.lines), sizeof asked.lines - strlen(asked.lines),          \
             __VA_ARGS__)

static void name_make(unsigned number, size_t bytes, char *out_name)
{
    snprintf(out_name, bytes + 1, "%0*u", (int)bytes, number);
}

static const char *where(const struct id *conversation)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    return id_equal(conversation, &garden) ? "garden" : "elsewhere";
}

static void members_note(const struct message_members_change *change)
{
    const char *kind = change->kind == ACT_ADD      ? "adds"
                       : change->kind == ACT_REMOVE ? "removes"
                                                    : "sets";
    NOTE("%.*s %s %u as %u in %s at %u;", TEXT(change->by), kind, change->member_count,
         change->role, where(&change->conversation), change->consistency);
    for (uint32_t i = 0; i < change->member_count; i++) {
        char name[NAME_MAX_BYTES + 1];
        name_make(asked.members++, asked.name_bytes, name);
        if (!slice_equal(change->members[i].name, slice_of_text(name))) {
            NOTE("not %s;", name);
        }
    }
}

static bool notes(struct fake_node *whose, const struct message *request, struct message *answer)
{
    static struct message_contact_row rows[2];
    const struct message_conversation_set *set = &request->conversation_set;
    const struct message_contact_set *contact = &request->contact_set;
    (void)whose;
    *answer = (struct message){.type = MESSAGE_STATUS};
    switch (request->type) {
    case MESSAGE_MEMBERS_CHANGE:
        if (asked.refused_from != 0 && asked.members >= asked.refused_from) {
            answer->status.error = ERR_NOT_ALLOWED;
        }
        members_note(&request->members_change);
        return true;
    case MESSAGE_CONVERSATION_SET:
        NOTE("%.*s in %s: title %d '%.*s', %u %u %u, %u s;", TEXT(set->by),
             where(&set->conversation), set->sets_title, TEXT(set->title), set->history,
             set->may_send, set->may_add, set->retention_s);
        return true;
    case MESSAGE_CONTACT_SET:
        NOTE("%.*s of '%.*s': %u;", TEXT(contact->user), TEXT(contact->other), contact->rule);
        return true;
    case MESSAGE_CONTACTS_READ:
        NOTE("%u after %u;", request->contacts_read.limit, request->contacts_read.after.bytes[0]);
        rows[0] = (struct message_contact_row){slice_of_text("eve"), CONTACT_BLOCKED};
        rows[1] = (struct message_contact_row){slice_of_text(""), CONTACT_ASKS};
        *answer = (struct message){
            .type = MESSAGE_CONTACTS,
            .contacts = {.rows = rows, .row_count = 2, .more = true, .next = {{8}}}};
        return true;
    default:
        return false;
    }
}

static int make(void **state)
{
    (void)state;
    memset(&asked, 0, sizeof asked);
    begin(FAKE_WELL, NULL);
    node->script = notes;
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    end();
    return 0;
}

static void comes_to(struct columba_future *future, enum columba_error_code code, const char *lines)
{
    char noted[sizeof asked.lines];
    assert_int_equal(finish(future), code);
    pthread_mutex_lock(&node->lock);
    memcpy(noted, asked.lines, sizeof noted);
    asked.lines[0] = '\0';
    asked.members = 0;
    pthread_mutex_unlock(&node->lock);
    assert_string_equal(noted, lines);
}

static struct columba_members_change by_ann(unsigned count, size_t name_bytes,
                                            unsigned refused_from)
{
    static char names[NAMES_MAX][NAME_MAX_BYTES + 1];
    static const char *members[NAMES_MAX];
    for (unsigned i = 0; i < count; i++) {
        name_make(i, name_bytes, names[i]);
        members[i] = names[i];
    }
    pthread_mutex_lock(&node->lock);
    asked.name_bytes = name_bytes;
    asked.refused_from = refused_from;
    pthread_mutex_unlock(&node->lock);
    return (struct columba_members_change){
        .by = "ann", .conversation = "garden", .members = members, .member_count = count};
}

static void members_come_go_and_have_roles(void **state)
{
    (void)state;
    const struct columba_call all = {.consistency = COLUMBA_CONSISTENCY_ALL};
    struct columba_members_change change = by_ann(2, 4, 0);
    comes_to(columba_members_add(client, &change, &all), COLUMBA_ERROR_OK,
             "ann adds 2 as 0 in garden at 5;");
    comes_to(columba_members_remove(client, &change, NULL), COLUMBA_ERROR_OK,
             "ann removes 2 as 0 in garden at 0;");
    comes_to(columba_members_set_role(client, &change, NULL), COLUMBA_ERROR_INVALID, "");
    change.by = NULL;
    change.role = COLUMBA_ROLE_MEMBER;
    comes_to(columba_members_set_role(client, &change, NULL), COLUMBA_ERROR_OK,
             " sets 2 as 1 in garden at 0;");
    change.role = COLUMBA_ROLE_OWNER;
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_OK,
             " adds 2 as 3 in garden at 0;");
    change.role++;
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_INVALID, "");
    change = by_ann(0, 4, 0);
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_INVALID, "");
}

static void many_members_go_in_several_requests_until_one_fails(void **state)
{
    (void)state;
    struct columba_members_change change = by_ann(998, 4, 0);
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_OK,
             "ann adds 997 as 0 in garden at 0;ann adds 1 as 0 in garden at 0;");
    change = by_ann(800, NAME_MAX_BYTES, 0);
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_OK,
             "ann adds 768 as 0 in garden at 0;ann adds 32 as 0 in garden at 0;");
    change = by_ann(NAMES_MAX, 4, 997);
    comes_to(columba_members_add(client, &change, NULL), COLUMBA_ERROR_NOT_ALLOWED,
             "ann adds 997 as 0 in garden at 0;ann adds 997 as 0 in garden at 0;");
}

#define SET(...)                                                                                   \
    columba_conversation_set(                                                                      \
        client, &(struct columba_conversation_change){.conversation = "garden", __VA_ARGS__},      \
        NULL)

static void what_is_not_set_stays_as_it_is(void **state)
{
    (void)state;
    comes_to(SET(.by = "ann", .title = "Roses", .history = COLUMBA_HISTORY_FROM_JOINING),
             COLUMBA_ERROR_OK, "ann in garden: title 1 'Roses', 2 0 0, 0 s;");
    comes_to(SET(.title = "", .may_send = COLUMBA_WHO_ADMINS), COLUMBA_ERROR_OK,
             " in garden: title 1 '', 0 2 0, 0 s;");
    comes_to(SET(.may_add = COLUMBA_WHO_ADMINS, .retention_s = COLUMBA_RETENTION_FOREVER),
             COLUMBA_ERROR_OK, " in garden: title 0 '', 0 0 2, 4294967295 s;");
    assert_int_equal(finish(SET(.retention_s = COLUMBA_LIFETIME_MAX_S)), COLUMBA_ERROR_OK);
    refused_as_invalid(SET(.retention_s = COLUMBA_LIFETIME_MAX_S + 1));
    refused_as_invalid(SET(.history = COLUMBA_HISTORY_FROM_JOINING + 1));
    refused_as_invalid(SET(.may_send = COLUMBA_WHO_ADMINS + 1));
    refused_as_invalid(SET(.may_add = COLUMBA_WHO_ADMINS + 1));
    refused_as_invalid(SET(.title = "two\nlines"));
    refused_as_invalid(SET(.by = ""));
    assert_int_equal(node->asked[MESSAGE_CONVERSATION_SET], 4);
}

static void a_rule_is_for_one_user_or_for_strangers(void **state)
{
    (void)state;
    comes_to(columba_contact_set(client, "ann", "eve", COLUMBA_CONTACT_BLOCKED, NULL),
             COLUMBA_ERROR_OK, "ann of 'eve': 3;");
    comes_to(columba_strangers_set(client, "ann", COLUMBA_CONTACT_ASKS, NULL), COLUMBA_ERROR_OK,
             "ann of '': 2;");
    /* A name that was left empty does not block everybody. */
    comes_to(columba_contact_set(client, "ann", "", COLUMBA_CONTACT_BLOCKED, NULL),
             COLUMBA_ERROR_INVALID, "");
    comes_to(columba_strangers_set(client, NULL, COLUMBA_CONTACT_ASKS, NULL), COLUMBA_ERROR_INVALID,
             "");
}

static void contacts_come_in_pages(void **state)
{
    (void)state;
    struct columba_contacts_read read = {.user = "ann", .after = {{7}}, .limit = 2};
    struct columba_future *future = columba_contacts(client, &read, NULL);
    done(future);
    const struct columba_contact_page *page = columba_future_contacts(future);
    assert_int_equal(page->count, 2);
    assert_string_equal(page->contacts[0].name, "eve");
    assert_int_equal(page->contacts[0].rule, COLUMBA_CONTACT_BLOCKED);
    assert_string_equal(page->contacts[1].name, "");
    assert_int_equal(page->contacts[1].rule, COLUMBA_CONTACT_ASKS);
    assert_true(page->more);
    assert_int_equal(page->next.bytes[0], 8);
    comes_to(future, COLUMBA_ERROR_OK, "2 after 7;");
    read.user = NULL;
    future = columba_contacts(client, &read, NULL);
    assert_null(columba_future_contacts(future));
    comes_to(future, COLUMBA_ERROR_INVALID, "");
}

static void members_come_in_as_many_requests_as_their_number_and_names_take(void **state)
{
    (void)state;
    static const char *names[COLUMBA_MEMBERS_MAX + 1];
    const size_t fitting = WRITE_MAX_BYTES / 2 / COLUMBA_NAME_MAX_BYTES;
    const struct {
        size_t count, name_bytes, requests;
        enum columba_kind kind; /* it is the node's to judge where it sees them all */
    } cases[] = {{fitting, COLUMBA_NAME_MAX_BYTES, 1, COLUMBA_KIND_BY_MEMBERS},
                 {ACT_SUBJECTS_MAX - 1, 1, 1, COLUMBA_KIND_BY_MEMBERS},
                 {ACT_SUBJECTS_MAX, 1, 2, COLUMBA_KIND_DIRECT}};
    struct columba_conversation_new create = {.name = "garden", .members = names};
    begin(FAKE_WELL, NULL);
    for (size_t i = 0; i < 3; i++) {
        const char *name = letters(cases[i].name_bytes);
        for (size_t k = 0; k <= COLUMBA_MEMBERS_MAX; k++) {
            names[k] = name;
        }
        create.member_count = cases[i].count;
        node->asked[MESSAGE_CONVERSATION_CREATE] = 0;
        assert_int_equal(finish(columba_conversation_create(client, &create, NULL)),
                         COLUMBA_ERROR_OK);
        assert_int_equal(node->asked[MESSAGE_CONVERSATION_CREATE], cases[i].requests);
        assert_int_equal(last_asked(MESSAGE_CONVERSATION_CREATE).conversation_create.kind,
                         cases[i].kind);
    }
    letters(COLUMBA_NAME_MAX_BYTES);
    create.member_count = fitting + 1;
    assert_int_equal(finish(columba_conversation_create(client, &create, NULL)), COLUMBA_ERROR_OK);
    assert_int_equal(last_asked(MESSAGE_CONVERSATION_CREATE).conversation_create.member_count, 1);
    /* The most there may be get as far as their names. */
    names[0] = "";
    create.member_count = COLUMBA_MEMBERS_MAX;
    ends(columba_conversation_create(client, &create, NULL), COLUMBA_ERROR_INVALID, "is missing");
    create.member_count++;
    ends(columba_conversation_create(client, &create, NULL), COLUMBA_ERROR_TOO_LARGE,
         "repeat the call for more");
    end();
}

/* A letter for each member: nothing has come to them, it was delivered, they have read it; or, in
 * capitals, the page ends behind that one. Members beyond the letters are like the last one. */
static const char *readers;
static _Atomic uint32_t reader_count;
static struct id receipted;

static bool readers_script(struct fake_node *its, const struct message *request,
                           struct message *answer)
{
    static struct message_member_row rows[PAGE_MAX_ROWS];
    (void)its;
    if (request->type != MESSAGE_MEMBERS_READ) {
        return false;
    }
    uint32_t at = bytes_get_u32_be(request->members_read.after.bytes), count = 0;
    for (bool goes_on = true; goes_on && at < reader_count && count < PAGE_MAX_ROWS; count++) {
        const char letter = readers[at < strlen(readers) ? at : strlen(readers) - 1];
        rows[count] = (struct message_member_row){
            .delivered_up_to = tolower(letter) != 'n' ? receipted : (struct id){{0}},
            .read_up_to = tolower(letter) == 'r' ? receipted : (struct id){{0}}};
        bytes_put_u32_be(rows[count].user.bytes, ++at);
        goes_on = islower(letter);
    }
    *answer =
        (struct message){.type = MESSAGE_MEMBERS,
                         .members = {.rows = rows, .row_count = count, .more = at < reader_count}};
    return true;
}

static struct columba_future *receipts_of(const char *whose, uint32_t count,
                                          const struct columba_id *message)
{
    pthread_mutex_lock(&node->lock);
    strcpy(node->inbox_names[0], "garden");
    node->inbox_count = 1;
    readers = whose;
    reader_count = count;
    node->script = readers_script;
    pthread_mutex_unlock(&node->lock);
    return columba_receipts(client, "garden", message, NULL);
}

static void receipts_count_the_members_of_all_pages(void **state)
{
    (void)state;
    static const struct {
        const char *readers;
        size_t delivered, read;
        enum columba_receipt_status status;
    } cases[] = {{"", 0, 0, COLUMBA_RECEIPT_SENT},
                 {"rDn", 2, 1, COLUMBA_RECEIPT_SENT},
                 {"Rd", 2, 1, COLUMBA_RECEIPT_DELIVERED},
                 {"rr", 2, 2, COLUMBA_RECEIPT_READ}};
    const struct columba_id id = columba_message_id_make(5000, 0, "alice");
    const struct id garden = id_from(columba_conversation_id("garden")),
                    later = id_from(columba_message_id_make(6000, 0, "alice"));
    receipted = id_from(id);
    begin(FAKE_WELL, NULL);
    assert_int_equal(finish(receipts_of("", 0, NULL)), COLUMBA_ERROR_UNKNOWN_MESSAGE);
    for (size_t i = 0; i < 4; i++) {
        if (i < 2) { /* the first is about the newest */
            fake_tell(node, &garden, i == 0 ? &receipted : &later, slice_of_text("hello"));
        }
        const uint32_t count = (uint32_t)strlen(cases[i].readers);
        struct columba_future *future =
            done(receipts_of(cases[i].readers, count, i > 0 ? &id : NULL));
        const struct columba_receipt_list *list = columba_future_receipts(future);
        assert_memory_equal(&list->message, &id, ID_BYTES);
        assert_int_equal(list->status, cases[i].status);
        assert_true(list->count == count && list->delivered == cases[i].delivered &&
                    list->read == cases[i].read);
        assert_true(count == 0 || list->receipts[0].status == COLUMBA_RECEIPT_READ);
        columba_future_destroy(future);
    }
    end();
}

static void a_channel_has_no_receipts_whatever_its_row_says(void **state)
{
    (void)state;
    static char pages[FANOUT_MEMBERS_MAX + 2];
    const struct id garden = id_from(columba_conversation_id("garden"));
    receipted = id_from(columba_message_id_make(5000, 0, "alice"));
    begin(FAKE_WELL, NULL);
    fake_tell(node, &garden, &receipted, slice_of_text("hello"));
    memset(pages, 'n', FANOUT_MEMBERS_MAX - 1);
    strcat(pages, "N");
    assert_int_equal(finish(receipts_of(pages, FANOUT_MEMBERS_MAX + 1, NULL)), COLUMBA_ERROR_OK);
    ends(receipts_of(pages, FANOUT_MEMBERS_MAX + 2, NULL), COLUMBA_ERROR_TOO_LARGE, "(channel)");
    answer_with(MESSAGE_CONVERSATION_GET,
                (struct message){.type = MESSAGE_CONVERSATION,
                                 .conversation = {.conversation = garden, .is_channel = true}});
    ends(columba_receipts(client, "garden", NULL, NULL), COLUMBA_ERROR_TOO_LARGE, "(channel)");
    end();
}

static void devices_and_presence_are_told_as_the_node_has_them(void **state)
{
    (void)state;
    const struct message_device rows[] = {{.name = slice_of_text("phone"), .is_online = true},
                                          {.name = slice_of_text("pad"), .seen_ms = LARGE(7)}};
    begin(FAKE_WELL, NULL);
    answer_with(MESSAGE_DEVICES_READ, (struct message){.type = MESSAGE_DEVICES,
                                                       .devices = {.rows = rows, .row_count = 2}});
    answer_with(MESSAGE_PRESENCE_READ,
                (struct message){.type = MESSAGE_PRESENCE, .presence = {true, LARGE(9)}});
    struct columba_future *future = done(columba_devices(client, "alice", NULL));
    const struct columba_device_list *list = columba_future_devices(future);
    assert_true(list->count == 2 && list->devices[0].is_online &&
                list->devices[1].last_seen_ms == LARGE(7));
    assert_string_equal(list->devices[1].name, "pad");
    assert_true(!list->devices[1].is_online && list->devices[0].last_seen_ms == 0);
    columba_future_destroy(future);
    future = done(columba_presence_get(client, "alice", NULL));
    assert_true(columba_future_presence(future)->is_online &&
                columba_future_presence(future)->last_seen_ms == LARGE(9));
    columba_future_destroy(future);
    end();
}

static void a_conversation_and_its_members_are_told_as_the_node_has_them(void **state)
{
    (void)state;
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct message_member_row row = {{{1}},    {0},  {{2}}, {{3}}, COLUMBA_ROLE_ADMIN,
                                           LARGE(4), false};
    begin(FAKE_WELL, NULL);
    for (uint32_t i = 0; i < 3; i++) {
        const struct message_conversation its =
            OF(message_conversation, garden, slice_of_text("garden"), .kind = 3,
               .created_at_ms = LARGE(4), .membership_version = LARGE(5), .is_channel = i == 0,
               .title = slice_of_text("Roses"), .history = 1 + (i == 0), .may_send = 1 + (i == 1),
               .may_add = 1 + (i == 2), .retention_s = 6);
        answer_with(MESSAGE_CONVERSATION_GET,
                    (struct message){.type = MESSAGE_CONVERSATION, .conversation = its});
        struct columba_future *future = done(columba_conversation_get(client, "garden", NULL));
        const struct columba_conversation *it = columba_future_conversation(future);
        assert_memory_equal(&it->id, &garden, ID_BYTES);
        assert_true(!strcmp(it->name, "garden") && !strcmp(it->title, "Roses") && it->kind == 3 &&
                    it->created_at_ms == LARGE(4) && it->membership_version == LARGE(5) &&
                    it->retention_s == 6);
        assert_true(it->is_channel == its.is_channel && it->history == its.history &&
                    it->may_send == its.may_send && it->may_add == its.may_add);
        assert_true(!columba_future_cas(future) && !columba_future_identity(future));
        columba_future_destroy(future);
    }
    answer_with(MESSAGE_MEMBERS_READ,
                (struct message){.type = MESSAGE_MEMBERS, .members = {&row, 1, true}});
    struct columba_future *future = done(
        columba_members(client, &(struct columba_members_read){.conversation = "garden"}, NULL));
    const struct columba_member *it = columba_future_members(future)->members;
    assert_true(columba_future_members(future)->more && it->user.bytes[0] == 1 &&
                it->delivered_up_to.bytes[0] == 2 && it->read_up_to.bytes[0] == 3 &&
                it->role == COLUMBA_ROLE_ADMIN && it->joined_at_ms == LARGE(4));
    columba_future_destroy(future);
    end();
}

static void a_recipient_is_who_was_there_or_has_got_it_and_did_not_send_it(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(5000, 0, "alice"),
                            later = columba_message_id_make(5000, 1, "alice");
    const struct id garden = id_from(columba_conversation_id("garden"));
    const struct {
        const char *name;
        uint64_t joined_at_ms;
        bool has_got_it;
        size_t count;
    } cases[] = {{"alice", 0, true, 0},
                 {"bob", 5000, false, 1},
                 {"bob", 5001, false, 0},
                 {"bob", 5001, true, 1}};
    receipted = id_from(id);
    begin(FAKE_WELL, NULL);
    fake_tell(node, &garden, &receipted, slice_of_text("hello"));
    ends(receipts_of("", 0, &later), COLUMBA_ERROR_UNKNOWN_MESSAGE,
         error_text(ERR_UNKNOWN_MESSAGE));
    for (size_t i = 0; i < 4; i++) {
        const struct message_member_row rows[] = {
            {id_from(columba_user_id(cases[i].name)), slice_of_text(cases[i].name),
             cases[i].has_got_it ? receipted : (struct id){{0}},
             .joined_at_ms = cases[i].joined_at_ms},
            {.user = {{0xff, 0xff}}}};
        answer_with(MESSAGE_MEMBERS_READ,
                    (struct message){.type = MESSAGE_MEMBERS, .members = {rows, 2, false}});
        struct columba_future *future = done(columba_receipts(client, "garden", &id, NULL));
        const struct columba_receipt_list *list = columba_future_receipts(future);
        assert_int_equal(list->count, cases[i].count + 1);
        assert_memory_equal(&list->receipts->user, &rows[1 - cases[i].count].user, ID_BYTES);
        assert_string_equal(list->receipts->name, cases[i].count > 0 ? "bob" : "");
        columba_future_destroy(future);
    }
    end();
}

/* The node's limit is 1,024. */
static void the_kind_of_a_large_conversation_is_judged_by_all_its_people(void **state)
{
    const struct {
        unsigned count;
        const char *by;
        enum columba_kind given, kind;
    } cases[] = {{1024, "0007", 0, COLUMBA_KIND_GROUP},
                 {1024, "ann", 0, COLUMBA_KIND_BROADCAST},
                 {1025, NULL, COLUMBA_KIND_GROUP, COLUMBA_KIND_GROUP}};
    make(state);
    for (size_t i = 0; i < 3; i++) {
        const struct columba_conversation_new create =
            OF(columba_conversation_new, 0, "garden", by_ann(cases[i].count, 4, 0).members,
               cases[i].count, cases[i].given, .by = cases[i].by);
        comes_to(columba_conversation_create(client, &create, NULL), COLUMBA_ERROR_OK, "");
        assert_int_equal(last_asked(MESSAGE_CONVERSATION_CREATE).conversation_create.kind,
                         cases[i].kind);
    }
    end();
}

static void each_member_has_marks_of_their_own_which_count_for_earlier_messages_too(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(5000, 0, "alice");
    const struct id garden = id_from(columba_conversation_id("garden")),
                    earlier = id_from(columba_message_id_make(4000, 0, "bob")),
                    later = id_from(columba_message_id_make(6000, 0, "bob"));
    const struct message_member_row rows[] = {{{{1}}, {0}, earlier, earlier, 1, 11, false},
                                              {{{2}}, {0}, later, earlier, 2, 5500, false},
                                              {{{3}}, {0}, later, later, 3, 33, false},
                                              {{{4}}, {0}, earlier, earlier, 1, 5500, false}};
    receipted = id_from(id);
    begin(FAKE_WELL, NULL);
    fake_tell(node, &garden, &receipted, slice_of_text("hello"));
    answer_with(MESSAGE_CONVERSATION_GET, (struct message){.type = MESSAGE_CONVERSATION,
                                                           .conversation.conversation = garden});
    answer_with(MESSAGE_MEMBERS_READ,
                (struct message){.type = MESSAGE_MEMBERS, .members = {rows, 4, false}});
    struct columba_future *receipts = done(columba_receipts(client, "garden", &id, NULL));
    struct columba_future *members = done(
        columba_members(client, &(struct columba_members_read){.conversation = "garden"}, NULL));
    assert_true(columba_future_receipts(receipts)->count == 3 &&
                !columba_future_members(members)->more);
    for (unsigned i = 0; i < 3; i++) {
        const struct columba_member *it = &columba_future_members(members)->members[i];
        assert_int_equal(columba_future_receipts(receipts)->receipts[i].status,
                         COLUMBA_RECEIPT_SENT + i);
        assert_true(it->role == rows[i].role && it->joined_at_ms == rows[i].joined_at_ms);
    }
    columba_future_destroy(receipts);
    columba_future_destroy(members);
    end();
}

static void names_are_counted_by_their_own_length_in_each_request(void **state)
{
    (void)state;
    static const char *names[1800];
    begin_unconnected(FAKE_WELL, NULL);
    for (size_t i = 0; i < 1800; i++) {
        names[i] = i < 1000 ? "b" : letters(COLUMBA_NAME_MAX_BYTES);
    }
    ends(columba_conversation_create(client,
                                     &(struct columba_conversation_new){.name = "garden",
                                                                        .members = names,
                                                                        .member_count = 1800,
                                                                        .by = "c",
                                                                        .created_at_ms = 7},
                                     NULL),
         COLUMBA_ERROR_OK, "");
    const struct message_conversation_create last =
        last_asked(MESSAGE_CONVERSATION_CREATE).conversation_create;
    assert_true(last.member_count == 33 && last.by.size == 1 && last.created_at_ms == 7 &&
                last.kind == COLUMBA_KIND_GROUP);
    ends(columba_members_remove(client,
                                &(struct columba_members_change){.conversation = "garden",
                                                                 .members = names,
                                                                 .member_count = 1800},
                                NULL),
         COLUMBA_ERROR_OK, "");
    assert_int_equal(last_asked(MESSAGE_MEMBERS_CHANGE).members_change.member_count, 33);
    end();
}

static void the_clusters_own_limit_makes_a_broadcast_also_of_the_first_call(void **state)
{
    (void)state;
    node = fake_prepare(FAKE_WELL);
    node->fanout_members_max = 1000;
    fake_begin(node);
    client = client_to(node->port, NULL);
    const struct columba_conversation_new create = {
        .name = "garden", .members = by_ann(1001, 4, 0).members, .member_count = 1001};
    ends(columba_conversation_create(client, &create, NULL), COLUMBA_ERROR_OK, "");
    assert_int_equal(last_asked(MESSAGE_CONVERSATION_CREATE).conversation_create.kind,
                     COLUMBA_KIND_BROADCAST);
    end();
}

static void only_two_names_that_differ_have_a_direct_conversation(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    memset(name, '#', sizeof(name));
    assert_false(columba_direct_name("a\n", "b", name) || columba_direct_name("a", "b\n", name));
    assert_true(name[0] == '#' && columba_direct_name("anna", "ann", name));
    assert_string_equal(name, "direct:ann,anna");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(members_come_go_and_have_roles, make, destroy),
        cmocka_unit_test_setup_teardown(many_members_go_in_several_requests_until_one_fails, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(what_is_not_set_stays_as_it_is, make, destroy),
        cmocka_unit_test_setup_teardown(a_rule_is_for_one_user_or_for_strangers, make, destroy),
        cmocka_unit_test_setup_teardown(contacts_come_in_pages, make, destroy),
        cmocka_unit_test(members_come_in_as_many_requests_as_their_number_and_names_take),
        cmocka_unit_test(receipts_count_the_members_of_all_pages),
        cmocka_unit_test(a_channel_has_no_receipts_whatever_its_row_says),
        cmocka_unit_test(devices_and_presence_are_told_as_the_node_has_them),
        cmocka_unit_test(a_conversation_and_its_members_are_told_as_the_node_has_them),
        cmocka_unit_test(a_recipient_is_who_was_there_or_has_got_it_and_did_not_send_it),
        cmocka_unit_test(the_kind_of_a_large_conversation_is_judged_by_all_its_people),
        cmocka_unit_test(each_member_has_marks_of_their_own_which_count_for_earlier_messages_too),
        cmocka_unit_test(names_are_counted_by_their_own_length_in_each_request),
        cmocka_unit_test(the_clusters_own_limit_makes_a_broadcast_also_of_the_first_call),
        cmocka_unit_test(only_two_names_that_differ_have_a_direct_conversation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
