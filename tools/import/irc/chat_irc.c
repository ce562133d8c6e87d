/*
 * Logs of IRC: irssi, WeeChat, HexChat, ZNC, eggdrop and what looks like them. A line is
 *
 *     STAMP <nick> text         a message            STAMP nick TAB text        the same, WeeChat
 *     STAMP * nick text         an action            STAMP -nick- text          a notice
 *
 * with a STAMP of HH:MM[:SS], in brackets or not, a date before it or not. Where it has no date,
 * the day is that of the last line that told one ("--- Day changed …"), of the file's name, or of
 * --date; a time that falls by half a day is of the day after. Joins, parts and other events are
 * left out, and so are colour codes.
 *
 * If all hours are from 1 to 12 and the time falls within a day, the clock has twelve hours.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_presence.h"
#include "tools/import/input.h"
#include "tools/import/irc/irc_archive.h"
#include "tools/import/line_reader.h"

#define DAY_SECONDS 86400
#define HALF_DAY_SECONDS (DAY_SECONDS / 2)
/* The end of summer time, or a bouncer's playback, sets the time back by less. */
#define FALL_MAX_SECONDS 7200
#define NICK_BYTES 128

struct irc {
    struct chat_reading *reading;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    struct chat_time day; /* year 0: not known yet */
    int last_second;
    bool has_twelve_hours;
    bool is_day_start; /* so 12:05 is just after midnight */
    int64_t last_ms;
};

struct irc_stamp {
    struct chat_time time; /* year 0 where it tells no date */
    bool has_period;       /* AM or PM */
    bool has_zone;
    long offset_s;
};

/* Digits, `least` to `most` of them. NULL: there are none. */
static const char *digits(const char *text, int least, int most, int *out_number)
{
    int count = 0;
    int number = 0;
    while (count < most && isdigit((unsigned char)text[count])) {
        number = number * 10 + (text[count++] - '0');
    }
    *out_number = number;
    return count >= least ? text + count : NULL;
}

/* HH:MM[:SS[.fff]] */
static const char *take_clock(const char *text, int *out_second)
{
    int hour;
    int minute;
    int second = 0;
    text = digits(text, 1, 2, &hour);
    text = text && *text == ':' ? digits(text + 1, 2, 2, &minute) : NULL;
    if (text && *text == ':') {
        text = digits(text + 1, 2, 2, &second);
    }
    if (!text || hour > 23 || minute > 59 || second > 60) {
        return NULL;
    }
    while (*text == '.' || (text[-1] == '.' && isdigit((unsigned char)*text)) ||
           (isdigit((unsigned char)*text) && isdigit((unsigned char)text[-1]))) {
        text++;
    }
    *out_second = hour * 3600 + minute * 60 + (second < 60 ? second : 59);
    return text;
}

/* YYYY-MM-DD */
static const char *take_date(const char *text, struct chat_time *out_day)
{
    struct chat_time day = {0};
    text = digits(text, 4, 4, &day.year);
    text = text && *text == '-' ? digits(text + 1, 2, 2, &day.month) : NULL;
    text = text && *text == '-' ? digits(text + 1, 2, 2, &day.day) : NULL;
    if (text) {
        *out_day = day;
    }
    return text;
}

/* A month's name, in any language, and the spaces after it. */
static const char *take_month(const char *text, int *out_month)
{
    size_t size = strcspn(text, " ");
    *out_month = date_text_month(slice_of(text, size));
    return *out_month > 0 ? text + size + strspn(text + size, " ") : NULL;
}

/* "Mon DD " before the clock, HexChat: the year is the log's, or the next where the month has
 * fallen by more than half of one. */
static const char *take_month_day(const struct irc *irc, const char *text,
                                  struct chat_time *out_day)
{
    int month;
    int day;
    text = take_month(text, &month);
    text = text ? digits(text, 1, 2, &day) : NULL;
    if (!text || *text != ' ') {
        return NULL;
    }
    bool is_next_year = irc->day.year > 0 && month < irc->day.month - 6;
    *out_day = (struct chat_time){.year = irc->day.year + is_next_year, .month = month, .day = day};
    return text + 1;
}

