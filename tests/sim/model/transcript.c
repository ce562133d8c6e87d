#include "tests/sim/model/transcript.h"

#include "node/store/row/schema.h"
#include "proto/happening.h"
#include "proto/wide.h"
#include "ring/consistency.h"
#include "ring/token.h"

#define SHORT_ID_BYTES 4u

static void print_id(FILE *out, const struct id *id)
{
    if (id_is_zero(id)) {
        fprintf(out, " -");
        return;
    }
    /* The last bytes of a message id tell apart what was made in the same millisecond. */
    fprintf(out, " ");
    for (unsigned i = ID_BYTES - SHORT_ID_BYTES; i < ID_BYTES; i++) {
        fprintf(out, "%02x", id->bytes[i]);
    }
}

static void print_level(FILE *out, uint32_t level)
{
    fprintf(out, ", %s", level == 0 ? "default level" : consistency_name((enum consistency)level));
}

static void print_error(FILE *out, enum columba_error error, struct slice text)
{
    fprintf(out, " %s", error_name(error));
    if (text.size > 0) {
        fprintf(out, " \"%.*s\"", (int)text.size, (const char *)text.data);
    }
}

static const char *partition_name(uint32_t kind)
{
    return kind == PARTITION_CONVERSATION ? "conversation"
           : kind == PARTITION_USER       ? "user"
                                          : "partition";
}

static const char *table_name(uint32_t table)
{
    switch (table) {
#define X(name, number, clustering)                                                                \
    case number:                                                                                   \
        return #name;
        SCHEMA_TABLES(X)
#undef X
    default:
        return "?";
    }
}

static void print_status(FILE *out, const struct message_status *status)
{
    print_error(out, status->error, status->text);
    if (status->needed > 0) {
        fprintf(out, ", needed %u, received %u", status->needed, status->received);
    }
    if (status->retry_after_ms > 0) {
        fprintf(out, ", again in %u ms", status->retry_after_ms);
    }
    if (status->outcome_unknown) {
        fprintf(out, ", outcome unknown");
    }
    if (status->differing > 0) {
        fprintf(out, ", %u differ", status->differing);
    }
}

static void print_send(FILE *out, const struct message_send *send)
{
    print_id(out, &send->message);
    fprintf(out, " in");
    print_id(out, &send->conversation);
    fprintf(out, ", %zu B", send->content.size);
    print_level(out, send->consistency);
}

static void print_change(FILE *out, const struct message_change *change)
{
    print_id(out, &change->change);
    static const char *const kinds[] = {"?",         "edit", "delete", "react to",
                                        "column of", "hide", "pin",    "unpin"};
    fprintf(out, ": %s", kinds[change->kind < sizeof kinds / sizeof kinds[0] ? change->kind : 0]);
    print_id(out, &change->message);
    fprintf(out, " in");
    print_id(out, &change->conversation);
    fprintf(out, ", %zu B", change->content.size);
    print_level(out, change->consistency);
}

static void print_history(FILE *out, const struct message_history *history)
{
    fprintf(out, " %u rows%s:", history->row_count, history->more ? " and more" : "");
    for (uint32_t i = 0; i < history->row_count; i++) {
        const struct message_history_row *row = &history->rows[i];
        print_id(out, &row->message);
        if (row->edit_number > 0) {
            fprintf(out, " edited %llu", (unsigned long long)row->edit_number);
        }
        fprintf(out, "%s", row->is_deleted ? " deleted" : "");
        fprintf(out, "%s", row->is_undecided ? " undecided" : "");
        if (row->marks.size > 0) {
            fprintf(out, " with %zu B of marks", row->marks.size);
        }
    }
}

static void print_choices(FILE *out, const struct message_inbox_row *row)
{
    fprintf(out, "%s%s%s%s%s", row->muted_until_ms > 0 ? " muted" : "",
            row->is_archived ? " archived" : "", row->is_pinned ? " pinned" : "",
            row->is_marked_unread ? " marked" : "", row->draft.size > 0 ? " drafted" : "");
    fprintf(out, "%s", row->is_request ? " request" : "");
    if (row->mentions > 0) {
        fprintf(out, " mentions %u", row->mentions);
    }
    fprintf(out, "%s%s", row->has_left ? " left" : "", row->has_unread ? "" : " uncounted");
}

