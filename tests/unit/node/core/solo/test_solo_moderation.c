/* Bans and suspension against late replicas, and input that the library would not send. */
#include "solo.h"

#include "proto/encryption.h"
#include "proto/file_rows.h"
#include "proto/report.h"
#include "proto/sharing.h"
#include "proto/wide.h"

#define CLUB conversation_of("club")

static void an_addition_that_surfaces_after_a_ban_admits_nobody(void **state)
{
    (void)state;
    const struct id eve = user_of("eve");
    conversation_make("club", "ann", "ben", "eve", NULL);
    members_change(CLUB, BAN_SET, "eve");
    const struct cell rejoined = {COLUMN_MEMBER_LEFT_AT,
                                  .timestamp = hlc_of_unix_ms(solo.unix_ms + 5),
                                  .value = u64_bytes(0)};
    assert_peer_asked(
        write_of(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_MEMBER, id_bytes(eve), rejoined)),
        COLUMBA_OK);
    for (unsigned i = 0; i < 2; i++) {
        solo_start();
        send_text(CLUB, "ann", "secret");
        assert_asked(MESSAGE(SEND, .send = {CLUB, id_at(solo.unix_ms, "eve"),
                                            .content = text_of("eve", "")}),
                     ERR_NOT_A_MEMBER);
        assert_int_equal(
            ask(MESSAGE(HISTORY_READ, .history_read = {CLUB, .reader = eve}))->history.row_count,
            0);
        members_change(CLUB, BAN_LIFT, "eve");
    }
}

static void an_import_does_not_undo_a_ban(void **state)
{
    (void)state;
    const struct message_member members[] = {{TEXT("eve")}, {TEXT("cy")}};
    conversation_make("club", "ann", NULL);
    members_change(CLUB, BAN_SET, "eve");
    assert_asked(MESSAGE(CONVERSATION_CREATE,
                         .conversation_create = {TEXT("club"), .created_at_ms = 1,
                                                 .members = members, .member_count = 2}),
                 COLUMBA_OK);
    assert_int_equal(
        ask(MESSAGE(MEMBERS_READ, .members_read = {.conversation = CLUB}))->members.row_count, 2);
}

static void a_late_copy_of_a_lifted_suspension_locks_nobody_out(void **state)
{
    (void)state;
    const struct id eve = user_of("eve");
    const struct message *sync = MESSAGE(SYNC, .sync = {eve, CLUB, .session = 1});
    const struct cell old = {COLUMN_POSITION_SUSPENDED, .timestamp = 1, .value = TEXT("\1")};
    assert_asked(MESSAGE(USER_SUSPEND, .user_suspend = {TEXT("eve"), .is_suspended = true}),
                 COLUMBA_OK);
    assert_asked(sync, ERR_SUSPENDED);
    assert_asked(MESSAGE(USER_SUSPEND, .user_suspend = {TEXT("eve"), .is_suspended = false}),
                 COLUMBA_OK);
    assert_asked(sync, COLUMBA_OK);
    assert_peer_asked(
        write_of(PARTITION_USER, eve, packed_of(TABLE_POSITION, id_bytes((struct id){{0}}), old)),
        COLUMBA_OK);
    assert_asked(sync, COLUMBA_OK);
}

static void block(const char *user, const char *other)
{
    assert_asked(
        MESSAGE(CONTACT_SET, .contact_set = {TEXT(user), TEXT(other), .rule = CONTACT_BLOCKED}),
        COLUMBA_OK);
}

static void assert_sent(struct id conversation, const char *sender, enum columba_error error)
{
    assert_asked(MESSAGE(SEND, .send = {conversation, id_at(solo.unix_ms, sender),
                                        .content = text_of(sender, "")}),
                 error);
}

static void a_block_holds_whichever_user_a_backend_adds_later(void **state)
{
    (void)state;
    block("ben", "zed");
    const char *const orders[][2] = {{"zed", "ben"}, {"ben", "zed"}};
    for (size_t i = 0; i < COUNT_OF(orders); i++) {
        const struct id match = conversation_make(orders[i][0], orders[i][0], NULL);
        members_change(match, ACT_ADD, orders[i][1]);
        assert_sent(match, "zed", ERR_NOT_ALLOWED);
        assert_sent(match, "ben", COLUMBA_OK);
    }
    const struct id again = conversation_make("again", "zed", NULL);
    conversation_make("again", "zed", "ben", NULL);
    assert_sent(again, "zed", ERR_NOT_ALLOWED);
}

