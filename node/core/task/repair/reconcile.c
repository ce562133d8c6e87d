#include "node/core/task/repair/reconcile.h"

#include "base/assert.h"

static struct key_bytes key_of(struct slice bytes)
{
    struct key_bytes key = {.size = (uint8_t)bytes.size};
    COLUMBA_ASSERT(bytes.size <= sizeof key.bytes);
    memcpy(key.bytes, bytes.data, bytes.size);
    return key;
}

void reconcile_init(struct reconcile *reconcile)
{
    reconcile->is_of_some_tables = false;
    reconcile->is_asked = false;
    reconcile->has_first = false;
    reconcile->expects_difference = false;
    reconcile->found_count = 0;
    reconcile->fruitless = 0;
    reconcile->range_count = 0;
}

void reconcile_begin(struct reconcile *reconcile, struct slice begin, struct slice end)
{
    COLUMBA_ASSERT(slice_compare(begin, end) < 0);
    reconcile_init(reconcile);
    reconcile->range_count = 1;
    reconcile->ranges[0] = (struct reconcile_range){
        .begin = key_of(begin), .end = key_of(end), .splitter = SPLIT_BY_US};
}

/* ---- questions ---- */

static bool second_has_bounds(const struct reconcile *reconcile)
{
    return reconcile->has_first && reconcile->now.splitter != SPLIT_TO_ROWS;
}

/* With fewer there is little to save. */
#define WHOLE_PARTS_MIN 8u

/* The other replica is asked for one sum: most ranges are alike. */
static bool asks_for_whole(const struct reconcile *reconcile)
{
    return reconcile->has_first && reconcile->now.splitter == SPLIT_BY_US &&
           reconcile->now.level == 0 && reconcile->first.count >= WHOLE_PARTS_MIN &&
           !reconcile->expects_difference;
}

bool reconcile_next(struct reconcile *reconcile, struct reconcile_question *out_question)
{
    COLUMBA_ASSERT(!reconcile->is_asked);
    reconcile->found_count = 0;
    if (!reconcile->has_first) {
        if (reconcile->range_count == 0) {
            return false;
        }
        reconcile->now = reconcile->ranges[--reconcile->range_count];
        reconcile->has_first = reconcile->now.is_ours_empty;
        reconcile->first.count = 0;
        reconcile->first.stop.size = 0;
        reconcile->fruitless = reconcile->now.level == 0 ? 0 : reconcile->fruitless;
    }
    bool is_first_theirs = reconcile->now.splitter == SPLIT_BY_THEM;
    bool has_bounds = second_has_bounds(reconcile);
    if (asks_for_whole(reconcile)) {
        reconcile->bounds_size = 0;
    } else if (has_bounds) {
        reconcile->bounds_size =
            (uint32_t)summary_bounds(&reconcile->first, reconcile->bounds).size;
    }
    reconcile->is_asked = true;
    *out_question = (struct reconcile_question){
        .is_for_them = is_first_theirs != reconcile->has_first,
        .has_bounds = has_bounds,
        .begin = key_slice(&reconcile->now.begin),
        .end = key_slice(&reconcile->now.end),
        .bounds = slice_of(reconcile->bounds, has_bounds ? reconcile->bounds_size : 0)};
    return true;
}

/* ---- ranges to come ---- */

static bool range_push(struct reconcile *reconcile, const struct key_bytes *begin,
                       const struct key_bytes *end, enum reconcile_splitter splitter,
                       unsigned level)
{
    if (reconcile->range_count == RECONCILE_RANGES_MAX || level > RECONCILE_LEVELS_MAX) {
        return false;
    }
    reconcile->ranges[reconcile->range_count++] = (struct reconcile_range){
        .begin = *begin, .end = *end, .splitter = (uint8_t)splitter, .level = (uint8_t)level};
    return true;
}

/* A limit ended a summary there: what lies behind comes later, and this range ends there. */
static bool range_cut(struct reconcile *reconcile, const struct key_bytes *stop,
                      enum reconcile_splitter splitter)
{
    struct reconcile_range *now = &reconcile->now;
    if (!range_push(reconcile, stop, &now->end, splitter, now->level)) {
        return false;
    }
    now->end = *stop;
    return true;
}

/* ---- both list their rows ---- */