static const char *take_period(const char *text, struct irc_stamp *stamp)
{
    const char *word = text + (*text == ' ');
    const bool is_pm = strncasecmp(word, "pm", 2) == 0;
    stamp->has_period = (is_pm || strncasecmp(word, "am", 2) == 0) && strchr("]) \t", word[2]);
    if (stamp->has_period) {
        stamp->time.second = stamp->time.second % HALF_DAY_SECONDS + (is_pm ? HALF_DAY_SECONDS : 0);
    }
    return stamp->has_period ? word + 2 : text;
}

/* The stamp; what follows it. NULL: there is none. */
static const char *take_stamp(const struct irc *irc, const char *text, struct irc_stamp *out_stamp)
{
    struct chat_time *out_day = &out_stamp->time;
    struct tm zone = {0};
    bool is_bracketed = *text == '[' || *text == '(';
    text += is_bracketed;
    *out_stamp = (struct irc_stamp){0};
    const char *dated = take_date(text, out_day);
    if (dated && (*dated == 'T' || *dated == ' ')) {
        text = dated + 1;
    } else if ((dated = take_month_day(irc, text, out_day)) != NULL) {
        text = dated;
    }
    text = take_clock(text, &out_day->second);
    if (!text) {
        return NULL;
    }
    text = take_period(text, out_stamp);
    const char *zoned = *text && strchr("Z+-", *text) ? strptime(text, "%z", &zone) : NULL;
    out_stamp->has_zone = zoned != NULL;
    out_stamp->offset_s = zone.tm_gmtoff;
    text = zoned ? zoned : text;
    if (is_bracketed) {
        return *text == ']' || *text == ')' ? text + 1 : NULL;
    }
    return text;
}

/* "Tue Jan 02 [12:00:00] 2024" somewhere behind a mark. False: it is not there. */
static bool take_long_date(const char *text, struct chat_time *out_day)
{
    for (; (text = strchr(text, ' ')) != NULL; text++) {
        struct chat_time day = {0};
        int second = 0;
        const char *at = take_month(text + 1, &day.month);
        at = at ? digits(at, 1, 2, &day.day) : NULL;
        if (!at) {
            continue;
        }
        at += strspn(at, " ");
        const char *clock = take_clock(at, &second);
        at = clock ? clock + strspn(clock, " ") : at;
        if (digits(at, 4, 4, &day.year)) {
            *out_day = day;
            return true;
        }
    }
    return false;
}

static bool tells_day(struct irc *irc, const char *line)
{
    static const char *const marks[] = {
        "--- Log opened",        "--- Day changed",        "--- Log closed",
        "**** BEGIN LOGGING AT", "**** ENDING LOGGING AT", "Session Start:",
        "Session Close:",        "Session Time:",          "Session Ident:"};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (strncmp(line, marks[i], strlen(marks[i])) == 0) {
            if (take_long_date(line, &irc->day)) {
                irc->is_day_start = strstr(line, "Day changed") || strstr(line, "Session Time");
                irc->last_second = 0;
            }
            return true;
        }
    }
    return false;
}

static void next_day(struct chat_time *day)
{
    struct tm parts = {.tm_year = day->year - 1900,
                       .tm_mon = day->month - 1,
                       .tm_mday = day->day + 1,
                       .tm_hour = 12,
                       .tm_isdst = -1};
    mktime(&parts);
    *day = (struct chat_time){parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, 0};
}

/* The first time, from the previous line's on, at which a clock of twelve hours shows this. */
static int second_of_twelve_hours(struct irc *irc, int shown)
{
    int second = irc->last_second > 0 || irc->is_day_start ? shown % HALF_DAY_SECONDS : shown;
    while (second < irc->last_second - FALL_MAX_SECONDS) {
        second += HALF_DAY_SECONDS;
    }
    if (second >= DAY_SECONDS && irc->day.year > 0) {
        next_day(&irc->day);
    }
    irc->is_day_start = true;
    return second % DAY_SECONDS;
}

