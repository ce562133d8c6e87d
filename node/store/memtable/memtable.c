/*
 * A record's links lie in front of it, the lowest level last, so its address is all there is to
 * know of it. A list begins with links that no record follows: its head. Prefixes form one sorted
 * chain, which the tree indexes; each has at least one record.
 */
#include "node/store/memtable/memtable.h"

#include <endian.h>
#include <stdalign.h>
#include <stdatomic.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/prefetch.h"
#include "base/random.h"
#include "node/store/memtable/prefix_tree.h"

/* A quarter of each level is in the next: enough for 16 million records. */
#define LEVELS 12u
#define VERSION_BYTES 8u
/* A usual message, with its link and key. */
#define PREFETCH_BYTES (8u * CACHE_LINE_BYTES)

/* A word of the filter is fetched this many inserts ahead. */
#define FILTER_LEAD 2u

typedef _Atomic(const uint8_t *) record_link;

_Static_assert(MEMTABLE_PREFIX_BYTES == PREFIX_MAX_BYTES, "the tree holds whole prefixes");

/* With many users most prefixes get one record, so the head of a list comes with the second. */
struct prefix {
    struct prefix_key key;
    _Atomic(struct prefix *) next;
    record_link head;
    const uint8_t *only; /* while there is no head; NULL in the sentinel */
    uint64_t least_rank; /* of its records; the inserting thread's */
};

struct memtable {
    struct memtable_options options;
    struct prefix_tree tree;
    struct prefix sentinel;
    uint64_t random;
    _Atomic(uint32_t) *filter; /* of prefixes; NULL: none */
};

/* Where a key belongs in a list. */
struct place {
    const uint8_t *before[LEVELS]; /* the head, if no record is */
    /* As it was compared: by now another may follow before[0], and be in front of the key. */
    const uint8_t *after;
};

/* ---- keys ---- */

struct memtable_key memtable_key_parse(struct slice versioned)
{
    COLUMBA_ASSERT(versioned.size >= VERSION_BYTES);
    const size_t size = versioned.size - VERSION_BYTES;
    uint64_t version;
    memcpy(&version, versioned.data + size, VERSION_BYTES);
    return (struct memtable_key){.bytes = slice_of(versioned.data, size),
                                 .version = le64toh(version)};
}

struct memtable_key memtable_key_of(const uint8_t *record)
{
    size_t size = *record & 0x7fu;
    for (unsigned shift = 7; *record++ & 0x80u; shift += 7) {
        size |= (size_t)(*record & 0x7fu) << shift;
    }
    return memtable_key_parse(slice_of(record, size));
}

int memtable_key_compare(struct memtable_key a, struct memtable_key b)
{
    int order = slice_compare(a.bytes, b.bytes);
    return order != 0 ? order : (a.version < b.version) - (a.version > b.version);
}

static bool record_has_key(const uint8_t *record, const struct memtable_key *key)
{
    return record != NULL && memtable_key_compare(memtable_key_of(record), *key) == 0;
}

/* ---- one list ---- */

static record_link *link_of(const uint8_t *record, unsigned level)
{
    return (record_link *)record - 1 - level;
}

static const uint8_t *record_next(const uint8_t *record, unsigned level)
{
    return atomic_load_explicit(link_of(record, level), memory_order_acquire);
}

/* Here and below, a key that is NULL lies behind all. */
static bool record_is_before(const uint8_t *record, const struct memtable_key *key)
{
    return record != NULL &&
           (key == NULL || memtable_key_compare(memtable_key_of(record), *key) < 0);
}

static void place_find(const uint8_t *head, const struct memtable_key *key, struct place *out_place)
{
    const uint8_t *before = head;
    const uint8_t *after = record_next(head, 0);
    const bool is_first = !record_is_before(after, key);
    for (unsigned level = LEVELS; level-- > 0;) {
        while (!is_first && record_is_before(after = record_next(before, level), key)) {
            before = after;
        }
        out_place->before[level] = before;
    }
    out_place->after = after;
}

