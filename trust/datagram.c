#include "trust/datagram.h"

#include <sodium.h>

#include "base/bytes.h"

#define START_AT 4u
#define COUNTER_AT 16u

_Static_assert(DATAGRAM_NONCE_BYTES == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES &&
                   NOISE_TAG_BYTES == crypto_aead_xchacha20poly1305_ietf_ABYTES,
               "the form as described");

void datagrams_init(struct datagrams *datagrams, const uint8_t *key, const struct id *host,
                    uint64_t unix_ms, const uint8_t *random)
{
    uint8_t time[8];
    bytes_put_u64_be(time, unix_ms);
    *datagrams = (struct datagrams){0};
    datagrams_rekey(datagrams, key, key);
    memcpy(datagrams->nonce, host->bytes, START_AT);
    memcpy(datagrams->nonce + START_AT, time + 2, 6);
    memcpy(datagrams->nonce + START_AT + 6, random, DATAGRAM_RANDOM_BYTES);
}

void datagrams_rekey(struct datagrams *datagrams, const uint8_t *key, const uint8_t *other)
{
    memcpy(datagrams->key, key, sizeof datagrams->key);
    memcpy(datagrams->other, other, sizeof datagrams->other);
}

void datagram_seal(struct datagrams *datagrams, struct slice packet, uint8_t *out)
{
    datagram_seal_under(datagrams, datagrams->key, packet, out);
}

void datagram_seal_under(struct datagrams *datagrams, const uint8_t *key, struct slice packet,
                         uint8_t *out)
{
    uint8_t *counter = datagrams->nonce + COUNTER_AT;
    bytes_put_u64_be(counter, bytes_get_u64_be(counter) + 1);
    memcpy(out, datagrams->nonce, DATAGRAM_NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(out + DATAGRAM_NONCE_BYTES, NULL, packet.data,
                                               packet.size, NULL, 0, NULL, datagrams->nonce, key);
}

/* ---- what has come before ---- */

/* One that is not known yet gets a place: a free one, or that of whoever is silent longest. */
static struct datagram_window *window_of(struct datagrams *datagrams, const uint8_t *nonce)
{
    struct datagram_window *place = &datagrams->windows[0];
    for (uint32_t i = 0; i < datagrams->window_count; i++) {
        struct datagram_window *window = &datagrams->windows[i];
        if (memcmp(window->sender, nonce, sizeof window->sender) == 0) {
            return window;
        }
        place = window->heard_ms < place->heard_ms ? window : place;
    }
    if (datagrams->window_count < NODES_MAX) {
        place = &datagrams->windows[datagrams->window_count++];
    }
    *place = (struct datagram_window){0};
    memcpy(place->sender, nonce, sizeof place->sender);
    return place;
}

static bool start_is_taken(struct datagram_window *window, uint64_t now_ms, const uint8_t *start)
{
    int order = memcmp(start, window->start, sizeof window->start);
    if (order < 0 && now_ms - window->heard_ms < DATAGRAM_FORGET_MS) {
        return false;
    }
    if (order != 0) {
        memcpy(window->start, start, sizeof window->start);
        window->highest = window->seen = 0;
    }
    return true;
}

static bool counter_is_new(struct datagram_window *window, uint64_t counter)
{
    if (counter > window->highest) {
        uint64_t step = counter - window->highest;
        window->seen = (step < DATAGRAM_WINDOW ? window->seen << step : 0) | 1;
        window->highest = counter;
        return true;
    }
    uint64_t back = window->highest - counter;
    if (back >= DATAGRAM_WINDOW || (window->seen >> back & 1) != 0) {
        return false;
    }
    window->seen |= UINT64_C(1) << back;
    return true;
}

static bool is_under(const uint8_t *key, struct slice sealed, uint8_t *out)
{
    return crypto_aead_xchacha20poly1305_ietf_decrypt(
               out, NULL, NULL, sealed.data + DATAGRAM_NONCE_BYTES,
               sealed.size - DATAGRAM_NONCE_BYTES, NULL, 0, sealed.data, key) == 0;
}

bool datagram_names(struct slice sealed, const struct id *host)
{
    return sealed.size >= DATAGRAM_OVERHEAD_BYTES &&
           memcmp(sealed.data, host->bytes, START_AT) == 0;
}

bool datagram_open(struct datagrams *datagrams, uint64_t now_ms, struct slice sealed, uint8_t *out)
{
    return datagram_open_under(datagrams, datagrams->key, now_ms, sealed, out) ||
           datagram_open_under(datagrams, datagrams->other, now_ms, sealed, out);
}

bool datagram_open_under(struct datagrams *datagrams, const uint8_t *key, uint64_t now_ms,
                         struct slice sealed, uint8_t *out)
{
    if (sealed.size < DATAGRAM_OVERHEAD_BYTES || !is_under(key, sealed, out)) {
        return false;
    }
    struct datagram_window *window = window_of(datagrams, sealed.data);
    if (!start_is_taken(window, now_ms, sealed.data + START_AT) ||
        !counter_is_new(window, bytes_get_u64_be(sealed.data + COUNTER_AT))) {
        return false;
    }
    window->heard_ms = now_ms;
    return true;
}
