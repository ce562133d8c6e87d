#include "tools/columba/import_export/import_overlaps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/import_export/import_members.h"
#include "tools/columba/import_export/import_repeats.h"
#include "tools/import/alignment/chat_alignment.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/alignment/chat_renames.h"
#include "tools/import/text_buffer.h"

/* One member who was there before, under the same name, is enough. */
#define MEMBERS_ASKED_MAX 8U
/* Enough to get past the notices with which a chat begins. */
#define COMPARED_MAX 200U

/* What this import uses a name for. */
enum use {
    USE_NONE,
    USE_UNPROVEN, /* a stored conversation has it, with none of the export's messages */
    USE_OWN,      /* the export's conversation of that name, which is new or has stored messages */
    USE_RENAMED,
};

struct search {
    struct chat_log *log;
    struct tool *tool;
    json_t *uses;    /* name: enum use. This and the next last across the log's parts. */
    json_t *inboxes; /* user: their conversations, as keys */
    bool has_failed; /* reported */
};

/* `failure`: what a call of jansson has returned. */
static void memory_check(struct search *search, int failure)
{
    if (failure != 0 && !search->has_failed) {
        tool_say(search->tool, "out of memory");
        search->has_failed = true;
    }
}

static enum use use_of(const struct search *search, const char *name)
{
    return (enum use)json_integer_value(json_object_get(search->uses, name));
}

static void use_set(struct search *search, const char *name, enum use use)
{
    memory_check(search, json_object_set_new_nocheck(search->uses, name, json_integer(use)));
}

static bool is_direct(const char *name)
{
    return strncmp(name, "direct:", strlen("direct:")) == 0;
}

/* False: there is no such conversation, or the read has failed. */
static bool overlap_read(struct search *search, const struct chat_conversation *conversation,
                         const char *stored, enum chat_overlap *out_overlap)
{
    const uint64_t first_ms = conversation->message_count > 0 ? conversation->messages[0].ts_ms : 0;
    const uint64_t drift_ms = search->log->drift_ms;
    const struct columba_id after = chat_id_before(first_ms > drift_ms ? first_ms - drift_ms : 0);
    const struct columba_history_read read = {
        .conversation = stored, .after = &after, .limit = COMPARED_MAX, .oldest_first = true};
    struct columba_future *future =
        chat_answer_wait(search->tool, columba_history(search->tool->client, &read, NULL), stored,
                         &search->has_failed);
    const bool is_read = future != NULL;
    if (is_read) {
        *out_overlap = chat_overlap_of(search->log, conversation, columba_future_history(future));
    }
    columba_future_destroy(future);
    return is_read;
}

enum match { MATCH_NONE, MATCH_UNLIKELY, MATCH_DOUBTFUL, MATCH_PROVEN };

/* A name that has passed to another user leaves one id of a direct conversation as it was. The
 * ids of two workspaces have nothing in common, and say nothing about the people. */
static bool is_of_other_workspace(const char *source, const char *stored)
{
    char ids[4][64 + 1];
    if (sscanf(source, "slack:%64[^,],%64s", ids[0], ids[1]) != 2 ||
        sscanf(stored, "slack:%64[^,],%64s", ids[2], ids[3]) != 2) {
        return false;
    }
    return strcmp(ids[0], ids[2]) != 0 && strcmp(ids[0], ids[3]) != 0 &&
           strcmp(ids[1], ids[2]) != 0 && strcmp(ids[1], ids[3]) != 0;
}

/* In doubt unless both have an id. */
static enum match source_compare(struct search *search,
                                 const struct chat_conversation *conversation, const char *stored)
{
    enum match match = MATCH_DOUBTFUL;
    if (conversation->settings.source == NULL) {
        return match;
    }
    struct columba_future *future =
        chat_answer_wait(search->tool, columba_conversation_get(search->tool->client, stored, NULL),
                         stored, &search->has_failed);
    const struct columba_conversation *found =
        future != NULL ? columba_future_conversation(future) : NULL;
    for (size_t i = 0; found != NULL && found->fields[i].name != NULL; i++) {
        const char *source = found->fields[i].value;
        if (strcmp(found->fields[i].name, IMPORT_SOURCE_FIELD) != 0) {
            continue;
        }
        if (strcmp(stored, conversation->name) == 0 &&
            is_of_other_workspace(conversation->settings.source, source)) {
            tool_warn(search->tool,
                      "importing %s: it continues that of the users with these names in another "
                      "workspace; --rename-user keeps different people apart",
                      stored);
        } else {
            match = strcmp(source, conversation->settings.source) == 0 ? MATCH_PROVEN : MATCH_NONE;
        }
    }
    columba_future_destroy(future);
    return match;
}

