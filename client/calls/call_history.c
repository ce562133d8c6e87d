#include "client/runtime/library.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"
#include "proto/tally.h"

/* --- a page, opened -------------------------------------------------------------------------- */

static void message_problem(struct columba_message *out, enum columba_error problem,
                            const char *text)
{
    out->body = "";
    out->body_bytes = 0;
    out->problem = (enum columba_error_code)problem;
    out->problem_text = text;
}

/* False: no memory; the future has failed. */
static bool body_open(struct columba_future *future, const struct id *conversation,
                      const struct message_history_row *row, const struct content *content,
                      enum seal_use use, struct columba_message *out)
{
    const struct seal_key *key = future->client->key;
    if (key == NULL) {
        message_problem(out, ERR_WRONG_KEY, "the message is encrypted and no key was given");
        return true;
    }
    if (content->body.size < SEAL_OVERHEAD_BYTES) {
        message_problem(out, ERR_WRONG_KEY, seal_result_text(SEAL_UNKNOWN_FORM));
        return true;
    }
    size_t size = content->body.size - SEAL_OVERHEAD_BYTES;
    uint8_t *body = call_allocate(future, size + 1, 1);
    if (body == NULL) {
        return false;
    }
    const struct seal_place place = {conversation, &row->message, content, use};
    enum seal_result result = seal_open(key, &place, content->body, body);
    if (result != SEAL_OPENED) {
        message_problem(out, ERR_WRONG_KEY, seal_result_text(result));
        return true;
    }
    body[size] = '\0';
    out->body = body;
    out->body_bytes = size;
    return true;
}

/* Type, media URL and body of a content: the message's, or its newest edit's. False: no memory. */
static bool text_fill(struct columba_future *future, const struct id *conversation,
                      const struct message_history_row *row, const struct content *content,
                      enum seal_use use, struct columba_message *out)
{
    /* A declaration is for sweeps: it has no key, and nobody has signed it. */
    const bool is_declared =
        content->type == COLUMBA_TYPE_SECURE && file_is_declaration(content->media_url);
    out->media_url = call_copy(future, is_declared ? slice_of("", 0) : content->media_url);
    if (out->media_url == NULL) {
        return false;
    }
    out->type = content->type;
    out->epoch = content->epoch;
    out->is_encrypted = content->is_encrypted;
    if (content->is_encrypted) {
        return body_open(future, conversation, row, content, use, out);
    }
    out->body = call_copy(future, content->body);
    out->body_bytes = content->body.size;
    return out->body != NULL;
}

static bool edit_fill(struct columba_future *future, const struct id *conversation,
                      const struct message_history_row *row, const struct content *sent,
                      struct columba_message *out)
{
    struct content content;
    const uint64_t number = row->edit_number > 0 ? row->edit_number : 1; /* whatever nodes say */
    out->edit_number = number < UINT32_MAX ? (uint32_t)number : UINT32_MAX;
    if (content_decode(row->edited, &content) != COLUMBA_OK ||
        !slice_equal(content.sender, sent->sender)) {
        message_problem(out, ERR_MALFORMED, "the stored edit is not from the message's sender");
        return true;
    }
    out->edited_at_ms = content.created_at_ms;
    out->envelope = call_envelope_get(future, sent, &content);
    return out->envelope != NULL &&
           text_fill(future, conversation, row, &content, SEAL_USE_EDIT, out);
}

/* A page has few senders, and hashing a name costs as much as decoding its message. */
#define SENDERS_MAX 8u

struct senders {
    struct slice names[SENDERS_MAX];
    struct id ids[SENDERS_MAX];
    unsigned count;
};

static struct id sender_id(struct senders *senders, struct slice name)
{
    for (unsigned i = 0; i < senders->count && i < SENDERS_MAX; i++) {
        if (slice_equal(senders->names[i], name)) {
            return senders->ids[i];
        }
    }
    const unsigned slot = senders->count++ % SENDERS_MAX;
    senders->names[slot] = name;
    senders->ids[slot] = id_of_name(ID_USER, name);
    return senders->ids[slot];
}

static bool is_of_sender(const struct message_history_row *row, struct id sender,
                         struct columba_message *out)
{
    if (message_id_is_of_sender(&row->message, &sender)) {
        return true;
    }
    message_problem(out, ERR_MALFORMED, "the message id was not generated for its sender");
    return false;
}

