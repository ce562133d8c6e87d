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

#endif
