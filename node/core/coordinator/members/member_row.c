#include "node/core/coordinator/members/member_row.h"

#include "base/hlc.h"
#include "base/limits.h"
#include "base/bytes.h"
#include "node/core/coordinator/members/reading.h"
#include "node/store/row/erased.h"
#include "proto/act.h"

static uint64_t cell_u64(const struct cell *cell)
{
    return cell->value.size == 8 ? bytes_get_u64_be(cell->value.data) : 0;
}

static void cell_take(struct member_row *member, const struct cell *cell)
{
    switch (cell->column) {
    case COLUMN_MEMBER_NAME:
        member->name = cell->value;
        member->first_act = cell->timestamp;
        break;
    case COLUMN_MEMBER_ROLE:
        member->role = cell->value.size == 1 ? cell->value.data[0] : MEMBER_PLAIN;
        break;
    case COLUMN_MEMBER_JOINED_AT:
        member->joined_at_ms = cell_u64(cell);
        member->act = cell->timestamp;
        break;
    case COLUMN_MEMBER_LEFT_AT:
        member->left_at_ms = cell_u64(cell);
        member->is_in = member->left_at_ms == 0;
        break;
    case COLUMN_MEMBER_BLOCKED:
        member->is_blocked = cell->value.size == 1 && cell->value.data[0] != 0;
        break;
    case COLUMN_MEMBER_READS:
        member->reads = cell->value;
        break;
    case COLUMN_MEMBER_BANNED:
        member->banned_name = cell->value;
        break;
    case COLUMN_MEMBER_CLEARED:
        (void)id_from_slice(cell->value, &member->cleared);
        break;
    default:
        break;
    }
}

struct member_row member_row_read(struct slice row)
{
    struct member_row member = {.role = MEMBER_PLAIN, .is_erased = row_is_erased(row)};
    struct row_reader reader;
    struct cell cell;
    if (!row_reader_init(&reader, row)) {
        return member;
    }
    member.is_in = true;
    while (row_reader_next(&reader, &cell)) {
        cell_take(&member, &cell);
        member.newest = cell.timestamp > member.newest ? cell.timestamp : member.newest;
    }
    /* A replica that missed the act may have just a marker of the member's. */
    member.is_known = member.name.size > 0;
    member.is_in = member.is_in && member.is_known;
    /* An addition that lost the race with a ban may have reached one replica, with a later version.
     */
    if (member.is_in && member.banned_name.size > 0) {
        member.is_in = false;
        member.reads = reading_nothing();
    }
    return member;
}

/* Whoever comes later may read the history, but is not notified of it. A send that no quorum has
 * checked may be stamped by a slow clock below an act that it followed. So a near act counts as
 * earlier. */
bool member_is_of_audience(struct slice row, const struct audience *audience)
{
    const struct member_row member = member_row_read(row);
    const uint64_t sent_ms = hlc_unix_ms(audience->stamp) + CLOCK_AHEAD_MAX_MS;
    const bool had_joined = audience->is_estimate || hlc_unix_ms(member.first_act) <= sent_ms;
    const bool had_stayed = member.is_in || reading_includes(member.reads, hlc_of_unix_ms(sent_ms));
    return member.is_known && had_joined && had_stayed &&
           reading_includes(member.reads, audience->stamp);
}
