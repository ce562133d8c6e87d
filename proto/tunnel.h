/*
 * The login that opens a gateway's tunnel. The binary messages of a WebSocket at TUNNEL_PATH form
 * one byte stream in each direction. Each stream begins with a record, and continues with the
 * encrypted protocol (trust/channel.h). The client waits for the reply before it sends more.
 *
 *   record  u16 size of the rest, u8 TUNNEL_VERSION, fields; later versions may append fields
 *   login   text JWT, text certificate request (trust/key_request.h) or ""
 *   reply   u8 error, u32 ms until the gateway ends the tunnel, u8 1 if the JWT expires then,
 *           text keyspace or "", text identity without its key, or "", or the error's reason
 *
 * Numbers are big-endian, and texts end with a NUL.
 */
#ifndef COLUMBA_PROTO_TUNNEL_H
#define COLUMBA_PROTO_TUNNEL_H

#include "base/error.h"
#include "base/slice.h"

#define TUNNEL_PATH "/tunnel"
#define TUNNEL_VERSION 1U
/* Holds a JWT of 8 KiB and a certificate request. */
#define TUNNEL_RECORD_MAX_BYTES 9216U

struct tunnel_login {
    const char *jwt;
    const char *request;
};

struct tunnel_reply {
    enum columba_error error;
    uint32_t lifetime_ms;
    bool ends_with_jwt;
    const char *keyspace;
    const char *text;
};

/* Whether the bytes begin a record that is still incomplete. */
bool tunnel_record_is_partial(struct slice bytes);

/* These write at most TUNNEL_RECORD_MAX_BYTES, and return the size. */
size_t tunnel_login_encode(const struct tunnel_login *login, uint8_t *out);
size_t tunnel_reply_encode(const struct tunnel_reply *reply, uint8_t *out);

/* False: the bytes are not exactly one such record. The texts point into them. */
bool tunnel_login_decode(struct slice bytes, struct tunnel_login *out_login);
bool tunnel_reply_decode(struct slice bytes, struct tunnel_reply *out_reply);

#endif
