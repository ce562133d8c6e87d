#include "node/core/machine/rows/row_watch.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"
#include "node/store/row/truncation.h"

/* A row that grows from WATCH_LARGE_BYTES to its limit is read this often on average, so it gets
 * there unnoticed with a probability of e^-28. */
constexpr size_t SAMPLES_UNTIL_FULL = 28;

int row_watch_init(struct row_watch *watch, struct memory *memory, uint64_t ids_bound_ms)
{
    *watch = (struct row_watch){
        .bits = memory_allocate_zero(memory, WATCH_BITS / 8),
        .stripes = memory_allocate_zero(memory, WATCH_STRIPES * sizeof(watch->stripes[0])),
        .floor_ms = ids_bound_ms + WATCH_LEAD_MS};
    return watch->bits == nullptr || watch->stripes == nullptr ? -1 : 0;
}

void row_watch_clear(struct row_watch *watch, struct memory *memory)
{
    memory_release(memory, watch->bits);
    memory_release(memory, watch->stripes);
    *watch = (struct row_watch){};
}

struct place {
    uint32_t bit;
    uint32_t stripe;
};

/* The hash has no secret, because bits are stored. A collision costs only reads. */
static struct place place_of(struct slice key)
{
    COLUMBA_ASSERT(row_key_table(key) == TABLE_WIDE);
    const uint64_t hash = XXH3_64bits(key.data, key.size);
    return (struct place){.bit = hash % WATCH_BITS, .stripe = (hash >> 32) % WATCH_STRIPES};
}

static bool bit_is_set(const struct row_watch *watch, uint32_t bit)
{
    return (watch->bits[bit / 8] & (1U << (bit % 8))) != 0;
}

static void bit_set(struct row_watch *watch, uint32_t bit)
{
    COLUMBA_ASSERT(bit < WATCH_BITS);
    watch->bits[bit / 8] |= (uint8_t)(1U << (bit % 8));
}

struct key_bytes row_watch_key(uint32_t bit)
{
    struct key_bytes key = local_meta_key("watched");
    bytes_put_u32_be(key.bytes + key.size, bit);
    key.size += sizeof(bit);
    return key;
}

uint32_t row_watch_restore(struct row_watch *watch, struct slice key)
{
    if (key.size != row_watch_key(0).size) {
        return WATCH_BITS;
    }
    const uint32_t bit = bytes_get_u32_be(key.data + key.size - sizeof(bit));
    if (bit >= WATCH_BITS) {
        return WATCH_BITS;
    }
    bit_set(watch, bit);
    return bit;
}

static bool bit_store(struct core *core, uint32_t bit)
{
    static const uint8_t value = 1;
    const struct key_bytes key = row_watch_key(bit);
    if (!effects_write(&core->effects, EFFECT_PUT, key_slice(&key), slice_of(&value, 1))) {
        return false;
    }
    core->batch.has_writes = true;
    bit_set(&core->row_watch, bit);
    return true;
}

bool row_watch_note_size(struct core *core, struct slice key, size_t bytes)
{
    if (bytes < WATCH_LARGE_BYTES) {
        return true;
    }
    const uint32_t bit = place_of(key).bit;
    return bit_is_set(&core->row_watch, bit) || bit_store(core, bit);
}

bool row_watch_note(struct core *core, struct slice key, struct slice row)
{
    struct row_watch *watch = &core->row_watch;
    const struct place place = place_of(key);
    const uint64_t latest = truncation_latest(row);
    const uint64_t latest_ms = hlc_unix_ms(latest);
    struct cell gone;
    if (latest_ms > core->unix_ms + WATCH_LEAD_MS || row_find(row, COLUMN_WIDE_GONE, &gone)) {
        /* Also if it is set: the step that set it may have taken its write back. */
        return bit_store(core, place.bit);
    }
    if (latest > watch->stripes[place.stripe]) {
        watch->stripes[place.stripe] = latest;
    }
    if (latest_ms > watch->bound_ms + WATCH_LEAD_MS) {
        watch->bound_ms = latest_ms - WATCH_LEAD_MS;
    }
    return row_watch_note_size(core, key, row.size);
}

/* A generation has no timestamp of its own: it is that of the deletion beside it. */
static uint64_t earliest_stamp(struct slice mutation)
{
    struct row_reader reader;
    struct cell cell;
    uint64_t earliest = UINT64_MAX;
    const bool is_row = row_reader_init(&reader, mutation);
    COLUMBA_ASSERT(is_row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column != COLUMN_WIDE_TRUNCATED && cell.timestamp < earliest) {
            earliest = cell.timestamp;
        }
    }
    return earliest;
}

/* A client that could predict the draws could grow a row between them. */
static bool is_sampled(struct core *core, struct slice mutation, size_t most_bytes)
{
    COLUMBA_ASSERT(most_bytes >= 2 * WATCH_LARGE_BYTES);
    uint8_t draw[sizeof(uint64_t)];
    bytes_put_u64_be(draw, core->row_watch.draws++);
    const size_t distance_bytes = (most_bytes - WATCH_LARGE_BYTES) / SAMPLES_UNTIL_FULL;
    return XXH3_64bits_withSeed(draw, sizeof(draw), core->config.seed) % distance_bytes <
           row_growth_bytes(mutation);
}

bool row_watch_spares_read(struct core *core, struct slice key, struct slice mutation,
                           size_t most_bytes)
{
    const struct row_watch *watch = &core->row_watch;
    const struct place place = place_of(key);
    if (!watch->is_complete || bit_is_set(watch, place.bit) ||
        truncation_needs_generation(mutation)) {
        return false;
    }
    const uint64_t earliest = earliest_stamp(mutation);
    return earliest > watch->stripes[place.stripe] && hlc_unix_ms(earliest) > watch->floor_ms &&
           !is_sampled(core, mutation, most_bytes);
}
