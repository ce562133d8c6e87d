/* Of test_secure: a device that others get in the way of waits, tries again and gives up, each for
 * as long as it says; and its next task begins afresh. */
#include "secure_trio.h"

static void trio_talks(void)
{
    member_set("carl", true);
    assert_string_equal(hear(bob, say(ann, "first")), "first");
}

static void announce(uint64_t epoch)
{
    register_set(epoch_register(epoch), ANNOUNCEMENT, strlen(ANNOUNCEMENT));
}

/* ---- giving up ---- */

/* Somebody else is quicker at every register of this kind. Returns how often it has tried. */
static unsigned always_loses(struct device *device, const struct doing *doing, const char *kind)
{
    unsigned tries = 0;
    while (!doing->is_done) {
        if (changes(device, kind)) {
            assert_true(++tries < 10 * RACES_MAX);
            world_pretend(device, (struct answer){.value = &(struct columba_cas_value){0}});
        } else {
            assert_true(world_step(device));
        }
    }
    assert_int_equal(doing->code, COLUMBA_ERROR_OVERLOADED);
    return tries;
}

static void who_loses_every_race_gives_up_and_can_try_again(void **state)
{
    (void)state;
    static const char *const kinds[] = {"mls claims ", "mls epoch ", "mls epoch "};
    struct doing doing;
    say(ann, "first");
    for (size_t i = 0; i < 3; i++) {
        change_begin(ann, &doing, members_add, "carl");
        assert_int_equal(always_loses(ann, &doing, kinds[i]), RACES_MAX + 1);
    }
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_string_equal(hear(carl, say(ann, "at last")), "at last");
}

static void who_never_gets_at_the_roster_gives_up(void **state)
{
    (void)state;
    struct doing doing;
    change_begin(ann, &doing, people_reset, "");
    assert_int_equal(always_loses(ann, &doing, "mls roster "), RACES_MAX + 1);
}

static void rows_vanish(const char *table)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (strncmp(entries[i].key, table, strlen(table)) == 0) {
            entries[i].key[0] = '\0';
        }
    }
}

static void who_never_gets_back_in_gives_up(void **state)
{
    (void)state;
    struct doing doing = say_begin(bob, "here I am");
    say(ann, "first");
    rows_vanish("mls welcomes");
    doing_begin(bob, &doing, message_send);
    assert_int_equal(always_loses(bob, &doing, "mls epoch "), RACES_MAX + 1);
    world_asked[ASK_REGISTER] =
        0; /* the rows of all those commits stay, and cost next to nothing */
    const size_t sent = say(bob, "at last");
    assert_in_range(world_asked[ASK_REGISTER], 1, 20);
    assert_string_equal(hear(ann, sent), "at last");
}

static void nodes_that_are_busy_for_ever_are_not_asked_for_ever(void **state)
{
    (void)state;
    struct doing doing;
    unsigned tries = 0, all_ms = 0;
    for (change_begin(ann, &doing, members_add, "carl"); !doing.is_done; tries++) {
        assert_int_equal(ann->ask.type, ASK_ADD);
        assert_true(tries <= RACES_MAX && ann->ask.after_ms < (tries == 0 ? 1 : 500));
        all_ms += ann->ask.after_ms;
        world_refuse(ann, ERR_STALE_MEMBERS);
    }
    assert_true(all_ms > 100 * RACES_MAX); /* 250 each, by chance */
    assert_int_equal(tries, RACES_MAX + 1);
    assert_int_equal(doing.code, COLUMBA_ERROR_STALE_MEMBERS);
    change_begin(ann, &doing, members_add, "carl");
    world_refuse(ann, ERR_FORBIDDEN);
    assert_int_equal(doing.code, COLUMBA_ERROR_FORBIDDEN);
}

