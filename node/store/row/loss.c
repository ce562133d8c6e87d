#include "node/store/row/loss.h"

#include "node/store/row/cell.h"
#include "node/store/row/purge.h"
#include "node/store/row/truncation.h"

/* 0: the row has no tombstone. */
static uint64_t deletion_stamp(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_WIDE_DELETED, &cell) ? cell.timestamp : 0;
}

/* The next cell that merges by the later timestamp. */
static bool cell_next(struct row_reader *reader, struct cell *out_cell)
{
    while (row_reader_next(reader, out_cell)) {
        if (cell_can_be_purged(out_cell)) {
            return true;
        }
    }
    return false;
}

/* Of two cells with one key. */
static bool cell_hides(const struct cell *old, const struct cell *new, uint64_t unix_ms)
{
    const bool look_alike =
        (slice_equal(old->value, new->value) && old->expires_at_ms == new->expires_at_ms) ||
        (cell_is_dead_by(old, unix_ms) && cell_is_dead_by(new, unix_ms));
    return !look_alike && cell_wins(RULE_LWW, old, new);
}

static uint64_t higher(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

/* The stored generation, if its cells outlive a mutation that begins an older one. */
static uint64_t generation_loss(struct slice stored, struct slice mutation)
{
    const uint64_t begun = truncation_generation(mutation);
    if (begun == 0 || !truncation_needs_generation(stored)) {
        return 0;
    }
    const uint64_t generation = truncation_generation(stored);
    return generation > begun ? generation : 0;
}

/* Both rows have their cells in order, so each is walked once. */
uint64_t row_loss_stamp(struct slice stored, struct slice mutation, uint64_t unix_ms)
{
    struct row_reader olds;
    struct row_reader news;
    struct cell old;
    struct cell new;
    if (!row_reader_init(&olds, stored) || !row_reader_init(&news, mutation)) {
        return 0;
    }
    const uint64_t deleted = deletion_stamp(stored);
    const uint64_t deletes = deletion_stamp(mutation);
    uint64_t loss = generation_loss(stored, mutation);
    bool has_old = cell_next(&olds, &old);
    bool has_new = cell_next(&news, &new);
    while (has_old || has_new) {
        const int order = has_old && has_new ? cell_key_compare(&old, &new) : has_new - has_old;
        const bool outlives_deletion =
            order < 0 && deletes != 0 && old.timestamp > deletes && !cell_is_dead_by(&old, unix_ms);
        if (outlives_deletion || (order == 0 && cell_hides(&old, &new, unix_ms))) {
            loss = higher(loss, old.timestamp);
        } else if (order > 0 && new.timestamp <= deleted && !cell_is_dead_by(&new, unix_ms)) {
            loss = higher(loss, deleted);
        }
        has_old = order <= 0 ? cell_next(&olds, &old) : has_old;
        has_new = order >= 0 ? cell_next(&news, &new) : has_new;
    }
    return loss;
}

bool row_loss_is_permanent(struct slice stored, struct slice mutation)
{
    struct cell gone;
    return row_find(stored, COLUMN_WIDE_GONE, &gone) && row_has_live_column(mutation, 0);
}
