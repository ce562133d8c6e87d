/* Part of test_coordinator: what holds for all that a coordinator asks of replicas, in every test.
 */
#include "coordinator_world.h"

#include "base/hlc.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/sync/disconnect.h"
#include "node/core/state.h"

#define ASKED_MAX 16u
/* No test sets a clock further. */
#define NEAR_MS (400 * 24 * 3600 * SECOND)

/* The last requests that one node has sent to another since its start. */
static struct asked {
    uint64_t start, ids[ASKED_MAX];
    unsigned count;
} asked[STAGE_NODES][STAGE_NODES];
static bool replica_was_overloaded;

void manners_begin(void)
{
    replica_was_overloaded = false;
    memset(asked, 0, sizeof asked);
}

__typeof__(mail_answer) __real_mail_answer, __wrap_mail_answer;

/* The linker leads here. */
void __wrap_mail_answer(struct core *core, const struct answer_to *to,
                        const struct message *message)
{
    replica_was_overloaded |=
        message != NULL && message->type == MESSAGE_ROWS && message->rows.error == ERR_OVERLOADED;
    __real_mail_answer(core, to, message);
}

/* A want of memory is told as that, unless it left no room for a round, a part or a session. */
void manners_check_answer(const struct message *question, const struct message *answer)
{
    assert_false(answer->type == MESSAGE_STATUS && answer->status.error == COLUMBA_OK &&
                 answer->status.outcome_unknown);
    if (error_of(answer) == ERR_OVERLOADED && trouble_is_of_memory() && !replica_was_overloaded &&
        question->type != MESSAGE_SYNC) {
        assert_true(counted(N1).overloaded + counted(N2).overloaded + counted(N3).overloaded > 0);
    }
}

/* Else a late answer would be taken for that to a later question. */
static void assert_id_is_new(uint16_t node, const struct effect *send)
{
    struct asked *last = &asked[node][send->send.node];
    const uint64_t start = core_config_of(stage_core(world.stage, node))->start_count;
    if (last->start != start) {
        *last = (struct asked){.start = start};
    }
    for (unsigned i = 0; i < ASKED_MAX; i++) {
        assert_int_not_equal(last->ids[i], send->send.request_id);
    }
    last->ids[last->count++ % ASKED_MAX] = send->send.request_id;
}

static void assert_is_of_these_days(uint64_t unix_ms)
{
    assert_in_range(unix_ms, stage_unix_ms(world.stage) - NEAR_MS,
                    stage_unix_ms(world.stage) + NEAR_MS);
}

static void assert_beside(const struct id *partition, const struct id *id)
{
    assert_true(id_is_zero(id) || id_keyspace(id) == id_keyspace(partition));
}

static void key_check(const struct id *partition, uint32_t table, struct slice key)
{
    struct id id;
    if (table == TABLE_MEMBER || table == TABLE_CONTACT || table == TABLE_INBOX) {
        assert_true(id_from_slice(key, &id));
        assert_beside(partition, &id);
    }
}

static void assert_in_order(struct slice keys, bool backwards)
{
    struct slice before = slice_of(NULL, 0);
    for (struct reader reader = reader_of(keys); reader_left(&reader) > 0;) {
        const struct slice key = reader_sized(&reader);
        const int order = backwards ? slice_compare(key, before) : slice_compare(before, key);
        assert_true(before.size == 0 || order < 0);
        before = key;
    }
}

static void fanout_check(const struct message_fanout *fanout)
{
    const bool is_of_coming = fanout->kind == HAPPENED_JOINED || fanout->kind == HAPPENED_CHANNEL;
    assert_int_equal(fanout->members_version != 0, fanout->is_channel && !is_of_coming);
    assert_true(fanout->kind == HAPPENED_MESSAGE || fanout->mentioned_count == 0);
    assert_beside(&fanout->conversation, &fanout->sender);
    for (uint32_t i = 0; i < fanout->user_count; i++) {
        assert_beside(&fanout->conversation, &fanout->users[i]);
        for (uint32_t k = 0; k < i; k++) {
            assert_false(id_equal(&fanout->users[k], &fanout->users[i]));
        }
    }
}

void manners_check(uint16_t node, const struct effect *send)
{
    const struct message *message = send->send.message;
    if (send->send.request_id != 0) {
        assert_id_is_new(node, send);
    }
    if (message->type == MESSAGE_READ) {
        const uint32_t hint = message->read.table <= TABLE_MEMBER ? READ_CACHED_BY_COORDINATOR : 0;
        const uint32_t no_wait = (message->read.flags & READ_FOLD) != 0 ? READ_NO_WAIT : 0;
        const uint32_t scans =
            message->read.table == TABLE_WIDE ? READ_SCANS_ROWS | READ_AT_ONE : 0;
        assert_in_range(message->read.flags & ~(hint | no_wait | scans), 0,
                        2 * READ_FROM_ALL - 1); /* a peer knows no others */
        assert_in_order(message->read.keys, (message->read.flags & READ_BACKWARDS) != 0);
    } else if (message->type == MESSAGE_FANOUT) {
        fanout_check(&message->fanout);
    } else if (message->type == MESSAGE_TELL) {
        assert_true(message->tell.user_count > 0);
    } else if (message->type == MESSAGE_BALLOT && message->ballot.step != BALLOT_READ) {
        /* A replica that is rebuilt takes none of before. */
        assert_true(hlc_unix_ms(message->ballot.number) + CALM_MS > stage_unix_ms(world.stage));
    }
}

