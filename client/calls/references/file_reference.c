#include "client/calls/references/file_reference.h"

#include "base/assert.h"
#include "client/calls/references/file_permission.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"
#include "proto/sharing.h"
#include "proto/wide.h"

#define COLUMNS_BYTES 32U
/* The request has succeeded, so its confirmation gets its own time. */
#define CONFIRM_TIMEOUT_MS 2000U

struct referring {
    /* The call's own, which it gets back. */
    struct client_request request;
    part_done step;
    void *state;
    struct delegation delegation;

    struct file_address file;
    struct file_reference reference;
    uint64_t stamp;
    bool is_plain_message; /* a sweep can find it without a reference */
    bool is_foreign;       /* the user does not own the file */
    bool is_denied;
    bool is_written;
    bool is_missing;
    bool needs_index;
    struct file_row row; /* of the request in flight, like the next two */
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    uint8_t columns[COLUMNS_BYTES];
    struct file_permission permission;
};

/* ---- requests ---- */

static struct id row_choose(struct referring *referring, struct file_row row,
                            struct slice *out_name)
{
    referring->row = row;
    const struct slice name = file_partition_name(&referring->row, referring->name);
    const struct id partition = sharing_id(ID_WIDE, name);
    *out_name = sharing_needs_name(&partition) ? name : slice_of(NULL, 0);
    return partition;
}

/* Only a service may write a reference under the owner's name. */
static void step_set(struct columba_future *future, part_done step)
{
    const struct referring *referring = future->state;
    future->step = step;
    if (referring->is_foreign) {
        future->delegation = (struct delegation){.user = {{0}}};
    }
}

static void row_submit(struct columba_future *future, const struct id *partition,
                       const struct message *message, part_done step)
{
    step_set(future, step);
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY, .message = *message};
    call_route(&future->first, PARTITION_WIDE, partition);
    call_submit(future, &future->first);
}

/* All of a request's writes have one stamp, so none of them undoes a later attempt's. */
static void reference_write(struct columba_future *future, const char *column, bool is_removed,
                            part_done step)
{
    struct referring *referring = future->state;
    struct message message = {.type = MESSAGE_WIDE_WRITE};
    struct message_wide_write *write = &message.wide_write;
    struct writer columns = writer_of(referring->columns, sizeof(referring->columns));
    wide_column_write(&columns, &(struct wide_column){.kind = WIDE_LAST,
                                                      .is_removed = is_removed,
                                                      .name = slice_of_text(column)});
    COLUMBA_ASSERT(!columns.failed && referring->stamp != 0);
    write->partition = row_choose(
        referring, file_reference_row(&referring->file.key, &referring->reference), &write->name);
    write->key = slice_of(referring->row.key, referring->row.key_bytes);
    write->columns = writer_done(&columns);
    write->stamp = referring->stamp;
    write->consistency = future->consistency;
    row_submit(future, &write->partition, &message, step);
}

/* Reads the closing row and the first chunk's. */
static void file_read(struct columba_future *future, struct slice names, part_done step)
{
    struct referring *referring = future->state;
    struct message message = {.type = MESSAGE_WIDE_READ};
    struct message_wide_read *read = &message.wide_read;
    read->partition =
        row_choose(referring, file_chunk_row(referring->file.owner, &referring->file.key.file, 1),
                   &read->name);
    read->from = slice_of(referring->row.key, ID_BYTES);
    read->to = slice_of(referring->row.key, referring->row.key_bytes);
    read->names = names;
    read->consistency = future->consistency;
    row_submit(future, &read->partition, &message, step);
}

/* ---- after the call's request ---- */

static void call_resume(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct referring *referring = future->state;
    future->step = referring->step;
    future->state = referring->state;
    future->delegation = referring->delegation;
    future->step(part, answer);
}

static void reference_confirm(struct columba_future *future, part_done step)
{
    const uint64_t until_ms = library_now(future->client) + CONFIRM_TIMEOUT_MS;
    future->deadline_ms = until_ms > future->deadline_ms ? until_ms : future->deadline_ms;
    reference_write(future, "stored", false, step);
}

