/*
 * The data model: every table and every column, with its merge rule. Numbers are on disk and on
 * the wire and never change meaning.
 *
 * A row is a sparse map from column (and, for some columns, a sub-key) to a cell; merging two
 * versions of a row is commutative, associative and idempotent, so every way in which data moves
 * is the same act. Rules:
 *
 *   LWW    the higher timestamp wins; ties by the greater value
 *   FIRST  the lower timestamp wins; ties by the lower XXH3-64 of the value, then the lesser value
 *   MAX    the greater value wins (fixed-width big-endian values), whatever the timestamps
 *   SET    union of fixed-width elements (sorted 16-byte ids)
 *   HIGHEST  of the union the highest, of each conversation one (node/store/row/newest.h)
 *   DEAD   a deletion that nothing outlives: once present, it is the row's only cell, whatever else
 *          there was or comes; the lower timestamp wins, ties by the lesser value
 *
 * MAX, SET and HIGHEST cells always carry timestamp 0, and only LWW and FIRST cells may expire: a
 * stamp that no rule asks would make replicas differ that hold the same. Only WIDE.GREATEST may
 * have one, which covers ask for (cover.h). Of equal values the later one wins.
 *
 * The inbox has one rule across columns: unread and deleted ids at or below the greater of `marker`
 * and `floor` are dropped; more than UNREAD_IDS_MAX ids of either set drop its lowest, and `floor`
 * becomes the highest dropped one; a floor at or below the marker is dropped. That is still a join:
 * the result is a function of the unions of all ids and the greatest marker. So an id stays in the
 * unread set when it is deleted; what is unread are the ids that are in the one set and not in the
 * other (inbox_unread_count), and whose lifetime (in the third set, under the same rule) is not
 * over. Of the messages that mention the user only the highest MENTION_IDS_MAX ids above that bar
 * are kept.
 *
 * In a wide row LWW cells that are stamped no later than `deleted` are dropped, whichever comes
 * first. That is a join as well: of each column only the newest cell matters, and the greatest
 * stamp of a deletion.
 */
#ifndef COLUMBA_NODE_STORE_SCHEMA_H
#define COLUMBA_NODE_STORE_SCHEMA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"

/* A message's content or a group's commit: a body and its envelope. */
#define ROW_CONTENT_MAX_BYTES (BODY_MAX_BYTES + 4u * KIB)

/* Who changed which message, and how. */
#define CHANGE_RECORD_MAX_BYTES (NAME_MAX_BYTES + 128u)

/* An act: who did it, and the ids of whom it concerns. */
#define ACT_MAX_BYTES (NAME_MAX_BYTES + 16u * WRITE_MAX_ROWS + 16u)

/* The largest value of a register, and the newest changes by their ids. */
#define REGISTER_STATE_MAX_BYTES (DOCUMENT_MAX_BYTES + 2u * KIB)

/* How often somebody may come back to a conversation and still read what was sent when they were
 * there first. */
#define READING_WINDOWS_MAX 16u

/* A version and a tally: core/coordinator/crowd/crowd.h. */
#define TOTALS_VERSION_BYTES 16u
#define TOTALS_MAX_BYTES (TOTALS_VERSION_BYTES + TALLY_MAX_BYTES)

/* X(NAME, number, bytes of clustering): tables of rows that merge, keyed by partition. */
#define SCHEMA_TABLES(X)                                                                           \
    X(CONVERSATION, 1, 0)                                                                          \
    X(MEMBER, 2, 16)   /* user id */                                                               \
    X(MESSAGE, 3, 16)  /* message id, bits inverted: newest first */                               \
    X(CHANGE, 5, 16)   /* change id */                                                             \
    X(PIN, 6, 16)      /* message id, bits inverted, as of its message */                          \
    X(MARK, 7, 32)     /* message id, user id: core/coordinator/crowd/crowd.h */                   \
    X(TALLY, 8, 17)    /* message id, first byte of user ids */                                    \
    X(THREAD, 9, 32)   /* parent id, reply id, both inverted: core/replica/thread_index.h */       \
    X(HANDSHAKE, 4, 8) /* epoch, u64 big-endian */                                                 \
    X(USER, 16, 0)                                                                                 \
    X(DEVICE, 17, 16)      /* device id */                                                         \
    X(KEY_PACKAGE, 18, 32) /* device id, reference */                                              \
    X(INBOX, 19, 16)       /* conversation id */                                                   \
    X(POSITION, 20, 16)    /* device id */                                                         \
    X(NEWEST, 24, 0)       /* of the inbox: node/store/row/newest.h */                             \
    X(FOLLOWED, 25, 32)    /* a user's channels: conversation id, then zero or a device's id */    \
    /* In the partition of a channel's log, what its followers' inboxes are made of when they are  \
     * read. Its columns, and their rule, are those of INBOX; it holds fewer ids. */               \
    X(RECENT, 26, 0)                                                                               \
    X(REGISTER, 27, 0) /* a value that changes by compare-and-set: core/replica/acceptor.h */      \
    X(WIDE, 28, WIDE_KEY_MAX_BYTES) /* an application's rows: a key of 1 to so many bytes */       \
    X(CONTACT, 29, 16)              /* the other user's id: core/coordinator/contact.h */          \
    X(PARTITION, 30, 0)             /* the name of a partition of WIDE rows: partition_row.h */    \
    X(COVER, 31, 0)                 /* its range deletions: cover.h */

