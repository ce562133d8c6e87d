/* The calls of cover.h that merge rows. The merge itself uses the others. */
#include "node/store/row/cover.h"

enum columba_error covers_apply(struct slice covers, struct slice key, struct arena *arena,
                                struct slice *row)
{
    struct slice versions[] = {{}, *row};
    const enum columba_error error = covers_deletion(
        covers, &(struct packed_row){.clustering = key, .row = *row}, arena, &versions[0]);
    if (error != COLUMBA_OK || versions[0].size == 0) {
        return error;
    }
    return row_merge(TABLE_WIDE, versions, row->size > 0 ? 2 : 1, arena, row);
}

bool covers_have_changed(struct slice stored, struct slice covered)
{
    return row_growth_bytes(covered) < row_growth_bytes(stored) ||
           truncation_outdates(covered, stored);
}
