#include "node/core/coordinator/sync/first_load.h"

#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

/* A packed row with one empty cell. */
constexpr size_t NOTE_BYTES = 64;

struct noting {
    struct load_note note;
    void *request; /* the operation's, for which this stands in meanwhile */
};

static uint64_t note_hash(const struct core *core, const struct load_note *note)
{
    const struct id pair[] = {note->user, note->device};
    return XXH3_64bits_withSeed(pair, sizeof(pair), core->config.seed);
}

static size_t slot_count(const struct core *core)
{
    return 2 * (size_t)core->sessions.bucket_count;
}

static bool is_noted(const struct core *core, const struct load_note *note)
{
    const struct session *session = session_find(&core->sessions, &note->user, &note->device);
    if (session != nullptr && session->is_known && !session->must_store) {
        return true;
    }
    const uint64_t hash = note_hash(core, note);
    const uint64_t *loaded = core->sessions.loaded;
    return loaded != nullptr && loaded[hash % slot_count(core)] == hash;
}

/* Without memory, the next load writes again. */
static void note_remember(struct core *core, const struct load_note *note)
{
    struct sessions *sessions = &core->sessions;
    if (sessions->loaded == nullptr) {
        sessions->loaded = memory_allocate_zero(core->memory, slot_count(core) * sizeof(uint64_t));
    }
    if (sessions->loaded != nullptr) {
        const uint64_t hash = note_hash(core, note);
        sessions->loaded[hash % slot_count(core)] = hash;
    }
}

static void note_written(struct core *core, struct op *op)
{
    const struct noting *noting = op->request;
    op->request = noting->request;
    if (op->status.error != COLUMBA_OK) {
        op->status.outcome_unknown = false; /* the client has asked only to read */
        op_finish(core, op);
        return;
    }
    if (!level_is_weak(level_for_loading(core, op, &noting->note.user))) {
        note_remember(core, &noting->note);
    }
    noting->note.next(core, op);
}

void first_load_note(struct core *core, struct op *op, struct load_note note)
{
    if (id_is_zero(&note.user) || id_is_zero(&note.device) || is_noted(core, &note)) {
        note.next(core, op);
        return;
    }
    struct noting *noting = op_allocate(op, sizeof(*noting));
    if (noting == nullptr) {
        op_refuse(core, op, ERR_NO_MEMORY, nullptr);
        return;
    }
    *noting = (struct noting){.note = note, .request = op->request};
    op->request = noting;

    uint8_t cells[NOTE_BYTES];
    uint8_t bytes[NOTE_BYTES];
    struct row_writer row;
    row_writer_init(&row, cells, sizeof(cells));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_POSITION_NAME,
                                         .timestamp = hlc_of_unix_ms(core->unix_ms)});
    struct writer packed = writer_of(bytes, sizeof(bytes));
    packed_row_write(&packed,
                     &(struct packed_row){.table = TABLE_POSITION,
                                          .clustering = slice_of(note.device.bytes, ID_BYTES),
                                          .row = row_writer_done(&row)});
    COLUMBA_ASSERT(!row.writer.failed && !packed.failed);
    const struct partition user = partition_user(&core->cluster, &note.user);
    op->reserve = core->disk_is_full ? RESERVE_FOR_READS : RESERVE_NONE;
    write_start(core, op, &user, &(struct message_write){.packed = writer_done(&packed)},
                level_for_loading(core, op, &note.user), note_written);
}

/* The other half allows for the clocks, and for the time until the device's row is written. */
bool first_load_is_covered(const struct core *core, uint64_t loaded_ms)
{
    const uint64_t kept_ms = MIN(core->config.log_kept_min_ms, core->config.log_retention_ms);
    return loaded_ms >= core->unix_ms || core->unix_ms - loaded_ms < kept_ms / 2;
}
