#include "node/core/replica/page/inbox_index.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "node/store/row/key.h"

/* Half of it holds an inbox of 131,000 conversations. */
#define BUDGET_MIN_BYTES (UINT64_C(24) * 1024 * 1024)
#define HISTORY_CACHE_DIVISOR 16U
/* The history cache holds a shorter inbox whole. */
#define INDEXED_MIN_ROWS 128U
#define FIRST_CAPACITY 16U
/* When more than this part of a long inbox is stale, a scan costs less than reads by key. */
#define STALE_DIVISOR 8U

/* An index is a set of treaps over one array of entries: one for each list, and these two. */
enum { TREE_STALE = ACTIVITY_LISTS, TREE_BY_CONVERSATION, TREES };
/* Trees that never share an entry share its links. */
enum { LINKS_BY_CONVERSATION, LINKS_ALL_OR_STALE, LINKS_UNREAD, LINKS_FOLDER, LINKS };
enum { LOWER, HIGHER };

struct entry {
    struct activity_place place;
    uint32_t children[LINKS][2]; /* 0: none */
    uint64_t written;            /* the last batch that changed the row */
    uint32_t priority;
    uint8_t trees; /* a bit for each list that has it, or for TREE_STALE */
};
_Static_assert(TREE_STALE < 8, "a byte has the bits of the trees");

struct inbox_index {
    struct inbox_indexes *indexes;
    struct inbox_index *next; /* in its bucket */
    struct list by_use;
    struct id user;
    uint64_t unseen;       /* it may have missed writes up to this batch */
    struct entry *entries; /* from 1 on */
    uint32_t count;
    uint32_t capacity;
    uint32_t stale_count;
    uint32_t roots[TREES];
    bool is_open;
    bool is_complete;
    bool is_discarded; /* it is removed as soon as it is not open */
};

/* ---- trees ---- */

static uint32_t *children_of(const struct inbox_index *index, unsigned tree, uint32_t entry)
{
    COLUMBA_ASSERT(entry > 0 && entry <= index->count);
    switch (tree) {
    case TREE_BY_CONVERSATION:
        return index->entries[entry].children[LINKS_BY_CONVERSATION];
    case ACTIVITY_ALL:
    case TREE_STALE:
        return index->entries[entry].children[LINKS_ALL_OR_STALE];
    case ACTIVITY_UNREAD:
        return index->entries[entry].children[LINKS_UNREAD];
    default:
        return index->entries[entry].children[LINKS_FOLDER];
    }
}

/* On which side of `other` the entry belongs. */
static unsigned side_of(const struct inbox_index *index, unsigned tree, uint32_t entry,
                        uint32_t other)
{
    const size_t from = tree == TREE_BY_CONVERSATION ? ID_BYTES : 0;
    const int order = memcmp(index->entries[entry].place.bytes + from,
                             index->entries[other].place.bytes + from, ACTIVITY_PLACE_BYTES - from);
    COLUMBA_ASSERT(order != 0);
    return order < 0 ? LOWER : HIGHER;
}

static void tree_insert(struct inbox_index *index, unsigned tree, uint32_t entry)
{
    uint32_t *link = &index->roots[tree];
    while (*link != 0 && index->entries[*link].priority > index->entries[entry].priority) {
        link = &children_of(index, tree, *link)[side_of(index, tree, entry, *link)];
    }
    uint32_t rest = *link;
    *link = entry;
    uint32_t *children = children_of(index, tree, entry);
    uint32_t *ends[] = {&children[LOWER], &children[HIGHER]};
    while (rest != 0) {
        const unsigned side = side_of(index, tree, rest, entry);
        *ends[side] = rest;
        ends[side] = &children_of(index, tree, rest)[1 - side];
        rest = *ends[side];
    }
    *ends[LOWER] = 0;
    *ends[HIGHER] = 0;
}

