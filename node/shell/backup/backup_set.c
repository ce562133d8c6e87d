#include "node/shell/backup/backup_set.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "node/shell/ring/cluster.h"
#include "node/shell/backup/coverage.h"
#include "node/shell/backup/ledger.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/ring_record.h"
#include "ring/document.h"

static const json_t *record_of(const json_t *member)
{
    return json_object_get(json_object_get(member, "manifest"), "record");
}

static const char *label_of(const json_t *member)
{
    const char *label =
        json_string_value(json_object_get(json_object_get(member, "manifest"), "label"));
    return label == NULL ? "" : label;
}

static uint64_t number_of(const json_t *member, const char *key)
{
    return manifest_number(json_object_get(member, "manifest"), key);
}

static uint64_t taken_of(const json_t *member)
{
    return number_of(member, "taken_ms");
}

static bool belong_together(const json_t *one, const json_t *other)
{
    return manifests_belong_together(json_object_get(one, "manifest"),
                                     json_object_get(other, "manifest"));
}

/* ---- what there is ---- */

struct said {
    char *text;
    bool is_wrong;
};

static void wrong_take(void *context, const char *text)
{
    struct said *said = context;
    said->is_wrong = true;
    snprintf(said->text, MANIFEST_TEXT_BYTES, "%s", text);
}

/* Every record describes the whole cluster, so separate copies would take memory in proportion to
 * the square of its size. `seen` has the distinct values so far. */
static void record_share(json_t *record, json_t *seen)
{
    static const char *const large[] = {"nodes", "ring", "known", "restored"};
    for (size_t i = 0; i < sizeof large / sizeof *large; i++) {
        json_t *value = json_object_get(record, large[i]);
        size_t place = json_array_size(seen);
        while (place > 0 && !json_equal(json_array_get(seen, place - 1), value)) {
            place--;
        }
        if (place > 0) {
            json_object_set(record, large[i], json_array_get(seen, place - 1));
        } else if (value != NULL) {
            json_array_append(seen, value);
        }
    }
}

static void folder_add(struct s3 *s3, json_t *members, const char *folder, json_t *seen,
                       struct said *said)
{
    json_t *manifests = manifest_summaries(s3, folder, NULL, wrong_take, said);
    size_t i;
    json_t *manifest;
    json_array_foreach(manifests, i, manifest)
    {
        record_share(json_object_get(manifest, "record"), seen);
        json_array_append_new(members,
                              json_pack("{s:s, s:O}", "folder", folder, "manifest", manifest));
    }
    json_decref(manifests);
}

/* A node may have the same name. */
bool backup_folder_is_ledger(struct s3 *s3, const char *folder, const char *name)
{
    char files[PATH_MAX];
    if (strcmp(name, LEDGER_NAME) != 0) {
        return false;
    }
    path_print(files, "%s/files", folder);
    json_t *names = destination_list(s3, files);
    const bool has_files = json_array_size(names) > 0;
    json_decref(names);
    return !has_files;
}

/* NULL: out_text says why. */
static json_t *members_of(struct s3 *s3, const char *root, struct said *said)
{
    json_t *names = destination_list(s3, root);
    json_t *members = names == NULL ? NULL : json_array();
    json_t *seen = json_array();
    for (size_t i = 0; i < json_array_size(names); i++) {
        char folder[PATH_MAX];
        const char *name = json_string_value(json_array_get(names, i));
        path_print(folder, "%s/%s", root, name);
        if (!backup_folder_is_ledger(s3, folder, name)) {
            folder_add(s3, members, folder, seen, said);
        }
    }
    json_decref(seen);
    json_decref(names);
    if (members == NULL || destination_has_failed(s3)) {
        snprintf(said->text, MANIFEST_TEXT_BYTES, "cannot read %.300s: %s", root,
                 destination_problem(s3));
        json_decref(members);
        return NULL;
    }
    return members;
}

json_t *backup_parts_list(struct s3 *s3, const char *root, char *out_text)
{
    *out_text = '\0';
    return members_of(s3, root, &(struct said){.text = out_text});
}

