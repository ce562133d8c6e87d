/*
 * The format of a data directory, told by a file of text named FORMAT in it:
 *
 *   columba data directory
 *   format 23
 *   written by columba 0.7.0
 *
 * It is written before anything else and read before anything else, so that an old program never
 * touches what a newer one wrote. The number is a cluster format (base/cluster_format.h): a new
 * directory has CLUSTER_FORMAT_MIN, until the node raises it.
 */
#ifndef COLUMBA_NODE_STORE_DATA_FORMAT_H
#define COLUMBA_NODE_STORE_DATA_FORMAT_H

#include "base/cluster_format.h"
#include "base/error.h"
#include "node/store/engine/engine.h"

#define DATA_FORMAT_FILE "FORMAT"
/* The end of every sentence about a store that lacks what it had acknowledged. */
#define DATA_LOSS_ADVICE                                                                           \
    "Acknowledged writes are missing: restore the files or a backup. If other nodes have "         \
    "replicas, move the data directory aside and start the node once with --rebuild"

/*
 * Checks the directory's format, or claims an empty directory for ours, durably. out_text
 * (ENGINE_TEXT_MAX_BYTES) is set on failure: ERR_NEWER_FORMAT; ERR_OLDER_FORMAT; ERR_CORRUPT: a
 * file that is not a FORMAT file, or a database without one; ERR_IO.
 */
enum columba_error data_format_check(const char *directory, char *out_text);
/* The same, but nothing is written: a directory without one is ERR_IO. */
enum columba_error data_format_read(const char *directory, char *out_text);
/* As data_format_read, and gives the number. */
enum columba_error data_format_get(const char *directory, unsigned *out_format, char *out_text);
/* Durably. ERR_IO. */
enum columba_error data_format_write(const char *directory, unsigned format, char *out_text);
/* Whether there is a FORMAT file. */
bool data_format_exists(const char *directory);
/* Writes the format unless the directory has it or a newer one. Errors of both functions. */
enum columba_error data_format_raise(const char *directory, unsigned format, char *out_text);
/* The names of its files are durable afterwards. ERR_IO. */
enum columba_error data_directory_sync(const char *directory, char *out_text);

#endif
