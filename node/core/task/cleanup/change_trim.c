#include "node/core/task/cleanup/change_trim.h"

#include "node/core/state.h"

#define TRIM_INTERVAL_MS 1000u
/* Per commit: more than a busy node appends in one. */
#define TRIM_ENTRIES_MAX 4096u
/* A node that was down for long lets consumers read the rest of its log first. */
#define START_GRACE_MS 600000u

static void trim_read(struct core *core, struct op *op);

static void trim_end(struct core *core, struct op *op)
{
    core->capture.is_trimming = false;
    core->capture.trim_due_ms = core->now_ms + TRIM_INTERVAL_MS;
    op_end(core, op);
}

/* An entry dated far ahead, by a clock that was wrong, must not hold up the entries behind it. */
static bool entry_has_expired(const struct core *core, const struct change_entry *entry)
{
    const uint64_t retention_ms = core->config.change_retention_ms;
    return entry->unix_ms + retention_ms <= core->unix_ms ||
           entry->unix_ms > core->unix_ms + retention_ms;
}

static bool floor_raise(struct core *core, uint64_t floor)
{
    if (core->config.change_retention_ms == 0 || floor <= core->capture.floor) {
        return true;
    }
    const struct key_bytes key = change_floor_key();
    uint8_t *buffer = effects_allocate(&core->effects, CHANGE_FLOOR_BYTES);
    if (buffer == NULL ||
        !batch_write(core, EFFECT_PUT, key_slice(&key), change_floor_encode(floor, buffer))) {
        return false;
    }
    core->capture.floor = floor;
    return true;
}

/* True if every entry was removed. */
static bool entries_remove(struct core *core, struct slice entries)
{
    struct effect_node **before = core->effects.last_next;
    struct reader reader = reader_of(entries);
    struct change_entry entry;
    uint64_t floor = 0;
    bool is_removed = true;
    while (is_removed && change_entry_next(&reader, &entry)) {
        const struct key_bytes key = local_sequence_key(LOCAL_CHANGES, entry.sequence);
        is_removed = entry_has_expired(core, &entry) &&
                     batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
        floor = is_removed ? entry.sequence + 1 : floor;
    }
    if (floor == 0 || !floor_raise(core, floor)) {
        effects_cut(&core->effects, before);
        return false;
    }
    core->capture.trimmed = floor;
    return is_removed;
}

static void trim_read_done(struct core *core, struct op *op, const struct event *event)
{
    const bool is_read = event->read_done.error == COLUMBA_OK && core->mode == NODE_SERVING;
    if (is_read && entries_remove(core, event->read_done.packed) && event->read_done.more &&
        batch_has_room(&core->batch)) {
        batch_wait_op(&core->batch, op, trim_read);
        return;
    }
    if (is_read && event->read_done.row_count == 0 && core->config.change_retention_ms == 0) {
        core->capture.trimmed = core->capture.next;
    }
    trim_end(core, op);
}

static void trim_read(struct core *core, struct op *op)
{
    const struct key_bytes begin = local_sequence_key(LOCAL_CHANGES, core->capture.trimmed);
    const struct key_bytes end = local_sequence_key(LOCAL_CHANGES, UINT64_MAX);
    /* A round's first read only finds out whether anything has expired. */
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = op->read_done == NULL ? 1 : TRIM_ENTRIES_MAX,
                                     .limit_bytes = PAGE_MAX_BYTES};
    op->read_done = trim_read_done;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        trim_end(core, op);
    }
}

void change_trim_tick(struct core *core)
{
    struct change_capture *capture = &core->capture;
    const uint64_t retention_ms = core->config.change_retention_ms;
    const uint64_t grace_ms = retention_ms < START_GRACE_MS ? retention_ms : START_GRACE_MS;
    if (capture->trimmed == capture->next || capture->is_trimming ||
        core->now_ms < capture->trim_due_ms || core->now_ms < core->started_ms + grace_ms ||
        clock_known_ms(core) == 0) {
        return;
    }
    /* A clock that has just jumped would empty the log. A shorter retention cannot wait for it. */
    if (retention_ms > CLOCK_SETTLES_MS && !clock_has_settled(core)) {
        return;
    }
    struct op *op = op_begin_coordinated(core);
    if (op != NULL) {
        capture->is_trimming = true;
        trim_read(core, op);
    }
}
