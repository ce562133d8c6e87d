#include "node/core/replica/read.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/rows/row_reads.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/page/cached_read.h"
#include "node/core/replica/page/inbox_page.h"
#include "node/core/replica/page/living_page.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "node/store/scan/fingerprint_scan.h"

/* A read that this node serves. */
struct replica_read {
    struct message_read query;
    uint64_t token;
    uint64_t durable; /* the newest durable batch when the read began */
    struct answer_to to;
    read_respond *respond;
    struct message_rows rows; /* while the covers are read */
};

static void read_refuse(struct core *core, struct op *op, enum columba_error error)
{
    const struct replica_read *read = op->request;
    struct answer_to to = read->to;
    COLUMBA_ASSERT(error != COLUMBA_OK); /* it would pass for an empty page */
    op_end(core, op);
    read->respond(core, &to, &(struct message_rows){.error = error});
}

static void rows_respond(struct core *core, const struct replica_read *read,
                         struct message_rows rows)
{
    COLUMBA_ASSERT(rows.error == COLUMBA_OK); /* else read_refuse */
    COLUMBA_ASSERT(rows.digest.size == 0);    /* it is made here */
    if ((read->query.flags & READ_DIGEST) != 0) {
        const XXH128_canonical_t canonical =
            read_digest(rows.packed, rows.covers, read->query.digest_key);
        uint8_t *digest = effects_allocate(&core->effects, sizeof(canonical.digest));
        if (digest == NULL) {
            read->respond(core, &read->to, &(struct message_rows){.error = ERR_NO_MEMORY});
            return;
        }
        memcpy(digest, canonical.digest, sizeof(canonical.digest));
        rows.digest = slice_of(digest, sizeof(canonical.digest));
        rows.packed = rows.covers = slice_of(NULL, 0);
    }
    if (!id_is_zero(&read->query.fingerprint_key)) {
        rows.fingerprint = fingerprints_get(core, &read->query.partition, read->durable);
    }
    read->respond(core, &read->to, &rows);
}

static void read_reply(struct core *core, struct op *op, struct message_rows rows)
{
    rows_respond(core, op->request, rows);
    op_end(core, op);
}

/* A read of the members precedes a send, which would otherwise read this row again. */
static void version_remember(struct core *core, const struct replica_read *read,
                             struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    if (read->query.table != TABLE_CONVERSATION || !packed_reader_next(&reader, &row)) {
        return;
    }
    if (row.table == TABLE_CONVERSATION) {
        version_cache_put(&core->versions, &core->last_writes, &read->query.partition,
                          row_membership_version(row.row), read->durable);
    }
}

static void wide_reply(struct core *core, struct op *op, struct message_rows rows)
{
    const struct replica_read *read = op->request;
    const struct message_read *query = &read->query;
    if ((query->flags & READ_SCANS_ROWS) == 0) {
        read_reply(core, op, rows);
        return;
    }
    const uint64_t latest = row_watch_latest(&core->row_watch, &query->partition);
    const struct dead_runs_view view = {
        .passes = PASSES_DEAD,
        .unix_ms = query->unix_ms,
        .backwards = (query->flags & READ_BACKWARDS) != 0,
        .kind = (query->flags & READ_AT_ONE) != 0 ? RUN_OF_ROWS_AT_ONE : RUN_OF_ROWS};
    rows.latest = latest == UINT64_MAX ? 0 : latest;
    rows.mark = dead_rows_mark(core, read->durable);
    if (rows.more && dead_runs_are_of(&core->dead_runs, &query->partition) &&
        !op_keep(op, dead_rows_end(core, &query->partition, &view, packed_last_key(rows.packed)),
                 &rows.dead_until)) {
        read_refuse(core, op, ERR_NO_MEMORY);
        return;
    }
    read_reply(core, op, rows);
}

static void covers_received(struct core *core, struct op *op, const struct event *event)
{
    struct replica_read *read = op->request;
    if (event->read_done.error != COLUMBA_OK) {
        read_refuse(core, op, event->read_done.error);
        return;
    }
    read->rows.covers = packed_first_row(event->read_done.packed);
    wide_reply(core, op, read->rows);
}

/* The covers come after the rows, which could otherwise show half of a cover's sweep. */
static void wide_scanned(struct core *core, struct op *op, struct message_rows rows)
{
    struct replica_read *read = op->request;
    const struct row_key key = {
        .token = read->token, .partition = read->query.partition, .table = TABLE_COVER};
    if (!row_watch_may_have_covers(core, &key.partition)) {
        wide_reply(core, op, rows);
        return;
    }
    read->rows = rows;
    op->read_done = covers_received;
    if (!op_keep(op, rows.packed, &read->rows.packed) ||
        !effects_read_row(&core->effects, op_reference(op), &key)) {
        read_refuse(core, op, ERR_NO_MEMORY);
    }
}

