/* A batch of erasures reads each store once, and still finds what is written behind its scan. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/cleanup/erase_progress.h"
#include "node/core/task/cleanup/erase_request.h"
#include "node/store/row/row.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/support/ring_cluster.h"

#define CONVERSATIONS 2000U
#define MESSAGES 20U /* of each conversation */
#define ROWS ((uint64_t)RACE_NODES * CONVERSATIONS * MESSAGES)
/* One conversation in so many has a message by the subject. */
#define AFFECTED_ONE_IN 4U
#define SECRET "to be erased"
#define HARMLESS "this stays"
/* A scan takes about 30 seconds, so it saves its position many times. */
#define BYTES_PER_S 128000U
#define TURN_MS 20U
#define TURNS_MAX 20000U
#define CONTENT_BYTES 128U

static struct race_world *world;
static unsigned answers;
static uint32_t unread; /* in the last inbox that was read */

static struct erase_batch *batch_of(uint16_t node)
{
    return race_core(world, node)->erase.batch;
}

static struct slice content_of(const char *sender, const char *text, uint8_t *bytes)
{
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text(sender), .body = slice_of_text(text)};
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

static void message_store(struct engine *engine, struct engine_batch *batch, uint32_t conversation,
                          uint32_t number)
{
    const bool is_secret = number == 0 && conversation % AFFECTED_ONE_IN == 0;
    const char *name = is_secret ? "mallory" : "ann";
    const struct id sender = id_of_name(ID_USER, slice_of_text(name));
    const struct id message = message_id_make(RACE_START_UNIX_MS - 1 - number, 1, &sender);
    const struct id id = id_of_name(ID_CONVERSATION, slice_of(&conversation, sizeof(conversation)));
    struct row_key key = {.token = partition_conversation(&race_core(world, 0)->cluster, &id).token,
                          .partition = id,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
    const struct key_bytes key_bytes = row_key_encode(&key);

    uint8_t content[CONTENT_BYTES];
    uint8_t bytes[2 * CONTENT_BYTES];
    struct row_writer row;
    row_writer_init(&row, bytes, sizeof(bytes));
    row_writer_cell(
        &row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                             .value = content_of(name, is_secret ? SECRET : HARMLESS, content)});
    engine->table->batch_merge(batch, key_slice(&key_bytes), row_writer_done(&row));
}

/* No inbox leads to these messages, so only the sweep finds them. */
static void store_fill(struct engine *engine)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < CONVERSATIONS * MESSAGES; i++) {
        message_store(engine, batch, i / MESSAGES, i % MESSAGES);
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

struct search {
    const char *text;
    uint64_t count;
};

static bool row_search(void *context, struct slice key, struct slice row)
{
    struct search *search = context;
    (void)key;
    search->count += memmem(row.data, row.size, search->text, strlen(search->text)) != NULL;
    return true;
}

static uint64_t rows_with(const char *text)
{
    struct search search = {text, 0};
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_search,
                                     .context = &search};
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        struct engine *engine = race_engine(world, node);
        assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    }
    return search.count;
}

/* 0: nothing is saved. */
static uint8_t saved_format(uint16_t node)
{
    const struct key_bytes key = local_meta_key("erase batch");
    struct engine *engine = race_engine(world, node);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), MIB);
    const enum columba_error error =
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(&key), &arena, &row);
    const uint8_t saved = error == COLUMBA_OK ? row.data[0] : 0;
    arena_clear(&arena);
    return saved;
}

/* Plays each node's shell, whose compaction reads nothing here. */
static void turn(void)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        struct core *core = race_core(world, node);
        if (erase_batch_configure(core, 0, BYTES_PER_S)->state == BATCH_COMPACTION_DUE) {
            erase_batch_compacting(core);
            erase_batch_compacted(core, COLUMBA_OK);
        }
    }
    race_wait(world, TURN_MS);
    race_settle(world);
}

static void run_until(bool (*condition)(const struct erase_batch *batch))
{
    uint16_t node = 0;
    for (unsigned turns = 0; node < RACE_NODES; turns++) {
        assert_true(turns < TURNS_MAX);
        turn();
        while (node < RACE_NODES && condition(batch_of(node))) {
            node++;
        }
    }
}

