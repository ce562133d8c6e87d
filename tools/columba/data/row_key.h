/*
 * Row keys as tables print them, and as `columba row` reads them back.
 *
 * A key that is not plain text is printed as 0x and hexadecimal digits. Such a word is also a valid
 * text key, so the partition decides: the word stands for the bytes only if their row exists and
 * the text's row does not.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ROW_KEY_H
#define COLUMBA_CLIENT_TOOLS_ROW_KEY_H

#include "tools/columba/data/row_given.h"

/* A terminal shows each of its characters, and it has no space at either end. */
bool row_key_is_text(const void *key, size_t size);

enum row_key_use {
    ROW_KEY_ROW,
    /* A bound need not be a row. Among binary keys its text would select quite another range, so a
     * word that the partition does not decide is rejected there. */
    ROW_KEY_BOUND,
};

/* Reads a key of `partition`, of which only the table and the partition key are set. The tool is
 * connected. False: the failure has been reported. Either way the caller frees out_key->data. */
bool row_key_take(const struct row_given *given, const struct columba_row_range *partition,
                  const char *text, enum row_key_use use, struct row_bytes *out_key);

#endif