static void clash_report(struct search *search, const char *name)
{
    search->has_failed = true;
    if (is_direct(name)) {
        tool_say(search->tool,
                 "importing %s: the stored conversation is that of other Slack users with these "
                 "names; give the new user another name, with --rename-user FROM=TO",
                 name);
        return;
    }
    tool_say(search->tool,
             "importing %s: the stored conversation of this name is another chat; give the new "
             "'%s' another name, with %s",
             name, name,
             strcmp(search->log->format, "slack") == 0 ? "--rename-channel FROM=TO"
                                                       : "--conversation");
}

enum name_state { NAME_STORED, NAME_NEW, NAME_TAKEN /* by another chat */ };

static enum name_state name_note(struct search *search,
                                 const struct chat_conversation *conversation)
{
    const enum match source = source_compare(search, conversation, conversation->name);
    if (source == MATCH_NONE || use_of(search, conversation->name) == USE_RENAMED) {
        return NAME_TAKEN;
    }
    if (source == MATCH_PROVEN) {
        use_set(search, conversation->name, USE_OWN);
        return NAME_STORED;
    }
    enum chat_overlap overlap = OVERLAP_NONE;
    const bool exists = overlap_read(search, conversation, conversation->name, &overlap);
    use_set(search, conversation->name, exists && overlap == OVERLAP_NONE ? USE_UNPROVEN : USE_OWN);
    return exists ? NAME_STORED : NAME_NEW;
}

/* Without the conversations that are known to be others, so that it stays small. */
static json_t *inbox_of(struct search *search, const char *user)
{
    json_t *inbox = json_object_get(search->inboxes, user);
    if (inbox != NULL) {
        return inbox;
    }
    struct command_names names = {0};
    inbox = json_child(search->inboxes, user);
    search->has_failed |= !command_conversations_of(search->tool, user, true, &names);
    for (size_t i = 0; i < names.count; i++) {
        if (use_of(search, names.names[i]) < USE_OWN) {
            memory_check(search, json_object_set_new_nocheck(inbox, names.names[i], json_true()));
        }
    }
    command_names_clear(&names);
    return inbox;
}

/* WhatsApp's times depend on --timezone and --date-order, so a renamed chat may share none. */
static enum match shift_match(struct search *search, const struct chat_conversation *conversation,
                              const char *stored)
{
    bool has_same_members = false;
    bool is_shifted = false;
    if (strcmp(search->log->format, "whatsapp") != 0 || search->has_failed) {
        return MATCH_NONE;
    }
    search->has_failed =
        !import_members_compare(search->tool, conversation, stored, &has_same_members) ||
        (has_same_members &&
         !import_repeats_find_shift(search->tool, search->log, conversation, stored, &is_shifted));
    return is_shifted ? MATCH_DOUBTFUL : MATCH_NONE;
}

/* A WhatsApp chat needs both a dialogue and the same members. Slack's message ids match too, so
 * either is enough there. Those prove nothing alone: they are unique only within a channel. */
static enum match match_of(struct search *search, const struct chat_conversation *conversation,
                           const char *stored)
{
    if (is_direct(conversation->name) != is_direct(stored)) {
        return MATCH_NONE;
    }
    const enum match source = source_compare(search, conversation, stored);
    if (source != MATCH_DOUBTFUL) {
        return source == MATCH_PROVEN && is_direct(stored) ? MATCH_DOUBTFUL : source;
    }
    enum chat_overlap overlap = OVERLAP_NONE;
    if (!overlap_read(search, conversation, stored, &overlap)) {
        return MATCH_NONE;
    }
    if (overlap == OVERLAP_NONE) {
        return shift_match(search, conversation, stored);
    }
    if (is_direct(stored)) { /* its name is made of its users' names, so it cannot continue */
        return overlap >= OVERLAP_MOST ? MATCH_DOUBTFUL : MATCH_NONE;
    }
    const bool is_slack = strcmp(search->log->format, "slack") == 0;
    if (is_slack && overlap == OVERLAP_DIALOGUE) {
        return MATCH_PROVEN;
    }
    if (overlap < (is_slack ? OVERLAP_MOST : OVERLAP_DIALOGUE)) {
        return MATCH_UNLIKELY;
    }
    bool has_same_members = false;
    search->has_failed |=
        !import_members_compare(search->tool, conversation, stored, &has_same_members);
    if (has_same_members) {
        return MATCH_PROVEN;
    }
    return is_slack ? MATCH_UNLIKELY : MATCH_DOUBTFUL;
}