/* The time of a line. False: its day is not known. */
static bool find_time(struct irc *irc, const struct irc_stamp *zoned, int64_t *out_ms)
{
    const struct chat_time *stamp = &zoned->time;
    int second = stamp->second;
    if (stamp->year > 0) {
        irc->day = *stamp;
    } else if (irc->has_twelve_hours) {
        second = second_of_twelve_hours(irc, second);
    } else if (stamp->second < irc->last_second - DAY_SECONDS / 2) {
        next_day(&irc->day);
    }
    irc->last_second = second;
    irc->day.second = second;
    if (irc->day.year <= 0 || !chat_time_ms(&irc->day, irc->last_ms, out_ms)) {
        return false;
    }
    if (zoned->has_zone) {
        struct tm day = {
            .tm_year = irc->day.year - 1900, .tm_mon = irc->day.month - 1, .tm_mday = irc->day.day};
        *out_ms = ((int64_t)timegm(&day) + stamp->second - zoned->offset_s) * 1000;
    }
    irc->reading->has_local_times |= !zoned->has_zone;
    irc->last_ms = *out_ms;
    return true;
}

/* What a nick may look like, without the mark of its mode. False: this is none. */
static bool take_nick(const char *text, size_t size, char *out_nick)
{
    while (size > 0 && strchr("@+%&~! ", text[0])) {
        text++;
        size--;
    }
    while (size > 0 && text[size - 1] == ' ') {
        size--;
    }
    if (size == 0 || size >= NICK_BYTES || memchr(text, ' ', size)) {
        return false;
    }
    memcpy(out_nick, text, size);
    out_nick[size] = '\0';
    return true;
}

/* Some clients write events as they write actions. `text` stands behind the nick; only the whole of
 * it, in a client's own words, is an event. */
static bool is_event(const char *text)
{
    static const char *const forms[] = {"has joined",
                                        "has joined [#&(]*",
                                        "has left",
                                        "has left [#&(]*",
                                        "has quit",
                                        "has quit [[(]*",
                                        "has quit IRC*",
                                        "has changed the topic*",
                                        "has set the topic*",
                                        "is now known as *",
                                        "sets mode[: ]*",
                                        "has kicked * from [#&]*",
                                        "gives channel @(operator|half-operator) status to *",
                                        "removes channel @(operator|half-operator) status from *",
                                        "@(gives voice to|removes voice from) +([! ])",
                                        "@(sets|removes) @(ban|exempt|invite|quiet) on *[!@]*",
                                        "@(sets|removes) channel @(keyword|limit)*"};
    size_t size = strcspn(text, " ");
    if (text[0] == '(' && text[size] == ' ' && memchr(text, '@', size)) {
        text += size + 1; /* (user@host) */
    }
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        if (fnmatch(forms[i], text, FNM_EXTMATCH) == 0) {
            return true;
        }
    }
    return false;
}

/* Others are about nobody, or come from a server. `text` starts where the nick would. */
static bool is_status(const char *text)
{
    static const char *const forms[] = {
        "@([*]*|-|- *)", "@(Now talking [io]n|Topic for|Channel|Cannot join) [#&]*",
        "@(Topic is '|Set by * on |Disconnected [(]|Loaded log from |Joins: |Parts: |Quits: )*",
        "You @(are now|have left channel|have been kicked from|have been invited to) *",
        "@(Looking up *.|Connecting to *.|Connected. Now logging in|Connection failed [(])*",
        "@(Capabilities @(supported|requested|acknowledged)|Notify|Ping reply from *): *",
        "@(Received a CTCP|DCC @(SEND|RECV|CHAT)|SASL authentication|Cannot send to) *",
        /* The lines of a WHOIS reply. */
        "[[]+([! ])] @(End of WHOIS|[(]*@*[)]:|idle [0-9]|?([@+%~])[#&]|+([! ]).+([! ]) :)*",
        "[[]+([! ])] is @(logged in as|away [(]|using a secure|connecting from|an IRC)*"};
    for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
        if (fnmatch(forms[i], text, FNM_EXTMATCH) == 0) {
            return true;
        }
    }
    return false;
}

