/*
 * Records: stored rows in a form that belongs to no cluster or keyspace. Listing, the full export,
 * its import and the change stream all move records.
 *
 *   record  [type u8][is_context u8][owner 16][key sized][fields sized]
 *   field   [column u8][stamp u64][expires_at_ms varint][key sized][value sized]
 *
 * Fields ascend by column and key. Types and columns have the numbers of the store's tables and
 * columns, except that an unlink is a device's POSITION row. Their names are public
 * (docs/reference/records.md).
 */
#ifndef COLUMBA_PROTO_RECORD_H
#define COLUMBA_PROTO_RECORD_H

#include "base/cluster_format.h"
#include "base/cursor.h"
#include "base/id.h"

/* In a page or a merge. With a context record for each, one read can still name all keys. */
#define RECORDS_MAX 500u
/* A scan's position is a storage key. */
#define RECORD_SCAN_POSITION_MAX_BYTES 255u

#define RECORD_PARTS_MAX (UINT64_C(1) << 32)

/* What the bytes of a key or value mean. */
enum record_form {
    FORM_NONE,
    FORM_BYTES,
    FORM_BOOL,
    FORM_U8,
    FORM_U32,
    FORM_U64,
    FORM_ID,
    FORM_SCOPED_ID, /* stored with the keyspace's number in it */
    FORM_IDS,
    FORM_BINARY,
    FORM_CONTENT,   /* content.h */
    FORM_EDIT,      /* change.h */
    FORM_MARK,      /* change.h */
    FORM_REMOVABLE, /* 0 and the value, or 1 */
};

/* X(TABLE, number, name, the owner's name, the key's name, the key's form) */
#define RECORD_TYPES(X)                                                                            \
    X(CONVERSATION, 1, "conversation", "conversation_id", NULL, NONE)                              \
    X(MEMBER, 2, "member", "conversation_id", "user_id", SCOPED_ID)                                \
    X(MESSAGE, 3, "message", "conversation_id", "id", ID)                                          \
    X(PIN, 6, "pin", "conversation_id", "id", ID)                                                  \
    X(MARK, 7, "reaction", "conversation_id", "key", BINARY)                                       \
    X(TALLY, 8, "tally", "conversation_id", "key", BINARY)                                         \
    X(USER, 16, "profile", "user_id", NULL, NONE)                                                  \
    X(UNLINK, 17, "unlink", "user_id", "device_id", BINARY)                                        \
    X(INBOX, 19, "inbox", "user_id", "conversation_id", SCOPED_ID)                                 \
    X(POSITION, 20, "suspension", "user_id", NULL, NONE)                                           \
    X(FOLLOWED, 25, "subscription", "user_id", "conversation_id", SCOPED_ID)                       \
    X(RECENT, 26, "channel", "conversation_id", NULL, NONE)                                        \
    X(WIDE, 28, "row", "partition_id", "key", BYTES)                                               \
    X(CONTACT, 29, "contact", "user_id", "other_id", SCOPED_ID)

