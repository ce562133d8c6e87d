/*
 * Part of test_programs: import --live, and its verdict on what no true node does. Time passes
 * whenever all devices have asked in vain, so the wait for stragglers takes no time.
 */
#include "commands_world.h"

#include "tools/columba/import_export/live_devices.h"

#define USERS_MAX 260u
#define SENT_MAX 100u

/* What the node does with a message is its text. Users are u0, u1, …, conversations a and b. */
#define LOST "l"
#define TWICE "t"   /* the second time in another conversation, or the library would know it */
#define TO_ALL "o"  /* to outsiders too */
#define LATE "w"    /* to u1 only 40 s after the one before */
#define READ "r"    /* likewise, with an event that is no message */
#define TRAILED "e" /* 2 s later comes one that nobody has sent */

struct sent {
    struct id message;
    unsigned conversation; /* 2: of no log */
    unsigned sender;
    bool is_marker;
    unsigned receivers; /* a bit each */
    uint64_t due_ms;
};

static struct replay {
    unsigned listeners; /* a bit each */
    unsigned miscounted;
    bool forgets;        /* where a device was, when it comes back */
    uint64_t opening_ms; /* a device is complete so long after the one before */
    uint64_t begin_ms;
    uint32_t refused_type;
    unsigned spared, refusals;
    enum columba_error refusal;

    struct sent sent[SENT_MAX];
    unsigned sent_count;
    char texts[SENT_MAX];
    unsigned members[2];
    unsigned idle, unlinked, marks;
    struct user {
        struct id device, markers[2];
        uint64_t session, place;
        unsigned sessions, goodbyes;
        bool had_cursor;
    } users[USERS_MAX];
} replay;

static const char *const conversations[] = {"a", "b", "garden"};
static char user_names[USERS_MAX][8];
static struct id user_ids[USERS_MAX];

static unsigned user_of(struct id id)
{
    unsigned user = 0;
    while (user + 1 < USERS_MAX && !id_equal(&user_ids[user], &id)) {
        user++;
    }
    return user;
}

static struct id conversation_id(unsigned conversation)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(conversations[conversation]));
}

static void send_take(const struct message_send *send)
{
    struct content content;
    if (content_decode(send->content, &content) != COLUMBA_OK || replay.sent_count + 2 > SENT_MAX) {
        abort();
    }
    const char text = (char)content.body.data[0];
    const uint64_t before_ms = replay.sent_count ? replay.sent[replay.sent_count - 1].due_ms : 0;
    struct sent sent = {.message = send->message,
                        .conversation = is_conversation(&send->conversation, "b"),
                        .sender = user_of(id_of_name(ID_USER, content.sender)),
                        .due_ms = before_ms > inside.now_ms ? before_ms : inside.now_ms};
    sent.receivers = text == *LOST ? 0 : text == *TO_ALL ? ~0u : replay.members[sent.conversation];
    sent.due_ms += text == *LATE || text == *READ ? 40000 : 0;
    replay.texts[strlen(replay.texts)] = text;
    replay.sent[replay.sent_count++] = sent;
    if (text == *TWICE || text == *TRAILED || text == *READ) {
        sent.is_marker = text == *READ;
        sent.conversation = 2;
        sent.due_ms += text == *TRAILED ? 2000 : 0;
        sent.message.bytes[5] ^= text == *TRAILED;
        replay.sent[replay.sent_count++] = sent;
    }
    replay.idle = 0;
}

static void device_note(struct user *user, const struct message_sync *sync)
{
    if (sync->position_count > 0) {
        user->place = sync->positions[0].sequence;
    }
    if (sync->session > user->session) {
        user->session = sync->session;
        user->sessions++;
        user->had_cursor = sync->has_cursor;
        user->place = replay.forgets ? 0 : user->place;
    }
    user->device = sync->device;
    user->goodbyes += sync->is_last;
}

