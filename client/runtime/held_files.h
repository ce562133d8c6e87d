/*
 * The files that a client keeps locked: its stores and key files. iOS ends a suspended application
 * that holds a lock in a shared container, so a suspended client gives them all up. Another process
 * may then use them, and nothing that was read from them before is trusted afterwards.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_HELD_FILES_H
#define COLUMBA_CLIENT_RUNTIME_HELD_FILES_H

#include "client/runtime/library.h"

#define RELEASED_TEXT "the client is suspended: resume it first"

struct held_file {
    struct list link; /* in client->held_files; a store comes after its key file */
    bool is_released;
    void (*release)(struct held_file *file);
    /* False: it is still released. */
    bool (*take)(struct held_file *file, struct columba_error_info *out_error);
    /* Ties the file to a cluster's key. WRONG_CLUSTER: it belongs to another one. */
    bool (*bind)(struct held_file *file, struct slice cluster,
                 struct columba_error_info *out_error);
};

/* Both do nothing the second time. Call them outside a dispatch, or from a callback of the
 * application. */
void held_files_release(struct columba_client *client);
/* False: all are still released. IN_USE means that another process has one of them. */
bool held_files_take(struct columba_client *client, struct columba_error_info *out_error);
bool held_files_are_released(const struct columba_client *client);
/* For files that were opened before a gateway named the cluster. */
bool held_files_bind(struct columba_client *client, struct slice cluster,
                     struct columba_error_info *out_error);

#endif
