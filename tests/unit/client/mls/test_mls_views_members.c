/* Of test_mls_views: whom the application is told of, in every field; what it may ask for; and the
 * bytes that all of it makes. */
#include "mls_forger.h"

static const struct mls_psk shared = {{(const uint8_t *)"id", 2}, {(const uint8_t *)"secret", 6}};

/* NULL: nobody. */
static void assert_is(struct mls_credential_view credential, const struct world_client *who)
{
    assert_int_equal(credential.type, who == NULL ? 0 : MLS_CREDENTIAL_BASIC);
    SAME(credential.identity,
         who == NULL ? nothing() : mls_buffer_done(&who->identity->basic_identity));
    SAME(credential.signature_key,
         who == NULL ? nothing() : mls_identity_signature_key(who->identity));
}

/* ---- events and staged commits ---- */

static void assert_bob_is_told(struct slice message, const struct world_client *sender,
                               struct mls_event expected)
{
    struct mls_event event;
    WELL(mls_group_process(bob->group, message, &event));
    assert_is(event.credential, sender);
    assert_int_equal(event.type, expected.type);
    assert_int_equal(event.sender, expected.sender);
    assert_int_equal(event.sender_index, expected.sender_index);
    assert_int_equal(event.epoch, expected.epoch);
    assert_int_equal(event.is_open, expected.is_open);
    assert_int_equal(event.is_aside, expected.is_aside);
    assert_int_equal(event.removes_us, expected.removes_us);
    assert_int_equal(event.proposal_type, expected.proposal_type);
    SAME(event.data, expected.data);
    SAME(event.authenticated_data, expected.authenticated_data);
    mls_event_clear(&event);
}

