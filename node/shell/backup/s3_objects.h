/* Listings and uploads, which may take several requests. False: errno, as in s3_request.h. */
#ifndef COLUMBA_NODE_SHELL_S3_OBJECTS_H
#define COLUMBA_NODE_SHELL_S3_OBJECTS_H

#include <jansson.h>

#include "node/shell/backup/s3_request.h"

/* Appends the names of the objects and folders directly in the folder, except hidden ones. */
bool s3_list(struct s3 *s3, const char *folder, json_t *names);
/* For a request whose response has no body of interest. */
bool s3_send(struct s3 *s3, const char *method, const char *path, struct slice body);
/* The object appears whole or not at all. */
bool s3_upload(struct s3 *s3, const char *path, int file, uint64_t bytes);

#endif
