#include "tests/sim/model/wide_history.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hlc.h"
#include "proto/wide.h"

struct wide_question wide_question_write(struct wide_history *history, uint8_t row, bool is_removal,
                                         uint64_t unix_ms)
{
    uint32_t number = ++history->write_count;
    COLUMBA_ASSERT(number <= WIDE_WRITES_MAX && row < WIDE_ROWS);
    history->writes[number].stamp = hlc_of_unix_ms(unix_ms) | number;
    history->writes[number].row = row;
    history->writes[number].is_removal = is_removal;
    return (struct wide_question){.write = number, .row = row};
}

struct wide_question wide_question_range(struct wide_history *history, uint8_t row, uint8_t end,
                                         uint64_t unix_ms)
{
    struct wide_question range = wide_question_write(history, row, true, unix_ms);
    for (uint8_t other = row + 1; other < end; other++) {
        const uint32_t number = wide_question_write(history, other, true, unix_ms).write;
        history->writes[number].stamp = history->writes[range.write].stamp;
    }
    range.end = end;
    range.is_range = true;
    return range;
}

struct wide_question wide_question_part(const struct wide_question *range, uint8_t row)
{
    COLUMBA_ASSERT(range->is_range && row >= range->row && row < range->end);
    struct wide_question part = *range;
    part.write += (uint32_t)(row - range->row);
    part.row = row;
    return part;
}

bool wide_history_has_stamp(const struct wide_history *history, const struct wide_question *range,
                            uint64_t stamp)
{
    for (uint32_t i = 1; i <= history->write_count; i++) {
        if (history->writes[i].row >= range->row && history->writes[i].row < range->end &&
            history->writes[i].stamp == stamp) {
            return true;
        }
    }
    return false;
}

void wide_question_make_permanent(struct wide_history *history, struct wide_question *question)
{
    COLUMBA_ASSERT(history->writes[question->write].is_removal);
    question->permanent_stamp = history->writes[question->write].stamp;
    history->writes[question->write].stamp = UINT64_MAX;
}

static struct slice key_of(uint8_t row, uint8_t buffer[2])
{
    buffer[0] = 'r';
    buffer[1] = (uint8_t)('0' + row);
    return slice_of(buffer, 2);
}

static bool has_greatest(uint8_t row)
{
    return row % 2 == 0;
}

