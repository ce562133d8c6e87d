/* Whole pictures with their styles: what stands out, and what stays behind. */
#include "screen_world.h"

/* Each run of signs has its column and style before it; a row of blanks, or a line, is one sign. */
static void looks(struct screen *screen, const char *expected)
{
    static const char *const names[] = {"text",    "faint",  "strong", "bar", "head",
                                        "aside",   "unread", "quiet",  "new", "chosen",
                                        "trouble", "found",  "person"};
    const struct picture *picture = screen_draw(screen, NOON);
    char text[4000];
    FILE *out = fmemopen(text, sizeof(text), "w");
    for (int row = 0; row < picture->rows; row++) {
        const char *last = "";
        int style = -1;
        for (int column = 0; column < picture->columns; column++) {
            const struct cell *cell = picture_cell(picture, row, column);
            const bool is_blank = strcmp(cell->text, " ") == 0;
            if (!is_blank && cell->style != style) {
                fprintf(out, "<%d %s>", column, names[style = cell->style]);
            }
            if (strcmp(cell->text, last) != 0 || !(is_blank || strcmp(last, "─") == 0)) {
                fputs(cell->text, out);
            }
            last = cell->text;
        }
        fputc('\n', out);
    }
    fclose(out);
    assert_string_equal(text, expected);
}

static void each_part_of_a_conversation_has_its_place_and_style(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 19, 40);
    for (unsigned i = POST_STORED; i <= POST_FAILED; i++) {
        says(screen, 1 + i, "alice", i == POST_FAILED ? "" : "x")->state = i;
    }
    struct talk *talk = screen_talk(screen, "picnic");
    talk->posts[0].is_edited = talk->posts[1].is_deleted = talk->is_encrypted = true;
    talk->posts[POST_FAILED].remark = "refused";
    talk->posts[POST_FAILED].is_remark_trouble = true;
    talk->read_up_to = talk->posts[POST_FAILED].id;
    talk->unread = 1;
    assert_true(talk_put(talk, &(struct post){id_at(NOON + 7000), 7,
                                              "somebody with a name that is too long", "hi", 2,
                                              "late", "👍 2", "alice: x", .at_ms = NOON}));
    open_talk(screen, "picnic");
    talk_set_members(talk, "bob, carol, dave, eve, frank");
    screen_press(screen, SCREEN_UP);
    looks(screen,
          "<0 head>picnic <8 aside>bob, carol, dave, eve… Esc 1 new\n"
          " \n"
          "<0 bar>─ Friday, 18 December 2026 ─\n"
          "<0 strong>alice <6 faint>12:00 \n"
          " <2 text>x <4 faint>(edited) ✓ \n"
          " <2 faint>deleted \n"
          " <2 text>x <4 chosen>✓✓ \n"
          " <2 text>x <4 faint>○ \n"
          " <2 text>x <4 faint>… \n"
          " <3 trouble>✗ \n"
          " <2 trouble>refused \n"
          "<0 new>─ new ─\n"
          "<0 person>somebody with a name that is too … <35 faint>12:00\n"
          "<0 chosen>▌ <2 bar>│ <4 faint>alice: x \n"
          "<0 chosen>▌ <2 text>hi \n"
          "<0 chosen>▌ <2 faint>late \n"
          "<0 chosen>▌ <2 faint>👍 2 \n"
          "<0 bar>─ <2 chosen>r reply · + react · d delete <31 bar>─ <36 faint>🔒 <39 bar>─\n"
          "<0 chosen>› \n");
}

