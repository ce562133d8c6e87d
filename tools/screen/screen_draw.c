/*
 * The picture of a screen.
 */
#include <stdio.h>
#include <string.h>

#include "tools/screen/screen_parts.h"

#define LOCK " 🔒 "

/* Each member of a conversation has a colour, as long as there are colours; the user has none. */
static enum style style_of(const struct talk *talk, const struct post *post)
{
    size_t length = strlen(post->from);
    unsigned place = 0;
    for (const char *name = talk->members; name && !post->is_own; place++) {
        const char *end = strchr(name, ',');
        if ((end ? (size_t)(end - name) : strlen(name)) == length &&
            memcmp(name, post->from, length) == 0) {
            return (enum style)(STYLE_PERSON + place % STYLE_PERSONS);
        }
        name = end ? end + 2 : NULL;
    }
    return post->is_own ? STYLE_STRONG : STYLE_PERSON; /* who has left */
}

static void put(struct picture *picture, int row, int column, int end, enum style style,
                const char *text)
{
    picture_put(picture, row, column, end, style, slice_of_text(text));
}

/* --- messages --------------------------------------------------------------------------------- */

static void draw_middle(struct picture *picture, int row, int column, int end, enum style style,
                        const char *text)
{
    int width = sign_columns(slice_of_text(text)) + 2;
    int begin = column + (end - column - width) / 2;
    picture_fill(picture, row, column, end, style, "─");
    if (begin > column) {
        put(picture, row, begin, end, style, " ");
        put(picture, row, begin + 1, end, style, text);
        put(picture, row, begin + width - 1, end, style, " ");
    }
}

/* How far an own message has come, behind it. */
static void draw_tick(struct picture *picture, int row, int column, const struct post *post)
{
    static const struct {
        const char *text;
        enum style style;
    } ticks[] = {
        [POST_STORED] = {"✓", STYLE_FAINT},  [POST_DELIVERED] = {"✓✓", STYLE_FAINT},
        [POST_READ] = {"✓✓", STYLE_CHOSEN},  [POST_QUEUED] = {"○", STYLE_FAINT},
        [POST_SENDING] = {"…", STYLE_FAINT}, [POST_FAILED] = {"✗", STYLE_TROUBLE},
    };
    if (post->is_own && (!post->is_deleted || post->state >= POST_QUEUED)) {
        put(picture, row, column, picture->columns, ticks[post->state].style,
            ticks[post->state].text);
    }
}

static void draw_text(const struct screen *screen, struct picture *picture, int row, int column,
                      const struct line *line)
{
    const struct post *post = &screen->open->posts[line->post];
    int end = picture->columns - LINES_TICKS;
    bool is_found = memcmp(&post->id, &screen->found, sizeof(post->id)) == 0;
    if (post->is_deleted) {
        put(picture, row, column, end, STYLE_FAINT, "deleted");
        draw_tick(picture, row, column + 8, post);
        return;
    }
    int after = picture_put(picture, row, column, end, is_found ? STYLE_FOUND : STYLE_TEXT,
                            slice_of(post->text + line->from, line->bytes));
    if (line->is_last) {
        if (post->is_edited) {
            after = picture_put(picture, row, after, end, STYLE_FAINT, slice_of_text(" (edited)"));
        }
        draw_tick(picture, row, after + 1, post);
    }
}

static void draw_line(const struct screen *screen, struct picture *picture, int row, int column,
                      const struct line *line)
{
    const struct post *post = &screen->open->posts[line->post];
    int end = picture->columns;
    char time[SCREEN_TIME_BYTES];
    if (post == screen_chosen_post(screen) && line->kind >= LINE_REPLY) {
        put(picture, row, column, column + 1, STYLE_CHOSEN, "▌");
    }
    switch (line->kind) {
    case LINE_DAY:
        screen_time_text(post->at_ms, "%A, %-d %B %Y", time);
        draw_middle(picture, row, column, end, STYLE_BAR, time);
        break;
    case LINE_NEW:
        draw_middle(picture, row, column, end, STYLE_NEW, "new");
        break;
    case LINE_PERSON:
        screen_time_text(post->at_ms, "%H:%M", time);
        column = picture_put(picture, row, column, end - 6, style_of(screen->open, post),
                             slice_of_text(post->from));
        put(picture, row, column + 1, end, STYLE_FAINT, time);
        break;
    case LINE_REPLY:
        column =
            picture_put(picture, row, column + LINES_INDENT, end, STYLE_BAR, slice_of_text("│ "));
        put(picture, row, column, end, STYLE_FAINT, post->reply);
        break;
    case LINE_TEXT:
        draw_text(screen, picture, row, column + LINES_INDENT, line);
        break;
    case LINE_REACTIONS:
        put(picture, row, column + LINES_INDENT, end, STYLE_FAINT, post->reactions);
        break;
    case LINE_REMARK:
        picture_put(picture, row, column + LINES_INDENT, end,
                    post->is_remark_trouble ? STYLE_TROUBLE : STYLE_FAINT,
                    slice_of(post->remark + line->from, line->bytes));
        break;
    }
}