bool backup_folder_is_left_to(const json_t *record, const char *folder)
{
    const json_t *nodes = json_object_get(record, "nodes");
    const size_t count = json_array_size(nodes);
    bool is_departed = count > 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = json_string_value(json_object_get(json_array_get(nodes, i), "name"));
        is_departed &= name == NULL || strcmp(name, folder) != 0;
    }
    if (!is_departed) {
        return false;
    }
    const json_t *chosen = json_array_get(nodes, XXH3_64bits(folder, strlen(folder)) % count);
    return json_equal(json_object_get(chosen, "name"), json_object_get(record, "node"));
}

/* ---- one label ---- */

/* A quorum of so many replicas is without the nodes that are missing. */
static bool factor_bears(const struct backup_set *set, json_int_t factor)
{
    return factor <= 0 || json_array_size(set->lacks) <= (size_t)(factor - 1) / 2;
}

/* One whose own replicas do not bear it. A ring that is damaged is refused by who restores it. */
static void short_keyspace_find(struct backup_set *set, const json_t *record)
{
    struct ring_record ring = {0};
    struct topology_spec spec;
    struct arena arena;
    if (json_array_size(set->lacks) == 0) {
        return;
    }
    arena_init(&arena, memory_system(), CLUSTER_DOCUMENT_ARENA_BYTES);
    enum columba_error error = ring_record_take(record, &ring);
    if (error == COLUMBA_OK) {
        error =
            ring.document.size == 0 ? ERR_NOT_FOUND : document_decode(ring.document, &arena, &spec);
    }
    for (uint32_t i = 0; error == COLUMBA_OK && i < spec.other_count; i++) {
        const struct topology_keyspace *keyspace = &spec.others[i];
        for (uint32_t j = 0; set->short_keyspace == NULL && j < keyspace->factor_count; j++) {
            if (!factor_bears(set, keyspace->factors[j].factor)) {
                set->short_keyspace =
                    json_stringn_nocheck((const char *)keyspace->name.data, keyspace->name.size);
                error = set->short_keyspace == NULL ? ERR_NO_MEMORY : error;
            }
        }
    }
    set->lacked_memory = error == ERR_NO_MEMORY;
    arena_clear(&arena);
    ring_record_clear(&ring);
}

/* A rebuilding node lacks writes that it had acknowledged, so its part is in no quorum. */
static bool is_replica(const json_t *member)
{
    return !json_is_true(json_object_get(record_of(member), "is_rebuilding"));
}

static bool has_node(const json_t *members, const json_t *name)
{
    size_t i;
    const json_t *member;
    json_array_foreach(members, i, member)
    {
        if (json_equal(json_object_get(record_of(member), "node"), name) && is_replica(member)) {
            return true;
        }
    }
    return false;
}

static bool is_among(const json_t *names, const json_t *name)
{
    size_t i = 0;
    while (i < json_array_size(names) && !json_equal(json_array_get(names, i), name)) {
        i++;
    }
    return i < json_array_size(names);
}

/* Those of the ring as this backup knew it. */
static void lacks_add(struct backup_set *set, const json_t *member)
{
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(record_of(member), "nodes"), i, node)
    {
        json_t *name = json_object_get(node, "name");
        if (!has_node(set->members, name) && !is_among(set->lacks, name)) {
            json_array_append(set->lacks, name);
        }
    }
}

static bool count_is_enough(const struct backup_set *set)
{
    json_t *factors = json_object_get(record_of(json_array_get(set->members, 0)), "replication");
    const char *datacenter;
    json_t *factor;
    bool is_enough = json_array_size(set->members) > 0 &&
                     (json_object_size(factors) > 0 || json_array_size(set->lacks) == 0);
    json_object_foreach(factors, datacenter, factor)
    {
        is_enough = is_enough && factor_bears(set, json_integer_value(factor));
    }
    return is_enough;
}

static void ranges_check(struct backup_set *set, const struct topology *ring)
{
    set->has_quorums = coverage_has_quorums(ring, 0, set->lacks);
    json_decref(set->short_keyspace);
    set->short_keyspace = NULL;
    for (uint16_t i = 1; i < ring->keyspace_count; i++) {
        if (!coverage_has_quorums(ring, ring->keyspaces[i].number, set->lacks)) {
            set->short_keyspace = json_string_nocheck((const char *)ring->keyspaces[i].name.data);
            set->lacked_memory |= set->short_keyspace == NULL;
            return;
        }
    }
}

