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
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/task/cleanup/erase.h"
#include "node/store/engine/engine.h"
#include "node/store/row/message_end.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/record.h"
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
    uint32_t exported;
    struct key_bytes position; /* of the export; empty: it is over */
} race;

static void records_take(const struct message_records *page)
{
    struct reader reader = reader_of(page->packed);
    struct record record;
    while (record_next(&reader, &record)) {
        assert_int_not_equal(record.type, TABLE_MESSAGE);
        race.exported += record.type == TABLE_MARK ? 1 : 0;
    }
    race.position.size = page->more ? (uint8_t)page->position.size : 0;
    memcpy(race.position.bytes, page->position.data, race.position.size);
}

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
    } else if (message->type == MESSAGE_RECORDS) {
        records_take(&message->records);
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

static void world_create(uint64_t seed, FILE *trace, uint64_t garbage_round_ms)
{
    memset(&race, 0, sizeof(race));
    random_init(&race.random, seed);
    struct race_options options = {.fanout_members_max = 4,
                                   .recent_messages = 1024,
                                   .compares_nothing = garbage_round_ms == 0,
                                   .garbage_round_ms = garbage_round_ms,
                                   .answered = answered,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = (int32_t)random_below(&race.random, 4000);
    }
    race.world = race_world_create(&options);
    race.conversation = id_of_name(ID_CONVERSATION, slice_of_text("news"));
    member_add("hal");
}

static void message_send(uint32_t lifetime_s)
{
    race.message = id_by("hal");
    uint8_t bytes[64];
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text("hal"), .lifetime_s = lifetime_s};
    content_encode(&content, bytes);
    must((struct message){.type = MESSAGE_SEND,
                          .send = {.conversation = race.conversation,
                                   .message = race.message,
                                   .content = slice_of(bytes, content_size(&content))}});
}

static void world_begin(uint64_t seed, FILE *trace)
{
    world_create(seed, trace, 0);
    message_send(0);
}

/* With columns, so that only a few reactions still fit the row. */
static void row_fill(void)
{
    static const uint8_t value[3694];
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

/* Three reactions fit the message's row. */
static void crowded_send(uint32_t lifetime_s, uint32_t reactions)
{
    char name[NAME_BYTES];
    message_send(lifetime_s);
    row_fill();
    for (uint32_t i = 0; i < reactions; i++) {
        snprintf(name, sizeof(name), "u%u", i);
        member_add(name);
        must(change_by(name, CHANGE_REACTION, texts[1]));
        race_wait(race.world, 1);
    }
}

static void time_pass(uint32_t steps, uint32_t step_ms)
{
    for (uint32_t i = 0; i < steps; i++) {
        race_wait(race.world, step_ms);
        race_settle(race.world);
    }
}

static uint32_t marks_exported(void)
{
    race.exported = 0;
    do {
        must((struct message){.type = MESSAGE_RECORDS_READ,
                              .records_read = {.types = table_bit(TABLE_MARK),
                                               .limit = 70,
                                               .position = key_slice(&race.position)}});
    } while (race.position.size > 0);
    return race.exported;
}

struct census {
    uint32_t overflow_rows;
    uint32_t expired_messages;
};

static bool row_count(void *context, struct slice key, struct slice row)
{
    struct census *census = context;
    census->overflow_rows += table_follows_message(row_key_table(key)) ? 1 : 0;
    census->expired_messages += stored_row_is_over(key, row, race_unix_ms(race.world)) ? 1 : 0;
    return true;
}

static struct census census_take(void)
{
    struct census census = {0};
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_count,
                                     .context = &census};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        struct engine *engine = race_engine(race.world, i);
        assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    }
    return census;
}

static void reactions_end_with_their_message(void **state)
{
    (void)state;
    world_create(1, NULL, 60000);
    crowded_send(24 * 3600, 303); /* more than one scan lists */
    const uint32_t lasting = census_take().overflow_rows;
    crowded_send(60, 13);
    crowded_send(0, 303);
    assert_int_equal(marks_exported(), 610);
    must(change_by("hal", CHANGE_DELETION, texts[0]));
    assert_int_equal(marks_exported(), 310);
    time_pass(70, 1000);
    assert_int_equal(marks_exported(), 300);
    assert_int_equal(census_take().expired_messages, RACE_NODES);
    time_pass(3 * 720, 5000); /* a clock is trusted after an hour */
    assert_int_equal(census_take().overflow_rows, lasting);
    assert_int_equal(marks_exported(), 300);
    race_world_destroy(race.world);
}

static void user_erase(const char *name, enum erasure_scope scope, uint16_t node)
{
    struct core *core = race_core(race.world, node);
    assert_non_null(erase_start(
        core, &(struct erasure){id_of_name(ID_USER, slice_of_text(name)), (uint8_t)scope}));
    time_pass(300, 100);
    assert_int_equal(erase_of(core)->state, ERASE_SWEPT);
}

static void an_erased_user_is_not_counted(void **state)
{
    (void)state;
    world_create(1, NULL, 0);
    crowded_send(0, 12);
    user_erase("u11", ERASE_USER, 0);
    history_read("u0");
    assert_int_equal(race.totals[1], 11);
    user_erase("hal", ERASE_USER_AND_MESSAGES, 1);
    assert_int_equal(marks_exported(), 0);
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

static void a_retry_removes_a_later_attempt_from_the_messages_row(void **state)
{
    (void)state;
    const struct crowd_key key = {.user = id_of_name(ID_USER, slice_of_text("ann"))};
    const struct cell retry = {.column = COLUMN_MESSAGE_REACTION,
                               .subkey = slice_of(key.user.bytes, ID_BYTES),
                               .timestamp = 100,
                               .value = texts[1]};
    uint8_t bytes[2 * CROWD_ROW_BYTES];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    crowd_mark_pack(&writer, &key, &retry, 200);
    struct packed_reader rows;
    struct packed_row row;
    struct row_reader cells;
    struct cell removal;
    packed_reader_init(&rows, writer_done(&writer));
    assert_true(packed_reader_next(&rows, &row));
    assert_int_equal(row.table, TABLE_MESSAGE);
    (void)row_reader_init(&cells, row.row);
    assert_true(row_reader_next(&cells, &removal));
    assert_int_equal(removal.column, COLUMN_MESSAGE_REACTION);
    assert_int_equal(removal.value.size, 0);
    assert_int_equal(removal.timestamp, 200);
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
        cmocka_unit_test(a_retry_removes_a_later_attempt_from_the_messages_row),
        cmocka_unit_test(concurrent_reactions_are_counted_once),
        cmocka_unit_test(every_member_reacts_and_the_last_hides),
        cmocka_unit_test(reactions_end_with_their_message),
        cmocka_unit_test(an_erased_user_is_not_counted),
        cmocka_unit_test(rare_and_encrypted_reactions_are_counted_together),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
