#include "tools/screen/draft.h"

#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "tools/screen/sign.h"

static struct slice slice_of_draft(const struct draft *draft)
{
    return slice_of(draft_text(draft), draft->bytes);
}

void draft_clear(struct draft *draft)
{
    free(draft->text);
    *draft = (struct draft){0};
}

const char *draft_text(const struct draft *draft)
{
    return draft->text ? draft->text : "";
}

/* Writes what may be in a draft; returns its size. */
static size_t copy_clean(char *out, struct slice text)
{
    size_t bytes = 0;
    for (size_t at = 0; at < text.size;) {
        uint32_t character = 0;
        struct slice rest = slice_of(text.data + at, text.size - at);
        size_t length = utf8_character(rest, &character);
        if (character == '\r') {
            at += rest.size > 1 && rest.data[1] == '\n'; /* the line break that follows is it */
            out[bytes++] = '\n';
        } else if (length > 0 &&
                   (utf8_is_shown(character) || character == '\n' || character == '\t')) {
            memcpy(out + bytes, rest.data, length);
            bytes += length;
        }
        at += length > 0 ? length : 1;
    }
    return bytes;
}

bool draft_insert(struct draft *draft, struct slice text, size_t bytes_max)
{
    char *clean = malloc(text.size + 1);
    char *grown = NULL;
    size_t bytes = clean ? copy_clean(clean, text) : 0;
    if (clean && draft->bytes + bytes <= bytes_max) {
        grown = realloc(draft->text, draft->bytes + bytes + 1);
    }
    if (grown) {
        memmove(grown + draft->cursor + bytes, grown + draft->cursor, draft->bytes - draft->cursor);
        memcpy(grown + draft->cursor, clean, bytes);
        draft->text = grown;
        draft->bytes += bytes;
        draft->cursor += bytes;
        grown[draft->bytes] = '\0';
    }
    free(clean);
    return grown != NULL;
}

static bool is_blank(char letter)
{
    return letter == ' ' || letter == '\n' || letter == '\t';
}

static size_t word_begin(const struct draft *draft)
{
    size_t at = draft->cursor;
    while (at > 0 && is_blank(draft->text[at - 1])) {
        at--;
    }
    while (at > 0 && !is_blank(draft->text[at - 1])) {
        at--;
    }
    return at;
}

static size_t word_end(const struct draft *draft)
{
    size_t at = draft->cursor;
    while (at < draft->bytes && is_blank(draft->text[at])) {
        at++;
    }
    while (at < draft->bytes && !is_blank(draft->text[at])) {
        at++;
    }
    return at;
}

static size_t line_begin(const struct draft *draft)
{
    size_t at = draft->cursor;
    while (at > 0 && draft->text[at - 1] != '\n') {
        at--;
    }
    return at;
}

static size_t line_end(const struct draft *draft)
{
    size_t at = draft->cursor;
    while (at < draft->bytes && draft->text[at] != '\n') {
        at++;
    }
    return at;
}

static size_t target_of(const struct draft *draft, enum draft_move move)
{
    switch (move) {
    case DRAFT_LEFT:
        return draft->cursor > 0 ? sign_begin(slice_of_draft(draft), draft->cursor) : 0;
    case DRAFT_RIGHT:
        return draft->cursor < draft->bytes ? sign_end(slice_of_draft(draft), draft->cursor)
                                            : draft->bytes;
    case DRAFT_WORD_LEFT:
        return word_begin(draft);
    case DRAFT_WORD_RIGHT:
        return word_end(draft);
    case DRAFT_LINE_BEGIN:
        return line_begin(draft);
    case DRAFT_LINE_END:
        return line_end(draft);
    }
    return draft->cursor;
}

void draft_move(struct draft *draft, enum draft_move move)
{
    draft->cursor = target_of(draft, move);
}

void draft_delete(struct draft *draft, enum draft_move move)
{
    size_t target = target_of(draft, move);
    size_t from = target < draft->cursor ? target : draft->cursor;
    size_t to = target < draft->cursor ? draft->cursor : target;
    if (from < to) {
        memmove(draft->text + from, draft->text + to, draft->bytes - to + 1);
        draft->bytes -= to - from;
        draft->cursor = from;
    }
}