static void tree_remove(struct inbox_index *index, unsigned tree, uint32_t entry)
{
    uint32_t *link = &index->roots[tree];
    while (*link != entry) {
        link = &children_of(index, tree, *link)[side_of(index, tree, entry, *link)];
    }
    const uint32_t *children = children_of(index, tree, entry);
    uint32_t rest[] = {children[LOWER], children[HIGHER]};
    while (rest[LOWER] != 0 && rest[HIGHER] != 0) {
        const bool is_lower_first =
            index->entries[rest[LOWER]].priority > index->entries[rest[HIGHER]].priority;
        const unsigned side = is_lower_first ? LOWER : HIGHER;
        *link = rest[side];
        link = &children_of(index, tree, rest[side])[1 - side];
        rest[side] = *link;
    }
    *link = rest[LOWER] != 0 ? rest[LOWER] : rest[HIGHER];
}

/* The first place behind `after`, which may be NULL. NULL: there is none. */
static const struct activity_place *tree_next(const struct inbox_index *index, unsigned tree,
                                              const struct activity_place *after)
{
    const struct activity_place *next = NULL;
    for (uint32_t at = index->roots[tree]; at != 0;) {
        const struct activity_place *place = &index->entries[at].place;
        const bool is_behind = after == NULL || activity_is_behind(place, after);
        next = is_behind ? place : next;
        at = children_of(index, tree, at)[is_behind ? HIGHER : LOWER];
    }
    return next;
}

/* ---- the indexes of a node ---- */

/* The link that holds the user's index, or the end of its chain. */
static struct inbox_index **index_link(struct inbox_indexes *indexes, const struct id *user)
{
    const uint64_t hash = XXH3_64bits_withSeed(user->bytes, ID_BYTES, indexes->seed);
    struct inbox_index **link = &indexes->buckets[hash % INBOX_INDEX_BUCKETS];
    while (*link != NULL && !id_equal(&(*link)->user, user)) {
        link = &(*link)->next;
    }
    return link;
}

static void index_destroy(struct inbox_index *index)
{
    struct inbox_indexes *indexes = index->indexes;
    struct inbox_index **link = index_link(indexes, &index->user);
    COLUMBA_ASSERT(*link == index);
    *link = index->next;
    list_remove(&index->by_use);
    indexes->bytes -= index->capacity * sizeof(struct entry);
    memory_release(indexes->memory, index->entries);
    memory_release(indexes->memory, index);
}

/* Evicts others until `bytes` more fit the budget. False: too many are open. */
static bool room_make(const struct inbox_index *index, uint64_t bytes)
{
    struct inbox_indexes *indexes = index->indexes;
    list_for_each_safe(link, &indexes->by_use)
    {
        struct inbox_index *other = container_of(link, struct inbox_index, by_use);
        if (indexes->bytes + bytes <= indexes->max_bytes) {
            break;
        }
        if (other != index && !other->is_open) {
            index_destroy(other);
        }
    }
    return indexes->bytes + bytes <= indexes->max_bytes;
}

struct inbox_indexes *inbox_indexes_create(struct memory *memory, uint64_t history_cache_bytes,
                                           uint64_t seed)
{
    struct inbox_indexes *indexes = memory_allocate_zero(memory, sizeof(*indexes));
    if (indexes == NULL) {
        return NULL;
    }
    indexes->memory = memory;
    indexes->seed = seed;
    indexes->max_bytes = MAX(BUDGET_MIN_BYTES, history_cache_bytes / HISTORY_CACHE_DIVISOR);
    indexes->min_rows = INDEXED_MIN_ROWS;
    list_init(&indexes->by_use);
    return indexes;
}

void inbox_indexes_destroy(struct inbox_indexes *indexes)
{
    if (indexes == NULL) {
        return;
    }
    list_for_each_safe(link, &indexes->by_use)
    {
        index_destroy(container_of(link, struct inbox_index, by_use));
    }
    COLUMBA_ASSERT(indexes->bytes == 0);
    memory_release(indexes->memory, indexes);
}

bool inbox_indexes_include(struct inbox_indexes *indexes, const struct id *user)
{
    return !list_is_empty(&indexes->by_use) && *index_link(indexes, user) != NULL;
}

