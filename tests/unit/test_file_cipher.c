/* The header of an encrypted file, and the stream behind it. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/store/file_cipher.h"

static const char golden[] = "\x89"
                             "Columba"
                             "\x01"
                             "key---id"
                             "a nonce of 24 characters"
                             "\xaa\x71\xb7\x83\xd5\xf0\xe9\x5d";
#define GOLDEN_BYTES (sizeof golden - 1)

static const struct data_keys keys = {.count = 1, .of = {{.id = {1}, .secret = {2}}}};
static uint8_t file[FILE_HEADER_BYTES + 1];

static enum file_kind kind_at(size_t size)
{
    return file_header_decode(slice_of(file, size)).kind;
}

static struct file_cipher begun(void)
{
    struct file_cipher cipher;
    file_cipher_begin(&cipher, &keys, file);
    return cipher;
}

static void a_header_has_its_golden_bytes(void **state)
{
    (void)state;
    const struct file_header header = {
        .kind = FILE_ENCRYPTED, .key_id = "key---id", .nonce = "a nonce of 24 characters"};
    file_header_encode(&header, file);
    assert_memory_equal(file, golden, GOLDEN_BYTES);
    assert_true(sodium_is_zero(file + GOLDEN_BYTES, FILE_HEADER_BYTES - GOLDEN_BYTES));
    const struct file_header read = file_header_decode(slice_of(file, sizeof file));
    assert_memory_equal(&read, &header, sizeof header);
}

static void rot_in_a_header_is_neither_another_key_nor_a_plain_file(void **state)
{
    (void)state;
    begun();
    for (size_t bit = 0; bit < 8 * GOLDEN_BYTES; bit++) {
        file[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(kind_at(sizeof file), FILE_DAMAGED);
        file[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

static void a_torn_header_is_an_empty_file(void **state)
{
    (void)state;
    begun();
    for (size_t size = 0; size <= FILE_HEADER_BYTES; size++) {
        assert_int_equal(kind_at(size), FILE_EMPTY);
    }
    memset(file + 12, 0, GOLDEN_BYTES);
    assert_int_equal(kind_at(FILE_HEADER_BYTES), FILE_EMPTY);
    memset(file, 0, GOLDEN_BYTES);
    assert_int_equal(kind_at(sizeof file), FILE_PLAIN);
}

static void pieces_of_any_size_make_the_one_stream_of_xchacha20(void **state)
{
    (void)state;
    uint8_t plain[1000], expected[sizeof plain], bytes[sizeof plain];
    randombytes_buf(plain, sizeof plain);
    for (size_t piece = 1; piece <= 200; piece++) {
        struct file_cipher cipher = begun();
        crypto_stream_xchacha20_xor(expected, plain, sizeof plain, cipher.header.nonce,
                                    keys.of[0].secret);
        for (size_t at = 0; at < sizeof plain; at += piece) {
            size_t size = sizeof plain - at < piece ? sizeof plain - at : piece;
            assert_true(file_cipher_encrypt(&cipher, at, slice_of(plain + at, size), bytes + at));
        }
        assert_memory_equal(bytes, expected, sizeof plain);
        file_cipher_decrypt(&cipher, piece, slice_of(bytes + piece, piece), bytes + piece);
        assert_memory_equal(bytes + piece, plain + piece, piece);
    }
}

static void no_stream_is_used_twice(void **state)
{
    (void)state;
    uint8_t bytes[4];
    struct file_cipher one = begun(), other = begun();
    assert_memory_not_equal(one.header.nonce, other.header.nonce, FILE_NONCE_BYTES);
    assert_true(file_cipher_encrypt(&one, 10, slice_of_text("four"), bytes));
    assert_false(file_cipher_encrypt(&one, 13, slice_of_text("more"), bytes));
    assert_true(file_cipher_encrypt(&one, 14, slice_of_text("more"), bytes));
}

static void zeros_behind_a_log_stay_but_not_those_that_end_its_last_record(void **state)
{
    (void)state;
    enum { RECORD_BYTES = 7 + 5 };
    struct file_cipher cipher = begun();
    uint8_t plain[100] = {9, 9, 9, 9, 5, 0, 1}, stream[RECORD_BYTES], stored[sizeof plain] = {0};
    crypto_stream_xchacha20(stream, sizeof stream, cipher.header.nonce, keys.of[0].secret);
    memcpy(plain + RECORD_BYTES - 2, stream + RECORD_BYTES - 2, 2); /* these are stored as zeros */
    assert_true(file_cipher_encrypt(&cipher, 0, slice_of(plain, RECORD_BYTES), stored));
    file_cipher_decrypt_log(&cipher, 0, slice_of(stored, sizeof stored), stored);
    assert_memory_equal(stored, plain, sizeof plain);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_header_has_its_golden_bytes),
        cmocka_unit_test(rot_in_a_header_is_neither_another_key_nor_a_plain_file),
        cmocka_unit_test(a_torn_header_is_an_empty_file),
        cmocka_unit_test(pieces_of_any_size_make_the_one_stream_of_xchacha20),
        cmocka_unit_test(no_stream_is_used_twice),
        cmocka_unit_test(zeros_behind_a_log_stay_but_not_those_that_end_its_last_record),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