/* A mark's value, opened. NULL: no memory. */
static const uint8_t *mark_open(struct columba_future *future, const struct id *conversation,
                                const struct id *message, const struct mark *mark,
                                size_t *out_bytes, enum columba_error_code *out_problem)
{
    const struct seal_key *key = future->client->key;
    *out_bytes = 0;
    *out_problem = COLUMBA_ERROR_OK;
    if (!mark->is_sealed) {
        *out_bytes = mark->value.size;
        return call_copy(future, mark->value);
    }
    uint8_t *opened = call_allocate(future, mark->value.size + 1, 1);
    if (opened == NULL) {
        return NULL;
    }
    opened[0] = '\0';
    bool is_column = mark->kind == MARK_COLUMN;
    struct content place = {.type = 0};
    *(is_column ? &place.media_url : &place.sender) = mark->key;
    const struct seal_place bound = {conversation, message, &place,
                                     is_column ? SEAL_USE_COLUMN : SEAL_USE_REACTION};
    if (key == NULL || mark->key.size > NAME_MAX_BYTES || mark->value.size < SEAL_OVERHEAD_BYTES ||
        seal_open(key, &bound, mark->value, opened) != SEAL_OPENED) {
        *out_problem = COLUMBA_ERROR_WRONG_KEY;
        opened[0] = '\0';
        return opened;
    }
    *out_bytes = mark->value.size - SEAL_OVERHEAD_BYTES;
    opened[*out_bytes] = '\0';
    return opened;
}

static bool reaction_fill(struct columba_future *future, const struct id *conversation,
                          const struct message_history_row *row, const struct mark *mark,
                          struct columba_reaction *out)
{
    size_t bytes;
    struct id user;
    *out = (struct columba_reaction){.is_encrypted = mark->is_sealed};
    if (id_from_slice(mark->key, &user)) {
        out->user = id_out(&user);
    }
    out->text =
        (const char *)mark_open(future, conversation, &row->message, mark, &bytes, &out->problem);
    return out->text != NULL;
}

static bool column_fill(struct columba_future *future, const struct id *conversation,
                        const struct message_history_row *row, const struct mark *mark,
                        struct columba_column *out)
{
    *out = (struct columba_column){.is_encrypted = mark->is_sealed};
    out->name = call_copy(future, mark->key);
    out->value =
        mark_open(future, conversation, &row->message, mark, &out->value_bytes, &out->problem);
    return out->name != NULL && out->value != NULL;
}

static size_t marks_count(struct slice bytes, enum mark_kind kind)
{
    struct mark_reader reader;
    struct mark mark;
    size_t count = 0;
    mark_reader_init(&reader, bytes);
    while (mark_next(&reader, &mark)) {
        count += mark.kind == kind && mark.value.size > 0 ? 1 : 0;
    }
    return count;
}

/* What was taken back is not shown. False: no memory. */
static bool marks_fill(struct columba_future *future, const struct id *conversation,
                       const struct message_history_row *row, struct columba_message *out)
{
    if (row->marks.size == 0) {
        return true;
    }
    size_t reaction_count = marks_count(row->marks, MARK_REACTION);
    size_t column_count = marks_count(row->marks, MARK_COLUMN);
    if (reaction_count + column_count == 0) {
        return true;
    }
    struct columba_reaction *reactions =
        call_allocate(future, reaction_count + 1, sizeof(reactions[0]));
    struct columba_column *columns = call_allocate(future, column_count + 1, sizeof(columns[0]));
    if (reactions == NULL || columns == NULL) {
        return false;
    }
    struct mark_reader reader;
    struct mark mark;
    bool is_filled = true;
    mark_reader_init(&reader, row->marks);
    while (is_filled && mark_next(&reader, &mark)) {
        if (mark.value.size == 0) {
            continue;
        }
        is_filled =
            mark.kind == MARK_REACTION
                ? reaction_fill(future, conversation, row, &mark, &reactions[out->reaction_count++])
                : column_fill(future, conversation, row, &mark, &columns[out->column_count++]);
    }
    out->reactions = reactions;
    out->columns = columns;
    return is_filled;
}

/* False: no memory. */
static bool totals_fill(struct columba_future *future, struct slice tally,
                        struct columba_message *out)
{
    if (tally.size == 0) {
        return true;
    }
    struct columba_reaction_total *totals =
        call_allocate(future, TALLY_TEXTS_MAX + 2, sizeof(totals[0]));
    if (totals == NULL) {
        return false;
    }
    struct reader reader = reader_of(tally);
    struct slice text;
    size_t count = 0;
    for (; count <= TALLY_TEXTS_MAX && tally_next(&reader, &text, &totals[count].count); count++) {
        totals[count].text = call_copy(future, text);
        if (totals[count].text == NULL) {
            return false;
        }
    }
    totals[count] = (struct columba_reaction_total){.text = ""};
    out->reaction_totals = totals;
    return true;
}

