/* What an application keeps for itself: registers, and rows of columns. */
#include "coordinator_world.h"

#include "base/hlc.h"
#include "node/core/coordinator/register_state.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "proto/sharing.h"
#include "proto/wide.h"
#include "ring/token.h"

/* ---- registers ---- */

static struct id lock(void)
{
    return id_of_name(ID_REGISTER, slice_of_text("lock"));
}

static struct message swapping(uint64_t revision, unsigned who)
{
    const struct slice value = text_kept("%u", who);
    return (struct message){.type = MESSAGE_REGISTER_CHANGE,
                            .register_change = {.id = lock(),
                                                .operation = id_of_name(ID_REGISTER, value),
                                                .revision = revision,
                                                .value = value}};
}

static struct message looking(void)
{
    return (struct message){.type = MESSAGE_REGISTER_READ, .register_read.id = lock()};
}

static void of_many_who_want_a_register_through_any_node_one_gets_it(void **state)
{
    (void)state;
    uint64_t asked[12];
    unsigned winners = 0;
    world_begin();
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        asked[i] = post((uint16_t)(i % STAGE_NODES), swapping(0, i));
    }
    for (unsigned i = 0; i < COUNT_OF(asked); i++) {
        assert_int_equal(error_of(await(asked[i])), COLUMBA_OK);
        assert_int_equal(answer_to(asked[i])->register_state.revision, 1);
        winners += answer_to(asked[i])->register_state.was_changed;
    }
    assert_int_equal(winners, 1);
}

static void who_comes_during_a_round_is_served_by_the_next_up_to_a_limit(void **state)
{
    (void)state;
    settings.operations_max = 2 * REGISTER_WAITING_MAX;
    world_begin();
    const uint64_t first = post(N1, looking());
    for (unsigned i = 0; i < REGISTER_WAITING_MAX; i++) {
        post(N1, looking());
    }
    assert_answered(ERR_OVERLOADED, N1, looking());
    assert_int_equal(counted(N1).overloaded, 1);
    assert_int_equal(error_of(answer_to(first + REGISTER_WAITING_MAX)), COLUMBA_OK);
    assert_int_equal(world.sent[MESSAGE_BALLOT], 2 * 2);
}

static unsigned ballots_numbered;

static bool counts_numbered(uint16_t node, struct effect *effect)
{
    (void)node;
    const struct message *asked = request_in(effect, MESSAGE_BALLOT);
    ballots_numbered += asked != NULL && asked->ballot.step != BALLOT_READ;
    return true;
}

static void a_ballot_goes_above_one_of_a_clock_that_was_far_ahead(void **state)
{
    (void)state;
    const struct message prepare = {.type = MESSAGE_BALLOT,
                                    .ballot = {.topology_version = 1,
                                               .partition_kind = PARTITION_REGISTER,
                                               .partition = lock(),
                                               .step = BALLOT_PREPARE,
                                               .number = BALLOT_END / 2}};
    world_begin();
    stage_peer_asks(world.stage, N1, N2, &prepare);
    stage_peer_asks(world.stage, N1, N3, &prepare);
    world.meddle = counts_numbered;
    ballots_numbered = 0;
    assert_true(told(N1, swapping(0, 1))->register_state.was_changed);
    assert_int_equal(ballots_numbered, 3 * 2); /* one refused, one granted, its state */
}

static uint64_t outbid_at_ms[1000];
static unsigned outbid_count;

/* Another coordinator is always later. */
static bool outbids(uint16_t node, struct effect *effect)
{
    if (effect->type != EFFECT_SEND) {
        return true;
    }
    const struct message vote = {.type = MESSAGE_VOTE,
                                 .vote.promised = effect->send.message->ballot.number + 1};
    assert_true(outbid_count < COUNT_OF(outbid_at_ms));
    outbid_at_ms[outbid_count] = stage_unix_ms(world.stage);
    /* Each pause ends with a read. */
    outbid_count += effect->send.node == N3 && effect->send.message->ballot.step == BALLOT_READ;
    return peer_says(node, effect, vote);
}

static void who_is_outbid_pauses_ever_longer_and_gives_up_in_time(void **state)
{
    (void)state;
    world_begin();
    world.meddle = outbids;
    outbid_count = 0;
    assert_answered(ERR_TIMEOUT, N1, swapping(0, 1));
    stage_wait(world.stage, SECOND);
    assert_int_equal(core_in_flight(stage_core(world.stage, N1)), 0);
    assert_in_range(outbid_count, 20, 100);
    for (unsigned i = 1; i < outbid_count; i++) {
        assert_in_range(outbid_at_ms[i] - outbid_at_ms[i - 1], PAUSE_MS, 16 * PAUSE_MS);
    }
}

