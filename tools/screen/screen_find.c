/*
 * Looking for a conversation by its name, and for a text in the history of the one that is open:
 * first in what is here, then page by page in what is older.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <unistr.h>

#include "tools/screen/screen_parts.h"

#define SEARCH_PAGES_MAX 100u

/* Without what makes no difference to whoever looks for it: letters' case, and accents. The
 * caller's, to free; NULL: it is no text, or no memory. */
static char *folded(struct slice text)
{
    size_t bytes = 0;
    size_t kept = 0;
    uint8_t *plain = u8_casefold(text.data, text.size, NULL, UNINORM_NFD, NULL, &bytes);
    char *out = plain ? malloc(bytes + 1) : NULL;
    for (size_t at = 0; out && at < bytes;) {
        ucs4_t character;
        size_t length = (size_t)u8_mbtouc(&character, plain + at, bytes - at);
        if (uc_combining_class(character) == 0) {
            memcpy(out + kept, plain + at, length);
            kept += length;
        }
        at += length;
    }
    if (out) {
        out[kept] = '\0';
    }
    free(plain);
    return out;
}

static bool is_in_word(char letter)
{
    return (letter & 0x80) || isalnum((unsigned char)letter);
}

/* Each word of `wanted` begins one of the text. */
static bool has_words(const char *text, char *wanted)
{
    char *rest = NULL;
    for (char *word = strtok_r(wanted, " ", &rest); word; word = strtok_r(NULL, " ", &rest)) {
        const char *at = strstr(text, word);
        while (at && at > text && is_in_word(at[-1])) {
            at = strstr(at + 1, word);
        }
        if (!at) {
            return false;
        }
    }
    return true;
}

/* As it is written, or its words in any order. */
static bool has_text(struct slice text, const char *wanted)
{
    char *in = folded(text);
    char *looked_for = folded(slice_of_text(wanted));
    bool has = in && looked_for && (strstr(in, looked_for) || has_words(in, looked_for));
    free(in);
    free(looked_for);
    return has;
}

bool screen_is_listed(const struct screen *screen, const struct talk *talk)
{
    return screen->mode != SCREEN_IN_LIST || screen->question.bytes == 0 ||
           has_text(slice_of_text(talk_title(talk)), draft_text(&screen->question));
}

/* In the middle of the screen, if there is so much after it. */
static void show_post(struct screen *screen, size_t post)
{
    screen_make_lines(screen);
    size_t end = 0;
    while (end < screen->lines.count && screen->lines.lines[end].post <= post) {
        end++;
    }
    screen_end_lines_at(screen, end + (size_t)screen->rows / 2);
}

/* Everything is before zero. */
static bool is_before(const struct columba_id *id, const struct columba_id *bound)
{
    return columba_id_is_zero(bound) || memcmp(id, bound, sizeof(*id)) < 0;
}

static bool is_wanted(const struct screen *screen, const struct post *post)
{
    if (screen->goal) {
        return post->number == screen->goal;
    }
    return is_before(&post->id, &screen->found) && is_before(&post->id, &screen->searched) &&
           !post->is_deleted && has_text(slice_of(post->text, post->text_bytes), screen->wanted);
}

/* Among what is here. */
static bool find_here(struct screen *screen)
{
    const struct talk *talk = screen->open;
    for (size_t i = talk->count; i-- > 0;) {
        if (is_wanted(screen, &talk->posts[i])) {
            screen->found = talk->posts[i].id;
            screen->goal = 0;
            show_post(screen, i);
            return true;
        }
    }
    screen->searched = talk->count > 0 ? talk->posts[0].id : screen->searched;
    return false;
}

static void find_further(struct screen *screen)
{
    struct talk *talk = screen->open;
    if (find_here(screen)) {
        screen->pages_to_search = 0;
        screen_notice(screen, false, "F3 previous match · Esc closes");
    } else if ((talk->has_older || talk->is_loading) && screen->pages_to_search > 1) {
        screen->pages_to_search--;
        screen_notice(screen, false, "searching…");
        if (!talk->is_loading) {
            talk->is_loading = true;
            screen_do(screen, (struct screen_action){.type = SCREEN_DO_OLDER, .talk = talk});
        }
    } else {
        screen->pages_to_search = 0;
        screen->goal = 0;
        screen_notice(screen, true, "no %s message here with \"%s\"",
                      columba_id_is_zero(&screen->found) ? "such" : "older", screen->wanted);
    }
}

void screen_find(struct screen *screen)
{
    if (screen->open && screen->wanted) {
        screen->pages_to_search = 1 + SEARCH_PAGES_MAX; /* what is here is the first */
        screen->searched = (struct columba_id){0};
        find_further(screen);
    }
}

void screen_loaded(struct screen *screen, struct talk *talk, bool has_older)
{
    talk->is_loading = false;
    talk->is_loaded = true;
    talk->has_older = has_older;
    screen_changed(screen, talk);
    if (talk == screen->open && screen->pages_to_search > 0) {
        find_further(screen);
    }
}
