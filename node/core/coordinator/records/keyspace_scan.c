#include "node/core/coordinator/records/keyspace_scan.h"

#include "node/core/coordinator/records/record_row.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/peer_status.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* Bounds the responses that one page keeps. */
#define ROUNDS_MAX 64u

struct keyspace_scan {
    struct key_bytes next; /* everything before it is listed */
    struct key_bytes end;  /* of the keyspace */
    uint64_t due_ms;
    uint32_t rounds;
    const struct message *request;
    struct slice horizon; /* every response of this round is complete before it */
    const struct replica_set *replicas;
    struct consistency_plan plan;
    uint16_t possible; /* replicas that have not failed */
    uint16_t responded;
    struct reader keys[REPLICAS_MAX];
};

static void round_begin(struct core *core, struct op *op);

static struct keyspace_scan *scan_of(const struct op *op)
{
    return ((const struct record_page *)op->request)->source;
}

static void next_set(struct keyspace_scan *scan, struct slice key)
{
    COLUMBA_ASSERT(key.size > 0 && key.size <= KEY_MAX_BYTES);
    scan->next.size = (uint8_t)key.size;
    memcpy(scan->next.bytes, key.data, key.size);
}

static bool has_more(const struct keyspace_scan *scan)
{
    return slice_compare(key_slice(&scan->next), key_slice(&scan->end)) < 0;
}

static bool position_write(struct core *core, struct op *op, struct message_records *response)
{
    (void)core;
    const struct row_fetch *fetch = op->request;
    struct keyspace_scan *scan = scan_of(op);
    if (fetch->visited < fetch->count) {
        const struct fetch_key *next = &fetch->keys[fetch->visited];
        /* The scan has passed a message that is only read for its reactions, and a partition's name
         * is stored after its rows. */
        const uint8_t table = row_key_table(next->key);
        const bool is_aside =
            next->is_context && (table == TABLE_MESSAGE || table == TABLE_PARTITION);
        next_set(scan, next[is_aside ? 1 : 0].key);
    }
    response->position = key_slice(&scan->next);
    response->more = has_more(scan);
    return true;
}

/* Removes the lowest key from the responses. Returns the horizon when none is before it. */
static struct slice lowest_take(struct keyspace_scan *scan)
{
    struct slice lowest = scan->horizon;
    for (unsigned i = 0; i < scan->replicas->count; i++) {
        struct reader ahead = scan->keys[i];
        const struct slice key = reader_sized(&ahead);
        lowest = !ahead.failed && slice_compare(key, lowest) < 0 ? key : lowest;
    }
    for (unsigned i = 0; i < scan->replicas->count; i++) {
        struct reader ahead = scan->keys[i];
        if (slice_equal(reader_sized(&ahead), lowest)) {
            scan->keys[i] = ahead;
        }
    }
    return lowest;
}

static void round_end(struct core *core, struct op *op)
{
    const struct row_fetch *fetch = op->request;
    struct keyspace_scan *scan = scan_of(op);
    struct slice key = lowest_take(scan);
    for (; !slice_equal(key, scan->horizon) && fetch->wanted < fetch->limit;
         key = lowest_take(scan)) {
        if (!record_page_offer(op, key)) {
            op_refuse(core, op, ERR_NO_MEMORY, NULL);
            return;
        }
    }
    next_set(scan, key);
    round_begin(core, op);
}

static bool keys_are_valid(const struct message_keys_read *request,
                           const struct message_keys *response, struct slice *out_last)
{
    struct reader reader = reader_of(response->packed);
    struct slice last = request->begin;
    for (bool is_first = true; reader_left(&reader) > 0; is_first = false) {
        const struct slice key = reader_sized(&reader);
        const int order = slice_compare(last, key);
        struct slice clustering;
        if (!row_key_clustering(key, &clustering) || order > 0 || (order == 0 && !is_first)) {
            return false;
        }
        last = key;
    }
    *out_last = last;
    return slice_compare(last, request->end) < 0 &&
           !(response->more && slice_equal(last, request->begin));
}

static enum columba_error response_keep(struct op *op, const struct message *message,
                                        struct reader *out_keys)
{
    struct keyspace_scan *scan = scan_of(op);
    if (message->type != MESSAGE_KEYS) {
        return peer_refusal(message, ERR_BAD_ANSWER);
    }
    struct message_keys response = message->keys;
    struct slice last;
    if (response.error != COLUMBA_OK) {
        return response.error;
    }
    if (!op_keep(op, response.packed, &response.packed)) {
        return ERR_NO_MEMORY;
    }
    if (!keys_are_valid(&scan->request->keys_read, &response, &last)) {
        return ERR_BAD_ANSWER;
    }
    if (response.more && slice_compare(last, scan->horizon) < 0) {
        scan->horizon = last;
    }
    *out_keys = reader_of(response.packed);
    return COLUMBA_OK;
}

