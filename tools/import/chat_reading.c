#include "tools/import/chat_reading.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uninorm.h>
#include <xxhash.h>

#include "base/details.h"
#include "base/name.h"
#include "base/utf8.h"
#include "cli/progress.h"
#include "tools/import/chat_media.h"
#include "tools/import/chat_spool.h"
#include "tools/import/input.h"

static const char *const type_names[] = {
    [COLUMBA_TYPE_TEXT] = "text",     [COLUMBA_TYPE_IMAGE] = "image",
    [COLUMBA_TYPE_FILE] = "file",     [COLUMBA_TYPE_AUDIO] = "audio",
    [COLUMBA_TYPE_VIDEO] = "video",   [COLUMBA_TYPE_SYSTEM] = "system",
    [COLUMBA_TYPE_SECURE] = "secure",
};
#define TYPE_COUNT (sizeof(type_names) / sizeof(type_names[0]))

uint8_t chat_type_of_name(const char *name)
{
    for (uint8_t type = 1; type < TYPE_COUNT; type++) {
        if (strcmp(type_names[type], name) == 0) {
            return type;
        }
    }
    return 0;
}

const char *chat_type_name(uint8_t type)
{
    return type < TYPE_COUNT ? type_names[type] : NULL;
}

const char *chat_kind_name(enum columba_kind kind)
{
    static const char *const names[] = {[COLUMBA_KIND_BY_MEMBERS] = "by members",
                                        [COLUMBA_KIND_DIRECT] = "direct",
                                        [COLUMBA_KIND_GROUP] = "group",
                                        [COLUMBA_KIND_BROADCAST] = "broadcast"};
    return (size_t)kind < sizeof(names) / sizeof(names[0]) ? names[kind] : "other";
}

/* ---- entries -----------------------------------------------------------------------------------
 */

/* Files of some systems have decomposed letters. False: the composed form is no name either. */
static bool name_compose(struct slice name, char *out_name)
{
    size_t size = COLUMBA_NAME_MAX_BYTES;
    if (!utf8_is_valid(name)) {
        return false;
    }
    uint8_t *normal = u8_normalize(UNINORM_NFC, name.data, name.size, (uint8_t *)out_name, &size);
    if (normal != (uint8_t *)out_name) {
        free(normal);
        return false;
    }
    out_name[size] = '\0';
    return !name_problem(slice_of(out_name, size));
}

bool chat_name_normalize(const char *name, char *out_name)
{
    return name[0] && name_compose(slice_of_text(name), out_name);
}

/* A name as names have to be, in `out_name` with a NUL behind it. What is wrong with it is said. */
static bool take_name(struct chat_reading *reading, uint64_t line, const char *what,
                      struct slice name, char *out_name)
{
    if (name.size == 0 || name.size > COLUMBA_NAME_MAX_BYTES) {
        chat_reading_bad(reading, line, "\"%s\" has %zu bytes; it must have 1 to %d", what,
                         name.size, COLUMBA_NAME_MAX_BYTES);
        return false;
    }
    memcpy(out_name, name.data, name.size);
    out_name[name.size] = '\0';
    const char *problem = strcmp(what, "title") == 0 ? title_problem(name) : name_problem(name);
    if (problem && !name_compose(name, out_name)) {
        chat_reading_bad(reading, line, "the name in \"%s\" %s", what, problem);
        return false;
    }
    return true;
}

/* `id_ms`: the time in the message's id, which is the one that nodes hold against their clocks. */
static bool check_time(struct chat_reading *reading, const struct chat_entry *entry, int64_t id_ms)
{
    int64_t now_ms = (int64_t)reading->options->now_ms;
    bool is_ahead = id_ms > now_ms + (int64_t)CHAT_AHEAD_MAX_MS;
    if (entry->ts_ms < 0) {
        chat_reading_bad(reading, entry->line,
                         "the time is before 1970 (%" PRId64 " ms) and cannot be stored",
                         entry->ts_ms);
        return false;
    }
    if (is_ahead || entry->ts_ms > COLUMBA_TIME_MAX_MS) {
        chat_reading_bad(reading, entry->line,
                         "the time %" PRId64 " is in the future (milliseconds are expected)",
                         is_ahead ? id_ms : entry->ts_ms);
        return false;
    }
    return true;
}

