/* Part of test_screen: its parts with many inputs, against what is plain to reckon. */
#include "screen_world.h"

#include "base/random.h"
#include "tools/screen/screen_parts.h"
#include "tests/unit/client/support/counted_heap.h"

#define LARGE (UINT64_C(1) << 32)

/* Below each place is the one that the move leads to, from a on. */
static void a_move_and_its_deletion_go_equally_far_from_every_place(void **state)
{
    (void)state;
    static const char text[] = "x\n\nyz \tw ";
    static const char *const targets[] = {
        [DRAFT_LEFT] = "aabcdefghi",       [DRAFT_RIGHT] = "bcdefghijj",
        [DRAFT_WORD_LEFT] = "aaaaddddhh",  [DRAFT_WORD_RIGHT] = "bffffiiijj",
        [DRAFT_LINE_BEGIN] = "aacddddddd", [DRAFT_LINE_END] = "bbcjjjjjjj"};
    for (enum draft_move move = DRAFT_LEFT; move <= DRAFT_LINE_END; move++) {
        for (size_t at = 0; at < sizeof(text); at++) {
            const size_t to = (size_t)(targets[move][at] - 'a'), low = at < to ? at : to;
            struct draft draft = {0};
            char left[sizeof(text)];
            assert_true(draft_insert(&draft, slice_of_text(text), 99));
            draft.cursor = at;
            draft_move(&draft, move);
            assert_int_equal(draft.cursor, to);
            draft.cursor = at;
            draft_delete(&draft, move);
            strcpy(mempcpy(left, text, low), text + at + to - low);
            assert_string_equal(draft.text, left);
            assert_true(draft.cursor == low && draft.bytes == strlen(left));
            draft_clear(&draft);
        }
    }
}

static void of_what_is_put_into_a_draft_only_what_stays_counts(void **state)
{
    (void)state;
    struct draft draft = {0};
    assert_true(draft_insert(&draft, slice_of_text("yz"), 6));
    draft.cursor = 1;
    assert_true(draft_insert(&draft,
                             slice_of_text("\x1b\r\r\n\xc3"
                                           "a\u2028\n"),
                             6));
    assert_false(draft_insert(&draft, slice_of_text("b"), 6));
    assert_string_equal(draft.text, "y\n\na\nz");
    assert_true(draft.cursor == 5 && draft.bytes == 6);
    draft_clear(&draft);
}

static void a_character_is_one_from_either_side_wherever_it_stands(void **state)
{
    (void)state;
    static const char *const characters[] = {
        "🇩🇪",      "🇫🇷",       "🇮🇹", "\n", "é",  "👨\u200d👩\u200d👧\u200d👦",
        "e\u0301", "👋🏽", "\n", "\n", "🇩🇪", "x"};
    char text[400] = "";
    for (size_t i = 0; i < 4 * COUNT(characters); i++) {
        strcat(text, characters[i % COUNT(characters)]);
    }
    for (size_t i = 0, at = 0; text[at]; i++) {
        const size_t end = at + strlen(characters[i % COUNT(characters)]);
        assert_int_equal(sign_end(slice_of_text(text), at), end);
        assert_int_equal(sign_begin(slice_of_text(text), end), at);
        at = end;
    }
    assert_int_equal(sign_columns(slice_of_text("\u0301你e\u0301\xff👋🏽\t")), 7);
    assert_string_equal(sign_next(slice_of_text("か\ufe0f\u3099\u0301")).text, "か\u3099\u0301");
    assert_int_equal(sign_next(slice_of_text("a\u202e")).taken, 1);
    assert_int_equal(sign_next(slice_of_text("a\xcc")).taken, 1);
    assert_int_equal(sign_line(slice_of_text("a bcde🍅"), 6), 6);
    assert_int_equal(sign_line(slice_of_text("a bcdé\nf"), 6), 8);
    assert_int_equal(sign_line(slice_of_text("\nabcdefg"), 6), 1);
    for (size_t i = 0; i < 30; i++) { /* more marks than are looked at: none is cut */
        strcpy(text + 2 + 3 * i, "\u20d0");
    }
    assert_int_equal(sign_end(slice_of_text(memcpy(text, "é", 2)), 0) % 3, 2);
    assert_int_equal(sign_line(slice_of(memset(text, 'x', 400), 400), 300), 300);
}

