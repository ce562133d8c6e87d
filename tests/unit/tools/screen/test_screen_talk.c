/* The conversation that is open: how its messages look, are scrolled, chosen and found. */
#include "screen_world.h"

/* Of those of bob_counts, the first and the last one that is shown: "3-9". */
static const char *in_sight(struct screen *screen)
{
    static char range[32];
    char *text = text_of(screen);
    unsigned first = 0, last = 0;
    for (const char *at = text; (at = strstr(at, " m")); at++) {
        if (sscanf(at, " m%u.", &last) == 1 && first == 0) {
            first = last;
        }
    }
    free(text);
    snprintf(range, sizeof(range), "%u-%u", first, last);
    return range;
}

#define IN_SIGHT(range) assert_string_equal(in_sight(screen), range)

static struct screen *picnic_of(void **state, unsigned first, unsigned last)
{
    bob_counts(*state, first, last);
    open_talk(*state, "picnic");
    return *state;
}

/* --- how it looks ----------------------------------------------------------------------------- */

static void a_message_stands_with_all_that_belongs_to_it(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 18, 40);
    say_at(screen, "picnic", "bob", NOON - 24 * 60 * MINUTE, "a\n\nb");
    says(screen, 1, "bob", "")->is_deleted = true;
    says(screen, 2, "alice", "")->is_deleted = true;
    struct post *post = says(screen, 3, "alice", "");
    post->is_deleted = true;
    post->state = POST_QUEUED;
    post = says(screen, 4, "alice", "Me.  ");
    post->is_edited = true;
    post->reply = "bob: Who?";
    post->reactions = "👍";
    open_talk(screen, "picnic");
    talk_set_title(screen->open, "Sunday");
    talk_set_members(screen->open, "bob, carol");
    screen_press(screen, SCREEN_UP);
    expect_text(screen, "Sunday  bob, carol              Esc list\n"
                        "\n"
                        "────── Thursday, 17 December 2026 ──────\n"
                        "bob 12:00\n"
                        "  a\n"
                        "\n"
                        "  b\n"
                        "─────── Friday, 18 December 2026 ───────\n"
                        "bob 12:00\n"
                        "  deleted\n"
                        "alice 12:00\n"
                        "  deleted\n"
                        "  deleted ○\n"
                        "▌ │ bob: Who?\n"
                        "▌ Me. (edited) ✓\n"
                        "▌ 👍\n"
                        "─ r reply · + react · e edit · i i…─────\n"
                        "›\n");
    assert_int_equal(screen->picture.cursor_row, -1);
    assert_int_equal(picture_cell(&screen->picture, 0, 25)->style, STYLE_HEAD_FAINT);
}

static void each_member_has_a_colour(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 14, 40);
    says(screen, 1, "bob", "x");
    says(screen, 2, "carol", "x");
    says(screen, 3, "eve", "x");
    says(screen, 4, "alice", "x");
    open_talk(screen, "picnic");
    talk_set_members(screen->open, "bobby, bob, c, d, e, carol");
    assert_int_equal(style_of(screen, "bob 12"), STYLE_PERSON + 1);
    assert_int_equal(style_of(screen, "carol 12"), STYLE_PERSON + 5);
    assert_int_equal(style_of(screen, "eve 12"), STYLE_PERSON);
    assert_int_equal(style_of(screen, "alice 12"), STYLE_STRONG);
}

static void a_line_stands_above_what_was_unread(void **state)
{
    struct screen *screen = picnic_of(state, 1, 2);
    struct talk *picnic = screen->open;
    open_talk(screen, "garden");
    bob_counts(screen, 3, 4);
    screen_count(screen, picnic, 2);
    SHOWS("Esc 2 new\n");
    open_talk(screen, "picnic");
    SHOWS("  m1.\n  m2.\n───────────────── new ──────────────────\nbob 12:00\n  m3.\n  m4.\n");
    screen_count(screen, picnic, 0);
    open_talk(screen, "garden");
    bob_counts(screen, 5, 5); /* and read on another device */
    open_talk(screen, "picnic");
    HIDES("new");
}

