/* Of test_mls_rules: what is rare, and what is as much as can be. */
#include "mls_forger.h"

#include <time.h>

static struct slice welcome_of(struct slice entries)
{
    struct mls_buffer out = mls_buffer_of(memory());
    mls_write_message_head(&out, MLS_WIRE_WELCOME);
    mls_write_welcome(&out, &(struct mls_welcome){.suite = SUITE, .secrets = entries});
    return kept_of(&out);
}

/* Anybody can leave one for a device. Were all read for each, that would take a thousand times the
 * processor's time. */
static void the_largest_welcome_is_stepped_over_in_one_pass(void **state)
{
    (void)state;
    static const uint8_t empty[3 * (MLS_WELCOME_MAX + 1)];
    const struct slice largest = welcome_of(slice_of(empty, sizeof(empty) - 3));
    const clock_t begun = clock();
    struct slice reference;
    size_t index = 0, count = 0;
    assert_false(mls_peek_welcome(welcome_of(slice_of(empty, sizeof(empty))), &index, &reference));
    while (mls_peek_welcome(largest, &index, &reference)) {
        assert_true(++count % 1024 != 0 || clock() - begun < 3 * CLOCKS_PER_SEC);
    }
    assert_int_equal(count, MLS_WELCOME_MAX);
    index--; /* within an entry */
    assert_false(mls_peek_welcome(largest, &index, &reference));
    index += 2;
    assert_false(mls_peek_welcome(largest, &index, &reference));
}

static void what_is_sealed_is_no_shorter_than_its_tag(void **state)
{
    (void)state;
    struct mls_buffer entry = mls_buffer_of(memory());
    for (size_t size = 15; size <= 16; size++) {
        mls_write_vector(&entry, mls_key_package_reference(dan->package));
        mls_write_vector(&entry, view_of(eve).init_key);
        mls_write_vector(&entry, slice_of(unusable_key(0).data, size));
        FAILS(mls_group_join(dan->identity, &dan->package, 1, welcome_of(kept_of(&entry)), NULL,
                             &dan->group),
              BAD_CIPHERTEXT);
    }
    assert_false(
        mls_hpke_open(&(struct mls_hpke){.suite = suite()}, nothing(), BYTES("short"), NULL));
    assert_false(mls_kem_key_is_usable(suite(), lengthened(view_of(eve).init_key)));
}

static void a_received_commit_is_discarded_without_the_own_one_or_the_storage(void **state)
{
    (void)state;
    moves_into_storage(bob);
    const struct slice own = staged_by(bob, COMMIT(.with_path = true)).commit;
    WELL(taken_by(bob, staged_by(ann, COMMIT(REMOVING(1))).commit));
    bob->storage->operations = 0;
    WELL(mls_group_discard(bob->group, MLS_STAGED_RECEIVED));
    assert_int_equal(bob->storage->operations, 0);
    FAILS(mls_group_merge(bob->group, MLS_STAGED_RECEIVED), NOTHING_STAGED);
    WELL(mls_group_merge(bob->group, MLS_STAGED_OWN));
    world_take_commit(cleo, own);
    world_agree(bob, 2);
}

static void without_past_epochs_a_received_commit_leaves_nothing_of_the_one_before(void **state)
{
    (void)state;
    moves_into_storage(bob);
    WELL(mls_group_set_past_epochs(bob->group, 0));
    const struct slice late = sealed_by(ann);
    committed_by(ann, COMMIT(.with_path = true));
    world_reload(bob);
    FAILS(taken_by(bob, late), STALE_EPOCH);
    WELL(taken_by(bob, sealed_by(ann)));
}

static bool accepts_all(void *context, const struct mls_credential_view *now,
                        const struct mls_credential_view *old)
{
    (void)context;
    (void)now;
    (void)old;
    return true;
}

