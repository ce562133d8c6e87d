/*
 * How records lie in RocksDB's logs: in blocks, each record [checksum u32][size u16, little-endian]
 * [type u8][bytes]. Where no head fits into a block any more, zeros fill it.
 */
#ifndef COLUMBA_NODE_STORE_LOG_FRAMES_H
#define COLUMBA_NODE_STORE_LOG_FRAMES_H

#include "base/slice.h"

#define LOG_BLOCK_BYTES 32768u
#define LOG_HEAD_BYTES 7u

/* With its head. */
size_t log_record_bytes(const uint8_t head[LOG_HEAD_BYTES]);
/* Records of the types that are written here lie end to end in it. Checksums are not looked at. */
bool log_block_is_framed(struct slice block);
/*
 * A type that has rotted may say that its record is left from an earlier use of the file. RocksDB
 * believes that before it looks at the checksum, and ends the log there without a word; told to
 * pass over damage, it reads that record again for ever. So the record gets a type that says
 * nothing, and fails its checksum.
 */
void log_block_disarm(uint8_t *block, size_t size);

#endif
