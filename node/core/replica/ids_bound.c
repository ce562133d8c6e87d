#include "node/core/replica/ids_bound.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/engine/id_bound.h"

/* Cannot fail: right after the effects were taken. */
void ids_bound_close(struct core *core)
{
    struct recent *recent = &core->recent;
    uint32_t lease_ms = RECENT_LEASE_MS;
    if (clock_is_alone(core)) {
        lease_ms = RECENT_LEASE_ALONE_MS;
        recent_note_time(recent, hlc_unix_ms(core->hlc.last)); /* clock_known_ms */
    }
    recent_note_time(recent, core->row_watch.bound_ms);
    if (recent_batch_close(recent, core->batch.open, lease_ms)) {
        struct key_bytes key = id_bound_key();
        bool put = batch_write(core, EFFECT_PUT, key_slice(&key),
                               slice_of(recent->bound_row, sizeof recent->bound_row));
        COLUMBA_ASSERT(put);
    }
}
