/* Encrypted conversations of many: a thousand devices in one, and fifty who change one at once. */
#include "secure_world.h"

#define RACERS 50u
/* Enough that commit, welcome and group info are each in parts. */
#define LARGE 420u
/* Enough that a removal is, too. */
#define CROWD 1100u

static struct device *ann, *bob, *carl;

static int begin(void **state)
{
    (void)state;
    world_begin();
    member_set("ann", true);
    member_set("bob", true);
    ann = published("ann", "phone");
    bob = published("bob", "phone");
    carl = published("carl", "phone");
    return 0;
}

static int end(void **state)
{
    (void)state;
    device_close(ann);
    device_close(bob);
    device_close(carl);
    world_end();
    return 0;
}

static void register_put(const char *kind, struct id id, const void *value, size_t size)
{
    char name[80];
    id_to_text(&id, name + sprintf(name, "%s", kind));
    assert_true(register_change(
        &(struct columba_cas_change){.name = name, .value = value, .value_bytes = size}));
}

/* A device that never reads, and so needs no file. It is in another conversation already. */
static void bystander_publish_by(const char *user, struct slice seed)
{
    uint8_t bytes[CREDENTIAL_MAX_BYTES], grown[ROSTER_ACT_MAX_BYTES];
    const struct slice name = slice_of_text("phone"), owner = slice_of_text(user);
    const struct slice credential = slice_of(bytes, credential_make(owner, name, bytes));
    struct mls_identity *identity;
    struct mls_key_package *package;
    struct roster none;
    assert_int_equal(mls_identity_load(&ann->environment,
                                       MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519, credential,
                                       seed, &identity),
                     MLS_OK);
    assert_int_equal(mls_key_package_create(identity, NULL, &package), MLS_OK);
    assert_null(roster_read(owner, slice_of(NULL, 0), &ann->judge, &none));
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .key = mls_identity_signature_key(identity),
                                     .name = name,
                                     .seed = mls_identity_seed(identity)};
    register_put("mls roster ", id_of_name(ID_USER, owner), grown,
                 roster_grow(&none, &step, grown));
    register_put("mls claims ", id_of_name(ID_DEVICE, credential), "", 0);
    const struct slice message = mls_key_package_message(package);
    const struct columba_row_column columns[] = {
        {.name = "device", .value = name.data, .value_bytes = name.size},
        {.name = "package", .value = message.data, .value_bytes = message.size}};
    row_put(&(struct columba_row_write){.table = "mls devices",
                                        .partition = user,
                                        .partition_bytes = owner.size,
                                        .row = "1",
                                        .row_bytes = 1,
                                        .columns = columns,
                                        .column_count = 2});
    mls_key_package_destroy(package);
    mls_identity_destroy(identity);
}

static void bystander_publish(const char *user)
{
    uint8_t seed[crypto_sign_SEEDBYTES];
    randombytes_buf(seed, sizeof(seed));
    bystander_publish_by(user, slice_of(seed, sizeof(seed)));
}

static void crowd_come(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char user[32];
        snprintf(user, sizeof(user), "bystander %u", i);
        bystander_publish(user);
        member_set(user, true);
    }
}

/* The first one; NULL: there is none. */
static struct entry *part_of(enum parts_kind kind, uint8_t epoch)
{
    for (size_t i = 0; i < entry_count; i++) {
        if (strncmp(entries[i].key, "mls parts", 9) == 0 && entries[i].row[0] == kind &&
            entries[i].row[8] == epoch) {
            return &entries[i];
        }
    }
    return NULL;
}

