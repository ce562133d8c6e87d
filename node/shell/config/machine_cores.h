/* How many cores this process may use. libuv 1.44 does not know a cgroup's quota. */
#ifndef COLUMBA_NODE_SHELL_MACHINE_CORES_H
#define COLUMBA_NODE_SHELL_MACHINE_CORES_H

#include <stdint.h>

/* The quota in whole cores, rounded down, as cgroup_limit finds it. UINT64_MAX: there is none. */
uint64_t cgroup_cores(const char *membership, const char *mount);
/* The lower of this process's affinity and its quota, and at least 1. */
uint64_t machine_cores(void);

#endif
