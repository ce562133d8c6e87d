/*
 * A store with rot in it is mended by the node itself. What cannot be read is served by the other
 * replicas meanwhile; but a compaction that meets it ends all writing, and until the place is gone
 * there is one replica less of what it held. So the node stops in order, writes its store anew from
 * what can be read (node/store/scan/salvage.h), starts again, and is rebuilt from the others.
 *
 *   damage is read, or found by a check  --all other nodes are up, its turn--> stop, mend, start
 *   a commit fails for it                --------------------------------------^
 *   the store cannot be opened for it    ----------------------------------------> mend, start
 *
 * It waits for a node that is being rebuilt, unless that one has asked for the damaged place.
 * Without room for a second store it goes on serving, where it can, and waits for some.
 *
 * Where no other node has the data there is nothing to rebuild from: then it is told, and left to
 * people.
 */
#ifndef COLUMBA_NODE_SHELL_MENDING_H
#define COLUMBA_NODE_SHELL_MENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"

/* Nodes that find damage at the same time take turns, by their place in the ring's list; the first
 * one leaves whoever had it checked the time to read what was found. */
#define MENDING_TURN_MS 5000u

struct engine;
struct node;

struct mending {
    bool is_due;     /* the node ends to be mended */
    bool lacks_room; /* that was told */
    uint64_t found_ms;
};

/* Others have what this node has. */
bool mending_is_possible(const struct node *node);
/* Now and then: is there damage, and is it this node's turn? Then it stops in order. */
void mending_look(struct node *node);
/* Can the two rows be read that every start needs? A store opens although blocks of its tables have
 * rotted. ERR_CORRUPT: no. */
enum columba_error mending_probe(struct engine *engine);
/* Before the store is opened: waits for room, writes it anew, and has the node rebuilt. An error:
 * the store is as it was. ERR_DISK_FULL, …: out_text (CONFIG_PROBLEM_BYTES) says what to do; it is
 * left as it is where the store cannot even be read in part, so that what its opening said stays.
 */
enum columba_error mending_run(struct node *node, char *out_text);

#endif
