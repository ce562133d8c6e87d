/*
 * The records of state version 1 are translated into a blob of today's version, which is then
 * loaded and checked like any other. They were:
 *
 *   G             as today up to the past epochs; then resumption keys, pre-shared keys, ReInit
 *   T epoch       context, interim hash, the whole tree
 *   K epoch       mode, our leaf, the epoch's secrets or what is left of them
 *   N epoch node  as today
 *   R epoch leaf  both ratchets of a sender, each with the keys of overtaken messages
 *   P index       as today, without the last byte
 *   S             ReInit, then T, K and the root secret of the staged epoch
 *
 * Version 1 kept neither who invited us or closed the group, nor the hash and the proposals of a
 * staged commit. These are left empty.
 */
#include "client/mls/group/version_1.h"

#include "client/mls/group/state.h"

struct translation {
    struct mls_identity *identity;
    const struct mls_record *records;
    size_t count;
    struct mls_buffer blob;
    size_t value_mark; /* of the record that is being written */
    enum mls_error error;
};

/* What T and K say. */
struct old_epoch {
    struct slice context;
    struct slice interim;
    struct mls_tree *tree;
    uint8_t mode; /* enum mls_store_mode */
    uint32_t own_leaf;
    struct slice secrets;
};

static void require(struct translation *work, bool is_well_formed)
{
    if (!is_well_formed && work->error == MLS_OK) {
        work->error = MLS_ERR_STATE_MALFORMED;
    }
}

static struct slice rest_of(struct reader *reader)
{
    return reader_bytes(reader, reader_left(reader));
}

/* Ends the record before it. */
static void record_begin(struct translation *work, struct mls_record_id id)
{
    struct mls_record_name name;
    if (work->value_mark > 0) {
        mls_write_close(&work->blob, work->value_mark);
    }
    mls_write_vector(&work->blob, mls_record_key(id, &name));
    work->value_mark = mls_write_open(&work->blob);
}

/* `epoch` is NULL for G and S. Empty: there is none. */
static struct slice value_find(const struct translation *work, uint8_t kind, const uint64_t *epoch)
{
    for (size_t i = 0; i < work->count; i++) {
        struct reader key = reader_of(work->records[i].key);
        if (reader_u8(&key) == kind && (epoch == NULL || reader_u64(&key) == *epoch) &&
            reader_is_done(&key)) {
            return work->records[i].value;
        }
    }
    return slice_of(NULL, 0);
}

/* ---- epochs ---- */

/* The caller destroys the tree, which is NULL after a failure. */
static struct old_epoch epoch_read(struct translation *work, struct slice tree_value,
                                   struct slice keys_value)
{
    struct old_epoch epoch = {.tree = NULL};
    struct reader tree = reader_of(tree_value);
    struct reader keys = reader_of(keys_value);
    epoch.context = mls_read_vector(&tree);
    epoch.interim = mls_read_vector(&tree);
    epoch.mode = reader_u8(&keys);
    epoch.own_leaf = reader_u32(&keys);
    epoch.secrets = rest_of(&keys);
    require(work, !tree.failed && !keys.failed);
    if (work->error == MLS_OK) {
        uint8_t hash_key[16];
        mls_environment_random(&work->identity->environment, hash_key, sizeof(hash_key));
        const enum mls_error error = mls_tree_decode(work->blob.memory, work->identity->suite,
                                                     hash_key, rest_of(&tree), &epoch.tree);
        work->error = error == MLS_ERR_NO_MEMORY ? error : MLS_OK;
        require(work, error == MLS_OK);
    }
    return epoch;
}

static struct old_epoch epoch_find(struct translation *work, uint64_t number)
{
    return epoch_read(work, value_find(work, MLS_RECORD_TREE, &number),
                      value_find(work, MLS_RECORD_EPOCH, &number));
}

static void head_write(struct mls_buffer *out, const struct old_epoch *epoch)
{
    mls_write_u8(out, epoch->mode);
    mls_write_u32(out, epoch->own_leaf);
    mls_write_u32(out, epoch->tree->leaf_width);
    mls_write_vector(out, epoch->context);
}

/* A current or staged epoch. A member that was removed kept no secrets. */
static void live_write(struct mls_buffer *out, const struct old_epoch *epoch)
{
    static const uint8_t reads_nothing[1 + MLS_HASH_MAX_BYTES];
    head_write(out, epoch);
    mls_write_vector(out, epoch->interim);
    mls_write_bytes(out, epoch->mode == MLS_STORE_CLOSED
                             ? slice_of(reads_nothing, sizeof(reads_nothing))
                             : epoch->secrets);
}

