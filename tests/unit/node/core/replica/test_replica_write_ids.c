/* Of test_replica_write: of two bodies under one id only the first is taken, whatever the clock
 * says and however often the replica starts. */
#include "lone_replica.h"

/* ---- ids ---- */

/* Messages under ids of this time, each another. */
static struct slice messages_at(uint64_t unix_ms, unsigned count, const char *body)
{
    static uint8_t bytes[256 * KIB];
    struct writer writer = writer_of(bytes, sizeof bytes);
    struct id sender = id_of_number(3);
    for (unsigned i = 0; i < count; i++) {
        uint8_t clustering[ID_BYTES];
        struct id message = message_id_make(unix_ms, i, &sender);
        clustering_of_id(TABLE_MESSAGE, &message, clustering);
        packed_row_write(&writer,
                         &(struct packed_row){.table = TABLE_MESSAGE,
                                              .clustering = slice_of(clustering, ID_BYTES),
                                              .row = message_row(&arena, 1, slice_of_text(body))});
    }
    return writer_done(&writer);
}

/* The answer that came last, now that something is durable. */
static enum columba_error told_last(void)
{
    enum columba_error error = ERR_INTERNAL;
    struct effect effect;
    while (core_effect_next(core, &effect)) {
        error = effect.type == EFFECT_REPLY ? effect.reply.message->written.error : error;
    }
    return error;
}

static enum columba_error committed_error; /* what came of the write that waited last */

/* The batch is durable, and what it puts into the local space is in the store; how many rows. */
static unsigned batch_commit(void)
{
    unsigned rows = 0;
    struct effect effect;
    struct engine_batch *batch = engine->table->batch_create(engine);
    assert_non_null(batch);
    struct event event = {.type = EVENT_COMMITTED, .committed = {.batch = core_batch_close(core)}};
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_PUT) {
            engine->table->batch_put(batch, effect.write.key, effect.write.value);
            rows++;
        }
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    core_step(core, &event);
    committed_error = told_last();
    return rows;
}

/* It would be the newest of its conversation for ever. What other replicas hold already is taken,
 * and a replica that knows its own clock to be wrong does not judge. */
static void an_id_of_the_far_future_is_refused(void **state)
{
    (void)state;
    const uint64_t latest_ms = UNIX_MS + REPLICA_CLOCK_AHEAD_MAX_MS;
    assert_int_equal(write_as_peer(true, messages_at(latest_ms, 1, "late")), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, messages_at(latest_ms + 1, 1, "later")), ERR_CLOCK_AHEAD);
    assert_int_equal(write_as_peer(true, messages_at(UINT64_C(1) << 47, 1, "last")),
                     ERR_CLOCK_AHEAD);
    core_step(core, &(struct event){.type = EVENT_CLOCK, .clock_judged = {.is_trusted = false}});
    assert_int_equal(write_as_peer(true, messages_at(latest_ms + 1, 1, "later")), COLUMBA_OK);
}

/* What the node's stamps are led to by a frame with a stamp that is so far ahead. */
static uint64_t ahead_after(uint16_t sender, uint64_t ahead_ms)
{
    const struct message ping = {.type = MESSAGE_INBOX_READ};
    struct event event = {.type = EVENT_REQUEST, .clock = hlc_of_unix_ms(UNIX_MS + ahead_ms)};
    event.request.connection = 7;
    event.request.node = sender;
    event.request.message = &ping;
    core_step(core, &event);
    effects_skip();
    return hlc_unix_ms(hlc_of_frame(core_clock(core))) - UNIX_MS;
}

/* Stamps spread from node to node. */
static void a_client_cannot_drag_the_nodes_clocks(void **state)
{
    (void)state;
    assert_int_equal(ahead_after(NODE_NONE, CLOCK_CLIENT_DRAG_MAX_MS + 1), 0);
    assert_int_equal(ahead_after(NODE_NONE, CLOCK_CLIENT_DRAG_MAX_MS), CLOCK_CLIENT_DRAG_MAX_MS);
    assert_int_equal(ahead_after(PEER, CLOCK_NODE_DRAG_MAX_MS + 1), CLOCK_CLIENT_DRAG_MAX_MS);
    assert_int_equal(core->counters.clocks_refused, 2);
    assert_int_equal(ahead_after(PEER, CLOCK_NODE_DRAG_MAX_MS), CLOCK_NODE_DRAG_MAX_MS);
}

static void an_id_that_a_wrong_clock_let_in_is_looked_up_after_a_restart(void **state)
{
    (void)state;
    const uint64_t ahead_ms = UNIX_MS + 100000;
    core_now(core, ++clock_ms, ahead_ms);
    assert_int_equal(write_as_peer(true, messages_at(ahead_ms, 1, "first")), COLUMBA_OK);
    assert_int_equal(batch_commit(), 1);
    core_destroy(core);
    /* The clock is set right; its time comes. */
    start_core(UNIX_MS);
    core_now(core, clock_ms + 100000, UNIX_MS + 100000);
    assert_int_equal(write_as_peer(true, messages_at(ahead_ms, 1, "second")), ERR_NOT_FOUND);
    assert_int_equal(write_as_peer(true, messages_at(ahead_ms + RECENT_LEASE_MS + 1, 1, "later")),
                     COLUMBA_OK);
}

