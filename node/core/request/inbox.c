/*
 * INBOX_READ: a page of a user's inbox, newest first, or one conversation of it, and if asked for
 * with each conversation's newest message. The user's log is folded first.
 *
 *   a page read --the user follows channels--> they are read --> put in their places --> shown
 *     ^  `---------------------------------------------------------------------------------^ |
 *     `---------------------------------------------------------- nothing of it is on the list
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/members/channel_rows.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/messages/previews.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_activity.h"
#include "node/core/coordinator/sync/first_load.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/page.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

/* What is asked for when no limit is said. */
#define INBOX_ROWS_DEFAULT 100u
/* Rows that may be unread are looked through at least so many at a time. */
#define UNREAD_ROWS_MIN 250u
/* Of a page with previews; the rest of a frame is for what is said of the page itself. */
#define PAGE_BYTES (FRAME_PAYLOAD_MAX_BYTES - 1u * KIB)
/* Of a row and its preview, beside what they carry: ids, numbers, lengths. */
#define ROW_FIXED_BYTES 256u

_Static_assert(2u * ROW_CONTENT_MAX_BYTES + DRAFT_MARK_MAX_BYTES + NAME_MAX_BYTES +
                       ROW_FIXED_BYTES <=
                   PAGE_BYTES,
               "any one row fits a page");

struct inbox {
    struct id user;
    struct id conversation; /* only this one; zero: all */
    enum activity_list list;
    uint32_t limit;
    bool with_previews;
    uint64_t now_ms; /* by which messages are over */
    struct activity_place after;
    bool has_after;
    struct slice packed; /* the page, while the channels are read */
    bool packed_more;
    struct message_inbox page;
};

static bool flag_of(const struct cell *cell)
{
    return cell->value.size == 1 && cell->value.data[0] != 0;
}

/* What the user has chosen. */
static void choice_show(const struct cell *cell, struct message_inbox_row *row)
{
    switch (cell->column) {
    case COLUMN_INBOX_MUTED_UNTIL:
        row->muted_until_ms = cell->value.size == 8 ? bytes_get_u64_be(cell->value.data) : 0;
        break;
    case COLUMN_INBOX_ARCHIVED:
        row->is_archived = flag_of(cell);
        break;
    case COLUMN_INBOX_PINNED:
        row->is_pinned = flag_of(cell);
        break;
    case COLUMN_INBOX_MARKED_UNREAD:
        row->is_marked_unread = flag_of(cell);
        break;
    case COLUMN_INBOX_REQUEST:
        row->is_request = flag_of(cell);
        break;
    case COLUMN_INBOX_CLEARED:
        id_from_slice(cell->value, &row->cleared);
        break;
    case COLUMN_INBOX_DRAFT:
        row->draft = cell->value;
        break;
    default:
        break;
    }
}

struct row_parts {
    bool is_channel;
    bool is_added; /* … and what is new in it is in the row */
    bool is_in;    /* the user was told of coming into the conversation, and not of leaving it */
    struct slice mentioned;
    struct inbox_sets sets;
};

static void cell_show(const struct cell *cell, struct message_inbox_row *row,
                      struct row_parts *parts)
{
    switch (cell->column) {
    case COLUMN_INBOX_LAST:
        id_from_slice(cell->value, &row->last);
        break;
    case COLUMN_INBOX_MARKER:
        id_from_slice(cell->value, &row->marker);
        break;
    case COLUMN_INBOX_FLOOR:
        row->unread_is_at_least = true;
        break;
    case COLUMN_INBOX_UNREAD:
        parts->sets.unread = cell->value;
        break;
    case COLUMN_INBOX_DELETED:
        parts->sets.deleted = cell->value;
        break;
    case COLUMN_INBOX_LIVES:
        parts->sets.lives = cell->value;
        break;
    case COLUMN_INBOX_MENTIONED:
        parts->mentioned = cell->value;
        break;
    case COLUMN_INBOX_FLAGS:
        parts->is_channel =
            cell->value.size == 1 && (cell->value.data[0] & INBOX_FLAG_CHANNEL) != 0;
        parts->is_added = cell->value.size == 1 && (cell->value.data[0] & INBOX_FLAG_ADDED) != 0;
        break;
    case COLUMN_INBOX_MEMBERSHIP:
        row->has_left = cell->value.size == 1 && cell->value.data[0] == INBOX_HAS_LEFT;
        row->left_version = cell->timestamp;
        parts->is_in = !row->has_left;
        break;
    default:
        choice_show(cell, row);
        break;
    }
}

