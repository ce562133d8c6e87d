#include "tests/sim/model/table_history.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "proto/tables/table_name.h"
#include "proto/wide.h"
#include "proto/tables/wide_batch.h"

#define ROWS (2 * TABLE_PAIRS)

/* The numbers in a row's columns, by enum wide_kind; 0: absent. */
struct shown {
    uint32_t by[WIDE_GREATEST + 1];
};

uint64_t table_history_tick(struct table_history *history)
{
    history->now++;
    return history->now;
}

uint32_t table_history_begin(struct table_history *history, struct table_call call,
                             uint64_t unix_ms)
{
    COLUMBA_ASSERT(history->count < TABLE_CALLS_MAX);
    const uint64_t previous = history->calls[history->count].stamp;
    call.stamp = hlc_of_unix_ms(unix_ms) > previous ? hlc_of_unix_ms(unix_ms) : previous + 1;
    call.began = table_history_tick(history);
    history->count++;
    history->calls[history->count] = call;
    return history->count;
}

void table_history_batch(const struct table_history *history, uint32_t number, struct writer *rows)
{
    static const char *const names[] = {
        [WIDE_LAST] = "a", [WIDE_FIRST] = "f", [WIDE_GREATEST] = "m"};
    const struct table_call *call = &history->calls[number];
    uint8_t value[sizeof(number)];
    uint8_t buffer[64];
    struct writer columns = writer_of(buffer, sizeof(buffer));
    bytes_put_u32_be(value, number);
    for (uint8_t kind = WIDE_LAST; call->kind == TABLE_PUT && kind <= WIDE_GREATEST; kind++) {
        wide_column_write(&columns, &(struct wide_column){.kind = kind,
                                                          .name = slice_of_text(names[kind]),
                                                          .value = slice_of(value, sizeof(value))});
    }
    for (unsigned i = 0; i < 2; i++) {
        const uint8_t key = (uint8_t)(2 * call->pair + i);
        wide_batch_write(rows, &(struct wide_batch_row){
                                   .key = slice_of(&key, 1),
                                   .removal = call->kind == TABLE_DELETE ? WIDE_REMOVES_ROW : 0,
                                   .columns = writer_done(&columns)});
    }
    COLUMBA_ASSERT(!columns.failed && !rows->failed);
}

static bool is_before(const struct table_call *call, uint64_t time)
{
    return call->acknowledged != 0 && call->acknowledged < time;
}

static bool may_have_written(const struct table_call *call, const struct table_read *read,
                             unsigned pair)
{
    return call->kind != TABLE_CLEAR && call->partition == read->partition && call->pair == pair &&
           !call->is_rejected;
}

static const char *origin_check(const struct table_history *history, const struct table_read *read,
                                unsigned pair, uint32_t number)
{
    if (number > history->count || history->calls[number].kind != TABLE_PUT ||
        !may_have_written(&history->calls[number], read, pair)) {
        return "a row of a table shows what nobody put there, or what was rejected";
    }
    for (uint32_t i = number + 1; i <= history->count; i++) {
        const struct table_call *clear = &history->calls[i];
        if (clear->kind == TABLE_CLEAR && is_before(&history->calls[number], clear->began) &&
            is_before(clear, read->began)) {
            return "a row has outlasted the truncation of its table, or has come back";
        }
        if (clear->kind == TABLE_DELETE && may_have_written(clear, read, pair) &&
            is_before(clear, read->began)) {
            return "a column has outlasted the deletion of its row, or has come back";
        }
    }
    return NULL;
}

/* What the calls since the newest clear demand of a pair. */
struct demands {
    uint32_t newest;   /* acknowledged batch */
    uint32_t deletion; /* the newest that may have been applied */
    uint32_t lasting;  /* the newest acknowledged put that no clear or deletion can have touched */
};

