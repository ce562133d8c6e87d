#include "node/shell/topology/departure.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "node/shell/backup/snapshots.h"
#include "node/shell/os/path.h"
#include "node/shell/os/tree.h"
#include "node/shell/storage/node_file.h"

static const char handed_over[] = "handed_over";
/* The store is last: while it exists, the deletion is repeated. */
static const char *const copies[] = {SNAPSHOTS_FOLDER, DIRECTORY_VERIFIED, DIRECTORY_BACKUP,
                                     "mended", "store"};

bool departure_note(struct node *node)
{
    const struct topology_node *self = &node->topology->nodes[node->self];
    const bool has_handed_over = self->state == MEMBER_PARTING && !self->is_gone;
    return !node->ring.keeper.is_out || !has_handed_over ||
           json_object_set_new(node->directory.record, handed_over, json_true()) == 0;
}

/* A node.json that cannot be read is reported by the start that follows. */
static bool is_recorded(const char *directory)
{
    char why[NODE_FILE_TEXT_BYTES];
    json_t *record = nullptr;
    const bool is_read = node_file_read(directory, &record, why) == COLUMBA_OK;
    const bool is_set = is_read && json_is_true(json_object_get(record, handed_over));
    json_decref(record);
    return is_set;
}

bool departure_finish(const char *directory, struct log *log)
{
    char path[PATH_MAX];
    path_print(path, "%s/store", directory);
    if (access(path, F_OK) != 0 || !is_recorded(directory)) {
        return true;
    }
    for (size_t i = 0; i < sizeof(copies) / sizeof(*copies); i++) {
        path_print(path, "%s/%s", directory, copies[i]);
        if (!tree_remove(path)) {
            log_error(log, "ring",
                      "cannot delete %s: %s. Delete it, because no erasure reaches it any more",
                      path, strerror(errno));
            return false;
        }
    }
    log_info(log, "ring",
             "this node has handed over its data, and has deleted its store and snapshots");
    return true;
}
