#include "node/core/write_observers.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/doubts.h"
#include "node/core/replica/page/inbox_index.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

void write_observe_request(struct core *core, uint16_t node, const struct message *message)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    doubts_record_request(core, node, message);
    if (message->type != MESSAGE_WRITE) {
        return;
    }
    if (message->write.is_repair) {
        slow_start_note_repair(core);
    }
    recounts_note(core, &message->write, node);
}

/* A conversation's row names the membership version that it will have. */
static void version_note(struct core *core, const struct id *conversation, struct slice row)
{
    struct cell cell;
    if (row_find(row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell) && cell.value.size == 8) {
        version_cache_raise(&core->versions, conversation, bytes_get_u64_be(cell.value.data),
                            core->batch.open);
    }
}

/* False: only a remnant of the message, which no page shows. */
static bool message_note(struct core *core, const struct id *conversation,
                         const struct packed_row *row)
{
    struct id clustering;
    struct cell cell;
    if (!id_from_slice(row->clustering, &clustering) || message_is_left(row->row)) {
        return false;
    }
    const bool is_deletion = row_find(row->row, COLUMN_MESSAGE_DELETED, &cell);
    const struct id message = clustering_to_id(TABLE_MESSAGE, clustering.bytes);
    leads_note(&core->leads, leads_key(conversation), &message, core->unix_ms + CLOCK_WARN_MS,
               core->unix_ms + CLOCK_AHEAD_MAX_MS);
    tombstone_probe_note(&core->tombstone_probe, &(struct probe_origin){*conversation, clustering},
                         is_deletion);
    if (is_deletion) {
        dead_runs_delete(&core->dead_runs, conversation, &clustering);
    } else {
        dead_runs_write(&core->dead_runs, conversation, &clustering);
    }
    return true;
}

bool write_observe_row(struct core *core, const struct id *partition, const struct packed_row *row)
{
    if (row->table == TABLE_MESSAGE) {
        return message_note(core, partition, row);
    }
    if (row->table == TABLE_CONVERSATION) {
        version_note(core, partition, row->row);
    } else if (row->table == TABLE_POSITION) {
        sessions_meet_row(core, partition, row);
    } else if (collect_is_of_application(row->table)) {
        collect_note(core, partition, row->clustering);
    }
    if (row->table == TABLE_WIDE) {
        dead_rows_note(core, partition, row);
    }
    return false;
}

void write_observe_effect(struct core *core, const struct effect *effect)
{
    COLUMBA_ASSERT(effect->type == EFFECT_MERGE || effect->type == EFFECT_DROP ||
                   effect->type == EFFECT_INGEST);
    const struct slice key = effect->write.key;
    history_cache_write(&core->history_cache, key, effect->write.value, core->batch.open);
    if (row_key_table(key) == TABLE_INBOX) {
        inbox_indexes_write(core->inbox_indexes, key, core->batch.open);
    }
    if (core->fingerprints.has_key) {
        fingerprints_write(core, key, effect->write.value);
    }
    struct erase_batch *erasure = core->erase.batch;
    if (erasure != nullptr && erasure->notes.is_on && effect->type == EFFECT_MERGE) {
        erase_notes_test(&erasure->notes, &erasure->pass, key, effect->write.value);
    }
}
