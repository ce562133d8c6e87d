/* Of test_mls_misuse: what is just within a limit or a rule is taken, and what is just beyond is
 * refused by its name. */
#include "mls_forger.h"

#include "client/mls/crypto/secret_heap.h"

/* ---- forms ---- */

static void lists_have_room_up_to_their_limits(void **state)
{
    (void)state;
    for (unsigned more = 0; more <= 1; more++) {
        struct mls_buffer list = mls_buffer_of(memory());
        const uint16_t many[MLS_CAPABILITIES_MAX + 1] = {0};
        const size_t mark = mls_write_open(&list);
        for (uint16_t type = 0; type < MLS_EXTENSIONS_MAX + more; type++) {
            mls_write_extension(&list, type, nothing());
        }
        mls_write_close(&list, mark);
        struct reader reader = reader_of(kept_of(&list));
        mls_read_extensions(&reader);
        assert_int_equal(reader.failed, more);
        mls_write_types(&list, many, MLS_CAPABILITIES_MAX + more);
        reader = reader_of(kept_of(&list));
        mls_read_types(&reader);
        assert_int_equal(reader.failed, more);
    }
    assert_false(mls_types_hold(slice_of("\0\1\0\2", 3), 2));
    unsigned errors = 0;
#define X(name, text) errors++;
    MLS_ERROR_TABLE(X)
#undef X
    assert_string_equal(mls_error_name((enum mls_error)errors), "UNKNOWN");
}

static void a_buffer_fails_beyond_a_messages_size_and_stays_failed(void **state)
{
    (void)state;
    struct mls_buffer buffer = mls_buffer_of(memory());
    mls_write_u8(&buffer, 1);
    assert_null(mls_buffer_extend(&buffer, MLS_MESSAGE_MAX_BYTES));
    assert_true(buffer.failed);
    mls_buffer_clear(&buffer);
}

static void what_is_no_message_of_this_version_is_named(void **state)
{
    (void)state;
    const struct {
        struct slice bytes;
        enum mls_error error;
    } cases[] = {
        {BYTES("\0\1\0\0"), MLS_ERR_WIRE_FORMAT},
        {BYTES("\0\1\0\6"), MLS_ERR_WIRE_FORMAT},
        /* Public: no group id, epoch 0, the sender, no authenticated data, the content's type. */
        {BYTES("\0\1\0\1"
               "\0"
               "\0\0\0\0\0\0\0\0"
               "\4"
               "\0"
               "\3"),
         MLS_OK},
        {BYTES("\0\1\0\1"
               "\0"
               "\0\0\0\0\0\0\0\0"
               "\5"
               "\0"
               "\3"),
         MLS_ERR_MALFORMED},
        {BYTES("\0\1\0\1"
               "\0"
               "\0\0\0\0\0\0\0\0"
               "\0"
               "\0"
               "\3"),
         MLS_ERR_MALFORMED},
        {BYTES("\0\1\0\1"
               "\0"
               "\0\0\0\0\0\0\0\0"
               "\4"
               "\0"
               "\4"),
         MLS_ERR_MALFORMED},
        /* Welcomes: an entry of three vectors, and one of two. */
        {BYTES("\0\1\0\3\0\3"
               "\3\0\0\0"
               "\0"),
         MLS_OK},
        {BYTES("\0\1\0\3\0\3"
               "\2\0\0"
               "\0"),
         MLS_ERR_MALFORMED},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mls_message_view view;
        assert_int_equal(mls_peek(cases[i].bytes, &view), cases[i].error);
    }
}

static void a_shared_key_is_of_a_known_type_and_use(void **state)
{
    (void)state;
    const struct slice ids[] = {BYTES("\2\3\0\0\0\0\0\0\0\0\0\0"),
                                BYTES("\2\4\0\0\0\0\0\0\0\0\0\0"), BYTES("\3\0")};
    for (size_t i = 0; i < 3; i++) {
        struct mls_psk_id id;
        struct reader reader = reader_of(ids[i]);
        mls_read_psk_id(&reader, &id);
        assert_int_equal(reader.failed, i > 0);
    }
}

static void malformed_extensions_are_not_proposed(void **state)
{
    (void)state;
    const struct slice lists[] = {BYTES("\0"), BYTES("\0\3\1\0"), BYTES("\0\5\2\0\0"),
                                  BYTES("\0\5\2\1\0")};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        struct mls_buffer message;
        assert_int_equal(
            mls_group_propose(ann->group,
                              &PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS, .extensions = lists[i]),
                              &message),
            MLS_ERR_MALFORMED);
    }
}

