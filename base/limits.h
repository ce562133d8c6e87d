/*
 * Every limit that more than one folder relies on, with its reason. Limits that follow from others
 * are proved at the end. Limits of one module only stand in that module's header.
 */
#ifndef COLUMBA_BASE_LIMITS_H
#define COLUMBA_BASE_LIMITS_H

#include <stdint.h>

#define KIB 1024u
#define MIB (1024u * KIB)

/* One allocation serves a common request whole; larger wastes memory on each of many requests. */
#define ARENA_CHUNK_BYTES (8u * KIB)

/* A frame's payload. A page (below) and every batch of rows fit with room for their envelope. */
#define FRAME_PAYLOAD_MAX_BYTES (1u * MIB)
/* Decoding a frame may allocate this much: at most a few times its bytes, so small messages in
 * large numbers cannot amplify memory. */
#define DECODE_ARENA_MAX_BYTES (4u * MIB)
/* Fields in one frame, those of its rows and unknown ones included: an empty one takes two bytes,
 * and a row in memory a hundred. */
#define FRAME_ELEMENTS_MAX 20000u

/* A message's body as stored, ciphertext included. */
#define BODY_MAX_BYTES (64u * KIB)
/* What sealing adds to a body: version, key check, nonce and tag. */
#define SEAL_OVERHEAD_MAX_BYTES 64u
#define PLAINTEXT_MAX_BYTES (BODY_MAX_BYTES - SEAL_OVERHEAD_MAX_BYTES)
/* What a user reacts with, and an application's column of a message; with their sealing and a byte
 * of flags (proto/change.h). */
#define REACTION_MAX_BYTES 64u
#define COLUMN_VALUE_MAX_BYTES (4u * KIB)
#define COLUMN_NAME_MAX_BYTES 64u
/* What MLS adds to a short text: signature, header, and padding to 32 bytes. */
#define GROUP_OVERHEAD_MAX_BYTES 320u
#define REACTION_MARK_MAX_BYTES (1u + REACTION_MAX_BYTES + GROUP_OVERHEAD_MAX_BYTES)
/* Reactions that a crowded message's totals name (proto/tally.h): more than a screen shows. */
#define TALLY_TEXTS_MAX 32u
#define TALLY_MAX_BYTES ((TALLY_TEXTS_MAX + 1u) * (10u + 1u + REACTION_MAX_BYTES))
#define COLUMN_MARK_MAX_BYTES (1u + COLUMN_VALUE_MAX_BYTES + SEAL_OVERHEAD_MAX_BYTES)
/* What a push service knows a device by: 200 bytes for a phone, 500 for a browser's endpoint. */
#define PUSH_TOKEN_MAX_BYTES 1024u
/* Names of users and conversations, and titles. */
#define NAME_MAX_BYTES 512u
/* The end of the year 9999: dates have no form for what is later, nor has an export. */
#define TIME_MAX_MS 253402300799999u

#define PAGE_MAX_ROWS 1000u
#define PAGE_MAX_BYTES (768u * KIB)
/* A register's value: as much as a message. */
#define REGISTER_VALUE_MAX_BYTES BODY_MAX_BYTES
/* That of the nodes' own register, which says who is in the ring: as many nodes as there may be,
 * with 32 tokens each. A frame holds it as hex digits, or beside a list of the same nodes. */
#define DOCUMENT_MAX_BYTES (384u * KIB)
/*
 * Wide rows, an application's own: key, a column's name, an element of a set, a value (as much as a
 * message). A key is compared, sorted and kept in memory as a whole: a longer one is hashed by who
 * makes it.
 */
