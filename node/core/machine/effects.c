#include "node/core/machine/effects.h"

#include "base/assert.h"
#include "base/limits.h"
#include "node/store/row/key.h"

void effects_init(struct effects *effects, struct memory *memory)
{
    arena_init(&effects->arena, memory, EFFECTS_ARENA_MAX_BYTES);
    effects->first = NULL;
    effects->last_next = &effects->first;
    effects->dropped = 0;
}

void effects_clear(struct effects *effects)
{
    arena_clear(&effects->arena);
    effects->first = NULL;
    effects->last_next = &effects->first;
}

void effects_recycle(struct effects *effects)
{
    COLUMBA_ASSERT(effects->first != NULL || effects->last_next == &effects->first);
    if (effects->first == NULL) {
        arena_reset(&effects->arena);
    }
}

void *effects_allocate(struct effects *effects, size_t size)
{
    return arena_allocate(&effects->arena, size);
}

struct message *effects_message(struct effects *effects, enum message_type type)
{
    struct message *message = arena_allocate_zero(&effects->arena, sizeof(*message));
    if (message == NULL) {
        effects->dropped++;
        return NULL;
    }
    message->type = type;
    return message;
}

static struct effect *effect_append(struct effects *effects, enum effect_type type)
{
    struct effect_node *node = arena_allocate(&effects->arena, sizeof(*node));
    if (node == NULL) {
        return NULL;
    }
    COLUMBA_ASSERT(*effects->last_next == NULL);
    node->effect.type = type;
    node->next = NULL;
    *effects->last_next = node;
    effects->last_next = &node->next;
    return &node->effect;
}

void effects_reply(struct effects *effects, uint64_t connection, uint64_t request_id,
                   const struct message *message)
{
    if (message == NULL) {
        return;
    }
    struct effect *effect = effect_append(effects, EFFECT_REPLY);
    if (effect == NULL) {
        effects->dropped++;
        return;
    }
    COLUMBA_ASSERT(connection != 0);
    effect->reply.connection = connection;
    effect->reply.request_id = request_id;
    effect->reply.message = message;
}

void effects_send(struct effects *effects, uint16_t node, uint64_t request_id,
                  const struct message *message)
{
    if (message == NULL) {
        return;
    }
    struct effect *effect = effect_append(effects, EFFECT_SEND);
    if (effect == NULL) {
        effects->dropped++;
        return;
    }
    COLUMBA_ASSERT(node != NODE_NONE);
    effect->send.node = node;
    effect->send.request_id = request_id;
    effect->send.message = message;
}

bool effects_write(struct effects *effects, enum effect_type type, struct slice key,
                   struct slice value)
{
    COLUMBA_ASSERT(type >= EFFECT_MERGE && type <= EFFECT_DROP);
    struct slice key_copy;
    if (arena_copy(&effects->arena, key, &key_copy) != 0) {
        return false;
    }
    struct effect *effect = effect_append(effects, type);
    if (effect == NULL) {
        return false;
    }
    effect->write.key = key_copy;
    effect->write.value = value;
    return true;
}

bool effects_read(struct effects *effects, uint64_t read_id, const struct read_query *query)
{
    COLUMBA_ASSERT(read_id != 0);
    COLUMBA_ASSERT(query->limit_rows > 0 && query->limit_bytes > 0);
    uint8_t *place = arena_allocate(&effects->arena, read_query_bytes(query));
    struct effect *effect = place == NULL ? NULL : effect_append(effects, EFFECT_READ);
    if (effect == NULL) {
        return false;
    }
    effect->read.read_id = read_id;
    effect->read.query = *query;
    read_query_move(&effect->read.query, place);
    return true;
}

bool effects_push(struct effects *effects, const struct push_target *target)
{
    COLUMBA_ASSERT(target->token.size > 0 || target->device.size == 0); /* the end of a message's */
    struct push_target kept = *target;
    struct effect *effect = NULL;
    if (arena_copy(&effects->arena, target->user, &kept.user) == 0 &&
        arena_copy(&effects->arena, target->device, &kept.device) == 0 &&
        arena_copy(&effects->arena, target->conversation_name, &kept.conversation_name) == 0 &&
        arena_copy(&effects->arena, target->sender, &kept.sender) == 0 &&
        arena_copy(&effects->arena, target->token, &kept.token) == 0) {
        effect = effect_append(effects, EFFECT_PUSH);
    }
    if (effect != NULL) {
        effect->push = kept;
    }
    return effect != NULL;
}

bool effects_note(struct effects *effects, const struct act_note *note)
{
    struct act_note *kept = arena_allocate(&effects->arena, sizeof(*kept));
    struct effect *effect = kept == NULL ? NULL : effect_append(effects, EFFECT_NOTE);
    if (effect != NULL) {
        *kept = *note;
        effect->note = kept;
    }
    return effect != NULL;
}

bool effects_check(struct effects *effects, const struct check_subject *subject)
{
    struct effect *effect = effect_append(effects, EFFECT_CHECK);
    if (effect != NULL) {
        effect->check = subject;
    }
    return effect != NULL;
}

static bool key_read(struct effects *effects, uint64_t read_id, enum engine_space space,
                     const struct key_bytes *key)
{
    struct key_bytes end = *key;
    COLUMBA_ASSERT(end.size < sizeof(end.bytes));
    end.bytes[end.size++] = 0;
    return effects_read(effects, read_id,
                        &(struct read_query){.space = space,
                                             .begin = key_slice(key),
                                             .end = key_slice(&end),
                                             .limit_rows = 1,
                                             .limit_bytes = ROW_MAX_BYTES});
}

bool effects_read_row(struct effects *effects, uint64_t read_id, const struct row_key *key)
{
    const struct key_bytes bytes = row_key_encode(key);
    return key_read(effects, read_id, SPACE_ROWS, &bytes);
}

bool effects_read_meta(struct effects *effects, uint64_t read_id, const char *name)
{
    const struct key_bytes key = local_meta_key(name);
    return key_read(effects, read_id, SPACE_LOCAL, &key);
}

void effects_cut(struct effects *effects, struct effect_node **before)
{
    COLUMBA_ASSERT(effects->first != NULL || before == &effects->first); /* none was taken since */
    *before = NULL;
    effects->last_next = before;
}
