/* Of test_mls_views: proposals of each kind as the application sees them, which of them a commit
 * takes along, and what the application is told of each call. */
#include "mls_forger.h"

#include <stdio.h>

static const struct mls_psk shared = {{(const uint8_t *)"id", 2}, {(const uint8_t *)"secret", 6}};

static struct mls_reinit_options next_group(void)
{
    return (struct mls_reinit_options){.group_id = slice_of_text("next"),
                                       .version = 1,
                                       .suite = SUITE,
                                       .extensions = required(0, 0, MLS_CREDENTIAL_BASIC)};
}

static void proposes(struct world_client *client, struct mls_proposal_options options)
{
    all_take(client, proposed(client, options));
}

static struct slice forged_psk(struct world_client *by, struct mls_psk_id id)
{
    struct mls_buffer content = mls_buffer_of(memory());
    id.nonce = unusable_key(2);
    mls_write_proposal(&content, &(struct mls_proposal){.type = MLS_PROPOSAL_PSK, .psk = &id});
    struct mls_buffer message = forge(by, MLS_CONTENT_PROPOSAL, as_member(by), kept_of(&content));
    return kept_of(&message);
}

/* ---- looking ---- */

static struct mls_proposal_view bob_sees(struct slice message, enum mls_proposal_type type)
{
    struct mls_event event;
    struct mls_proposal_view view;
    size_t index = mls_group_pending_proposals(bob->group);
    WELL(mls_group_process(bob->group, message, &event));
    assert_int_equal(event.proposal_type, type);
    mls_event_clear(&event);
    assert_true(mls_group_next_proposal(bob->group, &index, &view));
    return view;
}

static void a_proposal_of_each_kind_tells_what_it_brings(void **state)
{
    (void)state;
    const struct slice extensions = required(0, MLS_PROPOSAL_ADD, 0);
    struct mls_proposal_view view =
        bob_sees(proposed(ann, PROPOSAL(.key_package = mls_key_package_message(dan->package))),
                 MLS_PROPOSAL_ADD);
    SAME(view.key_package, view_of(dan).encoded);
    view = bob_sees(proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)), MLS_PROPOSAL_UPDATE);
    SAME(view.credential.identity, slice_of_text("cleo"));
    view = bob_sees(proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_PSK, .psk_id = shared.id)),
                    MLS_PROPOSAL_PSK);
    SAME(view.psk_id, shared.id);
    const struct mls_psk_id id = {.type = MLS_PSK_RESUMPTION,
                                  .usage = MLS_PSK_APPLICATION,
                                  .group_id = slice_of_text("elsewhere"),
                                  .epoch = 7};
    view = bob_sees(forged_psk(ann, id), MLS_PROPOSAL_PSK);
    assert_true(view.is_resumption_psk && view.psk_epoch == 7);
    SAME(view.psk_group_id, id.group_id);
    view = bob_sees(proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_REINIT, .reinit = next_group())),
                    MLS_PROPOSAL_REINIT);
    assert_int_equal(view.kind, MLS_PROPOSE_REINIT);
    SAME(view.reinit.extensions, next_group().extensions);
    SAME(view.reinit.group_id, next_group().group_id);
    assert_true(view.reinit.version == 1 && view.reinit.suite == SUITE);
    view =
        bob_sees(proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS, .extensions = extensions)),
                 MLS_PROPOSAL_CONTEXT_EXTENSIONS);
    SAME(view.extensions, extensions);
}

static void a_received_commit_tells_its_hash_its_extensions_and_a_join_from_outside(void **state)
{
    (void)state;
    const struct slice extensions = required(0, MLS_PROPOSAL_CONTEXT_EXTENSIONS, 0);
    uint8_t hash[MLS_HASH_MAX_BYTES];
    struct mls_staged_view staged;
    struct mls_proposal_view view;
    struct mls_buffer info, joining;
    size_t index = 0;
    const struct slice commit = staged_by(ann, COMMIT(.extensions = &extensions)).commit;
    WELL(taken_by(bob, commit));
    assert_false(mls_group_has_staged(bob->group, MLS_STAGED_OWN));
    WELL(mls_group_look_at_staged(bob->group, MLS_STAGED_RECEIVED, &staged));
    crypto_hash_sha256(hash, commit.data, commit.size);
    SAME(staged.hash, slice_of(hash, sizeof(hash)));
    SAME(staged.extensions, extensions);
    WELL(mls_group_info(bob->group, true, &info));
    const struct mls_join_options options = {.psks = &shared, .psk_count = 1};
    WELL(mls_group_join_external(dan->identity, kept_of(&info), &options, &dan->group, &joining));
    WELL(taken_by(bob, kept_of(&joining)));
    assert_true(mls_group_next_staged_proposal(bob->group, MLS_STAGED_RECEIVED, &index, &view));
    assert_int_equal(view.kind, MLS_PROPOSE_EXTERNAL_INIT);
    WELL(mls_group_remove_psk(dan->group, shared.id)); /* it was kept */
}

