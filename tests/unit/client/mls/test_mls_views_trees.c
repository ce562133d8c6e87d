/* Of test_mls_views: trees and ratchets under random changes, beside what RFC 9420 says of them. */
#include "mls_forger.h"

#include "client/mls/group/state.h"
#include "client/mls/group/treekem.h"

#define LEAVES 64u

static const uint8_t hash_key[16];

/* Nobody signs, and keys are numbers. */
static struct mls_tree_node *leaf_of(uint32_t number, struct slice parent_hash)
{
    struct mls_buffer out = mls_buffer_of(memory_system());
    struct mls_leaf_node leaf = view_of(dan).leaf;
    leaf.encryption_key = leaf.signature_key = slice_of(&number, sizeof(number));
    leaf.source = MLS_LEAF_COMMIT;
    leaf.parent_hash = parent_hash;
    mls_write_leaf_fields(&out, &leaf);
    mls_write_u8(&out, 0);
    struct mls_tree_node *node = mls_leaf_create(memory_system(), mls_buffer_done(&out));
    mls_buffer_clear(&out);
    return node;
}

static enum mls_error path_renew(struct mls_tree *tree, uint32_t leaf, uint32_t number)
{
    struct mls_filtered_path path;
    uint32_t numbers[MLS_DEPTH_MAX];
    struct slice keys[MLS_DEPTH_MAX];
    uint8_t hash[MLS_HASH_MAX_BYTES];
    size_t size;
    for (uint32_t i = 0; i < MLS_DEPTH_MAX; i++) {
        numbers[i] = (i + 1) << 16 | number;
        keys[i] = slice_of(&numbers[i], sizeof(numbers[i]));
    }
    mls_tree_filtered_path(tree, leaf, &path);
    const enum mls_error error = mls_path_merge(tree, leaf, &path, keys, hash, &size);
    if (error != MLS_OK) {
        return error;
    }
    mls_tree_blank(tree, 2 * leaf);
    return mls_tree_fill(tree, 2 * leaf, leaf_of(number, slice_of(hash, size)));
}

/* The leaf comes or commits as this number; or, with 0, goes. */
static enum mls_error leaf_change(struct mls_tree *tree, uint32_t leaf, uint32_t number)
{
    uint32_t added = leaf;
    if (number == 0) {
        mls_tree_blank(tree, 2 * leaf);
        mls_tree_blank_path(tree, leaf);
        mls_tree_truncate(tree);
        return MLS_OK;
    }
    const enum mls_error error = mls_tree_leaf(tree, leaf) == NULL
                                     ? mls_tree_add(tree, leaf_of(number, nothing()), &added)
                                     : path_renew(tree, leaf, number);
    assert_int_equal(added, leaf);
    return error;
}

static bool is_short(enum mls_error error)
{
    const bool has_failed = world_memory()->allocations >= world_memory()->fail_at;
    world_memory()->fail_at = 0;
    assert_int_equal(error, has_failed ? MLS_ERR_NO_MEMORY : MLS_OK);
    return has_failed;
}

/* With each allocation failing in turn; the statement behind it follows each failure. */
#define SCARCELY(call)                                                                             \
    for (size_t nth = 1;                                                                           \
         world_memory()->fail_at = world_memory()->allocations + nth, is_short(call); nth++)

static struct mls_tree *changed(struct mls_tree *tree, uint32_t leaf, uint32_t number)
{
    struct mls_tree *next;
    WELL(mls_tree_clone(tree, &next));
    SCARCELY(leaf_change(next, leaf, number))
    {
        mls_tree_destroy(next);
        WELL(mls_tree_clone(tree, &next));
    }
    mls_tree_destroy(tree);
    return next;
}

