/* Lists backups, and says what nodes that have left the ring mean for them. */
#ifndef COLUMBA_NODE_SHELL_ADMIN_BACKUPS_H
#define COLUMBA_NODE_SHELL_ADMIN_BACKUPS_H

#include "node/shell/report/admin_call.h"

struct topology;

/* Responds once a pool thread has read the manifests below `root`. */
void backups_list(const struct call *call, const char *root);
/* Adds "departed": [name, …] to each backup with parts by nodes that are not in the ring. */
void backups_departed_mark(const json_t *backups, const struct topology *topology);

#endif
