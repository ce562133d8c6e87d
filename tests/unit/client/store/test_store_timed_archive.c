/* A store with its device's keys: what it keeps for how long, and its archive. */
#include "store_timed_keys.h"

/* ---- messages ---- */

static void nothing_is_shown_of_a_text_that_the_device_cannot_open(void **state)
{
    (void)state;
    struct content noise = text_by("bob", "noise");
    noise.type = COLUMBA_TYPE_SECURE;
    written("garden", noise);
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    assert_int_equal(message_at(0)->message.problem, COLUMBA_ERROR_WRONG_KEY);
    assert_string_equal(message_at(0)->message.body, "");
    assert_int_equal(message_at(0)->message.body_bytes, 0);
    assert_int_equal(columba_store_react(store, message_at(1)->number, "x"),
                     COLUMBA_ERROR_NOT_ALLOWED);
    assert_non_null(strstr(columba_store_error(store), "send a new message"));
}

static void who_reads_along_sees_what_was_encrypted(void **state)
{
    (void)state;
    alice_says("secret");
    assert_true(columba_list_message(world.messages.in_file, 0)->message.is_encrypted);
    assert_true(columba_list_conversation(world.messages.in_file, 0)->is_encrypted);
}

static void a_text_of_ones_own_goes_by_the_retention_whichever_way_that_is_learnt(void **state)
{
    (void)state;
    alice_says("first");
    world.is_mute = true;
    alice_says("answered");
    group_event_count--;
    world.is_mute = false;
    world.script = takes_it_and_times_out;
    alice_says("came back");
    pass(20);
    assert_int_equal(message_at(0)->state, COLUMBA_MESSAGE_STORED);
    device_closes();
    ground.now_ms += RETENTION_S * SECOND + MINUTE;
    device_opens_unseen();
    assert_int_equal(found("answered") + found("came back"), 0);
}

static void what_the_device_sent_without_its_store_is_shown_with_its_text(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to = "garden", .body = "beside", .body_bytes = 6};
    alice_says("first");
    device_closes();
    ENDS(columba_secure_send(world.open.secure, &send, NULL), OK);
    group_event_count--;
    happens(HAPPENED_CHANNEL, "bob", NULL);
    device_opens();
    assert_string_equal(message_at(0)->message.body, "beside");
}

static size_t undecided_bytes;

static bool leaves_it_undecided(struct fake_node *whose, const struct message *request,
                                struct message *answer)
{
    if (request->type != MESSAGE_SEND) {
        return false;
    }
    *answer = fake_answer(whose, request);
    undecided_bytes = request->send.content.size;
    row_at_node(&request->send.message)->size = 0;
    return true;
}

static void an_encrypted_text_is_opened_when_it_is_decided(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to = "garden", .body = "late", .body_bytes = 4};
    bob = keys_of("bob");
    ENDS(columba_secure_send(
             bob, &(struct columba_message_send){.to = "garden", .body = "1", .body_bytes = 1},
             NULL),
         OK);
    pass(10);
    world.script = leaves_it_undecided;
    ENDS(columba_secure_send(bob, &send, NULL), OK);
    pass(SECOND);
    assert_int_not_equal(message_at(0)->message.problem, COLUMBA_ERROR_OK);
    node->rows[node->row_count - 1].size = undecided_bytes;
    pass(5 * SECOND);
    assert_string_equal(message_at(0)->message.body, "late");
    device_closes();
    ground.now_ms += RETENTION_S * SECOND;
    device_opens_unseen();
    assert_int_equal(found("late"), 0);
}

static void what_is_plain_is_left_so_until_anything_is_encrypted_there(void **state)
{
    (void)state;
    struct content noise = text_by("bob", "noise");
    noise.type = COLUMBA_TYPE_SECURE;
    device_closes();
    world.open.leaves_plain = true;
    device_opens();
    OK(columba_store_set_draft(store, "garden", "plain"));
    OK(columba_store_set_draft(store, "drafted", "secret"));
    OK(columba_store_set_draft(store, "empty", ""));
    settle();
    assert_false(garden()->is_encrypted || talk_of("empty")->is_encrypted);
    assert_true(talk_of("drafted")->is_encrypted);
    written("garden", noise);
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    says("bob", "plain again");
    node->inbox[0].draft = slice_of("\0forged", 7);
    happens(HAPPENED_CHOICE, "alice", NULL);
    settle();
    assert_true(garden()->is_encrypted);
    assert_string_equal(garden()->draft, "plain");
    assert_false(talk_of("empty")->is_encrypted);
}

