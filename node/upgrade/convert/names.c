/*
 * Format 1 took any UTF-8 as a name. A name that is still valid (base/name.h) stays. Any other gets
 * its normal form, with U+FFFD for each character that is not allowed; if that is taken or still
 * invalid, its old id is appended. The choice depends only on the old data, so every run makes the
 * same one.
 */
#include <stdlib.h>
#include <uninorm.h>
#include <unistr.h>
#include <xxhash.h>

#include "base/name.h"
#include "node/upgrade/convert/convert.h"
#include "proto/pair.h"

#define REPLACEMENT 0xfffdu
/* So few characters cannot have too many combining marks, and leave room for an id. */
#define SHORT_CHARACTERS (NAME_MARKS_MAX / 3u)

struct id name_add(struct convert *convert, enum name_kind kind, struct slice name)
{
    XXH128_canonical_t hash;
    XXH128_canonicalFromHash(&hash, XXH3_128bits_withSeed(name.data, name.size, kind));
    struct id id;
    memcpy(id.bytes, hash.digest, ID_BYTES);
    scratch_next(scratch_query(convert->scratch, "INSERT OR IGNORE INTO name VALUES(?, ?, ?, NULL)",
                               "idb", (int)kind, &id, name));
    return id;
}

/* The first characters of the name, cleaned and normalised. The caller frees it. */
static char *name_clean(enum name_kind kind, struct slice name, size_t characters_max)
{
    uint8_t clean[3 * NAME_MAX_BYTES + 1];
    size_t size = 0;
    for (size_t at = 0, count = 0; at < name.size && count < characters_max; count++) {
        ucs4_t character;
        uint8_t alone[4];
        at += (size_t)u8_mbtouc(&character, name.data + at, name.size - at);
        size_t alone_size = 0;
        uint8_t *normal = u8_normalize(UNINORM_NFC, alone, (size_t)u8_uctomb(alone, character, 4),
                                       NULL, &alone_size);
        bool is_allowed = normal != NULL && name_problem(slice_of(normal, alone_size)) == NULL;
        free(normal);
        size += (size_t)u8_uctomb(clean + size, is_allowed ? character : REPLACEMENT, 4);
    }
    clean[size] = '\0';
    if (kind == NAME_CONVERSATION && pair_is_named(slice_of(clean, size))) {
        clean[strlen("direct")] = '_';
    }
    uint8_t *normal = u8_normalize(UNINORM_NFC, clean, size + 1, NULL, &size);
    if (normal == NULL) {
        convert_fail("out of memory");
    }
    return (char *)normal;
}

/* False: the name is invalid or taken. */
static bool name_set(struct convert *convert, enum name_kind kind, const struct id *id,
                     struct slice name)
{
    if (name_problem(name) != NULL) {
        return false;
    }
    scratch_next(scratch_query(convert->scratch,
                               "UPDATE OR IGNORE name SET new = CAST(? AS TEXT)"
                               " WHERE kind = ? AND id = ?",
                               "bid", name, (int)kind, id));
    return sqlite3_changes(convert->scratch) == 1;
}

/* A name that begins with "direct:" is now reserved for the two users whom it names. */
static bool is_name_of_pair(struct convert *convert, const struct id *id, struct slice name)
{
    sqlite3_stmt *members =
        scratch_query(convert->scratch,
                      "SELECT count(*), min(new), max(new) FROM stored JOIN name ON name.kind = 1"
                      " AND name.id = stored.id WHERE stored.kind = 2 AND conversation = ?",
                      "d", id);
    uint8_t pair[NAME_MAX_BYTES];
    return scratch_next(members) && sqlite3_column_int(members, 0) == 2 &&
           slice_equal(name, slice_of(pair, pair_name(scratch_bytes(members, 1),
                                                      scratch_bytes(members, 2), pair)));
}

static void name_replace(struct convert *convert, enum name_kind kind, const struct id *id,
                         struct slice old)
{
    char id_text[COLUMBA_ID_TEXT_BYTES];
    char chosen[4 * NAME_MAX_BYTES];
    id_to_text(id, id_text);
    const size_t lengths[] = {SIZE_MAX, SIZE_MAX, SHORT_CHARACTERS};
    for (size_t i = 0; i < sizeof(lengths) / sizeof(lengths[0]); i++) {
        char *clean = name_clean(kind, old, lengths[i]);
        snprintf(chosen, sizeof(chosen), "%s%s%s", clean, i > 0 ? " " : "", i > 0 ? id_text : "");
        free(clean);
        if (name_set(convert, kind, id, slice_of_text(chosen))) {
            const char *problem = name_problem(old);
            convert_say("the %s with the old id %s is renamed to \"%s\": its name %s",
                        kind == NAME_USER ? "user" : "conversation", id_text, chosen,
                        problem != NULL ? problem : "begins with the reserved \"direct:\"");
            return;
        }
    }
    convert_fail("found no free name for the old id %s", id_text);
}

static sqlite3_stmt *names_left(struct convert *convert, enum name_kind kind)
{
    /* The + keeps SQLite from walking the index that the loop changes. */
    return scratch_query(convert->scratch,
                         "SELECT id, old FROM name WHERE kind = ? AND +new IS NULL ORDER BY id",
                         "i", (int)kind);
}

static void kind_choose(struct convert *convert, enum name_kind kind)
{
    for (sqlite3_stmt *names = names_left(convert, kind); scratch_next(names);) {
        struct id id = scratch_id(names, 0);
        struct slice old = scratch_bytes(names, 1);
        if (kind == NAME_USER || !pair_is_named(old) || is_name_of_pair(convert, &id, old)) {
            (void)name_set(convert, kind, &id, old);
        }
    }
    for (sqlite3_stmt *names = names_left(convert, kind); scratch_next(names);) {
        struct id id = scratch_id(names, 0);
        name_replace(convert, kind, &id, scratch_bytes(names, 1));
    }
}

void names_choose(struct convert *convert)
{
    kind_choose(convert, NAME_USER);
    kind_choose(convert, NAME_CONVERSATION);
}
