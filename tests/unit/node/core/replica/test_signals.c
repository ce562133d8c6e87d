/* What a device is told of the signals that other nodes pass on, in whatever order they come. */
#include "tests/unit/support/rows.h"

#include "proto/happening.h"
#include "tests/sim/model/transcript.h"
#include "tests/unit/node/core/support/stage_world.h"

static void device_asks(bool has_cursor)
{
    listen_from_here();
    stage_ask(stage, 0,
              &(struct message){
                  .type = MESSAGE_SYNC,
                  .sync = {.user = ann, .device = ann, .session = 1, .has_cursor = has_cursor}});
}

static void read_tell(struct id up_to, uint64_t topology_version)
{
    stage_peer_asks(stage, 1, 0,
                    &(struct message){.type = MESSAGE_TELL,
                                      .tell = {.topology_version = topology_version,
                                               .kind = HAPPENED_READ,
                                               .conversation = club,
                                               .message = up_to,
                                               .from = slice_of_text("ben"),
                                               .users = &ann,
                                               .user_count = 1}});
}

/* The device's next answer has this receipt alone. */
static void assert_told(struct id up_to)
{
    char *line = NULL;
    size_t size;
    const struct message_sync_event event = {.kind = HAPPENED_READ, .message = up_to};
    FILE *out = open_memstream(&line, &size);
    transcript_message(
        out, &(struct message){
                 .type = MESSAGE_SYNC_EVENTS,
                 .sync_events = {.events = &event, .event_count = 1, .is_complete = true}});
    fclose(out);
    device_asks(true);
    stage_wait(stage, 1000);
    assert_int_equal(times_said(line), 1);
    free(line);
}

static void a_receipt_that_was_overtaken_takes_nothing_back(void **state)
{
    (void)state;
    const struct id older = stage_message_id(stage, &ann);
    stage_wait(stage, 1);
    const struct id newer = stage_message_id(stage, &ann);
    device_asks(false);
    read_tell(newer, 1);
    read_tell(older, 1);
    assert_told(newer);
}

static void a_node_that_goes_by_another_ring_is_not_heard(void **state)
{
    (void)state;
    const struct id older = stage_message_id(stage, &ann);
    stage_wait(stage, 1);
    device_asks(false);
    read_tell(older, 1);
    read_tell(stage_message_id(stage, &ann), 2);
    assert_told(older);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_receipt_that_was_overtaken_takes_nothing_back, open_stage,
                                        close_stage),
        cmocka_unit_test_setup_teardown(a_node_that_goes_by_another_ring_is_not_heard, open_stage,
                                        close_stage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
