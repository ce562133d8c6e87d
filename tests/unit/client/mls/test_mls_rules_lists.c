/* Of test_mls_rules: a flaw is found at whichever place of its list, and hidden by nothing behind
 * it. */
#include "mls_forger.h"

static const struct mls_psk shared[] = {{{(const uint8_t *)"a", 1}, {(const uint8_t *)"1", 1}},
                                        {{(const uint8_t *)"ab", 2}, {(const uint8_t *)"22", 2}},
                                        {{(const uint8_t *)"ac", 2}, {(const uint8_t *)"333", 3}}};

static bool refuses_one(void *context, const struct mls_credential_view *credential,
                        const struct mls_credential_view *old)
{
    const struct world_client *refused = context;
    (void)old;
    return !slice_equal(credential->signature_key, mls_identity_signature_key(refused->identity));
}

static enum mls_error eve_joins(struct slice info, struct mls_join_options options)
{
    struct mls_group *group;
    struct mls_buffer commit;
    const enum mls_error error =
        mls_group_join_external(eve->identity, info, &options, &group, &commit);
    assert_true((group != NULL) == (error == MLS_OK) && (commit.size > 0) == (error == MLS_OK));
    mls_buffer_clear(&commit);
    mls_group_destroy(group);
    return error;
}

static void each_member_and_each_external_sender_is_put_to_the_application(void **state)
{
    (void)state;
    struct mls_buffer out = mls_buffer_of(memory());
    struct mls_proposal_view view;
    struct mls_event event;
    size_t index = 0;
    committed_by(ann, COMMIT(ADDING(dan)));
    for (struct world_client *client = ann; client <= dan; client++) {
        mls_write_vector(&out, mls_identity_signature_key(client->identity));
        mls_write_bytes(&out, client == cleo ? BYTES("\0\2\2\1c") : BYTES("\0\1\1b"));
    }
    const struct slice list = kept_of(&out);
    mls_write_vector(&out, list);
    const struct slice data = kept_of(&out);
    mls_write_extension(&out, MLS_EXTENSION_APPLICATION_ID, nothing());
    mls_write_extension(&out, MLS_EXTENSION_EXTERNAL_SENDERS, data);
    const struct slice senders = kept_of(&out);
    eve->identity->environment.accepts = refuses_one;
    for (struct world_client *client = ann; client <= dan; client++) {
        eve->identity->environment.context = client;
        FAILS(eve_joins(info_of(ann), (struct mls_join_options){0}), LEAF_CREDENTIAL_REFUSED);
        FAILS(mls_environment_check_senders(&eve->identity->environment, senders),
              LEAF_CREDENTIAL_REFUSED);
    }
    committed_by(ann, COMMIT(.extensions = &senders));
    const struct mls_proposal_options kinds[] = {{.key_package = *package_of(eve)},
                                                 {.kind = MLS_PROPOSE_PSK},
                                                 {.kind = MLS_PROPOSE_EXTENSIONS},
                                                 {.kind = MLS_PROPOSE_REINIT, .reinit.version = 1}};
    for (uint32_t i = 0; i < COUNT(kinds); i++) {
        WELL(mls_external_propose(ann[i].identity, mls_group_id(bob->group), 3, i + 256, &kinds[i],
                                  &out));
        FAILS(judge_by(bob, &out), EXTERNAL_SENDER_UNKNOWN);
        WELL(
            mls_external_propose(ann[i].identity, mls_group_id(bob->group), 3, i, &kinds[i], &out));
        WELL(mls_group_process(bob->group, kept_of(&out),
                               &event)); /* also under his own leaf's number */
        assert_true(event.sender_index == i && event.credential.type == 1 + (i == 2));
        mls_event_clear(&event);
        assert_true(event.credential.identity.size == 0 && event.sender == 0);
        assert_true(mls_group_next_proposal(bob->group, &index, &view) &&
                    view.kind == kinds[i].kind);
        SAME(view.sender_credential.signature_key, mls_identity_signature_key(ann[i].identity));
    }
    index = 2;
    assert_true(mls_group_next_proposal(bob->group, &index, &view));
    WELL(mls_group_set_aside(bob->group, view.reference, false));
    staged_by(bob, COMMIT(.with_path = true));
    assert_true(mls_group_next_staged_proposal(bob->group, MLS_STAGED_OWN, &(size_t){0}, &view));
    assert_true(view.sender == MLS_FROM_EXTERNAL && view.sender_index == 2);
}

