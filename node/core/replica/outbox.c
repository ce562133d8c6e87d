#include "node/core/replica/outbox.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "base/prefetch.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

struct outbox_chunk {
    struct outbox_chunk *older;
    struct outbox_entry entries[OUTBOX_CHUNK_ENTRIES];
    struct outbox_row rows[OUTBOX_CHUNK_ENTRIES];
};

static struct list *bucket_of(const struct outbox *outbox, const struct id *message)
{
    /* The random part of the id. */
    return &outbox->buckets[bytes_get_u32_be(message->bytes + 12) & (outbox->bucket_count - 1)];
}

int outbox_init(struct outbox *outbox, struct memory *memory, uint32_t capacity,
                uint64_t start_count)
{
    COLUMBA_ASSERT(capacity > 1 && capacity <= 1u << 30); /* a row takes half of it */
    *outbox = (struct outbox){
        .capacity = capacity, .bucket_count = 1, .sequence = start_count << SEQUENCE_COUNT_BITS};
    while (outbox->bucket_count < capacity / 4) {
        outbox->bucket_count *= 2;
    }
    list_init(&outbox->free_entries);
    list_init(&outbox->free_rows);
    for (unsigned i = 0; i < OUTBOX_QUEUES_ALL; i++) {
        list_init(&outbox->queues[i]);
    }
    outbox->buckets = memory_allocate(memory, outbox->bucket_count * sizeof(struct list));
    outbox->open_bytes =
        memory_allocate(memory, 1 + OUTBOX_ROW_ENTRIES_MAX * (size_t)OUTBOX_ENTRY_BYTES);
    if (outbox->buckets == NULL || outbox->open_bytes == NULL) {
        return -1;
    }
    for (uint32_t i = 0; i < outbox->bucket_count; i++) {
        list_init(&outbox->buckets[i]);
    }
    return 0;
}

static void entries_clear(struct outbox *outbox, struct memory *memory)
{
    for (uint32_t i = 0; outbox->count > 0 && i < outbox->bucket_count; i++) {
        list_for_each(node, &outbox->buckets[i])
        {
            memory_release(memory, container_of(node, struct outbox_entry, in_bucket)->left);
        }
    }
}

void outbox_clear(struct outbox *outbox, struct memory *memory)
{
    entries_clear(outbox, memory);
    while (outbox->chunks != NULL) {
        struct outbox_chunk *older = outbox->chunks->older;
        memory_release(memory, outbox->chunks);
        outbox->chunks = older;
    }
    memory_release(memory, outbox->buckets);
    memory_release(memory, outbox->open_bytes);
    outbox->buckets = NULL;
    outbox->open_bytes = NULL;
}

static bool chunk_add(struct outbox *outbox, struct memory *memory)
{
    struct outbox_chunk *chunk = memory_allocate(memory, sizeof(*chunk));
    if (chunk == NULL) {
        return false;
    }
    chunk->older = outbox->chunks;
    outbox->chunks = chunk;
    for (unsigned i = 0; i < OUTBOX_CHUNK_ENTRIES; i++) {
        list_append(&outbox->free_entries, &chunk->entries[i].in_bucket);
        list_append(&outbox->free_rows, &chunk->rows[i].link);
    }
    outbox->free_count += OUTBOX_CHUNK_ENTRIES;
    return true;
}

static bool outbox_chunks_grow(struct outbox *outbox, struct memory *memory, uint32_t entries)
{
    while (outbox->free_count < entries) {
        if (!chunk_add(outbox, memory)) {
            return false;
        }
    }
    return true;
}

/* Half of the table at most, so that a row can always be read back into a half empty one. */
static uint32_t row_entries_max(const struct outbox *outbox)
{
    uint32_t half = outbox->capacity / 2;
    return half < OUTBOX_ROW_ENTRIES_MAX ? half : OUTBOX_ROW_ENTRIES_MAX;
}

/* A row for each entry at most, so there are always rows where there are entries. */
bool outbox_has_room(struct outbox *outbox, struct memory *memory)
{
    if (outbox->open_row != NULL && outbox->open_row->entries >= row_entries_max(outbox)) {
        return false;
    }
    return outbox->count < outbox->capacity && outbox_chunks_grow(outbox, memory, 1);
}

void outbox_expect(const struct outbox *outbox, const struct id *message)
{
    prefetch(bucket_of(outbox, message));
}

