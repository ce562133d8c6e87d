/*
 * Parses a date and time as any locale writes it, without knowing the locale:
 *
 *     15/03/2024, 15:04      2024. 3. 15. 오후 3:04      15:04, 15 Mar 2024      3/15/R6, 3:04 PM
 *
 * One date often cannot show the order of its fields, so date_order.h decides that for a file.
 */
#ifndef COLUMBA_CLIENT_TOOLS_DATE_TEXT_H
#define COLUMBA_CLIENT_TOOLS_DATE_TEXT_H

#include "base/slice.h"

/* Enough for a weekday, a month and a day period in a script with three bytes per letter. */
#define DATE_TEXT_MAX_BYTES 160u

enum date_order { DATE_ORDER_UNKNOWN, DATE_DMY, DATE_MDY, DATE_YMD, DATE_ORDER_COUNT };

struct written_date {
    int fields[3];         /* day, month and year, in some order */
    enum date_order order; /* if this date alone shows it */
    int era_offset;        /* added to the year */
    int second;            /* of the day */
    int clock_fields;      /* 0: no time of day; 2: hours and minutes; 3: seconds too */
    char separator;        /* between the date's fields; 0: spaces or words */
    bool has_filler;       /* a word such as "at" */
};

enum date_parse_result {
    DATE_INVALID,
    DATE_UNKNOWN_WORD, /* shaped like a date, but with a word of no locale */
    DATE_PARSED,
};

enum date_parse_result date_text_parse(struct slice text, struct written_date *out_date);
/* 1 to 12 for a month's name in any language; 0: unknown or ambiguous. */
int date_text_month(struct slice name);

#endif