static void a_register_that_cannot_be_changed_says_why(void **state)
{
    (void)state;
    world_begin();
    stage_node_full(world.stage, N2, true);
    stage_node_full(world.stage, N3, true);
    assert_answered(ERR_OVERLOADED, N1, swapping(0, 1));

    world_mend();
    isolate(N1, true);
    const uint64_t first = post(N1, swapping(0, 1));
    stage_wait(world.stage, 1);
    stage_wait(world.stage, settings.write_timeout_ms / 2);
    const uint64_t second = post(N1, swapping(0, 2));
    stage_wait(world.stage, 1);
    stage_wait(world.stage, settings.write_timeout_ms);
    assert_int_equal(answer_to(first)->status.error, ERR_TIMEOUT);
    assert_int_equal(answer_to(second)->status.error, ERR_TIMEOUT);

    world_mend();
    stage_node_dies(world.stage, N2);
    stage_node_dies(world.stage, N3);
    assert_answered(ERR_UNAVAILABLE, N1, looking());
    assert_int_equal(counted(N1).unavailable, 1);
}

static bool outbids_once_and_is_full(uint16_t node, struct effect *effect)
{
    return world.sent[MESSAGE_BALLOT] > 2 || outbids(node, effect);
}

static void who_was_outbid_before_does_not_take_a_refusal_for_that(void **state)
{
    (void)state;
    world_begin();
    stage_node_full(world.stage, N2, true);
    stage_node_full(world.stage, N3, true);
    world.meddle = outbids_once_and_is_full;
    assert_answered(ERR_OVERLOADED, N1, swapping(0, 1));
}

/* The vote of a replica that has accepted the state in the last ballot that it knows. */
static struct message settled_vote(const struct register_state *state)
{
    return REQUEST(VOTE, .vote = {.promised = BALLOT_END / 2,
                                  .accepted = BALLOT_END / 2,
                                  .state = register_state_write(state, &world.arena)});
}

/* The first proposal is outbid; by the next read others have changed it a thousand times. */
static bool overtakes_by_far(uint16_t node, struct effect *effect)
{
    const unsigned step = (world.sent[MESSAGE_BALLOT] + 1) / 2;
    if (effect->type != EFFECT_SEND || step == 1 || step > 3) {
        return true;
    }
    const struct register_state later = {.revision = 1000};
    return step == 2 ? outbids(node, effect) : peer_says(node, effect, settled_vote(&later));
}

static void a_change_of_which_nobody_can_tell_any_more_has_an_unknown_outcome(void **state)
{
    (void)state;
    world_begin();
    world.meddle = overtakes_by_far;
    assert_answered(ERR_OUTCOME_UNKNOWN, N1, swapping(0, 1));
}

static void a_register_is_changed(void)
{
    world_begin();
    assert_true(told_despite_trouble(N1, swapping(0, 1))->register_state.was_changed);
    assert_text(told(N2, looking())->register_state.value, "1");
}

/* With an identity, who makes a conversation has to win its name. */
static void a_name_is_claimed(void)
{
    const struct id ann = user("ann");
    world_begin();
    stage_user(world.stage, &ann);
    told_despite_trouble(N1, creating("club", "ann", "ann"));
    assert_int_equal(role_of("ann", "club"), MEMBER_OWNER);
}

static void a_register_changes_once_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_register_is_changed);
    trouble_sweep(a_name_is_claimed);
}

static struct message_register_state state_change(struct register_state *state, uint64_t revision,
                                                  unsigned who)
{
    const struct message change = swapping(revision, who);
    return register_state_change(state, &change.register_change);
}

static void a_register_knows_its_newest_changes_again_and_is_unsure_of_older_ones(void **state)
{
    (void)state;
    struct register_state held = {.revision = 0};
    for (unsigned i = 0; i <= REGISTER_OPERATIONS_MAX; i++) {
        assert_true(state_change(&held, i, i).was_changed);
    }
    assert_true(state_change(&held, 1, 1).was_changed);
    assert_false(state_change(&held, 1, 999).is_unsure);
    assert_true(state_change(&held, 0, 0).is_unsure);
    assert_true(state_change(&held, 0, 0).value.size > 0);

    struct message_register_change take = {
        .operation = lock(), .revision = held.revision - 1, .takes = true};
    assert_int_equal(register_state_change(&held, &take).value.size, 0);
    take.revision++;
    assert_bytes_equal(register_state_change(&held, &take).value, held.value);
}

