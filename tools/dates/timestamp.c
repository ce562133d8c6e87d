#include "tools/dates/timestamp.h"

#include <ctype.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define DIGITS "0123456789"
#define DAY_MS 86400000
/* RFC 9562 section 5.1: version 1 counts 100 ns from 15 October 1582. */
#define UUID_EPOCH_MS 12219292800000
/* Spreadsheets count days from 30 December 1899: these are 1970, 1982 and 2091. */
#define SERIAL_EPOCH 25569
#define SERIAL_MIN 30000
#define SERIAL_MAX 70000
/* From 1973 to 5138, the size of a Unix time shows its unit. */
#define UNIX_MIN_S 100000000
#define UNIX_MAX_S 100000000000

bool timestamp_of_uuid(struct slice text, struct timestamp *out_time)
{
    uint8_t bytes[16];
    size_t size = 0;
    if (text.size != 36 || text.data[8] != '-' ||
        sodium_hex2bin(bytes, sizeof(bytes), (const char *)text.data, text.size, "-", &size,
                       NULL) != 0 ||
        size != sizeof(bytes)) {
        return false;
    }
    uint64_t head = 0;
    for (size_t i = 0; i < 8; i++) {
        head = head << 8 | bytes[i];
    }
    unsigned version = bytes[6] >> 4;
    uint64_t ticks = (head & 0xfff) << 48 | (head >> 16 & 0xffff) << 32 | head >> 32;
    if (version != 1 && version != 7) {
        return false;
    }
    *out_time = (struct timestamp){.ms = version == 7 ? (int64_t)(head >> 16)
                                                      : (int64_t)(ticks / 10000) - UUID_EPOCH_MS,
                                   .is_utc = true};
    return true;
}

/* The digits after a decimal point, in billionths. */
static int64_t fraction_of(const char *digits)
{
    int64_t fraction = 0;
    for (int64_t scale = 100000000; scale > 0 && isdigit((unsigned char)*digits); scale /= 10) {
        fraction += (*digits++ - '0') * scale;
    }
    return fraction;
}

static bool number_parse(const char *text, struct timestamp *time)
{
    size_t length = strspn(text, DIGITS);
    const char *decimals = text + length + (text[length] == '.' || text[length] == ',');
    if (length > 19 || decimals[strspn(decimals, DIGITS)] != '\0') {
        return false;
    }
    int64_t number = strtoll(text, NULL, 10);
    if (number >= SERIAL_MIN && number < SERIAL_MAX) {
        time->ms = (number - SERIAL_EPOCH) * DAY_MS +
                   (fraction_of(decimals) * DAY_MS + 500000000) / 1000000000;
        return true;
    }
    if (number < UNIX_MIN_S) {
        return false;
    }
    time->is_epoch_assumed = true;
    time->is_utc = true;
    time->ms = number < UNIX_MAX_S ? number * 1000 + fraction_of(decimals) / 1000000 : number;
    while (time->ms >= UNIX_MAX_S * 1000) {
        time->ms /= 1000;
    }
    return true;
}

/* Cuts "Z", "UTC", "+02", "-0330" or "GMT+05:30" off the end. */
static void zone_cut(char *clock, struct timestamp *time)
{
    char *zone = strpbrk(clock, "+-ZUG");
    struct tm parts = {0};
    const char *rest = zone;
    if (rest && (strncmp(rest, "UTC", 3) == 0 || strncmp(rest, "GMT", 3) == 0)) {
        rest += 3;
    }
    rest = rest && *rest ? strptime(rest, "%z", &parts) : rest;
    if (rest && (!*rest || strcmp(rest, " UTC") == 0)) {
        time->is_utc = true;
        time->ms -= parts.tm_gmtoff * 1000;
        *zone = '\0';
    }
}

