#include "node/core/task/cleanup/trim.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/sync/position.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/log/log_rows.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

/* Between two users at the start of a round: a million of them take a day. */
#define TRIM_STEP_MS 90u
#define TRIM_ROWS 256u
#define TRIM_BYTES (64u * KIB)
/* The pace doubles after each period, up to 200 quorum reads a second. */
#define PERIODS_PER_RETENTION 32u
#define DOUBLINGS_MAX 4u
/* A late round reads pages this many times as large, to outrun the busiest node's writes. */
#define LATE_PAGES 4u

struct trim_row {
    uint64_t sequence;
    uint64_t unix_ms; /* 0: not known */
};

/* A user's first rows behind trim.after. */
struct trimming {
    struct id user;
    bool is_channel;       /* whose followers' places nobody knows all of: its rows go by age */
    bool is_cut;           /* a limit ended the page, of rows or of bytes: the user may have more */
    uint64_t newest_id_ms; /* of the events in rows without a time */
    uint32_t count;
    struct trim_row rows[LATE_PAGES * TRIM_ROWS];
    struct reader rest; /* of the page: the following users' rows */
    bool has_more;      /* behind the page */
};

static void trim_end(struct core *core, struct op *op, uint32_t pause_ms)
{
    COLUMBA_ASSERT(core->trim.is_running);
    op_end(core, op);
    core->trim.is_running = false;
    core->trim.due_ms = core->now_ms + pause_ms;
}

/* ---- what may go ---- */

/* A quarter more than what devices are promised: whoever tells them of a gap has another clock. */
static bool is_long_ago(const struct core *core, uint64_t unix_ms)
{
    uint64_t kept_ms = core->config.log_retention_ms + core->config.log_retention_ms / 4;
    return clock_has_settled(core) && core->unix_ms > unix_ms + kept_ms;
}

static bool is_given_up(const struct core *core, const struct device_row *device)
{
    return is_long_ago(core, device->seen_ms);
}

/* Up to where every device has confirmed this log. */
static uint64_t confirmed_by_all(struct core *core, const struct op *op, const struct id *user)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct partition partition = partition_user(&core->cluster, user);
    int own = partition_position(&core->cluster, &partition, core->config.self);
    uint64_t up_to = UINT64_MAX;
    struct packed_reader reader;
    struct packed_row packed;
    struct device_row device;
    if (own < 0 || op->read->more) {
        return 0;
    }
    const struct id *host = &core->cluster.topology->nodes[partition.replicas->node[own]].host_id;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &packed)) {
        if (!device_row_show(&packed, &device) || !device_is_linked(&device) ||
            is_given_up(core, &device)) {
            continue;
        }
        struct session_position position = {.sequence = 0};
        position_confirmed(device.confirmed, host, &position);
        bool is_here = position.incarnation == core->config.log_incarnation;
        uint64_t its = is_here ? position.sequence : 0;
        up_to = its < up_to ? its : up_to;
    }
    return up_to;
}

static bool may_go(const struct core *core, const struct trim_row *row, uint64_t confirmed)
{
    /* A device that has loaded its inbox may be about to sync for the first time. A time that lies
     * far ahead must not keep a row. */
    const uint64_t kept_ms = core->config.log_kept_min_ms;
    const bool is_young =
        row->unix_ms + kept_ms > core->unix_ms && row->unix_ms < core->unix_ms + kept_ms;
    return (row->sequence <= confirmed && !is_young) ||
           (row->unix_ms != 0 && is_long_ago(core, row->unix_ms));
}

/* Rounds have missed it for a quarter of the retention, as when restarts keep cutting them short.
 */
static bool is_overdue(const struct core *core, const struct trim_row *row)
{
    return row->unix_ms != 0 && is_long_ago(core, row->unix_ms + core->config.log_retention_ms / 4);
}

static uint32_t rows_remove(struct core *core, const struct trimming *trimming, uint64_t confirmed)
{
    COLUMBA_ASSERT(trimming->count > 0 && id_equal(&trimming->user, &core->trim.user));
    uint32_t gone = 0;
    while (gone < trimming->count && may_go(core, &trimming->rows[gone], confirmed)) {
        struct key_bytes key =
            local_log_key(core->trim.token, &trimming->user, trimming->rows[gone].sequence);
        if (!batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0))) {
            break;
        }
        gone++;
    }
    core->counters.log_rows_trimmed += gone;
    /* The first that stays keeps all behind it: then the next user's. */
    if (trimming->is_cut && gone == trimming->count) {
        core->trim.after = trimming->rows[gone - 1].sequence;
    }
    return gone;
}