static bool check(struct chat_reading *reading, const struct chat_entry *entry, int64_t id_ms)
{
    if (!check_time(reading, entry, id_ms)) {
        return false;
    }
    if (entry->text.size > COLUMBA_BODY_MAX_BYTES) {
        chat_reading_bad(reading, entry->line, "the text has %zu bytes; the limit is %d",
                         entry->text.size, COLUMBA_BODY_MAX_BYTES);
        return false;
    }
    if (reading->log->is_table && (entry->id.size > COLUMBA_NAME_MAX_BYTES ||
                                   entry->source_type.size > COLUMBA_NAME_MAX_BYTES)) {
        chat_reading_bad(reading, entry->line, "the id or type has more than %d bytes",
                         COLUMBA_NAME_MAX_BYTES);
        return false;
    }
    if (entry->media_url.size > COLUMBA_MEDIA_URL_MAX_BYTES ||
        (entry->media_url.size > 0 && memchr(entry->media_url.data, '\0', entry->media_url.size))) {
        chat_reading_bad(reading, entry->line,
                         "the media URL has %zu bytes; it must have at most %d, and no NUL",
                         entry->media_url.size, COLUMBA_MEDIA_URL_MAX_BYTES);
        return false;
    }
    return true;
}

/* Columba's own id, if it is one that serves this sender: it stays. */
static bool own_id(struct slice id, const char *sender, struct columba_id *out_id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    struct columba_id parsed;
    if (id.size != sizeof(text) - 1) {
        return false;
    }
    memcpy(text, id.data, id.size);
    text[id.size] = '\0';
    if (!columba_id_from_text(text, &parsed)) {
        return false;
    }
    struct columba_id made =
        columba_message_id_make(columba_message_id_unix_ms(&parsed), chat_id_bits(&parsed), sender);
    *out_id = parsed;
    return memcmp(made.bytes, parsed.bytes, sizeof(made.bytes)) == 0;
}

static bool spool_if_full(struct chat_reading *reading)
{
    size_t limit = reading->options->memory_bytes;
    if (limit == 0 || chat_drafts_bytes(reading) <= limit) {
        return true;
    }
    progress_set(reading->log->total_messages);
    return chat_spool_flush(reading);
}

/* With a NUL after it, in `buffer`. NULL if it is empty or does not fit. */
static const char *terminated(struct slice text, char *buffer, size_t buffer_bytes)
{
    if (text.size == 0 || text.size >= buffer_bytes) {
        return NULL;
    }
    buffer[text.size] = '\0';
    return memcpy(buffer, text.data, text.size);
}

/* `message` has its sender and id. */
static bool entry_add(struct chat_reading *reading, const char *conversation,
                      const struct chat_entry *entry, struct chat_message message)
{
    static const struct columba_envelope for_reply;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    char id[COLUMBA_NAME_MAX_BYTES + 1];
    char parent[sizeof(id)];
    char type[sizeof(id)];
    const struct slice text = entry->stores_caption ? entry->caption : entry->text;
    message.text = (const char *)text.data;
    message.text_bytes = (uint32_t)text.size;
    if (entry->caption.data) {
        const struct slice other = entry->stores_caption ? entry->text : entry->caption;
        message.variant_hash = XXH3_64bits(other.data, other.size);
    }
    message.log_number = reading->file ? (uint32_t)(reading->file - reading->input->files) : 0;
    message.may_be_medium = entry->may_be_medium;
    message.media_url = terminated(entry->media_url, url, sizeof(url));
    message.source_id = terminated(entry->id, id, sizeof(id));
    message.source_reply_to = terminated(entry->reply_to, parent, sizeof(parent));
    message.source_type = terminated(entry->source_type, type, sizeof(type));
    message.envelope = message.source_reply_to && !entry->envelope ? &for_reply : entry->envelope;
    message.ts_ms = (uint64_t)entry->ts_ms;
    message.type = entry->type ? entry->type : COLUMBA_TYPE_TEXT;
    message.status = entry->status;
    message.line = entry->line;
    message.hash = chat_hash(entry->id.size > 0 ? entry->id : entry->text, message.sender);
    message.retention_s = entry->retention_s;
    message.has_foreign_id = entry->id.size > 0 && !message.has_own_id;
    message.is_ciphertext = entry->is_ciphertext;
    message.may_lack_url = entry->may_lack_url;
    message.may_lack_mentions = entry->may_lack_mentions;
    if (!chat_media_find(reading, entry->media, &message)) {
        return false;
    }
    reading->log->has_replies |= message.source_reply_to != NULL;
    reading->log->total_messages++;
    return chat_draft_add(reading, conversation, &message) && spool_if_full(reading);
}

static bool is_expired(const struct chat_reading *reading, int64_t id_ms, uint32_t lifetime_s)
{
    return lifetime_s > 0 &&
           (uint64_t)id_ms + lifetime_s * UINT64_C(1000) <= reading->options->now_ms;
}

static void seconds_convert(struct chat_reading *reading, struct chat_entry *entry)
{
    if (entry->ts_ms > CHAT_SECONDS_MAX / 1000 &&
        entry->ts_ms <= (int64_t)(reading->options->now_ms + CHAT_AHEAD_MAX_MS) / 1000) {
        reading->seconds_line = reading->seconds == 0 ? entry->line : reading->seconds_line;
        reading->seconds++;
        entry->ts_ms *= 1000;
    }
}

