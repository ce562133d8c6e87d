#include "node/core/coordinator/records/row_fetch.h"

#include "base/hash.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/core/state.h"

/* Bounds what the reads in flight hold together. A single row may be larger. */
#define READ_BYTES_MAX (256u * KIB)

bool row_fetch_init(struct op *op, uint32_t limit)
{
    struct row_fetch *fetch = op->request;
    const size_t capacity = 3 * (size_t)limit;
    fetch->limit = limit;
    fetch->keys = op_allocate(op, capacity * sizeof(*fetch->keys));
    fetch->slots.count = slots_needed(capacity);
    fetch->slots.all = op_allocate(op, fetch->slots.count * sizeof(*fetch->slots.all));
    return fetch->keys != NULL && fetch->slots.all != NULL;
}

static bool entry_has_key(const void *entry, const void *key)
{
    return slice_equal(((const struct fetch_key *)entry)->key, *(const struct slice *)key);
}

static uint32_t *slot_of(const struct row_fetch *fetch, struct slice key)
{
    return slots_find(&fetch->slots, fetch->keys, sizeof(*fetch->keys), entry_has_key, &key,
                      (uint32_t)XXH3_64bits(key.data, key.size));
}

static struct fetch_key *key_intern(struct op *op, struct slice key)
{
    struct row_fetch *fetch = op->request;
    uint32_t *slot = slot_of(fetch, key);
    if (*slot == 0) {
        if (!op_keep(op, key, &key)) {
            return NULL;
        }
        fetch->keys[fetch->count] =
            (struct fetch_key){.key = key, .conversation = fetch->count, .is_context = true};
        *slot = ++fetch->count;
    }
    return &fetch->keys[*slot - 1];
}

static const struct fetch_key *message_intern(struct op *op, struct slice key)
{
    COLUMBA_ASSERT(key.size > KEY_PREFIX_BYTES + ID_BYTES);
    uint8_t bytes[KEY_PREFIX_BYTES + ID_BYTES];
    struct id message;
    memcpy(message.bytes, key.data + KEY_PREFIX_BYTES, ID_BYTES);
    memcpy(bytes, key.data, KEY_PREFIX_BYTES);
    bytes[KEY_PREFIX_BYTES - 1] = TABLE_MESSAGE;
    clustering_of_id(TABLE_MESSAGE, &message, bytes + KEY_PREFIX_BYTES);
    return key_intern(op, slice_of(bytes, sizeof(bytes)));
}

struct fetch_key *row_fetch_add(struct op *op, struct slice key)
{
    struct row_fetch *fetch = op->request;
    COLUMBA_ASSERT(fetch->wanted < fetch->limit && key.size >= KEY_PREFIX_BYTES);
    uint8_t conversation[KEY_PREFIX_BYTES];
    memcpy(conversation, key.data, KEY_PREFIX_BYTES);
    const bool has_name = fetch->with_names && row_key_table(key) == TABLE_WIDE;
    conversation[KEY_PREFIX_BYTES - 1] = has_name ? TABLE_PARTITION : TABLE_CONVERSATION;
    const bool has_context =
        has_name || record_partition_kind(row_key_table(key)) == PARTITION_CONVERSATION;
    const struct fetch_key *context =
        key_intern(op, has_context ? slice_of(conversation, KEY_PREFIX_BYTES) : key);
    const bool has_message = fetch->with_messages && table_follows_message(row_key_table(key));
    const struct fetch_key *message =
        context != NULL && has_message ? message_intern(op, key) : context;
    struct fetch_key *added = message == NULL ? NULL : key_intern(op, key);
    if (added != NULL && added->is_context) {
        added->is_context = false;
        added->message = (uint32_t)(message - fetch->keys);
        added->conversation = context->conversation;
        fetch->first = fetch->wanted++ == 0 ? fetch->count - 1 : fetch->first;
    }
    return added;
}

struct fetch_key *row_fetch_find(const struct row_fetch *fetch, struct slice key)
{
    const uint32_t slot = *slot_of(fetch, key);
    return slot == 0 ? NULL : &fetch->keys[slot - 1];
}

bool row_fetch_has_visited(const struct row_fetch *fetch, struct slice key)
{
    const uint32_t slot = *slot_of(fetch, key);
    return slot != 0 && slot <= fetch->visited && !fetch->keys[slot - 1].is_context;
}

static struct slice clustering_of(struct slice key)
{
    return slice_of(key.data + KEY_PREFIX_BYTES, key.size - KEY_PREFIX_BYTES);
}

