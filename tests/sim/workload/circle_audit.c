#include <stdlib.h>

#include "base/assert.h"
#include "proto/content.h"
#include "tests/sim/workload/circle_parts.h"

#define TEXT_BYTES 48u
#define EXCUSE_BYTES 200u
#define NO_TEXT UINT32_MAX

/* ---- texts: the canary and a number ---- */

void circle_write(struct circle_device *device)
{
    struct circle *circle = device->circle;
    char body[TEXT_BYTES];
    COLUMBA_ASSERT(circle->text_count < CIRCLE_TEXTS_MAX);
    int size = snprintf(body, sizeof body, WORLD_CANARY "%u", circle->text_count);
    trace_note(&circle->world->trace, "%s's %s writes text %u", device->member.user,
               device->member.name, circle->text_count);
    circle->texts[circle->text_count++] = (struct circle_text){.by = circle_place_of(device)};
    const struct columba_message_send send = {
        .to = CIRCLE_NAME, .body = body, .body_bytes = (size_t)size};
    enum columba_error_code code = columba_store_send(device->member.store, &send, NULL);
    COLUMBA_ASSERT(code == COLUMBA_ERROR_OK);
    handset_wake(&device->member.handset);
}

static uint32_t text_number(const struct circle *circle, struct slice body)
{
    char text[TEXT_BYTES];
    const size_t head = strlen(WORLD_CANARY);
    snprintf(text, sizeof text, "%.*s", (int)body.size, (const char *)body.data);
    unsigned long number =
        strncmp(text, WORLD_CANARY, head) == 0 ? strtoul(text + head, NULL, 10) : NO_TEXT;
    return number < circle->text_count ? (uint32_t)number : NO_TEXT;
}

/* ---- who is out reads nothing ---- */

static struct circle_device *device_of(const struct columba_secure *secure)
{
    struct handset *handset = secure->client->log_user;
    return container_of(handset, struct circle_device, member.handset);
}

static void leak_read(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    const struct circle_device *guest = device_of(job->secure);
    struct content content;
    if (error->code == COLUMBA_ERROR_OK && task->problem == COLUMBA_OK && guest->is_out &&
        content_decode(task->body, &content) == COLUMBA_OK) {
        uint32_t number = text_number(guest->circle, content.body);
        if (number >= guest->out_from_text) {
            findings_add(&guest->circle->world->findings, "%s was put out, and reads text %u of %s",
                         guest->member.user, number, task->from);
        }
    }
    job_free(job);
}

static void leak(struct circle_device *sender, const struct id *message, struct slice sealed)
{
    struct circle *circle = sender->circle;
    for (unsigned i = FIRST_GUEST; i < CIRCLE_DEVICES; i++) {
        struct circle_device *guest = &circle->devices[i];
        if (guest->is_out && guest != sender && guest->member.secure != NULL) {
            struct job *job = job_new(guest->member.secure, message_read, leak_read);
            COLUMBA_ASSERT(job != NULL);
            job->task.message = id_out(message);
            job->task.conversation_id = id_of_name(ID_CONVERSATION, slice_of_text(CIRCLE_NAME));
            job->task.from = sender->member.user;
            job->task.body = slice_of(job_copy(job, sealed), sealed.size);
            job_begin(job);
            handset_wake(&guest->member.handset);
        }
    }
}

/* ---- what has left ---- */

/* sent_count: none has that id. */
static uint32_t sent_find(const struct circle *circle, const struct columba_id *id)
{
    uint32_t at = 0;
    while (at < circle->sent_count && memcmp(&circle->sents[at].id, id, sizeof *id) != 0) {
        at++;
    }
    return at;
}

