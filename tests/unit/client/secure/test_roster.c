/* Rosters: which devices are a user's, as these say; and what everybody else would like to add. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/cursor.h"
#include "client/secure/device_lists/roster.h"
#include "tests/unit/support/trust_cast.h"

#define NAME(text) slice_of(text, sizeof(text) - 1)

struct key {
    uint8_t seed[32];
    uint8_t public[32];
};

static struct key phone, laptop, stranger;
static struct identity cluster, ada, bob, node, service, operator_;
static uint8_t room[ROSTER_MAX_BYTES + ROSTER_ACT_MAX_BYTES];

static struct key key_of(uint8_t number)
{
    struct key key = {.seed = {number}};
    uint8_t secret[64];
    crypto_sign_seed_keypair(key.public, secret, key.seed);
    return key;
}

static int setup(void **state)
{
    (void)state;
    if (sodium_init() < 0) {
        return -1;
    }
    phone = key_of(1);
    laptop = key_of(2);
    stranger = key_of(3);
    cluster = trust_cluster(1);
    ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    bob = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    node = trust_somebody(&cluster, CERTIFICATE_NODE, "ada", 0);
    service = trust_somebody(&cluster, CERTIFICATE_SERVICE, "app", 0);
    operator_ = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    return 0;
}

static const struct roster_judge anybody = {.cluster = NULL};

static const char *judge(struct slice bytes, const struct roster_judge *by, struct roster *out)
{
    return roster_read(NAME("ada"), bytes, by, out);
}

/* Of ada; the result is in `room`, over what was there. */
static struct slice grown(struct slice bytes, enum roster_act_kind kind, const struct key *whom,
                          const char *name, const struct key *by, const struct identity *identity)
{
    const struct roster_judge all = {.known_bytes = SIZE_MAX};
    static uint8_t copy[sizeof room];
    struct roster roster;
    memcpy(copy, bytes.data == NULL ? room : bytes.data, bytes.size);
    assert_null(judge(slice_of(copy, bytes.size), &all, &roster));
    const struct roster_step step = {.kind = kind,
                                     .at_ms = 7,
                                     .key = slice_of(whom->public, 32),
                                     .name = slice_of_text(name),
                                     .seed = slice_of(by->seed, 32),
                                     .identity = identity};
    return slice_of(room, roster_grow(&roster, &step, room));
}

static struct slice begun(const struct identity *identity)
{
    return grown(slice_of(NULL, 0), ROSTER_BEGIN, &phone, "phone", &phone, identity);
}

