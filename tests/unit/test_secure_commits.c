/* Of test_secure: a member who sends what MLS allows, and a conversation has no place for. */
#include "secure_trio.h"

#include "client/mls/group.h"

static struct mls_group *mls_of(struct device *device)
{
    return container_of(device->groups.next, struct member_group, link)->mls;
}

static void all_three_talk(void)
{
    member_set("carl", true);
    assert_string_equal(hear(carl, say(ann, "all of us")), "all of us");
    assert_string_equal(hear(bob, sent_count - 1), "all of us");
}

/* As a message of carl's. */
static size_t carl_posts(struct slice body)
{
    const struct columba_id id = next_id("carl");
    text_store(TEXT_MESSAGE, &id, "carl", body);
    return sent_count - 1;
}

/* As the commit that ends the epoch in which he is. */
static void carl_offers(struct slice value)
{
    const struct columba_cas_change offer = {
        .name = group_register(carl, mls_group_epoch(mls_of(carl))),
        .value = value.data,
        .value_bytes = value.size};
    assert_true(register_change(&offer));
    arena_clear(&carl->arena);
}

/* That the device be added. */
static struct mls_buffer carl_proposes(struct device *device)
{
    struct mls_key_package *package = file_last_resort(device);
    const struct mls_proposal_options add = {.kind = MLS_PROPOSE_ADD,
                                             .key_package = mls_key_package_message(package)};
    struct mls_buffer proposal;
    assert_int_equal(mls_group_propose(mls_of(carl), &add, &proposal), MLS_OK);
    mls_key_package_destroy(package);
    return proposal;
}

static void who_leaves_proposes_no_successor(bool is_posted)
{
    all_three_talk();
    struct device *spy = published("spy", "phone");
    struct mls_buffer proposal = carl_proposes(spy);
    if (is_posted) {
        assert_int_equal(hear(ann, carl_posts(mls_buffer_done(&proposal)))[0], '[');
    } else {
        carl_offers(mls_buffer_done(&proposal));
    }
    member_set("carl", false);
    size_t message = say(ann, "bob alone");
    assert_int_equal(sents[message].reader_count, 2);
    assert_string_equal(hear(bob, message), "bob alone");
    assert_string_equal(refusals_of(ann), is_posted ? "00000100" : "00100000");
    mls_buffer_clear(&proposal);
    device_close(spy);
}

static void a_proposal_as_a_message_lets_nobody_in(void **state)
{
    (void)state;
    who_leaves_proposes_no_successor(true);
}

static void a_proposal_as_a_commit_lets_nobody_in(void **state)
{
    (void)state;
    who_leaves_proposes_no_successor(false);
}

static void a_proposal_keeps_nobody_from_sending(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    struct mls_buffer proposal = carl_proposes(spy);
    assert_int_equal(hear(ann, carl_posts(mls_buffer_done(&proposal)))[0], '[');
    assert_string_equal(hear(bob, say(ann, "all the same")), "all the same");
    mls_buffer_clear(&proposal);
    device_close(spy);
}

static void a_commit_as_a_message_keeps_nobody_from_the_true_one(void **state)
{
    (void)state;
    struct mls_commit_bundle bundle;
    all_three_talk();
    assert_int_equal(mls_group_commit(mls_of(carl), NULL, &bundle), MLS_OK);
    assert_int_equal(hear(bob, carl_posts(mls_buffer_done(&bundle.commit)))[0], '[');
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(bob, say(ann, "without carl")), "without carl");
    mls_commit_bundle_clear(&bundle);
}

/* Bob looks for a commit before he has read it. */
static void a_message_as_a_commit_is_still_read(void **state)
{
    (void)state;
    all_three_talk();
    size_t message = say(ann, "do not trust carl");
    carl_offers(slice_of(sents[message].body, sents[message].size));
    say(bob, "any news?");
    assert_string_equal(hear(bob, message), "do not trust carl");
}

/* With its row, as any commit. The bundle is cleared. */
static void carl_publishes(struct mls_commit_bundle *bundle)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct slice commit = mls_buffer_done(&bundle->commit);
    const struct columba_row_column columns[] = {
        {.name = "info", .value = bundle->group_info.data, .value_bytes = bundle->group_info.size},
        {.name = "welcome", .value = bundle->welcome.data, .value_bytes = bundle->welcome.size}};
    uint8_t row[ID_BYTES + CHANGE_KEY_BYTES];
    memcpy(row, garden.bytes, ID_BYTES);
    change_key(mls_group_epoch(mls_of(carl)), commit, row + ID_BYTES);
    row_put(&(struct columba_row_write){.table = "mls changes",
                                        .partition = garden.bytes,
                                        .partition_bytes = ID_BYTES,
                                        .row = row + ID_BYTES,
                                        .row_bytes = CHANGE_KEY_BYTES,
                                        .columns = columns,
                                        .column_count = 2});
    if (bundle->welcome.size > 0) { /* only Ann is told */
        row_put(&(struct columba_row_write){.table = "mls welcomes",
                                            .partition = ann->credential,
                                            .partition_bytes = ann->credential_size,
                                            .row = row,
                                            .row_bytes = sizeof(row)});
    }
    carl_offers(commit);
    mls_commit_bundle_clear(bundle);
}

