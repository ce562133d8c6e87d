#include "node/core/task/recounts.h"

#include "base/assert.h"
#include "node/core/coordinator/crowd/recount.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/state.h"

#define WORD_BITS 64U
#define TALLIES (UINT8_MAX + 1U)

struct tally_place {
    struct id conversation;
    struct crowd_key key; /* only the first byte of its user is set */
};

static struct recount_entry *entry_find(struct recounts *recounts, const struct tally_place *place)
{
    for (uint32_t i = 0; i < recounts->count; i++) {
        struct recount_entry *entry = &recounts->entries[i];
        if (id_equal(&entry->message, &place->key.message) &&
            id_equal(&entry->conversation, &place->conversation)) {
            return entry;
        }
    }
    return NULL;
}

static void tally_enqueue(struct core *core, const struct tally_place *place)
{
    struct recounts *recounts = &core->recounts;
    struct recount_entry *entry = entry_find(recounts, place);
    if (entry == NULL && recounts->count == RECOUNT_MESSAGES_MAX) {
        return;
    }
    if (entry == NULL) {
        entry = &recounts->entries[recounts->count];
        recounts->count++;
        *entry = (struct recount_entry){place->conversation, place->key.message, 0, {0}};
    }
    const uint8_t tally = place->key.user.bytes[0];
    entry->tallies[tally / WORD_BITS] |= UINT64_C(1) << tally % WORD_BITS;
    /* By then this write is over, and so is any change that read the message before it. */
    entry->due_ms = core->now_ms + 2 * (uint64_t)core->config.write_timeout_ms;
}

static bool is_remote(const struct cluster *cluster, uint16_t node)
{
    return node < cluster->peer_count && cluster->peers[node].position != POSITION_NONE &&
           cluster_datacenter_of(cluster, node) != cluster_datacenter(cluster);
}

void recounts_note(struct core *core, const struct message_write *write, uint16_t sender)
{
    const bool is_remote_change =
        write->outbox_kind == HAPPENED_CHANGE && is_remote(&core->cluster, sender);
    if (write->partition_kind != PARTITION_CONVERSATION ||
        !(write->is_repair || is_remote_change)) {
        return;
    }
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    packed_reader_init(&reader, write->packed);
    while (packed_reader_next(&reader, &row)) {
        if (row.table == TABLE_MARK && row_find(row.row, COLUMN_MARK_REACTION, &cell)) {
            COLUMBA_ASSERT(row.clustering.size == sizeof(struct crowd_key));
            struct tally_place place = {.conversation = write->partition};
            memcpy(&place.key, row.clustering.data, ID_BYTES + 1);
            tally_enqueue(core, &place);
        }
    }
}

/* Removes the entry with its last tally. */
static struct tally_place tally_dequeue(struct recounts *recounts, struct recount_entry *entry)
{
    struct tally_place place = {.conversation = entry->conversation, .key.message = entry->message};
    unsigned tally = 0;
    while ((entry->tallies[tally / WORD_BITS] >> tally % WORD_BITS & 1U) == 0) {
        tally++;
        COLUMBA_ASSERT(tally < TALLIES);
    }
    place.key.user.bytes[0] = (uint8_t)tally;
    entry->tallies[tally / WORD_BITS] &= ~(UINT64_C(1) << tally % WORD_BITS);
    if ((entry->tallies[0] | entry->tallies[1] | entry->tallies[2] | entry->tallies[3]) == 0) {
        recounts->count--;
        *entry = recounts->entries[recounts->count];
    }
    return place;
}

static void recount_finish(struct core *core, struct op *op)
{
    const struct tally_place *place = op->request;
    const bool has_failed = op->status.error != COLUMBA_OK;
    COLUMBA_ASSERT(core->recounts.is_running);
    if (has_failed && cluster_has_keyspace(&core->cluster, &place->conversation)) {
        tally_enqueue(core, place);
    }
    core->recounts.is_running = false;
    op_end(core, op);
    if (!has_failed) {
        recounts_tick(core);
    }
}

static void on_message_read(struct core *core, struct op *op)
{
    const struct tally_place *place = op->request;
    if (op->status.error != COLUMBA_OK) {
        recount_finish(core, op);
        return;
    }
    struct slice row = read_first_row(op);
    if (crowd_has_ended(&place->key.message, row, clock_message_ms(core))) {
        recount_finish(core, op);
    } else if (op_keep(op, row, &row)) {
        crowd_recount(core, op, &place->conversation, &place->key, row, recount_finish);
    } else {
        op->status.error = ERR_NO_MEMORY;
        recount_finish(core, op);
    }
}

static void recount_begin(struct core *core, struct recount_entry *entry)
{
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    struct tally_place *place = op_allocate(op, sizeof(*place));
    if (place == NULL) {
        op_end(core, op);
        return;
    }
    *place = tally_dequeue(&core->recounts, entry);
    op->request = place;
    core->recounts.is_running = true;
    crowd_message_read(core, op, &place->conversation, &place->key.message,
                       level_reads(core, &place->conversation), on_message_read);
}

void recounts_tick(struct core *core)
{
    struct recounts *recounts = &core->recounts;
    if (recounts->is_running || core->mode != NODE_SERVING || !clock_may_stamp(core)) {
        return;
    }
    for (uint32_t i = 0; i < recounts->count; i++) {
        if (recounts->entries[i].due_ms <= core->now_ms) {
            recount_begin(core, &recounts->entries[i]);
            return;
        }
    }
}