static void draw_messages(struct screen *screen, struct picture *picture)
{
    struct screen_layout layout = screen_layout(screen);
    screen_make_lines(screen);
    size_t end = screen_lines_end(screen);
    size_t shown = (size_t)screen_between(layout.talk_bottom - 1, 0, PICTURE_ROWS_MAX);
    size_t first = end > shown ? end - shown : 0;
    int row = layout.talk_bottom - (int)(end - first);
    for (size_t i = first; i < end; i++) {
        draw_line(screen, picture, row++, layout.talk_column, &screen->lines.lines[i]);
    }
    const struct talk *talk = screen->open;
    if (talk->count == 0) {
        put(picture, 2, layout.talk_column + 1, picture->columns, STYLE_FAINT,
            !talk->is_loaded      ? "…"
            : screen->standing[0] ? "no messages on this device yet"
                                  : "no messages yet");
    }
}

/* Beside the list, while nothing is open. */
static void draw_welcome(const struct screen *screen, struct picture *picture)
{
    static const char *const texts[] = {"↑ ↓ Enter  open a conversation",
                                        "type to search names and messages",
                                        "F2  start a conversation"};
    int column = screen_layout(screen).talk_column + 2;
    int row = (screen->rows - 3) / 2;
    for (int i = 0; i < 3 && screen->mode == SCREEN_IN_LIST; i++) {
        put(picture, row + i, column, picture->columns, STYLE_FAINT, texts[i]);
    }
}

/* --- what is being written -------------------------------------------------------------------- */

/* The draft's lines around the cursor, in `rows` rows from `row`. */
static void draw_draft(struct picture *picture, const struct draft *draft, int row, int rows,
                       int column, int end)
{
    int width = end - column - 1;
    int skipped = 0;
    size_t from = 0;
    /* First where the cursor is, then what is above it. */
    for (int pass = 0; pass < 2; pass++) {
        int line = 0;
        bool goes_on = true;
        for (from = 0; goes_on; line++) {
            struct slice rest = slice_of(draft_text(draft) + from, draft->bytes - from);
            size_t bytes = rest.size > 0 ? sign_line(rest, width) : 0;
            bool is_broken = bytes > 0 && rest.data[bytes - 1] == '\n';
            goes_on = bytes < rest.size || is_broken;
            bool has_cursor = draft->cursor >= from && (draft->cursor < from + bytes || !goes_on);
            if (pass == 0 && has_cursor) {
                skipped = line >= rows ? line - rows + 1 : 0;
            } else if (pass == 1 && line >= skipped && line < skipped + rows) {
                picture_put(picture, row + line - skipped, column, end, STYLE_TEXT,
                            slice_of(rest.data, bytes - is_broken));
                if (has_cursor) {
                    int left = sign_columns(slice_of(rest.data, draft->cursor - from));
                    picture->cursor_row = row + line - skipped;
                    picture->cursor_column = screen_between(column + left, column, end - 1);
                }
            }
            from += bytes;
        }
    }
}

static const char *question_of(const struct screen *screen)
{
    switch (screen->mode) {
    case SCREEN_IN_FIND:
        return "search for: ";
    case SCREEN_IN_NAME:
        return strchr(screen->new_members, ',') ? "name: " : "name (Enter: none): ";
    case SCREEN_IN_MEMBERS:
        return "members (bob, carol): ";
    case SCREEN_IN_CREATION:
        return "one moment… ";
    case SCREEN_IN_REACTION:
        return "react with: ";
    default:
        return NULL;
    }
}

