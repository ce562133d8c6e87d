/*
 * INBOX_SET: what a user chooses for a conversation in the inbox: muted, archived, pinned, marked
 * as unread, a draft, accepted. Each is a cell of its own, so two devices that choose different
 * things at the same time both get theirs. The row is read first, for call_order.h. None of them
 * touches the read marker. The user's devices are told that something was chosen, and read what.
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/row.h"
#include "proto/happening.h"

#define CHOICES 6u

struct choosing {
    struct message_inbox_set set; /* first, so that op->request is this too */
    struct call_time call;
};

static void choices_written(struct core *core, struct op *op)
{
    op_finish(core, op);
}

/* The cells to be written, without their stamp. `muted_until` is a place for 8 bytes. */
static unsigned cells_make(const struct message_inbox_set *set, uint8_t *muted_until,
                           struct cell *out_cells)
{
    COLUMBA_ASSERT(set->choices != 0 && set->choices <= INBOX_CHOICES_ALL); /* request_inbox_set */
    static const uint8_t flags[2] = {0, 1};
    bytes_put_u64_be(muted_until, set->muted_until_ms);
    const struct {
        uint32_t choice;
        uint8_t column;
        struct slice value;
    } all[CHOICES] = {
        {INBOX_CHOICE_MUTED, COLUMN_INBOX_MUTED_UNTIL, slice_of(muted_until, 8)},
        {INBOX_CHOICE_ARCHIVED, COLUMN_INBOX_ARCHIVED, slice_of(&flags[set->is_archived], 1)},
        {INBOX_CHOICE_PINNED, COLUMN_INBOX_PINNED, slice_of(&flags[set->is_pinned], 1)},
        {INBOX_CHOICE_MARKED_UNREAD, COLUMN_INBOX_MARKED_UNREAD,
         slice_of(&flags[set->is_marked_unread], 1)},
        {INBOX_CHOICE_ACCEPTED, COLUMN_INBOX_REQUEST, slice_of(&flags[false], 1)},
        {INBOX_CHOICE_DRAFT, COLUMN_INBOX_DRAFT, set->draft},
    };
    unsigned count = 0;
    for (size_t i = 0; i < CHOICES; i++) {
        if ((set->choices & all[i].choice) != 0) {
            out_cells[count++] = (struct cell){.column = all[i].column, .value = all[i].value};
        }
    }
    return count;
}

/* The event's: one for each choice, so that none is taken for another one told before. Two at once
 * over a row that is ahead of the clock have one stamp, but not one `lead` over the clock. */
static struct id choice_id(const struct core *core, uint64_t stamp, uint64_t lead)
{
    const struct cluster *cluster = &core->cluster;
    const struct peer *self = &cluster->peers[cluster->self];
    struct id id = cluster->topology->nodes[self->position].host_id;
    bytes_put_u64_be(id.bytes, stamp);
    bytes_put_u64_be(id.bytes + 8, bytes_get_u64_be(id.bytes + 8) ^ lead);
    return id;
}

/* A replica that has missed a conversation's only messages must still list it under this choice.
 * The cell loses against that of any change of members. */
static bool needs_listing(const struct message_inbox_set *set)
{
    return ((set->choices & INBOX_CHOICE_PINNED) != 0 && set->is_pinned) ||
           ((set->choices & INBOX_CHOICE_ARCHIVED) != 0 && set->is_archived) ||
           ((set->choices & INBOX_CHOICE_MARKED_UNREAD) != 0 && set->is_marked_unread);
}

static void choices_read(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct message_inbox_set *set = op->request;
    uint8_t muted_until[8];
    static const uint8_t is_in = INBOX_IS_IN;
    struct cell all[1 + CHOICES] = {
        {.column = COLUMN_INBOX_MEMBERSHIP, .value = slice_of(&is_in, 1)}};
    struct cell *cells = all + 1;
    unsigned count = cells_make(set, muted_until, cells);
    const struct call_time *call = &((const struct choosing *)op->request)->call;
    if (!call_order_stamp_cells(core, op, call, read_first_row(op), cells, count)) {
        op_finish(core, op);
        return;
    }
    if (needs_listing(set)) {
        cells = all;
        count++;
    }
    const uint64_t tick = hlc_next(&core->hlc, core->unix_ms);
    uint64_t stamp = 0;
    for (unsigned i = 0; i < count; i++) {
        stamp = cells[i].timestamp > stamp ? cells[i].timestamp : stamp;
    }
    struct message_write write = {
        .packed = fragment_small(core, TABLE_INBOX, &set->conversation, cells, count),
        .outbox_kind = HAPPENED_CHOICE,
        .outbox_message = choice_id(core, stamp, stamp - tick)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition partition = partition_user(&core->cluster, &set->user);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &set->user),
                choices_written);
}

static void choices_admitted(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct message_inbox_set *set = op->request;
    if (set->draft.size > 0 && op->admission->encryption == ENCRYPTION_END_TO_END) {
        op_refuse(core, op, ERR_NOT_ALLOWED,
                  "this conversation is set to encrypted: keep its draft on the device");
        return;
    }
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, set->conversation.bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_INBOX,
                                 .keys = slice_of(key, sizeof(key)),
                                 .limit_rows = 1,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition partition = partition_user(&core->cluster, &set->user);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &set->user), choices_read);
}

void request_inbox_set(struct core *core, const struct event *event)
{
    const struct message_inbox_set *request = &event->request.message->inbox_set;
    if (request->choices == 0 || request->choices > INBOX_CHOICES_ALL) {
        request_reject(core, event, ERR_INVALID, "no setting was given, or an unknown one");
        return;
    }
    if (request->draft.size > DRAFT_MARK_MAX_BYTES) {
        request_reject(core, event, ERR_TOO_LARGE, "a draft has at most 4 KiB");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct choosing));
    if (op == NULL) {
        return;
    }
    *(struct choosing *)op->request = (struct choosing){*request, call_time_of(core, event)};
    struct message_inbox_set *set = op->request;
    if (!op_keep(op, request->draft, &set->draft)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    admission_begin(core, op, &set->conversation, &set->user, ADMIT_MARKING, choices_admitted);
}
