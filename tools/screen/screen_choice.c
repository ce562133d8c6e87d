/*
 * A message is chosen, and something is done with it: a reply, a reaction, an edit, a deletion.
 */
#include <stdio.h>
#include <string.h>

#include "tools/screen/screen_parts.h"

const struct post *screen_chosen_post(const struct screen *screen)
{
    bool is_chosen = screen->mode == SCREEN_IN_CHOICE || screen->mode == SCREEN_IN_REACTION ||
                     screen->mode == SCREEN_IN_DELETION;
    return is_chosen && screen->open ? talk_post(screen->open, screen->post) : NULL;
}

/* --- which one -------------------------------------------------------------------------------- */

/* So that it is shown; older ones are asked for at the top. */
static void scroll_to(struct screen *screen, size_t post)
{
    const struct lines *lines = &screen->lines;
    int rows = screen_layout(screen).talk_bottom - 1;
    int end = (int)screen_lines_end(screen);
    int first = 0;
    int last = 0;
    for (size_t i = 0; i < lines->count && lines->lines[i].post <= post; i++) {
        first = lines->lines[i].post < post ? (int)i + 1 : first;
        last = (int)i;
    }
    int wanted = last >= end ? last + 1 : end;
    wanted = first < wanted - rows ? first + rows : wanted;
    screen_scroll(screen, wanted - end);
}

static void choose(struct screen *screen, size_t post)
{
    screen->post = screen->open->posts[post].number;
    screen->mode = SCREEN_IN_CHOICE;
    scroll_to(screen, post);
}

void screen_choose_post(struct screen *screen, int steps)
{
    const struct talk *talk = screen->open;
    const struct post *chosen = screen_chosen_post(screen);
    screen_make_lines(screen);
    size_t end = talk && talk->count > 0 ? screen_lines_end(screen) : 0;
    if (end == 0) {
        return;
    }
    size_t at = screen->lines.lines[end - 1].post;
    if (chosen) {
        at = (size_t)(chosen - talk->posts);
        if (steps > 0 && at + 1 == talk->count) {
            screen->mode = SCREEN_IN_TALK; /* back to what is being written */
            return;
        }
        at = (size_t)screen_between((int)at + steps, 0, (int)talk->count - 1);
    }
    choose(screen, at);
}

void screen_choose_post_at(struct screen *screen, int row)
{
    if (!screen->open || screen->open->count == 0) {
        return;
    }
    screen_make_lines(screen);
    int line = (int)screen_lines_end(screen) - (screen_layout(screen).talk_bottom - row);
    if (row > 0 && line >= 0 && line < (int)screen->lines.count &&
        row < screen_layout(screen).talk_bottom) {
        choose(screen, screen->lines.lines[line].post);
    }
}

/* --- what is done with it --------------------------------------------------------------------- */

static void finish(struct screen *screen, struct screen_action action)
{
    action.talk = screen->open;
    action.number = screen->post;
    screen->mode = SCREEN_IN_TALK;
    screen_do(screen, action);
}

void screen_react(struct screen *screen, const char *text)
{
    static const char *const usual[] = {"👍", "❤️", "😂", "😮", "😢", "🙏"};
    bool is_usual = text[0] >= '1' && text[0] <= '6' && !text[1];
    if (strlen(text) > COLUMBA_REACTION_MAX_BYTES) {
        screen_notice(screen, true, "too long for a reaction");
        return;
    }
    char *reaction = strdup(is_usual ? usual[text[0] - '1'] : text);
    if (reaction) {
        finish(screen, (struct screen_action){.type = SCREEN_DO_REACT, .text = reaction});
    }
}

static bool may_delete(const struct screen *screen, const struct post *post)
{
    return post->is_own || screen->open->may_moderate;
}

