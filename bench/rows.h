/*
 * An application's rows: how many are put, read one by one and scanned in a second, one after the
 * other. Rows of 256 bytes in two columns, 60 in a partition. With --only, it fills the table or
 * measures one kind of request on the filled table, for cluster-scripts/compare.
 */
#ifndef COLUMBA_BENCH_ROWS_H
#define COLUMBA_BENCH_ROWS_H

#include "cli/tool.h"

enum tool_exit rows_command(struct tool *tool, int argc, const char **argv);

#endif
