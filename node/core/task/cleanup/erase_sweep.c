#include "node/core/task/cleanup/erase_sweep.h"

#include "node/core/coordinator/crowd/recount.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/version_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"
#include "node/store/scan/chunk.h"

/* Between steps while clients' writes are queueing. */
#define YIELD_MS 10u
/* What a mutation and its envelope can exceed the row's key and value by. */
#define ROW_SLACK_BYTES 64u

struct sweep {
    struct key_bytes next; /* once the mutations are written */
    struct partition partition;
    struct writer packed;
    uint8_t *scratch;
    struct crowd_key mark; /* the user's reaction whose totals are to be corrected; zero: none */
    uint64_t counts[ERASE_COUNT_KINDS];
};

static void step_ended(struct core *core, bool has_failed)
{
    core->erase.state = ERASE_READY;
    core->erase.due_ms = core->now_ms + (has_failed                    ? ERASE_PAUSE_MS
                                         : compare_is_in_the_way(core) ? YIELD_MS
                                                                       : 0);
}

static void step_fail(struct core *core, struct op *op)
{
    step_ended(core, true);
    op_end(core, op);
}

static void step_finish(struct core *core, struct op *op)
{
    const struct sweep *sweep = op->request;
    if (op->status.error != COLUMBA_OK) {
        step_fail(core, op);
        return;
    }
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        core->erase.counts[i] += sweep->counts[i];
    }
    core->erase.next = sweep->next;
    step_ended(core, false);
    op_end(core, op);
}

/* Nobody can leave a direct conversation (INVALID); there the tombstone alone does it. */
static void removal_ended(struct core *core, struct op *op)
{
    const enum columba_error error = op->status.error;
    const bool has_left = error == COLUMBA_OK || error == ERR_INVALID ||
                          error == ERR_NOT_A_MEMBER || error == ERR_UNKNOWN_CONVERSATION;
    if (has_left) {
        core->erase.left = op->act->conversation;
    }
    step_ended(core, !has_left);
}