/* Nothing is left of it but who sent it, and its time. */
static bool deleted_fill(struct columba_future *future, const struct message_history_row *row,
                         struct columba_message *out)
{
    out->is_deleted = true;
    out->body = "";
    out->created_at_ms = message_id_unix_ms(&row->message);
    out->from = call_copy(future, row->deleted_sender);
    if (out->from == NULL) {
        return false;
    }
    if (strcmp(out->from, ERASED_SENDER) != 0) {
        (void)is_of_sender(row, id_of_name(ID_USER, row->deleted_sender), out);
    }
    return true;
}

/* The nodes may say less than the sender said, never more. */
uint64_t call_expiry(const struct message_history_row *row)
{
    uint32_t lifetime_s = content_lifetime(row->content);
    if (row->lifetime_s > 0 && (lifetime_s == 0 || row->lifetime_s < lifetime_s)) {
        lifetime_s = row->lifetime_s;
    }
    return lifetime_s == 0 ? 0 : message_id_unix_ms(&row->message) + lifetime_s * UINT64_C(1000);
}

static bool message_fill(struct columba_future *future, const struct id *conversation,
                         const struct message_history_row *row, struct senders *senders,
                         struct columba_message *out)
{
    struct content content;
    *out = (struct columba_message){.id = id_out(&row->message),
                                    .from = "",
                                    .media_url = "",
                                    .problem_text = "",
                                    .reply_count = row->reply_count,
                                    .reply_count_is_at_least = row->reply_count_is_at_least,
                                    .envelope = &call_no_envelope};
    if (row->is_deleted) {
        return deleted_fill(future, row, out);
    }
    if (row->is_undecided) {
        out->created_at_ms = message_id_unix_ms(&row->message);
        message_problem(out, ERR_UNDECIDED, error_text(ERR_UNDECIDED));
        return true;
    }
    if (content_decode(row->content, &content) != COLUMBA_OK) {
        message_problem(out, ERR_MALFORMED, "the stored message is malformed");
        return true;
    }
    out->from = call_copy(future, content.sender);
    if (out->from == NULL) {
        return false;
    }
    out->type = content.type;
    out->epoch = content.epoch;
    out->created_at_ms = content.created_at_ms;
    out->is_encrypted = content.is_encrypted;
    out->expires_at_ms = call_expiry(row);
    out->pinned_by = id_out(&row->pinned_by);
    if (!is_of_sender(row, sender_id(senders, content.sender), out)) {
        return true;
    }
    out->envelope = call_envelope_get(future, &content, &content);
    if (out->envelope == NULL || !marks_fill(future, conversation, row, out) ||
        !totals_fill(future, row->totals, out)) {
        return false;
    }
    bool is_edited = row->edited.size > 0;
    /* What an edited message replies to is bound to the body that was sent. */
    if ((!is_edited || content_has_extras(&content)) &&
        !text_fill(future, conversation, row, &content, SEAL_USE_BODY, out)) {
        return false;
    }
    return !is_edited || out->problem != COLUMBA_ERROR_OK ||
           edit_fill(future, conversation, row, &content, out);
}

bool call_message_fill(struct columba_future *future, const struct id *conversation,
                       const struct message_history_row *row, struct columba_message *out)
{
    return message_fill(future, conversation, row, &(struct senders){.count = 0}, out);
}

void call_message_vouch(struct columba_message *message, bool is_signed)
{
    message->is_encrypted = is_signed;
    for (size_t i = 0; i < message->reaction_count; i++) {
        ((struct columba_reaction *)message->reactions)[i].is_encrypted =
            is_signed; /* marks_fill */
    }
}

bool call_history_fill(struct columba_future *future, const struct message_history_read *read,
                       const struct message_history *answer, struct columba_history_page *out_page)
{
    struct columba_message *messages =
        call_allocate(future, answer->row_count, sizeof(messages[0]));
    if (messages == NULL) {
        return false;
    }
    struct senders senders = {.count = 0};
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (!message_fill(future, &read->conversation, &answer->rows[i], &senders, &messages[i])) {
            return false;
        }
    }
    *out_page = (struct columba_history_page){.messages = messages,
                                              .count = answer->row_count,
                                              .more = answer->more,
                                              .next = id_out(&answer->next)};
    return true;
}

static void history_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (call_part_ok(part) && call_history_fill(future, &part->request.message.history_read,
                                                &answer->history, &future->result.history)) {
        future->result_kind = RESULT_HISTORY;
        future_done(future);
    }
}

