/*
 * The check, before a node starts, that it can read the replica-local rows which earlier starts
 * left. The core reads these back in the background and cannot stop the node, so a row of an
 * unknown format there would be a delivery that silently never happens.
 *
 * Hints and users' logs may be too large to scan at a start. Their readers count or report an
 * unknown format themselves.
 *
 * After a crash under load the scan would take a quarter of the start. It is skipped if the
 * previous start passed it with the same formats, because only that process has written since:
 *
 *   LOCAL_META "checked" -> [start count u64]([table u8][format u8])*
 *
 * A release that does not know this marker still counts its start, which invalidates the marker.
 */
#ifndef COLUMBA_NODE_SHELL_LOCAL_FORMATS_H
#define COLUMBA_NODE_SHELL_LOCAL_FORMATS_H

#include <stddef.h>

#include "node/store/engine/engine.h"

/* ERR_NEWER_FORMAT: out_text names the table and both formats. Unreadable blocks are left to
 * corruption recovery, which meets them when the core reads. */
enum columba_error local_formats_check(struct engine *engine, uint64_t start_count, char *out_text,
                                       size_t size);

#endif
