/*
 * The summaries of a node's manifests (manifest.h) as one small JSON object:
 *
 *   {"summaries": {name of the manifest: summary, …}, "shared": [value, …]}
 *
 * Every record describes the whole cluster. Its arrays and objects are therefore stored once, in
 * "shared", and the record has [index] in their place.
 */
#ifndef COLUMBA_NODE_SHELL_SUMMARY_CACHE_H
#define COLUMBA_NODE_SHELL_SUMMARY_CACHE_H

#include <jansson.h>

/* NULL: no memory. */
json_t *summary_cache_create(const json_t *summaries);
/* A copy, which the caller validates and releases. NULL: there is none, or no memory. */
json_t *summary_cache_get(const json_t *cache, const char *name);

#endif