struct inbox_index *inbox_index_open(struct inbox_indexes *indexes, const struct id *user,
                                     uint64_t written)
{
    struct inbox_index **link = index_link(indexes, user);
    struct inbox_index *index = *link;
    if (index == NULL) {
        index = memory_allocate(indexes->memory, sizeof(*index));
        if (index == NULL) {
            return NULL;
        }
        *index = (struct inbox_index){.indexes = indexes, .user = *user, .unseen = written};
        list_init(&index->by_use);
        *link = index;
    }
    COLUMBA_ASSERT(!index->is_open && !index->is_discarded);
    index->is_open = true;
    list_remove(&index->by_use);
    list_append(&indexes->by_use, &index->by_use);
    return index;
}

void inbox_index_close(struct inbox_index *index)
{
    COLUMBA_ASSERT(index->is_open);
    index->is_open = false;
    if (index->is_discarded || index->count < index->indexes->min_rows) {
        index_destroy(index);
    }
}

/* ---- entries ---- */

static bool entries_grow(struct inbox_index *index)
{
    struct inbox_indexes *indexes = index->indexes;
    const uint64_t capacity = MAX(FIRST_CAPACITY, 2 * (uint64_t)index->capacity);
    const uint64_t bytes = capacity * sizeof(struct entry);
    const uint64_t old_bytes = index->capacity * sizeof(struct entry);
    if (bytes > indexes->max_bytes / 2 || !room_make(index, bytes - old_bytes)) {
        return false;
    }
    COLUMBA_ASSERT(capacity <= UINT32_MAX);
    struct entry *entries = memory_allocate(indexes->memory, bytes);
    if (entries == NULL) {
        return false;
    }
    if (old_bytes > 0) {
        memcpy(entries, index->entries, old_bytes);
    }
    memory_release(indexes->memory, index->entries);
    index->entries = entries;
    index->capacity = (uint32_t)capacity;
    indexes->bytes += bytes - old_bytes;
    return true;
}

/* 0: there is none. */
static uint32_t entry_find(const struct inbox_index *index, const struct id *conversation)
{
    uint32_t at = index->roots[TREE_BY_CONVERSATION];
    while (at != 0) {
        const int order =
            memcmp(conversation->bytes, index->entries[at].place.bytes + ID_BYTES, ID_BYTES);
        if (order == 0) {
            break;
        }
        at = children_of(index, TREE_BY_CONVERSATION, at)[order < 0 ? LOWER : HIGHER];
    }
    return at;
}

/* Adds it if it is new. 0: the index is discarded. */
static uint32_t entry_get(struct inbox_index *index, struct slice clustering)
{
    struct id conversation;
    if (index->is_discarded || !id_from_slice(clustering, &conversation)) {
        index->is_discarded = true;
        return 0;
    }
    const uint32_t found = entry_find(index, &conversation);
    if (found != 0) {
        return found;
    }
    if (index->count + 1 >= index->capacity && !entries_grow(index)) {
        index->is_discarded = true;
        return 0;
    }
    index->count++;
    index->entries[index->count] =
        (struct entry){.place = activity_place_of(&(struct id){{0}}, &conversation),
                       .priority = (uint32_t)XXH3_64bits_withSeed(conversation.bytes, ID_BYTES,
                                                                  index->indexes->seed)};
    tree_insert(index, TREE_BY_CONVERSATION, index->count);
    return index->count;
}

static void entry_move(struct inbox_index *index, uint32_t at, struct activity_place place,
                       unsigned trees)
{
    struct entry *entry = &index->entries[at];
    if (trees == entry->trees && memcmp(place.bytes, entry->place.bytes, sizeof(place)) == 0) {
        return;
    }
    for (unsigned tree = 0; tree <= TREE_STALE; tree++) {
        if ((entry->trees & (1U << tree)) != 0) {
            tree_remove(index, tree, at);
        }
    }
    index->stale_count -= entry->trees >> TREE_STALE;
    entry->place = place;
    entry->trees = (uint8_t)trees;
    index->stale_count += trees >> TREE_STALE;
    for (unsigned tree = 0; tree <= TREE_STALE; tree++) {
        if ((trees & (1U << tree)) != 0) {
            tree_insert(index, tree, at);
        }
    }
}

