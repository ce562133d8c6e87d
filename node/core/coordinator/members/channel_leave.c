#include "node/core/coordinator/members/channel_leave.h"

#include "base/assert.h"
#include "node/core/coordinator/channel/channel_news.h"
#include "node/core/coordinator/channel/followed.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"

#define LEAVERS_AT_ONCE 8u

struct leaver {
    struct part part;
    struct channel_leave *leave; /* there as long as the whole is */
    struct channel_news news;
};

static void leaver_end(struct core *core, struct op *part, enum columba_error error)
{
    const struct leaver *leaver = part->request;
    if (error != COLUMBA_OK && part_whole(core, part) != NULL) {
        leaver->leave->has_failed = true;
    }
    part_end(core, part);
}

static void row_written(struct core *core, struct op *part)
{
    leaver_end(core, part, part->status.error);
}

static void news_read(struct core *core, struct op *part)
{
    const struct channel_news *news = &((const struct leaver *)part->request)->news;
    size_t room = news->row.size + 2 * ID_BYTES;
    if (part->status.error != COLUMBA_OK || news->row.size == 0) {
        leaver_end(core, part, part->status.error);
        return;
    }
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        leaver_end(core, part, ERR_NO_MEMORY);
        return;
    }
    struct writer packed = writer_of(buffer, room);
    packed_row_write(&packed,
                     &(struct packed_row){.table = TABLE_INBOX,
                                          .clustering = slice_of(news->channel.bytes, ID_BYTES),
                                          .row = news->row});
    COLUMBA_ASSERT(!packed.failed);
    const struct message_write write = {.packed = writer_done(&packed)};
    struct partition user = partition_user(&core->cluster, &news->user);
    write_start(core, part, &user, &write, level_writes(core, &news->user), row_written);
}

/* Who has come back since follows it anew, and who was seen to has nothing left of it. */
static void followed_was_read(struct core *core, struct op *part)
{
    struct leaver *leaver = part->request;
    struct packed_reader reader;
    struct packed_row packed;
    struct followed_row row;
    if (part->status.error != COLUMBA_OK || part_whole(core, part) == NULL) {
        leaver_end(core, part, part->status.error);
        return;
    }
    packed_reader_init(&reader, part->read->packed);
    bool follows = packed_reader_next(&reader, &packed) && followed_row_show(&packed, &row) &&
                   row.is_in && row.version < leaver->news.until;
    if (follows) {
        leaver->news.from = row.reads_from;
        channel_news_load(core, part, &leaver->news, news_read);
    } else {
        part_end(core, part);
    }
}

/* False: no room among the operations. */
static bool leaver_begin(struct core *core, struct op *op, struct channel_leave *leave)
{
    COLUMBA_ASSERT(leave->next < leave->user_count);
    struct op *part = part_begin(core, op, &leave->parts, leave->next, sizeof(struct leaver));
    if (part == NULL) {
        return false;
    }
    struct leaver *leaver = part->request;
    leaver->leave = leave;
    leaver->news = (struct channel_news){.channel = leave->channel,
                                         .user = leave->users[leave->next],
                                         .until = leave->version,
                                         .level = level_reads(core, &leave->channel)};
    followed_read_one(core, part, &leaver->news.user, &leave->channel, leaver->news.level,
                      followed_was_read);
    return true;
}

/* The next few; after the last it is done. */
static void leavers_next(struct core *core, struct op *op)
{
    struct channel_leave *leave = op->channel_leave;
    COLUMBA_ASSERT(leave->next <= leave->user_count);
    if (leave->has_failed || leave->next == leave->user_count) {
        op->status.error = leave->has_failed ? ERR_UNAVAILABLE : COLUMBA_OK;
        leave->done(core, op);
        return;
    }
    parts_begin(&leave->parts, leavers_next);
    for (uint32_t i = 0; i < LEAVERS_AT_ONCE && leave->next < leave->user_count; i++) {
        leave->has_failed = !leaver_begin(core, op, leave) || leave->has_failed;
        leave->next++;
    }
    parts_wait(core, op, &leave->parts);
}

void channel_leave(struct core *core, struct op *op, struct channel_leave *leave, op_next *done)
{
    COLUMBA_ASSERT(leave->next == 0 && !leave->has_failed);
    op->channel_leave = leave;
    leave->done = done;
    leavers_next(core, op);
}
