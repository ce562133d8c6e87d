#include "node/core/task/cleanup/garbage.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/peer_answer.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/collect.h"
#include "node/core/state.h"

/* Rows that are looked at for one answer. */
#define LOOK_ROWS 2048u
/* The least pause after a full page. A keyspace, or a node of a large ring, has all its rows in a
 * small share of the round, and would otherwise be scanned as fast as the disk allows. */
#define PAGE_PAUSE_MS 20u

/* ---- what is to go ---- */

static void step_end(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->garbage.is_running);
    core->garbage.is_running = false;
    op_end(core, op);
}

static void removal_begin(struct core *core);

static void removed(struct core *core, struct op *op)
{
    step_end(core, op);
    removal_begin(core);
}

static void replica_answered(struct core *core, struct op *op, uint16_t node,
                             const struct message *message)
{
    struct garbage *garbage = &core->garbage;
    const struct partition *partition = op->request;
    int position = partition_position(&core->cluster, partition, node);
    (void)message; /* whoever has not done it brings it back */
    if (position >= 0) {
        garbage->awaited &= (uint16_t) ~(1u << position);
    }
    if (garbage->awaited == 0) {
        op_deadline_clear(op);
        removed(core, op);
    }
}

#define MESSAGE_PREFIX_BYTES (KEY_PREFIX_BYTES + ID_BYTES)

/* Is it of the same table and message as the MARK or TALLY row that was taken last? */
static bool is_of_last_message(const struct garbage *garbage, const struct key_bytes *key)
{
    COLUMBA_ASSERT(garbage->key_next > 0);
    return key->size > MESSAGE_PREFIX_BYTES &&
           memcmp(key->bytes, garbage->keys[garbage->key_next - 1].bytes, MESSAGE_PREFIX_BYTES) ==
               0;
}

/* Those of one conversation and table, from key_next on. */
static struct message_collect rows_take(struct garbage *garbage)
{
    COLUMBA_ASSERT(garbage->key_next < garbage->key_count);
    struct message_collect collect = {.table = 0};
    struct writer ids = writer_of(garbage->ids, sizeof(garbage->ids));
    uint32_t count = 0;
    struct row_key key;
    while (garbage->key_next < garbage->key_count && count < COLLECT_MAX) {
        bool is_key = row_key_decode(key_slice(&garbage->keys[garbage->key_next]), &key);
        COLUMBA_ASSERT(is_key && collect_takes(key.table));
        if ((count > 0 &&
             (key.table != collect.table || !id_equal(&key.partition, &collect.conversation))) ||
            (size_t)(ids.end - ids.at) < key.clustering_size + 2u) {
            break;
        }
        if (table_follows_message(collect.table) &&
            !is_of_last_message(garbage, &garbage->keys[garbage->key_next])) {
            break;
        }
        collect.conversation = key.partition;
        collect.table = key.table;
        if (collect_names_keys(key.table)) {
            writer_sized(&ids, slice_of(key.clustering, key.clustering_size));
        } else {
            struct id id = clustering_to_id((enum table)key.table, key.clustering);
            writer_id(&ids, &id);
        }
        count++;
        garbage->key_next++;
    }
    COLUMBA_ASSERT(!ids.failed && count > 0);
    collect.ids = writer_done(&ids);
    collect.unix_ms =
        collect.table == TABLE_MESSAGE ? garbage->times.over_ms : garbage->times.recorded_ms;
    return collect;
}

static bool all_are_up(const struct core *core, const struct partition *partition)
{
    for (unsigned i = 0; i < partition->replicas->count; i++) {
        if (core->cluster.peers[partition_node(&core->cluster, partition, i)].state != PEER_UP) {
            return false;
        }
    }
    return true;
}

static bool removal_send(struct core *core, struct op *op, const struct partition *partition,
                         const struct message_collect *collect)
{
    COLUMBA_ASSERT(collect->ids.size > 0 &&
                   partition->replicas->count > 0); /* else nobody answers */
    struct partition *kept = op_allocate(op, sizeof(*kept));
    struct message *message = effects_message(&core->effects, MESSAGE_COLLECT);
    if (kept == NULL || message == NULL) {
        return false;
    }
    *kept = *partition;
    op->request = kept;
    op->answered = replica_answered;
    op_deadline_set(core, op, DEADLINE_WRITE, removed);
    message->collect = *collect;
    message->collect.topology_version = core->cluster.topology->version;
    core->garbage.awaited = partition_all(partition);
    for (unsigned i = 0; i < partition->replicas->count; i++) {
        mail_ask(core, partition_node(&core->cluster, partition, i), op_reference(op), message);
    }
    return true;
}

