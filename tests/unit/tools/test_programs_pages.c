/*
 * Part of test_programs: lists that come in pages, which may be short or empty before their end.
 */
#include "programs_world.h"

#include "base/bytes.h"
#include "base/hlc.h"

static struct id conversation_of(const char *name)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(name));
}

/* The letters a to e, in the conversation "a". */
static void messages_tell(void)
{
    const struct id conversation = conversation_of("a");
    const struct id ann = id_of_name(ID_USER, slice_of_text("ann"));
    for (uint8_t i = 0; i < 5; i++) {
        const struct content content = {.type = 1,
                                        .created_at_ms = 1,
                                        .sender = slice_of_text("ann"),
                                        .body = slice_of(&"abcde"[i], 1)};
        const struct id message = message_id_make(1000u + i, 0, &ann);
        uint8_t bytes[64];
        content_encode(&content, bytes);
        fake_tell(node, &conversation, &message, slice_of(bytes, content_size(&content)));
    }
}

static unsigned refused_page, filtered_pages;

/* Each page looks at one message, and every second one is not to be shown. */
static bool history_dole(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    if (request->type != MESSAGE_HISTORY_READ) {
        return false;
    }
    struct message_history_read read = request->history_read;
    read.limit = 1;
    filtered_pages += !id_is_zero(&read.reader) && !id_is_zero(&read.sender) && read.type == 1 &&
                      read.without_deleted;
    *answer = fake_history(fake, &read);
    answer->history.row_count = fake->asked[MESSAGE_HISTORY_READ] % 2;
    if (fake->asked[MESSAGE_HISTORY_READ] == refused_page) {
        *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_INVALID}};
    }
    return true;
}

static void messages_are_read_also_behind_a_page_without_any(void **state)
{
    (void)state;
    static const struct {
        const char *command, *texts;
        unsigned refused_page, filtered_pages;
    } rows[] = {
        {"export a", "ace", 0, 0},
        {"export a", "a", 3, 0},
        {"history a --as bob --sender ann --type text --without-deleted --format json", "ace", 0,
         5},
        {"history a --format json", "", 3, 0},
    };
    messages_tell();
    node->script = history_dole;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char texts[8] = "";
        node->asked[MESSAGE_HISTORY_READ] = filtered_pages = 0;
        refused_page = rows[i].refused_page;
        assert_int_equal(run("", rows[i].command), refused_page > 0 ? 2 : 0);
        for (const char *at = output; (at = strstr(at, "\"ts_ms\":1,\"text\":\"")) != NULL; at++) {
            strncat(texts, at + strlen("\"ts_ms\":1,\"text\":\""), 1);
        }
        assert_string_equal(texts, rows[i].texts);
        assert_int_equal(filtered_pages, rows[i].filtered_pages);
    }
}

static void a_sync_takes_all_pages(void **state)
{
    (void)state;
    messages_tell();
    strcpy(node->inbox_names[1], "garden");
    node->told[node->told_count++] = fake_happening(HAPPENED_DELIVERED);
    node->told[node->told_count++] = fake_happening(HAPPENED_CHANNEL);
    assert_int_equal(run("", "sync ann"), 0);
    said("  a  ann: e\ngarden  [delivered by bob] \ngarden  [is a channel now] \n");
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_CONVERSATION});
    node->refused_type = MESSAGE_CONVERSATION_GET; /* its name */
    assert_int_equal(run("", "sync ann"), 0);
    said("  60b9bb1f-0000-0b06-cba8-922449e3ed44  ann: e\n");
}

static bool lists_dole(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    static struct message_member_row member;
    if (request->type == MESSAGE_MEMBERS_READ && !id_is_zero(&request->members_read.reader)) {
        member.name = slice_of_text(id_is_zero(&request->members_read.after) ? "ben" : "ann");
        member.user = id_of_name(ID_USER, member.name);
        *answer = (struct message){.type = MESSAGE_MEMBERS,
                                   .members = {.rows = &member,
                                               .row_count = 1,
                                               .more = id_is_zero(&request->members_read.after)}};
        return true;
    }
    if (request->type == MESSAGE_INBOX_READ) {
        struct message_inbox_read read = request->inbox_read;
        read.limit = 1;
        *answer = fake_inbox(fake, &read);
    }
    return request->type == MESSAGE_INBOX_READ;
}