static bool is_half_scanned(const struct erase_batch *batch)
{
    return erase_pass_progress(&batch->pass) > ERASE_PROGRESS_TOTAL / 2;
}

static bool is_scanned(const struct erase_batch *batch)
{
    return batch->pass.is_scanned;
}

static bool is_in_second_round(const struct erase_batch *batch)
{
    return batch->round.round >= 2;
}

static bool is_complete(const struct erase_batch *batch)
{
    return batch->head.stage.batch == 1;
}

/* Each node stays a replica of everything, so only the sweep reads. */
static void tokens_move(uint64_t by)
{
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    uint64_t tokens[RACE_NODES];
    for (unsigned i = 0; i < RACE_NODES; i++) {
        tokens[i] = ((uint64_t)(i + 1) << 62) + by;
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", RACE_NODES);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    if (message->type == MESSAGE_STATUS) {
        assert_int_equal(message->status.error, COLUMBA_OK);
    }
    if (message->type == MESSAGE_INBOX) {
        unread = 0;
        for (uint32_t i = 0; i < message->inbox.row_count; i++) {
            unread += message->inbox.rows[i].unread;
        }
    }
    answers++;
}

static void call(const struct message *request)
{
    const unsigned before = answers;
    race_ask(world, 0, before + 1, request);
    race_settle(world);
    assert_int_equal(answers, before + 1);
}

/* In a new conversation, whose token the scans have passed. */
static void subject_writes_late(void)
{
    const struct message_member members[] = {{slice_of_text("ann")}, {slice_of_text("mallory")}};
    const struct id sender = id_of_name(ID_USER, members[1].name);
    char name[sizeof("late 4294967295")];
    struct id id;
    uint64_t token = UINT64_MAX;
    assert_true(batch_of(0)->pass.token > UINT64_MAX / 8);
    for (unsigned i = 0; token >= batch_of(0)->pass.token / 2; i++) {
        (void)snprintf(name, sizeof(name), "late %u", i);
        id = id_of_name(ID_CONVERSATION, slice_of_text(name));
        token = partition_conversation(&race_core(world, 0)->cluster, &id).token;
    }
    uint8_t content[CONTENT_BYTES];
    race_core(world, 0)->config.ignores_contacts = true; /* as if it had read before the mark */
    call(&(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                           .conversation_create = {.name = slice_of_text(name),
                                                   .members = members,
                                                   .member_count = 2,
                                                   .by = members[0].name,
                                                   .consistency = CONSISTENCY_QUORUM}});
    race_core(world, 0)->config.ignores_contacts = false;
    call(&(struct message){.type = MESSAGE_SEND,
                           .send = {id, message_id_make(race_unix_ms(world), 1, &sender),
                                    content_of("mallory", SECRET " late", content),
                                    .consistency = CONSISTENCY_QUORUM}});
    assert_true(rows_with(SECRET " late") >= RACE_NODES);
}

static void only_the_subject_is_erased(void)
{
    run_until(is_complete);
    assert_int_equal(rows_with(SECRET), 0);
    assert_int_equal(rows_with(HARMLESS), ROWS - (ROWS / MESSAGES / AFFECTED_ONE_IN));
}

/* It counts every row that any read has visited, also those of the queue and of the notes. */
static void stores_were_read_once(void)
{
    print_message("%llu rows read, of %llu\n", (unsigned long long)race_looked(world),
                  (unsigned long long)ROWS);
    assert_in_range(race_looked(world), ROWS, ROWS * 6 / 5);
}

static int world_begin(void **state)
{
    (void)state;
    world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                     .recent_messages = 1024,
                                                     .handles = {0, 1, 2},
                                                     .compares_nothing = true,
                                                     .answered = answered});
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        store_fill(race_engine(world, node));
    }
    const struct erasure order = {id_of_name(ID_USER, slice_of_text("mallory")),
                                  ERASE_USER_AND_MESSAGES};
    struct erase_request *request = erase_request_start(race_core(world, 0), ERASE_SUBMIT, &order);
    for (unsigned turns = 0; request->step != ERASE_ANSWERED; turns++) {
        assert_true(turns < TURNS_MAX);
        race_wait(world, TURN_MS);
        race_settle(world);
    }
    assert_int_equal(request->error, COLUMBA_OK);
    erase_request_release(request);
    assert_int_equal(rows_with(SECRET), ROWS / MESSAGES / AFFECTED_ONE_IN);
    return 0;
}