static bool inbox_row(const struct packed_row *packed, uint64_t now_ms,
                      struct message_inbox_row *out_row)
{
    struct message_inbox_row row = {.has_unread = false};
    struct row_parts parts = {.sets = {.now_ms = now_ms}};
    struct row_reader reader;
    struct cell cell;
    if (packed->clustering.size != ID_BYTES || !row_reader_init(&reader, packed->row)) {
        return false;
    }
    id_from_slice(packed->clustering, &row.conversation);
    while (row_reader_next(&reader, &cell)) {
        cell_show(&cell, &row, &parts);
    }
    row.unread = inbox_unread_count(parts.sets.unread, &parts.sets);
    row.mentions = inbox_unread_count(parts.mentioned, &parts.sets);
    /* Nothing is added to a channel that the user has left. */
    row.has_unread = !parts.is_channel || parts.is_added || row.has_left;
    *out_row = row;
    /* Else a marker without a message: read before anything arrived here. */
    return !id_is_zero(&row.last) || parts.is_channel || parts.is_in;
}

/* Of the list of what may be unread, not all is; beside one that is asked for stand channels. */
static bool is_on_list(const struct inbox *inbox, const struct message_inbox_row *row)
{
    bool is_asked_for =
        id_is_zero(&inbox->conversation) || id_equal(&inbox->conversation, &row->conversation);
    if (!is_asked_for) {
        return false;
    }
    return inbox->list != ACTIVITY_UNREAD || row->unread > 0 || row->unread_is_at_least ||
           row->is_marked_unread;
}

/* False: no memory. */
static bool page_fill(struct op *op, struct activity_place *out_end)
{
    struct inbox *inbox = op->request;
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK && inbox->limit > 0);
    struct message_inbox_row *rows = op_allocate(op, op->read->row_count * sizeof(rows[0]));
    struct packed_reader reader;
    struct packed_row packed;
    if (rows == NULL ||
        (inbox->with_previews && !op_keep(op, op->read->packed, &op->read->packed))) {
        return false;
    }
    inbox->page = (struct message_inbox){.rows = rows, .more = op->read->more};
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &packed)) {
        COLUMBA_ASSERT(inbox->page.row_count < op->read->row_count);
        struct message_inbox_row *row = &rows[inbox->page.row_count];
        if (!inbox_row(&packed, inbox->now_ms, row) || !is_on_list(inbox, row)) {
            activity_place_of_row(&packed, ACTIVITY_ALL, out_end);
            continue;
        }
        if (inbox->page.row_count == inbox->limit) {
            inbox->page.more = true;
            break;
        }
        if (op->channels != NULL) {
            row->mentions += channel_rows_old_mentions(op->channels, &row->conversation);
        }
        *out_end = activity_place_of(&row->last, &row->conversation);
        inbox->page.row_count++;
    }
    return true;
}

static void inbox_reply(struct core *core, struct op *op)
{
    const struct inbox *inbox = op->request;
    COLUMBA_ASSERT(inbox->page.row_count <= inbox->limit);
    struct message *message = effects_message(&core->effects, MESSAGE_INBOX);
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->inbox = inbox->page;
    op_reply(core, op, message);
    op_end(core, op);
}

static size_t shown_bytes(const struct message_inbox_row *row,
                          const struct message_history_row *preview)
{
    return ROW_FIXED_BYTES + row->draft.size + preview->content.size + preview->edited.size +
           preview->deleted_sender.size;
}

/* The page ends before it is more than a frame carries. */
static void previews_read(struct core *core, struct op *op)
{
    struct inbox *inbox = op->request;
    struct message_inbox *page = &inbox->page;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    size_t bytes = 0;
    COLUMBA_ASSERT(op->previews->count == page->row_count);
    page->previews = op->previews->rows;
    while (page->preview_count < page->row_count) {
        uint32_t at = page->preview_count;
        bytes += shown_bytes(&page->rows[at], &page->previews[at]);
        if (bytes > PAGE_BYTES) {
            break;
        }
        page->preview_count++;
    }
    page->more = page->more || page->preview_count < page->row_count;
    page->row_count = page->preview_count;
    inbox_reply(core, op);
}

static void previews_ask(struct core *core, struct op *op)
{
    const struct inbox *inbox = op->request;
    const struct message_inbox *page = &inbox->page;
    struct preview_query queries[PREVIEWS_MAX];
    COLUMBA_ASSERT(page->row_count <= PREVIEWS_MAX);
    COLUMBA_ASSERT(inbox->with_previews && page->row_count > 0);
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_inbox_row *row = &page->rows[i];
        queries[i] = (struct preview_query){
            .conversation = row->conversation,
            .message = id_compare(&row->last, &row->cleared) > 0 ? row->last : (struct id){{0}},
            .is_channel =
                op->channels != NULL && channel_rows_include(op->channels, &row->conversation)};
    }
    previews_load(core, op, &inbox->user, queries, page->row_count,
                  level_for_reading(core, op, &inbox->user), previews_read);
}

static void page_ask(struct core *core, struct op *op);

/* One that is asked for may stand behind all the channels. A replica that has a pin may lack the
 * newest message and list it last, so the pinned ones are merged whole. */
