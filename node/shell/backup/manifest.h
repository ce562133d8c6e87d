/*
 * A backup's manifest: whose data it is, of when, and the hash of every file.
 *
 *   ROOT/NODE/LABEL.json       manifests, one for each backup of the node
 *   ROOT/NODE/files/HASH       what they name, by the BLAKE2b-256 of its bytes, in hexadecimal
 *   ROOT/NODE/.summaries       a cache, so that no other node reads the manifests (summary_cache.h)
 *   ROOT/NODE/.findings        of the last share of a verification (backup.h)
 *   ROOT/.verified             the result of the last verification (backup.h)
 *
 *   {"format": 3, "label": text, "taken_ms": n, "software": text, "data_format": n,
 *    "store": text,             whose numbers of tables and writes these are
 *    "log_end": n,              its newest write at taken_ms; the files have that one, …
 *    "closed_ms": n,            … and nothing that was committed after this time
 *    "journal_after": n,        if a journal is among the files: it has the writes behind this one
 *    "record": what node.json said (cluster, node, ring, directory),
 *    "files": [{"name": "000012.sst", "bytes": n, "hash": hex}, …],
 *    "keys": {key: bytes, …},   the data keys that they are encrypted under (key_use.h)
 *    "cluster_key": hex,        the cluster's first public key; optional, like the next four
 *    "subfolder": path,         of ROOT below backup_directory, which has the ledger
 *    "ledger": id,              that ledger's (ledger.h)
 *    "ledger_home": {…},        where that ledger is (ledger_home_describe)
 *    "versions": {hash: text},  of the stored files when they were known to be sound
 * (destination.h) "hash": hex}               of all the rest, written as manifest_write writes it
 *
 * A file that two backups share is there once. A manifest is written when all of its files are on
 * the disk, and gets its name last, so whatever has a name is whole.
 */
#ifndef COLUMBA_NODE_SHELL_MANIFEST_H
#define COLUMBA_NODE_SHELL_MANIFEST_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "node/shell/backup/destination.h"

#define MANIFEST_FORMAT 3u
#define MANIFEST_TEXT_BYTES 512u
/* Between the nodes' parts of one backup. They are told one after the other, `columbactl` waits ten
 * minutes for one that does not answer, and clocks differ. */
#define BACKUP_SPREAD_MAX_MS (30 * 60 * 1000)

/* Adds the hash, and writes it durably. ERR_IO, …: out_text (MANIFEST_TEXT_BYTES) says why. */
enum columba_error manifest_write(struct s3 *s3, const char *folder, json_t *manifest,
                                  char *out_text);
/* The caller lets it go. ERR_CORRUPT: it was altered; ERR_NEWER_FORMAT, ERR_OLDER_FORMAT,
 * ERR_NO_MEMORY. */
enum columba_error manifest_read(struct s3 *s3, const char *folder, const char *file,
                                 json_t **out_manifest, char *out_text);

/*
 * A summary of each readable manifest in a node's folder, the newest last; NULL: no memory. A
 * manifest takes about 600 bytes of memory for each table, so only one is held at a time. Its
 * summary lacks "files" and "versions", and has instead:
 *
 *   "name"      of the manifest's own file
 *   "bytes"     of all its files
 *   "journal"   the journal's entry, or null
 *   "stored"    the size and version of the manifest's file
 *
 * `named` collects their files, as {hash: bytes, …}. Without it, a manifest is read only if the
 * cache lacks its size and version. `wrong` is called for each unreadable manifest, and for a
 * folder that exists but cannot be read. Either may be NULL.
 */
json_t *manifest_summaries(struct s3 *s3, const char *folder, json_t *named,
                           void (*wrong)(void *context, const char *text), void *context);
/* Replaces the folder's cache, if it can. */
void manifest_summaries_save(struct s3 *s3, const char *folder, const json_t *summaries);
/* Reads the manifest of a summary again. ERR_NOT_FOUND: it was removed or replaced since; other
 * errors as of manifest_read. */
enum columba_error manifest_reload(struct s3 *s3, const char *folder, const json_t *summary,
                                   json_t **out_manifest, char *out_text);

/* Its entry among "files", or NULL. */
json_t *manifest_file(const json_t *manifest, const char *name);
/* 0: it has no such number. */
uint64_t manifest_number(const json_t *manifest, const char *key);

/* Whether they are parts of one backup. The label does not say it alone: it may have been used
 * again, where a node was down the first time or has let the first one go. Of either only "label"
 * and "taken_ms" are looked at. */
bool manifests_belong_together(const json_t *one, const json_t *other);

#endif
