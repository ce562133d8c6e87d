#include "node/core/coordinator/members/members.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"
#include "proto/content.h"
#include "proto/pair.h"

/* Most conversations have no more members; and the row alone tells of a channel. */
#define FIRST_PAGE_ROWS 100u

static uint64_t cell_u64(const struct cell *cell)
{
    return cell->value.size == 8 ? bytes_get_u64_be(cell->value.data) : 0;
}

bool member_is_in(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    bool has_joined = false;
    if (!row_reader_init(&reader, row)) {
        return false;
    }
    while (row_reader_next(&reader, &cell)) {
        const bool has_left = cell.column == COLUMN_MEMBER_LEFT_AT && cell_u64(&cell) != 0;
        const bool is_banned = cell.column == COLUMN_MEMBER_BANNED && cell.value.size > 0;
        if (has_left || is_banned) {
            return false;
        }
        has_joined = has_joined || cell.column == COLUMN_MEMBER_JOINED_AT;
    }
    return has_joined;
}

/* Of what acts write in these rows. */
static uint64_t acts_hash(struct slice packed)
{
    uint64_t hash = 0;
    struct packed_reader rows;
    struct packed_row row;
    packed_reader_init(&rows, packed);
    while (packed_reader_next(&rows, &row)) {
        struct row_reader cells;
        struct cell cell;
        row_reader_init(&cells, row.row);
        while (row_reader_next(&cells, &cell)) {
            if (!column_is_watermark(row.table, cell.column)) {
                hash = XXH3_64bits_withSeed(row.clustering.data, row.clustering.size, hash);
                hash = XXH3_64bits_withSeed(cell.value.data, cell.value.size,
                                            hash ^ cell.timestamp ^ cell.column);
            }
        }
    }
    return hash;
}

bool members_differ(const struct coordinated_read *read)
{
    COLUMBA_ASSERT(read->state == READ_DONE);
    bool any = false;
    uint64_t first = 0;
    for (unsigned i = 0; read->repaired_rows > 0 && i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (answer->present && !answer->is_digest) {
            uint64_t hash = acts_hash(answer->packed);
            if (any && hash != first) {
                return true;
            }
            first = hash;
            any = true;
        }
    }
    return false;
}

static void setting_take(struct members_load *load, const struct cell *cell)
{
    uint8_t value = cell->value.size == 1 ? cell->value.data[0] : 0;
    if (cell->column == COLUMN_CONVERSATION_HISTORY) {
        load->history = value;
    } else if (cell->column == COLUMN_CONVERSATION_MAY_SEND) {
        load->may_send = value;
    } else if (cell->column == COLUMN_CONVERSATION_MAY_ADD) {
        load->may_add = value;
    } else if (cell->column == COLUMN_CONVERSATION_ENCRYPTION) {
        load->encryption = value;
    } else if (cell->column == COLUMN_CONVERSATION_RETENTION) {
        load->retention_s = cell->value.size == 4 ? bytes_get_u32_be(cell->value.data) : 0;
    }
}

/* False: no memory. */
static bool conversation_row_take(struct op *op, struct slice row)
{
    struct members_load *load = op->load;
    bool is_kept = op->act == NULL || op_keep(op, row, &load->row);
    struct row_reader reader;
    struct cell cell;
    load->found = row_reader_init(&reader, row);
    load->history = HISTORY_FROM_START;
    load->may_send = load->may_add = ALL_MEMBERS_MAY;
    while (row_reader_next(&reader, &cell)) {
        switch (cell.column) {
        case COLUMN_CONVERSATION_KIND:
            load->kind = cell.value.size == 1 ? cell.value.data[0] : 0;
            break;
        case COLUMN_CONVERSATION_NAME:
            load->is_erased = cell.value.size == 0 && cell.timestamp == 0;
            load->first_version = cell.timestamp;
            is_kept = is_kept && op_keep(op, cell.value, &load->name);
            break;
        case COLUMN_CONVERSATION_CREATED_AT:
            load->created_at_ms = cell_u64(&cell);
            break;
        case COLUMN_CONVERSATION_MEMBERSHIP_VERSION:
            load->version = cell_u64(&cell);
            break;
        case COLUMN_CONVERSATION_CHANNEL_SINCE:
            load->channel_since = cell_u64(&cell);
            break;
        case COLUMN_CONVERSATION_AVATAR:
            is_kept = op_keep(op, cell.value, &load->avatar) && is_kept;
            load->avatar_version = cell.timestamp;
            break;
        case COLUMN_CONVERSATION_FIELDS:
            is_kept = op_keep(op, cell.value, &load->fields) && is_kept;
            load->fields_version = cell.timestamp;
            break;
        case COLUMN_CONVERSATION_TITLE:
            is_kept = is_kept && op_keep(op, cell.value, &load->title);
            load->title_version = cell.timestamp;
            break;
        default:
            setting_take(load, &cell);
            break;
        }
    }
    return is_kept;
}

