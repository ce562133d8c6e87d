/* What a node is asked for each call, byte for byte; and what is said of a call that is not made.
 */
#include "proto/act.h"
#include "proto/request.h"
#include "proto/sharing.h"
#include "proto/wide.h"
#include "ring/consistency.h"

#include "tests/unit/client/support/library_canned.h"

/* --- what is asked ---------------------------------------------------------------------------- */

/* The caller's memory, which is used for something else as soon as the call has returned. */
static char lent[4096];
static size_t lent_bytes;

static void *lend(const void *bytes, size_t size)
{
    lent_bytes += size;
    return memcpy(lent + lent_bytes - size, bytes, size);
}

#define T(text) lend(text, sizeof(text))
#define S(text) slice_of(text, sizeof(text) - 1)
#define LIST(type, ...) ((const type[]){__VA_ARGS__})

static struct columba_future *refused_by_the_node(struct columba_future *future)
{
    memset(lent, '#', sizeof(lent) - 1);
    lent_bytes = 0;
    assert_true(client->is_woken); /* else it would leave with the next turn, whenever that is */
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_NOT_ALLOWED);
    return future;
}

static struct slice bytes_of(const struct message *message, uint8_t *out_bytes)
{
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(message, &encoding), COLUMBA_OK);
    codec_encode(&encoding, 0, 0, out_bytes);
    return slice_of(out_bytes, FRAME_HEADER_BYTES + encoding.payload_bytes);
}

static void was_asked(int line, struct message expected)
{
    uint8_t bytes[2][1024];
    struct message asked = last_asked(expected.type);
    if (asked.type == MESSAGE_REGISTER_CHANGE) { /* by chance */
        asked.register_change.operation = (struct id){{0}};
    }
    if (asked.type == MESSAGE_WIDE_CHANGE) { /* by chance too */
        assert_true(asked.wide_change.operation != 0);
        asked.wide_change.operation = 0;
    }
    if (expected.type == MESSAGE_WIDE_WRITE) {
        expected.wide_write.reports_loss = !expected.wide_write.only_names;
    } else if (expected.type == MESSAGE_WIDE_CLEAR) {
        expected.wide_clear.reports_loss = true;
    } else if (expected.type == MESSAGE_WIDE_CHANGE) {
        expected.wide_change.shows_named = true;
    }
    const struct request_kind *kind = request_kind_of(asked.type);
    if (kind != NULL && kind->repeat == REQUEST_REPEAT_ORDERED) { /* by the clock */
        assert_true(request_called(&asked) > 0);
        request_called_set(&asked, 0);
    }
    if (!slice_equal(bytes_of(&asked, bytes[0]), bytes_of(&expected, bytes[1]))) {
        fail_msg("line %d: another %s", line, message_type_name(asked.type));
    }
}

