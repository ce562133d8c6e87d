#include "tests/sim/workload/told.h"

#include <string.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "node/store/row/key.h"
#include "node/store/row/schema.h"
#include "ring/consistency.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/sim/faults/rings.h"

/* An event's conversation and message, as they stand side by side in every row of a log. */
struct search {
    uint8_t ids[2 * ID_BYTES];
    bool is_found;
};

static bool visit(void *context, struct slice key, struct slice value)
{
    struct search *search = context;
    (void)key;
    search->is_found = memmem(value.data, value.size, search->ids, sizeof search->ids) != NULL;
    return !search->is_found;
}

static bool is_in(const struct host *host, enum local_table table, struct search *search)
{
    search->is_found = false; /* a log without rows is visited nowhere */
    const uint8_t begin = (uint8_t)table;
    const uint8_t end = (uint8_t)(table + 1);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .backwards = true,
                                     .begin = slice_of(&begin, 1),
                                     .end = slice_of(&end, 1),
                                     .visit = visit,
                                     .context = search};
    return host->engine->table->scan(host->engine, &scan) == COLUMBA_OK && search->is_found;
}

/* Who tells of it has it, mostly. */
static bool is_in_a_log(const struct host *teller, const struct message_sync_event *event)
{
    const struct world *world = teller->world;
    struct search search;
    memcpy(search.ids, event->conversation.bytes, ID_BYTES);
    memcpy(search.ids + ID_BYTES, event->message.bytes, ID_BYTES);
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        const struct host *host = world->hosts[(teller->index + i) % world->plan.node_count];
        if (is_in(host, LOCAL_ARRIVAL, &search) || is_in(host, LOCAL_LOG, &search)) {
            return true;
        }
    }
    return false;
}

static bool has_row(const struct host *host, struct slice key)
{
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    bool has = host->engine->table->get(host->engine, SPACE_ROWS, TIER_ALL, key, &arena, &row) ==
               COLUMBA_OK;
    arena_clear(&arena);
    return has;
}

static struct row_key key_of(const struct id *conversation, enum table table, const struct id *id)
{
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, conversation),
                          .partition = *conversation,
                          .table = (uint8_t)table,
                          .clustering_size = ID_BYTES};
    clustering_of_id(table, id, key.clustering);
    return key;
}

/* The message, the change or the act that it tells of: whoever reads that at a quorum finds it. */
static bool is_on_a_quorum(const struct world *world, const struct message_sync_event *event)
{
    enum happening_about about = happening_about(event->kind);
    if (world->rings != NULL) {
        return true; /* of which replicas, each host knows for itself */
    }
    if (about == ABOUT_NOTHING) {
        return false;
    }
    struct row_key key =
        key_of(&event->conversation, about == ABOUT_MESSAGE ? TABLE_MESSAGE : TABLE_CHANGE,
               &event->message);
    struct key_bytes bytes = row_key_encode(&key);
    const struct replica_set *replicas = placement_replicas(world->topology, key.token);
    /* What was sent at ONE may be named when one disk has it; its text comes from a quorum. */
    const bool is_only_named = event->row == 0 && event->record.size == 0;
    const unsigned quorum = is_only_named ? 1 : consistency_quorum(world->topology, replicas);
    unsigned count = 0;
    for (unsigned i = 0; count < quorum && i < replicas->count; i++) {
        count += has_row(world->hosts[replicas->node[i]], key_slice(&bytes));
    }
    return count >= quorum;
}

/* Once it is there it stays. */
static bool is_safe(struct world *world, const struct message_sync_event *event)
{
    struct id *known =
        &world->told[bytes_get_u32_be(event->message.bytes + ID_BYTES - 4) % WORLD_TOLD];
    if (!id_is_zero(known) && id_equal(known, &event->message)) {
        return true;
    }
    if (!is_on_a_quorum(world, event)) {
        return false;
    }
    if (event->row != 0) {
        *known = event->message;
    }
    return true;
}

/* The logs are searched last: nearly always it is not needed, and takes as long as they are. */
void told_check(const struct host *host, const struct message_sync_events *events)
{
    for (uint32_t i = 0; i < events->event_count; i++) {
        const struct message_sync_event *event = &events->events[i];
        if (happening_about(event->kind) != ABOUT_SIGNAL && !is_safe(host->world, event) &&
            !is_in_a_log(host, event)) {
            findings_add(&host->world->findings, "host %u tells a device of what is on no disk",
                         host->index);
        }
    }
}

/* A data centre may keep nothing afterwards, and acknowledge all the same what is local to it. */
void told_check_acknowledged(const struct host *host, const struct host_send *send)
{
    const struct topology *topology = rings_of(host);
    if (topology == NULL || !topology->is_changing || host->world->plan.has_centres) {
        return;
    }
    const struct row_key key = key_of(&send->conversation, TABLE_MESSAGE, &send->message);
    const struct key_bytes bytes = row_key_encode(&key);
    const struct replica_set replicas =
        rings_replicas_by(host->world, topology->version, key.token);
    bool is_kept = replicas.after == 0;
    for (unsigned i = 0; i < replicas.count && !is_kept; i++) {
        is_kept = (replicas.after >> i & 1u) != 0 &&
                  has_row(host->world->hosts[replicas.node[i]], key_slice(&bytes));
    }
    if (!is_kept) {
        findings_add(&host->world->findings,
                     "host %u acknowledges a message that only replicas have that give it up",
                     host->index);
    }
}