static void scan_done(struct core *core, struct op *op, const struct event *event)
{
    if (event->read_done.error != COLUMBA_OK) {
        read_refuse(core, op, event->read_done.error);
        return;
    }
    const struct replica_read *read = op->request;
    COLUMBA_ASSERT(event->read_done.row_count <= read->query.limit_rows);
    version_remember(core, read, event->read_done.packed);
    (read_has_covers(&read->query) ? wide_scanned : read_reply)(
        core, op,
        (struct message_rows){.packed = event->read_done.packed,
                              .row_count = event->read_done.row_count,
                              .more = event->read_done.more});
}

static void clustering_set(struct row_key *key, struct slice clustering)
{
    COLUMBA_ASSERT(clustering.size <= sizeof(key->clustering)); /* read_check */
    key->clustering_size = (uint8_t)clustering.size;
    if (clustering.size > 0) {
        memcpy(key->clustering, clustering.data, clustering.size);
    }
}

/* The last table's end: its clustering bound, or the first key of the table after it. */
static struct key_bytes scan_end(const struct replica_read *read, uint8_t last)
{
    const struct message_read *query = &read->query;
    struct row_key key = {.token = read->token, .partition = query->partition, .table = last};
    if (query->end.size > 0) {
        clustering_set(&key, query->end);
    } else {
        COLUMBA_ASSERT(last < UINT8_MAX);
        key.table = (uint8_t)(last + 1);
    }
    return row_key_encode(&key);
}

/* The query's clusterings as keys; empty: no memory. */
static struct slice read_keys(struct core *core, const struct replica_read *read)
{
    const struct message_read *query = &read->query;
    struct row_key key = {
        .token = read->token, .partition = query->partition, .table = (uint8_t)query->table};
    /* Each grows by the prefix, and was at least its length byte. */
    size_t room = query->keys.size * (1 + KEY_PREFIX_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    struct reader clusterings = reader_of(query->keys);
    struct writer writer = writer_of(buffer, buffer == NULL ? 0 : room);
    while (reader_left(&clusterings) > 0) {
        clustering_set(&key, reader_sized(&clusterings));
        struct key_bytes bytes = row_key_encode(&key);
        writer_sized(&writer, key_slice(&bytes));
    }
    COLUMBA_ASSERT(buffer == NULL || !writer.failed);
    return writer_done(&writer);
}

static void inbox_page_read(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        read_refuse(core, op, op->status.error);
    } else {
        read_reply(core, op, inbox_page_rows(op));
    }
}

static void living_page_read(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        read_refuse(core, op, op->status.error);
    } else {
        read_reply(core, op, living_page_rows(op));
    }
}

static void read_scan(struct core *core, struct op *op)
{
    const struct replica_read *read = op->request;
    const struct message_read *query = &read->query;
    COLUMBA_ASSERT(query->limit_rows > 0 && query->limit_rows <= PAGE_MAX_ROWS); /* read_check */
    if ((query->flags & READ_BY_ACTIVITY) != 0) {
        inbox_page_begin(core, op, read->token, query, inbox_page_read);
        return;
    }
    if (query->passes != PASSES_NOTHING) {
        living_page_begin(core, op, read->token, query, living_page_read);
        return;
    }
    struct row_key key = {
        .token = read->token, .partition = query->partition, .table = (uint8_t)query->table};
    clustering_set(&key, query->begin);
    struct key_bytes begin = row_key_encode(&key);
    uint32_t last = query->table_last == 0 ? query->table : query->table_last;
    struct key_bytes end = scan_end(read, (uint8_t)last);
    struct read_query scan = {.space = SPACE_ROWS,
                              .begin = key_slice(&begin),
                              .end = key_slice(&end),
                              .keys = read_keys(core, read),
                              .backwards = (query->flags & READ_BACKWARDS) != 0,
                              .loads_no_page = (query->flags & READ_CACHED_BY_COORDINATOR) != 0,
                              .unix_ms = query->unix_ms,
                              .limit_rows = query->limit_rows,
                              .limit_bytes = query->limit_bytes};
    op->read_done = scan_done;
    bool has_keys = scan.keys.size > 0 || query->keys.size == 0;
    if (!has_keys || !cached_read(core, op, &scan)) {
        read_refuse(core, op, ERR_NO_MEMORY);
    }
}

/* What was folded is durable, or will never be. */
static void read_folded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        /* This replica stops; others can serve the read. */
        read_refuse(core, op, ERR_SHUTTING_DOWN);
        return;
    }
    read_scan(core, op);
}

/* An inbox is shown only when all that came is in it, durably. */
static void read_fold(struct core *core, struct op *op)
{
    const struct replica_read *read = op->request;
    if (op->status.error != COLUMBA_OK) {
        read_refuse(core, op, op->status.error);
        return;
    }
    if (!user_log_is_whole(&core->user_log)) {
        user_log_wait(&core->user_log, op, read_fold);
        return;
    }
    switch (fold_user(core, &read->query.partition)) {
    case FOLD_DURABLE:
        read_scan(core, op);
        break;
    case FOLD_GATHERED:
        batch_wait_op(&core->batch, op, read_folded);
        break;
    case FOLD_FAILED:
        read_refuse(core, op, ERR_OVERLOADED);
        break;
    }
}