static void nothing_is_drawn_beside_a_picture_and_nothing_stays_of_the_one_before(void **state)
{
    (void)state;
    static const int outside[][2] = {{-1, 1}, {2, 1}, {1, -1}, {0, 4}, {0, 6}};
    const struct slice text = slice_of_text("你好吗");
    struct picture picture = {0};
    for (size_t i = 0; i < COUNT(outside); i++) {
        assert_true(picture_begin(&picture, 2, 4));
        assert_int_equal(picture_put(&picture, outside[i][0], outside[i][1], 9, STYLE_NEW, text),
                         outside[i][1]);
        for (size_t k = 0; k < 8; k++) {
            assert_true(strcmp(picture.cells[k].text, " ") == 0 &&
                        picture.cells[k].style == STYLE_TEXT);
        }
        assert_int_equal(picture_put(&picture, 0, 0, 9, STYLE_NEW, text), 3);
        assert_int_equal(picture_put(&picture, 0, 3, 9, STYLE_NEW, text), 4);
        picture_fill(&picture, 1, 1, 9, STYLE_BAR, "𝐚\u20d0\u20d1\u20d2\u20d3");
        assert_string_equal(picture.cells[7].text, "𝐚\u20d0\u20d1\u20d2\u20d3");
        assert_string_equal(picture.cells[4].text, " ");
    }
    heap_blocks_left = 1;
    assert_false(picture_begin(&picture, 9, 9));
    assert_true(picture.rows == 2 && picture.columns == 4 && picture.cells[7].style == STYLE_BAR);
    picture_clear(&picture);
    picture_clear(&picture);
}

static void messages_stand_by_their_ids_each_once_and_as_it_came_last(void **state)
{
    struct talk *talk = screen_talk(*state, "picnic");
    uint64_t numbers[300] = {0};
    struct random random;
    random_init(&random, 1);
    for (uint64_t number = 1; number <= 1000; number++) {
        const uint32_t at = random_below(&random, COUNT(numbers));
        numbers[at] = number * LARGE;
        assert_true(talk_put(talk, &(struct post){{{[14] = (uint8_t)(at >> 8), (uint8_t)at}},
                                                  numbers[at],
                                                  "b",
                                                  "te\0t",
                                                  4,
                                                  "rem",
                                                  "ok",
                                                  .reply = "reply"}));
    }
    const struct post *post = talk->posts;
    for (size_t at = 0; at < COUNT(numbers); at++) {
        const struct columba_id id = {{[14] = (uint8_t)(at >> 8), (uint8_t)at}};
        assert_ptr_equal(talk_find(talk, &id), numbers[at] ? post : NULL);
        assert_ptr_equal(talk_post(talk, numbers[at]), numbers[at] ? post : NULL);
        post += numbers[at] != 0;
    }
    assert_int_equal(post - talk->posts, talk->count);
    const struct post last = post[-1];
    talk_trim(talk, talk->count);
    assert_false(talk->has_older);
    talk_trim(talk, talk->count - 1);
    assert_true(talk->has_older && talk->posts[talk->count - 1].number == last.number);
    assert_memory_equal(last.text, "te\0t", 5);
    assert_true(!strcmp(last.remark, "rem") && !strcmp(last.reactions, "ok") &&
                !strcmp(last.reply, "reply"));
    talk_trim(talk, 0);
    assert_null(talk_find(talk, &talk->posts[0].id));
}

static uint64_t rank_of(const struct talk *talk)
{
    const uint64_t group = talk->is_archived ? 0 : talk->is_request ? 1 : talk->is_pinned ? 3 : 2;
    return group << 60 | talk->at_ms;
}

static void the_list_is_in_order_and_counts_and_rings_for_what_is_not_quiet(void **state)
{
    struct screen *screen = *state;
    uint32_t counted[6] = {0}, sum = 0;
    struct random random;
    random_init(&random, 1);
    screen_draw(screen, NOON);
    for (unsigned round = 0; round < 1000; round++) {
        const uint32_t which = random_below(&random, COUNT(counted)),
                       unread = random_below(&random, 4) << 16;
        struct talk *talk = screen_talk(screen, &"aaaaaa"[which]);
        talk->is_archived = random_below(&random, 4) == 0;
        talk->is_request = random_below(&random, 4) == 0;
        talk->is_pinned = random_below(&random, 2);
        talk->is_marked_unread = random_below(&random, 2);
        talk->muted_until_ms = NOON - 1 + random_below(&random, 3);
        talk->at_ms = random_below(&random, 3) * LARGE + random_below(&random, 3);
        const bool is_loud =
            !talk->is_archived && !talk->is_request && talk->muted_until_ms <= NOON;
        const bool rings = is_loud && round % 2 && unread > talk->unread;
        screen_look(screen, round % 2 == 0);
        screen_count(screen, talk, unread);
        screen_changed(screen, talk);
        ASKS(rings ? "ring -; " : "");
        sum -= counted[which];
        sum += counted[which] = is_loud ? unread : 0;
        assert_true(talk->unread == unread && screen_unread(screen) == sum);
        assert_ptr_equal(screen->chosen, screen->talks[0]);
        for (size_t i = 1; i < screen->talk_count; i++) {
            assert_true(rank_of(screen->talks[i - 1]) >= rank_of(screen->talks[i]));
        }
    }
    assert_int_equal(screen->talk_count, COUNT(counted));
}

