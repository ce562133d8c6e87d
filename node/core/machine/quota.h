/*
 * Quotas: how much a user, a connection or a conversation may ask of this node in a time, on
 * average. What was left over lately may be used at once: a burst.
 *
 * Each has a time up to which its share is used up (the generic cell rate algorithm, ITU-T I.371):
 * a request moves it on, and is refused while it lies too far ahead. Whoever has used nothing up
 * needs no memory, so a table of a fixed size serves any number of users: where it is full, who
 * owes least is forgotten.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_QUOTA_H
#define COLUMBA_NODE_CORE_MACHINE_QUOTA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/memory.h"

/* Of limits by the second; of others a burst is what their own time allows. */
#define QUOTA_BURST_MS 10000u
/* Whose share is used up at the same time, of each kind; 24 bytes each. */
#define QUOTA_ENTRIES (1u << 15)

enum quota_of {
    QUOTA_USER,         /* a second: what a user sends */
    QUOTA_CONNECTION,   /* a second: requests */
    QUOTA_CONVERSATION, /* a second: what all members send there */
    QUOTA_MEMBER,       /* a minute: what one of them does */
    QUOTA_CREATED,      /* an hour: conversations that a user makes */
    QUOTA_INVITED,      /* an hour: members that a user adds */
    QUOTA_CLAIMED,      /* an hour: attempts of a user to claim a key package */
    QUOTA_REPORTED,     /* an hour: reports that a user files */
    QUOTA_WRITTEN,      /* 30 days: KiB that a user writes */
    QUOTA_CLAIMED_FROM, /* a day: key packages that a user claims from one device */
    QUOTA_KINDS
};
enum quota_measure { QUOTA_REQUESTS, QUOTA_BYTES, QUOTA_MEASURES };

/* In the time of each kind; 0: no limit. */
struct quota_limits {
    uint64_t rate[QUOTA_KINDS][QUOTA_MEASURES];
};

struct quota {
    struct quota_limits limits;
    struct quota_entry *entries; /* NULL: there are no limits */
    /* Where each kind has its own: else debts of an hour would push out those of a second. */
    uint32_t first[QUOTA_KINDS];
};

/* 0, or -1: no memory. Clear it in either case. */
int quota_init(struct quota *quota, struct memory *memory, const struct quota_limits *limits);
void quota_clear(struct quota *quota, struct memory *memory);

/*
 * One request of `bytes`, of the user or connection that `who` names (a hash, or a number never
 * used again). 0: it is within the limits, and counted. Else it is not counted, and the answer is
 * in how many milliseconds it would be.
 */
uint32_t quota_take(struct quota *quota, enum quota_of of, uint64_t who, uint32_t bytes,
                    uint64_t now_ms);

static inline bool quota_has_limits(const struct quota *quota)
{
    return quota->entries != NULL;
}

/* So many of one kind. */
struct quota_cost {
    enum quota_of of;
    uint64_t who;
    uint32_t count;
};

#define QUOTA_NEVER UINT32_MAX

/* Costs of different kinds, all or none, each of which has to fit whole. As quota_take, with the
 * kind that takes longest; QUOTA_NEVER: it is more than a burst. */
uint32_t quota_take_all(struct quota *quota, const struct quota_cost *costs, unsigned count,
                        uint64_t now_ms, enum quota_of *out_lacking);

#endif
