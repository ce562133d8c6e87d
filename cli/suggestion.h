/* Finds the known name that a mistyped word most likely meant. */
#ifndef COLUMBA_CLI_SUGGESTION_H
#define COLUMBA_CLI_SUGGESTION_H

#include <stddef.h>

#define SUGGESTION_BYTES 32

/* Start with {.typed = word}, offer every known name, then read `name`. */
struct suggestion {
    const char *typed;
    char name[SUGGESTION_BYTES]; /* empty: nothing is near enough */
    size_t distance;             /* of `name`; 0: `typed` is that name */
};

/* Of equally near names the first one offered wins. */
void suggestion_offer(struct suggestion *suggestion, const char *name);

#endif
