/*
 * Commits, welcomes and group infos that are too long for a register or a column. In their place
 * stands a reference, which no message of MLS begins like:
 *
 *   [0xff][form u8 = 1][bytes u32][BLAKE2b-256 of the whole]
 *
 * and they lie in table "mls parts", partition CONVERSATION, column "data" of the rows
 *
 *   [kind u8][epoch u64][the hash][number of the part u8]         numbers highest byte first
 *
 * Parts are on a quorum before their reference is anywhere, and are read from one. So what is
 * missing or has another hash is so for all members: rubbish, like any other.
 */
#include <sodium.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "client/secure/device.h"

#define PART_BYTES ((size_t)COLUMBA_ROW_VALUE_MAX_BYTES)
/* A welcome and a group info of this size share a row with a name. */
#define IN_PLACE_MAX_BYTES (60u * KIB)
#define REFERENCE_MARK 0xffu
#define REFERENCE_FORM 1u
#define HASH_AT 6u
#define HASH_BYTES 32u
#define REFERENCE_BYTES (HASH_AT + HASH_BYTES)
#define PREFIX_BYTES 9u
#define ROW_BYTES (PREFIX_BYTES + HASH_BYTES + 1u)
/* A sweep reaches back so far, for those who ended before they had swept. */
#define SWEPT_EPOCHS 16u

_Static_assert(PARTS_MAX_BYTES / PART_BYTES <= 256, "a part's number is a byte");

size_t parts_size(struct slice value)
{
    if (value.size != REFERENCE_BYTES || value.data[0] != REFERENCE_MARK ||
        value.data[1] != REFERENCE_FORM) {
        return 0;
    }
    size_t size = bytes_get_u32_be(value.data + 2);
    return size <= PARTS_MAX_BYTES ? size : 0;
}

static size_t part_count(size_t size)
{
    return (size + PART_BYTES - 1) / PART_BYTES;
}

static struct slice part_of(struct slice whole, size_t index)
{
    size_t rest = whole.size - index * PART_BYTES;
    return slice_of(whole.data + index * PART_BYTES, rest < PART_BYTES ? rest : PART_BYTES);
}

/* With room for the rest of a row's key. NULL: the task has failed. */
static uint8_t *prefix_make(struct device *device, enum parts_kind kind, uint64_t epoch)
{
    uint8_t *row = task_allocate(device, ROW_BYTES);
    if (row != NULL) {
        row[0] = (uint8_t)kind;
        bytes_put_u64_be(row + 1, epoch);
    }
    return row;
}

static const uint8_t *row_make(struct device *device, size_t index)
{
    const struct parts *parts = &device->parts;
    uint8_t *row = prefix_make(device, parts->kind, parts->epoch);
    if (row != NULL) {
        memcpy(row + PREFIX_BYTES, parts->reference.data + HASH_AT, HASH_BYTES);
        row[ROW_BYTES - 1] = (uint8_t)index;
    }
    return row;
}

/* ---- writing ---- */

static struct ask part_put(struct device *device, size_t index)
{
    struct slice part = part_of(device->parts.whole, index);
    struct columba_row_column *column = task_allocate(device, sizeof(*column));
    if (column == NULL) {
        return (struct ask){.type = ASK_NOTHING};
    }
    *column = (struct columba_row_column){
        .name = "data",
        .value = part.size > 0 ? part.data : NULL,
        .value_bytes = part.size,
        .lifetime_s = device->parts.kind == PARTS_WELCOME ? WELCOME_LIFETIME_S : 0};
    return (struct ask){.type = ASK_PUT,
                        .consistency = COLUMBA_CONSISTENCY_QUORUM,
                        .of.write = {.table = "mls parts",
                                     .partition = device->conversation.bytes,
                                     .partition_bytes = ID_BYTES,
                                     .row = row_make(device, index),
                                     .row_bytes = ROW_BYTES,
                                     .columns = column,
                                     .column_count = 1}};
}

static void all_put(struct device *device)
{
    device->parts.done(device, device->parts.reference);
}