static void has_members(const struct mls_tree *tree, const uint32_t *numbers)
{
    uint32_t count = 0, width = 1, found;
    for (uint32_t leaf = 0; leaf < LEAVES; leaf++) {
        const struct slice key = slice_of(&numbers[leaf], sizeof(numbers[leaf]));
        const bool is_member = numbers[leaf] != 0;
        assert_int_equal(mls_tree_find_signer(tree, key, &found) && found == leaf, is_member);
        assert_int_equal(mls_tree_has_encryption_key(tree, key), is_member);
        count += is_member;
        while (is_member && width <= leaf) {
            width *= 2;
        }
    }
    assert_true(tree->member_count == count && tree->leaf_width == width);
}

/* A newcomer takes it, but not with a change in any parent's key or any of its unmerged leaves. */
static void is_shown(struct mls_tree *tree)
{
    struct mls_buffer out = mls_buffer_of(memory());
    struct mls_tree *read;
    mls_tree_encode(tree, &out);
    WELL(mls_tree_decode(memory(), suite(), hash_key, kept_of(&out), &read));
    assert_memory_equal(mls_tree_root_hash(read), mls_tree_root_hash(tree), MLS_HASH_MAX_BYTES);
    SCARCELY(mls_tree_check_parents(read))
    {
    }
    for (uint32_t at = 1; at < mls_node_count(read->leaf_width); at += 2) {
        struct mls_tree_node *node = read->nodes[at];
        if (node == NULL) {
            continue;
        }
        node->bytes[0] ^= 1;
        FAILS(mls_tree_check_parents(read), PARENT_HASH);
        node->bytes[0] ^= 1;
        for (uint32_t i = 0; i < node->parent.unmerged_count; i++) {
            node->parent.unmerged[4 * i + 2] ^= 1;
            FAILS(mls_tree_check_parents(read), UNMERGED_LEAVES);
            node->parent.unmerged[4 * i + 2] ^= 1;
        }
    }
    mls_tree_destroy(read);
}

static void a_tree_stays_right_while_members_come_commit_and_go_and_memory_is_short(void **state)
{
    (void)state;
    uint32_t numbers[LEAVES] = {0};
    struct mls_tree *tree;
    WELL(mls_tree_create(memory(), suite(), hash_key, &tree));
    for (uint32_t step = 1; step <= 300; step++) {
        const bool grows = step % 150 < 100;
        const bool comes =
            tree->member_count < 2 || (grows && tree->member_count < LEAVES && world_random(5) < 2);
        uint32_t leaf = comes ? 0 : world_random(tree->leaf_width);
        while ((numbers[leaf] == 0) != comes) {
            leaf = (leaf + 1) % LEAVES;
        }
        numbers[leaf] = comes || (world_random(6) == 0) != grows ? step : 0;
        tree = changed(tree, leaf, numbers[leaf]);
        has_members(tree, numbers);
        if (step % 10 == 0) {
            is_shown(tree);
        }
    }
    mls_tree_destroy(tree);
}

static void hundreds_of_unmerged_leaves_are_resolved_in_their_order(void **state)
{
    (void)state;
    struct mls_index_list list = mls_index_list_of(memory());
    struct mls_tree *tree;
    WELL(mls_tree_create_wide(memory(), suite(), hash_key, 1024, &tree));
    WELL(mls_tree_fill(tree, 0, leaf_of(1000, nothing())));
    WELL(mls_tree_fill(tree, 2 * 300, leaf_of(1001, nothing())));
    WELL(path_renew(tree, 300, 1002));
    for (uint32_t leaf = 1; leaf < 300; leaf++) {
        WELL(leaf_change(tree, leaf, leaf));
    }
    WELL(mls_tree_check_parents(tree));
    SCARCELY(mls_tree_resolution(tree, 1023, &list) ? MLS_OK : MLS_ERR_NO_MEMORY)
    {
        mls_index_list_clear(&list);
    }
    assert_int_equal(list.count, 300);
    for (uint32_t i = 0; i < list.count; i++) {
        assert_int_equal(list.items[i], i == 0 ? 511 : 2 * i);
    }
    mls_index_list_clear(&list);
    mls_tree_destroy(tree);
    tree = &(struct mls_tree){.leaf_width = MLS_LEAVES_MAX, .blank_hint = MLS_LEAVES_MAX};
    FAILS(mls_tree_add(tree, mls_leaf_create(memory(), view_of(dan).leaf.encoded), &list.count),
          LIMIT);
}

