/*
 * What somebody presses, types and clicks.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/screen/screen_parts.h"

/* What is asked below the messages, and in the list. */
#define QUESTION_MAX_BYTES 2000u
/* "F1 help" */
#define CORNER_COLUMNS 8

void screen_resize(struct screen *screen, int rows, int columns)
{
    screen->rows = rows;
    screen->columns = columns;
}

void screen_look(struct screen *screen, bool is_here)
{
    screen->is_away = !is_here;
    screen_mark_read(screen);
}

/* --- from one conversation to another --------------------------------------------------------- */

static void open_unread(struct screen *screen)
{
    for (size_t i = 0; i < screen->talk_count; i++) {
        struct talk *talk = screen->talks[i];
        if ((talk->unread > 0 || talk->is_marked_unread) && talk != screen->open) {
            screen_open(screen, talk);
            return;
        }
    }
    screen_notice(screen, false, "no unread messages");
}

static void open_beside(struct screen *screen, int step)
{
    screen_choose_beside(screen, step);
    if (screen->chosen && screen->chosen != screen->open) {
        screen_open(screen, screen->chosen);
    }
}

/* --- questions: a new conversation, a search -------------------------------------------------- */

static void ask(struct screen *screen, enum screen_mode mode)
{
    draft_clear(&screen->question);
    screen->mode = mode;
}

static char *taken_question(struct screen *screen)
{
    char *text = strdup(draft_text(&screen->question));
    draft_clear(&screen->question);
    return text;
}

static void end_question(struct screen *screen)
{
    if (screen->open) {
        ask(screen, SCREEN_IN_TALK);
    } else {
        ask(screen, SCREEN_IN_LIST);
    }
}

/* Two need no name for their conversation. */
static void answer_name(struct screen *screen)
{
    if (screen->question.bytes == 0 && strchr(screen->new_members, ',')) {
        screen_notice(screen, true, "a group conversation needs a name");
        return;
    }
    struct screen_action create = {
        .type = SCREEN_DO_CREATE, .text = taken_question(screen), .members = screen->new_members};
    screen->new_members = NULL;
    screen_do(screen, create);
    screen->mode = SCREEN_IN_CREATION;
}

static void answer_question(struct screen *screen)
{
    if (screen->mode == SCREEN_IN_CREATION) {
        return;
    }
    if (screen->mode == SCREEN_IN_REACTION) {
        screen_react(screen, draft_text(&screen->question));
        return;
    }
    if (screen->mode == SCREEN_IN_NAME) {
        answer_name(screen);
    } else if (screen->question.bytes == 0) {
        end_question(screen);
    } else if (screen->mode == SCREEN_IN_MEMBERS) {
        free(screen->new_members);
        screen->new_members = taken_question(screen);
        screen->mode = screen->new_members ? SCREEN_IN_NAME : SCREEN_IN_MEMBERS;
    } else if (screen->mode == SCREEN_IN_FIND) {
        free(screen->wanted);
        screen->wanted = taken_question(screen);
        screen->found = (struct columba_id){0};
        end_question(screen);
        screen_find(screen);
    }
}

void screen_created(struct screen *screen, struct talk *talk)
{
    if (screen->mode != SCREEN_IN_CREATION) {
        return; /* the person went on to something else */
    }
    char *text = taken_question(screen);
    end_question(screen);
    if (talk) {
        screen_open(screen, talk);
    }
    if (text && talk) {
        draft_insert(&talk->draft, slice_of_text(text), COLUMBA_BODY_MAX_BYTES);
    }
    free(text);
}

/* --- the conversation ------------------------------------------------------------------------- */

static void send_draft(struct screen *screen)
{
    struct draft *draft = &screen->open->draft;
    if (strspn(draft_text(draft), " \n\t") == draft->bytes) {
        return;
    }
    struct talk *talk = screen->open;
    struct screen_action send = {.type = talk->editing ? SCREEN_DO_EDIT : SCREEN_DO_SEND,
                                 .talk = talk,
                                 .text = draft->text,
                                 .number = talk->editing,
                                 .replied = talk->replied};
    *draft = (struct draft){0};
    if (talk->editing) {
        talk_edit(talk, NULL);
    } else {
        talk_set_reply(talk, NULL);
        talk->bottom = (struct columba_id){0};
        talk->bottom_cut = 0;
    }
    screen_do(screen, send);
}

static void leave_talk(struct screen *screen)
{
    if (screen->wanted) {
        screen_end_search(screen);
        screen->open->bottom = (struct columba_id){0};
        screen->open->bottom_cut = 0;
    } else if (screen->open->editing) {
        talk_edit(screen->open, NULL);
    } else if (screen->open->reply) {
        talk_set_reply(screen->open, NULL);
    } else {
        screen_list_begin(screen);
    }
}

/* --- keys ------------------------------------------------------------------------------------- */

