/*
 * What is left of messages whose time is over goes for good, on every replica, but not before all
 * of them are known to have it; so do records of changes that are old. What is deleted stays so.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/id.h"
#include "node/core/coordinator/hints.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/replica/collect.h"
#include "node/core/state.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/wide.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"

#define EACH 300u /* more than one answer names */
#define HOUR_MS 3600000u
#define AWAY 2u
/* The last one that was sent is over, and stays. */
#define NEWEST 1u

enum fate { ALIVE, DELETED, OVER, FATES };
enum call {
    CALL_CREATE = 1,
    CALL_SEND,
    CALL_EDIT,
    CALL_HISTORY,
    CALL_ROW,
    CALL_LATE_ROW,
    CALL_LATE_EDIT
};

static struct race_world *world;
static struct id conversation;
static struct id sender;
static uint8_t shown[64]; /* the text of the conversation's message, after its edits */
static size_t shown_size;

static struct slice row_of(enum fate fate, uint8_t buffer[256])
{
    struct kept kept;
    struct row_writer row;
    const struct slice content = slice_of_text("hello");
    const struct cell over = kept_cell(content, 60, &kept);
    row_writer_init(&row, buffer, 256);
    row_writer_cell(
        &row,
        &(struct cell){.column = fate == DELETED ? COLUMN_MESSAGE_DELETED : COLUMN_MESSAGE_CONTENT,
                       .timestamp = 5,
                       .value = fate == DELETED ? slice_of_text("alice") : content});
    if (fate == OVER) {
        row_writer_cell(&row, &over);
    }
    return row_writer_done(&row);
}

/* Two hours ago. */
static void messages_put(uint16_t node, const enum fate fates[FATES], uint32_t each)
{
    struct engine *engine = race_engine(world, node);
    struct engine_batch *batch = engine->table->batch_create(engine);
    uint8_t buffer[256];
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &conversation),
                          .partition = conversation,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    for (uint32_t i = 0; i < FATES * each; i++) {
        struct id message = message_id_make(RACE_START_UNIX_MS - 2 * HOUR_MS + i, i, &sender);
        clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
        struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes), row_of(fates[i % FATES], buffer));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct content content;
    (void)context;
    if (call == CALL_LATE_ROW || call == CALL_LATE_EDIT) {
        assert_int_equal(message->status.error, ERR_INVALID);
        return;
    }
    if (call != CALL_HISTORY) {
        assert_int_equal(message->status.error, COLUMBA_OK);
        return;
    }
    assert_int_equal(message->type, MESSAGE_HISTORY);
    assert_int_equal(message->history.row_count, 1);
    assert_int_equal(content_decode(message->history.rows[0].edited, &content), COLUMBA_OK);
    shown_size = content.body.size;
    memcpy(shown, content.body.data, content.body.size);
}

static void world_begin(void)
{
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .garbage_round_ms = 60000,
                                   .answered = answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    sender = id_of_name(ID_USER, slice_of_text("alice"));
    world = race_world_create(&options);
}

static void world_make(const enum fate fates_of_away[FATES])
{
    static const enum fate fates[] = {ALIVE, DELETED, OVER};
    world_begin();
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        messages_put(i, i == AWAY ? fates_of_away : fates, EACH);
    }
}

static int begin(void **state)
{
    static const enum fate same[] = {ALIVE, DELETED, OVER};
    (void)state;
    world_make(same);
    return 0;
}

/* An attempt to send them had met no retention, and reached one replica alone. */
static int begin_differing(void **state)
{
    static const enum fate longer[] = {ALIVE, DELETED, ALIVE};
    (void)state;
    world_make(longer);
    return 0;
}

static int begin_empty(void **state)
{
    (void)state;
    world_begin();
    return 0;
}

static int end(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static void hours_pass(uint32_t hours)
{
    for (uint32_t i = 0; i < hours * 600; i++) {
        race_wait(world, HOUR_MS / 600);
        race_settle(world);
    }
}

/* … and then everything is compared. */
static void days_pass(uint32_t days)
{
    for (uint32_t i = 0; i < days; i++) {
        race_wait(world, 24 * HOUR_MS);
        race_settle(world);
    }
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        repair_order(race_core(world, i), 0, 0, 0);
    }
    hours_pass(3);
}

static void away_is(bool is_alive)
{
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        if (i != AWAY) {
            race_gossip(world, i, AWAY, is_alive);
        }
    }
}