/*
 * X(TABLE, NAME, number, RULE, value's least bytes, value's most bytes, sub-key). Column numbers
 * are unique within a table. The sizes let the whole of a row's columns without sub-keys fit its
 * limit, so merging valid rows cannot fail for size.
 */
#define SCHEMA_COLUMNS(X)                                                                          \
    X(CONVERSATION, KIND, 1, LWW, 1, 1, NONE)                /* 1 direct, 2 group, 3 broadcast */  \
    X(CONVERSATION, NAME, 2, FIRST, 0, NAME_MAX_BYTES, NONE) /* UTF-8 */                           \
    X(CONVERSATION, CREATED_AT, 3, FIRST, 8, 8, NONE)        /* Unix ms */                         \
    X(CONVERSATION, MEMBERSHIP_VERSION, 4, MAX, 8, 8, NONE) /* hybrid time of the newest change */ \
    X(CONVERSATION, EPOCH, 5, MAX, 8, 8, NONE)                                                     \
    X(CONVERSATION, RETENTION, 6, LWW, 4, 4, NONE)       /* seconds; 0: for ever */                \
    X(CONVERSATION, CHANNEL_SINCE, 7, FIRST, 8, 8, NONE) /* membership version of the change */    \
    X(CONVERSATION, TITLE, 8, LWW, 0, NAME_MAX_BYTES, NONE)                                        \
    X(CONVERSATION, HISTORY, 9, LWW, 1, 1, NONE)   /* enum history_from (proto/act.h) */           \
    X(CONVERSATION, MAY_SEND, 10, LWW, 1, 1, NONE) /* enum who_may */                              \
    X(CONVERSATION, MAY_ADD, 11, LWW, 1, 1, NONE)                                                  \
    X(CONVERSATION, AVATAR, 12, LWW, 0, AVATAR_MAX_BYTES, NONE)                                    \
    X(CONVERSATION, FIELDS, 13, LWW, 0, FIELDS_ENCODED_MAX_BYTES, NONE) /* base/details.h */       \
    X(CONVERSATION, ENCRYPTION, 14, MAX, 1, 1, NONE)                    /* proto/encryption.h */   \
    X(CONVERSATION, ENCRYPTION_CHANGED, 15, MAX, 8, 8, NONE)            /* membership version */   \
    X(CONVERSATION, CREATION, 16, FIRST, 24, 24, NONE) /* coordinator/members/creation.h */        \
    X(MEMBER, NAME, 1, FIRST, 0, NAME_MAX_BYTES, NONE) /* the user's name, UTF-8 */                \
    X(MEMBER, ROLE, 2, LWW, 1, 1, NONE)                /* enum member_role (proto/act.h) */        \
    X(MEMBER, JOINED_AT, 3, LWW, 8, 8, NONE)           /* Unix ms */                               \
    X(MEMBER, LEFT_AT, 4, LWW, 8, 8, NONE)             /* Unix ms; 0: not left */                  \
    X(MEMBER, DELIVERED_UP_TO, 5, MAX, 16, 16, NONE)   /* message id */                            \
    X(MEMBER, READ_UP_TO, 6, MAX, 16, 16, NONE)        /* message id */                            \
    X(MEMBER, READS, 7, LWW, 16, READING_WINDOWS_MAX * 16, NONE)  /* coordinator/reading.h */      \
    X(MEMBER, BLOCKED, 8, LWW, 1, 1, NONE)                        /* 1: by the other of a pair */  \
    X(MEMBER, BANNED, 9, LWW, 0, NAME_MAX_BYTES, NONE)            /* the name; empty: lifted */    \
    X(MEMBER, CLEARED, 10, MAX, 16, 16, NONE)                     /* message id */                 \
    X(MESSAGE, CONTENT, 1, FIRST, 1, ROW_CONTENT_MAX_BYTES, NONE) /* proto/content.h, one cell */  \
    X(MESSAGE, EDITED, 2, LWW, 0, ROW_CONTENT_MAX_BYTES, NONE)    /* proto/change.h: an edit */    \
    X(MESSAGE, DELETED, 3, DEAD, 1, NAME_MAX_BYTES, NONE)         /* the sender's name */          \
    X(MESSAGE, REACTION, 4, LWW, 0, REACTION_MARK_MAX_BYTES, ID)  /* sub-key: user id */           \
    X(MESSAGE, APPLICATION, 5, LWW, 0, COLUMN_MARK_MAX_BYTES, NAME) /* sub-key: its name */        \
    X(MESSAGE, TOTALS, 6, MAX, TOTALS_VERSION_BYTES, TOTALS_MAX_BYTES, NONE)                       \
    X(MESSAGE, HIDDEN, 7, LWW, 0, 0, ID)    /* sub-key: user id, who deleted it for themselves */  \
    X(MESSAGE, PINNED, 8, LWW, 0, 16, NONE) /* who pinned it; empty: it was taken down */          \
    X(MESSAGE, KEPT, 9, MAX, 4, 4, BODY)    /* for how long: message_end.h */                      \
    X(MESSAGE, SETTER, 10, LWW, 16, 16, BODY) /* of an APPLICATION cell: column_setter.h */        \
    X(PIN, PINNED, 1, LWW, 0, 16, NONE)       /* the same */                                       \
    X(MARK, REACTION, 4, LWW, 0, REACTION_MARK_MAX_BYTES, NONE)                                    \
    X(MARK, HIDDEN, 7, LWW, 0, 0, NONE)                                                            \
    X(TALLY, TOTALS, 6, MAX, TOTALS_VERSION_BYTES, TOTALS_MAX_BYTES, NONE)                         \
    X(THREAD, EXPIRES, 1, MAX, 8, 8, NONE)                        /* Unix ms, at the latest */     \
    X(CHANGE, RECORD, 1, FIRST, 0, CHANGE_RECORD_MAX_BYTES, NONE) /* proto/change.h: a record */   \
    X(CHANGE, ACT, 2, FIRST, 0, ACT_MAX_BYTES, NONE)              /* proto/act.h */                \
    X(CHANGE, MENTIONS, 3, FIRST, 16, 1024, NONE) /* user ids, of a channel's deleted message */   \
    X(HANDSHAKE, COMMIT, 1, FIRST, 0, ROW_CONTENT_MAX_BYTES, NONE)                                 \
    X(USER, NAME, 1, FIRST, 0, NAME_MAX_BYTES, NONE)                                               \
    X(USER, PROFILE, 2, LWW, 0, 16384, NONE)                                                       \
    X(USER, DISPLAY_NAME, 3, LWW, 0, NAME_MAX_BYTES, NONE)                                         \
    X(USER, AVATAR, 4, LWW, 0, AVATAR_MAX_BYTES, NONE)                                             \
    X(USER, HIDES_PRESENCE, 5, LWW, 1, 1, NONE)                                                    \
    X(DEVICE, PROFILE, 1, LWW, 0, 16384, NONE)                                                     \
    X(DEVICE, PUSH, 2, LWW, 0, 2 * NAME_MAX_BYTES + PUSH_TOKEN_MAX_BYTES + 16,                     \
      NONE) /* device.c */                                                                         \
    X(CONTACT, NAME, 1, FIRST, 0, NAME_MAX_BYTES, NONE)                                            \
    X(CONTACT, RULE, 2, LWW, 1, 1, NONE) /* enum contact_rule */                                   \
    X(KEY_PACKAGE, PACKAGE, 1, FIRST, 0, 16384, NONE)                                              \
    X(INBOX, LAST, 1, MAX, 16, 16, NONE)   /* newest message id */                                 \
    X(INBOX, MARKER, 2, MAX, 16, 16, NONE) /* read up to this message id */                        \
    X(INBOX, FLOOR, 3, MAX, 16, 16, NONE) /* unread ids up to this one are not counted any more */ \
    X(INBOX, UNREAD, 4, SET, 16, UNREAD_IDS_MAX * 16, NONE)  /* message ids, ascending */          \
    X(INBOX, FLAGS, 5, LWW, 1, 1, NONE)                      /* INBOX_FLAG_… */                  \
    X(INBOX, DELETED, 6, SET, 16, UNREAD_IDS_MAX * 16, NONE) /* message ids, ascending */          \
    X(INBOX, MEMBERSHIP, 7, LWW, 1, 1, NONE)                 /* enum inbox_membership */           \
    X(INBOX, MUTED_UNTIL, 8, LWW, 8, 8, NONE)                /* Unix ms; 0: not muted */           \
    X(INBOX, ARCHIVED, 9, LWW, 1, 1, NONE)                   /* 0 or 1, as the next two */         \
    X(INBOX, PINNED, 10, LWW, 1, 1, NONE)                                                          \
    X(INBOX, MARKED_UNREAD, 11, LWW, 1, 1, NONE)                                                   \
    X(INBOX, MENTIONED, 12, SET, 16, MENTION_IDS_MAX * 16, NONE) /* message ids, ascending */      \
    X(INBOX, LIVES, 13, SET, 16, UNREAD_IDS_MAX * 16, NONE)      /* inbox_life_of, ascending */    \
    X(INBOX, REQUEST, 14, LWW, 1, 1, NONE)                       /* 1: not accepted yet */         \
    X(INBOX, CLEARED, 15, MAX, 16, 16, NONE)                     /* message id */                  \
    X(INBOX, DRAFT, 16, LWW, 0, DRAFT_MARK_MAX_BYTES, NONE)      /* proto/change.h: a mark */      \
    X(NEWEST, PLACES, 1, HIGHEST, 32, NEWEST_PLACES_MAX * 32, NONE)                                \
    X(POSITION, CONFIRMED, 1, MAX, 1, 4096, NONE) /* these: core/coordinator/device_row.h */       \
    X(POSITION, SEEN, 2, MAX, 17, 17, NONE)                                                        \
    X(POSITION, NAME, 3, FIRST, 0, NAME_MAX_BYTES, NONE)                                           \
    X(POSITION, UNLINKED, 4, MAX, 8, 8, NONE)  /* Unix ms */                                       \
    X(POSITION, CAUGHT_UP, 5, MAX, 8, 8, NONE) /* Unix ms */                                       \
    X(POSITION, SUSPENDED, 6, LWW, 1, 1, NONE) /* core/request/suspend.c */                        \
    X(FOLLOWED, MEMBERSHIP, 1, LWW, 1, 1,                                                          \
      NONE) /* enum inbox_membership; of the user: no device */                                    \
    X(FOLLOWED, CONFIRMED, 2, MAX, 1, 1024, NONE) /* of a device: as that of POSITION */           \
    X(REGISTER, PROMISED, 1, MAX, 8, 8, NONE)     /* a ballot; so is the stamp of the next */      \
    X(REGISTER, STATE, 2, LWW, 1, REGISTER_STATE_MAX_BYTES,                                        \
      NONE) /* core/coordinator/register_state.h */                                                \
    X(PARTITION, NAME, 1, LWW, 3, PARTITION_NAME_MAX_BYTES, NONE)                                  \
    X(PARTITION, SINCE, 2, FIRST, 0, 0, NONE)                                                      \
    X(PARTITION, CLEARED, 3, LWW, 1, 1, NONE)                                                      \
    X(COVER, ALL, 1, LWW, 0, 0, RANGE)                                                             \
    X(COVER, STAMPED, 2, LWW, 0, 0, RANGE)                                                         \
    /* Columns of an application's by their rules; the sub-key is the name. */                     \
    X(WIDE, DELETED, 1, LWW, 0, 0, NONE) /* LWW cells up to its stamp are gone */                  \
    X(WIDE, GONE, 2, DEAD, 0, 0, NONE)                                                             \
    X(WIDE, LAST, 3, LWW, 1, 1 + WIDE_VALUE_MAX_BYTES, NAME) /* after a byte: wide_mark */         \
    X(WIDE, FIRST, 4, FIRST, 0, WIDE_VALUE_MAX_BYTES, NAME)                                        \
    X(WIDE, GREATEST, 5, MAX, 0, WIDE_VALUE_MAX_BYTES, NAME)                                       \
    X(WIDE, ELEMENT, 6, LWW, 1, 1, ELEMENT) /* of a set: is it in there? wide_mark */              \
    X(WIDE, TRUNCATED, 7, MAX, 8, 8, NONE)  /* a write timestamp: truncation.h */                  \
    /* These two stay the last columns (purge.h). */                                               \
    X(WIDE, FENCE, 8, LWW, 0, 0, NONE)                                                             \
    X(WIDE, HORIZON, 9, LWW, 0, 0, NONE)