static void a_late_message_has_the_name_that_its_key_had_then(void **state)
{
    (void)state;
    struct mls_identity *renamed;
    struct mls_event event;
    const struct slice late = sealed_by(ann);
    bob->group->environment.accepts = accepts_all;
    WELL(mls_identity_load(&ann->environment, SUITE, BYTES("anna"),
                           mls_identity_seed(ann->identity), &renamed));
    WELL(mls_group_set_next_identity(ann->group, renamed));
    world_take_commit(bob, staged_by(ann, COMMIT(.with_path = true)).commit);
    WELL(mls_group_set_next_identity(ann->group, ann->identity));
    mls_identity_destroy(renamed);
    WELL(mls_group_process(bob->group, late, &event));
    SAME(event.credential.identity, BYTES("ann"));
    mls_event_clear(&event);
}

static void an_identity_of_another_suite_is_no_next_one(void **state)
{
    (void)state;
    struct mls_identity other = *ann->identity;
    const struct mls_suite another = *suite();
    other.suite = &another;
    FAILS(mls_group_set_next_identity(ann->group, &other), SUITE);
    assert_ptr_equal(mls_group_leaf_identity(ann->group), ann->identity);
}

static void so_many_proposals_are_pending_and_each_is_found(void **state)
{
    (void)state;
    struct mls_pending pending;
    for (uint32_t i = 0; i < MLS_PROPOSALS_MAX; i++) {
        WELL(mls_group_prepare_pending(bob->group, slice_of(&i, sizeof(i)), &pending));
        mls_group_append_pending(bob->group, &pending);
    }
    for (uint32_t i = 0; i < MLS_PROPOSALS_MAX; i++) {
        const struct mls_pending *kept = &bob->group->pending[i];
        assert_ptr_equal(mls_group_find_pending(bob->group, slice_of(kept->ref, 32)), kept);
    }
    FAILS(taken_by(bob, proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE))), LIMIT);
}

static void what_is_of_no_known_kind_is_named_so(void **state)
{
    (void)state;
    struct mls_buffer out;
    struct slice key, credential;
    FAILS(mls_group_propose(ann->group, &PROPOSAL(.kind = 99), &out), ARGUMENT);
    assert_non_null(strstr(mls_error_text((enum mls_error)9999), "does not know"));
    /* Two external senders; with a byte behind them; the second one cut. */
    assert_true(mls_external_sender_find(BYTES("\12\1a\0\1\0\1b\0\1\0"), 1, &key, &credential));
    SAME(key, BYTES("b"));
    assert_false(mls_external_sender_find(BYTES("\12\1a\0\1\0\1b\0\1\0\0"), 1, &key, &credential));
    assert_false(mls_external_sender_find(BYTES("\11\1a\0\1\0\1b\0\1"), 1, &key, &credential));
}

static void a_tree_does_not_end_in_blanks(void **state)
{
    (void)state;
    struct mls_buffer out = mls_buffer_of(memory());
    struct mls_tree *tree;
    const size_t mark = mls_write_open(&out);
    mls_write_u16(&out, 0x0101);
    mls_write_bytes(&out, view_of(dan).leaf.encoded);
    mls_write_u16(&out, 0);
    mls_write_close(&out, mark);
    FAILS(mls_tree_decode(memory(), suite(), unusable_key(0).data, kept_of(&out), &tree),
          TREE_MALFORMED);
}

static void the_last_key_of_a_ratchet_opens_once_and_those_it_overtook_still_do(void **state)
{
    (void)state;
    WELL(taken_by(bob, sealed_by(ann)));
    for (struct world_client *client = ann; client <= bob; client++) {
        client->group->current->secret_tree->senders[0]
            ->ratchet[MLS_RATCHET_APPLICATION]
            .generation = UINT32_MAX - 1;
    }
    const struct slice late = sealed_by(ann), last = sealed_by(ann);
    WELL(taken_by(bob, last));
    world_reload(bob);
    FAILS(taken_by(bob, last), REPLAYED);
    WELL(taken_by(bob, late));
}

static void no_more_overtaken_keys_are_restored_than_are_kept(void **state)
{
    (void)state;
    const uint8_t key[MLS_MESSAGE_KEY_BYTES] = {0};
    struct mls_secret_tree *tree = bob->group->current->secret_tree;
    WELL(taken_by(bob, sealed_by(ann)));
    tree->senders[0]->ratchet[MLS_RATCHET_APPLICATION].generation = 1000;
    for (uint32_t i = 0; i <= MLS_OUT_OF_ORDER_MAX; i++) {
        assert_int_equal(
            mls_secret_tree_put_skipped(tree, 0, MLS_RATCHET_APPLICATION, i * 37 % 131, key),
            i < MLS_OUT_OF_ORDER_MAX ? MLS_OK : MLS_ERR_STATE_MALFORMED);
    }
}

