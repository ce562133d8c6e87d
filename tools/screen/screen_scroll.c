/*
 * Which of the messages of the open conversation are shown. What somebody reads stays where it is
 * while others come: its end is kept by the message that stands there.
 */
#include <string.h>

#include "tools/screen/screen_parts.h"

void screen_make_lines(struct screen *screen)
{
    int columns = screen->columns - screen_layout(screen).talk_column;
    if (screen->open && columns > 0 && (screen->is_lines_old || screen->lines_columns != columns)) {
        lines_make(&screen->lines, screen->open, columns);
        screen->lines_columns = columns;
        screen->is_lines_old = false;
    }
}

static int order_of(const struct talk *talk, const struct line *line, const struct columba_id *id)
{
    return memcmp(&talk->posts[line->post].id, id, sizeof(*id));
}

size_t screen_lines_end(const struct screen *screen)
{
    const struct talk *talk = screen->open;
    size_t end = screen->lines.count;
    if (columba_id_is_zero(&talk->bottom)) {
        return end;
    }
    while (end > 0 && order_of(talk, &screen->lines.lines[end - 1], &talk->bottom) > 0) {
        end--;
    }
    return end > talk->bottom_cut ? end - talk->bottom_cut : end;
}

bool screen_is_at_end(const struct screen *screen)
{
    return columba_id_is_zero(&screen->open->bottom);
}

void screen_end_lines_at(struct screen *screen, size_t end)
{
    struct talk *talk = screen->open;
    const struct lines *lines = &screen->lines;
    talk->bottom = (struct columba_id){0};
    talk->bottom_cut = 0;
    if (end == 0 || end >= lines->count) {
        return;
    }
    talk->bottom = talk->posts[lines->lines[end - 1].post].id;
    while (end < lines->count && order_of(talk, &lines->lines[end], &talk->bottom) == 0) {
        talk->bottom_cut++;
        end++;
    }
}

/* What is shown to its end has been read. */
void screen_mark_read(struct screen *screen)
{
    struct talk *talk = screen->open;
    if (!talk || talk->count == 0 || screen->is_away || !screen_is_at_end(screen) ||
        screen_layout(screen).talk_column >= screen->columns) {
        return;
    }
    /* What is on its way, or has failed, is nothing to be read. */
    size_t last = talk->count;
    while (last > 0 && talk->posts[last - 1].is_own && talk->posts[last - 1].state >= POST_QUEUED) {
        last--;
    }
    if (last > 0 &&
        memcmp(&talk->posts[last - 1].id, &talk->read_up_to, sizeof(talk->read_up_to)) > 0) {
        talk->read_up_to = talk->posts[last - 1].id;
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_READ, .talk = talk});
    }
}

void screen_scroll(struct screen *screen, int lines)
{
    if (!screen->open) {
        return;
    }
    screen_make_lines(screen);
    struct talk *talk = screen->open;
    int rows = screen_layout(screen).talk_bottom - 1;
    int count = (int)screen->lines.count;
    int end =
        screen_between((int)screen_lines_end(screen) + lines, rows < count ? rows : count, count);
    screen_end_lines_at(screen, (size_t)end);
    if (end - rows < rows && talk->has_older && !talk->is_loading) {
        talk->is_loading = true;
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_OLDER, .talk = talk});
    }
    screen_mark_read(screen);
}
