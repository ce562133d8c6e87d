#include "proto/tally.h"

#include "base/assert.h"
#include "base/sort.h"
#include "proto/change.h"

static struct slice entry_text(const struct tally_entry *entry)
{
    return slice_of(entry->text, entry->size);
}

static void tally_add(struct tally *tally, struct slice text, uint64_t count)
{
    COLUMBA_ASSERT(tally->entry_count <= TALLY_CANDIDATES_MAX);
    for (uint32_t i = 0; i < tally->entry_count; i++) {
        if (slice_equal(entry_text(&tally->entries[i]), text)) {
            tally->entries[i].count += count;
            return;
        }
    }
    if (text.size == 0 || text.size > REACTION_MAX_BYTES ||
        tally->entry_count == TALLY_CANDIDATES_MAX) {
        tally->rest += count;
        return;
    }
    struct tally_entry *entry = &tally->entries[tally->entry_count];
    tally->entry_count++;
    entry->count = count;
    entry->size = (uint8_t)text.size;
    memcpy(entry->text, text.data, text.size);
}

void tally_add_mark(struct tally *tally, struct slice mark)
{
    if (mark.size > 0) {
        const bool is_sealed = (mark.data[0] & MARK_SEALED) != 0;
        tally_add(tally, slice_of(mark.data + 1, is_sealed ? 0 : mark.size - 1), 1);
    }
}

bool tally_next(struct reader *reader, struct slice *out_text, uint64_t *out_count)
{
    const uint64_t count = reader_varint(reader);
    const struct slice text = reader_sized(reader);
    if (reader->failed || count == 0) {
        return false;
    }
    *out_text = text;
    *out_count = count;
    return true;
}

void tally_add_encoded(struct tally *tally, struct slice encoded)
{
    struct reader reader = reader_of(encoded);
    struct slice text;
    uint64_t count;
    while (tally_next(&reader, &text, &count)) {
        tally_add(tally, text, count);
    }
}

static int entry_compare(const void *a, const void *b)
{
    const struct tally_entry *left = a;
    const struct tally_entry *right = b;
    if (left->count != right->count) {
        return left->count > right->count ? -1 : 1;
    }
    return slice_compare(entry_text(left), entry_text(right));
}

void tally_encode(struct tally *tally, struct writer *writer)
{
    uint64_t rest = tally->rest;
    sort_heap(tally->entries, tally->entry_count, sizeof(tally->entries[0]), entry_compare);
    for (uint32_t i = 0; i < tally->entry_count; i++) {
        if (i < TALLY_TEXTS_MAX) {
            writer_varint(writer, tally->entries[i].count);
            writer_sized(writer, entry_text(&tally->entries[i]));
        } else {
            rest += tally->entries[i].count;
        }
    }
    if (rest > 0) {
        writer_varint(writer, rest);
        writer_sized(writer, slice_of(NULL, 0));
    }
}