/* Counting assumes that all missing nodes share a range. That is safe on any ring and costs little,
 * so the ranges are computed only if it fails. */
static void quorums_check(struct backup_set *set, const json_t *record)
{
    set->has_quorums = count_is_enough(set);
    short_keyspace_find(set, record);
    if ((set->has_quorums && set->short_keyspace == NULL) || json_array_size(set->members) == 0) {
        return;
    }
    for (size_t i = 0; i < json_array_size(set->members); i++) {
        set->spans_rings |=
            !coverage_rings_match(record, record_of(json_array_get(set->members, i)));
    }
    if (set->spans_rings) {
        return;
    }
    struct topology *ring;
    const enum columba_error error = coverage_ring_create(record, &ring);
    set->lacked_memory |= error == ERR_NO_MEMORY;
    if (error == COLUMBA_OK) {
        if (!ring->is_changing) {
            ranges_check(set, ring);
        }
        topology_destroy(ring);
    }
}

static json_t *parts_with(const json_t *members, const json_t *one)
{
    json_t *parts = json_array();
    size_t i;
    json_t *member;
    json_array_foreach(members, i, member)
    {
        if (belong_together(member, one)) {
            json_array_append(parts, member);
        }
    }
    return parts;
}

/* The set owns `parts`. */
static struct backup_set set_of(json_t *parts)
{
    struct backup_set set = {.members = parts, .lacks = json_array()};
    lacks_add(&set, json_array_get(parts, 0));
    quorums_check(&set, record_of(json_array_get(parts, 0)));
    return set;
}

bool backup_set_drop(struct backup_set *set, size_t index)
{
    json_t *member = json_incref(json_array_get(set->members, index));
    json_array_remove(set->members, index);
    lacks_add(set, member);
    quorums_check(set, record_of(member));
    json_decref(member);
    return !set->lacked_memory && set->has_quorums;
}

void backup_set_clear(struct backup_set *set)
{
    json_decref(set->members);
    json_decref(set->lacks);
    json_decref(set->newer);
    json_decref(set->short_keyspace);
    *set = (struct backup_set){0};
}

static bool has_label(const json_t *members, const char *label)
{
    size_t i = 0;
    while (i < json_array_size(members) &&
           strcmp(label_of(json_array_get(members, i)), label) != 0) {
        i++;
    }
    return i < json_array_size(members);
}

/* The newest with this label that enough nodes have; without one, enough for every keyspace. */
static struct backup_set newest_set(const json_t *members, const char *label)
{
    struct backup_set best = {0};
    const json_t *newest = NULL;
    json_t *checked = json_array(); /* each of a backup's parts leads to it */
    bool lacked_memory = false;
    size_t i;
    const json_t *member;
    json_array_foreach(members, i, member)
    {
        if (label != NULL && strcmp(label_of(member), label) != 0) {
            continue;
        }
        newest = newest == NULL || taken_of(member) > taken_of(newest) ? member : newest;
        if (best.members != NULL && taken_of(member) <= taken_of(json_array_get(best.members, 0))) {
            continue;
        }
        json_t *parts = parts_with(members, member);
        if (is_among(checked, parts)) {
            json_decref(parts);
            continue;
        }
        json_array_append(checked, parts);
        struct backup_set set = set_of(parts);
        lacked_memory |= set.lacked_memory;
        if (set.has_quorums && (label != NULL || set.short_keyspace == NULL)) {
            backup_set_clear(&best);
            best = set;
        } else {
            backup_set_clear(&set);
        }
    }
    json_decref(checked);
    best.lacked_memory = lacked_memory;
    if (best.members != NULL && !is_among(best.members, newest)) {
        best.newer = json_string(label_of(newest));
    }
    return best;
}

struct backup_set backup_set_newest(const json_t *parts)
{
    return newest_set(parts, NULL);
}

