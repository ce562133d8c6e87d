#include "node/core/task/cleanup/erase_sweep.h"

#include "base/cluster_format.h"
#include "node/core/coordinator/crowd/recount.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/version_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/store/row/erased.h"
#include "node/store/scan/chunk.h"

/* About what a step costs the replicas, however few bytes it has. */
#define STEP_MS 1u
/* What a mutation and its envelope can exceed the row's key and value by. */
#define ROW_SLACK_BYTES 64u

struct step {
    struct erase_sweep *sweep;
    struct key_bytes next; /* once the mutations are written */
    struct slice unswept;  /* likewise */
    struct partition partition;
    struct writer packed;
    uint8_t *scratch;
    struct crowd_key mark; /* the user's reaction whose totals are to be corrected; zero: none */
    struct act removal;
    struct id leaver;
    uint32_t rows;
    uint64_t counts[ERASE_COUNT_KINDS];
};

void erase_sweep_seek(struct erase_sweep *sweep, struct key_bytes begin, struct key_bytes end)
{
    sweep->next = begin;
    sweep->end = end;
    sweep->unswept = slice_of(NULL, 0);
}

void erase_sweep_clear(struct core *core, struct erase_sweep *sweep)
{
    memory_release(core->memory, sweep->chunk);
    sweep->chunk = NULL;
    sweep->unswept = slice_of(NULL, 0);
}

struct op *erase_op_begin(struct core *core, struct erase_sweep *sweep)
{
    COLUMBA_ASSERT(!sweep->is_busy);
    const bool is_held = core->streaming.is_held && sweep->mode != SWEEP_HIDING;
    struct op *op = is_held ? NULL : op_begin_coordinated(core);
    sweep->due_ms = core->now_ms + ERASE_PAUSE_MS;
    if (op != NULL) {
        op->reserve = RESERVE_FOR_REMOVAL;
        sweep->is_busy = true;
    }
    return op;
}

static void sweep_release(const struct core *core, struct erase_sweep *sweep,
                          enum columba_error error)
{
    COLUMBA_ASSERT(sweep->is_busy);
    sweep->is_busy = false;
    sweep->error = error;
    if (error != COLUMBA_OK) { /* another replica may erase the rows during the pause */
        sweep->unswept = slice_of(NULL, 0);
    }
    sweep->due_ms = core->now_ms + (error == COLUMBA_OK ? 0 : ERASE_PAUSE_MS);
}

void erase_op_end(struct core *core, struct op *op, struct erase_sweep *sweep,
                  enum columba_error error)
{
    sweep_release(core, sweep, error);
    op_end(core, op);
}

static void sweep_pace(const struct core *core, struct erase_sweep *sweep)
{
    const uint64_t rate = background_rate(core, BACKGROUND_ERASURE, sweep->bytes_per_s);
    if (rate > 0) {
        pacer_move(&sweep->pacer, sweep->due_ms);
        pacer_charge(&sweep->pacer, sweep->due_ms, sweep->unpaced_bytes, rate);
        sweep->due_ms = pacer_due_ms(&sweep->pacer);
    }
    sweep->unpaced_bytes = 0;
    if (sweep->mode != SWEEP_HIDING) {
        sweep->due_ms += background_rest_ms(core, BACKGROUND_ERASURE, STEP_MS);
    }
}

static void step_fail(struct core *core, struct op *op, enum columba_error error)
{
    const struct step *step = op->request;
    erase_op_end(core, op, step->sweep, error);
}

static void step_finish(struct core *core, struct op *op)
{
    const struct step *step = op->request;
    struct erase_sweep *sweep = step->sweep;
    if (op->status.error == COLUMBA_OK) {
        for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
            sweep->counts[i] += step->counts[i];
        }
        sweep->rows += step->rows;
        sweep->next = step->next;
        sweep->unswept = step->unswept;
    }
    erase_op_end(core, op, sweep, op->status.error);
    sweep_pace(core, sweep);
}

