/* Opens one node's part of a backup as a store: fetched, checked and rolled forward. */
#ifndef COLUMBA_NODE_SHELL_RESTORE_SOURCE_H
#define COLUMBA_NODE_SHELL_RESTORE_SOURCE_H

#include "node/shell/backup/destination.h"
#include "node/shell/backup/restore.h"
#include "node/store/engine/engine.h"

struct restore_source {
    const struct restore_options *options;
    struct s3 *s3;
    char *text;      /* CONFIG_PROBLEM_BYTES: why it failed */
    bool is_damaged; /* the failure is this part's alone, so other replicas may make up for it */
};

/* `member` is of a backup_set. Creates the folder `store`, which the caller removes. */
enum columba_error restore_source_open(struct restore_source *source, const json_t *member,
                                       const char *store, struct engine **out_engine);

#endif