/* A message that lasts may have a hundred thousand more rows. */
static void message_skip(struct garbage *garbage)
{
    while (garbage->key_next < garbage->key_count &&
           is_of_last_message(garbage, &garbage->keys[garbage->key_next])) {
        garbage->key_next++;
    }
    if (is_of_last_message(garbage, &garbage->from)) {
        memset(garbage->from.bytes + MESSAGE_PREFIX_BYTES, UINT8_MAX, ID_BYTES + 1);
        garbage->from.size = MESSAGE_PREFIX_BYTES + ID_BYTES + 1;
    }
}

static struct id message_of(const struct message_collect *collect)
{
    struct reader keys = reader_of(collect->ids);
    struct reader key = reader_of(reader_sized(&keys));
    return reader_id(&key);
}

static void message_read(struct core *core, struct op *op)
{
    const struct message_collect *collect = op->request;
    const struct id message = message_of(collect);
    const struct partition partition =
        partition_conversation(&core->cluster, &collect->conversation);
    const bool has_ended =
        op->status.error == COLUMBA_OK &&
        crowd_has_ended(&message, read_first_row(op), core->clock_watch.proved_ms);
    op_phase_next(op);
    if (!has_ended || !removal_send(core, op, &partition, collect)) {
        message_skip(&core->garbage);
        removed(core, op);
    }
}

static void message_ask(struct core *core, struct op *op, const struct message_collect *collect)
{
    const struct id message = message_of(collect);
    struct message_collect *kept = op_allocate(op, sizeof(*kept));
    if (kept == NULL) {
        op_end(core, op);
        return;
    }
    *kept = *collect;
    op->request = kept;
    core->garbage.is_running = true;
    crowd_message_read(core, op, &collect->conversation, &message, CONSISTENCY_ALL, message_read);
}

static void removal_begin(struct core *core)
{
    struct garbage *garbage = &core->garbage;
    COLUMBA_ASSERT(!garbage->is_running);
    while (garbage->key_next < garbage->key_count) {
        struct message_collect collect = rows_take(garbage);
        struct partition partition = partition_of(
            &core->cluster, collect_partition_kind(collect.table), &collect.conversation);
        struct op *op = all_are_up(core, &partition) ? op_begin_coordinated(core) : NULL;
        if (op == NULL) {
            continue; /* the next round finds them again */
        }
        if (table_follows_message(collect.table)) {
            message_ask(core, op, &collect);
            return;
        }
        garbage->is_running = removal_send(core, op, &partition, &collect);
        if (garbage->is_running) {
            return;
        }
        op_end(core, op);
    }
}

/* ---- looking for it ---- */

/* The range in which the next rows are; the token of `from` begins it or lies in it. */
static struct ring_range range_next(const struct core *core, uint64_t *out_first,
                                    uint64_t *out_last)
{
    COLUMBA_ASSERT(core->garbage.from.size == 0 || core->garbage.from.size >= 8);
    const struct topology *topology = core->cluster.topology;
    *out_first = core->garbage.from.size == 0 ? 0 : bytes_get_u64_be(core->garbage.from.bytes);
    const struct ring_range range = placement_range_at(topology, *out_first);
    *out_last = range.up_to;
    return range;
}

/* The rows up to `token` were looked at; the ring takes a round. */
static void from_set(struct core *core, struct slice key, uint64_t first)
{
    struct garbage *garbage = &core->garbage;
    COLUMBA_ASSERT(key.size == 0 ||
                   (key.size >= 8 && key.size <= KEY_MAX_BYTES)); /* a token first */
    uint64_t next = key.size == 0 ? 0 : bytes_get_u64_be(key.data);
    uint64_t share = (next - first) >> 32;
    garbage->from.size = (uint8_t)key.size;
    if (key.size > 0) {
        memcpy(garbage->from.bytes, key.data, key.size);
    }
    garbage->due_ms = core->now_ms + 1 + (share * core->config.garbage_round_ms >> 32);
}

static void token_behind(uint64_t last, uint8_t buffer[8], struct slice *out_key)
{
    bytes_put_u64_be(buffer, last + 1);
    *out_key = slice_of(buffer, last == UINT64_MAX ? 0 : 8);
}

static void rows_found(struct core *core, struct op *op, const struct event *event)
{
    struct garbage *garbage = &core->garbage;
    uint64_t first;
    uint64_t last;
    uint8_t buffer[8];
    struct slice next;
    struct reader reader = reader_of(event->read_done.packed);
    range_next(core, &first, &last);
    token_behind(last, buffer, &next);
    garbage->key_count = garbage->key_next = 0;
    while (event->read_done.error == COLUMBA_OK && reader_left(&reader) > 0) {
        struct slice key = reader_sized(&reader);
        COLUMBA_ASSERT(!reader.failed && key.size <= KEY_MAX_BYTES);
        if (event->read_done.more && reader_left(&reader) == 0) {
            next = key; /* a limit ended it in front of this one */
            break;
        }
        COLUMBA_ASSERT(garbage->key_count < SCAN_GARBAGE_MAX); /* our own scan ends there */
        struct key_bytes *place = &garbage->keys[garbage->key_count++];
        place->size = (uint8_t)key.size;
        memcpy(place->bytes, key.data, key.size);
    }
    from_set(core, next, first);
    if (event->read_done.more && garbage->due_ms < core->now_ms + PAGE_PAUSE_MS) {
        garbage->due_ms = core->now_ms + PAGE_PAUSE_MS;
    }
    step_end(core, op);
    removal_begin(core);
}