static struct message sync_answer(const struct message_sync *sync)
{
    static struct message_position here;
    static struct message_sync_event events[SENT_MAX];
    static struct message_history_row rows[SENT_MAX];
    const unsigned user = user_of(sync->user), bit = 1u << user % 32;
    uint32_t count = 0;
    device_note(&replay.users[user], sync);
    uint64_t at = replay.users[user].place;
    for (; at < replay.sent_count; at++) {
        const struct sent *sent = &replay.sent[at];
        const bool is_made_up = sent->conversation == 2;
        if (sent->due_ms > inside.now_ms && (user == 1 || is_made_up)) {
            break;
        }
        rows[count] = fake_history_row(fake_row_of(node, &(sent - is_made_up)->message));
        rows[count].message = sent->message;
        events[count] = (struct message_sync_event){
            .kind = sent->is_marker ? HAPPENED_MARKER : HAPPENED_MESSAGE,
            .conversation = conversation_id(sent->conversation),
            .message = sent->message,
            .row = count + 1};
        count += (sent->receivers & bit) != 0;
    }
    replay.idle = count == 0 ? replay.idle | bit : 0;
    if (replay.idle == replay.listeners) {
        replay.idle = 0;
        inside.now_ms += 500;
    }
    here = (struct message_position){.host = {{1}}, .incarnation = 1, .sequence = at};
    return (struct message){
        .type = MESSAGE_SYNC_EVENTS,
        .sync_events = {.positions = &here,
                        .position_count = 1,
                        .events = events,
                        .event_count = count,
                        .rows = rows,
                        .row_count = count,
                        .is_complete =
                            inside.now_ms >= replay.begin_ms + user * replay.opening_ms}};
}

enum { B_WRONG = 1, B_AT_LEAST = 2, B_UNKNOWN = 4 };

/* One of no log on the first page, a and b on the second. */
static struct message inbox_answer(const struct message_inbox_read *read)
{
    static struct message_inbox_row rows[3];
    const unsigned user = user_of(read->user);
    const bool is_first = id_is_zero(&read->after);
    for (unsigned c = 0; c < 3; c++) {
        rows[c] = (struct message_inbox_row){.conversation = conversation_id(c),
                                             .last = {{c == 2 ? 9 : (uint8_t)(2 - c)}},
                                             .has_unread = true};
    }
    for (const struct sent *sent = replay.sent; sent < replay.sent + replay.sent_count; sent++) {
        rows[sent->conversation].unread +=
            sent->sender != user &&
            id_compare(&sent->message, &replay.users[user].markers[sent->conversation % 2]) > 0;
    }
    rows[1].unread += replay.miscounted ? 7 : 0;
    rows[1].unread_is_at_least = replay.miscounted == B_AT_LEAST;
    rows[1].has_unread = replay.miscounted != B_UNKNOWN;
    return (struct message){
        .type = MESSAGE_INBOX,
        .inbox = {.rows = is_first ? rows + 2 : rows, .row_count = 2 - is_first, .more = is_first}};
}

static void mark_take(const struct message_mark_read *mark)
{
    struct id *marker =
        &replay.users[user_of(mark->user)].markers[is_conversation(&mark->conversation, "b")];
    replay.marks++;
    if (id_compare(&mark->up_to, marker) > 0) {
        *marker = mark->up_to;
    }
}

static bool replay_answer(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    const struct message_conversation_create *create = &request->conversation_create;

    if (request->type == replay.refused_type && replay.refusals > 0 &&
        fake->asked[request->type] > replay.spared) {
        replay.refusals--;
        return refuse(answer, replay.refusal);
    }
    if (request->type == MESSAGE_CONVERSATION_CREATE) {
        for (uint32_t i = 0; i < create->member_count; i++) {
            replay.members[create->name.data[0] == 'b'] |=
                1u << user_of(id_of_name(ID_USER, create->members[i].name));
        }
    } else if (request->type == MESSAGE_SEND) {
        send_take(&request->send);
    } else if (request->type == MESSAGE_MARK_READ) {
        mark_take(&request->mark_read);
    } else if (request->type == MESSAGE_DEVICE_UNLINK) {
        const unsigned user = user_of(request->device_unlink.user);
        replay.unlinked |=
            (unsigned)id_equal(&replay.users[user].device, &request->device_unlink.device) << user;
    } else if (request->type == MESSAGE_SYNC && replay.unlinked != 0) {
        return refuse(answer, ERR_UNLINKED);
    } else if (request->type == MESSAGE_SYNC) {
        *answer = sync_answer(&request->sync);
    } else if (request->type == MESSAGE_INBOX_READ) {
        *answer = inbox_answer(&request->inbox_read);
    }
    return request->type == MESSAGE_SYNC || request->type == MESSAGE_INBOX_READ;
}

