/* Where the rows are that tie a user's keys to devices. node/shell/net/access.h explains them. */
#ifndef COLUMBA_PROTO_DEVICE_KEYS_H
#define COLUMBA_PROTO_DEVICE_KEYS_H

#include "proto/sharing.h"

#define DEVICE_KEYS_COLUMN "device"
/* In the rows that nodes write: the user's id, by which a restore and an import recognise the row.
 */
#define DEVICE_KEYS_USER_COLUMN "user"
#define DEVICE_KEYS_SECRET_COLUMN "secret"
/* In the row of the suspension. Nothing removes it. */
#define DEVICE_KEYS_ERASED_COLUMN "erased"
#define USER_ERASED_TEXT "this user was erased, and the name cannot be used again"
/* The row key of a pin: the public key and a zero, so that it sorts before the key's bindings. */
#define DEVICE_KEYS_PIN_BYTES 33U
/* Each login replaces the pin, so it must outlast the certificates of every gateway. */
#define DEVICE_KEYS_PIN_TTL_MS (UINT64_C(25) * 3600 * 1000)

/* The key of the row that says that the user is suspended or erased. It sorts first. */
static inline struct slice device_keys_suspension(void)
{
    return slice_of("", 1);
}

/* The key of the row that bars the older keys which are bound to no device. It sorts second. */
static inline struct slice device_keys_fence(void)
{
    return slice_of("\0", 2);
}

/* The key of the row with the set of devices that named themselves lately (call_login.c). */
static inline struct slice device_keys_recent_names(void)
{
    return slice_of("\1", 1);
}

/* Whether a row with this key and column looks like one of these. The id does not tell. */
static inline bool device_keys_resembles(struct slice key, struct slice column)
{
    if (slice_equal(key, device_keys_suspension())) {
        return slice_equal(column, slice_of_text("suspended")) ||
               slice_equal(column, slice_of_text(DEVICE_KEYS_ERASED_COLUMN));
    }
    if (key.size == ID_BYTES) {
        return slice_equal(column, slice_of_text(DEVICE_KEYS_SECRET_COLUMN));
    }
    const size_t public_bytes = DEVICE_KEYS_PIN_BYTES - 1;
    const bool is_of_key = key.size == public_bytes || key.size == DEVICE_KEYS_PIN_BYTES ||
                           key.size == public_bytes + ID_BYTES;
    return (is_of_key || slice_equal(key, device_keys_fence()) ||
            slice_equal(key, device_keys_recent_names())) &&
           slice_equal(column, slice_of_text(DEVICE_KEYS_COLUMN));
}

/* No table of an application has an empty name. `user` is in its keyspace. */
static inline struct id device_keys_partition(const struct id *user)
{
    static const char begin[] = "\0device keys";
    uint8_t name[sizeof begin + ID_BYTES];
    memcpy(name, begin, sizeof begin);
    memcpy(name + sizeof begin, user->bytes, ID_BYTES);
    struct id partition = sharing_id(ID_WIDE, slice_of(name, sizeof name));
    id_keyspace_set(&partition, id_keyspace(user));
    return partition;
}

#endif
