/*
 * An export of Slack. That of an organisation has org_users.json, and the following again in
 * teams/WORKSPACE/:
 *
 *     users.json                                  [{"id", "name", …}, …]
 *     channels.json, groups.json, mpims.json      [{"id", "name", "members": [id, …]}, …]
 *     dms.json                                    [{"id", "members"}, …]
 *     CHANNEL/2024-05-01.json                     [{"type": "message", "user", "ts", "text",
 *                                                   "subtype", "files", …}, …]
 *
 * Conversations are called as their channel is (WORKSPACE/CHANNEL in an organisation), and messages
 * between two users go to their direct conversation. People are called by their user name, which
 * is theirs alone. Messages with a subtype of Slack's own are of type system. Those of a thread
 * are replies to its first. A single day's file is taken too.
 *
 * A channel's members are exactly those in its list. Without a list, see chat_presence.h.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "tools/import/chat_format.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_presence.h"
#include "tools/import/input.h"
#include "tools/import/json_walk.h"
#include "tools/import/slack_text.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
#define USER_LISTS "?(org_)users.json"
#define CHANNEL_LISTS "@(channels|groups|mpims|dms).json"
#define DAYS "[0-9]*.json"

struct slack {
    struct chat_reading *reading;
    json_t *names;       /* id: name, of users and channels */
    json_t *channels;    /* path of the folder: conversation */
    json_t *listed;      /* conversations that have a list of members */
    bool has_wide_names; /* of channels: beyond ASCII */
    bool has_guests;     /* senders from another workspace */
    bool has_details;    /* of users, which profiles do not get */
    char conversation[NAME_BYTES];
    uint64_t number; /* of the message in the whole */
};

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

static bool is_ascii(const char *text)
{
    while (*text && isascii((unsigned char)*text)) {
        text++;
    }
    return *text == '\0';
}

/* Takes each item of the current file. A damaged file is a bad line. False: failed (said). */
static bool take_list(struct slack *slack, bool (*take)(struct slack *slack, json_t *item))
{
    struct json_walk walk;
    bool is_first = true;
    bool goes_on = json_walk_open(&walk, slack->reading->file);
    if (json_walk_peek(&walk) != '[' && !walk.has_failed) {
        chat_reading_bad(slack->reading, 0, "not a JSON list, as a Slack export would have");
        goes_on = false;
    }
    goes_on = goes_on && json_walk_take(&walk, '[');
    while (goes_on && json_walk_item(&walk, &is_first)) {
        json_t *item = json_walk_value(&walk);
        goes_on = item && take(slack, item);
        json_decref(item);
    }
    if (walk.is_invalid) {
        chat_reading_bad(slack->reading, 0, "%s in line %" PRIu64, walk.source.problem, walk.line);
    } else if (goes_on && json_walk_peek(&walk) >= 0) {
        chat_reading_bad(slack->reading, 0, "text follows the list in line %" PRIu64, walk.line);
    } else if (walk.has_failed) {
        chat_reading_fail(slack->reading, "%s", walk.source.problem);
    }
    json_walk_close(&walk);
    return !slack->reading->log->has_failed;
}

static void user_name(const struct slack *slack, const char *id, char *out_name)
{
    slack_name(slack->names, id ? id : "?", out_name);
}

/* ---- who and where -----------------------------------------------------------------------------
 */

static bool take_name(struct slack *slack, json_t *user)
{
    const char *name = text_of(user, "name");
    name = name[0] ? name : text_of(user, "real_name");
    if (name[0] && text_of(user, "id")[0]) {
        json_object_set_new(slack->names, text_of(user, "id"), json_string(name));
    }
    return true;
}

/* Slack's default pictures are Gravatar's, whose URLs reveal a hash of the e-mail address. */
static const char *picture_of(const json_t *profile)
{
    const char *original = text_of(profile, "image_original");
    const char *scaled = text_of(profile, "image_192");
    const bool is_own = original[0] || json_is_true(json_object_get(profile, "is_custom_image"));
    return is_own && scaled[0] ? scaled : original;
}

/* Two users with one name would read each other's conversations. False: failed (said). */
static bool user_rename(struct slack *slack, const char *id, char *name)
{
    json_t *holders = json_child(slack->reading->log->renames, "holders");
    char exported[NAME_BYTES];
    snprintf(exported, sizeof(exported), "%s", name);
    chat_name_replace(slack->reading, slack->reading->options->user_names, name);
    const char *holder = json_string_value(json_object_get(holders, name));
    if (holder && strcmp(holder, exported) != 0) {
        return chat_reading_fail(slack->reading,
                                 "--rename-user gives two users the name '%s'; rename the other "
                                 "one too",
                                 name);
    }
    json_object_set_new(slack->names, id, json_string(name));
    return json_object_set_new_nocheck(holders, name, json_string_nocheck(exported)) == 0 ||
           chat_reading_fail(slack->reading, "out of memory");
}