#define WIDE_KEY_MAX_BYTES 200u
#define WIDE_NAME_MAX_BYTES 64u
#define WIDE_PARTITION_MAX_BYTES 4096U
/* A table's name, a zero byte and a partition's key. */
#define PARTITION_NAME_MAX_BYTES (NAME_MAX_BYTES + 1U + WIDE_PARTITION_MAX_BYTES)
#define WIDE_ELEMENT_MAX_BYTES 128u
#define WIDE_VALUE_MAX_BYTES BODY_MAX_BYTES
/* What a replica takes of columns in one row; with more than five replicas less (ROW_MAX_BYTES). */
#define WIDE_ROW_MAX_BYTES (128u * KIB)
/* A page ends with the row that reaches it, and one row more may be merged into it. */
#define WIDE_PAGE_MAX_BYTES (256u * KIB)
/* A page of an inbox. Rows with long lists of unread messages make it a short one: where replicas
 * differ, all that their pages name is read, merged and written back by one operation. */
#define INBOX_PAGE_MAX_BYTES (256u * KIB)
/* Conversations on one page of an inbox with their newest messages, each read by itself. */
#define PREVIEWS_MAX 100u
/* Conversations in which one request marks messages as delivered: those of a device's page. */
#define DELIVERED_MARKS_MAX 256u
/* Rows one write request may carry (an import's batch, a conversation's first members). */
#define WRITE_MAX_ROWS 1000u
#define WRITE_MAX_BYTES PAGE_MAX_BYTES
/* Clusterings of single rows in one read, as many as rows in a write: 16 bytes each, and a length.
 * (Of wide rows, whose keys are longer, fewer.) */
#define READ_KEYS_MAX_BYTES (WRITE_MAX_ROWS * 17u)
/* Columns without sub-keys of one row: the largest body, and another as its edit. */
#define ROW_PLAIN_MAX_BYTES (140u * KIB)
/*
 * Cells with sub-keys (reactions, an application's columns) that a row may hold for a replica to
 * take another one: a reaction each of a full group of FANOUT_MEMBERS_DEFAULT.
 */
#define ROW_GROWTH_MAX_BYTES (36u * KIB)
/*
 * One row, encoded. Replicas take cells without asking each other, so each may have taken others;
 * merged, a row holds what all of them took (row_growth_judge says why it is not more).
 */
#define ROW_MAX_BYTES (ROW_PLAIN_MAX_BYTES + REPLICAS_MAX * ROW_GROWTH_MAX_BYTES)

/* A coordinator refuses an id further ahead of its clock than this. Clients follow the nodes'
 * clocks, and a node whose clock is off by half of it coordinates nothing. */
#define CLOCK_AHEAD_MAX_MS 10000u
/* A replica's clock may be as much behind the coordinator's. */
#define REPLICA_CLOCK_AHEAD_MAX_MS (2u * CLOCK_AHEAD_MAX_MS)
/* How far a node's clock may be from the other nodes' before it warns, and before it stands aside
 * (coordinates nothing). Servers that run NTP are within milliseconds; the second leaves room for
 * one that is being started or has lost its servers for weeks, and is far below the minutes at
 * which ids of healthy clients would be refused. */
#define CLOCK_WARN_MS 500u
#define CLOCK_WRONG_MS 5000u
/* How far the stamp of a frame may lead a node's hybrid clock ahead of its wall clock. Two nodes
 * that are both not yet wrong may be twice the limit apart; a client follows the nodes. */
#define CLOCK_NODE_DRAG_MAX_MS (2 * CLOCK_WRONG_MS)
#define CLOCK_CLIENT_DRAG_MAX_MS 1000u

/* Members a message is fanned out to on write; above it a conversation is a channel. */
#define FANOUT_MEMBERS_DEFAULT 1024u
#define FANOUT_MEMBERS_MAX 8192u
/* The most that this may be set to: a group that becomes a channel is told so at once, with all
 * whom the last act brought. */
#define FANOUT_GROUP_MAX 7000u

/* Unread ids kept for one conversation of one user; above it the count is a lower bound. */
#define UNREAD_IDS_MAX 10000u
/* The same of a channel: what its followers' inboxes can tell, read once for each of them. */
#define RECENT_IDS_MAX 1000u
/* Channels of one user that the inbox has news of, and of which devices are told: a small read each
 * for an inbox, 300 bytes in a session. */
