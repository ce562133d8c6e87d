/*
 * Nodes that lie to one device, in ways that whoever runs them could: ciphertexts that are altered,
 * swapped or told again, key packages that are broken or somebody else's, rosters that are altered
 * or old, commits that are held back.
 */
#ifndef COLUMBA_SIM_DECEIT_H
#define COLUMBA_SIM_DECEIT_H

#include "base/arena.h"
#include "proto/message.h"
#include "tests/sim/random.h"

#define DECEIT_QUESTIONS 64u
#define DECEIT_KEPT_BYTES 16384u

enum deceit_subject { DECEIT_NONE, DECEIT_TEXT, DECEIT_PACKAGE, DECEIT_ROSTER, DECEIT_COMMIT };

struct deceit {
    struct random random;
    uint32_t permille; /* of the answers; 0: none */
    bool withholds;    /* commits too */
    struct {
        uint64_t request_id;
        enum deceit_subject subject;
    } questions[DECEIT_QUESTIONS];
    /* Of each subject, something that was true once. */
    struct deceit_kept {
        size_t size;
        uint8_t bytes[DECEIT_KEPT_BYTES];
    } kept[DECEIT_COMMIT];
};

void deceit_asked(struct deceit *deceit, uint64_t request_id, enum deceit_subject subject);
/* What it has lied about; the answer then points into the arena. */
enum deceit_subject deceit_alter(struct deceit *deceit, uint64_t request_id, struct message *answer,
                                 struct arena *arena);

#endif
