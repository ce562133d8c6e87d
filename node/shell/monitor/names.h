/*
 * Names for the ids in reports, where this node can know them: a user's from the user's recent
 * requests, a conversation's from the local replica. The core thread never waits for the disk.
 */
#ifndef COLUMBA_NODE_SHELL_NAMES_H
#define COLUMBA_NODE_SHELL_NAMES_H

#include <jansson.h>
#include <uv.h>

#include "base/id.h"
#include "base/limits.h"

#define NAMES_SLOTS 1024U

struct engine;
struct node;

struct name_entry {
    struct id id;
    uint16_t size;
    uint8_t text[NAME_MAX_BYTES];
};

struct names {
    struct name_entry cache[NAMES_SLOTS];
    uv_work_t work;
    struct engine *engine; /* not NULL while a worker thread fills `loaded` */
    struct name_entry loaded;
};

void names_put(struct names *names, const struct id *id, struct slice name);
/* Caches a conversation's name: at once from memory, or a moment later from disk. */
void names_load(struct names *names, struct node *node, const struct id *conversation);
/* {"id": text, "name": text | null}, or null for the zero id. */
json_t *names_report(const struct names *names, const struct id *id);

#endif
