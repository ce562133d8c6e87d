/*
 * A link stands in for a token, for one file. It is a secretbox of the claims and the message, so
 * the nodes still check the user at each download. Gateways share its key through the cluster.
 */
#ifndef COLUMBA_GATEWAY_FILES_LINK_H
#define COLUMBA_GATEWAY_FILES_LINK_H

#include "gateway/files/message_file.h"
#include "gateway/gateway.h"

/* Holds three names in base64. */
#define LINK_TEXT_BYTES 2304U

struct file_link {
    struct claims claims;
    struct file_holder holder;
};

bool link_key_is_fresh(const struct gateway *gateway);
struct columba_future *link_key_request(const struct gateway *gateway);
/* Takes the finished request, and its error from `status`. Returns the next request, or NULL once
 * the key is fresh or `status` has an error. `step` starts as 0. */
struct columba_future *link_key_continue(struct gateway *gateway, unsigned *step,
                                         const struct columba_future *future,
                                         struct status *status);
/* False: see `status`. */
bool link_open(const struct gateway *gateway, const char *text, struct file_link *out_link,
               struct status *status);

#endif
