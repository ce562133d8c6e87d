#include "node/core/machine/change_capture.h"

#include "node/core/machine/record_type.h"
#include "node/core/state.h"

void change_capture_init(struct change_capture *capture, const struct core_config *config)
{
    const uint64_t first = change_log_first_sequence(config->start_count);
    *capture = (struct change_capture){.next = first,
                                       .floor = config->change_log.floor,
                                       .trimmed = config->change_log.has_entries ? 0 : first};
}

bool change_capture_add(struct core *core, struct slice row_key, struct slice row, bool is_import)
{
    if (record_type_of_row(row_key, row) == 0) {
        return true;
    }
    const size_t size = sizeof(uint64_t) + row_key.size;
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer entry = writer_of(buffer, size);
    writer_u64(&entry, core->unix_ms | (is_import ? CHANGE_IS_IMPORT : 0));
    writer_bytes(&entry, row_key);
    const struct key_bytes key = local_sequence_key(LOCAL_CHANGES, core->capture.next++);
    core->batch.has_writes = true;
    return effects_write(&core->effects, EFFECT_PUT, key_slice(&key), writer_done(&entry));
}
