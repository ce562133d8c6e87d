#include "node/core/replica/write.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/prefetch.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/page/dead_runs_kept.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/growth.h"
#include "node/core/replica/hint_entry.h"
#include "node/core/replica/look.h"
#include "node/core/replica/page/newest.h"
#include "node/core/replica/partition_notes.h"
#include "node/core/replica/thread_index.h"
#include "node/core/state.h"
#include "node/core/write_observers.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

static void write_refuse(struct core *core, const struct answer_to *to, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK); /* only what is durable is acknowledged */
    core->counters.id_conflicts += error == ERR_ID_CONFLICT ? 1 : 0;
    answer_written(core, to, &(struct message_written){.error = error});
}

/* Another body has the id. Whoever is told so reads it next, so it is told when a read finds it:
 * asked again before, it would be refused until those who ask give up. */
static void write_conflicts(struct core *core, const struct answer_to *to)
{
    if (recent_is_durable(&core->recent) || !batch_has_room(&core->batch)) {
        write_refuse(core, to, ERR_ID_CONFLICT);
        return;
    }
    batch_wait(&core->batch,
               &(struct waiter){.kind = WAITER_WRITE, .to = *to, .is_conflict = true});
}

/* Changes of messages, and an application's rows; nothing else that clients write. */
static bool write_may_grow(const struct message_write *write)
{
    return write->outbox_kind == HAPPENED_CHANGE || write->partition_kind == PARTITION_WIDE;
}

/* Does the fragment make a row grow? */
static bool write_grows(const struct message_write *write)
{
    return write_may_grow(write) && !write->is_repair && growth_needs_check(write);
}

static enum columba_error form_check(const struct packed_row *row, bool may_grow)
{
    if (!schema_table_is_known(row->table) || row->clustering.size > KEY_CLUSTERING_MAX_BYTES ||
        row_check(row->table, row->row) != COLUMBA_OK) {
        return ERR_MALFORMED;
    }
    return !may_grow && row_growth_bytes(row->row) > 0 ? ERR_NOT_SUPPORTED : COLUMBA_OK;
}

/* Ids of the far future: they would stay the newest for ever. */
static bool row_is_ahead(const struct core *core, const struct packed_row *row)
{
    struct row_reader reader;
    struct cell cell;
    struct id id;
    uint64_t most_ms = core->unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS;
    if (row->table == TABLE_MESSAGE) {
        COLUMBA_ASSERT(row->clustering.size == ID_BYTES); /* packed_reader_next */
        id = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
        return message_id_unix_ms(&id) > most_ms;
    }
    if ((row->table != TABLE_INBOX && row->table != TABLE_MEMBER) ||
        !row_reader_init(&reader, row->row)) {
        return false;
    }
    while (row_reader_next(&reader, &cell)) {
        if (schema_rule(row->table, cell.column) == RULE_MAX && id_from_slice(cell.value, &id) &&
            message_id_unix_ms(&id) > most_ms) {
            return true;
        }
    }
    return false;
}

/* A row that is none would stop this node as soon as the store merges it, so this node's own are
 * looked at as well. What other replicas hold already is taken as it is, whatever its time. */
static enum columba_error rows_check(const struct core *core, const struct message_write *write,
                                     bool has_form)
{
    /* A replica whose own clock is not confirmed cannot judge it. */
    bool may_grow = write->is_repair || write_may_grow(write);
    bool judges_time = !write->is_repair && clock_may_stamp(core);
    struct packed_reader reader;
    struct packed_row row;
    enum columba_error error = COLUMBA_OK;
    packed_reader_init(&reader, write->packed);
    for (uint32_t count = 1; error == COLUMBA_OK && packed_reader_next(&reader, &row); count++) {
        if (count > WRITE_MAX_ROWS) {
            return ERR_TOO_LARGE;
        }
        error = has_form ? COLUMBA_OK : form_check(&row, may_grow);
        if (error == COLUMBA_OK &&
            ((judges_time && row_is_ahead(core, &row)) || clock_doubts_row(core, &row))) {
            error = ERR_CLOCK_AHEAD;
        }
    }
    return error == COLUMBA_OK && packed_reader_failed(&reader) ? ERR_MALFORMED : error;
}

