/*
 * The CRC-32C of RocksDB's write-ahead log (RFC 3720, B.4), by ISA-L. A distribution's RocksDB is
 * built for every processor, and so computes it by tables: a twenty-fifth of all that a send costs.
 * Where RocksDB is linked into a program, the linker puts this in the place of its crc32c::Extend.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_CRC_H
#define COLUMBA_NODE_STORE_ROCKSDB_CRC_H

#include <stddef.h>
#include <stdint.h>

/* Of what had the checksum `crc` (nothing: 0), followed by these bytes. */
uint32_t rocksdb_crc_extend(uint32_t crc, const char *bytes,
                            size_t size) __asm__("__wrap_" ROCKSDB_CRC_SYMBOL);

#endif
