/* The library's structs as the JSON types of docs/internals/bridge.md. */
#include "base/assert.h"
#include "client/bridge/internal.h"
#include "proto/pair.h"

void render_error(struct output *output, const char *key, enum columba_error_code code,
                  const char *text)
{
    if (code == COLUMBA_ERROR_OK) {
        return;
    }
    output_open(output, key, '{');
    output_text(output, "code", columba_error_name(code));
    output_text(output, "message", text);
    output_bool(output, "retryable", error_is_retryable((enum columba_error)code));
    output_close(output, '}');
}

void render_id(struct output *output, const char *key, const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    if (!columba_id_is_zero(id)) {
        columba_id_to_text(id, text);
        output_text(output, key, text);
    }
}

static void render_state(struct output *output, const char *key, enum columba_message_state state)
{
    static const char *const names[] = {"received",  "queued", "sending", "stored",
                                        "delivered", "read",   "failed"};
    COLUMBA_ASSERT(state <= COLUMBA_MESSAGE_FAILED);
    output_text(output, key, names[state]);
}

const char *render_role_name(enum columba_role role)
{
    return role == COLUMBA_ROLE_OWNER ? "owner" : role == COLUMBA_ROLE_ADMIN ? "admin" : "member";
}

void render_attachment(struct output *output, const struct columba_attachment *attachment)
{
    output_text(output, "name", attachment->name);
    output_text(output, "type", attachment->type);
    output_number(output, "bytes", attachment->bytes);
}

void render_details(struct output *output, const char *avatar,
                    const struct columba_attribute *fields)
{
    output_text(output, "avatar", avatar);
    output_open(output, "fields", '{');
    for (; fields->name != NULL; fields++) {
        output_text(output, fields->name, fields->value);
    }
    output_close(output, '}');
}

void render_membership(struct output *output, const struct columba_session_event *event)
{
    const struct columba_membership *membership = event->membership;
    output_text(output, "conversation", event->name);
    output_text(output, "change",
                membership->kind == COLUMBA_MEMBERSHIP_ADDED     ? "joined"
                : membership->kind == COLUMBA_MEMBERSHIP_REMOVED ? "left"
                                                                 : "changed");
    output_text(output, "by", event->by);
    output_open(output, "users", '[');
    for (size_t i = 0; i < membership->user_count; i++) {
        output_text(output, NULL, membership->users[i]);
    }
    output_close(output, ']');
}

void render_encryption(struct output *output, enum columba_encryption setting)
{
    if (setting != COLUMBA_ENCRYPTION_UNSET) {
        output_text(output, "encryption",
                    setting == COLUMBA_ENCRYPTION_PLAIN ? "plain" : "encrypted");
    }
}

static void render_story(struct output *output, const struct columba_story *story)
{
    static const char *const kinds[] = {"",        "created",   "joined", "left",
                                        "renamed", "encrypted", "earlier"};
    if (story == NULL) {
        return;
    }
    output_open(output, "story", '{');
    output_text(output, "kind", kinds[story->kind <= COLUMBA_STORY_EARLIER ? story->kind : 0]);
    output_open(output, "users", '[');
    for (size_t i = 0; i < story->user_count; i++) {
        output_text(output, NULL, story->users[i]);
    }
    output_close(output, ']');
    output_number(output, "total", story->total);
    output_text(output, "title", story->title);
    output_close(output, '}');
}

static void render_media(struct output *output, const char *url)
{
    struct columba_attachment attachment;
    if (url[0] == '\0') {
        return;
    }
    output_text(output, "mediaUrl", url);
    if (columba_attachment_of(url, &attachment) == COLUMBA_ERROR_OK) {
        output_open(output, "attachment", '{');
        render_attachment(output, &attachment);
        output_close(output, '}');
    }
}

static bool is_user(const struct columba_bridge *bridge, const struct columba_id *id)
{
    return memcmp(id, &bridge->user_id, sizeof(*id)) == 0;
}

/* `total` is 0 unless the nodes have counted more reactions than the message lists. */
static void render_reaction(struct output *output, const struct columba_bridge *bridge,
                            const struct columba_message *message, const char *text, uint64_t total)
{
    uint64_t count = 0;
    bool is_own = false;
    if (text[0] == '\0') {
        return;
    }
    for (size_t i = 0; i < message->reaction_count; i++) {
        if (strcmp(message->reactions[i].text, text) == 0) {
            count++;
            is_own = is_own || is_user(bridge, &message->reactions[i].user);
        }
    }
    output_open(output, NULL, '{');
    output_text(output, "text", text);
    output_number(output, "count", total > count ? total : count);
    output_bool(output, "own", is_own);
    output_close(output, '}');
}

static bool is_first_of_its_text(const struct columba_message *message, size_t index)
{
    const char *text = message->reactions[index].text;
    bool is_first = true;
    for (const struct columba_reaction_total *total = message->reaction_totals;
         is_first && total != NULL && total->count > 0; total++) {
        is_first = strcmp(total->text, text) != 0;
    }
    for (size_t i = 0; is_first && i < index; i++) {
        is_first = strcmp(message->reactions[i].text, text) != 0;
    }
    return is_first;
}

static void render_reactions(struct output *output, const struct columba_bridge *bridge,
                             const struct columba_message *message)
{
    output_open(output, "reactions", '[');
    for (const struct columba_reaction_total *total = message->reaction_totals;
         total != NULL && total->count > 0; total++) {
        render_reaction(output, bridge, message, total->text, total->count);
    }
    for (size_t i = 0; i < message->reaction_count; i++) {
        if (is_first_of_its_text(message, i)) {
            render_reaction(output, bridge, message, message->reactions[i].text, 0);
        }
    }
    output_close(output, ']');
}

