#include "tests/sim/model/row_history.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "proto/wide.h"
#include "ring/consistency.h"

#define COLUMNS 3u
#define COLUMN_BITS 21u
#define NUMBER_MAX ((1u << COLUMN_BITS) - 1)

static const char key[] = "row"; /* with its zero byte, the first key behind it */

static uint64_t placed(uint64_t number, unsigned column)
{
    return number << column * COLUMN_BITS;
}

static uint32_t number_in(uint64_t row, unsigned column)
{
    return (uint32_t)(row >> column * COLUMN_BITS) & NUMBER_MAX;
}

static unsigned choose(uint64_t *choice, unsigned bound)
{
    const unsigned chosen = (unsigned)(*choice % bound);
    *choice /= bound;
    return chosen;
}

struct row_question row_question_make(struct row_history *history, uint64_t choice, uint64_t now)
{
    struct row_question question = {.began = now, .is_change = choose(&choice, 3) > 0};
    question.tested = (uint8_t)choose(&choice, COLUMNS);
    question.written = (uint8_t)choose(&choice, COLUMNS);
    question.expected = number_in(history->told, question.tested);
    /* A removal that may happen whenever a column is missing would have too many places. */
    question.number = question.expected != 0 && choose(&choice, 15) == 0 ? 0 : ++history->numbers;
    COLUMBA_ASSERT(history->numbers < NUMBER_MAX);
    return question;
}

static struct slice column_write(struct writer writer, unsigned column, uint32_t number)
{
    uint8_t value[4];
    bytes_put_u32_be(value, number);
    wide_column_write(&writer, &(struct wide_column){.kind = WIDE_LAST,
                                                     .name = slice_of(&"abc"[column], 1),
                                                     .value = slice_of(value, number ? 4 : 0)});
    return writer_done(&writer);
}

struct message row_question_ask(struct row_question *question)
{
    const struct id partition = id_of_name(ID_WIDE, slice_of_text("conditions"));
    if (!question->is_change) {
        const enum consistency level = question->asks_all ? CONSISTENCY_ALL : CONSISTENCY_SERIAL;
        return (struct message){.type = MESSAGE_WIDE_READ,
                                .wide_read = {.partition = partition,
                                              .from = slice_of_text(key),
                                              .to = slice_of(key, sizeof key),
                                              .consistency = level}};
    }
    struct message_wide_change change = {.partition = partition, .key = slice_of_text(key)};
    *(question->expected != 0 ? &change.has : &change.lacks) =
        column_write(writer_of(question->condition, sizeof question->condition), question->tested,
                     question->expected);
    if (question->number == 0) {
        change.removal = WIDE_REMOVES_ROW;
    } else {
        change.columns = column_write(writer_of(question->column, sizeof question->column),
                                      question->written, question->number);
    }
    return (struct message){.type = MESSAGE_WIDE_CHANGE, .wide_change = change};
}

static uint64_t row_of(const struct message_wide_page *page)
{
    struct reader reader = reader_of(page->row_count > 0 ? page->rows[0].columns : slice_of("", 0));
    struct wide_column column;
    uint64_t row = 0;
    while (wide_column_next(&reader, &column)) {
        COLUMBA_ASSERT(column.value.size == 4 && column.name.data[0] - (unsigned)'a' < COLUMNS);
        row |= placed(bytes_get_u32_be(column.value.data), column.name.data[0] - (unsigned)'a');
    }
    return row;
}

static struct linearity_step step_of_change(const struct row_question *question, uint64_t end)
{
    return (struct linearity_step){
        .begin = question->began,
        .end = end,
        .mask = placed(NUMBER_MAX, question->tested),
        .found = placed(question->expected, question->tested),
        .writes = true,
        .written = placed(question->number, question->written),
        .kept = question->number == 0 ? 0 : ~placed(NUMBER_MAX, question->written)};
}

/* What it has left alone was so before, too. */
static const char *change_done(struct row_history *history, const struct row_question *question,
                               uint64_t row, uint64_t now)
{
    struct linearity_step step = step_of_change(question, now);
    if ((row & ~step.kept) != step.written || ((row ^ step.found) & step.mask & step.kept) != 0) {
        return "a row is not what its change has made of it";
    }
    step.found |= row & step.kept;
    step.mask |= step.kept;
    linearity_add(&history->steps, step);
    history->changes++;
    return NULL;
}

const char *row_history_answer(struct row_history *history, const struct row_question *question,
                               const struct message *answer, uint64_t now)
{
    if (answer == NULL || answer->type != MESSAGE_WIDE_PAGE) {
        if (question->is_change && (answer == NULL || answer->status.outcome_unknown)) {
            linearity_add(&history->steps, step_of_change(question, LINEARITY_NEVER));
        }
        return NULL;
    }
    const uint64_t row = history->told = row_of(&answer->wide_page);
    if (answer->wide_page.was_changed) {
        return question->is_change ? change_done(history, question, row, now)
                                   : "a read has changed a row";
    }
    linearity_add(&history->steps,
                  (struct linearity_step){
                      .begin = question->began, .end = now, .mask = UINT64_MAX, .found = row});
    return question->is_change && number_in(row, question->tested) == question->expected
               ? "a row has met a condition, and was not changed"
               : NULL;
}

/* A number that may have been put and was never seen has changed nothing that anybody saw: each
 * such would only double the orders to be tried. */
static void unseen_drop(struct row_history *history)
{
    struct linearity *steps = &history->steps;
    bool *is_seen = calloc(history->numbers + 1, sizeof *is_seen);
    COLUMBA_ASSERT(is_seen != NULL);
    is_seen[0] = true; /* a removal stays */
    for (size_t i = 0; i < steps->count * COLUMNS; i++) {
        const uint32_t number = number_in(steps->steps[i / COLUMNS].found, (unsigned)(i % COLUMNS));
        is_seen[number <= history->numbers ? number : 0] = true;
    }
    size_t kept = 0;
    for (size_t i = 0; i < steps->count; i++) {
        const struct linearity_step *step = &steps->steps[i];
        const uint32_t number =
            number_in(step->written, 0) | number_in(step->written, 1) | number_in(step->written, 2);
        if (step->end != LINEARITY_NEVER || is_seen[number]) {
            steps->steps[kept++] = *step;
        }
    }
    steps->count = kept;
    free(is_seen);
}

const struct linearity_step *row_history_find_break(struct row_history *history)
{
    unseen_drop(history);
    return linearity_find_break(&history->steps);
}

void row_history_clear(struct row_history *history)
{
    linearity_clear(&history->steps);
}
