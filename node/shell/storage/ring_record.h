/*
 * What a node keeps of the ring that the nodes have agreed on, in node.json: the document by which
 * it works (ring/document.h), and how far it is with it (ring/ring_change.h). As long as the
 * cluster is the configuration's list there is no such record.
 *
 *   "ring": {"document": hex, "refuses": n, "settled": n}
 */
#ifndef COLUMBA_NODE_SHELL_RING_RECORD_H
#define COLUMBA_NODE_SHELL_RING_RECORD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/slice.h"
#include "node/shell/storage/node_file.h"

struct ring_record {
    struct slice document; /* the record's own memory; empty: there is no record */
    uint64_t refuses;
    uint64_t settled;
    bool is_of_lost; /* made for a node whose place's data are gone; not kept */
    /* For a new directory in a restored cluster: a peer's "restored" (lineage.h). Or NULL. */
    json_t *restored;
};

/* Copies the document. ERR_NO_MEMORY. */
enum columba_error ring_record_make(struct slice document, struct ring_record *out_record);
/* That of a data directory, which need not exist. ERR_CORRUPT, ERR_IO, ERR_NO_MEMORY: out_text says
 * why. */
enum columba_error ring_record_read(const char *directory, struct ring_record *out_record,
                                    char out_text[NODE_FILE_TEXT_BYTES]);
/* That in what a node.json says, which may have none. ERR_CORRUPT, ERR_NO_MEMORY. */
enum columba_error ring_record_take(const json_t *file, struct ring_record *out_record);
/* Of a document as hex digits. ERR_CORRUPT: `hex` is NULL or something else; ERR_NO_MEMORY. */
enum columba_error ring_record_of_text(const char *hex, struct ring_record *out_record);
void ring_record_clear(struct ring_record *record);
/* A new object, or NULL for want of memory. */
json_t *ring_record_describe(const struct ring_record *record);
/* What whoever changes the ring, or joins it, is answered (admin.h); likewise. */
json_t *ring_record_tell(uint64_t version, struct slice document);

#endif