/* A message, and that devices are to be woken for it, are two entries. */
static struct outbox_entry *entry_find(const struct outbox *outbox, const struct id *conversation,
                                       const struct id *message, bool is_push)
{
    struct list *bucket = bucket_of(outbox, message);
    list_for_each(node, bucket)
    {
        struct outbox_entry *entry = container_of(node, struct outbox_entry, in_bucket);
        if (id_equal(&entry->message, message) && id_equal(&entry->conversation, conversation) &&
            (entry->kind == HAPPENED_PUSH) == is_push) {
            return entry;
        }
    }
    return NULL;
}

static struct outbox_row *row_take(struct outbox *outbox, uint64_t sequence, uint64_t batch)
{
    COLUMBA_ASSERT(!list_is_empty(&outbox->free_rows));
    struct outbox_row *row = container_of(outbox->free_rows.next, struct outbox_row, link);
    list_remove(&row->link);
    row->sequence = sequence;
    row->batch = batch;
    row->live = 0;
    row->entries = 0;
    return row;
}

/* The rank of this node among the conversation's replicas spreads the take-overs in time. */
static uint64_t takeover_delay_ms(const struct core *core, const struct outbox_entry *entry,
                                  unsigned doublings)
{
    struct partition partition = partition_conversation(&core->cluster, &entry->conversation);
    int rank = partition_position(&core->cluster, &partition, core->config.self);
    uint64_t base =
        (uint64_t)core->config.takeover_delay_ms * (rank < 0 ? 1u : (unsigned)rank + 1u);
    uint64_t delay = base << doublings;
    return delay < OUTBOX_BACKOFF_MAX_MS ? delay : OUTBOX_BACKOFF_MAX_MS;
}

static unsigned queue_of(const struct outbox_entry *entry)
{
    uint32_t doublings = entry->tries;
    if (entry->kind == HAPPENED_PUSH) {
        if (entry->wait == OUTBOX_WAIT_NEXT) {
            return OUTBOX_QUEUE_CONFIRMING;
        }
        if (entry->tries == 0) {
            return OUTBOX_QUEUES;
        }
        if (entry->tries <= OUTBOX_STEADY_TRIES) {
            return entry->tries <= OUTBOX_QUICK_TRIES ? OUTBOX_QUEUE_QUICK : OUTBOX_QUEUE_STEADY;
        }
        doublings -= OUTBOX_STEADY_TRIES;
    }
    return doublings < OUTBOX_QUEUES ? doublings : OUTBOX_QUEUES - 1;
}

/* In order of due time: almost always at the end, since delays within a queue are alike. */
static void entry_enqueue(struct core *core, struct outbox_entry *entry)
{
    static const uint32_t fixed_ms[OUTBOX_QUEUES_ALL] = {
        [OUTBOX_QUEUE_CONFIRMING] = OUTBOX_CONFIRM_MS,
        [OUTBOX_QUEUE_QUICK] = OUTBOX_QUICK_MS,
        [OUTBOX_QUEUE_STEADY] = OUTBOX_STEADY_MS,
    };
    const unsigned queue = queue_of(entry);
    entry->due_ms = core->now_ms + (queue < OUTBOX_QUEUES ? takeover_delay_ms(core, entry, queue)
                                                          : fixed_ms[queue]);
    if (queue == OUTBOX_QUEUE_CONFIRMING) {
        entry->wait = OUTBOX_WAIT_USED;
    }
    /* Out first: it may be the last of the queue it goes into. */
    list_remove(&entry->in_queue);
    list_append(&core->outbox.queues[queue], &entry->in_queue);
}

static void entry_add(struct core *core, struct outbox_row *row, const struct outbox_entry *values)
{
    struct outbox *outbox = &core->outbox;
    struct outbox_entry *entry =
        container_of(outbox->free_entries.next, struct outbox_entry, in_bucket);
    COLUMBA_ASSERT(outbox->free_count > 0);
    list_remove(&entry->in_bucket);
    *entry = *values;
    entry->row = row;
    list_init(&entry->in_queue);
    list_append(bucket_of(outbox, &entry->message), &entry->in_bucket);
    row->live++;
    row->entries++;
    outbox->free_count--;
    outbox->count++;
    outbox->pushes += entry->kind == HAPPENED_PUSH ? 1 : 0;
    entry_enqueue(core, entry);
}

