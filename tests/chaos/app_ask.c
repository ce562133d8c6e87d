/* What an application asks, and the history's line of the answer. */
#include "tests/chaos/app.h"

#include <string.h>

/* How often of a hundred calls; the rest are sends. */
#define READS 18u
#define INBOXES 5u
#define RECEIPTS 4u
#define MARKS 8u
#define EDITS 8u
#define DELETES 5u
#define VALUES 12u
/* Of a thousand sends with unknown outcome, those that are repeated. */
#define REPEATED_PERMILLE 800u

static const struct crowd_conversation *conversation_of(const struct app_message *message)
{
    return &crowd_conversations[message->conversation];
}

static size_t any_conversation(struct app *app)
{
    size_t place;
    do {
        place = random_under(&app->random, CROWD_CONVERSATIONS);
    } while (!crowd_is_member(&crowd_conversations[place], app->user));
    return place;
}

/* --- asking ------------------------------------------------------------------------------------
 */

static struct columba_future *ask_send(struct app *app, const struct columba_id *again)
{
    app->asked = RECORD_SEND;
    return columba_send(app->client,
                        &(struct columba_message_send){.from = app->user,
                                                       .to = conversation_of(&app->about)->name,
                                                       .body = app->about.text,
                                                       .body_bytes = strlen(app->about.text),
                                                       .message = again},
                        NULL);
}

static struct columba_future *ask_send_new(struct app *app)
{
    app->about = (struct app_message){.conversation = any_conversation(app)};
    snprintf(app->about.text, sizeof app->about.text, "%s %s %u", app->user, app->device,
             ++app->number);
    return ask_send(app, NULL);
}

static struct columba_future *ask_send_again(struct app *app)
{
    app->has_doubt = false;
    app->about = app->doubt;
    return ask_send(app, &app->doubt.id);
}

static struct columba_future *ask_read(struct app *app)
{
    app->asked = RECORD_READ;
    app->about = (struct app_message){.conversation = any_conversation(app)};
    return columba_history(
        app->client,
        &(struct columba_history_read){.conversation = conversation_of(&app->about)->name,
                                       .reader = app->user},
        NULL);
}

static struct columba_future *ask_inbox(struct app *app)
{
    app->asked = RECORD_INBOX;
    app->about = (struct app_message){0};
    return columba_inbox(app->client, &(struct columba_inbox_read){.user = app->user}, NULL);
}

static struct columba_future *ask_receipts(struct app *app)
{
    app->asked = RECORD_MARKS;
    app->about = (struct app_message){.conversation = any_conversation(app)};
    return columba_members(
        app->client,
        &(struct columba_members_read){.conversation = conversation_of(&app->about)->name,
                                       .reader = app->user},
        NULL);
}

static struct columba_future *ask_mark(struct app *app)
{
    size_t place = any_conversation(app);
    if (columba_id_is_zero(&app->newest[place])) {
        return ask_send_new(app);
    }
    app->asked = RECORD_MARK;
    app->about = (struct app_message){.conversation = place, .id = app->newest[place]};
    return columba_mark_read(app->client, app->user, conversation_of(&app->about)->name,
                             &app->about.id, NULL);
}

static struct columba_future *ask_edit(struct app *app)
{
    app->asked = RECORD_EDIT;
    app->about = app->own[random_under(&app->random, app->own_count)];
    snprintf(app->about.text, sizeof app->about.text, "%s %s %u, edited", app->user, app->device,
             ++app->number);
    return columba_edit(
        app->client,
        &(struct columba_message_edit){.from = app->user,
                                       .conversation = conversation_of(&app->about)->name,
                                       .message = app->about.id,
                                       .body = app->about.text,
                                       .body_bytes = strlen(app->about.text)},
        NULL);
}

static struct columba_future *ask_delete(struct app *app)
{
    size_t place = random_under(&app->random, app->own_count);
    app->asked = RECORD_DELETE;
    app->about = app->own[place];
    app->about.text[0] = '\0';
    app->own[place] = app->own[--app->own_count];
    return columba_delete(
        app->client,
        &(struct columba_message_delete){.from = app->user,
                                         .conversation = conversation_of(&app->about)->name,
                                         .message = app->about.id},
        NULL);
}

