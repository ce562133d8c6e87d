#include "node/shell/restore/restore_bars.h"

#include "base/assert.h"
#include "node/core/coordinator/records/user_bars.h"
#include "node/store/row/row.h"
#include "ring/token.h"

constexpr size_t NAMING_BYTES = 32 + NAME_MAX_BYTES;
static_assert(NAMING_BYTES >= RESTORE_BARS_LEAVING_BYTES, "one buffer serves both");

static struct slice cell_pack(const struct cell *cell, uint8_t *buffer, size_t size)
{
    struct row_writer row;
    row_writer_init(&row, buffer, size);
    row_writer_cell(&row, cell);
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

/* The other FOLLOWED rows are devices' positions. */
static bool has_membership(const struct row_key *key)
{
    static const uint8_t no_device[ID_BYTES];
    return key->table == TABLE_INBOX ||
           (key->table == TABLE_FOLLOWED &&
            memcmp(key->clustering + ID_BYTES, no_device, ID_BYTES) == 0);
}

struct slice restore_bars_leaving(const struct bar_ledger *bars, const struct row_key *key,
                                  uint8_t buffer[RESTORE_BARS_LEAVING_BYTES])
{
    static const uint8_t has_left = INBOX_HAS_LEFT;
    struct cell left;
    if (bars->count == 0 || !has_membership(key)) {
        return slice_of(nullptr, 0);
    }
    struct row_key member = {.table = TABLE_MEMBER, .clustering_size = ID_BYTES};
    memcpy(member.partition.bytes, key->clustering, ID_BYTES);
    memcpy(member.clustering, key->partition.bytes, ID_BYTES);
    member.token = token_of_partition(PARTITION_CONVERSATION, &member.partition);
    const struct key_bytes encoded = row_key_encode(&member);
    const struct bar *ban = bar_ledger_find(bars, key_slice(&encoded));
    if (ban == nullptr || !row_find(bar_row(ban), COLUMN_MEMBER_LEFT_AT, &left)) {
        return slice_of(nullptr, 0);
    }
    const uint8_t column =
        key->table == TABLE_INBOX ? COLUMN_INBOX_MEMBERSHIP : COLUMN_FOLLOWED_MEMBERSHIP;
    return cell_pack(&(struct cell){.column = column,
                                    .timestamp = left.timestamp,
                                    .value = slice_of(&has_left, 1)},
                     buffer, RESTORE_BARS_LEAVING_BYTES);
}

/* The ban as it was first written, if the backup knows the member's name. */
static struct slice naming_make(const struct bar *ban, struct slice member,
                                uint8_t buffer[NAMING_BYTES])
{
    struct cell cell;
    struct cell name;
    if (ban == nullptr || !row_find(bar_row(ban), COLUMN_MEMBER_BANNED, &cell) ||
        !ban_is_unnamed(cell.value) || !row_find(member, COLUMN_MEMBER_NAME, &name) ||
        name.value.size == 0) {
        return slice_of(nullptr, 0);
    }
    cell.timestamp++;
    cell.value = name.value;
    return cell_pack(&cell, buffer, NAMING_BYTES);
}

enum columba_error restore_bars_apply(const struct bar_ledger *bars, struct slice key,
                                      struct slice *row, struct arena *arena)
{
    struct row_key decoded;
    uint8_t buffer[NAMING_BYTES];
    if (bars->count == 0 || !row_key_decode(key, &decoded)) {
        return COLUMBA_OK;
    }
    struct slice versions[] = {*row, decoded.table == TABLE_MEMBER
                                         ? naming_make(bar_ledger_find(bars, key), *row, buffer)
                                         : restore_bars_leaving(bars, &decoded, buffer)};
    if (versions[1].size == 0) {
        return COLUMBA_OK;
    }
    /* The result may be one of the versions. */
    uint8_t *kept = arena_allocate(arena, versions[1].size);
    if (kept == nullptr) {
        return ERR_NO_MEMORY;
    }
    versions[1].data = memcpy(kept, buffer, versions[1].size);
    return row_merge(decoded.table, versions, 2, arena, row);
}
