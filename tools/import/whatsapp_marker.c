#include "tools/import/whatsapp_marker.h"

#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
/* In place of WHATSAPP_OWN_MARK, in languages that are written from the right. */
#define RIGHT_TO_LEFT_MARK "\u200f"
#define MARK_BYTES (sizeof(WHATSAPP_OWN_MARK) - 1)
#define WIDE_COLON "："
/* The shortest phone numbers, with their country. */
#define NUMBER_DIGITS_MIN 7U
/* A file's name and a few words. It bounds the searches for one message. */
#define BRACKET_MAX_BYTES ((size_t)2 * WHATSAPP_FILE_NAME_BYTES)

static const char *const marks[] = {"\u200e", "\u200f", "\u202a", "\u202c",
                                    "\ufeff", "\u202f", "\u00a0", " "};

struct span {
    const char *begin; /* NULL: there is none */
    const char *end;
};

/* Text that has the shape of a marker. */
struct form {
    struct span whole;
    struct span name;  /* where punctuation sets it apart */
    struct span words; /* otherwise: the name starts or ends these */
    bool is_marked;    /* as WhatsApp's own */
};

static size_t span_bytes(struct span span)
{
    return span.begin != NULL ? (size_t)(span.end - span.begin) : 0;
}

static bool span_ends_with(struct span span, const char *text)
{
    const size_t size = strlen(text);
    return span_bytes(span) >= size && memcmp(span.end - size, text, size) == 0;
}

const char *whatsapp_skip_marks(const char *text)
{
    for (size_t i = 0; i < COUNT(marks);) {
        const size_t size = strlen(marks[i]);
        const bool is_there = strncmp(text, marks[i], size) == 0;
        text += is_there ? size : 0;
        i = is_there ? 0 : i + 1;
    }
    return text;
}

static const char *end_before_marks(struct span span)
{
    for (size_t i = 0; i < COUNT(marks);) {
        const bool is_there = span_ends_with(span, marks[i]);
        span.end -= is_there ? strlen(marks[i]) : 0;
        i = is_there ? 0 : i + 1;
    }
    return span.end;
}

static struct span trimmed(const char *begin, const char *end)
{
    end = end_before_marks((struct span){begin, end});
    return (struct span){begin == end ? begin : whatsapp_skip_marks(begin), end};
}

static bool is_own_mark(const char *text)
{
    return strncmp(text, WHATSAPP_OWN_MARK, MARK_BYTES) == 0 ||
           strncmp(text, RIGHT_TO_LEFT_MARK, MARK_BYTES) == 0;
}

static bool has_extension(struct span span)
{
    for (const char *at = span.begin; at + 1 < span.end; at++) {
        if (at[0] == '.' && isalnum((unsigned char)at[1])) {
            return true;
        }
    }
    return false;
}

/* NULL: there is no colon. */
static const char *after_colon(struct span span)
{
    for (const char *at = span.begin; at < span.end; at++) {
        if (*at == ':' || strncmp(at, WIDE_COLON, strlen(WIDE_COLON)) == 0) {
            return at + (*at == ':' ? 1 : strlen(WIDE_COLON));
        }
    }
    return NULL;
}

/* The last "<words: NAME>" or "<NAME words>". */
static struct form bracket_find(const char *body)
{
    struct form form = {0};
    for (const char *open = strchr(body, '<'); open != NULL; open = strchr(open + 1, '<')) {
        const struct span inside = {open + 1, open + 1 + strcspn(open + 1, "<>\n")};
        if (*inside.end != '>' || span_bytes(inside) > BRACKET_MAX_BYTES ||
            !has_extension(inside)) {
            continue;
        }
        const char *name = after_colon(inside);
        form = (struct form){.whole = {open, inside.end + 1}};
        form.is_marked = (size_t)(open - body) >= MARK_BYTES && is_own_mark(open - MARK_BYTES);
        if (name != NULL) {
            form.name = trimmed(name, inside.end);
        } else {
            form.words = trimmed(inside.begin, inside.end);
        }
    }
    return form;
}