static void found_add(struct reconcile *reconcile, const struct summary_part *part)
{
    COLUMBA_ASSERT(reconcile->found_count < RECONCILE_FOUND_MAX);
    reconcile->found[reconcile->found_count++] = part->first;
}

static void lists_compare(struct reconcile *reconcile)
{
    const struct summary *a = &reconcile->first;
    const struct summary *b = &reconcile->second;
    uint32_t i = 0;
    uint32_t k = 0;
    while (i < a->count || k < b->count) {
        int order = i == a->count   ? 1
                    : k == b->count ? -1
                                    : slice_compare(key_slice(&a->parts[i].first),
                                                    key_slice(&b->parts[k].first));
        if (order != 0 || !summary_parts_equal(&a->parts[i], &b->parts[k])) {
            found_add(reconcile, order <= 0 ? &a->parts[i] : &b->parts[k]);
        }
        i += order <= 0 ? 1 : 0;
        k += order >= 0 ? 1 : 0;
    }
}

static bool is_list(const struct summary *summary)
{
    for (uint32_t i = 0; i < summary->count; i++) {
        if (summary->parts[i].rows != 1) {
            return false;
        }
    }
    return true;
}

/* ---- one sums up between the other's bounds ---- */

/* Neighbouring parts, as many as can be listed at once. */
struct stretch {
    uint32_t begin;
    uint32_t end;
    uint32_t ours;
    uint32_t theirs;
};

static const struct key_bytes *part_begin(const struct reconcile *reconcile, uint32_t part)
{
    return part == 0                        ? &reconcile->now.begin
           : part >= reconcile->first.count ? &reconcile->now.end
                                            : &reconcile->first.parts[part].first;
}

static bool part_differs(const struct reconcile *reconcile, uint32_t part)
{
    COLUMBA_ASSERT(part < reconcile->second.count);
    /* Who has nothing has one part all the same: the whole range. */
    static const struct summary_part nothing = {.rows = 0};
    const struct summary *first = &reconcile->first;
    return !summary_parts_equal(first->count == 0 ? &nothing : &first->parts[part],
                                &reconcile->second.parts[part]);
}

static bool stretch_extend(const struct reconcile *reconcile, struct stretch *stretch)
{
    uint32_t part = stretch->end;
    uint64_t first = reconcile->first.count == 0 ? 0 : reconcile->first.parts[part].rows;
    uint64_t second = reconcile->second.parts[part].rows;
    bool is_first_theirs = reconcile->now.splitter == SPLIT_BY_THEM;
    uint64_t ours = stretch->ours + (is_first_theirs ? second : first);
    uint64_t theirs = stretch->theirs + (is_first_theirs ? first : second);
    bool is_alone = stretch->begin == stretch->end;
    if (!is_alone && (ours > SUMMARY_PARTS_MAX || theirs > SUMMARY_PARTS_MAX)) {
        return false;
    }
    stretch->ours = ours > UINT32_MAX ? UINT32_MAX : (uint32_t)ours;
    stretch->theirs = theirs > UINT32_MAX ? UINT32_MAX : (uint32_t)theirs;
    stretch->end++;
    return true;
}

static enum reconcile_splitter splitter_of(const struct stretch *stretch)
{
    COLUMBA_ASSERT(stretch->begin < stretch->end); /* else it would be split for ever */
    if (stretch->ours <= SUMMARY_PARTS_MAX && stretch->theirs <= SUMMARY_PARTS_MAX) {
        return SPLIT_TO_ROWS;
    }
    return stretch->theirs > stretch->ours ? SPLIT_BY_THEM : SPLIT_BY_US;
}

