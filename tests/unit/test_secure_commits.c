/* Of test_secure: a member who sends what MLS allows, and a conversation has no place for. */
#include "secure_trio.h"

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

static void carl_commits(const struct mls_commit_options *options)
{
    struct mls_commit_bundle bundle;
    assert_int_equal(mls_group_commit(mls_of(carl), options, &bundle), MLS_OK);
    carl_offers(mls_buffer_done(&bundle.commit));
    mls_commit_bundle_clear(&bundle);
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
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