static void an_opened_text_stays_whichever_allocation_fails_as_it_is_fetched(void **state)
{
    (void)state;
    bob = keys_of("bob");
    ENDS(columba_secure_send(
             bob, &(struct columba_message_send){.to = "garden", .body = "once", .body_bytes = 4},
             NULL),
         OK);
    for (unsigned nth = 1; ground.allocations_left == 0; nth++) {
        ground.allocations_left = nth;
        happens(HAPPENED_CHANNEL, "bob", NULL);
        pass(SECOND);
        assert_string_equal(message_at(0)->message.body, "once");
    }
}

/* ---- saving ---- */

static void it_saves_by_itself_soon_after_it_begins_and_then_every_ten_seconds(void **state)
{
    (void)state;
    pass(2 * SECOND);
    alice_says("one");
    archive_begins();
    assert_int_equal(archive_now().unsaved, 1);
    pass(SECOND);
    assert_int_equal(archive_now().unsaved, 0);
    alice_says("two");
    pass(9 * SECOND);
    assert_int_equal(archive_now().unsaved, 1);
    pass(SECOND);
    assert_int_equal(archive_now().unsaved, 0);
    alice_says("three");
    device_closes();
    device_opens();
    pass(SECOND);
    assert_int_equal(archive_now().unsaved, 0);
}

/* The last write of a row, and the limits of the scans. */
static struct message_wide_write write_seen;
static struct wide_column column_seen;
static unsigned columns_seen;
static uint32_t limits_seen[2];
static unsigned reads_left; /* the one that counts it down to 0 is refused */

static bool gives_a_row_a_page(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    (void)whose;
    if (request->type == MESSAGE_WIDE_WRITE) {
        struct reader columns = reader_of(request->wide_write.columns);
        write_seen = request->wide_write;

        for (columns_seen = 0; wide_column_next(&columns, &column_seen); columns_seen++) {
        }
    }
    if (request->type != MESSAGE_WIDE_READ || scans_keys_or_snapshots(&request->wide_read)) {
        return false;
    }
    struct message_wide_read read = request->wide_read;
    limits_seen[limits_seen[0] != 0] = read.limit;
    read.limit = 1;
    *answer = group_rows(&read);
    if (reads_left > 0 && --reads_left == 0) {
        *answer = (struct message){.type = MESSAGE_STATUS, .status.error = ERR_FORBIDDEN};
    }
    return true;
}

static void an_entry_replaces_its_row_and_lives_as_long_as_its_message(void **state)
{
    (void)state;
    archive_begins();
    const uint64_t number = alice_says("one");
    world.script = gives_a_row_a_page;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(columns_seen, 1);
    assert_int_equal(write_seen.removal, WIDE_REMOVES_ROW);
    assert_in_range(column_seen.expires_ms / SECOND, RETENTION_S - 1, RETENTION_S + 1);
    OK(columba_store_delete(store, number, true));
    settle();
    ENDS(columba_archive_join(store, key, NULL), OK); /* brings nothing back meanwhile */
    assert_int_equal(found("one"), 0);
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(columns_seen, 0);
}

static bool takes_only_entries(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_TOO_LARGE}};
    return request->type == MESSAGE_WIDE_WRITE && request->wide_write.key.size != ID_BYTES;
}

static void a_message_that_fits_into_no_row_holds_up_no_other(void **state)
{
    (void)state;
    archive_begins();
    alice_says("one");
    snapshots_are_written();
    world.refusals[MESSAGE_WIDE_WRITE].error = ERR_TOO_LARGE;
    ENDS(columba_archive_sync(store, NULL), TOO_LARGE);
    assert_int_equal(archive_now().unsaved, 0);
    world.refusals[MESSAGE_WIDE_WRITE].error = COLUMBA_OK;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_false(archive_now().is_current);
    /* The key for another device is no message. */
    alice_says("two");
    world.script = takes_only_entries;
    ENDS(columba_archive_share(store, "phone", NULL), TOO_LARGE);
    world.script = NULL;
    ENDS(columba_archive_share(store, "phone", NULL), OK);
    ENDS(columba_archive_join(store, NULL, NULL), OK);
}

