/*
 * Where the text of an encrypted message must never be. Each begins with WORLD_CANARY; frames are
 * searched by the network.
 */
#ifndef COLUMBA_SIM_PLAINTEXT_H
#define COLUMBA_SIM_PLAINTEXT_H

#include "tests/sim/world.h"

/* `where` completes "a text is in …". */
void plaintext_look(struct world *world, struct slice bytes, const char *where);
/* Every key and value that the hosts have on their disks. */
void plaintext_look_at_hosts(struct world *world);

#endif
