#include "client/calls/references/file_permission.h"

#include "base/assert.h"
#include "proto/sharing.h"

/* The scan's share of the turns, once the file has proved to have more than a few uses. */
#define SCAN_EACH_TURNS 4U

static void source_find(struct columba_future *future);

static void read_submit(struct columba_future *future, const struct message *message,
                        enum partition_kind kind, const struct id *partition, part_done step)
{
    COLUMBA_ASSERT(id_is_zero(&future->delegation.user));
    future->step = step;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *message};
    call_route(&future->first, kind, partition);
    call_submit(future, &future->first);
}

/* It fails unless the user is a member. */
static void members_read(struct columba_future *future, const struct id *conversation,
                         uint32_t limit, part_done step)
{
    const struct file_permission *permission = future->state;
    const struct message message = {.type = MESSAGE_MEMBERS_READ,
                                    .members_read = {.conversation = *conversation,
                                                     .limit = limit,
                                                     .consistency = future->consistency,
                                                     .reader = permission->source.reader,
                                                     .without_receipts = true}};
    read_submit(future, &message, PARTITION_CONVERSATION, conversation, step);
}

/* The references that differ from this one only in their message. */
static struct reference_range range_around(const struct file_id *file,
                                           const struct file_reference *reference)
{
    const struct file_row row = file_reference_row(file, reference);
    struct reference_range range = {
        .from_bytes = row.key_bytes - ID_BYTES, .to_bytes = sizeof(range.to), .has_more = true};
    COLUMBA_ASSERT(row.key_bytes < sizeof(range.to));
    memcpy(range.from, row.key, range.from_bytes);
    memset(range.to, UINT8_MAX, sizeof(range.to));
    memcpy(range.to, row.key, range.from_bytes);
    return range;
}

/* ---- one reference ---- */

static void on_source_read(struct part *part, const struct message *answer)
{
    struct file_permission *permission = part->future->state;
    if (!referrer_take(&permission->source, part, answer)) {
        return;
    }
    if (permission->source.state == REFERRER_HOLDS) {
        permission->done(part->future, true);
    } else {
        source_find(part->future);
    }
}

static void source_read(struct columba_future *future)
{
    const struct file_permission *permission = future->state;
    future->step = on_source_read;
    referrer_submit(future, &permission->source);
}

static void conversation_skip(struct file_permission *permission)
{
    const struct reference_range same =
        range_around(&permission->source.file, &permission->source.reference);
    if (permission->range == &permission->scan) {
        memcpy(permission->scan.from, same.to, same.to_bytes);
        permission->scan.from_bytes = same.to_bytes;
    } else {
        permission->lookup.has_more = false;
    }
}

static void on_membership_read(struct part *part, const struct message *answer)
{
    const enum columba_error code = part->request.error.code;
    (void)answer;
    if (code == ERR_NOT_A_MEMBER || code == ERR_UNKNOWN_CONVERSATION) {
        conversation_skip(part->future->state);
        source_find(part->future);
    } else if (call_part_ok(part)) {
        source_read(part->future);
    }
}

static void on_source_found(struct part *part, const struct message *answer)
{
    struct file_permission *permission = part->future->state;
    struct file_reference *reference = &permission->source.reference;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_wide_page *page = &answer->wide_page;
    struct reference_range *range = permission->range;
    range->has_more = page->more && page->next.size > 0 && page->next.size < sizeof(range->from);
    if (range->has_more) {
        memcpy(range->from, page->next.data, page->next.size);
        range->from[page->next.size] = 0;
        range->from_bytes = page->next.size + 1;
    }
    if (page->row_count == 0 || !file_reference_decode(page->rows[0].key, reference) ||
        !file_reference_counts(&permission->source.file, permission->is_on_nodes, reference)) {
        source_find(part->future);
    } else if (reference->kind == REFERRER_PROFILE) {
        source_read(part->future);
    } else {
        /* The history alone would also admit a former member. */
        members_read(part->future, &reference->subject, 1, on_membership_read);
    }
}

static void range_read(struct columba_future *future, struct reference_range *range)
{
    struct file_permission *permission = future->state;
    COLUMBA_ASSERT(range->has_more);
    const struct file_row row =
        file_reference_row(&permission->source.file, &permission->source.reference);
    const struct slice name = file_partition_name(&row, permission->name);
    const struct message message = {.type = MESSAGE_WIDE_READ,
                                    .wide_read = {.partition = sharing_id(ID_WIDE, name),
                                                  .name = name,
                                                  .from = slice_of(range->from, range->from_bytes),
                                                  .to = slice_of(range->to, range->to_bytes),
                                                  .limit = 1,
                                                  .consistency = future->consistency}};
    permission->range = range;
    read_submit(future, &message, PARTITION_WIDE, &message.wide_read.partition, on_source_found);
}

