#include "node/core/replica/page/dead_runs.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/limits.h"

static size_t place_number(const struct id *conversation)
{
    return bytes_get_u32_be(conversation->bytes) % DEAD_RUN_PLACES;
}

struct dead_runs_place *dead_runs_place(struct dead_runs *runs, const struct id *conversation)
{
    return &runs->places[place_number(conversation)];
}

/* By a clock that is further ahead than those of healthy nodes are? */
static bool is_ahead_of(const struct dead_run *run, uint64_t unix_ms)
{
    return run->unix_ms > unix_ms + CLOCK_WRONG_MS;
}

static int clustering_compare(const struct clustering *a, const struct clustering *b)
{
    return slice_compare(clustering_slice(a), clustering_slice(b));
}

static bool run_has(const struct dead_run *run, struct slice clustering)
{
    return run->passes != PASSES_NOTHING &&
           slice_compare(clustering_slice(&run->first), clustering) <= 0 &&
           slice_compare(clustering, clustering_slice(&run->last)) <= 0;
}

struct clustering clustering_copy(struct slice bytes)
{
    COLUMBA_ASSERT(bytes.size > 0 && bytes.size <= WIDE_KEY_MAX_BYTES);
    struct clustering clustering = {.size = (uint8_t)bytes.size};
    memcpy(clustering.bytes, bytes.data, bytes.size);
    return clustering;
}

struct id clustering_step(struct id clustering, bool is_up)
{
    for (unsigned i = ID_BYTES; i > 0; i--) {
        uint8_t before = clustering.bytes[i - 1];
        clustering.bytes[i - 1] = (uint8_t)(is_up ? before + 1 : before - 1);
        if (before != (is_up ? UINT8_MAX : 0)) {
            break;
        }
    }
    return clustering;
}

static void row_key_raise(struct clustering *key)
{
    if (key->size < sizeof(key->bytes)) {
        key->bytes[key->size++] = 0;
        return;
    }
    while (key->size > 0 && ++key->bytes[key->size - 1] == 0) {
        key->size--;
    }
}

static void row_key_lower(struct clustering *key)
{
    if (key->size > 0 && key->bytes[key->size - 1]-- == 0) {
        key->size--;
        return;
    }
    memset(key->bytes + key->size, UINT8_MAX, sizeof(key->bytes) - key->size);
    key->size = sizeof(key->bytes);
}

struct clustering clustering_next(enum run_kind kind, struct clustering clustering, bool is_up)
{
    if (kind == RUN_OF_MESSAGES) {
        return clustering_from_id(clustering_step(clustering_id(&clustering), is_up));
    }
    (is_up ? row_key_raise : row_key_lower)(&clustering);
    return clustering;
}

static void run_keep(struct dead_runs_place *place, const struct dead_run *run)
{
    COLUMBA_ASSERT(run->passes != PASSES_NOTHING);
    if (clustering_compare(&run->first, &run->last) > 0) {
        return;
    }
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        if (place->runs[i].passes == PASSES_NOTHING) {
            place->runs[i] = *run;
            return;
        }
    }
    place->runs[place->next++ % DEAD_RUN_WAYS] = *run;
}

/* What lies before and behind it stays. */
static void run_cut(struct dead_runs_place *place, struct dead_run *run, struct slice clustering)
{
    COLUMBA_ASSERT(run_has(run, clustering));
    struct dead_run before = *run;
    struct dead_run behind = *run;
    bool has_before = !slice_equal(clustering_slice(&run->first), clustering);
    bool has_behind = !slice_equal(clustering_slice(&run->last), clustering);
    run->passes = PASSES_NOTHING;
    place->is_changed = true;
    before.last = clustering_next(run->kind, clustering_copy(clustering), false);
    behind.first = clustering_next(run->kind, clustering_copy(clustering), true);
    if (has_before) {
        run_keep(place, &before);
    }
    if (has_behind) {
        run_keep(place, &behind);
    }
}

/* Those that pass over no more than `passes`. */
static void runs_cut(struct dead_runs *runs, const struct id *conversation, struct slice clustering,
                     uint8_t passes)
{
    struct dead_runs_place *place = dead_runs_place(runs, conversation);
    if (!id_equal(&place->conversation, conversation)) {
        return;
    }
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        if (place->runs[i].passes <= passes && run_has(&place->runs[i], clustering)) {
            run_cut(place, &place->runs[i], clustering);
        }
    }
}

