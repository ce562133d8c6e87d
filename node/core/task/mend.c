#include "node/core/task/mend.h"

#include "base/assert.h"
#include "node/core/coordinator/read.h"
#include "node/core/machine/parts.h"
#include "node/core/state.h"
#include "node/store/summary.h"

#define GROUP_ROWS_MAX SUMMARY_PARTS_MAX

struct mend {
    struct parts parts;
    struct mended mended;
    mend_done *done;
};

/* Rows of one partition and table. */
struct group {
    struct part part;
    struct row_key first;
    uint32_t rows;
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

static void group_read(struct core *core, struct op *op)
{
    const struct group *group = op->request;
    struct op *whole = part_whole(core, op);
    const struct coordinated_read *read = op->read;
    if (whole != NULL) {
        struct mended *mended = &((struct mend *)whole->request)->mended;
        bool is_read = op->status.error == COLUMBA_OK && !read->more;
        uint32_t repaired = read == NULL ? 0 : read->repaired_rows;
        mended->in_vain += repaired == 0 ? 1 : 0;
        mended->repaired += repaired;
        mended->failed += is_read ? 0 : 1;
        mended->bytes += read == NULL ? 0 : read->packed.size * read->partition.replicas->count;
    }
    COLUMBA_ASSERT(group->rows > 0 && core->repair.mending > 0);
    core->repair.mending--;
    part_end(core, op);
}

static void group_start(struct core *core, struct op *op, const struct partition *partition,
                        struct slice clusterings)
{
    const struct group *group = op->request;
    COLUMBA_ASSERT(group->rows > 0 && group->rows <= GROUP_ROWS_MAX);
    const struct message_read query = {
        .table = group->first.table,
        .keys = clusterings,
        .limit_rows = group->rows,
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
    struct op *op = part_begin(core, whole, &mend->parts, 0, sizeof(struct group));
    if (op == NULL) {
        mend->mended.failed++;
        return rows;
    }
    struct group *group = op->request;
    group->first = first;
    group->rows = rows;
    core->repair.mending++;
    group_start(core, op, &partition, writer_done(&clusterings));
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
