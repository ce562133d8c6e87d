#include "node/core/task/repair/survey.h"

#include "base/assert.h"

static int key_compare(const struct key_bytes *a, const struct key_bytes *b)
{
    return slice_compare(key_slice(a), key_slice(b));
}

void survey_begin(struct survey *survey, struct key_bytes begin, struct key_bytes end,
                  uint64_t tables)
{
    COLUMBA_ASSERT(key_compare(&begin, &end) < 0);
    survey->cursor = begin;
    survey->end = end;
    survey->request_end = end;
    survey->tables = tables;
    survey->is_listing = false;
    survey->has_own = false;
    survey->found_count = 0;
}

static bool has_bounds(const struct survey *survey)
{
    return survey->has_own && !survey->is_listing;
}

/* An empty chunk is one part all the same. */
static uint32_t part_count(const struct survey *survey)
{
    return survey->chunk.count == 0 ? 1 : survey->chunk.count;
}

static const struct key_bytes *part_end(const struct survey *survey, uint32_t part)
{
    COLUMBA_ASSERT(part < part_count(survey));
    return part + 1 < part_count(survey) ? &survey->chunk.parts[part + 1].first
                                         : &survey->chunk_end;
}

struct message_compare survey_request(struct survey *survey)
{
    COLUMBA_ASSERT(key_compare(&survey->cursor, &survey->request_end) < 0);
    struct message_compare request = {.begin = key_slice(&survey->cursor),
                                      .end = key_slice(&survey->request_end),
                                      .is_bounded = has_bounds(survey),
                                      .tables = survey->tables,
                                      .limit_rows = survey->is_listing ? SUMMARY_PARTS_MAX : 0};
    if (request.is_bounded) {
        request.bounds = summary_bounds(&survey->chunk, survey->bounds);
    }
    return request;
}

static bool response_read(const struct survey *survey, struct slice bytes, struct summary *summary)
{
    const struct summary_question question = {.begin = key_slice(&survey->cursor),
                                              .end = key_slice(&survey->request_end),
                                              .has_bounds = has_bounds(survey),
                                              .bounds =
                                                  has_bounds(survey) ? part_count(survey) - 1 : 0,
                                              .is_of_some_tables = survey->tables != 0};
    if (!summary_read(bytes, &question, summary)) {
        return false;
    }
    /* Any of these keys can become the cursor, which must begin with a token. */
    if (summary->stop.size > 0 && summary->stop.size < KEY_PREFIX_BYTES) {
        return false;
    }
    for (uint32_t i = 0; survey->is_listing && i < summary->count; i++) {
        if (summary->parts[i].rows != 1 || summary->parts[i].first.size < KEY_PREFIX_BYTES) {
            return false;
        }
    }
    return true;
}

bool survey_take_own(struct survey *survey, struct slice summary)
{
    COLUMBA_ASSERT(!survey->has_own);
    struct summary *own = survey->is_listing ? &survey->list : &survey->chunk;
    own->parts[0] = (struct summary_part){.rows = 0};
    if (!response_read(survey, summary, own)) {
        return false;
    }
    if (own->stop.size > 0) {
        survey->request_end = own->stop;
    }
    if (survey->is_listing) {
        survey->listed_end = survey->request_end;
    } else {
        survey->chunk_end = survey->request_end;
        memset(survey->differs, 0, sizeof(survey->differs));
    }
    survey->has_own = true;
    return true;
}

/* The rows from this key on are listed again. */
static void lists_cut(struct survey *survey, struct key_bytes end)
{
    COLUMBA_ASSERT(key_compare(&survey->cursor, &end) < 0);
    if (key_compare(&end, &survey->listed_end) < 0) {
        survey->listed_end = end;
    }
    while (survey->found_count > 0 &&
           key_compare(&survey->found[survey->found_count - 1], &end) >= 0) {
        survey->found_count--;
    }
}

static void found_add(struct survey *survey, const struct key_bytes *key)
{
    uint32_t at = survey->found_count;
    while (at > 0 && key_compare(&survey->found[at - 1], key) > 0) {
        at--;
    }
    const bool is_known = at > 0 && key_compare(&survey->found[at - 1], key) == 0;
    if (is_known || key_compare(key, &survey->listed_end) >= 0) {
        return;
    }
    memmove(&survey->found[at + 1], &survey->found[at], (survey->found_count - at) * sizeof(*key));
    survey->found[at] = *key;
    survey->found_count++;
    if (survey->found_count > SURVEY_FOUND_MAX) {
        lists_cut(survey, survey->found[survey->found_count - 1]);
    }
}

/* Finds the rows of `list` that `other` lacks or has in another version. */
static void list_subtract(struct survey *survey, const struct summary *list,
                          const struct summary *other)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct summary_part *row = &list->parts[i];
        while (at < other->count && key_compare(&other->parts[at].first, &row->first) < 0) {
            at++;
        }
        /* A row's hash covers its key. */
        if (at == other->count || !summary_parts_equal(row, &other->parts[at])) {
            found_add(survey, &row->first);
        }
    }
}

bool survey_take_other(struct survey *survey, struct slice summary)
{
    COLUMBA_ASSERT(survey->has_own);
    struct summary *other = &survey->other;
    if (!response_read(survey, summary, other)) {
        return false;
    }
    if (!survey->is_listing) {
        for (uint32_t i = 0; i < part_count(survey); i++) {
            survey->differs[i] |= i >= other->count ||
                                  !summary_parts_equal(&survey->chunk.parts[i], &other->parts[i]);
        }
        return true;
    }
    if (other->stop.size > 0) {
        lists_cut(survey, other->stop);
    }
    list_subtract(survey, &survey->list, other);
    list_subtract(survey, other, &survey->list);
    return true;
}

/* Differing parts that lie close together share a list, which saves round trips. */
static const struct key_bytes *list_end(const struct survey *survey, uint32_t first)
{
    uint32_t last = first;
    uint32_t rows = 0;
    for (uint32_t i = first; i < part_count(survey) && rows < SUMMARY_PARTS_MAX; i++) {
        rows += survey->chunk.parts[i].rows;
        last = survey->differs[i] ? i : last;
    }
    return part_end(survey, last);
}

void survey_advance(struct survey *survey)
{
    COLUMBA_ASSERT(survey->has_own);
    survey->has_own = false;
    if (survey->is_listing) {
        survey->cursor = survey->listed_end;
    }
    for (uint32_t part = 0; part < part_count(survey); part++) {
        if (key_compare(part_end(survey, part), &survey->cursor) <= 0) {
            continue;
        }
        if (survey->differs[part]) {
            survey->is_listing = true;
            survey->request_end = *list_end(survey, part);
            return;
        }
        survey->cursor = *part_end(survey, part);
    }
    survey->is_listing = false;
    survey->request_end = survey->end;
}

/* Several lists share one repair, and thus one wait for a commit. */
bool survey_needs_repair(const struct survey *survey)
{
    return survey->found_count > (survey->is_listing ? SURVEY_FOUND_MAX / 2 : 0);
}

bool survey_is_finished(const struct survey *survey)
{
    return survey->found_count == 0 && key_compare(&survey->cursor, &survey->end) == 0;
}
