/*
 * Stores the files that an export's messages bring along (tools/import/chat_media.h).
 *
 *   file uploaded -> message imported with its URL -> file tied to the message
 *
 * An import that stops after the first step leaves a file that nothing refers to, which a sweep
 * removes. After the second, the next import finds the stored URL and repeats the third.
 */
#ifndef COLUMBA_TOOLS_IMPORT_FILES_H
#define COLUMBA_TOOLS_IMPORT_FILES_H

#include "cli/tool.h"
#include "tools/common/flight.h"
#include "tools/import/chat_log.h"

struct import_files {
    struct tool *tool;
    struct chat_log *log;
    struct flight flight;
    uint64_t uploaded;
    bool has_failed; /* reported */
};

void import_files_init(struct import_files *files, struct tool *tool, struct chat_log *log);
/* Whether the message has a file that is still to be uploaded. */
bool import_file_is_due(const struct chat_message *message);
/* Whether its media URL names a file of Columba's, which this import need not have uploaded. */
bool import_file_is_stored(const struct chat_message *message);
/* Uploads the due files of these messages, and sets their media URLs. False: failed (reported). */
bool import_files_upload(struct import_files *files, const struct chat_conversation *conversation,
                         struct chat_message *messages, size_t count);
/* Starts to tie the files of these stored messages. The flight says when that is finished. */
void import_files_tie(struct import_files *files, const struct chat_conversation *conversation,
                      const struct chat_message *messages, size_t count);

#endif