static struct slice columns_of(uint8_t row, uint32_t number, uint8_t *buffer, size_t size)
{
    uint8_t value[4];
    struct writer writer = writer_of(buffer, size);
    bytes_put_u32_be(value, number);
    const struct slice given = slice_of(value, sizeof value);
    wide_column_write(&writer, &(struct wide_column){
                                   .kind = WIDE_LAST, .name = slice_of("a", 1), .value = given});
    wide_column_write(&writer, &(struct wide_column){
                                   .kind = WIDE_LAST, .name = slice_of("b", 1), .value = given});
    if (has_greatest(row)) {
        wide_column_write(
            &writer,
            &(struct wide_column){.kind = WIDE_GREATEST, .name = slice_of("m", 1), .value = given});
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct message wide_question_ask(const struct wide_history *history, struct wide_question *question,
                                 const struct id *partition)
{
    question->known = history->known;
    if (question->write == 0) {
        return (struct message){.type = MESSAGE_WIDE_READ,
                                .wide_read = {.partition = *partition,
                                              .from = key_of(question->row, question->key),
                                              .to = key_of(question->end, question->end_key),
                                              .backwards = question->backwards,
                                              .limit = question->limit,
                                              .consistency = question->consistency}};
    }
    if (question->is_range) {
        return (struct message){.type = MESSAGE_WIDE_CLEAR,
                                .wide_clear = {.partition = *partition,
                                               .from = key_of(question->row, question->key),
                                               .to = key_of(question->end, question->end_key),
                                               .stamp = history->writes[question->write].stamp,
                                               .reports_loss = question->reports_loss}};
    }
    if (question->permanent_stamp != 0) {
        return (struct message){.type = MESSAGE_WIDE_WRITE,
                                .wide_write = {.partition = *partition,
                                               .key = key_of(question->row, question->key),
                                               .removal = WIDE_REMOVES_FOR_GOOD,
                                               .stamp = question->permanent_stamp}};
    }
    bool is_removal = history->writes[question->write].is_removal;
    return (struct message){
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = *partition,
                       .key = key_of(question->row, question->key),
                       .columns = is_removal
                                      ? slice_of(NULL, 0)
                                      : columns_of(question->row, question->write,
                                                   question->columns, sizeof question->columns),
                       .removal = is_removal ? WIDE_REMOVES_ROW : WIDE_REMOVES_NOTHING,
                       .stamp = history->writes[question->write].stamp,
                       .reports_loss = question->reports_loss}};
}

static void known_raise(struct wide_history *history, uint8_t row, uint64_t stamp)
{
    uint64_t *known = &history->known.stamp[row];
    *known = stamp > *known ? stamp : *known;
}

/* The number was put, or shown, after the removal that the question knew of. */
static void greatest_raise(struct wide_history *history, const struct wide_question *question,
                           uint8_t row, uint32_t number)
{
    const uint64_t removed = question->known.removed[row];
    uint64_t *after = &history->known.greatest_after[row];
    uint32_t *greatest = &history->known.greatest[row];
    if (removed > *after || (removed == *after && number > *greatest)) {
        *after = removed;
        *greatest = number;
    }
}

/* That may have been stored; 0: there is none. */
static uint64_t latest_removal(const struct wide_history *history, uint8_t row)
{
    uint64_t latest = 0;
    for (uint32_t i = 1; i <= history->write_count; i++) {
        if (history->writes[i].row == row && history->writes[i].is_removal &&
            !history->writes[i].is_refused && history->writes[i].stamp > latest) {
            latest = history->writes[i].stamp;
        }
    }
    return latest;
}

bool wide_history_may_be_gone(const struct wide_history *history, uint8_t row)
{
    return latest_removal(history, row) == UINT64_MAX;
}

void wide_history_acknowledged(struct wide_history *history, const struct wide_question *question,
                               uint64_t newer_stamp)
{
    const uint8_t row = question->row;
    const uint64_t stamp = history->writes[question->write].stamp;
    known_raise(history, row, stamp);
    if (!history->writes[question->write].is_removal) {
        if (has_greatest(row) && stamp > question->known.removed[row]) {
            greatest_raise(history, question, row, question->write);
        }
    } else if (newer_stamp == 0 && stamp > history->known.removed[row]) {
        history->known.removed[row] = stamp;
    }
}

const char *wide_history_loss(const struct wide_history *history,
                              const struct wide_question *question, uint64_t newer_stamp)
{
    const uint64_t stamp = history->writes[question->write].stamp;
    bool is_removed_anyway = false;
    bool is_written = false;
    for (uint32_t i = 1; i <= history->write_count; i++) {
        if (history->writes[i].row == question->row && history->writes[i].stamp > stamp) {
            is_removed_anyway = is_removed_anyway || history->writes[i].is_removal;
            is_written = is_written || history->writes[i].stamp == newer_stamp;
        }
    }
    if (newer_stamp != 0) {
        return is_written ? NULL : "a write is said to lose to a timestamp that none has";
    }
    const bool may_hold = history->writes[question->write].is_removal && is_removed_anyway;
    return question->reports_loss && !may_hold && question->known.stamp[question->row] > stamp
               ? "a write has lost to one that was acknowledged before, and is not told so"
               : NULL;
}

void wide_history_refused(struct wide_history *history, const struct wide_question *question)
{
    history->writes[question->write].is_refused = true;
}

/* A put to this row that was not refused? */
static bool is_put(const struct wide_history *history, uint8_t row, uint32_t number)
{
    return number > 0 && number <= history->write_count && history->writes[number].row == row &&
           !history->writes[number].is_removal && !history->writes[number].is_refused;
}

/* `a` and `b` are not there: which removal may have taken them? */
static const char *absence_check(struct wide_history *history, const struct wide_question *question,
                                 uint8_t row)
{
    uint64_t known = question->known.stamp[row];
    uint64_t removed = 0;
    for (uint32_t i = 1; i <= history->write_count; i++) {
        uint64_t stamp = history->writes[i].stamp;
        bool is_one = history->writes[i].row == row && history->writes[i].is_removal &&
                      !history->writes[i].is_refused && stamp >= known;
        removed = is_one && (removed == 0 || stamp < removed) ? stamp : removed;
    }
    if (known == 0) {
        return NULL;
    }
    known_raise(history, row, removed);
    return removed == 0 ? "a row is gone that nobody removed" : NULL;
}

/* The three columns, as numbers; 0: it is not there. */
struct shown {
    uint32_t a, b, m;
    uint64_t a_stamp, b_stamp;
};

static bool row_read(struct slice columns, struct shown *out_shown)
{
    struct reader reader = reader_of(columns);
    struct wide_column column;
    *out_shown = (struct shown){0};
    while (wide_column_next(&reader, &column)) {
        if (column.value.size != 4 || column.name.size != 1) {
            return false;
        }
        uint32_t number = bytes_get_u32_be(column.value.data);
        if (column.kind == WIDE_GREATEST) {
            out_shown->m = number;
        } else if (column.name.data[0] == 'a') {
            out_shown->a = number;
            out_shown->a_stamp = column.stamp;
        } else {
            out_shown->b = number;
            out_shown->b_stamp = column.stamp;
        }
    }
    return !reader.failed;
}

static const char *row_check(struct wide_history *history, const struct wide_question *question,
                             uint8_t row, const struct shown *shown)
{
    if (shown->a != shown->b || shown->a_stamp != shown->b_stamp) {
        return "a row shows half of a put";
    }
    if (shown->m < question->known.greatest[row] &&
        latest_removal(history, row) <= question->known.greatest_after[row]) {
        return "a greatest value has become less";
    }
    if ((shown->a != 0 && !is_put(history, row, shown->a)) ||
        (shown->m != 0 && !is_put(history, row, shown->m)) ||
        (shown->a != 0 && history->writes[shown->a].stamp != shown->a_stamp)) {
        return "a row shows what nobody put there, or what was refused";
    }
    if (shown->m != 0 && history->writes[shown->m].stamp < question->known.removed[row]) {
        return "a greatest value has outlasted the removal of its row, or has come back";
    }
    greatest_raise(history, question, row, shown->m);
    if (shown->a == 0) {
        return absence_check(history, question, row);
    }
    if (shown->a_stamp < question->known.stamp[row]) {
        return "a row shows what was written over or removed before";
    }
    known_raise(history, row, shown->a_stamp);
    return NULL;
}

const char *wide_history_page(struct wide_history *history, const struct wide_question *question,
                              const struct message_wide_page *page)
{
    const struct shown nothing = {0};
    uint8_t key[2];
    uint32_t at = 0;
    uint8_t count = (uint8_t)(question->end - question->row);
    for (uint8_t i = 0; i < count; i++) {
        uint8_t row = (uint8_t)(question->backwards ? question->end - 1 - i : question->row + i);
        struct slice place = key_of(row, key);
        struct shown shown = nothing;
        if (at < page->row_count && slice_equal(page->rows[at].key, place) &&
            !row_read(page->rows[at++].columns, &shown)) {
            return "a row has columns that nobody put there";
        }
        const char *problem = row_check(history, question, row, &shown);
        if (problem != NULL) {
            return problem;
        }
        if (page->more && slice_equal(page->next, place)) {
            break;
        }
    }
    return at < page->row_count ? "a scan shows rows out of their order" : NULL;
}