/* Until a record is linked, the place of its lowest link says how many it has. */
uint8_t *memtable_reserve(struct memtable *table, size_t size)
{
    uint8_t levels = 1;
    for (uint64_t dice = random_split(&table->random); levels < LEVELS && dice % 4 == 0;
         dice /= 4) {
        levels++;
    }
    const size_t front = levels * sizeof(record_link) + alignof(record_link) - 1;
    uint8_t *room = table->options.allocate(table->options.context, front + size);
    uint8_t *record = room + front - (uintptr_t)(room + front) % alignof(record_link);
    record[-1] = levels;
    /* The next records usually follow this one, and are read as soon as they are written. */
    prefetch_bytes(record + size, PREFETCH_BYTES);
    return record;
}

/* From below: who meets it on a level can go on from it on all lower ones. */
static void record_place(const uint8_t *reserved, const struct place *place)
{
    const unsigned levels = reserved[-1];
    COLUMBA_ASSERT(levels >= 1 && levels <= LEVELS);
    for (unsigned level = 0; level < levels; level++) {
        atomic_init(link_of(reserved, level), record_next(place->before[level], level));
        atomic_store_explicit(link_of(place->before[level], level), reserved, memory_order_release);
    }
}

static bool record_insert(const uint8_t *head, const uint8_t *reserved)
{
    const struct memtable_key key = memtable_key_of(reserved);
    struct place place;
    place_find(head, &key, &place);
    if (record_has_key(place.after, &key)) {
        return false;
    }
    record_place(reserved, &place);
    return true;
}

/* NULL: there is none. */
static const uint8_t *record_before(const uint8_t *head, const struct memtable_key *key)
{
    struct place place;
    place_find(head, key, &place);
    return place.before[0] == head ? NULL : place.before[0];
}

/* ---- the Bloom filter ---- */

static uint64_t rank_hash(uint64_t rank)
{
    return random_split(&rank);
}

/* By the token alone, so that the lookahead can fetch it and a partition's tables share it. */
static _Atomic(uint32_t) *filter_word(const struct memtable *table, uint64_t rank)
{
    COLUMBA_ASSERT(table->filter != NULL);
    return &table->filter[(rank_hash(rank) >> 32) * table->options.filter_words >> 32];
}

static uint32_t filter_bits(struct slice prefix)
{
    const uint64_t hash =
        rank_hash(key_rank(prefix, 0) + (prefix.size > 0 ? prefix.data[prefix.size - 1] : 0));
    return 1u << (hash & 31) | 1u << (hash >> 5 & 31) | 1u << (hash >> 10 & 31);
}

static void filter_add(struct memtable *table, struct slice prefix)
{
    if (table->filter != NULL) {
        _Atomic(uint32_t) *word = filter_word(table, key_rank(prefix, 0));
        /* Only one thread inserts, so this needs no locked instruction. */
        atomic_store_explicit(word, *word | filter_bits(prefix), memory_order_release);
    }
}

/* ---- prefixes ---- */

static void *aligned_allocate(const struct memtable_options *options, size_t size)
{
    uint8_t *room = options->allocate(options->context, size + alignof(record_link) - 1);
    return room + -(uintptr_t)room % alignof(record_link);
}

static void *tree_allocate(struct prefix_tree *tree, size_t size)
{
    return aligned_allocate(&container_of(tree, struct memtable, tree)->options, size);
}

static struct slice prefix_of(struct memtable_key key)
{
    size_t size = key.bytes.size < MEMTABLE_PREFIX_BYTES ? key.bytes.size : MEMTABLE_PREFIX_BYTES;
    return slice_of(key.bytes.data, size);
}

static struct prefix *prefix_floor(const struct memtable *table, struct slice bytes,
                                   enum prefix_bound bound)
{
    return container_of(prefix_tree_floor(&table->tree, bytes, bound), struct prefix, key);
}

static int prefix_compare(const struct prefix *prefix, struct slice bytes)
{
    return prefix->only == NULL ? -1 : slice_compare(prefix_key_slice(&prefix->key), bytes);
}

