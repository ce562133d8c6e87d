/*
 * Names the conversation of an IRC log that is one file of an archive:
 *
 *     kiln/2023/2023-12-30.log, kiln/2023/12/30.log     folders by year and month
 *     kiln.log, kiln.1.log.gz, kiln.2.log.gz            rotated files
 */
#ifndef COLUMBA_TOOLS_IMPORT_IRC_ARCHIVE_H
#define COLUMBA_TOOLS_IMPORT_IRC_ARCHIVE_H

#include "tools/import/chat_reading.h"

/* Corrects what chat_conversation_name gave the current file. False: its path has nothing but dates
 * (reported). */
bool irc_archive_name(struct chat_reading *reading, char *name);

#endif