/* Every user can read a profile, so addresses and the like stay behind. */
static bool take_user(struct slack *slack, json_t *user)
{
    static const char *const details[] = {"email", "phone", "title", "status_text"};
    const json_t *profile = json_object_get(user, "profile");
    const char *shown = text_of(profile, "display_name");
    char name[NAME_BYTES];
    char display_name[NAME_BYTES];
    for (size_t i = 0; i < sizeof(details) / sizeof(details[0]); i++) {
        slack->has_details |= text_of(profile, details[i])[0] != '\0';
    }
    shown = shown[0] ? shown : text_of(profile, "real_name");
    shown = shown[0] ? shown : text_of(user, "real_name");
    take_name(slack, user);
    user_name(slack, text_of(user, "id"), name);
    if (slack->reading->options->user_names && !user_rename(slack, text_of(user, "id"), name)) {
        return false;
    }
    chat_name_clean(slice_of_text(shown), display_name);
    return chat_reading_profile(slack->reading, name, display_name, picture_of(profile));
}

/* "ann, ben, cy", for a conversation without a name of its own. */
static void name_of_members(const struct slack *slack, const json_t *members, char *out_name)
{
    size_t used = 0;
    size_t i;
    const json_t *member;
    out_name[0] = '\0';
    json_array_foreach(members, i, member)
    {
        char name[NAME_BYTES];
        const char *id = json_string_value(member);
        user_name(slack, id, name);
        size_t size = strlen(name);
        if (used + size + 3 < NAME_BYTES) {
            used +=
                (size_t)snprintf(out_name + used, NAME_BYTES - used, "%s%s", i ? ", " : "", name);
        }
    }
}

static bool direct_name(const struct slack *slack, const json_t *channel, char *out_name)
{
    const json_t *members = json_object_get(channel, "members");
    char users[2][NAME_BYTES];
    for (size_t i = 0; i < 2; i++) {
        user_name(slack, json_string_value(json_array_get(members, i)), users[i]);
    }
    return input_file_matches(slack->reading->file, "dms.json") && json_array_size(members) == 2 &&
           columba_direct_name(users[0], users[1], out_name);
}

/* Every workspace of an organisation has a "general", and their members must not be merged. */
static void name_of_folder(const struct slack *slack, const char *folder, char *out_name)
{
    const char *name = folder + strlen(folder);
    size_t root_bytes = strlen(slack->reading->options->path);
    const char *below = folder + strnlen(folder, root_bytes);
    int parts = fnmatch("?(*/)teams/+([!/])/+([!/])", below, FNM_EXTMATCH) == 0 ? 2 : 1;
    while (name > folder && (name[-1] != '/' || --parts > 0)) {
        name--;
    }
    chat_name_clean(slice_of_text(name), out_name);
    chat_name_replace(slack->reading, slack->reading->options->channel_names, out_name);
}

/* Of the current file's folder, with the slash. */
static int folder_bytes(const struct slack *slack)
{
    return (int)(input_file_name(slack->reading->file) - slack->reading->file->path);
}

/* Sets slack->conversation. */
static bool name_channel(struct slack *slack, json_t *channel)
{
    const char *name = text_of(channel, "name");
    const json_t *members = json_object_get(channel, "members");
    char folder[PATH_MAX];
    snprintf(folder, sizeof(folder), "%.*s%s", folder_bytes(slack), slack->reading->file->path,
             name[0] ? name : text_of(channel, "id"));
    if (name[0] || json_array_size(members) == 0) {
        name_of_folder(slack, folder, slack->conversation);
    } else if (!direct_name(slack, channel, slack->conversation)) {
        name_of_members(slack, members, slack->conversation);
    }
    json_object_set_new_nocheck(slack->channels, folder, json_string(slack->conversation));
    slack->has_wide_names |= !is_ascii(name);
    /* Some exports name a channel's folder by its id. */
    snprintf(folder, sizeof(folder), "%.*s%s", folder_bytes(slack), slack->reading->file->path,
             text_of(channel, "id"));
    if (name[0] && text_of(channel, "id")[0] && !json_object_get(slack->channels, folder)) {
        json_object_set_new_nocheck(slack->channels, folder, json_string(slack->conversation));
    }
    return take_name(slack, channel);
}