static void each_part_of_the_list_has_its_place_and_style(void **state)
{
    static const char *const names[] = {"pinned", "open", "marked", "muted",
                                        "plain",  "asks", "old"};
    struct screen *screen = *state;
    struct talk *talks[COUNT(names)];
    for (size_t i = 0; i < COUNT(names); i++) {
        talks[i] = screen_talk(screen, names[i]);
        talks[i]->at_ms = NOON - i * i * i * 2 * 24 * 60 * MINUTE;
    }
    talks[0]->is_pinned = talks[2]->is_marked_unread = true;
    talks[5]->is_request = talks[6]->is_archived = true;
    talks[0]->unread = talks[3]->unread = talks[5]->unread = 2;
    talks[3]->muted_until_ms = NOON + 1;
    talks[5]->at_ms = 0;
    talk_set_writer(talks[2], "bob", NOON + 1);
    talk_set_preview(talks[3], "bob: a text that does not fit");
    assert_true(draft_insert(&talks[4]->draft, slice_of_text("so"), 9));
    open_talk(screen, "open");
    talk_set_writer(talks[1], "bob, eve", NOON + 1);
    talk_set_members(talks[1], "open");
    screen_resize(screen, 16, 80);
    looks(screen, " <1 head>alice <18 aside>2 new <24 bar>│ <26 head>open <73 aside>F1 help\n"
                  " <1 strong>pinned <18 faint>12:00 <24 bar>│ \n"
                  " <17 faint>📌 <21 unread>2 <24 bar>│ <27 faint>… \n"
                  "<0 chosen>▌<1 strong>open <17 faint>16 Dec <24 bar>│ \n"
                  "<0 chosen>▌ bob, eve are typing… <24 bar>│ \n"
                  " <1 strong>marked <18 faint>2 Dec <24 bar>│ \n"
                  " <2 chosen>bob is typing… <21 unread>• <24 bar>│ \n"
                  " <1 strong>muted <17 faint>25 Oct <24 bar>│ \n"
                  " <2 faint>bob: a text t… 🔇 <21 quiet>2 <24 bar>│ \n"
                  " <1 text>plain <17 faint>12 Aug <24 bar>│ \n"
                  " <2 chosen>✎ <4 faint>so <24 bar>│ \n"
                  " <1 strong>asks <24 bar>│ \n"
                  " <12 faint>request <21 quiet>2 <24 bar>│ \n"
                  " <1 faint>old Oct 2025 <24 bar>│ \n"
                  " <21 faint>📦 <24 bar>│ ─ <28 faint>bob, eve are typing… <49 bar>─\n"
                  " <24 bar>│ <26 chosen>› \n");

    talk_set_writer(talks[1], NULL, NOON + 1);
    talks[6]->unread = 3;
    screen_resize(screen, 9, 50);
    screen_press(screen, SCREEN_ESCAPE);
    screen_notice(screen, true, "refused");
    looks(screen, " <1 head>alice <35 aside>2 new · F1 help\n"
                  " <1 strong>pinned <38 faint>12:00 📌 <48 unread>2 \n"
                  "<0 chosen>▌<1 strong>open <44 faint>16 Dec\n"
                  " <1 strong>marked <16 chosen>bob is typing… <41 faint>2 Dec <48 unread>• \n"
                  " <1 strong>muted <16 faint>bob: a text that do… 25 Oct 🔇 <48 quiet>2 \n"
                  " <1 text>plain <16 chosen>✎ <18 faint>so 12 Aug\n"
                  " <1 strong>asks <39 faint>request <48 quiet>2 \n"
                  " <1 strong>old <35 faint>Oct 2025 📦 <48 quiet>3 \n"
                  "<0 faint>find: <7 trouble>refused \n");
    screen_notice(screen, false, "done");
    assert_int_equal(style_of(screen, "done"), STYLE_FAINT);
    screen_press(screen, SCREEN_MENU);
    assert_int_equal(style_of(screen, "m mute"), STYLE_CHOSEN);
    screen_resize(screen, 9, 80);
    assert_int_equal(style_of(screen, "m mute"), STYLE_CHOSEN);
    SHOWS("\nfind:  ");
}

static void a_screen_without_anything_says_why_and_what_to_do(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 7, 80);
    looks(screen,
          " <1 head>alice <24 bar>│ <73 aside>F1 help\n"
          " <24 bar>│ \n"
          " <1 faint>no conversations yet <24 bar>│ <28 faint>↑ ↓ Enter open a conversation \n"
          " <1 faint>F2 starts one <24 bar>│ <28 faint>type to search names and messages \n"
          " <24 bar>│ <28 faint>F2 start a conversation \n"
          " <24 bar>│ ─\n"
          "<0 faint>find: <24 bar>│ \n");
    screen_stand(screen, "offline", true);
    screen_press(screen, SCREEN_NEW);
    type(screen, "bob");
    SHOWS(" nothing here yet ");
    assert_int_equal(style_of(screen, "members ("), STYLE_STRONG);
    open_talk(screen, "picnic");
    screen_loaded(screen, screen->open, false);
    SHOWS("│  no messages on this device yet");
    screen_resize(screen, 3, 40);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, "offline"), STYLE_TROUBLE);
    screen_press(screen, SCREEN_HELP);
    looks(screen, " <1 strong>Keys <16 faint>press any key to go back\n"
                  " <1 chosen>Enter <16 text>send \n"
                  " <1 chosen>Alt+Enter <16 text>insert a line break \n");
}

