/*
 * A set whose elements come and go in a row that is nearly full, so that it is purged all the time.
 * Each element is added once, by two cells, and removed with a later timestamp, both either with
 * conditional writes or without. A read at QUORUM
 *
 *   - shows both cells of an element or neither;
 *   - shows each acknowledged element that nobody has tried to remove, and the row's ballast;
 *   - shows no element whose removal was acknowledged, or that was rejected.
 *
 * A read at ALL also counts what was acknowledged at ONE.
 */
#ifndef COLUMBA_SIM_SET_HISTORY_H
#define COLUMBA_SIM_SET_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/random.h"
#include "proto/message.h"

#define SET_ELEMENTS_MAX 2048U

/* When a write was acknowledged, by set_history.now. 0: not yet. */
struct set_ack {
    uint32_t at_quorum;
    uint32_t at_all;
};

struct set_element {
    uint64_t stamp;
    uint32_t attempts;
    struct set_ack added;
    struct set_ack removed;
    bool is_conditional;
    bool is_answered;
    bool is_rejected;
    bool may_be_removed;
};

struct set_history {
    bool writes_at_one;
    uint32_t now; /* counts questions and answers */
    uint32_t count;
    uint32_t removals; /* that were acknowledged */
    struct set_ack ballast;
    struct set_element elements[SET_ELEMENTS_MAX];
};

enum set_verb { SET_BALLAST, SET_ADD, SET_REMOVE, SET_READ };

struct set_question {
    enum set_verb verb;
    uint32_t element;
    uint32_t asked_at;
    uint32_t consistency;
    uint64_t stamp;
};

/* It may repeat an addition of long ago, with its timestamp. */
struct set_question set_question_make(struct set_history *history, struct random *random,
                                      uint64_t unix_ms);
struct set_question set_question_audit(struct set_history *history);
/* Valid until the next call. */
struct message set_question_ask(const struct set_history *history,
                                const struct set_question *question);
/* `answer` is NULL if none came. Returns NULL, or what is wrong with it. */
const char *set_history_answer(struct set_history *history, const struct set_question *question,
                               const struct message *answer);

#endif