static void print_contacts(FILE *out, const struct message_contacts *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_contact_row *row = &page->rows[i];
        struct slice name = row->name.size > 0 ? row->name : slice_of_text("-");
        fprintf(out, " %.*s %u", (int)name.size, (const char *)name.data, row->rule);
    }
    fprintf(out, "%s", page->more ? " and more" : "");
}

static void print_preview(FILE *out, const struct message_history_row *row)
{
    fprintf(out, " newest");
    print_id(out, &row->message);
    fprintf(out, "%s%s%s", row->edited.size > 0 ? " edited" : "", row->is_deleted ? " deleted" : "",
            row->is_undecided ? " undecided" : "");
}

static void print_inbox(FILE *out, const struct message_inbox *inbox)
{
    fprintf(out, " %u rows%s", inbox->row_count, inbox->more ? " and more" : "");
    for (uint32_t i = 0; i < inbox->row_count; i++) {
        const struct message_inbox_row *row = &inbox->rows[i];
        fprintf(out, "; in");
        print_id(out, &row->conversation);
        fprintf(out, " last");
        print_id(out, &row->last);
        fprintf(out, " marker");
        print_id(out, &row->marker);
        fprintf(out, " unread %u", row->unread);
        print_choices(out, row);
        if (i < inbox->preview_count) {
            print_preview(out, &inbox->previews[i]);
        }
    }
}

static void print_members(FILE *out, const struct message_members *members)
{
    fprintf(out, " %u rows%s:", members->row_count, members->more ? " and more" : "");
    for (uint32_t i = 0; i < members->row_count; i++) {
        const struct message_member_row *row = &members->rows[i];
        fprintf(out, " %.*s", (int)row->name.size, (const char *)row->name.data);
        if (!id_is_zero(&row->delivered_up_to)) {
            fprintf(out, " (delivered");
            print_id(out, &row->delivered_up_to);
            fprintf(out, ", read");
            print_id(out, &row->read_up_to);
            fprintf(out, ")");
        }
    }
}

static void print_write(FILE *out, const struct message_write *write)
{
    fprintf(out, " %s", partition_name(write->partition_kind));
    print_id(out, &write->partition);
    fprintf(out, ", %zu B", write->packed.size);
    if (write->has_outbox) {
        fprintf(out, ", outbox");
        print_id(out, &write->outbox_message);
    }
}

static void print_read(FILE *out, const struct message_read *read)
{
    fprintf(out, " %s", partition_name(read->partition_kind));
    print_id(out, &read->partition);
    fprintf(out, " %s", table_name(read->table));
    if (read->table_last != 0) {
        fprintf(out, " to %s", table_name(read->table_last));
    }
    if (read->keys.size > 0) {
        fprintf(out, ", %zu B of keys", read->keys.size);
    }
    fprintf(out, ", %u rows%s%s%s%s", read->limit_rows,
            (read->flags & READ_DIGEST) != 0 ? ", digest" : "",
            (read->flags & READ_BACKWARDS) != 0 ? ", backwards" : "",
            (read->flags & READ_FOLD) != 0 ? ", folded" : "",
            (read->flags & READ_BY_ACTIVITY) != 0 ? ", newest first" : "");
    if (read->passes != 0) {
        fprintf(out, ", without what is %s", read->passes == 1 ? "over" : "deleted or over");
    }
}

static void print_rows(FILE *out, const struct message_rows *rows)
{
    print_error(out, rows->error, rows->text);
    if (rows->digest.size > 0) {
        fprintf(out, " digest");
    } else {
        fprintf(out, " %u rows, %zu B%s", rows->row_count, rows->packed.size,
                rows->more ? ", more" : "");
    }
    fputs(rows->fingerprint != 0 ? ", fingerprint" : "", out);
}

static void print_fanout(FILE *out, const struct message_fanout *fanout)
{
    print_id(out, &fanout->message);
    fprintf(out, " in");
    print_id(out, &fanout->conversation);
    fprintf(out, " to %u users", fanout->user_count);
    if (fanout->mentioned_count > 0) {
        fprintf(out, ", %u of them mentioned", fanout->mentioned_count);
    }
    if (fanout->lifetime_s > 0) {
        fprintf(out, ", for %u s", fanout->lifetime_s);
    }
    if (fanout->subject_count > 0) {
        fprintf(out, ", about %u of them", fanout->subject_count);
    }
}