static struct mls_commit_bundle carl_makes(const struct mls_commit_options *options)
{
    struct mls_commit_bundle bundle;
    assert_int_equal(mls_group_commit(mls_of(carl), options, &bundle), MLS_OK);
    return bundle;
}

static void carl_commits(const struct mls_commit_options *options)
{
    struct mls_commit_bundle bundle = carl_makes(options);
    carl_publishes(&bundle);
}

static void carl_commits_without_info(const struct mls_commit_options *options)
{
    struct mls_commit_bundle bundle = carl_makes(options);
    memset(bundle.group_info.data, 7, bundle.group_info.size);
    carl_publishes(&bundle);
}

/* Ann and Bob read each other, and nobody else does once Carl is out. */
static void the_two_go_on(void)
{
    assert_string_equal(change(ann, members_remove, "carl"), "");
    size_t message = say(ann, "we two");
    assert_int_equal(sents[message].reader_count, 2);
    assert_string_equal(hear(bob, message), "we two");
    assert_string_equal(hear(ann, say(bob, "at last")), "at last");
}

static void no_commit_closes_a_group(void **state)
{
    (void)state;
    const struct mls_reinit_options reinit = {.group_id = slice_of_text("elsewhere"),
                                              .version = 1,
                                              .suite =
                                                  MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519};
    all_three_talk();
    carl_commits(&(struct mls_commit_options){.reinit = &reinit});
    assert_string_equal(hear(bob, say(ann, "still here")), "still here");
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(ann, say(bob, "so am I")), "so am I");
    assert_string_equal(refusals_of(ann), "00100000");
}

static void who_is_put_out_by_a_member_can_be_added_again(void **state)
{
    (void)state;
    all_three_talk();
    const uint32_t leaf = mls_group_own_leaf(mls_of(bob));
    carl_commits(&(struct mls_commit_options){.remove = &leaf, .remove_count = 1});
    assert_int_equal(hear(bob, say(ann, "where is bob?"))[0], '[');
    assert_string_equal(change(ann, members_add, "bob"), "");
    assert_string_equal(hear(bob, say(ann, "bob too")), "bob too");
}

/* What Carl seals for the device from now on does not open. A second call undoes it. */
static void carl_mistakes_key_of(struct device *device)
{
    struct mls_tree *tree = mls_of(carl)->current->tree;
    const struct slice key =
        mls_tree_leaf(tree, mls_group_own_leaf(mls_of(device)))->encryption_key;
    ((uint8_t *)(uintptr_t)key.data)[5] ^= 1;
}

static void carl_strands(struct device *device, const struct mls_commit_options *options)
{
    carl_mistakes_key_of(device);
    struct mls_commit_bundle bundle = carl_makes(options);
    carl_mistakes_key_of(device); /* so that his group info is true */
    mls_buffer_clear(&bundle.group_info);
    mls_write_message_head(&bundle.group_info, MLS_WIRE_GROUP_INFO);
    assert_int_equal(mls_epoch_write_info(mls_of(carl), mls_of(carl)->own->epoch, true, true,
                                          &bundle.group_info),
                     MLS_OK);
    carl_publishes(&bundle);
}

static void who_gets_a_wrong_path_secret_comes_back(void **state)
{
    (void)state;
    all_three_talk();
    carl_strands(bob, NULL);
    assert_int_equal(hear(bob, say(ann, "lost on bob"))[0], '[');
    assert_string_equal(refusals_of(ann), "00000000");
    assert_string_equal(hear(bob, say(ann, "bob is back")), "bob is back");
    assert_int_equal(refusals_of(bob)[REFUSED_COMMIT], '1');
    the_two_go_on();
}

static void who_finds_no_way_back_does_with_the_next_commit(void **state)
{
    (void)state;
    all_three_talk();
    carl_mistakes_key_of(bob);
    carl_commits_without_info(NULL);
    assert_int_equal(hear(bob, say(ann, "lost on bob"))[0], '[');
    assert_string_equal(change(ann, members_remove, "carl"), "");
    assert_string_equal(hear(ann, say(bob, "back")), "back");
}

static void a_wrong_confirmation_strands_nobody(void **state)
{
    (void)state;
    all_three_talk();
    mls_of(carl)->current->secrets->init[0] ^= 1;
    carl_commits_without_info(NULL);
    assert_string_equal(hear(bob, say(ann, "still here")), "still here");
    the_two_go_on();
    assert_string_equal(refusals_of(ann), "00100000");
}