void circle_note_sent(struct circle_device *sender, const struct message_send *send)
{
    struct circle *circle = sender->circle;
    const struct columba_id id = id_out(&send->message);
    struct content content;
    struct mls_message_view view;
    if (content_decode(send->content, &content) != COLUMBA_OK ||
        mls_peek(content.body, &view) != MLS_OK) {
        findings_add(&circle->world->findings, "%s sends what is not encrypted",
                     sender->member.user);
        return;
    }
    if (sent_find(circle, &id) == circle->sent_count && circle->sent_count < CIRCLE_SENTS_MAX) {
        circle->sents[circle->sent_count++] = (struct circle_sent){.id = id, .epoch = view.epoch};
    }
    if (circle_place_of(sender) != BOB || !circle->has_withheld) {
        leak(sender, &send->message, content.body);
    }
}

void circle_note_late(struct circle_device *reader, const char *line)
{
    struct circle *circle = reader->circle;
    uint64_t epoch = mls_group_epoch(reader->member.secure->device->group->mls);
    char id[COLUMBA_ID_TEXT_BYTES];
    for (uint32_t i = 0; i < circle->sent_count; i++) {
        struct circle_sent *sent = &circle->sents[i];
        columba_id_to_text(&sent->id, id);
        sent->is_late[circle_place_of(reader)] |=
            sent->epoch + MLS_PAST_EPOCHS_MAX < epoch && strstr(line, id) != NULL;
    }
}

/* ---- what a device shows ---- */

struct shown {
    uint16_t times[CIRCLE_TEXTS_MAX];
    uint32_t forged; /* texts that nobody wrote, or not who is named */
};

static void message_note(struct circle_device *device, const struct columba_stored_message *stored,
                         struct shown *shown)
{
    struct circle *circle = device->circle;
    const struct columba_message *message = &stored->message;
    bool has_left =
        stored->state == COLUMBA_MESSAGE_RECEIVED ||
        (stored->state >= COLUMBA_MESSAGE_STORED && stored->state <= COLUMBA_MESSAGE_READ);
    if (!message->is_encrypted || message->problem != COLUMBA_ERROR_OK) {
        return;
    }
    uint32_t number = text_number(circle, slice_of(message->body, message->body_bytes));
    if (number == NO_TEXT ||
        strcmp(message->from, circle->devices[circle->texts[number].by].member.user) != 0) {
        shown->forged++;
        return;
    }
    shown->times[number] += has_left;
    struct circle_text *text = &circle->texts[number];
    if (text->by == circle_place_of(device) && !text->is_stored) {
        text->is_stored = has_left;
        text->id = message->id;
    }
}

/* The list goes before it can fetch anything: only what has come by itself counts. */
static void shown_read(struct circle_device *device, struct shown *out)
{
    struct columba_list *list =
        columba_store_messages(device->member.store, CIRCLE_NAME, COLUMBA_LIST_MAX_ROWS);
    *out = (struct shown){.forged = 0};
    columba_list_update(list, NULL);
    for (size_t row = 0; row < columba_list_count(list); row++) {
        message_note(device, columba_list_message(list, row), out);
    }
    columba_list_destroy(list);
    handset_wake(&device->member.handset);
}

void circle_note_stored(struct circle_device *device)
{
    struct shown shown;
    if (device->member.secure != NULL) {
        shown_read(device, &shown);
    }
}

/* What a device says of a text that it could not send, or not read. */
static void excuse_of(const struct member *member, const struct columba_id *id, char *out_text)
{
    struct columba_list *list =
        columba_store_messages(member->store, CIRCLE_NAME, COLUMBA_LIST_MAX_ROWS);
    columba_list_update(list, NULL);
    snprintf(out_text, EXCUSE_BYTES, "it never came");
    for (size_t row = 0; row < columba_list_count(list); row++) {
        const struct columba_stored_message *stored = columba_list_message(list, row);
        if (memcmp(&stored->message.id, id, sizeof *id) == 0) {
            snprintf(out_text, EXCUSE_BYTES, "%s%s", stored->failure_text,
                     stored->message.problem_text);
        }
    }
    columba_list_destroy(list);
}

