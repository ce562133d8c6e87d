#include "tests/sim/workload/follower.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hash.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/store/engine/sorted_map.h"
#include "node/store/row/cover.h"
#include "node/store/row/message_end.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

#define PAUSE_MEAN_US 500000u
#define CRASH_PERMILLE 100u
#define MERGE_PERMILLE 100u
#define SMALL_PAGE_PERMILLE 300u
#define SMALL_PAGE_MAX 8u

enum phase {
    PHASE_POSITION,
    PHASE_SNAPSHOT,
    PHASE_FOLLOW,
    PHASE_LAST_SCAN,
    PHASE_CATCH_UP,
    PHASE_DONE
};

struct follower {
    struct world *world;
    struct caller caller;
    struct random random;
    struct arena arena;
    enum phase phase;
    bool is_finishing;
    struct slice stream_position;
    struct slice scan_position;
    struct slice old_page;
    /* An entry's `pins` is the hash of its record's fields. */
    struct sorted_map copy;
    struct sorted_map scanned;
    struct engine *engine; /* that is being compared */
};

static void step(void *context, uint64_t argument);

static void step_after(struct follower *follower, bool pauses)
{
    const uint64_t pause_us = pauses ? random_exponential(&follower->random, PAUSE_MEAN_US) : 0;
    schedule_after(&follower->world->schedule, 1 + pause_us, step, follower, 0);
}

static void keep(struct follower *follower, struct slice bytes, struct slice *out_copy)
{
    const int failed = arena_copy(&follower->arena, bytes, out_copy);
    COLUMBA_ASSERT(failed == 0);
}

static uint32_t *hash_slot(struct sorted_map *map, const struct record *record)
{
    uint8_t buffer[KEY_MAX_BYTES];
    struct writer key = writer_of(buffer, sizeof(buffer));
    writer_u8(&key, record->type);
    writer_id(&key, &record->owner);
    writer_bytes(&key, record->key);
    struct sorted_entry *entry = sorted_map_insert(map, writer_done(&key));
    COLUMBA_ASSERT(entry != NULL);
    return &entry->pins;
}

static uint32_t record_hash(const struct record *record)
{
    return (uint32_t)XXH3_64bits(record->fields.data, record->fields.size) | 1U;
}

static void finding_add(struct follower *follower, const struct record *record, const char *what)
{
    char owner[ID_TEXT_BYTES];
    id_to_text(&record->owner, owner);
    findings_add(&follower->world->findings, "%s: a %s of %s", what,
                 record_type_find(record->type)->name, owner);
}

/* A late hint or repair leaves a row that only its cover deletes. */
static struct slice row_cover(struct follower *follower, struct slice key, struct slice row)
{
    uint8_t bytes[KEY_PREFIX_BYTES];
    struct slice clustering, covers, covered = row;
    memcpy(bytes, key.data, KEY_PREFIX_BYTES);
    bytes[KEY_PREFIX_BYTES - 1] = TABLE_COVER;
    if (row_key_table(key) != TABLE_WIDE || !row_key_clustering(key, &clustering) ||
        follower->engine->table->get(follower->engine, SPACE_ROWS, TIER_ALL,
                                     slice_of(bytes, sizeof(bytes)), &follower->arena,
                                     &covers) != COLUMBA_OK) {
        return row;
    }
    const enum columba_error error = covers_apply(covers, clustering, &follower->arena, &covered);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    return covers_have_changed(row, covered) ? covered : row;
}

static bool row_compare(void *context, struct slice key, struct slice row)
{
    struct follower *follower = context;
    const struct world *world = follower->world;
    const uint64_t unix_ms = world->has_wild_clocks
                                 ? UINT64_MAX
                                 : UNIX_EPOCH_MS + world_now_us(world) / 1000 + CLOCK_AHEAD_MAX_MS;
    struct record record;
    /* Expiry is no change: a consumer applies it by itself. */
    if (!record_key_is_wanted(key, world->plan.keyspace, record_types_all()) ||
        stored_row_is_over(key, row, unix_ms)) {
        return true;
    }
    struct record expired;
    row = row_cover(follower, key, row);
    const bool is_converted = record_from_row(key, row, 0, &follower->arena, &record) &&
                              record_from_row(key, row, unix_ms, &follower->arena, &expired);
    COLUMBA_ASSERT(is_converted);
    if (record.fields.size == 0 || !slice_equal(record.fields, expired.fields)) {
        return true;
    }
    if (*hash_slot(&follower->scanned, &record) != record_hash(&record)) {
        finding_add(follower, &record, "a scan differs from the store");
    }
    if (*hash_slot(&follower->copy, &record) != record_hash(&record)) {
        finding_add(follower, &record, "the change stream missed a change");
    }
    return true;
}

static void hosts_compare(struct follower *follower)
{
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_compare,
                                     .context = follower};
    for (uint16_t i = 0; i < (uint16_t)follower->world->plan.node_count; i++) {
        struct engine *engine = follower->world->hosts[i]->engine;
        follower->engine = engine;
        if (!world_is_lost(follower->world, i)) {
            const enum columba_error error = engine->table->scan(engine, &scan);
            COLUMBA_ASSERT(error == COLUMBA_OK);
        }
    }
}

