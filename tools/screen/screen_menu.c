/*
 * What somebody chooses for a conversation, by a letter: pinned, muted, archived, unread; of a
 * message request also accepted, or its writer blocked. It is about the one that is chosen in the
 * list, else the one that is open.
 */
#include <stdio.h>

#include "tools/screen/screen_parts.h"

#define HOUR_MS UINT64_C(3600000)

static struct talk *subject(const struct screen *screen)
{
    return screen->mode == SCREEN_IN_LIST || !screen->open ? screen->chosen : screen->open;
}

static bool has_unread(const struct talk *talk)
{
    return talk->unread > 0 || talk->is_marked_unread;
}

void screen_open_menu(struct screen *screen)
{
    screen->menu = subject(screen) ? SCREEN_MENU_TALK : SCREEN_NO_MENU;
}

static void chosen(struct screen *screen, struct talk *talk, uint32_t set)
{
    screen->menu = SCREEN_NO_MENU;
    screen_do(screen,
              (struct screen_action){.type = SCREEN_DO_CHOOSE, .talk = talk, .number = set});
    screen_changed(screen, talk);
}

static void mute_until(struct screen *screen, struct talk *talk, uint64_t until_ms)
{
    talk->muted_until_ms = until_ms;
    chosen(screen, talk, COLUMBA_INBOX_SET_MUTED);
}

/* Read if anything is unread, else unread. */
static void turn_unread(struct screen *screen, struct talk *talk)
{
    talk->is_marked_unread = !has_unread(talk);
    if (talk->unread > 0) {
        talk->unread = 0;
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_READ_ALL, .talk = talk});
    }
    chosen(screen, talk, COLUMBA_INBOX_SET_MARKED_UNREAD);
}

static void mute_letter(struct screen *screen, struct talk *talk, char letter)
{
    switch (letter) {
    case 'h':
        mute_until(screen, talk, screen->drawn_ms + 8 * HOUR_MS);
        break;
    case 'w':
        mute_until(screen, talk, screen->drawn_ms + 7 * 24 * HOUR_MS);
        break;
    case 'a':
        mute_until(screen, talk, COLUMBA_MUTED_FOR_EVER);
        break;
    default:
        screen->menu = SCREEN_NO_MENU;
        break;
    }
}

/* It goes to the end of the list, the person stays: at the next one, else at the one before. */
static void leave_archived(struct screen *screen, const struct talk *talk)
{
    screen_choose_beside(screen, 1);
    if (screen->chosen->is_archived) {
        screen_choose_beside(screen, screen->chosen == talk ? -1 : -2);
    }
}

void screen_menu_letter(struct screen *screen, char letter)
{
    struct talk *talk = subject(screen);
    if (!talk || screen->menu == SCREEN_MENU_MUTE) {
        mute_letter(screen, talk, talk ? letter : '\0');
    } else if (letter == 'y' && talk->is_request) {
        talk->is_request = false;
        chosen(screen, talk, COLUMBA_INBOX_SET_ACCEPTED);
    } else if (letter == 'b' && talk->is_request) {
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_BLOCK, .talk = talk});
        talk->is_archived = true;
        chosen(screen, talk, COLUMBA_INBOX_SET_ARCHIVED);
    } else if (letter == 'p') {
        talk->is_pinned = !talk->is_pinned;
        chosen(screen, talk, COLUMBA_INBOX_SET_PINNED);
    } else if (letter == 'a') {
        talk->is_archived = !talk->is_archived;
        if (talk->is_archived && screen->mode == SCREEN_IN_LIST) {
            leave_archived(screen, talk);
        }
        chosen(screen, talk, COLUMBA_INBOX_SET_ARCHIVED);
    } else if (letter == 'u') {
        turn_unread(screen, talk);
    } else if (letter == 'm' && talk->muted_until_ms > screen->drawn_ms) {
        mute_until(screen, talk, 0);
    } else {
        screen->menu = letter == 'm' ? SCREEN_MENU_MUTE : SCREEN_NO_MENU;
    }
}

void screen_menu_hint(const struct screen *screen, char *out_text, size_t size)
{
    const struct talk *talk = subject(screen);
    out_text[0] = '\0';
    if (talk && screen->menu == SCREEN_MENU_MUTE) {
        snprintf(out_text, size, " mute: h 8 hours · w a week · a always ");
    } else if (talk && screen->menu == SCREEN_MENU_TALK && talk->is_request) {
        snprintf(out_text, size, " y accept · b block · a %s ",
                 talk->is_archived ? "unarchive" : "archive");
    } else if (talk && screen->menu == SCREEN_MENU_TALK) {
        snprintf(out_text, size, " p %s · m %s · a %s · u %s ", talk->is_pinned ? "unpin" : "pin",
                 talk->muted_until_ms > screen->drawn_ms ? "unmute" : "mute",
                 talk->is_archived ? "unarchive" : "archive", has_unread(talk) ? "read" : "unread");
    }
}
