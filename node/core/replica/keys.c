#include "node/core/replica/keys.h"

#include "base/assert.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"
#include "node/store/scan/key_scan.h"
#include "proto/report.h"
#include "proto/tables/table_name.h"

/* Their rows must fit into one batch. */
#define USERS_PER_COMMIT 256u

_Static_assert((int)PARTITIONS_OF_TABLE == LISTING_OF_TABLES &&
                   (int)PARTITIONS_OF_OTHER_TABLES == LISTING_OF_OTHER_TABLES &&
                   (int)PARTITIONS_UNNAMED == LISTING_UNNAMED,
               "a selection is a listing");

struct keys_read {
    struct message_keys_read request;
    struct answer_to to;
    uint32_t events_end; /* user events before it are materialised */
    uint64_t log_end;
};

static void keys_respond(struct core *core, const struct answer_to *to, struct message_keys keys)
{
    struct message *message = effects_message(&core->effects, MESSAGE_KEYS);
    if (message != NULL) {
        message->keys = keys;
        message->keys.incarnation = core->config.log_incarnation;
    }
    mail_answer(core, to, message);
}

static void keys_finish(struct core *core, struct op *op, struct message_keys keys)
{
    const struct keys_read *read = op->request;
    keys.end = read->log_end;
    keys_respond(core, &read->to, keys);
    op_end(core, op);
}

static void keys_fail(struct core *core, struct op *op, enum columba_error error)
{
    keys_finish(core, op, (struct message_keys){.error = error});
}

/* Every part of the stream has the reports. */
static bool key_is_wanted(const struct message_keys_read *request, struct slice key)
{
    struct slice clustering;
    struct report_key report;
    if (!row_key_clustering(key, &clustering)) {
        return false;
    }
    const struct id partition = row_key_partition(key);
    const struct slice id = slice_of(partition.bytes, ID_BYTES);
    if (slice_compare(id, request->begin) >= 0 &&
        (request->end.size == 0 || slice_compare(id, request->end) < 0)) {
        return true;
    }
    return row_key_table(key) == TABLE_WIDE && report_key_decode(&partition, clustering, &report);
}

/* The last entry always stays, because it shows how far the log was read. Without memory all do. */
static struct slice entries_select(struct core *core, const struct message_keys_read *request,
                                   struct slice entries)
{
    const bool has_bounds = request->begin.size + request->end.size > 0;
    if (request->source == KEYS_OF_RANGE || !has_bounds || entries.data == NULL) {
        return entries;
    }
    uint8_t *bytes = effects_allocate(&core->effects, entries.size + 1);
    if (bytes == NULL) {
        return entries;
    }
    struct writer selected = writer_of(bytes, entries.size);
    struct reader reader = reader_of(entries);
    struct change_entry entry;
    for (size_t begin = 0; change_entry_next(&reader, &entry);) {
        const size_t end = entries.size - reader_left(&reader);
        if (end == entries.size || key_is_wanted(request, entry.key)) {
            writer_bytes(&selected, slice_of(entries.data + begin, end - begin));
        }
        begin = end;
    }
    COLUMBA_ASSERT(!selected.failed);
    return reader.failed ? entries : writer_done(&selected);
}

static void keys_scanned(struct core *core, struct op *op, const struct event *event)
{
    const struct keys_read *read = op->request;
    /* Checked after the read, because trimming may have overtaken it. */
    if (read->request.source == KEYS_OF_LOG && read->request.sequence < core->capture.floor) {
        keys_fail(core, op, ERR_POSITION_EXPIRED);
        return;
    }
    const struct slice packed = entries_select(core, &read->request, event->read_done.packed);
    keys_finish(core, op,
                (struct message_keys){.error = event->read_done.error,
                                      .packed = packed,
                                      .more = event->read_done.more});
}

static void keys_scan(struct core *core, struct op *op)
{
    const struct keys_read *read = op->request;
    const struct message_keys_read *request = &read->request;
    const bool is_range = request->source == KEYS_OF_RANGE;
    const bool is_by_table = is_range && (request->selection == PARTITIONS_OF_TABLE ||
                                          request->selection == PARTITIONS_OF_OTHER_TABLES);
    const struct key_bytes begin = local_sequence_key(LOCAL_CHANGES, request->sequence);
    const struct key_bytes end = local_sequence_key(LOCAL_CHANGES, read->log_end);
    const struct read_query query = {.space = is_range ? SPACE_ROWS : SPACE_LOCAL,
                                     .begin = is_range ? request->begin : key_slice(&begin),
                                     .end = is_range ? request->end : key_slice(&end),
                                     .lists_keys = is_range,
                                     .listing = (uint8_t)request->selection,
                                     .uses_index = is_by_table && row_watch_consult(core),
                                     .keys = is_range ? request->table_names : slice_of(NULL, 0),
                                     .tables = request->tables,
                                     .limit_rows = request->limit,
                                     .limit_bytes = PAGE_MAX_BYTES};
    op->read_done = keys_scanned;
    if (op->status.error != COLUMBA_OK) {
        keys_fail(core, op, ERR_SHUTTING_DOWN);
    } else if (request->source == KEYS_OF_LOG_END ||
               (!is_range && request->sequence >= read->log_end) ||
               (is_range && request->selection == PARTITIONS_UNNAMED &&
                name_survey_finds_none(core))) {
        keys_finish(core, op, (struct message_keys){0});
    } else if (!effects_read(&core->effects, op_reference(op), &query)) {
        keys_fail(core, op, ERR_NO_MEMORY);
    }
}

