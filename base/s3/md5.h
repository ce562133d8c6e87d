/* MD5 (RFC 1321), which libsodium lacks. S3 demands it as a checksum; it protects nothing. */
#ifndef COLUMBA_BASE_S3_MD5_H
#define COLUMBA_BASE_S3_MD5_H

#include <stdint.h>

#include "base/slice.h"

#define MD5_BYTES 16U

void md5_digest(struct slice message, uint8_t out_digest[MD5_BYTES]);

#endif
