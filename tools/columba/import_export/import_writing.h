/*
 * Writes a chat log. For each of its parts (chat_log.h), these steps follow each other, each with
 * many calls in flight:
 *   1. every conversation with its senders as members, made at the time of its first message;
 *      one that was not there gets the kind, title and rule of history that the file says
 *   2. which conversations are channels, and which are set otherwise than the file says
 *   3. the messages with their files (import_files.h), then those columns that a table's rows
 *      have (chat_columns.h)
 *   4. the members' inbox rows: newest message and read position; then what a table leaves
 *      unread (import_states.h)
 * The users' profiles follow the last part (import_profiles.h).
 *
 * Each step may be repeated without an effect, so an import that broke off is simply run again;
 * it then sends only the messages that the comparison did not find.
 * What one conversation is refused for is said, and the rest goes on; what is wrong with the
 * cluster itself ends the import.
 */
#ifndef COLUMBA_TOOLS_IMPORT_WRITING_H
#define COLUMBA_TOOLS_IMPORT_WRITING_H

#include "tools/columba/import_export/import_plan.h"

/* After import_plan_check. Prints the report. */
enum tool_exit import_write(struct import_plan *plan);

#endif
