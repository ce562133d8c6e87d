/* From an HTTP request to a health check, the metrics, or a unary call of the Connect protocol. */
#ifndef COLUMBA_GATEWAY_ROUTES_H
#define COLUMBA_GATEWAY_ROUTES_H

#include "gateway/http/http.h"

void routes_handle(struct http_server *server, struct http_request *request);
/* Only a client that is logged in may occupy memory with a large body. */
bool routes_may_upload(struct http_server *server, const struct http_request *request);

#endif