static void the_bound_of_ids_is_raised_once_in_a_while(void **state)
{
    (void)state;
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1, "one")), COLUMBA_OK);
    assert_int_equal(batch_commit(), 1);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 9000, 1, "two")), COLUMBA_OK);
    assert_int_equal(batch_commit(), 0);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 11000, 1, "three")), COLUMBA_OK);
    assert_int_equal(batch_commit(), 1);
}

static void what_is_not_durable_is_not_forgotten(void **state)
{
    (void)state;
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1000, "one")), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 1, 1000, "one")), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 2, 49, "one")), ERR_OVERLOADED);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 2, 48, "one")), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 3, 1, "one")), ERR_OVERLOADED);
    batch_commit();
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS + 3, 1000, "one")), COLUMBA_OK);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1, "other")), ERR_NOT_FOUND);
}

/* A read that mends what differs asks again at once, and has to find the other body then. */
static void another_body_is_told_of_when_it_is_durable(void **state)
{
    (void)state;
    unsigned merged;
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1, "one")), COLUMBA_OK);
    assert_int_equal(write_step(true, messages_at(UNIX_MS, 1, "other"), &merged), COLUMBA_OK);
    assert_int_equal(merged, 0); /* neither taken nor refused yet */
    batch_commit();
    assert_int_equal(committed_error, ERR_ID_CONFLICT);
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1, "other")), ERR_ID_CONFLICT);
}

static void what_finds_no_memory_leaves_nothing(void **state)
{
    (void)state;
    unsigned merged;
    struct slice packed = messages_at(UNIX_MS, 1000, "one");
    memory.left = 0; /* not even for the answer */
    write_step(true, packed, &merged);
    assert_int_equal(merged, 0);
    memory.left = UINT_MAX;
    assert_int_equal(write_as_peer(true, messages_at(UNIX_MS, 1, "other")), COLUMBA_OK);
}

/* ---- looks ---- */

static void message_store(const struct packed_row *row)
{
    struct id partition = partition_here(true);
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &partition),
                          .partition = partition,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    memcpy(key.clustering, row->clustering.data, ID_BYTES);
    struct key_bytes bytes = row_key_encode(&key);
    engine->table->batch_merge(batch, key_slice(&bytes), row->row);
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* Rows that take several pages to read: each has a long edit beside its content. */
static void store_long_rows(uint64_t unix_ms, unsigned count, const char *body)
{
    struct packed_reader reader;
    struct packed_row row;
    struct id partition = partition_here(true);
    struct engine_batch *batch = engine->table->batch_create(engine);
    static const uint8_t edit[60 * KIB];
    packed_reader_init(&reader, messages_at(unix_ms, count, body));
    while (packed_reader_next(&reader, &row)) {
        struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &partition),
                              .partition = partition,
                              .table = TABLE_MESSAGE,
                              .clustering_size = ID_BYTES};
        memcpy(key.clustering, row.clustering.data, ID_BYTES);
        struct cell edited = {
            .column = COLUMN_MESSAGE_EDITED, .timestamp = 2, .value = slice_of(edit, sizeof edit)};
        struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes), row.row);
        engine->table->batch_merge(batch, key_slice(&bytes), row_build(&arena, &edited, 1));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* Answers the core's reads from the store until it has decided; how many there were. */
static enum columba_error look_through(unsigned *out_reads)
{
    enum columba_error error = ERR_INTERNAL;
    struct effect effect;
    *out_reads = 0;
    while (core_effect_next(core, &effect)) {
        if (effect.type == EFFECT_REPLY) {
            error = effect.reply.message->written.error;
        } else if (effect.type == EFFECT_MERGE) {
            error = COLUMBA_OK;
        } else if (effect.type == EFFECT_READ) {
            struct scan_result found = found_create(engine, &effect.read.query);
            struct event event = {.type = EVENT_READ_DONE,
                                  .read_done = {.read_id = effect.read.read_id,
                                                .error = found.error,
                                                .packed = found.packed,
                                                .row_count = found.row_count,
                                                .more = found.more}};
            effects_skip();
            core_step(core, &event);
            found_destroy(&found);
            ++*out_reads;
        }
    }
    return error;
}

static void ask_to_write_for(uint64_t membership_version, struct slice packed)
{
    const struct message message = {.type = MESSAGE_WRITE,
                                    .write = {.topology_version = topology->version,
                                              .partition_kind = PARTITION_CONVERSATION,
                                              .partition = partition_here(true),
                                              .membership_version = membership_version,
                                              .packed = packed}};
    core_step(core, &(struct event){
                        .type = EVENT_REQUEST,
                        .request = {
                            .connection = 7, .request_id = 9, .node = PEER, .message = &message}});
}

