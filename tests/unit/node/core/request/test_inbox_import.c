/* Inboxes that are imported: one answer when all rows are there, and however many, each is found.
 */
#include "tests/unit/support/rows.h"

#include "base/limits.h"
#include "node/store/row/activity.h"
#include "tests/unit/node/core/support/stage_world.h"

#define AT_ONCE 100u

/* From this number on. They are stored in front of the club, which is number 0. */
static void rows_ask(uint32_t first, uint32_t count)
{
    struct message_inbox_import_row rows[AT_ONCE];
    for (uint32_t i = 0, number = first; i < count; i++, number++) {
        const struct id other = {{0, (uint8_t)(number >> 8), (uint8_t)number}};
        rows[i] = (struct message_inbox_import_row){.user = ann,
                                                    .conversation = number == 0 ? club : other,
                                                    .last = stage_message_id(stage, &ann)};
    }
    listen_from_here();
    stage_ask(stage, 0,
              &(struct message){.type = MESSAGE_INBOX_IMPORT,
                                .inbox_import = {.rows = rows, .row_count = count}});
}

static void rows_import(uint32_t first, uint32_t count)
{
    rows_ask(first, count);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    assert_true(stage_has_answered_all(stage));
}

static void inbox_read(enum activity_list list)
{
    listen_from_here();
    stage_ask(
        stage, 1,
        &(struct message){.type = MESSAGE_INBOX_READ, .inbox_read = {.user = ann, .list = list}});
}

static void an_import_is_answered_when_a_quorum_has_it(void **state)
{
    (void)state;
    stage_node_hold(stage, 1);
    stage_node_hold(stage, 2);
    rows_ask(1, 1);
    assert_int_equal(times_said("-> client"), 0);
    stage_node_release(stage, 1);
    stage_node_release(stage, 2);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    rows_import(2, 3);
    inbox_read(ACTIVITY_ALL);
    assert_int_equal(times_said("client: INBOX 4 rows;"), 1);
}

static void a_pin_is_found_behind_more_conversations_than_a_page_holds(void **state)
{
    (void)state;
    for (uint32_t count = 0; count <= PAGE_MAX_ROWS; count += AT_ONCE) {
        rows_import(count, AT_ONCE);
    }
    stage_ask(stage, 0,
              &(struct message){.type = MESSAGE_INBOX_SET,
                                .inbox_set = {.user = ann,
                                              .conversation = club,
                                              .choices = INBOX_CHOICE_PINNED,
                                              .is_pinned = true}});
    inbox_read(ACTIVITY_PINNED);
    assert_int_equal(times_said("client: INBOX 1 rows;"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_import_is_answered_when_a_quorum_has_it, open_stage,
                                        close_stage),
        cmocka_unit_test_setup_teardown(a_pin_is_found_behind_more_conversations_than_a_page_holds,
                                        open_stage, close_stage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
