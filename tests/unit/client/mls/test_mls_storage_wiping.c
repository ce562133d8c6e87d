/* Of test_mls_storage: each place that a secret is derived from or into, on the stack or not, is
 * wiped by the time that everything is destroyed. */
#include "mls_forger.h"
#include "tests/unit/support/wrap.h"

#define SECRET_BYTES 32u

static bool is_watching;
static struct place {
    const uint8_t *at;
    uint8_t secret[SECRET_BYTES];
    const char *what;
} places[1024];
static size_t place_count;

/* Nonces and the keys of tables are shorter. */
static void place_note(const void *at, size_t size, const char *what)
{
    size_t i = 0;
    if (!is_watching || size != SECRET_BYTES) {
        return;
    }
    while (i < place_count && places[i].at != at) {
        i++;
    }
    assert_true(i < COUNT(places));
    place_count += i == place_count;
    places[i] = (struct place){.at = at, .what = what};
    memcpy(places[i].secret, at, size);
}

static bool is_given;

WRAP(void, mls_secret_give, (struct mls_secret_pool * pool, uint8_t *block, size_t size))
{
    is_given = true;
    __real_mls_secret_give(pool, block, size);
    is_given = false;
}

/* On the stack, what another function wipes there later is another thing. */
WRAP(void, sodium_memzero, (void *bytes, size_t size))
{
    for (size_t i = place_count; i-- > 0;) {
        const uintptr_t offset = (uintptr_t)places[i].at - (uintptr_t)bytes;
        if (offset < size && size - offset >= SECRET_BYTES &&
            (is_given || memcmp(places[i].at, places[i].secret, SECRET_BYTES) == 0)) {
            places[i] = places[--place_count];
        }
    }
    __real_sodium_memzero(bytes, size);
}

WRAP(int, crypto_scalarmult, (uint8_t * out, const uint8_t *own, const uint8_t *other))
{
    const int result = __real_crypto_scalarmult(out, own, other);
    place_note(out, SECRET_BYTES, "a shared point");
    return result;
}

WRAP(int, crypto_scalarmult_base, (uint8_t * out, const uint8_t *own))
{
    place_note(own, SECRET_BYTES, "a private key");
    return __real_crypto_scalarmult_base(out, own);
}

WRAP(int, crypto_auth_hmacsha256_init,
     (crypto_auth_hmacsha256_state * hmac, const uint8_t *key, size_t size))
{
    if (is_watching && !sodium_is_zero(key, size)) {
        place_note(key, size, "what others are derived from");
    }
    return __real_crypto_auth_hmacsha256_init(hmac, key, size);
}

WRAP(void, mls_expand,
     (const struct mls_suite *of, const uint8_t *secret, const struct slice *info, size_t count,
      uint8_t *out, size_t size))
{
    __real_mls_expand(of, secret, info, count, out, size);
    place_note(out, size, "an expansion");
}

WRAP(void, mls_extract,
     (const struct mls_suite *of, struct slice salt, struct slice ikm, uint8_t *out))
{
    place_note(ikm.data, ikm.size, "what is mixed in");
    __real_mls_extract(of, salt, ikm, out);
    place_note(out, SECRET_BYTES, "an extract");
}

WRAP(void, mls_derive_secret,
     (const struct mls_suite *of, const uint8_t *secret, const char *label, uint8_t *out))
{
    __real_mls_derive_secret(of, secret, label, out);
    place_note(out, SECRET_BYTES, label);
}

WRAP(void, mls_expand_with_label,
     (const struct mls_suite *of, const uint8_t *secret, const char *label, struct slice context,
      uint8_t *out, size_t size))
{
    __real_mls_expand_with_label(of, secret, label, context, out, size);
    place_note(out, strcmp(label, "exported") == 0 ? 0 : size, label);
}

WRAP(void, mls_derive_tree_secret,
     (const struct mls_suite *of, const uint8_t *secret, const char *label, uint32_t generation,
      uint8_t *out, size_t size))
{
    __real_mls_derive_tree_secret(of, secret, label, generation, out, size);
    place_note(out, size, label);
}

