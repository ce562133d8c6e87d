/* The options of `columba-gateway serve` that concern files. */
#ifndef COLUMBA_GATEWAY_FILES_OPTIONS_H
#define COLUMBA_GATEWAY_FILES_OPTIONS_H

#include "cli/tool.h"
#include "gateway/files/files.h"

struct files_options {
    char *quota;
    char *bucket;
    char *unsent;
    char *sweep;
};

/* False: the usage error was printed. */
bool files_options_read(struct tool *tool, const struct files_options *options,
                        struct files_config *config);

#endif