static void ask_to_write(struct slice packed)
{
    ask_to_write_for(0, packed);
}

/* After a start the version is read first: who knew older members sends to the wrong ones. */
static void what_was_meant_for_earlier_members_is_refused(void **state)
{
    (void)state;
    unsigned reads;
    uint8_t version[8];
    struct id partition = partition_here(true);
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &partition),
                          .partition = partition,
                          .table = TABLE_CONVERSATION};
    struct key_bytes bytes = row_key_encode(&key);
    const struct cell cell = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                              .value = slice_of(version, sizeof version)};
    struct engine_batch *batch = engine->table->batch_create(engine);
    bytes_put_u64_be(version, 9);
    engine->table->batch_merge(batch, key_slice(&bytes), row_build(&arena, &cell, 1));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    for (uint64_t known = 8; known <= 9; known++) {
        core_destroy(core);
        start_core(UNIX_MS);
        ask_to_write_for(known, messages_at(UNIX_MS, 1, "one"));
        assert_int_equal(look_through(&reads), known == 8 ? ERR_STALE_MEMBERS : COLUMBA_OK);
        assert_true(reads > 0);
    }
}

/* The first one's body is remembered when the second one's turn comes, and not in the store yet. */
static void of_two_that_look_at_once_the_first_stays(void **state)
{
    (void)state;
    unsigned reads;
    write_as_peer(true, messages_at(UNIX_MS, 1, "one"));
    batch_commit();
    core_destroy(core);
    start_core(UNIX_MS);
    ask_to_write(messages_at(UNIX_MS, 1, "one"));
    ask_to_write(messages_at(UNIX_MS, 1, "two"));
    assert_int_equal(look_through(&reads), COLUMBA_OK);
    assert_int_equal(reads, 2);
    batch_commit();
    assert_int_equal(committed_error, ERR_ID_CONFLICT);
}

static void what_is_stored_is_compared_page_by_page(void **state)
{
    (void)state;
    unsigned reads;
    write_as_peer(true, messages_at(UNIX_MS, 1, "one"));
    batch_commit();
    core_destroy(core);
    start_core(UNIX_MS); /* these ids are not remembered */
    store_long_rows(UNIX_MS, 40, "one");
    ask_to_write(messages_at(UNIX_MS, 40, "one"));
    assert_int_equal(look_through(&reads), COLUMBA_OK);
    assert_in_range(reads, 3, 5);
    core_destroy(core);
    start_core(UNIX_MS);
    struct slice last_differs = messages_at(UNIX_MS, 40, "one");
    ((uint8_t *)last_differs.data)[last_differs.size - 1] ^= 1;
    ask_to_write(last_differs);
    assert_int_equal(look_through(&reads), ERR_ID_CONFLICT);
    assert_in_range(reads, 3, 5);
}

/* A repair brought what was left of the message. Who sent it, and tries again, has not lost it to
 * another one. */
static void what_came_when_it_was_over_is_looked_up(void **state)
{
    (void)state;
    unsigned reads;
    struct kept room;
    struct packed_reader reader;
    struct packed_row row;
    struct cell kept = kept_cell(slice_of_text("one"), 1, &room);
    packed_reader_init(&reader, messages_at(UNIX_MS, 1, "one"));
    assert_true(packed_reader_next(&reader, &row));
    row.row = row_build(&arena, &kept, 1);
    uint8_t bytes[256];
    struct writer left = writer_of(bytes, sizeof bytes);
    packed_row_write(&left, &row);
    assert_int_equal(write_as_peer(true, writer_done(&left)), COLUMBA_OK);
    batch_commit();
    message_store(&row);

    ask_to_write(messages_at(UNIX_MS, 1, "other"));
    assert_int_equal(look_through(&reads), ERR_ID_CONFLICT);
    ask_to_write(messages_at(UNIX_MS, 1, "one"));
    assert_int_equal(look_through(&reads), COLUMBA_OK);
}

int test_replica_write_ids(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_id_of_the_far_future_is_refused),
        TEST(a_client_cannot_drag_the_nodes_clocks),
        TEST(an_id_that_a_wrong_clock_let_in_is_looked_up_after_a_restart),
        TEST(the_bound_of_ids_is_raised_once_in_a_while),
        TEST(what_is_not_durable_is_not_forgotten),
        TEST(another_body_is_told_of_when_it_is_durable),
        TEST(what_finds_no_memory_leaves_nothing),
        TEST(of_two_that_look_at_once_the_first_stays),
        TEST(what_was_meant_for_earlier_members_is_refused),
        TEST(what_is_stored_is_compared_page_by_page),
        TEST(what_came_when_it_was_over_is_looked_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
