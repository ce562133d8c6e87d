/* Entries of an archive, as nodes show them, and as whoever has its key can write them. */
#include <sodium.h>

#include "base/assert.h"
#include "tests/unit/client/store/first_entries.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct recovery_key key = {{1}};
    const struct slice bytes = slice_of(data, size);
    struct archive_entry entry, again;
    struct arena arena;
    COLUMBA_ASSERT(sodium_init() >= 0);
    arena_init(&arena, memory_system(), 16u * MIB);
    COLUMBA_ASSERT(first_entry_open(&key, slice_of_text("place"), bytes, &arena, &entry) !=
                   COLUMBA_OK);
    if (archive_entry_decode(bytes, &arena, &entry) == COLUMBA_OK) {
        const struct id place = first_entry_place(&key, &entry);
        const struct slice sealed = first_entry_seal(&key, &entry, &arena);
        COLUMBA_ASSERT(first_entry_open(&key, slice_of(place.bytes, ID_BYTES), sealed, &arena,
                                        &again) == COLUMBA_OK);
        COLUMBA_ASSERT(slice_equal(entry.row.content, again.row.content));
    }
    arena_clear(&arena);
    return 0;
}
