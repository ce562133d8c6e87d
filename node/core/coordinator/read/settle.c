#include "node/core/coordinator/read/settle.h"

#include "base/assert.h"
#include "node/store/row/message_end.h"

static bool is_cast(const struct vote *vote)
{
    return vote->has_content || vote->is_over;
}

/* What is left of a message tells which bodies it had. */
static bool same_body(const struct vote *a, const struct vote *b)
{
    if (a->is_over || b->is_over) {
        return (a->is_over || message_left_had(b->row, a->content.value)) &&
               (b->is_over || message_left_had(a->row, b->content.value));
    }
    return slice_equal(a->content.value, b->content.value);
}

static bool is_settled(const struct vote *vote)
{
    return vote->has_content && vote->content.timestamp == CONTENT_SETTLED;
}

static unsigned votes_like(const struct vote *votes, unsigned replicas, const struct vote *vote)
{
    unsigned count = 0;
    for (unsigned i = 0; i < replicas; i++) {
        count += is_cast(&votes[i]) && same_body(&votes[i], vote) ? 1 : 0;
    }
    return count;
}

/* A body that can be given to the others, then the lesser one. */
static bool is_lesser(const struct vote *a, const struct vote *b)
{
    if (a->is_over || b->is_over) {
        return !a->is_over;
    }
    return slice_compare(a->content.value, b->content.value) < 0;
}

/* What is settled, then what came first, as far as stamps tell. */
static bool precedes(const struct vote *a, const struct vote *b)
{
    bool has_stamps = !a->is_over && !b->is_over;
    if (has_stamps && a->content.timestamp != b->content.timestamp) {
        return a->content.timestamp < b->content.timestamp;
    }
    return is_lesser(a, b);
}

/* What is over for one replica and not for another is settled too: by whose clock it was over is
 * not known, and what a replica that has forgotten it remembers may be another body. */
static bool are_alike(const struct vote *votes, unsigned replicas, const struct vote *leader)
{
    bool are = true;
    for (unsigned i = 0; i < replicas && are; i++) {
        are = !is_cast(&votes[i]) ||
              (votes[i].is_over == leader->is_over && same_body(&votes[i], leader));
    }
    return are;
}

/* NULL: nobody has voted. */
static const struct vote *first_find(const struct vote *votes, unsigned replicas,
                                     bool (*is_before)(const struct vote *a, const struct vote *b))
{
    const struct vote *first = NULL;
    for (unsigned i = 0; i < replicas; i++) {
        if (is_cast(&votes[i]) && (first == NULL || is_before(&votes[i], first))) {
            first = &votes[i];
        }
    }
    return first;
}

/* A body that only those have who do not vote leads if it was settled before, or is the only one:
 * what is left of a body cannot be given to anybody. */
static const struct vote *leader_find(const struct votes *all)
{
    const struct vote *leader = first_find(all->votes, all->count, precedes);
    const struct vote *voted = all->voters < all->count && leader != NULL && !is_settled(leader)
                                   ? first_find(all->votes, all->voters, precedes)
                                   : NULL;
    return voted == NULL || voted->is_over ? leader : voted;
}

enum settle_verdict settle_votes(const struct votes *all, unsigned *out_leader)
{
    const struct vote *votes = all->votes;
    const unsigned replicas = all->voters, quorum = all->quorum;
    COLUMBA_ASSERT(replicas > 0 && replicas <= all->count && all->count <= REPLICAS_MAX);
    COLUMBA_ASSERT(quorum > replicas / 2); /* above `replicas` where nodes are still missing */
    const struct vote *leader = leader_find(all);
    unsigned open = 0; /* replicas whose vote is not cast, or not known */
    for (unsigned i = 0; i < replicas; i++) {
        open += is_cast(&votes[i]) ? 0 : 1;
    }
    if (leader == NULL || are_alike(votes, all->count, leader)) {
        return SETTLE_ALIKE;
    }
    unsigned most = 0;
    for (unsigned i = 0; i < replicas; i++) {
        unsigned count = is_cast(&votes[i]) ? votes_like(votes, replicas, &votes[i]) : 0;
        if (count >= quorum && (most < quorum || precedes(&votes[i], leader))) {
            leader = &votes[i];
        }
        most = count > most ? count : most;
    }
    bool is_decided = most >= quorum || is_settled(leader);
    if (!is_decided && open == 0) {
        /* Whoever reads, and whenever, has to find the same one. Stamps do not tell it: a body that
         * is sent again may get a lower one between two reads. */
        leader = first_find(votes, replicas, is_lesser);
        COLUMBA_ASSERT(leader != NULL); /* all have voted */
        is_decided = true;
    }
    *out_leader = (unsigned)(leader - votes);
    return is_decided ? SETTLE_SETTLED : SETTLE_UNDECIDED;
}

struct slice settle_row(const struct vote *vote, bool stays, struct arena *arena)
{
    COLUMBA_ASSERT(vote->row.size > 0 && (!stays || vote->has_content));
    struct row_reader reader;
    struct row_writer writer;
    struct cell cell;
    uint8_t *buffer = arena_allocate(arena, vote->row.size);
    if (buffer == NULL || !row_reader_init(&reader, vote->row)) {
        return slice_of(NULL, 0);
    }
    row_writer_init(&writer, buffer, vote->row.size);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column != COLUMN_MESSAGE_CONTENT) {
            row_writer_cell(&writer, &cell);
        } else if (stays) {
            cell.timestamp = CONTENT_SETTLED;
            row_writer_cell(&writer, &cell);
        }
    }
    return row_writer_done(&writer);
}

struct slice settle_row_over(const struct vote *vote, struct arena *arena)
{
    COLUMBA_ASSERT(vote->row.size > 0);
    uint8_t left[LEFT_BYTES];
    uint8_t buffer[LEFT_BYTES];
    struct kept room;
    struct row_writer writer;
    struct slice versions[2] = {message_bodies(vote->row, left)};
    struct slice row, merged;
    row_writer_init(&writer, buffer, sizeof(buffer));
    if (vote->has_content) {
        const struct cell kept = kept_cell(vote->content.value, KEPT_LOST, &room);
        row_writer_cell(&writer, &kept);
    }
    versions[1] = row_writer_done(&writer);
    bool is_made = row_merge(TABLE_MESSAGE, versions, 2, arena, &merged) == COLUMBA_OK &&
                   arena_copy(arena, merged, &row) == 0;
    return is_made ? row : slice_of(NULL, 0);
}
