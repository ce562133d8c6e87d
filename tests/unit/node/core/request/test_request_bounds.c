/*
 * Requests keep to their bounds, whatever is asked at once, stored already, or told by a peer.
 * Three cores; what they said to each other is searched for the answers.
 */
#include "request_bounds.h"

#define PINS 50u

/* To all replicas, as if another one had coordinated it. */
static void peers_write(struct slice packed, bool is_repair)
{
    struct message write = {.type = MESSAGE_WRITE};
    write.write = (struct message_write){.topology_version = 1,
                                         .partition_kind = PARTITION_CONVERSATION,
                                         .partition = club,
                                         .packed = packed,
                                         .is_repair = is_repair};
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_peer_asks(stage, (uint16_t)((node + 1) % STAGE_NODES), node, &write);
    }
}

static void rows_store(struct slice packed)
{
    peers_write(packed, false);
    assert_int_equal(times_said("WRITTEN OK"), STAGE_NODES);
}

static void message_pin(const struct id *message)
{
    struct message change = {.type = MESSAGE_CHANGE};
    change.change.conversation = club;
    change.change.message = *message;
    change.change.change = stage_message_id(stage, &ann);
    change.change.kind = CHANGE_PIN;
    change.change.actor = slice_of_text("ann");
    stage_ask(stage, 0, &change);
}

static void large_messages_count_as_pins_like_small_ones(void **state)
{
    (void)state;
    for (unsigned i = 0; i <= PINS; i++) {
        struct id message = message_send(PAGE_MAX_BYTES / 20);
        listen_from_here();
        message_pin(&message);
        assert_int_equal(times_said("client: STATUS TOO_MANY_PINS"), i == PINS ? 1 : 0);
    }
}

/* A page of rows of messages that were pinned once, newer than all that are. */
static void taken_down_pins_store(void)
{
    static uint8_t bytes[PAGE_MAX_ROWS * 64];
    struct writer packed = writer_of(bytes, sizeof bytes);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    const struct cell cell = {.column = COLUMN_PIN_PINNED, .timestamp = 1};
    for (unsigned i = 0; i < PAGE_MAX_ROWS; i++) {
        uint8_t clustering[ID_BYTES];
        struct id message = message_id_make(stage_unix_ms(stage) + PAGE_MAX_ROWS - i, 1, &ann);
        clustering_of_id(TABLE_PIN, &message, clustering);
        packed_row_write(&packed, &(struct packed_row){.table = TABLE_PIN,
                                                       .clustering = slice_of(clustering, ID_BYTES),
                                                       .row = row_build(&arena, &cell, 1)});
    }
    listen_from_here();
    rows_store(writer_done(&packed));
    arena_clear(&arena);
}

static void a_pin_is_found_behind_many_that_were_taken_down(void **state)
{
    (void)state;
    struct id pinned = message_send(10);
    message_pin(&pinned);
    taken_down_pins_store();
    struct message read = {.type = MESSAGE_HISTORY_READ};
    read.history_read.conversation = club;
    read.history_read.only_pinned = true;
    stage_ask(stage, 0, &read);
    assert_int_equal(times_said("client: HISTORY 1 rows:"), 1);
}

static void pins_behind_many_that_were_taken_down_count(void **state)
{
    (void)state;
    for (unsigned i = 0; i < PINS; i++) {
        struct id message = message_send(10);
        message_pin(&message);
    }
    taken_down_pins_store();
    struct id one_more = message_send(10);
    listen_from_here();
    message_pin(&one_more);
    assert_int_equal(times_said("client: STATUS TOO_MANY_PINS"), 1);
}

static void draft_keep(const struct id *user, const struct id *conversation)
{
    static const uint8_t draft[DRAFT_MARK_MAX_BYTES];
    struct message set = {.type = MESSAGE_INBOX_SET};
    set.inbox_set.user = *user;
    set.inbox_set.conversation = *conversation;
    set.inbox_set.choices = INBOX_CHOICE_DRAFT;
    set.inbox_set.draft = slice_of(draft, sizeof draft);
    stage_ask(stage, 0, &set);
}