static void a_thousand_devices_talk_come_and_go(void **state)
{
    (void)state;
    crowd_come(CROWD);
    assert_string_equal(hear(bob, say(ann, "all of you")), "all of you");
    assert_int_equal(mls_group_member_count(bob->group->mls), CROWD + 2);
    assert_string_equal(change(bob, members_add, "carl"), "");
    assert_string_equal(hear(carl, say(ann, "and carl")), "and carl");
    member_set("bob", false);
    size_t without = say(ann, "without bob");
    assert_non_null(part_of(PARTS_COMMIT, 2));
    assert_string_equal(hear(carl, without), "without bob");
    assert_int_equal(mls_group_member_count(carl->group->mls), CROWD + 2);
    assert_int_equal(hear(bob, without)[0], '[');
    assert_null(part_of(PARTS_INFO, 0));
    assert_true(part_of(PARTS_INFO, 1) != NULL && part_of(PARTS_INFO, 2) != NULL);
}

static void a_part_that_is_altered_or_cut_is_not_taken(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "two")), "two");
    crowd_come(LARGE);
    size_t many = say(ann, "many");
    struct entry *part = part_of(PARTS_COMMIT, 1);
    part->columns[0].value[1000] ^= 1;
    assert_int_equal(hear(bob, many)[0], '[');
    part->columns[0].value[1000] ^= 1;
    part->columns[0].size--;
    assert_int_equal(hear(bob, many)[0], '[');
    part->columns[0].size++;
    assert_string_equal(hear(bob, many), "many");
    assert_string_equal(refusals_of(bob), "00101000");
}

static void who_is_many_epochs_behind_follows_a_commit_that_is_in_parts(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "two")), "two");
    for (unsigned i = 0; i < MLS_PAST_EPOCHS_MAX; i++) {
        assert_string_equal(change(ann, i % 2 ? members_remove : members_add, "carl"), "");
        hear(ann, say(ann, "bob misses it"));
    }
    crowd_come(LARGE);
    size_t many = say(ann, "many");
    assert_non_null(part_of(PARTS_COMMIT, 1 + MLS_PAST_EPOCHS_MAX));
    assert_string_equal(hear(bob, many), "many");
}

static void without_its_welcome_a_device_takes_its_place_in_a_large_group(void **state)
{
    (void)state;
    crowd_come(LARGE);
    say(ann, "long ago");
    part_of(PARTS_WELCOME, 0)->key[0] = '\0';
    assert_string_equal(hear(ann, say(bob, "here I am")), "here I am");
}

/* ---- races ---- */

static void who_announces_a_commit_and_dies_stops_nobody(void **state)
{
    (void)state;
    struct doing doing;
    crowd_come(70);
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "bystander 1");
    go_to_the_register(ann);
    world_step(ann);
    device_close(ann);
    ann = device_of("ann", "phone");
    assert_string_equal(change(bob, members_add, "carl"), "");
    assert_true(bob->waits > 0);
    assert_string_equal(hear(carl, say(ann, "goes on")), "goes on");
}

static void who_loses_a_race_removes_whom_the_nodes_still_name(void **state)
{
    (void)state;
    struct doing doing;
    member_set("carl", true);
    crowd_come(1);
    say(ann, "first");
    change_begin(ann, &doing, members_remove, "carl");
    go_to_the_register(ann);
    member_set("carl", true);
    assert_string_equal(change(bob, members_remove, "bystander 0"), "");
    doing_end(ann, &doing);
    assert_string_equal(doing.said, "");
    assert_int_equal(mls_group_member_count(ann->group->mls), 2);
}

static void who_loses_many_epochs_loses_no_text(void **state)
{
    (void)state;
    struct doing doing;
    crowd_come(12);
    size_t unread = say(ann, "unread");
    change_begin(bob, &doing, members_add, "carl");
    go_to_the_register(bob);
    for (unsigned i = 0; i < 12; i++) {
        char user[32];
        snprintf(user, sizeof(user), "bystander %u", i);
        assert_string_equal(change(ann, members_remove, user), "");
    }
    doing_end(bob, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_STALE_MEMBERS);
    assert_string_equal(hear(bob, unread), "unread");
}

static void who_is_sent_away_by_busy_nodes_comes_again(void **state)
{
    (void)state;
    struct doing doing;
    change_begin(ann, &doing, members_add, "carl");
    assert_int_equal(ann->ask.type, ASK_ADD);
    world_step_but(ann, ERR_STALE_MEMBERS);
    doing_end(ann, &doing);
    assert_string_equal(doing.said, "");
}