static void conversation_continue(struct search *search, struct chat_conversation *conversation,
                                  const char *stored)
{
    if (use_of(search, stored) == USE_UNPROVEN) {
        clash_report(search, stored);
        return;
    }
    COLUMBA_ASSERT(use_of(search, stored) == USE_NONE);
    use_set(search, stored, USE_RENAMED);
    memory_check(search,
                 !chat_conversation_rename(search->log, search->tool, conversation, stored));
}

static void candidates_try(struct search *search, struct chat_conversation *conversation,
                           json_t *candidates)
{
    const char *doubtful = NULL;
    const char *unlikely = NULL;
    const char *stored;
    const json_t *unused;
    json_object_foreach(candidates, stored, unused)
    {
        if (search->has_failed) {
            return;
        }
        const enum match match =
            use_of(search, stored) < USE_OWN ? match_of(search, conversation, stored) : MATCH_NONE;
        if (match == MATCH_PROVEN) {
            conversation_continue(search, conversation, stored);
            return;
        }
        doubtful = match == MATCH_DOUBTFUL ? stored : doubtful;
        unlikely = match == MATCH_UNLIKELY ? stored : unlikely;
    }
    if (doubtful == NULL && unlikely != NULL) {
        tool_warn(search->tool,
                  "'%s' stays apart from '%s': the messages that both have do not prove a rename",
                  conversation->name, unlikely);
    }
    if (doubtful != NULL && is_direct(doubtful) && !search->has_failed) {
        tool_say(search->tool,
                 "importing %s: it is already stored as '%s', so a user was renamed; "
                 "pass --rename-user with the export's name and the stored one, as FROM=TO",
                 conversation->name, doubtful);
        search->has_failed = true;
    } else if (doubtful != NULL && !search->has_failed) {
        tool_say(
            search->tool,
            "importing %s: '%s' has some of its messages, and may be the same chat; import it "
            "alone, with --conversation '%s' to merge the two, or with --conversation '%s' to keep "
            "them apart",
            conversation->name, doubtful, doubtful, conversation->name);
        search->has_failed = true;
    }
}

static struct search search_of(struct chat_log *log, struct tool *tool)
{
    return (struct search){.log = log,
                           .tool = tool,
                           .uses = json_child(log->renames, "uses"),
                           .inboxes = json_child(log->renames, "inboxes")};
}

json_t *import_overlaps_candidates(struct chat_log *log, struct tool *tool,
                                   const struct chat_conversation *conversation)
{
    struct search search = search_of(log, tool);
    json_t *candidates = json_object();
    size_t asked = 0;
    for (size_t i = 0; i < conversation->member_count && asked < MEMBERS_ASKED_MAX; i++) {
        const struct chat_member *member = &conversation->members[i];
        if (!member->has_left && !search.has_failed) {
            memory_check(&search, json_object_update(candidates, inbox_of(&search, member->name)));
            asked++;
        }
    }
    if (search.has_failed) {
        json_decref(candidates);
        return NULL;
    }
    return candidates;
}

bool import_overlaps_find(struct chat_log *log, struct tool *tool)
{
    if (log->is_rewound ||
        (strcmp(log->format, "slack") != 0 && strcmp(log->format, "whatsapp") != 0)) {
        return true;
    }
    struct search search = search_of(log, tool);
    enum name_state *states = calloc(log->conversation_count + 1, sizeof(*states));
    if (states == NULL) {
        tool_say(tool, "out of memory");
        return false;
    }
    for (size_t i = 0; i < log->conversation_count && !search.has_failed; i++) {
        const struct chat_conversation *conversation = &log->conversations[i];
        if (conversation->from_ms == 0 &&
            (!log->is_named_by_option || conversation->members_are_all)) {
            states[i] = name_note(&search, conversation);
        }
    }
    for (size_t i = 0; i < log->conversation_count && !search.has_failed; i++) {
        struct chat_conversation *conversation = &log->conversations[i];
        if (states[i] != NAME_STORED &&
            (conversation->message_count > 0 || conversation->settings.source != NULL)) {
            json_t *candidates = import_overlaps_candidates(log, tool, conversation);
            search.has_failed = candidates == NULL;
            candidates_try(&search, conversation, candidates);
            json_decref(candidates);
        }
        if (states[i] == NAME_TAKEN && conversation->exported_name == NULL && !search.has_failed) {
            clash_report(&search, conversation->name);
        }
    }
    free(states);
    return !search.has_failed;
}
