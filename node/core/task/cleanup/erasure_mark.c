#include "node/core/task/cleanup/erasure_mark.h"

#include "base/assert.h"
#include "base/sort.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/records/record_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/record_type.h"
#include "node/core/machine/suspension.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"

/* A packed mark with its key. */
#define MARK_BYTES ((size_t)64)
#define MARKS_PER_READ (READ_KEYS_MAX_BYTES / (1 + ID_BYTES))
_Static_assert(MARKS_PER_READ <= PAGE_MAX_ROWS, "one page holds all marks of a read");

/* On disk. The partition gives the keyspace, so its bytes hold the scope. */
static struct id clustering_of(struct id subject, uint8_t scope)
{
    COLUMBA_ASSERT(scope >= ERASE_CONVERSATION && scope <= ERASE_USER_AND_MESSAGES);
    id_keyspace_set(&subject, scope);
    return subject;
}

static struct row_key key_of(struct id subject, uint8_t scope)
{
    struct row_key key = {.partition = erasure_marks_partition(id_keyspace(&subject)),
                          .table = TABLE_DEVICE,
                          .clustering_size = ID_BYTES};
    const struct id clustering = clustering_of(subject, scope);
    key.token = token_of_partition(PARTITION_USER, &key.partition);
    memcpy(key.clustering, clustering.bytes, ID_BYTES);
    return key;
}

static struct row_key name_key_of(const struct id *user, enum table table, const struct id *row)
{
    struct row_key key = {.token = token_of_partition(PARTITION_USER, user),
                          .partition = *user,
                          .table = (uint8_t)table,
                          .clustering_size = ID_BYTES};
    memcpy(key.clustering, row->bytes, ID_BYTES);
    return key;
}

bool erasure_mark_is_of_name(const struct row_key *key, struct slice row)
{
    struct cell kind;
    if (key->table == TABLE_CONVERSATION) {
        return !row_find(row, COLUMN_CONVERSATION_KIND, &kind);
    }
    if (key->table == TABLE_POSITION) {
        return memcmp(key->clustering, erased_user_device.bytes, ID_BYTES) == 0;
    }
    return key->table == TABLE_CONTACT &&
           memcmp(key->clustering, key->partition.bytes, ID_BYTES) == 0;
}

static struct small_row tombstone_at(struct row_key key)
{
    struct small_row mark = {.key = row_key_encode(&key), .size = (uint8_t)row_erased().size};
    memcpy(mark.bytes, row_erased().data, mark.size);
    return mark;
}

size_t erasure_marks(const struct erasure *erasure, struct small_row out_marks[ERASURE_MARKS_MAX])
{
    const struct id *subject = &erasure->subject;
    size_t count = 0;
    if (erasure->scope == ERASE_USER_AND_MESSAGES) {
        out_marks[count++] = tombstone_at(key_of(*subject, ERASE_USER));
    }
    out_marks[count++] = tombstone_at(key_of(*subject, erasure->scope));
    if (erasure->scope == ERASE_CONVERSATION) {
        return count;
    }
    const struct small_row device =
        tombstone_at(name_key_of(subject, TABLE_POSITION, &erased_user_device));
    out_marks[count++] = device;
    out_marks[count++] = tombstone_at(name_key_of(subject, TABLE_CONTACT, subject));
    COLUMBA_ASSERT(count < ERASURE_MARKS_MAX);
    const bool has_copy =
        bar_companion_make(key_slice(&device.key), row_erased(), &out_marks[count]);
    COLUMBA_ASSERT(has_copy);
    return count + 1;
}

struct marking {
    struct small_row marks[ERASURE_MARKS_MAX];
    size_t count;
    size_t written;
    struct erasure erasure;
    bool checks_name;
    void *request; /* the caller's op->request */
    op_next *next;
};

static void marks_continue(struct core *core, struct op *op);

