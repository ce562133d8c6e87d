/*
 * Corrects what an earlier release has stored wrongly from the same lines:
 *
 *   text    Slack's, without its bare angle brackets. It is edited.
 *   event   a notice or status line that is stored as a message. It is deleted, and its sender is
 *           removed unless something else shows that they are a member.
 *   place   a message in a conversation that is named after a year, a rotated file or a garbled
 *           folder. It is stored under the right name, and then deleted there. A conversation
 *           that has no message left loses its members.
 *
 * Deleting cannot be undone, so the last two stop the import until --misread decides. Evidence is
 * deleted last, so a correction that broke off is completed by the next run.
 */
#ifndef COLUMBA_TOOLS_IMPORT_MISREADS_H
#define COLUMBA_TOOLS_IMPORT_MISREADS_H

#include "tools/common/flight.h"
#include "tools/common/tool.h"
#include "tools/import/chat_log.h"

struct import_misreads {
    struct tool *tool;
    struct chat_log *log;
    struct flight *flight;
    /* Of the current conversation, across its parts: */
    size_t texts;
    size_t events;
    const char *changed; /* a former conversation in which a move would undo something */
};

/* All of these are for each part of a conversation, after import_align. They return false after a
 * reported failure. */

/* After the last part, it has added its reasons to stop to `*questions`. */
bool import_misreads_check(struct import_misreads *misreads,
                           const struct chat_conversation *conversation, uint64_t *questions);
/* Before the messages are written, which the removed members must not read. */
bool import_misreads_correct(const struct import_misreads *misreads,
                             const struct chat_conversation *conversation);
/* Once the messages are stored. */
bool import_misreads_vacate(const struct import_misreads *misreads,
                            const struct chat_conversation *conversation);

/* After the check: the members whom a correction removes, as keys. May be NULL. */
json_t *import_misreads_leavers(const struct chat_log *log, const char *conversation);
/* Whether the stored message is an event that the conversation's log has as no message. */
bool import_misreads_is_event(const struct chat_log *log,
                              const struct chat_conversation *conversation,
                              const struct columba_message *stored);

#endif
