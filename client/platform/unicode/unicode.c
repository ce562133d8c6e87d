#include "client/platform/unicode/unicode.h"

#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "base/assert.h"
#include "base/limits.h"

_Static_assert(UTF8PROC_VERSION_MAJOR == 2 && UTF8PROC_VERSION_MINOR == 8,
               "`newer` lists what this release knows beyond Unicode 14");

#define REPLACEMENT_CHARACTER 0xfffdU
/* One below the first final consonant. It is a vowel, but utf8proc drops it after a syllable. */
#define HANGUL_T_BASE 0x11a7U
#define COMBINING_CLASS_END 256
/* NFD has at most three characters for two bytes of UTF-8 (UAX #15, section 9). */
#define NAME_MAX_CHARACTERS ((size_t)2 * NAME_MAX_BYTES)

#define NFD UTF8PROC_DECOMPOSE
#define NFKD (UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT)

struct range {
    ucs4_t first;
    ucs4_t last;
};

/* New in Unicode 15, and so unassigned here. */
static const struct range newer[] = {
    {0x0cf3, 0x0cf3},   {0x0ece, 0x0ece},   {0x10efd, 0x10eff}, {0x1123f, 0x11241},
    {0x11b00, 0x11b09}, {0x11f00, 0x11f10}, {0x11f12, 0x11f3a}, {0x11f3e, 0x11f59},
    {0x1342f, 0x1342f}, {0x13439, 0x13455}, {0x1b132, 0x1b132}, {0x1b155, 0x1b155},
    {0x1d2c0, 0x1d2d3}, {0x1df25, 0x1df2a}, {0x1e030, 0x1e06d}, {0x1e08f, 0x1e08f},
    {0x1e4d0, 0x1e4f9}, {0x1f6dc, 0x1f6dc}, {0x1f774, 0x1f776}, {0x1f77b, 0x1f77f},
    {0x1f7d9, 0x1f7d9}, {0x1fa75, 0x1fa77}, {0x1fa87, 0x1fa88}, {0x1faad, 0x1faaf},
    {0x1fabb, 0x1fabd}, {0x1fabf, 0x1fabf}, {0x1face, 0x1facf}, {0x1fada, 0x1fadb},
    {0x1fae8, 0x1fae8}, {0x1faf7, 0x1faf8}, {0x2b739, 0x2b739}, {0x31350, 0x323af},
};

/* Ignorable although unassigned, which utf8proc does not record. */
static const struct range reserved_ignorable[] = {
    {0x2065, 0x2065}, {0xfff0, 0xfff8}, {0xe0000, 0xe0fff}};

#define IS_IN(ranges, character) is_in(ranges, sizeof(ranges) / sizeof((ranges)[0]), character)

