/*
 * The formats of a data directory (ring/upgrade.h), in node.json:
 *
 *     "formats": {"origin": 19, "stored": 20, "active": 20, "release": "0.2.0"}
 *
 * A directory without this member has the oldest format. The store's FORMAT file repeats `stored`,
 * because snapshots and backups hold the store alone.
 */
#ifndef COLUMBA_NODE_SHELL_FORMAT_RECORD_H
#define COLUMBA_NODE_SHELL_FORMAT_RECORD_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"
#include "ring/upgrade.h"

/* Reads them from node.json's contents; NULL is a new directory. ERR_NEWER_FORMAT, ERR_CORRUPT:
 * out_text (NODE_FILE_TEXT_BYTES) says why. */
enum columba_error format_record_read(const json_t *record, struct formats *out_formats,
                                      char *out_text);
/* False: no memory. */
bool format_record_write(json_t *record, const struct formats *formats);

#endif