static bool delete_letter(struct screen *screen, const struct post *post, char letter)
{
    if (letter == 'm' || (letter == 'e' && may_delete(screen, post))) {
        finish(screen,
               (struct screen_action){.type = letter == 'm' ? SCREEN_DO_HIDE : SCREEN_DO_DELETE});
        return true;
    }
    char *from = letter == 'b' && !post->is_own ? strdup(post->from) : NULL;
    if (from) {
        finish(screen, (struct screen_action){.type = SCREEN_DO_BLOCK, .text = from});
        return true;
    }
    return false;
}

/* It is nowhere but here. */
static bool is_unsent(const struct post *post)
{
    return post->is_own && post->state >= POST_QUEUED && post->id.bytes[0] == 0xff;
}

static bool has_receipts(const struct post *post)
{
    return post->is_own && !post->is_deleted && !is_unsent(post);
}

bool screen_choice_letter(struct screen *screen, char letter)
{
    const struct post *post = screen_chosen_post(screen);
    if (!post) {
        screen->mode = SCREEN_IN_TALK;
        return false;
    }
    if (screen->mode == SCREEN_IN_DELETION) {
        return delete_letter(screen, post, letter);
    }
    bool is_there = !post->is_deleted;
    if (letter == 'r' && is_there && !is_unsent(post)) {
        talk_set_reply(screen->open, post);
        screen->mode = SCREEN_IN_TALK;
    } else if (letter == '+' && is_there) {
        draft_clear(&screen->question);
        screen->mode = SCREEN_IN_REACTION;
    } else if (letter == 'e' && is_there && post->is_own) {
        talk_edit(screen->open, post);
        screen->mode = SCREEN_IN_TALK;
    } else if (letter == 'd' && is_unsent(post)) {
        finish(screen, (struct screen_action){.type = SCREEN_DO_DELETE});
    } else if (letter == 'd') {
        screen->mode = SCREEN_IN_DELETION;
    } else if (letter == 'i' && has_receipts(post)) {
        finish(screen, (struct screen_action){.type = SCREEN_DO_TELL, .replied = post->id});
    } else if (letter == 's' && post->state == POST_FAILED) {
        finish(screen, (struct screen_action){.type = SCREEN_DO_RETRY});
    } else {
        return false;
    }
    return true;
}

/* --- what can be done ------------------------------------------------------------------------- */

void screen_choice_hint(const struct screen *screen, char *out_text, size_t size)
{
    const struct post *post = screen_chosen_post(screen);
    const struct talk *talk = screen->open;
    out_text[0] = '\0';
    if (post && screen->mode == SCREEN_IN_REACTION) {
        snprintf(out_text, size, " 1 👍 2 ❤ 3 😂 4 😮 5 😢 6 🙏 or yours ");
    } else if (post && screen->mode == SCREEN_IN_DELETION) {
        snprintf(out_text, size, " delete for %sm me only · %sEsc ",
                 may_delete(screen, post) ? "e everyone · " : "", post->is_own ? "" : "b block · ");
    } else if (post && screen->mode == SCREEN_IN_CHOICE) {
        snprintf(out_text, size, " %s%s%s%sd delete ",
                 post->state == POST_FAILED ? "s send again · " : "",
                 post->is_deleted  ? ""
                 : is_unsent(post) ? "+ react · "
                                   : "r reply · + react · ",
                 post->is_own && !post->is_deleted ? "e edit · " : "",
                 has_receipts(post) ? "i info · " : "");
    } else if (screen->mode == SCREEN_IN_TALK && talk && talk->editing) {
        snprintf(out_text, size, " Enter saves the edit · Esc cancels ");
    } else if (screen->mode == SCREEN_IN_TALK && talk && talk->reply) {
        snprintf(out_text, size, " reply to %.150s ", talk->reply);
    } else if (screen->mode == SCREEN_IN_TALK && talk && talk->is_request &&
               screen->menu == SCREEN_NO_MENU) {
        snprintf(out_text, size, " request: F4 accepts or blocks ");
    }
}
