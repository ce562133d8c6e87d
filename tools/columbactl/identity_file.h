/*
 * The files of a cluster's identities, all in one folder: cluster.key signs, cluster.identity is
 * whom to trust, NAME.KIND is one who was certified, and cluster.revoked says who counts no more.
 */
#ifndef COLUMBA_CLIENT_TOOLS_IDENTITY_FILE_H
#define COLUMBA_CLIENT_TOOLS_IDENTITY_FILE_H

#include <sys/types.h>

#include "cli/tool.h"
#include "trust/identity.h"

/* out_path: PATH_MAX. `folder` may be NULL: the one we are in. False: said. */
bool identity_file_path(struct tool *tool, const char *folder, const char *name, const char *kind,
                        char *out_path);
/* Every NAME.KIND in the folder, in their order, until `visit` returns false. False: it did, or the
 * folder cannot be read (said). */
typedef bool identity_file_visit(void *context, const char *path, enum certificate_kind kind,
                                 const char *name);
bool identity_file_each(struct tool *tool, const char *folder, identity_file_visit *visit,
                        void *context);
/* A file that is there is replaced in one step, or, without `replaces`, left: the old key may be in
 * use. A new file that others may not read is kept out of Git. False: said. */
bool identity_file_write_text(struct tool *tool, const char *path, const char *text, mode_t mode,
                              bool replaces);
/* The same of an identity. */
bool identity_file_write(struct tool *tool, const char *path, const char *comment,
                         const struct identity *identity, bool replaces);
/* The same of one who was certified; the comment follows. */
bool identity_file_write_somebody(struct tool *tool, const char *path, enum certificate_kind kind,
                                  const char *name, const struct identity *identity, bool replaces);
/* The cluster's own two. */
bool identity_file_write_cluster(struct tool *tool, const char *folder,
                                 const struct identity *cluster, bool replaces);

#endif
