#include "node/core/coordinator/channel/channel_news.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/hlc.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* By its id a message may be so much older or newer than an act before or after which it was sent.
 */
#define ID_NEAR_MS (2u * CLOCK_WRONG_MS)

/* Of the newest, to find one that still has its stamp. */
#define PROBES_MAX 16u

static struct channel_news *news_of(const struct op *op)
{
    return op->channel_news;
}

static void news_finish(struct core *core, struct op *op, enum columba_error error)
{
    op->status.error = error;
    news_of(op)->done(core, op);
}

/* ---- was the user there? ---- */

static bool is_near(const struct id *message, uint64_t act)
{
    uint64_t its_ms = message_id_unix_ms(message);
    uint64_t act_ms = hlc_unix_ms(act);
    return its_ms > act_ms ? its_ms - act_ms <= ID_NEAR_MS : act_ms - its_ms <= ID_NEAR_MS;
}

/* By its id: was it sent before the user came? */
static bool is_older(const struct channel_news *news, const struct id *message)
{
    return hlc_of_unix_ms(message_id_unix_ms(message)) <= news->from;
}

/* By its id it was sent before the user left. But that act's version may be of a clock that was
 * ahead, and no clock tells that later: who takes the act over may have a wrong one, or be late. */
static bool is_before_leaving(const struct channel_news *news, const struct id *message)
{
    return news->until != UINT64_MAX && hlc_of_unix_ms(message_id_unix_ms(message)) < news->until;
}

static bool needs_look(const struct channel_news *news, const struct id *message)
{
    return is_near(message, news->from) || is_near(message, news->until) ||
           (is_older(news, message) ? news->act_is_ahead : is_before_leaving(news, message));
}

