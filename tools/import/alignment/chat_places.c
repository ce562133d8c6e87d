#include "tools/import/alignment/chat_places.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "tools/import/whatsapp_marker.h"

/* Stored messages of one time among which media are paired: keeps the work linear. */
#define PAIRED_MAX 1000u
#define NONE SIZE_MAX

/* A stored message among those of its hash. */
struct candidate {
    uint32_t hash;
    size_t stored;
};

struct placing {
    const struct chat_stamp *stamp;
    struct candidate *candidates; /* by hash, then by place */
    size_t candidate_count;
    bool *is_taken; /* of each stored message */
    size_t *met;    /* of each line: which stored message it is, or NONE */
    /* The lowest and the highest place that is in use. */
    int64_t first;
    int64_t last;
};

struct chat_stored chat_stored_of(const struct columba_message *message)
{
    bool has_text =
        message->problem == COLUMBA_ERROR_OK && !message->is_deleted && message->edit_number == 0;
    bool is_file = !message->is_deleted && message->type != COLUMBA_TYPE_TEXT;
    return (struct chat_stored){
        .id = message->id,
        .is_file = is_file,
        .may_be_medium =
            is_file || message->is_deleted || (has_text && whatsapp_may_be_medium(message->body)),
        .may_be_edited = has_text && whatsapp_may_be_edited(message->body),
        .may_be_notice = has_text && whatsapp_may_be_notice(message->body),
        .has_upload = is_file && message->media_url && chat_url_is_of_upload(message->media_url),
        .text_hash = has_text ? XXH3_64bits(message->body, message->body_bytes) : 0,
        .has_text = has_text};
}

static uint32_t place_of(const struct chat_stamp *stamp, size_t stored)
{
    return (uint32_t)(chat_id_bits(&stamp->stored[stored].id) >> CHAT_HASH_BITS);
}

/* ---- lines that are stored ---- */

static int stored_order(const void *id, const void *stored)
{
    return memcmp(id, &((const struct chat_stored *)stored)->id, sizeof(struct columba_id));
}

/* The same id is the same message, whatever was put under it. */
static void meet_by_id(struct placing *placing)
{
    const struct chat_stamp *stamp = placing->stamp;
    for (size_t i = 0; i < stamp->count; i++) {
        const struct chat_stored *found =
            bsearch(&stamp->messages[i].id, stamp->stored, stamp->stored_count, sizeof(*found),
                    stored_order);
        placing->met[i] = found ? (size_t)(found - stamp->stored) : NONE;
        if (found) {
            placing->is_taken[placing->met[i]] = true;
        }
    }
}

static int candidate_order(const void *left, const void *right)
{
    const struct candidate *a = left;
    const struct candidate *b = right;
    if (a->hash != b->hash) {
        return a->hash < b->hash ? -1 : 1;
    }
    return (a->stored > b->stored) - (a->stored < b->stored);
}

static void candidates_gather(struct placing *placing)
{
    const struct chat_stamp *stamp = placing->stamp;
    for (size_t i = 0; i < stamp->stored_count; i++) {
        if (!placing->is_taken[i]) {
            placing->candidates[placing->candidate_count++] =
                (struct candidate){.hash = chat_id_hash(&stamp->stored[i].id), .stored = i};
        }
    }
    qsort(placing->candidates, placing->candidate_count, sizeof(struct candidate), candidate_order);
}

