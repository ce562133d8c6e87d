#include "node/core/machine/rows/row_watch.h"

#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/state.h"
#include "node/store/row/truncation.h"
#include "proto/sharing.h"

/* A row that grows from WATCH_LARGE_BYTES to its limit is read this often on average, so it gets
 * there unnoticed with a probability of e^-28. */
constexpr size_t SAMPLES_UNTIL_FULL = 28;

int row_watch_init(struct row_watch *watch, struct memory *memory, uint64_t ids_bound_ms)
{
    *watch = (struct row_watch){
        .bits = memory_allocate_zero(memory, WATCH_BITS / 8),
        .stripes = memory_allocate_zero(memory, WATCH_STRIPES * sizeof(watch->stripes[0])),
        .partitions = memory_allocate_zero(memory, WATCH_STRIPES * sizeof(watch->partitions[0])),
        .floor_ms = ids_bound_ms + WATCH_LEAD_MS};
    return watch->bits == nullptr || watch->stripes == nullptr || watch->partitions == nullptr ? -1
                                                                                               : 0;
}

void row_watch_clear(struct row_watch *watch, struct memory *memory)
{
    memory_release(memory, watch->bits);
    memory_release(memory, watch->stripes);
    memory_release(memory, watch->partitions);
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

struct partition_place {
    uint32_t covered_bit;
    uint32_t ahead_bit; /* a row or a cover has a timestamp that its stripe does not show */
    uint32_t stripe;
};

static struct partition_place partition_place_of(const struct id *partition)
{
    const uint64_t hash = XXH3_64bits(partition->bytes, ID_BYTES);
    return (struct partition_place){.covered_bit = hash % WATCH_BITS,
                                    .ahead_bit = (hash >> 24) % WATCH_BITS,
                                    .stripe = (hash >> 48) % WATCH_STRIPES};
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

static bool is_ahead(const struct core *core, uint64_t stamp)
{
    return hlc_unix_ms(stamp) > core->unix_ms + WATCH_LEAD_MS;
}

static void stripe_raise(struct row_watch *watch, uint64_t *stripe, uint64_t stamp)
{
    const uint64_t stamp_ms = hlc_unix_ms(stamp);
    *stripe = MAX(*stripe, stamp);
    if (stamp_ms > watch->bound_ms + WATCH_LEAD_MS) {
        watch->bound_ms = stamp_ms - WATCH_LEAD_MS;
    }
}

/* Bits are stored also if they are set: the step that set one may have taken its write back. */
bool row_watch_note(struct core *core, struct slice key, struct slice row)
{
    const uint8_t table = row_key_table(key);
    if (table != TABLE_WIDE && table != TABLE_COVER) {
        return true;
    }
    struct row_watch *watch = &core->row_watch;
    const struct id id = row_key_partition(key);
    const struct partition_place partition = partition_place_of(&id);
    struct partition_stripe *stripe = &watch->partitions[partition.stripe];
    const uint64_t latest = truncation_latest(row);
    if (!is_ahead(core, latest)) {
        stripe_raise(watch, table == TABLE_COVER ? &stripe->covers : &stripe->rows, latest);
    } else if (!bit_store(core, partition.ahead_bit)) {
        return false;
    }
    if (table == TABLE_COVER) {
        return bit_store(core, partition.covered_bit);
    }
    const struct place place = place_of(key);
    struct cell gone;
    if (is_ahead(core, latest) || row_find(row, COLUMN_WIDE_GONE, &gone)) {
        return bit_store(core, place.bit);
    }
    stripe_raise(watch, &watch->stripes[place.stripe], latest);
    return row_watch_note_size(core, key, row.size);
}

bool row_watch_consult(struct core *core)
{
    core->row_watch.misses += !core->row_watch.is_complete;
    return core->row_watch.is_complete;
}

/* Users' partitions get no covers (request/wide_clear.c). */
bool row_watch_may_have_covers(struct core *core, const struct id *partition)
{
    return !sharing_may_read(partition) &&
           (!row_watch_consult(core) ||
            bit_is_set(&core->row_watch, partition_place_of(partition).covered_bit));
}

uint64_t row_watch_latest(const struct row_watch *watch, const struct id *partition)
{
    const struct partition_place place = partition_place_of(partition);
    if (!watch->is_complete || bit_is_set(watch, place.ahead_bit)) {
        return UINT64_MAX;
    }
    const uint64_t floor = hlc_of_unix_ms(watch->floor_ms + 1);
    return MAX(watch->partitions[place.stripe].rows, floor);
}

static bool may_be_covered(const struct row_watch *watch, struct slice key, uint64_t stamp)
{
    const struct id partition = row_key_partition(key);
    const struct partition_place place = partition_place_of(&partition);
    return bit_is_set(watch, place.covered_bit) &&
           (bit_is_set(watch, place.ahead_bit) || stamp <= watch->partitions[place.stripe].covers);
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
    if (!row_watch_consult(core) || bit_is_set(watch, place.bit) ||
        truncation_needs_generation(mutation)) {
        return false;
    }
    const uint64_t earliest = earliest_stamp(mutation);
    return earliest > watch->stripes[place.stripe] && hlc_unix_ms(earliest) > watch->floor_ms &&
           !may_be_covered(watch, key, earliest) && !is_sampled(core, mutation, most_bytes);
}