static void beside_the_list_each_part_of_a_conversation_keeps_to_its_side(void **state)
{
    static const char text[] = "a text that is too long for one of these lines";
    struct screen *screen = *state;
    struct talk *talk = screen_talk(screen, "picnic");
    const uint64_t at_ms = NOON - (10 * 24 * 60 - 185) * MINUTE;
    const struct post posts[] = {
        {id_at(1), 1, "alice", .at_ms = at_ms, .state = POST_FAILED, .is_own = true,
         .is_deleted = true},
        {id_at(2), 2, "alice", text, sizeof(text) - 1, text + 2, text + 7, text + 4, at_ms,
         POST_DELIVERED, .is_own = true, .is_edited = true},
        {id_at(3), 3, "bob", "a\0b", 3, .at_ms = at_ms + MINUTE, .is_edited = true},
        {id_at(4), 4, "bob", .reactions = "ok", .at_ms = at_ms, .state = POST_QUEUED},
        {id_at(5), 5, "bobby", "x\n", 2, .at_ms = at_ms}};
    for (size_t i = 0; i < COUNT(posts); i++) {
        assert_true(talk_put(talk, &posts[i]));
    }
    talk->read_up_to = id_at(2);
    talk->unread = 300;
    talk->is_encrypted = true;
    talk_set_preview(talk, "bobby: x");
    talk_set_title(talk, "Sunday");
    talk_set_members(talk, "Sunday's cook, alice, c, d, e, f, bob");
    screen_resize(screen, 21, 63);
    open_talk(screen, "picnic");
    type(screen, text);
    CURSOR_AT(20, 37);
    screen->found = id_at(2);
    screen_click(screen, 6, 30);
    looks(screen,
          " <1 head>alice <14 aside>300 new <22 bar>│ <24 head>Sunday <32 aside>Sunday's cook, "
          "alice, … F1 help\n"
          "<0 chosen>▌<1 strong>Sunday <22 bar>│ \n"
          "<0 chosen>▌ <2 faint>bobby: x <17 unread>300 <22 bar>│ ─ Tuesday, 8 December 2026 ─\n"
          " <22 bar>│ <24 strong>alice <30 faint>15:05 \n"
          " <22 bar>│ <26 faint>deleted <34 trouble>✗ \n"
          " <22 bar>│ <24 chosen>▌ <26 bar>│ <28 faint>xt that is too long for one of the…\n"
          " <22 bar>│ <24 chosen>▌ <26 found>a text that is too long for one of \n"
          " <22 bar>│ <24 chosen>▌ <26 found>these lines <38 faint>(edited) ✓✓ \n"
          " <22 bar>│ <24 chosen>▌ <26 faint>text that is too long for one of \n"
          " <22 bar>│ <24 chosen>▌ <26 faint>these lines \n"
          " <22 bar>│ <24 chosen>▌ <26 faint>that is too long for one of these li…\n"
          " <22 bar>│ <24 new>─ new ─\n"
          " <22 bar>│ <24 person>bob <28 faint>15:06 \n"
          " <22 bar>│ <26 text>ab <29 faint>(edited) \n"
          " <22 bar>│ \n"
          " <22 bar>│ <26 faint>ok \n"
          " <22 bar>│ <24 person>bobby <30 faint>15:05 \n"
          " <22 bar>│ <26 text>x \n"
          " <22 bar>│ ─ <26 chosen>r reply · + react · e edit · i … <59 faint>🔒 <62 bar>─\n"
          " <22 bar>│ <24 chosen>› <26 text>a text that is too long for one of \n"
          " <22 bar>│ <26 text>these lines \n");
    type(screen, "+");
    type(screen, "你");
    SHOWS(" 🔒 ─\n                      │ react with: 你\n                      │\n");
    CURSOR_AT(19, 38);
}

