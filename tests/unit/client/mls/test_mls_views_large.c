/* Of test_mls_views: a group in which no number fits into a byte, nor its epoch into four. */
#include "mls_forger.h"

#define EPOCH ((UINT64_C(1) << 40) + 254)
enum { BOB = 258, CLEO, DAN };

static const uint8_t filler[300] = "long";
static const struct slice long_id = {filler, sizeof(filler)};

/* Ann founds it, with eve at the last of 512 leaves and as if all before bob's were taken. */
static void large_found(void)
{
    const struct slice packages[] = {world_package(bob), world_package(cleo), world_package(dan)};
    for (struct world_client *client = ann; client <= cleo; client++) {
        mls_group_destroy(client->group);
        client->group = NULL;
    }
    WELL(mls_group_create(ann->identity, &(struct mls_group_options){.group_id = long_id},
                          &ann->group));
    struct mls_epoch *first = ann->group->current;
    WELL(mls_tree_set_width(first->tree, 512));
    WELL(mls_tree_fill(first->tree, mls_node_of_leaf(511),
                       mls_leaf_create(memory(), view_of(eve).leaf.encoded)));
    first->tree->blank_hint = BOB;
    first->context.epoch = EPOCH - 1;
    WELL(mls_group_set_past_epochs(ann->group, 0));
    const struct made made =
        committed_by(ann, COMMIT(.add = packages, .add_count = 3, .with_path = true));
    world_reload(ann);
    world_client_use_storage(bob);
    for (struct world_client *client = bob; client <= dan; client++) {
        world_join(client, made.welcome);
    }
    assert_true(mls_group_epoch(bob->group) == EPOCH && mls_group_own_leaf(bob->group) == BOB);
}

/* His storage has all that he has, and nothing else. */
static void bob_restarts(void)
{
    struct mls_buffer before = world_save(bob);
    world_reload(bob);
    struct mls_buffer after = world_save(bob);
    SAME(kept_of(&before), kept_of(&after));
}

static void assert_read(struct slice message, uint32_t sender, uint64_t epoch)
{
    struct mls_message_view view;
    struct mls_event event;
    WELL(mls_peek(message, &view));
    WELL(mls_group_process(bob->group, message, &event));
    assert_true(event.sender_index == sender && event.epoch == epoch && view.epoch == epoch);
    assert_int_equal(view.sender_index, event.is_open ? sender : 0);
    SAME(view.group_id, long_id);
    mls_event_clear(&event);
    bob_restarts();
}

