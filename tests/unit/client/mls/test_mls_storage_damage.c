/* Of test_mls_storage: records that cannot be ours are refused, each for its one flaw; and a call
 * that finds no memory says just that, wherever its buffers have to grow. */
#include "mls_forger.h"
#include "tests/unit/support/wrap.h"

#include "client/mls/group/state.h"

#define ID(kind_, ...) ((struct mls_record_id){.kind = MLS_RECORD_##kind_, __VA_ARGS__})
#define RECORDS_MAX 400u

static const struct mls_psk shared[] = {{{(const uint8_t *)"one", 3}, {(const uint8_t *)"1", 1}},
                                        {{(const uint8_t *)"two", 3}, {(const uint8_t *)"2", 1}}};

/* In epoch 3 bob has records of every kind; he has staged the removal of both others. */
static void bob_has_all(void)
{
    committed_by(ann, COMMIT(.with_path = true));
    WELL(taken_by(bob, sealed_by(ann)));
    committed_by(ann, COMMIT(.with_path = true));
    sealed_by(ann);
    WELL(taken_by(bob, sealed_by(ann)));
    WELL(mls_group_add_psk(bob->group, &shared[0]));
    WELL(mls_group_add_psk(bob->group, &shared[1]));
    proposed(bob, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    staged_by(bob, COMMIT(.remove = (const uint32_t[]){0, 2}, .remove_count = 2));
}

/* ---- damage ---- */

static struct mls_record records[RECORDS_MAX];
static size_t record_count;

/* Last to first; each key and value has a byte behind it. */
static void records_take(struct world_client *client)
{
    struct mls_buffer blob = world_save(client);
    struct reader reader = reader_of(kept_of(&blob));
    reader_u16(&reader);
    record_count = 0;
    for (struct slice key; (key = mls_read_vector(&reader)).size > 0; record_count++) {
        assert_true(record_count + 1 < RECORDS_MAX);
        memmove(records + 1, records, record_count * sizeof(records[0]));
        records[0] = (struct mls_record){key, mls_read_vector(&reader)};
        assert_true(records[0].value.size > 0); /* `get` would take it for none */
    }
}

static struct mls_record *record_of(struct mls_record_id id)
{
    struct mls_record_name name;
    size_t i = 0;
    while (!slice_equal(records[i].key, mls_record_key(id, &name))) {
        assert_true(++i < record_count);
    }
    return &records[i];
}

static uint8_t *bytes_of(struct mls_record_id id)
{
    return (uint8_t *)record_of(id)->value.data;
}

static void record_add(struct mls_record_id id, struct slice value)
{
    records[record_count++] = (struct mls_record){
        mls_record_key(id, arena_allocate(&arena, sizeof(struct mls_record_name))), value};
}

/* Bob's records are whole again afterwards. */
static enum mls_error restored(void)
{
    struct mls_group *group;
    enum mls_error error = mls_group_restore(bob->identity, records, record_count, NULL, &group);
    mls_group_destroy(group);
    records_take(bob);
    return error;
}

#define REFUSED() assert_int_equal(restored(), MLS_ERR_STATE_MALFORMED)

static void a_record_where_none_belongs_is_refused(void **state)
{
    (void)state;
    const struct mls_record_id ratchet = ID(RATCHET, .epoch = 3, .ratchet = 1);
    const struct mls_record_id skipped = ID(SKIPPED, .epoch = 3, .ratchet = 1);
    const struct mls_record_id copies[][2] = {
        {ID(TREE, .index = 7), ID(TREE, .index = 1)},
        {ID(NODE, .epoch = 3, .index = 7), ID(NODE, .epoch = 3, .index = 5)},
        {ID(RATCHET, .epoch = 3, .index = 4), ratchet},
        {ID(RATCHET, .epoch = 3, .ratchet = MLS_RATCHET_KINDS), ratchet},
        {ID(RATCHET, .epoch = 3, .index = 3), ratchet}, /* without the other one */
        {ID(RATCHET, .epoch = 2, .index = 3), ratchet},
        {ID(RATCHET, .epoch = 1, .index = 3, .ratchet = 1), ratchet},
        {ID(SKIPPED, .epoch = 3, .index = 4), skipped},
        {ID(SKIPPED, .epoch = 3, .index = 3), skipped},
        {skipped, skipped},
        {ID(SKIPPED, .epoch = 3, .ratchet = 1, .generation = 2), skipped}, /* yet to come */
        {ID(SKIPPED, .epoch = 4, .ratchet = 1), skipped},
        {ID(NODE, .epoch = 4), ID(NODE, .epoch = 3, .index = 5)},
        {ID(EPOCH, .epoch = 4), ID(EPOCH, .epoch = 3)},
        {ID(PSK, .index = 2), ID(PSK)}, /* its id twice */
        {{.kind = (enum mls_record_kind)'A'}, ID(PSK)},
        {ID(PENDING, .index = 2), ID(PENDING)},
        {ID(PSK, .index = 3), ID(PSK)},
        {ID(PSK, .index = 1), ID(PSK)},
        {ID(RESUMPTION, .index = 9), ID(RESUMPTION, .index = 2)},
    };
    bob_has_all();
    records_take(bob);
    WELL(restored());
    for (size_t i = 0; i < sizeof(copies) / sizeof(copies[0]); i++) {
        record_add(copies[i][0], record_of(copies[i][1])->value);
        REFUSED();
    }
    record_of(ID(INVITER))->key.size = 0;
    REFUSED();
    record_of(ID(INVITER))->key.size++;
    REFUSED();
    record_of(ID(STAGED))->value.size++;
    REFUSED();
}

/* The places are those of client/mls/group/state.c, with this group's id. */
static void a_record_that_contradicts_the_others_is_refused(void **state)
{
    (void)state;
    const struct {
        struct mls_record_id id;
        size_t at;
        uint8_t value;
    } flaws[] = {
        {ID(EPOCH, .epoch = 3), 14, 1}, /* the suite */
        {ID(EPOCH, .epoch = 3), 30, 4}, /* its epoch */
        {ID(EPOCH, .epoch = 2), 30, 9}, /* the same */
        {ID(EPOCH, .epoch = 3), 0, MLS_STORE_PAST},
        {ID(EPOCH, .epoch = 2), 0, MLS_STORE_NEW},
        {ID(EPOCH, .epoch = 3), 4, 3}, /* our leaf is blank */
        {ID(EPOCH, .epoch = 2), 4, 4}, /* … or beyond the tree */
        {ID(EPOCH, .epoch = 2), 8, 5}, /* its width */
        {ID(META), 3, 1},              /* the suite */
        {ID(META), 4, MLS_GROUP_REINITIALISED + 1},
        {ID(META), 6, 1}, /* the padding */
        {ID(META), 9, MLS_PAST_EPOCHS_MAX + 1},
        {ID(META), 18, 4}, /* more past epochs than there were */
        {ID(META), 18, MLS_PAST_EPOCHS_MAX + 1},
        {ID(META), 26, 2},                  /* the first past epoch */
        {ID(RESUMPTION, .index = 2), 7, 3}, /* of an epoch that has not ended */
        {ID(RESUMPTION, .index = 2), 7, 4},
        {ID(STAGED), 5, 2},   /* the first removed leaf is the second */
        {ID(STAGED), 5, 3},   /* … or behind it */
        {ID(STAGED), 50, 3},  /* how many proposals */
        {ID(PENDING), 26, 1}, /* it is an application's message */
    };
    bob_has_all();
    records_take(bob);
    for (size_t i = 0; i < sizeof(flaws) / sizeof(flaws[0]); i++) {
        bytes_of(flaws[i].id)[flaws[i].at] = flaws[i].value;
        REFUSED();
    }
    const struct mls_record *current = record_of(ID(EPOCH, .epoch = 3));
    bytes_of(ID(EPOCH, .epoch = 3))[current->value.size - 34] =
        MLS_DEPTH_MAX + 1; /* a key's level */
    REFUSED();
    record_of(ID(PENDING))->value = BYTES("\0\0\0");
    REFUSED();
    bytes_of(ID(META))[26] = 2; /* the past epochs, the other way round */
    bytes_of(ID(META))[34] = 1;
    REFUSED();
    const struct slice staged = record_of(ID(STAGED))->value;
    const struct slice hash = bob->group->own->epoch->context.tree_hash;
    *(uint8_t *)memmem(staged.data, staged.size, hash.data, hash.size) ^= 1;
    REFUSED();
}

static void assert_refused(size_t count)
{
    struct mls_group *group;
    FAILS(mls_group_restore(bob->identity, records, count, NULL, &group), STATE_MALFORMED);
}

static void assert_each_record_is_needed_whole(void)
{
    records_take(bob);
    for (size_t i = 0; i < record_count; i++) {
        const struct mls_record whole = records[i];
        const char kind = (char)whole.key.data[0];
        /* Every length near its ends, and some between. */
        for (size_t size = 0; size <= whole.value.size + 1 && kind != MLS_RECORD_INVITER;
             size += size < 48 || size + 48 > whole.value.size ? 1 : 31) {
            records[i].value.size = size;
            if (size != whole.value.size) {
                assert_refused(record_count);
            }
        }
        records[i] = records[record_count] = whole;
        if (strchr("TNRXZEP", kind) != NULL) { /* twice */
            assert_refused(record_count + 1);
        }
        records[i] = records[record_count - 1];
        if (strchr("GTKR", kind) != NULL) { /* not at all */
            assert_refused(record_count - 1);
        }
        records[i] = whole;
    }
    WELL(restored());
}

static void a_record_that_is_cut_lengthened_doubled_or_missing_is_refused(void **state)
{
    (void)state;
    bob_has_all();
    assert_each_record_is_needed_whole();
}

static void a_group_that_removed_us_has_whole_records_and_no_commit_or_keys_to_spare(void **state)
{
    (void)state;
    bob_has_all();
    records_take(bob);
    const struct mls_record of_before[] = {*record_of(ID(STAGED)),
                                           *record_of(ID(NODE, .epoch = 3, .index = 5)),
                                           *record_of(ID(SKIPPED, .epoch = 3, .ratchet = 1))};
    WELL(mls_group_set_past_epochs(bob->group, 0));
    committed_by(ann, COMMIT(REMOVING(1)));
    assert_each_record_is_needed_whole();
    for (size_t i = 0; i < COUNT(of_before); i++) {
        records[record_count++] = of_before[i];
        REFUSED();
    }
}

static void a_slot_of_the_ring_gives_the_key_of_its_own_epoch_only(void **state)
{
    (void)state;
    uint8_t key[MLS_HASH_MAX_BYTES];
    bool is_found;
    moves_into_storage(bob);
    FAILS(mls_group_move_in(bob->group, &bob->storage->storage), ARGUMENT);
    committed_by(ann, COMMIT(.with_path = true));
    struct world_entry *slot = bob->storage->entries;
    while (slot->key[0] != MLS_RECORD_RESUMPTION) {
        slot++;
    }
    for (unsigned flaw = 0; flaw < 3; flaw++) { /* none, another epoch's, cut */
        slot->value[6] = flaw == 1;
        slot->value_size -= flaw == 2;
        world_reload(bob); /* which does not read it */
        WELL(mls_resumption_find(bob->group, 1, key, &is_found));
        assert_int_equal(is_found, flaw == 0);
    }
}

static void the_records_of_the_largest_tree_are_taken(void **state)
{
    (void)state;
    WELL(mls_epoch_put_key(bob->group, bob->group->current, MLS_DEPTH_MAX, unusable_key(2).data));
    world_reload(bob);
    assert_non_null(bob->group->current->keys[MLS_DEPTH_MAX]);
    committed_by(ann, COMMIT(.with_path = true));
    records_take(bob);
    bytes_put_u32_be(bytes_of(ID(EPOCH, .epoch = 1)) + 5, MLS_LEAVES_MAX);
    WELL(restored());
    bytes_put_u32_be(bytes_of(ID(EPOCH, .epoch = 1)) + 5, 2 * MLS_LEAVES_MAX);
    REFUSED();
}

static void a_ratchet_that_is_spent_stays_so(void **state)
{
    (void)state;
    struct mls_buffer message;
    sealed_by(bob);
    records_take(bob);
    memset(bytes_of(ID(RATCHET, .epoch = 1, .index = 1, .ratchet = 1)), 0xff, 4);
    mls_group_destroy(bob->group);
    WELL(mls_group_restore(bob->identity, records, record_count, NULL, &bob->group));
    sealed_by(bob);
    world_reload(bob);
    assert_int_equal(mls_group_encrypt(bob->group, nothing(), nothing(), &message),
                     MLS_ERR_REPLAYED);
}

static void the_last_resumption_keys_are_kept_in_whatever_order_they_are_read(void **state)
{
    (void)state;
    uint8_t second[MLS_HASH_MAX_BYTES], again[MLS_HASH_MAX_BYTES] = {0};
    bool is_found;
    world_create(dan, "alone");
    for (unsigned epoch = 0; epoch <= MLS_RESUMPTION_EPOCHS_MAX; epoch++) {
        if (epoch == 1) {
            WELL(mls_resumption_find(dan->group, 1, second, &is_found));
        }
        staged_by(dan, COMMIT(.with_path = true));
        WELL(mls_group_merge(dan->group, MLS_STAGED_OWN));
    }
    records_take(dan);
    mls_group_destroy(dan->group);
    WELL(mls_group_restore(dan->identity, records, record_count, NULL, &dan->group));
    WELL(mls_resumption_find(dan->group, 0, again, &is_found));
    assert_false(is_found);
    WELL(mls_resumption_find(dan->group, 1, again, &is_found));
    assert_memory_equal(again, second, sizeof(second));
    staged_by(dan, COMMIT(.with_path = true));
    WELL(mls_group_merge(dan->group, MLS_STAGED_OWN));
    WELL(mls_resumption_find(dan->group, 2, again, &is_found));
    assert_true(is_found);
}

static void a_tree_that_shrinks_leaves_no_record_beyond_its_end(void **state)
{
    (void)state;
    moves_into_storage(ann);
    committed_by(ann, COMMIT(.with_path = true));
    committed_by(ann, COMMIT(.remove = &(uint32_t){2}, .remove_count = 1));
    world_reload(ann);
}

/* ---- calls that fail ---- */

static struct world_client *watched; /* whose group stays as it is; NULL: none */
static struct slice before;
static size_t failing;

static struct slice saved(struct world_client *client)
{
    struct mls_buffer blob = world_save(client);
    return kept_of(&blob);
}

/* With other lengths a buffer or an arena would have had to grow at any other place. So each
 * counts as an allocation, once in a call. */
static bool is_scarce;
static const void *places[400];
static size_t place_count;

static bool is_full(const struct memory *of, const void *place)
{
    size_t i = 0;
    if (!is_scarce || of != memory()) {
        return false;
    }
    while (i < place_count && places[i] != place) {
        i++;
    }
    if (i < place_count) {
        return false;
    }
    assert_true(place_count < COUNT(places));
    places[place_count++] = place;
    return ++world_memory()->allocations == world_memory()->fail_at;
}

#define IS_FULL(what) is_full((what)->memory, __builtin_return_address(0))

WRAP(void *, arena_allocate, (struct arena * from, size_t size))
{
    return IS_FULL(from) ? NULL : __real_arena_allocate(from, size);
}

WRAP(void *, arena_allocate_zero, (struct arena * from, size_t size))
{
    return IS_FULL(from) ? NULL : __real_arena_allocate_zero(from, size);
}

WRAP(void *, arena_allocate_array, (struct arena * from, size_t count, size_t size))
{
    return IS_FULL(from) ? NULL : __real_arena_allocate_array(from, count, size);
}

WRAP(int, arena_copy, (struct arena * from, struct slice bytes, struct slice *out))
{
    return IS_FULL(from) ? -1 : __real_arena_copy(from, bytes, out);
}

WRAP(void, mls_write_bytes, (struct mls_buffer * buffer, struct slice bytes))
{
    buffer->failed |= bytes.size > 0 && IS_FULL(buffer);
    __real_mls_write_bytes(buffer, bytes);
}

WRAP(void, mls_write_vector, (struct mls_buffer * buffer, struct slice bytes))
{
    buffer->failed |= IS_FULL(buffer);
    __real_mls_write_vector(buffer, bytes);
}

static void scarce_begin(struct world_client *client)
{
    watched = client;
    before = client == NULL ? nothing() : saved(client);
    failing = 1;
    is_scarce = true;
    place_count = 0;
    world_memory()->fail_at = world_memory()->allocations + failing;
}

static bool scarce_goes_on(enum mls_error error)
{
    const bool has_failed = world_memory()->allocations >= world_memory()->fail_at;
    world_memory()->fail_at = 0;
    is_scarce = false;
    assert_int_equal(error, has_failed ? MLS_ERR_NO_MEMORY : MLS_OK);
    if (has_failed && watched != NULL) {
        struct mls_buffer after = world_save(watched);
        assert_true(slice_equal(mls_buffer_done(&after), before));
        mls_buffer_clear(&after);
    }
    is_scarce = has_failed;
    place_count = 0;
    world_memory()->fail_at = has_failed ? world_memory()->allocations + ++failing : 0;
    return has_failed;
}

/* With each allocation failing in turn, until it is done. */
#define SCARCELY(client, call)                                                                     \
    for (scarce_begin(client); scarce_goes_on(call);) {                                            \
    }

static void what_is_made_without_a_group_may_find_no_memory_at_any_length(void **state)
{
    (void)state;
    static const uint8_t filler[1200];
    struct mls_buffer message;
    struct mls_identity *identity;
    struct mls_key_package *package;
    for (size_t size = 0; size < sizeof(filler); size += size < 296 ? 148 : 888) {
        const struct slice some = slice_of(filler, size);
        SCARCELY(NULL, mls_identity_create(&dan->environment, SUITE, some, &identity));
        SCARCELY(NULL, mls_key_package_create(
                           identity, &(struct mls_key_package_options){.application_id = some},
                           &package));
        SCARCELY(NULL, mls_external_propose_self(identity, package, some, 1, &message));
        mls_buffer_clear(&message);
        SCARCELY(NULL, mls_group_create(identity, &(struct mls_group_options){.group_id = some},
                                        &dan->group));
        SCARCELY(NULL, mls_group_info(dan->group, false, &message));
        mls_buffer_clear(&message);
        mls_group_destroy(dan->group);
        dan->group = NULL;
        mls_key_package_destroy(package);
        mls_identity_destroy(identity);
    }
}

static void commits_scarcely(struct mls_commit_options options)
{
    struct mls_commit_bundle bundle;
    SCARCELY(ann, mls_group_commit(ann->group, &options, &bundle));
    SCARCELY(bob, taken_by(bob, mls_buffer_done(&bundle.commit)));
    SCARCELY(ann, mls_group_merge(ann->group, MLS_STAGED_OWN));
    SCARCELY(bob, mls_group_merge(bob->group, MLS_STAGED_RECEIVED));
    mls_commit_bundle_clear(&bundle);
    world_agree(ann, 2);
}

static void loads_scarcely(struct world_client *client)
{
    struct mls_group *group;
    const struct slice blob = saved(client);
    SCARCELY(NULL, mls_group_load(client->identity, blob, NULL, &group));
    mls_group_destroy(group);
}

/* Ann has a storage, and bob has none. */
static void every_step_of_a_groups_life_may_find_no_memory(void **state)
{
    (void)state;
    const struct slice packages[] = {world_package(dan), world_package(eve)};
    const struct mls_reinit_options next = {.version = 1, .suite = SUITE};
    struct mls_buffer message;
    moves_into_storage(ann);
    for (struct world_client *client = ann; client <= bob; client++) {
        SCARCELY(client, mls_group_add_psk(client->group, &shared[0]));
    }
    SCARCELY(ann, mls_group_encrypt(ann->group, shared[0].id, nothing(), &message));
    mls_buffer_clear(&message);
    const struct slice second = sealed_by(ann);
    SCARCELY(bob, taken_by(bob, second));
    for (enum mls_coat coat = MLS_COAT_PRIVATE; coat <= MLS_COAT_PUBLIC; coat++) {
        SCARCELY(bob,
                 mls_group_propose(bob->group, &PROPOSAL(.kind = MLS_PROPOSE_UPDATE, .coat = coat),
                                   &message));
        const struct slice proposal = kept_of(&message);
        SCARCELY(ann, taken_by(ann, proposal));
    }
    commits_scarcely(
        COMMIT(.add = packages, .add_count = 2, .psk_ids = &shared[0].id, .psk_count = 1));
    commits_scarcely(COMMIT(.remove = &(uint32_t){2}, .remove_count = 1));
    loads_scarcely(bob);
    staged_by(bob, COMMIT(.reinit = &next));
    loads_scarcely(bob);
    commits_scarcely(COMMIT(.reinit = &next));
    loads_scarcely(bob);
}

static void a_group_with_records_of_every_kind_may_find_no_memory_to_be_loaded(void **state)
{
    (void)state;
    bob_has_all();
    loads_scarcely(bob);
}

/* One of its allocations is for a head that is thrown away: without that, it is as good. */
static enum mls_error dan_resyncs(struct slice info, struct mls_join_options options,
                                  struct slice *out_commit)
{
    struct mls_buffer commit;
    options.resync = true;
    mls_group_destroy(dan->group);
    enum mls_error error =
        mls_group_join_external(dan->identity, info, &options, &dan->group, &commit);
    if (error != MLS_OK) {
        return error;
    }
    *out_commit = kept_of(&commit);
    if (world_memory()->allocations < world_memory()->fail_at) {
        return MLS_OK;
    }
    WELL(taken_by(eve, *out_commit));
    return MLS_ERR_NO_MEMORY;
}

/* Long data, so that buffers grow and signatures are made on the heap; a tree with
 * unmerged leaves. */
static void newcomers_and_long_messages_may_find_no_memory(void **state)
{
    (void)state;
    static const uint8_t filler[1100];
    const struct slice much = slice_of(filler, sizeof(filler));
    const struct mls_join_options join = {
        .psks = shared, .psk_count = 2, .authenticated_data = much};
    struct mls_buffer out;
    struct mls_key_package *package;
    committed_by(ann, COMMIT(.with_path = true));
    SCARCELY(ann, mls_group_encrypt(ann->group, much, much, &out));
    const struct slice text = kept_of(&out);
    SCARCELY(bob, taken_by(bob, text));
    committed_by(bob, COMMIT(ADDING(dan)));
    const struct slice welcome = committed_by(cleo, COMMIT(ADDING(eve))).welcome;
    SCARCELY(NULL, mls_group_join(eve->identity, &eve->package, 1, welcome, &join, &eve->group));
    const struct slice info = info_of(eve);
    struct slice joining = nothing();
    SCARCELY(NULL, dan_resyncs(info, join, &joining));
    SCARCELY(eve, taken_by(eve, joining));
    SCARCELY(eve, mls_group_merge(eve->group, MLS_STAGED_RECEIVED));
    world_agree(dan, 2);
    SCARCELY(NULL, mls_group_save(eve->group, &out));
    mls_buffer_clear(&out);
    SCARCELY(NULL, mls_group_tree(eve->group, &out));
    mls_buffer_clear(&out);
    SCARCELY(NULL, mls_key_package_save(dan->package, &out));
    const struct slice blob = kept_of(&out);
    SCARCELY(NULL, mls_key_package_load(&dan->environment, blob, &package));
    mls_key_package_destroy(package);
}

static struct mls_outcome told;

static bool outcome_note(struct world_storage *storage, const struct mls_outcome *outcome)
{
    (void)storage;
    told = *outcome;
    return true;
}

static void unsteady_begin(void)
{
    before = bob->group == NULL ? nothing() : saved(bob);
    bob->storage->attend = outcome_note;
    bob->storage->operations = 0;
    bob->storage->fail_at = failing = 1;
}

static bool unsteady_goes_on(enum mls_error error, enum mls_call call, uint64_t epoch)
{
    struct world_storage *storage = bob->storage;
    const bool has_failed = storage->operations >= failing;
    assert_int_equal(error, has_failed ? MLS_ERR_STORAGE : MLS_OK);
    assert_true(storage->operations <= failing && !storage->open); /* nothing follows a failure */
    storage->fail_at = 0;
    if (!has_failed) {
        assert_true(told.call == call && told.epoch == epoch);
    } else if (bob->group != NULL) {
        world_reload(bob);
        SAME(saved(bob), before);
    }
    storage->operations = 0;
    storage->fail_at = has_failed ? ++failing : 0;
    return has_failed;
}

/* With each operation of bob's storage failing in turn; then it is told of the call. */
#define UNSTEADILY(name, epoch, call)                                                              \
    for (unsteady_begin(); unsteady_goes_on(call, MLS_CALL_##name, epoch);) {                      \
    }

static enum mls_error bob_merges(struct slice commit)
{
    WELL(taken_by(bob, commit));
    return mls_group_merge(bob->group, MLS_STAGED_RECEIVED);
}

static void every_operation_of_the_storage_may_fail(void **state)
{
    (void)state;
    struct mls_buffer out;
    struct mls_commit_bundle bundle;
    const struct slice package = world_package(bob);
    const struct slice welcome =
        committed_by(ann, COMMIT(REMOVING(1), .add = &package, .add_count = 1)).welcome;
    mls_group_destroy(bob->group);
    bob->group = NULL;
    world_client_use_storage(bob);
    struct mls_storage *storage = &bob->storage->storage;
    UNSTEADILY(CREATE, 0,
               mls_group_create(bob->identity, &(struct mls_group_options){.storage = storage},
                                &bob->group));
    mls_group_destroy(bob->group);
    bob->group = NULL;
    UNSTEADILY(JOIN, 2,
               mls_group_join(bob->identity, &bob->package, 1, welcome,
                              &(struct mls_join_options){.storage = storage}, &bob->group));
    const struct slice late = sealed_by(ann), text = sealed_by(ann);
    UNSTEADILY(PROCESS, 2, taken_by(bob, text));
    UNSTEADILY(PROCESS, 2, taken_by(bob, late));
    UNSTEADILY(OTHER, 2, mls_group_add_psk(bob->group, &shared[0]));
    UNSTEADILY(OTHER, 2, mls_group_remove_psk(bob->group, shared[0].id));
    UNSTEADILY(ENCRYPT, 2, mls_group_encrypt(bob->group, nothing(), nothing(), &out));
    WELL(taken_by(ann, kept_of(&out)));
    UNSTEADILY(PROPOSE, 2,
               mls_group_propose(bob->group, &PROPOSAL(.kind = MLS_PROPOSE_UPDATE), &out));
    all_take(bob, kept_of(&out));
    const struct slice update = proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
    UNSTEADILY(PROCESS, 2, taken_by(bob, update));
    UNSTEADILY(COMMIT, 2, mls_group_commit(bob->group, NULL, &bundle));
    mls_commit_bundle_clear(&bundle);
    UNSTEADILY(DISCARD, 2, mls_group_discard(bob->group, MLS_STAGED_OWN));
    for (uint64_t removes = 0; removes <= 1; removes++) {
        const struct slice commit =
            staged_by(ann, COMMIT(.remove = &(uint32_t){1}, .remove_count = removes)).commit;
        WELL(mls_group_merge(ann->group, MLS_STAGED_OWN));
        UNSTEADILY(MERGE_RECEIVED, 3, bob_merges(commit));
    }
}

static void what_the_storage_does_not_take_is_taken_back(void **state)
{
    (void)state;
    bob_has_all();
    moves_into_storage(bob);
    const struct slice commit =
        staged_by(ann, COMMIT(.remove = &(uint32_t){1}, .remove_count = 1)).commit;
    WELL(taken_by(bob, commit));
    WELL(mls_group_set_past_epochs(bob->group, 0));
    before = saved(bob);
    bob->storage->lose_commits = true;
    assert_int_equal(mls_group_remove_psk(bob->group, shared[0].id), MLS_ERR_STORAGE);
    assert_int_equal(mls_group_clear_proposals(bob->group), MLS_ERR_STORAGE);
    assert_int_equal(mls_group_merge(bob->group, MLS_STAGED_RECEIVED), MLS_ERR_STORAGE);
    assert_true(slice_equal(saved(bob), before));
    bob->storage->lose_commits = false;
    world_reload(bob);
    assert_true(slice_equal(saved(bob), before));
    WELL(mls_group_remove_psk(bob->group, shared[1].id));
}

static void a_removal_that_was_not_merged_has_removed_nobody(void **state)
{
    (void)state;
    moves_into_storage(ann);
    staged_by(ann, COMMIT(.remove = &(uint32_t){2}, .remove_count = 1));
    ann->storage->lose_commits = true;
    assert_int_equal(mls_group_merge(ann->group, MLS_STAGED_OWN), MLS_ERR_STORAGE);
    ann->storage->lose_commits = false;
    WELL(mls_group_discard(ann->group, MLS_STAGED_OWN));
    world_talk(ann, 3, 2);
}

static void a_newcomer_below_a_filled_node_may_find_no_memory(void **state)
{
    (void)state;
    struct mls_buffer message;
    committed_by(ann, COMMIT(.with_path = true));
    SCARCELY(bob,
             mls_group_propose(bob->group, &PROPOSAL(.key_package = *package_of(dan)), &message));
    WELL(taken_by(ann, kept_of(&message)));
    commits_scarcely(COMMIT(.with_path = false));
    SCARCELY(NULL, mls_tree_check_parents(bob->group->current->tree));
    commits_scarcely(COMMIT(ADDING(eve), .with_path = true, .coat = MLS_COAT_PUBLIC));
}

static void keys_in_records_have_their_size_and_lists_their_form(void **state)
{
    (void)state;
    struct mls_buffer value = mls_buffer_of(memory());
    bob_has_all();
    records_take(bob);
    for (size_t size = 31; size <= 33; size++) {
        mls_write_vector(&value, mls_buffer_done(&bob->group->pending[0].authenticated));
        mls_write_vector(&value, slice_of((uint8_t[33]){0}, size));
        mls_write_u8(&value, 0);
        record_of(ID(PENDING))->value = kept_of(&value);
        assert_int_equal(restored(), size == 32 ? MLS_OK : MLS_ERR_STATE_MALFORMED);
    }
    /* A past epoch ends with its removed leaves and its signers. */
    const struct slice ends[] = {BYTES("\0\0"), BYTES("\3\0\0\0\0"), BYTES("\0\4\0\0\0\0"),
                                 BYTES("\0\5\0\0\0\4\0")};
    for (size_t i = 0; i < COUNT(ends); i++) {
        struct mls_record *past = record_of(ID(EPOCH, .epoch = 2));
        mls_write_bytes(&value, slice_of(past->value.data, past->value.size - 2));
        mls_write_bytes(&value, ends[i]);
        past->value = kept_of(&value);
        assert_int_equal(restored(), i == 0 ? MLS_OK : MLS_ERR_STATE_MALFORMED);
    }
    /* Bob's last key, a byte shorter: he has three, of 34 bytes with level and length. */
    uint8_t *end = bytes_of(ID(EPOCH, .epoch = 3)) + record_of(ID(EPOCH, .epoch = 3))->value.size--;
    assert_true(end[-33]-- == 32 && end[-103]-- == 102);
    REFUSED();
}

static void lists_that_outgrow_their_first_room_may_find_no_memory(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 9; i++) {
        const struct slice proposal = proposed(ann, PROPOSAL(.kind = MLS_PROPOSE_UPDATE));
        if (i < 8) {
            WELL(taken_by(bob, proposal));
        } else {
            SCARCELY(bob, taken_by(bob, proposal));
        }
        sealed_by(cleo);
    }
    const struct slice overtaking = sealed_by(cleo);
    SCARCELY(bob, taken_by(bob, overtaking));
    const struct slice packages[] = {*package_of(dan), *package_of(eve)};
    staged_by(bob, COMMIT(.add = packages, .add_count = 2));
    loads_scarcely(bob);
}

static void a_successor_may_find_no_memory_to_be_made_or_joined(void **state)
{
    (void)state;
    const struct slice packages[] = {world_package(bob), world_package(cleo)};
    const struct mls_reinit_options next = {
        .group_id = BYTES("next"), .version = 1, .suite = SUITE};
    struct mls_buffer out;
    committed_by(ann, COMMIT(.reinit = &next));
    SCARCELY(ann, mls_group_succeed(ann->group, MLS_SUCCESSOR_REINIT, NULL, packages, 2,
                                    &dan->group, &out));
    const struct slice welcome = kept_of(&out);
    const struct mls_join_options options = {.predecessor = bob->group};
    SCARCELY(bob, mls_group_join(bob->identity, &bob->package, 1, welcome, &options, &eve->group));
    world_agree(dan, 2);
    mls_group_destroy(dan->group); /* before their identities */
    mls_group_destroy(eve->group);
    dan->group = eve->group = NULL;
}

int test_mls_storage_damage(void)
{
    const struct CMUnitTest tests[] = {
        FIVE_TEST(a_record_where_none_belongs_is_refused),
        FIVE_TEST(a_record_that_contradicts_the_others_is_refused),
        FIVE_TEST(the_records_of_the_largest_tree_are_taken),
        FIVE_TEST(a_ratchet_that_is_spent_stays_so),
        FIVE_TEST(the_last_resumption_keys_are_kept_in_whatever_order_they_are_read),
        FIVE_TEST(a_tree_that_shrinks_leaves_no_record_beyond_its_end),
        FIVE_TEST(what_is_made_without_a_group_may_find_no_memory_at_any_length),
        FIVE_TEST(every_step_of_a_groups_life_may_find_no_memory),
        FIVE_TEST(a_group_with_records_of_every_kind_may_find_no_memory_to_be_loaded),
        FIVE_TEST(what_the_storage_does_not_take_is_taken_back),
        FIVE_TEST(a_removal_that_was_not_merged_has_removed_nobody),
        FIVE_TEST(a_record_that_is_cut_lengthened_doubled_or_missing_is_refused),
        FIVE_TEST(a_group_that_removed_us_has_whole_records_and_no_commit_or_keys_to_spare),
        FIVE_TEST(a_slot_of_the_ring_gives_the_key_of_its_own_epoch_only),
        FIVE_TEST(newcomers_and_long_messages_may_find_no_memory),
        FIVE_TEST(every_operation_of_the_storage_may_fail),
        FIVE_TEST(a_newcomer_below_a_filled_node_may_find_no_memory),
        FIVE_TEST(keys_in_records_have_their_size_and_lists_their_form),
        FIVE_TEST(lists_that_outgrow_their_first_room_may_find_no_memory),
        FIVE_TEST(a_successor_may_find_no_memory_to_be_made_or_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
