/* Rosters, as nodes may show them: the first byte says how many bytes were found good before. */
#include <sodium.h>

#include "base/assert.h"
#include "client/secure/device_lists/roster.h"
#include "tests/unit/support/trust_cast.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The one that vouches in the seeds. */
static const struct authority *cluster(void)
{
    static struct identity made;
    static bool is_made;
    if (!is_made) {
        made = trust_cluster(1);
        is_made = true;
    }
    return &made.cluster;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct slice user = slice_of_text("ada");
    struct roster roster, again;
    if (size == 0) {
        return 0;
    }
    struct slice bytes = slice_of(data + 1, size - 1);
    const struct roster_judge judge = {.cluster = data[0] & 1 ? cluster() : NULL,
                                       .known_bytes = data[0] & 2 ? SIZE_MAX : data[0]};
    if (roster_read(user, bytes, &judge, &roster) != NULL) {
        return 0;
    }
    COLUMBA_ASSERT(roster.bytes.size == bytes.size && roster.device_count <= ROSTER_DEVICES_MAX);
    COLUMBA_ASSERT(roster_follow(user, bytes, bytes, &judge) == NULL);
    for (size_t i = 0; i < roster.device_count; i++) {
        const struct roster_act *device = &roster.devices[i];
        COLUMBA_ASSERT(roster_find(&roster, device->name) == device);
        COLUMBA_ASSERT(roster_had(user, &roster, &judge, device->key));
    }
    /* What was good is good again, and stays so when it grows. */
    static uint8_t grown[ROSTER_MAX_BYTES + ROSTER_ACT_MAX_BYTES];
    const uint8_t seed[32] = {7};
    uint8_t public[32], secret[64];
    crypto_sign_seed_keypair(public, secret, seed);
    if (bytes.size > ROSTER_MAX_BYTES) {
        return 0;
    }
    const struct roster_step step = {.kind = ROSTER_BEGIN,
                                     .key = slice_of(public, sizeof public),
                                     .name = slice_of_text("new"),
                                     .seed = slice_of(seed, sizeof seed)};
    const struct roster_judge known = {.known_bytes = bytes.size, .is_confirmed = true};
    size_t grown_size = roster_grow(&roster, &step, grown);
    COLUMBA_ASSERT(roster_read(user, slice_of(grown, grown_size), &known, &again) == NULL);
    COLUMBA_ASSERT(again.device_count == 1);
    return 0;
}