static unsigned first_byte(struct slice bytes)
{
    return bytes.size == 0 ? 0 : bytes.data[0];
}

static void print_done(FILE *out, const struct message_outbox_done *done)
{
    for (uint32_t i = 0; i < done->entry_count; i++) {
        print_id(out, &done->entries[i].message);
    }
}

static void print_create(FILE *out, const struct message_conversation_create *create)
{
    fprintf(out, " \"%.*s\", %u members", (int)create->name.size, (const char *)create->name.data,
            create->member_count);
    print_level(out, create->consistency);
}

static void print_members_change(FILE *out, const struct message_members_change *change)
{
    static const char *const kinds[] = {"nothing to", "add", "remove", "role of"};
    fprintf(out, " %s", kinds[change->kind < 4 ? change->kind : 0]);
    for (uint32_t i = 0; i < change->member_count; i++) {
        fprintf(out, " \"%.*s\"", (int)change->members[i].name.size,
                (const char *)change->members[i].name.data);
    }
    fprintf(out, " in");
    print_id(out, &change->conversation);
    if (change->by.size > 0) {
        fprintf(out, " by \"%.*s\"", (int)change->by.size, (const char *)change->by.data);
    }
    print_level(out, change->consistency);
}

static void print_register_state(FILE *out, const struct message_register_state *state)
{
    fprintf(out, " revision %llu", (unsigned long long)state->revision);
    if (state->is_set || state->value.size > 0) {
        fprintf(out, " \"%.*s\"", (int)state->value.size, (const char *)state->value.data);
    }
    fprintf(out, "%s%s", state->was_changed ? ", changed" : "", state->is_unsure ? ", unsure" : "");
}

static void print_wide_page(FILE *out, const struct message_wide_page *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        struct reader reader = reader_of(page->rows[i].columns);
        struct wide_column column;
        fprintf(out, " \"%.*s\"", (int)page->rows[i].key.size,
                (const char *)page->rows[i].key.data);
        while (wide_column_next(&reader, &column)) {
            fprintf(out, " %.*s %.*s", (int)column.name.size, (const char *)column.name.data,
                    (int)column.value.size, (const char *)column.value.data);
        }
    }
    fprintf(out, "%s%s", page->more ? ", more" : "", page->was_changed ? ", changed" : "");
}

/* Ballots' numbers are times, which say nothing to a reader. */
static void print_ballot(FILE *out, const struct message_ballot *ballot)
{
    static const char *const steps[] = {"nothing", "read", "prepare", "accept"};
    fprintf(out, " %s", steps[ballot->step < 4 ? ballot->step : 0]);
    if (ballot->state.size > 0) {
        fprintf(out, ", %zu B", ballot->state.size);
    }
}

static void print_vote(FILE *out, const struct message_vote *vote)
{
    print_error(out, vote->error, vote->text);
    fprintf(out, "%s%s", vote->is_granted ? ", granted" : "",
            vote->accepted == 0 ? "" : ", has a state");
}

static const char *happening_name(uint32_t kind)
{
    switch (kind) {
#define X(name, number, about, event)                                                              \
    case number:                                                                                   \
        return #name;
        HAPPENINGS(X)
#undef X
    default:
        return "?";
    }
}

static void print_sync_events(FILE *out, const struct message_sync_events *events)
{
    fprintf(out, " %u%s%s%s", events->event_count, events->has_gap ? ", a gap" : "",
            events->is_complete ? ", complete" : "",
            events->has_unfollowed ? ", not of all channels" : "");
    for (uint32_t i = 0; i < events->event_count; i++) {
        const struct message_sync_event *event = &events->events[i];
        fprintf(out, "; %s", happening_name(event->kind));
        print_id(out, &event->message);
        fprintf(out, "%s%s", event->row != 0 ? " with its message" : "",
                event->record.size > 0 ? " with its record" : "");
    }
}

