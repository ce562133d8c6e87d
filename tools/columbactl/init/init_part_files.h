/* The files of `columbactl init` that configure the parts beside the nodes. The units that read
 * them come with the packages. */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_PART_FILES_H
#define COLUMBA_CLIENT_TOOLS_INIT_PART_FILES_H

#include "tools/columbactl/init/init_files.h"

/* These use only the node's `plan` and `host`, so that host need not have a node. */
init_printer init_gateway_env_print;
init_printer init_relay_env_print;
init_printer init_web_chat_env_print;
init_printer init_caddyfile_print;
init_printer init_caddy_log_print;
/* `start`, for a host without a node. */
init_printer init_other_start_print;

#endif
