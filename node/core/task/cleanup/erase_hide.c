#include "node/core/task/cleanup/erase_hide.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"

/* Of one table of a conversation. Without a limit, every member of a large channel would cost a
 * read of its whole history, which the batch reads once for all. */
#define HISTORY_ROWS_MAX 10000U

enum hide_action { SWEEP, EACH_CONVERSATION, EACH_MEMBER, REPEAT, END };
enum hide_id { ANY, SUBJECT, CONVERSATION, MEMBER };

struct hide_line {
    enum hide_action action;
    enum table table;
    enum hide_id partition;
    enum hide_id row; /* with which the clustering begins */
};

/* clang-format off */
static const struct hide_line user_plan[] = {
    {SWEEP, TABLE_POSITION, SUBJECT, ANY},
    {SWEEP, TABLE_DEVICE, SUBJECT, ANY},
    {SWEEP, TABLE_USER, SUBJECT, ANY},
    {SWEEP, TABLE_CONTACT, SUBJECT, ANY},
    {EACH_CONVERSATION, TABLE_INBOX, SUBJECT, ANY},
        {SWEEP, TABLE_CONVERSATION, CONVERSATION, ANY}, /* for its membership version */
        {SWEEP, TABLE_MEMBER, CONVERSATION, SUBJECT},
        {SWEEP, TABLE_MESSAGE, CONVERSATION, ANY},
        {SWEEP, TABLE_CHANGE, CONVERSATION, ANY},
        {SWEEP, TABLE_MARK, CONVERSATION, ANY},
        {SWEEP, TABLE_RECENT, CONVERSATION, ANY},
        {EACH_MEMBER, TABLE_MEMBER, CONVERSATION, ANY},
            {SWEEP, TABLE_INBOX, MEMBER, CONVERSATION},
        {.action = REPEAT},
    {.action = REPEAT},
    {SWEEP, TABLE_INBOX, SUBJECT, ANY},
    {SWEEP, TABLE_FOLLOWED, SUBJECT, ANY},
    {.action = END},
};

static const struct hide_line conversation_plan[] = {
    {SWEEP, TABLE_CONVERSATION, SUBJECT, ANY},
    {SWEEP, TABLE_MEMBER, SUBJECT, ANY},
    {SWEEP, TABLE_MESSAGE, SUBJECT, ANY},
    {SWEEP, TABLE_CHANGE, SUBJECT, ANY},
    {SWEEP, TABLE_PIN, SUBJECT, ANY},
    {SWEEP, TABLE_MARK, SUBJECT, ANY},
    {SWEEP, TABLE_TALLY, SUBJECT, ANY},
    {SWEEP, TABLE_THREAD, SUBJECT, ANY},
    {SWEEP, TABLE_RECENT, SUBJECT, ANY},
    {EACH_MEMBER, TABLE_MEMBER, SUBJECT, ANY},
        {SWEEP, TABLE_INBOX, MEMBER, SUBJECT},
        {SWEEP, TABLE_FOLLOWED, MEMBER, SUBJECT},
    {.action = REPEAT},
    {.action = END},
};
/* clang-format on */

static const struct hide_line *line_of(const struct erase_hide *hide)
{
    const bool is_user = hide->sweep.set.all->scope != ERASE_CONVERSATION;
    return (is_user ? user_plan : conversation_plan) + hide->line;
}

/* Moves from one end of a loop to the other. */
static void loop_cross(struct erase_hide *hide)
{
    for (int depth = 0;;) {
        const enum hide_action action = line_of(hide)->action;
        COLUMBA_ASSERT(action != END);
        if (action != SWEEP) {
            depth += action == REPEAT ? -1 : 1;
        }
        if (depth == 0) {
            return;
        }
        hide->line = depth > 0 ? hide->line + 1 : hide->line - 1;
    }
}

static const struct id *id_of(const struct erase_hide *hide, enum hide_id which)
{
    COLUMBA_ASSERT(which != ANY);
    if (which == SUBJECT) {
        return &hide->sweep.set.all->subject;
    }
    return which == CONVERSATION ? &hide->conversation : &hide->member;
}

static struct partition line_partition(const struct core *core, const struct erase_hide *hide)
{
    const struct hide_line *line = line_of(hide);
    const uint32_t kind = line->table >= TABLE_USER ? PARTITION_USER : PARTITION_CONVERSATION;
    return partition_of(&core->cluster, kind, id_of(hide, line->partition));
}