static void a_state_that_no_register_can_have_is_refused(void **state)
{
    (void)state;
    struct register_state read, largest = {.revision = 1,
                                           .is_set = true,
                                           .value = filler(DOCUMENT_MAX_BYTES),
                                           .operation_count = 1};
    const struct slice written = register_state_write(&largest, &world.arena);
    uint8_t *bytes =
        memcpy(arena_allocate_zero(&world.arena, written.size + 1), written.data, written.size);
    assert_true(register_state_read(written, &read));
    assert_false(register_state_read(slice_of(bytes, written.size + 1), &read));
    const size_t valueless = written.size - DOCUMENT_MAX_BYTES;
    assert_true(register_state_read(slice_of(bytes, valueless), &read));
    assert_false(register_state_read(slice_of(bytes, valueless - 1), &read));
    bytes[8] = 2; /* its flags */
    assert_false(register_state_read(slice_of(bytes, valueless), &read));
    largest.value.size = 0; /* empty is not the same as unset */
    assert_true(register_state_read(register_state_write(&largest, &world.arena), &read));
    assert_true(read.is_set);
}

/* ---- rows ---- */

static struct wide_column column_of(enum wide_kind kind, const char *name, const char *value)
{
    return (struct wide_column){
        .kind = (uint8_t)kind, .name = slice_of_text(name), .value = slice_of_text(value)};
}

static struct slice columns_of(const struct wide_column *columns, size_t count)
{
    struct writer writer = writer_of(arena_allocate(&world.arena, KIB), KIB);
    for (size_t i = 0; i < count; i++) {
        wide_column_write(&writer, &columns[i]);
    }
    return writer_done(&writer);
}

static void a_write_of_a_row_is_taken_up_to_its_limits(void **state)
{
    (void)state;
    const struct wide_column twice[] = {column_of(WIDE_LAST, "a", ""),
                                        column_of(WIDE_LAST, "a", "")};
    const struct slice one = columns_of(twice, 1), key = filler(WIDE_KEY_MAX_BYTES);
    const struct message_wide_write wrong[] = {
        {.columns = one},
        {.key = filler(key.size + 1), .columns = one},
        {.key = key, .columns = columns_of(twice, 2)},
        {.key = key, .removal = WIDE_REMOVES_FOR_GOOD + 1},
        {.key = key, .removal = WIDE_REMOVES_FOR_GOOD, .columns = one}};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        assert_non_null(wide_write_problem(&wrong[i]));
    }
    assert_null(wide_write_problem(
        &(struct message_wide_write){.key = key, .removal = WIDE_REMOVES_FOR_GOOD}));
}

static void a_read_of_rows_is_taken_up_to_its_limits(void **state)
{
    (void)state;
    const struct slice behind = filler(WIDE_KEY_MAX_BYTES + 1), none = slice_of(NULL, 0);
    assert_null(wide_range_problem(behind, behind));
    assert_non_null(wide_range_problem(filler(behind.size + 1), none));
    assert_non_null(wide_range_problem(none, filler(behind.size + 1)));

    uint8_t bytes[2 * (WIDE_NAMES_MAX + 1)];
    struct writer names = writer_of(bytes, sizeof bytes);
    for (unsigned count = 1; count <= WIDE_NAMES_MAX + 1; count++) {
        writer_sized(&names, filler(1));
        assert_int_equal(wide_names_are_valid(writer_done(&names)), count <= WIDE_NAMES_MAX);
    }
    assert_false(wide_names_are_valid(slice_of("", 1)));
}

/* What is to be seen of a row after two writes. */
static struct slice shown_after(struct message_wide_write first, struct message_wide_write second,
                                uint64_t second_stamp)
{
    struct slice merged;
    first.key = second.key = filler(1);
    const struct slice versions[] = {
        wide_row_make(&first, 100, CLUSTER_FORMAT_MAX, &world.arena),
        wide_row_make(&second, second_stamp, CLUSTER_FORMAT_MAX, &world.arena)};
    assert_int_equal(row_merge(TABLE_WIDE, versions, 2, &world.arena, &merged), COLUMBA_OK);
    struct writer shown = writer_of(arena_allocate(&world.arena, KIB), KIB);
    wide_row_show(merged, 1, slice_of(NULL, 0), &shown);
    return writer_done(&shown);
}