static int world_end(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static void findings_cause_no_second_scan(void **state)
{
    (void)state;
    run_until(is_in_second_round);
    only_the_subject_is_erased();
    stores_were_read_once();
    turn();
    assert_int_equal(saved_format(0), 0);
}

static void ring_changes_cause_no_second_scan(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    tokens_move(1);
    run_until(is_in_second_round);
    assert_false(is_scanned(batch_of(0)));
    run_until(is_scanned);
    tokens_move(2);
    only_the_subject_is_erased();
    stores_were_read_once();
}

static void a_node_that_does_not_report_delays_no_other_scan(void **state)
{
    (void)state;
    turn();
    batch_of(2)->paused_until_ms = UINT64_MAX;
    for (unsigned turns = 0; !is_scanned(batch_of(0)) || !is_scanned(batch_of(1)); turns++) {
        assert_true(turns < TURNS_MAX);
        turn();
    }
    assert_int_equal(batch_of(0)->head.stage.phase, PHASE_DRAIN);
    assert_int_equal(rows_with(SECRET), 0);
    batch_of(2)->paused_until_ms = 0;
    only_the_subject_is_erased();
    stores_were_read_once();
}

static void a_write_behind_the_scan_is_erased(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    subject_writes_late();
    only_the_subject_is_erased();
    stores_were_read_once();
}

static uint32_t unread_of_ann(void)
{
    call(&(struct message){.type = MESSAGE_INBOX_READ,
                           .inbox_read.user = id_of_name(ID_USER, slice_of_text("ann"))});
    return unread;
}

static void messages_that_only_the_sweep_finds_stop_counting_as_unread(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    subject_writes_late();
    assert_int_equal(unread_of_ann(), 1);
    only_the_subject_is_erased();
    assert_int_equal(unread_of_ann(), 0);
}

static void they_also_stop_counting_in_a_channel(void **state)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_core(world, node)->config.fanout_members_max = 1;
    }
    messages_that_only_the_sweep_finds_stop_counting_as_unread(state);
}

static void a_new_core_notes_its_first_write_and_a_crash_keeps_the_note(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    tokens_move(1);
    subject_writes_late();
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_restart(world, node, true, 0);
    }
    only_the_subject_is_erased();
    stores_were_read_once();
}

static bool is_saved_without_notes(const struct erase_batch *batch)
{
    (void)batch;
    bool is_saved = true;
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        is_saved = is_saved && saved_format(node) == ERASE_BATCH_FORMAT_WITHOUT_NOTES;
    }
    return is_saved;
}

static void a_scan_that_was_saved_without_notes_is_repeated(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_core(world, node)->erase.batch->notes.is_on = false;
    }
    run_until(is_saved_without_notes);
    subject_writes_late();
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_restart(world, node, true, 0);
        assert_true(race_core(world, node)->erase.batch->pass.token > 0);
    }
    only_the_subject_is_erased();
}

/* A salvaged store may have lost notes. */
static void a_rebuild_discards_the_progress(void **state)
{
    (void)state;
    run_until(is_half_scanned);
    assert_int_equal(saved_format(0), ERASE_BATCH_FORMAT);
    const struct core *old = race_core(world, 0);
    struct core_config config = old->config;
    config.is_rebuilding = true;
    struct core *core = core_create(memory_system(), &config, old->cluster.topology);
    assert_int_equal(erase_batch_load(core, race_engine(world, 0)), COLUMBA_OK);
    assert_int_equal(core->erase.batch->pass.token, 0);
    assert_int_equal(saved_format(0), 0);
    core_destroy(core);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(findings_cause_no_second_scan),
        TEST(ring_changes_cause_no_second_scan),
        TEST(a_node_that_does_not_report_delays_no_other_scan),
        TEST(a_write_behind_the_scan_is_erased),
        TEST(messages_that_only_the_sweep_finds_stop_counting_as_unread),
        TEST(they_also_stop_counting_in_a_channel),
        TEST(a_new_core_notes_its_first_write_and_a_crash_keeps_the_note),
        TEST(a_scan_that_was_saved_without_notes_is_repeated),
        TEST(a_rebuild_discards_the_progress),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
