#include "tools/screen/lines.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/screen/sign.h"

/* Somebody who goes on after that long is named again, with the time. */
#define PAUSE_MS (5 * 60 * 1000)

static bool add(struct lines *lines, struct line line)
{
    if (lines->count == lines->capacity) {
        size_t capacity = lines->capacity > 0 ? 2 * lines->capacity : 256;
        struct line *grown = realloc(lines->lines, capacity * sizeof(*grown));
        if (!grown) {
            return false;
        }
        lines->lines = grown;
        lines->capacity = capacity;
    }
    lines->lines[lines->count++] = line;
    return true;
}

static bool is_same_day(uint64_t one_ms, uint64_t other_ms)
{
    struct tm one;
    struct tm other;
    time_t one_s = (time_t)(one_ms / 1000);
    time_t other_s = (time_t)(other_ms / 1000);
    localtime_r(&one_s, &one);
    localtime_r(&other_s, &other);
    return one.tm_year == other.tm_year && one.tm_yday == other.tm_yday;
}

static bool is_first_new(const struct talk *talk, size_t post)
{
    const struct columba_id *after = &talk->new_after;
    return !columba_id_is_zero(after) && memcmp(&talk->posts[post].id, after, sizeof(*after)) > 0 &&
           (post == 0 || memcmp(&talk->posts[post - 1].id, after, sizeof(*after)) <= 0);
}

static bool add_heads(struct lines *lines, const struct talk *talk, size_t i)
{
    const struct post *post = &talk->posts[i];
    const struct post *before = i > 0 ? &talk->posts[i - 1] : NULL;
    bool is_new_day = !before || !is_same_day(before->at_ms, post->at_ms);
    bool is_new = is_first_new(talk, i);
    bool is_named = is_new_day || is_new || strcmp(before->from, post->from) != 0 ||
                    post->at_ms > before->at_ms + PAUSE_MS;
    return (!is_new_day || add(lines, (struct line){.kind = LINE_DAY, .post = i})) &&
           (!is_new || add(lines, (struct line){.kind = LINE_NEW, .post = i})) &&
           (!is_named || add(lines, (struct line){.kind = LINE_PERSON, .post = i}));
}

/* Without the blanks at its end, which may stand over the edge. */
static size_t shown_bytes(const char *line, size_t bytes)
{
    while (bytes > 0 && (line[bytes - 1] == ' ' || line[bytes - 1] == '\n')) {
        bytes--;
    }
    return bytes;
}

/* A text in as many lines as it takes, at least one. */
static bool add_text(struct lines *lines, struct line first, struct slice text, int columns)
{
    do {
        struct slice rest = slice_of(text.data + first.from, text.size - first.from);
        size_t bytes = rest.size > 0 ? sign_line(rest, columns) : 0;
        struct line line = first;
        line.bytes = shown_bytes((const char *)rest.data, bytes);
        line.is_last = bytes == rest.size;
        if (!add(lines, line)) {
            return false;
        }
        first.from += bytes;
    } while (first.from < text.size);
    return true;
}

static bool add_post(struct lines *lines, const struct talk *talk, size_t i, int columns)
{
    const struct post *post = &talk->posts[i];
    struct slice text = slice_of(post->text, post->text_bytes);
    struct slice remark = slice_of_text(post->remark);
    bool has_text = text.size > 0 || remark.size == 0 || post->is_own;
    return add_heads(lines, talk, i) &&
           (!post->reply[0] || add(lines, (struct line){.kind = LINE_REPLY, .post = i})) &&
           (!has_text ||
            add_text(lines, (struct line){.kind = LINE_TEXT, .post = i}, text, columns)) &&
           (remark.size == 0 ||
            add_text(lines, (struct line){.kind = LINE_REMARK, .post = i}, remark, columns)) &&
           (!post->reactions[0] || add(lines, (struct line){.kind = LINE_REACTIONS, .post = i}));
}

bool lines_make(struct lines *lines, const struct talk *talk, int columns)
{
    int text_columns = columns - LINES_INDENT - LINES_TICKS;
    bool is_good = true;
    lines->count = 0;
    for (size_t i = 0; i < talk->count && is_good; i++) {
        is_good = add_post(lines, talk, i, text_columns > 2 ? text_columns : 2);
    }
    return is_good;
}

void lines_clear(struct lines *lines)
{
    free(lines->lines);
    *lines = (struct lines){0};
}
