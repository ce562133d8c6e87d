#include "node/shell/restore/restore_ring.h"

#include <sys/param.h>

#include "node/core/coordinator/register_state.h"
#include "node/shell/ring/cluster.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "node/store/scan/union.h"
#include "ring/document.h"
#include "ring/factors.h"
#include "ring/token.h"
#include "trust/certificate.h"

static struct row_key ring_row(void)
{
    struct row_key row = {.partition = DOCUMENT_REGISTER, .table = TABLE_REGISTER};
    row.token = token_of_partition(PARTITION_REGISTER, &row.partition);
    return row;
}

uint64_t restore_ring_token(void)
{
    return ring_row().token;
}

/* What the nodes had agreed on about the ring; empty: it was still the configuration's. */
static enum columba_error ring_find(const json_t *members, struct ring_record *newest)
{
    size_t i;
    const json_t *member;
    json_array_foreach(members, i, member)
    {
        struct ring_record record;
        const json_t *file = json_object_get(json_object_get(member, "manifest"), "record");
        const enum columba_error error = ring_record_take(file, &record);
        if (error != COLUMBA_OK) {
            return error;
        }
        if (document_version(record.document) > document_version(newest->document)) {
            ring_record_clear(newest);
            *newest = record;
        } else {
            ring_record_clear(&record);
        }
    }
    return COLUMBA_OK;
}

/* A keyspace has one such period, so a second one extends the first. */
static void reuse_note(const struct restore_ring *ring, struct topology_keyspace *keyspace)
{
    const uint64_t reused_ms =
        bar_ledger_reuse_ms(ring->ledger, certificate_scope(keyspace->name),
                            MAX(keyspace->created_ms, keyspace->reclaimed_ms));
    if (reused_ms == 0) {
        return;
    }
    keyspace->reused_ms = keyspace->reused_ms != 0 ? keyspace->reused_ms : reused_ms;
    keyspace->reclaimed_ms = 0;
    log_warning(ring->log, "restoring",
                "a later keyspace had the name %.*s: the restored one rejects the identities that "
                "were issued for that name since. Issue new ones once the cluster is up",
                (int)keyspace->name.size, (const char *)keyspace->name.data);
}

/* Factors of its own a keyspace keeps where the new cluster has the nodes for them. NULL: no
 * memory. */
static struct topology_keyspace *keyspaces_fit(const struct restore_ring *ring,
                                               const struct topology_spec *old, struct arena *arena)
{
    struct topology_keyspace *others =
        arena_allocate_array(arena, old->other_count + 1u, sizeof(*others));
    for (uint32_t i = 0; others != NULL && i < old->other_count; i++) {
        struct topology_problem problem;
        others[i] = old->others[i];
        reuse_note(ring, &others[i]);
        if (factors_check_new(ring->configured, others[i].factors, others[i].factor_count,
                              &problem) != COLUMBA_OK) {
            log_warning(ring->log, "replication",
                        "keyspace %.*s gets the cluster's replication instead of its own (%s); "
                        "change it with `columbactl keyspace alter`",
                        (int)others[i].name.size, (const char *)others[i].name.data, problem.text);
            others[i].factor_count = 0;
        }
    }
    return others;
}

/* The ring that the nodes begin with: the configuration's, with the keyspaces of the backup, for
 * rows know theirs by number. All nodes make the same of it. */
static enum columba_error ring_write(struct restore_ring *ring, struct slice was,
                                     struct arena *arena)
{
    struct topology_spec old, spec;
    uint8_t *bytes = arena_allocate(arena, DOCUMENT_MAX_BYTES);
    enum columba_error error = document_decode(was, arena, &old);
    if (error == COLUMBA_OK) {
        error = document_of(ring->configured, arena, &spec);
    }
    if (error != COLUMBA_OK || bytes == NULL) {
        return error == COLUMBA_OK ? ERR_NO_MEMORY : error;
    }
    if (old.keyspace_last == 0 && old.keyspace.retention_s == 0) {
        return COLUMBA_OK;
    }
    spec.keyspace.retention_s = old.keyspace.retention_s;
    spec.others = keyspaces_fit(ring, &old, arena);
    spec.other_count = old.other_count;
    spec.keyspace_last = old.keyspace_last;
    struct writer writer = writer_of(bytes, DOCUMENT_MAX_BYTES);
    if (spec.others == NULL || !document_encode(&spec, &writer)) {
        return spec.others == NULL ? ERR_NO_MEMORY : ERR_TOO_LARGE;
    }
    error = topology_create(memory_system(), &spec, &ring->topology, NULL);
    return error != COLUMBA_OK ? error : ring_record_make(writer_done(&writer), &ring->record);
}

struct newest_ring {
    struct ring_record record;
    enum columba_error error;
};

static bool register_visit(void *context, struct slice key, struct slice row)
{
    struct newest_ring *newest = context;
    struct register_state state;
    struct cell cell;
    (void)key;
    if (row_find(row, COLUMN_REGISTER_STATE, &cell) && register_state_read(cell.value, &state) &&
        document_version(state.value) > document_version(newest->record.document)) {
        ring_record_clear(&newest->record);
        newest->error = ring_record_make(state.value, &newest->record);
    }
    return false;
}

/* Takes over the record. */
static enum columba_error ring_adopt(struct restore_ring *ring, struct newest_ring *newest)
{
    if (newest->error != COLUMBA_OK ||
        document_version(newest->record.document) <= document_version(ring->old.document)) {
        ring_record_clear(&newest->record);
        return newest->error;
    }
    restore_ring_clear(ring);
    ring->old = newest->record;
    struct arena arena;
    arena_init(&arena, memory_system(), CLUSTER_DOCUMENT_ARENA_BYTES);
    const enum columba_error error = ring_write(ring, ring->old.document, &arena);
    arena_clear(&arena);
    return error;
}

enum columba_error restore_ring_read_manifests(struct restore_ring *ring, const json_t *members)
{
    struct newest_ring newest = {.error = COLUMBA_OK};
    newest.error = ring_find(members, &newest.record);
    return ring_adopt(ring, &newest);
}

enum columba_error restore_ring_read_stores(struct restore_ring *ring,
                                            struct engine *const *engines, size_t count)
{
    struct newest_ring newest = {.error = COLUMBA_OK};
    const struct row_key row = ring_row();
    const struct key_bytes begin = row_key_encode(&row);
    struct key_bytes end = begin;
    end.bytes[end.size] = 0;
    end.size++;
    const struct union_scan scan = {.engines = engines,
                                    .count = count,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = register_visit,
                                    .context = &newest};
    const enum columba_error error = union_run(memory_system(), &scan);
    if (error != COLUMBA_OK) {
        newest.error = error;
    }
    return ring_adopt(ring, &newest);
}

const struct topology *restore_ring_topology(const struct restore_ring *ring)
{
    return ring->topology != NULL ? ring->topology : ring->configured;
}

void restore_ring_clear(struct restore_ring *ring)
{
    ring_record_clear(&ring->old);
    ring_record_clear(&ring->record);
    topology_destroy(ring->topology);
    ring->topology = NULL;
}
