#include "node/store/rocksdb/hooks/rocksdb_crc.h"

#include <isa-l/crc.h>

#include "base/limits.h"

/* ISA-L takes sizes as int. */
#define PIECE_MAX_BYTES (1u * MIB)

uint32_t rocksdb_crc_extend(uint32_t crc, const char *bytes, size_t size)
{
    for (size_t at = 0; at < size; at += PIECE_MAX_BYTES) {
        size_t piece = size - at < PIECE_MAX_BYTES ? size - at : PIECE_MAX_BYTES;
        crc = ~crc32_iscsi((unsigned char *)(uintptr_t)(bytes + at), (int)piece, ~crc);
    }
    return crc;
}