static void the_line_below_says_what_matters_most(void **state)
{
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    SHOWS("\n …\n");
    HIDES("↑");
    screen_loaded(screen, screen->open, false);
    SHOWS("no messages yet");
    bob_counts(screen, 1, 20);
    screen_press(screen, SCREEN_PAGE_UP);
    SHOWS("─ ↓ more: End ─");
    screen_count(screen, screen->open, 1);
    type(screen, "a");
    SHOWS("─ ↓ 1 new: PgDn ─");
    screen_stand(screen, "offline", true);
    assert_int_equal(style_of(screen, "offline"), STYLE_TROUBLE);
    screen->open->is_request = true;
    SHOWS("─ request: F4 accepts or blocks ─");
    screen_notice(screen, true, "refused");
    assert_int_equal(style_of(screen, "refused"), STYLE_TROUBLE);
    screen_notice(screen, false, "done");
    assert_int_equal(style_of(screen, "done"), STYLE_FAINT);
}

static void lines_are_made_anew_for_another_width(void **state)
{
    struct screen *screen = picnic_of(state, 1, 2000);
    says(screen, 2001, "bob", "one two three four five");
    SHOWS("  m2000.\n  one two three four five\n");
    screen_resize(screen, 10, 20);
    SHOWS("  m2000.\n  one two three\n  four five\n");
}

/* --- what is kept ----------------------------------------------------------------------------- */

static void of_a_conversation_that_is_left_the_newest_stay(void **state)
{
    struct screen *screen = picnic_of(state, 1, TALK_POSTS_KEPT + 5);
    struct talk *picnic = screen->open;
    open_talk(screen, "garden");
    assert_int_equal(picnic->count, TALK_POSTS_KEPT);
    assert_int_equal(picnic->posts[0].number, 6);
    assert_true(picnic->has_older);
}

static void what_has_not_left_yet_is_nothing_to_be_read(void **state)
{
    struct screen *screen = *state;
    says(screen, 2, "alice", "waits")->state = POST_QUEUED;
    screen_open(screen, screen_talk(screen, "picnic"));
    ASKS("load picnic; ");
    const struct columba_id his = says(screen, 1, "bob", "his")->id;
    ASKS("read picnic; ");
    assert_memory_equal(&screen->open->read_up_to, &his, sizeof(his));
}

/* --- scrolling -------------------------------------------------------------------------------- */

static void keys_and_the_wheel_scroll_by_lines_and_pages(void **state)
{
    struct screen *screen = picnic_of(state, 1, 40);
    screen_wheel(screen, 3, 0, -20);
    IN_SIGHT("14-20");
    screen_press(screen, SCREEN_DOWN);
    IN_SIGHT("15-21");
    screen_press(screen, SCREEN_PAGE_DOWN);
    IN_SIGHT("21-27");
    enter(screen, "back to the end");
    IN_SIGHT("34-40");
}

static void a_long_message_is_scrolled_line_by_line(void **state)
{
    struct screen *screen = *state;
    char text[] = "m1.\nm2.\nm3.\nm4.\nm5.\nm6.\nm7.\nm8.\nm9.\nm10.\nm11.\nm12.";
    says(screen, 1, "bob", text);
    bob_counts(screen, 13, 14);
    open_talk(screen, "picnic");
    static const char *const sights[] = {"7-13", "6-12", "5-11", "4-10", "3-9", "2-8", "1-7"};
    for (size_t i = 0; i < COUNT(sights); i++) {
        screen_wheel(screen, 3, 3, -1);
        IN_SIGHT(sights[i]);
    }
    /* However short it becomes, something of it is shown. */
    for (char *end; (end = strrchr(text, '\n'));) {
        *end = '\0';
        says(screen, 1, "bob", text);
        HIDES("\n\n─ ↓ more");
    }
}

static void older_ones_are_asked_for_once_when_less_than_a_screen_is_above(void **state)
{
    struct screen *screen = picnic_of(state, 1, 20);
    screen_loaded(screen, screen->open, true);
    screen_wheel(screen, 3, 3, -8);
    IN_SIGHT("6-12"); /* above: the day, his name, five messages */
    ASKS("");
    screen_wheel(screen, 3, 3, -1);
    screen_wheel(screen, 3, 3, -1);
    ASKS("older picnic; ");
}

/* --- choosing --------------------------------------------------------------------------------- */