static void nodes_that_keep_losing_a_commit_are_given_up_on(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "second");
    unsigned given = 0;
    say(ann, "first");
    ann->connections++;
    for (doing_begin(ann, &doing, message_send); !doing.is_done; ann->connections++) {
        given += changes(ann, "mls epoch");
        assert_true(given <= RACES_MAX);
        rows_vanish("register mls epoch");
        assert_true(world_step(ann));
    }
    assert_int_equal(doing.code, COLUMBA_ERROR_OVERLOADED);
    assert_int_equal(given, RACES_MAX);
}

/* ---- turns ---- */

/* What it writes into epochs' registers until it is done: Announcements and Commits, in small
 * letters where it has lost. */
static const char *offers(struct device *device, const struct doing *doing)
{
    static char text[20];
    size_t size = 0;
    while (!doing->is_done) {
        if (changes(device, "mls epoch")) {
            const struct columba_cas_change *cas = &device->ask.of.cas;
            const bool wins = register_of(cas->name, true)->revision == cas->revision;
            assert_true(size + 1 < sizeof(text));
            text[size++] = (cas->value_bytes == strlen(ANNOUNCEMENT) ? "aA" : "cC")[wins];
        }
        assert_true(world_step(device));
    }
    assert_string_equal(doing->said, "");
    text[size] = '\0';
    return text;
}

/* Bob adds dave while the member is no more: ann has to commit twice. */
static void who_has_lost_announces_each_commit_of_that_task_and_no_later_one(void **state)
{
    (void)state;
    struct device *dave = published("dave", "phone");
    struct doing doing = say_begin(ann, "second");
    trio_talks();
    member_set("carl", false);
    doing_begin(ann, &doing, message_send);
    go_to_the_register(ann);
    assert_string_equal(change(bob, members_add, "dave"), "");
    member_set("dave", false);
    assert_string_equal(offers(ann, &doing), "cACAC");
    assert_int_equal(mls_group_member_count(ann->group->mls), 2);
    change_begin(ann, &doing, members_add, "carl");
    assert_string_equal(offers(ann, &doing), "C");
    device_close(dave);
}

/* Another one takes the announcement over after so many looks; 0: nobody does. */
static unsigned waited_ms(task_step step, unsigned looks)
{
    struct doing doing;
    unsigned all_ms = 0;
    const uint64_t epoch = mls_group_epoch(ann->group->mls);
    announce(epoch);
    for (change_begin(ann, &doing, step, "carl"); !changes(ann, "mls epoch");) {
        all_ms += ann->ask.after_ms;
        assert_true(all_ms < 60000);
        if (ann->ask.after_ms > 0 && --looks == 0) {
            announce(epoch);
        }
        assert_true(world_step(ann));
    }
    assert_string_equal(offers(ann, &doing), "C");
    return all_ms;
}

static void each_announcement_is_waited_for_three_seconds(void **state)
{
    (void)state;
    trio_talks();
    assert_int_equal(waited_ms(members_remove, 0), 3000);
    assert_int_equal(waited_ms(members_add, 0), 3000);
    assert_in_range(waited_ms(members_remove, 5), 3001, 4000);
}

/* Ann loses to an announcement that is withdrawn. Returns her looks at the members' version. */
static unsigned looks_until_quiet(task_step step, bool is_restless)
{
    struct doing doing;
    const uint64_t version = members_version;
    change_begin(ann, &doing, step, "carl");
    go_to_the_register(ann);
    members_version = version; /* an earlier task's look is none of this one's */
    world_pretend(ann, (struct answer){.value = &(struct columba_cas_value){0}});
    world_asked[ASK_CONVERSATION] = 0;
    while (!doing.is_done) {
        assert_true(ann->ask.type != ASK_CONVERSATION ||
                    ann->ask.after_ms == (world_asked[ASK_CONVERSATION] > 0 ? 100 : 0));
        assert_true(world_asked[ASK_CONVERSATION] < 100 && world_step(ann));
        members_version += is_restless;
    }
    assert_string_equal(doing.said, "");
    assert_int_equal(mls_group_member_count(ann->group->mls), step == members_add ? 3 : 2);
    return world_asked[ASK_CONVERSATION];
}

