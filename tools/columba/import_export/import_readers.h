/*
 * Who will be able to read each imported conversation: the list that --dry-run prints, and the
 * check that keeps a chat out of another one that only has the same name.
 */
#ifndef COLUMBA_TOOLS_IMPORT_READERS_H
#define COLUMBA_TOOLS_IMPORT_READERS_H

#include "tools/common/tool.h"
#include "tools/import/chat_log.h"
#include "tools/import/disk_table.h"

/* The list is on disk, because it follows the totals and can be as long as the input. All of these
 * return false after a reported failure. */
bool import_readers_add(struct tool *tool, struct disk_table *list,
                        const struct chat_conversation *conversation);
/* As lines of text, or as the items of a JSON array. */
bool import_readers_print(struct tool *tool, struct disk_table *list);
/* Whether the stored conversation has exactly the members of this one. */
bool import_readers_compare(struct tool *tool, const struct chat_conversation *conversation,
                            const char *stored, bool *out_are_equal);
/* After chat_align. A stored conversation with a guessed name must have one of the file's messages,
 * or exactly its members. */
bool import_readers_check(struct tool *tool, const struct chat_conversation *conversation);
/* An import removes nobody, so none of `names` (from --not-member; ends with NULL, or is NULL) may
 * be a member of the stored conversation. After chat_align. */
bool import_readers_exclude(struct tool *tool, const struct chat_conversation *conversation,
                            char *const *names);

#endif
