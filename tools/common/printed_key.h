/*
 * Keys of rows and partitions as the programs print them: one that is not plain text becomes 0x and
 * hexadecimal digits. Such a word is also a valid text key, so each reader decides which is meant.
 */
#ifndef COLUMBA_TOOLS_COMMON_PRINTED_KEY_H
#define COLUMBA_TOOLS_COMMON_PRINTED_KEY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A terminal shows each of its characters, and it has no space at either end. */
bool printed_key_is_text(const void *key, size_t size);

/* The size of the binary key that is printed as `text`; 0 if only the text itself is. */
size_t printed_key_decode(const char *text, uint8_t *out_key, size_t max_bytes);

#endif
