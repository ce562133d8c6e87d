#include "tools/columba/import_export/import_misreads.h"

#include <inttypes.h>
#include <string.h>

#include <columba_report.h>

#include "base/assert.h"
#include "tools/columba/import_export/import_members.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_options.h"

/* Lines of one time that are searched for each stored message: keeps the work linear. */
#define SEARCHED_MAX 1000U

/* Through one stored conversation: the log's own, or one that has a former name. */
struct walk {
    const struct import_misreads *misreads;
    const struct chat_conversation *conversation;
    const char *stored;
    size_t found;
    size_t alive; /* of those found */
    bool is_changed;
    bool has_failed; /* reported */
};

static bool walk_run(struct walk *walk, struct chat_period period, chat_history_visitor visit)
{
    const bool is_read =
        chat_history_visit(walk->misreads->tool, walk->stored, period, visit, walk);
    flight_wait_for_all(walk->misreads->flight);
    return is_read && !walk->has_failed;
}

static json_t *notes_of(const struct chat_log *log, const char *kind, const char *conversation)
{
    return json_object_get(json_object_get(log->renames, kind), conversation);
}

static void note_set(struct walk *walk, const char *kind, const char *key, uint64_t value)
{
    json_t *all = json_child(walk->misreads->log->renames, kind);
    if (json_object_set_new_nocheck(json_child(all, walk->conversation->name), key,
                                    json_integer((json_int_t)value)) != 0) {
        tool_say(walk->misreads->tool, "out of memory");
        walk->has_failed = true;
    }
}

static void deletion_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct walk *walk = user;
    (void)flight;
    walk->has_failed = walk->has_failed || !tool_wait(walk->misreads->tool, future,
                                                      "deleting a message of %s", walk->stored);
}

static void message_delete(struct walk *walk, const struct columba_message *stored)
{
    struct flight *flight = walk->misreads->flight;
    const struct columba_message_delete deletion = {.size = sizeof(deletion),
                                                    .from = COLUMBA_MODERATOR,
                                                    .conversation = walk->stored,
                                                    .message = stored->id,
                                                    .flags = COLUMBA_DELETE_AS_MODERATOR};
    COLUMBA_ASSERT(walk->misreads->log->misreads == CHAT_MISREADS_CORRECT);
    if (!flight_submit(flight, columba_delete(flight->client, &deletion, NULL), 0, deletion_landed,
                       walk)) {
        tool_say(walk->misreads->tool, "out of memory");
        walk->has_failed = true;
    }
    flight_wait_for_room(flight);
}

/* ---- texts ---- */

/* Only a member can edit, and nothing is lost if the text stays. */
static bool text_correct(struct tool *tool, const char *conversation,
                         const struct chat_message *message)
{
    const struct columba_message_edit edit = {.from = message->sender,
                                              .conversation = conversation,
                                              .message = message->id,
                                              .body = message->text,
                                              .body_bytes = message->text_bytes};
    struct columba_future *future = columba_edit(tool->client, &edit, NULL);
    const enum columba_error_code code =
        future != NULL ? columba_future_wait(future) : COLUMBA_ERROR_NO_MEMORY;
    const bool is_rejected =
        code == COLUMBA_ERROR_NOT_A_MEMBER || code == COLUMBA_ERROR_NOT_ALLOWED;
    if (is_rejected) {
        tool_warn(tool,
                  "importing %s: message %" PRIu64
                  " keeps its text, because '%s' may not edit there",
                  conversation, message->line, message->sender);
    }
    const bool is_done = is_rejected || tool_wait(tool, future, "editing in %s", conversation);
    columba_future_destroy(future);
    return is_done;
}

/* ---- events ---- */

/* The hash in its id shows that an import has stored it. */
bool import_misreads_is_event(const struct chat_log *log,
                              const struct chat_conversation *conversation,
                              const struct columba_message *stored)
{
    const uint64_t time_ms = columba_message_id_unix_ms(&stored->id);
    if (time_ms < log->events.from_ms || time_ms >= log->events.until_ms ||
        chat_id_hash(&stored->id) !=
            chat_hash(slice_of(stored->body, stored->body_bytes), stored->from) ||
        chat_message_find(conversation, &stored->id) != NULL) {
        return false;
    }
    return strcmp(log->format, "irc") == 0 ? chat_irc_is_event(stored->from, stored->body)
                                           : chat_whatsapp_is_event(stored->from, stored->body);
}