static void of_all_that_is_so_of_a_conversation_the_list_shows_what_matters_most(void **state)
{
    static const char *const names[] = {"all of it", "a request whose name is too long", "pinned",
                                        "hit"};
    struct screen *screen = *state;
    for (size_t i = 0; i < COUNT(names); i++) {
        struct talk *talk = screen_talk(screen, names[i]);
        talk->at_ms = i == 0 ? NOON - UINT64_C(365) * 24 * 60 * MINUTE : NOON + 185 * MINUTE;
        talk->is_archived = i < 1;
        talk->is_request = i < 2;
        talk->is_pinned = talk->is_marked_unread = i < 3;
        talk->muted_until_ms = i < 1 ? COLUMBA_MUTED_FOR_EVER : 1;
        talk->unread = (const uint32_t[]){70000, 0, 70000, 273}[i];
        talk_set_writer(talk, "somebody who has a long name", i < 1 ? NOON + 1 : NOON);
        talk_set_preview(talk, "bob: a text for which there is no room");
        assert_true(draft_insert(
            &talk->draft, slice_of_text(i < 2 ? "a draft\nfor which there is no room" : ""), 99));
    }
    type(screen, "i");
    screen_put_hit(screen, screen->talks[0], 1, NOON, "eve: a find for which there is no room");
    screen_resize(screen, 16, 34);
    looks(screen, " <1 head>alice <15 aside>70273 new · F1 help\n"
                  "<0 chosen>▌<1 strong>all of it <26 faint>Dec 2025\n"
                  "<0 chosen>▌ somebody who has a… <22 faint>🔇 📦 <29 quiet>999+ \n"
                  " <1 strong>a request whose name is to… <29 faint>15:05\n"
                  " <2 chosen>✎ <4 faint>a draft for which… request <32 quiet>• \n"
                  " <1 strong>pinned <29 faint>15:05\n"
                  " <2 faint>bob: a text for which… 📌 <29 unread>999+ \n"
                  " <1 strong>hit <29 faint>15:05\n"
                  " <2 faint>bob: a text for which the… <30 unread>273 \n"
                  " <1 strong>all of it <29 faint>12:00\n"
                  " <2 text>eve: a find for which there is …\n"
                  " \n"
                  " \n"
                  " \n"
                  " \n"
                  "<0 faint>find: <6 text>i \n");
    screen_resize(screen, 7, 59);
    looks(screen,
          " <1 head>alice <40 aside>70273 new · F1 help\n"
          "<0 chosen>▌<1 strong>all of it <19 chosen>somebody who has … <38 faint>Dec 2025 🔇 📦 <54 "
          "quiet>999+ \n"
          " <1 strong>a request whose … <19 chosen>✎ <21 faint>a draft for which t… 15:05 request "
          "<57 quiet>• \n"
          " <1 strong>pinned <19 faint>bob: a text for which t… 15:05 📌 <54 unread>999+ \n"
          " <1 strong>hit <19 faint>bob: a text for which there… 15:05 <55 unread>273 \n"
          " <1 strong>all of it <19 text>eve: a find for which there is no… <54 faint>12:00\n"
          "<0 faint>find: <6 text>i \n");
}

static void in_little_room_a_name_comes_before_what_stands_beside_it(void **state)
{
    (void)state;
    struct screen *screen = screen_create("alexandrina");
    char all[1000] = "";
    say_at(screen, "the picnic on sunday", "bob", NOON, "x");
    for (int columns = 14; columns <= 21; columns++) {
        if (columns == 19) {
            screen_press(screen, SCREEN_ENTER);
        }
        screen_resize(screen, 3, columns);
        char *text = text_of(screen);
        strcat(all, text);
        free(text);
    }
    assert_string_equal(all, " alexandrina\n"
                             "▌the picnic …\n"
                             "find:\n"
                             " alexa… F1 help\n"
                             "▌the picnic o…\n"
                             "find:\n"
                             " alexan… F1 help\n"
                             "▌the picnic on…\n"
                             "find:\n"
                             " alexand… F1 help\n"
                             "▌the picni… 12:00\n"
                             "find:\n"
                             " alexandr… F1 help\n"
                             "▌the picnic… 12:00\n"
                             "find:\n"
                             "the picnic on sun…\n"
                             "─ ↑ reply, re…─────\n"
                             "›\n"
                             "the picnic… Esc list\n"
                             "─ ↑ reply, rea…─────\n"
                             "›\n"
                             "the picnic … Esc list\n"
                             "─ ↑ reply, reac…─────\n"
                             "›\n");
    screen_destroy(screen);
}

