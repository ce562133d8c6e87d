#include "tests/sim/model/set_history.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hlc.h"
#include "proto/wide.h"
#include "ring/consistency.h"

/* Two such columns leave room for about a dozen elements. */
#define BALLAST_BYTES (62U * KIB)
#define LIVE_MAX 4U
#define CELLS_PER_ELEMENT 2U

static const uint8_t row_key[] = {'s', 0};

static bool is_to_be_removed(const struct set_element *element)
{
    return element->is_answered && !element->is_rejected && element->removed.at_all == 0;
}

/* The newest first, so that some elements outlive many purges. */
static uint32_t victim_choose(const struct set_history *history, struct random *random,
                              uint32_t *out_live)
{
    uint32_t victim = SET_ELEMENTS_MAX;
    *out_live = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        if (is_to_be_removed(&history->elements[i])) {
            ++*out_live;
            victim = victim == SET_ELEMENTS_MAX || random_below(random, 4) > 0 ? i : victim;
        }
    }
    return victim;
}

static void addition_make(struct set_history *history, struct random *random,
                          struct set_question *question)
{
    struct set_element *element = &history->elements[history->count];
    *element = (struct set_element){
        .stamp = question->stamp, .attempts = 1, .is_conditional = random_below(random, 3) == 0};
    question->verb = SET_ADD;
    question->element = history->count;
    history->count++;
}

static void repetition_make(struct set_history *history, struct random *random,
                            struct set_question *question)
{
    const uint32_t number = (uint32_t)random_below(random, history->count);
    struct set_element *element = &history->elements[number];
    if (!element->is_rejected && !element->is_conditional) {
        element->attempts++;
        question->verb = SET_ADD;
        question->element = number;
        question->stamp = element->stamp;
    }
}

struct set_question set_question_make(struct set_history *history, struct random *random,
                                      uint64_t unix_ms)
{
    history->now++;
    const bool is_weak = history->writes_at_one && random_below(random, 4) == 0;
    struct set_question question = {.verb = SET_READ,
                                    .asked_at = history->now,
                                    .consistency = is_weak ? CONSISTENCY_ONE : CONSISTENCY_QUORUM,
                                    .stamp = hlc_of_unix_ms(unix_ms) | (history->now & 0xffffU)};
    const uint64_t drawn = random_below(random, 10);
    uint32_t live;
    const uint32_t victim = victim_choose(history, random, &live);
    if (history->ballast.at_all == 0) {
        question.verb = SET_BALLAST;
    } else if (drawn == 0 && history->count > 0) {
        repetition_make(history, random, &question);
    } else if (drawn > 2 && (live >= LIVE_MAX || (live > 1 && drawn > 6))) {
        struct set_element *element = &history->elements[victim];
        element->may_be_removed = true;
        question.verb = SET_REMOVE;
        question.element = victim;
        question.stamp = question.stamp > element->stamp ? question.stamp : element->stamp + 1;
    } else if (drawn > 2 && history->count < SET_ELEMENTS_MAX) {
        addition_make(history, random, &question);
    }
    if (question.verb == SET_READ || history->elements[question.element].is_conditional) {
        question.consistency = CONSISTENCY_QUORUM;
    }
    return question;
}

struct set_question set_question_audit(struct set_history *history)
{
    history->now++;
    return (struct set_question){
        .verb = SET_READ, .asked_at = history->now, .consistency = CONSISTENCY_ALL};
}