/* A conversation that exists is barred when the erasure reaches its row. */
static void name_received(struct core *core, struct op *op)
{
    struct marking *marking = op->request;
    if (op->status.error == COLUMBA_OK && op->read->row_count == 0) {
        const struct id *subject = &marking->erasure.subject;
        const struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, subject),
                                    .partition = *subject,
                                    .table = TABLE_CONVERSATION};
        const struct slice none = {};
        struct small_row *mark = &marking->marks[marking->count++];
        COLUMBA_ASSERT(erasure_mutation_bytes(none) <= sizeof(mark->bytes));
        mark->key = row_key_encode(&key);
        mark->size = (uint8_t)erasure_mutation(&(struct erasures){&marking->erasure, 1}, &key, none,
                                               clock_stamp_fastest(core), mark->bytes)
                         .size;
        COLUMBA_ASSERT(mark->size > 0);
    }
    marks_continue(core, op);
}

/* One write for each partition. */
static void marks_continue(struct core *core, struct op *op)
{
    struct marking *marking = op->request;
    if (marking->checks_name) {
        marking->checks_name = false;
        const struct partition own =
            partition_conversation(&core->cluster, &marking->erasure.subject);
        const struct message_read query = {
            .table = TABLE_CONVERSATION, .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
        read_start(core, op, &own, &query, CONSISTENCY_QUORUM, name_received);
        return;
    }
    const bool has_more = op->status.error == COLUMBA_OK && marking->written < marking->count;
    uint8_t *buffer = has_more ? op_allocate(op, ERASURE_MARKS_MAX * MARK_BYTES) : nullptr;
    if (buffer == nullptr) {
        op->status.error = has_more ? ERR_NO_MEMORY : op->status.error;
        op->request = marking->request;
        marking->next(core, op);
        return;
    }
    const struct id id = row_key_partition(key_slice(&marking->marks[marking->written].key));
    struct row_key key = {};
    struct writer packed = writer_of(buffer, ERASURE_MARKS_MAX * MARK_BYTES);
    for (; marking->written < marking->count; marking->written++) {
        const struct small_row *mark = &marking->marks[marking->written];
        const struct id own = row_key_partition(key_slice(&mark->key));
        if (!id_equal(&own, &id) || !row_key_decode(key_slice(&mark->key), &key)) {
            break;
        }
        const struct packed_row row = {key.table, slice_of(key.clustering, key.clustering_size),
                                       small_row_slice(mark)};
        packed_row_write(&packed, &row);
    }
    COLUMBA_ASSERT(!packed.failed && writer_done(&packed).size > 0);
    const struct message_write write = {.packed = writer_done(&packed), .is_repair = true};
    const struct partition partition =
        partition_of(&core->cluster, record_partition_kind(key.table), &id);
    write_start(core, op, &partition, &write, CONSISTENCY_QUORUM, marks_continue);
}

void erasure_marks_write(struct core *core, struct op *op, const struct erasure *erasure,
                         op_next *next)
{
    struct marking *marking = op_allocate(op, sizeof(*marking));
    if (marking == nullptr) {
        op->status.error = ERR_NO_MEMORY;
        next(core, op);
        return;
    }
    *marking = (struct marking){.erasure = *erasure,
                                .checks_name = erasure->scope == ERASE_CONVERSATION,
                                .request = op->request,
                                .next = next};
    marking->count = erasure_marks(erasure, marking->marks);
    op->request = marking;
    op->status.error = COLUMBA_OK;
    marks_continue(core, op);
}

bool erasure_lookup_init(struct op *op, struct erasure_lookup *lookup, uint16_t keyspace,
                         size_t capacity)
{
    struct erasure *candidates = op_allocate(op, capacity * sizeof(*candidates));
    *lookup = (struct erasure_lookup){.found.all = candidates,
                                      .candidates = candidates,
                                      .capacity = capacity,
                                      .keyspace = keyspace};
    return candidates != NULL;
}

void erasure_lookup_add(struct erasure_lookup *lookup, struct id subject, enum erasure_scope scope)
{
    COLUMBA_ASSERT(lookup->count < lookup->capacity && lookup->requested == 0);
    id_keyspace_set(&subject, lookup->keyspace);
    lookup->candidates[lookup->count] = (struct erasure){subject, (uint8_t)scope};
    lookup->count++;
}

static int mark_compare(const void *a, const void *b)
{
    const struct erasure *left = a;
    const struct erasure *right = b;
    const struct id left_key = clustering_of(left->subject, left->scope);
    const struct id right_key = clustering_of(right->subject, right->scope);
    return id_compare(&left_key, &right_key);
}

/* A read names its keys in ascending order, each once. */
static void candidates_sort(struct erasure_lookup *lookup)
{
    struct erasure *all = lookup->candidates;
    size_t kept = 0;
    sort_heap(all, lookup->count, sizeof(*all), mark_compare);
    for (size_t i = 0; i < lookup->count; i++) {
        if (kept == 0 || erasure_compare(&all[kept - 1], &all[i]) != 0) {
            all[kept] = all[i];
            kept++;
        }
    }
    lookup->count = kept;
}

static void marks_request(struct core *core, struct op *op, struct erasure_lookup *lookup,
                          op_next *next)
{
    uint8_t buffer[READ_KEYS_MAX_BYTES];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    const size_t left = lookup->count - lookup->checked;
    lookup->requested = lookup->checked + (left < MARKS_PER_READ ? left : MARKS_PER_READ);
    for (size_t i = lookup->checked; i < lookup->requested; i++) {
        const struct id key =
            clustering_of(lookup->candidates[i].subject, lookup->candidates[i].scope);
        writer_sized(&keys, slice_of(key.bytes, ID_BYTES));
    }
    COLUMBA_ASSERT(left > 0 && !keys.failed);
    const struct id id = erasure_marks_partition(lookup->keyspace);
    const struct partition partition = partition_user(&core->cluster, &id);
    const struct message_read query = {.table = TABLE_DEVICE,
                                       .keys = writer_done(&keys),
                                       .limit_rows = PAGE_MAX_ROWS,
                                       .limit_bytes = PAGE_MAX_BYTES};
    read_start(core, op, &partition, &query, level_for_loading(core, op, &id), next);
}

/* Moves the candidates that have a mark to the front. */
static void marks_collect(const struct op *op, struct erasure_lookup *lookup)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    bool has_row = packed_reader_next(&reader, &row);
    for (; lookup->checked < lookup->requested && (has_row || !op->read->more); lookup->checked++) {
        const struct erasure candidate = lookup->candidates[lookup->checked];
        const struct id key = clustering_of(candidate.subject, candidate.scope);
        if (has_row && slice_equal(row.clustering, slice_of(key.bytes, ID_BYTES))) {
            lookup->candidates[lookup->found.count] = candidate;
            lookup->found.count += row_is_erased(row.row);
            has_row = packed_reader_next(&reader, &row);
        }
    }
    COLUMBA_ASSERT(lookup->found.count <= lookup->checked);
}

bool erasure_lookup_run(struct core *core, struct op *op, struct erasure_lookup *lookup,
                        op_next *again)
{
    if (lookup->requested == 0) {
        candidates_sort(lookup);
    } else if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return false;
    } else if (op->read->more && op->read->packed.size == 0) {
        op_refuse(core, op, ERR_BAD_ANSWER, NULL);
        return false;
    } else {
        marks_collect(op, lookup);
    }
    if (lookup->checked < lookup->count) {
        marks_request(core, op, lookup, again);
        return false;
    }
    sort_heap(lookup->candidates, lookup->found.count, sizeof(struct erasure), erasure_compare);
    op->status = (struct message_status){.error = COLUMBA_OK};
    return true;
}

bool erasure_lookup_has(const struct erasure_lookup *lookup, struct id subject)
{
    COLUMBA_ASSERT(lookup->checked == lookup->count);
    id_keyspace_set(&subject, lookup->keyspace);
    return erasure_scope_of(&lookup->found, &subject) != 0;
}