/* Before the value of LAST and ELEMENT. Of one stamp the removal wins. */
enum wide_mark { WIDE_IS_SET = 0, WIDE_IS_REMOVED = 1 };

enum table {
#define X(name, number, clustering_bytes) TABLE_##name = (number),
    SCHEMA_TABLES(X)
#undef X
};

/* Its keys begin with a message id, and its rows end with that message. */
static inline bool table_follows_message(uint32_t table)
{
    return table == TABLE_MARK || table == TABLE_TALLY;
}

enum column {
#define X(table, name, number, rule, least, most, subkey) COLUMN_##table##_##name = (number),
    SCHEMA_COLUMNS(X)
#undef X
};

/* Bits of INBOX.FLAGS: what the conversation is for the user. What the user has chosen are columns
 * of their own, so that two devices can choose at the same time. */
enum inbox_flag {
    INBOX_FLAG_CHANNEL = 16, /* its messages are in no inbox: they are added as it is read */
    INBOX_FLAG_ADDED = 32,   /* they were; never stored */
};

/* Values of INBOX.MEMBERSHIP, stamped by the act. A row without it: nobody was removed. */
enum inbox_membership {
    INBOX_HAS_LEFT = 1,
    INBOX_IS_IN = 2,
    INBOX_WAS_IN = 3, /* it is in, and was before this act made it a channel */
};

