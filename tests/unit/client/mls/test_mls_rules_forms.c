/* Of test_mls_rules: messages, welcomes and group infos that are right in all but one part of their
 * form, and what the application is asked about credentials. */
#include "mls_forger.h"

#include <stdio.h>

static struct slice shortened(struct slice bytes)
{
    return slice_of(bytes.data, bytes.size - 1);
}

static struct slice changed(struct slice bytes, size_t at, uint8_t bits)
{
    const struct slice copy = shortened(lengthened(bytes));
    ((uint8_t *)copy.data)[at] ^= bits;
    return copy;
}

static enum mls_error bob_takes(struct slice message)
{
    return taken_by(bob, message);
}

static enum mls_error peeked(struct slice message)
{
    return mls_peek(message, &(struct mls_message_view){0});
}

static enum mls_error package_peeked(struct slice message)
{
    return mls_peek_key_package(message, &(struct mls_key_package_details){0});
}

static enum mls_error bob_adds(struct slice package)
{
    const struct slice both[] = {package, *package_of(eve)};
    return commit_tried(bob, COMMIT(.add = both, .add_count = 2));
}

static enum mls_error dan_joins(struct slice welcome)
{
    struct mls_group *group;
    enum mls_error error = mls_group_join(dan->identity, &dan->package, 1, welcome, NULL, &group);
    mls_group_destroy(group);
    return error;
}

static enum mls_error eve_joins(struct slice info)
{
    struct mls_group *group;
    struct mls_buffer commit;
    enum mls_error error = mls_group_join_external(eve->identity, info, NULL, &group, &commit);
    mls_buffer_clear(&commit);
    mls_group_destroy(group);
    return error;
}

/* ---- messages ---- */

static void a_message_is_taken_whole_and_of_this_version_only(void **state)
{
    (void)state;
    const struct made made =
        staged_by(ann, COMMIT(ADDING(dan), .with_path = true, .coat = MLS_COAT_PUBLIC));
    const struct slice text = sealed_by(ann);
    const struct slice update =
        proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE, .coat = MLS_COAT_PUBLIC));
    const struct {
        enum mls_error (*take)(struct slice);
        struct slice message;
    } cases[] = {
        {bob_takes, made.commit},     {bob_takes, text},
        {bob_takes, update},          {peeked, text},
        {peeked, made.info},          {peeked, made.welcome},
        {peeked, *package_of(dan)},   {package_peeked, *package_of(dan)},
        {bob_adds, *package_of(dan)}, {dan_joins, made.welcome},
        {eve_joins, made.info},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct slice whole = cases[i].message;
        for (size_t size = 0; size < whole.size; size++) {
            FAILS(cases[i].take(slice_of(whole.data, size)), MALFORMED);
        }
        FAILS(cases[i].take(lengthened(whole)), MALFORMED);
        FAILS(cases[i].take(changed(whole, 0, 1)), VERSION);
        FAILS(cases[i].take(changed(whole, 1, 1)), VERSION);
        FAILS(cases[i].take(changed(whole, 2, 1)), WIRE_FORMAT);
        WELL(cases[i].take(whole));
    }
    FAILS(eve_joins(made.welcome), WIRE_FORMAT);
    FAILS(bob_adds(made.info), WIRE_FORMAT);
}