static void leaves_epochs_and_generations_are_told_and_stored_whole(void **state)
{
    (void)state;
    struct mls_proposal_view proposal;
    struct mls_staged_view staged;
    large_found();
    WELL(mls_group_set_padding(bob->group, MLS_PADDING_MAX_BYTES));
    WELL(mls_group_set_past_epochs(bob->group, MLS_PAST_EPOCHS_MAX));
    assert_read(sealed_by(cleo), CLEO, EPOCH);
    assert_true(bob->group->padding_bytes == MLS_PADDING_MAX_BYTES &&
                bob->group->past_max == MLS_PAST_EPOCHS_MAX);
    for (struct world_client *client = bob; client <= cleo; client++) {
        client->group->current->secret_tree->senders[CLEO]
            ->ratchet[MLS_RATCHET_APPLICATION]
            .generation = 0x1ffffff;
    }
    const struct slice late[] = {sealed_by(cleo), sealed_by(cleo), sealed_by(dan), sealed_by(bob)};
    assert_read(sealed_by(cleo), CLEO, EPOCH);
    WELL(commit_tried(cleo,
                      COMMIT(.with_path = true))); /* a key of the other ratchet is overtaken */
    for (enum mls_coat coat = MLS_COAT_PRIVATE; coat <= MLS_COAT_PUBLIC; coat++) {
        const struct slice message =
            proposed(cleo, PROPOSAL(.kind = coat ? MLS_PROPOSE_REMOVE : MLS_PROPOSE_UPDATE,
                                    .leaf = DAN, .coat = coat));
        assert_read(message, CLEO, EPOCH);
        FAILS(taken_by(bob, message), REPLAYED);
        FAILS(taken_by(cleo, message), OWN_MESSAGE);
        WELL(taken_by(dan, message));
    }
    const struct slice commit = staged_by(bob, COMMIT(.coat = MLS_COAT_PUBLIC, REMOVING(0))).commit;
    bob_restarts();
    assert_read(commit, BOB, EPOCH);
    WELL(mls_group_look_at_staged(bob->group, MLS_STAGED_OWN, &staged));
    assert_true(staged.epoch == EPOCH + 1 && staged.committer == BOB && !staged.replaces &&
                staged.proposal_count == 3);
    for (size_t index = 0, leaf = CLEO; leaf <= DAN; leaf++) {
        assert_true(mls_group_next_staged_proposal(bob->group, MLS_STAGED_OWN, &index, &proposal));
        assert_true(proposal.sender_index == CLEO && proposal.leaf == leaf);
    }
    WELL(mls_group_merge(bob->group, MLS_STAGED_OWN));
    world_take_commit(cleo, commit);
    world_take_commit(dan, commit);
    assert_read(late[1], CLEO, EPOCH);
    FAILS(taken_by(bob, late[2]), SENDER_REMOVED);
    FAILS(taken_by(bob, late[3]), OWN_MESSAGE);
    struct mls_party_view by;
    assert_true(mls_group_closed(dan->group, &by) == MLS_CLOSED_REMOVED && by.index == BOB);
    world_client_close(ann);
    for (unsigned ended = 1; ended <= MLS_PAST_EPOCHS_MAX + 1; ended++) {
        assert_int_equal(taken_by(bob, late[2]), ended <= MLS_PAST_EPOCHS_MAX
                                                     ? MLS_ERR_SENDER_REMOVED
                                                     : MLS_ERR_STALE_EPOCH);
        WELL(mls_group_set_past_epochs(bob->group,
                                       ended <= MLS_PAST_EPOCHS_MAX ? MLS_PAST_EPOCHS_MAX : 2));
        committed_by(cleo, COMMIT(.with_path = true));
        bob_restarts();
    }
    assert_int_equal(bob->group->past_count, 2);
}

static struct mls_outcome told;

static bool outcome_note(struct world_storage *storage, const struct mls_outcome *outcome)
{
    (void)storage;
    SAME(outcome->group_id, long_id);
    assert_int_equal(outcome->bundle != NULL, outcome->call == MLS_CALL_COMMIT);
    assert_int_equal(outcome->event != NULL, outcome->call == MLS_CALL_PROCESS);
    told = *outcome;
    return true;
}

