/*
 * What a replica takes of what another node writes: only rows of their tables in canonical form, no
 * growth that it cannot judge, for its own ranges, while there is room on the disk. What is refused
 * leaves nothing in the batch. And of two bodies under one id only the first, whatever its clock
 * says and however often it starts.
 */
#include "lone_replica.h"

static int make_small_core(void **state)
{
    (void)state;
    return make_core_within(
        &(struct core_config){.operations_max = 400, .operations_bytes_max = 8 * MIB});
}

static struct slice packed_of(uint8_t table, struct slice row)
{
    static uint8_t bytes[ROW_MAX_BYTES * 2];
    static const uint8_t clustering[32];
    struct writer writer = writer_of(bytes, sizeof bytes);
    int size = table == TABLE_MESSAGE ? ID_BYTES : 0;
    packed_row_write(&writer, &(struct packed_row){.table = table,
                                                   .clustering = slice_of(clustering, (size_t)size),
                                                   .row = row});
    return writer_done(&writer);
}

static struct slice kind_row(uint8_t column, const char *value)
{
    const struct cell cell = {.column = column, .timestamp = 1, .value = slice_of_text(value)};
    return row_build(&arena, &cell, 1);
}

static void a_row_of_its_table_is_taken(void **state)
{
    (void)state;
    assert_int_equal(
        write_as_peer(true, packed_of(TABLE_CONVERSATION, kind_row(COLUMN_CONVERSATION_KIND, "2"))),
        COLUMBA_OK);
}

static void what_is_no_row_of_its_table_is_refused(void **state)
{
    (void)state;
    const struct {
        uint8_t column;
        const char *value;
    } wrong[] = {{COLUMN_CONVERSATION_KIND, "too long"},
                 {COLUMN_CONVERSATION_KIND, ""},
                 {77, "2"},
                 {0, "2"}};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        struct slice row = kind_row(wrong[i].column, wrong[i].value);
        assert_int_equal(write_as_peer(true, packed_of(TABLE_CONVERSATION, row)), ERR_MALFORMED);
    }
    struct slice no_row = packed_of(TABLE_CONVERSATION, slice_of_text("no row"));
    assert_int_equal(write_as_peer(true, no_row), ERR_MALFORMED);
    assert_int_equal(write_as_peer(true, slice_of_text("nothing packed")), ERR_MALFORMED);
}

static enum columba_error own_write_error;

static void own_write_done(struct core *of, struct op *op)
{
    own_write_error = op->status.error;
    op_end(of, op);
}

static void own_write_start(struct core *of, struct op *op)
{
    const struct message_write write = {
        .packed = packed_of(TABLE_CONVERSATION, kind_row(COLUMN_CONVERSATION_KIND, "too long"))};
    struct id here = partition_here(true);
    struct partition partition = partition_conversation(&of->cluster, &here);
    write_start(of, op, &partition, &write, CONSISTENCY_ONE, own_write_done);
}

/* The store would stop the node when it merges such a row, whoever made it. */
static void nor_is_one_taken_from_this_node(void **state)
{
    (void)state;
    struct effect effect;
    struct op *op = op_begin(core);
    op_deadline_set(core, op, DEADLINE_WRITE, own_write_start);
    clock_ms += core->config.write_timeout_ms;
    core_now(core, clock_ms, UNIX_MS);
    core_step(core, &(struct event){.type = EVENT_TICK});
    assert_int_equal(own_write_error, ERR_MALFORMED);
    while (core_effect_next(core, &effect)) {
        assert_int_not_equal(effect.type, EFFECT_MERGE);
    }
}

static void growth_that_was_not_judged_is_refused(void **state)
{
    (void)state;
    struct id user = id_of_number(5);
    const struct cell cell = {.column = COLUMN_MESSAGE_REACTION,
                              .subkey = slice_of(user.bytes, ID_BYTES),
                              .timestamp = 1,
                              .value = slice_of_text("!")};
    assert_int_equal(write_as_peer(true, packed_of(TABLE_MESSAGE, row_build(&arena, &cell, 1))),
                     ERR_NOT_SUPPORTED);
}

static void a_range_of_others_is_refused(void **state)
{
    (void)state;
    assert_int_equal(write_as_peer(false, packed_of(TABLE_CONVERSATION,
                                                    kind_row(COLUMN_CONVERSATION_KIND, "2"))),
                     ERR_NOT_A_REPLICA);
}

static void a_full_disk_refuses_until_there_is_room(void **state)
{
    (void)state;
    struct slice row = kind_row(COLUMN_CONVERSATION_KIND, "2");
    core_step(core, &(struct event){.type = EVENT_DISK, .disk = {.is_full = true}});
    assert_int_equal(write_as_peer(true, packed_of(TABLE_CONVERSATION, row)), ERR_DISK_FULL);
    core_step(core, &(struct event){.type = EVENT_DISK, .disk = {.is_full = false}});
    assert_int_equal(write_as_peer(true, packed_of(TABLE_CONVERSATION, row)), COLUMBA_OK);
}