static void only_what_is_encrypted_and_has_left_is_saved_and_not_while_catching_up(void **state)
{
    (void)state;
    alice_says("sent");
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    alice_says("failed");
    assert_false(archive_now().has_archive);
    archive_begins();
    snapshots_are_written();
    alice_says("failed too");
    says("bob", "plain");
    device_closes();
    world.is_behind = true;
    device_opens();
    pass(11 * SECOND);
    assert_int_equal(archive_now().unsaved, 1);
    assert_true(archive_now().has_archive && archive_now().is_loading);
    world.is_behind = false;
    happens(HAPPENED_DELIVERED, "bob", NULL);
    asked(MESSAGE_WIDE_WRITE);
    pass(11 * SECOND);
    assert_int_equal(asked(MESSAGE_WIDE_WRITE), 1);
    assert_true(archive_now().has_archive && !archive_now().is_loading);
    asked(MESSAGE_WIDE_READ);
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_WIDE_READ), 0);
}

static void a_long_text_and_its_edit_take_two_columns(void **state)
{
    (void)state;
    static char text[40000];
    memset(text, ' ', sizeof(text) - 1);
    archive_begins();
    const uint64_t number = alice_says(text);
    OK(columba_store_edit(store, number, text, sizeof(text) - 2));
    settle();
    world.script = gives_a_row_a_page;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(columns_seen, 2);
    assert_in_range(column_seen.expires_ms / SECOND, RETENTION_S - 1, RETENTION_S + 1);
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(archive_now().loaded, 1);
}

/* ---- loading ---- */

static void what_is_loaded_is_counted_and_listed_and_saved_with_its_name(void **state)
{
    (void)state;
    archive_begins();
    laptop_saves("yard", "one");
    laptop_saves("yard", "two");
    world.script = gives_a_row_a_page;
    limits_seen[0] = 0;
    reads_left = 4; /* of the second entry */
    ENDS(columba_archive_join(store, key, NULL), FORBIDDEN);
    assert_int_equal(limits_seen[0], 1); /* the head */
    assert_in_range(limits_seen[1], 2, PAGE_MAX_ROWS - 1);
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(archive_now().loaded, 2);
    world.script = NULL;
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_closes();
    files_remove("alice");
    device_opens();
    ENDS(columba_archive_join(store, key, NULL), OK);
    const struct columba_stored_conversation *yard =
        columba_list_conversation(world.conversations.list, 0);
    assert_string_equal(yard->name, "yard");
    assert_string_equal(yard->newest->message.body, "two");
}

static void an_entry_lives_no_shorter_than_its_message_however_long_that_is(void **state)
{
    (void)state;
    struct content lasting = text_by("bob", "lasting");
    lasting.lifetime_s = COLUMBA_LIFETIME_MAX_S;
    archive_begins();
    entry_saves("yard", written("nowhere", lasting));
    ENDS(columba_archive_join(store, key, NULL), OK);
    pass(SECOND / 2);
    archive_begins();
    world.script = gives_a_row_a_page;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(column_seen.expires_ms, COLUMBA_LIFETIME_MAX_S * UINT64_C(1000));
}

static bool takes_no_entry_and_says_it_has(struct fake_node *whose, const struct message *request,
                                           struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_STATUS};
    return request->type == MESSAGE_WIDE_WRITE;
}

static void an_entry_that_is_older_than_the_message_is_saved_anew(void **state)
{
    (void)state;
    archive_begins();
    const uint64_t number = alice_says("old");
    ENDS(columba_archive_sync(store, NULL), OK);
    OK(columba_store_edit(store, number, "new", 3));
    settle();
    world.script = takes_no_entry_and_says_it_has;
    ENDS(columba_archive_sync(store, NULL), OK);
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_string_equal(message_at(0)->message.body, "new");
    assert_int_equal(archive_now().unsaved, 1);
}

