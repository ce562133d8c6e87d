/*
 * A link stands in for a token, for one file. It is a secretbox of the claims and the message, so
 * the nodes still check the user at each download. Gateways share its key through the cluster.
 */
#ifndef COLUMBA_GATEWAY_FILES_LINK_H
#define COLUMBA_GATEWAY_FILES_LINK_H

#include "gateway/gateway.h"

/* Holds three names in base64. */
#define LINK_TEXT_BYTES 2304U

struct file_link {
    struct claims claims;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    struct columba_id message;
};

bool link_key_is_fresh(const struct gateway *gateway);
struct columba_future *link_key_request(const struct gateway *gateway);
/* After that request has succeeded. False, here and below: see `status`. */
bool link_key_accept(struct gateway *gateway, const struct columba_future *future,
                     struct status *status);
bool link_open(const struct gateway *gateway, const char *text, struct file_link *out_link,
               struct status *status);

#endif
