/*
 * Alice's store and the node of group_node.h in one thread, on the ground of store_ground.h: time
 * passes only when the test says so, and `settle` returns when nothing more happens before that.
 *
 * Two lists are shown as an application would: updated in the store's callback alone, and drawn
 * only where they say that something has changed. Whenever things have settled they must be what
 * somebody who reads along finds in the file.
 */
#ifndef COLUMBA_TESTS_UNIT_STORE_TIMED_WORLD_H
#define COLUMBA_TESTS_UNIT_STORE_TIMED_WORLD_H

#include <fcntl.h>

#include "client/runtime/library.h"

#include "tests/unit/client/support/group_node.h"
#include "store_ground.h"
#include "store_world.h"

#define SECOND 1000u
#define MINUTE (60u * SECOND)
#define DAY (24u * 60u * MINUTE)
#define SHOWN_ROWS 4u
#define ROW_TEXT_BYTES 600u
/* A node answers a device after so long, even with nothing. */
#define SYNC_WAIT_MS (15u * SECOND)

#define OK(call) assert_int_equal(call, COLUMBA_ERROR_OK)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct display {
    struct columba_list *list, *in_file;
    char rows[2 * SHOWN_ROWS][ROW_TEXT_BYTES];
    size_t count;
};

static struct world {
    struct id garden;
    struct columba_store_new open;
    struct columba_store *reader;
    struct display messages, conversations; /* without lists: nothing is shown */
    struct columba_list *filed;
    unsigned rings;
    unsigned descriptors; /* before the test */
    int64_t sqlite_bytes;
    /* The node: */
    char names[8][COLUMBA_NAME_MAX_BYTES + 1]; /* of conversations */
    fake_script *script;
    struct message_status refusals[256]; /* by request type */
    bool is_admin;
    unsigned asked[256];
    struct message last[256]; /* that was asked; what it points to is gone */
    int held_type;            /* its answers are on their way until `arrive` */
    int held[2];
    bool is_mute;      /* it tells devices nothing for now */
    bool is_behind;    /* … and not that they have everything */
    unsigned sessions; /* that were begun */
    uint64_t session;
    uint64_t begun_at; /* the position from which the last one asked first */
    struct waiting {
        uint64_t request_id; /* 0: no device waits on this link */
        uint64_t position;
        uint64_t until_ms;
        struct id user;
    } waiting[GROUND_LINKS_MAX];
} world;

static inline struct id conversation_named(const char *name)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(name));
}

/* For qsort, of names: as nodes have users. */
static inline int by_user_id(const void *one, const void *other)
{
    const struct id a = id_of_name(ID_USER, slice_of_text(*(const char *const *)one));
    const struct id b = id_of_name(ID_USER, slice_of_text(*(const char *const *)other));
    return id_compare(&a, &b);
}

/* ---- the node ---- */

static inline struct fake_row *row_at_node(const struct id *message)
{
    for (size_t i = 0; i < node->row_count; i++) {
        if (id_equal(&node->rows[i].message, message)) {
            return &node->rows[i];
        }
    }
    return NULL;
}

static inline void node_tells(int link, struct waiting *waiting)
{
    struct message_sync_event events[GROUP_PAGE_EVENTS];
    struct message_history_row rows[GROUP_PAGE_EVENTS];
    struct message_position here = {.host = {{1}}, .incarnation = 1, .sequence = waiting->position};
    struct message_sync_events page = {.positions = &here,
                                       .position_count = 1,
                                       .events = events,
                                       .rows = rows,
                                       .has_gap = node->has_gap,
                                       .has_unfollowed = node->has_unfollowed};
    while (page.event_count < GROUP_PAGE_EVENTS && here.sequence < group_event_count) {
        const struct group_event *event = &group_events[here.sequence++];
        const struct fake_row *row = row_at_node(&event->subject);
        if (row != NULL) {
            rows[page.row_count++] = fake_history_row(row);
        }
        const bool erases = !id_is_zero(&event->erased);
        events[page.event_count++] =
            (struct message_sync_event){.kind = event->kind,
                                        .is_own = id_equal(&event->by, &waiting->user),
                                        .conversation = event->conversation,
                                        .message = event->message,
                                        .record = slice_of(event->record, event->record_bytes),
                                        .act_kind = erases ? COLUMBA_MEMBERSHIP_REMOVED : 0,
                                        .act_flags = erases ? COLUMBA_MEMBERSHIP_ERASES : 0,
                                        .erased = event->erased,
                                        .row = row != NULL ? page.row_count : 0};
    }
    page.is_complete = here.sequence == group_event_count && !world.is_behind;
    node->has_gap = false;
    fake_reply(node, link, waiting->request_id,
               &(struct message){.type = MESSAGE_SYNC_EVENTS, .sync_events = page});
    waiting->request_id = 0;
}

