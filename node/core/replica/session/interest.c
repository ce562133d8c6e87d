#include "node/core/replica/session/interest.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/limits.h"

#define GENERATIONS 2u

struct interest_reader {
    uint8_t bits[GENERATIONS][INTEREST_BITS / 8];
};

int interest_init(struct interest *interest, struct memory *memory, uint32_t node_count,
                  uint32_t turn_ms)
{
    COLUMBA_ASSERT(node_count > 0 && node_count <= NODES_MAX);
    COLUMBA_ASSERT(turn_ms > 0);
    *interest = (struct interest){.node_count = node_count, .turn_ms = turn_ms};
    interest->readers = memory_allocate_zero(memory, node_count * sizeof(struct interest_reader *));
    return interest->readers == NULL ? -1 : 0;
}

void interest_clear(struct interest *interest, struct memory *memory)
{
    for (uint32_t i = 0; interest->readers != NULL && i < interest->node_count; i++) {
        memory_release(memory, interest->readers[i]);
    }
    memory_release(memory, interest->readers);
    interest->readers = NULL;
}

/* The older generation is forgotten, and takes what comes. */
static void generation_turn(struct interest *interest)
{
    interest->newest = (uint8_t)((interest->newest + 1) % GENERATIONS);
    interest->is_learned = true;
    for (uint32_t i = 0; i < interest->node_count; i++) {
        if (interest->readers[i] != NULL) {
            memset(interest->readers[i]->bits[interest->newest], 0, INTEREST_BITS / 8);
        }
    }
}

static void time_pass(struct interest *interest, uint64_t now_ms)
{
    COLUMBA_ASSERT(now_ms >= interest->turned_ms); /* core_now: time does not fall */
    if (interest->turned_ms == 0) {
        interest->turned_ms = now_ms; /* the start */
    }
    for (unsigned i = 0; i < GENERATIONS && now_ms - interest->turned_ms >= interest->turn_ms;
         i++) {
        generation_turn(interest);
        interest->turned_ms += interest->turn_ms;
    }
    if (now_ms - interest->turned_ms >= interest->turn_ms) {
        interest->turned_ms = now_ms; /* all is forgotten */
    }
}

/* Ids are hashes already. */
static uint32_t bit_of(const struct id *channel)
{
    return bytes_get_u32_be(channel->bytes) % INTEREST_BITS;
}

void interest_note(struct interest *interest, struct memory *memory, uint16_t node,
                   const struct id *channel, uint64_t now_ms)
{
    COLUMBA_ASSERT(node < interest->node_count);
    time_pass(interest, now_ms);
    struct interest_reader **reader = &interest->readers[node];
    if (*reader == NULL) {
        *reader = memory_allocate_zero(memory, sizeof(**reader));
    }
    if (*reader == NULL) {
        interest->is_partial = true;
        return;
    }
    uint32_t bit = bit_of(channel);
    (*reader)->bits[interest->newest][bit / 8] |= (uint8_t)(1u << bit % 8);
}

bool interest_may_be(struct interest *interest, uint16_t node, const struct id *channel,
                     uint64_t now_ms)
{
    COLUMBA_ASSERT(node < interest->node_count);
    time_pass(interest, now_ms);
    const struct interest_reader *reader = interest->readers[node];
    uint32_t bit = bit_of(channel);
    bool has_read = false;
    for (unsigned i = 0; reader != NULL && i < GENERATIONS; i++) {
        has_read = has_read || (reader->bits[i][bit / 8] & (1u << bit % 8)) != 0;
    }
    return has_read || !interest->is_learned || interest->is_partial;
}