static void a_content_is_of_its_form_and_of_a_sender_who_may_send_it(void **state)
{
    (void)state;
    enum { MEMBER = 1, EXTERNAL, ASKING, JOINING, PROPOSES = 2, COMMITS };
    const struct {
        unsigned sender, type;
        struct slice content;
        enum mls_error error;
    } cases[] = {
        /* The one entry of the list is neither a proposal nor a reference, or is half of one. */
        {MEMBER, COMMITS, BYTES("\7\0\0\3\0\0\0\2\0"), MLS_ERR_MALFORMED},
        {MEMBER, COMMITS, BYTES("\7\3\0\3\0\0\0\2\0"), MLS_ERR_MALFORMED},
        {MEMBER, COMMITS, BYTES("\2\2\1\0"), MLS_ERR_MALFORMED},
        {MEMBER, COMMITS, BYTES("\2\1\0\0"), MLS_ERR_MALFORMED},
        {MEMBER, COMMITS, BYTES("\0\2"), MLS_ERR_MALFORMED},
        /* A removal, new extensions, and a removal before a key: each needs a path (12.4). */
        {MEMBER, COMMITS, BYTES("\7\1\0\3\0\0\0\2\0"), MLS_ERR_PATH_REQUIRED},
        {MEMBER, COMMITS, BYTES("\4\1\0\7\0\0"), MLS_ERR_PATH_REQUIRED},
        {MEMBER, COMMITS, BYTES("\55\1\0\3\0\0\0\2\1\0\4\1\0\40a nonce that has thirty-two byte\0"),
         MLS_ERR_PATH_REQUIRED},
        {MEMBER, PROPOSES, BYTES("\0\0"), MLS_ERR_PROPOSAL_TYPE},
        {MEMBER, PROPOSES, BYTES("\0\10"), MLS_ERR_PROPOSAL_TYPE},
        {MEMBER, PROPOSES, BYTES("\0\4\2\0\0\0\0\0\0\0\0\0\0\0"), MLS_ERR_MALFORMED},
        {MEMBER, PROPOSES, BYTES("\0\4\2\2\0\0\0\0\0\0\0\0\0\0"), MLS_ERR_PSK_USAGE},
        {MEMBER, PROPOSES, BYTES("\0\4\2\3\0\0\0\0\0\0\0\0\0\0"), MLS_ERR_PSK_USAGE},
        {MEMBER, PROPOSES, BYTES("\0\4\1\0\41a nonce of thirty-three bytes ..."),
         MLS_ERR_PSK_NONCE},
        {MEMBER, PROPOSES, BYTES("\0\6\0"), MLS_ERR_EXTERNAL_INIT_MISPLACED},
        {EXTERNAL, PROPOSES, BYTES("\0\6\0"), MLS_ERR_SENDER_CONTENT},
        {EXTERNAL, PROPOSES, BYTES("\0\3\0\0\0\2"), MLS_ERR_EXTERNAL_SENDER_UNKNOWN},
        {ASKING, COMMITS, BYTES("\0\0"), MLS_ERR_SENDER_CONTENT},
        {JOINING, PROPOSES, BYTES("\0\3\0\0\0\2"), MLS_ERR_SENDER_CONTENT},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        const struct mls_sender sender = {.type = (enum mls_sender_type)cases[i].sender};
        struct mls_buffer message =
            forge(ann, (enum mls_content_type)cases[i].type, sender, cases[i].content);
        assert_int_equal(judge_by(bob, &message), cases[i].error);
    }
}

/* The commit that `real` is, with so many bytes of the membership tag that is right for it. */
static enum mls_error judge_auth(struct slice signature, struct slice tag, size_t membership_bytes)
{
    const struct mls_epoch *epoch = ann->group->current;
    uint8_t membership[33] = {0};
    struct mls_buffer out = mls_buffer_of(memory());
    mls_write_vector(&out, signature);
    mls_write_vector(&out, tag);
    const struct slice auth = kept_of(&out);
    mls_membership_tag(suite(), epoch->secrets->membership, real.frame.encoded,
                       epoch->context.encoded, auth, membership);
    mls_write_message_head(&out, MLS_WIRE_PUBLIC_MESSAGE);
    mls_write_bytes(&out, real.frame.encoded);
    mls_write_bytes(&out, auth);
    mls_write_vector(&out, slice_of(membership, membership_bytes));
    return judge_by(bob, &out);
}