static bool events_walk(struct walk *walk, chat_history_visitor visit)
{
    const struct chat_conversation *part = walk->conversation;
    struct chat_period period = walk->misreads->log->events;
    if (period.from_ms < part->from_ms) {
        period.from_ms = part->from_ms;
    }
    if (part->until_ms > 0 && period.until_ms > part->until_ms) {
        period.until_ms = part->until_ms;
    }
    return !part->exists || period.from_ms >= period.until_ms || walk_run(walk, period, visit);
}

static bool event_note(void *user, const struct columba_message *stored)
{
    struct walk *walk = user;
    if (import_misreads_is_event(walk->misreads->log, walk->conversation, stored)) {
        walk->found++;
        note_set(walk, "leavers", stored->from, columba_message_id_unix_ms(&stored->id));
    }
    return !walk->has_failed;
}

static bool event_delete(void *user, const struct columba_message *stored)
{
    struct walk *walk = user;
    if (import_misreads_is_event(walk->misreads->log, walk->conversation, stored)) {
        message_delete(walk, stored);
    }
    return !walk->has_failed;
}

json_t *import_misreads_leavers(const struct chat_log *log, const char *conversation)
{
    return notes_of(log, "leavers", conversation);
}

/* In IRC, any message makes its sender a member. In WhatsApp, it must follow the notice. */
static bool writer_spare(void *user, const struct columba_message *stored)
{
    const struct walk *walk = user;
    const struct chat_log *log = walk->misreads->log;
    json_t *leavers = import_misreads_leavers(log, walk->stored);
    const uint64_t event_ms = (uint64_t)json_integer_value(json_object_get(leavers, stored->from));
    if (strcmp(log->format, "irc") == 0
            ? !stored->is_deleted && !chat_irc_is_event(stored->from, stored->body)
            : columba_message_id_unix_ms(&stored->id) > event_ms) {
        json_object_del(leavers, stored->from);
    }
    return json_object_size(leavers) > 0;
}

/* Of the events' senders, keeps the members who are there only because of those events. An import
 * dates its members before its messages, so one who joined later was added on purpose. */
static bool leavers_settle(struct walk *walk)
{
    json_t *leavers = import_misreads_leavers(walk->misreads->log, walk->stored);
    json_t *members = import_members_list(walk->misreads->tool, walk->stored);
    const char *name;
    const json_t *event_ms;
    void *next;
    if (members == NULL) {
        return false;
    }
    for (size_t i = 0; i < walk->conversation->member_count; i++) {
        if (!walk->conversation->members[i].has_left) {
            json_object_del(leavers, walk->conversation->members[i].name);
        }
    }
    json_object_foreach_safe(leavers, next, name, event_ms)
    {
        const json_t *joined_ms = json_object_get(members, name);
        if (joined_ms == NULL || json_integer_value(joined_ms) > json_integer_value(event_ms)) {
            json_object_del(leavers, name);
        }
    }
    json_decref(members);
    return json_object_size(leavers) == 0 || walk_run(walk, (struct chat_period){0}, writer_spare);
}

/* ---- places ---- */

/* By time, sender and hash: its place among those of its time depends on the conversation. */
static const struct chat_message *line_find(const struct chat_conversation *conversation,
                                            const struct columba_id *stored)
{
    const uint64_t time_ms = columba_message_id_unix_ms(stored);
    const size_t first = chat_message_at(conversation, time_ms);
    for (size_t i = first; i < conversation->message_count && i - first < SEARCHED_MAX &&
                           conversation->messages[i].ts_ms == time_ms;
         i++) {
        const struct chat_message *line = &conversation->messages[i];
        const struct columba_id id =
            columba_message_id_make(time_ms, chat_id_bits(stored), line->sender);
        if (line->hash == chat_id_hash(stored) && memcmp(&id, stored, sizeof(id)) == 0) {
            return line;
        }
    }
    return NULL;
}