static struct racer {
    struct device *device;
    struct doing doing;
    char guest[32];
} racers[RACERS];

/* Each question takes a millisecond. */
static void racers_run(size_t from, size_t to)
{
    for (bool is_busy = true; is_busy;) {
        is_busy = false;
        for (size_t i = from; i < to; i++) {
            struct device *device = racers[i].device;
            if (device->ask.after_ms > 0) {
                device->ask.after_ms--;
            } else {
                world_step(device);
            }
            is_busy = is_busy || !racers[i].doing.is_done;
        }
    }
}

static void racers_come(void)
{
    for (unsigned i = 0; i < RACERS; i++) {
        char user[32];
        snprintf(user, sizeof(user), "racer %u", i);
        snprintf(racers[i].guest, sizeof(racers[i].guest), "guest %u", i);
        racers[i].device = published(user, "phone");
        member_set(user, true);
        bystander_publish(racers[i].guest);
    }
}

/* Each has made its commit, with a guest of its own; the first twenty all want carl. */
static void racers_prepare(void)
{
    enum { FOR_CARL = 20 };
    for (unsigned i = 0; i < RACERS; i++) {
        struct racer *racer = &racers[i];
        change_begin(racer->device, &racer->doing, members_add,
                     i < FOR_CARL ? "carl" : racer->guest);
        while (!changes(racer->device, "mls claims")) {
            assert_true(world_step(racer->device));
        }
    }
    for (unsigned i = 0; i < RACERS; i++) {
        go_to_the_register(racers[i].device);
        assert_int_equal(racers[i].device->ending, 1);
        for (unsigned j = 0; j < i; j++) {
            assert_false(slice_equal(racers[i].device->newcomers[0].package,
                                     racers[j].device->newcomers[0].package));
        }
    }
}

/* The winner is cut off before it hears that it is one, and half of the others until all is over.
 */
static void of_fifty_commits_at_one_epoch_one_wins_and_all_come_true(void **state)
{
    (void)state;
    racers_come();
    size_t before = say(ann, "before");
    racers_prepare();
    world_step_but(racers[0].device, ERR_TIMEOUT);
    racers_run(RACERS / 2, RACERS);
    racers_run(1, RACERS / 2);
    size_t after = say(racers[0].device, "after");
    assert_string_equal(hear(carl, after), "after");
    assert_int_equal(mls_group_epoch(carl->group->mls), 3);
    assert_int_equal(mls_group_member_count(carl->group->mls), member_count);
    for (unsigned i = 0; i < RACERS; i++) {
        assert_int_equal(racers[i].doing.code, i == 0 ? COLUMBA_ERROR_TIMEOUT : COLUMBA_ERROR_OK);
        assert_string_equal(hear(racers[i].device, before), "before");
        assert_string_equal(hear(racers[i].device, after), "after");
        assert_string_equal(refusals_of(racers[i].device), "00000000");
        device_close(racers[i].device);
    }
    size_t commits = 0;
    for (size_t i = 0; i < entry_count; i++) {
        commits += strncmp(entries[i].key, "mls changes", 11) == 0;
        if (strncmp(entries[i].key, "mls welcomes", 12) == 0) {
            entries[i].key[0] = '\0';
        }
    }
    assert_int_equal(commits, 1 + RACERS + 1);
    /* Without a welcome only the group info of the newest epoch brings bob in. */
    assert_string_equal(hear(ann, say(bob, "by the group info")), "by the group info");
}

/* ---- packages ---- */

/* Only the group can tell that it has this key already. */
static void a_package_that_the_group_refuses_keeps_no_other_out(void **state)
{
    (void)state;
    say(ann, "first");
    bystander_publish_by("bobs twin", mls_identity_seed(bob->identity));
    member_set("bobs twin", true);
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "and carl")), "and carl");
    assert_int_equal(mls_group_member_count(ann->group->mls), 3);
    assert_string_equal(refusals_of(ann), "01000000");
}

