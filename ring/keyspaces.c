#include "ring/keyspaces.h"

#include "ring/factors.h"
#include "ring/problem.h"
#include "ring/token.h"

/* One whose stretch of tokens nobody has; 0: there is no number left. */
static uint16_t number_next(const struct topology_spec *spec)
{
    uint32_t number = spec->keyspace_last;
    bool is_free = false;
    while (!is_free && ++number <= UINT16_MAX) {
        is_free = true;
        for (uint32_t i = 0; i < spec->other_count; i++) {
            is_free =
                is_free && token_stretch(spec->others[i].number) != token_stretch((uint16_t)number);
        }
    }
    return (uint16_t)(is_free ? number : 0);
}

static enum columba_error create(const struct ring_change *change, struct arena *arena,
                                 struct topology_spec *spec, struct topology_problem *problem)
{
    struct topology_keyspace *others =
        arena_allocate_array(arena, spec->other_count + 1u, sizeof(*others));
    if (others == NULL) {
        return ERR_NO_MEMORY;
    }
    const uint16_t number = number_next(spec);
    if (number == 0) {
        return problem_about(problem, "keyspace", change->name,
                             "cannot be created: all 65,535 keyspace numbers have been used");
    }
    if (spec->other_count > 0) {
        memcpy(others, spec->others, spec->other_count * sizeof(*others));
    }
    /* The names of dropped keyspaces are not kept, so after any drop this may be one of them. */
    const bool has_dropped = spec->keyspace_last > spec->other_count || change->is_restored;
    others[spec->other_count++] = (struct topology_keyspace){
        .name = change->name,
        .number = number,
        .read_consistency = change->read != 0 ? change->read : spec->keyspace.read_consistency,
        .write_consistency = change->write != 0 ? change->write : spec->keyspace.write_consistency,
        .retention_s = change->retention_s,
        .factors = change->factors,
        .factor_count = change->factor_count,
        .created_ms = has_dropped ? change->created_ms : 0};
    spec->others = others;
    spec->keyspace_last = number;
    return COLUMBA_OK; /* a name that is taken is refused with the whole: topology_check.h */
}

/* `spec->other_count` where there is none. */
static uint32_t other_find(const struct topology_spec *spec, struct slice name)
{
    uint32_t i = 0;
    while (i < spec->other_count && !slice_equal(spec->others[i].name, name)) {
        i++;
    }
    return i;
}

static enum columba_error unknown(struct slice name, struct topology_problem *problem)
{
    return problem_about(problem, "keyspace", name,
                         "does not exist: see `columbactl keyspace list`");
}

static bool is_changed(const struct ring_change *change, enum consistency *read,
                       enum consistency *write, uint32_t *retention_s)
{
    const enum consistency wanted_read = change->read != 0 ? change->read : *read;
    const enum consistency wanted_write = change->write != 0 ? change->write : *write;
    const uint32_t wanted_s = change->sets_retention ? change->retention_s : *retention_s;
    bool is_same = wanted_read == *read && wanted_write == *write && wanted_s == *retention_s;
    *read = wanted_read;
    *write = wanted_write;
    *retention_s = wanted_s;
    return !is_same;
}

static enum columba_error alter(const struct topology *now, const struct ring_change *change,
                                struct arena *arena, struct topology_spec *spec,
                                struct topology_problem *problem)
{
    const uint32_t at = other_find(spec, change->name);
    const bool is_default =
        change->kind == RING_ALTER || slice_equal(change->name, spec->keyspace.name);
    bool changes;
    if (is_default) {
        changes = is_changed(change, &spec->keyspace.read_consistency,
                             &spec->keyspace.write_consistency, &spec->keyspace.retention_s);
    } else if (at == spec->other_count) {
        return unknown(change->name, problem);
    } else {
        struct topology_keyspace *others =
            arena_allocate_array(arena, spec->other_count, sizeof(*others));
        if (others == NULL) {
            return ERR_NO_MEMORY;
        }
        memcpy(others, spec->others, spec->other_count * sizeof(*others));
        changes = is_changed(change, &others[at].read_consistency, &others[at].write_consistency,
                             &others[at].retention_s);
        if (change->reclaimed_ms != 0 && keyspace_awaits_reclaim(&others[at])) {
            others[at].reclaimed_ms = change->reclaimed_ms;
            changes = true;
        }
        spec->others = others;
    }
    const uint16_t place = is_default ? 0 : (uint16_t)(at + 1);
    enum columba_error error = factors_begin(now, change, place, arena, spec, problem);
    return error != COLUMBA_OK || changes || spec->keyspace.is_changing
               ? error
               : problem_about(problem, "keyspace", now->keyspaces[place].name,
                               "already has these settings");
}

static enum columba_error drop(const struct ring_change *change, struct arena *arena,
                               struct topology_spec *spec, struct topology_problem *problem)
{
    const uint32_t at = other_find(spec, change->name);
    if (slice_equal(change->name, spec->keyspace.name)) {
        return problem_about(problem, "keyspace", change->name,
                             "is the default keyspace and cannot be dropped");
    }
    if (at == spec->other_count) {
        return unknown(change->name, problem);
    }
    struct topology_keyspace *others =
        arena_allocate_array(arena, spec->other_count, sizeof(*others));
    if (others == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(others, spec->others, at * sizeof(*others));
    memcpy(others + at, spec->others + at + 1, (spec->other_count - at - 1) * sizeof(*others));
    spec->others = others;
    spec->other_count--;
    return COLUMBA_OK;
}

enum columba_error keyspaces_change(const struct topology *now, const struct ring_change *change,
                                    struct arena *arena, struct topology_spec *spec,
                                    struct topology_problem *out_problem)
{
    if (change->kind == RING_KEYSPACE_CREATE) {
        enum columba_error error =
            factors_check_new(now, change->factors, change->factor_count, out_problem);
        return error != COLUMBA_OK ? error : create(change, arena, spec, out_problem);
    }
    return change->kind == RING_KEYSPACE_DROP ? drop(change, arena, spec, out_problem)
                                              : alter(now, change, arena, spec, out_problem);
}

void keyspaces_name_all(const struct topology *topology, struct slice unknown_name,
                        struct topology_problem *out_text)
{
    out_text->text[0] = '\0';
    problem_add(out_text, "there is no keyspace ");
    problem_add_quoted(out_text, unknown_name);
    problem_add(out_text,
                topology->keyspace_count == 1 ? ": the only keyspace is " : ": the keyspaces are ");
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        problem_add(out_text, i == 0 ? "" : ", ");
        problem_add_quoted(out_text, topology->keyspaces[i].name);
    }
}
