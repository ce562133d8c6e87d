#include "tests/sim/model/register_history.h"

#include "base/assert.h"
#include "base/bytes.h"

struct register_question register_question_make(struct register_history *history,
                                                const struct id *id, uint64_t revision,
                                                const struct id *operation)
{
    struct register_question question = {.id = *id, .revision = revision};
    if (operation != NULL) {
        COLUMBA_ASSERT(history->change_count < REGISTER_CHANGES_MAX);
        question.operation = *operation;
        question.change = ++history->change_count;
        bytes_put_u32_be(question.value, question.change);
    }
    return question;
}

struct message register_question_ask(const struct register_history *history,
                                     struct register_question *question)
{
    question->told = history->told;
    if (question->change == 0) {
        return (struct message){.type = MESSAGE_REGISTER_READ,
                                .register_read = {.id = question->id}};
    }
    return (struct message){
        .type = MESSAGE_REGISTER_CHANGE,
        .register_change = {.id = question->id,
                            .operation = question->operation,
                            .revision = question->revision,
                            .value = slice_of(question->value, sizeof question->value)}};
}

static const char *value_see(struct register_history *history,
                             const struct message_register_state *state)
{
    uint32_t value = state->value.size == 4 ? bytes_get_u32_be(state->value.data) : 0;
    if (state->revision > history->change_count || value > history->change_count ||
        (state->revision > 0) != (value > 0)) {
        return "a register has a value that nobody gave it";
    }
    uint32_t *known = &history->values[state->revision];
    if (*known != 0 && *known != value) {
        return "a register's revision has another value than before";
    }
    *known = value;
    return history->is_refused[value] ? "a register has a value that was refused" : NULL;
}

static const char *change_done(struct register_history *history,
                               const struct register_question *question)
{
    uint32_t *value = &history->values[question->revision + 1];
    if (*value != 0 && *value != question->change) {
        return "two changes of a register have one revision";
    }
    *value = question->change;
    return NULL;
}

static const char *change_refused(struct register_history *history,
                                  const struct register_question *question)
{
    history->is_refused[question->change] = true;
    for (uint64_t i = 0; i <= history->told; i++) {
        if (history->values[i] == question->change) {
            return "a register's value was seen, and is refused";
        }
    }
    return NULL;
}

const char *register_history_answer(struct register_history *history,
                                    const struct register_question *question,
                                    const struct message_register_state *state)
{
    if (state->revision < question->told) {
        return "a register has an older revision than somebody was told before";
    }
    const char *problem = value_see(history, state);
    if (problem != NULL) {
        return problem;
    }
    history->told = state->revision > history->told ? state->revision : history->told;
    if (state->was_changed) {
        return change_done(history, question);
    }
    return question->change != 0 && !state->is_unsure ? change_refused(history, question) : NULL;
}