/* Of a sender with the longest name: an edited one, as large as can be, or what is left of it. */
static void newest_make(const struct id *conversation, struct slice sender, bool is_deleted)
{
    static uint8_t body[BODY_MAX_BYTES], buffer[BODY_MAX_BYTES + KIB];
    struct id user = id_of_name(ID_USER, sender);
    struct id message = stage_message_id(stage, &user);
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = stage_unix_ms(stage),
                                    .sender = sender,
                                    .body = slice_of(body, is_deleted ? 1 : sizeof body)};
    content_encode(&content, buffer);
    struct message send = {.type = MESSAGE_SEND};
    send.send.conversation = *conversation;
    send.send.message = message;
    send.send.content = slice_of(buffer, content_size(&content));
    stage_ask(stage, 0, &send);
    struct message change = {.type = MESSAGE_CHANGE};
    change.change.conversation = *conversation;
    change.change.message = message;
    change.change.change = stage_message_id(stage, &user);
    change.change.kind = is_deleted ? CHANGE_DELETION : CHANGE_EDIT;
    change.change.content = is_deleted ? slice_of(NULL, 0) : send.send.content;
    change.change.actor = sender;
    stage_ask(stage, 0, &change);
}

/* The stage sees to it that each answer fits a frame. */
static void an_inbox_of_large_rows_comes_in_pages_that_can_be_sent(void **state)
{
    (void)state;
    enum { ROWS = 20, LARGE = 10 };
    static char name[NAME_MAX_BYTES + 1];
    memset(name, 'n', NAME_MAX_BYTES);
    const struct slice sender = slice_of_text(name);
    const struct id user = id_of_name(ID_USER, sender);
    const struct message_member members[] = {{.name = sender}};
    for (unsigned i = 0; i < ROWS; i++) {
        char title[16];
        snprintf(title, sizeof title, "talk%u", i);
        struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
        create.conversation_create.name = slice_of_text(title);
        create.conversation_create.members = members;
        create.conversation_create.member_count = 1;
        stage_ask(stage, 0, &create);
        struct id conversation = id_of_name(ID_CONVERSATION, slice_of_text(title));
        newest_make(&conversation, sender, i < ROWS - LARGE);
        draft_keep(&user, &conversation);
    }
    listen_from_here();
    struct message read = {.type = MESSAGE_INBOX_READ};
    read.inbox_read.user = user;
    read.inbox_read.limit = ROWS;
    read.inbox_read.with_previews = true;
    stage_ask(stage, 0, &read);
    assert_int_equal(times_said("client: INBOX 7 rows"), 1);
}

static int open_stage_for_channels(void **state)
{
    (void)state;
    return open_stage_for(0);
}

/* The oldest of some channels: a page as short as its answer would have to be read for each. */
static void one_conversation_of_an_inbox_is_found_at_once(void **state)
{
    (void)state;
    const struct message_member members[] = {{.name = slice_of_text("ann")}};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    message_send(10);
    for (unsigned i = 0; i < 5; i++) {
        char name[] = "channel0";
        name[7] = (char)('0' + i);
        create.conversation_create.name = slice_of_text(name);
        create.conversation_create.members = members;
        create.conversation_create.member_count = 1;
        stage_ask(stage, 0, &create);
        message_send_to(id_of_name(ID_CONVERSATION, slice_of_text(name)), 10);
    }
    struct message read = {.type = MESSAGE_INBOX_READ};
    read.inbox_read.user = ann;
    read.inbox_read.conversation = club;
    read.inbox_read.limit = 1;
    listen_from_here();
    stage_ask(stage, 0, &read);
    assert_int_equal(times_said("client: INBOX 1 rows"), 1);
    assert_int_equal(times_said("newest first"), 0);
}

static void many_marks_are_set_a_few_at_a_time(void **state)
{
    (void)state;
    struct message_delivered_mark marks[DELIVERED_MARKS_MAX];
    for (unsigned i = 0; i < DELIVERED_MARKS_MAX; i++) {
        marks[i] = (struct message_delivered_mark){.conversation = id_of_number(i + 1),
                                                   .up_to = stage_message_id(stage, &ann)};
    }
    struct message mark = {.type = MESSAGE_MARK_DELIVERED};
    mark.mark_delivered.user = ann;
    mark.mark_delivered.marks = marks;
    mark.mark_delivered.mark_count = DELIVERED_MARKS_MAX;
    stage_node_hold(stage, 1);
    stage_node_hold(stage, 2);
    listen_from_here();
    stage_ask(stage, 0, &mark);
    assert_in_range(times_said(": READ conversation"), 1, 16);
    stage_node_release(stage, 1);
    stage_node_release(stage, 2);
    assert_int_equal(times_said("client: STATUS UNKNOWN_CONVERSATION"), 1);
    assert_int_equal(times_said(": READ conversation"), DELIVERED_MARKS_MAX);
}