static bool row_count(void *context, struct slice key, struct slice row)
{
    uint32_t *counts = context;
    struct cell cell;
    if (row_key_table(key) == TABLE_MESSAGE) {
        bool is_deleted = row_find(row, COLUMN_MESSAGE_DELETED, &cell);
        bool is_over = stored_row_is_over(key, row, RACE_START_UNIX_MS);
        counts[is_deleted ? DELETED : is_over ? OVER : ALIVE]++;
    }
    return true;
}

static void rows_visit(uint16_t node, engine_visit visit, void *context)
{
    static const uint8_t first[1];
    uint8_t last[KEY_MAX_BYTES];
    struct engine *engine = race_engine(world, node);
    memset(last, 0xff, sizeof last);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(first, sizeof first),
                                     .end = slice_of(last, sizeof last),
                                     .visit = visit,
                                     .context = context};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
}

static uint32_t rows_count(uint16_t node, engine_visit visit)
{
    uint32_t count = 0;
    rows_visit(node, visit, &count);
    return count;
}

static void check_left(uint16_t node, uint32_t over)
{
    uint32_t counts[FATES] = {0};
    rows_visit(node, row_count, counts);
    assert_int_equal(counts[ALIVE], EACH);
    assert_int_equal(counts[DELETED], EACH);
    assert_int_equal(counts[OVER], over);
}

static uint64_t rows_gone(uint16_t node)
{
    struct core_counters counters;
    race_counters(world, node, &counters);
    return counters.garbage;
}

static void what_is_over_goes_for_good(void **state)
{
    (void)state;
    days_pass(29);
    check_left(0, EACH); /* a hint or a backup may still come */
    days_pass(2);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        check_left(i, NEWEST);
        assert_int_equal(rows_gone(i), EACH - NEWEST);
    }
}

static void a_replica_that_is_away_holds_it_up(void **state)
{
    (void)state;
    away_is(false);
    days_pass(31);
    check_left(0, EACH);
    check_left(1, EACH);
    away_is(true);
    hours_pass(3);
    check_left(0, NEWEST);
    check_left(AWAY, NEWEST);
}

static void what_one_replica_would_keep_does_not_come_back(void **state)
{
    (void)state;
    away_is(false);
    days_pass(31);
    away_is(true);
    hours_pass(3);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        check_left(i, NEWEST);
    }
}

/* ---- records of changes ---- */

static struct slice text_pack(const char *text, uint32_t lifetime_s, uint8_t buffer[128])
{
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .lifetime_s = lifetime_s,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("alice"),
                                    .body = slice_of_text(text)};
    content_encode(&content, buffer);
    return slice_of(buffer, content_size(&content));
}

static struct id message_send(uint32_t lifetime_s)
{
    uint8_t buffer[128];
    const struct message_member members[] = {{slice_of_text("alice")}};
    const struct id id = message_id_make(race_unix_ms(world), 1, &sender);
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("garden");
    create.conversation_create.members = members;
    create.conversation_create.member_count = 1;
    race_ask(world, 0, CALL_CREATE, &create);
    race_settle(world);
    const struct message message = {.type = MESSAGE_SEND,
                                    .send = {.conversation = conversation,
                                             .message = id,
                                             .content = text_pack("first", lifetime_s, buffer)}};
    race_ask(world, 0, CALL_SEND, &message);
    race_settle(world);
    return id;
}

/* By a device whose clock says this. */
static void message_edit(const struct id *message, const struct id *change, const char *text,
                         uint64_t unix_ms)
{
    uint8_t buffer[128];
    const struct message edit = {.type = MESSAGE_CHANGE,
                                 .change = {.conversation = conversation,
                                            .message = *message,
                                            .change = *change,
                                            .actor = slice_of_text("alice"),
                                            .kind = CHANGE_EDIT,
                                            .content = text_pack(text, 0, buffer)}};
    const bool is_outlived = message_id_unix_ms(change) + 60 * 24 * HOUR_MS < unix_ms;
    race_ask_by(world, 0, is_outlived ? CALL_LATE_EDIT : CALL_EDIT, &edit, unix_ms);
    race_settle(world);
}

static bool record_count(void *context, struct slice key, struct slice row)
{
    struct cell cell;
    *(uint32_t *)context +=
        row_key_table(key) == TABLE_CHANGE && row_find(row, COLUMN_CHANGE_RECORD, &cell) ? 1 : 0;
    return true;
}

static void check_shown(const char *text)
{
    const struct message history = {.type = MESSAGE_HISTORY_READ,
                                    .history_read = {.conversation = conversation, .limit = 10}};
    race_ask(world, 0, CALL_HISTORY, &history);
    race_settle(world);
    assert_int_equal(shown_size, strlen(text));
    assert_memory_equal(shown, text, shown_size);
}

