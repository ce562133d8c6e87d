/*
 * result.json of Telegram Desktop, of one chat or of all of them:
 *
 *     {"name", "type", "id", "messages": [{"id", "type": "message" | "service", "date",
 *      "date_unixtime", "from", "from_id", "text": text or [text or {"type", "text"}, …],
 *      "photo" | "file", "media_type", "actor", "action", …}, …]}
 *     {"chats": {"list": [a chat as above, …]}, …}
 *
 * It is read message by message. People and chats are called by name and id, "Ann (user7)": names
 * alone are shared by strangers, who may stand in different files.
 * Service messages are of type system, their text is the action with its title or members.
 * Older exports tell local times only.
 */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/name.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_media.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_presence.h"
#include "tools/import/json_walk.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
/* Of a name that an id follows, and of that id: both fit. */
#define NAME_KEPT_BYTES 400
#define ID_BYTES_MAX 100

struct telegram {
    struct chat_reading *reading;
    struct json_walk walk;
    char chat[NAME_BYTES];
    uint64_t number; /* of the message in the file */
    int64_t last_ms; /* of the message before, in this chat */
    char *text;      /* of one message, put together */
    size_t text_bytes;
    json_t *senders; /* of this chat, by the name without id: {name with id: true} */
    char other_field[CHAT_LEFT_OUT_BYTES]; /* how fields without a note of their own are reported */
    bool is_survey;                        /* it only collects the users' names */
    bool is_surveyed;
};

/* "Ann (user7)", or the one of the two that there is. */
static void name_with_id(const char *name, const char *id, char *out_name)
{
    chat_name_clean(slice_of_text(name), out_name);
    size_t size = strlen(out_name);
    if (!id[0]) {
        return;
    }
    while (size > NAME_KEPT_BYTES || ((uint8_t)out_name[size] & 0xc0u) == 0x80u) {
        size--;
    }
    snprintf(out_name + size, NAME_BYTES - size, size > 0 ? " (%.*s)" : "%.*s", ID_BYTES_MAX, id);
}

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

/* ---- one message -------------------------------------------------------------------------------
 */

static bool text_add(struct telegram *telegram, const char *text, size_t size)
{
    char *grown = realloc(telegram->text, telegram->text_bytes + size + 1);
    if (!grown) {
        return false;
    }
    memcpy(grown + telegram->text_bytes, text, size);
    telegram->text = grown;
    telegram->text_bytes += size;
    grown[telegram->text_bytes] = '\0';
    return true;
}

/* Behind the words that stood for it. */
static bool link_add(struct telegram *telegram, const char *address)
{
    return address[0] == '\0' ||
           (text_add(telegram, " (", 2) && text_add(telegram, address, strlen(address)) &&
            text_add(telegram, ")", 1));
}

/* A text, or a list of texts and of objects that have one. */
static bool text_collect(struct telegram *telegram, const json_t *text)
{
    size_t i;
    const json_t *part;
    telegram->text_bytes = 0;
    if (json_is_string(text)) {
        return text_add(telegram, json_string_value(text), json_string_length(text));
    }
    if (!text_add(telegram, "", 0)) {
        return false;
    }
    json_array_foreach(text, i, part)
    {
        const json_t *piece = json_is_object(part) ? json_object_get(part, "text") : part;
        if (json_is_string(piece) &&
            !text_add(telegram, json_string_value(piece), json_string_length(piece))) {
            return false;
        }
        if (!link_add(telegram, text_of(part, "href"))) {
            return false;
        }
    }
    return true;
}