/* Whether a copy from the log would lack something, or bring something back. */
static bool is_changed(const struct tool *tool, const struct columba_message *stored)
{
    static const struct columba_id nobody;
    return stored->is_deleted || stored->edit_number > 0 || stored->reaction_count > 0 ||
           stored->column_count > 0 || stored->expires_at_ms > 0 ||
           memcmp(&stored->pinned_by, &nobody, sizeof(nobody)) != 0 ||
           stored->problem != COLUMBA_ERROR_OK || stored->is_encrypted != (tool->key_file != NULL);
}

static bool place_note(void *user, const struct columba_message *stored)
{
    struct walk *walk = user;
    const struct chat_message *line = line_find(walk->conversation, &stored->id);
    if (line != NULL) {
        const bool is_moved = stored->is_deleted && line->is_present;
        walk->found++;
        walk->alive += !stored->is_deleted;
        walk->is_changed |= !is_moved && is_changed(walk->misreads->tool, stored);
    }
    return true;
}

static bool place_delete(void *user, const struct columba_message *stored)
{
    struct walk *walk = user;
    if (!stored->is_deleted &&
        (line_find(walk->conversation, &stored->id) != NULL ||
         import_misreads_is_event(walk->misreads->log, walk->conversation, stored))) {
        message_delete(walk, stored);
    }
    return !walk->has_failed;
}

static bool message_seek(void *user, const struct columba_message *stored)
{
    struct walk *walk = user;
    walk->alive += !stored->is_deleted;
    return walk->alive == 0;
}

/* Notes how many of this part's messages each former conversation still has. */
static bool places_find(struct import_misreads *misreads,
                        const struct chat_conversation *conversation)
{
    json_t *formers = notes_of(misreads->log, "former", conversation->name);
    const char *former;
    const json_t *unused;
    json_object_foreach(formers, former, unused)
    {
        struct walk walk = {.misreads = misreads, .conversation = conversation, .stored = former};
        if (!walk_run(&walk, chat_period_of(conversation, 0), place_note)) {
            return false;
        }
        if (walk.found > 0) {
            const json_t *earlier =
                json_object_get(notes_of(misreads->log, "places", conversation->name), former);
            note_set(&walk, "places", former, walk.alive + (uint64_t)json_integer_value(earlier));
        }
        misreads->changed = walk.is_changed ? former : misreads->changed;
        if (walk.has_failed) {
            return false;
        }
    }
    return true;
}

/* Somebody who was removed there would be a member under the right name. */
static bool readers_compare(struct import_misreads *misreads,
                            const struct chat_conversation *conversation, const char *former)
{
    struct chat_conversation renamed = *conversation;
    struct import_members members = {0};
    renamed.name = former;
    renamed.exists = true;
    const bool is_read = import_members_read(&members, misreads->tool, misreads->log, &renamed);
    misreads->changed = json_object_size(members.former) > 0 ? former : misreads->changed;
    for (size_t i = 0; i < conversation->member_count; i++) {
        if (!conversation->members[i].has_left) {
            json_object_del(members.stored, conversation->members[i].name);
        }
    }
    import_users_report(misreads->tool, conversation->name, members.stored, tool_warn,
                        "these read them there, but are not members in the export");
    import_members_clear(&members);
    return is_read;
}

static bool former_vacate(struct walk *walk, bool is_last_part)
{
    struct tool *tool = walk->misreads->tool;
    const struct chat_period part = {walk->conversation->from_ms, walk->conversation->until_ms};
    if (!walk_run(walk, part, place_delete)) {
        return false;
    }
    if (!is_last_part) {
        return true;
    }
    if (!walk_run(walk, (struct chat_period){0}, message_seek)) {
        return false;
    }
    if (walk->alive > 0) {
        tool_warn(tool, "importing %s: '%s' keeps its members, because it has other messages too",
                  walk->conversation->name, walk->stored);
        return true;
    }
    json_t *members = import_members_list(tool, walk->stored);
    const bool is_done = members != NULL && import_members_remove(tool, walk->stored, members);
    json_decref(members);
    return is_done;
}

/* ---- the steps ---- */

