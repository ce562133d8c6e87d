/* The JSON that a backend receives (docs/how-to/webhooks.md). NULL always means no memory. */
#ifndef COLUMBA_PROTO_WEBHOOK_PAYLOAD_H
#define COLUMBA_PROTO_WEBHOOK_PAYLOAD_H

#include <jansson.h>

#include "proto/content.h"

/* Takes both references, either of which may be NULL, and returns the object. */
json_t *payload_set(json_t *object, const char *key, json_t *value);
/* Invalid bytes become U+FFFD, so that one such byte does not hide a text from a filter. */
json_t *payload_text(struct slice bytes);
json_t *payload_id(const struct id *id);
json_t *payload_time(uint64_t unix_ms);
/* The envelope, and the body unless it is encrypted. */
json_t *payload_message(struct slice conversation, const struct id *id,
                        const struct content *content);
/* Takes the reference to `data`, which may be NULL. The caller frees the text. */
char *payload_encode(const char *type, uint64_t unix_ms, json_t *data);

#endif