/* Room for the page: most conversations are small, and have one. False: no memory. */
static bool users_make_room(struct op *op)
{
    struct members_load *load = op->load;
    if (load->users != NULL) {
        return true;
    }
    uint32_t most = op->read->more ? load->users_max : op->read->row_count;
    COLUMBA_ASSERT(load->count == 0);
    load->users = arena_allocate_array(&op->arena, most + 1, sizeof(struct id));
    if (load->choice.only != 0) {
        load->brought = arena_allocate_array(&op->arena, most + 1, sizeof(struct id));
    }
    return load->users != NULL && (load->choice.only == 0 || load->brought != NULL);
}

/* An act stamps what it writes with its version. */
static void member_choose(struct members_load *load, const struct packed_row *row)
{
    const struct members_choice *choice = &load->choice;
    struct cell cell;
    uint64_t act = row_find(row->row, COLUMN_MEMBER_JOINED_AT, &cell) ? cell.timestamp : 0;
    bool is_brought = choice->only != 0 && choice->only == act;
    bool is_of_act = choice->only == 0 || choice->only == load->channel_since || is_brought;
    if (!is_of_act || (choice->before != 0 && act >= choice->before)) {
        return;
    }
    if (choice->audience.stamp != 0 && !member_is_of_audience(row->row, &choice->audience)) {
        return;
    }
    memcpy(load->users[load->count++].bytes, row->clustering.data, ID_BYTES);
    if (is_brought) {
        load->brought[load->brought_count++] = load->users[load->count - 1];
    }
}

static void cleared_take(struct members_load *load, struct slice row)
{
    struct cell cell;
    struct id cleared;
    if (row_find(row, COLUMN_MEMBER_CLEARED, &cell) && id_from_slice(cell.value, &cleared) &&
        id_compare(&cleared, &load->cleared) > 0) {
        load->cleared = cleared;
    }
}

/* False: no memory. */
static bool page_take(struct op *op)
{
    struct members_load *load = op->load;
    COLUMBA_ASSERT(load->count <= load->users_max);
    struct packed_reader reader;
    struct packed_row row;
    bool is_kept = users_make_room(op);
    packed_reader_init(&reader, op->read->packed);
    while (is_kept && packed_reader_next(&reader, &row)) {
        if (row.table == TABLE_CONVERSATION) {
            is_kept = conversation_row_take(op, row.row);
        } else if (load->count < load->users_max && row.clustering.size == ID_BYTES &&
                   (load->choice.with_former || member_is_in(row.row))) {
            member_choose(load, &row);
            cleared_take(load, row.row);
            load->has_blocked = load->has_blocked ||
                                (load->kind == KIND_DIRECT && member_row_read(row.row).is_blocked);
        } else if (row_is_erased(row.row) && pair_is_named(load->name)) {
            load->has_erased_peer = true;
        }
    }
    return is_kept;
}

static bool is_choice(const struct members_load *load)
{
    return load->choice.only != 0 || load->choice.before != 0 || load->choice.audience.stamp != 0 ||
           load->choice.among.size > 0;
}

uint32_t members_retention(const struct core *core, const struct id *conversation, uint32_t own_s)
{
    return lifetime_shorter(own_s, cluster_keyspace(&core->cluster, conversation)->retention_s);
}

/* Members take a third of the space here that they would take as pages. */
static void memory_borrow(struct core *core)
{
    const uint32_t borrowing = core->config.conversations_borrowed_max;
    const uint32_t unused = core->members.capacity - core->members.count;
    if (unused < borrowing) {
        history_cache_lend(&core->history_cache, (borrowing - unused) * CACHED_CONVERSATION_BYTES);
    }
}

static void load_finish(struct core *core, struct op *op)
{
    struct members_load *load = op->load;
    COLUMBA_ASSERT(load->count <= load->users_max);
    COLUMBA_ASSERT(load->brought_count <= load->count);
    load->is_channel = load->kind == KIND_BROADCAST || load->channel_since != 0 ||
                       load->count > core->config.fanout_members_max;
    if (is_choice(load) || load->users_max == 0) {
        /* Not what the conversation has. */
    } else if (load->is_erased || load->has_erased_peer) {
        members_cache_drop(&core->members, &load->conversation);
    } else if (!load->found || load->differs) {
        /* A later version that one replica had, with the members of another one before an act that
         * was below it: whoever that one removed would be let in by these. */
        members_cache_drop(&core->members, &load->conversation);
    } else {
        /* Without memory it is only not cached. */
        struct members *members =
            members_cache_put(&core->members, &load->conversation, load->version, load->is_channel,
                              load->users, load->is_channel ? 0 : load->count);
        if (members != NULL) {
            members->encryption = load->encryption;
            members->only_admins_send = load->may_send == ADMINS_MAY;
            members->has_blocked = load->has_blocked;
            members->cleared = load->cleared;
            members->is_pair = pair_is_named(load->name);
            members->retention_s = load->retention_s;
            members->channel_since = load->channel_since;
        }
        memory_borrow(core);
    }
    load->next(core, op);
}

