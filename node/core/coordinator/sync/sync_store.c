/*
 * A device's row: read when its session begins here, written when it has moved and when it goes; in
 * the same way one for each channel that it was told of. Of several positions the latest win, which
 * is what their first bytes say.
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "base/hlc.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/suspension.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

#define CONFIRMED_MAX_BYTES (8u + REPLICAS_MAX * POSITION_BYTES + 8u)
/* Beside the values: what packing a row of so few cells takes. */
#define ROW_BYTES 256u
_Static_assert(FOLLOWED_MAX + 1u <= WRITE_MAX_ROWS &&
                   (FOLLOWED_MAX + 2u) * (CONFIRMED_MAX_BYTES + ROW_BYTES) + NAME_MAX_BYTES <=
                       WRITE_MAX_BYTES,
               "where a device is, in all channels that it follows, fits a write");

struct session *sync_session(struct core *core, const struct op *op)
{
    const struct sync *sync = op->request;
    struct session *session = session_find(&core->sessions, &sync->user, &sync->device);
    bool is_its = session != NULL && session->number == sync->number &&
                  op_find_running(core, session->asking) == op;
    return is_its ? session : NULL;
}

/* ---- read ---- */

/* Rows go whole, so it does not matter how far into one the device is. */
static bool is_behind(const struct session_position *told, const struct session_position *known)
{
    return told->incarnation == known->incarnation && told->sequence < known->sequence;
}

/* A device that comes without positions is where it confirmed to be; one that is new has nothing of
 * what came before. True: it brought its own, and what lies behind them may be gone: it had
 * confirmed more, or nobody knows it. Each event is in the logs of a quorum, so a quorum of logs
 * that it is not behind in has all of it.
 *
 * A session that began without a cursor is behind nothing: what the device confirmed in one before
 * may have been written down only after this one had been told where to begin, and it has all that.
 */
static bool positions_take(struct core *core, struct session *session, const struct sync *sync,
                           struct slice confirmed)
{
    unsigned behind = 0;
    const unsigned all = (1u << session->log.position_count) - 1;
    for (unsigned i = 0; i < session->log.position_count; i++) {
        struct session_position known = {.sequence = confirmed.size == 0 ? UINT64_MAX : 0};
        position_confirmed(confirmed, position_host(&core->cluster, &session->log, i), &known);
        if (!sync->has_cursor) {
            session->positions[i] = known;
        } else if (confirmed.size > 0 && is_behind(&session->positions[i], &known)) {
            behind |= 1u << i;
        }
    }
    bool is_old = behind != 0 && !sync->was_placed &&
                  !position_are_quorum(&core->cluster, &session->log, (uint16_t)(all & ~behind));
    return sync->has_cursor && (confirmed.size == 0 || is_old);
}

static bool has_everything(const struct session *session)
{
    return session->is_complete && !session->is_behind;
}

static uint64_t gap_begin_ms(const struct session *session)
{
    const uint64_t complete_ms = session->caught_up_ms;
    return complete_ms > SYNC_GAP_MARGIN_MS ? complete_ms - SYNC_GAP_MARGIN_MS : 0;
}

void sync_gap_find(const struct core *core, struct session *session)
{
    uint64_t kept_ms = session->caught_up_ms + core->config.log_retention_ms;
    if (has_everything(session)) {
        session->caught_up_ms = core->unix_ms;
    } else if (session->caught_up_ms != 0 && core->unix_ms > kept_ms) {
        /* One that it may not have heard of yet stays as long as it was. */
        session->gap_since_ms = session->has_gap ? session->gap_since_ms : gap_begin_ms(session);
        session->has_gap = true;
        session->caught_up_ms = core->unix_ms;
    }
}

/* Why the user may have no session; COLUMBA_OK: they may. An erasure counts as the unlinking of
 * every device, so that a device stops and removes its copy. */