/* What a service message or a sticker says outside its text: "invite_members: Ann, Ben". */
static bool details_add(struct telegram *telegram, const json_t *message, bool is_service)
{
    const json_t *members = is_service ? json_object_get(message, "members") : NULL;
    const char *separator = telegram->text_bytes > 0 ? ": " : "";
    const char *detail = text_of(message, is_service ? "title" : "sticker_emoji");
    for (size_t i = 0; i <= json_array_size(members); i++) {
        if (detail && detail[0]) {
            if (!text_add(telegram, separator, strlen(separator)) ||
                !text_add(telegram, detail, strlen(detail))) {
                return false;
            }
            separator = ", ";
        }
        detail = json_string_value(json_array_get(members, i));
    }
    return true;
}

/* With "reply_to_peer_id", the parent is in another chat. */
static struct slice parent_of(const json_t *message, char *buffer, size_t buffer_bytes)
{
    const json_t *id = json_object_get(message, "reply_to_message_id");
    snprintf(buffer, buffer_bytes, "%" JSON_INTEGER_FORMAT, json_integer_value(id));
    return slice_of_text(
        json_is_integer(id) && !json_object_get(message, "reply_to_peer_id") ? buffer : "");
}

static bool take_time(const json_t *message, int64_t last_ms, int64_t *out_ms)
{
    const char *seconds = text_of(message, "date_unixtime");
    struct chat_time time;
    int hour;
    int minute;
    int second;
    if (seconds[0]) {
        char *end;
        return !__builtin_mul_overflow(strtoll(seconds, &end, 10), 1000, out_ms) && *end == '\0';
    }
    if (sscanf(text_of(message, "date"), "%4d-%2d-%2dT%2d:%2d:%2d", &time.year, &time.month,
               &time.day, &hour, &minute, &second) != 6) {
        return false;
    }
    time.second = hour * 3600 + minute * 60 + second;
    return chat_time_ms(&time, last_ms, out_ms);
}

static uint8_t media_type(const json_t *message, const char **out_file)
{
    const char *kind = text_of(message, "media_type");
    *out_file = text_of(message, "photo");
    if ((*out_file)[0]) {
        return COLUMBA_TYPE_IMAGE;
    }
    *out_file = text_of(message, "file");
    if (!(*out_file)[0]) {
        return COLUMBA_TYPE_TEXT;
    }
    if (strstr(kind, "voice") || strstr(kind, "audio")) {
        return COLUMBA_TYPE_AUDIO;
    }
    if (strstr(kind, "video") || strstr(kind, "animation")) {
        return COLUMBA_TYPE_VIDEO;
    }
    return strcmp(kind, "sticker") == 0 ? COLUMBA_TYPE_IMAGE : chat_type_of_file(*out_file);
}

static bool is_among(const char *key, const char *const *keys)
{
    while (*keys && strcmp(*keys, key) != 0) {
        keys++;
    }
    return *keys != NULL;
}

static void tell_left_out(struct telegram *telegram, const json_t *message)
{
    /* These are stored, or describe the text or the file that is. */
    static const char *const used[] = {"id",
                                       "type",
                                       "date",
                                       "date_unixtime",
                                       "from",
                                       "from_id",
                                       "actor",
                                       "actor_id",
                                       "action",
                                       "title",
                                       "members",
                                       "text",
                                       "text_entities",
                                       "reply_to_message_id",
                                       "photo",
                                       "file",
                                       "file_name",
                                       "media_type",
                                       "mime_type",
                                       "sticker_emoji",
                                       "width",
                                       "height",
                                       "duration_seconds",
                                       "photo_file_size",
                                       "file_size",
                                       "thumbnail_file_size",
                                       "forwarded_from_id",
                                       "edited_unixtime",
                                       NULL};
    static const char *const named[] = {"reactions",
                                        "poll",
                                        "location_information",
                                        "contact_information",
                                        "forwarded_from",
                                        "reply_to_peer_id",
                                        "inline_bot_buttons",
                                        "thumbnail",
                                        "rich_message",
                                        NULL};
    const char *key;
    const json_t *unused;
    json_object_foreach((json_t *)message, key, unused)
    {
        char what[CHAT_LEFT_OUT_BYTES];
        if (is_among(key, named)) {
            snprintf(what, sizeof(what), "\"%s\"", key);
            chat_reading_leave_out(telegram->reading, telegram->number, what);
        } else if (!is_among(key, used)) {
            if (!telegram->other_field[0]) {
                snprintf(telegram->other_field, sizeof(telegram->other_field),
                         "another field, such as \"%.32s\",", key);
            }
            chat_reading_leave_out(telegram->reading, telegram->number, telegram->other_field);
        }
    }
    if (text_of(message, "thumbnail")[0]) {
        chat_media_account(telegram->reading, text_of(message, "thumbnail"));
    }
}

