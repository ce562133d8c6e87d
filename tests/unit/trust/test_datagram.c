/* Packets between nodes: each counts once, and only from one who has the key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>
#include <sodium.h>

#include "trust/datagram.h"

#define START_MS 1000000u
#define SEALED_BYTES (5u + DATAGRAM_OVERHEAD_BYTES)

static const uint8_t key[NOISE_KEY_BYTES] = {1};
static const uint8_t random_bytes[DATAGRAM_RANDOM_BYTES] = {2};
static struct datagrams sender, receiver;

static void start(struct datagrams *node, uint8_t host, uint64_t unix_ms)
{
    const struct id id = {{host}};
    datagrams_init(node, key, &id, unix_ms, random_bytes);
}

static int setup(void **state)
{
    (void)state;
    start(&sender, 1, START_MS);
    start(&receiver, 2, START_MS);
    return sodium_init() < 0 ? -1 : 0;
}

static void seal(uint8_t *out)
{
    datagram_seal(&sender, slice_of_text("hello"), out);
}

static bool open_at(uint64_t now_ms, const uint8_t *sealed)
{
    uint8_t packet[5];
    bool is_taken = datagram_open(&receiver, now_ms, slice_of(sealed, SEALED_BYTES), packet);
    assert_true(!is_taken || memcmp(packet, "hello", 5) == 0);
    return is_taken;
}

/* A nonce that counts for two packets gives both away. */
static void two_starts_in_one_millisecond_share_no_nonce(void **state)
{
    (void)state;
    static const uint8_t others[DATAGRAM_RANDOM_BYTES] = {3};
    const struct id id = {{1}};
    uint8_t first[SEALED_BYTES], second[SEALED_BYTES];
    seal(first);
    datagrams_init(&sender, key, &id, START_MS, others);
    seal(second);
    assert_memory_not_equal(first, second, SEALED_BYTES);
}

static void a_packet_counts_once(void **state)
{
    (void)state;
    uint8_t sealed[100][SEALED_BYTES];
    for (unsigned i = 0; i < 100; i++) {
        seal(sealed[i]);
    }
    assert_true(open_at(0, sealed[50]));
    assert_false(open_at(0, sealed[50]));
    assert_true(open_at(0, sealed[40])); /* overtaken */
    assert_false(open_at(0, sealed[40]));
    assert_true(open_at(0, sealed[99]));
    assert_false(open_at(0, sealed[99 - DATAGRAM_WINDOW])); /* too late to be told from a replay */
    assert_true(open_at(0, sealed[99 - DATAGRAM_WINDOW + 1]));
}

static void what_is_altered_is_not_taken(void **state)
{
    (void)state;
    uint8_t sealed[SEALED_BYTES], packet[SEALED_BYTES];
    seal(sealed);
    for (unsigned i = 0; i < sizeof sealed; i++) {
        sealed[i] ^= 1;
        assert_false(open_at(0, sealed));
        sealed[i] ^= 1;
        assert_false(datagram_open(&receiver, 0, slice_of(sealed, i), packet));
    }
    assert_true(open_at(0, sealed));
    static const uint8_t no_key[NOISE_KEY_BYTES];
    datagrams_rekey(&sender, no_key, no_key);
    seal(sealed);
    assert_false(open_at(0, sealed));
}

static void of_an_earlier_start_nothing_is_taken(void **state)
{
    (void)state;
    uint8_t old[SEALED_BYTES], fresh[SEALED_BYTES];
    seal(old);
    seal(old); /* with a counter that the later start has not had */
    start(&sender, 1, START_MS + 1);
    seal(fresh);
    assert_true(open_at(0, fresh));
    assert_false(open_at(DATAGRAM_FORGET_MS - 1, old));
}

/* A node whose clock was set back is heard again by and by. */
static void a_silent_start_is_forgotten(void **state)
{
    (void)state;
    uint8_t sealed[SEALED_BYTES];
    seal(sealed);
    assert_true(open_at(0, sealed));
    start(&sender, 1, START_MS - 5000);
    seal(sealed);
    assert_false(open_at(DATAGRAM_FORGET_MS - 1, sealed));
    seal(sealed);
    assert_true(open_at(DATAGRAM_FORGET_MS, sealed));
}

static void senders_do_not_mix(void **state)
{
    (void)state;
    uint8_t sealed[SEALED_BYTES];
    for (unsigned i = 0; i <= 4; i++) { /* the first four bytes of a host id name it */
        struct id host = {{0}};
        host.bytes[4 - i] = 1;
        datagrams_init(&sender, key, &host, START_MS - i, random_bytes);
        seal(sealed);
        assert_true(open_at(0, sealed));
        seal(sealed);
        assert_true(open_at(0, sealed) && !open_at(0, sealed));
    }
}

/* One is told of the new key before the other. */
static void both_keys_are_taken_while_it_is_changed(void **state)
{
    (void)state;
    static const uint8_t next[NOISE_KEY_BYTES] = {7};
    uint8_t old[3][SEALED_BYTES], new[SEALED_BYTES];
    for (unsigned i = 0; i < 3; i++) {
        seal(old[i]);
    }
    datagrams_rekey(&sender, next, key);
    seal(new);
    assert_true(open_at(0, old[0]));
    assert_false(open_at(0, new));
    datagrams_rekey(&receiver, key, next);
    assert_false(open_at(0, old[0]));
    assert_true(open_at(0, new));
    assert_false(open_at(0, new));
    assert_true(open_at(0, old[1]));
    datagrams_rekey(&receiver, next, next);
    assert_false(open_at(0, old[2]));
}

