#include "tools/dates/date_order.h"

#include <strings.h>
#include <time.h>

#include "tools/dates/locale_table.h"

#define DAY_S 86400
#define YEAR_S 31556952
#define BUDDHIST_OFFSET 543
/* A pasted line or a wrong clock also reverses time, so a small lead proves nothing. */
#define REVERSAL_MAJORITY 4
/* Read day first, 24/03/15 and 24/03/16 are a year apart instead of a day. */
#define SPAN_RATIO 5

static int gregorian_year(int year, int64_t now_s)
{
    int next_year = 1971 + (int)(now_s / YEAR_S);
    if (year < 100) {
        int buddhist = 2500 + year - BUDDHIST_OFFSET;
        return buddhist >= 2009 && buddhist <= next_year ? buddhist : 2000 + year;
    }
    return year >= 1970 + BUDDHIST_OFFSET ? year - BUDDHIST_OFFSET : year;
}

static bool day_start(int year, int month, int day, int64_t *out_s)
{
    if (month < 1 || month > 12 || day < 1 || day > 31) {
        return false;
    }
    if (year >= LOCALE_PERSIAN_YEAR_MIN && year < LOCALE_PERSIAN_YEAR_MIN + LOCALE_HIJRI_YEARS) {
        struct locale_month hijri = locale_hijri_months[year - LOCALE_PERSIAN_YEAR_MIN][month - 1];
        *out_s = (int64_t)(hijri.first_day + day - 1) * DAY_S;
        return day <= hijri.day_count;
    }
    struct tm parts = {.tm_year = year - 1900, .tm_mon = month - 1, .tm_mday = day};
    *out_s = timegm(&parts);
    return year >= 1900 && parts.tm_mday == day;
}

bool date_resolve(const struct written_date *date, enum date_order order, int64_t now_s,
                  int64_t *out_local_s)
{
    static const struct {
        int year, month, day;
    } positions[] = {[DATE_DMY] = {2, 1, 0}, [DATE_MDY] = {2, 0, 1}, [DATE_YMD] = {0, 1, 2}};
    int64_t start_s;
    order = date->order ? date->order : order;
    int year = date->fields[positions[order].year] + date->era_offset;
    if (!order || !day_start(gregorian_year(year, now_s), date->fields[positions[order].month],
                             date->fields[positions[order].day], &start_s)) {
        return false;
    }
    *out_local_s = start_s + date->second;
    return true;
}

static void candidate_add(struct date_candidate *candidate, int64_t day, bool is_in_sequence)
{
    if (is_in_sequence) {
        candidate->reversals += day < candidate->last_day;
        candidate->last_day = day;
    }
    candidate->min_day =
        candidate->max_day == 0 || day < candidate->min_day ? day : candidate->min_day;
    candidate->max_day = day > candidate->max_day ? day : candidate->max_day;
}

void date_evidence_add(struct date_evidence *evidence, const struct written_date *date,
                       bool is_in_sequence)
{
    if (date->order) {
        return;
    }
    bool is_possible = false;
    for (enum date_order order = DATE_DMY; order < DATE_ORDER_COUNT; order++) {
        struct date_candidate *candidate = &evidence->candidates[order];
        int64_t local_s;
        if (!date_resolve(date, order, evidence->now_s, &local_s) ||
            local_s > evidence->now_s + DAY_S) {
            candidate->impossible++;
            continue;
        }
        is_possible = true;
        candidate_add(candidate, local_s / DAY_S, is_in_sequence);
    }
    evidence->order_matters |= is_possible && date->fields[0] != date->fields[1];
    evidence->has_other_than_dots |= date->separator != '.';
}

static bool beats(const struct date_candidate *a, const struct date_candidate *b)
{
    return a->impossible != b->impossible ? a->impossible < b->impossible
                                          : a->reversals * REVERSAL_MAJORITY < b->reversals;
}

enum date_order date_evidence_decide(const struct date_evidence *evidence)
{
    const struct date_candidate *dmy = &evidence->candidates[DATE_DMY];
    const struct date_candidate *mdy = &evidence->candidates[DATE_MDY];
    const struct date_candidate *ymd = &evidence->candidates[DATE_YMD];
    /* A leading two-digit year is rare enough that a few wrong dates are as likely a cause. */
    bool is_denser = ymd->impossible == 0 &&
                     (ymd->max_day - ymd->min_day) * SPAN_RATIO < dmy->max_day - dmy->min_day;
    if ((beats(ymd, dmy) || is_denser) && beats(ymd, mdy)) {
        return DATE_ORDER_UNKNOWN;
    }
    if (beats(mdy, dmy)) {
        return DATE_MDY;
    }
    /* Locales that write dots and end with the year start with the day. */
    bool is_dmy = beats(dmy, mdy) || !evidence->order_matters || !evidence->has_other_than_dots;
    return is_dmy ? DATE_DMY : DATE_ORDER_UNKNOWN;
}

enum date_order date_order_of_name(const char *name)
{
    static const char *const names[] = {[DATE_DMY] = "dmy", [DATE_MDY] = "mdy", [DATE_YMD] = "ymd"};
    for (enum date_order order = DATE_DMY; order < DATE_ORDER_COUNT; order++) {
        if (strcasecmp(name, names[order]) == 0) {
            return order;
        }
    }
    return DATE_ORDER_UNKNOWN;
}