static void print_request(FILE *out, const struct message *message)
{
    switch (message->type) {
    case MESSAGE_SEND:
        print_send(out, &message->send);
        break;
    case MESSAGE_CHANGE:
        print_change(out, &message->change);
        break;
    case MESSAGE_CONVERSATION_CREATE:
        print_create(out, &message->conversation_create);
        break;
    case MESSAGE_MEMBERS_CHANGE:
        print_members_change(out, &message->members_change);
        break;
    case MESSAGE_HISTORY_READ:
        print_id(out, &message->history_read.conversation);
        print_level(out, message->history_read.consistency);
        break;
    case MESSAGE_INBOX_READ:
        print_id(out, &message->inbox_read.user);
        print_level(out, message->inbox_read.consistency);
        break;
    case MESSAGE_MARK_DELIVERED:
        fprintf(out, " of");
        print_id(out, &message->mark_delivered.user);
        fprintf(out, " in %u conversations", message->mark_delivered.mark_count);
        print_level(out, message->mark_delivered.consistency);
        break;
    case MESSAGE_INBOX_SET:
        print_id(out, &message->inbox_set.conversation);
        fprintf(out, " choices %#x", message->inbox_set.choices);
        print_level(out, message->inbox_set.consistency);
        break;
    case MESSAGE_MARK_READ:
        print_id(out, &message->mark_read.up_to);
        print_level(out, message->mark_read.consistency);
        break;
    case MESSAGE_REGISTER_CHANGE:
        fprintf(out, " from revision %llu%s", (unsigned long long)message->register_change.revision,
                message->register_change.takes ? ", takes it" : "");
        break;
    default:
        break;
    }
}

static void print_answer(FILE *out, const struct message *message)
{
    switch (message->type) {
    case MESSAGE_STATUS:
        print_status(out, &message->status);
        break;
    case MESSAGE_HISTORY:
        print_history(out, &message->history);
        break;
    case MESSAGE_INBOX:
        print_inbox(out, &message->inbox);
        break;
    case MESSAGE_CONTACTS:
        print_contacts(out, &message->contacts);
        break;
    case MESSAGE_MEMBERS:
        print_members(out, &message->members);
        break;
    case MESSAGE_CONVERSATION:
        if (message->conversation.title.size > 0) {
            fprintf(out, " titled \"%.*s\"", (int)message->conversation.title.size,
                    (const char *)message->conversation.title.data);
        }
        break;
    case MESSAGE_REGISTER_STATE:
        print_register_state(out, &message->register_state);
        break;
    case MESSAGE_WIDE_PAGE:
        print_wide_page(out, &message->wide_page);
        break;
    case MESSAGE_SYNC_EVENTS:
        print_sync_events(out, &message->sync_events);
        break;
    default:
        break;
    }
}

static void print_between_nodes(FILE *out, const struct message *message)
{
    switch (message->type) {
    case MESSAGE_WRITE:
        print_write(out, &message->write);
        break;
    case MESSAGE_WRITTEN:
        print_error(out, message->written.error, message->written.text);
        break;
    case MESSAGE_READ:
        print_read(out, &message->read);
        break;
    case MESSAGE_ROWS:
        print_rows(out, &message->rows);
        break;
    case MESSAGE_READ_BATCH:
        fprintf(out, " of %u messages", message->read_batch.key_count);
        break;
    case MESSAGE_ROWS_BATCH:
        for (uint32_t i = 0; i < message->rows_batch.result_count; i++) {
            fputs(i > 0 ? ";" : "", out);
            print_rows(out, &message->rows_batch.results[i]);
        }
        break;
    case MESSAGE_COMPARE:
        fprintf(out, " %02x… to %02x…%s", first_byte(message->compare.begin),
                first_byte(message->compare.end),
                message->compare.is_bounded   ? " between bounds"
                : message->compare.wants_rows ? ", the rows"
                                              : "");
        break;
    case MESSAGE_BALLOT:
        print_ballot(out, &message->ballot);
        break;
    case MESSAGE_VOTE:
        print_vote(out, &message->vote);
        break;
    case MESSAGE_COMPARED:
        print_error(out, message->compared.error, message->compared.text);
        break;
    case MESSAGE_FANOUT:
        print_fanout(out, &message->fanout);
        break;
    case MESSAGE_OUTBOX_DONE:
        print_done(out, &message->outbox_done);
        break;
    default:
        break;
    }
}

void transcript_message(FILE *out, const struct message *message)
{
    fprintf(out, " %s", message_type_name(message->type));
    print_request(out, message);
    print_answer(out, message);
    print_between_nodes(out, message);
}