static void signatures_and_tags_count_to_their_last_byte_and_no_further(void **state)
{
    (void)state;
    real_path();
    const struct slice signature = real.signature, tag = real.confirmation_tag;
    const struct slice tags[] = {nothing(), shortened(tag), lengthened(tag), changed(tag, 0, 1),
                                 changed(tag, 31, 0x80)};
    for (size_t i = 0; i < COUNT(tags); i++) {
        FAILS(judge_auth(signature, tags[i], 32), BAD_CONFIRMATION_TAG);
    }
    for (size_t i = 0; i < 3; i++) {
        FAILS(judge_auth(signature, tag, tags[i].size), BAD_MEMBERSHIP_TAG);
    }
    FAILS(judge_auth(shortened(signature), tag, 32), BAD_SIGNATURE);
    FAILS(judge_auth(lengthened(signature), tag, 32), BAD_SIGNATURE);
    WELL(judge_auth(signature, tag, 32));
}

/* Every member can derive the keys of every leaf. */
static void a_sealed_message_is_of_the_member_whose_leaf_it_names(void **state)
{
    (void)state;
    struct mls_private_message view;
    struct mls_buffer out = mls_buffer_of(memory());
    ann->group->current->own_leaf = 2;
    FAILS(bob_takes(sealed_by(ann)), BAD_SIGNATURE);
    ann->group->current->own_leaf = 3;
    FAILS(bob_takes(sealed_by(ann)), NOT_A_MEMBER);
    const struct slice message = sealed_by(cleo);
    struct reader reader = reader_of(slice_of(message.data + 4, message.size - 4));
    WELL(mls_read_private_message(&reader, &view));
    struct mls_private_message flawed[] = {view, view, view, view, view, view, view};
    flawed[0].content_type = (enum mls_content_type)0;
    flawed[1].content_type = (enum mls_content_type)4;
    flawed[2].content_type = MLS_CONTENT_PROPOSAL;
    flawed[3].encrypted_sender_data = lengthened(view.encrypted_sender_data);
    flawed[4].ciphertext.size = 1;
    flawed[5].authenticated_data = nothing();
    flawed[6].encrypted_sender_data = slice_of((uint8_t[1000]){0}, 1000);
    for (size_t i = 0; i < COUNT(flawed); i++) {
        mls_write_message_head(&out, MLS_WIRE_PRIVATE_MESSAGE);
        mls_write_private_message(&out, &flawed[i]);
        assert_int_equal(judge_by(bob, &out), i < 2 ? MLS_ERR_MALFORMED : MLS_ERR_BAD_CIPHERTEXT);
    }
    WELL(bob_takes(message)); /* the forgery has not used up cleo's key */
}

static void epochs_and_generations_count_with_all_their_bytes(void **state)
{
    (void)state;
    struct mls_epoch *epoch = ann->group->current;
    WELL(bob_takes(sealed_by(ann)));
    epoch->secret_tree->senders[0]->ratchet[MLS_RATCHET_APPLICATION].generation += 1u << 16;
    FAILS(bob_takes(sealed_by(ann)), TOO_FAR_AHEAD);
    epoch->context.epoch += UINT64_C(1) << 32;
    FAILS(bob_takes(sealed_by(ann)), FUTURE_EPOCH);
}

static enum mls_error judge_commit(const struct mls_commit *commit)
{
    struct mls_buffer message = forge_commit_from(as_member(ann), commit);
    return judge_by(bob, &message);
}

