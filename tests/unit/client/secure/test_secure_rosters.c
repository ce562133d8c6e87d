/* Of test_secure: whose device is whose, whatever the nodes say or a stolen device writes. */
#include "secure_trio.h"

/* ---- whose device is whose ---- */

static struct entry *roster_of(const char *user)
{
    return register_of(roster_name(user), true);
}

/* The newest thing that the device's application would be told about users' devices. */
static char told[400];
static unsigned told_count;

static bool told_note(void *context, struct slice user, struct slice text, bool is_problem)
{
    (void)context;
    snprintf(told, sizeof(told), "%s%.*s: %.*s", is_problem ? "! " : "", (int)user.size,
             (const char *)user.data, (int)text.size, (const char *)text.data);
    told_count++;
    return true;
}

static const char *notices(struct device *device)
{
    told[0] = '\0';
    told_count = 0;
    assert_int_equal(known_notices(device, told_note, NULL), COLUMBA_OK);
    known_notices_taken(device);
    return told;
}

static void minutes_pass(struct device *device)
{
    for (unsigned i = 0; i < 2 * KNOWN_FRESH_S; i++) {
        (void)device->environment.now_s(NULL);
    }
}

static void a_linked_device_is_in_all_groups_and_an_unlinked_one_in_none(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "one device")), "one device");
    struct device *laptop = linked(ann, "laptop");
    assert_string_equal(hear(laptop, say(bob, "two")), "two");
    assert_string_equal(hear(ann, sent_count - 1), "two");
    assert_string_equal(person_do(laptop, people_unlink, "phone", NULL).said, "");
    update(laptop);
    size_t without = say(bob, "the phone was stolen");
    assert_string_equal(hear(laptop, without), "the phone was stolen");
    assert_int_equal(hear(ann, without)[0], '[');
    all_read(ann);
    struct doing doing = say_begin(ann, "let me in");
    doing_begin(ann, &doing, message_send);
    doing_end(ann, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(person_do(ann, people_link, "phone", digits_of(ann)).code,
                     COLUMBA_ERROR_NOT_ALLOWED);
    device_close(laptop);
}

/* Whoever else sends does it, where none of the user's own devices has come to it. */
static void a_linked_device_needs_no_other_ones_help(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "one device")), "one device");
    struct device *laptop = published("ann", "laptop");
    assert_string_equal(person_do(ann, people_link, "laptop", digits_of(laptop)).said, "");
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "two")), "two");
    assert_string_equal(notices(bob), "ann: has a new device: laptop");
    assert_string_equal(notices(ann), "");
    device_close(laptop);
}

