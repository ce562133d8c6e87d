/*
 * The document that says who is in the ring: a topology's spec as bytes. It is the value of the
 * register by which nodes agree on it (docs/internals/design/topology.md), and lies in each node's
 * data directory.
 *
 *   [format u8][version u64][cluster sized]
 *   [keyspace sized][read u8][write u8][is changing u8][since varint]
 *   [factors u8]([data centre sized][factor u8][other factor u8])*
 *   [nodes u16]([host 16][name sized][state u8][since varint]
 *               of those that have not left: [address sized][port u16][data centre sized]
 *               [rack sized][tokens u16][token u64]*[flags u8][other tokens u16][token u64]*)*
 *   flags: 1 it moves, 2 it is gone, 4 it goes on
 *   of the default keyspace: [retention varint]
 *   of the others: [greatest number ever u16][keyspaces u16]
 *                  ([name sized][number u16][read u8][write u8][retention varint]
 *                   [factors u8; 0: those of the default one]([data centre sized] as above)*
 *                   in format 6: [created varint][reused varint][reclaimed varint])*
 *
 * A document in which no keyspace has any of these times is written in format 5.
 */
#ifndef COLUMBA_RING_DOCUMENT_H
#define COLUMBA_RING_DOCUMENT_H

#include "base/arena.h"
#include "base/cursor.h"
#include "ring/topology.h"

#define DOCUMENT_FORMAT 6u
#define DOCUMENT_FORMAT_MIN 5u
/* The register's id: no name has this hash. */
#define DOCUMENT_REGISTER                                                                          \
    {                                                                                              \
        {                                                                                          \
            'r', 'i', 'n', 'g', 0, 0, ' ', 'd', 'o', 'c', 'u', 'm', 'e', 'n', 't', 0               \
        }                                                                                          \
    }

/* False: it does not fit the writer. */
bool document_encode(const struct topology_spec *spec, struct writer *writer);
/* The spec's texts point into the bytes, the rest into the arena. ERR_MALFORMED, ERR_NEWER_FORMAT,
 * ERR_OLDER_FORMAT, ERR_NO_MEMORY. Whether it can be a topology is topology_create's to say. */
enum columba_error document_decode(struct slice bytes, struct arena *arena,
                                   struct topology_spec *out_spec);

/* Its version, which stands there in every format; 0: it is no document. */
uint64_t document_version(struct slice bytes);

/* The spec that the topology was made of, but for the order of its nodes (those that have left
 * stand behind the others): it points into it. */
enum columba_error document_of(const struct topology *topology, struct arena *arena,
                               struct topology_spec *out_spec);

#endif