static void a_path_has_new_keys_and_secrets_that_open(void **state)
{
    (void)state;
    committed_by(ann, COMMIT(.with_path = true));
    struct mls_commit *commit = real_path();
    struct mls_path_node nodes[MLS_DEPTH_MAX + 1] = {commit->path.nodes[0], commit->path.nodes[1]};
    struct mls_buffer out = mls_buffer_of(memory());
    struct slice output, sealed;
    commit->path.nodes = nodes;
    mls_path_node_ciphertext(&nodes[0], 0, &output, &sealed);
    const struct slice flawed[][2] = {{unusable_key(0), sealed},
                                      {lengthened(output), sealed},
                                      {slice_of((uint8_t[1000]){9}, 1000), sealed},
                                      {output, lengthened(sealed)},
                                      {output, nothing()}};
    for (size_t i = 0; i < COUNT(flawed); i++) {
        mls_write_vector(&out, flawed[i][0]);
        mls_write_vector(&out, flawed[i][1]);
        nodes[0].ciphertexts = kept_of(&out);
        FAILS(judge_commit(commit), PATH_SECRET);
    }
    mls_write_bytes(&out, nodes[0].ciphertexts);
    mls_write_bytes(&out, nodes[0].ciphertexts);
    nodes[0].ciphertexts = kept_of(&out);
    nodes[0].ciphertext_count++;
    FAILS(judge_commit(commit), PATH_CIPHERTEXTS);
    nodes[1].encryption_key = lengthened(nodes[1].encryption_key);
    FAILS(judge_commit(commit), MALFORMED);
    /* Not even the keys that it replaces (12.4.2): her leaf's, and those of the nodes above. */
    for (uint32_t node = 0; node <= 3; node = 2 * node + 1) {
        nodes[1].encryption_key = mls_node_key(mls_tree_node_at(bob->group->current->tree, node));
        FAILS(judge_commit(commit), PATH_KEY_TAKEN);
    }
    commit->path.node_count = MLS_DEPTH_MAX + 1;
    FAILS(judge_commit(commit), PATH_LENGTH);
}

static void a_commit_names_so_many_shared_keys(void **state)
{
    (void)state;
    static struct mls_proposal_or_ref list[MLS_PSKS_MAX + 1];
    const struct mls_psk_id id = {.type = MLS_PSK_EXTERNAL};
    for (size_t i = 0; i < COUNT(list); i++) {
        list[i] = by_value((struct mls_proposal){.type = MLS_PROPOSAL_PSK, .psk = &id});
    }
    FAILS(judge_list(list, MLS_PSKS_MAX), PSK_REPEATED);
    FAILS(judge_list(list, MLS_PSKS_MAX + 1), LIMIT);
}

static void a_plain_group_takes_changes_of_its_members_only(void **state)
{
    (void)state;
    const struct mls_psk psk = {BYTES("id"), BYTES("secret")};
    const struct mls_reinit_options next = {.version = 1, .suite = SUITE};
    const struct mls_commit_options commits[] = {
        {ADDING(dan)},
        {REMOVING(2)},
        {.with_path = true},
        {.reinit = &next},
        {.extensions = &(struct slice){0}},
        {.psk_ids = &psk.id, .psk_count = 1},
    };
    mls_group_keep_plain(bob->group);
    WELL(mls_group_add_psk(ann->group, &psk));
    for (size_t i = 0; i < COUNT(commits); i++) {
        assert_int_equal(bob_takes(staged_by(ann, commits[i]).commit),
                         i < 3 ? MLS_OK : MLS_ERR_NOT_PLAIN);
        WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    }
    FAILS(bob_takes(joined_by(eve, (struct mls_join_options){0})), NOT_PLAIN);
    WELL(bob_takes(joined_by(cleo, (struct mls_join_options){.resync = true})));
}

/* ---- leaves ---- */