static enum columba_error write_check(struct core *core, const struct message_write *write,
                                      const struct partition *partition, bool has_form)
{
    if (core->mode == NODE_FAILED) {
        return ERR_SHUTTING_DOWN;
    }
    if (!cluster_takes(&core->cluster, write->topology_version)) {
        return ERR_STALE_TOPOLOGY;
    }
    bool is_here = partition_is_held(&core->cluster, &partition->id, partition->replicas,
                                     write->topology_version);
    if (!is_here) {
        return cluster_disowns(&core->cluster, write->topology_version);
    }
    if (write->outbox_kind >= ARRIVAL_HAS_LIFETIME) {
        return ERR_INVALID; /* no outbox and no user's log could hold it */
    }
    if (!core_disk_allows(core, write->reserve)) {
        return ERR_DISK_FULL;
    }
    if (!batch_has_room(&core->batch) ||
        (write->has_outbox && !outbox_has_room(&core->outbox, core->memory))) {
        return ERR_OVERLOADED;
    }
    return rows_check(core, write, has_form);
}

/* All of them or none. */
static bool rows_gather(struct core *core, const struct message_write *write, uint64_t token)
{
    struct effect_node **before = core->effects.last_next;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, write->packed);
    struct row_key key = {.token = token, .partition = write->partition};
    struct newest newest;
    bool has_messages = false;
    newest.count = 0;
    while (packed_reader_next(&reader, &row)) {
        COLUMBA_ASSERT(row.clustering.size <= sizeof(key.clustering));
        key.table = row.table;
        key.clustering_size = (uint8_t)row.clustering.size;
        if (row.clustering.size > 0) {
            memcpy(key.clustering, row.clustering.data, row.clustering.size);
        }
        struct key_bytes bytes = row_key_encode(&key);
        if (!batch_merge(core, key_slice(&bytes), row.row, write->is_import) ||
            !thread_index_add(core, key_slice(&bytes), row.row) ||
            !partition_notes_add(core, key_slice(&bytes), row.row)) {
            effects_cut(&core->effects, before);
            return false;
        }
        has_messages |= write_observe_row(core, &write->partition, &row);
        if (row.table == TABLE_INBOX) {
            newest_note(&newest, &row);
        }
    }
    if (!newest_gather(core, &newest, &key) ||
        (write->is_import && write->partition_kind == PARTITION_WIDE && !name_survey_void(core)) ||
        (has_messages && !dead_runs_gather(core, &write->partition))) {
        effects_cut(&core->effects, before);
        return false;
    }
    return true;
}

/* What a user did on one device is an event for the others, in the same batch. */
static bool is_noted(const struct message_write *write)
{
    return write->partition_kind == PARTITION_USER && write->outbox_kind != 0;
}

static enum columba_error event_note(struct core *core, const struct message_write *write)
{
    COLUMBA_ASSERT(is_noted(write));
    struct packed_reader reader;
    struct packed_row row;
    struct id conversation;
    packed_reader_init(&reader, write->packed);
    if (!packed_reader_next(&reader, &row) || !id_from_slice(row.clustering, &conversation)) {
        return COLUMBA_OK;
    }
    const struct log_event event = {.conversation = conversation,
                                    .message = write->outbox_message,
                                    .kind = (uint8_t)write->outbox_kind,
                                    .flags = EVENT_IS_OWN};
    struct log_user *user = user_log_append(core, &write->partition, &event, false);
    if (user == NULL) {
        return ERR_OUTCOME_UNKNOWN; /* its row is gathered */
    }
    fold_long_tail(core, user);
    return COLUMBA_OK;
}

/* Into the open batch, with its outbox entry; the answer waits for that batch. */
static enum columba_error write_gather(struct core *core, const struct message_write *write,
                                       uint64_t token, const struct look_messages *messages,
                                       const struct answer_to *to, struct waiter *out_waiter)
{
    COLUMBA_ASSERT(core->mode == NODE_SERVING && core_disk_allows(core, write->reserve));
    if (!recent_has_room(&core->recent, messages->count) ||
        (is_noted(write) && !fold_make_room(core, 1))) {
        return ERR_OVERLOADED;
    }
    if (!rows_gather(core, write, token)) {
        return ERR_NO_MEMORY;
    }
    core->counters.replica_writes++;
    core->counters.reserve_writes += core->disk_is_full && write->reserve != RESERVE_NONE;
    *out_waiter = (struct waiter){.kind = WAITER_WRITE, .to = *to};
    look_took(core, write, messages);
    if (write->has_outbox) {
        outbox_add(core, &write->partition, &write->outbox_message, &write->outbox_sender,
                   (uint8_t)write->outbox_kind);
        out_waiter->wants_version = true;
        out_waiter->was_stored = messages->was_stored;
        out_waiter->conversation = write->partition;
    }
    return is_noted(write) ? event_note(core, write) : COLUMBA_OK;
}

