#include "node/core/task/repair/mend.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/parts.h"
#include "node/core/state.h"
#include "node/store/scan/summary.h"

#define GROUP_ROWS_MAX SUMMARY_PARTS_MAX

struct mend {
    struct parts parts;
    struct mended mended;
    mend_done *done;
};

static bool is_of_same_table(const struct row_key *a, const struct row_key *b)
{
    return a->token == b->token && id_equal(&a->partition, &b->partition) && a->table == b->table;
}

/* How many of the keys one read can ask for; 0: the first one is no key. */
static uint32_t group_gather(const struct key_bytes *keys, uint32_t count,
                             struct row_key *out_first, struct writer *clusterings)
{
    uint32_t rows = 0;
    struct row_key key;
    while (rows < count && rows < GROUP_ROWS_MAX) {
        if (!row_key_decode(key_slice(&keys[rows]), &key) ||
            (rows > 0 && !is_of_same_table(&key, out_first)) ||
            (size_t)(clusterings->end - clusterings->at) < key.clustering_size + 2u) {
            break;
        }
        if (rows++ == 0) {
            *out_first = key;
        }
        if (key.clustering_size > 0) {
            writer_sized(clusterings, slice_of(key.clustering, key.clustering_size));
        }
    }
    COLUMBA_ASSERT(!clusterings->failed);
    return rows;
}

static void group_start(struct core *core, struct op *whole, const struct partition *partition,
                        uint32_t table, struct slice clusterings, uint32_t rows);

/* The rows behind a page that was full. False: it says that there are more, and there cannot be. */
static bool group_go_on(struct core *core, struct op *whole, const struct coordinated_read *read)
{
    struct packed_reader page;
    struct packed_row row;
    struct slice last = {0};
    struct reader keys = reader_of(read->query.keys);
    packed_reader_init(&page, read->packed);
    while (packed_reader_next(&page, &row)) {
        last = row.clustering;
    }
    for (uint32_t left = read->query.limit_rows - 1; left > 0; left--) {
        if (slice_equal(reader_sized(&keys), last)) {
            group_start(core, whole, &read->partition, read->query.table,
                        reader_bytes(&keys, reader_left(&keys)), left);
            return true;
        }
    }
    return false;
}

/* Each replica materialises a user's events at its own time, so with many users thousands of
 * inboxes differ until a read folds them. Unlike invented keys, rows that exist are finite. */
static bool may_have_folded(const struct coordinated_read *read)
{
    COLUMBA_ASSERT(read->state == READ_DONE);
    const uint32_t table = read->query.table;
    const bool is_made_by_folds = table == TABLE_INBOX || table == TABLE_NEWEST ||
                                  table == TABLE_FOLLOWED || table == TABLE_RECENT;
    return is_made_by_folds && read->row_count > 0;
}

static void group_read(struct core *core, struct op *op)
{
    struct op *whole = part_whole(core, op);
    const struct coordinated_read *read = op->read;
    if (whole != NULL) {
        struct mended *mended = &((struct mend *)whole->request)->mended;
        bool is_read =
            op->status.error == COLUMBA_OK && (!read->more || group_go_on(core, whole, read));
        uint32_t repaired = read == NULL ? 0 : read->repaired_rows;
        const bool was_needed = repaired > 0 || (is_read && may_have_folded(read));
        mended->in_vain += was_needed ? 0 : 1;
        mended->repaired += repaired;
        mended->failed += is_read ? 0 : 1;
        mended->leaves_behind |= is_read && read->leaves_behind;
        mended->bytes += read == NULL ? 0 : read->packed.size * read->partition.replicas->count;
    }
    COLUMBA_ASSERT(core->repair.mending > 0);
    core->repair.mending--;
    part_end(core, op);
}

/* Rows of one partition and table. */
static void group_start(struct core *core, struct op *whole, const struct partition *partition,
                        uint32_t table, struct slice clusterings, uint32_t rows)
{
    struct mend *mend = whole->request;
    COLUMBA_ASSERT(rows > 0 && rows <= GROUP_ROWS_MAX);
    struct op *op = part_begin(core, whole, &mend->parts, 0, sizeof(struct part));
    if (op == NULL) {
        mend->mended.failed++;
        return;
    }
    core->repair.mending++;
    const struct message_read query = {
        .table = table,
        .keys = clusterings,
        .limit_rows = rows,
        .limit_bytes = PAGE_MAX_BYTES,
        .flags = READ_FROM_ALL | (partition->kind == PARTITION_USER ? READ_FOLD : 0),
    };
    read_start(core, op, partition, &query, CONSISTENCY_ONE, group_read);
}

/* So many of the keys are seen to. */
static uint32_t group_begin(struct core *core, struct op *whole, const struct key_bytes *keys,
                            uint32_t count)
{
    struct mend *mend = whole->request;
    COLUMBA_ASSERT(count > 0);
    uint8_t buffer[READ_KEYS_MAX_BYTES];
    struct writer clusterings = writer_of(buffer, sizeof(buffer));
    struct row_key first;
    struct partition partition;
    uint32_t rows = group_gather(keys, count, &first, &clusterings);
    if (rows == 0 || !partition_of_key(&core->cluster, &first, &partition)) {
        mend->mended.refused++;
        return 1;
    }
    if (!cluster_has_keyspace(&core->cluster, &first.partition)) {
        return rows; /* one of the two has still to remove them (task/clean.h) */
    }
    group_start(core, whole, &partition, first.table, writer_done(&clusterings), rows);
    return rows;
}

static void all_ended(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->repair.mending > 0);
    const struct mend *mend = op->request;
    const struct mended mended = mend->mended;
    mend_done *done = mend->done;
    core->repair.mending--;
    op_end(core, op);
    done(core, &mended);
}

bool mend_begin(struct core *core, const struct key_bytes *keys, uint32_t count, op_ref asker,
                mend_done *done)
{
    COLUMBA_ASSERT(count > 0); /* whoever has found none has nothing to mend */
    struct op *op = op_begin_coordinated(core);
    struct mend *mend = op == NULL ? NULL : op_allocate(op, sizeof(*mend));
    if (mend == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    op->request = mend;
    mend->done = done;
    mend->mended.asker = asker;
    core->repair.mending++;
    parts_begin(&mend->parts, all_ended);
    for (uint32_t i = 0; i < count;) {
        i += group_begin(core, op, &keys[i], count - i);
    }
    parts_wait(core, op, &mend->parts);
    return true;
}
