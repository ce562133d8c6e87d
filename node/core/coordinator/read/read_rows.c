#include "node/core/coordinator/read/read_rows.h"

#include "base/assert.h"
#include "base/cluster_format.h"
#include "node/core/coordinator/read/read_covers.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"

void read_rows_start(struct core *core, struct op *op, const struct partition *partition,
                     struct message_read query, enum consistency level, op_next *done)
{
    COLUMBA_ASSERT(query.table == TABLE_WIDE);
    if (core->format >= COVERS_SINCE && query.keys.size == 0 &&
        !range_is_of_one_key(query.begin, query.end)) {
        const bool is_at_one = level == CONSISTENCY_ONE || level == CONSISTENCY_LOCAL_ONE;
        query.flags |= READ_SCANS_ROWS | (is_at_one ? READ_AT_ONE : 0);
        query.unix_ms = clock_message_ms(core);
    }
    read_start(core, op, partition, &query, level, done);
}

static bool is_backwards(const struct coordinated_read *read)
{
    return (read->query.flags & READ_BACKWARDS) != 0;
}

/* The first key that the page could have had. The run begins there, to meet the one before it. */
static struct clustering page_start(const struct coordinated_read *read)
{
    const struct message_read *query = &read->query;
    if (!is_backwards(read)) {
        return dead_rows_first(query->begin);
    }
    const struct clustering end =
        query->end.size == 0 ? (struct clustering){} : dead_rows_first(query->end);
    return clustering_next(RUN_OF_ROWS, end, false);
}

static void run_tell(struct core *core, const struct coordinated_read *read, struct slice far)
{
    struct clustering *ends = effects_allocate(&core->effects, 2 * sizeof(*ends));
    if (ends == nullptr) {
        return;
    }
    ends[is_backwards(read)] = page_start(read);
    ends[!is_backwards(read)] = clustering_copy(far);
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        struct message *message = read->answers[i].present && read->answers[i].mark != 0
                                      ? effects_message(&core->effects, MESSAGE_DEAD_RUN)
                                      : nullptr;
        if (message != nullptr) {
            message->dead_run =
                (struct message_dead_run){.partition = read->partition.id,
                                          .first = clustering_slice(&ends[0]),
                                          .last = clustering_slice(&ends[1]),
                                          .unix_ms = read->query.unix_ms,
                                          .mark = read->answers[i].mark,
                                          .is_at_one = (read->query.flags & READ_AT_ONE) != 0};
            mail_ask(core, partition_node(&core->cluster, &read->partition, i), 0, message);
        }
    }
}

void read_rows_tell_dead(struct core *core, const struct coordinated_read *read, uint32_t least)
{
    COLUMBA_ASSERT(read->state == READ_DONE && least > 0);
    struct packed_reader reader;
    struct packed_row row;
    struct slice far = {};
    uint32_t count = 0;
    packed_reader_init(&reader, read->packed);
    while ((read->query.flags & READ_SCANS_ROWS) != 0 && packed_reader_next(&reader, &row) &&
           !row_has_live_column(row.row, read->query.unix_ms)) {
        far = row.clustering;
        count++;
    }
    if (count >= least) {
        run_tell(core, read, far);
    }
}

/* A replica's run is that of its own page's last row, which a merged page need not end with. */
struct slice read_rows_next(const struct coordinated_read *read)
{
    COLUMBA_ASSERT(read->state == READ_DONE && read->more);
    const int sign = is_backwards(read) ? -1 : 1;
    const struct slice last = packed_last_key(read->packed);
    struct slice nearest = {};
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct slice until = read->answers[i].dead_until;
        if (!read->answers[i].present) {
            continue;
        }
        if (read->was_merged || until.size == 0 || sign * slice_compare(until, last) <= 0) {
            return last;
        }
        nearest = nearest.size == 0 || sign * slice_compare(until, nearest) < 0 ? until : nearest;
    }
    COLUMBA_ASSERT(nearest.size > 0);
    return nearest;
}

bool read_rows_are_earlier(const struct coordinated_read *read, uint64_t stamp)
{
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        if (answer->present && (answer->latest == 0 || answer->latest > stamp)) {
            return false;
        }
    }
    return true;
}
