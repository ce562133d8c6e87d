/*
 * Row and partition keys on the command line.
 *
 * A binary key is printed as 0x and hexadecimal digits. Such a word is also a valid text key, so
 * the stored rows decide: it stands for the bytes only if they have a row and the text has none.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ROW_KEY_H
#define COLUMBA_CLIENT_TOOLS_ROW_KEY_H

#include "tools/columba/data/row_given.h"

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

/* Reads a partition key of `table`. The tool is connected. False: the failure has been reported. */
bool row_partition_take(const struct row_given *given, const char *table, const char *text,
                        struct row_bytes *out_key);

#endif