static void malformed_extensions_are_not_committed(void **state)
{
    (void)state;
    struct mls_buffer many = mls_buffer_of(memory());
    for (uint16_t type = 0; type <= MLS_EXTENSIONS_MAX; type++) {
        mls_write_extension(&many, (uint16_t)(100 + type), nothing());
    }
    const struct slice lists[] = {BYTES("\0"), BYTES("\0\1\2x"), kept_of(&many)};
    struct mls_reinit_options next = {.version = 1, .suite = SUITE};
    for (size_t i = 0; i < COUNT(lists); i++) {
        next.extensions = lists[i];
        FAILS(commit_tried(ann, COMMIT(.extensions = &lists[i])), MALFORMED);
        FAILS(commit_tried(ann, COMMIT(.reinit = &next)), MALFORMED);
    }
    next.extensions.size -= 3;
    WELL(commit_tried(ann, COMMIT(.reinit = &next)));
}

static void a_path_has_whole_ciphertexts_and_no_key_twice(void **state)
{
    (void)state;
    struct mls_commit *commit = real_path();
    struct mls_path_node *nodes = commit->path.nodes;
    nodes[0].ciphertexts.size--;
    struct mls_buffer message = forge_commit_from(as_member(ann), commit);
    assert_int_equal(judge_by(cleo, &message), MLS_ERR_MALFORMED);
    nodes[0].ciphertexts.size++;
    nodes[0].encryption_key = nodes[1].encryption_key;
    message = forge_commit_from(as_member(ann), commit);
    assert_int_equal(judge_by(cleo, &message), MLS_ERR_PATH_KEY_TAKEN);
}

static void a_leaf_is_changed_once_wherever_it_stands_in_the_list(void **state)
{
    (void)state;
    const uint32_t leaves[] = {2, 1, 2};
    struct mls_commit_bundle bundle;
    assert_int_equal(
        mls_group_commit(ann->group, &COMMIT(.remove = leaves, .remove_count = 3), &bundle),
        MLS_ERR_LEAF_CHANGED_TWICE);
    staged_by(ann, COMMIT(.remove = leaves, .remove_count = 2));
    world_reload(ann);
}

static void an_empty_text_can_be_sealed_to_a_key_but_is_no_content(void **state)
{
    (void)state;
    uint8_t public[32], hash[32], output[32], sealed[16], none[1];
    const uint8_t *secret = unusable_key(2).data;
    suite()->kem_public(secret, public);
    mls_encrypt_context(suite(), "test", nothing(), hash);
    assert_true(mls_encrypt_to(suite(), slice_of(public, 32), hash, slice_of(none, 0), hash, output,
                               sealed));
    assert_true(mls_decrypt_with_label(suite(), secret, "test", nothing(), slice_of(output, 32),
                                       slice_of(sealed, 16), none));
    struct mls_hpke hpke;
    assert_false(mls_hpke_receive(&hpke, suite(), unusable_key(1), secret, hash));
    assert_false(mls_hpke_receive(&hpke, suite(), slice_of(output, 31), secret, hash));
    assert_false(mls_encrypt_to(suite(), unusable_key(1), hash, nothing(), hash, output, sealed));
    /* No group id, epoch 0, an application's, no authenticated data. */
    suite()->aead_seal(secret, hash, BYTES("\0\0\0\0\0\0\0\0\0\1\0"), slice_of(none, 0), sealed);
    const struct mls_private_message view = {.content_type = MLS_CONTENT_APPLICATION,
                                             .ciphertext = slice_of(sealed, 16)};
    struct mls_buffer storage = mls_buffer_of(memory());
    assert_int_equal(mls_private_message_open(suite(), &view, &(struct mls_sender_data){0}, secret,
                                              hash, &storage, &arena, &real),
                     MLS_ERR_BAD_CIPHERTEXT);
    mls_buffer_clear(&storage);
}

/* ---- sizes ---- */

/* Of the content, as it is padded. */
static size_t sealed_bytes(size_t text_bytes)
{
    struct mls_buffer message;
    struct mls_private_message view;
    WELL(mls_group_encrypt(ann->group, slice_of(unusable_key(0).data, text_bytes), nothing(),
                           &message));
    struct reader reader = reader_of(kept_of(&message));
    reader_u32(&reader);
    WELL(mls_read_private_message(&reader, &view));
    return view.ciphertext.size - suite()->aead_tag_bytes;
}