/* A leaf that has another signature key afterwards counts as removed. */
static void removed_write(struct mls_buffer *out, const struct mls_tree *before,
                          const struct mls_tree *after)
{
    const size_t mark = mls_write_open(out);
    for (uint32_t i = 0; i < before->leaf_width; i++) {
        const struct mls_leaf_node *old = mls_tree_leaf(before, i);
        const struct mls_leaf_node *now = mls_tree_leaf(after, i);
        if (old != NULL && (now == NULL || !slice_equal(old->signature_key, now->signature_key))) {
            mls_write_u32(out, i);
        }
    }
    mls_write_close(out, mark);
}

static void past_translate(struct translation *work, uint64_t number)
{
    const struct old_epoch past = epoch_find(work, number);
    const struct old_epoch next = epoch_find(work, number + 1);
    if (work->error == MLS_OK) {
        record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_EPOCH, .epoch = number});
        head_write(&work->blob, &past);
        mls_write_bytes(&work->blob, past.secrets);
        removed_write(&work->blob, past.tree, next.tree);
        const size_t mark = mls_write_open(&work->blob);
        mls_signers_note(past.tree, next.tree, &work->blob);
        mls_write_close(&work->blob, mark);
    }
    mls_tree_destroy(past.tree);
    mls_tree_destroy(next.tree);
}

/* Names every node of either tree as changed. */
static void changes_write(struct mls_buffer *out, const struct mls_tree *before,
                          const struct mls_tree *after)
{
    const struct mls_tree *wider = before->leaf_width > after->leaf_width ? before : after;
    const size_t mark = mls_write_open(out);
    for (uint32_t i = 0; i < mls_node_count(wider->leaf_width); i++) {
        const struct mls_tree_node *node = mls_tree_node_at(after, i);
        mls_write_u32(out, i);
        mls_write_u8(out, node != NULL);
        if (node != NULL) {
            mls_tree_encode_node(node, out);
        }
    }
    mls_write_close(out, mark);
}

static bool has_path(const struct old_epoch *current, const struct old_epoch *staged)
{
    const struct mls_leaf_node *before = mls_tree_leaf(current->tree, current->own_leaf);
    const struct mls_leaf_node *after = mls_tree_leaf(staged->tree, staged->own_leaf);
    return before != NULL && after != NULL &&
           !slice_equal(before->encryption_key, after->encryption_key);
}

static void staged_translate(struct translation *work, const struct old_epoch *current,
                             struct slice value)
{
    static const uint8_t no_hash[MLS_HASH_MAX_BYTES];
    struct mls_buffer *out = &work->blob;
    struct reader reader = reader_of(value);
    const struct slice reinit = mls_read_vector(&reader);
    const struct slice tree = mls_read_vector(&reader);
    const struct old_epoch staged = epoch_read(work, tree, mls_read_vector(&reader));
    if (work->error == MLS_OK) {
        record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_STAGED});
        mls_write_vector(out, reinit);
        removed_write(out, current->tree, staged.tree);
        mls_write_bytes(out, slice_of(no_hash, sizeof(no_hash)));
        mls_write_u32(out, staged.own_leaf);
        mls_write_u8(out, has_path(current, &staged));
        mls_write_u32(out, 0);                    /* the number of proposals */
        mls_write_vector(out, slice_of(NULL, 0)); /* the proposals */
        mls_write_vector(out, slice_of(NULL, 0)); /* who closes the group */
        changes_write(out, current->tree, staged.tree);
        const size_t mark = mls_write_open(out);
        live_write(out, &staged);
        mls_write_close(out, mark);
        mls_write_bytes(out, rest_of(&reader));
    }
    mls_tree_destroy(staged.tree);
}

static void current_translate(struct translation *work, uint64_t number)
{
    const struct old_epoch current = epoch_find(work, number);
    const struct slice staged = value_find(work, MLS_RECORD_STAGED, NULL);
    if (work->error != MLS_OK) {
        return;
    }
    record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_EPOCH, .epoch = number});
    live_write(&work->blob, &current);
    for (uint32_t i = 0; i < mls_node_count(current.tree->leaf_width); i++) {
        const struct mls_tree_node *node = mls_tree_node_at(current.tree, i);
        if (node != NULL) {
            record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_TREE, .index = i});
            mls_tree_encode_node(node, &work->blob);
        }
    }
    if (staged.size > 0) {
        staged_translate(work, &current, staged);
    }
    mls_tree_destroy(current.tree);
}

/* ---- G ---- */

static void resumptions_translate(struct translation *work, struct slice list, uint64_t current)
{
    struct reader reader = reader_of(list);
    while (!reader.failed && reader_left(&reader) > 0) {
        const uint64_t epoch = reader_u64(&reader);
        const struct slice psk = mls_read_vector(&reader);
        if (epoch < current && current - epoch <= MLS_RESUMPTION_EPOCHS_MAX) {
            record_begin(work, mls_resumption_record(epoch));
            mls_write_u64(&work->blob, epoch);
            mls_write_bytes(&work->blob, psk);
        }
    }
    require(work, !reader.failed);
}

