/* The header of an encrypted file, and the stream behind it. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "node/store/files/file_cipher.h"
#include "node/store/files/log_frames.h"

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
    struct file_header header = {.kind = FILE_ENCRYPTED};
    memcpy(header.key_id, "key---id", sizeof(header.key_id));
    memcpy(header.nonce, "a nonce of 24 characters", sizeof(header.nonce));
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

static void a_file_has_what_is_behind_its_header_and_less_than_nothing_never(void **state)
{
    (void)state;
    const struct file_header plain = {.kind = FILE_PLAIN}, torn = {.kind = FILE_EMPTY};
    const struct file_cipher cipher = begun();
    assert_int_equal(file_content_bytes(&plain, 5000), 5000);
    assert_int_equal(file_content_bytes(&cipher.header, 4097), 1);
    assert_int_equal(file_content_bytes(&torn, 512), 0);
    file[7] ^= 1; /* the last of the magic, in a file too short for a checksum */
    assert_int_equal(kind_at(7), FILE_EMPTY);
    assert_int_equal(kind_at(8), FILE_PLAIN);
}

/* Block numbers of 32 bits would use a stream again behind 256 GiB, offsets behind 4 GiB. */
static void the_stream_goes_on_however_long_a_file_is(void **state)
{
    (void)state;
    static const uint8_t zeros[100];
    uint8_t expected[sizeof zeros], bytes[sizeof zeros - 1];
    struct file_cipher cipher = begun();
    const uint64_t block = UINT64_C(1) << 33;
    crypto_stream_xchacha20_xor_ic(expected, zeros, sizeof zeros, cipher.header.nonce, block,
                                   keys.of[0].secret);
    assert_true(file_cipher_encrypt(&cipher, 64 * block + 1, slice_of(zeros, sizeof bytes), bytes));
    assert_memory_equal(bytes, expected + 1, sizeof bytes);
    assert_false(file_cipher_encrypt(&cipher, 64 * block, slice_of(zeros, 1), bytes));
}

static void every_bit_of_a_nonce_is_drawn(void **state)
{
    (void)state;
    const struct file_cipher first = begun();
    uint8_t varied[FILE_NONCE_BYTES] = {0};
    for (unsigned round = 0; round < 64; round++) {
        const struct file_cipher next = begun();
        for (size_t i = 0; i < sizeof varied; i++) {
            varied[i] |= first.header.nonce[i] ^ next.header.nonce[i];
        }
    }
    for (size_t i = 0; i < sizeof varied; i++) {
        assert_int_equal(varied[i], 0xff);
    }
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

static void a_header_is_padded_with_zeros_whatever_was_in_its_place(void **state)
{
    (void)state;
    memset(file, 0xff, sizeof file);
    begun();
    assert_false(file_header_decode(slice_of(file, sizeof file)).has_bad_padding);
    file[GOLDEN_BYTES] = 1;
    assert_true(file_header_decode(slice_of(file, sizeof file)).has_bad_padding);
}

static void a_file_that_cannot_be_read_says_why(void **state)
{
    (void)state;
    struct file_cipher cipher;
    char said[FILE_CIPHER_TEXT_BYTES] = "";
    assert_int_equal(file_cipher_open(&cipher, &keys, "/", said), ERR_IO);
    assert_string_equal(said, "cannot read /: Is a directory");
}

/* Returns where it ends. */
static size_t record_put(uint8_t *block, size_t at, size_t bytes, uint8_t type)
{
    memcpy(block + at, (uint8_t[]){1, 1, 1, 1, (uint8_t)bytes, (uint8_t)(bytes >> 8), type},
           LOG_HEAD_BYTES);
    return at + LOG_HEAD_BYTES + bytes;
}

static void records_fill_a_block_but_for_less_than_a_head(void **state)
{
    (void)state;
    static uint8_t block[LOG_BLOCK_BYTES];
    const size_t end = record_put(block, record_put(block, 0, 5, 1), 0, 4);
    assert_true(log_block_is_framed(slice_of(block, end)));
    assert_false(log_block_is_framed(slice_of(block, end - 1)));
    assert_false(log_block_is_framed(slice_of(block, end + 1)));
    for (size_t zeros = LOG_HEAD_BYTES - 1; zeros <= LOG_HEAD_BYTES; zeros++) {
        record_put(block, 0, sizeof block - LOG_HEAD_BYTES - zeros, 1);
        assert_int_equal(log_block_is_framed(slice_of(block, sizeof block)),
                         zeros < LOG_HEAD_BYTES);
    }
}

static void only_a_whole_head_of_a_type_that_is_not_written_here_is_disarmed(void **state)
{
    (void)state;
    uint8_t block[LOG_HEAD_BYTES];
    for (uint8_t type = 0; type <= 5; type++) {
        for (size_t size = LOG_HEAD_BYTES - 1; size <= LOG_HEAD_BYTES; size++) {
            record_put(block, 0, 0, type);
            log_block_disarm(block, size);
            assert_int_equal(block[LOG_HEAD_BYTES - 1] != type,
                             type == 5 && size == LOG_HEAD_BYTES);
        }
    }
}

static void zeros_behind_a_logs_last_record_stay_if_they_could_be_a_head(void **state)
{
    (void)state;
    enum { END = 20 };
    static const uint8_t zeros[END + LOG_HEAD_BYTES];
    const struct file_cipher cipher = {.key = &keys.of[0]};
    struct file_cipher writing = cipher;
    uint8_t stored[sizeof zeros] = {0}, read[sizeof zeros];
    record_put(stored, 0, END - LOG_HEAD_BYTES, 1);
    assert_true(file_cipher_encrypt(&writing, 0, slice_of(stored, END), stored));
    file_cipher_decrypt_log(&cipher, 0, slice_of(stored, sizeof stored), read);
    assert_memory_equal(read + END, zeros, LOG_HEAD_BYTES);
    file_cipher_decrypt_log(&cipher, 0, slice_of(stored, sizeof stored - 1), read);
    assert_memory_not_equal(read + END, zeros, LOG_HEAD_BYTES - 1);
    file_cipher_decrypt_log(&cipher, 0, slice_of(zeros, sizeof zeros), read);
    assert_memory_equal(read, zeros, sizeof zeros);
    file_cipher_decrypt_log(&cipher, 1, slice_of(zeros, sizeof zeros), read); /* not at a head */
    assert_memory_not_equal(read, zeros, sizeof zeros);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_header_has_its_golden_bytes),
        cmocka_unit_test(rot_in_a_header_is_neither_another_key_nor_a_plain_file),
        cmocka_unit_test(a_torn_header_is_an_empty_file),
        cmocka_unit_test(pieces_of_any_size_make_the_one_stream_of_xchacha20),
        cmocka_unit_test(no_stream_is_used_twice),
        cmocka_unit_test(a_file_has_what_is_behind_its_header_and_less_than_nothing_never),
        cmocka_unit_test(the_stream_goes_on_however_long_a_file_is),
        cmocka_unit_test(every_bit_of_a_nonce_is_drawn),
        cmocka_unit_test(zeros_behind_a_log_stay_but_not_those_that_end_its_last_record),
        cmocka_unit_test(a_header_is_padded_with_zeros_whatever_was_in_its_place),
        cmocka_unit_test(a_file_that_cannot_be_read_says_why),
        cmocka_unit_test(records_fill_a_block_but_for_less_than_a_head),
        cmocka_unit_test(only_a_whole_head_of_a_type_that_is_not_written_here_is_disarmed),
        cmocka_unit_test(zeros_behind_a_logs_last_record_stay_if_they_could_be_a_head),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