static struct memtable_cursor prefix_first(const struct prefix *prefix)
{
    if (prefix == NULL) {
        return (struct memtable_cursor){0};
    }
    const uint8_t *head = prefix->head;
    return (struct memtable_cursor){head != NULL ? record_next(head, 0) : prefix->only, prefix};
}

static struct memtable_cursor prefix_last_before(const struct prefix *prefix,
                                                 const struct memtable_key *key)
{
    const uint8_t *head = prefix->head;
    if (head != NULL) {
        return (struct memtable_cursor){record_before(head, key), prefix};
    }
    return (struct memtable_cursor){record_is_before(prefix->only, key) ? prefix->only : NULL,
                                    prefix};
}

/* Records lie in the order in which they came, so a page's are far apart. To ask for the size would
 * be to wait for it. */
static void record_prefetch(const uint8_t *record)
{
    if (record != NULL) {
        prefetch_bytes(link_of(record, 0), PREFETCH_BYTES);
    }
}

/* Where a prefix's records have ended, the next one's begin. */
static struct memtable_cursor cursor_at(const struct prefix *prefix, const uint8_t *record)
{
    if (record != NULL) {
        record_prefetch(record_next(record, 0));
        return (struct memtable_cursor){.record = record, .prefix = prefix};
    }
    return prefix_first(prefix->next);
}

static void prefix_add(struct memtable *table, struct prefix *before, const uint8_t *reserved)
{
    const struct memtable_key key = memtable_key_of(reserved);
    const struct slice bytes = prefix_of(key);
    struct prefix *prefix = aligned_allocate(&table->options, sizeof *prefix);
    *prefix = (struct prefix){.key.size = (uint8_t)bytes.size,
                              .next = before->next,
                              .only = reserved,
                              .least_rank = key_rank(key.bytes, MEMTABLE_PREFIX_BYTES)};
    memcpy(prefix->key.bytes, bytes.data, bytes.size);
    atomic_init(link_of(reserved, 0), NULL);
    filter_add(table, bytes);
    atomic_store_explicit(&before->next, prefix, memory_order_release);
    prefix_tree_insert(&table->tree, &prefix->key);
}

static const uint8_t *prefix_head(struct memtable *table, struct prefix *prefix)
{
    if (prefix->head == NULL) {
        record_link *links = aligned_allocate(&table->options, LEVELS * sizeof *links);
        const uint8_t *head = (const uint8_t *)(links + LEVELS);
        for (unsigned level = 0; level < LEVELS; level++) {
            atomic_init(link_of(head, level), level == 0 ? prefix->only : NULL);
        }
        atomic_store_explicit(&prefix->head, head, memory_order_release);
    }
    return prefix->head;
}

/* ---- the table ---- */

struct memtable *memtable_create(const struct memtable_options *options)
{
    struct memtable *table = aligned_allocate(options, sizeof *table);
    *table = (struct memtable){
        .options = *options, .tree.allocate = tree_allocate, .random = options->seed};
    prefix_tree_init(&table->tree, &table->sentinel.key);
    table->filter = options->filter_words > 0 ? options->filter : NULL;
    return table;
}

static void lookahead_advance(struct memtable *table, struct memtable_lookahead *ahead)
{
    if (ahead == NULL || ahead->next == ahead->count) {
        return;
    }
    COLUMBA_ASSERT(ahead->next < ahead->count);
    if (ahead->next % PREFETCH_RANKS_MAX == 0) {
        prefix_tree_prefetch(&table->tree, ahead->ranks + ahead->next, ahead->count - ahead->next);
    }
    if (table->filter != NULL && ahead->next + FILTER_LEAD < ahead->count) {
        prefetch(filter_word(table, ahead->ranks[ahead->next + FILTER_LEAD]));
    }
    ahead->next++;
}