static void a_start_is_silent_from_its_last_packet_on(void **state)
{
    (void)state;
    uint8_t old[SEALED_BYTES], fresh[SEALED_BYTES];
    seal(old);
    start(&sender, 1, START_MS + 1);
    seal(fresh);
    assert_true(open_at(10 * DATAGRAM_FORGET_MS, fresh));
    assert_false(open_at(11 * DATAGRAM_FORGET_MS - 1, old));
    assert_memory_equal(fresh + 4, "\0\0\0\x0f\x42\x41", 6);
}

static void the_window_moves_whole(void **state)
{
    (void)state;
    uint8_t sealed[DATAGRAM_WINDOW + 2][SEALED_BYTES];
    for (unsigned i = 0; i < DATAGRAM_WINDOW + 2; i++) {
        seal(sealed[i]);
    }
    assert_true(open_at(0, sealed[0]) && open_at(0, sealed[1]) &&
                open_at(0, sealed[DATAGRAM_WINDOW + 1]));
    assert_true(open_at(0, sealed[DATAGRAM_WINDOW]));
    assert_false(open_at(0, sealed[1]));
}

static void an_empty_packet_is_one(void **state)
{
    (void)state;
    uint8_t sealed[DATAGRAM_OVERHEAD_BYTES], packet[1];
    datagram_seal(&sender, slice_of_text(""), sealed);
    assert_true(datagram_open(&receiver, 0, slice_of(sealed, sizeof sealed), packet));
}

static void one_sender_too_many_takes_the_place_of_who_is_silent_longest(void **state)
{
    (void)state;
    static uint8_t sealed[NODES_MAX + 1][SEALED_BYTES];
    for (unsigned i = 0; i <= NODES_MAX; i++) {
        const struct id host = {{1, (uint8_t)(i >> 8), (uint8_t)i}};
        datagrams_init(&sender, key, &host, START_MS, random_bytes);
        seal(sealed[i]);
        assert_true(open_at(i == 5 ? 1 : 2, sealed[i]));
    }
    assert_false(open_at(3, sealed[0]) || open_at(3, sealed[NODES_MAX]));
    assert_true(open_at(3, sealed[5]));
}

static void no_packet_counts_twice_in_whatever_order_and_start(void **state)
{
    (void)state;
    static const unsigned order[] = {0, 70, 72, 68, 69, 75, 71, 130, 74, 131};
    uint8_t sealed[132][SEALED_BYTES];
    for (uint8_t life = 0; life < 2; life++) {
        const uint8_t random[DATAGRAM_RANDOM_BYTES] = {[DATAGRAM_RANDOM_BYTES - 1] = life};
        datagrams_init(&sender, key, &(struct id){{1}}, START_MS, random);
        for (unsigned i = 0; i < 132; i++) {
            seal(sealed[i]);
        }
        for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
            assert_true(open_at(0, sealed[order[i]]));
            for (size_t before = 0; before <= i; before++) {
                assert_false(open_at(0, sealed[order[before]]));
            }
        }
    }
}

/* Nodes of different versions have to hear each other. */
static void a_packet_has_the_form_described(void **state)
{
    (void)state;
    const uint8_t whole[NOISE_KEY_BYTES] = {1, [31] = 2};
    uint8_t sealed[SEALED_BYTES],
        expected[SEALED_BYTES] = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, [23] = 1};
    datagrams_init(&sender, whole, &(struct id){{1, 2, 3, 4, 99}}, 0x05060708090a, expected + 10);
    crypto_aead_xchacha20poly1305_ietf_encrypt(expected + 24, NULL, (const uint8_t *)"hello", 5,
                                               NULL, 0, NULL, expected, whole);
    seal(sealed);
    assert_memory_equal(sealed, expected, sizeof sealed);
    datagrams_rekey(&receiver, key, whole);
    assert_true(open_at(0, sealed));
    memset(sender.nonce + 20, 0xff, 4);
    seal(sealed);
    seal(sealed);
    assert_memory_equal(sealed + 16, "\0\0\0\1\0\0\0\1", 8);
    assert_true(open_at(0, sealed));
    assert_false(open_at(0, expected));
}

static void a_recording_counts_after_no_silence_and_breaks_none(void **state)
{
    (void)state;
    uint8_t sealed[SEALED_BYTES];
    seal(sealed);
    assert_true(open_at(0, sealed));
    assert_false(open_at(DATAGRAM_FORGET_MS, sealed));
    start(&sender, 1, START_MS - 1);
    seal(sealed);
    assert_true(open_at(DATAGRAM_FORGET_MS, sealed));
    assert_false(open_at(DATAGRAM_FORGET_MS, sealed));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(two_starts_in_one_millisecond_share_no_nonce, setup),
        cmocka_unit_test_setup(a_packet_counts_once, setup),
        cmocka_unit_test_setup(what_is_altered_is_not_taken, setup),
        cmocka_unit_test_setup(of_an_earlier_start_nothing_is_taken, setup),
        cmocka_unit_test_setup(a_silent_start_is_forgotten, setup),
        cmocka_unit_test_setup(senders_do_not_mix, setup),
        cmocka_unit_test_setup(both_keys_are_taken_while_it_is_changed, setup),
        cmocka_unit_test_setup(a_start_is_silent_from_its_last_packet_on, setup),
        cmocka_unit_test_setup(the_window_moves_whole, setup),
        cmocka_unit_test_setup(an_empty_packet_is_one, setup),
        cmocka_unit_test_setup(one_sender_too_many_takes_the_place_of_who_is_silent_longest, setup),
        cmocka_unit_test_setup(no_packet_counts_twice_in_whatever_order_and_start, setup),
        cmocka_unit_test_setup(a_packet_has_the_form_described, setup),
        cmocka_unit_test_setup(a_recording_counts_after_no_silence_and_breaks_none, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
