/*
 * Which backups make up a cluster of one moment: those of all of its nodes under one label and of
 * one time (manifests_belong_together). One that lacks fewer nodes than a quorum can do without has
 * all the same whatever a quorum had acknowledged.
 */
#ifndef COLUMBA_NODE_SHELL_BACKUP_SET_H
#define COLUMBA_NODE_SHELL_BACKUP_SET_H

#include <jansson.h>
#include <stdint.h>

#include "base/error.h"

struct backup_set {
    json_t *members; /* [{"folder": path, "manifest": manifest}, …] */
    json_t *lacks;   /* names of nodes without this backup */
    json_t *newer;   /* label of a newer one that lacks too many of them; NULL: there is none */
    /* A keyspace with fewer replicas, for which it does lack too many; NULL: none. Only of one that
     * was asked for by its label or time. */
    json_t *short_keyspace;
    bool lacked_memory; /* to find that out: such a set is not given out */
};

/* `label` NULL: the newest that can be restored. ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NO_MEMORY:
 * out_text (MANIFEST_TEXT_BYTES) says why. Where there is one all the same it says which manifest
 * could not be read, or nothing. */
enum columba_error backup_set_find(const char *root, const char *label, struct backup_set *out_set,
                                   char *out_text);
/* Of each node the newest backup from before that moment; a member has "journals" too, the entries
 * of the files that roll it forward, in order, and "journals_format", the newest format in them.
 * Errors as above. */
enum columba_error backup_set_until(const char *root, uint64_t until_ms, struct backup_set *out_set,
                                    char *out_text);
/* Every backup, oldest first: [{"label", "taken_ms", "bytes", "nodes", "lacks", "restorable"}].
 * ERR_IO, ERR_NO_MEMORY; out_text as above. */
enum columba_error backup_sets_list(const char *root, json_t **out_backups, char *out_text);
void backup_set_clear(struct backup_set *set);

#endif
