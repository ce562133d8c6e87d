/*
 * Where the nodes are now. A node is identified by its certificate, so it may change its address
 * without a ring change. Each has:
 *
 *   listed      its address in `nodes`, or else in the ring
 *   advertised  what it said of itself in its last handshake, at first the listed one. This is
 *               node_address(): an IP address or a host name, which clients and operators see
 *   ip          where it was last reached; gossip is sent there
 *
 * Only an authenticated peer changes an advertised address. What DNS and gossip say is merely
 * tried (locator.h).
 *
 *   addresses.json  {"format", "nodes": {name: {"listed", "advertised", "ip"}}}
 *
 * The file lets a restarted node find peers that have moved, or whose names do not resolve. It is a
 * cache: one that cannot be read is ignored, and so is an entry whose listed address was changed.
 */
#ifndef COLUMBA_NODE_SHELL_ADDRESS_BOOK_H
#define COLUMBA_NODE_SHELL_ADDRESS_BOOK_H

#include <uv.h>

#include "node/shell/config/address.h"
#include "node/shell/storage/node_file.h"

#define ADDRESS_BOOK_FORMAT 1

struct node;

struct address_entry {
    struct address in_ring;
    struct address listed;
    struct address ip; /* port 0: unknown */
    bool is_taken;     /* another node has since been reached at that address */
};

struct address_book {
    struct address_entry *entries; /* by the topology's index */
    uint32_t version;              /* rises when an advertised address changes */
    bool is_unsaved;
    bool has_failed; /* the last write */

    json_t *saving; /* not NULL: this and the rest belong to the writing thread */
    uv_work_t work;
    enum columba_error error;
    char why[NODE_FILE_TEXT_BYTES];
};

/* ERR_NO_MEMORY. */
enum columba_error address_book_open(struct node *node);
/* Starts writing the file, on another thread, if anything has changed. */
void address_book_save(struct node *node);
/* After the loop has ended. */
void address_book_close(struct node *node);

void address_book_set(struct node *node, uint16_t index, const struct address *advertised,
                      const struct address *ip);
/* The address for a WELCOME, which no other node has. NULL: unknown. */
const struct address *address_book_get(const struct node *node, uint16_t index);
/* Without certificates, the listed address is all that identifies a node. */
bool address_book_allows_moves(const struct node *node);

#endif
