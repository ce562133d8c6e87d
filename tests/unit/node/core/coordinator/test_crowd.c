/*
 * A message takes a reaction from every member, and its totals are exact: in any order of what is
 * in flight between three cores, with lost messages, restarts, skewed clocks and retries.
 *
 *     test_crowd [SEED [RACES]]        one race prints what happens in it
 *     test_crowd --members COUNT       only one channel of so many, who all react
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/random.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/tally.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"

#define RACERS 12u
#define ROUNDS 3u
#define STEPS 1500u
#define NAME_BYTES 16u
#define SETUP_CALL 100u
#define TEXTS 3u

/* As marks; the first removes a reaction. */
static const struct slice texts[TEXTS] = {
    {NULL, 0}, {(const uint8_t *)"\0a", 2}, {(const uint8_t *)"\0bb", 3}};
static uint32_t member_count = 1400;

static struct {
    struct race_world *world;
    struct random random;
    struct id conversation;
    struct id message;
    uint32_t ids_made;
    char names[RACERS][NAME_BYTES];
    bool is_done[RACERS];
    enum columba_error error;
    /* The last history: texts are known by their length. */
    struct id reader;
    bool is_shown;
    size_t own;
    uint64_t totals[TEXTS];
} race;

static void history_take(const struct message_history *page)
{
    race.is_shown = page->row_count == 1;
    race.own = 0;
    memset(race.totals, 0, sizeof(race.totals));
    if (!race.is_shown) {
        return;
    }
    struct mark_reader marks;
    struct mark mark;
    mark_reader_init(&marks, page->rows->marks);
    while (mark_next(&marks, &mark)) {
        if (slice_equal(mark.key, slice_of(race.reader.bytes, ID_BYTES))) {
            race.own = mark.value.size;
        }
    }
    struct reader tally = reader_of(page->rows->totals);
    struct slice text;
    uint64_t count;
    while (tally_next(&tally, &text, &count)) {
        assert_in_range(text.size, 1, TEXTS - 1);
        race.totals[text.size] = count;
    }
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    race.error = message->type == MESSAGE_STATUS ? message->status.error : COLUMBA_OK;
    if (message->type == MESSAGE_HISTORY) {
        history_take(&message->history);
    } else if (call < RACERS && race.error == COLUMBA_OK) {
        race.is_done[call] = true;
    }
}

static uint16_t any_node(void)
{
    return (uint16_t)random_below(&race.random, RACE_NODES);
}

static void must(struct message request)
{
    race.error = ERR_TIMEOUT;
    race_ask(race.world, any_node(), SETUP_CALL, &request);
    race_settle(race.world);
    assert_int_equal(race.error, COLUMBA_OK);
}

static struct id id_by(const char *name)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(name));
    race.ids_made++;
    return message_id_make(race_unix_ms(race.world), race.ids_made, &user);
}

static struct message change_by(const char *name, enum change_kind kind, struct slice content)
{
    return (struct message){.type = MESSAGE_CHANGE,
                            .change = {.conversation = race.conversation,
                                       .message = race.message,
                                       .change = id_by(name),
                                       .kind = kind,
                                       .actor = slice_of_text(name),
                                       .content = content}};
}

static void member_add(const char *name)
{
    const struct message_member member = {slice_of_text(name)};
    must((struct message){.type = MESSAGE_CONVERSATION_CREATE,
                          .conversation_create = {.name = slice_of_text("news"),
                                                  .members = &member,
                                                  .member_count = 1}});
}

static void history_read(const char *name)
{
    race.reader = id_of_name(ID_USER, slice_of_text(name));
    must((struct message){
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = race.conversation, .reader = race.reader}});
}

static void world_begin(uint64_t seed, FILE *trace)
{
    memset(&race, 0, sizeof(race));
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 4,
                                   .recent_messages = 1024,
                                   .compares_nothing = true,
                                   .answered = answered,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)random_below(&race.random, 4000);
    }
    race.world = race_world_create(&options);
    race.conversation = id_of_name(ID_CONVERSATION, slice_of_text("news"));
    race.message = id_by("hal");
    member_add("hal");
    uint8_t bytes[64];
    const struct content content = {.type = CONTENT_TYPE_TEXT, .sender = slice_of_text("hal")};
    content_encode(&content, bytes);
    must((struct message){.type = MESSAGE_SEND,
                          .send = {.conversation = race.conversation,
                                   .message = race.message,
                                   .content = slice_of(bytes, content_size(&content))}});
}

/* With columns, so that only a few reactions still fit the row. */
static void row_fill(void)
{
    static const uint8_t value[3730];
    for (uint8_t name = 'a'; name < (uint8_t)'j'; name++) {
        struct message column = change_by("hal", CHANGE_COLUMN, slice_of(value, sizeof(value)));
        column.change.key = slice_of(&name, 1);
        must(column);
    }
}