/* The stamp of a message's content that a read has settled between replicas that held different
 * ones: before any other, and the same on all of them. */
#define CONTENT_SETTLED 0u

enum subkey_kind {
    SUBKEY_NONE = 0,
    SUBKEY_ID,
    SUBKEY_NAME,
    SUBKEY_BODY,
    SUBKEY_ELEMENT,
    SUBKEY_RANGE
};
#define SUBKEY_NAME_MAX_BYTES 64u
/* Which body of a message: the first bytes of id_of_bytes of its content. */
#define SUBKEY_BODY_BYTES 8u
/* [name's size u8][name][element]: the elements of a set are cells side by side. */
#define SUBKEY_ELEMENT_MAX_BYTES (1u + SUBKEY_NAME_MAX_BYTES + WIDE_ELEMENT_MAX_BYTES)
/* [from's size u8][from][to]: bounds of WIDE keys, each of which may be a byte longer than a key.
 */
#define SUBKEY_RANGE_MAX_BYTES (1u + 2u * (WIDE_KEY_MAX_BYTES + 1u))

enum merge_rule {
    RULE_NONE = 0,
    RULE_LWW,
    RULE_FIRST,
    RULE_MAX,
    RULE_SET,
    RULE_DEAD,
    RULE_HIGHEST
};