static struct slice content_of(struct content content)
{
    static uint8_t bytes[512];
    content.sender = S("alice");
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

/* Up to one without a kind. */
static struct slice columns_of(const struct wide_column *columns)
{
    static uint8_t bytes[3][256];
    static unsigned turn;
    struct writer writer = writer_of(bytes[turn++ % 3], sizeof(bytes[0]));
    for (; columns->kind != 0; columns++) {
        wide_column_write(&writer, columns);
    }
    return writer_done(&writer);
}

static struct id own_id_of(const struct columba_future *future)
{
    const struct id id = id_from(columba_future_message(future)),
                    alice = id_from(columba_user_id("alice"));
    assert_true(message_id_is_of_sender(&id, &alice));
    assert_true(message_id_unix_ms(&id) + 600000 > fake_unix_ms());
    return id;
}

/* The level is that of the call; or of a client that has not reached a node yet. */
static const struct columba_call *level;

static void client_ready(enum message_type refused)
{
    node->refused_type = (int)refused;
    if (level == NULL) {
        char contact[32];
        struct columba_options *options = columba_options_create();
        snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
        columba_options_set_contacts(options, contact);
        columba_options_set_consistency(options, COLUMBA_CONSISTENCY_TWO);
        columba_client_destroy(client);
        client = columba_client_create(options, NULL);
        columba_options_destroy(options);
    }
}

#define CALL(name, ...) columba_##name(client, __VA_ARGS__, level)
#define GIVEN(type, ...) LIST(struct columba_##type, {__VA_ARGS__})
#define ASKS(call, TYPE, member, ...)                                                              \
    do {                                                                                           \
        client_ready(MESSAGE_##TYPE);                                                              \
        struct columba_future *future = refused_by_the_node(call);                                 \
        was_asked(__LINE__, (struct message){.type = MESSAGE_##TYPE, .member = {__VA_ARGS__}});    \
        columba_future_destroy(future);                                                            \
    } while (0)
#define ASKS_AT_LEVEL(...) ASKS(__VA_ARGS__, .consistency = CONSISTENCY_TWO)

#define USER(name) id_of_name(ID_USER, S(name))
#define GARDEN .conversation = id_of_name(ID_CONVERSATION, S("garden"))
#define OLD columba_message_id_make(5000, 1, "alice")
#define NEW columba_message_id_make(6000, 2, "alice")
#define LENT(id) lend(LIST(struct columba_id, id), sizeof(struct columba_id))

static void messages_ask(void)
{
    static const uint8_t hash[COLUMBA_MEDIA_HASH_BYTES] = {1, [31] = 2};
    const struct columba_id users[] = {{{[15] = 2}}, {{[15] = 1}}, {{[15] = 2}}};
    const struct columba_envelope envelope = {.mentions = users + 1, .mention_count = 2};
#define SAID                                                                                       \
    .body = T("h\0i, not this"), .body_bytes = 3, .type = COLUMBA_TYPE_FILE, .media_url = T("u")
#define KEPT .body = S("h\0i"), .type = COLUMBA_TYPE_FILE, .media_url = S("u")
#define MENTIONS .mentions = slice_of(users + 1, 2 * ID_BYTES)
    ASKS_AT_LEVEL(
        CALL(send, GIVEN(message_send, .from = T("alice"), .to = T("garden"), SAID,
                         .message = LENT(OLD), .created_at_ms = LARGE(7),
                         .envelope =
                             GIVEN(envelope, .reply_to = NEW, .mentions = users, .mention_count = 3,
                                   .lifetime_s = 90000, .media_bytes = LARGE(8),
                                   .media_hash = lend(hash, sizeof(hash))))),
        SEND, send, GARDEN, .message = id_from(OLD), .move_after_ms = COLUMBA_MOVE_AFTER_MS,
        .content = content_of((struct content){KEPT, MENTIONS, .created_at_ms = LARGE(7),
                                               .reply_to = id_from(NEW), .lifetime_s = 90000,
                                               .media_bytes = LARGE(8), .media_hash = {hash, 32}}));
#define NOW .created_at_ms = columba_message_id_unix_ms(LIST(struct columba_id, MADE))
#define MADE columba_future_message(future)
    ASKS_AT_LEVEL(CALL(send, GIVEN(message_send, .from = T("alice"), .to = T("garden"), SAID)),
                  SEND, send, GARDEN, .message = own_id_of(future),
                  .move_after_ms = COLUMBA_MOVE_AFTER_MS,
                  .content = content_of((struct content){KEPT, NOW}));
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    assert_true(columba_direct_name("bob", "alice", direct));
    ASKS_AT_LEVEL(CALL(send, GIVEN(message_send, .from = T("alice"), .to_user = T("bob"))),
                  CONVERSATION_CREATE, conversation_create, .name = slice_of_text(direct),
                  .by = S("alice"), .members = LIST(struct message_member, {S("bob")}),
                  .member_count = 1);
    ASKS_AT_LEVEL(CALL(history_import, T("garden"),
                       GIVEN(import_message, .id = OLD, .from = T("alice"), SAID,
                             .created_at_ms = LARGE(7), .envelope = &envelope),
                       1),
                  HISTORY_IMPORT, history_import, GARDEN, .row_count = 1,
                  .rows = LIST(struct message_history_row,
                               {.message = id_from(OLD),
                                .content = content_of(
                                    (struct content){KEPT, MENTIONS, .created_at_ms = LARGE(7)})}));

#define THERE .from = T("alice"), .conversation = T("garden"), .message = OLD
#define CHANGES(name, type, given, KIND, ...)                                                      \
    ASKS_AT_LEVEL(CALL(name, GIVEN(message_##type, THERE, .change = LENT(NEW), given)), CHANGE,    \
                  change, GARDEN, .message = id_from(OLD), .actor = S("alice"),                    \
                  .change = id_from(NEW), .kind = CHANGE_##KIND, __VA_ARGS__);                     \
    ASKS_AT_LEVEL(CALL(name, GIVEN(message_##type, THERE, given)), CHANGE, change, GARDEN,         \
                  .message = id_from(OLD), .actor = S("alice"), .change = own_id_of(future),       \
                  .kind = CHANGE_##KIND, __VA_ARGS__)
#define ALL(...) __VA_ARGS__
    CHANGES(edit, edit, SAID, EDIT, .content = content_of((struct content){KEPT, NOW}));
    CHANGES(edit, edit, ALL(.edited_at_ms = LARGE(7), .envelope = &envelope), EDIT,
            .content =
                content_of((struct content){MENTIONS, .type = 1, .created_at_ms = LARGE(7)}));
    CHANGES(delete, delete, .only_for_me = false, DELETION, .flags = CHANGE_ONLY_PLAIN);
    CHANGES(delete, delete, .only_for_me = true, HIDING, .flags = CHANGE_ONLY_PLAIN);
    CHANGES(react, react, .reaction = T("yes"), REACTION, .content = S("\0yes"));
    CHANGES(react, react, .reaction = NULL, REACTION, .content = {0});
    CHANGES(set_column, column, ALL(.name = T("seen"), .value = T("b\0y!"), .value_bytes = 3),
            COLUMN, .key = S("seen"), .content = S("\0b\0y"));
    CHANGES(set_column, column, .name = T("seen"), COLUMN, .key = S("seen"));
    CHANGES(pin, pin, .is_taken_down = false, PIN, .content = {0});
    CHANGES(pin, pin, .is_taken_down = true, UNPIN, .content = {0});
}

static void conversations_ask(void)
{
#define IN_GARDEN .conversation = T("garden")
#define TWO .members = LIST(char *const, T("bob"), T("eve")), .member_count = 2
#define BOTH .members = LIST(struct message_member, {S("bob")}, {S("eve")}), .member_count = 2
    ASKS_AT_LEVEL(
        CALL(conversation_create, GIVEN(conversation_new, .name = T("garden"), TWO, .kind = 3,
                                        .created_at_ms = LARGE(7), .by = T("ann"))),
        CONVERSATION_CREATE, conversation_create, .name = S("garden"), BOTH, .kind = 3,
        .created_at_ms = LARGE(7), .by = S("ann"), .if_exists = IF_EXISTS_FAIL);
    ASKS_AT_LEVEL(CALL(conversation_get, T("garden")), CONVERSATION_GET, conversation_get, GARDEN);
    ASKS_AT_LEVEL(CALL(conversation_set, GIVEN(conversation_change, IN_GARDEN, .by = T("ann"),
                                               .title = T("Roses"), .may_send = 1, .may_add = 2)),
                  CONVERSATION_SET, conversation_set, GARDEN, .by = S("ann"), .title = S("Roses"),
                  .sets_title = true, .may_send = 1, .may_add = 2);
    ASKS_AT_LEVEL(CALL(members_remove, GIVEN(members_change, IN_GARDEN, TWO, .by = T("ann"))),
                  MEMBERS_CHANGE, members_change, GARDEN, BOTH, .by = S("ann"), .kind = ACT_REMOVE);
    ASKS_AT_LEVEL(CALL(members, GIVEN(members_read, IN_GARDEN, .after = LENT(OLD), .limit = 700,
                                      .reader = T("bob"))),
                  MEMBERS_READ, members_read, GARDEN, .after = id_from(OLD), .limit = 700,
                  .reader = USER("bob"));
    for (unsigned i = 0; i < 3; i++) {
#define HOW .type = 3, .without_deleted = i == 0, .only_pinned = i == 1, .oldest_first = i == 2
        ASKS_AT_LEVEL(
            CALL(history, GIVEN(history_read, IN_GARDEN, HOW, .before = LENT(NEW), .limit = 1000)),
            HISTORY_READ, history_read, GARDEN, HOW, .before = id_from(NEW), .limit = 1000);
    }
    const struct columba_id garden = columba_conversation_id("garden");
    ASKS_AT_LEVEL(CALL(fetch_one, LENT(garden), GIVEN(id, {1, [15] = 2})), HISTORY_READ,
                  history_read, GARDEN, .after = {{1, [15] = 1}}, .oldest_first = true, .limit = 1);
    ASKS_AT_LEVEL(CALL(receipts, T("garden"), NULL), CONVERSATION_GET, conversation_get, GARDEN);
    ASKS_AT_LEVEL(CALL(receipts, T("garden"), GIVEN(id, {1, [15] = 1})), HISTORY_READ, history_read,
                  GARDEN, .before = {{1, [15] = 2}}, .limit = 1);
    ASKS_AT_LEVEL(CALL(receipts, T("garden"), NULL), MEMBERS_READ, members_read, GARDEN);
    ASKS(CALL(typing, T("bob"), T("garden")), TYPING, typing, GARDEN, .from = S("bob"));
}

static void users_ask(void)
{
#define BOB .user = USER("bob")
    ASKS_AT_LEVEL(CALL(inbox, GIVEN(inbox_read, .user = T("bob"))), INBOX_READ, inbox_read, BOB,
                  .limit = 100);
    ASKS_AT_LEVEL(CALL(inbox, GIVEN(inbox_read, .user = T("bob"), IN_GARDEN, .limit = 1000,
                                    .list = COLUMBA_INBOX_ARCHIVED, .with_previews = true)),
                  INBOX_READ, inbox_read, BOB, GARDEN, .limit = 1000, .list = 4,
                  .with_previews = true);
    for (uint32_t i = 0; i < 3; i++) {
#define CHOSEN .is_archived = i == 0, .is_pinned = i == 1, .is_marked_unread = i == 2
        ASKS_AT_LEVEL(
            CALL(inbox_set, GIVEN(inbox_choice, .user = T("bob"), IN_GARDEN, .set = 15 + i, CHOSEN,
                                  .muted_until_ms = LARGE(7), .draft = i == 2 ? "" : T("so"))),
            INBOX_SET, inbox_set, BOB, GARDEN, .choices = 15 + i, CHOSEN,
            .muted_until_ms = LARGE(7), .draft = i == 1 ? S("\0so") : S(""));
    }
    ASKS_AT_LEVEL(CALL(mark_read, T("bob"), T("garden"), LENT(NEW)), MARK_READ, mark_read, BOB,
                  GARDEN, .up_to = id_from(NEW), .name = S("bob"));
    ASKS_AT_LEVEL(CALL(mark_read, T("bob"), T("garden"), NULL), HISTORY_READ, history_read, GARDEN,
                  .limit = 1);
    ASKS_AT_LEVEL(CALL(mark_delivered, T("bob"), T("garden"), LENT(NEW)), MARK_DELIVERED,
                  mark_delivered, BOB, .name = S("bob"), .mark_count = 1,
                  .marks = LIST(struct message_delivered_mark, {GARDEN, id_from(NEW)}));
    ASKS_AT_LEVEL(
        CALL(inbox_import,
             LIST(struct columba_import_inbox, {T("bob"), IN_GARDEN, .last = NEW, .marker = OLD},
                  {T("eve"), IN_GARDEN, .is_channel = true}),
             2),
        INBOX_IMPORT, inbox_import, .row_count = 2,
        .rows = LIST(struct message_inbox_import_row,
                     {BOB, GARDEN, .last = id_from(NEW), .marker = id_from(OLD)},
                     {USER("eve"), GARDEN, .is_channel = true}));
    ASKS_AT_LEVEL(CALL(contact_set, T("bob"), T("eve"), COLUMBA_CONTACT_ASKS), CONTACT_SET,
                  contact_set, S("bob"), S("eve"), CONTACT_ASKS);
    ASKS_AT_LEVEL(
        CALL(contacts, GIVEN(contacts_read, .user = T("bob"), .after = OLD, .limit = 700)),
        CONTACTS_READ, contacts_read, BOB, .after = id_from(OLD), .limit = 700);
    ASKS(CALL(presence_get, T("bob")), PRESENCE_READ, presence_read, BOB);
    ASKS(CALL(devices, T("bob")), DEVICES_READ, devices_read, BOB);
    ASKS(CALL(device_unlink, T("bob"), T("pad")), DEVICE_UNLINK, device_unlink, BOB,
         .device = id_of_name(ID_DEVICE, S("pad")));
    ASKS_AT_LEVEL(CALL(device_set_push, T("bob"), T("pad"), T("wake")), DEVICE_SET, device_set,
                  S("bob"), S("pad"), S("wake"));
    ASKS_AT_LEVEL(CALL(device_set_push, T("bob"), T("pad"), NULL), DEVICE_SET, device_set,
                  .user = S("bob"), .device = S("pad"));
    ASKS(CALL(admin, T("node1"), T("say"), LIST(char *const, T("a"), T("b")), 2), ADMIN, admin,
         .command = S("say"), .arguments = LIST(struct slice, S("a"), S("b")), .argument_count = 2);
}

/* Nodes are shown the name where it decides who may. */
static void values_and_rows_ask(bool is_shared)
{
#define NAME is_shared ? T("mls t") : T("t")
#define COLUMNS(...) columns_of(LIST(struct wide_column, __VA_ARGS__, {0}))
#define TABLE .table = NAME, .partition = T("p\0pp!"), .partition_bytes = 4
#define ROW TABLE, .row = T("r\0w!"), .row_bytes = 3
#define RANGE TABLE, .from = T("b!"), .from_bytes = 1, .to = T("xx!"), .to_bytes = 2
#define PLACE .partition = sharing_id(ID_WIDE, whole), .name = whole
#define VALUE .id = sharing_id(ID_REGISTER, name), .name = is_shared ? name : S("")
    const struct slice name = is_shared ? S("mls t") : S("t"),
                       whole = is_shared ? S("mls t\0p\0pp") : S("t\0p\0pp");
    const struct columba_row_column given[] = {
        {"tags", "vip", 3, .rule = COLUMBA_RULE_SET, .lifetime_s = 2},
        {"city", "L\0ma!", 4, .rule = COLUMBA_RULE_LAST, .lifetime_s = 3},
        {"top", "9", 1, .rule = COLUMBA_RULE_GREATEST}};
#define TAGS .kind = WIDE_ELEMENT, .name = S("tags"), .value = S("vip")
#define CITY .kind = WIDE_LAST, .name = S("city")
#define TOP .kind = WIDE_GREATEST, .name = S("top")
#define PUT                                                                                        \
    COLUMNS({CITY, .value = S("L\0ma"), .expires_ms = 3000}, {TOP, .value = S("9")},               \
            {TAGS, .expires_ms = 2000})
    ASKS(CALL(cas_read, NAME), REGISTER_READ, register_read, VALUE);
    ASKS(CALL(cas, GIVEN(cas_change, .name = NAME, .revision = LARGE(7), T("m\0e!"), 3)),
         REGISTER_CHANGE, register_change, VALUE, .revision = LARGE(7), .value = S("m\0e"));
    ASKS_AT_LEVEL(CALL(row_put, GIVEN(row_write, ROW, given, 3, .stamp = LARGE(7))), WIDE_WRITE,
                  wide_write, PLACE, .key = S("r\0w"), .columns = PUT, .stamp = LARGE(7));
    ASKS_AT_LEVEL(CALL(row_delete, GIVEN(row_write, ROW, given, 2, .stamp = LARGE(7))), WIDE_WRITE,
                  wide_write, PLACE, .key = S("r\0w"), .stamp = LARGE(7),
                  .columns = COLUMNS({CITY, .is_removed = true}, {TAGS, .is_removed = true}));
    for (unsigned is = 0; is < 2; is++) {
        ASKS_AT_LEVEL(CALL(row_delete, GIVEN(row_write, ROW, .for_good = is)), WIDE_WRITE,
                      wide_write, PLACE, .key = S("r\0w"), .stamp = columba_future_stamp(future),
                      .removal = is ? WIDE_REMOVES_FOR_GOOD : WIDE_REMOVES_ROW);
        ASKS_AT_LEVEL(CALL(row_scan, GIVEN(row_range, RANGE, T("c\0ccc!"), 5, .backwards = is,
                                           .limit = 700, LIST(char *const, T("a"), T("bb")), 2)),
                      WIDE_READ, wide_read, PLACE, .from = is ? S("b") : S("c\0ccc\0"),
                      .to = is ? S("c\0ccc") : S("xx"), .backwards = is, .limit = 700,
                      .names = S("\1a\2bb"));
    }
    ASKS_AT_LEVEL(CALL(row_scan, GIVEN(row_range, TABLE)), WIDE_READ, wide_read, PLACE);
    ASKS_AT_LEVEL(CALL(row_get, GIVEN(row_read, ROW)), WIDE_READ, wide_read, PLACE,
                  .from = S("r\0w"), .to = S("r\0w\0"), .limit = 1);
    ASKS_AT_LEVEL(CALL(row_delete_range, GIVEN(row_range, RANGE)), WIDE_CLEAR, wide_clear, PLACE,
                  .from = S("b"), .to = S("xx"), .stamp = columba_future_stamp(future));
    ASKS(CALL(row_put_if, GIVEN(row_write, ROW, given, 3),
              GIVEN(row_condition, 0, COLUMBA_ROW_PRESENT, given + 1, 1, given, 3, false)),
         WIDE_CHANGE, wide_change, sharing_id(ID_WIDE, whole), S("r\0w"), PUT, .name = whole,
         .presence = WIDE_IS_PRESENT, .has = COLUMNS({CITY, .value = S("L\0ma")}),
         .lacks = COLUMNS({CITY}, {TOP}, {TAGS}));
    ASKS(CALL(row_delete_if, GIVEN(row_write, ROW),
              GIVEN(row_condition, .presence = COLUMBA_ROW_PRESENT)),
         WIDE_CHANGE, wide_change, sharing_id(ID_WIDE, whole), S("r\0w"), .name = whole,
         .removal = WIDE_REMOVES_ROW, .presence = WIDE_IS_PRESENT);
}

static void open_ranges_and_whole_rows_ask(void)
{
    const bool is_shared = false;
    const struct slice whole = S("t\0p\0pp");
    const struct columba_row_column first = {"since", "1", 1, .rule = COLUMBA_RULE_FIRST};
#define SINCE .kind = WIDE_FIRST, .name = S("since"), .value = S("1")
#define FROM .from = T("b"), .from_bytes = 1
#define TO .to = T("b"), .to_bytes = 1
#define STAMP .stamp = columba_future_stamp(future)
    ASKS_AT_LEVEL(CALL(row_delete_range, GIVEN(row_range, TABLE, FROM)), WIDE_CLEAR, wide_clear,
                  PLACE, .from = S("b"), STAMP);
    ASKS_AT_LEVEL(CALL(row_delete_range, GIVEN(row_range, TABLE, TO)), WIDE_CLEAR, wide_clear,
                  PLACE, .to = S("b"), STAMP);
    ASKS_AT_LEVEL(CALL(row_scan, GIVEN(row_range, TABLE, FROM, TO)), WIDE_READ, wide_read, PLACE,
                  .from = S("b"), .to = S("b"));
    ASKS_AT_LEVEL(
        CALL(row_scan, GIVEN(row_range, TABLE, FROM, .cursor = T("b"), .cursor_bytes = 1)),
        WIDE_READ, wide_read, PLACE, .from = S("b\0"));
    ASKS(CALL(row_put_if, GIVEN(row_write, ROW, &first, 1, .replaces = true),
              GIVEN(row_condition, .presence = COLUMBA_ROW_ABSENT, &first, 1)),
         WIDE_CHANGE, wide_change, sharing_id(ID_WIDE, whole), S("r\0w"), COLUMNS({SINCE}),
         .name = whole, .removal = WIDE_REMOVES_ROW, .presence = WIDE_IS_ABSENT,
         .has = COLUMNS({SINCE}));
    ASKS(CALL(row_delete_if, GIVEN(row_write, ROW, .for_good = true),
              GIVEN(row_condition, .presence = COLUMBA_ROW_PRESENT)),
         WIDE_CHANGE, wide_change, sharing_id(ID_WIDE, whole), S("r\0w"), .name = whole,
         .removal = WIDE_REMOVES_FOR_GOOD, .presence = WIDE_IS_PRESENT);
}

static void later_steps_and_other_kinds_ask(void)
{
    ASKS_AT_LEVEL(CALL(mark_read, T("bob"), T("garden"), NULL), MARK_READ, mark_read, BOB, GARDEN,
                  .up_to = id_from(OLD), .name = S("bob"));
    ASKS_AT_LEVEL(CALL(receipts, T("garden"), NULL), HISTORY_READ, history_read, GARDEN,
                  .limit = 1);
    ASKS_AT_LEVEL(
        CALL(fetch_one, LENT(columba_conversation_id("garden")), GIVEN(id, {1})), HISTORY_READ,
        history_read, GARDEN,
        .after = {{0, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255}},
        .oldest_first = true, .limit = 1);
    ASKS_AT_LEVEL(CALL(send, GIVEN(message_send, .from = T("alice"), .to_user = T("bob"), SAID)),
                  SEND, send, id_of_name(ID_CONVERSATION, S("direct:alice,bob")),
                  .message = own_id_of(future), .move_after_ms = COLUMBA_MOVE_AFTER_MS,
                  .content = content_of((struct content){KEPT, NOW}));
    ASKS_AT_LEVEL(CALL(strangers_set, T("bob"), COLUMBA_CONTACT_BLOCKED), CONTACT_SET, contact_set,
                  S("bob"), S(""), CONTACT_BLOCKED);
    ASKS_AT_LEVEL(
        CALL(members_set_role, GIVEN(members_change, IN_GARDEN, TWO, .role = COLUMBA_ROLE_ADMIN)),
        MEMBERS_CHANGE, members_change, GARDEN, BOTH, .kind = ACT_ROLE, .role = COLUMBA_ROLE_ADMIN);
    ASKS_AT_LEVEL(
        CALL(conversation_create, GIVEN(conversation_new, .name = T("garden"), .by = T("ann"))),
        CONVERSATION_CREATE, conversation_create, .name = S("garden"), .by = S("ann"),
        .if_exists = IF_EXISTS_FAIL);
    ASKS_AT_LEVEL(
        CALL(history_import, T("garden"),
             GIVEN(import_message, .id = OLD, .from = T("alice"),
                   .envelope = GIVEN(envelope, .reply_to = NEW, .lifetime_s = 5)),
             1),
        HISTORY_IMPORT, history_import, GARDEN, .row_count = 1,
        .rows = LIST(
            struct message_history_row,
            {.message = id_from(OLD),
             .content = content_of((struct content){
                 .type = 1, .created_at_ms = 5000, .reply_to = id_from(NEW), .lifetime_s = 5})}));
    /* The level of a call goes before that of its client. */
    ASKS(columba_conversation_get(client, "garden",
                                  GIVEN(call, .consistency = COLUMBA_CONSISTENCY_ONE)),
         CONVERSATION_GET, conversation_get, GARDEN, .consistency = CONSISTENCY_ONE);
    ASKS(columba_conversation_get(client, "garden", GIVEN(call, .timeout_ms = 60000)),
         CONVERSATION_GET, conversation_get, GARDEN, .consistency = level ? 0 : CONSISTENCY_TWO);
}

static void a_node_is_asked_all_that_was_given_and_nothing_else(void **state)
{
    (void)state;
    const struct id garden = id_from(columba_conversation_id("garden")), old = id_from(OLD);
    begin(FAKE_WELL, NULL);
    fake_tell(node, &garden, &old, content_of((struct content){.type = COLUMBA_TYPE_TEXT}));
    fake_refuse(node, (struct message_status){.error = ERR_NOT_ALLOWED});
    answer_with(MESSAGE_SEND,
                (struct message){.type = MESSAGE_STATUS, .status.error = ERR_UNKNOWN_CONVERSATION});
    answer_with(MESSAGE_CONVERSATION_GET, (struct message){.type = MESSAGE_CONVERSATION,
                                                           .conversation.conversation = garden});
    for (unsigned round = 0; round < 2; round++) {
        static const struct columba_call two = {.consistency = COLUMBA_CONSISTENCY_TWO};
        level = round == 0 ? &two : NULL;
        messages_ask();
        conversations_ask();
        users_ask();
        values_and_rows_ask(false);
        values_and_rows_ask(true);
        open_ranges_and_whole_rows_ask();
        later_steps_and_other_kinds_ask();
    }
    end();
}

/* --- what is refused -------------------------------------------------------------------------- */

static int connect_to_node(void **state)
{
    (void)state;
    level = NULL;
    begin(FAKE_WELL, NULL);
    return 0;
}

static int nothing_was_asked(void **state)
{
    (void)state;
    unsigned asked = 0;
    assert_int_equal(finish(columba_ping(client, NULL, NULL)), COLUMBA_ERROR_OK);
    for (unsigned type = MESSAGE_PING + 1; type < 256; type++) {
        asked += node->asked[type];
    }
    end();
    return (int)asked;
}

/* So that a program that waits for its descriptor hears of it. */
static struct columba_future *woken(struct columba_future *future)
{
    assert_true(client->is_woken);
    return future;
}

#define REFUSED(call, CODE, words)                                                                 \
    ends((columba_dispatch(client, 0), woken(call)), COLUMBA_ERROR_##CODE, words)
#define NO(what, call) REFUSED(call, INVALID, "the name of the " what " is missing")
/* All is wrong at first, and is put right one by one: the first mistake is the one that is told. */
#define THEN(mended, CODE, words) ((mended), REFUSED(ATTEMPT, CODE, words))
#define THEN_NO(mended, what) ((mended), NO(what, ATTEMPT))

static void the_first_mistake_in_a_message_is_told(void **state)
{
    (void)state;
    struct columba_envelope envelope = {.reply_to = {{1}},
                                        .mentions = GIVEN(id, {1}),
                                        .mention_count = 65,
                                        .lifetime_s = UINT32_MAX,
                                        .media_hash = key_one};
    struct columba_message_send send = {.to = "",
                                        .to_user = "",
                                        .body = "",
                                        .body_bytes = 65473,
                                        .media_url = letters(2049),
                                        .message = GIVEN(id, {1}),
                                        .created_at_ms = UINT64_MAX,
                                        .envelope = &envelope};
#define ATTEMPT CALL(send, &send)
    REFUSED(ATTEMPT, INVALID, "send to a conversation or to a user, not both");
    THEN_NO(send.to = NULL, "sender");
    THEN_NO(send.from = "alice", "user");
    THEN(send.to_user = "alice", INVALID, "needs another user");
    THEN_NO(send.to_user = NULL, "conversation");
    THEN(send.to = "garden", INVALID, "created_at is after the year 9999");
    THEN(send.created_at_ms = 0, TOO_LARGE, "the body has 65473 bytes, and the limit is 65472");
    THEN(send.body_bytes = 0, TOO_LARGE, "a media URL has at most 2048 bytes");
    THEN(send.media_url = "", TOO_LARGE, "at most 64 users");
    THEN((envelope.mentions = NULL, envelope.mention_count = 0), INVALID,
         "size or hash needs a media URL");
    THEN(envelope.media_hash = NULL, INVALID,
         "a TTL of 4294967295 s is above the limit of 316224000");
    THEN(envelope.lifetime_s = 0, INVALID, "the id of the message replied to");
    THEN(envelope.reply_to = OLD, INVALID, "the message id is not a version 7 UUID");
#undef ATTEMPT
    struct columba_message_edit edit = {.change = GIVEN(id, {1}), .envelope = &envelope};
#define ATTEMPT CALL(edit, &edit)
    NO("conversation", ATTEMPT);
    THEN_NO(edit.conversation = "garden", "sender");
    THEN(edit.from = "alice", INVALID, "the message id is not");
    THEN(edit.message = OLD, INVALID, "the change id is not a version 7 UUID");
    THEN(edit.change = NULL, INVALID, "cannot change a message's reply target");
#undef ATTEMPT
    struct columba_message_column column = {THERE, .value = "by", .value_bytes = 4097};
#define ATTEMPT CALL(set_column, &column)
    REFUSED(ATTEMPT, TOO_LARGE, "the column's value has 4097 bytes, and the limit is 4096");
    THEN_NO(column.value_bytes = 2, "column");
    THEN(column.name = letters(65), TOO_LARGE, "a column's name has at most 64 bytes");
#undef ATTEMPT
    REFUSED(CALL(react, GIVEN(message_react, THERE, .reaction = letters(65))), TOO_LARGE,
            "the reaction has 65 bytes, and the limit is 64");
}

static void the_first_mistake_about_a_conversation_or_user_is_told(void **state)
{
    (void)state;
    const struct columba_id id = OLD, none = {{0}};
    struct columba_conversation_new create = {.created_at_ms = UINT64_MAX,
                                              .kind = (enum columba_kind) - 1,
                                              .by = "",
                                              .members = LIST(char *const, NULL, NULL),
                                              .member_count = 2};
#define ATTEMPT CALL(conversation_create, &create)
    NO("conversation", ATTEMPT);
    THEN(create.name = "garden", INVALID, "after the year 9999");
    THEN(create.created_at_ms = 0, INVALID, "unknown conversation kind -1");
    THEN_NO(create.kind = 0, "creator");
    THEN_NO(create.by = NULL, "member");
#undef ATTEMPT
    struct columba_conversation_change set = {
        .by = "", .title = "a\nb", .may_add = 3, .retention_s = UINT32_MAX - 1};
#define ATTEMPT CALL(conversation_set, &set)
    NO("conversation", ATTEMPT);
    THEN(set.conversation = "garden", INVALID, "has an invalid value");
    THEN(set.may_add = 0, INVALID, "a retention of 4294967294 s is above the limit of 316224000");
    THEN_NO(set.retention_s = 0, "acting user");
    THEN(set.by = NULL, INVALID, "the title contains a control character");
#undef ATTEMPT
    struct columba_members_change change = {.by = "", .role = 4};
#define ATTEMPT CALL(members_add, &change)
    NO("conversation", ATTEMPT);
    THEN_NO(change.conversation = "garden", "acting user");
    THEN(change.by = NULL, INVALID, "there is no role 4");
    THEN(change.role = 0, INVALID, "no members were given");
#undef ATTEMPT
    struct columba_history_read read = {
        .limit = 1001, .from = "", .reader = "", .after = &id, .at_ms = 1, .only_pinned = true};
#define ATTEMPT CALL(history, &read)
    NO("conversation", ATTEMPT);
    THEN(read.conversation = "garden", TOO_LARGE, "at most 1000 messages");
    THEN((read.limit = 0, read.only_pinned = false), INVALID, "around a message or a time");
    THEN((read.after = NULL, read.only_pinned = true), INVALID, "around a message or a time");
    THEN_NO(read.at_ms = 0, "sender");
    THEN_NO(read.from = NULL, "reader");
#undef ATTEMPT
    struct columba_inbox_choice choice = {.draft = letters(4097)};
#define ATTEMPT CALL(inbox_set, &choice)
    NO("user", ATTEMPT);
    THEN_NO(choice.user = "bob", "conversation");
    THEN(choice.conversation = "garden", INVALID, "no setting was given");
    THEN(choice.set = 16, TOO_LARGE, "a draft has at most 4096 bytes");
#undef ATTEMPT
    NO("reader", CALL(members, GIVEN(members_read, IN_GARDEN, .reader = "")));
    NO("conversation", CALL(members, GIVEN(members_read, .limit = 1001)));
    REFUSED(CALL(conversation_set,
                 GIVEN(conversation_change, IN_GARDEN, .history = (enum columba_history_from) - 1)),
            INVALID, "an invalid value");
    REFUSED(CALL(conversation_set,
                 GIVEN(conversation_change, IN_GARDEN, .may_send = (enum columba_who) - 1)),
            INVALID, "an invalid value");
    REFUSED(CALL(conversation_set,
                 GIVEN(conversation_change, IN_GARDEN, .may_add = (enum columba_who) - 1)),
            INVALID, "an invalid value");
    NO("user", CALL(inbox, GIVEN(inbox_read, .conversation = "")));
    NO("conversation", CALL(inbox, GIVEN(inbox_read, .user = "bob", .conversation = "")));
    NO("conversation", CALL(mark_read, "bob", NULL, &id));
    NO("conversation", CALL(mark_delivered, "bob", NULL, NULL));
    NO("user", CALL(typing, NULL, "garden"));
    NO("user", CALL(contacts, GIVEN(contacts_read, 0)));
    NO("other user", CALL(contact_set, NULL, NULL, COLUMBA_CONTACT_ASKS));
    NO("user", CALL(device_unlink, NULL, "pad"));
    NO("user", CALL(device_set_push, NULL, NULL, letters(1025)));
    NO("device", CALL(device_set_push, "bob", NULL, letters(1025)));
    NO("user", CALL(token, GIVEN(token_wish, 0)));
    REFUSED(CALL(token, GIVEN(token_wish, .issuer = "x", .user = "ada")), INVALID,
            "issuer: line 1");
    REFUSED(CALL(token_use, "ada"), INVALID, "the client has no token");
    REFUSED(CALL(fetch_one, NULL, &id), INVALID, "message id is missing");
    REFUSED(CALL(fetch_one, &id, NULL), INVALID, "message id is missing");
    REFUSED(CALL(fetch_one, &id, &none), INVALID, "message id is missing");
    REFUSED(CALL(admin, NULL, "say", LIST(char *const, "a", NULL), 2), INVALID, "argument 2 of");
    REFUSED(CALL(admin, "node2", "say", NULL, 0), NOT_FOUND, "the cluster has no node node2");
    REFUSED(columba_connect(client, GIVEN(call, .size = 1)), INVALID, "a wrong `size`");
    REFUSED(columba_connect(client, GIVEN(call, .consistency = (int)CONSISTENCY_SERIAL)), INVALID,
            "there is no consistency level 8");
    ends(columba_connect(NULL, NULL), COLUMBA_ERROR_INVALID, "the client is NULL");
}

static void an_import_is_counted_as_the_header_says(void **state)
{
    (void)state;
    static struct columba_import_message messages[13];
    struct columba_import_inbox row = {0};
    for (size_t i = 0; i < 13; i++) {
        messages[i] = (struct columba_import_message){
            .from = "alice", .body = letters(60000), .body_bytes = 60000};
    }
    messages[1].envelope = GIVEN(envelope, .lifetime_s = 1);
    messages[2].media_url = "url";
    messages[0].from = NULL;
    messages[0].body_bytes = 786432 + 1 - 12 * (60000 + 5 + 160) - 1280 - 3;
#define ATTEMPT CALL(history_import, "garden", messages, 13)
    REFUSED(ATTEMPT, TOO_LARGE, "13 messages of 786433 bytes together");
    THEN(messages[0].body_bytes--, INVALID, "a message id is not a version 7 UUID");
    THEN_NO(messages[0].id = OLD, "sender");
#undef ATTEMPT
    NO("conversation", CALL(history_import, NULL, NULL, 0));
    REFUSED(CALL(history_import, "garden",
                 GIVEN(import_message, .id = OLD, .from = "alice", .body = "", .body_bytes = MIB),
                 1),
            TOO_LARGE, "the body ");
    REFUSED(CALL(history_import, "garden", NULL, 1000), INVALID, "`messages` is NULL");
    REFUSED(CALL(inbox_import, NULL, 1000), INVALID, "`rows` is NULL");
    REFUSED(
        CALL(history_import, "garden",
             LIST(struct columba_import_message, {.id = OLD, .from = "alice"}, {.from = "alice"}),
             2),
        INVALID, "not a version 7 UUID");
    REFUSED(CALL(history_import, "garden", NULL, 0), INVALID, "1 to 1000 messages");
    REFUSED(CALL(inbox_import, NULL, 0), INVALID, "1 to 1000 inbox rows");
    REFUSED(CALL(inbox_import, &row, 1001), TOO_LARGE, "1 to 1000 inbox rows");
#define ATTEMPT CALL(inbox_import, &row, 1)
    NO("user", ATTEMPT);
    THEN_NO(row.user = "bob", "conversation");
#undef ATTEMPT
}

static void the_first_mistake_about_a_row_is_told(void **state)
{
    (void)state;
    struct columba_row_column two[] = {
        {.name = "b"}, {.value = "", .value_bytes = 65537, .rule = COLUMBA_RULE_SET}};
    struct columba_row_write write = {
        .columns = two, .column_count = 2, .replaces = true, .for_good = true, .stamp = LARGE(7)};
    struct columba_row_condition condition = {.presence = 3};
#define ATTEMPT CALL(row_delete_if, &write, &condition)
    NO("table", ATTEMPT);
    THEN(write.table = "t", INVALID, "the partition key is empty");
    THEN((write.partition = "p", write.partition_bytes = 1), INVALID, "the row key is empty");
    THEN((write.row = "r", write.row_bytes = 201), TOO_LARGE,
         "has 201 bytes, and the limit is 200");
    THEN_NO(write.row_bytes = 1, "column");
    THEN(two[1].name = letters(65), TOO_LARGE, "its name has 65 bytes, and the limit is 64");
    THEN(two[1].name = letters(64), TOO_LARGE, "its element has 65537 bytes, and the limit is 128");
    THEN(two[1].rule = COLUMBA_RULE_FIRST, TOO_LARGE,
         "value has 65537 bytes, and the limit is 65536");
    THEN(two[1].value_bytes = 0, INVALID, "remove the whole row");
    THEN(two[1] = two[0], INVALID, "column b is given twice");
    THEN(write.column_count = 1, INVALID, "`replaces` applies only to a put");
    THEN(write.replaces = false, INVALID, "a permanent removal covers the whole row");
    THEN(write.for_good = false, INVALID, "a conditional write cannot set a timestamp");
    THEN(write.stamp = 0, INVALID, "an invalid presence value");
    THEN(condition.presence = 0, INVALID, "the condition is empty");
#undef ATTEMPT
    const char *names[65] = {"a"};
    struct columba_row_range range = {.to = letters(201),
                                      .to_bytes = 201,
                                      .cursor = "z",
                                      .cursor_bytes = 1,
                                      .limit = 1001,
                                      .columns = names,
                                      .column_count = 65};
#define ATTEMPT CALL(row_scan, &range)
    NO("table", ATTEMPT);
    NO("table", CALL(row_delete_range, &range));
    NO("table", CALL(row_get, GIVEN(row_read, 0)));
    range.table = range.partition = "t";
    THEN(range.partition_bytes = 1, TOO_LARGE, "a row's key has at most 200 bytes");
    THEN(range.to_bytes = 200, TOO_LARGE, "a page has at most 1000 rows");
    THEN(range.limit = 0, INVALID, "the cursor is outside the range");
    THEN((range.cursor = NULL, range.cursor_bytes = 0), INVALID,
         "65 column names: at most 64 can be requested at once");
    THEN_NO(range.column_count = 64, "column");
#undef ATTEMPT
    REFUSED(CALL(row_get, GIVEN(row_read, .table = "t", "p", 1)), INVALID, "the row key is empty");
    REFUSED(CALL(row_delete_range, GIVEN(row_range, 0, "t", "p", 1, .from = "b", 1, "a", 1)),
            INVALID, "ends before it begins");
    NO("value", CALL(cas_read, NULL));
    NO("value", CALL(cas, GIVEN(cas_change, .value = "v", .value_bytes = 1)));
}

static void a_limit_is_told_with_its_numbers(void **state)
{
    (void)state;
    const char *const *const many = LIST(char *const, [16] = "a");
    REFUSED(CALL(devices, letters(513)), TOO_LARGE, "the name of the user has more than 512 bytes");
    REFUSED(CALL(admin, NULL, "say", many, 17), INVALID, "a command takes at most 16 arguments");
    REFUSED(CALL(admin, NULL, "say", LIST(char *const, letters(2047), letters(2047)), 2), TOO_LARGE,
            "the command's arguments are too long");
    REFUSED(CALL(admin, NULL, NULL, NULL, 0), INVALID, "the command is missing");
    REFUSED(CALL(device_set_push, "bob", "pad", letters(1025)), TOO_LARGE,
            "the token has 1025 bytes, and the limit is 1024");
    REFUSED(CALL(cas, GIVEN(cas_change, .name = "n", .value = "", .value_bytes = 99999)), TOO_LARGE,
            "the value has 99999 bytes, and the limit is 65536");
    REFUSED(CALL(cas, GIVEN(cas_change, .name = "n", .value_bytes = 3)), INVALID,
            "`value` is NULL");
    REFUSED(CALL(members, GIVEN(members_read, IN_GARDEN, .limit = 1001)), TOO_LARGE,
            "a page has at most 1000 members");
    REFUSED(CALL(members_add,
                 GIVEN(members_change, IN_GARDEN, .members = many, .member_count = SIZE_MAX)),
            TOO_LARGE, "at most 100000 members; repeat");
    REFUSED(CALL(members_remove, GIVEN(members_change, IN_GARDEN, .role = (enum columba_role) - 1)),
            INVALID, "there is no role -1");
    REFUSED(CALL(inbox, GIVEN(inbox_read, .user = "bob", .limit = 1001)), TOO_LARGE,
            "has at most 1000 conversations");
    REFUSED(CALL(inbox, GIVEN(inbox_read, .user = "bob", .list = (enum columba_inbox_list) - 1)),
            INVALID, "unknown inbox list");
    REFUSED(CALL(inbox, GIVEN(inbox_read, .user = "bob", .cursor = GIVEN(inbox_cursor, {1}))),
            INVALID, "the cursor is not from a page of this user's list");
    REFUSED(
        CALL(history, GIVEN(history_read, IN_GARDEN, .only_pinned = true, .oldest_first = true)),
        INVALID, "pinned messages can only be read newest first");
    REFUSED(CALL(mark_delivered, "bob", "garden", NULL), INVALID,
            "the id of the last delivered message");
    REFUSED(CALL(edit, GIVEN(message_edit, THERE, .envelope = GIVEN(envelope, .lifetime_s = 1))),
            INVALID, "reply target or TTL");
    REFUSED(CALL(edit, GIVEN(message_edit, THERE, .envelope = GIVEN(envelope, .media_bytes = 1))),
            INVALID, "needs a media URL");
    REFUSED(CALL(edit, GIVEN(message_edit, THERE, .body_bytes = 1)), INVALID, "`body` is NULL");
    REFUSED(CALL(pin, GIVEN(message_pin, .from = "bob", IN_GARDEN, .message = {{1}})), INVALID,
            "the message id is not");
    REFUSED(CALL(pin, GIVEN(message_pin, THERE, .change = GIVEN(id, {0}))), INVALID,
            "the change id");
    REFUSED(CALL(history_import, "garden", GIVEN(import_message, .id = {{1}}, .from = "bob"), 1),
            INVALID, "not a version 7 UUID");
    REFUSED(CALL(members_add, GIVEN(members_change, IN_GARDEN, .member_count = 1)), INVALID,
            "`members` is NULL");
    NO("member",
       CALL(members_add, GIVEN(members_change, IN_GARDEN, .members = LIST(char *const, "bob", NULL),
                               .member_count = 2)));
    NO("user",
       CALL(inbox_import, LIST(struct columba_import_inbox, {"bob", IN_GARDEN}, {IN_GARDEN}), 2));
    NO("user", CALL(mark_delivered, NULL, "garden", NULL));
    NO("user", CALL(contact_set, NULL, "eve", COLUMBA_CONTACT_ASKS));
    NO("device", CALL(device_unlink, "bob", NULL));
    NO("conversation", CALL(typing, "bob", NULL));
    REFUSED(CALL(send, NULL), INVALID, "the call's arguments are missing (NULL)");
}

static void what_is_wrong_with_a_column_or_a_range_is_named(void **state)
{
    (void)state;
#define PUTS(...)                                                                                  \
    CALL(row_put,                                                                                  \
         GIVEN(row_write, .table = "t", "p", 1, "r", 1, GIVEN(row_column, "c", __VA_ARGS__), 1))
#define SOME_ROWS(...) GIVEN(row_range, 0, "t", "p", 1, __VA_ARGS__)
    REFUSED(PUTS(.lifetime_s = UINT32_MAX), INVALID, "column c has a TTL of more than ten years");
    REFUSED(PUTS(.value_bytes = 1), INVALID, "`value` is NULL");
    REFUSED(PUTS(.rule = (enum columba_rule) - 1), INVALID, "column c has an unknown merge rule");
    REFUSED(PUTS(.rule = COLUMBA_RULE_SET + 1), INVALID, "column c has an unknown merge rule");
    REFUSED(PUTS(.rule = COLUMBA_RULE_GREATEST, .lifetime_s = 1), INVALID,
            "column c cannot have a TTL");
    REFUSED(CALL(row_delete, GIVEN(row_write, .table = "t", "p", 1, "r", 1,
                                   GIVEN(row_column, "c", .rule = COLUMBA_RULE_GREATEST), 1)),
            INVALID, "column c cannot be removed under its merge rule");
    struct columba_row_column three[] = {{.name = "a"}, {.name = "b"}, {.name = "b"}};
    struct columba_row_write write = {0, "t", "p", 1, "r", 1, .for_good = true};
#define ATTEMPT CALL(row_put, &write)
    REFUSED(ATTEMPT, INVALID, "a permanent removal covers the whole row");
    THEN(write.for_good = false, INVALID, "there are no columns to put");
    THEN(write.column_count = 1, INVALID, "`columns` is NULL");
    THEN((write.columns = three, write.column_count = 3), INVALID, "column b is given twice");
    three[0].value = three[1].value = letters(three[0].value_bytes = three[1].value_bytes = 65536);
    THEN(write.column_count = 2, TOO_LARGE, " bytes, and the limit for a row is 131072");
#undef ATTEMPT
    write.column_count = 1;
    REFUSED(
        CALL(row_put_if, &write, GIVEN(row_condition, .presence = (enum columba_row_presence) - 1)),
        INVALID, "an invalid presence value");
    REFUSED(CALL(row_get, GIVEN(row_read, .table = "t", "p", 1, letters(201), 201)), TOO_LARGE,
            "the row key has 201 bytes, and the limit is 200");
    REFUSED(CALL(row_scan,
                 SOME_ROWS(.columns = LIST(char *const, "a", letters(65)), .column_count = 2)),
            TOO_LARGE, "the name of a column has at most 64 bytes");
    REFUSED(CALL(row_scan, SOME_ROWS(.to = "b", 1, .cursor = "c", 1, .backwards = true)), INVALID,
            "outside the range");
    REFUSED(CALL(row_delete_range, SOME_ROWS(.from_bytes = 1)), INVALID, "is NULL, but");
    REFUSED(CALL(row_delete_range, SOME_ROWS(.to_bytes = 1)), INVALID, "is NULL, but");
    REFUSED(CALL(row_delete_range, SOME_ROWS(.columns = LIST(char *const, "a"), .column_count = 1)),
            INVALID, "a range removal takes no cursor");
}

int test_library_requests(void)
{
#define REFUSALS(test) cmocka_unit_test_setup_teardown(test, connect_to_node, nothing_was_asked)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_is_asked_all_that_was_given_and_nothing_else),
        REFUSALS(the_first_mistake_in_a_message_is_told),
        REFUSALS(the_first_mistake_about_a_conversation_or_user_is_told),
        REFUSALS(an_import_is_counted_as_the_header_says),
        REFUSALS(the_first_mistake_about_a_row_is_told),
        REFUSALS(a_limit_is_told_with_its_numbers),
        REFUSALS(what_is_wrong_with_a_column_or_a_range_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