/* A text has its length before it, and 66 bytes of signature behind. */
static void content_is_padded_to_the_next_multiple(void **state)
{
    (void)state;
    assert_int_equal(sealed_bytes(29), 96);
    assert_int_equal(sealed_bytes(30), 128);
    moves_into_storage(ann);
    WELL(mls_group_set_padding(ann->group, 0));
    world_reload(ann);
    assert_int_equal(sealed_bytes(30), 97);
    assert_int_equal(mls_group_set_padding(ann->group, MLS_PADDING_MAX_BYTES + 1), MLS_ERR_LIMIT);
    WELL(mls_group_set_padding(ann->group, MLS_PADDING_MAX_BYTES));
    assert_int_equal(sealed_bytes(30), MLS_PADDING_MAX_BYTES);
}

/* What is within gets as far as the next obstacle. */
static void the_largest_contents_and_messages_are_within_the_limit(void **state)
{
    (void)state;
    struct mls_commit_bundle bundle;
    struct mls_buffer message;
    uint8_t *large = calloc(1, MLS_MESSAGE_MAX_BYTES + 1);
    memcpy(large, "\0\1\0\3", 4);
    ann->environment.policy.takes_open_members = false;
    world_use_policy(ann);
    for (unsigned more = 0; more <= 1; more++) {
        const struct slice content = slice_of(large, MLS_CONTENT_MAX_BYTES + more);
        assert_int_equal(taken_by(bob, slice_of(large, MLS_MESSAGE_MAX_BYTES + more)),
                         more ? MLS_ERR_LIMIT : MLS_ERR_WIRE_FORMAT);
        assert_int_equal(
            mls_group_commit(ann->group,
                             &COMMIT(.coat = MLS_COAT_PUBLIC, .authenticated_data = content),
                             &bundle),
            more ? MLS_ERR_LIMIT : MLS_ERR_OPEN_MESSAGE);
        world_memory()->fail_at = world_memory()->allocations + 1;
        assert_int_equal(mls_group_encrypt(ann->group, nothing(), content, &message),
                         more ? MLS_ERR_LIMIT : MLS_ERR_NO_MEMORY);
        world_memory()->fail_at = 0;
    }
    assert_int_equal(mls_group_commit(ann->group,
                                      &COMMIT(.remove = (uint32_t *)(void *)(large + 4),
                                              .remove_count = MLS_PROPOSALS_MAX + 1),
                                      &bundle),
                     MLS_ERR_LIMIT);
    free(large);
}

static void shared_keys_are_taken_up_to_their_size_and_number(void **state)
{
    (void)state;
    static const uint8_t bytes[MLS_SECRET_BLOCK_MAX_BYTES + 1];
    struct mls_psk psk = {.id = BYTES("id"), .secret = slice_of(bytes, 0)};
    struct slice ids[MLS_PSKS_MAX + 1];
    const struct slice package = mls_key_package_message(dan->package);
    struct mls_commit_bundle bundle;
    assert_int_equal(mls_group_add_psk(ann->group, &psk), MLS_ERR_ARGUMENT);
    psk.secret.size = sizeof(bytes);
    assert_int_equal(mls_group_add_psk(ann->group, &psk), MLS_ERR_ARGUMENT);
    psk.secret.size--;
    WELL(mls_group_add_psk(ann->group, &psk));
    for (size_t i = 0; i <= MLS_PSKS_MAX; i++) {
        ids[i] = psk.id;
    }
    struct mls_commit_options options = {
        .add = &package, .add_count = 1, .psk_ids = ids, .psk_count = MLS_PSKS_MAX + 1};
    assert_int_equal(mls_group_commit(ann->group, &options, &bundle), MLS_ERR_LIMIT);
    options.psk_count--;
    const struct slice welcome = staged_by(ann, options).welcome;
    const struct mls_join_options join = {.psks = &psk, .psk_count = 1};
    psk.secret.size--; /* another secret */
    assert_int_equal(mls_group_join(dan->identity, &dan->package, 1, welcome, &join, &dan->group),
                     MLS_ERR_BAD_CIPHERTEXT);
    psk.secret.size++;
    WELL(mls_group_join(dan->identity, &dan->package, 1, welcome, &join, &dan->group));
}

/* Uses it up. */
static enum mls_error key_of_ann(uint32_t generation)
{
    struct mls_secret_step step;
    struct mls_secret_tree *tree = bob->group->current->secret_tree;
    enum mls_error error =
        mls_secret_tree_find(tree, 0, MLS_RATCHET_APPLICATION, generation, &step);
    if (error == MLS_OK) {
        mls_secret_tree_consume(tree, &step);
        assert_true(sodium_is_zero(step.key, sizeof(step.key)));
    }
    return error;
}

