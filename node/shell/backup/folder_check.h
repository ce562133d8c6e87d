/*
 * Verifies one node's folder of a destination. It reads the files in the order of their hashes, and
 * keeps its progress and its result in one object, the findings:
 *
 *   {"manifests": {hash: n},   those that existed at the start, and how many of their files are bad
 *    "problems": [text, …],    about other manifests
 *    "damaged": {hash: text},  what is wrong with a file
 *    "missing": {hash: true},  these count as damaged unless retention has removed them
 *    "after": hash,            the last file that was read
 *    "files": n, "bytes": n, "complete": bool}
 *
 * A later backup is not among the manifests, because a resumed check may have passed its files.
 */
#ifndef COLUMBA_NODE_SHELL_FOLDER_CHECK_H
#define COLUMBA_NODE_SHELL_FOLDER_CHECK_H

#include "node/shell/backup/backup.h"

struct folder_check {
    struct s3 *s3;
    const struct backup_watch *watch;
    json_t *draft; /* contains the findings; passed to the watch after each file */
    /* Of all folders so far. */
    struct backup_result result;
    uint64_t done;
};

/* NULL: no memory. */
json_t *findings_create(void);
bool findings_are_valid(json_t *findings);
/* Continues the findings until they are complete, and then reports what is wrong to the watch.
 * Gives the summaries of the folder's manifests. ERR_CANCELLED, ERR_NO_MEMORY; ERR_IO: S3 has
 * failed. */
enum columba_error folder_check_run(struct folder_check *check, const char *folder,
                                    json_t *findings, json_t **out_summaries);

#endif