/* Messages that were over by it may have hours left. */
static void what_a_wrong_clock_passed_over_is_looked_at_again(void **state)
{
    (void)state;
    const struct slice all = slice_of(NULL, 0);
    struct id conversation = partition_here(true);
    const uint64_t now_ms = 1767225600000u;
    struct dead_run run = {.passes = PASSES_OVER, .unix_ms = now_ms + 7200000};
    const struct dead_runs_view by_wrong = {.passes = PASSES_OVER, .unix_ms = run.unix_ms};
    const struct dead_runs_view by_right = {.passes = PASSES_OVER, .unix_ms = now_ms};
    memset(run.last.bytes, 0xff, ID_BYTES);
    dead_runs_put(&core->dead_runs, &conversation, &run);
    assert_non_null(dead_runs_ahead(&core->dead_runs, &conversation, &by_wrong, all, all));
    assert_null(dead_runs_ahead(&core->dead_runs, &conversation, &by_right, all, all));
    /* Joined with it, what others find would be of no use to them. */
    run.unix_ms = now_ms;
    dead_runs_put(&core->dead_runs, &conversation, &run);
    assert_non_null(dead_runs_ahead(&core->dead_runs, &conversation, &by_right, all, all));
}

/* ---- clients beside them ---- */

static void client_asks(const struct message *message)
{
    struct event event = {.type = EVENT_REQUEST};
    event.request.connection = 8;
    event.request.node = NODE_NONE;
    event.request.message = message;
    core_step(core, &event);
    effects_skip();
}

/* A peer reads a row; false: the node has no room for it. */
static bool serves_a_peer(void)
{
    const struct message read = {.type = MESSAGE_READ,
                                 .read = {.topology_version = topology->version,
                                          .partition_kind = PARTITION_CONVERSATION,
                                          .partition = partition_here(true),
                                          .table = TABLE_CONVERSATION,
                                          .limit_rows = 1,
                                          .limit_bytes = KIB}};
    struct event event = {.type = EVENT_REQUEST};
    struct effect effect;
    event.request.connection = 7;
    event.request.node = PEER;
    event.request.message = &read;
    core_step(core, &event);
    bool is_served = core_effect_next(core, &effect) && effect.type == EFFECT_READ;
    effects_skip();
    return is_served;
}

/* What is under way could not be ended if replicas had no room left. */
static void large_messages_leave_memory_for_peers(void **state)
{
    (void)state;
    static uint8_t body[BODY_MAX_BYTES], buffer[BODY_MAX_BYTES + KIB];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = UNIX_MS,
                                    .sender = slice_of_text("ann"),
                                    .body = slice_of(body, sizeof body)};
    const struct id ann = id_of_name(ID_USER, content.sender);
    struct message send = {.type = MESSAGE_SEND};
    content_encode(&content, buffer);
    send.send.conversation = partition_here(true);
    send.send.content = slice_of(buffer, content_size(&content));
    for (uint32_t i = 0; i < 500; i++) {
        send.send.message = message_id_make(UNIX_MS, i, &ann);
        client_asks(&send);
    }
    assert_true(core->counters.overloaded > 0);
    assert_true(serves_a_peer());
}

static void an_import_leaves_operations_for_peers(void **state)
{
    (void)state;
    static struct message_inbox_import_row rows[WRITE_MAX_ROWS];
    const struct id ann = id_of_number(3);
    const struct id user = id_here(PARTITION_USER, true);
    struct message import = {.type = MESSAGE_INBOX_IMPORT};
    for (uint32_t i = 0; i < WRITE_MAX_ROWS; i++) {
        rows[i].user = user;
        rows[i].conversation = id_of_number(i);
        rows[i].last = message_id_make(UNIX_MS, i, &ann);
    }
    import.inbox_import.rows = rows;
    import.inbox_import.row_count = WRITE_MAX_ROWS;
    client_asks(&import);
    assert_true(serves_a_peer());
}

/* ---- what goes, and what comes meanwhile ---- */

static struct slice wide_row_of(const struct cell *cell)
{
    static uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof bytes);
    packed_row_write(&writer, &(struct packed_row){.table = TABLE_WIDE,
                                                   .clustering = slice_of_text("key"),
                                                   .row = row_build(&arena, cell, 1)});
    return writer_done(&writer);
}