static void elements_of_a_set_come_and_go_one_by_one(void **state)
{
    (void)state;
    struct wide_column tags[] = {column_of(WIDE_ELEMENT, "tags", "blue"),
                                 column_of(WIDE_ELEMENT, "tags", "red")};
    const struct message_wide_write both = {.columns = columns_of(tags, 2)};
    tags[0].is_removed = true;
    const struct message_wide_write less = {.columns = columns_of(tags, 1)};
    tags[1].stamp = 100;
    assert_bytes_equal(shown_after(both, less, 101), columns_of(tags + 1, 1));
}

static void a_removal_takes_all_up_to_its_stamp_but_what_comes_with_it(void **state)
{
    (void)state;
    struct wide_column columns[] = {column_of(WIDE_LAST, "new", "1"),
                                    column_of(WIDE_LAST, "old", "2")};
    const struct message_wide_write old = {.columns = columns_of(columns + 1, 1)};
    struct message_wide_write removal = {.removal = WIDE_REMOVES_ROW};
    assert_int_equal(shown_after(old, removal, 100).size, 0);
    removal.columns = columns_of(columns, 1);
    columns[0].stamp = 101;
    assert_bytes_equal(shown_after(old, removal, 101), columns_of(columns, 1));
}

static void a_condition_is_of_a_columns_value_or_of_its_absence(void **state)
{
    (void)state;
    struct wide_column columns[] = {column_of(WIDE_LAST, "city", "Rome"),
                                    column_of(WIDE_LAST, "city", "Oslo"),
                                    column_of(WIDE_LAST, "name", "Rome")};
    struct message_wide_change change = {.key = filler(1), .columns = columns_of(columns, 1)};
    const struct message_wide_write write = wide_change_write(&change);
    const struct slice row = wide_row_make(&write, 100, CLUSTER_FORMAT_MAX, &world.arena);
    for (size_t i = 0; i < COUNT_OF(columns); i++) {
        const struct slice condition = columns_of(columns + i, 1);
        assert_int_equal(wide_row_meets(row, 1, &(struct message_wide_change){.has = condition}),
                         i == 0);
        assert_int_equal(wide_row_meets(row, 1, &(struct message_wide_change){.lacks = condition}),
                         i == 2);
    }
    columns[0].expires_ms = 1;
    change.has = columns_of(columns, 1);
    assert_non_null(wide_change_problem(&change));
}

static void what_is_wrong_with_a_change_of_a_row_is_said(void **state)
{
    (void)state;
    const uint64_t longest_ms = UINT32_MAX * SECOND;
    const struct slice name = filler(1);
    static const char condition[] = "a condition may contain only a column's rule, name and value";
    const struct wide_column columns[] = {
        {.kind = WIDE_LAST, .name = name},
        {.kind = WIDE_LAST, .name = name, .expires_ms = longest_ms},
        {.kind = WIDE_LAST, .name = name, .expires_ms = longest_ms + 1},
        {.kind = WIDE_LAST, .name = name, .stamp = 1},
        {.kind = WIDE_LAST, .name = name, .is_removed = true},
        {.kind = WIDE_LAST, .name = slice_of_text("a\n")}};
    struct slice of[COUNT_OF(columns)];
    for (size_t i = 0; i < COUNT_OF(columns); i++) {
        of[i] = columns_of(&columns[i], 1);
    }
    struct {
        struct message_wide_change change;
        const char *problem;
    } cases[] = {
        {{.columns = of[1], .presence = WIDE_IS_ABSENT, .has = of[0], .lacks = of[0]}, ""},
        {{.columns = of[2]}, "a column must expire within 136 years, or never"},
        {{.columns = of[3]}, "a written column must not carry its own timestamp"},
        {{.columns = of[0], .has = of[3]}, "a written column must not carry its own timestamp"},
        {{.columns = of[5]}, "a column name must be text without control characters"},
        {{.columns = slice_of(of[0].data, of[0].size - 1)}, "the list of columns is malformed"},
        {{.has = of[0]}, "nothing to write: a row needs at least one column"},
        {{.columns = of[0], .presence = WIDE_IS_ABSENT + 1},
         "a condition must require the row to be either present or absent"},
        {{.columns = of[4], .has = of[4]}, condition},
        {{.columns = of[4], .lacks = of[1]}, condition}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        cases[i].change.key = name;
        const char *problem = wide_change_problem(&cases[i].change);
        assert_string_equal(problem == NULL ? "" : problem, cases[i].problem);
    }
    assert_null(wide_range_problem(filler(2), filler(0)));
    assert_string_equal(wide_range_problem(filler(2), filler(1)),
                        "the range of rows ends before it begins");
    for (size_t size = WIDE_NAME_MAX_BYTES; size <= WIDE_NAME_MAX_BYTES + 1; size++) {
        struct writer names = writer_of(arena_allocate(&world.arena, KIB), KIB);
        writer_sized(&names, filler(size));
        writer_sized(&names, name);
        assert_int_equal(wide_names_are_valid(writer_done(&names)), size == WIDE_NAME_MAX_BYTES);
    }
}