/* The ids are free, or not; meanwhile the room may have gone. */
static void looked(struct core *core, struct op *op)
{
    const struct look *look = op->request;
    struct waiter waiter;
    struct partition partition = partition_conversation(&core->cluster, &look->write.partition);
    enum columba_error error = op->status.error;
    if (error == COLUMBA_OK) {
        error = write_check(core, &look->write, &partition, true);
    }
    if (error == COLUMBA_OK) {
        error =
            write_gather(core, &look->write, partition.token, &look->messages, &look->to, &waiter);
    }
    if (error == COLUMBA_OK) {
        batch_wait(&core->batch, &waiter);
    } else if (error == ERR_ID_CONFLICT) {
        write_conflicts(core, &look->to);
    } else {
        write_refuse(core, &look->to, error);
    }
    /* What was gathered is not in the store yet, but it is remembered (recent.h): others may look.
     */
    look_end(core, op);
}

/* One that makes a row grow, after its row was read; meanwhile the room may have gone. */
static enum columba_error growth_gathered(struct core *core, const struct message_write *write,
                                          const struct answer_to *to, uint64_t newer_stamp)
{
    struct partition partition =
        partition_of(&core->cluster, write->partition_kind, &write->partition);
    const struct look_messages none = {0};
    struct waiter waiter;
    enum columba_error error = write_check(core, write, &partition, true);
    if (error == COLUMBA_OK) {
        error = write_gather(core, write, partition.token, &none, to, &waiter);
    }
    if (error == COLUMBA_OK) {
        waiter.newer_stamp = newer_stamp;
        batch_wait(&core->batch, &waiter);
    }
    return error;
}

/* What came first under an id stays. */
static enum look_verdict messages_judge(const struct core *core, const struct message_write *write,
                                        struct look_messages *out_messages)
{
    *out_messages = (struct look_messages){0};
    return write->partition_kind == PARTITION_CONVERSATION ? look_judge(core, write, out_messages)
                                                           : LOOK_TAKE;
}

/* A fragment that was checked, and whose sender was admitted by the newest members known here. */
static void write_take(struct core *core, const struct message_write *write, uint64_t token,
                       const struct answer_to *to)
{
    struct waiter waiter;
    struct look_messages messages;
    enum columba_error error = COLUMBA_OK;
    if (write_grows(write)) {
        error = growth_begin(core, write, to, growth_gathered);
        if (error != COLUMBA_OK) {
            write_refuse(core, to, error);
        }
        return;
    }
    history_cache_prefetch_page(&core->history_cache, &write->partition);
    enum look_verdict verdict = messages_judge(core, write, &messages);
    if (verdict == LOOK_NEEDED) {
        error = look_begin(core, write, to, looked) ? COLUMBA_OK : ERR_OVERLOADED;
        if (error == COLUMBA_OK) {
            return;
        }
    } else if (verdict == LOOK_CONFLICT) {
        write_conflicts(core, to);
        return;
    }
    if (error == COLUMBA_OK) {
        error = write_gather(core, write, token, &messages, to, &waiter);
    }
    if (error != COLUMBA_OK) {
        write_refuse(core, to, error);
        return;
    }
    batch_wait(&core->batch, &waiter);
}

/* Each needs another change of the conversation, or of one in its stripe of last_writes. */
#define VERSION_REREADS_MAX 8u

/* The conversation's version is not in memory: its row is read, then the write is judged, or one
 * that is durable already is answered. */
struct version_read {
    struct id conversation;
    struct answer_to to;
    uint64_t durable;           /* the newest batch that was, when it was asked for */
    struct message_write write; /* to be judged; its rows lie in the operation's arena */
    uint8_t rereads;
    bool is_before;
    bool was_stored; /* of the waiter */
};

/* The write is durable, whatever became of the version: where it is not known, the coordinator has
 * to read the members anew. */