/* As many keys as rows, each of the table's size. */
static bool keys_are_valid(const struct message_read *query)
{
    int size = query->table <= UINT8_MAX ? table_clustering_bytes((uint8_t)query->table) : -1;
    return query->keys.size == 0 || (size > 0 && query->keys.size <= READ_KEYS_MAX_BYTES &&
                                     clusterings_count((uint8_t)query->table, query->keys) > 0);
}

static enum columba_error read_check(const struct core *core, const struct message_read *query,
                                     const struct partition *partition)
{
    enum columba_error error = partition_check(&core->cluster, partition, query->topology_version);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (core->is_rebuilding && (query->flags & READ_FROM_ALL) == 0) {
        return ERR_UNAVAILABLE;
    }
    if ((query->flags & READ_NO_WAIT) != 0 && !user_log_is_whole(&core->user_log)) {
        return ERR_STARTING;
    }
    uint32_t last = query->table_last == 0 ? query->table : query->table_last;
    if (query->table == 0 || last < query->table || last > UINT8_MAX - 1 ||
        query->begin.size > KEY_CLUSTERING_MAX_BYTES ||
        query->end.size > KEY_CLUSTERING_MAX_BYTES || !keys_are_valid(query) ||
        query->limit_rows == 0 || query->limit_rows > PAGE_MAX_ROWS || query->limit_bytes == 0 ||
        query->limit_bytes > PAGE_MAX_BYTES) {
        return ERR_INVALID;
    }
    if (query->passes != PASSES_NOTHING && !living_page_is_askable(query)) {
        return ERR_INVALID;
    }
    bool is_by_activity = (query->flags & READ_BY_ACTIVITY) != 0;
    return !is_by_activity || inbox_page_is_askable(query) ? COLUMBA_OK : ERR_INVALID;
}

/* False: the rows must be read. */
static bool fingerprint_reply(struct core *core, const struct replica_read *read)
{
    const struct message_read *query = &read->query;
    if ((query->flags & READ_DIGEST) == 0 || (query->flags & READ_FINGERPRINT_SUFFICES) == 0) {
        return false;
    }
    const uint64_t fingerprint = fingerprints_get(core, &query->partition, core->batch.durable);
    if (!fingerprint_is_sum(fingerprint)) {
        return false;
    }
    core->counters.fingerprint_hits++;
    read->respond(core, &read->to, &(struct message_rows){.fingerprint = fingerprint});
    return true;
}

/* Previews and devices name one recent message, which needs neither an operation nor a scan. False:
 * this read does. */
static bool cached_message_reply(struct core *core, const struct replica_read *read)
{
    const struct message_read *query = &read->query;
    if (query->table != TABLE_MESSAGE || query->keys.size != 1 + ID_BYTES ||
        query->passes != PASSES_NOTHING || (query->flags & READ_FOLD) != 0) {
        return false;
    }
    struct row_key key = {
        .token = read->token, .partition = query->partition, .table = TABLE_MESSAGE};
    struct slice packed;
    clustering_set(&key, slice_of(query->keys.data + 1, ID_BYTES));
    if (!cached_message_find(core, &key, query->unix_ms, &packed)) {
        return false;
    }
    if (arena_copy(&core->effects.arena, packed, &packed) != 0) {
        return false;
    }
    rows_respond(core, read, (struct message_rows){.packed = packed, .row_count = 1});
    return true;
}

void replica_read_with(struct core *core, const struct message_read *query,
                       const struct answer_to *to, read_respond *respond)
{
    core->counters.replica_reads++;
    struct partition partition =
        partition_of(&core->cluster, query->partition_kind, &query->partition);
    const struct replica_read begun = {.query = *query,
                                       .token = partition.token,
                                       .durable = core->batch.durable,
                                       .to = *to,
                                       .respond = respond};
    enum columba_error error = read_check(core, query, &partition);
    if (error == COLUMBA_OK && !id_is_zero(&query->fingerprint_key)) {
        fingerprints_asked(core, query, partition.token);
        if (fingerprint_reply(core, &begun)) {
            return;
        }
    }
    if (error == COLUMBA_OK && cached_message_reply(core, &begun)) {
        return;
    }
    struct op *op = error == COLUMBA_OK ? op_begin(core) : NULL;
    struct replica_read *read = op == NULL ? NULL : op_allocate(op, sizeof(*read));
    if (read == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        error = error == COLUMBA_OK ? ERR_OVERLOADED : error;
        respond(core, to, &(struct message_rows){.error = error});
        return;
    }
    *read = begun;
    op->request = read;
    if ((query->flags & READ_FOLD) == 0) {
        read_scan(core, op);
        return;
    }
    /* Folding takes several steps: the bounds must outlive this one. */
    if (!op_keep_bounds(op, &read->query)) {
        read_refuse(core, op, ERR_NO_MEMORY);
        return;
    }
    read_fold(core, op);
}

void replica_read(struct core *core, const struct message_read *query, const struct answer_to *to)
{
    replica_read_with(core, query, to, answer_rows);
}