static inline void name_keep(struct slice name)
{
    size_t at = 0;
    while (world.names[at][0] != '\0' && !slice_equal(slice_of_text(world.names[at]), name)) {
        assert_true(++at < COUNT(world.names));
    }
    memcpy(world.names[at], name.data, name.size);
}

static inline int by_newest_message(const void *one, const void *other)
{
    const struct message_inbox_row *row = one;
    return fake_inbox_order(other, &row->last, &row->conversation);
}

/* Else the client takes the node for a broken one: the inbox is in order, however it was listed,
 * conversations have their names, and a stranger is no contact. */
static inline void answer_complete(struct message *answer)
{
    static struct message_inbox_row rows[COUNT(node->inbox)];
    if (answer->type == MESSAGE_INBOX) {
        answer->inbox.rows =
            memcpy(rows, answer->inbox.rows, answer->inbox.row_count * sizeof(rows[0]));
        qsort(rows, answer->inbox.row_count, sizeof(rows[0]), by_newest_message);
    }
    if (answer->type == MESSAGE_CONVERSATION && world.is_admin) {
        answer->conversation.role = COLUMBA_ROLE_ADMIN;
    }
    if (answer->type == MESSAGE_CONTACTS && node->contact.rule == CONTACT_UNSET) {
        answer->contacts.row_count = 0;
    }
    for (size_t i = 0; answer->type == MESSAGE_CONVERSATION && i < COUNT(world.names); i++) {
        const struct id named = conversation_named(world.names[i]);
        if (id_equal(&named, &answer->conversation.conversation)) {
            answer->conversation.name = slice_of_text(world.names[i]);
        }
    }
}

static inline void node_is_asked(unsigned link, uint64_t request_id, const struct message *request)
{
    struct message answer = {.type = MESSAGE_STATUS, .status = world.refusals[request->type]};
    const bool is_refused = answer.status.error != COLUMBA_OK;
    world.asked[request->type]++;
    world.last[request->type] = *request;
    if (request->type == MESSAGE_HELLO) {
        fake_welcome(node, ground.links[link], request_id);
        return;
    }
    if (request->type == MESSAGE_CONVERSATION_CREATE) {
        name_keep(request->conversation_create.name);
    }
    if (request->type == MESSAGE_SYNC && !is_refused) {
        const struct message_sync *sync = &request->sync;
        const bool is_new = sync->session != world.session;
        const uint64_t position = sync->position_count > 0 ? sync->positions[0].sequence : 0;
        world.waiting[link] = (struct waiting){
            request_id, position, ground.now_ms + (is_new ? 0 : SYNC_WAIT_MS), sync->user};
        world.sessions += is_new;
        world.session = sync->session;
        world.begun_at = is_new ? position : world.begun_at;
        return;
    }
    if (!is_refused && !(world.script != NULL && world.script(node, request, &answer))) {
        answer = fake_answer(node, request);
        answer_complete(&answer);
    }
    bool is_held = (int)request->type == world.held_type;
    fake_reply(node, is_held ? world.held[0] : ground.links[link], request_id, &answer);
}

static inline void link_close(unsigned link)
{
    close(ground.links[link]);
    ground.links[link] = 0;
    world.waiting[link].request_id = 0;
}