static void members_and_conversations_are_listed_also_behind_a_short_page(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < node->inbox_count; i++) {
        node->inbox[i].conversation = conversation_of(node->inbox_names[i]);
        bytes_put_u64_be(node->inbox[i].last.bytes, hlc_of_unix_ms(9 - i));
    }
    node->script = lists_dole;
    assert_int_equal(run("", "conversation members a --as ann"), 0);
    assert_string_equal(output, "ben\nann\n");
    assert_int_equal(run("", "conversation list ann"), 0);
    assert_string_equal(output, "a\nb\nc\n");
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    node->refused_type = MESSAGE_HISTORY_READ;
    assert_int_equal(run("", "export --user ann"), 2);
    assert_int_equal(node->asked[MESSAGE_HISTORY_READ], 1);
}

/* Nothing is to be shown up to the key "gone"; what follows is refused if it begins elsewhere. */
static bool rows_dole(struct fake_node *fake, const struct message *request, struct message *answer)
{
    const struct slice gone = slice_of_text("gone");
    const bool is_first = fake->asked[MESSAGE_WIDE_READ] == 1;
    if (request->type != MESSAGE_WIDE_READ) {
        return false;
    }
    *answer = (struct message){
        .type = MESSAGE_WIDE_PAGE,
        .wide_page = {.more = is_first, .next = is_first ? gone : slice_of_text("")}};
    return is_first || slice_equal(request->wide_read.to, gone);
}

static void rows_are_scanned_also_behind_a_page_without_any(void **state)
{
    (void)state;
    node->script = rows_dole;
    assert_int_equal(run("", "row scan t p --backwards --format json"), 0);
    said("\"rows\":[],\"more\":false");
}

static bool devices_tell(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    static struct message_device rows[2];
    (void)fake;
    rows[0] = (struct message_device){.name = slice_of_text("old\U000e0041"), .seen_ms = 1999};
    rows[1] =
        (struct message_device){.name = slice_of_text("new"), .seen_ms = 7, .is_online = true};
    *answer = (struct message){.type = MESSAGE_DEVICES, .devices = {.rows = rows, .row_count = 2}};
    return request->type == MESSAGE_DEVICES_READ;
}

static void each_device_is_listed_with_what_is_known_of_it(void **state)
{
    (void)state;
    node->script = devices_tell;
    assert_int_equal(run("", "devices ann"), 0);
    assert_string_equal(output, "old\\u{e0041}  last seen 1970-01-01 00:00:01Z\nnew  online\n");
    assert_int_equal(run("", "devices ann --format json"), 0);
    said("\"online\":false,\"last_seen_ms\":1999},"
         "{\"device\":\"new\",\"online\":true,\"last_seen_ms\":7}]");
    /* Where the nodes do not say whether it has keys, it may. */
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    node->refused_type = MESSAGE_REGISTER_READ;
    assert_int_equal(run("", "devices ann unlink new"), 0);
    said("it still has their keys");
    node->refused_type = 0;
    assert_int_equal(run("", "devices ann unlink new"), 2);
    assert_null(strstr(output, "keys"));
}

int programs_pages_tests(void)
{
    const struct CMUnitTest tests[] = {
        PROGRAM_TEST(messages_are_read_also_behind_a_page_without_any),
        PROGRAM_TEST(a_sync_takes_all_pages),
        PROGRAM_TEST(members_and_conversations_are_listed_also_behind_a_short_page),
        PROGRAM_TEST(rows_are_scanned_also_behind_a_page_without_any),
        PROGRAM_TEST(each_device_is_listed_with_what_is_known_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
