/* What a user who is not in a conversation, or no longer, gets of it by asking as no library does.
 */
#include "tests/unit/support/rows.h"

#include "base/hlc.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/sharing.h"
#include "tests/unit/node/core/support/stage_world.h"

static void speak_as(const char *name)
{
    const struct id user =
        *name == '\0' ? (struct id){{0}} : id_of_name(ID_USER, slice_of_text(name));
    stage_user(stage, &user);
    listen_from_here();
}

/* `by`: empty: an administrator. */
static void act_ask(uint16_t node, const char *by, enum act_kind kind, const char *whom,
                    enum consistency level)
{
    const struct message_member member = {.name = slice_of_text(whom)};
    const struct message act = {.type = MESSAGE_MEMBERS_CHANGE,
                                .members_change = {.conversation = club,
                                                   .by = slice_of_text(by),
                                                   .kind = kind,
                                                   .role = kind == ACT_ROLE ? MEMBER_OWNER : 0,
                                                   .members = &member,
                                                   .member_count = 1,
                                                   .consistency = level}};
    speak_as(by);
    stage_ask(stage, node, &act);
}

static void create_ask(uint16_t node, const char *by, enum consistency level)
{
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("board"),
                                                           .by = slice_of_text(by),
                                                           .consistency = level,
                                                           .if_exists = IF_EXISTS_JOIN}};
    speak_as(by);
    stage_ask(stage, node, &create);
}

static void is_refused_and_nothing_written(void)
{
    assert_int_equal(times_said("client: STATUS NOT_A_MEMBER"), 1);
    assert_int_equal(times_said("the acting user is not in"), 1);
    assert_int_equal(times_said("outbox"), 0);
}

/* What is so already is no error for a member. Told to others, that would say who is in. */
static void an_act_tells_outsiders_nothing_of_the_members(void **state)
{
    (void)state;
    static const char *const outsiders[] = {"eve", "ben"};
    static const char *const asked_for[] = {"ann", "cid", "dan", "nobody"};
    act_ask(0, "ann", ACT_ADD, "ben", 0);
    act_ask(0, "ann", ACT_ADD, "dan", 0);
    act_ask(0, "ann", ACT_REMOVE, "ben", 0);
    act_ask(0, "ann", ACT_ADD, "cid", 0);
    act_ask(0, "ann", ACT_REMOVE, "dan", 0);
    for (unsigned i = 0; i < sizeof outsiders / sizeof *outsiders; i++) {
        for (unsigned k = 0; k < sizeof asked_for / sizeof *asked_for; k++) {
            for (enum act_kind kind = ACT_ADD; kind <= ACT_ROLE; kind++) {
                act_ask(0, outsiders[i], kind, asked_for[k], 0);
                is_refused_and_nothing_written();
                assert_int_equal(times_said("WRITE"), 0);
            }
        }
    }
    act_ask(0, "ben", ACT_REMOVE, "ben", 0); /* as every call, leaving may be repeated */
    assert_int_equal(times_said("client: STATUS OK"), 1);
}

static void who_was_removed_reads_the_members_through_no_node(void **state)
{
    (void)state;
    const struct message read = {.type = MESSAGE_MEMBERS_READ,
                                 .members_read = {.conversation = club}};
    act_ask(0, "ann", ACT_ADD, "ben", 0);
    speak_as("ben");
    stage_ask(stage, 2, &read); /* the node remembers him */
    assert_int_equal(times_said("client: MEMBERS"), 1);
    act_ask(0, "ann", ACT_REMOVE, "ben", 0);
    speak_as("ben");
    stage_ask(stage, 2, &read);
    assert_int_equal(times_said("client: STATUS NOT_A_MEMBER"), 1);
}

/* To a replica that has missed it the name is free, and who makes a conversation owns it. */
static void nobody_makes_his_own_what_one_replica_has_missed(void **state)
{
    (void)state;
    stage_link_set(stage, 0, 2, true);
    create_ask(0, "ann", 0);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    stage_link_set(stage, 0, 2, false);
    create_ask(2, "eve", CONSISTENCY_ONE);
    is_refused_and_nothing_written();
}

