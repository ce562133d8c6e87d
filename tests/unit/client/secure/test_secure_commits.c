/* Of test_secure: a member who sends what MLS allows, and a conversation has no place for. */
#include "secure_trio.h"

#include "client/mls/group/group.h"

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
    struct entry *entry = epoch_register(mls_group_epoch(mls_of(carl)));
    assert_int_equal(entry->revision, 0);
    register_set(entry, value.data, value.size);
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

/* Its rows, as of any commit. */
static void rows_write(uint64_t epoch, const struct mls_commit_bundle *bundle)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct slice commit = mls_buffer_done(&bundle->commit);
    const struct columba_row_column columns[] = {
        {.name = "info", .value = bundle->group_info.data, .value_bytes = bundle->group_info.size},
        {.name = "welcome", .value = bundle->welcome.data, .value_bytes = bundle->welcome.size}};
    uint8_t row[ID_BYTES + CHANGE_KEY_BYTES];
    memcpy(row, garden.bytes, ID_BYTES);
    change_key(epoch, commit, row + ID_BYTES);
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
}

/* The bundle is cleared. */
static void carl_publishes(struct mls_commit_bundle *bundle)
{
    rows_write(mls_group_epoch(mls_of(carl)), bundle);
    carl_offers(mls_buffer_done(&bundle->commit));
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
    assert_string_equal(hear(bob, say(ann, "where is bob?")), "where is bob?");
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

static void a_message_far_ahead_brings_a_stranded_device_back(void **state)
{
    (void)state;
    all_three_talk();
    carl_strands(bob, NULL);
    for (unsigned i = 0; i < MLS_PAST_EPOCHS_MAX; i++) {
        assert_string_equal(change(ann, i % 2 ? members_add : members_remove, "carl"), "");
    }
    hear(bob, say(ann, "lost on bob"));
    assert_string_equal(hear(bob, say(ann, "bob is back")), "bob is back");
}

static void who_finds_no_way_back_does_with_the_next_commit(void **state)
{
    (void)state;
    all_three_talk();
    carl_mistakes_key_of(bob);
    carl_commits_without_info(NULL);
    assert_int_equal(hear(bob, say(ann, "lost on bob"))[0], '[');
    assert_string_equal(say_try(bob).said, NOT_IN_TEXT);
    while (newest_row("mls changes") != NULL) {
        newest_row("mls changes")->key[0] = '\0';
    }
    assert_string_equal(say_try(bob).said, NOT_IN_TEXT);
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

static void nobody_from_outside_takes_a_members_leaf(void **state)
{
    (void)state;
    all_three_talk();
    struct device *spy = published("spy", "phone");
    const uint32_t leaf = mls_group_own_leaf(mls_of(bob));
    struct mls_buffer info, commit;
    struct mls_group *joined;
    assert_int_equal(mls_group_info(mls_of(carl), true, &info), MLS_OK);
    const struct mls_join_options options = {.replaced_leaf = &leaf};
    assert_int_equal(
        mls_group_join_external(spy->identity, mls_buffer_done(&info), &options, &joined, &commit),
        MLS_OK);
    const char *name = group_register(carl, mls_group_epoch(mls_of(carl)));
    assert_true(
        register_change(&(struct columba_cas_change){.name = name,
                                                     .revision = register_of(name, true)->revision,
                                                     .value = commit.data,
                                                     .value_bytes = commit.size}));
    assert_string_equal(hear(bob, say(ann, "we three")), "we three");
    assert_int_equal(sents[sent_count - 1].reader_count, 3);
    mls_group_destroy(joined);
    mls_buffer_clear(&commit);
    assert_string_equal(refusals_of(ann), "00100000");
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

/* With Ann in it, and as if it were the garden's. */
static void carl_founds(const char *conversation, struct slice extensions, bool has_won)
{
    const struct id ids_twice[2] = {id_of_name(ID_CONVERSATION, slice_of_text(conversation))};
    const struct mls_group_options options = {.group_id = slice_of(ids_twice, sizeof(ids_twice)),
                                              .extensions = extensions};
    struct mls_key_package *package = file_last_resort(ann);
    const struct slice add = mls_key_package_message(package);
    struct mls_commit_bundle bundle;
    struct mls_group *group;
    assert_int_equal(mls_group_create(carl->identity, &options, &group), MLS_OK);
    assert_int_equal(
        mls_group_commit(group, &(struct mls_commit_options){.add = &add, .add_count = 1}, &bundle),
        MLS_OK);
    rows_write(0, &bundle);
    register_set(epoch_register(0), bundle.commit.data, bundle.commit.size - !has_won);
    mls_commit_bundle_clear(&bundle);
    mls_group_destroy(group);
    mls_key_package_destroy(package);
}

/* Neither by its welcome nor by its group info. */
static void nobody_enters_a_group_that_has_lost_or_is_anothers_or_has_extensions(void **state)
{
    (void)state;
    struct mls_buffer list = mls_buffer_of(memory_system());
    assert_int_equal(mls_extensions_add_sender(carl->identity, &list), MLS_OK);
    carl_founds("garden", slice_of(NULL, 0), false);
    assert_string_equal(change(ann, group_look, ""), NOT_IN_TEXT);
    assert_string_equal(refusals_of(ann), "00000000");
    carl_founds("pond", slice_of(NULL, 0), true);
    assert_string_equal(say_try(ann).said, NOT_IN_TEXT);
    assert_string_equal(refusals_of(ann), "00000020");
    carl_founds("garden", mls_buffer_done(&list), true);
    assert_string_equal(say_try(ann).said, NOT_IN_TEXT);
    assert_string_equal(refusals_of(ann), "00000040");
    carl_founds("garden", slice_of(NULL, 0), true);
    assert_string_equal(change(ann, group_look, ""), "");
    mls_buffer_clear(&list);
}

static void a_text_is_taken_in_its_form_alone(void **state)
{
    (void)state;
    static const struct {
        uint8_t head[2], told_kind;
        size_t label_bytes, text_bytes; /* 0: all */
        bool is_taken;
    } cases[] = {{{4, TEXT_MESSAGE}, TEXT_MESSAGE, 16, 0, true},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 20, 0, true},
                 {{4, TEXT_EDIT}, TEXT_EDIT, 40, 0, true},
                 {{4, TEXT_REACTION}, TEXT_REACTION, 16, 2, true},
                 {{3, TEXT_MESSAGE}, TEXT_MESSAGE, 16, 0, false},
                 {{5, TEXT_MESSAGE}, TEXT_MESSAGE, 16, 0, false},
                 {{4, TEXT_EDIT}, TEXT_MESSAGE, 16, 0, false},
                 {{4, TEXT_MESSAGE}, TEXT_EDIT, 16, 0, false},
                 {{4, TEXT_MESSAGE}, TEXT_REACTION, 16, 0, false},
                 {{4, TEXT_REACTION}, TEXT_REACTION, 16, 1, false},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 16, 5, false},
                 {{4, TEXT_EDIT}, TEXT_EDIT, 16, 5, false},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 0, 0, false},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 17, 0, false},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 36, 0, false},
                 {{4, TEXT_MESSAGE}, TEXT_MESSAGE, 41, 0, false}};
    const struct slice content = content_of("carl", "made by hand");
    uint64_t forgeries = 0;
    all_three_talk();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct columba_id id = next_id("carl");
        uint8_t text[200] = {cases[i].head[0], cases[i].head[1]}, label[41] = {0};
        const size_t size = cases[i].text_bytes > 0 ? cases[i].text_bytes : 2 + content.size;
        struct mls_buffer sealed;
        struct refusals refusals;
        memcpy(text + 2, content.data, content.size);
        memcpy(label, id.bytes, ID_BYTES);
        assert_int_equal(mls_group_encrypt(mls_of(carl), slice_of(text, size),
                                           slice_of(label, cases[i].label_bytes), &sealed),
                         MLS_OK);
        text_store(cases[i].told_kind, &id, "carl", mls_buffer_done(&sealed));
        mls_buffer_clear(&sealed);
        assert_int_equal(strstr(hear(bob, sent_count - 1), "from what the nodes report") == NULL,
                         cases[i].is_taken);
        assert_int_equal(refusals_read(bob, &refusals), COLUMBA_OK);
        assert_int_equal(refusals.counts[REFUSED_FORGERY], forgeries += !cases[i].is_taken);
    }
    assert_non_null(strstr(hear_as(bob, amend(carl, TEXT_REACTION, 0, "+1"), "ann"),
                           "from what the nodes report"));
}

