#include "client/store/lists/changes.h"

#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "base/slots.h"

/* Rows that keep their order among each other stay: the longest increasing subsequence. Every other
 * one is put behind the row that is before it in the new list, from the first to the last, so each
 * is touched once. */

#define NOWHERE UINT32_MAX

struct work {
    uint32_t *places; /* the rows as the changes leave them, by their places in the new list */
    size_t count;
    struct slots slots; /* of the new list, by key */
    uint32_t *tails;
    uint32_t *before;
    uint8_t *stays; /* by place in the new list */
    struct columba_list_change *changes;
    size_t change_count;
};

static void change_add(struct work *work, enum columba_list_change_type type, size_t from,
                       size_t to)
{
    work->changes[work->change_count++] =
        (struct columba_list_change){.type = type, .from = (uint32_t)from, .to = (uint32_t)to};
}

/* ---- places of the old rows in the new list ---- */

static bool row_has_key(const void *row, const void *key)
{
    return ((const struct changes_row *)row)->key == *(const uint64_t *)key;
}

static uint32_t *slot_of(const struct work *work, const struct changes_row *now, uint64_t key)
{
    uint64_t position = key;
    return slots_find(&work->slots, now, sizeof(*now), row_has_key, &key,
                      (uint32_t)random_split(&position));
}

static void places_find(struct work *work, const struct changes_row *old,
                        const struct changes_row *now, size_t now_count)
{
    for (uint32_t i = 0; i < now_count; i++) {
        *slot_of(work, now, now[i].key) = i + 1;
    }
    for (size_t i = 0; i < work->count; i++) {
        uint32_t found = *slot_of(work, now, old[i].key);
        work->places[i] = found == 0 ? NOWHERE : found - 1;
    }
}

/* From the end, so that the positions before it hold. */
static void remove_gone(struct work *work)
{
    size_t kept = 0;
    for (size_t i = work->count; i-- > 0;) {
        if (work->places[i] == NOWHERE) {
            change_add(work, COLUMBA_LIST_REMOVE, i, 0);
        }
    }
    for (size_t i = 0; i < work->count; i++) {
        if (work->places[i] != NOWHERE) {
            work->places[kept++] = work->places[i];
        }
    }
    work->count = kept;
}

/* tails[n]: the row that ends the best subsequence of n + 1 rows; `before` leads back from each. */
static void find_staying(struct work *work)
{
    size_t length = 0;
    for (uint32_t i = 0; i < work->count; i++) {
        size_t low = 0, high = length;
        while (low < high) {
            size_t middle = (low + high) / 2;
            bool is_less = work->places[work->tails[middle]] < work->places[i];
            low = is_less ? middle + 1 : low;
            high = is_less ? high : middle;
        }
        work->before[i] = low > 0 ? work->tails[low - 1] : NOWHERE;
        work->tails[low] = i;
        length = low == length ? length + 1 : length;
    }
    uint32_t at = length > 0 ? work->tails[length - 1] : NOWHERE;
    for (; at != NOWHERE; at = work->before[at]) {
        work->stays[work->places[at]] = 1;
    }
}

/* ---- every row to its place ---- */

static size_t position_of(const struct work *work, uint32_t place)
{
    size_t position = 0;
    while (position < work->count && work->places[position] != place) {
        position++;
    }
    return position;
}

static void shift(struct work *work, size_t from, size_t to)
{
    uint32_t place = work->places[from];
    uint32_t *rows = work->places;
    if (from < to) {
        memmove(rows + from, rows + from + 1, (to - from) * sizeof(rows[0]));
    } else {
        memmove(rows + to + 1, rows + to, (from - to) * sizeof(rows[0]));
    }
    rows[to] = place;
}

/* `next` is the position behind the row that comes before this one. Returns this one's. */
static size_t row_place(struct work *work, uint32_t place, size_t next)
{
    size_t from = position_of(work, place);
    if (from == work->count) {
        work->places[work->count++] = place;
        shift(work, from, next);
        change_add(work, COLUMBA_LIST_INSERT, 0, next);
        return next;
    }
    if (work->stays[place] == 1) {
        return from;
    }
    /* It is taken out first, and what was behind it moves up. */
    size_t to = from < next ? next - 1 : next;
    shift(work, from, to);
    if (from != to) {
        change_add(work, COLUMBA_LIST_MOVE, from, to);
    }
    return to;
}

static void rows_place(struct work *work, size_t now_count)
{
    size_t next = 0;
    for (uint32_t place = 0; place < now_count; place++) {
        /* Most rows are where they were. */
        bool is_there = next < work->count && work->places[next] == place;
        next = (is_there ? next : row_place(work, place, next)) + 1;
    }
}

static void find_updates(struct work *work, const struct changes_row *old, size_t old_count,
                         const struct changes_row *now)
{
    for (size_t i = 0; i < old_count; i++) {
        uint32_t found = *slot_of(work, now, old[i].key);
        if (found != 0 && now[found - 1].look != old[i].look) {
            change_add(work, COLUMBA_LIST_UPDATE, found - 1, found - 1);
        }
    }
}

static bool work_make(struct work *work, size_t old_count, size_t now_count)
{
    size_t most = old_count + now_count + 1;
    work->count = old_count;
    work->slots.count = slots_needed(now_count);
    work->places = calloc(most, sizeof(work->places[0]));
    work->slots.all = calloc(work->slots.count, sizeof(work->slots.all[0]));
    work->tails = calloc(most, sizeof(work->tails[0]));
    work->before = calloc(most, sizeof(work->before[0]));
    work->stays = calloc(most, sizeof(work->stays[0]));
    /* Each old row goes, or moves and is updated; each new one is inserted. */
    work->changes = calloc(2 * most, sizeof(work->changes[0]));
    return work->places != NULL && work->slots.all != NULL && work->tails != NULL &&
           work->before != NULL && work->stays != NULL && work->changes != NULL;
}

bool changes_make(const struct changes_row *old, size_t old_count, const struct changes_row *now,
                  size_t now_count, struct columba_list_change **out_changes, size_t *out_count)
{
    struct work work = {.count = 0};
    bool is_made = work_make(&work, old_count, now_count);
    if (is_made) {
        places_find(&work, old, now, now_count);
        remove_gone(&work);
        find_staying(&work);
        rows_place(&work, now_count);
        find_updates(&work, old, old_count, now);
        *out_changes = work.changes;
        *out_count = work.change_count;
    } else {
        free(work.changes);
    }
    free(work.places);
    free(work.slots.all);
    free(work.tails);
    free(work.before);
    free(work.stays);
    return is_made;
}
