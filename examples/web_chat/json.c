#include "json.h"

#include <string.h>

json_t *json_of_id(const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(id, text);
    return columba_id_is_zero(id) ? json_null() : json_string(text);
}

bool json_id(const json_t *object, const char *key, struct columba_id *out_id)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text && columba_id_from_text(text, out_id);
}

const char *json_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

/* What somebody has sent may be anything, and JSON takes only text. */
static json_t *json_of_said(const char *said, size_t bytes)
{
    json_t *text = json_stringn(said, bytes);
    return text ? text : json_string("(not text)");
}

/* {"👍": 3}, in the order they came in; `own` is the user's. */
static json_t *json_of_reactions(const struct columba_message *message, const char *user,
                                 const char **out_own)
{
    struct columba_id id = columba_user_id(user);
    json_t *counts = json_object();
    for (size_t i = 0; i < message->reaction_count; i++) {
        const struct columba_reaction *reaction = &message->reactions[i];
        if (reaction->problem != COLUMBA_ERROR_OK) {
            continue; /* sealed with another key */
        }
        json_int_t count = json_integer_value(json_object_get(counts, reaction->text));
        bool is_text = json_object_set_new(counts, reaction->text, json_integer(count + 1)) == 0;
        if (is_text && memcmp(&reaction->user, &id, sizeof(id)) == 0) {
            *out_own = reaction->text;
        }
    }
    return counts;
}

json_t *json_of_message(const struct columba_message *message, const char *user)
{
    const char *own = "";
    json_t *reactions = json_of_reactions(message, user, &own);
    json_t *text = json_of_said(message->body, message->body_bytes);
    json_t *media_url = json_of_said(message->media_url, strlen(message->media_url));
    json_t *object = json_pack(
        "{s:o, s:s, s:I, s:o, s:o, s:b, s:b, s:s, s:o, s:s, s:o}", "id", json_of_id(&message->id),
        "from", message->from, "at", (json_int_t)message->created_at_ms, "text", text, "media_url",
        media_url, "edited", message->edit_number > 0, "deleted", message->is_deleted, "problem",
        message->problem != COLUMBA_ERROR_OK ? message->problem_text : "", "reactions", reactions,
        "own_reaction", own, "reply_to", json_of_id(&message->envelope->reply_to));
    if (message->expires_at_ms > 0) {
        json_object_set_new(object, "gone_at", json_integer((json_int_t)message->expires_at_ms));
    }
    return object;
}

json_t *json_of_entry(const struct columba_inbox_entry *entry, const char *user)
{
    json_t *draft = json_stringn(entry->draft, entry->draft_bytes);
    return json_pack(
        "{s:s, s:s?, s:I, s:i, s:b, s:b, s:b, s:b, s:I, s:o, s:o, s:o}", "conversation",
        entry->name, "title", entry->title, "at",
        (json_int_t)columba_message_id_unix_ms(&entry->last), "unread", (int)entry->unread,
        "counted", entry->has_unread, "pinned", entry->is_pinned, "archived", entry->is_archived,
        "marked", entry->is_marked_unread, "muted_until", (json_int_t)entry->muted_until_ms,
        "draft", draft ? draft : json_string(""), "read_up_to", json_of_id(&entry->marker),
        "newest", entry->preview ? json_of_message(entry->preview, user) : json_null());
}

json_t *json_of_members(const struct columba_member_page *page)
{
    json_t *members = json_array();
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_member *member = &page->members[i];
        json_array_append_new(members, json_pack("{s:s, s:I, s:o, s:o}", "name", member->name,
                                                 "since", (json_int_t)member->joined_at_ms,
                                                 "delivered", json_of_id(&member->delivered_up_to),
                                                 "read", json_of_id(&member->read_up_to)));
    }
    return json_pack("{s:o, s:b}", "members", members, "more", page->more);
}