static uint32_t rows_wanted(const struct inbox *inbox)
{
    COLUMBA_ASSERT(inbox->limit > 0 && inbox->limit <= PAGE_MAX_ROWS);
    if (!id_is_zero(&inbox->conversation) || inbox->list == ACTIVITY_PINNED) {
        return PAGE_MAX_ROWS;
    }
    bool looks_through = inbox->list == ACTIVITY_UNREAD && inbox->limit < UNREAD_ROWS_MIN;
    return looks_through ? UNREAD_ROWS_MIN : inbox->limit;
}

/* `end` is where to go on if nothing of it is on the list. */
static void page_show(struct core *core, struct op *op, struct activity_place end)
{
    struct inbox *inbox = op->request;
    if (!page_fill(op, &end)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (inbox->page.row_count == 0 && inbox->page.more) {
        COLUMBA_ASSERT(!inbox->has_after || activity_is_behind(&end, &inbox->after));
        inbox->after = end;
        inbox->has_after = true;
        page_ask(core, op);
    } else if (inbox->with_previews && inbox->page.row_count > 0) {
        previews_ask(core, op);
    } else {
        inbox_reply(core, op);
    }
}

static void channels_join(struct core *core, struct op *op, struct slice packed, bool more)
{
    const struct inbox *inbox = op->request;
    COLUMBA_ASSERT(op->channels != NULL);
    struct activity_place end;
    const struct channel_rows_page page = {.packed = packed,
                                           .more = more,
                                           .list = inbox->list,
                                           .after = inbox->has_after ? &inbox->after : NULL,
                                           .limit_rows = rows_wanted(inbox)};
    op->status.error = channel_rows_join(op, &page, &end);
    if (op->status.error == COLUMBA_OK) {
        page_show(core, op, end);
    } else {
        op_finish(core, op);
    }
}

static void channels_read(struct core *core, struct op *op)
{
    const struct inbox *inbox = op->request;
    if (op->status.error == COLUMBA_OK) {
        channels_join(core, op, inbox->packed, inbox->packed_more);
    } else {
        op_finish(core, op);
    }
}

static void page_read(struct core *core, struct op *op)
{
    struct inbox *inbox = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (op->channels != NULL) {
        channels_join(core, op, op->read->packed, op->read->more);
    } else if (!op->read->has_channels) {
        page_show(core, op, inbox->after);
    } else if (op_keep(op, op->read->packed, &inbox->packed)) {
        inbox->packed_more = op->read->more;
        channel_rows_load(core, op, &inbox->user, level_for_reading(core, op, &inbox->user),
                          channels_read);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

static void page_ask(struct core *core, struct op *op)
{
    const struct inbox *inbox = op->request;
    COLUMBA_ASSERT(inbox->list < ACTIVITY_LISTS);
    struct activity_query query = {.partition = partition_user(&core->cluster, &inbox->user),
                                   .after = inbox->has_after ? &inbox->after : NULL,
                                   .list = inbox->list,
                                   .limit_rows = rows_wanted(inbox),
                                   .level = level_for_reading(core, op, &inbox->user)};
    activity_read_start(core, op, &query, page_read);
}

/* It may be a channel: a page of this row and those. */
static void one_read(struct core *core, struct op *op)
{
    struct inbox *inbox = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (op_keep(op, op->read->packed, &inbox->packed)) {
        channel_rows_load(core, op, &inbox->user, level_for_reading(core, op, &inbox->user),
                          channels_read);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

static void one_ask(struct core *core, struct op *op)
{
    const struct inbox *inbox = op->request;
    COLUMBA_ASSERT(!id_is_zero(&inbox->conversation));
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, inbox->conversation.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_INBOX,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_FOLD};
    struct partition partition = partition_user(&core->cluster, &inbox->user);
    read_start(core, op, &partition, &query, level_for_reading(core, op, &inbox->user), one_read);
}

void request_inbox_read(struct core *core, const struct event *event)
{
    const struct message_inbox_read *request = &event->request.message->inbox_read;
    if (request->list >= ACTIVITY_LISTS) {
        request_reject(core, event, ERR_INVALID, "unknown inbox list");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct inbox));
    if (op == NULL) {
        return;
    }
    struct inbox *inbox = op->request;
    *inbox = (struct inbox){.user = request->user,
                            .conversation = request->conversation,
                            .list = request->list,
                            .limit = page_limit(request->limit, INBOX_ROWS_DEFAULT),
                            .with_previews = request->with_previews,
                            .now_ms = clock_message_ms(core)};
    if (inbox->with_previews && inbox->limit > PREVIEWS_MAX) {
        inbox->limit = PREVIEWS_MAX;
    }
    inbox->after = activity_place_of(&request->after_last, &request->after);
    inbox->has_after = !id_is_zero(&request->after);
    op_next *ask = id_is_zero(&inbox->conversation) ? page_ask : one_ask;
    first_load_note(core, op, (struct load_note){request->user, request->device, ask});
}