/* ---- which rows there are ---- */

static void ids_note(struct trimming *trimming, struct slice row)
{
    struct slice events;
    const size_t size = log_row_events(row, &events) ? events.size : 0;
    for (size_t end = LOG_EVENT_BYTES; end <= size; end += LOG_EVENT_BYTES) {
        struct id id;
        memcpy(id.bytes, events.data + end - ID_BYTES, ID_BYTES);
        const uint64_t its_ms = message_id_unix_ms(&id);
        trimming->newest_id_ms = its_ms > trimming->newest_id_ms ? its_ms : trimming->newest_id_ms;
    }
}

/* One of which the time is not known is at least as old as the one behind it. A channel's log may
 * have a whole page of them, which no device's word takes away: that is as old as its newest id. */
static void times_complete(struct trimming *trimming)
{
    COLUMBA_ASSERT(trimming->count > 0);
    struct trim_row *last = &trimming->rows[trimming->count - 1];
    if (trimming->is_channel && trimming->is_cut && last->unix_ms == 0) {
        last->unix_ms = trimming->newest_id_ms;
    }
    for (uint32_t i = trimming->count; i > 1; i--) {
        if (trimming->rows[i - 2].unix_ms == 0) {
            trimming->rows[i - 2].unix_ms = trimming->rows[i - 1].unix_ms;
        }
    }
}

/* The page's next user, and its rows. */
static void rows_take(struct trimming *trimming)
{
    COLUMBA_ASSERT(trimming->count == 0);
    struct reader reader = trimming->rest;
    while (reader_left(&reader) > 0) {
        struct slice key = reader_sized(&reader);
        struct slice value = reader_sized(&reader);
        struct trim_row row = {.unix_ms = log_row_unix_ms(value)};
        struct id user;
        if (reader.failed || !local_log_key_decode(key, &user, &row.sequence)) {
            return;
        }
        if (trimming->count == 0) {
            trimming->user = user;
            trimming->is_channel = log_row_is_of_channel(value, &user);
        } else if (!id_equal(&user, &trimming->user)) {
            return;
        }
        if (row.unix_ms == 0) {
            ids_note(trimming, value);
        }
        COLUMBA_ASSERT(trimming->count < LATE_PAGES * TRIM_ROWS);
        trimming->rows[trimming->count++] = row;
        trimming->rest = reader;
    }
}

/* False at the end of the page. */
static bool user_take(struct trimming *trimming)
{
    trimming->count = 0;
    trimming->newest_id_ms = 0;
    rows_take(trimming);
    if (trimming->count == 0) {
        return false;
    }
    trimming->is_cut = trimming->has_more && reader_left(&trimming->rest) == 0;
    times_complete(trimming);
    return true;
}

/* ---- a step ---- */

static void user_pass(struct trim *trim, const struct id *user)
{
    trim->token = token_of_partition(PARTITION_USER, user);
    trim->user = *user;
    trim->after = UINT64_MAX;
}

static void step_end(struct core *core, struct op *op)
{
    struct trim *trim = &core->trim;
    COLUMBA_ASSERT(core->now_ms >= trim->begun_ms);
    const uint64_t period_ms = core->config.log_retention_ms / PERIODS_PER_RETENTION + 1;
    const uint64_t doublings = (core->now_ms - trim->begun_ms) / period_ms;
    trim->is_late |= doublings > DOUBLINGS_MAX;
    trim_end(core, op, TRIM_STEP_MS >> (trim->is_late ? DOUBLINGS_MAX : doublings));
}

/* A user whose rows the page cuts off is left to the next step, which sees more of them. So is
 * one of another keyspace, whose quorum may need more nodes than the one that was read. */
static uint32_t rest_remove(struct core *core, struct trimming *trimming)
{
    uint32_t gone = 0;
    const uint16_t keyspace = id_keyspace(&trimming->user);
    while (user_take(trimming) && !trimming->is_cut && id_keyspace(&trimming->user) == keyspace) {
        user_pass(&core->trim, &trimming->user);
        gone += rows_remove(core, trimming, 0);
    }
    return gone;
}