static bool wants_inboxes(const struct message_keys_read *request)
{
    return (request->tables &
            (table_bit(TABLE_INBOX) | table_bit(TABLE_FOLLOWED) | table_bit(TABLE_RECENT))) != 0;
}

static void keys_materialise(struct core *core, struct op *op)
{
    struct keys_read *read = op->request;
    bool is_all = true;
    if (core->mode == NODE_FAILED || !batch_has_room(&core->batch) ||
        (wants_inboxes(&read->request) &&
         !fold_before(core, read->events_end, USERS_PER_COMMIT, &is_all))) {
        keys_fail(core, op, ERR_OVERLOADED);
        return;
    }
    read->log_end = core->capture.next;
    if (is_all && core_is_durable(core, core->batch.open)) {
        keys_scan(core, op);
    } else {
        batch_wait_op(&core->batch, op, is_all ? keys_scan : keys_materialise);
    }
}

static void keys_begin(struct core *core, struct op *op)
{
    struct keys_read *read = op->request;
    if (op->status.error != COLUMBA_OK) {
        keys_fail(core, op, op->status.error);
    } else if (!user_log_is_whole(&core->user_log)) {
        user_log_wait(&core->user_log, op, keys_begin);
    } else {
        read->events_end = core->user_log.tail.events_end;
        keys_materialise(core, op);
    }
}

static bool is_bound(struct slice key)
{
    return key.size >= sizeof(uint64_t) && key.size <= KEY_MAX_BYTES;
}

static enum columba_error range_check(const struct core *core,
                                      const struct message_keys_read *request)
{
    if (request->topology_version != core->cluster.topology->version) {
        return ERR_STALE_TOPOLOGY;
    }
    if (!is_bound(request->begin) || !is_bound(request->end) ||
        slice_compare(request->begin, request->end) >= 0 ||
        request->selection > PARTITIONS_UNNAMED ||
        request->table_names.size > TABLE_NAMES_MAX_BYTES) {
        return ERR_INVALID;
    }
    const struct ring_range range =
        placement_range_at(core->cluster.topology, bytes_get_u64_be(request->begin.data));
    if (!cluster_replicates(&core->cluster, range.replicas, core->config.self) ||
        token_before_key(request->end) > range.up_to) {
        return ERR_NOT_A_REPLICA;
    }
    return core->is_rebuilding ? ERR_UNAVAILABLE : COLUMBA_OK;
}

/* Also sets the sequence at which the log is read. */
static enum columba_error request_resolve(const struct core *core,
                                          struct message_keys_read *request)
{
    if (request->limit == 0 || request->limit > PAGE_MAX_ROWS || request->source < KEYS_OF_RANGE ||
        request->source > KEYS_OF_LOG_END) {
        return ERR_INVALID;
    }
    if (request->source == KEYS_OF_RANGE) {
        return range_check(core, request);
    }
    if (core->config.change_retention_ms == 0) {
        return ERR_CONFIGURATION;
    }
    if (request->source != KEYS_OF_LOG) {
        request->sequence = core->capture.floor;
    } else if (request->incarnation != core->config.log_incarnation) {
        request->sequence = 0;
    }
    return request->sequence > core->capture.next ? ERR_POSITION_EXPIRED : COLUMBA_OK;
}

void replica_keys_read(struct core *core, const struct message_keys_read *request,
                       const struct answer_to *to)
{
    struct keys_read read = {.request = *request, .to = *to};
    const enum columba_error error = request_resolve(core, &read.request);
    struct op *op = error == COLUMBA_OK ? op_begin(core) : NULL;
    if (op == NULL) {
        keys_respond(core, to,
                     (struct message_keys){.error = error == COLUMBA_OK ? ERR_OVERLOADED : error});
        return;
    }
    op->request = op_allocate(op, sizeof(read));
    if (op->request == NULL || !op_keep(op, request->begin, &read.request.begin) ||
        !op_keep(op, request->end, &read.request.end) ||
        !op_keep(op, request->table_names, &read.request.table_names)) {
        op_end(core, op);
        keys_respond(core, to, (struct message_keys){.error = ERR_NO_MEMORY});
        return;
    }
    *(struct keys_read *)op->request = read;
    keys_begin(core, op);
}