/* The more members are named, the longer it takes from finding the name free to writing. */
static void nobody_makes_his_own_what_was_made_while_he_was_at_it(void **state)
{
    (void)state;
    const struct message_member ann_alone = {.name = slice_of_text("ann")};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                             .conversation_create = {.name = slice_of_text("board"),
                                                     .by = slice_of_text("eve"),
                                                     .members = &ann_alone,
                                                     .member_count = 1,
                                                     .if_exists = IF_EXISTS_JOIN}};
    stage_node_hold(stage, 0);
    stage_node_hold(stage, 1);
    speak_as("eve");
    stage_ask(stage, 2, &create);
    stage_node_hold(stage, 2); /* before it hears that there is none */
    stage_node_release(stage, 0);
    stage_node_release(stage, 1);
    create.conversation_create.by = slice_of(NULL, 0);
    speak_as("");
    stage_ask(stage, 0, &create);
    stage_wait(stage, 100); /* until another one is read in the place of the silent one */
    assert_int_equal(times_said("client: STATUS OK"), 1);
    listen_from_here();
    stage_node_release(stage, 2);
    assert_int_equal(times_said("client: STATUS NOT_A_MEMBER"), 1);
}

static void two_who_name_each_other_at_once_are_both_in_it(void **state)
{
    (void)state;
    const struct message_member both[] = {{slice_of_text("ann")}, {slice_of_text("ben")}};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                             .conversation_create = {.name = slice_of_text("board"),
                                                     .members = both,
                                                     .member_count = 2,
                                                     .if_exists = IF_EXISTS_JOIN}};
    stage_node_hold(stage, 2);
    for (uint16_t i = 0; i < 2; i++) {
        stage_node_hold(stage, !i);
        stage_node_release(stage, i);
        create.conversation_create.by = both[i].name;
        speak_as(i == 0 ? "ann" : "ben");
        stage_ask(stage, i, &create);
    }
    stage_node_release(stage, 2);
    stage_node_release(stage, 0);
    stage_wait(stage, 500);
    assert_int_equal(times_said("client: STATUS OK"), 2);
    assert_int_equal(times_said("B, outbox"), 2); /* one act, to the two other replicas */
}

static void of_two_users_for_whom_a_service_makes_one_name_one_gets_it(void **state)
{
    (void)state;
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                             .conversation_create = {.name = slice_of_text("board")}};
    speak_as("");
    stage_node_hold(stage, 2);
    for (uint16_t i = 0; i < 2; i++) {
        stage_node_hold(stage, !i);
        stage_node_release(stage, i);
        create.conversation_create.by = slice_of_text(i == 0 ? "ann" : "ben");
        stage_ask(stage, i, &create);
    }
    stage_node_release(stage, 2);
    stage_node_release(stage, 0);
    stage_wait(stage, 500);
    assert_int_equal(times_said("client: STATUS"), 2);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    assert_int_equal(times_said("B, outbox"), 2); /* one act, to the two other replicas */
}

static void nobody_acts_where_one_replica_has_missed_his_removal(void **state)
{
    (void)state;
    act_ask(0, "ann", ACT_ADD, "ben", 0);
    act_ask(0, "ann", ACT_ROLE, "ben", 0);
    stage_link_set(stage, 0, 2, true);
    act_ask(0, "ann", ACT_REMOVE, "ben", 0);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    stage_link_set(stage, 0, 2, false);
    act_ask(2, "ben", ACT_ADD, "eve", CONSISTENCY_ONE);
    is_refused_and_nothing_written();
}

static struct id message_send(void)
{
    uint8_t buffer[256];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = stage_unix_ms(stage),
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of_text("hello")};
    content_encode(&content, buffer);
    const struct message send = {.type = MESSAGE_SEND,
                                 .send = {.conversation = club,
                                          .message = stage_message_id(stage, &ann),
                                          .content = slice_of(buffer, content_size(&content))}};
    stage_ask(stage, 0, &send);
    return send.send.message;
}

