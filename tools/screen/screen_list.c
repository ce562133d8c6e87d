/*
 * The list of conversations: what stands in it, and what is chosen there. What is typed leaves
 * those whose name has it, and below them the messages that have it.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/screen/screen_parts.h"

/* A search begins with so many letters. */
#define SEARCH_MIN_BYTES 2u

/* ---- messages that were found ---- */

void screen_begin_hits(struct screen *screen)
{
    while (screen->hit_count > 0) {
        free(screen->hits[--screen->hit_count].text);
    }
}

void screen_put_hit(struct screen *screen, struct talk *talk, uint64_t number, uint64_t at_ms,
                    const char *text)
{
    char *copy = screen->hit_count < SCREEN_HITS_MAX ? strdup(text) : NULL;
    if (copy) {
        screen->hits[screen->hit_count++] =
            (struct hit){.talk = talk, .number = number, .at_ms = at_ms, .text = copy};
        if (!screen->chosen) { /* no conversation has that name */
            screen->chosen = talk;
            screen->chosen_hit = number;
        }
    }
}

const char *screen_search(const struct screen *screen)
{
    bool is_wanted = screen->mode == SCREEN_IN_LIST && screen->question.bytes >= SEARCH_MIN_BYTES;
    return is_wanted ? draft_text(&screen->question) : "";
}

/* ---- what stands there ---- */

size_t screen_list_entries(const struct screen *screen, size_t from, struct screen_entry *out,
                           size_t max)
{
    size_t at = 0;
    size_t count = 0;
    for (size_t i = 0; i < screen->talk_count && count < max; i++) {
        if (screen_is_listed(screen, screen->talks[i]) && at++ >= from) {
            out[count++] = (struct screen_entry){.talk = screen->talks[i]};
        }
    }
    for (size_t i = 0; i < screen->hit_count && count < max && screen->mode == SCREEN_IN_LIST;
         i++) {
        if (at++ >= from) {
            out[count++] =
                (struct screen_entry){.talk = screen->hits[i].talk, .hit = &screen->hits[i]};
        }
    }
    return count;
}

bool screen_is_chosen(const struct screen *screen, const struct screen_entry *entry)
{
    if (screen->mode != SCREEN_IN_LIST) {
        return entry->talk == (screen->open ? screen->open : screen->chosen);
    }
    return entry->talk == screen->chosen &&
           (entry->hit ? entry->hit->number : 0) == screen->chosen_hit;
}

static void choose(struct screen *screen, const struct screen_entry *entry)
{
    screen->chosen = entry->talk;
    screen->has_chosen = true;
    screen->chosen_hit = entry->hit ? entry->hit->number : 0;
}

/* All of them. The caller frees it; NULL: there are none, or no memory. */
static struct screen_entry *entries_of(const struct screen *screen, size_t *out_count,
                                       size_t *out_chosen)
{
    size_t most = screen->talk_count + screen->hit_count;
    struct screen_entry *entries = calloc(most + 1, sizeof(*entries));
    *out_count = entries ? screen_list_entries(screen, 0, entries, most) : 0;
    *out_chosen = 0;
    while (*out_chosen < *out_count && !screen_is_chosen(screen, &entries[*out_chosen])) {
        ++*out_chosen;
    }
    return entries;
}

void screen_choose_beside(struct screen *screen, int steps)
{
    size_t count;
    size_t chosen;
    struct screen_entry *entries = entries_of(screen, &count, &chosen);
    if (count > 0) {
        int last = (int)count - 1;
        int at = chosen < count ? (int)chosen + steps : 0;
        choose(screen, &entries[screen_between(at, 0, last)]);
    }
    free(entries);
}

void screen_list_typed(struct screen *screen)
{
    struct screen_entry first;
    screen->chosen = NULL;
    screen->chosen_hit = 0;
    screen->has_chosen = true;
    if (screen_list_entries(screen, 0, &first, 1) > 0) {
        choose(screen, &first);
    }
}

void screen_list_begin(struct screen *screen)
{
    screen->mode = SCREEN_IN_LIST;
    draft_clear(&screen->question);
    screen_begin_hits(screen);
    screen->chosen = screen->open ? screen->open : screen->chosen;
    screen->chosen_hit = 0;
}

/* ---- opening ---- */

static void open_entry(struct screen *screen, const struct screen_entry *entry)
{
    char *wanted = entry->hit ? strdup(draft_text(&screen->question)) : NULL;
    uint64_t goal = entry->hit ? entry->hit->number : 0;
    screen_open(screen, entry->talk);
    if (wanted) {
        screen_end_search(screen);
        screen->wanted = wanted;
        screen->goal = goal;
        screen_find(screen);
    }
}

void screen_open_chosen(struct screen *screen)
{
    size_t count;
    size_t chosen;
    struct screen_entry *entries = entries_of(screen, &count, &chosen);
    if (chosen < count) {
        open_entry(screen, &entries[chosen]);
    }
    free(entries);
}

/* ---- mouse ---- */

static bool entry_at(const struct screen *screen, int row, struct screen_entry *out_entry)
{
    size_t at = row < 1 ? 0 : (size_t)((row - 1) / screen_layout(screen).entry_rows);
    return row >= 1 && screen_list_entries(screen, screen->list_top + at, out_entry, 1) > 0;
}

void screen_open_at(struct screen *screen, int row)
{
    struct screen_entry entry;
    if (entry_at(screen, row, &entry)) {
        open_entry(screen, &entry);
    }
}

bool screen_choose_at(struct screen *screen, int row)
{
    struct screen_entry entry;
    bool is_there = entry_at(screen, row, &entry);
    if (is_there) {
        choose(screen, &entry);
    }
    return is_there;
}

/* So many of them are shown. */
static int shown_entries(const struct screen *screen)
{
    int rows = screen->rows - 1 - (screen->mode == SCREEN_IN_LIST);
    return screen_between(rows / screen_layout(screen).entry_rows, 1, PICTURE_ROWS_MAX);
}

void screen_scroll_list(struct screen *screen, int entries)
{
    size_t count;
    size_t chosen;
    free(entries_of(screen, &count, &chosen));
    int last = (int)count - shown_entries(screen);
    screen->list_top =
        (size_t)screen_between((int)screen->list_top + entries, 0, last > 0 ? last : 0);
    screen->is_list_loose = true;
}

/* So that the one that is chosen is among those shown, until somebody scrolls it away. */
void screen_place_list(struct screen *screen)
{
    size_t count;
    size_t chosen;
    size_t shown = (size_t)shown_entries(screen);
    free(entries_of(screen, &count, &chosen));
    size_t last_top = count > shown ? count - shown : 0;
    if (!screen->is_list_loose && chosen < count) {
        if (chosen < screen->list_top) {
            screen->list_top = chosen;
        } else if (chosen >= screen->list_top + shown) {
            screen->list_top = chosen - shown + 1;
        }
    }
    screen->list_top = screen->list_top < last_top ? screen->list_top : last_top;
}
