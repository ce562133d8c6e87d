/*
 * A message in a user's archive, and the recovery key that opens it
 * (docs/internals/design/end-to-end-encryption.md).
 *
 *   recovery key   24 random bytes, and the generation of the user's devices that it was made for
 *   partition      USER, a zero byte, 16 bytes derived from the key
 *   place          a row's key: a keyed hash of conversation and message
 *   value          24 nonce, XChaCha20-Poly1305 bound to the place, of: conversation, its name and
 * the message (row.h), these two with their lengths, padded with zeros. The nonce begins with the
 * id of the entry key, unless that is the first one (entry_keys.c)
 */
#ifndef COLUMBA_CLIENT_STORE_ARCHIVE_ENTRY_H
#define COLUMBA_CLIENT_STORE_ARCHIVE_ENTRY_H

#include "client/include/columba_store.h"
#include "client/secure/recovery/box.h"
#include "client/store/row.h"

#define RECOVERY_KEY_BYTES 32u

struct recovery_key {
    uint8_t bytes[RECOVERY_KEY_BYTES];
};

void recovery_key_make(uint64_t generation, struct recovery_key *out);
uint64_t recovery_key_generation(const struct recovery_key *key);
bool recovery_key_from_text(const char *text, struct recovery_key *out);
/* COLUMBA_RECOVERY_KEY_TEXT_BYTES */
void recovery_key_to_text(const struct recovery_key *key, char *out);
struct id recovery_key_partition(const struct recovery_key *key);

#define ENTRY_KEY_ID_BYTES 8u

struct entry_key {
    uint8_t id[ENTRY_KEY_ID_BYTES]; /* zeros: the first one */
    uint8_t bytes[32];
};

/* What a device has of an archive. The parts that it lacks are zeros. */
struct archive_keys {
    /* Enough to save, but not to read what is saved after a removal. Stored and sent as it is. */
    struct shared_keys {
        uint8_t generation[8];
        struct escrow escrow;
        uint8_t places[32];
        struct entry_key first;
    } shared;
    uint8_t secret[BOX_KEY_BYTES]; /* of shared.escrow.recipient */
    struct recovery_key recovery;
};

/* From keys->recovery. */
void archive_keys_derive(struct archive_keys *keys);
uint64_t archive_keys_generation(const struct archive_keys *keys);
bool archive_keys_have_recovery(const struct archive_keys *keys);

struct archive_entry {
    struct id conversation;
    char name[COLUMBA_NAME_MAX_BYTES + 1]; /* "": not known */
    struct message_history_row row;
};

struct id archive_entry_place(const struct archive_keys *keys, const struct archive_entry *entry);
/* In the arena; empty: no memory. */
struct slice archive_entry_seal(const struct archive_keys *keys, const struct entry_key *key,
                                const struct archive_entry *entry, struct arena *arena);
/* Views into the arena. ERR_NO_MEMORY; ERR_CORRUPT: it is none, or of another place. */
enum columba_error archive_entry_open(const struct entry_key *key, struct slice place,
                                      struct slice sealed, struct arena *arena,
                                      struct archive_entry *out);
/* The part of that behind the cipher. */
enum columba_error archive_entry_decode(struct slice plain, struct arena *arena,
                                        struct archive_entry *out);

#endif
