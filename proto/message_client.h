/*
 * What clients ask of a node, and what it answers.
 * message.h says how to read the table, fields.h how to read the fields.
 */
#ifndef COLUMBA_PROTO_MESSAGE_CLIENT_H
#define COLUMBA_PROTO_MESSAGE_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/slice.h"

#define CLIENT_MESSAGES(X)                                                                         \
    X(CONVERSATION_CLEAR, 8, conversation_clear, ConversationClear) /* -> STATUS */                \
    X(PROFILE_SET, 9, profile_set, ProfileSet)                      /* -> STATUS */                \
    X(PROFILE_READ, 10, profile_read, ProfileRead)                  /* -> PROFILE */               \
    X(PROFILE, 11, profile, Profile)                                                               \
    X(USER_SUSPEND, 12, user_suspend, UserSuspend) /* -> STATUS */                                 \
    X(BANS_READ, 13, bans_read, BansRead)          /* -> BANS */                                   \
    X(BANS, 14, bans, Bans)                                                                        \
    X(SEND, 16, send, Send)                                             /* -> STATUS */            \
    X(CONVERSATION_CREATE, 17, conversation_create, ConversationCreate) /* -> STATUS */            \
    X(CONVERSATION_GET, 18, conversation_get, ConversationGet)          /* -> CONVERSATION */      \
    X(CONVERSATION, 19, conversation, Conversation)                                                \
    X(MEMBERS_READ, 20, members_read, MembersRead) /* -> MEMBERS */                                \
    X(MEMBERS, 21, members, Members)                                                               \
    X(HISTORY_READ, 22, history_read, HistoryRead) /* -> HISTORY */                                \
    X(HISTORY, 23, history, History)                                                               \
    X(INBOX_READ, 24, inbox_read, InboxRead) /* -> INBOX */                                        \
    X(INBOX, 25, inbox, Inbox)                                                                     \
    X(MARK_READ, 26, mark_read, MarkRead)                      /* -> STATUS */                     \
    X(HISTORY_IMPORT, 27, history_import, HistoryImport)       /* -> STATUS */                     \
    X(INBOX_IMPORT, 28, inbox_import, InboxImport)             /* -> STATUS */                     \
    X(CHANGE, 29, change, Change)                              /* -> STATUS */                     \
    X(MEMBERS_CHANGE, 30, members_change, MembersChange)       /* -> STATUS */                     \
    X(CONVERSATION_SET, 31, conversation_set, ConversationSet) /* -> STATUS */                     \
    X(INBOX_SET, 33, inbox_set, InboxSet)                      /* -> STATUS */                     \
    X(MARK_DELIVERED, 34, mark_delivered, MarkDelivered)       /* -> STATUS */                     \
    X(REGISTER_READ, 35, register_read, RegisterRead)          /* -> REGISTER_STATE */             \
    X(REGISTER_CHANGE, 36, register_change, RegisterChange)    /* -> REGISTER_STATE */             \
    X(REGISTER_STATE, 37, register_state, RegisterState)                                           \
    X(WIDE_WRITE, 38, wide_write, WideWrite) /* -> STATUS */                                       \
    X(WIDE_READ, 39, wide_read, WideRead)    /* -> WIDE_PAGE */                                    \
    X(WIDE_PAGE, 42, wide_page, WidePage)                                                          \
    X(WIDE_CLEAR, 43, wide_clear, WideClear)          /* -> WIDE_PAGE, without rows */             \
    X(CONTACT_SET, 44, contact_set, ContactSet)       /* -> STATUS */                              \
    X(CONTACTS_READ, 45, contacts_read, ContactsRead) /* -> CONTACTS */                            \
    X(CONTACTS, 46, contacts, Contacts)                                                            \
    X(REPORT, 63, report, Report)               /* -> STATUS */                                    \
    X(DEVICE_SET, 58, device_set, DeviceSet)    /* -> STATUS */                                    \
    X(WIDE_CHANGE, 59, wide_change, WideChange) /* -> WIDE_PAGE: the row */

struct message_send {
    struct id conversation;
    struct id message;
    struct slice content; /* proto/content.h */
    uint32_t consistency; /* 0: the keyspace's */
    /* An id that is older, and behind a newer message, is answered with TOO_LATE
     * (node/core/request/send_late.h). 0: never. */
    uint32_t move_after_ms;
    struct id after; /* with move_after_ms: also TOO_LATE if the id is not above this one */
};
#define SEND_FIELDS(F)                                                                             \
    F(NAMED, conversation)                                                                         \
    F(ID, message) F(BYTES, content) F(U32, consistency) F(U32, move_after_ms) F(ID, after)
