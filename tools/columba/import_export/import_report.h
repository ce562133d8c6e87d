/*
 * What an import prints at its end: {"messages", "conversations", "members", "bad_lines", "failed",
 * "differing"}, and "names" of the first conversations where they were made of another program's
 * file; "files", "profiles" and "unused_files" where there were any.
 *
 * A dry run adds "dry_run", "names", "compared" if it has read the cluster, and "readers":
 * [{"conversation", "members", "other_senders", and "former_members" where there are any}].
 */
#ifndef COLUMBA_TOOLS_IMPORT_REPORT_H
#define COLUMBA_TOOLS_IMPORT_REPORT_H

#include "tools/columba/import_export/import_access.h"
#include "tools/import/disk_table.h"

/* Conversations that the report names; the rest is counted. */
#define IMPORT_NAMES_SHOWN 20U

struct import_report {
    struct tool *tool;
    const struct chat_log *log;
    bool is_dry;
    bool is_compared; /* with the cluster */
    bool tells_names;
    uint64_t messages;
    uint64_t stored;    /* before this run */
    uint64_t file_less; /* of those, the ones that have only the name of their file */
    uint64_t differing; /* messages that are stored otherwise, which was kept */
    uint64_t files;
    uint64_t profiles;
    uint64_t members;
    uint64_t outsiders; /* senders who are not members, and do not become ones */
    uint64_t problems;  /* reported or not */
    size_t conversations;
    size_t failed;
    char names[IMPORT_NAMES_SHOWN][COLUMBA_NAME_MAX_BYTES + 1];
    /* On disk, because it follows the totals and can be as long as the input. */
    struct disk_table readers;
};

/* Counts a part of a conversation, after import_access_check. False: failed (reported). */
bool import_report_add(struct import_report *report, const struct import_access *access,
                       const struct chat_conversation *conversation);
enum tool_exit import_report_print(struct import_report *report);

#endif
