/*
 * Configuration files of the first release (b20b72c7), which had no identities and a higher limit
 * on fanout_members_max.
 */
#ifndef COLUMBA_NODE_SHELL_CONFIG_LEGACY_H
#define COLUMBA_NODE_SHELL_CONFIG_LEGACY_H

#include "node/shell/config/config_file.h"

/* Replaces a value that only that release allowed with the nearest one. False: it is none. */
bool config_legacy_value(struct config *config, unsigned option, const char *value);
/* A file that only that release can have started: it has no later key, and no insecure_listen. */
bool config_legacy_file(const struct config_load *load);
/* The last step: allows such a file plain connections, and warns on standard error of whatever was
 * accepted for that release's sake. */
enum columba_error config_legacy_accept(struct config_load *load);

#endif
