/*
 * What a device was told lately, so that an event that comes twice is told once: hashes with a key
 * of their own, which nobody else can aim at, in two generations.
 *
 * The replicas' logs are read one after the other, so between an event and its repetition lies the
 * whole backlog. A generation ends where that is over: when the nodes have nothing to tell.
 */
#ifndef COLUMBA_CLIENT_SEEN_H
#define COLUMBA_CLIENT_SEEN_H

#include <sodium.h>
#include <stdbool.h>

#include "proto/message.h"

/* Events that are known again for sure, … */
#define SEEN_MIN 8192u
/* … and of those that came without a rest; 16 MiB. */
#define SEEN_MAX (1u << 19)

struct seen {
    uint8_t key[crypto_shorthash_KEYBYTES];
    struct seen_set {
        uint64_t *slots; /* hashes; 0: free */
        uint32_t size;   /* a power of two */
        uint32_t count;  /* at most half of them */
    } sets[2];           /* the newer generation first */
};

/* False: no memory; seen_clear all the same. */
bool seen_init(struct seen *seen);
void seen_clear(struct seen *seen);
void seen_forget(struct seen *seen);
bool seen_has(const struct seen *seen, const struct message_sync_event *event);
void seen_add(struct seen *seen, const struct message_sync_event *event);
/* All logs were read to their ends. */
void seen_rest(struct seen *seen);

#endif