static void page_read(struct core *core, struct op *op);

/* Their rows, by the keys. */
static void among_ask(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    const struct slice among = load->choice.among;
    COLUMBA_ASSERT(among.size > 0 && among.size % ID_BYTES == 0); /* content_decode */
    uint8_t buffer[CONTENT_MENTIONS_MAX * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    for (size_t at = 0; at < among.size; at += ID_BYTES) {
        writer_sized(&keys, slice_of(among.data + at, ID_BYTES));
    }
    COLUMBA_ASSERT(!keys.failed);
    struct message_read query = {.table = TABLE_MEMBER,
                                 .keys = writer_done(&keys),
                                 .limit_rows = CONTENT_MENTIONS_MAX,
                                 .limit_bytes = PAGE_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &load->conversation);
    read_start(core, op, &partition, &query, load->level, page_read);
}

static void page_ask(struct core *core, struct op *op, const struct packed_row *last)
{
    struct members_load *load = op->load;
    COLUMBA_ASSERT(last == NULL || load->count < load->users_max);
    uint8_t begin[ID_BYTES + 1] = {0};
    struct message_read query = {.table = TABLE_CONVERSATION,
                                 .table_last = TABLE_MEMBER,
                                 .flags = READ_IGNORES_WATERMARKS,
                                 .limit_rows = last == NULL ? FIRST_PAGE_ROWS : PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES};
    /* Each page that a user reads checks that member's row again. A send checks only the cache. */
    if (op->admission == NULL || op->admission->wants != ADMIT_READING) {
        query.flags |= READ_CACHED_BY_COORDINATOR;
    }
    if (load->users_max == 0) {
        query.table_last = 0;
        query.limit_rows = 1;
    }
    if (last != NULL && last->table == TABLE_MEMBER && last->clustering.size == ID_BYTES) {
        memcpy(begin, last->clustering.data, ID_BYTES); /* and a zero: the first key behind it */
        query.table = TABLE_MEMBER;
        query.table_last = 0;
        query.begin = slice_of(begin, sizeof(begin));
    }
    struct partition partition = partition_conversation(&core->cluster, &load->conversation);
    read_page_start(core, op, &partition, &query, load->level, page_read);
}

/* The page's last row; false: it has none. */
static bool page_last(const struct op *op, struct packed_row *out_last)
{
    struct packed_reader reader;
    bool any = false;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, out_last)) {
        any = true;
    }
    return any;
}

static void page_read(struct core *core, struct op *op)
{
    struct members_load *load = op->load;
    struct packed_row last;
    if (op->status.error == COLUMBA_OK && !page_take(op)) {
        op->status.error = ERR_NO_MEMORY;
    }
    if (op->status.error != COLUMBA_OK) {
        load->next(core, op);
        return;
    }
    load->differs = load->differs || members_differ(op->read);
    /* Of a channel nobody asks for all. */
    bool is_enough = load->count >= load->users_max || load->choice.among.size > 0 ||
                     (load->channel_since != 0 && !is_choice(load));
    bool goes_on =
        op->read->more && !is_enough && page_last(op, &last) && last.table == TABLE_MEMBER;
    if (goes_on) {
        page_ask(core, op, &last);
    } else {
        load_finish(core, op);
    }
}

static void load_begin(struct core *core, struct op *op, const struct members_load *how)
{
    COLUMBA_ASSERT(how->users_max <= FANOUT_MEMBERS_MAX + 1);
    op->load = op_allocate(op, sizeof(*op->load));
    if (op->load == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        how->next(core, op);
        return;
    }
    *op->load = *how;
    if (how->choice.among.size > 0) {
        among_ask(core, op);
    } else {
        page_ask(core, op, NULL);
    }
}

void members_load(struct core *core, struct op *op, const struct id *conversation,
                  enum consistency level, op_next *next)
{
    /* One more than a group may have is enough to know that it is a channel. */
    struct members_load how = {.conversation = *conversation,
                               .level = level,
                               .next = next,
                               .users_max = core->config.fanout_members_max + 1};
    load_begin(core, op, &how);
}

void members_load_none(struct core *core, struct op *op, const struct id *conversation,
                       enum consistency level, op_next *next)
{
    load_begin(core, op,
               &(struct members_load){.conversation = *conversation, .level = level, .next = next});
}

void members_choose(struct core *core, struct op *op, const struct id *conversation,
                    const struct members_choice *choice, op_next *next)
{
    COLUMBA_ASSERT(!choice->with_former || choice->audience.stamp != 0);
    struct members_load how = {.conversation = *conversation,
                               .level = choice->level != 0 ? choice->level
                                                           : level_reads(core, conversation),
                               .next = next,
                               .choice = *choice,
                               .users_max = FANOUT_MEMBERS_MAX};
    load_begin(core, op, &how);
}