static void messages_may_be_so_far_ahead_and_so_late(void **state)
{
    (void)state;
    const uint32_t second = 2 * MLS_FORWARD_MAX + 1;
    assert_int_equal(key_of_ann(MLS_FORWARD_MAX + 1), MLS_ERR_TOO_FAR_AHEAD);
    WELL(key_of_ann(MLS_FORWARD_MAX));
    assert_int_equal(key_of_ann(second + 1), MLS_ERR_TOO_FAR_AHEAD);
    WELL(key_of_ann(second));
    assert_int_equal(key_of_ann(second - MLS_OUT_OF_ORDER_MAX - 1), MLS_ERR_REPLAYED);
    WELL(key_of_ann(second - MLS_OUT_OF_ORDER_MAX));
}

/* ---- leaves ---- */

static void a_leaf_is_valid_from_its_first_second_to_its_last(void **state)
{
    (void)state;
    const struct mls_leaf_rules rules = {
        .environment = &ann->environment, .suite = suite(), .is_sending = true};
    struct mls_leaf_node leaf = view_of(dan).leaf;
    leaf.not_before_s = leaf.not_after_s = WORLD_NOW_S;
    WELL(mls_leaf_check_any(&rules, &leaf));
    leaf.not_before_s = leaf.not_after_s = WORLD_NOW_S + 1;
    assert_int_equal(mls_leaf_check_any(&rules, &leaf), MLS_ERR_LEAF_LIFETIME);
    leaf.not_before_s = leaf.not_after_s = WORLD_NOW_S - 1;
    assert_int_equal(mls_leaf_check_any(&rules, &leaf), MLS_ERR_LEAF_LIFETIME);
}

static enum mls_error eve_joins(struct world_client *host)
{
    struct mls_buffer info, joining;
    WELL(mls_group_info(host->group, true, &info));
    enum mls_error error =
        mls_group_join_external(eve->identity, kept_of(&info), NULL, &eve->group, &joining);
    mls_buffer_clear(&joining);
    return error;
}

static void nobody_founds_or_joins_a_group_with_extensions_that_it_lacks(void **state)
{
    (void)state;
    struct mls_group_options options = {.extensions = extension_list(0xff00, "x", false)};
    assert_int_equal(mls_group_create(dan->identity, &options, &dan->group),
                     MLS_ERR_LEAF_GROUP_EXTENSION);
    WELL(mls_identity_support_extension(dan->identity, 0xff00));
    const struct mls_group_options twice = {.extensions = extension_list(0xff00, "x", true)};
    assert_int_equal(mls_group_create(dan->identity, &twice, &dan->group),
                     MLS_ERR_EXTENSION_REPEATED);
    WELL(mls_group_create(dan->identity, &options, &dan->group));
    assert_int_equal(eve_joins(dan), MLS_ERR_LEAF_GROUP_EXTENSION);
}

static bool refuses_cleo(void *context, const struct mls_credential_view *credential,
                         const struct mls_credential_view *old)
{
    (void)context;
    (void)old;
    return !slice_equal(credential->identity, BYTES("cleo"));
}

static void a_credential_is_judged_in_a_tree_and_in_an_update(void **state)
{
    (void)state;
    eve->identity->environment.accepts = bob->group->environment.accepts = refuses_cleo;
    assert_int_equal(eve_joins(ann), MLS_ERR_LEAF_CREDENTIAL_REFUSED);
    assert_int_equal(taken_by(bob, proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE))),
                     MLS_ERR_LEAF_CREDENTIAL_REFUSED);
}

static void a_group_info_has_no_extension_twice(void **state)
{
    (void)state;
    struct mls_buffer made;
    struct mls_group_info info;
    WELL(mls_group_info(ann->group, true, &made));
    struct reader reader = reader_of(kept_of(&made));
    reader_u32(&reader);
    mls_read_group_info(&reader, &info);
    mls_write_bytes(&made, info.extensions);
    mls_write_bytes(&made, info.extensions);
    info.extensions = kept_of(&made);
    mls_write_message_head(&made, MLS_WIRE_GROUP_INFO);
    mls_write_group_info(&made, &info);
    assert_int_equal(
        mls_group_join_external(eve->identity, kept_of(&made), NULL, &eve->group, &made),
        MLS_ERR_EXTENSION_REPEATED);
}

static void a_package_is_loaded_with_its_own_keys_only(void **state)
{
    (void)state;
    struct mls_key_package *loaded;
    assert_int_equal(
        mls_key_package_from_keys(&dan->environment, mls_key_package_message(dan->package),
                                  slice_of(eve->package->init_private, 32),
                                  slice_of(dan->package->encryption_private, 32), &loaded),
        MLS_ERR_ARGUMENT);
}

/* ---- trees ---- */

#define NINE 9u