static void a_row_shows_the_columns_that_are_asked_for_while_they_last(void **state)
{
    (void)state;
    const uint64_t stamp = hlc_of_unix_ms(5000), life_ms = UINT32_MAX * SECOND;
    struct wide_column columns[] = {column_of(WIDE_LAST, "a", "b"), column_of(WIDE_LAST, "b", ""),
                                    column_of(WIDE_FIRST, "c", "\1"),
                                    column_of(WIDE_GREATEST, "d", "9")};
    columns[1].is_removed = true;
    columns[0].expires_ms = life_ms;
    const struct message_wide_write write = {.key = filler(1), .columns = columns_of(columns, 4)};
    const struct slice row = wide_row_make(&write, stamp, CLUSTER_FORMAT_MAX, &world.arena);
    assert_int_equal(wide_row_newest(row), stamp);
    assert_true(
        wide_row_meets(row, 0, &(struct message_wide_change){.lacks = columns_of(columns + 1, 1)}));
    columns[1] = columns[0];
    columns[1].expires_ms = 5000 + life_ms;
    columns[1].stamp = columns[2].stamp = stamp;
    const struct {
        uint64_t unix_ms;
        const char *names;
        size_t first, count;
    } cases[] = {{4999 + life_ms, "", 1, 3},
                 {5000 + life_ms, "", 2, 2},
                 {0, "\1c\1b\1a", 1, 2},
                 {0, "\1b", 0, 0}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct writer shown = writer_of(arena_allocate(&world.arena, KIB), KIB);
        wide_row_show(row, cases[i].unix_ms, slice_of_text(cases[i].names), &shown);
        assert_bytes_equal(writer_done(&shown),
                           columns_of(columns + cases[i].first, cases[i].count));
    }
}

static void who_shares_a_round_finds_the_register_as_those_before_have_left_it(void **state)
{
    (void)state;
    struct message removal = swapping(2, 3);
    removal.register_change.is_removal = true;
    removal.register_change.value.size = 0;
    const struct {
        struct message request;
        uint64_t revision;
        const char *value;
        bool was_changed;
    } cases[] = {{looking(), 0, "", false},       {swapping(0, 1), 1, "1", true},
                 {looking(), 1, "1", false},      {swapping(1, 1), 1, "1", true}, /* the same one */
                 {swapping(9, 9), 1, "1", false}, {swapping(1, 2), 2, "2", true},
                 {removal, 3, "", true},          {looking(), 3, "", false}};
    world_begin();
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        post(N1, cases[i].request);
    }
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message_register_state *found = &await(i + 1)->register_state;
        assert_int_equal(found->revision, cases[i].revision);
        assert_text(found->value, cases[i].value);
        assert_int_equal(found->is_set, found->value.size > 0);
        assert_int_equal(found->was_changed, cases[i].was_changed);
        assert_false(found->is_unsure);
    }
}

static void a_state_that_contradicts_itself_is_refused(void **state)
{
    (void)state;
    static const struct {
        uint8_t revision, flags, count;
        uint16_t rest;
        bool is_one;
    } cases[] = {{0, 0, 0, 0, true},
                 {0, 1, 0, 0, false},
                 {0, 0, 1, 8, false},
                 {1, 0, 1, 8, true},
                 {1, 0, 1, 9, false},
                 {1, 0, REGISTER_OPERATIONS_MAX, 8 * REGISTER_OPERATIONS_MAX, true},
                 {1, 1, REGISTER_OPERATIONS_MAX + 1, 8 * REGISTER_OPERATIONS_MAX + 8, false}};
    static uint8_t bytes[2 * KIB];
    struct register_state read;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        bytes[7] = cases[i].revision;
        bytes[8] = cases[i].flags;
        bytes[9] = cases[i].count;
        assert_int_equal(register_state_read(slice_of(bytes, 10u + cases[i].rest), &read),
                         cases[i].is_one);
    }
}

static void rounds_of_many_registers_at_once_are_each_their_own(void **state)
{
    (void)state;
    enum { COUNT = 100 };
    world_begin();
    for (unsigned i = 0; i < 2 * COUNT; i++) {
        struct message change = swapping(i / COUNT, i);
        change.register_change.id = id_of_name(ID_REGISTER, text_kept("%u", i % COUNT));
        post(N1, change);
    }
    for (unsigned i = 0; i < 2 * COUNT; i++) {
        assert_true(await(i + 1)->register_state.was_changed);
    }
}