static void who_has_all_devices_in_a_group_is_not_looked_for(void **state)
{
    (void)state;
    struct doing doing;
    struct names lacking;
    const char *users[] = {"ann", "bob", "bystander 1", "bystander 4", "bystander 9", "carl"};
    crowd_come(12);
    say(ann, "first");
    change_begin(ann, &doing, group_look, "");
    assert_true(known_lacking(ann, &(struct names){users, 6}, &lacking));
    assert_int_equal(lacking.count, 1);
    assert_string_equal(lacking.names[0], "carl");
    doing_end(ann, &doing);
}

/* ---- parts ---- */

static struct slice whole;
static enum parts_kind whole_kind;

static void whole_read(struct device *device, struct slice read)
{
    assert_true(slice_equal(read, whole));
    task_finish(device);
}

static void whole_written(struct device *device, struct slice value)
{
    parts_read(device, whole_kind, 7, value, whole_read);
}

static void whole_write(struct device *device)
{
    parts_write(device, whole_kind, 7, whole, whole_written);
}

static void what_is_long_is_stored_in_as_few_parts_as_it_takes(void **state)
{
    (void)state;
    static const struct {
        enum parts_kind kind;
        size_t bytes;
        unsigned parts;
    } cases[] = {{PARTS_COMMIT, 60 * KIB, 0},
                 {PARTS_WELCOME, 60 * KIB + 1, 1},
                 {PARTS_INFO, 2 * COLUMBA_ROW_VALUE_MAX_BYTES, 2},
                 {PARTS_INFO, 2 * COLUMBA_ROW_VALUE_MAX_BYTES + 1, 3},
                 {PARTS_COMMIT, PARTS_MAX_BYTES, PARTS_MAX_BYTES / COLUMBA_ROW_VALUE_MAX_BYTES}};
    uint8_t *bytes = calloc(1, PARTS_MAX_BYTES + 1);
    randombytes_buf(bytes, 200 * KIB);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct doing doing;
        const size_t before = entry_count;
        whole = slice_of(bytes, cases[i].bytes);
        whole_kind = cases[i].kind;
        change_begin(ann, &doing, whole_write, "");
        while (!doing.is_done) {
            if (ann->ask.type == ASK_PUT) {
                assert_memory_equal((const uint8_t *)ann->ask.of.write.row + 9,
                                    ann->parts.reference.data + 6, 32);
                assert_int_equal(ann->ask.of.write.columns[0].lifetime_s,
                                 whole_kind == PARTS_WELCOME ? WELCOME_LIFETIME_S : 0);
            }
            assert_true(world_step(ann));
        }
        assert_string_equal(doing.said, "");
        assert_int_equal(entry_count - before, cases[i].parts);
    }
    whole.size++;
    assert_int_equal(person_do(ann, whole_write, "", NULL).code, COLUMBA_ERROR_TOO_LARGE);
    free(bytes);
}

static void nothing_read(struct device *device, struct slice read)
{
    assert_int_equal(read.size, 0);
    task_finish(device);
}

static void first_part_lose(struct device *device, struct slice value)
{
    part_of(PARTS_INFO, 7)->key[0] = '\0';
    world_asked[ASK_GET] = 0;
    parts_read(device, PARTS_INFO, 7, value, nothing_read);
}

static void three_parts_write(struct device *device)
{
    static const uint8_t bytes[3 * COLUMBA_ROW_VALUE_MAX_BYTES];
    parts_write(device, PARTS_INFO, 7, slice_of(bytes, sizeof(bytes)), first_part_lose);
}

static void behind_a_part_that_is_missing_none_is_asked_for(void **state)
{
    (void)state;
    assert_string_equal(change(ann, three_parts_write, ""), "");
    assert_int_equal(world_asked[ASK_GET], 1);
}

