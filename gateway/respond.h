/* What every response shares: CORS headers, and the Connect protocol's form of an error. */
#ifndef COLUMBA_GATEWAY_RESPOND_H
#define COLUMBA_GATEWAY_RESPOND_H

#include "gateway/gateway.h"

void respond(const struct gateway *gateway, struct http_request *request,
             struct http_response *response);
void respond_error(const struct gateway *gateway, struct http_request *request,
                   const struct status *status);
void respond_preflight(const struct gateway *gateway, struct http_request *request);

#endif