/* Older exports have a number where newer ones have "user7". A user has one name in all files of
 * the input. False: no memory (reported). */
static bool sender_of(struct telegram *telegram, const json_t *message, bool is_service,
                      char *out_name)
{
    const char *key = is_service ? "actor_id" : "from_id";
    const json_t *value = json_object_get(message, key);
    json_t *users = telegram->reading->log->users;
    char number[32];
    char normal[NAME_BYTES];
    snprintf(number, sizeof(number), "user%" JSON_INTEGER_FORMAT, json_integer_value(value));
    const char *id = json_is_integer(value) ? number : text_of(message, key);
    if (text_of(users, id)[0]) {
        snprintf(out_name, NAME_BYTES, "%s", text_of(users, id));
        return true;
    }
    name_with_id(text_of(message, is_service ? "actor" : "from"), id, out_name);
    if (!id[0] || !chat_name_normalize(out_name, normal)) {
        return true;
    }
    memcpy(out_name, normal, strlen(normal) + 1);
    return json_object_set_new_nocheck(users, id, json_string_nocheck(normal)) == 0 ||
           chat_reading_fail(telegram->reading, "out of memory");
}

static bool take_object(struct telegram *telegram, unsigned depth);

/* Reads the file once more, for the names of users who write only after they are mentioned. Damage
 * is reported when the messages reach it. False: no memory (reported). */
static bool users_survey(struct telegram *telegram)
{
    struct telegram *survey = calloc(1, sizeof(*survey));
    if (!survey) {
        return chat_reading_fail(telegram->reading, "out of memory");
    }
    telegram->is_surveyed = true;
    survey->reading = telegram->reading;
    survey->is_survey = true;
    if (json_walk_open(&survey->walk, telegram->reading->file)) {
        take_object(survey, 0);
    }
    if (survey->walk.has_failed && !survey->walk.is_invalid) {
        chat_reading_fail(telegram->reading, "%s", survey->walk.source.problem);
    }
    json_walk_close(&survey->walk);
    free(survey);
    return !telegram->reading->log->has_failed;
}

/* The export has the names of its senders only, and no "@name" of anybody. False: failed. */
static bool mentions_collect(struct telegram *telegram, const json_t *text,
                             struct chat_mentions *mentions, struct chat_entry *entry)
{
    const json_t *users = telegram->reading->log->users;
    size_t i;
    const json_t *part;
    json_array_foreach(text, i, part)
    {
        char id[32];
        if (strcmp(text_of(part, "type"), "mention") == 0) {
            chat_reading_leave_out(telegram->reading, entry->line, "the user behind an @name");
        }
        if (strcmp(text_of(part, "type"), "mention_name") != 0) {
            continue;
        }
        snprintf(id, sizeof(id), "user%" JSON_INTEGER_FORMAT,
                 json_integer_value(json_object_get(part, "user_id")));
        if (!text_of(users, id)[0] && !telegram->is_surveyed && !users_survey(telegram)) {
            return false;
        }
        if (!text_of(users, id)[0]) {
            chat_reading_leave_out(telegram->reading, entry->line,
                                   "a mention of a user who never writes");
        }
        chat_mentions_add(mentions, text_of(users, id));
        entry->may_lack_mentions = true;
    }
    return true;
}