/* If it has failed, the file only stays longer than it must, or a later forward takes longer. */
static void on_confirmed(struct part *part, const struct message *answer)
{
    struct referring *referring = part->future->state;
    (void)answer;
    if (referring->needs_index && part->request.error.code == COLUMBA_OK) {
        referring->needs_index = false;
        referring->reference.author = FILE_INDEX_AUTHOR;
        reference_confirm(part->future, on_confirmed);
        return;
    }
    part->request = referring->request;
    call_resume(part, &(struct message){.type = MESSAGE_STATUS});
}

static void on_answered(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct referring *referring = future->state;
    if (part->request.error.code != COLUMBA_OK || !referring->is_written) {
        call_resume(part, answer);
        return;
    }
    reference_confirm(future, on_confirmed);
}

/* ---- before it ---- */

/* An edit may only be keeping its message's URL, so it is never refused because of the file. */
static bool is_edit(const struct referring *referring)
{
    return referring->request.message.type == MESSAGE_CHANGE;
}

static void request_submit(struct columba_future *future)
{
    const struct referring *referring = future->state;
    if (referring->is_missing && !is_edit(referring)) {
        future_refuse(future, ERR_NOT_FOUND,
                      "the file has expired or was removed: upload it again");
        return;
    }
    future->step = on_answered;
    future->delegation = referring->delegation;
    future->first.request = referring->request;
    call_submit(future, &future->first);
}

static void on_withdrawn(struct part *part, const struct message *answer)
{
    (void)answer;
    request_submit(part->future);
}

/* No sweep looks after this file, so its reference would stay for ever. */
static void reference_withdraw(struct columba_future *future, bool is_missing)
{
    struct referring *referring = future->state;
    referring->is_missing = is_missing;
    if (referring->is_written && !(is_missing && is_edit(referring))) {
        referring->is_written = false;
        reference_write(future, "pending", true, on_withdrawn);
    } else {
        request_submit(future);
    }
}

static bool has_key_of(const struct message_wide_page *page, size_t key_bytes)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (page->rows[i].key.size == key_bytes) {
            return true;
        }
    }
    return false;
}

static void on_old_file_read(struct part *part, const struct message *answer)
{
    if (call_part_ok(part)) {
        reference_withdraw(part->future, answer->wide_page.row_count == 0);
    }
}

/* Only a file in the ledger has a nonce. */
static void on_file_read(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct referring *referring = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    const bool is_closing = has_key_of(&answer->wide_page, ID_BYTES);
    const bool is_in_ledger = has_key_of(&answer->wide_page, referring->row.key_bytes);
    if (!is_in_ledger && !is_closing && referring->file.is_on_nodes) {
        file_read(future, slice_of(NULL, 0), on_old_file_read);
    } else if (!is_in_ledger) {
        reference_withdraw(future, is_closing);
    } else if (referring->is_denied && is_edit(referring)) {
        request_submit(future);
    } else if (referring->is_denied) {
        future_refuse(future, ERR_FORBIDDEN, "%s",
                      id_is_zero(&referring->delegation.user)
                          ? "a device cannot forward another user's file from a bucket: use HTTP"
                          : "only its uploader, or a member of a conversation that has the file, "
                            "may use it: upload it again");
    } else if (!referring->is_written && !referring->is_plain_message) {
        future_refuse(future, ERR_FORBIDDEN,
                      "the node did not let this user refer to the file: act as that user");
    } else {
        referring->is_missing = is_closing;
        request_submit(future);
    }
}

static void file_probe(struct columba_future *future)
{
    file_read(future, slice_of_text("\7closing\5nonce"), on_file_read);
}

static void on_reference_written(struct part *part, const struct message *answer)
{
    struct referring *referring = part->future->state;
    (void)answer;
    if (part->request.error.code == ERR_FORBIDDEN || call_part_ok(part)) {
        referring->is_written = part->request.error.code == COLUMBA_OK;
        referring->is_denied =
            !referring->is_written && referring->is_foreign && !referring->file.is_on_nodes;
        file_probe(part->future);
    }
}