/* As where its record was lost. */
static void a_sender_without_a_secret_above_its_leaf_is_not_read(void **state)
{
    (void)state;
    struct mls_secret_tree *tree = bob->group->current->secret_tree;
    mls_secret_give(tree->pool, tree->node_secrets[3], MLS_HASH_MAX_BYTES);
    tree->node_secrets[3] = NULL;
    FAILS(taken_by(bob, sealed_by(ann)), REPLAYED);
}

static bool gets_too_much(struct mls_storage *storage, struct slice key, uint8_t *out, size_t room,
                          size_t *out_size)
{
    (void)storage;
    (void)key;
    memset(out, 0, room);
    *out_size = room + 1;
    return true;
}

static void a_storage_that_gives_more_than_there_is_room_for_has_failed(void **state)
{
    (void)state;
    struct mls_buffer out;
    moves_into_storage(bob);
    bob->storage->storage.get = gets_too_much;
    FAILS(mls_group_save(bob->group, &out), STORAGE);
}

static void without_past_epochs_a_removal_leaves_no_secret_in_the_storage(void **state)
{
    (void)state;
    const struct mls_epoch_secrets had = *bob->group->current->secrets;
    moves_into_storage(bob);
    WELL(mls_group_set_past_epochs(bob->group, 0));
    committed_by(ann, COMMIT(REMOVING(1)));
    world_reload(bob);
    for (size_t i = 0; i < bob->storage->count; i++) {
        const struct world_entry *entry = &bob->storage->entries[i];
        assert_null(
            memmem(entry->value, entry->value_size, had.sender_data, sizeof(had.sender_data)));
    }
}

static void a_next_identity_with_the_same_key_takes_over_with_its_commit_too(void **state)
{
    (void)state;
    for (struct world_client *client = ann; client <= cleo; client++) {
        client->group->environment.accepts = accepts_all;
    }
    all_take(ann, proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE))); /* under the old name */
    for (unsigned round = 0; round < 2; round++) { /* another name, then the same */
        struct mls_identity *next;
        WELL(mls_identity_load(&ann->environment, SUITE, BYTES("anna"),
                               mls_identity_seed(ann->identity), &next));
        WELL(mls_group_set_next_identity(ann->group, next));
        committed_by(bob, COMMIT(.with_path = true));
        assert_ptr_equal(ann->group->identity, ann->identity);
        committed_by(ann, COMMIT(.with_path = true));
        assert_ptr_equal(ann->group->identity, next);
        mls_identity_destroy(ann->identity);
        ann->identity = next;
    }
    world_talk(ann, 3, 0);
}

int test_mls_rules_edges(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(the_largest_welcome_is_stepped_over_in_one_pass),
        FIVE_TEST(what_is_sealed_is_no_shorter_than_its_tag),
        FIVE_TEST(a_received_commit_is_discarded_without_the_own_one_or_the_storage),
        FIVE_TEST(without_past_epochs_a_received_commit_leaves_nothing_of_the_one_before),
        FIVE_TEST(a_late_message_has_the_name_that_its_key_had_then),
        FIVE_TEST(an_identity_of_another_suite_is_no_next_one),
        FIVE_TEST(so_many_proposals_are_pending_and_each_is_found),
        FIVE_TEST(what_is_of_no_known_kind_is_named_so),
        FIVE_TEST(a_tree_does_not_end_in_blanks),
        FIVE_TEST(the_last_key_of_a_ratchet_opens_once_and_those_it_overtook_still_do),
        FIVE_TEST(no_more_overtaken_keys_are_restored_than_are_kept),
        FIVE_TEST(a_sender_without_a_secret_above_its_leaf_is_not_read),
        FIVE_TEST(a_storage_that_gives_more_than_there_is_room_for_has_failed),
        FIVE_TEST(without_past_epochs_a_removal_leaves_no_secret_in_the_storage),
        FIVE_TEST(a_next_identity_with_the_same_key_takes_over_with_its_commit_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
