/*
 * The formats of a data directory (ring/upgrade.h), in node.json:
 *
 *     "format": 23,
 *     "formats": {"origin": 19, "stored": 23, "active": 23, "release": "0.7.0"}
 *
 * `format` repeats `stored`, because 0.1.0 reads nothing else. So does the store's FORMAT file,
 * because snapshots and backups hold the store alone.
 */
#ifndef COLUMBA_NODE_UPGRADE_FORMAT_RECORD_H
#define COLUMBA_NODE_UPGRADE_FORMAT_RECORD_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"
#include "ring/upgrade.h"

/* The two values of `format` in a directory of STORED_FORMAT_MIN: before and after a ring change.
 */
#define DIRECTORY_FORMAT 2U
#define DIRECTORY_FORMAT_RING 3U

#define FORMAT_RECORD_TEXT_BYTES 256U

/* Reads them from the node.json of any release, so they may need raising (raise.h).
 * ERR_NEWER_FORMAT, ERR_OLDER_FORMAT, ERR_CORRUPT: out_text says why. */
enum columba_error format_record_read(const json_t *record, struct formats *out_formats,
                                      char out_text[FORMAT_RECORD_TEXT_BYTES]);
/* False: no memory. */
bool format_record_write(json_t *record, const struct formats *formats);

#endif
