#include "node/core/coordinator/messages/previews.h"

#include "base/assert.h"
#include "node/core/coordinator/crowd/join.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

struct preview_part {
    struct part part;
    struct preview_query asked;
    enum consistency level;
    struct slice packed; /* the message, while it is found out when the user was there */
};

/* Without memory it is left out. */
static void preview_keep(struct op *op, struct message_history_row row, uint32_t index)
{
    COLUMBA_ASSERT(index < op->previews->count);
    row.marks = slice_of(NULL, 0);
    row.totals = slice_of(NULL, 0);
    if (op_keep(op, row.content, &row.content) && op_keep(op, row.edited, &row.edited) &&
        op_keep(op, row.deleted_sender, &row.deleted_sender)) {
        op->previews->rows[index] = row;
    }
}

/* `times`: NULL: the user may see all of it. */
static void part_show(struct core *core, struct op *part, struct slice rows,
                      const struct reader_times *times)
{
    const struct preview_part *state = part->request;
    struct op *op = part_whole(core, part);
    struct packed_reader reader;
    struct packed_row packed;
    struct message_history_row row;
    packed_reader_init(&reader, rows);
    if (op != NULL && packed_reader_next(&reader, &packed) &&
        (times == NULL || reader_may_see(part, times, &packed) == COLUMBA_OK) &&
        message_row_show(&packed, &op->previews->view, &row)) {
        preview_keep(op, row, state->part.index);
    } else if (op != NULL) {
        op->previews->rows[state->part.index].is_deleted = true;
    }
    part_end(core, part);
}

static void times_read(struct core *core, struct op *part)
{
    const struct preview_part *state = part->request;
    struct reader_times times;
    if (part->status.error == COLUMBA_OK &&
        reader_times_take(part, &state->asked.conversation, &times)) {
        part_show(core, part, state->packed, &times);
    } else {
        part_end(core, part);
    }
}

static void part_joined(struct core *core, struct op *part)
{
    struct preview_part *state = part->request;
    const struct op *op = part_whole(core, part);
    if (op == NULL || part->status.error != COLUMBA_OK) {
        part_end(core, part);
    } else if (!state->asked.is_channel && reader_rows_are_as_sent(part->read->packed)) {
        part_show(core, part, part->read->packed, NULL);
    } else if (op_keep(part, part->read->packed, &state->packed)) {
        reader_times_load(core, part, &state->asked.conversation, &op->previews->view.user,
                          times_read);
    } else {
        part_end(core, part);
    }
}

static void part_read(struct core *core, struct op *part)
{
    const struct preview_part *state = part->request;
    const struct op *op = part_whole(core, part);
    if (op == NULL || !crowd_join_is_needed(part)) {
        part_joined(core, part);
        return;
    }
    const struct crowd_join join = {.conversation = state->asked.conversation,
                                    .reader = op->previews->view.user,
                                    .level = state->level};
    crowd_join(core, part, &join, part_joined);
}

static void part_start(struct core *core, struct op *op, const struct preview_query *asked,
                       uint32_t index, enum consistency level)
{
    COLUMBA_ASSERT(index < op->previews->count);
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .limit_rows = 1,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = READ_SHOWS_UNDECIDED};
    struct op *part = id_is_zero(&asked->message) ? NULL
                                                  : part_begin(core, op, &op->previews->parts,
                                                               index, sizeof(struct preview_part));
    if (part == NULL) {
        return;
    }
    ((struct preview_part *)part->request)->asked = *asked;
    ((struct preview_part *)part->request)->level = level;
    clustering_of_id(TABLE_MESSAGE, &asked->message, key + 1);
    query.keys = slice_of(key, sizeof(key));
    struct partition partition = partition_conversation(&core->cluster, &asked->conversation);
    read_start_batched(core, part, &partition, &query, level, &op->previews->batch, part_read);
}

static void batch_answered(struct core *core, struct op *op, uint16_t node,
                           const struct message *response)
{
    read_batch_answered(core, &op->previews->batch, node, response);
}

void previews_load(struct core *core, struct op *op, const struct id *user,
                   const struct preview_query *queries, uint32_t count, enum consistency level,
                   op_next *done)
{
    COLUMBA_ASSERT(count > 0 && count <= PREVIEWS_MAX);
    struct previews *previews =
        op_allocate(op, sizeof(*previews) + count * sizeof(previews->rows[0]));
    if (previews == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    op_phase_next(op);
    op->previews = previews;
    previews->count = count;
    parts_begin(&previews->parts, done);
    previews->view = (struct message_view){.user = *user, .now_ms = clock_message_ms(core)};
    read_batch_init(&previews->batch, op);
    for (uint32_t i = 0; i < count; i++) {
        part_start(core, op, &queries[i], i, level);
    }
    op->answered = batch_answered;
    read_batch_send(core, &previews->batch);
    parts_wait(core, op, &previews->parts);
}
