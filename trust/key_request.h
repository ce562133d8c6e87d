/*
 * A certificate request, in hexadecimal: an X25519 public key, and its XEdDSA signature of the
 * BLAKE2b-256 hash of a JWT, keyed with KEY_REQUEST_CONTEXT. Without the signature, a stolen device
 * could have another device's key pinned to itself, and so lock that device out.
 */
#ifndef COLUMBA_TRUST_KEY_REQUEST_H
#define COLUMBA_TRUST_KEY_REQUEST_H

#include "trust/noise/handshake.h"
#include "trust/xeddsa.h"

#define KEY_REQUEST_CONTEXT "columba key request 1"
#define KEY_REQUEST_TEXT_BYTES (2U * (NOISE_KEY_BYTES + XEDDSA_BYTES) + 1U)

/* `random` has XEDDSA_RANDOM_BYTES. */
void key_request_make(const struct noise_pair *pair, const char *jwt, const uint8_t *random,
                      char out_text[KEY_REQUEST_TEXT_BYTES]);
bool key_request_check(const char *text, const char *jwt, uint8_t out_key[NOISE_KEY_BYTES]);

#endif