static void records_go_when_everybody_was_told_long_ago(void **state)
{
    (void)state;
    const struct id message = message_send(0);
    const struct id first = message_id_make(race_unix_ms(world), 2, &sender);
    message_edit(&message, &first, "second", race_unix_ms(world));
    race_wait(world, 1000);
    const struct id last = message_id_make(race_unix_ms(world), 3, &sender);
    message_edit(&message, &last, "third", race_unix_ms(world));
    hours_pass(3);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, record_count), 2);
    }
    days_pass(61);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, record_count), 0);
    }
    /* A retry that was on its way all the time takes nobody's place, and is told so. */
    message_edit(&message, &first, "second", race_unix_ms(world));
    check_shown("third");
}

/* Without it an outbox that still has its entry could neither tell of it nor give it up. */
static void a_record_stays_while_an_outbox_has_to_tell_of_it(void **state)
{
    (void)state;
    const struct id message = message_send(0);
    const struct id change = message_id_make(race_unix_ms(world), 2, &sender);
    message_edit(&message, &change, "second", race_unix_ms(world));
    outbox_add(race_core(world, 1), &conversation, &change, &sender, HAPPENED_CHANGE);
    const struct message_collect collect = {.topology_version =
                                                race_core(world, 0)->cluster.topology->version,
                                            .conversation = conversation,
                                            .table = TABLE_CHANGE,
                                            .ids = slice_of(change.bytes, ID_BYTES),
                                            .unix_ms = race_unix_ms(world) + HOUR_MS};
    for (uint16_t i = 1; i < RACE_NODES; i++) {
        replica_collect(race_core(world, i), &collect, &(struct answer_to){.connection = 1});
    }
    race_wait(world, 1);
    race_settle(world);
    assert_int_equal(rows_count(1, record_count), 1);
    assert_int_equal(rows_count(2, record_count), 0);
}

static void the_record_of_an_act_stays(void **state)
{
    (void)state;
    message_send(0);
    const struct message title = {.type = MESSAGE_CONVERSATION_SET,
                                  .conversation_set = {.conversation = conversation,
                                                       .by = slice_of_text("alice"),
                                                       .title = slice_of_text("plums"),
                                                       .sets_title = true}};
    race_ask(world, 0, CALL_EDIT, &title);
    race_settle(world);
    days_pass(61);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, record_count), 1);
    }
}

/* What was answered as done would be nowhere. */
static void an_edit_of_a_clock_far_behind_is_made(void **state)
{
    (void)state;
    const struct id message = message_send(0);
    days_pass(61);
    const struct id first = message_id_make(race_unix_ms(world), 2, &sender);
    message_edit(&message, &first, "second", race_unix_ms(world));
    const uint64_t behind_ms = race_unix_ms(world) - 40 * 24 * (uint64_t)HOUR_MS;
    const struct id last = message_id_make(behind_ms, 3, &sender);
    message_edit(&message, &last, "third", behind_ms + 1);
    check_shown("third");
}

/* ---- an application's rows ---- */

static void row_write(const char *key, const struct wide_column *column, uint64_t stamp)
{
    uint8_t columns[64];
    struct writer writer = writer_of(columns, sizeof columns);
    struct message write = {.type = MESSAGE_WIDE_WRITE,
                            .wide_write = {.partition = id_of_name(ID_WIDE, slice_of_text("rows")),
                                           .key = slice_of_text(key),
                                           .removal = WIDE_REMOVES_ROW,
                                           .stamp = stamp}};
    if (column != NULL) {
        wide_column_write(&writer, column);
        write.wide_write.columns = writer_done(&writer);
        write.wide_write.removal = WIDE_REMOVES_NOTHING;
    }
    race_ask(world, 0, stamp == 0 ? CALL_ROW : CALL_LATE_ROW, &write);
    race_settle(world);
}

static bool wide_count(void *context, struct slice key, struct slice row)
{
    (void)row;
    *(uint32_t *)context += row_key_table(key) == TABLE_WIDE ? 1 : 0;
    return true;
}