/* On the line between the messages and what is being written. */
static void draw_notice(const struct screen *screen, struct picture *picture)
{
    const struct talk *talk = screen->open;
    struct screen_layout layout = screen_layout(screen);
    enum style style = STYLE_FAINT;
    char notice[sizeof(screen->notice) + 8] = "";
    if (screen->notice[0]) {
        snprintf(notice, sizeof(notice), " %s ", screen->notice);
        style = screen->is_trouble ? STYLE_TROUBLE : STYLE_FAINT;
    } else if (screen_menu_hint(screen, notice, sizeof(notice)), notice[0]) {
        style = STYLE_CHOSEN;
    } else if (screen_choice_hint(screen, notice, sizeof(notice)), notice[0]) {
        style = STYLE_CHOSEN;
    } else if (screen->standing[0]) {
        snprintf(notice, sizeof(notice), " %s ", screen->standing);
        style = STYLE_TROUBLE;
    } else if (talk && !screen_is_at_end(screen)) {
        unsigned unread = talk->unread;
        const char *key = talk->draft.bytes > 0 ? "PgDn" : "End";
        if (unread > 0) {
            snprintf(notice, sizeof(notice), " ↓ %u new: %s ", unread, key);
        } else {
            snprintf(notice, sizeof(notice), " ↓ more: %s ", key);
        }
    } else if (talk && talk->writes_until_ms > screen->drawn_ms) {
        snprintf(notice, sizeof(notice), " %.200s %s typing… ", talk->writer,
                 strchr(talk->writer, ',') ? "are" : "is");
    } else if (screen->mode == SCREEN_IN_LIST && screen->chosen && screen->chosen->is_request) {
        snprintf(notice, sizeof(notice), " Enter opens · F4 accept, block ");
    } else if (screen->mode == SCREEN_IN_LIST && screen->chosen) {
        snprintf(notice, sizeof(notice), " Enter opens · F4 pin, mute, archive ");
    } else if (talk && talk->count > 0 && talk->draft.bytes == 0) {
        snprintf(notice, sizeof(notice), " ↑ reply, react, edit ");
    }
    /* Others' names stand here: not where the lock is, or would be. */
    int end = picture->columns - 1 - sign_columns(slice_of_text(LOCK));
    put(picture, layout.talk_bottom, layout.talk_column + 1, end, style, notice);
}

static void draw_bottom(struct screen *screen, struct picture *picture)
{
    struct screen_layout layout = screen_layout(screen);
    const char *question = question_of(screen);
    int column = layout.talk_column;
    int end = picture->columns;
    int row = layout.talk_bottom;
    picture_fill(picture, row, column, end, STYLE_BAR, "─");
    if (screen->open && screen->open->is_encrypted) {
        picture_put_right(picture, row, column, end - 1, STYLE_FAINT, LOCK);
    }
    draw_notice(screen, picture);
    if (question) {
        int after =
            picture_put(picture, row + 1, column, end, STYLE_STRONG, slice_of_text(question));
        draw_draft(picture, &screen->question, row + 1, 1, after, end);
    } else if (screen->open) {
        put(picture, row + 1, column, column + 1, STYLE_CHOSEN, screen->open->editing ? "✎" : "›");
        int cursor_row = picture->cursor_row;
        int cursor_column = picture->cursor_column;
        draw_draft(picture, &screen->open->draft, row + 1, layout.question_rows, column + 2, end);
        if (screen->mode != SCREEN_IN_TALK) {
            picture->cursor_row = cursor_row;
            picture->cursor_column = cursor_column;
        }
    }
}

/* --- the whole -------------------------------------------------------------------------------- */

static void draw_help(const struct screen *screen, struct picture *picture)
{
    static const char *const keys[][2] = {
        {"Enter", "send"},
        {"Alt+Enter", "insert a line break"},
        {"↑", "reply to, react to, edit, delete"},
        {"PgUp PgDn End", "scroll; End jumps to the newest"},
        {"Esc", "conversations; type to search"},
        {"Tab", "next unread conversation"},
        {"Ctrl+P Ctrl+N", "previous, next conversation"},
        {"F2", "new conversation, or add members"},
        {"F3", "search here; again for older"},
        {"F4", "pin, mute, archive, mark unread"},
        {"○ … ✓", "queued, sending, stored"},
        {"✓✓ ✗", "delivered (colour: read), failed"},
        {"🔒", "your messages are encrypted"},
        {"Ctrl+C", "quit"},
    };
    put(picture, 0, 1, screen->columns, STYLE_STRONG, "Keys");
    put(picture, 0, 16, screen->columns, STYLE_FAINT, "press any key to go back");
    for (int i = 0; i < (int)(sizeof(keys) / sizeof(keys[0])); i++) {
        put(picture, i + 1, 1, 16, STYLE_CHOSEN, keys[i][0]);
        put(picture, i + 1, 16, screen->columns, STYLE_TEXT, keys[i][1]);
    }
}

