#include "node/core/coordinator/records/change_stream.h"

#include "base/assert.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"

#define POSITION_FORMAT 1u
#define POSITION_HEAD_BYTES 3u
#define POSITION_ENTRY_BYTES (ID_BYTES + 16u)
/* With incarnation 0: the node was down when the stream began, so whatever it retains will do. */
#define SEQUENCE_RETAINED 1u
/* From all nodes together, for one page. */
#define ENTRIES_MAX 4096u
_Static_assert(ENTRIES_MAX >= NODES_MAX, "every log advances");

struct log_cursor {
    uint64_t incarnation;
    uint64_t sequence;
    uint64_t reached_ms; /* the time of the entry at which the cursor stopped */
    bool has_response;
    struct message_keys response;
    struct reader unlisted;
};

struct change_stream {
    uint32_t awaited;
    uint32_t responses;
    uint16_t count;
    uint8_t bounds[2][sizeof(uint32_t)]; /* of the part, for the requests */
    struct log_cursor logs[];            /* by position in the topology */
};

static struct change_stream *stream_of(const struct op *op)
{
    return ((const struct record_page *)op->request)->source;
}

/* Moves past the entries that the page covers. True: the log has more. */
static bool cursor_advance(const struct record_page *page, struct log_cursor *log)
{
    struct reader reader = reader_of(log->response.packed);
    struct change_entry entry;
    COLUMBA_ASSERT(log->has_response && log->response.incarnation != 0);
    log->incarnation = log->response.incarnation;
    while (change_entry_next(&reader, &entry)) {
        COLUMBA_ASSERT(entry.sequence < log->response.end); /* response_is_valid */
        log->sequence = entry.sequence;
        log->reached_ms = entry.unix_ms;
        if (record_page_wants(page, entry.key) && !row_fetch_has_visited(&page->fetch, entry.key)) {
            return true;
        }
        log->sequence++;
    }
    log->sequence = log->response.more ? log->sequence : log->response.end;
    return log->response.more;
}

