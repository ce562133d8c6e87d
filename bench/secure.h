/*
 * Encrypted conversations from end to end, by columba_secure.h on a cluster: a message between two,
 * a large group and races in it, a device that is linked. Each ends with texts that must be read.
 */
#ifndef COLUMBA_BENCH_SECURE_H
#define COLUMBA_BENCH_SECURE_H

#include "cli/tool.h"

enum tool_exit secure_bench_command(struct tool *tool, int argc, const char **argv);

#endif