static void a_leaf_has_keys_of_their_sizes_and_all_that_the_group_requires(void **state)
{
    (void)state;
    const struct mls_leaf_node fine = view_of(dan).leaf;
    struct mls_leaf_rules rules = {.environment = &bob->environment, .suite = suite()};
    struct mls_leaf_node leaf = fine;
    leaf.encryption_key = lengthened(fine.encryption_key);
    FAILS(judge_leaf(leaf), MALFORMED);
    leaf = fine;
    leaf.signature_key = lengthened(fine.signature_key);
    FAILS(judge_leaf(leaf), LEAF_SIGNATURE);
    FAILS(mls_leaf_check_any(&rules, &leaf), MALFORMED);
    leaf = fine;
    leaf.credential.type = 3;
    FAILS(judge_leaf(leaf), MALFORMED);
    leaf = fine;
    leaf.source = (enum mls_leaf_source)4;
    FAILS(judge_leaf(leaf), MALFORMED);
    leaf = fine;
    leaf.not_after_s += UINT64_C(1) << 32;
    FAILS(judge_leaf(leaf), LEAF_LIFETIME);
    leaf.not_after_s = leaf.not_before_s + MLS_LIFETIME_MAX_S;
    leaf.capabilities.extensions = types(20, 21);
    leaf.capabilities.proposals = types(30, 0);
    const struct slice met[] = {BYTES("\0\3\13\6\0\1\0\5\0\25\2\0\36\0"),
                                BYTES("\0\3\11\0\4\0\1\0\7\2\0\1"), BYTES("\0\25\0")};
    const struct slice unmet[] = {BYTES("\0\3\11\6\0\24\0\25\0\6\0\0"),
                                  BYTES("\0\3\5\2\0\0\0\0"),
                                  BYTES("\0\3\5\0\2\0\0\0"),
                                  required(30, 0, 0),
                                  required(0, 8, 0),
                                  required(0, 20, 0),
                                  required(0, 0, 30)};
    for (size_t i = 0; i < COUNT(met) + COUNT(unmet); i++) {
        rules.extensions = i < COUNT(met) ? met[i] : unmet[i - COUNT(met)];
        assert_int_equal(mls_leaf_check_any(&rules, &leaf),
                         i < COUNT(met) ? MLS_OK : MLS_ERR_LEAF_REQUIRED_CAPABILITY);
    }
    rules.extensions = BYTES("\0\3\4\0\0\0\0");
    FAILS(mls_leaf_check_any(&rules, &leaf), MALFORMED);
}

static void extensions_bind_who_is_there_and_who_comes_with_them_or_later(void **state)
{
    (void)state;
    const struct slice extensions = required(0x7777, 0, 0);
    const uint32_t others[] = {1, 2};
    struct mls_commit_options options = {
        .extensions = &extensions, .remove = others, .remove_count = 1};
    struct mls_buffer message;
    WELL(mls_identity_support_extension(ann->identity, 0x7777));
    FAILS(commit_tried(ann, options), REQUIRED_CAPABILITIES); /* cleo, behind a blank leaf */
    options.remove_count = 2;
    options.add = package_of(dan);
    options.add_count = 1;
    FAILS(commit_tried(ann, options), LEAF_REQUIRED_CAPABILITY);
    options.add_count = 0;
    committed_by(ann, options);
    FAILS(commit_tried(ann, COMMIT(ADDING(dan))), LEAF_REQUIRED_CAPABILITY);
    WELL(mls_external_propose_self(dan->identity, dan->package, mls_group_id(ann->group), 2,
                                   &message));
    FAILS(judge_by(ann, &message), LEAF_REQUIRED_CAPABILITY);
}

static char asked[40];
static const struct mls_identity *asked_of;

static bool notes_and_accepts(void *context, const struct mls_credential_view *credential,
                              const struct mls_credential_view *old)
{
    const struct slice before = old == NULL ? BYTES("nobody") : old->identity;
    assert_ptr_equal(context, asked);
    assert_int_equal(credential->type, MLS_CREDENTIAL_BASIC);
    SAME(credential->signature_key, mls_identity_signature_key(asked_of));
    snprintf(asked, sizeof(asked), "%.*s after %.*s", (int)credential->identity.size,
             (const char *)credential->identity.data, (int)before.size, (const char *)before.data);
    return true;
}

/* Ann asks nobody. */
static void assert_asked(struct slice message, const char *question, enum mls_error anns_verdict)
{
    asked[0] = '\0';
    WELL(bob_takes(message));
    assert_string_equal(asked, question);
    assert_int_equal(taken_by(ann, message), anns_verdict);
}

