/*
 * The checker: reads a history twice, first what was asked, then what was answered, and holds one
 * against the other.
 *
 * What users rely on, and how it is called when it is not so, stands in VERDICT_FAULTS. A fault is
 * told with its time and with what the nemesis had done last.
 */
#ifndef COLUMBA_CHAOS_VERDICT_H
#define COLUMBA_CHAOS_VERDICT_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "tests/chaos/ledger.h"
#include "tests/chaos/record.h"
#include "tests/chaos/watermark.h"
#include "tests/sim/model/linearity.h"

#define VERDICT_FAULTS(X)                                                                          \
    X(LOST, "lost", "acknowledged or shown, and not there in the end")                             \
    X(MISSED, "missed", "acknowledged or shown before a read began that should have had it")       \
    X(BACK, "back", "deleted, and read again")                                                     \
    X(INVENTED, "invented", "there, and nobody sent it, or the send was refused for certain")      \
    X(ALTERED, "altered", "with a text, sender or deletion that it cannot have")                   \
    X(ORDER, "order", "a page that is not in the order of its ids, or has one twice")              \
    X(MARKER, "marker", "a mark of what was read or delivered that went back")                     \
    X(UNREAD, "unread", "a count in the end that is not what is there above the marker")           \
    X(UNTOLD, "untold", "a device that was never told of a message")                               \
    X(TWICE, "twice", "a session that handed over a message twice")                                \
    X(VALUE, "value", "reads and changes of a value that are not linearizable")                    \
    X(GAP, "gap", "a device that was told that something may be missing")

enum verdict_fault {
#define X(name, text, meaning) VERDICT_##name,
    VERDICT_FAULTS(X)
#undef X
        VERDICT_FAULT_COUNT
};

struct verdict {
    struct ledger ledger;
    FILE *out;
    uint64_t faults[VERDICT_FAULT_COUNT];
    uint64_t calls;
    uint64_t outcomes[3];  /* of calls, by enum record_outcome */
    uint64_t acknowledged; /* sends */
    uint64_t changes;      /* of values, that were done */
    struct linearity values[CROWD_VALUES];
    uint64_t pages;
    bool has_end;
    struct verdict_marks {
        struct watermark inbox; /* the read marker */
        struct watermark read;  /* as others see it */
        struct watermark delivered;
    } marks[CROWD_USERS][CROWD_CONVERSATIONS];
    /* What the nemesis did last. */
    char nemesis[RECORD_TEXT_BYTES];
    uint64_t nemesis_ms;
    uint64_t start_ms;
};

/* True: the history is whole, and without a fault. What is wrong, and a sum, go to `out`. */
bool verdict_reach(struct verdict *verdict, FILE *history, FILE *out);
uint64_t verdict_fault_count(const struct verdict *verdict);
void verdict_clear(struct verdict *verdict);

/* Adds a fault; the first few of each kind are told. */
__attribute__((format(printf, 4, 5))) void verdict_blame(struct verdict *verdict,
                                                         enum verdict_fault fault,
                                                         const struct record *record,
                                                         const char *format, ...);

/* verdict_page.c: READ and KEPT. */
void verdict_read(struct verdict *verdict, const struct record *record);
void verdict_kept(struct verdict *verdict, const struct record *record);
/* Whatever should be there in the end is. */
void verdict_all_kept(struct verdict *verdict, const struct record *record);
/* verdict_inbox.c: MARK, MARKS, INBOX and COUNT. */
void verdict_marked(struct verdict *verdict, const struct record *record);
void verdict_marks(struct verdict *verdict, const struct record *record);
void verdict_inbox(struct verdict *verdict, const struct record *record);
void verdict_count(struct verdict *verdict, const struct record *record);
/* verdict_device.c: TOLD. */
void verdict_told(struct verdict *verdict, const struct record *record);
void verdict_all_told(struct verdict *verdict, const struct record *record);
/* verdict_value.c: VALUE, whatever its outcome. */
void verdict_value(struct verdict *verdict, const struct record *record);
void verdict_all_values(struct verdict *verdict, const struct record *record);

#endif
