/*
 * The words and calendars that dates are written with, in every locale that ICU knows.
 *
 * generator/main.c writes the tables during the build, so that `columba` neither loads ICU at
 * every start nor opens 800 locales for every import.
 */
#ifndef COLUMBA_CLIENT_TOOLS_LOCALE_TABLE_H
#define COLUMBA_CLIENT_TOOLS_LOCALE_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <unistr.h>

/* Fifteen letters of an Indic script. */
#define LOCALE_KEY_BYTES 48

/* One spelling can have several meanings. Without pointers, the table needs no relocation. */
struct locale_word {
    char key[LOCALE_KEY_BYTES]; /* see locale_key_append */
    uint8_t month;              /* 1 to 12; 0: no month, or languages disagree about it */
    bool is_day_period;         /* "PM", "in the afternoon" */
    bool is_filler;             /* adds nothing to the date: "at", "Friday", "BE" */
    uint16_t pm_hours;          /* of a day period: bit h is set if h o'clock means h + 12 */
    uint16_t era_offset;        /* of a Japanese or Minguo era: Gregorian year minus its year */
};

/* Sorted by key. */
extern const struct locale_word locale_words[];
extern const size_t locale_word_count;

/* Years of the Persian (2001 to 2041) and Umm al-Qura (1999 to 2057) calendars do not overlap. */
#define LOCALE_PERSIAN_YEAR_MIN 1380
#define LOCALE_ISLAMIC_YEAR_MIN 1420
#define LOCALE_HIJRI_YEARS 100

struct locale_month {
    int32_t first_day; /* since 1970 */
    int32_t day_count;
};
extern const struct locale_month locale_hijri_months[LOCALE_HIJRI_YEARS][12];

static inline bool locale_is_letter(uint32_t character)
{
    return uc_is_general_category_withtable(character, UC_CATEGORY_MASK_L | UC_CATEGORY_MASK_M);
}

/* A key is a phrase's letters in lower case, so "p. m." equals "PM". False: the key is full. */
static inline bool locale_key_append(char key[LOCALE_KEY_BYTES], uint32_t letter)
{
    size_t used = strlen(key);
    int size =
        u8_uctomb((uint8_t *)key + used, uc_tolower(letter), (int)(LOCALE_KEY_BYTES - 1 - used));
    if (size > 0) {
        key[used + (size_t)size] = '\0';
    }
    return size > 0;
}

#endif