static void range_set(const struct core *core, struct erase_hide *hide)
{
    const struct hide_line *line = line_of(hide);
    const struct partition partition = line_partition(core, hide);
    struct erase_sweep *sweep = &hide->sweep;
    struct writer key = writer_of(sweep->next.bytes, sizeof(sweep->next.bytes));
    writer_u64(&key, partition.token);
    writer_id(&key, &partition.id);
    writer_u8(&key, (uint8_t)line->table);
    if (line->row != ANY) {
        writer_id(&key, id_of(hide, line->row));
    }
    sweep->next.size = (uint8_t)writer_done(&key).size;
    sweep->end = sweep->next;
    if (line->row == ANY) {
        sweep->end.bytes[KEY_PREFIX_BYTES - 1]++;
    } else {
        memset(sweep->end.bytes + sweep->end.size, UINT8_MAX, ID_BYTES + 1);
        sweep->end.size += ID_BYTES + 1;
    }
    sweep->rows = 0;
}

static bool range_is_done(const struct erase_sweep *sweep)
{
    const bool is_history = row_key_table(key_slice(&sweep->next)) < TABLE_USER;
    return erase_sweep_is_done(sweep) || (is_history && sweep->rows >= HISTORY_ROWS_MAX);
}

static struct hide_list *list_of(struct erase_hide *hide)
{
    return line_of(hide)->action == EACH_MEMBER ? &hide->members : &hide->conversations;
}

static struct id *item_of(struct erase_hide *hide)
{
    return line_of(hide)->action == EACH_MEMBER ? &hide->member : &hide->conversation;
}

static void list_received(struct core *core, struct op *op)
{
    struct erase_hide *hide = op->request;
    struct hide_list *list = list_of(hide);
    if (op->status.error == COLUMBA_OK) {
        struct packed_reader reader;
        struct packed_row row;
        packed_reader_init(&reader, op->read->packed);
        *list = (struct hide_list){.taken = list->taken, .is_last_page = !op->read->more};
        while (list->count < HIDE_LIST_IDS && packed_reader_next(&reader, &row)) {
            (void)id_from_slice(row.clustering, &list->ids[list->count]);
            list->count++;
        }
    }
    erase_op_end(core, op, &hide->sweep, op->status.error);
}

static void list_request(struct core *core, struct op *op, struct erase_hide *hide)
{
    const struct partition partition = line_partition(core, hide);
    uint8_t begin[ID_BYTES + 1] = {0};
    memcpy(begin, item_of(hide)->bytes, ID_BYTES);
    const struct message_read query = {
        .table = line_of(hide)->table,
        .begin = slice_of(begin, list_of(hide)->taken > 0 ? sizeof(begin) : 0),
        .limit_rows = HIDE_LIST_IDS,
        .limit_bytes = PAGE_MAX_BYTES,
        .flags = partition.kind == PARTITION_USER ? READ_FOLD : 0};
    op->request = hide;
    read_start(core, op, &partition, &query, CONSISTENCY_QUORUM, list_received);
}

/* Of an erased user, the other members' inboxes have only the ids of unread messages. */
static bool members_are_affected(const struct erase_hide *hide)
{
    const uint8_t scope = hide->sweep.set.all->scope;
    return scope == ERASE_USER_AND_MESSAGES ? hide->sweep.has_messages
                                            : scope == ERASE_CONVERSATION;
}

static void loop_leave(struct erase_hide *hide)
{
    *list_of(hide) = (struct hide_list){0};
    hide->sweep.has_messages = false;
    loop_cross(hide);
}

/* False: the list needs its next page. */
static bool loop_advance(struct erase_hide *hide)
{
    struct hide_list *list = list_of(hide);
    const bool is_of_members = list == &hide->members;
    const bool is_at_end = list->next == list->count && list->is_last_page;
    if (is_at_end || (is_of_members && !members_are_affected(hide))) {
        loop_leave(hide);
    } else if (is_of_members && list->taken >= hide->members_max) {
        hide->has_skipped_members = true;
        loop_leave(hide);
    } else if (list->next == list->count) {
        return false;
    } else {
        *item_of(hide) = list->ids[list->next];
        list->next++;
        list->taken++;
    }
    hide->line++;
    return true;
}

void erase_hide_init(struct erase_hide *hide, const struct erasure *erasure, uint32_t members_max)
{
    *hide = (struct erase_hide){.sweep = {.mode = SWEEP_HIDING, .set = {erasure, 1}},
                                .members_max = members_max};
}

void erase_hide_step(struct core *core, struct op *op, struct erase_hide *hide)
{
    COLUMBA_ASSERT(!hide->is_done);
    while (range_is_done(&hide->sweep)) {
        const enum hide_action action = line_of(hide)->action;
        if (action == SWEEP) {
            range_set(core, hide);
            hide->line++;
        } else if (action == REPEAT) {
            loop_cross(hide);
        } else if (action == END) {
            hide->is_done = true;
            erase_op_end(core, op, &hide->sweep, COLUMBA_OK);
            return;
        } else if (!loop_advance(hide)) {
            list_request(core, op, hide);
            return;
        }
    }
    erase_sweep_step(core, op, &hide->sweep);
}