static void each_kind_of_message_tells_of_itself(void **state)
{
    (void)state;
    struct mls_message_view view;
    struct mls_key_package_details details;
    struct slice package = mls_key_package_message(dan->package), reference;
    size_t index = 0;
    WELL(mls_peek(proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE, .coat = MLS_COAT_PUBLIC,
                                          .authenticated_data = shared.id)),
                  &view));
    assert_true(view.epoch == 1 && view.sender_index == 2);
    SAME(view.group_id, mls_group_id(ann->group));
    SAME(view.authenticated_data, shared.id);
    const struct made made = staged_by(ann, COMMIT(.add = &package, .add_count = 1));
    WELL(mls_peek(made.info, &view));
    SAME(view.group_id, mls_group_id(ann->group));
    WELL(mls_peek(made.welcome, &view));
    assert_int_equal(view.suite, SUITE);
    assert_false(
        mls_peek_welcome(slice_of(made.welcome.data, made.welcome.size - 1), &index, &reference));
    index = made.welcome.size;
    assert_false(mls_peek_welcome(made.welcome, &index, &reference));
    WELL(mls_peek(package, &view));
    assert_int_equal(view.suite, SUITE);
    assert_int_equal(arena_copy(&arena, package, &package), 0);
    ((uint8_t *)package.data)[7] = 1;
    assert_int_equal(mls_peek_key_package(package, &details), MLS_ERR_SUITE);
}

/* ---- which proposals a commit covers (RFC 9420, 12.2) ---- */

/* A letter for each, by enum mls_propose_kind; bob has to agree. Nothing is merged. */
static const char *covered(struct mls_commit_options options)
{
    static char kinds[40];
    struct mls_proposal_view view;
    size_t index = 0, count = 0;
    WELL(taken_by(bob, staged_by(ann, options).commit));
    while (mls_group_next_staged_proposal(bob->group, MLS_STAGED_RECEIVED, &index, &view)) {
        kinds[count++] = "AURPIX"[view.kind];
    }
    kinds[count] = '\0';
    WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    return kinds;
}

static void a_removal_beats_updates_before_and_after_it(void **state)
{
    (void)state;
    const uint32_t leaves[] = {2, 4};
    struct mls_commit_bundle bundle;
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    assert_string_equal(covered(COMMIT(.remove = leaves, .remove_count = 1)), "R");
    assert_int_equal(
        mls_group_commit(ann->group, &COMMIT(.remove = leaves, .remove_count = 2), &bundle),
        MLS_ERR_REMOVED_BLANK);
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_REMOVE, .leaf = 2));
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    assert_string_equal(covered(COMMIT(.with_path = true)), "R");
}

static void extensions_and_a_reinit_are_covered_once_and_give_way(void **state)
{
    (void)state;
    const struct slice extensions = required(0, MLS_PROPOSAL_ADD, 0);
    for (struct world_client *client = bob; client <= cleo; client++) {
        proposes(client, PROPOSAL(.kind = MLS_PROPOSE_REINIT, .reinit = next_group()));
    }
    assert_string_equal(covered(COMMIT(.with_path = true)), "I");
    for (struct world_client *client = bob; client <= cleo; client++) {
        proposes(client, PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS, .extensions = extensions));
    }
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    assert_string_equal(covered(COMMIT(.with_path = true)), "XU");
    assert_string_equal(covered(COMMIT(.extensions = &extensions)), "UX");
}