static void a_commit_of_a_proposal_that_nobody_has_strands_nobody(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    struct mls_buffer proposal = carl_proposes(spy);
    carl_commits_without_info(NULL);
    the_two_go_on();
    mls_buffer_clear(&proposal);
    device_close(spy);
}

static void a_key_that_nobody_has_strands_nobody(void **state)
{
    (void)state;
    const struct mls_psk psk = {.id = slice_of_text("mine"), .secret = slice_of_text("alone")};
    all_three_talk();
    assert_int_equal(mls_group_add_psk(mls_of(carl), &psk), MLS_OK);
    carl_commits_without_info(&(struct mls_commit_options){.psk_ids = &psk.id, .psk_count = 1});
    assert_string_equal(hear(ann, say(bob, "still here")), "still here");
    the_two_go_on();
}

static void no_commit_changes_the_extensions(void **state)
{
    (void)state;
    struct mls_buffer list = mls_buffer_of(memory_system());
    all_three_talk();
    assert_int_equal(mls_extensions_add_sender(carl->identity, &list), MLS_OK);
    const struct slice extensions = mls_buffer_done(&list);
    carl_mistakes_key_of(ann); /* she is not to think that the others have taken it */
    carl_commits(&(struct mls_commit_options){.extensions = &extensions});
    the_two_go_on();
    assert_int_equal(mls_group_extensions(mls_of(ann)).size, 0);
    assert_string_equal(refusals_of(ann), "00100000");
    mls_buffer_clear(&list);
}

static void whom_a_member_adds_unasked_reads_nothing(void **state)
{
    (void)state;
    all_three_talk();
    struct device *others[] = {published("spy", "phone"), published("bob", "unlinked")};
    for (size_t i = 0; i < 2; i++) {
        struct mls_key_package *package = file_last_resort(others[i]);
        const struct slice add = mls_key_package_message(package);
        carl_commits(&(struct mls_commit_options){.add = &add, .add_count = 1});
        size_t message = say(ann, "we three");
        assert_int_equal(sents[message].reader_count, 3);
        assert_string_equal(hear(carl, message), "we three");
        mls_key_package_destroy(package);
        device_close(others[i]);
    }
}

/* Bob does not see the commit that lets the spy in: he comes back into a group that has it. */
static void a_way_back_hides_no_stranger(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    struct mls_key_package *package = file_last_resort(spy);
    const struct slice add = mls_key_package_message(package);
    carl_strands(bob, &(struct mls_commit_options){.add = &add, .add_count = 1, .with_path = true});
    assert_int_equal(sents[say(bob, "we three")].reader_count, 3);
    assert_int_equal(refusals_of(bob)[REFUSED_COMMIT], '1');
    mls_key_package_destroy(package);
    device_close(spy);
}

/* Carl's commit wins against the one that Ann makes before her text. It puts her out and invites
 * her again, so she does not see whom else it adds. */
static void a_welcome_in_a_race_hides_no_stranger(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    struct mls_key_package *packages[] = {file_last_resort(ann), file_last_resort(spy)};
    const struct slice add[] = {mls_key_package_message(packages[0]),
                                mls_key_package_message(packages[1])};
    const uint32_t leaf = mls_group_own_leaf(mls_of(ann));
    struct doing doing = say_begin(ann, "without bob");
    member_set("bob", false);
    all_read(ann);
    doing_begin(ann, &doing, message_send);
    while (ann->ask.type != ASK_REGISTER_CHANGE) {
        assert_true(world_step(ann));
    }
    carl_commits(&(struct mls_commit_options){
        .add = add, .add_count = 2, .remove = &leaf, .remove_count = 1});
    doing_end(ann, &doing);
    assert_string_equal(doing.said, READ_FIRST_TEXT);
    assert_int_equal(sents[say(ann, "without bob")].reader_count, 2);
    mls_key_package_destroy(packages[0]);
    mls_key_package_destroy(packages[1]);
    device_close(spy);
}

static void who_is_added_without_a_welcome_can_be_removed_and_added(void **state)
{
    (void)state;
    all_three_talk();
    struct mls_key_package *package = file_last_resort(bob);
    const struct slice add = mls_key_package_message(package);
    const uint32_t leaf = mls_group_own_leaf(mls_of(bob));
    carl_commits(&(struct mls_commit_options){
        .add = &add, .add_count = 1, .remove = &leaf, .remove_count = 1});
    assert_int_equal(hear(bob, say(ann, "where is bob?"))[0], '[');
    assert_string_equal(change(ann, members_remove, "bob"), "");
    assert_string_equal(change(ann, members_add, "bob"), "");
    the_two_go_on();
    mls_key_package_destroy(package);
}