/* Of m[0] to m[count - 1]; the last one is the newcomer, if there is one. */
static void nine_commit(struct world_client *m, size_t count, size_t by,
                        struct mls_commit_options options)
{
    const struct made made = staged_by(&m[by], options);
    WELL(mls_group_merge(m[by].group, MLS_STAGED_OWN));
    for (size_t i = 0; i < count; i++) {
        if (m[i].group == NULL) {
            world_join(&m[i], made.welcome);
        } else if (i != by && mls_group_is_active(m[i].group)) {
            world_take_commit(&m[i], made.commit);
        }
    }
    world_agree(m, count);
}

/* Leaves 5 and 7 are unmerged at node 11, and only the later one at the root. */
static void a_newcomer_takes_leaves_that_are_unmerged_since_different_times(void **state)
{
    (void)state;
    struct world_client m[NINE];
    struct mls_buffer encoded;
    struct mls_tree *tree;
    for (unsigned i = 0; i < NINE; i++) {
        world_client_open(&m[i], (char[]){(char)('a' + i), '\0'});
    }
    const struct slice packages[] = {world_package(&m[7]), world_package(&m[8])};
    world_group(m, 7);
    nine_commit(m, 7, 4, COMMIT(.remove = &(uint32_t){5}, .remove_count = 1));
    nine_commit(m, 8, 1, COMMIT(.add = &packages[0], .add_count = 1));
    nine_commit(m, 8, 0, COMMIT(.with_path = true));
    nine_commit(m, 9, 1, COMMIT(.add = &packages[1], .add_count = 1));
    WELL(mls_group_tree(m[0].group, &encoded));
    WELL(mls_tree_decode(memory(), suite(), unusable_key(0).data, kept_of(&encoded), &tree));
    assert_true(
        slice_equal(mls_parent_unmerged(&tree->nodes[11]->parent), BYTES("\0\0\0\5\0\0\0\7")));
    for (size_t k = 1; world_memory()->fail_at <= world_memory()->allocations; k++) {
        world_memory()->fail_at = world_memory()->allocations + k;
        const enum mls_error error = mls_tree_check_parents(tree);
        assert_int_equal(error, world_memory()->fail_at > world_memory()->allocations
                                    ? MLS_OK
                                    : MLS_ERR_NO_MEMORY);
    }
    world_memory()->fail_at = 0;
    assert_true(mls_parent_add_unmerged(tree->nodes[7], 7)); /* twice */
    assert_int_equal(mls_tree_check_parents(tree), MLS_ERR_UNMERGED_LEAVES);
    mls_tree_destroy(tree);
    nine_commit(m, 9, 2, COMMIT(.with_path = true));
    for (unsigned i = 0; i < NINE; i++) {
        world_client_close(&m[i]);
    }
}

/* The root's key outlives an add, and is what the first commit in a wider tree is sealed to. */
static void keys_of_the_path_serve_until_their_nodes_change(void **state)
{
    (void)state;
    const struct slice packages[] = {world_package(dan), world_package(eve)};
    committed_by(ann, COMMIT(.with_path = true));
    world_join(dan, committed_by(bob, COMMIT(.add = &packages[0], .add_count = 1)).welcome);
    world_join(eve, committed_by(bob, COMMIT(.add = &packages[1], .add_count = 1)).welcome);
    committed_by(eve, COMMIT(.with_path = true));
    committed_by(ann, COMMIT(.remove = &(uint32_t){3}, .remove_count = 1));
    mls_group_destroy(dan->group);
    dan->group = NULL;
    const struct slice again = world_package(dan);
    world_join(
        dan, committed_by(cleo, COMMIT(.add = &again, .add_count = 1, .with_path = true)).welcome);
    committed_by(ann, COMMIT(.with_path = true));
}

static void unmerged_leaves_are_listed_in_order_however_they_come(void **state)
{
    (void)state;
    struct mls_tree_node *node =
        mls_parent_create(memory(), unusable_key(2), nothing(), BYTES("\0\0\0\0"));
    for (uint32_t i = 1; i < 101; i++) {
        assert_true(mls_parent_add_unmerged(node, i * 37 % 101));
    }
    for (uint32_t i = 0; i < 101; i++) {
        assert_int_equal(bytes_get_u32_be(mls_parent_unmerged(&node->parent).data + 4 * i), i);
    }
    mls_tree_node_drop(node);
}

