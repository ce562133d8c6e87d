#include "node/core/coordinator/messages/epoch_screen.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/sharing.h"

/* Honest devices offer a few commits for one epoch. More were put there to cover a later one. */
constexpr uint32_t OFFER_PAGES_MAX = 8;

struct epoch_screen {
    void *request; /* the operation's own, which this replaces meanwhile */
    op_next *shown;
    op_next *hidden;
    uint64_t epoch;
    uint64_t left; /* the version at which the reader left */
    uint32_t pages;
    size_t from_bytes;
    uint8_t from[KEY_CLUSTERING_MAX_BYTES + 1];
};

static void screen_end(struct core *core, struct op *op, bool is_shown)
{
    const struct epoch_screen *screen = op->request;
    op->request = screen->request;
    (is_shown ? screen->shown : screen->hidden)(core, op);
}

static bool offer_is_later(struct slice row, uint64_t left)
{
    struct row_reader cells;
    struct cell cell;
    const bool is_row = row_reader_init(&cells, row);
    while (is_row && row_reader_next(&cells, &cell)) {
        if (cell.column == COLUMN_WIDE_LAST && slice_equal(cell.subkey, slice_of_text("by"))) {
            return cell.timestamp >= left;
        }
    }
    return false;
}

static void offers_ask(struct core *core, struct op *op);

static void offers_read(struct core *core, struct op *op)
{
    struct epoch_screen *screen = op->request;
    struct packed_reader rows;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    packed_reader_init(&rows, op->read->packed);
    while (packed_reader_next(&rows, &row)) {
        if (offer_is_later(row.row, screen->left)) {
            screen_end(core, op, false);
            return;
        }
        COLUMBA_ASSERT(row.clustering.size < sizeof screen->from);
        memcpy(screen->from, row.clustering.data, row.clustering.size);
        screen->from[row.clustering.size] = 0;
        screen->from_bytes = row.clustering.size + 1;
    }
    if (op->read->more && screen->pages < OFFER_PAGES_MAX) {
        offers_ask(core, op);
    } else {
        screen_end(core, op, !op->read->more);
    }
}

static void offers_ask(struct core *core, struct op *op)
{
    struct epoch_screen *screen = op->request;
    COLUMBA_ASSERT(screen->epoch != SHARING_EPOCH_ANY);
    uint8_t end[sizeof(uint64_t)];
    bytes_put_u64_be(end, screen->epoch + 1);
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = slice_of(screen->from, screen->from_bytes),
                                       .end = slice_of(end, sizeof end),
                                       .limit_rows = PAGE_MAX_ROWS,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    const struct id commits = sharing_commits_id(&op->admission->conversation);
    const struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &commits);
    screen->pages++;
    read_start(core, op, &partition, &query, level_reads(core, &commits), offers_read);
}

static void times_loaded(struct core *core, struct op *op)
{
    struct epoch_screen *screen = op->request;
    struct reader_times times;
    uint64_t joined = 0;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!reader_times_take(op, &op->admission->conversation, &times)) {
        op_refuse(core, op, ERR_NO_MEMORY, nullptr);
    } else if (times.is_in || screen->epoch == SHARING_EPOCH_ANY ||
               !reading_span(times.windows, &joined, &screen->left)) {
        screen_end(core, op, times.is_in);
    } else {
        bytes_put_u64_be(screen->from, screen->epoch);
        screen->from_bytes = sizeof(uint64_t);
        offers_ask(core, op);
    }
}

void epoch_screen_begin(struct core *core, struct op *op, uint64_t epoch, op_next *shown,
                        op_next *hidden)
{
    const struct admission *admission = op->admission;
    if (admission == nullptr || admission->is_pair) { /* nobody leaves a direct conversation */
        shown(core, op);
        return;
    }
    struct epoch_screen *screen = op_allocate(op, sizeof *screen);
    if (screen == nullptr) {
        op_refuse(core, op, ERR_NO_MEMORY, nullptr);
        return;
    }
    *screen = (struct epoch_screen){
        .request = op->request, .shown = shown, .hidden = hidden, .epoch = epoch};
    op->request = screen;
    reader_times_load(core, op, &admission->conversation, &admission->user, times_loaded);
}
