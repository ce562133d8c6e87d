#include "client/store/row.h"

#include "client/include/columba.h"
#include "proto/change.h"
#include "proto/codec.h"
#include "proto/content.h"

struct slice row_encode(const struct message_history_row *row, struct arena *arena)
{
    const struct slice none = {NULL, 0};
    const struct message page = {.type = MESSAGE_HISTORY, .history = {.rows = row, .row_count = 1}};
    struct codec_encoding encoding;
    if (codec_prepare(&page, &encoding) != COLUMBA_OK) {
        return none;
    }
    uint8_t *bytes = arena_allocate(arena, FRAME_HEADER_BYTES + encoding.payload_bytes);
    if (bytes == NULL) {
        return none;
    }
    codec_encode(&encoding, 0, 0, bytes);
    return slice_of(bytes + FRAME_HEADER_BYTES, encoding.payload_bytes);
}

enum columba_error row_parse(struct slice bytes, struct arena *arena,
                             struct message_history_row *out_row)
{
    struct message page;
    struct slice copy;
    if (arena_copy(arena, bytes, &copy) != 0) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = codec_decode(MESSAGE_HISTORY, copy, arena, &page);
    if (error != COLUMBA_OK || page.history.row_count != 1) {
        return error == ERR_NO_MEMORY ? ERR_NO_MEMORY : ERR_CORRUPT;
    }
    *out_row = page.history.rows[0];
    return COLUMBA_OK;
}

static bool is_empty(const struct message_history_row *row)
{
    return row->content.size == 0 && !row->is_deleted;
}

static uint64_t edited_at_ms(const struct message_history_row *row)
{
    struct content content;
    return content_decode(row->edited, &content) == COLUMBA_OK ? content.created_at_ms : 0;
}

/* Edits that raced have one number; of them the later one is shown. */
static bool has_later_edit(const struct message_history_row *row,
                           const struct message_history_row *than)
{
    if (row->edit_number != than->edit_number) {
        return row->edit_number > than->edit_number;
    }
    return row->edit_number > 0 && edited_at_ms(row) > edited_at_ms(than);
}

struct message_history_row row_merge_told(const struct message_history_row *older,
                                          const struct message_history_row *newer)
{
    if (is_empty(older) || newer->is_deleted) {
        return *newer;
    }
    if (is_empty(newer) || older->is_deleted) {
        return *older;
    }
    struct message_history_row merged = *newer;
    if (has_later_edit(older, newer)) {
        merged.edited = older->edited;
        merged.edit_number = older->edit_number;
    }
    return merged;
}

/* ---- encrypted for devices ---- */

static bool is_open(struct slice bytes)
{
    struct content content;
    return content_decode(bytes, &content) == COLUMBA_OK && content.type != COLUMBA_TYPE_SECURE;
}

bool row_is_opened(const struct message_history_row *row)
{
    return row->is_deleted || is_open(row->content);
}

bool row_contradicts(const struct message_history_row *one, const struct message_history_row *other)
{
    return is_open(one->content) && is_open(other->content) &&
           !slice_equal(one->content, other->content);
}

/* Of edits their own times decide: their numbers are the nodes' word. */
static bool is_later_edit(const struct message_history_row *row,
                          const struct message_history_row *than)
{
    return is_open(row->edited) &&
           (!is_open(than->edited) || edited_at_ms(row) > edited_at_ms(than));
}

static bool marks_have(struct slice marks, const struct mark *mark)
{
    struct mark_reader reader;
    struct mark other;
    mark_reader_init(&reader, marks);
    while (mark_next(&reader, &other)) {
        if (other.kind == mark->kind && slice_equal(other.key, mark->key)) {
            return true;
        }
    }
    return false;
}

/* Of one kind, but those that `without` has, and reactions that nobody here has opened. */
static void marks_take(struct slice marks, enum mark_kind kind, struct slice without,
                       struct writer *writer)
{
    struct mark_reader reader;
    struct mark mark;
    mark_reader_init(&reader, marks);
    while (mark_next(&reader, &mark)) {
        bool is_readable = kind == MARK_COLUMN || !mark.is_sealed;
        if (mark.kind == kind && is_readable && !marks_have(without, &mark)) {
            mark_write(&mark, writer);
        }
    }
}

/* Reactions are those that were opened, each user's newest; columns are the nodes' to say, and do
 * not come along with what was opened. False: no memory. */
static bool marks_merge(struct slice older, struct slice newer, bool is_opened, struct arena *arena,
                        struct slice *out_marks)
{
    const struct slice none = {NULL, 0};
    size_t size = older.size + newer.size;
    uint8_t *bytes = arena_allocate(arena, size + 1);
    if (bytes == NULL) {
        return false;
    }
    struct writer writer = writer_of(bytes, size);
    marks_take(older, MARK_REACTION, is_opened ? newer : none, &writer);
    if (is_opened) {
        marks_take(newer, MARK_REACTION, none, &writer);
    }
    marks_take(is_opened ? older : newer, MARK_COLUMN, none, &writer);
    *out_marks = writer_done(&writer);
    return true;
}

/* An archive entry that an earlier release wrote has the same texts without their proofs. */
static void proofs_take(const struct message_history_row *from, struct message_history_row *merged)
{
    if (merged->proof.size == 0 && slice_equal(from->content, merged->content)) {
        merged->proof = from->proof;
    }
    if (merged->edit_proof.size == 0 && slice_equal(from->edited, merged->edited)) {
        merged->edit_proof = from->edit_proof;
    }
}

bool row_merge_opened(const struct message_history_row *older,
                      const struct message_history_row *newer, bool is_opened, struct arena *arena,
                      struct message_history_row *out_row)
{
    if (newer->is_deleted || older->is_deleted || newer->is_undecided) {
        *out_row = newer->is_deleted && is_opened ? *newer : *older;
        return true;
    }
    struct message_history_row merged = *newer; /* who has pinned it */
    merged.totals = slice_of(NULL, 0);          /* every reaction that was opened is kept */
    if (!marks_merge(older->marks, newer->marks, is_opened, arena, &merged.marks)) {
        return false;
    }
    if (!is_opened || !is_open(newer->content) || is_open(older->content)) {
        merged.content = older->content;
    }
    if (is_open(older->content)) {
        merged.lifetime_s = older->lifetime_s; /* as it was sealed with that text */
    }
    if (!is_opened || !is_later_edit(newer, older)) {
        bool is_edited = is_open(older->edited);
        merged.edited = is_edited ? older->edited : slice_of(NULL, 0);
        merged.edit_number = is_edited ? older->edit_number : 0;
    }
    merged.proof = merged.edit_proof = slice_of(NULL, 0);
    proofs_take(older, &merged);
    if (is_opened) {
        proofs_take(newer, &merged);
    }
    *out_row = merged;
    return true;
}

bool row_distrust(const struct message_history_row *told, const struct message_history_row *opened,
                  struct arena *arena, struct message_history_row *out_row)
{
    struct slice marks;
    if (!marks_merge(slice_of(NULL, 0), told->marks, false, arena, &marks)) {
        return false;
    }
    *out_row = (struct message_history_row){.message = told->message,
                                            .content = opened->content,
                                            .lifetime_s = opened->lifetime_s,
                                            .marks = marks};
    return true;
}
