/*
 * HISTORY_READ: a page of a conversation's messages, in either order.
 *
 * What the reader is not to see (what was sent while it was no member, messages that are over, that
 * they deleted for themselves, of other senders, deleted ones if they are not wanted) is read and
 * left out. Where that leaves nothing, the next rows are looked at; after LOOKS_MAX the page is
 * answered empty, with the place to go on from. So a request's work is bounded, however long the
 * run of such messages. What nobody is to see any more the replicas leave out, from the second look
 * on, or from the first where deleted messages are not wanted, or many are known to be over
 * (coordinator/read_living.h).
 */
#include "base/assert.h"
#include "node/core/coordinator/crowd/join.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/coordinator/messages/thread_read.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_living.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/coordinator/sync/first_load.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/reply_counts.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/content.h"

/* What is asked for when no limit is said. */
#define HISTORY_ROWS_DEFAULT 50u
/* Reads of one request. */
#define LOOKS_MAX 8u

struct history {
    struct message_history_read asked;
    uint32_t limit;
    uint32_t looks;
    struct slice reads; /* of the reader: coordinator/reading.h */
    struct id next;     /* where a look ended that passed over messages; zero: at its last row */
};

static void history_look(struct core *core, struct op *op);

static bool history_is_filtered(const struct history *history)
{
    return !id_is_zero(&history->asked.sender) || history->asked.type != 0;
}

/* Of whom, and of which type: those of the newest edit. */
static bool row_is_wanted(const struct message_history_read *asked,
                          const struct message_history_row *row)
{
    bool is_any = id_is_zero(&asked->sender) && asked->type == 0;
    struct content content;
    if (asked->only_pinned && id_is_zero(&row->pinned_by)) {
        return false;
    }
    if (row->is_deleted) {
        struct id sender = id_of_name_beside(&asked->conversation, ID_USER, row->deleted_sender);
        return !asked->without_deleted && asked->type == 0 &&
               (is_any || id_equal(&sender, &asked->sender));
    }
    if (is_any) {
        return true;
    }
    if (content_decode(row->edited.size > 0 ? row->edited : row->content, &content) != COLUMBA_OK) {
        return false;
    }
    struct id sender = id_of_name_beside(&asked->conversation, ID_USER, content.sender);
    return (id_is_zero(&asked->sender) || id_equal(&sender, &asked->sender)) &&
           (asked->type == 0 || content.type == asked->type);
}

/* The rows that are shown; page->next: the last one that was looked at. False: no memory. */
static bool rows_show(const struct core *core, struct op *op, struct message_history *page,
                      struct message_history_row *rows)
{
    const struct history *history = op->request;
    const struct message_view view = {.user = history->asked.reader,
                                      .now_ms = clock_message_ms(core)};
    struct packed_reader reader;
    struct packed_row packed;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &packed)) {
        COLUMBA_ASSERT(page->row_count <= history->limit);
        COLUMBA_ASSERT(page->row_count <= op->read->row_count);
        struct message_history_row *row = &rows[page->row_count];
        struct id message = clustering_to_id(TABLE_MESSAGE, packed.clustering.data);
        const enum columba_error sight = reader_sees(op, history->reads, &packed);
        if (sight == ERR_NO_MEMORY) {
            return false;
        }
        if (sight == COLUMBA_OK && message_row_show(&packed, &view, row) &&
            row_is_wanted(&history->asked, row)) {
            if (page->row_count == history->limit) {
                page->more = true;
                return true;
            }
            page->row_count++;
        }
        page->next = message;
    }
    if (page->more && !id_is_zero(&history->next)) {
        page->next = history->next;
    }
    return true;
}

static void history_existence_known(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    op_reply(core, op, effects_message(&core->effects, MESSAGE_HISTORY));
    op_end(core, op);
}

static void history_answer(struct core *core, struct op *op, const struct message_history *page)
{
    COLUMBA_ASSERT(page->row_count <= ((const struct history *)op->request)->limit);
    const struct message_history_read *request = &((const struct history *)op->request)->asked;
    if (request->with_reply_counts && page->row_count != 0) {
        reply_counts_respond(core, op, request, page);
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_HISTORY);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->history = *page;
    op_reply(core, op, message);
    op_end(core, op);
}

/* Pages that differ end where the shorter one does. They are mended now, so the same look is whole.
 */
static bool is_short_read(const struct op *op, const struct message_history *page)
{
    const struct history *history = op->request;
    return op->read->repaired_rows > 0 && page->more && page->row_count > 0 &&
           page->row_count < history->limit && history->looks < LOOKS_MAX;
}