static uint64_t earlier_by(uint64_t unix_ms, uint64_t span_ms)
{
    return unix_ms > span_ms ? unix_ms - span_ms : 0;
}

/* What was over by then is known to be so on every replica; 0: nothing is. */
static uint64_t known_by_all_ms(const struct core *core, uint64_t first, uint64_t last)
{
    uint64_t through_ms = repair_through_ms(core, first, last);
    uint64_t proved_ms = core->clock_watch.proved_ms;
    /* For what was under way, and clocks that differ. */
    uint64_t all_ms = earlier_by(through_ms, core->config.forget_after_ms);
    return all_ms < proved_ms ? all_ms : proved_ms;
}

uint64_t garbage_recorded_ms(const struct core *core)
{
    return earlier_by(core->clock_watch.proved_ms, core->config.records_kept_ms);
}

static struct garbage_times times_of(const struct core *core, uint64_t first, uint64_t last)
{
    uint64_t unix_ms = known_by_all_ms(core, first, last);
    return (struct garbage_times){.over_ms = earlier_by(unix_ms, core->config.remains_kept_ms),
                                  .recorded_ms = earlier_by(unix_ms, core->config.records_kept_ms)};
}

static bool look_begin_at(struct core *core, struct op *op, uint64_t first, uint64_t last)
{
    struct garbage *garbage = &core->garbage;
    COLUMBA_ASSERT(first <= last && garbage->times.over_ms != 0);
    const struct key_bytes begin = tokens_begin_key(first);
    const struct key_bytes end = tokens_end_key(last);
    op->read_done = rows_found;
    return effects_read(
        &core->effects, op_reference(op),
        &(struct read_query){.space = SPACE_ROWS,
                             .begin = key_slice(garbage->from.size > 8 ? &garbage->from : &begin),
                             .end = key_slice(&end),
                             .finds_garbage = true,
                             .garbage = garbage->times,
                             .limit_rows = LOOK_ROWS,
                             .limit_bytes = PAGE_MAX_BYTES});
}

static void garbage_step(struct core *core)
{
    struct garbage *garbage = &core->garbage;
    COLUMBA_ASSERT(!garbage->is_running);
    uint64_t first;
    uint64_t last;
    uint8_t buffer[8];
    struct slice next;
    struct ring_range range = range_next(core, &first, &last);
    garbage->times = times_of(core, first, last);
    bool is_ours = core->cluster.handles[range.replicas->node[0]] == core->config.self;
    struct op *op = is_ours && garbage->times.over_ms != 0 ? op_begin_coordinated(core) : NULL;
    garbage->is_running = op != NULL && look_begin_at(core, op, first, last);
    if (garbage->is_running) {
        return;
    }
    if (op != NULL) {
        op_end(core, op);
    }
    token_behind(last, buffer, &next);
    from_set(core, next, first);
}

/* Anywhere in the ring, so that the same ranges are not looked through again after each start; and
 * not before something can be known of them. */
static void garbage_begin(struct core *core)
{
    struct garbage *garbage = &core->garbage;
    garbage->from.size = 8;
    bytes_put_u64_be(garbage->from.bytes,
                     XXH3_64bits(&core->config.seed, sizeof(core->config.seed)));
    garbage->due_ms = core->now_ms + 2 * core->config.repair_pause_ms;
}

static bool may_run(const struct core *core)
{
    return core->config.garbage_round_ms != 0 && core->config.repair_bytes_per_s != 0 &&
           core->mode == NODE_SERVING && clock_may_stamp(core) && !core->is_rebuilding;
}

uint64_t garbage_next_due_ms(const struct core *core)
{
    const struct garbage *garbage = &core->garbage;
    const bool is_waiting = may_run(core) && !garbage->is_running && garbage->due_ms != 0;
    return is_waiting ? garbage->due_ms : UINT64_MAX;
}

void garbage_tick(struct core *core)
{
    if (may_run(core) && core->garbage.due_ms == 0) {
        garbage_begin(core);
    }
    if (core->now_ms >= garbage_next_due_ms(core)) {
        garbage_step(core);
    }
}
