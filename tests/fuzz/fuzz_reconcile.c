/*
 * Bytes as what another replica says: each answer begins with a byte. Odd: [size, two
 * bytes][summary] follows. Even: it is the truth, but for up to three bytes: [place, two
 * bytes][changed by]. Whatever it says, the comparison with a thousand rows ends, and names keys of
 * the range only.
 */
#include "tests/unit/support/key_set.h"

#define ROWS 1000u

static struct reconcile reconcile;

/* Each fourth row is one that the other has not got, or has otherwise. */
static struct key_set rows_make(bool are_ours)
{
    struct key_set set = {.limit = 300};
    for (uint32_t i = 0; i < ROWS; i++) {
        if (i % 8 != (are_ours ? 0 : 1)) {
            set_add(&set, i * UINT64_C(0x0010000000000000) / 4, i % 8 == 4 ? are_ours : i);
        }
    }
    return set;
}

static struct slice answer_next(struct reader *reader, const struct key_set *theirs,
                                const struct reconcile_question *question, uint8_t *buffer)
{
    uint8_t kind = reader_u8(reader);
    if (kind % 2 == 1) {
        size_t size = reader_u16(reader);
        size_t left = reader_left(reader);
        return reader_bytes(reader, size < left ? size : left);
    }
    struct slice truth = set_summary(theirs, question, buffer);
    for (unsigned i = 0; i < kind / 2 % 4u; i++) {
        size_t place = reader_u16(reader) % truth.size;
        buffer[place] ^= reader_u8(reader);
    }
    return truth;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct key_set ours;
    static struct key_set theirs;
    static const uint8_t begin[8];
    static const uint8_t end[8] = {0xff};
    uint8_t buffer[SUMMARY_MAX_BYTES];
    struct reader reader = reader_of(slice_of(data, size));
    struct reconcile_question question;
    if (ours.count == 0) {
        ours = rows_make(true);
        theirs = rows_make(false);
    }
    reconcile_begin(&reconcile, slice_of(begin, sizeof begin), slice_of(end, sizeof end));
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK && reconcile_next(&reconcile, &question)) {
        error = reconcile_answer(&reconcile, question.is_for_them
                                                 ? answer_next(&reader, &theirs, &question, buffer)
                                                 : set_summary(&ours, &question, buffer));
        for (uint32_t i = 0; i < reconcile.found_count; i++) {
            struct slice key = key_slice(&reconcile.found[i]);
            COLUMBA_ASSERT(slice_compare(key, slice_of(begin, sizeof begin)) >= 0 &&
                           slice_compare(key, slice_of(end, sizeof end)) < 0);
        }
    }
    return 0;
}