/* With a key it would be a row that no replica takes. */
static void only_a_column_has_a_key(void **state)
{
    (void)state;
    static const enum change_kind kinds[] = {CHANGE_PIN, CHANGE_UNPIN, CHANGE_DELETION};
    const struct id message = message_send();
    for (unsigned i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const struct message change = {.type = MESSAGE_CHANGE,
                                       .change = {.conversation = club,
                                                  .message = message,
                                                  .change = stage_message_id(stage, &ann),
                                                  .kind = kinds[i],
                                                  .actor = slice_of_text("ann"),
                                                  .key = slice_of_text("key")}};
        speak_as("ann");
        stage_ask(stage, 0, &change);
        assert_int_equal(times_said("client: STATUS INVALID"), 1);
        assert_int_equal(times_said("WRITE"), 0);
    }
}

/* ---- who talks with whom ---- */

/* The table's name, a zero byte, and the partition's key. */
static struct message rows_read(const char *table, struct slice key, uint8_t name[64])
{
    const size_t head = strlen(table) + 1;
    memcpy(name, table, head);
    memcpy(name + head, key.data, key.size);
    const struct slice shown = slice_of(name, head + key.size);
    return (struct message){.type = MESSAGE_WIDE_READ,
                            .wide_read = {.partition = sharing_id(ID_WIDE, shown), .name = shown}};
}

static struct message epoch_read(const struct id *conversation, char name[64])
{
    char id[ID_TEXT_BYTES];
    id_to_text(conversation, id);
    snprintf(name, 64, "mls epoch %s 0", id);
    const struct slice shown = slice_of_text(name);
    return (struct message){.type = MESSAGE_REGISTER_READ,
                            .register_read = {.id = sharing_id(ID_REGISTER, shown), .name = shown}};
}

static void is_told(const char *user, struct message request, const char *answer)
{
    speak_as(user);
    stage_ask(stage, 1, &request);
    if (times_said(answer) != 1) {
        fail_msg("%s is not told %s:\n%s", user, answer, said + heard_bytes);
    }
}

static void a_group_is_read_by_those_who_are_members_or_were(void **state)
{
    (void)state;
    char name[64];
    uint8_t table[64];
    struct message epoch = epoch_read(&club, name);
    struct message changes = rows_read("mls changes", slice_of(club.bytes, ID_BYTES), table);
    act_ask(0, "ann", ACT_ADD, "ben", 0);
    act_ask(0, "ann", ACT_REMOVE, "ben", 0);
    static const char *const readers[] = {"ann", "ben", ""};
    for (unsigned i = 0; i < sizeof readers / sizeof *readers; i++) {
        is_told(readers[i], epoch, "client: REGISTER_STATE");
        is_told(readers[i], changes, "client: WIDE_PAGE");
    }
    is_told("eve", epoch, "client: STATUS NOT_A_MEMBER");
    is_told("eve", changes, "client: STATUS NOT_A_MEMBER");
    epoch.register_read.name = slice_of_text("mls claims eve");
    changes.wide_read.name = slice_of(NULL, 0);
    is_told("eve", epoch, "client: STATUS FORBIDDEN");
    is_told("eve", changes, "client: STATUS FORBIDDEN");
}

static void the_welcomes_of_a_device_are_read_by_its_user(void **state)
{
    (void)state;
    uint8_t anns[64], eves[64];
    struct message read = rows_read("mls welcomes", slice_of("ann\0phone", 9), anns);
    is_told("ann", read, "client: WIDE_PAGE");
    is_told("eve", read, "client: STATUS FORBIDDEN");
    read.wide_read.name = rows_read("mls welcomes", slice_of("eve\0phone", 9), eves).wide_read.name;
    is_told("eve", read, "client: STATUS FORBIDDEN");
}

static void what_a_user_has_hidden_is_that_users_alone(void **state)
{
    (void)state;
    uint8_t name[64], key[4 + ID_BYTES] = "ann";
    memcpy(key + 4, club.bytes, ID_BYTES);
    const struct message read = rows_read("mls hidings", slice_of(key, sizeof key), name);
    const struct message clear = {.type = MESSAGE_WIDE_CLEAR,
                                  .wide_clear = {.partition = read.wide_read.partition,
                                                 .name = read.wide_read.name,
                                                 .stamp = hlc_of_unix_ms(stage_unix_ms(stage))}};
    is_told("ann", read, "client: WIDE_PAGE");
    is_told("ann", clear, "client: WIDE_PAGE");
    is_told("eve", read, "client: STATUS FORBIDDEN");
    is_told("eve", clear, "client: STATUS FORBIDDEN");
}