static void what_is_chosen_is_kept_in_sight_by_the_least_scrolling(void **state)
{
    static const struct {
        enum screen_key key;
        unsigned times;
        const char *chosen, *sight;
    } steps[] = {
        {SCREEN_UP, 7, "▌ m14.", "14-20"},    {SCREEN_UP, 1, "▌ m13.", "13-19"},
        {SCREEN_UP, 3, "▌ m10.", "10-16"},    {SCREEN_DOWN, 6, "▌ m16.", "10-16"},
        {SCREEN_DOWN, 1, "▌ m17.", "11-17"},  {SCREEN_UP, 30, "▌ m1.", "1-5"},
        {SCREEN_DOWN, 19, "▌ m20.", "14-20"},
    };
    struct screen *screen = picnic_of(state, 1, 20);
    for (size_t i = 0; i < COUNT(steps); i++) {
        press(screen, steps[i].key, steps[i].times);
        SHOWS(steps[i].chosen);
        IN_SIGHT(steps[i].sight);
    }
    screen_press(screen, SCREEN_DOWN);
    HIDES("▌");
}

static void a_click_chooses_the_message_under_it(void **state)
{
    struct screen *screen = picnic_of(state, 1, 2);
    screen_click(screen, 3, 0);
    HIDES("▌");
    screen_click(screen, 4, 0); /* its day */
    SHOWS("▌ m1.");
    screen_press(screen, SCREEN_ESCAPE);
    bob_counts(screen, 3, 20);
    screen_click(screen, 0, 5);
    screen_click(screen, 8, 5);
    HIDES("▌");
    screen_click(screen, 1, 39);
    SHOWS("▌ m14.");
}

static void the_letters_that_are_offered_for_a_message_are_those_that_work(void **state)
{
    static const char letters[] = "sr+eid";
    static const struct {
        const char *from;
        enum post_state state;
        bool is_unsent, is_deleted;
        const char *hint, *after[6];
    } cases[] = {
#define REPLY "─ reply to "
#define REACT "─ 1 👍 2 ❤ 3 😂 4 😮 5 😢 6 🙏 or yours ─"
#define EDIT "─ Enter saves the edit · Esc cancels ─"
#define OWN "─ delete for e everyone · m me only · Esc ─"
#define HIS "─ delete for m me only · b block · Esc ─"
        {"bob",
         POST_STORED,
         false,
         false,
         "─ r reply · + react · d delete ─",
         {NULL, REPLY, REACT, NULL, NULL, HIS}},
        {"bob", POST_STORED, false, true, "─ d delete ─", {NULL, NULL, NULL, NULL, NULL, HIS}},
        {"alice",
         POST_STORED,
         false,
         false,
         "─ r reply · + react · e edit · i info · d delete ─",
         {NULL, REPLY, REACT, EDIT, "tell picnic #1; ", OWN}},
        {"alice",
         POST_QUEUED,
         false,
         false,
         "─ r reply · + react · e edit · i info · d delete ─",
         {NULL, REPLY, REACT, EDIT, "tell picnic #1; ", OWN}},
        {"alice",
         POST_QUEUED,
         true,
         false,
         "─ + react · e edit · d delete ─",
         {NULL, NULL, REACT, EDIT, NULL, "delete picnic #1; "}},
        {"alice",
         POST_FAILED,
         true,
         false,
         "─ s send again · + react · e edit · d delete ─",
         {"retry picnic #1; ", NULL, REACT, EDIT, NULL, "delete picnic #1; "}},
    };
    (void)state;
    for (size_t i = 0; i < COUNT(cases) * 6; i++) {
        const char *after = cases[i / 6].after[i % 6];
        struct screen *screen = screen_of(10, 59);
        struct post *post = says(screen, 1, cases[i / 6].from, "text");
        post->state = cases[i / 6].state;
        post->is_deleted = cases[i / 6].is_deleted;
        post->id.bytes[0] = cases[i / 6].is_unsent ? 0xff : post->id.bytes[0];
        open_talk(screen, "picnic");
        screen_press(screen, SCREEN_UP);
        SHOWS(cases[i / 6].hint);
        screen_type(screen, slice_of(&letters[i % 6], 1));
        bool is_action = after && strchr(after, ';');
        ASKS(is_action ? after : "");
        SHOWS(after && !is_action ? after : "─ ↑ reply, react, edit ─");
        screen_destroy(screen);
    }
}

