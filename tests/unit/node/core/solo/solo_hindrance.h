/*
 * What a node does by itself, with something in its way for a while, from any moment on.
 *
 *     for (struct hindrance it = {0}; hindrance_next(&it);) {
 *         a new node, and its work;  hindrance_lasts(&it, ms);  what has to come of it
 *     }
 */
#ifndef COLUMBA_TESTS_UNIT_SOLO_HINDRANCE_H
#define COLUMBA_TESTS_UNIT_SOLO_HINDRANCE_H

#include "solo.h"

enum hindrance_kind { AN_ALLOCATION, A_READ, NO_OPERATIONS, BATCH_FULL };

struct hindrance {
    enum hindrance_kind kind; /* and those behind it */
    unsigned at_max;          /* 0: as long as something happens */
    /* Which one fails; or from when on: the begin, and then each read and each peer's answer. */
    unsigned at;
    bool has_struck;
};

bool hindrance_next(struct hindrance *hindrance);
void hindrance_lasts(struct hindrance *hindrance, uint64_t ms);
/* A commit fails: the node takes no more. */
void solo_disk_breaks(void);
/* How many local rows there are from one key to before the other. */
uint32_t local_rows(struct key_bytes begin, struct key_bytes end);

#endif
