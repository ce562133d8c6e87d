/* The --webhook options of `serve`. */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_OPTIONS_H
#define COLUMBA_GATEWAY_WEBHOOKS_OPTIONS_H

#include "cli/tool.h"
#include "gateway/webhooks/webhooks.h"

struct webhook_options {
    char *url;
    char *secret_file;
    char **events;
    char *timeout;
    char *calls;
};

/* False: the usage error was printed. */
bool webhook_options_read(struct tool *tool, const struct webhook_options *options,
                          struct webhook_config *config);

#endif
