#include "node/core/coordinator/sync/typing_screen.h"

#include "base/assert.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/session/signal.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

#define SIZED_KEY_BYTES (1u + KEY_PREFIX_BYTES + ID_BYTES)

static bool has_block(struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    struct cell rule;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        if (row_find(row.row, COLUMN_CONTACT_RULE, &rule) && rule.value.size == 1 &&
            rule.value.data[0] == CONTACT_BLOCKED) {
            return true;
        }
    }
    return false;
}

static void rules_read(struct core *core, struct op *op, const struct event *event)
{
    const struct message_tell *tell = op->request;
    const bool is_read = event->read_done.error == COLUMBA_OK;
    COLUMBA_ASSERT(tell->user_count > 0);
    if (is_read && !event->read_done.more && !has_block(event->read_done.packed)) {
        replica_tell(core, tell);
        sync_signals_go_on(core);
    } else if (is_read && tell->user_count > 1) {
        struct message_tell half = *tell;
        half.user_count = tell->user_count / 2;
        typing_screen(core, &half);
        half.users += half.user_count;
        half.user_count = tell->user_count - half.user_count;
        typing_screen(core, &half);
    }
    op_end(core, op);
}

static void key_write(struct writer *keys, const struct id *user, const struct id *typist)
{
    struct row_key key = {.token = token_of_partition(PARTITION_USER, user),
                          .partition = *user,
                          .table = TABLE_CONTACT,
                          .clustering_size = ID_BYTES};
    memcpy(key.clustering, typist->bytes, ID_BYTES);
    const struct key_bytes bytes = row_key_encode(&key);
    writer_sized(keys, key_slice(&bytes));
    COLUMBA_ASSERT(!keys->failed);
}

/* False: nobody listens here, or no memory. */
static bool rules_ask(struct core *core, struct op *op, const struct message_tell *tell)
{
    const struct id typist = id_of_name_beside(&tell->conversation, ID_USER, tell->from);
    const size_t size = (size_t)tell->user_count * SIZED_KEY_BYTES;
    struct message_tell *kept = op_allocate(op, sizeof(*kept));
    struct id *listeners = op_allocate(op, tell->user_count * sizeof(*listeners));
    uint8_t *bytes = op_allocate(op, size);
    if (kept == NULL || listeners == NULL || bytes == NULL) {
        return false;
    }
    struct writer keys = writer_of(bytes, size);
    *kept = *tell;
    kept->users = listeners;
    kept->user_count = 0;
    for (uint32_t i = 0; i < tell->user_count; i++) {
        if (session_of_user(&core->sessions, &tell->users[i], NULL) != NULL) {
            key_write(&keys, &tell->users[i], &typist);
            listeners[kept->user_count] = tell->users[i];
            kept->user_count++;
        }
    }
    op->request = kept;
    op->read_done = rules_read;
    const struct read_query query = {.space = SPACE_ROWS,
                                     .keys = writer_done(&keys),
                                     .limit_rows = PAGE_MAX_ROWS,
                                     .limit_bytes = PAGE_MAX_BYTES};
    return kept->user_count > 0 && op_keep(op, tell->from, &kept->from) &&
           effects_read(&core->effects, op_reference(op), &query);
}

void typing_screen(struct core *core, const struct message_tell *tell)
{
    if (tell->kind != HAPPENED_TYPING || core->config.ignores_contacts) {
        replica_tell(core, tell);
        return;
    }
    const bool may_be_heard =
        core->sessions.count > 0 && tell->user_count > 0 && tell->from.size <= NAME_MAX_BYTES;
    struct op *op = may_be_heard ? op_begin_coordinated(core) : NULL;
    if (op != NULL && !rules_ask(core, op, tell)) {
        op_end(core, op);
    }
}