static enum columba_error set_give(struct backup_set set, struct backup_set *out_set,
                                   char *out_text)
{
    if (set.lacked_memory) {
        backup_set_clear(&set);
        snprintf(out_text, MANIFEST_TEXT_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    *out_set = set;
    return COLUMBA_OK;
}

static void nothing_say(const char *root, const char *label, bool is_there, char *out_text)
{
    if (is_there) {
        snprintf(out_text, MANIFEST_TEXT_BYTES,
                 "backup %.64s in %.300s is missing too many nodes: writes acknowledged by a "
                 "quorum may be absent",
                 label, root);
    } else {
        snprintf(out_text, MANIFEST_TEXT_BYTES,
                 "there is no backup%s%.64s in %.300s that covers enough nodes",
                 label == NULL ? "" : " ", label == NULL ? "" : label, root);
    }
}

enum columba_error backup_set_find(struct s3 *s3, const char *root, const char *label,
                                   struct backup_set *out_set, char *out_text)
{
    struct said said = {.text = out_text};
    *out_text = '\0';
    json_t *members = members_of(s3, root, &said);
    if (members == NULL) {
        return ERR_IO;
    }
    struct backup_set set = newest_set(members, label);
    const bool is_there = label != NULL && has_label(members, label);
    json_decref(members);
    if (set.has_quorums || set.lacked_memory) {
        return set_give(set, out_set, out_text);
    }
    if (!said.is_wrong) {
        nothing_say(root, label, is_there, out_text);
    }
    backup_set_clear(&set);
    return said.is_wrong ? ERR_CORRUPT : ERR_NOT_FOUND;
}

/* ---- all labels ---- */

static json_t *set_report(const struct backup_set *set)
{
    const json_t *first = json_array_get(set->members, 0);
    json_t *nodes = json_array();
    uint64_t bytes = 0;
    for (size_t i = 0; i < json_array_size(set->members); i++) {
        const json_t *member = json_array_get(set->members, i);
        if (is_replica(member)) {
            json_array_append(nodes, json_object_get(record_of(member), "node"));
        }
        bytes += number_of(member, "bytes");
    }
    return json_pack("{s:s, s:I, s:I, s:o, s:O, s:b}", "label", label_of(first), "taken_ms",
                     (json_int_t)taken_of(first), "bytes", (json_int_t)bytes, "nodes", nodes,
                     "lacks", set->lacks, "restorable",
                     set->has_quorums && set->short_keyspace == NULL);
}

/* Inserts the member's backup in time order, unless it is there. False: no memory. */
static bool list_add(json_t *backups, const json_t *members, const json_t *member)
{
    size_t older = 0;
    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *listed = json_array_get(backups, i);
        if (manifests_belong_together(listed, json_object_get(member, "manifest"))) {
            return true;
        }
        older += manifest_number(listed, "taken_ms") <= taken_of(member);
    }
    struct backup_set set = set_of(parts_with(members, member));
    const bool is_added =
        !set.lacked_memory && json_array_insert_new(backups, older, set_report(&set)) == 0;
    backup_set_clear(&set);
    return is_added;
}

enum columba_error backup_sets_list(struct s3 *s3, const char *root, json_t **out_backups,
                                    char *out_text)
{
    struct said said = {.text = out_text};
    *out_text = '\0';
    json_t *members = members_of(s3, root, &said);
    if (members == NULL) {
        return ERR_IO;
    }
    json_t *backups = json_array();
    bool is_whole = backups != NULL;
    for (size_t i = 0; is_whole && i < json_array_size(members); i++) {
        is_whole = list_add(backups, members, json_array_get(members, i));
    }
    json_decref(members);
    if (!is_whole) {
        json_decref(backups);
        return ERR_NO_MEMORY;
    }
    *out_backups = backups;
    return COLUMBA_OK;
}

/* ---- one moment ---- */

/* The file that leads from one backup to the other; NULL: there is none. */
static json_t *journal_between(const json_t *earlier, const json_t *later)
{
    const json_t *from = json_object_get(earlier, "manifest");
    const json_t *to = json_object_get(later, "manifest");
    bool follows =
        json_equal(json_object_get(earlier, "folder"), json_object_get(later, "folder")) &&
        json_equal(json_object_get(from, "store"), json_object_get(to, "store")) &&
        json_equal(json_object_get(from, "log_end"), json_object_get(to, "journal_after"));
    json_t *journal = json_object_get(to, "journal");
    return follows && json_is_object(journal) ? journal : NULL;
}

/* Back from `place`, a node's first backup behind the moment, to one that has nothing too new. */
static json_t *base_find(const json_t *members, size_t place, uint64_t until_ms)
{
    json_t *journals = json_array();
    const json_int_t format = (json_int_t)number_of(json_array_get(members, place), "data_format");
    for (; place > 0; place--) {
        json_t *base = json_array_get(members, place - 1);
        json_t *journal = journal_between(base, json_array_get(members, place));
        if (journal == NULL || json_array_insert(journals, 0, journal) != 0) {
            break;
        }
        if (number_of(base, "closed_ms") <= until_ms) {
            const bool is_set =
                json_object_set_new(base, "journals", journals) == 0 &&
                json_object_set_new(base, "journals_format", json_integer(format)) == 0;
            return is_set ? base : NULL;
        }
    }
    json_decref(journals);
    return NULL;
}

/* Whoever was in the ring before the moment or behind it may have had a part in it. */
static struct backup_set moment_set(const json_t *members, uint64_t until_ms)
{
    struct backup_set set = {.members = json_array(), .lacks = json_array()};
    const json_t *behind = NULL;
    for (size_t i = 1; i < json_array_size(members); i++) {
        bool is_between = number_of(json_array_get(members, i - 1), "taken_ms") <= until_ms &&
                          number_of(json_array_get(members, i), "taken_ms") > until_ms;
        json_t *base = is_between ? base_find(members, i, until_ms) : NULL;
        if (base != NULL) {
            json_array_append(set.members, base);
            behind = json_array_get(members, i);
            set.spans_rings |= !coverage_rings_match(record_of(base), record_of(behind));
        }
    }
    lacks_add(&set, json_array_get(set.members, 0));
    lacks_add(&set, behind);
    quorums_check(&set, record_of(behind));
    return set;
}

/* False of what a node that has left the ring leaves behind when --keep removes the others' parts.
 */
static bool is_restorable(const json_t *members, const json_t *member)
{
    struct backup_set set = set_of(parts_with(members, member));
    const bool is_enough = set.has_quorums;
    backup_set_clear(&set);
    return is_enough;
}

static const char *moment_problem(const json_t *members, uint64_t until_ms)
{
    bool has_earlier = false, has_base = false, has_later = false;
    size_t i;
    const json_t *member;
    json_array_foreach(members, i, member)
    {
        const bool is_earlier = number_of(member, "closed_ms") <= until_ms;
        has_earlier = has_earlier || is_earlier;
        has_base = has_base || (is_earlier && is_restorable(members, member));
        has_later = has_later || number_of(member, "taken_ms") > until_ms;
    }
    if (!has_earlier || (has_later && !has_base)) {
        return "no backup is that old";
    }
    return has_later ? "too few nodes have a journal for that time (backup_journal); restore a "
                       "backup by its --label"
                     : "no backup was made after that time; make one if the cluster is still "
                       "running, or restore the newest without --until";
}

enum columba_error backup_set_until(struct s3 *s3, const char *root, uint64_t until_ms,
                                    struct backup_set *out_set, char *out_text)
{
    struct said said = {.text = out_text};
    *out_text = '\0';
    json_t *members = members_of(s3, root, &said);
    if (members == NULL) {
        return ERR_IO;
    }
    struct backup_set set = moment_set(members, until_ms);
    const char *problem = moment_problem(members, until_ms);
    json_decref(members);
    if (set.has_quorums || set.lacked_memory) {
        return set_give(set, out_set, out_text);
    }
    if (!said.is_wrong) {
        snprintf(out_text, MANIFEST_TEXT_BYTES, "cannot restore to that time from %.300s: %s", root,
                 problem);
    }
    backup_set_clear(&set);
    return said.is_wrong ? ERR_CORRUPT : ERR_NOT_FOUND;
}
