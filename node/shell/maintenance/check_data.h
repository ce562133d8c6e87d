/*
 * columbad --check-data DIRECTORY: everything in a data directory that no node uses, or in a
 * snapshot, is read and its checksums are compared. Damaged places go to standard output, a line
 * each; how far it is to standard error, if that is a terminal. Nothing is changed.
 */
#ifndef COLUMBA_NODE_SHELL_CHECK_DATA_H
#define COLUMBA_NODE_SHELL_CHECK_DATA_H

#include "base/data_keys.h"
#include "base/error.h"

/* `keys` may be NULL. ERR_CORRUPT: damage was found, and told. ERR_IN_USE, ERR_IO, …: it could not
 * be checked, and why was told. */
enum columba_error check_data(const char *directory, const struct data_keys *keys);

#endif
