/* What a user or a device must still get after it was away, and what must not disturb it. */
#include "coordinator_world.h"

#include "node/core/state.h"

constexpr uint64_t MINUTE = 60 * SECOND;

static void pass(uint64_t ms)
{
    stage_wait(world.stage, ms);
}

/* ---- late copies of a poll ---- */

static void a_poll_that_another_one_replaces_is_retried(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("chat", "ann", "ben"));
    struct device ben = {.user = "ben", .node = N1};
    device_listen(&ben);
    post(N1, asking(&ben));
    pass(1);
    assert_false(device_step(&ben));
    assert_string_equal(error_name(ben.error), "OVERLOADED");

    /* This one is still reading when the copy arrives. */
    stage_node_hold(world.stage, N2);
    stage_node_hold(world.stage, N3);
    ben = (struct device){.user = "ben", .node = N1};
    assert_false(device_step(&ben));
    post(N1, asking(&ben));
    stage_node_release(world.stage, N2);
    stage_node_release(world.stage, N3);
    pass(1);
    assert_false(device_step(&ben));
    assert_string_equal(error_name(ben.error), "OVERLOADED");
}

static void a_copy_from_another_connection_leaves_the_open_poll_alone(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("chat", "ann", "ben"));
    struct device ben = {.user = "ben", .node = N1};
    const struct message copy = asking(&ben);
    const uint64_t copy_clock = hlc_of_unix_ms(stage_unix_ms(world.stage));
    world.clock = copy_clock + 1;
    device_listen(&ben);

    /* The stage has one connection for clients, so the response goes to a peer, which drops it. */
    const struct event event = {
        .type = EVENT_REQUEST,
        .clock = copy_clock,
        .request = {
            .connection = N2 + 1, .request_id = UINT32_MAX, .node = NODE_NONE, .message = &copy}};
    stage_tell(world.stage, N1, &event);

    const struct message send = done(N1, sending("chat", "ann", "still there"));
    pass(1);
    assert_true(device_step(&ben));
    assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message));
}

/* ---- a load before the first poll ---- */

enum load_kind { LOAD_INBOX, LOAD_HISTORY, LOAD_UNNAMED, LOAD_KINDS };

/* Returns what the first poll says of it. */
static uint64_t load(uint16_t node, enum load_kind kind)
{
    const struct id phone = id_of_name(ID_DEVICE, TEXT("phone"));
    struct message read = kind == LOAD_HISTORY ? history_of("chat") : inbox_of("ben");
    if (kind == LOAD_HISTORY) {
        read.history_read.reader = user("ben");
        read.history_read.device = phone;
    } else if (kind == LOAD_INBOX) {
        read.inbox_read.device = phone;
    }
    const uint64_t now_ms = stage_unix_ms(world.stage);
    told(node, read);
    return kind == LOAD_UNNAMED ? now_ms : 0;
}

static void first_poll(struct device *device, uint64_t loaded_ms)
{
    struct message poll = asking(device);
    poll.sync.follows_loads = true;
    poll.sync.loaded_ms = loaded_ms;
    device->asked = post(device->node, poll);
    pass(1);
}

static void chat_create(bool is_channel)
{
    settings.fanout_members_max = is_channel ? 2 : 4;
    world_begin();
    done(N1, creating("chat", "ann", "ben cy"));
}

static void a_new_device_gets_what_followed_its_first_load(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * LOAD_KINDS; i++) {
        settings.log_kept_min_ms = 20 * MINUTE;
        settings.trim_round_ms = MINUTE;
        chat_create(i >= LOAD_KINDS);
        const struct message old = done(N1, sending("chat", "ann", "long before"));
        told(N1, at_level(CONSISTENCY_ALL, inbox_of("ben")));
        pass(MINUTE);
        const uint64_t loaded_ms = load(N2, i % LOAD_KINDS);
        const struct message between = done(N1, sending("chat", "ann", "in between"));
        told(N1, at_level(CONSISTENCY_ALL, inbox_of("ben")));
        pass(5 * MINUTE); /* the logs are trimmed */
        load(N1, i % LOAD_KINDS);

        struct device ben = {.user = "ben", .node = N3};
        first_poll(&ben, loaded_ms);
        device_listen(&ben);
        assert_true(ben.last->is_complete && !ben.last->has_gap);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &between.send.message));
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, &old.send.message));
        world_renew();
    }
}

static void a_first_load_that_the_logs_do_not_cover_is_a_gap_even_on_a_retry(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < LOAD_KINDS; kind++) {
        settings.log_kept_min_ms = 2 * MINUTE;
        chat_create(false);
        const uint64_t loaded_ms = load(N2, kind);
        pass(MINUTE + SECOND);
        for (unsigned attempt = 0; attempt < 2; attempt++) {
            struct device ben = {.user = "ben", .node = attempt == 0 ? N1 : N2};
            first_poll(&ben, loaded_ms);
            assert_true(device_step(&ben));
            assert_true(ben.last->has_gap);
        }
        world_renew();
    }
}