/* Twice: the second time the node knows the members. */
static void eve_finds_none(const char *name)
{
    const struct id pair = id_of_name(ID_CONVERSATION, slice_of_text(name));
    const struct slice by = slice_of_text("eve");
    const struct id eve = id_of_name(ID_USER, by), id = stage_message_id(stage, &eve);
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .created_at_ms = stage_unix_ms(stage), .sender = by, .body = by};
    const struct message_member member = {.name = by};
    const struct message_delivered_mark mark = {.conversation = pair, .up_to = id};
    uint8_t bytes[64], table[64];
    char epoch[64];
    content_encode(&content, bytes);
    const struct message requests[] = {
        {.type = MESSAGE_SEND,
         .send = {.conversation = pair, .message = id, .content = {bytes, content_size(&content)}}},
        {.type = MESSAGE_CHANGE,
         .change =
             {.conversation = pair, .message = id, .change = id, .kind = CHANGE_PIN, .actor = by}},
        {.type = MESSAGE_MEMBERS_CHANGE,
         .members_change = {.conversation = pair,
                            .by = by,
                            .kind = ACT_ADD,
                            .members = &member,
                            .member_count = 1}},
        {.type = MESSAGE_CONVERSATION_SET,
         .conversation_set = {.conversation = pair, .by = by, .sets_title = true}},
        {.type = MESSAGE_CONVERSATION_GET, .conversation_get = {.conversation = pair}},
        {.type = MESSAGE_MEMBERS_READ, .members_read = {.conversation = pair}},
        {.type = MESSAGE_HISTORY_READ, .history_read = {.conversation = pair}},
        {.type = MESSAGE_MARK_READ, .mark_read = {.user = eve, .conversation = pair, .up_to = id}},
        {.type = MESSAGE_MARK_DELIVERED,
         .mark_delivered = {.user = eve, .marks = &mark, .mark_count = 1}},
        {.type = MESSAGE_INBOX_SET,
         .inbox_set = {.user = eve, .conversation = pair, .choices = INBOX_CHOICE_PINNED}},
        {.type = MESSAGE_TYPING, .typing = {.conversation = pair, .from = by}},
        epoch_read(&pair, epoch),
        rows_read("mls changes", slice_of(pair.bytes, ID_BYTES), table),
    };
    for (unsigned i = 0; i < 2 * sizeof requests / sizeof *requests; i++) {
        is_told("eve", requests[i / 2], "client: STATUS UNKNOWN_CONVERSATION\n");
    }
}

static void to_others_a_direct_conversation_is_none(void **state)
{
    (void)state;
    const struct message_member ben = {.name = slice_of_text("ben")};
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("direct:ann,ben"),
                                                           .by = slice_of_text("ann"),
                                                           .members = &ben,
                                                           .member_count = 1}};
    eve_finds_none("direct:ann,ben");
    is_told("ann", create, "client: STATUS OK");
    eve_finds_none("direct:ann,ben");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_stage, close_stage)
    const struct CMUnitTest tests[] = {
        TEST(an_act_tells_outsiders_nothing_of_the_members),
        TEST(who_was_removed_reads_the_members_through_no_node),
        TEST(nobody_makes_his_own_what_one_replica_has_missed),
        TEST(nobody_makes_his_own_what_was_made_while_he_was_at_it),
        TEST(two_who_name_each_other_at_once_are_both_in_it),
        TEST(of_two_users_for_whom_a_service_makes_one_name_one_gets_it),
        TEST(nobody_acts_where_one_replica_has_missed_his_removal),
        TEST(only_a_column_has_a_key),
        TEST(a_group_is_read_by_those_who_are_members_or_were),
        TEST(the_welcomes_of_a_device_are_read_by_its_user),
        TEST(what_a_user_has_hidden_is_that_users_alone),
        TEST(to_others_a_direct_conversation_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
