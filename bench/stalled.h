/*
 * What clients that do not read cost a node: many connections ask for eight large pages each and
 * take none, until the node holds nothing for any of them.
 */
#ifndef COLUMBA_BENCH_STALLED_H
#define COLUMBA_BENCH_STALLED_H

#include <stdbool.h>
#include <stdint.h>

#include "cli/tool.h"

/* Prints {"connections", "encrypted", "rss_before_bytes", "rss_most_bytes", "cut_off", "refused",
 * "held", "seconds"} of the node that `tool` is connected to. Refused are those that were given no
 * page. False: said why; also when some are still held after two minutes. */
bool stalled_run(struct tool *tool, uint32_t connections);

#endif
