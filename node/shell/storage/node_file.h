/*
 * node.json: read whole and written whole. It is written beside, synced, renamed, and the name is
 * synced too: after a crash there is the old one or the new one.
 */
#ifndef COLUMBA_NODE_SHELL_NODE_FILE_H
#define COLUMBA_NODE_SHELL_NODE_FILE_H

#include <jansson.h>
#include <stdbool.h>

#include "base/error.h"

#define NODE_FILE_TEXT_BYTES 256u

/* NULL in out_json: there is none. ERR_IO, ERR_CORRUPT, ERR_NO_MEMORY: out_text says why. */
enum columba_error node_file_read(const char *directory, json_t **out_json,
                                  char out_text[NODE_FILE_TEXT_BYTES]);
/* ERR_NO_MEMORY, ERR_IO: out_text says why. */
enum columba_error node_file_write(const char *directory, const json_t *json,
                                   char out_text[NODE_FILE_TEXT_BYTES]);
/* The same for any name. */
enum columba_error json_file_read(const char *directory, const char *name, json_t **out_json,
                                  char out_text[NODE_FILE_TEXT_BYTES]);
enum columba_error json_file_write(const char *directory, const char *name, const json_t *json,
                                   char out_text[NODE_FILE_TEXT_BYTES]);
/* A new, empty one in the place of whatever has that name: that may be a link to another file.
 * Its descriptor, to write and to read. -1: errno. */
int file_make(const char *path);
/* The names in a folder are durable afterwards. False: errno. */
bool folder_sync(const char *directory);

#endif