/* A service message has a file if it sets or suggests a photo. */
static void file_take(const json_t *message, bool is_service, struct chat_entry *entry)
{
    const char *file = "";
    entry->type = media_type(message, &file);
    if (is_service) {
        entry->type = COLUMBA_TYPE_SYSTEM;
        file = fnmatch("*_photo", text_of(message, "action"), 0) == 0 ? file : "";
    }
    /* "(File not included. …)" stands where the export was made without media. */
    const bool is_omitted = file[0] == '(';
    entry->media_url = slice_of_text(is_omitted ? text_of(message, "file_name") : file);
    if (file[0]) {
        entry->media = is_omitted ? CHAT_MEDIA_OMITTED : CHAT_MEDIA_PATH;
        entry->may_lack_url = true;
    }
}

/* Service messages name members without their ids. So all of one name leave, and none of several
 * returns. */
static bool namesakes_note(struct telegram *telegram, const char *name, enum chat_presence presence,
                           int64_t ts_ms)
{
    json_t *namesakes = json_object_get(telegram->senders, name ? name : "");
    const char *user;
    const json_t *unused;
    json_object_foreach(namesakes, user, unused)
    {
        if ((presence == PRESENCE_LEAVES || json_object_size(namesakes) == 1) &&
            !chat_presence_note_at(telegram->reading, telegram->chat, user, presence, ts_ms)) {
            return false;
        }
    }
    return true;
}

static bool presence_note(struct telegram *telegram, const json_t *message, const char *name,
                          const char *sender, int64_t ts_ms)
{
    const json_t *members = json_object_get(message, "members");
    const bool leaves = strcmp(text_of(message, "action"), "remove_members") == 0;
    const bool returns = strcmp(text_of(message, "action"), "invite_members") == 0;
    if (json_object_set_new_nocheck(json_child(telegram->senders, name), sender, json_true()) !=
        0) {
        return chat_reading_fail(telegram->reading, "out of memory");
    }
    bool is_noted =
        chat_presence_note_at(telegram->reading, telegram->chat, sender, PRESENCE_WRITES, ts_ms);
    for (size_t i = 0; is_noted && (leaves || returns) && i < json_array_size(members); i++) {
        is_noted = namesakes_note(telegram, json_string_value(json_array_get(members, i)),
                                  leaves ? PRESENCE_LEAVES : PRESENCE_RETURNS, ts_ms);
    }
    return is_noted;
}

/* False: no memory. */
static bool take_message(struct telegram *telegram, const json_t *message)
{
    struct chat_reading *reading = telegram->reading;
    bool is_service = strcmp(text_of(message, "type"), "service") == 0;
    char sender[NAME_BYTES];
    char id[32];
    char parent[sizeof(id)];
    struct chat_mentions mentions = {.count = 0};
    struct columba_envelope envelope;
    struct chat_entry entry = {.line = ++telegram->number};
    if (!sender_of(telegram, message, is_service, sender) || telegram->is_survey) {
        return !reading->log->has_failed;
    }
    if (strcmp(text_of(message, "type"), "unsupported") == 0) {
        chat_reading_leave_out(reading, entry.line, "a message that Telegram could not export");
        return true;
    }
    if (!json_is_object(message) || !take_time(message, telegram->last_ms, &entry.ts_ms)) {
        chat_reading_bad(reading, entry.line, "not a message with a date");
        return true;
    }
    telegram->last_ms = entry.ts_ms;
    reading->has_local_times |= !json_object_get(message, "date_unixtime");
    const json_t *text = json_object_get(message, is_service ? "action" : "text");
    if (!text_collect(telegram, text) || !details_add(telegram, message, is_service)) {
        return chat_reading_fail(reading, "out of memory");
    }
    snprintf(id, sizeof(id), "%" JSON_INTEGER_FORMAT,
             json_integer_value(json_object_get(message, "id")));
    entry.conversation = slice_of_text(telegram->chat);
    entry.sender = slice_of_text(sender);
    entry.text = slice_of(telegram->text, telegram->text_bytes);
    entry.id = slice_of_text(id);
    entry.reply_to = parent_of(message, parent, sizeof(parent));
    file_take(message, is_service, &entry);
    if (!mentions_collect(telegram, text, &mentions, &entry)) {
        return false;
    }
    chat_mentions_attach(reading, &mentions, &envelope, &entry);
    tell_left_out(telegram, message);
    char shown[NAME_BYTES];
    chat_name_clean(slice_of_text(text_of(message, is_service ? "actor" : "from")), shown);
    if (strcmp(shown, sender) != 0 && !chat_reading_profile(reading, sender, shown, "")) {
        return false;
    }
    const uint64_t taken = reading->log->total_messages;
    return chat_reading_take(reading, &entry) &&
           (reading->log->total_messages == taken ||
            presence_note(telegram, message, text_of(message, is_service ? "actor" : "from"),
                          sender, entry.ts_ms));
}