static void a_value_is_told_to_who_has_taken_it_and_to_nobody_who_came_too_late(void **state)
{
    (void)state;
    world_begin();
    done(N1, swapping(0, 7));
    for (unsigned i = 0; i < 3; i++) {
        struct message take = swapping(1, i % 2);
        take.register_change.takes = true;
        take.register_change.value.size = 0;
        assert_text(told(N2, take)->register_state.value, i % 2 == 0 ? "7" : "");
    }
}

static void who_comes_with_a_revision_of_long_ago_is_told_that_nobody_knows(void **state)
{
    (void)state;
    world_begin();
    for (unsigned i = 0; i <= REGISTER_OPERATIONS_MAX; i++) {
        post(N1, swapping(i, i));
    }
    const struct message_register_state *found = &told(N1, swapping(0, 999))->register_state;
    assert_true(found->is_unsure && !found->was_changed);
}

static void a_roster_is_written_by_its_user_and_read_by_all_without_its_name(void **state)
{
    (void)state;
    const struct id ann = user("ann"), ben = user("ben");
    char name[64] = "mls roster ";
    id_to_text(&ann, name + strlen(name));
    struct message change = swapping(0, 1), read = looking();
    change.register_change.id = read.register_read.id = sharing_id(ID_REGISTER, TEXT(name));
    world_begin();
    stage_user(world.stage, &ann);
    assert_done(N1, change);
    stage_user(world.stage, &ben);
    assert_answered(ERR_FORBIDDEN, N1, change);
    assert_text(told(N1, read)->register_state.value, "1");
}

static struct message putting(const char *key)
{
    const struct wide_column column = column_of(WIDE_LAST, "n", key);
    return REQUEST(WIDE_WRITE,
                   .wide_write = {lock(), TEXT(key), .columns = columns_of(&column, 1)});
}

static void assert_keys(struct message_wide_read read, const char *keys)
{
    read.partition = lock();
    const struct message_wide_page *page =
        &told(N2, REQUEST(WIDE_READ, .wide_read = read))->wide_page;
    assert_int_equal(page->row_count, strlen(keys));
    for (uint32_t i = 0; i < page->row_count; i++) {
        assert_bytes_equal(page->rows[i].key, slice_of(keys + i, 1));
    }
}

static void covers_forbid(void)
{
    for (uint16_t node = N1; node <= N3; node++) {
        core_format_set(stage_core(world.stage, node), COVERS_SINCE - 1);
    }
}

static void range_clear(bool has_covers)
{
    world_begin();
    if (!has_covers) {
        covers_forbid();
    }
    for (char key[] = "a"; key[0] <= 'f'; key[0]++) {
        done(N1, putting(key));
    }
    stage_wait(world.stage, SECOND);
    struct message clear =
        REQUEST(WIDE_CLEAR, .wide_clear = {lock(), TEXT("b"), TEXT("f"),
                                           .stamp = hlc_of_unix_ms(stage_unix_ms(world.stage))});
    done(N1, putting("c"));
    world.page_rows = 3;
    const struct message_wide_page *page = &told_despite_trouble(N1, clear)->wide_page;
    assert_int_equal(page->more, !has_covers);
    if (page->more) {
        assert_text(page->next, "d");
        clear.wide_clear.from = page->next;
        assert_false(told(N1, clear)->wide_page.more);
    }
    world.page_rows = 0;
    assert_keys((struct message_wide_read){.backwards = true}, "fca");
    assert_keys((struct message_wide_read){.from = TEXT("d"), .to = TEXT("g"), .limit = 1}, "f");
    assert_keys((struct message_wide_read){.from = TEXT("d"), .to = TEXT("f"), .limit = 1}, "");
    assert_keys(
        (struct message_wide_read){
            .from = TEXT("d"), .to = TEXT("f"), .limit = 1, .backwards = true},
        "");
}

static void a_range_is_cleared(void)
{
    range_clear(false);
}

static void a_range_is_covered(void)
{
    range_clear(true);
}

static void a_clearing_spares_what_is_outside_its_range_or_later_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_range_is_cleared);
    trouble_sweep(a_range_is_covered);
}