void dead_runs_write(struct dead_runs *runs, const struct id *conversation,
                     const struct id *clustering)
{
    dead_runs_place(runs, conversation)->is_met = true;
    runs_cut(runs, conversation, slice_of(clustering->bytes, ID_BYTES), PASSES_DEAD);
}

void dead_runs_delete(struct dead_runs *runs, const struct id *conversation,
                      const struct id *clustering)
{
    dead_runs_place(runs, conversation)->is_met = true;
    runs_cut(runs, conversation, slice_of(clustering->bytes, ID_BYTES), PASSES_OVER);
}

/* The place is not met: it may have stored runs of messages, which this leaves true. */
void dead_runs_put_row(struct dead_runs *runs, const struct id *partition, struct slice key)
{
    runs_cut(runs, partition, key, PASSES_DEAD);
}

/* Nothing lies between them. */
static bool runs_meet(const struct dead_run *a, const struct dead_run *b)
{
    const struct dead_run *lower = clustering_compare(&a->first, &b->first) <= 0 ? a : b;
    const struct dead_run *upper = lower == a ? b : a;
    const struct clustering behind = clustering_next(a->kind, lower->last, true);
    return clustering_compare(&upper->first, &lower->last) <= 0 ||
           clustering_compare(&upper->first, &behind) == 0;
}

static void run_join(struct dead_run *run, const struct dead_run *other)
{
    COLUMBA_ASSERT(run->passes == other->passes);
    if (clustering_compare(&other->first, &run->first) < 0) {
        run->first = other->first;
    }
    if (clustering_compare(&other->last, &run->last) > 0) {
        run->last = other->last;
    }
    run->unix_ms = other->unix_ms > run->unix_ms ? other->unix_ms : run->unix_ms;
}

void dead_runs_put(struct dead_runs *runs, const struct id *conversation,
                   const struct dead_run *run)
{
    COLUMBA_ASSERT(run->passes != PASSES_NOTHING &&
                   clustering_compare(&run->first, &run->last) <= 0);
    COLUMBA_ASSERT(run->passes <= PASSES_DEAD);
    struct dead_runs_place *place = dead_runs_place(runs, conversation);
    if (!id_equal(&place->conversation, conversation)) {
        *place = (struct dead_runs_place){.conversation = *conversation};
    }
    place->is_met = true;
    place->is_changed = true;
    struct dead_run joined = *run;
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        struct dead_run *known = &place->runs[i];
        if (known->passes == run->passes && known->kind == run->kind && runs_meet(known, &joined)) {
            if (!is_ahead_of(known, run->unix_ms)) {
                run_join(&joined, known);
            }
            known->passes = PASSES_NOTHING;
        }
    }
    run_keep(place, &joined);
}

const struct dead_run *dead_runs_ahead(const struct dead_runs *runs, const struct id *conversation,
                                       const struct dead_runs_view *view, struct slice begin,
                                       struct slice end)
{
    COLUMBA_ASSERT(view->passes != PASSES_NOTHING);
    COLUMBA_ASSERT(view->kind != RUN_OF_MESSAGES || begin.size == 0 || begin.size == ID_BYTES);
    COLUMBA_ASSERT(view->kind != RUN_OF_MESSAGES || end.size == 0 || end.size == ID_BYTES);
    const struct dead_runs_place *place = &runs->places[place_number(conversation)];
    const struct dead_run *ahead = NULL;
    if (!id_equal(&place->conversation, conversation)) {
        return NULL;
    }
    for (unsigned i = 0; i < DEAD_RUN_WAYS; i++) {
        const struct dead_run *run = &place->runs[i];
        bool is_usable = run->passes != PASSES_NOTHING && run->passes <= (uint8_t)view->passes &&
                         run->kind == view->kind && !is_ahead_of(run, view->unix_ms) &&
                         slice_compare(clustering_slice(&run->last), begin) >= 0 &&
                         (end.size == 0 || slice_compare(clustering_slice(&run->first), end) < 0);
        if (is_usable && (ahead == NULL ||
                          (view->backwards ? clustering_compare(&run->last, &ahead->last) > 0
                                           : clustering_compare(&run->first, &ahead->first) < 0))) {
            ahead = run;
        }
    }
    return ahead;
}