static void who_comes_to_such_a_group_or_branches_off_has_its_numbers_whole(void **state)
{
    (void)state;
    struct mls_staged_view staged;
    struct mls_message_view view;
    struct mls_party_view by;
    struct mls_buffer out;
    large_found();
    bob->storage->attend = outcome_note;
    WELL(mls_peek(info_of(cleo), &view));
    WELL(mls_external_propose_self(dan->identity, dan->package, view.group_id, view.epoch, &out));
    assert_read(kept_of(&out), 0, EPOCH);
    world_package(dan);
    const struct slice welcome = committed_by(cleo, COMMIT(REMOVING(DAN), ADDING(dan))).welcome;
    mls_group_destroy(dan->group);
    world_join(dan, welcome);
    assert_true(mls_group_inviter(dan->group, &by) && by.index == CLEO &&
                mls_group_own_leaf(dan->group) == 1);
    struct mls_group *joined, *branch;
    const struct slice joining = joined_by(
        bob, (struct mls_join_options){.resync = true, .storage = &bob->storage->storage});
    assert_true(told.call == MLS_CALL_JOIN_EXTERNAL && told.epoch == EPOCH + 2 &&
                told.message.size == joining.size && told.welcome.size == 0);
    WELL(taken_by(cleo, joining));
    WELL(mls_group_look_at_staged(cleo->group, MLS_STAGED_RECEIVED, &staged));
    assert_true(staged.committer == 2 && staged.replaced == BOB);
    WELL(mls_group_merge(cleo->group, MLS_STAGED_RECEIVED));
    /* Of an epoch that has ended for cleo, and whose key is in her storage. */
    world_client_use_storage(cleo);
    cleo->storage->attend = outcome_note;
    WELL(mls_group_move_in(cleo->group, &cleo->storage->storage));
    assert_true(told.call == MLS_CALL_LOAD && cleo->group->resumption_count == 0);
    world_package(cleo);
    WELL(mls_group_succeed(dan->group, MLS_SUCCESSOR_BRANCH, NULL, package_of(cleo), 1, &branch,
                           &out));
    const struct slice invitation = kept_of(&out);
    for (size_t fails = 2; fails-- > 0;) {
        cleo->storage->fail_at = cleo->storage->operations + fails;
        assert_int_equal(mls_group_join(cleo->identity, &cleo->package, 1, invitation,
                                        &(struct mls_join_options){.predecessor = cleo->group},
                                        &joined),
                         fails ? MLS_ERR_STORAGE : MLS_OK);
    }
    mls_group_destroy(joined);
    mls_group_destroy(branch);
}

static void hundreds_of_proposals_and_shared_keys_are_stored_each_in_its_place(void **state)
{
    (void)state;
    struct mls_staged_view staged;
    struct mls_pending pending;
    struct mls_buffer out = mls_buffer_of(memory());
    for (uint32_t i = 0; i <= MLS_PSKS_MAX;
         i++) { /* as if they had come from cleo; the last removes her */
        const struct mls_psk_id id = {.type = MLS_PSK_EXTERNAL,
                                      .external_id = slice_of(filler, 40 + i),
                                      .nonce = unusable_key(0)};
        const struct mls_proposal key = {.type = MLS_PROPOSAL_PSK, .psk = &id},
                                  removal = {.type = MLS_PROPOSAL_REMOVE, .removed = 2};
        assert_true(i == MLS_PSKS_MAX ||
                    mls_group_add_psk(bob->group, &(struct mls_psk){id.external_id, long_id}) ==
                        MLS_OK);
        mls_write_u16(&out, MLS_WIRE_PUBLIC_MESSAGE);
        mls_write_frame_head(&out, nothing(), 1, as_member(cleo), nothing(), MLS_CONTENT_PROPOSAL);
        mls_write_proposal(&out, i < MLS_PSKS_MAX ? &key : &removal);
        mls_write_auth(&out, nothing(), nothing());
        WELL(mls_group_prepare_pending(bob->group, kept_of(&out), &pending));
        mls_group_append_pending(bob->group, &pending);
    }
    moves_into_storage(bob);
    staged_by(bob, COMMIT(.with_path = true));
    WELL(mls_group_set_aside(bob->group, slice_of(bob->group->pending[1].ref, 32), true));
    bob->storage->lose_commits = true;
    FAILS(mls_group_clear_proposals(bob->group), STORAGE);
    FAILS(mls_group_add_psk(bob->group, &(struct mls_psk){slice_of(filler, 50), BYTES("new")}),
          STORAGE);
    FAILS(mls_group_remove_psk(bob->group, slice_of(filler, 60)), STORAGE);
    bob->storage->lose_commits = false;
    WELL(mls_group_add_psk(bob->group, &(struct mls_psk){slice_of(filler, 70), BYTES("new")}));
    WELL(mls_group_remove_psk(bob->group, slice_of(filler, 80)));
    assert_int_equal(mls_group_pending_proposals(bob->group), MLS_PSKS_MAX);
    bob_restarts();
    WELL(mls_group_look_at_staged(bob->group, MLS_STAGED_OWN, &staged));
    assert_int_equal(staged.proposal_count, MLS_PSKS_MAX + 1);
    WELL(mls_group_merge(bob->group, MLS_STAGED_OWN));
    bob_restarts();
    assert_int_equal(bob->group->pending_count, 0);
}