/* Names as long as they may be: the members come in pages that are full by their bytes or rows,
 * and are all told of a message, however many pages that takes. */
static void members_with_long_names_are_a_group(void **state)
{
    (void)state;
    enum { PAGES = 2, MEMBERS = 800 };
    static char names[PAGES * MEMBERS][NAME_MAX_BYTES + 1];
    static struct message_member members[MEMBERS];
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("club");
    create.conversation_create.members = members;
    create.conversation_create.member_count = MEMBERS;
    for (unsigned i = 0; i < PAGES * MEMBERS; i++) {
        snprintf(names[i], sizeof names[i], "%0*u", (int)NAME_MAX_BYTES, i);
        members[i % MEMBERS].name = slice_of_text(names[i]);
        if (i % MEMBERS == MEMBERS - 1) {
            stage_ask(stage, 0, &create);
        }
    }
    listen_from_here();
    message_send(5);
    assert_int_equal(times_said(" to 1601 users"), STAGE_NODES - 1);
}

/* The largest group there may be, and as many more as one request names. */
static void all_of_a_large_group_hear_that_it_is_a_channel(void **state)
{
    (void)state;
    static struct message_member members[ACT_SUBJECTS_MAX];
    static char names[FANOUT_GROUP_MAX + ACT_SUBJECTS_MAX][8];
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("club");
    create.conversation_create.members = members;
    for (uint32_t people = 1, count = 0; people <= FANOUT_GROUP_MAX; people += count) {
        uint32_t room = FANOUT_GROUP_MAX - people;
        count = room == 0 || room > ACT_SUBJECTS_MAX ? ACT_SUBJECTS_MAX : room;
        for (uint32_t i = 0; i < count; i++) {
            snprintf(names[people + i], sizeof names[0], "m%u", people + i);
            members[i].name = slice_of_text(names[people + i]);
        }
        create.conversation_create.member_count = count;
        listen_from_here();
        stage_ask(stage, 0, &create);
    }
    char told[32];
    snprintf(told, sizeof told, " to %u users", FANOUT_GROUP_MAX + ACT_SUBJECTS_MAX);
    assert_int_equal(times_said(told), STAGE_NODES - 1);
}

/* Some peer says that there is no later version of the club's members. */
static void last_version_write(bool is_repair)
{
    uint8_t last[8], bytes[64];
    memset(last, 0xff, sizeof last);
    struct writer packed = writer_of(bytes, sizeof bytes);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    const struct cell cell = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                              .value = slice_of(last, sizeof last)};
    packed_row_write(&packed, &(struct packed_row){.table = TABLE_CONVERSATION,
                                                   .row = row_build(&arena, &cell, 1)});
    listen_from_here();
    peers_write(writer_done(&packed), is_repair);
    arena_clear(&arena);
}

static void club_name(void)
{
    struct message set = {.type = MESSAGE_CONVERSATION_SET};
    set.conversation_set.conversation = club;
    set.conversation_set.sets_title = true;
    set.conversation_set.title = slice_of_text("the club");
    stage_ask(stage, 0, &set);
}

static void no_peer_can_use_up_the_versions_of_members(void **state)
{
    (void)state;
    last_version_write(false);
    assert_int_equal(times_said("WRITTEN CLOCK_AHEAD"), STAGE_NODES);
    last_version_write(true);
    assert_int_equal(times_said("WRITTEN CLOCK_AHEAD"), STAGE_NODES);
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_clock_judged(stage, node, false); /* nor where nobody knows the time */
    }
    last_version_write(false);
    assert_int_equal(times_said("WRITTEN CLOCK_AHEAD"), STAGE_NODES);
    stage_clock_judged(stage, 0, true);
    club_name();
    assert_int_equal(times_said("client: STATUS OK"), 1);
}

