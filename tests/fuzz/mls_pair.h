/* The group of two that fuzz_mls_process feeds. Its seeds are made in the very same one, so they
 * pass the checks of keys and signatures. */
#ifndef COLUMBA_TESTS_FUZZ_MLS_PAIR_H
#define COLUMBA_TESTS_FUZZ_MLS_PAIR_H

#include <sodium.h>

#include "base/assert.h"
#include "client/mls/group/group.h"

#define SUITE MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519

struct client {
    struct mls_environment environment;
    struct mls_identity *identity;
    struct mls_key_package *package;
    struct mls_group *group;
};

/* Signs, and reads. */
static struct client ann;
static struct client bob;
static struct mls_buffer bob_before;
static struct mls_commit_bundle bob_added;

/* The same every time, so that a finding can be replayed. */
static inline void counted_random(void *context, void *out, size_t size)
{
    static uint64_t count;
    uint8_t key[crypto_stream_chacha20_KEYBYTES] = {1};
    uint8_t nonce[crypto_stream_chacha20_NONCEBYTES] = {0};
    (void)context;
    count++;
    memcpy(nonce, &count, sizeof(nonce));
    crypto_stream_chacha20(out, size, nonce, key);
}

static inline void must(enum mls_error error)
{
    COLUMBA_ASSERT(error == MLS_OK);
}

static inline void client_open(struct client *client, const char *name)
{
    client->environment = (struct mls_environment){
        .guarded = memory_system(),
        .random = counted_random,
        .policy = {.takes_open_members = true, .takes_outside_proposals = true}};
    must(mls_identity_create(&client->environment, SUITE, slice_of_text(name), &client->identity));
    must(mls_key_package_create(client->identity, NULL, &client->package));
}

static inline void prepare(void)
{
    if (ann.identity != NULL) {
        return;
    }
    COLUMBA_ASSERT(sodium_init() >= 0);
    client_open(&ann, "ann");
    client_open(&bob, "bob");
    struct mls_group_options named = {.group_id = slice_of_text("fuzz")};
    must(mls_group_create(ann.identity, &named, &ann.group));
    struct slice package = mls_key_package_message(bob.package);
    struct mls_commit_options adding = {.add = &package, .add_count = 1, .with_path = true};
    must(mls_group_commit(ann.group, &adding, &bob_added));
    must(mls_group_merge(ann.group, MLS_STAGED_OWN));
    must(mls_group_join(bob.identity, &bob.package, 1, mls_buffer_done(&bob_added.welcome), NULL,
                        &bob.group));
    must(mls_group_save(bob.group, &bob_before));
}

#endif
