/* Part of test_screen: each key and click in each mode, and all that it changes. */
#include "screen_world.h"

#define PART_BYTES 200
enum { PARTS = 9 };

static const char *const inputs[] = {
    /* As enum screen_key has them. */
    "up",        "down",       "left",         "right",      "word-left",  "word-right",
    "home",      "end",        "page-up",      "page-down",  "rub",        "del",
    "rub-word",  "rub-line",   "del-rest",     "enter",      "break",      "esc",
    "tab",       "previous",   "next",         "F1",         "F2",         "F3",
    "F4",        "quit",       "click-corner", "click-list", "click-talk", "menu-list",
    "menu-talk", "wheel-list", "wheel-talk",   "m",          "mm"};

/* What is no name of a key or a click is typed, with _ for a blank. */
static void input(struct screen *screen, const char *word)
{
    const int column = strstr(word, "-list") ? 5 : 72;
    char text[32];
    for (unsigned key = SCREEN_UP; key <= SCREEN_QUIT; key++) {
        if (strcmp(word, inputs[key - SCREEN_UP]) == 0) {
            screen_press(screen, key);
            return;
        }
    }
    if (strstr(word, "click-")) {
        screen_click(screen, strstr(word, "corner") ? 0 : 3, column);
    } else if (strstr(word, "menu-")) {
        screen_click_menu(screen, 3, column);
    } else if (strstr(word, "wheel-")) {
        screen_wheel(screen, 3, column, 2);
    } else {
        for (char *at = strcpy(text, word); (at = strchr(at, '_')) != NULL;) {
            *at = ' ';
        }
        type(screen, text);
    }
}

/* The picnic is open, the second of nine, and scrolled back to her own message. */
static struct screen *screen_after(const char *words)
{
    struct screen *screen = screen_of(8, 80);
    char copy[100], *rest;
    for (unsigned i = 1; i <= 8; i++) {
        screen_talk(screen, (char[]){'t', (char)('0' + i), '\0'})->at_ms = i > 1 ? 1 : 2 * NOON;
    }
    screen->talks[4]->unread = screen->talks[6]->unread = 1;
    bob_counts(screen, 311, 330);
    says(screen, 320, "alice", "mine");
    open_talk(screen, "picnic");
    screen->chosen = screen->open;
    screen_wheel(screen, 3, 72, -11);
    for (char *word = strtok_r(strcpy(copy, words), " ", &rest); word;
         word = strtok_r(NULL, " ", &rest)) {
        input(screen, word);
    }
    forget_actions(screen);
    return screen;
}

static void draft_describe(const char *name, const struct draft *draft, char *out)
{
    const char *text = draft_text(draft);
    snprintf(out, PART_BYTES, "%s '%.*s|%s'", name, (int)draft->cursor, text, text + draft->cursor);
    while ((out = strchr(out, '\n')) != NULL) {
        *out = '/';
    }
}

/* "down to 321-1": all but one line of that message is shown. */
static void describe(struct screen *screen, char out[PARTS][PART_BYTES])
{
    static const char *const modes[] = {"talk", "list",     "help",   "find",     "members",
                                        "name", "creation", "choice", "reaction", "deletion"};
    static const char *const menus[] = {"", " with menu", " with mute"};
    const struct talk *picnic = screen_talk(screen, "picnic");
    const struct post *last = talk_find(picnic, &picnic->bottom),
                      *found = talk_find(picnic, &screen->found);
    screen_draw(screen, NOON);
    snprintf(out[0], PART_BYTES, "%s%s", modes[screen->mode], menus[screen->menu]);
    snprintf(out[1], PART_BYTES, "at %s from %zu", screen->chosen ? screen->chosen->name : "none",
             screen->list_top);
    snprintf(out[2], PART_BYTES, "#%u", (unsigned)screen->post);
    snprintf(out[3], PART_BYTES, "down to %u-%zu", last ? (unsigned)last->number : 330,
             picnic->bottom_cut);
    draft_describe("question", &screen->question, out[4]);
    draft_describe(picnic->editing ? "edit"
                   : picnic->reply ? "reply"
                                   : "draft",
                   &picnic->draft, out[5]);
    snprintf(out[6], PART_BYTES, "finds '%s' %u", screen->wanted ? screen->wanted : "",
             found ? (unsigned)found->number : 0);
    snprintf(out[7], PART_BYTES, "says '%.16s'", screen->notice);
    snprintf(out[8], PART_BYTES, "%.150s", asked(screen));
}