/* As move_after_ms: TOO_LATE only if another attempt has moved the message. */
#define SEND_FOLLOWS_MOVES UINT32_MAX

/* A register: a value of the application's own that changes by compare-and-set. */
struct message_register_read {
    struct id id;      /* ID_REGISTER */
    struct slice name; /* as of a REGISTER_CHANGE */
};
#define REGISTER_READ_FIELDS(F) F(NAMED, id) F(BYTES, name)

struct message_register_change {
    struct id id;
    struct id operation; /* repeated with the same one it is one change */
    uint64_t revision;   /* that the register has to have; 0: it was never written */
    struct slice value;
    bool is_removal; /* there is no value afterwards */
    bool takes;      /* the value stays, and who changes the register so is told it: nobody else */
    struct slice name; /* of which the id is made, where that decides who may (sharing.h) */
};
#define REGISTER_CHANGE_FIELDS(F)                                                                  \
    F(NAMED, id)                                                                                   \
    F(ID, operation)                                                                               \
    F(U64, revision) F(BYTES, value) F(BOOL, is_removal) F(BOOL, takes) F(BYTES, name)

struct message_register_state {
    uint64_t revision; /* counts its changes */
    struct slice value;
    bool is_set;
    bool was_changed; /* by the operation that is answered */
    bool is_unsure;   /* it was not, unless by an earlier attempt: too much has changed since */
};
#define REGISTER_STATE_FIELDS(F)                                                                   \
    F(U64, revision) F(BYTES, value) F(BOOL, is_set) F(BOOL, was_changed) F(BOOL, is_unsure)

/* A row of an application's own (proto/wide.h). */
struct message_wide_write {
    struct id partition; /* ID_WIDE */
    struct slice key;
    struct slice columns; /* proto/wide.h; their stamps are 0 */
    uint32_t removal;     /* enum wide_removal */
    uint64_t stamp;       /* hybrid time of all of it; 0: the coordinator's */
    uint32_t consistency;
    struct slice name; /* of the partition (tables/table_name.h); may be empty */
    struct slice rows; /* a batch (tables/wide_batch.h), in place of key, columns and removal */
    bool only_names;   /* it stores the partition's name, and no row */
    /* TOO_LATE if some of it loses to a stored timestamp. It is merged all the same. */
    bool reports_loss;
};
#define WIDE_WRITE_FIELDS(F)                                                                       \
    F(NAMED, partition)                                                                            \
    F(BYTES, key)                                                                                  \
    F(BYTES, columns)                                                                              \
    F(U32, removal)                                                                                \
    F(U64, stamp)                                                                                  \
    F(U32, consistency) F(BYTES, name) F(BYTES, rows) F(BOOL, only_names) F(BOOL, reports_loss)

struct message_wide_read {
    struct id partition;
    struct slice from; /* the first key; empty: from the start */
    struct slice to;   /* the first one behind the range; empty: to the end */
    bool backwards;
    uint32_t limit;       /* 0: PAGE_MAX_ROWS */
    struct slice names;   /* [sized]*: of columns that are wanted; empty: all */
    uint32_t consistency; /* SERIAL too, where the range is of one row */
    struct slice name;    /* as of a REGISTER_CHANGE */
    /* Not on the wire. A node's own read names its rows in place of a range: [sized]*, ascending.
     */
    struct slice keys;
};
#define WIDE_READ_FIELDS(F)                                                                        \
    F(NAMED, partition)                                                                            \
    F(BYTES, from)                                                                                 \
    F(BYTES, to) F(BOOL, backwards) F(U32, limit) F(BYTES, names) F(U32, consistency) F(BYTES, name)

/* Rows of a range are removed, as many as a page has. */
struct message_wide_clear {
    struct id partition;
    struct slice from; /* as of a WIDE_READ */
    struct slice to;
    uint64_t stamp; /* of the removals; the same for each page */
    uint32_t consistency;
    struct slice name; /* as of a REGISTER_CHANGE */
    bool reports_loss; /* as of a WIDE_WRITE, but then nothing of the page is removed */
};
#define WIDE_CLEAR_FIELDS(F)                                                                       \
    F(NAMED, partition)                                                                            \
    F(BYTES, from)                                                                                 \
    F(BYTES, to) F(U64, stamp) F(U32, consistency) F(BYTES, name) F(BOOL, reports_loss)

