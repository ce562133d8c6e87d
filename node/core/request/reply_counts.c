#include "node/core/request/reply_counts.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/messages/thread_read.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"

/* Pages of replies that one request reads. */
#define ROUNDS_MAX 8U

struct counting {
    struct thread_read read;
    struct message_history page;
    struct message_history_row *rows;
    uint32_t complete; /* rows whose counts are final */
    uint32_t rounds;
    struct id reader;
    struct slice windows;
    struct id cleared;
};

/* Passes the rows in front of this parent. NULL: it is not on the page. */
static struct message_history_row *parent_reach(struct counting *counting, const struct id *parent)
{
    for (; counting->complete < counting->page.row_count; counting->complete++) {
        struct message_history_row *row = &counting->rows[counting->complete];
        const int order = id_compare(&row->message, parent);
        if (counting->read.oldest_first ? order >= 0 : order <= 0) {
            return order == 0 ? row : NULL;
        }
    }
    return NULL;
}

static enum columba_error replies_count(const struct core *core, struct op *op)
{
    struct counting *counting = op->request;
    const struct message_view view = {.user = counting->reader, .now_ms = clock_message_ms(core)};
    struct packed_reader reader;
    struct packed_row packed;
    struct message_history_row reply;
    packed_reader_init(&reader, op->read->packed);
    for (uint32_t i = 0; packed_reader_next(&reader, &packed); i++) {
        COLUMBA_ASSERT(i < counting->read.count);
        struct message_history_row *parent =
            parent_reach(counting, &counting->read.entries[i].parent);
        const enum columba_error sight = reader_sees(op, counting->windows, &packed);
        if (sight == ERR_NO_MEMORY) {
            return sight;
        }
        if (parent != NULL && sight == COLUMBA_OK && message_row_show(&packed, &view, &reply) &&
            id_compare(&reply.message, &counting->cleared) > 0) {
            parent->reply_count_is_at_least = parent->reply_count == REPLY_COUNT_MAX;
            parent->reply_count += parent->reply_count_is_at_least ? 0 : 1;
        }
    }
    return COLUMBA_OK;
}

/* Sets where the next round begins. False: there is none, and the page is final. */
static bool round_prepare(struct counting *counting)
{
    struct thread_read *read = &counting->read;
    struct message_history_row *open = parent_reach(counting, &read->last.parent);
    counting->rounds++;
    const bool is_last = counting->rounds == ROUNDS_MAX;
    if (open != NULL &&
        (open->reply_count == REPLY_COUNT_MAX || (is_last && counting->complete == 0))) {
        open->reply_count_is_at_least = true;
        open = NULL;
        counting->complete++;
    }
    if (counting->complete == counting->page.row_count) {
        return false;
    }
    if (is_last) {
        COLUMBA_ASSERT(counting->complete > 0); /* the first round began at the first row */
        counting->page.row_count = counting->complete;
        counting->page.more = true;
        counting->page.next = counting->rows[counting->complete - 1].message;
        return false;
    }
    /* A few large replies must not keep all later rounds small. */
    read->limit = read->limit < PAGE_MAX_ROWS / 4 ? 4 * read->limit : PAGE_MAX_ROWS;
    const struct thread_key next = {.parent = counting->rows[counting->complete].message};
    *(read->oldest_first ? &read->after : &read->before) = open != NULL ? read->last : next;
    return true;
}

static void round_done(struct core *core, struct op *op)
{
    struct counting *counting = op->request;
    if (op->status.error == COLUMBA_OK) {
        op->status.error = replies_count(core, op);
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (counting->read.more && round_prepare(counting)) {
        thread_read_start(core, op, &counting->read);
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_HISTORY);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->history = counting->page;
    op_reply(core, op, message);
    op_end(core, op);
}

/* NULL: no memory. */
static struct message_history_row *rows_keep(struct op *op, const struct message_history *page)
{
    struct message_history_row *rows = op_allocate(op, page->row_count * sizeof(*rows));
    for (uint32_t i = 0; rows != NULL && i < page->row_count; i++) {
        struct message_history_row *row = &rows[i];
        *row = page->rows[i];
        if (!op_keep(op, row->content, &row->content) || !op_keep(op, row->edited, &row->edited) ||
            !op_keep(op, row->marks, &row->marks) || !op_keep(op, row->totals, &row->totals) ||
            !op_keep(op, row->deleted_sender, &row->deleted_sender)) {
            return NULL;
        }
    }
    return rows;
}

void reply_counts_respond(struct core *core, struct op *op,
                          const struct message_history_read *asked,
                          const struct message_history *page)
{
    COLUMBA_ASSERT(page->row_count > 0);
    struct counting *counting = op_allocate(op, sizeof(*counting));
    struct message_history_row *rows = rows_keep(op, page);
    if (counting == NULL || rows == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const uint32_t last = page->row_count - 1;
    *counting = (struct counting){.page = *page, .rows = rows, .reader = asked->reader};
    counting->page.rows = rows;
    counting->read =
        (struct thread_read){.conversation = asked->conversation,
                             .level = level_for_reading(core, op, &asked->conversation),
                             .after.parent = rows[asked->oldest_first ? 0 : last].message,
                             .before.parent = rows[asked->oldest_first ? last : 0].message,
                             .oldest_first = asked->oldest_first,
                             .limit = PAGE_MAX_ROWS,
                             .done = round_done};
    if (!id_is_zero(&asked->reader)) {
        counting->windows = op->admission->reads;
        counting->cleared = op->admission->cleared;
    }
    op->request = counting;
    thread_read_start(core, op, &counting->read);
}