static void a_block_holds_when_the_blocker_returns_but_not_for_a_successor(void **state)
{
    (void)state;
    block("ben", "zed");
    const struct id match = conversation_make("match", "ben", "zed", NULL);
    members_change(match, ACT_REMOVE, "ben");
    members_change(match, ACT_ADD, "ben");
    assert_sent(match, "zed", ERR_NOT_ALLOWED);
    members_change(match, ACT_REMOVE, "ben");
    members_change(match, ACT_ADD, "cy");
    assert_sent(match, "zed", COLUMBA_OK);
}

static void a_block_finds_a_direct_conversation_before_its_first_message(void **state)
{
    (void)state;
    const struct message_member both[] = {{TEXT("ben")}, {TEXT("zed")}};
    assert_asked(
        MESSAGE(CONVERSATION_CREATE, .conversation_create = {TEXT("match"), .kind = 1,
                                                             .members = both, .member_count = 2}),
        COLUMBA_OK);
    assert_int_equal(ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("ben")))->inbox.row_count,
                     0);
    block("ben", "zed");
    assert_sent(conversation_of("match"), "zed", ERR_NOT_ALLOWED);
}

static void a_message_in_flight_moves_behind_a_clearing(void **state)
{
    (void)state;
    conversation_make("club", "ann", "ben", NULL);
    const struct id stored = send_text(CLUB, "ann", "hello");
    struct message *send = message_kept(
        MESSAGE(SEND, .send = {CLUB, id_at(solo.unix_ms, "ann"), .content = text_of("ann", "wait"),
                               .move_after_ms = 2 * SECOND_MS}));
    solo_wait(20);
    const struct id bye = send_text(CLUB, "ben", "bye");
    assert_asked(
        MESSAGE(CONVERSATION_CLEAR, .conversation_clear = {user_of("ben"), CLUB, .up_to = bye}),
        COLUMBA_OK);
    assert_asked(MESSAGE(SEND, .send = {CLUB, stored, .content = text_of("ann", "hello"),
                                        .move_after_ms = 2 * SECOND_MS}),
                 COLUMBA_OK);
    const struct message_status early = ask(send)->status;
    assert_int_equal(early.error, ERR_RATE_LIMITED);
    assert_int_equal(
        ask(MESSAGE(HISTORY_READ, .history_read = {.conversation = CLUB}))->history.row_count, 2);
    solo_wait(early.retry_after_ms);
    const struct message_status late = ask(send)->status;
    assert_int_equal(late.error, ERR_TOO_LATE);
    assert_true(late.moved_to_ms > message_id_unix_ms(&bye));
}

static const struct message *secure_send_of(const char *body, const char *media_url)
{
    const struct content content = {.type = CONTENT_TYPE_END_TO_END,
                                    .sender = TEXT("ann"),
                                    .body = TEXT(body),
                                    .media_url = TEXT(media_url)};
    return message_kept(
        MESSAGE(SEND, .send = {CLUB, id_at(solo.unix_ms, "ann"), .content = content_of(content)}));
}

static void a_setting_that_another_node_has_changed_decides(void **state)
{
    (void)state;
    conversation_make("club", "ann", NULL);
    assert_asked(
        MESSAGE(CONVERSATION_CREATE,
                .conversation_create = {TEXT("club"), .encryption = ENCRYPTION_END_TO_END}),
        ERR_NOT_ALLOWED);
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, .encryption = ENCRYPTION_PLAIN}),
        COLUMBA_OK);
    const struct message *early = secure_send_of("readable", "");
    assert_asked(early, COLUMBA_OK);
    assert_asked(secure_send_of("\xff", ""), ERR_NOT_ALLOWED);
    const struct cell encrypted = {COLUMN_CONVERSATION_ENCRYPTION, .value = TEXT("\2")};
    assert_peer_asked(
        write_of(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_CONVERSATION, NOTHING, encrypted)),
        COLUMBA_OK);
    assert_asked(secure_send_of("\xff", ""), COLUMBA_OK);
    assert_asked(secure_send_of("readable", ""), ERR_NOT_ALLOWED);
    assert_asked(secure_send_of("\xff", "columba-file:nodes/0?key=0&hash=0"), ERR_NOT_ALLOWED);
    assert_asked(early, COLUMBA_OK); /* a retry of what is stored */
}

static void assert_details(struct slice avatar, struct slice fields, enum columba_error error)
{
    assert_asked(
        MESSAGE(PROFILE_SET, .profile_set = {TEXT("ann"), .avatar = avatar, .fields = fields,
                                             .sets_avatar = true, .sets_fields = true}),
        error);
    assert_asked(MESSAGE(CONVERSATION_CREATE,
                         .conversation_create = {letters(NAME_MAX_BYTES), .by = TEXT("ann"),
                                                 .title = letters(NAME_MAX_BYTES), .avatar = avatar,
                                                 .fields = fields}),
                 error);
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {CLUB, .avatar = avatar, .fields = fields,
                                                       .sets_avatar = true, .sets_fields = true}),
        error);
}