/* False: there was nothing to do. */
static inline bool link_serve(unsigned link)
{
    static uint8_t bytes[MIB];
    struct waiting *waiting = &world.waiting[link];
    const ssize_t size = recv(ground.links[link], bytes, sizeof(bytes), 0);
    for (ssize_t at = 0; at < size;) {
        struct frame frame;
        struct message request;
        struct arena arena;
        arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
        OK(frame_header_decode(bytes + at, &frame));
        OK(codec_decode(frame.type, slice_of(bytes + at + FRAME_HEADER_BYTES, frame.payload_bytes),
                        &arena, &request));
        node_is_asked(link, frame.request_id, &request);
        arena_clear(&arena);
        at += FRAME_HEADER_BYTES + frame.payload_bytes;
    }
    if (size == 0 || ground.is_offline) {
        link_close(link);
    } else if (waiting->request_id != 0 && !world.is_mute &&
               (waiting->position < group_event_count || node->has_gap ||
                waiting->until_ms <= ground.now_ms)) {
        node_tells(ground.links[link], waiting);
    } else {
        return size > 0;
    }
    return true;
}

/* A script. */
static inline bool takes_it_and_times_out(struct fake_node *whose, const struct message *request,
                                          struct message *answer)
{
    if (request->type != MESSAGE_SEND && request->type != MESSAGE_CHANGE) {
        return false;
    }
    fake_answer(whose, request);
    *answer = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = ERR_TIMEOUT, .outcome_unknown = true}};
    return true;
}

/* How often since the last look. */
static inline unsigned asked(enum message_type type)
{
    const unsigned count = world.asked[type];
    world.asked[type] = 0;
    return count;
}

/* ---- what is shown ---- */

static inline int message_draw(const struct columba_stored_message *row, char *out, size_t size)
{
    const struct columba_message *message = &row->message;
    return snprintf(out, size, "%.40s at %llu, edit %u, %zu reactions, state %d %d, error %d %d",
                    (const char *)message->body,
                    (unsigned long long)columba_message_id_unix_ms(&message->id),
                    (unsigned)message->edit_number, message->reaction_count, row->state,
                    row->change, row->failure, message->problem);
}

/* Who is writing stands last, behind a line break: it is not in the file. */
static inline void row_draw(const struct columba_list *list, size_t at, char *out)
{
    const struct columba_stored_message *message = columba_list_message(list, at);
    const struct columba_stored_conversation *talk = columba_list_conversation(list, at);
    if (message != NULL) {
        out += snprintf(out, ROW_TEXT_BYTES, "%s", message->is_hole_before ? "hole, " : "");
        message_draw(message, out, ROW_TEXT_BYTES / 2);
        return;
    }
    out += snprintf(out, ROW_TEXT_BYTES / 4,
                    "%.20s, %u unread, active %llu, muted %llu, %d%d%d%d%d, %.20s: ", talk->title,
                    talk->unread, (unsigned long long)talk->active_ms,
                    (unsigned long long)talk->muted_until_ms, talk->is_archived, talk->is_pinned,
                    talk->is_marked_unread, talk->has_left, talk->unread_is_at_least, talk->draft);
    out += talk->newest != NULL ? message_draw(talk->newest, out, ROW_TEXT_BYTES / 2) : 0;
    snprintf(out, ROW_TEXT_BYTES / 4, "\n%s", talk->typing);
}

static inline void display_update(struct display *display)
{
    const struct columba_list_change *changes;
    char(*rows)[ROW_TEXT_BYTES] = display->rows;
    char row[ROW_TEXT_BYTES];
    const size_t count = columba_list_update(display->list, &changes);
    for (size_t i = 0; i < count; i++) {
        const struct columba_list_change change = changes[i];
        row[0] = '\0';
        if (change.type == COLUMBA_LIST_REMOVE || change.type == COLUMBA_LIST_MOVE) {
            strcpy(row, rows[change.from]);
            memmove(rows + change.from, rows + change.from + 1,
                    (--display->count - change.from) * sizeof(row));
        }
        if (change.type == COLUMBA_LIST_INSERT || change.type == COLUMBA_LIST_MOVE) {
            memmove(rows + change.to + 1, rows + change.to,
                    (display->count++ - change.to) * sizeof(row));
        }
        if (change.type != COLUMBA_LIST_REMOVE) {
            strcpy(rows[change.to], row);
        }
    }
    assert_int_equal(display->count, columba_list_count(display->list));
    for (size_t i = 0; i < display->count; i++) {
        row_draw(display->list, i, row);
        if (rows[i][0] == '\0') {
            strcpy(rows[i], row);
        }
        assert_string_equal(rows[i], row);
    }
}