static void a_device_is_linked_by_its_own_digits_only(void **state)
{
    (void)state;
    struct device *laptop = published("ann", "laptop");
    char wrong[ROSTER_DIGITS_BYTES];
    snprintf(wrong, sizeof(wrong), "%s", digits_of(laptop));
    wrong[3] = wrong[3] == '1' ? '2' : '1';
    assert_int_equal(person_do(ann, people_link, "laptop", wrong).code, COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(person_do(ann, people_link, "laptop", "").code, COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(person_do(ann, people_link, "tablet", wrong).code, COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(person_do(laptop, people_link, "laptop", digits_of(laptop)).code,
                     COLUMBA_ERROR_NOT_ALLOWED);
    device_close(laptop);
}

/* All that nodes have to let a device in but the user's word: a row, key packages, and an act in
 * the roster that the device itself has signed. */
static struct device *invented(const char *user, const char *name)
{
    struct device *ghost = published(user, name);
    struct entry *roster = roster_of(user);
    struct slice now = slice_of(roster->value, roster->size), key;
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_MAX_BYTES];
    struct roster read;
    assert_null(roster_read(slice_of_text(user), now, &all, &read));
    key = mls_identity_signature_key(ghost->identity);
    const struct roster_step step = {.kind = ROSTER_ADD,
                                     .key = key,
                                     .name = slice_of_text(name),
                                     .seed = mls_identity_seed(ghost->identity)};
    register_set(roster, made, roster_grow(&read, &step, made));
    return ghost;
}

static void a_device_that_the_nodes_invent_is_refused_and_told(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    struct device *ghost = invented("bob", "ghost");
    minutes_pass(ann);
    size_t message = say(ann, "not for ghosts");
    assert_int_equal(hear(ghost, message)[0], '[');
    assert_string_equal(hear(bob, message), "not for ghosts");
    assert_non_null(strstr(notices(ann),
                           "! bob: this user's device list from the nodes was "
                           "rejected: it was changed by a device that is not the user's"));
    minutes_pass(ann);
    say(ann, "still not");
    assert_string_equal(refusals_of(ann), "10000000");
    assert_string_equal(notices(ann), "");
    publish(bob); /* gives the nodes the true one again */
    minutes_pass(ann);
    assert_string_equal(hear(bob, say(ann, "all is well")), "all is well");
    assert_string_equal(person_do(ann, people_tell, "bob", NULL).said, "");
    device_close(ghost);
}

static void an_older_roster_is_refused_and_told(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    struct entry *roster = roster_of("bob");
    size_t size = roster->size;
    uint8_t *older = copy_of(roster->value, size);
    assert_string_equal(hear(laptop, say(ann, "both")), "both");
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    update(bob);
    minutes_pass(ann);
    assert_int_equal(hear(laptop, say(ann, "without the laptop"))[0], '[');
    assert_string_equal(notices(ann), "bob: has removed a device: laptop");
    register_set(roster, older, size);
    minutes_pass(ann);
    assert_string_equal(change(ann, members_add, "bob"), "");
    assert_int_equal(hear(laptop, say(ann, "still without"))[0], '[');
    assert_non_null(strstr(notices(ann), "older than a list seen before"));
    free(older);
    device_close(laptop);
}

static void packages_of_another_device_are_refused(void **state)
{
    (void)state;
    char path[160], kept[160];
    device_close(bob);
    snprintf(path, sizeof(path), "%s/bob-phone", folder);
    snprintf(kept, sizeof(kept), "%s/kept", folder);
    assert_int_equal(rename(path, kept), 0);
    /* It is shown no list, so its rows take the place of bob's. */
    struct entry *roster = register_of(roster_name("bob"), false);
    const struct entry original = *roster;
    roster->value = NULL;
    roster->size = 0;
    struct device *impostor = published("bob", "phone");
    free(roster->value);
    *roster = original;
    assert_non_null(strstr(say_try(ann).said, "nobody could read"));
    assert_int_equal(mls_group_member_count(ann->group->mls), 1);
    device_close(impostor);
    assert_int_equal(rename(kept, path), 0);
    bob = published("bob", "phone");
    minutes_pass(ann);
    assert_string_equal(hear(bob, say(ann, "for bob")), "for bob");
}

/* Carl is a member, and lies: he lets a device in that he calls ann's. */
static void nobody_writes_as_another_users_device(void **state)
{
    (void)state;
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "all of us")), "all of us");
    struct entry *roster = roster_of("ann");
    size_t size = roster->size;
    uint8_t *kept = copy_of(roster->value, size);
    roster->size = 0;
    struct device *ghost = published("ann", "ghost");
    database_begin(&carl->database, DATABASE_WRITE);
    database_do(&carl->database, "DELETE FROM users", NO_VALUES);
    database_end(&carl->database);
    assert_string_equal(change(carl, members_add, "ann"), "");
    size_t lie = say(ghost, "I am ann");
    register_set(roster, kept, size);
    assert_non_null(strstr(hear(bob, lie), "not in its sender's device list"));
    assert_string_equal(refusals_of(bob), "00000100");
    minutes_pass(bob);
    assert_int_equal(hear(ghost, say(bob, "who was that?"))[0], '[');
    free(kept);
    device_close(ghost);
}

/* The nodes that have them may be away while those of the conversation are there. */
static void rosters_that_cannot_be_read_now_stop_no_message(void **state)
{
    (void)state;
    assert_string_equal(hear(bob, say(ann, "before")), "before");
    minutes_pass(ann);
    struct doing doing = say_begin(ann, "all the same");
    unsigned failures = 0;
    doing_begin(ann, &doing, message_send);
    while (!doing.is_done) {
        bool is_roster = ann->ask.type == ASK_REGISTER &&
                         strncmp(ann->ask.of.name, "mls roster", strlen("mls roster")) == 0;
        failures += is_roster;
        assert_true(world_step_but(ann, is_roster ? ERR_UNAVAILABLE : COLUMBA_OK));
    }
    assert_string_equal(doing.said, "");
    assert_int_equal(failures, 2);
    assert_string_equal(hear(bob, sent_count - 1), "all the same");
}