static void on_permission(struct columba_future *future, bool is_granted)
{
    struct referring *referring = container_of(future->state, struct referring, permission);
    COLUMBA_ASSERT(!referring->is_written);
    future->state = referring;
    if (is_granted) {
        referring->needs_index =
            referring->file.is_on_nodes && referring->reference.kind == REFERRER_MESSAGE;
        reference_write(future, "pending", false, on_reference_written);
    } else {
        referring->is_denied = true;
        file_probe(future); /* a file that has gone is reported as such */
    }
}

static void on_timed(struct columba_future *future)
{
    struct referring *referring = future->state;
    referring->stamp = client_write_stamp(future->client->core);
    if (referring->is_foreign && !id_is_zero(&referring->delegation.user)) {
        file_permission_check(future, &referring->permission, &referring->file, on_permission);
    } else {
        reference_write(future, "pending", false, on_reference_written);
    }
}

/* ---- what a request refers to ---- */

struct mention {
    struct slice url;
    struct slice author; /* empty: an administrator */
    struct file_reference reference;
};

static struct mention content_mention(const struct id *conversation, const struct id *message,
                                      struct slice bytes)
{
    struct content content;
    if (content_decode(bytes, &content) != COLUMBA_OK) {
        return (struct mention){0};
    }
    return (struct mention){
        .url = content.media_url,
        .author = content.sender,
        .reference = {.kind = REFERRER_MESSAGE, .subject = *conversation, .message = *message}};
}

static struct mention avatar_mention(struct slice url, struct slice author, uint8_t kind,
                                     const struct id *subject)
{
    return (struct mention){
        .url = url, .author = author, .reference = {.kind = kind, .subject = *subject}};
}

static struct mention mention_of(const struct client_request *request)
{
    const struct message *message = &request->message;
    if (message->type == MESSAGE_SEND) {
        return content_mention(&request->partition, &message->send.message, message->send.content);
    }
    if (message->type == MESSAGE_CHANGE && message->change.kind == CHANGE_EDIT) {
        return content_mention(&request->partition, &message->change.message,
                               message->change.content);
    }
    if (message->type == MESSAGE_PROFILE_SET) {
        return avatar_mention(message->profile_set.avatar, message->profile_set.user,
                              REFERRER_PROFILE, &request->partition);
    }
    if (message->type == MESSAGE_CONVERSATION_SET) {
        return avatar_mention(message->conversation_set.avatar, message->conversation_set.by,
                              REFERRER_CONVERSATION, &request->partition);
    }
    if (message->type == MESSAGE_CONVERSATION_CREATE) {
        return avatar_mention(message->conversation_create.avatar, message->conversation_create.by,
                              REFERRER_CONVERSATION, &request->partition);
    }
    return (struct mention){0};
}

bool file_reference_begin(struct columba_future *future)
{
    const struct client_request *request = &future->first.request;
    struct mention mention = mention_of(request);
    struct file_address file;
    if (future->step == on_answered || !file_address_read(mention.url, &file)) {
        return false;
    }
    COLUMBA_ASSERT(request->has_partition && future->left == NULL);
    struct referring *referring = call_allocate(future, 1, sizeof(*referring));
    if (referring == NULL) {
        return true;
    }
    const struct id author = id_of_name(ID_USER, mention.author);
    const struct id user = id_is_zero(&future->delegation.user) ? author : future->delegation.user;
    mention.reference.author = file_reference_author(&file.key, file.is_on_nodes, &author);
    *referring =
        (struct referring){.request = *request,
                           .step = future->step,
                           .state = future->state,
                           .delegation = future->delegation,
                           .is_foreign = !id_equal(&user, &file.key.owner),
                           .file = file,
                           .reference = mention.reference,
                           .is_plain_message = mention.reference.kind == REFERRER_MESSAGE &&
                                               !file_is_declaration(mention.url)};
    future->state = referring;
    call_when_timed(future, on_timed);
    return true;
}