static inline void display_check(struct display *display)
{
    char in_file[ROW_TEXT_BYTES], row[ROW_TEXT_BYTES];
    columba_list_set_limit(display->in_file, SHOWN_ROWS); /* it is read anew */
    columba_list_update(display->in_file, NULL);
    assert_int_equal(display->count, columba_list_count(display->in_file));
    for (size_t i = 0; i < display->count; i++) {
        row_draw(display->in_file, i, in_file);
        strcpy(row, display->rows[i]);
        row[strcspn(row, "\n")] = in_file[strcspn(in_file, "\n")] = '\0';
        assert_string_equal(row, in_file);
    }
}

static inline void displays_update(struct columba_store *whose, void *user)
{
    assert_true(whose == store && user == &world);
    const struct ground before = ground; /* nobody would call again */
    ground.allocations_left = ground.begins_left = 0;
    world.rings++;
    display_update(&world.messages);
    display_update(&world.conversations);
    ground.allocations_left = before.allocations_left;
    ground.begins_left = before.begins_left;
}

/* Of the garden, from the newest on. */
static inline const struct columba_stored_message *message_at(size_t row)
{
    assert_true(row < world.messages.count);
    return columba_list_message(world.messages.list, row);
}

static inline const struct columba_stored_conversation *garden(void)
{
    return columba_list_conversation(world.messages.list, 0);
}

#define SHOWS(text) assert_string_equal(shown(world.messages.list), text)

/* What the file has of a conversation; nothing is fetched for it. It lives until the next call. */
static inline struct columba_list *filed(const char *name)
{
    columba_list_destroy(world.filed);
    world.filed = columba_store_messages(world.reader, name, 1000);
    columba_list_update(world.filed, NULL);
    return world.filed;
}

static inline const struct columba_stored_conversation *talk_of(const char *name)
{
    return columba_list_conversation(filed(name), 0);
}

/* ---- time ---- */

static inline uint64_t next_due_ms(void)
{
    const uint64_t alarm_ms = alarms_due_ms(client),
                   core_ms = client_next_deadline_ms(client->core);
    uint64_t due_ms = alarm_ms < core_ms ? alarm_ms : core_ms;
    for (unsigned i = 0; i < GROUND_LINKS_MAX; i++) {
        if (world.waiting[i].request_id != 0 && !world.is_mute &&
            world.waiting[i].until_ms < due_ms) {
            due_ms = world.waiting[i].until_ms;
        }
    }
    return due_ms;
}

static inline void run_dry(void)
{
    struct pollfd work = {.fd = columba_fd(client), .events = POLLIN};
    bool goes_on = true;
    for (unsigned turn = 0; goes_on; turn++) {
        assert_true(turn < 2000);
        columba_dispatch(client, 0);
        goes_on = false;
        ground.is_spared = true;
        for (unsigned i = 0; i < GROUND_LINKS_MAX; i++) {
            goes_on |= ground.links[i] != 0 && link_serve(i);
        }
        ground.is_spared = false;
        goes_on = goes_on || next_due_ms() <= ground.now_ms || poll(&work, 1, 0) > 0;
    }
}

static inline void pass(uint64_t duration_ms)
{
    const uint64_t end_ms = ground.now_ms + duration_ms;
    for (run_dry(); ground.now_ms < end_ms; run_dry()) {
        ground.now_ms = next_due_ms() < end_ms ? next_due_ms() : end_ms;
    }
    assert_string_equal(ground.stray, "");
    ground.is_spared = true;
    if (!ground.is_damaged) {
        display_check(&world.messages);
        display_check(&world.conversations);
    }
    ground.is_spared = false;
}

static inline void settle(void)
{
    pass(0);
}

/* Time passes until the node is asked that once more. */
static inline void until_asked(enum message_type type)
{
    const uint64_t end_ms = ground.now_ms + MINUTE;
    asked(type);
    for (settle(); asked(type) == 0; pass(next_due_ms() - ground.now_ms)) {
        assert_true(ground.now_ms < end_ms);
    }
}

