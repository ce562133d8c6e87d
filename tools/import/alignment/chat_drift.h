/*
 * Two WhatsApp exports of one chat may write a message differently: a second apart, with a number
 * or a name in a mention, with or without the caption of an omitted file. Such a line takes the
 * time of its stored twin, and counts that twin's text as its own. chat_places.h then finds it.
 *
 * Each stored message is the twin of at most one line, so a message that was sent twice stays two.
 */
#ifndef COLUMBA_TOOLS_IMPORT_CHAT_DRIFT_H
#define COLUMBA_TOOLS_IMPORT_CHAT_DRIFT_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* Adds the number of lines that it has corrected to `*corrected`. False: failed (reported). */
bool chat_drift_correct(const struct chat_log *log, struct tool *tool,
                        struct chat_conversation *conversation, size_t *corrected);

#endif
