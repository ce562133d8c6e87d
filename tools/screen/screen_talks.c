/*
 * The conversations, and the one that is open.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/screen/screen_parts.h"

struct talk *screen_talk(struct screen *screen, const char *name)
{
    for (size_t i = 0; i < screen->talk_count; i++) {
        if (strcmp(screen->talks[i]->name, name) == 0) {
            return screen->talks[i];
        }
    }
    struct talk **talks = realloc(screen->talks, (screen->talk_count + 1) * sizeof(struct talk *));
    struct talk *talk = talks ? talk_create(name) : NULL;
    screen->talks = talks ? talks : screen->talks;
    if (talk) {
        screen->talks[screen->talk_count++] = talk;
        screen->chosen = screen->chosen ? screen->chosen : talk;
    }
    return talk;
}

/* Pinned ones, others, requests, archived ones. */
static int group_of(const struct talk *talk)
{
    return talk->is_archived ? 3 : talk->is_request ? 2 : !talk->is_pinned;
}

/* In each of these the newest first. */
static bool is_before(const struct talk *talk, const struct talk *other)
{
    int group = group_of(talk), other_group = group_of(other);
    return group != other_group ? group < other_group : talk->at_ms > other->at_ms;
}

/* It goes to where it belongs, the others keep their order. */
static void place_talk(struct screen *screen, struct talk *talk)
{
    struct talk **talks = screen->talks;
    size_t at = 0;
    while (talks[at] != talk) {
        at++;
    }
    for (; at > 0 && is_before(talk, talks[at - 1]); at--) {
        talks[at] = talks[at - 1];
        talks[at - 1] = talk;
    }
    for (; at + 1 < screen->talk_count && is_before(talks[at + 1], talk); at++) {
        talks[at] = talks[at + 1];
        talks[at + 1] = talk;
    }
}

void screen_changed(struct screen *screen, struct talk *talk)
{
    place_talk(screen, talk);
    if (!screen->has_chosen) {
        screen->chosen = screen->talks[0];
    }
    if (talk == screen->open) {
        screen->is_lines_old = true;
        screen_mark_read(screen);
    }
}

static bool is_quiet(const struct screen *screen, const struct talk *talk)
{
    return talk->is_archived || talk->is_request || talk->muted_until_ms > screen->drawn_ms;
}

void screen_count(struct screen *screen, struct talk *talk, uint32_t unread)
{
    if (unread > talk->unread && screen->is_away && !is_quiet(screen, talk)) {
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_RING});
    }
    talk->unread = unread;
}

unsigned screen_unread(const struct screen *screen)
{
    unsigned unread = 0;
    for (size_t i = 0; i < screen->talk_count; i++) {
        unread += is_quiet(screen, screen->talks[i]) ? 0 : screen->talks[i]->unread;
    }
    return unread;
}

void screen_end_search(struct screen *screen)
{
    free(screen->wanted);
    screen->wanted = NULL;
    screen->found = (struct columba_id){0};
    screen->pages_to_search = 0;
    screen->goal = 0;
}

/* Whoever opens it has seen the mark. */
static void unmark(struct screen *screen, struct talk *talk)
{
    if (talk->is_marked_unread) {
        talk->is_marked_unread = false;
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_CHOOSE,
                                                 .talk = talk,
                                                 .number = COLUMBA_INBOX_SET_MARKED_UNREAD});
    }
}

void screen_open(struct screen *screen, struct talk *talk)
{
    if (screen->open && screen->open != talk && screen_is_at_end(screen)) {
        talk_trim(screen->open, TALK_POSTS_KEPT);
    }
    bool is_another = talk != screen->open;
    screen->mode = SCREEN_IN_TALK;
    draft_clear(&screen->question);
    if (is_another) {
        screen_end_search(screen);
        talk->new_after = talk->unread > 0 ? talk->read_up_to : (struct columba_id){0};
        screen->open = talk;
        screen->is_lines_old = true;
    }
    screen->chosen = talk;
    screen->has_chosen = true;
    unmark(screen, talk);
    /* Only the one that was opened last goes on loading. */
    if (is_another || !talk->is_loading) {
        talk->is_loading = true;
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_LOAD, .talk = talk});
    }
    screen_mark_read(screen);
}