static struct writer row_writer_at(struct outbox *outbox)
{
    uint32_t entries = outbox->open_row->entries;
    size_t used = entries == 0 ? 0 : 1 + entries * (size_t)OUTBOX_ENTRY_BYTES;
    size_t size = 1 + OUTBOX_ROW_ENTRIES_MAX * (size_t)OUTBOX_ENTRY_BYTES;
    return writer_of(outbox->open_bytes + used, size - used);
}

static struct slice open_value(const struct outbox *outbox)
{
    const struct outbox_row *row = outbox->open_row;
    COLUMBA_ASSERT(row->live <= row->entries && row->entries <= OUTBOX_ROW_ENTRIES_MAX);
    return slice_of(outbox->open_bytes, 1 + row->entries * (size_t)OUTBOX_ENTRY_BYTES);
}

/* False: no memory, and the row stays open. */
static bool row_close(struct core *core, struct slice value)
{
    COLUMBA_ASSERT(core->outbox.open_row->live > 0);
    const struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, core->outbox.open_row->sequence);
    if (!batch_write(core, EFFECT_PUT, key_slice(&key), value)) {
        return false;
    }
    core->outbox.open_row = NULL;
    return true;
}

/* From a copy, because this step may begin the next row. Without memory, this batch takes no more
 * entries. */
static void full_row_close(struct core *core)
{
    const struct slice value = open_value(&core->outbox);
    uint8_t *copy = effects_allocate(&core->effects, value.size);
    if (copy != NULL) {
        memcpy(copy, value.data, value.size);
        (void)row_close(core, slice_of(copy, value.size));
    }
}

void outbox_add(struct core *core, const struct id *conversation, const struct id *message,
                const struct id *sender, uint8_t kind)
{
    struct outbox *outbox = &core->outbox;
    if (entry_find(outbox, conversation, message, kind == HAPPENED_PUSH) != NULL) {
        return;
    }
    COLUMBA_ASSERT(outbox->count < outbox->capacity);
    if (outbox->open_row == NULL) {
        outbox->open_row = row_take(outbox, ++outbox->sequence, core->batch.open);
    }
    COLUMBA_ASSERT(outbox->open_row->entries < OUTBOX_ROW_ENTRIES_MAX);
    struct writer writer = row_writer_at(outbox);
    if (outbox->open_row->entries == 0) {
        writer_u8(&writer, OUTBOX_ROW_FORMAT);
    }
    writer_u8(&writer, kind);
    writer_id(&writer, conversation);
    writer_id(&writer, message);
    writer_id(&writer, sender);
    COLUMBA_ASSERT(!writer.failed);
    struct outbox_entry entry = {
        .conversation = *conversation, .message = *message, .sender = *sender, .kind = kind};
    entry_add(core, outbox->open_row, &entry);
    if (outbox->open_row->entries == row_entries_max(outbox)) {
        full_row_close(core);
    }
}

static void row_remove(struct core *core, struct outbox_row *row)
{
    COLUMBA_ASSERT(row->live == 0 && row != core->outbox.open_row);
    struct key_bytes key = local_sequence_key(LOCAL_OUTBOX, row->sequence);
    /* Without memory the row stays and is found done again at the next start. */
    batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
    list_append(&core->outbox.free_rows, &row->link);
}

static void left_forget(struct core *core, struct outbox_entry *entry)
{
    memory_release(core->memory, entry->left);
    entry->left = NULL;
}

static void entry_remove(struct core *core, struct outbox_entry *entry)
{
    struct outbox *outbox = &core->outbox;
    left_forget(core, entry);
    struct outbox_row *row = entry->row;
    list_remove(&entry->in_queue);
    list_remove(&entry->in_bucket);
    list_prepend(&outbox->free_entries, &entry->in_bucket);
    COLUMBA_ASSERT(outbox->count > 0 && row->live > 0);
    outbox->free_count++;
    outbox->count--;
    outbox->pushes -= entry->kind == HAPPENED_PUSH ? 1 : 0;
    COLUMBA_ASSERT(outbox->pushes <= outbox->count);
    if (--row->live == 0 && row != outbox->open_row) {
        row_remove(core, row);
    }
}

void outbox_done(struct core *core, const struct id *conversation, const struct id *message)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, false);
    if (entry != NULL) {
        entry_remove(core, entry);
    }
}

bool outbox_may_have(const struct outbox *outbox, const struct id *conversation,
                     const struct id *message)
{
    return !recovery_is_whole(&outbox->recovery) ||
           entry_find(outbox, conversation, message, false) != NULL;
}