static void the_help_has_every_key_and_sign(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 15, 48);
    screen_press(screen, SCREEN_HELP);
    expect_text(screen, " Keys           press any key to go back\n"
                        " Enter          send\n"
                        " Alt+Enter      insert a line break\n"
                        " ↑              reply to, react to, edit, delete\n"
                        " PgUp PgDn End  scroll; End jumps to the newest\n"
                        " Esc            conversations; type to search\n"
                        " Tab            next unread conversation\n"
                        " Ctrl+P Ctrl+N  previous, next conversation\n"
                        " F2             new conversation, or add members\n"
                        " F3             search here; again for older\n"
                        " F4             pin, mute, archive, mark unread\n"
                        " ○ … ✓          queued, sending, stored\n"
                        " ✓✓ ✗           delivered (colour: read), failed\n"
                        " 🔒             your messages are encrypted\n"
                        " Ctrl+C         quit\n");
    assert_int_equal(screen->picture.cursor_row, -1);
}

static void each_notice_waits_for_those_that_matter_more(void **state)
{
    struct screen *screen = *state;
    char text[201];
    snprintf(text, sizeof(text), "%0199d.", 0);
    screen_resize(screen, 10, 300);
    bob_counts(screen, 1, 20);
    open_talk(screen, "picnic");
    struct talk *talk = screen->open;
    screen_press(screen, SCREEN_PAGE_UP);
    screen_press(screen, SCREEN_MENU);
    screen_talk(screen, "garden")->unread = 5;
    talk->unread = 300;
    talk->is_request = true;
    talk_set_writer(talk, text, NOON + 1);
    talk_set_reply(talk, &(struct post){.from = "bob", .text = text + 60});
    talk_edit(talk, &(struct post){.number = 1, .text = ""});
    screen_stand(screen, text, false);
    screen_notice(screen, false, "%s", text);
    assert_int_equal(style_of(screen, text), STYLE_FAINT);
    screen_notice(screen, false, "%s", "");
    assert_int_equal(style_of(screen, " y accept"), STYLE_CHOSEN);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, " Enter saves"), STYLE_CHOSEN);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, text + 60), STYLE_CHOSEN);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, " request: "), STYLE_CHOSEN);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, text), STYLE_TROUBLE);
    screen_stand(screen, "", false);
    assert_int_equal(style_of(screen, " ↓ 300 new: End "), STYLE_FAINT);
    screen_wheel(screen, 3, 200, 20);
    SHOWS("0. is typing… ─");
    talk_set_writer(talk, NULL, 0);
    SHOWS("─ Enter opens · F4 accept, block ─");
    screen_press(screen, SCREEN_DOWN);
    SHOWS("─ Enter opens · F4 pin, mute, archive ─");
    type(screen, "nothing");
    SHOWS("─ ↑ reply, react, edit ─");
}

int test_screen_looks(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(each_part_of_a_conversation_has_its_place_and_style),
        SCREEN_TEST(each_part_of_the_list_has_its_place_and_style),
        SCREEN_TEST(a_screen_without_anything_says_why_and_what_to_do),
        SCREEN_TEST(beside_the_list_each_part_of_a_conversation_keeps_to_its_side),
        SCREEN_TEST(of_all_that_is_so_of_a_conversation_the_list_shows_what_matters_most),
        SCREEN_TEST(in_little_room_a_name_comes_before_what_stands_beside_it),
        SCREEN_TEST(the_help_has_every_key_and_sign),
        SCREEN_TEST(each_notice_waits_for_those_that_matter_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