/* Bob has a storage, and cleo has none. */
static void a_message_opens_once_while_it_is_among_the_newest_that_were_overtaken(void **state)
{
    (void)state;
    struct slice messages[500];
    bool is_gone[COUNT(messages)] = {false};
    moves_into_storage(bob);
    for (uint32_t sent = 0; sent + 60 < COUNT(messages);) {
        for (uint32_t more = 1 + world_random(60); more > 0; more--) {
            messages[sent++] = sealed_by(ann);
        }
        all_take(ann, messages[sent - 1]);
        is_gone[sent - 1] = true;
        uint32_t oldest = sent - 1;
        for (uint32_t at = sent, kept = 0; at-- > 0;) {
            is_gone[at] = is_gone[at] || ++kept > MLS_OUT_OF_ORDER_MAX;
            oldest = is_gone[at] ? oldest : at;
        }
        world_reload(bob + sent % 2);
        const uint32_t tried[] = {oldest, oldest - (oldest > 0), world_random(sent), oldest};
        for (size_t i = 0; i < COUNT(tried); is_gone[tried[i++]] = true) {
            for (struct world_client *client = bob; client <= cleo; client++) {
                assert_int_equal(taken_by(client, messages[tried[i]]),
                                 is_gone[tried[i]] ? MLS_ERR_REPLAYED : MLS_OK);
            }
        }
    }
}

static void a_resumption_key_counts_for_so_many_epochs_in_a_storage_too(void **state)
{
    (void)state;
    const struct mls_epoch_secrets had = *bob->group->current->secrets;
    uint8_t key[MLS_HASH_MAX_BYTES];
    bool is_found;
    moves_into_storage(bob);
    committed_by(ann, COMMIT(.with_path = true));
    for (uint64_t is_late = 0; is_late <= 1; is_late++) {
        bob->group->current->context.epoch = 1 + MLS_RESUMPTION_EPOCHS_MAX + is_late;
        WELL(mls_resumption_find(bob->group, 1, key, &is_found));
        assert_int_equal(is_found, !is_late);
        assert_memory_equal(key, had.resumption, sizeof(key));
        assert_int_equal(mls_resumption_insert(bob->group, 1, key),
                         is_late ? MLS_ERR_STATE_MALFORMED : MLS_OK);
        mls_resumption_clear(bob->group);
    }
}

static void a_length_has_all_its_bytes_and_one_that_wraps_has_no_room(void **state)
{
    (void)state;
    struct mls_buffer out = mls_buffer_of(memory());
    struct reader reader = reader_of(BYTES("\x81\2\3\4\2\1"));
    assert_int_equal(mls_read_length(&reader), 0x01020304);
    assert_true(mls_tree_skip_node(&reader).size == 0 && reader.failed);
    mls_write_u8(&out, 1);
    assert_null(mls_buffer_extend(&out, SIZE_MAX));
    assert_int_equal(mls_buffer_done(&out).size, 0);
    mls_buffer_clear(&out);
}

int test_mls_views_trees(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(a_tree_stays_right_while_members_come_commit_and_go_and_memory_is_short),
        FIVE_TEST(hundreds_of_unmerged_leaves_are_resolved_in_their_order),
        FIVE_TEST(a_message_opens_once_while_it_is_among_the_newest_that_were_overtaken),
        FIVE_TEST(a_resumption_key_counts_for_so_many_epochs_in_a_storage_too),
        FIVE_TEST(a_length_has_all_its_bytes_and_one_that_wraps_has_no_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
