#include "node/core/replica/read_batch.h"

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/replica/read.h"
#include "node/core/state.h"
#include "ring/token.h"

struct batch_results {
    uint32_t count;
    uint32_t pending;
    size_t row_bytes;
    struct message_rows results[];
};

static bool request_is_valid(const struct message_read_batch *request)
{
    if (request->key_count == 0 || request->flags.size != request->key_count) {
        return false;
    }
    for (uint32_t i = 0; i < request->key_count; i++) {
        if ((request->flags.data[i] & ~READ_BATCH_FLAGS) != 0) {
            return false;
        }
    }
    return true;
}

static struct message_rows result_keep(struct op *op, struct message_rows rows)
{
    struct batch_results *batch = op->request;
    if (batch->row_bytes + rows.packed.size > PAGE_MAX_BYTES) {
        return (struct message_rows){.error = ERR_TOO_LARGE};
    }
    batch->row_bytes += rows.packed.size;
    COLUMBA_ASSERT(rows.digest.size == 0 || rows.packed.size == 0);
    struct slice *bytes = rows.digest.size > 0 ? &rows.digest : &rows.packed;
    if (!op_keep(op, *bytes, bytes)) {
        return (struct message_rows){.error = ERR_NO_MEMORY};
    }
    return rows;
}

/* `to` holds the batch's operation, and the key's index as its request id. */
static void key_done(struct core *core, const struct answer_to *to, const struct message_rows *rows)
{
    struct op *op = op_find(core, to->op);
    COLUMBA_ASSERT(op != NULL);
    struct batch_results *batch = op->request;
    COLUMBA_ASSERT(batch->pending > 0 && to->request_id < batch->count);
    batch->results[to->request_id] = result_keep(op, *rows);
    batch->pending--;
    if (batch->pending > 0) {
        return;
    }
    struct message *response = effects_message(&core->effects, MESSAGE_ROWS_BATCH);
    if (response != NULL) {
        response->rows_batch.results = batch->results;
        response->rows_batch.result_count = batch->count;
    }
    op_reply(core, op, response);
    op_end(core, op);
}

static void key_read(struct core *core, const struct op *op,
                     const struct message_read_batch *request, uint32_t index)
{
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, request->keys[index].clustering.bytes, ID_BYTES);
    const struct message_read query = {.topology_version = request->topology_version,
                                       .partition_kind = PARTITION_CONVERSATION,
                                       .partition = request->keys[index].conversation,
                                       .table = TABLE_MESSAGE,
                                       .keys = slice_of(key, sizeof key),
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = request->flags.data[index],
                                       .digest_key = request->digest_key,
                                       .unix_ms = request->unix_ms,
                                       .fingerprint_key = request->fingerprint_key};
    const struct answer_to to = {.op = op_reference(op), .request_id = index};
    replica_read_with(core, &query, &to, key_done);
}

void replica_read_batch(struct core *core, const struct message_read_batch *request,
                        const struct answer_to *to)
{
    COLUMBA_ASSERT(to->connection != 0 && request->key_count <= READ_BATCH_MAX);
    if (!request_is_valid(request)) {
        core_refuse(core, to->connection, to->request_id, ERR_INVALID,
                    "a batch of reads needs keys, and one byte of known flags for each");
        return;
    }
    struct op *op = op_begin(core);
    if (op == NULL) {
        core_reply_status(core, to->connection, to->request_id,
                          &(struct message_status){.error = ERR_OVERLOADED});
        return;
    }
    op->connection = to->connection;
    op->request_id = to->request_id;
    struct batch_results *batch =
        op_allocate(op, sizeof *batch + request->key_count * sizeof batch->results[0]);
    if (batch == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    batch->count = request->key_count;
    batch->pending = request->key_count;
    op->request = batch;
    for (uint32_t i = 0; i < request->key_count; i++) {
        key_read(core, op, request, i);
    }
}
