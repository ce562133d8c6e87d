#include "node/store/row/newest.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/cell.h"

static const uint8_t *conversation_of(const struct activity_place *place)
{
    return place->bytes + ID_BYTES;
}

static uint32_t find_conversation(const struct newest *newest, const struct activity_place *place)
{
    uint32_t at = 0;
    while (at < newest->count &&
           memcmp(conversation_of(&newest->places[at]), conversation_of(place), ID_BYTES) != 0) {
        at++;
    }
    return at;
}

/* Ends where the conversation was, or behind the last one. */
void newest_add_limited(struct newest *newest, const struct activity_place *place, uint32_t max)
{
    uint32_t hole = find_conversation(newest, place);
    if (hole < newest->count && !activity_is_behind(&newest->places[hole], place)) {
        return;
    }
    if (hole == max && !activity_is_behind(&newest->places[--hole], place)) {
        return;
    }
    newest->count = hole < newest->count ? newest->count : hole + 1;
    for (; hole > 0 && activity_is_behind(&newest->places[hole - 1], place); hole--) {
        newest->places[hole] = newest->places[hole - 1];
    }
    newest->places[hole] = *place;
}

void newest_note(struct newest *newest, const struct packed_row *row)
{
    struct id conversation, last;
    struct cell cell;
    if (row->table == TABLE_INBOX && id_from_slice(row->clustering, &conversation) &&
        row_find(row->row, COLUMN_INBOX_LAST, &cell) && id_from_slice(cell.value, &last)) {
        struct activity_place place = activity_place_of(&last, &conversation);
        newest_add(newest, &place);
    }
}

struct slice newest_write(const struct newest *newest, uint8_t *buffer)
{
    struct row_writer row;
    row_writer_init(&row, buffer, newest_row_bytes(newest->count));
    row_writer_cell(&row, &(struct cell){.column = COLUMN_NEWEST_PLACES,
                                         .value = slice_of(newest->places[0].bytes,
                                                           newest->count * ACTIVITY_PLACE_BYTES)});
    return row_writer_done(&row);
}

struct slice newest_places(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_NEWEST_PLACES, &cell) ? cell.value : slice_of(NULL, 0);
}

/* --- what row_check and row_merge do for TABLE_NEWEST ------------------------------------------
 */

static enum columba_error newest_read(struct slice row, struct slice *out_places)
{
    struct checked_row reader;
    struct slice places = slice_of(NULL, 0);
    if (!checked_row_init(&reader, TABLE_NEWEST, row)) {
        return ERR_CORRUPT;
    }
    enum checked_step step;
    while ((step = checked_row_next(&reader)) == CHECKED_CELL) {
        places = reader.cell.value;
    }
    *out_places = places;
    return step == CHECKED_CORRUPT || places.size % ACTIVITY_PLACE_BYTES != 0 ? ERR_CORRUPT
                                                                              : COLUMBA_OK;
}

/* The conversations of some places, found by their ids, which are hashes. */
#define SEEN_SLOTS 512u
_Static_assert(2u * NEWEST_PLACES_MAX <= SEEN_SLOTS, "half of the slots stay free");

struct seen {
    uint16_t slots[SEEN_SLOTS]; /* a place, counted from 1; 0: free */
};

/* Adds the place behind the others; false: its conversation is there already. */
static bool newest_append(struct newest *newest, struct seen *seen, const uint8_t *place)
{
    uint32_t slot = bytes_get_u32_be(place + ID_BYTES) % SEEN_SLOTS;
    for (; seen->slots[slot] != 0; slot = (slot + 1) % SEEN_SLOTS) {
        const struct activity_place *other = &newest->places[seen->slots[slot] - 1];
        if (memcmp(conversation_of(other), place + ID_BYTES, ID_BYTES) == 0) {
            return false;
        }
    }
    memcpy(newest->places[newest->count++].bytes, place, ACTIVITY_PLACE_BYTES);
    seen->slots[slot] = (uint16_t)newest->count;
    return true;
}

static const uint8_t *highest_take(struct slice *rows, size_t count)
{
    struct slice *highest = NULL;
    for (size_t i = 0; i < count; i++) {
        if (rows[i].size > 0 &&
            (highest == NULL || memcmp(rows[i].data, highest->data, ACTIVITY_PLACE_BYTES) > 0)) {
            highest = &rows[i];
        }
    }
    if (highest == NULL) {
        return NULL;
    }
    const uint8_t *place = highest->data;
    *highest = slice_of(place + ACTIVITY_PLACE_BYTES, highest->size - ACTIVITY_PLACE_BYTES);
    return place;
}

/* From the highest place down, so a conversation's first one is its highest. */
static void places_merge(struct slice *rows, size_t count, uint32_t max, struct newest *out_newest)
{
    struct seen seen = {{0}};
    const uint8_t *place;
    out_newest->count = 0;
    while (out_newest->count < max && (place = highest_take(rows, count)) != NULL) {
        (void)newest_append(out_newest, &seen, place);
    }
}

/* Merged with nothing it is what it was: in order, each conversation once, not too many. */
enum columba_error newest_check(struct slice row, const struct row_limits *limits)
{
    struct newest newest;
    struct slice places;
    if (newest_read(row, &places) != COLUMBA_OK) {
        return ERR_CORRUPT;
    }
    for (size_t at = ACTIVITY_PLACE_BYTES; at < places.size; at += ACTIVITY_PLACE_BYTES) {
        if (memcmp(places.data + at - ACTIVITY_PLACE_BYTES, places.data + at,
                   ACTIVITY_PLACE_BYTES) <= 0) {
            return ERR_CORRUPT;
        }
    }
    struct slice left = places;
    places_merge(&left, 1, limits->newest_max, &newest);
    return newest.count * (size_t)ACTIVITY_PLACE_BYTES == places.size ? COLUMBA_OK : ERR_CORRUPT;
}

enum columba_error newest_merge(const struct slice *versions, size_t count,
                                const struct row_limits *limits, struct arena *arena,
                                struct slice *out_row)
{
    struct newest newest;
    struct slice rows[MERGE_FAN_IN];
    COLUMBA_ASSERT(count <= MERGE_FAN_IN);
    for (size_t i = 0; i < count; i++) {
        enum columba_error error = newest_read(versions[i], &rows[i]);
        if (error != COLUMBA_OK) {
            return error;
        }
    }
    places_merge(rows, count, limits->newest_max, &newest);
    if (newest.count == 0) {
        *out_row = versions[0];
        return COLUMBA_OK;
    }
    uint8_t *buffer = arena_allocate(arena, newest_row_bytes(newest.count));
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    *out_row = newest_write(&newest, buffer);
    return COLUMBA_OK;
}
