/*
 * A page of records. A source (keyspace_scan.h, change_stream.h) lists keys; the page reads as
 * many of them as fit; the source then says where the next page begins.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_RECORD_PAGE_H
#define COLUMBA_NODE_CORE_COORDINATOR_RECORD_PAGE_H

#include "node/core/coordinator/records/row_fetch.h"
#include "proto/record.h"

/* Listing keys, and reading them, each stop after this long, well before a client gives up. */
#define RECORD_PAGE_PHASE_MS 500u

/* It is op->request. */
struct record_page {
    struct row_fetch fetch;
    uint16_t keyspace;
    uint64_t types;
    uint64_t part;
    uint64_t parts;     /* 0: every owner is wanted */
    uint32_t selection; /* these two: of a scan, as in a KEYS_READ */
    struct slice table_names;
    op_next *listed; /* of a scan: what follows once the keys are listed */
    void *source;
    /* Fills in all but the records, from fetch.visited. False: no memory. */
    bool (*position_write)(struct core *core, struct op *op, struct message_records *response);
    struct record *records;
    uint32_t count;
    size_t bytes;
    bool has_imports;
    struct writer imports; /* as in the response */
    struct record *names;  /* with fetch.with_names: each has only an owner, and the name as key */
    uint32_t name_count;
};

bool record_page_wants(const struct record_page *page, struct slice key);
/* Lists the key if the client wants it. False: no memory. */
bool record_page_offer(struct op *op, struct slice key);
/* Reads the listed keys, responds and ends the operation. */
void record_page_send(struct core *core, struct op *op);

#endif