/* A WIDE_WRITE if the row meets a condition, stamped above all that it has. Without an
 * `operation`, it must not be repeated where it may have been done. */
struct message_wide_change {
    struct id partition;
    struct slice key;
    struct slice columns;
    uint32_t removal;
    uint32_t presence;  /* enum wide_presence */
    struct slice has;   /* columns that it has with these values, */
    struct slice lacks; /* and that it has with none; of a set, elements */
    uint64_t called;    /* request.h */
    struct slice name;  /* as of a WIDE_WRITE */
    uint64_t operation; /* random, and the same in every attempt; 0: none */
    bool is_repeat;     /* an earlier attempt may have been applied */
    bool shows_named;   /* the response has only the columns that the request names */
};
#define WIDE_CHANGE_FIELDS(F)                                                                      \
    F(NAMED, partition)                                                                            \
    F(BYTES, key)                                                                                  \
    F(BYTES, columns)                                                                              \
    F(U32, removal)                                                                                \
    F(U32, presence)                                                                               \
    F(BYTES, has)                                                                                  \
    F(BYTES, lacks)                                                                                \
    F(U64, called) F(BYTES, name) F(U64, operation) F(BOOL, is_repeat) F(BOOL, shows_named)

struct message_wide_row {
    struct slice key;
    struct slice columns; /* proto/wide.h */
};
#define WIDE_ROW_FIELDS(F) F(BYTES, key) F(BYTES, columns)

struct message_wide_page {
    const struct message_wide_row *rows;
    uint32_t row_count;
    bool more;
    struct slice next; /* with `more`: the last key that was looked at, shown or not */
    bool was_changed;  /* by the WIDE_CHANGE that is answered */
};
#define WIDE_PAGE_FIELDS(F)                                                                        \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, wide_row, WideRow)                                     \
    F(BOOL, more) F(BYTES, next) F(BOOL, was_changed)

/* A member changes a message. */
struct message_change {
    struct id conversation;
    struct id message;
    /* The change's own, a UUIDv7 bound to the actor: repeated with the same one it is one change.
     */
    struct id change;
    uint32_t kind;        /* enum change_kind (proto/change.h) */
    struct slice actor;   /* name */
    struct slice content; /* an edit's (proto/content.h), or a mark (proto/change.h) */
    uint32_t consistency; /* 0: the keyspace's */
    struct slice key;     /* a column's name */
    uint32_t flags;       /* enum change_flag */
    uint64_t called;      /* request.h */
};
#define CHANGE_FIELDS(F)                                                                           \
    F(NAMED, conversation)                                                                         \
    F(ID, message)                                                                                 \
    F(ID, change)                                                                                  \
    F(U32, kind)                                                                                   \
    F(BYTES, actor)                                                                                \
    F(BYTES, content)                                                                              \
    F(U32, consistency)                                                                            \
    F(BYTES, key)                                                                                  \
    F(U32, flags) F(U64, called)

