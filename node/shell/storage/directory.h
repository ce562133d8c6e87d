/*
 * The data directory: whose it is, how often it was started, and which directories the other nodes
 * had.
 *
 *   lock       held (flock) as long as the process lives; holds its id, for people
 *   node.json  format; what ownership follows from; the start counter; the directory's own id; the
 *              start in which the store was last opened; the other nodes' directories, by host id;
 *              the ring, once the nodes have changed it (ring_record.h); the cluster format
 *              (node/upgrade/format_record.h); after a restore, "restored": {"at_ms", "from"}
 *              (lineage.h) and "unmet", the hosts that have yet to show that they were restored
 * too; "handed_over" once the node has left (topology/departure.h) progress.json how far it has
 * come, and the other nodes' directories (progress.h) ring.history what became of the ring, for
 * people (ring_history.h) corruption empty; dated when corrupt data was last found (corruption.h)
 *   restoring/ only while the data are being made out of a backup (restore.h)
 *   verified/  only while the store is checked: a snapshot of it (verify.h)
 *   backup/    … and while a backup is made (backup.h)
 *   store/     the storage engine's, with its own format version; holds a row with the directory's
 *              id and the start counter
 *
 * At first start the configuration decides; later it has to agree. The start counter is counted up
 * durably before it is given out: replica-local sequences begin with it. Store and node.json know
 * of each other, so that a store that was emptied, replaced or put back from an older copy is not
 * taken for what the cluster relies on, nor an older node.json.
 *
 * Another node's directory is remembered, durably, before that node is counted as a replica
 * (node/store/files/data_identity.h).
 */
#ifndef COLUMBA_NODE_SHELL_DIRECTORY_H
#define COLUMBA_NODE_SHELL_DIRECTORY_H

#include <jansson.h>
#include <stdint.h>

#include "node/shell/ring/cluster.h"
#include "node/shell/storage/ring_record.h"
#include "node/store/files/data_identity.h"
#include "node/store/engine/engine.h"
#include "ring/bootstrap.h"
#include "ring/upgrade.h"

#define DIRECTORY_RESTORING "restoring"
#define DIRECTORY_VERIFIED "verified"
#define DIRECTORY_BACKUP "backup"
#define DIRECTORY_PATH_BYTES 1200u
/* The start counter is the 24 high bits of replica-local sequences. */
#define DIRECTORY_STARTS_MAX ((UINT64_C(1) << 24) - 1)

struct directory {
    char path[DIRECTORY_PATH_BYTES];
    char store_path[DIRECTORY_PATH_BYTES];
    uint64_t start_count; /* 1 at the first start */
    struct data_identity identity;
    struct formats formats;
    bool is_admitted;   /* the other nodes have been asked about it */
    bool is_rebuilding; /* it lacks what the node had acknowledged (core_config.is_rebuilding) */
    bool is_unrestored; /* a restored node has rejected it for that reason */
    bool is_superseded; /* it was rejected as a predecessor's (ring/predecessor.h) */
    bool is_volatile;   /* nothing of its store outlives the process (engine: memory) */
    json_t *record;     /* node.json */
    int lock;           /* file descriptor; -1: none */
};

struct directory_options {
    const struct config *config;
    const struct cluster *cluster;
    bool accepts_loss; /* an empty directory takes the place of one that is lost … */
    bool rebuilds;     /* … and, as one that is old, is rebuilt from the other nodes */
    bool restores;     /* its data are to be made out of a backup */
    bool keeps_store;  /* that of the start before, in the same process, is still open */
    const struct ring_record *ring; /* the cluster's, if it is made of one; may be NULL */
};

/* Whether this release can run the directory, which need not exist. Writes nothing.
 * ERR_NEWER_FORMAT, ERR_OLDER_FORMAT, ERR_CORRUPT, ERR_IO: out_text (CONFIG_PROBLEM_BYTES) says
 * what to do. A corrupt store is left to corruption recovery. */
enum columba_error directory_format_check(const char *path, char *out_text);
/* ERR_IN_USE, ERR_NEWER_FORMAT, ERR_OLDER_FORMAT, ERR_CONFIGURATION (another node's, or other
 * ownership), ERR_CORRUPT, ERR_IO: out_text (CONFIG_PROBLEM_BYTES) says what to do. */
enum columba_error directory_open(struct directory *directory,
                                  const struct directory_options *options, char *out_text);
/* Locks and reads a stopped node's directory, whose formats may need raising. Counts no start.
 * ERR_NOT_FOUND: it holds no node's data. Other errors as of directory_open. */
enum columba_error directory_open_stopped(struct directory *directory,
                                          const struct directory_options *options, char *out_text);
/* A directory that is being restored has so many starts behind it: their sequences are in its
 * store. ERR_IO. */
enum columba_error directory_age(struct directory *directory, uint64_t start_count, char *out_text);
/* It was restored, with the whole cluster, to that moment, and is dated so. Takes `ancestors`.
 * ERR_IO, ERR_NO_MEMORY. */
enum columba_error directory_restored(struct directory *directory, const struct cluster *cluster,
                                      uint64_t moment_ms, json_t *ancestors, char *out_text);
/* Whether the host was to be restored with this node, but shows a directory of another date: an
 * empty one, or one from another backup. */
bool directory_misses_restore(const struct directory *directory, const struct id *host,
                              const struct data_identity *told);
/* Once the store is open, before anything is written to it: is it this directory's, and as new as
 * it was? ERR_CORRUPT, ERR_IO, …: out_text (CONFIG_PROBLEM_BYTES) says what to do. */
enum columba_error directory_store_check(struct directory *directory, struct engine *engine,
                                         char *out_text);
/* The other nodes know of no other directory of this node. ERR_IO. */
enum columba_error directory_admit(struct directory *directory, char *out_text);
/* It counts as made at that time. ERR_IO: for this start only. */
enum columba_error directory_date(struct directory *directory, uint64_t unix_ms, char *out_text);
/* It lacks something from now on, and then has everything again. ERR_IO. */
enum columba_error directory_rebuild(struct directory *directory, char *out_text);
enum columba_error directory_rebuilt(struct directory *directory, char *out_text);
/* The ring that the next start is to work by, or how far this one is with its own. ERR_IO. */
enum columba_error directory_ring_set(struct directory *directory, const struct ring_record *ring,
                                      char *out_text);
/* Durably, in node.json and in the store. ERR_IO, ERR_NO_MEMORY. */
enum columba_error directory_formats_set(struct directory *directory, const struct formats *formats,
                                         char *out_text);
/* What the directory knows about that member. The caller fills in `lacking`. */
struct bootstrap_witness directory_witness(const struct directory *directory,
                                           const struct topology *topology, uint16_t member);
/* What another node says of itself. FIRST and REPLACED: it is remembered now. ERR_IO: it could not
 * be. */
enum columba_error directory_meet(struct directory *directory, const struct id *host,
                                  const struct data_identity *told,
                                  const struct identity_witness *witness,
                                  enum identity_verdict *out_verdict);
/* [{"name", "host_id", "directory_id", "made_ms"}] of the other nodes whose directory is
 * remembered. */
json_t *directory_known(const struct directory *directory, const struct topology *topology);
/* The next directory that the host comes with is taken as its first. ERR_NOT_FOUND: none was
 * remembered; ERR_IO. */
enum columba_error directory_forget(struct directory *directory, const struct id *host);
void directory_close(struct directory *directory);

#endif