static void an_extension_is_listed_and_there_once_wherever_it_stands(void **state)
{
    (void)state;
    static const uint16_t lists[][3] = {{1, 20, 21},  {22, 20, 21},     {1, 22, 21},
                                        {1, 20, 22},  {20, 1, 256 + 1}, {1, 21, 256 + 20},
                                        {20, 21, 20}, {1, 21, 21},      {20, 20, 1}};
    struct mls_buffer out = mls_buffer_of(memory());
    for (size_t i = 0; i < COUNT(lists); i++) {
        struct mls_leaf_node leaf = view_of(dan).leaf;
        for (size_t k = 0; k < 3; k++) {
            mls_write_extension(&out, lists[i][k], nothing());
        }
        struct mls_leaf_rules rules = {&bob->environment, suite(), kept_of(&out), false};
        leaf.capabilities.extensions = types(20, 21);
        leaf.capabilities.proposals = types(22, 0);
        assert_int_equal(mls_leaf_check_any(&rules, &leaf),
                         i == 0 || i > 5 ? MLS_OK : MLS_ERR_LEAF_GROUP_EXTENSION);
        assert_int_equal(mls_extensions_check(rules.extensions),
                         i > 5 ? MLS_ERR_EXTENSION_REPEATED : MLS_OK);
        leaf.extensions = rules.extensions;
        assert_int_equal(mls_leaf_check_any(&rules, &leaf), i == 0 ? MLS_OK
                                                            : i > 5
                                                                ? MLS_ERR_EXTENSION_REPEATED
                                                                : MLS_ERR_LEAF_EXTENSION_UNLISTED);
    }
    assert_false(mls_types_hold(BYTES("\0\1\2\0"), 0x0102));
    assert_false(mls_external_senders_are_valid(BYTES("\11\1a\0\1\0\1b\0\1")));
    struct reader chain = reader_of(BYTES("\0\2\4\1a\2b"));
    mls_read_credential(&chain, &(struct mls_credential){0});
    assert_true(chain.failed);
    for (uint16_t i = 0; i < MLS_SUPPORTED_MAX; i++) {
        WELL(mls_identity_support_extension(dan->identity, (uint16_t)(300 + i)));
    }
    mls_key_package_destroy(dan->package);
    WELL(mls_key_package_create(
        dan->identity,
        &(struct mls_key_package_options){.last_resort = true, .application_id = BYTES("x")},
        &dan->package));
    for (uint16_t i = 0; i < MLS_SUPPORTED_MAX; i++) {
        assert_true(mls_types_hold(view_of(dan).leaf.capabilities.extensions, (uint16_t)(300 + i)));
    }
    SAME(view_of(dan).leaf.extensions, BYTES("\0\1\2\1x"));
    SAME(view_of(dan).extensions, BYTES("\0\12\0"));
}

/* A letter is a member of that name: a capital has a certificate; b and B know their own type of
 * credential only, and no extension. */
static struct mls_tree *tree_of(const char *members)
{
    struct mls_buffer out = mls_buffer_of(memory());
    struct mls_tree *tree;
    WELL(mls_tree_create_wide(memory(), suite(), unusable_key(0).data, (uint32_t)strlen(members),
                              &tree));
    for (uint32_t i = 0; members[i] != '\0'; i++) {
        struct mls_leaf_node leaf = view_of(dan).leaf;
        const char name[] = {1, (char)(members[i] | 0x20)};
        leaf.encryption_key = leaf.signature_key = slice_of(&i, sizeof(i));
        leaf.credential = (struct mls_credential){.type = members[i] == name[1] ? 1 : 2,
                                                  .content = slice_of(name, 2)};
        leaf.capabilities.credentials =
            name[1] == 'b' ? types(leaf.credential.type, 0) : types(1, 2);
        leaf.capabilities.extensions = name[1] == 'b' ? nothing() : types(20, 0);
        if (members[i] != '.') {
            mls_write_leaf_node(&out, &leaf);
            WELL(mls_tree_fill(tree, 2 * i, mls_leaf_create(memory(), kept_of(&out))));
        }
    }
    return tree;
}

