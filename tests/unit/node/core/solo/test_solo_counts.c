/* Reactions that another data centre has accepted, and what a former member sees of them. */
#include "solo.h"

#include "node/core/coordinator/crowd/crowd.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "proto/tally.h"

#define CLUB conversation_of("club")
#define YES slice_of("\0yes", 4)
#define NO slice_of("\0no", 3)

static struct id message;

static void react(const char *user, struct slice mark)
{
    assert_asked(change_of(CLUB, message, user, CHANGE_REACTION, mark), COLUMBA_OK);
    solo_wait(1);
}

static void club_begin(void)
{
    conversation_make("club", "ann", "ben", "cy", "di", NULL);
    message = send_text(CLUB, "ann", "vote");
}

static struct cell reaction_of(const struct crowd_key *key, struct slice mark)
{
    solo_wait(5);
    return (struct cell){.column = COLUMN_MESSAGE_REACTION,
                         .subkey = slice_of(key->user.bytes, ID_BYTES),
                         .timestamp = hlc_of_unix_ms(solo.unix_ms - 2),
                         .value = mark};
}

/* From a coordinator that knew of no other reaction. */
static struct message *mark_write_of(const char *user, struct slice mark)
{
    const struct id id = user_of(user);
    const struct crowd_key key = crowd_key_of(&message, &id);
    const struct cell cell = reaction_of(&key, mark);
    struct writer packed = writer_with(2 * (size_t)CROWD_ROW_BYTES);
    crowd_mark_pack(&packed, &key, &cell, 0);
    return write_of(PARTITION_CONVERSATION, CLUB, writer_done(&packed));
}

static void repair_arrives(struct message *write)
{
    write->write.is_repair = true;
    assert_peer_asked(write, COLUMBA_OK);
}

static void recounts_await(void)
{
    solo_wait(2 * (uint64_t)solo.config.write_timeout_ms);
    solo_wait(SECOND_MS);
}

static const struct message_history *history_of(const char *user)
{
    const struct message *page =
        ask(MESSAGE(HISTORY_READ, .history_read = {CLUB, .reader = user_of(user)}));
    assert_int_equal(error_of(page), COLUMBA_OK);
    return &page->history;
}

static void assert_totals(const char *user, uint64_t yes, uint64_t no)
{
    const struct message_history *page = history_of(user);
    uint64_t found[2] = {0};
    struct slice text;
    uint64_t count;
    assert_int_equal(page->row_count, 1);
    for (struct reader tally = reader_of(page->rows->totals); tally_next(&tally, &text, &count);) {
        found[slice_equal(text, TEXT("yes"))] += count;
    }
    assert_int_equal(found[1], yes);
    assert_int_equal(found[0], no);
}

static void a_repaired_reaction_replaces_the_users_older_one(void **state)
{
    (void)state;
    club_begin();
    react("ben", NO);
    react("ann", NO);
    repair_arrives(mark_write_of("ben", YES));
    repair_arrives(mark_write_of("cy", YES));
    recounts_await();
    assert_totals("di", 2, 1);
}

static void a_newer_reaction_or_removal_in_the_messages_row_wins(void **state)
{
    (void)state;
    club_begin();
    struct message *late[] = {mark_write_of("ben", YES), mark_write_of("cy", YES),
                              mark_write_of("di", YES)};
    react("ben", NO);
    react("cy", NO);
    react("cy", NOTHING);
    for (size_t i = 0; i < COUNT_OF(late); i++) {
        repair_arrives(late[i]);
    }
    recounts_await();
    assert_totals("ann", 1, 1);
}

static void a_reaction_from_another_data_centre_is_counted_here(void **state)
{
    (void)state;
    club_begin();
    struct message *write = mark_write_of("ben", YES);
    write->write.outbox_kind = HAPPENED_CHANGE;
    assert_peer_asked(write, COLUMBA_OK);
    recounts_await();
    assert_totals("ann", 0, 0); /* a local coordinator counts its own */
    struct topology_node *peer = (struct topology_node *)&solo.topology->nodes[solo_position(PEER)];
    peer->datacenter++;
    assert_peer_asked(write, COLUMBA_OK);
    peer->datacenter--;
    recounts_await();
    assert_totals("ann", 1, 0);
}

static void a_former_member_counts_the_reactions_from_before_leaving(void **state)
{
    (void)state;
    char name[16];
    club_begin();
    react("ann", NO);
    for (unsigned i = 0; i <= PAGE_MAX_ROWS; i++) {
        snprintf(name, sizeof(name), "u%u", i);
        repair_arrives(mark_write_of(name, YES));
    }
    assert_asked(change_of(CLUB, message, "di", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    members_change(CLUB, ACT_REMOVE, "ben");
    members_change(CLUB, ACT_REMOVE, "di");
    solo_wait(SECOND_MS);
    react("cy", NO);
    assert_totals("ben", PAGE_MAX_ROWS + 1, 1);
    assert_int_equal(history_of("di")->row_count, 0);
}

int test_solo_counts(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_repaired_reaction_replaces_the_users_older_one),
        TEST(a_newer_reaction_or_removal_in_the_messages_row_wins),
        TEST(a_reaction_from_another_data_centre_is_counted_here),
        TEST(a_former_member_counts_the_reactions_from_before_leaving),
    };
    return cmocka_run_group_tests_name("counts", tests, NULL, NULL);
}
