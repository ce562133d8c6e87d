/* The headers of Standard Webhooks: an HMAC-SHA-256 of "id.timestamp.body". */
#ifndef COLUMBA_PROTO_WEBHOOK_SIGNATURE_H
#define COLUMBA_PROTO_WEBHOOK_SIGNATURE_H

#include <curl/curl.h>

#include "base/id.h"

/* Appends to a non-empty list. `secret` has one or more (secret.h). False: no memory. */
bool webhook_sign(struct curl_slist *headers, const char *secret, const struct id *id,
                  struct slice body);

#endif