static void what_was_altered_is_counted_over_all_pages_and_anew_with_each_join(void **state)
{
    (void)state;
    archive_begins();
    struct group_value *head = archive_head(), *entries = &group_values[group_value_count];
    for (unsigned i = 0; i < 3; i++) {
        laptop_saves("yard", "text");
    }
    entries[0].bytes[entries[0].size - 1] ^= 1;
    entries[2].bytes[entries[2].size - 1] ^= 1;
    for (unsigned by_rows = 0; by_rows < 2; by_rows++) {
        world.script = by_rows ? gives_a_row_a_page : NULL;
        ENDS(columba_archive_join(store, key, NULL), CORRUPT);
        assert_int_equal(archive_now().refused, 2);
        assert_int_equal(archive_now().loaded, 1);
        assert_int_equal(archive_now().unsaved, 0);
    }
    head->bytes[head->size - 1] += 2;
    ENDS(columba_archive_join(store, key, NULL), NEWER_FORMAT);
}

static void another_archive_of_the_same_devices_takes_no_archives_place(void **state)
{
    (void)state;
    char earlier[sizeof(key)], kept[sizeof(key)];
    archive_begins();
    strcpy(earlier, key);
    archive_begins();
    alice_says("one");
    ENDS(columba_archive_join(store, earlier, NULL), OK);
    ENDS(columba_archive_delete(store, earlier, NULL), OK);
    assert_true(archive_has_key(key));
    ground.syncs = 0;
    ENDS(columba_archive_delete(store, NULL, NULL), OK);
    assert_int_equal(ground.syncs, 1);
    assert_int_equal(archive_now().unsaved, 0);
    assert_int_equal(columba_archive_key(store, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_archive_key(NULL, kept), COLUMBA_ERROR_INVALID);
    columba_archive_status_get(store, NULL);
    columba_archive_status_get(NULL, &(struct columba_archive_status){.loaded = 0});
    ENDS(columba_archive_sync(NULL, NULL), INVALID);
    ENDS(columba_archive_share(NULL, "laptop", NULL), INVALID);
}

static void a_key_counts_as_a_whole_and_a_later_one_replaces_it(void **state)
{
    (void)state;
    char text[sizeof(key)];
    struct recovery_key forged;
    archive_begins();
    assert_true(recovery_key_from_text(key, &forged));
    forged.bytes[23] ^= 1; /* the last before its generation */
    for (unsigned is_later = 0; is_later < 2; is_later++) {
        memset(forged.bytes + 24, 0xff, 8 * is_later);
        recovery_key_to_text(&forged, text);
        row_saves(&forged, slice_of("", 1), slice_of_text("1"));
        ENDS(columba_archive_join(store, text, NULL), OK);
        assert_true(archive_has_key(is_later ? text : key));
    }
}

static void an_entry_brings_back_no_text_whose_deletion_the_device_has_seen(void **state)
{
    (void)state;
    archive_begins();
    const struct id deleted = laptop_saves("garden", "deleted"),
                    unseen = laptop_saves("garden", "true");
    row_at_node(&deleted)->conversation = row_at_node(&unseen)->conversation = world.garden;
    strcpy(row_at_node(&deleted)->deleted_sender, "bob");
    memcpy(memmem(row_at_node(&unseen)->content, row_at_node(&unseen)->size, "true", 4), "fake", 4);
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    SHOWS("hello< < fake< ");
    ENDS(columba_archive_join(store, key, NULL), OK);
    SHOWS("hello< < true< ");
    assert_true(message_at(0)->message.is_encrypted);
}

static void each_message_that_is_hidden_stays_so_and_its_twin_elsewhere_is_loaded(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    const struct id twin = laptop_saves("garden", "twin");
    laptop_saves("garden", "other");
    ENDS(columba_archive_join(store, key, NULL), OK);
    for (unsigned i = 0; i < 2; i++) {
        OK(columba_store_delete(store, message_at(0)->number, true));
        settle();
    }
    entry_saves("yard", twin);
    ENDS(columba_archive_join(store, key, NULL), OK);
    SHOWS("hello< firstv ");
    assert_string_equal(shown(filed("yard")), "twin< ");
    assert_int_equal(archive_now().unsaved, 3);
}

static void what_changes_while_it_is_saved_is_saved_again(void **state)
{
    (void)state;
    archive_begins();
    const uint64_t number = alice_says("one");
    snapshots_are_written();
    world.held_type = MESSAGE_WIDE_WRITE;
    struct columba_future *saving = columba_archive_sync(store, NULL);
    settle();
    OK(columba_store_react(store, number, "x"));
    settle();
    arrive();
    ENDS(saving, OK);
    assert_int_equal(archive_now().unsaved, 1);
    OK(columba_store_delete(store, number, true));
    laptop_saves("garden", "two");
    ENDS(columba_archive_join(store, key, NULL), OK);
    assert_int_equal(archive_now().unsaved, 1);
    SHOWS("hello< two< ");
}

static void a_place_in_the_archive_is_as_long_as_a_cursor_may_be(void **state)
{
    (void)state;
    char sql[64];
    archive_begins();
    for (unsigned more = 0; more < 2; more++) {
        snprintf(sql, sizeof(sql), "UPDATE archive SET cursor = zeroblob(%u)",
                 2 * COLUMBA_ROW_KEY_MAX_BYTES + more);
        ground.is_spared = true;
        file_do(sql);
        ground.is_spared = false;
        assert_int_equal(archive_now().error.code, more ? COLUMBA_ERROR_CORRUPT : COLUMBA_ERROR_OK);
    }
}

/* ---- snapshots ---- */

static void two_days_of_snapshots_are_kept_until_the_archive_is_deleted(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    for (unsigned day = 0; day < 4; day++) {
        alice_says("news");
        ENDS(columba_archive_sync(store, NULL), OK);
        assert_int_equal(snapshot_count(), day == 0 ? 2 : 4); /* the group and the key packages */
        device_closes();
        ground.now_ms += 25 * 60 * MINUTE;
        device_opens();
        pass(MINUTE);
    }
    ENDS(columba_archive_delete(store, NULL, NULL), OK);
    assert_int_equal(snapshot_count(), 0);
}

static void a_failing_recovery_neither_stops_saving_nor_purges(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_is_replaced();
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    ENDS(columba_archive_join(store, key, NULL), OK);
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_FORBIDDEN;
    pass(3 * MINUTE);
    file_do("REPLACE INTO unsaved (conversation, id) SELECT conversation, id FROM message WHERE "
            "is_sealed");
    assert_int_equal(archive_now().unsaved, 1);
    ENDS(columba_archive_sync(store, NULL), FORBIDDEN);
    assert_int_equal(archive_now().unsaved, 0);
    assert_int_equal(snapshot_count(), 3);
    world.refusals[MESSAGE_HISTORY_READ].error = COLUMBA_OK;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(snapshot_count(), 1);
}

static void a_message_is_not_trimmed_before_it_is_saved(void **state)
{
    (void)state;
    archive_begins();
    alice_says("older");
    alice_says("newer");
    device_closes();
    world.refusals[MESSAGE_WIDE_WRITE].error = ERR_FORBIDDEN;
    world.open.keep_messages = 1;
    device_opens_unseen();
    pass(20 * SECOND);
    assert_int_equal(found("older"), 1);
    world.refusals[MESSAGE_WIDE_WRITE].error = COLUMBA_OK;
    pass(30 * SECOND);
    assert_int_equal(found("older"), 0);
}

static void a_lost_devices_snapshots_go_some_time_after_it_is_removed(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_is_replaced();
    ENDS(columba_archive_join(store, key, NULL), OK);
    pass(3 * MINUTE);
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    pass(MINUTE);
    /* Two of each device. The new one has made its one-time packages only after the reset. */
    assert_int_equal(snapshot_count(), 4);
    pass(2 * MINUTE);
    assert_int_equal(snapshot_count(), 2);
}

/* ---- sharing: the clock stands still, so the store has done nothing by itself ---- */

static void bob_says(const char *text)
{
    const struct columba_message_send send = {
        .to = "garden", .body = text, .body_bytes = strlen(text)};
    ENDS(columba_secure_send(bob, &send, NULL), OK);
}

/* The laptop then takes the phone's place, so the phone saves nothing later. */
static void phone_shares_with_new_laptop(void)
{
    struct columba_secure *laptop = laptop_link();
    ENDS(columba_archive_share(store, "laptop", NULL), OK);
    device_closes();
    columba_secure_close(world.open.secure);
    files_remove("alice");
    world.open.secure = laptop;
    world.open.device = "laptop";
    device_opens();
    ENDS(columba_archive_join(store, NULL, NULL), OK);
}

static void a_shared_archive_has_what_was_sent_between_a_recovery_and_the_reset(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_is_replaced();
    ENDS(columba_archive_join(store, key, NULL), OK);
    bob_says("between");
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    assert_int_equal(found("between"), 0);
    phone_shares_with_new_laptop();
    assert_int_equal(found("between"), 1);
}

static void phone_misses_a_message_in_a_gap(void)
{
    alice_says("first");
    archive_begins();
    device_closes();
    bob_says("missed");
    group_event_count--;
    node->has_gap = true;
    device_opens_unseen();
    assert_int_equal(found("missed"), 0);
}

static void a_shared_archive_has_what_was_sent_during_a_gap(void **state)
{
    (void)state;
    phone_misses_a_message_in_a_gap();
    phone_shares_with_new_laptop();
    assert_int_equal(found("missed"), 1);
}

static void an_unreadable_conversation_does_not_prevent_sharing(void **state)
{
    (void)state;
    alice_says("first");
    archive_begins();
    ENDS(columba_archive_sync(store, NULL), OK);
    device_is_replaced();
    ENDS(columba_secure_reset(world.open.secure, NULL), OK);
    ENDS(columba_archive_join(store, key, NULL), OK);
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_FORBIDDEN;
    ENDS(columba_archive_sync(store, NULL), FORBIDDEN);
    phone_shares_with_new_laptop();
    assert_int_equal(found("first"), 1);
}

static void a_retryable_error_in_a_conversation_fails_a_share(void **state)
{
    (void)state;
    phone_misses_a_message_in_a_gap();
    columba_secure_close(laptop_link());
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_UNAVAILABLE;
    ENDS(columba_archive_share(store, "laptop", NULL), UNAVAILABLE);
}

static void a_conversation_that_a_share_left_out_is_caught_up_later(void **state)
{
    (void)state;
    phone_misses_a_message_in_a_gap();
    columba_secure_close(laptop_link());
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_FORBIDDEN;
    ENDS(columba_archive_share(store, "laptop", NULL), OK);
    assert_int_equal(found("missed"), 0);
    world.refusals[MESSAGE_HISTORY_READ].error = COLUMBA_OK;
    ENDS(columba_archive_sync(store, NULL), OK);
    assert_int_equal(found("missed"), 1);
}

/* ---- calls ---- */

static bool has_only_removed_rows_at_first(struct fake_node *whose, const struct message *request,
                                           struct message *answer)
{
    (void)whose;
    *answer = (struct message){.type = MESSAGE_WIDE_PAGE,
                               .wide_page = {.more = true, .next = slice_of("", 1)}};
    return request->type == MESSAGE_WIDE_READ;
}

static void an_archive_is_deleted_by_its_key_also_where_its_head_is_gone(void **state)
{
    (void)state;
    archive_begins();
    struct group_value *head = archive_head();
    laptop_saves("yard", "one");
    head->size = 0;
    ENDS(columba_archive_sync(store, NULL), WRONG_KEY);
    ENDS(columba_archive_delete(store, key, NULL), OK);
    assert_false(archive_now().has_archive);
    world.script = has_only_removed_rows_at_first;
    ENDS(columba_archive_delete(store, key, NULL), OK);
    world.script = NULL;
    ENDS(columba_archive_delete(store, key, NULL), WRONG_KEY);
    ENDS(columba_archive_join(store, key, NULL), WRONG_KEY);
}

static void calls_go_one_at_a_time_and_say_what_is_wrong(void **state)
{
    (void)state;
    assert_int_equal(columba_archive_key(store, key), COLUMBA_ERROR_NOT_FOUND);
    ENDS(columba_archive_sync(store, NULL), NOT_FOUND);
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_NOT_FOUND);
    ENDS(columba_archive_join(store, "12", NULL), INVALID);
    archive_begins();
    ENDS(columba_archive_share(store, "", NULL), INVALID);
    world.refusals[MESSAGE_WIDE_READ].error = ERR_FORBIDDEN;
    ENDS(columba_archive_sync(store, NULL), FORBIDDEN);
    world.refusals[MESSAGE_WIDE_READ].error = COLUMBA_OK;
    ground.is_damaged = true;
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_CORRUPT);
    assert_int_equal(finish(columba_archive_sync(store, NULL)), COLUMBA_ERROR_CORRUPT);
    ground.is_damaged = false;

    struct columba_future *first = columba_archive_sync(store, NULL);
    assert_int_equal(finish(columba_archive_sync(store, NULL)), COLUMBA_ERROR_IN_USE);
    columba_future_destroy(first); /* then it is in nobody's way */
    ENDS(columba_archive_sync(store, &(struct columba_call){0}), OK);
    struct columba_future *last = columba_archive_sync(store, NULL);
    device_closes();
    assert_true(columba_future_is_done(last));
    assert_int_equal(finish(last), COLUMBA_ERROR_CANCELLED);
}

