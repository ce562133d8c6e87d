#include "node/core/coordinator/members/channel_rows.h"

#include "base/assert.h"
#include "node/core/coordinator/channel/channel_news.h"
#include "node/core/coordinator/channel/followed.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

#define ADDED_BYTES 32u
/* Rows of a page with their ids, which do not travel on: twenty busy channels are to fit. */
#define JOINED_MAX_BYTES (4u * MIB)

static void users_rows_ask(struct core *core, struct op *op);

/* ---- merged ---- */

/* Says that it is a channel, which the user's row may not know yet, and whether what is new is in
 * the row: above every stored cell. */
static struct slice flags_make(struct op *op, bool is_added)
{
    const uint8_t flags = INBOX_FLAG_CHANNEL | (is_added ? INBOX_FLAG_ADDED : 0);
    uint8_t *bytes = op_allocate(op, ADDED_BYTES);
    struct row_writer row;
    row_writer_init(&row, bytes, bytes == NULL ? 0 : ADDED_BYTES);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_INBOX_FLAGS,
                                         .timestamp = UINT64_MAX,
                                         .value = slice_of(&flags, 1)});
    return row_writer_done(&row);
}

/* A channel's row ends with its newest ids, and what lies before them is not counted one by one.
 * But who was mentioned there by name has that in a row of its own, and still wants to know. */
static uint32_t old_mentions(const struct channel_rows *channels, struct slice users_row,
                             struct slice merged)
{
    struct inbox_sets gone = {.now_ms = channels->now_ms};
    struct cell mentioned, cell;
    if (!row_find(merged, COLUMN_INBOX_FLOOR, &cell) ||
        !row_find(users_row, COLUMN_INBOX_MENTIONED, &mentioned)) {
        return 0;
    }
    size_t size = 0;
    while (size < mentioned.value.size &&
           memcmp(mentioned.value.data + size, cell.value.data, ID_BYTES) <= 0) {
        size += ID_BYTES;
    }
    gone.unread = row_find(users_row, COLUMN_INBOX_UNREAD, &cell) ? cell.value : gone.unread;
    gone.deleted = row_find(users_row, COLUMN_INBOX_DELETED, &cell) ? cell.value : gone.deleted;
    gone.lives = row_find(users_row, COLUMN_INBOX_LIVES, &cell) ? cell.value : gone.lives;
    return inbox_unread_count(slice_of(mentioned.value.data, size), &gone);
}

/* `users_row` is empty where the user has none, and lives as long as the step. */
static enum columba_error row_merge_with(struct op *op, struct channel_row *row,
                                         struct slice users_row)
{
    COLUMBA_ASSERT(row->is_read || row->news.size == 0);
    struct slice versions[3];
    size_t count = 0;
    if (!row->is_read && users_row.size == 0) {
        return COLUMBA_OK;
    }
    versions[count++] = flags_make(op, row->is_read);
    if (users_row.size > 0) {
        versions[count++] = users_row;
    }
    if (row->news.size > 0) {
        versions[count++] = row->news;
    }
    if (versions[0].size == 0) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = row_merge(TABLE_INBOX, versions, count, &op->arena, &row->merged);
    row->old_mentions = row->is_read ? old_mentions(op->channels, users_row, row->merged) : 0;
    return error;
}

/* ---- the user's rows ---- */

static void rows_fail(struct core *core, struct op *op, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    op->status.error = error;
    op->channels->done(core, op);
}

/* The channel's row among those that were read, which are in the same order. */
static struct slice users_row_of(struct packed_reader *reader, struct packed_row *at,
                                 const struct id *channel)
{
    struct id its;
    while (id_from_slice(at->clustering, &its) && id_compare(&its, channel) < 0 &&
           packed_reader_next(reader, at)) {
    }
    bool is_there = id_from_slice(at->clustering, &its) && id_equal(&its, channel);
    return is_there ? at->row : slice_of(NULL, 0);
}

/* A page may end before all were read: then the last row is that of the last channel. */
static void users_rows_read(struct core *core, struct op *op)
{
    struct channel_rows *channels = op->channels;
    struct packed_reader reader;
    struct packed_row row = {.table = 0};
    struct packed_row last = {.table = 0};
    struct id end;
    if (op->status.error != COLUMBA_OK) {
        channels->done(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &last)) {
    }
    bool is_cut = op->read->more && id_from_slice(last.clustering, &end);
    packed_reader_init(&reader, op->read->packed);
    (void)packed_reader_next(&reader, &row);
    uint32_t first = channels->next;
    for (; channels->next < channels->count; channels->next++) {
        struct channel_row *channel = &channels->rows[channels->next];
        if (is_cut && id_compare(&channel->channel, &end) > 0) {
            COLUMBA_ASSERT(channels->next > first); /* each page gets further */
            users_rows_ask(core, op);
            return;
        }
        enum columba_error error =
            row_merge_with(op, channel, users_row_of(&reader, &row, &channel->channel));
        if (error != COLUMBA_OK) {
            rows_fail(core, op, error);
            return;
        }
    }
    channels->done(core, op);
}