static bool is_in(const struct range *ranges, size_t count, ucs4_t character)
{
    for (size_t i = 0; i < count && character >= ranges[i].first; i++) {
        if (character <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

/* ---- characters ---- */

static const utf8proc_property_t *properties_of(ucs4_t character)
{
    static const utf8proc_property_t unassigned = {.category = UTF8PROC_CATEGORY_CN};
    return IS_IN(newer, character) ? &unassigned : utf8proc_get_property((int32_t)character);
}

bool uc_is_general_category_withtable(ucs4_t character, uint32_t masks)
{
    static const uint8_t mask_of[UTF8PROC_CATEGORY_CO + 1] = {
        [UTF8PROC_CATEGORY_LU] = UC_CATEGORY_MASK_L,  [UTF8PROC_CATEGORY_LL] = UC_CATEGORY_MASK_L,
        [UTF8PROC_CATEGORY_LT] = UC_CATEGORY_MASK_L,  [UTF8PROC_CATEGORY_LM] = UC_CATEGORY_MASK_L,
        [UTF8PROC_CATEGORY_LO] = UC_CATEGORY_MASK_L,  [UTF8PROC_CATEGORY_MN] = UC_CATEGORY_MASK_M,
        [UTF8PROC_CATEGORY_MC] = UC_CATEGORY_MASK_M,  [UTF8PROC_CATEGORY_ME] = UC_CATEGORY_MASK_M,
        [UTF8PROC_CATEGORY_ND] = UC_CATEGORY_MASK_N,  [UTF8PROC_CATEGORY_NL] = UC_CATEGORY_MASK_N,
        [UTF8PROC_CATEGORY_NO] = UC_CATEGORY_MASK_N,  [UTF8PROC_CATEGORY_SO] = UC_CATEGORY_MASK_So,
        [UTF8PROC_CATEGORY_CO] = UC_CATEGORY_MASK_Co, [UTF8PROC_CATEGORY_CN] = UC_CATEGORY_MASK_Cn,
    };
    return (mask_of[properties_of(character)->category] & masks) != 0;
}

bool uc_is_property_default_ignorable_code_point(ucs4_t character)
{
    return properties_of(character)->ignorable || IS_IN(reserved_ignorable, character);
}

bool uc_is_property_white_space(ucs4_t character)
{
    static const struct range controls[] = {{'\t', '\r'}, {0x85, 0x85}};
    const int category = properties_of(character)->category;
    return category == UTF8PROC_CATEGORY_ZS || category == UTF8PROC_CATEGORY_ZL ||
           category == UTF8PROC_CATEGORY_ZP || IS_IN(controls, character);
}

int uc_combining_class(ucs4_t character)
{
    return properties_of(character)->combining_class;
}

bool uc_is_alnum(ucs4_t character)
{
    static const struct range alphanumeric[] = {{'0', '9'}, {'A', 'Z'}, {'a', 'z'}};
    return IS_IN(alphanumeric, character);
}

ucs4_t uc_tolower(ucs4_t character)
{
    return character >= 'A' && character <= 'Z' ? character + ('a' - 'A') : character;
}

static size_t character_map(ucs4_t character, utf8proc_option_t options,
                            ucs4_t out_parts[UC_DECOMPOSITION_MAX_LENGTH])
{
    if (IS_IN(newer, character)) {
        out_parts[0] = character;
        return 1;
    }
    const utf8proc_ssize_t count = utf8proc_decompose_char(
        (int32_t)character, (int32_t *)out_parts, UC_DECOMPOSITION_MAX_LENGTH, options, NULL);
    COLUMBA_ASSERT(count > 0 && count <= UC_DECOMPOSITION_MAX_LENGTH);
    return (size_t)count;
}

int uc_canonical_decomposition(ucs4_t character, ucs4_t *out_parts)
{
    return (int)character_map(character, NFD, out_parts);
}

int u8_mbtoucr(ucs4_t *out_character, const uint8_t *text, size_t size)
{
    utf8proc_int32_t character;
    const utf8proc_ssize_t length = utf8proc_iterate(text, (utf8proc_ssize_t)size, &character);
    *out_character = length > 0 ? (ucs4_t)character : REPLACEMENT_CHARACTER;
    return length > 0 ? (int)length : -1;
}

int u8_mbtouc(ucs4_t *out_character, const uint8_t *text, size_t size)
{
    const int length = u8_mbtoucr(out_character, text, size);
    return length > 0 ? length : 1;
}

const uint8_t *u8_check(const uint8_t *text, size_t size)
{
    for (size_t at = 0; at < size;) {
        ucs4_t character;
        const int length = u8_mbtoucr(&character, text + at, size - at);
        if (length < 0) {
            return text + at;
        }
        at += (size_t)length;
    }
    return NULL;
}

int u8_uctomb(uint8_t *out, ucs4_t character, int size)
{
    COLUMBA_ASSERT(size >= 4);
    if (!utf8proc_codepoint_valid((int32_t)character)) {
        return -1;
    }
    return (int)utf8proc_encode_char((int32_t)character, out);
}

/* ---- texts ---- */

/* Stable, with one pass for each class that occurs. utf8proc's own sort is quadratic, and a sender
 * chooses the length. */
static void marks_sort(ucs4_t *marks, size_t count, ucs4_t *scratch)
{
    memcpy(scratch, marks, count * sizeof(ucs4_t));
    size_t sorted = 0;
    for (int current = 0; sorted < count;) {
        int next = COMBINING_CLASS_END;
        for (size_t i = 0; i < count; i++) {
            const int own = uc_combining_class(scratch[i]);
            if (own == current) {
                marks[sorted++] = scratch[i];
            } else if (own > current && own < next) {
                next = own;
            }
        }
        current = next;
    }
}

/* Unicode's canonical ordering. `scratch` is as long as the text. */
static void text_order(ucs4_t *text, size_t count, ucs4_t *scratch)
{
    size_t first = 0;
    for (size_t i = 0; i <= count; i++) {
        if (i < count && uc_combining_class(text[i]) != 0) {
            continue;
        }
        if (i - first > 1) {
            marks_sort(text + first, i - first, scratch);
        }
        first = i + 1;
    }
}

/* In place. Returns the new count. utf8proc does not see the characters that it would mistake; none
 * of them composes with anything. */
static size_t text_compose(ucs4_t *text, size_t count)
{
    size_t kept = 0;
    size_t first = 0;
    for (size_t i = 0; i <= count; i++) {
        if (i < count && text[i] != HANGUL_T_BASE && !IS_IN(newer, text[i])) {
            continue;
        }
        memmove(text + kept, text + first, (i - first) * sizeof(ucs4_t));
        kept +=
            (size_t)utf8proc_normalize_utf32((int32_t *)text + kept, (utf8proc_ssize_t)(i - first),
                                             UTF8PROC_COMPOSE | UTF8PROC_STABLE);
        if (i < count) {
            text[kept++] = text[i];
        }
        first = i + 1;
    }
    return kept;
}

/* Folds or decomposes into new memory. NULL: no memory. */
static ucs4_t *text_map(const ucs4_t *text, size_t count, utf8proc_option_t options,
                        size_t *out_count)
{
    ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];
    size_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += character_map(text[i], options, parts);
    }
    /* The second half is for sorting. */
    ucs4_t *mapped = calloc(total + 1, 2 * sizeof(ucs4_t));
    if (mapped == NULL) {
        return NULL;
    }
    for (size_t i = 0, at = 0; i < count; i++) {
        const size_t part_count = character_map(text[i], options, parts);
        memcpy(mapped + at, parts, part_count * sizeof(ucs4_t));
        at += part_count;
    }
    if ((options & UTF8PROC_DECOMPOSE) != 0) {
        text_order(mapped, total, mapped + total);
    }
    *out_count = total;
    return mapped;
}

ucs4_t *u32_normalize(enum normal_form form, const ucs4_t *text, size_t count, const ucs4_t *unused,
                      size_t *out_count)
{
    COLUMBA_ASSERT(form == UNINORM_NFC && unused == NULL);
    ucs4_t *normal = text_map(text, count, NFD, &count);
    if (normal != NULL) {
        *out_count = text_compose(normal, count);
    }
    return normal;
}

ucs4_t *u32_casefold(const ucs4_t *text, size_t count, const char *language, enum normal_form form,
                     const ucs4_t *unused, size_t *out_count)
{
    static const utf8proc_option_t steps[] = {UTF8PROC_CASEFOLD, NFKD, UTF8PROC_CASEFOLD, NFKD};
    COLUMBA_ASSERT(language == NULL && form == UNINORM_NFKD && unused == NULL);
    ucs4_t *folded = text_map(text, count, NFD, &count);
    for (size_t i = 0; folded != NULL && i < sizeof(steps) / sizeof(steps[0]); i++) {
        ucs4_t *next = text_map(folded, count, steps[i], &count);
        free(folded);
        folded = next;
    }
    if (folded != NULL) {
        *out_count = count;
    }
    return folded;
}

uint8_t *u8_normalize(enum normal_form form, const uint8_t *text, size_t size, uint8_t *out,
                      size_t *out_size)
{
    COLUMBA_ASSERT(form == UNINORM_NFC && size <= NAME_MAX_BYTES);
    ucs4_t normal[NAME_MAX_CHARACTERS + UC_DECOMPOSITION_MAX_LENGTH];
    ucs4_t scratch[NAME_MAX_CHARACTERS];
    size_t count = 0;
    for (size_t at = 0; at < size;) {
        ucs4_t character;
        at += (size_t)u8_mbtouc(&character, text + at, size - at);
        count += character_map(character, NFD, normal + count);
        COLUMBA_ASSERT(count <= NAME_MAX_CHARACTERS);
    }
    text_order(normal, count, scratch);
    count = text_compose(normal, count);
    size_t written = 0;
    for (size_t i = 0; i < count; i++) {
        written += (size_t)u8_uctomb(out + written, normal[i], (int)(*out_size - written));
    }
    *out_size = written;
    return out;
}
