#include "tests/sim/model/linearity.h"

#include <search.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"

#define REVISION_SHIFT 32u

void linearity_add(struct linearity *history, struct linearity_step step)
{
    COLUMBA_ASSERT(step.begin <= step.end);
    if (history->count == history->capacity) {
        history->capacity = 2 * history->capacity + 64;
        history->steps = reallocarray(history->steps, history->capacity, sizeof step);
        COLUMBA_ASSERT(history->steps != NULL);
    }
    history->steps[history->count++] = step;
}

void linearity_add_seen(struct linearity *history, uint64_t begin, uint64_t end, uint64_t revision,
                        uint32_t value)
{
    linearity_add(history, (struct linearity_step){.begin = begin,
                                                   .end = end,
                                                   .mask = UINT64_MAX,
                                                   .found = revision << REVISION_SHIFT | value});
}

void linearity_add_change(struct linearity *history, uint64_t begin, uint64_t end,
                          uint64_t revision, uint32_t value)
{
    linearity_add(history,
                  (struct linearity_step){.begin = begin,
                                          .end = end,
                                          .mask = UINT64_MAX << REVISION_SHIFT,
                                          .found = revision << REVISION_SHIFT,
                                          .writes = true,
                                          .written = (revision + 1) << REVISION_SHIFT | value});
}

void linearity_clear(struct linearity *history)
{
    free(history->steps);
    *history = (struct linearity){0};
}

/* ---- the search ---- */

/* Steps that are left are a ring in the order of their begins; its head is behind the last one. One
 * that is taken keeps its neighbours, and goes back between them. */
struct link {
    size_t previous;
    size_t next;
    size_t taken_before;
    uint64_t value_before;
};

struct search {
    const struct linearity_step *steps;
    struct link *links;
    size_t head;
    size_t last;    /* that was taken; the head: none */
    size_t needed;  /* steps that are left and have an end */
    uint64_t taken; /* a hash of which are */
    uint64_t value;
    void *visited; /* hashes of those two; a collision could hide an order, never make one up */
};

static uint64_t hash(uint64_t number, uint64_t seed)
{
    return XXH3_64bits_withSeed(&number, sizeof number, seed);
}

static int hash_order(const void *a, const void *b)
{
    return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

static void hash_forget(void *key)
{
    (void)key;
}

static int begin_order(const void *a, const void *b)
{
    const struct linearity_step *one = a, *other = b;
    return (one->begin > other->begin) - (one->begin < other->begin);
}

/* The step that ends first of those that are left: none may be taken that begins after it. */
static const struct linearity_step *most_urgent(const struct search *search)
{
    size_t i = search->links[search->head].next;
    const struct linearity_step *urgent = &search->steps[i];
    for (; i != search->head && search->steps[i].begin <= urgent->end; i = search->links[i].next) {
        urgent = search->steps[i].end < urgent->end ? &search->steps[i] : urgent;
    }
    return urgent;
}

/* False: it does not fit, or leads where the search has been. */
static bool take(struct search *search, size_t i)
{
    const struct linearity_step *step = &search->steps[i];
    if ((search->value & step->mask) != step->found) {
        return false;
    }
    const uint64_t value =
        step->writes ? (search->value & step->kept) | step->written : search->value;
    const uint64_t taken = search->taken ^ hash(i, 0);
    void *place = (void *)(uintptr_t)hash(value, taken);
    if (tfind(place, &search->visited, hash_order) != NULL) {
        return false;
    }
    const bool is_noted = tsearch(place, &search->visited, hash_order) != NULL;
    COLUMBA_ASSERT(is_noted);
    struct link *link = &search->links[i];
    search->links[link->previous].next = link->next;
    search->links[link->next].previous = link->previous;
    link->taken_before = search->last;
    link->value_before = search->value;
    search->last = i;
    search->needed -= step->end != LINEARITY_NEVER;
    search->taken = taken;
    search->value = value;
    return true;
}

/* Undoes the last step. Returns the one to try in its stead; the head: none. */
static size_t take_back(struct search *search)
{
    const size_t i = search->last;
    const struct link *link = &search->links[i];
    search->links[link->previous].next = search->links[link->next].previous = i;
    search->last = link->taken_before;
    search->needed += search->steps[i].end != LINEARITY_NEVER;
    search->taken ^= hash(i, 0);
    search->value = link->value_before;
    /* A read that fits is in nobody's way: what fails after it fails before it. */
    return search->steps[i].writes ? link->next : search->head;
}

static const struct linearity_step *search_run(struct search *search)
{
    const struct linearity_step *furthest = NULL;
    size_t i = search->links[search->head].next;
    while (search->needed > 0) {
        const struct linearity_step *urgent = most_urgent(search);
        furthest = furthest == NULL || urgent->end > furthest->end ? urgent : furthest;
        bool is_taken = false;
        while (!is_taken && i != search->head && search->steps[i].begin <= urgent->end) {
            is_taken = take(search, i);
            i = search->links[is_taken ? search->head : i].next;
        }
        if (!is_taken && search->last == search->head) {
            return furthest;
        }
        i = is_taken ? i : take_back(search);
    }
    return NULL;
}

const struct linearity_step *linearity_find_break(struct linearity *history)
{
    const size_t count = history->count;
    if (count == 0) {
        return NULL;
    }
    qsort(history->steps, count, sizeof *history->steps, begin_order);
    struct search search = {.steps = history->steps,
                            .links = calloc(count + 1, sizeof(struct link)),
                            .head = count,
                            .last = count};
    COLUMBA_ASSERT(search.links != NULL);
    for (size_t i = 0; i <= count; i++) {
        search.links[i].next = (i + 1) % (count + 1);
        search.links[i].previous = (i + count) % (count + 1);
        search.needed += i < count && history->steps[i].end != LINEARITY_NEVER;
    }
    const struct linearity_step *broken = search_run(&search);
    tdestroy(search.visited, hash_forget);
    free(search.links);
    return broken;
}