static struct slice fields_of(unsigned count, size_t bytes_each)
{
    struct writer fields = writer_with(count * (bytes_each + 2));
    for (unsigned i = 0; i < count; i++) {
        writer_u8(&fields, (uint8_t)('a' + i));
        writer_u8(&fields, 0);
        writer_bytes(&fields, letters(bytes_each - 1));
        writer_u8(&fields, 0);
    }
    return writer_done(&fields);
}

static void details_are_accepted_up_to_their_limits(void **state)
{
    (void)state;
    conversation_make("club", "ann", NULL);
    assert_details(letters(AVATAR_MAX_BYTES), fields_of(FIELDS_MAX, FIELDS_MAX_BYTES / FIELDS_MAX),
                   COLUMBA_OK);
    assert_details(letters(AVATAR_MAX_BYTES + 1), NOTHING, ERR_INVALID);
    assert_details(TEXT("two\nlines"), NOTHING, ERR_INVALID);
    assert_details(NOTHING, fields_of(FIELDS_MAX + 1, 1), ERR_INVALID);
    assert_details(NOTHING, fields_of(1, FIELDS_MAX_BYTES + 1), ERR_INVALID);
    assert_details(NOTHING, slice_of("a\0b", 3), ERR_INVALID);
    assert_details(NOTHING, slice_of("\0b", 3), ERR_INVALID);
    assert_details(NOTHING, slice_of("a\0\xff", 4), ERR_INVALID);
    assert_details(NOTHING, slice_of("a\0b\0a\0c", 8), ERR_INVALID);
}

static void reports_of_one_millisecond_are_listed_in_their_order(void **state)
{
    (void)state;
    conversation_make("club", "ann", "eve", NULL);
    const struct id club = CLUB;
    const struct id reports = report_partition(id_keyspace(&club));
    struct id newest = {{0}};
    for (unsigned i = 0; i < 8; i++) {
        assert_asked(MESSAGE(REPORT, .report = {CLUB, TEXT("club"), TEXT("ann"),
                                                .user = TEXT("eve"), .reason = letters(i)}),
                     COLUMBA_OK);
        const struct message *page =
            ask(MESSAGE(WIDE_READ, .wide_read = {reports, .backwards = true, .limit = 1}));
        assert_int_equal(error_of(page), COLUMBA_OK);
        const uint8_t *last = page->wide_page.rows[0].key.data;
        assert_true(memcmp(last, newest.bytes, ID_BYTES) > 0);
        memcpy(newest.bytes, last, ID_BYTES);
    }
}

static uint32_t rows_in(struct id partition)
{
    return ask(MESSAGE(WIDE_READ, .wide_read = {.partition = partition}))->wide_page.row_count;
}

static void concurrent_repeats_of_a_report_leave_one(void **state)
{
    (void)state;
    conversation_make("club", "ann", "eve", NULL);
    const struct message *report =
        MESSAGE(REPORT, .report = {CLUB, TEXT("club"), TEXT("ann"), .user = TEXT("eve")});
    uint64_t requests[3];
    solo.holds_commits = true;
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        requests[i] = solo_post(NODE_NONE, report);
        solo_play();
    }
    solo.holds_commits = false;
    solo_play();
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_int_equal(error_of(solo_answer(requests[i])), COLUMBA_OK);
    }
    assert_int_equal(rows_in(report_partition(0)), 1);
    assert_asked(report, COLUMBA_OK);
    assert_int_equal(rows_in(report_partition(0)), 1);
}

/* Of a file of the largest size. */
#define PHOTO_CHUNKS 259U

/* Of eve's file whose id begins with the byte `file`. It expires in a minute. */
static struct message *chunk_write_of(uint8_t file, uint32_t chunk, struct slice data)
{
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    struct file_row *row = arena_allocate(&solo.arena, sizeof(*row));
    *row = file_chunk_row("eve", &(struct id){{file}}, chunk);
    return message_kept(
        MESSAGE(WIDE_WRITE, .wide_write = {sharing_id(ID_WIDE, file_partition_name(row, name)),
                                           slice_of(row->key, row->key_bytes),
                                           .columns = column_of("data", data, 60 * SECOND_MS)}));
}

/* Eve sends file 1 and understates its size. Returns ann's report of it. */
static const struct message *photo_send(void)
{
    conversation_make("club", "ann", "eve", NULL);
    for (uint32_t i = 0; i < PHOTO_CHUNKS; i++) {
        assert_asked(chunk_write_of(1, i, TEXT("heron")), COLUMBA_OK);
    }
    const struct content content = {
        .sender = TEXT("eve"),
        .media_url = TEXT(FILE_SCHEME "nodes/01000000000000000000000000000000?bytes=1&owner=eve")};
    const struct id photo = send_content(CLUB, content);
    return message_kept(
        MESSAGE(REPORT, .report = {CLUB, TEXT("club"), TEXT("ann"), .message = photo}));
}