static void a_group_that_is_reinitialised_is_still_read_and_sends_nothing(void **state)
{
    (void)state;
    struct mls_staged_view staged;
    struct mls_buffer out;
    uint8_t exported[2][33] = {{0}};
    const struct slice late = sealed_by(ann);
    moves_into_storage(bob);
    world_take_commit(
        ann, staged_by(bob, COMMIT(.reinit = &(struct mls_reinit_options){long_id, 0x102, 0x304,
                                                                          nothing()}))
                 .commit);
    bob_restarts();
    WELL(mls_group_look_at_staged(bob->group, MLS_STAGED_OWN, &staged));
    assert_true(staged.reinitialises && !staged.has_path);
    WELL(mls_group_merge(bob->group, MLS_STAGED_OWN));
    bob_restarts();
    WELL(taken_by(bob, late));
    assert_true(!mls_group_is_active(bob->group) && mls_group_authenticator(bob->group).size == 32);
    WELL(mls_group_export(ann->group, "", long_id, exported[0], 33));
    WELL(mls_group_export(bob->group, "", long_id, exported[1], 33));
    assert_memory_equal(exported[0], exported[1], 33);
    FAILS(mls_group_encrypt(bob->group, late, late, &out), GROUP_CLOSED);
    FAILS(mls_group_propose(bob->group, &PROPOSAL(.kind = MLS_PROPOSE_UPDATE), &out), GROUP_CLOSED);
    FAILS(mls_group_info(bob->group, true, &out), GROUP_CLOSED);
    FAILS(mls_group_succeed(bob->group, MLS_SUCCESSOR_BRANCH, NULL, NULL, 0, &dan->group, &out),
          GROUP_CLOSED);
    FAILS(mls_group_succeed(cleo->group, MLS_SUCCESSOR_REINIT, NULL, NULL, 0, &dan->group, &out),
          SUCCESSOR_PARAMETERS);
    /* One that fails leaves its storage alone. */
    FAILS(mls_group_succeed(cleo->group, MLS_SUCCESSOR_BRANCH,
                            &(struct mls_group_options){.storage = &bob->storage->storage},
                            package_of(dan), 1, &dan->group, &out),
          SUCCESSOR_MEMBERS);
    bob_restarts();
}

static void who_is_replaced_from_outside_is_told_by_whom_and_keeps_no_resumption_key(void **state)
{
    (void)state;
    struct mls_party_view by;
    uint8_t key[MLS_HASH_MAX_BYTES];
    bool is_found = true;
    committed_by(ann, COMMIT(REMOVING(1)));
    struct world_client anew = {.identity = cleo->identity};
    world_take_commit(cleo, joined_by(&anew, (struct mls_join_options){.resync = true}));
    mls_group_destroy(anew.group);
    assert_true(mls_group_closed(cleo->group, &by) == MLS_CLOSED_REMOVED &&
                by.kind == MLS_FROM_NEW_MEMBER && by.index == 1);
    WELL(mls_resumption_find(cleo->group, 2, key, &is_found));
    assert_true(!is_found && cleo->group->resumption_count == 0);
}

int test_mls_views_large(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(leaves_epochs_and_generations_are_told_and_stored_whole),
        FIVE_TEST(who_comes_to_such_a_group_or_branches_off_has_its_numbers_whole),
        FIVE_TEST(hundreds_of_proposals_and_shared_keys_are_stored_each_in_its_place),
        FIVE_TEST(a_group_that_is_reinitialised_is_still_read_and_sends_nothing),
        FIVE_TEST(who_is_replaced_from_outside_is_told_by_whom_and_keeps_no_resumption_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