/* Nobody can leave a direct conversation (INVALID); there the tombstone alone does it. */
static void removal_ended(struct core *core, struct op *op)
{
    const struct step *step = container_of(op->act, struct step, removal);
    const enum columba_error error = op->status.error;
    const bool has_left = op->act->is_stored || error == COLUMBA_OK || error == ERR_INVALID ||
                          error == ERR_NOT_A_MEMBER || error == ERR_UNKNOWN_CONVERSATION;
    if (has_left) {
        step->sweep->left = op->act->conversation;
        step->sweep->leaver = step->leaver;
    }
    sweep_release(core, step->sweep, has_left ? COLUMBA_OK : error);
}

static void removal_begin(struct core *core, struct op *op, const struct row_key *key,
                          struct slice row)
{
    struct step *step = op->request;
    const struct message_member member = {.name = member_row_read(row).name};
    step->leaver = clustering_to_id(TABLE_MEMBER, key->clustering);
    op->act = &step->removal;
    *op->act =
        (struct act){.conversation = key->partition, .kind = ACT_REMOVE, .role = MEMBER_PLAIN};
    op->act->is_erasure =
        erasure_scope_of(&step->sweep->set, &step->leaver) == ERASE_USER_AND_MESSAGES;
    if (!act_subjects_keep(op, op->act, &member, 1)) {
        step_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    op->consistency = CONSISTENCY_QUORUM;
    op->ending = removal_ended;
    act_begin(core, op);
}

static bool needs_removal(const struct erase_sweep *sweep, const struct row_key *key)
{
    if (key->table != TABLE_MEMBER || erasure_scope_of(&sweep->set, &key->partition) != 0) {
        return false;
    }
    const struct id user = clustering_to_id(TABLE_MEMBER, key->clustering);
    return !id_equal(&sweep->left, &key->partition) || !id_equal(&sweep->leaver, &user);
}

static enum erase_count count_of(uint8_t table, struct slice mutation)
{
    struct cell cell;
    switch (table) {
    case TABLE_CONVERSATION:
        return ERASED_CONVERSATIONS;
    case TABLE_MEMBER:
        return ERASED_MEMBERSHIPS;
    case TABLE_MESSAGE:
        return row_find(mutation, COLUMN_MESSAGE_DELETED, &cell) ? ERASED_MESSAGES
                                                                 : ERASED_REACTIONS;
    case TABLE_INBOX:
        return row_find(mutation, COLUMN_INBOX_DELETED, &cell) ? ERASED_OTHER
                                                               : ERASED_INBOX_ENTRIES;
    case TABLE_POSITION:
        return ERASED_DEVICES;
    default:
        return ERASED_OTHER;
    }
}

/* False: the row only awaits cleanup on this node. */
static bool partition_find(const struct core *core, struct step *step, const struct row_key *key)
{
    if (!partition_of_key(&core->cluster, key, &step->partition)) {
        return false;
    }
    return step->sweep->mode == SWEEP_HIDING || partition_is_here(&core->cluster, &step->partition);
}

/* A batch corrects the counts from its subjects' memberships instead (erase_unread.h). */
static bool corrects_unread(const struct erase_sweep *sweep, uint8_t table)
{
    if (sweep->mode == SWEEP_BATCH || sweep->set.all->scope != ERASE_USER_AND_MESSAGES) {
        return false;
    }
    return table == TABLE_INBOX || table == TABLE_RECENT;
}

/* Empty: there is nothing to erase, or the row only awaits cleanup on this node. */
static struct slice mutation_of(struct core *core, struct step *step, const struct row_key *key,
                                struct slice row)
{
    struct erase_sweep *sweep = step->sweep;
    if (key->table == TABLE_CONVERSATION) {
        sweep->version = row_membership_version(row);
    }
    if (core->format < LITERAL_NAMES_SINCE && erasure_only_renames(&sweep->set, key)) {
        return slice_of(NULL, 0);
    }
    struct slice mutation = erasure_mutation(&sweep->set, key, row, core->hlc.last, step->scratch);
    if (mutation.size > 0 || erasure_has_trace(&sweep->set, key, row)) {
        sweep->has_traces |= !erasure_mark_is_of_name(key, row);
        sweep->has_messages |= key->table == TABLE_MESSAGE;
        if (sweep->held != NULL) {
            token_ranges_add(sweep->held, key->token);
        }
    }
    if (mutation.size == 0 && corrects_unread(sweep, key->table)) {
        mutation = erasure_unread_mutation(&sweep->set.all->subject, row, step->scratch);
    }
    if (mutation.size == 0) {
        return mutation;
    }
    sweep->has_found = true;
    return partition_find(core, step, key) ? mutation : slice_of(NULL, 0);
}

static void marked_message_read(struct core *core, struct op *op)
{
    const struct step *step = op->request;
    struct slice row;
    if (op->status.error != COLUMBA_OK || !crowd_owns(TABLE_MESSAGE, read_first_row(op))) {
        step_finish(core, op);
    } else if (op_keep(op, read_first_row(op), &row)) {
        crowd_recount(core, op, &step->partition.id, &step->mark, row, step_finish);
    } else {
        step_fail(core, op, ERR_NO_MEMORY);
    }
}

static void mutations_written(struct core *core, struct op *op)
{
    const struct step *step = op->request;
    if (op->status.error != COLUMBA_OK || id_is_zero(&step->mark.message)) {
        step_finish(core, op);
    } else {
        crowd_message_read(core, op, &step->partition.id, &step->mark.message, CONSISTENCY_QUORUM,
                           marked_message_read);
    }
}

/* Also one that is erased already: the step that erased it may have failed before its recount. */
static bool is_subjects_mark(struct core *core, struct step *step, const struct row_key *key)
{
    struct id user;
    if (key->table != TABLE_MARK) {
        return false;
    }
    memcpy(user.bytes, key->clustering + ID_BYTES, ID_BYTES);
    id_keyspace_set(&user, id_keyspace(&key->partition));
    return erasure_scope_of(&step->sweep->set, &user) != 0 && partition_find(core, step, key);
}

static void mutations_write(struct core *core, struct op *op)
{
    struct step *step = op->request;
    if (step->counts[ERASED_MEMBERSHIPS] > 0) {
        version_row_write(&step->packed, clock_stamp_above(core, step->sweep->version));
    }
    COLUMBA_ASSERT(!step->packed.failed);
    const struct message_write write = {.packed = writer_done(&step->packed), .is_repair = true};
    const enum consistency level =
        step->sweep->mode == SWEEP_BATCH ? CONSISTENCY_ALL : CONSISTENCY_QUORUM;
    if (write.packed.size == 0) {
        step_finish(core, op);
    } else {
        write_start(core, op, &step->partition, &write, level, mutations_written);
    }
}

/* One replica does it for all, unless the row is not erased yet: that replica may lack it. */
static bool needs_recount(const struct core *core, const struct erase_sweep *sweep,
                          const struct row_key *key, struct slice row)
{
    if (sweep->mode != SWEEP_BATCH || key->table != TABLE_MEMBER) {
        return false;
    }
    const struct id user = clustering_to_id(TABLE_MEMBER, key->clustering);
    if (erasure_scope_of(&sweep->set, &user) != ERASE_USER_AND_MESSAGES ||
        erasure_scope_of(&sweep->set, &key->partition) != 0) {
        return false;
    }
    const struct partition partition = partition_conversation(&core->cluster, &key->partition);
    const int own = partition_position(&core->cluster, &partition, core->config.self);
    const struct erase_unread *unread = &sweep->unread;
    const bool is_done = unread->state == UNREAD_DONE && id_equal(&unread->sender, &user) &&
                         id_equal(&unread->conversation, &key->partition);
    return !is_done && (own == 0 || (own > 0 && !row_is_erased(row)));
}

static void recount_stepped(struct core *core, struct op *op)
{
    struct erase_sweep *sweep = ((const struct step *)op->request)->sweep;
    erase_op_end(core, op, sweep, op->status.error);
    sweep_pace(core, sweep);
}

static void recount_step(struct core *core, struct op *op, const struct row_key *key)
{
    struct erase_unread *unread = &((const struct step *)op->request)->sweep->unread;
    const struct id user = clustering_to_id(TABLE_MEMBER, key->clustering);
    if (!id_equal(&unread->sender, &user) || !id_equal(&unread->conversation, &key->partition)) {
        *unread = (struct erase_unread){.conversation = key->partition, .sender = user};
    }
    erase_unread_step(core, op, unread, recount_stepped);
}

enum row_verdict { ROW_PASSED, ROW_OF_NEXT_STEP, ROW_NEEDS_REMOVAL, ROW_NEEDS_RECOUNT };

static enum row_verdict row_sweep(struct core *core, struct step *step, const struct row_key *key,
                                  struct slice row)
{
    const struct erase_sweep *sweep = step->sweep;
    const bool had_found = sweep->has_found;
    const bool has_mutations = writer_done(&step->packed).size > 0;
    const bool is_elsewhere =
        key->token != step->partition.token || !id_equal(&key->partition, &step->partition.id);
    if (row.size == 0 || !id_is_zero(&step->mark.message) || (has_mutations && is_elsewhere)) {
        return ROW_OF_NEXT_STEP;
    }
    if (needs_recount(core, sweep, key, row)) {
        return step->rows > 0 ? ROW_OF_NEXT_STEP : ROW_NEEDS_RECOUNT;
    }
    struct packed_row mutation = {key->table, slice_of(key->clustering, key->clustering_size),
                                  mutation_of(core, step, key, row)};
    if (sweep->mode == SWEEP_BATCH && sweep->has_found != had_found) {
        return ROW_OF_NEXT_STEP;
    }
    if (is_subjects_mark(core, step, key)) {
        memcpy(&step->mark, key->clustering, sizeof(step->mark));
        step->counts[ERASED_REACTIONS] += mutation.row.size > 0 ? 1 : 0;
        mutation.row = row_erased();
    } else if (mutation.row.size == 0) {
        return ROW_PASSED;
    } else if (needs_removal(sweep, key)) {
        return has_mutations ? ROW_OF_NEXT_STEP : ROW_NEEDS_REMOVAL;
    } else {
        step->counts[count_of(key->table, mutation.row)]++;
    }
    packed_row_write(&step->packed, &mutation);
    return ROW_PASSED;
}

static void chunk_sweep(struct core *core, struct op *op, struct slice chunk, uint32_t row_count)
{
    struct step *step = op->request;
    const size_t size = chunk.size + ((size_t)row_count + 1) * ROW_SLACK_BYTES;
    uint8_t *buffer = effects_allocate(&core->effects, size + erasure_mutation_bytes(chunk));
    if (buffer == NULL) {
        step_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    step->packed = writer_of(buffer, size);
    step->scratch = buffer + size;
    (void)clock_stamp_fastest(core);
    for (struct reader reader = reader_of(chunk); reader_left(&reader) > 0; step->rows++) {
        const struct slice rest = slice_of(reader.at, reader_left(&reader));
        struct row_key key;
        if (!row_key_decode(reader_sized(&reader), &key)) {
            step_fail(core, op, ERR_CORRUPT);
            return;
        }
        const struct slice row = reader_sized(&reader);
        const enum row_verdict verdict = row_sweep(core, step, &key, row);
        if (verdict == ROW_NEEDS_REMOVAL) {
            removal_begin(core, op, &key, row);
            return;
        }
        if (verdict == ROW_NEEDS_RECOUNT) {
            recount_step(core, op, &key);
            return;
        }
        if (verdict == ROW_OF_NEXT_STEP) {
            step->next = row_key_encode(&key);
            if (row.size > 0 && step->sweep->unswept.size > 0) {
                step->unswept = rest;
            }
            break;
        }
    }
    mutations_write(core, op);
}

/* Without memory, the next step reads the rest again. */
static struct slice chunk_keep(struct core *core, struct erase_sweep *sweep, struct slice chunk,
                               uint32_t row_count)
{
    erase_sweep_clear(core, sweep);
    if (sweep->mode == SWEEP_BATCH && chunk.size > 0) {
        sweep->chunk = memory_allocate(core->memory, chunk.size);
    }
    if (sweep->chunk == NULL) {
        return chunk;
    }
    memcpy(sweep->chunk, chunk.data, chunk.size);
    sweep->chunk_rows = row_count;
    sweep->unswept = slice_of(sweep->chunk, chunk.size);
    return sweep->unswept;
}

static void chunk_received(struct core *core, struct op *op, const struct event *event)
{
    const struct step *step = op->request;
    const uint32_t row_count = event->read_done.row_count;
    if (event->read_done.error != COLUMBA_OK) {
        step_fail(core, op, event->read_done.error);
        return;
    }
    step->sweep->unpaced_bytes += event->read_done.packed.size;
    chunk_sweep(core, op, chunk_keep(core, step->sweep, event->read_done.packed, row_count),
                row_count);
}

static void chunk_request(struct core *core, struct op *op, const struct erase_sweep *sweep)
{
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&sweep->next),
                                     .end = key_slice(&sweep->end),
                                     .is_chunk = true,
                                     .limit_rows = CHUNK_ROWS_MAX,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    op->read_done = chunk_received;
    if (!effects_read(&core->effects, op_reference(op), &query)) {
        step_fail(core, op, ERR_NO_MEMORY);
    }
}

/* Gives the page's rows their whole keys, which makes it a chunk. */
static void page_received(struct core *core, struct op *op)
{
    struct step *step = op->request;
    if (op->status.error != COLUMBA_OK) {
        step_finish(core, op);
        return;
    }
    const size_t size = op->read->packed.size + (CHUNK_ROWS_MAX * KEY_PREFIX_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        step_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    struct writer chunk = writer_of(buffer, size);
    struct key_bytes key = step->sweep->next;
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    packed_reader_init(&reader, op->read->packed);
    for (; packed_reader_next(&reader, &row); count++) {
        key.size = (uint8_t)(KEY_PREFIX_BYTES + row.clustering.size);
        memcpy(key.bytes + KEY_PREFIX_BYTES, row.clustering.data, row.clustering.size);
        writer_sized(&chunk, key_slice(&key));
        writer_sized(&chunk, row.row);
    }
    if (chunk.failed || (op->read->more && count == 0)) {
        step_fail(core, op, ERR_BAD_ANSWER);
        return;
    }
    if (op->read->more) {
        key.bytes[key.size] = 0;
        key.size++;
        step->next = key;
    }
    step->sweep->unpaced_bytes += writer_done(&chunk).size;
    chunk_sweep(core, op, writer_done(&chunk), count);
}

static struct slice clustering_in(const struct key_bytes *key)
{
    COLUMBA_ASSERT(key->size >= KEY_PREFIX_BYTES);
    return slice_of(key->bytes + KEY_PREFIX_BYTES, key->size - KEY_PREFIX_BYTES);
}

static void page_request(struct core *core, struct op *op, const struct erase_sweep *sweep)
{
    const struct row_key key = {.token = bytes_get_u64_be(sweep->next.bytes),
                                .partition = row_key_partition(key_slice(&sweep->next))};
    struct partition partition;
    const bool is_known = partition_of_key(&core->cluster, &key, &partition);
    COLUMBA_ASSERT(is_known);
    const struct message_read query = {.table = row_key_table(key_slice(&sweep->next)),
                                       .begin = clustering_in(&sweep->next),
                                       .end = clustering_in(&sweep->end),
                                       .limit_rows = CHUNK_ROWS_MAX,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = partition.kind == PARTITION_USER ? READ_FOLD : 0};
    read_start(core, op, &partition, &query, CONSISTENCY_QUORUM, page_received);
}

void erase_sweep_step(struct core *core, struct op *op, struct erase_sweep *sweep)
{
    COLUMBA_ASSERT(sweep->is_busy && !erase_sweep_is_done(sweep));
    COLUMBA_ASSERT(sweep->mode == SWEEP_BATCH || sweep->set.count == 1);
    struct step *step = op_allocate(op, sizeof(*step));
    if (step == NULL) {
        erase_op_end(core, op, sweep, ERR_NO_MEMORY);
        return;
    }
    step->sweep = sweep;
    step->next = sweep->end;
    op->request = step;
    if (sweep->mode == SWEEP_HIDING) {
        page_request(core, op, sweep);
    } else if (sweep->unswept.size > 0) {
        chunk_sweep(core, op, sweep->unswept, sweep->chunk_rows);
    } else {
        chunk_request(core, op, sweep);
    }
}
