#include "node/core/coordinator/members/named_direct.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "node/store/row/key.h"

/* Inbox entries that are compared at once. */
#define PAGE_ROWS 256u

/* Each page and each conversation is an operation, so memory does not grow with the inbox. */
struct search {
    struct op *whole; /* has no deadline meanwhile, so it outlives its steps */
    struct named_direct_block block;
    uint8_t begin[ID_BYTES + 1]; /* the last id compared, and a zero: the first key behind it */
    bool more;
    struct id shared[PAGE_ROWS];
    uint32_t shared_count;
    struct message_status status; /* of the last step */
    op_next *next;
};

static void search_continue(struct core *core, struct op *op, struct search *search);

/* An act ends its operation itself, so every step reports from `ending`. */
static void step_ended(struct core *core, struct op *step)
{
    struct search *search = step->request;
    COLUMBA_ASSERT(search->whole->state == OP_RUNNING);
    search->status = step->status;
    search_continue(core, search->whole, search);
}

static void flag_written(struct core *core, struct op *step)
{
    step->act = op_allocate(step, sizeof(*step->act));
    if (step->act == NULL) {
        step->status.error = ERR_NO_MEMORY;
    }
    if (step->act == NULL || step->status.error != COLUMBA_OK) {
        op_end(core, step);
        return;
    }
    *step->act = (struct act){
        .conversation = step->load->conversation, .kind = ACT_SET, .only_confirms = true};
    act_begin(core, step);
}

static void members_loaded(struct core *core, struct op *step)
{
    const struct named_direct_block *block = &((const struct search *)step->request)->block;
    const struct members_load *load = step->load;
    struct message_write write = {.packed = {0}};
    bool is_member = false;
    for (uint32_t i = 0; step->status.error == COLUMBA_OK && i < load->count; i++) {
        is_member = is_member || id_equal(&load->users[i], &block->user);
    }
    /* A user who has left can lift a block, unless another member may have set it. */
    const bool frees_other = step->status.error == COLUMBA_OK && block->unblocks &&
                             load->count == 1 && id_equal(&load->users[0], &block->other);
    /* A hint may be made of it after the whole has ended. */
    if (!op_keep(step, block->packed, &write.packed)) {
        step->status.error = ERR_NO_MEMORY;
    }
    if (!(is_member || frees_other) || step->status.error != COLUMBA_OK) {
        op_end(core, step);
        return;
    }
    const struct partition partition = partition_conversation(&core->cluster, &load->conversation);
    write_start(core, step, &partition, &write, level_for_writing(core, step, &partition.id),
                flag_written);
}

static void kind_loaded(struct core *core, struct op *step)
{
    if (step->status.error != COLUMBA_OK || step->load->kind != KIND_DIRECT) {
        op_end(core, step);
        return;
    }
    const struct id conversation = step->load->conversation;
    members_load(core, step, &conversation, level_for_loading(core, step, &conversation),
                 members_loaded);
}

static void inbox_read(struct core *core, struct op *step, const struct id *user,
                       struct message_read query, op_next *next)
{
    const struct partition partition = partition_user(&core->cluster, user);
    query.table = TABLE_INBOX;
    query.limit_rows = PAGE_ROWS;
    query.limit_bytes = PAGE_MAX_BYTES;
    query.flags = READ_FOLD;
    read_start(core, step, &partition, &query, level_for_loading(core, step, user), next);
}

static void other_page_read(struct core *core, struct op *step)
{
    struct search *search = step->request;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader,
                       step->status.error == COLUMBA_OK ? step->read->packed : slice_of(NULL, 0));
    while (packed_reader_next(&reader, &row)) {
        COLUMBA_ASSERT(search->shared_count < PAGE_ROWS);
        search->shared[search->shared_count] = clustering_to_id(TABLE_INBOX, row.clustering.data);
        search->shared_count++;
        if (step->read->more) {
            memcpy(search->begin, row.clustering.data, ID_BYTES);
            search->more = true;
        }
    }
    op_end(core, step);
}

static void own_page_read(struct core *core, struct op *step)
{
    struct search *search = step->request;
    uint8_t buffer[PAGE_ROWS * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    struct packed_reader reader;
    struct packed_row row;
    search->more = false;
    packed_reader_init(&reader,
                       step->status.error == COLUMBA_OK ? step->read->packed : slice_of(NULL, 0));
    while (packed_reader_next(&reader, &row)) {
        memcpy(search->begin, row.clustering.data, ID_BYTES);
        search->more = step->read->more;
        if (memcmp(row.clustering.data, search->block.pair.bytes, ID_BYTES) != 0) {
            writer_sized(&keys, row.clustering);
        }
    }
    COLUMBA_ASSERT(!keys.failed);
    if (writer_done(&keys).size == 0) {
        op_end(core, step);
    } else {
        inbox_read(core, step, &search->block.other,
                   (struct message_read){.keys = writer_done(&keys)}, other_page_read);
    }
}

static void step_run(struct core *core, struct op *step)
{
    struct search *search = step->request;
    step->ending = step_ended;
    if (search->shared_count == 0) {
        const struct message_read query = {.begin = slice_of(search->begin, sizeof(search->begin))};
        inbox_read(core, step, &search->block.user, query, own_page_read);
        return;
    }
    search->shared_count--;
    const struct id *conversation = &search->shared[search->shared_count];
    members_load_none(core, step, conversation, level_for_loading(core, step, conversation),
                      kind_loaded);
}

static void search_continue(struct core *core, struct op *op, struct search *search)
{
    if (search->status.error == COLUMBA_OK && (search->more || search->shared_count > 0)) {
        struct op *step = op_begin_coordinated(core);
        if (step != NULL) {
            step->request = search;
            step->consistency = op->consistency;
            op_trace_inherit(step, op);
            step_run(core, step);
            return;
        }
        search->status = (struct message_status){.error = ERR_OVERLOADED};
    }
    op->status = search->status;
    search->next(core, op);
}

void named_direct_block(struct core *core, struct op *op, const struct named_direct_block *block,
                        op_next *next)
{
    struct search *search = op_allocate(op, sizeof(*search));
    if (search == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    search->whole = op;
    search->block = *block;
    search->more = true;
    search->next = next;
    search_continue(core, op, search);
}