WRAP(uint8_t *, mls_secret_take_copy,
     (struct mls_secret_pool * pool, const uint8_t *bytes, size_t size))
{
    place_note(bytes, size, "what is kept as a secret");
    return __real_mls_secret_take_copy(pool, bytes, size);
}

static void no_secret_is_left_where_it_was_used(void **state)
{
    const struct mls_psk psk = {BYTES("id"), BYTES("secret")};
    uint8_t exported[SECRET_BYTES];
    struct mls_group *branch;
    struct mls_buffer welcome;
    is_watching = true;
    five_open(state);
    for (struct world_client *client = ann; client <= cleo; client++) {
        WELL(mls_group_add_psk(client->group, &psk));
    }
    sealed_by(ann);
    all_take(ann, sealed_by(ann));
    all_take(cleo, proposed(cleo, PROPOSAL(.kind = MLS_PROPOSE_UPDATE)));
    committed_by(bob, COMMIT(.psk_ids = &psk.id, .psk_count = 1));
    world_join(dan, committed_by(ann, COMMIT(ADDING(dan), REMOVING(1))).welcome);
    WELL(taken_by(ann, joined_by(eve, (struct mls_join_options){0})));
    WELL(mls_group_export(ann->group, "label", nothing(), exported, sizeof(exported)));
    WELL(mls_group_succeed(ann->group, MLS_SUCCESSOR_BRANCH, NULL, NULL, 0, &branch, &welcome));
    mls_buffer_clear(&welcome);
    mls_group_destroy(branch);
    five_close(state);
    is_watching = false;
    if (place_count > 0) {
        fail_msg("%zu are not wiped: %s", place_count, places[0].what);
    }
}

static void a_closed_group_has_no_shared_keys_and_takes_none(void **state)
{
    const struct mls_psk psks[] = {{BYTES("one"), BYTES("secret")}, {BYTES("two"), BYTES("other")}};
    five_open(state);
    moves_into_storage(bob);
    moves_into_storage(cleo);
    for (size_t i = 0; i < COUNT(psks); i++) {
        WELL(mls_group_add_psk(bob->group, &psks[i]));
        WELL(mls_group_add_psk(cleo->group, &psks[i]));
    }
    committed_by(ann, COMMIT(REMOVING(1)));
    assert_int_equal(cleo->group->psk_count, 2);
    const struct mls_reinit_options next = {
        .group_id = BYTES("next"), .version = 1, .suite = SUITE};
    committed_by(ann, COMMIT(.reinit = &next));
    for (struct world_client *client = bob; client <= cleo; client++) {
        assert_int_equal(client->group->psk_count, 0);
        assert_int_equal(mls_group_add_psk(client->group, psks), MLS_ERR_GROUP_CLOSED);
        world_reload(client);
        assert_int_equal(client->group->psk_count, 0);
    }
    five_close(state);
}

static void no_text_and_no_shared_key_is_left_in_memory_that_is_released(void **state)
{
    uint8_t text[2000];
    const struct mls_psk psk = {BYTES("id"), slice_of(memset(text, 't', sizeof(text)), 64)};
    struct mls_buffer message;
    five_open(state);
    world_memory()->secret = slice_of_text("tttttttt");
    moves_into_storage(bob);
    for (size_t size = 20; size <= sizeof(text); size *= 10) {
        WELL(mls_group_encrypt(ann->group, slice_of(text, size), nothing(), &message));
        all_take(ann, kept_of(&message));
    }
    for (struct world_client *client = ann; client <= cleo; client++) {
        WELL(mls_group_add_psk(client->group, &psk));
        world_reload(client);
    }
    committed_by(bob, COMMIT(.psk_ids = &psk.id, .psk_count = 1));
    five_close(state);
    world_memory()->secret = nothing();
}

int test_mls_storage_wiping(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_secret_is_left_where_it_was_used),
        cmocka_unit_test(a_closed_group_has_no_shared_keys_and_takes_none),
        cmocka_unit_test(no_text_and_no_shared_key_is_left_in_memory_that_is_released),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
