/*
 * Raising: how data of a format below CLUSTER_FORMAT_MIN gets a format that a node can run.
 *
 * Every format since STORED_FORMAT_MIN only adds tables, columns and fields, so no row is
 * rewritten. Only the numbers in node.json and in the store's FORMAT file change. The readers of
 * old values that this relies on are listed in docs/reference/formats.md.
 *
 * Nodes adopt the highest format that they hear of, and cannot go back. A node of this release
 * would therefore finalize an older cluster that is still running, and lock out its oldest nodes.
 * So a data directory is raised only on request, and only while no peer answers in an older format.
 * A node with a new or restored directory makes the same check before it listens or gossips.
 */
#ifndef COLUMBA_NODE_UPGRADE_RAISE_H
#define COLUMBA_NODE_UPGRADE_RAISE_H

#include <stddef.h>

#include "base/error.h"
#include "ring/upgrade.h"

/* A handshake that offers every version from this one on makes a peer of any release respond with
 * its active format, and does not change that format. */
constexpr uint32_t RAISE_PROBE_PROTOCOL = PROTOCOL_OF_FORMAT(STORED_FORMAT_MIN);

/* The formats after raising. Those that a node can run stay as they are. */
struct formats raise_formats(struct formats formats);
/* The formats of a cluster that is restored from a backup of that format. */
struct formats raise_backup(uint16_t format);

/* Whether a node can run a directory. ERR_OLDER_FORMAT: out_text says how to raise it. */
enum columba_error raise_directory_check(const struct formats *formats, char *out_text,
                                         size_t size);
/* Whether a node may run beside the peer that chose this version in response to a probe.
 * ERR_OLDER_FORMAT: out_text says what to do. */
enum columba_error raise_peer_check(uint32_t protocol, char *out_text, size_t size);

#endif