/* X(TABLE, COLUMN, number, name, the key's form, the value's form). RECENT has those of INBOX. */
#define RECORD_COLUMNS(X)                                                                          \
    X(CONVERSATION, KIND, 1, "kind", NONE, U8)                                                     \
    X(CONVERSATION, NAME, 2, "name", NONE, BYTES)                                                  \
    X(CONVERSATION, CREATED_AT, 3, "created_at_ms", NONE, U64)                                     \
    X(CONVERSATION, MEMBERSHIP_VERSION, 4, "membership_version", NONE, U64)                        \
    X(CONVERSATION, EPOCH, 5, "epoch", NONE, U64)                                                  \
    X(CONVERSATION, RETENTION, 6, "retention_s", NONE, U32)                                        \
    X(CONVERSATION, CHANNEL_SINCE, 7, "channel_since", NONE, U64)                                  \
    X(CONVERSATION, TITLE, 8, "title", NONE, BYTES)                                                \
    X(CONVERSATION, HISTORY, 9, "history", NONE, U8)                                               \
    X(CONVERSATION, MAY_SEND, 10, "may_send", NONE, U8)                                            \
    X(CONVERSATION, MAY_ADD, 11, "may_add", NONE, U8)                                              \
    X(CONVERSATION, AVATAR, 12, "avatar", NONE, BYTES)                                             \
    X(CONVERSATION, FIELDS, 13, "fields", NONE, BYTES)                                             \
    X(CONVERSATION, ENCRYPTION, 14, "encryption", NONE, U8)                                        \
    X(CONVERSATION, ENCRYPTION_CHANGED, 15, "encryption_since", NONE, U64)                         \
    X(MEMBER, NAME, 1, "name", NONE, BYTES)                                                        \
    X(MEMBER, ROLE, 2, "role", NONE, U8)                                                           \
    X(MEMBER, JOINED_AT, 3, "joined_at_ms", NONE, U64)                                             \
    X(MEMBER, LEFT_AT, 4, "left_at_ms", NONE, U64)                                                 \
    X(MEMBER, DELIVERED_UP_TO, 5, "delivered_up_to", NONE, ID)                                     \
    X(MEMBER, READ_UP_TO, 6, "read_up_to", NONE, ID)                                               \
    X(MEMBER, READS, 7, "visible_ranges", NONE, BINARY)                                            \
    X(MEMBER, BLOCKED, 8, "is_blocked", NONE, BOOL)                                                \
    X(MEMBER, BANNED, 9, "banned_name", NONE, BYTES)                                               \
    X(MEMBER, CLEARED, 10, "cleared_up_to", NONE, ID)                                              \
    X(MESSAGE, CONTENT, 1, "content", NONE, CONTENT)                                               \
    X(MESSAGE, EDITED, 2, "edit", NONE, EDIT)                                                      \
    X(MESSAGE, DELETED, 3, "deleted_sender", NONE, BYTES)                                          \
    X(MESSAGE, REACTION, 4, "reactions", ID, MARK)                                                 \
    X(MESSAGE, APPLICATION, 5, "columns", BYTES, MARK)                                             \
    X(MESSAGE, TOTALS, 6, "totals", NONE, BINARY)                                                  \
    X(MESSAGE, HIDDEN, 7, "hidden_for", SCOPED_ID, BYTES)                                          \
    X(MESSAGE, PINNED, 8, "pinned_by", NONE, SCOPED_ID)                                            \
    X(MESSAGE, KEPT, 9, "ttl_s", BINARY, U32)                                                      \
    X(MESSAGE, SETTER, 10, "column_setters", BINARY, BINARY)                                       \
    X(MARK, REACTION, 4, "reaction", NONE, MARK)                                                   \
    X(MARK, HIDDEN, 7, "hidden", NONE, BYTES)                                                      \
    X(TALLY, TOTALS, 6, "totals", NONE, BINARY)                                                    \
    X(PIN, PINNED, 1, "pinned_by", NONE, SCOPED_ID)                                                \
    X(USER, NAME, 1, "name", NONE, BYTES)                                                          \
    X(USER, PROFILE, 2, "fields", NONE, BYTES)                                                     \
    X(USER, DISPLAY_NAME, 3, "display_name", NONE, BYTES)                                          \
    X(USER, AVATAR, 4, "avatar", NONE, BYTES)                                                      \
    X(USER, HIDES_PRESENCE, 5, "hides_presence", NONE, BOOL)                                       \
    X(POSITION, SUSPENDED, 6, "is_suspended", NONE, BOOL)                                          \
    X(UNLINK, UNLINKED, 4, "unlinked_at_ms", NONE, U64)                                            \
    X(INBOX, LAST, 1, "last", NONE, ID)                                                            \
    X(INBOX, MARKER, 2, "read_up_to", NONE, ID)                                                    \
    X(INBOX, FLOOR, 3, "uncounted_up_to", NONE, ID)                                                \
    X(INBOX, UNREAD, 4, "unread", NONE, IDS)                                                       \
    X(INBOX, FLAGS, 5, "flags", NONE, U8)                                                          \
    X(INBOX, DELETED, 6, "deleted", NONE, IDS)                                                     \
    X(INBOX, MEMBERSHIP, 7, "membership", NONE, U8)                                                \
    X(INBOX, MUTED_UNTIL, 8, "muted_until_ms", NONE, U64)                                          \
    X(INBOX, ARCHIVED, 9, "is_archived", NONE, BOOL)                                               \
    X(INBOX, PINNED, 10, "is_pinned", NONE, BOOL)                                                  \
    X(INBOX, MARKED_UNREAD, 11, "is_marked_unread", NONE, BOOL)                                    \
    X(INBOX, MENTIONED, 12, "mentioned", NONE, IDS)                                                \
    X(INBOX, LIVES, 13, "unread_ttls", NONE, BINARY)                                               \
    X(INBOX, REQUEST, 14, "is_request", NONE, BOOL)                                                \
    X(INBOX, CLEARED, 15, "cleared_up_to", NONE, ID)                                               \
    X(INBOX, DRAFT, 16, "draft", NONE, MARK)                                                       \
    X(FOLLOWED, MEMBERSHIP, 1, "membership", NONE, U8)                                             \
    X(WIDE, DELETED, 1, "deleted", NONE, BYTES)                                                    \
    X(WIDE, GONE, 2, "deleted_permanently", NONE, BYTES)                                           \
    X(WIDE, LAST, 3, "last", BYTES, REMOVABLE)                                                     \
    X(WIDE, FIRST, 4, "first", BYTES, BYTES)                                                       \
    X(WIDE, GREATEST, 5, "greatest", BYTES, BYTES)                                                 \
    X(WIDE, ELEMENT, 6, "elements", BYTES, REMOVABLE)                                              \
    X(WIDE, TRUNCATED, 7, "truncated", NONE, U64)                                                  \
    X(WIDE, FENCE, 8, "purge_fence", NONE, BYTES)                                                  \
    X(WIDE, HORIZON, 9, "purge_horizon", NONE, BYTES)                                              \
    X(CONTACT, NAME, 1, "name", NONE, BYTES)                                                       \
    X(CONTACT, RULE, 2, "rule", NONE, U8)

