/*
 * RECORDS_READ: a page of all records of a keyspace, or of those that changed.
 */
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/records/change_stream.h"
#include "node/core/coordinator/records/keyspace_scan.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

void request_records_read(struct core *core, const struct event *event)
{
    const struct message_records_read *request = &event->request.message->records_read;
    if ((request->types & ~record_types_all()) != 0 || request->limit > RECORDS_MAX) {
        request_reject(core, event, ERR_INVALID,
                       "a record type is unknown, or the limit is above 500");
        return;
    }
    if ((request->parts != 0 || request->part != 0) &&
        (!request->is_stream || request->part >= request->parts ||
         request->parts > RECORD_PARTS_MAX)) {
        request_reject(core, event, ERR_INVALID,
                       "only the change stream has parts: at most 2^32, numbered from 0");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct record_page));
    if (op == NULL) {
        return;
    }
    struct record_page *page = op->request;
    struct id in_keyspace = {{0}};
    id_keyspace_set(&in_keyspace, event->request.keyspace);
    page->keyspace = event->request.keyspace;
    const uint64_t omitted = request->with_unlinks ? 0 : table_bit(RECORD_UNLINK);
    page->types = request->types == 0 ? record_types_all() & ~omitted : request->types;
    page->part = request->part;
    page->parts = request->parts;
    page->fetch.level = level_for_reading(core, op, &in_keyspace);
    page->fetch.with_messages = true;
    page->fetch.with_names = request->with_names;
    page->listed = record_page_send;
    if (!row_fetch_init(op, request->limit == 0 ? RECORDS_MAX : request->limit)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (request->is_stream) {
        /* A weaker read could follow a record with an older state of it. */
        page->fetch.level = cluster_device_level(&core->cluster, &in_keyspace);
        change_stream_begin(core, op, request->position);
    } else {
        keyspace_scan_begin(core, op, request->position);
    }
}