/* It would be taken for a member's that has a lifetime behind it, and no row of the log be read. */
static void an_event_of_an_unknown_kind_is_taken_from_no_peer(void **state)
{
    (void)state;
    struct message fanout = {.type = MESSAGE_FANOUT};
    fanout.fanout = (struct message_fanout){.topology_version = 1,
                                            .conversation = club,
                                            .message = stage_message_id(stage, &ann),
                                            .kind = HAPPENED_ACT,
                                            .users = &ann,
                                            .user_count = 1,
                                            .subjects = &ann,
                                            .subject_count = 1,
                                            .subject_kind = 200};
    listen_from_here();
    stage_peer_asks(stage, 1, 0, &fanout);
    assert_int_equal(times_said("WRITTEN INVALID"), 1);
}

/* The same, beside a row of the user's that a peer writes. */
static void nor_is_one_beside_a_row(void **state)
{
    (void)state;
    uint8_t bytes[64], buffer[32];
    struct id marker = stage_message_id(stage, &ann);
    const struct cell cell = {.column = COLUMN_INBOX_MARKER,
                              .value = slice_of(marker.bytes, ID_BYTES)};
    struct writer packed = writer_of(bytes, sizeof bytes);
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &cell);
    packed_row_write(&packed, &(struct packed_row){.table = TABLE_INBOX,
                                                   .clustering = slice_of(club.bytes, ID_BYTES),
                                                   .row = row_writer_done(&row)});
    struct message write = {.type = MESSAGE_WRITE};
    write.write = (struct message_write){.topology_version = 1,
                                         .partition_kind = PARTITION_USER,
                                         .partition = ann,
                                         .packed = writer_done(&packed),
                                         .outbox_kind = HAPPENED_MARKER};
    listen_from_here();
    stage_peer_asks(stage, 1, 0, &write);
    assert_int_equal(times_said("WRITTEN OK"), 1);
    write.write.outbox_kind = 200;
    stage_peer_asks(stage, 1, 0, &write);
    assert_int_equal(times_said("WRITTEN INVALID"), 1);
}

/* The user would have come into the channel behind everything that will ever be said there. */
static void an_act_of_the_last_version_stops_no_inbox(void **state)
{
    (void)state;
    struct message fanout = {.type = MESSAGE_FANOUT};
    fanout.fanout = (struct message_fanout){.topology_version = 1,
                                            .conversation = club,
                                            .kind = HAPPENED_CHANNEL,
                                            .users = &ann,
                                            .user_count = 1,
                                            .is_channel = true};
    memset(fanout.fanout.message.bytes, 0xff, ID_BYTES);
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_peer_asks(stage, (uint16_t)((node + 1) % STAGE_NODES), node, &fanout);
    }
    struct message read = {.type = MESSAGE_INBOX_READ};
    read.inbox_read.user = ann;
    listen_from_here();
    stage_ask(stage, 0, &read);
    assert_int_equal(times_said("client: INBOX 1 rows"), 1);
}

static void a_user_listens_with_so_many_devices_and_no_more(void **state)
{
    (void)state;
    struct message sync = {.type = MESSAGE_SYNC};
    sync.sync.user = ann;
    sync.sync.session = 1;
    listen_from_here();
    for (unsigned i = 0; i <= SESSIONS_OF_USER_MAX; i++) {
        assert_int_equal(times_said("client: STATUS OVERLOADED"), 0);
        sync.sync.device = id_of_number(i + 1);
        stage_ask(stage, 0, &sync);
    }
    assert_int_equal(times_said("client: STATUS OVERLOADED"), 1);
}

static void expect_invalid(const struct message *request, const char *why)
{
    listen_from_here();
    stage_ask(stage, 0, request);
    assert_int_equal(times_said("client: STATUS INVALID"), 1);
    assert_int_equal(times_said(why), 1);
}

static void what_would_mean_nothing_is_refused_with_a_reason(void **state)
{
    (void)state;
    const struct message_member ben = {.name = slice_of_text("ben")};
    struct message change = {.type = MESSAGE_MEMBERS_CHANGE};
    change.members_change = (struct message_members_change){
        .conversation = club, .kind = ACT_ROLE, .members = &ben, .member_count = 1};
    expect_invalid(&change, "the role must be 1 (member), 2 (admin) or 3 (owner)");
    struct message sync = {.type = MESSAGE_SYNC};
    sync.sync = (struct message_sync){
        .user = ann, .device = id_of_number(1), .session = 1, .is_last = true};
    expect_invalid(&sync, "closing a session needs the device's positions");
    struct message read = {.type = MESSAGE_WIDE_READ};
    read.wide_read = (struct message_wide_read){
        .partition = ann, .from = slice_of_text("b"), .to = slice_of_text("a")};
    expect_invalid(&read, "the range of rows ends before it begins");
    expect_invalid(&(struct message){.type = MESSAGE_MARK_READ, .mark_read.user = ann},
                   "the position");
}