static void a_key_that_two_propose_alike_is_covered_once(void **state)
{
    (void)state;
    const struct mls_psk_id id = {.type = MLS_PSK_EXTERNAL, .external_id = shared.id};
    WELL(mls_group_add_psk(ann->group, &shared));
    WELL(mls_group_add_psk(bob->group, &shared));
    all_take(cleo, forged_psk(cleo, id));
    const struct slice again = forged_psk(bob, id);
    WELL(taken_by(ann, again));
    assert_string_equal(covered(COMMIT(.with_path = true)), "P");
}

static void of_many_adds_each_newcomer_is_covered_once(void **state)
{
    (void)state;
    enum { MANY = 20 };
    for (unsigned i = 0; i < MANY; i++) {
        char name[20];
        struct world_client guest;
        snprintf(name, sizeof(name), "guest %u", i);
        world_client_open(&guest, name);
        for (unsigned again = 0; again <= i % 2; again++) {
            proposes(bob, PROPOSAL(.key_package = world_package(&guest)));
        }
        world_client_close(&guest);
    }
    committed_by(ann, COMMIT(.with_path = false));
    assert_int_equal(mls_group_member_count(cleo->group), 3 + MANY);
}

static void a_new_epoch_begins_without_proposals_and_with_all_their_room(void **state)
{
    (void)state;
    struct mls_pending pending;
    uint8_t *large = calloc(1, MLS_PENDING_MAX_BYTES + 1);
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    WELL(mls_group_clear_proposals(bob->group));
    assert_int_equal(
        mls_group_prepare_pending(bob->group, slice_of(large, MLS_PENDING_MAX_BYTES), &pending),
        MLS_ERR_LIMIT);
    committed_by(ann, COMMIT(.with_path = true));
    assert_int_equal(mls_group_pending_proposals(bob->group), 0);
    WELL(mls_group_prepare_pending(bob->group, slice_of(large, MLS_PENDING_MAX_BYTES), &pending));
    mls_buffer_clear(&pending.authenticated);
    free(large);
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
}

static void each_of_two_updates_leaves_its_sender_its_own_key(void **state)
{
    (void)state;
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    committed_by(ann, COMMIT(.with_path = true));
}

static void what_the_committer_may_not_commit_is_left_out(void **state)
{
    (void)state;
    proposes(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_REMOVE, .leaf = 0));
    proposes(bob, PROPOSAL(.key_package = world_package(cleo)));
    assert_string_equal(covered(COMMIT(.with_path = true)), "");
    assert_string_equal(covered(COMMIT(REMOVING(2))), "AR"); /* she makes room for herself */
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_REINIT, .reinit = next_group()));
    assert_string_equal(covered(COMMIT(.with_path = true)), "I");
}

static void a_reinit_gives_way_unless_it_is_the_committers_own(void **state)
{
    (void)state;
    const struct mls_reinit_options next = next_group();
    WELL(mls_group_add_psk(ann->group, &shared));
    WELL(mls_group_add_psk(bob->group, &shared));
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_REINIT, .reinit = next));
    assert_string_equal(covered(COMMIT(ADDING(dan))), "A");
    assert_string_equal(covered(COMMIT(REMOVING(2))), "R");
    assert_string_equal(covered(COMMIT(.psk_ids = &shared.id, .psk_count = 1)), "P");
    assert_string_equal(covered(COMMIT(.extensions = &next.extensions)), "X");
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    proposes(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    assert_string_equal(covered(COMMIT(.with_path = true)), "U");
    assert_string_equal(covered(COMMIT(.reinit = &next)), "I");
}

static void only_what_is_set_aside_is_left_out(void **state)
{
    (void)state;
    struct mls_proposal_view view;
    size_t index = 1;
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    proposes(bob, PROPOSAL(.key_package = *package_of(dan)));
    proposes(bob, PROPOSAL(.kind = MLS_PROPOSE_EXTENSIONS));
    moves_into_storage(ann);
    assert_true(mls_group_next_proposal(ann->group, &index, &view));
    WELL(mls_group_set_aside(ann->group, view.reference, true));
    ann->storage->lose_commits = true;
    FAILS(mls_group_set_aside(ann->group, view.reference, false), STORAGE);
    ann->storage->lose_commits = false;
    view.reference.size--;
    FAILS(mls_group_set_aside(ann->group, view.reference, false), UNKNOWN_PROPOSAL);
    assert_int_equal(mls_group_pending_proposals(ann->group), 2);
    world_reload(ann);
    assert_string_equal(covered(COMMIT(.with_path = true)), "UX");
    assert_string_equal(covered(COMMIT(.leave_pending = true)), "");
}