/* An operator calls a device dave's, who has none yet; his first one is not published either. */
static struct device *dave_invented(struct device **out_dave)
{
    static struct identity of_ann, of_dave, of_operator;
    const struct identity cluster = trust_cluster(1);
    of_ann = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    of_dave = trust_somebody(&cluster, CERTIFICATE_USER, "dave", 0);
    of_operator = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    struct device *ghost = device_of("dave", "ghost");
    *out_dave = device_of("dave", "phone");
    device_speak_as(ghost, &of_operator);
    device_speak_as(*out_dave, &of_dave);
    device_speak_as(ann, &of_ann);
    publish(ann);
    publish(ghost);
    member_set("dave", true);
    return ghost;
}

/* An operator's identity speaks for every user, but not to those who speak as users. */
static void whoever_runs_the_nodes_is_nobodys_first_device(void **state)
{
    (void)state;
    struct device *dave, *ghost = dave_invented(&dave);
    assert_non_null(strstr(say_try(ann).said, "nobody could read"));
    assert_non_null(strstr(notices(ann), "is not valid for the user"));
    publish(dave);
    minutes_pass(ann);
    size_t message = say(ann, "for dave alone");
    assert_string_equal(hear(dave, message), "for dave alone");
    assert_int_equal(hear(ghost, message)[0], '[');
    device_close(ghost);
    device_close(dave);
}

/* Dave's true device begins behind what it is shown. */
static void whoever_runs_the_nodes_writes_as_nobody(void **state)
{
    (void)state;
    struct device *dave, *ghost = dave_invented(&dave);
    assert_non_null(strstr(say_try(ghost).said, "ann's devices would reject this message"));
    ghost->group->trusted_until = UINT64_MAX; /* a forger skips its own check */
    size_t lie = say(ghost, "I am dave");
    publish(dave);
    assert_non_null(strstr(hear(ann, lie), "not in its sender's device list"));
    device_close(ghost);
    device_close(dave);
}

/* ---- a stolen device ---- */

/* Ann and bob have certificates, and ann's stolen laptop is still in. */
static struct device *laptop_stolen(void)
{
    static struct identity of_ann, of_bob;
    const struct identity cluster = trust_cluster(1);
    of_ann = trust_somebody(&cluster, CERTIFICATE_USER, "ann", 0);
    of_bob = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    device_speak_as(ann, &of_ann);
    device_speak_as(bob, &of_bob);
    publish(ann);
    publish(bob);
    struct device *laptop = linked(ann, "laptop");
    device_speak_as(laptop, &of_ann);
    assert_string_equal(hear(laptop, say(bob, "both of you")), "both of you");
    return laptop;
}

/* It lets another one in, behind this roster. */
static void thief_lets_in(struct device *thief, struct slice behind, const char *name,
                          uint8_t number)
{
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_MAX_BYTES + ROSTER_ACT_MAX_BYTES];
    const uint8_t key[ROSTER_KEY_BYTES] = {number};
    struct roster read;
    assert_null(roster_read(slice_of_text("ann"), behind, &all, &read));
    const struct roster_step step = {.kind = ROSTER_ADD,
                                     .key = slice_of(key, sizeof(key)),
                                     .name = slice_of_text(name),
                                     .seed = mls_identity_seed(thief->identity)};
    register_set(roster_of("ann"), made, roster_grow(&read, &step, made));
}

static void thief_writes(struct device *thief, struct slice behind, const char *name)
{
    thief_lets_in(thief, behind, name, 7);
}

/* Who sees what it has written before its removal does not believe that any more. */
static void a_stolen_device_does_not_outlive_a_new_beginning(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    struct entry *roster = roster_of("ann");
    size_t size = roster->size;
    uint8_t *before = copy_of(roster->value, size);
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    update(ann);
    thief_writes(laptop, slice_of(before, size), "ghost");
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "who is there?")), "who is there?");
    publish(ann);
    minutes_pass(bob);
    assert_string_equal(hear(laptop, say(bob, "still you?")), "still you?");
    notices(bob);
    assert_string_equal(person_do(ann, people_reset, "", NULL).said, "");
    update(ann);
    minutes_pass(bob);
    size_t message = say(bob, "ann alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    assert_string_equal(hear(ann, message), "ann alone");
    assert_string_equal(notices(bob),
                        "ann: has reset their devices to one, phone: all others are removed");
    register_set(roster, before, size);
    minutes_pass(bob);
    assert_int_equal(hear(laptop, say(bob, "no way back"))[0], '[');
    free(before);
    device_close(laptop);
}