bool memtable_insert(struct memtable *table, const uint8_t *reserved)
{
    lookahead_advance(table, table->options.lookahead);
    const struct memtable_key key = memtable_key_of(reserved);
    struct prefix *prefix =
        container_of(prefix_tree_locate(&table->tree, prefix_of(key)), struct prefix, key);
    if (prefix_compare(prefix, prefix_of(key)) != 0) {
        prefix_add(table, prefix, reserved);
        return true;
    }
    const uint8_t *head = prefix_head(table, prefix);
    const uint64_t rank = key_rank(key.bytes, MEMTABLE_PREFIX_BYTES);
    if (rank >= prefix->least_rank) {
        return record_insert(head, reserved);
    }
    /* A new message goes first without a look at the one before it, which is in no CPU cache. */
    struct place place;
    for (unsigned level = 0; level < LEVELS; level++) {
        place.before[level] = head;
    }
    record_place(reserved, &place);
    prefix->least_rank = rank;
    return true;
}

bool memtable_may_have_prefix(const struct memtable *table, struct memtable_key key)
{
    if (table->filter == NULL) {
        return true;
    }
    const uint32_t bits = filter_bits(prefix_of(key));
    return (*filter_word(table, key_rank(key.bytes, 0)) & bits) == bits;
}

struct memtable_cursor memtable_first(const struct memtable *table)
{
    return prefix_first(table->sentinel.next);
}

struct memtable_cursor memtable_last(const struct memtable *table)
{
    uint8_t greatest[MEMTABLE_PREFIX_BYTES];
    memset(greatest, UINT8_MAX, sizeof greatest);
    return prefix_last_before(
        prefix_floor(table, slice_of(greatest, sizeof greatest), PREFIX_AT_OR_BELOW), NULL);
}

struct memtable_cursor memtable_at_or_after(const struct memtable *table, struct memtable_key key)
{
    const struct prefix *prefix = prefix_floor(table, prefix_of(key), PREFIX_AT_OR_BELOW);
    /* More than one step only for what was inserted meanwhile. */
    while (prefix != NULL && prefix_compare(prefix, prefix_of(key)) < 0) {
        prefix = prefix->next;
    }
    if (prefix == NULL || prefix_compare(prefix, prefix_of(key)) > 0) {
        return prefix_first(prefix);
    }
    const uint8_t *head = prefix->head;
    if (head == NULL) {
        return cursor_at(prefix, record_is_before(prefix->only, &key) ? NULL : prefix->only);
    }
    struct place place;
    place_find(head, &key, &place);
    return cursor_at(prefix, place.after);
}

struct memtable_cursor memtable_last_before(const struct memtable *table, struct memtable_key key)
{
    const struct memtable_cursor own =
        prefix_last_before(prefix_floor(table, prefix_of(key), PREFIX_AT_OR_BELOW), &key);
    return own.record != NULL
               ? own
               : prefix_last_before(prefix_floor(table, prefix_of(key), PREFIX_BELOW), NULL);
}

struct memtable_cursor memtable_next(struct memtable_cursor cursor)
{
    COLUMBA_ASSERT(cursor.record != NULL);
    return cursor_at(cursor.prefix, record_next(cursor.record, 0));
}

struct memtable_cursor memtable_next_in_prefix(struct memtable_cursor cursor)
{
    COLUMBA_ASSERT(cursor.record != NULL);
    const uint8_t *record = record_next(cursor.record, 0);
    return record == NULL ? (struct memtable_cursor){0} : cursor_at(cursor.prefix, record);
}

size_t memtable_read_ahead(const struct memtable *table, struct memtable_cursor cursor)
{
    _Static_assert(offsetof(struct prefix, key) == 0, "the tree's keys are their prefixes");
    COLUMBA_ASSERT(cursor.record != NULL);
    const void *prefixes[PREFIX_NODE_ENTRIES];
    const void *links[PREFIX_NODE_ENTRIES];
    const size_t count =
        prefix_tree_following(&table->tree, prefix_key_slice(&cursor.prefix->key), prefixes);
    prefetch_each(prefixes, count, sizeof(struct prefix) + CACHE_LINE_BYTES);
    for (size_t i = 0; i < count; i++) {
        const uint8_t *record = prefix_first(prefixes[i]).record;
        links[i] = record == NULL ? NULL : link_of(record, 0);
    }
    prefetch_each(links, count, PREFETCH_BYTES);
    return count;
}