static void a_load_writes_once_and_links_no_device(void **state)
{
    (void)state;
    chat_create(false);
    load(N2, LOAD_INBOX);
    pass(SECOND);
    counts_reset();
    load(N2, LOAD_INBOX);
    load(N2, LOAD_HISTORY);
    assert_int_equal(world.sent[MESSAGE_WRITE], 0);
    const struct message devices = REQUEST(DEVICES_READ, .devices_read.user = user("ben"));
    assert_int_equal(told(N1, devices)->devices.row_count, 0);
}

/* ---- edits during an absence ---- */

static struct slice edit(const struct message *send, size_t body_bytes)
{
    struct message change = changing(CHANGE_EDIT, send, "ann");
    change.change.content =
        sending_content("chat", "ann", (struct content){.body = filler(body_bytes)}).send.content;
    pass(1);
    return done(N1, change).change.content;
}

static const struct message_history_row *row_for(const char *reader)
{
    struct message read = history_of("chat");
    read.history_read.reader = user(reader);
    const struct message_history *page = &told(N2, read)->history;
    assert_int_equal(page->row_count, 1);
    return &page->rows[0];
}

static void leave(const char *members)
{
    pass(1);
    done(N1, acting(ACT_REMOVE, "chat", "ann", members));
}

static void each_former_member_keeps_the_last_edit_that_they_could_read(void **state)
{
    (void)state;
    world_begin();
    done(N1, creating("chat", "ann", "ben cy dee"));
    const struct message send = done(N1, sending("chat", "ann", "original"));
    leave("ben");
    edit(&send, 1);
    const struct slice second = edit(&send, 2);
    leave("cy");
    const struct slice third = edit(&send, 3);
    leave("dee");
    edit(&send, 4);
    const struct slice last = edit(&send, 5);

    assert_bytes_equal(row_for("ben")->content, send.send.content);
    assert_int_equal(row_for("ben")->edited.size, 0);
    assert_bytes_equal(row_for("cy")->edited, second);
    assert_int_equal(row_for("cy")->edit_number, 2);
    assert_bytes_equal(row_for("dee")->edited, third);
    assert_bytes_equal(row_for("ann")->edited, last);
}

static void a_message_whose_edit_was_not_kept_stays_without_a_text(void **state)
{
    (void)state;
    for (uint16_t format = CLUSTER_FORMAT_MIN; format <= CLUSTER_FORMAT_MAX; format++) {
        world_begin();
        core_format_set(stage_core(world.stage, N1), format);
        const size_t bytes = format < EARLIER_EDITS_SINCE ? 1 : BODY_MAX_BYTES;
        done(N1, creating("chat", "ann", "ben"));
        const struct message send = done(N1, sending("chat", "ann", "original"));
        edit(&send, bytes);
        leave("ben");
        const struct slice last = edit(&send, bytes);

        const struct message_history_row *row = row_for("ben");
        assert_true(row->is_undecided && row->content.size == 0 && row->edited.size == 0);
        assert_bytes_equal(row_for("ann")->edited, last);
        world_renew();
    }
}

/* ---- deletions during an absence ---- */

static void delete_message(const struct message *send, bool coordinator_dies)
{
    if (coordinator_dies) {
        world.meddle = loses_fanouts;
    }
    done(N1, changing(CHANGE_DELETION, send, "ann"));
    if (coordinator_dies) {
        stage_node_dies(world.stage, N1);
        world.meddle = nullptr;
    }
    pass(CALM_MS);
    if (coordinator_dies) {
        stage_node_returns(world.stage, N1);
    }
}

static void a_former_member_gets_only_the_deletions_of_what_they_could_read(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        chat_create(i % 2 == 1);
        struct device ben = {.user = "ben", .node = N2};
        device_listen(&ben);
        const struct message before = done(N1, sending("chat", "ann", "before"));
        pass(MINUTE);
        leave("ben");
        pass(SECOND);
        const struct message after = done(N1, sending("chat", "ann", "after"));
        pass(1);
        done(N1, acting(ACT_ADD, "chat", "ann", "dee"));
        device_listen(&ben);
        assert_int_equal(unread_of("ben", "chat"), 1);

        const unsigned heard = ben.count;
        delete_message(&after, i >= 2);
        delete_message(&before, i >= 2);
        device_listen(&ben);
        device_listen(&ben);
        const struct heard *deletion = device_heard(&ben, HAPPENED_DELETION, &before.send.message);
        assert_true(deletion != nullptr && deletion->row->is_deleted);
        for (unsigned k = heard; k < ben.count; k++) {
            assert_int_equal(ben.heard[k].event.kind, HAPPENED_DELETION);
            assert_true(id_equal(&ben.heard[k].event.message, &before.send.message));
        }
        assert_int_equal(unread_of("ben", "chat"), 0);
        world_renew();
    }
}