static enum columba_error user_refusal(struct slice rows)
{
    struct packed_reader reader;
    struct packed_row row;
    enum columba_error error = COLUMBA_OK;
    packed_reader_init(&reader, rows);
    while (packed_reader_next(&reader, &row)) {
        if (row_marks_erased_user(row.clustering.data, row.row)) {
            return ERR_UNLINKED;
        }
        if (suspension_has_clustering(row.clustering.data) && suspension_is_set(row.row)) {
            error = ERR_SUSPENDED;
        }
    }
    return error;
}

static bool device_find(struct slice rows, const struct id *device, struct device_row *out_row)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, rows);
    while (packed_reader_next(&reader, &row)) {
        if (slice_equal(row.clustering, slice_of(device->bytes, ID_BYTES))) {
            return device_row_show(&row, out_row);
        }
    }
    return false;
}

static void device_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op); /* what a later question knows stays */
    struct device_row row = {.seen_ms = 0};
    if (op->status.error == COLUMBA_OK && session != NULL) {
        op->status.error = user_refusal(op->read->packed);
        bool is_there = device_find(op->read->packed, &sync->device, &row);
        bool is_linked = is_there && device_is_linked(&row);
        if (row.unlinked_ms != 0) {
            op->status = (struct message_status){.error = ERR_UNLINKED};
        }
        session->has_gap =
            positions_take(core, session, sync, is_linked ? row.confirmed : slice_of(NULL, 0));
        session->gap_since_ms = 0;
        session->caught_up_ms = is_linked ? row.caught_up_ms : core->unix_ms;
        session->must_store = !is_linked;
        session->had_cursor = sync->has_cursor;
        if (row.seen_ms > core->unix_ms) {
            session->stores_due = SESSION_STORES_TO_WIN;
        }
    }
    sync->stored(core, op);
}

static void device_ask(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    uint8_t keys[3][1 + ID_BYTES] = {{ID_BYTES}, {ID_BYTES}, {ID_BYTES}}; /* a suspension: zero */
    const uint32_t key_count = id_compare(&sync->device, &erased_user_device) > 0 ? 3 : 2;
    memcpy(keys[1] + 1, erased_user_device.bytes, ID_BYTES);
    memcpy(keys[2] + 1, sync->device.bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_POSITION,
                                 .keys = slice_of(keys, key_count * sizeof(keys[0])),
                                 .limit_rows = key_count,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition user = partition_user(&core->cluster, &sync->user);
    read_start(core, op, &user, &query, cluster_device_level(&core->cluster, &sync->user),
               device_read);
}

/* An unlinking that has passed by before the session was there is found when it is durable. */
void sync_device_load(struct core *core, struct op *op, op_next *done)
{
    struct sync *sync = op->request;
    sync->stored = done;
    if (core->sessions.unlink_batch <= core->batch.durable) {
        device_ask(core, op);
    } else if (core->mode == NODE_SERVING && batch_has_room(&core->batch)) {
        batch_wait_op(&core->batch, op, device_ask);
    } else {
        op->status = (struct message_status){.error = ERR_OVERLOADED};
        done(core, op);
    }
}

static void first_load_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct device_row row = {.seen_ms = 0};
    if (op->status.error == COLUMBA_OK) {
        const struct packed_row packed = {.clustering = slice_of(sync->device.bytes, ID_BYTES),
                                          .row = read_first_row(op)};
        (void)device_row_show(&packed, &row);
    }
    if (device_is_linked(&row)) {
        /* Another attempt has placed the device meanwhile, and the retry continues from there. */
        op->status = (struct message_status){.error = ERR_OVERLOADED};
    } else if (row.loaded_ms != 0 && (sync->loaded_ms == 0 || row.loaded_ms < sync->loaded_ms)) {
        sync->loaded_ms = row.loaded_ms;
    }
    sync->stored(core, op);
}

void sync_first_load_find(struct core *core, struct op *op, op_next *done)
{
    struct sync *sync = op->request;
    sync->stored = done;
    read_user_row(core, op, &sync->user, TABLE_POSITION, &sync->device,
                  cluster_device_level(&core->cluster, &sync->user), first_load_read);
}