static void the_list_has_three_tenths_of_the_width_and_a_draft_a_quarter_of_the_height(void **state)
{
    /* Rows, columns; of the list, of the draft. */
    static const int sizes[][4] = {{3, 59, 0, 1},    {7, 60, 22, 1},   {8, 76, 22, 2},
                                   {11, 77, 23, 2},  {12, 119, 35, 3}, {31, 120, 36, 7},
                                   {32, 124, 36, 8}, {300, 300, 36, 8}};
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    press(screen, SCREEN_BREAK, 9);
    for (size_t i = 0; i < COUNT(sizes); i++) {
        screen_resize(screen, sizes[i][0], sizes[i][1]);
        assert_int_equal(screen_layout(screen).list_columns, sizes[i][2]);
        assert_int_equal(screen_layout(screen).talk_bottom, sizes[i][0] - sizes[i][3] - 1);
        CURSOR_AT(sizes[i][0] - 1, sizes[i][2] + (i > 0 ? 4 : 2));
    }
}

static void a_week_or_a_month_later_is_another_day_and_a_line_has_two_letters(void **state)
{
    static const uint64_t days[] = {0, 7, 38, 37};
    struct talk *talk = screen_talk(*state, "picnic");
    struct lines lines = {0};
    for (size_t i = 0; i < COUNT(days); i++) {
        assert_true(talk_put(talk, &(struct post){id_at(i), 1, "bob", "abc", 3,
                                                  .at_ms = NOON + days[i] * 24 * 60 * MINUTE}));
    }
    assert_true(lines_make(&lines, talk, 3) && lines.count == 4 * COUNT(days));
    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.lines[i];
        assert_int_equal(line->kind, i % 4 == 0 ? LINE_DAY : i % 4 == 1 ? LINE_PERSON : LINE_TEXT);
        assert_true(line->post == i / 4 && line->is_last == (i % 4 == 3));
        assert_int_equal(line->bytes, i % 4 < 2 ? 0 : 4 - i % 4);
    }
    lines_clear(&lines);
    lines_clear(&lines);
}

static void something_happens(struct screen *screen, uint32_t what, uint32_t how)
{
    static const enum screen_key keys[] = {
        SCREEN_UP,   SCREEN_UP,       SCREEN_DOWN,  SCREEN_PAGE_UP, SCREEN_PAGE_DOWN,
        SCREEN_HOME, SCREEN_END,      SCREEN_ENTER, SCREEN_ENTER,   SCREEN_ESCAPE,
        SCREEN_NEXT, SCREEN_PREVIOUS, SCREEN_FIND};
    if (what < 4) {
        screen_press(screen, keys[how % COUNT(keys)]);
    } else if (what == 4) {
        screen_type(screen, slice_of(&"redm+"[how % 5], 1));
    } else if (what == 5) {
        says(screen, 1 + how % 12, how % 5 ? "bob" : "alice",
             &"more words than a narrow line has"[how % 31]);
    } else if (what == 6) {
        screen_resize(screen, 6 + (int)how % 3, 20 + (int)how % 50);
    } else {
        screen_click(screen, 1 + (int)how % 5, 30);
    }
}

/* Keys come faster than pictures. */
static void what_keys_do_does_not_depend_on_when_it_was_drawn(void **state)
{
    struct screen *screen = *state, *eager = screen_of(10, 40);
    struct random random;
    random_init(&random, 1);
    say_at(screen, "garden", "bob", NOON, "a\nb");
    say_at(eager, "garden", "bob", NOON, "a\nb");
    for (unsigned step = 0; step < 1500; step++) {
        const uint32_t what = random_below(&random, 8), how = random_below(&random, 9999);
        char actions[200];
        something_happens(screen, what, how);
        something_happens(eager, what, how);
        strcpy(actions, asked(eager));
        ASKS(actions);
        eager->is_lines_old = true;
        screen_make_lines(eager);
        if (step % 5 == 0) {
            char *text = text_of(eager);
            expect_text(screen, text);
            free(text);
        }
    }
    screen_destroy(eager);
}

int test_screen_models(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(a_move_and_its_deletion_go_equally_far_from_every_place),
        SCREEN_TEST(of_what_is_put_into_a_draft_only_what_stays_counts),
        SCREEN_TEST(a_character_is_one_from_either_side_wherever_it_stands),
        SCREEN_TEST(nothing_is_drawn_beside_a_picture_and_nothing_stays_of_the_one_before),
        SCREEN_TEST(messages_stand_by_their_ids_each_once_and_as_it_came_last),
        SCREEN_TEST(the_list_is_in_order_and_counts_and_rings_for_what_is_not_quiet),
        SCREEN_TEST(the_list_has_three_tenths_of_the_width_and_a_draft_a_quarter_of_the_height),
        SCREEN_TEST(a_week_or_a_month_later_is_another_day_and_a_line_has_two_letters),
        SCREEN_TEST(what_keys_do_does_not_depend_on_when_it_was_drawn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
