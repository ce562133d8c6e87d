/*
 * The calls of libunistring that base/ and client/store/lists/words.c make, over utf8proc,
 * for builds that must have no LGPL code. Such a build supplies this header as <unicase.h>,
 * <unictype.h>, <uninorm.h> and <unistr.h>.
 *
 * The results are those of Unicode 14, as on Debian 12, because devices must accept the names that
 * the nodes accept, and find the words that they have stored. Each function supports only the
 * arguments that those files pass. tests/phones/unicode compares the two libraries.
 */
#ifndef COLUMBA_CLIENT_PLATFORM_UNICODE_UNICODE_H
#define COLUMBA_CLIENT_PLATFORM_UNICODE_UNICODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef uint32_t ucs4_t;

enum normal_form { UNINORM_NFC, UNINORM_NFKD };

enum {
    UC_CATEGORY_MASK_L = 1,
    UC_CATEGORY_MASK_M = 2,
    UC_CATEGORY_MASK_N = 4,
    UC_CATEGORY_MASK_So = 8,
    UC_CATEGORY_MASK_Co = 16,
    UC_CATEGORY_MASK_Cn = 32,
};

#define UC_DECOMPOSITION_MAX_LENGTH 32

bool uc_is_general_category_withtable(ucs4_t character, uint32_t masks);
bool uc_is_property_default_ignorable_code_point(ucs4_t character);
bool uc_is_property_white_space(ucs4_t character);
int uc_combining_class(ucs4_t character);
/* Decomposes fully, where libunistring makes one step. A character without parts yields itself. */
int uc_canonical_decomposition(ucs4_t character, ucs4_t *out_parts);
/* ASCII only. */
bool uc_is_alnum(ucs4_t character);
ucs4_t uc_tolower(ucs4_t character);

/* A byte that begins no character yields U+FFFD. */
int u8_mbtouc(ucs4_t *out_character, const uint8_t *text, size_t size);
/* The same, but returns -1 there. */
int u8_mbtoucr(ucs4_t *out_character, const uint8_t *text, size_t size);
/* The first byte that begins no character; NULL: the text is valid. */
const uint8_t *u8_check(const uint8_t *text, size_t size);
/* Returns -1 for a surrogate. `size` is at least 4. */
int u8_uctomb(uint8_t *out, ucs4_t character, int size);

/* NFC of a name in valid UTF-8, into `out`, which must have enough space. Cannot fail. */
uint8_t *u8_normalize(enum normal_form form, const uint8_t *text, size_t size, uint8_t *out,
                      size_t *out_size);
/* NFC. `unused` is NULL, and the caller frees the result. NULL: no memory. */
ucs4_t *u32_normalize(enum normal_form form, const ucs4_t *text, size_t count, const ucs4_t *unused,
                      size_t *out_count);
/* The same, for compatibility caseless matching (Unicode's definition D146), without a language. */
ucs4_t *u32_casefold(const ucs4_t *text, size_t count, const char *language, enum normal_form form,
                     const ucs4_t *unused, size_t *out_count);

#endif