/* Nick and text of what stands behind a stamp; an action is "/me …". False: it is no message. */
static bool take_message(const char *text, char *out_nick, const char **out_text, bool *out_action)
{
    const char *end = NULL;
    *out_action = false;
    if (*text == '<' && (end = strchr(text, '>')) != NULL &&
        take_nick(text + 1, (size_t)(end - text - 1), out_nick)) {
        *out_text = end[1] == ' ' || end[1] == '\t' ? end + 2 : end + 1;
        return true;
    }
    if (*text == '*' && (text[1] == ' ' || text[1] == '\t')) {
        const char *nick = text + 1 + strspn(text + 1, " \t");
        end = nick + strcspn(nick, " \t");
        *out_action = true;
        *out_text = *end ? end + 1 : end;
        return !is_event(*out_text) && !is_status(nick) &&
               take_nick(nick, (size_t)(end - nick), out_nick);
    }
    if (*text == '-' && (end = strstr(text + 1, "- ")) != NULL) {
        const char *colon = memchr(text, ':', (size_t)(end - text)); /* -nick:#channel- */
        *out_text = end + 2;
        return text[1] != '-' &&
               take_nick(text + 1, (size_t)((colon ? colon : end) - text - 1), out_nick);
    }
    return false;
}

/* WeeChat: the prefix, a tab, the text. */
static bool take_tabbed(const char *text, char *out_nick, const char **out_text, bool *out_action)
{
    const char *tab = strchr(text, '\t');
    size_t size = tab ? (size_t)(tab - text) : 0;
    *out_action = false;
    if (!tab || size == 0 || strncmp(text, "--", 2) == 0 || strncmp(text, "<-", 2) == 0 ||
        strncmp(text, "=!", 2) == 0 || text[0] == '<') {
        return false;
    }
    if (text[strspn(text, " ")] == '*') {
        const char *end = tab + 1 + strcspn(tab + 1, " ");
        *out_action = true;
        *out_text = *end ? end + 1 : end;
        return take_nick(tab + 1, (size_t)(end - tab - 1), out_nick);
    }
    *out_text = tab + 1;
    return take_nick(text, size, out_nick);
}

static bool message_parse(const char *text, char *out_nick, const char **out_text, bool *out_action)
{
    bool is_tabbed = *text == '\t';
    text += strspn(text, " \t");
    return (is_tabbed && take_tabbed(text, out_nick, out_text, out_action)) ||
           take_message(text, out_nick, out_text, out_action);
}

/* False: no memory. */
static bool take_stamped(struct irc *irc, uint64_t line, const struct irc_stamp *stamp,
                         const char *text)
{
    struct chat_reading *reading = irc->reading;
    char nick[NICK_BYTES];
    char action[COLUMBA_BODY_MAX_BYTES + 8];
    const char *said;
    bool is_action = false;
    int64_t ts_ms;
    if (fnmatch(" --- ??? ??? ?? ????", text, 0) == 0 &&
        take_long_date(text, &irc->day)) { /* eggdrop */
        irc->last_second = 0;
        return true;
    }
    bool is_known = find_time(irc, stamp, &ts_ms);
    if (!message_parse(text, nick, &said, &is_action)) {
        chat_reading_leave_out(reading, line, "an event (a join, a part, a mode)");
        return true;
    }
    if (!is_known && irc->day.year > 0) {
        chat_reading_bad(reading, line, "invalid date");
        return true;
    }
    if (!is_known) {
        return chat_reading_fail(
            reading,
            "line %" PRIu64
            " has a time but no date, and no earlier line has one: pass --date YYYY-MM-DD",
            line);
    }
    if (is_action) {
        snprintf(action, sizeof(action), "/me %s", said);
        said = action;
    }
    const struct chat_entry entry = {.conversation = slice_of_text(irc->conversation),
                                     .sender = slice_of_text(nick),
                                     .text = slice_of_text(said),
                                     .ts_ms = ts_ms,
                                     .line = line};
    /* HexChat writes its many status lines, in the user's language, exactly as it writes actions.
     */
    const bool may_be_status = is_action && strncmp(text, " *\t", 3) == 0;
    const uint64_t taken = reading->log->total_messages;
    if (!chat_reading_take(reading, &entry)) {
        return false;
    }
    return reading->log->total_messages == taken ||
           chat_presence_note(reading, irc->conversation, nick,
                              may_be_status ? PRESENCE_UNCERTAIN : PRESENCE_WRITES);
}

