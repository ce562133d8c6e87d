#include "cli/suggestion.h"

#include <string.h>

/* More edits than this turn most short names into each other. */
#define EDITS_MAX 2
#define PREFIX_MIN 3

static size_t least(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Optimal string alignment: insertions, deletions, substitutions and swaps of neighbours. */
static size_t edit_distance(const char *a, size_t a_length, const char *b, size_t b_length)
{
    size_t cost[SUGGESTION_BYTES][SUGGESTION_BYTES] = {{0}};
    for (size_t i = 0; i <= a_length; i++) {
        for (size_t j = 0; j <= b_length; j++) {
            if (i == 0 || j == 0) {
                cost[i][j] = i + j;
                continue;
            }
            cost[i][j] = least(least(cost[i - 1][j], cost[i][j - 1]) + 1,
                               cost[i - 1][j - 1] + (a[i - 1] != b[j - 1]));
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                cost[i][j] = least(cost[i][j], cost[i - 2][j - 2] + 1);
            }
        }
    }
    return cost[a_length][b_length];
}

void suggestion_offer(struct suggestion *suggestion, const char *name)
{
    const size_t typed_length = strlen(suggestion->typed);
    const size_t length = strlen(name);
    if (typed_length >= SUGGESTION_BYTES || length >= SUGGESTION_BYTES) {
        return;
    }
    size_t distance = edit_distance(suggestion->typed, typed_length, name, length);
    const size_t allowed = least(EDITS_MAX, (typed_length + 1) / 3);
    if (distance > allowed) {
        if (typed_length < PREFIX_MIN || strncmp(suggestion->typed, name, typed_length) != 0) {
            return;
        }
        distance = EDITS_MAX; /* an abbreviation */
    }
    if (!suggestion->name[0] || distance < suggestion->distance) {
        memcpy(suggestion->name, name, length + 1);
        suggestion->distance = distance;
    }
}
