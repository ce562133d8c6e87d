/*
 * The login that opens a gateway's tunnel. The binary messages of a WebSocket at TUNNEL_PATH form
 * one byte stream in each direction. Each stream begins with a record, and continues with the
 * encrypted protocol (trust/channel.h). The client waits for the reply before it sends more.
 *
 *   record  u16 size of the rest, u8 TUNNEL_VERSION, fields; later versions may append fields
 *   login   text JWT, text certificate request (trust/key_request.h) or ""; optionally three more
 *           texts, each of which may be "": the device's name, its secret and its former secret
 *   reply   u8 error, u32 ms until the gateway ends the tunnel, u8 1 if the JWT expires then,
 *           text keyspace or "", text identity without its key, or "", or the error's reason;
 *           optionally u64 the user's quota for files in bytes, u32 seconds that an unused one
 * stays
 *
 * Numbers are big-endian, and texts end with a NUL.
 */
#ifndef COLUMBA_PROTO_TUNNEL_H
#define COLUMBA_PROTO_TUNNEL_H

#include "base/error.h"
#include "base/slice.h"

#define TUNNEL_PATH "/tunnel"
#define TUNNEL_VERSION 1U
/* Holds a JWT of 12 KiB, a certificate request, and a device's name and secrets. */
#define TUNNEL_RECORD_MAX_BYTES 14336U

struct tunnel_login {
    const char *jwt;
    const char *request;
    const char *device; /* NULL when encoding: these three are left out */
    const char *secret;
    const char *former_secret;
};

struct tunnel_reply {
    enum columba_error error;
    uint32_t lifetime_ms;
    bool ends_with_jwt;
    const char *keyspace;
    const char *text;
    uint64_t file_quota_bytes; /* 0: none */
    uint32_t file_unsent_s;    /* 0: the device's default */
};

/* Whether a text can be a device's secret, in a tunnel's login or in an HTTP header. */
bool tunnel_secret_is_valid(const char *secret);
#define TUNNEL_SECRET_MIN_BYTES 22U
#define TUNNEL_SECRET_MAX_BYTES 128U
#define TUNNEL_SECRET_RULE "must be 22 to 128 random, visible ASCII characters, such as a UUID"

/* Whether the bytes begin a record that is still incomplete. */
bool tunnel_record_is_partial(struct slice bytes);

/* These write at most TUNNEL_RECORD_MAX_BYTES, and return the size. */
size_t tunnel_login_encode(const struct tunnel_login *login, uint8_t *out);
size_t tunnel_reply_encode(const struct tunnel_reply *reply, uint8_t *out);

/* False: the bytes are not exactly one such record. The texts point into them. */
bool tunnel_login_decode(struct slice bytes, struct tunnel_login *out_login);
bool tunnel_reply_decode(struct slice bytes, struct tunnel_reply *out_reply);

#endif