struct columba_future *app_ask(struct app *app)
{
    if (app->has_doubt) {
        return ask_send_again(app);
    }
    if (app->is_outdone) {
        return app_value_ask(app);
    }
    struct {
        uint32_t weight;
        struct columba_future *(*ask)(struct app *app);
        bool is_change;
    } choices[] = {{READS, ask_read, false},        {INBOXES, ask_inbox, false},
                   {RECEIPTS, ask_receipts, false}, {MARKS, ask_mark, false},
                   {EDITS, ask_edit, true},         {DELETES, ask_delete, true},
                   {VALUES, app_value_ask, false}};
    uint64_t drawn = random_under(&app->random, 100);
    for (size_t i = 0; i < sizeof choices / sizeof choices[0]; i++) {
        if (drawn < choices[i].weight && (app->own_count > 0 || !choices[i].is_change)) {
            return choices[i].ask(app);
        }
        drawn -= drawn < choices[i].weight ? drawn : choices[i].weight;
    }
    return ask_send_new(app);
}

/* --- noting ------------------------------------------------------------------------------------
 */

static enum record_outcome outcome_of(const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_OK) {
        return RECORD_DONE;
    }
    return error->outcome_unknown ? RECORD_UNKNOWN : RECORD_REFUSED;
}

void app_note_rows(struct record *record, const struct columba_history_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        struct record_row *row = record_add_row(record);
        row->message = message->id;
        row->is_deleted = message->is_deleted;
        record_set(row->user, sizeof row->user, message->from);
        if (message->problem != COLUMBA_ERROR_OK) {
            record_set(row->text, sizeof row->text, message->problem_text);
        } else if (!message->is_deleted) {
            record_set(row->text, sizeof row->text, message->body);
        }
    }
}

void app_note_marks(struct record *record, const struct columba_member_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        struct record_row *row = record_add_row(record);
        record_set(row->user, sizeof row->user, page->members[i].name);
        row->message = page->members[i].delivered_up_to;
        row->marker = page->members[i].read_up_to;
    }
}

void app_note_inbox(struct record *record, const struct columba_inbox_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_inbox_entry *entry = &page->entries[i];
        struct record_row *row = record_add_row(record);
        record_set(row->conversation, sizeof row->conversation, entry->name);
        row->message = entry->last;
        row->marker = entry->marker;
        row->unread = entry->unread;
    }
}

/* What the application keeps in mind of a message that was sent. */
static void remember_sent(struct app *app, enum record_outcome outcome)
{
    if (outcome == RECORD_UNKNOWN && !columba_id_is_zero(&app->about.id) &&
        random_chance(&app->random, REPEATED_PERMILLE)) {
        app->has_doubt = true;
        app->doubt = app->about;
    }
    if (outcome == RECORD_DONE) {
        uint64_t place = app->own_count < APP_OWN_MAX ? app->own_count++
                                                      : random_under(&app->random, APP_OWN_MAX);
        app->own[place] = app->about;
    }
}

static void note_page(struct app *app, struct record *record,
                      const struct columba_history_page *page)
{
    app_note_rows(record, page);
    record->message = page->more ? page->next : (struct columba_id){{0}};
    if (page->count > 0) {
        app->newest[app->about.conversation] = page->messages[0].id;
    }
}

void app_note(struct app *app, const struct columba_future *future)
{
    const struct columba_error_info *error = columba_future_error(future);
    struct record *record = &app->notes->record;
    record_begin(record, app->asked);
    record->outcome = outcome_of(error);
    record->begin_ms = app->asked_ms;
    record->end_ms = app_now_ms();
    record_set(record->user, sizeof record->user, app->user);
    record_set(record->device, sizeof record->device, app->device);
    record_set(record->text, sizeof record->text, app->about.text);
    if (app->asked == RECORD_VALUE) {
        app_value_note(app, record, future);
    } else if (app->asked != RECORD_INBOX) {
        record_set(record->conversation, sizeof record->conversation,
                   conversation_of(&app->about)->name);
    }
    if (error->code != COLUMBA_ERROR_OK) {
        record_set(record->error, sizeof record->error, columba_error_name(error->code));
    }
    if (app->asked == RECORD_SEND) {
        app->about.id = columba_future_message(future);
        remember_sent(app, record->outcome);
    }
    record->message = app->about.id;
    if (record->outcome == RECORD_DONE && app->asked == RECORD_READ) {
        note_page(app, record, columba_future_history(future));
    }
    if (record->outcome == RECORD_DONE && app->asked == RECORD_INBOX) {
        app_note_inbox(record, columba_future_inbox(future));
    }
    if (record->outcome == RECORD_DONE && app->asked == RECORD_MARKS) {
        app_note_marks(record, columba_future_members(future));
    }
    record_write(record, app->notes->history);
}