static void users_rows_ask(struct core *core, struct op *op)
{
    const struct channel_rows *channels = op->channels;
    COLUMBA_ASSERT(channels->next < channels->count && channels->count <= FOLLOWED_MAX);
    uint8_t *buffer = effects_allocate(&core->effects, FOLLOWED_MAX * (1 + ID_BYTES));
    if (buffer == NULL) {
        rows_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    struct writer keys = writer_of(buffer, FOLLOWED_MAX * (1 + ID_BYTES));
    for (uint32_t i = channels->next; i < channels->count; i++) {
        writer_sized(&keys, slice_of(channels->rows[i].channel.bytes, ID_BYTES));
    }
    struct message_read query = {.table = TABLE_INBOX,
                                 .keys = writer_done(&keys),
                                 .limit_rows = PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = READ_FOLD};
    struct partition user = partition_user(&core->cluster, &channels->user);
    read_start(core, op, &user, &query, channels->level, users_rows_read);
}

/* ---- what is new in each channel ---- */

struct news_part {
    struct part part;
    struct channel_news news;
};

/* Whoever was removed by now is shown nothing of what was sent since. */
static void member_read(struct core *core, struct op *part)
{
    const struct news_part *state = part->request;
    struct op *op = part_whole(core, part);
    COLUMBA_ASSERT(op == NULL || state->part.index < op->channels->count);
    struct reader_times times;
    if (op != NULL && part->status.error == COLUMBA_OK) {
        struct channel_row *row = &op->channels->rows[state->part.index];
        row->is_read = reader_times_take(part, &row->channel, &times) && times.is_in &&
                       op_keep(op, state->news.row, &row->news);
    }
    part_end(core, part);
}

static void news_read(struct core *core, struct op *part)
{
    const struct news_part *state = part->request;
    if (part->status.error == COLUMBA_OK) {
        reader_times_load(core, part, &state->news.channel, &state->news.user, member_read);
    } else {
        part_end(core, part);
    }
}

static void news_ask(struct core *core, struct op *op, uint32_t index)
{
    struct channel_rows *channels = op->channels;
    COLUMBA_ASSERT(index < channels->count);
    struct op *part = part_begin(core, op, &channels->parts, index, sizeof(struct news_part));
    if (part != NULL) {
        struct channel_news *news = &((struct news_part *)part->request)->news;
        *news = (struct channel_news){.channel = channels->rows[index].channel,
                                      .user = channels->user,
                                      .from = channels->rows[index].from,
                                      .until = UINT64_MAX,
                                      .level = channels->level};
        channel_news_load(core, part, news, news_read);
    }
}

/* ---- which channels there are ---- */

/* False: no memory. */
static bool channel_add(const struct core *core, struct op *op, const struct followed_row *row)
{
    struct channel_rows *channels = op->channels;
    if (channels->count >= core->config.followed_max) {
        return true;
    }
    if (channels->rows == NULL) {
        channels->rows = op_allocate(op, FOLLOWED_MAX * sizeof(channels->rows[0]));
    }
    if (channels->rows != NULL) {
        COLUMBA_ASSERT(channels->count == 0 ||
                       id_compare(&channels->rows[channels->count - 1].channel, &row->channel) < 0);
        channels->rows[channels->count++] =
            (struct channel_row){.channel = row->channel, .from = row->reads_from};
    }
    return channels->rows != NULL;
}

static void followed_page(struct core *core, struct op *op)
{
    struct channel_rows *channels = op->channels;
    COLUMBA_ASSERT(channels->count <= core->config.followed_max);
    struct packed_reader reader;
    struct packed_row packed = {.table = 0};
    struct followed_row row;
    if (op->status.error != COLUMBA_OK) {
        channels->done(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &packed)) {
        if (followed_row_show(&packed, &row) && id_is_zero(&row.device) && row.is_in &&
            !channel_add(core, op, &row)) {
            rows_fail(core, op, ERR_NO_MEMORY);
            return;
        }
    }
    if (op->read->more && channels->count < core->config.followed_max &&
        packed.clustering.size > 0) {
        followed_read(core, op, &channels->user, packed.clustering, channels->level, followed_page);
        return;
    }
    if (channels->count == 0) {
        channels->done(core, op);
        return;
    }
    parts_begin(&channels->parts, users_rows_ask);
    for (uint32_t i = 0; i < channels->count; i++) {
        news_ask(core, op, i);
    }
    parts_wait(core, op, &channels->parts);
}

void channel_rows_load(struct core *core, struct op *op, const struct id *user,
                       enum consistency level, op_next *done)
{
    COLUMBA_ASSERT(op->channels == NULL); /* once they are known, pages are joined with them */
    struct channel_rows *channels = op_allocate(op, sizeof(*channels));
    if (channels == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    channels->user = *user;
    channels->level = level;
    channels->now_ms = clock_message_ms(core);
    channels->done = done;
    op->channels = channels;
    followed_read(core, op, user, slice_of(NULL, 0), level, followed_page);
}

/* ---- among the others ---- */

static const struct channel_row *row_of(const struct channel_rows *channels,
                                        const struct id *conversation)
{
    uint32_t low = 0;
    for (uint32_t high = channels->count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (id_compare(&channels->rows[middle].channel, conversation) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    bool found = low < channels->count && id_equal(&channels->rows[low].channel, conversation);
    return found ? &channels->rows[low] : NULL;
}

bool channel_rows_include(const struct channel_rows *channels, const struct id *conversation)
{
    return row_of(channels, conversation) != NULL;
}

uint32_t channel_rows_old_mentions(const struct channel_rows *channels,
                                   const struct id *conversation)
{
    const struct channel_row *row = row_of(channels, conversation);
    return row == NULL ? 0 : row->old_mentions;
}

/* The page's rows but those of the channels, and where it ended. False: no memory. */
static bool others_pick(struct op *op, const struct channel_rows_page *with,
                        struct activity_place *out_end, struct slice *out_others)
{
    size_t room = with->packed.size + 1;
    uint8_t *buffer = op_allocate(op, room);
    if (buffer == NULL) {
        return false;
    }
    struct writer others = writer_of(buffer, room);
    struct packed_reader reader;
    struct packed_row row;
    struct id conversation;
    packed_reader_init(&reader, with->packed);
    while (packed_reader_next(&reader, &row)) {
        (void)activity_place_of_row(&row, with->list, out_end);
        if (id_from_slice(row.clustering, &conversation) &&
            !channel_rows_include(op->channels, &conversation)) {
            packed_row_write(&others, &row);
        }
    }
    COLUMBA_ASSERT(!others.failed);
    *out_others = writer_done(&others);
    return true;
}

/* False: no memory. */
static bool channels_pack(struct op *op, struct slice *out_packed)
{
    const struct channel_rows *channels = op->channels;
    size_t room = 1;
    for (uint32_t i = 0; i < channels->count; i++) {
        room += channels->rows[i].merged.size + KEY_MAX_BYTES;
    }
    uint8_t *buffer = op_allocate(op, room);
    if (buffer == NULL) {
        return false;
    }
    struct writer packed = writer_of(buffer, room);
    for (uint32_t i = 0; i < channels->count; i++) {
        const struct channel_row *row = &channels->rows[i];
        if (row->merged.size > 0) {
            packed_row_write(
                &packed, &(struct packed_row){.table = TABLE_INBOX,
                                              .clustering = slice_of(row->channel.bytes, ID_BYTES),
                                              .row = row->merged});
        }
    }
    COLUMBA_ASSERT(!packed.failed);
    *out_packed = writer_done(&packed);
    return true;
}

enum columba_error channel_rows_join(struct op *op, const struct channel_rows_page *with,
                                     struct activity_place *out_end)
{
    COLUMBA_ASSERT(with->limit_rows > 0);
    COLUMBA_ASSERT(op->read != NULL && op->channels != NULL);
    struct activity_page page;
    struct slice others, channels;
    if (!others_pick(op, with, out_end, &others) || !channels_pack(op, &channels)) {
        return ERR_NO_MEMORY;
    }
    activity_page_init(&page, &op->arena, with->list, with->after, with->limit_rows,
                       JOINED_MAX_BYTES);
    enum columba_error error = activity_page_add(&page, others);
    if (error == COLUMBA_OK) {
        error = activity_page_add(&page, channels);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    /* What is behind the end of the user's page is not known yet. */
    if (with->more) {
        activity_page_cut(&page, out_end);
    }
    op->read->packed = page.packed;
    op->read->row_count = page.row_count;
    op->read->more = page.more;
    return COLUMBA_OK;
}
