/*
 * What all answers about one partition of an application's rows say together. Every write has a
 * stamp of its own, so it is known which of two wins, whoever was answered first. At QUORUM
 *
 *   - a row shows what some write put there, whole, and never what was refused for certain;
 *   - it never goes back behind what was acknowledged, or shown, before it was asked for;
 *   - a write that loses to such a one is told so, if it asks for that;
 *   - such a put fails after a permanent removal, which counts as later than every write;
 *   - a scan shows every row in its range, in order, unless a removal may have taken it.
 *
 * A range deletion is a removal of each of its rows, stored or not, with one stamp.
 *
 * Each put writes its number by LAST as `a` and `b`, which so are always alike, and to every other
 * row by GREATEST as `m`. That never shows a put from before an acknowledged removal. It never
 * falls while the latest removal is one that was acknowledged before the put began.
 */
#ifndef COLUMBA_SIM_WIDE_HISTORY_H
#define COLUMBA_SIM_WIDE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/message.h"

#define WIDE_ROWS 10u
#define WIDE_WRITES_MAX 4096u

struct wide_known {
    uint64_t stamp[WIDE_ROWS];          /* `a` and `b` are not older than this */
    uint64_t removed[WIDE_ROWS];        /* the latest removal that has lost to nothing */
    uint32_t greatest[WIDE_ROWS];       /* `m` is not less, unless a removal is later than … */
    uint64_t greatest_after[WIDE_ROWS]; /* … this one */
};

struct wide_history {
    struct wide_known known;
    uint32_t write_count; /* they are numbered from 1 on */
    struct {
        uint64_t stamp;
        uint8_t row;
        bool is_removal;
        bool is_refused;
    } writes[WIDE_WRITES_MAX + 1u];
};

/* A write, or a scan. */
struct wide_question {
    uint32_t write; /* its number; 0: it is a scan */
    uint8_t row;    /* … or where it begins */
    uint8_t end;    /* the first row behind it */
    bool is_range;  /* a range deletion, whose writes are numbered from `write` on */
    bool backwards;
    bool reports_loss;        /* of a write */
    uint64_t permanent_stamp; /* not 0: it is a permanent removal, which carries this */
    uint32_t limit;
    uint32_t consistency;
    struct wide_known known; /* as it was asked */
    uint8_t key[2];
    uint8_t end_key[2];
    uint8_t columns[64];
};

/* To a row, at this Unix time. */
struct wide_question wide_question_write(struct wide_history *history, uint8_t row, bool is_removal,
                                         uint64_t unix_ms);
/* Of the rows from `row` to before `end`. */
struct wide_question wide_question_range(struct wide_history *history, uint8_t row, uint8_t end,
                                         uint64_t unix_ms);
/* What a range deletion asks of one of its rows. */
struct wide_question wide_question_part(const struct wide_question *range, uint8_t row);
/* Whether a write to one of the range's rows has this stamp. */
bool wide_history_has_stamp(const struct wide_history *history, const struct wide_question *range,
                            uint64_t stamp);
/* The removal, which was not asked yet, becomes permanent. */
void wide_question_make_permanent(struct wide_history *history, struct wide_question *question);
/* Whether a permanent removal of the row was asked. */
bool wide_history_may_be_gone(const struct wide_history *history, uint8_t row);
/* The same is asked again, or for the first time. It points to the question. */
struct message wide_question_ask(const struct wide_history *history, struct wide_question *question,
                                 const struct id *partition);
void wide_history_acknowledged(struct wide_history *history, const struct wide_question *question,
                               uint64_t newer_stamp);
/* Of a write that met its level, and was told this timestamp, or 0. NULL, or what is wrong. */
const char *wide_history_loss(const struct wide_history *history,
                              const struct wide_question *question, uint64_t newer_stamp);
/* For certain: no attempt of it can have been stored. */
void wide_history_refused(struct wide_history *history, const struct wide_question *question);
/* NULL, or what is wrong with the page. */
const char *wide_history_page(struct wide_history *history, const struct wide_question *question,
                              const struct message_wide_page *page);

#endif