static void a_call_without_memory_says_so_and_can_be_repeated(void **state)
{
    (void)state;
    archive_begins();
    laptop_saves("yard", "one");
    ENDS(columba_archive_join(store, key, NULL), OK);
    for (unsigned nth = 1; ground.allocations_left == 0; nth++) {
        /* Not archive_begins, which would count a checkpoint's syncs sooner or later. */
        ENDS(columba_archive_create(store, NULL), OK);
        OK(columba_archive_key(store, key));
        snapshots_are_written();
        asked(MESSAGE_WIDE_WRITE);
        ground.allocations_left = nth;
        const enum columba_error_code code = end_of(columba_archive_sync(store, NULL));
        assert_true(code == COLUMBA_ERROR_OK || ground.allocations_left == 0);
        const struct columba_archive_status status = archive_now();
        assert_true(strcmp(status.error.text, error_text(ERR_NO_MEMORY)) != 0 ||
                    code == COLUMBA_ERROR_NO_MEMORY);
        assert_true(code != COLUMBA_ERROR_OK || archive_now().unsaved == 0);
        /* The entry, and the new archive for the one listed device. */
        assert_true(code != COLUMBA_ERROR_OK || asked(MESSAGE_WIDE_WRITE) == 2);
        while (!client_is_connected(client->core)) { /* an answer found no memory */
            pass(50);
        }
    }
    ground.allocations_left = 0;
}

