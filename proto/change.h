/*
 * What is stored of a change to a message: the record of who made it, and the edit itself. Both are
 * one cell each; the message's own content (content.h) is never touched.
 *
 *   record  [format u8 = 1][kind u8][message 16][actor's name sized]
 *   edit    [format u8 = 1][number varint][content of content.h, to the end]
 *   or      [format u8 = 2][lacks some u8][sized: ([timestamp u64][edit sized])*][edit, to the end]
 *
 * The second form also holds earlier edits, oldest first, for members who left while one of them
 * was current. Only nodes see that form.
 *
 * An edit's content is made and sealed by its sender; its number is the coordinator's: one more
 * than that of the edit it found. Edits that raced carry the same number.
 */
#ifndef COLUMBA_PROTO_CHANGE_H
#define COLUMBA_PROTO_CHANGE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/cursor.h"
#include "base/error.h"
#include "base/id.h"
#include "base/slice.h"

/*
 * X(NAME, number on the wire and on disk, EVENT): devices are told COLUMBA_SESSION_<EVENT>.
 * REACTION is the actor's, an empty one takes it back; COLUMN is an application's, an empty one
 * removes it; HIDING deletes a message for the actor alone.
 */
#define CHANGE_KINDS(X)                                                                            \
    X(EDIT, 1, EDITED)                                                                             \
    X(DELETION, 2, DELETED)                                                                        \
    X(REACTION, 3, REACTION)                                                                       \
    X(COLUMN, 4, COLUMN)                                                                           \
    X(HIDING, 5, HIDDEN)                                                                           \
    X(PIN, 6, PINNED)                                                                              \
    X(UNPIN, 7, UNPINNED)

enum change_kind {
#define X(name, number, event) CHANGE_##name = (number),
    CHANGE_KINDS(X)
#undef X
};

/* With neither ONLY_PLAIN nor ENCRYPTED_TOO, moderators cannot delete an end-to-end encrypted
 * message, and others can. */
enum change_flag {
    CHANGE_AS_MODERATOR = 1, /* by a backend: the actor need not be a member */
    CHANGE_ONLY_PLAIN = 2,   /* it is unsigned, so devices would keep an encrypted message */
    CHANGE_ENCRYPTED_TOO = 4,
    /* An edit that lacks the parts which it was to keep, because its client did not find the
     * message. The node only says why, and never stores it. */
    CHANGE_INCOMPLETE = 8,
};

/* In place of the sender's name in the tombstone of an erased message. */
#define ERASED_SENDER "(erased)"

struct change_record {
    uint8_t kind; /* enum change_kind */
    struct id message;
    struct slice actor; /* name (base/name.h) */
};

size_t change_record_size(const struct change_record *record);
/* Writes change_record_size bytes. */
void change_record_encode(const struct change_record *record, uint8_t *out_bytes);
/* A view into `bytes`. ERR_MALFORMED. */
enum columba_error change_record_decode(struct slice bytes, struct change_record *out_record);

struct edit {
    uint64_t number; /* from 1 */
    struct slice content;
};

size_t edit_size(const struct edit *edit);
/* Writes edit_size bytes. */
void edit_encode(const struct edit *edit, uint8_t *out_bytes);
/* A view into `bytes`; the content is content_decode's to check. ERR_MALFORMED. */
enum columba_error edit_decode(struct slice bytes, struct edit *out_edit);

/* A stored cell of either form. The edits in it have the first form. */
struct edit_history {
    struct slice latest;
    struct slice earlier;
    bool lacks_some; /* a member may have read an edit from before all of these */
};

/* Views into `bytes`. What is malformed comes back as `latest`, for edit_decode to reject. */
struct edit_history edit_history_decode(struct slice bytes);
/* Reads the next of `earlier`. False at the end. */
bool edit_history_next(struct reader *earlier, uint64_t *out_timestamp, struct slice *out_edit);
/* The bytes that a cell takes beside its edits. */
#define EDIT_HISTORY_OVERHEAD_BYTES 32u
/* Writes the cell in which `edit` follows `stored`. The edit that it replaces is kept if its
 * timestamp is not 0. The oldest ones are left out until the cell fits the writer. */
void edit_history_write(struct writer *writer, const struct edit_history *stored,
                        uint64_t replaced_timestamp, const struct edit *edit);

/*
 * A mark: what a reaction or a column holds. [flags u8: 1 sealed][value]; empty: taken back.
 */
#define MARK_SEALED 1u

/*
 * A message's marks, as a page carries them, one after the other:
 *
 *   [kind u8: 4 reaction, 5 column][flags u8 = 1][stamp u64][key sized][mark sized]
 *
 * The key is the user's id (16 bytes) or the column's name. These are the stored cells as they are
 * (node/store/row/row.h); the stamp is of no concern to a reader.
 */
enum mark_kind { MARK_REACTION = 4, MARK_COLUMN = 5 };

struct mark {
    uint8_t kind; /* enum mark_kind */
    bool is_sealed;
    struct slice key;
    struct slice value; /* empty: taken back */
};

/* All of it but key and value. */
#define MARK_HEAD_MAX_BYTES 16u
/* As a page has it, with no stamp. */
void mark_write(const struct mark *mark, struct writer *writer);

struct mark_reader {
    struct reader reader;
};
void mark_reader_init(struct mark_reader *marks, struct slice bytes);
/* Views into the bytes. False at the end and on damage; mark_reader_failed tells which. */
bool mark_next(struct mark_reader *marks, struct mark *out_mark);
bool mark_reader_failed(const struct mark_reader *marks);

#endif
