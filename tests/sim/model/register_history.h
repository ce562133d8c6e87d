/*
 * What all answers about one register say together: is it linearizable? Every change takes a
 * revision of its own, so their order is known, and each answer can be held against it:
 *
 *   - a revision has one value, for whoever asks and ever after;
 *   - an answer is not older than any that came before its question was asked;
 *   - a change that is done has the revision behind the one it asked for, and one that was refused
 *     for certain is never seen.
 */
#ifndef COLUMBA_SIM_REGISTER_HISTORY_H
#define COLUMBA_SIM_REGISTER_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/message.h"

#define REGISTER_CHANGES_MAX 4096u

struct register_history {
    uint64_t told;                              /* the newest revision in any answer */
    uint32_t change_count;                      /* they are numbered from 1 on … */
    uint32_t values[REGISTER_CHANGES_MAX + 1u]; /* … and this is each revision's; 0: not seen yet */
    bool is_refused[REGISTER_CHANGES_MAX + 1u]; /* by change */
};

/* One question, with what was known as it was asked. */
struct register_question {
    struct id id;
    uint32_t change; /* 0: it is read */
    uint64_t revision;
    uint64_t told;
    struct id operation;
    uint8_t value[4];
};

/* A change to the revision, or a read (`operation` is NULL). */
struct register_question register_question_make(struct register_history *history,
                                                const struct id *id, uint64_t revision,
                                                const struct id *operation);
/* The same is asked again, or for the first time. It points to the question. */
struct message register_question_ask(const struct register_history *history,
                                     struct register_question *question);
/* NULL, or what is wrong with the answer. */
const char *register_history_answer(struct register_history *history,
                                    const struct register_question *question,
                                    const struct message_register_state *state);

#endif
