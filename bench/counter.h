/*
 * Many who add 1 to the same values by compare-and-set, each again and again until it was done:
 * what a value is in the end is what they did, exactly.
 */
#ifndef COLUMBA_BENCH_COUNTER_H
#define COLUMBA_BENCH_COUNTER_H

#include "cli/tool.h"

enum tool_exit counter_command(struct tool *tool, int argc, const char **argv);

#endif
