#include "node/shell/backup/lineage.h"

#include "node/shell/backup/manifest.h"

static const json_t *manifest_at(const json_t *parts, size_t index)
{
    return json_object_get(json_array_get(parts, index), "manifest");
}

static json_t *ancestors_of(const json_t *record)
{
    return json_object_get(json_object_get(record, "restored"), "from");
}

static bool id_add(json_t *ids, const json_t *id)
{
    return !json_is_string(id) || json_object_set_new(ids, json_string_value(id), json_true()) == 0;
}

static bool directories_add(json_t *ids, const json_t *record)
{
    const char *host;
    json_t *id;
    json_object_foreach(json_object_get(record, "known"), host, id)
    {
        if (!id_add(ids, id)) {
            return false;
        }
    }
    return id_add(ids, json_object_get(record, "first_peer")) &&
           id_add(ids, json_object_get(record, "directory_id"));
}

static bool has_id(const json_t *ids, const json_t *id)
{
    return json_is_string(id) && json_object_get(ids, json_string_value(id)) != NULL;
}

static bool has_directory_of(const json_t *ids, const json_t *record)
{
    const char *host;
    json_t *id;
    json_object_foreach(json_object_get(record, "known"), host, id)
    {
        if (has_id(ids, id)) {
            return true;
        }
    }
    return has_id(ids, json_object_get(record, "directory_id"));
}

static bool has_ancestor_of(const json_t *ids, const json_t *record)
{
    const char *id;
    json_t *value;
    json_object_foreach(ancestors_of(record), id, value)
    {
        if (json_object_get(ids, id) != NULL) {
            return true;
        }
    }
    return false;
}

static bool is_inherited(const json_t *own, const json_t *manifest)
{
    const json_t *record = json_object_get(manifest, "record");
    const uint64_t restored_ms = manifest_number(json_object_get(own, "restored"), "at_ms");
    return manifest_number(manifest, "taken_ms") <= restored_ms &&
           (has_directory_of(ancestors_of(own), record) ||
            has_ancestor_of(ancestors_of(own), record));
}

/* Nodes get rebuilt, so old backups may be linked to the present only through newer ones. Those
 * also tell a rebuilt node that its cluster was restored. */
static bool directories_collect(json_t *ids, const json_t *parts, const json_t **inout_own)
{
    bool is_done = directories_add(ids, *inout_own);
    for (size_t before = 0; is_done && before < json_object_size(ids);) {
        before = json_object_size(ids);
        for (size_t i = json_array_size(parts); is_done && i > 0; i--) {
            const json_t *record = json_object_get(manifest_at(parts, i - 1), "record");
            if (has_directory_of(ids, record)) {
                is_done = directories_add(ids, record);
                *inout_own = ancestors_of(*inout_own) == NULL ? record : *inout_own;
            }
        }
    }
    return is_done;
}

json_t *lineage_select(const json_t *record, const json_t *parts, enum lineage_claim *out_claim)
{
    json_t *ids = json_object();
    json_t *selected = json_array();
    bool has_rival = false;
    bool has_taken = false; /* a backup of its own */
    uint64_t newest_ms = 0;
    bool is_done = directories_collect(ids, parts, &record);
    for (size_t i = 0; is_done && i < json_array_size(parts); i++) {
        const json_t *manifest = manifest_at(parts, i);
        const json_t *other = json_object_get(manifest, "record");
        const bool is_own = has_directory_of(ids, other) || is_inherited(record, manifest);
        has_taken |= has_directory_of(ids, other);
        if (is_own) {
            is_done = json_array_append(selected, json_array_get(parts, i)) == 0;
        }
        if (manifest_number(manifest, "taken_ms") >= newest_ms &&
            (is_own || !has_ancestor_of(ids, other))) {
            newest_ms = manifest_number(manifest, "taken_ms");
            has_rival = !is_own;
        }
    }
    json_decref(ids);
    if (!is_done) {
        json_decref(selected);
        return NULL;
    }
    *out_claim = has_taken || json_array_size(parts) == 0 ? LINEAGE_OWN : LINEAGE_INHERITED;
    if (has_rival) {
        *out_claim = LINEAGE_FOREIGN;
    }
    return selected;
}

json_t *lineage_ancestors(const json_t *parts)
{
    json_t *ids = json_object();
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const json_t *record = json_object_get(manifest_at(parts, i), "record");
        json_t *older = ancestors_of(record);
        if (!directories_add(ids, record) ||
            (json_is_object(older) && json_object_update(ids, older) != 0)) {
            json_decref(ids);
            return NULL;
        }
    }
    return ids;
}

uint64_t lineage_last_backup_ms(const json_t *record, const json_t *parts)
{
    uint64_t newest_ms = 0;
    json_t *ids = json_object();
    const bool is_known = directories_collect(ids, parts, &record);
    for (size_t i = 0; is_known && i < json_array_size(parts); i++) {
        const json_t *manifest = manifest_at(parts, i);
        if (manifest_number(manifest, "taken_ms") > newest_ms &&
            has_directory_of(ids, json_object_get(manifest, "record"))) {
            newest_ms = manifest_number(manifest, "taken_ms");
        }
    }
    json_decref(ids);
    return newest_ms;
}
