/* Seeds of fuzz_mls_decode, fuzz_mls_process and fuzz_mls_records. Where the published vectors are
 * at hand, tests/fuzz/mls_seeds adds what other implementations write. */
#include "client/mls/limits.h"
#include "client/mls/wire/welcome.h"
#include "tests/fuzz/mls_pair.h"
#include "tests/fuzz/seed.h"

/* The first bytes of the two targets. */
enum { DECODE_MESSAGE, DECODE_TREE, DECODE_COMMIT, DECODE_PROPOSAL, DECODE_SECRETS, DECODE_PEEK };
enum {
    PROCESS_MESSAGE,
    PROCESS_WELCOME,
    PROCESS_COMMIT,
    PROCESS_PROPOSAL,
    PROCESS_INFO,
    PROCESS_STATE
};

/* The commit or the proposal in a public message, by itself. */
static void seeds_of_content(const struct mls_frame *frame)
{
    struct mls_buffer content = mls_buffer_of(memory_system());
    const bool is_commit = frame->content_type == MLS_CONTENT_COMMIT;
    if (is_commit) {
        mls_write_commit(&content, &frame->commit);
    } else {
        mls_write_proposal(&content, &frame->proposal);
    }
    const struct slice bytes = mls_buffer_done(&content);
    seed_of_kind("mls_decode", is_commit ? DECODE_COMMIT : DECODE_PROPOSAL, bytes);
    seed_of_kind("mls_process", is_commit ? PROCESS_COMMIT : PROCESS_PROPOSAL, bytes);
    mls_buffer_clear(&content);
}

/* Clears the message. */
static void seeds_of_message(uint8_t use, struct mls_buffer *message)
{
    const struct slice bytes = mls_buffer_done(message);
    struct mls_authenticated open;
    struct arena arena;
    seed_of_kind("mls_decode", DECODE_MESSAGE, bytes);
    seed_of_kind("mls_decode", DECODE_PEEK, bytes);
    seed_of_kind("mls_process", use, bytes);
    arena_init(&arena, memory_system(), MLS_PARSE_ARENA_MAX_BYTES);
    if (mls_read_public_message(bytes, &arena, &open) == MLS_OK) {
        seeds_of_content(&open.frame);
    }
    arena_clear(&arena);
    mls_buffer_clear(message);
}

/* Each by a copy of ann's group, so that all are for bob's as it is. */
static void seeds_of_handshakes(enum mls_coat coat, struct slice state, struct slice package)
{
    const uint32_t leaf = 1;
    const struct mls_proposal_options proposals[] = {
        {.kind = MLS_PROPOSE_ADD, .key_package = package, .coat = coat},
        {.kind = MLS_PROPOSE_UPDATE, .coat = coat},
        {.kind = MLS_PROPOSE_REMOVE, .leaf = leaf, .coat = coat}};
    const struct mls_commit_options commits[] = {
        {.add = &package, .add_count = 1, .leave_pending = true, .coat = coat},
        {.with_path = true, .leave_pending = true, .coat = coat},
        {.remove = &leaf, .remove_count = 1, .leave_pending = true, .coat = coat}};
    for (size_t i = 0; i < sizeof commits / sizeof *commits; i++) {
        struct mls_group *group;
        struct mls_buffer proposal;
        struct mls_commit_bundle bundle;
        must(mls_group_load(ann.identity, state, NULL, &group));
        must(mls_group_propose(group, &proposals[i], &proposal));
        seeds_of_message(PROCESS_MESSAGE, &proposal);
        must(mls_group_commit(group, &commits[i], &bundle));
        seeds_of_message(PROCESS_MESSAGE, &bundle.commit);
        mls_commit_bundle_clear(&bundle);
        mls_group_destroy(group);
    }
}

static void seeds_of_secrets(void)
{
    static const uint8_t secret[32] = {1};
    const struct mls_group_secrets secrets = {.joiner_secret = slice_of(secret, sizeof secret),
                                              .has_path_secret = true,
                                              .path_secret = slice_of(secret, sizeof secret)};
    struct mls_buffer bytes = mls_buffer_of(memory_system());
    mls_write_group_secrets(&bytes, &secrets);
    seed_of_kind("mls_decode", DECODE_SECRETS, mls_buffer_done(&bytes));
    mls_buffer_clear(&bytes);
}

/* mls_records: each record as it is, and damaged in one of the five ways. */
static void seeds_of_records(void)
{
    for (uint8_t record = 0; record < 40; record++) {
        const uint8_t whole[] = {record, 0, 0, 0};
        const uint8_t damaged[] = {record, record % 5, 0, record, 0x5a};
        seed("mls_records", slice_of(whole, sizeof whole));
        seed("mls_records", slice_of(damaged, sizeof damaged));
    }
}

void seeds_of_mls(void)
{
    static struct client carl;
    struct mls_buffer bytes;
    prepare();
    client_open(&carl, "carl");
    const struct slice package = mls_key_package_message(carl.package);
    seed_of_kind("mls_decode", DECODE_MESSAGE, package);
    seed_of_kind("mls_decode", DECODE_PEEK, package);
    seed_of_kind("mls_process", PROCESS_STATE, mls_buffer_done(&bob_before));
    seeds_of_message(PROCESS_WELCOME, &bob_added.welcome);
    seeds_of_message(PROCESS_INFO, &bob_added.group_info);
    must(mls_group_tree(ann.group, &bytes));
    seed_of_kind("mls_decode", DECODE_TREE, mls_buffer_done(&bytes));
    mls_buffer_clear(&bytes);
    must(mls_group_save(ann.group, &bytes));
    seeds_of_handshakes(MLS_COAT_PRIVATE, mls_buffer_done(&bytes), package);
    seeds_of_handshakes(MLS_COAT_PUBLIC, mls_buffer_done(&bytes), package);
    mls_buffer_clear(&bytes);
    must(mls_group_encrypt(ann.group, slice_of_text("text"), slice_of(NULL, 0), &bytes));
    seeds_of_message(PROCESS_MESSAGE, &bytes);
    seeds_of_secrets();
    seeds_of_records();
}