static uint32_t photo_chunks(void)
{
    const struct id partition = chunk_write_of(1, 0, NOTHING)->wide_write.partition;
    return ask(MESSAGE(WIDE_READ, .wide_read = {partition, .limit = PAGE_MAX_ROWS}))
        ->wide_page.row_count;
}

static void a_reported_file_expires_only_after_its_report(void **state)
{
    (void)state;
    const struct message *report = photo_send();
    solo.failing_read = PHOTO_CHUNKS / 2;
    assert_int_not_equal(error_of(ask(report)), COLUMBA_OK);
    assert_asked(report, COLUMBA_OK);
    const unsigned reads = solo.reads;
    assert_asked(report, COLUMBA_OK);
    assert_in_range(solo.reads - reads, 1, 10);
    solo_wait(REPORT_TTL_MS - SECOND_MS);
    assert_int_equal(photo_chunks(), PHOTO_CHUNKS);
    solo_wait(2 * DAY_MS);
    assert_int_equal(photo_chunks(), 0);
}

static void the_owner_can_change_no_chunk_of_a_reported_file(void **state)
{
    (void)state;
    assert_asked(photo_send(), COLUMBA_OK);
    solo_wait(SECOND_MS);
    const struct message *overwrite = chunk_write_of(1, 7, TEXT("kitten"));
    const struct id partition = overwrite->wide_write.partition;
    const struct message *clear =
        MESSAGE(WIDE_CLEAR, .wide_clear = {partition, .stamp = hlc_of_unix_ms(solo.unix_ms)});
    /* It sorts before the file's chunks. */
    struct message *decoy = chunk_write_of(0, 0, TEXT("kitten"));
    decoy->wide_write.partition = partition;
    solo.user = user_of("eve");
    assert_asked(overwrite, ERR_FORBIDDEN);
    assert_asked(decoy, COLUMBA_OK);
    assert_asked(clear, ERR_FORBIDDEN);
    assert_int_equal(photo_chunks(), PHOTO_CHUNKS + 1);
    solo.user = (struct id){{0}};
    assert_asked(clear, COLUMBA_OK);
    assert_in_range(photo_chunks(), 0, 1);
}

static void a_users_deletions_leave_the_reserve_of_a_full_disk_to_services(void **state)
{
    (void)state;
    const struct id partition = sharing_id(ID_WIDE, slice_of("mls history\0ann", 15));
    const struct message *put = MESSAGE(
        WIDE_WRITE, .wide_write = {partition, TEXT("k"), .columns = column_of("a", TEXT("b"), 0)});
    const struct message *removal =
        MESSAGE(WIDE_WRITE, .wide_write = {partition, TEXT("k"), .removal = WIDE_REMOVES_ROW});
    solo_step(&(struct event){.type = EVENT_DISK, .disk = {true, RESERVE_FOR_READS}});
    assert_asked(put, ERR_DISK_FULL);
    solo.user = user_of("ann");
    assert_asked(removal, COLUMBA_OK);
    solo_step(&(struct event){.type = EVENT_DISK, .disk = {true, RESERVE_FOR_REMOVAL}});
    assert_asked(removal, ERR_DISK_FULL);
    solo.user = (struct id){{0}};
    assert_asked(removal, COLUMBA_OK);
}

int test_solo_moderation(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_addition_that_surfaces_after_a_ban_admits_nobody),
        TEST(an_import_does_not_undo_a_ban),
        TEST(a_late_copy_of_a_lifted_suspension_locks_nobody_out),
        TEST(a_block_holds_whichever_user_a_backend_adds_later),
        TEST(a_block_holds_when_the_blocker_returns_but_not_for_a_successor),
        TEST(a_block_finds_a_direct_conversation_before_its_first_message),
        TEST(a_message_in_flight_moves_behind_a_clearing),
        TEST(a_setting_that_another_node_has_changed_decides),
        TEST(details_are_accepted_up_to_their_limits),
        TEST(reports_of_one_millisecond_are_listed_in_their_order),
        TEST(concurrent_repeats_of_a_report_leave_one),
        TEST(a_reported_file_expires_only_after_its_report),
        TEST(the_owner_can_change_no_chunk_of_a_reported_file),
        TEST(a_users_deletions_leave_the_reserve_of_a_full_disk_to_services),
    };
    return cmocka_run_group_tests_name("moderation", tests, NULL, NULL);
}
