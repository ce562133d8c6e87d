/*
 * Parses times as databases and spreadsheets write them:
 *
 *     2024-03-15T15:04:00.12Z      2024-03-15 20:34:00+05:30      3/15/2024 3:04 PM
 *     1710515040 (Unix time in s, ms, µs or ns)      45366.6278 (a spreadsheet's serial day)
 *     a UUID of version 1 (TIMEUUID) or 7
 */
#ifndef COLUMBA_CLIENT_TOOLS_TIMESTAMP_H
#define COLUMBA_CLIENT_TOOLS_TIMESTAMP_H

#include "tools/dates/date_text.h"

/* The time is `ms` after `date`, or after 1970 if there is no date. */
struct timestamp {
    struct written_date date;
    int64_t ms;
    bool has_date;
    bool is_utc;           /* otherwise a local time */
    bool is_epoch_assumed; /* a number without a format was taken for a Unix time */
    char zone[8];          /* what %Z matched, such as "EDT" */
};

/* `format`: NULL, or a pattern for strptime(3), in which %f is a fraction of a second; or what a
 * number counts: "unix", "apple" (from 2001), "dotnet" or "filetime" (100 ns from 1 or 1601). */
bool timestamp_parse(struct slice text, const char *format, struct timestamp *out_time);
bool timestamp_of_uuid(struct slice text, struct timestamp *out_time);

#endif