static void no_memory_for_an_entry_is_not_taken_for_damage(void **state)
{
    (void)state;
    archive_begins();
    laptop_saves("yard", "one");
    for (unsigned nth = 1; ground.allocations_left == 0; nth++) {
        ground.allocations_left = nth;
        const enum columba_error_code code = end_of(columba_archive_join(store, key, NULL));
        assert_int_not_equal(code, COLUMBA_ERROR_NEWER_FORMAT);
        assert_int_not_equal(code, COLUMBA_ERROR_CORRUPT);
        ground.is_spared = true;
        assert_int_equal(archive_now().refused, 0);
        assert_true(code != COLUMBA_ERROR_OK || archive_now().loaded == 1);
        ground.is_spared = false;
        while (!client_is_connected(client->core)) {
            pass(50);
        }
    }
    ground.allocations_left = 0;
}

/* A text with a reaction is here, and the archive has the text alone. With whatever memory: the
 * reaction stays and is still to be saved, or nothing is loaded. */
static void want_of_memory_costs_no_reaction_its_place_here_or_in_the_archive(void **state)
{
    (void)state;
    struct database *database = &store->database;
    struct archive_entry entry = {.conversation = conversation_named("garden"), .name = "garden"};
    struct arena arena;
    uint8_t marks[64];
    struct writer writer = writer_of(marks, sizeof(marks));
    const struct id message = written("nowhere", text_by("bob", "one"));
    struct message_history_row row = entry.row = fake_history_row(row_at_node(&message)), here;
    mark_write(&(struct mark){.kind = MARK_REACTION,
                              .key = slice_of(message.bytes, ID_BYTES),
                              .value = slice_of_text("x")},
               &writer);
    row.marks = writer_done(&writer);
    archive_begins();
    database_begin(database, DATABASE_WRITE);
    conversation_tell(database, &entry.conversation, entry.name);
    post_put(store, &entry.conversation, &row, ROW_OPENED);
    assert_int_equal(database_end(database), COLUMBA_OK);
    enum columba_error error = ERR_NO_MEMORY;
    for (size_t bytes = 16; error == ERR_NO_MEMORY; bytes += 16) {
        arena_init(&arena, memory_system(), bytes);
        database_begin(database, DATABASE_WRITE);
        archive_file_load(store, &entry, false, &arena);
        error = database_end(database);
        arena_clear(&arena);
        assert_int_equal(archive_now().unsaved, 1);
    }
    assert_int_equal(error, COLUMBA_OK);
    struct post post;
    database_begin(database, DATABASE_WRITE);
    assert_true(post_find(store, &entry.conversation, &message, &post) &&
                post_row(store, &post, &store->scratch, &here));
    assert_int_equal(database_end(database), COLUMBA_OK);
    assert_true(slice_equal(here.marks, row.marks));
}

