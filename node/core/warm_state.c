#include "node/core/warm_state.h"

#include "base/assert.h"
#include "node/core/state.h"

struct warm_state {
    struct members_cache members;
    struct version_cache versions;
    struct fingerprints fingerprints;
    struct history_cache pages;
    uint64_t newest_id_ms; /* of any message in the store */
};

static void members_move(struct members_cache *to, struct members_cache *from)
{
    *to = *from;
    list_init(&to->by_use);
    list_move_all(&to->by_use, &from->by_use);
    from->buckets = NULL;
}

static void pages_move(struct history_cache *to, struct history_cache *from)
{
    *to = *from;
    list_init(&to->by_use);
    list_move_all(&to->by_use, &from->by_use);
    from->buckets = NULL;
    from->scratch = NULL;
}

struct warm_state *warm_state_take(struct core *core)
{
    if (core->clean.are_caches_stale) {
        return NULL;
    }
    struct warm_state *state = memory_allocate(core->memory, sizeof *state);
    if (state == NULL) {
        return NULL;
    }
    const struct recent *recent = &core->recent;
    state->newest_id_ms =
        recent->newest_ms > recent->horizon_ms ? recent->newest_ms : recent->horizon_ms;
    history_cache_restart(&core->history_cache, core->batch.durable);
    version_cache_restart(&core->versions, core->batch.durable);
    fingerprints_restart(core);
    members_move(&state->members, &core->members);
    pages_move(&state->pages, &core->history_cache);
    state->versions = core->versions;
    core->versions.slots = NULL;
    state->fingerprints = core->fingerprints;
    return state;
}

void warm_state_give(struct warm_state *state, struct core *core)
{
    if (state == NULL) {
        return;
    }
    members_cache_clear(&core->members);
    history_cache_clear(&core->history_cache);
    version_cache_clear(&core->versions, core->memory);
    members_move(&core->members, &state->members);
    pages_move(&core->history_cache, &state->pages);
    core->members.memory = core->history_cache.memory = core->memory;
    core->versions = state->versions;
    state->versions.slots = NULL;
    COLUMBA_ASSERT(!core->fingerprints.has_key);
    core->fingerprints = state->fingerprints;
    core->recent.horizon_ms = state->newest_id_ms;
}

void warm_state_destroy(struct warm_state *state, struct memory *memory)
{
    if (state != NULL) {
        state->members.memory = state->pages.memory = memory;
        members_cache_clear(&state->members);
        history_cache_clear(&state->pages);
        version_cache_clear(&state->versions, memory);
        memory_release(memory, state);
    }
}
