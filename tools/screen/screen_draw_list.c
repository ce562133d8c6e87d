/*
 * The list of conversations as it stands on the screen.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "tools/screen/screen_parts.h"

/* A name is shown to so many columns, whatever stands beside it. */
#define NAME_COLUMNS_MIN 10
/* In a list of that width there is room for them beside the names. */
#define PREVIEW_BESIDE_COLUMNS 44

static void put(struct picture *picture, int row, int column, int end, enum style style,
                const char *text)
{
    picture_put(picture, row, column, end, style, slice_of_text(text));
}

void screen_time_text(uint64_t at_ms, const char *format, char *out_text)
{
    time_t seconds = (time_t)(at_ms / 1000);
    struct tm parts;
    if (!localtime_r(&seconds, &parts) || !strftime(out_text, SCREEN_TIME_BYTES, format, &parts)) {
        out_text[0] = '\0';
    }
}

static bool is_same(uint64_t at_ms, uint64_t now_ms, const char *format)
{
    char then[SCREEN_TIME_BYTES];
    char now[SCREEN_TIME_BYTES];
    screen_time_text(at_ms, format, then);
    screen_time_text(now_ms, format, now);
    return strcmp(then, now) == 0;
}

/* The hour of what is from today, the day of what is from this year. */
static void format_when(uint64_t at_ms, uint64_t now_ms, char *out_text)
{
    const char *format = is_same(at_ms, now_ms, "%F")   ? "%H:%M"
                         : is_same(at_ms, now_ms, "%Y") ? "%-d %b"
                                                        : "%b %Y";
    screen_time_text(at_ms, format, out_text);
    if (at_ms == 0) {
        out_text[0] = '\0';
    }
}

/* What is unread, and what was chosen, at the end of a row. Returns the column before them. */
static int draw_marks(const struct screen *screen, struct picture *picture,
                      const struct screen_entry *entry, int row, int end)
{
    const struct talk *talk = entry->talk;
    bool is_muted = talk->muted_until_ms > screen->drawn_ms;
    char unread[16] = "";
    if (entry->hit) {
        return end;
    }
    if (talk->unread > 0) {
        snprintf(unread, sizeof(unread), talk->unread > 999 ? " 999+ " : " %u ", talk->unread);
    } else if (talk->is_marked_unread) {
        snprintf(unread, sizeof(unread), " • ");
    }
    if (unread[0]) {
        end = picture_put_right(picture, row, 1, end,
                                is_muted || talk->is_archived || talk->is_request ? STYLE_QUIET
                                                                                  : STYLE_UNREAD,
                                unread) -
              1;
    }
    const char *const marks[] = {talk->is_archived  ? "📦"
                                 : talk->is_request ? "request"
                                 : talk->is_pinned  ? "📌"
                                                    : NULL,
                                 is_muted ? "🔇" : NULL};
    for (size_t i = 0; i < 2; i++) {
        if (marks[i]) {
            end = picture_put_right(picture, row, 1, end, STYLE_FAINT, marks[i]) - 1;
        }
    }
    return end;
}

/* What was found; who is writing; what somebody has begun to write; the newest message. */
static void draw_preview(const struct screen *screen, struct picture *picture,
                         const struct screen_entry *entry, int row, int column, int end)
{
    const struct talk *talk = entry->talk;
    if (entry->hit) {
        put(picture, row, column, end, STYLE_TEXT, entry->hit->text);
    } else if (talk->writes_until_ms > screen->drawn_ms) {
        int after =
            picture_put(picture, row, column, end, STYLE_CHOSEN, slice_of_text(talk->writer));
        put(picture, row, after, end, STYLE_CHOSEN,
            strchr(talk->writer, ',') ? " are typing…" : " is typing…");
    } else if (talk != screen->open && talk->draft.bytes > 0) {
        put(picture, row, column, end, STYLE_CHOSEN, "✎");
        put(picture, row, column + 2, end, STYLE_FAINT, draft_text(&talk->draft));
    } else {
        put(picture, row, column, end, STYLE_FAINT, talk->preview ? talk->preview : "");
    }
}

