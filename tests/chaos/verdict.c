#include "tests/chaos/verdict.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

/* Of each kind; the rest is counted. */
#define FAULTS_TOLD 5u

static const char *const fault_names[] = {
#define X(name, text, meaning) text,
    VERDICT_FAULTS(X)
#undef X
};

void verdict_blame(struct verdict *verdict, enum verdict_fault fault, const struct record *record,
                   const char *format, ...)
{
    if (verdict->faults[fault]++ >= FAULTS_TOLD) {
        return;
    }
    fprintf(verdict->out, "%s: at %.1f s, %s %s: ", fault_names[fault],
            (double)(record->end_ms - verdict->start_ms) / 1000, record_call_name(record->call),
            record->user);
    va_list arguments;
    va_start(arguments, format);
    vfprintf(verdict->out, format, arguments);
    va_end(arguments);
    if (verdict->nemesis[0] != '\0') {
        fprintf(verdict->out, " (%.1f s after: %s)",
                (double)(record->end_ms - verdict->nemesis_ms) / 1000, verdict->nemesis);
    }
    fputc('\n', verdict->out);
}

uint64_t verdict_fault_count(const struct verdict *verdict)
{
    uint64_t count = 0;
    for (size_t i = 0; i < VERDICT_FAULT_COUNT; i++) {
        count += verdict->faults[i];
    }
    return count;
}

void verdict_clear(struct verdict *verdict)
{
    ledger_clear(&verdict->ledger);
    for (size_t i = 0; i < CROWD_VALUES; i++) {
        linearity_clear(&verdict->values[i]);
    }
}

static void judge_fault(struct verdict *verdict, const struct record *record)
{
    verdict->nemesis_ms = record->begin_ms;
    memcpy(verdict->nemesis, record->text, sizeof verdict->nemesis);
}

static void judge_end(struct verdict *verdict, const struct record *record)
{
    verdict->has_end = true;
    verdict_all_kept(verdict, record);
    verdict_all_told(verdict, record);
    verdict_all_values(verdict, record);
}

static void count_call(struct verdict *verdict, const struct record *record)
{
    if (record->call <= RECORD_MARKS) {
        verdict->calls++;
        verdict->outcomes[record->outcome]++;
        verdict->acknowledged += record->call == RECORD_SEND && record->outcome == RECORD_DONE;
    }
}

static void judge(struct verdict *verdict, const struct record *record)
{
    static void (*const judges[])(struct verdict *, const struct record *) = {
        [RECORD_READ] = verdict_read,   [RECORD_MARK] = verdict_marked,
        [RECORD_MARKS] = verdict_marks, [RECORD_INBOX] = verdict_inbox,
        [RECORD_TOLD] = verdict_told,   [RECORD_KEPT] = verdict_kept,
        [RECORD_COUNT] = verdict_count, [RECORD_END] = judge_end,
        [RECORD_FAULT] = judge_fault,
    };
    count_call(verdict, record);
    if (record->call == RECORD_GAP) {
        verdict_blame(verdict, VERDICT_GAP, record, "%s", record->device);
    } else if (record->call == RECORD_VALUE) {
        verdict_value(verdict, record);
    } else if (judges[record->call] && record->outcome == RECORD_DONE) {
        judges[record->call](verdict, record);
    }
}

static bool take_all(struct verdict *verdict, FILE *history, struct record *record)
{
    enum record_read read;
    uint64_t line = 0;
    while ((read = record_read(record, history)) == RECORD_READ_GOOD) {
        line++;
        if (verdict->start_ms == 0) {
            verdict->start_ms = record->begin_ms;
        }
        if (!ledger_add(&verdict->ledger, record)) {
            fputs("no result: out of memory\n", verdict->out);
            return false;
        }
    }
    if (read == RECORD_READ_MALFORMED) {
        fprintf(verdict->out, "no result: line %" PRIu64 " of the history is not one of it\n",
                line + 1);
    }
    return read == RECORD_READ_END && ledger_sort(&verdict->ledger);
}

static void say_sum(const struct verdict *verdict)
{
    fprintf(verdict->out,
            "%" PRIu64 " calls: %" PRIu64 " done, %" PRIu64 " refused, %" PRIu64
            " unknown; %" PRIu64 " messages acknowledged, %" PRIu64 " changes of values\n",
            verdict->calls, verdict->outcomes[RECORD_DONE], verdict->outcomes[RECORD_REFUSED],
            verdict->outcomes[RECORD_UNKNOWN], verdict->acknowledged, verdict->changes);
    for (size_t i = 0; i < VERDICT_FAULT_COUNT; i++) {
        fprintf(verdict->out, "%s%" PRIu64 " %s", i > 0 ? ", " : "", verdict->faults[i],
                fault_names[i]);
    }
    fputc('\n', verdict->out);
}

bool verdict_reach(struct verdict *verdict, FILE *history, FILE *out)
{
    memset(verdict, 0, sizeof *verdict);
    verdict->out = out;
    struct record *record = malloc(sizeof *record);
    bool is_taken = record && take_all(verdict, history, record);
    rewind(history);
    while (is_taken && record_read(record, history) == RECORD_READ_GOOD) {
        judge(verdict, record);
    }
    free(record);
    if (!is_taken) {
        return false;
    }
    say_sum(verdict);
    if (!verdict->has_end) {
        fputs("no result: the history has no end\n", out);
    }
    return verdict->has_end && verdict_fault_count(verdict) == 0;
}