/* From the highest part down, so that the lowest is compared next. */
static bool parts_compare(struct reconcile *reconcile)
{
    struct stretch stretches[SUMMARY_PARTS_MAX];
    uint32_t count = 0;
    const uint32_t parts = reconcile->second.count;
    COLUMBA_ASSERT(parts <= SUMMARY_PARTS_MAX);
    for (uint32_t part = 0; part < parts;) {
        if (!part_differs(reconcile, part)) {
            part++;
            continue;
        }
        struct stretch *stretch = &stretches[count++];
        *stretch = (struct stretch){.begin = part, .end = part};
        struct stretch longer = *stretch;
        while (longer.end < parts && stretch_extend(reconcile, &longer)) {
            if (part_differs(reconcile, longer.end - 1)) {
                *stretch = longer; /* it ends with a part that differs */
            }
        }
        part = stretch->end;
    }
    while (count > 0) {
        const struct stretch *stretch = &stretches[--count];
        if (!range_push(reconcile, part_begin(reconcile, stretch->begin),
                        part_begin(reconcile, stretch->end), splitter_of(stretch),
                        reconcile->now.level + 1u)) {
            return false;
        }
        reconcile->ranges[reconcile->range_count - 1].is_ours_empty =
            stretch->ours == 0 && splitter_of(stretch) == SPLIT_TO_ROWS;
    }
    return true;
}

/* ---- answers ---- */

static enum reconcile_splitter other_side(uint8_t splitter)
{
    return splitter == SPLIT_BY_THEM ? SPLIT_BY_US : SPLIT_BY_THEM;
}

static bool first_take(struct reconcile *reconcile)
{
    struct reconcile_range *now = &reconcile->now;
    const struct summary *first = &reconcile->first;
    reconcile->has_first = true;
    if (now->splitter == SPLIT_TO_ROWS && (first->stop.size > 0 || !is_list(first))) {
        now->splitter = SPLIT_BY_US; /* there are more by now */
    }
    return first->stop.size == 0 ||
           range_cut(reconcile, &first->stop, (enum reconcile_splitter)now->splitter);
}

/* If it differs it is asked for again, between bounds. */
static void whole_take(struct reconcile *reconcile)
{
    const struct summary_part ours = summary_whole(&reconcile->first);
    const struct summary *second = &reconcile->second;
    bool is_alike = second->count == 1 && summary_parts_equal(&ours, &second->parts[0]);
    reconcile->has_first = !is_alike;
    reconcile->expects_difference = !is_alike;
}

/* Who has more than fits an answer splits what is left. */
static bool second_take(struct reconcile *reconcile)
{
    struct reconcile_range *now = &reconcile->now;
    const struct summary *second = &reconcile->second;
    if (asks_for_whole(reconcile)) {
        whole_take(reconcile);
        return true;
    }
    reconcile->has_first = false;
    if (now->splitter == SPLIT_TO_ROWS) {
        if (second->stop.size > 0 || !is_list(second)) {
            return range_push(reconcile, &now->begin, &now->end, SPLIT_BY_THEM, now->level + 1u);
        }
        lists_compare(reconcile);
        return true;
    }
    if (second->stop.size > 0) {
        struct key_bytes rest = *part_begin(reconcile, second->count);
        if (!range_push(reconcile, &rest, &now->end, other_side(now->splitter), now->level + 1u)) {
            return false;
        }
    }
    uint32_t before = reconcile->range_count;
    bool is_compared = parts_compare(reconcile);
    if (now->level == 0) {
        reconcile->expects_difference = reconcile->range_count > before;
    }
    return is_compared;
}

enum columba_error reconcile_answer(struct reconcile *reconcile, struct slice bytes)
{
    COLUMBA_ASSERT(reconcile->is_asked);
    reconcile->is_asked = false;
    bool has_bounds = second_has_bounds(reconcile);
    const struct summary_question question = {.begin = key_slice(&reconcile->now.begin),
                                              .end = key_slice(&reconcile->now.end),
                                              .is_of_some_tables = reconcile->is_of_some_tables,
                                              .has_bounds = has_bounds,
                                              .bounds = reconcile->first.count == 0 ||
                                                                asks_for_whole(reconcile)
                                                            ? 0
                                                            : reconcile->first.count - 1};
    struct summary *summary = reconcile->has_first ? &reconcile->second : &reconcile->first;
    if (!summary_read(bytes, &question, summary)) {
        return ERR_BAD_ANSWER;
    }
    bool is_taken = reconcile->has_first ? second_take(reconcile) : first_take(reconcile);
    reconcile->fruitless = reconcile->found_count > 0 ? 0 : reconcile->fruitless + 1;
    return is_taken && reconcile->fruitless <= RECONCILE_FRUITLESS_MAX ? COLUMBA_OK
                                                                       : ERR_BAD_ANSWER;
}