static void draw_entry(const struct screen *screen, struct picture *picture, int row, int rows,
                       int end, const struct screen_entry *entry)
{
    const struct talk *talk = entry->talk;
    bool is_chosen = screen_is_chosen(screen, entry);
    bool is_strong = is_chosen || talk->unread > 0 || talk->is_marked_unread;
    char when[SCREEN_TIME_BYTES];
    format_when(entry->hit ? entry->hit->at_ms : talk->at_ms, screen->drawn_ms, when);
    if (is_chosen) {
        for (int i = 0; i < rows; i++) {
            put(picture, row + i, 0, 1, STYLE_CHOSEN, "▌");
        }
    }
    int marks_end = draw_marks(screen, picture, entry, row + rows - 1, end);
    if (rows > 1) {
        draw_preview(screen, picture, entry, row + 1, 2, marks_end);
        marks_end = end;
    }
    int name_end =
        picture_put_right(picture, row, NAME_COLUMNS_MIN + 2, marks_end, STYLE_FAINT, when) - 1;
    if (rows == 1 && end >= PREVIEW_BESIDE_COLUMNS) {
        draw_preview(screen, picture, entry, row, end / 3, name_end);
        name_end = end / 3 - 1;
    }
    if (talk->is_group) {
        put(picture, row, 1, name_end, STYLE_FAINT, "#");
    }
    put(picture, row, talk->is_group ? 2 : 1, name_end,
        is_strong           ? STYLE_STRONG
        : talk->is_archived ? STYLE_FAINT
                            : STYLE_TEXT,
        talk_title(talk));
}

/* Why there is nothing, and what to do. */
static void draw_nothing(const struct screen *screen, struct picture *picture, int end)
{
    bool is_looking = screen->mode == SCREEN_IN_LIST && screen->question.bytes > 0;
    const char *why = is_looking            ? "no matches"
                      : screen->standing[0] ? "nothing here yet"
                                            : "no conversations yet";
    const char *what = is_looking            ? "F3 in a chat: older"
                       : screen->is_offline  ? "no node reachable"
                       : screen->standing[0] ? "see the last line"
                                             : "F2 starts one";
    put(picture, 2, 1, end, STYLE_FAINT, why);
    put(picture, 3, 1, end, STYLE_FAINT, what);
}

/* The last row: what is looked for, or the letters of the menu. */
static void draw_question(const struct screen *screen, struct picture *picture, int row, int end)
{
    char hint[256];
    screen_menu_hint(screen, hint, sizeof(hint));
    if (hint[0] && end == screen->columns) {
        put(picture, row, 0, end, STYLE_CHOSEN, hint);
        return;
    }
    int column = picture_put(picture, row, 0, end, STYLE_FAINT, slice_of_text("find: "));
    picture->cursor_row = row;
    picture->cursor_column = picture_put(picture, row, column, end - 1, STYLE_TEXT,
                                         slice_of_text(draft_text(&screen->question)));
    const char *notice = screen->notice[0] ? screen->notice : screen->standing;
    if (screen->question.bytes == 0 && end == screen->columns) {
        bool is_trouble = !screen->notice[0] || screen->is_trouble;
        put(picture, row, column + 1, end, is_trouble ? STYLE_TROUBLE : STYLE_FAINT, notice);
    }
}

void screen_draw_list(struct screen *screen, struct picture *picture)
{
    struct screen_layout layout = screen_layout(screen);
    int end = layout.list_columns - (layout.list_columns < screen->columns);
    bool is_asked = screen->mode == SCREEN_IN_LIST;
    int bottom = screen->rows - is_asked;
    struct screen_entry entries[PICTURE_ROWS_MAX];
    screen_place_list(screen);
    int shown = screen_between((bottom - 1) / layout.entry_rows, 0, PICTURE_ROWS_MAX);
    int count = (int)screen_list_entries(screen, screen->list_top, entries, (size_t)shown);
    for (int i = 0; i < count; i++) {
        draw_entry(screen, picture, 1 + i * layout.entry_rows, layout.entry_rows, end, &entries[i]);
    }
    if (count == 0) {
        draw_nothing(screen, picture, end);
    }
    if (is_asked) {
        draw_question(screen, picture, bottom, end);
    }
    for (int row = 0; row < screen->rows; row++) {
        put(picture, row, layout.list_columns, layout.list_columns + 1, STYLE_BAR, "│");
    }
}
