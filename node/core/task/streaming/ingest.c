#include "node/core/task/streaming/ingest.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/sm.h"
#include "node/core/state.h"
#include "node/store/row/row.h"
#include "node/store/scan/chunk.h"

/* As much as streaming's largest window. */
#define STAGED_MAX_BYTES ((uint64_t)STREAM_WINDOW_MAX * CHUNK_BYTES_MAX)
/* Two rows merged: both unread sets, their union twice, and the result. */
#define MERGE_ARENA_MAX_BYTES ((size_t)4 * MIB)

static const uint16_t moves[] = {
    [INGEST_UNUSED] = SM_TO(INGEST_OPEN),
    [INGEST_OPEN] = SM_TO(INGEST_ENDING_TABLE),
    /* Several chunks may end in one step. */
    [INGEST_ENDING_TABLE] = SM_TO(INGEST_RELEASING) | SM_TO(INGEST_ENDING_TABLE),
    [INGEST_RELEASING] = SM_TO(INGEST_OPEN) | SM_TO(INGEST_CLOSED),
    [INGEST_CLOSED] = 0,
};

struct staged_row {
    struct list link;
    uint32_t key_size;
    uint32_t row_size;
    uint8_t bytes[];
};

static struct staged_row *row_at(struct list *link)
{
    return container_of(link, struct staged_row, link);
}

static struct slice key_of(const struct staged_row *staged)
{
    return slice_of(staged->bytes, staged->key_size);
}

static struct slice row_of(const struct staged_row *staged)
{
    return slice_of(staged->bytes + staged->key_size, staged->row_size);
}

/* NULL: no room. */
static struct staged_row *staged_create(struct core *core, struct slice key, struct slice row)
{
    struct ingest *ingest = &core->ingest;
    const size_t bytes = key.size + row.size;
    if (ingest->staged_bytes + bytes > STAGED_MAX_BYTES) {
        return NULL;
    }
    struct staged_row *staged = memory_allocate(core->memory, sizeof(*staged) + bytes);
    if (staged == NULL) {
        return NULL;
    }
    *staged = (struct staged_row){.key_size = (uint32_t)key.size, .row_size = (uint32_t)row.size};
    list_init(&staged->link);
    memcpy(staged->bytes, key.data, key.size);
    memcpy(staged->bytes + key.size, row.data, row.size);
    ingest->staged_bytes += bytes;
    return staged;
}

static void staged_destroy(struct core *core, struct staged_row *staged)
{
    struct ingest *ingest = &core->ingest;
    const size_t bytes = (size_t)staged->key_size + staged->row_size;
    COLUMBA_ASSERT(ingest->staged_bytes >= bytes);
    ingest->staged_bytes -= bytes;
    if (ingest->finger == &staged->link) {
        ingest->finger = &ingest->sorted;
    }
    list_remove(&staged->link);
    memory_release(core->memory, staged);
}

/* The last row whose key is not above this one, or the list's head. Rows of a chunk follow each
 * other, so the search begins at the last insertion. */
static struct list *place_find(struct ingest *ingest, struct slice key)
{
    struct list *const head = &ingest->sorted;
    struct list *at = ingest->finger == head ? head->previous : ingest->finger;
    while (at != head && slice_compare(key_of(row_at(at)), key) > 0) {
        at = at->previous;
    }
    while (at->next != head && slice_compare(key_of(row_at(at->next)), key) <= 0) {
        at = at->next;
    }
    return at;
}

/* A table holds each key once. */
static struct staged_row *merged_create(struct core *core, const struct staged_row *staged,
                                        struct slice row)
{
    const struct slice versions[] = {row_of(staged), row};
    struct staged_row *merged = NULL;
    struct arena arena;
    arena_init(&arena, core->memory, MERGE_ARENA_MAX_BYTES);
    if (row_merge(row_key_table(key_of(staged)), versions, 2, &arena, &row) == COLUMBA_OK) {
        merged = staged_create(core, key_of(staged), row);
    }
    arena_clear(&arena);
    return merged;
}

static bool sorted_insert(struct core *core, struct slice key, struct slice row)
{
    struct ingest *ingest = &core->ingest;
    struct list *place = place_find(ingest, key);
    const bool is_there = place != &ingest->sorted && slice_equal(key_of(row_at(place)), key);
    struct staged_row *staged =
        is_there ? merged_create(core, row_at(place), row) : staged_create(core, key, row);
    if (staged == NULL) {
        return false;
    }
    list_insert_after(place, &staged->link);
    if (is_there) {
        staged_destroy(core, row_at(place));
    }
    ingest->finger = &staged->link;
    return true;
}

/* False: the effect is to be carried out as it is. */
static bool effect_hold(struct core *core, const struct effect *effect)
{
    struct ingest *ingest = &core->ingest;
    COLUMBA_ASSERT(ingest_is_open(ingest));
    const struct slice key = effect->write.key;
    if (effect->type != EFFECT_MERGE || slice_compare(key, key_slice(&ingest->stored)) < 0) {
        return false;
    }
    if (slice_compare(key, key_slice(&ingest->appended)) < 0) {
        struct staged_row *staged = staged_create(core, key, effect->write.value);
        if (staged != NULL) {
            list_append(&ingest->late, &staged->link);
        }
        return staged != NULL;
    }
    const bool is_requested =
        ingest->has_requested && bytes_get_u64_be(key.data) <= ingest->requested;
    return !is_requested || sorted_insert(core, key, effect->write.value);
}