/* Removes the codes for colour, bold and the like. */
static void formatting_strip(char *line)
{
    size_t size = 0;
    for (const char *at = line; *at;) {
        int colour;
        const char *end = *at == '\x03' ? digits(at + 1, 1, 2, &colour) : NULL;
        if (end) {
            at = *end == ',' && isdigit((unsigned char)end[1]) ? digits(end + 1, 1, 2, &colour)
                                                               : end;
        } else if (strchr("\x02\x03\x0f\x11\x16\x1d\x1e\x1f", *at)) {
            at++;
        } else {
            line[size++] = *at++;
        }
    }
    line[size] = '\0';
}

bool chat_irc_recognises(const char *line)
{
    struct irc irc = {0};
    struct irc_stamp stamp;
    const char *rest = take_stamp(&irc, line, &stamp);
    return tells_day(&irc, line) ||
           (rest &&
            (rest[0] == '\t' || fnmatch(" @(<*>|\\* |\\*\\*\\* |-!- )*", rest, FNM_EXTMATCH) == 0));
}

static bool take_line(struct irc *irc, uint64_t number, char *line, size_t size)
{
    struct irc_stamp stamp;
    while (size > 0 && line[size - 1] == '\r') {
        line[--size] = '\0';
    }
    chat_line_strip_nul(line, size);
    formatting_strip(line);
    if (line[strspn(line, " \t")] == '\0' || tells_day(irc, line)) {
        return true;
    }
    const char *rest = take_stamp(irc, line, &stamp);
    if (rest) {
        return take_stamped(irc, number, &stamp, rest);
    }
    if (strncmp(line, "===", 3) == 0 || strncmp(line, "***", 3) == 0) {
        chat_reading_leave_out(irc->reading, number, "an event (a join, a part, a mode)");
    } else {
        chat_reading_bad(irc->reading, number,
                         "not an IRC log line: it does not start with a time");
    }
    return true;
}

/* Where a day stands in a name; NULL: nowhere. */
static const char *find_date(const char *name, struct chat_time *out_day)
{
    for (const char *first = name; *name; name++) {
        struct chat_time day;
        const char *end = take_date(name, &day);
        if (!end && (name == first || !isdigit((unsigned char)name[-1])) &&
            fnmatch("[12][09][0-9][0-9][01][0-9][0-3][0-9]*", name, 0) == 0) {
            digits(name, 4, 4, &day.year);
            digits(name + 4, 2, 2, &day.month);
            end = digits(name + 6, 2, 2, &day.day);
        }
        if (end && !isdigit((unsigned char)*end)) {
            *out_day = day;
            return name;
        }
    }
    return NULL;
}

/* "#garden" of "libera.#garden_2024-05-01". */
static void keep_channel(char *name)
{
    struct chat_time unused;
    char *channel = strchr(name, '#');
    if (channel) {
        memmove(name, channel, strlen(channel) + 1);
    }
    const char *date = find_date(name, &unused);
    size_t size = date ? (size_t)(date - name) : 0;
    while (size > 1 && strchr("_-. ", name[size - 1])) {
        size--;
    }
    if (size > 0) {
        name[size] = '\0';
    }
}