static struct slice columns_of(const struct set_question *question)
{
    static const uint8_t ballast[BALLAST_BYTES];
    static uint8_t buffer[(2 * BALLAST_BYTES) + KIB];
    struct writer writer = writer_of(buffer, sizeof buffer);
    for (uint8_t i = 0; i < CELLS_PER_ELEMENT; i++) {
        uint8_t name[WIDE_NAME_MAX_BYTES];
        uint8_t value[WIDE_ELEMENT_MAX_BYTES] = {0};
        memset(name, 'a' + i, sizeof name);
        bytes_put_u32_be(value, question->element);
        struct wide_column column = {.kind = WIDE_ELEMENT,
                                     .is_removed = question->verb == SET_REMOVE,
                                     .name = slice_of(name, sizeof name),
                                     .value = slice_of(value, sizeof value)};
        if (question->verb == SET_BALLAST) {
            column.kind = WIDE_LAST;
            column.value = slice_of(ballast, sizeof ballast);
        }
        wide_column_write(&writer, &column);
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct message set_question_ask(const struct set_history *history,
                                const struct set_question *question)
{
    const struct id partition = id_of_name(ID_WIDE, slice_of_text("sets"));
    const struct slice key = slice_of(row_key, 1);
    if (question->verb == SET_READ) {
        return (struct message){.type = MESSAGE_WIDE_READ,
                                .wide_read = {.partition = partition,
                                              .from = key,
                                              .to = slice_of(row_key, sizeof row_key),
                                              .consistency = question->consistency}};
    }
    if (question->verb != SET_BALLAST && history->elements[question->element].is_conditional) {
        return (struct message){.type = MESSAGE_WIDE_CHANGE,
                                .wide_change = {.partition = partition,
                                                .key = key,
                                                .columns = columns_of(question),
                                                .called = question->stamp}};
    }
    return (struct message){.type = MESSAGE_WIDE_WRITE,
                            .wide_write = {.partition = partition,
                                           .key = key,
                                           .columns = columns_of(question),
                                           .stamp = question->stamp,
                                           .consistency = question->consistency}};
}

struct shown {
    uint32_t ballast;
    uint8_t cells[SET_ELEMENTS_MAX];
    uint64_t stamps[SET_ELEMENTS_MAX];
};

/* False: the page has what nobody wrote. */
static bool page_read(const struct set_history *history, const struct message_wide_page *page,
                      struct shown *out_shown)
{
    memset(out_shown, 0, sizeof *out_shown);
    struct reader reader = reader_of(page->row_count > 0 ? page->rows[0].columns : slice_of("", 0));
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        if (column.kind == WIDE_LAST) {
            out_shown->ballast++;
            continue;
        }
        const uint32_t number = column.value.size == WIDE_ELEMENT_MAX_BYTES
                                    ? bytes_get_u32_be(column.value.data)
                                    : history->count;
        if (number >= history->count) {
            return false;
        }
        out_shown->cells[number]++;
        out_shown->stamps[number] = column.stamp;
    }
    return !reader.failed;
}

static bool is_known(const struct set_ack *ack, const struct set_question *read)
{
    const uint32_t at = read->consistency == CONSISTENCY_ALL ? ack->at_all : ack->at_quorum;
    return at != 0 && at < read->asked_at;
}

static const char *element_check(const struct set_element *element, const struct set_question *read,
                                 uint8_t cells)
{
    /* A conditional write without an answer may yet be stamped above the removal. */
    const bool has_final_stamp = !element->is_conditional || element->added.at_all != 0;
    if (cells == 0) {
        return is_known(&element->added, read) && !element->may_be_removed
                   ? "a set has lost an element that nobody removed"
                   : NULL;
    }
    if (cells != CELLS_PER_ELEMENT) {
        return "a set shows half of a write";
    }
    if (element->is_rejected) {
        return "a set shows an element that was rejected";
    }
    return is_known(&element->removed, read) && has_final_stamp
               ? "a removed element is back in its set"
               : NULL;
}

static const char *read_check(const struct set_history *history, const struct set_question *read,
                              const struct shown *shown)
{
    if (is_known(&history->ballast, read) && shown->ballast != CELLS_PER_ELEMENT) {
        return "a row has lost a column beside its set";
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const char *problem = element_check(&history->elements[i], read, shown->cells[i]);
        if (problem != NULL) {
            return problem;
        }
    }
    return NULL;
}

static void ack_note(const struct set_history *history, const struct set_question *question,
                     struct set_ack *ack)
{
    if (ack->at_all == 0) {
        ack->at_all = history->now;
    }
    if (ack->at_quorum == 0 && question->consistency == CONSISTENCY_QUORUM) {
        ack->at_quorum = history->now;
    }
}

const char *set_history_answer(struct set_history *history, const struct set_question *question,
                               const struct message *answer)
{
    static struct shown shown;
    struct set_element *element = &history->elements[question->element];
    const bool is_page = answer != NULL && answer->type == MESSAGE_WIDE_PAGE;
    const bool is_status = answer != NULL && answer->type == MESSAGE_STATUS;
    const bool is_done = is_page || (is_status && answer->status.error == COLUMBA_OK);
    history->now++;
    if (is_page && !page_read(history, &answer->wide_page, &shown)) {
        return "a set shows an element that nobody added";
    }
    if (question->verb == SET_READ) {
        return is_page ? read_check(history, question, &shown) : NULL;
    }
    if (question->verb == SET_ADD) {
        element->is_answered = true;
        element->is_rejected =
            !is_done && is_status && !answer->status.outcome_unknown && element->attempts == 1;
        element->stamp = is_page ? shown.stamps[question->element] : element->stamp;
    }
    if (is_done) {
        history->removals += question->verb == SET_REMOVE;
        struct set_ack *of_element =
            question->verb == SET_ADD ? &element->added : &element->removed;
        ack_note(history, question, question->verb == SET_BALLAST ? &history->ballast : of_element);
    }
    return NULL;
}