static void version_answer(struct core *core, const struct answer_to *to, uint64_t version,
                           bool was_stored)
{
    struct message_written written = {.membership_version = version, .was_stored = was_stored};
    answer_written(core, to, &written);
}

/* A change of the members that was acknowledged before this was sent is known to a quorum: so none
 * takes what somebody sends who was admitted by older ones. */
static bool write_is_stale(const struct message_write *write, uint64_t version)
{
    return version > write->membership_version;
}

/* The version was read; meanwhile the room may have gone. */
static void write_judge(struct core *core, struct op *op, uint64_t version)
{
    const struct version_read *read = op->request;
    COLUMBA_ASSERT(read->is_before && read->write.membership_version != 0);
    struct partition partition = partition_conversation(&core->cluster, &read->write.partition);
    enum columba_error error = write_check(core, &read->write, &partition, true);
    if (error == COLUMBA_OK && version == MEMBERSHIP_VERSION_UNREAD) {
        error = ERR_OVERLOADED;
    }
    if (error == COLUMBA_OK && write_is_stale(&read->write, version)) {
        error = ERR_STALE_MEMBERS;
    }
    if (error == COLUMBA_OK) {
        write_take(core, &read->write, partition.token, &read->to);
    } else {
        write_refuse(core, &read->to, error);
    }
    op_end(core, op);
}

static bool version_query(struct core *core, struct op *op, const struct id *conversation)
{
    struct partition partition = partition_conversation(&core->cluster, conversation);
    struct row_key key = {
        .token = partition.token, .partition = *conversation, .table = TABLE_CONVERSATION};
    return effects_read_row(&core->effects, op_reference(op), &key);
}

/* A send may miss a change of members that is not durable yet, because that change is not
 * acknowledged. Another change may not: of two that were decided on one version, one must fail. */
static bool version_is_in_doubt(const struct core *core, const struct version_read *read)
{
    struct packed_reader reader;
    struct packed_row row;
    if (last_writes_get(&core->last_writes, &read->conversation, TABLE_CONVERSATION,
                        TABLE_CONVERSATION) <= read->durable) {
        return false;
    }
    packed_reader_init(&reader, read->write.packed);
    while (packed_reader_next(&reader, &row)) {
        if (row.table == TABLE_CONVERSATION && row_membership_version(row.row) != 0) {
            return true;
        }
    }
    return false;
}

static void version_reread(struct core *core, struct op *op)
{
    struct version_read *read = op->request;
    COLUMBA_ASSERT(read->is_before && read->rereads <= VERSION_REREADS_MAX);
    read->durable = core->batch.durable;
    if (op->status.error != COLUMBA_OK || !version_query(core, op, &read->conversation)) {
        write_judge(core, op, MEMBERSHIP_VERSION_UNREAD);
    }
}

static void version_settle(struct core *core, struct op *op, uint64_t stored)
{
    struct version_read *read = op->request;
    const uint64_t cached = version_cache_get(&core->versions, &read->conversation);
    if (cached != 0) {
        write_judge(core, op, cached);
    } else if (!version_is_in_doubt(core, read)) {
        write_judge(core, op, stored);
    } else if (read->rereads < VERSION_REREADS_MAX && core->mode == NODE_SERVING &&
               batch_has_room(&core->batch)) {
        read->rereads++;
        batch_wait_op(&core->batch, op, version_reread);
    } else {
        write_judge(core, op, MEMBERSHIP_VERSION_UNREAD);
    }
}

static void version_read_done(struct core *core, struct op *op, const struct event *event)
{
    const struct version_read *read = op->request;
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    uint64_t version = event->read_done.error == COLUMBA_OK ? 0 : MEMBERSHIP_VERSION_UNREAD;
    packed_reader_init(&reader, event->read_done.packed);
    if (event->read_done.error == COLUMBA_OK && packed_reader_next(&reader, &row) &&
        row_find(row.row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell) && cell.value.size == 8) {
        version = bytes_get_u64_be(cell.value.data);
        version_cache_put(&core->versions, &core->last_writes, &read->conversation, version,
                          read->durable);
    }
    if (read->is_before) {
        version_settle(core, op, version);
        return;
    }
    struct answer_to to = read->to;
    const bool was_stored = read->was_stored;
    op_end(core, op);
    version_answer(core, &to, version, was_stored);
}