static bool row_give(struct core *core, struct list *link, enum effect_type type,
                     struct effect *out_effect)
{
    struct staged_row *staged = row_at(link);
    if (core->ingest.finger == link) {
        core->ingest.finger = &core->ingest.sorted;
    }
    list_remove(link);
    core->ingest.given = staged;
    core->batch.has_writes = true;
    *out_effect = (struct effect){.type = type, .write = {key_of(staged), row_of(staged)}};
    return true;
}

static bool sorted_is_due(struct ingest *ingest)
{
    if (list_is_empty(&ingest->sorted)) {
        return false;
    }
    const struct slice first = key_of(row_at(ingest->sorted.next));
    return ingest->is_last_table || slice_compare(first, key_slice(&ingest->appended)) < 0;
}

static bool held_next(struct core *core, struct effect *out_effect)
{
    struct ingest *ingest = &core->ingest;
    COLUMBA_ASSERT(ingest_is_open(ingest));
    if (ingest->given != NULL) {
        staged_destroy(core, ingest->given);
        ingest->given = NULL;
    }
    if (sorted_is_due(ingest)) {
        ingest->table_bytes += row_at(ingest->sorted.next)->key_size;
        ingest->table_bytes += row_at(ingest->sorted.next)->row_size;
        return row_give(core, ingest->sorted.next, EFFECT_INGEST, out_effect);
    }
    if (ingest->state == INGEST_ENDING_TABLE) {
        sm_move(&ingest->state, moves, INGEST_RELEASING);
        ingest->stored = ingest->appended;
        ingest->table_bytes = 0;
        *out_effect = (struct effect){.type = EFFECT_INGEST_END};
        return true;
    }
    if (ingest->state == INGEST_RELEASING && !list_is_empty(&ingest->late)) {
        return row_give(core, ingest->late.next, EFFECT_MERGE, out_effect);
    }
    if (ingest->state == INGEST_RELEASING) {
        sm_move(&ingest->state, moves, ingest->is_last_table ? INGEST_CLOSED : INGEST_OPEN);
        COLUMBA_ASSERT(ingest->state == INGEST_OPEN || ingest->staged_bytes == 0);
    }
    return false;
}

bool ingest_effect_next(struct core *core, struct effect *out_effect)
{
    while (effects_next(&core->effects, out_effect)) {
        if (!effect_hold(core, out_effect)) {
            return true;
        }
    }
    return held_next(core, out_effect);
}

void ingest_open(struct core *core, const struct key_bytes *front)
{
    struct ingest *ingest = &core->ingest;
    COLUMBA_ASSERT(core->is_rebuilding && core->config.ingest_table_bytes > 0);
    COLUMBA_ASSERT(!ingest->has_requested);
    sm_move(&ingest->state, moves, INGEST_OPEN);
    ingest->stored = *front;
    ingest->appended = *front;
    list_init(&ingest->sorted);
    list_init(&ingest->late);
    ingest->finger = &ingest->sorted;
    core->last_writes.floor = UINT64_MAX; /* no cache may believe what it reads */
}

void ingest_request(struct ingest *ingest, uint64_t token)
{
    ingest->requested = token > ingest->requested ? token : ingest->requested;
    ingest->has_requested = true;
}

static void table_end(struct core *core)
{
    sm_move(&core->ingest.state, moves, INGEST_ENDING_TABLE);
    core->ingest.last_batch = core->batch.open;
    core->batch.has_writes = true;
}

bool ingest_advance(struct core *core, const struct key_bytes *front, bool ends_table)
{
    struct ingest *ingest = &core->ingest;
    COLUMBA_ASSERT(ingest_is_open(ingest) && !ingest->is_last_table);
    COLUMBA_ASSERT(slice_compare(key_slice(&ingest->appended), key_slice(front)) <= 0);
    ingest->appended = *front;
    if (ends_table || ingest->table_bytes >= core->config.ingest_table_bytes) {
        table_end(core);
    }
    return ingest->state == INGEST_ENDING_TABLE;
}

void ingest_close(struct core *core)
{
    core->ingest.is_last_table = true;
    table_end(core);
    core->last_writes.floor = core->batch.open;
}

bool ingest_is_durable(const struct core *core)
{
    return !ingest_is_open(&core->ingest) && core->batch.durable >= core->ingest.last_batch;
}

void ingest_clear(struct core *core)
{
    struct ingest *ingest = &core->ingest;
    if (!ingest_is_open(ingest)) {
        return;
    }
    memory_release(core->memory, ingest->given);
    list_move_all(&ingest->late, &ingest->sorted);
    list_for_each_safe(link, &ingest->late)
    {
        memory_release(core->memory, row_at(link));
    }
}