static void escape_leaves_an_edit_then_a_reply_then_the_conversation(void **state)
{
    struct screen *screen = *state;
    says(screen, 1, "alice", "mine");
    open_talk(screen, "picnic");
    type(screen, "begun");
    screen_press(screen, SCREEN_UP);
    type(screen, "r");
    screen_press(screen, SCREEN_UP);
    type(screen, "e");
    SHOWS("✎ mine\n");
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("─ reply to alice: mine ─");
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("\n────────────────────────────────────────\n› begun\n");
    assert_true(columba_id_is_zero(&screen->open->replied));
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("find:");
}

static void a_reaction_is_as_long_as_the_nodes_take_it(void **state)
{
    struct screen *screen = picnic_of(state, 1, 1);
    screen_press(screen, SCREEN_UP);
    type(screen, "+");
    for (unsigned bytes = 0; bytes <= COLUMBA_REACTION_MAX_BYTES; bytes++) {
        type(screen, "x");
    }
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(style_of(screen, "too long for a reaction"), STYLE_TROUBLE);
    ASKS("");
    screen_press(screen, SCREEN_DELETE_LEFT);
    screen_press(screen, SCREEN_ENTER);
    char *text = expect_action(screen, SCREEN_DO_REACT).text;
    assert_int_equal(strlen(text), COLUMBA_REACTION_MAX_BYTES);
    free(text);
}

/* --- searching -------------------------------------------------------------------------------- */

static void search(struct screen *screen, const char *text)
{
    screen_press(screen, SCREEN_FIND);
    enter(screen, text);
}

static void what_is_found_stands_out_with_what_follows_it(void **state)
{
    struct screen *screen = picnic_of(state, 1, 40);
    search(screen, "m20");
    IN_SIGHT("19-25");
    assert_int_equal(style_of(screen, "m20."), STYLE_FOUND);
    SHOWS("F3 previous match · Esc closes");
    screen_press(screen, SCREEN_ESCAPE);
    assert_int_equal(style_of(screen, "m40."), STYLE_TEXT);
    search(screen, "m40");
    assert_int_equal(style_of(screen, "m40."), STYLE_FOUND);
    open_talk(screen, "garden"); /* which ends it too */
    search(screen, "m1");
    SHOWS("no such message here with \"m1\"");
}

static void a_search_goes_back_a_hundred_pages_at_a_time(void **state)
{
    struct screen *screen = picnic_of(state, 10, 12);
    screen_loaded(screen, screen->open, true);
    search(screen, "m20");
    bob_counts(screen, 20, 20); /* it does not turn round for what comes meanwhile */
    screen_wheel(screen, 3, 3, -1);
    ASKS("older picnic; read picnic; ");
    for (unsigned pages = 1; pages < 100; pages++) {
        screen_loaded(screen, screen_talk(screen, "garden"), true);
        screen_loaded(screen, screen->open, true);
        ASKS("older picnic; ");
    }
    SHOWS("searching…");
    screen_loaded(screen, screen->open, true);
    ASKS("");
    SHOWS("no such message here");
}

static void a_search_that_is_ended_asks_for_nothing_more(void **state)
{
    struct screen *screen = *state;
    bob_counts(screen, 10, 12);
    type(screen, "m1");
    screen_put_hit(screen, screen_talk(screen, "picnic"), 1, NOON, "bob: m1.");
    screen_press(screen, SCREEN_ENTER);
    screen_press(screen, SCREEN_ESCAPE);
    forget_actions(screen);
    screen_loaded(screen, screen->open, true);
    ASKS("");
    SHOWS("↑ reply");
    search(screen, "m11");
    assert_int_equal(style_of(screen, "m11."), STYLE_FOUND);
}