static bool bounds_check(struct columba_future *future, const struct columba_history_read *read)
{
    bool has_middle = read->around != NULL || read->at_ms != 0;
    if (read->limit > PAGE_MAX_ROWS) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %u messages", PAGE_MAX_ROWS);
    } else if (has_middle && (read->before != NULL || read->after != NULL || read->only_pinned ||
                              (read->around != NULL && read->at_ms != 0))) {
        future_refuse(future, ERR_INVALID,
                      "reading around a message or a time cannot be combined with before, after or "
                      "only_pinned");
    } else if (read->replies_to != NULL && columba_id_is_zero(read->replies_to)) {
        future_refuse(future, ERR_INVALID, "replies_to is zero: give the id of a message");
    } else if (read->only_pinned && read->oldest_first) {
        future_refuse(future, ERR_INVALID, "pinned messages can only be read newest first");
    } else {
        return call_time(future, read->at_ms);
    }
    return false;
}

/* False, and the future is refused. */
static bool question_make(struct columba_future *future, const struct columba_history_read *read,
                          struct message_history_read *out_question)
{
    struct slice name;
    struct id conversation;
    if (!call_conversation(future, read->conversation, &conversation) ||
        !bounds_check(future, read)) {
        return false;
    }
    *out_question = (struct message_history_read){.conversation = conversation,
                                                  .oldest_first = read->oldest_first,
                                                  .limit = read->limit,
                                                  .type = read->type,
                                                  .without_deleted = read->without_deleted,
                                                  .only_pinned = read->only_pinned,
                                                  .with_reply_counts = read->with_reply_counts,
                                                  .consistency = future->consistency};
    if (read->replies_to != NULL) {
        out_question->replies_to = id_in(read->replies_to);
    }
    if (read->from != NULL) {
        if (!call_name(future, "sender", read->from, &name)) {
            return false;
        }
        out_question->sender = id_of_name(ID_USER, name);
    }
    if (read->reader != NULL) {
        if (!call_name(future, "reader", read->reader, &name)) {
            return false;
        }
        out_question->reader = id_of_name(ID_USER, name);
    }
    if (read->before != NULL) {
        out_question->before = id_in(read->before);
    }
    if (read->after != NULL) {
        out_question->after = id_in(read->after);
    }
    return true;
}

/* The greatest id before this millisecond's: 48 bits of time, then ones. */
static void message_time_bound(uint64_t unix_ms, struct id *out_id)
{
    memset(out_id->bytes, 0xff, ID_BYTES);
    for (unsigned i = 0; i < 6; i++) {
        out_id->bytes[i] = (uint8_t)((unix_ms - 1) >> (40 - 8 * i));
    }
}

static void history_submit(struct columba_future *future, const struct columba_history_read *read)
{
    struct message_history_read question;
    if (!question_make(future, read, &question)) {
        return;
    }
    question.device = call_load_device(future, question.reader);
    if (read->around != NULL || read->at_ms != 0) {
        /* Of a time: before all ids of its millisecond. */
        struct id middle = {{0}};
        if (read->around != NULL) {
            middle = id_in(read->around);
        } else {
            message_time_bound(read->at_ms, &middle);
        }
        call_around_submit(future, &question, &middle);
        return;
    }
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_HISTORY_READ, .history_read = question};
    call_route(part, PARTITION_CONVERSATION, &question.conversation);
    call_submit(future, part);
}

struct columba_future *columba_history(struct columba_client *client,
                                       const struct columba_history_read *read,
                                       const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, history_done);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_history_read own;
    if (call_arguments(future, read, &own, sizeof(own))) {
        history_submit(future, &own);
    }
    return call_end(future);
}

/* ---- one message ---- */

static void one_done(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    struct columba_id wanted = part->future->message;
    const struct message_history *page = &answer->history;
    struct id id = id_in(&wanted);
    if (page->row_count == 0 || !id_equal(&page->rows[0].message, &id)) {
        future_refuse(part->future, ERR_UNKNOWN_MESSAGE, "the conversation has no such message");
        return;
    }
    history_done(part, answer);
}

/* Pages begin behind an id. */
static struct id id_before(struct id id)
{
    for (unsigned i = ID_BYTES; i > 0 && id.bytes[i - 1]-- == 0; i--) {
    }
    return id;
}

struct columba_future *columba_fetch_one(struct columba_client *client,
                                         const struct columba_id *conversation,
                                         const struct columba_id *message,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, one_done);
    if (!call_is_begun(future)) {
        return future;
    }
    if (conversation == NULL || message == NULL || columba_id_is_zero(message)) {
        future_refuse(future, ERR_INVALID, "the conversation id or the message id is missing");
        return call_end(future);
    }
    struct part *part = &future->first;
    struct id id = id_in(conversation);
    struct id wanted = id_in(message);
    future->message = *message;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_HISTORY_READ,
                                             .history_read = {.conversation = id,
                                                              .after = id_before(wanted),
                                                              .oldest_first = true,
                                                              .limit = 1,
                                                              .consistency = future->consistency}};
    call_route(part, PARTITION_CONVERSATION, &id);
    call_submit(future, part);
    return call_end(future);
}
