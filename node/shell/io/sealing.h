/*
 * Seals and opens the bytes of an open channel. Any thread. One thread may seal while another
 * opens, because each direction has its own key and counter.
 */
#ifndef COLUMBA_NODE_SHELL_SEALING_H
#define COLUMBA_NODE_SHELL_SEALING_H

#include "node/shell/io/buffer.h"
#include "trust/channel.h"

struct unsealed {
    struct slice plain;
    struct slice rest; /* the beginning of the next record */
    enum channel_result result;
};

/* Replaces the buffer with its sealed form. False: no memory, and nothing has changed. */
bool buffer_seal(struct buffer *buffer, struct buffer_pool *pool, struct channel *channel);
/* Opens the whole records in place. The slices count only if the result is CHANNEL_FINE. */
struct unsealed records_unseal(struct channel *channel, uint8_t *bytes, size_t size);

#endif
