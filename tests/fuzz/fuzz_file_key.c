/* The header of a sealed file, and a block of it, as whoever has had the disk may leave them. */
#include <sodium.h>

#include "base/assert.h"
#include "client/database/file_key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t bytes[32] = {1};
    static const struct file_key some = {.bytes = {2}};
    uint8_t page[FILE_PAGE_BYTES];
    struct file_key *key = NULL;
    const char *text = NULL;
    COLUMBA_ASSERT(sodium_init() >= 0);
    (void)file_key_derive(&(struct file_secret){.key = bytes}, slice_of(data, size), &key, &text);
    COLUMBA_ASSERT(key == NULL && text != NULL);
    COLUMBA_ASSERT(size > FILE_PAGE_BYTES + FILE_SEAL_BYTES ||
                   !file_block_open(&some, FILE_PAGES, 0, slice_of(data, size), page));
    return 0;
}
