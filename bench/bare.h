/*
 * Connections to one node without the library, which would read from them and takes more than a
 * descriptor for each: many thousands, each through the handshake and HELLO, encrypted where the
 * tool has an identity.
 */
#ifndef COLUMBA_BENCH_BARE_H
#define COLUMBA_BENCH_BARE_H

#include <jansson.h>

#include "cli/tool.h"
#include "proto/message.h"
#include "trust/channel.h"

#define BARE_ADDRESS_BYTES 256

struct bare {
    int fd;
    struct channel channel; /* not open: it is plain */
};

struct bare_crowd {
    struct tool *tool;
    char address[BARE_ADDRESS_BYTES]; /* of the node */
    struct bare *connections;
    uint32_t count;
    struct memo_row remembered[MEMO_WAYS]; /* of the node, as the library does */
};

/* At the node that `tool` is connected to. False: said why. Either way bare_crowd_close. */
bool bare_crowd_init(struct bare_crowd *crowd, struct tool *tool);
/* `receive_bytes`: of the system's buffer for each; 0: as it likes. False: said why. */
bool bare_crowd_open(struct bare_crowd *crowd, uint32_t count, int receive_bytes);
/* All of them; it may be opened again. */
void bare_crowd_close(struct bare_crowd *crowd);
/* The node's `info`, the caller's; NULL: said why. */
json_t *bare_crowd_info(const struct bare_crowd *crowd);

/* A small message so many times, as requests from 1 on, in one write. False: errno. */
bool bare_send(struct bare *bare, const struct message *message, unsigned times);

#endif