/* False: no room. */
static bool version_read_before(struct core *core, const struct message_write *write,
                                const struct answer_to *to)
{
    COLUMBA_ASSERT(write->membership_version != 0); /* else there is nothing to judge it by */
    struct op *op = op_begin(core);
    struct version_read *read = op == NULL ? NULL : op_allocate(op, sizeof(*read));
    if (read != NULL) {
        *read = (struct version_read){.conversation = write->partition,
                                      .to = *to,
                                      .durable = core->batch.durable,
                                      .write = *write,
                                      .is_before = true};
        op->request = read;
        op->read_done = version_read_done;
        if (op_keep(op, write->packed, &read->write.packed) &&
            version_query(core, op, &write->partition)) {
            return true;
        }
    }
    if (op != NULL) {
        op_end(core, op);
    }
    return false;
}

/* A message is looked for in five large tables, one after the other: so they answer together. */
static void message_expect(struct core *core, const struct message_write *write)
{
    recent_expect(&core->recent, &write->partition, &write->outbox_message);
    outbox_expect(&core->outbox, &write->outbox_message);
    version_cache_expect(&core->versions, &write->partition);
    history_cache_prefetch_bucket(&core->history_cache, &write->partition, TABLE_MESSAGE);
    prefetch(dead_runs_place(&core->dead_runs, &write->partition));
}

void replica_write(struct core *core, const struct message_write *write, const struct answer_to *to)
{
    struct message_write rows_alone;
    if (hint_entry_is_crowded_out(write, &core->outbox)) {
        rows_alone = *write;
        rows_alone.has_outbox = false;
        write = &rows_alone;
    }
    if (write->has_outbox) {
        message_expect(core, write);
    }
    struct partition partition =
        partition_of(&core->cluster, write->partition_kind, &write->partition);
    enum columba_error error = write_check(core, write, &partition, false);
    const bool is_wanted = ingest_is_open(&core->ingest) ? write->is_hint : write->is_repair;
    if (error == COLUMBA_OK && core->is_rebuilding && !is_wanted) {
        error = ERR_UNAVAILABLE; /* it comes as a hint */
    }
    if (error == COLUMBA_OK && write->membership_version != 0) {
        uint64_t version = version_cache_get(&core->versions, &write->partition);
        if (version == 0 && version_read_before(core, write, to)) {
            return;
        }
        if (version == 0) {
            error = ERR_OVERLOADED;
        } else if (write_is_stale(write, version)) {
            error = ERR_STALE_MEMBERS;
        }
    }
    if (error != COLUMBA_OK) {
        write_refuse(core, to, error);
        return;
    }
    write_take(core, write, partition.token, to);
}

static void version_read(struct core *core, const struct waiter *waiter)
{
    COLUMBA_ASSERT(waiter->wants_version);
    struct op *op = op_begin(core);
    struct version_read *read = op == NULL ? NULL : op_allocate(op, sizeof(*read));
    if (read != NULL) {
        *read = (struct version_read){.conversation = waiter->conversation,
                                      .to = waiter->to,
                                      .durable = core->batch.durable,
                                      .was_stored = waiter->was_stored};
        op->request = read;
        op->read_done = version_read_done;
        if (version_query(core, op, &waiter->conversation)) {
            return;
        }
    }
    if (op != NULL) {
        op_end(core, op);
    }
    version_answer(core, &waiter->to, MEMBERSHIP_VERSION_UNREAD, waiter->was_stored);
}

void replica_write_committed(struct core *core, const struct waiter *waiter,
                             enum columba_error error)
{
    COLUMBA_ASSERT(waiter->kind == WAITER_WRITE);
    if (waiter->is_conflict) {
        write_refuse(core, &waiter->to, ERR_ID_CONFLICT);
        return;
    }
    /* What a failed commit wrote may be found on the disk at the next start. */
    struct message_written written = {.error = error == COLUMBA_OK ? error : ERR_OUTCOME_UNKNOWN,
                                      .was_stored = waiter->was_stored,
                                      .newer_stamp = waiter->newer_stamp};
    if (error == COLUMBA_OK && waiter->wants_version) {
        written.membership_version = version_cache_get(&core->versions, &waiter->conversation);
        if (written.membership_version == 0) {
            version_read(core, waiter);
            return;
        }
    }
    answer_written(core, &waiter->to, &written);
}
