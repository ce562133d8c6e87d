#include "node/shell/push/line.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "node/shell/node.h"

/* Jansson rejects NULL even with a length of 0. */
static const char *text_of(struct slice name)
{
    return name.size == 0 ? "" : (const char *)name.data;
}

json_t *line_cluster_json(const struct node *node)
{
    const struct identity *identity = passport_of(node);
    if (identity == NULL || *node->config->push_secret == '\0') {
        return NULL;
    }
    char text[ID_TEXT_BYTES];
    const struct id id =
        id_of_bytes(slice_of(identity->cluster.name, sizeof(identity->cluster.name)));
    id_to_text(&id, text);
    return json_string(text);
}

json_t *line_json(const struct node *node, const struct push_target *target)
{
    char conversation[ID_TEXT_BYTES];
    char message[ID_TEXT_BYTES];
    struct id named = target->conversation;
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_number(node->topology, id_keyspace(&named));
    if (keyspace == NULL) {
        return NULL;
    }
    id_keyspace_set(&named, 0); /* as clients know it */
    id_to_text(&named, conversation);
    id_to_text(&target->message, message);
    json_t *recheck = *node->config->push_recheck_url == '\0' ? NULL : json_true();
    return json_pack(
        "{s:s, s:s%, s:s%, s:s%, s:s, s:s, s:s, s:s%, s:s%, s:I, s:I, s:I, s:o*, s:o*}", "keyspace",
        keyspace->name.data, "user", target->user.data, target->user.size, "device",
        target->device.data, target->device.size, "token", target->token.data, target->token.size,
        "priority", target->is_urgent ? "high" : "normal", "conversation", conversation, "message",
        message, "conversation_name", text_of(target->conversation_name),
        target->conversation_name.size, "sender", text_of(target->sender), target->sender.size,
        "badge", (json_int_t)target->badge, "registered_ms",
        (json_int_t)hlc_unix_ms(target->registered), "badge_ms", (json_int_t)target->badge_ms,
        "recheck", recheck, "cluster", line_cluster_json(node));
}

/* NULL: as line_json. */
static struct push_line *line_make(const struct node *node, const struct push_target *target)
{
    json_t *json = line_json(node, target);
    char *text = json == NULL ? NULL : json_dumps(json, JSON_COMPACT);
    size_t size = text == NULL ? 0 : strlen(text) + 1;
    struct push_line *line = text == NULL ? NULL : malloc(sizeof(*line) + size);
    if (line != NULL) {
        *line = (struct push_line){
            .user = id_of_name_beside(&target->conversation, ID_USER, target->user),
            .device = id_of_name(ID_DEVICE, target->device),
            .conversation = target->conversation,
            .message = target->message,
            .stale_at_ms = uv_now(&node->loop) + LINE_FRESH_MS,
            .registered = target->registered};
        memcpy(line->text, text, size);
    }
    free(text);
    json_decref(json);
    return line;
}

/* Once, however many of its lines are cut: they would take the places of other messages. */
static void cut_remember(struct pusher *pusher, const struct id *message)
{
    for (uint32_t i = 0; i < PUSHER_CUT_MAX; i++) {
        if (id_equal(&pusher->cut[i], message)) {
            return;
        }
    }
    for (uint32_t i = 0; i < PUSHER_CUT_MAX && !id_is_zero(&pusher->cut[pusher->cut_next]); i++) {
        pusher->cut_next = (pusher->cut_next + 1) % PUSHER_CUT_MAX;
    }
    pusher->cut[pusher->cut_next] = *message;
    pusher->cut_next = (pusher->cut_next + 1) % PUSHER_CUT_MAX;
}

/* True once for all lines that were cut from the message. */
static bool cut_take(struct pusher *pusher, const struct id *message)
{
    bool was_cut = false;
    for (uint32_t i = 0; i < PUSHER_CUT_MAX; i++) {
        if (id_equal(&pusher->cut[i], message)) {
            pusher->cut[i] = (struct id){{0}};
            was_cut = true;
        }
    }
    return was_cut;
}

static struct push_line *end_make(struct pusher *pusher, const struct push_target *target)
{
    bool was_cut = cut_take(pusher, &target->message);
    struct push_line *line = malloc(sizeof(*line));
    if (line != NULL) {
        *line = (struct push_line){.conversation = target->conversation,
                                   .message = target->message,
                                   .is_end = true,
                                   .is_cut = was_cut};
    }
    return line;
}

bool line_add(struct node *node, const struct push_target *target)
{
    struct pusher *pusher = &node->pusher;
    if (target->token.size == 0) {
        struct push_line *end = end_make(pusher, target);
        if (end != NULL) { /* otherwise the core keeps the message until the next start */
            list_append(&pusher->lines, &end->link);
        }
        return end != NULL;
    }
    struct push_line *line = pusher->count < PUSHER_LINES_MAX ? line_make(node, target) : NULL;
    if (line == NULL) {
        cut_remember(pusher, &target->message);
        return false;
    }
    if (message_id_unix_ms(&target->message) + LINE_OVERDUE_MS < target->badge_ms) {
        line->stale_at_ms = 0;
    }
    pusher->count++;
    list_append(&pusher->lines, &line->link);
    return true;
}

bool line_renew(struct node *node, struct push_line *line, const struct push_target *target)
{
    COLUMBA_ASSERT(line_is_sent(line) && id_equal(&line->message, &target->message));
    struct push_line *renewed = line_make(node, target);
    if (renewed == NULL) {
        return false;
    }
    renewed->tries = line->tries;
    renewed->accepted = line->accepted;
    list_insert_after(&line->link, &renewed->link);
    list_remove(&line->link);
    free(line);
    return true;
}

struct push_line *line_drop(struct pusher *pusher, struct list *lines, struct push_line *line)
{
    COLUMBA_ASSERT(!line->is_end && pusher->count > 0);
    struct push_line *successor = NULL;
    if (!line->is_covered && line->link.next != lines) {
        struct push_line *next = container_of(line->link.next, struct push_line, link);
        successor = next->is_covered ? next : NULL;
        next->is_covered = false;
    }
    pusher->count--;
    pusher->held_count -= line->tries > 0 ? 1 : 0;
    list_remove(&line->link);
    free(line);
    return successor;
}

/* NULL: the core is still working on the message. */
static struct push_line *end_find(struct pusher *pusher, const struct push_line *line)
{
    for (struct list *link = line->link.next; link != &pusher->lines; link = link->next) {
        struct push_line *other = container_of(link, struct push_line, link);
        if (other->is_end && id_equal(&other->message, &line->message)) {
            return other;
        }
    }
    return NULL;
}

void line_return(struct pusher *pusher, struct push_line *line)
{
    struct push_line *end = end_find(pusher, line);
    if (end != NULL) {
        end->is_cut = true;
    } else {
        cut_remember(pusher, &line->message);
    }
    while (line != NULL) {
        line = line_drop(pusher, &pusher->lines, line);
    }
}
