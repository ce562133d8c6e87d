#include "node/core/coordinator/register_state.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/store/row/schema.h"

#define FLAG_IS_SET 1u
#define HEAD_BYTES (8u + 1u + 1u)

_Static_assert(HEAD_BYTES + REGISTER_OPERATIONS_MAX * 8u + DOCUMENT_MAX_BYTES <=
                   REGISTER_STATE_MAX_BYTES,
               "the largest value fits its column");

bool register_state_read(struct slice bytes, struct register_state *out_state)
{
    struct register_state state = {.revision = 0};
    if (bytes.size > 0) {
        struct reader reader = reader_of(bytes);
        state.revision = reader_u64(&reader);
        uint8_t flags = reader_u8(&reader);
        state.operation_count = reader_u8(&reader);
        bool is_new = state.revision == 0;
        if (reader.failed || (flags & ~FLAG_IS_SET) != 0 ||
            state.operation_count > REGISTER_OPERATIONS_MAX ||
            (is_new && (flags != 0 || state.operation_count > 0))) {
            return false;
        }
        for (uint32_t i = 0; i < state.operation_count; i++) {
            state.operations[i] = reader_u64(&reader);
        }
        state.is_set = flags == FLAG_IS_SET;
        state.value = reader_bytes(&reader, reader_left(&reader));
        if (reader.failed || state.value.size > DOCUMENT_MAX_BYTES ||
            (!state.is_set && state.value.size > 0)) {
            return false;
        }
    }
    *out_state = state;
    return true;
}

struct slice register_state_write(const struct register_state *state, struct arena *arena)
{
    COLUMBA_ASSERT(state->operation_count <= REGISTER_OPERATIONS_MAX);
    COLUMBA_ASSERT(state->is_set || state->value.size == 0);
    COLUMBA_ASSERT(state->value.size <= DOCUMENT_MAX_BYTES); /* else nobody could read it again */
    size_t size = HEAD_BYTES + state->operation_count * (size_t)8 + state->value.size;
    uint8_t *buffer = arena_allocate(arena, size);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(buffer, size);
    writer_u64(&writer, state->revision);
    writer_u8(&writer, state->is_set ? FLAG_IS_SET : 0);
    writer_u8(&writer, (uint8_t)state->operation_count);
    for (uint32_t i = 0; i < state->operation_count; i++) {
        writer_u64(&writer, state->operations[i]);
    }
    writer_bytes(&writer, state->value);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct message_register_state register_state_tell(const struct register_state *state)
{
    return (struct message_register_state){
        .revision = state->revision, .is_set = state->is_set, .value = state->value};
}

static bool was_done(const struct register_state *state, const struct id *operation)
{
    for (uint32_t i = 0; i < state->operation_count; i++) {
        if (state->operations[i] == bytes_get_u64_be(operation->bytes)) {
            return true;
        }
    }
    return false;
}

static void operation_note(struct register_state *state, const struct id *operation)
{
    COLUMBA_ASSERT(state->operation_count <= REGISTER_OPERATIONS_MAX);
    if (state->operation_count == REGISTER_OPERATIONS_MAX) {
        memmove(&state->operations[0], &state->operations[1],
                (REGISTER_OPERATIONS_MAX - 1) * sizeof(state->operations[0]));
        state->operation_count--;
    }
    state->operations[state->operation_count++] = bytes_get_u64_be(operation->bytes);
}

struct message_register_state register_state_change(struct register_state *state,
                                                    const struct message_register_change *change)
{
    COLUMBA_ASSERT(change->revision != UINT64_MAX); /* the next would be that of a new one */
    bool was_changed = was_done(state, &change->operation);
    bool is_unsure = false;
    if (!was_changed && change->revision == state->revision) {
        state->revision++;
        if (!change->takes) {
            state->is_set = !change->is_removal;
            state->value = change->is_removal ? slice_of(NULL, 0) : change->value;
        }
        operation_note(state, &change->operation);
        was_changed = true;
    } else if (!was_changed) {
        /* Had it been done, it would be the change that followed `revision`. */
        is_unsure = change->revision < state->revision &&
                    state->revision - change->revision > state->operation_count;
    }
    struct message_register_state told = register_state_tell(state);
    told.was_changed = was_changed;
    told.is_unsure = is_unsure;
    /* It stays for whoever has taken it: his answer may be lost. */
    told.value = change->takes && !was_changed ? slice_of(NULL, 0) : told.value;
    return told;
}