static bool is_outside(const struct channel_news *news, const struct id *message)
{
    uint32_t low = 0;
    for (uint32_t high = news->outside_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (id_compare(&news->outside[middle], message) > 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < news->outside_count && id_equal(&news->outside[low], message);
}

static bool was_there(const struct channel_news *news, const struct id *message)
{
    if (needs_look(news, message)) {
        return !is_outside(news, message);
    }
    uint64_t stamp = hlc_of_unix_ms(message_id_unix_ms(message));
    return stamp > news->from && stamp < news->until;
}

/* ---- the row ---- */

static struct id id_at(struct slice ids, size_t place)
{
    struct id id;
    memcpy(id.bytes, ids.data + place * ID_BYTES, ID_BYTES);
    return id;
}

/* What the user sent is neither unread nor a mention. */
static struct slice ids_pick(const struct channel_news *news, struct slice ids, uint8_t *buffer)
{
    size_t size = 0;
    for (size_t i = 0; i < ids.size / ID_BYTES; i++) {
        struct id id = id_at(ids, i);
        if (was_there(news, &id) && !message_id_is_of_sender(&id, &news->user)) {
            memcpy(buffer + size, id.bytes, ID_BYTES);
            size += ID_BYTES;
        }
    }
    return slice_of(buffer, size);
}

/* The newest that is for the user, the own ones among them. A log has its newest ids in one set. */
static struct slice last_pick(const struct channel_news *news, uint8_t *buffer)
{
    struct cell cell;
    bool has_ids = row_find(news->recent, COLUMN_INBOX_UNREAD, &cell);
    for (size_t i = has_ids ? cell.value.size / ID_BYTES : 0; i > 0; i--) {
        struct id id = id_at(cell.value, i - 1);
        if (was_there(news, &id)) {
            memcpy(buffer, id.bytes, ID_BYTES);
            return slice_of(buffer, ID_BYTES);
        }
    }
    return slice_of(NULL, 0);
}

/* Of what was deleted, or is over, all may count: the user's row has what was unread when this was
 * a group. */
static struct slice value_pick(const struct channel_news *news, const struct cell *cell,
                               uint8_t *buffer)
{
    switch (cell->column) {
    case COLUMN_INBOX_LAST:
        return last_pick(news, buffer);
    case COLUMN_INBOX_UNREAD:
    case COLUMN_INBOX_MENTIONED:
        return ids_pick(news, cell->value, buffer);
    case COLUMN_INBOX_FLOOR: {
        struct id floor = id_at(cell->value, 0);
        return was_there(news, &floor) ? cell->value : slice_of(NULL, 0);
    }
    default:
        return cell->value;
    }
}

static void news_make(struct core *core, struct op *op)
{
    struct channel_news *news = news_of(op);
    size_t room = news->recent.size + 1;
    uint8_t *bytes = op_allocate(op, room);
    uint8_t *buffer = op_allocate(op, room);
    struct row_reader reader;
    struct row_writer row;
    struct cell cell;
    if (bytes == NULL || buffer == NULL) {
        news_finish(core, op, ERR_NO_MEMORY);
        return;
    }
    row_writer_init(&row, bytes, room);
    bool has_cells = row_reader_init(&reader, news->recent);
    while (has_cells && row_reader_next(&reader, &cell)) {
        struct cell picked = cell;
        picked.value = value_pick(news, &cell, buffer);
        buffer += cell.value.size;
        if (picked.value.size > 0) {
            row_writer_cell(&row, &picked);
        }
    }
    COLUMBA_ASSERT(!row.writer.failed);
    news->row = row.cells == 0 ? slice_of(NULL, 0) : row_writer_done(&row);
    news_finish(core, op, COLUMBA_OK);
}

/* ---- messages near an act ---- */

static void near_ask(struct core *core, struct op *op);

/* Of one whose stamp is not known any more, for nothing but its mark is left or its body was
 * settled between replicas, it is taken that the user was there; unless it is over, and has an id
 * of after the user had left. */
static bool was_sent_outside(const struct channel_news *news, const struct packed_row *row)
{
    struct cell cell;
    if (message_is_left(row->row)) {
        struct id message = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
        return hlc_of_unix_ms(message_id_unix_ms(&message)) >= news->until;
    }
    return row_find(row->row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp != CONTENT_SETTLED &&
           (cell.timestamp < news->from || cell.timestamp >= news->until);
}

/* The act by which the user came has a version from a clock that was ahead: what was sent after it
 * has an id of before. */
static bool shows_act_ahead(struct channel_news *news, const struct packed_row *row)
{
    struct cell cell;
    if (is_near(&news->looked_up, news->from) ||
        !row_find(row->row, COLUMN_MESSAGE_CONTENT, &cell) || cell.timestamp == CONTENT_SETTLED) {
        return false;
    }
    news->is_in_doubt = false;
    return !news->act_is_ahead && !needs_look(news, &news->looked_up) &&
           cell.timestamp > news->from;
}

/* False: no memory. */
static bool near_take(struct channel_news *news, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    COLUMBA_ASSERT(!news->begins_anew);
    if (news->outside == NULL) {
        news->outside = op_allocate(op, RECENT_IDS_MAX * sizeof(news->outside[0]));
    }
    packed_reader_init(&reader, op->read->packed);
    while (news->outside != NULL && packed_reader_next(&reader, &row)) {
        news->looked_up = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
        if (shows_act_ahead(news, &row)) {
            news->act_is_ahead = news->begins_anew = true;
            return true;
        }
        if (was_sent_outside(news, &row)) {
            COLUMBA_ASSERT(news->outside_count < RECENT_IDS_MAX);
            COLUMBA_ASSERT(news->outside_count == 0 ||
                           id_compare(&news->outside[news->outside_count - 1], &news->looked_up) >
                               0);
            news->outside[news->outside_count++] = news->looked_up;
        }
    }
    return news->outside != NULL;
}

static void near_ask_anew(struct core *core, struct op *op)
{
    struct channel_news *news = news_of(op);
    news->begins_anew = false;
    news->looked_up = (struct id){{0}};
    news->outside_count = 0;
    near_ask(core, op);
}

static void near_read(struct core *core, struct op *op)
{
    struct channel_news *news = news_of(op);
    if (op->status.error != COLUMBA_OK) {
        news_finish(core, op, op->status.error);
    } else if (!near_take(news, op)) {
        news_finish(core, op, ERR_NO_MEMORY);
    } else if (news->begins_anew) {
        near_ask_anew(core, op);
    } else if (op->read->more && op->read->row_count > 0) {
        near_ask(core, op);
    } else if (news->is_in_doubt && !news->probes_all) {
        news->probes_all = true;
        near_ask_anew(core, op);
    } else {
        news_make(core, op);
    }
}

/* The number of ids up to the newest one that is not close in time to the user's addition. A close
 * one proves nothing about the addition's timestamp: both may come from the same skewed clock. */
static size_t newest_apart(const struct channel_news *news, struct slice ids)
{
    size_t count = ids.size / ID_BYTES;
    for (; count > 0; count--) {
        const struct id id = id_at(ids, count - 1);
        if (!is_near(&id, news->from)) {
            break;
        }
    }
    return count;
}

/* Reading that message shows whether ids can be compared with the addition's timestamp. */
static bool is_probe(const struct channel_news *news, const struct id *message, bool is_newest)
{
    return (is_newest || (news->probes_all && news->is_in_doubt)) && is_older(news, message);
}

/* The next ones, newest first, as messages are stored. */
static struct slice near_keys(struct core *core, const struct channel_news *news,
                              uint32_t *out_count)
{
    struct cell cell;
    bool has_ids = row_find(news->recent, COLUMN_INBOX_UNREAD, &cell);
    size_t ids = has_ids ? cell.value.size / ID_BYTES : 0;
    uint8_t *buffer = effects_allocate(&core->effects, ids * (1 + ID_BYTES) + 1);
    struct writer keys = writer_of(buffer, buffer == NULL ? 0 : ids * (1 + ID_BYTES));
    const size_t newest = has_ids ? newest_apart(news, cell.value) : 0;
    uint32_t probes = 0;
    *out_count = 0;
    for (size_t i = ids; i > 0; i--) {
        struct id id = id_at(cell.value, i - 1);
        uint8_t clustering[ID_BYTES];
        bool is_next = id_is_zero(&news->looked_up) || id_compare(&id, &news->looked_up) < 0;
        const bool is_needed = needs_look(news, &id);
        if (is_next && (is_needed || (is_probe(news, &id, i == newest) && probes++ < PROBES_MAX))) {
            clustering_of_id(TABLE_MESSAGE, &id, clustering);
            writer_sized(&keys, slice_of(clustering, ID_BYTES));
            ++*out_count;
        }
    }
    COLUMBA_ASSERT(buffer == NULL || !keys.failed);
    return writer_done(&keys);
}

static void near_ask(struct core *core, struct op *op)
{
    const struct channel_news *news = news_of(op);
    uint32_t count;
    struct message_read query = {.table = TABLE_MESSAGE,
                                 .keys = near_keys(core, news, &count),
                                 .flags = READ_SHOWS_UNDECIDED,
                                 .limit_rows = count,
                                 .limit_bytes = PAGE_MAX_BYTES};
    if (count == 0) {
        news_make(core, op);
    } else if (query.keys.size == 0) {
        news_finish(core, op, ERR_NO_MEMORY);
    } else {
        struct partition partition = partition_conversation(&core->cluster, &news->channel);
        read_start(core, op, &partition, &query, news->level, near_read);
    }
}

/* ---- the log's row ---- */

static bool newest_is_older(const struct channel_news *news)
{
    struct cell cell;
    const bool has_ids = row_find(news->recent, COLUMN_INBOX_UNREAD, &cell);
    const size_t count = has_ids ? newest_apart(news, cell.value) : 0;
    if (count == 0) {
        return false;
    }
    const struct id newest = id_at(cell.value, count - 1);
    return is_older(news, &newest);
}

static void recent_read(struct core *core, struct op *op)
{
    struct channel_news *news = news_of(op);
    struct packed_reader reader;
    struct packed_row packed;
    if (op->status.error != COLUMBA_OK) {
        news_finish(core, op, op->status.error);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    if (!packed_reader_next(&reader, &packed)) {
        news_finish(core, op, COLUMBA_OK);
    } else if (op_keep(op, packed.row, &news->recent)) {
        news->is_in_doubt = newest_is_older(news);
        near_ask(core, op);
    } else {
        news_finish(core, op, ERR_NO_MEMORY);
    }
}

void channel_news_load(struct core *core, struct op *op, struct channel_news *news, op_next *done)
{
    const struct message_read query = {
        .table = TABLE_RECENT, .limit_rows = 1, .limit_bytes = PAGE_MAX_BYTES, .flags = READ_FOLD};
    struct partition log = partition_user(&core->cluster, &news->channel);
    COLUMBA_ASSERT(news->from < news->until);
    COLUMBA_ASSERT(news->recent.size == 0 && news->outside_count == 0);
    op->channel_news = news;
    news->done = done;
    read_start(core, op, &log, &query, news->level, recent_read);
}
