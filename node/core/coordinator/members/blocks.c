#include "node/core/coordinator/members/blocks.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"

/* Reads in flight: at most so many, and such a share of all operations. */
#define AT_ONCE_MAX 64u
#define OPERATIONS_SHARE 16u
#define KEYS_MAX (READ_KEYS_MAX_BYTES / (1u + ID_BYTES))

static void rules_take(struct blocks *blocks, uint32_t index, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        while (blocks->direction == BLOCKS_BY_USER && index + 1 < blocks->count &&
               id_bytes_compare(blocks->others[index].bytes, row.clustering.data) < 0) {
            index++;
        }
        /* The row under one's own id is the rule for strangers. */
        blocks->found[index] = contact_of_row(row.row).rule == CONTACT_BLOCKED &&
                               !id_equal(&blocks->others[index], &blocks->user);
    }
}

static void rules_read(struct core *core, struct op *part)
{
    const struct part *state = part->request;
    if (part_whole(core, part) != NULL) {
        struct blocks *blocks = container_of(state->parts, struct blocks, parts);
        if (part->status.error == COLUMBA_OK) {
            rules_take(blocks, state->index, part->read->packed);
        } else {
            blocks->failure = part->status;
            blocks->failure.text = slice_of(NULL, 0); /* it ends with the part */
        }
    }
    part_end(core, part);
}

static void rules_ask(struct core *core, struct op *op, struct blocks *blocks)
{
    COLUMBA_ASSERT(blocks->asked < blocks->count);
    struct op *part = part_begin(core, op, &blocks->parts, blocks->asked, sizeof(struct part));
    if (part == NULL) {
        core->counters.overloaded++;
        blocks->failure = (struct message_status){.error = ERR_OVERLOADED};
        return;
    }
    const bool is_by_user = blocks->direction == BLOCKS_BY_USER;
    const struct id *owner = is_by_user ? &blocks->user : &blocks->others[blocks->asked];
    const uint32_t most = is_by_user ? KEYS_MAX : 1;
    uint8_t bytes[READ_KEYS_MAX_BYTES];
    struct writer keys = writer_of(bytes, sizeof(bytes));
    for (uint32_t i = 0; i < most && blocks->asked < blocks->count; i++) {
        const struct id *key = is_by_user ? &blocks->others[blocks->asked] : &blocks->user;
        writer_sized(&keys, slice_of(key->bytes, ID_BYTES));
        blocks->asked++;
    }
    COLUMBA_ASSERT(!keys.failed);
    const struct message_read query = {.table = TABLE_CONTACT,
                                       .keys = writer_done(&keys),
                                       .limit_rows = most,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_user(&core->cluster, owner);
    read_start(core, part, &partition, &query, level_for_loading(core, op, owner), rules_read);
}

static bool is_over(const struct blocks *blocks)
{
    return blocks->failure.error != COLUMBA_OK || blocks->asked == blocks->count;
}

bool blocks_find(struct core *core, struct op *op, struct blocks *blocks, op_next *again)
{
    if (blocks->found == NULL) {
        blocks->found = op_allocate(op, (blocks->count + 1) * sizeof(*blocks->found));
        blocks->failure.error = blocks->found == NULL ? ERR_NO_MEMORY : COLUMBA_OK;
    }
    if (is_over(blocks) || core->config.ignores_contacts) {
        op->status = blocks->failure;
        return true;
    }
    const uint32_t share = 1 + core->ops.capacity / OPERATIONS_SHARE;
    parts_begin(&blocks->parts, again);
    for (uint32_t i = 0; i < AT_ONCE_MAX && i < share && !is_over(blocks); i++) {
        rules_ask(core, op, blocks);
    }
    parts_wait(core, op, &blocks->parts);
    return false;
}