/* Of so many nodes the last is a leaf, and each of so many a parent. */
static enum mls_error sparse_tree(uint32_t count, uint32_t each)
{
    struct mls_buffer list = mls_buffer_of(memory());
    struct mls_tree *tree = NULL;
    const size_t mark = mls_write_open(&list);
    for (uint32_t i = 0; i + 1 < count; i++) {
        mls_write_u8(&list, i % each == 1);
        if (i % each == 1) {
            mls_write_u8(&list, 2);
            mls_write_vector(&list, slice_of(&i, sizeof(i)));
            mls_write_u16(&list, 0);
        }
    }
    mls_write_u16(&list, 0x0101);
    mls_write_bytes(&list, view_of(dan).leaf.encoded);
    mls_write_close(&list, mark);
    enum mls_error error =
        mls_tree_decode(memory(), suite(), unusable_key(0).data, kept_of(&list), &tree);
    mls_tree_destroy(tree);
    return error;
}

static void a_large_tree_is_taken_if_enough_of_it_is_filled(void **state)
{
    (void)state;
    WELL(sparse_tree(MLS_SPARSE_NODES_MAX + 1, MLS_SPARSE_NODES_EACH));
    assert_int_equal(sparse_tree(MLS_SPARSE_NODES_MAX + 1, MLS_SPARSE_NODES_EACH + 2),
                     MLS_ERR_LIMIT);
}

static void a_leaf_does_not_stand_in_a_parents_place(void **state)
{
    (void)state;
    struct mls_buffer node = mls_buffer_of(memory());
    struct mls_tree *tree;
    WELL(mls_tree_create_wide(memory(), suite(), unusable_key(0).data, 2, &tree));
    mls_write_u8(&node, 1);
    mls_write_bytes(&node, view_of(dan).leaf.encoded);
    struct reader reader = reader_of(kept_of(&node));
    assert_int_equal(mls_tree_decode_node(tree, &reader, 1), MLS_ERR_TREE_MALFORMED);
    mls_tree_destroy(tree);
}

static void keys_that_come_and_go_take_little_memory(void **state)
{
    (void)state;
    struct mls_tree *tree;
    WELL(mls_tree_create_wide(memory(), suite(), unusable_key(0).data, 2, &tree));
    world_memory()->bytes = 0;
    for (uint32_t i = 0; i < 2000; i++) {
        WELL(mls_tree_fill(
            tree, 1,
            mls_parent_create(memory_system(), slice_of(&i, sizeof(i)), nothing(), nothing())));
        mls_tree_blank(tree, 1);
    }
    assert_in_range(world_memory()->bytes, 1, 2000 * 10);
    mls_tree_destroy(tree);
}

/* Dan comes into a blank leaf, and eve into a wider tree. */
static void who_came_later_has_signed_nothing_in_a_past_epoch(void **state)
{
    (void)state;
    struct mls_credential_view signer;
    const struct slice packages[] = {world_package(dan), world_package(eve)};
    committed_by(ann, COMMIT(.add = packages, .add_count = 2));
    const struct mls_epoch *past = mls_group_find_epoch(bob->group, 1);
    for (uint32_t leaf = 0; leaf <= 4; leaf++) {
        assert_int_equal(mls_group_find_signer(bob->group, past, leaf, &signer), leaf < 3);
    }
    assert_true(mls_signers_are_valid(BYTES("\0\0\0\0\0"
                                            "\0\0\0\1\0"),
                                      2));
    assert_false(mls_signers_are_valid(BYTES("\0\0\0\1\0"
                                             "\0\0\0\1\0"),
                                       2));
    assert_false(mls_signers_are_valid(BYTES("\0\0\0\2\0"), 2));
}

/* ---- guarded memory ---- */

static void secrets_that_come_and_go_in_any_order_stay_apart(void **state)
{
    (void)state;
    static uint8_t *blocks[200];
    struct memory *guarded = mls_guarded_memory();
    const size_t sizes[] = {MLS_SECRET_BLOCK_MAX_BYTES, 1024};
    for (unsigned turn = 0; turn < 5200; turn++) {
        const uint32_t i = turn < 5000 ? world_random(200) : turn - 5000;
        const size_t size = sizes[i % 2];
        if (blocks[i] != NULL) {
            assert_true(blocks[i][0] == i && blocks[i][size - 1] == i);
            memory_release(guarded, blocks[i]);
            blocks[i] = NULL;
        } else if (turn < 5000) {
            blocks[i] = memset(memory_allocate(guarded, size), (int)i, size);
        }
    }
    void *block = memory_allocate(guarded, 32);
    const uintptr_t place = (uintptr_t)block;
    memory_release(guarded, block);
    block = memory_allocate(guarded, 32);
    assert_int_equal((uintptr_t)block, place);
    memory_release(guarded, block);
}

/* ---- the rest of the rules ---- */

