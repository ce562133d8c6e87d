/* Opens one node's part of a backup as a store, rolled forward if a time was given. */
#ifndef COLUMBA_NODE_SHELL_RESTORE_SOURCE_H
#define COLUMBA_NODE_SHELL_RESTORE_SOURCE_H

#include "node/shell/backup/part_tables.h"
#include "node/shell/restore/restore.h"
#include "node/store/engine/engine.h"

/* Set the first five fields. It must not move while it is open. */
struct restore_source {
    const struct restore_options *options;
    struct s3 *s3;
    struct read_ahead *reader;
    const json_t *member; /* of a backup_set */
    char *text;           /* CONFIG_PROBLEM_BYTES: why it failed */
    bool is_damaged; /* the failure is this part's alone, so other replicas may make up for it */
    struct part_tables tables;
    struct engine *engine;
};

/* About how much memory the open part takes. */
uint64_t restore_source_memory_bytes(const json_t *member);
/* Creates the folder `store`, which the caller removes. After a failure nothing is left open. */
enum columba_error restore_source_open(struct restore_source *source, const char *store);
/* Fails if a scan has met a table that cannot be fetched, or that differs from its hash. */
enum columba_error restore_source_check(struct restore_source *source);
void restore_source_close(struct restore_source *source);

#endif
