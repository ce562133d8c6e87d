/* The checks of directory_open (directory.h), for a directory that a running node may hold. */
#ifndef COLUMBA_NODE_SHELL_DIRECTORY_CHECK_H
#define COLUMBA_NODE_SHELL_DIRECTORY_CHECK_H

#include "node/shell/storage/directory.h"

/* Takes no lock and writes nothing. The directory need not exist. Errors as of directory_open. */
enum columba_error directory_check(const struct directory_options *options, char *out_text);

#endif