static void history_joined(struct core *core, struct op *op);

/* Judges by the decoded rows, because a second pass over their cells would slow every page. Those
 * of a former member lack the stored totals. */
static bool join_begin(struct core *core, struct op *op, const struct message_history *page)
{
    const struct history *history = op->request;
    const struct id *conversation = &history->asked.conversation;
    uint64_t from;
    uint64_t until;
    const bool has_left = reading_span(history->reads, &from, &until) && until != UINT64_MAX;
    bool is_needed = has_left && page->row_count > 0 && crowd_join_is_needed(op);
    for (uint32_t i = 0; !is_needed && i < page->row_count; i++) {
        is_needed = page->rows[i].totals.data != NULL;
    }
    if (is_needed) {
        const struct crowd_join join = {.conversation = *conversation,
                                        .reader = history->asked.reader,
                                        .level = level_for_reading(core, op, conversation),
                                        .left_stamp = has_left ? until : 0};
        crowd_join(core, op, &join, history_joined);
    }
    return is_needed;
}

static void history_page_show(struct core *core, struct op *op, bool is_joined)
{
    struct history *history = op->request;
    COLUMBA_ASSERT(history->looks > 0 && history->looks <= LOOKS_MAX);
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (op->read->row_count == 0 && !op->read->more && history->looks == 1 &&
        !history->asked.only_pinned) {
        /* Nothing there: is it an empty page, or no conversation at all? */
        admission_begin(core, op, &history->asked.conversation, NULL, ADMIT_MEMBER,
                        history_existence_known);
        return;
    }
    struct message_history_row *rows =
        effects_allocate(&core->effects, (op->read->row_count + 1) * sizeof(rows[0]));
    struct message_history page = {.rows = rows, .more = op->read->more};
    if (rows == NULL || !rows_show(core, op, &page, rows)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (!is_joined && join_begin(core, op, &page)) {
        return;
    }
    if (history->asked.only_pinned && !page.more) {
        page.more = op->pins->more;
        page.next = op->pins->next;
        if (!page.more && history->reads.size > 0) {
            /* The last pin that was looked at may be one that this reader is not shown. */
            page.next = page.row_count > 0 ? rows[page.row_count - 1].message : (struct id){{0}};
        }
    }
    if (is_short_read(op, &page)) {
        history_look(core, op);
        return;
    }
    if (page.row_count > 0 || !page.more || history->looks == LOOKS_MAX) {
        history_answer(core, op, &page);
        return;
    }
    *(history->asked.oldest_first ? &history->asked.after : &history->asked.before) = page.next;
    history_look(core, op);
}

static void history_joined(struct core *core, struct op *op)
{
    struct history *history = op->request;
    history->next = (struct id){{0}}; /* the page may end earlier now */
    history_page_show(core, op, true);
}

static void history_page_read(struct core *core, struct op *op)
{
    history_page_show(core, op, false);
}

/*
 * Newest first in the store: what is older than `before` lies behind it, what is newer than
 * `after` in front of it. A trailing zero byte makes the first key behind an id.
 */
static void history_bounds(const struct message_history_read *request, uint8_t *begin, uint8_t *end,
                           struct message_read *out_query)
{
    if (!id_is_zero(&request->before)) {
        clustering_of_id(TABLE_MESSAGE, &request->before, begin);
        begin[ID_BYTES] = 0;
        out_query->begin = slice_of(begin, ID_BYTES + 1);
    }
    if (!id_is_zero(&request->after)) {
        clustering_of_id(TABLE_MESSAGE, &request->after, end);
        out_query->end = slice_of(end, ID_BYTES);
    }
}

/* Does this node know, as a replica, of a run that the page would have to go through, or that ended
 * where the page begins? It may go on there, and is found as one only if nothing is left out. */
static bool history_meets_run(const struct core *core, const struct id *conversation,
                              const struct message_read *query)
{
    const struct dead_runs_view view = {.passes = PASSES_OVER,
                                        .unix_ms = clock_message_ms(core),
                                        .backwards = (query->flags & READ_BACKWARDS) != 0};
    struct slice begin =
        query->begin.size > ID_BYTES ? slice_of(query->begin.data, ID_BYTES) : query->begin;
    return dead_runs_ahead(&core->dead_runs, conversation, &view, begin, query->end) != NULL;
}

static void thread_was_read(struct core *core, struct op *op)
{
    ((struct history *)op->request)->next = op->thread_read->last.reply;
    history_page_read(core, op);
}

static void thread_ask(struct core *core, struct op *op, uint32_t limit)
{
    const struct message_history_read *request = &((const struct history *)op->request)->asked;
    struct thread_read *read = op_allocate(op, sizeof(*read));
    if (read == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    *read = (struct thread_read){.conversation = request->conversation,
                                 .level = level_for_reading(core, op, &request->conversation),
                                 .after = {request->replies_to, request->after},
                                 .before = {request->replies_to, request->before},
                                 .oldest_first = request->oldest_first,
                                 .limit = limit,
                                 .done = thread_was_read};
    thread_read_start(core, op, read);
}

static void history_look(struct core *core, struct op *op)
{
    struct history *history = op->request;
    const struct message_history_read *asked = &history->asked;
    COLUMBA_ASSERT(history->looks < LOOKS_MAX);
    COLUMBA_ASSERT(history->limit > 0 && history->limit <= PAGE_MAX_ROWS);
    uint8_t begin[ID_BYTES + 1];
    uint8_t end[ID_BYTES];
    bool is_dense = history->looks > 1 || history_is_filtered(history);
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .limit_rows = is_dense ? PAGE_MAX_ROWS : history->limit,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = READ_SHOWS_UNDECIDED |
                                          (asked->oldest_first ? READ_BACKWARDS : 0)};
    history->looks++;
    history->next = (struct id){{0}};
    if (!id_is_zero(&asked->replies_to)) {
        thread_ask(core, op, query.limit_rows);
        return;
    }
    history_bounds(asked, begin, end, &query);
    if (asked->only_pinned) {
        pins_load(core, op, &asked->conversation, &query,
                  level_for_reading(core, op, &asked->conversation), history_page_read);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &asked->conversation);
    if (history->looks > 1 || asked->without_deleted ||
        history_meets_run(core, &asked->conversation, &query)) {
        query.passes = asked->without_deleted ? PASSES_DEAD : PASSES_OVER;
        query.unix_ms = clock_message_ms(core);
        living_read_start(core, op, &partition, &query,
                          level_for_reading(core, op, &asked->conversation), &history->next,
                          history_page_read);
        return;
    }
    /* The newest page of a conversation is what everybody looks at. */
    shared_read_start(core, op, &partition, &query,
                      level_for_reading(core, op, &asked->conversation), history_page_read);
}

/* The reader's windows as bounds, where they are narrower than those asked for. */
static void history_admitted(struct core *core, struct op *op)
{
    struct history *history = op->request;
    struct message_history_read *asked = &history->asked;
    struct id after, before;
    /* A session looks up the messages of its pending events, and cannot get past an error. */
    if (op->status.error == ERR_NOT_A_MEMBER && op->admission->is_erased) {
        op_reply(core, op, effects_message(&core->effects, MESSAGE_HISTORY));
        op_end(core, op);
        return;
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    history->reads = op->admission->reads;
    reader_bounds(history->reads, &after, &before);
    if (id_compare(&after, &asked->after) > 0) {
        asked->after = after;
    }
    if (id_compare(&op->admission->cleared, &asked->after) > 0) {
        asked->after = op->admission->cleared;
    }
    if (!id_is_zero(&before) &&
        (id_is_zero(&asked->before) || id_compare(&before, &asked->before) < 0)) {
        asked->before = before;
    }
    if (!id_is_zero(&asked->before) && id_compare(&asked->after, &asked->before) >= 0) {
        history_existence_known(core, op); /* nothing lies between */
        return;
    }
    history_look(core, op);
}

static void history_admit(struct core *core, struct op *op)
{
    const struct message_history_read *asked = &((const struct history *)op->request)->asked;
    admission_begin(core, op, &asked->conversation, &asked->reader, ADMIT_READING,
                    history_admitted);
}

void request_history_read(struct core *core, const struct event *event)
{
    const struct message_history_read *request = &event->request.message->history_read;
    if (request->only_pinned && request->oldest_first) {
        request_reject(core, event, ERR_INVALID, "pinned messages can only be read newest first");
        return;
    }
    if (request->only_pinned && !id_is_zero(&request->replies_to)) {
        request_reject(core, event, ERR_INVALID, "replies_to cannot be combined with only_pinned");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct history));
    if (op == NULL) {
        return;
    }
    struct history *history = op->request;
    *history = (struct history){.asked = *request,
                                .limit = page_limit(request->limit, HISTORY_ROWS_DEFAULT)};
    history->asked.reader = request_reader(event, &request->reader);
    if (!id_is_zero(&history->asked.reader)) {
        first_load_note(core, op,
                        (struct load_note){history->asked.reader, request->device, history_admit});
        return;
    }
    history_look(core, op);
}