static void a_deletion_reaches_more_former_members_than_fit_a_page(void **state)
{
    (void)state;
    constexpr unsigned count = 300;
    for (unsigned i = 0; i < 2; i++) {
        settings.fanout_members_max = i == 0 ? 2 * count : 2;
        world_begin();
        done(N1, creating("chat", "ann", crowd(count)));
        pass(CALM_MS);
        const struct message send = done(N1, sending("chat", "ann", "hello"));
        pass(MINUTE);
        leave(crowd(count));
        pass(CALM_MS);
        assert_int_equal(unread_of(name_of(0), "chat"), 1);
        delete_message(&send, false);
        for (unsigned member = 0; member < count; member++) {
            assert_int_equal(unread_of(name_of(member), "chat"), 0);
        }
        world_renew();
    }
}

static void deletion_despite_trouble(void)
{
    chat_create(false);
    const struct message send = done(N1, sending("chat", "ann", "hello"));
    leave("ben");
    pass(SECOND);
    done_despite_trouble(N1, changing(CHANGE_DELETION, &send, "ann"));
    reads_refuse(TABLE_INBOX);
    done(N1, acting(ACT_ADD, "chat", "ann", "ben"));
    pass(CALM_MS);
    world.meddle = nullptr;
    assert_int_equal(unread_of("ben", "chat"), 0);
}

static void a_returning_member_counts_no_deleted_message_whatever_fails(void **state)
{
    (void)state;
    trouble_sweep(deletion_despite_trouble);
}

static void a_deleted_mention_is_not_counted_after_the_coordinator_died(void **state)
{
    (void)state;
    chat_create(true);
    pass(CALM_MS);
    const struct message send = done(N1, mentioning("chat", "ann", "ben"));
    pass(SECOND);
    delete_message(&send, true);

    /* As after a thousand newer messages, the channel's row no longer lists it. */
    const struct id newer = stage_message_id(world.stage, &send.send.conversation);
    const struct cell floor = {.column = COLUMN_INBOX_FLOOR,
                               .value = slice_of(newer.bytes, ID_BYTES)};
    rows_put(PARTITION_USER, send.send.conversation,
             packed_of(TABLE_RECENT, slice_of(nullptr, 0), floor));
    assert_int_equal(row_in(&told(N2, inbox_of("ben"))->inbox, "chat")->mentions, 0);
}

/* ---- a pin and a message on different replicas ---- */

static void pin(uint16_t node, const char *name)
{
    done(node, REQUEST(INBOX_SET, .inbox_set = {.user = user("ben"),
                                                .conversation = conversation(name),
                                                .choices = INBOX_CHOICE_PINNED,
                                                .is_pinned = true}));
}

static void a_pinned_chat_is_listed_if_no_replica_that_answers_has_both_changes(void **state)
{
    (void)state;
    for (unsigned has_older = 0; has_older < 2; has_older++) {
        settings.hint_window_ms = 0;
        world_begin();
        const char *const names[] = {"chat", "second", "third"};
        for (unsigned i = 0; i < 3; i++) {
            done(N1, creating(names[i], "", "ann ben"));
            pass(1);
            if (i > 0 || has_older) {
                done(N1, sending(names[i], "ann", "older"));
            }
        }
        pin(N1, "second");
        pin(N1, "third");
        pass(SECOND);
        isolate(N2, true);
        pin(N3, "chat");
        isolate(N2, false);
        isolate(N1, true);
        done(N3, sending("chat", "ann", "newest"));
        pass(1);
        isolate(N1, false);
        isolate(N3, true);

        struct message read = inbox_of("ben");
        read.inbox_read.list = 3;
        read.inbox_read.limit = 1;
        const struct message_inbox *page = &told(N1, read)->inbox;
        assert_int_equal(page->row_count, 1);
        assert_non_null(row_in(page, "chat"));
        world_renew();
    }
}

int test_coordinator_absences(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_poll_that_another_one_replaces_is_retried),
        WORLD_TEST(a_copy_from_another_connection_leaves_the_open_poll_alone),
        WORLD_TEST(a_new_device_gets_what_followed_its_first_load),
        WORLD_TEST(a_first_load_that_the_logs_do_not_cover_is_a_gap_even_on_a_retry),
        WORLD_TEST(a_load_writes_once_and_links_no_device),
        WORLD_TEST(each_former_member_keeps_the_last_edit_that_they_could_read),
        WORLD_TEST(a_message_whose_edit_was_not_kept_stays_without_a_text),
        WORLD_TEST(a_former_member_gets_only_the_deletions_of_what_they_could_read),
        WORLD_TEST(a_deletion_reaches_more_former_members_than_fit_a_page),
        WORLD_TEST(a_returning_member_counts_no_deleted_message_whatever_fails),
        WORLD_TEST(a_deleted_mention_is_not_counted_after_the_coordinator_died),
        WORLD_TEST(a_pinned_chat_is_listed_if_no_replica_that_answers_has_both_changes),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