static bool position_write(struct core *core, struct op *op, struct message_records *response)
{
    const struct record_page *page = op->request;
    struct change_stream *stream = stream_of(op);
    const size_t size = POSITION_HEAD_BYTES + (size_t)stream->count * POSITION_ENTRY_BYTES;
    uint8_t *buffer = op_allocate(op, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    writer_u8(&writer, POSITION_FORMAT);
    writer_u16(&writer, page->keyspace);
    uint64_t reached_ms = core->unix_ms;
    for (uint16_t i = 0; i < stream->count; i++) {
        struct log_cursor *log = &stream->logs[i];
        if (log->has_response && cursor_advance(page, log)) {
            response->more = true;
            reached_ms = log->reached_ms < reached_ms ? log->reached_ms : reached_ms;
        }
        writer_id(&writer, &core->cluster.topology->nodes[i].host_id);
        writer_u64(&writer, log->incarnation);
        writer_u64(&writer, log->sequence);
    }
    response->position = writer_done(&writer);
    COLUMBA_ASSERT(!writer.failed && response->position.size == size);
    COLUMBA_ASSERT(stream->responses > 0);
    response->nodes_unread = stream->count - stream->responses;
    response->reached_ms = reached_ms;
    return true;
}

/* The log whose next entry is the oldest; NULL: none has one. In this order the replicas' entries
 * for one write mostly fall into one page, and become one record. The page ends with a log that
 * has more, because a replica that missed those writes would report later ones ahead of them. */
static struct log_cursor *oldest_log(struct change_stream *stream)
{
    struct log_cursor *oldest = NULL;
    uint64_t oldest_ms = 0;
    for (uint16_t i = 0; i < stream->count; i++) {
        struct reader ahead = stream->logs[i].unlisted;
        struct change_entry entry;
        if (stream->logs[i].has_response && stream->logs[i].response.more &&
            reader_left(&ahead) == 0) {
            return NULL;
        }
        if (stream->logs[i].has_response && change_entry_next(&ahead, &entry) &&
            (oldest == NULL || entry.unix_ms < oldest_ms)) {
            oldest = &stream->logs[i];
            oldest_ms = entry.unix_ms;
        }
    }
    return oldest;
}

/* Also from entries that were not listed, because the position passes those of a visited key. */
static void imports_note(struct record_page *page, const struct log_cursor *log)
{
    struct reader reader = reader_of(log->response.packed);
    struct change_entry entry;
    while (log->has_response && change_entry_next(&reader, &entry)) {
        struct fetch_key *key = entry.is_import ? row_fetch_find(&page->fetch, entry.key) : NULL;
        if (key != NULL && entry.unix_ms > key->imported_at_ms) {
            key->imported_at_ms = entry.unix_ms;
            page->has_imports = true;
        }
    }
}

static void logs_read(struct core *core, struct op *op)
{
    const struct row_fetch *fetch = op->request;
    struct change_stream *stream = stream_of(op);
    struct change_entry entry;
    COLUMBA_ASSERT(stream->responses + stream->awaited <= stream->count);
    COLUMBA_ASSERT(fetch->wanted == 0); /* the last response and the deadline exclude each other */
    if (stream->responses == 0) {
        op_refuse(core, op, ERR_UNAVAILABLE, "no node's change log could be read");
        return;
    }
    for (struct log_cursor *log = oldest_log(stream); log != NULL && fetch->wanted < fetch->limit;
         log = oldest_log(stream)) {
        if (change_entry_next(&log->unlisted, &entry) && !record_page_offer(op, entry.key)) {
            op_refuse(core, op, ERR_NO_MEMORY, NULL);
            return;
        }
    }
    for (uint16_t i = 0; i < stream->count; i++) {
        imports_note(op->request, &stream->logs[i]);
    }
    record_page_send(core, op);
}

static bool response_is_valid(const struct log_cursor *log, const struct message_keys *response)
{
    struct reader reader = reader_of(response->packed);
    struct change_entry entry;
    uint64_t next = response->incarnation == log->incarnation ? log->sequence : 0;
    while (change_entry_next(&reader, &entry)) {
        if (entry.sequence < next || entry.sequence >= response->end) {
            return false;
        }
        next = entry.sequence + 1;
    }
    return !reader.failed && response->incarnation != 0 && next <= response->end &&
           (response->packed.size > 0 || !response->more);
}

static void node_responded(struct core *core, struct op *op, uint16_t node,
                           const struct message *message)
{
    struct change_stream *stream = stream_of(op);
    struct log_cursor *log = &stream->logs[core->cluster.peers[node].position];
    const enum columba_error error =
        message->type == MESSAGE_KEYS ? message->keys.error : ERR_BAD_ANSWER;
    if (error == ERR_POSITION_EXPIRED) {
        op_refuse(core, op, error, NULL);
        return;
    }
    if (error == ERR_CONFIGURATION) {
        op_refuse(core, op, error,
                  "the change stream is off: set change_retention on every node and restart it");
        return;
    }
    if (error == COLUMBA_OK && response_is_valid(log, &message->keys)) {
        log->response = message->keys;
        log->has_response = op_keep(op, message->keys.packed, &log->response.packed);
        log->unlisted = reader_of(log->response.packed);
        stream->responses += log->has_response;
    }
    COLUMBA_ASSERT(stream->awaited > 0);
    stream->awaited--;
    if (stream->awaited == 0) {
        logs_read(core, op);
    }
}

static bool position_read(const struct core *core, struct op *op, struct slice position)
{
    const struct record_page *page = op->request;
    struct change_stream *stream = stream_of(op);
    struct reader reader = reader_of(position);
    if (reader_u8(&reader) != POSITION_FORMAT || reader_u16(&reader) != page->keyspace ||
        reader_left(&reader) == 0 ||
        reader_left(&reader) > (size_t)NODES_MAX * POSITION_ENTRY_BYTES) {
        return false;
    }
    while (!reader.failed && reader_left(&reader) > 0) {
        const struct id host = reader_id(&reader);
        const uint64_t incarnation = reader_u64(&reader);
        const uint64_t sequence = reader_u64(&reader);
        for (uint16_t i = 0; i < stream->count; i++) {
            if (id_equal(&core->cluster.topology->nodes[i].host_id, &host)) {
                stream->logs[i] =
                    (struct log_cursor){.incarnation = incarnation, .sequence = sequence};
            }
        }
    }
    return !reader.failed;
}

/* How the lowest id of a part begins, by record_part_of. Empty: it is past the last part. */
static struct slice part_bound(uint64_t part, uint64_t parts, uint8_t buffer[sizeof(uint32_t)])
{
    COLUMBA_ASSERT(parts <= RECORD_PARTS_MAX);
    if (part >= parts) {
        return slice_of(NULL, 0);
    }
    bytes_put_u32_be(buffer, (uint32_t)((part * RECORD_PARTS_MAX + (parts - 1)) / parts));
    return slice_of(buffer, sizeof(uint32_t));
}

static void log_request(struct core *core, struct op *op, uint16_t index, enum keys_source source)
{
    const struct record_page *page = op->request;
    struct change_stream *stream = stream_of(op);
    COLUMBA_ASSERT(index < stream->count && stream->count <= NODES_MAX);
    const uint16_t node = core->cluster.handles[index];
    const uint32_t share = ENTRIES_MAX / stream->count;
    const bool is_up = node == core->config.self || core->cluster.peers[node].state == PEER_UP;
    struct message *message = is_up ? effects_message(&core->effects, MESSAGE_KEYS_READ) : NULL;
    if (message != NULL) {
        message->keys_read =
            (struct message_keys_read){.source = source,
                                       .tables = record_tables_of(page->types),
                                       .limit = share < PAGE_MAX_ROWS ? share : PAGE_MAX_ROWS,
                                       .incarnation = stream->logs[index].incarnation,
                                       .sequence = stream->logs[index].sequence};
        message->keys_read.begin = part_bound(page->part, page->parts, stream->bounds[0]);
        message->keys_read.end = part_bound(page->part + 1, page->parts, stream->bounds[1]);
        stream->awaited++;
        mail_ask(core, node, op_reference(op), message);
    }
}

void change_stream_begin(struct core *core, struct op *op, struct slice position)
{
    struct record_page *page = op->request;
    const uint16_t count = core->cluster.topology->node_count;
    struct change_stream *stream =
        op_allocate(op, sizeof(*stream) + count * sizeof(stream->logs[0]));
    if (stream == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    stream->count = count;
    page->source = stream;
    page->position_write = position_write;
    if (position.size > 0 && !position_read(core, op, position)) {
        op_refuse(core, op, ERR_INVALID, "the position is not from this keyspace's change stream");
        return;
    }
    op->answered = node_responded;
    op_deadline_set(core, op, DEADLINE_READ, logs_read);
    for (uint16_t i = 0; i < count; i++) {
        struct log_cursor *log = &stream->logs[i];
        if (position.size == 0) {
            log->sequence = SEQUENCE_RETAINED;
            log_request(core, op, i, KEYS_OF_LOG_END);
        } else {
            const bool was_down = log->incarnation == 0 && log->sequence == SEQUENCE_RETAINED;
            log_request(core, op, i, was_down ? KEYS_OF_LOG_RETAINED : KEYS_OF_LOG);
        }
    }
}
