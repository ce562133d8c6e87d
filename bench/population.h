/*
 * The users and conversations of the chat workload, as arithmetic on their numbers. There are twice
 * as many users as conversations, and a conversation with a lower number is busier.
 *
 * cassandra/Population.java and the scripts in postgresql/ repeat these formulas.
 */
#ifndef COLUMBA_BENCH_POPULATION_H
#define COLUMBA_BENCH_POPULATION_H

#include <math.h>
#include <stdint.h>

#define POPULATION_MEMBERS_MAX 100u
#define POPULATION_HISTORY_MAX 300u
/* The busiest of each 200 conversations have a history of at least 50 messages. */
#define POPULATION_LONG_ONE_IN 200u
#define POPULATION_LONG_MESSAGES 50u

/* Every tenth conversation is a group of 3 to 100, with a mean of 11. */
static inline uint32_t population_members(uint32_t conversation)
{
    return conversation % 10 == 9 ? 300 / (3 + (conversation / 10 * 37 + 50) % 98) : 2;
}

/* Each user is one of the first two members of one conversation, and may be in others' groups. */
static inline uint32_t population_user(uint32_t conversations, uint32_t conversation,
                                       uint32_t member)
{
    const uint32_t users = 2 * conversations;
    return (2 * conversation + member * (member < 2 ? 1 : users / 101)) % users;
}

/* The prepared messages before the newest one, in proportion to the conversation's activity. */
static inline uint32_t population_history(uint32_t conversations, uint32_t conversation)
{
    return (uint32_t)((uint64_t)POPULATION_HISTORY_MAX * conversations /
                      (UINT64_C(1000) * conversation + conversations));
}

/* Maps [0, 1) to a conversation by Zipf's law, flattened over the busiest thousandth. */
static inline uint32_t population_active(uint32_t conversations, double uniform)
{
    return (uint32_t)(conversations / 1000.0 * (pow(1001, uniform) - 1));
}

#endif
