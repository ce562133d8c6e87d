/* Of test_request_bounds: where memory is short an answer is whole, or the request is refused. */
#include "request_bounds.h"

/* What a node answers when it is short of memory: what it answers with enough of it, or that it
 * cannot, or nothing; never less than there is. Each allocation fails in turn. */
static void assert_whole_or_refused(const struct message *request, const char *whole,
                                    void (*prepare)(void))
{
    bool has_failed = true;
    for (uint32_t blocks = 0; has_failed; blocks++) {
        prepare();
        listen_from_here();
        stage_memory_fails(stage, 0, blocks);
        stage_ask(stage, 0, request);
        has_failed = stage_memory_has_failed(stage, 0);
        if (times_said("-> client: ") == 0) {
            stage_wait(stage, 10000);
        }
        unsigned refusals =
            times_said("client: STATUS NO_MEMORY") + times_said("client: STATUS OVERLOADED") +
            times_said("client: STATUS TIMEOUT") + times_said("client: STATUS UNAVAILABLE");
        assert_int_equal(times_said("-> client: "), times_said(whole) + refusals);
    }
    assert_int_equal(times_said(whole), 1);
}

static void nothing(void)
{
}

static void an_inbox_is_whole_or_refused_where_memory_is_short(void **state)
{
    (void)state;
    enum { TALKS = 240 }; /* more than a chunk of an arena holds */
    const struct message_member member = {.name = slice_of_text("ann")};
    conversation_make("news", KIND_BROADCAST, &member, 1);
    for (unsigned i = 0; i < TALKS; i++) {
        char name[16];
        snprintf(name, sizeof name, "talk%u", i);
        conversation_make(name, 0, &member, 1);
        club = id_of_name(ID_CONVERSATION, slice_of_text(name));
        message_send(5);
    }
    struct message read = {.type = MESSAGE_INBOX_READ};
    read.inbox_read.user = ann;
    read.inbox_read.limit = 2 * TALKS;
    assert_whole_or_refused(&read, "client: INBOX 241 rows", nothing);
}

static void so_is_a_history(void **state)
{
    (void)state;
    enum { MESSAGES = 60 };
    for (unsigned i = 0; i < MESSAGES; i++) {
        message_send(KIB);
    }
    struct message read = {.type = MESSAGE_HISTORY_READ};
    read.history_read.conversation = club;
    read.history_read.reader = ann;
    read.history_read.limit = 2 * MESSAGES;
    assert_whole_or_refused(&read, "client: HISTORY 60 rows", nothing);
}

static void so_is_a_list_of_members(void **state)
{
    (void)state;
    club_fill();
    struct message read = {.type = MESSAGE_MEMBERS_READ};
    read.members_read.conversation = club;
    read.members_read.reader = ann;
    assert_whole_or_refused(&read, "client: MEMBERS 997 rows", nothing);
}

static void an_act_is_judged_by_the_members_there_are_or_refused(void **state)
{
    (void)state;
    struct message leave = club_removal(ACT_SUBJECTS_MAX);
    leave.members_change.by = slice_of_text("ann");
    leave.members_change.members++; /* all but her */
    leave.members_change.member_count--;
    assert_whole_or_refused(&leave, "client: STATUS OK", club_fill);
}

int test_request_bounds_memory(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_inbox_is_whole_or_refused_where_memory_is_short),
        TEST(so_is_a_history),
        cmocka_unit_test_setup_teardown(so_is_a_list_of_members, open_stage_for_large_groups,
                                        close_stage),
        cmocka_unit_test_setup_teardown(an_act_is_judged_by_the_members_there_are_or_refused,
                                        open_stage_for_large_groups, close_stage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