static void a_message_is_deleted_for_everyone_by_its_writer_and_others_may_be_blocked(void **state)
{
    static const char *const cases[][3] = {{"alice", "e", "delete picnic #1; "},
                                           {"alice", "m", "hide picnic #1; "},
                                           {"alice", "b", ""},
                                           {"alice", "x", ""},
                                           {"bob", "e", ""},
                                           {"bob", "m", "hide picnic #1; "},
                                           {"bob", "b", "block picnic #1 bob; "},
                                           {"bob", "x", ""},
                                           {"bob", "mm", ""}};
    struct screen *screen = *state;
    for (size_t i = 0; i < COUNT(cases); i++) {
        says(screen, 1, cases[i][0], "text");
        open_talk(screen, "picnic");
        screen_press(screen, SCREEN_UP);
        type(screen, "d");
        type(screen, cases[i][1]);
        ASKS(cases[i][2]);
        SHOWS("─ ↑ reply, react, edit ─");
    }
    says(screen, 1, "alice", "")->is_deleted = true;
    screen_press(screen, SCREEN_UP);
    SHOWS("─ d delete ─");
    type(screen, "e");
    HIDES("✎");
    /* It goes while she is asked. */
    screen_press(screen, SCREEN_UP);
    type(screen, "d");
    talk_trim(screen->open, 0);
    screen_changed(screen, screen->open);
    HIDES("delete");
    type(screen, "m");
    ASKS("");
}

static void a_digit_up_to_six_stands_for_a_usual_reaction(void **state)
{
    static const char *const cases[][2] = {{"1", "👍"},   {"2", "❤️"}, {"3", "😂"}, {"4", "😮"},
                                           {"5", "😢"},   {"6", "🙏"},      {"0", "0"}, {"7", "7"},
                                           {"11", "11"}, {"", ""}};
    struct screen *screen = picnic_of(state, 1, 1);
    for (size_t i = 0; i < COUNT(cases); i++) {
        screen_press(screen, SCREEN_UP);
        type(screen, "+");
        enter(screen, cases[i][0]);
        const struct screen_action action = expect_action(screen, SCREEN_DO_REACT);
        assert_string_equal(action.text, cases[i][1]);
        assert_ptr_equal(action.talk, screen->open);
        free(action.text);
    }
}

static void who_goes_on_after_five_minutes_or_a_year_is_named_again(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 14, 40);
    const uint64_t times[] = {NOON - UINT64_C(365) * 24 * 60 * MINUTE, NOON, NOON + 5 * MINUTE,
                              NOON + 10 * MINUTE + 1};
    for (size_t i = 0; i < COUNT(times); i++) {
        say_at(screen, "picnic", "bob", times[i], "x");
    }
    open_talk(screen, "picnic");
    SHOWS("2026 ───────\nbob 12:00\n  x\n  x\nbob 12:10\n  x\n");
}

static void home_and_end_go_through_the_messages_unless_something_is_written(void **state)
{
    struct screen *screen = picnic_of(state, 1, TALK_POSTS_KEPT + 5);
    struct talk *picnic = screen->open;
    screen_loaded(screen, picnic, false);
    screen_press(screen, SCREEN_HOME);
    IN_SIGHT("1-5");
    ASKS("");
    open_talk(screen, "garden"); /* she is still where she was reading */
    open_talk(screen, "picnic");
    IN_SIGHT("1-5");
    screen_press(screen, SCREEN_END);
    IN_SIGHT("199-205");
    screen_open(screen, picnic);
    assert_int_equal(picnic->count, TALK_POSTS_KEPT + 5);
    screen_open(screen, picnic);
    ASKS("load picnic; ");
    type(screen, "a");
    type(screen, "b");
    screen_press(screen, SCREEN_HOME);
    IN_SIGHT("199-205");
    assert_ptr_equal(expect_action(screen, SCREEN_DO_TYPING).talk, picnic);
    assert_int_equal(screen->action_count, 0);
    screen_press(screen, SCREEN_FIND);
    screen_click(screen, 3, 3);
    SHOWS("\n› ab\n");
    screen_press(screen, SCREEN_ENTER);
    ASKS("send picnic ab; ");
}

static void a_word_is_found_at_its_beginning_and_not_in_what_is_deleted(void **state)
{
    struct screen *screen = *state;
    says(screen, 1, "bob", "two, one")->is_edited = true;
    says(screen, 2, "bob", "two дone");
    says(screen, 3, "bob", "one two")->is_deleted = true;
    open_talk(screen, "picnic");
    search(screen, "one two");
    assert_int_equal(style_of(screen, "two, one"), STYLE_FOUND);
    assert_int_equal(style_of(screen, "two д"), STYLE_TEXT);
    assert_int_equal(style_of(screen, "F3 previous"), STYLE_FAINT);
    screen_press(screen, SCREEN_FIND);
    assert_int_equal(style_of(screen, "no older message"), STYLE_TROUBLE);
}

