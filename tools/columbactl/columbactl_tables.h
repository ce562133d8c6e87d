/*
 * How `columbactl` shows the nodes' answers to people, in the layouts an operator of Cassandra
 * knows from nodetool. Members that an answer lacks come out as "?".
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_TABLES_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_TABLES_H

#include <jansson.h>
#include <stddef.h>

#include "cli/tool.h"

/* The way to those below, which print texts as they are: it makes them printable first, in place.
 * False: said why it cannot. */
bool show_answer(struct tool *tool, void (*show)(const json_t *answer), json_t *answer);
/* The same, or JSON if that was asked for. Takes the result, which may be NULL. */
bool show_result(struct tool *tool, void (*show)(const json_t *answer), json_t *result);

void show_status(const json_t *answer);
void show_ring(const json_t *answer);
void show_ring_ranges(const json_t *answer);
void show_info(const json_t *answer);
/* What `info` is answered, for Prometheus. */
void show_metrics(const json_t *answer);
void show_top(const json_t *answer);
void show_console(const json_t *answer);
void show_cluster(const json_t *answer);
void show_endpoints(const json_t *answer);
void show_gossip(const json_t *answer);
void show_directories(const json_t *answer);
void show_hints(const json_t *answer);
void show_repair(const json_t *answer);
void show_version(const json_t *answer);

/* A member as text; "?" if it is not there. Valid as long as the object. */
const char *show_text(const json_t *object, const char *key);
/* "104.2 KiB"; "?" for anything but a number. out_text: SHOW_BYTES. */
#define SHOW_BYTES 40
void show_bytes(const json_t *value, char *out_text);
/* "2026-01-31 12:59:00Z" */
#define SHOW_TIME_BYTES 32
void show_time(json_int_t unix_ms, char *out_text);
/* Prints "a, b, c" behind `before`; nothing if there are none. */
void show_names(const char *before, const json_t *names);
/* "UN", "DN": up or down; normal, or leaving. */
const char *show_state(const json_t *node);

#endif
