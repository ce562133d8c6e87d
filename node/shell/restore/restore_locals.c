#include "node/shell/restore/restore_locals.h"

#include <string.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/machine/recovery.h"
#include "node/core/replica/log/user_log.h"
#include "node/shell/restore/restore_bars.h"
#include "node/store/engine/change_log.h"
#include "node/store/engine/id_bound.h"
#include "node/store/row/erased.h"
#include "ring/token.h"

static void inbox_remove(struct restore_locals *locals, const struct id *user,
                         const struct id *conversation, bool is_erased)
{
    static const uint8_t tables[] = {TABLE_INBOX, TABLE_FOLLOWED};
    struct row_key key = {.token = token_of_partition(PARTITION_USER, user), .partition = *user};
    memcpy(key.clustering, conversation->bytes, ID_BYTES);
    for (size_t i = 0; i < sizeof tables; i++) {
        key.table = tables[i];
        key.clustering_size = (uint8_t)table_clustering_bytes(key.table);
        uint8_t buffer[RESTORE_BARS_LEAVING_BYTES];
        const struct slice row =
            is_erased ? row_erased() : restore_bars_leaving(locals->target->bars, &key, buffer);
        if (row.size > 0) {
            const struct key_bytes encoded = row_key_encode(&key);
            restore_target_write(locals->target, key_slice(&encoded), row);
        }
    }
}

/* The backup may hold the inbox row of an erased or banned user only as pending events
 * (user_log.h), which would create it. */
static void arrivals_screen(struct restore_locals *locals, struct slice row)
{
    const struct erasures erasures = {locals->target->erasures->all,
                                      locals->target->erasures->count};
    struct reader reader = reader_of(row);
    if (erasures.count + locals->target->bars->count == 0 ||
        reader_u8(&reader) != USER_LOG_FORMAT) {
        return;
    }
    while (reader_left(&reader) > 0 && !reader.failed) {
        const uint8_t kind = reader_u8(&reader);
        const struct id conversation = reader_id(&reader);
        const bool is_erased = erasure_scope_of(&erasures, &conversation) != 0;
        (void)reader_id(&reader); /* the message */
        if ((kind & ARRIVAL_HAS_LIFETIME) != 0) {
            (void)reader_u32(&reader);
        }
        for (uint16_t left = reader_u16(&reader); left > 0; left--) {
            (void)reader_u8(&reader); /* the flags */
            const struct id user = reader_id(&reader);
            if (!reader.failed) {
                inbox_remove(locals, &user, &conversation,
                             is_erased || erasure_scope_of(&erasures, &user) != 0);
            }
        }
    }
}

/* The key under which the row goes on; size 0: it does not. Events under way of users that are not
 * this node's cost some room, and nobody reads them. */
static struct key_bytes local_key_of(struct restore_locals *locals, struct slice key)
{
    uint64_t sequence;
    struct id user;
    uint64_t next = locals->sequence + 1;
    if (local_sequence_key_decode(LOCAL_OUTBOX, key, &sequence)) {
        return local_sequence_key(LOCAL_OUTBOX, next);
    }
    if (local_sequence_key_decode(LOCAL_ARRIVAL, key, &sequence)) {
        return local_sequence_key(LOCAL_ARRIVAL, next);
    }
    if (local_log_key_decode(key, &user, &sequence)) {
        return local_log_key(bytes_get_u64_be(key.data + 1), &user, next);
    }
    return (struct key_bytes){0};
}

static bool local_restore(void *context, struct slice key, struct slice value)
{
    struct restore_locals *locals = context;
    struct key_bytes next = local_key_of(locals, key);
    if (next.size > 0) {
        if (key.data[0] == LOCAL_ARRIVAL) {
            arrivals_screen(locals, value);
        }
        locals->sequence++;
        restore_target_put(locals->target, key_slice(&next), value);
    }
    return locals->target->error == COLUMBA_OK;
}

/* The rows of the table whose keys go on with a token or sequence in the range. */
static enum columba_error locals_scan(struct restore_locals *locals, struct engine *source,
                                      enum local_table table, const struct restore_range *range)
{
    uint8_t begin[1 + sizeof(uint64_t)] = {(uint8_t)table};
    uint8_t end[sizeof begin] = {(uint8_t)(range->last == UINT64_MAX ? table + 1 : table)};
    bytes_put_u64_be(begin + 1, range->first);
    bytes_put_u64_be(end + 1, range->last + 1);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(begin, sizeof begin),
                                     .end = slice_of(end, sizeof end),
                                     .visit = local_restore,
                                     .context = locals};
    const enum columba_error error = source->table->scan(source, &scan);
    return error == COLUMBA_OK ? locals->target->error : error;
}

enum columba_error restore_locals_copy(struct restore_locals *locals,
                                       const struct restore_source *part, uint64_t start_count)
{
    static const struct restore_range all = {0, UINT64_MAX};
    const struct restore_plan *plan = locals->plan;
    uint64_t bound_ms = 0;
    struct engine *source = part->engine;
    if (!restore_plan_needs(plan, part->member)) {
        return COLUMBA_OK;
    }
    locals->sequence = start_count << SEQUENCE_COUNT_BITS;
    enum columba_error error = locals_scan(locals, source, LOCAL_OUTBOX, &all);
    for (size_t i = 0; i < plan->count && error == COLUMBA_OK; i++) {
        if (restore_plan_holds(plan, part->member, plan->ranges[i].first)) {
            error = locals_scan(locals, source, LOCAL_LOG, &plan->ranges[i]);
        }
    }
    if (error == COLUMBA_OK) {
        error = locals_scan(locals, source, LOCAL_ARRIVAL, &all);
    }
    if (error == COLUMBA_OK) {
        error = id_bound_get(source, memory_system(), &bound_ms);
    }
    if (bound_ms > locals->ids_bound_ms) {
        locals->ids_bound_ms = bound_ms;
    }
    return error == COLUMBA_OK ? locals->target->error : error;
}

static void ids_bound_write(struct restore_locals *locals)
{
    uint8_t row[ID_BOUND_BYTES];
    const struct key_bytes key = id_bound_key();
    id_bound_encode(locals->ids_bound_ms, row);
    restore_target_put(locals->target, key_slice(&key), slice_of(row, sizeof row));
}

/* As after a plain rebuild, the change log counts as complete, so consumers keep their positions.
 * What the backup brought is in the other replicas' logs. */
static void change_floor_write(struct restore_locals *locals)
{
    uint8_t row[CHANGE_FLOOR_BYTES];
    const struct key_bytes key = change_floor_key();
    restore_target_put(locals->target, key_slice(&key), change_floor_encode(0, row));
}

void restore_locals_finish(struct restore_locals *locals)
{
    const struct restore_options *options = locals->target->options;
    if (options->rebuilds && options->config->change_retention_ms != 0) {
        change_floor_write(locals);
    }
    ids_bound_write(locals);
}