static void devices_read(struct core *core, struct op *op)
{
    struct trimming *trimming = op->request;
    uint32_t gone = 0;
    if (op->status.error == COLUMBA_OK && core->mode == NODE_SERVING &&
        batch_has_room(&core->batch)) {
        bool is_channel = trimming->is_channel;
        uint64_t confirmed = is_channel ? 0 : confirmed_by_all(core, op, &trimming->user);
        core->trim.is_late |= is_overdue(core, &trimming->rows[0]);
        gone = rows_remove(core, trimming, confirmed);
        gone += rest_remove(core, trimming);
    }
    if (core->trim.is_late && gone > 0) {
        batch_wait_op(&core->batch, op, step_end); /* or removals could pile up on a slow disk */
    } else {
        step_end(core, op);
    }
}

static void round_end(struct core *core, struct op *op)
{
    if (core->trim.wraps) {
        core->trim = (struct trim){
            .begun_ms = core->trim.begun_ms, .is_running = true, .is_late = core->trim.is_late};
        step_end(core, op);
        return;
    }
    trim_end(core, op, core->config.trim_round_ms);
    const uint64_t due_ms = core->trim.due_ms;
    core->trim = (struct trim){.due_ms = due_ms, .begun_ms = due_ms};
}

static void rows_scanned(struct core *core, struct op *op, const struct event *event)
{
    struct trimming *trimming = op->request;
    struct slice page = event->read_done.packed;
    if (event->read_done.error != COLUMBA_OK || (core->trim.is_late && !op_keep(op, page, &page))) {
        trim_end(core, op, core->config.trim_round_ms);
        return;
    }
    trimming->rest = reader_of(page);
    trimming->has_more = event->read_done.more;
    if (!user_take(trimming)) {
        round_end(core, op);
        return;
    }
    if (!core->trim.is_late) {
        trimming->rest = reader_of(slice_of_text("")); /* each user gets a step */
    }
    user_pass(&core->trim, &trimming->user);
    struct partition user = partition_user(&core->cluster, &trimming->user);
    struct message_read query = {
        .table = TABLE_POSITION, .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES};
    read_start(core, op, &user, &query, CONSISTENCY_QUORUM, devices_read);
}

static void trim_begin(struct core *core)
{
    struct trim *trim = &core->trim;
    COLUMBA_ASSERT(!trim->is_running); /* there is one place to go on from */
    struct op *op = op_begin_coordinated(core);
    trim->due_ms = core->now_ms + core->config.trim_round_ms;
    if (op == NULL) {
        return;
    }
    trim->is_running = true;
    struct trimming *trimming = op_allocate(op, sizeof(*trimming));
    struct key_bytes last = local_log_key(trim->token, &trim->user, trim->after);
    COLUMBA_ASSERT(last.size < sizeof(last.bytes));
    last.bytes[last.size++] = 0; /* the first key behind it */
    uint8_t end = LOCAL_LOG + 1;
    const uint32_t pages = trim->is_late ? LATE_PAGES : 1;
    struct read_query scan = {.space = SPACE_LOCAL,
                              .begin = key_slice(&last),
                              .end = slice_of(&end, 1),
                              .limit_rows = pages * TRIM_ROWS,
                              .limit_bytes = pages * TRIM_BYTES};
    op->request = trimming;
    op->read_done = rows_scanned;
    if (trimming == NULL || !effects_read(&core->effects, op_reference(op), &scan)) {
        trim_end(core, op, core->config.trim_round_ms);
    }
}

void trim_tick(struct core *core)
{
    struct trim *trim = &core->trim;
    if (trim->due_ms == 0) {
        const struct core_config *config = &core->config;
        trim->due_ms =
            core->now_ms + (config->trim_first_ms < config->trim_round_ms ? config->trim_first_ms
                                                                          : config->trim_round_ms);
        trim->begun_ms = trim->due_ms;
        trim->token = config->rounds_first_token;
        trim->wraps = trim->token != 0;
    }
    if (!trim->is_running && core->now_ms >= trim->due_ms && core->mode == NODE_SERVING) {
        trim_begin(core);
    }
}

uint64_t trim_next_due_ms(const struct core *core)
{
    if (core->mode != NODE_SERVING) {
        return UINT64_MAX;
    }
    return core->trim.is_running || core->trim.due_ms == 0 ? UINT64_MAX : core->trim.due_ms;
}
