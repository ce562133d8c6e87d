/*
 * Finds the rows of a key range on which replicas are not unanimous, and reads equal rows once on
 * each replica. Pure: the caller carries out the requests.
 *
 * This replica sums up a *chunk* in parts, and all others sum up the same parts. All of them then
 * list the rows of the parts that differ anywhere. Every response is held against the same local
 * summary, so a row that is not found has, on every replica, all that any of them had when the
 * survey began. Comparing pair by pair would show that only if nothing is written meanwhile.
 *
 *     survey_request, to this replica     survey_take_own
 *     survey_request, to all others       survey_take_other for each, then survey_advance
 *     if survey_needs_repair              repair `found`, and set `found_count` to 0
 */
#ifndef COLUMBA_NODE_CORE_TASK_SURVEY_H
#define COLUMBA_NODE_CORE_TASK_SURVEY_H

#include "node/store/scan/summary.h"
#include "proto/message.h"

#define SURVEY_FOUND_MAX (2U * SUMMARY_PARTS_MAX)

struct survey {
    struct key_bytes cursor; /* every earlier row is unanimous, or was in `found` */
    struct key_bytes end;
    struct key_bytes request_end;
    struct key_bytes chunk_end;
    uint64_t tables; /* 0: all */
    bool is_listing;
    bool has_own; /* the next request is for the other replicas */
    struct summary chunk;
    bool differs[SUMMARY_PARTS_MAX]; /* by part of the chunk */
    struct summary list;
    struct key_bytes listed_end; /* every list so far reaches this key */
    struct summary other;
    uint8_t bounds[SUMMARY_BOUNDS_MAX_BYTES];
    uint32_t found_count;
    struct key_bytes found[SURVEY_FOUND_MAX + 1]; /* ascending */
};

void survey_begin(struct survey *survey, struct key_bytes begin, struct key_bytes end,
                  uint64_t tables);
/* Points into the survey. The caller adds the ring's version, the hash key and the time. */
struct message_compare survey_request(struct survey *survey);
/* False: it is no response to the request, and the survey must begin again. */
bool survey_take_own(struct survey *survey, struct slice summary);
bool survey_take_other(struct survey *survey, struct slice summary);
void survey_advance(struct survey *survey);
bool survey_needs_repair(const struct survey *survey);
bool survey_is_finished(const struct survey *survey);

#endif
