#include "node/store/scan/summary.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/bytes.h"

_Static_assert(crypto_shorthash_siphashx24_KEYBYTES == 16, "the key's size");
_Static_assert(crypto_shorthash_siphashx24_BYTES == 16, "a fingerprint's size");

static struct key_bytes key_of(struct slice bytes)
{
    struct key_bytes key = {.size = (uint8_t)bytes.size};
    COLUMBA_ASSERT(bytes.size <= sizeof key.bytes);
    if (bytes.size > 0) {
        memcpy(key.bytes, bytes.data, bytes.size);
    }
    return key;
}

static void fingerprint_add(struct fingerprint *sum, const struct fingerprint *other)
{
    sum->low += other->low;
    sum->high += other->high + (sum->low < other->low ? 1 : 0);
}

/* Of the key, then the row's own hash. */
static struct fingerprint row_hash(const struct summary_maker *maker, struct slice key,
                                   struct slice row)
{
    uint8_t both[KEY_MAX_BYTES + 16];
    uint8_t hash[16];
    memcpy(both, key.data, key.size);
    crypto_shorthash_siphashx24(both + key.size, row.data, row.size, maker->hash_key);
    crypto_shorthash_siphashx24(hash, both, key.size + 16, maker->hash_key);
    return (struct fingerprint){.high = bytes_get_u64_be(hash), .low = bytes_get_u64_be(hash + 8)};
}

/* ---- making one ---- */

static void bound_next(struct summary_maker *maker)
{
    maker->bound =
        reader_left(&maker->bounds) > 0 ? reader_sized(&maker->bounds) : slice_of(NULL, 0);
}

void summary_begin(struct summary_maker *maker, uint64_t hash_key, const struct slice *bounds)
{
    static const uint8_t name[8] = {'s', 'u', 'm', 'm', 'a', 'r', 'y', 0};
    maker->summary.bytes = 0;
    maker->summary.stop.size = 0;
    maker->summary.count = 0;
    maker->rows = 0;
    maker->part_rows = 1;
    bytes_put_u64_be(maker->hash_key, hash_key);
    memcpy(maker->hash_key + 8, name, sizeof name);
    maker->has_bounds = bounds != NULL;
    if (maker->has_bounds) {
        maker->bounds = reader_of(*bounds);
        bound_next(maker);
        maker->summary.parts[maker->summary.count++] = (struct summary_part){.rows = 0};
    }
}

/* Each with the one behind it. */
static void parts_halve(struct summary_maker *maker)
{
    struct summary *summary = &maker->summary;
    uint32_t count = (summary->count + 1) / 2;
    for (uint32_t i = 0; i < count; i++) {
        summary->parts[i] = summary->parts[2 * i];
        if (2 * i + 1 < summary->count) {
            summary->parts[i].rows += summary->parts[2 * i + 1].rows;
            fingerprint_add(&summary->parts[i].sum, &summary->parts[2 * i + 1].sum);
        }
    }
    summary->count = count;
    maker->part_rows *= 2;
}

static void bounds_pass(struct summary_maker *maker, struct slice key)
{
    struct summary *summary = &maker->summary;
    while (maker->bound.size > 0 && slice_compare(maker->bound, key) <= 0 &&
           summary->count < SUMMARY_PARTS_MAX) {
        summary->parts[summary->count++] = (struct summary_part){.rows = 0};
        bound_next(maker);
    }
}

static struct summary_part *part_for(struct summary_maker *maker, struct slice key)
{
    struct summary *summary = &maker->summary;
    if (maker->has_bounds) {
        bounds_pass(maker, key);
        return &summary->parts[summary->count - 1];
    }
    if (summary->count == SUMMARY_PARTS_MAX &&
        summary->parts[summary->count - 1].rows == maker->part_rows) {
        parts_halve(maker);
    }
    if (summary->count == 0 || summary->parts[summary->count - 1].rows == maker->part_rows) {
        summary->parts[summary->count++] = (struct summary_part){.first = key_of(key)};
    }
    return &summary->parts[summary->count - 1];
}

void summary_add(struct summary_maker *maker, struct slice key, struct slice row)
{
    COLUMBA_ASSERT(maker->summary.stop.size == 0 && key.size > 0 && key.size <= KEY_MAX_BYTES);
    struct summary_part *part = part_for(maker, key);
    struct fingerprint hash = row_hash(maker, key, row);
    fingerprint_add(&part->sum, &hash);
    part->rows++;
    maker->rows++;
    maker->summary.bytes += (uint32_t)(key.size + row.size);
}

