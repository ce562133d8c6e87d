/*
 * The cluster format: one number that says what nodes may write, on disk and to each other. A node
 * writes only the format that is active (ring/upgrade.h). docs/reference/formats.md lists them.
 */
#ifndef COLUMBA_BASE_CLUSTER_FORMAT_H
#define COLUMBA_BASE_CLUSTER_FORMAT_H

/* The oldest format of a store or backup that can be raised (node/upgrade/raise.h). */
#define STORED_FORMAT_MIN 19u

/* Running nodes and clients speak only these: the last release's format, and this release's. */
#define CLUSTER_FORMAT_MIN 23u
#define CLUSTER_FORMAT_MAX 24u

/* Each format has a protocol version of its own, so a handshake that agrees on a version also
 * reports the active format. */
#define CLUSTER_FORMAT_PROTOCOL_OFFSET 2u
#define PROTOCOL_OF_FORMAT(format) ((format)-CLUSTER_FORMAT_PROTOCOL_OFFSET)
#define FORMAT_OF_PROTOCOL(protocol) ((protocol) + CLUSTER_FORMAT_PROTOCOL_OFFSET)

/* A feature that needs CLUSTER_FORMAT_MAX gets a gate here, named FEATURE_SINCE. The gate is
 * deleted when CLUSTER_FORMAT_MIN reaches it, which tests/tidy/gates checks. */
#define EARLIER_EDITS_SINCE 24u
#define DELETED_MENTIONS_SINCE 24u

/* An identity that names no keyspace opens only the default one. Older nodes admit it everywhere,
 * and reject one for all keyspaces, so identities are replaced between upgrade and finalization. */
#define DEFAULT_SCOPE_SINCE 24u
/* The ring document says when a keyspace that may have had a predecessor was created. */
#define KEYSPACE_CREATED_SINCE 24u
/* Each node seals its gossip with a key of its own. */
#define GOSSIP_KEYS_SINCE 24u
/* A conversation's row says which call created it. */
#define CREATION_ID_SINCE 24u
/* No node writes to the hidden ledger any more (node/shell/backup/erasure_ledger.h). */
#define VISIBLE_LEDGER_SINCE 24u
/* Every coordinator recognises a repeated conditional write by its id. */
#define CHANGE_ID_SINCE 24u
/* A message's row says who set each of its application columns. */
#define COLUMN_SETTERS_SINCE 24u
/* Erasing a user gives their direct conversations literal names (base/id.h). */
#define LITERAL_NAMES_SINCE 24u
/* No release that stores rows without noting them (machine/rows/row_watch.h) can open the store. */
#define ROW_WATCH_SINCE 24u
/* A range deletion is a COVER row, GREATEST cells have timestamps, and replicas remember runs of
 * dead rows. */
#define COVERS_SINCE 24u

#endif
