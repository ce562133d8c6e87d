#include "node/core/coordinator/messages/watermark.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

struct watermark {
    struct id conversation;
    struct id up_to;
    bool is_confirmed; /* the newest message was read at the keyspace's level */
    op_next *next;
};

/* The first row is the newest one. */
static bool is_ahead_of(const struct id *up_to, struct slice newest)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, newest);
    if (!packed_reader_next(&reader, &row) || row.clustering.size != ID_BYTES) {
        return true;
    }
    struct id message = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
    return id_compare(up_to, &message) > 0;
}

static void newest_ask(struct core *core, struct op *op, enum consistency level);

/* Below a quorum a replica that is behind may not have what a quorum knows, so a refusal is
 * confirmed. */
static void newest_read(struct core *core, struct op *op)
{
    const struct watermark *mark = op->watermark;
    bool is_ahead = op->status.error == COLUMBA_OK && is_ahead_of(&mark->up_to, op->read->packed);
    if (is_ahead && !mark->is_confirmed) {
        newest_ask(core, op, level_reads(core, &mark->conversation));
        return;
    }
    if (is_ahead) {
        op->status = (struct message_status){
            .error = ERR_UNKNOWN_MESSAGE,
            .text = slice_of_text("the position is ahead of the newest message")};
    }
    mark->next(core, op);
}

static void newest_ask(struct core *core, struct op *op, enum consistency level)
{
    struct watermark *mark = op->watermark;
    COLUMBA_ASSERT(!mark->is_confirmed); /* it is asked a second time at most */
    struct partition partition = partition_conversation(&core->cluster, &mark->conversation);
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_SHOWS_UNDECIDED};
    mark->is_confirmed = level == level_reads(core, &mark->conversation);
    shared_read_start(core, op, &partition, &query, level, newest_read);
}

/* A reader has usually just loaded the page here. Other replicas could only add newer messages. */
static bool is_within_cached_page(struct core *core, const struct id *conversation,
                                  const struct id *up_to)
{
    if (core->history_cache.buckets == NULL) {
        return false;
    }
    const struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, conversation),
                                .partition = *conversation,
                                .table = TABLE_MESSAGE};
    const struct key_bytes prefix = row_key_encode(&key);
    COLUMBA_ASSERT(prefix.size == KEY_PREFIX_BYTES);
    const struct cached_page *page =
        history_cache_get(&core->history_cache, prefix.bytes, core->batch.durable);
    return page != NULL && !is_ahead_of(up_to, page->rows.packed);
}

void watermark_check(struct core *core, struct op *op, const struct id *conversation,
                     const struct id *up_to, op_next *next)
{
    if (is_within_cached_page(core, conversation, up_to)) {
        op->status = (struct message_status){.error = COLUMBA_OK};
        next(core, op);
        return;
    }
    op->watermark = op_allocate(op, sizeof(*op->watermark));
    if (op->watermark == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    *op->watermark =
        (struct watermark){.conversation = *conversation, .up_to = *up_to, .next = next};
    newest_ask(core, op, level_for_loading(core, op, conversation));
}
