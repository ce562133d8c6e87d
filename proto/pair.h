/*
 * Direct conversations of two users. Their name follows from those of the users, so that there is
 * one for a pair, whoever asks first:
 *
 *   direct:ann,ben     the lesser name first, by its bytes
 *   direct:#ID         where a name holds a comma or begins with #, or both are too long: the hash
 *                      of both ids, in hexadecimal
 *   direct:@ID         in place of the first form once a user is erased: the conversation's own id,
 *                      which its messages are bound to and which therefore stays (base/id.h)
 *
 * An erasure bars a name permanently, so the pair then moves to its next generation. The names from
 * generation 1 on have the second form, and their hash covers the generation.
 *
 * No other conversation has a name that begins like this.
 */
#ifndef COLUMBA_PROTO_PAIR_H
#define COLUMBA_PROTO_PAIR_H

#include <stdbool.h>

#include "base/limits.h"
#include "base/slice.h"

/* The name's bytes. The users must be two. */
size_t pair_name(struct slice a, struct slice b, uint8_t out_name[NAME_MAX_BYTES]);
/* Bounds the search for a name. Only an operator's erasure uses a generation up. */
#define PAIR_GENERATIONS_MAX 1024U

size_t pair_generation_name(struct slice a, struct slice b, uint32_t generation,
                            uint8_t out_name[NAME_MAX_BYTES]);
/* PAIR_GENERATIONS_MAX: the name is not one of these users'. */
uint32_t pair_generation_of(struct slice a, struct slice b, struct slice name);
bool pair_is_named(struct slice conversation);
/* False: it is no direct conversation, or its name does not tell its users. */
bool pair_users(struct slice conversation, struct slice *out_first, struct slice *out_second);
/* Whether it is a direct conversation whose users only its members tell. */
bool pair_hides_users(struct slice conversation);
/* Who is in it beside the user; empty: it is none of the user's, or its name does not tell. */
struct slice pair_other(struct slice conversation, struct slice user);

#endif