static void rows_go_when_all_of_them_went_long_ago(void **state)
{
    (void)state;
    const struct slice name = slice_of_text("name");
    const struct wide_column stays = {.kind = WIDE_LAST, .name = name};
    const struct wide_column greatest = {.kind = WIDE_GREATEST, .name = name};
    const struct wide_column expires = {.kind = WIDE_LAST, .expires_ms = 1000, .name = name};
    const uint64_t early = race_unix_ms(world) << 16;
    row_write("removed", &stays, 0);
    row_write("removed", &greatest, 0);
    row_write("removed", NULL, 0);
    row_write("expired", &expires, 0);
    row_write("stays", &stays, 0);
    row_write("greatest", NULL, 0);
    row_write("greatest", &greatest, 0);
    hours_pass(3);
    assert_int_equal(rows_count(AWAY, wide_count), 4);
    days_pass(61);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, wide_count), 2);
    }
    /* Nor does it come back with a put that was on its way all the time. */
    row_write("removed", &stays, early);
    assert_int_equal(rows_count(0, wide_count), 2);
}

static bool cells_count(void *context, struct slice key, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    const bool is_wide = row_key_table(key) == TABLE_WIDE && row_reader_init(&reader, row);
    while (is_wide && row_reader_next(&reader, &cell)) {
        ++*(uint32_t *)context;
    }
    return true;
}

static void a_row_that_stays_loses_the_columns_that_went_long_ago(void **state)
{
    (void)state;
    struct wide_column column = {.kind = WIDE_LAST, .name = slice_of_text("stays")};
    row_write("row", &column, 0);
    column.name = slice_of_text("expires");
    column.expires_ms = 1000;
    row_write("row", &column, 0);
    struct wide_column element = {.kind = WIDE_ELEMENT,
                                  .is_removed = true,
                                  .name = slice_of_text("set"),
                                  .value = slice_of_text("early")};
    row_write("row", &element, 0);
    days_pass(30);
    assert_int_equal(rows_count(AWAY, cells_count), 3);
    element.value = slice_of_text("late");
    row_write("row", &element, 0);
    days_pass(31);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, cells_count), 2);
    }
    days_pass(31);
    assert_int_equal(rows_count(AWAY, cells_count), 1);
}

/* ---- hints that come late ---- */

/* As if their coordinator were away, and no replica of what they hold: it holds nothing up. */
static void hints_are_held(bool are_held)
{
    hints_order(race_core(world, 0),
                &(struct event){.type = EVENT_HINTS, .hints.are_paused = are_held});
}

static void a_late_hint_brings_no_removed_row_back(void **state)
{
    (void)state;
    struct core_counters counters;
    hints_are_held(true);
    away_is(false);
    row_write("removed", &(struct wide_column){.kind = WIDE_LAST, .name = slice_of_text("x")}, 0);
    away_is(true);
    row_write("removed", NULL, 0);
    days_pass(61);
    assert_int_equal(rows_count(AWAY, wide_count), 0);
    hints_are_held(false);
    hours_pass(1);
    assert_int_equal(rows_count(AWAY, wide_count), 0);
    race_counters(world, 0, &counters);
    assert_int_equal(counters.hints_dropped, 1);
    assert_int_equal(counters.hints, 0);
}

static void comparisons_stop(bool are_stopped)
{
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        for (unsigned lane = 0; lane < SCRUB_LANES; lane++) {
            race_core(world, i)->repair.scrub->lanes[lane].pacer =
                pacer_at(are_stopped ? UINT64_MAX / 4000 : 0);
        }
    }
}

/* All can be reached, but one has missed the removal, and for two months nothing is compared. */
static void a_removal_stays_until_all_were_compared(void **state)
{
    (void)state;
    hints_are_held(true);
    row_write("removed", &(struct wide_column){.kind = WIDE_LAST, .name = slice_of_text("x")}, 0);
    hours_pass(1);
    comparisons_stop(true);
    race_gossip(world, 0, 1, false);
    row_write("removed", NULL, 0);
    race_gossip(world, 0, 1, true);
    days_pass(61);
    comparisons_stop(false);
    days_pass(1);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, wide_count), 0);
    }
}

static bool message_count(void *context, struct slice key, struct slice row)
{
    (void)row;
    *(uint32_t *)context += row_key_table(key) == TABLE_MESSAGE ? 1 : 0;
    return true;
}

/* An edit does not say when its message is over: by itself it would stay for ever. */
static void a_late_hint_leaves_no_text_of_what_is_over(void **state)
{
    (void)state;
    const struct id message = message_send(60);
    const struct id change = message_id_make(race_unix_ms(world), 2, &sender);
    hints_are_held(true);
    away_is(false);
    message_edit(&message, &change, "second", race_unix_ms(world));
    away_is(true);
    race_wait(world, 1000);
    message_send(0);
    days_pass(29);
    hints_are_held(false);
    days_pass(2);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        assert_int_equal(rows_count(i, message_count), 1);
    }
}

