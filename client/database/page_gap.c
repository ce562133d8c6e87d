#include "client/database/page_gap.h"

#include <sodium.h>
#include <string.h>

#include "base/list.h"
#include "client/database/file_key.h"

enum page_type { INDEX_INTERIOR = 2, TABLE_INTERIOR = 5, INDEX_LEAF = 10, TABLE_LEAF = 13 };
#define LEAF_HEADER_BYTES 8u
#define INTERIOR_HEADER_BYTES 12u
/* Overflow and freelist pages begin with a page number, whose first byte is no page type below
 * 128 GiB. Half of that leaves room for the pages that are only in the log. */
#define FILE_MAX_BYTES (INT64_C(64) << 30)

static size_t u16_at(const uint8_t *page, size_t offset)
{
    return (size_t)page[offset] << 8 | page[offset + 1];
}

/* From the end of the cell pointers to the first cell. The file's first page begins with text. */
static void gap_zero(uint8_t *page)
{
    const bool is_leaf = page[0] == INDEX_LEAF || page[0] == TABLE_LEAF;
    if (!is_leaf && page[0] != INDEX_INTERIOR && page[0] != TABLE_INTERIOR) {
        return;
    }
    const size_t begin =
        (is_leaf ? LEAF_HEADER_BYTES : INTERIOR_HEADER_BYTES) + 2 * u16_at(page, 3);
    const size_t end = u16_at(page, 5);
    if (begin < end && end <= FILE_PAGE_BYTES) {
        memset(page + begin, 0, end - begin);
    }
}

static int page_write(sqlite3_file *file, const void *bytes, int size, sqlite3_int64 offset)
{
    const sqlite3_io_methods *below = container_of(file->pMethods, struct page_gap, methods)->below;
    sqlite3_int64 file_bytes = 0;
    if (size != FILE_PAGE_BYTES || below->xFileSize(file, &file_bytes) != SQLITE_OK ||
        file_bytes >= FILE_MAX_BYTES) {
        return below->xWrite(file, bytes, size, offset);
    }
    uint8_t page[FILE_PAGE_BYTES];
    memcpy(page, bytes, sizeof(page));
    gap_zero(page);
    const int result = below->xWrite(file, page, size, offset);
    sodium_memzero(page, sizeof(page));
    return result;
}

void page_gap_begin(struct page_gap *gap, sqlite3 *handle)
{
    sqlite3_file *file = NULL;
    if (sqlite3_file_control(handle, "main", SQLITE_FCNTL_FILE_POINTER, &file) == SQLITE_OK &&
        file->pMethods != NULL) {
        *gap = (struct page_gap){.methods = *file->pMethods, .below = file->pMethods};
        gap->methods.xWrite = page_write;
        file->pMethods = &gap->methods;
    }
}