int test_store_timed_archive(void)
{
    const struct CMUnitTest tests[] = {
        ARCHIVE_TEST(nothing_is_shown_of_a_text_that_the_device_cannot_open),
        ARCHIVE_TEST(who_reads_along_sees_what_was_encrypted),
        ARCHIVE_TEST(a_text_of_ones_own_goes_by_the_retention_whichever_way_that_is_learnt),
        ARCHIVE_TEST(what_the_device_sent_without_its_store_is_shown_with_its_text),
        ARCHIVE_TEST(an_encrypted_text_is_opened_when_it_is_decided),
        ARCHIVE_TEST(what_is_plain_is_left_so_until_anything_is_encrypted_there),
        ARCHIVE_TEST(an_opened_text_stays_whichever_allocation_fails_as_it_is_fetched),
        ARCHIVE_TEST(it_saves_by_itself_soon_after_it_begins_and_then_every_ten_seconds),
        ARCHIVE_TEST(an_entry_replaces_its_row_and_lives_as_long_as_its_message),
        ARCHIVE_TEST(a_message_that_fits_into_no_row_holds_up_no_other),
        ARCHIVE_TEST(only_what_is_encrypted_and_has_left_is_saved_and_not_while_catching_up),
        ARCHIVE_TEST(what_changes_while_it_is_saved_is_saved_again),
        ARCHIVE_TEST(a_long_text_and_its_edit_take_two_columns),
        ARCHIVE_TEST(what_is_loaded_is_counted_and_listed_and_saved_with_its_name),
        ARCHIVE_TEST(an_entry_lives_no_shorter_than_its_message_however_long_that_is),
        ARCHIVE_TEST(an_entry_that_is_older_than_the_message_is_saved_anew),
        ARCHIVE_TEST(what_was_altered_is_counted_over_all_pages_and_anew_with_each_join),
        ARCHIVE_TEST(another_archive_of_the_same_devices_takes_no_archives_place),
        ARCHIVE_TEST(a_key_counts_as_a_whole_and_a_later_one_replaces_it),
        ARCHIVE_TEST(an_entry_brings_back_no_text_whose_deletion_the_device_has_seen),
        ARCHIVE_TEST(each_message_that_is_hidden_stays_so_and_its_twin_elsewhere_is_loaded),
        ARCHIVE_TEST(a_place_in_the_archive_is_as_long_as_a_cursor_may_be),
        ARCHIVE_TEST(an_archive_is_deleted_by_its_key_also_where_its_head_is_gone),
        ARCHIVE_TEST(two_days_of_snapshots_are_kept_until_the_archive_is_deleted),
        ARCHIVE_TEST(a_lost_devices_snapshots_go_some_time_after_it_is_removed),
        ARCHIVE_TEST(a_failing_recovery_neither_stops_saving_nor_purges),
        ARCHIVE_TEST(a_message_is_not_trimmed_before_it_is_saved),
        ARCHIVE_TEST(a_shared_archive_has_what_was_sent_between_a_recovery_and_the_reset),
        ARCHIVE_TEST(a_shared_archive_has_what_was_sent_during_a_gap),
        ARCHIVE_TEST(an_unreadable_conversation_does_not_prevent_sharing),
        ARCHIVE_TEST(a_retryable_error_in_a_conversation_fails_a_share),
        ARCHIVE_TEST(a_conversation_that_a_share_left_out_is_caught_up_later),
        ARCHIVE_TEST(calls_go_one_at_a_time_and_say_what_is_wrong),
        ARCHIVE_TEST(a_call_without_memory_says_so_and_can_be_repeated),
        ARCHIVE_TEST(no_memory_for_an_entry_is_not_taken_for_damage),
        ARCHIVE_TEST(want_of_memory_costs_no_reaction_its_place_here_or_in_the_archive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