/* ---- a round ---- */

#define ROUND_MS 60000u
#define CONVERSATIONS 150u

/* Many of a few messages, and a long one. */
static void conversations_put(void)
{
    static const enum fate fates[] = {OVER, OVER, OVER};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        for (uint32_t number = 0; number < CONVERSATIONS; number++) {
            conversation = id_of_name(ID_CONVERSATION, slice_of(&number, sizeof number));
            messages_put(i, fates, number == 0 ? EACH : 1);
        }
    }
}

/* All was compared long ago, and is no more. No round has begun. */
static void rounds_prepare(void)
{
    conversations_put();
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        race_core(world, i)->config.garbage_round_ms = race_core(world, i)->garbage.due_ms = 0;
    }
    days_pass(31);
    comparisons_stop(true);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        race_core(world, i)->config.garbage_round_ms = ROUND_MS;
    }
}

static void time_pass(uint32_t duration_ms, bool loses_all)
{
    for (uint32_t ms = 0; ms < duration_ms; ms += 100) {
        race_wait(world, 100);
        while (loses_all && race_parcels(world) > 0) {
            if (!race_lose(world, 0)) {
                race_deliver(world, 0);
            }
        }
        race_settle(world);
    }
}

static void round_pass(bool loses_all)
{
    time_pass(ROUND_MS + 5000, loses_all);
}

static void one_round_takes_all_and_looks_at_each_row_about_once(void **state)
{
    (void)state;
    rounds_prepare();
    race_wait(world, 1);
    assert_int_equal(race_parcels(world), 0);
    race_wait(world, (uint32_t)(2 * race_core(world, 0)->config.repair_pause_ms));
    round_pass(false);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        /* Where a page begins, its first message is taken for the newest. */
        assert_in_range(rows_count(i, message_count), CONVERSATIONS, CONVERSATIONS + 5);
    }
    round_pass(false);
    const uint64_t looked = race_looked(world);
    round_pass(false);
    assert_in_range(race_looked(world) - looked, CONVERSATIONS, 2 * CONVERSATIONS);
}

static void a_removal_that_nobody_answers_holds_up_no_later_round(void **state)
{
    (void)state;
    rounds_prepare();
    race_wait(world, 1);
    race_wait(world, (uint32_t)(2 * race_core(world, 0)->config.repair_pause_ms));
    while (rows_gone(0) + rows_gone(1) + rows_gone(2) == 0) {
        time_pass(100, true);
    }
    /* Each waits with the next conversation for the others' answers, or its time. */
    assert_in_range(rows_gone(0) + rows_gone(1) + rows_gone(2), 1, RACE_NODES * FATES);
    round_pass(true);
    conversations_put(); /* as a comparison would bring them back */
    for (unsigned i = 0; i < 3; i++) {
        round_pass(false);
    }
    assert_int_equal(rows_count(AWAY, message_count), CONVERSATIONS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_over_goes_for_good, begin, end),
        cmocka_unit_test_setup_teardown(a_replica_that_is_away_holds_it_up, begin, end),
        cmocka_unit_test_setup_teardown(what_one_replica_would_keep_does_not_come_back,
                                        begin_differing, end),
        cmocka_unit_test_setup_teardown(records_go_when_everybody_was_told_long_ago, begin_empty,
                                        end),
        cmocka_unit_test_setup_teardown(the_record_of_an_act_stays, begin_empty, end),
        cmocka_unit_test_setup_teardown(a_record_stays_while_an_outbox_has_to_tell_of_it,
                                        begin_empty, end),
        cmocka_unit_test_setup_teardown(an_edit_of_a_clock_far_behind_is_made, begin_empty, end),
        cmocka_unit_test_setup_teardown(a_row_that_stays_loses_the_columns_that_went_long_ago,
                                        begin_empty, end),
        cmocka_unit_test_setup_teardown(rows_go_when_all_of_them_went_long_ago, begin_empty, end),
        cmocka_unit_test_setup_teardown(a_late_hint_brings_no_removed_row_back, begin_empty, end),
        cmocka_unit_test_setup_teardown(a_removal_stays_until_all_were_compared, begin_empty, end),
        cmocka_unit_test_setup_teardown(a_late_hint_leaves_no_text_of_what_is_over, begin_empty,
                                        end),
        cmocka_unit_test_setup_teardown(one_round_takes_all_and_looks_at_each_row_about_once,
                                        begin_empty, end),
        cmocka_unit_test_setup_teardown(a_removal_that_nobody_answers_holds_up_no_later_round,
                                        begin_empty, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
