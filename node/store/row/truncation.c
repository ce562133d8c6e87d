#include "node/store/row/truncation.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/cell.h"

bool cell_needs_generation(const struct cell *cell)
{
    return cell->column == COLUMN_WIDE_FIRST || cell->column == COLUMN_WIDE_GREATEST;
}

uint64_t truncation_generation(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_WIDE_TRUNCATED, &cell) && cell.value.size == sizeof(uint64_t)
               ? bytes_get_u64_be(cell.value.data)
               : 0;
}

bool truncation_needs_generation(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, row);
    while (is_row && row_reader_next(&reader, &cell)) {
        if (cell_needs_generation(&cell)) {
            return true;
        }
    }
    return false;
}

bool truncation_outdates(struct slice stored, struct slice mutation)
{
    const uint64_t generation = truncation_generation(stored);
    return generation != 0 && generation > truncation_generation(mutation) &&
           truncation_needs_generation(mutation);
}

uint64_t truncation_latest(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    uint64_t latest = truncation_generation(row);
    const bool is_row = row_reader_init(&reader, row);
    while (is_row && row_reader_next(&reader, &cell)) {
        latest = cell.timestamp > latest ? cell.timestamp : latest;
    }
    return latest;
}

uint64_t truncation_overreach(struct slice stored, struct slice mutation)
{
    const uint64_t generation = truncation_generation(mutation);
    if (generation <= truncation_generation(stored) || truncation_needs_generation(mutation) ||
        !truncation_needs_generation(stored)) {
        return 0;
    }
    const uint64_t latest = truncation_latest(stored);
    return latest > generation ? latest : 0;
}

void truncation_generation_write(struct row_writer *row, uint64_t generation)
{
    uint8_t value[sizeof(generation)];
    bytes_put_u64_be(value, generation);
    row_writer_cell(row, &(struct cell){.column = COLUMN_WIDE_TRUNCATED,
                                        .value = slice_of(value, sizeof(value))});
}

static struct slice deletion_make(uint64_t stamp, uint64_t generation,
                                  uint8_t buffer[TRUNCATION_ROW_BYTES])
{
    struct row_writer row;
    row_writer_init(&row, buffer, TRUNCATION_ROW_BYTES);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_WIDE_DELETED, .timestamp = stamp});
    if (generation != 0) {
        truncation_generation_write(&row, generation);
    }
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

struct slice truncation_mutation(uint64_t stamp, bool begins_generation,
                                 uint8_t buffer[TRUNCATION_ROW_BYTES])
{
    return deletion_make(stamp, begins_generation ? stamp : 0, buffer);
}

struct slice truncation_renewal(struct slice stored, uint64_t stamp,
                                uint8_t buffer[TRUNCATION_ROW_BYTES])
{
    COLUMBA_ASSERT(truncation_generation(stored) < stamp);
    struct cell deleted;
    const bool has_tombstone = row_find(stored, COLUMN_WIDE_DELETED, &deleted);
    return deletion_make(has_tombstone ? deleted.timestamp : stamp, stamp, buffer);
}

struct slice truncation_rebase(struct slice stored, struct slice mutation, uint64_t stamp,
                               struct arena *arena)
{
    if (!truncation_outdates(stored, mutation)) {
        return mutation;
    }
    COLUMBA_ASSERT(truncation_generation(mutation) == 0);
    const uint64_t generation = truncation_generation(stored);
    const size_t size = mutation.size + TRUNCATION_ROW_BYTES;
    uint8_t *buffer = arena_allocate(arena, size);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    if (stamp <= generation) {
        return truncation_mutation(generation, true, buffer);
    }
    struct row_writer row;
    struct row_reader reader;
    struct cell cell;
    row_writer_init(&row, buffer, size);
    (void)row_reader_init(&reader, mutation);
    while (row_reader_next(&reader, &cell)) {
        row_writer_cell(&row, &cell);
    }
    truncation_generation_write(&row, generation);
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

/* The result is empty if the version has no other cells. */
static enum columba_error version_strip(struct slice version, struct arena *arena,
                                        struct slice *out_version)
{
    struct checked_row reader;
    if (!checked_row_init(&reader, TABLE_WIDE, version)) {
        return ERR_CORRUPT;
    }
    uint8_t *buffer = arena_allocate(arena, version.size);
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    struct row_writer row;
    row_writer_init(&row, buffer, version.size);
    enum checked_step step = checked_row_next(&reader);
    for (; step == CHECKED_CELL; step = checked_row_next(&reader)) {
        if (!cell_needs_generation(&reader.cell)) {
            row_writer_cell(&row, &reader.cell);
        }
    }
    if (step == CHECKED_CORRUPT) {
        return ERR_CORRUPT;
    }
    *out_version = row.cells > 0 ? row_writer_done(&row) : slice_of(NULL, 0);
    return COLUMBA_OK;
}

enum columba_error truncation_align(const struct slice **versions, size_t *count,
                                    struct arena *arena)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < *count; i++) {
        const uint64_t generation = truncation_generation((*versions)[i]);
        highest = generation > highest ? generation : highest;
    }
    if (highest == 0) {
        return COLUMBA_OK;
    }
    struct slice *aligned = arena_allocate_array(arena, *count, sizeof(*aligned));
    if (aligned == NULL) {
        return ERR_NO_MEMORY;
    }
    size_t kept = 0;
    for (size_t i = 0; i < *count; i++) {
        aligned[kept] = (*versions)[i];
        if (truncation_generation(aligned[kept]) < highest) {
            const enum columba_error error = version_strip(aligned[kept], arena, &aligned[kept]);
            if (error != COLUMBA_OK) {
                return error;
            }
        }
        kept += aligned[kept].size > 0;
    }
    COLUMBA_ASSERT(kept > 0);
    *versions = aligned;
    *count = kept;
    return COLUMBA_OK;
}
