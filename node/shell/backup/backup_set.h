/*
 * Which backups make up a cluster of one moment: those of all of its nodes under one label and of
 * one time (manifests_belong_together). One that lacks nodes, but has a quorum of every range, has
 * all the same whatever a quorum had acknowledged.
 */
#ifndef COLUMBA_NODE_SHELL_BACKUP_SET_H
#define COLUMBA_NODE_SHELL_BACKUP_SET_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"
#include "node/shell/backup/destination.h"

struct backup_set {
    json_t *members; /* [{"folder": path, "manifest": its summary (manifest.h)}, …] */
    json_t *lacks;   /* names of nodes without this backup */
    json_t *newer;   /* label of a newer one that lacks too many of them; NULL: there is none */
    /* A keyspace with fewer replicas, for which it does lack too many; NULL: none. Only of one that
     * was asked for by its label or time. */
    json_t *short_keyspace;
    bool has_quorums;   /* of the default keyspace */
    bool spans_rings;   /* its parts and journals are not all of one version of the ring */
    bool lacked_memory; /* to find that out: such a set is not given out */
};

/* Every node's part of every backup, like `members`, by node and then by time. NULL: the root
 * cannot be read. out_text (MANIFEST_TEXT_BYTES) says what could not be read, or nothing. */
json_t *backup_parts_list(struct s3 *s3, const char *root, char *out_text);
/* Then it has no manifests, but a listing that grows with every erasure. `name` is the folder's. */
bool backup_folder_is_ledger(struct s3 *s3, const char *folder, const char *name);
/* Whether the folder's name is not in the ring of this node.json, and that node is the one that
 * verifies and prunes the folder. */
bool backup_folder_is_left_to(const json_t *record, const char *folder);
/* The newest restorable backup among such parts; without members if there is none. */
struct backup_set backup_set_newest(const json_t *parts);
/* Counts a member as missing. False: the others are no quorum. */
bool backup_set_drop(struct backup_set *set, size_t index);

/* `label` NULL: the newest that can be restored. ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NO_MEMORY:
 * out_text (MANIFEST_TEXT_BYTES) says why. Where there is one all the same it says which manifest
 * could not be read, or nothing. */
enum columba_error backup_set_find(struct s3 *s3, const char *root, const char *label,
                                   struct backup_set *out_set, char *out_text);
/* Of each node the newest backup from before that moment; a member has "journals" too, the entries
 * of the files that roll it forward, in order, and "journals_format", the newest format in them.
 * Errors as above. */
enum columba_error backup_set_until(struct s3 *s3, const char *root, uint64_t until_ms,
                                    struct backup_set *out_set, char *out_text);
/* Every backup, oldest first: [{"label", "taken_ms", "bytes", "nodes", "lacks", "restorable"}].
 * ERR_IO, ERR_NO_MEMORY; out_text as above. */
enum columba_error backup_sets_list(struct s3 *s3, const char *root, json_t **out_backups,
                                    char *out_text);
void backup_set_clear(struct backup_set *set);

#endif
