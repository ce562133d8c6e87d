#include "ring/factors.h"

#include "base/assert.h"
#include "ring/problem.h"

/* `had`: what it keeps now may stay, though nodes are missing for it. */
static enum columba_error factor_check(const struct topology *now,
                                       const struct topology_factor_spec *wanted,
                                       const struct topology *had, struct topology_problem *problem)
{
    uint8_t number = topology_datacenter_by_name(now, wanted->datacenter);
    if (number == TOPOLOGY_DATACENTER_NONE) {
        return problem_about(problem, "data centre", wanted->datacenter,
                             "has no node: add a node there first");
    }
    if (wanted->factor > now->datacenters[number].node_count &&
        (had == NULL || wanted->factor > had->datacenters[number].factor)) {
        return problem_about(problem, "data centre", wanted->datacenter,
                             "has fewer nodes than that: add nodes first");
    }
    return COLUMBA_OK;
}

enum columba_error factors_check_new(const struct topology *now,
                                     const struct topology_factor_spec *factors, uint32_t count,
                                     struct topology_problem *out_problem)
{
    enum columba_error error = COLUMBA_OK;
    for (uint32_t i = 0; i < count && error == COLUMBA_OK; i++) {
        error =
            factors[i].factor == 0 ? COLUMBA_OK : factor_check(now, &factors[i], NULL, out_problem);
    }
    return error;
}

/* Of every keyspace a factor for each data centre, that may be written to. */
struct tables {
    struct topology_factor_spec (*of)[DATACENTERS_MAX]; /* by the keyspace's place */
    struct topology_keyspace *others;                   /* the spec's */
};

/* The spec's own factors are these from now on. False: no memory. */
static bool tables_make(const struct topology *now, struct arena *arena, struct topology_spec *spec,
                        struct tables *out_tables)
{
    COLUMBA_ASSERT(spec->other_count + 1 == now->keyspace_count);
    struct tables tables = {
        .of = arena_allocate_array(arena, now->keyspace_count, sizeof(*tables.of)),
        .others = arena_allocate_array(arena, now->keyspace_count, sizeof(*tables.others))};
    if (tables.of == NULL || tables.others == NULL) {
        return false;
    }
    for (uint16_t i = 0; i < now->keyspace_count; i++) {
        topology_factors(topology_of_keyspace(now, now->keyspaces[i].number), tables.of[i]);
    }
    for (uint32_t i = 0; i < spec->other_count; i++) {
        tables.others[i] = spec->others[i];
        tables.others[i].factors = tables.of[i + 1];
    }
    spec->keyspace.factors = tables.of[0];
    spec->others = tables.others;
    *out_tables = tables;
    return true;
}

enum columba_error factors_begin(const struct topology *now, const struct ring_change *change,
                                 uint16_t place, struct arena *arena, struct topology_spec *spec,
                                 struct topology_problem *out_problem)
{
    const struct topology *had = topology_of_keyspace(now, now->keyspaces[place].number);
    struct tables tables;
    bool moves = false;
    if (!tables_make(now, arena, spec, &tables)) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < now->keyspace_count; i++) {
        for (uint8_t at = 0; at < now->datacenter_count; at++) {
            tables.of[i][at].other = tables.of[i][at].factor; /* not what it was until just now */
        }
    }
    for (uint32_t i = 0; i < change->factor_count; i++) {
        const struct topology_factor_spec *wanted = &change->factors[i];
        enum columba_error error = factor_check(now, wanted, had, out_problem);
        if (error != COLUMBA_OK) {
            return error;
        }
        tables.of[place][topology_datacenter_by_name(now, wanted->datacenter)].other =
            wanted->factor;
    }
    for (uint8_t at = 0; at < now->datacenter_count; at++) {
        moves = moves || tables.of[place][at].other != tables.of[place][at].factor;
    }
    if (moves && place > 0) {
        tables.others[place - 1].factor_count = now->datacenter_count; /* its own from now on */
    }
    if (moves) {
        spec->keyspace.is_changing = true;
        spec->keyspace.since = spec->version;
    }
    return COLUMBA_OK;
}

enum columba_error factors_end(const struct topology *now, bool is_done, struct arena *arena,
                               struct topology_spec *spec)
{
    struct tables tables;
    COLUMBA_ASSERT(now->are_factors_changing);
    if (!tables_make(now, arena, spec, &tables)) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < now->keyspace_count && is_done; i++) {
        for (uint8_t at = 0; at < now->datacenter_count; at++) {
            struct topology_factor_spec *factor = &tables.of[i][at];
            uint32_t before = factor->factor;
            factor->factor = factor->other;
            factor->other = before;
        }
    }
    spec->keyspace.is_changing = false;
    spec->keyspace.since = spec->version;
    return COLUMBA_OK;
}

const struct topology_keyspace *factors_changing(const struct topology *now)
{
    for (uint16_t i = 0; i < now->keyspace_count; i++) {
        const struct topology *its = topology_of_keyspace(now, now->keyspaces[i].number);
        for (uint8_t at = 0; at < now->datacenter_count; at++) {
            if (its->datacenters[at].factor != its->datacenters[at].other_factor) {
                return &now->keyspaces[i];
            }
        }
    }
    return &now->keyspaces[0];
}

unsigned factors_most(const struct topology *now, uint8_t datacenter)
{
    unsigned most = 0;
    for (uint8_t i = 0; i < now->variants->count; i++) {
        unsigned factor = now->variants->of[i]->datacenters[datacenter].factor;
        most = factor > most ? factor : most;
    }
    return most;
}