void parts_write(struct device *device, enum parts_kind kind, uint64_t epoch, struct slice whole,
                 bytes_step written)
{
    if (whole.size <= IN_PLACE_MAX_BYTES) {
        written(device, whole);
        return;
    }
    if (whole.size > PARTS_MAX_BYTES) {
        task_fail(device, ERR_TOO_LARGE,
                  "the keys of the conversation's devices need %zu bytes, and the limit is %zu: "
                  "remove some members",
                  whole.size, (size_t)PARTS_MAX_BYTES);
        return;
    }
    uint8_t *reference = task_allocate(device, REFERENCE_BYTES);
    if (reference == NULL) {
        return;
    }
    reference[0] = REFERENCE_MARK;
    reference[1] = REFERENCE_FORM;
    bytes_put_u32_be(reference + 2, (uint32_t)whole.size);
    crypto_generichash(reference + HASH_AT, HASH_BYTES, whole.data, whole.size, NULL, 0);
    device->parts = (struct parts){.kind = kind,
                                   .epoch = epoch,
                                   .reference = slice_of(reference, REFERENCE_BYTES),
                                   .whole = whole,
                                   .done = written};
    device_ask_each(device, part_count(whole.size), part_put, NULL, all_put);
}

/* ---- reading ---- */

static struct ask part_get(struct device *device, size_t index)
{
    return (struct ask){.type = ASK_GET,
                        .consistency = COLUMBA_CONSISTENCY_QUORUM,
                        .of.read = {.table = "mls parts",
                                    .partition = device->conversation.bytes,
                                    .partition_bytes = ID_BYTES,
                                    .row = row_make(device, index),
                                    .row_bytes = ROW_BYTES}};
}

static void part_told(struct device *device, size_t index, const struct answer *answer)
{
    struct slice part = column_of(first_row(answer), "data");
    if (part.size == part_of(device->parts.whole, index).size) {
        memcpy(device->gathered + index * PART_BYTES, part.data, part.size);
    } else {
        device->parts.whole.size = 0;
        device_ask_no_more(device);
    }
}

static void all_told(struct device *device)
{
    const struct parts *parts = &device->parts;
    uint8_t hash[HASH_BYTES];
    crypto_generichash(hash, sizeof(hash), parts->whole.data, parts->whole.size, NULL, 0);
    bool is_right = sodium_memcmp(hash, parts->reference.data + HASH_AT, sizeof(hash)) == 0;
    parts->done(device, is_right ? parts->whole : slice_of(NULL, 0));
}

void parts_read(struct device *device, enum parts_kind kind, uint64_t epoch, struct slice value,
                bytes_step read)
{
    size_t size = parts_size(value);
    if (size == 0) {
        read(device, value);
        return;
    }
    free(device->gathered);
    device->gathered = malloc(size);
    if (device->gathered == NULL) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    device->parts = (struct parts){
        .kind = kind, .epoch = epoch, .whole = slice_of(device->gathered, size), .done = read};
    device->parts.reference = task_copy(device, value);
    if (!device->is_over) {
        device_ask_each(device, part_count(size), part_get, part_told, all_told);
    }
}

/* ---- sweeping ---- */

void parts_sweep(struct device *device, uint64_t epoch, answer_step swept)
{
    uint8_t *from =
        prefix_make(device, PARTS_INFO, epoch > SWEPT_EPOCHS ? epoch - SWEPT_EPOCHS : 0);
    uint8_t *to = from == NULL ? NULL : prefix_make(device, PARTS_INFO, epoch);
    if (to != NULL) {
        device_ask(device,
                   &(struct ask){.type = ASK_CLEAR,
                                 .may_fail = true,
                                 .of.range = {.table = "mls parts",
                                              .partition = device->conversation.bytes,
                                              .partition_bytes = ID_BYTES,
                                              .from = from,
                                              .from_bytes = PREFIX_BYTES,
                                              .to = to,
                                              .to_bytes = PREFIX_BYTES}},
                   swept);
    }
}
