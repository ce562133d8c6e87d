/*
 * How a cluster moves to a newer format (base/cluster_format.h) while it runs. Pure, so that the
 * daemon and the simulator apply the same rules.
 *
 * Each node keeps two numbers durably and gossips them. Both only rise, so nodes take the highest
 * that they hear and need no consensus:
 *
 *     stored   the format of its data directory. A release that does not know it refuses to start.
 *     active   the format that it may write. It rises only when every member has stored it.
 *
 * Finalizing raises `stored` on one node. A member that goes back to the old release before it has
 * heard of that keeps working, and holds `active` back until it is upgraded again.
 *
 * A new cluster needs no finalizing. Each directory remembers as its `origin` the newest format of
 * the release that created it, and takes the lowest origin that it hears of. So the origin is high
 * only where no older release has ever been a member.
 */
#ifndef COLUMBA_RING_UPGRADE_H
#define COLUMBA_RING_UPGRADE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/slice.h"

#define FORMATS_BYTES 8u

/* active <= stored <= supported */
struct formats {
    uint16_t supported; /* the newest that the running release knows */
    uint16_t origin;
    uint16_t stored;
    uint16_t active;
};

/* What one node knows of a member. */
struct upgrade_view {
    bool is_heard;          /* gossip has brought its state; `formats` is unset otherwise */
    bool is_up;             /* alive and connected */
    struct formats formats; /* `supported` is the lower of what gossip and the connection say */
};

struct protocol_range {
    uint32_t min;
    uint32_t max;
};

/* Of an empty directory, which may be about to join a cluster of any format. */
static inline struct formats formats_new(uint16_t supported)
{
    return (struct formats){supported, supported, CLUSTER_FORMAT_MIN, CLUSTER_FORMAT_MIN};
}

bool formats_equal(const struct formats *a, const struct formats *b);
void formats_encode(const struct formats *formats, uint8_t out_bytes[FORMATS_BYTES]);
/* A member that gossips no formats, or impossible ones, counts as one of STORED_FORMAT_MIN. */
struct formats formats_decode(struct slice bytes);

/* `peer_protocol_max` is what the member said when the connection opened; 0: there is none. Gossip
 * may still describe the process that ran before. */
struct upgrade_view upgrade_view_of(struct formats gossiped, bool is_alive,
                                    uint32_t peer_protocol_max);

/* What the node makes durable and gossips next. `others`: every other member of the ring. */
struct formats upgrade_next(struct formats own, const struct upgrade_view *others, uint32_t count);
/* The first member that is down or does not support the format; `count`: there is none. */
uint32_t upgrade_blocker(uint16_t format, const struct upgrade_view *others, uint32_t count);

/* The versions that the node speaks with other nodes: none below the active format's. */
struct protocol_range upgrade_node_protocols(const struct formats *own);
/* … and with clients and administrators, which are upgraded on their own schedule. */
struct protocol_range upgrade_client_protocols(const struct formats *own);
/* The version for a connection: the active format's if both ranges have it, else the nearest one
 * that they share. 0: they share none. */
uint32_t upgrade_protocol_choose(const struct formats *own, struct protocol_range spoken,
                                 struct protocol_range offered);
/* Whether a node that knows versions up to this one may be connected. */
bool upgrade_admits(const struct formats *own, uint32_t peer_protocol_max);
/* After a handshake with a node at that version, which proves that its format is active. */
struct formats upgrade_connected(struct formats own, uint32_t protocol);

#endif