/* Reports the former conversations that still have messages. False: failed (reported). */
static bool places_report(struct import_misreads *misreads,
                          const struct chat_conversation *conversation, bool *out_are_any)
{
    json_t *places = notes_of(misreads->log, "places", conversation->name);
    const char *former;
    const json_t *alive;
    json_object_foreach(places, former, alive)
    {
        if (json_integer_value(alive) == 0) {
            continue;
        }
        *out_are_any = true;
        tool_warn(misreads->tool,
                  "importing %s: an earlier release stored %lld of its messages in '%s'; --misread "
                  "correct moves them",
                  conversation->name, (long long)json_integer_value(alive), former);
        if (!readers_compare(misreads, conversation, former)) {
            return false;
        }
    }
    return true;
}

static bool conversation_judge(struct import_misreads *misreads, struct walk *walk,
                               uint64_t *questions)
{
    struct tool *tool = misreads->tool;
    const char *name = walk->stored;
    bool deletes = misreads->events > 0;
    if (misreads->texts > 0) {
        tool_warn(tool,
                  "importing %s: an earlier release stored %zu texts without their angle brackets; "
                  "the import edits them",
                  name, misreads->texts);
    }
    if (misreads->events > 0) {
        if (!leavers_settle(walk)) {
            return false;
        }
        tool_warn(tool,
                  "importing %s: an earlier release stored %zu notices or status lines as "
                  "messages; --misread correct deletes them",
                  name, misreads->events);
        import_users_report(tool, name, import_misreads_leavers(misreads->log, name), tool_warn,
                            "--misread correct removes");
    }
    if (!places_report(misreads, walk->conversation, &deletes)) {
        return false;
    }
    if (misreads->changed == NULL && !(deletes && misreads->log->misreads == CHAT_MISREADS_ASK)) {
        return true;
    }
    (*questions)++;
    if (*questions > CHAT_PROBLEMS_SHOWN) {
        return true;
    }
    if (misreads->changed != NULL) {
        tool_say(tool,
                 "importing %s: its messages cannot move out of '%s', whose deletions, edits, "
                 "reactions, departures, expiry or key would be lost; pass --misread keep to "
                 "continue there",
                 name, misreads->changed);
    } else {
        tool_say(tool,
                 "importing %s: pass --misread correct, or --misread keep to leave what is stored",
                 name);
    }
    return true;
}

bool import_misreads_check(struct import_misreads *misreads,
                           const struct chat_conversation *conversation, uint64_t *questions)
{
    struct walk walk = {
        .misreads = misreads, .conversation = conversation, .stored = conversation->name};
    COLUMBA_ASSERT(!misreads->log->is_rewound);
    if (misreads->log->misreads == CHAT_MISREADS_KEEP || conversation->message_count == 0) {
        return true;
    }
    if (conversation->from_ms == 0) {
        misreads->texts = 0;
        misreads->events = 0;
        misreads->changed = NULL;
    }
    if (!events_walk(&walk, event_note) || !places_find(misreads, conversation)) {
        return false;
    }
    misreads->events += walk.found;
    for (size_t i = 0; i < conversation->message_count; i++) {
        misreads->texts += conversation->messages[i].has_misread_text;
    }
    return conversation->until_ms > 0 || conversation_judge(misreads, &walk, questions);
}

bool import_misreads_correct(const struct import_misreads *misreads,
                             const struct chat_conversation *conversation)
{
    const char *name = conversation->name;
    struct walk walk = {.misreads = misreads, .conversation = conversation, .stored = name};
    json_t *leavers = import_misreads_leavers(misreads->log, name); /* NULL: it has no events */
    if (misreads->log->misreads == CHAT_MISREADS_KEEP) {
        return true;
    }
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        if (message->has_misread_text && !text_correct(misreads->tool, name, message)) {
            return false;
        }
    }
    if (conversation->from_ms == 0 && !import_members_remove(misreads->tool, name, leavers)) {
        return false;
    }
    return leavers == NULL || events_walk(&walk, event_delete);
}

bool import_misreads_vacate(const struct import_misreads *misreads,
                            const struct chat_conversation *conversation)
{
    json_t *places = notes_of(misreads->log, "places", conversation->name);
    const char *former;
    const json_t *unused;
    if (misreads->log->misreads != CHAT_MISREADS_CORRECT) {
        return true;
    }
    json_object_foreach(places, former, unused)
    {
        struct walk walk = {.misreads = misreads, .conversation = conversation, .stored = former};
        if (!former_vacate(&walk, conversation->until_ms == 0)) {
            return false;
        }
    }
    return true;
}