static void of_more_shared_keys_than_fit_the_first_are_covered(void **state)
{
    (void)state;
    struct mls_staged_view staged;
    WELL(mls_group_add_psk(ann->group, &shared));
    for (unsigned i = 0; i <= MLS_PSKS_MAX; i++) {
        proposed(ann,
                 PROPOSAL(.kind = MLS_PROPOSE_PSK, .psk_id = shared.id, .coat = MLS_COAT_PUBLIC));
    }
    staged_by(ann, COMMIT(.with_path = false));
    WELL(mls_group_look_at_staged(ann->group, MLS_STAGED_OWN, &staged));
    assert_int_equal(staged.proposal_count, MLS_PSKS_MAX);
}

static void a_newcomer_who_was_proposed_and_is_named_too_is_added_once(void **state)
{
    (void)state;
    proposes(bob, PROPOSAL(.key_package = *package_of(dan)));
    proposes(bob, PROPOSAL(.key_package = *package_of(eve)));
    world_package(dan);
    const struct slice both[] = {*package_of(eve), *package_of(dan)};
    WELL(commit_tried(ann, COMMIT(.add = both, .add_count = 2)));
    world_join(dan, committed_by(ann, COMMIT(ADDING(dan))).welcome);
    assert_int_equal(mls_group_member_count(dan->group), 5);
}

/* ---- what a storage is told ---- */

static struct mls_outcome told;
static size_t told_bytes; /* of what is to be sent */

static bool outcome_note(struct world_storage *storage, const struct mls_outcome *outcome)
{
    (void)storage;
    told = *outcome;
    told_bytes = outcome->message.size + outcome->welcome.size;
    return true;
}

static void each_call_names_itself_to_the_storage(void **state)
{
    (void)state;
    moves_into_storage(ann);
    ann->storage->attend = outcome_note;
    const size_t size = proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)).size;
    assert_true(told.call == MLS_CALL_PROPOSE && told_bytes == size);
    WELL(mls_group_clear_proposals(ann->group));
    staged_by(ann, COMMIT(.with_path = true));
    WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    assert_int_equal(told.call, MLS_CALL_DISCARD);
    world_reload(ann);
    assert_false(mls_group_has_staged(ann->group, MLS_STAGED_OWN));
    assert_int_equal(mls_group_pending_proposals(ann->group), 0);
    committed_by(ann, COMMIT(.with_path = true));
    assert_int_equal(told.call, MLS_CALL_MERGE_OWN);
    committed_by(bob, COMMIT(.with_path = true));
    assert_int_equal(told.call, MLS_CALL_MERGE_RECEIVED);
    WELL(mls_group_erase(ann->group));
    ann->group = NULL;
    assert_int_equal(told.call, MLS_CALL_ERASE);
}

/* ---- successors ---- */

static enum mls_error ann_goes_on(struct mls_reinit_options next, struct slice *out_welcome)
{
    struct mls_buffer welcome;
    struct mls_group *group;
    const struct slice packages[] = {world_package(bob), world_package(cleo)};
    committed_by(ann, COMMIT(.reinit = &next));
    world_client_use_storage(ann);
    ann->storage->attend = outcome_note;
    const struct mls_group_options options = {.storage = &ann->storage->storage};
    enum mls_error error = mls_group_succeed(ann->group, MLS_SUCCESSOR_REINIT, &options, packages,
                                             2, &group, &welcome);
    *out_welcome = kept_of(&welcome);
    mls_group_destroy(group);
    return error;
}