/* A private chat has the other person's name, in everybody's logs. Folders that are named by
 * numbers are one person's years and months. */
static bool name_claim(const struct irc *irc)
{
    const struct input_file *file = irc->reading->file;
    char folder[PATH_MAX];
    size_t size = 0;
    for (const char *at = file->path; at < input_file_name(file) && size + 1 < sizeof(folder);) {
        const size_t part = strcspn(at, "/") + 1;
        if (strspn(at, "0123456789-") + 1 < part) {
            snprintf(folder + size, sizeof(folder) - size, "%.*s", (int)part, at);
            size += strlen(folder + size);
        }
        at += part;
    }
    folder[size] = '\0';
    if (irc->conversation[0] == '#' || irc->reading->options->conversation) {
        return true;
    }
    return chat_name_claim(irc->reading, irc->conversation, folder) &&
           chat_reading_guessed_name(irc->reading, slice_of_text(irc->conversation));
}

/* Reads up to the first stamp that rules out a clock of twelve hours. False: failed (said). */
static bool clock_survey(struct irc *irc)
{
    struct irc survey = {0};
    struct irc_stamp stamp;
    struct line_reader lines;
    char *line;
    size_t size;
    bool is_possible = line_reader_open_file(&lines, irc->reading->file) == 0;
    while (is_possible && line_reader_next(&lines, &line, &size) == LINE_OK) {
        if (!tells_day(&survey, line) && take_stamp(&survey, line, &stamp)) {
            const int hour = stamp.time.second / 3600;
            is_possible = hour >= 1 && hour <= 12 && stamp.time.month == 0 && !stamp.has_period &&
                          !stamp.has_zone;
            irc->has_twelve_hours |= stamp.time.second < survey.last_second - FALL_MAX_SECONDS;
            survey.last_second = stamp.time.second;
        }
    }
    irc->has_twelve_hours &= is_possible;
    if (lines.source.problem[0]) {
        chat_reading_fail(irc->reading, "%s", lines.source.problem);
    } else if (irc->has_twelve_hours) {
        chat_reading_note(irc->reading,
                          "the clock has twelve hours and no AM or PM: the lines keep "
                          "their order, but their times may be half a day off");
    }
    line_reader_close(&lines);
    return !irc->reading->log->has_failed;
}

/* The conversation and the day, as the file's name tells them. False: it tells no conversation
 * (said). */
static bool begin(struct irc *irc)
{
    const struct chat_log_options *options = irc->reading->options;
    if (!chat_conversation_name(irc->reading, irc->conversation)) {
        return false;
    }
    if (!options->conversation) {
        if (!irc_archive_name(irc->reading, irc->conversation)) {
            return false;
        }
        keep_channel(irc->conversation);
    }
    if (options->date) {
        take_date(options->date, &irc->day);
    }
    if (!options->date || irc->reading->input->count > 1) {
        find_date(input_file_name(irc->reading->file), &irc->day);
    }
    return true;
}

bool chat_irc_read(struct chat_reading *reading)
{
    struct irc irc = {.reading = reading};
    struct line_reader lines;
    if (!begin(&irc) || !name_claim(&irc) || !clock_survey(&irc)) {
        return false;
    }
    bool goes_on = line_reader_open_file(&lines, reading->file) == 0;
    bool is_failed = !goes_on;
    while (goes_on) {
        char *line;
        size_t size;
        enum line_result result = line_reader_next(&lines, &line, &size);
        goes_on = result == LINE_OK || result == LINE_TOO_LONG;
        is_failed = result == LINE_FAILED;
        if (result == LINE_TOO_LONG) {
            chat_reading_bad(reading, lines.number, "longer than 2 MiB, too long for a message");
        } else if (result == LINE_OK && !take_line(&irc, lines.number, line, size)) {
            line_reader_close(&lines);
            return false;
        }
    }
    if (is_failed) {
        chat_reading_fail(reading, "%s", lines.source.problem);
    }
    line_reader_close(&lines);
    return !is_failed;
}