/* A node of its own for each replay: one that has failed may have left requests under way. */
static void node_renew(const struct replay *how)
{
    commands_end(NULL);
    replay = *how;
    replay.listeners = how->listeners ? how->listeners : 7;
    for (unsigned i = 0; i < USERS_MAX && id_is_zero(&user_ids[i]); i++) {
        snprintf(user_names[i], sizeof(user_names[i]), "u%u", i);
        user_ids[i] = id_of_name(ID_USER, slice_of_text(user_names[i]));
    }
    commands_begin(NULL);
    LOCKED(replay.begin_ms = inside.now_ms);
    conversation_name("a");
    conversation_name("b");
    node->script = replay_answer;
}

/* A letter is a message: in turn by u0 in a, with u1, and by u1 in b, with u2. */
static void replay_prepare(const char *texts, const struct replay *how)
{
    node_renew(how);
    file_add("log", "{`conversation`:`a`,`members`:[`u0`,`u1`]}\n{`conversation`:`b`,`members`:"
                    "[`u1`,{`name`:`u2`,`read_up_to`:`0fffffff-ffff-7000-8000-000000000001`}]}\n");
    for (unsigned i = 0; texts[i]; i++) {
        log_add(conversations[i % 2], user_names[i % 2], i % 2 ? i : 1000 + i,
                (char[]){texts[i], '\0'});
    }
}

static struct replay replay_seen(void)
{
    struct replay seen;
    LOCKED(seen = replay);
    return seen;
}

#define VERDICT(again, repeated, missing, extra, wrong)                                            \
    "`again`:" #again ",`repeated`:" #repeated ",`missing`:" #missing ",`extra`:" #extra           \
    ",`unread_wrong`:" #wrong "}"
#define ALL_WELL VERDICT(0, 0, 0, 0, 0)

static void each_thing_that_a_node_does_wrong_is_counted_and_fails_a_replay(void **state)
{
    (void)state;
    static const struct {
        const char *texts;
        unsigned miscounted;
        const char *verdict;
    } rows[] = {
        {"", 0, ALL_WELL},
        {READ "xxx", 0, ALL_WELL},
        {"xx" LATE LATE, 0, ALL_WELL},
        {"xxxx", B_AT_LEAST, ALL_WELL},
        {"xxxx", B_UNKNOWN, ALL_WELL},
        {"xxxx", B_WRONG, VERDICT(0, 0, 0, 0, 2)},
        {"x" LOST "xx", 0, VERDICT(0, 0, 2, 0, 0)},
        {TWICE "xx" TWICE, 0, VERDICT(0, 4, 0, 0, 0)},
        {TO_ALL "x", 0, VERDICT(0, 0, 0, 1, 0)},
        {"x" TRAILED, 0, VERDICT(0, 0, 0, 2, 0)},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        replay_prepare(rows[i].texts, &(struct replay){.miscounted = rows[i].miscounted});
        ended(command("import log --live --format json"),
              strcmp(rows[i].verdict, ALL_WELL) == 0 ? 0 : 2, rows[i].verdict);
        assert_int_equal(replay_seen().unlinked, 7);
    }
    replay_prepare(LOST TWICE TWICE TO_ALL, &(struct replay){0});
    inside.is_terminal = true;
    ended(command("import log --live"), 2,
          "2 missing, 1 unexpected, 4 duplicated; 0 unread counts are wrong");
    assert_non_null(
        strstr(inside.out, "4 messages in 2 conversations, delivered to 3 devices in "));
    assert_true(strstr(inside.err, "#] 3/3 ") && strstr(inside.err, " ] 0/4 "));
    assert_string_equal(inside.err + strlen(inside.err) - 4, "\r\033[K");
}

