#include "node/store/engine/change_log.h"

struct probe {
    bool is_found;
    bool is_floor;
    uint64_t floor;
};

uint64_t change_log_first_sequence(uint64_t start_count)
{
    return start_count << SEQUENCE_COUNT_BITS;
}

struct key_bytes change_floor_key(void)
{
    return local_meta_key("changes");
}

struct slice change_floor_encode(uint64_t floor, uint8_t buffer[CHANGE_FLOOR_BYTES])
{
    struct writer writer = writer_of(buffer, CHANGE_FLOOR_BYTES);
    writer_u8(&writer, CHANGE_LOG_FORMAT);
    writer_u64(&writer, floor);
    return writer_done(&writer);
}

bool change_entry_next(struct reader *reader, struct change_entry *out_entry)
{
    if (reader->failed || reader_left(reader) == 0) {
        return false;
    }
    const struct slice key = reader_sized(reader);
    struct reader value = reader_of(reader_sized(reader));
    const uint64_t head = reader_u64(&value);
    out_entry->unix_ms = head & ~CHANGE_IS_IMPORT;
    out_entry->is_import = (head & CHANGE_IS_IMPORT) != 0;
    out_entry->key = reader_bytes(&value, reader_left(&value));
    if (value.failed || !local_sequence_key_decode(LOCAL_CHANGES, key, &out_entry->sequence)) {
        reader->failed = true;
    }
    return !reader->failed;
}

static bool probe_visit(void *context, struct slice key, struct slice value)
{
    (void)key;
    struct probe *probe = context;
    struct reader reader = reader_of(value);
    const uint8_t format = reader_u8(&reader);
    probe->floor = reader_u64(&reader);
    probe->is_floor = format == CHANGE_LOG_FORMAT && reader_is_done(&reader);
    probe->is_found = true;
    return false;
}

/* The first row of a range. One that cannot be read counts as found but not as a floor, which at
 * worst expires a position. */
static struct probe range_probe(struct engine *engine, enum engine_space space,
                                struct key_bytes begin, struct key_bytes end)
{
    struct probe probe = {0};
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = probe_visit,
                                     .context = &probe};
    return engine->table->scan(engine, &scan) == COLUMBA_OK ? probe
                                                            : (struct probe){.is_found = true};
}

/* An empty value removes the floor. */
static enum columba_error floor_commit(struct engine *engine, struct slice value)
{
    const struct key_bytes key = change_floor_key();
    struct engine_batch *batch = engine->table->batch_create(engine);
    if (batch == NULL) {
        return ERR_NO_MEMORY;
    }
    if (value.size > 0) {
        engine->table->batch_put(batch, key_slice(&key), value);
    } else {
        engine->table->batch_remove(batch, key_slice(&key));
    }
    const enum columba_error error = engine->table->commit(engine, batch, true);
    engine->table->batch_destroy(batch);
    return error;
}

enum columba_error change_log_open(struct engine *engine, bool is_on, uint64_t start_count,
                                   struct change_log_start *out_start)
{
    uint8_t buffer[CHANGE_FLOOR_BYTES];
    struct key_bytes after_floor = change_floor_key();
    after_floor.bytes[after_floor.size++] = 0;
    const struct probe stored = range_probe(engine, SPACE_LOCAL, change_floor_key(), after_floor);
    const struct probe entry =
        range_probe(engine, SPACE_LOCAL, local_sequence_key(LOCAL_CHANGES, 0),
                    local_sequence_key(LOCAL_CHANGES, UINT64_MAX));
    *out_start = (struct change_log_start){.floor = stored.floor, .has_entries = entry.is_found};
    if (!is_on) {
        return stored.is_found ? floor_commit(engine, slice_of(NULL, 0)) : COLUMBA_OK;
    }
    if (stored.is_floor) {
        return COLUMBA_OK;
    }
    const struct probe row =
        range_probe(engine, SPACE_ROWS, tokens_begin_key(0), tokens_end_key(UINT64_MAX));
    out_start->floor = row.is_found ? change_log_first_sequence(start_count) : 0;
    return floor_commit(engine, change_floor_encode(out_start->floor, buffer));
}