static struct demands demands_find(const struct table_history *history,
                                   const struct table_read *read, unsigned pair)
{
    struct demands demands = {0};
    const struct table_call *clear = NULL;
    const struct table_call *deletion = NULL;
    for (uint32_t i = 1; i <= history->count; i++) {
        const struct table_call *call = &history->calls[i];
        if (call->kind == TABLE_CLEAR) {
            clear = call;
            demands = (struct demands){0};
        }
        if (!may_have_written(call, read, pair)) {
            continue;
        }
        if (call->kind == TABLE_DELETE) {
            deletion = call;
            demands.deletion = i;
            demands.lasting = 0;
        }
        if (is_before(call, read->began)) {
            const bool is_safe =
                (clear == NULL || (is_before(clear, call->began) && !clear->was_repeated)) &&
                (deletion == NULL || is_before(deletion, call->began));
            demands.newest = i;
            demands.lasting = call->kind == TABLE_PUT && is_safe ? i : demands.lasting;
        }
    }
    return demands;
}

static const char *row_check(const struct table_history *history, const struct table_read *read,
                             unsigned pair, const struct shown *shown)
{
    for (unsigned kind = WIDE_LAST; kind <= WIDE_GREATEST; kind++) {
        const char *problem =
            shown->by[kind] == 0 ? NULL : origin_check(history, read, pair, shown->by[kind]);
        if (problem != NULL) {
            return problem;
        }
    }
    const struct demands demands = demands_find(history, read, pair);
    if ((shown->by[WIDE_LAST] != 0 ? shown->by[WIDE_LAST] : demands.deletion) < demands.newest) {
        return "a row lacks an acknowledged batch";
    }
    if (shown->by[WIDE_GREATEST] < demands.lasting ||
        (demands.lasting != 0 && shown->by[WIDE_FIRST] == 0)) {
        return "a first or greatest column is lost that was put after the last deletion";
    }
    return NULL;
}

static bool page_read(const struct message_wide_page *page, struct shown rows[ROWS])
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_wide_row *row = &page->rows[i];
        struct reader reader = reader_of(row->columns);
        struct wide_column column;
        while (wide_column_next(&reader, &column)) {
            if (row->key.size != 1 || row->key.data[0] >= ROWS || column.kind > WIDE_GREATEST ||
                column.value.size != sizeof(uint32_t)) {
                return false;
            }
            rows[row->key.data[0]].by[column.kind] = bytes_get_u32_be(column.value.data);
        }
    }
    return true;
}

const char *table_history_page(const struct table_history *history, const struct table_read *read,
                               const struct message_wide_page *page)
{
    struct shown rows[ROWS] = {0};
    if (!page_read(page, rows)) {
        return "a table has rows or columns that nobody put there";
    }
    for (unsigned row = 0; row < ROWS; row++) {
        const char *problem = row_check(history, read, row / 2, &rows[row]);
        if (problem != NULL) {
            return problem;
        }
        if (read->is_final && rows[row].by[WIDE_LAST] != rows[row ^ 1U].by[WIDE_LAST]) {
            return "half of a batch has stayed";
        }
    }
    return NULL;
}

static bool must_be_listed(const struct table_history *history, uint64_t began, uint8_t partition)
{
    for (uint32_t i = history->count; i > 0; i--) {
        const struct table_call *call = &history->calls[i];
        if (call->kind == TABLE_CLEAR ||
            (call->kind == TABLE_DELETE && call->partition == partition)) {
            return false;
        }
        if (call->partition == partition && call->acknowledged != 0 && call->acknowledged < began) {
            return true;
        }
    }
    return false;
}

const char *table_history_listing(const struct table_history *history, uint64_t began,
                                  struct slice entries)
{
    uint64_t rows[TABLE_PARTITIONS] = {0};
    struct reader reader = reader_of(entries);
    struct partition_entry entry;
    while (partition_entry_next(&reader, &entry)) {
        const unsigned partition = entry.name.size == 3 ? entry.name.data[2] - (unsigned)'0' : ~0U;
        if (partition >= TABLE_PARTITIONS) {
            return "a listing has a partition that nobody wrote";
        }
        rows[partition] += entry.rows;
    }
    for (uint8_t i = 0; i < TABLE_PARTITIONS; i++) {
        if (rows[i] > UINT64_C(2) * TABLE_PAIRS) {
            return "a listing counts more rows than a partition has";
        }
        if (rows[i] < 2 && must_be_listed(history, began, i)) {
            return "a listing misses the rows of an acknowledged batch";
        }
    }
    return NULL;
}