static void what_comes_again_in_another_session_is_counted_apart(void **state)
{
    (void)state;
    replay_prepare("xxxxx", &(struct replay){.forgets = true, .members = {1}});
    /* Within a millisecond, two clients' ids have no order. */
    ended(command("send --from u0 --to a --id 018bcff8-ccd8-7800-803d-f5d84369a476 before"), 0, "");
    ended(command("import log --live --format json"), 2, VERDICT(1, 0, 0, 1, 0));
}

static void a_replay_has_the_order_of_the_file_and_users_read_now_and_then(void **state)
{
    (void)state;
    const char texts[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    replay_prepare(texts, &(struct replay){0});
    ended(command("import log --live --format json"), 0, "`events`:72,`departures`:1,");
    const struct replay seen = replay_seen();
    assert_string_equal(seen.texts, texts);
    assert_true(seen.members[0] == 3 && seen.members[1] == 6);
    assert_int_equal(node->asked[MESSAGE_HISTORY_READ], 4); /* each has read what was there */
    assert_int_equal(seen.marks, 5);                        /* with each sixteenth */

    replay_prepare("xxxx", &(struct replay){.listeners = 5});
    ended(command("import log --live --devices 2 --format json"), 0, ALL_WELL);
    assert_true(inside.now_ms - replay_seen().begin_ms < 45000); /* nothing more was waited for */
    replay_prepare("xxxx", &(struct replay){.listeners = 5, .miscounted = B_WRONG});
    ended(command("import log --live --devices 2 --format json"), 2, VERDICT(0, 0, 0, 0, 1));
    assert_non_null(strstr(inside.err, "u2 has "));
    assert_int_equal(replay_seen().unlinked, 5);
    assert_false(id_equal(&seen.users[0].device, &replay_seen().users[0].device));
}

static void a_replay_outlasts_what_passes_and_has_no_verdict_after_anything_else(void **state)
{
    (void)state;
    static const struct {
        uint32_t type;
        enum columba_error error;
        unsigned times;
        const char *said; /* NULL: all is well */
    } rows[] = {
        {MESSAGE_SEND, ERR_RATE_LIMITED, 9, NULL},
        {MESSAGE_MARK_READ, ERR_RATE_LIMITED, 9, NULL},
        {MESSAGE_SYNC, ERR_INVALID, 3, NULL},
        {MESSAGE_DEVICE_UNLINK, ERR_NOT_FOUND, 1, NULL},
        {MESSAGE_SEND, ERR_UNKNOWN_MESSAGE, 1, "sending: UNKNOWN_MESSAGE"},
        {MESSAGE_MARK_READ, ERR_INVALID, 1, "marking as read: INVALID"},
        {MESSAGE_SYNC, ERR_UNLINKED, 1, "u0: UNLINKED"},
        {MESSAGE_INBOX_READ, ERR_INVALID, 1, "reading an inbox: INVALID"},
        {MESSAGE_DEVICE_UNLINK, ERR_INVALID, 1, "unlinking a device: INVALID"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        replay_prepare("xxxx", &(struct replay){.refused_type = rows[i].type,
                                                .refusal = rows[i].error,
                                                .refusals = rows[i].times});
        ended(command("import log --live --format json"), rows[i].said ? 2 : 0,
              rows[i].said ? rows[i].said : ALL_WELL);
        assert_int_equal(times_in(inside.out, "`missing`"), !rows[i].said);
        assert_int_equal(times_in(inside.err, "not now"), rows[i].said != NULL);
    }
    replay_prepare("x", &(struct replay){.listeners = 5,
                                         .refused_type = MESSAGE_SYNC,
                                         .refusal = ERR_UNLINKED,
                                         .spared = 1,
                                         .refusals = 1});
    ended(command("import log --live"), 2, "u1: UNLINKED");
    assert_int_equal(times_in(inside.err, "\n"), 1);
    replay_prepare("x", &(struct replay){.opening_ms = 55000});
    ended(command("import log --live --format json"), 0, ALL_WELL);
    replay_prepare("x", &(struct replay){.opening_ms = 90000});
    ended(command("import log --live"), 2, "only 1 of 3 devices have caught up");

    assert_int_equal(node->asked[MESSAGE_SEND], 0);
}

static void a_replay_without_memory_says_so(void **state)
{
    (void)state;
    for (unsigned k = 1;; k++) {
        node_renew(&(struct replay){.listeners = 1});
        log_add("a", "u0", 1, "x");
        fault_set("malloc calloc", k, ENOMEM);
        const int code = command("import log --live");
        if (fault_end() == NULL) {
            break;
        }
        ended(code, 2, "out of memory");
        assert_string_equal(inside.out, "");
    }
}

/* ---- the devices ---- */

static struct tool tool;
static struct live_devices devices;

static void told_of(void *context, struct live_device *device,
                    const struct columba_session_event *event)
{
    (void)context;
    (void)device;
    (void)event;
}

static void devices_open(size_t user_count, size_t devices_max)
{
    static const char *users[USERS_MAX];
    for (size_t i = 0; i < USERS_MAX; i++) {
        users[i] = user_names[i];
    }
    tool = (struct tool){.program = "test"};
    devices.told_of = told_of;
    assert_true(live_devices_open(&devices, &tool, users, user_count, devices_max));
}

#define TURN_UNTIL(condition)                                                                      \
    for (unsigned turns = 0; !(condition); turns++) {                                              \
        assert_true(turns < 1000);                                                                 \
        live_devices_turn(&devices, 100);                                                          \
    }

static void devices_are_spread_over_users_and_clients(void **state)
{
    (void)state;
    static const size_t rows[][3] = {{0, 5, 0}, {6, 3, 3}, {7, 3, 3}, {3, 9, 3}, {9, 1, 1}};
    node_renew(&(struct replay){.listeners = 1u << 31});
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        devices_open(rows[i][0], rows[i][1]);
        assert_int_equal(devices.count, rows[i][2]);
        live_devices_close(&devices);
    }
    node_renew(&(struct replay){.listeners = 1u << 31});
    devices_open(CLIENTS_DEVICES_EACH + 1, 0);
    assert_int_equal(devices.clients.count, 2);
    assert_ptr_equal(clients_of_device(&devices.clients, 249), devices.clients.each[0]);
    assert_ptr_equal(clients_of_device(&devices.clients, 250), devices.clients.each[1]);
    assert_true(live_devices_begin(&devices));
    for (size_t i = 0; i < devices.count; i++) {
        assert_true(devices.all[i].is_complete && devices.all[i].session_count == 1);
    }
    assert_int_equal(connections_count(), 2);
    live_devices_leave(&devices);
    assert_true(devices.all[250].session == NULL && devices.all[250].asking == NULL);
    live_devices_close(&devices);
    node_settle();
}

static void no_more_than_128_devices_are_being_linked_at_once(void **state)
{
    (void)state;
    node_renew(&(struct replay){
        .refused_type = MESSAGE_SYNC, .refusal = ERR_UNLINKED, .refusals = 1, .opening_ms = 90000});
    devices_open(130, 0);
    assert_false(live_devices_begin(&devices));
    assert_true(devices.all[127].session_count == 1 && devices.all[129].session_count == 0);
    live_devices_close(&devices);
    json_decref(tool.error);
}

static void every_tenth_device_is_away_for_a_fifth_of_the_time_each_in_its_way(void **state)
{
    (void)state;
    node_renew(&(struct replay){0});
    devices_open(31, 0);
    assert_true(live_devices_begin(&devices));
    for (uint64_t done = 0; done <= 200; done++) {
        live_devices_come_and_go(&devices, done, 200);
        for (size_t i = 0; i < devices.count; i++) {
            const uint64_t from = 10 + 14 * (i / 10);
            const bool is_away = i % 10 == 0 && done >= from && done < from + 40;
            assert_int_equal(devices.all[i].session == NULL, is_away);
        }
    }
    assert_int_equal(devices.departures, 4);
    for (size_t i = 0; i < 4; i++) {
        TURN_UNTIL(devices.all[10 * i].is_complete);
        const struct user user = replay_seen().users[10 * i];
        assert_true(user.sessions == 2 && devices.all[10 * i].session_count == 2);
        assert_int_equal(user.goodbyes, i % 2);
        assert_int_equal(user.had_cursor, i < 2);
    }
    devices.all[0].is_lost = true;
    live_devices_come_and_go(&devices, 19, 100);
    assert_true(devices.all[0].session != NULL && devices.all[20].session == NULL);
    TURN_UNTIL(replay_seen().users[10].goodbyes == 2);
    live_devices_come_and_go(&devices, 100, 100);
    TURN_UNTIL(devices.all[10].is_complete);
    live_devices_close(&devices);
}

static void a_device_keeps_what_each_session_was_told_until_it_is_displaced(void **state)
{
    (void)state;
    node_renew(&(struct replay){.forgets = true, .members = {1}});
    for (int i = 0; i < 2; i++) {
        ended(command("send --from u0 --to a x"), 0, "");
    }
    devices_open(1, 0);
    const struct live_device *device = &devices.all[0];
    assert_true(live_devices_begin(&devices));
    for (size_t sessions = 2; sessions <= 40; sessions++) {
        live_devices_come_and_go(&devices, 5, 100);
        live_devices_come_and_go(&devices, 100, 100);
        TURN_UNTIL(device->told_count == 2 * sessions);
    }
    live_devices_sort(&devices);
    assert_true(memcmp(&device->told[39].message, &device->told[40].message, ID_BYTES) < 0);
    for (size_t i = 0; i < 80; i++) {
        assert_int_equal(device->told[i].session, 1 + i % 40);
    }
    LOCKED(replay.refused_type = MESSAGE_SYNC, replay.refusal = ERR_DISPLACED, replay.refusals = 1);
    TURN_UNTIL(device->is_lost);
    live_devices_come_and_go(&devices, 5, 100);
    assert_true(device->asking == NULL && devices.departures == 39 && tool.error != NULL);
    live_devices_close(&devices);
    json_decref(tool.error);
}

static void a_device_without_memory_for_a_page_or_without_a_session_is_lost(void **state)
{
    (void)state;
    for (unsigned k = 1; k <= 3; k++) {
        node_renew(&(struct replay){.members = {1}});
        ended(command("send --from u0 --to a x"), 0, "");
        devices_open(k == 3 ? 2 : 1, 0);
        devices.all[0].user = k == 3 ? "" : "u0";
        fault_set("realloc", k, ENOMEM);
        assert_false(live_devices_begin(&devices));
        fault_end();
        live_devices_turn(&devices, 0);
        assert_true(devices.all[0].is_lost && !devices.all[0].asking && tool.error);
        assert_true(k < 3 || devices.all[1].session_count == 0);
        live_devices_close(&devices);
        json_decref(tool.error);
    }
}

static void later_devices_leave_early_again_and_are_back_before_the_end(void **state)
{
    (void)state;
    node_renew(&(struct replay){.listeners = 1u << 31});
    devices_open(202, 101);
    assert_string_equal(devices.all[100].user, "u200");
    live_devices_come_and_go(&devices, 5, 100);
    assert_true(!devices.all[100].session && devices.all[90].session &&
                !devices.all[90].is_complete);
    TURN_UNTIL(devices.all[90].is_complete);
    live_devices_come_and_go(&devices, 87, 100);
    assert_true(devices.all[100].session && !devices.all[90].session);
    TURN_UNTIL(replay_seen().users[180].goodbyes == 1);
    live_devices_come_and_go(&devices, 88, 100);
    assert_true(devices.all[90].session && !devices.all[90].is_complete);
    TURN_UNTIL(devices.all[90].is_complete);
    live_devices_close(&devices);
}

static void a_replay_sends_all_bytes_and_each_count_of_its_verdict_is_its_own(void **state)
{
    (void)state;
    bool was_heard_whole;
    replay_prepare(TO_ALL LOST TWICE LOST TWICE LOST "x", &(struct replay){.miscounted = B_WRONG});
    log_add("b", "u2", 99, "x\\u0000yz");
    ended(command("import log --live"), 2,
          "6 missing, 1 unexpected, 4 duplicated; 2 unread counts are wrong\n");
    LOCKED(was_heard_whole = memmem(node->heard, node->heard_bytes, "x\0yz", 4) != NULL);
    assert_true(was_heard_whole && strstr(inside.err, "columba: 3 devices connected; sending\n"));
    replay_prepare(LOST LOST, &(struct replay){0});
    ended(command("import log --live --format json"), 2, VERDICT(0, 0, 4, 0, 0));
    replay_prepare(TWICE, &(struct replay){0});
    ended(command("import log --live --format json"), 2, VERDICT(0, 2, 0, 0, 0));
    replay_prepare("x" LATE, &(struct replay){0});
    ended(command("import log --live --format json"), 0, ALL_WELL);
}

static bool first_is_worst(struct fake_node *fake, const struct message *request,
                           struct message *answer)
{
    return request->type == MESSAGE_HISTORY_READ &&
           refuse(answer, fake->asked[request->type] == 1 ? ERR_INVALID : ERR_RATE_LIMITED);
}

static void a_replay_that_has_failed_tries_nothing_again_and_waits_for_nothing(void **state)
{
    (void)state;
    replay_prepare("xx", &(struct replay){0});
    node->script = first_is_worst;
    ended(command("import log --live"), 2, "marking as read: INVALID");
    assert_true(node->asked[MESSAGE_HISTORY_READ] == 4 && node->asked[MESSAGE_SYNC] == 0);
    replay_prepare(
        "x", &(struct replay){.refused_type = MESSAGE_SEND, .refusal = ERR_INVALID, .refusals = 1});
    ended(command("import log --live"), 2, "sending: INVALID");
    assert_true(node->asked[MESSAGE_INBOX_READ] == 0 &&
                inside.now_ms - replay_seen().begin_ms < 45000);
}

static void nobody_reads_where_he_is_no_member_and_a_wrong_count_is_told_with_the_right_one(
    void **state)
{
    (void)state;
    replay_prepare("x", &(struct replay){.members = {0, 1}, .miscounted = B_WRONG});
    ended(command("send --from u1 --to b before"), 0, "");
    ended(command("import log --live --format json"), 2, VERDICT(0, 0, 0, 1, 2));
    assert_non_null(strstr(inside.err, "u2 has 7 unread messages in b, not 0"));
    assert_int_equal(replay_seen().marks, 2);
}

int commands_live_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(each_thing_that_a_node_does_wrong_is_counted_and_fails_a_replay),
        COMMANDS_TEST(what_comes_again_in_another_session_is_counted_apart),
        COMMANDS_TEST(a_replay_has_the_order_of_the_file_and_users_read_now_and_then),
        COMMANDS_TEST(a_replay_outlasts_what_passes_and_has_no_verdict_after_anything_else),
        COMMANDS_TEST(a_replay_without_memory_says_so),
        COMMANDS_TEST(devices_are_spread_over_users_and_clients),
        COMMANDS_TEST(no_more_than_128_devices_are_being_linked_at_once),
        COMMANDS_TEST(every_tenth_device_is_away_for_a_fifth_of_the_time_each_in_its_way),
        COMMANDS_TEST(a_device_keeps_what_each_session_was_told_until_it_is_displaced),
        COMMANDS_TEST(a_device_without_memory_for_a_page_or_without_a_session_is_lost),
        COMMANDS_TEST(later_devices_leave_early_again_and_are_back_before_the_end),
        COMMANDS_TEST(a_replay_sends_all_bytes_and_each_count_of_its_verdict_is_its_own),
        COMMANDS_TEST(a_replay_that_has_failed_tries_nothing_again_and_waits_for_nothing),
        COMMANDS_TEST(
            nobody_reads_where_he_is_no_member_and_a_wrong_count_is_told_with_the_right_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
