#include "ring/predecessor.h"

struct id predecessor_id(const struct id *host_id)
{
    uint8_t bytes[1 + ID_BYTES] = {0}; /* no name has a zero byte */
    memcpy(bytes + 1, host_id->bytes, ID_BYTES);
    return id_of_name(ID_HOST, slice_of(bytes, sizeof bytes));
}

bool predecessor_is_entry(const struct topology_left *left)
{
    char name[ID_TEXT_BYTES];
    id_to_text(&left->host_id, name);
    return slice_equal(left->name, slice_of_text(name));
}

bool predecessor_matches(const struct topology *topology, const struct id *host_id,
                         uint64_t version)
{
    const struct id entry = predecessor_id(host_id);
    for (uint16_t i = 0; i < topology->left_count; i++) {
        if (id_equal(&topology->left[i].host_id, &entry)) {
            return version < topology->left[i].since;
        }
    }
    return false;
}
