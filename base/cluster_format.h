/*
 * The cluster format: one number that says what nodes may write, on disk and to each other. A
 * release reads every format from CLUSTER_FORMAT_MIN to CLUSTER_FORMAT_MAX and writes only the one
 * that is active (ring/upgrade.h). docs/reference/formats.md says what each one brings.
 */
#ifndef COLUMBA_BASE_CLUSTER_FORMAT_H
#define COLUMBA_BASE_CLUSTER_FORMAT_H

#define CLUSTER_FORMAT_MIN 19u
#define CLUSTER_FORMAT_MAX 23u

/* Each format has a protocol version of its own, so a handshake that agrees on a version also
 * reports the active format. */
#define CLUSTER_FORMAT_PROTOCOL_OFFSET 2u
#define PROTOCOL_OF_FORMAT(format) ((format)-CLUSTER_FORMAT_PROTOCOL_OFFSET)
#define FORMAT_OF_PROTOCOL(protocol) ((protocol) + CLUSTER_FORMAT_PROTOCOL_OFFSET)

/* The format from which a node may use each feature. */

/* Host names and address updates. Clients need this format's protocol for them. */
#define HOST_NAMES_SINCE 20U
#define RECORDS_SINCE 20U

/* Profiles, conversation details, threads, bans and suspension. */
#define PROFILES_SINCE 21U
/* Writes name a level of the disk reserve. */
#define RESERVE_SINCE 21U
/* Every node knows a moved message from an id conflict. */
#define SEND_MOVES_SINCE 21U

/* Clients accept a new ring on an open connection. */
#define CARRYOVER_SINCE 22U
#define CHECKPOINT_SINCE 22U
#define ENCRYPTION_SINCE 22U
#define ERASURE_QUEUE_SINCE 22U
/* ACTIVITY and LAST_SEEN, and the rare writes of a device's row. */
#define IDLE_SESSIONS_SINCE 22U
#define READ_BATCH_SINCE 22U
#define READ_NO_WAIT_SINCE 22U
/* The change stream has parts and marks imports. */
#define RECORD_PARTS_SINCE 22U
/* Nodes of earlier formats report no doubts. */
#define SCRUB_SINCE 22U
/* A drop can uncover deleted rows for a while. Older releases would restore those from a backup. */
#define TABLE_DROPS_SINCE 22U
#define TELL_BLOCK_CHECK_SINCE 22U

/* Nodes accept a repeated HELLO. */
#define CARRYOVER_PEERS_SINCE 23U
/* Until then, an older release may run on the store, and write rows without notes. */
#define ERASE_NOTES_SINCE 23U
/* Hints say that they are hints. */
#define INGEST_SINCE 23U
#define PURGE_SINCE 23U
/* Requests about whole tables, partitions' names, and batches of rows. */
#define TABLES_SINCE 23U
/* A crash relies on the ring of recent writes. Earlier peers forget a full disk. */
#define WRITE_RING_SINCE 23U

#endif