static inline void goes_offline(void)
{
    ground.is_offline = true;
    settle();
}

/* The answers that were held. */
static inline void arrive(void)
{
    static uint8_t bytes[64 * 1024];
    const ssize_t size = recv(world.held[1], bytes, sizeof(bytes), 0);
    assert_true(size > 0);
    fake_write(ground.links[0], bytes, (size_t)size);
    world.held_type = 0;
    settle();
}

/* ---- what others do ---- */

/* At the node, a moment after the one before; no device is told. */
static inline struct id written(const char *conversation, struct content content)
{
    uint8_t bytes[4096];
    const struct id to = conversation_named(conversation), by = id_of_name(ID_USER, content.sender);
    content.type = content.type != 0 ? content.type : CONTENT_TYPE_TEXT;
    content.created_at_ms = content.created_at_ms != 0 ? content.created_at_ms : ++ground.now_ms;
    const struct id message = message_id_make(content.created_at_ms, 0, &by);
    name_keep(slice_of_text(conversation));
    content_encode(&content, bytes);
    ground.is_spared = true;
    fake_store(node, &to, &message, slice_of(bytes, content_size(&content)));
    ground.is_spared = false;
    return message;
}

static inline struct content text_by(const char *sender, const char *text)
{
    return (struct content){.sender = slice_of_text(sender), .body = slice_of_text(text)};
}

static inline struct id said_in(const char *conversation, struct content content)
{
    const struct id to = conversation_named(conversation), message = written(conversation, content);
    group_tell(HAPPENED_MESSAGE, &to, &message, &message)->by = id_of_name(ID_USER, content.sender);
    return message;
}

static inline struct id says(const char *sender, const char *text)
{
    return said_in("garden", text_by(sender, text));
}

/* In the garden. `about` NULL: no message. */
static inline void happens(enum happening kind, const char *by, const struct id *about)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(by));
    const struct id own = message_id_make(ground.now_ms, (uint16_t)group_event_count, &user);
    struct group_event *event = group_tell(kind, &world.garden, about != NULL ? about : &own, &own);
    event->by = user;
    if (happening_about(kind) == ABOUT_SIGNAL) {
        event->record_bytes =
            (size_t)snprintf((char *)event->record, sizeof(event->record), "%s", by);
    }
}

static inline void bob_changes(const struct id *message, enum change_kind kind, struct slice value)
{
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    group_changed(node,
                  &(struct message_change){.conversation = world.garden,
                                           .message = *message,
                                           .change = message_id_make(++ground.now_ms, 0, &bob),
                                           .kind = kind,
                                           .actor = slice_of_text("bob"),
                                           .content = value});
}

/* A row of alice's inbox, behind the others. */
static inline struct message_inbox_row *listed(const char *name, struct id last, uint32_t unread)
{
    struct message_inbox_row *row = &node->inbox[node->inbox_count];
    snprintf(node->inbox_names[node->inbox_count++], sizeof(node->inbox_names[0]), "%s", name);
    *row = (struct message_inbox_row){.conversation = conversation_named(name),
                                      .last = last,
                                      .unread = unread,
                                      .has_unread = true};
    return row;
}

/* Runs the block with the first of what that counts failing, then the second, … until none does. */
#define WITH_EACH_FAILING(left)                                                                    \
    for (unsigned nth = 1; (left) == 0 ? ((left) = nth++) : ((left) = 0);)

/* ---- begin and end ---- */

static inline void device_opens_unseen(void)
{
    struct columba_error_info error;
    store = columba_store_open(client, &world.open, &error);
    assert_string_equal(error.text, "");
    numbers_begin_high(store);
    columba_store_set_callback(store, displays_update, &world);
    settle();
}