static void every_member_knows_every_others_type_of_credential_and_new_extensions(void **state)
{
    (void)state;
    static const char *const fine[] = {"b.aa", "aba.", ".aab", "A.AB"};
    static const char *const flawed[] = {"b..A", "A..b", ".bAa", "aAab", "Ba.A", "aABA", "aaBa"};
    for (size_t i = 0; i < COUNT(fine); i++) {
        struct mls_tree *tree = tree_of(fine[i]);
        WELL(mls_tree_check_members(tree, required(20, 0, 0), false));
        FAILS(mls_tree_check_members(tree, required(20, 0, 0), true), REQUIRED_CAPABILITIES);
        FAILS(mls_tree_check_members(tree, BYTES("\0\24\0"), true), LEAF_GROUP_EXTENSION);
        FAILS(mls_tree_check_members(tree, BYTES("\0\3\0"), true), MALFORMED);
        mls_tree_destroy(tree);
    }
    for (size_t i = 0; i < COUNT(flawed); i++) {
        struct mls_tree *tree = tree_of(flawed[i]);
        FAILS(mls_tree_check_members(tree, nothing(), false), LEAF_CREDENTIAL_UNSUPPORTED);
        mls_tree_destroy(tree);
    }
}

static void a_branch_has_no_stranger_and_a_successor_lacks_nobody_at_any_leaf(void **state)
{
    (void)state;
    static const char *const trees[] = {"acez", ".z.e", "xcez", "a.xz", "a..x", "acEz", "x.z.ce.a"};
    committed_by(
        ann, COMMIT(.reinit = &(struct mls_reinit_options){BYTES("next"), 1, SUITE, nothing()}));
    mls_tree_destroy(bob->group->current->tree);
    bob->group->current->tree = tree_of("z.e..a.c");
    struct mls_psk_id id = {.type = MLS_PSK_RESUMPTION, .epoch = 2};
    struct mls_epoch next = {
        .context = {.version = 1, .suite = SUITE, .group_id = BYTES("next"), .epoch = 1}};
    for (size_t i = 0; i < COUNT(trees); i++) {
        next.tree = tree_of(trees[i]);
        id.usage = MLS_PSK_REINIT;
        assert_int_equal(mls_successor_check(bob->group, &id, 1, &next),
                         i % 6 == 0 ? MLS_OK : MLS_ERR_SUCCESSOR_MEMBERS);
        id.usage = MLS_PSK_BRANCH;
        assert_int_equal(mls_successor_check(bob->group, &id, 1, &next),
                         i < 2 ? MLS_OK : MLS_ERR_SUCCESSOR_MEMBERS);
        mls_tree_destroy(next.tree);
    }
    next.context.version = 2;
    FAILS(mls_successor_check(bob->group, &id, 1, &next), SUCCESSOR_PARAMETERS);
    next.context.epoch = 0;
    FAILS(mls_successor_check(bob->group, &id, 1, &next), SUCCESSOR_EPOCH);
}

static void a_past_epoch_knows_each_signer_that_was_replaced_with_its_type(void **state)
{
    (void)state;
    static const char then[] = "Ac.deF.g";
    struct mls_tree *before = tree_of(then);
    struct mls_epoch today = {.tree = tree_of("aczx")},
                     past = {.signers = mls_buffer_of(memory()),
                             .secret_tree = &(struct mls_secret_tree){.leaf_width = 8}};
    const struct mls_group group = {.current = &today, .past = {&past}, .past_count = 1};
    mls_signers_note(before, today.tree, &past.signers);
    assert_int_equal(past.signers.size, 5 * 15 + 5); /* nothing of what is as it was */
    for (uint32_t leaf = 0; leaf < 8; leaf++) {
        struct mls_credential_view signer;
        assert_int_equal(mls_group_find_signer(&group, &past, leaf, &signer), then[leaf] != '.');
        assert_true(then[leaf] == '.' ||
                    signer.identity.data[1] - (signer.type == 2 ? 0x20 : 0) == then[leaf]);
    }
    mls_buffer_clear(&past.signers);
    mls_party_write(&(struct mls_party_view){MLS_FROM_NEW_MEMBER, 70000, .credential = {.type = 2}},
                    &past.signers);
    const struct slice written = kept_of(&past.signers);
    const struct mls_party_view party = mls_party_read(written);
    assert_true(party.kind == MLS_FROM_NEW_MEMBER && party.index == 70000 &&
                party.credential.type == 2);
    assert_int_equal(mls_party_read(lengthened(written)).kind, 0);
    mls_tree_destroy(before);
    mls_tree_destroy(today.tree);
}