/* False: the visitor ended the fetch. */
static bool read_visit(struct core *core, struct op *op, const struct fetch_read *read)
{
    struct row_fetch *fetch = op->request;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, read->packed);
    bool has_row = packed_reader_next(&reader, &row);
    for (; fetch->visited < read->end && (has_row || !read->more); fetch->visited++) {
        const bool exists =
            has_row && slice_equal(row.clustering, clustering_of(fetch->keys[fetch->visited].key));
        if (!fetch->visit(core, op, exists ? row.row : slice_of(NULL, 0))) {
            return false;
        }
        has_row = exists ? packed_reader_next(&reader, &row) : has_row;
    }
    return true;
}

static void reads_done(struct core *core, struct op *op)
{
    const struct row_fetch *fetch = op->request;
    for (uint32_t i = 0; i < fetch->read_count; i++) {
        const struct fetch_read *read = &fetch->reads[i];
        /* The reads before it may have caused that, and they have finished now. */
        if (i > 0 && read->status.error == ERR_OVERLOADED) {
            break;
        }
        op->status = read->status;
        if (op->status.error != COLUMBA_OK || !read_visit(core, op, read)) {
            fetch->done(core, op);
            return;
        }
        if (fetch->visited < read->end) {
            break;
        }
    }
    row_fetch_run(core, op);
}

static void read_done(struct core *core, struct op *part)
{
    struct op *op = part_whole(core, part);
    if (op != NULL) {
        struct row_fetch *fetch = op->request;
        struct fetch_read *read = &fetch->reads[((const struct part *)part->request)->index];
        const bool is_read = part->status.error == COLUMBA_OK;
        read->status = part->status;
        read->more = is_read && part->read->more;
        if (!op_keep(op, part->status.text, &read->status.text) ||
            (is_read && !op_keep(op, part->read->packed, &read->packed))) {
            read->status = (struct message_status){.error = ERR_NO_MEMORY};
        } else if (read->more && read->packed.size == 0) {
            read->status.error = ERR_BAD_ANSWER;
        }
    }
    part_end(core, part);
}

/* One read covers ascending keys of one table. Returns the index after them. */
static uint32_t clusterings_gather(const struct row_fetch *fetch, uint32_t first,
                                   struct writer *writer)
{
    const struct fetch_key *keys = fetch->keys;
    uint32_t end = first;
    do {
        if (keys[end].key.size > KEY_PREFIX_BYTES) {
            writer_sized(writer, clustering_of(keys[end].key));
        }
        end++;
    } while (end < fetch->count && (size_t)(writer->end - writer->at) > KEY_MAX_BYTES &&
             memcmp(keys[end].key.data, keys[first].key.data, KEY_PREFIX_BYTES) == 0 &&
             slice_compare(keys[end - 1].key, keys[end].key) < 0);
    return end;
}

static uint32_t read_begin(struct core *core, struct op *op, uint32_t first)
{
    struct row_fetch *fetch = op->request;
    uint8_t buffer[READ_KEYS_MAX_BYTES];
    struct writer clusterings = writer_of(buffer, sizeof(buffer));
    const uint32_t end = clusterings_gather(fetch, first, &clusterings);
    struct row_key key;
    const bool is_key = row_key_decode(fetch->keys[first].key, &key);
    COLUMBA_ASSERT(is_key);
    fetch->reads[fetch->read_count] =
        (struct fetch_read){.end = end, .status.error = ERR_OVERLOADED};
    struct op *part = part_begin(core, op, &fetch->parts, fetch->read_count++, sizeof(struct part));
    if (part != NULL) {
        const struct partition partition =
            partition_of(&core->cluster, record_partition_kind(key.table), &key.partition);
        const struct message_read query = {.table = key.table,
                                           .keys = writer_done(&clusterings),
                                           .limit_rows = end - first,
                                           .limit_bytes = READ_BYTES_MAX,
                                           .flags =
                                               (partition.kind == PARTITION_USER ? READ_FOLD : 0) |
                                               (fetch->is_of_records ? READ_AS_SWEPT : 0)};
        read_start(core, part, &partition, &query, fetch->level, read_done);
    }
    return end;
}

void row_fetch_run(struct core *core, struct op *op)
{
    struct row_fetch *fetch = op->request;
    op->status = (struct message_status){.error = COLUMBA_OK};
    const bool is_late = fetch->due_ms != 0 && core->now_ms > fetch->due_ms;
    if (fetch->visited == fetch->count || (is_late && row_fetch_has_progress(fetch))) {
        fetch->done(core, op);
        return;
    }
    fetch->read_count = 0;
    parts_begin(&fetch->parts, reads_done);
    for (uint32_t next = fetch->visited;
         next < fetch->count && fetch->read_count < FETCH_READS_MAX;) {
        next = read_begin(core, op, next);
    }
    parts_wait(core, op, &fetch->parts);
}
