/*
 * Accounts for every file of a folder or archive: it is a log, a message names it, or it is
 * reported.
 *
 * Anybody in a chat can send a file that looks like a log, and its senders would become members.
 * Attachments are therefore taken out of the input before its format is detected:
 *
 *   Telegram  whatever lies in a folder "files" of an export
 *   WhatsApp  whatever a message in the same folder names
 *
 * A WhatsApp marker can be typed, so the log that it names may be another chat that only lies in
 * the same folder. Such a log is neither read nor uploaded, and its own files stay protected.
 */
#ifndef COLUMBA_TOOLS_IMPORT_CHAT_INVENTORY_H
#define COLUMBA_TOOLS_IMPORT_CHAT_INVENTORY_H

#include "tools/import/chat_reading.h"
#include "tools/import/input.h"

/* Whether the file's content is in the format of this name. */
typedef bool (*chat_format_test)(struct chat_reading *reading, const struct input_file *file,
                                 const char *format);

/* Removes the attachments from input->files. False: failed (reported). */
bool chat_attachments_exclude(struct chat_reading *reading, struct input *input,
                              chat_format_test is_in_format);
/* Reports the files that are neither in input->files nor named by a message that was read. */
void chat_unused_files_report(struct chat_reading *reading);

#endif