/* Else its replicas together could make a row that nobody can read. */
static void a_replica_takes_reactions_until_its_share_of_the_row_is_full(void **state)
{
    (void)state;
    enum { CELLS = 100 };
    static const uint8_t value[64];
    const size_t most_bytes = row_growth_max(TABLE_MESSAGE, STAGE_NODES);
    const struct id message = message_send(5);
    uint8_t clustering[ID_BYTES];
    struct arena arena;
    arena_init(&arena, memory_system(), 16 * MIB);
    clustering_of_id(TABLE_MESSAGE, &message, clustering);
    for (size_t bytes = 0, user = 0; bytes <= most_bytes;) {
        struct id users[CELLS];
        struct cell cells[CELLS];
        for (size_t i = 0; i < CELLS; i++) {
            users[i] = id_of_number(++user);
            cells[i] = (struct cell){.column = COLUMN_MESSAGE_REACTION,
                                     .subkey = slice_of(users[i].bytes, ID_BYTES),
                                     .timestamp = 1,
                                     .value = slice_of(value, sizeof value)};
        }
        const struct packed_row row = {TABLE_MESSAGE, slice_of(clustering, ID_BYTES),
                                       row_build(&arena, cells, CELLS)};
        struct writer packed = writer_of(arena_allocate(&arena, 16 * KIB), 16 * KIB);
        packed_row_write(&packed, &row);
        bytes += row_growth_bytes(row.row);
        listen_from_here();
        struct message write = {.type = MESSAGE_WRITE};
        write.write = (struct message_write){.topology_version = 1,
                                             .partition_kind = PARTITION_CONVERSATION,
                                             .partition = club,
                                             .packed = writer_done(&packed),
                                             .outbox_kind = HAPPENED_CHANGE};
        stage_peer_asks(stage, 1, 0, &write);
        assert_int_equal(times_said(bytes <= most_bytes ? "WRITTEN OK" : "WRITTEN TOO_LARGE"), 1);
    }
    arena_clear(&arena);
}

/* Replicas whose clocks are as wrong would take it. */
static void a_message_from_the_future_goes_to_no_replica(void **state)
{
    (void)state;
    uint8_t buffer[64];
    const struct content content = {.type = CONTENT_TYPE_TEXT, .sender = slice_of_text("ann")};
    struct message send = {.type = MESSAGE_SEND};
    content_encode(&content, buffer);
    send.send.conversation = club;
    send.send.message = message_id_make(stage_unix_ms(stage) + 2 * CLOCK_AHEAD_MAX_MS, 1, &ann);
    send.send.content = slice_of(buffer, content_size(&content));
    listen_from_here();
    stage_ask(stage, 0, &send);
    assert_int_equal(times_said("client: STATUS CLOCK_AHEAD"), 1);
    assert_int_equal(times_said("n1 -> n"), 0);
}

/* It would be in this node's store alone, which could read the user's devices no more. */
static void a_device_has_a_name_or_none(void **state)
{
    (void)state;
    static uint8_t long_name[NAME_MAX_BYTES + 1];
    struct message sync = {.type = MESSAGE_SYNC};
    memset(long_name, 'n', sizeof long_name);
    sync.sync.user = ann;
    sync.sync.device = id_of_number(1);
    sync.sync.session = 1;
    const struct slice refused[] = {slice_of(long_name, sizeof long_name),
                                    slice_of_text("\x1b[2J phone"), slice_of_text("\xff")};
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        sync.sync.name = refused[i];
        listen_from_here();
        stage_ask(stage, 0, &sync);
        assert_int_equal(times_said("client: STATUS INVALID"), 1);
    }
    listen_from_here();
    stage_ask(stage, 0, &(struct message){.type = MESSAGE_DEVICES_READ, .devices_read.user = ann});
    assert_int_equal(times_said("client: DEVICES"), 1);
}