static void devices_let_each_other_in_and_out(void **state)
{
    (void)state;
    struct roster roster;
    struct slice bytes = begun(NULL);
    bytes = grown(bytes, ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_null(judge(bytes, &anybody, &roster));
    assert_int_equal(roster.device_count, 2);
    assert_memory_equal(roster_find(&roster, NAME("laptop"))->key.data, laptop.public, 32);
    bytes = grown(bytes, ROSTER_REMOVE, &phone, "phone", &laptop, NULL);
    assert_null(judge(bytes, &anybody, &roster));
    assert_int_equal(roster.device_count, 1);
    assert_null(roster_find(&roster, NAME("phone")));
    assert_true(roster_had(NAME("ada"), &roster, &anybody, slice_of(phone.public, 32)));
    assert_false(roster_had(NAME("ada"), &roster, &anybody, slice_of(stranger.public, 32)));
}

static void a_device_of_the_same_name_takes_its_place(void **state)
{
    (void)state;
    struct roster roster;
    struct slice bytes = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    bytes = grown(bytes, ROSTER_ADD, &stranger, "phone", &laptop, NULL);
    assert_null(judge(bytes, &anybody, &roster));
    assert_int_equal(roster.device_count, 2);
    assert_memory_equal(roster_find(&roster, NAME("phone"))->key.data, stranger.public, 32);
}

static void who_is_not_in_changes_nothing(void **state)
{
    (void)state;
    struct roster roster;
    struct slice bytes = grown(begun(NULL), ROSTER_ADD, &stranger, "ghost", &stranger, NULL);
    assert_non_null(judge(bytes, &anybody, &roster));
    bytes = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    bytes = grown(bytes, ROSTER_REMOVE, &laptop, "laptop", &phone, NULL);
    bytes = grown(bytes, ROSTER_ADD, &stranger, "ghost", &laptop, NULL);
    assert_non_null(judge(bytes, &anybody, &roster));
}

static void who_is_removed_is_named(void **state)
{
    (void)state;
    struct roster roster;
    struct slice both = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_non_null(
        judge(grown(both, ROSTER_REMOVE, &laptop, "tv", &phone, NULL), &anybody, &roster));
    both = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_non_null(
        judge(grown(both, ROSTER_REMOVE, &laptop, "phone", &phone, NULL), &anybody, &roster));
}

static void no_bit_can_be_changed(void **state)
{
    (void)state;
    struct roster roster;
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    struct slice bytes = grown(begun(&ada), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_null(judge(bytes, &by_cluster, &roster));
    for (size_t bit = 0; bit < 8 * bytes.size; bit++) {
        room[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_non_null(judge(bytes, &by_cluster, &roster));
        room[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (size_t size = 1; size < bytes.size; size++) {
        bool is_whole = judge(slice_of(room, size), &by_cluster, &roster) == NULL;
        assert_true(!is_whole || roster.device_count == 1); /* the first act alone */
    }
    assert_non_null(roster_read(NAME("bob"), bytes, &by_cluster, &roster));
}

static void the_first_device_needs_the_users_certificate(void **state)
{
    (void)state;
    struct roster roster;
    struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    assert_null(judge(begun(&ada), &by_cluster, &roster));
    assert_non_null(judge(begun(NULL), &by_cluster, &roster));
    assert_non_null(judge(begun(&bob), &by_cluster, &roster));
    assert_non_null(judge(begun(&node), &by_cluster, &roster));
    assert_non_null(judge(begun(&operator_), &by_cluster, &roster));
    assert_non_null(judge(begun(&service), &by_cluster, &roster));
    by_cluster.takes = CERTIFICATE_OPERATOR;
    assert_null(judge(begun(&operator_), &by_cluster, &roster));
    assert_non_null(judge(begun(&service), &by_cluster, &roster));
    by_cluster.takes = CERTIFICATE_SERVICE;
    assert_null(judge(begun(&service), &by_cluster, &roster));
    assert_non_null(judge(begun(&operator_), &by_cluster, &roster));
}

/* Else whoever runs the nodes could write as a user who begins behind what they show. */
static void what_stands_before_a_beginning_has_to_be_believed_too(void **state)
{
    (void)state;
    struct roster roster;
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    struct slice bytes =
        grown(slice_of(NULL, 0), ROSTER_BEGIN, &stranger, "ghost", &stranger, NULL);
    bytes = grown(bytes, ROSTER_BEGIN, &phone, "phone", &phone, &ada);
    bytes = grown(bytes, ROSTER_BEGIN, &laptop, "laptop", &laptop, &ada);
    assert_null(judge(bytes, &by_cluster, &roster));
    assert_true(roster_had(NAME("ada"), &roster, &by_cluster, slice_of(laptop.public, 32)));
    assert_true(roster_had(NAME("ada"), &roster, &by_cluster, slice_of(phone.public, 32)));
    assert_false(roster_had(NAME("ada"), &roster, &by_cluster, slice_of(stranger.public, 32)));
}

/* It was made for one key, and serves no other. */
static void a_voucher_cannot_be_taken_over(void **state)
{
    (void)state;
    struct roster roster;
    struct identity thief = ada;
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    noise_pair_init(&thief.pair, stranger.seed);
    assert_non_null(judge(begun(&thief), &by_cluster, &roster));
}

static void whoever_has_lost_all_begins_anew(void **state)
{
    (void)state;
    struct roster roster;
    struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    struct slice bytes = begun(&ada);
    by_cluster.known_bytes = bytes.size;
    bytes = grown(bytes, ROSTER_BEGIN, &laptop, "laptop", &laptop, &ada);
    assert_null(judge(bytes, &by_cluster, &roster));
    assert_int_equal(roster.device_count, 1);
    assert_non_null(roster_find(&roster, NAME("laptop")));
    const struct roster_judge nobody = {.known_bytes = by_cluster.known_bytes};
    assert_non_null(judge(bytes, &nobody, &roster));
    const struct roster_judge people = {.is_confirmed = true};
    assert_null(judge(bytes, &people, &roster));
}

static struct slice kept(struct slice bytes, uint8_t *out)
{
    memcpy(out, bytes.data, bytes.size);
    return slice_of(out, bytes.size);
}

static const char *follow(struct slice known, struct slice shown)
{
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    return roster_follow(NAME("ada"), known, shown, &by_cluster);
}

/* A stolen laptop writes on as if it had not been removed, and others see that first. */
static void what_a_stolen_device_writes_does_not_outlive_a_new_beginning(void **state)
{
    (void)state;
    static uint8_t of_both[4096], of_fork[4096], of_true[4096], of_new[4096];
    struct slice both =
        kept(grown(begun(&ada), ROSTER_ADD, &laptop, "laptop", &phone, NULL), of_both);
    struct slice fork = kept(grown(both, ROSTER_ADD, &stranger, "ghost", &laptop, NULL), of_fork);
    struct slice true_one =
        kept(grown(both, ROSTER_REMOVE, &laptop, "laptop", &phone, NULL), of_true);
    struct slice anew = kept(grown(true_one, ROSTER_BEGIN, &phone, "phone", &phone, &ada), of_new);
    assert_non_null(follow(fork, true_one));
    assert_null(follow(true_one, anew));
    assert_null(follow(fork, anew));
    assert_non_null(follow(anew, fork));
    assert_non_null(follow(anew, true_one));
    assert_non_null(follow(anew, grown(fork, ROSTER_ADD, &laptop, "tv", &stranger, NULL)));
    assert_non_null(follow(fork, grown(true_one, ROSTER_BEGIN, &laptop, "tv", &laptop, &bob)));
    const struct roster_judge nobody = {.cluster = NULL};
    assert_non_null(roster_follow(NAME("ada"), fork, anew, &nobody));
}

/* A thief who has the identity, too, can begin anew, at the end of all time: until it is revoked,
 * and the user has a new one. */
static void the_newest_identity_has_the_last_word(void **state)
{
    (void)state;
    static uint8_t of_old[4096], of_stolen[4096], of_new[4096];
    const uint8_t seed[CERTIFY_SEED_BYTES] = {9};
    const struct certify_wish wish = {
        .kind = CERTIFICATE_USER, .name = NAME("ada"), .issued_ms = TRUST_ISSUED_MS + 1};
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    struct identity newer;
    struct roster roster;
    assert_true(certify(&cluster, &wish, seed, &newer));
    struct slice old = kept(begun(&ada), of_old);
    assert_null(judge(old, &by_cluster, &roster));
    const struct roster_step last = {.kind = ROSTER_BEGIN,
                                     .at_ms = UINT64_MAX,
                                     .key = slice_of(stranger.public, 32),
                                     .name = NAME("ghost"),
                                     .seed = slice_of(stranger.seed, 32),
                                     .identity = &ada};
    struct slice stolen = slice_of(of_stolen, 0);
    memcpy(of_stolen, old.data, old.size);
    stolen.size = roster_grow(&roster, &last, of_stolen);
    assert_null(follow(old, stolen));
    assert_non_null(follow(stolen, grown(stolen, ROSTER_BEGIN, &phone, "phone", &phone, &ada)));
    assert_non_null(follow(stolen, grown(old, ROSTER_BEGIN, &phone, "phone", &phone, &ada)));
    struct slice anew = kept(grown(old, ROSTER_BEGIN, &phone, "phone", &phone, &newer), of_new);
    assert_null(follow(stolen, anew));
    assert_null(follow(stolen, grown(stolen, ROSTER_BEGIN, &phone, "phone", &phone, &newer)));
    assert_non_null(follow(anew, stolen));
    assert_non_null(follow(anew, grown(anew, ROSTER_BEGIN, &laptop, "tv", &laptop, &ada)));
}

/* Whoever began without a certificate, or with one that others do not take. */
static void the_last_beginning_counts(void **state)
{
    (void)state;
    struct roster roster;
    const struct roster_judge by_cluster = {.cluster = &cluster.cluster};
    struct slice bytes = grown(begun(NULL), ROSTER_BEGIN, &phone, "phone", &phone, &operator_);
    assert_non_null(judge(bytes, &by_cluster, &roster));
    assert_null(judge(bytes, &anybody, &roster));
    bytes = grown(bytes, ROSTER_BEGIN, &phone, "phone", &phone, &ada);
    assert_null(judge(bytes, &by_cluster, &roster));
    bytes = grown(bytes, ROSTER_BEGIN, &stranger, "phone", &stranger, &node);
    assert_non_null(judge(bytes, &by_cluster, &roster));
}

static void there_is_an_end_to_devices(void **state)
{
    (void)state;
    struct roster roster;
    struct slice bytes = begun(NULL);
    for (unsigned i = 1; i <= ROSTER_DEVICES_MAX; i++) {
        struct key key = key_of((uint8_t)(100 + i));
        char name[8];
        snprintf(name, sizeof name, "%u", i);
        assert_null(judge(bytes, &anybody, &roster));
        bytes = grown(bytes, ROSTER_ADD, &key, name, &phone, NULL);
    }
    assert_non_null(judge(bytes, &anybody, &roster));
}

static void both_see_the_same_number_until_a_device_changes(void **state)
{
    (void)state;
    char one[ROSTER_NUMBER_BYTES], other[ROSTER_NUMBER_BYTES], later[ROSTER_NUMBER_BYTES];
    struct roster of_ada, of_bob;
    assert_null(roster_read(NAME("bob"), slice_of(NULL, 0), &anybody, &of_bob));
    struct slice bytes = begun(NULL);
    assert_null(judge(bytes, &anybody, &of_ada));
    roster_number(&of_ada, &of_bob, one);
    roster_number(&of_bob, &of_ada, other);
    assert_string_equal(one, other);
    assert_int_equal(strlen(one), 60 + 11);
    assert_true(roster_digits_equal(one, other));
    bytes = grown(bytes, ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_null(judge(bytes, &anybody, &of_ada));
    roster_number(&of_ada, &of_bob, later);
    assert_false(roster_digits_equal(one, later));
}

static void digits_are_compared_whatever_stands_between_them(void **state)
{
    (void)state;
    assert_true(roster_digits_equal("12345 67890", "1234567890\n"));
    assert_false(roster_digits_equal("12345 67890", "12345"));
    assert_false(roster_digits_equal("12345", "12345 6"));
    assert_false(roster_digits_equal("12345", ""));
}

/* Devices of other versions read the same rosters, and people compare digits across versions. */
static void signatures_and_digits_stay_as_they_are(void **state)
{
    (void)state;
    struct roster roster;
    char digits[ROSTER_DIGITS_BYTES];
    assert_null(
        judge(grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL), &anybody, &roster));
    roster_digits_make(roster.hash, digits);
    assert_string_equal(digits, "84974 82658 98869 43745 52548 84809");
    roster_device_digits(NAME("ada"), NAME("phone"), slice_of(phone.public, 32), digits);
    assert_string_equal(digits, "72369 27985 98783 71029 20232 42422");
    assert_false(roster_digits_equal("10", "1"));
    assert_false(roster_digits_equal("19", "1"));
}

static void an_act_that_is_cut_or_of_a_later_kind_is_none(void **state)
{
    (void)state;
    struct roster_act act;
    const size_t first = begun(NULL).size;
    const struct slice bytes = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    struct slice rest = slice_of(room + first, bytes.size - first - 1);
    assert_false(roster_next_act(&rest, &act));
    for (room[first] = 0; room[first] <= ROSTER_REMOVE + 1; room[first] += ROSTER_REMOVE + 1) {
        rest = slice_of(room + first, bytes.size - first);
        assert_false(roster_next_act(&rest, &act));
    }
}

static void a_roster_as_long_as_the_known_one_is_not_called_older(void **state)
{
    (void)state;
    uint8_t known[ROSTER_ACT_MAX_BYTES];
    const size_t size = begun(NULL).size;
    memcpy(known, room, size);
    const struct slice other =
        grown(slice_of(NULL, 0), ROSTER_BEGIN, &stranger, "phone", &stranger, NULL);
    assert_string_equal(roster_follow(NAME("ada"), slice_of(known, size), other, &anybody),
                        "it conflicts with a list seen before");
}

static void the_first_act_behind_what_is_known_is_checked(void **state)
{
    (void)state;
    const size_t known = begun(NULL).size;
    const struct slice bytes = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    room[bytes.size - 1] ^= 1;
    assert_string_equal(roster_follow(NAME("ada"), slice_of(room, known), bytes, &anybody),
                        "it was altered");
}

static void a_vouched_beginning_follows_a_roster_that_was_known_without_a_voucher(void **state)
{
    (void)state;
    uint8_t known[ROSTER_ACT_MAX_BYTES];
    const size_t size = begun(NULL).size;
    memcpy(known, room, size);
    assert_null(roster_follow(NAME("ada"), slice_of(known, size), begun(&ada),
                              &(struct roster_judge){.cluster = &ada.cluster}));
}

static void a_certificate_of_another_cluster_vouches_for_nobody(void **state)
{
    (void)state;
    const struct identity elsewhere = trust_cluster(2), keyless = {.has_key = false};
    const struct identity other = trust_somebody(&elsewhere, CERTIFICATE_USER, "ada", 0);
    assert_string_equal(follow(slice_of(NULL, 0), begun(&other)),
                        "its first device has a certificate that is not valid for the user");
    assert_string_equal(follow(slice_of(NULL, 0), begun(&keyless)),
                        "its first device has no certificate for the user");
}

/* It is longer than the known one, begins later, and is checked from its first byte. */
static void what_does_not_go_on_from_the_known_roster_is_checked_whole(void **state)
{
    (void)state;
    static uint8_t of_known[4096];
    const struct slice known =
        kept(grown(begun(&ada), ROSTER_ADD, &laptop, "laptop", &phone, NULL), of_known);
    struct slice shown = grown(begun(&ada), ROSTER_ADD, &stranger, "ghost", &phone, NULL);
    room[shown.size - 1] ^= 1;
    shown = grown(shown, ROSTER_BEGIN, &phone, "phone", &phone, &ada);
    assert_string_equal(follow(known, shown), "it conflicts with a list seen before");
    assert_false(roster_goes_on(known, slice_of(of_known, known.size - 1)));
    kept(known, room);
    room[known.size - 1] ^= 1;
    assert_false(roster_goes_on(known, slice_of(room, known.size + 1)));
}

/* However new its certificate is. */
static void an_operators_word_does_not_outweigh_the_users(void **state)
{
    (void)state;
    struct roster roster;
    const struct roster_judge taking = {.cluster = &cluster.cluster, .takes = CERTIFICATE_OPERATOR};
    assert_string_equal(
        judge(grown(begun(&ada), ROSTER_BEGIN, &laptop, "laptop", &laptop, &operator_), &taking,
              &roster),
        "a device reset the list with an older identity than the previous one");
    struct slice bytes = grown(begun(&operator_), ROSTER_BEGIN, &laptop, "laptop", &laptop, &ada);
    bytes = grown(bytes, ROSTER_BEGIN, &stranger, "tablet", &stranger, &ada);
    assert_null(judge(bytes, &taking, &roster));
    assert_true(roster_had(NAME("ada"), &roster, &taking, slice_of(phone.public, 32)));
    assert_false(roster_had(NAME("ada"), &roster,
                            &(struct roster_judge){.cluster = &cluster.cluster},
                            slice_of(phone.public, 32)));
}

static void a_device_has_a_name_that_may_be_one_and_a_key_has_one_name(void **state)
{
    (void)state;
    struct roster roster;
    assert_string_equal(
        judge(grown(begun(NULL), ROSTER_ADD, &laptop, "", &phone, NULL), &anybody, &roster),
        "it is truncated, or from a newer version");
    struct slice bytes = grown(begun(NULL), ROSTER_ADD, &laptop, "laptop", &phone, NULL);
    assert_null(
        judge(grown(bytes, ROSTER_ADD, &phone, "renamed", &laptop, NULL), &anybody, &roster));
    assert_true(roster.device_count == 2 && roster_find(&roster, NAME("phone")) == NULL);
    assert_true(roster_digits_equal("1/2:3x", "123"));
}

static void a_voucher_is_no_longer_than_what_can_be_signed(void **state)
{
    (void)state;
    static const uint8_t zeros[CREDENTIALS_MAX_BYTES + XEDDSA_BYTES + 1];
    for (size_t size = sizeof(zeros) - 1; size <= sizeof(zeros); size++) {
        struct writer writer = writer_of(room, sizeof(room));
        struct roster roster;
        writer_u8(&writer, ROSTER_BEGIN);
        writer_bytes(&writer, slice_of(zeros, 8 + ROSTER_KEY_BYTES));
        writer_sized(&writer, slice_of(memset((char[NAME_MAX_BYTES]){0}, 'n', NAME_MAX_BYTES),
                                       NAME_MAX_BYTES));
        writer_sized(&writer, slice_of(zeros, size));
        writer_bytes(&writer, slice_of(zeros, crypto_sign_BYTES));
        assert_non_null(strstr(judge(writer_done(&writer), &anybody, &roster),
                               size < sizeof(zeros) ? "altered" : "truncated"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(devices_let_each_other_in_and_out),
        cmocka_unit_test(a_device_of_the_same_name_takes_its_place),
        cmocka_unit_test(who_is_not_in_changes_nothing),
        cmocka_unit_test(who_is_removed_is_named),
        cmocka_unit_test(no_bit_can_be_changed),
        cmocka_unit_test(the_first_device_needs_the_users_certificate),
        cmocka_unit_test(what_stands_before_a_beginning_has_to_be_believed_too),
        cmocka_unit_test(a_voucher_cannot_be_taken_over),
        cmocka_unit_test(whoever_has_lost_all_begins_anew),
        cmocka_unit_test(what_a_stolen_device_writes_does_not_outlive_a_new_beginning),
        cmocka_unit_test(the_newest_identity_has_the_last_word),
        cmocka_unit_test(the_last_beginning_counts),
        cmocka_unit_test(there_is_an_end_to_devices),
        cmocka_unit_test(both_see_the_same_number_until_a_device_changes),
        cmocka_unit_test(digits_are_compared_whatever_stands_between_them),
        cmocka_unit_test(signatures_and_digits_stay_as_they_are),
        cmocka_unit_test(an_act_that_is_cut_or_of_a_later_kind_is_none),
        cmocka_unit_test(a_roster_as_long_as_the_known_one_is_not_called_older),
        cmocka_unit_test(the_first_act_behind_what_is_known_is_checked),
        cmocka_unit_test(a_vouched_beginning_follows_a_roster_that_was_known_without_a_voucher),
        cmocka_unit_test(a_certificate_of_another_cluster_vouches_for_nobody),
        cmocka_unit_test(what_does_not_go_on_from_the_known_roster_is_checked_whole),
        cmocka_unit_test(an_operators_word_does_not_outweigh_the_users),
        cmocka_unit_test(a_device_has_a_name_that_may_be_one_and_a_key_has_one_name),
        cmocka_unit_test(a_voucher_is_no_longer_than_what_can_be_signed),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
