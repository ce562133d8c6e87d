/*
 * An application's rows: how many are put, read one by one and scanned in a second, one after the
 * other. Rows of 256 bytes in two columns, 60 in a partition.
 */
#ifndef COLUMBA_BENCH_ROWS_H
#define COLUMBA_BENCH_ROWS_H

#include "tools/common/tool.h"

enum tool_exit rows_command(struct tool *tool, int argc, const char **argv);

#endif
