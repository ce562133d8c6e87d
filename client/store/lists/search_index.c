#include "client/store/lists/search_index.h"

#include <stdlib.h>

#include "base/assert.h"
#include "client/store/lists/words.h"

/* Of a part's texts. A change writes up to ten times as much, and a search reads a page for each
 * part. */
#define PART_BYTES (32U * 1024U)
/* What a text costs beside its tokens. */
#define ROW_BYTES 8U
/* The `last` of the part that takes new messages. It is never indexed. */
#define OPEN_PART ((uint64_t)INT64_MAX)

#define TEXTS_OF(last)                                                                             \
    " number <= " last " AND number > (SELECT coalesce(max(last), 0) FROM search_part AS earlier"  \
    " WHERE earlier.last < " last ")"

void search_index_put(struct database *database, uint64_t number, struct slice text)
{
    char *words = words_of_text(text);
    if (words == NULL) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    if (words[0] == '\0') {
        database_do(database, "DELETE FROM search_text WHERE number = ?1",
                    VALUES(of_number(number)));
    } else {
        database_do(database,
                    "INSERT INTO search_text VALUES (?1, ?2) ON CONFLICT (number)"
                    " DO UPDATE SET text = ?2 WHERE text != ?2",
                    VALUES(of_number(number), of_text(words)));
    }
    free(words);
}

void search_index_find(struct database *database, const char *query, sqlite3_str *numbers)
{
    bool is_prefix = false;
    const struct value token = {.type = VALUE_TEXT, .bytes = words_longest(query, &is_prefix)};
    if (token.bytes.size == 0) {
        return;
    }
    /* No byte of UTF-8 is as high as 0xff. */
    const struct value *range = VALUES(token, of_text(is_prefix ? "\xff" : ""));
    sqlite3_stmt *next = database_ask(
        database,
        "SELECT number, text FROM search_text WHERE number IN (SELECT part - value"
        " FROM search_part CROSS JOIN search_term ON part = last AND term BETWEEN ?1 AND ?1 || ?2,"
        " json_each(offsets)) UNION ALL SELECT number, text FROM search_part AS p"
        " CROSS JOIN search_text WHERE NOT is_indexed AND" TEXTS_OF("p.last"),
        range);
    while (database_row(database, next)) {
        if (words_match(column_bytes(next, 1), query)) {
            sqlite3_str_appendf(numbers, "%lld,", sqlite3_column_int64(next, 0));
        }
    }
}

/* ---- building ---- */

/* The number of the text that fills the part, or else of its last one. 0: it has none. */
static uint64_t part_measure(struct database *database, uint64_t part, bool *out_is_full)
{
    uint64_t number = 0;
    size_t bytes = 0;
    sqlite3_stmt *next = database_ask(
        database, "SELECT number, text FROM search_text WHERE" TEXTS_OF("?1") " ORDER BY number",
        VALUES(of_number(part)));
    while (bytes < PART_BYTES && database_row(database, next)) {
        number = column_number(next, 0);
        bytes += column_bytes(next, 1).size + ROW_BYTES;
    }
    database_enough(next);
    *out_is_full = bytes >= PART_BYTES;
    return number;
}

/* Cuts a part without terms behind `last`, and builds those of the front. */
static void part_build(struct database *database, uint64_t last)
{
    const struct value *part = VALUES(of_number(last));
    database_do(database, "REPLACE INTO search_part VALUES (?1, 1)", part);
    /* Tokens hold nothing that JSON escapes. */
    database_do(database,
                "INSERT INTO search_term SELECT ?1, value, json_group_array(DISTINCT ?1 - number)"
                " FROM search_text, json_each('[\"' || replace(text, ' ', '\",\"') || '\"]')"
                " WHERE" TEXTS_OF("?1") " GROUP BY value",
                part);
}

bool search_index_extend(struct database *database)
{
    bool is_full = false;
    const uint64_t last = part_measure(database, OPEN_PART, &is_full);
    if (is_full) {
        part_build(database, last);
    }
    return is_full;
}

/* 0: there is none. */
static uint64_t first_gap(struct database *database)
{
    sqlite3_stmt *first = database_ask(
        database, "SELECT last FROM search_part WHERE NOT is_indexed ORDER BY last", NO_VALUES);
    const uint64_t part = database_row(database, first) ? column_number(first, 0) : 0;
    database_enough(first);
    return part == OPEN_PART ? 0 : part;
}

bool search_index_has_gap(struct database *database)
{
    return first_gap(database) != 0;
}

void search_index_rebuild(struct database *database)
{
    bool is_full = false;
    const uint64_t part = first_gap(database);
    const uint64_t last = part_measure(database, part, &is_full);
    COLUMBA_ASSERT(part != OPEN_PART);
    if (last == 0) { /* the next part takes over its range */
        database_do(database, "DELETE FROM search_part WHERE last = ?1", VALUES(of_number(part)));
    } else {
        part_build(database, is_full ? last : part);
    }
}
