#include "node/core/replica/collect.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/partition_notes.h"
#include "node/core/state.h"
#include "node/store/row/garbage_row.h"
#include "node/store/row/key.h"

struct collecting {
    struct answer_to to;
    struct id conversation;
    uint64_t token;
    enum table table;
    struct garbage_times times;
    uint64_t durable; /* the batch up to which everything was there to be read */
};

static uint64_t *written_in(struct core *core, const struct id *partition, struct slice clustering)
{
    uint64_t hash =
        XXH3_64bits_withSeed(clustering.data, clustering.size, bytes_get_u64_be(partition->bytes));
    return &core->written_rows.batches[hash % WRITTEN_BUCKETS];
}

void collect_note(struct core *core, const struct id *partition, struct slice clustering)
{
    *written_in(core, partition, clustering) = core->batch.open;
}

/* What is over stays so; into an application's row somebody may have put something. */
static bool is_as_it_was_read(struct core *core, const struct collecting *collecting,
                              struct slice clustering)
{
    return !collect_is_of_application(collecting->table) ||
           *written_in(core, &collecting->conversation, clustering) <= collecting->durable;
}

/* Without its record nobody can be told what a change was: a deleted message would stay unread. */
static bool is_to_be_told(const struct core *core, const struct collecting *collecting,
                          struct slice clustering)
{
    if (collecting->table != TABLE_CHANGE) {
        return false;
    }
    const struct id change = clustering_to_id(TABLE_CHANGE, clustering.data);
    return outbox_may_have(&core->outbox, &collecting->conversation, &change);
}

static void answer(struct core *core, const struct answer_to *to, enum columba_error error)
{
    answer_written(core, to, &(struct message_written){.error = error});
}

static struct key_bytes row_key_of(const struct collecting *collecting, struct slice clustering)
{
    struct row_key key = {.token = collecting->token,
                          .partition = collecting->conversation,
                          .table = (uint8_t)collecting->table,
                          .clustering_size = (uint8_t)clustering.size};
    COLUMBA_ASSERT(clustering.size <= sizeof(key.clustering)); /* packed_reader_next, rows_named */
    memcpy(key.clustering, clustering.data, clustering.size);
    return row_key_encode(&key);
}

/* A merge cannot remove cells, so the row is dropped and written again, in one batch. */
static bool row_trim(struct core *core, struct slice key, struct slice row,
                     const struct garbage_times *times)
{
    uint8_t *buffer = effects_allocate(&core->effects, row.size);
    struct effect_node **before = core->effects.last_next;
    if (buffer == NULL || !batch_write(core, EFFECT_DROP, key, slice_of(NULL, 0))) {
        return false;
    }
    if (!batch_write(core, EFFECT_MERGE, key, row_without_garbage(key, row, times, buffer))) {
        effects_cut(&core->effects, before);
        return false;
    }
    return true;
}

bool collect_row(struct core *core, struct slice key, struct slice row,
                 const struct garbage_times *times)
{
    return row_is_garbage(key, row, times)
               ? batch_write(core, EFFECT_DROP, key, slice_of(NULL, 0)) &&
                     partition_notes_remove(core, key, row)
               : row_trim(core, key, row, times);
}

/* True: there were some, and all of them are gathered. */
static enum columba_error rows_drop(struct core *core, const struct collecting *collecting,
                                    struct slice packed, uint32_t *out_dropped)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        struct key_bytes key = row_key_of(collecting, row.clustering);
        const bool is_garbage = row_is_garbage(key_slice(&key), row.row, &collecting->times);
        const bool is_trimmed = !is_garbage && !core->disk_is_full &&
                                row_has_garbage(key_slice(&key), row.row, &collecting->times);
        if (!(is_garbage || is_trimmed) || !is_as_it_was_read(core, collecting, row.clustering) ||
            is_to_be_told(core, collecting, row.clustering)) {
            continue;
        }
        /* A late hint or repair may have brought a row that only the cover hides. */
        if (row.table == TABLE_COVER
                ? !cover_sweep_add(core, &collecting->conversation, row.row,
                                   collecting->times.recorded_ms)
                : !collect_row(core, key_slice(&key), row.row, &collecting->times)) {
            return ERR_NO_MEMORY;
        }
        ++*out_dropped;
    }
    return COLUMBA_OK;
}