/* Where the keys of a text go; NULL: nowhere. */
static struct draft *written(struct screen *screen)
{
    if (screen->mode == SCREEN_IN_TALK) {
        return screen->open ? &screen->open->draft : NULL;
    }
    bool is_letter = screen->mode == SCREEN_IN_HELP || screen->mode == SCREEN_IN_CHOICE ||
                     screen->mode == SCREEN_IN_DELETION;
    return is_letter ? NULL : &screen->question;
}

static bool edit(struct draft *draft, enum screen_key key)
{
    static const struct {
        enum screen_key key;
        enum draft_move move;
        bool deletes;
    } edits[] = {
        {SCREEN_LEFT, DRAFT_LEFT, false},
        {SCREEN_RIGHT, DRAFT_RIGHT, false},
        {SCREEN_WORD_LEFT, DRAFT_WORD_LEFT, false},
        {SCREEN_WORD_RIGHT, DRAFT_WORD_RIGHT, false},
        {SCREEN_HOME, DRAFT_LINE_BEGIN, false},
        {SCREEN_END, DRAFT_LINE_END, false},
        {SCREEN_DELETE_LEFT, DRAFT_LEFT, true},
        {SCREEN_DELETE_RIGHT, DRAFT_RIGHT, true},
        {SCREEN_DELETE_WORD, DRAFT_WORD_LEFT, true},
        {SCREEN_DELETE_LINE, DRAFT_LINE_BEGIN, true},
        {SCREEN_DELETE_REST, DRAFT_LINE_END, true},
    };
    for (size_t i = 0; draft && i < sizeof(edits) / sizeof(edits[0]); i++) {
        if (edits[i].key == key) {
            if (edits[i].deletes) {
                draft_delete(draft, edits[i].move);
            } else {
                draft_move(draft, edits[i].move);
            }
            return true;
        }
    }
    return false;
}

static void press_in_talk(struct screen *screen, enum screen_key key)
{
    int page = screen_layout(screen).talk_bottom - 2;
    switch (key) {
    case SCREEN_UP:
        screen_choose_post(screen, -1);
        break;
    case SCREEN_DOWN:
        screen_scroll(screen, 1);
        break;
    case SCREEN_PAGE_UP:
        screen_scroll(screen, -page);
        break;
    case SCREEN_PAGE_DOWN:
        screen_scroll(screen, page);
        break;
    case SCREEN_ENTER:
        send_draft(screen);
        break;
    case SCREEN_BREAK:
        screen_type(screen, slice_of_text("\n"));
        break;
    case SCREEN_ESCAPE:
        leave_talk(screen);
        break;
    default:
        break;
    }
}

static void press_in_choice(struct screen *screen, enum screen_key key)
{
    switch (key) {
    case SCREEN_UP:
        screen_choose_post(screen, -1);
        break;
    case SCREEN_DOWN:
        screen_choose_post(screen, 1);
        break;
    case SCREEN_ENTER:
        screen_choice_letter(screen, 'r');
        break;
    case SCREEN_PAGE_UP:
    case SCREEN_PAGE_DOWN:
        screen->mode = SCREEN_IN_TALK;
        press_in_talk(screen, key);
        break;
    default:
        screen->mode = SCREEN_IN_TALK;
        break;
    }
}

static void press_in_list(struct screen *screen, enum screen_key key)
{
    int page = screen->rows / screen_layout(screen).entry_rows - 2;
    switch (key) {
    case SCREEN_UP:
        screen_choose_beside(screen, -1);
        break;
    case SCREEN_DOWN:
        screen_choose_beside(screen, 1);
        break;
    case SCREEN_PAGE_UP:
        screen_choose_beside(screen, -page);
        break;
    case SCREEN_PAGE_DOWN:
        screen_choose_beside(screen, page);
        break;
    case SCREEN_ENTER:
        screen_open_chosen(screen);
        break;
    case SCREEN_ESCAPE:
        end_question(screen);
        break;
    default:
        screen_list_typed(screen); /* a letter less */
        break;
    }
}

/* True: the key means the same everywhere. */
static bool press_anywhere(struct screen *screen, enum screen_key key)
{
    switch (key) {
    case SCREEN_QUIT:
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_QUIT});
        return true;
    case SCREEN_HELP:
        screen->mode = SCREEN_IN_HELP;
        return true;
    case SCREEN_NEW:
        ask(screen, SCREEN_IN_MEMBERS);
        return true;
    case SCREEN_FIND:
        if (screen->wanted) {
            screen_find(screen);
        } else if (screen->open) {
            ask(screen, SCREEN_IN_FIND);
        }
        return true;
    case SCREEN_MENU:
        screen_open_menu(screen);
        return true;
    case SCREEN_TAB:
        open_unread(screen);
        return true;
    case SCREEN_PREVIOUS:
        open_beside(screen, -1);
        return true;
    case SCREEN_NEXT:
        open_beside(screen, 1);
        return true;
    default:
        return false;
    }
}

