/*
 * The tables of one node's part of a backup, which a restore reads where they are stored.
 *
 * A table's hash covers the whole file, so it cannot check a partial read. Instead, the file must
 * have the manifest's size, and RocksDB checks the table's unique id and each block's checksum.
 */
#ifndef COLUMBA_NODE_SHELL_PART_TABLES_H
#define COLUMBA_NODE_SHELL_PART_TABLES_H

#include "node/shell/backup/read_ahead.h"
#include "node/store/files/external_tables.h"
#include "node/store/files/file_cipher.h"

struct part_table {
    json_t *name;
    uint64_t bytes;
    uint64_t id; /* for the reader */
    struct file_cipher cipher;
    char hash[FILE_HASH_TEXT_BYTES];
    bool is_open;
    bool is_hashed;
};

/* Set the first three fields. */
struct part_tables {
    struct read_ahead *reader;
    const struct data_keys *keys;
    const char *folder;
    struct external_tables external;
    struct part_table *all;
    size_t last_read;
    /* The latest failure to fetch a table. */
    enum columba_error error;
    bool is_damaged; /* the failure is this part's alone */
    char text[FILE_CIPHER_TEXT_BYTES];
};

/* `files` is the manifest's list. False: no memory; it must be cleared all the same. */
bool part_tables_init(struct part_tables *tables, const json_t *files);
void part_tables_clear(struct part_tables *tables);

#endif
