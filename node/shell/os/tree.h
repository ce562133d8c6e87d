/* Whole folders of files. */
#ifndef COLUMBA_NODE_SHELL_TREE_H
#define COLUMBA_NODE_SHELL_TREE_H

#include <stdbool.h>
#include <stdint.h>

/* With all it holds; links are not followed. True: it is gone, or was not there. */
bool tree_remove(const char *path);
/* What its files hold; 0: it cannot be read. */
uint64_t tree_bytes(const char *path);

#endif
