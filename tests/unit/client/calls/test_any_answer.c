/*
 * Whatever nodes answer, and whatever a device's user does meanwhile: no program stops, and what
 * the store shows can be read. Answers are made by their shapes, most of them such that they are
 * believed (client/core/answer.h).
 *
 *     test_any_answer [SEED [STEPS]]
 */
#include "tests/unit/client/support/library_world.h"

#include <stdlib.h>

#include "columba_store.h"
#include "proto/happening.h"
#include "proto/request.h"
#include "tests/unit/support/any_message.h"

#define MESSAGES 40u
#define ROWS_MAX 8u

static const char *const users[] = {"alice", "bob", "carol"};
static const char *const talks[] = {"garden", "club", "direct:alice,bob", "lunch"};
static struct id messages[MESSAGES]; /* ascending */
static uint64_t begun_ms;

/* ---- values ---- */

static struct slice a_user(void)
{
    return slice_of_text(users[below(3)]);
}

static struct id a_talk(void)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(talks[below(4)]));
}

static struct id an_id(void)
{
    switch (below(8)) {
    case 0:
        return id_of_name(ID_USER, a_user());
    case 1:
        return a_talk();
    case 2:
        return (struct id){{0}};
    case 3:
        return (struct id){{(uint8_t)below(256), 0xff}};
    default:
        return messages[below(MESSAGES)];
    }
}

static uint64_t a_number(void)
{
    static const uint64_t numbers[] = {0, 0, 1, 2, 3, 7, 100, UINT32_MAX, UINT64_MAX};
    return below(5) == 0 ? begun_ms + below(100000) : numbers[below(COUNT_OF(numbers))];
}