/* Bob's own key has signed them, for a name that his roster does not give it. */
static void a_package_under_another_name_lets_nobody_in(void **state)
{
    (void)state;
    static const char names[][10] = {"ann\0phone", "bob\0phony"};
    struct device *laptop = linked(bob, "laptop");
    struct entry *row = newest_row("mls devices");
    claims_of(laptop)->revision = 1000;
    for (size_t i = 0; i < 2; i++) {
        struct mls_identity *identity;
        struct mls_key_package *package;
        assert_int_equal(mls_identity_load(
                             &bob->environment, MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519,
                             slice_of(names[i], 9), mls_identity_seed(laptop->identity), &identity),
                         MLS_OK);
        assert_int_equal(mls_key_package_create(identity, NULL, &package), MLS_OK);
        const struct slice bytes = mls_key_package_message(package);
        free(row->columns[1].value);
        row->columns[1].value = copy_of(bytes.data, bytes.size);
        row->columns[1].size = bytes.size;
        mls_key_package_destroy(package);
        mls_identity_destroy(identity);
        assert_string_equal(change(ann, members_add, "bob"), "");
        assert_int_equal(mls_group_member_count(ann->group->mls), 2);
        assert_int_equal(refusals_of(ann)[REFUSED_PACKAGE], '1' + i);
    }
    assert_false(group_has(ann->group->mls, slice_of(names[1], 9),
                           mls_identity_signature_key(bob->identity)));
    device_close(laptop);
}