static void a_successor_is_stored_with_its_parameters_and_reads_past_epochs(void **state)
{
    (void)state;
    struct slice welcome;
    struct mls_group *before = bob->group;
    struct mls_buffer late;
    WELL(ann_goes_on(next_group(), &welcome));
    assert_true(told.call == MLS_CALL_SUCCEED && told_bytes == welcome.size);
    world_reload(ann);
    SAME(mls_group_extensions(ann->group), next_group().extensions);
    assert_null(mls_group_find_epoch(ann->group, 0));
    WELL(mls_group_join(bob->identity, &bob->package, 1, welcome,
                        &(struct mls_join_options){.predecessor = before}, &bob->group));
    mls_group_destroy(before);
    WELL(mls_group_encrypt(bob->group, shared.id, nothing(), &late));
    committed_by(ann, COMMIT(.with_path = true));
    WELL(taken_by(ann, kept_of(&late)));
}

static void no_successor_is_made_of_another_suite(void **state)
{
    (void)state;
    struct slice welcome;
    struct mls_reinit_options next = next_group();
    next.suite = 1;
    assert_int_equal(ann_goes_on(next, &welcome), MLS_ERR_SUITE);
}

static void no_successor_is_made_of_another_version(void **state)
{
    (void)state;
    struct slice welcome;
    struct mls_reinit_options next = next_group();
    next.version = 2;
    assert_int_equal(ann_goes_on(next, &welcome), MLS_ERR_SUCCESSOR_PARAMETERS);
}

/* ---- keys ---- */

static uint8_t draws[200][32];
static size_t draw_sizes[200], draw_count;

static void draw_note(void *context, void *out, size_t size)
{
    (void)context;
    assert_true(size <= 32 && draw_count < 200);
    randombytes_buf(out, size);
    memcpy(draws[draw_count], out, size);
    draw_sizes[draw_count++] = size;
}

enum use { AS_IT_IS, PUBLIC_KEY, AUTHENTICATOR };

/* Each draw serves once. */
static void assert_drawn(struct slice bytes, enum use use)
{
    uint8_t made[32];
    for (size_t i = 0; i < draw_count; i++) {
        memcpy(made, draws[i], sizeof(made));
        if (use == PUBLIC_KEY) {
            suite()->kem_public(draws[i], made);
        } else if (use == AUTHENTICATOR) {
            mls_derive_secret(suite(), draws[i], "authentication", made);
        }
        if (draw_sizes[i] > 0 && slice_equal(bytes, slice_of(made, draw_sizes[i]))) {
            draw_sizes[i] = 0;
            return;
        }
    }
    fail();
}

/* Of the tables that others' bytes go into. */
static void assert_hash_keys_drawn(const struct mls_group *group)
{
    assert_drawn(slice_of(group->hash_key, 16), AS_IT_IS);
    assert_drawn(slice_of(group->current->tree->keys.hash_key, 16), AS_IT_IS);
}

static void every_key_and_nonce_is_a_draw_of_its_own(void **state)
{
    (void)state;
    struct mls_authenticated message;
    struct mls_welcome welcome;
    struct mls_welcome_entry entry;
    struct slice output, sealed;
    dan->identity->environment.random = eve->identity->environment.random = draw_note;
    const struct slice package = world_package(eve);
    assert_drawn(view_of(eve).init_key, PUBLIC_KEY);
    assert_drawn(view_of(eve).leaf.encryption_key, PUBLIC_KEY);
    WELL(mls_group_create(dan->identity, NULL, &dan->group));
    assert_drawn(mls_group_id(dan->group), AS_IT_IS);
    assert_drawn(mls_group_authenticator(dan->group), AUTHENTICATOR);
    assert_drawn(mls_tree_leaf(dan->group->current->tree, 0)->encryption_key, PUBLIC_KEY);
    assert_hash_keys_drawn(dan->group);
    const struct slice sent = staged_by(dan, COMMIT(.add = &package, .add_count = 1)).welcome;
    WELL(mls_read_welcome_message(sent, &welcome));
    struct reader entries = reader_of(welcome.secrets);
    assert_true(mls_welcome_entry_next(&entries, &entry));
    assert_drawn(entry.kem_output, PUBLIC_KEY);
    world_join(eve, sent);
    assert_hash_keys_drawn(eve->group);
    world_reload(eve);
    assert_hash_keys_drawn(eve->group);
    WELL(mls_read_public_message(staged_by(eve, COMMIT(.coat = MLS_COAT_PUBLIC)).commit, &arena,
                                 &message));
    mls_path_node_ciphertext(&message.frame.commit.path.nodes[0], 0, &output, &sealed);
    assert_drawn(output, PUBLIC_KEY);
    WELL(mls_read_public_message(
        proposed(eve, PROPOSAL(.kind = MLS_PROPOSE_PSK, .coat = MLS_COAT_PUBLIC)), &arena,
        &message));
    assert_drawn(message.frame.proposal.psk->nonce, AS_IT_IS);
}