static void the_application_is_asked_who_comes_and_in_whose_place(void **state)
{
    (void)state;
    const enum mls_error refused = MLS_ERR_LEAF_CREDENTIAL_REFUSED;
    struct mls_buffer out = mls_buffer_of(memory());
    bob->group->environment.accepts = cleo->group->environment.accepts = notes_and_accepts;
    bob->group->environment.context = cleo->group->environment.context = asked;
    asked_of = eve->identity;
    assert_asked(joined_by(eve, (struct mls_join_options){0}), "eve after nobody", MLS_OK);
    assert_asked(joined_by(eve, (struct mls_join_options){.replaced_leaf = &(uint32_t){2}}),
                 "eve after cleo", refused);
    assert_asked(proposed(cleo, PROPOSAL(.key_package = *package_of(eve))), "eve after nobody",
                 MLS_OK);
    WELL(mls_extensions_add_sender(eve->identity, &out));
    assert_asked(
        proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS, .extensions = kept_of(&out))),
        "eve after nobody", MLS_OK);
    WELL(mls_group_set_next_identity(cleo->group, eve->identity));
    assert_asked(proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)), "eve after cleo", refused);
    assert_asked(staged_by(cleo, COMMIT(.leave_pending = true)).commit, "eve after cleo", refused);
    /* Also where the stranger gets another leaf than the one that it removes. */
    WELL(mls_group_discard(cleo->group, MLS_STAGED_OWN));
    WELL(mls_group_set_next_identity(cleo->group, NULL));
    world_take_commit(ann, staged_by(cleo, COMMIT(REMOVING(1), .leave_pending = true)).commit);
    for (uint32_t leaf = 0; leaf <= 2; leaf += 2) {
        FAILS(taken_by(ann, joined_by(eve, (struct mls_join_options){.replaced_leaf = &leaf})),
              LEAF_CREDENTIAL_REFUSED);
    }
}

/* ---- group infos and welcomes ---- */

static struct mls_group_info info_read(struct slice message)
{
    struct mls_group_info info;
    struct reader reader = reader_of(slice_of(message.data + 4, message.size - 4));
    mls_read_group_info(&reader, &info);
    return info;
}

static struct slice info_signed(struct mls_group_info info, const struct world_client *signer,
                                bool as_message)
{
    uint8_t signature[MLS_SIGNATURE_MAX_BYTES];
    struct mls_buffer out = mls_buffer_of(memory());
    mls_write_group_info_fields(&out, &info);
    const struct slice fields = kept_of(&out);
    WELL(mls_sign_with_label(suite(), memory(), signer->identity->private_key, "GroupInfoTBS",
                             &fields, 1, signature));
    info.signature = slice_of(signature, sizeof(signature));
    if (as_message) {
        mls_write_message_head(&out, MLS_WIRE_GROUP_INFO);
    }
    mls_write_group_info(&out, &info);
    return kept_of(&out);
}

static void a_group_info_has_a_tree_and_a_key_with_nothing_behind_them(void **state)
{
    (void)state;
    const struct mls_group_info fine = info_read(info_of(ann));
    struct mls_group_info info = fine;
    struct mls_buffer out = mls_buffer_of(memory());
    struct slice tree, key;
    assert_true(mls_extension_find(fine.extensions, MLS_EXTENSION_RATCHET_TREE, &tree));
    assert_true(mls_extension_find(fine.extensions, MLS_EXTENSION_EXTERNAL_PUB, &key));
    mls_write_vector(&out, unusable_key(1));
    const struct {
        struct slice tree, key;
        enum mls_error error;
    } cases[] = {
        {tree, key, MLS_OK},
        {lengthened(tree), key, MLS_ERR_TREE_MALFORMED},
        {tree, lengthened(key), MLS_ERR_MALFORMED},
        {tree, changed(lengthened(key), 0, 1), MLS_ERR_KEY_UNUSABLE}, /* of 33 bytes */
        {tree, kept_of(&out), MLS_ERR_KEY_UNUSABLE},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        mls_write_extension(&out, MLS_EXTENSION_EXTERNAL_PUB, cases[i].key);
        mls_write_extension(&out, MLS_EXTENSION_RATCHET_TREE, cases[i].tree);
        info.extensions = kept_of(&out);
        assert_int_equal(eve_joins(info_signed(info, ann, true)), cases[i].error);
    }
    info = fine;
    info.context.tree_hash = changed(fine.context.tree_hash, 31, 1);
    FAILS(eve_joins(info_signed(info, ann, true)), TREE_HASH);
    info.context = fine.context;
    info.context.extensions = extension_list(MLS_EXTENSION_APPLICATION_ID, "x", true);
    FAILS(eve_joins(info_signed(info, ann, true)), EXTENSION_REPEATED);
    info.context.extensions = required(0x7777, 0, 0);
    WELL(mls_identity_support_extension(eve->identity, 0x7777)); /* the members do not */
    FAILS(eve_joins(info_signed(info, ann, true)), LEAF_REQUIRED_CAPABILITY);
    FAILS(eve_joins(info_signed(fine, bob, true)), GROUP_INFO_SIGNATURE);
}

