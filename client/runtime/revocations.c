#include "client/runtime/revocations.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "trust/identity.h"

bool revocations_add(struct revoked_nodes **list, struct slice bytes)
{
    if (bytes.size == 0) {
        return true;
    }
    if (*list == NULL) {
        *list = calloc(1, sizeof(**list));
    }
    if (*list != NULL) {
        revoked_nodes_merge(*list, bytes);
    }
    return *list != NULL;
}

enum columba_error revocations_load(struct revoked_nodes **list, const char *identity_path,
                                    char *out_problem)
{
    char path[PATH_MAX + sizeof(REVOKED_FILE)]; /* the identity's path could be opened */
    struct revoked_nodes found = {.count = 0};
    revoked_path_beside(identity_path, path, sizeof(path));
    if (revoked_nodes_load(&found, path) != COLUMBA_OK) {
        (void)snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%.400s: %s", path, strerror(errno));
        return ERR_IO;
    }
    if (!revocations_add(list, revoked_nodes_bytes(&found))) {
        (void)snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
        return ERR_NO_MEMORY;
    }
    return COLUMBA_OK;
}

bool revocations_include(const struct revoked_nodes *list, const struct certificate *certificate)
{
    return list != NULL && revoked_nodes_include(list, certificate);
}
