#include "client/store/lists/words.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#define UTF8_MAX_BYTES 4u
#define REPLACEMENT_CHARACTER 0xfffdu
#define ZERO_WIDTH_SPACE 0x200bu
#define ARABIC_TATWEEL 0x640u
#define IS_IN(ranges, character) is_in(ranges, sizeof(ranges) / sizeof((ranges)[0]), character)

struct range {
    ucs4_t first;
    ucs4_t last;
};

/* Where marks are accents, or vowel points that writers mostly leave out. Elsewhere they spell. */
static const struct range accents[] = {
    {0x0300, 0x074f}, /* Latin, Greek, Cyrillic, Hebrew, Arabic, Syriac */
    {0x08d3, 0x08ff}, {0x1ab0, 0x1aff}, {0x1dc0, 0x1dff}, {0x20d0, 0x20ff}, {0xfe20, 0xfe2f},
};

/* Korean has spaces, but attaches particles to its words. */
static const struct range unspaced[] = {
    {0x0e00, 0x109f},   /* Thai, Lao, Tibetan, Myanmar */
    {0x1100, 0x11ff},   /* Hangul */
    {0x1780, 0x17ff},   /* Khmer */
    {0x1950, 0x1aaf},   /* Tai scripts, Buginese */
    {0x1b00, 0x1b7f},   /* Balinese */
    {0x2e80, 0xa4cf},   /* Han, kana, Bopomofo, Yi */
    {0xa960, 0xaadf},   /* Javanese, more of Hangul, Myanmar and Tai */
    {0xac00, 0xd7ff},   /* Hangul */
    {0xf900, 0xfaff},   /* Han */
    {0x1aff0, 0x1b16f}, /* kana */
    {0x20000, 0x3ffff}, /* Han */
};

/* Also those that are newer than libunistring. */
static const struct range emoji[] = {{0x1f000, 0x1f3fa}, {0x1f400, 0x1faff}};

static bool is_in(const struct range *ranges, size_t count, ucs4_t character)
{
    for (size_t i = 0; i < count && character >= ranges[i].first; i++) {
        if (character <= ranges[i].last) {
            return true;
        }
    }
    return false;
}

static bool is_of(ucs4_t character, uint32_t categories)
{
    return uc_is_general_category_withtable(character, categories);
}

static bool is_symbol(ucs4_t character)
{
    return character != REPLACEMENT_CHARACTER &&
           (is_of(character, UC_CATEGORY_MASK_So) || IS_IN(emoji, character));
}

/* ---- folding ---- */

/* Into `out`, of three times the text's size. Symbols are set apart first, because some fold into
 * letters, as ™ does. */
static size_t decode(struct slice text, ucs4_t *out)
{
    size_t count = 0;
    for (size_t at = 0; at < text.size;) {
        ucs4_t character;
        at += (size_t)u8_mbtouc(&character, text.data + at, text.size - at);
        if (is_symbol(character)) {
            out[count++] = ' ';
            out[count++] = character;
            character = ' ';
        }
        out[count++] = character == ZERO_WIDTH_SPACE ? ' ' : character;
    }
    return count;
}

/* Unicode does not decompose these. */
static ucs4_t without_stroke(ucs4_t character)
{
    static const ucs4_t letters[][2] = {
        {0xf8, 'o'}, {0x111, 'd'}, {0x127, 'h'}, {0x131, 'i'}, {0x142, 'l'}};
    for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++) {
        if (character == letters[i][0]) {
            return letters[i][1];
        }
    }
    return character;
}

static size_t accents_drop(ucs4_t *characters, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        const ucs4_t character = characters[i];
        const bool is_accent = IS_IN(accents, character) && is_of(character, UC_CATEGORY_MASK_M);
        if (!is_accent && character != ARABIC_TATWEEL &&
            !uc_is_property_default_ignorable_code_point(character)) {
            characters[kept++] = without_stroke(character);
        }
    }
    return kept;
}

/* NULL: no memory. */
static ucs4_t *folded(struct slice text, size_t *out_count)
{
    size_t count = 0;
    ucs4_t *decoded = malloc((3 * text.size + 1) * sizeof(ucs4_t));
    ucs4_t *apart = decoded == NULL ? NULL
                                    : u32_casefold(decoded, decode(text, decoded), NULL,
                                                   UNINORM_NFKD, NULL, &count);
    ucs4_t *joined = apart == NULL ? NULL
                                   : u32_normalize(UNINORM_NFC, apart, accents_drop(apart, count),
                                                   NULL, out_count);
    free(decoded);
    free(apart);
    return joined;
}

/* ---- tokens ---- */

enum kind { KIND_GAP, KIND_LETTER, KIND_MARK, KIND_SINGLE };