static void a_commit_for_many_waits_until_the_members_are_quiet_but_not_for_ever(void **state)
{
    (void)state;
    trio_talks();
    assert_int_equal(looks_until_quiet(members_remove, true), 12);
    assert_int_equal(looks_until_quiet(members_add, true), 12);
    assert_int_equal(looks_until_quiet(members_remove, false), 2);
    has_more_members = true; /* it does what it came for */
    assert_int_equal(looks_until_quiet(members_add, false), 2);
}

static void what_a_failed_task_wanted_is_not_done_by_the_next(void **state)
{
    (void)state;
    struct doing doing;
    say(ann, "first");
    change_begin(ann, &doing, members_add, "carl");
    go_to_the_register(ann);
    world_refuse(ann, ERR_TIMEOUT);
    member_set("carl", false);
    assert_string_equal(change(ann, members_remove, "bob"), "");
    assert_int_equal(mls_group_member_count(ann->group->mls), 1);
}

static void a_turn_ends_with_its_task(void **state)
{
    (void)state;
    struct doing doing;
    trio_talks();
    announce(1);
    change_begin(ann, &doing, members_remove, "carl");
    go_to_the_register(ann);
    world_refuse(ann, ERR_TIMEOUT);
    assert_int_equal(waited_ms(members_remove, 0), 3000);
}

/* ---- outsiders ---- */

static void who_is_put_out_during_a_race_is_told_to_try_again(void **state)
{
    (void)state;
    struct doing doing;
    trio_talks();
    change_begin(ann, &doing, members_remove, "carl");
    go_to_the_register(ann);
    assert_string_equal(change(bob, members_remove, "ann"), "");
    doing_end(ann, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_STALE_MEMBERS);
}

static void who_is_not_in_the_group_that_won_can_do_nothing_there(void **state)
{
    (void)state;
    struct doing doing = say_begin(carl, "mine");
    doing_begin(carl, &doing, message_send);
    go_to_the_register(carl);
    say(ann, "first");
    doing_end(carl, &doing);
    assert_string_equal(doing.said, NOT_IN_TEXT);
    assert_string_equal(change(carl, members_remove, "bob"), NOT_IN_TEXT);
    assert_string_equal(change(carl, group_look, ""), NOT_IN_TEXT);
    assert_string_equal(refusals_of(carl), "00000000");
}

static void a_user_who_is_no_member_any_more_is_done_with_the_group(void **state)
{
    (void)state;
    struct doing doing;
    trio_talks();
    change_begin(ann, &doing, members_remove, "ann");
    world_step(ann);
    world_refuse(ann, ERR_NOT_A_MEMBER);
    assert_true(doing.is_done && doing.code == COLUMBA_ERROR_OK);
    change_begin(ann, &doing, members_update, "");
    world_refuse(ann, ERR_NOT_A_MEMBER);
    assert_true(doing.is_done && doing.code == COLUMBA_ERROR_OK && doing.task.has_more);
    ann->updated = 0;
    assert_false(person_do(ann, members_update, "", NULL).task.has_more);
    doing = (struct doing){.task = {.message = sents[0].id,
                                    .from = "ann",
                                    .body = slice_of(sents[0].body, sents[0].size)}};
    doing_begin(carl, &doing, message_read);
    world_refuse(carl, ERR_NOT_A_MEMBER);
    assert_string_equal(doing.said, "");
    assert_non_null(strstr(doing.text, "no longer a member"));
}

static void a_group_that_has_put_a_device_out_is_not_brought_up_to_its_roster(void **state)
{
    (void)state;
    trio_talks();
    assert_string_equal(change(ann, members_remove, "bob"), "");
    assert_int_equal(hear(bob, say(ann, "without bob"))[0], '[');
    update(bob);
    bob->updated = 0;
    assert_false(person_do(bob, members_update, "", NULL).task.has_more);
}

