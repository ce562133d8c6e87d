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
                  "<0 chosen>▌ bob, eve are writing… <24 bar>│ \n"
                  " <1 strong>marked <18 faint>2 Dec <24 bar>│ \n"
                  " <2 chosen>bob is writing… <21 unread>• <24 bar>│ \n"
                  " <1 strong>muted <17 faint>25 Oct <24 bar>│ \n"
                  " <2 faint>bob: a text t… 🔇 <21 quiet>2 <24 bar>│ \n"
                  " <1 text>plain <17 faint>12 Aug <24 bar>│ \n"
                  " <2 chosen>✎ <4 faint>so <24 bar>│ \n"
                  " <1 strong>asks <24 bar>│ \n"
                  " <12 faint>request <21 quiet>2 <24 bar>│ \n"
                  " <1 faint>old Oct 2025 <24 bar>│ \n"
                  " <21 faint>📦 <24 bar>│ ─ <28 faint>bob, eve are writing… <50 bar>─\n"
                  " <24 bar>│ <26 chosen>› \n");

    talk_set_writer(talks[1], NULL, NOON + 1);
    talks[6]->unread = 3;
    screen_resize(screen, 9, 50);
    screen_press(screen, SCREEN_ESCAPE);
    screen_notice(screen, true, "refused");
    looks(screen, " <1 head>alice <35 aside>2 new · F1 help\n"
                  " <1 strong>pinned <38 faint>12:00 📌 <48 unread>2 \n"
                  "<0 chosen>▌<1 strong>open <44 faint>16 Dec\n"
                  " <1 strong>marked <16 chosen>bob is writing… <41 faint>2 Dec <48 unread>• \n"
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
          " <1 faint>F2 begins one <24 bar>│ <28 faint>a few letters find one, or a message \n"
          " <24 bar>│ <28 faint>F2 begin a new one \n"
          " <24 bar>│ ─\n"
          "<0 faint>find: <24 bar>│ \n");
    screen_stand(screen, "offline", true);
    screen_press(screen, SCREEN_NEW);
    type(screen, "bob");
    SHOWS(" nothing is here yet ");
    assert_int_equal(style_of(screen, "with whom"), STYLE_STRONG);
    open_talk(screen, "picnic");
    screen_loaded(screen, screen->open, false);
    SHOWS("│  nothing of it is on this device yet");
    screen_resize(screen, 3, 40);
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, "offline"), STYLE_TROUBLE);
    screen_press(screen, SCREEN_HELP);
    looks(screen, " <1 strong>Keys <16 faint>any of them leads back \n"
                  " <1 chosen>Enter <16 text>send \n"
                  " <1 chosen>Alt+Enter <16 text>a line break \n");
}

int test_screen_looks(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(each_part_of_a_conversation_has_its_place_and_style),
        SCREEN_TEST(each_part_of_the_list_has_its_place_and_style),
        SCREEN_TEST(a_screen_without_anything_says_why_and_what_to_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