static struct mls_proposal_or_ref key_proposed(size_t number)
{
    struct mls_psk_id *id = arena_allocate(&arena, sizeof(*id));
    *id = (struct mls_psk_id){
        .type = MLS_PSK_EXTERNAL, .external_id = shared[number].id, .nonce = unusable_key(0)};
    return by_value((struct mls_proposal){.type = MLS_PROPOSAL_PSK, .psk = id});
}

#define BY_VALUE(kind, ...)                                                                        \
    by_value((struct mls_proposal){.type = MLS_PROPOSAL_##kind, __VA_ARGS__})

static void a_commit_is_refused_for_a_proposal_before_between_or_behind_good_ones(void **state)
{
    (void)state;
    world_package(cleo);
    const struct {
        struct mls_proposal_or_ref item;
        enum mls_error error;
    } cases[] = {
        {BY_VALUE(REMOVE, .removed = 0), MLS_ERR_COMMITTER_REMOVED},
        {BY_VALUE(REMOVE, .removed = (1u << 31) + 2), MLS_ERR_REMOVED_BLANK},
        {BY_VALUE(REMOVE, .removed = 2), MLS_ERR_PATH_REQUIRED},
        {by_reference(update_of_cleo()), MLS_ERR_PATH_REQUIRED},
        {{.is_reference = true, .reference = unusable_key(0)}, MLS_ERR_UNKNOWN_PROPOSAL},
        {BY_VALUE(UPDATE, .update = &dan->package->view.leaf), MLS_ERR_UPDATE_BY_COMMITTER},
        {BY_VALUE(ADD, .add = &cleo->package->view), MLS_ERR_SIGNATURE_KEY_TAKEN},
        {BY_VALUE(EXTERNAL_INIT, .kem_output = nothing()), MLS_ERR_EXTERNAL_INIT_MISPLACED},
        {BY_VALUE(REINIT, .reinit = &(struct mls_reinit){.version = 1}), MLS_ERR_REINIT_NOT_ALONE},
        {BY_VALUE(CONTEXT_EXTENSIONS, .extensions = BYTES("\0\1\0\0\1\0")),
         MLS_ERR_EXTENSION_REPEATED},
        {key_proposed(0), MLS_ERR_PSK_REPEATED},
        {key_proposed(1), MLS_ERR_PSK_REPEATED},
        {key_proposed(2), MLS_ERR_PSK_UNKNOWN},
    };
    WELL(mls_group_add_psk(bob->group, &shared[0]));
    WELL(mls_group_add_psk(bob->group, &shared[1]));
    for (size_t i = 0; i < COUNT(cases); i++) {
        for (size_t at = 0; at < 4; at += 1 + at) {
            struct mls_proposal_or_ref list[4] = {
                key_proposed(0), BY_VALUE(ADD, .add = &dan->package->view), key_proposed(1)};
            list[3] = list[at];
            list[at] = cases[i].item;
            assert_int_equal(judge_list(list, 4), cases[i].error);
        }
    }
}

static void a_newcomer_needs_each_shared_key_and_finds_its_package_among_others(void **state)
{
    (void)state;
    const struct slice ids[] = {shared[2].id, shared[0].id, shared[1].id};
    for (size_t i = 0; i < 3; i++) {
        WELL(mls_group_add_psk(ann->group, &shared[i]));
    }
    const struct made made =
        staged_by(ann, COMMIT(ADDING(dan), .psk_ids = ids, .psk_count = 3, .omit_tree = true));
    struct mls_buffer tree;
    WELL(mls_group_merge(ann->group, MLS_STAGED_OWN));
    WELL(mls_group_tree(ann->group, &tree));
    struct mls_join_options options = {.ratchet_tree = kept_of(&tree), .psk_count = 4};
    FAILS(eve_joins(made.info, (struct mls_join_options){0}), TREE_MISSING);
    for (size_t at = 0; at < 3; at++) {
        struct mls_key_package *packages[] = {eve->package, bob->package, cleo->package};
        struct mls_psk keys[] = {shared[0], shared[1], shared[2], {BYTES("other"), BYTES("4")}};
        packages[at] = dan->package;
        options.psks = keys;
        keys[at] = (struct mls_psk){.id = BYTES("empty")};
        FAILS(mls_group_join(dan->identity, packages, 3, made.welcome, &options, &dan->group),
              PSK_UNKNOWN);
        keys[3] = shared[at];
        FAILS(mls_group_join(dan->identity, packages, 3, made.welcome, &options, &dan->group),
              ARGUMENT);
        FAILS(eve_joins(made.info, options), ARGUMENT);
        keys[at] = shared[at]; /* twice */
        WELL(mls_group_join(dan->identity, packages, 3, made.welcome, &options, &dan->group));
        WELL(mls_group_remove_psk(dan->group, ids[at]));
        for (size_t i = 0; i < 3; i++) {
            assert_int_equal(mls_group_remove_psk(dan->group, ids[i]),
                             i == at ? MLS_ERR_PSK_UNKNOWN : MLS_OK);
        }
        mls_group_destroy(dan->group);
        dan->group = NULL;
    }
}

static void every_key_of_a_path_is_usable_and_follows_from_its_secret(void **state)
{
    (void)state;
    struct mls_path_secrets secrets;
    struct mls_filtered_path path;
    struct mls_buffer out = mls_buffer_of(memory());
    uint32_t first;
    WELL(mls_read_public_message(staged_by(ann, COMMIT(.coat = MLS_COAT_PUBLIC)).commit, &arena,
                                 &real));
    struct mls_tree *tree = ann->group->own->epoch->tree;
    struct mls_update_path *update = &real.frame.commit.path;
    WELL(mls_provisional_context(ann->group, ann->group->current, tree, nothing(), &out));
    const struct slice context = kept_of(&out);
    mls_tree_filtered_path(tree, 0, &path);
    for (size_t at = 0; at < 2; at++) {
        const struct slice key = update->nodes[at].encryption_key;
        update->nodes[at].encryption_key = unusable_key(2);
        out = forge_commit_from(as_member(ann), &real.frame.commit);
        FAILS(judge_by(bob, &out), KEY_UNUSABLE);
        for (uint32_t i = 0; i < 3; i++) { /* as who made it; without keys; as bob */
            assert_int_equal(mls_path_open(tree, &path, &(struct mls_index_list){0}, update, i > 0,
                                           i == 1 ? (uint8_t * [MLS_DEPTH_MAX + 1]){NULL}
                                                  : bob->group->current->keys,
                                           context, &secrets, &first),
                             i < 2 ? MLS_ERR_NO_PATH_KEY : MLS_ERR_PATH_KEY_MISMATCH);
        }
        update->nodes[at].encryption_key = key;
    }
    for (size_t at = 0; at < 32; at++) { /* all of a key tells it from those of small order */
        uint8_t key[32];
        memcpy(key, unusable_key(2).data, 32);
        key[at] ^= 0x40;
        assert_true(mls_kem_key_is_usable(suite(), slice_of(key, 32)));
    }
}

static void every_byte_of_padding_is_zero(void **state)
{
    (void)state;
    const uint8_t *key = unusable_key(2).data;
    const struct slice ends[] = {BYTES("\0\0\0\0"), BYTES("\0\1"),       BYTES("\0\0\200\0"),
                                 BYTES("\0\0\0\1"), BYTES("\0\200\200"), BYTES("\1")};
    for (size_t i = 0; i < COUNT(ends); i++) {
        const struct mls_private_seal seal = {
            .sender_data_secret = key,
            .key = key,
            .nonce = key,
            .content_type = MLS_CONTENT_APPLICATION,
            .content = BYTES("\0"),
            .auth = ends[i],
            .sender_data = {0x01020304, 0x05060708, {1, 2, 3, 4}}};
        struct mls_buffer out = mls_buffer_of(memory());
        struct mls_private_message view;
        struct mls_sender_data sender;
        WELL(mls_private_message_seal(suite(), memory(), &seal, &out));
        struct reader reader = reader_of(kept_of(&out));
        reader_u32(&reader);
        WELL(mls_read_private_message(&reader, &view));
        WELL(mls_private_message_open_sender(suite(), memory(), key, &view, &sender));
        assert_memory_equal(&sender, &seal.sender_data, sizeof(sender));
        assert_int_equal(
            mls_private_message_open(suite(), &view, &sender, key, key, &out, &arena, &real),
            i == 0  ? MLS_OK
            : i < 5 ? MLS_ERR_BAD_PADDING
                    : MLS_ERR_MALFORMED);
        mls_buffer_clear(&out);
    }
}

/* The senders of what ann's commit would cover, which bob takes. */
static const char *covered(struct mls_commit_options options)
{
    char *senders = arena_allocate_zero(&arena, 20);
    struct mls_proposal_view view;
    WELL(taken_by(bob, staged_by(ann, options).commit));
    for (size_t index = 0;
         mls_group_next_staged_proposal(bob->group, MLS_STAGED_RECEIVED, &index, &view);) {
        senders[strlen(senders)] = (char)view.sender_credential.identity.data[0];
    }
    WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    return senders;
}

static void of_three_alike_a_commit_covers_the_first_but_the_newest_update(void **state)
{
    (void)state;
    const struct mls_proposal_options kinds[] = {{.kind = MLS_PROPOSE_REINIT, .reinit.version = 1},
                                                 {.kind = MLS_PROPOSE_EXTENSIONS},
                                                 {.kind = MLS_PROPOSE_REMOVE, .leaf = 3},
                                                 {.key_package = *package_of(eve)}};
    static const char *const expected[] = {"c", "c", "cc", "ccc"};
    struct mls_buffer out = mls_buffer_of(memory());
    committed_by(ann, COMMIT(ADDING(dan)));
    for (size_t i = 0; i < COUNT(kinds); i++) {
        for (size_t k = 3; k-- > 0;) {
            all_take(ann + k, proposed(ann + k, kinds[i]));
        }
        assert_string_equal(covered(COMMIT(.with_path = true)), expected[i]);
    }
    for (size_t i = 0; i < 5; i++) {
        all_take(bob + i % 2, proposed(bob + i % 2, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)));
    }
    world_reload(bob); /* with the key of each */
    assert_string_equal(covered(COMMIT(.with_path = true)), "ccccb");
    assert_string_equal(covered(COMMIT(.remove = (uint32_t[]){2, 3}, .remove_count = 2)), "ccbaa");
    FAILS(commit_tried(ann, COMMIT(REMOVING(UINT32_MAX))), REMOVED_BLANK);
    FAILS(commit_tried(
              ann, COMMIT(.add = (struct slice[]){nothing(), *package_of(eve)}, .add_count = 2)),
          MALFORMED);
    FAILS(commit_tried(ann, COMMIT(.leave_pending = true, .add = &shared[0].id, .add_count = 1,
                                   .psk_ids = &shared[0].id, .psk_count = 1,
                                   .reinit = &kinds[0].reinit)),
          MALFORMED);
    WELL(mls_group_clear_proposals(ann->group));
    for (size_t i = 0; i < 6; i++) {
        const struct mls_proposal_or_ref key = key_proposed(i % 3);
        struct world_client *by = i < 3 ? cleo : bob;
        WELL(mls_group_add_psk(ann[i / 3].group, &shared[i % 3]));
        mls_write_proposal(&out, &key.proposal);
        out = forge(by, MLS_CONTENT_PROPOSAL, as_member(by), kept_of(&out));
        all_take(by, kept_of(&out));
    }
    assert_string_equal(covered(COMMIT(.with_path = true)), "ccc");
}

static uint64_t long_after(void *context)
{
    (void)context;
    return WORLD_NOW_S + 2 * MLS_LIFETIME_MAX_S;
}

static bool knows_all(void *context, struct slice group_id)
{
    return context == eve && group_id.size > 0;
}

static void a_lifetime_that_has_run_out_binds_only_who_adds_the_leaf(void **state)
{
    (void)state;
    struct mls_leaf_node leaf = view_of(dan).leaf;
    bob->group->environment.now_s = eve->identity->environment.now_s = long_after;
    all_take(cleo, proposed(cleo, PROPOSAL(.key_package = *package_of(dan))));
    FAILS(commit_tried(bob, COMMIT(.with_path = true)), LEAF_LIFETIME);
    committed_by(ann, COMMIT(.with_path = true));
    WELL(eve_joins(info_of(ann), (struct mls_join_options){0}));
    eve->identity->environment.context = eve;
    FAILS(eve_joins(info_of(ann), (struct mls_join_options){.knows_group = knows_all}),
          GROUP_KNOWN);
    FAILS(eve_joins(info_of(ann), (struct mls_join_options){.resync = true}), NOT_A_MEMBER);
    FAILS(eve_joins(info_of(ann), (struct mls_join_options){.replaced_leaf = &(uint32_t){4}}),
          REMOVED_BLANK);
    eve->identity->environment.lifetime_max_s = MLS_LIFETIME_DEFAULT_S + MLS_LIFETIME_MARGIN_S - 1;
    FAILS(eve_joins(info_of(ann), (struct mls_join_options){0}), LEAF_LIFETIME);
    eve->environment.lifetime_max_s = UINT64_MAX;
    leaf.not_after_s = leaf.not_before_s - 1;
    FAILS(mls_leaf_check_any(&(struct mls_leaf_rules){&eve->environment, suite(), nothing(), false},
                             &leaf),
          LEAF_LIFETIME);
}

static void what_is_refused_late_leaves_its_view_empty(void **state)
{
    (void)state;
    struct mls_message_view view;
    struct mls_buffer out;
    const struct made made = staged_by(ann, COMMIT(ADDING(dan)));
    const struct slice references[] = {nothing(), mls_key_package_reference(dan->package)};
    FAILS(mls_peek(lengthened(made.info), &view), MALFORMED);
    assert_true(view.kind == 0 && view.epoch == 0 && view.group_id.size == 0);
    FAILS(mls_welcome_select(made.welcome, references, 2, NULL, &out), NOT_FOR_US);
    FAILS(mls_welcome_select(made.info, references, 0, NULL, &out), WIRE_FORMAT);
    WELL(mls_welcome_select(made.welcome, references + 1, 1, memory(), &out));
    assert_ptr_equal(out.memory, memory());
    mls_buffer_clear(&out);
    WELL(mls_peek(made.commit, &view));
    assert_int_equal(view.content, MLS_IS_COMMIT);
    WELL(mls_external_propose_self(dan->identity, dan->package, nothing(), 1, &out));
    WELL(mls_peek(kept_of(&out), &view));
    assert_true(view.sender == MLS_FROM_NEW_MEMBER && view.content == MLS_IS_PROPOSAL);
}

int test_mls_rules_lists(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(each_member_and_each_external_sender_is_put_to_the_application),
        FIVE_TEST(an_extension_is_listed_and_there_once_wherever_it_stands),
        FIVE_TEST(every_member_knows_every_others_type_of_credential_and_new_extensions),
        FIVE_TEST(a_branch_has_no_stranger_and_a_successor_lacks_nobody_at_any_leaf),
        FIVE_TEST(a_past_epoch_knows_each_signer_that_was_replaced_with_its_type),
        FIVE_TEST(a_commit_is_refused_for_a_proposal_before_between_or_behind_good_ones),
        FIVE_TEST(a_newcomer_needs_each_shared_key_and_finds_its_package_among_others),
        FIVE_TEST(every_key_of_a_path_is_usable_and_follows_from_its_secret),
        FIVE_TEST(every_byte_of_padding_is_zero),
        FIVE_TEST(of_three_alike_a_commit_covers_the_first_but_the_newest_update),
        FIVE_TEST(a_lifetime_that_has_run_out_binds_only_who_adds_the_leaf),
        FIVE_TEST(what_is_refused_late_leaves_its_view_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