/* Also after it has read, and after a restart. */
static void a_device_follows_no_further_than_it_keeps_keys_for_what_is_unread(void **state)
{
    (void)state;
    trio_talks();
    for (unsigned i = 1; i <= MLS_PAST_EPOCHS_MAX + 1; i++) {
        assert_string_equal(change(ann, i % 2 ? members_remove : members_add, "carl"), "");
        assert_string_equal(person_do(bob, group_look, "", NULL).said,
                            i < MLS_PAST_EPOCHS_MAX ? "" : READ_FIRST_TEXT);
    }
    assert_int_equal(mls_group_epoch(bob->group->mls), 1 + MLS_PAST_EPOCHS_MAX);
    assert_string_equal(person_do(bob, members_update, "", NULL).said, READ_FIRST_TEXT);
    device_close(bob);
    bob = device_of("bob", "phone");
    assert_string_equal(change(bob, group_look, ""), "");
}

/* ---- ways in ---- */

static struct entry *first_change(void)
{
    size_t i = 0;
    while (strncmp(entries[i].key, "mls changes", 11) != 0) {
        i++;
    }
    return &entries[i];
}

static void change_put(uint64_t epoch, const char *column)
{
    uint8_t key[CHANGE_KEY_BYTES];
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct entry *commit = epoch_register(epoch);
    change_key(epoch, slice_of(commit->value, commit->size), key);
    row_put(&(struct columba_row_write){.table = "mls changes",
                                        .partition = garden.bytes,
                                        .partition_bytes = ID_BYTES,
                                        .row = key,
                                        .row_bytes = sizeof(key),
                                        .columns = &(struct columba_row_column){.name = column},
                                        .column_count = 1});
}

static void a_way_in_that_has_run_out_is_nobodys_fault(void **state)
{
    (void)state;
    struct doing doing = say_begin(bob, "here I am");
    say(ann, "first");
    change_put(0, "welcome");
    change_put(0, "info");
    doing_begin(bob, &doing, message_send);
    doing_end(bob, &doing);
    assert_string_equal(doing.said, NOT_IN_TEXT);
    assert_string_equal(refusals_of(bob), "00000000");
}

static void a_device_comes_back_past_lost_commits_and_rubbish(void **state)
{
    (void)state;
    say(ann, "first");
    rows_vanish("mls welcomes");
    change_put(5, "by");
    register_set(epoch_register(1), "?", 1);
    assert_string_equal(hear(ann, say(bob, "here I am")), "here I am");
}

static void a_welcome_is_found_on_a_later_page_and_uses_its_package_up(void **state)
{
    (void)state;
    const struct columba_row_page first = {.next = "more", .next_bytes = 4};
    struct doing doing;
    say(ann, "first");
    const struct slice welcome =
        slice_of(first_change()->columns[2].value, first_change()->columns[2].size);
    struct mls_key_package *package = file_package(bob, welcome);
    assert_false(mls_key_package_is_last_resort(package));
    mls_key_package_destroy(package);
    change_begin(bob, &doing, group_look, "");
    assert_memory_equal(bob->ask.of.range.from, doing.task.conversation_id.bytes, ID_BYTES);
    world_pretend(bob, (struct answer){.rows = &first});
    assert_false(doing.is_done);
    assert_memory_equal(bob->ask.of.range.cursor, "more", 4);
    doing_end(bob, &doing);
    assert_string_equal(doing.said, "");
    assert_null(file_package(bob, welcome));
}

/* Each page names bob so often. */
static enum columba_error_code sends_to_pages(unsigned pages, size_t rows)
{
    static struct columba_member bobs[GROUP_DEVICES_MAX];
    struct doing doing = say_begin(ann, "hello");
    for (size_t i = 0; i < rows; i++) {
        bobs[i].name = i == 0 ? "ann" : "bob";
    }
    members_version++;
    for (doing_begin(ann, &doing, message_send); !doing.is_done;) {
        if (ann->ask.type == ASK_MEMBERS && pages > 0) {
            const struct columba_id *after = ann->ask.of.members.after;
            assert_true(after == NULL || after->bytes[0] == pages + 1);
            bobs[rows - 1].user.bytes[0] = (uint8_t)pages;
            const struct columba_member_page page = {
                .members = bobs, .count = rows, .more = --pages > 0};
            world_pretend(ann, (struct answer){.members = &page});
        } else {
            assert_true(world_step(ann));
        }
    }
    return doing.code;
}