/* Sealed rightly to dan's package, whatever they are. */
static enum mls_error judge_welcome(struct mls_group_secrets secrets, struct slice info)
{
    const uint8_t no_psk[32] = {0};
    uint8_t secret[32], key[32], nonce[12], hash[32], output[32];
    struct mls_buffer out = mls_buffer_of(memory());
    mls_schedule_welcome(suite(), secrets.joiner_secret.data, no_psk, secret);
    mls_schedule_welcome_key(suite(), secret, key, nonce);
    suite()->aead_seal(key, nonce, nothing(), info, mls_buffer_extend(&out, info.size + 16));
    struct mls_welcome welcome = {.suite = SUITE, .encrypted_group_info = kept_of(&out)};
    mls_write_group_secrets(&out, &secrets);
    const struct slice plain = kept_of(&out);
    mls_encrypt_context(suite(), "Welcome", welcome.encrypted_group_info, hash);
    assert_true(mls_encrypt_to(suite(), view_of(dan).init_key, hash, plain, hash, output,
                               mls_buffer_extend(&out, plain.size + 16)));
    const struct slice sealed = kept_of(&out);
    mls_write_vector(&out, mls_key_package_reference(dan->package));
    mls_write_vector(&out, slice_of(output, sizeof(output)));
    mls_write_vector(&out, sealed);
    welcome.secrets = kept_of(&out);
    mls_write_message_head(&out, MLS_WIRE_WELCOME);
    mls_write_welcome(&out, &welcome);
    return dan_joins(kept_of(&out));
}

static void a_welcome_is_judged_in_every_part(void **state)
{
    (void)state;
    static struct mls_psk_id ids[MLS_PSKS_MAX + 1];
    const struct made made = staged_by(ann, COMMIT(ADDING(dan), .with_path = true));
    struct mls_group_info info = info_read(made.info);
    const struct slice signed_info = info_signed(info, ann, false);
    struct mls_welcome welcome;
    struct mls_welcome_entry entry;
    struct mls_group_secrets fine;
    uint8_t plain[68];
    WELL(mls_read_welcome_message(made.welcome, &welcome));
    struct reader reader = reader_of(welcome.secrets);
    assert_true(mls_welcome_entry_next(&reader, &entry) &&
                entry.ciphertext.size == sizeof(plain) + 16);
    assert_true(mls_decrypt_with_label(suite(), dan->package->init_private, "Welcome",
                                       welcome.encrypted_group_info, entry.kem_output,
                                       entry.ciphertext, plain));
    reader = reader_of(slice_of(plain, sizeof(plain)));
    WELL(mls_read_group_secrets(&reader, &arena, &fine));
    WELL(judge_welcome(fine, signed_info));
    FAILS(judge_welcome(fine, lengthened(signed_info)), MALFORMED);
    FAILS(judge_welcome(fine, nothing()), BAD_CIPHERTEXT);

    struct mls_group_secrets secrets = fine;
    secrets.path_secret = lengthened(fine.path_secret);
    FAILS(judge_welcome(secrets, signed_info), MALFORMED);
    secrets = fine;
    secrets.joiner_secret = lengthened(fine.joiner_secret);
    FAILS(judge_welcome(secrets, signed_info), MALFORMED);
    secrets.joiner_secret = changed(fine.joiner_secret, 31, 1);
    FAILS(judge_welcome(secrets, signed_info), BAD_CONFIRMATION_TAG);
    for (size_t i = 0; i < COUNT(ids); i++) {
        ids[i] = (struct mls_psk_id){
            .type = MLS_PSK_RESUMPTION, .usage = MLS_PSK_APPLICATION, .nonce = unusable_key(0)};
    }
    secrets.psks = ids;
    secrets.psk_count = MLS_PSKS_MAX + 1;
    FAILS(judge_welcome(secrets, signed_info), LIMIT);
    secrets.psk_count = 2;
    FAILS(judge_welcome(secrets, signed_info), PSK_UNKNOWN);
    ids[1].nonce.size--;
    FAILS(judge_welcome(secrets, signed_info), PSK_NONCE);
    ids[1].nonce = lengthened(ids[0].nonce);
    FAILS(judge_welcome(secrets, signed_info), PSK_NONCE);
    ids[1].type = (enum mls_psk_type)3;
    FAILS(judge_welcome(secrets, signed_info), MALFORMED);

    info.signer = 2; /* whose node in common with dan is blank */
    FAILS(judge_welcome(fine, info_signed(info, cleo, false)), PATH_KEY_MISMATCH);
    info.signer = 3;
    FAILS(judge_welcome(fine, info_signed(info, dan, false)), NO_PATH_KEY);
    info.signer = 0;
    info.confirmation_tag = changed(info.confirmation_tag, 31, 1);
    FAILS(judge_welcome(fine, info_signed(info, ann, false)), BAD_CONFIRMATION_TAG);
    world_package(dan); /* the leaf in the tree is of his other one */
    FAILS(judge_welcome(fine, signed_info), LEAF_MISSING);
}