static void who_is_alone_in_changing_a_large_group_does_not_list_its_members(void **state)
{
    (void)state;
    crowd_come(70);
    say(ann, "first");
    world_asked[ASK_MEMBERS] = 0;
    assert_string_equal(change(ann, members_add, "carl"), "");
    assert_int_equal(world_asked[ASK_MEMBERS], 0);
}

/* Each of them would do alone: two users have one key, and one names his device in two rows. */
static void packages_that_rule_each_other_out_keep_nobody_from_sending(void **state)
{
    (void)state;
    const uint8_t seed[crypto_sign_SEEDBYTES] = {1};
    const struct columba_row_column again = {.name = "device", .value = "phone", .value_bytes = 5};
    crowd_come(5);
    bystander_publish_by("a twin", slice_of(seed, sizeof(seed)));
    bystander_publish_by("the other twin", slice_of(seed, sizeof(seed)));
    member_set("a twin", true);
    member_set("the other twin", true);
    member_set("carl", true);
    row_put(&(struct columba_row_write){.table = "mls devices",
                                        .partition = "bob",
                                        .partition_bytes = 3,
                                        .row = "2",
                                        .row_bytes = 1,
                                        .columns = &again,
                                        .column_count = 1});
    assert_string_equal(hear(carl, say(ann, "all the same")), "all the same");
    assert_string_equal(hear(bob, 0), "all the same");
    assert_int_equal(sents[0].reader_count, 3 + 5 + 1);
    assert_string_equal(refusals_of(ann), "02000000");
    world_asked[ASK_MEMBERS] = 0;
    clock_looks += KNOWN_FRESH_S;
    say(ann, "who was left out is tried again");
    assert_int_equal(world_asked[ASK_MEMBERS], 1);
}

static void from_64_devices_on_a_commit_is_announced(void **state)
{
    (void)state;
    struct doing doing;
    crowd_come(61);
    say(ann, "first");
    for (unsigned devices = 63; devices <= 64; devices++) {
        change_begin(ann, &doing, devices == 63 ? members_add : members_remove, "carl");
        go_to_the_register(ann);
        assert_int_equal(ann->ask.of.cas.value_bytes == strlen(ANNOUNCEMENT), devices == 64);
        doing_end(ann, &doing);
    }
}

static void a_text_waits_for_sixteen_old_rosters_and_the_next_look_for_others(void **state)
{
    (void)state;
    clock_stops(ann);
    crowd_come(18);
    say(ann, "first");
    still_s += KNOWN_FRESH_S;
    for (unsigned look = 0; look < 2; look++) {
        unsigned asked = 0;
        struct doing doing = say_begin(ann, "later");
        members_version++;
        for (doing_begin(ann, &doing, message_send); !doing.is_done; world_step(ann)) {
            asked += ann->ask.type == ASK_REGISTER && strstr(ann->ask.of.name, "roster") != NULL;
        }
        assert_int_equal(asked, look == 0 ? 16 : 4);
    }
}

/* Though those of the look before are old again by then. */
static void who_writes_seldom_comes_round_to_every_roster(void **state)
{
    (void)state;
    struct mls_credential_view member;
    struct known known;
    clock_stops(ann);
    crowd_come(18);
    say(ann, "first");
    const uint64_t first_s = still_s;
    for (unsigned look = 0; look < 2; look++) {
        still_s += KNOWN_FRESH_S;
        say(ann, "later");
    }
    assert_int_equal(mls_group_member_count(ann->group->mls), 20);
    for (uint32_t leaf = 0; mls_group_next_member(ann->group->mls, &leaf, &member); leaf++) {
        assert_true(known_read(ann, credential_user(member.identity), &known));
        assert_true(known.looked_s > first_s);
    }
}

