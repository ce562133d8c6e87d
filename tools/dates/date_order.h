/*
 * Turns written dates into days: decides from all dates of a file whether the day, the month or
 * the year comes first, and converts other calendars to the Gregorian.
 */
#ifndef COLUMBA_CLIENT_TOOLS_DATE_ORDER_H
#define COLUMBA_CLIENT_TOOLS_DATE_ORDER_H

#include "tools/dates/date_text.h"

/* The date as seconds since 1970 on a clock without a zone. `order` applies unless the date shows
 * its own. False: there is no such day, or it depends on an unknown order. */
bool date_resolve(const struct written_date *date, enum date_order order, int64_t now_s,
                  int64_t *out_local_s);

/* Starts as zero, with now_s set. */
struct date_evidence {
    int64_t now_s;
    struct date_candidate {
        uint64_t impossible; /* dates that do not exist in this order, or are in the future */
        uint64_t reversals;  /* days that precede the day before them */
        int64_t last_day;
        int64_t min_day;
        int64_t max_day;
    } candidates[DATE_ORDER_COUNT];
    bool order_matters; /* swapping day and month changes some date */
    bool has_other_than_dots;
};

/* `is_in_sequence`: the date is expected to follow the last such date. */
void date_evidence_add(struct date_evidence *evidence, const struct written_date *date,
                       bool is_in_sequence);
/* DATE_ORDER_UNKNOWN if the evidence does not decide. */
enum date_order date_evidence_decide(const struct date_evidence *evidence);
/* "dmy", "mdy" or "ymd"; anything else is DATE_ORDER_UNKNOWN. */
enum date_order date_order_of_name(const char *name);

#endif