static void what_is_no_change_in_the_register_of_a_row_holds_up_none(void **state)
{
    (void)state;
    const struct message_wide_write put = putting("a").wide_write;
    struct message junk = swapping(0, 1), read = looking();
    junk.register_change.id = read.register_read.id = sharing_row_id(&put.partition, put.key);
    world_begin();
    done(N1, junk);
    assert_true(
        told(N1, REQUEST(WIDE_CHANGE, .wide_change = {lock(), put.key, .columns = put.columns}))
            ->wide_page.was_changed);
    assert_false(told(N2, read)->register_state.is_set);
}

static void each_of_several_conditions_counts(void **state)
{
    (void)state;
    const struct wide_column has[] = {
        column_of(WIDE_LAST, "a", "1"), column_of(WIDE_LAST, "c", "2"),
        column_of(WIDE_FIRST, "a", "3"), column_of(WIDE_ELEMENT, "s", "x")};
    const struct wide_column lacks[] = {
        column_of(WIDE_LAST, "b", "1"), column_of(WIDE_LAST, "d", "2"),
        column_of(WIDE_GREATEST, "a", "3"), column_of(WIDE_ELEMENT, "s", "y")};
    const struct slice row =
        wide_row_make(&(struct message_wide_write){.key = filler(1), .columns = columns_of(has, 4)},
                      100, CLUSTER_FORMAT_MAX, &world.arena);
    for (unsigned lacking = 0; lacking < 16; lacking++) {
        struct wide_column mixed[4];
        for (unsigned i = 0; i < 4; i++) {
            mixed[i] = (lacking >> i & 1) != 0 ? lacks[i] : has[i];
        }
        assert_int_equal(
            wide_row_meets(row, 1, &(struct message_wide_change){.has = columns_of(mixed, 4)}),
            lacking == 0);
        assert_int_equal(
            wide_row_meets(row, 1, &(struct message_wide_change){.lacks = columns_of(mixed, 4)}),
            lacking == 15);
    }
}

/* That he is one is read first. */
static void a_member_clears_and_reads_the_range_of_his_groups_rows_that_he_names(void **state)
{
    (void)state;
    const struct id club = conversation("club"), ann = user("ann");
    uint8_t bytes[sizeof "mls changes" + ID_BYTES] = "mls changes";
    memcpy(bytes + sizeof "mls changes", club.bytes, ID_BYTES);
    const struct slice name = slice_of(bytes, sizeof bytes);
    const struct id shared = sharing_id(ID_WIDE, name);
    world_begin();
    done(N1, creating("club", "", "ann"));
    stage_user(world.stage, &ann);
    for (char key[] = "a"; key[0] <= 'e'; key[0]++) {
        done(N1,
             REQUEST(WIDE_WRITE, .wide_write = {shared, TEXT(key), putting(key).wide_write.columns,
                                                .name = name}));
    }
    done(N1, REQUEST(WIDE_CLEAR,
                     .wide_clear = {shared, TEXT("c"), TEXT("d"),
                                    hlc_of_unix_ms(stage_unix_ms(world.stage) + 1), .name = name}));
    const struct message_wide_page *page =
        &told(N1, REQUEST(WIDE_READ, .wide_read = {shared, TEXT("b"), TEXT("e"),
                                                   .names = TEXT("\1n"), .name = name}))
             ->wide_page;
    assert_int_equal(page->row_count, 2);
    assert_text(page->rows[0].key, "b");
    assert_text(page->rows[1].key, "d");
}

static void of_those_who_want_a_row_at_once_one_gets_it_and_the_others_are_shown_it(void **state)
{
    (void)state;
    const struct message_wide_write put = putting("a").wide_write;
    unsigned winners = 0;
    world_begin();
    for (uint16_t node = N1; node <= N3; node++) {
        post(node, REQUEST(WIDE_CHANGE, .wide_change = {lock(), put.key, put.columns,
                                                        .presence = WIDE_IS_ABSENT}));
    }
    for (uint64_t asked = 1; asked <= STAGE_NODES; asked++) {
        const struct message_wide_page *page = &await(asked)->wide_page;
        assert_int_equal(page->row_count, 1);
        assert_bytes_equal(page->rows->columns, answer_to(1)->wide_page.rows->columns);
        winners += page->was_changed;
    }
    assert_int_equal(winners, 1);
}

static void a_column_that_is_over_by_a_clock_that_was_heard_is_neither_cleared_nor_in_the_way(
    void **state)
{
    (void)state;
    struct wide_column lease = column_of(WIDE_LAST, "owner", "ann");
    lease.expires_ms = SECOND / 2;
    const struct message take =
        REQUEST(WIDE_CHANGE, .wide_change = {lock(), filler(1), columns_of(&lease, 1),
                                             .presence = WIDE_IS_ABSENT});
    world_begin();
    covers_forbid();
    done(N1, take);
    world.clock = hlc_of_unix_ms(stage_unix_ms(world.stage) + SECOND / 2);
    counts_reset();
    done(N1, REQUEST(WIDE_CLEAR, .wide_clear = {lock(), .stamp = world.clock}));
    assert_int_equal(world.sent[MESSAGE_WRITE], 0);
    assert_true(told(N1, take)->wide_page.was_changed);
}

