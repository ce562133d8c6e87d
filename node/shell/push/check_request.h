/* The JSON that send_check_url receives (docs/how-to/webhooks.md). */
#ifndef COLUMBA_NODE_SHELL_CHECK_REQUEST_H
#define COLUMBA_NODE_SHELL_CHECK_REQUEST_H

#include "node/core/effect.h"

/* The caller frees the text. NULL: no memory. */
char *check_request_encode(const struct check_subject *subject, struct slice keyspace,
                           uint64_t unix_ms);

#endif