bool chat_reading_take(struct chat_reading *reading, const struct chat_entry *given)
{
    struct chat_entry entry = *given;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    struct chat_message message = {.sender = sender};
    if (!take_name(reading, entry.line, "conversation", entry.conversation, conversation) ||
        !take_name(reading, entry.line, "sender", entry.sender, sender)) {
        return true;
    }
    message.has_own_id = own_id(entry.id, sender, &message.id);
    if (entry.may_be_seconds && !message.has_own_id) {
        seconds_convert(reading, &entry);
    }
    int64_t id_ms =
        message.has_own_id ? (int64_t)columba_message_id_unix_ms(&message.id) : entry.ts_ms;
    if (!check(reading, &entry, id_ms)) {
        return true;
    }
    if (is_expired(reading, id_ms, entry.retention_s) ||
        (entry.envelope && is_expired(reading, id_ms, entry.envelope->lifetime_s))) {
        chat_reading_leave_out(reading, entry.line, "an expired message");
        return true;
    }
    return entry_add(reading, conversation, &entry, message);
}

static bool member_take(struct chat_reading *reading, struct slice conversation, struct slice user,
                        struct chat_draft_member draft, uint64_t line)
{
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    char user_name[COLUMBA_NAME_MAX_BYTES + 1];
    if (!take_name(reading, line, "conversation", conversation, name) ||
        !take_name(reading, line, draft.is_named ? "members" : "recipient", user, user_name)) {
        return true;
    }
    return chat_draft_add_member(reading, name, user_name, draft) && spool_if_full(reading);
}

bool chat_reading_member(struct chat_reading *reading, struct slice conversation,
                         struct slice member, const struct columba_id *marker, uint64_t line)
{
    struct chat_draft_member draft = {.has_marker = marker != NULL, .is_named = true};
    if (marker) {
        draft.marker = *marker;
    }
    return member_take(reading, conversation, member, draft, line);
}

bool chat_reading_recipient(struct chat_reading *reading, struct slice conversation,
                            struct slice recipient, uint64_t line)
{
    return member_take(reading, conversation, recipient, (struct chat_draft_member){0}, line);
}

bool chat_reading_outsider(struct chat_reading *reading, struct slice conversation,
                           struct slice sender)
{
    return member_take(reading, conversation, sender,
                       (struct chat_draft_member){.is_outsider = true}, 0);
}

bool chat_reading_guessed_name(struct chat_reading *reading, struct slice conversation)
{
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    const struct chat_draft_created draft = {.settings.is_name_guessed = true};
    return !take_name(reading, 0, "conversation", conversation, name) ||
           (chat_draft_add_created(reading, name, draft) && spool_if_full(reading));
}

bool chat_reading_profile(struct chat_reading *reading, const char *user, const char *display_name,
                          const char *avatar)
{
    struct chat_log *log = reading->log;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    const bool has_name = display_name[0] && strlen(display_name) <= COLUMBA_NAME_MAX_BYTES &&
                          !line_problem(slice_of_text(display_name));
    const bool has_avatar = avatar[0] && !avatar_problem(slice_of_text(avatar));
    if (!(has_name || has_avatar) || !chat_name_normalize(user, name) ||
        json_object_get(log->profiles, name)) {
        return true;
    }
    log->profiles = log->profiles ? log->profiles : json_object();
    json_t *profile = json_pack("{s:s*, s:s*}", "display_name", has_name ? display_name : NULL,
                                "avatar", has_avatar ? avatar : NULL);
    return json_object_set_new(log->profiles, name, profile) == 0 ||
           chat_reading_fail(reading, "out of memory");
}

void chat_line_strip_nul(char *line, size_t size)
{
    size_t kept = strlen(line);
    for (size_t i = kept; i < size; i++) {
        line[kept] = line[i];
        kept += line[kept] != '\0';
    }
    line[kept] = '\0';
}

bool chat_reading_created(struct chat_reading *reading, struct slice conversation,
                          const struct chat_heading *heading, uint64_t line)
{
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    char title[COLUMBA_NAME_MAX_BYTES + 1];
    struct chat_draft_created draft = {.created_at_ms = heading->created_at_ms,
                                       .members_are_all = heading->members_are_all,
                                       .settings = {.kind = heading->kind,
                                                    .history = heading->history,
                                                    .source = heading->source}};
    if (!take_name(reading, line, "conversation", conversation, name)) {
        return true;
    }
    if (heading->title.size > 0 && take_name(reading, line, "title", heading->title, title)) {
        draft.settings.title = title;
    }
    return chat_draft_add_created(reading, name, draft) && spool_if_full(reading);
}
