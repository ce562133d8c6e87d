/*
 * One row that is changed on conditions and read at SERIAL, as steps for the search for an order
 * (linearity.h). It has three columns; a change asks for the value of one and puts a number of its
 * own into any of them, or removes the row. So the row is one value, and two changes that each rely
 * on what the other one overwrites have no order.
 */
#ifndef COLUMBA_SIM_ROW_HISTORY_H
#define COLUMBA_SIM_ROW_HISTORY_H

#include "proto/message.h"
#include "tests/sim/model/linearity.h"

/* Zeroed, nothing has happened. */
struct row_history {
    struct linearity steps;
    uint64_t told; /* the row in the last answer */
    uint32_t numbers;
    uint32_t changes; /* that were done */
};

/* Zeroed but for `began`, it is a read. */
struct row_question {
    uint64_t began;
    bool is_change;
    bool asks_all;  /* a read at ALL, which is in order only once no change is unfinished */
    uint8_t tested; /* the column … */
    uint8_t written;
    uint32_t expected; /* … and its number; 0: it is not there */
    uint32_t number;   /* 0: the row is removed */
    uint8_t condition[32];
    uint8_t column[32];
};

/* Which one, `choice` decides. */
struct row_question row_question_make(struct row_history *history, uint64_t choice, uint64_t now);
/* It points to the question. */
struct message row_question_ask(struct row_question *question);
/* Once for each question; `answer` is NULL if none came. NULL, or what is wrong with it by itself.
 */
const char *row_history_answer(struct row_history *history, const struct row_question *question,
                               const struct message *answer, uint64_t now);
/* When all was answered: as linearity_find_break. */
const struct linearity_step *row_history_find_break(struct row_history *history);
void row_history_clear(struct row_history *history);

#endif
