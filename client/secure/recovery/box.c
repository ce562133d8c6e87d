#include "client/secure/recovery/box.h"

#define OUTER_BYTES (crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES)

bool box_wrap(const uint8_t *wrapping, const uint8_t *recipient, struct slice plain, uint8_t *out)
{
    uint8_t *inner = out + OUTER_BYTES;
    if (crypto_box_seal(inner, plain.data, plain.size, recipient) != 0) {
        return false;
    }
    randombytes_buf(out, crypto_secretbox_NONCEBYTES);
    crypto_secretbox_detached(inner, out + crypto_secretbox_NONCEBYTES, inner,
                              crypto_box_SEALBYTES + plain.size, out, wrapping);
    return true;
}

struct slice box_unwrap(const uint8_t *wrapping, const uint8_t *secret, uint8_t *box, size_t size)
{
    const struct slice none = {NULL, 0};
    uint8_t public[BOX_KEY_BYTES];
    if (size < BOX_OVERHEAD_BYTES) {
        return none;
    }
    uint8_t *inner = box + OUTER_BYTES;
    uint8_t *plain = box + BOX_OVERHEAD_BYTES;
    if (crypto_secretbox_open_detached(inner, inner, box + crypto_secretbox_NONCEBYTES,
                                       size - OUTER_BYTES, box, wrapping) != 0) {
        return none;
    }
    crypto_scalarmult_base(public, secret);
    if (crypto_box_seal_open(plain, inner, size - OUTER_BYTES, public, secret) != 0) {
        return none;
    }
    return slice_of(plain, size - BOX_OVERHEAD_BYTES);
}
