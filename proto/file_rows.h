/*
 * The rows that store files and keep track of them. docs/internals/design/files.md has the rules.
 *
 *   table             partition            row
 *   "mls files"       OWNER, 0, file       file, number u32: a chunk (client/files/pieces.h)
 *                                          file: "closing", an element for each sweep that is
 *                                          about to remove the file
 *   "mls ledger"      a shard u8           owner, file, and the byte 1 if a device has uploaded it
 *   "mls references"  a hash of the file   author, kind u8, subject, message: "pending" before
 *                                          the request, and "stored" with the same stamp after it
 *                                          zero, 4, report, zero: a hold, with "stored"
 *   "mls checks"      a shard u8           due_ms u64, owner, file, author: "deletes" u8
 *
 * OWNER is a name; the other parts are ids, in no keyspace. A user writes only ledger rows of their
 * own devices, and references and checks as their author (sharing.h). The partition keys are
 * shorter than an id, so that nodes before 0.4.0 let no user reach them.
 */
#ifndef COLUMBA_PROTO_FILE_ROWS_H
#define COLUMBA_PROTO_FILE_ROWS_H

#include "base/id.h"
#include "base/limits.h"
#include "proto/wide.h"

#define FILE_CHUNKS_TABLE "mls files"
#define FILE_LEDGER_TABLE "mls ledger"
#define FILE_REFERENCES_TABLE "mls references"
#define FILE_CHECKS_TABLE "mls checks"

/* They spread the rows over the nodes. A sweep reads every shard. */
#define FILE_LEDGER_SHARDS 64U
#define FILE_CHECK_SHARDS 16U
/* How long a check waits for a sweep, and how long "closing" outlives a sweep that has died. */
#define FILE_ROW_TTL_S (30U * 24U * 3600U)

/* A ledger row's column: [place u8][began_ms u64][unsent_s u32][the owner's name] */
#define FILE_UPLOAD_COLUMN "upload"
#define FILE_UPLOAD_BEGAN_AT 1U
#define FILE_UPLOAD_UNSENT_AT 9U
#define FILE_UPLOAD_OWNER_AT 13U
/* A week. In a device's row it means that nobody has set a time: the file stays even if it is never
 * used, provided that its upload has finished by then. */
#define FILE_UNSENT_UNSET_S (7U * 24U * 3600U)

/* Also the whole media URL of an encrypted edit that has no file. Before 0.4.0 it was empty. */
#define FILE_SCHEME "columba-file:"

struct file_id {
    struct id owner;
    struct id file;
};

/* What a URL says besides the file's key, hash, name and type. */
struct file_address {
    struct file_id key;
    uint64_t bytes;
    bool is_on_nodes; /* otherwise in a bucket, or at a device's own endpoint */
    char owner[NAME_MAX_BYTES + 1];
};

/* Reads an attachment's URL, or its declaration. False: it names no file that may have rows. */
bool file_address_read(struct slice url, struct file_address *out_address);
/* The nodes cannot read an encrypted message, so its sender declares the file as the outer media
 * URL: columba-file:nodes/ID?bytes=N&owner=USER. `out` has url.size + 1 bytes. False: the URL
 * names no file on the nodes. */
bool file_declaration_make(struct slice url, char *out);
bool file_is_declaration(struct slice url);
/* The media URL in a content; empty if it is malformed. */
struct slice file_url_of_content(struct slice content);

/* Where a row is, in the terms of columba_row.h. */
struct file_row {
    const char *table;
    uint8_t partition[NAME_MAX_BYTES + 1 + ID_BYTES];
    size_t partition_bytes;
    uint8_t key[8 + 3 * ID_BYTES];
    size_t key_bytes;
};

enum file_referrer { REFERRER_MESSAGE = 1, REFERRER_PROFILE = 2, REFERRER_CONVERSATION = 3 };

struct file_reference {
    struct id author;
    uint8_t kind;      /* enum file_referrer */
    struct id subject; /* the conversation, or the profile's user */
    struct id message; /* zero for an avatar */
};

struct file_row file_chunk_row(const char *owner, const struct id *file, uint32_t chunk);
/* It sorts just before the first chunk. */
struct file_row file_closing_row(const char *owner, const struct id *file);
struct file_row file_ledger_row(const struct file_id *key, bool is_from_device);
struct file_row file_reference_row(const struct file_id *key,
                                   const struct file_reference *reference);
/* A report keeps the file while it is open. No user can write this row. It is no reference for
 * file_reference_decode, and so lets nobody use the file. */
struct file_row file_hold_row(const struct file_id *key, const struct id *report);
/* All of a file's holds begin alike, and the report's id follows. */
#define FILE_HOLD_PREFIX_BYTES (ID_BYTES + 1U)
struct file_row file_check_row(const struct file_id *key, uint64_t due_ms, const struct id *author);

/* The author of a reference that `user` makes. For a file in a bucket it is always the owner, so
 * that only the owner or a service can write it: no other reference opens or keeps such a file. */
struct id file_reference_author(const struct file_id *key, bool is_on_nodes, const struct id *user);
bool file_reference_counts(const struct file_id *key, bool is_on_nodes,
                           const struct file_reference *reference);

/* False, in both: the row's key is malformed. */
bool file_reference_decode(struct slice row, struct file_reference *out_reference);
bool file_check_decode(struct slice row, struct file_id *out_key, struct id *out_author);

/* Whether this is one of the two marks that precede a file's removal: "closing" and "deletes". */
bool file_column_begins_removal(struct slice row, const struct wide_column *column);

/* The partition's name, as sharing_id takes it. */
#define FILE_PARTITION_NAME_BYTES (sizeof(FILE_REFERENCES_TABLE) + NAME_MAX_BYTES + 1 + ID_BYTES)
struct slice file_partition_name(const struct file_row *row,
                                 uint8_t out[FILE_PARTITION_NAME_BYTES]);

#endif