static void an_unlinked_device_is_told_why_it_cannot_send(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    assert_string_equal(hear(ann, say(laptop, "here")), "here");
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    update(ann);
    assert_int_equal(hear(laptop, say(ann, "it is gone"))[0], '[');
    struct doing doing = say_begin(laptop, "still here?");
    all_read(laptop);
    doing_begin(laptop, &doing, message_send);
    doing_end(laptop, &doing);
    assert_string_equal(doing.said, NOT_LISTED_TEXT);
    device_close(laptop);
}

static uint64_t standing_s;

static uint64_t standing_now_s(void *context)
{
    (void)context;
    return standing_s;
}

static struct device *begun_anew(const struct device *lost)
{
    struct device *device = device_of(lost->user, "new");
    device_speak_as(device, lost->speaks_as);
    publish(device);
    assert_string_equal(person_do(device, people_reset, "", NULL).said, "");
    assert_string_equal(person_do(device, alerts_write, "", NULL).said, "");
    return device;
}

/* For carl no time passes: all that he knows is fresh. The second alert keeps the first. */
static void lost_devices_read_nothing_after_a_new_beginning(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    const struct identity cluster = trust_cluster(1);
    const struct identity of_carl = trust_somebody(&cluster, CERTIFICATE_USER, "carl", 0);
    device_speak_as(carl, &of_carl);
    publish(carl);
    assert_string_equal(change(bob, members_add, "carl"), "");
    standing_s = world_now_s(NULL) + 3600;
    carl->environment.now_s = standing_now_s;
    assert_string_equal(hear(laptop, say(carl, "to the old ones")), "to the old ones");
    struct device *anns = begun_anew(ann), *bobs = begun_anew(bob);
    size_t message = say(carl, "to the new ones");
    assert_int_equal(hear(laptop, message)[0], '[');
    assert_int_equal(hear(ann, message)[0], '[');
    assert_int_equal(hear(bob, message)[0], '[');
    assert_string_equal(hear(anns, message), "to the new ones");
    assert_string_equal(hear(bobs, message), "to the new ones");
    device_close(anns);
    device_close(bobs);
    device_close(laptop);
}

/* Else each message of that epoch would take the long way. */
static void an_alert_for_nothing_is_ended_by_one_commit(void **state)
{
    (void)state;
    say(bob, "first");
    uint64_t epoch = mls_group_epoch(bob->group->mls);
    assert_string_equal(person_do(ann, alerts_write, "", NULL).said, "");
    say(bob, "second");
    assert_string_equal(hear(ann, say(bob, "third")), "third");
    assert_int_equal(mls_group_epoch(bob->group->mls), epoch + 1);
}

/* Anybody can make a conversation with the user, and fill the registers of its epochs. */
static void a_group_that_is_clogged_keeps_no_alert_from_the_others(void **state)
{
    (void)state;
    say(bob, "first");
    const uint64_t epoch = mls_group_epoch(bob->group->mls);
    char name[100], id[ID_TEXT_BYTES];
    id_to_text(&bob->conversation, id);
    for (unsigned i = 0; i <= RACES_MAX; i++) {
        snprintf(name, sizeof(name), "mls epoch %s %u", id, (unsigned)epoch + i);
        world_carry_out(&(struct ask){.type = ASK_REGISTER_CHANGE,
                                      .of.cas = {.name = name, .value = "?", .value_bytes = 1}});
    }
    assert_string_equal(person_do(ann, alerts_write, "", NULL).said, "");
}