static bool mentions_user(const struct columba_bridge *bridge,
                          const struct columba_envelope *envelope)
{
    for (size_t i = 0; i < envelope->mention_count; i++) {
        if (is_user(bridge, &envelope->mentions[i])) {
            return true;
        }
    }
    return envelope->mentions_everybody;
}

void render_message(struct output *output, const struct columba_bridge *bridge,
                    const struct columba_stored_message *stored, const char *conversation,
                    const struct columba_id *conversation_id)
{
    const struct columba_message *message = &stored->message;
    output_number(output, "number", stored->number);
    render_id(output, "id", &message->id);
    output_text(output, "conversation", conversation);
    render_id(output, "conversationId", conversation_id);
    output_text(output, "sender", message->from);
    output_bool(output, "own", strcmp(message->from, bridge->user) == 0);
    output_number(output, "type", message->type);
    output_slice(output, "text", slice_of(message->body, message->body_bytes));
    output_number(output, "createdAtMs", message->created_at_ms);
    if (message->expires_at_ms != 0) {
        output_number(output, "expiresAtMs", message->expires_at_ms);
    }
    render_id(output, "replyTo", &message->envelope->reply_to);
    output_number(output, "replyCount", message->reply_count);
    render_state(output, "state", stored->state);
    if (stored->change != 0) {
        render_state(output, "change", stored->change);
    }
    render_error(output, "failure", stored->failure, stored->failure_text);
    output_bool(output, "encrypted", message->is_encrypted);
    output_bool(output, "edited", message->edit_number > 0);
    output_bool(output, "deleted", message->is_deleted);
    output_bool(output, "moderated", stored->is_moderated);
    output_bool(output, "pinned", !columba_id_is_zero(&message->pinned_by));
    output_bool(output, "gapBefore", stored->is_hole_before);
    output_bool(output, "mentionsMe", mentions_user(bridge, message->envelope));
    render_error(output, "problem", message->problem, message->problem_text);
    if (stored->resend != COLUMBA_RESEND_NONE) {
        output_text(output, "resend",
                    stored->resend == COLUMBA_RESEND_WAITING ? "waiting" : "failed");
    }
    render_story(output, stored->story);
    render_media(output, message->media_url);
    render_reactions(output, bridge, message);
}

void render_conversation(struct output *output, const struct columba_bridge *bridge,
                         const struct columba_stored_conversation *conversation)
{
    render_id(output, "id", &conversation->id);
    output_text(output, "name", conversation->name);
    output_text(output, "title", conversation->title);
    render_details(output, conversation->details->avatar, conversation->details->fields);
    output_number(output, "unread", conversation->unread);
    output_text(output, "typing", conversation->typing);
    output_text(output, "draft", conversation->draft);
    output_number(output, "activeMs", conversation->active_ms);
    output_number(output, "mutedUntilMs", conversation->muted_until_ms);
    render_id(output, "readUpTo", &conversation->marker);
    output_bool(output, "direct", pair_is_named(slice_of_text(conversation->name)));
    output_bool(output, "encrypted", conversation->is_encrypted);
    render_encryption(output, conversation->details->encryption);
    output_bool(output, "allowsSharing", conversation->allows_sharing);
    output_bool(output, "archived", conversation->is_archived);
    output_bool(output, "pinned", conversation->is_pinned);
    output_bool(output, "markedUnread", conversation->is_marked_unread);
    output_bool(output, "left", conversation->has_left);
    output_bool(output, "request", conversation->is_request);
    if (conversation->added_by != NULL && conversation->added_by[0] != '\0') {
        output_text(output, "addedBy", conversation->added_by);
    }
    if (conversation->role != 0) {
        output_text(output, "role", render_role_name(conversation->role));
    }
    if (conversation->newest != NULL) {
        output_open(output, "newest", '{');
        render_message(output, bridge, conversation->newest, conversation->name, &conversation->id);
        output_close(output, '}');
    }
}

void render_status(struct output *output, const struct columba_bridge *bridge)
{
    static const char *const states[] = {"offline", "catchingUp", "live", "stopped", "needsLink"};
    struct columba_store_status status = bridge->suspended_status;
    struct columba_archive_status archive = bridge->suspended_archive;
    if (!bridge->is_suspended) {
        columba_store_status_get(bridge->store, &status);
        columba_archive_status_get(bridge->store, &archive);
    }
    COLUMBA_ASSERT(status.state <= COLUMBA_STORE_NEEDS_LINK);
    output_text(output, "state", bridge->is_suspended ? "suspended" : states[status.state]);
    output_number(output, "queued", status.queued);
    output_number(output, "failed", status.failed);
    render_error(output, "error", status.error.code, status.error.text);
    output_open(output, "archive", '{');
    output_bool(output, "exists", archive.has_archive);
    output_bool(output, "current", archive.is_current);
    output_bool(output, "keepsKey", archive.keeps_key);
    output_bool(output, "recovering", archive.is_recovering);
    output_bool(output, "keyExposed", archive.is_key_exposed);
    output_bool(output, "loading", archive.is_loading);
    output_number(output, "loaded", archive.loaded);
    output_number(output, "unsaved", archive.unsaved);
    render_error(output, "error", archive.error.code, archive.error.text);
    output_close(output, '}');
}
