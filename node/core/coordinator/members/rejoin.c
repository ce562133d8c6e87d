#include "node/core/coordinator/members/rejoin.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

/* Messages in one read. */
#define BATCH_IDS 100u
/* Of a packed row with one cell, beside the cell's value. */
#define ROW_HEAD_BYTES 64u

struct rejoin {
    op_next *next;
    uint32_t subjects_begun;
    struct id user;
    struct slice unread; /* ids that are still to be looked up, ascending; taken from the end */
};

static void subject_next(struct core *core, struct op *op);
static void messages_ask(struct core *core, struct op *op);

static bool is_returning(const struct act *act, const struct act_subject *subject)
{
    return act->kind == ACT_ADD && subject->was.is_known && act_changes(act, subject);
}

static uint32_t batch_count(const struct rejoin *rejoin)
{
    size_t count = rejoin->unread.size / ID_BYTES;
    return count < BATCH_IDS ? (uint32_t)count : BATCH_IDS;
}

/* 0: the newest. */
static struct id unread_at(const struct rejoin *rejoin, uint32_t index)
{
    struct id id;
    size_t back = (index + (size_t)1) * ID_BYTES;
    COLUMBA_ASSERT(back <= rejoin->unread.size);
    memcpy(id.bytes, rejoin->unread.data + rejoin->unread.size - back, ID_BYTES);
    return id;
}

static void deleted_write(struct core *core, struct op *op, struct slice ids)
{
    const struct rejoin *rejoin = op->request;
    size_t room = ids.size + ROW_HEAD_BYTES;
    uint8_t *buffer = effects_allocate(&core->effects, 2 * room);
    if (buffer == NULL) {
        subject_next(core, op);
        return;
    }
    struct row_writer row;
    struct writer packed = writer_of(buffer + room, room);
    row_writer_init(&row, buffer, room);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_DELETED, .value = ids});
    packed_row_write(
        &packed, &(struct packed_row){.table = TABLE_INBOX,
                                      .clustering = slice_of(op->act->conversation.bytes, ID_BYTES),
                                      .row = row_writer_done(&row)});
    COLUMBA_ASSERT(!row.writer.failed && !packed.failed);
    const struct message_write write = {.packed = writer_done(&packed)};
    struct partition user = partition_user(&core->cluster, &rejoin->user);
    write_start(core, op, &user, &write, level_writes(core, &rejoin->user), messages_ask);
}

/* Rows come newest first, and a set is ascending: it is filled from its end. */
static void messages_read(struct core *core, struct op *op)
{
    struct rejoin *rejoin = op->request;
    struct id deleted[BATCH_IDS];
    uint32_t first = BATCH_IDS;
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    if (op->status.error != COLUMBA_OK) {
        subject_next(core, op);
        return;
    }
    const uint32_t asked = batch_count(rejoin);
    struct id last = unread_at(rejoin, asked - 1);
    packed_reader_init(&reader, op->read->packed);
    while (first > 0 && packed_reader_next(&reader, &row)) {
        const struct id message = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
        if (row_find(row.row, COLUMN_MESSAGE_DELETED, &cell)) {
            deleted[--first] = message;
        }
        if (op->read->more) {
            last = message; /* the page was full before the batch's end */
        }
    }
    uint32_t done = 1;
    for (; done < asked; done++) {
        const struct id id = unread_at(rejoin, done);
        if (id_compare(&id, &last) < 0) {
            break;
        }
    }
    rejoin->unread.size -= done * (size_t)ID_BYTES;
    if (first == BATCH_IDS) {
        messages_ask(core, op);
    } else {
        deleted_write(core, op, slice_of(&deleted[first], (BATCH_IDS - first) * (size_t)ID_BYTES));
    }
}

static void messages_ask(struct core *core, struct op *op)
{
    const struct rejoin *rejoin = op->request;
    const struct id *conversation = &op->act->conversation;
    const uint32_t count = batch_count(rejoin);
    if (op->status.error != COLUMBA_OK || count == 0) {
        subject_next(core, op);
        return;
    }
    uint8_t keys[BATCH_IDS][1 + ID_BYTES];
    for (uint32_t i = 0; i < count; i++) {
        const struct id message = unread_at(rejoin, i);
        keys[i][0] = ID_BYTES;
        clustering_of_id(TABLE_MESSAGE, &message, &keys[i][1]);
    }
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(keys, count * sizeof(keys[0])),
                                       .limit_rows = count,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_SHOWS_UNDECIDED};
    struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, level_reads(core, conversation), messages_read);
}

static void inbox_read(struct core *core, struct op *op)
{
    struct rejoin *rejoin = op->request;
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    packed_reader_init(&reader,
                       op->status.error == COLUMBA_OK ? op->read->packed : slice_of(NULL, 0));
    if (packed_reader_next(&reader, &row) && row_find(row.row, COLUMN_INBOX_UNREAD, &cell) &&
        op_keep(op, cell.value, &rejoin->unread)) {
        messages_ask(core, op);
    } else {
        subject_next(core, op);
    }
}

static void inbox_ask(struct core *core, struct op *op)
{
    const struct rejoin *rejoin = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, op->act->conversation.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_INBOX,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_FOLD};
    struct partition user = partition_user(&core->cluster, &rejoin->user);
    read_start(core, op, &user, &query, level_reads(core, &rejoin->user), inbox_read);
}

/* The first failure ends it: the other members wait to be notified of the addition. */
static void subject_next(struct core *core, struct op *op)
{
    struct rejoin *rejoin = op->request;
    const struct act *act = op->act;
    while (op->status.error == COLUMBA_OK && rejoin->subjects_begun < act->subject_count) {
        const struct act_subject *subject = &act->subjects[rejoin->subjects_begun++];
        if (is_returning(act, subject)) {
            rejoin->user = subject->user;
            inbox_ask(core, op);
            return;
        }
    }
    op->status = (struct message_status){.error = COLUMBA_OK};
    rejoin->next(core, op);
}

void rejoin_catch_up(struct core *core, struct op *op, op_next *next)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(op->connection == 0); /* it may take a while */
    bool has_returning = false;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        has_returning = has_returning || is_returning(act, &act->subjects[i]);
    }
    struct rejoin *rejoin = has_returning ? op_allocate(op, sizeof(*rejoin)) : NULL;
    if (rejoin == NULL) {
        next(core, op);
        return;
    }
    *rejoin = (struct rejoin){.next = next};
    op->request = rejoin;
    op->status = (struct message_status){.error = COLUMBA_OK};
    subject_next(core, op);
}
