/* One table for each kind of unit, largest first; parsing and formatting both read it. */
#include "node/shell/config/units.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

struct unit {
    const char *name;
    uint64_t factor;
    bool is_printed;
};

/* No bare M or G: Kubernetes counts them in thousands, Docker and Java in 1024s. */
static const struct unit size_units[] = {
    {"TiB", UINT64_C(1) << 40, true},
    {"Ti", UINT64_C(1) << 40, false},
    {"TB", UINT64_C(1000000000000), false},
    {"GiB", UINT64_C(1) << 30, true},
    {"Gi", UINT64_C(1) << 30, false},
    {"GB", 1000000000u, false},
    {"MiB", 1u << 20, true},
    {"Mi", 1u << 20, false},
    {"MB", 1000000u, false},
    {"KiB", 1u << 10, true},
    {"Ki", 1u << 10, false},
    {"KB", 1000u, false},
    {"kB", 1000u, false},
    {"B", 1, true},
    {NULL, 0, false},
};

static const struct unit duration_units[] = {
    {"d", 86400000u, true}, {"h", 3600000u, true}, {"m", 60000u, true},
    {"s", 1000u, true},     {"ms", 1, true},       {NULL, 0, false},
};

/* Reads the digits at the front. */
static bool digits_parse(const char **at, uint64_t *out_number)
{
    const char *text = *at;
    if (*text < '0' || *text > '9') {
        return false;
    }
    uint64_t number = 0;
    for (; *text >= '0' && *text <= '9'; text++) {
        uint64_t digit = (uint64_t)(*text - '0');
        if (number > (UINT64_MAX - digit) / 10) {
            return false;
        }
        number = number * 10 + digit;
    }
    *at = text;
    *out_number = number;
    return true;
}

/* Millionths of the largest unit still fit in 64 bits. */
#define FRACTION_SCALE 1000000u

/* Reads the ".5" at the front, if there is one. */
static bool millionths_parse(const char **at, uint64_t *out_millionths)
{
    *out_millionths = 0;
    if (**at != '.') {
        return true;
    }
    const char *digit = *at + 1;
    for (uint64_t weight = FRACTION_SCALE / 10; weight > 0 && *digit >= '0' && *digit <= '9';
         weight /= 10) {
        *out_millionths += weight * (uint64_t)(*digit - '0');
        digit++;
    }
    const bool has_digits = digit > *at + 1;
    *at = digit;
    return has_digits;
}

/* Reads the unit at the front. NULL: it is none of `units`. */
static const struct unit *unit_parse(const char **at, const struct unit *units)
{
    const char *name = *at + strspn(*at, " ");
    const size_t size = strcspn(name, " 0123456789");
    for (; units->name != NULL; units++) {
        if (strlen(units->name) == size && memcmp(name, units->name, size) == 0) {
            *at = name + size;
            return units;
        }
    }
    return NULL;
}

/* Reads the number and unit at the front, adds them to the sum, and returns the unit. NULL: they
 * are invalid or too large, or the fraction would be lost entirely. */
static const struct unit *term_add(const char **at, const struct unit *units, uint64_t *sum)
{
    uint64_t whole;
    uint64_t millionths;
    if (!digits_parse(at, &whole) || !millionths_parse(at, &millionths)) {
        return NULL;
    }
    const struct unit *unit = unit_parse(at, units);
    if (unit == NULL || whole > (UINT64_MAX - *sum) / unit->factor) {
        return NULL;
    }
    *sum += whole * unit->factor;
    const uint64_t part = millionths * unit->factor / FRACTION_SCALE;
    if ((millionths > 0 && part == 0) || part > UINT64_MAX - *sum) {
        return NULL;
    }
    *sum += part;
    return unit;
}

static bool is_bare_zero(const char *text)
{
    return *text == '0' && text[strspn(text, "0")] == '\0';
}

bool units_parse_bytes(const char *text, uint64_t *out_bytes)
{
    uint64_t bytes = 0;
    if (!is_bare_zero(text) && (term_add(&text, size_units, &bytes) == NULL || *text != '\0')) {
        return false;
    }
    *out_bytes = bytes;
    return true;
}

bool units_parse_duration(const char *text, uint64_t *out_ms)
{
    uint64_t ms = 0;
    const struct unit *smaller = duration_units;
    for (bool has_more = !is_bare_zero(text); has_more;) {
        const struct unit *unit = term_add(&text, smaller, &ms);
        if (unit == NULL) {
            return false;
        }
        smaller = unit + 1;
        has_more = *text != '\0';
        text += strspn(text, " ");
    }
    *out_ms = ms;
    return true;
}

bool units_parse_number(const char *text, uint64_t *out_number)
{
    uint64_t number;
    if (!digits_parse(&text, &number) || *text != '\0') {
        return false;
    }
    *out_number = number;
    return true;
}

static void quantity_format(uint64_t value, const struct unit *units, char *out_text)
{
    while (!units->is_printed ||
           (units->factor > 1 && (value == 0 || value % units->factor != 0))) {
        units++;
    }
    snprintf(out_text, UNITS_TEXT_BYTES, "%" PRIu64 "%s", value / units->factor, units->name);
}

void units_format_bytes(uint64_t bytes, char *out_text)
{
    quantity_format(bytes, size_units, out_text);
}

void units_format_duration(uint64_t duration_ms, char *out_text)
{
    quantity_format(duration_ms, duration_units, out_text);
}

/* Returns what follows it; digits below a millisecond are passed over. */
static const char *fraction_parse(const char *text, uint64_t *out_ms)
{
    size_t digits = *text == '.' ? strspn(text + 1, "0123456789") : 0;
    *out_ms = 0;
    for (size_t i = 0; i < 3; i++) {
        *out_ms = *out_ms * 10 + (i < digits ? (uint64_t)(text[1 + i] - '0') : 0);
    }
    return digits > 0 ? text + 1 + digits : text;
}

bool units_parse_time(const char *text, uint64_t *out_unix_ms)
{
    struct tm time = {0}, zone = {0};
    uint64_t ms = 0;
    const char *rest = strptime(text, "%Y-%m-%d", &time);
    rest = rest != NULL && (*rest == 'T' || *rest == ' ') ? strptime(rest + 1, "%T", &time) : NULL;
    rest = rest != NULL ? strptime(fraction_parse(rest, &ms), "%z", &zone) : NULL;
    int day = time.tm_mday;
    time_t seconds = timegm(&time) - zone.tm_gmtoff; /* makes March of 31 February */
    if (rest == NULL || *rest != '\0' || time.tm_mday != day || seconds <= 0) {
        return false;
    }
    *out_unix_ms = (uint64_t)seconds * 1000 + ms;
    return true;
}
