/*
 * A record as a line of a full export or of the change stream (docs/reference/records.md).
 */
#ifndef COLUMBA_CLI_RECORD_JSON_H
#define COLUMBA_CLI_RECORD_JSON_H

#include "base/arena.h"
#include "cli/tool.h"

/* NULL: out of memory. */
json_t *record_to_json(const struct columba_record *record);
/* One line each. False: reported. */
bool record_page_print(struct tool *tool, FILE *out, const struct columba_record_page *page);
/* The record points into the arena. Returns NULL, or the name of the member that is wrong. */
const char *record_from_json(json_t *json, struct arena *arena, struct columba_record *out_record);

#endif
