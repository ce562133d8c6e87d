/*
 * The full export of a keyspace: a header line, a line for each record, and a line that counts
 * them, by which an import knows that the file is complete. Both directions use bounded memory.
 */
#ifndef COLUMBA_CLIENT_TOOLS_FULL_EXPORT_H
#define COLUMBA_CLIENT_TOOLS_FULL_EXPORT_H

#include "cli/tool.h"

#define FULL_EXPORT_FORMAT 1
#define FULL_EXPORT_HEADER "columba_export"
#define FULL_EXPORT_TRAILER "total_records"
/* Of each call, without --timeout: a node may restart during a long run. */
#define FULL_EXPORT_TIMEOUT_MS 30000u

struct record_counts {
    uint64_t records;
    uint64_t conversations;
    uint64_t messages; /* without deleted and expired ones */
};

void record_counts_add(struct record_counts *counts, const struct columba_record *record);
/* False: reported. */
bool full_export_write(struct tool *tool, FILE *out, struct record_counts *counts);

/* Whether a --format is "records", or the argument is a regular file that begins as a full export.
 * Also applies an output format among them. */
bool full_import_applies(struct tool *tool, char *const *formats);
/* Connects, imports and prints the result. "-" is standard input. */
enum tool_exit full_import(struct tool *tool, const char *path, bool is_dry_run);

#endif
