/*
 * The check, before a node starts, that it can read the replica-local rows which earlier starts
 * left. The core reads these back in the background and cannot stop the node, so a row of an
 * unknown format there would be a delivery that silently never happens.
 *
 * Hints and users' logs may be too large to scan at a start. Their readers count or report an
 * unknown format themselves.
 */
#ifndef COLUMBA_NODE_SHELL_LOCAL_FORMATS_H
#define COLUMBA_NODE_SHELL_LOCAL_FORMATS_H

#include <stddef.h>

#include "node/store/engine/engine.h"

/* ERR_NEWER_FORMAT: out_text names the table and both formats. Unreadable blocks are left to
 * corruption recovery, which meets them when the core reads. */
enum columba_error local_formats_check(struct engine *engine, char *out_text, size_t size);

#endif
