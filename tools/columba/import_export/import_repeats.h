/*
 * Stops an export from storing a conversation's messages a second time, whatever made them look
 * new. There are three signs:
 *
 *   1. Many lines that look new are like stored messages of their period that have no line.
 *   2. Most lines of some stretch repeat stored messages at the distance of two time zones.
 *      A short chat can move out of its own period that way.
 *   3. The lines are stored with day and month swapped.
 *
 * An export that fills gaps, or that is another part of the same period, shows none of them.
 */
#ifndef COLUMBA_TOOLS_IMPORT_REPEATS_H
#define COLUMBA_TOOLS_IMPORT_REPEATS_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* --overlap: what becomes of lines that look new, but are like stored messages. */
enum import_overlap { IMPORT_OVERLAP_ASK, IMPORT_OVERLAP_ADD, IMPORT_OVERLAP_SKIP };

/* For the log's current part, after import_align. Reports each conversation that needs the option,
 * and adds it to `*questions`. False: failed (reported). */
bool import_repeats_check(struct tool *tool, struct chat_log *log, enum import_overlap choice,
                          uint64_t *questions);
/* Before import_align: whether `stored` has the conversation's lines by sign 2 or 3. False: failed
 * (reported). */
bool import_repeats_find_shift(struct tool *tool, const struct chat_log *log,
                               const struct chat_conversation *conversation, const char *stored,
                               bool *out_is_shifted);

#endif
