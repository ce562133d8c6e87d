#include "client/store/archive/archive_entry.h"

#include <sodium.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "base/name.h"

#define RANDOM_BYTES 24u
#define GROUP_BYTES 4u
#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define SEAL_BYTES (NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES)
/* Two varints. */
#define LENGTHS_MAX_BYTES 8u
/* Most texts of a chat look alike. */
#define PADDING_BYTES 256u

enum purpose { FOR_PARTITION = 1, FOR_PLACES, FOR_VALUES, FOR_WRAPPING, FOR_SECRET };

static void derive(const struct recovery_key *key, enum purpose purpose, uint8_t *out, size_t size)
{
    crypto_kdf_derive_from_key(out, size, purpose, "coluarch", key->bytes);
}

void recovery_key_make(uint64_t generation, struct recovery_key *out)
{
    randombytes_buf(out->bytes, RANDOM_BYTES);
    bytes_put_u64_be(out->bytes + RANDOM_BYTES, generation);
}

uint64_t recovery_key_generation(const struct recovery_key *key)
{
    return bytes_get_u64_be(key->bytes + RANDOM_BYTES);
}

bool recovery_key_from_text(const char *text, struct recovery_key *out)
{
    size_t size = 0;
    return sodium_hex2bin(out->bytes, RECOVERY_KEY_BYTES, text, strlen(text), "- \t\r\n", &size,
                          NULL) == 0 &&
           size == RECOVERY_KEY_BYTES;
}

void recovery_key_to_text(const struct recovery_key *key, char *out)
{
    for (size_t at = 0; at < RECOVERY_KEY_BYTES; at += GROUP_BYTES) {
        sodium_bin2hex(out, 2 * GROUP_BYTES + 1, key->bytes + at, GROUP_BYTES);
        out += 2 * GROUP_BYTES;
        *out++ = at + GROUP_BYTES < RECOVERY_KEY_BYTES ? '-' : '\0';
    }
}

struct id recovery_key_partition(const struct recovery_key *key)
{
    struct id id;
    derive(key, FOR_PARTITION, id.bytes, ID_BYTES);
    return id;
}

void archive_keys_derive(struct archive_keys *keys)
{
    const struct recovery_key *key = &keys->recovery;
    struct shared_keys *shared = &keys->shared;
    *shared = (struct shared_keys){.escrow.partition = recovery_key_partition(key)};
    bytes_put_u64_be(shared->generation, recovery_key_generation(key));
    derive(key, FOR_PLACES, shared->places, sizeof(shared->places));
    derive(key, FOR_VALUES, shared->first.bytes, sizeof(shared->first.bytes));
    derive(key, FOR_WRAPPING, shared->escrow.wrapping, sizeof(shared->escrow.wrapping));
    derive(key, FOR_SECRET, keys->secret, sizeof(keys->secret));
    crypto_scalarmult_base(shared->escrow.recipient, keys->secret);
}

uint64_t archive_keys_generation(const struct archive_keys *keys)
{
    return bytes_get_u64_be(keys->shared.generation);
}

bool archive_keys_have_recovery(const struct archive_keys *keys)
{
    return !sodium_is_zero(keys->recovery.bytes, RECOVERY_KEY_BYTES);
}

struct id archive_entry_place(const struct archive_keys *keys, const struct archive_entry *entry)
{
    const struct id both[] = {entry->conversation, entry->row.message};
    struct id place;
    crypto_generichash(place.bytes, ID_BYTES, (const uint8_t *)both, sizeof(both),
                       keys->shared.places, sizeof(keys->shared.places));
    return place;
}

struct slice archive_entry_seal(const struct archive_keys *keys, const struct entry_key *key,
                                const struct archive_entry *entry, struct arena *arena)
{
    const struct id place = archive_entry_place(keys, entry);
    const struct slice row = row_encode(&entry->row, arena), name = slice_of_text(entry->name);
    size_t size = ID_BYTES + LENGTHS_MAX_BYTES + name.size + row.size;
    size += PADDING_BYTES - size % PADDING_BYTES;
    uint8_t *sealed = arena_allocate_zero(arena, SEAL_BYTES + size);
    if (row.size == 0 || sealed == NULL) {
        return slice_of(NULL, 0);
    }
    uint8_t *text = sealed + NONCE_BYTES;
    struct writer writer = writer_of(text, size);
    writer_id(&writer, &entry->conversation);
    writer_sized(&writer, name);
    writer_sized(&writer, row);
    randombytes_buf(sealed, NONCE_BYTES);
    if (!sodium_is_zero(key->id, sizeof(key->id))) {
        memcpy(sealed, key->id, sizeof(key->id));
    }
    crypto_aead_xchacha20poly1305_ietf_encrypt(text, NULL, text, size, place.bytes, ID_BYTES, NULL,
                                               sealed, key->bytes);
    return slice_of(sealed, SEAL_BYTES + size);
}

enum columba_error archive_entry_decode(struct slice plain, struct arena *arena,
                                        struct archive_entry *out)
{
    struct reader reader = reader_of(plain);
    struct archive_entry entry = {.conversation = reader_id(&reader)};
    const struct slice name = reader_sized(&reader);
    const struct slice row = reader_sized(&reader);
    if (reader.failed || name.size > COLUMBA_NAME_MAX_BYTES) {
        return ERR_CORRUPT;
    }
    enum columba_error error = row_parse(row, arena, &entry.row);
    if (error != COLUMBA_OK) {
        return error;
    }
    /* A store seals its user's texts for the conversation of that name. */
    const struct id named = id_of_name(ID_CONVERSATION, name);
    if (name_problem(name) == NULL && id_equal(&named, &entry.conversation)) {
        memcpy(entry.name, name.data, name.size);
    }
    *out = entry;
    return COLUMBA_OK;
}

enum columba_error archive_entry_open(const struct entry_key *key, struct slice place,
                                      struct slice sealed, struct arena *arena,
                                      struct archive_entry *out)
{
    uint8_t *text = sealed.size <= SEAL_BYTES ? NULL : arena_allocate(arena, sealed.size);
    if (text == NULL) {
        return sealed.size > SEAL_BYTES ? ERR_NO_MEMORY : ERR_CORRUPT;
    }
    bool is_open = crypto_aead_xchacha20poly1305_ietf_decrypt(
                       text, NULL, NULL, sealed.data + NONCE_BYTES, sealed.size - NONCE_BYTES,
                       place.data, place.size, sealed.data, key->bytes) == 0;
    return is_open ? archive_entry_decode(slice_of(text, sealed.size - SEAL_BYTES), arena, out)
                   : ERR_CORRUPT;
}