/* To the first message that is here, and to the last one; while something is written, these keys
 * are its own. */
static bool jump(struct screen *screen, enum screen_key key)
{
    bool is_jump = screen->mode == SCREEN_IN_TALK && screen->open &&
                   screen->open->draft.bytes == 0 && (key == SCREEN_HOME || key == SCREEN_END);
    if (is_jump) {
        screen_make_lines(screen); /* they may not have been drawn yet */
        int all = (int)screen->lines.count;
        screen_scroll(screen, key == SCREEN_HOME ? -all : all);
    }
    return is_jump;
}

void screen_press(struct screen *screen, enum screen_key key)
{
    bool has_menu = screen->menu != SCREEN_NO_MENU;
    screen->notice[0] = '\0';
    screen->menu = SCREEN_NO_MENU;
    screen->is_list_loose = false;
    if (has_menu && (key == SCREEN_ESCAPE || key == SCREEN_MENU)) {
        return;
    }
    if (screen->mode == SCREEN_IN_HELP && key != SCREEN_QUIT) {
        end_question(screen);
        return;
    }
    if (press_anywhere(screen, key)) {
        return;
    }
    if (jump(screen, key)) {
        return;
    }
    bool is_edited = edit(written(screen), key);
    if (screen->mode == SCREEN_IN_LIST) {
        press_in_list(screen, key);
    } else if (screen->mode == SCREEN_IN_TALK && !is_edited) {
        press_in_talk(screen, key);
    } else if (screen->mode == SCREEN_IN_CHOICE) {
        press_in_choice(screen, key);
    } else if (key == SCREEN_ENTER) {
        answer_question(screen);
    } else if (key == SCREEN_ESCAPE) {
        end_question(screen);
    }
}

void screen_begin_paste(struct screen *screen)
{
    screen->menu = SCREEN_NO_MENU;
    if (!written(screen)) {
        end_question(screen);
    }
}

void screen_type(struct screen *screen, struct slice text)
{
    struct draft *draft = written(screen);
    bool is_talk = screen->mode == SCREEN_IN_TALK;
    bool is_letter = screen->mode == SCREEN_IN_CHOICE || screen->mode == SCREEN_IN_DELETION;
    screen->is_list_loose = false;
    if (screen->menu != SCREEN_NO_MENU) {
        screen_menu_letter(screen, text.size == 1 ? (char)text.data[0] : '\0');
        return;
    }
    if (is_letter && text.size == 1 && screen_choice_letter(screen, (char)text.data[0])) {
        return;
    }
    if (!draft) {
        end_question(screen); /* any other key ends it */
    } else if (!draft_insert(draft, text, is_talk ? COLUMBA_BODY_MAX_BYTES : QUESTION_MAX_BYTES)) {
        screen_notice(screen, true, "too long for one message");
    } else if (is_talk) {
        screen->notice[0] = '\0';
        screen_do(screen, (struct screen_action){.type = SCREEN_DO_TYPING, .talk = screen->open});
    } else if (screen->mode == SCREEN_IN_LIST) {
        screen_list_typed(screen);
    }
}

/* --- mouse ------------------------------------------------------------------------------------ */

/* What stands at the right end of the first row. */
static void click_corner(struct screen *screen)
{
    if (screen_layout(screen).list_columns > 0) {
        screen->mode = SCREEN_IN_HELP;
    } else {
        screen_list_begin(screen);
    }
}

void screen_click(struct screen *screen, int row, int column)
{
    screen->menu = SCREEN_NO_MENU;
    if (screen->mode == SCREEN_IN_HELP) {
        end_question(screen);
    } else if (row == 0 && column >= screen->columns - CORNER_COLUMNS) {
        click_corner(screen);
    } else if (column < screen_layout(screen).list_columns) {
        screen_open_at(screen, row);
    } else if (screen->open && screen->mode != SCREEN_IN_TALK && screen->mode != SCREEN_IN_CHOICE) {
        end_question(screen);
    } else {
        screen_choose_post_at(screen, row);
    }
}

void screen_wheel(struct screen *screen, int row, int column, int lines)
{
    (void)row;
    if (column >= screen_layout(screen).list_columns) {
        screen_scroll(screen, lines);
    } else {
        screen_scroll_list(screen, lines);
    }
}

void screen_click_menu(struct screen *screen, int row, int column)
{
    if (column < screen_layout(screen).list_columns) {
        /* First: the whole list may have another one in that row. */
        struct talk *talk = screen_choose_at(screen, row) ? screen->chosen : NULL;
        screen_list_begin(screen);
        if (talk) {
            screen->chosen = talk;
            screen_open_menu(screen);
        }
    }
}