/* Always false. */
static bool amiss(const struct circle_device *device, bool reports, const char *what,
                  uint32_t number)
{
    const struct circle *circle = device->circle;
    const struct circle_text *text = &circle->texts[number];
    const struct member *writer = &circle->devices[text->by].member;
    char excuse[EXCUSE_BYTES], id[COLUMBA_ID_TEXT_BYTES];
    if (reports) {
        shown_read(&device->circle->devices[text->by], &(struct shown){.forged = 0});
        excuse_of(text->is_stored ? &device->member : writer, &text->id, excuse);
        columba_id_to_text(&text->id, id);
        findings_add(&circle->world->findings, "%s's %s %s text %u (%s) of %s's %s: %s",
                     device->member.user, device->member.name, what, number, id, writer->user,
                     writer->name, excuse);
    }
    return false;
}

bool circle_all_have_read(struct circle *circle, uint32_t first_text, bool reports)
{
    struct shown shown;
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        shown_read(&circle->devices[i], &shown);
        for (uint32_t number = first_text; number < circle->text_count; number++) {
            if (shown.times[number] == 0) {
                return amiss(&circle->devices[i], reports, "lacks, though all is calm,", number);
            }
        }
    }
    return true;
}

/* What waited in a store that was put back is sent again. */
static bool text_audit(const struct circle_device *device, const struct shown *shown,
                       uint32_t number, bool reports)
{
    const struct circle *circle = device->circle;
    const struct circle_text *text = &circle->texts[number];
    uint32_t sent = sent_find(circle, &text->id);
    bool is_late =
        sent < circle->sent_count && circle->sents[sent].is_late[circle_place_of(device)];
    bool is_due = text->is_stored && !is_late && circle_place_of(device) <= ANNS_LAPTOP &&
                  !(text->by == BOB && circle->has_withheld);
    if (is_due && shown->times[number] == 0) {
        return amiss(device, reports, "has not read", number);
    }
    return shown->times[number] <= 1 || text->by == CARL ||
           amiss(device, reports, "has twice", number);
}

/* Ann's devices are told no lies, and none of their files is put back: what one of them awaits and
 * would report as withheld is a text that it lacks. */
static bool awaited_audit(const struct circle_device *device, bool reports)
{
    const struct circle *circle = device->circle;
    struct database *database = &device->member.secure->device->database;
    bool is_well = true;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT message FROM awaited WHERE user NOTNULL", NO_VALUES);
    while (database_row(database, row)) {
        const struct id message = column_id(row, 0);
        const struct columba_id id = id_out(&message);
        const uint32_t sent = sent_find(circle, &id);
        is_well = is_well && sent < circle->sent_count &&
                  (circle->sents[sent].is_late[circle_place_of(device)] || circle->has_withheld);
    }
    database_end(database);
    if (!is_well && reports) {
        findings_add(&circle->world->findings, "%s's %s would say that a message is withheld",
                     device->member.user, device->member.name);
    }
    return is_well;
}

bool circle_audit(struct circle *circle, bool reports)
{
    struct shown shown[CIRCLE_DEVICES];
    bool is_well = true;
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        shown_read(&circle->devices[i], &shown[i]);
    }
    for (unsigned i = 0; i < CIRCLE_DEVICES; i++) {
        const struct circle_device *device = &circle->devices[i];
        if (shown[i].forged > 0 && reports) {
            findings_add(&circle->world->findings,
                         "%s shows %u texts that their senders never wrote", device->member.user,
                         shown[i].forged);
        }
        is_well = is_well && shown[i].forged == 0;
        if (i <= ANNS_LAPTOP && device->member.secure != NULL) {
            is_well = awaited_audit(device, reports) && is_well;
        }
        for (uint32_t number = 0; number < circle->text_count; number++) {
            is_well = text_audit(device, &shown[i], number, reports) && is_well;
        }
    }
    return is_well;
}