static unsigned requests_count(const struct screen *screen)
{
    unsigned count = 0;
    for (size_t i = 0; i < screen->talk_count; i++) {
        count += screen->talks[i]->is_request && !screen->talks[i]->is_archived;
    }
    return count;
}

/* The user, and what is new, else the requests, which may be far down: or how the keys are found,
 * where no conversation is beside it. */
static void draw_list_head(const struct screen *screen, struct picture *picture, int end)
{
    unsigned unread = screen_unread(screen), requests = requests_count(screen);
    const char *help = end == screen->columns ? "F1 help" : "";
    char text[48];
    if (unread > 0) {
        snprintf(text, sizeof(text), "%u new%s%s", unread, help[0] ? " · " : "", help);
    } else if (requests > 0) {
        snprintf(text, sizeof(text), "%u request%s%s%s", requests, requests > 1 ? "s" : "",
                 help[0] ? " · " : "", help);
    } else {
        snprintf(text, sizeof(text), "%s", help);
    }
    end = picture_put_right(picture, 0, 8, end, STYLE_HEAD_FAINT, text);
    put(picture, 0, 1, end - 1, STYLE_HEAD, screen->user);
}

/* Drawn first, so that a long title cannot push it out. Returns where the title has to end. */
static int draw_added_by(const struct talk *talk, struct picture *picture, int column, int end)
{
    char text[COLUMBA_NAME_MAX_BYTES + 16];
    snprintf(text, sizeof(text), "added by %s", talk->added_by);
    const int fitting = end - sign_columns(slice_of_text(text));
    const int least = column + (end - column) / 3;
    const int begin = fitting > least ? fitting : least;
    put(picture, 0, begin, end, STYLE_HEAD_FAINT, text);
    return begin - 1;
}

static void draw_talk_head(const struct screen *screen, struct picture *picture, int column,
                           const char *help)
{
    const struct talk *talk = screen->open;
    int end =
        picture_put_right(picture, 0, column + 12, screen->columns, STYLE_HEAD_FAINT, help) - 1;
    if (talk && talk->added_by && talk->added_by[0]) {
        end = draw_added_by(talk, picture, column, end);
    }
    if (talk && talk->is_group) {
        column = picture_put(picture, 0, column, end, STYLE_HEAD_FAINT, slice_of_text("#"));
    }
    if (talk) {
        column = picture_put(picture, 0, column, end, STYLE_HEAD, slice_of_text(talk_title(talk)));
    }
    if (talk && talk->members && strcmp(talk->members, talk_title(talk)) != 0) {
        put(picture, 0, column + 2, end, STYLE_HEAD_FAINT, talk->members);
    }
}

static void draw_heads(const struct screen *screen, struct picture *picture)
{
    struct screen_layout layout = screen_layout(screen);
    unsigned unread = screen_unread(screen);
    bool is_beside = layout.list_columns > 0 && layout.list_columns < screen->columns;
    picture_fill(picture, 0, 0, screen->columns, STYLE_HEAD_FAINT, " ");
    if (layout.list_columns > 0) {
        draw_list_head(screen, picture, layout.list_columns - is_beside);
    }
    if (layout.talk_column < screen->columns) {
        char news[32];
        snprintf(news, sizeof(news), "Esc %u new", unread);
        draw_talk_head(screen, picture, layout.talk_column,
                       is_beside    ? "F1 help"
                       : unread > 0 ? news
                                    : "Esc list");
    }
}

const struct picture *screen_draw(struct screen *screen, uint64_t now_ms)
{
    struct picture *picture = &screen->picture;
    screen->drawn_ms = now_ms;
    if (!picture_begin(picture, screen->rows, screen->columns) || screen->rows < 3 ||
        screen->columns < 10) {
        return picture; /* too small for anything */
    }
    if (screen->mode == SCREEN_IN_HELP) {
        draw_help(screen, picture);
        return picture;
    }
    struct screen_layout layout = screen_layout(screen);
    draw_heads(screen, picture);
    if (layout.list_columns > 0) {
        screen_draw_list(screen, picture);
    }
    if (layout.talk_column < screen->columns) {
        if (screen->open) {
            draw_messages(screen, picture);
        } else {
            draw_welcome(screen, picture);
        }
        draw_bottom(screen, picture);
    }
    return picture;
}