/* It would lead to sending keys that he has used. */
static void the_nodes_have_no_welcome_by_the_last_resort_taken_twice(void **state)
{
    (void)state;
    struct doing doing;
    claims_of(bob)->revision = 1000;
    say(ann, "first");
    say(bob, "with the first keys");
    assert_string_equal(change(ann, members_remove, "bob"), "");
    hear(bob, say(ann, "without bob"));
    all_read(bob);
    change_begin(bob, &doing, group_look, "");
    assert_int_equal(change_epoch(slice_of(bob->from + ID_BYTES, 8)),
                     mls_group_epoch(bob->group->mls));
    bob->ask.of.range.from = NULL;
    doing_end(bob, &doing);
    assert_string_equal(doing.said, NOT_IN_TEXT);
}

/* The signature is over a context, the conversation and the message. */
static void a_deletion_holds_for_its_message_and_with_its_whole_signature(void **state)
{
    (void)state;
    struct device *laptop = linked(ann, "laptop");
    all_three_talk();
    for (unsigned is_hiding = 0; is_hiding < 2; is_hiding++) {
        const struct task task = {.message = sents[0].id, .change = next_id("ann"), .from = "ann"};
        struct device *reader = is_hiding ? laptop : bob;
        struct doing doing = {.task = task};
        uint8_t text[18 + 2 * ID_BYTES] = {0};
        hear(reader, 0);
        doing_begin(ann, &doing, is_hiding ? message_hide : message_delete);
        doing_end(ann, &doing);
        struct entry *row = newest_row(is_hiding ? "mls hidings" : "mls deletions");
        strcpy((char *)text, is_hiding ? "columba hiding 1" : "columba deletion 1");
        memcpy(text + 18, doing.task.conversation_id.bytes, ID_BYTES);
        memcpy(text + 18 + ID_BYTES, task.message.bytes, ID_BYTES);
        assert_int_equal(crypto_sign_verify_detached(row->columns[1].value, text, sizeof(text),
                                                     row->columns[0].value),
                         0);
        for (unsigned lie = 0; lie <= 3; lie++) {
            row->columns[0].size = 32 + (lie == 0);
            row->columns[1].size = 64 + (lie == 1);
            row->columns[1].value[40] ^= lie >= 2;
            doing = (struct doing){.task = task};
            doing_begin(reader, &doing, is_hiding ? hiding_read : deletion_read);
            doing_end(reader, &doing);
            assert_int_equal(doing.task.is_proven, lie == 3);
            assert_true(lie == 3 || strstr(doing.task.problem_text,
                                           is_hiding ? "this user deleted it"
                                                     : "the sender's linked devices") != NULL);
        }
        assert_string_equal(refusals_of(reader), "00000100");
    }
    device_close(laptop);
}