bool outbox_has_push(const struct outbox *outbox, const struct id *conversation,
                     const struct id *message)
{
    return entry_find(outbox, conversation, message, true) != NULL;
}

bool outbox_push_add(struct core *core, const struct id *conversation, const struct id *message,
                     const struct id *sender)
{
    struct outbox *outbox = &core->outbox;
    if (outbox->pushes >= outbox->capacity / OUTBOX_PUSHES_PART ||
        !outbox_has_room(outbox, core->memory)) {
        return false;
    }
    outbox_add(core, conversation, message, sender, HAPPENED_PUSH);
    return true;
}

void outbox_push_take(struct core *core, const struct id *conversation, const struct id *message)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, true);
    if (entry != NULL) {
        COLUMBA_ASSERT(!list_is_empty(&entry->in_queue));
        list_remove(&entry->in_queue);
    }
}

void outbox_push_again(struct core *core, const struct id *conversation, const struct id *message)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, true);
    if (entry != NULL) {
        COLUMBA_ASSERT(list_is_empty(&entry->in_queue)); /* it was taken */
        entry_enqueue(core, entry);
    }
}

void outbox_push_wait(struct core *core, const struct id *conversation, const struct id *message)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, true);
    if (entry != NULL) {
        entry->wait = OUTBOX_WAIT_NEXT;
    }
}

bool outbox_push_leave(struct core *core, const struct id *conversation, const struct id *message,
                       const struct id *users, uint32_t count)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, true);
    if (entry == NULL) {
        return true;
    }
    left_forget(core, entry);
    if (count == 0) {
        return true;
    }
    entry->left =
        memory_allocate(core->memory, sizeof(*entry->left) + count * sizeof(entry->left->ids[0]));
    if (entry->left == NULL) {
        return false;
    }
    entry->left->count = count;
    memcpy(entry->left->ids, users, count * sizeof(entry->left->ids[0]));
    return true;
}

void outbox_push_done(struct core *core, const struct id *conversation, const struct id *message,
                      bool is_done)
{
    struct outbox_entry *entry = entry_find(&core->outbox, conversation, message, true);
    if (entry == NULL) {
        return;
    }
    if (is_done && entry->left == NULL) {
        entry_remove(core, entry);
        return;
    }
    if (!is_done) {
        left_forget(core, entry); /* nobody can tell whom of this time's it did not wake */
        /* The service is behind, and each try repeats notifications. */
        entry->tries += entry->tries <= OUTBOX_STEADY_TRIES ? OUTBOX_STEADY_TRIES : 0;
    }
    entry_enqueue(core, entry);
}

void outbox_done_all(struct core *core, const struct message_outbox_done *done)
{
    /* Each is a bucket and an entry that have left the cache: all are fetched side by side. */
    for (uint32_t i = 0; i < done->entry_count; i++) {
        prefetch(bucket_of(&core->outbox, &done->entries[i].message)->next);
    }
    for (uint32_t i = 0; i < done->entry_count; i++) {
        outbox_done(core, &done->entries[i].conversation, &done->entries[i].message);
    }
}

void outbox_batch_close(struct core *core)
{
    struct outbox *outbox = &core->outbox;
    struct outbox_row *row = outbox->open_row;
    if (row == NULL) {
        return;
    }
    if (row->live == 0) {
        /* All done before it was even written. */
        outbox->open_row = NULL;
        list_append(&outbox->free_rows, &row->link);
        return;
    }
    bool put = row_close(core, open_value(outbox));
    COLUMBA_ASSERT(put);
}

/* False: no room; the row is left for a later try. */
static bool row_recover(struct core *core, uint64_t sequence, struct slice value)
{
    struct outbox *outbox = &core->outbox;
    struct reader reader = reader_of(value);
    if (reader_u8(&reader) != OUTBOX_ROW_FORMAT || reader_left(&reader) % OUTBOX_ENTRY_BYTES != 0 ||
        reader_left(&reader) == 0) {
        return true;
    }
    uint32_t entries = (uint32_t)(reader_left(&reader) / OUTBOX_ENTRY_BYTES);
    /* A row that a larger table wrote is taken whole, above the capacity: in the end it must go. */
    bool is_half_empty = outbox->count <= outbox->capacity / 2;
    if (!is_half_empty || !outbox_chunks_grow(outbox, core->memory, entries)) {
        return false;
    }
    struct outbox_row *row = row_take(outbox, sequence, 0);
    for (uint32_t i = 0; i < entries; i++) {
        struct outbox_entry entry = {.kind = reader_u8(&reader)};
        entry.conversation = reader_id(&reader);
        entry.message = reader_id(&reader);
        entry.sender = reader_id(&reader);
        bool is_push = entry.kind == HAPPENED_PUSH;
        if (cluster_has_keyspace(&core->cluster, &entry.conversation) &&
            entry_find(outbox, &entry.conversation, &entry.message, is_push) == NULL) {
            entry_add(core, row, &entry);
        }
    }
    if (row->live == 0) {
        row_remove(core, row);
    }
    return true;
}