/* Under his own name with another key, and under Bob's. */
static void carl_becomes(struct slice credential, bool is_taken)
{
    struct mls_identity *other;
    assert_int_equal(mls_identity_create(NULL, MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519,
                                         credential, &other),
                     MLS_OK);
    assert_int_equal(mls_group_set_next_identity(mls_of(carl), other), MLS_OK);
    carl_commits(NULL);
    assert_int_equal(sents[say(ann, "to whom?")].reader_count, 3);
    assert_false(group_has(mls_of(ann), credential, mls_identity_signature_key(other)));
    assert_string_equal(refusals_of(ann), is_taken ? "00000000" : "00100000");
    the_two_go_on();
    assert_int_equal(mls_group_set_next_identity(mls_of(carl), NULL), MLS_OK);
    mls_identity_destroy(other);
}

static void a_path_with_another_key_is_put_out(void **state)
{
    (void)state;
    all_three_talk();
    carl_becomes(slice_of(carl->credential, carl->credential_size), true);
}

static void a_path_with_another_name_is_refused(void **state)
{
    (void)state;
    all_three_talk();
    carl_becomes(slice_of(bob->credential, bob->credential_size), false);
}

static void a_member_lets_nobody_in_from_outside(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    const uint32_t leaf = mls_group_own_leaf(mls_of(bob));
    struct mls_buffer info, commit;
    struct mls_group *joined;
    assert_int_equal(mls_group_info(mls_of(carl), true, &info), MLS_OK);
    for (unsigned replaces = 0; replaces < 2; replaces++) {
        const struct mls_join_options options = {.replaced_leaf = replaces ? &leaf : NULL};
        assert_int_equal(mls_group_join_external(spy->identity, mls_buffer_done(&info), &options,
                                                 &joined, &commit),
                         MLS_OK);
        const char *name = group_register(carl, mls_group_epoch(mls_of(carl)));
        assert_true(register_change(&(struct columba_cas_change){
            .name = name, .revision = replaces, .value = commit.data, .value_bytes = commit.size}));
        assert_string_equal(hear(bob, say(ann, "we three")), "we three");
        assert_int_equal(sents[sent_count - 1].reader_count, 3);
        mls_group_destroy(joined);
        mls_buffer_clear(&commit);
    }
    assert_string_equal(refusals_of(ann), "00200000");
    arena_clear(&carl->arena);
    mls_buffer_clear(&info);
    device_close(spy);
}

/* An error, and no verdict: its page fails, and comes again. */
static void a_deletion_waits_for_the_roster(void **state)
{
    (void)state;
    all_three_talk();
    const struct task task = {.message = sents[0].id, .change = next_id("ann"), .from = "ann"};
    struct doing doing = {.task = task};
    doing_begin(ann, &doing, message_delete);
    doing_end(ann, &doing);
    doing = (struct doing){.task = task};
    doing_begin(bob, &doing, deletion_read);
    while (world_step_but(bob, bob->ask.type == ASK_REGISTER ? ERR_OVERLOADED : COLUMBA_OK)) {
    }
    assert_int_equal(doing.code, COLUMBA_ERROR_OVERLOADED);
    assert_string_equal(refusals_of(bob), "00000000");
    doing = (struct doing){.task = task};
    doing_begin(bob, &doing, deletion_read);
    doing_end(bob, &doing);
    assert_true(doing.task.is_proven);
}

int test_secure_commits(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_proposal_as_a_message_lets_nobody_in),
        TEST(a_proposal_as_a_commit_lets_nobody_in),
        TEST(a_proposal_keeps_nobody_from_sending),
        TEST(a_commit_as_a_message_keeps_nobody_from_the_true_one),
        TEST(a_message_as_a_commit_is_still_read),
        TEST(no_commit_closes_a_group),
        TEST(who_is_put_out_by_a_member_can_be_added_again),
        TEST(who_gets_a_wrong_path_secret_comes_back),
        TEST(who_finds_no_way_back_does_with_the_next_commit),
        TEST(a_wrong_confirmation_strands_nobody),
        TEST(a_commit_of_a_proposal_that_nobody_has_strands_nobody),
        TEST(a_key_that_nobody_has_strands_nobody),
        TEST(no_commit_changes_the_extensions),
        TEST(whom_a_member_adds_unasked_reads_nothing),
        TEST(a_way_back_hides_no_stranger),
        TEST(a_welcome_in_a_race_hides_no_stranger),
        TEST(who_is_added_without_a_welcome_can_be_removed_and_added),
        TEST(a_path_with_another_key_is_put_out),
        TEST(a_path_with_another_name_is_refused),
        TEST(a_member_lets_nobody_in_from_outside),
        TEST(a_deletion_waits_for_the_roster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