/* A line for each outcome but "nothing", with the inputs that have it. */
static void changes_are(const char *words, const char *expected)
{
    static char changes[COUNT(inputs)][PARTS * PART_BYTES], text[8000];
    for (size_t i = 0; i < COUNT(inputs); i++) {
        char before[PARTS][PART_BYTES], after[PARTS][PART_BYTES];
        struct screen *screen = screen_after(words);
        describe(screen, before);
        input(screen, inputs[i]);
        describe(screen, after);
        screen_destroy(screen);
        changes[i][0] = '\0';
        for (size_t k = 0; k < PARTS; k++) {
            if (strcmp(before[k], after[k]) != 0) {
                strcat(strcat(changes[i], changes[i][0] ? ", " : ": "), after[k]);
            }
        }
    }
    FILE *out = fmemopen(text, sizeof(text), "w");
    for (size_t i = 0; i < COUNT(inputs); i++) {
        if (changes[i][0]) {
            fputs(inputs[i], out);
            for (size_t k = i + 1; k < COUNT(inputs); k++) {
                if (strcmp(changes[i], changes[k]) == 0) {
                    fprintf(out, " %s", inputs[k]);
                    changes[k][0] = '\0';
                }
            }
            fprintf(out, "%s\n", changes[i]);
        }
    }
    fclose(out);
    assert_string_equal(text, expected);
}

static void in_a_conversation_keys_write_scroll_and_lead_elsewhere(void **state)
{
    (void)state;
    changes_are("", "up: choice, #320\n"
                    "down: down to 321-1\n"
                    "home: down to 313-0\n"
                    "end: down to 330-0\n"
                    "page-up: down to 317-0\n"
                    "page-down: down to 323-0\n"
                    "break: draft '/|'\n"
                    "esc: list\n"
                    "tab: at t5 from 0, load t5; \n"
                    "previous: at t1 from 0, load t1; \n"
                    "next click-list: at t2 from 0, load t2; \n"
                    "F1 click-corner: help\n"
                    "F2: members\n"
                    "F3: find\n"
                    "F4: talk with menu\n"
                    "quit: quit -; \n"
                    "click-talk: choice, #319\n"
                    "menu-list: list with menu, at t2 from 0\n"
                    "wheel-list: at picnic from 2\n"
                    "wheel-talk: down to 321-0\n"
                    "m: draft 'm|'\n"
                    "mm: draft 'mm|'\n");
    changes_are("up r ab_cde_f left left left",
                "up: choice\n"
                "down: down to 321-1\n"
                "left: reply 'ab c|de f'\n"
                "right word-right: reply 'ab cde| f'\n"
                "word-left: reply 'ab |cde f'\n"
                "home: reply '|ab cde f'\n"
                "end: reply 'ab cde f|'\n"
                "page-up: down to 317-0\n"
                "page-down: down to 323-0\n"
                "rub: reply 'ab c|e f'\n"
                "del: reply 'ab cd| f'\n"
                "rub-word: reply 'ab |e f'\n"
                "rub-line: reply '|e f'\n"
                "del-rest: reply 'ab cd|'\n"
                "enter: down to 330-0, draft '|', send picnic ab cde f; \n"
                "break: reply 'ab cd/|e f'\n"
                "esc: draft 'ab cd|e f'\n"
                "tab: at t5 from 0, load t5; \n"
                "previous: at t1 from 0, load t1; \n"
                "next click-list: at t2 from 0, load t2; \n"
                "F1 click-corner: help\n"
                "F2: members\n"
                "F3: find\n"
                "F4: talk with menu\n"
                "quit: quit -; \n"
                "click-talk: choice, #319\n"
                "menu-list: list with menu, at t2 from 0\n"
                "wheel-list: at picnic from 2\n"
                "wheel-talk: down to 321-0\n"
                "m: reply 'ab cdm|e f'\n"
                "mm: reply 'ab cdmm|e f'\n");
}