/* ---- written ---- */

/* `follow`: NULL: the log is the user's. */
static struct slice confirmed_make(struct core *core, const struct session_log *log,
                                   const struct follow *follow, uint8_t *buffer)
{
    COLUMBA_ASSERT(log->position_count <= REPLICAS_MAX);
    const bool is_done = follow != NULL && follow->is_done;
    struct writer writer = writer_of(buffer, CONFIRMED_MAX_BYTES);
    writer_u64(&writer, hlc_next(&core->hlc, core->unix_ms));
    for (unsigned i = 0; i < log->position_count; i++) {
        const struct session_position *position = &log->positions[i];
        writer_id(&writer, position_host(&core->cluster, log, i));
        writer_u64(&writer, position->incarnation);
        writer_u64(&writer, is_done ? SESSION_POSITION_DONE : position->sequence);
        writer_u32(&writer, position->skip);
    }
    if (follow != NULL && !is_done) {
        writer_u64(&writer, follow->from);
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static struct slice seen_make(const struct session *session, uint64_t seen_ms,
                              enum device_presence presence, uint8_t buffer[DEVICE_SEEN_BYTES])
{
    struct writer writer = writer_of(buffer, DEVICE_SEEN_BYTES);
    writer_u64(&writer, seen_ms);
    writer_u64(&writer, session->number);
    writer_u8(&writer, (uint8_t)presence);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static struct slice row_make(struct core *core, const struct session *session, struct slice name,
                             bool is_there, uint8_t *buffer, size_t size)
{
    uint8_t confirmed[CONFIRMED_MAX_BYTES];
    uint8_t seen[DEVICE_SEEN_BYTES];
    uint8_t caught_up[8];
    const enum device_presence presence = is_there ? DEVICE_IS_THERE : DEVICE_HAS_GONE;
    struct row_writer row;
    row_writer_init(&row, buffer, size);
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_POSITION_CONFIRMED,
                                   .value = confirmed_make(core, &session->log, NULL, confirmed)});
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_POSITION_SEEN,
                                   .value = seen_make(session, core->unix_ms, presence, seen)});
    if (name.size > 0) {
        row_writer_cell(&row, &(struct cell){.column = COLUMN_POSITION_NAME, .value = name});
    }
    /* One that is new lacks nothing either; it may never be stored again. */
    bool is_caught_up = has_everything(session) || (session->must_store && is_there);
    if (is_caught_up) {
        /* A gap after its first load must be found again if the response is lost. */
        const bool has_load_gap = session->must_store && session->has_gap && !session->had_cursor;
        bytes_put_u64_be(caught_up, has_load_gap ? DEVICE_NEVER_CAUGHT_UP_MS : core->unix_ms);
        row_writer_cell(&row, &(struct cell){.column = COLUMN_POSITION_CAUGHT_UP,
                                             .value = slice_of(caught_up, sizeof(caught_up))});
    }
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

static void channel_pack(struct core *core, const struct session *session,
                         const struct follow *follow, struct writer *packed)
{
    COLUMBA_ASSERT(follow->session == session);
    uint8_t clustering[2 * ID_BYTES];
    uint8_t confirmed[CONFIRMED_MAX_BYTES];
    uint8_t buffer[CONFIRMED_MAX_BYTES + ROW_BYTES];
    struct row_writer row;
    memcpy(clustering, follow->log.owner.bytes, ID_BYTES);
    memcpy(clustering + ID_BYTES, session->device.bytes, ID_BYTES);
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_FOLLOWED_CONFIRMED,
                                   .value = confirmed_make(core, &follow->log, follow, confirmed)});
    COLUMBA_ASSERT(!row.writer.failed);
    packed_row_write(packed, &(struct packed_row){.table = TABLE_FOLLOWED,
                                                  .clustering = slice_of(clustering, 2 * ID_BYTES),
                                                  .row = row_writer_done(&row)});
}