/* Its proposal is outbid, and the next read finds another's change done; then no row can be read.
 */
static bool outdoes_and_fails(uint16_t node, struct effect *effect)
{
    const unsigned step = (world.sent[MESSAGE_BALLOT] + 1) / 2;
    if (request_in(effect, MESSAGE_READ) != NULL && step > 4) {
        return peer_says(node, effect, REQUEST(ROWS, .rows.error = ERR_IO));
    }
    if (request_in(effect, MESSAGE_BALLOT) == NULL || step < 3 || step > 4) {
        return true;
    }
    const struct register_state later = {.revision = 2, .operation_count = 2};
    return step == 3 ? outbids(node, effect) : peer_says(node, effect, settled_vote(&later));
}

static void a_change_of_a_row_whose_proposal_has_lost_for_good_fails_for_sure(void **state)
{
    (void)state;
    world_begin();
    world.meddle = outdoes_and_fails;
    const struct message_status *refusal =
        &ask(N1,
             REQUEST(WIDE_CHANGE, .wide_change = {lock(), filler(1), .removal = WIDE_REMOVES_ROW}))
             ->status;
    assert_true(refusal->error == ERR_IO && !refusal->outcome_unknown);
}

int test_coordinator_rows(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(of_many_who_want_a_register_through_any_node_one_gets_it),
        WORLD_TEST(who_comes_during_a_round_is_served_by_the_next_up_to_a_limit),
        WORLD_TEST(a_ballot_goes_above_one_of_a_clock_that_was_far_ahead),
        WORLD_TEST(who_is_outbid_pauses_ever_longer_and_gives_up_in_time),
        WORLD_TEST(a_register_that_cannot_be_changed_says_why),
        WORLD_TEST(who_was_outbid_before_does_not_take_a_refusal_for_that),
        WORLD_TEST(a_change_of_which_nobody_can_tell_any_more_has_an_unknown_outcome),
        WORLD_TEST(a_register_changes_once_whatever_goes_wrong),
        WORLD_TEST(a_register_knows_its_newest_changes_again_and_is_unsure_of_older_ones),
        WORLD_TEST(a_state_that_no_register_can_have_is_refused),
        WORLD_TEST(a_write_of_a_row_is_taken_up_to_its_limits),
        WORLD_TEST(a_read_of_rows_is_taken_up_to_its_limits),
        WORLD_TEST(elements_of_a_set_come_and_go_one_by_one),
        WORLD_TEST(a_removal_takes_all_up_to_its_stamp_but_what_comes_with_it),
        WORLD_TEST(a_condition_is_of_a_columns_value_or_of_its_absence),
        WORLD_TEST(what_is_wrong_with_a_change_of_a_row_is_said),
        WORLD_TEST(a_row_shows_the_columns_that_are_asked_for_while_they_last),
        WORLD_TEST(who_shares_a_round_finds_the_register_as_those_before_have_left_it),
        WORLD_TEST(a_state_that_contradicts_itself_is_refused),
        WORLD_TEST(rounds_of_many_registers_at_once_are_each_their_own),
        WORLD_TEST(a_value_is_told_to_who_has_taken_it_and_to_nobody_who_came_too_late),
        WORLD_TEST(who_comes_with_a_revision_of_long_ago_is_told_that_nobody_knows),
        WORLD_TEST(a_roster_is_written_by_its_user_and_read_by_all_without_its_name),
        WORLD_TEST(a_clearing_spares_what_is_outside_its_range_or_later_whatever_goes_wrong),
        WORLD_TEST(what_is_no_change_in_the_register_of_a_row_holds_up_none),
        WORLD_TEST(each_of_several_conditions_counts),
        WORLD_TEST(a_member_clears_and_reads_the_range_of_his_groups_rows_that_he_names),
        WORLD_TEST(of_those_who_want_a_row_at_once_one_gets_it_and_the_others_are_shown_it),
        WORLD_TEST(
            a_column_that_is_over_by_a_clock_that_was_heard_is_neither_cleared_nor_in_the_way),
        WORLD_TEST(a_change_of_a_row_whose_proposal_has_lost_for_good_fails_for_sure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