/* ---- the document ------------------------------------------------------------------------------
 */

static bool take_messages(struct telegram *telegram)
{
    bool is_first = true;
    telegram->last_ms = 0;
    json_object_clear(telegram->senders);
    if (!json_walk_take(&telegram->walk, '[')) {
        return false;
    }
    while (json_walk_item(&telegram->walk, &is_first)) {
        json_t *message = json_walk_value(&telegram->walk);
        bool goes_on = message && take_message(telegram, message);
        json_decref(message);
        if (!goes_on) {
            return false;
        }
    }
    return !telegram->walk.has_failed;
}

static bool take_list(struct telegram *telegram, unsigned depth)
{
    bool is_first = true;
    if (!json_walk_take(&telegram->walk, '[')) {
        return false;
    }
    while (json_walk_item(&telegram->walk, &is_first)) {
        if (!take_object(telegram, depth + 1)) {
            return false;
        }
    }
    return !telegram->walk.has_failed;
}

/* What a chat is called, from what stands before its messages. */
struct heading {
    char name[NAME_BYTES];
    char type[32];
    char id[32];
    bool is_used; /* the messages have been read */
};

/* A name that was asked for is taken as it is, unless the file is a list of chats. */
static void name_chat(struct telegram *telegram, const struct heading *heading, bool is_listed)
{
    const char *asked = telegram->reading->options->conversation;
    const char *name = asked ? asked : heading->name;
    if (!name[0]) {
        name = strcmp(heading->type, "saved_messages") == 0 ? "Saved Messages" : "";
    }
    const char *id = asked && !is_listed ? "" : heading->id;
    name_with_id(name[0] || id[0] ? name : "telegram", id, telegram->chat);
}

/* By its members alone, a group in which two have written would be a direct conversation. */
static bool settings_take(struct telegram *telegram, const struct heading *heading)
{
    char title[NAME_BYTES];
    struct chat_heading settings = {.kind = COLUMBA_KIND_GROUP};
    if (fnmatch("*_channel", heading->type, 0) == 0) {
        settings.kind = COLUMBA_KIND_BROADCAST;
    } else if (fnmatch("*group", heading->type, 0) != 0) {
        return true;
    }
    chat_name_clean(slice_of_text(heading->name), title);
    settings.title = slice_of_text(title_problem(slice_of_text(title)) ? "" : title);
    return chat_reading_created(telegram->reading, slice_of_text(telegram->chat), &settings, 0);
}