static void removed_row_store(const struct id *partition)
{
    const struct cell removal = {.column = COLUMN_WIDE_DELETED, .timestamp = 1};
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct row_key key = {.token = token_of_partition(PARTITION_WIDE, partition),
                          .partition = *partition,
                          .table = TABLE_WIDE,
                          .clustering_size = 3};
    memcpy(key.clustering, "key", 3);
    struct key_bytes bytes = row_key_encode(&key);
    engine->table->batch_merge(batch, key_slice(&bytes), row_build(&arena, &removal, 1));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void peer_asks(const struct message *message)
{
    core_step(core,
              &(struct event){
                  .type = EVENT_REQUEST,
                  .request = {.connection = 7, .request_id = 9, .node = PEER, .message = message}});
}

/* Answers the core's reads from the store; how many rows it put or dropped. */
static unsigned effects_count(enum effect_type type)
{
    struct effect effect;
    unsigned count = 0;
    while (core_effect_next(core, &effect)) {
        count += effect.type == type ? 1 : 0;
        if (effect.type == EFFECT_READ) {
            uint8_t *buffer = malloc(scan_buffer_bytes(&effect.read.query));
            struct scan_result found = scan_run(engine, &effect.read.query, TIER_ALL, buffer);
            core_step(core, &(struct event){.type = EVENT_READ_DONE,
                                            .read_done = {.read_id = effect.read.read_id,
                                                          .error = found.error,
                                                          .packed = found.packed,
                                                          .row_count = found.row_count,
                                                          .more = found.more}});
            free(buffer);
        }
    }
    return count;
}

/* A row that went long ago is removed for good; but not with what is just being put into it. */
static void what_is_put_into_an_old_row_does_not_go_with_it(void **state)
{
    (void)state;
    const struct id partition = id_here(PARTITION_WIDE, true);
    const struct cell put = {
        .column = COLUMN_WIDE_FIRST, .subkey = slice_of_text("name"), .timestamp = UNIX_MS << 16};
    const struct message collect = {.type = MESSAGE_COLLECT,
                                    .collect = {.topology_version = topology->version,
                                                .conversation = partition,
                                                .ids = slice_of_text("\3key"),
                                                .unix_ms = UNIX_MS,
                                                .table = TABLE_WIDE}};
    const struct message write = {.type = MESSAGE_WRITE,
                                  .write = {.topology_version = topology->version,
                                            .partition_kind = PARTITION_WIDE,
                                            .partition = partition,
                                            .packed = wide_row_of(&put)}};
    removed_row_store(&partition);
    peer_asks(&write);
    assert_int_equal(effects_count(EFFECT_MERGE), 1);
    peer_asks(&collect);
    assert_int_equal(effects_count(EFFECT_DROP), 0);
    core_destroy(core);
    start_core(UNIX_MS);
    peer_asks(&collect);
    assert_int_equal(effects_count(EFFECT_DROP), 1);
}

static void a_write_has_so_many_rows_and_no_more(void **state)
{
    (void)state;
    const struct slice one = packed_of(TABLE_CONVERSATION, kind_row(COLUMN_CONVERSATION_KIND, "2"));
    uint8_t *rows = arena_allocate(&arena, (WRITE_MAX_ROWS + 1) * one.size);
    for (size_t i = 0; i <= WRITE_MAX_ROWS; i++) {
        memcpy(rows + i * one.size, one.data, one.size);
    }
    assert_int_equal(write_as_peer(true, slice_of(rows, WRITE_MAX_ROWS * one.size)), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, slice_of(rows, (WRITE_MAX_ROWS + 1) * one.size)),
                     ERR_TOO_LARGE);
}

/* Who gains a range has fetched it by then, and would never see this write. */
static void a_write_by_a_version_that_is_refused_is_not_taken(void **state)
{
    (void)state;
    const struct slice row = packed_of(TABLE_CONVERSATION, kind_row(COLUMN_CONVERSATION_KIND, "2"));
    for (uint64_t version = 1; version <= 5; version++) {
        core->cluster.oldest = 2;
        core->cluster.newest = 4;
        topology->version = version; /* that the write names */
        assert_int_equal(write_as_peer(true, row),
                         version >= 2 && version <= 4 ? COLUMBA_OK : ERR_STALE_TOPOLOGY);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_row_of_its_table_is_taken),
        TEST(what_is_no_row_of_its_table_is_refused),
        TEST(nor_is_one_taken_from_this_node),
        TEST(growth_that_was_not_judged_is_refused),
        TEST(a_range_of_others_is_refused),
        TEST(a_full_disk_refuses_until_there_is_room),
        TEST(what_a_wrong_clock_passed_over_is_looked_at_again),
        cmocka_unit_test_setup_teardown(large_messages_leave_memory_for_peers, make_small_core,
                                        destroy_core),
        cmocka_unit_test_setup_teardown(an_import_leaves_operations_for_peers, make_small_core,
                                        destroy_core),
        TEST(what_is_put_into_an_old_row_does_not_go_with_it),
        TEST(a_write_has_so_many_rows_and_no_more),
        TEST(a_write_by_a_version_that_is_refused_is_not_taken),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_replica_write_ids();
}