/* ---- the lookup, which leaves to the scan what it cannot read ---- */

static void author_add(struct file_permission *permission, const struct id *user)
{
    const struct id author =
        file_reference_author(&permission->source.file, permission->is_on_nodes, user);
    for (size_t i = 0; i < permission->author_count; i++) {
        if (id_equal(&permission->authors[i], &author)) {
            return;
        }
    }
    COLUMBA_ASSERT(permission->author_count < sizeof(permission->authors) / sizeof(author));
    permission->authors[permission->author_count] = author;
    permission->author_count++;
}

static void on_authors_read(struct part *part, const struct message *answer)
{
    struct file_permission *permission = part->future->state;
    if (part->request.error.code == COLUMBA_OK) {
        const struct message_members *page = &answer->members;
        const bool is_small = page->row_count <= PERMISSION_MEMBERS_MAX;
        for (uint32_t i = 0; is_small && i < page->row_count; i++) {
            author_add(permission, &page->rows[i].user);
        }
        author_add(permission, &FILE_INDEX_AUTHOR);
        author_add(permission, &permission->source.file.owner);
    }
    source_find(part->future);
}

static void on_inbox_read(struct part *part, const struct message *answer)
{
    struct file_permission *permission = part->future->state;
    const size_t rows = part->request.error.code == COLUMBA_OK ? answer->inbox.row_count : 0;
    const size_t count = rows < PERMISSION_INBOX_PAGE ? rows : PERMISSION_INBOX_PAGE;
    for (size_t i = 0; i < count; i++) {
        const struct message_inbox_row *row = &answer->inbox.rows[i];
        permission->conversations[count - 1 - i] = row->conversation;
        permission->inbox.after = row->conversation;
        permission->inbox.after_last = row->last;
    }
    permission->conversation_count = count;
    permission->inbox_has_more = count > 0 && answer->inbox.more;
    source_find(part->future);
}

/* False: it has nothing left to try. */
static bool lookup_continue(struct columba_future *future)
{
    struct file_permission *permission = future->state;
    if (!permission->lookup.has_more && permission->author_count > 0) {
        permission->author_count--;
        const struct file_reference any = {.author = permission->authors[permission->author_count],
                                           .kind = REFERRER_MESSAGE,
                                           .subject = permission->conversation};
        permission->lookup = range_around(&permission->source.file, &any);
    }
    if (permission->lookup.has_more) {
        range_read(future, &permission->lookup);
    } else if (permission->conversation_count > 0) {
        permission->conversation_count--;
        permission->conversation = permission->conversations[permission->conversation_count];
        members_read(future, &permission->conversation, PERMISSION_MEMBERS_MAX + 1,
                     on_authors_read);
    } else if (permission->inbox_has_more) {
        const struct message message = {.type = MESSAGE_INBOX_READ,
                                        .inbox_read = permission->inbox};
        read_submit(future, &message, PARTITION_USER, &permission->inbox.user, on_inbox_read);
    } else {
        return false;
    }
    return true;
}

/* ---- the check ---- */

static void source_find(struct columba_future *future)
{
    struct file_permission *permission = future->state;
    permission->turns++;
    const bool is_scan_turn =
        permission->turns < SCAN_EACH_TURNS || permission->turns % SCAN_EACH_TURNS == 0;
    if (!permission->scan.has_more) {
        permission->done(future, false);
    } else if (is_scan_turn || !lookup_continue(future)) {
        range_read(future, &permission->scan);
    }
}

void file_permission_check(struct columba_future *future, struct file_permission *permission,
                           const struct file_address *file, file_permission_done *done)
{
    COLUMBA_ASSERT(!id_is_zero(&future->delegation.user));
    /* No inbox leads to the owner's profile, so the lookup begins there. */
    const struct file_reference avatar = {
        .author = file->key.owner, .kind = REFERRER_PROFILE, .subject = file->key.owner};
    *permission =
        (struct file_permission){.done = done,
                                 .source = {.file = file->key, .reader = future->delegation.user},
                                 .is_on_nodes = file->is_on_nodes,
                                 .scan = {.has_more = true},
                                 .lookup = range_around(&file->key, &avatar),
                                 .inbox = {.user = future->delegation.user,
                                           .limit = PERMISSION_INBOX_PAGE,
                                           .consistency = future->consistency},
                                 .inbox_has_more = true};
    future->state = permission;
    future->delegation = (struct delegation){.user = {{0}}};
    source_find(future);
}