/* A private chat has the other side's name and id, in everybody's export. */
static bool chat_read(struct telegram *telegram, const struct heading *heading)
{
    const uint64_t taken = telegram->reading->log->total_messages;
    const bool is_private = strcmp(heading->type, "personal_chat") == 0 ||
                            strcmp(heading->type, "bot_chat") == 0 || !heading->id[0];
    if (!take_messages(telegram)) {
        return false;
    }
    if (telegram->reading->log->total_messages == taken) {
        return true;
    }
    /* Which chats --conversation puts together. */
    json_t *chats =
        json_child(json_child(telegram->reading->log->renames, "chats"), telegram->chat);
    if (json_object_set_new_nocheck(chats, is_private ? telegram->reading->file->path : heading->id,
                                    json_true()) != 0) {
        return chat_reading_fail(telegram->reading, "out of memory");
    }
    return settings_take(telegram, heading) &&
           (!is_private || chat_name_claim_for_file(telegram->reading, telegram->chat));
}

static bool take_member(struct telegram *telegram, const char *key, struct heading *heading)
{
    json_t *value = json_walk_value(&telegram->walk);
    if (!value) {
        return false;
    }
    if (strcmp(key, "name") == 0 && heading->is_used && !telegram->is_survey) {
        chat_reading_leave_out(telegram->reading, telegram->number,
                               "a chat's \"name\" that follows its \"messages\"");
    } else if (strcmp(key, "name") == 0 && json_is_string(value)) {
        snprintf(heading->name, sizeof(heading->name), "%s", json_string_value(value));
    } else if (strcmp(key, "type") == 0 && json_is_string(value)) {
        snprintf(heading->type, sizeof(heading->type), "%s", json_string_value(value));
    } else if (strcmp(key, "id") == 0 && json_is_integer(value)) {
        snprintf(heading->id, sizeof(heading->id), "%" JSON_INTEGER_FORMAT,
                 json_integer_value(value));
    } else if (json_array_size(value) + json_object_size(value) > 0 && !telegram->is_survey) {
        chat_reading_note(telegram->reading, "the section \"%.64s\" was skipped", key);
    }
    json_decref(value);
    return true;
}

/* The document, its "chats", or one chat. Deeper than these three nothing is entered. */
static bool take_object(struct telegram *telegram, unsigned depth)
{
    struct heading heading = {.name = ""};
    bool is_first = true;
    bool is_good = json_walk_take(&telegram->walk, '{');
    json_t *key = NULL;
    while (is_good && (key = json_walk_key(&telegram->walk, &is_first)) != NULL) {
        const char *name = json_string_value(key);
        if (strcmp(name, "messages") == 0) {
            name_chat(telegram, &heading, depth > 0);
            is_good = chat_read(telegram, &heading);
            heading.is_used = true;
        } else if (depth == 0 && (strcmp(name, "chats") == 0 || strcmp(name, "left_chats") == 0)) {
            is_good = take_object(telegram, depth + 1);
        } else if (depth == 1 && strcmp(name, "list") == 0) {
            is_good = take_list(telegram, depth);
        } else {
            is_good = take_member(telegram, name, &heading);
        }
        json_decref(key);
    }
    return is_good && !telegram->walk.has_failed;
}

bool chat_telegram_read(struct chat_reading *reading)
{
    struct telegram *telegram = calloc(1, sizeof(*telegram));
    if (!telegram) {
        return chat_reading_fail(reading, "out of memory");
    }
    telegram->reading = reading;
    telegram->senders = json_object();
    reading->log->users = reading->log->users ? reading->log->users : json_object();
    bool is_read = json_walk_open(&telegram->walk, reading->file) && take_object(telegram, 0);
    if (is_read && json_walk_peek(&telegram->walk) >= 0) {
        chat_reading_bad(reading, 0, "text follows the document in line %" PRIu64,
                         telegram->walk.line);
    }
    if (telegram->walk.has_failed) {
        chat_reading_fail(reading, "%s", telegram->walk.source.problem);
    } else if (is_read && telegram->number == 0) {
        is_read = chat_reading_fail(reading, "not a Telegram export: it has no \"messages\"");
    }
    json_walk_close(&telegram->walk);
    json_decref(telegram->senders);
    free(telegram->text);
    free(telegram);
    return is_read;
}