#define FOLLOWED_MAX 500u
/* The same of messages that mention the user. */
#define MENTION_IDS_MAX 200u
/* Conversations of a user whose place in the inbox is known without going through it: some first
 * pages. 32 bytes each. */
#define NEWEST_PLACES_MAX 128u
/* What a user has begun to write; with its sealing and a byte of flags (proto/change.h). */
#define DRAFT_MAX_BYTES (4u * KIB)
#define DRAFT_MARK_MAX_BYTES (1u + DRAFT_MAX_BYTES + SEAL_OVERHEAD_MAX_BYTES)
/* 16 bytes each, and as many ids of deleted messages and of those with a lifetime, must fit a row
 * of the inbox; such rows have a cap of their own. */
#define INBOX_ROW_MAX_BYTES (480u * KIB)

/* Of a profile or a conversation (base/details.h): a hundred of them fit a megabyte. */
#define AVATAR_MAX_BYTES 2048u
#define FIELDS_MAX 16u
#define FIELDS_MAX_BYTES 4096u
#define FIELDS_ENCODED_MAX_BYTES (FIELDS_MAX_BYTES + 2u * FIELDS_MAX)

/* Replicas of one partition over all data centres. Consistency arithmetic uses bytes and bitmaps.
 */
#define REPLICAS_MAX 16u
#define NODES_MAX 1024u
/* Names of nodes that have left and are not used again: the newest ones. A name that is forgotten
 * left so many changes of the ring ago that its old disk and process are gone, too. */
#define NODES_LEFT_MAX 256u
#define DATACENTERS_MAX 8u
#define RACKS_MAX 256u
#define TOKENS_PER_NODE_MAX 256u
#define NODE_NAME_MAX_BYTES 64u
/* The default one among them. What says who is in the ring names all of them, and is a register's
 * value. */
#define KEYSPACES_MAX 64u

#ifndef __cplusplus
_Static_assert(PAGE_MAX_BYTES + 64u * KIB <= FRAME_PAYLOAD_MAX_BYTES,
               "a full page and its envelope fit a frame");
_Static_assert(2u * (BODY_MAX_BYTES + 4u * KIB) + 1u * KIB <= ROW_PLAIN_MAX_BYTES,
               "the largest message and its edit fit a row");
_Static_assert(FANOUT_GROUP_MAX + WRITE_MAX_ROWS <= FANOUT_MEMBERS_MAX,
               "all of a new channel are told of it in one fan-out");
_Static_assert(FANOUT_MEMBERS_DEFAULT * 36u <= ROW_GROWTH_MAX_BYTES,
               "a reaction of each member, of a few bytes, fits a row");
_Static_assert((3u * UNREAD_IDS_MAX + MENTION_IDS_MAX) * 16u + DRAFT_MARK_MAX_BYTES + 1u * KIB <=
                   INBOX_ROW_MAX_BYTES,
               "three full sets of ids, mentions and a draft fit an inbox row");
_Static_assert(DOCUMENT_MAX_BYTES + 4u * KIB <= INBOX_ROW_MAX_BYTES,
               "a page has room for one row of that size beyond its limit");
_Static_assert(5u * DOCUMENT_MAX_BYTES / 2u <= FRAME_PAYLOAD_MAX_BYTES,
               "the ring fits a frame twice");
_Static_assert(INBOX_ROW_MAX_BYTES <= ROW_MAX_BYTES, "ROW_MAX_BYTES is of any row");
_Static_assert(ROW_MAX_BYTES + 4u * KIB <= PAGE_MAX_BYTES, "any one row fits a page");
_Static_assert(5u * WIDE_ROW_MAX_BYTES + 1u * KIB <= ROW_MAX_BYTES,
               "what five replicas took of a wide row fits a row");
_Static_assert(WIDE_PAGE_MAX_BYTES + ROW_MAX_BYTES + 32u * KIB <= FRAME_PAYLOAD_MAX_BYTES,
               "a page of wide rows and its envelope fit a frame");
#endif

#endif
