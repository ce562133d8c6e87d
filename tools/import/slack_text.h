/*
 * The text of a Slack message as a person sees it: references by name, followed by what bots put
 * in blocks and attachments. `names` maps the ids of users and channels to their names.
 */
#ifndef COLUMBA_CLIENT_TOOLS_SLACK_TEXT_H
#define COLUMBA_CLIENT_TOOLS_SLACK_TEXT_H

#include <jansson.h>
#include <stdbool.h>

#include "tools/import/chat_names.h"

/* Writes up to COLUMBA_NAME_MAX_BYTES + 1 bytes; the id itself if it is unknown. */
void slack_name(const json_t *names, const char *id, char *out_name);
/* The caller frees it. NULL: out of memory. Adds to `mentions`, which may be NULL. */
char *slack_text_create(const json_t *names, const json_t *message, struct chat_mentions *mentions);

#endif
