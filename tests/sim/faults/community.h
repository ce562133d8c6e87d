/*
 * Profiles, conversation details, threads, clearing, bans, suspension and reports under faults.
 *
 * Round after round, a new owner and one guest play the same script. Each step goes through any
 * host and is repeated until its outcome is certain. Reads must then show what was acknowledged.
 */
#ifndef COLUMBA_SIM_COMMUNITY_H
#define COLUMBA_SIM_COMMUNITY_H

#include "tests/sim/world.h"

/* A backend, and the guest with a user identity. */
#define COMMUNITY_CALLERS 2U

/* NULL without the extra. */
struct community *community_create(struct world *world, uint32_t first_endpoint);
void community_destroy(struct community *community);
/* Reads the reports from all replicas, which must then be alike. */
void community_audit(struct community *community);
/* The user whose identity this endpoint has; zero: none. */
struct id community_identity(const struct community *community, uint32_t endpoint);

#endif