/* The first one that is not below this. */
static size_t candidate_at(const struct placing *placing, struct candidate wanted)
{
    size_t low = 0;
    for (size_t high = placing->candidate_count; low < high;) {
        size_t middle = low + (high - low) / 2;
        if (candidate_order(&placing->candidates[middle], &wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* An id tells its sender. */
static bool is_same_sender(const struct chat_message *message, const struct chat_stored *stored)
{
    struct columba_id id =
        columba_message_id_make(message->ts_ms, chat_id_bits(&stored->id), message->sender);
    return stored_order(&id, stored) == 0;
}

/* Hashes are short, so where texts can be compared they are. */
static bool is_same(const struct chat_message *message, const struct chat_stored *stored)
{
    return is_same_sender(message, stored) && (message->has_foreign_id || !stored->has_text ||
                                               chat_message_has_text(message, stored->text_hash));
}

/* The first stored message from `from` on that is this line and no other one; NONE. */
static size_t equal_find(const struct placing *placing, const struct chat_message *message,
                         uint32_t hash, size_t from)
{
    for (size_t at = candidate_at(placing, (struct candidate){hash, from});
         at < placing->candidate_count && placing->candidates[at].hash == hash; at++) {
        size_t stored = placing->candidates[at].stored;
        if (!placing->is_taken[stored] && is_same(message, &placing->stamp->stored[stored])) {
            return stored;
        }
    }
    return NONE;
}

static void meet(struct placing *placing, size_t line, size_t stored)
{
    struct chat_message *message = &placing->stamp->messages[line];
    placing->met[line] = stored;
    placing->is_taken[stored] = true;
    message->place = place_of(placing->stamp, stored);
    message->id = placing->stamp->stored[stored].id;
}

/* Of equal ones that behind the line before it, if there is one. */
static void meet_by_text(struct placing *placing)
{
    const struct chat_stamp *stamp = placing->stamp;
    size_t from = 0;
    for (size_t i = 0; i < stamp->count; i++) {
        struct chat_message *message = &stamp->messages[i];
        size_t met = placing->met[i];
        if (met == NONE && message->twin_text_hash != 0 && !message->has_foreign_id) {
            met = equal_find(placing, message, message->twin_hash, 0);
            /* Nodes would report the new text as different. */
            message->is_stored = met != NONE && !stamp->stored[met].has_other_key;
        }
        if (met == NONE && !message->has_own_id) {
            met = equal_find(placing, message, message->hash, from);
            met = met == NONE && from > 0 ? equal_find(placing, message, message->hash, 0) : met;
        }
        if (met != NONE) {
            meet(placing, i, met);
            from = met + 1;
        }
    }
}

/* One of the two must certainly be a file, so that no two texts are taken for one. */
static bool is_pair(const struct chat_message *message, const struct chat_stored *stored)
{
    return stored->may_be_medium && (stored->is_file || message->type != COLUMBA_TYPE_TEXT) &&
           is_same_sender(message, stored);
}

/* Only between the stored messages that the lines around it have met. */
static size_t version_find(const struct placing *placing, size_t line, size_t from)
{
    const struct chat_stamp *stamp = placing->stamp;
    const struct chat_message *message = &stamp->messages[line];
    const bool follows_stored = line > 0 ? placing->met[line - 1] != NONE : stamp->follows_stored;
    if (!stamp->pairs_edits || !follows_stored || message->type != COLUMBA_TYPE_TEXT) {
        return NONE;
    }
    const bool is_edited = whatsapp_may_be_edited(message->text);
    for (size_t i = from; i < stamp->stored_count && !placing->is_taken[i]; i++) {
        const struct chat_stored *stored = &stamp->stored[i];
        if ((is_edited || stored->may_be_edited) && !stored->is_file &&
            stored->may_be_notice == whatsapp_may_be_notice(message->text) &&
            is_same_sender(message, stored)) {
            return i;
        }
    }
    return NONE;
}

static size_t medium_find(const struct placing *placing, const struct chat_message *message)
{
    const struct chat_stamp *stamp = placing->stamp;
    for (size_t i = 0; message->may_be_medium && i < stamp->stored_count; i++) {
        if (!placing->is_taken[i] && is_pair(message, &stamp->stored[i])) {
            return i;
        }
    }
    return NONE;
}

static void meet_by_sender(struct placing *placing)
{
    const struct chat_stamp *stamp = placing->stamp;
    size_t from = 0;
    for (size_t i = 0; i < stamp->count && stamp->stored_count <= PAIRED_MAX; i++) {
        struct chat_message *message = &stamp->messages[i];
        size_t met = placing->met[i];
        if (met == NONE) {
            met = version_find(placing, i, from);
            message->is_other_version = met != NONE;
        }
        if (met == NONE) {
            met = medium_find(placing, message);
            message->is_paired = met != NONE;
        }
        if (met != NONE) {
            meet(placing, i, met);
            from = met + 1;
        }
    }
}

/* ---- lines that are new ---- */

/* Lines that follow each other in the file. */
struct run {
    struct chat_message *messages;
    int64_t count;
};

static void run_put(struct run run, int64_t first, int64_t step)
{
    COLUMBA_ASSERT(first >= 0 && step > 0);
    for (int64_t i = 0; i < run.count; i++) {
        run.messages[i].place = (uint32_t)(first + i * step);
        chat_message_make_id(&run.messages[i]);
    }
}

/* The file's own step where it fits between the two, so that an import that broke off gives the
 * rest the ids it would have given. 0: there is no room. */
static int64_t step_between(const struct placing *placing, struct run run, int64_t low,
                            int64_t high)
{
    int64_t step = chat_place_step(placing->stamp->count);
    int64_t most = (high - low) / (run.count + 1);
    return step < most ? step : most;
}

static bool run_put_before(struct placing *placing, struct run run, size_t stored)
{
    int64_t high = stored == 0 ? placing->first : place_of(placing->stamp, stored);
    int64_t low = stored == 0 ? -1 : (int64_t)place_of(placing->stamp, stored - 1);
    int64_t step = step_between(placing, run, low, high);
    if (step > 0) {
        run_put(run, high - run.count * step, step);
        placing->first = stored == 0 ? high - run.count * step : placing->first;
    }
    return step > 0;
}

static bool run_put_last(struct placing *placing, struct run run)
{
    int64_t step = step_between(placing, run, placing->last, CHAT_PLACES_MAX);
    if (step > 0) {
        run_put(run, placing->last + step, step);
        placing->last += run.count * step;
    }
    return step > 0;
}

/* Returns how many are not where the file has them. Where there is no room at either end they keep
 * the places that the file alone gives them. */
static size_t runs_put(struct placing *placing)
{
    const struct chat_stamp *stamp = placing->stamp;
    size_t displaced = 0;
    for (size_t begin = 0, end = 0; begin < stamp->count; begin = ++end) {
        while (end < stamp->count && placing->met[end] == NONE) {
            end++;
        }
        const struct run run = {&stamp->messages[begin], (int64_t)(end - begin)};
        size_t next = begin == 0 && stamp->ends_file ? 0 : NONE;
        next = end < stamp->count ? placing->met[end] : next;
        if (run.count == 0 ||
            (next == NONE ? run_put_last(placing, run) : run_put_before(placing, run, next))) {
            continue;
        }
        if (!run_put_last(placing, run)) {
            run_put_before(placing, run, 0);
        }
        for (size_t i = begin; i < end; i++) {
            displaced += !stamp->messages[i].has_own_id;
        }
    }
    return displaced;
}

bool chat_places_find(const struct chat_stamp *stamp, size_t *out_displaced)
{
    COLUMBA_ASSERT(stamp->count > 0 && stamp->stored_count > 0);
    struct placing placing = {.stamp = stamp,
                              .candidates = calloc(stamp->stored_count, sizeof(struct candidate)),
                              .is_taken = calloc(stamp->stored_count, sizeof(bool)),
                              .met = calloc(stamp->count, sizeof(size_t)),
                              .first = place_of(stamp, 0),
                              .last = place_of(stamp, stamp->stored_count - 1)};
    bool has_memory = placing.candidates && placing.is_taken && placing.met;
    if (has_memory) {
        meet_by_id(&placing);
        candidates_gather(&placing);
        meet_by_text(&placing);
        meet_by_sender(&placing);
        *out_displaced = runs_put(&placing);
    }
    free(placing.candidates);
    free(placing.is_taken);
    free(placing.met);
    return has_memory;
}