/* How a device of a user is woken when nobody listens for the user. */
struct message_device_set {
    struct slice user;       /* name */
    struct slice device;     /* name */
    struct slice push_token; /* the push service's; empty: it is not woken */
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define DEVICE_SET_FIELDS(F)                                                                       \
    F(BYTES, user) F(BYTES, device) F(BYTES, push_token) F(U32, consistency) F(U64, called)

/* What a user takes from another one. On the wire and on disk; of two that are set at the same
 * moment the greater stays. */
enum contact_rule {
    CONTACT_UNSET = 0, /* as strangers; of those: allowed */
    CONTACT_ALLOWED = 1,
    CONTACT_ASKS = 2, /* conversations into which they bring the user are message requests */
    CONTACT_BLOCKED = 3,
};

struct message_contact_set {
    struct slice user;  /* name */
    struct slice other; /* name; empty: strangers, all for whom nothing is set */
    uint32_t rule;      /* enum contact_rule */
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define CONTACT_SET_FIELDS(F)                                                                      \
    F(BYTES, user) F(BYTES, other) F(U32, rule) F(U32, consistency) F(U64, called)

struct message_contacts_read {
    struct id user;
    struct id after; /* a page's `next`; zero: from the start */
    uint32_t limit;  /* 0: PAGE_MAX_ROWS */
    uint32_t consistency;
};
#define CONTACTS_READ_FIELDS(F) F(NAMED, user) F(NAMED, after) F(U32, limit) F(U32, consistency)

struct message_contact_row {
    struct slice name; /* empty: strangers */
    uint32_t rule;     /* enum contact_rule */
};
#define CONTACT_ROW_FIELDS(F) F(BYTES, name) F(U32, rule)

struct message_contacts {
    const struct message_contact_row *rows;
    uint32_t row_count;
    bool more;
    struct id next; /* the last user that was looked at, shown or not */
};
#define CONTACTS_FIELDS(F)                                                                         \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, contact_row, ContactRow) F(BOOL, more) F(NAMED, next)

struct message_member {
    struct slice name;
};
#define MEMBER_FIELDS(F) F(BYTES, name)

/* What a creation does if another creation has taken its name. */
enum if_exists {
    IF_EXISTS_UNSAID = 0, /* as protocol 21 has it: it joins only what its own creator made */
    IF_EXISTS_FAIL = 1,
    IF_EXISTS_JOIN = 2,
};

struct message_conversation_create {
    struct slice name;
    uint32_t kind;          /* 0: by the number of members */
    uint64_t created_at_ms; /* 0: now */
    const struct message_member *members;
    uint32_t member_count;
    uint32_t consistency;
    struct slice by;    /* the user who makes it or adds members; empty: an administrator */
    struct slice title; /* these three: only of a conversation that is new */
    struct slice avatar;
    struct slice fields; /* base/details.h */
    uint32_t encryption; /* proto/encryption.h */
    uint64_t called;     /* request.h; it also identifies the creation's retries */
    uint32_t if_exists;  /* enum if_exists */
};
#define CONVERSATION_CREATE_FIELDS(F)                                                              \
    F(BYTES, name)                                                                                 \
    F(U32, kind)                                                                                   \
    F(U64, created_at_ms)                                                                          \
    F(ROWS, members, member_count, WRITE_MAX_ROWS, member, Member)                                 \
    F(U32, consistency)                                                                            \
    F(BYTES, by)                                                                                   \
    F(BYTES, title)                                                                                \
    F(BYTES, avatar) F(BYTES, fields) F(U32, encryption) F(U64, called) F(U32, if_exists)

/* Kinds of MEMBERS_CHANGE besides those of enum act_kind. */
enum ban_change { BAN_UNCHANGED = 0, BAN_SET = 5, BAN_LIFT = 6 };

/* An act (proto/act.h) on a conversation that exists. */
struct message_members_change {
    struct id conversation;
    struct slice by; /* the user who does it; empty: an administrator */
    uint32_t kind;   /* enum act_kind */
    uint32_t role;   /* ADD, ROLE: enum member_role; 0 for ADD: a plain member */
    const struct message_member *members;
    uint32_t member_count;
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define MEMBERS_CHANGE_FIELDS(F)                                                                   \
    F(NAMED, conversation)                                                                         \
    F(BYTES, by)                                                                                   \
    F(U32, kind)                                                                                   \
    F(U32, role)                                                                                   \
    F(ROWS, members, member_count, WRITE_MAX_ROWS, member, Member)                                 \
    F(U32, consistency) F(U64, called)

/* What is set for all; zero: it stays as it is. */
struct message_conversation_set {
    struct id conversation;
    struct slice by;    /* the user who does it; empty: an administrator */
    struct slice title; /* empty: none any more */
    bool sets_title;
    uint32_t history;  /* enum history_from (proto/act.h) */
    uint32_t may_send; /* enum who_may */
    uint32_t may_add;
    uint32_t consistency;
    uint32_t retention_s; /* RETENTION_FOREVER: messages stay */
    struct slice avatar;
    struct slice fields; /* base/details.h */
    bool sets_avatar;
    bool sets_fields;
    uint32_t encryption; /* proto/encryption.h */
    uint64_t called;     /* request.h */
};
#define CONVERSATION_SET_FIELDS(F)                                                                 \
    F(NAMED, conversation)                                                                         \
    F(BYTES, by)                                                                                   \
    F(BYTES, title)                                                                                \
    F(BOOL, sets_title)                                                                            \
    F(U32, history)                                                                                \
    F(U32, may_send)                                                                               \
    F(U32, may_add)                                                                                \
    F(U32, consistency)                                                                            \
    F(U32, retention_s)                                                                            \
    F(BYTES, avatar)                                                                               \
    F(BYTES, fields) F(BOOL, sets_avatar) F(BOOL, sets_fields) F(U32, encryption) F(U64, called)

struct message_conversation_get {
    struct id conversation;
    uint32_t consistency;
    /* What its own row says: one that is a channel for nothing but its members' number is not told
     * to be one. For those who ask for its name, a thousand at once. */
    bool only_row;
    struct id member; /* whose `added_by` and `role` are wanted; zero: nobody's */
};
#define CONVERSATION_GET_FIELDS(F)                                                                 \
    F(NAMED, conversation) F(U32, consistency) F(BOOL, only_row) F(NAMED, member)

struct message_conversation {
    struct id conversation;
    struct slice name;
    uint32_t kind;
    uint64_t created_at_ms;
    uint64_t membership_version;
    bool is_channel; /* more members than are fanned out to */
    struct slice title;
    uint32_t history;  /* enum history_from (proto/act.h) */
    uint32_t may_send; /* enum who_may */
    uint32_t may_add;
    uint32_t retention_s;  /* 0: messages stay */
    struct slice added_by; /* empty: no other user, or not recorded */
    uint32_t role;         /* enum member_role; 0: not asked for */
    struct slice avatar;
    struct slice fields;       /* base/details.h */
    uint32_t encryption;       /* proto/encryption.h */
    struct slice title_digest; /* base/details.h; empty: it is not encrypted */
    struct slice avatar_digest;
};
#define CONVERSATION_FIELDS(F)                                                                     \
    F(NAMED, conversation)                                                                         \
    F(BYTES, name)                                                                                 \
    F(U32, kind)                                                                                   \
    F(U64, created_at_ms)                                                                          \
    F(U64, membership_version)                                                                     \
    F(BOOL, is_channel)                                                                            \
    F(BYTES, title)                                                                                \
    F(U32, history)                                                                                \
    F(U32, may_send)                                                                               \
    F(U32, may_add)                                                                                \
    F(U32, retention_s)                                                                            \
    F(BYTES, added_by)                                                                             \
    F(U32, role)                                                                                   \
    F(BYTES, avatar)                                                                               \
    F(BYTES, fields) F(U32, encryption) F(BYTES, title_digest) F(BYTES, avatar_digest)

struct message_members_read {
    struct id conversation;
    struct id after; /* user id; zero: from the start */
    uint32_t limit;  /* 0: PAGE_MAX_ROWS */
    uint32_t consistency;
    struct id reader;      /* the user who reads; zero: an administrator */
    bool without_receipts; /* saves looking up who has blocked the reader */
};
#define MEMBERS_READ_FIELDS(F)                                                                     \
    F(NAMED, conversation)                                                                         \
    F(NAMED, after) F(U32, limit) F(U32, consistency) F(NAMED, reader) F(BOOL, without_receipts)

struct message_member_row {
    struct id user;
    struct slice name;
    struct id delivered_up_to; /* zero: nothing yet */
    struct id read_up_to;
    uint32_t role; /* enum member_role */
    uint64_t joined_at_ms;
    bool lacks_history; /* some messages from before it joined are hidden from it */
};
#define MEMBER_ROW_FIELDS(F)                                                                       \
    F(NAMED, user)                                                                                 \
    F(BYTES, name)                                                                                 \
    F(ID, delivered_up_to)                                                                         \
    F(ID, read_up_to)                                                                              \
    F(U32, role)                                                                                   \
    F(U64, joined_at_ms)                                                                           \
    F(BOOL, lacks_history)

struct message_members {
    const struct message_member_row *rows;
    uint32_t row_count;
    bool more;
};
#define MEMBERS_FIELDS(F)                                                                          \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, member_row, MemberRow) F(BOOL, more)

struct message_history_read {
    struct id conversation;
    struct id before; /* exclusive; zero: no bound */
    struct id after;  /* exclusive; zero: no bound */
    bool oldest_first;
    uint32_t limit; /* 0: 50 */
    uint32_t consistency;
    /* Only messages of this user, of this type; zero: of any. */
    struct id sender;
    uint32_t type;
    bool without_deleted;
    struct id reader; /* the user who reads, without its own deletions; zero: an administrator */
    bool only_pinned; /* then newest first */
    struct id replies_to; /* only its replies; zero: all messages */
    bool with_reply_counts;
    struct id device; /* the reader's, whose events begin no later than this read; zero: none */
};
#define HISTORY_READ_FIELDS(F)                                                                     \
    F(NAMED, conversation)                                                                         \
    F(ID, before)                                                                                  \
    F(ID, after)                                                                                   \
    F(BOOL, oldest_first)                                                                          \
    F(U32, limit)                                                                                  \
    F(U32, consistency)                                                                            \
    F(NAMED, sender)                                                                               \
    F(U32, type)                                                                                   \
    F(BOOL, without_deleted)                                                                       \
    F(NAMED, reader)                                                                               \
    F(BOOL, only_pinned) F(ID, replies_to) F(BOOL, with_reply_counts) F(ID, device)

/* Counting reads the replies, so it stops here. */
#define REPLY_COUNT_MAX 1000u

struct message_history_row {
    struct id message;
    struct slice content; /* as it was sent; empty: deleted, or undecided */
    /* Of pages only, but for lifetime_s. */
    struct slice edited;         /* the newest edit's content; empty: none */
    uint64_t edit_number;        /* how often it was edited; edits that raced count once */
    bool is_deleted;             /* nothing is left of it but … */
    struct slice deleted_sender; /* … who had sent it */
    struct slice marks;          /* reactions and columns: proto/change.h */
    /* Two bodies were sent under its id, and a replica that would tell which one stays is away. */
    bool is_undecided;
    uint32_t lifetime_s; /* from the time in its id: the sender's or the conversation's; 0: ever */
    struct id pinned_by; /* zero: it is not pinned */
    struct slice totals; /* of all reactions (proto/tally.h); empty: `marks` has them all */
    uint32_t reply_count;
    bool reply_count_is_at_least;
    bool is_moderated; /* deleted, and not by its sender */
    /* Only in a device's store and archive. */
    struct slice proof;      /* of `content`: client/secure/reports/proof.h */
    struct slice edit_proof; /* of `edited` */
};
#define HISTORY_ROW_FIELDS(F)                                                                      \
    F(ID, message)                                                                                 \
    F(BYTES, content)                                                                              \
    F(BYTES, edited)                                                                               \
    F(U64, edit_number)                                                                            \
    F(BOOL, is_deleted)                                                                            \
    F(BYTES, deleted_sender)                                                                       \
    F(BYTES, marks)                                                                                \
    F(BOOL, is_undecided)                                                                          \
    F(U32, lifetime_s)                                                                             \
    F(NAMED, pinned_by)                                                                            \
    F(BYTES, totals)                                                                               \
    F(U32, reply_count)                                                                            \
    F(BOOL, reply_count_is_at_least) F(BOOL, is_moderated) F(BYTES, proof) F(BYTES, edit_proof)

/* Rows in the order asked for, perhaps none. `more`: the bound was not reached; go on from `next`,
 * the last id that was looked at. */
struct message_history {
    const struct message_history_row *rows;
    uint32_t row_count;
    bool more;
    struct id next;
};
#define HISTORY_FIELDS(F)                                                                          \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, history_row, HistoryRow) F(BOOL, more) F(ID, next)

/* Goes on behind the last row of the page before, told by its conversation and newest message. */
struct message_inbox_read {
    struct id user;
    struct id after; /* conversation id; zero: from the start */
    struct id after_last;
    uint32_t limit; /* 0: 100; at most PAGE_MAX_ROWS */
    uint32_t consistency;
    /* 0 all, 1 unread, 2 neither pinned nor archived, 3 pinned and not archived, 4 archived,
     * 5 message requests */
    uint32_t list;
    bool with_previews;     /* then at most PREVIEWS_MAX rows */
    struct id conversation; /* only this one; zero: all */
    struct id device;       /* whose events begin no later than this read; zero: none */
};
#define INBOX_READ_FIELDS(F)                                                                       \
    F(NAMED, user)                                                                                 \
    F(NAMED, after)                                                                                \
    F(U32, limit)                                                                                  \
    F(U32, consistency)                                                                            \
    F(ID, after_last) F(U32, list) F(BOOL, with_previews) F(NAMED, conversation) F(ID, device)

struct message_inbox_row {
    struct id conversation;
    struct id last;   /* newest message; zero: none yet, in a channel */
    struct id marker; /* read up to here; zero: nothing */
    uint32_t unread;
    bool unread_is_at_least; /* more than the limit were unread */
    bool has_unread;         /* false: a channel that was left, or cannot be read now */
    bool has_left;           /* the user is no member any more */
    uint32_t mentions; /* of the unread ones, that mention the user; MENTION_IDS_MAX at most */
    /* What the user has chosen (INBOX_SET). */
    uint64_t muted_until_ms;
    bool is_archived;
    bool is_pinned;
    bool is_marked_unread;
    struct slice draft; /* a mark (proto/change.h); empty: none */
    bool is_request;    /* a message request that the user has not accepted */
    struct id cleared;  /* up to this message; zero: never */
    /* The membership version that decided `has_left`; 0: none did, or the node does not say. */
    uint64_t left_version;
};
#define INBOX_ROW_FIELDS(F)                                                                        \
    F(NAMED, conversation)                                                                         \
    F(ID, last)                                                                                    \
    F(ID, marker)                                                                                  \
    F(U32, unread)                                                                                 \
    F(BOOL, unread_is_at_least)                                                                    \
    F(BOOL_AS, has_unread, unread_is_counted)                                                      \
    F(BOOL, has_left)                                                                              \
    F(U32, mentions)                                                                               \
    F(U64, muted_until_ms)                                                                         \
    F(BOOL, is_archived)                                                                           \
    F(BOOL, is_pinned)                                                                             \
    F(BOOL, is_marked_unread)                                                                      \
    F(BYTES, draft)                                                                                \
    F(BOOL, is_request) F(ID, cleared) F(U64, left_version)

struct message_inbox {
    const struct message_inbox_row *rows; /* by newest message and conversation, descending */
    uint32_t row_count;
    bool more;
    /* Asked for: the newest message of each row, in their order, as HISTORY has it without its
     * marks. One of a zero id could not be read now, or is not there. */
    const struct message_history_row *previews;
    uint32_t preview_count;
};
#define INBOX_FIELDS(F)                                                                            \
    F(ROWS, rows, row_count, PAGE_MAX_ROWS, inbox_row, InboxRow)                                   \
    F(BOOL, more)                                                                                  \
    F(ROWS, previews, preview_count, PREVIEWS_MAX, history_row, HistoryRow)

/* What a user has chosen for a conversation in the inbox. */
enum inbox_choice {
    INBOX_CHOICE_MUTED = 1,
    INBOX_CHOICE_ARCHIVED = 2,
    INBOX_CHOICE_PINNED = 4,
    INBOX_CHOICE_MARKED_UNREAD = 8,
    INBOX_CHOICE_DRAFT = 16,
    INBOX_CHOICE_ACCEPTED = 32, /* it is no message request any more */
    INBOX_CHOICES_ALL = 63,
};

struct message_inbox_set {
    struct id user;
    struct id conversation;
    uint32_t choices; /* enum inbox_choice: what is set; the others stay as they are */
    uint64_t muted_until_ms;
    bool is_archived;
    bool is_pinned;
    bool is_marked_unread;
    struct slice draft; /* a mark (proto/change.h); empty: there is none any more */
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define INBOX_SET_FIELDS(F)                                                                        \
    F(NAMED, user)                                                                                 \
    F(NAMED, conversation)                                                                         \
    F(U32, choices)                                                                                \
    F(U64, muted_until_ms)                                                                         \
    F(BOOL, is_archived)                                                                           \
    F(BOOL, is_pinned)                                                                             \
    F(BOOL, is_marked_unread)                                                                      \
    F(BYTES, draft)                                                                                \
    F(U32, consistency) F(U64, called)

struct message_mark_read {
    struct id user;
    struct id conversation;
    struct id up_to;
    uint32_t consistency;
    struct slice name; /* the user's, for those who are told; empty: nobody is */
};
#define MARK_READ_FIELDS(F)                                                                        \
    F(NAMED, user) F(NAMED, conversation) F(ID, up_to) F(U32, consistency) F(BYTES, name)

/* A device has got its user's messages up to here. */
struct message_delivered_mark {
    struct id conversation;
    struct id up_to;
};
#define DELIVERED_MARK_FIELDS(F) F(NAMED, conversation) F(ID, up_to)

struct message_mark_delivered {
    struct id user;
    const struct message_delivered_mark *marks;
    uint32_t mark_count;
    uint32_t consistency;
    struct slice name; /* as of MARK_READ */
};
#define MARK_DELIVERED_FIELDS(F)                                                                   \
    F(NAMED, user)                                                                                 \
    F(ROWS, marks, mark_count, DELIVERED_MARKS_MAX, delivered_mark, DeliveredMark)                 \
    F(U32, consistency) F(BYTES, name)

struct message_history_import {
    struct id conversation;
    const struct message_history_row *rows;
    uint32_t row_count;
    uint32_t consistency;
};
#define HISTORY_IMPORT_FIELDS(F)                                                                   \
    F(NAMED, conversation)                                                                         \
    F(ROWS, rows, row_count, WRITE_MAX_ROWS, history_row, HistoryRow)                              \
    F(U32, consistency)

struct message_inbox_import_row {
    struct id user;
    struct id conversation;
    struct id last;
    struct id marker;
    bool is_channel; /* unread messages are not counted */
};
#define INBOX_IMPORT_ROW_FIELDS(F)                                                                 \
    F(NAMED, user) F(NAMED, conversation) F(ID, last) F(ID, marker) F(BOOL, is_channel)

struct message_inbox_import {
    const struct message_inbox_import_row *rows; /* of any users */
    uint32_t row_count;
    uint32_t consistency;
};
#define INBOX_IMPORT_FIELDS(F)                                                                     \
    F(ROWS, rows, row_count, WRITE_MAX_ROWS, inbox_import_row, InboxImportRow) F(U32, consistency)

struct message_conversation_clear {
    struct id user;
    struct id conversation;
    struct id up_to; /* zero: only completes an earlier attempt */
    uint32_t consistency;
};
#define CONVERSATION_CLEAR_FIELDS(F)                                                               \
    F(NAMED, user) F(NAMED, conversation) F(ID, up_to) F(U32, consistency)

struct message_profile_set {
    struct slice user; /* name */
    struct slice display_name;
    struct slice avatar;
    struct slice fields; /* base/details.h */
    bool hides_presence;
    bool sets_display_name;
    bool sets_avatar;
    bool sets_fields;
    bool sets_presence;
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define PROFILE_SET_FIELDS(F)                                                                      \
    F(BYTES, user)                                                                                 \
    F(BYTES, display_name)                                                                         \
    F(BYTES, avatar)                                                                               \
    F(BYTES, fields)                                                                               \
    F(BOOL, hides_presence)                                                                        \
    F(BOOL, sets_display_name)                                                                     \
    F(BOOL, sets_avatar)                                                                           \
    F(BOOL, sets_fields) F(BOOL, sets_presence) F(U32, consistency) F(U64, called)

struct message_profile_read {
    struct id user;
    uint32_t consistency;
};
#define PROFILE_READ_FIELDS(F) F(NAMED, user) F(U32, consistency)

struct message_profile {
    struct slice display_name;
    struct slice avatar;
    struct slice fields; /* base/details.h */
    bool hides_presence;
    bool is_suspended;
};
#define PROFILE_FIELDS(F)                                                                          \
    F(BYTES, display_name)                                                                         \
    F(BYTES, avatar) F(BYTES, fields) F(BOOL, hides_presence) F(BOOL, is_suspended)

struct message_user_suspend {
    struct slice user; /* name */
    bool is_suspended;
    uint64_t called; /* request.h */
};
#define USER_SUSPEND_FIELDS(F) F(BYTES, user) F(BOOL, is_suspended) F(U64, called)

/* proto/report.h */
struct message_report {
    struct id conversation;
    struct slice name; /* of the conversation */
    struct slice reporter;
    struct slice user; /* empty: the message's sender */
    struct id message; /* zero: the user is reported */
    struct slice reason;
    struct slice text;
    struct slice evidence;
    uint32_t consistency;
    uint64_t called; /* request.h */
};
#define REPORT_FIELDS(F)                                                                           \
    F(NAMED, conversation)                                                                         \
    F(BYTES, name)                                                                                 \
    F(BYTES, reporter)                                                                             \
    F(BYTES, user)                                                                                 \
    F(ID, message)                                                                                 \
    F(BYTES, reason) F(BYTES, text) F(BYTES, evidence) F(U32, consistency) F(U64, called)

struct message_bans_read {
    struct id conversation;
    struct id after;  /* a page's `next`; zero: from the start */
    struct id reader; /* zero: an administrator */
    uint32_t limit;   /* 0: PAGE_MAX_ROWS */
    uint32_t consistency;
};
#define BANS_READ_FIELDS(F)                                                                        \
    F(NAMED, conversation) F(NAMED, after) F(NAMED, reader) F(U32, limit) F(U32, consistency)

struct message_bans {
    struct slice names; /* [sized]* */
    bool more;
    struct id next; /* the last user that was examined */
};
#define BANS_FIELDS(F) F(BYTES, names) F(BOOL, more) F(NAMED, next)

/* What stands inside messages. */
#define CLIENT_ROWS(X)                                                                             \
    X(Member, MEMBER, member)                                                                      \
    X(MemberRow, MEMBER_ROW, member_row)                                                           \
    X(HistoryRow, HISTORY_ROW, history_row)                                                        \
    X(InboxRow, INBOX_ROW, inbox_row)                                                              \
    X(InboxImportRow, INBOX_IMPORT_ROW, inbox_import_row)                                          \
    X(DeliveredMark, DELIVERED_MARK, delivered_mark)                                               \
    X(ContactRow, CONTACT_ROW, contact_row)                                                        \
    X(WideRow, WIDE_ROW, wide_row)

#endif