void inbox_indexes_write(struct inbox_indexes *indexes, struct slice key, uint64_t batch)
{
    COLUMBA_ASSERT(row_key_table(key) == TABLE_INBOX);
    if (list_is_empty(&indexes->by_use)) {
        return;
    }
    const struct id user = row_key_partition(key);
    struct inbox_index *index = *index_link(indexes, &user);
    if (index == NULL) {
        return;
    }
    const uint32_t at =
        entry_get(index, slice_of(key.data + KEY_PREFIX_BYTES, key.size - KEY_PREFIX_BYTES));
    if (at != 0) {
        index->entries[at].written = batch;
        entry_move(index, at, index->entries[at].place, 1U << TREE_STALE);
    }
    if (index->stale_count > MAX(PAGE_MAX_ROWS, index->count / STALE_DIVISOR)) {
        index->is_discarded = true;
    }
    if (index->is_discarded && !index->is_open) {
        index_destroy(index);
    }
}

void inbox_index_put(struct inbox_index *index, const struct packed_row *row, uint64_t durable)
{
    COLUMBA_ASSERT(index->is_open);
    const uint32_t at = entry_get(index, row->clustering);
    if (at == 0 || index->entries[at].written > durable) {
        return;
    }
    struct activity_place place = index->entries[at].place;
    unsigned lists = 0;
    for (unsigned list = 0; list < ACTIVITY_LISTS && row->row.size > 0; list++) {
        if (activity_place_of_row(row, (enum activity_list)list, &place)) {
            lists |= 1U << list;
        }
    }
    const unsigned folders = lists & ~(1U << ACTIVITY_ALL | 1U << ACTIVITY_UNREAD);
    COLUMBA_ASSERT((folders & (folders - 1)) == 0); /* they share LINKS_FOLDER */
    entry_move(index, at, place, lists);
}

void inbox_index_scanned(struct inbox_index *index, uint64_t durable)
{
    COLUMBA_ASSERT(index->is_open);
    if (index->unseen <= durable) {
        index->is_complete = true;
    }
}

/* ---- pages ---- */

/* Adds up to `most` conversations, and returns the place of the last if they were so many. */
static const struct activity_place *tree_collect(const struct inbox_index *index, unsigned tree,
                                                 const struct activity_place *after, uint32_t most,
                                                 struct inbox_candidates *candidates)
{
    const struct activity_place *place = after;
    for (uint32_t i = 0; i < most; i++) {
        place = tree_next(index, tree, place);
        if (place == NULL) {
            break;
        }
        memcpy(candidates->conversations[candidates->count].bytes, place->bytes + ID_BYTES,
               ID_BYTES);
        candidates->count++;
    }
    return place;
}

bool inbox_index_select(const struct inbox_index *index, const struct activity_page *page,
                        struct inbox_candidates *out_candidates)
{
    COLUMBA_ASSERT(index->is_open && page->row_count == 0);
    if (!index->is_complete || index->is_discarded) {
        return false;
    }
    /* One more row tells whether the page is the last. */
    const uint32_t wanted = page->limit_rows + 1;
    struct inbox_candidates candidates = {
        .conversations =
            arena_allocate_array(page->arena, index->stale_count + wanted, sizeof(struct id))};
    if (candidates.conversations == NULL) {
        return false;
    }
    tree_collect(index, TREE_STALE, NULL, index->stale_count, &candidates);
    COLUMBA_ASSERT(candidates.count == index->stale_count);
    const struct activity_place *last =
        tree_collect(index, page->list, page->has_after ? &page->after : NULL, wanted, &candidates);
    if (last != NULL) {
        candidates.has_horizon = true;
        candidates.horizon = *last;
    }
    *out_candidates = candidates;
    return true;
}