static bool take_member(struct slack *slack, const json_t *member)
{
    char name[NAME_BYTES];
    const char *id = json_string_value(member);
    user_name(slack, id, name);
    return chat_reading_member(slack->reading, slice_of_text(slack->conversation),
                               slice_of_text(name), NULL, 0);
}

/* A folder may hold several exports, whose lists of members must not be added up. */
static bool listing_note(struct slack *slack, const json_t *channel)
{
    const char *id = text_of(channel, "name")[0] ? text_of(channel, "id") : "";
    uint64_t sum = XXH3_64bits(id, strlen(id));
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(channel, "members"), i, member)
    {
        sum += XXH3_64bits(json_string_value(member), json_string_length(member));
    }
    const json_t *earlier = json_object_get(slack->listed, slack->conversation);
    if (earlier && json_integer_value(earlier) != (json_int_t)sum) {
        return chat_reading_fail(
            slack->reading,
            "'%s' is listed twice, with different ids or members: import each export alone",
            slack->conversation);
    }
    if (json_object_set_new_nocheck(slack->listed, slack->conversation,
                                    json_integer((json_int_t)sum)) != 0) {
        return chat_reading_fail(slack->reading, "out of memory");
    }
    return true;
}

/* A direct conversation is its two users', whose ids outlast their names. False: it has no id. */
static bool source_name(const struct slack *slack, const json_t *channel, char *out_source)
{
    const json_t *members = json_object_get(channel, "members");
    const char *first = json_string_value(json_array_get(members, 0));
    const char *second = json_string_value(json_array_get(members, 1));
    char name[NAME_BYTES];
    if (text_of(channel, "name")[0]) {
        snprintf(out_source, NAME_BYTES, "slack:%s", text_of(channel, "id"));
        return text_of(channel, "id")[0] != '\0';
    }
    if (!first || !second || !direct_name(slack, channel, name)) {
        return false;
    }
    const bool is_sorted = strcmp(first, second) < 0;
    snprintf(out_source, NAME_BYTES, "slack:%s,%s", is_sorted ? first : second,
             is_sorted ? second : first);
    return true;
}

/* The first one becomes the owner: the creator, if still there. False: no memory. */
static bool take_members(struct slack *slack, json_t *channel)
{
    const json_t *creator = json_object_get(channel, "creator");
    const json_t *members = json_object_get(channel, "members");
    const json_t *member;
    size_t i;
    bool is_good = name_channel(slack, channel);
    if (json_is_array(members)) {
        if (!listing_note(slack, channel)) {
            return false;
        }
        /* By their number, two members would make it a direct conversation. */
        const bool is_small = text_of(channel, "name")[0] && json_array_size(members) <= 2;
        char source[NAME_BYTES];
        const bool has_source = source_name(slack, channel, source);
        const struct chat_heading heading = {.members_are_all = true,
                                             .source = has_source ? source : NULL,
                                             .kind = is_small ? COLUMBA_KIND_GROUP
                                                              : COLUMBA_KIND_BY_MEMBERS};
        is_good =
            chat_reading_created(slack->reading, slice_of_text(slack->conversation), &heading, 0);
    }
    json_array_foreach(members, i, member)
    {
        is_good = is_good && (!json_equal(member, creator) || take_member(slack, member));
    }
    json_array_foreach(members, i, member)
    {
        is_good = is_good && (json_equal(member, creator) || take_member(slack, member));
    }
    return is_good;
}

/* ---- messages ----------------------------------------------------------------------------------
 */

/* A user of another workspace is in no list of users. Without any list, all keep their ids. */
static bool guest_name(struct slack *slack, const json_t *message, char *out_name)
{
    const char *name = text_of(json_object_get(message, "user_profile"), "name");
    if (!name[0] || json_object_size(slack->names) == 0 ||
        json_object_get(slack->names, text_of(message, "user"))) {
        return false;
    }
    chat_name_clean(slice_of_text(name), out_name);
    if (!slack->has_guests) {
        chat_reading_note(slack->reading,
                          "senders from other workspaces, such as %s, have their profile's name, "
                          "which one of your users may have too; it makes nobody a member",
                          out_name);
    }
    slack->has_guests = true;
    return true;
}