/* The commit is cleo's second handshake message. */
static void ended_epochs_and_closed_groups_keep_no_keys_to_spare(void **state)
{
    (void)state;
    struct mls_secret_step step;
    const uint32_t leaf = 1;
    proposes(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    committed_by(cleo, COMMIT(.with_path = true));
    const struct mls_epoch *ended = mls_group_find_epoch(bob->group, 1);
    assert_true(ended->secrets == NULL && ended->keys[0] == NULL);
    assert_int_equal(mls_secret_tree_find(ended->secret_tree, 2, MLS_RATCHET_HANDSHAKE, 1, &step),
                     MLS_ERR_REPLAYED);
    WELL(mls_group_set_past_epochs(bob->group, 0));
    committed_by(ann, COMMIT(.remove = &leaf, .remove_count = 1));
    const struct mls_epoch *last = bob->group->current;
    assert_true(last->keys[0] == NULL &&
                sodium_is_zero((const uint8_t *)last->secrets, sizeof(*last->secrets)));
    assert_null(mls_group_find_epoch(bob->group, 1));
}

static void a_group_goes_on_under_its_next_identity_and_needs_the_old_one_no_more(void **state)
{
    (void)state;
    struct mls_identity *old = bob->identity;
    WELL(mls_identity_create(&bob->environment, SUITE, slice_of_text("bob"), &bob->identity));
    WELL(mls_group_set_next_identity(bob->group, bob->identity));
    moves_into_storage(bob);
    const struct slice lost = staged_by(bob, COMMIT(.with_path = true)).commit;
    bob->storage->lose_commits = true;
    assert_int_equal(mls_group_merge(bob->group, MLS_STAGED_OWN), MLS_ERR_STORAGE);
    bob->storage->lose_commits = false;
    world_talk(ann, 3, 1);
    WELL(mls_group_merge(bob->group, MLS_STAGED_OWN));
    world_take_commit(ann, lost);
    mls_identity_destroy(old);
    world_talk(ann, 2, 1);
}

static void a_leaf_keeps_its_extensions_and_a_newcomer_its_shared_keys(void **state)
{
    (void)state;
    const struct mls_key_package_options options = {.application_id = shared.id,
                                                    .last_resort = true};
    const struct mls_join_options join = {.psks = &shared, .psk_count = 1};
    assert_int_equal(view_of(dan).leaf.extensions.size, 0);
    mls_key_package_destroy(dan->package);
    WELL(mls_key_package_create(dan->identity, &options, &dan->package));
    const struct slice listed = view_of(dan).leaf.capabilities.extensions;
    assert_true(listed.size == 4 && mls_types_hold(listed, MLS_EXTENSION_LAST_RESORT));
    assert_int_equal(bytes_get_u16_be(listed.data + 2) & 0x0f0f, 0x0a0a); /* GREASE, 13.5 */
    const struct slice package = mls_key_package_message(dan->package);
    const struct slice welcome = committed_by(ann, COMMIT(.add = &package, .add_count = 1)).welcome;
    WELL(mls_group_join(dan->identity, &dan->package, 1, welcome, &join, &dan->group));
    WELL(mls_group_remove_psk(dan->group, shared.id));
    committed_by(dan, COMMIT(.with_path = true));
    proposes(dan, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    committed_by(ann, COMMIT(.with_path = true));
    SAME(mls_tree_leaf(ann->group->current->tree, 3)->extensions, view_of(dan).leaf.extensions);
}

static void a_key_of_an_epoch_that_never_was_is_not_committed(void **state)
{
    (void)state;
    struct mls_commit_bundle bundle;
    all_take(bob, forged_psk(bob, (struct mls_psk_id){.type = MLS_PSK_RESUMPTION,
                                                      .usage = MLS_PSK_APPLICATION,
                                                      .group_id = mls_group_id(ann->group),
                                                      .epoch = 7}));
    assert_int_equal(mls_group_commit(ann->group, NULL, &bundle), MLS_ERR_PSK_UNKNOWN);
}

static void who_is_removed_knows_no_key_of_the_tree(void **state)
{
    (void)state;
    const struct slice package = mls_key_package_message(dan->package);
    world_join(
        dan,
        committed_by(cleo, COMMIT(.add = &package, .add_count = 1, .with_path = true)).welcome);
    assert_non_null(mls_tree_node_at(ann->group->current->tree, 5));
    committed_by(ann, COMMIT(.remove = &(uint32_t){3}, .remove_count = 1));
    assert_null(mls_tree_node_at(ann->group->current->tree, 5));
}

static void the_only_member_takes_its_place_anew_with_a_leaf_of_its_own(void **state)
{
    (void)state;
    struct mls_buffer info, joining;
    mls_key_package_destroy(dan->package);
    WELL(mls_key_package_create(dan->identity,
                                &(struct mls_key_package_options){.application_id = shared.id},
                                &dan->package));
    const struct slice package = mls_key_package_message(dan->package);
    world_join(dan, committed_by(ann, COMMIT(.add = &package, .add_count = 1)).welcome);
    for (unsigned turn = 0; turn < 3; turn++) {
        WELL(mls_group_info(dan->group, true, &info));
        mls_group_destroy(dan->group);
        WELL(mls_group_join_external(dan->identity, kept_of(&info),
                                     &(struct mls_join_options){.resync = true}, &dan->group,
                                     &joining));
        mls_buffer_clear(&joining);
        const struct mls_epoch *epoch = dan->group->current;
        assert_int_equal(mls_tree_leaf(epoch->tree, epoch->own_leaf)->extensions.size, 0);
        if (turn == 0) {
            staged_by(dan, COMMIT(.remove = (const uint32_t[]){0, 1, 2}, .remove_count = 3));
            WELL(mls_group_merge(dan->group, MLS_STAGED_OWN));
        }
    }
    assert_int_equal(mls_group_own_leaf(dan->group), 0);
}

int test_mls_views_proposals(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(a_proposal_of_each_kind_tells_what_it_brings),
        FIVE_TEST(a_received_commit_tells_its_hash_its_extensions_and_a_join_from_outside),
        FIVE_TEST(each_kind_of_message_tells_of_itself),
        FIVE_TEST(a_removal_beats_updates_before_and_after_it),
        FIVE_TEST(extensions_and_a_reinit_are_covered_once_and_give_way),
        FIVE_TEST(a_key_that_two_propose_alike_is_covered_once),
        FIVE_TEST(of_many_adds_each_newcomer_is_covered_once),
        FIVE_TEST(a_new_epoch_begins_without_proposals_and_with_all_their_room),
        FIVE_TEST(each_of_two_updates_leaves_its_sender_its_own_key),
        FIVE_TEST(each_call_names_itself_to_the_storage),
        FIVE_TEST(a_successor_is_stored_with_its_parameters_and_reads_past_epochs),
        FIVE_TEST(no_successor_is_made_of_another_suite),
        FIVE_TEST(no_successor_is_made_of_another_version),
        FIVE_TEST(every_key_and_nonce_is_a_draw_of_its_own),
        FIVE_TEST(ended_epochs_and_closed_groups_keep_no_keys_to_spare),
        FIVE_TEST(a_group_goes_on_under_its_next_identity_and_needs_the_old_one_no_more),
        FIVE_TEST(a_leaf_keeps_its_extensions_and_a_newcomer_its_shared_keys),
        FIVE_TEST(a_key_of_an_epoch_that_never_was_is_not_committed),
        FIVE_TEST(who_is_removed_knows_no_key_of_the_tree),
        FIVE_TEST(the_only_member_takes_its_place_anew_with_a_leaf_of_its_own),
        FIVE_TEST(what_the_committer_may_not_commit_is_left_out),
        FIVE_TEST(a_reinit_gives_way_unless_it_is_the_committers_own),
        FIVE_TEST(only_what_is_set_aside_is_left_out),
        FIVE_TEST(of_more_shared_keys_than_fit_the_first_are_covered),
        FIVE_TEST(a_newcomer_who_was_proposed_and_is_named_too_is_added_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