static void members_come_in_pages_up_to_as_many_as_a_group_has_devices(void **state)
{
    (void)state;
    assert_int_equal(sends_to_pages(2, GROUP_DEVICES_MAX / 2 + 1), COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(sends_to_pages(2, GROUP_DEVICES_MAX / 2), COLUMBA_ERROR_OK);
    assert_int_equal(sends_to_pages(32, 2), COLUMBA_ERROR_OK);
    assert_int_equal(sends_to_pages(32, 2), COLUMBA_ERROR_OK);
    assert_int_equal(sends_to_pages(33, 2), COLUMBA_ERROR_TOO_LARGE);
    assert_int_equal(sends_to_pages(2, GROUP_DEVICES_MAX / 2 + 1), COLUMBA_ERROR_TOO_LARGE);
}

/* ---- alerts ---- */

static bool names_user(const struct entry *entry, const char *user)
{
    const struct id id = id_of_name(ID_USER, slice_of_text(user));
    const struct slice users =
        alert_users(&(struct columba_cas_value){.value = entry->value, .value_bytes = entry->size});
    return users.size > 0 && memmem(users.data, users.size, id.bytes, ID_BYTES) != NULL;
}

static void an_alert_goes_to_the_open_epoch_and_keeps_the_others_users(void **state)
{
    (void)state;
    trio_talks();
    assert_string_equal(change(ann, members_remove, "carl"), "");
    announce(2);
    assert_string_equal(change(ann, alerts_write, ""), "");
    assert_string_equal(change(bob, alerts_write, ""), "");
    assert_true(names_user(epoch_register(2), "ann") && names_user(epoch_register(2), "bob"));
    assert_null(epoch_register(3)->value);
}

/* Conversation N has had its last commit in epoch N; 2 was left, 3 is closed to the user, and the
 * others are clogged. */
static void alerts_go_to_all_pages_of_the_inbox_whatever_one_conversation_does(void **state)
{
    (void)state;
    const struct columba_inbox_entry all[] = {{.conversation = {{0}}},
                                              {.conversation = {{2}}, .has_left = true},
                                              {.conversation = {{3}}},
                                              {.conversation = {{4}}}};
    const struct columba_inbox_page pages[] = {
        {.entries = all, .count = 2, .more = true, .next = {{7}}},
        {.entries = all + 1, .count = 1, .more = true},
        {.more = true},
        {.entries = all + 2, .count = 2}};
    const struct columba_cas_value rubbish = {.revision = 1, .value = "?", .value_bytes = 1};
    unsigned tries[5] = {0};
    uint8_t key[CHANGE_KEY_BYTES] = {0};
    const struct columba_row row = {.row = key, .row_bytes = sizeof(key)};
    struct doing doing;
    change_begin(ann, &doing, alerts_write, "");
    world_pretend(ann, (struct answer){.inbox = &pages[0]});
    assert_int_equal(ann->ask.type, ASK_INBOX);
    assert_int_equal(ann->ask.of.inbox.cursor->bytes[0], 7);
    for (size_t i = 1; i < 4; i++) {
        assert_int_equal(ann->ask.type, ASK_INBOX);
        world_pretend(ann, (struct answer){.inbox = &pages[i]});
    }
    while (ann->ask.type == ASK_SCAN) {
        const uint8_t number = key[7] = *(const uint8_t *)ann->ask.of.range.partition;
        assert_true(ann->ask.renews_time && ann->ask.of.range.backwards);
        if (number == 3) {
            world_refuse(ann, ERR_NOT_A_MEMBER);
            continue;
        }
        world_pretend(
            ann, (struct answer){.rows = &(struct columba_row_page){.rows = &row, .row_count = 1}});
        for (; changes(ann, "mls epoch"); tries[number]++) {
            assert_int_equal(atoi(strrchr(ann->ask.of.cas.name, ' ')),
                             (number > 0 ? number : 1u) + tries[number]);
            assert_true(tries[number] <= RACES_MAX);
            world_pretend(ann, (struct answer){.value = &rubbish});
        }
    }
    assert_true(doing.is_done && doing.code == COLUMBA_ERROR_OK);
    assert_memory_equal(tries, ((unsigned[]){RACES_MAX + 1, 0, 0, 0, RACES_MAX + 1}),
                        sizeof(tries));
}

/* ---- newcomers ---- */

/* Abe has a device, and no package that is any good. */
static void abe_comes(void)
{
    const size_t before = entry_count;
    device_close(published("abe", "phone"));
    for (size_t i = before; i < entry_count; i++) {
        const bool is_row = strncmp(entries[i].key, "mls devices", 11) == 0;
        for (size_t j = is_row;
             (is_row || entries[i].column_count > 2) && j < entries[i].column_count; j++) {
            entries[i].columns[j].size = 0;
        }
    }
    member_set("abe", true);
}

static void only_those_who_are_added_get_a_welcome(void **state)
{
    (void)state;
    abe_comes();
    unsigned welcomes = 0;
    struct doing doing = say_begin(ann, "first");
    for (doing_begin(ann, &doing, message_send); !doing.is_done; world_step(ann)) {
        welcomes +=
            ann->ask.type == ASK_PUT && strcmp(ann->ask.of.write.table, "mls welcomes") == 0;
    }
    assert_int_equal(welcomes, 1);
    assert_string_equal(hear(bob, 0), "first");
    const size_t before = entry_count;
    assert_string_equal(change(ann, members_remove, "bob"), "");
    assert_string_equal(entries[before].columns[1].name, "info");
    assert_int_equal(entries[before].column_count, 2);
}

static void who_is_overtaken_with_all_that_can_be_done_commits_nothing(void **state)
{
    (void)state;
    struct doing doing = {.names = {"abe", "carl"}, .task = {.member_count = 2}};
    abe_comes();
    hear(bob, say(ann, "first"));
    doing.task.members = doing.names;
    doing_begin(ann, &doing, members_add);
    go_to_the_register(ann);
    assert_string_equal(change(bob, members_add, "carl"), "");
    announce(2);
    while (!doing.is_done) {
        assert_int_equal(ann->ask.after_ms, 0);
        assert_true(world_step(ann));
    }
    assert_string_equal(doing.said, "");
}

static void who_finds_no_change_that_counts_is_not_in(void **state)
{
    (void)state;
    struct doing doing = say_begin(carl, "let me in");
    say(ann, "first");
    for (doing_begin(carl, &doing, message_send); !doing.is_done;) {
        if (carl->ask.type == ASK_SCAN) {
            world_pretend(carl, (struct answer){.rows = &(struct columba_row_page){0}});
        } else {
            assert_true(world_step(carl));
        }
    }
    assert_string_equal(doing.said, NOT_IN_TEXT);
}

/* Of those that it has taken from another, too. */
static void all_commits_that_the_nodes_have_lost_are_given_back(void **state)
{
    (void)state;
    trio_talks();
    assert_string_equal(change(ann, members_remove, "carl"), "");
    device_close(published("dave", "phone"));
    assert_string_equal(change(ann, members_add, "dave"), "");
    hear(bob, say(ann, "second"));
    epoch_register(1)->key[0] = epoch_register(2)->key[0] = '\0';
    announce(1);
    bob->connections++;
    assert_string_equal(hear(ann, say(bob, "third")), "third");
    assert_true(epoch_register(2)->size > 0 && mls_group_epoch(bob->group->mls) == 3);
}

static unsigned rosters_asked(struct device *device)
{
    unsigned count = 0;
    struct doing doing = say_begin(device, "hello");
    for (doing_begin(device, &doing, message_send); !doing.is_done; world_step(device)) {
        count += device->ask.type == ASK_REGISTER && strstr(device->ask.of.name, "roster") != NULL;
    }
    return count;
}

static uint64_t one_moment_s(void *context)
{
    static uint64_t moment_s;
    (void)context;
    return moment_s = moment_s > 0 ? moment_s : (uint64_t)time(NULL) + 60;
}

static void of_rosters_that_are_fresh_only_the_one_of_an_alert_is_asked_for(void **state)
{
    (void)state;
    ann->environment.now_s = one_moment_s;
    trio_talks();
    members_version++;
    assert_int_equal(rosters_asked(ann), 0);
    assert_string_equal(change(bob, alerts_write, ""), "");
    assert_int_equal(rosters_asked(ann), 1);
}

static void a_claim_that_fails_is_no_reason_to_use_the_last_resort(void **state)
{
    (void)state;
    struct doing doing;
    for (change_begin(ann, &doing, members_add, "carl"); !changes(ann, "mls claims");) {
        assert_true(world_step(ann));
    }
    world_refuse(ann, ERR_TIMEOUT);
    assert_int_equal(doing.code, COLUMBA_ERROR_TIMEOUT);
}

static void commit_is_lost(uint64_t epoch)
{
    epoch_register(epoch)->key[0] = '\0';
    bob->connections = ++ann->connections;
}

static void two_who_give_the_same_commit_back_both_stay_in(void **state)
{
    (void)state;
    struct doing doing = say_begin(bob, "third");
    trio_talks();
    assert_string_equal(change(ann, members_remove, "carl"), "");
    hear(bob, say(ann, "second"));
    commit_is_lost(1);
    doing_begin(bob, &doing, message_send);
    go_to_the_register(bob);
    say(ann, "quicker");
    assert_string_equal(offers(bob, &doing), "c");
}

static void who_was_let_in_again_stays_and_each_setback_has_its_mark(void **state)
{
    (void)state;
    uint8_t marks[2][ID_BYTES];
    trio_talks();
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(change(ann, members_add, "carl"), "");
    say(bob, "carl is back");
    say(bob, "and stays");
    for (unsigned turn = 0; turn < 2; turn++) {
        commit_is_lost(2);
        assert_string_equal(hear(carl, say(bob, "still")), "still");
        memcpy(marks[turn], newest_row("mls setbacks")->columns[0].value, ID_BYTES);
    }
    assert_differ_throughout(marks[0], marks[1], ID_BYTES);
}

/* Its welcome is written just behind its first look. */
static void who_is_let_in_just_now_takes_the_welcome_and_reads_what_was_sent_since(void **state)
{
    (void)state;
    struct doing doing = say_begin(bob, "second");
    const size_t first = say(ann, "first");
    doing_begin(bob, &doing, message_send);
    world_pretend(bob, (struct answer){.rows = &(struct columba_row_page){0}});
    assert_string_equal(offers(bob, &doing), "");
    assert_string_equal(hear(bob, first), "first");
}

/* Bob has not seen Ann's, and his own wins while she gives hers back. */
static void who_is_too_late_to_give_a_commit_back_joins_the_others(void **state)
{
    (void)state;
    struct doing doing = say_begin(ann, "third");
    trio_talks();
    assert_string_equal(change(ann, members_remove, "carl"), "");
    commit_is_lost(1);
    doing_begin(ann, &doing, message_send);
    go_to_the_register(ann);
    say(bob, "second");
    assert_string_equal(offers(ann, &doing), "cC");
    assert_string_equal(hear(bob, sent_count - 1), "third");
}

/* Bob finds no way back, however often he looks. */
static void who_stays_astray_alarms_the_others_once(void **state)
{
    (void)state;
    uint8_t mark[ID_BYTES];
    trio_talks();
    assert_string_equal(change(bob, members_remove, "carl"), "");
    commit_is_lost(1);
    member_set("carl", true);
    assert_string_equal(change(ann, members_remove, "bob"), "");
    assert_string_equal(say_try(bob).said, NOT_IN_TEXT);
    memcpy(mark, newest_row("mls setbacks")->columns[0].value, ID_BYTES);
    assert_string_equal(say_try(bob).said, NOT_IN_TEXT);
    assert_memory_equal(newest_row("mls setbacks")->columns[0].value, mark, ID_BYTES);
}

static void who_was_removed_by_a_commit_that_is_lost_waits_for_the_others(void **state)
{
    (void)state;
    trio_talks();
    assert_string_equal(change(ann, members_remove, "bob"), "");
    hear(bob, say(ann, "without bob"));
    commit_is_lost(1);
    assert_string_equal(say_try(bob).said, NOT_IN_TEXT);
    assert_null(epoch_register(1)->value);
}

/* Her program has ended before she heard that her commit had won, or before she had offered it. */
static void a_commit_that_was_left_staged_is_taken_or_given_up(void **state)
{
    (void)state;
    struct doing doing;
    trio_talks();
    for (unsigned has_won = 0; has_won < 2; has_won++) {
        change_begin(ann, &doing, members_remove, "carl");
        go_to_the_register(ann);
        if (has_won) {
            world_do(ann);
        }
        world_refuse(ann, ERR_TIMEOUT);
        member_set("carl", !has_won);
        assert_string_equal(hear(bob, say(ann, "goes on")), "goes on");
        assert_false(mls_group_has_staged(ann->group->mls, MLS_STAGED_OWN));
        assert_int_equal(mls_group_epoch(ann->group->mls), 1 + has_won);
    }
}

int test_secure_turns(void)
{
    const struct CMUnitTest tests[] = {
        TEST(who_loses_every_race_gives_up_and_can_try_again),
        TEST(who_never_gets_at_the_roster_gives_up),
        TEST(who_never_gets_back_in_gives_up),
        TEST(nodes_that_are_busy_for_ever_are_not_asked_for_ever),
        TEST(nodes_that_keep_losing_a_commit_are_given_up_on),
        TEST(who_has_lost_announces_each_commit_of_that_task_and_no_later_one),
        TEST(each_announcement_is_waited_for_three_seconds),
        TEST(a_commit_for_many_waits_until_the_members_are_quiet_but_not_for_ever),
        TEST(what_a_failed_task_wanted_is_not_done_by_the_next),
        TEST(a_turn_ends_with_its_task),
        TEST(who_is_put_out_during_a_race_is_told_to_try_again),
        TEST(who_is_not_in_the_group_that_won_can_do_nothing_there),
        TEST(a_user_who_is_no_member_any_more_is_done_with_the_group),
        TEST(a_group_that_has_put_a_device_out_is_not_brought_up_to_its_roster),
        TEST(a_device_follows_no_further_than_it_keeps_keys_for_what_is_unread),
        TEST(a_way_in_that_has_run_out_is_nobodys_fault),
        TEST(a_device_comes_back_past_lost_commits_and_rubbish),
        TEST(a_welcome_is_found_on_a_later_page_and_uses_its_package_up),
        TEST(members_come_in_pages_up_to_as_many_as_a_group_has_devices),
        TEST(an_alert_goes_to_the_open_epoch_and_keeps_the_others_users),
        TEST(alerts_go_to_all_pages_of_the_inbox_whatever_one_conversation_does),
        TEST(only_those_who_are_added_get_a_welcome),
        TEST(who_is_overtaken_with_all_that_can_be_done_commits_nothing),
        TEST(who_finds_no_change_that_counts_is_not_in),
        TEST(all_commits_that_the_nodes_have_lost_are_given_back),
        TEST(of_rosters_that_are_fresh_only_the_one_of_an_alert_is_asked_for),
        TEST(a_claim_that_fails_is_no_reason_to_use_the_last_resort),
        TEST(two_who_give_the_same_commit_back_both_stay_in),
        TEST(who_was_let_in_again_stays_and_each_setback_has_its_mark),
        TEST(who_is_let_in_just_now_takes_the_welcome_and_reads_what_was_sent_since),
        TEST(who_is_too_late_to_give_a_commit_back_joins_the_others),
        TEST(who_stays_astray_alarms_the_others_once),
        TEST(who_was_removed_by_a_commit_that_is_lost_waits_for_the_others),
        TEST(a_commit_that_was_left_staged_is_taken_or_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