static void an_alert_names_up_to_sixteen_users_the_newest_first_and_each_once(void **state)
{
    (void)state;
    uint8_t alerts[2][11 + 17 * ID_BYTES] = {0};
    struct columba_cas_value value = {0};
    for (unsigned i = 0; i < 20; i++) {
        const struct id user = {{[15] = (uint8_t)(i < 19 ? i : 10)}};
        value.value_bytes = alert_make(&value, &user, alerts[i % 2]);
        value.value = alerts[i % 2];
        assert_int_equal(alert_users(&value).size, (i < 16 ? i + 1 : 16) * ID_BYTES);
    }
    assert_memory_equal(value.value, "begun anew ", 11);
    for (unsigned i = 0; i < 16; i++) {
        assert_int_equal(alert_users(&value).data[i * ID_BYTES + 15], i == 0  ? 10
                                                                      : i < 9 ? 19 - i
                                                                              : 18 - i);
    }
    for (value.value_bytes = 0; value.value_bytes <= sizeof(alerts[1]); value.value_bytes++) {
        const size_t size = value.value_bytes;
        assert_int_equal(change_is_vacant(&value),
                         size > 11 && size % 16 == 11 && size < sizeof(alerts[1]));
    }
    alerts[1][10] = '!';
    value.value_bytes = 11 + ID_BYTES;
    assert_false(change_is_vacant(&value));
}

/* All that Ann knows is fresh. One user of the alert is nobody, whose id is nearly Carl's. */
static void each_user_of_an_alert_is_looked_at_and_no_other(void **state)
{
    (void)state;
    struct id users[] = {id_of_name(ID_USER, slice_of_text("carl")),
                         {{1}},
                         id_of_name(ID_USER, slice_of_text("bob"))};
    uint8_t alert[11 + sizeof(users)] = ALERT;
    struct doing doing;
    all_three_talk();
    users[0].bytes[15] ^= 1;
    memcpy(alert + 11, users, sizeof(users));
    carl_offers(slice_of(alert, sizeof(alert)));
    change_begin(ann, &doing, group_look, "");
    world_step(ann);
    assert_string_equal(ann->ask.of.name, roster_name("bob"));
    world_step(ann);
    assert_true(doing.is_done);
    assert_string_equal(refusals_of(ann), "00000000");
}

static void who_is_stranded_by_the_commit_that_wins_is_told_to_try_again(void **state)
{
    (void)state;
    struct doing doing;
    all_three_talk();
    change_begin(ann, &doing, members_remove, "carl");
    go_to_the_register(ann);
    carl_strands(ann, NULL);
    doing_end(ann, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_STALE_MEMBERS);
    the_two_go_on();
}

static void a_founder_keeps_its_group_if_the_outcome_of_its_commit_was_unknown(void **state)
{
    (void)state;
    const struct columba_error_info unknown = {.code = COLUMBA_ERROR_CORRUPT,
                                               .outcome_unknown = true};
    struct doing doing = say_begin(ann, "first");
    doing_begin(ann, &doing, message_send);
    while (ann->ask.type != ASK_REGISTER_CHANGE || ann->draft == NULL) {
        assert_true(world_step(ann));
    }
    assert_true(world_do(ann).value.was_changed);
    world_answer(ann, &(struct answer){.error = &unknown});
    doing_end(ann, &doing);
    assert_int_equal(doing.code, COLUMBA_ERROR_OK);
    assert_int_equal(mls_group_epoch(mls_of(ann)), 1);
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
        TEST(a_message_far_ahead_brings_a_stranded_device_back),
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
        TEST(nobody_from_outside_takes_a_members_leaf),
        TEST(a_deletion_waits_for_the_roster),
        TEST(nobody_enters_a_group_that_has_lost_or_is_anothers_or_has_extensions),
        TEST(a_text_is_taken_in_its_form_alone),
        TEST(a_package_under_another_name_lets_nobody_in),
        TEST(the_nodes_have_no_welcome_by_the_last_resort_taken_twice),
        TEST(a_deletion_holds_for_its_message_and_with_its_whole_signature),
        TEST(an_alert_names_up_to_sixteen_users_the_newest_first_and_each_once),
        TEST(each_user_of_an_alert_is_looked_at_and_no_other),
        TEST(who_is_stranded_by_the_commit_that_wins_is_told_to_try_again),
        TEST(a_founder_keeps_its_group_if_the_outcome_of_its_commit_was_unknown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
