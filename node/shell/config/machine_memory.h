/*
 * How much memory this process may use. libuv 1.44 cannot tell: uv_get_constrained_memory knows
 * neither cgroup v2 nor the limit of a systemd unit.
 */
#ifndef COLUMBA_NODE_SHELL_MACHINE_MEMORY_H
#define COLUMBA_NODE_SHELL_MACHINE_MEMORY_H

#include <stdint.h>

/* The lowest limit of the cgroups listed in the file `membership` and of their ancestors, in the
 * hierarchy at `mount`, v1 or v2. UINT64_MAX: there is none. */
uint64_t cgroup_memory_bytes(const char *membership, const char *mount);
/* That of this process. */
uint64_t machine_memory_cgroup_bytes(void);
/* The value of `memory_limit: auto`. */
uint64_t machine_memory_share_bytes(void);

#endif