static void a_roster_that_a_stolen_device_has_filled_is_begun_anew(void **state)
{
    (void)state;
    char name[NAME_MAX_BYTES + 1];
    struct device *laptop = laptop_stolen();
    struct entry *roster = roster_of("ann");
    memset(name, 'n', sizeof(name));
    name[sizeof(name) - 1] = '\0';
    for (size_t left; (left = ROSTER_MAX_BYTES - roster->size) >= 140;) {
        thief_writes(laptop, slice_of(roster->value, roster->size),
                     left > NAME_MAX_BYTES + 140 ? name : "n");
    }
    minutes_pass(bob);
    hear(ann, say(bob, "all of you"));
    update(ann);
    assert_int_equal(person_do(ann, people_unlink, "laptop", NULL).code, COLUMBA_ERROR_TOO_LARGE);
    clock_stops(ann);
    still_s -= 86400; /* it is the later beginning whatever the clock says */
    assert_string_equal(person_do(ann, people_reset, "", NULL).said, "");
    ann->environment.now_s = world_now_s;
    assert_true(roster->size <= ROSTER_ACT_MAX_BYTES);
    update(ann);
    assert_true(ann->updated > 0);
    size_t message = say(ann, "bob alone");
    assert_string_equal(hear(bob, message), "bob alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    minutes_pass(bob);
    message = say(bob, "ann alone");
    assert_string_equal(hear(ann, message), "ann alone");
    assert_int_equal(hear(laptop, message)[0], '[');
    device_close(laptop);
}

/* A newer version's is left as it is. */
static void a_roster_that_cannot_be_read_is_not_written_over(void **state)
{
    (void)state;
    struct entry *roster = roster_of("dave");
    register_set(roster, "\4 of the year 2031", 18);
    struct device *dave = published("dave", "phone");
    assert_memory_equal(roster->value, "\4 of", 4);
    assert_string_equal(person_do(dave, people_reset, "phone", NULL).said, "");
    member_set("dave", true);
    assert_string_equal(hear(ann, say(dave, "all anew")), "all anew");
    device_close(dave);
}

/* Whoever is in a group can put anything into it. */
static void let_in(struct device *by, struct slice credential)
{
    struct member_group *group = container_of(by->groups.next, struct member_group, link);
    struct mls_identity *identity;
    struct mls_key_package *package;
    struct mls_commit_bundle bundle;
    const char *name = group_register(by, mls_group_epoch(group->mls));
    assert_int_equal(mls_identity_create(&by->environment,
                                         MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519,
                                         credential, &identity),
                     MLS_OK);
    assert_int_equal(mls_key_package_create(identity, NULL, &package), MLS_OK);
    const struct slice add = mls_key_package_message(package);
    const struct mls_commit_options options = {.add = &add, .add_count = 1};
    assert_int_equal(mls_group_commit(group->mls, &options, &bundle), MLS_OK);
    struct slice commit = mls_buffer_done(&bundle.commit);
    register_set(register_of(name, true), commit.data, commit.size);
    assert_int_equal(mls_group_merge(group->mls, MLS_STAGED_OWN), MLS_OK);
    mls_commit_bundle_clear(&bundle);
    mls_key_package_destroy(package);
    mls_identity_destroy(identity);
    arena_clear(&by->arena);
}

/* A roster of one device, that nobody but its key stands behind. */
static void roster_forge(const char *user)
{
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t made[ROSTER_ACT_MAX_BYTES];
    uint8_t seed[32] = {9}, public[32], secret[64];
    struct roster none;
    crypto_sign_seed_keypair(public, secret, seed);
    assert_null(roster_read(slice_of_text(user), slice_of(NULL, 0), &all, &none));
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .key = slice_of(public, sizeof(public)),
                                     .name = slice_of_text("ghost"),
                                     .seed = slice_of(seed, sizeof(seed))};
    register_set(roster_of(user), made, roster_grow(&none, &step, made));
}

static void a_device_that_names_nobody_is_put_out(void **state)
{
    (void)state;
    static char name[3000];
    memset(name, 'n', sizeof(name));
    name[sizeof(name) - 3] = '\0';
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "all of us")), "all of us");
    let_in(carl, slice_of_text("nobody"));
    assert_string_equal(hear(bob, say(ann, "not for nobody")), "not for nobody");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
    assert_string_equal(hear(carl, sent_count - 1), "not for nobody");
    roster_forge(name);
    let_in(carl, slice_of(name, sizeof(name)));
    assert_string_equal(hear(bob, say(ann, "nor for that one")), "nor for that one");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
}