static void between_two_leaves_stands_a_parent_or_nothing(void **state)
{
    (void)state;
    const struct slice between[] = {
        BYTES("\0"), BYTES("\1\2\1k\0\4leaf"), BYTES("\1\2\1k\0\3odd"), BYTES("\1\3\1k\0\0"),
        BYTES("\2"), BYTES("\0\1\2\1k\0\0\0")};
    struct mls_buffer out = mls_buffer_of(memory());
    for (size_t i = 0; i < COUNT(between); i++) {
        struct mls_tree *tree = NULL;
        const size_t mark = mls_write_open(&out);
        for (struct world_client *client = dan; client <= eve; client++) {
            mls_write_bytes(&out, client == eve ? between[i] : nothing());
            mls_write_u16(&out, 0x0101);
            mls_write_bytes(&out, view_of(client).leaf.encoded);
        }
        mls_write_close(&out, mark);
        assert_int_equal(
            mls_tree_decode(memory(), suite(), unusable_key(0).data, kept_of(&out), &tree),
            i < 2 ? MLS_OK : MLS_ERR_TREE_MALFORMED);
        mls_tree_destroy(tree);
    }
}

int test_mls_rules_forms(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(a_message_is_taken_whole_and_of_this_version_only),
        FIVE_TEST(a_content_is_of_its_form_and_of_a_sender_who_may_send_it),
        FIVE_TEST(signatures_and_tags_count_to_their_last_byte_and_no_further),
        FIVE_TEST(a_sealed_message_is_of_the_member_whose_leaf_it_names),
        FIVE_TEST(a_path_has_new_keys_and_secrets_that_open),
        FIVE_TEST(a_commit_names_so_many_shared_keys),
        FIVE_TEST(a_plain_group_takes_changes_of_its_members_only),
        FIVE_TEST(a_leaf_has_keys_of_their_sizes_and_all_that_the_group_requires),
        FIVE_TEST(extensions_bind_who_is_there_and_who_comes_with_them_or_later),
        FIVE_TEST(the_application_is_asked_who_comes_and_in_whose_place),
        FIVE_TEST(a_group_info_has_a_tree_and_a_key_with_nothing_behind_them),
        FIVE_TEST(a_welcome_is_judged_in_every_part),
        FIVE_TEST(between_two_leaves_stands_a_parent_or_nothing),
        FIVE_TEST(epochs_and_generations_count_with_all_their_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