static enum kind kind_of(ucs4_t character)
{
    if (is_symbol(character)) {
        return KIND_SINGLE;
    }
    if (is_of(character, UC_CATEGORY_MASK_M)) {
        return KIND_MARK;
    }
    if (!is_of(character, UC_CATEGORY_MASK_L | UC_CATEGORY_MASK_N | UC_CATEGORY_MASK_Co |
                              UC_CATEGORY_MASK_Cn)) {
        return KIND_GAP;
    }
    return IS_IN(unspaced, character) ? KIND_SINGLE : KIND_LETTER;
}

static void tokens_write(const ucs4_t *characters, size_t count, char *out)
{
    const char *begin = out;
    enum kind before = KIND_GAP;
    for (size_t i = 0; i < count; i++) {
        const enum kind kind = kind_of(characters[i]);
        const bool goes_on =
            kind == KIND_MARK ? before != KIND_GAP : kind == KIND_LETTER && before == KIND_LETTER;
        if (kind != KIND_GAP) {
            if (!goes_on && out > begin) {
                *out++ = ' ';
            }
            out += u8_uctomb((uint8_t *)out, characters[i], UTF8_MAX_BYTES);
        }
        before = goes_on ? before : kind;
    }
    *out = '\0';
}

static bool is_ascii(struct slice text)
{
    uint8_t all = 0;
    for (size_t i = 0; i < text.size; i++) {
        all |= text.data[i];
    }
    return all < 0x80;
}

/* The same result as the general way gives, for most texts and many times as fast. */
static char *ascii_words(struct slice text)
{
    char *words = malloc(text.size + 1);
    size_t size = 0;
    bool is_in_word = false;
    for (size_t i = 0; words != NULL && i < text.size; i++) {
        const bool is_letter = uc_is_alnum(text.data[i]);
        if (is_letter && !is_in_word && size > 0) {
            words[size++] = ' ';
        }
        if (is_letter) {
            words[size++] = (char)uc_tolower(text.data[i]);
        }
        is_in_word = is_letter;
    }
    if (words != NULL) {
        words[size] = '\0';
    }
    return words;
}

char *words_of_text(struct slice text)
{
    if (is_ascii(text)) {
        return ascii_words(text);
    }
    size_t count = 0;
    ucs4_t *characters = folded(text, &count);
    char *words = characters == NULL ? NULL : malloc(count * (UTF8_MAX_BYTES + 1) + 1);
    if (words != NULL) {
        tokens_write(characters, count, words);
    }
    free(characters);
    return words;
}

/* ---- queries ---- */

/* Where the spaces from `at` on end, or the other characters. */
static size_t run_end(struct slice text, size_t at, bool is_of_spaces)
{
    while (at < text.size) {
        ucs4_t character;
        const int size = u8_mbtouc(&character, text.data + at, text.size - at);
        if (uc_is_property_white_space(character) != is_of_spaces) {
            break;
        }
        at += (size_t)size;
    }
    return at;
}

/* A query is phrases in quotes, which no token holds. A space follows each or, if its last token
 * may go on, a star. Frees `query`. */
static char *phrase_append(char *query, struct slice word, bool is_prefix)
{
    char *longer = NULL;
    char *tokens = words_of_text(word);
    if (tokens == NULL ||
        asprintf(&longer, "%s\"%s\"%s", query, tokens, is_prefix ? "*" : " ") < 0) {
        longer = NULL;
    }
    free(tokens);
    free(query);
    return longer;
}

char *words_query(struct slice text)
{
    char *query = calloc(1, 1);
    for (size_t at = run_end(text, 0, true); query != NULL && at < text.size;) {
        const size_t end = run_end(text, at, false);
        query = phrase_append(query, slice_of(text.data + at, end - at), end == text.size);
        at = run_end(text, end, true);
    }
    return query;
}

static bool has_phrase(struct slice words, struct slice phrase, bool is_prefix)
{
    for (size_t at = 0, end = phrase.size; end <= words.size; at++, end++) {
        if (words.data[at] == phrase.data[0] && (at == 0 || words.data[at - 1] == ' ') &&
            (is_prefix || end == words.size || words.data[end] == ' ') &&
            memcmp(words.data + at, phrase.data, phrase.size) == 0) {
            return true;
        }
    }
    return false;
}

bool words_match(struct slice words, const char *query)
{
    bool is_found = false;
    for (size_t size = 0; *query != '\0'; query += size + strlen("\"\"*")) {
        size = strcspn(query + 1, "\"");
        if (size > 0 && !has_phrase(words, slice_of(query + 1, size), query[size + 2] == '*')) {
            return false;
        }
        is_found = is_found || size > 0;
    }
    return is_found;
}

struct slice words_longest(const char *query, bool *out_is_prefix)
{
    struct slice longest = slice_of(query, 0);
    for (size_t size = 0; *query != '\0'; query += size + 1) {
        size = strcspn(query, " \"*");
        if (size > longest.size) {
            longest = slice_of(query, size);
            *out_is_prefix = query[size] == '"' && query[size + 1] == '*';
        }
    }
    return longest;
}