/* `clock` is at the colon after the hour. */
static void fraction_cut(char *clock, struct timestamp *time)
{
    char *point = clock + strspn(clock, DIGITS ":");
    if (point - clock == sizeof(":MM:SS") - 1 && (*point == '.' || *point == ',')) {
        time->ms += fraction_of(point + 1) / 1000000;
        memset(point, ' ', 1 + strspn(point + 1, DIGITS));
    }
}

static bool date_parse(char *text, struct timestamp *time)
{
    char *clock = strchr(text, ':');
    const char *date = strptime(text, "%a,", &(struct tm){0}); /* as in mail headers */
    if (clock) {
        zone_cut(clock, time);
        fraction_cut(clock, time);
    }
    if (clock && clock - text > 3 && clock[-3] == 'T') {
        clock[-3] = ' ';
    }
    time->has_date = true;
    return date_text_parse(slice_of_text(date ? date : text), &time->date) == DATE_PARSED;
}

static bool count_parse(const char *text, const char *epoch, struct timestamp *time)
{
    static const struct {
        const char *name;
        int64_t start_ms;
        bool counts_ticks;
    } epochs[] = {{"unix", 0, false},
                  {"apple", 978307200000, false},
                  {"dotnet", -62135596800000, true},
                  {"filetime", -11644473600000, true}};
    for (size_t i = 0; i < sizeof(epochs) / sizeof(epochs[0]); i++) {
        if (strcmp(epoch, epochs[i].name) == 0 && number_parse(text, time) && time->is_utc) {
            time->ms = epochs[i].start_ms +
                       (epochs[i].counts_ticks ? strtoll(text, NULL, 10) / 10000 : time->ms);
            time->is_epoch_assumed = false;
            return true;
        }
    }
    return false;
}

/* strptime lacks %f, and skips the name at %Z. Returns the rest of the text; NULL: no match. */
static const char *pattern_match(const char *text, const char *format, struct tm *parts,
                                 struct timestamp *time)
{
    while (text) {
        const char *fraction = strstr(format, "%f");
        const char *zone = strstr(format, "%Z");
        const char *own = !zone || (fraction && fraction < zone) ? fraction : zone;
        char head[DATE_TEXT_MAX_BYTES];
        snprintf(head, sizeof(head), "%.*s", own ? (int)(own - format) : -1, format);
        text = strptime(text, head, parts);
        if (!text || !own) {
            break;
        }
        const size_t size = own == zone ? strcspn(text, " )") : strspn(text, DIGITS);
        if (own == zone) {
            snprintf(time->zone, sizeof(time->zone), "%.*s", (int)size, text);
        } else {
            time->ms = fraction_of(text) / 1000000;
        }
        text += size;
        format = own + 2;
    }
    return text;
}

static bool format_parse(const char *text, const char *format, struct timestamp *time)
{
    struct tm parts = {0};
    if (!strchr(format, '%')) {
        return count_parse(text, format, time);
    }
    text = pattern_match(text, format, &parts, time);
    time->has_date = true;
    time->is_utc = strstr(format, "%z") || strstr(format, "%s") || strcmp(time->zone, "UTC") == 0 ||
                   strcmp(time->zone, "GMT") == 0 || strcmp(time->zone, "Z") == 0;
    time->ms -= parts.tm_gmtoff * 1000;
    time->date =
        (struct written_date){.fields = {parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday},
                              .order = DATE_YMD,
                              .second = parts.tm_hour * 3600 + parts.tm_min * 60 + parts.tm_sec};
    return text && !*text;
}

bool timestamp_parse(struct slice text, const char *format, struct timestamp *out_time)
{
    char copy[DATE_TEXT_MAX_BYTES + 1];
    struct timestamp time = {0};
    if (text.size == 0 || text.size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    bool is_parsed = format ? format_parse(copy, format, &time)
                            : timestamp_of_uuid(text, &time) || number_parse(copy, &time) ||
                                  date_parse(copy, &time);
    if (is_parsed) {
        *out_time = time;
    }
    return is_parsed;
}
