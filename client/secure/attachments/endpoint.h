/*
 * A file's sealed chunks at an HTTP endpoint: sixteen of them are a piece, URL/ID.0, URL/ID.1 …
 * Whole objects are all that it takes, so any server will do that keeps what is PUT.
 */
#ifndef COLUMBA_CLIENT_SECURE_ENDPOINT_H
#define COLUMBA_CLIENT_SECURE_ENDPOINT_H

#include "base/slice.h"
#include "client/files/attachment.h"

struct endpoint;

/* Perhaps before the call returns; it may destroy the endpoint. `error` NULL: all is well. `chunk`
 * is what the server has in that place, unchecked; of a put it is empty. */
typedef void (*endpoint_done)(void *user, const struct columba_error_info *error,
                              struct slice chunk);

/* `attachment` lives as long; its id is needed from the first put or get on. NULL: as http_create.
 */
struct endpoint *endpoint_create(struct columba_client *client,
                                 const struct columba_endpoint *server,
                                 const struct attachment *attachment, endpoint_done done,
                                 void *user, struct columba_error_info *out_error);
/* Takes NULL. */
void endpoint_destroy(struct endpoint *endpoint);
/* The first pieces may be there from an attempt before, and are not put again. */
void endpoint_resume(struct endpoint *endpoint);
/* All chunks, in their order. They are stored once the last one is done. */
void endpoint_put(struct endpoint *endpoint, uint32_t number, struct slice chunk);
void endpoint_get(struct endpoint *endpoint, uint32_t number);

#endif