static inline void device_shows(void)
{
    const struct columba_store_new along = {
        .path = path, .user = "alice", .is_read_only = true, .store_key = world.open.store_key};
    world.reader = columba_store_open(client, &along, NULL);
    world.messages =
        (struct display){.list = columba_store_messages(store, "garden", SHOWN_ROWS),
                         .in_file = columba_store_messages(world.reader, "garden", SHOWN_ROWS)};
    world.conversations =
        (struct display){.list = columba_store_conversations(store, SHOWN_ROWS),
                         .in_file = columba_store_conversations(world.reader, SHOWN_ROWS)};
    displays_update(store, &world);
    settle();
}

static inline void device_opens(void)
{
    device_opens_unseen();
    device_shows();
}

/* Nothing of the store stays behind in the client. */
static inline void device_closes(void)
{
    struct display *const displays[] = {&world.messages, &world.conversations};
    for (size_t i = 0; i < COUNT(displays); i++) {
        columba_list_destroy(displays[i]->list);
        columba_list_destroy(displays[i]->in_file);
        *displays[i] = (struct display){.count = 0};
    }
    columba_list_destroy(world.filed);
    world.filed = NULL;
    columba_store_close(world.reader);
    columba_store_close(store);
    store = world.reader = NULL;
    if (world.open.secure == NULL) {
        assert_true(list_is_empty(&client->alarms) && list_is_empty(&client->futures));
    }
}

/* Its calls end after one attempt, so that it is the store which tries again. */
static inline struct columba_client *hasty_client(const uint8_t *application_key)
{
    struct columba_options *options = columba_options_create();
    unsetenv("COLUMBA_IDENTITY");
    OK(columba_options_set_contacts(options, "127.0.0.1:1"));
    OK(columba_options_set_timeout_ms(options, 10));
    if (application_key != NULL) {
        OK(columba_options_set_key(options, application_key));
    }
    struct columba_client *made = columba_client_create(options, NULL);
    columba_options_destroy(options);
    return made;
}

static inline unsigned descriptors_count(void)
{
    unsigned count = 0;
    for (int fd = 3; fd < 64; fd++) {
        count += fcntl(fd, F_GETFD) >= 0;
    }
    return count;
}

/* In the garden bob has said "hello", which is unread. The store is not open yet. */
static inline int world_begin(void **state)
{
    (void)state;
    ground = (struct ground){.now_ms = UINT64_C(1797595200000)};
    file_begin();
    world = (struct world){.garden = conversation_named("garden"),
                           .open = alices(),
                           .descriptors = descriptors_count(),
                           .sqlite_bytes = sqlite3_memory_used()};
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, world.held), 0);
    node = calloc(1, sizeof(*node));
    node->port = 1;
    node->script = group_answer;
    group_event_count = 0;
    listed("garden", written("garden", text_by("bob", "hello")), 1);
    client = hasty_client(NULL);
    return 0;
}

static inline int world_end(void **state)
{
    (void)state;
    ground.allocations_left = 0;
    device_closes();
    columba_client_destroy(client);
    for (unsigned i = 0; i < GROUND_LINKS_MAX; i++) {
        if (ground.links[i] != 0) {
            link_close(i);
        }
    }
    close(world.held[0]);
    close(world.held[1]);
    for (size_t i = 0; i < node->row_count; i++) {
        free(node->rows[i].content);
        free(node->rows[i].edited);
    }
    while (group_value_count > 0) {
        free(group_values[--group_value_count].bytes);
    }
    free(node);
    file_end();
    assert_int_equal(ground.misrouted, 0);
    assert_int_equal(ground.blocks, 0);
    assert_int_equal(descriptors_count(), world.descriptors);
    assert_int_equal(sqlite3_memory_used(), world.sqlite_bytes);
    return 0;
}

#define TIMED_TEST(test) cmocka_unit_test_setup_teardown(test, world_begin, world_end)

int test_store_timed_news(void);
int test_store_timed_calls(void);
int test_store_timed_chat(void);
int test_store_timed_costs(void);
int test_store_timed_lists(void);
int test_store_timed_limits(void);
int test_store_timed_secrets(void);
int test_store_timed_disk(void);
int test_store_timed_meanwhile(void);
int test_store_timed_order(void);
int test_store_timed_client(void);
int test_store_timed_keys(void);
int test_store_timed_trouble(void);
int test_store_timed_transfers(void);
int test_store_timed_archive(void);
int test_store_timed_recovery(void);

#endif
