#include "client/store/internal.h"

const struct id span_end = {{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                             0xff, 0xff, 0xff, 0xff}};

/* Spans of a conversation never touch: one that is added takes in those that it meets. */

void span_add(struct database *database, const struct id *conversation, const struct id *low,
              const struct id *high)
{
    struct id from = *low, to = *high;
    sqlite3_stmt *met = database_ask(
        database,
        "SELECT min(low), max(high) FROM span WHERE conversation = ?1 AND low <= ?3 AND high >= ?2",
        VALUES(of_id(conversation), of_id(low), of_id(high)));
    if (database_row(database, met) && sqlite3_column_type(met, 0) != SQLITE_NULL) {
        struct id other_low = column_id(met, 0), other_high = column_id(met, 1);
        from = id_compare(&other_low, &from) < 0 ? other_low : from;
        to = id_compare(&other_high, &to) > 0 ? other_high : to;
    }
    database_enough(met);
    database_do(database, "DELETE FROM span WHERE conversation = ?1 AND low >= ?2 AND high <= ?3",
                VALUES(of_id(conversation), of_id(&from), of_id(&to)));
    database_do(database, "INSERT INTO span (conversation, low, high) VALUES (?1, ?2, ?3)",
                VALUES(of_id(conversation), of_id(&from), of_id(&to)));
}

void span_cut(struct database *database, const struct id *conversation, const struct id *last)
{
    struct id next = call_id_beside(*last, 1);
    database_do(database, "DELETE FROM span WHERE conversation = ?1 AND high <= ?2",
                VALUES(of_id(conversation), of_id(last)));
    database_do(database, "UPDATE span SET low = ?3 WHERE conversation = ?1 AND low <= ?2",
                VALUES(of_id(conversation), of_id(last), of_id(&next)));
}

void spans_forget(struct database *database, const struct id *conversation)
{
    if (conversation == NULL) {
        database_do(database, "DELETE FROM span", NO_VALUES);
        return;
    }
    database_do(database, "DELETE FROM span WHERE conversation = ?1", VALUES(of_id(conversation)));
}

void spans_forget_untold(struct database *database, const struct id *conversation)
{
    if (conversation == NULL) {
        database_do(
            database,
            "DELETE FROM span WHERE conversation IN (SELECT id FROM conversation WHERE is_channel)",
            NO_VALUES);
        return;
    }
    database_do(database,
                "DELETE FROM span WHERE conversation = (SELECT id FROM conversation WHERE id = ?1 "
                "AND is_channel)",
                VALUES(of_id(conversation)));
}

struct id span_begin(struct database *database, const struct id *conversation, const struct id *id)
{
    struct id begin = *id;
    sqlite3_stmt *span = database_ask(database,
                                      "SELECT low FROM span WHERE conversation = ?1 AND low <= ?2"
                                      " AND high >= ?2",
                                      VALUES(of_id(conversation), of_id(id)));
    if (database_row(database, span)) {
        begin = column_id(span, 0);
    }
    database_enough(span);
    return begin;
}

bool span_reach(struct database *database, const struct id *conversation, const struct id *id,
                struct id *out_high)
{
    sqlite3_stmt *span = database_ask(database,
                                      "SELECT high FROM span WHERE conversation = ?1 AND low <= ?2"
                                      " AND high >= ?2",
                                      VALUES(of_id(conversation), of_id(id)));
    const bool is_known = database_row(database, span);
    if (is_known) {
        *out_high = column_id(span, 0);
    }
    database_enough(span);
    return is_known;
}