static void what_is_read_is_written_as_it_came(void **state)
{
    (void)state;
    struct mls_buffer out = mls_buffer_of(memory());
    const struct slice contents[] = {BYTES("\2hi"), BYTES("\0\3\0\0\0\2"), BYTES("\0\0")};
    for (enum mls_content_type type = MLS_CONTENT_APPLICATION; type <= MLS_CONTENT_COMMIT; type++) {
        out = forge(ann, type, as_member(ann), contents[type - 1]);
        WELL(mls_read_public_message(kept_of(&out), &arena, &real));
        mls_write_frame(&out, &real.frame);
        assert_true(slice_equal(kept_of(&out), real.frame.encoded));
    }
    const struct slice bytes = BYTES("\1j"
                                     "\1\1p"
                                     "\5\1\1i\1n");
    struct mls_group_secrets secrets = {.psk_count = 9};
    struct reader reader = reader_of(bytes);
    WELL(mls_read_group_secrets(&reader, &arena, &secrets));
    mls_write_group_secrets(&out, &secrets);
    assert_true(slice_equal(kept_of(&out), bytes));
    struct mls_update_path path = real_path()->path;
    mls_write_update_path(&out, &path);
    reader = reader_of(kept_of(&out));
    WELL(mls_read_update_path(&reader, &arena, &path));
    assert_int_equal(path.node_count, 2);
}

static void without_shared_keys_their_secret_is_zero(void **state)
{
    (void)state;
    uint8_t secret[MLS_HASH_MAX_BYTES] = {1};
    WELL(mls_psk_combine(suite(), &(struct mls_psk_sources){0}, NULL, 0, secret));
    assert_true(sodium_is_zero(secret, sizeof(secret)));
}

static void a_member_without_its_leafs_key_follows_no_commit(void **state)
{
    (void)state;
    const struct slice package = mls_key_package_message(dan->package);
    mls_epoch_drop_keys(bob->group, bob->group->current);
    assert_int_equal(taken_by(bob, staged_by(ann, COMMIT(.add = &package, .add_count = 1)).commit),
                     MLS_ERR_NO_PATH_KEY);
}

static void a_welcomes_path_secret_must_lead_to_the_trees_keys(void **state)
{
    (void)state;
    struct mls_maker maker;
    struct mls_buffer made;
    struct mls_secret_step step;
    bool has_step;
    WELL(mls_maker_init(&maker, ann->group, ann->group->current));
    maker.change.items =
        &(struct mls_item){.proposal = {.type = MLS_PROPOSAL_ADD, .add = &dan->package->view},
                           .sender = as_member(ann)};
    maker.change.count = 1;
    WELL(mls_change_apply(ann->group, maker.from, &maker.change, maker.staged->epoch->tree));
    WELL(mls_maker_make_path(&maker));
    WELL(mls_maker_finish(&maker, MLS_COAT_PUBLIC, nothing(), &made, &step, &has_step));
    mls_buffer_clear(&made);
    maker.guarded->path.path_secret[1][0] ^= 1;
    WELL(mls_maker_welcome(&maker, true, &made));
    mls_maker_clear(&maker);
    assert_int_equal(
        mls_group_join(dan->identity, &dan->package, 1, kept_of(&made), NULL, &dan->group),
        MLS_ERR_PATH_KEY_MISMATCH);
}

static unsigned hashes;

static void hash_counted(const struct slice *parts, size_t count, uint8_t *out)
{
    hashes++;
    suite()->hash(parts, count, out);
}

static void a_tree_hashes_what_is_new_and_loses_what_is_beyond_its_width(void **state)
{
    (void)state;
    struct mls_suite counting = *suite();
    struct mls_buffer encoded;
    struct mls_tree *tree;
    uint32_t leaf;
    counting.hash = hash_counted;
    WELL(mls_group_tree(ann->group, &encoded));
    WELL(mls_tree_decode(memory(), &counting, unusable_key(0).data, kept_of(&encoded), &tree));
    mls_tree_root_hash(tree);
    WELL(mls_tree_find_room(tree, &leaf));
    WELL(mls_tree_set_width(tree, 8));
    mls_tree_root_hash(tree);
    assert_int_equal(hashes, 15); /* each node once */
    WELL(mls_tree_set_width(tree, 1));
    assert_int_equal(tree->member_count, 1);
    WELL(mls_tree_find_room(tree, &leaf));
    assert_int_equal(leaf, 1);
    mls_tree_destroy(tree);
}

static void a_path_is_not_sealed_to_those_whom_it_adds(void **state)
{
    (void)state;
    const struct slice package = mls_key_package_message(dan->package);
    const struct made made = staged_by(
        ann, COMMIT(.add = &package, .add_count = 1, .with_path = true, .coat = MLS_COAT_PUBLIC));
    WELL(mls_read_public_message(made.commit, &arena, &real));
    assert_int_equal(real.frame.commit.path.nodes[1].ciphertext_count, 1); /* cleo's */
}