/* A page has room for all rows that are named, and for as many bytes as its kind has. */
void manners_check_read(const struct id *partition, const struct message_read *query)
{
    uint32_t named = 0;
    for (struct reader keys = reader_of(query->keys); reader_left(&keys) > 0; named++) {
        key_check(partition, query->table, reader_sized(&keys));
    }
    assert_true(named <= query->limit_rows);
    if (query->table == TABLE_WIDE) {
        assert_int_equal(query->limit_bytes, WIDE_PAGE_MAX_BYTES);
    } else if ((query->flags & READ_BY_ACTIVITY) != 0) {
        assert_int_equal(query->limit_bytes, INBOX_PAGE_MAX_BYTES);
    } else {
        assert_true(query->limit_bytes >=
                    (query->limit_rows == 1 ? ROW_MAX_BYTES : PAGE_MAX_BYTES));
    }
    if (named == 0 && (query->table == TABLE_FOLLOWED || query->table == TABLE_POSITION ||
                       query->table == TABLE_PIN)) {
        assert_int_equal(query->limit_rows, PAGE_MAX_ROWS); /* all of them are wanted */
    }
}

/* The times that cells begin with. */
static void time_check(const struct core *core, uint8_t table, const struct cell *cell)
{
#define IS(its_table, name)                                                                        \
    (table == TABLE_##its_table && cell->column == COLUMN_##its_table##_##name)
    struct reader value = reader_of(cell->value);
    const uint64_t first = reader_u64(&value);
    if (IS(POSITION, SEEN) && cell->value.data[DEVICE_SEEN_BYTES - 1] == DEVICE_HAS_LAPSED) {
        assert_in_range(first, 1, core->unix_ms - SESSION_LAPSE_MS); /* of its last request */
    } else if (IS(POSITION, SEEN) && cell->value.data[DEVICE_SEEN_BYTES - 1] == DEVICE_HAS_GONE &&
               first != core->unix_ms) {
        assert_in_range(first, 1, core->unix_ms - DISCONNECT_GRACE_MS); /* likewise */
    } else if (IS(POSITION, CAUGHT_UP) && first == DEVICE_NEVER_CAUGHT_UP_MS) {
        assert_true(core->sessions.count > 0);
    } else if (IS(POSITION, UNLINKED) || IS(POSITION, CAUGHT_UP) || IS(POSITION, SEEN) ||
               (IS(MEMBER, LEFT_AT) && first != 0)) {
        assert_int_equal(first, core->unix_ms);
        assert_true(!IS(POSITION, SEEN) || reader_u64(&value) != 0); /* its session */
    } else if (IS(POSITION, CONFIRMED) || IS(FOLLOWED, CONFIRMED)) {
        assert_in_range(first, hlc_of_unix_ms(core->unix_ms), core->hlc.last);
    }
#undef IS
}

/* Of two writes that race one wins whole. Messages of an import and an application's columns stand
 * each for itself; an invitation is stamped by the members, and an unlinking for good. */
static void stamp_check(uint8_t table, const struct cell *cell, uint64_t *stamp)
{
    const bool is_apart =
        table == TABLE_WIDE || (table == TABLE_MESSAGE && cell->column == COLUMN_MESSAGE_CONTENT);
    if (schema_column(table, cell->column)->rule == RULE_MAX) {
        return;
    }
    if (table != TABLE_INBOX && table != TABLE_POSITION && cell->timestamp != UINT64_MAX) {
        assert_is_of_these_days(hlc_unix_ms(cell->timestamp));
    }
    assert_true(is_apart || *stamp == 0 || cell->timestamp == *stamp);
    *stamp = cell->timestamp;
}

/* Whoever takes it over has nothing else to go by. */
static void outbox_check(const struct id *partition, const struct message_write *write,
                         const struct packed_row *last, uint64_t stamp)
{
    struct change_record record;
    struct cell cell;
    if (write->outbox_kind == HAPPENED_MESSAGE || write->outbox_kind == HAPPENED_CHANGE) {
        assert_true(message_id_is_of_sender(&write->outbox_message, &write->outbox_sender));
    } else {
        assert_int_equal(act_version_of_id(&write->outbox_message), stamp);
    }
    if (last->table == TABLE_CHANGE && row_find(last->row, COLUMN_CHANGE_RECORD, &cell)) {
        assert_int_equal(change_record_decode(cell.value, &record), COLUMBA_OK);
        const struct id actor = id_of_name_beside(partition, ID_USER, record.actor);
        assert_true(id_equal(&write->outbox_sender, &actor));
    }
}

void manners_check_write(const struct core *core, const struct id *partition,
                         const struct message_write *write)
{
    struct packed_reader rows;
    struct packed_row row = {.table = 0};
    uint64_t stamp = 0;
    packed_reader_init(&rows, write->packed);
    while (packed_reader_next(&rows, &row)) {
        struct row_reader cells;
        key_check(partition, row.table, row.clustering);
        assert_true(row_reader_init(&cells, row.row));
        for (struct cell cell; row_reader_next(&cells, &cell);) {
            time_check(core, row.table, &cell);
            stamp_check(row.table, &cell, &stamp);
        }
    }
    if (write->has_outbox) {
        outbox_check(partition, write, &row, stamp);
    }
}