/* The only column of an erased record, of any type. */
#define RECORD_ERASED 255u

enum record_type_number {
#define X(table, number, name, owner, key, form) RECORD_##table = (number),
    RECORD_TYPES(X)
#undef X
};

enum record_column_number {
#define X(table, column, number, name, key, value) RECORD_##table##_##column = (number),
    RECORD_COLUMNS(X)
#undef X
};

struct record_type {
    const char *name;
    const char *owner_name;
    const char *key_name;
    enum record_form key;
    uint8_t number;
};

struct record_column {
    const char *name;
    enum record_form key;
    enum record_form value;
    uint8_t type;
    uint8_t number;
};

/* All four return NULL for what is unknown. */
const struct record_type *record_type_find(uint32_t number);
const struct record_type *record_type_named(const char *name);
const struct record_column *record_column_find(uint8_t type, uint8_t number);
const struct record_column *record_column_named(uint8_t type, const char *name);
/* A bit for each type, by its number. */
uint64_t record_types_all(void);
/* The names of a column's values 0, 1 and so on, "" for an invalid one, then NULL. Returns NULL if
 * its values have no names. */
const char *const *record_column_choices(const struct record_column *column);

struct record {
    uint8_t type;
    bool is_context; /* a conversation that is sent only to name the records after it */
    struct id owner;
    struct slice key;
    struct slice fields;
};

struct record_field {
    uint8_t column;
    uint64_t stamp;
    uint64_t expires_at_ms;
    struct slice key;
    struct slice value;
};

/* Upper bounds of what is encoded besides keys, values and fields. */
#define RECORD_HEAD_BYTES 24u
#define RECORD_FIELD_HEAD_BYTES 28u

/* Both return views. False at the end, and with reader->failed for malformed bytes. */
bool record_next(struct reader *reader, struct record *out_record);
bool record_field_next(struct reader *reader, struct record_field *out_field);
void record_encode(struct writer *writer, const struct record *record);
void record_field_encode(struct writer *writer, const struct record_field *field);
/* Which of `parts` equal parts of the change stream has an owner's records, in any keyspace. */
static inline uint64_t record_part_of(const struct id *owner, uint64_t parts)
{
    return bytes_get_u32_be(owner->bytes) * parts / RECORD_PARTS_MAX;
}

/* Of a conversation or a member; otherwise empty. */
struct slice record_name(const struct record *record);
/* Orders two `struct record_field`. */
int record_field_compare(const void *a, const void *b);

#endif