/* A first line "NAME (words)" or "NAME <words>". */
static struct form suffix_find(const char *body)
{
    static const char *const brackets[][2] = {{"(", ")"}, {"（", "）"}, {"<", ">"}};
    const char *line_end = body + strcspn(body, "\n");
    const struct span line = trimmed(body, line_end);
    for (size_t i = 0; i < COUNT(brackets); i++) {
        if (!span_ends_with(line, brackets[i][1])) {
            continue;
        }
        struct span before = line;
        while (before.end > before.begin && !span_ends_with(before, brackets[i][0])) {
            before.end--;
        }
        if (before.end == before.begin) {
            break;
        }
        const struct span name = trimmed(before.begin, before.end - strlen(brackets[i][0]));
        if (has_extension(name) && !has_extension((struct span){before.end, line.end})) {
            return (struct form){
                .whole = {body, line_end}, .name = name, .is_marked = is_own_mark(before.end)};
        }
    }
    return (struct form){0};
}

static struct form form_find(const char *body)
{
    const struct form bracket = bracket_find(body);
    const struct form suffix = suffix_find(body);
    return bracket.is_marked || suffix.whole.begin == NULL ? bracket : suffix;
}

static bool name_copy(struct span name, char *out_name)
{
    if (name.begin == NULL || span_bytes(name) >= WHATSAPP_FILE_NAME_BYTES) {
        return false;
    }
    memcpy(out_name, name.begin, span_bytes(name));
    out_name[span_bytes(name)] = '\0';
    return true;
}

static struct export_file *file_named(const struct whatsapp_folder *folder, struct span name)
{
    char text[WHATSAPP_FILE_NAME_BYTES];
    if (folder == NULL || !name_copy(name, text) || strchr(text, '/') != NULL) {
        return NULL;
    }
    return input_find_beside(folder->input, folder->log, text);
}

/* The longest name in the form that a file of the export has. */
static struct span name_in_export(const struct whatsapp_folder *folder, const struct form *form)
{
    struct span found = {0};
    if (form->name.begin != NULL) {
        return file_named(folder, form->name) != NULL ? form->name : found;
    }
    for (size_t i = 0; i < span_bytes(form->words); i++) {
        const char *at = form->words.begin + i;
        if (whatsapp_skip_marks(at) == at) {
            continue;
        }
        const struct span sides[] = {trimmed(form->words.begin, at), trimmed(at, form->words.end)};
        for (size_t side = 0; side < COUNT(sides); side++) {
            if (span_bytes(sides[side]) > span_bytes(found) &&
                file_named(folder, sides[side]) != NULL) {
                found = sides[side];
            }
        }
    }
    return found;
}

static uint64_t words_hash_of(const struct form *form, struct span name)
{
    const struct span before = trimmed(form->whole.begin, name.begin);
    const struct span after = trimmed(name.end, form->whole.end);
    return XXH3_64bits_withSeed(after.begin, span_bytes(after),
                                XXH3_64bits(before.begin, span_bytes(before)));
}

bool whatsapp_words_vote(const struct whatsapp_folder *folder, const char *body, json_t *votes)
{
    const struct form form = form_find(body);
    const struct span name = name_in_export(folder, &form);
    if (name.begin == NULL) {
        return true;
    }
    char words[sizeof("ffffffffffffffff")];
    snprintf(words, sizeof(words), "%" PRIx64, words_hash_of(&form, name));
    return json_object_set_new_nocheck(json_child(votes, words), file_named(folder, name)->path,
                                       json_true()) == 0;
}

uint64_t whatsapp_words_elect(json_t *votes)
{
    uint64_t elected = 0;
    size_t most = 0;
    const char *words;
    const json_t *files;
    json_object_foreach(votes, words, files)
    {
        if (json_object_size(files) > most) {
            most = json_object_size(files);
            elected = strtoull(words, NULL, 16);
        }
    }
    return elected;
}