#define TOLD(message, who, what, from, ...)                                                        \
    assert_bob_is_told(                                                                            \
        message, who,                                                                              \
        (struct mls_event){.type = MLS_EVENT_##what, .sender = MLS_FROM_##from, __VA_ARGS__})

static void an_event_tells_who_sent_what_and_when_and_in_which_coat(void **state)
{
    (void)state;
    const struct slice open = BYTES("open"), late = sealed_by(cleo);
    const struct mls_proposal_options removal = {
        .kind = MLS_PROPOSE_REMOVE, .leaf = 2, .authenticated_data = open};
    struct mls_buffer out = mls_buffer_of(memory());
    struct mls_proposal_view view;
    size_t index = 0;
    WELL(mls_extensions_add_sender(eve->identity, &out));
    const struct slice senders = kept_of(&out);
    committed_by(ann, COMMIT(.extensions = &senders));
    TOLD(late, cleo, APPLICATION, MEMBER, .sender_index = 2, .epoch = 1, .data = BYTES("text"),
         .authenticated_data = open);
    WELL(mls_external_propose(eve->identity, mls_group_id(bob->group), 2, 0, &removal, &out));
    TOLD(kept_of(&out), eve, PROPOSAL, EXTERNAL, .epoch = 2, .is_open = true, .is_aside = true,
         .proposal_type = MLS_PROPOSAL_REMOVE, .authenticated_data = open);
    WELL(mls_external_propose_self(dan->identity, dan->package, mls_group_id(bob->group), 2, &out));
    TOLD(kept_of(&out), dan, PROPOSAL, NEW_MEMBER, .epoch = 2, .is_open = true, .is_aside = true,
         .proposal_type = MLS_PROPOSAL_ADD);
    TOLD(proposed(ann, removal), ann, PROPOSAL, MEMBER, .epoch = 2,
         .proposal_type = MLS_PROPOSAL_REMOVE, .authenticated_data = open);
    const struct world_client *const by[] = {eve, dan, ann}, *const about[] = {cleo, dan, cleo};
    for (size_t i = 0; i < 3; i++) {
        assert_true(mls_group_next_proposal(bob->group, &index, &view));
        assert_is(view.sender_credential, by[i]);
        assert_is(view.credential, about[i]);
        assert_int_equal(view.is_aside, i < 2);
    }
    TOLD(joined_by(dan, (struct mls_join_options){.authenticated_data = open}), dan, COMMIT,
         NEW_MEMBER, .epoch = 2, .is_open = true, .authenticated_data = open);
    TOLD(staged_by(cleo, COMMIT(REMOVING(1), .authenticated_data = open)).commit, cleo, COMMIT,
         MEMBER, .sender_index = 2, .epoch = 2, .removes_us = true, .authenticated_data = open);
    for (enum mls_coat coat = MLS_COAT_PRIVATE; coat <= MLS_COAT_PUBLIC; coat++) {
        TOLD(staged_by(bob, COMMIT(.coat = coat)).commit, bob, OWN_COMMIT, MEMBER,
             .sender_index = 1, .epoch = 2, .is_open = coat == MLS_COAT_PUBLIC);
        WELL(mls_group_discard(bob->group, MLS_STAGED_OWN));
    }
    FAILS(mls_group_discard(bob->group, MLS_STAGED_OWN), NOTHING_STAGED);
    assert_false(mls_group_next_staged_proposal(bob->group, MLS_STAGED_OWN, &index, &view));
}

/* `members`: the first letter of each that there will be. */
static void assert_bob_stages(struct slice commit, const struct world_client *before,
                              const struct world_client *after, const char *members,
                              struct mls_staged_view expected)
{
    struct mls_staged_view view;
    struct mls_credential_view member;
    WELL(taken_by(bob, commit));
    WELL(mls_group_look_at_staged(bob->group, MLS_STAGED_RECEIVED, &view));
    assert_true(mls_group_has_staged(bob->group, MLS_STAGED_RECEIVED));
    assert_is(view.before, before);
    assert_is(view.after, after);
    assert_int_equal(view.sender, before == NULL ? MLS_FROM_NEW_MEMBER : MLS_FROM_MEMBER);
    assert_int_equal(view.epoch, mls_group_epoch(bob->group) + 1);
    assert_int_equal(view.committer, expected.committer);
    assert_int_equal(view.replaces, expected.replaces);
    assert_int_equal(view.replaced, expected.replaced);
    assert_int_equal(view.has_path, expected.has_path);
    assert_int_equal(view.removes_us, after == NULL);
    assert_int_equal(view.reinitialises, expected.reinitialises);
    assert_int_equal(view.proposal_count, expected.proposal_count);
    SAME(view.extensions, mls_group_extensions(bob->group));
    for (uint32_t leaf = 0;
         mls_group_next_staged_member(bob->group, MLS_STAGED_RECEIVED, &leaf, &member); leaf++) {
        assert_int_equal(member.identity.data[0], *members++);
    }
    assert_string_equal(members, "");
}

#define STAGES(commit, before, after, members, ...)                                                \
    assert_bob_stages(commit, before, after, members, (struct mls_staged_view){__VA_ARGS__})

static void a_staged_commit_tells_who_its_committer_was_and_will_be(void **state)
{
    (void)state;
    const struct mls_reinit_options next = {.version = 1, .suite = SUITE};
    const struct slice extensions = required(0, 0, 1);
    struct mls_credential_view member;
    struct mls_proposal_view view;
    struct world_client anew;
    committed_by(ann, COMMIT(.extensions = &extensions));
    STAGES(joined_by(eve, (struct mls_join_options){0}), NULL, eve, "abce", .committer = 3,
           .has_path = true, .proposal_count = 1);
    STAGES(staged_by(cleo, COMMIT(.reinit = &next)).commit, cleo, cleo, "abc", .committer = 2,
           .reinitialises = true, .proposal_count = 1);
    WELL(mls_group_discard(cleo->group, MLS_STAGED_OWN));
    STAGES(staged_by(cleo, COMMIT(REMOVING(1))).commit, cleo, NULL, "", .committer = 2,
           .has_path = true, .proposal_count = 1);
    WELL(mls_group_discard(cleo->group, MLS_STAGED_OWN));
    world_client_open(&anew, "cleo");
    WELL(mls_group_set_next_identity(cleo->group, anew.identity));
    STAGES(staged_by(cleo, COMMIT(REMOVING(0), ADDING(dan))).commit, cleo, &anew, "dbc",
           .committer = 2, .has_path = true, .proposal_count = 2);
    assert_true(mls_group_next_staged_member(cleo->group, MLS_STAGED_OWN, &(uint32_t){0}, &member));
    assert_is(member, dan);
    assert_true(mls_group_next_staged_proposal(cleo->group, MLS_STAGED_OWN, &(size_t){0}, &view));
    assert_true(view.sender == MLS_FROM_MEMBER && view.sender_index == 2);
    STAGES(joined_by(cleo, (struct mls_join_options){.resync = true}), NULL, cleo, "abc",
           .committer = 2, .replaces = true, .replaced = 2, .has_path = true, .proposal_count = 2);
    world_client_close(&anew);
}

static void assert_closed_by_cleo(struct world_client *client, enum mls_closed why)
{
    struct mls_party_view by;
    world_reload(client);
    assert_int_equal(mls_group_closed(client->group, &by), why);
    assert_true(by.kind == MLS_FROM_MEMBER && by.index == 2);
    assert_is(by.credential, cleo);
    FAILS(commit_tried(client, COMMIT(.with_path = true)), GROUP_CLOSED);
}

static void who_invited_and_who_closed_is_told_and_a_closed_group_takes_no_change(void **state)
{
    (void)state;
    const struct mls_reinit_options next = {BYTES("next"), 2, 7, required(0, 0, 1)};
    struct mls_reinit_options told;
    struct mls_party_view by;
    uint8_t exported[1];
    world_join(dan, committed_by(cleo, COMMIT(ADDING(dan))).welcome);
    assert_true(mls_group_inviter(dan->group, &by) && by.kind == MLS_FROM_MEMBER && by.index == 2);
    assert_is(by.credential, cleo);
    const struct slice late = proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    committed_by(cleo, COMMIT(REMOVING(3)));
    assert_closed_by_cleo(dan, MLS_CLOSED_REMOVED);
    assert_int_equal(mls_group_authenticator(dan->group).size, 0);
    FAILS(mls_group_export(dan->group, "label", nothing(), exported, 1), GROUP_CLOSED);
    FAILS(taken_by(dan, late), GROUP_CLOSED);
    committed_by(cleo, COMMIT(.reinit = &next));
    for (struct world_client *client = bob; client <= cleo; client++) {
        assert_closed_by_cleo(client, MLS_CLOSED_REINITIALISED);
        assert_true(mls_group_next_parameters(client->group, &told) && told.version == 2 &&
                    told.suite == 7);
        SAME(told.group_id, next.group_id);
        SAME(told.extensions, next.extensions);
    }
    struct mls_buffer removal =
        forge(ann, MLS_CONTENT_PROPOSAL, as_member(ann), BYTES("\0\3\0\0\0\2"));
    FAILS(judge_by(bob, &removal), GROUP_CLOSED);
}

static void a_late_message_is_of_who_had_the_leaf_then(void **state)
{
    (void)state;
    WELL(mls_group_set_past_epochs(bob->group, 4));
    const struct slice of_cleo = sealed_by(cleo), first_of_ann = sealed_by(ann);
    committed_by(ann, COMMIT(.with_path = true));
    const struct slice second_of_ann = sealed_by(ann);
    world_join(dan, committed_by(ann, COMMIT(REMOVING(2), ADDING(dan))).welcome);
    const struct slice of_dan = sealed_by(dan);
    struct world_client anew;
    world_client_open(&anew, "dan");
    WELL(mls_group_set_next_identity(dan->group, anew.identity));
    committed_by(dan, COMMIT(.with_path = true));
    TOLD(of_dan, dan, APPLICATION, MEMBER, .sender_index = 2, .epoch = 3, .data = BYTES("text"),
         .authenticated_data = BYTES("open"));
    FAILS(taken_by(bob, of_cleo), SENDER_REMOVED);
    bob->environment.policy.takes_removed_senders = true;
    world_use_policy(bob);
    TOLD(of_cleo, cleo, APPLICATION, MEMBER, .sender_index = 2, .epoch = 1, .data = BYTES("text"),
         .authenticated_data = BYTES("open"));
    WELL(mls_group_set_past_epochs(bob->group, 3));
    committed_by(ann, COMMIT(.with_path = true));
    FAILS(taken_by(bob, first_of_ann), STALE_EPOCH);
    WELL(taken_by(bob, second_of_ann));
    world_client_close(dan);
    world_client_close(&anew);
}

/* ---- identities, packages and keys ---- */

static uint64_t time_at(void *context)
{
    return *(const uint64_t *)context;
}

static void a_package_is_valid_as_long_as_was_asked_and_from_a_little_earlier(void **state)
{
    (void)state;
    struct {
        uint64_t now_s /* 0: no clock */, max_s, wanted_s, from_s, to_s;
    } cases[] = {
        {10000, 0, 0, 6400, 10000 + 84 * 86400},
        {10000, 0, 5, 6400, 10005},
        {10000, 0, 395 * 86400 - 3600, 6400, 6400 + 395 * 86400},
        {10000, 100, 0, 9950, 10050},
        {7, 0, 5, 0, 12},
        {0, 100, 500, 0, UINT64_MAX},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct mls_environment environment = {.context = &cases[i].now_s,
                                                    .now_s = cases[i].now_s == 0 ? NULL : time_at,
                                                    .lifetime_max_s = cases[i].max_s};
        const struct mls_key_package_options options = {.lifetime_s = cases[i].wanted_s,
                                                        .last_resort = i % 2 == 1};
        struct mls_identity *identity;
        struct mls_key_package *package;
        struct mls_key_package_details details;
        WELL(mls_identity_create(&environment, SUITE, BYTES("fay"), &identity));
        WELL(mls_key_package_create(identity, &options, &package));
        WELL(mls_peek_key_package(mls_key_package_message(package), &details));
        assert_int_equal(details.not_before_s, cases[i].from_s);
        assert_int_equal(details.not_after_s, cases[i].to_s);
        assert_true(details.suite == SUITE && details.is_last_resort == options.last_resort);
        /* Without a generator of the caller's, too, a key is random to its end. */
        assert_false(sodium_is_zero(package->init_private + 16, 16));
        mls_key_package_destroy(package);
        mls_identity_destroy(identity);
    }
}

static void what_is_no_identity_package_or_proposal_is_named(void **state)
{
    (void)state;
    const struct slice message = *package_of(dan), init = slice_of(dan->package->init_private, 32),
                       key = slice_of(dan->package->encryption_private, 32);
    struct mls_identity *identity;
    struct mls_key_package *package;
    struct mls_buffer out;
    FAILS(mls_identity_load(NULL, 1, nothing(), key, &identity), SUITE);
    FAILS(mls_identity_load(NULL, SUITE, nothing(), lengthened(key), &identity), ARGUMENT);
    FAILS(mls_key_package_from_keys(NULL, message, init, init, &package), ARGUMENT);
    FAILS(mls_key_package_from_keys(NULL, message, lengthened(init), key, &package), ARGUMENT);
    FAILS(mls_key_package_from_keys(NULL, message, init, lengthened(key), &package), ARGUMENT);
    FAILS(mls_key_package_from_keys(NULL, lengthened(message), init, key, &package), MALFORMED);
    WELL(mls_key_package_save(dan->package, &out));
    FAILS(mls_key_package_load(NULL, lengthened(mls_buffer_done(&out)), &package), STATE_MALFORMED);
    out.data[1]++;
    FAILS(mls_key_package_load(NULL, kept_of(&out), &package), STATE_VERSION);
    FAILS(mls_group_propose(ann->group, &PROPOSAL(.kind = MLS_PROPOSE_EXTERNAL_INIT), &out),
          ARGUMENT);
    FAILS(
        mls_external_propose(dan->identity, key, 1, 0, &PROPOSAL(.kind = MLS_PROPOSE_UPDATE), &out),
        ARGUMENT);
    FAILS(mls_identity_support_extension(dan->identity, 1), ARGUMENT);
    FAILS(mls_identity_support_extension(dan->identity, 5), ARGUMENT);
    for (uint16_t type = 6; type < 6 + MLS_SUPPORTED_MAX; type++) {
        WELL(mls_identity_support_extension(dan->identity, type));
    }
    FAILS(mls_identity_support_extension(dan->identity, 100), LIMIT);
}

static void a_package_that_has_run_out_is_not_proposed_but_may_have_been(void **state)
{
    (void)state;
    uint64_t later_s = WORLD_NOW_S + MLS_LIFETIME_DEFAULT_S + 1;
    struct mls_buffer out;
    bob->group->environment.context = &later_s;
    bob->group->environment.now_s = time_at;
    FAILS(mls_group_propose(bob->group, &PROPOSAL(.key_package = *package_of(dan)), &out),
          LEAF_LIFETIME);
    WELL(taken_by(bob, proposed(ann, PROPOSAL(.key_package = *package_of(dan)))));
}

static void a_shared_key_replaces_the_one_of_its_id_and_they_are_so_many(void **state)
{
    (void)state;
    uint32_t number = 0;
    struct mls_psk psk = {slice_of(&number, sizeof(number)), BYTES("old")};
    for (; number < MLS_PSKS_MAX; number++) {
        WELL(mls_group_add_psk(ann->group, &psk));
    }
    FAILS(mls_group_add_psk(ann->group, &psk), LIMIT);
    number--;
    psk.secret = BYTES("new");
    WELL(mls_group_add_psk(bob->group, &psk));
    const struct mls_commit_options options = {.psk_ids = &psk.id, .psk_count = 1};
    FAILS(taken_by(bob, staged_by(ann, options).commit), BAD_CONFIRMATION_TAG);
    WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    WELL(mls_group_add_psk(ann->group, &psk));
    WELL(taken_by(bob, staged_by(ann, options).commit));
    /* The resumption key of this epoch, but of another group. */
    const struct mls_psk_id id = {.type = MLS_PSK_RESUMPTION,
                                  .usage = MLS_PSK_APPLICATION,
                                  .group_id = BYTES("a grouq"),
                                  .epoch = 1,
                                  .nonce = unusable_key(0)};
    struct mls_proposal_or_ref item =
        by_value((struct mls_proposal){.type = MLS_PROPOSAL_PSK, .psk = &id});
    FAILS(judge_list(&item, 1), PSK_UNKNOWN);
}

static void secrets_and_nothing_else_are_in_guarded_memory(void **state)
{
    (void)state;
    struct world_memory guarded = {.memory = world_memory()->memory};
    struct world_client fay = {.environment = eve->environment};
    fay.environment.guarded = &guarded.memory;
    WELL(mls_identity_create(&fay.environment, SUITE, BYTES("fay"), &fay.identity));
    assert_int_equal(guarded.live, 2); /* the seed and the private key */
    world_package(&fay);
    assert_int_equal(guarded.live, 4);
    world_create(&fay, "alone");
    assert_int_equal(guarded.live,
                     7); /* the leaf's key, the epoch's secrets, the secret tree's root */
    world_client_close(&fay);
    assert_int_equal(guarded.live, 0);
}

/* ---- golden bytes ---- */

static void assert_digest(struct slice bytes, const char *expected)
{
    uint8_t digest[crypto_hash_sha256_BYTES];
    char hex[17];
    crypto_hash_sha256(digest, bytes.data, bytes.size);
    assert_string_equal(sodium_bin2hex(hex, sizeof(hex), digest, 8), expected);
}

/*
 * Members of one build agree with each other whatever both get wrong. These are the bytes of a
 * build that meets the published vectors (tests/mls/vectors). Another order of random draws changes
 * them too: renew them then, once the vectors and tests/mls/interop pass.
 */
static void the_same_draws_give_the_same_bytes_on_the_wire_and_on_disk(void **state)
{
    (void)state;
    static uint8_t exported[255 * 32 + 1];
    char label[MLS_LABEL_MAX_BYTES + 2] = {0};
    const struct mls_reinit_options next = {BYTES("next"), 1, SUITE, required(0, 0, 1)};
    struct mls_buffer out;
    struct mls_group *group;
    assert_digest(*package_of(dan), "c3b6398907485919");
    WELL(mls_key_package_save(dan->package, &out));
    assert_digest(kept_of(&out), "1a05f36e99e1b762");
    WELL(mls_external_propose_self(eve->identity, eve->package, BYTES("a group"), 1, &out));
    assert_digest(kept_of(&out), "8edeb51a3204f0ea");
    assert_digest(committed_by(cleo, COMMIT(.coat = MLS_COAT_PUBLIC)).commit, "0d432d14f55cf7c0");
    for (struct world_client *client = ann; client <= cleo; client++) {
        WELL(mls_group_add_psk(client->group, &shared));
    }
    all_take(bob, proposed(bob, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)));
    const struct made made =
        committed_by(ann, COMMIT(ADDING(dan), .psk_ids = &shared.id, .psk_count = 1));
    assert_digest(made.commit, "41472d870c85aa75");
    assert_digest(made.welcome, "86a37211c56f5442");
    assert_digest(made.info, "62dc235a9c535f35");
    const struct slice joining = joined_by(eve, (struct mls_join_options){0});
    assert_digest(joining, "07e6b48a0e3d55ac");
    for (struct world_client *client = ann; client <= cleo; client++) {
        world_take_commit(client, joining);
    }
    sealed_by(eve);
    const struct slice text = sealed_by(eve);
    assert_digest(text, "3017c5e944711e02");
    WELL(taken_by(bob, text));
    committed_by(ann, COMMIT(REMOVING(2)));
    WELL(mls_group_set_padding(bob->group, 100));
    proposed(bob, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    staged_by(bob, COMMIT(REMOVING(4)));
    out = world_save(bob);
    assert_digest(kept_of(&out), "dc73b6ecd8fe75d8");
    out = world_save(cleo);
    assert_digest(kept_of(&out), "6df5d8ab196691bb");

    memset(label, 'x', MLS_LABEL_MAX_BYTES);
    WELL(mls_group_export(ann->group, label, shared.id, exported, sizeof(exported) - 1));
    assert_digest(slice_of(exported, sizeof(exported)), "ce82e88a917c3c92");
    FAILS(mls_group_export(ann->group, label, shared.id, exported, sizeof(exported)), ARGUMENT);
    label[MLS_LABEL_MAX_BYTES] = 'x';
    FAILS(mls_group_export(ann->group, label, shared.id, exported, 1), ARGUMENT);

    const struct slice package = world_package(bob);
    WELL(mls_group_succeed(ann->group, MLS_SUCCESSOR_BRANCH, NULL, &package, 1, &group, &out));
    mls_group_destroy(group);
    assert_digest(kept_of(&out), "3e317028c17784e5");
    assert_digest(staged_by(ann, COMMIT(.reinit = &next)).commit, "9660df5ba40df009");
    world_create(dan, "alone");
    assert_digest(staged_by(dan, COMMIT(.with_path = true)).info, "7afcdb1ec6a1aa74");
    world_client_close(dan);
    all_take(ann, proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS,
                                         .extensions = next.extensions)));
    all_take(ann, proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)));
    assert_digest(staged_by(eve, COMMIT(.with_path = true)).commit, "74b2d6e5dfb41a39");
}

int test_mls_views_members(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(an_event_tells_who_sent_what_and_when_and_in_which_coat),
        FIVE_TEST(a_staged_commit_tells_who_its_committer_was_and_will_be),
        FIVE_TEST(who_invited_and_who_closed_is_told_and_a_closed_group_takes_no_change),
        FIVE_TEST(a_late_message_is_of_who_had_the_leaf_then),
        FIVE_TEST(a_package_is_valid_as_long_as_was_asked_and_from_a_little_earlier),
        FIVE_TEST(what_is_no_identity_package_or_proposal_is_named),
        FIVE_TEST(a_package_that_has_run_out_is_not_proposed_but_may_have_been),
        FIVE_TEST(a_shared_key_replaces_the_one_of_its_id_and_they_are_so_many),
        FIVE_TEST(secrets_and_nothing_else_are_in_guarded_memory),
        FIVE_TEST(the_same_draws_give_the_same_bytes_on_the_wire_and_on_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
