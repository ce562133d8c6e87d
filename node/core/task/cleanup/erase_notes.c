/*
 * LOCAL_META "erase note " [token u64][partition 16][table u8]   [format u8]
 */
#include "node/core/task/cleanup/erase_notes.h"

#include "base/assert.h"
#include "node/core/state.h"

#define NAME_BEGIN "erase note "
#define NAME_END "erase note!"
#define TABLE_AT (KEY_PREFIX_BYTES - 1)

static const uint8_t note_row[] = {1};

static struct key_bytes note_key(const uint8_t prefix[KEY_PREFIX_BYTES])
{
    struct key_bytes key = local_meta_key(NAME_BEGIN);
    memcpy(key.bytes + key.size, prefix, KEY_PREFIX_BYTES);
    key.size += KEY_PREFIX_BYTES;
    return key;
}

/* A pass that has yet to start waits for the open batch before it reads. A running one may be past
 * the row by the time that it is committed. */
static bool is_ahead_of_scan(const struct erase_pass *pass, uint64_t token)
{
    return !pass->is_scanned && pass->state != PASS_SWEEPING && token >= pass->token;
}

void erase_notes_test(struct erase_notes *notes, const struct erase_pass *pass, struct slice key,
                      struct slice row)
{
    struct row_key decoded;
    COLUMBA_ASSERT(notes->is_on && !notes->has_effect);
    const bool is_valid = row_key_decode(key, &decoded);
    COLUMBA_ASSERT(is_valid);
    if (!is_ahead_of_scan(pass, decoded.token) &&
        erasure_changes_row(&pass->sweep.set, &decoded, row)) {
        notes->effect_key = note_key(key.data);
        notes->has_effect = true;
    }
}

bool erase_notes_effect(struct erase_notes *notes, struct effect *out_effect)
{
    if (!notes->has_effect) {
        return false;
    }
    notes->has_effect = false;
    *out_effect = (struct effect){
        .type = EFFECT_PUT,
        .write = {key_slice(&notes->effect_key), slice_of(note_row, sizeof(note_row))}};
    return true;
}

/* Erasing a member raises the version in the conversation's row, so the sweep must pass that. */
static void taken_seek(const struct erase_notes *notes, struct erase_sweep *sweep)
{
    struct key_bytes begin = {.size = KEY_PREFIX_BYTES};
    memcpy(begin.bytes, notes->taken.prefix, KEY_PREFIX_BYTES);
    struct key_bytes end = begin;
    const uint8_t table = begin.bytes[TABLE_AT];
    begin.bytes[TABLE_AT] = table == TABLE_MEMBER ? TABLE_CONVERSATION : table;
    end.bytes[TABLE_AT] = table == 0 ? 0 : table + 1;
    erase_sweep_seek(sweep, begin, end);
}

void erase_notes_rewind(struct erase_notes *notes, struct erase_sweep *sweep)
{
    notes->after = (struct erase_note){{0}};
    taken_seek(notes, sweep);
}

bool erase_notes_request(struct core *core, struct op *op, const struct erase_notes *notes)
{
    const struct key_bytes end = local_meta_key(NAME_END);
    struct key_bytes begin = note_key(notes->after.prefix);
    begin.bytes[begin.size] = 0;
    begin.size++;
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = 1,
                                     .limit_bytes = PAGE_MAX_BYTES};
    return effects_read(&core->effects, op_reference(op), &query);
}

bool erase_notes_take(struct erase_notes *notes, struct erase_pass *pass, const struct event *event)
{
    COLUMBA_ASSERT(event->read_done.error == COLUMBA_OK && erase_sweep_is_done(&pass->sweep));
    notes->taken = (struct erase_note){{0}};
    if (event->read_done.row_count == 0) {
        return false;
    }
    struct reader pair = reader_of(event->read_done.packed);
    const struct slice key = reader_sized(&pair);
    COLUMBA_ASSERT(key.size == note_key(notes->taken.prefix).size); /* of our own store */
    memcpy(notes->taken.prefix, key.data + key.size - KEY_PREFIX_BYTES, KEY_PREFIX_BYTES);
    notes->after = notes->taken;
    /* Files hold the row even if another replica has erased it since. */
    token_ranges_add(&pass->held, bytes_get_u64_be(notes->taken.prefix));
    taken_seek(notes, &pass->sweep);
    return true;
}

/* Without memory the note stays, and the next round repeats it. */
void erase_notes_remove_taken(struct core *core, const struct erase_notes *notes)
{
    const struct key_bytes key = note_key(notes->taken.prefix);
    (void)batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
}