static void psks_translate(struct translation *work, struct slice list)
{
    struct reader reader = reader_of(list);
    for (uint32_t i = 0; !reader.failed && reader_left(&reader) > 0; i++) {
        record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_PSK, .index = i});
        mls_write_vector(&work->blob, mls_read_vector(&reader));
        mls_write_vector(&work->blob, mls_read_vector(&reader));
    }
    require(work, !reader.failed);
}

static void meta_translate(struct translation *work)
{
    struct reader reader = reader_of(value_find(work, MLS_RECORD_META, NULL));
    (void)reader_u16(&reader);
    const uint8_t *unchanged = reader.at;
    (void)reader_bytes(&reader, 2 + 1 + 4 + 1); /* suite, state, padding, past epochs to keep */
    const uint64_t current = reader_u64(&reader);
    const uint8_t past_count = reader_u8(&reader);
    (void)reader_bytes(&reader, past_count * sizeof(uint64_t));
    record_begin(work, (struct mls_record_id){.kind = MLS_RECORD_META});
    mls_write_u16(&work->blob, MLS_STATE_VERSION);
    mls_write_bytes(&work->blob, mls_read_since(&reader, unchanged));
    const struct slice resumptions = mls_read_vector(&reader);
    const struct slice psks = mls_read_vector(&reader);
    mls_write_vector(&work->blob, mls_read_vector(&reader)); /* ReInit */
    mls_write_vector(&work->blob, slice_of(NULL, 0));        /* who closed the group */
    require(work, reader_is_done(&reader));

    resumptions_translate(work, resumptions, current);
    psks_translate(work, psks);
    for (uint8_t back = past_count; back > 0; back--) {
        past_translate(work, current - back);
    }
    current_translate(work, current);
}

/* ---- N, R and P ---- */

static void ratchet_translate(struct translation *work, struct mls_record_id id,
                              struct reader *reader)
{
    record_begin(work, id);
    /* Its generation, whether it is exhausted, its secret. */
    mls_write_bytes(&work->blob, reader_bytes(reader, 4 + 1 + MLS_HASH_MAX_BYTES));
    struct reader skipped = reader_of(mls_read_vector(reader));
    id.kind = MLS_RECORD_SKIPPED;
    while (!skipped.failed && reader_left(&skipped) > 0) {
        id.generation = reader_u32(&skipped);
        record_begin(work, id);
        mls_write_bytes(&work->blob, reader_bytes(&skipped, MLS_MESSAGE_KEY_BYTES));
    }
    require(work, !skipped.failed);
}

static void record_translate(struct translation *work, const struct mls_record *record)
{
    struct reader key = reader_of(record->key);
    struct reader value = reader_of(record->value);
    struct mls_record_id id = {.kind = (enum mls_record_kind)reader_u8(&key)};
    if (id.kind != MLS_RECORD_NODE && id.kind != MLS_RECORD_RATCHET &&
        id.kind != MLS_RECORD_PENDING) {
        return;
    }
    id.epoch = id.kind == MLS_RECORD_PENDING ? 0 : reader_u64(&key);
    id.index = reader_u32(&key);
    if (id.kind == MLS_RECORD_RATCHET) {
        for (int kind = 0; kind < MLS_RATCHET_KINDS; kind++) {
            id.ratchet = (enum mls_ratchet_kind)kind;
            ratchet_translate(work, id, &value);
        }
    } else {
        record_begin(work, id);
        mls_write_bytes(&work->blob, rest_of(&value));
    }
    if (id.kind == MLS_RECORD_PENDING) {
        mls_write_u8(&work->blob, 0); /* it is not set aside */
    }
    require(work, reader_is_done(&key) && reader_is_done(&value));
}

enum mls_error mls_version_1_restore(struct mls_identity *identity,
                                     const struct mls_record *records, size_t count,
                                     struct mls_storage *storage, struct mls_group **out)
{
    struct translation work = {.identity = identity,
                               .records = records,
                               .count = count,
                               .blob = mls_buffer_of(identity->environment.memory)};
    mls_write_u16(&work.blob, MLS_STATE_VERSION);
    meta_translate(&work);
    for (size_t i = 0; i < count; i++) {
        record_translate(&work, &records[i]);
    }
    mls_write_close(&work.blob, work.value_mark);
    mls_write_vector(&work.blob, slice_of(NULL, 0));
    if (work.error == MLS_OK) {
        work.error = work.blob.failed
                         ? MLS_ERR_NO_MEMORY
                         : mls_group_load(identity, mls_buffer_done(&work.blob), storage, out);
    }
    mls_buffer_clear(&work.blob);
    return work.error;
}
