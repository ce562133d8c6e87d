/* Part of test_screen: each allocation fails in turn. */
#include "screen_world.h"

#include "tests/unit/client/support/counted_heap.h"

/* Until a round has ended without meeting its refusal. */
static bool is_due(unsigned k)
{
    const bool has_met = heap_blocks_left == 0;
    heap_blocks_left = 0;
    return k == 1 || has_met;
}

static void bob_writes(struct screen *screen, struct talk *talk)
{
    const struct post post = {id_at(NOON), 1, "bob", "hi", 2, "late", "👍", "eve: x", .at_ms = NOON};
    const bool is_put = talk_put(talk, &post);
    assert_int_equal(talk->count, is_put);
    for (unsigned i = 0; i < 2; i++) {
        talk_set_title(talk, "Sunday");
        talk_set_writer(talk, "bob", NOON + 1);
        screen_changed(screen, talk);
        screen_draw(screen, NOON);
    }
    assert_string_equal(talk_title(talk), "Sunday");
}

static void she_does_a_bit_of_everything(struct screen *screen, struct talk *talk)
{
    static const struct {
        enum screen_key key;
        const char *typed;
    } steps[] = {
        {SCREEN_ENTER, "a"},   {SCREEN_UP, "r"},    {SCREEN_ENTER, "b"}, {SCREEN_UP, "+"},
        {SCREEN_END, "1"},     {SCREEN_ENTER, ""},  {SCREEN_UP, "d"},    {SCREEN_END, "b"},
        {SCREEN_ESCAPE, ""},   {SCREEN_FIND, "hi"}, {SCREEN_ENTER, ""},  {SCREEN_NEW, "eve"},
        {SCREEN_ENTER, "two"}, {SCREEN_NEW, "dan"}, {SCREEN_ENTER, ""},  {SCREEN_ENTER, "c"}};
    type(screen, "hi");
    screen_put_hit(screen, talk, 1, NOON, "bob: hi");
    for (size_t i = 0; i < COUNT(steps); i++) {
        screen_draw(screen, NOON);
        screen_press(screen, steps[i].key);
        type(screen, steps[i].typed);
        assert_int_equal(talk->reply == NULL, columba_id_is_zero(&talk->replied));
    }
    screen_created(screen, talk);
    for (size_t i = 0; i < screen->action_count; i++) {
        const struct screen_action *action = &screen->actions[i];
        /* Without their texts they would mean something else. */
        assert_true(action->text ||
                    (action->type != SCREEN_DO_SEND && action->type != SCREEN_DO_REACT &&
                     action->type != SCREEN_DO_BLOCK));
    }
}

static void a_screen_goes_on_whichever_allocation_fails(void **state)
{
    (void)state;
    for (unsigned k = 1; is_due(k); k++) {
        heap_blocks_left = k;
        struct screen *screen = screen_create("alice");
        struct talk *talk = screen ? screen_talk(screen, "picnic") : NULL;
        if (talk) {
            assert_true(talk->name && talk->is_counted);
            screen_talk(screen, "garden");
            screen_resize(screen, 16, 60);
            bob_writes(screen, talk);
            she_does_a_bit_of_everything(screen, talk);
        }
        assert_true(!screen || (screen->talk_count > 0) == (talk != NULL));
        screen_destroy(screen);
    }
}

static void what_is_written_is_sent_though_there_is_no_memory(void **state)
{
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    type(screen, "dear");
    for (unsigned k = 1; k <= 2; k++) {
        heap_blocks_left = k;
        type(screen, "x");
    }
    heap_blocks_left = 1;
    screen_press(screen, SCREEN_ENTER);
    heap_blocks_left = 0;
    ASKS("send picnic dear; ");
}

/* Each kind of line comes to be the one for which there is no room. */
static void lines_end_where_the_memory_does(void **state)
{
    struct talk *talk = screen_talk(*state, "picnic");
    char breaks[256];
    memset(breaks, '\n', sizeof(breaks));
    talk->new_after = id_at(1);
    for (unsigned i = 2; i <= 3; i++) {
        assert_true(talk_put(
            talk, &(struct post){id_at(i), i, "bob", "a", 1, "b", "c", "d", .at_ms = NOON}));
    }
    for (size_t size = 248; size <= 255; size++) {
        struct lines lines = {0};
        assert_true(talk_put(talk, &(struct post){id_at(1), 1, "bob", breaks, .text_bytes = size}));
        heap_blocks_left = 2;
        assert_false(lines_make(&lines, talk, 40));
        assert_int_equal(lines.count, 256);
        assert_true(lines_make(&lines, talk, 40));
        lines_clear(&lines);
    }
}

int test_screen_memory(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_screen_goes_on_whichever_allocation_fails),
        SCREEN_TEST(what_is_written_is_sent_though_there_is_no_memory),
        SCREEN_TEST(lines_end_where_the_memory_does),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