/* An export has one language, so "plan.pdf (the new one)" among other markers was typed. */
static bool words_match(struct whatsapp_folder *folder, const struct form *form, struct span name)
{
    const uint64_t hash = words_hash_of(form, name);
    if (folder->words_hash == 0) {
        folder->words_hash = hash;
    }
    return form->is_marked || hash == folder->words_hash;
}

/* ---- without the file ---- */

/* In other languages than English, the mark tells a marker from typed text. */
static const char *ios_file(const char *body)
{
    const char *bracket = strstr(body, WHATSAPP_OWN_MARK "<");
    bracket = bracket != NULL ? bracket : strstr(body, "<attached: ");
    const char *colon = bracket != NULL ? strpbrk(bracket, ":>\n") : NULL;
    return colon != NULL && *colon == ':' ? whatsapp_skip_marks(colon + 1) : NULL;
}

/* In other languages than English, the name must be one that WhatsApp makes, be marked, or be
 * repeated in the next line. Returns its size; 0: there is no file. */
static size_t android_file_bytes(const char *name, bool is_marked)
{
    const size_t line_bytes = strcspn(name, "\n");
    const char *note = memrchr(name, '(', line_bytes);
    const char *dot = note != NULL ? memrchr(name, '.', (size_t)(note - name)) : NULL;
    if (dot == NULL || dot == name || dot + strcspn(dot, " ") + 1 != note) {
        return 0;
    }
    const bool is_file =
        is_marked || fnmatch("(file attached)*", note, 0) == 0 ||
        (fnmatch("[A-Z][A-Z][A-Z]-*", name, 0) == 0 && strchr(name, ' ') + 1 == note) ||
        (name[line_bytes] && strncmp(name + line_bytes + 1, name, (size_t)(dot - name)) == 0);
    return is_file ? (size_t)(note - 1 - name) : 0;
}

static struct span name_by_shape(const char *body, const struct form *form)
{
    const char *in_brackets = ios_file(body);
    const char *name = in_brackets != NULL ? in_brackets : whatsapp_skip_marks(body);
    size_t size = in_brackets != NULL
                      ? strcspn(name, ">\n")
                      : android_file_bytes(name, strncmp(body, WHATSAPP_OWN_MARK, MARK_BYTES) == 0);
    while (size > 0 && name[size - 1] == ' ') {
        size--;
    }
    if (size > 0 || in_brackets != NULL) {
        return (struct span){name, name + size};
    }
    return form->is_marked ? form->name : (struct span){0};
}

struct whatsapp_marker whatsapp_marker_find(struct whatsapp_folder *folder, const char *body)
{
    const struct form form = form_find(body);
    struct whatsapp_marker marker = {0};
    if (form.whole.begin != NULL) {
        marker.begin = (size_t)(end_before_marks((struct span){body, form.whole.begin}) - body);
        marker.end = (size_t)(form.whole.end - body);
    }
    struct span name = name_in_export(folder, &form);
    if (folder != NULL && name.begin != NULL) {
        marker.is_confirmed = words_match(folder, &form, name);
    }
    if (!marker.is_confirmed) {
        name = name_by_shape(body, &form);
    }
    marker.has_name = name_copy(name, marker.name);
    marker.file = file_named(folder, name);
    COLUMBA_ASSERT(!marker.is_confirmed || (marker.has_name && marker.end > 0));
    return marker;
}

bool whatsapp_marker_remove(const struct whatsapp_marker *marker, struct slice body,
                            struct text_buffer *caption)
{
    COLUMBA_ASSERT(marker->begin < marker->end && marker->end <= body.size);
    struct slice before = slice_of(body.data, marker->begin);
    struct slice after = slice_of(body.data + marker->end, body.size - marker->end);
    if (before.size > 0 && before.data[before.size - 1] == '\n') {
        before.size--;
    } else if (before.size == 0 && after.size > 0 && after.data[0] == '\n') {
        after = slice_of(after.data + 1, after.size - 1);
    }
    caption->size = 0;
    text_buffer_append(caption, before);
    text_buffer_append(caption, after);
    return !caption->is_out_of_memory;
}

