#include "tests/sim/faults/deceit.h"

#include "base/assert.h"

/* Heads and lengths are in front: what is altered here still parses. */
#define TAIL_BYTES 48u

void deceit_asked(struct deceit *deceit, uint64_t request_id, enum deceit_subject subject)
{
    deceit->questions[request_id % DECEIT_QUESTIONS].request_id = request_id;
    deceit->questions[request_id % DECEIT_QUESTIONS].subject = subject;
}

static void *copy_of(struct arena *arena, const void *bytes, size_t size)
{
    void *copy = arena_allocate(arena, size);
    COLUMBA_ASSERT(copy != NULL);
    return memcpy(copy, bytes, size);
}

/* A bit is flipped, or it is what another answer had. */
static struct slice falsify(struct deceit *deceit, enum deceit_subject subject, struct slice truth,
                            struct arena *arena)
{
    struct deceit_kept *kept = &deceit->kept[subject];
    if (kept->size > 0 && random_chance(&deceit->random, 500)) {
        return slice_of(copy_of(arena, kept->bytes, kept->size), kept->size);
    }
    if (truth.size <= TAIL_BYTES) {
        return truth;
    }
    uint8_t *lie = copy_of(arena, truth.data, truth.size);
    lie[truth.size - 1 - random_under(&deceit->random, TAIL_BYTES)] ^= 1;
    return slice_of(lie, truth.size);
}

static bool bytes_alter(struct deceit *deceit, enum deceit_subject subject, struct slice *bytes,
                        struct arena *arena)
{
    struct deceit_kept *kept = &deceit->kept[subject];
    if (random_chance(&deceit->random, deceit->permille)) {
        *bytes = falsify(deceit, subject, *bytes, arena);
        return true;
    }
    bool is_wanted = kept->size == 0 || random_chance(&deceit->random, 200);
    if (is_wanted && bytes->size > 0 && bytes->size <= sizeof kept->bytes) {
        memcpy(kept->bytes, bytes->data, bytes->size);
        kept->size = bytes->size;
    }
    return false;
}

static bool texts_alter(struct deceit *deceit, struct message_sync_events *events,
                        struct arena *arena)
{
    if (events->row_count == 0) {
        return false;
    }
    struct message_history_row *rows =
        copy_of(arena, events->rows, events->row_count * sizeof rows[0]);
    events->rows = rows;
    struct slice *content = &rows[random_under(&deceit->random, events->row_count)].content;
    return content->size > 0 && bytes_alter(deceit, DECEIT_TEXT, content, arena);
}

static bool package_alter(struct deceit *deceit, struct message_wide_page *page,
                          struct arena *arena)
{
    if (page->row_count == 0) {
        return false;
    }
    struct message_wide_row *rows = copy_of(arena, page->rows, page->row_count * sizeof rows[0]);
    page->rows = rows;
    return bytes_alter(deceit, DECEIT_PACKAGE, &rows[0].columns, arena);
}

static bool commit_withhold(struct deceit *deceit, struct message_register_state *state)
{
    if (!deceit->withholds || state->revision == 0 ||
        !random_chance(&deceit->random, deceit->permille)) {
        return false;
    }
    *state = (struct message_register_state){.revision = 0};
    return true;
}

enum deceit_subject deceit_alter(struct deceit *deceit, uint64_t request_id, struct message *answer,
                                 struct arena *arena)
{
    enum deceit_subject subject = DECEIT_NONE;
    bool has_lied = false;
    if (deceit->questions[request_id % DECEIT_QUESTIONS].request_id == request_id) {
        subject = deceit->questions[request_id % DECEIT_QUESTIONS].subject;
    }
    if (answer->type == MESSAGE_SYNC_EVENTS) {
        subject = DECEIT_TEXT;
        has_lied = texts_alter(deceit, &answer->sync_events, arena);
    } else if (answer->type == MESSAGE_WIDE_PAGE && subject == DECEIT_PACKAGE) {
        has_lied = package_alter(deceit, &answer->wide_page, arena);
    } else if (answer->type == MESSAGE_REGISTER_STATE && subject == DECEIT_ROSTER) {
        has_lied = answer->register_state.value.size > 0 &&
                   bytes_alter(deceit, subject, &answer->register_state.value, arena);
    } else if (answer->type == MESSAGE_REGISTER_STATE && subject == DECEIT_COMMIT) {
        has_lied = commit_withhold(deceit, &answer->register_state);
    }
    return has_lied ? subject : DECEIT_NONE;
}