void outbox_recover(struct core *core)
{
    static const struct recovery_kind kind = {.table = LOCAL_OUTBOX, .row = row_recover};
    recovery_try(core, &core->outbox.recovery, &kind);
}

/* A push is for a message that a quorum has. */
static bool awaits_commit(const struct core *core, const struct outbox_entry *entry)
{
    return entry->kind != HAPPENED_PUSH && entry->row->batch > core->batch.durable;
}

static struct outbox_entry *queue_due(struct core *core, struct list *queue)
{
    while (!list_is_empty(queue)) {
        struct outbox_entry *entry = container_of(queue->next, struct outbox_entry, in_queue);
        if (entry->due_ms > core->now_ms) {
            return NULL;
        }
        if (!awaits_commit(core, entry)) {
            return entry;
        }
        entry_enqueue(core, entry);
        COLUMBA_ASSERT(entry->due_ms > core->now_ms); /* else this does not end */
    }
    return NULL;
}

struct outbox_entry *outbox_try_next(struct core *core)
{
    struct outbox *outbox = &core->outbox;
    for (unsigned i = 0; i < OUTBOX_QUEUES_ALL && core->now_ms >= outbox->paused_until_ms; i++) {
        struct outbox_entry *entry = queue_due(core, &outbox->queues[i]);
        if (entry != NULL) {
            entry->tries++;
            entry_enqueue(core, entry);
            COLUMBA_ASSERT(entry->due_ms > core->now_ms); /* else nobody comes to an end */
            return entry;
        }
    }
    return NULL;
}

void outbox_hurry(struct core *core)
{
    uint64_t due_ms = core->now_ms + core->config.takeover_lost_ms;
    list_for_each(link, &core->outbox.queues[0])
    {
        struct outbox_entry *entry = container_of(link, struct outbox_entry, in_queue);
        entry->due_ms = entry->due_ms < due_ms ? entry->due_ms : due_ms;
    }
}

bool outbox_rest(struct core *core)
{
    if (core->now_ms < core->outbox.paused_until_ms) {
        return false;
    }
    core->outbox.paused_until_ms = core->now_ms + OUTBOX_PAUSE_MS;
    return true;
}

void outbox_pause(struct core *core, struct outbox_entry *entry)
{
    COLUMBA_ASSERT(entry->tries > 0);
    entry->tries--;
    outbox_rest(core);
}

void outbox_tick(struct core *core)
{
    if (core->outbox.count <= core->outbox.capacity / 2) {
        outbox_recover(core);
    }
}

static bool entry_is_former(const struct core *core, const struct outbox_entry *entry)
{
    const struct partition partition = partition_conversation(&core->cluster, &entry->conversation);
    return partition_former_position(&core->cluster, &partition) >= 0;
}

bool outbox_has_former(const struct core *core)
{
    for (unsigned i = 0; i < OUTBOX_QUEUES_ALL; i++) {
        list_for_each(link, &core->outbox.queues[i])
        {
            const struct outbox_entry *entry = container_of(link, struct outbox_entry, in_queue);
            if (entry->kind != HAPPENED_PUSH && entry_is_former(core, entry)) {
                return true;
            }
        }
    }
    return !recovery_is_whole(&core->outbox.recovery);
}

uint64_t outbox_next_due_ms(const struct outbox *outbox)
{
    uint64_t due_ms = UINT64_MAX;
    for (unsigned i = 0; i < OUTBOX_QUEUES_ALL; i++) {
        if (!list_is_empty(&outbox->queues[i])) {
            const struct outbox_entry *entry =
                container_of(outbox->queues[i].next, struct outbox_entry, in_queue);
            due_ms = entry->due_ms < due_ms ? entry->due_ms : due_ms;
        }
    }
    return due_ms > outbox->paused_until_ms ? due_ms : outbox->paused_until_ms;
}