static void a_long_message_that_is_chosen_is_shown_whole_or_from_its_beginning(void **state)
{
    struct screen *screen = picnic_of(state, 1, 1);
    says(screen, 2, "bob", "m2.\nm3.\nm4.\nm5.\nm6.\nm7.\nm8.\nm9.\nm10.");
    says(screen, 11, "bob", "m11.\nm12.\nm13.");
    bob_counts(screen, 14, 18);
    type(screen, "two\nrows");
    screen_click(screen, 7, 3);
    HIDES("▌");
    screen_click(screen, 1, 3);
    IN_SIGHT("11-16");
    screen_press(screen, SCREEN_UP);
    IN_SIGHT("2-7");
    screen_press(screen, SCREEN_UP);
    screen_press(screen, SCREEN_DOWN);
    IN_SIGHT("2-7");
    screen_press(screen, SCREEN_DOWN);
    IN_SIGHT("8-13");
    screen_press(screen, SCREEN_PAGE_UP);
    IN_SIGHT("3-8");
}

static void what_has_failed_is_tried_again_whosever_message_it_is_about(void **state)
{
    struct screen *screen = picnic_of(state, 1, 1);
    struct post *post = screen->open->posts;
    screen_resize(screen, 10, 59);
    post->number = UINT64_C(7) << 32;
    post->id.bytes[0] = 0xff; /* a node may say any */
    post->state = POST_FAILED;
    screen_press(screen, SCREEN_UP);
    SHOWS("─ s send again · r reply · + react · d delete ─");
    type(screen, "s");
    assert_int_equal(expect_action(screen, SCREEN_DO_RETRY).number, post->number);
    post->is_own = post->is_deleted = true;
    screen_press(screen, SCREEN_UP);
    type(screen, "s");
    expect_action(screen, SCREEN_DO_RETRY);
    post->is_deleted = false;
    post->state = POST_SENDING;
    screen_press(screen, SCREEN_UP);
    SHOWS("─ + react · e edit · d delete ─");
    post->state = POST_READ;
    SHOWS("─ r reply · + react · e edit · i info · d delete ─");
    type(screen, "e");
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(screen->actions[screen->action_count - 1].number, post->number);
}

static void a_draft_and_its_reply_outlast_one_edit_after_the_other(void **state)
{
    struct screen *screen = picnic_of(state, 1, 2);
    struct talk *talk = screen->open;
    type(screen, "begun");
    talk_set_reply(talk, &talk->posts[0]);
    talk_set_reply(talk, &talk->posts[1]);
    talk_edit(talk, &talk->posts[0]);
    talk_edit(talk, &talk->posts[1]);
    enter(screen, "!");
    SHOWS("reply to bob: m2. ");
    screen_press(screen, SCREEN_HOME);
    enter(screen, " ");
    assert_memory_equal(&screen->actions[screen->action_count - 1].replied, &talk->posts[1].id,
                        sizeof(talk->replied));
    ASKS("edit picnic #2 m2.!; send picnic  begun; ");
    talk_edit(talk, &talk->posts[0]);
    screen_press(screen, SCREEN_DELETE_LINE);
    screen_press(screen, SCREEN_ENTER);
    ASKS("");
}

static void a_search_goes_from_find_to_find_and_is_over_with_each(void **state)
{
    struct screen *screen = picnic_of(state, 21, 40);
    screen_loaded(screen, screen->open, true);
    search(screen, "1.");
    screen_press(screen, SCREEN_FIND);
    assert_int_equal(style_of(screen, "m21."), STYLE_FOUND);
    screen_loaded(screen, screen->open, true);
    ASKS("");
    press(screen, SCREEN_FIND, 2);
    ASKS("older picnic; ");
    bob_counts(screen, 1, 20);
    screen_loaded(screen, screen->open, false);
    IN_SIGHT("10-16");
    screen_open(screen, screen->open);
    screen_loaded(screen, screen->open, false);
    assert_int_equal(style_of(screen, "m11."), STYLE_FOUND);
    press(screen, SCREEN_FIND, 2);
    SHOWS("no older message here with \"1.\"");
    forget_actions(screen);
    screen_loaded(screen, screen->open, true);
    ASKS("");
    screen_press(screen, SCREEN_ESCAPE);
    search(screen, "m39");
    assert_int_equal(style_of(screen, "m39."), STYLE_FOUND);
}