static void an_edit_and_a_search_stay_until_they_are_ended(void **state)
{
    (void)state;
    changes_are("begun up e", "up: choice\n"
                              "down: down to 321-1\n"
                              "left: edit 'min|e'\n"
                              "word-left home: edit '|mine'\n"
                              "page-up: down to 317-0\n"
                              "page-down: down to 323-0\n"
                              "rub: edit 'min|'\n"
                              "rub-word rub-line: edit '|'\n"
                              "enter: draft 'begun|', edit picnic #320 mine; \n"
                              "break: edit 'mine/|'\n"
                              "esc: draft 'begun|'\n"
                              "tab: at t5 from 0, load t5; \n"
                              "previous: at t1 from 0, load t1; \n"
                              "next click-list: at t2 from 0, load t2; \n"
                              "F1 click-corner: help\n"
                              "F2: members\n"
                              "F3: find\n"
                              "F4: talk with menu\n"
                              "quit: quit -; \n"
                              "click-talk: choice, #319\n"
                              "menu-list: list with menu, at t2 from 0\n"
                              "wheel-list: at picnic from 2\n"
                              "wheel-talk: down to 321-0\n"
                              "m: edit 'minem|'\n"
                              "mm: edit 'minemm|'\n");
    changes_are(
        "F3 m31 enter",
        "up: choice, #321, says ''\n"
        "down: down to 322-0, says ''\n"
        "left right word-left word-right rub del rub-word rub-line del-rest enter: says ''\n"
        "home: down to 313-0, says ''\n"
        "end: down to 330-0, says ''\n"
        "page-up: down to 319-0, says ''\n"
        "page-down: down to 325-0, says ''\n"
        "break: draft '/|', says ''\n"
        "esc: down to 330-0, finds '' 0, says ''\n"
        "tab: at t5 from 0, finds '' 0, says '', load t5; \n"
        "previous: at t1 from 0, finds '' 0, says '', load t1; \n"
        "next: at t2 from 0, finds '' 0, says '', load t2; \n"
        "F1: help, says ''\n"
        "F2: members, says ''\n"
        "F3: down to 321-1, finds 'm31' 318\n"
        "F4: talk with menu, says ''\n"
        "quit: says '', quit -; \n"
        "click-corner: help\n"
        "click-list: at t2 from 0, finds '' 0, load t2; \n"
        "click-talk: choice, #320\n"
        "menu-list: list with menu, at t2 from 0\n"
        "wheel-list: at picnic from 2\n"
        "wheel-talk: down to 323-0\n"
        "m: draft 'm|', says ''\n"
        "mm: draft 'mm|', says ''\n");
}

static void in_the_list_keys_choose_and_leave_the_conversation_alone(void **state)
{
    (void)state;
    changes_are("begun esc t down down",
                "up: at t2 from 0\n"
                "down: at t4 from 0\n"
                "left word-left home: at t1 from 0, question '|t'\n"
                "right word-right end page-up del del-rest break: at t1 from 0\n"
                "page-down: at t8 from 2\n"
                "rub rub-word rub-line: at t1 from 0, question '|'\n"
                "enter click-list: talk, question '|', load t3; \n"
                "esc click-talk: talk, question '|'\n"
                "tab: talk, at t5 from 0, question '|', load t5; \n"
                "previous: talk, at t2 from 0, question '|', load t2; \n"
                "next: talk, at t4 from 0, question '|', load t4; \n"
                "F1 click-corner: help\n"
                "F2: members, question '|'\n"
                "F3: find, question '|'\n"
                "F4: list with menu\n"
                "quit: quit -; \n"
                "menu-list: list with menu, question '|'\n"
                "wheel-list: at t3 from 2\n"
                "wheel-talk: down to 321-0\n"
                "m: at none from 0, question 'tm|'\n"
                "mm: at none from 0, question 'tmm|'\n");
}

static void with_a_message_chosen_no_key_writes(void **state)
{
    (void)state;
    changes_are("begun up", "up click-talk: #319\n"
                            "down: #321, down to 321-0\n"
                            "left right word-left word-right home end rub del rub-word rub-line "
                            "del-rest break esc m mm: talk\n"
                            "page-up: talk, down to 317-0\n"
                            "page-down: talk, down to 323-0\n"
                            "enter: talk, reply 'begun|'\n"
                            "tab: talk, at t5 from 0, load t5; \n"
                            "previous: talk, at t1 from 0, load t1; \n"
                            "next click-list: talk, at t2 from 0, load t2; \n"
                            "F1 click-corner: help\n"
                            "F2: members\n"
                            "F3: find\n"
                            "F4: choice with menu\n"
                            "quit: quit -; \n"
                            "menu-list: list with menu, at t2 from 0\n"
                            "wheel-list: at picnic from 2\n"
                            "wheel-talk: down to 321-0\n");
    changes_are("begun up d", "enter esc click-talk mm: talk\n"
                              "tab: talk, at t5 from 0, load t5; \n"
                              "previous: talk, at t1 from 0, load t1; \n"
                              "next click-list: talk, at t2 from 0, load t2; \n"
                              "F1 click-corner: help\n"
                              "F2: members\n"
                              "F3: find\n"
                              "F4: deletion with menu\n"
                              "quit: quit -; \n"
                              "menu-list: list with menu, at t2 from 0\n"
                              "wheel-list: at picnic from 2\n"
                              "wheel-talk: down to 321-0\n"
                              "m: talk, hide picnic #320; \n");
}

