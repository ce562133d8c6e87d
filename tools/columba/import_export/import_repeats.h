/*
 * Stops an export from storing a conversation's messages a second time, whatever made them look
 * new. There are two signs:
 *
 *   1. Lines look new at many times within the stored period, and many stored messages there have
 *      no line.
 *   2. Most lines of some stretch repeat stored messages at the distance of two time zones.
 *      A short chat can move out of its own period that way.
 *
 * An export that only fills gaps shows neither sign.
 */
#ifndef COLUMBA_TOOLS_IMPORT_REPEATS_H
#define COLUMBA_TOOLS_IMPORT_REPEATS_H

#include "tools/common/tool.h"
#include "tools/import/chat_log.h"

/* --overlap: what becomes of lines that look new within the stored period. */
enum import_overlap { IMPORT_OVERLAP_ASK, IMPORT_OVERLAP_ADD, IMPORT_OVERLAP_SKIP };

/* For the log's current part, after import_align. Reports each conversation that needs the option,
 * and adds it to `*questions`. False: failed (reported). */
bool import_repeats_check(struct tool *tool, struct chat_log *log, enum import_overlap choice,
                          uint64_t *questions);

#endif