static void nodes_that_name_members_without_end_keep_no_device_in(void **state)
{
    (void)state;
    struct device *laptop = linked(bob, "laptop");
    assert_string_equal(hear(laptop, say(ann, "both")), "both");
    assert_string_equal(person_do(bob, people_unlink, "laptop", NULL).said, "");
    has_more_members = true;
    members_version++;
    minutes_pass(ann);
    /* Among so many nobody can tell who has left. */
    struct doing doing = say_begin(ann, "not for who has left");
    size_t sent = sent_count;
    doing_begin(ann, &doing, message_send);
    doing_end(ann, &doing);
    assert_non_null(strstr(doing.said, "can have at most"));
    assert_int_equal(sent_count, sent);
    has_more_members = false;
    assert_int_equal(hear(laptop, say(ann, "without the laptop"))[0], '[');
    device_close(laptop);
}

/* A device's own digits are known to whoever runs the nodes, and say nothing of a roster. */
static void ones_own_digits_make_no_roster_true(void **state)
{
    (void)state;
    struct known known;
    roster_forge("ann");
    assert_int_equal(person_do(ann, people_verify, "ann", digits_of(ann)).code,
                     COLUMBA_ERROR_WRONG_KEY);
    assert_true(known_read(ann, slice_of_text("ann"), &known));
    assert_true(people_include_us(ann, &known.roster));
    arena_clear(&ann->arena);
}

static void numbers_are_compared_and_hold_until_a_device_changes(void **state)
{
    (void)state;
    char number[ROSTER_NUMBER_BYTES];
    struct known known, own;
    assert_string_equal(hear(bob, say(ann, "hello")), "hello");
    assert_string_equal(person_do(bob, people_tell, "ann", NULL).said, "");
    assert_true(known_read(bob, slice_of_text("ann"), &known));
    assert_true(known_read(bob, slice_of_text("bob"), &own));
    roster_number(&known.roster, &own.roster, number);
    arena_clear(&bob->arena);
    assert_int_equal(person_do(ann, people_verify, "bob", "12345").code, COLUMBA_ERROR_WRONG_KEY);
    assert_string_equal(person_do(ann, people_verify, "bob", number).said, "");
    assert_true(known_read(ann, slice_of_text("bob"), &known) && known.is_verified);
    arena_clear(&ann->arena);
    struct device *laptop = linked(bob, "laptop");
    person_do(ann, people_tell, "bob", NULL);
    assert_true(known_read(ann, slice_of_text("bob"), &known) && !known.is_verified);
    arena_clear(&ann->arena);
    assert_string_equal(
        notices(ann),
        "bob: has a new device: laptop; the earlier verification by digits is no longer valid");
    device_close(laptop);
}

/* Nobody certifies devices here, so ann believes the digits alone. For her no time passes. */
static void lost_devices_are_out_once_the_digits_are_compared(void **state)
{
    (void)state;
    char number[ROSTER_NUMBER_BYTES];
    struct known known, own;
    standing_s = world_now_s(NULL) + 3600;
    ann->environment.now_s = standing_now_s;
    assert_string_equal(hear(bob, say(ann, "hello")), "hello");
    struct device *anew = begun_anew(bob);
    assert_string_equal(hear(bob, say(ann, "is that you?")), "is that you?");
    assert_string_equal(person_do(anew, people_tell, "ann", NULL).said, "");
    assert_true(known_read(anew, slice_of_text("ann"), &known));
    assert_true(known_read(anew, slice_of_text("bob"), &own));
    roster_number(&known.roster, &own.roster, number);
    arena_clear(&anew->arena);
    assert_string_equal(person_do(ann, people_verify, "bob", number).said, "");
    size_t message = say(ann, "it is you");
    assert_int_equal(hear(bob, message)[0], '[');
    assert_string_equal(hear(anew, message), "it is you");
    device_close(anew);
}

/* It cannot know that it is not the first. The nodes gain no reader by it, and all are told. */
static void a_new_device_that_is_shown_no_roster_begins_anew(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen(), *tablet = device_of("ann", "tablet");
    device_speak_as(tablet, ann->speaks_as);
    minutes_pass(tablet);
    register_set(roster_of("ann"), "", 0);
    publish(tablet);
    minutes_pass(bob);
    size_t message = say(bob, "who is there?");
    assert_string_equal(hear(tablet, message), "who is there?");
    assert_int_equal(sents[message].reader_count, 2);
    publish(ann);
    assert_non_null(strstr(notices(bob), "ann: has reset their devices to one, tablet"));
    assert_non_null(strstr(notices(ann), "ann: has reset their devices to one, tablet"));
    device_close(tablet);
    device_close(laptop);
}