static void a_welcomes_secrets_have_their_sizes_and_nothing_behind_them(void **state)
{
    (void)state;
    const uint8_t secrets[36] = {32};
    const struct slice flawed[] = {slice_of(secrets, 36), BYTES("\1j\0\0")};
    for (size_t i = 0; i < 2; i++) {
        uint8_t hash[32], output[32], sealed[36 + 16];
        struct mls_buffer out = mls_buffer_of(memory());
        mls_encrypt_context(suite(), "Welcome", nothing(), hash);
        assert_true(
            mls_encrypt_to(suite(), view_of(dan).init_key, hash, flawed[i], hash, output, sealed));
        mls_write_vector(&out, mls_key_package_reference(dan->package));
        mls_write_vector(&out, slice_of(output, sizeof(output)));
        mls_write_vector(&out, slice_of(sealed, flawed[i].size + 16));
        const struct mls_welcome welcome = {.suite = SUITE, .secrets = kept_of(&out)};
        mls_write_message_head(&out, MLS_WIRE_WELCOME);
        mls_write_welcome(&out, &welcome);
        assert_int_equal(
            mls_group_join(dan->identity, &dan->package, 1, kept_of(&out), NULL, &dan->group),
            MLS_ERR_MALFORMED);
    }
}

static void a_leaf_lists_any_of_the_reserved_values(void **state)
{
    (void)state;
    unsigned seen = 0;
    for (unsigned i = 0; i < 60; i++) {
        world_package(dan);
        seen |= 1u << (view_of(dan).leaf.capabilities.proposals.data[0] >> 4);
    }
    assert_true(__builtin_popcount(seen) > 10);
}

int test_mls_misuse_limits(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(lists_have_room_up_to_their_limits),
        FIVE_TEST(a_buffer_fails_beyond_a_messages_size_and_stays_failed),
        FIVE_TEST(what_is_no_message_of_this_version_is_named),
        FIVE_TEST(a_shared_key_is_of_a_known_type_and_use),
        FIVE_TEST(malformed_extensions_are_not_proposed),
        FIVE_TEST(malformed_extensions_are_not_committed),
        FIVE_TEST(a_path_has_whole_ciphertexts_and_no_key_twice),
        FIVE_TEST(a_leaf_is_changed_once_wherever_it_stands_in_the_list),
        FIVE_TEST(an_empty_text_can_be_sealed_to_a_key_but_is_no_content),
        FIVE_TEST(content_is_padded_to_the_next_multiple),
        FIVE_TEST(the_largest_contents_and_messages_are_within_the_limit),
        FIVE_TEST(shared_keys_are_taken_up_to_their_size_and_number),
        FIVE_TEST(messages_may_be_so_far_ahead_and_so_late),
        FIVE_TEST(a_leaf_is_valid_from_its_first_second_to_its_last),
        FIVE_TEST(nobody_founds_or_joins_a_group_with_extensions_that_it_lacks),
        FIVE_TEST(a_credential_is_judged_in_a_tree_and_in_an_update),
        FIVE_TEST(a_group_info_has_no_extension_twice),
        FIVE_TEST(a_package_is_loaded_with_its_own_keys_only),
        FIVE_TEST(a_newcomer_takes_leaves_that_are_unmerged_since_different_times),
        FIVE_TEST(keys_of_the_path_serve_until_their_nodes_change),
        FIVE_TEST(unmerged_leaves_are_listed_in_order_however_they_come),
        FIVE_TEST(a_large_tree_is_taken_if_enough_of_it_is_filled),
        FIVE_TEST(a_leaf_does_not_stand_in_a_parents_place),
        FIVE_TEST(keys_that_come_and_go_take_little_memory),
        FIVE_TEST(who_came_later_has_signed_nothing_in_a_past_epoch),
        FIVE_TEST(secrets_that_come_and_go_in_any_order_stay_apart),
        FIVE_TEST(what_is_read_is_written_as_it_came),
        FIVE_TEST(without_shared_keys_their_secret_is_zero),
        FIVE_TEST(a_member_without_its_leafs_key_follows_no_commit),
        FIVE_TEST(a_welcomes_path_secret_must_lead_to_the_trees_keys),
        FIVE_TEST(a_tree_hashes_what_is_new_and_loses_what_is_beyond_its_width),
        FIVE_TEST(a_path_is_not_sealed_to_those_whom_it_adds),
        FIVE_TEST(a_welcomes_secrets_have_their_sizes_and_nothing_behind_them),
        FIVE_TEST(a_leaf_lists_any_of_the_reserved_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