static void the_last_bit_of_an_id_tells_what_is_new_read_and_found(void **state)
{
    struct screen *screen = *state;
    struct talk *talk = screen_talk(screen, "picnic");
    for (uint8_t i = 1; i <= 9; i++) {
        const char text[] = {'m', (char)('0' + i), '.'};
        assert_true(talk_put(talk, &(struct post){{{[15] = i}},
                                                  i,
                                                  "alice",
                                                  text,
                                                  3,
                                                  .is_own = true,
                                                  .state = i == 9   ? POST_SENDING
                                                           : i == 8 ? POST_FAILED
                                                                    : POST_READ}));
    }
    talk->read_up_to = talk->posts[5].id;
    talk->unread = 1;
    open_talk(screen, "picnic");
    open_talk(screen, "picnic");
    assert_int_equal(talk->read_up_to.bytes[15], 7);
    SHOWS("m6. ✓✓\n───────────────── new");
    screen_wheel(screen, 3, 3, -1);
    IN_SIGHT("4-8");
    talk->read_up_to.bytes[15] = 20; /* on another device */
    screen_press(screen, SCREEN_END);
    ASKS("");
    search(screen, "m");
    screen_press(screen, SCREEN_FIND);
    assert_true(style_of(screen, "m8.") == STYLE_FOUND && style_of(screen, "m9.") == STYLE_TEXT);
}

int test_screen_talk(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(a_message_stands_with_all_that_belongs_to_it),
        SCREEN_TEST(each_member_has_a_colour),
        SCREEN_TEST(a_line_stands_above_what_was_unread),
        SCREEN_TEST(the_line_below_says_what_matters_most),
        SCREEN_TEST(lines_are_made_anew_for_another_width),
        SCREEN_TEST(of_a_conversation_that_is_left_the_newest_stay),
        SCREEN_TEST(what_has_not_left_yet_is_nothing_to_be_read),
        SCREEN_TEST(keys_and_the_wheel_scroll_by_lines_and_pages),
        SCREEN_TEST(a_long_message_is_scrolled_line_by_line),
        SCREEN_TEST(older_ones_are_asked_for_once_when_less_than_a_screen_is_above),
        SCREEN_TEST(what_is_chosen_is_kept_in_sight_by_the_least_scrolling),
        SCREEN_TEST(a_click_chooses_the_message_under_it),
        SCREEN_TEST(the_letters_that_are_offered_for_a_message_are_those_that_work),
        SCREEN_TEST(escape_leaves_an_edit_then_a_reply_then_the_conversation),
        SCREEN_TEST(a_reaction_is_as_long_as_the_nodes_take_it),
        SCREEN_TEST(what_is_found_stands_out_with_what_follows_it),
        SCREEN_TEST(a_search_goes_back_a_hundred_pages_at_a_time),
        SCREEN_TEST(a_search_that_is_ended_asks_for_nothing_more),
        SCREEN_TEST(a_message_is_deleted_for_everyone_by_its_writer_and_others_may_be_blocked),
        SCREEN_TEST(a_digit_up_to_six_stands_for_a_usual_reaction),
        SCREEN_TEST(who_goes_on_after_five_minutes_or_a_year_is_named_again),
        SCREEN_TEST(home_and_end_go_through_the_messages_unless_something_is_written),
        SCREEN_TEST(a_word_is_found_at_its_beginning_and_not_in_what_is_deleted),
        SCREEN_TEST(a_long_message_that_is_chosen_is_shown_whole_or_from_its_beginning),
        SCREEN_TEST(what_has_failed_is_tried_again_whosever_message_it_is_about),
        SCREEN_TEST(a_draft_and_its_reply_outlast_one_edit_after_the_other),
        SCREEN_TEST(a_search_goes_from_find_to_find_and_is_over_with_each),
        SCREEN_TEST(the_last_bit_of_an_id_tells_what_is_new_read_and_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