static bool is_scanning(const struct follower *follower)
{
    return follower->phase == PHASE_SNAPSHOT || follower->phase == PHASE_LAST_SCAN;
}

static void page_apply(struct follower *follower, const struct message_records *page)
{
    struct sorted_map *map =
        follower->phase == PHASE_LAST_SCAN ? &follower->scanned : &follower->copy;
    struct record record;
    uint32_t count = 0;
    for (struct reader reader = reader_of(page->packed); record_next(&reader, &record); count++) {
        if (record.is_context) {
            continue;
        }
        uint32_t *hash = hash_slot(map, &record);
        if (*hash != 0 && is_scanning(follower)) {
            finding_add(follower, &record, "a scan repeats a record");
        }
        *hash = record_hash(&record);
    }
    keep(follower, page->position,
         is_scanning(follower) ? &follower->scan_position : &follower->stream_position);
    if (follower->old_page.size == 0 && count <= RECORDS_MAX) {
        keep(follower, page->packed, &follower->old_page);
    }
}

static void phase_advance(struct follower *follower, const struct message_records *page)
{
    if (page->more || (follower->phase == PHASE_FOLLOW && !follower->is_finishing) ||
        (follower->phase == PHASE_CATCH_UP && page->nodes_unread > 0)) {
        return;
    }
    follower->scan_position.size = 0;
    if (++follower->phase == PHASE_DONE) {
        hosts_compare(follower);
    }
}

static void responded(void *context, const struct message *response)
{
    struct follower *follower = context;
    const bool is_page = response != NULL && response->type == MESSAGE_RECORDS;
    if (is_page && !random_chance(&follower->random, CRASH_PERMILLE)) {
        page_apply(follower, &response->records);
        phase_advance(follower, &response->records);
    } else if (response != NULL && !is_page && response->status.error == ERR_POSITION_EXPIRED) {
        findings_add(&follower->world->findings, "a position expired within the retention");
        follower->phase = PHASE_DONE;
    } else if (response != NULL && !is_page && response->status.error == ERR_INVALID &&
               !follower->world->has_wild_clocks) {
        findings_add(&follower->world->findings, "a node rejects what a node returned: %.*s",
                     (int)response->status.text.size, (const char *)response->status.text.data);
    }
    step_after(follower, !is_page || !response->records.more);
}

static void step(void *context, uint64_t argument)
{
    (void)argument;
    struct follower *follower = context;
    struct world *world = follower->world;
    struct random *random = &follower->random;
    if (world->is_over || follower->phase == PHASE_DONE) {
        return;
    }
    const uint16_t host = (uint16_t)random_under(random, world->plan.node_count);
    /* The world waits for the nodes to fall idle. */
    if ((world->is_calm && !follower->is_finishing) || world_is_lost(world, host)) {
        step_after(follower, !world_is_lost(world, host));
        return;
    }
    const bool is_small = random_chance(random, SMALL_PAGE_PERMILLE);
    struct message request = {
        .type = MESSAGE_RECORDS_READ,
        .records_read = {
            .position = is_scanning(follower) ? follower->scan_position : follower->stream_position,
            .limit = (uint32_t)random_between(random, 1, is_small ? SMALL_PAGE_MAX : RECORDS_MAX),
            .consistency = follower->is_finishing ? CONSISTENCY_ALL : CONSISTENCY_QUORUM,
            .is_stream = !is_scanning(follower),
            .with_unlinks = true}};
    if (!world->is_calm && follower->old_page.size > 0 && random_chance(random, MERGE_PERMILLE)) {
        request = (struct message){
            .type = MESSAGE_RECORDS_MERGE,
            .records_merge = {follower->old_page, .consistency = CONSISTENCY_QUORUM}};
        follower->old_page.size = 0;
    }
    caller_call(&follower->caller, host, &request, CALL_TIMEOUT_US, responded, follower);
}

struct follower *follower_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_STREAM)) {
        return NULL;
    }
    struct follower *follower = calloc(1, sizeof(*follower));
    COLUMBA_ASSERT(follower != NULL);
    follower->world = world;
    random_stream(&follower->random, world->options.seed, STREAM_FOLLOWER);
    arena_init(&follower->arena, memory_system(), (size_t)KIB * MIB);
    sorted_map_init(&follower->copy, memory_system());
    sorted_map_init(&follower->scanned, memory_system());
    caller_init(&follower->caller, world, endpoint, 0);
    schedule_after(&world->schedule, 1 + random_under(&follower->random, world->plan.faults_us / 2),
                   step, follower, 0);
    return follower;
}

void follower_destroy(struct follower *follower)
{
    if (follower != NULL) {
        caller_clear(&follower->caller);
        sorted_map_clear(&follower->copy);
        sorted_map_clear(&follower->scanned);
        arena_clear(&follower->arena);
        free(follower);
    }
}

void follower_finish(struct follower *follower)
{
    follower->is_finishing = true;
}

bool follower_is_done(const struct follower *follower)
{
    return follower->phase == PHASE_DONE;
}
