/*
 * Which nodes may have sessions that follow a channel, so that only they are told of what is new in
 * it (news.h). Nobody says so: a session reads the logs of its channels as it begins, and one
 * follower on each node reads them again from time to time. So a node that has not read one for
 * longer has no such session.
 *
 * A bit for each channel, by its id: another one that shares it costs a word which nobody needed.
 * Bits are forgotten by generations. What was read before this process began is not known: for the
 * time of a generation every node is told.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_INTEREST_H
#define COLUMBA_NODE_CORE_REPLICA_INTEREST_H

#include <stdbool.h>
#include <stdint.h>

#include "base/id.h"
#include "base/memory.h"

/* 8 KiB for each node that reads. */
#define INTEREST_BITS (1u << 15)

struct interest_reader;

struct interest {
    struct interest_reader **readers; /* by node; NULL: it has read nothing */
    uint32_t node_count;
    uint32_t turn_ms; /* of a generation */
    uint64_t turned_ms;
    uint8_t newest;  /* the generation that bits go into */
    bool is_learned; /* a generation is over since the start */
    bool is_partial; /* there was no memory for a reader: every node is told */
};

/* `turn_ms`: at least so often a session that follows a channel reads its log. */
int interest_init(struct interest *interest, struct memory *memory, uint32_t node_count,
                  uint32_t turn_ms);
void interest_clear(struct interest *interest, struct memory *memory);

void interest_note(struct interest *interest, struct memory *memory, uint16_t node,
                   const struct id *channel, uint64_t now_ms);
/* False: no session there follows the channel. */
bool interest_may_be(struct interest *interest, uint16_t node, const struct id *channel,
                     uint64_t now_ms);

#endif
