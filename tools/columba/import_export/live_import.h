/*
 * import --live: a chat log as it may have happened. Every user of the log has a device that
 * listens (live_devices.h) and now and then reads; the messages are sent one after the other, as
 * the file has them, with new ids. At the end everything is held against what was sent:
 *
 *   - each device was told of exactly the messages of its conversations, each once in a session;
 *   - each user's unread messages are those of others above what they have read.
 *
 * A test of a cluster with real input, for conversations that are not there yet. What breaks
 * meanwhile (nodes that are killed, paused, started anew) must not be seen in the outcome.
 */
#ifndef COLUMBA_CLIENT_TOOLS_LIVE_IMPORT_H
#define COLUMBA_CLIENT_TOOLS_LIVE_IMPORT_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

struct live_options {
    uint64_t rate_per_s;  /* 0: as fast as the nodes take them */
    uint64_t devices_max; /* so many users have one, from all over the log; 0: all */
    bool admits_senders;  /* as members, even if the log or the cluster says that they are none */
};

/* Prints {"messages", "conversations", "devices", "events", "departures", "seconds", "again",
 * "repeated", "missing", "extra", "unread_wrong"}; the last four have to be 0. */
enum tool_exit live_import(struct tool *tool, struct chat_log *log,
                           const struct live_options *options);

#endif