/* How many rows they take, and whether they are written, or taken to be. */
static uint32_t channels_pack(struct core *core, struct session *session, struct writer *packed)
{
    uint32_t count = 0;
    list_for_each(at, &session->follows)
    {
        struct follow *follow = container_of(at, struct follow, in_session);
        if (follow->has_moved && packed != NULL) {
            channel_pack(core, session, follow, packed);
        }
        count += follow->has_moved ? 1 : 0;
        follow->has_moved = follow->has_moved && packed == NULL;
    }
    return count;
}

static void rows_write(struct core *core, struct op *op, const struct session *session,
                       const struct message_write *write, op_next *done)
{
    struct partition user = partition_user(&core->cluster, &session->user);
    op->reserve = core->disk_is_full ? RESERVE_FOR_READS : RESERVE_NONE;
    write_start(core, op, &user, write, cluster_device_level(&core->cluster, &session->user), done);
}

void sync_device_store(struct core *core, struct op *op, struct session *session, bool is_there,
                       op_next *done)
{
    const struct sync *sync = op->request;
    struct slice name = sync->name;
    size_t size = CONFIRMED_MAX_BYTES + ROW_BYTES + name.size;
    size_t room = size + ROW_BYTES +
                  channels_pack(core, session, NULL) * (size_t)(CONFIRMED_MAX_BYTES + ROW_BYTES);
    uint8_t *row = effects_allocate(&core->effects, size);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    struct message_write write = {.packed = slice_of(NULL, 0)};
    if (row != NULL && buffer != NULL) {
        struct writer packed = writer_of(buffer, room);
        packed_row_write(&packed, &(struct packed_row){
                                      .table = TABLE_POSITION,
                                      .clustering = slice_of(session->device.bytes, ID_BYTES),
                                      .row = row_make(core, session, name, is_there, row, size)});
        (void)channels_pack(core, session, &packed);
        COLUMBA_ASSERT(!packed.failed);
        write.packed = writer_done(&packed);
    }
    if (write.packed.size == 0) {
        op->status.error = ERR_NO_MEMORY;
        done(core, op);
        return;
    }
    session->stored_ms = core->now_ms;
    session->has_moved = false;
    session->stored_unix_ms = core->unix_ms;
    if (session->stores_due > 0) {
        session->stores_due--;
    }
    rows_write(core, op, session, &write, done);
}

/* The device may have closed its session on a node with a slower clock, and that write must win.
 * This session's own last write must lose. */
static uint64_t lapse_time_ms(const struct session *session)
{
    return session->heard_unix_ms > session->stored_unix_ms + CLOCK_WRONG_MS
               ? session->heard_unix_ms - CLOCK_WRONG_MS
               : session->stored_unix_ms;
}

/* The positions stay as they are, because the device has not confirmed the last response. */
void sync_lapse_store(struct core *core, struct session *session, enum device_presence presence)
{
    COLUMBA_ASSERT(presence != DEVICE_IS_THERE);
    if (session->stored_unix_ms == 0 || session->is_abandoned) {
        return;
    }
    uint8_t *buffer = effects_allocate(&core->effects, 2 * ROW_BYTES);
    struct op *op = buffer == NULL ? NULL : op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    uint8_t seen[DEVICE_SEEN_BYTES];
    uint8_t cells[ROW_BYTES];
    const struct slice value = seen_make(session, lapse_time_ms(session), presence, seen);
    struct row_writer row;
    row_writer_init(&row, cells, sizeof(cells));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_POSITION_SEEN, .value = value});
    struct writer packed = writer_of(buffer, 2 * ROW_BYTES);
    packed_row_write(&packed,
                     &(struct packed_row){.table = TABLE_POSITION,
                                          .clustering = slice_of(session->device.bytes, ID_BYTES),
                                          .row = row_writer_done(&row)});
    COLUMBA_ASSERT(!row.writer.failed && !packed.failed);
    session->stored_ms = 0; /* a device that returns writes its row at once */
    rows_write(core, op, session, &(struct message_write){.packed = writer_done(&packed)}, op_end);
}