static struct slice a_content(struct slice sender)
{
    static const char *const texts[] = {"hello", "", "at ten?\n", "\xff\xfe\x1b[31m",
                                        "żółć 🧺"};
    const char *text = texts[below(COUNT_OF(texts))];
    const struct content content = {.type = (uint8_t)(below(5) == 0 ? below(256) : 1),
                                    .is_encrypted = below(10) == 0,
                                    .created_at_ms = a_number(),
                                    .epoch = a_number(),
                                    .sender = sender,
                                    .body = slice_of(text, strlen(text) + below(2)),
                                    .media_url = below(5) == 0 ? slice_of("x\xff", 3) : a_user(),
                                    .reply_to = an_id(),
                                    .mentions_everybody = below(5) == 0,
                                    .media_bytes = below(3) == 0 ? a_number() : 0,
                                    .lifetime_s = below(5) == 0 ? 1 + below(40) : 0};
    uint8_t *bytes = arena_allocate(&arena, content_size(&content));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

static struct slice some_marks(void)
{
    uint8_t *bytes = arena_allocate(&arena, 1000);
    struct writer writer = writer_of(bytes, 1000);
    for (uint32_t count = below(5); count > 0; count--) {
        bool is_reaction = below(2) != 0;
        struct id user = id_of_name(ID_USER, a_user());
        writer_u8(&writer, is_reaction ? MARK_REACTION : MARK_COLUMN);
        writer_u8(&writer, 1);
        writer_u64(&writer, a_number());
        writer_sized(&writer, is_reaction ? slice_of(user.bytes, ID_BYTES) : a_user());
        writer_sized(&writer, slice_of("\0👍\xff", below(7)));
    }
    return writer_done(&writer);
}

static struct slice a_record(void)
{
    const struct change_record record = {
        .kind = (uint8_t)(below(5) == 0 ? 128 : below(9)), .message = an_id(), .actor = a_user()};
    uint8_t *bytes = arena_allocate(&arena, change_record_size(&record));
    change_record_encode(&record, bytes);
    return slice_of(bytes, change_record_size(&record));
}

static struct slice some_bytes(void)
{
    uint8_t *bytes = arena_allocate_zero(&arena, 3000);
    switch (below(8)) {
    case 0:
        return slice_of(NULL, 0);
    case 1:
        return a_content(a_user());
    case 2:
        return some_marks();
    case 3:
        memset(bytes, (int)below(256), 3000);
        return slice_of(bytes, below(3000));
    case 4:
    case 5:
        return a_record();
    default:
        return a_user();
    }
}

/* ---- answers that are believed ---- */

/* Most are what their sender may have sent. */
static void row_mend(struct message_history_row *row, uint32_t message)
{
    struct slice sender = slice_of_text(users[message % 3]);
    row->message = messages[message];
    if (below(10) != 0) {
        row->content = a_content(sender);
        row->edited = below(3) == 0 ? a_content(sender) : slice_of(NULL, 0);
        row->marks = some_marks();
        row->deleted_sender = sender;
        row->is_deleted = below(6) == 0;
        row->is_undecided = below(10) == 0;
        row->lifetime_s = below(5) == 0 ? 1 + below(40) : 0;
    }
}

static void *rows_make(uint32_t count, enum message_type type, unsigned field)
{
    const struct shape *shape = shape_of_message((uint8_t)type)->fields[field].row();
    uint8_t *rows = arena_allocate_zero(&arena, (count + 1) * (size_t)shape->bytes);
    for (uint32_t i = 0; i < count; i++) {
        fill(shape, rows + i * (size_t)shape->bytes);
    }
    return rows;
}

static void history_mend(const struct message_history_read *asked, struct message_history *answer)
{
    uint32_t limit = asked->limit == 0 || asked->limit > ROWS_MAX ? ROWS_MAX : asked->limit;
    struct message_history_row *rows = rows_make(limit, MESSAGE_HISTORY, 0);
    uint32_t count = 0;
    for (uint32_t i = 0; i < MESSAGES && count < limit; i++) {
        uint32_t at = asked->oldest_first ? i : MESSAGES - 1 - i;
        bool is_in = (id_is_zero(&asked->after) || id_compare(&messages[at], &asked->after) > 0) &&
                     (id_is_zero(&asked->before) || id_compare(&messages[at], &asked->before) < 0);
        if (is_in && below(3) != 0) {
            row_mend(&rows[count++], at);
        }
    }
    *answer = (struct message_history){.rows = rows, .row_count = count};
    if (count > 0) {
        answer->more = below(2) != 0;
        answer->next = rows[count - 1].message;
    }
}

static void inbox_mend(const struct message_inbox_read *asked, struct message_inbox *answer)
{
    struct message_inbox_row *rows = rows_make(4, MESSAGE_INBOX, 0);
    struct message_history_row *previews = rows_make(4, MESSAGE_INBOX, 2);
    uint32_t last = MESSAGES;
    *answer = (struct message_inbox){.rows = rows, .previews = previews, .more = below(4) == 0};
    while (answer->row_count < 4 && last > 10 && below(5) != 0) {
        last -= 1 + below(10);
        rows[answer->row_count].last = messages[last];
        rows[answer->row_count].conversation = a_talk();
        row_mend(&previews[answer->row_count++], last);
    }
    answer->preview_count = asked->with_previews ? answer->row_count : 0;
    answer->more = answer->more && answer->row_count > 0;
}

static void conversation_mend(const struct message_conversation_get *asked,
                              struct message_conversation *answer)
{
    answer->conversation = asked->conversation;
    answer->name = slice_of(NULL, 0);
    for (unsigned i = 0; i < 4; i++) {
        struct id talk = id_of_name(ID_CONVERSATION, slice_of_text(talks[i]));
        if (id_equal(&talk, &asked->conversation) && below(6) != 0) {
            answer->name = slice_of_text(talks[i]);
        }
    }
}

static void members_mend(struct message_members *answer)
{
    struct message_member_row *rows = rows_make(1, MESSAGE_MEMBERS, 0);
    rows[0].name = a_user();
    rows[0].user = id_of_name(ID_USER, rows[0].name);
    *answer = (struct message_members){.rows = rows, .row_count = 1};
}

static void events_mend(struct message_sync_events *answer)
{
    uint32_t row_count = below(ROWS_MAX);
    uint32_t event_count = below(ROWS_MAX);
    struct message_history_row *rows = rows_make(row_count, MESSAGE_SYNC_EVENTS, 3);
    struct message_sync_event *events = rows_make(event_count, MESSAGE_SYNC_EVENTS, 1);
    for (uint32_t i = 0; i < row_count; i++) {
        row_mend(&rows[i], below(MESSAGES));
    }
    for (uint32_t i = 0; i < event_count; i++) {
        events[i].kind = below(20);
        events[i].conversation = below(10) == 0 ? an_id() : a_talk();
        events[i].row = below(row_count + 1);
        if (events[i].row > 0 && below(5) != 0) {
            events[i].message = rows[events[i].row - 1].message;
        }
        if (happening_about(events[i].kind) == ABOUT_SIGNAL) {
            events[i].record = a_user();
        } else if (below(5) != 0) {
            events[i].record = a_record();
        }
    }
    answer->rows = rows;
    answer->row_count = row_count;
    answer->events = events;
    answer->event_count = event_count;
    if (answer->position_count == 0 || below(3) != 0) {
        answer->positions = rows_make(1, MESSAGE_SYNC_EVENTS, 0);
        answer->position_count = 1;
    }
}

static bool anything(struct fake_node *its, const struct message *request, struct message *answer)
{
    const struct request_kind *kind = request_kind_of(request->type);
    (void)its;
    arena_reset(&arena);
    if (kind == NULL || below(20) == 0) {
        return false;
    }
    *answer = (struct message){.type = below(30) == 0 ? MESSAGE_STATUS : kind->answer};
    if (answer->type == MESSAGE_STATUS) {
        answer->status.error = below(3) == 0 ? below(30) : COLUMBA_OK;
        return true;
    }
    fill(shape_of_message((uint8_t)answer->type), (uint8_t *)answer + BODY_OFFSET);
    if (below(50) == 0) {
        return true;
    }
    switch (answer->type) {
    case MESSAGE_HISTORY:
        history_mend(&request->history_read, &answer->history);
        break;
    case MESSAGE_INBOX:
        inbox_mend(&request->inbox_read, &answer->inbox);
        break;
    case MESSAGE_CONVERSATION:
        conversation_mend(&request->conversation_get, &answer->conversation);
        break;
    case MESSAGE_MEMBERS:
        members_mend(&answer->members);
        break;
    case MESSAGE_SYNC_EVENTS:
        events_mend(&answer->sync_events);
        break;
    default:
        break;
    }
    return true;
}

/* ---- what a user does meanwhile ---- */

#define LISTS 4u

static struct random whim;
static struct columba_store *store;
static struct columba_list *lists[LISTS];
static char path[64];

static uint32_t any(uint32_t bound)
{
    return random_below(&whim, bound);
}

static void store_open(void)
{
    struct columba_error_info error;
    const struct columba_store_new open = {.path = path,
                                           .user = "alice",
                                           .device = "phone",
                                           .flags = COLUMBA_STORE_WITHOUT_KEYS |
                                                    COLUMBA_STORE_PLAIN_FILE};
    store = columba_store_open(client, &open, &error);
    assert_string_equal(error.text, "");
}

static void store_close(void)
{
    for (unsigned i = 0; i < LISTS; i++) {
        columba_list_destroy(lists[i]);
        lists[i] = NULL;
    }
    columba_store_close(store);
}

static size_t message_look(const struct columba_message *message)
{
    size_t bytes = strlen(message->from) + strlen(message->media_url) +
                   strlen(message->problem_text) + strlen(message->body) +
                   message->envelope->mention_count;
    for (size_t i = 0; i < message->reaction_count; i++) {
        bytes += strlen(message->reactions[i].text);
    }
    for (size_t i = 0; i < message->column_count; i++) {
        bytes += strlen(message->columns[i].name) + strlen(message->columns[i].value);
    }
    return bytes;
}

/* Reads all that it shows; returns the number of one of its messages, or 0. */
static uint64_t list_look(struct columba_list *list)
{
    const struct columba_list_change *changes;
    uint64_t number = 0;
    size_t bytes = 0;
    columba_list_update(list, &changes);
    for (size_t row = 0; row < columba_list_count(list); row++) {
        const struct columba_stored_message *message = columba_list_message(list, row);
        const struct columba_stored_conversation *talk = columba_list_conversation(list, row);
        bytes += message != NULL ? message_look(&message->message) : 0;
        bytes += talk != NULL ? strlen(talk->name) + strlen(talk->draft) + strlen(talk->typing) : 0;
        number = message != NULL && any(3) == 0 ? message->number : number;
    }
    assert_true(bytes < SIZE_MAX / 2);
    return number;
}

static void list_change(struct columba_list **list)
{
    columba_list_destroy(*list);
    switch (any(4)) {
    case 0:
        *list = columba_store_conversations(store, any(5));
        break;
    case 1:
        *list = columba_store_search(store, any(2) ? "hello" : "ż", any(2) ? "garden" : NULL, 5);
        break;
    default:
        *list = columba_store_messages(store, talks[any(4)], any(20));
    }
    assert_non_null(*list);
}

/* Its end comes in any order, and often with the store's questions under way. */
static void on_answer(struct columba_future *future, void *user)
{
    const struct columba_history_page *history = columba_future_history(future);
    const struct columba_inbox_page *inbox = columba_future_inbox(future);
    const struct columba_member_page *members = columba_future_members(future);
    const struct columba_receipt_list *receipts = columba_future_receipts(future);
    const struct columba_device_list *devices = columba_future_devices(future);
    size_t bytes = strlen(columba_future_error(future)->text);
    (void)user;
    for (size_t i = 0; history != NULL && i < history->count; i++) {
        bytes += message_look(&history->messages[i]);
    }
    for (size_t i = 0; inbox != NULL && i < inbox->count; i++) {
        const struct columba_inbox_entry *entry = &inbox->entries[i];
        bytes += strlen(entry->name) + strlen(entry->draft);
        bytes += entry->preview != NULL ? message_look(entry->preview) : 0;
    }
    for (size_t i = 0; members != NULL && i < members->count; i++) {
        bytes += strlen(members->members[i].name);
    }
    for (size_t i = 0; receipts != NULL && i < receipts->count; i++) {
        bytes += strlen(receipts->receipts[i].name);
    }
    for (size_t i = 0; devices != NULL && i < devices->count; i++) {
        bytes += strlen(devices->devices[i].name);
    }
    assert_true(bytes < SIZE_MAX / 2);
    columba_future_destroy(future);
}

static void something_ask(void)
{
    const struct columba_id around = columba_message_id_make(begun_ms + any(40000), 1, "bob");
    const struct columba_history_read history = {.conversation = talks[any(4)],
                                                 .limit = any(10),
                                                 .oldest_first = any(2) != 0,
                                                 .around = any(2) != 0 ? &around : NULL,
                                                 .reader = any(2) != 0 ? "alice" : NULL};
    const struct columba_inbox_read inbox = {.user = "alice", .with_previews = any(2) != 0};
    const struct columba_members_read members = {.conversation = talks[any(4)]};
    struct columba_future *future;
    switch (any(6)) {
    case 0:
        future = columba_inbox(client, &inbox, NULL);
        break;
    case 1:
        future = columba_members(client, &members, NULL);
        break;
    case 2:
        future = columba_receipts(client, talks[any(4)], any(2) != 0 ? &around : NULL, NULL);
        break;
    case 3:
        future = columba_devices(client, "alice", NULL);
        break;
    default:
        future = columba_history(client, &history, NULL);
    }
    columba_future_set_callback(future, on_answer, NULL);
}

static void message_do(uint64_t number)
{
    switch (any(6)) {
    case 0:
        columba_store_edit(store, number, "better", 6);
        break;
    case 1:
        columba_store_delete(store, number, any(2) != 0);
        break;
    case 2:
        columba_store_react(store, number, any(2) ? "👍" : "");
        break;
    case 3:
        columba_store_cancel(store, number);
        break;
    case 4:
        columba_store_retry(store, number);
        break;
    default:
        columba_store_mark_read(store, talks[any(4)], NULL);
    }
}

static void something_do(void)
{
    struct columba_list **list = &lists[any(LISTS)];
    const struct columba_message_send send = {
        .to = talks[any(4)], .body = "hello", .body_bytes = 5};
    const struct columba_inbox_choice choice = {
        .conversation = talks[any(4)], .set = any(32), .is_pinned = any(2) != 0, .draft = "I"};
    uint64_t number = *list != NULL ? list_look(*list) : 0;
    switch (any(12)) {
    case 0:
        columba_store_send(store, &send, NULL);
        break;
    case 1:
        columba_store_choose(store, &choice);
        break;
    case 2:
    case 3:
        list_change(list);
        break;
    case 4:
        if (any(20) == 0) {
            store_close();
            store_open();
        }
        break;
    case 5:
    case 6:
    case 7:
        something_ask();
        break;
    default:
        message_do(number);
    }
}

static uint64_t seed = 1;
static uint32_t steps = 1000;

static void no_answer_stops_a_device(void **state)
{
    (void)state;
    char folder[] = "/tmp/columba-any-XXXXXX";
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/alice", folder);
    chance = (struct random){.state = seed};
    whim = (struct random){.state = seed + 1};
    arena_init(&arena, memory_system(), 64u * MIB);
    begun_ms = fake_unix_ms() - 30000;
    for (uint32_t i = 0; i < MESSAGES; i++) {
        struct id sender = id_of_name(ID_USER, slice_of_text(users[i % 3]));
        messages[i] = message_id_make(begun_ms + i * 1000, i, &sender);
    }
    node = fake_prepare(FAKE_WELL);
    node->script = anything;
    fake_begin(node);
    client = client_to(node->port, NULL);
    store_open();
    for (uint32_t step = 0; step < steps; step++) {
        something_do();
        columba_dispatch(client, 1);
    }
    store_close();
    end();
    arena_clear(&arena);
    char command[128];
    snprintf(command, sizeof command, "rm -r %s", folder);
    assert_int_equal(system(command), 0);
}

int main(int argc, char **argv)
{
    seed = argc > 1 ? strtoull(argv[1], NULL, 10) : seed;
    steps = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : steps;
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_answer_stops_a_device)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
