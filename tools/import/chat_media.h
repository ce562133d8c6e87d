/*
 * Decides which file of the export a message brings along, and reports those that stay behind.
 *
 * Only Telegram's and WhatsApp's exports hold files. A table's media URL is never read as a path,
 * because nothing says that its senders could not choose it.
 */
#ifndef COLUMBA_TOOLS_IMPORT_CHAT_MEDIA_H
#define COLUMBA_TOOLS_IMPORT_CHAT_MEDIA_H

#include "tools/import/chat_reading.h"

/* Notes that a message names this file, so that it is not reported as unused too. */
void chat_media_account(const struct chat_reading *reading, const char *path);
/* Sets message->file from its media_url. False: no memory (reported). */
bool chat_media_find(struct chat_reading *reading, enum chat_media media,
                     struct chat_message *message);

#endif