static void a_reference_has_its_mark_its_form_and_a_size_that_may_be(void **state)
{
    (void)state;
    static const struct {
        uint8_t bytes[39];
        size_t size, refers_to;
    } cases[] = {{{0xff, 1, 0, 0x80, 0, 0}, 38, 8 * MIB},
                 {{0xff, 1, 0, 0x80, 0, 1}, 38, 0},
                 {{0xff, 1, 0, 1, 2, 3}, 38, 0x10203},
                 {{0xff, 1, 1, 0, 0, 1}, 38, 0},
                 {{0xfe, 1, 0, 1}, 38, 0},
                 {{0xff, 2, 0, 1}, 38, 0},
                 {{0xff, 1, 0, 1}, 37, 0},
                 {{0xff, 1, 0, 1}, 39, 0}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(parts_size(slice_of(cases[i].bytes, cases[i].size)), cases[i].refers_to);
    }
}

static void nearly_its_hash_read(struct device *device)
{
    uint8_t reference[38] = {0xff, 1, 0, 0, 0, 4};
    crypto_generichash(reference + 6, 32, (const uint8_t *)"part", 4, NULL, 0);
    reference[37] ^= 1;
    parts_read(device, PARTS_COMMIT, 7, slice_of(reference, sizeof(reference)), nothing_read);
}

static void parts_are_held_to_all_of_their_hash(void **state)
{
    (void)state;
    const struct columba_row_column data = {.name = "data", .value = "part", .value_bytes = 4};
    const struct columba_row row = {.columns = &data, .column_count = 1};
    struct doing doing;
    change_begin(ann, &doing, nearly_its_hash_read, "");
    world_pretend(
        ann, (struct answer){.rows = &(struct columba_row_page){.rows = &row, .row_count = 1}});
    assert_true(doing.is_done);
}

static void sweep_told(struct device *device, const struct answer *answer)
{
    (void)answer;
    task_finish(device);
}

static void sweep_begin(struct device *device)
{
    parts_sweep(device, 20, sweep_told);
}

static void a_sweep_takes_the_group_infos_of_sixteen_epochs_and_may_fail(void **state)
{
    (void)state;
    struct doing doing;
    change_begin(ann, &doing, sweep_begin, "");
    const struct columba_row_range *range = &ann->ask.of.range;
    assert_true(range->from_bytes == 9 && range->to_bytes == 9);
    assert_memory_equal(range->from, ((uint8_t[9]){3, [8] = 4}), 9);
    assert_memory_equal(range->to, ((uint8_t[9]){3, [8] = 20}), 9);
    world_refuse(ann, ERR_TIMEOUT);
    assert_true(doing.is_done && doing.code == COLUMBA_ERROR_OK);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_thousand_devices_talk_come_and_go),
        TEST(a_part_that_is_altered_or_cut_is_not_taken),
        TEST(who_is_many_epochs_behind_follows_a_commit_that_is_in_parts),
        TEST(without_its_welcome_a_device_takes_its_place_in_a_large_group),
        TEST(who_announces_a_commit_and_dies_stops_nobody),
        TEST(who_loses_a_race_removes_whom_the_nodes_still_name),
        TEST(who_loses_many_epochs_loses_no_text),
        TEST(who_is_sent_away_by_busy_nodes_comes_again),
        TEST(of_fifty_commits_at_one_epoch_one_wins_and_all_come_true),
        TEST(a_package_that_the_group_refuses_keeps_no_other_out),
        TEST(who_has_all_devices_in_a_group_is_not_looked_for),
        TEST(what_is_long_is_stored_in_as_few_parts_as_it_takes),
        TEST(behind_a_part_that_is_missing_none_is_asked_for),
        TEST(who_is_alone_in_changing_a_large_group_does_not_list_its_members),
        TEST(packages_that_rule_each_other_out_keep_nobody_from_sending),
        TEST(from_64_devices_on_a_commit_is_announced),
        TEST(a_text_waits_for_sixteen_old_rosters_and_the_next_look_for_others),
        TEST(who_writes_seldom_comes_round_to_every_roster),
        TEST(a_reference_has_its_mark_its_form_and_a_size_that_may_be),
        TEST(parts_are_held_to_all_of_their_hash),
        TEST(a_sweep_takes_the_group_infos_of_sixteen_epochs_and_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