/* Bots and guests choose their names, which therefore prove nothing. */
static enum chat_presence sender_of(struct slack *slack, const json_t *message, char *out_name)
{
    const char *user = text_of(message, "user");
    const char *name = text_of(message, "username");
    user = user[0] ? user : text_of(json_object_get(message, "comment"), "user");
    if (guest_name(slack, message, out_name)) {
        return PRESENCE_UNCERTAIN;
    }
    if (user[0]) {
        user_name(slack, user, out_name);
        return PRESENCE_WRITES;
    }
    name = name[0] ? name : text_of(json_object_get(message, "bot_profile"), "name");
    name = name[0] ? name : text_of(message, "bot_id");
    chat_name_clean(slice_of_text(name[0] ? name : "slack"), out_name);
    return PRESENCE_UNCERTAIN;
}

static bool presence_note(struct slack *slack, const char *sender, enum chat_presence presence,
                          const char *subtype)
{
    const bool leaves =
        strcmp(subtype, "channel_leave") == 0 || strcmp(subtype, "group_leave") == 0;
    return json_object_get(slack->listed, slack->conversation) ||
           (chat_presence_note(slack->reading, slack->conversation, sender, presence) &&
            (!leaves ||
             chat_presence_note(slack->reading, slack->conversation, sender, PRESENCE_LEAVES)));
}

/* Seconds and microseconds; the whole is unique in its channel. */
static bool take_time(const char *ts, int64_t *out_ms)
{
    char *end;
    long long seconds = strtoll(ts, &end, 10);
    long long fraction = 0;
    int count = 0;
    if (end == ts || seconds < 0 || seconds > INT32_MAX * 16LL) {
        return false;
    }
    if (*end == '.') {
        for (end++; count < 3 && isdigit((unsigned char)*end); end++, count++) {
            fraction = fraction * 10 + (*end - '0');
        }
    }
    for (; count < 3; count++) {
        fraction *= 10;
    }
    *out_ms = seconds * 1000 + fraction;
    return true;
}

static uint8_t type_of(const json_t *message)
{
    static const char *const written[] = {"bot_message",  "thread_broadcast", "file_share",
                                          "file_comment", "me_message",       "reply_broadcast"};
    const char *subtype = text_of(message, "subtype");
    for (size_t i = 0; i < sizeof(written) / sizeof(written[0]); i++) {
        if (strcmp(subtype, written[i]) == 0) {
            return COLUMBA_TYPE_TEXT;
        }
    }
    return subtype[0] ? COLUMBA_TYPE_SYSTEM : COLUMBA_TYPE_TEXT;
}

static void take_file(struct slack *slack, const json_t *message, struct chat_entry *entry)
{
    const json_t *files = json_object_get(message, "files");
    const json_t *file =
        json_is_array(files) ? json_array_get(files, 0) : json_object_get(message, "file");
    const char *url = text_of(file, "url_private");
    if (!json_is_object(file)) {
        return;
    }
    url = url[0] ? url : text_of(file, "permalink");
    entry->media_url = slice_of_text(url);
    entry->media = url[0] ? CHAT_MEDIA_LINK : CHAT_MEDIA_OMITTED;
    /* A file that was deleted, or that the workspace's plan hides, has only an id and a mode. */
    entry->may_lack_url = !url[0];
    if ((url[0] || text_of(file, "mode")[0]) && entry->type == COLUMBA_TYPE_TEXT) {
        entry->type = chat_type_of_file(text_of(file, "name"));
    }
    for (size_t i = 1; i < json_array_size(files); i++) {
        chat_reading_leave_out(slack->reading, slack->number, "a second file of a message");
    }
}