struct column_spec {
    uint8_t rule;   /* enum merge_rule */
    uint8_t subkey; /* enum subkey_kind */
    uint32_t value_min_bytes;
    uint32_t value_max_bytes;
};

/* NULL: no such table or column. */
const struct column_spec *schema_column(uint8_t table, uint8_t column);

/* Replica-local tables (space LOCAL): one replica's own bookkeeping, under keys of its own. */
enum local_table {
    LOCAL_META = 1,    /* clustering: a name */
    LOCAL_OUTBOX = 2,  /* clustering: sequence, u64 */
    LOCAL_LOG = 3,     /* clustering: token u64, user id, sequence u64 */
    LOCAL_ARRIVAL = 4, /* clustering: sequence, u64; events that are not in their users' logs yet */
    LOCAL_RUNS = 5,    /* clustering: a place, u64 (core/replica/dead_runs_kept.h) */
    LOCAL_HINT = 6,    /* clustering: host id, sequence u64 */
    LOCAL_HINTED = 7,  /* clustering: host id; how much there is for it */
    LOCAL_TASK = 8,    /* clustering: its id, u64 (core/machine/tasks.h) */
    LOCAL_CHANGES = 9, /* clustering: sequence, u64 (engine/change_log.h) */
    LOCAL_PARTITIONS = 10, /* clustering: a table's hash, token, partition (scan/table_index.h) */
    LOCAL_SWEEP = 11,      /* clustering: sequence, u64 (core/task/cleanup/cover_sweep.h) */
};

#endif