static void replica_responded(struct core *core, struct op *op, uint16_t node,
                              const struct message *message)
{
    struct keyspace_scan *scan = scan_of(op);
    const uint16_t bit = replicas_bit(&core->cluster, scan->replicas, node);
    COLUMBA_ASSERT(bit != 0);
    const enum columba_error error = response_keep(op, message, &scan->keys[__builtin_ctz(bit)]);
    if (error == COLUMBA_OK) {
        scan->responded |= bit;
    } else {
        scan->possible &= (uint16_t)~bit;
    }
    if (consistency_is_met(&scan->plan, scan->responded)) {
        round_end(core, op);
    } else if (!consistency_is_met(&scan->plan, scan->possible)) {
        op_refuse(core, op, error, NULL);
    }
}

static void round_timed_out(struct core *core, struct op *op)
{
    op_refuse(core, op, ERR_TIMEOUT, NULL);
}

/* NULL: no memory. */
static const struct message *request_make(struct core *core, struct op *op, uint64_t last_token)
{
    const struct record_page *page = op->request;
    const struct key_bytes end = tokens_end_key(last_token);
    struct message *message = op_allocate(op, sizeof(*message));
    if (message == NULL) {
        return NULL;
    }
    *message = (struct message){.type = MESSAGE_KEYS_READ,
                                .keys_read = {.source = KEYS_OF_RANGE,
                                              .tables = record_tables_of(page->types),
                                              .selection = page->selection,
                                              .table_names = page->table_names,
                                              .limit = page->fetch.limit - page->fetch.wanted,
                                              .topology_version = core->cluster.topology->version}};
    return op_keep(op, key_slice(&scan_of(op)->next), &message->keys_read.begin) &&
                   op_keep(op, key_slice(&end), &message->keys_read.end)
               ? message
               : NULL;
}

static void round_send(struct core *core, struct op *op)
{
    struct keyspace_scan *scan = scan_of(op);
    scan->horizon = scan->request->keys_read.end;
    scan->responded = 0;
    for (unsigned i = 0; i < REPLICAS_MAX; i++) {
        scan->keys[i] = reader_of(slice_of_text(""));
    }
    op_phase_next(op);
    op->answered = replica_responded;
    op_deadline_set(core, op, DEADLINE_READ, round_timed_out);
    mail_ask_all(core, scan->replicas, scan->possible, op_reference(op), scan->request);
}

static void round_begin(struct core *core, struct op *op)
{
    const struct row_fetch *fetch = op->request;
    struct keyspace_scan *scan = scan_of(op);
    const struct cluster *cluster = &core->cluster;
    if (!has_more(scan) || fetch->wanted == fetch->limit || scan->rounds++ == ROUNDS_MAX ||
        core->now_ms > scan->due_ms) {
        ((const struct record_page *)op->request)->listed(core, op);
        return;
    }
    const struct ring_range range =
        placement_range_at(cluster->topology, bytes_get_u64_be(scan->next.bytes));
    scan->replicas = range.replicas;
    scan->possible = replicas_alive(cluster, range.replicas);
    scan->request = request_make(core, op, range.up_to);
    consistency_plan_init(&scan->plan, cluster->topology, range.replicas, fetch->level,
                          cluster_datacenter(cluster));
    if (op_is_traced(op)) {
        trace_plan(core, op, TRACE_READ, range.replicas, fetch->level, scan->plan.needed);
    }
    if (scan->request == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (!consistency_is_met(&scan->plan, scan->possible)) {
        op_refuse(core, op, ERR_UNAVAILABLE,
                  "too few replicas of a part of the keyspace are alive");
    } else {
        round_send(core, op);
    }
}

void keyspace_scan_begin(struct core *core, struct op *op, struct slice position)
{
    struct record_page *page = op->request;
    struct keyspace_scan *scan = op_allocate(op, sizeof(*scan));
    if (scan == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    scan->next = tokens_begin_key(token_keyspace_first(page->keyspace));
    scan->end = tokens_end_key(token_keyspace_last(page->keyspace));
    scan->due_ms = core->now_ms + RECORD_PAGE_PHASE_MS;
    page->source = scan;
    page->position_write = position_write;
    if (position.size > 0) {
        if (position.size < sizeof(uint64_t) || position.size > KEY_MAX_BYTES ||
            slice_compare(position, key_slice(&scan->next)) < 0 ||
            slice_compare(position, key_slice(&scan->end)) > 0) {
            op_refuse(core, op, ERR_INVALID, "the position is not from a scan of this keyspace");
            return;
        }
        next_set(scan, position);
    }
    round_begin(core, op);
}
