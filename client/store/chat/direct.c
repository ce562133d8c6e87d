#include <stdio.h>

#include "client/store/internal.h"
#include "proto/pair.h"

/*
 * Direct conversations: who the other user is, and how one begins. Mostly the name tells who it is;
 * else the file does, where somebody has written. The conversation is made before its first message
 * leaves, unless the nodes have told of it.
 */

void direct_know(struct database *database, const struct id *conversation, const char *other)
{
    database_do(database, "UPDATE conversation SET other = ?2 WHERE id = ?1 AND other = ''",
                VALUES(of_id(conversation), of_text(other)));
}

void direct_heard(struct columba_store *store, const struct id *conversation, const char *name,
                  const char *from)
{
    struct slice direct = slice_of_text(name);
    if (pair_is_named(direct) && pair_other(direct, slice_of_text(store->user)).size == 0) {
        direct_know(&store->database, conversation, from);
    }
}

struct slice direct_other(const struct columba_store *store, struct slice name, struct slice known)
{
    return known.size > 0 ? known : pair_other(name, slice_of_text(store->user));
}

static void name_copy(struct slice name, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size, (const char *)name.data);
}

bool direct_is_new(struct columba_store *store, const struct id *conversation,
                   struct direct *out_direct)
{
    struct slice other = {NULL, 0};
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *found = database_ask(
        &store->database, "SELECT name, other FROM conversation WHERE id = ?1 AND last = x''",
        VALUES(of_id(conversation)));
    if (database_row(&store->database, found)) {
        other = direct_other(store, column_bytes(found, 0), column_bytes(found, 1));
        name_copy(column_bytes(found, 0), out_direct->name);
        name_copy(other, out_direct->other);
    }
    database_enough(found);
    return database_end(&store->database) == COLUMBA_OK && other.size > 0;
}

struct columba_future *direct_make(struct columba_store *store, const struct direct *direct)
{
    const char *const members[] = {direct->other};
    const struct columba_conversation_new create = {.name = direct->name,
                                                    .members = members,
                                                    .member_count = 1,
                                                    .kind = COLUMBA_KIND_DIRECT,
                                                    .by = store->user};
    return columba_conversation_create(store->client, &create, NULL);
}