static void rows_read(struct core *core, struct op *op, const struct event *event)
{
    const struct collecting collecting = *(const struct collecting *)op->request;
    uint32_t dropped = 0;
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK && !batch_has_room(&core->batch)) {
        error = ERR_OVERLOADED;
    }
    if (error == COLUMBA_OK) {
        error = rows_drop(core, &collecting, event->read_done.packed, &dropped);
    }
    op_end(core, op);
    core->counters.garbage += dropped;
    if (error != COLUMBA_OK || dropped == 0) {
        answer(core, &collecting.to, error);
    } else {
        batch_wait(&core->batch, &(struct waiter){.kind = WAITER_WRITE, .to = collecting.to});
    }
}

/* 0: what names them is malformed. */
static size_t rows_named(const struct message_collect *collect)
{
    if (collect_names_keys(collect->table)) {
        return clusterings_count((uint8_t)collect->table, collect->ids);
    }
    return collect->ids.size % ID_BYTES == 0 ? collect->ids.size / ID_BYTES : 0;
}

static enum columba_error collect_check(const struct core *core,
                                        const struct message_collect *collect,
                                        const struct partition *partition)
{
    if (core->mode == NODE_FAILED) {
        return ERR_SHUTTING_DOWN;
    }
    if (collect->topology_version != core->cluster.topology->version) {
        return ERR_STALE_TOPOLOGY;
    }
    if (!partition_is_here(&core->cluster, partition)) {
        return ERR_NOT_A_REPLICA;
    }
    const size_t rows = rows_named(collect);
    bool is_valid = rows > 0 && rows <= COLLECT_MAX &&
                    collect->ids.size <= COLLECT_MAX * ID_BYTES && collect->unix_ms != 0 &&
                    collect_takes(collect->table);
    return is_valid ? COLUMBA_OK : ERR_INVALID;
}

/* The next of the rows that are named. */
static struct slice named_next(const struct collecting *collecting, struct reader *ids,
                               uint8_t buffer[ID_BYTES])
{
    if (collect_names_keys(collecting->table)) {
        return reader_sized(ids);
    }
    struct id id = reader_id(ids);
    clustering_of_id(collecting->table, &id, buffer);
    return slice_of(buffer, ID_BYTES);
}

static bool rows_ask(struct core *core, struct op *op, const struct collecting *collecting,
                     struct slice ids)
{
    size_t room = COLLECT_MAX * (KEY_MAX_BYTES + 2u);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, room);
    struct reader reader = reader_of(ids);
    uint32_t count = 0;
    while (reader_left(&reader) > 0) {
        uint8_t id[ID_BYTES];
        struct key_bytes key = row_key_of(collecting, named_next(collecting, &reader, id));
        writer_sized(&writer, key_slice(&key));
        count++;
    }
    COLUMBA_ASSERT(!writer.failed);
    op->read_done = rows_read;
    /* What is over is shown as what is left of it. */
    return effects_read(&core->effects, op_reference(op),
                        &(struct read_query){.space = SPACE_ROWS,
                                             .keys = writer_done(&writer),
                                             .unix_ms = collecting->times.over_ms,
                                             .limit_rows = count,
                                             .limit_bytes = PAGE_MAX_BYTES});
}

static struct garbage_times times_of(const struct message_collect *collect)
{
    bool is_of_messages = collect->table == TABLE_MESSAGE;
    return (struct garbage_times){.over_ms = is_of_messages ? collect->unix_ms : 0,
                                  .recorded_ms = is_of_messages ? 0 : collect->unix_ms};
}

void replica_collect(struct core *core, const struct message_collect *collect,
                     const struct answer_to *to)
{
    struct partition partition = partition_of(
        &core->cluster, collect_partition_kind(collect->table), &collect->conversation);
    enum columba_error error = collect_check(core, collect, &partition);
    struct op *op = error == COLUMBA_OK ? op_begin_coordinated(core) : NULL;
    struct collecting *collecting = op == NULL ? NULL : op_allocate(op, sizeof(*collecting));
    if (collecting != NULL) {
        *collecting = (struct collecting){.to = *to,
                                          .conversation = collect->conversation,
                                          .token = partition.token,
                                          .table = (enum table)collect->table,
                                          .times = times_of(collect),
                                          .durable = core->batch.durable};
        op->request = collecting;
        if (rows_ask(core, op, collecting, collect->ids)) {
            return;
        }
    }
    if (op != NULL) {
        op_end(core, op);
    }
    answer(core, to, error == COLUMBA_OK ? ERR_OVERLOADED : error);
}
