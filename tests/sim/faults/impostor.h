/*
 * With `--with impostors`: answers of nodes that were not asked, which have guessed the question's
 * number and come before the true one; and nodes that say they have handed a write on to another
 * one, which has taken it. Each fits its question, so only who says it tells it from a true one.
 * The answers that `lies` leave alone are altered too (lies.h), and any may come twice.
 */
#ifndef COLUMBA_SIM_IMPOSTOR_H
#define COLUMBA_SIM_IMPOSTOR_H

#include "node/core/effect.h"
#include "tests/sim/host_set.h"
#include "tests/sim/random.h"

/* By their places in the core's table; the questions of the others are left alone. */
#define IMPOSTOR_OPERATIONS 256u

struct host;
struct input;

struct impostor {
    struct random random;
    struct impostor_question {
        uint64_t request_id;
        struct host_set asked;
    } questions[IMPOSTOR_OPERATIONS];
};

/* The host asks a peer: somebody else may answer, by an INPUT_FORGED. */
void impostor_overhear(struct host *host, const struct effect *send);
void impostor_step(struct host *host, const struct input *input);
/* The host answers a peer: something may go before the answer. True: in its place. */
bool impostor_reply(struct host *host, const struct effect *reply);

#endif