/* Their ids begin with one of two bytes, so that they race for the same tallies. */
static void racers_add(void)
{
    for (uint32_t number = 0, found = 0; found < RACERS; number++) {
        snprintf(race.names[found], NAME_BYTES, "u%u", number);
        const uint8_t first = id_of_name(ID_USER, slice_of_text(race.names[found])).bytes[0];
        if (first == 0 || first == UINT8_MAX) {
            member_add(race.names[found]);
            found++;
        }
    }
}

static void step(void)
{
    const uint64_t pick = random_below(&race.random, 2000);
    if (pick < 1600) {
        race_deliver_any(race.world, &race.random);
    } else if (pick < 1970) {
        race_commit(race.world, any_node());
    } else if (pick < 1975) {
        race_lose_any(race.world, &race.random);
    } else if (pick < 1999) {
        race_wait(race.world, 20);
    } else {
        race_restart(race.world, any_node(), true, 0);
    }
}

/* All react at once. Only those who were not acknowledged try again. */
static void round_play(const size_t *chosen)
{
    struct message requests[RACERS];
    for (uint32_t i = 0; i < RACERS; i++) {
        race.is_done[i] = false;
        requests[i] = change_by(race.names[i], CHANGE_REACTION, texts[chosen[i]]);
        race_ask(race.world, any_node(), i, &requests[i]);
    }
    for (uint32_t i = 0; i < STEPS; i++) {
        step();
    }
    race_settle(race.world);
    race_wait(race.world, 6000);
    race_settle(race.world);
    for (uint32_t i = 0; i < RACERS; i++) {
        if (!race.is_done[i]) {
            must(requests[i]);
        }
    }
}

static const char *round_problem(const size_t *chosen)
{
    uint64_t expected[TEXTS] = {0};
    for (uint32_t i = 0; i < RACERS; i++) {
        expected[chosen[i]]++;
        history_read(race.names[i]);
        if (race.own != chosen[i]) {
            return "a user does not see their own reaction";
        }
    }
    return race.totals[1] == expected[1] && race.totals[2] == expected[2] ? NULL
                                                                          : "the totals are wrong";
}

static const char *race_run(uint64_t seed, FILE *trace, uint64_t *counted)
{
    const char *problem = NULL;
    world_begin(seed, trace);
    racers_add();
    row_fill();
    for (uint32_t i = 0; i < RACERS / 2; i++) {
        must(change_by(race.names[i], CHANGE_REACTION, texts[1]));
    }
    for (uint32_t round = 0; round < ROUNDS && problem == NULL; round++) {
        size_t chosen[RACERS];
        for (uint32_t i = 0; i < RACERS; i++) {
            chosen[i] = random_below(&race.random, TEXTS);
        }
        round_play(chosen);
        problem = round_problem(chosen);
        *counted += race.totals[1];
    }
    race_world_destroy(race.world);
    return problem;
}

static void concurrent_reactions_are_counted_once(void **state)
{
    (void)state;
    races_play(race_run, 1);
}

static void every_member_reacts_and_the_last_hides(void **state)
{
    (void)state;
    char name[NAME_BYTES];
    world_begin(1, NULL);
    for (uint32_t i = 0; i < member_count; i++) {
        snprintf(name, sizeof(name), "u%u", i);
        member_add(name);
        must(change_by(name, CHANGE_REACTION, texts[1 + i % 2]));
        race_wait(race.world, 1);
    }
    must(change_by(name, CHANGE_HIDING, texts[0]));
    history_read(name);
    assert_false(race.is_shown);
    history_read("u0");
    assert_int_equal(race.totals[1], (member_count + 1) / 2);
    assert_int_equal(race.totals[2], member_count / 2);
    race_world_destroy(race.world);
}

static void rare_and_encrypted_reactions_are_counted_together(void **state)
{
    (void)state;
    struct tally tally = {.rest = 0};
    for (uint8_t text = 1; text <= 200; text++) {
        tally_add_mark(&tally, slice_of((const uint8_t[]){0, text}, 2));
    }
    tally_add_mark(&tally, texts[1]);
    tally_add_mark(&tally, slice_of("\1a", 2));
    uint8_t bytes[TALLY_MAX_BYTES];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    tally_encode(&tally, &writer);
    assert_int_equal(writer_done(&writer).size, 3 * 33);
    assert_memory_equal(bytes, "\2\1a\1\1\1", 6);
    assert_memory_equal(&bytes[96], "\xa9\1\0", 3); /* 169 */
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "--members") == 0) {
        member_count = (uint32_t)strtoul(argv[2], NULL, 10);
        cmocka_set_test_filter("every_member*");
    } else {
        races_choose(argc, argv, 40);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(concurrent_reactions_are_counted_once),
        cmocka_unit_test(every_member_reacts_and_the_last_hides),
        cmocka_unit_test(rare_and_encrypted_reactions_are_counted_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