bool whatsapp_has_ios_marker(const char *body)
{
    return ios_file(body) != NULL || form_find(body).is_marked;
}

bool whatsapp_may_be_medium(const char *body)
{
    const struct span line = trimmed(body, body + strcspn(body, "\n"));
    return (span_ends_with(line, ">") && line.begin[0] == '<') ||
           strstr(body, WHATSAPP_OWN_MARK) != NULL || strstr(body, RIGHT_TO_LEFT_MARK) != NULL ||
           form_find(body).whole.begin != NULL;
}

bool whatsapp_may_be_notice(const char *body)
{
    return strncmp(body, WHATSAPP_OWN_MARK, strlen(WHATSAPP_OWN_MARK)) == 0 ||
           *whatsapp_skip_marks(body) == '<';
}

/* Unlike "<Enter>" or "<grin>". Some scripts have no spaces. */
static bool may_be_sentence(const char *begin, const char *end)
{
    for (const char *at = begin; at < end; at++) {
        if (*at == ' ' || !isascii((unsigned char)*at)) {
            return true;
        }
    }
    return false;
}

bool whatsapp_may_be_edited(const char *body)
{
    const char *open = strrchr(body, '<');
    if (open == NULL || open == whatsapp_skip_marks(body)) {
        return false;
    }
    /* A file's name, a link or an address has one of these. */
    const char *close = open + strcspn(open, ">\n:/@=0123456789");
    const bool is_apart = isspace((unsigned char)open[-1]) || trimmed(body, open).end != open;
    return is_apart && *close == '>' && may_be_sentence(open, close) &&
           *whatsapp_skip_marks(close + 1) == '\0';
}

/* The words in place of a file: a first line "<Media omitted>", or a marked "image omitted". */
static struct span omission_find(const char *body)
{
    const struct span line = trimmed(body, body + strcspn(body, "\n"));
    if (span_ends_with(line, ">") && line.begin[0] == '<' &&
        may_be_sentence(line.begin, line.end)) {
        return line;
    }
    const char *last = NULL;
    for (const char *at = body; (at = strstr(at, WHATSAPP_OWN_MARK)) != NULL; at++) {
        last = at;
    }
    if (last == NULL || whatsapp_may_be_edited(body)) {
        return (struct span){0};
    }
    return trimmed(last, last + strlen(last));
}

/* Of the mention that starts with this '@'; 1 if it is none. */
static size_t mention_bytes(const char *at)
{
    COLUMBA_ASSERT(*at == '@');
    if (strncmp(at, WHATSAPP_MENTION_BEGIN, strlen(WHATSAPP_MENTION_BEGIN)) == 0) {
        const char *end = memmem(at, strnlen(at, BRACKET_MAX_BYTES), WHATSAPP_MENTION_END,
                                 strlen(WHATSAPP_MENTION_END));
        return end != NULL ? (size_t)(end - at) + strlen(WHATSAPP_MENTION_END) : 1;
    }
    const size_t digits = strspn(at + 1, "0123456789");
    return digits >= NUMBER_DIGITS_MIN ? 1 + digits : 1;
}

uint64_t whatsapp_essence_hash(const char *body)
{
    const struct span omission = omission_find(body);
    if (span_bytes(omission) > 0) {
        return XXH3_64bits_withSeed(omission.begin, span_bytes(omission), 1);
    }
    uint64_t hash = 0;
    for (const char *at; (at = strchr(body, '@')) != NULL; body = at + mention_bytes(at)) {
        hash = XXH3_64bits_withSeed(body, (size_t)(at - body), hash);
    }
    return XXH3_64bits_withSeed(body, strlen(body), hash);
}
