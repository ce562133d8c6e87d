#include "node/shell/monitor/top.h"

#include "node/shell/node.h"
#include "proto/content.h"

#define DECAY_PER_TICK 0.8
/* Enough to measure a share of a tenth to within a few per cent of itself. */
#define SAMPLES_PER_S 500

/* What a request is about. Zero or empty where it does not say. */
struct subject {
    struct id conversation;
    struct id user;
    struct slice user_name;
};

static struct slice sender_of(struct slice encoded)
{
    struct content content;
    return content_decode(encoded, &content) == COLUMBA_OK ? content.sender : slice_of(NULL, 0);
}

static struct subject by_name(struct id conversation, struct slice user_name)
{
    return (struct subject){.conversation = conversation, .user_name = user_name};
}

static struct subject by_id(struct id conversation, struct id user)
{
    return (struct subject){.conversation = conversation, .user = user};
}

static struct subject subject_of(const struct message *message)
{
    switch (message->type) {
    case MESSAGE_SEND:
        return by_name(message->send.conversation, sender_of(message->send.content));
    case MESSAGE_CHANGE:
        return by_name(message->change.conversation, message->change.actor);
    case MESSAGE_TYPING:
        return by_name(message->typing.conversation, message->typing.from);
    case MESSAGE_MEMBERS_CHANGE:
        return by_name(message->members_change.conversation, message->members_change.by);
    case MESSAGE_CONVERSATION_SET:
        return by_name(message->conversation_set.conversation, message->conversation_set.by);
    case MESSAGE_HISTORY_READ:
        return by_id(message->history_read.conversation, message->history_read.reader);
    case MESSAGE_MEMBERS_READ:
        return by_id(message->members_read.conversation, message->members_read.reader);
    case MESSAGE_MARK_READ:
        return by_id(message->mark_read.conversation, message->mark_read.user);
    case MESSAGE_CONVERSATION_GET:
        return (struct subject){.conversation = message->conversation_get.conversation};
    case MESSAGE_HISTORY_IMPORT:
        return (struct subject){.conversation = message->history_import.conversation};
    case MESSAGE_INBOX_READ:
        return (struct subject){.user = message->inbox_read.user};
    case MESSAGE_INBOX_SET:
        return (struct subject){.user = message->inbox_set.user};
    default:
        return (struct subject){0};
    }
}

void top_init(struct top *top, struct names *names, uint64_t now_ms)
{
    *top = (struct top){.seconds = 1, .tick_ms = now_ms, .stride = 1, .names = names};
    random_init(&top->random, now_ms);
}

void top_add(struct top *top, const struct request *request, const struct message *message)
{
    /* Each send causes these from all recipients, which would hide its conversation's share. */
    if (message->type == MESSAGE_SYNC || message->type == MESSAGE_MARK_DELIVERED) {
        return;
    }
    if (top->stride > 1 && random_below(&top->random, top->stride) != 0) {
        return;
    }
    const double weight = top->stride;
    const double bytes = weight * (double)request->ticket.bytes;
    struct subject subject = subject_of(message);
    top->requests += weight;
    top_rows_add(&top->rows, top->names, message, weight, bytes);
    if (subject.user_name.size > 0) {
        subject.user = id_of_name_beside(&subject.conversation, ID_USER, subject.user_name);
        names_put(top->names, &subject.user, subject.user_name);
    }
    if (!id_is_zero(&subject.conversation)) {
        hot_keys_add(&top->conversations, &subject.conversation, weight, bytes);
    }
    if (!id_is_zero(&subject.user)) {
        hot_keys_add(&top->users, &subject.user, weight, bytes);
    }
}

static double seconds_at(const struct top *top, uint64_t now_ms)
{
    return top->seconds + (double)(now_ms - top->tick_ms) / 1e3;
}

static void conversations_rank(struct top *top, struct node *node)
{
    hot_keys_sort(&top->conversations);
    for (unsigned i = 0; i < TOP_ROWS; i++) {
        names_load(top->names, node, &top->conversations.slots[i].id);
    }
}

void top_tick(struct top *top, struct node *node)
{
    top->seconds = seconds_at(top, node_now_ms(node)) * DECAY_PER_TICK;
    top->tick_ms = node_now_ms(node);
    top->requests *= DECAY_PER_TICK;
    top->stride = 1 + (uint32_t)(top->requests / top->seconds / SAMPLES_PER_S);
    hot_keys_decay(&top->conversations, DECAY_PER_TICK);
    hot_keys_decay(&top->users, DECAY_PER_TICK);
    hot_keys_decay(&top->rows.tables, DECAY_PER_TICK);
    hot_keys_decay(&top->rows.partitions, DECAY_PER_TICK);
    conversations_rank(top, node);
}

struct top_rate top_busiest_conversation(const struct top *top, uint64_t now_ms)
{
    const double count = top->conversations.slots[0].count;
    return (struct top_rate){count / seconds_at(top, now_ms),
                             count > 0 ? count / top->requests : 0};
}

static json_t *rows_report(const struct top *top, const struct hot_keys *keys, double seconds)
{
    json_t *rows = json_array();
    for (unsigned i = 0; i < TOP_ROWS && keys->slots[i].count > 0; i++) {
        json_t *row = names_report(top->names, &keys->slots[i].id);
        json_object_set_new(row, "per_s", json_real(keys->slots[i].count / seconds));
        json_object_set_new(row, "bytes_per_s", json_real(keys->slots[i].bytes / seconds));
        json_array_append_new(rows, row);
    }
    return rows;
}

static json_t *row_keys_report(const struct top *top, struct hot_keys *keys, struct node *node)
{
    hot_keys_sort(keys);
    json_t *rows = rows_report(top, keys, seconds_at(top, node_now_ms(node)));
    top_rows_keyspaces_add(node, rows);
    return rows;
}

json_t *top_report(struct top *top, struct node *node)
{
    const double seconds = seconds_at(top, node_now_ms(node));
    conversations_rank(top, node);
    hot_keys_sort(&top->users);
    return json_pack("{s:f, s:o, s:o, s:o, s:o}", "per_s", top->requests / seconds, "conversations",
                     rows_report(top, &top->conversations, seconds), "users",
                     rows_report(top, &top->users, seconds), "tables",
                     row_keys_report(top, &top->rows.tables, node), "partitions",
                     row_keys_report(top, &top->rows.partitions, node));
}