/* A peer whose clock is wrong takes messages for over that are not. */
static void a_page_by_a_wrong_clock_hides_nothing_from_others(void **state)
{
    (void)state;
    enum { MESSAGES = 2 * DEAD_RUN_MIN };
    for (unsigned i = 0; i < MESSAGES; i++) {
        message_send_with(club, 10, 3600);
    }
    struct message page = {.type = MESSAGE_READ};
    page.read = (struct message_read){.topology_version = 1,
                                      .partition_kind = PARTITION_CONVERSATION,
                                      .partition = club,
                                      .table = TABLE_MESSAGE,
                                      .passes = PASSES_OVER,
                                      .unix_ms = stage_unix_ms(stage) + 7200000,
                                      .limit_rows = 50,
                                      .limit_bytes = PAGE_MAX_BYTES};
    for (uint16_t node = 0; node < STAGE_NODES; node++) {
        stage_peer_asks(stage, (uint16_t)((node + 1) % STAGE_NODES), node, &page);
    }
    struct message read = {.type = MESSAGE_HISTORY_READ};
    read.history_read.conversation = club;
    read.history_read.without_deleted = true;
    listen_from_here();
    stage_ask(stage, 0, &read);
    assert_int_equal(times_said("client: HISTORY 50 rows"), 1);
}

/* Whoever is left owns it then, which is one more row. */
static void as_many_leave_as_one_request_names_and_the_owner_with_them(void **state)
{
    (void)state;
    const struct message_member heir = {.name = slice_of_text("ben")};
    club_fill();
    conversation_make("club", 0, &heir, 1);
    const struct message leave = club_removal(ACT_SUBJECTS_MAX);
    listen_from_here();
    stage_ask(stage, 0, &leave);
    assert_int_equal(times_said("client: STATUS OK"), 1);
}

/* They are looked through page by page for the one who owns it then. */
static void the_owner_of_more_than_a_page_of_members_may_leave(void **state)
{
    (void)state;
    static char names[PAGE_MAX_ROWS + 1][8];
    struct message_member more[ACT_SUBJECTS_MAX];
    const struct message leave = club_removal(1);
    club_fill();
    for (uint32_t i = 0, count = 0; i <= PAGE_MAX_ROWS; i++) {
        snprintf(names[i], sizeof names[i], "n%u", i);
        more[count++].name = slice_of_text(names[i]);
        if (count == ACT_SUBJECTS_MAX || i == PAGE_MAX_ROWS) {
            conversation_make("club", 0, more, count);
            count = 0;
        }
    }
    listen_from_here();
    stage_ask(stage, 0, &leave);
    assert_int_equal(times_said("client: STATUS OK"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(large_messages_count_as_pins_like_small_ones),
        TEST(a_pin_is_found_behind_many_that_were_taken_down),
        TEST(an_inbox_of_large_rows_comes_in_pages_that_can_be_sent),
        cmocka_unit_test_setup_teardown(one_conversation_of_an_inbox_is_found_at_once,
                                        open_stage_for_channels, close_stage),
        TEST(many_marks_are_set_a_few_at_a_time),
        TEST(pins_behind_many_that_were_taken_down_count),
        cmocka_unit_test_setup_teardown(members_with_long_names_are_a_group,
                                        open_stage_for_large_groups, close_stage),
        cmocka_unit_test_setup_teardown(all_of_a_large_group_hear_that_it_is_a_channel,
                                        open_stage_for_large_groups, close_stage),
        TEST(no_peer_can_use_up_the_versions_of_members),
        TEST(an_event_of_an_unknown_kind_is_taken_from_no_peer),
        TEST(an_act_of_the_last_version_stops_no_inbox),
        TEST(nor_is_one_beside_a_row),
        TEST(a_page_by_a_wrong_clock_hides_nothing_from_others),
        TEST(a_device_has_a_name_or_none),
        TEST(a_replica_takes_reactions_until_its_share_of_the_row_is_full),
        TEST(a_message_from_the_future_goes_to_no_replica),
        TEST(what_would_mean_nothing_is_refused_with_a_reason),
        TEST(a_user_listens_with_so_many_devices_and_no_more),
        cmocka_unit_test_setup_teardown(as_many_leave_as_one_request_names_and_the_owner_with_them,
                                        open_stage_for_large_groups, close_stage),
        cmocka_unit_test_setup_teardown(the_owner_of_more_than_a_page_of_members_may_leave,
                                        open_stage_for_large_groups, close_stage),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    failed += test_request_bounds_pushes();
    return failed + test_request_bounds_memory();
}