static void a_question_is_written_like_a_draft_and_ends_with_what_leads_elsewhere(void **state)
{
    (void)state;
    changes_are("up + ok", "left: question 'o|k'\n"
                           "word-left home: question '|ok'\n"
                           "rub: question 'o|'\n"
                           "rub-word rub-line: question '|'\n"
                           "enter: talk, react picnic #320 ok; \n"
                           "esc click-talk: talk, question '|'\n"
                           "tab: talk, at t5 from 0, question '|', load t5; \n"
                           "previous: talk, at t1 from 0, question '|', load t1; \n"
                           "next click-list: talk, at t2 from 0, question '|', load t2; \n"
                           "F1 click-corner: help\n"
                           "F2: members, question '|'\n"
                           "F3: find, question '|'\n"
                           "F4: reaction with menu\n"
                           "quit: quit -; \n"
                           "menu-list: list with menu, at t2 from 0, question '|'\n"
                           "wheel-list: at picnic from 2\n"
                           "wheel-talk: down to 321-0\n"
                           "m: question 'okm|'\n"
                           "mm: question 'okmm|'\n");
    changes_are("F2 bob enter us", "left: question 'u|s'\n"
                                   "word-left home: question '|us'\n"
                                   "rub: question 'u|'\n"
                                   "rub-word rub-line: question '|'\n"
                                   "enter: creation, question '|', create - us; \n"
                                   "esc click-talk: talk, question '|'\n"
                                   "tab: talk, at t5 from 0, question '|', load t5; \n"
                                   "previous: talk, at t1 from 0, question '|', load t1; \n"
                                   "next click-list: talk, at t2 from 0, question '|', load t2; \n"
                                   "F1 click-corner: help\n"
                                   "F2: members, question '|'\n"
                                   "F3: find, question '|'\n"
                                   "F4: name with menu\n"
                                   "quit: quit -; \n"
                                   "menu-list: list with menu, at t2 from 0, question '|'\n"
                                   "wheel-list: at picnic from 2\n"
                                   "wheel-talk: down to 321-0\n"
                                   "m: question 'usm|'\n"
                                   "mm: question 'usmm|'\n");
}

static void help_and_menus_go_with_any_key(void **state)
{
    (void)state;
    changes_are("begun F1", "up down left right word-left word-right home end page-up page-down "
                            "rub del rub-word rub-line del-rest enter break esc tab previous next "
                            "F1 F2 F3 F4 click-corner click-list click-talk m mm: talk\n"
                            "quit: quit -; \n"
                            "menu-list: list with menu, at t2 from 0\n"
                            "wheel-list: at picnic from 2\n"
                            "wheel-talk: down to 321-0\n");
    changes_are("F4 m", "up: choice, #320\n"
                        "down: talk, down to 321-1\n"
                        "left right word-left word-right rub del rub-word rub-line del-rest enter "
                        "esc F4 m mm: talk\n"
                        "home: talk, down to 313-0\n"
                        "end: talk, down to 330-0\n"
                        "page-up: talk, down to 317-0\n"
                        "page-down: talk, down to 323-0\n"
                        "break: talk, draft '/|'\n"
                        "tab: talk, at t5 from 0, load t5; \n"
                        "previous: talk, at t1 from 0, load t1; \n"
                        "next click-list: talk, at t2 from 0, load t2; \n"
                        "F1 click-corner: help\n"
                        "F2: members\n"
                        "F3: find\n"
                        "quit: talk, quit -; \n"
                        "click-talk: choice, #319\n"
                        "menu-list: list with menu, at t2 from 0\n"
                        "wheel-list: at picnic from 2\n"
                        "wheel-talk: down to 321-0\n");
}

int test_screen_modes(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_a_conversation_keys_write_scroll_and_lead_elsewhere),
        cmocka_unit_test(an_edit_and_a_search_stay_until_they_are_ended),
        cmocka_unit_test(in_the_list_keys_choose_and_leave_the_conversation_alone),
        cmocka_unit_test(with_a_message_chosen_no_key_writes),
        cmocka_unit_test(a_question_is_written_like_a_draft_and_ends_with_what_leads_elsewhere),
        cmocka_unit_test(help_and_menus_go_with_any_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