/* False: no memory. */
static bool take_message(struct slack *slack, json_t *message)
{
    struct chat_reading *reading = slack->reading;
    char sender[NAME_BYTES];
    const char *ts = text_of(message, "ts");
    const char *thread = text_of(message, "thread_ts");
    const char *subtype = text_of(message, "subtype");
    struct chat_entry entry = {.line = ++slack->number, .type = type_of(message)};
    if (!json_is_object(message) || !take_time(ts, &entry.ts_ms)) {
        chat_reading_bad(reading, 0, "message %" PRIu64 " of the export has no \"ts\"", entry.line);
        return true;
    }
    if (strcmp(subtype, "message_changed") == 0 || strcmp(subtype, "message_deleted") == 0) {
        chat_reading_leave_out(reading, entry.line, "the record of an edit or a deletion");
        return true;
    }
    struct chat_mentions mentions = {.count = 0};
    /* "@ann has joined the channel" mentions nobody. */
    char *text = slack_text_create(slack->names, message,
                                   entry.type == COLUMBA_TYPE_SYSTEM ? NULL : &mentions);
    if (!text) {
        return chat_reading_fail(reading, "out of memory");
    }
    const enum chat_presence presence = sender_of(slack, message, sender);
    const uint64_t taken = reading->log->total_messages;
    take_file(slack, message, &entry);
    if (json_object_get(message, "reactions")) {
        chat_reading_leave_out(reading, entry.line, "\"reactions\"");
    }
    struct columba_envelope envelope;
    chat_mentions_attach(reading, &mentions, &envelope, &entry);
    entry.conversation = slice_of_text(slack->conversation);
    entry.sender = slice_of_text(sender);
    entry.text = slice_of_text(text);
    entry.id = slice_of_text(ts);
    entry.reply_to = slice_of_text(strcmp(thread, ts) != 0 ? thread : "");
    bool goes_on =
        chat_reading_take(reading, &entry) &&
        (reading->log->total_messages == taken || presence_note(slack, sender, presence, subtype));
    free(text);
    return goes_on;
}

/* ---- folders -----------------------------------------------------------------------------------
 */

/* Slack does not mark the names in its archive as UTF-8, so unzip programs garble them. Such a
 * folder would lose its list of members. One whose letters macOS has decomposed is matched.
 * False: it may be any listed channel's (reported). */
static bool folder_match(struct slack *slack, const char *folder)
{
    char name[NAME_BYTES];
    char normal[NAME_BYTES];
    name_of_folder(slack, folder, name);
    if (!slack->has_wide_names || is_ascii(name) || json_object_get(slack->channels, folder) ||
        !chat_name_normalize(name, normal)) {
        return true;
    }
    if (!json_object_get(slack->listed, normal)) {
        return chat_reading_fail(slack->reading,
                                 "no list of channels has this folder, whose name may be garbled: "
                                 "import Slack's archive itself, or give the folder its channel's "
                                 "name");
    }
    json_object_set_new_nocheck(slack->channels, folder, json_string(normal));
    return true;
}

/* Sets slack->conversation for the current file. False: failed (said). */
static bool name_day(struct slack *slack)
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof(folder), "%.*s", folder_bytes(slack) - 1, slack->reading->file->path);
    if (input_file_matches(slack->reading->file, DAYS) && !folder_match(slack, folder)) {
        return false;
    }
    const char *listed = text_of(slack->channels, folder);
    if (listed[0]) {
        chat_name_clean(slice_of_text(listed), slack->conversation);
    } else {
        name_of_folder(slack, folder, slack->conversation);
    }
    return true;
}

static bool take_files(struct slack *slack, const char *pattern,
                       bool (*take)(struct slack *slack, json_t *item))
{
    struct chat_reading *reading = slack->reading;
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        if (input_file_matches(reading->file, pattern)) {
            goes_on = name_day(slack) && take_list(slack, take);
        }
    }
    reading->file = NULL;
    return goes_on;
}

bool chat_slack_is_upload(const struct input *input, const struct input_file *file)
{
    return fnmatch("?(*/)__uploads/*", input_relative_path(input, file->path), FNM_EXTMATCH) == 0;
}

bool chat_slack_reads(const struct input *input, const struct input_file *file)
{
    return input_file_matches(file, "@(" USER_LISTS "|" CHANNEL_LISTS "|" DAYS ")") &&
           !chat_slack_is_upload(input, file);
}

bool chat_slack_read(struct chat_reading *reading)
{
    struct slack slack = {.reading = reading,
                          .names = json_object(),
                          .channels = json_object(),
                          .listed = json_object()};
    bool is_read;
    if (reading->input->is_collection) {
        is_read =
            take_files(&slack, USER_LISTS, take_user) &&
            take_files(&slack, CHANNEL_LISTS, take_members) &&
            take_files(&slack, DAYS, take_message) &&
            (slack.number > 0 ||
             chat_reading_fail(reading, "not a Slack export: its folders contain no messages"));
    } else {
        reading->file = &reading->input->files[0];
        is_read =
            chat_conversation_name(reading, slack.conversation) && take_list(&slack, take_message);
    }
    if (is_read && slack.has_details) {
        chat_reading_note(reading,
                          "users' e-mail addresses, phone numbers, titles and status texts "
                          "were skipped, because every user can read a profile");
    }
    json_decref(slack.names);
    json_decref(slack.channels);
    json_decref(slack.listed);
    return is_read;
}