static void removal_begin(struct core *core, struct op *op, const struct id *conversation,
                          struct slice row)
{
    const struct message_member member = {.name = member_row_read(row).name};
    op->act = op_allocate(op, sizeof(*op->act));
    if (op->act != NULL) {
        *op->act =
            (struct act){.conversation = *conversation, .kind = ACT_REMOVE, .role = MEMBER_PLAIN};
    }
    if (op->act == NULL || !act_subjects_keep(op, op->act, &member, 1)) {
        step_fail(core, op);
        return;
    }
    op->consistency = CONSISTENCY_QUORUM;
    op->ending = removal_ended;
    act_begin(core, op);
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

/* Empty: there is nothing to erase, or the row only awaits cleanup on this node. */
static struct slice mutation_of(struct core *core, struct sweep *sweep, const struct row_key *key,
                                struct slice row)
{
    const struct erasure *order = &core->erase.order;
    struct cell cell;
    if (key->table == TABLE_CONVERSATION &&
        row_find(row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell)) {
        core->erase.version = bytes_get_u64_be(cell.value.data);
    }
    struct slice mutation =
        erasure_mutation(&(struct erasures){order, 1}, key, row, core->hlc.last, sweep->scratch);
    if (mutation.size == 0 && order->scope == ERASE_USER_AND_MESSAGES &&
        (key->table == TABLE_INBOX || key->table == TABLE_RECENT)) {
        mutation = erasure_unread_mutation(&order->subject, row, sweep->scratch);
    }
    if (mutation.size == 0) {
        return mutation;
    }
    core->erase.has_found = true;
    const bool is_here = partition_of_key(&core->cluster, key, &sweep->partition) &&
                         partition_is_here(&core->cluster, &sweep->partition);
    return is_here ? mutation : slice_of(NULL, 0);
}

static void marked_message_read(struct core *core, struct op *op)
{
    const struct sweep *sweep = op->request;
    struct slice row;
    if (op->status.error != COLUMBA_OK || !crowd_owns(TABLE_MESSAGE, crowd_message_found(op))) {
        step_finish(core, op);
    } else if (op_keep(op, crowd_message_found(op), &row)) {
        crowd_recount(core, op, &sweep->partition.id, &sweep->mark, row, step_finish);
    } else {
        step_fail(core, op);
    }
}

static void mutations_written(struct core *core, struct op *op)
{
    const struct sweep *sweep = op->request;
    if (op->status.error != COLUMBA_OK || id_is_zero(&sweep->mark.message)) {
        step_finish(core, op);
    } else {
        crowd_message_read(core, op, &sweep->partition.id, &sweep->mark.message, CONSISTENCY_QUORUM,
                           marked_message_read);
    }
}

/* Also one that is erased already: the step that erased it may have failed before its recount. */
static bool is_subjects_mark(struct core *core, struct sweep *sweep, const struct row_key *key)
{
    struct id user;
    if (key->table != TABLE_MARK) {
        return false;
    }
    memcpy(user.bytes, key->clustering + ID_BYTES, ID_BYTES);
    id_keyspace_set(&user, id_keyspace(&key->partition));
    return id_equal(&user, &core->erase.order.subject) &&
           partition_of_key(&core->cluster, key, &sweep->partition) &&
           partition_is_here(&core->cluster, &sweep->partition);
}

static void mutations_write(struct core *core, struct op *op)
{
    struct sweep *sweep = op->request;
    if (sweep->counts[ERASED_MEMBERSHIPS] > 0) {
        version_row_write(&sweep->packed, clock_stamp_above(core, core->erase.version));
    }
    COLUMBA_ASSERT(!sweep->packed.failed);
    const struct message_write write = {.packed = writer_done(&sweep->packed), .is_repair = true};
    if (write.packed.size == 0) {
        step_finish(core, op);
    } else {
        write_start(core, op, &sweep->partition, &write, CONSISTENCY_QUORUM, mutations_written);
    }
}

static void chunk_sweep(struct core *core, struct op *op, struct slice chunk)
{
    struct sweep *sweep = op->request;
    const struct erase *erase = &core->erase;
    struct reader reader = reader_of(chunk);
    struct row_key key;
    (void)clock_stamp_fastest(core);
    while (reader_left(&reader) > 0) {
        const bool is_key = row_key_decode(reader_sized(&reader), &key);
        const struct slice row = reader_sized(&reader);
        const bool has_mutations = writer_done(&sweep->packed).size > 0;
        if (!is_key) {
            step_fail(core, op);
            return;
        }
        if (row.size == 0 || !id_is_zero(&sweep->mark.message) ||
            (has_mutations && (key.token != sweep->partition.token ||
                               !id_equal(&key.partition, &sweep->partition.id)))) {
            sweep->next = row_key_encode(&key);
            break;
        }
        const struct slice mutation = mutation_of(core, sweep, &key, row);
        if (is_subjects_mark(core, sweep, &key)) {
            memcpy(&sweep->mark, key.clustering, sizeof(sweep->mark));
            packed_row_write(&sweep->packed,
                             &(struct packed_row){TABLE_MARK,
                                                  slice_of(key.clustering, key.clustering_size),
                                                  row_erased()});
            sweep->counts[ERASED_REACTIONS] += mutation.size > 0 ? 1 : 0;
            continue;
        }
        if (mutation.size == 0) {
            continue;
        }
        if (key.table == TABLE_MEMBER && erase->order.scope != ERASE_CONVERSATION &&
            !id_equal(&erase->left, &key.partition)) {
            removal_begin(core, op, &key.partition, row);
            return;
        }
        packed_row_write(&sweep->packed,
                         &(struct packed_row){
                             key.table, slice_of(key.clustering, key.clustering_size), mutation});
        sweep->counts[count_of(key.table, mutation)]++;
    }
    mutations_write(core, op);
}

static void chunk_received(struct core *core, struct op *op, const struct event *event)
{
    struct sweep *sweep = op->request;
    const struct slice chunk = event->read_done.packed;
    const size_t size = chunk.size + ((size_t)event->read_done.row_count + 1) * ROW_SLACK_BYTES;
    uint8_t *buffer = effects_allocate(&core->effects, size + erasure_mutation_bytes(chunk));
    if (event->read_done.error != COLUMBA_OK || buffer == NULL) {
        step_fail(core, op);
        return;
    }
    sweep->packed = writer_of(buffer, size);
    sweep->scratch = buffer + size;
    chunk_sweep(core, op, chunk);
}

void erase_sweep_step(struct core *core, struct op *op, const struct key_bytes *end)
{
    const struct read_query query = {.space = SPACE_ROWS,
                                     .begin = key_slice(&core->erase.next),
                                     .end = key_slice(end),
                                     .is_chunk = true,
                                     .limit_rows = CHUNK_ROWS_MAX,
                                     .limit_bytes = CHUNK_BYTES_MAX};
    struct sweep *sweep = op_allocate(op, sizeof(*sweep));
    if (sweep == NULL || !effects_read(&core->effects, op_reference(op), &query)) {
        step_fail(core, op);
        return;
    }
    sweep->next = *end;
    op->request = sweep;
    op->read_done = chunk_received;
}