/* An act has 138 bytes beside its name, and one more if that is long. */
static void thief_fills(struct device *thief, size_t size)
{
    char name[501];
    const struct entry *roster = roster_of("ann");
    while (roster->size < size) {
        const size_t left = size - roster->size;
        const size_t bytes = left >= 778 ? 500 : left >= 278 ? 1 : left - (left > 265 ? 139 : 138);
        memset(name, 'n', bytes);
        name[bytes] = '\0';
        thief_writes(thief, slice_of(roster->value, roster->size), name);
    }
    assert_int_equal(roster->size, size);
}

static void a_roster_is_used_to_its_last_byte(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    thief_fills(laptop, ROSTER_MAX_BYTES - 138 - strlen("laptop"));
    assert_string_equal(person_do(ann, people_unlink, "laptop", NULL).said, "");
    device_close(laptop);
}

static void a_new_beginning_keeps_a_past_of_half_the_room(void **state)
{
    (void)state;
    struct device *laptop = laptop_stolen();
    thief_fills(laptop, ROSTER_MAX_BYTES / 2);
    assert_string_equal(person_do(ann, people_reset, "", NULL).said, "");
    assert_true(roster_of("ann")->size > ROSTER_MAX_BYTES / 2);
    device_close(laptop);
}

/* A roster with one more would be nobody's to read, its writer's neither. */
static void a_user_links_32_devices_and_then_only_in_anothers_place(void **state)
{
    (void)state;
    const struct entry *roster = roster_of("ann");
    for (uint8_t i = 2; i < ROSTER_DEVICES_MAX; i++) {
        const char name[] = {'x', (char)('A' + i), '\0'};
        thief_lets_in(ann, slice_of(roster->value, roster->size), name, i);
    }
    device_close(linked(ann, "laptop"));
    struct device *tablet = published("ann", "tablet");
    const size_t size = roster->size;
    const struct doing refused = person_do(ann, people_link, "tablet", digits_of(tablet));
    assert_int_equal(refused.code, COLUMBA_ERROR_TOO_LARGE);
    assert_string_equal(refused.said, "a user can have at most 32 devices: unlink one first");
    assert_int_equal(roster->size, size);
    device_close(linked(ann, "xC"));
    assert_string_equal(change(ann, people_unlink, "laptop"), "");
    assert_string_equal(person_do(ann, people_link, "tablet", digits_of(tablet)).said, "");
    assert_string_equal(hear(tablet, say(bob, "all of you")), "all of you");
    device_close(tablet);
}

int test_secure_rosters(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_linked_device_is_in_all_groups_and_an_unlinked_one_in_none),
        TEST(a_linked_device_needs_no_other_ones_help),
        TEST(a_device_is_linked_by_its_own_digits_only),
        TEST(a_device_that_the_nodes_invent_is_refused_and_told),
        TEST(an_older_roster_is_refused_and_told),
        TEST(packages_of_another_device_are_refused),
        TEST(nobody_writes_as_another_users_device),
        TEST(rosters_that_cannot_be_read_now_stop_no_message),
        TEST(whoever_runs_the_nodes_is_nobodys_first_device),
        TEST(whoever_runs_the_nodes_writes_as_nobody),
        TEST(a_stolen_device_does_not_outlive_a_new_beginning),
        TEST(an_unlinked_device_is_told_why_it_cannot_send),
        TEST(lost_devices_read_nothing_after_a_new_beginning),
        TEST(an_alert_for_nothing_is_ended_by_one_commit),
        TEST(a_group_that_is_clogged_keeps_no_alert_from_the_others),
        TEST(a_roster_that_a_stolen_device_has_filled_is_begun_anew),
        TEST(a_roster_that_cannot_be_read_is_not_written_over),
        TEST(a_device_that_names_nobody_is_put_out),
        TEST(nodes_that_name_members_without_end_keep_no_device_in),
        TEST(ones_own_digits_make_no_roster_true),
        TEST(numbers_are_compared_and_hold_until_a_device_changes),
        TEST(lost_devices_are_out_once_the_digits_are_compared),
        TEST(a_new_device_that_is_shown_no_roster_begins_anew),
        TEST(a_roster_is_used_to_its_last_byte),
        TEST(a_new_beginning_keeps_a_past_of_half_the_room),
        TEST(a_user_links_32_devices_and_then_only_in_anothers_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