void summary_stop(struct summary_maker *maker, struct slice key)
{
    maker->summary.stop = key_of(key);
    if (maker->has_bounds) {
        bounds_pass(maker, key);
        maker->summary.count--; /* it is not finished */
    }
}

/* With bounds, those behind the last row have parts, too. */
static void parts_finish(struct summary_maker *maker)
{
    struct summary *summary = &maker->summary;
    while (maker->has_bounds && summary->stop.size == 0 && maker->bound.size > 0 &&
           summary->count < SUMMARY_PARTS_MAX) {
        summary->parts[summary->count++] = (struct summary_part){.rows = 0};
        bound_next(maker);
    }
    if (!maker->has_bounds && maker->part_rows > 1 && summary->count > SUMMARY_PARTS_MAX / 2) {
        parts_halve(maker);
    }
}

void summary_write(struct summary_maker *maker, struct writer *writer)
{
    parts_finish(maker);
    const struct summary *summary = &maker->summary;
    writer_u32(writer, summary->bytes);
    writer_sized(writer, key_slice(&summary->stop));
    for (uint32_t i = 0; i < summary->count; i++) {
        const struct summary_part *part = &summary->parts[i];
        writer_sized(writer, key_slice(&part->first));
        writer_u32(writer, part->rows);
        writer_u64(writer, part->sum.high);
        writer_u64(writer, part->sum.low);
    }
}

struct slice summary_bounds(const struct summary *summary, uint8_t buffer[SUMMARY_BOUNDS_MAX_BYTES])
{
    COLUMBA_ASSERT(summary->count <= SUMMARY_PARTS_MAX);
    struct writer writer = writer_of(buffer, SUMMARY_BOUNDS_MAX_BYTES);
    for (uint32_t i = 1; i < summary->count; i++) {
        writer_sized(&writer, key_slice(&summary->parts[i].first));
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct summary_part summary_whole(const struct summary *summary)
{
    struct summary_part whole = {.rows = 0};
    for (uint32_t i = 0; i < summary->count; i++) {
        whole.rows += summary->parts[i].rows;
        fingerprint_add(&whole.sum, &summary->parts[i].sum);
    }
    return whole;
}

/* ---- reading one ---- */

static bool key_read(struct reader *reader, struct key_bytes *out_key)
{
    struct slice bytes = reader_sized(reader);
    if (reader->failed || bytes.size > KEY_MAX_BYTES) {
        return false;
    }
    *out_key = key_of(bytes);
    return true;
}

static bool part_read(struct reader *reader, struct summary_part *out_part)
{
    bool has_key = key_read(reader, &out_part->first);
    out_part->rows = reader_u32(reader);
    out_part->sum.high = reader_u64(reader);
    out_part->sum.low = reader_u64(reader);
    return has_key && !reader->failed;
}

/* Behind the part before, and in the range. */
static bool part_is_in_place(const struct summary *summary, const struct summary_question *question)
{
    const struct summary_part *part = &summary->parts[summary->count - 1];
    struct slice first = key_slice(&part->first);
    if (question->has_bounds) {
        return first.size == 0;
    }
    struct slice before = summary->count == 1 ? question->begin : key_slice(&part[-1].first);
    int order = slice_compare(before, first);
    return part->rows > 0 && (summary->count == 1 ? order <= 0 : order < 0) &&
           slice_compare(first, question->end) < 0;
}

/* Where a limit ended it there is something in front of that place, or it would not get on. */
static bool end_is_in_place(const struct summary *summary, const struct summary_question *question)
{
    struct slice stop = key_slice(&summary->stop);
    if (stop.size == 0) {
        return !question->has_bounds || summary->count == question->bounds + 1;
    }
    if (slice_compare(question->begin, stop) >= 0 || slice_compare(stop, question->end) >= 0) {
        return false;
    }
    if (question->has_bounds) {
        return summary->count <= question->bounds;
    }
    return summary->count == 0
               ? question->is_of_some_tables
               : slice_compare(key_slice(&summary->parts[summary->count - 1].first), stop) < 0;
}

bool summary_read(struct slice bytes, const struct summary_question *question,
                  struct summary *out_summary)
{
    struct reader reader = reader_of(bytes);
    out_summary->count = 0;
    out_summary->bytes = reader_u32(&reader);
    if (!key_read(&reader, &out_summary->stop)) {
        return false;
    }
    while (reader_left(&reader) > 0) {
        if (out_summary->count == SUMMARY_PARTS_MAX ||
            !part_read(&reader, &out_summary->parts[out_summary->count++]) ||
            !part_is_in_place(out_summary, question)) {
            return false;
        }
    }
    return reader_is_done(&reader) && end_is_in_place(out_summary, question);
}
